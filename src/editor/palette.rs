//! The common components of an architecture, as presets of the component kinds.

use crate::scenario::Tree;
use crate::sim::CompactSort;

use super::path;

/// A component in the palette.
pub struct Preset {
    /// The component kind.
    pub kind: &'static str,
    /// The name in the palette.
    pub title: &'static str,
    /// The name of the first group of this kind.
    pub(super) name: &'static str,
    /// Search keywords, in lowercase and separated by spaces.
    keywords: &'static str,
    /// The group's initial fields, as JSON.
    pub(super) fields: &'static str,
    /// The most useful settings: their paths within the group, and their labels.
    pub(super) settings: &'static [(&'static str, &'static str)],
}

const SERVICE_TIME: (&str, &str) = ("service", "Mean service time");
const QUEUE_SIZE: (&str, &str) = ("inbox", "Queue size");
const COHERENCY: (&str, &str) = ("config.coherency", "Slowdown under load (κ)");
const POLICY: (&str, &str) = ("config.choice", "Policy");
const TIMEOUT: (&str, &str) = ("config.timeout", "Timeout");
const RETRIES: (&str, &str) = ("config.retries", "Retries");

/// The settings that are featured only while another has one of some values: the setting, the other and the values.
const CONDITIONS: [(&str, &str, &[&str]); 5] = [
    ("config.peak_start", "config.shape", &["ramp", "spike"]),
    ("config.peak_duration", "config.shape", &["ramp", "spike"]),
    ("config.target", "config.metric", &["", "in-flight"]),
    ("config.target_utilization", "config.metric", &["utilization"]),
    ("config.target_queue_depth", "config.metric", &["queue-depth"]),
];

