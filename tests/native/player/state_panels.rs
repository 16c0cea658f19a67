//! Compares each system's panels with the state that its components report to the inspector, or with the event log.

use faultline::model::state::{Bar, Chip, Fill, Hue, Label, Panel, Row, Widget};
use faultline::model::{Node, RecordKind, World};
use faultline::player::{Action, Player};
use faultline::sim::{Status, Time};

/// The panels and the world at one time.
struct Frame<'a> {
    panels: Vec<Panel>,
    player: &'a Player,
}

/// Runs `check` before a fault, twice under it, and after seeking back. `link` has a scenario and a fault at 6 s.
fn check_frames(link: &str, check: impl Fn(&Frame)) {
    let mut player = Player::from_link(&format!("1~{link}.at~12s.end"), true).unwrap();
    while player.advance_seek() {}
    for millis in [5_500, 7_300, 11_900, 6_400] {
        player.dispatch(Action::Seek(Time(millis * 1_000)));
        while player.advance_seek() {}
        println!("{link} at {millis} ms");
        check(&Frame { panels: player.state_view(), player: &player });
    }
}

impl Frame<'_> {
    fn world(&self) -> &World {
        &self.player.timeline().run().world
    }

    fn panel(&self, title: &str) -> &Panel {
        self.panels.iter().find(|panel| panel.title.starts_with(title)).unwrap_or_else(|| panic!("no panel {title}"))
    }

    fn running_nodes(&self, kind: &str) -> Vec<&Node> {
        let nodes = self.world().nodes().map(|(_, node)| node);
        non_empty(nodes.filter(|node| node.kind == kind && node.status == Status::Up).collect())
    }

    fn node(&self, label: &Label) -> Option<&Node> {
        self.world().node(label.node?).filter(|node| node.status == Status::Up)
    }

    fn all_rows(&self, title: &str) -> &[Row] {
        let Widget::Grid(grid) = &self.panel(title).widget else { panic!("{title} is not a grid") };
        &grid.rows
    }

    /// Returns the rows of the nodes that are running.
    fn rows(&self, title: &str) -> Vec<(&Row, &Node)> {
        non_empty(self.all_rows(title).iter().filter_map(|row| Some((row, self.node(&row.label)?))).collect())
    }

    fn bars(&self, title: &str) -> &[Bar] {
        let Widget::Bars(bars) = &self.panel(title).widget else { panic!("{title} has no bars") };
        bars
    }

    /// Returns the markers of the running nodes of a kind.
    fn markers(&self, title: &str, kind: &str) -> Vec<(&Chip, &Node)> {
        let Widget::Diagram(diagram) = &self.panel(title).widget else { panic!("{title} is not a diagram") };
        let markers =
            diagram.markers.iter().filter_map(|marker| Some((&marker.chip, self.world().node(marker.node?)?)));
        non_empty(markers.filter(|(_, node)| node.kind == kind && node.status == Status::Up).collect())
    }

    fn lane_note(&self, node: &Node) -> &str {
        let Widget::Lanes(lanes) = &self.panels[0].widget else { panic!("no lanes") };
        &lanes.lanes.iter().find(|lane| *lane.label.text == *node.name).unwrap().label.note
    }
}

fn non_empty<T>(items: Vec<T>) -> Vec<T> {
    assert!(!items.is_empty());
    items
}

fn inspector_values(node: &Node, key: &str) -> Vec<String> {
    node.appearance().lines.into_iter().filter(|(name, _)| *name == key).map(|(_, value)| value).collect()
}

fn inspector_value(node: &Node, key: &str) -> String {
    inspector_values(node, key).pop().unwrap_or_else(|| panic!("{} reports no {key}", node.name))
}

fn numbers_in(text: &str) -> Vec<u64> {
    text.split(|c: char| !c.is_ascii_digit()).filter_map(|digits| digits.parse().ok()).collect()
}

