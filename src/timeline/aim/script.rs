//! Tactics that take several steps in a fixed order, on three nodes. The clients send only when a step says so.

use crate::model::World;
use crate::scenario::SimAction;
use crate::sim::{Dist, Micros, NodeId, RngStream, Time};

use super::Tactic;
use super::plan::Plan;

/// The part that a node plays.
#[derive(Clone, Copy, PartialEq)]
enum Role {
    /// The leader when the script starts.
    First,
    Rival,
    Third,
}

#[derive(Clone, Copy, PartialEq)]
enum Fault {
    Isolate,
    /// The node's messages to its peers are lost.
    Mute,
    /// The node's messages to the first leader are held.
    Hold,
    Pause,
    Crash,
    SlowDisk,
}

/// Lengths are in thousandths of the pace.
#[derive(Clone, Copy)]
enum Step {
    Begin(Fault, Role),
    /// Repairs every fault of this kind.
    End(Fault),
    /// The clients send this many requests per second, for a time. The next step does not wait.
    Load(u16, u16),
    Wait(u16),
    /// Waits until this node is a new leader.
    Elect(Role),
    /// Waits until either of the other nodes is, which makes it the rival.
    ElectRival,
}

use Fault::{Crash, Hold, Isolate, Mute, Pause, SlowDisk};
use Role::{First, Rival, Third};
use Step::{Begin, Elect, ElectRival, End, Load, Wait};

/// Two leaders accept requests alone. The first returns, and copies its old entries to the third node, as in Figure 8 of
/// the Raft paper.
const DIVERGE: &[Step] = &[
    Begin(Isolate, First),
    Load(70, 300),
    ElectRival,
    Begin(Isolate, Rival),
    Load(40, 200),
    Wait(260),
    End(Isolate),
    Begin(Isolate, Rival),
    Elect(First),
    Wait(1_100),
];
/// The third node's acknowledgments are held, and the leader loses its role in a crash.
const LEAVE_LATE_REPLIES: &[Step] =
    &[Begin(Hold, Third), Wait(300), Begin(Pause, Third), Begin(Crash, First), Wait(10), End(Crash), Wait(100)];
/// The leader loses its role to an election, and so keeps its memory.
const LEAVE_OLD_STATE: &[Step] = &[Begin(Mute, First), Wait(1_100), Begin(Pause, Third), End(Mute)];
/// The rival overwrites the old entries, and the first leader returns with a shorter log.
const RETURN: &[Step] =
    &[End(Isolate), Elect(Rival), Wait(700), Begin(Crash, Rival), Wait(300), End(Crash), Elect(First)];
/// It accepts requests that no peer gets, and then receives the held replies.
const REFILL: &[Step] =
    &[Begin(Hold, Rival), Wait(200), Begin(Pause, Rival), Load(120, 300), Wait(380), End(Hold), Wait(200)];
const RESUME: &[Step] = &[End(Pause), Wait(600), Load(20, 300), Wait(600)];

/// The leader and one peer accept requests while the leader's disk is slow. It crashes, and goes on with the other peer.
const OUTRUN_DISK: &[Step] = &[
    Begin(Isolate, Third),
    Begin(SlowDisk, First),
    Load(40, 200),
    Wait(500),
    Begin(Crash, First),
    End(Isolate),
    Begin(Isolate, Rival),
    Wait(10),
    End(Crash),
    End(SlowDisk),
    Wait(1_500),
    Load(20, 300),
    Wait(600),
    End(Isolate),
    Wait(1_200),
];

const SLOW_DISK_LATENCY: u64 = 700;
/// A script is abandoned if an election takes longer, as it does if the node cannot win.
const ELECTION_LIMIT: u64 = 2_500;
const PAUSE_BETWEEN_SCRIPTS: u64 = 1_000;

pub(super) struct Script {
    tactic: Tactic,
    /// The remaining steps, the next one last.
    steps: Vec<Step>,
    /// By role.
    nodes: [NodeId; 3],
    /// The faults that have not been repaired, with their indices in the plan.
    open: Vec<(Fault, usize)>,
    /// The time of the next step. Steps are planned ahead, up to the next election.
    at: Time,
}