/// The palette, in the order in which a request meets the components.
pub const PALETTE: &[Preset] = &[
    Preset {
        kind: "generator",
        title: "Clients",
        name: "clients",
        keywords: "users traffic load generator browser mobile producer steady ramp spike",
        fields: r#"{"config":{"rate":100,"keys":1000,"about":"popular","write_fraction":0.1,"timeout":"2s"}}"#,
        settings: &[
            ("config.rate", "Requests per second"),
            ("config.shape", "Traffic shape"),
            ("config.peak_rate", "Peak requests per second"),
            ("config.peak_start", "Spike or ramp start"),
            ("config.peak_duration", "Spike or ramp duration"),
            ("config.write_fraction", "Fraction of writes"),
            TIMEOUT,
        ],
    },
    Preset {
        kind: "dispatcher",
        title: "Load balancer",
        name: "balancer",
        keywords: "lb nginx haproxy envoy elb alb reverse proxy api gateway ingress router outlier ejection panic threshold nearest geo",
        fields: r#"{"config":{"choice":"least-connections","timeout":"2s"}}"#,
        settings: &[
            POLICY,
            TIMEOUT,
            RETRIES,
            ("config.breaker", "Eject after failures"),
            ("config.max_ejection_percent", "Max ejected"),
            ("config.panic_threshold", "Panic threshold"),
            ("config.window", "Connections per server"),
        ],
    },
    Preset {
        kind: "rate-limiter",
        title: "Rate limiter",
        name: "limiter",
        keywords: "throttle token bucket quota admission control api gateway",
        fields: r#"{"config":{"limit":150,"burst":30,"choice":"least-connections","timeout":"2s"}}"#,
        settings: &[("config.limit", "Requests per second"), ("config.burst", "Burst"), POLICY, TIMEOUT, RETRIES],
    },
    Preset {
        kind: "server",
        title: "Service",
        name: "api",
        keywords: "api web app application server backend microservice thread pool",
        fields: r#"{"count":2,"cores":16,"service":{"exponential":{"mean":"5ms"}},"inbox":100}"#,
        settings: &[("cores", "Threads"), SERVICE_TIME, QUEUE_SIZE, ("config.call_order", "Call order"), COHERENCY],
    },
    Preset {
        kind: "cache",
        title: "Cache",
        name: "cache",
        keywords: "redis memcached valkey cdn varnish lru",
        fields: r#"{"cores":4,"service":{"exponential":{"mean":"1ms"}},"config":{"ttl":"60s","size":200,"timeout":"1s"}}"#,
        settings: &[
            ("config.ttl", "Time to live"),
            ("config.size", "Entries"),
            ("config.protection", "Stampede protection"),
            SERVICE_TIME,
            ("cores", "Threads"),
        ],
    },
    Preset {
        kind: "sql-database",
        title: "SQL database",
        name: "db",
        keywords: "db postgres postgresql mysql mariadb rds aurora connection pool primary read replica failover storage \
                   hikaricp replication lag stale majority quorum split brain",
        fields: r#"{"cores":10,"service":{"exponential":{"mean":"20ms"}},"inbox":200,"config":{"replication":"asynchronous"}}"#,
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
    },
    Preset {
        kind: "queue",
        title: "Queue",
        name: "queue",
        keywords: "message job task broker sqs rabbitmq pubsub",
        fields: "{}",
        settings: &[
            ("config.capacity", "Capacity"),
            ("config.visibility", "Visibility timeout"),
            ("config.max_receives", "Dead-letter after deliveries"),
            ("config.deletes", "Delivery guarantee"),
            ("cores", "Threads"),
        ],
    },
    Preset {
        kind: "topic",
        title: "Partitioned log",
        name: "log",
        keywords: "kafka kinesis redpanda pulsar topic event stream partitions",
        fields: "{}",
        settings: &[("config.partitions", "Partitions"), ("config.session_timeout", "Session timeout")],
    },
    Preset {
        kind: "consumer",
        title: "Worker",
        name: "worker",
        keywords: "workers consumer background job sidekiq celery",
        fields: r#"{"count":2,"service":{"exponential":{"mean":"50ms"}},"config":{"poll":"100ms"}}"#,
        settings: &[
            ("service", "Mean job time"),
            ("config.poll", "Poll interval"),
            ("config.patience", "Timeout for a job's calls"),
            ("config.poison", "Fail every nth job"),
            ("startup", "Startup time"),
        ],
    },
    Preset {
        kind: "external-api",
        title: "External API",
        name: "external",
        keywords: "third party payment provider stripe saas vendor http s3 object store blob bucket",
        fields: r#"{"cores":100,"service":{"exponential":{"mean":"80ms"}},"inbox":100}"#,
        settings: &[
            ("service", "Mean latency"),
            ("config.fails", "Error rate"),
            ("cores", "Concurrency limit"),
            QUEUE_SIZE,
            COHERENCY,
        ],
    },
    Preset {
        kind: "autoscaler",
        title: "Autoscaler",
        name: "autoscaler",
        keywords: "autoscaling scale scaling hpa kubernetes k8s keda horizontal pod",
        fields: r#"{"config":{"metric":"utilization","most":10,"every":"5s","stabilization":"30s"}}"#,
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
    },
];

impl Preset {
    /// Returns the settings to feature for a group of this kind.
    pub(super) fn featured(&self, group: &Tree) -> impl Iterator<Item = &(&'static str, &'static str)> {
        self.settings.iter().filter(move |(setting, _)| {
            let condition = CONDITIONS.iter().find(|(conditional, ..)| conditional == setting);
            condition.is_none_or(|(_, other, values)| values.contains(&path::text(group, other)))
        })
    }

    /// Returns the preset of a component kind.
    pub fn for_kind(kind: &str) -> Option<&'static Preset> {
        PALETTE.iter().find(|preset| preset.kind == kind)
    }

    /// Returns the presets that match every word of a query. Matches in the title come first.
    pub fn search(query: &str) -> Vec<&'static Preset> {
        let query = query.to_lowercase();
        let is_match = |preset: &&Preset| query.split_whitespace().all(|word| preset.matches(word));
        let mut presets: Vec<_> = PALETTE.iter().filter(is_match).collect();
        presets.compact_sort_by_key(|preset| {
            preset.name != query.trim() && !preset.title.to_lowercase().contains(query.trim())
        });
        presets
    }

    /// Returns whether a lowercase word, or its singular, begins one of the preset's words.
    pub(super) fn matches(&self, word: &str) -> bool {
        let words = format!("{} {}", self.title.to_lowercase(), self.keywords);
        let singular = word.strip_suffix('s').filter(|stem| stem.len() > 2).unwrap_or(word);
        words.split(' ').any(|keyword| keyword.starts_with(word) || keyword == singular)
    }
}
