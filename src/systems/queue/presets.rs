//! The system's entries in the editor's palette.

use crate::common::part_defaults;
use crate::model::preset::Preset;

pub(super) const PRESETS: &[(usize, Preset)] = &[(6, QUEUE), (8, WORKER)];

const QUEUE: Preset = Preset {
    kind: "queue",
    title: "Queue",
    name: "queue",
    keywords: "message job task broker sqs rabbitmq pubsub",
    fields: "{}",
    defaults: Vec::new,
    settings: &[
        ("config.capacity", "Capacity"),
        ("config.visibility", "Visibility timeout"),
        ("config.max_receives", "Dead-letter after deliveries"),
        ("config.deletes", "Delivery guarantee"),
        ("cores", "Threads"),
    ],
    conditions: &[],
};

const WORKER: Preset = Preset {
    kind: "consumer",
    title: "Worker",
    name: "worker",
    keywords: "workers consumer background job sidekiq celery",
    fields: r#"{"count":2,"service":{"exponential":{"mean":"50ms"}},"config":{"poll":"100ms"}}"#,
    defaults: part_defaults::workers,
    settings: &[
        ("service", "Mean job time"),
        ("config.poll", "Poll interval"),
        ("config.patience", "Timeout for a job's calls"),
        ("config.poison", "Fail every nth job"),
        ("startup", "Startup time"),
    ],
    conditions: &[],
};
