//! Chain replication (van Renesse and Schneider, "Chain Replication for Supporting High Throughput and Availability",
//! OSDI 2004). Updates enter at the head and pass from server to server. The tail replies to them and serves all reads.
//!
//! ```text
//! client      head          middle         tail
//!   │ Write ──▶│ disk, Sent    │              │
//!   │          │ Update ──────▶│ disk, Sent   │
//!   │          │               │ Update ─────▶│ disk: committed
//!   │ ◀────────┼───────────────┼────────── Done
//!   │          │ ◀──────── Ack │ ◀─────── Ack │ removed from Sent
//! ```
//!
//! No acknowledged update is lost, because each server's history is a prefix of its predecessor's (the *Update
//! Propagation Invariant*). Any server may therefore fail. If the head fails, its successor becomes the head. If the
//! tail fails, its predecessor becomes the tail and replies to the updates that it had forwarded. If a middle server
//! fails, its predecessor sends the missing updates to its successor: each server keeps in `Sent` the updates that it
//! has forwarded and the tail has not yet acknowledged (the *Inprocess Requests Invariant*).
//!
//! No read is stale, because only the tail serves reads, under a lease that the master renews. Another server becomes
//! the tail only after that lease expires or the old tail hands over the role. The paper assumes fail-stop servers. A
//! pause or a cut link breaks that assumption, which is why this implementation adds numbered views and the lease.
//!
//! Simplifications: the master is a single machine with a disk instead of a Paxos group, and a server stores the state
//! that results from its history instead of the history itself.

use std::collections::VecDeque;
use std::rc::Rc;

use crate::common::kv::{self, Op};
use crate::common::state_machine::{Command, Effect, Machine};
use crate::sim::{Micros, NodeId, Port, Scale, Time};

pub mod master;
mod wire;

#[cfg(test)]
mod tests;

pub use wire::{Message, Report, Store, Told, View, Write};

/// The maximum number of unacknowledged updates in `Sent`. At this limit, the head rejects further updates.
pub const SENT: usize = 512;
/// The maximum number of updates retransmitted at a time.
const BATCH: usize = 64;

crate::choice! {
    /// A bug injected into chain replication.
    #[derive(Default)]
    pub enum Mistake {
        /// The protocol runs correctly, with no injected bug.
        #[default]
        None = "none",
        /// Injected bug: every server serves reads from its own state, including uncommitted updates.
        ReadsAnywhere = "reads-anywhere",
        /// Injected bug: the head acknowledges a write as soon as its own disk has it.
        AnswersEarly = "answers-early",
        /// Injected bug: a server does not resend the updates that its new successor lacks.
        NoResend = "no-resend",
    }
}

/// A server's configuration.
#[derive(Clone, Copy, Debug)]
pub struct Rules {
    /// The retry interval: unacknowledged updates are retransmitted after this long without progress.
    pub again: Micros,
    /// The injected bug, if any.
    pub mistake: Mistake,
}

/// A server's timers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// An update is durable. Holds the history's generation, the update's position, its command and its sender.
    Stored(u32, u64, Command, Option<NodeId>),
    /// The installation of this view is durable.
    Installed(u64),
    /// A state transfer is durable. Holds the view number, the last position and the sender.
    Replaced(u64, u64, NodeId),
    /// The retry timer, which retransmits unacknowledged messages.
    Again,
}

/// A server's role in the chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Role {
    /// Not a member of the current view.
    Idle,
    /// A member that has not yet synchronized with its predecessor.
    Joining,
    /// Accepts updates from clients.
    Head,
    /// Forwards updates.
    Middle,
    /// Replies to updates and serves reads.
    Tail,
    /// Both head and tail.
    Alone,
}

/// An output that the host must deliver.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum News {
    /// A reply to a client.
    Answer(NodeId, kv::Message),
    /// An event for checks and the event log.
    Told(Told),
    /// A request to send the master a heartbeat now.
    Report,
}

/// The protocol state of one chain server.
#[derive(Clone, Debug, Hash)]
pub struct Server {
    me: NodeId,
    view: Option<View>,
    /// Whether the server has durably caught up with its predecessor's state at the start of this view.
    installed: bool,
    /// Whether a state transfer or view installation is being written to disk.
    copying: bool,
    held: u64,
    /// Until when this server may serve reads as the tail.
    lease: Time,
    /// The history's generation: the number of state transfers that have replaced it.
    replaced: u32,
    /// The position of the last accepted update. `position` is the last durable one, and `machine` the state after it.
    last: u64,
    position: u64,
    machine: Rc<Machine>,
    /// The paper's `Sent`: durable updates that the tail has not yet acknowledged.
    sent: VecDeque<(u64, Command)>,
    acked: u64,
    /// Updates up to this position may be missing from `sent`, because of a crash or a state transfer.
    sent_unknown_up_to: u64,
    /// A `Hello` that arrived before this server installed its view: sender, view, position and last installed view.
    hello: Option<(NodeId, u64, u64, u64)>,
    /// The acknowledged and durable positions at the last retransmission check.
    seen: (u64, u64),
    news: Vec<News>,
}

