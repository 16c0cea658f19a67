//! Runs a rule as a check: pairs the events of each operation, and decides when no verdict is possible.

use std::rc::Rc;

use crate::js::StopCause;
use crate::model::program::ProgramEvent;
use crate::model::{
    Check, CheckKind, Event, Inconclusive, LimitTracker, OpPhase, Record, RecordKind, Violation, ViolationKind, World,
};
use crate::sim::{CompactSort, MemoryUsage, NodeId, RecordId, SortedMap, Time};
use crate::systems::maelstrom::workload::{
    Clients, Completion, FINISHED, OPERATION_OK, WorkloadConfig, WorkloadEvent, is_under_test,
};

use super::faults::Faults;
use super::rule::{Call, Checked, Env, Finding, Rule, violation};

const FINAL_READ_UNANSWERED: ViolationKind = ViolationKind::new("final-read-unanswered");

/// The number of operations after which a check stops, and is inconclusive.
const MAX_OPERATIONS: u32 = 2_000_000;
const WRONG_WORKLOAD: &str = "the clients ran a workload that this check does not apply to";

/// What a rule needs for a verdict.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Needs {
    /// A successful operation of its own workload.
    Operation,
    /// The final reads of its own workload.
    FinalReads,
    /// The end of any workload.
    End,
}

/// Returns the limit that a workload's settings give a rule, as a short phrase.
type DescribeLimit = fn(&WorkloadConfig) -> String;

#[derive(Clone)]
pub(super) struct Monitor {
    kind: CheckKind,
    is_periodic: bool,
    describe_limit: Option<DescribeLimit>,
    /// `None` after the first violation, of which later ones are usually consequences, and once checking has ended.
    rule: Option<Box<dyn Rule>>,
    history: History,
    clients: Option<NodeId>,
    faults: Faults,
    limit: LimitTracker,
}

#[derive(Clone)]
struct History {
    needs: Needs,
    /// By the operation's ID.
    pending: SortedMap<u64, Call>,
    count: u32,
    has_success: bool,
    /// Each node's successful final read, or else its last attempt at one or at its setup.
    final_reads: SortedMap<NodeId, (Rc<Completion>, Call)>,
}

fn is_final_success(completion: &Completion) -> bool {
    completion.operation.is_final && completion.phase() == OpPhase::Ok
}

fn require_recovery(env: &Env) -> Checked {
    let reason = "a fault left the nodes no time to recover before the final reads";
    if env.has_recovered() { Ok(()) } else { Err(Finding::Inconclusive(reason)) }
}

impl History {
    fn observe(&mut self, event: &WorkloadEvent, record: &Record, rule: &mut dyn Rule, env: &Env) -> Checked {
        match event {
            WorkloadEvent::Invoked(operation) => {
                self.count += 1;
                let began_healthy = env.faults.is_healthy_since(record.at);
                let call =
                    Call { node: operation.node, at: record.at, invoked: record.id, began_healthy, ..Call::default() };
                self.pending.insert(operation.id(), call);
                rule.on_invoked(operation, call);
                Ok(())
            }
            WorkloadEvent::Completed(completion) => {
                let operation = &completion.operation;
                let Some(invoked) = self.pending.remove(&operation.id()) else { return Ok(()) };
                let call = Call { at: record.at, completed: [record.cause, record.id], ..invoked };
                if !operation.is_final && !operation.request.is_setup() {
                    self.has_success |= completion.phase() == OpPhase::Ok;
                } else if !self.final_reads.get(&call.node).is_some_and(|(read, _)| is_final_success(read)) {
                    self.final_reads.insert(call.node, (completion.clone(), call));
                }
                rule.on_completed(completion, call, env)?;
                if operation.is_final && self.needs == Needs::FinalReads { require_recovery(env) } else { Ok(()) }
            }
            WorkloadEvent::Recovering | WorkloadEvent::FinalReads | WorkloadEvent::FinalOperations => Ok(()),
            WorkloadEvent::Finished => {
                if self.needs == Needs::FinalReads {
                    self.require_final_reads(env)?;
                }
                rule.on_finished(env)?;
                if self.has_success { Ok(()) } else { Err(Finding::Inconclusive("no operation had succeeded")) }
            }
        }
    }

    fn require_final_reads(&self, env: &Env) -> Checked {
        require_recovery(env)?;
        let nodes =
            env.world.nodes().filter(|(_, node)| is_under_test(node.kind) && node.link(env.clients_id).is_some());
        for (id, _) in nodes {
            match self.final_reads.get(&id) {
                Some((read, _)) if is_final_success(read) => {}
                Some((read, call)) if read.phase() != OpPhase::Ok && env.was_reachable(&read.operation) => {
                    let text = tr!("{} Every node must answer a read after the recovery period.", env.describe(read));
                    return violation(FINAL_READ_UNANSWERED, text, &[*call]);
                }
                _ => return Err(Finding::Inconclusive("the clients could not reach a node for its final read")),
            }
        }
        Ok(())
    }
}

impl Monitor {
    pub fn boxed(kind: CheckKind, needs: Needs, rule: Box<dyn Rule>) -> Box<dyn Check> {
        Box::new(Monitor::new(kind, needs, rule))
    }

    /// Runs a rule that searches the history at intervals.
    pub fn periodic(kind: CheckKind, rule: Box<dyn Rule>) -> Box<dyn Check> {
        Box::new(Monitor { is_periodic: true, ..Monitor::new(kind, Needs::Operation, rule) })
    }

