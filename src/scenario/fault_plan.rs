//! Fault plans, which inject random faults and later repair them. The seed determines both.

use crate::sim::{Micros, Time};

use super::SimAction;
use super::schema::{keyword_schema, schema};

/// The maximum number of fault plans. A document that exceeds it is rejected.
pub const MAX_PLANS: usize = 32;
/// The maximum number of concurrent faults of one plan. A document that exceeds it is rejected.
pub const MAX_CONCURRENT_FAULTS: u32 = 1_000;
/// The minimum mean time between two faults of a plan. A document with a shorter one is rejected.
pub const MIN_FAULT_INTERVAL: Micros = Micros::ms(10);

crate::choice! {
    /// A fault that a plan can inject, and its repair.
    pub enum FaultKind {
        /// The node crashes and later restarts.
        Kill = "kill",
        /// The node crashes, loses its disk and later restarts.
        KillDisk = "kill-disk",
        /// The node pauses and later resumes.
        Pause = "pause",
        /// The node runs 10 times slower until the repair.
        Slow = "slow",
        /// All links of the node are cut and later healed.
        Isolate = "isolate",
        /// The node's clock jumps 1 s ahead and drifts by 1,000 ppm until it is corrected.
        Skew = "skew",
        /// The node's disk fills up. The repair frees space, then crashes and restarts the node.
        FullDisk = "full-disk",
        /// The node's disk acknowledges writes without persisting them. The node then crashes and restarts.
        LostSync = "lost-sync",
        /// The node drops half of its work until the repair.
        Lie = "lie",
        /// The node's outgoing links are cut and later healed. It still receives messages.
        Mute = "mute",
        /// The node's incoming links are cut and later healed. It can still send messages.
        Deafen = "deafen",
        /// The node's links have 500 ms of extra delay until the repair.
        SlowLinks = "slow-links",
        /// The node's links lose half of their messages until the repair.
        LossyLinks = "lossy-links",
    }
}

keyword_schema!(FaultKind);

schema! {
    /// A plan that injects and repairs random faults, determined by the seed.
    #[derive(Clone, Debug, PartialEq)]
    pub struct FaultPlan {
        /// The plan's name in the log.
        pub name: String [silent],
        /// The kinds of fault to inject. Each injection picks one at random.
        pub faults: Vec<FaultKind>,
        /// The nodes, groups and zones to target. Each fault hits one of their nodes. Defaults to all nodes.
        pub targets: Vec<String> [silent],
        /// Whether a fault hits all nodes of a target at once, as a common-cause failure does.
        pub together: bool [silent],
        /// The mean time between two faults of this plan.
        pub every: Micros,
        /// The mean time to repair a fault.
        pub repair: Micros,
        /// The minimum time between a target's repair and its next fault, including its startup time.
        pub up: Option<Micros> [silent],
        /// The maximum number of concurrent faults from this plan.
        pub most: u32 = 1,
        /// The time at which the plan starts.
        pub from: Option<Time> [silent],
        /// The time after which the plan injects no new faults.
        pub until: Option<Time> [silent],
    }
}

impl FaultKind {
    /// Returns the actions that begin or end this fault on a node. A link fault has none.
    pub fn actions(self, node: &str, inject: bool) -> Vec<SimAction> {
        let node = || node.to_owned();
        let disk = |full, sync| SimAction::Disk { node: node(), latency: None, full, sync };
        let crash = || [SimAction::Kill { node: node(), disk: false }, SimAction::Restart { node: node() }];
        let clock =
            |ahead, drift| SimAction::Clock { node: node(), ahead: Some(ahead), behind: None, drift: Some(drift) };
        match (self, inject) {
            (FaultKind::Kill, true) => vec![SimAction::Kill { node: node(), disk: false }],
            (FaultKind::KillDisk, true) => vec![SimAction::Kill { node: node(), disk: true }],
            (FaultKind::Kill | FaultKind::KillDisk, false) => vec![SimAction::Restart { node: node() }],
            (FaultKind::Pause, true) => vec![SimAction::Pause { node: node() }],
            (FaultKind::Pause, false) => vec![SimAction::Resume { node: node() }],
            (FaultKind::Slow, _) => vec![SimAction::Slow { node: node(), factor: if inject { 10.0 } else { 1.0 } }],
            (FaultKind::Isolate, true) => vec![SimAction::Isolate { node: node() }],
            (FaultKind::Isolate, false) => vec![SimAction::Rejoin { node: node() }],
            (FaultKind::Skew, true) => vec![clock(Micros::secs(1), 1000.0)],
            (FaultKind::Skew, false) => vec![clock(Micros::ZERO, 0.0)],
            (FaultKind::FullDisk, true) => vec![disk(Some(true), None)],
            (FaultKind::FullDisk, false) => [disk(Some(false), None)].into_iter().chain(crash()).collect(),
            (FaultKind::LostSync, true) => vec![disk(None, Some(false))],
            (FaultKind::LostSync, false) => crash().into_iter().chain([disk(None, Some(true))]).collect(),
            // See `link_fault_commands` in `run/faults.rs`.
            (FaultKind::Mute | FaultKind::Deafen | FaultKind::SlowLinks | FaultKind::LossyLinks, _) => Vec::new(),
            (FaultKind::Lie, _) => {
                vec![SimAction::Lie { node: node(), share: if inject { 0.5 } else { 0.0 }, spoil: false }]
            }
        }
    }
}
