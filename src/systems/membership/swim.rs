//! SWIM: group membership without all-to-all heartbeats (Das, Gupta and Motivala, "SWIM: Scalable Weakly-consistent
//! Infection-style Process Group Membership Protocol", DSN 2002).
//!
//! In each protocol period, a member pings one other member. If the ack times out, it asks k others to ping the target
//! (ping-req). If there is still no ack at the end of the period, it suspects the target. Membership updates (alive,
//! suspect, confirmed faulty) are piggybacked on these messages only, each λ log n times. A member that learns that it
//! is suspected refutes the suspicion with the next incarnation number.
//!
//! Choices where the paper leaves room:
//!
//! - A member confirmed faulty must rejoin under a new identity. Each member therefore has a generation number
//!   (`life`), and updates about a later generation override all earlier ones. The number is persisted, and also
//!   increases when the member learns that others know a later one.
//! - A message to a suspected or faulty member includes that status, so the recipient can refute it at once. This is
//!   the "buddy system" of Lifeguard (Dadgar, Phillips and Currey, 2018). Without it, a member that all others consider
//!   faulty would never find out, because it is no longer pinged.
//! - Halfway through the suspicion timeout, each member that still suspects a node pings it directly. A briefly
//!   partitioned member uses up the retransmissions of its suspicions while they cannot be delivered, so the suspects
//!   would otherwise never learn of them.
//! - Some list entries are unconfirmed: the initial members after a restart, and the faulty members after
//!   this member was itself declared faulty, since it may have been the unreachable one. A member does not disseminate
//!   these entries, and accepts corrections to them from any other member.
//! - A member periodically sends a join request to a faulty member, as HashiCorp's Serf does. Otherwise the two sides
//!   of a healed partition would never merge.

mod list;
#[cfg(test)]
mod tests;
mod wire;

use std::rc::Rc;

use crate::sim::{Micros, NodeId, Port};

pub use list::List;
pub use wire::{Incarnation, Message, News, Rider, Standing};

/// Maximum size of a membership list. Further members are ignored.
pub const MAX_MEMBERS: usize = 4096;
/// Maximum number of unanswered pings sent on behalf of other members. Beyond it, the oldest is dropped.
pub const MAX_RELAYS: usize = 256;

crate::choice! {
    /// The order in which a member chooses probe targets.
    pub enum Order {
        /// Members are probed in turn, in an order that is reshuffled after each pass. This bounds the detection time.
        RoundRobin = "round-robin",
        /// Each target is chosen at random, as in basic SWIM. The worst-case detection time is unbounded.
        Random = "random",
    }
}

crate::choice! {
    /// A member's reaction to a failed probe.
    pub enum Suspicion {
        /// The target is marked as suspect and can refute the suspicion until the suspicion timeout expires.
        Suspect = "suspect",
        /// The target is declared failed immediately, so a pause of one period can remove a healthy member.
        None = "none",
    }
}

crate::choice! {
    /// The rule for changing a suspected member's incarnation number.
    pub enum Raising {
        /// The suspected member refutes the suspicion by incrementing its own incarnation number.
        Owner = "owner",
        /// Injected bug: the suspect refutes with its current incarnation number, which cannot override the suspicion.
        Kept = "kept",
        /// Injected bug: other members increment the suspect's incarnation number, so it no longer proves liveness.
        Others = "others",
    }
}

/// The parameters of SWIM.
#[derive(Clone, Copy, Debug)]
pub struct Rules {
    /// The protocol period.
    pub period: Micros,
    /// How long to wait for an ack before sending ping-reqs.
    pub timeout: Micros,
    /// The number of ping-reqs per probe: the paper's k.
    pub indirect: u32,
    /// How probe targets are chosen.
    pub order: Order,
    /// Whether an unresponsive member is suspected first or declared faulty at once.
    pub suspicion: Suspicion,
    /// The suspicion timeout, in units of ⌈log₂(n + 1)⌉ periods.
    pub patience: u32,
    /// The paper's λ: each update is piggybacked λ · ⌈log₂(n + 1)⌉ times.
    pub lambda: u32,
    /// Maximum number of updates per message.
    pub piggyback: u32,
    /// Which member, if any, increments a suspect's incarnation number.
    pub raising: Raising,
    /// The mean interval between join requests to faulty members. Zero disables them.
    pub reconnect: Micros,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Starts the next protocol period.
    Period,
    /// The direct ping has timed out.
    Timeout,
    /// Half of a suspicion timeout has passed.
    Half(NodeId, Incarnation),
    /// A suspicion timeout has expired.
    Suspect(NodeId, Incarnation),
    /// Retries the join request.
    Join,
    /// Sends a join request to a faulty member.
    Reconnect,
}

