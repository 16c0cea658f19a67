//! Chooses the request rate of an imported design, so that it starts healthy.
//!
//! By Little's law, a group's utilization is its request rate times the time for which a request holds a thread, divided by
//! its threads. Caches are assumed to miss, so the estimate errs on the safe side.

use crate::editor::design::new_group;
use crate::editor::path;
use crate::scenario::schema;
use crate::sim::Micros;

use super::REGION_ROUND_TRIP;
use super::calls::Design;
use super::kinds::Kind;
use super::routes::Routing;

/// The rate of the palette's clients, in requests per second.
const MAX_RATE: f64 = 100.0;
const MAX_UTILIZATION: f64 = 0.6;
/// The share of requests that are writes, which alone go from a service to a queue.
const WRITE_FRACTION: f64 = 0.1;
/// The round trip of a new arrow.
const ROUND_TRIP: Micros = Micros::ms(10);

/// Returns the requests per second of each client node.
pub fn sustainable_rate(design: &Design, routing: &Routing) -> f64 {
    let groups = &design.groups;
    let presets: Vec<_> = groups.iter().map(|group| new_group("", group.preset)).collect();
    let mean_service = |preset| path::get(preset, "service.exponential.mean").and_then(|mean| schema::read(mean).ok());
    let service_times: Vec<f64> = presets.iter().map(|preset| mean_service(preset).map_or(0.0, seconds)).collect();
    let calls = design.calls.iter().enumerate();
    let shares: Vec<f64> = calls
        .map(|(index, call)| routing.fraction(design, index).unwrap_or_else(|| share(design, call.from, call.to)))
        .collect();

    // The requests that reach each group for a rate of 1, and its response time. The calls have no cycle, so both settle.
    let mut arrivals = vec![0.0; groups.len()];
    let mut times = vec![0.0; groups.len()];
    for _ in groups {
        let mut next_arrivals: Vec<f64> =
            groups.iter().map(|group| if group.kind == Kind::Clients { f64::from(group.count) } else { 0.0 }).collect();
        let mut next_times = service_times.clone();
        for (call, share) in design.calls.iter().zip(&shares) {
            let (caller, callee) = (&groups[call.from], &groups[call.to]);
            next_arrivals[call.to] += arrivals[call.from] * share;
            let is_remote = caller.regions.iter().any(|region| callee.regions.iter().any(|other| other != region));
            let round_trip = seconds(ROUND_TRIP) + if is_remote { seconds(REGION_ROUND_TRIP) } else { 0.0 };
            if caller.kind != Kind::Queue {
                next_times[call.from] += share * (round_trip + times[call.to]);
            }
        }
        arrivals = next_arrivals;
        times = next_times;
    }

    let limits = groups.iter().enumerate().filter(|(index, _)| service_times[*index] > 0.0).map(|(index, group)| {
        let cores = path::get(&presets[index], "cores").and_then(|cores| schema::read::<u32>(cores).ok());
        // A worker also waits for the queue to hand it each job.
        let holding = times[index] + if group.kind == Kind::Worker { seconds(ROUND_TRIP) } else { 0.0 };
        MAX_UTILIZATION * f64::from(group.count * cores.unwrap_or(1)) / (arrivals[index] * holding)
    });
    let rate = limits.fold(MAX_RATE, f64::min);
    let step = if rate >= 20.0 { 10.0 } else { 1.0 };
    (libm::floor(rate / step) * step).max(1.0)
}

/// Returns the fraction of a caller's requests that go to a callee.
fn share(design: &Design, from: usize, to: usize) -> f64 {
    let is_local = |callee: &usize| design.groups[*callee].regions == design.groups[from].regions;
    match (design.groups[from].kind, design.groups[to].kind) {
        (Kind::Service | Kind::External, Kind::Queue) => WRITE_FRACTION,
        (Kind::Service | Kind::External | Kind::Worker, _) => 1.0,
        // Every consumer group gets every record.
        _ if design.groups[from].preset.kind == Kind::Log.preset().kind => 1.0,
        _ if design.balances_across_regions(from) && is_local(&to) => {
            1.0 / design.callees(from).filter(is_local).count() as f64
        }
        _ => 1.0 / design.callees(from).count() as f64,
    }
}

fn seconds(duration: Micros) -> f64 {
    duration.0 as f64 / 1e6
}
