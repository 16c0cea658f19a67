//! A rollout as cards: where the load balancer sends the traffic, and what the deployer knows about the new version.

use crate::common::request::Message as Request;
use crate::model::state::{Bar, Card, CardLine, Hue, Instance, Label, Scope, Subject, format_percent, ratio};
use crate::model::{ComponentKind, Event, Message, RecordKind};
use crate::sim::{Micros, NodeId};
use crate::systems::scaling::protocol::Message as Scaling;
use crate::systems::traffic::LoadBalancer;

use super::deployer::{Deployer, Phase};
use super::protocol::OperationsEvent;
use super::telemetry::Message as Telemetry;

pub(super) const SUBJECTS: &[Subject] = &[Subject { id: "rollout", cards, message, event }];

fn cards(scope: &Scope) -> Vec<Card> {
    let old = scope.authority::<Deployer>().and_then(|deployer| deployer.state?.old_group);
    let is_new = |id: NodeId| old.is_some_and(|old| scope.world.group_index(id) == Some(old + 1));
    let balancers = scope.nodes().filter(|(_, node)| node.kind == LoadBalancer::KIND);
    let mut cards: Vec<Card> = balancers.map(|(id, _)| balancer_card(scope, id, &is_new)).collect();
    cards.extend(scope.all().iter().map(|deployer| deployer_card(scope, deployer, &is_new)));
    cards
}

fn balancer_card(scope: &Scope, id: NodeId, is_new: &dyn Fn(NodeId) -> bool) -> Card {
    let mut sent = [0, 0];
    for record in scope.records(Micros::secs(1)).filter(|record| record.node == id) {
        if let RecordKind::Sent { to, message: Message::Request(Request::Request { .. }), .. } = record.what {
            sent[usize::from(is_new(to))] += 1;
        }
    }
    let gauge = |name: String, count: u64, hue| {
        let share = ratio(count, sent[0] + sent[1]);
        CardLine::Gauge(Bar::new(Label::new(name), share, hue, format_percent(share)))
    };
    Card::new(id).line(gauge(tr!("to old"), sent[0], Hue::Series(0))).line(gauge(tr!("to new"), sent[1], Hue::Caution))
}

fn deployer_card(scope: &Scope, deployer: &Instance<Deployer>, is_new: &dyn Fn(NodeId) -> bool) -> Card {
    let card = Card::new(deployer.id);
    let Some(state) = deployer.state else { return card };
    let (counters, needed) = (state.counters_of(is_new), u64::from(deployer.config.enough));
    let is_serving = |(id, _)| is_new(id) && !state.out_of_rotation.contains(&id);
    let (note, hue) = match state.phase {
        Phase::Starting => (tr!("starting servers"), Hue::Plain),
        Phase::Serving(_) => (tr!("watching errors"), Hue::Caution),
        Phase::RollingBack => (tr!("rolling back"), Hue::Bad),
        Phase::Idle if scope.world.nodes().any(is_serving) => (tr!("rolled out"), Hue::Good),
        Phase::Idle if counters.total() > 0 => (tr!("rolled back"), Hue::Bad),
        Phase::Idle => (tr!("idle"), Hue::Plain),
    };
    let (seen, rate) = (counters.total().min(needed), ratio(counters.failed, counters.total()));
    let sample = Bar::new(Label::new(tr!("sample")), ratio(seen, needed), Hue::Series(0), format!("{seen}/{needed}"));
    // The threshold is in the middle of the gauge.
    let limit = deployer.config.limit as f32;
    let filled = (rate / (2.0 * limit).max(f32::EPSILON)).min(1.0);
    let errors = Bar::new(Label::new(tr!("errors")), filled, Hue::Good.bad_if(rate > limit), format_percent(rate));
    card.note(note, hue).line(CardLine::Gauge(Bar { threshold: Some(0.5), ..errors })).line(CardLine::Gauge(sample))
}

fn message(scope: &Scope, _: [NodeId; 2], message: &Message) -> Option<String> {
    Some(match message {
        Message::Scaling(Scaling::Ask { draining }) => match draining[..] {
            [] => return None,
            [server] => tr!("stop using {}", scope.name(server)),
            _ => tr!("stop using {} servers", draining.len()),
        },
        Message::Telemetry(Telemetry::Figures { figures, .. }) => {
            tr!("{} of {} requests failed", figures.failed, figures.total())
        }
        _ => return None,
    })
}

fn event(scope: &Scope, node: NodeId, event: &Event) -> Option<String> {
    let name = scope.name(node);
    match event {
        Event::Operations(OperationsEvent::TakenBack { failed, all }) => {
            Some(tr!("{name} rolls back: {failed} of {all} requests failed"))
        }
        Event::Operations(OperationsEvent::RolledOut) => Some(tr!("{name} completes the rollout")),
        _ => None,
    }
}
