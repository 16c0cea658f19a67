//! Collects what the page shows: the messages and logs near the evidence, every fault, and the end of each node's log.
//! `viewer/run.js` documents the JSON.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::{Value as Json, json};

use crate::cli::output::CliError;
use crate::cli::play::Observer;
use crate::cli::test::logs::{LogTails, logged_text};
use crate::model::program::ProgramEvent;
use crate::model::{Event, Message, Record, RecordKind, Violation, World};
use crate::scenario::Run;
use crate::sim::{NodeId, RecordId, Status, printable};
use crate::systems::maelstrom::{WORKLOAD_KIND, is_under_test};

use super::windows::Windows;

/// The records in all windows together. A message has 2 or 3, and an operation about 10.
const MAX_RECORDS: u64 = 40_000;
/// It also counts the messages that are in flight at the edge of a window.
const MAX_MESSAGES: usize = 40_000;
/// The limit for a body, and for a log line that is not one of its node's last [`WHOLE_LOG_LINES`].
const MAX_BODY_CHARS: usize = 300;
const MAX_EVIDENCE_BODY_CHARS: usize = 20_000;
const WHOLE_LOG_LINES: usize = 100;

/// A position in the run: a record and its time in microseconds.
#[derive(Clone, Copy, Serialize)]
struct Position {
    id: u64,
    at: u64,
}

impl From<&Record> for Position {
    fn from(record: &Record) -> Position {
        Position { id: record.id.0, at: record.at.0 }
    }
}

#[derive(Serialize)]
struct ShownMessage {
    from: u32,
    to: u32,
    route: String,
    name: &'static str,
    body: String,
    sent: Position,
    due: u64,
    end: Option<Position>,
    lost: Option<String>,
}

#[derive(Serialize)]
struct ClusterState {
    #[serde(flatten)]
    position: Position,
    statuses: BTreeMap<u32, &'static str>,
    cuts: Vec<[u32; 2]>,
}

#[derive(Serialize)]
struct ShownNode {
    name: String,
    role: &'static str,
    log: Vec<LogLine>,
    /// The lines that were left out since the last one in `log`.
    #[serde(skip)]
    omitted: u64,
}

#[derive(Serialize)]
struct LogLine {
    #[serde(flatten)]
    position: Position,
    text: String,
}

impl ShownNode {
    fn new(id: NodeId, world: &World) -> ShownNode {
        let role = match world.node(id).map_or("", |node| node.kind) {
            kind if is_under_test(kind) => "node",
            WORKLOAD_KIND => "clients",
            _ => "service",
        };
        ShownNode { name: world.name(id).to_owned(), role, log: Vec::new(), omitted: 0 }
    }

    fn append_log(&mut self, record: &Record) {
        let omitted = std::mem::take(&mut self.omitted);
        let gap = (omitted > 0).then(|| format!("[{omitted} lines are not in this file; --log-stderr prints them]"));
        let texts = gap.into_iter().chain(logged_text(record).map(str::to_owned));
        self.log.extend(texts.map(|text| LogLine { position: record.into(), text }));
    }
}

pub struct Excerpt<'a> {
    evidence: Vec<RecordId>,
    violation: Option<&'a Violation>,
    /// Whether a periodic check found the violation.
    is_periodic: bool,
    windows: Windows,
    is_whole: bool,
    /// The first and last position of each window.
    bounds: BTreeMap<usize, [Position; 2]>,
    nodes: Vec<ShownNode>,
    in_flight: BTreeMap<RecordId, Record>,
    messages: Vec<ShownMessage>,
    omitted_messages: u64,
    states: Vec<ClusterState>,
    tails: LogTails,
}

