//! The subject of sagas: a trip's room, payment and ticket, and the orchestrator's log of it.

use crate::model::state::{Card, CardLine, Chip, Hue, Instance, Scope, Subject};
use crate::model::{Event, Message};
use crate::sim::NodeId;

use super::coordinator::{SAGAS_PER_INCARNATION, SagaCoordinator};
use super::protocol::{Message as Saga, Progress, SagaEvent, StepOutcome};
use super::service::SagaService;

pub(super) const SUBJECTS: &[Subject] = &[Subject { id: "trip", cards, message, event }];

const MAX_LINES: usize = 4;

/// The words for one service's step.
struct Words {
    item: &'static str,
    request: &'static str,
    done: &'static str,
    declined: &'static str,
    undo: &'static str,
    undone: &'static str,
}

const HOTEL: Words = Words {
    item: "room",
    request: "book a room",
    done: "room booked",
    declined: "no room left",
    undo: "cancel room",
    undone: "room refunded",
};
const CARD: Words = Words {
    item: "payment",
    request: "charge card",
    done: "card charged",
    declined: "card declined",
    undo: "refund card",
    undone: "card refunded",
};
const AIRLINE: Words = Words {
    item: "ticket",
    request: "buy a ticket",
    done: "ticket issued",
    declined: "no seat left",
    undo: "cancel ticket",
    undone: "ticket refunded",
};

fn words(scope: &Scope, service: NodeId) -> &'static Words {
    match scope.name(service) {
        name if name.starts_with("hotel") => &HOTEL,
        name if name.starts_with("card") => &CARD,
        _ => &AIRLINE,
    }
}

fn trip(number: u64) -> String {
    tr!("trip {}", number % SAGAS_PER_INCARNATION)
}

fn dollars(amount: i64) -> String {
    format!("{}${}", ["−", "", "+"][(amount.signum() + 1) as usize], amount.unsigned_abs())
}

/// Shows a service's balance above its transactions, newest first.
fn service_card(scope: &Scope, service: &Instance<SagaService>) -> Card {
    let (words, mut card) = (words(scope, service.id), Card::new(service.id).headline(dollars(service.disk.balance)));
    let mut expected = 0;
    for (saga, outcome) in service.disk.came.iter() {
        let detail = if service.disk.came.len() > 1 { trip(saga.number) } else { String::new() };
        let mut add =
            |text: &str, hue| card.lines.push(CardLine::Item(Chip::light(tr!("{text}"), hue), detail.clone()));
        match outcome {
            StepOutcome::Declined => add(words.declined, Hue::Bad),
            StepOutcome::Done => {
                add(words.done, Hue::Good);
                expected += i64::from(service.config.gains) - i64::from(service.config.pays);
            }
            StepOutcome::Undone => {
                add(words.done, Hue::Good);
                add(words.undone, Hue::Caution);
            }
        }
    }
    card.lines.reverse();
    card.lines.truncate(MAX_LINES);
    if service.disk.balance == expected { card } else { card.note(tr!("refunded twice"), Hue::Bad) }
}

/// Shows the saga log: the steps of a single open trip, or else the step that each open trip waits for.
fn orchestrator_card(scope: &Scope, orchestrator: &Instance<SagaCoordinator>, services: &[NodeId]) -> Card {
    let item = |progress: &Progress, step: u32| {
        let index = if progress.reversed { progress.steps.saturating_sub(step + 1) } else { step };
        services.get(index as usize).map_or(String::new(), |service| tr!("{}", words(scope, *service).item))
    };
    let current = |progress: &Progress| progress.done.saturating_sub(u32::from(progress.undoing));
    let open = orchestrator.state.map_or(&orchestrator.disk.open, |state| state.coordinator.open());
    let mut card = Card::new(orchestrator.id);
    if let Some((number, progress)) = open.iter().next().filter(|_| open.len() == 1) {
        let chip = |step: u32| match step < current(progress) {
            true => Chip::solid(item(progress, step), Hue::Good),
            false => Chip::dashed(item(progress, step), Hue::Caution),
        };
        let step = item(progress, current(progress));
        let note = if progress.undoing { tr!("undoing {step}") } else { tr!("awaits {}", step) };
        let steps = CardLine::Chips(String::new(), (0..=current(progress)).map(chip).collect());
        return card.headline(trip(*number)).note(note, Hue::Caution).line(steps);
    }
    let ended = scope.events().rev().find_map(|(.., event)| match *event {
        Event::Saga(SagaEvent::Ended { saga, whole }) => Some((saga.number, whole)),
        _ => None,
    });
    if let Some((number, completed)) = ended.filter(|_| open.is_empty()) {
        let (note, hue) = if completed { (tr!("completed"), Hue::Good) } else { (tr!("canceled"), Hue::Caution) };
        return card.headline(trip(number)).note(note, hue);
    }
    for (number, progress) in open.iter().take(MAX_LINES) {
        let waiting = tr!("awaits {}", item(progress, current(progress)));
        card = card.line(CardLine::Item(Chip::dashed(trip(*number), Hue::Caution), waiting));
    }
    card.headline(tr!("{} trips open", open.len()))
}

fn cards(scope: &Scope) -> Vec<Card> {
    let services = scope.all::<SagaService>();
    let ids: Vec<NodeId> = services.iter().map(|service| service.id).collect();
    let mut cards: Vec<Card> = services.iter().map(|service| service_card(scope, service)).collect();
    cards
        .extend(scope.all::<SagaCoordinator>().iter().map(|orchestrator| orchestrator_card(scope, orchestrator, &ids)));
    cards
}

fn message(scope: &Scope, [from, to]: [NodeId; 2], message: &Message) -> Option<String> {
    let Message::Saga(message) = message else { return None };
    Some(match message {
        Saga::Do(saga) => tr!("{}: {}", trip(saga.number), words(scope, to).request),
        Saga::Undo(saga) => tr!("{}: {}", trip(saga.number), words(scope, to).undo),
        Saga::Done(_) => tr!("{}", words(scope, from).done),
        Saga::Declined(_) => tr!("{}", words(scope, from).declined),
        Saga::Undone(_) => tr!("{}", words(scope, from).undone),
        Saga::Final(_) => tr!("not refundable"),
    })
}

fn event(scope: &Scope, id: NodeId, event: &Event) -> Option<String> {
    let Event::Saga(event) = event else { return None };
    let (node, words) = (scope.name(id), words(scope, id));
    let transaction = |text: &str, change: i64| tr!("{node}: {text}, {}", dollars(change));
    Some(match *event {
        SagaEvent::Began { .. } => return None,
        SagaEvent::Did { change, .. } => transaction(words.done, change),
        SagaEvent::Undid { change, .. } => transaction(words.undone, change),
        SagaEvent::Declined { .. } => tr!("{node}: {}", words.declined),
        SagaEvent::Ended { saga, whole: true } => tr!("{node} completes {}", trip(saga.number)),
        SagaEvent::Ended { saga, whole: false } => tr!("{node} gives up {}", trip(saga.number)),
    })
}
