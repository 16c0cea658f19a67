//! The chat's safety properties: no acknowledged message is lost, no client displays a message twice, and all clients
//! see the same order.

use std::rc::Rc;

use crate::common::chat_log::{MAX_AUTHORS, ReplayWindow};
use crate::common::post::{PostText, author, author_seq};
use crate::model::{
    Check, CheckKind, Event, Inconclusive, LimitTracker, Record, RecordKind, Violation, ViolationKind, World,
};
use crate::sim::{BlockList, DropReason, ItemId, MemoryUsage, Micros, NodeId, RecordId, SortedMap, Time, format_time};

/// Maximum number of acknowledged but unstored messages to track. Beyond it, the verdict is inconclusive.
pub const MAX_AT_RISK: usize = 1024;
/// Bounds the search after a copy may have been destroyed: it covers this many recently stored messages, within this
/// many positions of the end of their conversation. Smaller than the history's retention, so that an expired message
/// does not count as lost.
pub const STORED_WINDOW: usize = 256;
/// Number of recent positions per conversation that are compared between readers.
pub const ORDER_WINDOW: usize = 512;
/// Maximum number of losses reported per event.
pub const MAX_VIOLATIONS: usize = 32;

/// A message whose author received an acknowledgment.
#[derive(Clone, Debug)]
struct AckedMessage {
    item: ItemId,
    conversation: u32,
    text: PostText,
    sender: NodeId,
    at: Time,
    record: RecordId,
    /// Sequence number in the conversation, or 0 until the message is stored.
    seq: u64,
    /// Where a copy was last found.
    last_copy_at: Option<NodeId>,
}

/// A reader's position in a conversation.
#[derive(Clone, Debug)]
struct Reader {
    conversation: u32,
    seq: u64,
    record: RecordId,
}

/// The message first displayed at each recent position of a conversation.
#[derive(Clone, Debug, Default)]
struct DisplayWindow {
    /// Sequence number of the first entry of `displayed`.
    first_seq: u64,
    displayed: BlockList<(ItemId, RecordId)>,
}

/// Checks that no message is lost, duplicated or reordered.
#[derive(Clone, Debug, Default)]
pub struct ChatCheck {
    /// Acknowledged but not stored: searched for after every event.
    at_risk: Vec<AckedMessage>,
    /// Acknowledged and stored: searched for only when a copy may have been destroyed.
    stored: BlockList<AckedMessage>,
    /// Messages stored before their author received the acknowledgment, with their sequence numbers.
    stored_before_ack: Vec<(ItemId, u64)>,
    /// Every message ever stored, by author. An acknowledgment can arrive after the message has expired.
    ever_stored: SortedMap<NodeId, ReplayWindow>,
    /// The last sequence number of each conversation.
    last_seq: SortedMap<u32, u64>,
    readers: SortedMap<NodeId, Reader>,
    windows: SortedMap<u32, DisplayWindow>,
    /// Whether an event may have destroyed stored copies since the last search.
    needs_search: bool,
    limit: LimitTracker,
}

/// The record blamed for any copies that are missing after it.
#[derive(Clone, Copy, Debug)]
struct Culprit {
    at: Time,
    record: RecordId,
    node: NodeId,
    cause: LossCause,
}

/// How a copy may have been destroyed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LossCause {
    Crash {
        disk_lost: bool,
    },
    Removal,
    MessageLoss {
        to: NodeId,
        reason: DropReason,
    },
    StateTransfer {
        from: NodeId,
    },
    /// The component dropped the copy itself.
    Dropped,
}

impl Culprit {
    fn from_record(record: &Record) -> Culprit {
        let cause = match &record.what {
            RecordKind::Crashed { disk_lost } => LossCause::Crash { disk_lost: *disk_lost },
            RecordKind::Removed { .. } => LossCause::Removal,
            RecordKind::Lost { to, why: reason, .. } => LossCause::MessageLoss { to: *to, reason: *reason },
            RecordKind::Fact(Event::Copied { from }) => LossCause::StateTransfer { from: *from },
            _ => LossCause::Dropped,
        };
        Culprit { at: record.at, record: record.id, node: record.node, cause }
    }
}

