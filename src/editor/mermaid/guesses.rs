//! Infers what a flowchart leaves unsaid: each node's kind, name and replicas, and which subgraphs are regions.

use crate::common::calls::service_name;
use crate::editor::{PALETTE, Preset};
use crate::model::CallRole;

use super::arrows::{ArrowGuess, Mode};
use super::flowchart::{Edge, Flowchart, Heads, Shape};
use super::words::{has_word, is_listed, slug, unique_name, words};

/// A larger number after an `x` is no count.
const MAX_COUNT: u32 = 250;
/// The names that only look like counts.
const NOT_COUNTS: [&str; 3] = ["x11", "x64", "x86"];
/// The maximum replicas of a group. Those of a database or a log form a full mesh, and have a lower limit.
const MAX_REPLICAS: u32 = 50;

/// The components of the palette that make or take calls, in its order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Clients,
    Balancer,
    Limiter,
    Service,
    Cache,
    Database,
    Queue,
    Log,
    Worker,
    External,
}

impl Kind {
    pub const ALL: [Kind; 10] = [
        Kind::Clients,
        Kind::Balancer,
        Kind::Limiter,
        Kind::Service,
        Kind::Cache,
        Kind::Database,
        Kind::Queue,
        Kind::Log,
        Kind::Worker,
        Kind::External,
    ];

    /// Returns the kind whose rules for arrows apply. A log is connected like a queue.
    pub(super) fn role(self) -> Kind {
        if self == Kind::Log { Kind::Queue } else { self }
    }

    pub(super) fn has_routes(self) -> bool {
        CallRole::of(self.preset().kind).has_routes()
    }

    pub(super) fn has_call_settings(self) -> bool {
        CallRole::of(self.preset().kind).has_call_settings()
    }

    pub(super) fn max_replicas(self) -> u32 {
        if matches!(self, Kind::Database | Kind::Log) { crate::common::calls::MAX_REPLICAS } else { MAX_REPLICAS }
    }

    pub fn preset(self) -> &'static Preset {
        &PALETTE[self as usize]
    }
}

/// Nouns for what a component is. The last one in a label decides: a "user database" is a database.
const NOUNS: [(Kind, &str); 9] = [
    (
        Kind::Clients,
        "client user customer browser visitor mobile phone iphone ios android internet device actor player shopper buyer guest employee crowd k6 locust jmeter cliente usuario utilisateur 用户 客户端 浏览器 クライアント ユーザー пользовател клиент",
    ),
    (
        Kind::Balancer,
        "lb balancer loadbalancer proxy gateway gw ingress router routing cdn vip tunnel 负载均衡 网关 ロードバランサ",
    ),
    (Kind::Limiter, "limiter throttle throttler waf"),
    (
        Kind::Service,
        "service svc microservice api server app application backend frontend ui console portal function lambda",
    ),
    (Kind::Cache, "cache caching 缓存 キャッシュ"),
    (Kind::Database, "db database datastore store storage sql warehouse 数据库 データベース"),
    (Kind::Queue, "queue broker bus topic stream mq dlq 队列"),
    (Kind::Worker, "worker consumer subscriber processor"),
    (Kind::External, "external provider vendor saas bucket smtp party"),
];

/// Products, which outrank a vague noun: a "Redis server" is a cache.
const PRODUCTS: [(Kind, &str); 7] = [
    (
        Kind::Balancer,
        "nginx haproxy envoy traefik caddy kong elb alb nlb cloudfront cloudflare cloudflared istio keepalived",
    ),
    (Kind::Cache, "redis memcached memcache valkey varnish elasticache"),
    (
        Kind::Database,
        "postgres postgresql pg mysql mariadb sqlite mssql oracle rds aurora mongo mongodb cassandra dynamodb cockroachdb \
         spanner firestore elasticsearch opensearch clickhouse influxdb neo4j",
    ),
    (Kind::Queue, "rabbitmq rabbit sqs sns nats pubsub activemq rocketmq eventbridge bullmq"),
    (Kind::Log, "kafka kinesis pulsar redpanda msk"),
    (Kind::Worker, "celery sidekiq"),
    (
        Kind::External,
        "s3 gcs minio stripe paypal adyen twilio sendgrid mailgun ses slack openai auth0 okta cognito firebase github gemini anthropic bedrock textract",
    ),
];

