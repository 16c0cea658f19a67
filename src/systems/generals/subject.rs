//! The subject of the generals' lesson: the orders that each general holds in the latest battle, and its decision.

use crate::model::state::{Card, CardLine, Chip, Hue, Instance, LOG_WINDOW_DURATION, Scope, Subject};
use crate::model::{Event, Message, RecordKind};
use crate::sim::{NodeId, Time};

use super::general::General;
use super::protocol::{GeneralsEvent, Order, RETREAT, order_name};
use super::state::hue;

pub(super) const SUBJECTS: &[Subject] = &[Subject { id: "generals-orders", cards, message, event }];

/// With more generals, a card leaves out the orders of each.
const MAX_LISTED_GENERALS: usize = 4;

/// The start of a battle.
struct Command {
    at: Time,
    commander: NodeId,
    battle: u64,
    order: Order,
    loyal: bool,
}

fn latest_command(scope: &Scope) -> Option<Command> {
    scope.events().rev().find_map(|(at, commander, event)| match *event {
        Event::General(GeneralsEvent::Ordered { battle, order, loyal }) => {
            Some(Command { at, commander, battle, order, loyal })
        }
        _ => None,
    })
}

/// Returns the order that a lieutenant received in time from the commander, or as `sender` relayed it.
fn received(scope: &Scope, command: &Command, lieutenant: NodeId, sender: NodeId) -> Option<Order> {
    let round = scope.get::<General>(lieutenant)?.config.round;
    scope.records(LOG_WINDOW_DURATION).rev().find_map(|record| {
        let RecordKind::Arrived { from, message: Message::General(message), .. } = &record.what else { return None };
        let hops = message.path.len() as u64;
        let counts = message.battle == command.battle && hops <= 2 && record.at.since(command.at).0 <= round.0 * hops;
        (counts && record.node == lieutenant && *from == sender).then_some(message.order)
    })
}

fn word(order: Order) -> String {
    tr!("{}", order_name(order))
}

fn cards(scope: &Scope) -> Vec<Card> {
    let (generals, command) = (scope.all::<General>(), latest_command(scope));
    let card = |general: &Instance<General>| {
        let (Some(state), Some(command)) = (general.state, &command) else { return Card::new(general.id) };
        let (is_traitor, is_commander) = (state.is_traitor(general.config), general.id == command.commander);
        let decision = state.decisions.last().filter(|(battle, _)| *battle == command.battle).map(|(_, order)| *order);
        let headline = match decision {
            _ if is_commander && !command.loyal => tr!("commander"),
            _ if is_commander => tr!("orders: {}", order_name(command.order)),
            Some(RETREAT) => tr!("retreats"),
            Some(_) => tr!("attacks"),
            None => tr!("undecided"),
        };
        let (note, color) = if is_traitor { (tr!("traitor"), Hue::Bad) } else { (tr!("loyal"), Hue::Plain) };
        let item = |sender: &Instance<General>| {
            let chip = match received(scope, command, general.id, sender.id) {
                Some(order) => Chip::light(word(order), hue(order)),
                None if decision.is_some() => Chip::dashed(tr!("none: retreat"), Hue::Bad),
                None => Chip::dashed("…", Hue::Plain),
            };
            CardLine::Item(chip, tr!("from {}", scope.name_suffix(sender.id)))
        };
        let has_relays = general.config.m > 0 && generals.len() <= MAX_LISTED_GENERALS;
        let is_listed = |sender: &&Instance<General>| {
            !is_commander && sender.id != general.id && (has_relays || sender.id == command.commander)
        };
        let lines = generals.iter().filter(is_listed).map(item).collect();
        Card { lines, ..Card::new(general.id).headline(headline).note(note, color) }
    };
    generals.iter().map(card).collect()
}

fn message(scope: &Scope, [from, _]: [NodeId; 2], message: &Message) -> Option<String> {
    let Message::General(message) = message else { return None };
    let truth = received(scope, &latest_command(scope)?, from, *message.path.first()?).unwrap_or(RETREAT);
    (message.path.len() == 2 && message.order != truth).then(|| tr!("lie: {}", order_name(message.order)))
}

fn event(scope: &Scope, id: NodeId, event: &Event) -> Option<String> {
    let (Event::General(event), name) = (event, scope.name(id)) else { return None };
    let command = latest_command(scope)?;
    Some(match *event {
        GeneralsEvent::Ordered { loyal: false, .. } | GeneralsEvent::Obeyed { loyal: false, .. } => return None,
        GeneralsEvent::Ordered { order, .. } => tr!("{name} orders: {}", order_name(order)),
        GeneralsEvent::Obeyed { order, .. } if command.loyal && order != command.order => {
            tr!("{name} decides to {}, against the order", order_name(order))
        }
        GeneralsEvent::Obeyed { order, .. } => tr!("{name} decides to {}", order_name(order)),
    })
}
