//! The supervisor: monitors the senders, starts a replacement for a failed one, reroutes traffic to it, and terminates
//! the old one. It also hosts the databases' view service.
//!
//! It can wrongly suspect a sender that is only slow, paused or partitioned, because an asynchronous system cannot
//! distinguish these from a crash (Fischer, Lynch and Paterson 1985). That is why it terminates the old sender, and why
//! senders hold no state that must survive.

use std::rc::Rc;

use crate::common::health::{self, Detector};
use crate::model::{Fact, Family, Glyph, Message, Placeable};
use crate::sim::{Component, Context, Discipline, Disk, Dist, Lift, Look, Machine, Micros, NodeId, Table, Time, Work};

use super::routing;
use super::view_service::{self, Decided, Register, ViewService};

/// Maximum number of monitored senders.
pub const SENDERS: usize = 1024;
/// How many replacements may be starting at once.
pub const STARTING: usize = 8;
/// How long a replacement may take to announce itself before another is started.
const OVERDUE: Micros = Micros::secs(10);
/// How long a replaced sender keeps running after the routes change, so that its in-flight requests can finish.
const GRACE: Micros = Micros::ms(500);

crate::config! { /// Supervisor settings.
    pub struct SupervisorConfig {
        /// Interval between heartbeats to each sender.
        heartbeat: Micros = Micros::ms(250), in 0.02, 10.0, "";
        /// Number of missed heartbeats after which a sender or database is suspected to have failed.
        missed: u32 = 3, in 1, 20, "";
        /// Automatic replacement of suspected senders.
        replace: bool = true, in 0, 1, "";
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Ledger {
    epoch: u64,
    /// The senders that users are routed to, with their templates.
    senders: Rc<Table<NodeId, u32>>,
    register: Register,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Write {
    /// A new epoch and its routes.
    Routes(u64, Rc<Table<NodeId, u32>>),
    /// A view chosen by the view service.
    View(Decided),
}

impl Disk for Ledger {
    type Write = Write;
    fn apply(&mut self, write: Write) {
        match write {
            Write::Routes(epoch, senders) => (self.epoch, self.senders) = (epoch, senders),
            Write::View(decided) => self.register.apply(decided),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Checks for missed heartbeats and sends the next round of pings.
    Beat,
    /// New routes are on the disk.
    Routed,
    /// The grace period of a replaced sender has ended.
    End(NodeId),
    Views(view_service::Timer),
}

#[derive(Clone, Debug, Hash)]
struct Watched {
    detector: Detector,
    template: u32,
    suspected: bool,
    /// Whether the sender has been replaced and is about to be terminated.
    ending: bool,
}

#[derive(Clone, Debug, Hash)]
struct Starting {
    instead_of: NodeId,
    template: u32,
    since: Time,
}

#[derive(Clone, Debug, Hash)]
pub struct Supervisor {
    epoch: u64,
    watched: Table<NodeId, Watched>,
    starting: Vec<Starting>,
    /// Senders that this supervisor does not remember starting, with their templates. They wait here until it is clear
    /// whether a known sender has failed, because a crash erases the list of replacements in progress.
    unknown_senders: Table<NodeId, u32>,
    routes: Rc<[NodeId]>,
    views: ViewService,
    round: u32,
    booted: Time,
    last_beat: Time,
    replaced: u64,
}

fn failure_timeout(cx: &Context<Supervisor>) -> Micros {
    Micros(cx.config().heartbeat.0 * u64::from(cx.config().missed))
}

fn databases(cx: &Context<Supervisor>) -> Vec<NodeId> {
    cx.peers_of("database").take(view_service::SERVERS).collect()
}

fn port<'c, 'a>(
    cx: &'c mut Context<'a, Supervisor>,
) -> Lift<'c, 'a, Supervisor, view_service::Message, view_service::Timer, Decided> {
    Lift { cx, message: Message::Views, timer: Timer::Views, write: Write::View }
}

impl Supervisor {
    /// Persists the routes under a new epoch. They are published when the write completes.
    fn reroute(&mut self, cx: &mut Context<Self>) {
        let serving: Table<NodeId, u32> = self
            .watched
            .iter()
            .filter(|(_, watched)| !watched.ending)
            .map(|(sender, watched)| (*sender, watched.template))
            .collect();
        self.epoch += 1;
        self.routes = serving.keys().copied().collect();
        cx.persist(Write::Routes(self.epoch, Rc::new(serving)), Some(Timer::Routed));
    }

    fn publish(&self, cx: &mut Context<Self>) {
        for gateway in cx.peers_of("gateway") {
            let routes = routing::Message::Routes { epoch: self.epoch, senders: self.routes.clone() };
            cx.send(gateway, routes.into());
        }
    }

    /// Handles a `Pong` or `Ready` from a sender.
    fn hear(&mut self, cx: &mut Context<Self>, sender: NodeId) {
        let Some(peer) = cx.peers().iter().find(|peer| peer.id == sender && peer.kind == "sender") else { return };
        let now = cx.now();
        if let Some(watched) = self.watched.get_mut(&sender) {
            watched.detector.hear(now);
            if watched.suspected && !watched.ending {
                watched.suspected = false;
                cx.note(tr!("{sender} is responding again"));
            }
            return;
        }
        if self.watched.len() >= SENDERS {
            return;
        }
        let template = peer.template;
        let place = self.starting.iter().position(|starting| starting.template == template);
        if let Some(old) = place.map(|place| self.starting.remove(place).instead_of) {
            if self.watched.get(&old).is_some_and(|watched| watched.suspected && !watched.ending) {
                self.replace(cx, old, sender, template);
            } else {
                cx.note(tr!("{old} recovered: its replacement {sender} is not needed"));
                cx.terminate(sender);
            }
        } else if self.watched.is_empty() {
            self.add_sender(cx, sender, template);
        } else {
            self.unknown_senders.insert(sender, template);
        }
    }

    fn add_sender(&mut self, cx: &mut Context<Self>, sender: NodeId, template: u32) {
        let detector = Detector::new(cx.now());
        self.watched.insert(sender, Watched { detector, template, suspected: false, ending: false });
        self.reroute(cx);
    }

    fn replace(&mut self, cx: &mut Context<Self>, old: NodeId, new: NodeId, template: u32) {
        if let Some(watched) = self.watched.get_mut(&old) {
            watched.ending = true;
        }
        self.replaced += 1;
        cx.note(tr!("{new} replaces {old}"));
        cx.set(Timer::End(old), GRACE);
        self.add_sender(cx, new, template);
    }

    /// Uses each unknown sender to replace a failed one, or else adds it to the routes.
    fn adopt_unknown_senders(&mut self, cx: &mut Context<Self>) {
        let settled_in = cx.now().since(self.booted) > failure_timeout(cx);
        for (stranger, template) in std::mem::take(&mut self.unknown_senders) {
            if !cx.peers_of("sender").any(|peer| peer == stranger) {
                continue;
            }
            let dead = self.watched.iter().find(|(old, watched)| {
                watched.suspected
                    && !watched.ending
                    && watched.template == template
                    && !self.starting.iter().any(|starting| starting.instead_of == **old)
            });
            if let Some(old) = dead.map(|(old, _)| *old) {
                self.replace(cx, old, stranger, template);
            } else if settled_in {
                self.add_sender(cx, stranger, template);
            } else {
                self.unknown_senders.insert(stranger, template);
            }
        }
    }

    /// Suspects and replaces silent senders, then pings all senders.
    fn beat(&mut self, cx: &mut Context<Self>) {
        let (now, failure_timeout) = (cx.now(), failure_timeout(cx));
        if now.since(self.last_beat).0 > 2 * cx.config().heartbeat.0 + 1_000 {
            // The supervisor itself was paused, so the missing heartbeats are no evidence of failure.
            for watched in self.watched.values_mut() {
                watched.detector.hear(now);
            }
            self.views.forgive(now);
        }
        self.last_beat = now;

        // A sender that was removed or disconnected is treated as failed.
        for (sender, watched) in self.watched.iter_mut() {
            let wired = cx.peers_of("sender").any(|peer| peer == *sender);
            if !watched.suspected && (!wired || watched.detector.suspects(now, failure_timeout)) {
                watched.suspected = true;
                cx.fact(Fact::Suspected { node: *sender });
                let missed = cx.config().missed;
                cx.note(if wired {
                    tr!("{sender} missed {missed} heartbeats and is suspected")
                } else {
                    tr!("{sender} is no longer connected")
                });
            }
        }
        self.adopt_unknown_senders(cx);
        self.starting.retain(|starting| now.since(starting.since) < OVERDUE);
        if cx.config().replace {
            for (sender, watched) in self.watched.iter() {
                let begun = self.starting.iter().any(|starting| starting.instead_of == *sender);
                if watched.suspected && !watched.ending && !begun && self.starting.len() < STARTING {
                    let (instead_of, template) = (*sender, watched.template);
                    self.starting.push(Starting { instead_of, template, since: now });
                    cx.fact(Fact::Replacing { node: *sender });
                    cx.note(tr!("starting a replacement for {sender}"));
                    cx.spawn(template);
                }
            }
        } else {
            // Replacement is disabled, so forget the senders that are no longer connected.
            let before = self.watched.len();
            let wired = |sender: &NodeId| cx.peers_of("sender").any(|peer| peer == *sender);
            self.watched.retain(|sender, _| wired(sender));
            if self.watched.len() != before {
                self.reroute(cx);
            }
        }

        self.round = self.round.wrapping_add(1);
        for sender in cx.peers_of("sender") {
            cx.send(sender, health::Message::Ping { round: self.round }.into());
        }
        let wired = databases(cx);
        self.views.tick(&mut port(cx), failure_timeout, &wired);
        cx.set(Timer::Beat, cx.config().heartbeat);
    }
}

impl Component for Supervisor {
    type Message = Message;
    type Config = SupervisorConfig;
    type Disk = Ledger;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &Ledger) -> Self {
        let now = cx.now();
        let watch = |(sender, template): (&NodeId, &u32)| {
            let watched =
                Watched { detector: Detector::new(now), template: *template, suspected: false, ending: false };
            (*sender, watched)
        };
        let mut supervisor = Supervisor {
            epoch: disk.epoch,
            watched: disk.senders.iter().map(watch).collect(),
            starting: Vec::new(),
            unknown_senders: Table::new(),
            booted: now,
            routes: disk.senders.keys().copied().collect(),
            views: ViewService::boot(&disk.register, now),
            round: 0,
            last_beat: now,
            replaced: 0,
        };
        supervisor.beat(cx);
        supervisor
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Health(health::Message::Pong { .. }) | Message::Routing(routing::Message::Ready) => {
                self.hear(cx, from);
            }
            Message::Routing(routing::Message::Ask { epoch }) => {
                if epoch > self.epoch {
                    // The supervisor lost its disk. Resume from the gateway's epoch.
                    self.epoch = epoch;
                    self.reroute(cx);
                } else if !self.routes.is_empty() {
                    let routes = routing::Message::Routes { epoch: self.epoch, senders: self.routes.clone() };
                    cx.send(from, routes.into());
                }
            }
            Message::Views(view_service::Message::Ping(report)) => {
                let (failure_timeout, wired) = (failure_timeout(cx), databases(cx));
                self.views.on_ping(&mut port(cx), from, report, failure_timeout, &wired);
            }
            Message::Health(health::Message::Ping { round }) => cx.send(from, health::Message::Pong { round }.into()),
            other => crate::common::not_understood(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Beat => self.beat(cx),
            Timer::Routed => self.publish(cx),
            Timer::End(old) => {
                self.watched.remove(&old);
                cx.terminate(old);
            }
            Timer::Views(timer) => {
                let (failure_timeout, wired) = (failure_timeout(cx), databases(cx));
                self.views.on_timer(&mut port(cx), timer, failure_timeout, &wired);
            }
        }
    }

    fn look(&self, _: &SupervisorConfig) -> Look {
        let suspected = self.watched.iter().filter(|(_, watched)| watched.suspected);
        let suspected: Vec<String> = suspected.map(|(sender, _)| sender.to_string()).collect();
        let mut lines = vec![
            ("monitoring", tr!("{} senders", self.watched.len())),
            ("suspected", if suspected.is_empty() { "none".to_owned() } else { suspected.join(" ") }),
            ("starting", self.starting.len().to_string()),
            ("replaced", self.replaced.to_string()),
            ("routing epoch", self.epoch.to_string()),
        ];
        if let Some(view) = self.views.view() {
            let acked = if self.views.acked() { "" } else { ", not acknowledged" };
            lines.push(("view", format!("{}{acked}", view.number)));
            lines.push(("primary", view.primary.to_string()));
            lines.push(("backup", view.backup.map_or("none".to_owned(), |backup| backup.to_string())));
        }
        let role = if suspected.is_empty() { "watches" } else { "replaces" };
        Look { role: role.into(), star: false, ready: true, lines, log: Vec::new() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Beat => "heartbeat",
            Timer::Routed => "routes persisted",
            Timer::End(_) => "terminate old sender",
            Timer::Views(_) => "view persisted",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl Placeable for Supervisor {
    const KIND: &'static str = "supervisor";
    const TITLE: &'static str = "Supervisor";
    const ABOUT: &'static str =
        "Monitors senders by heartbeat, replaces failed ones and reroutes traffic. Also the databases’ view service.";
    const GLYPH: Glyph = Glyph::Supervisor;
    const FAMILY: Family = Family::Control;
    const TALKS_TO: &'static [&'static str] = &["sender", "gateway", "database"];
    const EVENTS: &'static [&'static str] = &["suspected", "replacing"];
    const ROLES: Option<&'static [&'static str]> = Some(&["watches", "replaces"]);
    fn machine() -> Machine {
        Machine {
            cores: 1,
            service: Dist::default(),
            inbox: 256,
            disk: Dist::Lognormal { median: Micros::ms(2), p99: Micros::ms(8) },
            startup: Micros::ms(500),
            discipline: Discipline::Fifo,
        }
    }
}
