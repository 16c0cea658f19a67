//! The participant's side of two-phase commit: accounts, locks, votes and in-doubt transactions.

use crate::sim::{Disk, Micros, NodeId, Port, SortedMap, Time};

use super::{
    Change, InDoubtPolicy, LogMode, MAX_OPEN, MAX_RETAINED_DECISIONS, Message, Output, Presumption, Step, TxId, TxSpec,
};

/// A participant's configuration.
#[derive(Clone, Copy, Debug)]
pub struct ParticipantConfig {
    /// Number of accounts, numbered from 0.
    pub accounts: u32,
    /// The opening balance of each account.
    pub opening: u32,
    /// Whether a Yes vote is forced to disk before it is sent.
    pub log: LogMode,
    /// The policy for in-doubt transactions.
    pub in_doubt: InDoubtPolicy,
    /// Decision timeout, which is also the interval between decision requests.
    pub patience: Micros,
}

/// The most recent decisions, and the highest forgotten transaction number of each coordinator.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Decisions {
    outcomes: SortedMap<TxId, bool>,
    /// In the order in which they were decided.
    order: std::collections::VecDeque<TxId>,
    forgotten: SortedMap<NodeId, u64>,
}

impl Decisions {
    fn insert(&mut self, tx: TxId, commit: bool) {
        if self.outcomes.contains_key(&tx) {
            return;
        }
        if self.order.len() >= MAX_RETAINED_DECISIONS
            && let Some(oldest) = self.order.pop_front()
        {
            self.outcomes.remove(&oldest);
            let last = self.forgotten.get(&oldest.coordinator).copied().unwrap_or(0);
            self.forgotten.insert(oldest.coordinator, last.max(oldest.number));
        }
        self.outcomes.insert(tx, commit);
        self.order.push_back(tx);
    }
    fn get(&self, tx: TxId) -> Option<bool> {
        self.outcomes.get(&tx).copied()
    }
    /// Returns whether a decision on `tx` may have been evicted.
    fn may_have_forgotten(&self, tx: TxId) -> bool {
        self.forgotten.get(&tx.coordinator).is_some_and(|last| tx.number <= *last)
    }
}

/// The participant's persistent log, and the account balances that result from it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ParticipantLog {
    /// The net change to each account since it was opened.
    changes: SortedMap<u32, i64>,
    prepared: SortedMap<TxId, (Vec<Change>, TxSpec)>,
    decided: Decisions,
}

/// A record in the participant's log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ParticipantWrite {
    /// The prepare record, written for a Yes vote.
    Prepared {
        tx: TxId,
        /// This participant's changes.
        own: Vec<Change>,
        terms: TxSpec,
    },
    /// The decision record.
    Decided { tx: TxId, commit: bool },
}

impl ParticipantLog {
    /// Returns the net change to all accounts by the committed transactions, and by the prepared ones.
    pub(crate) fn changes(&self) -> (i64, i64) {
        let prepared = self.prepared.values().flat_map(|(changes, _)| changes).map(|change| change.amount);
        (self.changes.values().sum(), prepared.sum())
    }
}

