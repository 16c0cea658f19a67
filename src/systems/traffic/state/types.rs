//! The errors and the latency of each request type.

use std::rc::Rc;

use crate::common::request_type::{TypeMetrics, with_metrics};
use crate::model::RecordKind;
use crate::model::state::{
    Bar, Hue, Label, Panel, PanelPriority, Scope, Widget, format_duration, format_percent, ratio,
};
use crate::sim::{Micros, SortedMap};

const WINDOW: Micros = Micros::secs(3);

/// Returns a bar for each type, whose length is its recent error rate.
pub fn panel(scope: &Scope) -> Panel {
    let types = scope.world.templates().first().map_or(&[][..], |template| &template.request_types);
    // The number and the sum of each metric's samples.
    let mut totals: SortedMap<&str, (u64, u64)> = SortedMap::new();
    for record in (!types.is_empty()).then(|| scope.records(WINDOW)).into_iter().flatten() {
        if let RecordKind::Measure { name, value } = record.what {
            let total = totals.or_default(name);
            *total = (total.0 + 1, total.1 + value);
        }
    }
    let bar = |(name, metrics): (&Rc<str>, &TypeMetrics)| {
        let [(successes, latency), (failures, _)] =
            [metrics.latency, metrics.failures].map(|metric| totals.get(&metric.name).copied().unwrap_or_default());
        let error_rate = ratio(failures, successes + failures);
        let text = match latency.checked_div(successes).map(|mean| format_duration(Micros(mean))) {
            Some(mean) => format!("{} · {mean}", format_percent(error_rate)),
            None if failures > 0 => format_percent(error_rate),
            None => "–".to_owned(),
        };
        Bar::new(Label::new(&**name), error_rate, Hue::Series(0).bad_if(failures > 0), text)
    };
    let bars = Widget::Bars(with_metrics(types).map(bar).collect());
    Panel::new("request-types", PanelPriority::Overview, "Request types", tr!("Errors · mean latency"), bars)
}