/// An output of the failure detector, for the host component to emit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Event {
    /// A list entry changed. Includes the member that sent the update, or `None` for a local decision.
    Believes(News, Option<NodeId>),
    /// This member has a new incarnation.
    Incarnated(Incarnation),
    /// A false positive: a member declared faulty turned out to be alive.
    Mistaken(NodeId),
}

/// The ping of the current protocol period.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Probe {
    node: NodeId,
    number: u32,
    answered: bool,
}

/// A ping sent on behalf of another member.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Relay {
    /// The sequence number of the ping.
    number: u32,
    /// The member that sent the ping-req.
    asked: NodeId,
    /// The sequence number of the ping-req.
    theirs: u32,
}

/// The SWIM state of one member.
#[derive(Clone, Debug, Hash)]
pub struct Swim {
    me: Incarnation,
    /// Whether a join request has been answered.
    joined: bool,
    list: List,
    probe: Option<Probe>,
    number: u32,
    relays: Vec<Relay>,
    events: Vec<Event>,
}

impl Swim {
    /// Creates a member in the given generation, with the given members on its membership list.
    pub fn new(life: u32, known: &[NodeId]) -> Swim {
        let mut list = List::default();
        for node in known {
            // After a restart, the initial list may be stale.
            list.assume(*node, life > 1);
        }
        let me = Incarnation { life, number: 0 };
        let events = vec![Event::Incarnated(me)];
        Swim { me, joined: false, list, probe: None, number: 0, relays: Vec::new(), events }
    }

    /// Returns this member's incarnation.
    pub fn me(&self) -> Incarnation {
        self.me
    }
    /// Returns the membership list, which excludes this member.
    pub fn list(&self) -> &List {
        &self.list
    }
    /// Returns whether a join request has been answered.
    pub fn joined(&self) -> bool {
        self.joined
    }
    /// Takes the outputs produced since the last call.
    pub fn events(&mut self) -> Vec<Event> {
        std::mem::take(&mut self.events)
    }

