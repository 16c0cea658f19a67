//! Sagas (Garcia-Molina and Salem, "Sagas", SIGMOD 1987): a long transaction as a sequence of short ones, T1 … Tn, with
//! compensations C1 … Cn that semantically undo them. Either T1 … Tn are executed, or T1 … Tj and then Cj … C1.
//!
//! ```text
//! coordinator      T1: hotel    T2: card     T3: airline
//!   │ Do ────────────▶│            │             │   each step commits on its own and is visible
//!   │ ◀────────── Done│            │             │
//!   │ Do ─────────────┼───────────▶│             │
//!   │ ◀───────────────┼─────── Done│             │
//!   │ Do ─────────────┼────────────┼────────────▶│
//!   │ ◀───────────────┼────────────┼──── Declined│
//!   │ Undo ───────────┼───────────▶│             │   compensations, in reverse order
//!   │ Undo ──────────▶│            │             │
//! ```
//!
//! The coordinator logs a saga's progress before each step, so it resumes after a crash (forward recovery). A declined
//! step stays declined and starts backward recovery. The coordinator retries until it gets a reply, so services must be
//! idempotent: each records its outcome per saga. A compensation that arrives before its step is recorded too, so that
//! the late step has no effect.
//!
//! Sagas do not provide isolation: other transactions can see and act on steps that are later compensated. A step that
//! cannot be compensated must come after all steps that may be declined.

use std::fmt;

use crate::model::{Family, Form, Wire};
use crate::sim::{Disk, Micros, NodeId, Port, Table};

/// Maximum number of sagas in progress per coordinator. Further sagas are not started.
pub const OPEN: usize = 256;
/// Number of sagas whose outcome a service retains. The oldest are dropped.
pub const REMEMBERED: usize = 1_024;

/// A saga ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Saga {
    /// Unique per coordinator, across restarts.
    pub number: u64,
    pub coordinator: NodeId,
}

impl fmt::Display for Saga {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "saga {} of {}", self.number, self.coordinator)
    }
}

/// A message between a coordinator and a service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// Requests that the service execute its step.
    Do(Saga),
    /// The step is committed.
    Done(Saga),
    /// The step was not executed and never will be.
    Declined(Saga),
    /// Requests that the service compensate its step.
    Undo(Saga),
    /// The step is compensated, or was never executed and never will be.
    Undone(Saga),
    /// The step is committed and cannot be compensated.
    Final(Saga),
}

impl Wire for Message {
    const FAMILY: Family = Family::Work;
    fn name(&self) -> &'static str {
        match self {
            Message::Do(_) => "Do",
            Message::Done(_) => "Done",
            Message::Declined(_) => "Declined",
            Message::Undo(_) => "Undo",
            Message::Undone(_) => "Undone",
            Message::Final(_) => "Final",
        }
    }
    fn form(&self) -> Form {
        match self {
            Message::Do(_) | Message::Undo(_) => Form::Request,
            Message::Done(_) | Message::Undone(_) => Form::Accept,
            Message::Declined(_) | Message::Final(_) => Form::Refuse,
        }
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        let (Message::Do(saga)
        | Message::Done(saga)
        | Message::Declined(saga)
        | Message::Undo(saga)
        | Message::Undone(saga)
        | Message::Final(saga)) = self;
        vec![("of", saga.to_string())]
    }
}

/// A saga event, for the checks and the event log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Told {
    /// A coordinator started a saga.
    Began {
        saga: Saga,
        /// Number of steps.
        steps: u32,
    },
    /// A service committed its step.
    Did {
        saga: Saga,
        /// The change to the service's balance.
        change: i64,
    },
    /// A service has declined its step.
    Declined { saga: Saga },
    /// A service compensated its step.
    Undid {
        saga: Saga,
        /// The change to the service's balance.
        change: i64,
    },
    /// A coordinator ended a saga.
    Ended {
        saga: Saga,
        /// Whether the saga completed, as opposed to being rolled back.
        whole: bool,
    },
}

impl Told {
    /// Every value that [`name`](Self::name) returns.
    pub(crate) const NAMES: &[&str] = &["saga-began", "did", "declined", "undid", "saga-ended"];

    /// Returns the event's name in conditions.
    pub fn name(&self) -> &'static str {
        match self {
            Told::Began { .. } => "saga-began",
            Told::Did { .. } => "did",
            Told::Declined { .. } => "declined",
            Told::Undid { .. } => "undid",
            Told::Ended { .. } => "saga-ended",
        }
    }
    /// Describes the event, with the node as the implied subject.
    pub fn sentence(&self) -> String {
        match self {
            Told::Began { saga, steps } => tr!("starts {saga} with {steps} steps"),
            Told::Did { saga, change } => tr!("commits its step of {saga}: {change:+}"),
            Told::Declined { saga } => tr!("declines its step of {saga}"),
            Told::Undid { saga, change } => tr!("compensates its step of {saga}: {change:+}"),
            Told::Ended { saga, whole: true } => tr!("completes {saga}"),
            Told::Ended { saga, whole: false } => tr!("finishes rolling back {saga}"),
        }
    }
}

