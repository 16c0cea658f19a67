//! Infers what a flowchart leaves unsaid: each node's kind, name and replicas, and which subgraphs are regions.

use crate::editor::{PALETTE, Preset};

use super::flowchart::{Flowchart, Heads, Shape};

/// The maximum length of a name that is made from a label.
const MAX_NAME_CHARS: usize = 24;
/// The maximum replicas that a label can ask for. It is that of a database.
pub const MAX_REPLICAS: u32 = 16;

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

    pub fn preset(self) -> &'static Preset {
        &PALETTE[self as usize]
    }
}

/// Nouns for what a component is. The last one in a label decides: a "user database" is a database.
const NOUNS: [(Kind, &str); 9] = [
    (
        Kind::Clients,
        "client user customer browser visitor mobile phone iphone ios android internet device actor player",
    ),
    (Kind::Balancer, "lb balancer loadbalancer proxy gateway gw ingress router dns cdn"),
    (Kind::Limiter, "limiter throttle throttler waf"),
    (Kind::Service, "service svc microservice api server app application backend frontend ui function lambda"),
    (Kind::Cache, "cache caching"),
    (Kind::Database, "db database datastore store storage sql warehouse"),
    (Kind::Queue, "queue broker bus topic stream mq dlq"),
    (Kind::Worker, "worker consumer subscriber processor"),
    (Kind::External, "external provider vendor saas bucket smtp party"),
];

/// Products, which outrank a vague noun: a "Redis server" is a cache.
const PRODUCTS: [(Kind, &str); 7] = [
    (Kind::Balancer, "nginx haproxy envoy traefik caddy kong elb alb nlb cloudfront cloudflare route53"),
    (Kind::Cache, "redis memcached memcache valkey varnish elasticache"),
    (
        Kind::Database,
        "postgres postgresql pg mysql mariadb sqlite mssql oracle rds aurora mongo mongodb cassandra dynamodb cockroachdb \
         spanner firestore elasticsearch opensearch clickhouse influxdb neo4j",
    ),
    (Kind::Queue, "rabbitmq rabbit sqs sns nats pubsub activemq eventbridge bullmq"),
    (Kind::Log, "kafka kinesis pulsar redpanda msk"),
    (Kind::Worker, "celery sidekiq"),
    (Kind::External, "s3 gcs minio stripe paypal adyen twilio sendgrid mailgun ses slack openai auth0 okta firebase"),
];

const REGION_WORDS: &str = "region datacenter datacentre us usa eu uk ap apac emea asia europe america australia east west \
                            eastus westus westeurope northeurope virginia ohio oregon ireland frankfurt london tokyo \
                            singapore sydney mumbai";
const REPLICA_WORDS: &str = "replica instance pod node server worker consumer copies";

