//! The circuit breakers that the editor puts on lookups in a cache.

use crate::common::part_defaults::LOOKUP_BREAKER;
use crate::model::CallRole;
use crate::scenario::Tree;
use crate::scenario::schema::Schema;

use super::design::{add_call, is_call, kind_of};
use super::path::{self, items};
use super::references::{link_ends, link_index};

/// The indices of the links whose breakers the editor has set, and may remove again. All others are the user's.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct DefaultBreakers(Vec<usize>);

fn breaker_path(link: usize) -> String {
    format!("links[{link}].call.breaker")
}

fn is_cache_aside(tree: &Tree, name: &str) -> bool {
    let has_backend = items(tree, "links").iter().any(|link| is_call(link) && link_ends(link).0 == name);
    !has_backend && kind_of(tree, name).is_some_and(|kind| kind.call_role == CallRole::Cache)
}

impl DefaultBreakers {
    /// Adds an arrow. A cache that gets a backend loses its breakers, because the backend's failures would block hits too.
    pub fn add_call(&mut self, tree: &mut Tree, from: &str, to: &str) {
        for link in std::mem::take(&mut self.0) {
            if link_ends(&items(tree, "links")[link]).1 == from {
                path::remove(tree, &breaker_path(link));
            } else {
                self.0.push(link);
            }
        }
        add_call(tree, from, to);
        if kind_of(tree, from).is_some_and(|kind| kind.call_role.has_call_settings())
            && is_cache_aside(tree, to)
            && let Some(link) = link_index(tree, from, to)
        {
            path::set(tree, &breaker_path(link), LOOKUP_BREAKER.to_tree());
            self.0.push(link);
        }
    }

    /// Returns those that an edit has left as they were.
    pub fn after_edit(&self, before: &Tree, after: &Tree) -> DefaultBreakers {
        let links = items(before, "links");
        let mut kept = Vec::new();
        for &old in &self.0 {
            let (from, to) = link_ends(&links[old]);
            let new = match link_index(after, from, to) {
                Some(new) => new,
                // One of its ends has been renamed.
                None if links.len() == items(after, "links").len() => old,
                None => continue,
            };
            if path::get(before, &breaker_path(old)) == path::get(after, &breaker_path(new)) {
                kept.push(new);
            }
        }
        DefaultBreakers(kept)
    }
}