    /// Sends a join request, which the recipient disseminates, and schedules the first period after `phase`.
    pub fn start<P: Port<Message = Message, Timer = Timer>>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        contacts: &[NodeId],
        phase: Micros,
    ) {
        self.list.begin(port.rng());
        // Members with an empty list all try the same contact first. Otherwise they could form separate groups.
        let alone = self.list.rows().next().is_none();
        self.join(port, rules, if alone { &contacts[..contacts.len().min(1)] } else { contacts });
        port.set(Timer::Period, phase);
        self.reconnect_later(port, rules);
    }

    /// Announces the departure to λ · ⌈log₂(n + 1)⌉ members and cancels all timers.
    pub fn leave<P: Port<Message = Message, Timer = Timer>>(&mut self, port: &mut P, rules: &Rules) {
        let goodbye = News { node: port.id(), standing: Standing::Left, incarnation: self.me };
        let count = (rules.lambda * self.list.logarithm()) as usize;
        for to in self.list.some(count, port.id(), port.rng()) {
            let rider = Rider { me: self.me, news: Rc::from([goodbye]) };
            self.number += 1;
            port.send(to, Message::Ping { number: self.number, rider });
        }
        for timer in [Timer::Period, Timer::Timeout, Timer::Join, Timer::Reconnect] {
            port.cancel(&timer);
        }
        for news in self.list.rows() {
            self.cancel_suspicion(port, news);
        }
    }

    fn half(&self, rules: &Rules) -> Micros {
        Micros(rules.period.0 * u64::from(rules.patience * self.list.logarithm()) / 2)
    }

    /// Cancels the suspicion timers for a member.
    fn cancel_suspicion<P: Port<Message = Message, Timer = Timer>>(&self, port: &mut P, news: News) {
        port.cancel(&Timer::Half(news.node, news.incarnation));
        port.cancel(&Timer::Suspect(news.node, news.incarnation));
    }

    fn own(&self, me: NodeId) -> News {
        News::alive(me, self.me)
    }

    /// Builds the piggyback for a message: the recipient's own status unless it is alive, then recent updates.
    fn rider<P: Port<Message = Message, Timer = Timer>>(&mut self, port: &P, rules: &Rules, to: NodeId) -> Rider {
        let about = self.list.get(to).filter(|news| news.standing != Standing::Alive && !self.list.guesses(to));
        let often = rules.lambda * self.list.logarithm();
        let mut news = self.list.pick(rules.piggyback as usize, often, self.own(port.id()));
        if let Some(about) = about {
            news.retain(|news| news.node != to);
            news.insert(0, about);
        }
        Rider { me: self.me, news: Rc::from(news) }
    }

    fn ping<P: Port<Message = Message, Timer = Timer>>(&mut self, port: &mut P, rules: &Rules, to: NodeId) -> u32 {
        self.number += 1;
        let (number, rider) = (self.number, self.rider(port, rules, to));
        port.send(to, Message::Ping { number, rider });
        number
    }

    fn join<P: Port<Message = Message, Timer = Timer>>(&mut self, port: &mut P, rules: &Rules, contacts: &[NodeId]) {
        let chosen = port.rng().below(contacts.len() as u64) as usize;
        if let Some(contact) = contacts.get(chosen) {
            port.send(*contact, Message::Join { rider: Rider { me: self.me, news: Rc::default() } });
        }
        port.set(Timer::Join, rules.period);
    }

    /// Handles a message from another member.
    pub fn on_message<P: Port<Message = Message, Timer = Timer>>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        from: NodeId,
        message: Message,
    ) {
        let rider = message.rider().clone();
        // Any message shows that its sender is alive.
        self.learn(port, rules, News::alive(from, rider.me), from);
        for news in rider.news.iter() {
            self.learn(port, rules, *news, from);
        }
        match message {
            Message::Ping { number, .. } => {
                let rider = self.rider(port, rules, from);
                port.send(from, Message::Ack { of: port.id(), number, rider });
            }
            Message::PingReq { target, number: theirs, .. } => {
                let number = self.ping(port, rules, target);
                if self.relays.len() >= MAX_RELAYS {
                    self.relays.remove(0);
                }
                self.relays.push(Relay { number, asked: from, theirs });
            }
            Message::Ack { of, number, .. } => self.on_ack(port, rules, of, number),
            Message::Join { .. } => {
                let rider = Rider { me: self.me, news: self.list.known().collect() };
                port.send(from, Message::Welcome { rider });
            }
            Message::Welcome { .. } => {
                self.joined = true;
                port.cancel(&Timer::Join);
            }
        }
    }

    fn on_ack<P: Port<Message = Message, Timer = Timer>>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        of: NodeId,
        number: u32,
    ) {
        if let Some(probe) = self.probe.as_mut().filter(|probe| probe.number == number && probe.node == of) {
            probe.answered = true;
            port.cancel(&Timer::Timeout);
        } else if let Some(place) = self.relays.iter().position(|relay| relay.number == number) {
            let relay = self.relays.remove(place);
            let rider = self.rider(port, rules, relay.asked);
            port.send(relay.asked, Message::Ack { of, number: relay.theirs, rider });
        }
    }

    /// Handles a timer. `contacts` are the candidates for a join request.
    pub fn on_timer<P: Port<Message = Message, Timer = Timer>>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        timer: Timer,
        contacts: &[NodeId],
    ) {
        match timer {
            Timer::Period => self.next_period(port, rules),
            Timer::Timeout => self.send_ping_reqs(port, rules),
            Timer::Half(node, incarnation) => {
                self.ping(port, rules, node);
                port.set(Timer::Suspect(node, incarnation), self.half(rules));
            }
            Timer::Suspect(node, incarnation) => {
                self.change(port, rules, News { node, standing: Standing::Faulty, incarnation }, None);
            }
            Timer::Join => self.join(port, rules, contacts),
            Timer::Reconnect => {
                if let Some(node) = self.list.one_faulty(port.rng()) {
                    let rider = self.rider(port, rules, node);
                    port.send(node, Message::Join { rider });
                }
                self.reconnect_later(port, rules);
            }
        }
    }

    /// Schedules the next reconnect after 0.5 to 1.5 times the configured interval, so that members do not act in step.
    fn reconnect_later<P: Port<Message = Message, Timer = Timer>>(&self, port: &mut P, rules: &Rules) {
        let more = port.rng().below(rules.reconnect.0);
        if rules.reconnect > Micros::ZERO {
            port.set(Timer::Reconnect, Micros(rules.reconnect.0 / 2 + more));
        }
    }

    fn next_period<P: Port<Message = Message, Timer = Timer>>(&mut self, port: &mut P, rules: &Rules) {
        port.set(Timer::Period, rules.period);
        if let Some(probe) = self.probe.take().filter(|probe| !probe.answered) {
            self.on_probe_failed(port, rules, probe.node);
        }
        let next = match rules.order {
            Order::RoundRobin => self.list.in_turn(port.rng()),
            Order::Random => self.list.anyone(port.rng()),
        };
        if let Some(node) = next {
            let number = self.ping(port, rules, node);
            self.probe = Some(Probe { node, number, answered: false });
            port.set(Timer::Timeout, rules.timeout);
        }
    }

    /// Sends ping-reqs after the direct ping timed out, since other members may have a working path.
    fn send_ping_reqs<P: Port<Message = Message, Timer = Timer>>(&mut self, port: &mut P, rules: &Rules) {
        let Some(Probe { node: target, number, answered: false }) = self.probe.clone() else { return };
        for to in self.list.some(rules.indirect as usize, target, port.rng()) {
            let rider = self.rider(port, rules, to);
            port.send(to, Message::PingReq { target, number, rider });
        }
    }

    /// Handles a probe that got neither a direct nor an indirect ack.
    fn on_probe_failed<P: Port<Message = Message, Timer = Timer>>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        node: NodeId,
    ) {
        let Some(known) = self.list.get(node).filter(|news| news.standing == Standing::Alive) else { return };
        let standing = match rules.suspicion {
            Suspicion::Suspect => Standing::Suspect,
            Suspicion::None => Standing::Faulty,
        };
        self.change(port, rules, News { standing, ..known }, None);
    }

    /// Applies an update received from another member.
    fn learn<P: Port<Message = Message, Timer = Timer>>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        news: News,
        from: NodeId,
    ) {
        let alive = self.list.get(news.node).is_some_and(|known| known.standing == Standing::Alive);
        if news.node == port.id() {
            self.refute(port, rules, news, from);
        } else if rules.raising == Raising::Others && news.standing == Standing::Suspect && alive {
            let Incarnation { life, number } = news.incarnation;
            self.change(port, rules, News::alive(news.node, Incarnation { life, number: number + 1 }), None);
        } else {
            self.change(port, rules, news, Some(from));
        }
    }

    /// Handles an update about this member, and refutes it if necessary.
    fn refute<P: Port<Message = Message, Timer = Timer>>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        news: News,
        from: NodeId,
    ) {
        let Incarnation { life, number } = news.incarnation;
        if news.standing == Standing::Alive && life <= self.me.life {
            return;
        }
        let lasts = life == self.me.life && news.standing == Standing::Suspect;
        if lasts && number >= self.me.number {
            if rules.raising != Raising::Kept {
                self.me.number = number + 1;
                self.events.push(Event::Incarnated(self.me));
            }
        } else if life >= self.me.life && !lasts {
            // The others consider this generation over, or they know of a later one.
            self.me = Incarnation { life: life + 1, number: 0 };
            self.events.push(Event::Incarnated(self.me));
            if news.standing == Standing::Faulty {
                self.rejoin(port, rules, from);
            }
        }
        // Disseminate even if the update is stale: it shows that the refutation has not reached every member.
        self.list.spread(port.id());
    }

    /// Rejoins after being declared faulty. This member may have been the unreachable one, so its own verdicts are
    /// unreliable. It marks its faulty entries as unconfirmed, restarts its suspicion timers, and requests the
    /// membership list from `from`.
    ///
    /// Deleting the faulty entries would be wrong: a freshly started member with a stale list could then resurrect a
    /// member that has really failed.
    fn rejoin<P: Port<Message = Message, Timer = Timer>>(&mut self, port: &mut P, rules: &Rules, from: NodeId) {
        self.list.doubt_the_faulty();
        for news in self.list.rows().filter(|news| news.standing == Standing::Suspect) {
            self.cancel_suspicion(port, news);
            port.set(Timer::Half(news.node, news.incarnation), self.half(rules));
        }
        port.send(from, Message::Join { rider: Rider { me: self.me, news: Rc::default() } });
    }

    /// Applies an update about another member if it overrides the current entry.
    fn change<P: Port<Message = Message, Timer = Timer>>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        news: News,
        from: Option<NodeId>,
    ) {
        let Some(known) = self.list.learn(news, port.rng()) else { return };
        if let Some(known) = known.filter(|known| known.standing == Standing::Suspect) {
            self.cancel_suspicion(port, known);
        }
        if news.standing == Standing::Suspect {
            port.set(Timer::Half(news.node, news.incarnation), self.half(rules));
        }
        self.events.push(Event::Believes(news, from));
        let dead =
            known.filter(|known| known.standing == Standing::Faulty && known.incarnation.life == news.incarnation.life);
        if news.standing == Standing::Alive && dead.is_some() {
            self.events.push(Event::Mistaken(news.node));
        }
    }
}
