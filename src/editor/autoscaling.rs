//! Attaches an autoscaler to a service or a group of workers.

use crate::common::calls::can_scale;
use crate::model::CallRole;
use crate::scenario::Tree;
use crate::scenario::schema::{self, Schema};

use super::design::{group_index, parse, text};
use super::path::{self, items};
use super::references::link_index;

/// The startup time of a scaled group that has none of its own.
const STARTUP_TIME: &str = "5s";

/// Returns the path of the group that an autoscaler scales, or `None` for any other component.
pub(super) fn scaled_group(tree: &Tree, autoscaler: &str) -> Option<String> {
    let groups = items(tree, "groups");
    let kind = path::text(&groups[group_index(tree, autoscaler)?], "kind");
    let is_scaled = |group: &Tree| {
        can_scale(kind, path::text(group, "kind")) && link_index(tree, autoscaler, path::text(group, "name")).is_some()
    };
    groups.iter().position(is_scaled).map(|index| format!("groups[{index}]"))
}

/// Makes an autoscaler scale this group instead of any other, from its current size upward.
pub(super) fn attach(tree: &mut Tree, autoscaler: &str, scaled: &str) {
    let path_of = |name| group_index(tree, name).map(|index| format!("groups[{index}]"));
    let (Some(own), Some(target)) = (path_of(autoscaler), path_of(scaled)) else { return };
    let previous = scaled_group(tree, autoscaler)
        .and_then(|group| link_index(tree, autoscaler, path::text(tree, &format!("{group}.name"))));
    let link = previous.unwrap_or_else(|| {
        path::push(tree, "links", parse("{}"));
        items(tree, "links").len() - 1
    });
    path::set(tree, &format!("links[{link}].between"), Tree::List(vec![text(autoscaler), text(scaled)]));

    let number = |tree: &Tree, path: &str| path::get(tree, path).and_then(|value| schema::read::<u32>(value).ok());
    let count = number(tree, &format!("{target}.count")).unwrap_or(1).max(1);
    path::set(tree, &format!("{own}.config.least"), count.to_tree());
    if number(tree, &format!("{own}.config.most")).is_some_and(|max| max <= count) {
        path::set(tree, &format!("{own}.config.most"), count.saturating_mul(2).to_tree());
    }
    if CallRole::of(path::text(tree, &format!("{target}.kind"))) == CallRole::Worker {
        path::set(tree, &format!("{own}.config.metric"), text("queue-depth"));
    }
    if path::get(tree, &format!("{target}.startup")).is_none() {
        path::set(tree, &format!("{target}.startup"), text(STARTUP_TIME));
    }
}
