//! The history database: a [`primary_backup`] server whose views come from the supervisor's view service.
//!
//! Without a view service, the connected database with the lowest ID serves alone.

use crate::common::health;
use crate::model::{ComponentKind, Event, Family, Glyph, Message, TimerKind};
use crate::sim::{
    Appearance, Component, Context, Discipline, Dist, ItemId, LogCell, Machine, MemoryUsage, Micros, NodeId,
    PortAdapter, Work,
};

use super::primary_backup::{self, CommittedMessage, Role, Server, Store};
use super::view_service::{self, View};

const RETRY_FORWARD_TIMER: TimerKind = TimerKind::named("retry forward");
pub(super) const RETRY_TIMERS: &[TimerKind] = &[RETRY_FORWARD_TIMER];

/// Number of recent messages shown in the inspector.
const INSPECTOR_CELLS: u64 = 6;

crate::config! {
    /// Database settings.
    pub struct DatabaseConfig {
        /// Interval between heartbeats to the view service.
        ping: Micros = Micros::ms(200), in 0.02, 5.0;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Sends a heartbeat to the view service.
    Ping,
    /// A timer of the replication protocol.
    Server(primary_backup::Timer),
}

#[derive(Clone, Debug, Hash)]
pub struct Database {
    pub(super) server: Server,
    /// The `view` and `alone` fields of the last report, so that a change is reported immediately.
    last_report: (u64, u64),
}

fn port<'c, 'a>(
    cx: &'c mut Context<'a, Database>,
) -> PortAdapter<'c, 'a, Database, primary_backup::Message, primary_backup::Timer, primary_backup::Write> {
    PortAdapter { cx, message: Message::History, timer: Timer::Server, write: |write| write }
}

impl Database {
    fn ping(&mut self, cx: &mut Context<Self>) {
        let report = self.server.report(cx.now());
        self.last_report = (report.view, report.alone);
        if let Some(service) = cx.peers_of("supervisor").next() {
            cx.send(service, view_service::Message::Ping(report).into());
        }
    }

    /// Emits the events of a handler's outcome, and pings the view service if the report has changed.
    fn report_outcome(&mut self, cx: &mut Context<Self>, outcome: primary_backup::Outcome) {
        for CommittedMessage { conversation, item, place: seq } in outcome.settled {
            cx.emit(Event::Stored { item, conversation, place: seq });
        }
        if let Some(from) = outcome.copied {
            cx.emit(Event::Copied { from });
            cx.note(tr!("completed the state transfer from {from}"));
        }
        let report = self.server.report(cx.now());
        if (report.view, report.alone) != self.last_report {
            if let Role::Primary(view) = self.server.role()
                && report.view != self.last_report.0
            {
                cx.note(tr!("serving in {view}"));
            }
            self.ping(cx);
        }
    }
}

impl Component for Database {
    type Message = Message;
    type Config = DatabaseConfig;
    type Disk = Store;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &Store) -> Self {
        let mut database = Database { server: Server::boot(disk, cx.now()), last_report: (0, 0) };
        let has_view_service = cx.peers_of("supervisor").next().is_some();
        let has_lowest_id = cx.peers_of("database").all(|other| other > cx.id());
        // A replica that was once in a view with another server may be stale, so it must not promote itself.
        let was_sole_replica = disk.view.is_none_or(|view| view.primary == cx.id() && view.backup.is_none());
        if !has_view_service && has_lowest_id && was_sole_replica {
            let number = disk.view.map_or(1, |view| view.number + 1);
            cx.note("no view service: serving without a backup");
            let view = View { number, primary: cx.id(), backup: None };
            database.server.on_view(&mut port(cx), view);
        }
        database.ping(cx);
        cx.set(Timer::Ping, cx.config().ping);
        database
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::History(message) => {
                let outcome = self.server.on_message(&mut port(cx), from, message);
                self.report_outcome(cx, outcome);
            }
            Message::Views(view_service::Message::View(view)) => {
                self.server.on_view(&mut port(cx), view);
                self.report_outcome(cx, primary_backup::Outcome::default());
            }
            Message::Health(health::Message::Ping { round }) => cx.send(from, health::Message::Pong { round }.into()),
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Ping => {
                self.ping(cx);
                cx.set(Timer::Ping, cx.config().ping);
            }
            Timer::Server(timer) => {
                let outcome = self.server.on_timer(&mut port(cx), timer);
                self.report_outcome(cx, outcome);
            }
        }
    }

    fn look(&self, _: &DatabaseConfig) -> Appearance {
        let (role, view) = match self.server.role() {
            Role::Idle => ("waits for a view", self.server.latest_view()),
            Role::Preparing { view, transferred: false, .. } => ("copies to its backup", Some(*view)),
            Role::Preparing { view, .. } => ("prepares", Some(*view)),
            Role::Primary(view) => ("primary", Some(*view)),
            Role::Backup(view) => ("backup", Some(*view)),
            Role::Deposed => ("deposed", self.server.latest_view()),
        };
        let mut lines = vec![("view", view.map_or("none".to_owned(), |view| view.number.to_string()))];
        if let Some(view) = view {
            lines.push(("primary", view.primary.to_string()));
            lines.push(("backup", view.backup.map_or("none".to_owned(), |backup| backup.to_string())));
        }
        lines.push(("messages", self.server.logs().total().to_string()));
        lines.push(("pending writes", self.server.pending().to_string()));
        // Show only the conversation with the newest message.
        let newest = self
            .server
            .logs()
            .iter()
            .filter_map(|(conversation, log)| Some((log.get(log.last())?.written, conversation, log)));
        let log = newest.max_by_key(|(written, conversation, _)| (*written, *conversation)).map(|(_, _, log)| {
            let first = log.before_first().max(log.last().saturating_sub(INSPECTOR_CELLS)) + 1;
            let cell = |seq: u64| {
                let post = log.get(seq)?;
                Some(LogCell { text: tr!("{seq} {}", post.text), settled: seq <= log.durable_seq() })
            };
            (first..=log.last()).filter_map(cell).collect()
        });
        Appearance {
            role: role.into(),
            star: matches!(self.server.role(), Role::Primary(_)),
            ready: matches!(self.server.role(), Role::Primary(_) | Role::Backup(_)),
            lines,
            log: log.unwrap_or_default(),
        }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Ping => "ping",
            Timer::Server(primary_backup::Timer::Stored { .. }) => "stored",
            Timer::Server(primary_backup::Timer::Installed { .. }) => "view installed",
            Timer::Server(primary_backup::Timer::Copied) => "state transfer persisted",
            Timer::Server(primary_backup::Timer::Again) => RETRY_FORWARD_TIMER.name,
        }
    }

    fn work(&self, message: &Message) -> Work {
        match message {
            Message::History(
                primary_backup::Message::Append { .. }
                | primary_backup::Message::Read { .. }
                | primary_backup::Message::Forward { .. }
                | primary_backup::Message::Transfer { .. },
            ) => Work::Service,
            _ => Work::None,
        }
    }

    fn carries(&self, item: ItemId) -> bool {
        self.server.carries(item)
    }

    fn weigh(&self, disk: &Store, usage: &mut MemoryUsage) {
        self.server.logs().add_memory_usage(usage);
        disk.logs.add_memory_usage(usage);
    }
}

impl ComponentKind for Database {
    const KIND: &'static str = "database";
    const TITLE: &'static str = "Database";
    const ABOUT: &'static str =
        "Stores conversations on a primary and a backup, and acknowledges a write once it is on both disks.";
    const GLYPH: Glyph = Glyph::Database;
    const FAMILY: Family = Family::Storage;
    const TALKS_TO: &'static [&'static str] = &["sender", "database", "supervisor"];
    const EVENTS: &'static [&'static str] = &["stored", "copied"];
    const ROLES: Option<&'static [&'static str]> =
        Some(&["waits for a view", "copies to its backup", "prepares", "primary", "backup", "deposed"]);
    fn machine() -> Machine {
        Machine {
            cores: 1,
            service: Dist::Constant(Micros::ms(1)),
            inbox: 128,
            disk: Dist::Lognormal { median: Micros::ms(2), p99: Micros::ms(8) },
            startup: Micros::ms(500),
            discipline: Discipline::Fifo,
        }
    }
}
