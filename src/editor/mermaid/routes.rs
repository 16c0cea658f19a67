//! Derives the request types of a design, and the types and the share that each call carries.
//!
//! A type is named after a path on an arrow, or else after a service behind a proxy. A type that is found further down
//! replaces the type of the arrows that lead to it. Where types cannot separate a proxy's services, shares do.

use crate::common::calls::service_name;
use crate::common::request_type::MAX_TYPES;

use super::arrows::{Arrow, Endpoint};
use super::calls::Design;
use super::guesses::Group;
use super::kinds::Kind;
use super::meanings::Meaning;
use super::notes::NoteKind;
use super::push_unique;
use super::questions::Question;

/// A type of reads is this many times as frequent as a type of writes.
const READS_PER_WRITE: f64 = 4.0;

impl Design {
    /// Sets the types and the share of each call, and notes what it has guessed.
    pub fn route(&mut self) {
        let order = self.callers_first();
        let mut found: Vec<Vec<usize>> = vec![Vec::new(); self.groups.len()];
        for group in order.iter().rev().copied() {
            // A job has no type.
            if self.kind(group) == Kind::Queue {
                continue;
            }
            found[group] = self.assign_types(group, &found);
            let is_write = |call: &Arrow| {
                let writes = call.meanings.has_any(&[Meaning::Write, Meaning::WriteMethod]);
                let reads = call.meanings.has_any(&[Meaning::Read, Meaning::Query]);
                !reads && (writes || self.groups[call.to].only_writes)
            };
            let only_posts = self.calls_of(group).map(|call| call.meanings.has(Meaning::WriteMethod)).eq([true]);
            let passes_on = self.kind(group).has_routes() || only_posts;
            self.groups[group].only_writes = passes_on && self.calls_of(group).all(is_write);
        }
        for group in order {
            let is_client = self.kind(group) == Kind::Clients;
            if is_client && found[group].len() > 1 && self.types.len() <= MAX_TYPES {
                self.groups[group].arrivals = found[group].iter().copied().map(Some).collect();
                self.note(self.groups[group].line, NoteKind::Mix(self.title(group), self.mix(group)));
            } else if is_client {
                let own_type = if self.types.len() < MAX_TYPES { self.own_type(group) } else { None };
                self.groups[group].arrivals = vec![own_type.map(|endpoint| self.intern(&endpoint))];
            }
            self.settle(group);
        }
    }

    /// Gives types to a group's calls. Returns the types that differ at the group or after it.
    fn assign_types(&mut self, group: usize, found: &[Vec<usize>]) -> Vec<usize> {
        let calls: Vec<usize> = (0..self.calls.len()).filter(|call| self.calls[*call].from == group).collect();
        let is_router = self.kind(group).has_routes();
        let has_shares = self.calls_of(group).any(|call| call.share.is_some());
        let labeled = self.calls_of(group).filter(|call| !call.endpoints.is_empty()).count();
        // The paths that an inner service calls, or that a service calls on its peers, are steps of one request.
        let is_inner = self.callers(group).any(|caller| matches!(self.kind(caller), Kind::Service | Kind::Worker))
            || self.callers(group).any(|caller| self.callees(caller).any(|peer| self.has_call(group, peer)));
        let splits = match self.kind(group) {
            _ if self.groups[group].pools == Some(true) => false,
            _ if is_router => !has_shares && calls.len() > 1 && (labeled > 0 || self.has_different_services(group)),
            Kind::Service => labeled > 1 && !is_inner,
            _ => false,
        };
        let mut all = Vec::new();
        for index in calls {
            let call = self.calls[index].clone();
            let mut types = found[call.to].clone();
            let is_restricted = splits && (is_router || !call.endpoints.is_empty());
            if is_restricted && types.is_empty() {
                let by_service = [Endpoint { name: self.service_of(call.to), is_write: call.is_write }];
                let endpoints = if call.endpoints.is_empty() { &by_service[..] } else { &call.endpoints };
                endpoints.iter().for_each(|endpoint| push_unique(&mut types, self.intern(endpoint)));
            }
            types.iter().for_each(|request_type| push_unique(&mut all, *request_type));
            if is_restricted {
                self.calls[index].types = types;
            }
        }
        all
    }

    fn intern(&mut self, endpoint: &Endpoint) -> usize {
        let mut endpoint = endpoint.clone();
        // `GET /orders` and `POST /orders` are two types.
        let is_taken = self.types.iter().any(|known| known.name == endpoint.name && *known != endpoint);
        if is_taken || matches!(&*endpoint.name, "read" | "write") {
            endpoint.name += endpoint.is_write.map_or("-any", |is_write| if is_write { "-write" } else { "-read" });
        }
        self.types.iter().position(|known| known.name == endpoint.name).unwrap_or_else(|| {
            self.types.push(endpoint);
            self.types.len() - 1
        })
    }

    /// Makes a group's routes fit the types that reach it, and passes those on.
    fn settle(&mut self, group: usize) {
        let arrivals = self.groups[group].arrivals.clone();
        for call in self.calls.iter_mut().filter(|call| call.from == group) {
            call.types.retain(|request_type| arrivals.contains(&Some(*request_type)));
        }
        if self.kind(group).has_routes() {
            self.settle_router(group);
        }
        let is_job = self.kind(group) == Kind::Queue;
        for call in self.calls.iter().filter(|call| call.from == group) {
            for arrival in arrivals.iter().filter(|arrival| carries(call, **arrival)) {
                push_unique(&mut self.groups[call.to].arrivals, if is_job { None } else { *arrival });
            }
        }
    }

