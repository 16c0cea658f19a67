//! Words the effect of an action: what the user did, what changed, and why.

use crate::analysis::live::{Consequence, Effect, Fate, Mechanism, Outlook, Statistic};
use crate::model::World;
use crate::model::state::{Census, Indicator, Signal, format_duration, format_number, format_percent, health_of};
use crate::player::Player;
use crate::player::action::{Action, StoryAction};
use crate::player::text::{capitalize, translated};
use crate::scenario::SimAction;
use crate::sim::{PlainNumber, Time};
use crate::timeline::{TimedAction, Timeline};
use crate::trace::describe_record;

use super::own_actions;
use super::remedies::offers;
use super::slider::describe_drag;

#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct AnswerModel {
    pub gesture: String,
    pub change: String,
    pub explanations: Vec<String>,
    /// Whether the text will still change much.
    pub is_ongoing: bool,
    /// The label and the action of the button that follows an affected request, or that shows the other run of a replay.
    pub example: Option<(&'static str, Action)>,
    /// The label and the action of each button that replays the user's faults with a change.
    pub remedies: Vec<(String, Action)>,
    /// Whether it compares the runs with and without a remedy.
    pub is_replay: bool,
}

pub fn answer(player: &Player) -> Option<AnswerModel> {
    let mut model = match &player.play.replay {
        Some(replay) => super::results::describe(replay, player.timeline()),
        None => describe_effect(player)?,
    };
    for (index, label) in offers(player) {
        model.remedies.push((label, Action::Story(StoryAction::TryRemedy(index))));
    }
    if !model.is_replay && !model.remedies.is_empty() {
        model.example = None;
    }
    Some(model)
}

fn describe_effect(player: &Player) -> Option<AnswerModel> {
    let timeline = player.timeline();
    let answer = player.play.answer()?;
    let effect = &answer.effect;
    let actions = timeline.actions().get(answer.gesture.clone())?;
    let last = &actions.last()?.act;
    // A notice says why a link's action was refused.
    if timeline.run().skipped().iter().any(|skipped| {
        Some(skipped.at) == actions.last().map(|timed| timed.at) && skipped.action == *last && skipped.invalid
    }) {
        return None;
    }
    let own = own_actions::describe(timeline, last);
    let drag = describe_drag(player, last);
    let slider = timeline.playground().and_then(|playground| playground.slider.as_ref());
    let mut explanations = Vec::new();
    if drag.is_some()
        && let Some(slider) = slider
        && !slider.why.is_empty()
    {
        explanations.push(translated(&slider.why));
    }
    let account = super::parts::describe(timeline, last);
    explanations.extend(account.as_ref().map(|account| account.why.clone()));
    if let Some(world) = answer.study.world() {
        match &own {
            Some((own, _)) if !own.why.is_empty() => explanations.push(translated(&own.why)),
            _ => explanations.extend(margin(world, effect, last)),
        }
        if let Some((mechanism, count)) = &effect.mechanism {
            explanations.push(describe_mechanism(mechanism, *count, effect, actions[0].at, &timeline.run().world));
        }
        let is_repair = effect.is_repair || own.as_ref().is_some_and(|(own, _)| own.repairs);
        if is_repair
            && effect.outlook == Some(Outlook::Unhealthy(None))
            && let Some(playground) = timeline.playground()
            && !playground.lasting.is_empty()
        {
            explanations.push(translated(&playground.lasting));
        }
    }
    let has_failures =
        effect.consequences.iter().any(|found| matches!(found, Consequence::Failures([own, other]) if own > other));
    let label = if has_failures { "Watch one fail" } else { "Watch a slow one" };
    let gesture = own.map(|(_, text)| text).or(drag).or(account.map(|account| account.gesture));
    Some(AnswerModel {
        gesture: gesture.unwrap_or_else(|| describe_gesture(actions, effect, timeline)),
        change: describe_change(effect, timeline),
        explanations,
        is_ongoing: !effect.is_complete,
        example: effect
            .example
            .map(|request| (label, Action::Story(StoryAction::FollowRecord(request.record, request.started)))),
        remedies: Vec::new(),
        is_replay: false,
    })
}