/// Connection poolers, which a database's name or shape would otherwise turn into the database.
const POOLERS: &str = "pgbouncer pgpool proxysql pgcat pooler";
/// Boxes that say where a service is, or that group its instances. Requests go past them.
const DIRECTORIES: &str = "dns route53 sentinel consul eureka discovery asg";
/// Monitoring, deployment and coordination. A queue has its own dead letters.
const PASSIVE_WORDS: &str = "prometheus grafana loki tempo jaeger zipkin kibana logstash fluentd fluent promtail alloy datadog \
                             sentry alertmanager cloudwatch otel opentelemetry telemetry monitoring monitor observability \
                             metric tracing exporter zookeeper etcd patroni autoscaler hpa configmap argo argocd jenkins \
                             terraform velero flagd dlq";
/// Pairs of words that do the same.
const DIRECTORY_PHRASES: [&str; 3] = ["scaling group", "target group", "service registry"];
const PASSIVE_PHRASES: [&str; 2] = ["control plane", "dead letter"];
const CLIENT_PHRASES: [&str; 2] = ["load generator", "load test"];
const REGION_WORDS: &str = "region datacenter datacentre us usa eu uk ap apac emea asia europe america australia east west \
                            eastus westus westeurope northeurope virginia ohio oregon ireland frankfurt london tokyo \
                            singapore sydney mumbai";
const REPLICA_WORDS: &str = "replica instance pod node server worker consumer copies";

