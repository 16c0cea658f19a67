//! An automated operator for a chat system's senders. It probes each sender end to end, as a user would. If one fails,
//! the operator starts a replacement, routes users to it, and terminates the old sender once it has drained. It then
//! reads the old sender's log and, if the log shows a root cause, builds a fixed version and rolls it out one sender at
//! a time.
//!
//! A replacement takes over only after its first probe succeeds, so a fault downstream of the senders reroutes no
//! users. A failed probe does not reveal the cause. Only the log lines shipped to the operator can.

use std::rc::Rc;

use crate::common::health;
use crate::common::post::{Post, Text, item};
use crate::model::{Fact, Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Disk, Dist, Item, Look, Machine, Micros, NodeId, Table, Time, Work};
use crate::systems::chat::{delivery, routing};

use super::protocol::{self, LINES, Line, Told, lost_connections};

/// The maximum number of supervised senders. Further ones are not probed.
const SENDERS: usize = 256;
/// The conversation that probes are sent to. It has no readers.
const PROBES: u32 = 9_999;
/// The text of a probe.
static PROBE: &str = "is anybody there?";
/// The time that a new sender has to pass its first probe before it is terminated and another is started.
const OVERDUE: Micros = Micros::secs(10);
/// The probe numbers skipped after a restart. The count is persisted more often than this, so no number is reused.
const SAVED: u64 = 64;
/// The minimum drain time, because messages sent under the old routes may still arrive.
const GRACE: Micros = Micros::ms(500);

crate::choice! {
    /// Method for checking the health of senders.
    pub enum Watch {
        /// Only checks that a sender answers pings, which misses gray failures.
        Health = "health-check",
        /// Sends test messages that each sender must store and acknowledge.
        Probes = "probes",
    }
}

