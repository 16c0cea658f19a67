//! A time server: replies to requests with its clock reading.

use crate::model::{ComponentKind, Family, Glyph, Message};
use crate::sim::{Appearance, Component, Context, Micros, NodeId, Work};

use super::protocol::Message as TimeMessage;

crate::config! {
    /// Settings of a time server.
    pub struct TimeServerConfig {
        /// Error bound that the server reports for its own clock.
        error: Micros = Micros::ms(1), in 0.0, 60.0;
        /// Extra delay on replies compared with requests, or 0 for symmetric paths.
        way_back: Micros = Micros::ZERO, in 0.0, 60.0;
        /// Fraction of requests that the server drops, from 0 to 1.
        loses: f64 = 0.0, in 0.0, 1.0;
    }
}

/// A timer that delays a reply, to simulate a slower return path.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct DelayedReply(NodeId, TimeMessage);

#[derive(Clone, Debug, Hash)]
pub struct TimeServer {
    replies: u64,
}

impl Component for TimeServer {
    type Message = Message;
    type Config = TimeServerConfig;
    type Disk = ();
    type Timer = DelayedReply;

    fn boot(_: &mut Context<Self>, (): &()) -> Self {
        TimeServer { replies: 0 }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let Message::TimeSync(TimeMessage::Request { t1 }) = message else {
            return crate::common::log_unexpected_message(cx, from, &message);
        };
        // Always sample, so that the random stream does not depend on the loss rate.
        if cx.rng().unit() < cx.config().loses {
            return;
        }
        self.replies += 1;
        // The server replies immediately, so T2 = T3. Any extra return delay is added afterward.
        let now = cx.now().0 as i64;
        let reply = TimeMessage::Reply { t1, t2: now, t3: now, error: cx.config().error };
        match cx.config().way_back {
            Micros::ZERO => cx.send(from, reply.into()),
            delay => cx.set(DelayedReply(from, reply), delay),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, DelayedReply(to, reply): DelayedReply) {
        cx.send(to, reply.into());
    }

    fn look(&self, _: &TimeServerConfig) -> Appearance {
        let lines = vec![("replies", self.replies.to_string())];
        Appearance { role: "serves".into(), star: false, ready: true, lines, log: Vec::new() }
    }

    fn timer_name(_: &DelayedReply) -> &'static str {
        "reply delay"
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl ComponentKind for TimeServer {
    const KIND: &'static str = "time-server";
    const TITLE: &'static str = "Time server";
    const ABOUT: &'static str = "Replies to time requests with its clock reading and error bound.";
    const GLYPH: Glyph = Glyph::Supervisor;
    const FAMILY: Family = Family::Control;
    const TALKS_TO: &'static [&'static str] = &["time-client"];
    const ROLES: Option<&'static [&'static str]> = Some(&["serves"]);
}
