//! The fixes that are worth a run: those of the components that an incident touched, nearest first.

use crate::common::calls::call_setting;
use crate::common::fixes;
use crate::model::state::health_of;
use crate::model::{Fix, Shrinkage, Suspect, World};
use crate::scenario::Document;
use crate::sim::{CompactSort, Micros, Value};

use super::place::{Evidence, Trouble};
use super::profile::{Gauge, Subject};

/// A queue is trouble if it costs at least this share of what the worst group does.
const MIN_COST_SHARE: f64 = 0.02;
/// A cache is this many links from the database that it protects. Anything further matters only if it is upstream.
const MAX_DISTANCE: usize = 2;

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Candidate {
    pub group: String,
    /// The other end, if the fix is of an arrow.
    pub callee: Option<String>,
    pub fix: Fix,
}

impl Candidate {
    /// Returns the document with the fix, unless a value is then beyond its limit.
    pub fn applied_to(&self, document: &Document) -> Option<Document> {
        let settings = self.fix.settings.iter();
        let Some(callee) = &self.callee else {
            let settings = settings.map(|(name, value)| (format!("{}.{name}", self.group), value.clone()));
            return document.with_settings(&Vec::from_iter(settings)).ok();
        };
        let mut changed = document.clone();
        let link = changed.links.iter_mut().find(|link| link.between.0 == self.group && link.between.1 == *callee)?;
        for (name, value) in settings {
            link.call.as_mut()?.insert((*name).to_owned(), value.clone());
        }
        changed.templates().is_ok().then_some(changed)
    }
}

/// `limit` is the time from which a request is late.
pub(super) fn candidates(evidence: &Evidence, document: &Document, limit: Micros) -> Vec<Candidate> {
    let world = evidence.world;
    let distances = distances(evidence);
    let leads_to_trouble = Vec::from_iter(evidence.groups().map(|group| {
        evidence.downstream(group).iter().zip(&distances).any(|(is_below, distance)| *is_below && *distance == 0)
    }));
    let mut ranked = Vec::new();
    for ((index, group), template) in (0..).zip(&document.groups).zip(world.templates()) {
        let distance = distances[index as usize];
        if distance > MAX_DISTANCE && !leads_to_trouble[index as usize] {
            continue;
        }
        let suspect = Suspect {
            name: evidence.name(index),
            kind: template.kind,
            count: group.count,
            cores: template.machine.cores,
            value: &|setting| world.preset(index, setting),
            is_troubled: distance == 0,
            limit,
            pooled: pooled_connections(world, index),
            shrinkage: template.links.iter().find_map(|(neighbor, _)| shrinkage(evidence, *neighbor)),
        };
        for fix in (health_of(template.kind).fixes)(&suspect) {
            ranked.push((distance, Candidate { group: group.name.clone(), callee: None, fix }));
        }
        if !evidence.role(index).has_call_settings() {
            continue;
        }
        for &(callee, _) in
            template.calls.iter().filter(|(callee, _)| distance == 0 || leads_to_trouble[*callee as usize])
        {
            let arrow = Suspect {
                name: format!("{} → {}", suspect.name, evidence.name(callee)),
                value: &|setting| call_setting(world, [index, callee], setting, world.preset(index, setting)),
                shrinkage: None,
                ..suspect
            };
            let rank = if leads_to_trouble[callee as usize] { distances[callee as usize] } else { MAX_DISTANCE + 1 };
            for fix in fixes::of_arrow(&arrow) {
                let callee = Some(document.groups[callee as usize].name.clone());
                ranked.push((rank, Candidate { group: group.name.clone(), callee, fix }));
            }
        }
    }
    ranked.compact_sort_by_key(|(rank, _)| *rank);
    ranked.into_iter().map(|(_, candidate)| candidate).collect()
}

/// Returns the number of links from each group to the nearest one at which requests were lost or waited.
fn distances(evidence: &Evidence) -> Vec<usize> {
    let troubles = Vec::from_iter(evidence.groups().map(|group| evidence.trouble(group)));
    let highest = troubles.iter().map(|(_, cost)| *cost).fold(0.0, f64::max);
    let mut distances = Vec::new();
    for (trouble, cost) in troubles {
        let is_troubled = trouble != Trouble::Overloaded || cost > MIN_COST_SHARE * highest;
        distances.push(if is_troubled { 0 } else { MAX_DISTANCE + 1 });
    }
    for _ in 0..MAX_DISTANCE {
        for (group, template) in evidence.world.templates().iter().enumerate() {
            for (neighbor, _) in &template.links {
                distances[group] = distances[group].min(distances[*neighbor as usize] + 1);
            }
        }
    }
    distances
}

fn pooled_connections(world: &World, group: u32) -> f64 {
    let mut connections = 0.0;
    for caller in 0..world.templates().len() {
        if let Some(Value::Number(size)) = call_setting(world, [caller as u32, group], "pool_size", None) {
            connections += size * world.members(caller).len() as f64;
        }
    }
    connections
}

/// Returns the largest fall in the size of a group. A replica that is down still counts.
fn shrinkage(evidence: &Evidence, group: u32) -> Option<Shrinkage> {
    let mut largest = Shrinkage { group: evidence.name(group), from: 0, to: 0 };
    let mut peak = 0;
    for window in evidence.span.clone() {
        let states = [Gauge::Running, Gauge::Down, Gauge::Paused];
        let size =
            states.iter().map(|state| evidence.actual.at(Subject::Group(group), *state, window)).sum::<f64>() as u32;
        peak = size.max(peak);
        if peak - size > largest.from - largest.to {
            largest.from = peak;
            largest.to = size;
        }
    }
    (largest.from > largest.to).then_some(largest)
}
