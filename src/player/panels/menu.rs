//! The actions available for an item, shared by the context menu, the inspector and the keyboard.

use crate::model::{KINDS, Node, World, find_kind};
use crate::player::Player;
use crate::player::action::{Action, SelectionAction, Severity};
use crate::player::parts::MAX_SELECTED;
use crate::player::text::sentence_case;
use crate::scenario::{Document, SimAction, profile_between};
use crate::scene::{LayoutKind, Target};
use crate::sim::{Dist, Link, MAX_CORES, Micros, NodeId, RecordId, Status};

use super::timed_faults::{SLOW_FACTOR, region_faults, timed_faults};

/// A menu entry.
#[derive(Clone, Debug, PartialEq)]
pub struct MenuEntry {
    /// The submenu's heading; empty for the top level.
    pub group: String,
    pub label: String,
    /// The keyboard shortcut.
    pub key: Option<char>,
    pub action: Action,
    /// The reason why the entry is disabled, if it is.
    pub idle: Option<String>,
}

impl MenuEntry {
    /// Creates an enabled entry of the top level.
    pub(crate) fn new(label: &str, key: Option<char>, action: Action) -> MenuEntry {
        MenuEntry { group: String::new(), label: label.to_owned(), key, action, idle: None }
    }

    /// Disables an entry that the engine would accept but that would have no effect.
    fn disabled_if(self, is_disabled: bool, reason: &str) -> MenuEntry {
        MenuEntry { idle: self.idle.or_else(|| is_disabled.then(|| reason.to_owned())), ..self }
    }

    /// Disables an entry that adds to a group which has a node already and cannot grow.
    pub(crate) fn unless_fixed_size(self, world: &World, document: &Document) -> MenuEntry {
        let Action::Act(SimAction::Add { what, .. }) = &self.action else { return self };
        let Some((group, template)) = document.group(what).zip(world.find_template(what)) else { return self };
        match find_kind(&group.kind).and_then(|kind| kind.why_fixed_size) {
            Some(reason) => self.disabled_if(!world.members_of(template).is_empty(), reason),
            None => self,
        }
    }

    /// Returns the entry's action or, if it is disabled, a notice with the reason.
    pub fn action_or_notice(&self) -> Action {
        match &self.idle {
            None => self.action.clone(),
            Some(reason) => Action::Tell(Severity::Quiet, sentence_case(reason)),
        }
    }
}

/// Returns the entries for `target`, or for the multiple selection that contains it.
pub fn menu(player: &Player, target: Target) -> Vec<MenuEntry> {
    let timeline = player.timeline();
    let (world, document) = (&timeline.run().world, timeline.document());
    let design = if world.is_rewired() { timeline.run().structure() } else { document };
    let timed = timed_faults(player, target).into_iter().map(timed_entry);
    match target {
        Target::Node(id) if player.view().also.len() > 1 && player.selected_nodes().contains(&id) => {
            multi_selection_menu(player, &player.selected_nodes())
        }
        Target::Node(id) => timed.chain(node_menu(world, design, id)).collect(),
        Target::Link(a, b) => timed.chain(link_menu(world, document, a, b)).collect(),
        Target::Flight(record) if world.flight(record).is_none() => past_message_menu(player, record),
        Target::Flight(record) => message_menu(world, document, record),
    }
}

/// Returns false for an action with a strength that no menu offers, such as a slowdown by 1,000 in an edited link.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn has_menu_strength(action: &SimAction, world: &World, document: &Document) -> bool {
    use SimAction::{Clock, Cores, Disk, Lie, Slow};
    let entries = match action {
        Slow { node, .. } | Clock { node, .. } | Disk { node, .. } | Lie { node, .. } | Cores { node, .. } => {
            world.find(node).map(|id| node_menu(world, document, id))
        }
        SimAction::Link { between: (a, b), .. } => {
            world.find(a).zip(world.find(b)).map(|ends| link_fault_entries(world, document, ends, false))
        }
        SimAction::Partition { sides } => return sides.len() <= 2,
        _ => return true,
    };
    let released = action.clone().map_targets(|name| world.to_released(name).to_owned());
    entries.iter().flatten().any(|entry| matches!(&entry.action, Action::Act(offered) if *offered == released))
}

