//! `faultline verify`: checks determinism, and reports the first record that differs. It compares a reference run
//! with one that rewinds and replays, or with the records that another build exported.

use std::path::PathBuf;

use crate::model::{Record, World};
use crate::scenario::Run;
use crate::sim::{Micros, RngPurpose, RngStream, Time, format_time, truncate};
use crate::timeline::{Cursor, Moment, Timeline};
use crate::trace::export::{ExportInput, jsonl};
use crate::trace::{Log, describe_record};

use super::output::{CliError, Output};
use super::play::{Observer, play};
use super::{Exit, ScenarioArgs, input};

/// The number of steps between rewinds. The interval starts at 1 and doubles, so that short runs rewind too.
const MAX_REWIND_INTERVAL: u64 = 1_000;
/// The maximum number of characters shown of a line.
const MAX_LINE_LEN: usize = 300;
/// The maximum number of records that are compared with a file. Exceeding it is an error.
const MAX_COMPARED: usize = 500_000;

#[derive(clap::Args)]
pub struct Args {
    #[command(flatten)]
    scenario: ScenarioArgs,
    /// End time, such as 30s [default: the link's time, or the scenario's duration]
    #[arg(long, visible_alias = "to", value_name = "TIME", value_parser = input::parse_duration)]
    until: Option<Micros>,
    /// Compare with a file that `export --format jsonl` wrote, for example with another build or on another machine
    #[arg(long, value_name = "FILE")]
    against: Option<PathBuf>,
}

/// A timeline that follows the reference run step by step, and periodically rewinds.
struct Replayer {
    timeline: Timeline,
    rng: RngStream,
    /// The most recent records of the reference run.
    reference_log: Log,
    next_rewind: u64,
    compared: u64,
    rewinds: u64,
    difference: Option<String>,
}

impl Observer for Replayer {
    fn on_step(&mut self, records: &[Record], run: &Run) -> Result<(), CliError> {
        if self.difference.is_some() {
            return Ok(());
        }
        while self.timeline.run().steps() < run.steps() && self.timeline.step() {}
        self.compared += records.len() as u64;
        let log = self.timeline.log();
        let replayed = |record: &Record| log.get(record.id).cloned();
        self.difference = first_difference(records, replayed, &run.world);
        records.iter().for_each(|record| self.reference_log.push(record.clone()));
        if self.difference.is_none() && run.steps() >= self.next_rewind {
            self.next_rewind += self.next_rewind.min(MAX_REWIND_INTERVAL);
            self.rewind_and_replay();
            self.compare_replayed(&run.world);
            self.compare_states(run);
        }
        Ok(())
    }
}

impl Replayer {
    fn new(moment: &Moment) -> Result<Replayer, CliError> {
        let timeline = Timeline::from_moment(moment.document.clone(), moment)?;
        let rng = RngStream::new(moment.seed, RngPurpose::Faults);
        Ok(Replayer {
            timeline,
            rng,
            reference_log: Log::default(),
            next_rewind: 1,
            compared: 0,
            rewinds: 0,
            difference: None,
        })
    }

    fn rewind_and_replay(&mut self) {
        let current = Cursor { at: self.timeline.now(), steps: Some(self.timeline.run().steps()) };
        let earlier = Time(self.rng.below(current.at.0 + 1));
        self.timeline.seek(Cursor { at: earlier, steps: None });
        self.timeline.step_back();
        self.timeline.seek(current);
        self.rewinds += 1;
    }

    /// Compares the replayed records with the reference run's, as far back as both logs reach.
    fn compare_replayed(&mut self, world: &World) {
        let log = self.timeline.log();
        let Some(first) = log.iter().next() else { return };
        let reference = self.reference_log.iter().skip_while(|record| record.id < first.id);
        self.difference = first_difference(reference, |record| log.get(record.id).cloned(), world);
    }

