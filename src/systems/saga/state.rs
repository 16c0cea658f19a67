//! The state view of sagas: the steps and compensations of the most recent sagas.

use crate::model::Node;
use crate::model::state::{Badge, Chip, Grid, Hue, Instance, Label, Panel, PanelPriority, Row, Scope, StateView};
use crate::sim::{SortedMap, Time};

use super::coordinator::{SAGAS_PER_INCARNATION, SagaCoordinator};
use super::protocol::{SagaId, StepOutcome};
use super::service::SagaService;

pub(super) const VIEW: StateView = StateView {
    panels,
    badge,
    subjects: super::subject::SUBJECTS,
    default_subject: Some("trip"),
    health: &super::health::HEALTH,
    ..StateView::NONE
};

const DISPLAYED_SAGAS: usize = 6;

fn panels(scope: &Scope) -> Vec<Panel> {
    let (coordinators, services) = (scope.all::<SagaCoordinator>(), scope.all::<SagaService>());
    let Some(coordinator) = scope.focus(&coordinators, |_| true) else { return Vec::new() };
    let open = coordinator.state.map_or(&coordinator.disk.open, |state| state.coordinator.open());
    let known =
        services.iter().flat_map(|service| service.disk.came.keys()).filter(|saga| saga.coordinator == coordinator.id);
    let numbers: SortedMap<u64, ()> =
        known.map(|saga| saga.number).chain(open.keys().copied()).map(|number| (number, ())).collect();
    let row = |number: &u64| {
        let saga = SagaId { number: *number, coordinator: coordinator.id };
        let steps: Vec<Option<StepOutcome>> =
            services.iter().map(|service| service.disk.came.get(&saga).copied()).collect();
        let (note, hue) = match open.get(number) {
            Some(progress) if progress.undoing => ("compensating", Hue::Caution),
            Some(_) => ("running", Hue::Series(0)),
            None if steps.iter().all(|step| *step == Some(StepOutcome::Done)) => ("completed", Hue::Good),
            None if steps.contains(&Some(StepOutcome::Done)) => ("half done", Hue::Bad),
            None => ("rolled back", Hue::Plain),
        };
        let cell = |(step, service): (&Option<StepOutcome>, &Instance<SagaService>)| match step {
            Some(StepOutcome::Done) => Some(Chip::solid("done", Hue::Good)),
            Some(StepOutcome::Declined) => Some(Chip::solid("declined", Hue::Bad)),
            Some(StepOutcome::Undone) => Some(Chip::light("compensated", Hue::Caution).with_short_text("undone")),
            None if !open.contains_key(number) => None,
            None if scope.label(service.id).down => Some(scope.outage_chip(service.id)),
            None => Some(Chip::dashed("pending", Hue::Plain)),
        };
        let number = number % SAGAS_PER_INCARNATION;
        Row::new(Label::new(tr!("saga {number}")).note(note, hue), steps.iter().zip(&services).map(cell))
    };
    let rows = numbers.keys().skip(numbers.len().saturating_sub(DISPLAYED_SAGAS)).map(row);
    let mut rows: Vec<Row> = rows.collect();
    if rows.is_empty() {
        rows.push(Row::new(scope.label(coordinator.id), [None]));
    }
    let grid = Grid::table(services.iter().map(|service| scope.name(service.id)), rows);
    vec![Panel::new(
        "sagas",
        PanelPriority::Main,
        "Sagas",
        "If a step is declined, the earlier steps are compensated",
        grid,
    )]
}

fn badge(node: &Node, _: Time) -> Option<Badge> {
    let balance = node.component::<SagaService>()?.2.balance;
    Some(Badge::default().numeric_caption(tr!("balance {}", balance), balance))
}