fn timed_entry((label, action): (String, Action)) -> MenuEntry {
    MenuEntry::new(&label, None, action)
}

fn action_entry(world: &World, document: &Document, label: &str, key: char, sim_action: SimAction) -> MenuEntry {
    let idle = sim_action.check(document, world).err();
    MenuEntry { idle, ..MenuEntry::new(label, Some(key), Action::Act(sim_action)) }
}

/// Moves entries into a submenu.
fn in_submenu(group: &str, entries: impl IntoIterator<Item = MenuEntry>) -> impl Iterator<Item = MenuEntry> {
    entries.into_iter().map(move |entry| MenuEntry { group: group.to_owned(), ..entry })
}

/// Removes a shortcut that another entry uses.
fn without_shortcut(entry: MenuEntry) -> MenuEntry {
    MenuEntry { key: None, ..entry }
}

fn node_menu(world: &World, document: &Document, id: NodeId) -> Vec<MenuEntry> {
    let Some(node) = world.node(id) else { return Vec::new() };
    let name = || world.released_name(node.id).to_owned();
    let entry = |label: &str, key, sim_action| action_entry(world, document, label, key, sim_action);
    let mut entries = vec![
        entry("Kill", 'k', SimAction::Kill { node: name(), disk: false }),
        entry("Kill and wipe disk", 'K', SimAction::Kill { node: name(), disk: true }),
        entry("Restart", 'r', SimAction::Restart { node: name() }),
    ];
    // Pause and resume share a key.
    entries.push(match node.status {
        Status::Paused => entry("Resume", 'p', SimAction::Resume { node: name() }),
        _ => entry("Pause node", 'p', SimAction::Pause { node: name() }),
    });
    entries.push(match node.slow {
        1000 => entry("Slow down ×10", 's', SimAction::Slow { node: name(), factor: SLOW_FACTOR }),
        _ => entry("Normal speed", 's', SimAction::Slow { node: name(), factor: 1.0 }),
    });
    entries.extend(isolation_entries(world, document, node));
    entries.push(MenuEntry::new("Connect to…", Some('w'), Action::Wire(Some(id))));
    entries.push(entry("Remove", 'x', SimAction::Remove { node: name() }));
    entries.extend(clock_and_disk_entries(world, document, node));
    entries.extend(work_entries(world, document, node));
    entries.extend(group_and_zone_entries(world, document, node));
    entries
}

const CLOCK_SKEW: Micros = Micros::secs(1);
/// The drift of a fast clock, in parts per million.
const FAST_DRIFT_PPM: f64 = 100_000.0;
/// The write latency of a slow disk.
const SLOW_DISK_LATENCY: Micros = Micros::ms(100);

fn clock_and_disk_entries(world: &World, document: &Document, node: &Node) -> Vec<MenuEntry> {
    let entry = |label: &str, key, sim_action| action_entry(world, document, label, key, sim_action);
    let name = || world.released_name(node.id).to_owned();
    let clock = |ahead, behind, drift| SimAction::Clock { node: name(), ahead, behind, drift };
    let disk = |latency, full, sync| SimAction::Disk { node: name(), latency, full, sync };
    let default = world.templates().get(node.template as usize).map(|template| template.machine.disk.clone());
    let clock = [
        entry("1 s ahead", 'a', clock(Some(CLOCK_SKEW), None, None)),
        entry("1 s behind", 'b', clock(None, Some(CLOCK_SKEW), None))
            .disabled_if(world.now().0 < CLOCK_SKEW.0, "a clock cannot be negative; run the simulation for 1 s first"),
        entry("Drift: 10% fast", 't', clock(None, None, Some(FAST_DRIFT_PPM))),
        entry("Reset clock", 'T', clock(Some(Micros::ZERO), None, Some(0.0))),
    ];
    let disk = [
        match node.disk.full {
            true => entry("Free disk space", 'd', disk(None, Some(false), None)),
            false => entry("Full: writes fail", 'd', disk(None, Some(true), None)),
        },
        match node.disk.forgets {
            true => entry("Restore fsync", 'D', disk(None, None, Some(true))),
            false => entry("Ignore fsync: a crash loses writes", 'D', disk(None, None, Some(false))),
        },
        match default.filter(|default| *default != node.machine.disk) {
            Some(default) => entry("Default latency", 'g', disk(Some(default), None, None)),
            None => entry("Slow: 100 ms per write", 'g', disk(Some(Dist::Constant(SLOW_DISK_LATENCY)), None, None)),
        },
    ];
    in_submenu("Clock", clock).chain(in_submenu("Disk", disk)).collect()
}

