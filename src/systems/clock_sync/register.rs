//! A last-write-wins register that orders writes by the writers' own clocks.

use crate::model::{Fact, Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Look, NodeId, Work};

use super::protocol::{Message as TimeMessage, Reading, Told, shown};

crate::choice! {
    /// How the register resolves conflicting writes.
    pub enum Resolves {
        /// The register keeps the write with the highest timestamp.
        Stamps = "stamps",
        /// The register accepts a write only if the writer has read the current value.
        Seen = "seen",
    }
}

crate::config! {
    /// Settings of a timestamped register.
    pub struct StampedRegisterConfig {
        /// Rule for conflicting writes, where last-write-wins can lose data under clock skew.
        resolves: Resolves = Resolves::Stamps, in 0, 0, "";
    }
}

#[derive(Clone, Debug, Hash)]
pub struct StampedRegister {
    stands: Option<Reading>,
    writer: Option<NodeId>,
    kept: u64,
    /// Writes discarded because of a concurrent write.
    late: u64,
    /// Writes discarded because of clock skew.
    lost: u64,
}

impl Component for StampedRegister {
    type Message = Message;
    type Config = StampedRegisterConfig;
    type Disk = ();
    type Timer = ();

    fn boot(_: &mut Context<Self>, (): &()) -> Self {
        StampedRegister { stands: None, writer: None, kept: 0, late: 0, lost: 0 }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::TimeSync(TimeMessage::Get) => cx.send(from, TimeMessage::Stands { stamp: self.stands }.into()),
            Message::TimeSync(TimeMessage::Put { stamp, seen }) => {
                let kept = match cx.config().resolves {
                    Resolves::Stamps => self.stands.is_none_or(|stands| stamp > stands),
                    Resolves::Seen => seen == self.stands,
                };
                if kept {
                    // The timestamp identifies the version, so it must increase with every write.
                    let stamp = self.stands.map_or(stamp, |stands| stamp.max(stands + 1));
                    (self.stands, self.writer) = (Some(stamp), Some(from));
                    self.kept += 1;
                } else if let Some(stands) = self.stands.filter(|_| seen.is_some_and(|seen| seen >= stamp))
                    && cx.config().resolves == Resolves::Stamps
                {
                    self.lost += 1;
                    cx.measure("writes lost to what they came after", 1);
                    cx.fact(Fact::TimeSync(Told::OlderWins { stands, dropped: stamp }));
                } else {
                    self.late += 1;
                }
                cx.send(from, TimeMessage::Answer { kept }.into());
            }
            other => crate::common::not_understood(cx, from, &other),
        }
    }

    fn on_timer(&mut self, _: &mut Context<Self>, (): ()) {}

    fn look(&self, _: &StampedRegisterConfig) -> Look {
        let mut lines = vec![
            ("writes accepted", self.kept.to_string()),
            ("discarded (concurrent write)", self.late.to_string()),
            ("lost (clock skew)", self.lost.to_string()),
        ];
        if let Some((writer, stands)) = self.writer.zip(self.stands) {
            lines.push(("current value", tr!("written by {writer} at {}", shown(stands))));
        }
        Look { role: "keeps".into(), star: false, ready: true, lines, log: Vec::new() }
    }

    fn timer_name((): &()) -> &'static str {
        ""
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl Placeable for StampedRegister {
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
