//! Infers what a flowchart leaves unsaid: each node's kind and name, and whether requests pass through it.

use super::arrows::{Arrow, Direction};
use super::flowchart::{Edge, Flowchart, Node};
use super::kinds::{Kind, declared_kind, guess_kinds, kind_by_text};
use super::meanings::{Meanings, role_in};
use super::questions::Question;
use super::roles;
use super::words::{has_word, slug, unique_name};

/// Boxes that say where a service is, or that group its instances. Requests go past them.
const DIRECTORIES: &str =
    "dns route53 sentinel consul eureka discovery asg scaling_group target_group service_registry";
/// Monitoring, deployment and coordination. A queue has its own dead letters.
const PASSIVE_WORDS: &str = "prometheus grafana loki tempo jaeger zipkin kibana logstash fluentd fluent promtail alloy datadog \
                             sentry alertmanager cloudwatch otel opentelemetry telemetry monitoring monitor observability \
                             metric trace tracing exporter zookeeper etcd patroni autoscaler hpa configmap argo argocd jenkins \
                             terraform velero flagd dlq zk elk efk splunk logging secret control_plane dead_letter 监控 監視 仲裁";
const TOOLING_WORDS: &str = "observability monitoring telemetry control_plane dead_letter";

/// A node with what was guessed about it. A design completes it, and adds further groups.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Group {
    /// The first line of its label, or all lines if another node would have the same name.
    pub title: String,
    pub name: String,
    pub line: usize,
    pub kind: Kind,
    /// Whether a class has chosen its kind.
    pub is_declared: bool,
    pub is_added: bool,
    pub count: u32,
    /// The subgraph of each replica's region, round-robin.
    pub regions: Vec<usize>,
    /// The meanings of the word in its label that gives it a role, such as "standby".
    pub role: Meanings,
    /// Whether it is left out, because it carries no user requests or has joined the group of its primary.
    pub is_passive: bool,
    /// Whether the arrows into it then continue along the arrows out of it.
    pub is_directory: bool,
    /// Whether its callees are replicas of one service. `None` leaves that to their names.
    pub pools: Option<bool>,
    /// Whether it got clients although the flowchart shows its users elsewhere.
    pub is_side_entry: bool,
    /// Whether it passes on requests, all of which are writes.
    pub only_writes: bool,
    /// The indices of the types that reach it. `None` stands for the requests without a type, such as a worker's.
    pub arrivals: Vec<Option<usize>>,
}

/// One guess for each node, edge and subgraph of a flowchart, in its order.
#[derive(Clone, Debug, PartialEq)]
pub struct Guesses {
    pub nodes: Vec<Group>,
    pub arrows: Vec<Arrow>,
    /// The name of each subgraph as a region.
    pub regions: Vec<String>,
}

impl Guesses {
    pub(super) fn new(flowchart: &Flowchart) -> Guesses {
        let mut names = Vec::new();
        let short_names: Vec<String> = flowchart.nodes.iter().map(|node| slug(node.title())).collect();
        let dots_matter = 2 * flowchart.edges.iter().filter(|edge| edge.is_dotted).count() <= flowchart.edges.len();
        let read = |(index, edge)| Arrow::new(index, edge, dots_matter);
        let arrows: Vec<Arrow> = flowchart.edges.iter().enumerate().map(read).collect();
        // Monitoring says nothing about what a node is.
        let are_tools = Vec::from_iter(flowchart.nodes.iter().map(|node| is_tool(flowchart, node)));
        let observes = |node: usize| are_tools[node] && kind_by_text(flowchart, node) != Kind::Worker;
        let mut requests = arrows.clone();
        requests.retain(|arrow| arrow.direction != Direction::Removed && !observes(arrow.from));
        for arrow in requests.iter_mut().filter(|arrow| arrow.direction == Direction::Reversed) {
            std::mem::swap(&mut arrow.from, &mut arrow.to);
        }
        let edge = |&Arrow { from, to, source, .. }| Some(Edge { from, to, ..flowchart.edges[source?].clone() });
        let edges = requests.iter().filter_map(edge).collect();
        let kinds = guess_kinds(&Flowchart { edges, ..flowchart.clone() }, &requests);
        let nodes = flowchart.nodes.iter().enumerate().map(|(index, node)| {
            let label = node.text();
            let is_ambiguous = short_names.iter().filter(|other| **other == short_names[index]).count() > 1;
            let title = if is_ambiguous { label.replace('\n', " ") } else { node.title().to_owned() };
            let (is_declared, kind) = (declared_kind(&node.classes).is_some(), kinds[index]);
            let distinct = match title.split_once(':') {
                _ if is_ambiguous => title.replace(['(', ')'], " "),
                // "Server 1: Alice" is a copy of "Server 2: Bob".
                Some((numbered, _)) if numbered.ends_with(|c: char| c.is_ascii_digit()) => numbered.to_owned(),
                _ => title.clone(),
            };
            let name = unique_name(&[&distinct, &node.id, kind.preset().name], &mut names);
            let is_directory = has_word(product(node), DIRECTORIES);
            // A scaling group without an arrow to its instances stands for them.
            let callees = flowchart.callees(index);
            let has_instances = !callees.is_empty() && callees.iter().all(|callee| !kinds[*callee].is_store());
            let is_group = !has_instances && has_word(product(node), "group asg");
            let is_passive = is_directory && !is_group && !is_declared || are_tools[index];
            let is_passive = is_passive && Question::HasTraffic.answer(node) != Some(true);
            let role = role_in(label);
            Group { title, name, kind, is_declared, role, is_passive, is_directory, ..Group::default() }
        });
        let nodes = nodes.collect();
        let regions = flowchart.subgraphs.iter().map(|subgraph| {
            unique_name(&[subgraph.title.trim_start_matches("Region "), &subgraph.id, "region"], &mut names)
        });
        let mut guesses = Guesses { nodes, arrows, regions: regions.collect() };
        roles::assign(flowchart, &mut guesses);
        guesses
    }
}

/// Returns a node's title without its list of features, which may include DNS or monitoring.
fn product(node: &Node) -> &str {
    node.title().split('(').find(|part| !part.is_empty()).unwrap_or_default()
}

fn is_tool(flowchart: &Flowchart, node: &Node) -> bool {
    // A "Metrics API" is a service like any other.
    let is_named = has_word(product(node), PASSIVE_WORDS) && !has_word(product(node), "api service");
    // A subgraph that holds most nodes is named after the product, not its tools.
    let peers = flowchart.nodes.iter().filter(|other| other.subgraph == node.subgraph).count();
    let around = node.subgraph.map_or("", |subgraph| &flowchart.subgraphs[subgraph].title);
    let is_among_tools = 2 * peers <= flowchart.nodes.len() && has_word(around, TOOLING_WORDS);
    let is_tool = (is_named || is_among_tools) && declared_kind(&node.classes).is_none();
    !Question::HasTraffic.answer(node).unwrap_or(!is_tool)
}
