//! A store of versioned rows that rejects a write if the row has changed since it was read.

use crate::model::{ComponentKind, Family, Glyph, Message, Metric};
use crate::sim::{Appearance, Component, Context, Disk, Dist, Machine, Micros, NodeId, SortedMap};

use super::versioned::Message as Versioned;

crate::config! {
    /// Settings of a versioned store.
    pub struct VersionedStoreConfig {
        /// Rejection of writes based on an outdated version. Without it, concurrent writers cause lost updates.
        checks: bool = true;
    }
}

/// The version of every row that has been written.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Rows(SortedMap<u64, u64>);

impl Disk for Rows {
    type Write = (u64, u64);
    fn apply(&mut self, (row, version): (u64, u64)) {
        self.0.insert(row, version);
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A write is durable.
    Stored {
        /// The writer to reply to.
        to: NodeId,
        /// The writer's request number.
        attempt: u64,
        /// The row's new version.
        version: u64,
    },
}

#[derive(Clone, Debug, Hash)]
pub struct VersionedStore {
    /// The rows, including writes in flight to the disk.
    rows: Rows,
    written: u64,
    conflicts: u64,
}

impl Component for VersionedStore {
    type Message = Message;
    type Config = VersionedStoreConfig;
    type Disk = Rows;
    type Timer = Timer;

    fn boot(_: &mut Context<Self>, disk: &Rows) -> Self {
        VersionedStore { rows: disk.clone(), written: 0, conflicts: 0 }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let version_of = |store: &VersionedStore, row: &u64| store.rows.0.get(row).copied().unwrap_or(0);
        match message {
            Message::Versioned(Versioned::Read { attempt, row }) => {
                cx.send(from, Versioned::Row { attempt, version: version_of(self, &row) }.into());
            }
            Message::Versioned(Versioned::Write { attempt, row, version }) => {
                let current_version = version_of(self, &row);
                if cx.config().checks && version != current_version {
                    self.conflicts += 1;
                    cx.measure("conflicts", 1);
                    return cx.send(from, Versioned::Conflict { attempt }.into());
                }
                let version = current_version + 1;
                self.rows.apply((row, version));
                self.written += 1;
                cx.persist((row, version), Some(Timer::Stored { to: from, attempt, version }));
            }
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, Timer::Stored { to, attempt, version }: Timer) {
        cx.send(to, Versioned::Written { attempt, version }.into());
    }

    fn look(&self, _: &VersionedStoreConfig) -> Appearance {
        let lines = [("written", self.written), ("conflicts", self.conflicts), ("rows", self.rows.0.len() as u64)];
        let lines = lines.map(|(name, count)| (name, count.to_string())).to_vec();
        Appearance { role: "store".into(), ready: true, lines, ..Appearance::default() }
    }

    fn timer_name(_: &Timer) -> &'static str {
        "stored"
    }
}

impl ComponentKind for VersionedStore {
    const KIND: &'static str = "store";
    const TITLE: &'static str = "Versioned store";
    const ABOUT: &'static str =
        "Stores versioned rows and rejects a write if the row has changed since the writer read it.";
    const GLYPH: Glyph = Glyph::Database;
    const FAMILY: Family = Family::Storage;
    const TALKS_TO: &'static [&'static str] = &["writer"];
    const METRICS: &'static [Metric] = &[Metric::count("conflicts")];
    const ROLES: Option<&'static [&'static str]> = Some(&["store"]);
    fn machine() -> Machine {
        Machine { service: Dist::Constant(Micros::ms(1)), inbox: 1_000, ..Machine::default() }
    }
}
