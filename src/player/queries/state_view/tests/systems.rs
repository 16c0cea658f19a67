//! Panels and badges that once hid their idea or said something false.

use crate::length::sample;
use crate::model::state::{Badge, Chip, Fill, Grid, Hue, Shape, badge_of, owner_hue};
use crate::scenario::SimAction;
use crate::scene::Item;

use super::*;

fn grid(panel: &Panel) -> &Grid {
    let Widget::Grid(grid) = &panel.widget else { panic!("{} is not a grid", panel.id) };
    grid
}

fn badge(player: &Player, id: NodeId) -> Badge {
    let node = player.timeline().run().world.node(id).unwrap();
    badge_of(node.kind)(node, player.timeline().now()).unwrap_or_default()
}

fn text(panel: &Panel) -> String {
    [vec![panel.title.clone(), panel.note.clone()], panel.describe().concat()].concat().join(" | ")
}

/// Returns the numbers of nodes in the write quorum, in the read quorum and in both.
fn quorum_sizes(panel: &Panel) -> [usize; 3] {
    let Widget::Diagram(diagram) = &panel.widget else { panic!("no diagram") };
    let lines_from = |y: f32| {
        diagram.shapes.iter().filter(|shape| matches!(shape, Shape::Line { points, .. } if points[0].1 == y)).count()
    };
    [
        lines_from(0.0),
        lines_from(1.0),
        diagram.shapes.iter().filter(|shape| matches!(shape, Shape::Area { .. })).count(),
    ]
}

#[test]
fn majority_quorums_always_overlap() {
    let mut player = open_at("quorum", 4);
    for millis in (4_000..12_000).step_by(100) {
        seek(&mut player, millis);
        let quorums = panel(&player, "quorums");
        assert!(
            matches!(quorum_sizes(&quorums), [2 | 3, 2, 1 | 2]) && !text(&quorums).contains("stale"),
            "{}",
            text(&quorums)
        );
    }
}

#[test]
fn a_stale_read_is_shown_with_quorums_that_do_not_overlap() {
    let mut player = open("quorum.with~r~1.with~w~1.at~50s");
    let violation =
        player.timeline().run().violations().iter().find(|violation| &*violation.check == "regular").unwrap().at;
    seek(&mut player, violation.0 / 1_000 + 500);
    let quorums = panel(&player, "quorums");
    assert_eq!(quorum_sizes(&quorums), [1, 1, 0]);
    assert!(quorums.note.ends_with("do not overlap") && text(&quorums).contains(", stale"), "{}", text(&quorums));
}

#[test]
fn a_ring_has_few_enough_tokens_to_read_and_each_key_lies_on_its_owners_arc() {
    for (virtual_nodes, tokens) in [(1, 5..=5), (4, 8..=20), (100, 8..=28), (1_000, 8..=28)] {
        let panel = panel(&open(&format!("consistent-hashing.with~places~{virtual_nodes}.at~1s")), "ring");
        let Widget::Ring(ring) = &panel.widget else { panic!("no ring") };
        assert!(tokens.contains(&ring.tokens.len()) && !ring.keys.is_empty(), "{virtual_nodes}: {ring:?}");
        for (at, key) in &ring.keys {
            let (_, owner) = ring.tokens.iter().find(|(end, _)| end >= at).unwrap_or(&ring.tokens[0]);
            assert_eq!(key.hue, owner.hue);
        }
        assert_eq!(panel.legend.len(), 5);
    }
}

#[test]
fn the_tail_panel_shows_that_fan_out_makes_rare_slow_calls_common() {
    let slow_bars = |fan_out: u32| {
        let panel = panel(&open(&format!("latency.with~fanout~{fan_out}.at~20s")), "tail");
        let Widget::Diagram(diagram) = &panel.widget else { panic!("no diagram") };
        let is_slow = |shape: &&Shape| matches!(shape, Shape::Line { hue: Hue::Bad, .. });
        let (calls, requests) = diagram.shapes.split_at(diagram.shapes.len() / 2);
        [calls, requests].map(|bars| bars.iter().filter(is_slow).count())
    };
    assert!(matches!(slow_bars(1), [0..=5, 0..=5]));
    assert!(matches!(slow_bars(40), [0..=5, 20..=45]));
}

