//! Checks the safety properties of Paxos, named as in Lamport 2001, from acceptor, proposer and learner events.
//!
//! A value is chosen as soon as a majority has accepted it in one ballot, whether or not any node knows that. An
//! acceptor that breaks a promise lost in a crash violates P1a directly; the other properties catch the consequences.

use std::rc::Rc;

use crate::common::state_machine::Command;
use crate::model::{Check, CheckKind, Event, Record, RecordKind, Violation, ViolationKind, World};
use crate::sim::{CompactSort, MemoryUsage, NodeId, RecordId, SortedMap};

use super::protocol::{Ballot, Instance, PaxosEvent};

const NAME: &str = "paxos";
const PROPERTY: &str = "Each instance chooses at most 1 value, that value was proposed, and nodes learn only chosen \
    values. Acceptors keep their promises (P1a), and every higher ballot proposes the chosen value (P2b).";
/// Number of instances to retain. Older ones are not checked.
pub const MAX_INSTANCES: usize = 1_024;
/// Number of proposals to retain per instance. The oldest are dropped first.
pub const MAX_PROPOSALS: usize = 64;

const CONFLICTING_PROPOSAL: ViolationKind = ViolationKind::new("conflicting-proposal");
const ACCEPTED_BELOW_PROMISE: ViolationKind = ViolationKind::new("accepted-below-promise");
const UNPROPOSED_VALUE: ViolationKind = ViolationKind::new("unproposed-value");
const TWO_VALUES_CHOSEN: ViolationKind = ViolationKind::new("two-values-chosen");
const WRONG_VALUE_LEARNED: ViolationKind = ViolationKind::new("wrong-value-learned");
const UNCHOSEN_VALUE_LEARNED: ViolationKind = ViolationKind::new("unchosen-value-learned");

#[derive(Clone, Debug)]
struct Proposal {
    ballot: Ballot,
    value: Command,
    record: RecordId,
    accepted_by: Vec<NodeId>,
}

/// The observed state of one instance, which Lamport 1998 calls a decree.
#[derive(Clone, Debug, Default)]
struct Decree {
    proposals: Vec<Proposal>,
    /// The first ballot that chose a value, that value, and the record of the deciding acceptance.
    chosen: Option<(Ballot, Command, RecordId)>,
}

/// The nodes of one group.
#[derive(Clone, Debug, Default)]
struct Cluster {
    acceptor_count: usize,
    promised: SortedMap<NodeId, (Ballot, RecordId)>,
    decrees: SortedMap<Instance, Rc<Decree>>,
}

#[derive(Clone, Debug, Default)]
struct PaxosCheck {
    clusters: SortedMap<u32, Cluster>,
    /// The properties already reported as violated. Each is reported once.
    reported: Vec<&'static str>,
}

