//! The coordinator's side of two-phase commit.

use std::rc::Rc;

use crate::sim::{Disk, Micros, NodeId, Port, Table, Time};

use super::{A_LIFE, Change, Log, MAX_OPEN, Message, News, Presume, Step, Terms, Tx};

/// A coordinator's configuration.
#[derive(Clone, Copy, Debug)]
pub struct CoordinatorRules {
    /// The outcome presumed for a transaction of which there is no record.
    pub presume: Presume,
    /// Whether a commit decision is forced to disk before it is sent.
    pub log: Log,
    /// Vote timeout.
    pub patience: Micros,
    /// Retry interval for unacknowledged decisions.
    pub again: Micros,
}

/// A decision that not all participants have acknowledged.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Entry {
    commit: bool,
    /// The participants to notify.
    tell: Rc<[NodeId]>,
}

/// The coordinator's persistent log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct CoordinatorLog {
    incarnations: u64,
    decided: Table<u64, Entry>,
}

/// A record in the coordinator's log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum CoordinatorWrite {
    /// Starts an incarnation, numbered from 1.
    Life(u64),
    /// The decision record.
    Decision {
        /// The transaction's number.
        number: u64,
        entry: Entry,
    },
    /// The end record: all participants have acknowledged.
    End {
        /// The transaction's number.
        number: u64,
    },
}

impl Disk for CoordinatorLog {
    type Write = CoordinatorWrite;
    fn apply(&mut self, write: CoordinatorWrite) {
        match write {
            CoordinatorWrite::Life(life) => self.incarnations = life,
            CoordinatorWrite::Decision { number, entry } => self.decided.insert(number, entry),
            CoordinatorWrite::End { number } => drop(self.decided.remove(&number)),
        }
    }
}

/// A coordinator's timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum CoordinatorTimer {
    /// The incarnation number is durable.
    Ready,
    /// A transaction's votes timed out.
    Votes(u64),
    /// A decision is on the disk.
    Decided(u64),
    /// The retry timer, which retransmits a decision.
    Again(u64),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Phase {
    /// Collecting votes. `yes` lists the participants that voted Yes.
    Voting { yes: Vec<NodeId> },
    /// Writing the decision to disk.
    Deciding { entry: Entry },
    /// Sending the decision. `left` lists the participants that have not acknowledged it.
    Notifying { commit: bool, left: Vec<NodeId> },
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Open {
    participants: Rc<[NodeId]>,
    since: Time,
    phase: Phase,
}

/// The protocol state of a coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Coordinator {
    /// The number of the last transaction.
    number: u64,
    /// The exclusive end of this incarnation's range of numbers.
    end: u64,
    ready: bool,
    open: Table<u64, Open>,
    /// The last handler's output.
    pub news: News,
}

impl Coordinator {
    /// Starts or restarts from the log. Call [`Coordinator::start`] next.
    pub fn boot(log: &CoordinatorLog, now: Time) -> Coordinator {
        let mut open = Table::new();
        for (number, entry) in log.decided.iter() {
            let phase = Phase::Notifying { commit: entry.commit, left: entry.tell.to_vec() };
            open.insert(*number, Open { participants: entry.tell.clone(), since: now, phase });
        }
        let number = log.incarnations * A_LIFE;
        Coordinator { number, end: number + A_LIFE, ready: false, open, news: News::default() }
    }

    /// Resends the unacknowledged decisions in the log. No transaction begins until the incarnation number is durable,
    /// so that no transaction number is reused.
    pub fn start<P>(&mut self, port: &mut P, rules: &CoordinatorRules)
    where
        P: Port<Message = Message, Timer = CoordinatorTimer, Write = CoordinatorWrite>,
    {
        port.persist(CoordinatorWrite::Life(self.end / A_LIFE), Some(CoordinatorTimer::Ready));
        let numbers: Vec<u64> = self.open.keys().copied().collect();
        for number in numbers {
            self.tell(port, rules, number);
        }
    }

    /// Returns when each transaction that has no decision yet began.
    pub(crate) fn undecided_since(&self) -> impl Iterator<Item = Time> {
        self.open.values().filter(|open| !matches!(open.phase, Phase::Notifying { .. })).map(|open| open.since)
    }
    /// Returns whether a transaction can begin.
    pub fn ready(&self) -> bool {
        self.ready && self.open.len() < MAX_OPEN && self.number + 1 < self.end
    }
    /// Returns the number of transactions waiting for votes.
    pub fn voting(&self) -> usize {
        self.open.values().filter(|open| matches!(open.phase, Phase::Voting { .. })).count()
    }
    /// Returns the number of transactions that are decided but not fully acknowledged.
    pub fn telling(&self) -> usize {
        self.open.len() - self.voting()
    }

    /// Begins a transaction. Does nothing unless [`Coordinator::ready`].
    pub fn begin<P>(&mut self, port: &mut P, rules: &CoordinatorRules, changes: &[Change])
    where
        P: Port<Message = Message, Timer = CoordinatorTimer, Write = CoordinatorWrite>,
    {
        if !self.ready() {
            return;
        }
        self.number += 1;
        let (number, terms) = (self.number, Terms::new(changes, rules.presume));
        let tx = Tx { coordinator: port.id(), number };
        let participants = terms.participants.clone();
        self.news.tell(tx, Step::Began { participants: participants.clone() });
        for participant in participants.iter() {
            port.send(*participant, Message::VoteReq { tx, terms: terms.clone() });
        }
        port.set(CoordinatorTimer::Votes(number), rules.patience);
        self.open.insert(number, Open { participants, since: port.now(), phase: Phase::Voting { yes: Vec::new() } });
    }

