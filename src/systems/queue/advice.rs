//! Why a queue or a worker, or one of its settings, has no effect where it is connected.

use crate::common::calls::has_call;
use crate::model::{Advisor, ComponentKind, Site};
use crate::systems::traffic::advice::{why_call_ignores, why_uncalled};

use super::{Consumer, Queue};

pub(super) const QUEUE: Advisor = Advisor {
    why_idle: |site| {
        let has_worker = site.neighbors().any(|worker| delivers(site, worker));
        why_uncalled(site).or((!has_worker).then_some("no worker takes its jobs"))
    },
    why_ignored: |site, setting| {
        let is_for_redelivery = matches!(setting, "visibility" | "max_receives");
        (is_for_redelivery && site.is_none_of("deletes", &["when-done"]))
            .then_some("each job is delivered at most once")
    },
    ..Advisor::SILENT
};

pub(super) const CONSUMER: Advisor = Advisor {
    why_idle: |site| {
        let is_source = |source: Site| delivers(source, site) || has_call(site.templates, source.group, site.group);
        (!site.neighbors().any(is_source)).then_some("no queue delivers jobs to it")
    },
    why_call_ignores: |call, callee, setting| match setting {
        "timeout" if call.duration("patience").is_some_and(|limit| call.duration("timeout") > Some(limit)) => {
            Some("the worker's own timeout is shorter")
        }
        "requests" if call.is_none_of("requests", &["all", "cache-misses", "writes"]) => {
            Some("a worker's calls are writes, so it never makes this call")
        }
        _ => why_call_ignores(call, callee, setting),
    },
    why_unused: |field| match field {
        "cores" | "discipline" => Some("a worker has one job at a time; add replicas for more"),
        "disk" => Some("this component writes nothing to disk"),
        _ => None,
    },
    ..Advisor::SILENT
};

/// Returns whether a worker polls a linked queue. One that has an arrow from any queue polls only those queues.
fn delivers(queue: Site, worker: Site) -> bool {
    let has_arrow = |from: Site, to: Site| has_call(queue.templates, from.group, to.group);
    let has_other_source =
        || worker.neighbors().any(|other| other.template().kind == Queue::KIND && has_arrow(other, worker));
    (queue.template().kind, worker.template().kind) == (Queue::KIND, Consumer::KIND)
        && (has_arrow(queue, worker) || !has_arrow(worker, queue) && !has_other_source())
}
