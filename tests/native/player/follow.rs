//! Following one request of a run that has no lesson.

use faultline::player::{Action, Player, StoryAction};
use faultline::scene::Target;
use faultline::sim::Micros;

use super::stories::texts;
use crate::shared::player::{kill, open, open_document, seek};
use crate::shared::sim::{millis, parse_document, secs};

const SCENARIO: &str = r#"
name = "one-server"
title = "One server"
groups = [
  { name = "clients", prefix = "client", kind = "generator", config = { rate = 1, timeout = "300ms", retries = 1 } },
  { name = "servers", prefix = "server", kind = "server", count = 1, service_time = { constant = "20ms" } },
]
links = [{ between = ["clients", "servers"], delay = { constant = "15ms" } }]
"#;

/// Plays the followed request to its end, and returns the texts on the canvas.
fn finish(player: &mut Player) -> Vec<String> {
    (0..400).for_each(|_| _ = player.frame(0.1));
    let notices: Vec<_> = player.notices().iter().map(|notice| notice.told.clone()).collect();
    assert_eq!((player.is_following(), player.playing()), (true, false), "{notices:?}");
    texts(player)
}

fn follow_client(player: &mut Player) -> Vec<String> {
    let client = player.timeline().run().world.members(0)[0];
    player.dispatch(Action::Story(StoryAction::Follow(Target::Node(client))));
    finish(player)
}

#[track_caller]
fn assert_has(texts: &[String], wanted: &[&str]) {
    assert!(wanted.iter().all(|wanted| texts.iter().any(|text| text.starts_with(wanted))), "{texts:?}");
}

#[test]
fn the_parts_of_a_request_add_up_to_its_latency() {
    let texts = follow_client(&mut open_document(parse_document(SCENARIO)));
    assert_has(&texts, &["network 30 ms", "service 20 ms", "client-1: done after 50 ms"]);
}

#[test]
fn a_request_to_a_crashed_server_spends_its_time_in_timeouts() {
    let mut player = open_document(parse_document(SCENARIO));
    player.dispatch(kill("server-1"));
    assert_has(&follow_client(&mut player), &["timeout 600 ms", "client-1: failed after"]);
}

#[test]
fn a_point_of_the_latency_plot_leads_to_its_request() {
    let mut player = open_document(parse_document(SCENARIO));
    let expected = follow_client(&mut player);
    let end = player.timeline().now();
    seek(&mut player, secs(20));
    assert!(!player.is_following());
    player.dispatch(Action::Story(StoryAction::FollowLatency(end, Micros::ms(50))));
    assert_eq!((finish(&mut player), player.timeline().now()), (expected, end));
}

#[test]
fn a_link_carries_the_request() {
    let mut player = open("overload");
    seek(&mut player, millis(2_500));
    follow_client(&mut player);
    let (moment, view) = player.share();
    let mut recipient = Player::from_link(&player.link(&moment, &view).0.fragment, true).expect("the link opens");
    recipient.dispatch(Action::Resize(900.0, 640.0));
    assert_has(&finish(&mut recipient), &["network", "clients: done after"]);
    assert_eq!(recipient.timeline().run().digest(), player.timeline().run().digest());
}

#[test]
fn a_violation_leads_to_a_request() {
    let mut player = super::exports::player_with_violation();
    player.dispatch(Action::Story(StoryAction::FollowViolation(0)));
    assert_has(&finish(&mut player), &["gateway-1 → client-4: message accepted"]);
    assert_eq!(player.timeline().now().0, 1_940_786, "it is the message that was acknowledged and then lost");
}
