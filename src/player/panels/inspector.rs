//! The inspector, which describes the selected node, link or message.

use crate::model::names::Vocabulary;
use crate::model::{Family, Node, Record, What, World, kind};
use crate::player::Player;
use crate::scene::Target;
use crate::sim::{Field, FieldKind, Kept, Link, Micros, NodeId, Payload, Plain, RecordId, Status, Time, clock, fixed};
use crate::trace::clocks::Clocks;
use crate::trace::{Log, sentence};

use super::activity;
use super::log::target;
use super::menu::{Entry, menu};
use super::parameters::{FieldModel, setting_model};
use super::vitals::VitalModel;

/// The number of links listed for a node.
const MAX_WIRED: usize = 16;
/// The number of queued messages listed for a node. The rest are counted.
const MAX_LISTED: usize = 8;

/// The description of a node, link or message.
#[derive(Clone, Debug, PartialEq)]
pub struct Inspector {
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
    pub wired: Vec<WiredModel>,
    /// The tail of the node's own log, oldest first.
    pub log: Vec<Card>,
    /// The inbox: the messages in service, then the queued ones in arrival order.
    pub kept: Vec<KeptModel>,
    /// The number of queued messages that are not listed.
    pub more: usize,
    /// Charts of recent traffic.
    pub charts: Vec<VitalModel>,
    /// The editable settings.
    pub fields: Vec<FieldModel>,
    /// The available actions.
    pub entries: Vec<Entry>,
}

/// A related item that the user can select.
#[derive(Clone, Debug, PartialEq)]
pub struct WiredModel {
    /// The label, such as `gateway-1, cut`.
    pub told: String,
    pub target: Target,
}