fn work_entries(world: &World, document: &Document, node: &Node) -> Vec<MenuEntry> {
    let entry = |label: &str, key, sim_action| action_entry(world, document, label, key, sim_action);
    let name = || world.released_name(node.id).to_owned();
    let gray_failure = |share, corrupt| SimAction::Lie { node: name(), share, spoil: corrupt };
    let cores = node.machine.cores;
    let work = [
        entry("Gray failure: drop 50%", 'l', gray_failure(0.5, false)),
        entry("Gray failure: corrupt 50%", 'j', gray_failure(0.5, true)),
        entry("End gray failure", 'o', gray_failure(0.0, false)),
        entry("Double the cores", 'u', SimAction::Cores { node: name(), count: (cores * 2).min(MAX_CORES) }),
        entry("Halve the cores", 'U', SimAction::Cores { node: name(), count: (cores / 2).max(1) }),
    ];
    in_submenu("Work", work).collect()
}

/// Returns the entries for a node's whole group, zone and region.
fn group_and_zone_entries(world: &World, document: &Document, node: &Node) -> Vec<MenuEntry> {
    let entry = |label: &str, key, sim_action| action_entry(world, document, label, key, sim_action);
    let entries_for = |target: &str| {
        let node = || target.to_owned();
        let name = document.display_name(target);
        [
            entry(&tr!("Kill all in {name}"), 'e', SimAction::Kill { node: node(), disk: false }),
            entry(&tr!("Restart all in {name}"), 'E', SimAction::Restart { node: node() }),
            entry(&tr!("Isolate {name}"), 'i', SimAction::Isolate { node: node() }),
            entry(&tr!("Heal the links of {name}"), 'I', SimAction::Rejoin { node: node() }),
        ]
    };
    let mut entries = Vec::new();
    if let Some(group) = document.group(world.released_group(node.id)) {
        let add = entry("Add a node", 'n', SimAction::Add { what: group.name.clone(), name: None });
        entries.extend(in_submenu("Group", [add.unless_fixed_size(world, document)]));
        // The inspector validates every entry several times per second, which is too slow for a large group.
        if (2..=MAX_SELECTED).contains(&world.members(node.template as usize).len()) {
            entries.extend(in_submenu("Group", entries_for(&group.name).map(without_shortcut)));
        }
    }
    if let Some(zone) = node.zone.and_then(|zone| world.zones().get(zone)) {
        let is_whole_region = zone.region.as_ref() == Some(&zone.name);
        entries.extend(in_submenu(if is_whole_region { "Region" } else { "Zone" }, entries_for(&zone.name)));
        if let Some(region) = &zone.region {
            if !is_whole_region {
                entries.extend(in_submenu("Region", entries_for(region).map(without_shortcut)));
            }
            if document.is_design() {
                entries.extend(in_submenu("Region", region_faults(region).map(timed_entry)));
            }
        }
    }
    entries
}

/// Returns the entry that cuts all of a node's links, the one that heals them, or both if only some are cut.
fn isolation_entries(world: &World, document: &Document, node: &Node) -> Vec<MenuEntry> {
    let name = || world.released_name(node.id).to_owned();
    let cut = action_entry(world, document, "Cut all links", 'c', SimAction::Isolate { node: name() });
    let heal = action_entry(world, document, "Heal all links", 'c', SimAction::Rejoin { node: name() });
    match (&cut.idle, &heal.idle) {
        (_, Some(_)) => vec![cut],
        (Some(_), None) => vec![heal],
        (None, None) => vec![cut, MenuEntry { key: Some('C'), ..heal }],
    }
}

