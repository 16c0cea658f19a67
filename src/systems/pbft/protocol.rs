//! PBFT (Castro and Liskov, "Practical Byzantine Fault Tolerance", OSDI 1999): state machine replication on n = 3f + 1
//! replicas, of which f may be Byzantine: they may stay silent, send wrong data, or equivocate.
//!
//! ```text
//! client        primary        backups
//!   │ REQUEST ────▶│
//!   │              │ PRE-PREPARE v, n, m ─▶│ the primary assigns sequence number n to m
//!   │              │ ◀─ PREPARE v, n, d ─▶ │ all to all: echoes the assignment
//!   │              │    2f of them match the pre-prepare: prepared
//!   │              │ ◀─ COMMIT v, n, d ──▶ │ all to all: the sender has prepared
//!   │              │    2f + 1 match: executed, in the order of n
//!   │ ◀─ REPLY ────┴───────────────────────│ f + 1 matching replies are the result
//! ```
//!
//! Why two rounds: any two quorums of 2f + 1 share f + 1 replicas, including a correct one, which does not equivocate.
//! So no two requests are prepared with the same view and sequence number. COMMIT carries this across views. A replica
//! executes a request only after 2f + 1 replicas, f + 1 of them correct, have prepared it. A new primary collects the
//! prepared requests of 2f + 1 replicas, which include one of those. Of a client's f + 1 replies, one is correct.
//!
//! A backup whose request is not executed in time suspects the primary (VIEW-CHANGE). The next primary starts its view
//! from the requests that 2f + 1 replicas report as prepared (NEW-VIEW), and every backup verifies that computation.
//! Replicas periodically compare states (CHECKPOINT). 2f + 1 matching digests make a checkpoint stable, and the log
//! before it is discarded.
//!
//! Simplifications: senders cannot be impersonated, as if messages were authenticated. Certificates are trusted as if
//! they were signed, and faulty replicas do not forge them. A replica persists its state before it sends, so it remains
//! correct across a crash (the paper would count it as faulty). State transfer sends the whole state, requests are not
//! batched, and reads are ordered like writes.

use std::rc::Rc;

use crate::common::kv;
use crate::common::state_machine::{Command, Effect};
use crate::sim::{Micros, NodeId, Port, Scale, Table, Time};

use saying::PendingOutput;

mod change;
mod client;
mod saying;
mod settle;
mod wire;

#[cfg(test)]
mod tests;

pub use client::{Believes, Client, Outcome};
pub use saying::UNSAID;
pub use wire::{Change, Core, Mark, Message, NewView, Prepared, Seq, Slot, Stable, Store, Told, View, Write, mark_of};

/// Maximum number of pending client requests per replica. Further requests are dropped.
pub const WAITING: usize = 256;
/// Maximum number of replicas. Further replicas stand by.
pub const MAX_REPLICAS: usize = 64;
/// Number of checkpoints, and of views, for which a replica collects messages. The oldest are dropped.
pub const COLLECTED: usize = 16;
/// Maximum number of times that the view change timeout doubles.
const DOUBLINGS: u32 = 3;

crate::choice! {
    /// The behavior of a Byzantine replica.
    #[derive(Default)]
    pub enum Lies {
        /// The replica is correct and follows the protocol.
        #[default]
        None = "none",
        /// The replica sends no messages.
        Silent = "silent",
        /// As primary, the replica sends different request orders to different backups and votes for each order.
        Equivocates = "equivocates",
        /// The replica votes for requests that were never proposed and sends wrong results to clients.
        Answers = "answers-wrongly",
    }
}

crate::choice! {
    /// An injected bug.
    #[derive(Default)]
    pub enum Mistake {
        /// The replica uses the correct quorum size and all three phases.
        #[default]
        None = "none",
        /// Injected bug: 2f replicas count as a quorum, so two quorums may have no correct replica in common.
        SmallQuorum = "quorum-of-2f",
        /// Injected bug: replicas skip the prepare phase, so a view change can replace an executed request.
        NoPrepare = "no-prepare",
    }
}

/// A replica's configuration.
#[derive(Clone, Copy, Debug)]
pub struct Rules {
    /// Number of faulty replicas to tolerate.
    pub f: u32,
    /// Checkpoint interval, in requests. The high watermark is twice this far above the low watermark.
    pub checkpoint: u64,
    /// View change timeout. Doubles with each consecutive view that executes nothing.
    pub patience: Micros,
    /// The replica's Byzantine behavior, if any.
    pub lies: Lies,
    /// The injected bug, if any.
    pub mistake: Mistake,
}