/// Returns the sentence that says what the user did. The actions are all of one kind.
fn describe_gesture(actions: &[TimedAction], effect: &Effect, timeline: &Timeline) -> String {
    let shown: Vec<SimAction> = actions.iter().map(|timed| timeline.for_display(&timed.act)).collect();
    let Some(last) = shown.last() else { return String::new() };
    let mut names: Vec<&str> = shown.iter().filter_map(|action| action.user_strings().first().copied()).collect();
    let final_name = names.pop().unwrap_or_default();
    let nodes = if names.is_empty() { final_name.to_owned() } else { tr!("{} and {}", names.join(", "), final_name) };
    match last {
        SimAction::Kill { disk: false, .. } => tr!("You killed {nodes}."),
        SimAction::Restart { .. } => tr!("You restarted {nodes}."),
        SimAction::Pause { node } => tr!("You paused {node}."),
        SimAction::Resume { node } => tr!("You resumed {node}."),
        SimAction::Remove { node } => tr!("You removed {node}."),
        SimAction::Slow { node, factor: 1.0 } => tr!("You restored the speed of {node}."),
        SimAction::Slow { node, factor: factor @ 1.0.. } => {
            tr!("You slowed {node} by a factor of {}.", PlainNumber(*factor))
        }
        SimAction::Isolate { .. } => tr!("You cut {node} off.", node = nodes),
        SimAction::Rejoin { .. } => tr!("You reconnected {node}.", node = nodes),
        SimAction::Cut { between: (a, b), one_way: false } => tr!("You cut the link between {a} and {b}."),
        SimAction::Heal { between: (a, b), one_way: false } => tr!("You healed the link between {a} and {b}."),
        SimAction::Wire { between: (a, b) } => tr!("You connected {a} to {b}."),
        SimAction::Link { between: (a, b), .. } => tr!("You changed the link between {a} and {b}."),
        SimAction::HealAll {} => tr!("You healed all links."),
        SimAction::Dial { dial: title, value } => tr!("You set “{}” to {value}.", tr!("{title}")),
        SimAction::Set { node, field, value } => tr!("You set the {field} of {node} to {value}."),
        SimAction::Add { .. } if actions.len() > 1 => tr!("You added {} nodes.", actions.len()),
        SimAction::Add { what, .. } => {
            let world = &timeline.run().world;
            let added = effect.node.or_else(|| Some(world.nodes().last()?.0));
            tr!("You added {}.", added.map_or(what.as_str(), |id| world.name(id)))
        }
        other => tr!("Your action: {}.", other.describe()),
    }
}

/// Returns the sentences that say what changed. There are none until something has.
fn describe_change(effect: &Effect, timeline: &Timeline) -> String {
    let measured = format_duration(effect.measured);
    let clauses = effect.consequences.iter().map(|consequence| clause(consequence, effect, timeline));
    let mut sentences = Vec::new();
    if let Some(change) = clauses.reduce(|first, second| tr!("{first}, and {second}")) {
        sentences.push(if effect.is_final { tr!("In the first {}, {change}.", measured) } else { sentence(&change) });
    }
    sentences.extend(effect.outlook.map(|outlook| match outlook {
        Outlook::Unharmed => tr!("The system keeps working."),
        Outlook::Recovered => tr!("The system has recovered."),
        Outlook::Unhealthy(None) => tr!("After {measured}, the system is not healthy."),
        Outlook::Unhealthy(Some(id)) => {
            tr!("After {measured}, the system is not healthy, with {} still out.", timeline.run().world.name(id))
        }
    }));
    sentences.join(" ")
}

pub(super) fn sentence(clause: &str) -> String {
    tr!("{clause}.", clause = capitalize(clause))
}

pub(super) fn counted(count: u64, noun: [&str; 2]) -> String {
    tr!("{count} {noun}", noun = noun[usize::from(count != 1)])
}

pub(super) fn property_title(name: &str, timeline: &Timeline) -> String {
    translated(timeline.document().checks.iter().find(|rule| rule.name() == name).map_or(name, |rule| rule.brief()))
}