fn inspector_number(node: &Node, key: &str) -> u64 {
    numbers_in(&inspector_value(node, key))[0]
}

fn chips(row: &Row) -> Vec<&Chip> {
    row.cells.iter().flatten().collect()
}

/// Returns the index of the last entry in a log matrix's row that has this fill.
fn last_index(frame: &Frame, title: &str, row: &Row, fill: Option<Fill>) -> Option<u64> {
    let Widget::Grid(grid) = &frame.panel(title).widget else { panic!("{title} is not a grid") };
    let has_fill = |cell: &Option<Chip>| cell.as_ref().is_some_and(|chip| fill.is_none_or(|fill| chip.fill == fill));
    Some(numbers_in(&grid.columns[row.cells.iter().rposition(has_fill)?].title)[0])
}

#[test]
fn raft_shows_terms_and_commit_indexes() {
    check_frames("raft.isolate~server-1~6s", |frame| {
        for (row, node) in frame.rows("Replicated logs") {
            assert_eq!(numbers_in(&row.label.note), [inspector_number(node, "currentTerm")]);
            assert_eq!(
                last_index(frame, "Replicated logs", row, Some(Fill::Solid)),
                Some(inspector_number(node, "commitIndex"))
            );
        }
    });
}

#[test]
fn paxos_shows_promised_ballots() {
    check_frames("paxos.kill~node-1~6s", |frame| {
        for (row, node) in frame.rows("Acceptors") {
            assert_eq!(
                (numbers_in(&row.label.note)[0], row.label.star),
                (inspector_number(node, "promised ballot"), node.appearance().star)
            );
        }
    });
}

#[test]
fn pbft_shows_views() {
    check_frames("pbft.kill~replica-1~6s", |frame| {
        for (row, node) in frame.rows("Replica logs") {
            assert_eq!(numbers_in(&row.label.note), [inspector_number(node, "view")]);
        }
    });
}

#[test]
fn chain_and_backups_show_their_last_update() {
    for (link, title, key) in [
        ("chain-replication.kill~server-2~6s", "Updates", "last update"),
        ("primary-backup.kill~server-1~6s", "Writes", "last write"),
    ] {
        check_frames(link, |frame| {
            for (row, node) in frame.rows(title) {
                // The panel shows the disk, which a write in progress has not reached.
                let (displayed, applied) = (last_index(frame, title, row, None).unwrap(), inspector_number(node, key));
                assert!((applied - 1..=applied).contains(&displayed), "{}: {displayed} of {applied}", node.name);
            }
        });
    }
}

#[test]
fn chat_shows_the_primary() {
    check_frames("chat-pair.kill~history-1~6s", |frame| {
        for (row, node) in frame.rows("Primary and backup") {
            assert_eq!(row.label.star, &*node.appearance().role == "primary");
        }
        let Widget::Screens(screens) = &frame.panel("Conversation").widget else { panic!("no screens") };
        for screen in screens {
            assert_eq!(screen.label.note == "online", frame.node(&screen.label).unwrap().appearance().ready);
        }
    });
}

#[test]
fn crdts_show_each_replicas_values() {
    check_frames("crdt.isolate~replica-2~6s", |frame| {
        for (row, node) in frame.rows("G-counter") {
            assert_eq!(chips(row).last().unwrap().text, inspector_value(node, "G-counter"));
        }
        for (row, node) in frame.rows("Other CRDTs") {
            assert_eq!(chips(row)[0].text, inspector_value(node, "PN-counter"));
            assert_eq!(numbers_in(&chips(row)[1].text), numbers_in(&inspector_value(node, "OR-set")));
        }
    });
    check_frames("shared-state.isolate~free-2~6s", |frame| {
        let row = frame.all_rows("One shared counter").iter().find(|row| row.label.text == "CRDT").unwrap();
        let counters: Vec<String> =
            frame.running_nodes("crdt-replica").iter().map(|node| inspector_value(node, "G-counter")).collect();
        assert_eq!(chips(row)[..3].iter().map(|chip| chip.text.clone()).collect::<Vec<_>>(), counters);
    });
}

