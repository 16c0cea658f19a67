//! A participant component for [two-phase commit](super::protocol): stores accounts, locks them, and votes.

use crate::common::health;
use crate::model::{ComponentKind, Event, Family, FixedSetting, Glyph, Message, Metric};
use crate::sim::{Appearance, Component, Context, Dist, LogCell, Machine, Micros, NodeId, PortAdapter, Work};

use super::protocol::{
    InDoubtPolicy, LogMode, Message as Commit, Participant, ParticipantConfig, ParticipantLog, ParticipantTimer,
    ParticipantWrite, Step,
};

/// Number of accounts that the inspector shows.
const DISPLAYED_ACCOUNTS: u32 = 8;

crate::config! {
    /// Settings of a two-phase commit participant.
    pub struct TxParticipantConfig {
        /// Number of accounts.
        accounts: u32 = 8, in 1, 1000;
        /// Initial balance of each account.
        opening: u32 = 100, in 0, 1000000000;
        /// Durability of a Yes vote before it is sent, where not-forced is an injected bug.
        vote: LogMode = LogMode::Forced;
        /// Action after voting Yes and receiving no decision, where heuristic-abort is an injected bug.
        in_doubt: InDoubtPolicy = InDoubtPolicy::AskCoordinator;
        /// Time to wait for a decision before requesting it, and between repeated requests.
        timeout: Micros = Micros::ms(1500), in 0.001, 600.0;
    }
}

pub(super) const FIXED_SETTINGS: &[FixedSetting] = &[FixedSetting::initial_state("opening")];

/// A participant's protocol timer.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Timer(ParticipantTimer);

/// A two-phase commit participant.
#[derive(Clone, Debug, Hash)]
pub struct TxParticipant {
    pub(super) protocol: Participant,
    committed: u64,
    aborted: u64,
}

fn port<'c, 'a>(
    cx: &'c mut Context<'a, TxParticipant>,
) -> PortAdapter<'c, 'a, TxParticipant, Commit, ParticipantTimer, ParticipantWrite> {
    PortAdapter { cx, message: Message::Commit, timer: Timer, write: |write| write }
}

fn protocol_config(config: &TxParticipantConfig) -> ParticipantConfig {
    ParticipantConfig {
        accounts: config.accounts,
        opening: config.opening,
        log: config.vote,
        in_doubt: config.in_doubt,
        patience: config.timeout,
    }
}

impl TxParticipant {
    /// Records the protocol's output events and metrics.
    fn flush_outputs(&mut self, cx: &mut Context<Self>) {
        let output = std::mem::take(&mut self.protocol.news);
        for _ in 0..output.forced {
            cx.measure("forced writes", 1);
        }
        for event in output.told {
            match event.step {
                Step::Decided { commit, after: elapsed, .. } => {
                    *(if commit { &mut self.committed } else { &mut self.aborted }) += 1;
                    cx.measure("locked", elapsed);
                }
                Step::Voted { yes: false } => cx.measure("refused", 1),
                _ => {}
            }
            cx.emit(Event::Transaction(event));
        }
    }
}

impl Component for TxParticipant {
    type Message = Message;
    type Config = TxParticipantConfig;
    type Disk = ParticipantLog;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &ParticipantLog) -> Self {
        let mut participant = TxParticipant { protocol: Participant::boot(disk, cx.now()), committed: 0, aborted: 0 };
        let config = protocol_config(cx.config());
        participant.protocol.start(&mut port(cx), &config);
        participant.flush_outputs(cx);
        participant
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Commit(message) => {
                let config = protocol_config(cx.config());
                self.protocol.on_message(&mut port(cx), &config, from, message);
                self.flush_outputs(cx);
            }
            Message::Health(health::Message::Ping { round }) => cx.send(from, health::Message::Pong { round }.into()),
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, Timer(timer): Timer) {
        let config = protocol_config(cx.config());
        self.protocol.on_timer(&mut port(cx), &config, timer);
        // A blocked transaction may never release its locks, so each timeout reports their age.
        if let ParticipantTimer::Unheard(tx) = timer
            && let Some(since) = self.protocol.locked_since(tx)
        {
            cx.measure("locked", cx.now().since(since).0);
        }
        self.flush_outputs(cx);
    }

    fn look(&self, config: &TxParticipantConfig) -> Appearance {
        let protocol_config = protocol_config(config);
        let mut lines = vec![
            ("total balance", self.protocol.total(&protocol_config).to_string()),
            ("prepared transactions", self.protocol.prepared().to_string()),
            ("committed", self.committed.to_string()),
            ("aborted", self.aborted.to_string()),
        ];
        lines.extend(self.protocol.in_doubt().take(4).map(|tx| ("in doubt", tx.to_string())));
        let role = match () {
            () if self.protocol.in_doubt().next().is_some() => "in doubt",
            () if self.protocol.prepared() > 0 => "prepared",
            () => "ready",
        };
        let locked = self.protocol.locks();
        let cell = |account: u32| LogCell {
            text: tr!("{account}: {}", self.protocol.balance(&protocol_config, account)),
            settled: !locked.contains(&account),
        };
        let log = (0..config.accounts.min(DISPLAYED_ACCOUNTS)).map(cell).collect();
        Appearance { role: role.into(), star: false, ready: true, lines, log }
    }

    fn timer_name(Timer(timer): &Timer) -> &'static str {
        match timer {
            ParticipantTimer::Prepared(_) => "vote written",
            ParticipantTimer::Unheard(_) => "decision timeout",
            ParticipantTimer::Decided { .. } => "decision written",
            ParticipantTimer::Refused { .. } => "abort written",
        }
    }

    fn work(&self, message: &Message) -> Work {
        match message {
            Message::Commit(Commit::VoteReq { .. }) => Work::Service,
            _ => Work::None,
        }
    }
}

impl ComponentKind for TxParticipant {
    const KIND: &'static str = "tx-participant";
    const TITLE: &'static str = "2PC participant";
    const ABOUT: &'static str =
        "Stores accounts and votes on transactions. After voting Yes, it holds its locks until it learns the decision.";
    const GLYPH: Glyph = Glyph::Database;
    const FAMILY: Family = Family::Storage;
    const TALKS_TO: &'static [&'static str] = &["tx-coordinator", "tx-participant"];
    const METRICS: &'static [Metric] =
        &[Metric::count("forced writes"), Metric::duration("locked"), Metric::count("refused")];
    const EVENTS: &'static [&'static str] = &["voted-yes", "voted-no", "in-doubt", "tx-committed", "tx-aborted"];
    const ROLES: Option<&'static [&'static str]> = Some(&["in doubt", "prepared", "ready"]);
    fn machine() -> Machine {
        Machine {
            service: Dist::Constant(Micros(500)),
            disk: Dist::Lognormal { median: Micros::ms(2), p99: Micros::ms(8) },
            startup: Micros::ms(300),
            ..Machine::default()
        }
    }
}
