//! Generates an architecture: clients, and an acyclic graph of the components that they reach.

use std::rc::Rc;

use serde_json::{Map, Value as Json, json};

use crate::editor::design::new_group;
use crate::editor::palette::Preset;
use crate::model::find_kind;
use crate::scenario::{Document, Run};
use crate::sim::{RngPurpose, RngStream, Time};

use super::values::{candidates, chance, pick};

/// When the clients start.
pub const LOAD_START: Time = Time(1_000_000);
const MAX_DEPTH: u32 = 4;

/// How demanding the settings are.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Style {
    /// Generous timeouts and limits, so that nothing should fail without a fault.
    Generous,
    /// Short timeouts and tight limits, which a light load still meets.
    Tight,
    /// Slow components, and any value for any setting.
    Wild,
}

pub struct Design {
    pub seed: u64,
    pub groups: Vec<Json>,
    pub links: Vec<Json>,
    style: Style,
    pub rng: RngStream,
}

impl Design {
    pub fn generate(seed: u64, style: Style) -> Design {
        let rng = RngStream::new(seed, RngPurpose::Faults);
        let mut design = Design { seed, groups: Vec::new(), links: Vec::new(), style, rng };
        let clients = design.add("generator");
        let closed_loop = chance(&mut design.rng, 0.2);
        design.configure(clients, json!({ "rate": 30, "start": "1s", "keys": 40, "write_fraction": 0.3 }));
        if closed_loop {
            design.configure(clients, json!({ "population": 4, "think": "100ms" }));
        }
        design.add_pool(clients, 0);
        if seed % 3 == 1 {
            design.add_types(clients);
        }
        if style == Style::Wild {
            (0..design.groups.len()).for_each(|group| design.scramble(group));
        }
        design
    }

    pub fn document(&self) -> Document {
        let has_queue = self.of_kind("ledger").next().is_some();
        let checks = if has_queue { json!(["messages", "at-least-once", "at-most-once"]) } else { json!(["messages"]) };
        let json = json!({ "name": "random", "title": "Random", "groups": self.groups, "links": self.links, "checks": checks });
        Document::from_json(&json.to_string()).unwrap_or_else(|problems| panic!("{problems:?}\n{self}"))
    }

    pub fn start(&self) -> Run {
        Run::new(Rc::new(self.document()), self.seed).expect("the document is valid")
    }

    pub fn name(&self, group: usize) -> String {
        self.groups[group]["name"].as_str().expect("every group has a name").to_owned()
    }

    pub fn kind(&self, group: usize) -> &str {
        self.groups[group]["kind"].as_str().expect("every group has a kind")
    }

    pub fn of_kind(&self, kind: &str) -> impl Iterator<Item = usize> {
        (0..self.groups.len()).filter(move |group| self.kind(*group) == kind)
    }

    pub fn configure(&mut self, group: usize, settings: Json) {
        for (name, value) in settings.as_object().into_iter().flatten() {
            self.groups[group]["config"][name] = value.clone();
        }
    }

    /// Adds a group with the palette's settings.
    fn add(&mut self, kind: &str) -> usize {
        let fields = Preset::for_kind(kind).map_or("{}".to_owned(), |preset| new_group("", preset).json());
        let mut group: Json = serde_json::from_str(&fields).expect("a preset is JSON");
        group["name"] = json!(format!("{kind}{}", self.groups.len()));
        group["kind"] = json!(kind);
        if !matches!(kind, "generator" | "ledger" | "autoscaler") {
            group["count"] = json!(1 + self.rng.below(3));
        }
        if matches!(kind, "server" | "external-api" | "sql-database" | "cache") {
            let is_slow = self.style == Style::Wild && chance(&mut self.rng, 0.5);
            let (shortest, longest) = if is_slow { ("20ms", "150ms") } else { ("1ms", "9ms") };
            group["service"] = json!({ "uniform": { "min": shortest, "max": longest } });
            if is_slow {
                group["cores"] = json!(pick(&mut self.rng, &[1, 2]));
                group["inbox"] = json!(pick(&mut self.rng, &[2, 50]));
                group["discipline"] = json!(pick(&mut self.rng, &["fifo", "priority"]));
                if kind == "server" && chance(&mut self.rng, 0.3) {
                    group["config"]["longest"] = json!(1);
                }
            }
        }
        if kind == "sql-database" {
            group["config"]["replication"] = json!(pick(&mut self.rng, &["untracked", "asynchronous", "synchronous"]));
            group["config"]["replication_lag"] = json!("5ms");
            group["config"]["majority"] = json!(chance(&mut self.rng, 0.5));
        }
        self.groups.push(group);
        self.groups.len() - 1
    }

