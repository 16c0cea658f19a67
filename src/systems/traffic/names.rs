//! The standard names of settings that were released under other names.

use crate::model::names::StandardNames;

pub(super) const GENERATOR: StandardNames = &[
    ("spacing", "arrivals"),
    ("about", "key_distribution"),
    ("apart", "metrics_by_class"),
    ("gap", "interarrival_time"),
    ("patience", "deadline_distribution"),
    ("limit", "max_requests"),
    ("window", "max_in_flight"),
    ("bound", "load_bound"),
    ("population", "users"),
];

pub(super) const DISPATCHER: StandardNames =
    &[("limit", "rate_limit"), ("announced", "wait_for_ready"), ("window", "max_in_flight"), ("bound", "load_bound")];

pub(super) const SERVER: StandardNames = &[
    ("refuse", "reject_when_full"),
    ("heed", "drop_expired"),
    ("longest", "max_queue"),
    ("target", "codel_target"),
    ("interval", "codel_interval"),
    ("announce", "announce_ready"),
    ("lifo", "lifo_threshold"),
    ("parts", "subtasks"),
    ("uses", "max_backends"),
    ("fails", "error_rate"),
    ("onward", "routes"),
    ("window", "max_in_flight"),
    ("bound", "load_bound"),
];

pub(super) const CACHE: StandardNames =
    &[("window", "max_in_flight"), ("bound", "load_bound"), ("grace", "stale_window")];
