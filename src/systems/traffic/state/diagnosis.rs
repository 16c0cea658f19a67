//! Names the resources that have run out in an architecture, and the threads that wait for them.

use crate::model::state::{Diagnosis, SATURATION_THRESHOLD, Scope, format_percent};
use crate::model::{CallRole, Node};
use crate::sim::{SortedMap, Status};

use super::super::dependencies::Dependencies;
use super::super::wiring::dependencies_of;
use super::utilization::group_loads;

pub fn diagnose(scope: &Scope) -> Diagnosis {
    let world = scope.world;
    let nodes = |group: usize| world.members(group).iter().filter_map(|id| world.node(*id));
    let mut diagnosis = Diagnosis::default();
    for group in scope.groups() {
        let (name, count) = (world.group_name(group as u32), nodes(group).count());
        let starting = nodes(group).filter(|node| node.status == Status::Starting).count();
        let down = nodes(group).filter(|node| node.status != Status::Up).count() - starting;
        if down > 0 {
            diagnosis.exhausted.push(tr!("{name} had {down} of {count} nodes down."));
        }
        if starting > 0 {
            diagnosis.exhausted.push(tr!("{name} had {starting} of {count} nodes still starting."));
        }
    }
    for load in group_loads(scope).iter().filter(|load| load.total() >= SATURATION_THRESHOLD) {
        let (group, name) = (load.template as usize, world.group_name(load.template));
        let running = || nodes(group).filter(|node| node.status == Status::Up);
        let slots: u32 = running().map(|node| node.machine.cores).sum();
        let (used, queued) = (format_percent(load.total()), running().map(Node::queue_len).sum::<usize>());
        diagnosis.exhausted.push(match CallRole::of(world.templates()[group].kind) {
            CallRole::Database => tr!("{name} used {used} of its {slots} query slots, with {queued} requests queued."),
            _ => tr!("{name} used {used} of its {slots} threads, with {queued} requests queued."),
        });
    }
    for group in scope.groups() {
        let mut waiting: SortedMap<u32, usize> = SortedMap::new();
        for callee in nodes(group).filter_map(dependencies_of).flat_map(Dependencies::awaited_groups) {
            *waiting.or_default(callee) += 1;
        }
        let slots: u32 = nodes(group).map(|node| node.machine.cores).sum();
        let most = waiting.iter().max_by_key(|(_, count)| **count);
        // A few calls are always in flight.
        if let Some((callee, count)) = most.filter(|(_, count)| 2 * **count >= slots.max(2) as usize) {
            let (name, callee) = (world.group_name(group as u32), world.group_name(*callee));
            diagnosis.waiting.push(tr!("{count} requests in {name} were waiting for {callee}."));
        }
    }
    diagnosis
}
