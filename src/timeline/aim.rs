//! Aimed faults: a run is watched, and faults follow at once on what its nodes do.
//!
//! Rare bugs need a fault within milliseconds of a rare event, and each needs another kind of fault, so every seed has
//! its own [`Tactic`], load and delays (Groce et al., Swarm Testing, 2012). No tactic knows a protocol: `signals` derives
//! everything from the pattern of the traffic. The faults are ordinary actions, so a link replays them without this code.

mod plan;
mod script;
mod signals;

use crate::model::{Record, World};
use crate::scenario::{MAX_PLANS, NemesisFault};
use crate::sim::{Micros, NodeId, RngPurpose, RngStream, Time};

use super::shrink::Fault;
use plan::Plan;
pub(super) use plan::Scope;
use script::Script;
use signals::{Signal, Watcher};

/// The random streams before this one belong to the faults at random times.
const FIRST_STREAM: u32 = MAX_PLANS as u32 + 3;
/// The share of the usual load at which a new leader usually gets no request before it is isolated.
const QUIET_LOAD: f64 = 0.08;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Tactic {
    /// Isolates each new leader, at once or after a few replies. This leaves entries that are partly replicated.
    Depose,
    /// Restarts a node within milliseconds of a rare reply or a disk write. This loses state that is not durable.
    Bounce,
    /// Holds a rare reply until its receiver has moved on.
    Hold,
    /// Crashes the other nodes when a message overtakes its sender's disk write, and keeps the receiver from repairing them.
    PowerCut,
    /// Lets a leader return after its log was cut, to replies and state from its earlier term.
    Comeback,
    /// Crashes a leader whose disk is slower than a round trip.
    SlowDisk,
}

/// The tactics of consecutive seeds. `None` stands for faults at random times.
const ROTATION: [Option<Tactic>; 8] = {
    use Tactic::{Bounce, Depose, Hold, PowerCut};
    [Some(Depose), None, Some(Depose), Some(Bounce), Some(PowerCut), Some(Depose), Some(Hold), Some(Bounce)]
};

/// Where a nemesis allows the scripted tactics, this many seeds follow the rotation, and then these have a turn.
const ROTATING_SEEDS: u64 = 57;
const SCRIPTED: [Tactic; 12] = {
    use Tactic::{Comeback as C, SlowDisk as D};
    [C, C, D, C, C, C, C, D, C, C, C, C]
};

impl Tactic {
    /// Returns the tactic at a position of the rotation, or else the next that is possible in the scope.
    pub fn at(position: u64, scope: &Scope) -> Option<Tactic> {
        let is_possible = |tactic: &Tactic| match tactic {
            Tactic::Depose => scope.allows(NemesisFault::Partition),
            Tactic::Bounce => scope.allows(NemesisFault::Kill),
            Tactic::Hold => scope.allows(NemesisFault::Hold),
            Tactic::PowerCut => scope.allows(NemesisFault::Kill) && scope.max_concurrent >= scope.nodes.len(),
            Tactic::Comeback => scope.allows(NemesisFault::Comeback) && scope.nodes.len() == 3,
            Tactic::SlowDisk => scope.allows(NemesisFault::SlowDisk) && scope.nodes.len() == 3,
        };
        let turn = (position % (ROTATING_SEEDS + SCRIPTED.len() as u64)).checked_sub(ROTATING_SEEDS);
        if let Some(tactic) = turn.map(|turn| SCRIPTED[turn as usize]).filter(is_possible) {
            return Some(tactic);
        }
        let first = (position % ROTATION.len() as u64) as usize;
        ROTATION[first].filter(|_| scope.nodes.len() > 1)?;
        ROTATION.into_iter().cycle().skip(first).take(ROTATION.len()).flatten().find(is_possible)
    }
}