#[derive(Clone, Debug, PartialEq)]
pub struct NodeGuess {
    /// The first line of its label, or all lines if another node would have the same name.
    pub title: String,
    /// The name of its group.
    pub name: String,
    pub kind: Kind,
    /// The replicas, if the label gives them.
    pub count: Option<u32>,
    /// Whether it carries no user requests, and is left out.
    pub is_passive: bool,
    /// Whether the arrows into it then continue along the arrows out of it.
    pub is_directory: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct SubgraphGuess {
    pub title: String,
    /// Its name as a region.
    pub name: String,
    pub is_region: bool,
}

/// One guess for each node, edge and subgraph of a flowchart, in its order.
#[derive(Clone, Debug, PartialEq)]
pub struct Guesses {
    pub nodes: Vec<NodeGuess>,
    pub arrows: Vec<ArrowGuess>,
    pub subgraphs: Vec<SubgraphGuess>,
}

impl Guesses {
    pub(super) fn new(flowchart: &Flowchart) -> Guesses {
        let mut names = Vec::new();
        let by_text: Vec<Kind> = (0..flowchart.nodes.len()).map(|node| kind_by_text(flowchart, node)).collect();
        let roles: Vec<Kind> = by_text.iter().map(|kind| kind.role()).collect();
        let labels: Vec<&str> =
            flowchart.nodes.iter().map(|node| if node.label.is_empty() { &*node.id } else { &node.label }).collect();
        let short_names: Vec<String> =
            labels.iter().map(|label| slug(label.lines().next().unwrap_or_default())).collect();
        let nodes = flowchart.nodes.iter().zip(&labels).enumerate().map(|(index, (node, label))| {
            let (first_line, whole) = (label.lines().next().unwrap_or_default(), label.replace('\n', " "));
            let is_ambiguous = short_names.iter().filter(|other| **other == short_names[index]).count() > 1;
            let title = if is_ambiguous { whole.clone() } else { first_line.to_owned() };
            let declared = declared_kind(&node.classes);
            let kind = declared.unwrap_or_else(|| match by_text[index] {
                Kind::Log => Kind::Log,
                Kind::Service if calls_only_copies(flowchart, index, &roles, &short_names) => Kind::Balancer,
                _ => kind_by_arrows(flowchart, index, &roles),
            });
            let distinct = if is_ambiguous { title.replace(['(', ')'], " ") } else { title.clone() };
            let name = unique_name(&[&distinct, &node.id, kind.preset().name], &mut names);
            let is_directory = has_word(first_line, DIRECTORIES) || has_phrase(first_line, &DIRECTORY_PHRASES);
            let has_callee = flowchart.edges.iter().any(|edge| edge.from == index);
            // A scaling group without an arrow to its instances stands for them.
            let is_group = !has_callee && has_word(first_line, "group asg");
            let is_passive =
                declared.is_none() && (is_directory && !is_group || is_passive(flowchart, index, first_line));
            NodeGuess { title, name, kind, count: replicas(label), is_passive, is_directory }
        });
        let nodes: Vec<NodeGuess> = nodes.collect();
        let dots_matter = 2 * flowchart.edges.iter().filter(|edge| edge.is_dotted).count() <= flowchart.edges.len();
        let arrow = |edge: &Edge| {
            let guess = ArrowGuess::new(edge, dots_matter && nodes[edge.to].kind != Kind::Database);
            // "Events" that go into a database are data, not a way to call it.
            let is_data = nodes[edge.to].kind == Kind::Database && !has_word(&edge.label, "async asynchronous");
            if is_data && guess.mode == Mode::Asynchronous {
                ArrowGuess { mode: Mode::Required, ..guess }
            } else {
                guess
            }
        };
        let arrows = flowchart.edges.iter().map(arrow).collect();
        let subgraphs = flowchart.subgraphs.iter().map(|subgraph| {
            let is_region = has_word(&subgraph.title, REGION_WORDS);
            let name = unique_name(&[subgraph.title.trim_start_matches("Region "), &subgraph.id, "region"], &mut names);
            SubgraphGuess { title: subgraph.title.replace('\n', " "), name, is_region }
        });
        Guesses { nodes, arrows, subgraphs: subgraphs.collect() }
    }
}

fn has_phrase(text: &str, phrases: &[&str]) -> bool {
    let text = words(text).join(" ");
    phrases.iter().any(|phrase| text.contains(phrase))
}

/// Returns whether a node monitors, deploys or coordinates the others. A "Metrics API" is a service like any other.
fn is_passive(flowchart: &Flowchart, node: usize, title: &str) -> bool {
    let is_tooling = |around: usize| {
        let title = &flowchart.subgraphs[around].title;
        has_word(title, "observability monitoring telemetry") || has_phrase(title, &PASSIVE_PHRASES)
    };
    has_word(title, PASSIVE_WORDS) && !has_word(title, "api service")
        || has_phrase(title, &PASSIVE_PHRASES)
        || flowchart.subgraphs_of(node).next().is_some_and(is_tooling)
}

/// Returns the kind that a class such as `:::sql-database` names. An exported design has these.
fn declared_kind(classes: &[String]) -> Option<Kind> {
    Kind::ALL.into_iter().find(|kind| classes.iter().any(|class| class == kind.preset().kind))
}

fn kind_by_text(flowchart: &Flowchart, index: usize) -> Kind {
    let node = &flowchart.nodes[index];
    // "Orders API (uses Postgres)" is described by what comes first.
    let mut phrases = node.label.split(['\n', '(']).chain([&*node.id]);
    let by_words = declared_kind(&node.classes).or_else(|| phrases.find_map(kind_by_words));
    let is_external =
        flowchart.subgraphs_of(index).any(|around| has_word(&flowchart.subgraphs[around].title, "external third"));
    let title = node.label.lines().next().unwrap_or(&node.id);
    match (by_words, node.shape) {
        _ if has_word(title, POOLERS) => Kind::Service,
        _ if has_phrase(title, &["object stor", "blob stor"]) => Kind::External,
        _ if has_phrase(title, &CLIENT_PHRASES) => Kind::Clients,
        // "Event bus (Kafka)" names the product later.
        (Some(Kind::Queue), _) if phrases.any(|phrase| kind_by_words(phrase) == Some(Kind::Log)) => Kind::Log,
        (Some(kind @ (Kind::Cache | Kind::Queue | Kind::Log | Kind::External)), _) => kind,
        (_, Shape::Cylinder) => Kind::Database,
        (None | Some(Kind::Service | Kind::Worker), _) if is_external => Kind::External,
        (Some(kind), _) => kind,
        (None, Shape::Circle) => Kind::Clients,
        (None, Shape::Pipe) => Kind::Queue,
        (None, Shape::Hexagon) => Kind::External,
        (None, Shape::Other) => Kind::Service,
    }
}

fn kind_by_words(phrase: &str) -> Option<Kind> {
    let words = words(phrase);
    let last_in = |table: &[(Kind, &str)]| {
        let by_word = words.iter().rev().find_map(|word| table.iter().find(|(_, list)| is_listed(list, word)));
        by_word.or_else(|| table.iter().find(|(_, list)| has_word(phrase, list))).map(|(kind, _)| *kind)
    };
    let is_client_app = has_word(phrase, "mobile ios android client") && has_word(phrase, "app application");
    match (last_in(&NOUNS), last_in(&PRODUCTS)) {
        // A "MinIO console" or a "Frontend (nginx)" serves pages.
        (Some(Kind::Service), _) if has_word(phrase, "console frontend ui") => Some(Kind::Service),
        (None | Some(Kind::Service | Kind::Database), Some(product)) => Some(product),
        (Some(Kind::Queue), Some(Kind::Log)) => Some(Kind::Log),
        (Some(Kind::Service), _) if has_word(phrase, "external party") => Some(Kind::External),
        (Some(Kind::Service), _) if is_client_app => Some(Kind::Clients),
        (noun, _) => noun,
    }
}

/// Returns whether a node points to several copies of one service and to nothing else, as a Kubernetes Service does.
fn calls_only_copies(flowchart: &Flowchart, node: usize, kinds: &[Kind], names: &[String]) -> bool {
    let callees: Vec<usize> = flowchart.edges.iter().filter(|edge| edge.from == node).map(|edge| edge.to).collect();
    let service = |callee: usize| Some(service_name(&names[callee])).filter(|name| !name.is_empty());
    let is_copy = |callee: &usize| {
        kinds[*callee] == Kind::Service && service(*callee).is_some() && service(*callee) == service(callees[0])
    };
    callees.iter().any(|callee| *callee != callees[0]) && callees.iter().all(is_copy)
}

/// Corrects a kind that does not fit the node's place in the flowchart.
fn kind_by_arrows(flowchart: &Flowchart, node: usize, kinds: &[Kind]) -> Kind {
    let edges = &flowchart.edges;
    let callees: Vec<Kind> = edges.iter().filter(|edge| edge.from == node).map(|edge| kinds[edge.to]).collect();
    let is_reply = |from: usize| edges.iter().any(|edge| edge.from == node && edge.to == from);
    let incoming = edges.iter().filter(|edge| edge.to == node && edge.heads != Heads::None && !is_reply(edge.from));
    let callers: Vec<Kind> = incoming.map(|edge| kinds[edge.from]).collect();
    let is_store = |kind: &Kind| matches!(kind, Kind::Cache | Kind::Database | Kind::Queue);
    let has_queue = edges.iter().any(|edge| edge.to == node && kinds[edge.from] == Kind::Queue);
    match kinds[node] {
        Kind::Service if !callers.is_empty() && callers.iter().all(|kind| *kind == Kind::Queue) => Kind::Worker,
        // A Redis that feeds a worker is its broker.
        Kind::Cache if !callees.is_empty() && callees.iter().all(|kind| *kind == Kind::Worker) => Kind::Queue,
        Kind::Worker if edges.iter().any(|edge| edge.to == node && kinds[edge.from] == Kind::Cache) => Kind::Worker,
        Kind::Worker if !has_queue && !callees.contains(&Kind::Queue) => Kind::Service,
        // A "payment gateway" has nothing to balance.
        Kind::Balancer if callees.is_empty() && callers.contains(&Kind::Service) => Kind::External,
        Kind::Balancer | Kind::Limiter if callees.is_empty() || callees.iter().all(is_store) => Kind::Service,
        // "Users" behind a gateway is the service for users.
        Kind::Clients if !callers.is_empty() && !callees.is_empty() && callees.iter().all(is_store) => Kind::Service,
        Kind::Clients if callees.is_empty() && callers.contains(&Kind::Balancer) => Kind::Service,
        // An "API client" is a part of a service.
        Kind::Clients
            if !callees.is_empty() && !callees.contains(&Kind::Balancer) && is_called_early(flowchart, node, kinds) =>
        {
            Kind::Service
        }
        kind => kind,
    }
}

/// Returns whether the flowchart first mentions a node as the callee of something other than clients.
fn is_called_early(flowchart: &Flowchart, node: usize, kinds: &[Kind]) -> bool {
    let first = flowchart.edges.iter().find(|edge| edge.from == node || edge.to == node);
    let has_other_clients = (0..node).any(|other| kinds[other] == Kind::Clients);
    has_other_clients && first.is_some_and(|edge| edge.to == node && kinds[edge.from] == Kind::Service)
}

/// Reads the replicas from "x3", "×3", "3x" or "3 replicas".
fn replicas(label: &str) -> Option<u32> {
    let label = label.to_lowercase().replace('×', " x").replace(" x ", " x");
    let is_separator = |c: char| c.is_whitespace() || "(),".contains(c);
    let tokens: Vec<&str> =
        label.split(is_separator).filter(|token| !token.is_empty() && !NOT_COUNTS.contains(token)).collect();
    let count = tokens.iter().enumerate().find_map(|(index, token)| {
        let is_counted =
            tokens.get(index + 1).is_some_and(|next| next.ends_with('s') && is_listed(REPLICA_WORDS, next));
        token.strip_prefix('x').or(token.strip_suffix('x')).or(is_counted.then_some(token))?.parse::<u32>().ok()
    });
    count.filter(|count| *count <= MAX_COUNT).map(|count| count.max(1))
}

/// Returns whether two titles name different database products, neither of which can be a replica of the other.
pub(super) fn are_different_products(a: &str, b: &str) -> bool {
    let product = |title: &str| {
        let is_product = |word: &String| PRODUCTS.iter().any(|(_, list)| is_listed(list, word));
        // The first letters are the same in "Postgres" and "PostgreSQL".
        words(title).into_iter().rfind(is_product).map(|word| word.chars().take(4).collect::<String>())
    };
    product(a).zip(product(b)).is_some_and(|(a, b)| a != b)
}
