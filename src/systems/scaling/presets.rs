//! The system's entries in the editor's palette.

use crate::common::part_defaults;
use crate::model::preset::Preset;
use crate::sim::Micros;

pub(super) const PRESETS: &[(usize, Preset)] = &[(10, AUTOSCALER)];

const AUTOSCALER: Preset = Preset {
    kind: "autoscaler",
    title: "Autoscaler",
    name: "autoscaler",
    keywords: "autoscaling scale scaling hpa kubernetes k8s keda horizontal pod",
    fields: r#"{"config":{"metric":"utilization"}}"#,
    // For the replicas of a new service, and the default duration of a scenario.
    defaults: || part_defaults::autoscaler(2, Micros::secs(60)),
    settings: &[
        ("config.metric", "Scale on"),
        ("config.target", "Target requests in flight"),
        ("config.target_utilization", "Target utilization"),
        ("config.target_queue_depth", "Target queue depth per replica"),
        ("config.least", "Min replicas"),
        ("config.most", "Max replicas"),
        ("config.every", "Decision interval"),
        ("config.stabilization", "Wait before scaling in"),
    ],
    conditions: &[
        ("config.target", "config.metric", &["", "in-flight"]),
        ("config.target_utilization", "config.metric", &["utilization"]),
        ("config.target_queue_depth", "config.metric", &["queue-depth"]),
    ],
};
