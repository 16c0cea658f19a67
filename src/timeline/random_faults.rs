//! Faults at random times, for a scenario without a nemesis.

use std::rc::Rc;

use crate::scenario::{FaultKind, MAX_PLANS};
use crate::sim::{Dist, Micros, NodeId, RngPurpose, RngStream, Time};

use super::TimedAction;
use super::shrink::{Fault, TIME_GRID_MICROS};

/// The mean number of faults per run, before the concurrency limit is applied.
const MEAN_FAULTS_PER_RUN: u64 = 8;
/// The injected faults: recoverable ones that every real system must tolerate.
const FAULT_KINDS: [FaultKind; 3] = [FaultKind::Kill, FaultKind::Isolate, FaultKind::Pause];

/// A node that faults may hit: any that is not part of the test harness.
pub(super) struct Target {
    pub id: NodeId,
    pub name: Rc<str>,
    /// Clients are only paused, because without clients a service's properties hold trivially.
    pub is_client: bool,
}

/// Samples a run's faults: at most `max_concurrent` at a time, each on a different target.
pub(super) fn sample_faults(seed: u64, max_concurrent: usize, targets: &[Target], until: Time) -> Vec<Fault> {
    let mut rng = RngStream::new(seed, RngPurpose::Plan(MAX_PLANS as u32));
    let mean = Micros(until.0 / MEAN_FAULTS_PER_RUN);
    let mut sample = |mean: Micros| {
        let duration = Dist::Exponential { mean }.sample(&mut rng);
        (Micros((duration.0 / TIME_GRID_MICROS + 1) * TIME_GRID_MICROS), rng.bits(), rng.bits())
    };
    let (mut faults, mut now) = (Vec::new(), Time::ZERO);
    let mut active: Vec<(Time, usize)> = Vec::new();
    loop {
        let (gap, target_draw, kind_draw) = sample(mean);
        let (duration, ..) = sample(Micros(mean.0 / 2));
        now += gap;
        if now >= until {
            return faults;
        }
        active.retain(|(until, _)| *until >= now);
        let Some(target) = target_draw.checked_rem(targets.len() as u64).map(|index| index as usize) else {
            return faults;
        };
        if active.len() >= max_concurrent || active.iter().any(|(_, other)| *other == target) {
            continue;
        }
        active.push((now + duration, target));
        let Target { name, is_client, .. } = &targets[target];
        let kind =
            if *is_client { FaultKind::Pause } else { FAULT_KINDS[(kind_draw % FAULT_KINDS.len() as u64) as usize] };
        let actions = |inject: bool, at: Time| {
            kind.actions(name, inject).into_iter().map(move |action| TimedAction { at, act: action })
        };
        faults.push(actions(true, now).chain(actions(false, now + duration)).collect());
    }
}
