//! Breakpoints, which stop a run when a condition becomes true. They are not part of a history and never affect it.

use crate::model::Record;
use crate::scenario::{Condition, GLANCE, Run, Watch};
use crate::sim::Time;
use crate::trace::{Stat, WINDOW, kind_word};

/// The maximum number of breakpoints. Further ones are rejected.
pub const MAX_BREAKS: usize = 32;

/// The condition of a breakpoint.
#[derive(Clone, Debug, PartialEq)]
pub enum Break {
    /// A point in time.
    At(Time),
    /// An event of a kind, at a component or a group, or anywhere.
    Event {
        /// The event name used in conditions: `crashed`, `lost`, `suspected`.
        what: String,
        /// A component or a group.
        place: Option<String>,
    },
    /// A number of nodes are in a state or role, such as two leaders.
    State {
        /// A component or a group.
        node: String,
        state: String,
        count: u32,
    },
    /// A metric crosses a threshold, measured over one 500 ms window.
    Measure {
        name: String,
        stat: Stat,
        /// Whether to stop above the threshold or below it.
        above: bool,
        /// The threshold, in microseconds for durations.
        value: f64,
    },
    /// The named property is violated, or any property if `None`.
    Broken(Option<String>),
}

/// A breakpoint and its evaluation state.
struct Watched {
    of: Break,
    /// Set for [`Break::State`].
    watch: Option<Watch>,
    /// Whether the condition held at the last evaluation. Breakpoints are edge-triggered.
    held: bool,
    /// The number of violations at the last evaluation.
    broken: u64,
}

/// The breakpoints of a history.
#[derive(Default)]
pub(super) struct Breaks {
    all: Vec<Watched>,
    /// Whether breakpoints are enabled. Seeking disables them.
    active: bool,
    fresh: Vec<Record>,
    /// The index of the last [`GLANCE`] interval in which conditions were polled.
    glanced: u64,
    /// The index of the breakpoint that stopped the run.
    hit: Option<usize>,
}

impl Breaks {
    /// Replaces the breakpoints.
    pub fn set(&mut self, breaks: &[Break], run: &Run) {
        self.all = breaks.iter().map(|of| Watched::new(of, run)).collect();
        (self.hit, self.active) = (None, false);
    }

    /// Enables or disables breakpoints. A condition that already holds must become true again to trigger.
    pub fn watch(&mut self, active: bool, run: &Run) {
        if self.all.is_empty() {
            return;
        }
        self.arm(active, run);
    }

    fn arm(&mut self, active: bool, run: &Run) {
        if active && !self.active {
            self.all.iter_mut().for_each(|watched| watched.begin(run));
            self.glanced = run.world.now().0 / GLANCE.0;
        }
        self.active = active;
        self.fresh.clear();
        self.hit = None;
    }

    /// Returns whether records need to be passed to [`Breaks::see`].
    #[inline]
    pub fn sees(&self) -> bool {
        self.active
    }

    #[inline]
    pub fn see(&mut self, record: &Record) {
        if self.active {
            self.take(record);
        }
    }

    fn take(&mut self, record: &Record) {
        self.fresh.push(record.clone());
    }

    /// Returns whether the run should stop. Called after an event and all its records.
    #[inline]
    pub fn stops(&mut self, run: &Run) -> bool {
        self.active && self.look(run)
    }

    fn look(&mut self, run: &Run) -> bool {
        let glance = run.world.now().0 / GLANCE.0;
        let looked = glance != self.glanced;
        self.glanced = glance;
        let fresh = &self.fresh;
        let met = self.all.iter_mut().map(|watched| watched.becomes_true(fresh, looked, run));
        // Update every breakpoint, even after one has triggered.
        let met: Vec<bool> = met.collect();
        self.hit = met.iter().position(|met| *met).or(self.hit);
        self.fresh.clear();
        met.contains(&true)
    }

    pub fn hit(&self) -> Option<&Break> {
        Some(&self.all.get(self.hit?)?.of)
    }
}

impl Watched {
    fn new(of: &Break, run: &Run) -> Watched {
        let watch = match of {
            Break::State { node, state, count } => {
                Some(Watch::new(&Condition::Is { node: node.clone(), state: state.clone(), count: Some(*count) }))
            }
            _ => None,
        };
        let mut watched = Watched { of: of.clone(), watch, held: false, broken: 0 };
        watched.begin(run);
        watched
    }

    fn begin(&mut self, run: &Run) {
        self.broken = run.broken();
        self.held = self.holds(run);
    }

    fn becomes_true(&mut self, fresh: &[Record], looked: bool, run: &Run) -> bool {
        if let Break::Event { what, place } = &self.of {
            let here = |record: &Record| place.as_ref().is_none_or(|place| run.world.is_called(record.node, place));
            return fresh.iter().any(|record| kind_word(&record.what) == what && here(record));
        }
        let stays = match &self.of {
            // States change with events that produce records; metrics change with time.
            Break::State { .. } => !looked && fresh.is_empty(),
            Break::Measure { .. } => !looked,
            // Every new violation triggers.
            Break::Broken(_) => return self.holds(run),
            _ => false,
        };
        if stays {
            return false;
        }
        let held = std::mem::replace(&mut self.held, false);
        self.held = self.holds(run);
        self.held && !held
    }

    fn holds(&mut self, run: &Run) -> bool {
        match &self.of {
            Break::At(at) => run.world.now() >= *at,
            Break::Event { .. } => false,
            Break::State { .. } => self.watch.as_ref().is_some_and(|watch| watch.holds(&run.surroundings())),
            Break::Measure { name, stat, above, value } => {
                let ended = run.metrics.ended();
                let from = Time(ended.saturating_sub(1) * WINDOW.0);
                let Some((_, point)) = run.metrics.windows(name, from).last() else { return false };
                point.stat(*stat, WINDOW).is_some_and(|now| if *above { now > *value } else { now < *value })
            }
            Break::Broken(None) => std::mem::replace(&mut self.broken, run.broken()) < run.broken(),
            Break::Broken(Some(check)) => {
                let count = run.violations().iter().filter(|broken| *broken.check == **check).count() as u64;
                std::mem::replace(&mut self.broken, count) < count
            }
        }
    }
}
