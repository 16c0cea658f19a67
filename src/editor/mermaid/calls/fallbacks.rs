//! Fits the fallbacks of a flowchart to the calls that can have one.

use crate::editor::mermaid::arrows::Mode;

use super::{Arrow, Design, Kind, MAX_EDGES};

/// Replaces each arrow from a main callee to its fallback with one from each caller of the main callee.
pub fn start_at_callers(arrows: &mut Vec<Arrow>) {
    let starts_at_main = |arrow: &Arrow| arrow.main == Some(arrow.from);
    for index in 0..arrows.len() {
        let arrow = arrows[index].clone();
        if !starts_at_main(&arrow) {
            continue;
        }
        let is_caller = |other: &&Arrow| other.to == arrow.from && other.from != arrow.to && !starts_at_main(other);
        let incoming = arrows.iter().filter(is_caller);
        let mut moved = Vec::from_iter(incoming.map(|other| Arrow { from: other.from, ..arrow.clone() }));
        arrows[index] = moved.pop().unwrap_or(arrow);
        arrows.extend(moved);
        arrows.truncate(MAX_EDGES);
    }
}

impl Design {
    /// Returns whether a group is a cache whose callers load its misses.
    pub fn is_cache_aside(&self, group: usize) -> bool {
        self.kind(group) == Kind::Cache && self.is_leaf(group)
    }

    /// Keeps the main callee only of the calls that the simulator can make in its place.
    pub(super) fn settle_fallbacks(&mut self) {
        for index in 0..self.calls.len() {
            if !self.can_stand_in(&self.calls[index]) {
                self.calls[index].main = None;
            }
        }
    }

    fn can_stand_in(&self, fallback: &Arrow) -> bool {
        if !self.kind(fallback.from).has_call_settings() || self.is_cache_aside(fallback.to) {
            return false;
        }
        let mut call = fallback;
        // A chain that is longer than the number of calls is a cycle.
        for _ in &self.calls {
            let is_main = |other: &&Arrow| Some(other.to) == call.main;
            let Some(main) = self.calls_of(call.from).find(is_main) else { return call.to != fallback.to };
            if main.mode == Mode::Asynchronous && self.kind(main.to) != Kind::Queue {
                return false;
            }
            call = main;
        }
        false
    }
}
