//! The utilization of each group in an architecture, and its bottleneck.

use crate::model::state::{Bar, Hue, Label, Panel, Rank, Scope, Widget, format_percent, ratio};
use crate::model::{Node, RecordKind};
use crate::sim::{Micros, NodeId, SortedMap, Status};
use crate::systems::queue::Queue;

const WINDOW: Micros = Micros::secs(3);
/// From this utilization on, a group limits throughput.
pub const SATURATION_THRESHOLD: f32 = 0.85;

/// The use of a group's threads or connections, as fractions of those that are up.
struct GroupLoad {
    template: u32,
    working: f32,
    /// Waiting for a dependency.
    blocked: f32,
}

impl GroupLoad {
    fn total(&self) -> f32 {
        (self.working + self.blocked).min(1.0)
    }
}

fn group_loads(scope: &Scope) -> Vec<GroupLoad> {
    let (from, now) = (scope.known_since(WINDOW), scope.now());
    let mut times = SortedMap::<NodeId, (u64, u64)>::new();
    for record in scope.records(WINDOW) {
        let in_window = |micros: u64| micros.min(record.at.since(from).0);
        match record.what {
            RecordKind::Served { took: elapsed, .. } => times.or_default(record.node).0 += in_window(elapsed.0),
            RecordKind::Measure { name: "blocked time", value } => times.or_default(record.node).1 += in_window(value),
            _ => {}
        }
    }
    let load = |template: usize| {
        let members = scope.world.members(template).iter().filter_map(|id| Some((*id, scope.world.node(*id)?)));
        let (mut working, mut blocked, mut capacity) = (0, 0, 0);
        for (id, node) in members.filter(|(_, node)| node.status == Status::Up) {
            let (served, waited) = times.get(&id).copied().unwrap_or_default();
            let in_service = node.serving().filter_map(|job| job.started).map(|since| now.since(since.max(from)).0);
            working += served + in_service.sum::<u64>();
            blocked +=
                waited + super::super::blocked_since(node).map(|since| now.since(since.max(from)).0).sum::<u64>();
            capacity += now.since(from).0 * u64::from(node.machine.cores);
        }
        GroupLoad { template: template as u32, working: ratio(working, capacity), blocked: ratio(blocked, capacity) }
    };
    let templates = scope.world.templates();
    let does_work = |index: &usize| {
        !scope.world.members(*index).is_empty() && templates[*index].machine.service.median() > Micros::ZERO
    };
    (0..templates.len()).filter(does_work).map(load).collect()
}

/// A slow dependency also fills its callers, so among saturated groups the one that is busy with its own work wins.
fn busiest(loads: &[GroupLoad]) -> Option<&GroupLoad> {
    let score = |load: &GroupLoad| if load.total() >= SATURATION_THRESHOLD { 1.0 + load.working } else { load.total() };
    loads.iter().filter(|load| load.total() > 0.0).max_by(|a, b| score(a).total_cmp(&score(b)))
}

/// Returns the template and utilization of the group that limits throughput, or would be the first to.
pub fn bottleneck(scope: &Scope) -> Option<(u32, f32)> {
    busiest(&group_loads(scope)).map(|load| (load.template, load.total()))
}

pub fn panel(scope: &Scope) -> Panel {
    let loads = group_loads(scope);
    let name = |load: &GroupLoad| &*scope.world.templates()[load.template as usize].name;
    let bar = |load: &GroupLoad| {
        let members = scope.world.members(load.template as usize);
        let nodes = || members.iter().filter_map(|id| scope.world.node(*id));
        let running =
            members.iter().copied().find(|id| scope.world.node(*id).is_some_and(|node| node.status == Status::Up));
        let label =
            Label { node: running.or(members.first().copied()), down: running.is_none(), ..Label::new(name(load)) };
        let is_blocked = load.total() >= SATURATION_THRESHOLD && load.blocked > load.working;
        let label = match nodes().filter(|node| node.status != Status::Up).count() {
            0 if is_blocked => label.note("blocked", Hue::Caution),
            0 => label,
            down => label.note(tr!("{down} down"), Hue::Bad),
        };
        let hue = if is_blocked { Hue::Caution } else { Hue::Series(0).bad_if(load.total() >= SATURATION_THRESHOLD) };
        let backlog = |node: &Node| node.component::<Queue>().and_then(|(queue, ..)| queue).map_or(0, Queue::backlog);
        let queue = vec![hue; nodes().map(|node| node.waiting() + backlog(node)).sum()];
        Bar { queue: Some(queue), ..Bar::new(label, load.total(), hue, format_percent(load.total())) }
    };
    let note = busiest(&loads).map_or(String::new(), |load| match load.total() >= SATURATION_THRESHOLD {
        true => tr!("Bottleneck: {}", name(load)),
        false => tr!("Next bottleneck: {}", name(load)),
    });
    Panel::new(Rank::Overview, "Queues and utilization", note, Widget::Bars(loads.iter().map(bar).collect()))
}
