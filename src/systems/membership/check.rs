//! The properties of a membership service (named by Chandra and Toueg 1996, and used in the SWIM and φ papers). They
//! are checked against what really happened to the members, whichever failure detector they use:
//!
//! - *Time-bounded strong completeness:* every running member detects every crash within a deadline.
//! - *Time-bounded accuracy:* no member declares a live, reachable member failed, except after a long enough outage. A
//!   member that has been up and reachable for the deadline is listed as present, so false positives get corrected
//!   and new members get admitted.
//! - *Incarnations:* only a member itself increments its incarnation.
//!
//! Two members can reach each other if their link works in both directions, or if most other members have working links
//! to both. The two time bounds are member settings ("detects" and "forgives") that only this check reads.

mod trouble;

use std::rc::Rc;

use crate::model::{Check, CheckKind, Doubt, Fact, Limit, Record, Violation, What, World};
use crate::sim::{Micros, NodeId, RecordId, Scale, Table, Time, Value, clock};

use super::swim::{Incarnation, Standing};

use trouble::Troubles;

const NAME: &str = "membership";
const PROMISE: &str = "Every member detects each crash within the detection deadline, healthy and reachable members \
    are listed as alive, and only a member itself increments its incarnation number.";
/// Maximum number of tracked members. Beyond it, the check stops and the verdict is inconclusive.
pub const WATCHED: usize = 256;
/// Maximum number of pending deadlines. Further ones are dropped, so the check runs less often.
pub const MAX_DUE: usize = 4_096;
/// Maximum number of violations reported.
pub const TOLD: usize = 32;

/// One member's entry for another, with the record that set it.
#[derive(Clone, Copy, Debug)]
struct View {
    standing: Standing,
    at: Time,
    record: RecordId,
}

/// The tracked state of one member.
#[derive(Clone, Debug)]
struct Seen {
    /// The highest incarnation that the member has ever had.
    own: Incarnation,
    /// Its latest incarnation since it last started.
    last: Incarnation,
    views: Rc<Table<NodeId, View>>,
    forgives: Micros,
    detects: Micros,
    /// The last record that began or ended one of its outages.
    turned: RecordId,
}

/// Checks completeness, accuracy and incarnations.
#[derive(Clone, Debug, Default)]
struct Membership {
    members: Table<NodeId, Seen>,
    troubles: Troubles,
    due: Vec<Time>,
    /// The (observer, subject) pairs already reported.
    told: Vec<(NodeId, NodeId)>,
    limit: Limit,
}

fn span(world: &World, node: NodeId, field: &str) -> Micros {
    let value = world.node(node).and_then(|node| node.get(field));
    if let Some(Value::Text(text)) = value { Micros::parse(&text).unwrap_or_default() } else { Micros::ZERO }
}

impl Membership {
    fn report_violation(
        &mut self,
        who: NodeId,
        of: NodeId,
        at: Time,
        record: RecordId,
        told: String,
        found: &mut Vec<Violation>,
    ) {
        if self.told.len() >= TOLD || self.told.contains(&(who, of)) {
            return;
        }
        self.told.push((who, of));
        let cause = self.members.get(&of).map_or(record, |seen| seen.turned);
        let mut evidence = vec![cause, record];
        evidence.retain(|record| record.0 > 0);
        evidence.sort_unstable();
        evidence.dedup();
        found.push(Violation { check: Rc::from(NAME), at, record, node: who, told: Rc::from(told), evidence });
    }

    /// Starts tracking a member, or rereads its settings.
    fn track(&mut self, node: NodeId, world: &World) {
        if self.limit.reached(self.members.len() >= WATCHED && !self.members.contains_key(&node), world.now()) {
            return;
        }
        let (forgives, detects) = (span(world, node, "forgives"), span(world, node, "detects"));
        let (own, turned) = (Incarnation::default(), RecordId::default());
        let seen = self.members.or_insert_with(node, || {
            let views = Rc::default();
            Seen { own, last: own, views, forgives, detects, turned }
        });
        (seen.forgives, seen.detects) = (forgives, detects);
    }

