//! Checks synchronized clocks against true time.
//!
//! - Bounded: a clock's error is within its stated bound. This holds if fewer than half of the servers have a wrong
//!   clock and no oscillator drifts more than its client's tolerance (Cristian 1989; Marzullo 1990).
//! - Monotonic: a clock never goes backward between restarts.
//!
//! A node cannot detect an injected clock fault until it polls again, and samples from a faulty server stay in use for
//! a while. The check therefore gives no verdict for [`MIN_GRACE_PERIOD`] or 9 poll intervals, whichever is longer.

use std::rc::Rc;

use crate::model::{Check, CheckKind, Event, Node, Record, RecordKind, Violation, ViolationKind, World};
use crate::sim::{MemoryUsage, Micros, NodeChange, NodeId, RecordId, SortedMap, Time, Value};

use super::protocol::{ClockSyncEvent, Reading, format_reading};

const NAME: &str = "clock-bounds";
const PROPERTY: &str = "While a majority of servers are correct, every synchronized clock stays within its error bound \
    (Bounded). No synchronized clock goes backward (Monotonic).";
/// The minimum grace period after an injected clock fault.
pub const MIN_GRACE_PERIOD: Micros = Micros::secs(20);
/// The largest injected drift, in ppm, that does not count as a clock fault.
const MAX_DRIFT_PPM: u32 = 1_000;

const CLOCK_WENT_BACKWARD: ViolationKind = ViolationKind::new("clock-went-backward");
const ERROR_BOUND_EXCEEDED: ViolationKind = ViolationKind::new("error-bound-exceeded");

/// Checks that clocks are bounded and monotonic.
#[derive(Clone, Debug, Default)]
struct ClockBoundsCheck {
    /// Each node's last reading since it started.
    last_readings: SortedMap<NodeId, (Reading, RecordId)>,
    /// When each node last had an injected clock fault.
    last_fault: SortedMap<NodeId, Time>,
    /// When at least half of the servers were last faulty.
    majority_lost_at: Option<Time>,
    /// The grace period implied by the longest poll interval.
    grace_period: Micros,
    reported: Vec<&'static str>,
}

impl ClockBoundsCheck {
    /// Returns whether the node had an injected clock fault within the grace period.
    fn is_recently_faulty(&self, node: NodeId, now: Time) -> bool {
        self.last_fault.get(&node).is_some_and(|at| now.since(*at) < self.grace_period.max(MIN_GRACE_PERIOD))
    }
    /// Extends the grace period to cover a client's poll interval. It never shrinks, because old samples stay in use.
    fn cover_poll_interval(&mut self, node: &Node) {
        if let Some(Value::Text(poll)) = node.get("poll")
            && let Ok(poll) = Micros::parse(&poll)
        {
            self.grace_period = self.grace_period.max(Micros(poll.0.saturating_mul(9)));
        }
    }
    fn update_faults(&mut self, world: &World, now: Time) {
        let (mut servers, mut faulty) = (0, 0);
        for (id, node) in world.nodes() {
            let is_server = node.kind == "time-server";
            if is_server && !node.clock.is_accurate(now) || node.clock.drift().unsigned_abs() > MAX_DRIFT_PPM {
                self.last_fault.insert(id, now);
            }
            if node.kind == "time-client" {
                self.cover_poll_interval(node);
            }
            servers += usize::from(is_server);
            faulty += usize::from(is_server && self.is_recently_faulty(id, now));
        }
        if faulty > 0 && 2 * faulty >= servers {
            self.majority_lost_at = Some(now);
        }
    }
}

impl Check for ClockBoundsCheck {
    fn name(&self) -> &str {
        NAME
    }
    fn promise(&self) -> &str {
        PROPERTY
    }
    fn events(&self) -> &'static [&'static str] {
        &["reads-clock"]
    }
    fn observe(&mut self, record: &Record, world: &World, violations: &mut Vec<Violation>) {
        let (now, node) = (record.at, record.node);
        let (reading, bound) = match &record.what {
            RecordKind::Changed { change: NodeChange::Clock { .. }, .. } => {
                self.last_fault.insert(node, now);
                return;
            }
            RecordKind::Booted | RecordKind::Crashed { .. } => {
                self.last_readings.remove(&node);
                return;
            }
            RecordKind::Fact(Event::TimeSync(ClockSyncEvent::Reads { reading, bound })) => (*reading, *bound),
            _ => return,
        };
        self.update_faults(world, now);
        let name = world.name(node);
        let previous = self.last_readings.get(&node).copied();
        self.last_readings.insert(node, (reading, record.id));
        let error = (reading - now.0 as i64).unsigned_abs();
        let lacks_majority =
            self.majority_lost_at.is_some_and(|at| now.since(at) < self.grace_period.max(MIN_GRACE_PERIOD));
        let finding = match previous {
            Some((previous_reading, other_record))
                if previous_reading > reading && !self.is_recently_faulty(node, now) =>
            {
                let (reading, previous) = (format_reading(reading), format_reading(previous_reading));
                Some((
                    "Monotonic",
                    CLOCK_WENT_BACKWARD,
                    tr!("the clock of {name} went backward from {previous} to {reading}"),
                    other_record,
                ))
            }
            _ if error > bound.0 && !lacks_majority && !self.is_recently_faulty(node, now) => {
                let (error, reading) = (Micros(error), format_reading(reading));
                let description =
                    tr!("the clock of {name} reads {reading}, and its error of {error} exceeds its bound of {bound}");
                Some(("Bounded", ERROR_BOUND_EXCEEDED, description, record.id))
            }
            _ => None,
        };
        let Some((property, kind, description, other_record)) =
            finding.filter(|(property, ..)| !self.reported.contains(property))
        else {
            return;
        };
        self.reported.push(property);
        let mut evidence = vec![other_record, record.id];
        evidence.dedup();
        let description = Rc::from(tr!("{property} is violated: {description}"));
        violations.push(Violation {
            check: Rc::from(NAME),
            kind,
            at: now,
            record: record.id,
            node,
            told: description,
            evidence,
        });
    }
    fn weigh(&self, usage: &mut MemoryUsage) {
        usage.add_exclusive(size_of::<Self>() + self.last_readings.bytes() + self.last_fault.bytes());
    }
    fn clone_box(&self) -> Box<dyn Check> {
        Box::new(self.clone())
    }
}

pub(super) const CHECK: CheckKind =
    CheckKind { name: NAME, brief: "clocks stay within bounds and never go backward", promise: PROPERTY, make };

fn make() -> Box<dyn Check> {
    Box::new(ClockBoundsCheck::default())
}
