//! The subject of the message queue lesson: where each message is, and how often it has taken effect.

use crate::common::request::Message as Request;
use crate::model::state::{
    Bar, Card, CardLine, Chip, Hue, Instance, LOG_WINDOW_DURATION, Label, Picture, Scope, Subject, ratio,
};
use crate::model::{Event, Icon, Message, RecordKind};
use crate::sim::{ItemId, NodeId, fixed};

use super::broker::Queue;
use super::consumer::Consumer;
use super::ledger::Ledger;
use super::protocol::{Message as QueueMessage, number};
use super::state::unfinished;

pub(super) const SUBJECTS: &[Subject] = &[
    Subject { id: "queued-messages", cards: listed_messages, message, event },
    Subject { id: "message-totals", cards: totals, message, event },
];

/// The number of messages that a card lists.
const MAX_CHIPS: usize = 9;
/// With more consumers than this, the cards are too low for pictures.
const MAX_PICTURED_CONSUMERS: usize = 2;
const CONSUMER_PICTURE: Picture = Picture { icon: Icon::Cog, size: 0.7, turn: 0.0 };

fn name(item: ItemId) -> String {
    format!("#{}", number(item))
}

fn lines(chips: &[Chip]) -> impl Iterator<Item = CardLine> {
    chips.chunks(3).map(|chips| CardLine::Chips(String::new(), chips.to_vec()))
}

fn listed_messages(scope: &Scope) -> Vec<Card> {
    let mut cards = cards(scope);
    if scope.all::<Consumer>().len() > MAX_PICTURED_CONSUMERS {
        for card in &mut cards {
            card.picture = None;
        }
    }
    cards
}

/// Leaves out the lists of messages, so that many cards fit on a phone.
fn totals(scope: &Scope) -> Vec<Card> {
    let mut cards = cards(scope);
    for card in &mut cards {
        card.lines.clear();
        if let Some(queue) = scope.get::<Queue>(card.node)
            && !queue.disk.dead_letters.is_empty()
        {
            card.note = tr!("{} set aside", queue.disk.dead_letters.len());
            card.hue = Hue::Caution;
        }
    }
    cards
}

fn cards(scope: &Scope) -> Vec<Card> {
    let queues = scope.all::<Queue>();
    let mut cards: Vec<Card> = queues.iter().map(|queue| queue_card(scope, queue)).collect();
    for consumer in scope.all::<Consumer>() {
        let card = Card::new(consumer.id).picture(CONSUMER_PICTURE);
        let mut card = match queues.iter().flat_map(|queue| unfinished(&consumer, queue.id)).next() {
            Some(item) => card.headline(name(item)).note(tr!("in progress"), Hue::Plain),
            None if consumer.state.is_some() => card.note(tr!("idle"), Hue::Plain),
            None => card,
        };
        let failed = consumer.state.map_or(0, |state| state.failed);
        if failed > 0 {
            card.lines.push(CardLine::Item(Chip::light(tr!("failed"), Hue::Bad), format!("×{failed}")));
        }
        cards.push(card);
    }
    for ledger in scope.all::<Ledger>() {
        let counts = &ledger.disk.counts;
        let chip = |(item, count): (&ItemId, &u32)| match count {
            1 => Chip::solid(name(*item), Hue::Good),
            _ => Chip::solid(format!("{} ×{count}", name(*item)), Hue::Bad),
        };
        let chips: Vec<Chip> = counts.iter().skip(counts.len().saturating_sub(MAX_CHIPS)).map(chip).collect();
        let headline = tr_count!(ledger.disk.total.0, "{} entry", "{} entries");
        let mut card = Card::new(ledger.id).picture(Icon::Landmark).headline(headline);
        if let Some(item) = ledger.disk.repeated.0.keys().next() {
            card = card.note(tr!("{} repeated", name(*item)), Hue::Bad);
        } else if let Some(ignored @ 1..) = ledger.state.map(|state| state.duplicates) {
            card = card.note(tr!("{ignored} ignored"), Hue::Good);
        }
        card.lines.extend(lines(&chips));
        cards.push(card);
    }
    cards
}

