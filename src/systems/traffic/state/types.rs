//! The errors and the latency of each request type.

use crate::common::request_type::RequestType;
use crate::model::RecordKind;
use crate::model::state::{
    Bar, Hue, Label, Panel, PanelPriority, Scope, Widget, format_duration, format_percent, ratio,
};
use crate::sim::{Micros, SortedMap};

use super::super::generator::LoadGenerator;

const WINDOW: Micros = Micros::secs(3);

/// Returns a bar for each type, whose length is its recent error rate.
pub fn panel(scope: &Scope) -> Panel {
    let mut types: Vec<&RequestType> = Vec::new();
    for request_type in scope.all::<LoadGenerator>().iter().flat_map(|clients| clients.config.mix.types()) {
        types.extend((!types.contains(&request_type)).then_some(request_type));
    }
    // The number and the sum of each metric's samples.
    let mut totals: SortedMap<&str, (u64, u64)> = SortedMap::new();
    for record in (!types.is_empty()).then(|| scope.records(WINDOW)).into_iter().flatten() {
        if let RecordKind::Measure { name, value } = record.what {
            let total = totals.or_default(name);
            *total = (total.0 + 1, total.1 + value);
        }
    }
    let bar = |request_type: &&RequestType| {
        let [(successes, latency), (failures, _)] = [request_type.latency, request_type.failures]
            .map(|metric| totals.get(&metric.name).copied().unwrap_or_default());
        let error_rate = ratio(failures, successes + failures);
        let text = match latency.checked_div(successes).map(|mean| format_duration(Micros(mean))) {
            Some(mean) => format!("{} · {mean}", format_percent(error_rate)),
            None if failures > 0 => format_percent(error_rate),
            None => "–".to_owned(),
        };
        Bar::new(Label::new(request_type.name), error_rate, Hue::Bad, text)
    };
    let bars = Widget::Bars(types.iter().map(bar).collect());
    Panel::new("request-types", PanelPriority::Overview, "Request types", tr!("Errors · mean latency"), bars)
}
