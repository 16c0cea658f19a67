//! Cards for scaling: a machine's cores, an autoscaler's servers, and the wait for shared state.

use crate::model::state::{Bar, Card, CardLine, Chip, Fill, Hue, Instance, Label, Scope, Subject, ratio};
use crate::sim::Status;

use super::autoscaler::Autoscaler;
use super::machine::MulticoreMachine;
use super::shared_state::SharedState;

pub(super) const SUBJECTS: &[Subject] = &[
    Subject { id: "cores", cards: |scope| scope.all().iter().map(machine_card).collect(), ..Subject::NONE },
    Subject { id: "fleet", cards: fleet, ..Subject::NONE },
];

const CORES_PER_ROW: usize = 4;

fn gauge(label: String, count: usize, total: usize, hue: Hue) -> CardLine {
    CardLine::Gauge(Bar::new(Label::new(label), ratio(count as u64, total as u64).min(1.0), hue, count))
}

fn machine_card(machine: &Instance<MulticoreMachine>) -> Card {
    let cores = machine.config.cores as usize;
    let card = Card::new(machine.id).headline(tr_count!(cores, "{} core", "{} cores"));
    let Some(state) = machine.state else { return card };
    let (busy, waiting) = (state.cores.iter().flatten().count(), state.waiting.len());
    let core = |core| Chip::new("", Hue::Series(0), if core < busy { Fill::Solid } else { Fill::Light });
    let note = if state.resizing { tr!("stopped, queue {waiting}") } else { tr!("queue {waiting}") };
    let card = card.note(note, Hue::Plain.bad_if(state.resizing || waiting > cores));
    let row = |first: usize| CardLine::Chips(String::new(), (first..cores).take(CORES_PER_ROW).map(core).collect());
    Card { lines: (0..cores).step_by(CORES_PER_ROW).map(row).collect(), ..card }
}

fn fleet(scope: &Scope) -> Vec<Card> {
    let autoscalers = scope.all().into_iter().filter_map(|autoscaler| autoscaler_card(scope, &autoscaler));
    let shared_states = scope.all().into_iter().map(|shared| shared_state_card(scope, &shared));
    autoscalers.chain(shared_states).collect()
}

fn autoscaler_card(scope: &Scope, autoscaler: &Instance<Autoscaler>) -> Option<Card> {
    let card = Card::new(autoscaler.id);
    let Some(state) = autoscaler.state else { return Some(card) };
    let members = scope.world.members(state.template? as usize);
    let nodes = || members.iter().filter_map(|id| scope.world.node(*id));
    let is_cold = |node: &&crate::model::Node| {
        let machine = node.component::<MulticoreMachine>().and_then(|(machine, ..)| machine);
        node.status == Status::Starting || machine.is_some_and(|machine| !machine.warm)
    };
    let starting = nodes().filter(is_cold).count();
    let running = nodes().filter(|node| node.status == Status::Up && !is_cold(node)).count();
    let most = autoscaler.config.most as usize;
    let card = card.note(tr!("{} unfinished", state.in_flight), Hue::Plain);
    let card = card.line(gauge(tr!("running"), running, most, Hue::Good));
    Some(card.line(gauge(tr!("starting"), starting, most, Hue::Caution)))
}

fn shared_state_card(scope: &Scope, shared: &Instance<SharedState>) -> Card {
    let mut machines = scope.all::<MulticoreMachine>();
    machines.retain(|machine| machine.node.links.iter().any(|link| link.to == shared.id));
    let is_blocked = |machine: &&MulticoreMachine| machine.cores.iter().flatten().any(|core| core.change.is_some());
    let blocked = machines.iter().filter_map(|machine| machine.state).filter(is_blocked).count();
    let total = machines.len();
    let hue = Hue::Caution.bad_if(2 * blocked > total);
    let bar = Bar::new(Label::default(), ratio(blocked as u64, total as u64), hue, tr!("{blocked} of {total}"));
    Card::new(shared.id).note(tr!("machines waiting"), Hue::Plain).line(CardLine::Gauge(bar))
}
