//! The breakpoint form: its choices, and the condition that a filled-in form describes.

use crate::model::names::Vocabulary;
use crate::model::{Event, World};
use crate::player::action::{BreakpointDraft, BreakpointKind};
use crate::scenario::STATES;
use crate::sim::{CompactSort, PlainNumber, SortedMap, Time, format_time, read_number};
use crate::timeline::{BreakCondition, Timeline};
use crate::trace::{KIND_NAMES, Stat, kind_name};

use super::metrics::{stat_name, unit_and_divisor};

/// The statistics that a metric breakpoint can test, over a half-second window.
const STATS: [Stat; 6] = [Stat::Rate, Stat::Mean, Stat::P50, Stat::P90, Stat::P99, Stat::Max];

/// The choices in the breakpoint form.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct BreakpointChoices {
    /// The choices for [`BreakpointDraft::what`], by their standard names. A draft may also use the released names.
    pub what: Vec<String>,
    /// The names of groups and nodes.
    pub places: Vec<String>,
    /// The statistics of a metric.
    pub stats: Vec<&'static str>,
    /// The unit of [`BreakpointDraft::figure`].
    pub unit: &'static str,
}

/// Returns the form's choices for a draft at the cursor.
pub fn choices(timeline: &Timeline, draft: &BreakpointDraft) -> BreakpointChoices {
    let run = timeline.run();
    let groups = run.groups().filter_map(|(template, group)| {
        let shown = run.world.group_name(template.raw());
        // A group's only node may have the group's display name.
        if run.world.find(shown).is_some() {
            return None;
        }
        Some(if run.world.to_released(shown) == group.name { shown.to_owned() } else { group.name.clone() })
    });
    let nodes = run.world.nodes().map(|(_, node)| node.name.to_string());
    let locations = || groups.chain(nodes).take(200).collect();
    let standard = |vocabulary: Vocabulary, name: &str| vocabulary.standard(name).into_owned();
    match draft.sort {
        BreakpointKind::Event => {
            let mut event_names: Vec<&str> = KIND_NAMES.iter().chain(Event::NAMES).copied().collect();
            // Events that have occurred come first, rarest first, because those are the likeliest breakpoints.
            let mut counts: SortedMap<&str, usize> = SortedMap::new();
            timeline.log().iter().for_each(|record| *counts.or_default(kind_name(&record.what)) += 1);
            // Sorting by order of magnitude keeps the list stable while the user reads it.
            event_names.compact_sort_by_key(|name| {
                (counts.get(name).map_or(u32::MAX, |count| count.ilog2()), Vocabulary::Event.standard(name))
            });
            let names = event_names.iter().map(|name| standard(Vocabulary::Event, name)).collect();
            BreakpointChoices { what: names, places: locations(), ..BreakpointChoices::default() }
        }
        BreakpointKind::State => {
            let states = STATES.map(|state| standard(Vocabulary::Role, state));
            let mut names = Vec::new();
            for role in roles(&run.world).iter().rev().map(|role| standard(Vocabulary::Role, role)) {
                if !states.contains(&role) && !names.contains(&role) {
                    names.push(role);
                }
            }
            names.extend(states);
            BreakpointChoices { what: names, places: locations(), ..BreakpointChoices::default() }
        }
        BreakpointKind::Measure => {
            let metric_names = run.metrics.names().map(|name| standard(Vocabulary::Metric, name)).collect();
            let metric = Vocabulary::Metric.released(&draft.what);
            let unit = match draft.stat.as_str() {
                "" | "rate" => "/s",
                _ => run.metrics.names().find(|name| *name == metric).map_or("", |name| unit_and_divisor(name).0),
            };
            BreakpointChoices {
                what: metric_names,
                stats: STATS.map(stat_name).into(),
                unit,
                ..BreakpointChoices::default()
            }
        }
        BreakpointKind::Promise => {
            let checks = run.document().checks.iter().map(|check| check.name().to_owned());
            BreakpointChoices { what: checks.collect(), ..BreakpointChoices::default() }
        }
        BreakpointKind::Instant => BreakpointChoices { unit: " s", ..BreakpointChoices::default() },
    }
}

