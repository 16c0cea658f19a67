//! Plays a run from time 0 to a cursor, passes every record to an observer, and counts the messages.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use crate::model::{Record, What, World};
use crate::scenario::Run;
use crate::sim::{RecordId, Why};
use crate::timeline::{Cursor, Moment};

use super::out::{Failure, complain};

/// Receives the records and actions of a run as it is played.
pub trait Watcher {
    /// Called after all nodes are placed and before the first step.
    fn begin(&mut self, run: &Run) -> Result<(), Failure> {
        let _ = run;
        Ok(())
    }
    /// Called with the records of each step and the run after it.
    fn step(&mut self, fresh: &[Record], run: &Run) -> Result<(), Failure>;
    /// Called after an action is applied or skipped, before its records are passed to `step`.
    fn act(&mut self, words: &str, run: &Run) -> Result<(), Failure> {
        let _ = (words, run);
        Ok(())
    }
}

/// Plays `moment` with its actions from time 0 to `until`. It takes the same steps in the same order as the timeline,
/// but keeps no history.
pub fn play(moment: &Moment, until: Cursor, watcher: &mut impl Watcher) -> Result<Run, Failure> {
    let mut fresh = Vec::new();
    let document = moment.document.with_settings(&moment.settings)?;
    let mut run = Run::new(Rc::new(document), moment.seed)?;
    watcher.begin(&run)?;
    let mut acts = moment.acts.iter().take_while(|act| act.at <= until.at).peekable();
    let more = |run: &Run| until.steps.is_none_or(|steps| run.steps() < steps);
    while more(&run) {
        let event = run.next_at().filter(|at| *at <= until.at);
        match acts.next_if(|act| event.is_none_or(|event| event > act.at)) {
            Some(stamped) => {
                run.run_until(stamped.at, &mut fresh);
                let words = stamped.act.with_standard_names(run.document()).words();
                // An action that is impossible here was also impossible in the original run.
                match run.act(&stamped.act, &mut fresh) {
                    Ok(()) => watcher.act(&words, &run)?,
                    Err(told) => {
                        run.pass_over();
                        watcher.act(&format!("{words}: skipped, {told}"), &run)?
                    }
                }
            }
            None if event.is_none() => break,
            None => {
                if !run.step(&mut fresh) {
                    break;
                }
            }
        }
        watcher.step(&fresh, &run)?;
        fresh.clear();
    }
    if until.steps.is_none() {
        run.run_until(until.at, &mut fresh);
    }
    run.conclude();
    watcher.step(&fresh, &run)?;
    Ok(run)
}

/// Lists the skipped actions on stderr, for commands whose output has no place for them.
pub fn warn_of_skipped(run: &Run) {
    complain(&run.skipped().iter().map(|skipped| format!("warning: {skipped}")).collect::<Vec<_>>());
}

/// Counts messages by outcome. A message is identified by its send record.
#[derive(Default)]
pub struct Accounts {
    /// Messages sent.
    pub sent: u64,
    /// Duplicates made by the network or by an action.
    pub doubled: u64,
    /// Messages that a node received.
    pub arrived: u64,
    /// Messages lost in transit, by reason.
    pub lost: BTreeMap<Why, u64>,
    /// Messages that were not sent because there was no link.
    pub never_left: u64,
    /// Messages that arrived and were not served, by reason: shed, canceled, or lost with their receiver.
    pub unserved: BTreeMap<Why, u64>,
    in_flight_ids: BTreeSet<RecordId>,
}

impl Accounts {
    /// Processes one record.
    pub fn see(&mut self, record: &Record) {
        match &record.what {
            What::Duplicated { .. } => {
                self.doubled += 1;
                self.in_flight_ids.insert(record.id);
            }
            What::Sent { .. } => {
                self.sent += 1;
                self.in_flight_ids.insert(record.id);
            }
            What::Arrived { .. } => self.arrived += u64::from(self.in_flight_ids.remove(&record.cause)),
            What::Lost { why, .. } => {
                if self.in_flight_ids.remove(&record.cause) {
                    *self.lost.entry(*why).or_default() += 1;
                } else if *why == Why::NoLink {
                    self.never_left += 1;
                } else {
                    *self.unserved.entry(*why).or_default() += 1;
                }
            }
            _ => {}
        }
    }

    /// Returns the number of messages lost in transit.
    pub fn lost_in_all(&self) -> u64 {
        self.lost.values().sum()
    }

    /// Returns whether every sent message has arrived, was lost, or is in flight in `world`.
    pub fn balance(&self, world: &World) -> bool {
        let under_way = world.in_flight() as u64;
        self.sent + self.doubled == self.arrived + self.lost_in_all() + under_way
            && self.in_flight_ids.len() as u64 == under_way
    }
}

impl Watcher for Accounts {
    fn step(&mut self, fresh: &[Record], _: &Run) -> Result<(), Failure> {
        fresh.iter().for_each(|record| self.see(record));
        Ok(())
    }
}
