//! Infers a node's kind from the labels of its arrows, where its own label leaves room for that.

use crate::editor::mermaid::meanings::{Meaning, Meanings, role_in, terms};
use crate::editor::mermaid::words::{has_word, slug};

use super::{Arrow, Flowchart, Kind, kind_by_words};

/// These make a database a likely queue.
const JOB_WORDS: &str = "job task outbox";

/// Returns the kind of store that a node's arrows show it to be.
pub fn store_kind(flowchart: &Flowchart, arrows: &[Arrow], node: usize, kinds: &[Kind]) -> Option<Kind> {
    let title = flowchart.nodes[node].title();
    let is_unnamed = matches!(kinds[node], Kind::Service | Kind::Database) && kind_by_words(title).is_none();
    if (is_unnamed || matches!(kinds[node], Kind::Database | Kind::Cache)) && holds_jobs(flowchart, arrows, node, kinds)
    {
        return Some(Kind::Queue);
    }
    if !is_unnamed {
        return None;
    }
    let is_copy = role_in(title).has(Meaning::Replica);
    // "Hot standby" names only a role, whereas "Standby mailer" names a service.
    let is_only_copy = terms(&slug(title)).last().is_some_and(|term| term.meanings.has(Meaning::Replica));
    let mut kind = None;
    for arrow in arrows {
        let is_replication = has_word(&arrow.label, "replication replicate");
        if arrow.from == node && is_replication && kinds[arrow.to] != Kind::Cache {
            kind = Some(Kind::Database);
        }
        if arrow.to != node {
            continue;
        }
        let caller = kinds[arrow.from];
        if matches!(caller, Kind::Database | Kind::Cache) && (is_copy || is_replication) {
            return Some(caller);
        }
        if !flowchart.callees(node).is_empty() || !matches!(caller, Kind::Service | Kind::Worker) {
            continue;
        }
        let is_miss = has_word(&arrow.label, "miss") || arrow.meanings.has(Meaning::Fallback);
        let named = kind_by_words(&arrow.label);
        if matches!(named, Some(Kind::Cache | Kind::Database)) && !is_miss {
            kind = named;
        } else if is_only_copy && kinds.contains(&Kind::Database) {
            kind = Some(Kind::Database);
        }
    }
    kind
}

/// Returns whether a node is used as a queue. "Enqueue" shows that alone, whereas "push" or "poll" needs a second sign.
fn holds_jobs(flowchart: &Flowchart, arrows: &[Arrow], node: usize, kinds: &[Kind]) -> bool {
    let mut produced = Meanings::default();
    let mut consumed = Meanings::default();
    let mut has_producer = false;
    let is_app = |other: usize| matches!(kinds[other], Kind::Service | Kind::Worker | Kind::Clients);
    let is_use = |arrow: &&Arrow| arrow.to == node && is_app(arrow.from) || arrow.from == node && is_app(arrow.to);
    for Arrow { to, label, meanings, .. } in arrows.iter().filter(is_use) {
        // A store that also answers reads stays a store.
        if meanings.has(Meaning::Read) && !meanings.has(Meaning::Consume) || has_word(label, "cache") {
            return false;
        }
        if meanings.has(Meaning::Consume) {
            consumed.extend(*meanings);
        } else if *to == node {
            has_producer = true;
            produced.extend(*meanings);
        }
    }
    let title = flowchart.nodes[node].title();
    let is_produced = produced.has(Meaning::Produce);
    let is_consumed = consumed.has(Meaning::Consume);
    if produced.has(Meaning::Queueing) || is_produced && is_consumed {
        return true;
    }
    let is_job_table = (is_produced || is_consumed) && has_word(title, JOB_WORDS);
    match kinds[node] {
        // A frontend also "consumes" an API.
        Kind::Service => is_produced && !flowchart.callees(node).is_empty(),
        Kind::Cache if is_produced => !has_word(title, Kind::Cache.preset().name),
        _ => has_producer && (consumed.has(Meaning::Queueing) || is_job_table),
    }
}

/// Returns whether the labels show that a node gets jobs, and nothing calls it directly.
pub fn takes_jobs(flowchart: &Flowchart, arrows: &[Arrow], node: usize, kinds: &[Kind]) -> bool {
    let mut has_jobs = false;
    for &Arrow { from, to, meanings, .. } in arrows {
        if to == node && kinds[from] != Kind::Queue {
            if !(meanings.has(Meaning::Produce) && meanings.has(Meaning::Queueing)) {
                return false;
            }
            has_jobs = true;
        }
        let has_queue = kinds[to] == Kind::Queue
            || kinds[node] == Kind::Worker && flowchart.callees(to).iter().any(|next| kinds[*next] == Kind::Queue);
        has_jobs |= from == node && has_queue && meanings.has(Meaning::Consume);
    }
    has_jobs
}