fn link_menu(world: &World, document: &Document, a: NodeId, b: NodeId) -> Vec<MenuEntry> {
    let between = |a, b| (world.released_name(a).to_owned(), world.released_name(b).to_owned());
    let direction = |a, b| format!("{} → {}", world.name(a), world.name(b));
    let entry = |label: &str, key, sim_action| action_entry(world, document, label, key, sim_action);
    let cut_only = |a, b, key| {
        entry(&tr!("Cut only {}", direction(a, b)), key, SimAction::Cut { between: between(a, b), one_way: true })
    };
    let mut entries = link_fault_entries(world, document, (a, b), false);
    entries.splice(1..1, [cut_only(a, b, 'a'), cut_only(b, a, 'b')]);
    entries.push(entry("Disconnect", 'x', SimAction::Unwire { between: between(a, b) }));
    for (a, b) in [(a, b), (b, a)] {
        let faults = link_fault_entries(world, document, (a, b), true);
        entries.extend(in_submenu(&tr!("Only {}", direction(a, b)), faults.into_iter().map(without_shortcut)));
    }
    entries.extend(in_submenu("Whole network", [entry("Heal all links", 'e', SimAction::HealAll {})]));
    entries
}

/// The delay of a long-distance link.
const LONG_DELAY: Dist = Dist::Lognormal { median: Micros::ms(300), p99: Micros::ms(900) };

/// Returns a delay distribution, given as deciles, in which only the last tenth is slow.
fn long_tail_delay() -> Dist {
    Dist::Empirical([10, 14, 16, 18, 19, 20, 22, 25, 30, 50, 2_000].map(Micros::ms).into())
}
/// The capacity of a short link queue, in bytes.
const SHORT_QUEUE_BYTES: u32 = 256;

/// A change to one property of a link.
enum LinkSetting {
    Delay(Dist),
    Loss(f64),
    Duplicate(f64),
    Reorder(f64),
    Bandwidth(u64),
    Queue(u32),
}

impl LinkSetting {
    fn into_action(self, a: &str, b: &str, is_one_way: bool) -> SimAction {
        let mut sim_action = SimAction::link(a, b);
        if let SimAction::Link { delay, loss, duplicate, reorder, bandwidth, queue, one_way, .. } = &mut sim_action {
            *one_way = is_one_way;
            match self {
                LinkSetting::Delay(distribution) => *delay = Some(distribution),
                LinkSetting::Loss(share) => *loss = Some(share),
                LinkSetting::Duplicate(share) => *duplicate = Some(share),
                LinkSetting::Reorder(share) => *reorder = Some(share),
                LinkSetting::Bandwidth(bytes) => *bandwidth = Some(bytes),
                LinkSetting::Queue(bytes) => *queue = Some(bytes),
            }
        }
        sim_action
    }
}

