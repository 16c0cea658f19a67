//! Checks snapshots of running branches (Chandy and Lamport 1985) against the true order of events.
//!
//! - Consistent cut: no recorded state includes a receive whose send is missing from the sender's recorded state. The
//!   auditor, which decides this from vector clocks, must reach the same verdict.
//! - Channel state: a channel's recorded state is exactly the transfers sent before the sender recorded its state and
//!   received after the receiver recorded its own.
//! - Conservation: a snapshot totals the opening balances. Every received transfer was sent, and is received only once.
//!
//! The paper assumes a fixed set of processes and channels. There is no verdict while that set changes, or after a
//! process or channel is removed or a disk loses data.

use std::rc::Rc;

use crate::model::{
    Check, CheckKind, DISK_LOSS_REASON, Event, Inconclusive, LimitTracker, Record, RecordKind, Violation,
    ViolationKind, World,
};
use crate::sim::{MemoryUsage, NodeId, RecordId, SortedMap};

use super::auditor::snapshot_name;
use super::finding::{Finding, to_violation};
use super::protocol::BankEvent;

const NAME: &str = "snapshot";
const PROPERTY: &str = "Every snapshot is a consistent cut, records the transfers in flight on each channel and has \
    the correct total. Every received transfer was sent, and is received only once.";
/// Number of transfers kept per channel. A snapshot that may involve older ones is not checked.
pub const MAX_TRANSFERS: usize = 1_024;
/// Number of snapshots kept. Older ones are not checked.
pub const MAX_SNAPSHOTS: usize = 8;

const PHANTOM_TRANSFER: ViolationKind = ViolationKind::new("phantom-transfer");
const DUPLICATE_TRANSFER: ViolationKind = ViolationKind::new("duplicate-transfer");
const ALTERED_TRANSFER: ViolationKind = ViolationKind::new("altered-transfer");
const INCONSISTENT_CUT: ViolationKind = ViolationKind::new("inconsistent-cut");
const WRONG_CHANNEL_STATE: ViolationKind = ViolationKind::new("wrong-channel-state");
const INCONSISTENT_CUT_ACCEPTED: ViolationKind = ViolationKind::new("inconsistent-cut-accepted");
const CONSISTENT_CUT_REJECTED: ViolationKind = ViolationKind::new("consistent-cut-rejected");
const WRONG_TOTAL: ViolationKind = ViolationKind::new("wrong-total");

/// A transfer, with the records of its send and receive.
#[derive(Clone, Copy, Debug)]
struct Transfer {
    amount: u64,
    sent: RecordId,
    received: Option<RecordId>,
}

/// A branch's part of a snapshot: the record at which it saved its state, and its recorded channel states.
#[derive(Clone, Debug)]
struct LocalSnapshot {
    record: RecordId,
    channels: Vec<(NodeId, u64)>,
}

/// Checks that snapshots are consistent and complete.
#[derive(Clone, Debug, Default)]
struct SnapshotCheck {
    opening_balances: SortedMap<NodeId, u64>,
    /// Transfers, by channel and sequence number.
    channels: SortedMap<(NodeId, NodeId), Rc<SortedMap<u64, Transfer>>>,
    snapshots: SortedMap<u64, SortedMap<NodeId, LocalSnapshot>>,
    /// The last record that added a process or channel, or evicted a transfer.
    last_change: RecordId,
    reported: Vec<&'static str>,
    limit: LimitTracker,
}

impl SnapshotCheck {
    fn on_send(&mut self, record: RecordId, channel: (NodeId, NodeId), seq: u64, amount: u64) {
        let transfers = Rc::make_mut(self.channels.or_default(channel));
        if transfers.len() >= MAX_TRANSFERS {
            let first = transfers.keys().next().copied();
            first.and_then(|first| transfers.remove(&first));
            self.last_change = record;
        }
        transfers.insert(seq, Transfer { amount, sent: record, received: None });
    }

    fn on_receive(&mut self, record: RecordId, channel: (NodeId, NodeId), seq: u64, amount: u64) -> Option<Finding> {
        let transfers = Rc::make_mut(self.channels.or_default(channel));
        let (from, to) = channel;
        let Some(transfer) = transfers.get_mut(&seq) else {
            let was_evicted = transfers.keys().next().is_some_and(|first| seq < *first);
            let description = tr!("{to} receives {amount} coins that {from} never sent");
            return (!was_evicted).then_some(("Conservation", PHANTOM_TRANSFER, description, record));
        };
        let (first_receive, sent_amount) = (transfer.received, transfer.amount);
        transfer.received = first_receive.or(Some(record));
        match first_receive {
            Some(first_receive) => Some((
                "Conservation",
                DUPLICATE_TRANSFER,
                tr!("{to} receives {amount} coins from {from} twice"),
                first_receive,
            )),
            None if amount != sent_amount => Some((
                "Conservation",
                ALTERED_TRANSFER,
                tr!("{to} receives {amount} coins, but {from} sent {sent_amount}"),
                transfer.sent,
            )),
            None => None,
        }
    }

