//! Recordings of other systems, read as scenarios: a component for each process, which does again what was recorded
//! (`src/systems/recorded`). So a log from elsewhere is looked at in the same views, gone through backwards, and
//! linked to, as any run.

mod edn;
mod history;
mod shiviz;

use std::rc::Rc;

use crate::model::Violation;
use crate::sim::{LONGEST, Micros, Time};
use crate::systems::recorded::process::{Deed, Script};

use super::promise::LEAST_EVERY;
use super::{Document, Problem, Run, Tree};

/// The kind of component that a recording consists of.
pub(super) const KIND: &str = "recorded";
/// How many bytes of scripts a document has room for, beside all else. Of a longer recording only the beginning is
/// shown.
const ROOM: usize = 200_000;
/// How many of the processes of a recording can be told apart. Exceeding it is an error.
const MAX_PROCESSES: usize = 60;
/// How many events are read: more than there is room for.
const MAX_EVENTS: usize = 40_000;
/// How many characters of a line are kept. The rest is cut off.
const MAX_LINE: usize = 300;
/// What is promised of a history that there is no room for.
const CUT_SHORT: &str =
    "The history is linearizable. Only its beginning was read: “faultline check-history” judges all of it.";

/// A recording, read.
#[derive(Debug)]
pub struct Recording {
    /// The scenario that does it again.
    pub document: Document,
    /// Where what it tells cannot have been right.
    pub broken: Option<Violation>,
}

/// What a text is a recording of, as a scenario: a ShiViz log, or a history as Jepsen and Maelstrom write them. `None` for
/// what is neither.
pub fn recording(text: &str) -> Option<Result<Recording, Vec<Problem>>> {
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    let reel = history::read(text).or_else(|| shiviz::read(text))?;
    Some(reel.map_err(|problem| vec![problem]).and_then(Reel::recording))
}

impl Document {
    /// Whether it only does again what happened elsewhere: nothing can be done to that.
    pub fn is_recording(&self) -> bool {
        !self.groups.is_empty() && self.groups.iter().all(|group| group.kind == KIND)
    }
}

/// A process of a recording.
#[derive(Debug, Default)]
struct Lane {
    name: String,
    /// The caption over it on the stage.
    title: &'static str,
    /// Which column of the stage it stands in.
    tier: u32,
    /// Ascending by time.
    deeds: Vec<(Time, Deed)>,
}

/// A recording that was read, before it is a document.
#[derive(Debug, Default)]
struct Reel {
    title: String,
    /// What one is looking at: sentences.
    summary: String,
    /// Whether there was more of it than was read.
    more: bool,
    layout: &'static str,
    /// Simulated seconds a second.
    speed: f64,
    lanes: Vec<Lane>,
    /// Who talks to whom, by their places.
    links: Vec<(usize, usize)>,
    /// The model that its operations are judged by, and the number that it begins with.
    judged: Option<(&'static str, Option<u64>)>,
    /// What is simpler here than it was, each with where one can read of it.
    simpler: Vec<(&'static str, &'static str)>,
}

impl Reel {
    /// The recording as a scenario.
    fn recording(mut self) -> Result<Recording, Vec<Problem>> {
        if self.lanes.len() > MAX_PROCESSES {
            return Err(vec![crowded()]);
        }
        let last = |lanes: &[Lane]| lanes.iter().flat_map(|lane| lane.deeds.last()).map(|(at, _)| *at).max();
        let whole = last(&self.lanes).unwrap_or_default();
        if whole.0 >= LONGEST.0 {
            return Err(vec![Problem::new("", format!("the recording is {whole} s long; {LONGEST} is the limit"))]);
        }
        if self.more {
            self.summary += &format!(" These are its first {} s: there is no room for more.", seconds(whole));
        }
        let length = Micros(whole.0 / 1_000_000 * 1_000_000 + 2_000_000);
        let document = self.written(length, Micros(length.0 / 20))?;
        // What was wrong is found right when it was: then all of it is judged for the first time.
        let broken = Run::new(Rc::new(document.clone()), document.seed).ok().and_then(|mut run| {
            run.run_until(Time(length.0), &mut ());
            run.violations().first().cloned()
        });
        let document = match &broken {
            Some(broken) => self.written(length, Micros(broken.at.0))?,
            None => document,
        };
        Ok(Recording { document, broken })
    }