#[derive(Clone, Debug, PartialEq)]
pub struct NodeGuess {
    /// The first line of its label.
    pub title: String,
    /// The name of its group.
    pub name: String,
    pub kind: Kind,
    /// The replicas, if the label gives them.
    pub count: Option<u32>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct SubgraphGuess {
    pub title: String,
    /// Its name as a region.
    pub name: String,
    pub is_region: bool,
}

/// One guess for each node and each subgraph of a flowchart, in its order.
#[derive(Clone, Debug, PartialEq)]
pub struct Guesses {
    pub nodes: Vec<NodeGuess>,
    pub subgraphs: Vec<SubgraphGuess>,
}

impl Guesses {
    pub(super) fn new(flowchart: &Flowchart) -> Guesses {
        let mut names = Vec::new();
        let by_text: Vec<Kind> = (0..flowchart.nodes.len()).map(|node| kind_by_text(flowchart, node)).collect();
        let roles: Vec<Kind> = by_text.iter().map(|kind| kind.role()).collect();
        let nodes = flowchart.nodes.iter().enumerate().map(|(index, node)| {
            let label = if node.label.is_empty() { &node.id } else { &node.label };
            let title = label.lines().next().unwrap_or_default().to_owned();
            let kind = declared_kind(&node.classes).unwrap_or_else(|| match by_text[index] {
                Kind::Log => Kind::Log,
                _ => kind_by_arrows(flowchart, index, &roles),
            });
            let name = unique_name(&[&title, &node.id, kind.preset().name], &mut names);
            NodeGuess { title, name, kind, count: replicas(label) }
        });
        let nodes = nodes.collect();
        let subgraphs = flowchart.subgraphs.iter().map(|subgraph| {
            let is_region = has_word(&subgraph.title, REGION_WORDS);
            let name = unique_name(&[subgraph.title.trim_start_matches("Region "), &subgraph.id, "region"], &mut names);
            SubgraphGuess { title: subgraph.title.replace('\n', " "), name, is_region }
        });
        Guesses { nodes, subgraphs: subgraphs.collect() }
    }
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
    match (by_words, node.shape) {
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
        words.iter().rev().find_map(|word| Some(table.iter().find(|(_, list)| is_listed(list, word))?.0))
    };
    let is_client_app = has_word(phrase, "mobile ios android client") && has_word(phrase, "app application");
    match (last_in(&NOUNS), last_in(&PRODUCTS)) {
        (None | Some(Kind::Service | Kind::Database), Some(product)) => Some(product),
        (Some(Kind::Queue), Some(Kind::Log)) => Some(Kind::Log),
        (Some(Kind::Service), _) if has_word(phrase, "external party") => Some(Kind::External),
        (Some(Kind::Service), _) if is_client_app => Some(Kind::Clients),
        (noun, _) => noun,
    }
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
    let tokens: Vec<&str> = label.split(is_separator).filter(|token| !token.is_empty()).collect();
    let count = tokens.iter().enumerate().find_map(|(index, token)| {
        let is_counted =
            tokens.get(index + 1).is_some_and(|next| next.ends_with('s') && is_listed(REPLICA_WORDS, next));
        token.strip_prefix('x').or(token.strip_suffix('x')).or(is_counted.then_some(token))?.parse::<u32>().ok()
    });
    count.map(|count| count.clamp(1, MAX_REPLICAS))
}

/// Splits a text into lowercase words, also at the capitals of `camelCase`. A product keeps its spelling.
fn words(text: &str) -> Vec<String> {
    let mut words = Vec::new();
    for token in text.split(|c: char| !c.is_ascii_alphanumeric()).filter(|token| !token.is_empty()) {
        let is_product = PRODUCTS.iter().any(|(_, list)| is_listed(list, &token.to_ascii_lowercase()));
        let bytes = token.as_bytes();
        let starts_word = |index: &usize| {
            let follows_acronym =
                bytes.get(index + 1).is_some_and(u8::is_ascii_lowercase) && &token[index + 1..] != "s";
            !is_product
                && bytes[*index].is_ascii_uppercase()
                && (bytes[index - 1].is_ascii_lowercase() || follows_acronym)
        };
        let mut start = 0;
        for end in (2..token.len()).filter(starts_word).chain([token.len()]) {
            words.push(token[start..end].to_ascii_lowercase());
            start = end;
        }
    }
    words
}

/// Returns whether a text has one of the words in a list.
pub(super) fn has_word(text: &str, list: &str) -> bool {
    words(text).iter().any(|word| is_listed(list, word))
}

/// Returns whether a list has a word, in the singular or without its number.
fn is_listed(list: &str, word: &str) -> bool {
    let stem = word.trim_end_matches(|c: char| c.is_ascii_digit());
    list.split(' ').any(|listed| listed == word || listed == stem || Some(listed) == stem.strip_suffix('s'))
}

/// Makes a name from the first text that has ASCII letters, and adds it to `taken`.
pub(super) fn unique_name(texts: &[&str], taken: &mut Vec<String>) -> String {
    let slug = |text: &&str| {
        let mut name = String::new();
        for word in words(text.split(['(', '×']).next().unwrap_or_default()) {
            // A hyphen and a number would be the name of another group's node.
            let is_number = word.starts_with(|c: char| c.is_ascii_digit());
            let is_count = word.strip_prefix('x').is_some_and(|rest| rest.parse::<u32>().is_ok());
            if !name.is_empty() && name.len() + word.len() >= MAX_NAME_CHARS {
                break;
            } else if !(is_count || is_number && name.is_empty()) {
                name.extend([if name.is_empty() || is_number { "" } else { "-" }, &word]);
            }
        }
        name.truncate(MAX_NAME_CHARS);
        Some(name).filter(|name| !name.is_empty())
    };
    let base = texts.iter().find_map(slug).unwrap_or_default();
    let mut candidates = std::iter::once(base.clone()).chain((2..).map(|number| format!("{base}{number}")));
    let name = candidates.find(|name| !taken.contains(name)).unwrap_or_default();
    taken.push(name.clone());
    name
}
