//! The view service: the single authority on which server is primary and which is backup, so that at most one primary
//! can commit writes.
//!
//! Primary-backup replication follows Alsberg and Day ("A Principle for Resilient Sharing of Distributed Resources",
//! 1976). Numbered views, and the rule that the primary must acknowledge each view, come from the view server of MIT
//! 6.824 (lab 2). There are two differences, because these servers have disks:
//!
//! - An unacknowledged view may be replaced if the primary stays the same. This cannot promote a stale backup, which is
//!   what the rule prevents, and a backup that fails during its state transfer does not block the service forever.
//! - If no backup can take over, a primary that restarts with its disk becomes primary again in a new view, because
//!   every acknowledged write is on that disk.

use crate::common::health::Detector;
use crate::model::{Family, Form, Wire};
use crate::sim::{Disk, Micros, NodeId, Port, Table, Time};

/// Maximum number of servers that a view service tracks.
pub const SERVERS: usize = 64;
/// How long a backup that its primary could not reach is excluded from new views.
pub const LEFT_OUT: Micros = Micros::secs(10);

/// An assignment of the primary and backup roles.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct View {
    /// Views are numbered from 1.
    pub number: u64,
    pub primary: NodeId,
    pub backup: Option<NodeId>,
}

impl std::fmt::Display for View {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "view {}: primary {}, ", self.number, self.primary)?;
        match self.backup {
            Some(backup) => write!(f, "backup {backup}"),
            None => write!(f, "no backup"),
        }
    }
}

/// The status that a server sends with each heartbeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Report {
    /// The view in which the server is active, or 0 if none. From the primary, this acknowledges the view.
    pub view: u64,
    /// The last view for which the server had the complete state on disk.
    pub held: Option<View>,
    /// The server's boot time, which identifies its incarnation.
    pub life: Time,
    /// On a primary, the number of the view whose backup is unresponsive. Otherwise 0.
    pub alone: u64,
}

/// A message between a server and the view service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// A server's periodic heartbeat.
    Ping(Report),
    /// Announces the current view.
    View(View),
}

impl Wire for Message {
    const FAMILY: Family = Family::Control;
    fn name(&self) -> &'static str {
        match self {
            Message::Ping(_) => "Ping",
            Message::View(_) => "View",
        }
    }
    fn form(&self) -> Form {
        match self {
            Message::Ping(_) => Form::Beat,
            Message::View(_) => Form::Reply,
        }
    }
    fn bytes(&self) -> u32 {
        32
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        match self {
            Message::Ping(report) => vec![
                ("view", report.view.to_string()),
                ("on disk", report.held.map_or("none".to_owned(), |view| tr!("view {}", view.number))),
                ("backup", if report.alone > 0 { "unresponsive" } else { "healthy" }.to_owned()),
            ],
            Message::View(view) => vec![
                ("view", view.number.to_string()),
                ("primary", view.primary.to_string()),
                ("backup", view.backup.map_or("none".to_owned(), |backup| backup.to_string())),
            ],
        }
    }
}

/// A view as the service stores it on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Decided {
    pub view: View,
    /// Whether the primary has acknowledged the view, which implies that any backup is up to date.
    pub acked: bool,
    /// The primary's incarnation when it was chosen. A different one means that it has restarted since.
    pub primary_life: Time,
    /// The backup's incarnation when it was chosen.
    pub backup_life: Option<Time>,
}

/// The service's disk: the newest view.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Register(pub Option<Decided>);

impl Disk for Register {
    type Write = Decided;
    fn apply(&mut self, write: Decided) {
        self.0 = Some(write);
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A view is on the disk: now it may be announced.
    Kept(Decided),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Known {
    detector: Detector,
    report: Report,
    left_out_until: Time,
}

/// Chooses views based on the servers' heartbeats.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ViewService {
    decided: Option<Decided>,
    /// The next view, while it is being written to disk.
    proposed: Option<Decided>,
    known: Table<NodeId, Known>,
    since: Time,
    said_stuck: bool,
}

impl ViewService {
    /// Starts or restarts from the durable state.
    pub fn boot(register: &Register, now: Time) -> ViewService {
        ViewService { decided: register.0, proposed: None, known: Table::new(), since: now, said_stuck: false }
    }
    /// Returns the current view, if any.
    pub fn view(&self) -> Option<View> {
        self.decided.map(|decided| decided.view)
    }
    /// Returns whether the primary has acknowledged the current view.
    pub fn acked(&self) -> bool {
        self.decided.is_some_and(|decided| decided.acked)
    }
    /// Resets all failure detectors after the service itself was paused.
    pub fn forgive(&mut self, now: Time) {
        for known in self.known.values_mut() {
            known.detector.hear(now);
        }
        self.since = self.since.max(now);
    }