/// A saga's progress at its coordinator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Entry {
    /// Total number of steps.
    pub steps: u32,
    /// Number of steps that are committed and not compensated.
    pub done: u32,
    /// Whether the saga is being rolled back.
    pub undoing: bool,
    /// Whether the services are called in reverse order.
    pub reversed: bool,
}

/// A coordinator's disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Log {
    /// The number of the last saga.
    pub last: u64,
    /// The sagas in progress.
    pub open: Table<u64, Entry>,
}

/// A log record: a saga's number and its progress, or `None` once it has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Line(pub u64, pub Option<Entry>);

impl Disk for Log {
    type Write = Line;
    fn apply(&mut self, Line(number, entry): Line) {
        self.last = self.last.max(number);
        match entry {
            Some(entry) => self.open.insert(number, entry),
            None => drop(self.open.remove(&number)),
        }
    }
}

/// A coordinator's timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A saga's progress is durable.
    Written(u64),
    /// The retry timer, which resends a saga's current request.
    Again(u64),
}

/// A coordinator's configuration.
#[derive(Clone, Copy, Debug)]
pub struct Rules {
    /// Whether progress is logged before each step.
    pub logs: bool,
    /// Retry interval.
    pub again: Micros,
}

/// The protocol state of a saga coordinator.
#[derive(Clone, Debug, Hash)]
pub struct Coordinator {
    me: NodeId,
    last: u64,
    open: Table<u64, Entry>,
    /// Output events for the host component to record. Empty between handlers.
    pub told: Vec<Told>,
}

/// The port that a coordinator needs.
pub trait Host: Port<Message = Message, Timer = Timer, Write = Line> {}
impl<P: Port<Message = Message, Timer = Timer, Write = Line>> Host for P {}

impl Coordinator {
    /// Starts or restarts, and resumes the open sagas in the log.
    pub fn boot<P: Host>(port: &mut P, log: &Log, services: &[NodeId], rules: &Rules) -> Coordinator {
        let coordinator = Coordinator { me: port.id(), last: log.last, open: log.open.clone(), told: Vec::new() };
        for number in log.open.keys() {
            coordinator.send_next(port, *number, services, rules);
        }
        coordinator
    }
    /// Returns the sagas in progress.
    pub fn open(&self) -> &Table<u64, Entry> {
        &self.open
    }
    fn saga(&self, number: u64) -> Saga {
        Saga { number, coordinator: self.me }
    }

    /// Starts a saga over `services`. Returns `false` if there are no services or too many open sagas.
    pub fn begin<P: Host>(&mut self, port: &mut P, services: &[NodeId], reversed: bool, rules: &Rules) -> bool {
        if services.is_empty() || self.open.len() >= OPEN {
            return false;
        }
        // Without a log, numbers would repeat after a restart, so derive them from the clock.
        self.last = if rules.logs { self.last + 1 } else { (self.last + 1).max(port.now().0) };
        let steps = services.len() as u32;
        self.told.push(Told::Began { saga: self.saga(self.last), steps });
        self.write(port, self.last, Entry { steps, done: 0, undoing: false, reversed }, services, rules);
        true
    }

    fn write<P: Host>(&mut self, port: &mut P, number: u64, entry: Entry, services: &[NodeId], rules: &Rules) {
        self.open.insert(number, entry);
        if rules.logs {
            port.persist(Line(number, Some(entry)), Some(Timer::Written(number)));
        } else {
            self.send_next(port, number, services, rules);
        }
    }

    /// Returns the service to call next.
    fn next(entry: &Entry, services: &[NodeId]) -> Option<NodeId> {
        let step = if entry.undoing { entry.done.checked_sub(1)? } else { entry.done };
        let index = if entry.reversed { (entry.steps - 1).checked_sub(step)? } else { step };
        services.get(index as usize).copied()
    }

    fn send_next<P: Host>(&self, port: &mut P, number: u64, services: &[NodeId], rules: &Rules) {
        let Some(entry) = self.open.get(&number) else { return };
        if let Some(service) = Coordinator::next(entry, services) {
            let saga = self.saga(number);
            port.send(service, if entry.undoing { Message::Undo(saga) } else { Message::Do(saga) });
        }
        port.set(Timer::Again(number), rules.again);
    }

