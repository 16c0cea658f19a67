//! A service component that executes and compensates one step of each [saga](super::protocol), such as booking a room.

use crate::model::{Fact, Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Look, Machine, NodeId, Table, Time, Work};

use super::protocol::{Book, Booking, Came, Deed, Message as Saga, Saga as Which, Told, Undoes};

/// Maximum number of steps whose commit time is retained for the `held in vain` metric.
const TIMED: usize = 1_024;

crate::config! {
    /// Settings of a saga service.
    pub struct SagaServiceConfig {
        /// Amount that each step adds to the service's balance.
        gains: u32 = 0, in 0, 1000000, "";
        /// Amount that each step subtracts from the service's balance.
        pays: u32 = 0, in 0, 1000000, "";
        /// Fraction of new steps that the service declines, from 0 to 1.
        declines: f64 = 0.1, in 0.0, 1.0, "";
        /// Handling of compensation requests, where not-idempotent is an injected bug.
        undoes: Undoes = Undoes::Once, in 0, 0, "";
    }
}

/// A service's timers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A write is durable. Holds the write, the node to reply to, and the reply.
    Written(Booking, NodeId, Saga),
}

/// A saga service.
#[derive(Clone, Debug, Hash)]
pub struct SagaService {
    book: Book,
    /// The sagas with a write in flight. Retries are ignored, since the reply is sent when the write completes.
    writing: Table<Which, ()>,
    since: Table<Which, Time>,
}

impl Component for SagaService {
    type Message = Message;
    type Config = SagaServiceConfig;
    type Disk = Book;
    type Timer = Timer;

    fn boot(_: &mut Context<Self>, disk: &Book) -> Self {
        SagaService { book: disk.clone(), writing: Table::new(), since: Table::new() }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let Message::Saga(question) = message else { return crate::common::not_understood(cx, from, &message) };
        let (Saga::Do(saga) | Saga::Undo(saga)) = question else { return };
        // Always consumes one random number.
        let declines = cx.rng().unit() < cx.config().declines;
        if self.writing.contains_key(&saga) {
            return;
        }
        let gain = i64::from(cx.config().gains) - i64::from(cx.config().pays);
        match self.book.asked(question, gain, declines, cx.config().undoes) {
            Some(Deed::Answer(answer)) => cx.send(from, answer.into()),
            Some(Deed::Write(booking, answer)) => {
                self.writing.insert(saga, ());
                cx.persist(booking, Some(Timer::Written(booking, from, answer)));
            }
            None => {}
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, Timer::Written(booking, to, answer): Timer) {
        use crate::sim::Disk;
        let Booking(saga, came, change) = booking;
        self.writing.remove(&saga);
        self.book.apply(booking);
        match came {
            Came::Done => {
                if self.since.len() < TIMED {
                    self.since.insert(saga, cx.now());
                }
                cx.measure("steps done", 1);
                cx.fact(Fact::Saga(Told::Did { saga, change }));
            }
            Came::Declined => {
                cx.measure("steps declined", 1);
                cx.fact(Fact::Saga(Told::Declined { saga }));
            }
            Came::Undone if change != 0 => {
                cx.measure("steps undone", 1);
                if let Some(since) = self.since.remove(&saga) {
                    cx.measure("held in vain", cx.now().since(since).0);
                }
                cx.fact(Fact::Saga(Told::Undid { saga, change }));
            }
            Came::Undone => {}
        }
        cx.send(to, answer.into());
    }

    fn look(&self, _: &SagaServiceConfig) -> Look {
        let count = |came: Came| self.book.came.values().filter(|other| **other == came).count().to_string();
        let lines = vec![
            ("balance", self.book.balance.to_string()),
            ("recently completed", count(Came::Done)),
            ("recently declined", count(Came::Declined)),
            ("recently compensated", count(Came::Undone)),
        ];
        Look { role: "serves".into(), star: false, ready: true, lines, log: Vec::new() }
    }

    fn timer_name(_: &Timer) -> &'static str {
        "written"
    }

    fn work(&self, message: &Message) -> Work {
        if let Message::Saga(_) = message { Work::Service } else { Work::None }
    }
}

impl Placeable for SagaService {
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
