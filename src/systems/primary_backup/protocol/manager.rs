//! The view manager, which decides views and appoints only a primary that has every acknowledged write.
//!
//! Before deciding, the manager seals the servers so that their reported positions stay accurate. It also waits until
//! the old primary is sealed or its lease has expired. A view becomes active when its primary reports that enough
//! backups have its state. Until then the primary serves no client, so skipping the view loses nothing.
//!
//! A manager that has lost its disk waits for a report from every connected server, numbers its views above any that
//! they know, and waits out any lease that it may have granted.

use std::rc::Rc;

use crate::common::health::FailureDetector;
use crate::sim::{Disk, Micros, NodeId, Port, SortedMap, Time};

use super::{Heartbeat, Message, View};

/// The maximum number of servers that a manager tracks. Further ones are ignored.
pub const MAX_SERVERS: usize = 64;
/// The minimum lifetime of a view before a new server is admitted.
const MIN_VIEW_DURATION: Micros = Micros::secs(1);

crate::choice! {
    /// The number of backups that must store a write before it is acknowledged.
    pub enum ReplicationMode {
        /// A write is acknowledged after every backup in the view has stored it.
        All = "all",
        /// A write is acknowledged after a set minimum number of backups have stored it.
        Some = "some",
        /// A write is acknowledged before any backup has stored it, so a failover can lose it.
        None = "none",
    }
}

/// A manager's configuration.
#[derive(Clone, Copy, Debug)]
pub struct ManagerConfig {
    /// How many backups must have a write before it is acknowledged.
    pub acknowledge: ReplicationMode,
    /// The number of backups for [`ReplicationMode::Some`].
    pub some: u32,
    /// The failure timeout: a server that is silent for this long is declared failed.
    pub patience: Micros,
    /// The duration of the primary's lease.
    pub lease: Micros,
}

/// A view as the manager stores it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ViewRecord {
    pub view: View,
    /// The incarnation (boot time) of each member when it was appointed.
    pub lives: Rc<[(NodeId, Time)]>,
}

/// A manager's disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ManagerStore {
    /// The newest view.
    pub decided: Option<ViewRecord>,
    /// The newest active view. Every client reply was sent in this view or an earlier one.
    pub active: Option<View>,
}

/// A write to a manager's disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Write {
    /// Records a new view.
    Decide(ViewRecord),
    /// Marks a view as active.
    Activate(View),
}

impl Disk for ManagerStore {
    type Write = Write;
    fn apply(&mut self, write: Write) {
        match write {
            Write::Decide(decided) => self.decided = Some(decided),
            Write::Activate(view) => self.active = Some(view),
        }
    }
}

/// Signals that a write is durable.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Timer(pub Write);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct ServerStatus {
    detector: FailureDetector,
    heartbeat: Heartbeat,
}

/// The protocol state of the view manager.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Manager {
    store: ManagerStore,
    servers: SortedMap<NodeId, ServerStatus>,
    /// The upcoming view for which servers are being sealed.
    pending_view: Option<u64>,
    writing: bool,
    /// The time of the boot or of the last view decision.
    decided_at: Time,
    booted_at: Time,
    /// The latest time at which a granted lease may still be valid.
    lease_expiry: Time,
}

/// A [`Port`] with this protocol's types.
pub trait ManagerPort: Port<Message = Message, Timer = Timer, Write = Write> {}

impl<P: Port<Message = Message, Timer = Timer, Write = Write>> ManagerPort for P {}

impl Manager {
    /// Starts or restarts the manager from its disk.
    pub fn boot(store: &ManagerStore, now: Time, config: &ManagerConfig) -> Manager {
        Manager {
            store: store.clone(),
            servers: SortedMap::new(),
            pending_view: None,
            writing: false,
            decided_at: now,
            booted_at: now,
            // The manager may have granted a lease just before it crashed.
            lease_expiry: now + with_drift_margin(config.lease),
        }
    }
    /// Returns the newest view.
    pub fn view(&self) -> Option<&View> {
        self.store.decided.as_ref().map(|decided| &decided.view)
    }
    /// Returns whether the newest view is active.
    pub fn active(&self) -> bool {
        self.view().is_some_and(|view| self.store.active.as_ref().is_some_and(|active| active == view))
    }
    /// Returns the number of the upcoming view, if a view change is in progress.
    pub fn pending_view(&self) -> Option<u64> {
        self.pending_view
    }
    /// Resets all failure timeouts. Call it after the manager itself was paused.
    pub fn reset_timeouts(&mut self, now: Time) {
        for status in self.servers.values_mut() {
            status.detector.on_heartbeat(now);
        }
    }

