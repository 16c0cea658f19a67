//! Estimates the cost of replaying a link up to its cursor, before the run is built.

use crate::model::find_kind;
use crate::scenario::{Document, SimAction};
use crate::sim::{Time, Value};
use crate::timeline::TimedAction;

/// The assumed replay speed, in events per wall-clock second, of a browser on a slow machine.
pub const REPLAY_EVENTS_PER_SECOND: u64 = 300_000;
/// The maximum number of events that a link may replay before the page shows it, which takes about a minute.
pub const MAX_REPLAY_EVENTS: u64 = 60 * REPLAY_EVENTS_PER_SECOND;

/// The events per simulated second of an idle component, such as timers and heartbeats.
const IDLE_EVENTS_PER_SECOND: f64 = 10.0;
/// The events that one request causes on its way through the system.
const EVENTS_PER_REQUEST: f64 = 20.0;

/// Estimates the number of events up to `at` from the number of nodes and their rate settings. The result is accurate
/// within a small factor, which is enough to distinguish seconds from hours.
pub fn estimate_steps(document: &Document, at: Time) -> u64 {
    let mut rate = 0.0;
    for group in &document.groups {
        let mut request_rate = 0.0;
        let kind = find_kind(&group.kind);
        let fields = kind.map_or(&[][..], |kind| kind.fields());
        let source = kind.and_then(|kind| kind.load_source);
        let is_ignored = |name| source.is_some_and(|source| (source.ignores_rate)(&group.config, name));
        for field in fields.iter().filter(|field| field.is_rate() && !is_ignored(field.name)) {
            let steps = document.load.iter().filter(|load| load.group == group.name && load.field == field.name);
            let steps = steps.flat_map(|load| &load.steps).map(|step| as_number(&step.value));
            let initial = group.config.get(field.name).map_or_else(|| as_number(&(field.default)()), as_number);
            request_rate += steps.fold(initial, f64::max);
        }
        rate += f64::from(group.count) * (IDLE_EVENTS_PER_SECOND + EVENTS_PER_REQUEST * request_rate);
    }
    // A fault plan scans all nodes for each fault.
    let nodes: f64 = document.groups.iter().map(|group| f64::from(group.count)).sum();
    for plan in &document.plans {
        rate += 1e6 / plan.every.0.max(1) as f64 * (2.0 + nodes / 50.0);
    }
    let added = document
        .cues
        .iter()
        .flat_map(|trigger| &trigger.then)
        .filter(|action| matches!(action, SimAction::Add { .. }))
        .count();
    rate += IDLE_EVENTS_PER_SECOND * added as f64;
    // `as` saturates and converts NaN to zero.
    (rate * at.seconds()) as u64
}

/// Estimates the additional events of the nodes that `actions` add before `at`.
pub(super) fn estimate_added_steps(actions: &[TimedAction], at: Time) -> u64 {
    let added = actions.iter().filter(|timed| matches!(timed.act, SimAction::Add { .. }) && timed.at < at);
    added.map(|timed| (IDLE_EVENTS_PER_SECOND * Time(at.since(timed.at).0).seconds()) as u64).sum()
}

fn as_number(value: &Value) -> f64 {
    if let Value::Number(number) = value { *number } else { 0.0 }
}
