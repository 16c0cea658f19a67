//! Reads what an arrow's label and stroke say about its call.

use super::flowchart::Edge;
use super::words::{has_word, is_listed, slug, words};

const OPTIONAL_WORDS: &str = "optional effort noncritical 可选";
const ASYNCHRONOUS_WORDS: &str =
    "async asynchronous asynchronously forget notify notifies emit event webhook 异步 非同期";
const READ_WORDS: &str = "read select 读 讀 読み";
const WRITE_WORDS: &str = "write insert update upsert 写 寫 書き";
const WRITE_METHODS: &str = "post put patch delete";
/// The labels of arrows that monitor, deploy or configure.
const CONTROL_WORDS: &str = "health healthcheck heartbeat scrape metric telemetry control deploy provision 监控 監視";
/// Words that describe any call, or the protocol of one.
const PLAIN_WORDS: &str = "http https grpc rpc rest graphql tcp udp tls mtls ssl ws wss websocket json sql jdbc amqp api port \
                           call request use query queries send forward proxy route traffic round robin get cache miss on \
                           lookup publish enqueue produce consume dequeue subscribe poll job message and or via to data";
/// The segments that many paths share.
const PATH_PREFIXES: &str = "api v rest";

/// How a caller depends on a call.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Mode {
    #[default]
    Required,
    Optional,
    Asynchronous,
}

/// The direction of an arrow's call, or its removal.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Direction {
    /// The kinds and places of its ends decide.
    #[default]
    Inferred,
    /// A call as drawn, which wins over the other arrows of a cycle.
    Drawn,
    Reversed,
    Removed,
}

/// A path such as `POST /checkout`.
#[derive(Clone, Debug, PartialEq)]
pub struct Endpoint {
    /// The name of its request type.
    pub name: String,
    /// Known if the label has a method.
    pub is_write: Option<bool>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct ArrowGuess {
    pub mode: Mode,
    pub direction: Direction,
    pub share: Option<f64>,
    pub endpoints: Vec<Endpoint>,
    pub reads: bool,
    pub writes: bool,
    /// Whether its callee stands in for the other callees of a proxy.
    pub is_fallback: bool,
    /// The label, if none of it was understood.
    pub unknown: Option<String>,
}

impl ArrowGuess {
    /// `dots_matter` is false if dots are the flowchart's usual stroke.
    pub(super) fn new(edge: &Edge, dots_matter: bool) -> ArrowGuess {
        let label = edge.label.replace('\n', " ");
        let (paths, rest): (Vec<&str>, Vec<&str>) = label.split([' ', ',']).partition(|token| token.starts_with('/'));
        let rest = rest.join(" ");
        let mode = match () {
            () if has_word(&rest, OPTIONAL_WORDS) => Mode::Optional,
            // The caller of a read waits for it, even if it reads "events".
            () if (has_word(&rest, READ_WORDS) || has_word(&rest, "get query fetch")) && !has_word(&rest, "async") => {
                Mode::Required
            }
            () if has_word(&rest, ASYNCHRONOUS_WORDS) || edge.is_dotted && dots_matter => Mode::Asynchronous,
            () => Mode::Required,
        };
        let is_write = match (has_word(&rest, "get"), has_word(&rest, WRITE_METHODS)) {
            (true, false) => Some(false),
            (false, true) => Some(true),
            _ => None,
        };
        let endpoint = |path: &&str| {
            let mut segments = path.split('/').map(slug).filter(|segment| !segment.is_empty());
            let specific = segments.clone().find(|segment| !is_listed(PATH_PREFIXES, segment));
            Some(Endpoint { name: specific.or(segments.next())?, is_write })
        };
        let (reads, writes) = (has_word(&rest, READ_WORDS), has_word(&rest, WRITE_WORDS));
        let (share, is_fallback) = (share(&rest), has_word(&rest, "fallback failover"));
        let is_plain = |word: &String| {
            word.starts_with(|c: char| c.is_ascii_digit())
                || is_listed(PLAIN_WORDS, word)
                || is_listed(WRITE_METHODS, word)
        };
        let has_other_script = rest.contains(|c: char| c.is_alphabetic() && !c.is_ascii());
        let is_understood = has_word(&rest, OPTIONAL_WORDS)
            || has_word(&rest, ASYNCHRONOUS_WORDS)
            || reads
            || writes
            || share.is_some()
            || paths.iter().any(|path| path.len() > 1)
            || !has_other_script && words(&rest).iter().all(is_plain);
        let endpoints = paths.iter().filter_map(endpoint).collect();
        // "HTTP + health checks" carries requests too.
        let is_control = has_word(&rest, CONTROL_WORDS) && paths.is_empty() && !words(&rest).iter().any(is_plain);
        let direction = if is_control { Direction::Removed } else { Direction::Inferred };
        let unknown = (!is_understood).then_some(label);
        ArrowGuess { mode, direction, share, endpoints, reads, writes, is_fallback, unknown }
    }

    /// Adds what another arrow between the same nodes says.
    pub(super) fn merge(&mut self, other: &ArrowGuess) {
        self.endpoints.extend(other.endpoints.iter().cloned());
        self.reads |= other.reads;
        self.writes |= other.writes;
        self.share = self.share.zip(other.share).map(|(own, other)| (own + other).min(1.0));
        if self.mode != other.mode {
            self.mode = Mode::Required;
        }
    }
}

/// Reads the fraction from `10%`.
fn share(label: &str) -> Option<f64> {
    let before = label.split_once('%')?.0.trim_end();
    let number = &before[before.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.').len()..];
    number.parse::<f64>().ok().filter(|percent| *percent <= 100.0).map(|percent| percent / 100.0)
}