    /// Records a change that the members must detect within the deadline.
    fn turn(&mut self, record: &Record) {
        if let Some(seen) = self.members.get_mut(&record.node) {
            seen.turned = record.id;
        }
        self.schedule_check(record.at);
    }

    /// Schedules a check for when the deadline has passed.
    fn schedule_check(&mut self, at: Time) {
        let due = at + self.members.values().map(|seen| seen.detects).max().unwrap_or_default();
        if let (Err(place), true) = (self.due.binary_search(&due), self.due.len() < MAX_DUE) {
            self.due.insert(place, due);
        }
    }

    fn on_fact(&mut self, record: &Record, fact: &Fact, world: &World, found: &mut Vec<Violation>) {
        let me = record.node;
        match fact {
            Fact::Listed { nodes } => {
                let view = View { standing: Standing::Alive, at: record.at, record: record.id };
                if let Some(seen) = self.members.get_mut(&me) {
                    seen.views = Rc::new(nodes.iter().map(|node| (*node, view)).collect());
                }
            }
            Fact::Incarnated { incarnation } => {
                let Some(seen) = self.members.get_mut(&me) else { return };
                let before = seen.last;
                seen.last = *incarnation;
                seen.own = seen.own.max(*incarnation);
                if *incarnation <= before {
                    let told = tr!("{} reports incarnation {incarnation} after {before}", world.name(me));
                    self.report_violation(me, me, record.at, record.id, told, found);
                }
            }
            Fact::Believes { node, standing, incarnation, from } => {
                let Some(seen) = self.members.get_mut(&me) else { return };
                let view = View { standing: *standing, at: record.at, record: record.id };
                Rc::make_mut(&mut seen.views).insert(*node, view);
                if !standing.counts() {
                    self.schedule_check(record.at);
                }
                let owner = self.members.get(node).map_or(Incarnation::FIRST, |seen| seen.own.max(Incarnation::FIRST));
                if *incarnation > owner {
                    let (me_name, name) = (world.name(me), world.name(*node));
                    let told =
                        tr!("{me_name} lists incarnation {incarnation} of {name}, which has only reached {owner}: \
                         another member incremented it");
                    self.report_violation(me, *node, record.at, record.id, told, found);
                }
                if *standing == Standing::Faulty && from.is_none() {
                    self.check_declaration(record, *node, world, found);
                }
            }
            _ => {}
        }
    }

    /// Checks accuracy when a member declares `node` failed.
    fn check_declaration(&mut self, record: &Record, node: NodeId, world: &World, found: &mut Vec<Violation>) {
        let me = record.node;
        let (Some(own), Some(other)) = (self.members.get(&me), self.members.get(&node)) else { return };
        // Only an outage within the detection deadline can justify the declaration.
        let since = Time(record.at.0.saturating_sub(other.detects.0));
        let trouble = self.troubles.between(me, node, since, record.at, world);
        if trouble >= own.forgives.max(Micros(1)) {
            return;
        }
        let (forgives, me_name, name) = (own.forgives, world.name(me), world.name(node));
        let troubled = match trouble {
            Micros::ZERO => "was up and reachable the whole time".to_owned(),
            Micros(trouble) => {
                let trouble = Micros(trouble / 1000 * 1000);
                tr!("was unreachable for only {trouble} (the false positive window is {forgives})")
            }
        };
        let told = tr!("accuracy: {me_name} declared {name} failed, but it {troubled}");
        self.report_violation(me, node, record.at, record.id, told, found);
    }