    /// Handles a heartbeat. `timeout` is the failure timeout and `wired` lists the connected servers.
    pub fn on_ping<P>(&mut self, port: &mut P, from: NodeId, report: Report, timeout: Micros, wired: &[NodeId])
    where
        P: Port<Message = Message, Timer = Timer, Write = Decided>,
    {
        let now = port.now();
        if self.known.len() >= SERVERS && !self.known.contains_key(&from) {
            return port.note(tr!("ignoring {from}: a view service tracks at most {SERVERS} servers"));
        }
        let left_out_until = self.known.get(&from).map_or(Time::ZERO, |known| known.left_out_until);
        self.known.insert(from, Known { detector: Detector::new(now), report, left_out_until });
        let view = self.view().filter(|view| view.number == report.alone && view.primary == from);
        if let Some(backup) = view.and_then(|view| self.known.get_mut(&view.backup?)) {
            backup.left_out_until = now + LEFT_OUT;
        }
        if let Some(decided) = &mut self.decided {
            let acks = decided.view.primary == from && report.view == decided.view.number;
            if acks && !decided.acked && self.proposed.is_none() {
                decided.acked = true;
                let decided = *decided;
                port.persist(decided, None);
            }
        }
        self.consider(port, timeout, wired);
        if let Some(view) = self.view() {
            port.send(from, Message::View(view));
        }
    }

    /// Checks for failed servers and changes the view if needed.
    pub fn tick<P>(&mut self, port: &mut P, timeout: Micros, wired: &[NodeId])
    where
        P: Port<Message = Message, Timer = Timer, Write = Decided>,
    {
        // A disconnected server is unreachable and will not return under the same ID.
        self.known.retain(|server, _| wired.contains(server));
        self.consider(port, timeout, wired);
    }

    /// Adopts and announces a view that has reached the disk.
    pub fn on_timer<P>(&mut self, port: &mut P, timer: Timer, timeout: Micros, wired: &[NodeId])
    where
        P: Port<Message = Message, Timer = Timer, Write = Decided>,
    {
        let Timer::Kept(decided) = timer;
        self.proposed = None;
        self.decided = Some(decided);
        port.note(decided.view.to_string());
        for server in self.known.keys() {
            port.send(*server, Message::View(decided.view));
        }
        self.consider(port, timeout, wired);
    }

    fn alive(&self, server: NodeId, now: Time, timeout: Micros) -> Option<&Known> {
        self.known.get(&server).filter(|known| !known.detector.suspects(now, timeout))
    }

    fn consider<P>(&mut self, port: &mut P, timeout: Micros, wired: &[NodeId])
    where
        P: Port<Message = Message, Timer = Timer, Write = Decided>,
    {
        if self.proposed.is_some() {
            return;
        }
        let now = port.now();
        let next = match self.decided {
            None => self.first(now, timeout, wired),
            Some(decided) => self.next(decided, now, timeout),
        };
        if let Some(next) = next {
            self.said_stuck = false;
            self.proposed = Some(next);
            // Persist before announcing: a service that forgot a view could reuse its number.
            port.persist(next, Some(Timer::Kept(next)));
        } else if let Some(decided) = self.decided {
            let primary = self.alive(decided.view.primary, now, timeout);
            let stuck = now.since(self.since) > timeout
                && primary.is_none_or(|known| known.report.life != decided.primary_life);
            if stuck && !self.said_stuck {
                port.note(tr!("no replica can take over from {}: {}", decided.view.primary, decided.view));
            }
            self.said_stuck = stuck;
        } else if now.since(self.since) > timeout && !self.said_stuck && !self.heard_all(wired) {
            self.said_stuck = true;
            port.note("no view on disk: waiting for a heartbeat from every server".to_owned());
        }
    }

    fn heard_all(&self, wired: &[NodeId]) -> bool {
        wired.iter().all(|server| self.known.contains_key(server))
    }

