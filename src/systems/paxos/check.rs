//! Checks the safety properties of Paxos, named as in Lamport 2001, from acceptor, proposer and learner events.
//!
//! A value is chosen as soon as a majority has accepted it in one ballot, whether or not any node knows that. An
//! acceptor that breaks a promise lost in a crash violates P1a directly; the other properties catch the consequences.

use std::rc::Rc;

use crate::common::state_machine::Command;
use crate::model::{Check, CheckKind, Fact, Record, Violation, What, World};
use crate::sim::{NodeId, RecordId, Scale, Table};

use super::protocol::{Ballot, Instance, Told};

const NAME: &str = "paxos";
const PROMISE: &str = "Each instance chooses at most 1 value, that value was proposed, and nodes learn only chosen \
    values. Acceptors keep their promises (P1a), and every higher ballot proposes the chosen value (P2b).";
/// Number of instances to retain. Older ones are not checked.
pub const REMEMBERED: usize = 1_024;
/// Number of proposals to retain per instance. The oldest are dropped first.
pub const PROPOSALS: usize = 64;

#[derive(Clone, Debug)]
struct Proposal {
    ballot: Ballot,
    value: Command,
    record: RecordId,
    accepted: Vec<NodeId>,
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
    acceptors: usize,
    promised: Table<NodeId, (Ballot, RecordId)>,
    decrees: Table<Instance, Rc<Decree>>,
}

#[derive(Clone, Debug, Default)]
struct Paxos {
    clusters: Table<u32, Cluster>,
    /// The properties already reported as violated. Each is reported once.
    told: Vec<&'static str>,
}

/// A violation: the property's name, a description, and another record that is evidence for it.
type Finding = (&'static str, String, RecordId);

impl Cluster {
    fn decree(&mut self, instance: Instance) -> Option<&mut Decree> {
        if self.decrees.len() >= REMEMBERED && !self.decrees.contains_key(&instance) {
            let oldest = self.decrees.keys().next().copied()?;
            if instance < oldest {
                return None;
            }
            self.decrees.remove(&oldest);
        }
        Some(Rc::make_mut(self.decrees.or_default(instance)))
    }

    fn promises(&mut self, record: &Record, ballot: Ballot) {
        let highest = self.promised.or_insert_with(record.node, || (ballot, record.id));
        if highest.0 < ballot {
            *highest = (ballot, record.id);
        }
    }

    fn proposes(
        &mut self,
        record: &Record,
        me: &str,
        instance: Instance,
        of: Ballot,
        value: &Command,
    ) -> Option<Finding> {
        let decree = self.decree(instance)?;
        if !decree.proposals.iter().any(|known| known.ballot == of && known.value == *value) {
            if decree.proposals.len() >= PROPOSALS {
                decree.proposals.remove(0);
            }
            decree.proposals.push(Proposal {
                ballot: of,
                value: value.clone(),
                record: record.id,
                accepted: Vec::new(),
            });
        }
        let (ballot, chosen, shown) = decree.chosen.as_ref()?;
        (*ballot < of && chosen != value).then(|| {
            let told = tr!(
                "{me} proposed {} in instance {instance}, ballot {of}, but {} was chosen in ballot {ballot}",
                value.short(),
                chosen.short()
            );
            ("P2b", told, *shown)
        })
    }

    fn accepts(
        &mut self,
        record: &Record,
        me: &str,
        instance: Instance,
        of: Ballot,
        value: &Command,
        found: &mut Vec<Finding>,
    ) {
        if let Some((promised, shown)) = self.promised.get(&record.node)
            && *promised > of
        {
            let told = tr!(
                "{me} accepted {} in instance {instance}, ballot {of}, after promising ballot {promised}",
                value.short()
            );
            found.push(("P1a", told, *shown));
        }
        let majority = self.acceptors / 2 + 1;
        let Some(decree) = self.decree(instance) else { return };
        let Some(place) = decree.proposals.iter().position(|known| known.ballot == of && known.value == *value) else {
            let told = tr!("{me} accepted {} in instance {instance}, but no node proposed it", value.short());
            return found.push(("Nontriviality", told, record.id));
        };
        let proposal = &mut decree.proposals[place];
        if !proposal.accepted.contains(&record.node) {
            proposal.accepted.push(record.node);
        }
        if proposal.accepted.len() < majority {
            return;
        }
        match &decree.chosen {
            None => {
                let later = decree.proposals.iter().find(|later| later.ballot > of && later.value != *value);
                if let Some(later) = later {
                    let told = tr!(
                        "{} was chosen in instance {instance}, ballot {of}, but {} was proposed in later ballot {}",
                        value.short(),
                        later.value.short(),
                        later.ballot
                    );
                    found.push(("P2b", told, later.record));
                }
                decree.chosen = Some((of, value.clone(), record.id));
            }
            Some((ballot, chosen, shown)) if chosen != value => {
                let told = tr!(
                    "instance {instance} chose both {} in ballot {ballot} and {} in ballot {of}",
                    chosen.short(),
                    value.short()
                );
                found.push(("Consistency", told, *shown));
            }
            Some(_) => {}
        }
    }

    fn learns(&mut self, record: &Record, me: &str, instance: Instance, value: &Command) -> Option<Finding> {
        let decree = self.decree(instance)?;
        match &decree.chosen {
            Some((_, chosen, _)) if chosen == value => None,
            Some((ballot, chosen, shown)) => {
                let (value, chosen) = (value.short(), chosen.short());
                let told =
                    tr!("{me} learned {value} in instance {instance}, but {chosen} was chosen in ballot {ballot}");
                Some(("Consistency", told, *shown))
            }
            None => {
                let told = tr!(
                    "{me} learned {} in instance {instance}, but no majority of the acceptors accepted it",
                    value.short()
                );
                Some(("Learner safety", told, record.id))
            }
        }
    }
}

impl Check for Paxos {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROMISE
    }
    fn events(&self) -> &'static [&'static str] {
        &["proposed", "chosen"]
    }
    fn observe(&mut self, record: &Record, world: &World, found: &mut Vec<Violation>) {
        let What::Fact(Fact::Paxos(told)) = &record.what else { return };
        let Some(node) = world.node(record.node) else { return };
        let cluster = self.clusters.or_default(node.template);
        let (me, mut violations) = (world.name(record.node), Vec::new());
        match told {
            Told::Founded { acceptors } => cluster.acceptors = acceptors.len(),
            Told::Promised { ballot } => cluster.promises(record, *ballot),
            Told::Proposed { ballot, instance, value } => {
                violations.extend(cluster.proposes(record, me, *instance, *ballot, value));
            }
            Told::Accepted { ballot, instance, value } => {
                cluster.accepts(record, me, *instance, *ballot, value, &mut violations);
            }
            Told::Learnt { instance, value } => violations.extend(cluster.learns(record, me, *instance, value)),
        }
        for (property, told, other) in violations {
            if self.told.contains(&property) {
                continue;
            }
            self.told.push(property);
            let mut evidence = vec![other, record.id];
            evidence.sort_unstable();
            evidence.dedup();
            let told = Rc::from(world.named(&tr!("{property} is violated: {told}")));
            let (check, at, node) = (Rc::from(NAME), record.at, record.node);
            found.push(Violation { check, at, record: record.id, node, told, evidence });
        }
    }
    fn weigh(&self, scale: &mut Scale) {
        for cluster in self.clusters.values() {
            scale.own(size_of::<Cluster>() + cluster.promised.bytes() + cluster.decrees.bytes());
            for decree in cluster.decrees.values() {
                let held = decree.proposals.len() * (size_of::<Proposal>() + 8 * size_of::<NodeId>());
                scale.shared(Rc::as_ptr(decree).addr(), size_of::<Decree>() + held);
            }
        }
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "at most one value is chosen per instance", promise: PROMISE, make };

