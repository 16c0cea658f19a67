//! The replicas as counters of likes, and as shopping carts.

use crate::model::state::{Card, CardLine, Chip, Fill, Hue, Instance, Scope, Subject};
use crate::model::{Event, Icon, Message, RecordKind};
use crate::sim::NodeId;

use super::protocol::{Message as Crdt, State, count};
use super::replica::CrdtReplica;

pub(super) const SUBJECTS: &[Subject] = &[
    Subject {
        id: "likes",
        cards: |scope| scope.all().iter().map(|replica| likes_card(scope, replica)).collect(),
        message: |_, _, message| Some(likes(state_in(message)?)),
        event: |scope, id, event| {
            recounted(scope, id, event).map(|state| tr!("{} now shows {}", scope.name(id), likes(state)))
        },
    },
    Subject {
        id: "like-entries",
        cards: |scope| scope.all().iter().map(|replica| entries_card(scope, replica)).collect(),
        message: |scope, _, message| Some(entries(scope, state_in(message)?)),
        event: |scope, id, event| {
            recounted(scope, id, event)
                .map(|state| tr!("{} merges: {} = {}", scope.name(id), entries(scope, state), likes(state)))
        },
    },
    Subject {
        id: "cart",
        cards: |scope| scope.all().iter().map(|replica| cart_card(scope, replica)).collect(),
        message: |scope, _, message| Some(tr!("cart: {}", cart(scope, state_in(message)?))),
        event: |scope, id, event| {
            merged(scope, id, event).map(|state| tr!("{} merges, and has {}", scope.name(id), cart(scope, state)))
        },
    },
];

/// The names of a set's elements, which repeat.
const ITEMS: [&str; 6] = ["milk", "bread", "eggs", "tea", "rice", "jam"];
/// The number of replicas whose entries are shown.
const MAX_ENTRIES: usize = 4;

fn state_in(message: &Message) -> Option<&State> {
    let Message::Crdt(Crdt::Merge(state)) = message else { return None };
    Some(state)
}

/// Returns a replica's state if the event reports the merge of another's, and not an update of its own or its start.
fn merged<'a>(scope: &Scope<'a>, id: NodeId, event: &Event) -> Option<&'a State> {
    let Event::Merged { .. } = event else { return None };
    let mut latest = scope.records(crate::sim::Micros::ZERO).filter(|record| record.node == id);
    let is_local =
        latest.any(|record| matches!(record.what, RecordKind::Fact(Event::Updated { .. }) | RecordKind::Booted));
    scope.get::<CrdtReplica>(id).filter(|_| !is_local).map(|replica| &*replica.disk.state)
}

/// Like [`merged`], if the merge has changed the replica's count.
fn recounted<'a>(scope: &Scope<'a>, id: NodeId, event: &Event) -> Option<&'a State> {
    let state = merged(scope, id, event)?;
    let previous = scope.events().rev().find_map(|(at, node, event)| match event {
        Event::Merged { shown, .. } if node == id && at < scope.now() => Some(shown.counter),
        _ => None,
    });
    (previous != Some(state.counter.value())).then_some(state)
}

fn likes(state: &State) -> String {
    tr_count!(state.counter.value(), "{} like", "{} likes")
}

fn entries(scope: &Scope, state: &State) -> String {
    let owners = scope.all::<CrdtReplica>();
    owners
        .iter()
        .take(MAX_ENTRIES)
        .map(|owner| count(&state.counter.0, owner.id).to_string())
        .collect::<Vec<_>>()
        .join(" + ")
}

fn likes_card(scope: &Scope, replica: &Instance<CrdtReplica>) -> Card {
    let state = &replica.disk.state;
    let is_current =
        scope.all::<CrdtReplica>().iter().all(|other| other.disk.state.counter.value() == state.counter.value());
    let (note, hue) = if is_current { (tr!("same as the others"), Hue::Plain) } else { (tr!("differs"), Hue::Caution) };
    Card::new(replica.id).picture(Icon::Heart).headline(likes(state)).note(note, hue)
}

fn entries_card(scope: &Scope, replica: &Instance<CrdtReplica>) -> Card {
    let line = |(index, owner): (usize, &Instance<CrdtReplica>)| {
        let entry = count(&replica.disk.state.counter.0, owner.id);
        let fill = if entry < count(&owner.disk.state.counter.0, owner.id) { Fill::Dashed } else { Fill::Solid };
        CardLine::Chips(tr!("at {}", scope.name(owner.id)), vec![Chip::new(entry, Hue::nth(index), fill)])
    };
    let lines = scope.all().iter().take(MAX_ENTRIES).enumerate().map(line).collect();
    Card { lines, ..Card::new(replica.id).picture(Icon::Heart).headline(likes(&replica.disk.state)) }
}

fn item(element: u64) -> String {
    tr!("{}", ITEMS[element as usize % ITEMS.len()])
}

/// Names a tag by a letter for its replica and the number of its update there.
fn tag(scope: &Scope, owner: NodeId, number: u64) -> String {
    let seat = scope.world.node(owner).map_or(0, |node| node.seat % 26);
    format!("#{}{number}", char::from(b'a' + seat as u8))
}

fn cart(scope: &Scope, state: &State) -> String {
    let items: Vec<String> = state
        .set
        .tags()
        .map(|(element, owner, number)| format!("{} {}", item(element), tag(scope, owner, number)))
        .collect();
    match items.len() {
        0 => tr!("empty"),
        1 | 2 => items.join(", "),
        count => tr!("{count} items"),
    }
}

fn cart_card(scope: &Scope, replica: &Instance<CrdtReplica>) -> Card {
    let state = &replica.disk.state;
    let line = |(element, owner, number)| {
        CardLine::Item(Chip::solid(item(element), Hue::Series(3)), tag(scope, owner, number))
    };
    let mut card = Card { lines: state.set.tags().map(line).collect(), ..Card::new(replica.id) };
    // The replica's own latest add or remove explains its cart.
    let updates = scope.events().rev().filter_map(|(_, node, event)| match event {
        Event::Updated { update, .. } if node == replica.id => Some(*update),
        _ => None,
    });
    let latest = updates.into_iter().find_map(|update| match update {
        super::protocol::Update::Insert(element) => Some(tr!("user added {}", item(element))),
        super::protocol::Update::Remove(element) => Some(tr!("user removed {}", item(element))),
        _ => None,
    });
    if card.lines.is_empty() {
        card = card.line(CardLine::Item(Chip::dashed(tr!("empty"), Hue::Plain), String::new()));
    }
    card.picture(Icon::User).headline(tr!("Cart")).note(latest.unwrap_or_default(), Hue::Plain)
}
