//! The subject of the generals' lesson: the orders that each general holds in the latest battle, and its decision.

use crate::model::state::{Card, CardLine, Chip, Hue, Instance, LOG_WINDOW_DURATION, Scope, Subject};
use crate::model::{Event, Icon, Message, RecordKind};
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
    let generals = scope.all::<General>();
    let command = latest_command(scope);
    let mut cards = Vec::new();
    for general in &generals {
        cards.push(match &command {
            Some(command) => general_card(scope, general, &generals, command),
            None => Card::new(general.id).picture(Icon::User),
        });
    }
    cards
}

fn general_card(scope: &Scope, general: &Instance<General>, generals: &[Instance<General>], command: &Command) -> Card {
    let card = Card::new(general.id).picture(Icon::User);
    let Some(state) = general.state else { return card };
    let is_traitor = state.is_traitor(general.config);
    if general.id == command.commander {
        if is_traitor {
            return card.picture(Icon::Skull).headline(tr!("traitor")).note(tr!("commander"), Hue::Bad);
        }
        return card.headline(format!("“{}”", word(command.order))).note(tr!("commander"), Hue::Plain);
    }
    let decision = state.decisions.last().filter(|(battle, _)| *battle == command.battle).map(|(_, order)| *order);
    let mut card = match decision {
        _ if is_traitor => card.picture(Icon::Skull).headline(tr!("traitor")),
        Some(RETREAT) => card.picture(Icon::RotateCcw).headline(tr!("retreats")),
        Some(_) => card.picture(Icon::Swords).headline(tr!("attacks")),
        None => card.headline(tr!("undecided")),
    };
    if generals.len() > MAX_LISTED_GENERALS {
        return card;
    }
    // Each line is a tally: an order, and the generals from whom it came.
    for order in [!RETREAT, RETREAT] {
        let mut senders = Vec::new();
        for sender in generals {
            if sender.id == general.id || general.config.m == 0 && sender.id != command.commander {
                continue;
            }
            let name = scope.name_suffix(sender.id);
            let chip = match received(scope, command, general.id, sender.id) {
                Some(heard) if heard == order => Chip::light(name, hue(order)),
                None if decision.is_some() && order == RETREAT => Chip::dashed(name, Hue::Bad),
                _ => continue,
            };
            senders.push(chip.with_short_text(name.chars().next().unwrap_or_default()));
        }
        card.lines.push(CardLine::Chips(word(order), senders));
    }
    card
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
