//! The chat's safety properties: no acknowledged message is lost, no client displays a message twice, and all clients
//! see the same order.

use std::rc::Rc;

use crate::common::history::{AUTHORS, Seen};
use crate::common::post::{Text, author, count};
use crate::model::{Check, CheckKind, Doubt, Fact, Limit, Record, Violation, What, World};
use crate::sim::{Blocks, Item, Micros, NodeId, RecordId, Scale, Table, Time, Why, clock};

/// Maximum number of acknowledged but unstored messages to track. Beyond it, the verdict is inconclusive.
pub const AT_RISK: usize = 1024;
/// Bounds the search after a copy may have been destroyed: it covers this many recently stored messages, within this
/// many positions of the end of their conversation. Smaller than the history's retention, so that an expired message
/// does not count as lost.
pub const STORED: usize = 256;
/// Number of recent positions per conversation that are compared between readers.
pub const PLACES: usize = 512;
/// Maximum number of losses reported per event.
pub const TOLD: usize = 32;

/// A message whose author received an acknowledgment.
#[derive(Clone, Debug)]
struct Accepted {
    item: Item,
    conversation: u32,
    text: Text,
    by: NodeId,
    at: Time,
    record: RecordId,
    /// Sequence number in the conversation, or 0 until the message is stored.
    place: u64,
    /// Where a copy was last found.
    seen_at: Option<NodeId>,
}

/// A reader's position in a conversation.
#[derive(Clone, Debug)]
struct Reader {
    conversation: u32,
    place: u64,
    record: RecordId,
}

/// The message first displayed at each recent position of a conversation.
#[derive(Clone, Debug, Default)]
struct Places {
    /// Sequence number of the first entry of `shown`.
    first: u64,
    shown: Blocks<(Item, RecordId)>,
}

/// Checks that no message is lost, duplicated or reordered.
#[derive(Clone, Debug, Default)]
pub struct Chat {
    /// Acknowledged but not stored: searched for after every event.
    at_risk: Vec<Accepted>,
    /// Acknowledged and stored: searched for only when a copy may have been destroyed.
    stored: Blocks<Accepted>,
    /// Messages stored before their author received the acknowledgment, with their sequence numbers.
    stored_first: Vec<(Item, u64)>,
    /// Every message ever stored, by author. An acknowledgment can arrive after the message has expired.
    ever: Table<NodeId, Seen>,
    /// The last sequence number of each conversation.
    last_place: Table<u32, u64>,
    readers: Table<NodeId, Reader>,
    places: Table<u32, Places>,
    /// Whether an event may have destroyed stored copies since the last search.
    needs_search: bool,
    limit: Limit,
}

/// The record blamed for any copies that are missing after it.
#[derive(Clone, Copy, Debug)]
struct Culprit {
    at: Time,
    record: RecordId,
    node: NodeId,
    by: By,
}

/// How a copy may have been destroyed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum By {
    Crash {
        disk_lost: bool,
    },
    Removal,
    Loss {
        to: NodeId,
        why: Why,
    },
    Copying {
        from: NodeId,
    },
    /// The component dropped the copy itself.
    Dropped,
}

impl Culprit {
    fn of(record: &Record) -> Culprit {
        let by = match &record.what {
            What::Crashed { disk_lost } => By::Crash { disk_lost: *disk_lost },
            What::Removed { .. } => By::Removal,
            What::Lost { to, why, .. } => By::Loss { to: *to, why: *why },
            What::Fact(Fact::Copied { from }) => By::Copying { from: *from },
            _ => By::Dropped,
        };
        Culprit { at: record.at, record: record.id, node: record.node, by }
    }
}

/// The nodes whose state an event may have changed: those with a new record, and the destinations of lost messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Touched {
    Nobody,
    One(NodeId),
    Several,
}

impl Touched {
    fn and(self, node: NodeId) -> Touched {
        match self {
            Touched::Nobody => Touched::One(node),
            Touched::One(other) if other == node => self,
            _ => Touched::Several,
        }
    }
    fn spares(self, node: NodeId) -> bool {
        matches!(self, Touched::One(other) if other != node)
    }
}

impl Chat {
    fn keep_stored(&mut self, accepted: Accepted) {
        self.stored.push(accepted);
        self.stored.keep(STORED);
    }

    /// Returns whether the message was ever stored. Assumes so for authors that no longer fit in the table.
    fn was_stored(&self, item: Item) -> bool {
        match self.ever.get(&author(item)) {
            Some(seen) => seen.contains(count(item)),
            None => self.ever.len() >= AUTHORS,
        }
    }

    fn on_stored(&mut self, item: Item, conversation: u32, place: u64) {
        let last = self.last_place.or_default(conversation);
        *last = place.max(*last);
        if let Some(risk) = self.at_risk.iter().position(|accepted| accepted.item == item) {
            let accepted = self.at_risk.remove(risk);
            self.keep_stored(Accepted { place, ..accepted });
        } else if !self.was_stored(item) {
            if self.stored_first.len() >= STORED {
                self.stored_first.remove(0);
            }
            self.stored_first.push((item, place));
        }
        if self.ever.len() < AUTHORS || self.ever.contains_key(&author(item)) {
            self.ever.or_default(author(item)).insert(count(item));
        }
    }