    /// Runs a rule that compares a whole run with a limit.
    pub fn with_limit(kind: CheckKind, rule: Box<dyn Rule>, describe_limit: DescribeLimit) -> Box<dyn Check> {
        Box::new(Monitor { describe_limit: Some(describe_limit), ..Monitor::new(kind, Needs::End, rule) })
    }

    fn new(kind: CheckKind, needs: Needs, rule: Box<dyn Rule>) -> Monitor {
        let history =
            History { needs, pending: SortedMap::new(), count: 0, has_success: false, final_reads: SortedMap::new() };
        Monitor {
            kind,
            is_periodic: false,
            describe_limit: None,
            rule: Some(rule),
            history,
            clients: None,
            faults: Faults::default(),
            limit: LimitTracker::default(),
        }
    }

    fn give_up(&mut self, at: Time, reason: &'static str) {
        self.rule = None;
        self.limit.mark_inconclusive(at, reason);
    }

    /// Passes an event to the rule, or lets the rule catch up if there is none.
    fn run(&mut self, event: Option<(&WorkloadEvent, &Record)>, world: &World, violations: &mut Vec<Violation>) {
        let (Some(rule), Some(clients_id)) = (&mut self.rule, self.clients) else { return };
        let Some((Some(clients), config, ())) = world.node(clients_id).and_then(|node| node.component::<Clients>())
        else {
            return;
        };
        let at = world.now();
        if self.history.needs != Needs::End && config.workload.check_name() != self.kind.name {
            return self.give_up(at, WRONG_WORKLOAD);
        }
        let env = Env { world, clients_id, clients, config, faults: &self.faults };
        let (checked, record) = match event {
            Some((event, record)) => (self.history.observe(event, record, &mut **rule, &env), record.id),
            None => (rule.catch_up(&env), world.last_record()),
        };
        match checked {
            Ok(()) => {}
            Err(Finding::Inconclusive(reason)) => self.limit.mark_inconclusive(at, reason),
            Err(Finding::Violation { kind, node, text, mut evidence }) => {
                evidence.retain(|id| *id != RecordId::default());
                evidence.compact_sort();
                evidence.dedup();
                let (check, told) = (self.kind.name.into(), text.into());
                violations.push(Violation { check, kind, at, record, node, told, evidence });
                self.rule = None;
            }
        }
    }
}

impl Check for Monitor {
    fn name(&self) -> &str {
        self.kind.name
    }

    fn promise(&self) -> &str {
        self.kind.promise
    }

    fn events(&self) -> &'static [&'static str] {
        if self.history.needs == Needs::Operation { &[OPERATION_OK] } else { &[FINISHED] }
    }

    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        let Some(rule) = &mut self.rule else { return };
        let is_harness = || {
            world.group_index(record.node).is_some_and(|group| !is_under_test(world.templates()[group as usize].kind))
        };
        let reason = match &record.what {
            RecordKind::Fact(Event::Workload(_)) if self.clients.is_some_and(|clients| clients != record.node) => {
                "a second workload sent requests to the same nodes"
            }
            RecordKind::Fact(Event::Workload(_)) if self.history.count > MAX_OPERATIONS => {
                "the history exceeded the checker's operation limit"
            }
            RecordKind::Fact(Event::Workload(event)) => {
                self.clients = Some(record.node);
                self.run(Some((event, record)), world, violations);
                self.rule.take_if(|_| matches!(event, WorkloadEvent::Finished));
                return;
            }
            RecordKind::Fact(Event::Program(ProgramEvent::Stopped(error)))
                if error.kind.name() == StopCause::Unavailable.keyword() =>
            {
                "the program could not be run"
            }
            RecordKind::Crashed { .. } | RecordKind::Removed { .. } if is_harness() => {
                "the clients or a service lost their state"
            }
            _ => {
                self.faults.observe(record, self.clients);
                return rule.on_record(record);
            }
        };
        self.run(None, world, violations);
        self.give_up(record.at, reason);
    }

    fn settle(&mut self, _: &[Record], world: &World, _: &mut Vec<Violation>) {
        self.faults.settle(world);
    }

    fn conclude(&mut self, world: &World, violations: &mut Vec<Violation>) {
        self.run(None, world, violations);
    }

    fn doubt(&self) -> Option<Inconclusive> {
        self.limit.0
    }

    fn is_periodic(&self) -> bool {
        self.is_periodic
    }

    fn limit(&self, world: &World) -> Option<String> {
        let (_, config, ()) = world.nodes().find_map(|(_, node)| node.component::<Clients>())?;
        self.describe_limit.map(|describe| describe(config))
    }

    fn weigh(&self, usage: &mut MemoryUsage) {
        let History { pending, final_reads, .. } = &self.history;
        usage.add_exclusive(size_of::<Monitor>() + pending.bytes() + final_reads.bytes() + self.faults.bytes());
        for (read, _) in final_reads.values() {
            let reply_bytes = read.reply.as_ref().map_or(0, |reply| reply.body.len());
            usage.add_shared(Rc::as_ptr(read).addr(), size_of::<Completion>() + 2 * reply_bytes);
        }
        if let Some(rule) = &self.rule {
            usage.add_exclusive(size_of_val(&**rule));
            rule.add_memory_usage(usage);
        }
    }

    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}