    /// Checks a completed snapshot against the true order of events.
    fn check_snapshot(
        &self,
        branches: &[NodeId],
        snapshot: u64,
        total: u64,
        claimed_consistent: bool,
    ) -> Option<Finding> {
        let locals = self.snapshots.get(&snapshot)?;
        let recorded = |node: &NodeId| locals.get(node).map(|local| local.record);
        let first = branches.iter().filter_map(recorded).min()?;
        if branches.len() != self.opening_balances.len()
            || branches.iter().any(|node| recorded(node).is_none())
            || first <= self.last_change
        {
            return None;
        }
        let (mut cut_violation, mut channel_violation) = (None, None);
        for (index, from) in branches.iter().enumerate() {
            for to in branches.iter().enumerate().filter(|(other, _)| *other != index).map(|(_, to)| to) {
                let (sender, receiver) = (recorded(from)?, locals.get(to)?);
                let transfers = self.channels.get(&(*from, *to));
                let mut in_flight = 0;
                for transfer in transfers.iter().flat_map(|transfers| transfers.values()) {
                    let (sent_before_cut, received_after_cut) =
                        (transfer.sent < sender, transfer.received.is_none_or(|received| received > receiver.record));
                    if sent_before_cut && received_after_cut {
                        in_flight += transfer.amount;
                    } else if !sent_before_cut && !received_after_cut {
                        let description = tr!(
                            "in snapshot {snapshot}, {to} has received {} coins that {from} has not yet sent",
                            transfer.amount,
                            snapshot = snapshot_name(snapshot)
                        );
                        cut_violation =
                            cut_violation.or(Some(("Consistent cut", INCONSISTENT_CUT, description, transfer.sent)));
                    }
                }
                let recorded_amount =
                    receiver.channels.iter().find(|(source, _)| source == from).map_or(0, |(_, amount)| *amount);
                if recorded_amount != in_flight {
                    let description = tr!(
                        "snapshot {snapshot} records {recorded_amount} coins in flight from {from} to {to} \
                         instead of {in_flight}",
                        snapshot = snapshot_name(snapshot)
                    );
                    channel_violation =
                        channel_violation.or(Some(("Channel state", WRONG_CHANNEL_STATE, description, sender)));
                }
            }
        }
        let expected: u64 = self.opening_balances.values().sum();
        if claimed_consistent && cut_violation.is_some() {
            let description = tr!(
                "snapshot {snapshot} is inconsistent, but its vector clocks indicate a consistent cut",
                snapshot = snapshot_name(snapshot)
            );
            return Some(("Consistent cut", INCONSISTENT_CUT_ACCEPTED, description, first));
        }
        if !claimed_consistent && cut_violation.is_none() {
            let description = tr!(
                "snapshot {snapshot} is consistent, but its vector clocks indicate an inconsistent cut",
                snapshot = snapshot_name(snapshot)
            );
            return Some(("Consistent cut", CONSISTENT_CUT_REJECTED, description, first));
        }
        cut_violation.or(channel_violation).or_else(|| {
            let description = tr!(
                "snapshot {snapshot} totals {total} coins instead of {expected}",
                snapshot = snapshot_name(snapshot)
            );
            (total != expected).then_some(("Conservation", WRONG_TOTAL, description, first))
        })
    }

    fn on_event(&mut self, record: RecordId, node: NodeId, event: &BankEvent) -> Option<Finding> {
        match event {
            BankEvent::Opened { balance } => {
                self.opening_balances.insert(node, *balance);
                self.last_change = record;
                None
            }
            BankEvent::Paid { to, number: seq, amount, .. } => {
                self.on_send(record, (node, *to), *seq, *amount);
                None
            }
            BankEvent::Got { from, number: seq, amount, .. } => self.on_receive(record, (*from, node), *seq, *amount),
            BankEvent::Recorded { snapshot, .. } => {
                if self.snapshots.len() >= MAX_SNAPSHOTS && !self.snapshots.contains_key(snapshot) {
                    let first = self.snapshots.keys().next().copied();
                    first.and_then(|first| self.snapshots.remove(&first));
                }
                self.snapshots.or_default(*snapshot).insert(node, LocalSnapshot { record, channels: Vec::new() });
                None
            }
            BankEvent::Closed { snapshot, channels } => {
                self.snapshots.get_mut(snapshot)?.get_mut(&node)?.channels.clone_from(channels);
                None
            }
            BankEvent::Totalled { snapshot, of: branches, total, consistent, .. } => {
                self.check_snapshot(branches, *snapshot, *total, *consistent)
            }
        }
    }
}

