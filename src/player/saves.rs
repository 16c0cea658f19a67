//! What one stands at, as files: pictures, the scenario, records in the formats of other tools, and a report of what was
//! broken. Nothing leaves the machine by it: the page hands them to the browser.

use std::fmt::Write;

use crate::check::Judged;
use crate::components::{Record, What};
use crate::link;
use crate::scenario::schema;
use crate::scene::{DisplayList, View, svg};
use crate::sim::{NodeId, Time, clock};
use crate::trace::export::{LEAD, Stretch, chrome, csv, jsonl, mermaid, otlp, shiviz};
use crate::views::Kind;

use super::{Player, promises};

/// The size of a saved picture of a view, in pixels.
const DIAGRAM: (f32, f32) = (1200.0, 720.0);
/// How many of the last messages a report draws.
const DRAWN: usize = 40;

/// How many of what a report tells are run anew, and up to how many steps of the run.
const MAX_ANEW: u32 = 3;
const MAX_STEPS: u64 = 1_000_000;

/// A file that can be had.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Save {
    /// A view, or the stage, as lines and words.
    Picture(Option<Kind>),
    /// The scenario's document.
    Scenario,
    /// What was broken, and how, for people.
    Report,
    /// A sequence diagram.
    Mermaid,
    /// Measures, a row a window.
    Measures,
    /// Every record of the log.
    Records,
    /// For Perfetto.
    Chrome,
    /// For what takes OpenTelemetry.
    Otlp,
    /// For ShiViz.
    ShiViz,
}

impl Save {
    /// What can be pictured, with its name and what the name of its file ends in.
    pub const PICTURES: [(Option<Kind>, &'static str, &'static str); 4] = [
        (None, "Stage", ""),
        (Some(Kind::SpaceTime), "Space–time", "-space-time"),
        (Some(Kind::Trace), "Trace", "-trace"),
        (Some(Kind::Charts), "Charts", "-charts"),
    ];
    /// All others with their names.
    pub const DATA: [(Save, &'static str); 8] = [
        (Save::Scenario, "Scenario, JSON"),
        (Save::Report, "Report, Markdown"),
        (Save::Mermaid, "Sequence diagram, Mermaid"),
        (Save::Measures, "Measures, CSV"),
        (Save::Records, "Records, JSON lines"),
        (Save::Chrome, "Trace for Perfetto"),
        (Save::Otlp, "Trace for OpenTelemetry"),
        (Save::ShiViz, "Log for ShiViz"),
    ];
}

/// A file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Saved {
    /// What it is called: `chat-12.5s.svg`.
    pub name: String,
    /// Its media type.
    pub media: &'static str,
    /// What stands in it.
    pub text: String,
}

impl Player {
    /// This moment as a file; `address` is where links to this page begin.
    pub fn save(&mut self, save: Save, address: &str) -> Saved {
        let (media, end, text) = match save {
            Save::Picture(view) => ("image/svg+xml", ".svg", self.drawn_picture(view)),
            Save::Scenario => ("application/json", ".json", schema::json(&**self.timeline.document())),
            Save::Report => ("text/markdown", "-report.md", self.report(address)),
            Save::Mermaid => ("text/plain", ".mmd", self.exported(mermaid)),
            Save::Measures => ("text/csv", ".csv", self.exported(csv)),
            Save::Records => ("application/jsonl", ".jsonl", self.exported(jsonl)),
            Save::Chrome => ("application/json", "-trace.json", self.exported(chrome)),
            Save::Otlp => ("application/json", "-otlp.json", self.exported(otlp)),
            Save::ShiViz => ("text/plain", "-shiviz.log", self.exported(shiviz)),
        };
        let name = match save {
            Save::Picture(view) => self.file_name(view),
            Save::Scenario => self.timeline.document().name.clone(),
            _ => self.file_name(None),
        };
        Saved { name: format!("{name}{end}"), media, text }
    }

    /// What a file with this moment in it is called, up to its ending: `chat-12.5s-space-time`.
    pub fn file_name(&self, view: Option<Kind>) -> String {
        let end = Save::PICTURES.iter().find(|(kind, ..)| *kind == view).map_or("", |(.., end)| end);
        format!("{}-{}s{end}", self.timeline.document().name, clock(self.timeline.now()))
    }

    /// Draws the stage or a view as it is saved, and says how it is to be painted.
    pub fn picture(&mut self, view: Option<Kind>, list: &mut DisplayList) -> View {
        let Some(kind) = view else {
            // Messages then say what they are: nothing moves in a picture.
            let playing = std::mem::take(&mut self.transport.playing);
            self.draw(list);
            self.transport.playing = playing;
            return self.view.clone();
        };
        // What a pointer finds on the page stands where it stood.
        let linked = self.linked.clone();
        self.draw_view(kind, DIAGRAM, list);
        self.linked = linked;
        View { width: DIAGRAM.0, height: DIAGRAM.1, ..self.view.clone() }
    }

    fn drawn_picture(&mut self, view: Option<Kind>) -> String {
        let mut list = DisplayList::default();
        let seen = self.picture(view, &mut list);
        let document = self.timeline.document();
        let title = format!("{} at {} s", document.title, clock(self.timeline.now()));
        let told = match view {
            None | Some(Kind::Log) => &*document.summary,
            Some(Kind::SpaceTime) => {
                "Lifelines of the components, and messages from one to the other, as time goes to the right."
            }
            Some(Kind::Trace) => "One request: a bar for each message and its work, below what it came of.",
            Some(Kind::Charts) => "What is measured, over time and as a distribution.",
        };
        svg::paint(&list, &seen, &title, told)
    }