/// Plans the faults of one run while it proceeds.
pub(super) struct Aimer {
    tactic: Tactic,
    /// Whether a bounce follows a disk write, instead of a reply.
    follows_writes: bool,
    /// The factor by which a quiet load rises for a moment, as when a leader has just been isolated.
    burst: f64,
    rng: RngStream,
    watcher: Watcher,
    plan: Plan,
    /// The time at which the leader is disturbed, because the other signals need an election.
    next_upset_at: Time,
    /// The new leaders since the last upset.
    new_leaders: u32,
    /// No signal causes a fault before this time.
    ready_at: Time,
    /// A new leader, and the deliveries that it may still get before it is isolated.
    doomed: Option<(NodeId, u64)>,
    /// It replaces the reactions to single signals.
    script: Option<Script>,
}

impl Aimer {
    /// Another `attempt` has the same load and delays, and other faults.
    pub fn new(tactic: Tactic, scope: Scope, world: &World, seed: u64, attempt: u32) -> Aimer {
        let mut swarm = RngStream::new(seed, RngPurpose::Plan(FIRST_STREAM));
        let (pace, nodes) = (scope.pace, scope.nodes.iter().map(|(id, _)| *id).collect());
        let mut plan = Plan::new(scope);
        // Later writes hide a divergence, so most runs have little load.
        let load = match (tactic, swarm.below(4)) {
            (Tactic::PowerCut, 0 | 1) | (Tactic::Depose, 0) => 1.0,
            (Tactic::PowerCut, _) | (_, 0) => 0.5,
            _ => QUIET_LOAD,
        };
        let next_upset_at = Time::ZERO + pace.scaled(1_200);
        let script = matches!(tactic, Tactic::Comeback | Tactic::SlowDisk).then(|| Script::new(tactic, next_upset_at));
        if script.is_some() {
            plan.change_load(|rate| (0.0, rate), Micros(plan.scope.until.0), world);
        } else {
            plan.scale_load(load, Micros(plan.scope.until.0), world);
            plan.vary_delays(swarm.below(6), world);
        }
        Aimer {
            tactic,
            burst: if load == QUIET_LOAD { (1 + swarm.below(3)) as f64 * 20.0 } else { 1.0 },
            follows_writes: swarm.below(4) == 0,
            rng: RngStream::new(seed, RngPurpose::Plan(FIRST_STREAM + 1 + attempt)),
            watcher: Watcher::new(nodes, pace.scaled(300)),
            plan,
            next_upset_at,
            new_leaders: 0,
            ready_at: Time::ZERO,
            doomed: None,
            script,
        }
    }

    pub fn faults(&self) -> &[Fault] {
        &self.plan.faults
    }

