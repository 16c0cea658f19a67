//! The state view of Paxos: what each acceptor has promised, accepted and learned.

use crate::common::panels::{command_label, command_matrix};
use crate::common::state_machine::Command;
use crate::model::Node;
use crate::model::state::{Badge, Bar, Chip, Hue, Instance, Panel, PanelPriority, Scope, StateView, Widget, ratio};
use crate::sim::{SortedMap, Time};

use super::node::PaxosNode;
use super::protocol::{Ballot, Phase};
use super::subject::SUBJECTS;

pub(super) const VIEW: StateView = StateView {
    panels,
    badge,
    subjects: SUBJECTS,
    default_subject: Some("paxos-lists"),
    health: &super::health::HEALTH,
    ..StateView::NONE
};

pub(super) fn accepted<'a>(paxos: &Instance<'a, PaxosNode>) -> &'a SortedMap<u64, (Ballot, Command)> {
    paxos.state.map_or(&paxos.disk.accepted, |state| state.server.accepted())
}

pub(super) fn last_learned(paxos: &Instance<PaxosNode>) -> u64 {
    paxos.state.map_or(paxos.disk.learnt, |state| state.server.promised().1)
}

/// Returns the learned or else the accepted value. Only the latest learned ones are kept apart from the state machine.
pub(super) fn command<'a>(paxos: &Instance<'a, PaxosNode>, instance: u64) -> Option<&'a Command> {
    match instance <= last_learned(paxos) {
        true => paxos.state?.server.recent().iter().find(|entry| entry.0 == instance).map(|(_, value)| value),
        false => accepted(paxos).get(&instance).map(|(_, value)| value),
    }
}

fn panels(scope: &Scope) -> Vec<Panel> {
    let nodes = scope.all::<PaxosNode>();
    let last = |paxos: &Instance<PaxosNode>| accepted(paxos).keys().copied().fold(last_learned(paxos), u64::max);
    let cell = |paxos: &Instance<PaxosNode>, instance: u64| {
        if instance <= last_learned(paxos) {
            let text = command(paxos, instance).map_or("chosen".to_owned(), |value| command_label(scope, value));
            return Some(Chip::solid(text, Hue::Good).with_short_text("c"));
        }
        let (ballot, value) = accepted(paxos).get(&instance)?;
        Some(
            Chip::dashed(command_label(scope, value), Hue::nth(ballot.round))
                .with_short_text(format!("b{}", ballot.round)),
        )
    };
    let label = |paxos: &Instance<PaxosNode>| {
        let server = paxos.state.map(|state| &state.server);
        let promised = server.map_or(paxos.disk.promised, |server| server.promised().0).round;
        let is_proposing = server.is_some_and(|server| matches!(server.phase(), Phase::Proposing(_)));
        scope.label(paxos.id).note(tr!("promised {promised}"), Hue::nth(promised)).star(is_proposing)
    };
    let proposer = |paxos: &Instance<PaxosNode>| {
        let server = &paxos.state?.server;
        let acceptor_count = server.acceptors().len();
        let (ballot, phase, votes) = match server.phase() {
            Phase::Beginning(ballot) => (ballot, "prepare", 0),
            Phase::Preparing { ballot, promised, .. } => (ballot, "prepare", promised.len()),
            Phase::Proposing(ballot) => (ballot, "accept", server.in_flight.values().next()?.accepted_by.len()),
            Phase::Idle | Phase::Resting => return None,
        };
        let label = scope.label(paxos.id).note(tr!("ballot {}", ballot.round), Hue::nth(ballot.round));
        let bar = Bar::new(
            label,
            ratio(votes as u64, acceptor_count as u64),
            Hue::nth(ballot.round),
            tr!("{phase}: {votes} of {acceptor_count}"),
        );
        Some(Bar { threshold: Some(ratio(acceptor_count as u64 / 2 + 1, acceptor_count as u64)), ..bar })
    };
    let idle = |paxos: &Instance<PaxosNode>| Bar::new(scope.label(paxos.id), 0.0, Hue::Plain, "idle");
    let proposers = nodes.iter().map(|paxos| proposer(paxos).unwrap_or_else(|| idle(paxos))).collect();
    let instances = command_matrix(scope, &nodes, label, last, cell, command);
    vec![
        Panel::new(
            "acceptors",
            PanelPriority::Main,
            "Acceptors, by instance",
            "solid: chosen · dashed: only accepted · color: ballot",
            instances,
        ),
        Panel::new(
            "proposers",
            PanelPriority::Detail,
            "Proposers",
            "Each phase needs replies from a majority",
            Widget::Bars(proposers),
        ),
    ]
}

fn badge(node: &Node, _: Time) -> Option<Badge> {
    let server = &node.component::<PaxosNode>()?.0?.server;
    let round = server.promised().0.round;
    Some(Badge::value(format!("b{round}")).solid_if(matches!(server.phase(), Phase::Proposing(_))))
}
