//! A service component that executes and compensates one step of each [saga](super::protocol), such as booking a room.

use crate::model::{ComponentKind, Event, Family, Glyph, Message, Metric};
use crate::sim::{Appearance, Component, Context, Machine, NodeId, SortedMap, Time, Work};

use super::protocol::{
    CompensationPolicy, Ledger, LedgerWrite, Message as Saga, SagaEvent, SagaId, ServiceAction, StepOutcome,
};

/// Maximum number of steps whose commit time is retained for the `held in vain` metric.
const MAX_TIMED_STEPS: usize = 1_024;

crate::config! {
    /// Settings of a saga service.
    pub struct SagaServiceConfig {
        /// Amount that each step adds to the service's balance.
        gains: u32 = 0, in 0, 1000000;
        /// Amount that each step subtracts from the service's balance.
        pays: u32 = 0, in 0, 1000000;
        /// Fraction of new steps that the service declines, from 0 to 1.
        declines: f64 = 0.1, in 0.0, 1.0;
        /// Handling of compensation requests, where not-idempotent is an injected bug.
        undoes: CompensationPolicy = CompensationPolicy::Once;
    }
}

/// A service's timers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A write is durable. Holds the write, the node to reply to, and the reply.
    Written(LedgerWrite, NodeId, Saga),
}

/// A saga service.
#[derive(Clone, Debug, Hash)]
pub struct SagaService {
    ledger: Ledger,
    /// The sagas with a write in flight. Retries are ignored, since the reply is sent when the write completes.
    writing: SortedMap<SagaId, ()>,
    committed_at: SortedMap<SagaId, Time>,
}

impl Component for SagaService {
    type Message = Message;
    type Config = SagaServiceConfig;
    type Disk = Ledger;
    type Timer = Timer;

    fn boot(_: &mut Context<Self>, disk: &Ledger) -> Self {
        SagaService { ledger: disk.clone(), writing: SortedMap::new(), committed_at: SortedMap::new() }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let Message::Saga(request) = message else { return crate::common::log_unexpected_message(cx, from, &message) };
        let (Saga::Do(saga) | Saga::Undo(saga)) = request else { return };
        // Always consumes one random number.
        let declines = cx.rng().unit() < cx.config().declines;
        if self.writing.contains_key(&saga) {
            return;
        }
        let gain = i64::from(cx.config().gains) - i64::from(cx.config().pays);
        match self.ledger.handle_request(request, gain, declines, cx.config().undoes) {
            Some(ServiceAction::Answer(reply)) => cx.send(from, reply.into()),
            Some(ServiceAction::Write(write, reply)) => {
                self.writing.insert(saga, ());
                cx.persist(write, Some(Timer::Written(write, from, reply)));
            }
            None => {}
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, Timer::Written(write, to, reply): Timer) {
        use crate::sim::Disk;
        let LedgerWrite(saga, outcome, change) = write;
        self.writing.remove(&saga);
        // A compensation that arrives before its step has nothing to undo.
        let has_step = self.ledger.came.contains_key(&saga);
        self.ledger.apply(write);
        match outcome {
            StepOutcome::Done => {
                if self.committed_at.len() < MAX_TIMED_STEPS {
                    self.committed_at.insert(saga, cx.now());
                }
                cx.measure("steps done", 1);
                cx.emit(Event::Saga(SagaEvent::Did { saga, change }));
            }
            StepOutcome::Declined => {
                cx.measure("steps declined", 1);
                cx.emit(Event::Saga(SagaEvent::Declined { saga }));
            }
            StepOutcome::Undone if has_step => {
                cx.measure("steps undone", 1);
                if let Some(committed_at) = self.committed_at.remove(&saga) {
                    cx.measure("held in vain", cx.now().since(committed_at).0);
                }
                cx.emit(Event::Saga(SagaEvent::Undid { saga, change }));
            }
            StepOutcome::Undone => {}
        }
        cx.send(to, reply.into());
    }

    fn look(&self, _: &SagaServiceConfig) -> Appearance {
        let count =
            |outcome: StepOutcome| self.ledger.came.values().filter(|other| **other == outcome).count().to_string();
        let lines = vec![
            ("balance", self.ledger.balance.to_string()),
            ("recently completed", count(StepOutcome::Done)),
            ("recently declined", count(StepOutcome::Declined)),
            ("recently compensated", count(StepOutcome::Undone)),
        ];
        Appearance { role: "serves".into(), star: false, ready: true, lines, log: Vec::new() }
    }

    fn timer_name(_: &Timer) -> &'static str {
        "written"
    }

    fn work(&self, message: &Message) -> Work {
        if let Message::Saga(_) = message { Work::Service } else { Work::None }
    }
}

impl ComponentKind for SagaService {
    const KIND: &'static str = "saga-service";
    const TITLE: &'static str = "Saga service";
    const ABOUT: &'static str = "Commits or declines one step of a saga, and compensates that step on request.";
    const GLYPH: Glyph = Glyph::Worker;
    const FAMILY: Family = Family::Work;
    const TALKS_TO: &'static [&'static str] = &["saga-coordinator"];
    const METRICS: &'static [Metric] = &[
        Metric::count("steps done"),
        Metric::count("steps declined"),
        Metric::count("steps undone"),
        Metric::duration("held in vain"),
    ];
    const EVENTS: &'static [&'static str] = &["did", "declined", "undid"];
    const ROLES: Option<&'static [&'static str]> = Some(&["serves"]);
    fn machine() -> Machine {
        crate::common::store_machine()
    }
}
