//! The deployer, which rolls out a new version with one of four strategies, monitors its error rate, and rolls it back
//! automatically if too many requests fail.
//!
//! A version is a group of servers, and the new version is the group after the old one. Like an autoscaler, the
//! deployer tells the load balancer which servers to drain and terminates a server only once it is idle. The strategies
//! follow Humble and Farley ("Continuous Delivery", 2010).
//!
//! The deployer has no durable state. If it restarts during a rollout and finds servers of both versions, it has lost
//! its observations of the new version and rolls back.

use std::rc::Rc;

use crate::model::{Fact, Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Look, Micros, NodeId, Table, Time, Work};
use crate::systems::scaling::protocol::Message as Scaling;

use super::protocol::Told;
use super::telemetry::{Figures, Message as Telemetry};

crate::choice! {
    /// Strategy for replacing the old version with the new one.
    pub enum Strategy {
        /// Starts all new servers, moves all traffic to them when they are ready, and terminates the old ones.
        AllAtOnce = "all-at-once",
        /// Replaces one server at a time and checks the error rate between steps.
        Rolling = "rolling",
        /// Adds one new server beside the old ones, and replaces the rest only if its error rate is acceptable.
        Canary = "canary",
        /// Moves all traffic to a full set of new servers and keeps the old ones idle for a fast rollback.
        BlueGreen = "blue-green",
    }
}

crate::choice! {
    /// Version that the deployer should run.
    pub enum Wants {
        /// Runs the original version, and rolls back the new one if it is deployed.
        Old = "old",
        /// Rolls out the new version, which is the server group after the original one.
        Next = "next",
    }
}

crate::config! {
    /// Deployer settings.
    pub struct DeployerConfig {
        /// Version to run. Changing it back to old triggers a rollback.
        wants: Wants = Wants::Old, in 0, 0, "";
        /// Strategy for replacing old servers with new ones.
        strategy: Strategy = Strategy::Canary, in 0, 0, "";
        /// Automatic rollback when the new version exceeds the maximum error rate.
        rollback: bool = true, in 0, 0, "";
        /// Highest acceptable fraction of failed requests in the new version; 0 tolerates no errors.
        limit: f64 = 0.1, in 0.0, 1.0, "";
        /// Number of requests that the new version must handle before its error rate is evaluated.
        enough: u32 = 20, in 1, 1000000, "";
        /// Minimum time to observe the new version before the next rollout step; 0 waits only for the minimum requests.
        watch: Micros = Micros::secs(5), in 0, 86400, "";
        /// Interval between metric scrapes and rollout decisions.
        every: Micros = Micros::ms(500), in 0.01, 3600, "";
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Look,
}

/// The phase of a rollout.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Phase {
    /// No rollout is in progress.
    #[default]
    Idle,
    /// New-version servers are starting.
    Starting,
    /// New-version servers have been serving since this time.
    Serving(Time),
    /// A rollback is restoring the old-version servers.
    RollingBack,
}

#[derive(Clone, Debug, Default, Hash)]
pub struct Deployer {
    phase: Phase,
    /// The old version's group, known once one of its servers has been seen.
    pub(super) old: Option<u32>,
    size: usize,
    wants: bool,
    /// The target number of new-version servers in this step.
    step: usize,
    /// The servers that have reported ready, with their latest counters.
    up: Table<NodeId, Figures>,
    pub(super) out_of_rotation: Vec<NodeId>,
    /// The servers to terminate once drained, a subset of `out_of_rotation`.
    ending: Vec<NodeId>,
    /// The accumulated counters of terminated new-version servers.
    past: Figures,
    /// The new version's counters at the start of this rollout.
    before: Figures,
}

impl Deployer {
    /// Returns a version's servers that are not awaiting termination, sorted.
    fn of(&self, cx: &Context<Self>, template: u32) -> Vec<NodeId> {
        let servers = cx.peers().iter().filter(|peer| peer.template == template).map(|peer| peer.id);
        servers.filter(|id| !self.ending.contains(id)).collect()
    }

    fn old_servers(&self, cx: &Context<Self>) -> Vec<NodeId> {
        self.old.map_or_else(Vec::new, |old| self.of(cx, old))
    }

    fn new_servers(&self, cx: &Context<Self>) -> Vec<NodeId> {
        self.old.map_or_else(Vec::new, |old| self.of(cx, old + 1))
    }

    /// Forgets a terminated server, but keeps its counters if it ran the new version.
    fn forget_server(&mut self, cx: &Context<Self>, server: NodeId) {
        let next = self.old.map(|old| old + 1);
        let is_next = cx.peers().iter().any(|peer| peer.id == server && Some(peer.template) == next);
        if let Some(figures) = self.up.remove(&server).filter(|_| is_next) {
            self.past.served += figures.served;
            self.past.failed += figures.failed;
        }
    }

