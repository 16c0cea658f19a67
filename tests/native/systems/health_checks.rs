//! A load balancer's health checks, with its panic threshold and with servers that refuse connections.

use faultline::model::{Message, Record, RecordKind};
use faultline::scenario::{Document, Run, SimAction};
use faultline::sim::Time;

use crate::shared::sim::{kill, millis, parse_document, secs, simulate, simulate_with_actions};

fn design(balancer: &str, server: &str, delay: &str) -> Document {
    parse_document(&format!(
        r#"
        name = "checked"
        title = "Checked"
        groups = [
          {{ name = "users", kind = "generator", config = {{ rate = 200, timeout = "2s" }} }},
          {{ name = "lb", kind = "dispatcher", config = {{ timeout = "1s", {balancer} }} }},
          {{ name = "web", kind = "server", count = 3, cores = 50, startup = "1ms", config = {{ {server} }} }},
        ]
        links = [
          {{ between = ["users", "lb"], call = {{}} }},
          {{ between = ["lb", "web"], call = {{}}, delay.constant = "{delay}" }},
        ]"#
    ))
}

fn last_request_to(server: &str, (run, records): &(Run, Vec<Record>)) -> Time {
    let is_request = |record: &&Record| matches!(record.what, RecordKind::Sent { to, message: Message::Request(_), .. } if run.world.name(to) == server);
    records.iter().rfind(is_request).unwrap().at
}

#[test]
fn servers_whose_checks_time_out_get_requests_in_panic_mode() {
    let with_threshold =
        |percent| design(&format!("health_check_interval = '100ms', panic_threshold = {percent}"), "", "60ms");
    assert_eq!(with_threshold(50).warnings(), []);
    let [without, with] = [0, 50].map(|percent| simulate(with_threshold(percent), 1, secs(10)).0.request_counts());
    assert!(without.failed > 1_800, "{without:?}");
    assert!(with.failed == 0 && with.answered > 1_800, "{with:?}");
}

#[test]
fn panic_mode_starts_only_below_the_threshold() {
    let document = design("health_check_interval = '100ms', panic_threshold = 50", "", "5ms");
    let kills = [(1, kill("web-1")), (3, kill("web-2"))];
    let last = |kills| last_request_to("web-1", &simulate_with_actions(document.clone(), 1, kills, secs(6)));
    assert!(last(&kills[..1]) <= millis(1_300));
    assert!(last(&kills) > secs(5));
}

#[test]
fn a_new_server_is_out_after_one_failed_check_and_a_proven_one_after_three() {
    let cut = |server: &str| SimAction::Isolate { node: server.to_owned() };
    let add = SimAction::Add { what: "web".to_owned(), name: None };
    let actions = [(3, add), (3, cut("web-4")), (3, cut("web-1"))];
    let result = simulate_with_actions(design("health_check_interval = '2s'", "", "5ms"), 1, &actions, secs(14));
    // The first probe after the cuts is sent at 4 s.
    assert!((millis(5_800)..=secs(6)).contains(&last_request_to("web-4", &result)));
    assert!((millis(9_800)..=secs(10)).contains(&last_request_to("web-1", &result)));
}

#[test]
fn a_refused_connection_fails_a_check_at_once() {
    for (refuses, out_at) in [(true, 4_010), (false, 6_000)] {
        let document = design(
            "health_check_interval = '2s', unhealthy_threshold = 1",
            &format!("refuse_when_down = {refuses}"),
            "5ms",
        );
        let last = last_request_to("web-1", &simulate_with_actions(document, 1, &[(3, kill("web-1"))], secs(8)));
        assert!((millis(out_at - 200)..=millis(out_at)).contains(&last), "{refuses}: {last:?}");
    }
}