    fn on_fact(&mut self, record: &Record, fact: &Fact, world: &World, found: &mut Vec<Violation>) {
        match fact {
            Fact::Accepted { item, conversation, text, by } => {
                let accepted = Accepted {
                    item: *item,
                    conversation: *conversation,
                    text: text.clone(),
                    by: *by,
                    at: record.at,
                    record: record.id,
                    place: 0,
                    seen_at: None,
                };
                if let Some(known) = self.stored_first.iter().position(|(stored, _)| stored == item) {
                    let (_, place) = self.stored_first.remove(known);
                    self.keep_stored(Accepted { place, ..accepted });
                } else if !self.was_stored(*item) && !self.limit.reached(self.at_risk.len() >= AT_RISK, record.at) {
                    self.at_risk.push(accepted);
                }
            }
            Fact::Stored { item, conversation, place } => self.on_stored(*item, *conversation, *place),
            Fact::Copied { .. } => self.needs_search = true,
            Fact::Joined { conversation, place } => {
                let known = self.readers.get(&record.node).filter(|reader| reader.conversation == *conversation);
                // Rejoining at an earlier position does not permit displaying a message again.
                if known.is_none_or(|reader| reader.place < *place) {
                    let reader = Reader { conversation: *conversation, place: *place, record: record.id };
                    self.readers.insert(record.node, reader);
                }
            }
            Fact::Shown { item, conversation, place, text } => {
                self.on_shown(record, *item, *conversation, *place, text, world, found);
            }
            // Events of other systems.
            _ => {}
        }
    }

    #[expect(clippy::too_many_arguments, reason = "the fields of one event")]
    fn on_shown(
        &mut self,
        record: &Record,
        item: Item,
        conversation: u32,
        place: u64,
        text: &str,
        world: &World,
        found: &mut Vec<Violation>,
    ) {
        let mut report_violation = |told: String, evidence: Vec<RecordId>| {
            found.push(Violation {
                check: Rc::from(NAME),
                at: record.at,
                record: record.id,
                node: record.node,
                told: Rc::from(told),
                evidence,
            });
        };
        let reader = || world.name(record.node);
        let message = || tr!("“{text}” from {} (conversation {conversation})", world.name(author(item)));
        match self.readers.get_mut(&record.node).filter(|known| known.conversation == conversation) {
            Some(known) => {
                if place <= known.place {
                    report_violation(
                        tr!(
                            "{} displayed {} at sequence number {place} after it had already reached {}",
                            reader(),
                            message(),
                            known.place
                        ),
                        vec![known.record, record.id],
                    );
                } else if place > known.place + 1 {
                    report_violation(
                        tr!(
                            "{} displayed {} at sequence number {place} but skipped {}",
                            reader(),
                            message(),
                            known.place + 1
                        ),
                        vec![known.record, record.id],
                    );
                }
                (known.place, known.record) = (known.place.max(place), record.id);
            }
            None => {
                self.readers.insert(record.node, Reader { conversation, place, record: record.id });
            }
        }
        let places = self.places.or_default(conversation);
        if places.shown.is_empty() {
            places.first = place;
        }
        // Each reader displays positions in order. A reader that joined far ahead restarts the window.
        let next = places.first + places.shown.len() as u64;
        match place.checked_sub(places.first).and_then(|back| places.shown.get(back as usize)) {
            Some((there, shown)) if *there != item => report_violation(
                tr!(
                    "{} displayed {} at sequence number {place}, where other clients displayed a different message \
                     from {}",
                    reader(),
                    message(),
                    world.name(author(*there))
                ),
                vec![*shown, record.id],
            ),
            Some(_) => {}
            None if place == next => {
                places.shown.push((item, record.id));
                places.first += places.shown.len().saturating_sub(PLACES) as u64;
                places.shown.keep(PLACES);
            }
            None if place > next => {
                *places = Places { first: place, shown: Blocks::default() };
                places.shown.push((item, record.id));
            }
            None => {}
        }
    }

    /// Searches for the copies that an event may have destroyed.
    fn search(&mut self, fresh: &[Record], world: &World, found: &mut Vec<Violation>) {
        let (mut touched, mut blamed) = (Touched::Nobody, None::<Culprit>);
        for blow in fresh.iter().map(Culprit::of) {
            touched = touched.and(blow.node);
            if let By::Loss { to, .. } = blow.by {
                touched = touched.and(to);
            }
            // Blame the first record that can destroy copies, or else the last record.
            if blamed.is_none_or(|earlier| earlier.by == By::Dropped) {
                blamed = Some(blow);
            }
        }
        let Some(last) = blamed else { return };
        let mut search = Search { last, touched, world, told: 0 };
        self.at_risk.retain_mut(|accepted| search.finds(accepted, found));
        if std::mem::take(&mut self.needs_search) {
            self.search_stored(&mut search, found);
        }
    }