    /// What the log still has.
    fn exported(&self, export: fn(&Stretch) -> String) -> String {
        let records: Vec<Record> = self.timeline.log().iter().cloned().collect();
        let first = records.first().map_or(Time::ZERO, |record| record.at);
        let whole = records.first().is_none_or(|record| record.id.0 <= 1);
        let from = if whole { Time::ZERO } else { first + LEAD }.min(self.timeline.now());
        let run = self.timeline.run();
        export(&Stretch::new(&records, &run.world, &run.metrics, &self.timeline.document().title, from))
    }

    /// The report of a run that ends here, in which all is judged up to here; and what that comes to.
    pub fn last_report(mut self, address: &str) -> (String, Judged) {
        self.timeline.conclude();
        (self.report(address), self.timeline.run().judged())
    }

    /// What must hold here and where it was broken: each time with what shows it, what led there, and a link to it.
    pub fn report(&self, address: &str) -> String {
        let (document, timeline) = (self.timeline.document(), &self.timeline);
        let mut out = format!("# {}\n\n{}\n\n", document.title, document.summary);
        let (moment, shown) = self.share();
        let here = link::write(&moment, &shown).fragment;
        let _ = writeln!(
            out,
            "Scenario `{}`, seed {}, up to {} s. [The run at this moment]({}). It is a simulation, and the same on every \
             machine.\n",
            document.name,
            timeline.seed(),
            clock(timeline.now()),
            link::address(address, &here)
        );
        // In the order of their times.
        let acts = timeline.acts().iter().take_while(|stamped| stamped.at <= timeline.now());
        let acts: Vec<_> = acts.enumerate().collect();
        if !acts.is_empty() {
            out.push_str("## What was done\n\n");
            for (place, done) in acts {
                let _ = writeln!(out, "- {} s: {}", clock(done.at), timeline.course().told(place));
            }
            out.push('\n');
        }
        out.push_str("## What must hold\n\n");
        let promises = promises(self);
        for promised in &promises {
            let told = match promised.broken.len() + promised.more {
                0 if promised.doubt.is_some() => "**unknown**".to_owned(),
                0 => "holds so far".to_owned(),
                1 => "**broken**".to_owned(),
                count => format!("**broken {count} times**"),
            };
            let _ = writeln!(out, "- {}: {told}. {}", promised.brief, promised.promise);
            out.extend(promised.doubt.map(|doubt| format!("  {doubt}\n")));
        }
        let mut anew = MAX_ANEW;
        for broken in promises.iter().flat_map(|promised| &promised.broken) {
            let _ = writeln!(out, "\n## Broken at {} s\n\n{}", broken.at, broken.told);
            if let Some((moment, shown)) = self.moment_of_broken(broken.which) {
                let there = link::write(&moment, &shown).fragment;
                let _ = writeln!(out, "\n[See it happen]({}).", link::address(address, &there));
            }
            if !broken.evidence.is_empty() {
                out.push_str("\nWhat shows it:\n\n");
                for (at, told) in &broken.evidence {
                    let _ = writeln!(out, "- {at} s: {told}");
                }
            }
            out.push_str(&self.drawn(broken.which, &mut anew));
        }
        out
    }

    /// What led to a broken promise, drawn. Where the log does not reach back to it, a run of its own goes there, if that
    /// is not too far and was not done too often.
    fn drawn(&self, which: usize, anew: &mut u32) -> String {
        let here = self.what_led_there(which);
        let near = *anew > 0 && self.timeline.run().steps() <= MAX_STEPS;
        let Some((moment, _)) = self.moment_of_broken(which).filter(|_| here.is_empty() && near) else { return here };
        *anew -= 1;
        Player::at_moment(&moment).map_or(here, |there| there.what_led_there(which))
    }

    /// The last messages before a promise was broken of those who had to do with it, drawn, as far as the log goes.
    fn what_led_there(&self, which: usize) -> String {
        let Some(broken) = self.timeline.run().violations().get(which) else { return String::new() };
        let log = self.timeline.log();
        let shows = broken.evidence.iter().chain([&broken.record]).filter_map(|id| log.get(*id));
        let mut parties: Vec<NodeId> = shows.clone().flat_map(who).chain([broken.node]).collect();
        parties.sort_unstable();
        parties.dedup();
        let of = |record: &&Record| record.at <= broken.at && who(record).any(|node| parties.contains(&node));
        let drawn = |record: &&Record| matches!(record.what, What::Arrived { .. } | What::Lost { .. });
        let mut before: Vec<Record> = log.iter().rev().filter(of).filter(drawn).take(DRAWN).cloned().collect();
        before.extend(shows.filter(|record| !drawn(record)).cloned());
        before.sort_by_key(|record| record.id);
        before.dedup_by_key(|record| record.id);
        if !before.iter().any(|record| drawn(&record)) {
            return String::new();
        }
        let run = self.timeline.run();
        let stretch = Stretch::new(&before, &run.world, &run.metrics, "", Time::ZERO);
        format!("\nWhat led there:\n\n```mermaid\n{}```\n", mermaid(&stretch))
    }
}

/// Whom a record has to do with.
fn who(record: &Record) -> impl Iterator<Item = NodeId> + use<> {
    let other = match &record.what {
        What::Arrived { from, .. } => Some(*from),
        What::Lost { to, .. } => Some(*to),
        what => what.leaving().map(|(to, ..)| to),
    };
    std::iter::once(record.node).chain(other)
}