impl Rules {
    /// Returns the quorum size.
    pub fn quorum(&self) -> usize {
        let f = self.f as usize;
        if self.mistake == Mistake::SmallQuorum { (2 * f).max(1) } else { 2 * f + 1 }
    }
}

/// A replica's timers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// The view change timeout: a request was not executed, or a new view did not start, in time.
    Patience,
    /// The retry timer, which retransmits VIEW-CHANGE.
    Again,
    /// The write in flight is durable.
    Kept,
}

/// An output event for the host component to record.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum News {
    /// An event for the checks and the event log.
    Told(Told),
    /// A message with this name was sent.
    Sent(&'static str),
}

/// The protocol state of one replica.
#[derive(Clone, Debug, Hash)]
pub struct Replica {
    me: NodeId,
    core: Rc<Core>,
    saved: Rc<Core>,
    /// Output produced since the last write began, and output held until the write in flight completes.
    pending_output: PendingOutput,
    in_flight_output: Option<PendingOutput>,
    /// Each client's latest request that has not been executed.
    waiting: Table<NodeId, Command>,
    /// The state digest that each replica reported for each checkpoint.
    checkpoints: Table<Seq, Table<NodeId, Mark>>,
    /// The VIEW-CHANGE messages received, by view and sender.
    changes: Table<View, Table<NodeId, Rc<Change>>>,
    /// Number of view changes since a request was last executed.
    failed_views: u32,
    /// Pre-prepares for a view that this replica has not yet entered.
    early: Table<Seq, (View, Command)>,
    /// When a message from a later view last triggered a FETCH.
    fetched: Option<Time>,
    news: Vec<News>,
}

/// The port that a replica needs.
pub trait Host: Port<Message = Message, Timer = Timer, Write = Write> {}
impl<P: Port<Message = Message, Timer = Timer, Write = Write>> Host for P {}

impl Replica {
    /// Starts or restarts from the disk. `founders` are the replicas if the disk lists none; empty for a late joiner.
    pub fn boot<P: Host>(port: &mut P, disk: &Store, founders: &[NodeId], rules: &Rules) -> Replica {
        let mut replica = Replica {
            me: port.id(),
            core: disk.0.clone(),
            saved: disk.0.clone(),
            pending_output: PendingOutput::default(),
            in_flight_output: None,
            waiting: Table::new(),
            checkpoints: Table::new(),
            changes: Table::new(),
            failed_views: 0,
            early: Table::new(),
            fetched: None,
            news: Vec::new(),
        };
        if replica.core.replicas.is_empty() && !founders.is_empty() {
            replica.keep().replicas = founders.iter().copied().take(MAX_REPLICAS).collect();
        }
        if replica.core.changing {
            replica.send_view_change(port, rules);
        }
        replica.save(port);
        replica
    }

    /// Takes the output events produced since the last call.
    pub fn news(&mut self) -> Vec<News> {
        std::mem::take(&mut self.news)
    }
    /// Returns the state that the replica persists.
    pub fn core(&self) -> &Core {
        &self.core
    }
    /// Returns the primary of the current view.
    pub fn primary(&self) -> Option<NodeId> {
        self.primary_of(self.core.view)
    }
    /// Returns whether this replica is the primary and no view change is in progress.
    pub fn is_primary(&self) -> bool {
        self.primary() == Some(self.me) && !self.core.changing
    }
    /// Returns the number of client requests that await execution.
    pub fn waiting(&self) -> usize {
        self.waiting.len()
    }
    /// Adds the replica's shared memory to `scale`.
    pub fn weigh(&self, scale: &mut Scale) {
        self.core.weigh(scale);
        self.saved.weigh(scale);
    }

    fn primary_of(&self, view: View) -> Option<NodeId> {
        let replicas = &self.core.replicas;
        replicas.get((view % replicas.len().max(1) as u64) as usize).copied()
    }
    fn keep(&mut self) -> &mut Core {
        Rc::make_mut(&mut self.core)
    }
    fn slot(&mut self, seq: Seq) -> &mut Slot {
        Rc::make_mut(self.keep().slots.or_default(seq))
    }
    fn honest(&self, rules: &Rules) -> bool {
        rules.lies == Lies::None && !self.core.lied
    }
    fn others(&self) -> Vec<NodeId> {
        self.core.replicas.iter().filter(|other| **other != self.me).copied().collect()
    }
    fn broadcast(&mut self, rules: &Rules, message: &Message) {
        for other in self.others() {
            self.send(rules, other, message.clone());
        }
    }
    /// Returns H, the highest sequence number that the replica accepts.
    fn high(&self, rules: &Rules) -> Seq {
        self.core.stable.seq + 2 * rules.checkpoint
    }
    fn patience(&self, rules: &Rules) -> Micros {
        Micros(rules.patience.0 << self.failed_views.saturating_sub(1).min(DOUBLINGS))
    }
    /// Returns the digest to send, which is corrupted if this replica sends wrong answers.
    fn said(mark: Mark, rules: &Rules) -> Mark {
        if rules.lies == Lies::Answers { !mark } else { mark }
    }