fn queue_card(scope: &Scope, queue: &Instance<Queue>) -> Card {
    let card = Card::new(queue.id).picture(Icon::Inbox);
    let Some(broker) = queue.state.map(|state| &state.broker) else { return card };
    let deliveries = |item: &ItemId| queue.disk.messages.get(item).copied().unwrap_or(0);
    let mut card = card.headline(match (broker.visible.len(), broker.in_flight.len()) {
        (0, 0) => tr!("empty"),
        (0, hidden) => tr!("{hidden} hidden"),
        (waiting, _) => tr!("{waiting} waiting"),
    });
    let chip = |(item, _): &(ItemId, _)| {
        Chip::light(name(*item), if deliveries(item) > 0 { Hue::Caution } else { Hue::Series(0) })
    };
    let waiting: Vec<Chip> = broker.visible.iter().take(MAX_CHIPS).map(chip).collect();
    card.lines.extend(lines(&waiting));
    let dead: Vec<Chip> = queue.disk.dead_letters.keys().map(|item| Chip::solid(name(*item), Hue::Bad)).collect();
    match &dead[..] {
        [] => {}
        [only] => card.lines.push(CardLine::Item(only.clone(), tr!("set aside"))),
        _ => card.lines.push(CardLine::Chips(tr!("set aside"), dead)),
    }
    for item in broker.in_flight.keys() {
        let delivered = scope.records(LOG_WINDOW_DURATION).rev().find(|record| match &record.what {
            RecordKind::Sent { message: Message::Queue(QueueMessage::Deliver { item: sent, .. }), .. } => sent == item,
            _ => false,
        });
        let label = name(*item);
        let timeout = queue.config.visibility.0;
        card.lines.push(match delivered.map(|record| timeout.saturating_sub(scope.now().since(record.at).0)) {
            Some(left) => {
                let hue = if deliveries(item) > 1 { Hue::Caution } else { Hue::Series(0) };
                let text = tr!("{} s left", fixed(left as f64 / 1e6, 0));
                CardLine::Gauge(Bar::new(Label::new(label), ratio(left, timeout), hue, text))
            }
            None => CardLine::Item(Chip::dashed(label, Hue::Series(0)), String::new()),
        });
    }
    card
}

fn message(_: &Scope, _: [NodeId; 2], message: &Message) -> Option<String> {
    Some(match message {
        Message::Request(Request::Request { about, .. }) => tr!("store {}", name(about.key)),
        Message::Request(Request::Response { .. }) => tr!("confirmed"),
        Message::Queue(QueueMessage::Deliver { item, receives: receives @ 2.. }) => {
            tr!("{}, delivery {receives}", name(*item))
        }
        Message::Queue(QueueMessage::Delete { item }) => tr!("{} is done", name(*item)),
        Message::Queue(QueueMessage::Apply { item }) => tr!("enter {}", name(*item)),
        Message::Queue(QueueMessage::Applied { item }) => tr!("{} is entered", name(*item)),
        _ => return None,
    })
}

fn event(scope: &Scope, node: NodeId, event: &Event) -> Option<String> {
    match event {
        Event::Enqueued { item } => Some(tr!("{} stores and confirms {}", scope.name(node), name(*item))),
        Event::Worked { item } => Ledger::entry_sentence(scope, node, *item, &name(*item)),
        _ => None,
    }
}

impl Ledger {
    /// Describes a ledger's latest entry of a message, which is called `name`.
    pub(in crate::systems) fn entry_sentence(scope: &Scope, id: NodeId, item: ItemId, name: &str) -> Option<String> {
        Some(match scope.get::<Ledger>(id)?.disk.count(item) {
            0 | 1 => tr!("{} enters {name}", scope.name(id)),
            _ => tr!("{} enters {name} again", scope.name(id)),
        })
    }
}
