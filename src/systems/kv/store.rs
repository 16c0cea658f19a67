//! A single-machine key-value store that replies once a write is durable and copies it to connected stores.
//!
//! Within `MAX_KEYS` and `MAX_CLIENTS`, a lone store is linearizable, even across crashes. Writes reach the disk in
//! order, and each takes effect and is acknowledged at that moment. A failed compare-and-set waits its turn too,
//! because the value that it saw may not be durable yet. Duplicate requests are applied once. Two options break
//! linearizability: replying before a write is durable, and connecting several stores, which replicate asynchronously
//! and reply independently.

use crate::common::health;
use crate::common::kv::{self, Op};
use crate::model::{ComponentKind, Family, Glyph, Message};
use crate::sim::{Appearance, Component, Context, Disk, Machine, NodeId, SortedMap, Work};

/// The maximum number of keys in a store. No client can be configured to use more.
pub const MAX_KEYS: usize = 65_536;
/// The maximum number of clients whose last request is remembered. Duplicates from further clients go undetected.
pub const MAX_CLIENTS: usize = 4_096;

crate::choice! {
    /// The point at which a store acknowledges a write.
    pub enum AckPolicy {
        /// The store acknowledges a write after it reaches the disk.
        AfterDisk = "after-disk",
        /// Injected bug: the store acknowledges a write before it reaches the disk, so a crash can lose it.
        BeforeDisk = "before-disk",
    }
}

crate::config! {
    /// Settings of a key-value store.
    pub struct KvStoreConfig {
        /// The point at which the store acknowledges a write.
        answer: AckPolicy = AckPolicy::AfterDisk;
    }
}

/// A value and its version, which counts the writes to its key.
type VersionedValue = (u64, u64);

/// A store's disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Store {
    pub(super) values: SortedMap<u32, VersionedValue>,
    /// Each client's last request number.
    last_requests: SortedMap<NodeId, u64>,
}

/// A write to the disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Write {
    /// The key and its new value, or `None` for a failed compare-and-set.
    put: Option<(u32, VersionedValue)>,
    /// The client and its request number, or `None` for a copy from another store.
    request: Option<(NodeId, u64)>,
}