/// A message that a node has received but not finished handling.
#[derive(Clone, Debug, PartialEq)]
pub struct KeptModel {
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
pub struct Card {
    pub text: String,
    /// Whether the entry is final, for example committed.
    pub settled: bool,
}

/// Describes `target`, or returns `None` if it does not exist.
pub fn inspector(player: &Player, target: Target) -> Option<Inspector> {
    let world = &player.timeline().run().world;
    match target {
        Target::Node(id) => node_inspector(player, world, id),
        Target::Link(a, b) => link_inspector(player, world, a, b),
        Target::Flight(record) => flight_inspector(player, world, record),
    }
}

fn ago(now: Time, then: Time) -> String {
    tr!("{} s ago", fixed(now.since(then).0 as f64 / 1e6, 1))
}

fn node_inspector(player: &Player, world: &World, id: NodeId) -> Option<Inspector> {
    let node = world.node(id)?;
    let known = kind(node.kind)?;
    let look = node.look();
    let now = world.now();
    let troubles = troubles(world, node);
    let state = match node.status {
        Status::Up if node.slow > 1000 => tr!("slow ×{}", Plain(f64::from(node.slow) / 1000.0)),
        Status::Up if look.ready && troubles.is_empty() => "up".to_owned(),
        Status::Up if look.ready => "up, degraded".to_owned(),
        Status::Up => "up, not ready".to_owned(),
        Status::Starting => tr!("starting for {} s", fixed(now.since(node.since).0 as f64 / 1e6, 1)),
        Status::Paused => tr!("paused {}", ago(now, node.since)),
        Status::Crashed => tr!("crashed {}", ago(now, node.since)),
    };
    let mut lines = Vec::new();
    if !look.role.is_empty() {
        lines.push(("role".to_owned(), Vocabulary::Role.standard(&look.role).into_owned()));
    }
    if let Some(zone) = node.zone.and_then(|zone| world.zones().get(zone)) {
        lines.push(("zone".to_owned(), zone.name.to_string()));
    }
    let honest = troubles.is_empty();
    lines.extend(troubles);
    let serving = node.serving().count().min(node.machine.cores as usize);
    lines.push(("cores".to_owned(), tr!("{serving} of {} busy", node.machine.cores)));
    if node.blocked > 0 {
        lines.push(("blocked threads".to_owned(), node.blocked.to_string()));
    }
    lines.push(("queue".to_owned(), tr!("{} of {}", node.waiting(), node.machine.inbox)));
    lines.extend(look.lines.into_iter().map(|(name, value)| (name.to_owned(), world.named(&value))));
    for timer in node.timers().iter().take(4) {
        let left = if timer.due > now { timer.due.since(now) } else { Micros::ZERO };
        lines.push((tr!("timer: {}", timer.name), tr!("{} s left", fixed(left.0 as f64 / 1e6, 2))));
    }
    let (kept, more) = inbox(node, world, player.timeline().log());
    let turned = |field: &&Field| !matches!((field.kind)(), FieldKind::Script | FieldKind::Law | FieldKind::Shares);
    let field = |field: &Field| Some(setting_model(known, field, node.get(field.name)?));
    Some(Inspector {
        target: Target::Node(id),
        title: node.name.to_string(),
        kind: known.title.to_owned(),
        family: Some(known.family),
        well: node.status == Status::Up && look.ready && node.slow <= 1000 && honest,
        state,
        lines,
        wired: node.links.iter().take(MAX_WIRED).map(|link| wired(world, id, link)).collect(),
        log: look.log.into_iter().map(|cell| Card { text: cell.text, settled: cell.settled }).collect(),
        kept,
        more,
        charts: activity::node_charts(player, id),
        fields: known.fields().iter().filter(turned).filter_map(field).collect(),
        entries: menu(player, Target::Node(id)),
    })
}

fn wired(world: &World, from: NodeId, link: &Link) -> WiredModel {
    let back = world.node(link.to).and_then(|node| node.link(from)).unwrap_or(link);
    let trouble = match (link.cut || back.cut, link.held || back.held) {
        (true, _) => ", cut",
        (_, true) => ", held",
        _ => "",
    };
    WiredModel { told: format!("{}{trouble}", world.name(link.to)), target: Target::Link(from, link.to) }
}

/// Lists a node's gray failures, which other nodes cannot observe directly.
fn troubles(world: &World, node: &Node) -> Vec<(String, String)> {
    let (mut lines, now) = (Vec::new(), world.now());
    let mut line = |name: &str, value: String| lines.push((name.to_owned(), value));
    if !node.clock.is_right(now) {
        line("clock", node.clock.words(now));
    }
    for (is, told) in [
        (node.disk.full, "full: writes fail"),
        (node.disk.stuck && !node.disk.full, "failed: writes fail until the node restarts"),
        (node.disk.forgets, "ignores fsync: a crash loses acknowledged writes"),
    ] {
        if is {
            line("disk", told.to_owned());
        }
    }
    if world.has_slow_disk(node) {
        line("disk", tr!("{} per write", node.machine.disk));
    }
    if let Some(lies) = &node.lies {
        // A message without corruptible contents is dropped instead.
        let share = Plain(lies.share * 100.0);
        let effect = match lies.spoils {
            true => tr!("corrupts or drops {share}% of messages"),
            false => tr!("drops {share}% of messages"),
        };
        line("gray failure", effect);
    }
    lines
}

fn link_inspector(player: &Player, world: &World, a: NodeId, b: NodeId) -> Option<Inspector> {
    let mut lines = Vec::new();
    for (from, to) in [(a, b), (b, a)] {
        let Some(link) = world.node(from).and_then(|node| node.link(to)) else { continue };
        let way = format!("{} → {}", world.name(from), world.name(to));
        let under_way = world.flights().filter(|flight| flight.from == from && flight.to == to).count();
        lines.push((way.clone(), tr!("{under_way} in flight")));
        lines.push(("delay".to_owned(), link.profile.delay.to_string()));
        lines.push(("loss".to_owned(), format!("{} %", Plain(link.profile.loss * 100.0))));
        lines.extend(extras(link, world.now()));
    }
    if lines.is_empty() {
        return None;
    }
    let (state, well) = link_state(world, a, b);
    Some(Inspector {
        target: Target::Link(a, b),
        title: link_title(world, a, b),
        kind: "link".to_owned(),
        family: None,
        well,
        state,
        lines,
        wired: [a, b].map(|id| WiredModel { told: world.name(id).to_owned(), target: Target::Node(id) }).into(),
        log: Vec::new(),
        kept: Vec::new(),
        more: 0,
        charts: activity::link_charts(player, a, b),
        fields: Vec::new(),
        entries: menu(player, Target::Link(a, b)),
    })
}

pub fn link_title(world: &World, a: NodeId, b: NodeId) -> String {
    format!("{} – {}", world.name(a), world.name(b))
}

/// Returns a link's state as text, and whether it is healthy.
pub fn link_state(world: &World, a: NodeId, b: NodeId) -> (String, bool) {
    let mut troubles = Vec::new();
    for (from, to) in [(a, b), (b, a)] {
        let Some(link) = world.node(from).and_then(|node| node.link(to)) else { continue };
        for (_, word) in [(link.cut, "cut"), (link.held, "held")].iter().filter(|(is, _)| *is) {
            troubles.push(tr!("{word} {} → {}", world.name(from), world.name(to)));
        }
    }
    if troubles.is_empty() { ("up".to_owned(), true) } else { (troubles.join(", "), false) }
}

/// Lists the link's optional properties that are in use.
fn extras(link: &Link, now: Time) -> Vec<(String, String)> {
    let profile = &link.profile;
    let percent = |share: f64| format!("{} %", Plain(share * 100.0));
    let mut lines = Vec::new();
    let mut line = |is: bool, name: &str, value: &dyn Fn() -> String| {
        if is {
            lines.push((name.to_owned(), value()));
        }
    };
    line(link.away() > Micros::ZERO, "distance", &|| link.away().to_string());
    line(profile.duplicate > 0.0, "duplication", &|| percent(profile.duplicate));
    line(profile.reorder > 0.0, "reordering", &|| tr!("{}, extra delay {}", percent(profile.reorder), profile.detour));
    line(profile.bandwidth > 0, "bandwidth", &|| tr!("{} bytes/s", profile.bandwidth));
    line(profile.bandwidth > 0, "queue", &|| tr!("{} of {} bytes", link.backlog(now), profile.queue));
    lines
}

/// Returns a message's state as text, and whether it is healthy.
pub fn flight_state(log: &Log, world: &World, record: RecordId, to: NodeId) -> (String, bool) {
    if let Some(flight) = world.flight(record) {
        return (if flight.held { "held on the link" } else { "in flight" }.to_owned(), true);
    }
    let ended = |sent: &Record| log.since(sent.at).find(|later| later.cause == record && fate(&later.what));
    match log.get(record).and_then(ended).map(|fate| (&fate.what, fate.at)) {
        Some((What::Lost { why, .. }, at)) => (tr!("lost at {}: {}", clock(at), why.sentence(world.name(to))), false),
        Some((_, at)) => (tr!("arrived at {}", clock(at)), true),
        None => ("no longer in flight".to_owned(), true),
    }
}

fn flight_inspector(player: &Player, world: &World, record: RecordId) -> Option<Inspector> {
    let log = player.timeline().log();
    let (message, from, to, sent, due) = match world.flight(record) {
        Some(flight) => (flight.message.clone(), flight.from, flight.to, flight.sent, flight.due),
        None => {
            let sent = log.get(record)?;
            let (to, message, due) = sent.what.leaving()?;
            (message.clone(), sent.node, to, sent.at, due)
        }
    };
    let (state, well) = flight_state(log, world, record, to);
    let mut lines = vec![
        ("from".to_owned(), world.name(from).to_owned()),
        ("to".to_owned(), world.name(to).to_owned()),
        ("sent".to_owned(), clock(sent)),
        ("due".to_owned(), clock(due)),
    ];
    lines.extend(message.fields().into_iter().map(|(name, value)| (name.to_owned(), world.named(&value))));
    lines.extend(times(player, world, record));
    let cause = log.get(record).and_then(|sent| log.get(sent.cause));
    let wired = cause.map(|cause| WiredModel { told: sentence(cause, world), target: origin(log, cause) });
    Some(Inspector {
        target: Target::Flight(record),
        title: Payload::name(&message).to_owned(),
        kind: "message".to_owned(),
        family: Some(message.family()),
        state,
        well,
        lines,
        wired: wired.into_iter().collect(),
        log: Vec::new(),
        kept: Vec::new(),
        more: 0,
        charts: Vec::new(),
        fields: Vec::new(),
        entries: menu(player, Target::Flight(record)),
    })
}

/// Returns the nearest message among a record and its causes, or else the record's node.
fn origin(log: &Log, record: &Record) -> Target {
    let back = std::iter::successors(Some(record), |record| log.get(record.cause));
    back.map(target).find(|target| matches!(target, Target::Flight(_))).unwrap_or(Target::Node(record.node))
}

/// Lists the Lamport and vector timestamps of a send, counted from the start of the log.
fn times(player: &Player, world: &World, sent: RecordId) -> Vec<(String, String)> {
    let log = player.timeline().log();
    let Some(first) = log.iter().next().filter(|_| log.get(sent).is_some()) else { return Vec::new() };
    let mut clocks = Clocks::default();
    let stamp = log.iter().take_while(|record| record.id <= sent).map(|record| clocks.take(record)).last();
    let Some(stamp) = stamp else { return Vec::new() };
    let mut lines =
        vec![("Lamport time".to_owned(), stamp.lamport.to_string()), ("vector time".to_owned(), stamp.words(world))];
    if first.at > Time::ZERO {
        lines.push(("counted from".to_owned(), tr!("event #{}, the oldest in the log", first.id.0)));
    }
    lines
}

fn fate(what: &What) -> bool {
    matches!(what, What::Arrived { .. } | What::Lost { .. })
}

/// Lists the messages in service and in the queue, and counts the queued ones that are left out.
fn inbox(node: &Node, world: &World, log: &Log) -> (Vec<KeptModel>, usize) {
    let model = |kept: Kept<'_, crate::model::Message>| {
        let since = kept.started.unwrap_or(kept.arrived);
        let span = world.now().since(since).0 as f64;
        let span = if span < 1e6 { tr!("{} ms", fixed(span / 1e3, 1)) } else { format!("{} s", fixed(span / 1e6, 2)) };
        let sender = world.name(kept.from);
        KeptModel {
            name: kept.message.name(),
            told: match kept.started {
                Some(_) => tr!("from {sender}, in service for {span}"),
                None => tr!("from {sender}, queued for {span}"),
            },
            served: kept.started.is_some(),
            message: log.get(kept.record).map(|arrived| arrived.cause),
        }
    };
    let listed = node.serving().chain(node.inbox().take(MAX_LISTED)).map(model).collect();
    (listed, node.waiting().saturating_sub(MAX_LISTED))
}
