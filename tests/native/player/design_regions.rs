//! Regions on the canvas: drawing them, filling them and losing them.

use faultline::editor::{EditCommand, RegionEdit};
use faultline::player::{Action, Player};
use faultline::scene::{DisplayList, Point};
use faultline::sim::{Micros, Status, Time};

use super::design::{document, edit, sample_count, web_service};
use crate::shared::player::{kill, node, seek, status};

fn edit_regions(player: &mut Player, region_edit: RegionEdit) {
    edit(player, EditCommand::Region(region_edit));
}

fn join(player: &mut Player, group: &str, region: &str) {
    edit_regions(player, RegionEdit::Move { group: group.into(), from: None, to: Some(region.into()) });
}

fn zones(player: &Player, group: &str) -> Vec<String> {
    document(player).groups.iter().find(|other| other.name == group).unwrap().zones.clone()
}

fn position(player: &Player, name: &str) -> Point {
    player.node_position(node(player, name)).unwrap()
}

fn two_regions() -> Player {
    let mut player = web_service();
    for name in ["us", "eu"] {
        edit_regions(&mut player, RegionEdit::Add { group: None });
        join(&mut player, "api", "region1");
        join(&mut player, "db", "region1");
        edit_regions(&mut player, RegionEdit::Rename { region: "region1".into(), name: name.into() });
    }
    player
}

#[test]
fn one_typed_delay_applies_in_both_directions_and_a_bad_one_changes_nothing() {
    let mut player = two_regions();
    for (text, one_way) in [("120ms", 60), ("30", 15), ("0.2 s", 100), ("far", 100)] {
        edit_regions(&mut player, RegionEdit::RoundTrip { between: ("us".into(), "eu".into()), text: text.into() });
        let zones = document(&player).zones();
        assert_eq!([zones.delay(0, 1), zones.delay(1, 0)], [Micros::ms(one_way); 2], "{text}");
    }
    assert!(player.notices().last().unwrap().told.contains("\"far\""));
}

#[test]
fn regions_are_drawn_and_take_what_is_dropped_in_them() {
    for (width, height) in [(900.0, 600.0), (390.0, 600.0)] {
        let mut player = two_regions();
        player.dispatch(Action::Resize(width, height));
        let mut list = DisplayList::default();
        player.draw(&mut list);
        assert!(["US", "EU"].iter().all(|title| list.ground.texts.iter().any(|text| text.text == *title)));

        let in_eu = |player: &Player| position(player, "api-2").mix(position(player, "db-2"), 0.5);
        let insertion = player.insert_edit("queue", Some(in_eu(&player)));
        let drop = player.drop_edit(node(&player, "cache-1"), in_eu(&player));
        edit(&mut player, drop);
        edit(&mut player, insertion);
        assert_eq!([zones(&player, "cache"), zones(&player, "queue")], [["eu"], ["eu"]]);
        let drop = player.drop_edit(node(&player, "cache-1"), Point::default());
        edit(&mut player, drop);
        assert!(zones(&player, "cache").is_empty());
    }
}

#[test]
fn removing_a_region_keeps_its_components() {
    let mut player = two_regions();
    edit_regions(&mut player, RegionEdit::Remove { region: "us".into() });
    assert_eq!(player.editor().unwrap().problems(), []);
    assert_eq!(zones(&player, "db"), ["eu"]);
    assert_eq!(document(&player).regions[0].round_trip, [Micros::ms(1)]);
}

#[test]
fn the_users_of_a_lost_region_survive_and_their_errors_count() {
    let mut player = two_regions();
    join(&mut player, "clients", "us");
    join(&mut player, "balancer", "us");
    player.dispatch(kill("us"));
    seek(&mut player, Time(6_000_000));
    let statuses = ["clients-1", "balancer-1", "api-1", "api-2"].map(|name| status(&player, name));
    assert_eq!(statuses, [Status::Up, Status::Crashed, Status::Crashed, Status::Up]);
    // 100 requests per second, each failing after its timeout of 2 s.
    assert!((350..450).contains(&sample_count(player.timeline(), "errors by reason")));
}

#[test]
fn many_replicas_are_drawn_as_one_stack() {
    let mut player = web_service();
    assert_ne!(position(&player, "api-1"), position(&player, "api-2"));
    edit(&mut player, EditCommand::Write("groups[2].count".into(), "13".into()));
    assert_eq!(position(&player, "api-1"), position(&player, "api-13"));
}