fn make() -> Box<dyn Check> {
    Box::new(Paxos::default())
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
    fn found(steps: &[(u32, char, u64, u64)]) -> Vec<&'static str> {
        let (mut cluster, mut violations) = (Cluster { acceptors: 3, ..Cluster::default() }, Vec::new());
        for (id, (node, what, round, number)) in (1..).zip(steps) {
            let told = Told::Promised { ballot: ballot(*round) };
            let what_happened = What::Fact(Fact::Paxos(told));
            let (at, cause) = (Time::ZERO, RecordId(0));
            let record = Record { id: RecordId(id), at, cause, node: NodeId(*node), before: None, what: what_happened };
            let (of, value) = (ballot(*round), value(*number));
            match what {
                'p' => cluster.promises(&record, of),
                'v' => violations.extend(cluster.proposes(&record, "it", 1, of, &value)),
                'a' => cluster.accepts(&record, "it", 1, of, &value, &mut violations),
                _ => violations.extend(cluster.learns(&record, "it", 1, &value)),
            }
        }
        violations.into_iter().map(|(property, _, _)| property).collect()
    }

    #[test]
    fn each_violation_is_detected_and_a_valid_run_passes() {
        let good: &[_] =
            &[(1, 'p', 1, 0), (2, 'p', 1, 0), (1, 'v', 1, 7), (1, 'a', 1, 7), (2, 'p', 2, 0), (3, 'p', 2, 0)];
        assert_eq!(found(good), [""; 0]);
        // One acceptance does not choose a value: a later proposer that misses it gets its own value chosen.
        let other = [good, &[(1, 'v', 2, 8), (2, 'a', 2, 8), (3, 'a', 2, 8), (3, 'l', 0, 8)]].concat();
        assert_eq!(found(&other), [""; 0]);
        assert_eq!(found(&[good, &[(2, 'a', 1, 7)][..]].concat()), ["P1a"], "the acceptor promised a higher ballot");
        assert_eq!(found(&[(1, 'a', 1, 7)]), ["Nontriviality"]);
        assert_eq!(found(&[(1, 'v', 1, 7), (1, 'a', 1, 7), (1, 'l', 0, 7)]), ["Learner safety"]);
        let chosen = [(1, 'v', 1, 7), (1, 'a', 1, 7), (2, 'a', 1, 7)];
        assert_eq!(found(&[&chosen[..], &[(2, 'v', 2, 8)]].concat()), ["P2b"]);
        let twice = [&chosen[..], &[(2, 'v', 2, 8), (2, 'a', 2, 8), (3, 'a', 2, 8), (3, 'l', 0, 8)]].concat();
        assert_eq!(found(&twice), ["P2b", "Consistency", "Consistency"]);
    }
}