#[test]
fn the_calls_panel_has_a_bar_for_each_call_of_a_search() {
    for fan_out in [1, 40] {
        let panel = panel(&open(&format!("latency.with~fanout~{fan_out}.at~6s")), "search-calls");
        let Widget::Diagram(diagram) = &panel.widget else { panic!("no diagram") };
        let bars = diagram.shapes.iter().filter(|shape| matches!(shape, Shape::Line { dashed: false, .. }));
        assert_eq!(bars.count(), fan_out);
    }
}

#[test]
fn a_partition_shows_which_counters_stay_available() {
    let replicas = panel(&open("shared-state.with~free-asks~sticky.isolate~south~4s.at~12s"), "replicas");
    let clients = |scheme: &str| {
        let row = grid(&replicas).rows.iter().find(|row| row.label.text == scheme).unwrap();
        row.cells[3].as_ref().unwrap().text.clone()
    };
    assert_eq!([clients("Raft"), clients("CRDT")], ["1 failing", "served"]);
}

#[test]
fn a_gap_between_log_columns_is_marked_and_no_entry_is_missing() {
    for (link, id) in [
        ("chat.isolate~history-1~6s.at~14s", "logs"),
        ("raft.kill~server-2~3s.at~20s", "logs"),
        ("paxos.isolate~node-1~3s.at~30s", "acceptors"),
        ("chain-replication.kill~server-2~3s.at~20s", "chain-updates"),
        ("primary-backup.kill~server-3~3s.at~20s", "backup-writes"),
    ] {
        let logs = panel(&open(link), id);
        let Grid { columns, rows } = grid(&logs);
        let indices: Vec<Option<u64>> = columns.iter().map(|column| column.title.parse().ok()).collect();
        assert!(indices.contains(&None), "{link}");
        assert!(indices.windows(2).all(|pair| pair[0].zip(pair[1]).is_none_or(|(a, b)| a + 1 == b)), "{link}");
        for row in rows {
            let present =
                row.cells.iter().zip(&indices).filter(|(_, index)| index.is_some()).map(|(cell, _)| cell.is_some());
            assert!(present.is_sorted_by(|a, b| a >= b), "{link}: {} has a hole", row.label.text);
        }
        let layer = draw(std::slice::from_ref(&logs), (360.0, 280.0));
        assert!(layer.items.iter().any(|item| matches!(item, Item::Polyline { .. })), "{link} has no break mark");
    }
}

#[test]
fn a_paused_consumer_and_its_replacement_are_both_shown() {
    let player = open("log.pause~consumer-2~4s.at~9s");
    let (partitions, world) = (panel(&player, "partitions"), &player.timeline().run().world);
    let paused = world.find("consumer-2").unwrap();
    assert!(partitions.note.starts_with("consumer-2 was replaced"));
    for row in &grid(&partitions).rows {
        let believes = |id: NodeId| badge(&player, id).caption.unwrap().contains(&row.label.text);
        let owner = row.label.node.unwrap();
        assert!(owner != paused && believes(owner));
        assert_eq!(badge(&player, owner).hue, Some(row.label.hue));
        assert_eq!(row.cells.iter().flatten().any(|chip| chip.text == "consumer-2?"), believes(paused));
    }
}

#[test]
fn skipped_records_are_marked_when_the_check_finds_them() {
    let skips = |policy: &str| {
        let player = open(&format!("log.with~commits~{policy}.with~rate~15.kill~consumer-1~6s.at~11s"));
        let is_violated =
            player.timeline().run().violations().iter().any(|violation| violation.kind.name() == "skipped-record");
        (is_violated, text(&panel(&player, "partitions")).contains("skipped"))
    };
    assert_eq!([skips("before"), skips("after")], [(true, true), (false, false)]);
}