    /// Chooses the initial view: the lowest live servers if none has state, or else the newest view that a server
    /// remembers (the service lost its disk). Waits for a heartbeat from every connected server, because a silent one
    /// may have served alone in a view that the others never saw.
    fn first(&self, now: Time, timeout: Micros, wired: &[NodeId]) -> Option<Decided> {
        if !self.heard_all(wired) {
            return None;
        }
        let remembered = self.known.values().filter_map(|known| known.report.held).max_by_key(|view| view.number);
        if let Some(view) = remembered {
            let takes_part = |server: NodeId| {
                self.known.get(&server).filter(|known| known.report.view == view.number).map(|known| known.report.life)
            };
            // Treat an unknown incarnation as a restart, so that the server rejoins through a new view.
            let primary_life = takes_part(view.primary).unwrap_or(Time(u64::MAX));
            let backup_life = view.backup.map(|backup| takes_part(backup).unwrap_or(Time(u64::MAX)));
            return Some(Decided { view, acked: true, primary_life, backup_life });
        }
        let mut alive = self.known.iter().filter(|(_, known)| !known.detector.suspects(now, timeout));
        let (primary, known) = alive.next()?;
        let backup = alive.next();
        let view = View { number: 1, primary: *primary, backup: backup.map(|(backup, _)| *backup) };
        Some(Decided {
            view,
            acked: false,
            primary_life: known.report.life,
            backup_life: backup.map(|(_, known)| known.report.life),
        })
    }