/// The nodes whose state an event may have changed: those with a new record, and the destinations of lost messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum TouchedNodes {
    Empty,
    One(NodeId),
    Several,
}

impl TouchedNodes {
    fn with(self, node: NodeId) -> TouchedNodes {
        match self {
            TouchedNodes::Empty => TouchedNodes::One(node),
            TouchedNodes::One(other) if other == node => self,
            _ => TouchedNodes::Several,
        }
    }
    fn excludes(self, node: NodeId) -> bool {
        matches!(self, TouchedNodes::One(other) if other != node)
    }
}

impl ChatCheck {
    fn track_stored(&mut self, message: AckedMessage) {
        self.stored.push(message);
        self.stored.keep_last(STORED_WINDOW);
    }

    /// Returns whether the message was ever stored. Assumes so for authors that no longer fit in the table.
    fn was_stored(&self, item: ItemId) -> bool {
        match self.ever_stored.get(&author(item)) {
            Some(seen) => seen.contains(author_seq(item)),
            None => self.ever_stored.len() >= MAX_AUTHORS,
        }
    }

    fn on_stored(&mut self, item: ItemId, conversation: u32, seq: u64) {
        let last_seq = self.last_seq.or_default(conversation);
        *last_seq = seq.max(*last_seq);
        if let Some(index) = self.at_risk.iter().position(|message| message.item == item) {
            let message = self.at_risk.remove(index);
            self.track_stored(AckedMessage { seq, ..message });
        } else if !self.was_stored(item) {
            if self.stored_before_ack.len() >= STORED_WINDOW {
                self.stored_before_ack.remove(0);
            }
            self.stored_before_ack.push((item, seq));
        }
        if self.ever_stored.len() < MAX_AUTHORS || self.ever_stored.contains_key(&author(item)) {
            self.ever_stored.or_default(author(item)).insert(author_seq(item));
        }
    }

    fn on_event(&mut self, record: &Record, event: &Event, world: &World, violations: &mut Vec<Violation>) {
        match event {
            Event::Accepted { item, conversation, text, by: sender } => {
                let message = AckedMessage {
                    item: *item,
                    conversation: *conversation,
                    text: text.clone(),
                    sender: *sender,
                    at: record.at,
                    record: record.id,
                    seq: 0,
                    last_copy_at: None,
                };
                if let Some(index) = self.stored_before_ack.iter().position(|(stored, _)| stored == item) {
                    let (_, seq) = self.stored_before_ack.remove(index);
                    self.track_stored(AckedMessage { seq, ..message });
                } else if !self.was_stored(*item)
                    && !self.limit.mark_if_full(self.at_risk.len() >= MAX_AT_RISK, record.at)
                {
                    self.at_risk.push(message);
                }
            }
            Event::Stored { item, conversation, place: seq } => self.on_stored(*item, *conversation, *seq),
            Event::Copied { .. } => self.needs_search = true,
            Event::Joined { conversation, place: seq } => {
                let reader = self.readers.get(&record.node).filter(|reader| reader.conversation == *conversation);
                // Rejoining at an earlier position does not permit displaying a message again.
                if reader.is_none_or(|reader| reader.seq < *seq) {
                    let reader = Reader { conversation: *conversation, seq: *seq, record: record.id };
                    self.readers.insert(record.node, reader);
                }
            }
            Event::Shown { item, conversation, place: seq, text } => {
                self.on_shown(record, *item, *conversation, *seq, text, world, violations);
            }
            // Events of other systems.
            _ => {}
        }
    }