    fn settle_router(&mut self, group: usize) {
        let calls: Vec<&Arrow> = self.calls_of(group).collect();
        // Types suffice if every call has some, and each type leads to exactly one service.
        let mut is_complete = calls.iter().all(|call| !call.types.is_empty());
        let mut is_pooled = false;
        for arrival in &self.groups[group].arrivals {
            let carriers = calls.iter().filter(|call| carries(call, *arrival));
            let services: Vec<String> = carriers.map(|call| self.service_of(call.to)).collect();
            is_complete &= !services.is_empty();
            is_pooled |= services.iter().any(|service| *service != services[0]);
        }
        let is_open = calls.len() > 1 && calls.iter().all(|call| call.share.is_none());
        let has_paths = calls.iter().any(|call| !call.endpoints.is_empty());
        let are_different = self.has_different_services(group);
        let even_share = libm::round(1e3 / calls.len() as f64) / 1e3;
        for call in self.calls.iter_mut().filter(|call| call.from == group) {
            if !is_complete {
                call.types.clear();
            }
            if is_open && are_different && (!is_complete || is_pooled) {
                call.share = Some(even_share);
            }
        }
        if is_open && !has_paths && self.groups[group].pools.is_none() && self.is_pool_in_doubt(group) {
            self.ask_about(Question::Pools, [group; 2], !are_different);
        }
    }

    pub fn weight(&self, arrival: Option<usize>) -> f64 {
        if arrival.is_some_and(|arrival| self.types[arrival].is_write == Some(true)) { 1.0 } else { READS_PER_WRITE }
    }

    /// Returns the `mix` setting of a group of clients.
    pub fn mix(&self, clients: usize) -> String {
        let arrivals = &self.groups[clients].arrivals;
        let total: f64 = arrivals.iter().map(|arrival| self.weight(*arrival)).sum();
        let has_writes = arrivals.iter().flatten().any(|arrival| self.types[*arrival].is_write != Some(false));
        let entry = |arrival: &usize| match &self.types[*arrival] {
            Endpoint { name, is_write: Some(true) } if total > arrivals.len() as f64 => {
                format!("{name} {}% write", libm::floor(100.0 / total).max(1.0))
            }
            Endpoint { name, is_write: Some(true) } => format!("{name} write"),
            // The calls for writes need some traffic, too.
            Endpoint { name, is_write: Some(false) } if has_writes => format!("{name} read"),
            Endpoint { name, .. } => name.clone(),
        };
        arrivals.iter().flatten().map(entry).collect::<Vec<_>>().join(", ")
    }

    /// Returns the type that sets the requests of some clients apart from those that enter the design elsewhere.
    fn own_type(&self, clients: usize) -> Option<Endpoint> {
        let entry = self.calls_of(clients).next()?;
        let mut rivals = self.used_groups().filter(|(_, group)| group.kind == Kind::Clients);
        rivals.find(|(other, _)| !self.callees(*other).eq(self.callees(clients)))?;
        let namesake = if entry.source.is_some() { clients } else { entry.to };
        Some(Endpoint { name: self.groups[namesake].name.clone(), is_write: None })
    }

    /// Returns the name that a group shares with its copies.
    pub fn service_of(&self, group: usize) -> String {
        if self.callers(group).any(|caller| self.groups[caller].pools == Some(false)) {
            return self.groups[group].name.clone();
        }
        Some(service_name(&self.groups[group].name)).filter(|name| !name.is_empty()).unwrap_or_else(|| "app".to_owned())
    }

    /// Returns whether a group's callees are more than copies of one service, such as one in each region.
    pub fn has_different_services(&self, group: usize) -> bool {
        if let Some(pools) = self.groups[group].pools {
            return !pools;
        }
        let callees: Vec<usize> = self.calls_of(group).filter(|call| !call.is_fallback).map(|call| call.to).collect();
        let is_near = |a: &usize, b: &usize| self.groups[*a].regions == self.groups[*b].regions;
        callees.iter().any(|a| callees.iter().any(|b| is_near(a, b) && self.service_of(*a) != self.service_of(*b)))
    }

    /// Returns whether a group calls several copies of one service and nothing else, as a Kubernetes Service does.
    pub fn calls_only_copies(&self, group: usize) -> bool {
        // "A" and "B" have no name in common.
        let is_server = |callee: &Group| matches!(callee.kind, Kind::Service | Kind::Balancer) && callee.name.len() > 2;
        let is_copy = |call: &Arrow| self.callees(group).all(|to| self.service_of(to) == self.service_of(call.to));
        self.callees(group).count() > 1
            && self.calls_of(group).all(|call| is_server(&self.groups[call.to]) && is_copy(call) && !call.is_fallback)
    }

    /// Returns whether the names of a group's callees and their calls disagree on whether they are replicas.
    fn is_pool_in_doubt(&self, group: usize) -> bool {
        let callees = Vec::from_iter(self.callees(group));
        let stem = |callee: usize| self.groups[callee].name.trim_end_matches(|c: char| c.is_ascii_digit());
        let drawn = |callee| self.calls_of(callee).filter(|call| call.source.is_some());
        let calls_alike = |callee: &usize| drawn(*callee).map(|call| call.to).eq(drawn(callees[0]).map(|call| call.to));
        match callees.iter().all(calls_alike) {
            true => callees.iter().any(|callee| stem(*callee) != stem(callees[0])),
            false => !self.has_different_services(group),
        }
    }
}

pub fn carries(call: &Arrow, arrival: Option<usize>) -> bool {
    call.types.is_empty() || arrival.is_some_and(|arrival| call.types.contains(&arrival))
}
