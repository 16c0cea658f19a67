//! An ideal observer, which has an exact clock and sees the other clocks without delay.

use crate::model::{ComponentKind, Family, Glyph, Message, Metric};
use crate::sim::{Appearance, Component, Context, NodeId, SortedMap, Work};

use super::protocol::{Message as TimeMessage, format_offset};

crate::config! {
    /// Settings of a clock observer.
    pub struct TimeObserverConfig {
        /// Maximum number of clocks to track. Additional clocks are ignored.
        watches: u32 = 256, in 0, 4096;
    }
}

#[derive(Clone, Debug, Hash)]
pub struct TimeObserver {
    /// Each clock's last observed offset from true time, in microseconds.
    offsets: SortedMap<NodeId, i64>,
}

impl TimeObserver {
    fn skew(&self) -> i64 {
        let (min, max) = (self.offsets.values().min(), self.offsets.values().max());
        min.zip(max).map_or(0, |(min, max)| max - min)
    }
}

impl Component for TimeObserver {
    type Message = Message;
    type Config = TimeObserverConfig;
    type Disk = ();
    type Timer = ();

    fn boot(_: &mut Context<Self>, (): &()) -> Self {
        TimeObserver { offsets: SortedMap::new() }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let Message::TimeSync(TimeMessage::Shows { reading }) = message else {
            return crate::common::log_unexpected_message(cx, from, &message);
        };
        if self.offsets.len() >= cx.config().watches as usize && !self.offsets.contains_key(&from) {
            return;
        }
        let ahead = reading - cx.now().0 as i64;
        self.offsets.insert(from, ahead);
        cx.measure("clock error", ahead.unsigned_abs());
        cx.measure("spread of clocks", self.skew().unsigned_abs());
    }

    fn on_timer(&mut self, _: &mut Context<Self>, (): ()) {}

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        self.offsets = std::mem::take(&mut self.offsets).into_iter().take(cx.config().watches as usize).collect();
    }

    fn look(&self, _: &TimeObserverConfig) -> Appearance {
        let offsets = self.offsets.iter().map(|(node, ahead)| ("offset", tr!("{node}: {}", format_offset(*ahead))));
        let lines = offsets.chain([("clock skew", format_offset(self.skew()))]).collect();
        Appearance { role: "observes".into(), star: false, ready: true, lines, log: Vec::new() }
    }

    fn timer_name((): &()) -> &'static str {
        ""
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl ComponentKind for TimeObserver {
    const KIND: &'static str = "time-observer";
    const TITLE: &'static str = "Clock observer";
    const ABOUT: &'static str = "Measures the error of each client's clock against the true time.";
    const GLYPH: Glyph = Glyph::Client;
    const IS_TEST_HARNESS: bool = true;
    const FAMILY: Family = Family::People;
    const TALKS_TO: &'static [&'static str] = &["time-client"];
    const METRICS: &'static [Metric] = &[Metric::duration("clock error"), Metric::duration("spread of clocks")];
    const ROLES: Option<&'static [&'static str]> = Some(&["observes"]);
}
