//! The values that the tests try for each setting.

use serde_json::{Value as Json, json};

use crate::sim::{Field, FieldKind, RngStream};

pub fn pick<T: Clone>(rng: &mut RngStream, items: &[T]) -> T {
    items[rng.below(items.len() as u64) as usize].clone()
}

pub fn chance(rng: &mut RngStream, probability: f64) -> bool {
    rng.unit() < probability
}

/// Returns values that matter in a run of a few seconds, or none if the setting cannot be changed during a run.
pub fn candidates(kind: &str, field: &Field) -> Vec<Json> {
    let values = match ((field.kind)(), kind, field.name) {
        (.., "replication" | "metric" | "partitions" | "strict" | "warm") => json!([]),
        (FieldKind::Flag, ..) => json!([true, false]),
        (FieldKind::Choice(choices), ..) => json!(choices),
        (FieldKind::Law | FieldKind::Shares | FieldKind::Script, ..) => json!([]),
        (_, "generator", "limit") => json!([0, 150]),
        (_, "generator", "start") => json!(["1s", "5s"]),
        (_, "generator", "stop") => json!(["0s", "4s"]),
        (_, "autoscaler", "target") => json!([0.1, 1, 20]),
        (.., "rate" | "peak_rate" | "limit") => json!([15, 40, 90]),
        (.., "population") => json!([0, 2, 12]),
        (.., "timeout" | "deadline" | "patience") => json!(["60ms", "300ms", "1s"]),
        (.., "hedge" | "base" | "cap" | "target" | "interval") => json!(["5ms", "40ms", "200ms"]),
        (.., "think" | "poll" | "max_wait" | "open" | "decay" | "every") => json!(["20ms", "300ms", "2s"]),
        (.., "ttl" | "grace" | "visibility" | "failover_time") => json!(["200ms", "1s", "3s"]),
        (.., "cooldown" | "queue_cooldown" | "stabilization") => json!(["0s", "3s"]),
        (.., "poll_timeout") => json!(["0s", "50ms"]),
        (.., "peak_start" | "peak_duration") => json!(["1s", "4s"]),
        (
            ..,
            "write_fraction" | "fails" | "ratio" | "contention" | "coherency" | "share" | "tolerance" | "ttl_jitter",
        ) => {
            json!([0, 0.1, 0.6])
        }
        (.., "cv2" | "beta" | "budget") => json!([0.5, 4, 30]),
        (.., "retries" | "breaker" | "window" | "hold" | "longest" | "lifo" | "poison") => json!([0, 1, 3]),
        (.., "fanout" | "quorum" | "parts" | "uses" | "max_receives" | "class") => json!([0, 1, 2]),
        (.., "batch" | "choices" | "weight" | "burst" | "least" | "most") => json!([1, 2, 4]),
        (.., "keys" | "size" | "capacity" | "virtual_nodes") => json!([2, 20, 500]),
        (.., "max_ejection_percent" | "panic_threshold") => json!([0, 50, 100]),
        (.., "replication_lag" | "read_primary_for") => json!(["0s", "50ms", "1s"]),
        (.., "max_connections") => json!([1, 5, 100]),
        (.., "session_timeout") => json!(["1s", "10s"]),
        (.., "target_utilization" | "target_queue_depth") => json!([1, 10, 90]),
        (.., "health_check_interval") => json!(["0s", "100ms", "500ms"]),
        (.., "unhealthy_threshold" | "healthy_threshold") => json!([1, 2, 4]),
        (.., "flush") => json!([0, 1]),
        (.., "bound") => json!([100, 400]),
        (.., name) => panic!("add values for the setting {name} of a {kind}"),
    };
    values.as_array().cloned().unwrap_or_default()
}