crate::config! {
    /// Operator settings.
    pub struct OperatorConfig {
        /// Method for checking the health of senders; health-check alone misses gray failures.
        watch: Watch = Watch::Probes, in 0, 0, "";
        /// Interval between checks of each sender, which is also the probe timeout.
        every: Micros = Micros::secs(1), in 0.1, 60.0, "";
        /// Number of consecutive failed probes or health checks after which a sender is replaced.
        missed: u32 = 3, in 1, 20, "";
        /// Draining of a replaced sender before it is terminated. When off, its requests in flight are dropped.
        drain: bool = true, in 0, 0, "";
        /// Maximum time to wait for a sender to drain.
        patience: Micros = Micros::secs(3), in 0.1, 600.0, "";
        /// Diagnosis of a failed sender’s log, followed by a rollout of the fixed version, which is the group after
        /// the senders’ group. When off, replacements keep the bug.
        fix: bool = false, in 0, 0, "";
        /// Time to build the fixed version once the root cause is known.
        build: Micros = Micros::secs(4), in 0.1, 86400.0, "";
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Ledger {
    epoch: u64,
    /// The senders that users are routed to, with their templates.
    senders: Rc<Table<NodeId, u32>>,
    /// A lower bound on the number of probes ever sent.
    probes: u64,
    /// The template of the new version, once it is built.
    next: Option<u32>,
}

impl Disk for Ledger {
    type Write = Ledger;
    fn apply(&mut self, write: Ledger) {
        *self = write;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Probes all senders.
    Beat,
    Routed,
    /// Polls a draining sender for its pending work.
    Drain(NodeId),
    /// The new version has been built.
    Built(u32),
}

/// The lifecycle state of a sender.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Part {
    /// Serving users.
    Serves,
    /// Starting. It takes over from the old sender once its first probe succeeds.
    Comes { instead_of: NodeId, since: Time },
    /// Draining after being replaced.
    Goes { since: Time, was_bad: bool, left: Option<u32> },
}

#[derive(Clone, Debug, Hash)]
pub(super) struct Watched {
    pub(super) template: u32,
    pub(super) part: Part,
    /// The number of consecutive failed checks.
    pub(super) failed: u32,
    /// The probe in flight and when it was sent.
    probe: Option<(Item, Time)>,
    /// When the sender last answered a health check.
    heard: Time,
    log: Vec<Line>,
}

impl Watched {
    fn new(template: u32, part: Part, now: Time) -> Watched {
        Watched { template, part, failed: 0, probe: None, heard: now, log: Vec::new() }
    }
}

#[derive(Clone, Debug, Hash)]
pub struct Operator {
    durable: Ledger,
    pub(super) watched: Table<NodeId, Watched>,
    /// Replacements that were started but have not appeared yet: the sender to replace, and the template.
    awaited: Vec<(NodeId, u32)>,
    round: u32,
    /// The probe count that was last persisted.
    saved: u64,
    replaced: u64,
    /// Whether the new version is being built.
    building: bool,
    /// Whether the new version is being rolled out.
    rolling: bool,
}

fn is_wired(cx: &Context<Operator>, id: NodeId) -> bool {
    cx.peers().iter().any(|peer| peer.id == id)
}

impl Operator {
    fn serving(&self) -> impl Iterator<Item = (NodeId, &Watched)> {
        self.watched.iter().filter(|(_, watched)| watched.part == Part::Serves).map(|(id, watched)| (*id, watched))
    }

    /// Returns whether a replacement for `old` has already been started.
    fn is_replaced(&self, old: NodeId) -> bool {
        let comes = |watched: &Watched| matches!(watched.part, Part::Comes { instead_of, .. } if instead_of == old);
        self.watched.values().any(comes) || self.awaited.iter().any(|(instead_of, _)| *instead_of == old)
    }

    /// Persists new routes, which are published once the write completes.
    fn reroute(&mut self, cx: &mut Context<Self>) {
        let senders: Table<NodeId, u32> = self.serving().map(|(id, watched)| (id, watched.template)).collect();
        self.durable.senders = Rc::new(senders);
        self.durable.epoch += 1;
        cx.persist(self.durable.clone(), Some(Timer::Routed));
    }

    fn publish(&self, cx: &mut Context<Self>) {
        let senders: Rc<[NodeId]> = self.durable.senders.keys().copied().collect();
        for gateway in cx.peers_of("gateway") {
            let routes = routing::Message::Routes { epoch: self.durable.epoch, senders: senders.clone() };
            cx.send(gateway, routes.into());
        }
    }

    /// Discovers new senders. Those that the operator did not start serve immediately.
    fn discover_peers(&mut self, cx: &mut Context<Self>) {
        let now = cx.now();
        let mut strangers = false;
        for peer in cx.peers().iter().filter(|peer| peer.kind == "sender") {
            if self.watched.len() >= SENDERS || self.watched.contains_key(&peer.id) {
                continue;
            }
            let index = self.awaited.iter().position(|(_, template)| *template == peer.template);
            let part = match index.map(|index| self.awaited.remove(index)) {
                Some((instead_of, _)) => Part::Comes { instead_of, since: now },
                None => Part::Serves,
            };
            strangers |= part == Part::Serves;
            self.watched.insert(peer.id, Watched::new(peer.template, part, now));
        }
        if strangers {
            self.reroute(cx);
        }
    }

    /// Evaluates the previous round of checks and starts the next.
    fn tick(&mut self, cx: &mut Context<Self>) {
        self.discover_peers(cx);
        let (now, config) = (cx.now(), cx.config());
        self.round = self.round.wrapping_add(1);
        let (round, client) = (self.round, cx.id());
        for (id, watched) in self.watched.iter_mut() {
            let silent = match config.watch {
                Watch::Probes => watched.probe.take().is_some(),
                Watch::Health => now.since(watched.heard).0 > config.every.0 + config.every.0 / 2,
            };
            let wired = is_wired(cx, *id);
            watched.failed = if silent || !wired { watched.failed.saturating_add(1) } else { 0 };
            if !wired {
                continue;
            }
            cx.send(*id, health::Message::Ping { round }.into());
            if config.watch == Watch::Probes && !matches!(watched.part, Part::Goes { .. }) {
                self.durable.probes += 1;
                let count = self.durable.probes;
                let post = Post { item: item(client, count), text: Text::Written(&PROBE), written: now };
                watched.probe = Some((post.item, now));
                let send = delivery::Message::Send { client, conversation: PROBES, post, floor: count };
                cx.send(*id, send.into());
            }
        }
        if self.durable.probes >= self.saved + SAVED / 2 {
            self.saved = self.durable.probes;
            cx.persist(self.durable.clone(), None);
        }
        self.remove_stale(cx);
        self.replace_unhealthy(cx);
        self.roll(cx);
        self.publish(cx);
        cx.set(Timer::Beat, config.every);
    }

    /// Forgets senders that are gone and terminates replacements that did not become ready in time.
    fn remove_stale(&mut self, cx: &mut Context<Self>) {
        let now = cx.now();
        self.watched.retain(|id, watched| match watched.part {
            Part::Serves => true,
            Part::Comes { since, .. } if now.since(since) > OVERDUE => {
                cx.note(tr!("{id} did not become ready in time: terminating it"));
                cx.terminate(*id);
                false
            }
            _ => is_wired(cx, *id),
        });
    }

    /// Replaces unhealthy senders. If all of them fail, the fault may be downstream, so only one replacement is tried
    /// at a time.
    fn replace_unhealthy(&mut self, cx: &mut Context<Self>) {
        let missed = cx.config().missed;
        let bad = |(_, watched): &(NodeId, &Watched)| watched.failed >= missed;
        let bad: Vec<(NodeId, u32, u32)> =
            self.serving().filter(bad).map(|(id, watched)| (id, watched.template, watched.failed)).collect();
        let healthy = self.serving().any(|(_, watched)| watched.failed == 0);
        for (id, template, failed) in bad {
            if failed == missed {
                cx.fact(Fact::Suspected { node: id });
                cx.note(match cx.config().watch {
                    Watch::Probes => tr!("{id} failed {missed} consecutive probes and is unhealthy"),
                    Watch::Health => tr!("{id} missed {missed} health checks and is declared failed"),
                });
            }
            let comes = |watched: &Watched| matches!(watched.part, Part::Comes { .. });
            let tries = !self.awaited.is_empty() || self.watched.values().any(comes);
            if (healthy || !tries) && !self.is_replaced(id) {
                cx.fact(Fact::Replacing { node: id });
                self.start(cx, id, self.durable.next.unwrap_or(template));
            }
        }
    }

    fn start(&mut self, cx: &mut Context<Self>, instead_of: NodeId, template: u32) {
        self.awaited.push((instead_of, template));
        cx.spawn(template);
    }

    /// Advances the rolling update, one sender at a time.
    fn roll(&mut self, cx: &mut Context<Self>) {
        let Some(next) = self.durable.next.filter(|_| self.rolling) else { return };
        let busy = self.watched.values().any(|watched| watched.part != Part::Serves);
        if busy || !self.awaited.is_empty() {
            return;
        }
        let old = self.serving().find(|(_, watched)| watched.template != next).map(|(id, _)| id);
        match old {
            Some(old) => {
                cx.note(tr!("starting the new version to replace {old}"));
                self.start(cx, old, next);
            }
            None => {
                self.rolling = false;
                cx.fact(Fact::Operations(Told::RolledOut));
            }
        }
    }

    fn accepted(&mut self, cx: &mut Context<Self>, from: NodeId, item: Item) {
        let Some(watched) = self.watched.get_mut(&from) else { return };
        let Some((_, since)) = watched.probe.filter(|(probe, _)| *probe == item) else { return };
        (watched.probe, watched.failed) = (None, 0);
        cx.measure("probe", cx.now().since(since).0);
        if let Part::Comes { instead_of, .. } = watched.part {
            watched.part = Part::Serves;
            self.take_over(cx, instead_of, from);
        }
    }

    fn take_over(&mut self, cx: &mut Context<Self>, old: NodeId, new: NodeId) {
        self.replaced += 1;
        cx.note(tr!("{new} replaces {old}"));
        let (now, missed) = (cx.now(), cx.config().missed);
        if let Some(watched) = self.watched.get_mut(&old) {
            watched.part = Part::Goes { since: now, was_bad: watched.failed >= missed, left: None };
        }
        self.reroute(cx);
        match cx.config().drain {
            true => cx.set(Timer::Drain(old), GRACE),
            false => self.end(cx, old),
        }
    }

    /// Polls a draining sender, or terminates it once the drain timeout has passed.
    fn drain(&mut self, cx: &mut Context<Self>, old: NodeId) {
        let Some(Part::Goes { since, .. }) = self.watched.get(&old).map(|watched| &watched.part) else { return };
        if cx.now().since(*since) > cx.config().patience {
            return self.end(cx, old);
        }
        cx.send(old, protocol::Message::Drain.into());
        cx.set(Timer::Drain(old), GRACE);
    }

    fn end(&mut self, cx: &mut Context<Self>, old: NodeId) {
        let Some(watched) = self.watched.remove(&old) else { return };
        let Part::Goes { was_bad, left, .. } = watched.part else { return };
        cx.cancel(&Timer::Drain(old));
        cx.fact(Fact::Operations(Told::Ended { node: old, left }));
        cx.terminate(old);
        if was_bad && cx.config().fix && !self.building && self.durable.next.is_none() {
            self.read(cx, old, watched.template, &watched.log);
        }
    }

    /// Diagnoses a failed sender's log and starts building a fix if it shows a connection leak.
    fn read(&mut self, cx: &mut Context<Self>, node: NodeId, template: u32, log: &[Line]) {
        match lost_connections(log) {
            Some(gone) => {
                cx.fact(Fact::Operations(Told::Diagnosed { node, gone }));
                self.building = true;
                cx.set(Timer::Built(template + 1), cx.config().build);
            }
            None => cx.note(tr!("found no root cause in the log of {node} ({} lines)", log.len())),
        }
    }
}

impl Component for Operator {
    type Message = Message;
    type Config = OperatorConfig;
    type Disk = Ledger;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &Ledger) -> Self {
        let now = cx.now();
        let serves = |(id, template): (&NodeId, &u32)| (*id, Watched::new(*template, Part::Serves, now));
        let mut operator = Operator {
            durable: Ledger { probes: disk.probes + SAVED, ..disk.clone() },
            watched: disk.senders.iter().map(serves).collect(),
            awaited: Vec::new(),
            round: 0,
            saved: disk.probes,
            replaced: 0,
            building: false,
            rolling: disk.next.is_some(),
        };
        operator.tick(cx);
        operator
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        self.discover_peers(cx);
        match message {
            Message::Health(health::Message::Pong { .. }) => {
                if let Some(watched) = self.watched.get_mut(&from) {
                    watched.heard = cx.now();
                }
            }
            Message::Delivery(delivery::Message::Accepted { item, .. }) => self.accepted(cx, from, item),
            // A refused probe counts as failed.
            Message::Delivery(delivery::Message::Refused { .. }) => {}
            Message::Operations(protocol::Message::Log { line }) => {
                if let Some(watched) = self.watched.get_mut(&from) {
                    if watched.log.len() >= LINES {
                        watched.log.remove(0);
                    }
                    watched.log.push(line);
                }
            }
            Message::Operations(protocol::Message::Left { messages }) => {
                let Some(watched) = self.watched.get_mut(&from) else { return };
                if let Part::Goes { left, .. } = &mut watched.part {
                    *left = Some(messages);
                    if messages == 0 {
                        self.end(cx, from);
                    }
                }
            }
            Message::Health(health::Message::Ping { round }) => cx.send(from, health::Message::Pong { round }.into()),
            other => crate::common::not_understood(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Beat => self.tick(cx),
            Timer::Routed => self.publish(cx),
            Timer::Drain(old) => self.drain(cx, old),
            Timer::Built(next) => {
                cx.note("built the new version, which also releases connections after a timeout");
                (self.building, self.rolling, self.durable.next) = (false, true, Some(next));
                cx.persist(self.durable.clone(), None);
                self.roll(cx);
            }
        }
    }

    fn look(&self, config: &OperatorConfig) -> Look {
        let bad = self.serving().filter(|(_, watched)| watched.failed >= config.missed);
        let bad: Vec<String> = bad.map(|(id, _)| id.to_string()).collect();
        let role = match (bad.is_empty(), self.building, self.rolling) {
            (_, _, true) => "rolls out",
            (_, true, _) => "builds",
            (false, ..) => "replaces",
            _ => "watches",
        };
        let lines = vec![
            ("serving senders", self.serving().count().to_string()),
            ("unhealthy", if bad.is_empty() { "none".to_owned() } else { bad.join(" ") }),
            ("replaced", self.replaced.to_string()),
            ("probes", self.durable.probes.to_string()),
            ("log lines", self.watched.values().map(|watched| watched.log.len()).sum::<usize>().to_string()),
            ("routing epoch", self.durable.epoch.to_string()),
        ];
        Look { role: role.into(), ready: true, lines, ..Look::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Beat => "probe",
            Timer::Routed => "routes persisted",
            Timer::Drain(_) => "drain check",
            Timer::Built(_) => "build finished",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl Placeable for Operator {
    const KIND: &'static str = "operator";
    const TITLE: &'static str = "Operator";
    const ABOUT: &'static str =
        "Probes senders end to end, replaces unhealthy ones, diagnoses their logs and rolls out a fix.";
    const GLYPH: Glyph = Glyph::Supervisor;
    const FAMILY: Family = Family::Control;
    const TALKS_TO: &'static [&'static str] = &["sender", "gateway"];
    const METRICS: &'static [Metric] = &[Metric::duration("probe")];
    const EVENTS: &'static [&'static str] = &["suspected", "replacing", "rolled-out", "ended", "diagnosed"];
    const ROLES: Option<&'static [&'static str]> = Some(&["rolls out", "builds", "replaces", "watches"]);
    fn machine() -> Machine {
        let disk = Dist::Lognormal { median: Micros::ms(2), p99: Micros::ms(8) };
        Machine { inbox: 256, disk, startup: Micros::ms(500), ..Machine::default() }
    }
}
