//! The participant's side of two-phase commit: accounts, locks, votes and in-doubt transactions.

use crate::sim::{Disk, Micros, NodeId, Port, Table, Time};

use super::{Change, InDoubt, KEPT, Log, MAX_OPEN, Message, News, Presume, Step, Terms, Tx};

/// A participant's configuration.
#[derive(Clone, Copy, Debug)]
pub struct ParticipantRules {
    /// Number of accounts, numbered from 0.
    pub accounts: u32,
    /// The opening balance of each account.
    pub opening: u32,
    /// Whether a Yes vote is forced to disk before it is sent.
    pub log: Log,
    /// The policy for in-doubt transactions.
    pub in_doubt: InDoubt,
    /// Decision timeout, which is also the interval between decision requests.
    pub patience: Micros,
}

/// The most recent decisions, and the highest forgotten transaction number of each coordinator.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Decisions {
    kept: Table<Tx, bool>,
    /// In the order in which they were decided.
    order: std::collections::VecDeque<Tx>,
    forgotten: Table<NodeId, u64>,
}

impl Decisions {
    fn insert(&mut self, tx: Tx, commit: bool) {
        if self.kept.contains_key(&tx) {
            return;
        }
        if self.order.len() >= KEPT
            && let Some(oldest) = self.order.pop_front()
        {
            self.kept.remove(&oldest);
            let last = self.forgotten.get(&oldest.coordinator).copied().unwrap_or(0);
            self.forgotten.insert(oldest.coordinator, last.max(oldest.number));
        }
        self.kept.insert(tx, commit);
        self.order.push_back(tx);
    }
    fn get(&self, tx: Tx) -> Option<bool> {
        self.kept.get(&tx).copied()
    }
    /// Returns whether a decision on `tx` may have been evicted.
    fn may_have_forgotten(&self, tx: Tx) -> bool {
        self.forgotten.get(&tx.coordinator).is_some_and(|last| tx.number <= *last)
    }
}

/// The participant's persistent log, and the account balances that result from it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ParticipantLog {
    /// The net change to each account since it was opened.
    changes: Table<u32, i64>,
    prepared: Table<Tx, (Vec<Change>, Terms)>,
    decided: Decisions,
}

/// A record in the participant's log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ParticipantWrite {
    /// The prepare record, written for a Yes vote.
    Prepared {
        tx: Tx,
        /// This participant's changes.
        own: Vec<Change>,
        terms: Terms,
    },
    /// The decision record.
    Decided { tx: Tx, commit: bool },
}

impl Disk for ParticipantLog {
    type Write = ParticipantWrite;
    fn apply(&mut self, write: ParticipantWrite) {
        match write {
            ParticipantWrite::Prepared { tx, own, terms } => self.prepared.insert(tx, (own, terms)),
            ParticipantWrite::Decided { tx, commit } => {
                if let Some((own, _)) = self.prepared.remove(&tx).filter(|_| commit) {
                    for change in own {
                        *self.changes.or_default(change.account) += change.amount;
                    }
                }
                self.decided.insert(tx, commit);
            }
        }
    }
}

/// A participant's timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ParticipantTimer {
    /// The prepare record is durable.
    Prepared(Tx),
    /// The decision timeout: no decision has arrived since the Yes vote or the last request.
    Unheard(Tx),
    /// The decision on a prepared transaction is durable.
    Decided {
        tx: Tx,
        commit: bool,
        /// Whether the coordinator expects an acknowledgment.
        ack: bool,
    },
    /// A unilateral abort of an unprepared transaction is durable.
    Refused {
        tx: Tx,
        /// The recipient and the reply to send, or `None` if it was already sent.
        tell: Option<(NodeId, Refusal)>,
    },
}

