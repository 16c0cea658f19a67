//! Builds the scenario that a workload's options describe.

use std::rc::Rc;

use serde_json::{Value as Json, json};

use crate::cli::output::{CliError, to_json};
use crate::scenario::{Code, Document, MAX_CODE_NODES, Problem};
use crate::sim::{Choice, Micros};
use crate::systems::maelstrom::{INIT_TIMEOUT, Workload, WorkloadConfig};

use super::options::{LatencyDistribution, MAX_TXN_LENGTH, MAX_WRITES_PER_KEY, WorkloadOptions};

pub const SERVICES: [&str; 4] = ["lin-kv", "seq-kv", "lww-kv", "lin-tso"];
/// Leaves room for the services and the clients' node.
const MAX_NODES: u32 = MAX_CODE_NODES - SERVICES.len() as u32 - 1;
/// The time between the last possible timeout and the end of the run.
const END_MARGIN: Micros = Micros::secs(1);
/// Maelstrom's defaults.
const TRANSACTION_KEYS: u32 = 10;
const WRITES_PER_KEY: u32 = 16;

impl WorkloadOptions {
    /// Returns a scenario without code, with some of the [`SERVICES`].
    pub fn to_document(&self, services: &[&str]) -> Result<Document, CliError> {
        let count = self.node_count();
        if count > MAX_NODES {
            return Err(CliError::new(format!("--node-count: expected 1 to {MAX_NODES} nodes, found {count}")));
        }
        if self.has_latency_limit() && !matches!(self.workload, Workload::Broadcast | Workload::GSet) {
            return Err(CliError::new("--max-latency and --max-median-latency apply only to broadcast and g-set"));
        }
        let mut groups = vec![
            json!({ "name": "clients", "kind": "workload", "config": self.settings() }),
            json!({ "name": "nodes", "prefix": "n", "kind": "program", "count": count }),
        ];
        groups.extend(services.iter().map(|name| json!({ "name": name, "kind": name, "tier": 0 })));
        let mut links = Vec::new();
        for server in ["nodes"].iter().chain(services) {
            // A service replies to a client if a node forwards the client's request.
            links.push(json!({ "between": ["clients", server], "delay": { "constant": "0ms" } }));
            links.push(json!({ "between": ["nodes", server], "delay": self.delay() }));
        }
        let document = json!({
            "name": format!("test-{}", word(self.workload)),
            "title": format!("Test of {} on {count} {}", word(self.workload), if count == 1 { "node" } else { "nodes" }),
            "length": to_json(&self.length()),
            "layout": "ring",
            "groups": groups,
            "links": links,
            "checks": self.checks(),
            "nemesis": {
                "faults": to_json(&self.nemesis),
                "group": "nodes",
                "interval": to_json(&self.nemesis_interval),
                "until": to_json(&self.time_limit),
                "aims": self.aims(),
            },
        });
        Document::from_json(&document.to_string())
            .map_err(|problems| CliError::Messages(problems.iter().map(blame_option).collect()))
    }

    fn has_latency_limit(&self) -> bool {
        self.max_median_latency.or(self.max_latency).is_some()
    }

    fn length(&self) -> Micros {
        let WorkloadConfig { recovery, timeout, .. } = WorkloadConfig::default();
        let recovery = if self.workload.has_final_reads() { recovery } else { Micros::ZERO };
        // A node that never answers `init` must be reported, however short the workload is.
        (self.time_limit + recovery + timeout).max(INIT_TIMEOUT) + END_MARGIN
    }

    fn settings(&self) -> Json {
        let has_transactions = self.workload.has_transactions();
        let has_short_keys = has_transactions || self.workload == Workload::Kafka;
        let writes_per_key = self.max_writes_per_key.or(has_short_keys.then_some(WRITES_PER_KEY));
        let settings = [
            ("workload", json!(word(self.workload))),
            ("rate", json!(self.rate)),
            ("time_limit", to_json(&self.time_limit)),
            ("concurrency", json!(self.client_count())),
            ("topology", json!(word(self.topology))),
            ("consistency_model", json!(self.consistency_model().map(word))),
            ("key_count", json!(self.key_count.or(has_transactions.then_some(TRANSACTION_KEYS)))),
            ("repeats_values", json!(true)),
            ("max_writes_per_key", json!(writes_per_key.map(|count| count.clamp(1, MAX_WRITES_PER_KEY)))),
            ("max_txn_length", json!(self.max_txn_length.map(|length| length.clamp(1, MAX_TXN_LENGTH)))),
            ("availability", json!(self.availability)),
            ("max_messages_per_op", json!(self.max_messages_per_op)),
            ("max_median_latency", to_json(&self.max_median_latency)),
            ("max_latency", to_json(&self.max_latency)),
        ];
        settings.into_iter().filter(|(_, value)| !value.is_null()).collect()
    }

    fn checks(&self) -> Vec<&'static str> {
        let mut checks = vec!["no-program-errors", "valid-replies", self.workload.check_name()];
        checks.extend(self.availability.map(|_| "request-availability"));
        checks.extend(self.max_messages_per_op.map(|_| "messages-per-operation"));
        checks.extend(self.has_latency_limit().then_some("stable-latency"));
        checks
    }

    fn delay(&self) -> Json {
        let (mean, max) = (to_json(&self.latency), to_json(&(self.latency + self.latency)));
        match (self.latency_dist, self.latency) {
            (LatencyDistribution::Constant, _) | (_, Micros(0)) => json!({ "constant": mean }),
            (LatencyDistribution::Uniform, _) => json!({ "uniform": { "min": "0ms", "max": max } }),
            (LatencyDistribution::Exponential, _) => json!({ "exponential": { "mean": mean } }),
        }
    }
}

/// Replaces a scenario's code. The result may exceed the size limit of a scenario file.
pub fn with_code(document: Document, code: &Code) -> Result<Rc<Document>, CliError> {
    let document = Document { code: Some(code.clone()), ..document };
    match &document.problems()[..] {
        [] => Ok(Rc::new(document)),
        problems => Err(CliError::Messages(problems.iter().map(Problem::to_string).collect())),
    }
}

/// Removes a scenario's code and exercise, for a run of processes. Their faults are planned in advance, so none is aimed.
pub fn without_code(mut document: Document) -> Rc<Document> {
    document.nemesis.iter_mut().for_each(|nemesis| nemesis.aims = false);
    Rc::new(Document { code: None, exercise: None, ..document })
}

fn word<T: Choice>(choice: T) -> &'static str {
    T::WORDS[choice.index()]
}

/// Reports an invalid setting of the workload under its option, which has the same name.
fn blame_option(problem: &Problem) -> String {
    match problem.at.split_once(".config.") {
        Some((_, setting)) => format!("--{}: {}", setting.replace('_', "-"), problem.told),
        None => problem.to_string(),
    }
}