    fn compare_states(&mut self, run: &Run) {
        if self.difference.is_none() && self.timeline.run().digest() != run.digest() {
            let at = format_time(run.world.now());
            self.difference = Some(format!("all records so far are identical, but the states at {at} s differ"));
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
    let describe_at = |record: &Record| format!("{} s {}", format_time(record.at), describe_record(record, world));
    let other = other.map_or_else(|| "nothing".to_owned(), |other| describe_at(&other));
    Some(format!("record {} differs: original run {}; replay {other}", record.id.0, describe_at(record)))
}

pub fn main(args: &Args, out: &mut Output) -> Result<Exit, CliError> {
    let input = args.scenario.load()?;
    let until = input.until(args.until);
    let difference = match &args.against {
        Some(path) => {
            let expected = std::fs::read_to_string(path)
                .map_err(|error| CliError::new(format!("{}: cannot be read: {error}", path.display())))?;
            verify_against_file(&input.moment, until, &expected, out)?
        }
        None => verify_replay(&input.moment, until, out)?,
    };
    match difference {
        None => Ok(Exit::Success),
        Some(message) => {
            out.text(&format!("{message}\n"))?;
            Ok(Exit::Violated)
        }
    }
}

fn verify_replay(moment: &Moment, until: Cursor, out: &mut Output) -> Result<Option<String>, CliError> {
    let mut replayer = Replayer::new(moment)?;
    let run = play(moment, until, &mut replayer)?;
    replayer.timeline.seek(until);
    replayer.compare_states(&run);
    if replayer.difference.is_none() {
        let (records, steps, rewinds, digest) = (replayer.compared, run.steps(), replayer.rewinds, run.digest());
        out.text(&format!(
            "identical: {records} records in {steps} steps, with and without {rewinds} rewinds; digest {digest:016x}\n"
        ))?;
    }
    Ok(replayer.difference)
}

/// Keeps every record.
#[derive(Default)]
struct RecordCollector(Vec<Record>);

impl Observer for RecordCollector {
    fn on_step(&mut self, records: &[Record], _: &Run) -> Result<(), CliError> {
        if self.0.len() + records.len() > MAX_COMPARED {
            return Err(CliError::new(format!(
                "the run has more than {MAX_COMPARED} records; shorten it with --until"
            )));
        }
        self.0.extend_from_slice(records);
        Ok(())
    }
}

/// Strips a line's last field, the human-readable text, which another build may word differently.
fn strip_text(line: &str) -> &str {
    line.rsplit_once(",\"text\":").map_or(line, |(fields, _)| fields)
}

fn verify_against_file(
    moment: &Moment,
    until: Cursor,
    expected: &str,
    out: &mut Output,
) -> Result<Option<String>, CliError> {
    let mut collector = RecordCollector::default();
    let run = play(moment, until, &mut collector)?;
    let title = &run.document().title;
    let exported = jsonl(&ExportInput::new(&collector.0, &run.world, &run.metrics, title, Time::ZERO));
    let (mut ours, mut theirs) = (exported.lines(), expected.lines());
    for line in 1u64.. {
        match (ours.next(), theirs.next()) {
            (None, None) => {
                out.text(&format!("identical: {} lines; digest {:016x}\n", line - 1, run.digest()))?;
                break;
            }
            (ours, theirs) if ours.map(strip_text) != theirs.map(strip_text) => {
                let excerpt = |line: Option<&str>| truncate(line.unwrap_or("nothing"), MAX_LINE_LEN).into_owned();
                return Ok(Some(format!("line {line} differs:\n  run  {}\n  file {}", excerpt(ours), excerpt(theirs))));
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
    fn reports_the_first_differing_record() {
        let document = builtin("chat").expect("the scenario exists");
        let mut run = Run::new(std::rc::Rc::new(document), 1).expect("the scenario is valid");
        let mut records: Vec<Record> = Vec::new();
        run.run_until(Time(200_000), &mut records);
        let index = records.len() / 2;
        let mut other = records.clone();
        other[index].at = Time(other[index].at.0 + 1);
        let lookup = |record: &Record| other.iter().find(|other| other.id == record.id).cloned();
        let message = first_difference(&records, lookup, &run.world).expect("a record differs");
        assert!(message.starts_with(&format!("record {} differs: original run", records[index].id.0)), "{message}");
        assert_eq!(first_difference(&records[..index], lookup, &run.world), None);
        let lookup_with_gap = |record: &Record| (record.id != records[3].id).then(|| record.clone());
        assert!(
            first_difference(&records, lookup_with_gap, &run.world).is_some_and(|message| message.ends_with("nothing"))
        );
    }
}
