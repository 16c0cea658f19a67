//! Says why an architecture failed, and what the changes did, from both runs at one moment of the incident.

use crate::common::failure::FailureReason;
use crate::common::request_type::with_metrics;
use crate::model::state::{diagnose, format_percent};
use crate::player::queries::outcome::format_seconds;
use crate::player::queries::state_view::scope;
use crate::sim::{Micros, fixed};
use crate::timeline::Timeline;
use crate::trace::Stat;

use super::events;

/// The interval before that moment over which rates are measured.
const WINDOW: Micros = Micros::secs(3);
/// Retries that add a smaller share to the requests are not named.
const MIN_AMPLIFICATION: f64 = 0.1;
/// The number of request types, and of resources, that are named.
const MAX_NAMED: usize = 4;

/// Returns a paragraph for each run at its cursor, or none if they are not architectures.
pub fn explain(sides: [&Timeline; 2]) -> Vec<String> {
    let Some((effects_a, effects_b)) = effects(sides[0]).zip(effects(sides[1])) else { return Vec::new() };
    let now = format_seconds(sides[0].now());
    let fault = events::first_fault(sides[0]);
    let mut before =
        Vec::from_iter(fault.map(|(at, text)| tr!("The incident begins at {}: {text}.", format_seconds(at))));
    before.push(tr!("In A at {now}, {effects_a}."));
    before.extend(mechanism(
        sides[0],
        tr!("No node was down and no thread pool was full, so the run shows no single cause."),
    ));
    let mut after = vec![tr!("In B at {now}, {effects_b}.")];
    after.extend(mechanism(sides[1], tr!("No node was down and no thread pool was full.")));
    vec![before.join(" "), after.join(" ")]
}

fn rate(timeline: &Timeline, metric: &str) -> f64 {
    timeline.run().metrics.recent(metric, Stat::Rate, WINDOW).unwrap_or(0.0)
}

/// Returns a clause with the share of requests that failed, by type, and the latency of the others.
fn effects(timeline: &Timeline) -> Option<String> {
    if !timeline.document().has_calls() || timeline.run().metrics.total("arrivals").is_none() {
        return None;
    }
    let error_rate =
        |failed: f64, succeeded: f64| (failed + succeeded > 0.0).then(|| (failed / (failed + succeeded)) as f32);
    let failed = rate(timeline, "refused") + rate(timeline, "abandoned");
    let Some(overall) = error_rate(failed, rate(timeline, "sojourn")) else { return Some(tr!("no request ended")) };
    let types = timeline.document().request_types();
    let by_type = with_metrics(&types).filter_map(|(name, metrics)| {
        let share = error_rate(rate(timeline, metrics.failures.name), rate(timeline, metrics.latency.name))?;
        (types.len() <= MAX_NAMED || share > 0.0).then(|| format!("{name} {}", format_percent(share)))
    });
    let errors = match by_type.take(MAX_NAMED).collect::<Vec<_>>().join(", ") {
        by_type if by_type.is_empty() || overall == 0.0 => tr!("{} of the requests failed", format_percent(overall)),
        by_type => tr!("{} of the requests failed ({by_type})", format_percent(overall)),
    };
    Some(match timeline.run().metrics.recent("sojourn", Stat::Mean, WINDOW).filter(|_| overall < 1.0) {
        Some(mean) => tr!("{errors}, and a success took {} ms on average", fixed(mean / 1e3, 0)),
        None => errors,
    })
}

/// Returns sentences on the exhausted resources, the waiting callers, the most common error and the retries.
fn mechanism(timeline: &Timeline, otherwise: String) -> Vec<String> {
    let mut diagnosis = diagnose(&scope(timeline, None));
    diagnosis.exhausted.extend(diagnosis.exhausted.is_empty().then_some(otherwise));
    let mut sentences: Vec<String> = diagnosis.exhausted.into_iter().take(MAX_NAMED).collect();
    sentences.extend(diagnosis.waiting.into_iter().take(MAX_NAMED));
    let reasons = FailureReason::ALL.into_iter().map(|reason| (rate(timeline, reason.metric().name), reason));
    let commonest = reasons.filter(|(rate, _)| *rate > 0.0).max_by(|a, b| a.0.total_cmp(&b.0));
    sentences.extend(commonest.map(|(_, reason)| tr!("The most common error was “{}”.", reason.label())));
    let (requests, repeats) = (rate(timeline, "arrivals"), rate(timeline, "retries") + rate(timeline, "hedges"));
    if repeats > MIN_AMPLIFICATION * requests {
        let [repeats, requests] = [repeats, requests].map(|rate| fixed(rate, 0));
        sentences.push(tr!("Retries and hedges added {repeats} calls per second to the {requests} requests."));
    }
    sentences
}