impl Disk for Store {
    type Write = Write;
    fn apply(&mut self, write: Write) {
        if let Some((key, entry)) = write.put
            && (self.values.len() < MAX_KEYS || self.values.contains_key(&key))
            && self.values.get(&key).is_none_or(|old| old.1 < entry.1)
        {
            self.values.insert(key, entry);
        }
        if let Some((client, number)) = write.request
            && (self.last_requests.len() < MAX_CLIENTS || self.last_requests.contains_key(&client))
        {
            self.last_requests.insert(client, number);
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A write is durable.
    Written {
        write: Write,
        /// The reply to send now, with its recipient.
        reply: Option<(NodeId, kv::Message)>,
    },
}

#[derive(Clone, Debug, Hash)]
pub struct KvStore {
    /// The durable state, which reads normally see.
    durable: Store,
    /// The state including writes in flight to the disk.
    pending: Store,
    replies_sent: u64,
}

impl KvStore {
    fn on_client_request(&mut self, cx: &mut Context<Self>, from: NodeId, number: u64, key: u32, op: Op) {
        if op == Op::Read {
            // Reads must see every acknowledged write, even one that is not yet durable.
            let visible = if cx.config().answer == AckPolicy::BeforeDisk { &self.pending } else { &self.durable };
            let value = visible.values.get(&key).map(|entry| entry.0);
            self.replies_sent += 1;
            return cx.send(from, kv::Message::Done { number, value }.into());
        }
        // Ignore a duplicate request, or one that a later request has overtaken.
        if self.pending.last_requests.get(&from).is_some_and(|last| *last >= number) {
            return;
        }
        let old = self.pending.values.get(&key).copied();
        let version = old.map_or(0, |old| old.1) + 1;
        let put = match op {
            Op::Write(value) => Some(value),
            Op::Cas(expected, value) => old.is_some_and(|old| old.0 == expected).then_some(value),
            Op::Add(amount) => Some(old.map_or(0, |old| old.0).saturating_add(amount)),
            Op::Read => None,
        };
        let put = put.map(|value| (key, (value, version)));
        let write = Write { put, request: Some((from, number)) };
        let reply = match put {
            Some(_) => kv::Message::Done { number, value: None },
            None => kv::Message::Differs { number },
        };
        self.persist(cx, write, Some((from, reply)));
    }

    fn persist(&mut self, cx: &mut Context<Self>, write: Write, reply: Option<(NodeId, kv::Message)>) {
        self.pending.apply(write.clone());
        let mut deferred_reply = reply;
        if cx.config().answer == AckPolicy::BeforeDisk {
            self.reply(cx, deferred_reply.take());
        }
        cx.persist(write.clone(), Some(Timer::Written { write, reply: deferred_reply }));
    }

    fn reply(&mut self, cx: &mut Context<Self>, reply: Option<(NodeId, kv::Message)>) {
        if let Some((to, reply)) = reply {
            self.replies_sent += 1;
            cx.send(to, reply.into());
        }
    }
}

impl Component for KvStore {
    type Message = Message;
    type Config = KvStoreConfig;
    type Disk = Store;
    type Timer = Timer;

    fn boot(_: &mut Context<Self>, disk: &Store) -> Self {
        KvStore { durable: disk.clone(), pending: disk.clone(), replies_sent: 0 }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Kv(kv::Message::Ask { number, key, op }) => self.on_client_request(cx, from, number, key, op),
            Message::Kv(kv::Message::Copy { key, value, version }) => {
                // The higher version wins. On a tie, the local value stays.
                if self.pending.values.get(&key).is_none_or(|old| old.1 < version) {
                    self.persist(cx, Write { put: Some((key, (value, version))), request: None }, None);
                }
            }
            Message::Health(health::Message::Ping { round }) => cx.send(from, health::Message::Pong { round }.into()),
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, Timer::Written { write, reply }: Timer) {
        if let (Some((key, (value, version))), Some(_)) = (write.put, write.request) {
            for other in cx.peers_of("kv-store") {
                cx.send(other, kv::Message::Copy { key, value, version }.into());
            }
        }
        self.durable.apply(write);
        self.reply(cx, reply);
    }

    fn look(&self, _: &KvStoreConfig) -> Appearance {
        let mut lines =
            vec![("keys", self.durable.values.len().to_string()), ("replies", self.replies_sent.to_string())];
        let shown = self.durable.values.iter().take(8);
        lines.extend(shown.map(|(key, (value, version))| ("value", tr!("{key}: {value}, version {version}"))));
        Appearance { role: "store".into(), star: false, ready: true, lines, log: Vec::new() }
    }

    fn timer_name(_: &Timer) -> &'static str {
        "written"
    }

    fn work(&self, message: &Message) -> Work {
        match message {
            Message::Kv(_) => Work::Service,
            _ => Work::None,
        }
    }
}

impl ComponentKind for KvStore {
    const KIND: &'static str = "kv-store";
    const TITLE: &'static str = "Key-value store";
    const ABOUT: &'static str =
        "Stores key-value data on one disk and copies each write asynchronously to connected stores.";
    const GLYPH: Glyph = Glyph::Database;
    const FAMILY: Family = Family::Storage;
    const TALKS_TO: &'static [&'static str] = &["kv-client", "kv-store"];
    const ROLES: Option<&'static [&'static str]> = Some(&["store"]);
    fn machine() -> Machine {
        crate::common::store_machine()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::state_machine;
    use crate::model::find_kind;

    #[test]
    fn stores_have_room_for_every_key_of_a_client() {
        for client in ["kv-client", "pbft-client"] {
            let keys = find_kind(client).and_then(|kind| kind.field("keys")).expect("the client has keys");
            let (_, max_keys) = (keys.kind)().range().expect("keys is a number");
            assert!(max_keys as usize <= MAX_KEYS.min(state_machine::MAX_KEYS), "{client}");
        }
    }
}