    /// Handles a client's request, sent directly or forwarded by a backup.
    fn on_request<P: Host>(&mut self, port: &mut P, rules: &Rules, from: NodeId, command: Command) {
        let Command::Ask { client, number, .. } = command else { return };
        match self.core.machine.session(client) {
            Some((last, came)) if last == number => return self.reply(rules, client, came.answer(number)),
            Some((last, _)) if last > number => return,
            _ => {}
        }
        let known = self.waiting.get(&client) == Some(&command);
        if !known && self.waiting.len() >= WAITING && !self.waiting.contains_key(&client) {
            return;
        }
        self.waiting.insert(client, command.clone());
        if self.is_primary() {
            if known && from == client {
                self.propose_again(rules, &command);
            }
            self.propose(port, rules);
        } else if from == client && !self.core.changing {
            if let Some(primary) = self.primary() {
                self.send(rules, primary, Message::Request { command });
            }
            if !known {
                self.update_view_timer(port, rules, false);
            }
        }
    }

    /// Runs a backup's view change timer while requests are pending. `anew` restarts it.
    fn update_view_timer<P: Host>(&mut self, port: &mut P, rules: &Rules, anew: bool) {
        if self.core.changing {
            return;
        }
        if self.waiting.is_empty() || self.is_primary() {
            return port.cancel(&Timer::Patience);
        }
        if anew || self.waiting.len() == 1 {
            port.set(Timer::Patience, self.patience(rules));
        }
    }

    fn reply(&mut self, rules: &Rules, client: NodeId, answer: kv::Message) {
        let answer = match answer {
            kv::Message::Done { number, value } if rules.lies == Lies::Answers => {
                kv::Message::Done { number, value: Some(value.map_or(666, |value| value ^ 1)) }
            }
            other => other,
        };
        let view = self.core.view;
        self.send(rules, client, Message::Reply { view, answer });
    }

    /// Returns the pending requests that have no sequence number in this view.
    fn unnumbered(&self) -> Vec<Command> {
        let numbered = |command: &&Command| {
            self.core.slots.iter().any(|(seq, slot)| {
                let here =
                    slot.proposal.as_ref().is_some_and(|(view, value, _)| *view == self.core.view && value == *command);
                *seq > self.core.executed && here
            })
        };
        self.waiting.values().filter(|command| !numbered(command)).cloned().collect()
    }

    /// Assigns sequence numbers to pending requests, as the primary.
    fn propose<P: Host>(&mut self, port: &mut P, rules: &Rules) {
        if rules.lies == Lies::Equivocates {
            return self.equivocate(port, rules);
        }
        let high = self.high(rules);
        for command in self.unnumbered() {
            if self.core.given >= high {
                break;
            }
            self.keep().given += 1;
            let (view, seq) = (self.core.view, self.core.given);
            self.slot(seq).proposal = Some((view, command.clone(), mark_of(&command)));
            self.broadcast(rules, &Message::PrePrepare { view, seq, command: command.into() });
            self.accepted(port, rules, seq);
        }
    }

    /// Retransmits the messages for a retried request that already has a sequence number, in case they were lost.
    fn propose_again(&mut self, rules: &Rules, command: &Command) {
        let (now, executed) = (self.core.view, self.core.executed);
        let same =
            |slot: &Slot| slot.proposal.as_ref().is_some_and(|(view, value, _)| (*view, value) == (now, command));
        let open = self.core.slots.iter().find(|(seq, slot)| **seq > executed && same(slot));
        let Some(seq) = open.map(|(seq, _)| *seq).filter(|_| rules.lies != Lies::Equivocates) else { return };
        self.broadcast(rules, &Message::PrePrepare { view: now, seq, command: command.clone().into() });
        self.retransmit(rules, seq);
    }

    /// Retransmits this replica's PREPARE and COMMIT for `seq` in the current view.
    fn retransmit(&mut self, rules: &Rules, seq: Seq) {
        let Some(slot) = self.core.slots.get(&seq) else { return };
        let Some((view, _, mark)) = slot.proposal.clone().filter(|(view, _, _)| *view == self.core.view) else {
            return;
        };
        let prepared = slot.prepared.as_ref().is_some_and(|prepared| prepared.view == view);
        let mark = Replica::said(mark, rules);
        if !self.is_primary() && rules.mistake != Mistake::NoPrepare {
            self.broadcast(rules, &Message::Prepare { view, seq, mark });
        }
        if prepared {
            self.broadcast(rules, &Message::Commit { view, seq, mark });
        }
    }