    /// Handles a service's reply.
    pub fn on_message<P: Host>(
        &mut self,
        port: &mut P,
        from: NodeId,
        message: Message,
        services: &[NodeId],
        rules: &Rules,
    ) {
        let (Message::Done(saga) | Message::Declined(saga) | Message::Undone(saga) | Message::Final(saga)) = message
        else {
            return;
        };
        let Some(entry) = self.open.get(&saga.number).copied().filter(|_| saga.coordinator == self.me) else { return };
        if Coordinator::next(&entry, services) != Some(from) {
            return;
        }
        let entry = match (message, entry.undoing) {
            (Message::Done(_), false) => Entry { done: entry.done + 1, ..entry },
            (Message::Declined(_), false) => Entry { undoing: true, ..entry },
            (Message::Undone(_), true) => Entry { done: entry.done - 1, ..entry },
            // Skip a step that cannot be compensated.
            (Message::Final(_), true) => Entry { done: entry.done - 1, ..entry },
            _ => return,
        };
        let whole = !entry.undoing && entry.done == entry.steps;
        if whole || entry.undoing && entry.done == 0 {
            self.open.remove(&saga.number);
            port.cancel(&Timer::Again(saga.number));
            self.told.push(Told::Ended { saga, whole });
            if rules.logs {
                port.persist(Line(saga.number, None), None);
            }
        } else {
            self.write(port, saga.number, entry, services, rules);
        }
    }

    /// Handles an expired timer or a completed write.
    pub fn on_timer<P: Host>(&mut self, port: &mut P, timer: Timer, services: &[NodeId], rules: &Rules) {
        let (Timer::Written(number) | Timer::Again(number)) = timer;
        self.send_next(port, number, services, rules);
    }
}

crate::choice! {
    /// How a service handles compensation requests.
    #[derive(Default)]
    pub enum Undoes {
        /// The service compensates a step once and ignores duplicate requests.
        #[default]
        Once = "once",
        /// Injected bug: the service compensates again for every duplicate request.
        EachTime = "each-time",
        /// The step is irreversible and cannot be compensated.
        Never = "never",
    }
}

/// The outcome of a step at its service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Came {
    /// Committed.
    Done,
    Declined,
    /// Compensated, possibly before the step arrived.
    Undone,
}

/// A service's disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Book {
    /// The outcomes of recent sagas.
    pub came: Table<Saga, Came>,
    /// The sum of all changes.
    pub balance: i64,
}

/// A service's disk write: a saga, its outcome and the change to the balance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Booking(pub Saga, pub Came, pub i64);

impl Disk for Book {
    type Write = Booking;
    fn apply(&mut self, Booking(saga, came, change): Booking) {
        if self.came.len() >= REMEMBERED && !self.came.contains_key(&saga) {
            let oldest = self.came.keys().next().copied();
            oldest.and_then(|oldest| self.came.remove(&oldest));
        }
        self.came.insert(saga, came);
        self.balance += change;
    }
}

/// A service's action in response to a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deed {
    /// Reply without changing state.
    Answer(Message),
    /// Persist the write, then reply.
    Write(Booking, Message),
}

