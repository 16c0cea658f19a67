//! The auditor's side of the protocol: starts and totals snapshots, and orders the events in the branches' journals.

use std::collections::VecDeque;
use std::rc::Rc;

use crate::sim::{Disk, Micros, NodeId, Port, Table, Time};
use crate::systems::logical_clocks::clocks::Vector;

use super::{How, Line, Message, Report, Told};

/// Maximum number of journal entries waiting for their matching send or receive. Beyond it, the lowest key is dropped.
pub const MATCHED: usize = 1_024;
/// The number of recent journal entries that a new one may be compared with.
pub const RECENT: usize = 64;

crate::choice! {
    /// How the global state is recorded.
    #[derive(Default)]
    pub enum Method {
        /// Markers on each channel separate the messages sent before the snapshot from those sent after it.
        #[default]
        Markers = "markers",
        /// Injected bug: the auditor polls each balance, which can miss a transfer or count it twice.
        Ask = "ask",
        /// Injected bug: branches record their balances at an agreed wall-clock time, which misses money in flight.
        SameTime = "same-time",
    }
}

crate::choice! {
    /// The timestamp used to order events from different branches.
    #[derive(Default)]
    pub enum Compares {
        /// Injected bug: events are ordered by wall-clock time, so clock skew can put an effect before its cause.
        Wall = "wall-clock",
        /// Events are ordered by Lamport timestamp, which respects causality.
        #[default]
        Lamport = "lamport",
    }
}

/// An auditor's durable state: the last snapshot ID.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Numbers(pub u64);

impl Disk for Numbers {
    type Write = u64;
    fn apply(&mut self, last: u64) {
        self.0 = last;
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Starts the next snapshot.
    Next,
    /// The snapshot ID is on disk.
    Numbered(u64),
}

/// A snapshot in progress.
#[derive(Clone, Debug, Hash)]
struct Open {
    snapshot: u64,
    begun: Time,
    of: Rc<[NodeId]>,
    reports: Table<NodeId, Report>,
}

/// The result of a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Totals {
    /// The snapshot ID.
    pub snapshot: u64,
    /// The sum of all recorded balances and channel states.
    pub total: u64,
    /// The part of `total` that was in flight.
    pub under_way: u64,
    /// The expected total.
    pub due: u64,
    /// Whether the vector clocks show a consistent cut.
    pub consistent: bool,
    /// The time from the start of the snapshot to the last report.
    pub took: Micros,
}

/// The result of comparing two journal entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Compared {
    /// A transfer's receive is ordered after its send.
    Cause,
    /// A causality violation: a transfer's receive is not ordered after its send.
    Effect,
    /// One of two events happened before the other.
    Ordered,
    /// Neither event happened before the other.
    Concurrent,
}

/// The protocol state of an auditor.
#[derive(Clone, Debug, Hash)]
pub struct Auditor {
    last: u64,
    open: Option<Open>,
    /// The result of the last completed snapshot.
    pub totals: Option<Totals>,
    /// The number of abandoned snapshots.
    pub given_up: u64,
    halves: Table<(NodeId, NodeId, u64), Line>,
    recent: VecDeque<(NodeId, Vector)>,
}

impl Auditor {
    /// Starts or restarts from the durable state.
    pub fn boot(numbers: Numbers) -> Auditor {
        let (halves, recent) = (Table::new(), VecDeque::new());
        Auditor { last: numbers.0, open: None, totals: None, given_up: 0, halves, recent }
    }
    /// Returns the ID of the snapshot in progress, and the numbers of reports received and expected.
    pub fn open(&self) -> Option<(u64, usize, usize)> {
        self.open.as_ref().map(|open| (open.snapshot, open.reports.len(), open.of.len()))
    }

    /// Persists the next snapshot ID. Returns whether this abandons an unfinished snapshot.
    pub fn next<P: Port<Message = Message, Timer = Timer, Write = u64>>(&mut self, port: &mut P) -> bool {
        self.last += 1;
        port.persist(self.last, Some(Timer::Numbered(self.last)));
        let late = self.open.take().is_some();
        self.given_up += u64::from(late);
        late
    }

