//! What panels need to know about the recent past, at any load.
//!
//! The event log of a busy run covers only a second or two, and even less after a seek. A history is part of the run and
//! its snapshots, so it is the same however a time was reached. It never enters the digest.

use std::any::Any;

use crate::model::{Record, RecordKind, World};
use crate::sim::{MemoryUsage, Micros};

use super::console::Console;
use super::faults::FaultLog;
use super::tracks::Tracks;
use super::versions::Versions;

/// How far back a history reaches: the longest plot, and the moving window of its first point.
pub(crate) const HISTORY_DURATION: Micros = Micros::secs(62);

/// The parts of a history that all systems share.
#[derive(Clone, Default)]
pub(crate) struct Recorded {
    pub tracks: Tracks,
    pub versions: Versions,
}

/// A system's part of a history. It must bound its state.
pub(crate) trait Observer: Any + CloneObserver {
    /// Takes an event, a metric sample, or a sent or served message. `world` is the state after the record's step.
    fn observe(&mut self, record: &Record, world: &World, recorded: &mut Recorded);

    /// Adds the memory that the observer refers to.
    fn add_memory_usage(&self, _: &mut MemoryUsage) {}
}

pub(crate) trait CloneObserver {
    fn clone_box(&self) -> Box<dyn Observer>;
}

impl<T: Observer + Clone> CloneObserver for T {
    fn clone_box(&self) -> Box<dyn Observer> {
        Box::new(self.clone())
    }
}

impl Clone for Box<dyn Observer> {
    fn clone(&self) -> Box<dyn Observer> {
        (**self).clone_box()
    }
}

/// An observer without state, which adds samples to tracks.
#[derive(Clone)]
pub(crate) struct Sampler(pub fn(&Record, &World, &mut Tracks));

impl Observer for Sampler {
    fn observe(&mut self, record: &Record, world: &World, recorded: &mut Recorded) {
        (self.0)(record, world, &mut recorded.tracks);
    }
}

/// The default history records nothing, so that runs that are never drawn do not pay for one.
#[derive(Clone, Default)]
pub(crate) struct History {
    pub(super) recorded: Recorded,
    pub(super) faults: FaultLog,
    observers: Vec<Box<dyn Observer>>,
    /// Only a scenario with code has one.
    pub console: Option<Box<Console>>,
}

impl History {
    /// Creates an empty history for the systems that the world's groups belong to.
    pub fn new(world: &World) -> History {
        let is_used = |kind: &str| world.templates().iter().any(|template| template.kind == kind);
        let views = super::views_with(&is_used);
        let mut observers: Vec<Box<dyn Observer>> = views.iter().flat_map(|view| (view.observers)()).collect();
        observers.push(Box::new(crate::common::panels::LatencyObserver::new(world)));
        let console = world.templates().iter().any(|template| template.program.is_some()).then(Box::default);
        History { recorded: Recorded::default(), faults: FaultLog::default(), observers, console }
    }

    /// Takes the records of one step.
    pub fn observe(&mut self, records: &[Record], world: &World) {
        if self.observers.is_empty() {
            return;
        }
        if let Some(console) = &mut self.console {
            records.iter().for_each(|record| console.observe(record));
        }
        for record in records {
            match &record.what {
                RecordKind::Fact(event) => self.recorded.versions.observe(event),
                RecordKind::Measure { .. } | RecordKind::Served { .. } | RecordKind::Sent { .. } => {}
                _ => {
                    self.faults.observe(record, world);
                    continue;
                }
            }
            self.observers.iter_mut().for_each(|observer| observer.observe(record, world, &mut self.recorded));
        }
    }

    pub(super) fn observer<T: Observer>(&self) -> Option<&T> {
        self.observers.iter().find_map(|observer| (&**observer as &dyn Any).downcast_ref())
    }

    pub fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.recorded.tracks.add_memory_usage(usage);
        self.recorded.versions.add_memory_usage(usage);
        self.faults.add_memory_usage(usage);
        self.console.iter().for_each(|console| console.add_memory_usage(usage));
        for observer in &self.observers {
            usage.add_exclusive(size_of_val(observer) + size_of_val(&**observer));
            observer.add_memory_usage(usage);
        }
    }
}
