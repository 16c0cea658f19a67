//! A telephone exchange, which routes its subscribers' calls over circuits to the destination exchange.

use crate::i18n::Phrase;
use crate::model::{ComponentKind, Event, Family, FormattedRole, Glyph, Message, Metric};
use crate::sim::{Appearance, Component, Context, Dist, Machine, Micros, NodeId, PortAdapter};

use super::callers::Callers;
use super::protocol::{self, CallEvent, ExchangePolicy, Signal};

crate::choice! {
    /// A bug injected into the signaling protocol.
    pub enum SignalingBug {
        /// The exchange follows the signaling protocol correctly.
        None = "none",
        /// Injected bug: the exchange never retransmits REL, so a lost REL leaks the circuit.
        ReleaseOnce = "release-once",
        /// Injected bug: when both ends seize the same circuit, neither yields, so it carries two calls.
        NobodyYields = "nobody-yields",
        /// Injected bug: the exchange does not reset its circuits after a restart, so its neighbors keep them busy.
        NoReset = "no-reset",
    }
}

crate::config! {
    /// Settings of an exchange.
    pub struct ExchangeConfig {
        /// Number of circuits in the trunk to each other exchange.
        circuits: u32 = 5, in 0, 500;
        /// Number of routes through a third exchange that a call may try when the direct trunk is full; 0 for none.
        detours: u32 = 1, in 0, 16;
        /// Idle circuits per trunk that only direct calls may use; 0 disables trunk reservation.
        reserve: u32 = 0, in 0, 500;
        /// Minimum interval between admitted calls to the mass-calling number; 0 disables call gapping.
        gap: Micros = Micros::ZERO, in 0, 600;
        /// Bug injected into the signaling protocol.
        mistake: SignalingBug = SignalingBug::None;
    }
}

/// The component that runs [`protocol::Exchange`].
#[derive(Clone, Debug, Hash)]
pub struct Exchange {
    pub(super) switch: protocol::Exchange,
}

fn port<'c, 'a>(cx: &'c mut Context<'a, Exchange>) -> PortAdapter<'c, 'a, Exchange, Signal, protocol::Timer, ()> {
    let message = |signal| match signal {
        Signal::Trunk(trunk) => Message::Trunk(trunk),
        Signal::Line(line) => Message::Line(line),
    };
    PortAdapter { cx, message, timer: |timer| timer, write: |()| () }
}

fn policy(config: &ExchangeConfig) -> ExchangePolicy {
    ExchangePolicy {
        circuits: config.circuits,
        detours: config.detours,
        reserve: config.reserve,
        gap: config.gap,
        repeats: config.mistake != SignalingBug::ReleaseOnce,
        yields: config.mistake != SignalingBug::NobodyYields,
        resets: config.mistake != SignalingBug::NoReset,
    }
}

impl Exchange {
    fn discover_peers(&mut self, cx: &Context<Self>) {
        self.switch.set_peers(cx.peers_of(Exchange::KIND), cx.peers_of(Callers::KIND).last());
    }

    fn report_events(&mut self, cx: &mut Context<Self>) {
        for event in std::mem::take(&mut self.switch.told) {
            match event {
                CallEvent::Detoured { .. } => cx.measure("detours", 1),
                CallEvent::DualSeizure { .. } => cx.measure("dual seizures", 1),
                _ => {}
            }
            cx.emit(Event::Telephone(event));
        }
    }
}

impl Component for Exchange {
    type Message = Message;
    type Config = ExchangeConfig;
    type Disk = ();
    type Timer = protocol::Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let mut exchange = Exchange { switch: protocol::Exchange::default() };
        exchange.discover_peers(cx);
        let policy = policy(cx.config());
        exchange.switch.start(&mut port(cx), &policy);
        exchange
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        self.discover_peers(cx);
        let policy = policy(cx.config());
        match message {
            Message::Trunk(trunk) => self.switch.on_trunk(&mut port(cx), &policy, from, trunk),
            Message::Line(line) => self.switch.on_line(&mut port(cx), &policy, from, line),
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
        self.report_events(cx);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: protocol::Timer) {
        let policy = policy(cx.config());
        self.switch.on_timer(&mut port(cx), &policy, timer);
        self.report_events(cx);
    }

    fn look(&self, config: &ExchangeConfig) -> Appearance {
        let groups: Vec<(NodeId, usize)> = self.switch.neighbours().map(|to| (to, self.switch.busy(to))).collect();
        let busy: usize = groups.iter().map(|(_, busy)| busy).sum();
        let total = groups.len() * config.circuits as usize;
        let mut lines = vec![("calls", self.switch.calls().to_string())];
        lines.extend(groups.iter().map(|(to, busy)| ("circuits in use", tr!("{busy} of {} to {to}", config.circuits))));
        Appearance { role: self.role(config).displayed().into(), ready: busy < total, lines, ..Appearance::default() }
    }

    fn timer_name(timer: &protocol::Timer) -> &'static str {
        timer.name()
    }
}

impl FormattedRole for Exchange {
    fn role(&self, config: &ExchangeConfig) -> Phrase {
        let busy: usize = self.switch.neighbours().map(|to| self.switch.busy(to)).sum();
        let total = self.switch.neighbours().count() * config.circuits as usize;
        phrase!("{busy} of {total} in use")
    }
}

impl ComponentKind for Exchange {
    const KIND: &'static str = "exchange";
    const TITLE: &'static str = "Telephone exchange";
    const ABOUT: &'static str =
        "Switches calls by reserving a circuit to the destination exchange, directly or over an alternate route.";
    const GLYPH: Glyph = Glyph::Gateway;
    const FAMILY: Family = Family::Edge;
    const TALKS_TO: &'static [&'static str] = &["callers", "exchange"];
    const METRICS: &'static [Metric] = &[Metric::count("detours"), Metric::count("dual seizures")];
    const EVENTS: &'static [&'static str] = &["seized", "through", "freed", "dual-seizure", "detoured", "gapped"];
    fn machine() -> Machine {
        Machine { service: Dist::Constant(Micros::ms(1)), inbox: 1_000, ..Machine::default() }
    }
}
