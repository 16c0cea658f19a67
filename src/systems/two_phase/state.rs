//! The state view of two-phase commit: the phase of each coordinator and participant over time.

use crate::model::state::{
    Badge, Chip, Hue, Instance, LOG_WINDOW_DURATION, Lane, Panel, PanelPriority, Scope, Span, StateView, Widget,
};
use crate::model::{Event, Node};
use crate::sim::{Micros, NodeId, SortedMap, Time};

use super::coordinator::TxCoordinator;
use super::participant::TxParticipant;
use super::protocol::{Step, TwoPhaseEvent, TxId};

pub(super) const VIEW: StateView = StateView {
    panels,
    badge,
    subjects: &[super::subject::MONEY],
    default_subject: Some("money"),
    health: &super::health::HEALTH,
    ..StateView::NONE
};

const WINDOW: Micros = Micros::secs(4);

fn voting() -> Chip {
    Chip::light("voting", Hue::Series(0))
}

fn prepared() -> Chip {
    Chip::light("prepared", Hue::Caution)
}

fn in_doubt() -> Chip {
    Chip::solid("in doubt: blocked, locks held", Hue::Bad).with_short_text("blocked")
}

fn steps<'a>(scope: &Scope<'a>, id: NodeId) -> impl Iterator<Item = (Time, &'a TwoPhaseEvent)> {
    scope.events().filter_map(move |(at, node, emitted)| match emitted {
        Event::Transaction(event) if node == id => Some((at, event)),
        _ => None,
    })
}

fn decision(at: Time, commit: bool) -> Span {
    Span::event(at, if commit { Chip::solid("C", Hue::Good) } else { Chip::solid("A", Hue::Plain) })
}

/// Returns the time of a node's first crash from `since` on.
fn next_crash(scope: &Scope, id: NodeId, since: Time) -> Option<Time> {
    let crashes = scope.faults().iter().filter(|fault| fault.node == id && fault.is_crash());
    crashes.map(|fault| fault.from).filter(|at| *at >= since).min()
}

fn coordinator_lane(scope: &Scope, coordinator: &Instance<TxCoordinator>) -> Lane {
    let mut spans = Vec::new();
    let mut began_at: SortedMap<TxId, Time> = SortedMap::new();
    for (at, event) in steps(scope, coordinator.id) {
        match event.step {
            Step::Began { .. } => began_at.insert(event.tx, at),
            Step::Decided { commit, after: elapsed, .. } => {
                began_at.remove(&event.tx);
                spans.extend([Span::new(Time(at.0.saturating_sub(elapsed)), at, voting()), decision(at, commit)]);
            }
            _ => {}
        }
    }
    let interrupted = |since: &Time| Some(Span::new(*since, next_crash(scope, coordinator.id, *since)?, voting()));
    spans.extend(began_at.values().filter_map(interrupted));
    let undecided = coordinator.state.into_iter().flat_map(|state| state.protocol.undecided_since());
    spans.extend(undecided.map(|since| Span::new(since, scope.now(), voting())));
    scope.lane(scope.label(coordinator.id), spans)
}

/// A transaction that was in doubt stays marked after its decision, and after a crash of the participant.
fn participant_lane(scope: &Scope, participant: &Instance<TxParticipant>) -> Lane {
    let timeout = participant.config.timeout;
    let (mut spans, mut blocked) = (Vec::new(), Vec::new());
    let log_start = scope.window_start(LOG_WINDOW_DURATION);
    // The times of the Yes votes on undecided transactions, before and after they are in doubt.
    let (mut prepared_at, mut voted_at) = (SortedMap::<TxId, Time>::new(), SortedMap::<TxId, Time>::new());
    for (at, event) in steps(scope, participant.id) {
        match event.step {
            Step::Voted { yes: true } => prepared_at.insert(event.tx, at),
            Step::InDoubt => {
                let before_log = Some(Time(at.0.saturating_sub(timeout.0))).filter(|voted| *voted < log_start);
                voted_at.or_insert_with(event.tx, || prepared_at.remove(&event.tx).or(before_log).unwrap_or(at));
            }
            Step::Decided { commit, after: elapsed, .. } => {
                let since = Time(at.0.saturating_sub(elapsed));
                prepared_at.remove(&event.tx);
                // The timeout of a long wait may be older than the log.
                let is_long = since + timeout < log_start;
                match voted_at.remove(&event.tx).or(is_long.then_some(since)) {
                    Some(voted) => blocked.push(Span::new(voted.min(since), at, in_doubt())),
                    None => spans.push(Span::new(since, at, prepared())),
                }
                spans.push(decision(at, commit));
            }
            _ => {}
        }
    }
    let interrupted = |since: &Time| Some(Span::new(*since, next_crash(scope, participant.id, *since)?, prepared()));
    spans.extend(prepared_at.values().filter_map(interrupted));
    let mut label = scope.label(participant.id);
    let blocked_since = match participant.state.map(|state| &state.protocol) {
        Some(protocol) => {
            let open = |in_doubt: bool| protocol.prepared.values().filter(move |open| open.in_doubt == in_doubt);
            spans.extend(open(false).map(|open| Span::new(open.since, scope.now(), prepared())));
            label = label.note(tr!("{} locked", protocol.locks().len()), Hue::Plain.bad_if(open(true).count() > 0));
            // A restart resets `since`.
            let votes = protocol.in_doubt().filter_map(|tx| voted_at.get(&tx).copied());
            open(true).map(|open| open.since).chain(votes).min()
        }
        None => voted_at.values().copied().min(),
    };
    blocked.extend(blocked_since.map(|since| Span::new(since, scope.now(), in_doubt())));
    scope.lane(label, [spans, blocked].concat())
}

fn panels(scope: &Scope) -> Vec<Panel> {
    let mut lanes: Vec<Lane> = scope.all().iter().map(|coordinator| coordinator_lane(scope, coordinator)).collect();
    lanes.extend(scope.all().iter().map(|participant| participant_lane(scope, participant)));
    let lanes = Widget::Lanes(scope.lanes(WINDOW, lanes));
    let panel = Panel::new("transactions", PanelPriority::Main, "Two-phase commit", "C: commit · A: abort", lanes);
    vec![panel.with_legend([voting(), prepared(), Chip::solid("in doubt", Hue::Bad)])]
}

fn badge(node: &Node, _: Time) -> Option<Badge> {
    let protocol = &node.component::<TxParticipant>()?.0?.protocol;
    let blocked = protocol.in_doubt().next().is_some();
    Some(Badge::default().solid_if(protocol.prepared() > 0).colored_if(blocked, Hue::Bad))
}
