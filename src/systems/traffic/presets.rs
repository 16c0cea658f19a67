//! The system's entries in the editor's palette.

use crate::common::part_defaults;
use crate::model::preset::{COHERENCY, POLICY, Preset, QUEUE_SIZE, RETRIES, SERVICE_TIME, TIMEOUT};
use crate::sim::Micros;

pub(super) const PRESETS: &[(usize, Preset)] = &[
    (0, CLIENTS),
    (1, LOAD_BALANCER),
    (2, RATE_LIMITER),
    (3, SERVICE),
    (4, CACHE),
    (5, SQL_DATABASE),
    (9, EXTERNAL_API),
];

/// The settings of [`CLIENTS`], to which the proxies are sized.
const CLIENT_RATE: f64 = 100.0;
const CLIENT_TIMEOUT: Micros = Micros::secs(2);

const CLIENTS: Preset = Preset {
    kind: "generator",
    title: "Clients",
    name: "clients",
    keywords: "users traffic load generator browser mobile producer steady ramp spike",
    fields: r#"{"config":{"rate":100,"keys":1000,"about":"popular","write_fraction":0.1,"timeout":"2s"}}"#,
    defaults: Vec::new,
    settings: &[
        ("config.rate", "Requests per second"),
        ("config.shape", "Traffic shape"),
        ("config.peak_rate", "Peak requests per second"),
        ("config.peak_start", "Spike or ramp start"),
        ("config.peak_duration", "Spike or ramp duration"),
        ("config.write_fraction", "Fraction of writes"),
        ("config.mix", "Request types"),
        TIMEOUT,
    ],
    conditions: &[
        ("config.peak_start", "config.shape", &["ramp", "spike"]),
        ("config.peak_duration", "config.shape", &["ramp", "spike"]),
    ],
};

const LOAD_BALANCER: Preset = Preset {
    kind: "dispatcher",
    title: "Load balancer",
    name: "balancer",
    keywords: "lb nginx haproxy envoy elb alb reverse proxy api gateway ingress router outlier ejection panic threshold nearest geo",
    fields: "{}",
    defaults: || part_defaults::balancer(part_defaults::MIN_HOP, CLIENT_TIMEOUT),
    settings: &[
        POLICY,
        TIMEOUT,
        RETRIES,
        ("config.breaker", "Eject after failures"),
        ("config.max_ejection_percent", "Max ejected"),
        ("config.panic_threshold", "Panic threshold"),
        ("config.window", "Connections per server"),
        ("config.health_check_interval", "Health check interval"),
    ],
    conditions: &[],
};

const RATE_LIMITER: Preset = Preset {
    kind: "rate-limiter",
    title: "Rate limiter",
    name: "limiter",
    keywords: "throttle token bucket quota admission control api gateway",
    fields: "{}",
    defaults: || part_defaults::limiter(CLIENT_RATE, CLIENT_TIMEOUT),
    settings: &[("config.limit", "Requests per second"), ("config.burst", "Burst"), POLICY, TIMEOUT, RETRIES],
    conditions: &[],
};

const SERVICE: Preset = Preset {
    kind: "server",
    title: "Service",
    name: "api",
    keywords: "api web app application server backend microservice thread pool",
    fields: r#"{"count":2,"cores":16,"service":{"exponential":{"mean":"5ms"}},"inbox":100}"#,
    defaults: Vec::new,
    settings: &[
        ("cores", "Threads"),
        SERVICE_TIME,
        QUEUE_SIZE,
        ("config.call_order", "Call order"),
        COHERENCY,
        ("config.refuse_when_down", "Refuses connections while down"),
    ],
    conditions: &[],
};

const CACHE: Preset = Preset {
    kind: "cache",
    title: "Cache",
    name: "cache",
    keywords: "redis memcached valkey cdn varnish lru",
    fields: r#"{"cores":4,"service":{"exponential":{"mean":"1ms"}},"config":{"size":200,"timeout":"1s"}}"#,
    defaults: part_defaults::cache,
    settings: &[
        ("config.ttl", "Time to live"),
        ("config.size", "Entries"),
        ("config.warm", "Starts warm"),
        ("config.protection", "Stampede protection"),
        SERVICE_TIME,
        ("cores", "Threads"),
    ],
    conditions: &[],
};

const SQL_DATABASE: Preset = Preset {
    kind: "sql-database",
    title: "SQL database",
    name: "db",
    keywords: "db postgres postgresql mysql mariadb rds aurora connection pool primary read replica failover storage \
               hikaricp replication lag stale majority quorum split brain",
    fields: r#"{"cores":10,"service":{"exponential":{"mean":"20ms"}},"inbox":200,"config":{"replication":"asynchronous"}}"#,
    defaults: Vec::new,
    settings: &[
        ("cores", "Concurrent queries"),
        ("config.max_connections", "Connection limit"),
        ("service", "Mean query time"),
        QUEUE_SIZE,
        COHERENCY,
        ("config.replication", "Replication"),
        ("config.replication_lag", "Replication lag"),
        ("config.failover_time", "Failover time"),
        ("config.majority", "Failover needs a majority"),
    ],
    conditions: &[],
};

const EXTERNAL_API: Preset = Preset {
    kind: "external-api",
    title: "External API",
    name: "external",
    keywords: "third party payment provider stripe saas vendor http s3 object store blob bucket",
    fields: r#"{"cores":100,"service":{"exponential":{"mean":"80ms"}},"inbox":100}"#,
    defaults: Vec::new,
    settings: &[
        ("service", "Mean latency"),
        ("config.fails", "Error rate"),
        ("cores", "Concurrency limit"),
        QUEUE_SIZE,
        COHERENCY,
    ],
    conditions: &[],
};