    /// Starts a snapshot once its ID is on disk.
    pub fn begin<P: Port<Message = Message, Timer = Timer, Write = u64>>(
        &mut self,
        port: &mut P,
        snapshot: u64,
        branches: &[NodeId],
        method: Method,
        notice: Micros,
    ) {
        if branches.is_empty() || snapshot != self.last {
            return;
        }
        let begun = port.now();
        self.open = Some(Open { snapshot, begun, of: branches.into(), reports: Table::new() });
        // Any branch can initiate. Sample whatever the method is, so that the random stream does not depend on it.
        let first = branches[port.rng().below(branches.len() as u64) as usize];
        let (asked, how) = match method {
            Method::Markers => (vec![first], How::Begin),
            Method::Ask => (branches.to_vec(), How::Ask),
            Method::SameTime => (branches.to_vec(), How::At(begun + notice)),
        };
        for branch in asked {
            port.send(branch, Message::Snapshot { snapshot, how });
        }
    }

    /// Handles a branch's report. Returns the total once all branches have reported.
    pub fn on_report(&mut self, now: Time, from: NodeId, report: Report) -> Option<Told> {
        let open = self.open.as_mut().filter(|open| open.snapshot == report.snapshot && open.of.contains(&from))?;
        open.reports.insert(from, report);
        if open.reports.len() < open.of.len() {
            return None;
        }
        let Open { snapshot, begun, of, reports } = self.open.take()?;
        let under_way = reports.values().flat_map(|report| &report.channels).map(|(_, amount)| amount).sum();
        let total = reports.values().map(|report| report.balance).sum::<u64>() + under_way;
        let due = reports.values().map(|report| report.opened).sum();
        // The cut is consistent if no report has seen more events of a branch than its own report (Mattern 1989).
        let of_itself = |(branch, report): (&NodeId, &Report)| {
            reports.values().all(|other| other.known.of(*branch) <= report.known.of(*branch))
        };
        let consistent = reports.iter().all(of_itself);
        self.totals = Some(Totals { snapshot, total, under_way, due, consistent, took: now.since(begun) });
        Some(Told::Totalled { snapshot, of, total, due, consistent })
    }

    /// Compares a journal entry with its matching send or receive, and with a recent entry from another branch,
    /// which `random` selects.
    pub fn on_line(&mut self, line: &Line, compares: Compares, random: u64) -> Vec<Compared> {
        let mut found = Vec::new();
        let key = (line.from, line.to, line.number);
        match self.halves.remove(&key) {
            Some(other) => {
                let (paid, got) = if line.paid { (line, &other) } else { (&other, line) };
                let after = match compares {
                    Compares::Wall => got.wall >= paid.wall,
                    Compares::Lamport => got.stamp.lamport > paid.stamp.lamport,
                };
                found.push(if after { Compared::Cause } else { Compared::Effect });
            }
            None => {
                if self.halves.len() >= MATCHED {
                    let first = self.halves.keys().next().copied();
                    first.and_then(|first| self.halves.remove(&first));
                }
                self.halves.insert(key, line.clone());
            }
        }
        let me = if line.paid { line.from } else { line.to };
        let others = self.recent.iter().filter(|(of, _)| *of != me).count() as u64;
        if let Some(place) = random.checked_rem(others) {
            let mut those = self.recent.iter().filter(|(of, _)| *of != me);
            if let Some((_, other)) = those.nth(place as usize) {
                let beside = other.concurrent(&line.stamp.vector);
                found.push(if beside { Compared::Concurrent } else { Compared::Ordered });
            }
        }
        if self.recent.len() >= RECENT {
            self.recent.pop_front();
        }
        self.recent.push_back((me, line.stamp.vector.clone()));
        found
    }
}
