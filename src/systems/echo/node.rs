//! The echo component.

use crate::common::log_unexpected_message;
use crate::model::{ComponentKind, Event, Family, Glyph, Message};
use crate::sim::{Appearance, Component, Context, Micros, NodeId};

use super::protocol::Echoed;
use super::protocol::Message::{Ping, Pong};

crate::config! {
    pub struct EchoConfig {
        /// The time between pings.
        interval: Micros = Micros::ms(500), in 0.01, 60.0;
        /// Added to every reply. Any value but 0 is an injected bug.
        skew: u32 = 0, in 0, 10;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct PingTimer;

#[derive(Clone, Debug, Hash)]
pub struct Echo {
    sent: u64,
}

impl Component for Echo {
    type Message = Message;
    type Config = EchoConfig;
    type Disk = ();
    type Timer = PingTimer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        cx.set(PingTimer, cx.config().interval);
        Echo { sent: 0 }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Echo(Ping(number)) => cx.send(from, Pong(number + u64::from(cx.config().skew)).into()),
            Message::Echo(Pong(number)) => cx.emit(Event::Echo(Echoed { number, sent: self.sent })),
            other => log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, _: PingTimer) {
        self.sent += 1;
        for peer in cx.peers_of(Self::KIND) {
            cx.send(peer, Ping(self.sent).into());
        }
        cx.set(PingTimer, cx.config().interval);
    }

    fn look(&self, _: &EchoConfig) -> Appearance {
        Appearance {
            role: "echo".into(),
            ready: true,
            lines: vec![("sent", self.sent.to_string())],
            ..Appearance::default()
        }
    }

    fn timer_name(_: &PingTimer) -> &'static str {
        "ping"
    }
}

impl ComponentKind for Echo {
    const KIND: &'static str = "echo";
    const TITLE: &'static str = "Echo";
    const ABOUT: &'static str = "Pings its neighbors and replies to their pings.";
    const GLYPH: Glyph = Glyph::Worker;
    const FAMILY: Family = Family::Work;
    const TALKS_TO: &'static [&'static str] = &["echo"];
    const EVENTS: &'static [&'static str] = &["echoed"];
    const ROLES: Option<&'static [&'static str]> = Some(&["echo"]);
}