#[test]
fn quorum_shows_hints() {
    check_frames("quorum.kill~node-2~6s", |frame| {
        for (row, node) in frame.rows("Versions on each node") {
            let hints = chips(row).iter().filter(|chip| chip.text.starts_with("hint")).count();
            assert_eq!(hints as u64, inspector_number(node, "hints"));
        }
    });
}

#[test]
fn merkle_trees_show_root_hashes() {
    check_frames("merkle-trees.isolate~copy-4~6s", |frame| {
        for panel in &frame.panels[..2] {
            let Widget::Diagram(tree) = &panel.widget else { panic!("no tree") };
            let node =
                frame.running_nodes("merkle-replica").into_iter().find(|node| panel.title.ends_with(&*node.name));
            assert_eq!(tree.markers[0].chip.text, node.unwrap().appearance().lines[0].1[..2]);
        }
    });
}

#[test]
fn membership_shows_suspects() {
    check_frames("swim.kill~member-4~6s", |frame| {
        for (row, node) in frame.rows("Membership lists") {
            let suspects = inspector_values(node, "suspected").iter().map(|list| numbers_in(list).len()).sum::<usize>();
            assert_eq!(chips(row).iter().filter(|chip| chip.text == "suspect").count(), suspects);
        }
    });
}

#[test]
fn gossip_counts_the_peers_with_the_update() {
    check_frames("gossip.kill~peer-9~6s", |frame| {
        let informed =
            frame.world().nodes().filter(|(_, node)| node.status == Status::Up && node.appearance().star).count();
        assert_eq!(numbers_in(&frame.panels[0].title), [informed as u64, 16]);
    });
}

#[test]
fn election_shows_each_nodes_leader() {
    check_frames("election.kill~node-7~6s", |frame| {
        for (row, node) in frame.rows("Leader election") {
            assert_eq!(chips(row)[0].text, inspector_value(node, "ID"));
            assert_eq!(
                numbers_in(&chips(row)[1].text),
                numbers_in(&frame.world().expand_names(&inspector_value(node, "leader")))
            );
        }
    });
}

#[test]
fn generals_show_who_is_a_traitor() {
    check_frames("generals.kill~general-4~6s", |frame| {
        for (row, node) in frame.rows("Relayed orders") {
            assert_eq!(row.label.note == "loyal", node.appearance().ready);
        }
    });
}

#[test]
fn logical_clocks_show_vectors() {
    check_frames("logical-clocks.isolate~branch-2~6s", |frame| {
        for (row, node) in frame.rows("Vector clocks") {
            let displayed =
                chips(row).iter().map(|chip| numbers_in(&chip.text)[0]).filter(|count| *count > 0).collect::<Vec<_>>();
            let reported = numbers_in(&inspector_value(node, "vector clock"));
            assert!(displayed.iter().all(|count| reported.contains(count)), "{displayed:?} {reported:?}");
        }
    });
}

#[test]
fn clocks_show_their_offsets() {
    check_frames("clock-synchronisation.kill~server-1~6s", |frame| {
        for bar in frame.bars("Clock offsets").iter().filter(|bar| bar.label.text.starts_with("computer")) {
            let node = frame.node(&bar.label).unwrap();
            assert_eq!(bar.text.contains('±'), node.appearance().ready);
            assert_eq!(bar.hue == Hue::Good, (bar.range.0..=bar.range.1).contains(&0.5) && node.appearance().ready);
        }
    });
}