    /// Searches for all stored messages, and stops tracking those old enough to expire.
    fn search_stored(&mut self, search: &mut Search, found: &mut Vec<Violation>) {
        let late = |accepted: &Accepted| {
            self.last_place.get(&accepted.conversation).is_some_and(|last| accepted.place + STORED as u64 <= *last)
        };
        let mut left = Blocks::default();
        for accepted in self.stored.iter(0).filter(|accepted| !late(accepted)) {
            let mut accepted = accepted.clone();
            if search.finds(&mut accepted, found) {
                left.push(accepted);
            }
        }
        self.stored = left;
    }

    fn lost(accepted: &Accepted, last: &Culprit, world: &World) -> Violation {
        let name = |node: NodeId| world.name(node).to_owned();
        let blow = match last.by {
            By::Crash { disk_lost: true } => tr!("{} crashed and lost its disk", name(last.node)),
            By::Crash { disk_lost: false } => tr!("{} crashed", name(last.node)),
            By::Removal => tr!("{} was removed", name(last.node)),
            By::Loss { to, why } => tr!("a message was lost: {}", why.sentence(&name(to))),
            By::Copying { from } => tr!("{} replaced its state with that of {}", name(last.node), name(from)),
            By::Dropped => tr!("{} dropped it", name(last.node)),
        };
        let end = match accepted.seen_at {
            None => "no copy existed when its author received the acknowledgment".to_owned(),
            Some(node) if node == last.node => tr!("the last copy disappeared when {blow}"),
            Some(node) => tr!("the last copy, on {}, disappeared when {blow}", name(node)),
        };
        Violation {
            check: Rc::from(NAME),
            at: last.at,
            record: last.record,
            node: last.node,
            told: Rc::from(tr!(
                "“{}” from {} (conversation {}), acknowledged by {} at {} s, is lost: {end}",
                accepted.text,
                name(author(accepted.item)),
                accepted.conversation,
                name(accepted.by),
                clock(accepted.at + Micros(500)), // Rounds to the nearest millisecond.
            )),
            evidence: vec![accepted.record, last.record],
        }
    }
}

/// The search for copies after an event.
struct Search<'a> {
    last: Culprit,
    touched: Touched,
    world: &'a World,
    /// Number of losses reported so far.
    told: usize,
}

impl Search<'_> {
    /// Returns whether a copy of the message remains, and reports a violation if none does.
    fn finds(&mut self, accepted: &mut Accepted, found: &mut Vec<Violation>) -> bool {
        let spared = accepted.seen_at.is_some_and(|node| self.touched.spares(node));
        let left = spared || has_copy(accepted, self.world);
        if !left {
            self.miss(accepted, found);
        }
        left
    }

    fn miss(&mut self, accepted: &Accepted, found: &mut Vec<Violation>) {
        if self.told < TOLD {
            self.told += 1;
            found.push(Chat::lost(accepted, &self.last, self.world));
        }
    }
}

/// Returns whether a copy remains. Checks `seen_at` first, and updates it.
fn has_copy(accepted: &mut Accepted, world: &World) -> bool {
    let item = accepted.item;
    if accepted.seen_at.and_then(|node| world.node(node)).is_some_and(|node| node.carries(item)) {
        return true;
    }
    let here = world.nodes().find(|(_, node)| node.carries(item)).map(|(id, _)| id);
    if here.is_some() {
        accepted.seen_at = here;
        return true;
    }
    world.carries(item)
}

const NAME: &str = "chat";

impl Check for Chat {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROMISE
    }
    fn events(&self) -> &'static [&'static str] {
        &["accepted", "shown"]
    }
    fn observe(&mut self, record: &Record, world: &World, found: &mut Vec<Violation>) {
        match &record.what {
            What::Fact(fact) => self.on_fact(record, fact, world, found),
            What::Removed { .. } | What::Crashed { disk_lost: true } => {
                self.needs_search = true;
                self.readers.remove(&record.node);
            }
            _ => {}
        }
    }
    fn settle(&mut self, fresh: &[Record], world: &World, found: &mut Vec<Violation>) {
        if self.needs_search || !self.at_risk.is_empty() {
            self.search(fresh, world, found);
        }
    }
    fn doubt(&self) -> Option<Doubt> {
        self.limit.0
    }
    fn weigh(&self, scale: &mut Scale) {
        self.stored.weigh(scale);
        self.places.values().for_each(|places| places.shown.weigh(scale));
        let tables = self.ever.bytes() + self.last_place.bytes() + self.readers.bytes() + self.places.bytes();
        let lists = size_of_val(&*self.at_risk) + size_of_val(&*self.stored_first);
        scale.own(500 + tables + lists);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

const PROMISE: &str = "No acknowledged message is lost, no client displays a message twice, and all clients see a \
    conversation in the same order, without gaps.";

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "no loss, duplicates or reordering", promise: PROMISE, make };

fn make() -> Box<dyn Check> {
    Box::new(Chat::default())
}
