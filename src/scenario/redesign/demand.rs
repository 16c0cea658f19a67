//! Estimates the traffic on arrows from the design, so that a new part is sized for what it will get.
//!
//! It errs on the high side: every cache misses, and each callee of a pool gets what it would if the others were down.

use crate::common::calls::{CallConfig, RequestFilter};
use crate::common::request_type::{Mix, READ, WRITE};
use crate::model::CallRole;
use crate::scenario::Group;
use crate::sim::{CompactSort, Config, SortedMap};

use super::draft::{Draft, duration, own_setting};

/// Sums are rounded to this fraction, so that 95% and 5% of 22 are not rounded up to 23 later.
const PRECISION: f64 = 1e6;

/// Per second.
pub(super) struct Demand {
    pub requests: f64,
    pub writes: f64,
}

/// What decides the arrows that a request takes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Request<'a> {
    type_name: &'a str,
    is_write: bool,
}

/// What a worker sends for each job.
const JOB: Request = Request { type_name: "", is_write: true };

impl Request<'_> {
    fn fits(self, call: &CallConfig) -> bool {
        let (access, excluded) =
            if self.is_write { (WRITE, RequestFilter::Reads) } else { (READ, RequestFilter::Writes) };
        let types = &call.types.0;
        call.requests != excluded
            && (types.is_empty() || types.iter().any(|name| [self.type_name, access].contains(&&**name)))
    }
}

impl Draft<'_> {
    fn clients(&self) -> impl Iterator<Item = &Group> {
        self.design.groups.iter().filter(|group| CallRole::of(&group.kind) == CallRole::Clients)
    }

    fn rate_of(&self, clients: &Group) -> f64 {
        let users = clients.number("population");
        let cycle = duration(clients.setting("think")) + self.hops(2);
        let each = if users > 0.0 { users * 1e6 / cycle.0 as f64 } else { clients.number("rate") };
        each * f64::from(clients.count)
    }

    pub fn has_writes(&self) -> bool {
        self.clients().any(|clients| self.demand(&self.arrows_from(&clients.name)).writes > 0.0)
    }

    /// Returns the requests that pass any of these arrows.
    pub fn demand(&self, arrows: &[usize]) -> Demand {
        let mut requests = 0.0;
        let mut writes = 0.0;
        for clients in self.clients() {
            let mix = Mix::in_settings(&clients.config);
            for part in mix.parts(clients.number("write_fraction")) {
                for (is_write, share) in [(true, part.write_share), (false, 1.0 - part.write_share)] {
                    let passing = self.follow(&clients.name, Request { type_name: part.name, is_write }, arrows);
                    let rate = self.rate_of(clients) * part.share * share;
                    requests += rate * passing.requests.min(1.0);
                    writes += rate * passing.writes.min(1.0);
                }
            }
        }
        let round = |rate: f64| (rate * PRECISION).round() / PRECISION;
        Demand { requests: round(requests), writes: round(writes) }
    }

    /// Returns the calls on these arrows if a group of clients sends one such request a second.
    fn follow(&self, clients: &str, request: Request, arrows: &[usize]) -> Demand {
        let mut callers_first = Vec::from_iter(self.design.call_depths().into_iter().zip(&self.design.groups));
        callers_first.compact_sort_by_key(|(depth, _)| *depth);
        let mut arrivals = SortedMap::from_iter([((clients, request), 1.0)]);
        let mut demand = Demand { requests: 0.0, writes: 0.0 };
        for (_, group) in callers_first {
            for arrival in [request, JOB] {
                let Some(rate) = arrivals.remove(&(&*group.name, arrival)) else { continue };
                let sent = if CallRole::of(&group.kind).is_job_source() { JOB } else { arrival };
                for (arrow, share) in self.routes(&group.name, sent) {
                    *arrivals.or_default((self.callee(arrow), sent)) += rate * share;
                    if arrows.contains(&arrow) {
                        demand.requests += rate * share;
                        demand.writes += if sent.is_write { rate * share } else { 0.0 };
                    }
                }
            }
        }
        demand
    }

    /// Returns the arrows on which a group sends a request, each with its share.
    fn routes(&self, caller: &str, request: Request) -> Vec<(usize, f64)> {
        let mut calls = Vec::from_iter(self.arrows_from(caller).into_iter().map(|arrow| (arrow, self.call(arrow))));
        calls.retain(|(_, call)| request.fits(call));
        let has_share = |arrow: usize| !own_setting(&self.design.links[arrow], "share").is_empty();
        let chooses = self.role(caller).has_routes();
        if chooses && calls.iter().any(|(_, call)| !call.types.0.is_empty()) {
            calls.retain(|(_, call)| !call.types.0.is_empty());
        }
        let unstated = calls.iter().filter(|(arrow, _)| !has_share(*arrow)).count();
        if !chooses || unstated == calls.len() {
            return calls.iter().map(|(arrow, call)| (*arrow, call.share)).collect();
        }
        let stated: f64 = calls.iter().filter(|(arrow, _)| has_share(*arrow)).map(|(_, call)| call.share).sum();
        let rest = if unstated == 0 { 0.0 } else { (1.0 - stated).max(0.0) };
        let mut routes = Vec::new();
        for (arrow, call) in calls {
            let weight = if has_share(arrow) { call.share } else { rest / unstated as f64 };
            if weight > 0.0 {
                routes.push((arrow, weight / (stated + rest)));
            }
        }
        routes
    }

    fn call(&self, arrow: usize) -> CallConfig {
        let mut config = CallConfig::default();
        for (name, value) in self.design.links[arrow].call.iter().flat_map(|call| call.iter()) {
            // The document's validation has accepted these settings.
            let _ = config.set(name, value);
        }
        config
    }
}
