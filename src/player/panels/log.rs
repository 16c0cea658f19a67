//! The event log, as plain lines and as rows that can be filtered.

use crate::model::{Family, Record, RecordKind, Violation, World};
use crate::player::Player;
use crate::scene::{Target, glyph_for_kind};
use crate::sim::{NodeId, RecordId, Time, format_time};
use crate::trace::{describe_record, is_notable, is_routine};

/// The number of lines shown from after the cursor.
const MAX_LINES_AHEAD: usize = 3;

/// An event as a line of text.
#[derive(Clone, Debug, PartialEq)]
pub struct LogLine {
    pub record: RecordId,
    /// The formatted time.
    pub at: String,
    pub time: Time,
    pub text: String,
    /// Whether to show it as a warning: the event is a fault, loss or violation.
    pub warn: bool,
    /// The index of the violation, if the line reports one.
    pub broken: Option<usize>,
    /// Whether the event is after the cursor, which happens after rewinding.
    pub ahead: bool,
}

impl LogLine {
    fn from_record(record: &Record, world: &World) -> LogLine {
        LogLine {
            record: record.id,
            at: format_time(record.at),
            time: record.at,
            text: describe_record(record, world),
            warn: is_warning(&record.what),
            broken: None,
            ahead: record.id > world.last_record(),
        }
    }

    fn from_violation(index: usize, violation: &Violation) -> LogLine {
        LogLine {
            record: violation.record,
            at: format_time(violation.at),
            time: violation.at,
            text: tr!("✗ {}", violation.told),
            warn: true,
            broken: Some(index),
            ahead: false,
        }
    }
}

/// The filter of the log view.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LogFilter {
    /// The category of events to show.
    pub sort: LogCategory,
    /// The name of the only node to show.
    pub node: Option<String>,
    /// Text that a line must contain, or a regular expression between slashes.
    pub text: String,
    /// The last record to show, which freezes the view.
    pub until: Option<RecordId>,
}

/// A category of log lines.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LogCategory {
    /// Notable events.
    #[default]
    Telling,
    /// Sent, delivered and lost messages.
    Messages,
    /// Lost messages.
    Losses,
    /// Faults and recoveries.
    Faults,
    /// Events that components report about themselves.
    Facts,
    All,
}

