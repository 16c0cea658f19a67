//! Clones and compact snapshots of a run, and their memory use.

use crate::model::World;
use crate::sim::MemoryUsage;

use super::Run;

/// The measured size of a clone, excluding its world, metrics and checks. `tests/memory.rs` checks it.
const BASE_BYTES: usize = if cfg!(target_pointer_width = "32") { 1_500 } else { 4_000 };
/// The measured size of each watched condition.
const BYTES_PER_WATCHER: usize = 200;

impl Clone for Run {
    fn clone(&self) -> Run {
        self.clone_with_world(self.world.clone())
    }
}

impl Run {
    /// Clones the run around another world. Scratch buffers start empty.
    fn clone_with_world(&self, world: World) -> Run {
        Run {
            world,
            metrics: self.metrics.clone(),
            history: self.history.clone(),
            ledger: self.ledger.clone(),
            indicators: self.indicators.clone(),
            trail: self.trail.clone(),
            norm: self.norm.clone(),
            document: self.document.clone(),
            schedule: self.schedule.clone(),
            next_schedule_index: self.next_schedule_index,
            plans: self.plans.clone(),
            pending_triggers: self.pending_triggers.clone(),
            ready_triggers: Vec::new(),
            next_poll_at: self.next_poll_at,
            fired_triggers: self.fired_triggers.clone(),
            overrides: self.overrides.clone(),
            group_faults: self.group_faults.clone(),
            rollout: self.rollout.clone(),
            tasks: self.tasks.clone(),
            open_step: self.open_step.clone(),
            experiment: self.experiment.clone(),
            watched_kinds: self.watched_kinds,
            checks: self.checks.clone(),
            unobserved: self.unobserved.clone(),
            skipped: self.skipped.clone(),
            next_check_at: self.next_check_at,
            next_scheduled_at: self.next_scheduled_at,
            violations: self.violations.clone(),
            violation_count: self.violation_count,
            last_violations: self.last_violations.clone(),
            steps: self.steps,
            new_records: Vec::new(),
            new_violations: Vec::new(),
        }
    }

    /// Returns a compact snapshot. It cannot be stepped until [`Run::restore`] restores it.
    pub fn snapshot(&mut self) -> Run {
        let world = self.world.snapshot();
        let mut copy = self.clone_with_world(world);
        copy.metrics.compress();
        copy
    }
    /// Restores a runnable copy from a snapshot.
    pub fn restore(&self) -> Run {
        let mut copy = self.clone();
        copy.world.decompress();
        copy.metrics.decompress();
        copy
    }
    /// Returns a conservative estimate of a clone's size in bytes, including the parts it may share with other clones.
    pub fn estimated_size(&self) -> MemoryUsage {
        let mut size = MemoryUsage::default();
        let tasks = self.tasks.iter().chain(self.open_step.as_ref().map(|open_step| &open_step.tasks));
        let watchers = self.pending_triggers.len() + tasks.map(|tasks| tasks.watchers.len()).sum::<usize>();
        size.add_exclusive(BASE_BYTES + watchers * BYTES_PER_WATCHER);
        self.world.add_memory_usage(&mut size);
        self.metrics.add_memory_usage(&mut size);
        self.history.add_memory_usage(&mut size);
        self.ledger.add_memory_usage(&mut size);
        self.indicators.add_memory_usage(&mut size);
        if let Some(trail) = &self.trail {
            trail.add_memory_usage(&mut size);
        }
        self.checks.iter().for_each(|check| check.estimate_size(&mut size));
        size.finish();
        size
    }
}
