//! Why an autoscaler, or one of its settings, has no effect where it is connected.

use crate::model::{Advisor, Site};
use crate::sim::Value;
use crate::systems::traffic::advice::callers;
use crate::systems::traffic::is_balancer;

use super::autoscaler::is_scalable;
use super::replica_set::is_workload;

pub(super) const AUTOSCALER: Advisor =
    Advisor { why_idle, why_ignored, why_unused: |_| Some("an autoscaler serves no requests"), ..Advisor::SILENT };

fn why_idle(site: Site) -> Option<&'static str> {
    let workloads = site.neighbors().filter(|group| is_workload(group.template().kind)).count();
    if site.is_none_of("metric", &["in-flight"]) {
        return match workloads {
            0 => Some("it has nothing to scale: drag it onto a service or a worker"),
            1 => None,
            _ => Some("it scales only one of the groups of servers that it is connected to"),
        };
    }
    let mut scalable = site.neighbors().filter(|group| is_scalable(group.template().kind));
    let Some(servers) = scalable.next() else {
        if workloads > 0 {
            return Some("workers scale only on utilization or queue-depth");
        }
        return Some("it has nothing to scale: connect it to a group of servers or machines");
    };
    let is_polled = |group: Site| is_balancer(group.template().kind) && site.template().link_to(group.group).is_some();
    if scalable.next().is_some() {
        Some("it scales only one of the groups of servers that it is connected to")
    } else if !site.neighbors().any(is_polled) {
        Some("it has nothing to measure: connect it to the load balancer in front of the servers")
    } else if !callers(servers).all(is_polled) {
        Some(
            "the servers also get requests that it can neither measure nor drain: connect it to all their load balancers",
        )
    } else {
        None
    }
}

fn why_ignored(site: Site, setting: &str) -> Option<&'static str> {
    let metrics: &[&str] = match setting {
        "target" | "cooldown" | "handover" => &["in-flight"],
        "target_utilization" => &["utilization"],
        "target_queue_depth" => &["queue-depth"],
        "tolerance" => &["utilization", "queue-depth"],
        _ => &[],
    };
    if !metrics.is_empty() && site.is_none_of("metric", metrics) {
        return Some("the chosen metric does not use it");
    }
    match (setting, site.value("least"), site.value("most")) {
        ("handover", ..) if site.is_off("drain") => Some("drain is off"),
        ("most", Some(Value::Number(least)), Some(Value::Number(most))) if most < least => Some("min is higher"),
        _ => None,
    }
}