/// A port that can host a server.
pub trait Host: Port<Message = Message, Timer = Timer, Write = Write> {}
impl<P: Port<Message = Message, Timer = Timer, Write = Write>> Host for P {}

impl Server {
    /// Starts or restarts a server from its disk.
    pub fn boot<P: Host>(port: &mut P, disk: &Store, rules: &Rules) -> Server {
        port.set(Timer::Again, rules.again);
        Server {
            me: port.id(),
            view: None,
            installed: false,
            copying: false,
            held: disk.held,
            lease: Time::ZERO,
            replaced: 0,
            last: disk.position,
            position: disk.position,
            machine: disk.machine.clone(),
            sent: VecDeque::new(),
            acked: 0,
            sent_unknown_up_to: disk.position,
            hello: None,
            seen: (0, 0),
            news: Vec::new(),
        }
    }
    /// Takes the outputs produced since the last call.
    pub fn news(&mut self) -> Vec<News> {
        std::mem::take(&mut self.news)
    }
    /// Returns the heartbeat to send to the master.
    pub fn report(&self, sent: Time) -> Report {
        Report { held: self.held, position: self.position, sent }
    }
    /// Returns the newest view that the server knows.
    pub fn view(&self) -> Option<&View> {
        self.view.as_ref()
    }
    /// Returns the durable state and the position of its last update.
    pub fn durable(&self) -> (&Machine, u64) {
        (&self.machine, self.position)
    }
    /// Returns the durable updates that the tail has not yet acknowledged.
    pub fn sent(&self) -> &VecDeque<(u64, Command)> {
        &self.sent
    }
    pub fn role(&self) -> Role {
        let Some(view) = self.view.as_ref().filter(|view| view.chain.contains(&self.me)) else { return Role::Idle };
        match view.beside(self.me) {
            _ if !self.installed => Role::Joining,
            (None, None) => Role::Alone,
            (None, Some(_)) => Role::Head,
            (Some(_), Some(_)) => Role::Middle,
            (Some(_), None) => Role::Tail,
        }
    }
    /// Adds the memory that clones share to `scale`.
    pub fn weigh(&self, scale: &mut Scale) {
        self.machine.weigh(scale);
    }
    fn number(&self) -> u64 {
        self.view.as_ref().map_or(0, |view| view.number)
    }
    pub(super) fn successor(&self) -> Option<NodeId> {
        self.beside().1
    }
    fn beside(&self) -> (Option<NodeId>, Option<NodeId>) {
        self.view.as_ref().map_or((None, None), |view| view.beside(self.me))
    }
    fn is_last(&self) -> bool {
        matches!(self.role(), Role::Tail | Role::Alone)
    }

    /// Handles a client request.
    pub fn ask<P: Host>(&mut self, port: &mut P, rules: &Rules, client: NodeId, number: u64, key: u32, op: Op) {
        let role = self.role();
        let (first, last) = (matches!(role, Role::Head | Role::Alone), self.is_last());
        if op == Op::Read {
            let anywhere = rules.mistake == Mistake::ReadsAnywhere && role != Role::Idle;
            if anywhere || last && port.now() < self.lease {
                return self.answer(client, kv::Message::Done { number, value: self.machine.read(key) });
            }
            // A tail without a lease may have been replaced, so the client must retry.
            let ask = self.view.as_ref().and_then(View::tail).filter(|tail| *tail != self.me);
            return self.answer(client, kv::Message::Elsewhere { number, ask });
        }
        let in_flight = self.sent.iter().any(|(_, value)| {
            matches!(value, Command::Ask { client: of, number: under, .. } if (*of, *under) == (client, number))
        });
        if let Some((done, result)) = self.machine.session(client).filter(|_| first || last)
            && done == number
            && (last || !in_flight && self.acked >= self.sent_unknown_up_to)
        {
            return self.answer(client, result.answer(number));
        }
        if !first {
            let ask = self.view.as_ref().and_then(View::head).filter(|head| *head != self.me);
            return self.answer(client, kv::Message::Elsewhere { number, ask });
        }
        if in_flight || self.machine.session(client).is_some_and(|(done, _)| done >= number) {
            // Either the tail will reply, or the update is not known to be committed. The client can retry.
            return;
        }
        if self.sent.len() as u64 + (self.last - self.position) >= SENT as u64 {
            return self.answer(client, kv::Message::Unable { number, perhaps: false });
        }
        self.take(port, Command::Ask { client, number, key, op }, None);
    }