    /// Equivocates as a faulty primary: assigns n and n + 1 to two requests, in a random order for each backup, and
    /// sends each backup the matching commits.
    fn equivocate<P: Host>(&mut self, port: &mut P, rules: &Rules) {
        let unnumbered = self.unnumbered();
        for pair in unnumbered.chunks_exact(2) {
            if self.core.given + 2 > self.high(rules) {
                break;
            }
            let (view, first) = (self.core.view, self.core.given + 1);
            let core = self.keep();
            (core.given, core.lied) = (first + 1, true);
            for (seq, command) in (first..).zip(pair) {
                self.slot(seq).proposal = Some((view, command.clone(), mark_of(command)));
            }
            for other in self.others() {
                let turned = port.rng().bits() & 1 == 1;
                for (place, seq) in (first..first + 2).enumerate() {
                    let command = pair[place ^ usize::from(turned)].clone();
                    let mark = mark_of(&command);
                    self.send(rules, other, Message::PrePrepare { view, seq, command: command.into() });
                    self.send(rules, other, Message::Commit { view, seq, mark });
                }
            }
        }
    }

    fn on_pre_prepare<P: Host>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        from: NodeId,
        view: View,
        seq: Seq,
        command: Command,
    ) {
        let Command::Ask { client, number, .. } = command else { return };
        if self.primary_of(view) != Some(from) || !self.in_window(rules, view, seq) {
            return;
        }
        if view > self.core.view || self.core.changing {
            self.early.insert(seq, (view, command));
            return;
        }
        let mark = mark_of(&command);
        let before = self.core.slots.get(&seq).and_then(|slot| slot.proposal.as_ref());
        if let Some((_, _, of)) = before.filter(|(in_view, _, _)| *in_view == view) {
            if *of == mark {
                self.retransmit(rules, seq);
            }
            return;
        }
        let last = self.core.machine.session(client).map_or(0, |(last, _)| last);
        if last < number && (self.waiting.len() < WAITING || self.waiting.contains_key(&client)) {
            let known = self.waiting.get(&client) == Some(&command);
            self.waiting.insert(client, command.clone());
            if !known {
                self.update_view_timer(port, rules, false);
            }
        }
        self.slot(seq).proposal = Some((view, command, mark));
        self.accepted(port, rules, seq);
    }

    /// Continues after accepting a pre-prepare. A backup broadcasts PREPARE.
    fn accepted<P: Host>(&mut self, port: &mut P, rules: &Rules, seq: Seq) {
        let Some((view, _, mark)) = self.slot(seq).proposal.clone() else { return };
        if !self.is_primary() && rules.mistake != Mistake::NoPrepare {
            let me = self.me;
            self.slot(seq).prepares.insert(me, (view, mark));
            self.broadcast(rules, &Message::Prepare { view, seq, mark: Replica::said(mark, rules) });
        }
        self.advance(port, rules, seq);
    }

    /// Checks whether the request at `seq` is now prepared or committed.
    fn advance<P: Host>(&mut self, port: &mut P, rules: &Rules, seq: Seq) {
        let (view, primary, me) = (self.core.view, self.primary(), self.me);
        // An equivocating primary has already sent its commits.
        if self.core.changing || (rules.lies == Lies::Equivocates && primary == Some(me)) {
            return;
        }
        let Some(slot) = self.core.slots.get(&seq) else { return };
        let Some((of, value, mark)) = slot.proposal.clone().filter(|(of, _, _)| *of == view) else { return };
        let same = |said: &(View, Mark)| *said == (of, mark);
        let prepares = slot.prepares.iter().filter(|(who, said)| Some(**who) != primary && same(said));
        let signers: Vec<NodeId> = prepares.map(|(who, _)| *who).collect();
        let already = slot.prepared.as_ref().is_some_and(|prepared| prepared.view == view);
        if !already && (signers.len() + 1 >= rules.quorum() || rules.mistake == Mistake::NoPrepare) {
            let honest = self.honest(rules);
            self.tell(Told::Prepared { view, seq, value: value.clone().into(), honest });
            let slot = self.slot(seq);
            slot.prepared = Some(Prepared { view, seq, value: value.clone(), signers });
            slot.commits.insert(me, (view, mark));
            self.broadcast(rules, &Message::Commit { view, seq, mark: Replica::said(mark, rules) });
        }
        let Some(slot) = self.core.slots.get(&seq) else { return };
        let prepared = slot.prepared.as_ref().is_some_and(|prepared| prepared.view == view);
        let commits = slot.commits.values().filter(|said| same(said)).count();
        if prepared && commits >= rules.quorum() && slot.committed.is_none() {
            self.slot(seq).committed = Some(value);
            self.execute(port, rules);
        }
    }

    /// Executes committed requests in sequence order.
    fn execute<P: Host>(&mut self, port: &mut P, rules: &Rules) {
        let mut done = false;
        while let Some(value) = self.core.slots.get(&(self.core.executed + 1)).and_then(|slot| slot.committed.clone()) {
            let honest = self.honest(rules);
            let core = self.keep();
            core.executed += 1;
            let seq = core.executed;
            let effects = Rc::make_mut(&mut core.machine).apply(&value);
            self.tell(Told::Executed { seq, value: value.clone(), honest });
            for effect in effects {
                if let Effect::Answer(client, answer) = effect {
                    self.reply(rules, client, answer);
                }
            }
            self.forget_done();
            (done, self.failed_views) = (true, 0);
            if seq.is_multiple_of(rules.checkpoint.max(1)) {
                self.checkpoint(port, rules, seq);
            }
        }
        if done {
            self.update_view_timer(port, rules, true);
        }
    }

    /// Removes executed requests from the pending set.
    fn forget_done(&mut self) {
        let machine = self.core.machine.clone();
        let open = |client: &NodeId, command: &Command| match command {
            Command::Ask { number, .. } => machine.session(*client).is_none_or(|(last, _)| last < *number),
            _ => false,
        };
        self.waiting.retain(|client, command| open(client, command));
    }

    /// Fetches from a replica that is in a later view, at most once per view change timeout.
    fn ahead<P: Host>(&mut self, port: &mut P, rules: &Rules, from: NodeId, view: View) {
        let now = port.now();
        let lately = self.fetched.is_some_and(|at| now.since(at) < rules.patience);
        if view > self.core.view && !lately {
            self.fetched = Some(now);
            self.fetch(rules, from);
        }
    }

    /// Returns whether `seq` is between the watermarks and `view` is not stale.
    fn in_window(&self, rules: &Rules, view: View, seq: Seq) -> bool {
        view >= self.core.view && seq > self.core.stable.seq && seq <= self.high(rules)
    }

    /// Handles a message from a client or a replica.
    pub fn on_message<P: Host>(&mut self, port: &mut P, rules: &Rules, from: NodeId, message: Message) {
        if self.core.replicas.is_empty() {
            return;
        }
        if rules.lies != Lies::None && !self.core.lied {
            self.keep().lied = true;
        }
        let ours = self.core.replicas.contains(&from);
        match message {
            Message::Request { command } => self.on_request(port, rules, from, command),
            Message::PrePrepare { view, seq, command } if ours => {
                self.ahead(port, rules, from, view);
                self.on_pre_prepare(port, rules, from, view, seq, Rc::unwrap_or_clone(command));
            }
            Message::Prepare { view, seq, mark } if ours => {
                self.ahead(port, rules, from, view);
                if self.in_window(rules, view, seq) {
                    self.slot(seq).prepares.insert(from, (view, mark));
                    self.advance(port, rules, seq);
                }
            }
            Message::Commit { view, seq, mark } if ours => {
                self.ahead(port, rules, from, view);
                if self.in_window(rules, view, seq) {
                    self.slot(seq).commits.insert(from, (view, mark));
                    self.advance(port, rules, seq);
                }
            }
            Message::Checkpoint { seq, mark } if ours => self.on_checkpoint(port, rules, from, seq, mark),
            Message::ViewChange(change) if ours => self.on_change(port, rules, from, change),
            Message::NewView(new) if ours => self.on_new_view(port, rules, &new),
            Message::Fetch { view, seq } if ours => self.on_fetch(rules, from, view, seq),
            Message::State { stable, machine } if ours => self.on_state(port, rules, stable, machine),
            _ => {}
        }
        self.save(port);
    }

    /// Handles an expired timer.
    pub fn on_timer<P: Host>(&mut self, port: &mut P, rules: &Rules, timer: Timer) {
        match timer {
            Timer::Patience if self.core.changing || !self.waiting.is_empty() => {
                let next = self.core.view + 1;
                self.change(port, rules, next);
            }
            Timer::Again if self.core.changing => self.send_view_change(port, rules),
            Timer::Patience | Timer::Again => {}
            Timer::Kept => self.kept(port),
        }
        self.save(port);
    }
}