    /// Returns the new version's counters for this rollout.
    fn done(&self, cx: &Context<Self>) -> Figures {
        let mut all = self.past.clone();
        let next = self.old.map(|old| old + 1);
        for peer in cx.peers().iter().filter(|peer| Some(peer.template) == next) {
            if let Some(figures) = self.up.get(&peer.id) {
                all.served += figures.served;
                all.failed += figures.failed;
            }
        }
        all.since(&self.before)
    }

    /// Takes servers out of rotation and terminates them once they have drained.
    fn retire(&mut self, servers: &[NodeId]) {
        self.rest(servers);
        self.ending.extend(servers);
    }

    fn rest(&mut self, servers: &[NodeId]) {
        let new: Vec<NodeId> =
            servers.iter().copied().filter(|server| !self.out_of_rotation.contains(server)).collect();
        self.out_of_rotation.extend(new);
    }

    fn spawn(cx: &mut Context<Self>, template: u32, count: usize) {
        for _ in 0..count {
            cx.spawn(template);
        }
    }

    /// Starts new-version servers until the target count is reached.
    fn step(&mut self, cx: &mut Context<Self>, step: usize) {
        let Some(next) = self.old.map(|old| old + 1) else { return };
        let missing = step.saturating_sub(self.new_servers(cx).len());
        cx.note(tr!("starting new-version servers: {missing}"));
        (self.phase, self.step) = (Phase::Starting, step);
        Deployer::spawn(cx, next, missing);
    }

    fn begin(&mut self, cx: &mut Context<Self>) {
        self.size = self.old_servers(cx).len();
        if self.size == 0 {
            return cx.note("cannot roll out: no old-version server to replace");
        }
        self.before = Figures::default();
        self.before = self.done(cx);
        let step = match cx.config().strategy {
            Strategy::AllAtOnce | Strategy::BlueGreen => self.size,
            Strategy::Rolling | Strategy::Canary => 1,
        };
        cx.measure("rollouts", 1);
        self.step(cx, step);
    }

    /// Advances the rollout if the current step is complete.
    fn advance(&mut self, cx: &mut Context<Self>) {
        let (old_servers, new_servers, strategy) = (self.old_servers(cx), self.new_servers(cx), cx.config().strategy);
        let all_up = |servers: &[NodeId]| servers.iter().all(|server| self.up.contains_key(server));
        match self.phase {
            Phase::Idle => {}
            Phase::Starting if new_servers.len() < self.step || !all_up(&new_servers) => {
                if strategy == Strategy::BlueGreen {
                    self.rest(&new_servers);
                }
            }
            Phase::Starting => {
                self.out_of_rotation.retain(|server| !new_servers.contains(server));
                let leave = match strategy {
                    Strategy::Canary if new_servers.len() < self.size => 0,
                    Strategy::Rolling => old_servers.len().min(1),
                    _ => old_servers.len(),
                };
                let leave = &old_servers[..leave];
                cx.note(tr!("shifting traffic: {} new serving, {} old draining", new_servers.len(), leave.len()));
                match strategy {
                    Strategy::BlueGreen => self.rest(leave),
                    _ => self.retire(leave),
                }
                self.phase = Phase::Serving(cx.now());
            }
            Phase::Serving(since) if cx.now().since(since) < cx.config().watch => {}
            Phase::Serving(_) if self.done(cx).all() < u64::from(cx.config().enough) => {}
            Phase::Serving(_) if new_servers.len() < self.size => {
                let step = if strategy == Strategy::Rolling { new_servers.len() + 1 } else { self.size };
                self.step(cx, step);
            }
            Phase::Serving(_) => {
                self.retire(&old_servers);
                self.phase = Phase::Idle;
                cx.fact(Fact::Operations(Told::RolledOut));
            }
            Phase::RollingBack if old_servers.len() < self.size || !all_up(&old_servers) => {}
            Phase::RollingBack => {
                self.retire(&new_servers);
                self.phase = Phase::Idle;
                cx.note(tr!("rollback complete: {} old serving", old_servers.len()));
            }
        }
    }

    /// Returns whether the new version's error rate calls for a rollback.
    fn is_bad(&self, cx: &Context<Self>) -> bool {
        let (config, done) = (cx.config(), self.done(cx));
        let many = done.failed as f64 > config.limit * done.all() as f64;
        config.rollback && done.all() >= u64::from(config.enough) && many
    }

    /// Starts a rollback. The new version leaves rotation at once, unless too few old servers remain.
    fn roll_back(&mut self, cx: &mut Context<Self>) {
        let Some(old) = self.old else { return };
        let done = self.done(cx);
        cx.fact(Fact::Operations(Told::TakenBack { failed: done.failed, all: done.all() }));
        // Return all remaining old servers to rotation, including those that are draining.
        let there: Vec<NodeId> = cx.peers().iter().filter(|peer| peer.template == old).map(|peer| peer.id).collect();
        self.ending.retain(|server| !there.contains(server));
        self.out_of_rotation.retain(|server| !there.contains(server));
        // Half of the old fleet can carry the load for a while, but fewer servers cannot.
        if 2 * there.len() >= self.size {
            let new_servers = self.new_servers(cx);
            self.retire(&new_servers);
        }
        self.phase = Phase::RollingBack;
        Deployer::spawn(cx, old, self.size.saturating_sub(there.len()));
    }

