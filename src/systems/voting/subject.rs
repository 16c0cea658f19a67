//! The subject of the voting lesson: each sensor's reading, and each voter's inputs and output.

use crate::model::state::{Card, CardLine, Chip, Fill, Hue, Instance, LOG_WINDOW_DURATION, Picture, Scope, Subject};
use crate::model::{Event, Icon, Message, RecordKind};
use crate::sim::NodeId;

use super::outputs::Outputs;
use super::protocol::{VoteEvent, VotingRule};
use super::sensor::Sensor;
use super::voter::Voter;

pub(super) const SUBJECTS: &[Subject] = &[Subject { id: "votes", cards, message, event }];

/// The rotation at which the icon of an aircraft is level, and its tilt after a wrong output, in turns.
const LEVEL: f32 = 0.125;
const TILT: f32 = 0.1;

/// Returns the round, the measured value and the reported value of each recent sample, with its sensor.
fn samples<'a>(scope: &Scope<'a>) -> impl DoubleEndedIterator<Item = (NodeId, u64, i64, i64)> + use<'a> {
    scope.events().filter_map(|(_, node, event)| match *event {
        Event::Vote(VoteEvent::Sensed { round, reading, said }) => Some((node, round, reading, said)),
        _ => None,
    })
}

/// Returns whether a value lies between the readings of the sensors that worked in a round.
fn is_correct(scope: &Scope, round: u64, value: i64) -> bool {
    let working = || samples(scope).filter(|(_, other, reading, said)| *other == round && reading == said);
    working().any(|(.., said)| said <= value) && working().any(|(.., said)| said >= value)
}

fn cards(scope: &Scope) -> Vec<Card> {
    let mut cards = Vec::new();
    for sensor in scope.all::<Sensor>() {
        let card = Card::new(sensor.id).picture(Icon::Gauge);
        cards.push(match samples(scope).rfind(|(node, ..)| *node == sensor.id && sensor.state.is_some()) {
            Some((.., reading, said)) if reading == said => card.headline(said.to_string()),
            Some((.., said)) => card.headline(said.to_string()).note(tr!("broken"), Hue::Bad),
            None => card,
        });
    }
    let voters = scope.all::<Voter>();
    let last_stage = voters.iter().filter_map(|voter| scope.world.group_index(voter.id)).max();
    for voter in &voters {
        let mut card = voter_card(scope, voter);
        if scope.world.group_index(voter.id) == last_stage {
            let turn = if card.hue == Hue::Bad { LEVEL + TILT } else { LEVEL };
            card = card.picture(Picture { turn, ..Icon::Plane.into() });
        }
        cards.push(card);
    }
    cards
}

/// Shows the latest round for which the voter has an input. The inputs are sorted, and a chosen one is solid.
fn voter_card(scope: &Scope, voter: &Instance<Voter>) -> Card {
    let card = Card::new(voter.id).picture(Icon::Cpu);
    if voter.state.is_none() {
        return card;
    }
    let (mut round, mut inputs) = (0, Vec::new());
    for record in scope.records(LOG_WINDOW_DURATION).filter(|record| record.node == voter.id) {
        let RecordKind::Arrived { from, message: Message::Sample(sample), .. } = &record.what else { continue };
        if sample.round > round {
            (round, inputs) = (sample.round, Vec::new());
        }
        if sample.round == round {
            inputs.insert(inputs.partition_point(|(other, _)| *other < sample.value), (sample.value, *from));
        }
    }
    if samples(scope).next_back().is_some_and(|(_, latest, ..)| latest > round + 1) {
        return card.headline("–").note(tr!("gets no value"), Hue::Bad);
    }
    let output = output(scope, voter.id, round);
    let mut card = match output {
        None => card.headline("…").note(rule_name(voter.config.rule), Hue::Plain),
        Some(None) => card.headline("–").note(tr!("no majority"), Hue::Bad),
        Some(Some(value)) => {
            let is_correct = is_correct(scope, round, value);
            let verdict = if is_correct { tr!("correct") } else { tr!("wrong") };
            card.headline(value.to_string()).note(verdict, Hue::Good.bad_if(!is_correct))
        }
    };
    let chip = |(value, from): &(i64, NodeId)| {
        let fill = if output == Some(Some(*value)) { Fill::Solid } else { Fill::Light };
        let hue = Hue::Good.bad_if(!is_correct(scope, round, *value));
        Chip::new(value, hue, fill).with_short_text(scope.name_suffix(*from))
    };
    // A single input that is passed on would only repeat the headline.
    if inputs.len() != 1 || output != Some(Some(inputs[0].0)) {
        card.lines.push(CardLine::Chips(String::new(), inputs.iter().map(chip).collect()));
    }
    card
}

/// Returns the result of a voter's vote in a round, if it has voted.
fn output(scope: &Scope, voter: NodeId, round: u64) -> Option<Option<i64>> {
    Some(scope.observer::<Outputs>()?.of(voter).iter().find(|output| output.round == round)?.value)
}

fn rule_name(rule: VotingRule) -> String {
    match rule {
        VotingRule::Exact => tr!("majority"),
        VotingRule::Median | VotingRule::MidValue => tr!("median"),
        VotingRule::Mean => tr!("average"),
    }
}

fn message(_: &Scope, _: [NodeId; 2], message: &Message) -> Option<String> {
    let Message::Sample(sample) = message else { return None };
    Some(sample.value.to_string())
}

fn event(scope: &Scope, node: NodeId, event: &Event) -> Option<String> {
    let name = scope.name(node);
    match *event {
        Event::Vote(VoteEvent::Sensed { reading, said, .. }) if reading != said => {
            Some(tr!("{name} reports {said} instead of {reading}"))
        }
        Event::Vote(VoteEvent::Heard { .. }) if scope.get::<Voter>(node)?.state?.output.is_none() => {
            Some(tr!("{name} finds no majority and sends nothing"))
        }
        Event::Vote(VoteEvent::Acted { round, value: Some(value) }) => Some(match is_correct(scope, round, value) {
            true => tr!("{name} acts on {value}, which is correct"),
            false => tr!("{name} acts on {value}, which is wrong"),
        }),
        _ => None,
    }
}
