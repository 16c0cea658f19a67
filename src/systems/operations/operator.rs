//! An automated operator for a chat system's senders. It probes each sender end to end, as a user would. If one fails,
//! the operator starts a replacement, routes users to it, and terminates the old sender once it has drained. It then
//! reads the old sender's log and, if the log shows a root cause, builds a fixed version and rolls it out one sender at
//! a time.
//!
//! A replacement takes over only after its first probe succeeds, so a fault downstream of the senders reroutes no
//! users. A failed probe does not reveal the cause. Only the log lines shipped to the operator can.

use std::rc::Rc;

use crate::common::health;
use crate::common::incarnation::recover_counter;
use crate::common::post::{Post, PostText, item};
use crate::model::{ComponentKind, Event, Family, Glyph, Message, Metric};
use crate::sim::{Appearance, Component, Context, Disk, Dist, ItemId, Machine, Micros, NodeId, SortedMap, Time, Work};
use crate::systems::chat::{delivery, routing};

use super::protocol::{self, LogLine, MAX_LOG_LINES, OperationsEvent, lost_connections};

/// The maximum number of supervised senders. Further ones are not probed.
const MAX_SENDERS: usize = 256;
/// The conversation that probes are sent to. It has no readers.
const PROBE_CONVERSATION: u32 = 9_999;
static PROBE_TEXT: &str = "is anybody there?";
/// The time that a new sender has to pass its first probe before it is terminated and another is started.
const STARTUP_TIMEOUT: Micros = Micros::secs(10);
/// The probe numbers skipped after a restart. The count is persisted more often than this, so no number is reused.
const PROBE_ID_RESERVE: u64 = 64;
/// More probes or route changes than one incarnation makes. Probe IDs have 32 bits.
const IDS_PER_INCARNATION: u64 = 1 << 24;
/// The minimum drain time, because messages sent under the old routes may still arrive.
const MIN_DRAIN_TIME: Micros = Micros::ms(500);