    #[expect(clippy::too_many_arguments, reason = "the fields of one event")]
    fn on_shown(
        &mut self,
        record: &Record,
        item: ItemId,
        conversation: u32,
        seq: u64,
        text: &str,
        world: &World,
        violations: &mut Vec<Violation>,
    ) {
        let mut report_violation = |kind: ViolationKind, description: String, evidence: Vec<RecordId>| {
            violations.push(Violation {
                check: Rc::from(NAME),
                kind,
                at: record.at,
                record: record.id,
                node: record.node,
                told: Rc::from(description),
                evidence,
            });
        };
        let reader_name = || world.name(record.node);
        let message_label = || tr!("“{text}” from {} (conversation {conversation})", world.name(author(item)));
        match self.readers.get_mut(&record.node).filter(|state| state.conversation == conversation) {
            Some(state) => {
                if seq <= state.seq {
                    report_violation(
                        REPEATED_MESSAGE,
                        tr!(
                            "{} displayed {} at sequence number {seq} after it had already reached {}",
                            reader_name(),
                            message_label(),
                            state.seq
                        ),
                        vec![state.record, record.id],
                    );
                } else if seq > state.seq + 1 {
                    report_violation(
                        SKIPPED_MESSAGE,
                        tr!(
                            "{} displayed {} at sequence number {seq} but skipped {}",
                            reader_name(),
                            message_label(),
                            state.seq + 1
                        ),
                        vec![state.record, record.id],
                    );
                }
                (state.seq, state.record) = (state.seq.max(seq), record.id);
            }
            None => {
                self.readers.insert(record.node, Reader { conversation, seq, record: record.id });
            }
        }
        let window = self.windows.or_default(conversation);
        if window.displayed.is_empty() {
            window.first_seq = seq;
        }
        // Each reader displays positions in order. A reader that joined far ahead restarts the window.
        let next = window.first_seq + window.displayed.len() as u64;
        match seq.checked_sub(window.first_seq).and_then(|offset| window.displayed.get(offset as usize)) {
            Some((other_item, other_record)) if *other_item != item => report_violation(
                CONFLICTING_ORDER,
                tr!(
                    "{} displayed {} at sequence number {seq}, where other clients displayed a different message \
                     from {}",
                    reader_name(),
                    message_label(),
                    world.name(author(*other_item))
                ),
                vec![*other_record, record.id],
            ),
            Some(_) => {}
            None if seq == next => {
                window.displayed.push((item, record.id));
                window.first_seq += window.displayed.len().saturating_sub(ORDER_WINDOW) as u64;
                window.displayed.keep_last(ORDER_WINDOW);
            }
            None if seq > next => {
                *window = DisplayWindow { first_seq: seq, displayed: BlockList::default() };
                window.displayed.push((item, record.id));
            }
            None => {}
        }
    }

    /// Searches for the copies that an event may have destroyed.
    fn search_for_copies(&mut self, new_records: &[Record], world: &World, violations: &mut Vec<Violation>) {
        let (mut touched, mut culprit) = (TouchedNodes::Empty, None::<Culprit>);
        for candidate in new_records.iter().map(Culprit::from_record) {
            touched = touched.with(candidate.node);
            if let LossCause::MessageLoss { to, .. } = candidate.cause {
                touched = touched.with(to);
            }
            // Blame the first record that can destroy copies, or else the last record.
            if culprit.is_none_or(|earlier| earlier.cause == LossCause::Dropped) {
                culprit = Some(candidate);
            }
        }
        let Some(culprit) = culprit else { return };
        let mut search = CopySearch { culprit, touched, world, violation_count: 0 };
        self.at_risk.retain_mut(|message| search.check_copy(message, violations));
        if std::mem::take(&mut self.needs_search) {
            self.search_stored(&mut search, violations);
        }
    }

    /// Searches for all stored messages, and stops tracking those old enough to expire.
    fn search_stored(&mut self, search: &mut CopySearch, violations: &mut Vec<Violation>) {
        let may_have_expired = |message: &AckedMessage| {
            self.last_seq.get(&message.conversation).is_some_and(|last| message.seq + STORED_WINDOW as u64 <= *last)
        };
        let mut remaining = BlockList::default();
        for message in self.stored.iter(0).filter(|message| !may_have_expired(message)) {
            let mut message = message.clone();
            if search.check_copy(&mut message, violations) {
                remaining.push(message);
            }
        }
        self.stored = remaining;
    }

