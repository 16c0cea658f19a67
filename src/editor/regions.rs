//! The edits of an architecture's regions: their names, their members and the delays between them.

use crate::scenario::schema::{self, Schema};
use crate::scenario::{Region, Tree, name_error};
use crate::sim::Micros;

use super::design::text;
use super::path::{self, items};
use super::references::draft_groups;
use super::rename::rename_zone;
use super::{Editor, Insertion};

/// The initial round-trip times between two regions and within one.
pub(super) const REGION_ROUND_TRIP: Micros = Micros::ms(80);
pub(super) const LOCAL_ROUND_TRIP: Micros = Micros::ms(1);

/// An edit of the regions. Regions and groups are identified by name.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum RegionEdit {
    /// Adds a region, and moves a group into it.
    Add {
        group: Option<String>,
    },
    /// Removes a region. Its components stay in the design.
    Remove {
        region: String,
    },
    Rename {
        region: String,
        name: String,
    },
    /// Sets the round-trip time between two regions from typed text. A bare number is in milliseconds.
    RoundTrip {
        between: (String, String),
        text: String,
    },
    /// Takes a group out of one region, puts it into another, or both. A group gets a replica in each of its regions.
    Move {
        group: String,
        from: Option<String>,
        to: Option<String>,
    },
    /// Adds a component inside a region.
    Insert {
        insertion: Insertion,
        region: String,
    },
}

#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub(super) enum RegionError {
    #[error("Fix the errors in the scenario first.")]
    InvalidDraft,
    #[error("{}", tr!("There is no region “{}”.", .0))]
    Unknown(String),
    #[error("{}", tr!("A component or a region is already named “{}”.", .0))]
    NameTaken(String),
    /// A name, a duration or a call was refused, for this reason.
    #[error("{0}")]
    Refused(String),
}

fn index_of(regions: &[Region], name: &str) -> Result<usize, RegionError> {
    regions.iter().position(|region| region.name == name).ok_or_else(|| RegionError::Unknown(name.to_owned()))
}

/// Sets the delay from a region to the one with this index, in the form that the region already uses.
fn set_round_trip(region: &mut Region, to: usize, count: usize, round_trip: Micros) {
    let (delays, delay) = match region.one_way.is_empty() {
        true => (&mut region.round_trip, round_trip),
        false => (&mut region.one_way, Micros(round_trip.0 / 2)),
    };
    delays.resize(count, Micros::ZERO);
    delays[to] = delay;
}

/// Replaces a group's zones that are in `leaving` with `joining`.
fn change_zones(group: &mut Tree, leaving: &[String], joining: &[String]) {
    let mut zones: Vec<String> =
        path::get(group, "zones").and_then(|zones| schema::read(zones).ok()).unwrap_or_default();
    // The order decides which replica is where, such as a database's primary.
    let index = zones.iter().position(|zone| leaving.contains(zone)).unwrap_or(zones.len());
    zones.retain(|zone| !leaving.contains(zone));
    let added: Vec<String> = joining.iter().filter(|zone| !zones.contains(zone)).cloned().collect();
    let count: u32 = path::get(group, "count").and_then(|count| schema::read(count).ok()).unwrap_or(1);
    if !added.is_empty() && count as usize <= zones.len() {
        path::set(group, "count", (zones.len() as u32 + 1).to_tree());
    }
    zones.splice(index..index, added);
    match zones.is_empty() {
        true => path::remove(group, "zones"),
        false => path::set(group, "zones", zones.to_tree()),
    }
}

fn groups_mut(tree: &mut Tree) -> impl Iterator<Item = &mut Tree> {
    path::list_mut(tree, "groups").into_iter().flatten()
}

fn group_mut<'a>(tree: &'a mut Tree, name: &str) -> Result<&'a mut Tree, RegionError> {
    groups_mut(tree).find(|group| path::text(group, "name") == name).ok_or(RegionError::InvalidDraft)
}

impl Editor {
    pub(super) fn edit_regions(&mut self, edit: &RegionEdit) -> Result<(), RegionError> {
        let regions: Result<Vec<Region>, _> = items(self.tree(), "regions").iter().map(schema::read).collect();
        let mut regions = regions.map_err(|_| RegionError::InvalidDraft)?;
        let mut tree = self.tree().clone();
        let count = regions.len();
        match edit {
            RegionEdit::Add { group } => {
                let name = (1..).map(|number| format!("region{number}")).find(|name| !self.is_taken(name));
                let name = name.unwrap_or_default();
                if let Some(group) = group {
                    path::set(group_mut(&mut tree, group)?, "zones", Tree::List(vec![text(&name)]));
                }
                regions.iter_mut().for_each(|region| set_round_trip(region, count, count + 1, REGION_ROUND_TRIP));
                let round_trip = [vec![REGION_ROUND_TRIP; count], vec![LOCAL_ROUND_TRIP]].concat();
                regions.push(Region { name, round_trip, ..Region::blank() });
            }
            RegionEdit::Remove { region } => {
                let index = index_of(&regions, region)?;
                let removed = regions.remove(index);
                groups_mut(&mut tree).for_each(|group| change_zones(group, removed.zones(), &[]));
                for delays in regions.iter_mut().flat_map(|region| [&mut region.round_trip, &mut region.one_way]) {
                    if index < delays.len() {
                        delays.remove(index);
                    }
                }
            }
            RegionEdit::Rename { region, name } => {
                let index = index_of(&regions, region)?;
                let name = name.split_whitespace().collect::<Vec<_>>().join("-");
                if let Some(reason) = name_error(&name) {
                    return Err(RegionError::Refused(tr!("“{name}” was not renamed: {reason}.", name = region)));
                }
                if name != *region && self.is_taken(&name) {
                    return Err(RegionError::NameTaken(name));
                }
                rename_zone(&mut tree, region, &name);
                regions[index].name = name;
            }
            RegionEdit::RoundTrip { between, text } => {
                let (a, b) = (index_of(&regions, &between.0)?, index_of(&regions, &between.1)?);
                let round_trip = Micros::parse(&format!("{}ms", text.trim())).or_else(|_| Micros::parse(text));
                let round_trip = round_trip.map_err(RegionError::Refused)?;
                set_round_trip(&mut regions[a], b, count, round_trip);
                set_round_trip(&mut regions[b], a, count, round_trip);
            }
            RegionEdit::Move { group, from, to } => {
                let zones = |name: &Option<String>| match name {
                    Some(name) => Ok(regions[index_of(&regions, name)?].zones()),
                    None => Ok(&[][..]),
                };
                change_zones(group_mut(&mut tree, group)?, zones(from)?, zones(to)?);
            }
            RegionEdit::Insert { insertion, region } => {
                let zones = regions[index_of(&regions, region)?].zones();
                return self.insert_in(insertion, zones).map_err(RegionError::Refused);
            }
        }
        match regions.is_empty() {
            true => path::remove(&mut tree, "regions"),
            false => path::set(&mut tree, "regions", regions.to_tree()),
        }
        self.modify(|draft| *draft = tree);
        Ok(())
    }

    /// Returns whether a group, a zone or a region has this name.
    pub(super) fn is_taken(&self, name: &str) -> bool {
        draft_groups(self.tree()).iter().any(|group| group.name == name)
            || super::references::zones(self.tree()).iter().any(|zone| zone == name)
    }
}