    /// Observes the records of one step. Returns whether the faults have changed, which they do only in the future.
    pub fn observe<'a>(&mut self, records: impl Iterator<Item = &'a Record>, world: &World) -> bool {
        let count = self.plan.faults.len();
        if !self.plan.advance_to(world.now()) {
            return false;
        }
        if let Some(script) = &mut self.script {
            for record in records {
                if let Some(Signal::NewLeader(node)) = self.watcher.observe(record, world) {
                    script.on_new_leader(node, record.at);
                }
            }
            return script.advance(self.watcher.leader(), &mut self.plan, &mut self.rng, world);
        }
        for record in records {
            let Some(signal) = self.watcher.observe(record, world) else { continue };
            if matches!(signal, Signal::NewLeader(_)) {
                self.count_leader(world);
            }
            if record.at >= self.ready_at {
                self.react(signal, world);
            }
        }
        if world.now() >= self.next_upset_at {
            self.upset(world);
        }
        self.plan.faults.len() > count
    }

    /// A second leader after one upset may be a rival of the first. Clients notice that only if both get requests.
    fn count_leader(&mut self, world: &World) {
        self.new_leaders += 1;
        if self.new_leaders == 2 && self.tactic != Tactic::Depose {
            self.plan.scale_load(self.burst, self.plan.scope.pace.scaled(600), world);
        }
    }

    fn react(&mut self, signal: Signal, world: &World) {
        match (self.tactic, signal) {
            (Tactic::Depose, Signal::NewLeader(node)) => match self.rng.below(10) {
                0..2 => self.depose(node, world),
                // This leader commits a few entries, and its predecessor returns with a longer log.
                2..5 => {
                    self.plan.scale_load((self.burst / 4.0).max(1.0), self.plan.scope.pace.scaled(250), world);
                    self.next_upset_at = world.now() + self.sample_length(400, 700);
                }
                _ => self.doomed = Some((node, 2 + self.rng.below(3))),
            },
            (Tactic::Depose, Signal::Delivery(node)) => match &mut self.doomed {
                Some((doomed, 1)) if *doomed == node => self.depose(node, world),
                Some((doomed, deliveries)) if *doomed == node => *deliveries -= 1,
                _ => {}
            },
            (Tactic::Bounce, Signal::RareReply { from, .. }) if !self.follows_writes => self.bounce_once(from, world),
            (Tactic::Bounce, Signal::RareWrite(node)) if self.follows_writes => self.bounce_once(node, world),
            (Tactic::Hold, Signal::RareReply { to, .. }) => {
                let length = self.sample_length(400, 1_200);
                self.plan.hold(to, length, world);
                self.ready_at = world.now() + length + self.sample_length(0, 600);
                self.next_upset_at = self.ready_at;
            }
            (Tactic::PowerCut, Signal::Undurable { to }) => self.cut_power(Some(to), world),
            _ => {}
        }
    }

    /// Provokes an election, or a failover of any other kind.
    fn upset(&mut self, world: &World) {
        let leader = self.watcher.leader().unwrap_or_else(|| self.plan.any_node(&mut self.rng));
        self.next_upset_at = world.now() + self.sample_length(1_200, 2_000);
        self.new_leaders = 0;
        match self.tactic {
            Tactic::Depose => self.depose(leader, world),
            Tactic::Bounce => {
                // Followers that cannot reach each other become candidates in the same term.
                let length = self.sample_length(1_000, 1_400);
                self.plan.split_around(leader, length, world);
                self.bounce(leader, world);
            }
            Tactic::Hold if self.plan.scope.allows(NemesisFault::Kill) => self.bounce(leader, world),
            Tactic::Hold => {
                let length = self.sample_length(400, 800);
                self.plan.split_around(leader, length, world);
                self.plan.pause(leader, length, world);
            }
            Tactic::PowerCut => self.cut_power(None, world),
            Tactic::Comeback | Tactic::SlowDisk => {}
        }
    }

    /// Isolates a node until the next one is isolated.
    fn depose(&mut self, node: NodeId, world: &World) {
        let length = self.sample_length(2_000, 2_500);
        self.plan.isolate(node, length, world);
        self.plan.scale_load(self.burst, self.plan.scope.pace.scaled(250), world);
        self.doomed = None;
        self.next_upset_at = world.now() + length;
    }

    fn bounce(&mut self, node: NodeId, world: &World) {
        self.plan.crash(node, Micros::ms(1 + self.rng.below(10)), world);
    }

    /// Bounces a node, and usually no other until the next upset. A restart is slow to simulate.
    fn bounce_once(&mut self, node: NodeId, world: &World) {
        self.bounce(node, world);
        if self.rng.below(4) > 0 {
            self.ready_at = self.next_upset_at;
        }
    }

    fn cut_power(&mut self, survivor: Option<NodeId>, world: &World) {
        let others = self.plan.scope.nodes.iter().map(|(id, _)| *id).filter(|id| Some(*id) != survivor);
        others.collect::<Vec<_>>().into_iter().for_each(|node| self.bounce(node, world));
        let length = self.sample_length(1_000, 1_500);
        survivor.into_iter().for_each(|node| self.plan.mute(node, length, world));
        self.ready_at = world.now() + length + self.sample_length(200, 600);
        self.next_upset_at = self.ready_at + self.sample_length(500, 1_000);
    }

    /// Samples a whole number of milliseconds between two multiples of the pace, which are in thousandths.
    fn sample_length(&mut self, min: u64, max: u64) -> Micros {
        let length = self.plan.scope.pace.scaled(min + self.rng.below(max - min + 1));
        Micros::ms(length.0.div_ceil(1_000))
    }
}
