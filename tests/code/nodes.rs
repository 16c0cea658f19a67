//! The node that hosts a program: protocol errors, floods, time travel and the state view.

use faultline::model::state::Widget;
use faultline::player::{Action, Player};
use faultline::scenario::Document;
use faultline::{Scenario, Simulation, Time};

use crate::runtime::{assert_stops, cluster};

/// Every message depends on the node's heap, its random stream and its disk.
const CHATTER: &str = "const node = require('faultline/node');
let sum = node.disk.get('sum') ?? 0;
node.on('add', ({ body }) => node.disk.set('sum', (sum = (sum + body.sum + Math.random()) % 7)));
setInterval(() => node.peers.forEach((peer) => node.send(peer, { type: 'add', sum })), 10);";

#[test]
fn a_violation_of_the_protocol_has_its_kind_and_line() {
    for (line, kind) in [
        ("starting", "log-on-stdout"),
        ("{src: 1}", "invalid-json"),
        (r#"{"src":"n0","body":{}}"#, "malformed-message"),
        (r#"{"src":"n0","dest":"n99","body":{}}"#, "unknown-destination"),
        (r#"{"src":"n0","dest":"c0","body":{"type":"init_ok"}}"#, "missing-in-reply-to"),
        (r#"{"src":"n0","dest":"c0","body":{"type":"ok","in_reply_to":1}}"#, "no-init-ok"),
    ] {
        assert_stops(&[("main.js", &format!("\nconsole.log('{line}');"))], kind, &format!("{line}\" (main.js:2)"));
    }
    assert_stops(&[("main.js", "process.stdin.on('data', () => {});")], "no-init-ok", "10s");
}

#[test]
fn a_flood_over_many_turns_stops_the_node() {
    let flood = "const node = require('faultline/node');
        node.on('init', () => node.id === 'n0' && setInterval(() => console.error('x\\n'.repeat(200)), 1));";
    assert_stops(&[("main.js", flood)], "output-limit", "in one second");
}

#[test]
fn a_rewind_and_a_branch_equal_a_fresh_run() {
    let scenario = Scenario::parse(&cluster(3, &[("main.js", CHATTER)]).to_string()).unwrap();
    let mut simulation = scenario.start().unwrap();
    let mut digests = Vec::new();
    for (ms, reboots) in [(3_000, false), (2_005, true), (3_000, false), (2_500, false), (505, true), (3_000, false)] {
        simulation.seek(Time(ms * 1_000)).unwrap();
        if reboots {
            simulation.kill("n1").unwrap();
            simulation.restart("n1").unwrap();
        }
        assert_eq!(simulation.digest(), Simulation::from_link(&simulation.link()).unwrap().digest(), "at {ms} ms");
        assert_eq!(simulation.check().verdict("no-program-errors"), Some(&faultline::Verdict::Holds));
        assert!(!digests.contains(&simulation.digest()));
        digests.push(simulation.digest());
    }
}

#[test]
fn a_shown_set_has_a_gap_where_a_node_lacks_an_element() {
    let main = "const node = require('faultline/node');
        node.show(() => ({ seen: new Set(node.id === 'n0' ? [10, 9, 2] : [2, 10]) }));";
    let document = Document::from_json(&cluster(2, &[("main.js", main)]).to_string()).unwrap();
    let mut player = Player::new(document.into()).unwrap();
    player.dispatch(Action::Seek(Time(1_000)));
    while player.advance_seek() {}
    let Widget::Grid(grid) = player.state_view().remove(0).widget else { panic!("expected a grid") };
    let rows: Vec<Vec<&str>> =
        grid.rows.iter().map(|row| row.cells.iter().flatten().map(|chip| &*chip.text).collect()).collect();
    assert_eq!(rows, [["2", "9", "10"], ["2", "", "10"]]);
}