    fn link(&mut self, from: usize, to: usize, call: Option<Json>) {
        let mut link = json!({ "between": [self.name(from), self.name(to)], "delay": { "constant": "1ms" } });
        if let Some(call) = call {
            link["call"] = call;
            let can_pool = matches!((self.kind(from), self.kind(to)), ("server" | "consumer", "sql-database"));
            if can_pool && chance(&mut self.rng, 0.5) {
                link["call"]["pool_size"] = json!(if self.style == Style::Generous { 10 } else { 2 });
            }
        }
        self.links.push(link);
    }

    /// Returns random call settings. Every call has a timeout or a deadline, since it would otherwise wait forever.
    fn call_settings(&mut self) -> Json {
        let (rng, is_generous) = (&mut self.rng, self.style == Style::Generous);
        let limits: &[&str] = if is_generous { &["4s", "6s"] } else { &["400ms", "700ms", "2s"] };
        let mut settings = Map::new();
        let (has_timeout, has_deadline) = pick(rng, &[(true, false), (true, false), (true, true), (false, true)]);
        settings.insert("timeout".into(), json!(if has_timeout { pick(rng, limits) } else { "0s" }));
        settings.insert("deadline".into(), json!(if has_deadline { pick(rng, limits) } else { "0s" }));
        let policies =
            ["round-robin", "least-connections", "peak-ewma", "consistent-hash", "jump-hash", "weighted", "nearest"];
        let options = [
            json!({ "choice": pick(rng, &policies) }),
            json!({ "retries": 1 + rng.below(2), "backoff": pick(rng, &["none", "full"]) }),
            json!({ "hedge": pick(rng, &["10ms", "50ms"]), "tied": chance(rng, 0.3) }),
            json!({ "window": if is_generous { 16 } else { 2 + rng.below(3) } }),
            json!({ "breaker": 1 + rng.below(3), "open": pick(rng, &["500ms", "5s"]) }),
            json!({ "max_ejection_percent": pick(rng, &[10, 100]), "panic_threshold": pick(rng, &[0, 50]) }),
            json!({ "cancel": true }),
        ];
        for option in options.iter().filter(|_| chance(rng, 0.4)) {
            settings.extend(option.as_object().cloned().unwrap_or_default());
        }
        Json::Object(settings)
    }

    /// Gives a component that has one set of call settings its backend.
    fn add_pool(&mut self, caller: usize, depth: u32) -> usize {
        let settings = self.call_settings();
        self.configure(caller, settings);
        let callee = self.add_callee(depth + 1);
        self.link(caller, callee, Some(json!({})));
        callee
    }

    /// Makes the clients send two types, and routes the second to a branch of its own, at the first proxy if there is one.
    fn add_types(&mut self, clients: usize) {
        self.configure(clients, json!({ "mix": "browse 60%, checkout" }));
        let entry = clients + 1;
        let router = if self.kind(entry) == "dispatcher" && self.groups[entry]["config"]["announced"].is_null() {
            entry
        } else {
            clients
        };
        let branch = self.add_callee(MAX_DEPTH - 1);
        self.link(router, branch, Some(json!({ "types": "checkout" })));
    }

    /// Adds a component that serves requests, with everything that it calls.
    fn add_callee(&mut self, depth: u32) -> usize {
        let inner =
            ["dispatcher", "dispatcher", "rate-limiter", "server", "server", "server", "cache", "queue", "topic"];
        let is_leaf = depth > 1 && self.rng.below(u64::from(MAX_DEPTH)) < u64::from(depth);
        let kind = pick(&mut self.rng, if is_leaf { &["server", "sql-database", "external-api"] } else { &inner });
        let group = self.add(kind);
        match kind {
            _ if is_leaf => {}
            "server" => self.add_dependencies(group, depth),
            "queue" | "topic" => self.add_workers(group),
            "cache" => _ = self.add_pool(group, depth),
            _ => {
                let backend = self.add_pool(group, depth);
                if matches!(self.kind(backend), "server" | "external-api")
                    && !self.is_scaled(backend)
                    && chance(&mut self.rng, 0.5)
                {
                    self.add_autoscaler(group, backend);
                }
            }
        }
        if kind == "server" && chance(&mut self.rng, 0.15) {
            self.add_replica_autoscaler(group);
        }
        group
    }

