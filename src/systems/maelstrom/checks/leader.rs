//! No term has two leaders, terms do not decrease, and nodes that can elect a leader do so.

use crate::common::check_support::{is_reliable, is_working};
use crate::model::{CheckKind, ViolationKind, World};
use crate::sim::{BlockList, MemoryUsage, NodeId, SortedMap, Status, format_time};
use crate::systems::maelstrom::text_map::{Entry, TextMap};
use crate::systems::maelstrom::workload::{Completion, Outcome, Reply, Workload, is_under_test};

use super::monitor::{Monitor, Needs};
use super::rule::{Call, Checked, Env, Rule, violation};

const UNKNOWN_LEADER: ViolationKind = ViolationKind::new("unknown-leader");
const TWO_LEADERS: ViolationKind = ViolationKind::new("two-leaders");
const TERM_DECREASED: ViolationKind = ViolationKind::new("term-decreased");
const NO_FAILOVER: ViolationKind = ViolationKind::new("no-failover");
const NO_LEADER: ViolationKind = ViolationKind::new("no-leader");
const LEADERS_DISAGREE: ViolationKind = ViolationKind::new("leaders-disagree");

pub(crate) const CHECK: CheckKind = CheckKind {
    name: Workload::LeaderElection.check_name(),
    brief: "one leader per term",
    promise: "No term has two leaders, no node's term decreases, a majority replaces an unreachable leader, and all nodes finally agree.",
    make: || Monitor::boxed(CHECK, Needs::FinalReads, Box::<OneLeader>::default()),
};

pub(crate) const REACHABLE: CheckKind = CheckKind {
    name: "reachable-leader",
    brief: "a majority names one of its own",
    promise: "Once a majority has been connected for the workload's failover time, it names no leader outside it.",
    make: || Monitor::boxed(REACHABLE, Needs::End, Box::new(ReachableLeader)),
};

/// It rules out leaders that take turns by the clock, without regard to failures.
#[derive(Clone)]
struct ReachableLeader;

impl Rule for ReachableLeader {
    fn on_completed(&mut self, completion: &Completion, call: Call, env: &Env) -> Checked {
        let Outcome::Ok(Reply::Leader { leader: Some(name), .. }) = &completion.outcome else { return Ok(()) };
        if completion.operation.at < env.faults.changed_at + env.config.failover_time || has_impaired_node(env.world) {
            return Ok(());
        }
        let Some(majority) = connected_majority(env.world, call.node) else { return Ok(()) };
        if majority.iter().any(|id| env.world.released_name(*id) == &**name) {
            return Ok(());
        }
        violation(NO_FAILOVER, describe_missing_leader(completion, &majority, env), &[call])
    }
}

/// A node with a gray failure or a full disk can still send heartbeats.
fn has_impaired_node(world: &World) -> bool {
    world.nodes().any(|(_, node)| node.status == Status::Up && !is_working(node))
}

fn describe_missing_leader(completion: &Completion, majority: &[NodeId], env: &Env) -> String {
    let names: Vec<&str> = majority.iter().map(|id| env.world.name(*id)).collect();
    let (reply, names, since) = (env.describe(completion), names.join(", "), format_time(env.faults.changed_at));
    tr!("{reply} Expected a leader among {names}, which have been a connected majority since {since} s.")
}

/// The replies of one node.
#[derive(Clone, Copy, Default)]
struct View {
    highest_term: Option<(i64, Call)>,
    /// The last reply that named a leader.
    last_leader: Option<(NodeId, Call)>,
    final_read: Option<(Option<NodeId>, Call)>,
}

#[derive(Clone, Default)]
struct OneLeader {
    /// The leader of each term. The version is the index in `calls` of the first reply that named it.
    leaders: TextMap,
    calls: BlockList<Call>,
    views: SortedMap<NodeId, View>,
}

/// Returns the working nodes that `node` can communicate with, if they are a majority, are fully connected, and are cut
/// off from all other nodes. An election need not succeed under any weaker condition.
pub(super) fn connected_majority(world: &World, node: NodeId) -> Option<Vec<NodeId>> {
    let link = |from, to| world.node(from)?.link(to);
    let nodes = world.nodes().filter(|(_, node)| is_under_test(node.kind));
    let working: Vec<NodeId> = nodes.filter(|(_, node)| is_working(node)).map(|(id, _)| id).collect();
    let can_send = |from, to| from == to || link(from, to).is_some_and(is_reliable);
    let is_blocked = |from, to| link(from, to).is_none_or(|link| link.cut || link.held);
    let side: Vec<NodeId> = working.iter().copied().filter(|other| can_send(node, *other)).collect();
    let is_clean = |a, b| if side.contains(&b) { can_send(a, b) } else { is_blocked(a, b) && is_blocked(b, a) };
    // Programs still count removed nodes as members.
    let members = world.placed() - world.nodes().filter(|(_, node)| !is_under_test(node.kind)).count();
    let is_majority = side.contains(&node) && 2 * side.len() > members;
    (is_majority && side.iter().all(|a| working.iter().all(|b| is_clean(*a, *b)))).then_some(side)
}

