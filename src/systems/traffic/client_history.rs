//! What clients remember of their finished requests.

use std::rc::Rc;

use crate::sim::{SortedMap, Time};

/// A type is failing if at least this many of its last 16 requests have failed.
const MIN_RECENT_FAILURES: u32 = 4;
/// Expired writes are forgotten once there are this many more than twice as many as the last cleanup left.
const MIN_WRITES_PER_CLEANUP: usize = 256;

#[derive(Clone, Debug, Default, Hash)]
pub struct ClientHistory {
    /// The last outcomes of each type, one per bit. A failure is 1.
    outcomes: SortedMap<Rc<str>, u16>,
    /// The time until which each recently written key is read from the primary.
    written: SortedMap<u64, Time>,
    left_by_last_cleanup: usize,
}

impl ClientHistory {
    pub fn record_outcome(&mut self, request_type: &Rc<str>, has_failed: bool) {
        let outcomes = self.outcomes.or_default(request_type.clone());
        *outcomes = *outcomes << 1 | u16::from(has_failed);
    }

    /// Returns a caption that names the failing types, if there are any.
    pub fn failing_types(&self) -> Option<String> {
        let failing = self.outcomes.iter().filter(|(_, outcomes)| outcomes.count_ones() >= MIN_RECENT_FAILURES);
        match failing.map(|(name, _)| &**name).collect::<Vec<_>>()[..] {
            [] => None,
            [name] => Some(tr!("{name} fails")),
            [first, second] => Some(tr!("{first}, {second} fail")),
            ref names => Some(tr!("{} of {} types fail", names.len(), self.outcomes.len())),
        }
    }

    pub fn record_write(&mut self, key: u64, now: Time, read_primary_until: Time) {
        self.written.insert(key, read_primary_until);
        if self.written.len() >= 2 * self.left_by_last_cleanup + MIN_WRITES_PER_CLEANUP {
            self.written.retain(|_, until| *until > now);
            self.left_by_last_cleanup = self.written.len();
        }
    }

    pub fn was_just_written(&self, key: u64, now: Time) -> bool {
        self.written.get(&key).is_some_and(|until| *until > now)
    }
}