    /// Handles a server's heartbeat.
    pub fn on_report<P: ManagerPort>(
        &mut self,
        port: &mut P,
        from: NodeId,
        heartbeat: Heartbeat,
        config: &ManagerConfig,
        connected: &[NodeId],
    ) {
        if self.servers.len() >= MAX_SERVERS && !self.servers.contains_key(&from) {
            return;
        }
        self.servers.insert(from, ServerStatus { detector: FailureDetector::new(port.now()), heartbeat });
        let ready = self.view().is_some_and(|view| view.primary == from && view.number == heartbeat.active);
        if ready && !self.active() && !self.writing && self.pending_view.is_none() {
            self.persist(port, self.view().cloned().map(Write::Activate));
        }
        self.advance_view_change(port, config, connected);
        self.send_view_or_seal(port, from, config);
    }

    fn persist<P: ManagerPort>(&mut self, port: &mut P, write: Option<Write>) {
        if let Some(write) = write {
            self.writing = true;
            port.persist(write.clone(), Some(Timer(write)));
        }
    }

    /// Sends a server `Seal` during a view change, and the current view otherwise.
    fn send_view_or_seal<P: ManagerPort>(&mut self, port: &mut P, to: NodeId, config: &ManagerConfig) {
        let Some(status) = self.servers.get(&to) else { return };
        if let Some(number) = self.pending_view {
            return port.send(to, Message::Seal { number });
        }
        let Some(view) = self.view().cloned() else { return };
        let (confirmed, sent) = (self.active(), status.heartbeat.sent);
        if confirmed && view.primary == to {
            self.lease_expiry = self.lease_expiry.max(port.now() + with_drift_margin(config.lease));
        }
        port.send(to, Message::Appoint { view, confirmed, sent, lease: config.lease });
    }

    fn broadcast_view_or_seal<P: ManagerPort>(&mut self, port: &mut P, config: &ManagerConfig) {
        let servers: Vec<NodeId> = self.servers.keys().copied().collect();
        for server in servers {
            self.send_view_or_seal(port, server, config);
        }
    }

    /// Checks for failures and starts or advances a view change.
    pub fn tick<P: ManagerPort>(&mut self, port: &mut P, config: &ManagerConfig, connected: &[NodeId]) {
        // A disconnected server never returns under the same ID.
        self.servers.retain(|server, _| connected.contains(server));
        self.advance_view_change(port, config, connected);
    }

    /// Handles a completed disk write.
    pub fn on_timer<P: ManagerPort>(&mut self, port: &mut P, Timer(write): Timer, config: &ManagerConfig) {
        self.writing = false;
        if let Write::Decide(decided) = &write {
            self.pending_view = None;
            self.decided_at = port.now();
            port.note(decided.view.to_string());
        }
        self.store.apply(write);
        self.broadcast_view_or_seal(port, config);
    }

    fn live_servers(&self, now: Time, config: &ManagerConfig) -> Vec<(NodeId, Heartbeat)> {
        let unsuspected = self.servers.iter().filter(|(_, status)| !status.detector.suspects(now, config.patience));
        unsuspected.map(|(server, status)| (*server, status.heartbeat)).collect()
    }

    fn required_acks(backups: usize, config: &ManagerConfig) -> u32 {
        match config.acknowledge {
            ReplicationMode::All => backups as u32,
            ReplicationMode::Some => config.some.min(backups as u32),
            ReplicationMode::None => 0,
        }
    }

    /// Returns whether the view must change: a member timed out or restarted, a new server is waiting, the required
    /// number of acknowledgments changed, or a server is sealed for a later view. The last case occurs when the manager
    /// crashes during a view change, because a sealed server never rejoins the old view.
    fn needs_view_change(&self, now: Time, config: &ManagerConfig) -> bool {
        let Some(decided) = &self.store.decided else { return true };
        let alive = self.live_servers(now, config);
        let is_old_enough = now.since(self.decided_at) > MIN_VIEW_DURATION;
        // After a boot, give each member one failure timeout to send its first heartbeat.
        let is_past_grace =
            |server: &NodeId| now.since(self.booted_at) > config.patience || self.servers.contains_key(server);
        let has_lost_member = decided.lives.iter().any(|(server, incarnation)| {
            is_past_grace(server)
                && !alive.iter().any(|(other, heartbeat)| other == server && heartbeat.life == *incarnation)
        });
        let has_newcomer = alive.iter().any(|(server, _)| !decided.lives.iter().any(|(other, _)| other == server));
        let acks = Manager::required_acks(decided.view.backups.len(), config);
        let is_interrupted = alive.iter().any(|(_, heartbeat)| heartbeat.sealed > decided.view.number);
        has_lost_member || is_interrupted || is_old_enough && (has_newcomer || acks != decided.view.acks)
    }