/// Returns a draft's condition and its label. The error is a message for the user.
pub fn compile(timeline: &Timeline, draft: &BreakpointDraft) -> Result<(BreakCondition, String), String> {
    let available = choices(timeline, draft);
    let first = available.what.first().cloned().unwrap_or_default();
    let subject = if draft.what.is_empty() { first } else { draft.what.clone() };
    let parse_number = || {
        let number = read_number(draft.figure.trim()).filter(|number| number.is_finite() && *number >= 0.0);
        number.ok_or_else(|| tr!("“{}” is not a valid number. Enter a value such as 300 or 0.5.", draft.figure))
    };
    let location = Some(draft.place.clone()).filter(|location| !location.is_empty());
    let run = timeline.run();
    Ok(match draft.sort {
        BreakpointKind::Event => {
            let event = Vocabulary::Event.standard(&subject);
            let label = match &location {
                Some(location) => tr!("{event} at {location}"),
                None => tr!("{event} at any node"),
            };
            (BreakCondition::Event { what: Vocabulary::Event.released(&subject).into_owned(), place: location }, label)
        }
        BreakpointKind::State => {
            let node = location.or_else(|| available.places.first().cloned()).unwrap_or_default();
            let count = if draft.figure.trim().is_empty() { 1.0 } else { parse_number()? };
            let count =
                if count >= 1.0 { count as u32 } else { return Err("The node count must be at least 1.".to_owned()) };
            let state = Vocabulary::Role.standard(&subject);
            let label = match count {
                1 => tr!("{node} {state}"),
                _ => tr!("{count} of {node} {state}"),
            };
            (BreakCondition::State { node, state: Vocabulary::Role.released(&subject).into_owned(), count }, label)
        }
        BreakpointKind::Measure => {
            let stat = STATS.into_iter().find(|stat| stat_name(*stat) == draft.stat).unwrap_or(Stat::Rate);
            let (name, number) = (Vocabulary::Metric.released(&subject).into_owned(), parse_number()?);
            let metric_name = run.metrics.names().find(|metric_name| *metric_name == name);
            let Some(metric_name) = metric_name else {
                return Err("This metric has no samples yet. Run the simulation first.".to_owned());
            };
            let (unit, scale) = if stat == Stat::Rate { ("/s", 1.0) } else { unit_and_divisor(metric_name) };
            let (statistic, metric, threshold) =
                (stat_name(stat), Vocabulary::Metric.standard(metric_name), PlainNumber(number));
            let label = match draft.below {
                true => tr!("{statistic} of {metric} below {threshold}{unit}"),
                false => tr!("{statistic} of {metric} above {threshold}{unit}"),
            };
            (BreakCondition::Measure { name, stat, above: !draft.below, value: number * scale }, label)
        }
        BreakpointKind::Promise if draft.what.is_empty() => {
            (BreakCondition::Broken(None), "a property is violated".to_owned())
        }
        BreakpointKind::Promise => {
            let label = tr!("“{subject}” is violated");
            (BreakCondition::Broken(Some(subject)), label)
        }
        BreakpointKind::Instant => {
            let at = Time((parse_number()? * 1e6) as u64);
            (BreakCondition::At(at), format!("{} s", format_time(at)))
        }
    })
}

/// Returns the distinct roles that nodes have at the cursor. Roles that contain a number are left out.
pub fn roles(world: &World) -> Vec<String> {
    let mut roles = Vec::new();
    for (_, node) in world.nodes() {
        let role = crate::model::untranslated_role(node).to_string();
        if !role.is_empty() && !role.contains(char::is_numeric) && !roles.contains(&role) {
            roles.push(role);
        }
    }
    roles
}
