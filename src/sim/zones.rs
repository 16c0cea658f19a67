//! Zones: failure domains such as racks and data centers, and the latencies between them.

use std::rc::Rc;

use super::Micros;

/// How many zones there may be. A document that exceeds it is rejected.
pub const MAX_ZONES: usize = 64;

/// A set of zone indices.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct ZoneSet(u64);

impl ZoneSet {
    pub fn contains(self, zone: u16) -> bool {
        self.0 >> zone & 1 == 1
    }

    pub fn set(&mut self, zone: u16, is_member: bool) {
        self.0 = self.0 & !(1 << zone) | u64::from(is_member) << zone;
    }
}

/// A failure domain.
#[derive(Clone, Debug, PartialEq)]
pub struct Zone {
    pub name: Rc<str>,
    /// The region that contains it, if any.
    pub region: Option<Rc<str>>,
}

/// The zones of a run, and the one-way delay added to links between each pair.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Zones {
    zones: Vec<Zone>,
    /// The delay matrix in row-major order: from, to.
    delays: Vec<Micros>,
}

impl Zones {
    /// Creates zones, with `delay(from, to)` giving the one-way delay.
    pub fn new(zones: Vec<Zone>, delay: impl Fn(usize, usize) -> Micros) -> Zones {
        let count = zones.len();
        let delays = (0..count * count).map(|index| delay(index / count, index % count)).collect();
        Zones { zones, delays }
    }

    /// Returns "zone A" for the zone `north-a`, if no other zone has that letter. Any other name stays as it is.
    pub(crate) fn title(&self, name: &str) -> String {
        let suffix = &name[name.rfind('-').unwrap_or(name.len())..];
        let alike = self.zones.iter().map(|zone| &*zone.name).filter(|other| other.ends_with(suffix));
        if suffix.len() == 2 && alike.eq([name]) {
            tr!("zone {}", suffix[1..].to_ascii_uppercase())
        } else {
            name.to_owned()
        }
    }

    /// Returns the index here of a zone of another table. A zone that is new is added, with no delay to any other.
    pub(super) fn adopt(&mut self, other: &Zones, zone: u16) -> u16 {
        let zone = &other.zones[usize::from(zone)];
        if let Some(index) = self.zones.iter().position(|own| own.name == zone.name) {
            return index as u16;
        }
        let count = self.zones.len();
        let delay =
            |from: usize, to: usize| if from.max(to) < count { self.delays[from * count + to] } else { Micros::ZERO };
        *self = Zones::new([&self.zones[..], std::slice::from_ref(zone)].concat(), delay);
        count as u16
    }

    pub fn get(&self, zone: u16) -> Option<&Zone> {
        self.zones.get(usize::from(zone))
    }

    /// Returns whether `name` is the name of the zone or of its region.
    pub fn is_in(&self, zone: u16, name: &str) -> bool {
        let is_named =
            |zone: &Zone| *zone.name == *name || zone.region.as_ref().is_some_and(|region| **region == *name);
        self.get(zone).is_some_and(is_named)
    }

    /// Whether there is a zone or region of this name.
    pub fn has(&self, name: &str) -> bool {
        (0..self.zones.len()).any(|zone| self.is_in(zone as u16, name))
    }

    /// Returns the names of all zones and regions.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.zones.iter().flat_map(|zone| [Some(&zone.name), zone.region.as_ref()]).flatten().map(|name| &**name)
    }

    /// Returns the delay added to a link between two zones.
    pub fn delay(&self, from: u16, to: u16) -> Micros {
        let index = usize::from(from) * self.zones.len() + usize::from(to);
        self.delays.get(index).copied().unwrap_or_default()
    }
}
