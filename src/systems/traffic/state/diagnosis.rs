//! Names the resources that have run out in an architecture, and the threads that wait for them.

use crate::model::state::{Diagnosis, Gauge, SATURATION_THRESHOLD, Scope, format_percent};
use crate::model::{CallRole, Node, World};
use crate::sim::Status;

use super::super::dependencies::Dependencies;
use super::super::wiring::dependencies_of;
use super::utilization::{GroupLoad, group_loads};

pub fn diagnose(scope: &Scope) -> Diagnosis {
    let world = scope.world;
    let mut resources: Vec<Gauge> = scope.groups().map(|group| running_nodes(world, group as u32)).collect();
    resources.extend(group_loads(scope).iter().map(|load| utilization(world, load)));
    Diagnosis { resources, waiting: scope.groups().flat_map(|group| waiting_requests(world, group as u32)).collect() }
}

fn nodes(world: &World, group: u32) -> impl Iterator<Item = &Node> {
    world.members(group as usize).iter().filter_map(|id| world.node(*id))
}

fn running_nodes(world: &World, group: u32) -> Gauge {
    let (name, count) = (world.group_name(group), nodes(world, group).count());
    let [up, starting] =
        [Status::Up, Status::Starting].map(|status| nodes(world, group).filter(|node| node.status == status).count());
    let finding = match count - up - starting {
        0 if starting == 0 => None,
        0 => Some(tr!("{name} had {starting} of {count} nodes still starting.")),
        down => Some(tr!("{name} had {down} of {count} nodes down.")),
    };
    Gauge { title: tr!("Running nodes of {name}"), unit: "", value: up as f64, dips: true, finding }
}

fn utilization(world: &World, load: &GroupLoad) -> Gauge {
    let name = world.group_name(load.template);
    let running = || nodes(world, load.template).filter(|node| node.status == Status::Up);
    let slots: u32 = running().map(|node| node.machine.cores).sum();
    let (used, queued) = (format_percent(load.total()), running().map(Node::queue_len).sum::<usize>());
    let finding = match CallRole::of(world.templates()[load.template as usize].kind) {
        _ if load.total() < SATURATION_THRESHOLD => None,
        CallRole::Database => {
            Some(tr!("{name} used {used} of its {slots} query slots, with {queued} requests queued."))
        }
        _ => Some(tr!("{name} used {used} of its {slots} threads, with {queued} requests queued.")),
    };
    let value = 100.0 * f64::from(load.total());
    Gauge { title: tr!("Utilization of {name}"), unit: " %", value, dips: false, finding }
}

/// Returns a gauge for each callee of a group.
fn waiting_requests(world: &World, group: u32) -> impl Iterator<Item = Gauge> {
    let awaited: Vec<u32> =
        nodes(world, group).filter_map(dependencies_of).flat_map(Dependencies::awaited_groups).collect();
    let slots: u32 = nodes(world, group).map(|node| node.machine.cores).sum();
    world.templates()[group as usize].calls.iter().map(move |(callee, _)| {
        let count = awaited.iter().filter(|awaited| *awaited == callee).count();
        let (name, callee) = (world.group_name(group), world.group_name(*callee));
        // A few calls are always in flight.
        let is_many = 2 * count >= slots.max(2) as usize;
        let finding = is_many.then(|| tr!("{count} requests in {name} were waiting for {callee}."));
        let title = tr!("Requests in {name} waiting for {callee}");
        Gauge { title, unit: "", value: count as f64, dips: false, finding }
    })
}