/// A violation: the property's name, the cause, a description, and another record that is evidence for it.
type Finding = (&'static str, ViolationKind, String, RecordId);

impl Cluster {
    fn decree(&mut self, instance: Instance) -> Option<&mut Decree> {
        if self.decrees.len() >= MAX_INSTANCES && !self.decrees.contains_key(&instance) {
            let oldest = self.decrees.keys().next().copied()?;
            if instance < oldest {
                return None;
            }
            self.decrees.remove(&oldest);
        }
        Some(Rc::make_mut(self.decrees.or_default(instance)))
    }

    fn on_promised(&mut self, record: &Record, ballot: Ballot) {
        let highest = self.promised.or_insert_with(record.node, || (ballot, record.id));
        if highest.0 < ballot {
            *highest = (ballot, record.id);
        }
    }

    fn on_proposed(
        &mut self,
        record: &Record,
        node_name: &str,
        instance: Instance,
        ballot: Ballot,
        value: &Command,
    ) -> Option<Finding> {
        let decree = self.decree(instance)?;
        if !decree.proposals.iter().any(|proposal| proposal.ballot == ballot && proposal.value == *value) {
            if decree.proposals.len() >= MAX_PROPOSALS {
                decree.proposals.remove(0);
            }
            decree.proposals.push(Proposal {
                ballot,
                value: value.clone(),
                record: record.id,
                accepted_by: Vec::new(),
            });
        }
        let (chosen_ballot, chosen, evidence) = decree.chosen.as_ref()?;
        (*chosen_ballot < ballot && chosen != value).then(|| {
            let description = tr!(
                "{node_name} proposed {} in instance {instance}, ballot {ballot}, but {} was chosen in ballot {chosen_ballot}",
                value.short_label(),
                chosen.short_label()
            );
            ("P2b",CONFLICTING_PROPOSAL,  description, *evidence)
        })
    }

    fn on_accepted(
        &mut self,
        record: &Record,
        node_name: &str,
        instance: Instance,
        ballot: Ballot,
        value: &Command,
        findings: &mut Vec<Finding>,
    ) {
        if let Some((promised, evidence)) = self.promised.get(&record.node)
            && *promised > ballot
        {
            let description = tr!(
                "{node_name} accepted {} in instance {instance}, ballot {ballot}, after promising ballot {promised}",
                value.short_label()
            );
            findings.push(("P1a", ACCEPTED_BELOW_PROMISE, description, *evidence));
        }
        let majority = self.acceptor_count / 2 + 1;
        let Some(decree) = self.decree(instance) else { return };
        let Some(position) =
            decree.proposals.iter().position(|proposal| proposal.ballot == ballot && proposal.value == *value)
        else {
            let description =
                tr!("{node_name} accepted {} in instance {instance}, but no node proposed it", value.short_label());
            return findings.push(("Nontriviality", UNPROPOSED_VALUE, description, record.id));
        };
        let proposal = &mut decree.proposals[position];
        if !proposal.accepted_by.contains(&record.node) {
            proposal.accepted_by.push(record.node);
        }
        if proposal.accepted_by.len() < majority {
            return;
        }
        match &decree.chosen {
            None => {
                let later = decree.proposals.iter().find(|later| later.ballot > ballot && later.value != *value);
                if let Some(later) = later {
                    let description = tr!(
                        "{} was chosen in instance {instance}, ballot {ballot}, but {} was proposed in later ballot {}",
                        value.short_label(),
                        later.value.short_label(),
                        later.ballot
                    );
                    findings.push(("P2b", CONFLICTING_PROPOSAL, description, later.record));
                }
                decree.chosen = Some((ballot, value.clone(), record.id));
            }
            Some((chosen_ballot, chosen, evidence)) if chosen != value => {
                let description = tr!(
                    "instance {instance} chose both {} in ballot {chosen_ballot} and {} in ballot {ballot}",
                    chosen.short_label(),
                    value.short_label()
                );
                findings.push(("Consistency", TWO_VALUES_CHOSEN, description, *evidence));
            }
            Some(_) => {}
        }
    }

    fn on_learned(&mut self, record: &Record, node_name: &str, instance: Instance, value: &Command) -> Option<Finding> {
        let decree = self.decree(instance)?;
        match &decree.chosen {
            Some((_, chosen, _)) if chosen == value => None,
            Some((ballot, chosen, evidence)) => {
                let (value, chosen) = (value.short_label(), chosen.short_label());
                let description = tr!(
                    "{node_name} learned {value} in instance {instance}, but {chosen} was chosen in ballot {ballot}"
                );
                Some(("Consistency", WRONG_VALUE_LEARNED, description, *evidence))
            }
            None => {
                let description = tr!(
                    "{node_name} learned {} in instance {instance}, but no majority of the acceptors accepted it",
                    value.short_label()
                );
                Some(("Learner safety", UNCHOSEN_VALUE_LEARNED, description, record.id))
            }
        }
    }
}

impl Check for PaxosCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["proposed", "chosen"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        let RecordKind::Fact(Event::Paxos(event)) = &record.what else { return };
        let Some(node) = world.node(record.node) else { return };
        let cluster = self.clusters.or_default(node.template);
        let (node_name, mut findings) = (world.name(record.node), Vec::new());
        match event {
            PaxosEvent::Founded { acceptors } => cluster.acceptor_count = acceptors.len(),
            PaxosEvent::Promised { ballot } => cluster.on_promised(record, *ballot),
            PaxosEvent::Proposed { ballot, instance, value } => {
                findings.extend(cluster.on_proposed(record, node_name, *instance, *ballot, value));
            }
            PaxosEvent::Accepted { ballot, instance, value } => {
                cluster.on_accepted(record, node_name, *instance, *ballot, value, &mut findings);
            }
            PaxosEvent::Learnt { instance, value } => {
                findings.extend(cluster.on_learned(record, node_name, *instance, value))
            }
        }
        for (property, kind, description, other) in findings {
            if self.reported.contains(&property) {
                continue;
            }
            self.reported.push(property);
            let mut evidence = vec![other, record.id];
            evidence.compact_sort();
            evidence.dedup();
            let description = Rc::from(world.expand_names(&tr!("{property} is violated: {description}")));
            let (check, at, node) = (Rc::from(NAME), record.at, record.node);
            violations.push(Violation { check, kind, at, record: record.id, node, told: description, evidence });
        }
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        for cluster in self.clusters.values() {
            usage.add_exclusive(size_of::<Cluster>() + cluster.promised.bytes() + cluster.decrees.bytes());
            for decree in cluster.decrees.values() {
                let proposal_bytes = decree.proposals.len() * (size_of::<Proposal>() + 8 * size_of::<NodeId>());
                usage.add_shared(Rc::as_ptr(decree).addr(), size_of::<Decree>() + proposal_bytes);
            }
        }
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "at most one value is chosen per instance", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(PaxosCheck::default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::Time;

    fn value(number: u64) -> Command {
        Command::Ask { client: NodeId(9), number, key: 1, op: crate::common::kv::Op::Write(number) }
    }

    fn ballot(round: u64) -> Ballot {
        Ballot { round, node: NodeId(1) }
    }

    /// Returns the violations. A step is (node, action, round, value): promise, propose (`v`), accept or learn.
    fn violation_kinds(steps: &[(u32, char, u64, u64)]) -> Vec<ViolationKind> {
        let (mut cluster, mut findings) = (Cluster { acceptor_count: 3, ..Cluster::default() }, Vec::new());
        for (id, (node, action, round, number)) in (1..).zip(steps) {
            let event = PaxosEvent::Promised { ballot: ballot(*round) };
            let kind = RecordKind::Fact(Event::Paxos(event));
            let (at, cause) = (Time::ZERO, RecordId(0));
            let record = Record { id: RecordId(id), at, cause, node: NodeId(*node), before: None, what: kind };
            let (ballot, value) = (ballot(*round), value(*number));
            match action {
                'p' => cluster.on_promised(&record, ballot),
                'v' => findings.extend(cluster.on_proposed(&record, "node", 1, ballot, &value)),
                'a' => cluster.on_accepted(&record, "node", 1, ballot, &value, &mut findings),
                _ => findings.extend(cluster.on_learned(&record, "node", 1, &value)),
            }
        }
        findings.into_iter().map(|(_, kind, ..)| kind).collect()
    }

    #[test]
    fn each_violation_is_detected_and_a_valid_run_passes() {
        let prefix: &[_] =
            &[(1, 'p', 1, 0), (2, 'p', 1, 0), (1, 'v', 1, 7), (1, 'a', 1, 7), (2, 'p', 2, 0), (3, 'p', 2, 0)];
        assert_eq!(violation_kinds(prefix), []);
        // One acceptance does not choose a value: a later proposer that misses it gets its own value chosen.
        let other = [prefix, &[(1, 'v', 2, 8), (2, 'a', 2, 8), (3, 'a', 2, 8), (3, 'l', 0, 8)]].concat();
        assert_eq!(violation_kinds(&other), []);
        assert_eq!(
            violation_kinds(&[prefix, &[(2, 'a', 1, 7)][..]].concat()),
            [ACCEPTED_BELOW_PROMISE],
            "the acceptor promised a higher ballot"
        );
        assert_eq!(violation_kinds(&[(1, 'a', 1, 7)]), [UNPROPOSED_VALUE]);
        assert_eq!(violation_kinds(&[(1, 'v', 1, 7), (1, 'a', 1, 7), (1, 'l', 0, 7)]), [UNCHOSEN_VALUE_LEARNED]);
        let chosen = [(1, 'v', 1, 7), (1, 'a', 1, 7), (2, 'a', 1, 7)];
        assert_eq!(violation_kinds(&[&chosen[..], &[(2, 'v', 2, 8)]].concat()), [CONFLICTING_PROPOSAL]);
        let chosen_twice = [&chosen[..], &[(2, 'v', 2, 8), (2, 'a', 2, 8), (3, 'a', 2, 8), (3, 'l', 0, 8)]].concat();
        assert_eq!(violation_kinds(&chosen_twice), [CONFLICTING_PROPOSAL, TWO_VALUES_CHOSEN, WRONG_VALUE_LEARNED]);
    }
}
