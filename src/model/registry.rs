//! The lists of all component kinds and checks, assembled at compile time from the [`System`] of each folder.

use crate::check::GENERIC_CHECKS;
use crate::systems::SYSTEMS;

use super::state::StateView;
use super::{CheckKind, KindInfo, OperationStep, Preset, Record};

/// Everything that one system contributes. The page reads only lists that are derived from it at compile time, so a
/// download leaves out the parts that it does not use.
pub(crate) struct System {
    /// Each component with its ID, which fixes its position in [`KINDS`]. A link that adds a component replays by that
    /// position, so an ID never changes and a new component takes the next free one.
    pub components: &'static [(u16, KindInfo)],
    /// The checks that documents can name.
    pub checks: &'static [CheckKind],
    /// What the state view and the canvas show of its components.
    pub view: StateView,
    /// Its entries in the editor's palette, each with its position there.
    pub presets: &'static [(usize, Preset)],
    /// Finds the client operations in a run for `faultline cost`, if they are not plain key-value operations.
    #[cfg_attr(target_arch = "wasm32", allow(dead_code, reason = "only the command line measures costs"))]
    pub operation_step: Option<fn(&Record) -> Option<OperationStep>>,
}

impl System {
    pub const EMPTY: System =
        System { components: &[], checks: &[], view: StateView::NONE, presets: &[], operation_step: None };
}

/// Each system's view, indexed by [`KindInfo::system`].
pub(super) static VIEWS: [StateView; SYSTEMS.len()] = {
    let mut views = [StateView::NONE; SYSTEMS.len()];
    let mut system = 0;
    while system < SYSTEMS.len() {
        views[system] = SYSTEMS[system].view;
        system += 1;
    }
    views
};

/// Every component kind, ordered by ID. The palette uses the same order.
pub static KINDS: &[KindInfo] = &{
    let mut kinds = [SYSTEMS[0].components[0].1; TOTALS.0];
    let mut system = 0;
    while system < SYSTEMS.len() {
        let mut components = SYSTEMS[system].components;
        while let [(id, kind), rest @ ..] = components {
            let position = count_ids_below(*id);
            assert!(count_ids_below(*id + 1) == position + 1, "two components have the same ID");
            kinds[position] = *kind;
            kinds[position].system = system;
            components = rest;
        }
        system += 1;
    }
    kinds
};

/// Every check that a document can enable by name alone: each system's, then the generic ones.
pub static CHECKS: &[CheckKind] = &{
    let mut kinds = [GENERIC_CHECKS[0]; TOTALS.1 + GENERIC_CHECKS.len()];
    let mut unfilled = kinds.as_mut_slice();
    let mut system = 0;
    while system < SYSTEMS.len() {
        let checks = SYSTEMS[system].checks;
        let (next, rest) = unfilled.split_at_mut(checks.len());
        next.copy_from_slice(checks);
        unfilled = rest;
        system += 1;
    }
    unfilled.copy_from_slice(GENERIC_CHECKS);
    kinds
};

/// Looks up a component kind by its name in documents.
pub fn find_kind(name: &str) -> Option<&'static KindInfo> {
    KINDS.iter().find(|kind| kind.name == name)
}

/// The number of components and of checks over all systems.
const TOTALS: (usize, usize) = {
    let (mut components, mut checks, mut systems) = (0, 0, SYSTEMS);
    while let [system, rest @ ..] = systems {
        components += system.components.len();
        checks += system.checks.len();
        systems = rest;
    }
    (components, checks)
};

/// Counts the components whose ID is less than `limit`.
const fn count_ids_below(limit: u16) -> usize {
    let (mut count, mut systems) = (0, SYSTEMS);
    while let [system, rest @ ..] = systems {
        let mut components = system.components;
        while let [(id, _), rest @ ..] = components {
            count += (*id < limit) as usize;
            components = rest;
        }
        systems = rest;
    }
    count
}

pub(super) const fn total_len(mut lists: &[&[&str]]) -> usize {
    let mut total = 0;
    while let [list, rest @ ..] = lists {
        total += list.len();
        lists = rest;
    }
    total
}

/// Concatenates `lists` without repeats. Returns a buffer of [`total_len`] entries and the number in use.
pub(super) const fn concat_unique<const N: usize>(mut lists: &[&[&'static str]]) -> ([&'static str; N], usize) {
    let (mut names, mut len) = ([""; N], 0);
    while let [list, rest @ ..] = lists {
        let mut list = *list;
        while let [name, rest @ ..] = list {
            let mut position = 0;
            while position < len && !names[position].eq_ignore_ascii_case(name) {
                position += 1;
            }
            if position == len {
                names[len] = name;
                len += 1;
            }
            list = rest;
        }
        lists = rest;
    }
    (names, len)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A gap would let a later component slip in before this one and shift its position.
    #[test]
    fn component_ids_have_no_gaps() {
        let components = SYSTEMS.iter().flat_map(|system| system.components);
        for (id, kind) in components.filter(|(_, kind)| kind.name != "echo") {
            let position = count_ids_below(*id);
            assert_eq!(usize::from(*id), position, "give the component {:?} the next free ID, {position}", kind.name);
        }
    }

    #[test]
    fn unique_keeps_the_first_occurrence_of_each_name() {
        let (names, len) = concat_unique::<5>(&[&["a", "b"], &[], &["b", "c", "a"]]);
        assert_eq!(names[..len], ["a", "b", "c"]);
    }
}
