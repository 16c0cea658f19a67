//! Every fault has a menu entry, a shortcut and a way to undo it. An entry that would change nothing is disabled.

use faultline::model::RecordKind;
use faultline::player::{Action, MenuEntry, Player, SelectionAction, Severity, key_action, menu};
use faultline::scene::Target;
use faultline::sim::{Status, Time};
use faultline::trace::is_notable;

use super::time_travel::open;
use crate::shared::player::node;

/// The keys that the page handles before the player sees them.
const PAGE_KEYS: &str = "?LBm";

fn find_entry(player: &Player, target: Target, group: &str, label: &str) -> Option<MenuEntry> {
    menu(player, target).into_iter().find(|entry| entry.group == group && entry.label == label)
}

fn click_entry(player: &mut Player, target: Target, group: &str, label: &str) {
    let entry = find_entry(player, target, group, label).unwrap_or_else(|| panic!("{group}: no entry {label}"));
    assert_eq!(entry.idle, None, "{label}");
    player.dispatch(entry.action);
    assert!(player.notices().iter().all(|notice| notice.tone != Severity::Warn), "{label}");
}

#[test]
fn shortcuts_match_menu_entries_and_applied_faults_are_disabled() {
    for (link, name) in [("1~chat.at~2s.end", "sender-1"), ("1~cloud.at~2s.end", "store-1")] {
        let mut player = open(link);
        let (world, id) = (&player.timeline().run().world, node(&player, name));
        let (other, flight) = (world.node(id).unwrap().links[0].to, world.flights().next().unwrap().record);
        for target in [Target::Node(id), Target::Link(id, other), Target::Flight(flight)] {
            player.dispatch(Action::Select(Some(target)));
            for item in menu(&player, target) {
                let MenuEntry { group, label, .. } = &item;
                if let Some(key) = item.key {
                    assert!(!PAGE_KEYS.contains(key), "{label}");
                    assert_eq!(key_action(&player, &key.to_string(), false), Some(item.action_or_notice()), "{label}");
                }
                if item.idle.is_some() || !matches!(item.action, Action::Act(_)) {
                    continue;
                }
                let mut other = open(link);
                click_entry(&mut other, target, group, label);
                assert_ne!(other.timeline().run().digest(), player.timeline().run().digest(), "{label}");
                let repeatable = ["Delay by 1 s", "Duplicate", "Double the cores", "Halve the cores", "Add a node"];
                let is_disabled = find_entry(&other, target, group, label).is_none_or(|entry| entry.idle.is_some());
                assert!(is_disabled || repeatable.contains(&&**label), "{label}");
            }
        }
    }
}

#[test]
fn a_one_way_fault_spares_the_reverse_direction_and_can_be_healed() {
    let mut player = open("1~raft.at~2s.end");
    let (a, b) = (node(&player, "server-1"), node(&player, "server-2"));
    let link_state = |player: &Player, from, to| {
        let link = player.timeline().run().world.node(from).unwrap().link(to).unwrap();
        (link.profile.clone(), link.cut, link.held)
    };
    let original = link_state(&player, a, b);
    for (fault, heading, repair) in [
        ("Cut", "", "Heal"),
        ("Hold messages", "", "Release"),
        ("Long delay: 300 ms", "", "Default delay"),
        ("Long tail: up to 2 s", "", "Default delay"),
        ("Lose 20% of messages", "", "No message loss"),
        ("Duplicate 20% of messages", "Network", "No duplication"),
        ("Reorder 20% of messages", "Network", "No reordering"),
        ("Limit bandwidth: 2 kB/s", "Network", "Unlimited bandwidth"),
    ] {
        click_entry(&mut player, Target::Link(a, b), "Only server-2 → server-1", fault);
        assert!(link_state(&player, a, b) == original && link_state(&player, b, a) != original, "{fault}");
        click_entry(&mut player, Target::Link(a, b), heading, repair);
        assert_eq!(link_state(&player, b, a), original, "{repair}");
    }
}

#[test]
fn a_node_added_later_does_not_bridge_a_partition() {
    let mut player = open("1~raft.at~2s.end");
    let [a, b, c] = ["server-1", "server-2", "server-3"].map(|name| node(&player, name));
    player.dispatch(Action::Choose(SelectionAction::Also(a)));
    player.dispatch(Action::Choose(SelectionAction::Also(b)));
    click_entry(&mut player, Target::Node(a), "", "Partition from the rest");
    click_entry(&mut player, Target::Node(c), "Group", "Add a node");
    let added = node(&player, "server-6");
    assert_eq!(player.selected_nodes(), [added]);
    let cut = |(from, to)| player.timeline().run().world.node(from).unwrap().link(to).unwrap().cut;
    assert_eq!([(a, b), (c, a), (added, a), (b, added), (added, c)].map(cut), [false, true, true, true, false]);
}

#[test]
fn recovery_is_offered_when_only_some_selected_nodes_need_it() {
    let mut player = open("1~raft.kill~server-1~1s.at~2s.end");
    let [a, b] = ["server-2", "server-3"].map(|name| node(&player, name));
    click_entry(&mut player, Target::Link(a, b), "", "Cut only server-3 → server-2");
    click_entry(&mut player, Target::Node(a), "", "Heal all links");
    click_entry(&mut player, Target::Link(a, b), "", "Cut");
    player.dispatch(Action::Choose(SelectionAction::All));
    for label in ["Heal all links (2)", "Pause nodes (8)", "Resume (8)"] {
        click_entry(&mut player, Target::Node(a), "", label);
    }
    player.dispatch(Action::Undo);
    let paused = player.timeline().run().world.nodes().filter(|(_, node)| node.status == Status::Paused);
    assert_eq!(paused.count(), 8, "one undo reverts one menu choice");
}

#[test]
fn only_manual_message_duplicates_are_notable_events() {
    let mut player = open("1~raft.at~2s.end");
    // One of them is a link to the leader.
    for other in ["server-2", "server-3", "server-4", "server-5"] {
        let link = Target::Link(node(&player, "server-1"), node(&player, other));
        click_entry(&mut player, link, "Network", "Duplicate 20% of messages");
    }
    player.dispatch(Action::Seek(Time(12_000_000)));
    while player.timeline().run().world.in_flight() == 0 {
        player.dispatch(Action::StepOn);
    }
    let message = player.timeline().run().world.flights().next().unwrap().record;
    click_entry(&mut player, Target::Flight(message), "", "Duplicate");
    let copies = player.timeline().log().iter().filter(|record| matches!(record.what, RecordKind::Duplicated { .. }));
    let notable: Vec<bool> = copies.map(|record| is_notable(&record.what)).collect();
    assert!(notable.len() > 1 && notable.iter().position(|notable| *notable) == Some(notable.len() - 1), "{notable:?}");
}