#[test]
fn log_and_queue_show_their_backlog() {
    check_frames("log.kill~consumer-1~6s", |frame| {
        let partitions =
            frame.running_nodes("log-broker").into_iter().flat_map(|broker| inspector_values(broker, "partition"));
        let ends: Vec<Vec<u64>> = partitions.map(|line| numbers_in(&line)).collect();
        for (partition, row) in (0..).zip(frame.all_rows("Partitions")) {
            let (lag, cells) = (numbers_in(&chips(row)[0].text)[0], chips(row));
            let committed =
                cells[1..].iter().filter(|chip| chip.fill == Fill::Solid).map(|chip| numbers_in(&chip.text)[0] + 1);
            let end = ends.iter().find(|line| line[0] == partition).unwrap()[2];
            assert_eq!(committed.max().unwrap_or(0) + lag, end);
        }
    });
    check_frames("queue.kill~consumer-1~6s", |frame| {
        let (row, queue) = frame.rows("Message queue")[0];
        assert_eq!(numbers_in(&row.label.note), [numbers_in(&queue.appearance().lines[0].1)[0]]);
    });
}

#[test]
fn transactions_show_blocked_and_open_work() {
    check_frames("two-phase-commit.kill~coordinators~6s", |frame| {
        let Widget::Lanes(lanes) = &frame.panels[0].widget else { panic!("no lanes") };
        for (lane, node) in lanes.lanes.iter().filter_map(|lane| Some((lane, frame.node(&lane.label)?))) {
            let blocked =
                lane.spans.iter().any(|span| span.chip.short_text == "blocked" && span.to == frame.world().now());
            assert_eq!(blocked, !inspector_values(node, "in doubt").is_empty());
        }
    });
    check_frames("saga.kill~airline-1~6s", |frame| {
        let open = frame.all_rows("Sagas").iter().filter(|row| matches!(&*row.label.note, "running" | "compensating"));
        let reported = numbers_in(&frame.running_nodes("saga-coordinator")[0].appearance().lines[0].1)[0];
        assert_eq!(open.count() as u64, reported.min(6));
    });
    check_frames("lease.pause~buyer-1~6s", |frame| {
        let office = frame.running_nodes("box-office")[0];
        assert_eq!(frame.lane_note(office), format!("{} sold", inspector_number(office, "sold")));
    });
}

#[test]
fn maps_show_channels_players_and_circuits() {
    check_frames("cellular.kill~tower-2~6s", |frame| {
        for (chip, tower) in frame.markers("Cells", "tower") {
            assert_eq!(numbers_in(&chip.text), numbers_in(&inspector_value(tower, "channels")));
        }
    });
    check_frames("mmo.kill~zone-2~6s", |frame| {
        for (chip, zone) in frame.markers("Game world", "zone-server") {
            assert_eq!(numbers_in(&chip.text), [inspector_number(zone, "players")]);
        }
    });
    check_frames("telephone.slow~exchange-2~10~6s", |frame| {
        let Widget::Diagram(map) = &frame.panel("Trunks").widget else { panic!("no map") };
        let displayed: u64 = map
            .markers
            .iter()
            .filter(|marker| marker.node.is_none())
            .map(|marker| numbers_in(&marker.chip.text)[0])
            .sum();
        let toward_later = |(index, exchange): (usize, &&Node)| {
            inspector_values(exchange, "circuits in use")[index..].iter().map(|trunk| numbers_in(trunk)[0]).sum::<u64>()
        };
        assert_eq!(displayed, frame.running_nodes("exchange").iter().enumerate().map(toward_later).sum::<u64>());
    });
}

#[test]
fn routing_tables_name_real_neighbors() {
    check_frames("internet.kill~router-2~6s", |frame| {
        for (row, router) in frame.rows("Routing tables") {
            let routes: Vec<String> =
                inspector_values(router, "route").iter().map(|route| frame.world().expand_names(route)).collect();
            for chip in chips(row).iter().filter(|chip| chip.text.starts_with('R')) {
                let [via, cost] = numbers_in(&chip.text)[..] else { panic!("{chip:?}") };
                assert!(
                    routes.iter().any(|route| route.ends_with(&format!("router-{via}, cost {cost}"))),
                    "{chip:?} {routes:?}"
                );
            }
        }
    });
}

