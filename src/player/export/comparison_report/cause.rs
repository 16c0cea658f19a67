//! Says why an architecture failed, and what the changes did, from both runs at one moment of the incident.

use crate::common::failure::FailureReason;
use crate::common::request_type::with_metrics;
use crate::model::RecordKind;
use crate::model::state::{Diagnosis, Gauge, diagnose, format_percent};
use crate::player::queries::outcome::format_seconds;
use crate::player::queries::state_view::scope;
use crate::sim::{Micros, RecordId, Time, fixed};
use crate::timeline::Timeline;
use crate::trace::Stat;

use super::events;

/// The interval before that moment over which rates are measured.
const WINDOW: Micros = Micros::secs(3);
/// Retries that add a smaller share to the requests are not named.
const MIN_AMPLIFICATION: f64 = 0.1;
/// The number of request types that are named.
const MAX_NAMED: usize = 4;
/// The number of resources, and of waiting callers, that are named for each run.
const MAX_FINDINGS: usize = 3;

#[derive(Default)]
pub struct Cause {
    /// One for each run.
    pub paragraphs: Vec<String>,
    /// The titles of the [`gauges`] that the paragraphs quote.
    pub quoted: Vec<String>,
    pub example: Option<Example>,
}

/// A request of A that shows the incident.
pub struct Example {
    /// The record with which its client ended it, and that record's time.
    pub end: (RecordId, Time),
    pub is_failure: bool,
}

/// Explains both runs at their cursors. Returns `None` if they are not architectures.
pub fn explain(sides: [&Timeline; 2]) -> Option<Cause> {
    let (effects_a, effects_b) = effects(sides[0]).zip(effects(sides[1]))?;
    let (now, mut quoted) = (format_seconds(sides[0].now()), Vec::new());
    let fault = events::first_fault(sides[0]);
    let mut before =
        Vec::from_iter(fault.map(|(at, text)| tr!("The incident begins at {}: {text}.", format_seconds(at))));
    before.push(tr!("In A at {now}, {effects_a}."));
    let no_cause = tr!("No node was down and no thread pool was full, so the run shows no single cause.");
    before.extend(mechanism(sides[0], no_cause, &mut quoted));
    let mut after = vec![tr!("In B at {now}, {effects_b}.")];
    after.extend(mechanism(sides[1], tr!("No node was down and no thread pool was full."), &mut quoted));
    Some(Cause { paragraphs: vec![before.join(" "), after.join(" ")], quoted, example: example(sides[0]) })
}

/// Returns every quantity that an explanation can quote, at the cursor.
pub fn gauges(timeline: &Timeline) -> impl Iterator<Item = Gauge> {
    let Diagnosis { resources, waiting } = diagnose(&scope(timeline, None));
    resources.into_iter().chain(waiting).chain([repeated_calls(timeline)])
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

/// Returns sentences on the exhausted resources, the waiting callers, the retries and the most common error. Adds the
/// gauges that they quote to `quoted`.
fn mechanism(timeline: &Timeline, otherwise: String, quoted: &mut Vec<String>) -> Vec<String> {
    let Diagnosis { resources, waiting } = diagnose(&scope(timeline, None));
    let mut sentences = Vec::from_iter(resources.iter().all(|gauge| gauge.finding.is_none()).then_some(otherwise));
    for gauges in [resources, waiting, vec![repeated_calls(timeline)]] {
        let findings = gauges.into_iter().filter_map(|gauge| Some((gauge.finding?, gauge.title)));
        for (finding, title) in findings.take(MAX_FINDINGS) {
            sentences.push(finding);
            quoted.extend((!quoted.contains(&title)).then_some(title));
        }
    }
    sentences.extend(commonest_error(timeline).map(|reason| tr!("The most common error was “{}”.", reason.label())));
    sentences
}

fn commonest_error(timeline: &Timeline) -> Option<FailureReason> {
    let reasons = FailureReason::ALL.into_iter().map(|reason| (rate(timeline, reason.metric().name), reason));
    reasons.filter(|(rate, _)| *rate > 0.0).max_by(|a, b| a.0.total_cmp(&b.0)).map(|(_, reason)| reason)
}

fn repeated_calls(timeline: &Timeline) -> Gauge {
    let (arrivals, value) = (rate(timeline, "arrivals"), rate(timeline, "retries") + rate(timeline, "hedges"));
    let [repeats, requests] = [value, arrivals].map(|rate| fixed(rate, 0));
    let finding = (value > MIN_AMPLIFICATION * arrivals)
        .then(|| tr!("Retries and hedges added {repeats} calls per second to the {requests} requests."));
    Gauge { title: tr!("Retries and hedges"), unit: "/s", value, dips: false, finding }
}

/// Returns the slowest recent request that failed, or else the slowest that succeeded.
fn example(timeline: &Timeline) -> Option<Example> {
    let recent = timeline.log().since(Time(timeline.now().0.saturating_sub(WINDOW.0)));
    let ends = recent.filter_map(|record| match record.what {
        RecordKind::Measure { name: name @ ("refused" | "abandoned" | "sojourn"), value } => {
            Some((name != "sojourn", value, record))
        }
        _ => None,
    });
    let (is_failure, _, record) = ends.max_by_key(|(is_failure, latency, _)| (*is_failure, *latency))?;
    Some(Example { end: (record.id, record.at), is_failure })
}
