//! The metrics that components declare, with their units.

use crate::sim::DropReason;

use super::KINDS;

/// What the value of a metric's sample means.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    /// Each sample is one occurrence, and its value carries no information.
    Count,
    /// Microseconds.
    Duration,
    /// A quantity in the named unit, such as `bytes`.
    Amount(&'static str),
}

impl Unit {
    /// Returns the unit's name in JSON output and the manual.
    pub fn name(self) -> &'static str {
        match self {
            Unit::Count => "count",
            Unit::Duration => "us",
            Unit::Amount(name) => name,
        }
    }
}

/// A metric that a component reports with [`Context::measure`](crate::sim::Context::measure).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Metric {
    pub name: &'static str,
    pub unit: Unit,
    /// The settings and values without which the component never reports it.
    pub requires: &'static [(&'static str, &'static str)],
}

impl Metric {
    pub const fn count(name: &'static str) -> Metric {
        Metric { name, unit: Unit::Count, requires: &[] }
    }

    pub const fn duration(name: &'static str) -> Metric {
        Metric { name, unit: Unit::Duration, requires: &[] }
    }

    pub const fn amount(name: &'static str, unit: &'static str) -> Metric {
        Metric { name, unit: Unit::Amount(unit), requires: &[] }
    }

    pub const fn requiring(self, requires: &'static [(&'static str, &'static str)]) -> Metric {
        Metric { requires, ..self }
    }
}

/// The message counters that the engine reports in every scenario.
pub(crate) const MESSAGE_COUNTERS: [&str; 4] =
    ["messages sent", "messages doubled", "messages arrived", "messages lost"];

/// Returns the names of the engine's own counters: the message totals, and the losses by reason.
pub(crate) fn engine_metrics() -> impl Iterator<Item = &'static str> + Clone {
    MESSAGE_COUNTERS.into_iter().chain(DropReason::ALL.map(DropReason::label))
}

/// Returns the unit of a metric's values, or `None` if nothing reports it.
///
/// Where one component only counts a name and another measures it, as with `refused`, this is the measured unit.
pub fn metric_unit(name: &str) -> Option<Unit> {
    let declared = KINDS.iter().filter_map(|kind| kind.metric(name)).map(|metric| metric.unit);
    let engine = engine_metrics().any(|counter| counter == name).then_some(Unit::Count);
    declared.chain(engine).chain(crate::common::request_type::metric_unit(name)).min_by_key(|unit| *unit == Unit::Count)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::Event;

    #[test]
    fn a_metric_name_has_one_measured_unit() {
        for metric in KINDS.iter().flat_map(|kind| kind.metrics).filter(|metric| metric.unit != Unit::Count) {
            assert_eq!(metric_unit(metric.name), Some(metric.unit), "{}", metric.name);
        }
    }

    #[test]
    fn declarations_name_existing_events_and_settings() {
        for kind in KINDS {
            for event in kind.events {
                assert!(Event::NAMES.contains(event), "{}: {event}", kind.name);
            }
            for (setting, _) in kind.metrics.iter().flat_map(|metric| metric.requires) {
                assert!(kind.fields().iter().any(|field| field.name == *setting), "{}: {setting}", kind.name);
            }
        }
        for event in Event::NAMES {
            assert!(KINDS.iter().any(|kind| kind.events.contains(event)), "no component declares {event}");
        }
    }
}
