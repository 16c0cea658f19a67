//! The subject of the partitioned log lesson: the records and saved positions, their owners, and the ledger's entries.

use crate::model::state::{Card, CardLine, Chip, Hue, Instance, Picture, Scope, Subject, owner_hue};
use crate::model::{Event, Icon, Message};
use crate::sim::{ItemId, NodeId};
use crate::systems::queue::Ledger;
use crate::systems::queue::protocol::Message as QueueMessage;

use super::broker::LogBroker;
use super::consumer::LogConsumer;
use super::protocol::{LogEvent, Message as LogMessage};
use super::state::{partition_name, view};

pub(super) const SUBJECTS: &[Subject] = &[Subject { id: "log-records", cards, message, event }];

/// With more partitions than this, a broker's card shows them in their owners' colors, without records.
const MAX_LISTED_PARTITIONS: u32 = 2;
/// The number of a partition's latest entries that a ledger's card shows, besides the skipped and repeated ones.
const RECENT_ENTRIES: u64 = 2;
const CHIPS_PER_LINE: usize = 3;
const CONSUMER_PICTURE: Picture = Picture { icon: Icon::Cog, size: 0.7, turn: 0.0 };

fn is_partitioned(scope: &Scope) -> bool {
    scope.authority::<LogBroker>().is_some_and(|broker| broker.config.partitions > 1)
}

/// Returns `#7`, or `P1 #7` if the log has several partitions.
fn record_name(scope: &Scope, partition: u32, offset: u64) -> String {
    match is_partitioned(scope) {
        true => format!("{} #{offset}", partition_name(partition)),
        false => format!("#{offset}"),
    }
}

fn item_name(scope: &Scope, item: ItemId) -> Option<String> {
    let brokers = scope.all::<LogBroker>();
    brokers.iter().flat_map(|broker| broker.disk.partitions.iter()).find_map(|(partition, log)| {
        Some(record_name(scope, *partition, log.items().find(|(_, other)| *other == item)?.0))
    })
}

fn cards(scope: &Scope) -> Vec<Card> {
    let (brokers, consumers) = (scope.all::<LogBroker>(), scope.all::<LogConsumer>());
    let mut cards: Vec<Card> = brokers.iter().map(|broker| broker_card(scope, broker, &brokers, &consumers)).collect();
    for consumer in &consumers {
        let card = Card::new(consumer.id).picture(CONSUMER_PICTURE);
        cards.push(match consumer.state.map(|state| &state.protocol) {
            None => card,
            Some(state) if state.generation.is_none() => card.note(tr!("joining"), Hue::Caution),
            Some(state) if state.places.is_empty() => {
                card.headline(tr!("idle")).note(tr!("no partition"), Hue::Caution)
            }
            Some(state) => {
                let chip = |partition: &u32| Chip::solid(partition_name(*partition), owner_hue(consumer.node));
                let mut card = card;
                let owned = || CardLine::Chips(tr!("owns"), state.places.keys().map(chip).collect());
                card.lines.extend(is_partitioned(scope).then(owned));
                match state.current_record() {
                    Some((partition, offset, _)) => {
                        card.headline(record_name(scope, partition, offset)).note(tr!("in progress"), Hue::Plain)
                    }
                    None => card.note(tr!("waiting"), Hue::Plain),
                }
            }
        });
    }
    cards.extend(scope.all::<Ledger>().iter().map(|ledger| ledger_card(scope, ledger, &brokers)));
    cards
}

fn broker_card(
    scope: &Scope,
    broker: &Instance<LogBroker>,
    brokers: &[Instance<LogBroker>],
    consumers: &[Instance<LogConsumer>],
) -> Card {
    let mut card = Card { hides_star: brokers.len() == 1, ..Card::new(broker.id).picture(Icon::Rows3) };
    let mut waiting = 0;
    let count = broker.config.partitions;
    let mut partitions: Vec<Chip> = Vec::new();
    for partition in (0..count).filter(|partition| broker.disk.partitions.contains_key(partition)) {
        let Some(view) = view(scope, brokers, consumers, partition) else { continue };
        waiting += view.lag;
        let label = view.row.label;
        if count == 1 {
            card = card.headline(tr!("position {}", view.committed));
            card.lines.push(CardLine::Chips(String::new(), view.before_position));
            card.lines.push(CardLine::Chips(String::new(), view.from_position));
        } else if count <= MAX_LISTED_PARTITIONS {
            let mut records = view.before_position;
            records.extend(view.from_position.into_iter().take(1));
            card.lines.push(CardLine::Chips(label.text, records));
        } else {
            partitions.push(Chip::solid(label.text, label.hue));
        }
    }
    for chips in partitions.chunks(CHIPS_PER_LINE) {
        card.lines.push(CardLine::Chips(String::new(), chips.to_vec()));
    }
    if !partitions.is_empty() {
        card.lines.push(CardLine::Slots(waiting as usize));
    }
    if broker.state.is_some_and(|state| state.coordinator.is_rebalancing()) {
        return card.note(tr!("rebalancing"), Hue::Caution);
    }
    card.note(tr!("{waiting} waiting"), Hue::Plain)
}