fn clause(consequence: &Consequence, effect: &Effect, timeline: &Timeline) -> String {
    let [request, requests] = effect.noun;
    let counted = |count| counted(count, effect.noun);
    let against =
        |clause: String, other: u64| if other == 0 { clause } else { tr!("{clause} ({other} without your action)") };
    match *consequence {
        Consequence::Violation(ref name) => tr!("“{}” was violated", property_title(name, timeline)),
        Consequence::Problem { clause, duration } => tr!("{clause} for about {}", format_duration(duration)),
        Consequence::Recovery { clause, after } => tr!("{clause} within {}", format_duration(after)),
        Consequence::Standstill(duration) => tr!("no {request} succeeded for about {}", format_duration(duration)),
        Consequence::Stop { indicator, duration } => {
            tr!("{} were at 0 for about {}", indicator.title, format_duration(duration))
        }
        Consequence::Resumption => tr!("{requests} began to succeed again"),
        Consequence::Failures([own, other]) => against(tr!("{counted} failed", counted = counted(own)), other),
        Consequence::Late { counts: [own, other], limit } => {
            against(tr!("{} waited over {}", counted(own), format_duration(limit)), other)
        }
        Consequence::Unseen(count) => tr!("work that no client waits for failed {count}×"),
        Consequence::Rate { indicator, values } => {
            let [own, other] = values.map(format_number);
            tr!("{} averaged {own} instead of {other}", indicator.title)
        }
        Consequence::Extreme { indicator, value, is_high: true } => {
            tr!("{} rose to {}", indicator.title, format_level(indicator, value))
        }
        Consequence::Extreme { indicator, value, is_high: false } => {
            tr!("{} fell to {}", indicator.title, format_level(indicator, value))
        }
        Consequence::Latency { statistic, values } => {
            let [own, other] = values.map(format_duration);
            match statistic {
                Statistic::Median => tr!("a typical {request} took {own} instead of {other}"),
                Statistic::Max => tr!("the slowest {request} took {own} instead of {other}"),
            }
        }
        Consequence::Successes([own, other]) => tr!("{} succeeded instead of {other}", counted(own)),
    }
}

pub fn format_level(indicator: &Indicator, value: f64) -> String {
    match &indicator.signal {
        Signal::Mean(_, scale) | Signal::Gauge(_, scale) => (scale.format)(value),
        Signal::Progress(_) | Signal::Counter(_) | Signal::Errors(_) | Signal::Condition(..) => format_number(value),
    }
}

/// Says how many of the node's group work just after the action, and what its system needs them for.
fn margin(world: &World, effect: &Effect, action: &SimAction) -> Option<String> {
    let census = Census::new(world, world.node(effect.node?)?);
    let reason = (health_of(census.node.kind).margin)(&census)?;
    let Census { working, members, .. } = census;
    if members == 1
        || matches!(action, SimAction::Slow { .. } | SimAction::Add { .. })
        || !census.is_out() && !effect.is_repair
    {
        return Some(reason);
    }
    // A zone belongs to no group.
    if let SimAction::Kill { node, .. } | SimAction::Restart { node, .. } = action
        && census.node.zone.and_then(|zone| world.zones().get(zone)).is_some_and(|zone| *zone.name == **node)
    {
        let group = world.group_name(census.node.template);
        return Some(tr!("The group {group} has {working} of {members} up. {reason}"));
    }
    Some(if census.is_out() {
        tr!("Its group has {working} of {members} left. {reason}")
    } else {
        tr!("Its group is back at {working} of {members}. {reason}")
    })
}

fn describe_mechanism(mechanism: &Mechanism, count: u64, effect: &Effect, acted: Time, world: &World) -> String {
    let requests = counted(count, effect.noun);
    let node = effect.node.map_or("", |id| world.name(id));
    match mechanism {
        Mechanism::RetryStorm => tr!("{count} retries have added to the load since."),
        Mechanism::Avoided(reason) => reason.clone(),
        Mechanism::Failed(Fate::Down(id)) => tr!("{requests} got lost at {}.", world.name(*id)),
        Mechanism::Failed(Fate::Full(group)) => {
            tr!("{requests} met a full queue at {}, which cannot keep up.", world.group_name(*group))
        }
        Mechanism::Failed(Fate::Network) => tr!("{requests} got lost in the network."),
        Mechanism::Failed(Fate::Other(reason)) => tr!("{requests} ended with “{}”.", translated(reason)),
        Mechanism::Response(event) => {
            let delay = format_duration(event.at.since(acted));
            tr!("{delay} after your action, {}.", describe_record(event, world))
        }
        Mechanism::Rescued => tr!("{requests} succeeded on a later attempt."),
        Mechanism::Serves => tr!("{node} has since served {requests}."),
        Mechanism::Sends => tr!("It has started {requests}."),
        Mechanism::WouldHaveSent => tr!("It would have started {requests}."),
        Mechanism::Load { group, shares } => {
            let [own, other] = shares.map(|share| format_percent(share as f32));
            tr!("After your action, {} was on average {own} busy instead of {other}.", world.group_name(*group))
        }
        Mechanism::Dropped => tr!("Cut links have dropped {}.", counted(count, ["message", "messages"])),
    }
}