impl Book {
    /// Returns the action for a request. `gain` is the step's balance change, and `declines` rejects a new step.
    pub fn asked(&self, message: Message, gain: i64, declines: bool, undoes: Undoes) -> Option<Deed> {
        let came = |saga: &Saga| self.came.get(saga).copied();
        Some(match message {
            Message::Do(saga) => match came(&saga) {
                Some(Came::Done) => Deed::Answer(Message::Done(saga)),
                Some(_) => Deed::Answer(Message::Declined(saga)),
                None if declines => Deed::Write(Booking(saga, Came::Declined, 0), Message::Declined(saga)),
                None => Deed::Write(Booking(saga, Came::Done, gain), Message::Done(saga)),
            },
            Message::Undo(saga) => match came(&saga) {
                Some(Came::Done) if undoes == Undoes::Never => Deed::Answer(Message::Final(saga)),
                Some(Came::Done) => Deed::Write(Booking(saga, Came::Undone, -gain), Message::Undone(saga)),
                Some(Came::Undone) if undoes == Undoes::EachTime => {
                    Deed::Write(Booking(saga, Came::Undone, -gain), Message::Undone(saga))
                }
                Some(_) => Deed::Answer(Message::Undone(saga)),
                None => Deed::Write(Booking(saga, Came::Undone, 0), Message::Undone(saga)),
            },
            _ => return None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::testing::Desk;

    const SERVICES: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
    const RULES: Rules = Rules { logs: true, again: Micros::ms(500) };

    struct Harness {
        coordinator: Coordinator,
        desk: Desk<Message, Timer, Line>,
        log: Log,
        books: [Book; 3],
        declines: [bool; 3],
        undoes: Undoes,
        lines: Vec<String>,
    }

    impl Harness {
        fn new() -> Harness {
            let (mut desk, log) = (Desk::new(0), Log::default());
            let coordinator = Coordinator::boot(&mut desk, &log, &SERVICES, &RULES);
            let (books, lines) = (Default::default(), Vec::new());
            Harness { coordinator, desk, log, books, declines: [false; 3], undoes: Undoes::Once, lines }
        }
        /// Delivers a bounded number of requests to the services, and their replies to the coordinator.
        fn settle(&mut self, mut most: usize) {
            loop {
                let writes = std::mem::take(&mut self.desk.writes);
                for (line, done) in &writes {
                    self.log.apply(*line);
                    if let Some(timer) = done {
                        self.coordinator.on_timer(&mut self.desk, *timer, &SERVICES, &RULES);
                    }
                }
                let sent = self.desk.sent();
                if sent.is_empty() && writes.is_empty() || most == 0 {
                    return;
                }
                for (to, message) in sent {
                    most = most.saturating_sub(1);
                    let index = to.0 as usize - 1;
                    let deed = self.books[index].asked(message, 10, self.declines[index], self.undoes);
                    let answer = match deed.expect("a question") {
                        Deed::Answer(answer) => answer,
                        Deed::Write(booking, answer) => {
                            self.books[index].apply(booking);
                            answer
                        }
                    };
                    self.lines.push(format!("{} {to} {}", message.name(), answer.name()));
                    self.coordinator.on_message(&mut self.desk, to, answer, &SERVICES, &RULES);
                }
            }
        }
        fn balances(&self) -> [i64; 3] {
            [0, 1, 2].map(|index| self.books[index].balance)
        }
    }

    #[test]
    fn all_steps_are_done_one_after_another() {
        let mut harness = Harness::new();
        assert!(harness.coordinator.begin(&mut harness.desk, &SERVICES, false, &RULES));
        assert!(harness.desk.sent().is_empty(), "progress is logged before the first step");
        harness.settle(9);
        assert_eq!(harness.lines, ["Do @1 Done", "Do @2 Done", "Do @3 Done"]);
        assert!(harness.log.open.is_empty() && harness.coordinator.open().is_empty());
        assert_eq!(harness.balances(), [10; 3]);
    }

    #[test]
    fn a_declined_step_compensates_earlier_steps_in_reverse() {
        let mut harness = Harness::new();
        harness.declines[2] = true;
        harness.coordinator.begin(&mut harness.desk, &SERVICES, false, &RULES);
        harness.settle(9);
        assert_eq!(harness.lines, ["Do @1 Done", "Do @2 Done", "Do @3 Declined", "Undo @2 Undone", "Undo @1 Undone"]);
        assert_eq!(harness.balances(), [0; 3]);
        assert!(matches!(harness.coordinator.told[..], [Told::Began { .. }, Told::Ended { whole: false, .. }]));
    }

    #[test]
    fn a_restarted_coordinator_resumes_without_repeating_steps() {
        for questions in 0..6 {
            let mut harness = Harness::new();
            harness.declines[2] = true;
            harness.coordinator.begin(&mut harness.desk, &SERVICES, false, &RULES);
            harness.settle(questions);
            harness.desk.writes.clear();
            harness.desk.sent();
            harness.coordinator = Coordinator::boot(&mut harness.desk, &harness.log, &SERVICES, &RULES);
            harness.settle(20);
            assert_eq!((harness.balances(), harness.log.open.len()), ([0; 3], 0), "{questions}: {:?}", harness.lines);
        }
    }

    #[test]
    fn a_compensation_may_come_twice_and_before_its_step() {
        let saga = Saga { number: 1, coordinator: NodeId(0) };
        for (undoes, expected) in [(Undoes::Once, 0), (Undoes::EachTime, -10), (Undoes::Never, 10)] {
            let mut book = Book::default();
            for message in [Message::Do(saga), Message::Do(saga), Message::Undo(saga), Message::Undo(saga)] {
                if let Some(Deed::Write(booking, _)) = book.asked(message, 10, false, undoes) {
                    book.apply(booking);
                }
            }
            assert_eq!(book.balance, expected, "{undoes:?}");
        }
        let mut book = Book::default();
        let Some(Deed::Write(booking, _)) = book.asked(Message::Undo(saga), 10, false, Undoes::Once) else { panic!() };
        book.apply(booking);
        let late = book.asked(Message::Do(saga), 10, false, Undoes::Once);
        assert_eq!(late, Some(Deed::Answer(Message::Declined(saga))));
    }
}
