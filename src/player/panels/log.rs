//! The event log: a short list beside the canvas, and a filterable view.

use crate::model::{Family, Record, What};
use crate::player::Player;
use crate::scene::{Target, sign};
use crate::sim::{NodeId, RecordId, Time, clock};
use crate::trace::{is_routine, is_telling, sentence};

/// The number of lines shown from after the cursor.
const MAX_AHEAD: usize = 3;

/// A line of the short log beside the canvas.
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

/// The filter of the log view.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LogFilter {
    pub sort: Sort,
    /// The name of the only node to show.
    pub node: Option<String>,
    /// Text that a line must contain, or a regular expression between slashes.
    pub text: String,
    /// The last record to show, which freezes the view.
    pub until: Option<RecordId>,
}

/// A category of log lines.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Sort {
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

impl Sort {
    /// Every category with its label.
    pub const ALL: [(Sort, &'static str); 6] = [
        (Sort::Telling, "key events"),
        (Sort::Messages, "messages"),
        (Sort::Losses, "losses"),
        (Sort::Faults, "faults"),
        (Sort::Facts, "protocol events"),
        (Sort::All, "all events"),
    ];

    /// Returns whether these lines come from the list of notable events, which reaches further back than the log.
    pub fn is_story(self) -> bool {
        matches!(self, Sort::Telling | Sort::Faults)
    }

    fn takes(self, what: &What) -> bool {
        match self {
            Sort::All => true,
            Sort::Telling => is_telling(what),
            Sort::Messages => is_message(what),
            Sort::Losses => matches!(what, What::Lost { .. }),
            Sort::Facts => matches!(what, What::Fact(_) | What::Note(_)),
            Sort::Faults => !is_message(what) && !is_routine(what) && !matches!(what, What::Fact(_) | What::Note(_)),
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

/// Returns up to `most` rows that pass the filter and whose text satisfies `fits`, newest first. Notable events cover
/// the whole run and a few events after the cursor; other categories cover the log.
pub fn log_rows(player: &Player, filter: &LogFilter, fits: &dyn Fn(&str) -> bool, most: usize) -> Vec<LogRow> {
    let world = &player.timeline().run().world;
    let only = filter.node.as_ref().map(|name| world.find(name));
    let now = world.last_record();
    let row = |record: &Record| {
        let here = only.is_none_or(|only| only.is_some_and(|id| concerns(record, id)));
        if !here || !filter.sort.takes(&record.what) || filter.until.is_some_and(|until| record.id > until) {
            return None;
        }
        let text = sentence(record, world);
        fits(&text).then(|| LogRow {
            record: record.id,
            time: record.at,
            node: world.name(record.node).to_owned(),
            family: sign(world.node(record.node).map_or("", |node| node.kind)).1,
            text,
            warn: warns(&record.what),
            broken: None,
            ahead: record.id > now,
            target: target(record),
        })
    };
    if !filter.sort.is_story() {
        return player.timeline().log().iter().rev().filter_map(row).take(most).collect();
    }
    let (past, ahead) = story(player);
    let mut rows: Vec<LogRow> = ahead.iter().filter_map(row).take(MAX_AHEAD).collect();
    rows.reverse();
    rows.extend(past.iter().rev().filter_map(row).take(most));
    for (which, broken) in player.timeline().run().violations().iter().enumerate() {
        let text = tr!("✗ {}", broken.told);
        let here = only.is_none_or(|only| only == Some(broken.node));
        if !here || !fits(&text) || filter.until.is_some_and(|until| broken.record > until) {
            continue;
        }
        let place = rows.partition_point(|row| (row.time, row.record) > (broken.at, broken.record));
        let row = LogRow {
            record: broken.record,
            time: broken.at,
            node: world.name(broken.node).to_owned(),
            family: sign(world.node(broken.node).map_or("", |node| node.kind)).1,
            text,
            warn: true,
            broken: Some(which),
            ahead: false,
            target: Target::Node(broken.node),
        };
        rows.insert(place, row);
    }
    rows.truncate(most);
    rows
}

/// Splits the notable events at the cursor.
fn story(player: &Player) -> (&[Record], &[Record]) {
    let (story, now) = (player.timeline().tape().story().records(), player.timeline().run().world.last_record());
    story.split_at(story.partition_point(|record| record.id <= now))
}

impl LogRow {
    /// Returns the text without its leading node name.
    pub fn rest(&self) -> &str {
        let rest = self.text.strip_prefix(&self.node);
        // Chinese uses a full-width colon with no space after it.
        rest.and_then(|rest| [": ", " ", "："].iter().find_map(|mark| rest.strip_prefix(mark))).unwrap_or(&self.text)
    }
}

/// Returns the message that a record describes, or else its node.
pub(super) fn target(record: &Record) -> Target {
    match &record.what {
        What::Sent { .. } | What::Duplicated { .. } => Target::Flight(record.id),
        What::Arrived { .. } | What::Lost { .. } | What::Hurried { .. } | What::Delayed { .. } => {
            Target::Flight(record.cause)
        }
        _ => Target::Node(record.node),
    }
}

fn is_message(what: &What) -> bool {
    what.leaving().is_some()
        || matches!(what, What::Arrived { .. } | What::Lost { .. } | What::Hurried { .. } | What::Delayed { .. })
}

/// Returns the latest notable events and violations, newest first. With `all` it includes messages, and with a selected
/// node it shows that node's events.
pub fn log_lines(player: &Player, all: bool, most: usize) -> Vec<LogLine> {
    let world = &player.timeline().run().world;
    let only = match player.view().selected {
        Some(Target::Node(id)) => Some(id),
        _ => None,
    };
    let line = |record: &Record| LogLine {
        record: record.id,
        at: clock(record.at),
        time: record.at,
        text: sentence(record, world),
        warn: warns(&record.what),
        broken: None,
        ahead: record.id > world.last_record(),
    };
    let mut lines: Vec<LogLine> = if all || only.is_some() {
        let here = |record: &&Record| !is_routine(&record.what) && only.is_none_or(|id| concerns(record, id));
        player.timeline().log().iter().rev().filter(here).take(most).map(line).collect()
    } else {
        let (past, ahead) = story(player);
        let ahead = ahead.iter().take(MAX_AHEAD).rev();
        ahead.chain(past.iter().rev()).take(most).map(line).collect()
    };
    for (which, broken) in player.timeline().run().violations().iter().enumerate() {
        let line = LogLine {
            record: broken.record,
            at: clock(broken.at),
            time: broken.at,
            text: tr!("✗ {}", broken.told),
            warn: true,
            broken: Some(which),
            ahead: false,
        };
        // A liveness violation is detected long after the record that it refers to.
        let place = lines.partition_point(|line| (line.time, line.record) > (broken.at, broken.record));
        if place < most {
            lines.insert(place, line);
        }
    }
    lines
}

/// Returns the last faults, protocol milestones and violations before the cursor, newest first. Lost messages, which
/// would crowd them out, are left out.
pub fn latest_events(player: &Player, count: usize) -> Vec<LogLine> {
    let run = player.timeline().run();
    let line =
        |record, time, text, warn, broken| LogLine { record, at: clock(time), time, text, warn, broken, ahead: false };
    let records = story(player).0.iter().rev().filter(|record| !matches!(record.what, What::Lost { .. })).take(count);
    let events =
        records.map(|record| line(record.id, record.at, sentence(record, &run.world), warns(&record.what), None));
    let violations = run.violations().iter().enumerate().rev().take(count);
    let violations =
        violations.map(|(index, found)| line(found.record, found.at, tr!("✗ {}", found.told), true, Some(index)));
    let mut lines: Vec<LogLine> = events.chain(violations).collect();
    lines.sort_by_key(|line| std::cmp::Reverse((line.time, line.record)));
    lines.truncate(count);
    lines
}

/// Returns whether a record happened at a node, or describes a message to or from it.
fn concerns(record: &Record, id: NodeId) -> bool {
    let other = match &record.what {
        What::Sent { to, .. } | What::Duplicated { to, .. } | What::Lost { to, .. } => Some(*to),
        What::Arrived { from, .. } => Some(*from),
        _ => None,
    };
    record.node == id || other == Some(id)
}

fn warns(what: &What) -> bool {
    match what {
        What::Lost { .. } | What::Crashed { .. } | What::Cut { .. } => true,
        What::Unwritten { .. } | What::Unsynced { .. } | What::Spoilt { .. } => true,
        What::Changed { change, .. } => change.is_fault(),
        _ => false,
    }
}