impl Check for SnapshotCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["recorded"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        let event = match &record.what {
            RecordKind::Crashed { disk_lost: true } | RecordKind::Unsynced { .. } => {
                return self.limit.mark_inconclusive(record.at, DISK_LOSS_REASON);
            }
            RecordKind::Removed { .. } | RecordKind::Unwired { .. } => {
                return self.limit.mark_inconclusive(record.at, "a channel was removed");
            }
            RecordKind::Placed | RecordKind::Wired { .. } => {
                self.last_change = record.id;
                return;
            }
            RecordKind::Fact(Event::Branch(event)) if self.limit.0.is_none() => event,
            _ => return,
        };
        let finding =
            self.on_event(record.id, record.node, event).filter(|(property, ..)| !self.reported.contains(property));
        if let Some(finding) = finding {
            self.reported.push(finding.0);
            violations.push(to_violation(NAME, finding, record, world));
        }
    }
    fn doubt(&self) -> Option<Inconclusive> {
        self.limit.0
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        usage.add_exclusive(self.channels.bytes() + self.opening_balances.bytes() + self.snapshots.bytes());
        for transfers in self.channels.values() {
            usage.add_shared(Rc::as_ptr(transfers).addr(), transfers.bytes());
        }
        for locals in self.snapshots.values() {
            usage.add_exclusive(locals.bytes() + locals.values().map(|local| local.channels.len() * 16).sum::<usize>());
        }
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "every snapshot is consistent", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(SnapshotCheck::default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::systems::logical_clocks::clocks::LogicalTime;

    const P: NodeId = NodeId(1);
    const Q: NodeId = NodeId(2);

    fn sent(seq: u64, amount: u64) -> (NodeId, BankEvent) {
        (P, BankEvent::Paid { to: Q, number: seq, amount, stamp: LogicalTime::default() })
    }
    fn received(seq: u64, amount: u64) -> (NodeId, BankEvent) {
        (Q, BankEvent::Got { from: P, number: seq, amount, stamp: LogicalTime::default() })
    }
    fn recorded(node: NodeId) -> (NodeId, BankEvent) {
        (node, BankEvent::Recorded { snapshot: 1, balance: 0 })
    }
    fn closed(amount: u64) -> (NodeId, BankEvent) {
        (Q, BankEvent::Closed { snapshot: 1, channels: vec![(P, amount)] })
    }
    fn totalled(total: u64, consistent: bool) -> (NodeId, BankEvent) {
        (NodeId(3), BankEvent::Totalled { snapshot: 1, of: Rc::from([P, Q]), total, due: 20, consistent })
    }

    /// Returns the properties violated by `steps`, after P and Q open with 10 coins each.
    fn violation_kinds(steps: Vec<(NodeId, BankEvent)>) -> Vec<ViolationKind> {
        let opened = [P, Q].map(|node| (node, BankEvent::Opened { balance: 10 }));
        let mut check = SnapshotCheck::default();
        let events = opened.into_iter().chain(steps).enumerate();
        events
            .filter_map(|(id, (node, event))| check.on_event(RecordId(id as u64 + 1), node, &event))
            .map(|(_, kind, ..)| kind)
            .collect()
    }

    #[test]
    fn detects_each_snapshot_violation() {
        let in_flight = |amount, total| {
            violation_kinds(vec![
                sent(1, 4),
                recorded(P),
                recorded(Q),
                received(1, 4),
                closed(amount),
                totalled(total, true),
            ])
        };
        assert_eq!(in_flight(4, 20), []);
        assert_eq!(in_flight(0, 16), [WRONG_CHANNEL_STATE]);
        assert_eq!(in_flight(4, 19), [WRONG_TOTAL]);
        // Sent after P recorded but received before Q recorded, so the total is 24 instead of 20.
        let double_counted = |is_detected: bool| {
            violation_kinds(vec![
                recorded(P),
                sent(1, 4),
                received(1, 4),
                recorded(Q),
                closed(0),
                totalled(24, !is_detected),
            ])
        };
        assert_eq!(double_counted(true), [INCONSISTENT_CUT]);
        assert_eq!(double_counted(false), [INCONSISTENT_CUT_ACCEPTED]);
        let false_alarm = violation_kinds(vec![recorded(P), recorded(Q), closed(0), totalled(20, false)]);
        assert_eq!(false_alarm, [CONSISTENT_CUT_REJECTED]);
    }

    #[test]
    fn detects_fabricated_and_duplicate_transfers() {
        assert_eq!(violation_kinds(vec![sent(1, 4), received(1, 4)]), []);
        assert_eq!(violation_kinds(vec![sent(1, 4), received(1, 4), received(1, 4)]), [DUPLICATE_TRANSFER]);
        assert_eq!(violation_kinds(vec![received(1, 4)]), [PHANTOM_TRANSFER]);
        assert_eq!(violation_kinds(vec![sent(1, 4), received(1, 5)]), [ALTERED_TRANSFER]);
    }
}