crate::choice! {
    /// Method for checking the health of senders.
    pub enum HealthCheckMethod {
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
        watch: HealthCheckMethod = HealthCheckMethod::Probes;
        /// Interval between checks of each sender, which is also the probe timeout.
        every: Micros = Micros::secs(1), in 0.1, 60.0;
        /// Number of consecutive failed probes or health checks after which a sender is replaced.
        missed: u32 = 3, in 1, 20;
        /// Draining of a replaced sender before it is terminated. When off, its requests in flight are dropped.
        drain: bool = true;
        /// Maximum time to wait for a sender to drain.
        patience: Micros = Micros::secs(3), in 0.1, 600.0;
        /// Diagnosis of a failed sender’s log, followed by a rollout of the fixed version, which is the group after
        /// the senders’ group. When off, replacements keep the bug.
        fix: bool = false;
        /// Time to build the fixed version once the root cause is known.
        build: Micros = Micros::secs(4), in 0.1, 86400.0;
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct DurableState {
    epoch: u64,
    /// The senders that users are routed to, with their templates.
    senders: Rc<SortedMap<NodeId, u32>>,
    /// A lower bound on the number of probes ever sent.
    probes_sent: u64,
    /// The template of the new version, once it is built.
    fixed_template: Option<u32>,
}

impl Disk for DurableState {
    type Write = DurableState;
    fn apply(&mut self, write: DurableState) {
        *self = write;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Probes all senders.
    Probe,
    RoutesPersisted,
    /// Polls a draining sender for its pending work.
    Drain(NodeId),
    BuildFinished(u32),
}

/// The lifecycle state of a sender.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Lifecycle {
    /// Serving users.
    Serving,
    /// Starting. It takes over from the old sender once its first probe succeeds.
    Starting { replaces: NodeId, since: Time },
    /// Draining after being replaced.
    Draining { since: Time, was_unhealthy: bool, pending: Option<u32> },
}

#[derive(Clone, Debug, Hash)]
pub(super) struct SenderState {
    pub(super) template: u32,
    pub(super) lifecycle: Lifecycle,
    pub(super) consecutive_failures: u32,
    /// The probe in flight and when it was sent.
    probe: Option<(ItemId, Time)>,
    /// When the sender last answered a health check.
    last_pong: Time,
    log: Vec<LogLine>,
}

impl SenderState {
    fn new(template: u32, lifecycle: Lifecycle, now: Time) -> SenderState {
        SenderState { template, lifecycle, consecutive_failures: 0, probe: None, last_pong: now, log: Vec::new() }
    }
}

#[derive(Clone, Debug, Hash)]
pub struct Operator {
    durable: DurableState,
    pub(super) senders: SortedMap<NodeId, SenderState>,
    /// Replacements that were started but have not appeared yet: the sender to replace, and the template.
    pending_spawns: Vec<(NodeId, u32)>,
    round: u32,
    /// The probe count that was last persisted.
    probes_persisted: u64,
    replacements: u64,
    /// Whether the new version is being built.
    building: bool,
    /// Whether the new version is being rolled out.
    rolling_out: bool,
}

fn is_linked(cx: &Context<Operator>, id: NodeId) -> bool {
    cx.peers().iter().any(|peer| peer.id == id)
}

impl Operator {
    fn serving(&self) -> impl Iterator<Item = (NodeId, &SenderState)> {
        self.senders
            .iter()
            .filter(|(_, sender)| sender.lifecycle == Lifecycle::Serving)
            .map(|(id, sender)| (*id, sender))
    }

    /// Returns whether a replacement for `old` has already been started.
    fn has_replacement(&self, old: NodeId) -> bool {
        let replaces_old =
            |sender: &SenderState| matches!(sender.lifecycle, Lifecycle::Starting { replaces, .. } if replaces == old);
        self.senders.values().any(replaces_old) || self.pending_spawns.iter().any(|(replaced, _)| *replaced == old)
    }

    /// Persists new routes, which are published once the write completes.
    fn reroute(&mut self, cx: &mut Context<Self>) {
        let senders: SortedMap<NodeId, u32> = self.serving().map(|(id, sender)| (id, sender.template)).collect();
        self.durable.senders = Rc::new(senders);
        self.durable.epoch += 1;
        cx.persist(self.durable.clone(), Some(Timer::RoutesPersisted));
    }

    fn publish_routes(&self, cx: &mut Context<Self>) {
        let senders: Rc<[NodeId]> = self.durable.senders.keys().copied().collect();
        for gateway in cx.peers_of("gateway") {
            let routes = routing::Message::Routes { epoch: self.durable.epoch, senders: senders.clone() };
            cx.send(gateway, routes.into());
        }
    }

    /// Discovers new senders. Those that the operator did not start serve immediately.
    fn discover_peers(&mut self, cx: &mut Context<Self>) {
        let now = cx.now();
        let mut routes_changed = false;
        for peer in cx.peers().iter().filter(|peer| peer.kind == "sender") {
            if self.senders.len() >= MAX_SENDERS || self.senders.contains_key(&peer.id) {
                continue;
            }
            let index = self.pending_spawns.iter().position(|(_, template)| *template == peer.template);
            let lifecycle = match index.map(|index| self.pending_spawns.remove(index)) {
                Some((replaced, _)) => Lifecycle::Starting { replaces: replaced, since: now },
                None => Lifecycle::Serving,
            };
            routes_changed |= lifecycle == Lifecycle::Serving;
            self.senders.insert(peer.id, SenderState::new(peer.template, lifecycle, now));
        }
        if routes_changed {
            self.reroute(cx);
        }
    }

    /// Evaluates the previous round of checks and starts the next.
    fn tick(&mut self, cx: &mut Context<Self>) {
        self.discover_peers(cx);
        let (now, config) = (cx.now(), cx.config());
        self.round = self.round.wrapping_add(1);
        let (round, client) = (self.round, cx.id());
        for (id, sender) in self.senders.iter_mut() {
            let check_failed = match config.watch {
                HealthCheckMethod::Probes => sender.probe.take().is_some(),
                HealthCheckMethod::Health => now.since(sender.last_pong).0 > config.every.0 + config.every.0 / 2,
            };
            let linked = is_linked(cx, *id);
            sender.consecutive_failures =
                if check_failed || !linked { sender.consecutive_failures.saturating_add(1) } else { 0 };
            if !linked {
                continue;
            }
            cx.send(*id, health::Message::Ping { round }.into());
            if config.watch == HealthCheckMethod::Probes && !matches!(sender.lifecycle, Lifecycle::Draining { .. }) {
                self.durable.probes_sent += 1;
                let count = self.durable.probes_sent;
                let post = Post { item: item(client, count), text: PostText::Written(&PROBE_TEXT), written: now };
                sender.probe = Some((post.item, now));
                let send = delivery::Message::Send { client, conversation: PROBE_CONVERSATION, post, floor: count };
                cx.send(*id, send.into());
            }
        }
        if self.durable.probes_sent >= self.probes_persisted + PROBE_ID_RESERVE / 2 {
            self.probes_persisted = self.durable.probes_sent;
            cx.persist(self.durable.clone(), None);
        }
        self.remove_stale(cx);
        self.replace_unhealthy(cx);
        self.advance_rollout(cx);
        self.publish_routes(cx);
        cx.set(Timer::Probe, config.every);
    }

    /// Forgets senders that are gone and terminates replacements that did not become ready in time.
    fn remove_stale(&mut self, cx: &mut Context<Self>) {
        let now = cx.now();
        self.senders.retain(|id, sender| match sender.lifecycle {
            Lifecycle::Serving => true,
            Lifecycle::Starting { since, .. } if now.since(since) > STARTUP_TIMEOUT => {
                cx.note(tr!("{id} did not become ready in time: terminating it"));
                cx.terminate(*id);
                false
            }
            _ => is_linked(cx, *id),
        });
    }

    /// Replaces unhealthy senders. If all of them fail, the fault may be downstream, so only one replacement is tried
    /// at a time.
    fn replace_unhealthy(&mut self, cx: &mut Context<Self>) {
        let max_failures = cx.config().missed;
        let is_unhealthy = |(_, sender): &(NodeId, &SenderState)| sender.consecutive_failures >= max_failures;
        let unhealthy: Vec<(NodeId, u32, u32)> = self
            .serving()
            .filter(is_unhealthy)
            .map(|(id, sender)| (id, sender.template, sender.consecutive_failures))
            .collect();
        let any_healthy = self.serving().any(|(_, sender)| sender.consecutive_failures == 0);
        for (id, template, failures) in unhealthy {
            if failures == max_failures {
                cx.emit(Event::Suspected { node: id });
                cx.note(match cx.config().watch {
                    HealthCheckMethod::Probes => tr!("{id} failed {max_failures} consecutive probes and is unhealthy"),
                    HealthCheckMethod::Health => tr!("{id} missed {max_failures} health checks and is declared failed"),
                });
            }
            let is_starting = |sender: &SenderState| matches!(sender.lifecycle, Lifecycle::Starting { .. });
            let is_replacing = !self.pending_spawns.is_empty() || self.senders.values().any(is_starting);
            if (any_healthy || !is_replacing) && !self.has_replacement(id) {
                cx.emit(Event::Replacing { node: id });
                self.spawn_replacement(cx, id, self.durable.fixed_template.unwrap_or(template));
            }
        }
    }

    fn spawn_replacement(&mut self, cx: &mut Context<Self>, replaced: NodeId, template: u32) {
        self.pending_spawns.push((replaced, template));
        cx.spawn(template);
    }

    /// Advances the rolling update, one sender at a time.
    fn advance_rollout(&mut self, cx: &mut Context<Self>) {
        let Some(fixed_template) = self.durable.fixed_template.filter(|_| self.rolling_out) else { return };
        let busy = self.senders.values().any(|sender| sender.lifecycle != Lifecycle::Serving);
        if busy || !self.pending_spawns.is_empty() {
            return;
        }
        let old = self.serving().find(|(_, sender)| sender.template != fixed_template).map(|(id, _)| id);
        match old {
            Some(old) => {
                cx.note(tr!("starting the new version to replace {old}"));
                self.spawn_replacement(cx, old, fixed_template);
            }
            None => {
                self.rolling_out = false;
                cx.emit(Event::Operations(OperationsEvent::RolledOut));
            }
        }
    }

    fn on_probe_accepted(&mut self, cx: &mut Context<Self>, from: NodeId, item: ItemId) {
        let Some(sender) = self.senders.get_mut(&from) else { return };
        let Some((_, sent_at)) = sender.probe.filter(|(probe, _)| *probe == item) else { return };
        (sender.probe, sender.consecutive_failures) = (None, 0);
        cx.measure("probe", cx.now().since(sent_at).0);
        if let Lifecycle::Starting { replaces: replaced, .. } = sender.lifecycle {
            sender.lifecycle = Lifecycle::Serving;
            self.take_over(cx, replaced, from);
        }
    }

    fn take_over(&mut self, cx: &mut Context<Self>, old: NodeId, new: NodeId) {
        self.replacements += 1;
        cx.note(tr!("{new} replaces {old}"));
        let (now, max_failures) = (cx.now(), cx.config().missed);
        if let Some(sender) = self.senders.get_mut(&old) {
            sender.lifecycle = Lifecycle::Draining {
                since: now,
                was_unhealthy: sender.consecutive_failures >= max_failures,
                pending: None,
            };
        }
        self.reroute(cx);
        match cx.config().drain {
            true => cx.set(Timer::Drain(old), MIN_DRAIN_TIME),
            false => self.terminate(cx, old),
        }
    }

    /// Polls a draining sender, or terminates it once the drain timeout has passed.
    fn drain(&mut self, cx: &mut Context<Self>, old: NodeId) {
        let Some(Lifecycle::Draining { since, .. }) = self.senders.get(&old).map(|sender| &sender.lifecycle) else {
            return;
        };
        if cx.now().since(*since) > cx.config().patience {
            return self.terminate(cx, old);
        }
        cx.send(old, protocol::Message::Drain.into());
        cx.set(Timer::Drain(old), MIN_DRAIN_TIME);
    }

    fn terminate(&mut self, cx: &mut Context<Self>, old: NodeId) {
        let Some(sender) = self.senders.remove(&old) else { return };
        let Lifecycle::Draining { was_unhealthy, pending, .. } = sender.lifecycle else { return };
        cx.cancel(&Timer::Drain(old));
        cx.emit(Event::Operations(OperationsEvent::Ended { node: old, left: pending }));
        cx.terminate(old);
        if was_unhealthy && cx.config().fix && !self.building && self.durable.fixed_template.is_none() {
            self.diagnose(cx, old, sender.template, &sender.log);
        }
    }

    /// Diagnoses a failed sender's log and starts building a fix if it shows a connection leak.
    fn diagnose(&mut self, cx: &mut Context<Self>, node: NodeId, template: u32, log: &[LogLine]) {
        match lost_connections(log) {
            Some(leaked) => {
                cx.emit(Event::Operations(OperationsEvent::Diagnosed { node, gone: leaked }));
                self.building = true;
                cx.set(Timer::BuildFinished(template + 1), cx.config().build);
            }
            None => cx.note(tr!("found no root cause in the log of {node} ({} lines)", log.len())),
        }
    }
}

impl Component for Operator {
    type Message = Message;
    type Config = OperatorConfig;
    type Disk = DurableState;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &DurableState) -> Self {
        let now = cx.now();
        let restore = |(id, template): (&NodeId, &u32)| (*id, SenderState::new(*template, Lifecycle::Serving, now));
        let epoch = recover_counter(cx, disk.epoch, IDS_PER_INCARNATION);
        let probes_sent = recover_counter(cx, disk.probes_sent, IDS_PER_INCARNATION) + PROBE_ID_RESERVE;
        let mut operator = Operator {
            durable: DurableState { epoch, probes_sent, ..disk.clone() },
            senders: disk.senders.iter().map(restore).collect(),
            pending_spawns: Vec::new(),
            round: 0,
            probes_persisted: disk.probes_sent,
            replacements: 0,
            building: false,
            rolling_out: disk.fixed_template.is_some(),
        };
        operator.tick(cx);
        operator
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        self.discover_peers(cx);
        match message {
            Message::Health(health::Message::Pong { .. }) => {
                if let Some(sender) = self.senders.get_mut(&from) {
                    sender.last_pong = cx.now();
                }
            }
            Message::Delivery(delivery::Message::Accepted { item, .. }) => self.on_probe_accepted(cx, from, item),
            // A refused probe counts as failed.
            Message::Delivery(delivery::Message::Refused { .. }) => {}
            Message::Operations(protocol::Message::Log { line }) => {
                if let Some(sender) = self.senders.get_mut(&from) {
                    if sender.log.len() >= MAX_LOG_LINES {
                        sender.log.remove(0);
                    }
                    sender.log.push(line);
                }
            }
            Message::Operations(protocol::Message::Left { messages }) => {
                let Some(sender) = self.senders.get_mut(&from) else { return };
                if let Lifecycle::Draining { pending, .. } = &mut sender.lifecycle {
                    *pending = Some(messages);
                    if messages == 0 {
                        self.terminate(cx, from);
                    }
                }
            }
            Message::Health(health::Message::Ping { round }) => cx.send(from, health::Message::Pong { round }.into()),
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Probe => self.tick(cx),
            Timer::RoutesPersisted => self.publish_routes(cx),
            Timer::Drain(old) => self.drain(cx, old),
            Timer::BuildFinished(fixed_template) => {
                cx.note("built the new version, which also releases connections after a timeout");
                (self.building, self.rolling_out, self.durable.fixed_template) = (false, true, Some(fixed_template));
                cx.persist(self.durable.clone(), None);
                self.advance_rollout(cx);
            }
        }
    }

    fn look(&self, config: &OperatorConfig) -> Appearance {
        let unhealthy = self.serving().filter(|(_, sender)| sender.consecutive_failures >= config.missed);
        let unhealthy: Vec<String> = unhealthy.map(|(id, _)| id.to_string()).collect();
        let role = match (unhealthy.is_empty(), self.building, self.rolling_out) {
            (_, _, true) => "rolls out",
            (_, true, _) => "builds",
            (false, ..) => "replaces",
            _ => "watches",
        };
        let lines = vec![
            ("serving senders", self.serving().count().to_string()),
            ("unhealthy", if unhealthy.is_empty() { "none".to_owned() } else { unhealthy.join(" ") }),
            ("replaced", self.replacements.to_string()),
            ("probes", self.durable.probes_sent.to_string()),
            ("log lines", self.senders.values().map(|sender| sender.log.len()).sum::<usize>().to_string()),
            ("routing epoch", self.durable.epoch.to_string()),
        ];
        Appearance { role: role.into(), ready: true, lines, ..Appearance::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Probe => "probe",
            Timer::RoutesPersisted => "routes persisted",
            Timer::Drain(_) => "drain check",
            Timer::BuildFinished(_) => "build finished",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl ComponentKind for Operator {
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
