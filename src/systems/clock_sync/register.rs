//! A last-write-wins register that orders writes by the writers' own clocks.

use crate::model::{ComponentKind, Event, Family, Glyph, Message, Metric};
use crate::sim::{Appearance, Component, Context, NodeId, Work};

use super::protocol::{ClockSyncEvent, Message as TimeMessage, Reading, format_reading};

crate::choice! {
    /// How the register resolves conflicting writes.
    pub enum ConflictResolution {
        /// The register keeps the write with the highest timestamp.
        LastWriteWins = "stamps",
        /// The register accepts a write only if the writer has read the current value.
        CompareAndSet = "seen",
    }
}

crate::config! {
    /// Settings of a timestamped register.
    pub struct StampedRegisterConfig {
        /// Rule for conflicting writes, where last-write-wins can lose data under clock skew.
        resolves: ConflictResolution = ConflictResolution::LastWriteWins;
    }
}

#[derive(Clone, Debug, Hash)]
pub struct StampedRegister {
    pub(super) timestamp: Option<Reading>,
    pub(super) writer: Option<NodeId>,
    accepted: u64,
    /// Writes discarded because of a concurrent write.
    conflicts: u64,
    /// Writes discarded because of clock skew.
    pub(super) lost_updates: u64,
}

impl Component for StampedRegister {
    type Message = Message;
    type Config = StampedRegisterConfig;
    type Disk = ();
    type Timer = ();

    fn boot(_: &mut Context<Self>, (): &()) -> Self {
        StampedRegister { timestamp: None, writer: None, accepted: 0, conflicts: 0, lost_updates: 0 }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::TimeSync(TimeMessage::Get) => cx.send(from, TimeMessage::Stands { stamp: self.timestamp }.into()),
            Message::TimeSync(TimeMessage::Put { stamp, seen }) => {
                let accepted = match cx.config().resolves {
                    ConflictResolution::LastWriteWins => self.timestamp.is_none_or(|current| stamp > current),
                    ConflictResolution::CompareAndSet => seen == self.timestamp,
                };
                if accepted {
                    // The timestamp identifies the version, so it must increase with every write.
                    let stamp = self.timestamp.map_or(stamp, |current| stamp.max(current + 1));
                    (self.timestamp, self.writer) = (Some(stamp), Some(from));
                    self.accepted += 1;
                } else if let Some(current) = self.timestamp.filter(|_| seen.is_some_and(|seen| seen >= stamp))
                    && cx.config().resolves == ConflictResolution::LastWriteWins
                {
                    self.lost_updates += 1;
                    cx.measure("writes lost to what they came after", 1);
                    cx.emit(Event::TimeSync(ClockSyncEvent::OlderWins { stands: current, dropped: stamp }));
                } else {
                    self.conflicts += 1;
                }
                cx.send(from, TimeMessage::Answer { kept: accepted }.into());
            }
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, _: &mut Context<Self>, (): ()) {}

    fn look(&self, _: &StampedRegisterConfig) -> Appearance {
        let mut lines = vec![
            ("writes accepted", self.accepted.to_string()),
            ("discarded (concurrent write)", self.conflicts.to_string()),
            ("lost (clock skew)", self.lost_updates.to_string()),
        ];
        if let Some((writer, current)) = self.writer.zip(self.timestamp) {
            lines.push(("current value", tr!("written by {writer} at {}", format_reading(current))));
        }
        Appearance { role: "keeps".into(), star: false, ready: true, lines, log: Vec::new() }
    }

    fn timer_name((): &()) -> &'static str {
        ""
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl ComponentKind for StampedRegister {
    const KIND: &'static str = "stamped-register";
    const TITLE: &'static str = "Last-write-wins register";
    const ABOUT: &'static str = "Stores the write with the highest timestamp, taken from the writer's clock.";
    const GLYPH: Glyph = Glyph::Database;
    const FAMILY: Family = Family::Storage;
    const TALKS_TO: &'static [&'static str] = &["time-client"];
    const METRICS: &'static [Metric] = &[Metric::count("writes lost to what they came after")];
    const EVENTS: &'static [&'static str] = &["older-wins"];
    const ROLES: Option<&'static [&'static str]> = Some(&["keeps"]);
}
