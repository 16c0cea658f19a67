//! `faultline verify`: checks determinism, and reports the first record that differs. It compares a straight run with
//! one that rewinds and replays, or with the records that another build exported.

use std::path::PathBuf;

use crate::model::{Record, World};
use crate::scenario::Run;
use crate::sim::{Micros, Purpose, Stream, Time, clock};
use crate::timeline::{Cursor, Moment, Timeline};
use crate::trace::export::{Stretch, jsonl};
use crate::trace::{Log, sentence};

use super::out::{Failure, Out};
use super::play::{Watcher, play};
use super::{Exit, Which, input};

/// The number of steps between rewinds. The interval starts at 1 and doubles, so that short runs rewind too.
const STRIDE: u64 = 1_000;
/// The maximum number of characters shown of a line.
const MAX_LINE: usize = 300;
/// The maximum number of records that are compared with a file. Exceeding it is an error.
const MAX_COMPARED: usize = 500_000;

#[derive(clap::Args)]
pub struct Arguments {
    #[command(flatten)]
    which: Which,
    /// End time, such as 30s [default: the link's time, or the scenario's duration]
    #[arg(long, visible_alias = "to", value_name = "TIME", value_parser = input::span)]
    until: Option<Micros>,
    /// Compare with a file that `export --format jsonl` wrote, for example with another build or on another machine
    #[arg(long, value_name = "FILE")]
    against: Option<PathBuf>,
}

/// A timeline that follows the straight run step by step, and periodically rewinds.
struct Replayer {
    timeline: Timeline,
    rng: Stream,
    /// The most recent records of the straight run.
    straight: Log,
    next: u64,
    compared: u64,
    returned: u64,
    differs: Option<String>,
}

impl Watcher for Replayer {
    fn step(&mut self, fresh: &[Record], run: &Run) -> Result<(), Failure> {
        if self.differs.is_some() {
            return Ok(());
        }
        while self.timeline.run().steps() < run.steps() && self.timeline.step() {}
        self.compared += fresh.len() as u64;
        let log = self.timeline.log();
        let replayed = |record: &Record| log.get(record.id).cloned();
        self.differs = first_difference(fresh, replayed, &run.world);
        fresh.iter().for_each(|record| self.straight.push(record.clone()));
        if self.differs.is_none() && run.steps() >= self.next {
            self.next += self.next.min(STRIDE);
            self.rewind_and_replay();
            self.compare_replayed(&run.world);
            self.compare_states(run);
        }
        Ok(())
    }
}

impl Replayer {
    fn new(moment: &Moment) -> Result<Replayer, Failure> {
        let timeline = Timeline::with_acts(moment.document.clone(), moment)?;
        let rng = Stream::new(moment.seed, Purpose::Faults);
        Ok(Replayer { timeline, rng, straight: Log::default(), next: 1, compared: 0, returned: 0, differs: None })
    }

    fn rewind_and_replay(&mut self) {
        let here = Cursor { at: self.timeline.now(), steps: Some(self.timeline.run().steps()) };
        let back = Time(self.rng.below(here.at.0 + 1));
        self.timeline.seek(Cursor { at: back, steps: None });
        self.timeline.step_back();
        self.timeline.seek(here);
        self.returned += 1;
    }

    /// Compares the replayed records with the straight run's, as far back as both logs reach.
    fn compare_replayed(&mut self, world: &World) {
        let log = self.timeline.log();
        let Some(first) = log.iter().next() else { return };
        let straight = self.straight.iter().skip_while(|record| record.id < first.id);
        self.differs = first_difference(straight, |record| log.get(record.id).cloned(), world);
    }

    fn compare_states(&mut self, run: &Run) {
        if self.differs.is_none() && self.timeline.run().digest() != run.digest() {
            let at = clock(run.world.now());
            self.differs = Some(format!("all records so far are identical, but the states at {at} s differ"));
        }
    }
}

/// Describes the first of `records` that differs from its `replayed` version.
fn first_difference<'a>(
    records: impl IntoIterator<Item = &'a Record>,
    replayed: impl Fn(&Record) -> Option<Record>,
    world: &World,
) -> Option<String> {
    let (record, other) = records
        .into_iter()
        .map(|record| (record, replayed(record)))
        .find(|(record, other)| other.as_ref() != Some(record))?;
    let told = |record: &Record| format!("{} s {}", clock(record.at), sentence(record, world));
    let other = other.map_or_else(|| "nothing".to_owned(), |other| told(&other));
    Some(format!("record {} differs: original run {}; replay {other}", record.id.0, told(record)))
}

