//! The groups that have a button on the canvas that adds a node.

use crate::model::{Family, find_kind};
use crate::scenario::{Group, SimAction};
use crate::sim::{CompactSort, Naming};
use crate::timeline::Timeline;

/// More buttons would crowd the canvas. Any other group grows from the actions of its nodes.
const MAX_OPENINGS: usize = 3;

/// Returns the templates of the largest groups that can grow. Clients are left out, and so are single nodes if any
/// group has several.
pub fn growing_groups(timeline: &Timeline) -> Vec<u32> {
    // The sizes are those of the scenario, which a lesson step may have reduced.
    let (document, run) = (timeline.document(), timeline.run());
    let can_grow = |group: &Group| {
        find_kind(&group.kind).is_some_and(|kind| {
            let is_client = kind.family == Family::People || kind.is_test_harness;
            !is_client && kind.why_fixed_size.is_none() && kind.naming != Naming::Singleton && group.count > 0
        })
    };
    let mut groups: Vec<(u32, &Group)> = Vec::new();
    for group in document.groups.iter().filter(|group| can_grow(group)) {
        groups.extend(run.world.find_template(&group.name).map(|template| (template.raw(), group)));
    }
    // Of equal groups, the later is nearer to where the work is done.
    groups.compact_sort_by_key(|(template, group)| (u32::MAX - group.count, u32::MAX - template));
    let several = groups.iter().filter(|(_, group)| group.count > 1).count();
    groups.truncate(several.clamp(1, MAX_OPENINGS));
    groups.retain(|(_, group)| {
        SimAction::Add { what: group.name.clone(), name: None }.check(run.document(), &run.world).is_ok()
    });
    groups.into_iter().map(|(template, _)| template).collect()
}