impl View {
    fn check_term(&mut self, term: i64, completion: &Completion, call: Call, env: &Env) -> Checked {
        match self.highest_term {
            Some((highest, earlier)) if term < highest && earlier.precedes(&call) => {
                let text =
                    tr!("{} Expected at least term {highest}, as {}.", env.describe(completion), env.place(&earlier));
                return violation(TERM_DECREASED, text, &[call, earlier]);
            }
            Some((highest, _)) if term <= highest => {}
            _ => self.highest_term = Some((term, call)),
        }
        Ok(())
    }

    fn check_progress(&self, leader: Option<NodeId>, completion: &Completion, call: Call, env: &Env) -> Checked {
        let (since, limit) = (env.faults.changed_at, env.config.failover_time);
        let (kind, limit) = if leader.is_some() { (NO_FAILOVER, limit) } else { (NO_LEADER, limit + limit) };
        if completion.operation.at < since + limit || has_impaired_node(env.world) {
            return Ok(());
        }
        let Some(majority) = connected_majority(env.world, call.node) else { return Ok(()) };
        if self.last_leader.is_some_and(|(leader, named)| named.at >= since && majority.contains(&leader)) {
            return Ok(());
        }
        violation(kind, describe_missing_leader(completion, &majority, env), &[call])
    }
}

impl Rule for OneLeader {
    fn on_completed(&mut self, completion: &Completion, call: Call, env: &Env) -> Checked {
        let Outcome::Ok(Reply::Leader { term, leader: name }) = &completion.outcome else { return Ok(()) };
        let (world, view) = (env.world, self.views.or_default(call.node));
        view.check_term(*term, completion, call, env)?;
        let leader = (0..world.placed() as u32)
            .map(NodeId)
            .filter(|id| world.node(*id).is_none_or(|node| is_under_test(node.kind)))
            .find(|id| name.as_deref() == Some(world.released_name(*id)));
        if let Some(name) = name {
            let Some(leader) = leader else {
                let text = tr!("{} Expected the ID of a node, or null, as the leader.", env.describe(completion));
                return violation(UNKNOWN_LEADER, text, &[call]);
            };
            view.last_leader = Some((leader, call));
            let key = term.to_string();
            match self.leaders.get(&key).and_then(|entry| Some((&entry.value, self.calls.get(entry.version as usize)?)))
            {
                Some((other, _)) if other == name => {}
                Some((other, first)) => {
                    let (earlier, later) = (env.place(first), env.place(&call));
                    let text = tr!(
                        "Term {term} has two leaders: a reply {earlier} named {other}, and a reply {later} named {name}."
                    );
                    return violation(TWO_LEADERS, text, &[call, *first]);
                }
                None => {
                    self.leaders.insert(Entry {
                        key: key.into(),
                        value: name.clone(),
                        version: self.calls.len() as u64,
                    });
                    self.calls.push(call);
                }
            }
        }
        if completion.operation.is_final {
            view.final_read = Some((leader, call));
        }
        view.check_progress(leader, completion, call, env)
    }

    fn on_finished(&mut self, env: &Env) -> Checked {
        let mut first_read = None;
        for (leader, call) in self.views.values().filter_map(|view| view.final_read) {
            let place = env.place(&call);
            let Some(name) = leader.map(|leader| env.world.name(leader)) else {
                return violation(
                    NO_LEADER,
                    tr!("The final read {place} named no leader. Expected one after recovery."),
                    &[call],
                );
            };
            let (other, first) = *first_read.get_or_insert((name, call));
            if other != name {
                let text = tr!(
                    "The final read {place} named {name} as the leader. Expected {other}, as {}.",
                    env.place(&first)
                );
                return violation(LEADERS_DISAGREE, text, &[call, first]);
            }
        }
        Ok(())
    }

    fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.leaders.add_memory_usage(usage);
        self.calls.add_memory_usage(usage);
        usage.add_exclusive(self.views.bytes());
    }
}
