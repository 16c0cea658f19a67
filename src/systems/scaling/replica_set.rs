//! Scales a service or a group of workers on utilization or queue depth, with the [HPA's algorithm](super::hpa).
//!
//! Like a cluster's control plane, it reads metrics and edits the service's endpoints out of band, so it needs no load
//! balancer. A new replica gets requests once it has started. A surplus one gets no more, and is terminated when it is
//! idle. A replica that is down is not replaced, and none starts in a zone that is lost.

use crate::common::calls::has_call;
use crate::model::{CallRole, ComponentKind, Node};
use crate::sim::{CompactSort, Context, Micros, NodeId, Rotation, SortedMap, Status, Time, Unhashed, ZoneSet};
use crate::systems::log::topic;
use crate::systems::queue::{Consumer, Queue};
use crate::systems::traffic::{awaits_responses, is_server};

use super::autoscaler::{Autoscaler, ScalingMetric};
use super::hpa::{Demand, Stabilizer};

/// The interval between samples of utilization. A decision uses their mean.
pub const SAMPLE_INTERVAL: Micros = Micros::ms(100);
/// How long a surplus replica waits for requests that are already in flight to it.
const MIN_DRAIN_TIME: Micros = Micros::secs(1);
/// The time after which a surplus replica is terminated even if it is busy.
const MAX_DRAIN_TIME: Micros = Micros::secs(30);

/// Returns whether a kind can be scaled on utilization or queue depth.
pub(crate) fn is_workload(kind: &str) -> bool {
    is_server(kind) || kind == Consumer::KIND
}

/// The sums of a replica's samples, in threads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Usage {
    busy: u64,
    capacity: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ReplicaSet {
    usage: SortedMap<NodeId, Usage>,
    decided_at: Option<Time>,
    stabilizer: Stabilizer,
    /// The zones in which a server has crashed and none runs. One stays lost after its replicas have been removed.
    lost_zones: Unhashed<ZoneSet>,
    /// When each surplus replica left the rotation.
    pub draining: SortedMap<NodeId, Time>,
    /// The metric per replica at the last decision, in percent or in jobs.
    pub reading: u32,
}

impl ReplicaSet {
    /// Takes a sample, and scales if a decision is due. Returns the number of replicas launched.
    pub fn sample(&mut self, cx: &mut Context<Autoscaler>, group: u32) -> u32 {
        let mut replicas = members(cx, group);
        replicas.retain(|node| node.rotation != Rotation::Withdrawn);
        for node in replicas.iter().filter(|node| node.status == Status::Up) {
            let usage = self.usage.or_default(node.id);
            usage.busy += u64::from((node.occupancy().busy() + node.blocked).min(node.machine.cores));
            usage.capacity += u64::from(node.machine.cores);
        }
        let config = cx.config();
        let count = replicas.len() as u32;
        let recommended = match self.decided_at {
            None => count,
            Some(at) if cx.now() < at + config.every => return 0,
            Some(_) => self.measure(cx, &replicas).recommendation(config.tolerance),
        };
        self.decided_at = Some(cx.now());
        self.usage.clear();
        let desired = self.stabilizer.next_count(count, recommended, config.stabilization, cx.now());
        let lost = self.update_lost_zones(cx);
        let zones = &cx.templates()[group as usize].zones;
        let has_room = zones.is_empty() || zones.iter().any(|zone| !lost.contains(*zone));
        let desired = desired.min(config.most).max(config.least).min(if has_room { u32::MAX } else { count });
        if desired != count {
            cx.measure(if desired > count { "scaled out" } else { "scaled in" }, 1);
            cx.note(tr!("scales from {count} to {desired} replicas"));
        }
        // Replicas that serve nothing go first, and then the newest.
        replicas.compact_sort_by_key(|node| (node.status != Status::Up, node.id));
        replicas.iter().skip(desired as usize).for_each(|node| cx.withdraw(node.id));
        (count..desired).for_each(|_| cx.spawn_unready(group, lost));
        desired.saturating_sub(count)
    }

    fn update_lost_zones(&mut self, cx: &Context<Autoscaler>) -> ZoneSet {
        for (status, is_lost) in [(Status::Crashed, true), (Status::Up, false)] {
            let servers =
                cx.inspect_all().filter(|node| node.status == status && CallRole::of(node.kind) != CallRole::Clients);
            servers.filter_map(|node| node.zone).for_each(|zone| self.lost_zones.0.set(zone, is_lost));
        }
        self.lost_zones.0
    }

    /// Returns the surplus replicas that can be terminated now.
    pub fn drained(&mut self, cx: &Context<Autoscaler>, group: u32) -> Vec<NodeId> {
        let previous = std::mem::take(&mut self.draining);
        let mut drained = Vec::new();
        for node in members(cx, group).into_iter().filter(|node| node.rotation == Rotation::Withdrawn) {
            let since = previous.get(&node.id).copied().unwrap_or(cx.now());
            let is_busy = node.queue_len() > 0 || node.serving().next().is_some() || awaits_responses(node);
            if cx.config().drain && cx.now() < since + if is_busy { MAX_DRAIN_TIME } else { MIN_DRAIN_TIME } {
                self.draining.insert(node.id, since);
            } else {
                drained.push(node.id);
            }
        }
        drained
    }

    fn measure(&mut self, cx: &Context<Autoscaler>, replicas: &[&Node]) -> Demand {
        let config = cx.config();
        let running = || replicas.iter().filter(|node| node.status == Status::Up);
        let (total, measured, target) = if config.metric == ScalingMetric::Utilization {
            let usages = running().filter_map(|node| self.usage.get(&node.id));
            let percentages = usages.map(|usage| 100.0 * usage.busy as f64 / usage.capacity.max(1) as f64);
            (percentages.sum(), running().count(), config.target_utilization)
        } else if let Some(first) = running().next() {
            let queued: usize = running().map(|node| node.queue_len()).sum();
            ((queued as u64 + source_backlog(cx, first)) as f64, replicas.len(), config.target_queue_depth)
        } else {
            (0.0, 0, config.target_queue_depth)
        };
        self.reading = (total / measured.max(1) as f64).round() as u32;
        Demand { load: total / f64::from(target), measured: measured as u32, replicas: replicas.len() as u32 }
    }
}

fn members<'a>(cx: &Context<'a, Autoscaler>, group: u32) -> Vec<&'a Node> {
    cx.peers().iter().filter(|peer| peer.template == group).filter_map(|peer| cx.inspect(peer.id)).collect()
}

/// Returns the jobs that wait for a worker's group in queues and logs.
fn source_backlog(cx: &Context<Autoscaler>, worker: &Node) -> u64 {
    let neighbors = worker.links.iter().filter_map(|link| cx.inspect(link.to));
    let is_source =
        |node: &&Node| worker.kind == Consumer::KIND && !has_call(cx.templates(), worker.template, node.template);
    let sources: Vec<&Node> = neighbors.filter(is_source).collect();
    let queued: usize = sources.iter().filter_map(|node| node.component::<Queue>()?.0).map(Queue::backlog).sum();
    queued as u64 + topic::backlog(&sources, worker.template)
}