    fn answer(&mut self, client: NodeId, answer: kv::Message) {
        self.news.push(News::Answer(client, answer));
    }

    /// Appends an update to the history and starts writing it to disk.
    fn take<P: Host>(&mut self, port: &mut P, value: Command, from: Option<NodeId>) {
        self.last += 1;
        let done = Timer::Stored(self.replaced, self.last, value.clone(), from);
        port.persist(Write::Append(self.last, value), Some(done));
    }

    fn stored<P: Host>(&mut self, port: &mut P, rules: &Rules, position: u64, value: Command, from: Option<NodeId>) {
        self.position = position;
        let effects = Rc::make_mut(&mut self.machine).apply(&value);
        self.news.push(News::Told(Told::Took { position, value: value.clone(), from }));
        let early = rules.mistake == Mistake::AnswersEarly && from.is_none();
        let tail = self.is_last();
        for effect in effects {
            if let Effect::Answer(client, answer) = effect
                && (tail || early)
            {
                self.answer(client, answer);
            }
        }
        if tail {
            return self.acknowledge(port);
        }
        if self.sent.len() >= SENT {
            self.sent.pop_front();
        }
        self.sent.push_back((position, value.clone()));
        if let (true, (_, Some(next))) = (self.installed, self.beside()) {
            port.send(next, Message::Update { view: self.number(), position, value: value.into() });
        }
    }

    /// Acknowledges every durable update. Once the tail has an update, all servers have it.
    fn acknowledge<P: Host>(&mut self, port: &mut P) {
        self.acked = self.position;
        if let (Some(before), _) = self.beside()
            && self.position > 0
        {
            port.send(before, Message::Ack { view: self.number(), position: self.position });
        }
    }

    fn on_update<P: Host>(&mut self, port: &mut P, rules: &Rules, from: NodeId, position: u64, value: Command) {
        if !(self.installed || self.copying) || self.beside().0 != Some(from) {
            return;
        }
        if position > self.last + 1 && rules.mistake == Mistake::NoResend {
            self.last = position - 1;
        }
        if position == self.last + 1 {
            self.take(port, value, Some(from));
        } else {
            self.on_duplicate(port, position);
        }
    }

    /// Repeats the acknowledgment for a duplicate from the predecessor, because the first one may have been lost.
    fn on_duplicate<P: Host>(&mut self, port: &mut P, position: u64) {
        if self.is_last() && position <= self.position {
            self.acknowledge(port);
        } else if let (Some(before), _) = self.beside()
            && position <= self.acked
        {
            port.send(before, Message::Ack { view: self.number(), position: self.acked });
        }
    }

    /// Adopts a new view or renews the lease of the current one.
    fn on_appoint<P: Host>(&mut self, port: &mut P, view: View, sent: Time, lease: Micros) {
        if view.number > self.number() {
            self.view = Some(view);
            (self.installed, self.copying, self.lease) = (false, false, Time::ZERO);
            self.join(port);
        }
        if self.view.as_ref().is_some_and(|known| known.tail() == Some(self.me)) {
            self.lease = self.lease.max(sent + lease);
        }
    }

    /// Starts joining a view. The head installs it directly, and every other server first syncs with its predecessor.
    fn join<P: Host>(&mut self, port: &mut P) {
        let view = self.number();
        match self.role() {
            Role::Joining => match self.beside().0 {
                None => port.persist(Write::Install(view), Some(Timer::Installed(view))),
                Some(before) => port.send(before, Message::Hello { view, position: self.position, held: self.held }),
            },
            Role::Idle => self.sent.clear(),
            _ => {}
        }
    }

    /// Finishes joining a view, once the server has caught up with its predecessor.
    fn install<P: Host>(&mut self, port: &mut P, rules: &Rules) {
        (self.installed, self.copying, self.held) = (true, false, self.number());
        self.news.push(News::Report);
        if self.is_last() {
            // As the new tail, reply to the updates that were forwarded to the old one.
            for (_, value) in std::mem::take(&mut self.sent) {
                if let Command::Ask { client, number, .. } = value
                    && let Some((done, result)) = self.machine.session(client)
                    && done == number
                {
                    self.answer(client, result.answer(number));
                }
            }
            self.acknowledge(port);
        }
        if let Some((from, view, position, held)) = self.hello.take() {
            self.on_hello(port, rules, from, view, position, held);
        }
    }

