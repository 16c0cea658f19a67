//! The counted fact that best shows how an action had its effect. It is chosen once, from all samples.

use crate::model::state::{Scope, is_working, why_idle};
use crate::model::{CallRole, Record, RecordKind};
use crate::sim::Micros;

use super::sample::{Fate, Sample, total};
use super::track::{Track, is_alike};

/// The fewest retries or failures that take precedence over the other facts.
const MANY: u64 = 10;
/// A node is avoided if it does less than one part in this many of an even share.
const AVOIDED_DIVISOR: u64 = 4;
/// The smallest change in the share of busy threads that is worth mentioning.
const MIN_LOAD_CHANGE: f64 = 0.12;

#[derive(Clone)]
pub(crate) enum Mechanism {
    /// Retries outnumber the successes.
    RetryStorm,
    /// A repaired or added node gets hardly any work, for this reason.
    Avoided(String),
    /// What became of most of the failed requests.
    Failed(Fate),
    /// An event that occurs only with the action.
    Response(Box<Record>),
    /// Requests succeed on a later attempt.
    Rescued,
    /// A repaired or added node serves requests.
    Serves,
    /// A repaired or added client sends requests, or a lost one would have.
    Sends,
    WouldHaveSent,
    /// The share of a group's threads that are busy, with the action and without it.
    Load {
        group: u32,
        shares: [f64; 2],
    },
    /// Cut links drop messages.
    Dropped,
}

impl Mechanism {
    /// `is_remedy` says whether the action repairs or adds something.
    pub(super) fn choose(tracks: [&Track; 2], is_remedy: bool) -> Option<Mechanism> {
        let sides = tracks.map(|track| &track.samples[..]);
        let [with, without] = sides.map(total);
        let run = &tracks[0].run;
        let node = tracks[0].watched.and_then(|id| run.world.node(id));
        if with.retries > with.succeeded.max(MANY)
            && !with.is_healthy
            && is_remedy
            && run.world.nodes().all(|(_, node)| is_working(node))
        {
            return Some(Mechanism::RetryStorm);
        }
        if is_remedy
            && let Some(node) = node
            && CallRole::of(node.kind).serves_requests()
        {
            let members = run.world.members(node.template as usize).len() as u64;
            let is_avoided = with.served_by_watched * members * AVOIDED_DIVISOR < with.succeeded;
            if is_avoided
                && node.machine.service.median() > Micros::ZERO
                && let Some(reason) = why_idle(&Scope::new(&run.world, &run.history, [&[], &[]], None), node.id)
            {
                return Some(Mechanism::Avoided(reason));
            }
            if with.served_by_watched > 0 {
                return Some(Mechanism::Serves);
            }
        }
        if is_remedy && with.started_by_watched > 0 {
            return Some(Mechanism::Sends);
        }
        if !is_remedy && with.started_by_watched == 0 && without.started_by_watched > 0 {
            return Some(Mechanism::WouldHaveSent);
        }
        // Many failures need an explanation more than the response does.
        if with.failed < without.failed + MANY
            && let Some(event) = response(sides)
        {
            return Some(Mechanism::Response(Box::new(event.clone())));
        }
        let excess = |fate: &Fate, count: &u64| count.saturating_sub(without.fates.get(fate).copied().unwrap_or(0));
        let commonest = with.fates.iter().max_by_key(|(fate, count)| excess(fate, count));
        if let Some((fate, count)) = commonest
            && with.failed > without.failed
            && 3 * excess(fate, count) > *count
        {
            return Some(Mechanism::Failed(*fate));
        }
        if !is_remedy && with.rescued > 2 * without.rescued {
            return Some(Mechanism::Rescued);
        }
        if with.dropped > 2 * without.dropped {
            return Some(Mechanism::Dropped);
        }
        load(sides)
    }

    /// Returns how often it has occurred, given the totals up to some time. It is not reported before it has.
    pub(super) fn count(&self, [with, without]: &[Sample; 2]) -> u64 {
        match self {
            Mechanism::RetryStorm => with.retries,
            Mechanism::Failed(fate) => with.fates.get(fate).copied().unwrap_or(0),
            Mechanism::Response(event) => u64::from(event.at <= with.end),
            Mechanism::Rescued => with.rescued,
            Mechanism::Serves => with.served_by_watched,
            Mechanism::Sends => with.started_by_watched,
            Mechanism::WouldHaveSent => without.started_by_watched,
            Mechanism::Dropped => with.dropped,
            Mechanism::Avoided(_) | Mechanism::Load { .. } => 1,
        }
    }
}

/// Returns the first event that has no like in the other run: what the system did, or else what it suspected.
fn response([with, without]: [&[Sample]; 2]) -> Option<&Record> {
    let is_usual =
        |event: &Record| without.iter().flat_map(|sample| &sample.events).any(|known| is_alike(known, event));
    let unusual = with.iter().flat_map(|sample| &sample.events).filter(|event| !is_usual(event));
    unusual.min_by_key(|record| matches!(&record.what, RecordKind::Fact(event) if event.is_suspicion()))
}

/// Returns the group whose load changes most, among those that still get work.
fn load(sides: [&[Sample]; 2]) -> Option<Mechanism> {
    let mut found = None;
    let mut largest = MIN_LOAD_CHANGE;
    let has_group = |side: &[Sample], group| side.iter().any(|sample| sample.threads.contains_key(&group));
    for &group in sides[0].last()?.threads.keys().filter(|group| has_group(sides[1], **group)) {
        let shares = sides.map(|side| {
            let threads = || side.iter().filter_map(|sample| sample.threads.get(&group));
            let busy: f64 = threads().map(|threads| f64::from(threads.busy)).sum();
            busy / threads().map(|threads| f64::from(threads.all)).sum::<f64>().max(1.0)
        });
        let change = (shares[0] - shares[1]).abs();
        if change > largest && shares[0] > MIN_LOAD_CHANGE / 2.0 {
            largest = change;
            found = Some(Mechanism::Load { group: group.raw(), shares });
        }
    }
    found
}
