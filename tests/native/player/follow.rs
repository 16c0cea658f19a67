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
    assert_has(&texts, &["network 30 ms", "servers: service 20 ms", "It is complete at client-1 after 50 ms"]);
}

#[test]
fn a_request_to_a_crashed_server_spends_its_time_in_timeouts() {
    let mut player = open_document(parse_document(SCENARIO));
    player.dispatch(kill("server-1"));
    assert_has(&follow_client(&mut player), &["servers: timeout 600 ms", "The request fails at client-1"]);
}

/// Returns a chain of calls in which the database takes 800 ms, and the clients wait for `timeout`.
fn slow_database(timeout: &str) -> Player {
    open_document(parse_document(&format!(
        r#"
name = "chain"
title = "A slow database"
groups = [
  {{ name = "clients", kind = "generator", config = {{ rate = 0.2, timeout = "{timeout}" }} }},
  {{ name = "gateway", kind = "server", cores = 8, service_time = {{ constant = "2ms" }} }},
  {{ name = "orders", kind = "server", cores = 8, service_time = {{ constant = "5ms" }} }},
  {{ name = "inventory", kind = "server", cores = 8, service_time = {{ constant = "3ms" }} }},
  {{ name = "db", kind = "sql-database", cores = 8, service_time = {{ constant = "800ms" }} }},
]
links = [
  {{ between = ["clients", "gateway"], call = {{}} }},
  {{ between = ["gateway", "orders"], call = {{}} }},
  {{ between = ["orders", "inventory"], call = {{}} }},
  {{ between = ["inventory", "db"], call = {{}} }},
]
"#
    )))
}

#[test]
fn the_bar_names_the_component_that_took_the_time() {
    let texts = follow_client(&mut slow_database("5s"));
    assert_has(&texts, &["db: service 800 ms", "orders: service 5 ms"]);
}

#[test]
fn a_timeout_belongs_to_the_component_that_held_the_request() {
    assert_has(&follow_client(&mut slow_database("500ms")), &["db: timeout 500 ms"]);
}

#[test]
fn a_phone_keeps_the_largest_totals() {
    let mut player = slow_database("5s");
    player.dispatch(Action::Resize(390.0, 420.0));
    let texts = follow_client(&mut player);
    assert_has(&texts, &["db: service 800 ms"]);
    assert!(!texts.iter().any(|text| text.starts_with("gateway: service")), "{texts:?}");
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
    assert_has(&finish(&mut recipient), &["network", "It is complete at clients"]);
    assert_eq!(recipient.timeline().run().digest(), player.timeline().run().digest());
}

#[test]
fn a_violation_leads_to_a_request() {
    let mut player = super::exports::player_with_violation();
    player.dispatch(Action::Story(StoryAction::FollowViolation(0)));
    assert_has(&finish(&mut player), &["“acknowledged” goes from gateway-1 to client-4"]);
    assert_eq!(player.timeline().now().0, 1_940_786, "it is the message that was acknowledged and then lost");
}