    /// As a document so long, in which it is judged so often.
    fn written(&self, length: Micros, every: Micros) -> Result<Document, Vec<Problem>> {
        let text = |text: &str| Tree::Text(text.to_owned());
        let fields = |all: Vec<(&str, Tree)>| {
            Tree::Fields(all.into_iter().map(|(name, value)| (name.to_owned(), value)).collect())
        };
        let group = |lane: &Lane| {
            let mut script = String::new();
            lane.deeds.iter().for_each(|(at, deed)| Script::write(*at, deed, &mut script));
            fields(vec![
                ("name", text(&lane.name)),
                ("kind", text(KIND)),
                ("title", text(lane.title)),
                ("tier", Tree::Number(lane.tier.to_string())),
                ("config", fields(vec![("script", Tree::Text(script))])),
            ])
        };
        let link = |(one, other): &(usize, usize)| {
            let between = Tree::List(vec![text(&self.lanes[*one].name), text(&self.lanes[*other].name)]);
            fields(vec![("between", between)])
        };
        let judged = self.judged.map(|(model, initial)| {
            let every = every.max(LEAST_EVERY);
            let mut terms =
                vec![("name", text("history")), ("model", text(model)), ("every", Tree::Text(every.to_string()))];
            terms.extend(initial.map(|initial| ("initial", Tree::Number(initial.to_string()))));
            if self.more {
                terms.extend([("promise", text(CUT_SHORT)), ("partial", Tree::Flag(true))]);
            }
            fields(vec![("linearizable", fields(terms))])
        });
        let simpler = |(what, source): &(&str, &str)| fields(vec![("what", text(what)), ("source", text(source))]);
        let document = fields(vec![
            ("name", text("recording")),
            ("title", text(&self.title)),
            ("summary", text(&self.summary)),
            ("hint", text("A recording of another system: it can be gone through, not changed.")),
            ("length", Tree::Text(length.to_string())),
            ("speed", Tree::Number(self.speed.to_string())),
            ("layout", text(self.layout)),
            ("groups", Tree::List(self.lanes.iter().map(group).collect())),
            ("links", Tree::List(self.links.iter().map(link).collect())),
            ("checks", Tree::List(judged.into_iter().collect())),
            ("simplifications", Tree::List(self.simpler.iter().map(simpler).collect())),
        ]);
        Document::from_json(&document.json())
    }

    /// From when on there is no room for what was done.
    fn full(&self) -> Option<Time> {
        let mut sizes: Vec<(Time, usize)> = Vec::new();
        for (at, deed) in self.lanes.iter().flat_map(|lane| &lane.deeds) {
            let mut line = String::new();
            Script::write(*at, deed, &mut line);
            // As JSON has it: quotation marks and ends of lines are two characters there.
            let marks = line.bytes().filter(|byte| matches!(byte, b'"' | b'\\' | b'\n')).count();
            sizes.push((*at, line.len() + marks));
        }
        sizes.sort_unstable();
        let mut room = ROOM;
        let full = sizes.iter().find(|(_, size)| {
            let fits = room >= *size;
            room = room.saturating_sub(*size);
            !fits
        });
        full.map(|(end, _)| *end)
    }
}

/// A recording, or as much of its beginning as there is room for; what is told of it is told of that.
fn fitting(read: impl Fn(Option<Time>) -> Reel) -> Reel {
    let whole = read(None);
    match whole.full() {
        Some(end) => Reel { more: true, ..read(Some(end)) },
        None => whole,
    }
}

fn seconds(at: Time) -> String {
    crate::sim::fixed(at.seconds(), 1)
}

/// So many of something.
fn several(count: usize, what: &str) -> String {
    format!("{count} {what}{}", if count == 1 { "" } else { "s" })
}

/// More processes than can be told apart.
fn crowded() -> Problem {
    Problem::new("", format!("the recording has more than {MAX_PROCESSES} processes, which is the limit"))
}

/// A text as a line of a script has it: nothing invisible, and not without an end. What only a component says, `@7` for the
/// name of a node, it does not say.
fn line(text: &str) -> String {
    let mut line = String::new();
    for c in text.trim().chars().take(MAX_LINE) {
        if c.is_ascii_digit() && line.ends_with('@') {
            line.push(' ');
        }
        line.push(match c {
            '\t' | '\n' | '\r' => ' ',
            c if super::hidden(c) => '\u{fffd}',
            c => c,
        });
    }
    line
}

/// A name as documents have them, which no other has.
fn name(text: &str, lanes: &[Lane]) -> String {
    let plain = |c: char| if c.is_ascii_alphanumeric() || matches!(c, '-' | '_') { c } else { '-' };
    let name: String = text.chars().take(30).map(plain).collect();
    let name = if name.is_empty() { "process".to_owned() } else { name };
    let taken = |name: &str| lanes.iter().any(|lane| lane.name == *name);
    let others = (2..).map(|count| format!("{name}-{count}"));
    std::iter::once(name.clone()).chain(others).find(|name| !taken(name)).unwrap_or_default()
}

#[cfg(test)]
mod tests;