/// Returns the faults and their repairs for the link from `a` to `b`, in one or both directions.
fn link_fault_entries(world: &World, document: &Document, (a, b): (NodeId, NodeId), one_way: bool) -> Vec<MenuEntry> {
    let (from_name, to_name) = (world.released_name(a), world.released_name(b));
    let between = || (from_name.to_owned(), to_name.to_owned());
    let entry = |label: &str, key, sim_action| action_entry(world, document, label, key, sim_action);
    let set =
        |label: &str, key, setting: LinkSetting| entry(label, key, setting.into_action(from_name, to_name, one_way));
    let link = |from, to| world.node(from).and_then(|node| node.link(to));
    let any_direction = |predicate: &dyn Fn(&Link) -> bool| {
        link(a, b).is_some_and(predicate) || !one_way && link(b, a).is_some_and(predicate)
    };
    let default = profile_between(world, a, b).unwrap_or_default();
    let common = [
        match any_direction(&|link| link.cut) {
            true => entry("Heal", 'c', SimAction::Heal { between: between(), one_way }),
            false => entry("Cut", 'c', SimAction::Cut { between: between(), one_way }),
        },
        match any_direction(&|link| link.held) {
            true => entry("Release", 'h', SimAction::Release { between: between(), one_way }),
            false => entry("Hold messages", 'h', SimAction::Hold { between: between(), one_way }),
        },
        match any_direction(&|link| link.profile.delay == LONG_DELAY || link.profile.delay == long_tail_delay()) {
            true => set("Default delay", 's', LinkSetting::Delay(default.delay.clone())),
            false => set("Long delay: 300 ms", 's', LinkSetting::Delay(LONG_DELAY)),
        },
        set("Lose 20% of messages", 'l', LinkSetting::Loss(0.2)),
        set("No message loss", 'u', LinkSetting::Loss(0.0)),
    ];
    let advanced = [
        set("Long tail: up to 2 s", 't', LinkSetting::Delay(long_tail_delay())),
        set("Duplicate 20% of messages", 'd', LinkSetting::Duplicate(0.2)),
        set("No duplication", 'D', LinkSetting::Duplicate(0.0)),
        set("Reorder 20% of messages", 'o', LinkSetting::Reorder(0.2)),
        set("No reordering", 'O', LinkSetting::Reorder(0.0)),
        set("Limit bandwidth: 2 kB/s", 'n', LinkSetting::Bandwidth(2_000)),
        set("Unlimited bandwidth", 'N', LinkSetting::Bandwidth(0)),
        match any_direction(&|link| link.profile.queue == SHORT_QUEUE_BYTES) {
            true => set("Default queue", 'q', LinkSetting::Queue(default.queue)),
            false => set("Short queue: 256 bytes", 'q', LinkSetting::Queue(SHORT_QUEUE_BYTES)).disabled_if(
                !any_direction(&|link| link.profile.bandwidth > 0),
                "a link queues messages only if its bandwidth is limited",
            ),
        },
    ];
    common.into_iter().chain(in_submenu("Network", advanced)).collect()
}

const MESSAGE_DELAY: Micros = Micros::secs(1);

fn message_menu(world: &World, document: &Document, RecordId(message): RecordId) -> Vec<MenuEntry> {
    let entry = |label: &str, key, sim_action| action_entry(world, document, label, key, sim_action);
    vec![
        entry("Drop", 'x', SimAction::Drop { message }),
        entry("Deliver now", 'h', SimAction::Hurry { message }),
        entry("Delay by 1 s", 'd', SimAction::Delay { message, by: MESSAGE_DELAY }),
        entry("Duplicate", 'D', SimAction::Duplicate { message }),
    ]
}

/// Returns the menu of a message that was delivered or lost: seek back to when it was sent.
fn past_message_menu(player: &Player, record: RecordId) -> Vec<MenuEntry> {
    let sent = player.timeline().log().get(record);
    Vec::from_iter(sent.map(|sent| MenuEntry::new("Rewind to send time", Some('b'), Action::Seek(sent.at))))
}

/// Returns an entry for each layout.
pub fn layout_menu(player: &Player) -> Vec<MenuEntry> {
    let has_zones = player.timeline().document().zones().get(0).is_some();
    let layouts = [
        (LayoutKind::Tiers, "Tiers"),
        (LayoutKind::Rows, "Rows"),
        (LayoutKind::Ring, "Rings"),
        (LayoutKind::Grid, "Grid"),
        (LayoutKind::Force, "Force-directed"),
        (LayoutKind::Map, "Map of zones"),
    ];
    let layout_entry = |(layout, label): (LayoutKind, &str)| {
        MenuEntry::new(label, None, Action::Arrange(layout))
            .disabled_if(layout == LayoutKind::Map && !has_zones, "this scenario has no zones")
            .disabled_if(player.viewport().is_arranged(layout), "the nodes already have this layout")
    };
    layouts.map(layout_entry).into()
}

