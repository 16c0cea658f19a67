//! The lock service component, which grants [leases](protocol) with fencing tokens on a single lock.

use crate::common::health;
use crate::model::{ComponentKind, Event, Family, Glyph, Message, TimerKind};
use crate::sim::{Appearance, Component, Context, Dist, Machine, Micros, NodeId, PortAdapter, Work};

use super::protocol::{self, LastToken, LeaseConfig, Service, TokenStorage};

pub(super) const LEASE_EXPIRY_TIMER: TimerKind = TimerKind::named("lease expiry");

crate::config! {
    /// Settings of a lock service.
    pub struct LockServiceConfig {
        /// Time after which a lease expires.
        term: Micros = Micros::secs(2), in 0.001, 3600.0;
        /// Largest clock drift to allow for, in parts per million. 0 is unsafe if any clock drifts.
        drift: u32 = 2000, in 0, 900000, "ppm";
        /// Location of the last fencing token issued, where memory is an injected bug.
        tokens: TokenStorage = TokenStorage::Disk;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Timer(protocol::Timer);

/// Hosts a [`Service`] in the simulation.
#[derive(Clone, Debug, Hash)]
pub struct LockService {
    pub(super) protocol: Service,
}

fn port<'c, 'a>(
    cx: &'c mut Context<'a, LockService>,
) -> PortAdapter<'c, 'a, LockService, protocol::Message, protocol::Timer, u64> {
    PortAdapter { cx, message: Message::Lease, timer: Timer, write: |write| write }
}

fn protocol_config(config: &LockServiceConfig) -> LeaseConfig {
    LeaseConfig { term: config.term, drift: config.drift, keeps: config.tokens }
}

impl LockService {
    fn emit_events(&mut self, cx: &mut Context<Self>) {
        for event in std::mem::take(&mut self.protocol.told) {
            cx.emit(Event::Lease(event));
        }
    }
}

impl Component for LockService {
    type Message = Message;
    type Config = LockServiceConfig;
    type Disk = LastToken;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &LastToken) -> Self {
        let mut service = LockService { protocol: Service::boot(disk) };
        let config = protocol_config(cx.config());
        service.protocol.start(&mut port(cx), &config);
        service
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Lease(message) => {
                let config = protocol_config(cx.config());
                self.protocol.on_message(&mut port(cx), &config, from, &message);
                self.emit_events(cx);
            }
            Message::Health(health::Message::Ping { round }) => cx.send(from, health::Message::Pong { round }.into()),
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, Timer(timer): Timer) {
        let config = protocol_config(cx.config());
        self.protocol.on_timer(&mut port(cx), &config, timer);
        self.emit_events(cx);
    }

    fn look(&self, _: &LockServiceConfig) -> Appearance {
        let (holder, token) = self.protocol.holder();
        let lines = vec![
            ("lease holder", holder.map_or("none".to_owned(), |holder| holder.to_string())),
            ("last token", token.to_string()),
            ("waiting", self.protocol.waiting().to_string()),
        ];
        let role = match holder {
            _ if self.protocol.in_grace_period() => "waits for old leases to end",
            Some(_) => "leased",
            None => "free",
        };
        Appearance { role: role.into(), ready: true, lines, ..Appearance::default() }
    }

    fn timer_name(Timer(timer): &Timer) -> &'static str {
        match timer {
            protocol::Timer::Kept => "token written",
            protocol::Timer::Over => LEASE_EXPIRY_TIMER.name,
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl ComponentKind for LockService {
    const KIND: &'static str = "lock-service";
    const TITLE: &'static str = "Lock service";
    const ABOUT: &'static str = "Grants leases on one lock, each with a higher fencing token than the last.";
    const GLYPH: Glyph = Glyph::Supervisor;
    const FAMILY: Family = Family::Control;
    const TALKS_TO: &'static [&'static str] = &["buyer"];
    const EVENTS: &'static [&'static str] = &["granted"];
    const ROLES: Option<&'static [&'static str]> = Some(&["waits for old leases to end", "leased", "free"]);
    fn machine() -> Machine {
        Machine {
            disk: Dist::Lognormal { median: Micros::ms(2), p99: Micros::ms(8) },
            startup: Micros::ms(300),
            ..Machine::default()
        }
    }
}