    /// Polls the load balancer for idle servers and scrapes each server's counters.
    fn poll(&mut self, cx: &mut Context<Self>) {
        if let Some(dispatcher) = cx.peers_of(crate::systems::traffic::Dispatcher::KIND).next() {
            cx.send(dispatcher, Scaling::Ask { draining: Rc::from(&*self.out_of_rotation) }.into());
        }
        // Skip servers awaiting termination, so that no message is in flight to them when they stop.
        for server in self.up.keys().filter(|server| !self.ending.contains(server)) {
            cx.send(*server, Telemetry::Scrape.into());
        }
    }

    fn discover_peers(&mut self, cx: &mut Context<Self>) {
        let servers = cx.peers().iter().filter(|peer| peer.kind == crate::systems::traffic::Server::KIND);
        self.old = self.old.or(servers.map(|peer| peer.template).min());
        let wired = |id: &NodeId| cx.peers().iter().any(|peer| peer.id == *id);
        self.out_of_rotation.retain(wired);
        self.ending.retain(wired);
        self.up.retain(|id, _| wired(id));
    }

    fn tick(&mut self, cx: &mut Context<Self>) {
        self.discover_peers(cx);
        let wants = cx.config().wants == Wants::Next;
        if wants != self.wants {
            self.wants = wants;
            match (wants, self.phase) {
                (true, Phase::Idle) => self.begin(cx),
                (false, phase) if phase != Phase::RollingBack && !self.new_servers(cx).is_empty() => self.roll_back(cx),
                _ => {}
            }
        }
        self.advance(cx);
        self.poll(cx);
        cx.set(Timer::Look, cx.config().every);
    }
}

impl Component for Deployer {
    type Message = Message;
    type Config = DeployerConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let mut deployer = Deployer::default();
        deployer.discover_peers(cx);
        let (old_servers, new_servers) = (deployer.old_servers(cx).len(), deployer.new_servers(cx).len());
        deployer.wants = new_servers > 0;
        if old_servers > 0 && new_servers > 0 {
            deployer.size = old_servers.max(new_servers);
            deployer.roll_back(cx);
        }
        for server in cx.peers_of(crate::systems::traffic::Server::KIND) {
            cx.send(server, Scaling::Hello.into());
        }
        deployer.tick(cx);
        deployer
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Scaling(Scaling::Load { idle, .. }) => {
                for server in idle.iter().copied() {
                    if let Some(index) = self.ending.iter().position(|ending| *ending == server) {
                        self.ending.remove(index);
                        cx.fact(Fact::Operations(Told::Ended { node: server, left: Some(0) }));
                        cx.terminate(server);
                        self.forget_server(cx, server);
                    }
                }
            }
            Message::Telemetry(Telemetry::Figures { figures, .. }) => {
                let Some(known) = self.up.get_mut(&from) else { return };
                *known = figures;
                let judges = matches!(self.phase, Phase::Starting | Phase::Serving(_));
                if judges && self.is_bad(cx) {
                    self.roll_back(cx);
                    self.poll(cx);
                }
            }
            Message::Scaling(Scaling::Ready) => {
                self.up.or_default(from);
            }
            // A server's capacity announcements matter only to its callers.
            Message::Scaling(_) | Message::Request(_) => {}
            other => crate::common::not_understood(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, Timer::Look: Timer) {
        self.tick(cx);
    }

    fn look(&self, config: &DeployerConfig) -> Look {
        let strategy = crate::sim::FieldType::to_value(&config.strategy).to_string();
        let role = match self.phase {
            Phase::Idle => "idle",
            Phase::Starting => "starting servers",
            Phase::Serving(_) => &strategy,
            Phase::RollingBack => "rolling back",
        };
        let lines = vec![
            ("target new servers", self.step.to_string()),
            ("out of rotation", self.out_of_rotation.len().to_string()),
            ("awaiting termination", self.ending.len().to_string()),
        ];
        Look { role: role.into(), ready: true, lines, ..Look::default() }
    }

    fn timer_name(Timer::Look: &Timer) -> &'static str {
        "check rollout"
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl Placeable for Deployer {
    const KIND: &'static str = "deployer";
    const TITLE: &'static str = "Deployer";
    const ABOUT: &'static str = "Rolls out a new server version and rolls it back if its error rate is too high.";
    const GLYPH: Glyph = Glyph::Supervisor;
    const FAMILY: Family = Family::Control;
    const TALKS_TO: &'static [&'static str] = &["dispatcher", "server"];
    const METRICS: &'static [Metric] = &[Metric::count("rollouts")];
    const EVENTS: &'static [&'static str] = &["rolled-out", "taken-back", "ended"];
}