/// The reply to send once a unilateral abort is durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Refusal {
    /// No, in reply to a coordinator's vote request.
    Vote,
    /// Ack, in reply to a coordinator's Abort.
    Ack,
    /// Abort, in reply to a participant's decision request.
    Answer,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Stage {
    /// Writing the prepare record.
    Voting,
    /// Yes has been sent, so the participant can no longer decide unilaterally.
    Uncertain,
    /// Writing the decision record.
    Deciding,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Prepared {
    /// This participant's changes. Their accounts are locked.
    own: Vec<Change>,
    terms: Terms,
    stage: Stage,
    pub(crate) since: Time,
    pub(crate) in_doubt: bool,
}

impl Prepared {
    fn new(own: Vec<Change>, terms: Terms, stage: Stage, since: Time) -> Prepared {
        Prepared { own, terms, stage, since, in_doubt: false }
    }
}

/// The protocol state of a participant.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Participant {
    /// An in-memory copy of the log.
    log: ParticipantLog,
    /// The transactions in progress, whose accounts are locked.
    pub(crate) prepared: Table<Tx, Prepared>,
    /// The last handler's output.
    pub news: News,
}

impl Participant {
    /// Starts or restarts from the log. Call [`Participant::start`] next.
    pub fn boot(log: &ParticipantLog, now: Time) -> Participant {
        let mut prepared = Table::new();
        for (tx, (own, terms)) in log.prepared.iter() {
            prepared.insert(*tx, Prepared::new(own.clone(), terms.clone(), Stage::Uncertain, now));
        }
        Participant { log: log.clone(), prepared, news: News::default() }
    }

    /// Recovers the transactions that the log shows as prepared but undecided. They are in doubt.
    pub fn start<P>(&mut self, port: &mut P, rules: &ParticipantRules)
    where
        P: Port<Message = Message, Timer = ParticipantTimer, Write = ParticipantWrite>,
    {
        let open: Vec<Tx> = self.prepared.keys().copied().collect();
        for tx in open {
            self.on_timer(port, rules, ParticipantTimer::Unheard(tx));
        }
    }

    /// Returns an account's balance.
    pub fn balance(&self, rules: &ParticipantRules, account: u32) -> i64 {
        i64::from(rules.opening) + self.log.changes.get(&account).copied().unwrap_or(0)
    }
    /// Returns the sum of all balances.
    pub fn total(&self, rules: &ParticipantRules) -> i64 {
        i64::from(rules.opening) * i64::from(rules.accounts) + self.log.changes.values().sum::<i64>()
    }
    /// Returns the locked accounts.
    pub fn locks(&self) -> Vec<u32> {
        let own = self.prepared.values().flat_map(|prepared| &prepared.own);
        own.map(|change| change.account).collect()
    }
    /// Returns the number of transactions in progress.
    pub fn prepared(&self) -> usize {
        self.prepared.len()
    }
    /// Returns since when a prepared transaction has held its locks.
    pub(crate) fn locked_since(&self, tx: Tx) -> Option<Time> {
        self.prepared.get(&tx).map(|prepared| prepared.since)
    }
    /// Returns the in-doubt transactions.
    pub fn in_doubt(&self) -> impl Iterator<Item = Tx> {
        self.prepared.iter().filter(|(_, prepared)| prepared.in_doubt).map(|(tx, _)| *tx)
    }

    /// Handles a message from a coordinator or another participant.
    pub fn on_message<P>(&mut self, port: &mut P, rules: &ParticipantRules, from: NodeId, message: Message)
    where
        P: Port<Message = Message, Timer = ParticipantTimer, Write = ParticipantWrite>,
    {
        match message {
            Message::VoteReq { tx, terms } => self.on_vote_req(port, rules, from, tx, terms),
            Message::Commit { tx } => self.on_decision(port, tx, true, true),
            Message::Abort { tx, ack } => self.on_decision(port, tx, false, ack),
            Message::DecisionReq { tx } => self.on_decision_req(port, from, tx),
            Message::Yes { .. } | Message::No { .. } | Message::Ack { .. } => {}
        }
    }