impl LogCategory {
    /// Every category with its label.
    pub const ALL: [(LogCategory, &'static str); 6] = [
        (LogCategory::Telling, "key events"),
        (LogCategory::Messages, "messages"),
        (LogCategory::Losses, "losses"),
        (LogCategory::Faults, "faults"),
        (LogCategory::Facts, "protocol events"),
        (LogCategory::All, "all events"),
    ];

    /// Returns whether these lines come from the list of notable events, which reaches further back than the log.
    pub fn is_notable(self) -> bool {
        matches!(self, LogCategory::Telling | LogCategory::Faults)
    }

    fn includes(self, kind: &RecordKind) -> bool {
        match self {
            LogCategory::All => true,
            LogCategory::Telling => is_notable(kind),
            LogCategory::Messages => is_message(kind),
            LogCategory::Losses => matches!(kind, RecordKind::Lost { .. }),
            LogCategory::Facts => matches!(kind, RecordKind::Fact(_) | RecordKind::Note(_)),
            LogCategory::Faults => {
                !is_message(kind) && !is_routine(kind) && !matches!(kind, RecordKind::Fact(_) | RecordKind::Note(_))
            }
        }
    }
}

/// A row of the log view.
#[derive(Clone, Debug, PartialEq)]
pub struct LogRow {
    pub record: RecordId,
    pub time: Time,
    /// The node's name.
    pub node: String,
    /// The node's protocol family.
    pub family: Family,
    /// A sentence that describes the event, including the node's name.
    pub text: String,
    /// Whether to show it as a warning: the event is a fault, loss or violation.
    pub warn: bool,
    /// The index of the violation, if the row reports one.
    pub broken: Option<usize>,
    /// Whether the event is after the cursor, which happens after rewinding.
    pub ahead: bool,
    /// The message or node that a click selects.
    pub target: Target,
}

/// Returns up to `limit` rows that pass the filter and `matches_text`, newest first. Notable events cover the whole run
/// and a few events after the cursor; other categories cover the log.
pub fn log_rows(player: &Player, filter: &LogFilter, matches_text: &dyn Fn(&str) -> bool, limit: usize) -> Vec<LogRow> {
    let world = &player.timeline().run().world;
    let node_filter = filter.node.as_ref().map(|name| world.find(name));
    let last_record = world.last_record();
    let row = |record: &Record| {
        let matches_node = node_filter.is_none_or(|node| node.is_some_and(|id| involves_node(record, id)));
        if !matches_node || !filter.sort.includes(&record.what) || filter.until.is_some_and(|until| record.id > until) {
            return None;
        }
        let text = describe_record(record, world);
        matches_text(&text).then(|| LogRow {
            record: record.id,
            time: record.at,
            node: world.name(record.node).to_owned(),
            family: glyph_for_kind(world.node(record.node).map_or("", |node| node.kind)).1,
            text,
            warn: is_warning(&record.what),
            broken: None,
            ahead: record.id > last_record,
            target: record_target(record),
        })
    };
    if !filter.sort.is_notable() {
        return player.timeline().log().iter().rev().filter_map(row).take(limit).collect();
    }
    let (past, ahead) = notable_events(player);
    let mut rows: Vec<LogRow> = ahead.iter().filter_map(row).take(MAX_LINES_AHEAD).collect();
    rows.reverse();
    rows.extend(past.iter().rev().filter_map(row).take(limit));
    for (index, violation) in player.timeline().run().violations().iter().enumerate() {
        let text = tr!("✗ {}", violation.told);
        let matches_node = node_filter.is_none_or(|node| node == Some(violation.node));
        if !matches_node || !matches_text(&text) || filter.until.is_some_and(|until| violation.record > until) {
            continue;
        }
        let position = rows.partition_point(|row| (row.time, row.record) > (violation.at, violation.record));
        let row = LogRow {
            record: violation.record,
            time: violation.at,
            node: world.name(violation.node).to_owned(),
            family: glyph_for_kind(world.node(violation.node).map_or("", |node| node.kind)).1,
            text,
            warn: true,
            broken: Some(index),
            ahead: false,
            target: Target::Node(violation.node),
        };
        rows.insert(position, row);
    }
    rows.truncate(limit);
    rows
}

/// Splits the notable events at the cursor.
fn notable_events(player: &Player) -> (&[Record], &[Record]) {
    let (records, now) =
        (player.timeline().marks().highlights().records(), player.timeline().run().world.last_record());
    records.split_at(records.partition_point(|record| record.id <= now))
}

impl LogRow {
    /// Returns the text without its leading node name.
    pub fn text_without_node(&self) -> &str {
        let rest = self.text.strip_prefix(&self.node);
        // Chinese uses a full-width colon with no space after it.
        rest.and_then(|rest| [": ", " ", "："].iter().find_map(|separator| rest.strip_prefix(separator)))
            .unwrap_or(&self.text)
    }
}

/// Returns the message that a record describes, or else its node.
pub(super) fn record_target(record: &Record) -> Target {
    match &record.what {
        RecordKind::Sent { .. } | RecordKind::Duplicated { .. } => Target::Flight(record.id),
        RecordKind::Arrived { .. }
        | RecordKind::Lost { .. }
        | RecordKind::Hurried { .. }
        | RecordKind::Delayed { .. } => Target::Flight(record.cause),
        _ => Target::Node(record.node),
    }
}

fn is_message(kind: &RecordKind) -> bool {
    kind.as_send().is_some()
        || matches!(
            kind,
            RecordKind::Arrived { .. }
                | RecordKind::Lost { .. }
                | RecordKind::Hurried { .. }
                | RecordKind::Delayed { .. }
        )
}

/// Returns up to `limit` notable events, newest first, with the violations among them, and optionally messages. If a
/// node is selected, it returns that node's events.
pub fn log_lines(player: &Player, with_messages: bool, limit: usize) -> Vec<LogLine> {
    let node_filter = match player.view().selected {
        Some(Target::Node(id)) => Some(id),
        _ => None,
    };
    if with_messages || node_filter.is_some() {
        let is_included =
            |record: &&Record| !is_routine(&record.what) && node_filter.is_none_or(|id| involves_node(record, id));
        return with_violations(player, player.timeline().log().iter().rev().filter(is_included), limit);
    }
    let (past, ahead) = notable_events(player);
    with_violations(player, ahead.iter().take(MAX_LINES_AHEAD).rev().chain(past.iter().rev()), limit)
}

/// Returns the last faults, protocol milestones and violations before the cursor, newest first. Lost messages, which
/// would crowd them out, are left out.
pub fn latest_events(player: &Player, count: usize) -> Vec<LogLine> {
    let (past, _) = notable_events(player);
    let events = past.iter().rev().filter(|record| !matches!(record.what, RecordKind::Lost { .. }));
    let mut lines = with_violations(player, events, count);
    lines.truncate(count);
    lines
}

fn with_violations<'a>(player: &Player, records: impl Iterator<Item = &'a Record>, limit: usize) -> Vec<LogLine> {
    let run = player.timeline().run();
    let mut lines = Vec::from_iter(records.take(limit).map(|record| LogLine::from_record(record, &run.world)));
    for (index, violation) in run.violations().iter().enumerate() {
        // A liveness violation is detected long after the record that it refers to.
        let position = lines.partition_point(|line| (line.time, line.record) > (violation.at, violation.record));
        if position < limit {
            lines.insert(position, LogLine::from_violation(index, violation));
        }
    }
    lines
}

/// Returns whether a record happened at a node, or describes a message to or from it.
fn involves_node(record: &Record, id: NodeId) -> bool {
    let peer = match &record.what {
        RecordKind::Sent { to, .. } | RecordKind::Duplicated { to, .. } | RecordKind::Lost { to, .. } => Some(*to),
        RecordKind::Arrived { from, .. } => Some(*from),
        _ => None,
    };
    record.node == id || peer == Some(id)
}

fn is_warning(kind: &RecordKind) -> bool {
    match kind {
        RecordKind::Lost { .. } | RecordKind::Crashed { .. } | RecordKind::Cut { .. } => true,
        RecordKind::Unwritten { .. } | RecordKind::Unsynced { .. } | RecordKind::Spoilt { .. } => true,
        RecordKind::Changed { change, .. } => change.is_fault(),
        _ => false,
    }
}