    fn loss_violation(message: &AckedMessage, culprit: &Culprit, world: &World) -> Violation {
        let name = |node: NodeId| world.name(node).to_owned();
        let cause = match culprit.cause {
            LossCause::Crash { disk_lost: true } => tr!("{} crashed and lost its disk", name(culprit.node)),
            LossCause::Crash { disk_lost: false } => tr!("{} crashed", name(culprit.node)),
            LossCause::Removal => tr!("{} was removed", name(culprit.node)),
            LossCause::MessageLoss { to, reason } => tr!("a message was lost: {}", reason.sentence(&name(to))),
            LossCause::StateTransfer { from } => {
                tr!("{} replaced its state with that of {}", name(culprit.node), name(from))
            }
            LossCause::Dropped => tr!("{} dropped it", name(culprit.node)),
        };
        let explanation = match message.last_copy_at {
            None => "no copy existed when its author received the acknowledgment".to_owned(),
            Some(node) if node == culprit.node => tr!("the last copy disappeared when {cause}"),
            Some(node) => tr!("the last copy, on {}, disappeared when {cause}", name(node)),
        };
        Violation {
            check: Rc::from(NAME),
            kind: LOST_MESSAGE,
            at: culprit.at,
            record: culprit.record,
            node: culprit.node,
            told: Rc::from(tr!(
                "“{}” from {} (conversation {}), acknowledged by {} at {} s, is lost: {explanation}",
                message.text,
                name(author(message.item)),
                message.conversation,
                name(message.sender),
                format_time(message.at + Micros(500)), // Rounds to the nearest millisecond.
            )),
            evidence: vec![message.record, culprit.record],
        }
    }
}

/// The search for copies after an event.
struct CopySearch<'a> {
    culprit: Culprit,
    touched: TouchedNodes,
    world: &'a World,
    /// Number of losses reported so far.
    violation_count: usize,
}

impl CopySearch<'_> {
    /// Returns whether a copy of the message remains, and reports a violation if none does.
    fn check_copy(&mut self, message: &mut AckedMessage, violations: &mut Vec<Violation>) -> bool {
        let is_untouched = message.last_copy_at.is_some_and(|node| self.touched.excludes(node));
        let exists = is_untouched || has_copy(message, self.world);
        if !exists {
            self.report_loss(message, violations);
        }
        exists
    }

    fn report_loss(&mut self, message: &AckedMessage, violations: &mut Vec<Violation>) {
        if self.violation_count < MAX_VIOLATIONS {
            self.violation_count += 1;
            violations.push(ChatCheck::loss_violation(message, &self.culprit, self.world));
        }
    }
}

/// Returns whether a copy remains. Checks `last_copy_at` first, and updates it.
fn has_copy(message: &mut AckedMessage, world: &World) -> bool {
    let item = message.item;
    if message.last_copy_at.and_then(|node| world.node(node)).is_some_and(|node| node.carries(item)) {
        return true;
    }
    let holder = world.nodes().find(|(_, node)| node.carries(item)).map(|(id, _)| id);
    if holder.is_some() {
        message.last_copy_at = holder;
        return true;
    }
    world.carries(item)
}

const NAME: &str = "chat";

impl Check for ChatCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["accepted", "shown"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        match &record.what {
            RecordKind::Fact(event) => self.on_event(record, event, world, violations),
            RecordKind::Removed { .. } | RecordKind::Crashed { disk_lost: true } => {
                self.needs_search = true;
                self.readers.remove(&record.node);
            }
            _ => {}
        }
    }
    fn settle(&mut self, new_records: &[Record], world: &World, violations: &mut Vec<Violation>) {
        if self.needs_search || !self.at_risk.is_empty() {
            self.search_for_copies(new_records, world, violations);
        }
    }
    fn doubt(&self) -> Option<Inconclusive> {
        self.limit.0
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        self.stored.add_memory_usage(usage);
        self.windows.values().for_each(|window| window.displayed.add_memory_usage(usage));
        let tables = self.ever_stored.bytes() + self.last_seq.bytes() + self.readers.bytes() + self.windows.bytes();
        let lists = size_of_val(&*self.at_risk) + size_of_val(&*self.stored_before_ack);
        usage.add_exclusive(500 + tables + lists);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

const PROPERTY: &str = "No acknowledged message is lost, no client displays a message twice, and all clients see a \
    conversation in the same order, without gaps.";

const REPEATED_MESSAGE: ViolationKind = ViolationKind::new("repeated-message");
const SKIPPED_MESSAGE: ViolationKind = ViolationKind::new("skipped-message");
const CONFLICTING_ORDER: ViolationKind = ViolationKind::new("conflicting-order");
const LOST_MESSAGE: ViolationKind = ViolationKind::new("lost-message");

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "no loss, duplicates or reordering", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(ChatCheck::default())
}
