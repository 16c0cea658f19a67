//! The options that describe a workload and its cluster, with Maelstrom's names, units and defaults.

use std::ffi::OsString;
use std::ops::RangeInclusive;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{ValueEnum, value_parser};

use crate::cli::output::print_errors;
use crate::scenario::NemesisFault;
use crate::sim::{Choice, Micros};
use crate::systems::maelstrom::{ConsistencyModel, MAX_TRANSACTION_LEN, Topology, Workload};

const DEFAULT_NODE_COUNT: u32 = 5;
pub const MAX_TXN_LENGTH: u32 = MAX_TRANSACTION_LEN as u32;
pub const MAX_WRITES_PER_KEY: u32 = 1_000;

#[derive(clap::Args)]
#[command(next_help_heading = "Workload")]
pub struct WorkloadOptions {
    /// The requests that the clients send
    #[arg(long, short, value_name = "NAME", default_value = "lin-kv", value_parser = choice::<Workload>())]
    pub workload: Workload,
    /// Number of nodes, which are named n0, n1, … [default: 5]
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..))]
    node_count: Option<u32>,
    /// A list of nodes, in place of --node-count. Only their number is used
    #[arg(long, short, alias = "node", value_name = "NAMES", value_delimiter = ',')]
    nodes: Vec<String>,
    /// A file with one node per line. Only their number is used
    #[arg(long, value_name = "FILE", value_parser = count_lines)]
    nodes_file: Option<u32>,
    /// How long the clients send requests
    #[arg(long, value_name = "SECONDS", default_value = "60", value_parser = parse_seconds)]
    pub time_limit: Micros,
    /// Mean number of requests per second, over all clients
    #[arg(long, value_name = "N", default_value = "5", value_parser = parse_rate)]
    pub rate: f64,
    /// Number of clients. 2n means 2 per node
    #[arg(long, value_name = "N", default_value = "1n", value_parser = parse_concurrency)]
    concurrency: Concurrency,
    /// Mean delay of a message between nodes, or between a node and a service
    #[arg(long, value_name = "MS", default_value = "0", value_parser = parse_latency)]
    pub latency: Micros,
    /// The distribution of that delay
    #[arg(long, value_name = "NAME", default_value = "constant")]
    pub latency_dist: LatencyDistribution,
    /// The neighbors that the broadcast workload suggests: grid, line, total, tree2 (or tree), tree3 or tree4
    #[arg(long, value_name = "NAME", default_value = "grid", value_parser = parse_topology)]
    pub topology: Topology,
    /// The faults to inject, separated by commas: partition, kill, pause; with --js also hold, delay, load, comeback and slow-disk, which imply --aim
    #[arg(long, value_name = "FAULTS", value_delimiter = ',', value_parser = parse_choice::<NemesisFault>)]
    pub nemesis: Vec<NemesisFault>,
    /// Mean length of a fault, and of the gap before the next. It is shortened if fewer than 2 faults would fit
    #[arg(long, value_name = "SECONDS", default_value = "10", value_parser = parse_seconds)]
    pub nemesis_interval: Micros,
    /// Time the faults of 7 in 8 seeds by what the nodes do. --nemesis-interval should then exceed their timeouts
    #[arg(long, conflicts_with = "bin")]
    aim: bool,
    /// The share of requests that must succeed: total, or a number from 0 to 1
    #[arg(long, value_name = "SHARE", value_parser = parse_availability)]
    pub availability: Option<f64>,
    /// The isolation levels that transactions must have, separated by commas, such as read-committed
    #[arg(long, value_name = "MODELS", default_value = "strict-serializable", value_delimiter = ',')]
    #[arg(value_parser = parse_model)]
    consistency_models: Vec<ConsistencyModel>,
    /// Number of keys in use at a time [default: 10 for transactions, or else 4]
    #[arg(long, value_name = "N")]
    pub key_count: Option<u32>,
    /// Fail if the nodes and services send more messages per operation
    #[arg(long, value_name = "N", value_parser = parse_positive)]
    pub max_messages_per_op: Option<f64>,
    /// For broadcast and g-set: fail if the median stable latency is higher
    #[arg(long, value_name = "MS", value_parser = parse_latency_limit)]
    pub max_median_latency: Option<Micros>,
    /// For broadcast and g-set: fail if any value's stable latency is higher
    #[arg(long, value_name = "MS", value_parser = parse_latency_limit)]
    pub max_latency: Option<Micros>,
    /// The most reads and writes in a transaction, up to 4 [default: 4]
    #[arg(long, value_name = "N")]
    pub max_txn_length: Option<u32>,
    /// The writes after which a key is replaced [default: 16 for transactions and kafka, or else 32]
    #[arg(long, value_name = "N")]
    pub max_writes_per_key: Option<u32>,
    /// Maelstrom never uses SSH either.
    #[arg(long, hide = true)]
    no_ssh: bool,
}

#[derive(Clone, Copy, ValueEnum)]
pub enum LatencyDistribution {
    Constant,
    Uniform,
    Exponential,
}

#[derive(Clone, Copy)]
enum Concurrency {
    Total(u32),
    PerNode(u32),
}

impl WorkloadOptions {
    pub fn node_count(&self) -> u32 {
        let listed = self.nodes.len() as u32 + self.nodes_file.unwrap_or(0);
        self.node_count.unwrap_or(if listed == 0 { DEFAULT_NODE_COUNT } else { listed })
    }

    pub fn aims(&self) -> bool {
        let needs_aim =
            |fault: &NemesisFault| !matches!(fault, NemesisFault::Partition | NemesisFault::Kill | NemesisFault::Pause);
        self.aim || self.nemesis.iter().any(needs_aim)
    }