    fn advance_view_change<P: ManagerPort>(&mut self, port: &mut P, config: &ManagerConfig, connected: &[NodeId]) {
        let now = port.now();
        let alive = self.live_servers(now, config);
        if self.writing || alive.is_empty() {
            return;
        }
        if self.pending_view.is_none() {
            if !self.needs_view_change(now, config) {
                return;
            }
            // A manager that lost its disk may have announced the view that they are sealed for, so skip that number.
            let skip = u64::from(self.store.decided.is_none());
            let next_view = |heartbeat: &Heartbeat| (heartbeat.sealed + skip).max(heartbeat.held + 1);
            let min_view = alive.iter().map(|(_, heartbeat)| next_view(heartbeat)).max().unwrap_or(1);
            self.pending_view = Some(min_view.max(self.view().map_or(0, |view| view.number) + 1));
            self.broadcast_view_or_seal(port, config);
        }
        let Some(number) = self.pending_view else { return };
        let sealed: Vec<(NodeId, Heartbeat)> =
            alive.iter().filter(|(_, heartbeat)| heartbeat.sealed >= number).copied().collect();
        // On first boot or after losing its disk, the manager waits for every connected server.
        let all_reported = connected.iter().all(|server| self.servers.contains_key(server));
        let is_premature = self.store.decided.is_none() && !all_reported;
        if sealed.len() < alive.len() || is_premature || !self.is_lease_released(&sealed, now) {
            return;
        }
        if let Some(next) = self.next_view(number, &sealed, config) {
            self.persist(port, Some(Write::Decide(next)));
        }
    }

    /// Returns whether the old primary can no longer serve. A manager without a stored view does not know the old
    /// primary, so it treats every server that has ever been in a view as one.
    fn is_lease_released(&self, sealed: &[(NodeId, Heartbeat)], now: Time) -> bool {
        let is_sealed = |server: NodeId| sealed.iter().any(|(other, _)| *other == server);
        let mut servers = self.servers.iter();
        now >= self.lease_expiry
            || match &self.store.active {
                Some(active) => is_sealed(active.primary),
                None if self.store.decided.is_some() => false,
                None => servers.all(|(server, status)| status.heartbeat.held == 0 || is_sealed(*server)),
            }
    }

    /// Returns the next view, or `None` if no sealed server is certain to have every acknowledged write.
    fn next_view(&self, number: u64, sealed: &[(NodeId, Heartbeat)], config: &ManagerConfig) -> Option<ViewRecord> {
        let old_primary = self.view().map(|view| view.primary);
        // On a tie, the old primary stays. Otherwise, the lowest ID wins.
        let rank = |(server, heartbeat): &&(NodeId, Heartbeat)| {
            (heartbeat.held, heartbeat.position, Some(*server) == old_primary, std::cmp::Reverse(*server))
        };
        let (primary, best) = sealed.iter().max_by_key(rank)?;
        if let Some(active) = &self.store.active {
            let has_active_view = |server: &NodeId| {
                sealed.iter().any(|(other, heartbeat)| other == server && heartbeat.held == active.number)
            };
            let sealed_backups = active.backups.iter().filter(|server| has_active_view(server)).count();
            let needed = if active.acks == 0 { 1 } else { active.backups.len() + 1 - active.acks as usize };
            let is_up_to_date =
                best.held > active.number || has_active_view(&active.primary) || sealed_backups >= needed;
            if !is_up_to_date {
                return None;
            }
        }
        let backups: Vec<NodeId> =
            sealed.iter().map(|(server, _)| *server).filter(|server| server != primary).collect();
        let acks = Manager::required_acks(backups.len(), config);
        let view = View { number, primary: *primary, backups: backups.into(), acks };
        Some(ViewRecord { view, lives: sealed.iter().map(|(server, heartbeat)| (*server, heartbeat.life)).collect() })
    }
}

/// Returns the lease duration as the manager counts it, with 10% added for clock drift.
fn with_drift_margin(lease: Micros) -> Micros {
    lease.scaled(1_100)
}