fn ledger_card(scope: &Scope, ledger: &Instance<Ledger>, brokers: &[Instance<LogBroker>]) -> Card {
    let (mut card, mut skipped, mut repeated) = (Card::new(ledger.id).picture(Icon::Landmark), 0, 0);
    for (partition, log) in brokers.iter().flat_map(|broker| broker.disk.partitions.iter()) {
        let counts: Vec<(u64, u32)> = log.items().map(|(offset, item)| (offset, ledger.disk.count(item))).collect();
        let end = counts.iter().rfind(|(_, count)| *count > 0).map_or(0, |(offset, _)| offset + 1);
        let mut chips = Vec::new();
        for (offset, count) in counts.into_iter().filter(|(offset, _)| *offset < end) {
            skipped += u32::from(count == 0);
            repeated += u32::from(count > 1);
            match count {
                0 => chips.push(Chip::dashed(offset, Hue::Bad)),
                1 => chips.extend((offset + RECENT_ENTRIES >= end).then(|| Chip::solid(offset, Hue::Good))),
                _ => chips.push(Chip::solid(format!("{offset} ×{count}"), Hue::Bad)),
            }
        }
        if is_partitioned(scope) {
            card.lines.push(CardLine::Chips(partition_name(*partition), chips));
        } else {
            card.lines.extend(chips.chunks(CHIPS_PER_LINE).map(|chips| CardLine::Chips(String::new(), chips.to_vec())));
        }
    }
    match (skipped, repeated) {
        (0, 0) => card.note(tr!("each once"), Hue::Good),
        (0, _) => card.note(tr!("{} repeated", repeated), Hue::Bad),
        _ => card.note(tr!("{skipped} skipped"), Hue::Bad),
    }
}

fn message(scope: &Scope, _: [NodeId; 2], message: &Message) -> Option<String> {
    let name = |partition: &u32, offset: &u64| record_name(scope, *partition, *offset);
    Some(match message {
        Message::Queue(QueueMessage::Apply { item }) => tr!("enter {}", item_name(scope, *item)?),
        Message::Queue(QueueMessage::Applied { item }) => tr!("{} is entered", item_name(scope, *item)?),
        Message::Log(LogMessage::Fetch { partition, offset, .. }) => tr!("fetch from {}", name(partition, offset)),
        Message::Log(LogMessage::Records { partition, from, entries, .. }) => match entries.len() as u64 {
            0 => return None,
            1 => tr!("record {}", name(partition, from)),
            count => tr!("records {} to #{}", name(partition, from), from + count - 1),
        },
        Message::Log(LogMessage::Commit { partition, offset, .. }) => tr!("save: next is {}", name(partition, offset)),
        Message::Log(LogMessage::Committed { .. }) => tr!("position saved"),
        Message::Log(LogMessage::Assigned { partitions, .. }) => match &partitions[..] {
            [] => tr!("no partition"),
            [(partition, offset)] => tr!("start at {}", name(partition, offset)),
            several => {
                let names: Vec<String> = several.iter().map(|(partition, _)| partition_name(*partition)).collect();
                tr!("you own {}", names.join(" "))
            }
        },
        _ => return None,
    })
}

fn event(scope: &Scope, node: NodeId, event: &Event) -> Option<String> {
    let name = scope.name(node);
    match event {
        Event::Worked { item } if scope.shows(node) => {
            Ledger::entry_sentence(scope, node, *item, &item_name(scope, *item)?)
        }
        Event::Log(LogEvent::Did { partition, offset, .. }) if scope.all::<Ledger>().is_empty() => {
            Some(tr!("{name} processes {}", record_name(scope, *partition, *offset)))
        }
        Event::Log(LogEvent::Formed { members, .. }) => Some(match members[..] {
            [] => return None,
            [only] => tr!("{name} assigns the whole log to {}", scope.name(only)),
            _ => tr!("{name} divides the partitions among {} consumers", members.len()),
        }),
        _ => None,
    }
}