impl Script {
    pub fn new(tactic: Tactic, start: Time) -> Script {
        Script { tactic, steps: Vec::new(), nodes: [NodeId(0); 3], open: Vec::new(), at: start }
    }

    pub fn on_new_leader(&mut self, node: NodeId, now: Time) {
        let is_awaited = match self.steps.last() {
            Some(Elect(role)) => node == self.nodes[*role as usize],
            Some(ElectRival) => node != self.nodes[First as usize],
            _ => false,
        };
        if !is_awaited || now < self.at {
            return;
        }
        if node == self.nodes[Third as usize] {
            self.nodes.swap(Rival as usize, Third as usize);
        }
        self.steps.pop();
    }

    /// Plans the steps that need not wait for an election. Returns whether it has changed the faults.
    pub fn advance(&mut self, leader: Option<NodeId>, plan: &mut Plan, rng: &mut RngStream, world: &World) -> bool {
        let (now, pace) = (plan.start, plan.scope.pace);
        match (self.steps.last(), leader) {
            _ if now < self.at => return false,
            (None, None) => return false,
            (None, Some(leader)) => self.restart(leader, plan, rng),
            (Some(Elect(_) | ElectRival), _) if now < self.at + pace.scaled(ELECTION_LIMIT) => return false,
            (Some(Elect(_) | ElectRival), _) => self.steps.clear(),
            _ => {}
        }
        while let Some(step) = self.steps.pop_if(|step| !matches!(step, Elect(_) | ElectRival)) {
            if plan.start < plan.scope.until {
                self.perform(step, plan, world);
            }
        }
        self.at = plan.start;
        if self.steps.is_empty() {
            self.open.drain(..).for_each(|(_, index)| plan.end(index));
            self.at += pace.scaled(PAUSE_BETWEEN_SCRIPTS);
        }
        true
    }

    fn restart(&mut self, leader: NodeId, plan: &Plan, rng: &mut RngStream) {
        let parts: &[&[Step]] = match (self.tactic, rng.below(4)) {
            (Tactic::SlowDisk, _) => &[OUTRUN_DISK],
            (_, 0) => &[DIVERGE, LEAVE_OLD_STATE, RETURN, RESUME],
            (_, 1) => &[DIVERGE, LEAVE_OLD_STATE, RETURN, REFILL, RESUME],
            _ => &[DIVERGE, LEAVE_LATE_REPLIES, RETURN, REFILL, RESUME],
        };
        self.steps = parts.concat();
        self.steps.reverse();
        let nodes = &plan.scope.nodes;
        let first = nodes.iter().position(|(id, _)| *id == leader).unwrap_or(0);
        self.nodes = [0, 1, 2].map(|offset| nodes[(first + offset) % nodes.len()].0);
    }

    fn perform(&mut self, step: Step, plan: &mut Plan, world: &World) {
        let pace = plan.scope.pace;
        let scaled = |length: u16| Micros::ms(pace.scaled(length.into()).0.div_ceil(1_000));
        match step {
            Begin(fault, role) => {
                let action = self.action(fault, role, plan);
                self.open.extend(plan.begin(action, world).map(|index| (fault, index)));
            }
            End(ended) => {
                for (_, index) in self.open.iter().filter(|(fault, _)| *fault == ended) {
                    plan.end(*index);
                }
                self.open.retain(|(fault, _)| *fault != ended);
            }
            Load(rate, length) => plan.change_load(|_| (rate.into(), 0.0), scaled(length), world),
            Wait(length) => plan.start += scaled(length),
            Elect(_) | ElectRival => {}
        }
    }

    fn action(&self, fault: Fault, role: Role, plan: &Plan) -> SimAction {
        let node = plan.name(self.nodes[role as usize]);
        let group = plan.scope.group.clone().unwrap_or_default();
        match fault {
            Isolate | Mute => SimAction::Cut { between: (node, group), one_way: fault == Mute },
            Hold => SimAction::Hold { between: (node, plan.name(self.nodes[First as usize])), one_way: true },
            Pause => SimAction::Pause { node },
            Crash => SimAction::Kill { node, disk: false },
            SlowDisk => {
                let latency = Some(Dist::Constant(plan.scope.pace.scaled(SLOW_DISK_LATENCY)));
                SimAction::Disk { node, latency, full: None, sync: None }
            }
        }
    }
}