    /// Handles a participant's message.
    pub fn on_message<P>(&mut self, port: &mut P, rules: &CoordinatorRules, from: NodeId, message: &Message)
    where
        P: Port<Message = Message, Timer = CoordinatorTimer, Write = CoordinatorWrite>,
    {
        let tx = message.tx();
        if tx.coordinator != port.id() {
            return;
        }
        let open = self.open.get_mut(&tx.number);
        match (message, open.map(|open| (&open.participants, &mut open.phase))) {
            (Message::Yes { .. }, Some((participants, Phase::Voting { yes }))) => {
                if participants.contains(&from) && !yes.contains(&from) {
                    yes.push(from);
                }
                if yes.len() == participants.len() {
                    self.decide(port, rules, tx.number, true, None);
                }
            }
            (Message::No { .. }, Some((_, Phase::Voting { .. }))) => {
                self.decide(port, rules, tx.number, false, Some(from));
            }
            (Message::Ack { .. }, Some((_, Phase::Notifying { left, .. }))) => {
                left.retain(|other| *other != from);
                if left.is_empty() {
                    self.end(port, tx.number);
                }
            }
            (Message::DecisionReq { .. }, Some((_, Phase::Notifying { commit, .. }))) => {
                port.send(from, decision_message(tx, *commit, true));
            }
            // Presume abort: a commit is forgotten only after every participant has acknowledged it.
            (Message::DecisionReq { .. }, None) => port.send(from, decision_message(tx, false, false)),
            _ => {}
        }
    }

    /// Handles an expired timer or a completed write.
    pub fn on_timer<P>(&mut self, port: &mut P, rules: &CoordinatorRules, timer: CoordinatorTimer)
    where
        P: Port<Message = Message, Timer = CoordinatorTimer, Write = CoordinatorWrite>,
    {
        match timer {
            CoordinatorTimer::Ready => self.ready = true,
            CoordinatorTimer::Votes(number) => {
                if self.open.get(&number).is_some_and(|open| matches!(open.phase, Phase::Voting { .. })) {
                    self.news.tell(Tx { coordinator: port.id(), number }, Step::GaveUp);
                    self.decide(port, rules, number, false, None);
                }
            }
            CoordinatorTimer::Decided(number) => self.decided(port, rules, number),
            CoordinatorTimer::Again(number) => self.tell(port, rules, number),
        }
    }

    /// Decides, and logs the decision as configured before sending it. `no` voted No, so it has already aborted.
    fn decide<P>(&mut self, port: &mut P, rules: &CoordinatorRules, number: u64, commit: bool, no: Option<NodeId>)
    where
        P: Port<Message = Message, Timer = CoordinatorTimer, Write = CoordinatorWrite>,
    {
        let Some(open) = self.open.get_mut(&number) else { return };
        port.cancel(&CoordinatorTimer::Votes(number));
        let tell: Rc<[NodeId]> = open.participants.iter().copied().filter(|other| Some(*other) != no).collect();
        let entry = Entry { commit, tell };
        open.phase = Phase::Deciding { entry: entry.clone() };
        if !commit && rules.presume == Presume::Abort {
            return self.decided(port, rules, number);
        }
        let write = CoordinatorWrite::Decision { number, entry };
        if commit && rules.log == Log::NotForced {
            port.persist(write, None);
            return self.decided(port, rules, number);
        }
        self.news.forced += 1;
        port.persist(write, Some(CoordinatorTimer::Decided(number)));
    }

    /// Announces a decision that is now final.
    fn decided<P>(&mut self, port: &mut P, rules: &CoordinatorRules, number: u64)
    where
        P: Port<Message = Message, Timer = CoordinatorTimer, Write = CoordinatorWrite>,
    {
        let Some(open) = self.open.get_mut(&number) else { return };
        let Phase::Deciding { entry } = &open.phase else { return };
        let (tx, commit) = (Tx { coordinator: port.id(), number }, entry.commit);
        let after = port.now().since(open.since).0;
        self.news.tell(tx, Step::Decided { commit, change: 0, after });
        if !commit && rules.presume == Presume::Abort {
            for other in entry.tell.iter() {
                port.send(*other, decision_message(tx, false, false));
            }
            self.open.remove(&number);
            return;
        }
        open.phase = Phase::Notifying { commit, left: entry.tell.to_vec() };
        self.tell(port, rules, number);
    }

    /// Sends the decision to all participants that have not acknowledged it.
    fn tell<P>(&mut self, port: &mut P, rules: &CoordinatorRules, number: u64)
    where
        P: Port<Message = Message, Timer = CoordinatorTimer, Write = CoordinatorWrite>,
    {
        let Some(Open { phase: Phase::Notifying { commit, left }, .. }) = self.open.get(&number) else { return };
        let tx = Tx { coordinator: port.id(), number };
        for other in left {
            port.send(*other, decision_message(tx, *commit, true));
        }
        if left.is_empty() {
            return self.end(port, number);
        }
        port.set(CoordinatorTimer::Again(number), rules.again);
    }

    fn end<P>(&mut self, port: &mut P, number: u64)
    where
        P: Port<Message = Message, Timer = CoordinatorTimer, Write = CoordinatorWrite>,
    {
        self.open.remove(&number);
        port.cancel(&CoordinatorTimer::Again(number));
        // Not forced: if a crash loses this record, the decision is only sent and acknowledged again.
        port.persist(CoordinatorWrite::End { number }, None);
        self.news.tell(Tx { coordinator: port.id(), number }, Step::Ended);
    }
}

fn decision_message(tx: Tx, commit: bool, ack: bool) -> Message {
    if commit { Message::Commit { tx } } else { Message::Abort { tx, ack } }
}
