//! No setting is silently ignored.

use std::collections::BTreeSet;

use serde_json::{Value as Json, json};

use crate::common::request::Message as Request;
use crate::editor::palette::PALETTE;
use crate::length::sample;
use crate::model::{Message, Record, RecordKind, find_kind};
use crate::scenario::{SimAction, Sink};
use crate::sim::{Digest, Field, Time};

use super::design::{Design, LOAD_START, Style};
use super::faults::{action, play, random_faults};
use super::values::{candidates, pick};

const END: Time = Time(7_000_000);

/// A hash of what a user can observe under load: the requests, responses, jobs and metrics, with their times.
#[derive(Default)]
struct Behavior(Digest);

impl Sink for Behavior {
    fn take(&mut self, record: Record) {
        use std::hash::Hash;
        match &record.what {
            _ if record.at < LOAD_START => {}
            RecordKind::Sent { message: Message::Request(Request::Weight { .. }), .. } => {}
            // A ring is built, and measured, with the first message after a change.
            RecordKind::Measure { name, .. } if *name == "ring share" || name.starts_with("keys moved") => {}
            RecordKind::Measure { name, value } => (record.at, record.node, name, value).hash(&mut self.0),
            RecordKind::Sent { to, message: message @ (Message::Request(_) | Message::Queue(_)), .. } => {
                (record.at, record.node, to, message).hash(&mut self.0);
            }
            _ => {}
        }
    }
}

fn behavior(design: &Design, mut actions: Vec<(Time, SimAction)>) -> Digest {
    let mut observed = Behavior::default();
    actions.sort_by_key(|(at, _)| *at);
    play(&mut design.start(), &actions, END, &mut observed);
    observed.0
}

/// Returns faults other than random loss, which an extra message such as a weight announcement would shift.
fn faults(design: &mut Design) -> Vec<(Time, SimAction)> {
    let mut faults = random_faults(&design.start(), END, &mut design.rng);
    faults.retain(|(_, fault)| !matches!(fault, SimAction::Link { .. }));
    faults
}

fn set(design: &Design, group: usize, field: &Field, value: &Json) -> SimAction {
    action(&json!({ "set": { "node": design.name(group), "field": field.name, "value": value } }))
}

/// Returns each setting that can change during a run, with its group.
fn settings(design: &Design) -> Vec<(usize, &'static Field, Vec<Json>)> {
    let of_group = |group| {
        let kind = find_kind(design.kind(group)).expect("the kind exists");
        kind.fields().iter().map(move |field| (group, field, candidates(kind.component, field)))
    };
    (0..design.groups.len()).flat_map(of_group).filter(|(.., values)| !values.is_empty()).collect()
}

#[test]
fn every_setting_takes_effect_when_it_changes_under_load() {
    let kinds = PALETTE.iter().map(|preset| preset.kind).filter_map(find_kind);
    let changeable = |kind: &'static crate::model::KindInfo| {
        let fields = kind.fields().iter().filter(|field| !candidates(kind.component, field).is_empty());
        fields.map(|field| (kind.component, field.name))
    };
    let mut unproven: BTreeSet<_> = sample(kinds.flat_map(changeable), 1, 5).collect();
    // An announcement matters only to a balancer that is still waiting for it.
    unproven.remove(&("server", "announce"));
    let change_at = Time(2_500_000);
    for seed in 0..3_000 {
        let mut design = Design::generate(seed, Style::Wild);
        let faults = faults(&mut design);
        for (group, field, values) in settings(&design) {
            let key = (find_kind(design.kind(group)).expect("the kind exists").component, field.name);
            if !unproven.contains(&key) {
                continue;
            }
            let [first, second] = [&values[0], &values[values.len() - 1]].map(|value| {
                behavior(&design, [vec![(change_at, set(&design, group, field, value))], faults.clone()].concat())
            });
            if first != second {
                unproven.remove(&key);
            }
        }
        if unproven.is_empty() {
            return;
        }
    }
    panic!("no run shows an effect of {unproven:?}");
}

pub fn a_change_before_the_load_equals_the_same_value_from_the_start(seeds: u64) {
    for seed in 0..seeds {
        let mut design = Design::generate(seed, Style::Wild);
        // An autoscaler's new servers get the group's initial settings, and timers that run before the load would have
        // another phase.
        let is_comparable = |(group, field, _): &(usize, &Field, _)| {
            let is_scaled = design.is_scaled(*group) || design.kind(*group) == "autoscaler";
            let has_backend = design.links.iter().any(|link| link["between"][0] == design.name(*group));
            !is_scaled
                && (has_backend || !matches!(field.name, "fanout" | "parts"))
                && !matches!(
                    field.name,
                    "poll"
                        | "poll_timeout"
                        | "patience"
                        | "failover_time"
                        | "max_connections"
                        | "health_check_interval"
                )
        };
        let comparable: Vec<_> = settings(&design).into_iter().filter(is_comparable).collect();
        let (group, field, values) = pick(&mut design.rng, &comparable);
        let (value, faults) = (pick(&mut design.rng, &values), faults(&mut design));
        let change = (Time(500_000), set(&design, group, field, &value));
        let actions = [vec![change], faults].concat();
        let changed = behavior(&design, actions.clone());
        design.configure(group, json!({ field.name: value }));
        assert_eq!(changed, behavior(&design, actions), "{}.{}; {design}", design.name(group), field.name);
    }
}

pub fn a_setting_that_gets_a_warning_has_no_effect(seeds: u64) {
    let (mut checked, mut false_warnings) = (0, Vec::new());
    for seed in 0..seeds {
        let mut design = Design::generate(seed, Style::Wild);
        let (faults, warnings) = (faults(&mut design), design.document().warnings());
        let expected = behavior(&design, faults.clone());
        // A tied request without a hedge has nothing to cancel, but its server still reports that it has begun.
        // A maximum below the minimum is raised to it, which is not the same as the default.
        for (group, field, _) in
            settings(&design).into_iter().filter(|(_, field, _)| !matches!(field.name, "tied" | "most"))
        {
            if warnings.iter().any(|warning| warning.at == format!("groups[{group}].config.{}", field.name)) {
                let config = design.groups[group]["config"].as_object_mut().expect("the setting is given");
                let value = config.remove(field.name).expect("the setting is given");
                // A protection that has no effect is no protection, which is not the default.
                if field.name == "protection" {
                    config.insert(field.name.to_owned(), json!("none"));
                }
                if behavior(&design, faults.clone()) != expected {
                    false_warnings.push(format!("{}.{} = {value}; {design}", design.name(group), field.name));
                }
                design.configure(group, json!({ field.name: value }));
                checked += 1;
            }
        }
    }
    assert!(false_warnings.is_empty(), "these settings have an effect:\n{}", false_warnings.join("\n"));
    assert!(checked > 50, "{checked}");
}

pub fn a_well_formed_design_has_no_idle_component(seeds: u64) {
    for seed in 0..seeds {
        let design = Design::generate(seed, Style::Tight);
        let warnings = design.document().warnings();
        let idle: Vec<_> = warnings.iter().filter(|warning| warning.at.ends_with(']')).collect();
        assert!(idle.is_empty(), "{idle:?}; {design}");
    }
}