#[test]
fn an_in_doubt_transaction_stays_red_after_its_decision() {
    let blocked = |player: &Player| {
        let transactions = panel(player, "transactions");
        assert!(transactions.legend.iter().any(|entry| entry.hue == Hue::Bad));
        let Widget::Lanes(lanes) = transactions.widget else { panic!("no lanes") };
        let spans = lanes.lanes.into_iter().flat_map(|lane| lane.spans);
        spans.filter(|span| span.chip.short_text == "blocked").map(|span| span.to).max()
    };
    for restart in [9_000, 25_000] {
        let mut player = open(&format!(
            "two-phase-commit.with~rate~10.kill~coordinators~6s.restart~coordinators~{restart}ms.at~8500ms"
        ));
        assert_eq!(blocked(&player), Some(player.timeline().now()));
        seek(&mut player, restart + 2_500);
        assert!(blocked(&player).is_some_and(|end| (restart..restart + 2_000).contains(&(end.0 / 1_000))), "{restart}");
    }
    assert_eq!(blocked(&open("two-phase-commit.with~rate~10.at~8s")), None);
}

#[test]
fn a_node_leaves_its_familys_color_only_for_an_exceptional_state_or_as_an_owner() {
    for name in builtins() {
        let player = open_at(name, 4);
        for (id, node) in player.timeline().run().world.nodes() {
            let Badge { hue, solid, .. } = badge(&player, id);
            let is_exceptional =
                matches!((hue, solid), (Some(Hue::Bad | Hue::Caution | Hue::Plain), _) | (Some(Hue::Good), true));
            assert!(
                hue.is_none() || is_exceptional || hue == Some(owner_hue(node)),
                "{name}: {} is {hue:?}",
                node.name
            );
        }
    }
}

#[test]
fn caches_have_the_same_colors_on_the_canvas_and_the_ring() {
    let player = open("consistent-hashing.remove~cache-2~2s.at~22s");
    let (world, legend) = (&player.timeline().run().world, panel(&player, "ring").legend);
    for (index, Chip { text, hue, fill, .. }) in legend.iter().enumerate() {
        assert_eq!(badge(&player, world.find(text.split(' ').next().unwrap()).unwrap()).hue, Some(*hue));
        assert!(*fill != Fill::Dashed && legend[..index].iter().all(|other| other.hue != *hue));
    }
}

#[test]
fn no_panel_or_badge_shows_an_internal_number_or_key() {
    let mut found = Vec::new();
    for name in sample(builtins(), 4, 4) {
        let mut player = open_at(name, 4);
        let nodes: Vec<String> = player.timeline().run().world.nodes().map(|(_, node)| node.name.to_string()).collect();
        // IDs jump after a restart without the disk.
        for node in nodes.into_iter().take(16) {
            player.dispatch(Action::Act(SimAction::Kill { node: node.clone(), disk: true }));
            player.dispatch(Action::Act(SimAction::Restart { node }));
        }
        seek(&mut player, 14_000);
        let badges = player.timeline().run().world.nodes().map(|(id, _)| badge(&player, id));
        let badges = badges.flat_map(|badge| [badge.value, badge.caption.unwrap_or_default()]);
        // The sensors of the voting scenario read large numbers.
        let max_digits = if name == "voting" { 5 } else { 4 };
        let is_internal = |text: &String| {
            text.contains(['_', '@'])
                || text.split(|c: char| !c.is_ascii_digit()).any(|digits| digits.len() > max_digits)
        };
        found.extend(
            player
                .state_view()
                .iter()
                .map(text)
                .chain(badges)
                .filter(is_internal)
                .map(|text| format!("{name}: {text}")),
        );
    }
    assert!(found.is_empty(), "{found:#?}");
}
