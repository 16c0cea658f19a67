//! The inspector, which describes the selected node, link or message.

use crate::model::names::Vocabulary;
use crate::model::state::{Census, health_of};
use crate::model::{Family, Node, Record, RecordKind, World, find_kind};
use crate::player::Player;
use crate::scene::Target;
use crate::sim::{
    Field, FieldKind, Link, MessageView, Micros, NodeId, Payload, PlainNumber, RecordId, Status, Time, fixed,
    format_time,
};
use crate::trace::clocks::Clocks;
use crate::trace::{Log, describe_field, describe_record};

use super::activity;
use super::charts::ChartModel;
use super::log::record_target;
use super::menu::{MenuEntry, menu};
use super::parameters::{FieldModel, setting_model};

/// The number of links listed for a node.
const MAX_LISTED_LINKS: usize = 16;
/// The number of queued messages listed for a node. The rest are counted.
const MAX_LISTED_MESSAGES: usize = 8;

/// The description of a node, link or message.
#[derive(Clone, Debug, PartialEq)]
pub struct InspectorModel {
    pub target: Target,
    pub title: String,
    /// The component kind, `link` or `message`.
    pub kind: String,
    /// The protocol family, which determines the color.
    pub family: Option<Family>,
    /// The state as text, such as `up` or `crashed 1.9 s ago`.
    pub state: String,
    /// Whether that state is healthy.
    pub well: bool,
    /// Labels and values.
    pub lines: Vec<(String, String)>,
    /// The related items: a node's links, a link's endpoints or a message's cause.
    pub wired: Vec<RelatedItem>,
    /// The tail of the node's own log, oldest first.
    pub log: Vec<NodeLogEntry>,
    /// The inbox: the messages in service, then the queued ones in arrival order.
    pub kept: Vec<InboxItem>,
    /// The number of queued messages that are not listed.
    pub more: usize,
    /// Charts of recent traffic.
    pub charts: Vec<ChartModel>,
    /// The editable settings.
    pub fields: Vec<FieldModel>,
    /// The available actions.
    pub entries: Vec<MenuEntry>,
}

/// A related item that the user can select.
#[derive(Clone, Debug, PartialEq)]
pub struct RelatedItem {
    /// The label, such as `gateway-1, cut`.
    pub told: String,
    pub target: Target,
}

/// A message that a node has received but not finished handling.
#[derive(Clone, Debug, PartialEq)]
pub struct InboxItem {
    pub name: &'static str,
    /// Its sender and age, such as `from client-3, queued for 12 ms`.
    pub told: String,
    /// Whether it is in service rather than queued.
    pub served: bool,
    /// The ID of its send record, if the log still has its arrival.
    pub message: Option<RecordId>,
}

/// An entry in a node's own log.
#[derive(Clone, Debug, PartialEq)]
pub struct NodeLogEntry {
    pub text: String,
    /// Whether the entry is final, for example committed.
    pub settled: bool,
}

/// Describes `target`, or returns `None` if it does not exist.
pub fn inspector(player: &Player, target: Target) -> Option<InspectorModel> {
    let world = &player.timeline().run().world;
    match target {
        Target::Node(id) => node_inspector(player, world, id),
        Target::Link(a, b) => link_inspector(player, world, a, b),
        Target::Flight(record) => message_inspector(player, world, record),
    }
}

type Lines = Vec<(String, String)>;

/// Returns the parts that every target has.
fn base(player: &Player, target: Target, names: [&str; 2], state: (String, bool), lines: Lines) -> InspectorModel {
    let ([title, kind], (state, well)) = (names.map(str::to_owned), state);
    InspectorModel {
        target,
        title,
        kind,
        family: None,
        state,
        well,
        lines,
        wired: Vec::new(),
        log: Vec::new(),
        kept: Vec::new(),
        more: 0,
        charts: Vec::new(),
        fields: Vec::new(),
        entries: menu(player, target),
    }
}