pub fn main(arguments: &Arguments, out: &mut Out) -> Result<Exit, Failure> {
    let given = arguments.which.find()?;
    let until = given.until(arguments.until);
    let differs = match &arguments.against {
        Some(path) => {
            let theirs = std::fs::read_to_string(path)
                .map_err(|why| Failure::told(format!("{}: cannot be read: {why}", path.display())))?;
            against(&given.moment, until, &theirs, out)?
        }
        None => beside(&given.moment, until, out)?,
    };
    match differs {
        None => Ok(Exit::Success),
        Some(told) => {
            out.text(&format!("{told}\n"))?;
            Ok(Exit::Broken)
        }
    }
}

fn beside(moment: &Moment, until: Cursor, out: &mut Out) -> Result<Option<String>, Failure> {
    let mut beside = Replayer::new(moment)?;
    let run = play(moment, until, &mut beside)?;
    beside.timeline.seek(until);
    beside.compare_states(&run);
    if beside.differs.is_none() {
        let (records, steps, times, digest) = (beside.compared, run.steps(), beside.returned, run.digest());
        out.text(&format!(
            "identical: {records} records in {steps} steps, with and without {times} rewinds; digest {digest:016x}\n"
        ))?;
    }
    Ok(beside.differs)
}

/// Keeps every record.
#[derive(Default)]
struct All(Vec<Record>);

impl Watcher for All {
    fn step(&mut self, fresh: &[Record], _: &Run) -> Result<(), Failure> {
        if self.0.len() + fresh.len() > MAX_COMPARED {
            return Err(Failure::told(format!(
                "the run has more than {MAX_COMPARED} records; shorten it with --until"
            )));
        }
        self.0.extend_from_slice(fresh);
        Ok(())
    }
}

/// Strips a line's last field, the human-readable text, which another build may word differently.
fn unworded(line: &str) -> &str {
    line.rsplit_once(",\"text\":").map_or(line, |(fields, _)| fields)
}

fn against(moment: &Moment, until: Cursor, theirs: &str, out: &mut Out) -> Result<Option<String>, Failure> {
    let mut all = All::default();
    let run = play(moment, until, &mut all)?;
    let title = &run.document().title;
    let ours = jsonl(&Stretch::new(&all.0, &run.world, &run.metrics, title, Time::ZERO));
    let (mut mine, mut other) = (ours.lines(), theirs.lines());
    for line in 1u64.. {
        match (mine.next(), other.next()) {
            (None, None) => {
                out.text(&format!("identical: {} lines; digest {:016x}\n", line - 1, run.digest()))?;
                break;
            }
            (mine, other) if mine.map(unworded) != other.map(unworded) => {
                let shown = |line: Option<&str>| {
                    line.map_or_else(|| "nothing".to_owned(), |line| line.chars().take(MAX_LINE).collect())
                };
                return Ok(Some(format!("line {line} differs:\n  run  {}\n  file {}", shown(mine), shown(other))));
            }
            _ => {}
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::builtin;

    #[test]
    fn the_first_record_that_differs_is_named() {
        let document = builtin("chat").expect("the scenario exists");
        let mut run = Run::new(std::rc::Rc::new(document), 1).expect("the scenario is valid");
        let mut records: Vec<Record> = Vec::new();
        run.run_until(Time(200_000), &mut records);
        let place = records.len() / 2;
        let mut other = records.clone();
        other[place].at = Time(other[place].at.0 + 1);
        let found = |record: &Record| other.iter().find(|other| other.id == record.id).cloned();
        let told = first_difference(&records, found, &run.world).expect("a record differs");
        assert!(told.starts_with(&format!("record {} differs: original run", records[place].id.0)), "{told}");
        assert_eq!(first_difference(&records[..place], found, &run.world), None);
        let gone = |record: &Record| (record.id != records[3].id).then(|| record.clone());
        assert!(first_difference(&records, gone, &run.world).is_some_and(|told| told.ends_with("nothing")));
    }
}
