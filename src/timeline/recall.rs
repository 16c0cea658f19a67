//! Recovers records that have left the log, by replaying from a snapshot. The cursor does not move.

use crate::model::Record;
use crate::scenario::Run;
use crate::sim::RecordId;
use crate::trace::Log;

use super::Timeline;

pub(crate) struct RecordFinder<'a> {
    timeline: &'a Timeline,
    /// The records of the last replay. A record's causes are usually among them.
    replayed: Log,
}

impl RecordFinder<'_> {
    pub fn new(timeline: &Timeline) -> RecordFinder<'_> {
        RecordFinder { timeline, replayed: Log::default() }
    }

    /// Returns a record that the current branch has reached.
    pub fn find(&mut self, id: RecordId) -> Option<Record> {
        self.timeline.log.get(id).or_else(|| self.replayed.get(id)).cloned().or_else(|| self.replay_to(id))
    }

    fn replay_to(&mut self, id: RecordId) -> Option<Record> {
        let actions = &self.timeline.branches.current().actions;
        let snapshot = self.timeline.snapshots.last_before(id, actions);
        let mut run = snapshot.run.as_ref().map(Run::restore).or_else(|| self.timeline.initial_run())?;
        let mut actions = actions[snapshot.next_action..].iter().peekable();
        self.replayed.clear();
        while run.world.last_record() < id {
            match actions.next_if(|action| run.next_at().is_none_or(|event| event > action.at)) {
                Some(timed) => {
                    run.advance_clock(timed.at);
                    run.act(&timed.act, &mut self.replayed).unwrap_or_else(|_| run.count_skipped_step());
                }
                None => run.step(&mut self.replayed).then_some(())?,
            }
        }
        self.replayed.get(id).cloned()
    }
}