#[test]
fn instruments_show_readings() {
    check_frames("aircraft.kill~computer-1~6s", |frame| {
        let (chip, airframe) = frame.markers("Attitude", "airframe")[0];
        assert_eq!(chip.text, inspector_value(airframe, "pitch"));
    });
    check_frames("voting.kill~computer-2~6s", |frame| {
        for (chip, sensor) in frame.markers("Redundant lanes", "sensor") {
            assert_eq!(chip.text, inspector_value(sensor, "reported"));
        }
    });
    check_frames("the-body.kill~kidney-1~6s", |frame| {
        let brain = frame.running_nodes("brain")[0];
        let displayed: Vec<u64> = frame.bars("Blood levels").iter().map(|bar| numbers_in(&bar.text)[0]).collect();
        assert_eq!(
            displayed,
            ["oxygen", "carbon dioxide", "sugar", "urea"]
                .map(|name| inspector_number(brain, &format!("{name} in blood")))
        );
    });
}

#[test]
fn fleets_show_their_instances() {
    check_frames("scaling.kill~small-1~6s", |frame| {
        for (row, machine) in frame.rows("Scaling up") {
            let busy = chips(row).iter().filter(|chip| chip.fill == Fill::Solid).count() as u64;
            assert_eq!(
                [numbers_in(&row.label.note).first().copied().unwrap_or(1), busy],
                numbers_in(&inspector_value(machine, "cores"))[..]
            );
        }
    });
    check_frames("deployment.kill~old-1~6s", |frame| {
        let serving = frame.all_rows("Deployment").iter().flat_map(chips).filter(|chip| chip.fill != Fill::Dashed);
        assert_eq!(serving.count(), frame.running_nodes("server").len());
    });
    check_frames("cloud.kill~north-a~6s", |frame| {
        for chip in frame.all_rows("Failure domains").iter().flat_map(chips) {
            let node = frame.world().node(frame.world().find(&chip.text).unwrap()).unwrap();
            assert_eq!(chip.fill == Fill::Solid, node.status == Status::Up);
        }
    });
}

#[test]
fn caches_and_tasks_match_the_log() {
    check_frames("cache.set~people-1~keys~8~0s.slow~store-1~10~6s", |frame| {
        let waiting = frame.bars("Entries").iter().filter(|bar| bar.text.starts_with("loads"));
        let loads: u64 = waiting.map(|bar| numbers_in(&bar.text)[0]).sum();
        assert_eq!(loads, inspector_number(frame.running_nodes("cache")[0], "loads"));
    });
    check_frames("consistent-hashing.kill~cache-2~6s", |frame| {
        let shares: Vec<u64> = frame.bars("Share of the keys").iter().map(|bar| numbers_in(&bar.text)[0]).collect();
        assert!((97..=103).contains(&shares.iter().sum::<u64>()));
        let Widget::Ring(ring) = &frame.panel("Consistent hashing").widget else { panic!("no ring") };
        let share = match ring.center.get(1) {
            Some(removed) => shares.get(numbers_in(removed)[0] as usize - 1),
            None => shares.iter().max(),
        };
        assert_eq!(numbers_in(&ring.center[0]).first(), share, "only the keys of the removed cache move");
    });
    check_frames("breaking-up-tasks.slow~worker-1~10~6s", |frame| {
        let Widget::Lanes(lanes) = &frame.panel("A job").widget else { panic!("no lanes") };
        // The first lane is the coordinator's planning.
        for lane in &lanes.lanes[1..] {
            let log = frame.player.timeline().log().iter().filter(|record| record.at >= lanes.from);
            let served = log.filter(|record| {
                Some(record.node) == lane.label.node && matches!(record.what, RecordKind::Served { .. })
            });
            assert_eq!(lane.spans.len(), served.count() + frame.node(&lane.label).unwrap().serving().count());
        }
    });
}