    fn on_vote_req<P>(&mut self, port: &mut P, rules: &ParticipantRules, from: NodeId, tx: Tx, terms: Terms)
    where
        P: Port<Message = Message, Timer = ParticipantTimer, Write = ParticipantWrite>,
    {
        match (self.log.decided.get(tx), self.prepared.get(&tx).map(|prepared| prepared.stage)) {
            // A duplicate request.
            (None, Some(Stage::Uncertain)) => return port.send(from, Message::Yes { tx }),
            (None, Some(_)) | (Some(true), _) => return,
            (Some(false), _) => return port.send(from, Message::No { tx }),
            (None, None) if self.log.decided.may_have_forgotten(tx) => return port.send(from, Message::No { tx }),
            (None, None) => {}
        }
        let own: Vec<Change> = terms.at(port.id()).copied().collect();
        let locked = self.locks();
        let fits = |change: &Change| {
            let there = change.account < rules.accounts && !locked.contains(&change.account);
            there && self.balance(rules, change.account) + change.amount >= 0
        };
        if self.prepared.len() >= MAX_OPEN || !own.iter().all(fits) {
            self.news.tell(tx, Step::Voted { yes: false });
            return self.refuse(port, tx, from, Refusal::Vote, terms.presume == Presume::Nothing);
        }
        let write = ParticipantWrite::Prepared { tx, own: own.clone(), terms: terms.clone() };
        self.prepared.insert(tx, Prepared::new(own, terms, Stage::Voting, port.now()));
        match rules.log {
            Log::Forced => {
                self.news.forced += 1;
                port.persist(write, Some(ParticipantTimer::Prepared(tx)));
            }
            Log::NotForced => {
                port.persist(write, None);
                self.vote(port, rules, tx);
            }
        }
    }

    fn vote<P>(&mut self, port: &mut P, rules: &ParticipantRules, tx: Tx)
    where
        P: Port<Message = Message, Timer = ParticipantTimer, Write = ParticipantWrite>,
    {
        let Some(prepared) = self.prepared.get_mut(&tx).filter(|prepared| prepared.stage == Stage::Voting) else {
            return;
        };
        (prepared.stage, prepared.since) = (Stage::Uncertain, port.now());
        self.news.tell(tx, Step::Voted { yes: true });
        port.send(tx.coordinator, Message::Yes { tx });
        port.set(ParticipantTimer::Unheard(tx), rules.patience);
    }

    /// Unilaterally aborts a transaction without a Yes vote, and replies. Other nodes can rely on the abort only once
    /// it is durable, because a participant that forgot it could still vote Yes.
    fn refuse<P>(&mut self, port: &mut P, tx: Tx, to: NodeId, how: Refusal, forced: bool)
    where
        P: Port<Message = Message, Timer = ParticipantTimer, Write = ParticipantWrite>,
    {
        // The disk cannot keep up. Drop the request; the sender retries or times out.
        if self.prepared.len() >= 2 * MAX_OPEN {
            return;
        }
        let terms = Terms::new(&[], Presume::Nothing);
        self.prepared.insert(tx, Prepared::new(Vec::new(), terms, Stage::Deciding, port.now()));
        let write = ParticipantWrite::Decided { tx, commit: false };
        self.news.forced += u64::from(forced);
        let tell = forced.then_some((to, how));
        port.persist(write, Some(ParticipantTimer::Refused { tx, tell }));
        if !forced {
            port.send(to, refusal(tx, how));
        }
    }

    fn on_decision<P>(&mut self, port: &mut P, tx: Tx, commit: bool, ack: bool)
    where
        P: Port<Message = Message, Timer = ParticipantTimer, Write = ParticipantWrite>,
    {
        match (self.log.decided.get(tx), self.prepared.get(&tx).map(|prepared| prepared.stage)) {
            (Some(_), _) => {
                if ack {
                    port.send(tx.coordinator, Message::Ack { tx });
                }
            }
            (None, Some(Stage::Deciding)) => {}
            (None, Some(_)) => self.decide(port, tx, commit, ack),
            (None, None) if commit || self.log.decided.may_have_forgotten(tx) => {
                if commit && !self.log.decided.may_have_forgotten(tx) {
                    port.note(tr!("receives Commit for {tx}, which is not in its log"));
                }
                if ack {
                    port.send(tx.coordinator, Message::Ack { tx });
                }
            }
            // The vote request has not arrived yet. Record the abort in order to vote No when it does.
            (None, None) if ack => self.refuse(port, tx, tx.coordinator, Refusal::Ack, true),
            (None, None) => {}
        }
    }