    fn add_dependencies(&mut self, server: usize, depth: u32) {
        if chance(&mut self.rng, 0.25) {
            let settings = self.call_settings();
            self.configure(server, settings);
            let fanout = 1 + self.rng.below(2);
            self.configure(server, json!({ "fanout": fanout }));
            let backend = self.add_callee(MAX_DEPTH);
            return self.link(server, backend, None);
        }
        let settings = json!({ "call_order": pick(&mut self.rng, &["sequential", "parallel"]), "blocking": chance(&mut self.rng, 0.8) });
        self.configure(server, settings);
        let cache = chance(&mut self.rng, 0.3).then(|| self.add("cache"));
        let callees: Vec<usize> = (0..1 + self.rng.below(2)).map(|_| self.add_callee(depth + 1)).collect();
        for callee in cache.into_iter().chain(callees) {
            let call = self.call_settings();
            self.link(server, callee, Some(call));
        }
    }

    fn add_workers(&mut self, queue: usize) {
        let (workers, ledger) = (self.add("consumer"), self.add("ledger"));
        // Some jobs outlast the worker's timeout. None outlasts its visibility timeout.
        let is_long = self.style == Style::Generous && chance(&mut self.rng, 0.3);
        self.groups[workers]["service"] = json!({ "constant": if is_long { "9s" } else { "5ms" } });
        let is_log = self.kind(queue) == "topic";
        if !is_log {
            self.configure(queue, json!({ "visibility": if is_long { "30s" } else { "5s" } }));
        }
        // A rebalance repeats the records in progress, which only a deduplicating ledger hides.
        if !(is_log && self.style == Style::Generous) && chance(&mut self.rng, 0.3) {
            self.add_replica_autoscaler(workers);
        }
        self.configure(ledger, json!({ "unique": self.style != Style::Generous }));
        self.link(queue, workers, Some(json!({})));
        self.link(workers, ledger, None);
        if chance(&mut self.rng, 0.5) {
            let (callee, call) = (self.add_callee(MAX_DEPTH), self.call_settings());
            self.link(workers, callee, Some(call));
        }
    }

    pub fn is_scaled(&self, group: usize) -> bool {
        let is_linked = |autoscaler| {
            self.links.iter().any(|link| link["between"] == json!([self.name(autoscaler), self.name(group)]))
        };
        !matches!(self.kind(group), "dispatcher" | "rate-limiter") && self.of_kind("autoscaler").any(is_linked)
    }

    fn add_replica_autoscaler(&mut self, group: usize) {
        let autoscaler = self.add("autoscaler");
        let metric = pick(&mut self.rng, &["utilization", "queue-depth"]);
        self.configure(autoscaler, json!({ "metric": metric, "most": 4, "every": "1s", "stabilization": "2s" }));
        self.configure(autoscaler, json!({ "target_utilization": 2, "target_queue_depth": 1 }));
        self.groups[group]["startup"] = json!("500ms");
        self.link(autoscaler, group, None);
    }

    fn add_autoscaler(&mut self, balancer: usize, servers: usize) {
        let autoscaler = self.add("autoscaler");
        let target = pick(&mut self.rng, &[0.2, 2.0]);
        self.groups[autoscaler]["config"] = json!({ "target": target, "least": 2, "most": 5, "cooldown": "2s" });
        self.configure(balancer, json!({ "announced": true }));
        self.configure(servers, json!({ "announce": true }));
        self.groups[servers]["startup"] = json!("500ms");
        self.link(autoscaler, balancer, None);
        self.link(autoscaler, servers, None);
    }

    /// Gives random values to a random third of a group's settings.
    fn scramble(&mut self, group: usize) {
        let kind = find_kind(self.kind(group)).expect("the kind exists");
        // The tests need a quiet first second, and requests that reach the components.
        let has_backend = self.links.iter().any(|link| link["between"][0] == self.name(group));
        let is_fixed = |name| {
            matches!(name, "start" | "announced" | "announce") || !has_backend && matches!(name, "fanout" | "parts")
        };
        for field in kind.fields().iter().filter(|field| !is_fixed(field.name)) {
            let values = candidates(kind.component, field);
            if !values.is_empty() && chance(&mut self.rng, 0.3) {
                self.groups[group]["config"][field.name] = pick(&mut self.rng, &values);
            }
        }
    }
}

impl std::fmt::Display for Design {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "seed {}: {}", self.seed, json!({ "groups": self.groups, "links": self.links }))
    }
}