/// Returns the component palette with descriptions: a new member of each group, linked like the others, then an
/// unlinked node of each kind.
pub fn palette(document: &Document) -> Vec<(MenuEntry, &'static str)> {
    let entry = |group: &str, template, label, description| {
        let action = Action::Act(SimAction::Add { what: template, name: None });
        (MenuEntry { group: group.to_owned(), label, key: None, action, idle: None }, description)
    };
    let group_entries = document.groups.iter().filter_map(|group| {
        let kind =
            find_kind(&group.kind).filter(|kind| !kind.is_replayer && kind.naming != crate::sim::Naming::Singleton)?;
        let same_kind_count = document.groups.iter().filter(|other| other.kind == group.kind).count();
        let label = match same_kind_count {
            1 => tr!("{} (new member)", kind.title),
            _ => tr!("{} (new member of {})", kind.title, document.display_name(&group.name)),
        };
        Some(entry("", group.name.clone(), label, kind.about))
    });
    let standalone_entries = KINDS
        .iter()
        .filter(|kind| kind.is_placeable())
        .map(|kind| entry("Unconnected node", document.standalone_name(kind.name), kind.title.to_owned(), kind.about));
    group_entries.chain(standalone_entries).collect()
}

/// Returns the entries for a multiple selection.
fn multi_selection_menu(player: &Player, selected: &[NodeId]) -> Vec<MenuEntry> {
    let timeline = player.timeline();
    let (world, document) = (&timeline.run().world, timeline.document());
    let names: Vec<String> = selected.iter().map(|id| world.released_name(*id).to_owned()).collect();
    // An entry applies to the nodes that it would change, and is disabled if there are none.
    let per_node_entry = |label: &str, key: char, action_for: &dyn Fn(String) -> SimAction| {
        let (mut sim_actions, mut disabled_reason) = (Vec::new(), None);
        for name in &names {
            match action_for(name.clone()).check(document, world) {
                Ok(()) => sim_actions.push(action_for(name.clone())),
                Err(reason) => disabled_reason = disabled_reason.or(Some(reason)),
            }
        }
        let disabled_reason = disabled_reason.filter(|_| sim_actions.is_empty());
        let count = if sim_actions.is_empty() { names.len() } else { sim_actions.len() };
        let entry = MenuEntry::new(&tr!("{label} ({count})"), Some(key), Action::Acts(sim_actions));
        MenuEntry { idle: disabled_reason, ..entry }
    };
    let plain_entry = |label: &str, key: char, action: Action| MenuEntry::new(label, Some(key), action);
    let any_has_status =
        |status: Status| selected.iter().any(|id| world.node(*id).is_some_and(|node| node.status == status));
    let partition = SimAction::Partition { sides: vec![names.clone()] };
    vec![
        per_node_entry("Kill", 'k', &|node| SimAction::Kill { node, disk: false }),
        per_node_entry("Kill and wipe disk", 'K', &|node| SimAction::Kill { node, disk: true }),
        per_node_entry("Restart", 'r', &|node| SimAction::Restart { node }),
        match any_has_status(Status::Paused) && !any_has_status(Status::Up) {
            true => per_node_entry("Resume", 'p', &|node| SimAction::Resume { node }),
            false => per_node_entry("Pause nodes", 'p', &|node| SimAction::Pause { node }),
        },
        per_node_entry("Slow down ×10", 's', &|node| SimAction::Slow { node, factor: SLOW_FACTOR }),
        per_node_entry("Normal speed", 'S', &|node| SimAction::Slow { node, factor: 1.0 }),
        action_entry(world, document, "Partition from the rest", 'c', partition),
        per_node_entry("Heal all links", 'C', &|node| SimAction::Rejoin { node }),
        plain_entry("Align in a row", 'a', Action::Choose(SelectionAction::Line { row: true })),
        plain_entry("Align in a column", 'A', Action::Choose(SelectionAction::Line { row: false })),
        plain_entry("Copy", 'y', Action::Choose(SelectionAction::Copy)),
        per_node_entry("Remove", 'x', &|node| SimAction::Remove { node }),
    ]
}