fn field_lines(fields: Vec<(&'static str, String)>, world: &World) -> Lines {
    fields.into_iter().map(|(name, value)| (name.to_owned(), describe_field(name, &value, world))).collect()
}

fn format_age(now: Time, then: Time) -> String {
    tr!("{} s ago", fixed(now.since(then).seconds(), 1))
}

fn node_inspector(player: &Player, world: &World, id: NodeId) -> Option<InspectorModel> {
    let node = world.node(id)?;
    let info = find_kind(node.kind)?;
    let appearance = node.appearance();
    let now = world.now();
    let faults = gray_failures(world, node);
    let state = match node.status {
        Status::Up if node.is_slowed() => tr!("slow ×{}", PlainNumber(f64::from(node.slow) / 1000.0)),
        Status::Up if appearance.ready && faults.is_empty() => "up".to_owned(),
        Status::Up if appearance.ready => "up, degraded".to_owned(),
        Status::Up => "up, not ready".to_owned(),
        Status::Starting => tr!("starting for {} s", fixed(now.since(node.since).seconds(), 1)),
        Status::Paused => tr!("paused {}", format_age(now, node.since)),
        Status::Crashed => tr!("crashed {}", format_age(now, node.since)),
    };
    let mut lines = Vec::new();
    if !appearance.role.is_empty() {
        lines.push(("role".to_owned(), Vocabulary::Role.standard(&appearance.role).into_owned()));
    }
    if let Some(zone) = node.zone.and_then(|zone| world.zones().get(zone)) {
        lines.push(("zone".to_owned(), zone.name.to_string()));
    }
    if let Some(purpose) = (health_of(node.kind).purpose)(&Census::new(world, node)) {
        lines.push(("in the system".to_owned(), purpose));
    }
    let is_well = node.status == Status::Up && appearance.ready && !node.is_slowed() && faults.is_empty();
    lines.extend(faults);
    let serving = node.serving().count().min(node.machine.cores as usize);
    lines.push(("cores".to_owned(), tr!("{serving} of {} busy", node.machine.cores)));
    if node.blocked > 0 {
        lines.push(("blocked threads".to_owned(), node.blocked.to_string()));
    }
    lines.push(("queue".to_owned(), tr!("{} of {}", node.queue_len(), node.machine.inbox)));
    lines.extend(field_lines(appearance.lines, world));
    for timer in node.timers().iter().take(4) {
        let remaining = if timer.due > now { timer.due.since(now) } else { Micros::ZERO };
        lines.push((tr!("timer: {}", timer.name), tr!("{} s left", fixed(remaining.seconds(), 2))));
    }
    let (items, omitted) = inbox_items(node, world, player.timeline().log());
    let is_editable =
        |field: &&Field| !matches!((field.kind)(), FieldKind::Script | FieldKind::Law | FieldKind::Shares);
    let field = |field: &Field| Some(setting_model(info, field, node.get(field.name)?));
    Some(InspectorModel {
        family: Some(info.family),
        wired: node.links.iter().take(MAX_LISTED_LINKS).map(|link| link_item(world, id, link)).collect(),
        log: appearance.log.into_iter().map(|cell| NodeLogEntry { text: cell.text, settled: cell.settled }).collect(),
        kept: items,
        more: omitted,
        charts: activity::node_charts(player, id),
        fields: info.fields().iter().filter(is_editable).filter_map(field).collect(),
        ..base(player, Target::Node(id), [&node.name, info.title], (state, is_well), lines)
    })
}

fn link_item(world: &World, from: NodeId, link: &Link) -> RelatedItem {
    let reverse = world.node(link.to).and_then(|node| node.link(from)).unwrap_or(link);
    let suffix = match (link.cut || reverse.cut, link.held || reverse.held) {
        (true, _) => ", cut",
        (_, true) => ", held",
        _ => "",
    };
    RelatedItem { told: format!("{}{suffix}", world.name(link.to)), target: Target::Link(from, link.to) }
}

/// Lists a node's gray failures, which other nodes cannot observe directly.
fn gray_failures(world: &World, node: &Node) -> Vec<(String, String)> {
    let (mut lines, now) = (Vec::new(), world.now());
    let mut add_line = |name: &str, value: String| lines.push((name.to_owned(), value));
    if !node.clock.is_accurate(now) {
        add_line("clock", node.clock.describe(now));
    }
    for (applies, description) in [
        (node.disk.full, "full: writes fail"),
        (node.disk.stuck && !node.disk.full, "failed: writes fail until the node restarts"),
        (node.disk.forgets, "ignores fsync: a crash loses acknowledged writes"),
    ] {
        if applies {
            add_line("disk", description.to_owned());
        }
    }
    if world.has_slow_disk(node) {
        add_line("disk", tr!("{} per write", node.machine.disk));
    }
    if let Some(failure) = &node.lies {
        // A message without corruptible contents is dropped instead.
        let share = PlainNumber(failure.share * 100.0);
        let effect = match failure.spoils {
            true => tr!("corrupts or drops {share}% of messages"),
            false => tr!("drops {share}% of messages"),
        };
        add_line("gray failure", effect);
    }
    lines
}

fn link_inspector(player: &Player, world: &World, a: NodeId, b: NodeId) -> Option<InspectorModel> {
    let mut lines = Vec::new();
    for (from, to) in [(a, b), (b, a)] {
        let Some(link) = world.node(from).and_then(|node| node.link(to)) else { continue };
        let direction = format!("{} → {}", world.name(from), world.name(to));
        let messages = world.flights().filter(|flight| flight.from == from && flight.to == to).count();
        lines.push((direction.clone(), tr!("{messages} in flight")));
        lines.push(("delay".to_owned(), link.profile.delay.to_string()));
        lines.push(("loss".to_owned(), format!("{} %", PlainNumber(link.profile.loss * 100.0))));
        lines.extend(optional_link_lines(link, world.now()));
    }
    if lines.is_empty() {
        return None;
    }
    Some(InspectorModel {
        wired: [a, b].map(|id| RelatedItem { told: world.name(id).to_owned(), target: Target::Node(id) }).into(),
        charts: activity::link_charts(player, a, b),
        ..base(player, Target::Link(a, b), [&link_title(world, a, b), "link"], link_state(world, a, b), lines)
    })
}

pub fn link_title(world: &World, a: NodeId, b: NodeId) -> String {
    format!("{} – {}", world.name(a), world.name(b))
}

/// Returns a link's state as text, and whether it is healthy.
pub fn link_state(world: &World, a: NodeId, b: NodeId) -> (String, bool) {
    let mut faults = Vec::new();
    for (from, to) in [(a, b), (b, a)] {
        let Some(link) = world.node(from).and_then(|node| node.link(to)) else { continue };
        for (_, label) in [(link.cut, "cut"), (link.held, "held")].iter().filter(|(applies, _)| *applies) {
            faults.push(tr!("{label} {} → {}", world.name(from), world.name(to)));
        }
    }
    if faults.is_empty() { ("up".to_owned(), true) } else { (faults.join(", "), false) }
}

/// Lists the link's optional properties that are in use.
fn optional_link_lines(link: &Link, now: Time) -> Vec<(String, String)> {
    let profile = &link.profile;
    let percent = |share: f64| format!("{} %", PlainNumber(share * 100.0));
    let mut lines = Vec::new();
    let mut add_line = |applies: bool, name: &str, value: &dyn Fn() -> String| {
        if applies {
            lines.push((name.to_owned(), value()));
        }
    };
    add_line(link.zone_delay() > Micros::ZERO, "distance", &|| link.zone_delay().to_string());
    add_line(profile.duplicate > 0.0, "duplication", &|| percent(profile.duplicate));
    add_line(profile.reorder > 0.0, "reordering", &|| {
        tr!("{}, extra delay {}", percent(profile.reorder), profile.detour)
    });
    add_line(profile.bandwidth > 0, "bandwidth", &|| tr!("{} bytes/s", profile.bandwidth));
    add_line(profile.bandwidth > 0, "queue", &|| tr!("{} of {} bytes", link.backlog(now), profile.queue));
    lines
}

/// Returns a message's state as text, and whether it is healthy.
pub fn message_state(log: &Log, world: &World, record: RecordId, to: NodeId) -> (String, bool) {
    if let Some(flight) = world.flight(record) {
        return (if flight.held { "held on the link" } else { "in flight" }.to_owned(), true);
    }
    let find_outcome =
        |sent: &Record| log.since(sent.at).find(|later| later.cause == record && is_delivery_or_loss(&later.what));
    match log.get(record).and_then(find_outcome).map(|outcome| (&outcome.what, outcome.at)) {
        Some((RecordKind::Lost { why: reason, .. }, at)) => {
            (tr!("lost at {}: {}", format_time(at), reason.sentence(world.name(to))), false)
        }
        Some((_, at)) => (tr!("arrived at {}", format_time(at)), true),
        None => ("no longer in flight".to_owned(), true),
    }
}

fn message_inspector(player: &Player, world: &World, record: RecordId) -> Option<InspectorModel> {
    let log = player.timeline().log();
    let (message, from, to, sent, due) = match world.flight(record) {
        Some(flight) => (flight.message.clone(), flight.from, flight.to, flight.sent, flight.due),
        None => {
            let sent = log.get(record)?;
            let (to, message, due) = sent.what.as_send()?;
            (message.clone(), sent.node, to, sent.at, due)
        }
    };
    let mut lines = vec![
        ("from".to_owned(), world.name(from).to_owned()),
        ("to".to_owned(), world.name(to).to_owned()),
        ("sent".to_owned(), format_time(sent)),
        ("due".to_owned(), format_time(due)),
    ];
    lines.extend(field_lines(message.fields(), world));
    lines.extend(logical_clock_lines(player, world, record));
    let cause = log.get(record).and_then(|sent| log.get(sent.cause));
    let related =
        cause.map(|cause| RelatedItem { told: describe_record(cause, world), target: origin_target(log, cause) });
    let state = message_state(log, world, record, to);
    let base = base(player, Target::Flight(record), [Payload::name(&message), "message"], state, lines);
    Some(InspectorModel { family: Some(message.family()), wired: related.into_iter().collect(), ..base })
}

/// Returns the nearest message among a record and its causes, or else the record's node.
fn origin_target(log: &Log, record: &Record) -> Target {
    let ancestors = std::iter::successors(Some(record), |record| log.get(record.cause));
    ancestors.map(record_target).find(|target| matches!(target, Target::Flight(_))).unwrap_or(Target::Node(record.node))
}

/// Lists the Lamport and vector timestamps of a send, counted from the start of the log.
fn logical_clock_lines(player: &Player, world: &World, sent: RecordId) -> Vec<(String, String)> {
    let log = player.timeline().log();
    let Some(first) = log.iter().next().filter(|_| log.get(sent).is_some()) else { return Vec::new() };
    let mut clocks = Clocks::default();
    let timestamp = log.iter().take_while(|record| record.id <= sent).map(|record| clocks.observe(record)).last();
    let Some(timestamp) = timestamp else { return Vec::new() };
    let mut lines = vec![
        ("Lamport time".to_owned(), timestamp.lamport.to_string()),
        ("vector time".to_owned(), timestamp.format_vector(world)),
    ];
    if first.at > Time::ZERO {
        lines.push(("counted from".to_owned(), tr!("event #{}, the oldest in the log", first.id.0)));
    }
    lines
}

fn is_delivery_or_loss(kind: &RecordKind) -> bool {
    matches!(kind, RecordKind::Arrived { .. } | RecordKind::Lost { .. })
}

/// Lists the messages in service and in the queue, and counts the queued ones that are left out.
fn inbox_items(node: &Node, world: &World, log: &Log) -> (Vec<InboxItem>, usize) {
    let to_item = |item: MessageView<'_, crate::model::Message>| {
        let since = item.started.unwrap_or(item.arrived);
        let elapsed = crate::views::format_duration(world.now().since(since));
        let sender = world.name(item.from);
        InboxItem {
            name: item.message.name(),
            told: match item.started {
                Some(_) => tr!("from {sender}, in service for {elapsed}"),
                None => tr!("from {sender}, queued for {elapsed}"),
            },
            served: item.started.is_some(),
            message: log.get(item.record).map(|arrived| arrived.cause),
        }
    };
    let listed = node.serving().chain(node.inbox().take(MAX_LISTED_MESSAGES)).map(to_item).collect();
    (listed, node.queue_len().saturating_sub(MAX_LISTED_MESSAGES))
}