    /// Logs a decision. A commit is forced, and so is an abort that must be acknowledged.
    fn decide<P>(&mut self, port: &mut P, tx: Tx, commit: bool, ack: bool)
    where
        P: Port<Message = Message, Timer = ParticipantTimer, Write = ParticipantWrite>,
    {
        let Some(prepared) = self.prepared.get_mut(&tx) else { return };
        prepared.stage = Stage::Deciding;
        port.cancel(&ParticipantTimer::Unheard(tx));
        let write = ParticipantWrite::Decided { tx, commit };
        if commit || ack {
            self.news.forced += 1;
            port.persist(write, Some(ParticipantTimer::Decided { tx, commit, ack }));
        } else {
            port.persist(write, None);
            self.decided(port, tx, commit, false);
        }
    }

    fn decided<P>(&mut self, port: &mut P, tx: Tx, commit: bool, ack: bool)
    where
        P: Port<Message = Message, Timer = ParticipantTimer, Write = ParticipantWrite>,
    {
        let Some(prepared) = self.prepared.remove(&tx) else { return };
        let change = if commit { prepared.own.iter().map(|change| change.amount).sum() } else { 0 };
        // Apply the same records to the in-memory log as to the disk.
        self.log.prepared.insert(tx, (prepared.own, prepared.terms));
        self.log.apply(ParticipantWrite::Decided { tx, commit });
        let after = port.now().since(prepared.since).0;
        self.news.tell(tx, Step::Decided { commit, change, after });
        if ack {
            port.send(tx.coordinator, Message::Ack { tx });
        }
    }

    fn on_decision_req<P>(&mut self, port: &mut P, from: NodeId, tx: Tx)
    where
        P: Port<Message = Message, Timer = ParticipantTimer, Write = ParticipantWrite>,
    {
        match self.log.decided.get(tx) {
            Some(true) => port.send(from, Message::Commit { tx }),
            Some(false) => port.send(from, Message::Abort { tx, ack: false }),
            // This participant does not know the decision either.
            None if self.prepared.contains_key(&tx) || self.log.decided.may_have_forgotten(tx) => {}
            None => self.refuse(port, tx, from, Refusal::Answer, true),
        }
    }

    /// Handles an expired timer or a completed write.
    pub fn on_timer<P>(&mut self, port: &mut P, rules: &ParticipantRules, timer: ParticipantTimer)
    where
        P: Port<Message = Message, Timer = ParticipantTimer, Write = ParticipantWrite>,
    {
        match timer {
            ParticipantTimer::Prepared(tx) => self.vote(port, rules, tx),
            ParticipantTimer::Decided { tx, commit, ack } => self.decided(port, tx, commit, ack),
            ParticipantTimer::Refused { tx, tell } => {
                self.decided(port, tx, false, false);
                if let Some((to, how)) = tell {
                    port.send(to, refusal(tx, how));
                }
            }
            ParticipantTimer::Unheard(tx) => self.on_decision_timeout(port, rules, tx),
        }
    }

    /// Handles a decision timeout. A correct participant blocks and requests the decision until it receives one.
    fn on_decision_timeout<P>(&mut self, port: &mut P, rules: &ParticipantRules, tx: Tx)
    where
        P: Port<Message = Message, Timer = ParticipantTimer, Write = ParticipantWrite>,
    {
        let Some(prepared) = self.prepared.get_mut(&tx).filter(|prepared| prepared.stage == Stage::Uncertain) else {
            return;
        };
        if !std::mem::replace(&mut prepared.in_doubt, true) {
            self.news.tell(tx, Step::InDoubt);
        }
        if rules.in_doubt == InDoubt::AbortAlone {
            port.note(tr!("aborts {tx} unilaterally after voting Yes"));
            return self.decide(port, tx, false, false);
        }
        port.send(tx.coordinator, Message::DecisionReq { tx });
        if rules.in_doubt == InDoubt::AskEveryone {
            let me = port.id();
            for other in prepared.terms.participants.iter().filter(|other| **other != me) {
                port.send(*other, Message::DecisionReq { tx });
            }
        }
        port.set(ParticipantTimer::Unheard(tx), rules.patience);
    }
}

fn refusal(tx: Tx, how: Refusal) -> Message {
    match how {
        Refusal::Vote => Message::No { tx },
        Refusal::Ack => Message::Ack { tx },
        Refusal::Answer => Message::Abort { tx, ack: false },
    }
}
