//! The subscribers of all exchanges, who call each other at random, talk and hang up. Mass calls go to a single number
//! at the last exchange, which has a few operators.

use crate::model::{Fact, Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Look, Micros, NodeId, Table, Work};

use super::exchange::Exchange;
use super::protocol::{Cause, Line, Told};

/// The maximum number of concurrent calls. Further ones are not attempted.
pub const MAX_CALLS: usize = 20_000;
/// The size of each node's range of call IDs.
const NUMBERS: u64 = 1_000_000_000;

crate::config! {
    /// Settings of the callers.
    pub struct CallersConfig {
        /// Mean rate of ordinary calls across all exchanges, per second.
        rate: f64 = 2.0, in 0.0, 10000.0, "1/s";
        /// Mean call duration (exponentially distributed).
        talk: Micros = Micros::secs(12), in 0.001, 3600, "";
        /// Time that a telephone rings before it is answered.
        ring: Micros = Micros::secs(1), in 0.0, 60, "";
        /// Mean rate of calls to the mass-calling number, per second; 0 for none.
        mass: f64 = 0.0, in 0.0, 10000.0, "1/s";
        /// Number of operators who answer the mass-calling number.
        operators: u32 = 2, in 0, 1000, "";
        /// Time that a caller waits for an answer before hanging up.
        patience: Micros = Micros::secs(30), in 0.1, 600, "";
        /// Time that a telephone waits for its exchange before retransmitting DISCONNECT.
        again: Micros = Micros::secs(2), in 0.01, 60, "";
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Starts the next call, which is a mass call if the flag is set.
    Arrive(bool),
    /// The callee answers.
    Ring(u64),
    /// The caller ends the conversation.
    Talked(u64),
    /// The call setup times out, or an unacknowledged DISCONNECT is retried.
    Patience(u64),
    /// The callee hangs up after so long that the caller must be gone.
    Silent(u64),
}

/// The state of an outgoing call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Stage {
    Waiting,
    Talking,
    Ending(Cause),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct OutgoingCall {
    exchange: NodeId,
    show: bool,
    talk: Micros,
    stage: Stage,
}

#[derive(Clone, Debug, Hash)]
pub struct Callers {
    last: u64,
    outgoing: Table<u64, OutgoingCall>,
    /// The incoming calls, each with its exchange and whether it occupies an operator.
    incoming: Table<u64, (NodeId, bool)>,
    connected: u64,
    failed: u64,
}

fn exponential(unit: f64, mean: f64) -> Micros {
    Micros::from_f64(-libm::log(1.0 - unit) * mean)
}

impl Callers {
    fn next(cx: &mut Context<Self>, show: bool) {
        let unit = cx.load_rng().unit();
        let rate = if show { cx.config().mass } else { cx.config().rate };
        if rate > 0.0 {
            cx.set(Timer::Arrive(show), exponential(unit, 1e6 / rate));
        } else {
            cx.cancel(&Timer::Arrive(show));
        }
    }

    /// Places a call to a subscriber at another exchange.
    fn call(&mut self, cx: &mut Context<Self>, show: bool) {
        let exchanges: Vec<NodeId> = cx.peers_of(Exchange::KIND).collect();
        let (unit, one, other) = (cx.load_rng().unit(), cx.load_rng().bits(), cx.load_rng().bits());
        let count = exchanges.len() as u64;
        if count < 2 || self.outgoing.len() >= MAX_CALLS {
            return;
        }
        let area = if show { count - 1 } else { one % count };
        let exchange = exchanges[((area + 1 + other % (count - 1)) % count) as usize];
        self.last += 1;
        let call = u64::from(cx.id().0) * NUMBERS + self.last;
        let talk = exponential(unit, cx.config().talk.0 as f64);
        self.outgoing.insert(call, OutgoingCall { exchange, show, talk, stage: Stage::Waiting });
        cx.measure(if show { "mass calls" } else { "calls" }, 1);
        cx.send(exchange, Line::Setup { call, area: area as u32, show }.into());
        cx.set(Timer::Patience(call), cx.config().patience);
    }

    /// Ends a call on the caller's side and records its outcome.
    fn over(&mut self, cx: &mut Context<Self>, call: u64, cause: Cause) {
        let Some(outgoing) = self.outgoing.remove(&call) else { return };
        for timer in [Timer::Talked(call), Timer::Patience(call)] {
            cx.cancel(&timer);
        }
        let cause = if let Stage::Ending(why) = outgoing.stage { why } else { cause };
        let talked = outgoing.stage == Stage::Talking || outgoing.stage == Stage::Ending(Cause::Normal);
        if !talked {
            self.failed += 1;
        }
        cx.fact(Fact::Telephone(Told::Over { call }));
        let name = match (cause, outgoing.show) {
            _ if talked => return,
            (Cause::NoCircuit, false) => "blocked",
            (Cause::NoCircuit, true) => "mass blocked",
            (Cause::Busy, false) => "busy",
            (Cause::Busy, true) => "mass busy",
            (Cause::Congestion, false) => "held back",
            (Cause::Congestion, true) => "mass held back",
            (Cause::Normal | Cause::Unreachable, false) => "failed",
            (Cause::Normal | Cause::Unreachable, true) => "mass failed",
        };
        cx.measure(name, 1);
    }

    /// Sends DISCONNECT and retries until the exchange releases the call.
    fn hang_up(&mut self, cx: &mut Context<Self>, call: u64, cause: Cause) {
        let Some(outgoing) = self.outgoing.get_mut(&call) else { return };
        if !matches!(outgoing.stage, Stage::Ending(_)) {
            outgoing.stage = Stage::Ending(cause);
        }
        cx.send(outgoing.exchange, Line::Disconnect { call, cause }.into());
        cx.set(Timer::Patience(call), cx.config().again);
    }

    fn rings(&mut self, cx: &mut Context<Self>, from: NodeId, call: u64, show: bool) {
        let busy = self.incoming.values().filter(|(_, show)| *show).count();
        if show && busy >= cx.config().operators as usize {
            return cx.send(from, Line::Disconnect { call, cause: Cause::Busy }.into());
        }
        self.incoming.insert(call, (from, show));
        cx.send(from, Line::Alerting { call }.into());
        cx.set(Timer::Ring(call), cx.config().ring);
    }

    fn leave(&mut self, cx: &mut Context<Self>, call: u64) {
        self.incoming.remove(&call);
        cx.cancel(&Timer::Ring(call));
        cx.cancel(&Timer::Silent(call));
    }
}

impl Component for Callers {
    type Message = Message;
    type Config = CallersConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        Callers::next(cx, false);
        Callers::next(cx, true);
        Callers { last: 0, outgoing: Table::new(), incoming: Table::new(), connected: 0, failed: 0 }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let line = match message {
            Message::Line(line) => line,
            other => return crate::common::not_understood(cx, from, &other),
        };
        match line {
            Line::Setup { call, show, .. } => self.rings(cx, from, call, show),
            Line::Alerting { .. } | Line::Disconnect { .. } => {}
            Line::Connect { call } => {
                let Some(outgoing) = self.outgoing.get_mut(&call).filter(|outgoing| outgoing.stage == Stage::Waiting)
                else {
                    return;
                };
                outgoing.stage = Stage::Talking;
                self.connected += 1;
                cx.measure(if outgoing.show { "mass connected" } else { "connected" }, 1);
                cx.cancel(&Timer::Patience(call));
                cx.set(Timer::Talked(call), outgoing.talk);
            }
            Line::Release { call, cause } => {
                // The caller and the callee are at different exchanges, so the sender identifies the side.
                if self.outgoing.get(&call).is_some_and(|outgoing| outgoing.exchange == from) {
                    self.over(cx, call, cause);
                } else if self.incoming.get(&call).is_some_and(|(exchange, _)| *exchange == from) {
                    self.leave(cx, call);
                }
            }
            Line::Restart => {
                let outgoing = self.outgoing.iter().filter(|(_, outgoing)| outgoing.exchange == from);
                for call in outgoing.map(|(call, _)| *call).collect::<Vec<u64>>() {
                    self.over(cx, call, Cause::Unreachable);
                }
                let incoming = self.incoming.iter().filter(|(_, (exchange, _))| *exchange == from);
                for call in incoming.map(|(call, _)| *call).collect::<Vec<u64>>() {
                    self.leave(cx, call);
                }
            }
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Arrive(show) => {
                Callers::next(cx, show);
                self.call(cx, show);
            }
            Timer::Ring(call) => {
                if let Some((exchange, _)) = self.incoming.get(&call) {
                    cx.send(*exchange, Line::Connect { call }.into());
                    cx.set(Timer::Silent(call), Micros(cx.config().talk.0 * 12));
                }
            }
            Timer::Silent(call) => {
                if let Some((exchange, _)) = self.incoming.get(&call).copied() {
                    self.leave(cx, call);
                    cx.send(exchange, Line::Disconnect { call, cause: Cause::Normal }.into());
                }
            }
            Timer::Talked(call) => self.hang_up(cx, call, Cause::Normal),
            Timer::Patience(call) => self.hang_up(cx, call, Cause::Unreachable),
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        // Interarrival times are memoryless, so they can be resampled at the new rates.
        Callers::next(cx, false);
        Callers::next(cx, true);
    }

    fn look(&self, _: &CallersConfig) -> Look {
        let talking = self.outgoing.values().filter(|outgoing| outgoing.stage == Stage::Talking).count();
        let lines = [
            ("calls attempted", self.last),
            ("connected", self.connected),
            ("not connected", self.failed),
            ("in progress", talking as u64),
        ];
        let lines = lines.map(|(name, count)| (name, count.to_string())).to_vec();
        Look { role: tr!("{talking} active calls").into(), ready: true, lines, ..Look::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Arrive(_) => "next call",
            Timer::Ring(_) => "answer",
            Timer::Talked(_) => "end of call",
            Timer::Patience(_) => "call timeout",
            Timer::Silent(_) => "inactivity timeout",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl Placeable for Callers {
    const KIND: &'static str = "callers";
    const TITLE: &'static str = "Callers";
    const ABOUT: &'static str =
        "The subscribers of all exchanges. They call each other and can flood a single number with mass calls.";
    const GLYPH: Glyph = Glyph::Client;
    const FAMILY: Family = Family::People;
    const TALKS_TO: &'static [&'static str] = &["exchange"];
    const METRICS: &'static [Metric] = &[
        Metric::count("calls"),
        Metric::count("connected"),
        Metric::count("blocked"),
        Metric::count("busy"),
        Metric::count("held back"),
        Metric::count("failed"),
        Metric::count("mass calls"),
        Metric::count("mass connected"),
        Metric::count("mass blocked"),
        Metric::count("mass busy"),
        Metric::count("mass held back"),
        Metric::count("mass failed"),
    ];
    const EVENTS: &'static [&'static str] = &["call-over"];
}
