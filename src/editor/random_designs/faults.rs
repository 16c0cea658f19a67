//! Random faults, each of which heals.

use serde_json::{Value as Json, json};

use crate::scenario::{Run, SimAction, Sink, Tree, schema};
use crate::sim::{Micros, RngStream, Time};

use super::design::LOAD_START;
use super::values::pick;

pub fn action(json: &Json) -> SimAction {
    schema::read(&Tree::from_json(&json.to_string()).expect("the text is JSON")).expect("the action is valid")
}

/// Returns faults between the start of the load and `end`, with the actions that heal them by then, in time order.
pub fn random_faults(run: &Run, end: Time, rng: &mut RngStream) -> Vec<(Time, SimAction)> {
    let world = &run.world;
    // A crash of the clients would lose the requests that the tests count.
    let nodes: Vec<_> = world.nodes().filter(|(_, node)| node.kind != "generator").map(|(_, node)| node).collect();
    let mut actions = Vec::new();
    for _ in 0..2 + rng.below(5) {
        let target = pick(rng, &nodes);
        let node = pick(rng, &[&*target.name, &*target.name, &*world.templates()[target.template as usize].name]);
        let between = [&*target.name, world.name(pick(rng, &target.links).to)];
        let (fault, repair) = match rng.below(10) {
            0..=2 => (json!({ "kill": { "node": node } }), json!({ "restart": { "node": node } })),
            3 => (json!({ "pause": { "node": node } }), json!({ "resume": { "node": node } })),
            4 => (json!({ "isolate": { "node": node } }), json!({ "heal-all": {} })),
            5 => (json!({ "cut": { "between": between, "one_way": true } }), json!({ "heal-all": {} })),
            6 => (json!({ "hold": { "between": between } }), json!({ "release": { "between": between } })),
            7 => (json!({ "slow": { "node": node, "factor": 200 } }), json!({ "slow": { "node": node, "factor": 1 } })),
            8 => (json!({ "lie": { "node": node, "share": 0.7 } }), json!({ "lie": { "node": node, "share": 0 } })),
            _ => (
                json!({ "link": { "between": between, "loss": 0.5 } }),
                json!({ "link": { "between": between, "loss": 0 } }),
            ),
        };
        let start = LOAD_START + Micros(rng.below(end.since(LOAD_START).0));
        let duration = pick(rng, &[Micros::ms(1), Micros::secs(1), Micros::secs(6)]);
        actions.extend([(start, action(&fault)), (end.min(start + duration), action(&repair))]);
    }
    actions.sort_by_key(|(at, _)| *at);
    actions
}

/// Applies actions at their times, and runs until `end`. An action may have no effect, for example on a removed server.
pub fn play(run: &mut Run, actions: &[(Time, SimAction)], end: Time, sink: &mut dyn Sink) {
    for (at, action) in actions {
        run.run_until(*at, sink);
        _ = run.act(action, sink);
    }
    run.run_until(end, sink);
}
