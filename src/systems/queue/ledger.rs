//! A ledger: records each message's effect and its ID in one atomic write, so a redelivered message takes effect only
//! once. Turning off `unique` injects a bug: the ledger then applies duplicates.

use crate::i18n::Phrase;
use crate::model::{ComponentKind, Event, Family, FormattedRole, Glyph, Message, Metric};
use crate::sim::{Appearance, Component, Context, Disk, Dist, ItemId, Machine, Micros, NodeId, SortedMap, Unhashed};

use super::protocol::{Message as QueueMessage, label, producer};

/// The maximum number of message IDs that are remembered. At the limit, the older half of each producer's is evicted.
pub const MAX_EFFECTS: usize = 65_536;

crate::config! {
    /// The settings of a ledger.
    pub struct LedgerConfig {
        /// Deduplication by message ID, so that a repeated message takes effect only once.
        unique: bool = true;
    }
}

/// The durable state: how many times each message has taken effect.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Effects {
    pub(super) counts: SortedMap<ItemId, u32>,
    /// The sum of `counts`.
    pub(super) total: Unhashed<u64>,
    /// The messages whose count is above 1.
    pub(super) repeated: Unhashed<SortedMap<ItemId, ()>>,
}

impl Effects {
    /// Returns how many times a message has taken effect.
    pub(in crate::systems) fn count(&self, item: ItemId) -> u32 {
        self.counts.get(&item).copied().unwrap_or(0)
    }

    fn evict_older_half(&mut self) {
        let mut remaining: SortedMap<NodeId, usize> = SortedMap::new();
        self.counts.keys().for_each(|item| *remaining.or_default(producer(*item)) += 1);
        remaining.values_mut().for_each(|count| *count = count.div_ceil(2));
        // IDs are sorted by producer, and then by age.
        self.counts.retain(|item, _| {
            let to_evict = remaining.or_default(producer(*item));
            let keep = *to_evict == 0;
            *to_evict = to_evict.saturating_sub(1);
            keep
        });
        self.total.0 = self.counts.values().copied().map(u64::from).sum();
        self.repeated.0.retain(|item, ()| self.counts.contains_key(item));
    }
}

impl Disk for Effects {
    type Write = ItemId;
    fn apply(&mut self, item: ItemId) {
        if self.counts.len() >= MAX_EFFECTS && !self.counts.contains_key(&item) {
            self.evict_older_half();
        }
        let count = self.counts.or_default(item);
        *count += 1;
        if *count > 1 {
            self.repeated.0.insert(item, ());
        }
        self.total.0 += 1;
    }
    fn carries(&self, item: ItemId) -> bool {
        self.counts.contains_key(&item)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// The message's effect is durable, so this consumer can be acknowledged.
    Persisted(ItemId, NodeId),
}

#[derive(Clone, Debug, Hash)]
pub struct Ledger {
    /// An in-memory copy of the durable effects.
    durable: Effects,
    /// The messages whose writes are in flight.
    pending_writes: Vec<ItemId>,
    pub(super) duplicates: u64,
}

impl Ledger {
    fn effects(&self) -> u64 {
        self.durable.total.0
    }
}

impl Component for Ledger {
    type Message = Message;
    type Config = LedgerConfig;
    type Disk = Effects;
    type Timer = Timer;

    fn boot(_: &mut Context<Self>, disk: &Effects) -> Self {
        Ledger { durable: disk.clone(), pending_writes: Vec::new(), duplicates: 0 }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let item = match message {
            Message::Queue(QueueMessage::Apply { item }) => item,
            other => return crate::common::log_unexpected_message(cx, from, &other),
        };
        let (is_durable, is_pending) = (self.durable.carries(item), self.pending_writes.contains(&item));
        if cx.config().unique && (is_durable || is_pending) {
            self.duplicates += 1;
            cx.measure("known already", 1);
            // Acknowledge only durable effects. If the write is still in flight, a later retry is acknowledged.
            if is_durable {
                cx.send(from, QueueMessage::Applied { item }.into());
            }
            return;
        }
        self.pending_writes.push(item);
        cx.persist(item, Some(Timer::Persisted(item, from)));
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, Timer::Persisted(item, to): Timer) {
        if let Some(index) = self.pending_writes.iter().position(|pending| *pending == item) {
            self.pending_writes.remove(index);
        }
        self.durable.apply(item);
        cx.emit(Event::Worked { item });
        cx.measure("worked", 1);
        cx.send(to, QueueMessage::Applied { item }.into());
    }

    fn look(&self, config: &LedgerConfig) -> Appearance {
        let duplicates: Vec<String> = self.durable.repeated.0.keys().copied().take(8).map(label).collect();
        let mut lines =
            vec![("effects", self.effects().to_string()), ("duplicates ignored", self.duplicates.to_string())];
        if !duplicates.is_empty() {
            lines.push(("took effect twice", duplicates.join(", ")));
        }
        Appearance { role: self.role(config).displayed().into(), ready: true, lines, ..Appearance::default() }
    }

    fn timer_name(Timer::Persisted(..): &Timer) -> &'static str {
        "disk write"
    }

    fn carries(&self, item: ItemId) -> bool {
        self.pending_writes.contains(&item)
    }
}

impl FormattedRole for Ledger {
    fn role(&self, _: &LedgerConfig) -> Phrase {
        match self.effects() {
            1 => phrase!("{} effect", 1),
            effects => phrase!("{} effects", effects),
        }
    }
}

impl ComponentKind for Ledger {
    const KIND: &'static str = "ledger";
    const TITLE: &'static str = "Ledger";
    const ABOUT: &'static str = "Records the effect of each processed message and can ignore duplicates.";
    const GLYPH: Glyph = Glyph::Database;
    const FAMILY: Family = Family::Work;
    const TALKS_TO: &'static [&'static str] = &["consumer", "log-consumer"];
    const METRICS: &'static [Metric] = &[Metric::count("worked"), Metric::count("known already")];
    const EVENTS: &'static [&'static str] = &["worked"];
    fn machine() -> Machine {
        Machine {
            service: Dist::Constant(Micros::ms(1)),
            inbox: 1_000,
            disk: Dist::Lognormal { median: Micros::ms(2), p99: Micros::ms(8) },
            startup: Micros::ms(500),
            ..Machine::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn total_and_repeated_messages_exclude_evicted_ones() {
        let mut effects = Effects::default();
        let last = MAX_EFFECTS as u64;
        for item in (1..=last).chain([1, last, last]) {
            effects.apply(item);
        }
        assert_eq!(effects.total.0, last + 3);
        assert!(effects.repeated.0.keys().eq(&[1, last]));
        effects.apply(last + 1);
        assert_eq!(effects.total.0, last / 2 + 3);
        assert!(effects.repeated.0.keys().eq(&[last]));
    }
}