    fn on_hello<P: Host>(&mut self, port: &mut P, rules: &Rules, from: NodeId, of: u64, position: u64, held: u64) {
        let view = self.number();
        if of > view || of == view && !self.installed {
            self.hello = Some((from, of, position, held));
            return;
        }
        if of < view || self.beside().1 != Some(from) {
            return;
        }
        let joins = self.view.as_ref().is_some_and(|view| view.joins == Some(from)) && held < view;
        if rules.mistake == Mistake::NoResend && !joins {
            self.sent.clear();
            self.acked = self.position;
            return port.send(from, Message::Sync { view });
        }
        if joins || position < self.forgotten() {
            let (position, machine) = (self.position, self.machine.clone());
            return port.send(from, Message::Transfer { view, position, machine });
        }
        port.send(from, Message::Sync { view });
        self.send_from(port, from, position + 1);
    }

    /// Returns the last position that is no longer in `sent`. A successor that is behind it needs a state transfer.
    fn forgotten(&self) -> u64 {
        self.sent.front().map_or(self.position, |(first, _)| first - 1)
    }

    fn send_from<P: Host>(&self, port: &mut P, to: NodeId, first: u64) {
        let view = self.number();
        for (position, value) in self.sent.iter().filter(|(position, _)| *position >= first).take(BATCH) {
            port.send(to, Message::Update { view, position: *position, value: value.clone().into() });
        }
    }

    fn on_transfer<P: Host>(&mut self, port: &mut P, from: NodeId, position: u64, machine: Rc<Machine>) {
        if self.beside().0 != Some(from) || self.copying {
            return;
        }
        let view = self.number();
        if self.installed && position <= self.last {
            return self.on_duplicate(port, position);
        }
        // The server must not serve clients until the new state is durable.
        (self.installed, self.copying, self.last, self.sent_unknown_up_to) = (false, true, position, position);
        self.sent.clear();
        let done = Timer::Replaced(view, position, from);
        (self.replaced, self.position, self.machine) = (self.replaced + 1, position, machine.clone());
        port.persist(Write::Replace(view, position, machine), Some(done));
    }

    pub fn on_message<P: Host>(&mut self, port: &mut P, rules: &Rules, from: NodeId, message: Message) {
        let of = |view: u64| view == self.number() && view > 0;
        match message {
            Message::Update { view, position, value } if of(view) => {
                self.on_update(port, rules, from, position, Rc::unwrap_or_clone(value))
            }
            Message::Ack { view, position } if of(view) && self.beside().1 == Some(from) => {
                self.acked = self.acked.max(position);
                while self.sent.front().is_some_and(|(first, _)| *first <= position) {
                    self.sent.pop_front();
                }
                if let (Some(before), _) = self.beside() {
                    port.send(before, Message::Ack { view, position });
                }
            }
            Message::Hello { view, position, held } => self.on_hello(port, rules, from, view, position, held),
            Message::Sync { view }
                if of(view) && self.beside().0 == Some(from) && self.role() == Role::Joining && !self.copying =>
            {
                self.copying = true;
                port.persist(Write::Install(view), Some(Timer::Installed(view)));
            }
            Message::Transfer { view, position, machine } if of(view) => {
                self.on_transfer(port, from, position, machine);
            }
            Message::Appoint { view, sent, lease } => self.on_appoint(port, view, sent, lease),
            _ => {}
        }
    }

    /// Handles an expired timer or a completed disk write.
    pub fn on_timer<P: Host>(&mut self, port: &mut P, rules: &Rules, timer: Timer) {
        match timer {
            Timer::Stored(of, position, value, from) => {
                // Ignore writes that were in flight when a state transfer replaced the history.
                if of == self.replaced {
                    self.stored(port, rules, position, value, from);
                }
            }
            Timer::Installed(view) => {
                if view == self.number() {
                    self.install(port, rules);
                }
            }
            Timer::Replaced(view, position, from) => {
                self.news.push(News::Told(Told::Transferred { from, position }));
                if view == self.number() {
                    self.install(port, rules);
                }
            }
            Timer::Again => {
                self.again(port);
                port.set(Timer::Again, rules.again);
            }
        }
    }

    fn again<P: Host>(&mut self, port: &mut P) {
        if !self.installed {
            if !self.copying {
                self.join(port);
            }
            return;
        }
        // Retransmit only if updates were outstanding at the last check and none has been acknowledged since.
        let (acked, position) = std::mem::replace(&mut self.seen, (self.acked, self.position));
        let stalled = acked == self.acked && acked < position;
        let (_, next) = self.beside();
        if let Some(next) = next.filter(|_| stalled) {
            // The successor may lack updates that a crash removed from `sent`, and it rejects anything after a gap.
            if self.acked < self.forgotten() {
                let (view, position, machine) = (self.number(), self.position, self.machine.clone());
                port.send(next, Message::Transfer { view, position, machine });
            } else {
                self.send_from(port, next, 0);
            }
        }
    }
}