    /// Returns the next view, if a view change is both needed and safe.
    fn next(&self, decided: Decided, now: Time, timeout: Micros) -> Option<Decided> {
        let view = decided.view;
        let anyone_but = |primary: NodeId, also: Option<NodeId>| {
            self.known.iter().find(|(server, known)| {
                **server != primary
                    && Some(**server) != also
                    && !known.detector.suspects(now, timeout)
                    && known.left_out_until <= now
            })
        };
        let make = |primary: NodeId, life: Time, backup: Option<(&NodeId, &Known)>| {
            Some(Decided {
                view: View { number: view.number + 1, primary, backup: backup.map(|(backup, _)| *backup) },
                acked: false,
                primary_life: life,
                backup_life: backup.map(|(_, known)| known.report.life),
            })
        };
        // A server that has never pinged counts as failed only once the service has been up for a full timeout.
        let settled_in = now.since(self.since) > timeout;
        let primary = self.alive(view.primary, now, timeout);
        let gone = |server: NodeId| match self.known.get(&server) {
            Some(known) => known.detector.suspects(now, timeout),
            None => settled_in,
        };

        if let Some(known) = primary.filter(|known| known.report.life == decided.primary_life) {
            // The primary is healthy, so only the backup may change.
            let Some(backup) = view.backup else {
                return anyone_but(view.primary, None)
                    .and_then(|other| make(view.primary, known.report.life, Some(other)));
            };
            let restarted =
                self.alive(backup, now, timeout).is_some_and(|known| Some(known.report.life) != decided.backup_life);
            if known.report.alone == view.number {
                return make(view.primary, known.report.life, anyone_but(view.primary, Some(backup)));
            }
            if restarted || gone(backup) {
                return make(view.primary, known.report.life, anyone_but(view.primary, None));
            }
            return None;
        }
        if primary.is_none() && !gone(view.primary) {
            return None;
        }
        // The primary is silent or has restarted. Promote the backup if it is up to date: the primary acknowledged the
        // view, and the backup has that view on disk.
        let successor = view.backup.filter(|_| decided.acked).and_then(|backup| {
            let known = self.alive(backup, now, timeout)?;
            (known.report.held.is_some_and(|held| held.number == view.number)).then_some((backup, known))
        });
        if let Some((successor, known)) = successor {
            return make(successor, known.report.life, anyone_but(successor, None));
        }
        // Otherwise reappoint the restarted primary, if it still has its disk.
        let known = primary.filter(|known| known.report.held.is_some())?;
        make(view.primary, known.report.life, anyone_but(view.primary, None))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::testing::Desk;

    const TIMEOUT: Micros = Micros::ms(750);
    const A: NodeId = NodeId(1);
    const B: NodeId = NodeId(2);
    const C: NodeId = NodeId(3);

    /// A view service with a mock port and a disk.
    struct Served {
        service: ViewService,
        desk: Desk<Message, Timer, Decided>,
        register: Register,
    }

    impl Served {
        fn new() -> Served {
            let register = Register::default();
            Served { service: ViewService::boot(&register, Time::ZERO), desk: Desk::new(9), register }
        }
        /// Completes all disk writes.
        fn sync(&mut self) {
            while !self.desk.writes.is_empty() {
                let (write, done) = self.desk.writes.remove(0);
                self.register.apply(write);
                if let Some(timer) = done {
                    self.service.on_timer(&mut self.desk, timer, TIMEOUT, &[A, B, C]);
                }
            }
        }
        fn ping(&mut self, from: NodeId, view: u64, held: Option<View>, life: u64) -> String {
            let report = Report { view, held, life: Time(life), alone: 0 };
            self.service.on_ping(&mut self.desk, from, report, TIMEOUT, &[A, B, C]);
            self.sync();
            self.view()
        }
        /// Advances time by 1 s while the given servers ping. Each entry is (server, view number, incarnation).
        fn pass(&mut self, who: &[(NodeId, u64, u64)]) -> String {
            for _ in 0..4 {
                self.desk.now += Micros::ms(250);
                for (server, view, life) in who {
                    let held = self.service.view().filter(|known| known.number == *view);
                    self.ping(*server, *view, held, *life);
                }
                self.service.tick(&mut self.desk, TIMEOUT, &[A, B, C]);
                self.sync();
            }
            self.view()
        }
        fn view(&self) -> String {
            let acked = if self.service.acked() { "" } else { " (not acknowledged)" };
            self.service.view().map_or("none".to_owned(), |view| format!("{view}{acked}"))
        }
        /// Returns a service with A and B in the acknowledged view 1, and C idle.
        fn started() -> Served {
            let mut served = Served::new();
            served.ping(A, 0, None, 0);
            served.ping(B, 0, None, 0);
            assert_eq!(served.view(), "none");
            assert_eq!(served.ping(C, 0, None, 0), "view 1: primary @1, backup @2 (not acknowledged)");
            assert_eq!(served.pass(&[(A, 1, 0), (B, 1, 0), (C, 0, 0)]), "view 1: primary @1, backup @2");
            served
        }
    }

    #[test]
    fn the_backup_takes_over_from_a_silent_primary_and_another_becomes_backup() {
        let mut served = Served::started();
        let view = served.pass(&[(B, 1, 0), (C, 0, 0)]);
        assert_eq!(view, "view 2: primary @2, backup @3 (not acknowledged)");
    }

    #[test]
    fn a_view_that_was_not_acknowledged_promotes_nobody() {
        let mut served = Served::started();
        served.pass(&[(B, 1, 0), (C, 0, 0)]);
        // B crashes without acknowledging view 2. C has no state yet.
        let view = served.pass(&[(C, 0, 0)]);
        assert_eq!(view, "view 2: primary @2, backup @3 (not acknowledged)");
        assert!(served.desk.notes.iter().any(|note| note.starts_with("no replica can take over from @2")));
        // B becomes primary again only if it restarts with its disk.
        let held = Some(View { number: 1, primary: A, backup: Some(B) });
        assert_eq!(served.ping(B, 0, None, 5), "view 2: primary @2, backup @3 (not acknowledged)");
        assert_eq!(served.ping(B, 0, held, 6), "view 3: primary @2, backup @3 (not acknowledged)");
    }

    #[test]
    fn a_backup_that_dies_while_it_is_brought_up_to_date_is_replaced() {
        let mut served = Served::started();
        served.pass(&[(B, 1, 0), (C, 0, 0)]);
        // B is preparing view 2 and has not acknowledged it. C crashes.
        assert_eq!(served.pass(&[(B, 0, 0)]), "view 3: primary @2, no backup (not acknowledged)");
        assert_eq!(served.pass(&[(B, 3, 0)]), "view 3: primary @2, no backup");
        assert_eq!(served.pass(&[(B, 3, 0), (A, 0, 7)]), "view 4: primary @2, backup @1 (not acknowledged)");
    }

    #[test]
    fn a_fast_primary_restart_is_detected() {
        let mut served = Served::started();
        let held = served.service.view();
        assert_eq!(served.ping(A, 0, held, 1), "view 2: primary @2, backup @1 (not acknowledged)");
    }

    #[test]
    fn a_view_is_announced_only_when_it_is_on_the_disk() {
        let mut served = Served::started();
        served.desk.sent();
        served.desk.now += Micros::ms(10);
        let report = Report { view: 0, held: served.service.view(), life: Time(1), alone: 0 };
        served.service.on_ping(&mut served.desk, A, report, TIMEOUT, &[A, B, C]);
        let told: Vec<u64> = served
            .desk
            .sent()
            .into_iter()
            .filter_map(|(_, message)| if let Message::View(view) = message { Some(view.number) } else { None })
            .collect();
        assert_eq!(told, [1]);
        served.sync();
        assert!(
            served.desk.sent().iter().any(|(_, message)| matches!(message, Message::View(view) if view.number == 2))
        );
    }

    #[test]
    fn a_service_that_lost_its_disk_goes_on_from_what_the_servers_remember() {
        let mut served = Served::started();
        served.pass(&[(B, 1, 0), (C, 0, 0)]);
        let view = served.service.view();
        served.register = Register::default();
        served.service = ViewService::boot(&served.register, served.desk.now);
        served.ping(A, 0, Some(View { number: 1, primary: A, backup: Some(B) }), 5);
        assert_eq!(served.view(), "none");
        served.ping(B, 2, view, 0);
        // A is not active in any view, so it rejoins as the backup of a new one.
        assert_eq!(served.ping(C, 0, None, 0), "view 3: primary @2, backup @1 (not acknowledged)");
    }

    #[test]
    fn a_service_that_lost_its_disk_promotes_nobody_before_it_has_heard_all() {
        let mut served = Served::started();
        // B and C are silent, so A continues alone in view 2. No other server has the writes that it accepts.
        let alone = "view 2: primary @1, no backup";
        assert_eq!(served.pass(&[(A, 1, 0)]), format!("{alone} (not acknowledged)"));
        assert_eq!(served.pass(&[(A, 2, 0)]), alone);
        let (first, second) = (View { number: 1, primary: A, backup: Some(B) }, served.service.view());
        // A crashes, and the service loses its disk. B and C are back, and B held view 1.
        served.register = Register::default();
        served.service = ViewService::boot(&served.register, served.desk.now);
        for _ in 0..8 {
            served.desk.now += Micros::ms(250);
            served.ping(B, 0, Some(first), 0);
            assert_eq!(served.ping(C, 0, None, 0), "none");
        }
        assert_eq!(
            served.desk.notes.last().map(String::as_str),
            Some("no view on disk: waiting for a heartbeat from every server")
        );
        assert_eq!(served.ping(A, 0, second, 9), "view 3: primary @1, backup @2 (not acknowledged)");
    }

    /// A known limitation: the service cannot recover a view that it announced but that no server has persisted. The
    /// literature assumes a service that never loses state, such as a replicated one.
    #[test]
    fn a_service_that_lost_its_disk_may_give_a_number_twice() {
        let mut served = Served::started();
        let held = served.service.view();
        assert_eq!(served.ping(A, 0, held, 1), "view 2: primary @2, backup @1 (not acknowledged)");
        served.register = Register::default();
        served.service = ViewService::boot(&served.register, served.desk.now);
        served.ping(A, 0, held, 1);
        for _ in 0..4 {
            served.desk.now += Micros::ms(250);
            served.ping(B, 0, held, 0);
        }
        // A has been silent since. The first view 2 had A as its backup, but this one has C.
        assert_eq!(served.ping(C, 0, None, 0), "view 2: primary @2, backup @3 (not acknowledged)");
    }

    #[test]
    fn a_backup_that_its_primary_cannot_reach_is_left_out_for_a_while() {
        let mut served = Served::started();
        let held = served.service.view();
        let report = Report { view: 1, held, life: Time(0), alone: 1 };
        served.service.on_ping(&mut served.desk, A, report, TIMEOUT, &[A, B, C]);
        served.sync();
        assert_eq!(served.view(), "view 2: primary @1, backup @3 (not acknowledged)");
    }

    #[test]
    fn a_paused_service_suspects_no_server() {
        let mut served = Served::started();
        served.desk.now += Micros::secs(60);
        let now = served.desk.now;
        served.service.forgive(now);
        served.service.tick(&mut served.desk, TIMEOUT, &[A, B, C]);
        served.sync();
        assert_eq!(served.view(), "view 1: primary @1, backup @2");
    }
}