    pub fn client_count(&self) -> u32 {
        match self.concurrency {
            Concurrency::Total(count) => count,
            Concurrency::PerNode(count) => count.saturating_mul(self.node_count()),
        }
    }

    /// Returns the strongest of the models, which forbids everything that the others do.
    pub fn consistency_model(&self) -> Option<ConsistencyModel> {
        self.consistency_models.iter().copied().max_by_key(|model| model.strength())
    }

    /// Names the options whose values are beyond a limit.
    pub fn warnings(&self) -> Vec<String> {
        let limits = [
            ("--max-txn-length", self.max_txn_length, MAX_TXN_LENGTH),
            ("--max-writes-per-key", self.max_writes_per_key, MAX_WRITES_PER_KEY),
        ];
        let exceeded = limits.into_iter().filter(|(_, value, limit)| *value > Some(*limit));
        exceeded.map(|(flag, _, limit)| format!("warning: {flag} is limited to {limit}")).collect()
    }
}

/// Repairs the options of a `test` command whose hyphens have become a dash. Gossip Glomers's challenge 6c has
/// `–-nemesis`, which would otherwise be passed to the program, and the test would have no faults.
pub fn repair_dashes(mut arguments: Vec<OsString>) -> Vec<OsString> {
    const DASHES: [char; 2] = ['–', '—'];
    if arguments.get(1).is_none_or(|command| command != "test") {
        return arguments;
    }
    for argument in arguments.iter_mut().take_while(|argument| *argument != "--") {
        let Some(text) = argument.to_str().filter(|text| text.trim_start_matches('-').starts_with(DASHES)) else {
            continue;
        };
        let name = text.trim_start_matches(|c| c == '-' || DASHES.contains(&c));
        let repaired = format!("{}{name}", if name.len() == 1 { "-" } else { "--" });
        print_errors([&format!("warning: {text} has a dash in place of a hyphen, and is read as {repaired}")]);
        *argument = repaired.into();
    }
    arguments
}

/// Like [`parse_choice`], and lists the choices in the help.
fn choice<T: Choice + Send + Sync>() -> impl TypedValueParser<Value = T> {
    PossibleValuesParser::new(T::WORDS.iter().copied()).try_map(|word| parse_choice::<T>(&word))
}

fn parse_choice<T: Choice>(text: &str) -> Result<T, String> {
    let index = T::WORDS.iter().position(|word| *word == text.trim());
    index.map(|index| T::ALL[index]).ok_or_else(|| format!("expected one of {}", T::WORDS.join(", ")))
}

fn parse_topology(text: &str) -> Result<Topology, String> {
    parse_choice(if text == "tree" { "tree2" } else { text })
}

/// Also accepts Elle's other names.
fn parse_model(text: &str) -> Result<ConsistencyModel, String> {
    parse_choice(match text.trim() {
        "strong-serializable" | "strict-1SR" | "PL-SS" => "strict-serializable",
        "PL-1" => "read-uncommitted",
        "PL-2" => "read-committed",
        "PL-2.99" => "repeatable-read",
        "PL-SI" => "snapshot-isolation",
        "PL-3" | "conflict-serializable" => "serializable",
        other => other,
    })
}

fn count_lines(path: &str) -> Result<u32, String> {
    let text = crate::cli::input::read(path).map_err(|problem| problem.to_string())?;
    Ok(text.lines().filter(|line| !line.trim().is_empty()).count() as u32)
}

fn parse_rate(text: &str) -> Result<f64, &'static str> {
    text.parse().ok().filter(|rate: &f64| rate.is_finite() && *rate >= 0.0).ok_or("expected a number from 0")
}

pub fn parse_positive(text: &str) -> Result<f64, &'static str> {
    text.parse().ok().filter(|number: &f64| number.is_finite() && *number > 0.0).ok_or("expected a number above 0")
}

fn parse_availability(text: &str) -> Result<f64, &'static str> {
    let share = if text == "total" { Some(1.0) } else { text.parse::<f64>().ok() };
    share.filter(|share| (0.0..=1.0).contains(share)).ok_or("expected total, or a number from 0 to 1")
}

fn parse_concurrency(text: &str) -> Result<Concurrency, &'static str> {
    let count = |digits: &str| digits.parse::<u32>().ok().filter(|count| *count > 0);
    let concurrency = match text.strip_suffix('n') {
        Some(digits) => count(digits).map(Concurrency::PerNode),
        None => count(text).map(Concurrency::Total),
    };
    concurrency.ok_or("expected a number of clients, such as 10, or a number per node, such as 2n")
}

pub fn parse_seconds(text: &str) -> Result<Micros, String> {
    parse_duration(text, "s", Micros::ms(10)..=Micros::secs(86_400))
}

fn parse_latency(text: &str) -> Result<Micros, String> {
    parse_duration(text, "ms", Micros::ZERO..=Micros::secs(60))
}

fn parse_latency_limit(text: &str) -> Result<Micros, String> {
    parse_duration(text, "ms", Micros(1)..=Micros::secs(3_600))
}

/// Parses a duration, whose unit may be omitted.
fn parse_duration(text: &str, default_unit: &str, range: RangeInclusive<Micros>) -> Result<Micros, String> {
    let unit = if text.ends_with(|c: char| c.is_ascii_digit()) { default_unit } else { "" };
    let duration = Micros::parse(&format!("{text}{unit}"))?;
    range
        .contains(&duration)
        .then_some(duration)
        .ok_or_else(|| format!("expected {} to {}", range.start(), range.end()))
}