impl Disk for ParticipantLog {
    type Write = ParticipantWrite;
    fn apply(&mut self, write: ParticipantWrite) {
        match write {
            ParticipantWrite::Prepared { tx, own: changes, terms: spec } => self.prepared.insert(tx, (changes, spec)),
            ParticipantWrite::Decided { tx, commit } => {
                if let Some((changes, _)) = self.prepared.remove(&tx).filter(|_| commit) {
                    for change in changes {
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
    Prepared(TxId),
    /// The decision timeout: no decision has arrived since the Yes vote or the last request.
    Unheard(TxId),
    /// The decision on a prepared transaction is durable.
    Decided {
        tx: TxId,
        commit: bool,
        /// Whether the coordinator expects an acknowledgment.
        ack: bool,
    },
    /// A unilateral abort of an unprepared transaction is durable.
    Refused {
        tx: TxId,
        /// The recipient and the reply to send, or `None` if it was already sent.
        tell: Option<(NodeId, AbortReply)>,
    },
}

/// The reply to send once a unilateral abort is durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum AbortReply {
    /// No, in reply to a coordinator's vote request.
    Vote,
    /// Ack, in reply to a coordinator's Abort.
    Ack,
    /// Abort, in reply to a participant's decision request.
    Answer,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Phase {
    /// Writing the prepare record.
    Voting,
    /// Yes has been sent, so the participant can no longer decide unilaterally.
    Uncertain,
    /// Writing the decision record.
    Deciding,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct PreparedTx {
    /// This participant's changes. Their accounts are locked.
    changes: Vec<Change>,
    spec: TxSpec,
    phase: Phase,
    pub(crate) since: Time,
    pub(crate) in_doubt: bool,
}

impl PreparedTx {
    fn new(changes: Vec<Change>, spec: TxSpec, phase: Phase, since: Time) -> PreparedTx {
        PreparedTx { changes, spec, phase, since, in_doubt: false }
    }
}

/// The protocol state of a participant.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Participant {
    /// An in-memory copy of the log.
    log: ParticipantLog,
    /// The transactions in progress, whose accounts are locked.
    pub(crate) prepared: SortedMap<TxId, PreparedTx>,
    /// The last handler's output.
    pub news: Output,
}

/// A [`Port`] with this protocol's types.
pub trait ParticipantPort: Port<Message = Message, Timer = ParticipantTimer, Write = ParticipantWrite> {}

impl<P: Port<Message = Message, Timer = ParticipantTimer, Write = ParticipantWrite>> ParticipantPort for P {}

impl Participant {
    /// Like [`ParticipantLog::changes`], including the transactions whose records are not yet on disk.
    pub(crate) fn changes(&self) -> (i64, i64) {
        let prepared = self.prepared.values().flat_map(|open| &open.changes).map(|change| change.amount);
        (self.log.changes().0, prepared.sum())
    }

    /// Starts or restarts from the log. Call [`Participant::start`] next.
    pub fn boot(log: &ParticipantLog, now: Time) -> Participant {
        let mut prepared = SortedMap::new();
        for (tx, (changes, spec)) in log.prepared.iter() {
            prepared.insert(*tx, PreparedTx::new(changes.clone(), spec.clone(), Phase::Uncertain, now));
        }
        Participant { log: log.clone(), prepared, news: Output::default() }
    }

    /// Recovers the transactions that the log shows as prepared but undecided. They are in doubt.
    pub fn start<P: ParticipantPort>(&mut self, port: &mut P, config: &ParticipantConfig) {
        let open: Vec<TxId> = self.prepared.keys().copied().collect();
        for tx in open {
            self.on_timer(port, config, ParticipantTimer::Unheard(tx));
        }
    }

    /// Returns an account's balance.
    pub fn balance(&self, config: &ParticipantConfig, account: u32) -> i64 {
        i64::from(config.opening) + self.log.changes.get(&account).copied().unwrap_or(0)
    }
    /// Returns the sum of all balances.
    pub fn total(&self, config: &ParticipantConfig) -> i64 {
        i64::from(config.opening) * i64::from(config.accounts) + self.log.changes.values().sum::<i64>()
    }
    /// Returns the locked accounts.
    pub fn locks(&self) -> Vec<u32> {
        let changes = self.prepared.values().flat_map(|prepared| &prepared.changes);
        changes.map(|change| change.account).collect()
    }
    /// Returns the number of transactions in progress.
    pub fn prepared(&self) -> usize {
        self.prepared.len()
    }
    /// Returns since when a prepared transaction has held its locks.
    pub(crate) fn locked_since(&self, tx: TxId) -> Option<Time> {
        self.prepared.get(&tx).map(|prepared| prepared.since)
    }
    /// Returns the in-doubt transactions.
    pub fn in_doubt(&self) -> impl Iterator<Item = TxId> {
        self.prepared.iter().filter(|(_, prepared)| prepared.in_doubt).map(|(tx, _)| *tx)
    }

    /// Handles a message from a coordinator or another participant.
    pub fn on_message<P: ParticipantPort>(
        &mut self,
        port: &mut P,
        config: &ParticipantConfig,
        from: NodeId,
        message: Message,
    ) {
        match message {
            Message::VoteReq { tx, terms: spec } => self.on_vote_req(port, config, from, tx, spec),
            Message::Commit { tx } => self.on_decision(port, tx, true, true),
            Message::Abort { tx, ack } => self.on_decision(port, tx, false, ack),
            Message::DecisionReq { tx } => self.on_decision_req(port, from, tx),
            Message::Yes { .. } | Message::No { .. } | Message::Ack { .. } => {}
        }
    }

    fn on_vote_req<P: ParticipantPort>(
        &mut self,
        port: &mut P,
        config: &ParticipantConfig,
        from: NodeId,
        tx: TxId,
        spec: TxSpec,
    ) {
        match (self.log.decided.get(tx), self.prepared.get(&tx).map(|prepared| prepared.phase)) {
            // A duplicate request.
            (None, Some(Phase::Uncertain)) => return port.send(from, Message::Yes { tx }),
            (None, Some(_)) | (Some(true), _) => return,
            (Some(false), _) => return port.send(from, Message::No { tx }),
            (None, None) if self.log.decided.may_have_forgotten(tx) => return port.send(from, Message::No { tx }),
            (None, None) => {}
        }
        let changes: Vec<Change> = spec.at(port.id()).copied().collect();
        let locked = self.locks();
        let can_apply = |change: &Change| {
            let is_available = change.account < config.accounts && !locked.contains(&change.account);
            is_available && self.balance(config, change.account) + change.amount >= 0
        };
        if self.prepared.len() >= MAX_OPEN || !changes.iter().all(can_apply) {
            self.news.emit(tx, Step::Voted { yes: false });
            return self.abort_unilaterally(port, tx, from, AbortReply::Vote, spec.presume == Presumption::Nothing);
        }
        let write = ParticipantWrite::Prepared { tx, own: changes.clone(), terms: spec.clone() };
        self.prepared.insert(tx, PreparedTx::new(changes, spec, Phase::Voting, port.now()));
        match config.log {
            LogMode::Forced => {
                self.news.forced += 1;
                port.persist(write, Some(ParticipantTimer::Prepared(tx)));
            }
            LogMode::NotForced => {
                port.persist(write, None);
                self.vote_yes(port, config, tx);
            }
        }
    }

    fn vote_yes<P: ParticipantPort>(&mut self, port: &mut P, config: &ParticipantConfig, tx: TxId) {
        let Some(prepared) = self.prepared.get_mut(&tx).filter(|prepared| prepared.phase == Phase::Voting) else {
            return;
        };
        (prepared.phase, prepared.since) = (Phase::Uncertain, port.now());
        self.news.emit(tx, Step::Voted { yes: true });
        port.send(tx.coordinator, Message::Yes { tx });
        port.set(ParticipantTimer::Unheard(tx), config.patience);
    }

    /// Unilaterally aborts a transaction without a Yes vote, and replies. Other nodes can rely on the abort only once
    /// it is durable, because a participant that forgot it could still vote Yes.
    fn abort_unilaterally<P: ParticipantPort>(
        &mut self,
        port: &mut P,
        tx: TxId,
        to: NodeId,
        reply: AbortReply,
        forced: bool,
    ) {
        // The disk cannot keep up. Drop the request; the sender retries or times out.
        if self.prepared.len() >= 2 * MAX_OPEN {
            return;
        }
        let spec = TxSpec::new(&[], Presumption::Nothing);
        self.prepared.insert(tx, PreparedTx::new(Vec::new(), spec, Phase::Deciding, port.now()));
        let write = ParticipantWrite::Decided { tx, commit: false };
        self.news.forced += u64::from(forced);
        let reply_to = forced.then_some((to, reply));
        port.persist(write, Some(ParticipantTimer::Refused { tx, tell: reply_to }));
        if !forced {
            port.send(to, abort_reply_message(tx, reply));
        }
    }

    fn on_decision<P: ParticipantPort>(&mut self, port: &mut P, tx: TxId, commit: bool, ack: bool) {
        match (self.log.decided.get(tx), self.prepared.get(&tx).map(|prepared| prepared.phase)) {
            (Some(_), _) => {
                if ack {
                    port.send(tx.coordinator, Message::Ack { tx });
                }
            }
            (None, Some(Phase::Deciding)) => {}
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
            (None, None) if ack => self.abort_unilaterally(port, tx, tx.coordinator, AbortReply::Ack, true),
            (None, None) => {}
        }
    }

    /// Logs a decision. A commit is forced, and so is an abort that must be acknowledged.
    fn decide<P: ParticipantPort>(&mut self, port: &mut P, tx: TxId, commit: bool, ack: bool) {
        let Some(prepared) = self.prepared.get_mut(&tx) else { return };
        prepared.phase = Phase::Deciding;
        port.cancel(&ParticipantTimer::Unheard(tx));
        let write = ParticipantWrite::Decided { tx, commit };
        if commit || ack {
            self.news.forced += 1;
            port.persist(write, Some(ParticipantTimer::Decided { tx, commit, ack }));
        } else {
            port.persist(write, None);
            self.apply_decision(port, tx, commit, false);
        }
    }

    fn apply_decision<P: ParticipantPort>(&mut self, port: &mut P, tx: TxId, commit: bool, ack: bool) {
        let Some(prepared) = self.prepared.remove(&tx) else { return };
        let change = if commit { prepared.changes.iter().map(|change| change.amount).sum() } else { 0 };
        // Apply the same records to the in-memory log as to the disk.
        self.log.prepared.insert(tx, (prepared.changes, prepared.spec));
        self.log.apply(ParticipantWrite::Decided { tx, commit });
        let elapsed = port.now().since(prepared.since).0;
        self.news.emit(tx, Step::Decided { commit, change, after: elapsed });
        if ack {
            port.send(tx.coordinator, Message::Ack { tx });
        }
    }

    fn on_decision_req<P: ParticipantPort>(&mut self, port: &mut P, from: NodeId, tx: TxId) {
        match self.log.decided.get(tx) {
            Some(true) => port.send(from, Message::Commit { tx }),
            Some(false) => port.send(from, Message::Abort { tx, ack: false }),
            // This participant does not know the decision either.
            None if self.prepared.contains_key(&tx) || self.log.decided.may_have_forgotten(tx) => {}
            None => self.abort_unilaterally(port, tx, from, AbortReply::Answer, true),
        }
    }

    /// Handles an expired timer or a completed write.
    pub fn on_timer<P: ParticipantPort>(&mut self, port: &mut P, config: &ParticipantConfig, timer: ParticipantTimer) {
        match timer {
            ParticipantTimer::Prepared(tx) => self.vote_yes(port, config, tx),
            ParticipantTimer::Decided { tx, commit, ack } => self.apply_decision(port, tx, commit, ack),
            ParticipantTimer::Refused { tx, tell: reply_to } => {
                self.apply_decision(port, tx, false, false);
                if let Some((to, reply)) = reply_to {
                    port.send(to, abort_reply_message(tx, reply));
                }
            }
            ParticipantTimer::Unheard(tx) => self.on_decision_timeout(port, config, tx),
        }
    }

    /// Handles a decision timeout. A correct participant blocks and requests the decision until it receives one.
    fn on_decision_timeout<P: ParticipantPort>(&mut self, port: &mut P, config: &ParticipantConfig, tx: TxId) {
        let Some(prepared) = self.prepared.get_mut(&tx).filter(|prepared| prepared.phase == Phase::Uncertain) else {
            return;
        };
        if !std::mem::replace(&mut prepared.in_doubt, true) {
            self.news.emit(tx, Step::InDoubt);
        }
        if config.in_doubt == InDoubtPolicy::AbortAlone {
            port.note(tr!("aborts {tx} unilaterally after voting Yes"));
            return self.decide(port, tx, false, false);
        }
        port.send(tx.coordinator, Message::DecisionReq { tx });
        if config.in_doubt == InDoubtPolicy::AskEveryone {
            let me = port.id();
            for other in prepared.spec.participants.iter().filter(|other| **other != me) {
                port.send(*other, Message::DecisionReq { tx });
            }
        }
        port.set(ParticipantTimer::Unheard(tx), config.patience);
    }
}

fn abort_reply_message(tx: TxId, reply: AbortReply) -> Message {
    match reply {
        AbortReply::Vote => Message::No { tx },
        AbortReply::Ack => Message::Ack { tx },
        AbortReply::Answer => Message::Abort { tx, ack: false },
    }
}