impl<'a> Excerpt<'a> {
    pub fn new(evidence: Vec<RecordId>, violation: Option<&'a Violation>, last_record: RecordId) -> Excerpt<'a> {
        // The page opens at the violation, or else at the start.
        let opening = violation.map(|violation| violation.record).unwrap_or_default();
        let anchors = evidence.iter().copied().chain([opening, last_record]);
        let windows = Windows::around(anchors, last_record, MAX_RECORDS);
        Excerpt {
            evidence,
            violation,
            is_periodic: false,
            is_whole: windows.cover_all(last_record),
            windows,
            bounds: BTreeMap::new(),
            nodes: Vec::new(),
            in_flight: BTreeMap::new(),
            messages: Vec::new(),
            omitted_messages: 0,
            states: Vec::new(),
            tails: LogTails::default(),
        }
    }

    fn observe(&mut self, record: &Record) {
        if let Some(window) = self.windows.find(record.id, record.id) {
            self.bounds.entry(window).or_insert([record.into(); 2])[1] = record.into();
        }
        if let Some(line) = self.tails.observe(record) {
            let node = &mut self.nodes[line.node.0 as usize];
            match self.windows.find(line.id, line.id) {
                Some(_) => node.append_log(&line),
                None => node.omitted += 1,
            }
        }
        if record.what.as_send().is_some() {
            self.in_flight.insert(record.id, record.clone());
        } else if matches!(record.what, RecordKind::Arrived { .. } | RecordKind::Lost { .. })
            && let Some(sent) = self.in_flight.remove(&record.cause)
            && self.windows.find(sent.id, record.id).is_some()
        {
            self.add_message(&sent, Some(record));
        }
    }

    fn add_message(&mut self, sent: &Record, end: Option<&Record>) {
        let Some((to, Message::Maelstrom(message), due)) = sent.what.as_send() else { return };
        let is_evidence = end.into_iter().chain([sent]).any(|record| self.evidence.contains(&record.id));
        if self.messages.len() >= MAX_MESSAGES && !is_evidence {
            self.omitted_messages += 1;
            return;
        }
        self.messages.push(ShownMessage {
            from: sent.node.0,
            to: to.0,
            route: printable(&format!("{} → {}", message.src, message.dest), MAX_BODY_CHARS),
            name: message.name,
            body: printable(&message.body, if is_evidence { MAX_EVIDENCE_BODY_CHARS } else { MAX_BODY_CHARS }),
            sent: sent.into(),
            due: due.0,
            end: end.map(Position::from),
            lost: match end.map(|end| &end.what) {
                Some(RecordKind::Lost { why, .. }) => Some(why.sentence(&message.dest)),
                _ => None,
            },
        });
    }

    fn add_state(&mut self, record: &Record, world: &World) {
        let mut state = ClusterState { position: record.into(), statuses: BTreeMap::new(), cuts: Vec::new() };
        for (NodeId(id), node) in world.nodes() {
            let status = match node.status {
                Status::Crashed => Some("down"),
                Status::Paused => Some("paused"),
                Status::Up if is_under_test(node.kind) && !node.appearance().ready => Some("stopped"),
                Status::Up | Status::Starting => None,
            };
            state.statuses.extend(status.map(|status| (id, status)));
            state.cuts.extend(node.links.iter().filter(|link| link.cut && link.to.0 > id).map(|link| [id, link.to.0]));
        }
        // One partition can take several actions.
        self.states.pop_if(|last| last.position.at == record.at.0 && matches!(record.what, RecordKind::Cut { .. }));
        self.states.push(state);
    }

    pub fn into_json(mut self) -> Json {
        std::mem::take(&mut self.in_flight).values().for_each(|sent| self.add_message(sent, None));
        for (id, node) in (0..).zip(&mut self.nodes) {
            self.tails.of(NodeId(id)).for_each(|line| node.append_log(line));
            for line in node.log.iter_mut().rev().skip(WHOLE_LOG_LINES) {
                line.text = printable(&line.text, MAX_BODY_CHARS);
            }
        }
        let violation = self.violation.map(|found| {
            json!({ "id": found.record.0, "at": found.at.0, "node": found.node.0, "isPeriodic": self.is_periodic })
        });
        json!({
            "nodes": self.nodes,
            "messages": self.messages,
            "omittedMessages": self.omitted_messages,
            "states": self.states,
            "windows": self.bounds.values().collect::<Vec<_>>(),
            "isWhole": self.is_whole,
            "violation": violation,
        })
    }
}

fn changes_state(record: &&Record) -> bool {
    use crate::sim::RecordKind::{Crashed, Cut, Fact, Healed, Paused, Restarted, Resumed};
    matches!(
        record.what,
        Cut { .. }
            | Healed { .. }
            | Crashed { .. }
            | Restarted
            | Paused
            | Resumed
            | Fact(Event::Program(ProgramEvent::Stopped(_)))
    )
}

impl Observer for Excerpt<'_> {
    fn on_step(&mut self, records: &[Record], run: &Run) -> Result<(), CliError> {
        if self.nodes.is_empty() {
            let check = self.violation.and_then(|violation| run.check(&violation.check));
            self.is_periodic = check.is_some_and(|check| check.is_periodic());
        }
        let world = &run.world;
        self.nodes.extend((self.nodes.len()..world.placed()).map(|id| ShownNode::new(NodeId(id as u32), world)));
        records.iter().for_each(|record| self.observe(record));
        if let Some(record) = records.iter().find(changes_state) {
            self.add_state(record, world);
        }
        Ok(())
    }
}
