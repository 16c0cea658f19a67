//! Checks what the components of the built-in scenarios declare against what they do.

use crate::i18n::set_catalog;
use crate::model::{Record, World, find_kind, untranslated_role};
use crate::sim::Time;
use crate::trace::is_retry_timer;

use super::{Run, builtin, builtins};

fn running_worlds() -> impl Iterator<Item = World> {
    builtins().map(|name| {
        let mut run = Run::new(builtin(name).unwrap().into(), 1).unwrap();
        run.run_until(Time(2_000_000), &mut Vec::<Record>::new());
        run.world
    })
}

#[test]
fn a_translation_changes_only_the_displayed_role() {
    let mut translated = 0;
    for world in running_worlds() {
        for (_, node) in world.nodes() {
            let english = node.appearance().role;
            set_catalog(Some(|text| Some(format!("译{text}"))));
            let role = untranslated_role(node);
            translated += usize::from(node.appearance().role != english);
            set_catalog(None);
            assert_eq!(role, english, "{} must be declared with `with_formatted_role`", node.kind);
        }
    }
    assert!(translated > 0);
}

/// A component that hosts a shared protocol, such as RPC, must declare that protocol's retry timers.
#[test]
fn components_agree_on_which_timers_retry() {
    assert!(is_retry_timer("retransmission timeout") && !is_retry_timer("election timeout"));
    for world in running_worlds() {
        for (_, node) in world.nodes() {
            let kind = find_kind(node.kind).unwrap();
            for timer in node.timers() {
                assert_eq!(kind.retries_on(timer.name), is_retry_timer(timer.name), "{}: {}", kind.name, timer.name);
            }
        }
    }
}