    /// Checks that every member with no outage during the deadline has detected all crashes and lists all live members.
    fn check_all(&mut self, world: &World, found: &mut Vec<Violation>) {
        let (now, rows) = (world.now(), self.members.clone());
        let calm_since = |node: NodeId| self.troubles.calm_since(node);
        let mut violations = Vec::new();
        for (me, own) in rows.iter() {
            let quiet = |since: Option<Time>, within: Micros| since.is_some_and(|since| since + within <= now);
            if !quiet(calm_since(*me), own.detects) {
                continue;
            }
            for (node, other) in rows.iter().filter(|(node, _)| *node != me) {
                let within = own.detects.max(other.detects);
                let view = own.views.get(node);
                let record = view.map_or(other.turned, |view| view.record);
                let (me_name, name) = (world.name(*me), world.name(*node));
                if let Some(since) = self.troubles.down_since(*node).filter(|since| *since + within <= now) {
                    // A member need not declare a node that it never listed.
                    if view.is_some_and(|view| view.standing.counts()) {
                        let told = tr!(
                            "completeness: {name} is down (since {} s), undetected by {me_name} after {within}",
                            clock(since)
                        );
                        violations.push((*me, *node, other.turned.max(record), told));
                    }
                } else if quiet(calm_since(*node), within)
                    && quiet(self.troubles.together_since(*me, *node, world), within)
                    && alike(*me, *node, world)
                    // A member with an outage may have spread wrong beliefs, which get the same time to be fixed.
                    && view.is_none_or(|view| !view.standing.counts() && view.at + within <= now)
                {
                    let word = view.map_or("unknown", |view| view.standing.word());
                    let told =
                        tr!("accuracy: {name} has been reachable for {within}, but {me_name} lists it as {word}");
                    violations.push((*me, *node, record, told));
                }
            }
        }
        for (me, node, record, told) in violations {
            self.report_violation(me, node, now, record, told, found);
        }
    }
}

/// Different detectors do not interoperate, so only members with the same one must list each other.
fn alike(a: NodeId, b: NodeId, world: &World) -> bool {
    let detector = |node| world.node(node).and_then(|node| node.get("detector"));
    detector(a) == detector(b)
}

impl Check for Membership {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROMISE
    }
    fn events(&self) -> &'static [&'static str] {
        &["listed", "incarnated"]
    }
    fn observe(&mut self, record: &Record, world: &World, found: &mut Vec<Violation>) {
        if self.limit.0.is_some() {
            return;
        }
        match &record.what {
            What::Fact(fact) => return self.on_fact(record, fact, world, found),
            What::Booted | What::Dialled { .. } if kind_of(record.node, world) => {
                self.track(record.node, world);
                // A member that lost its disk does not know its earlier incarnations until others report them.
                if let Some(seen) = self.members.get_mut(&record.node) {
                    seen.last = Incarnation::default();
                }
            }
            _ => {}
        }
        if self.members.contains_key(&record.node) && self.troubles.see(record, world) {
            self.turn(record);
        }
    }
    fn settle(&mut self, _: &[Record], world: &World, _: &mut Vec<Violation>) {
        self.troubles.settle(world);
    }
    fn due(&self) -> Option<Time> {
        self.due.first().copied()
    }
    fn on_due(&mut self, world: &World, found: &mut Vec<Violation>) {
        let now = world.now();
        self.due.retain(|due| *due > now);
        if self.limit.0.is_none() {
            self.check_all(world, found);
        }
    }
    fn doubt(&self) -> Option<Doubt> {
        self.limit.0
    }
    fn weigh(&self, scale: &mut Scale) {
        for seen in self.members.values() {
            scale.shared(Rc::as_ptr(&seen.views).addr(), seen.views.bytes());
        }
        scale.own(500 + self.members.bytes() + self.troubles.bytes() + self.due.capacity() * 8);
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

fn kind_of(node: NodeId, world: &World) -> bool {
    world.node(node).is_some_and(|node| node.kind == "member")
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "failure detection is complete and accurate", promise: PROMISE, make };

fn make() -> Box<dyn Check> {
    Box::new(Membership::default())
}
