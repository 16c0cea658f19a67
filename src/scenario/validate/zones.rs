//! Validates a document's zones and regions.

use crate::scenario::problem::excerpt;
use crate::scenario::schema::Reader;
use crate::scenario::{Document, ProblemKind};
use crate::sim::{MAX_ZONES, SortedMap};

use super::check_name;

impl Document {
    /// Returns the names of all zones and regions, possibly with duplicates.
    pub(in crate::scenario) fn zone_names(&self) -> impl Iterator<Item = &str> {
        let regions = self.regions.iter().flat_map(|region| region.zones().iter().chain([&region.name]));
        regions.chain(self.groups.iter().flat_map(|group| &group.zones)).map(String::as_str)
    }

    pub(super) fn check_region(&self, index: usize, reader: &mut Reader) {
        let region = &self.regions[index];
        check_name("name", &region.name, reader);
        if self.regions[..index].iter().any(|other| other.name == region.name) {
            reader.report_in(
                ProblemKind::Duplicate,
                "name",
                &tr!("duplicate region name \"{}\"", excerpt(&region.name)),
            );
        }
        for name in region.zones() {
            check_name("zones", name, reader);
            let others = self.regions.iter().enumerate().filter(|(other, _)| *other != index);
            if others.into_iter().any(|(_, other)| other.zones().contains(name) || other.name == *name) {
                reader.report_in(
                    ProblemKind::Duplicate,
                    "zones",
                    &tr!("the zone \"{}\" is already in another region", excerpt(name)),
                );
            }
        }
        if region.zones.len() > MAX_ZONES {
            reader.report_in(ProblemKind::LimitExceeded, "zones", &tr!("{MAX_ZONES} is the limit"));
        }
        if !region.round_trip.is_empty() && !region.one_way.is_empty() {
            reader.report_as(ProblemKind::Conflict, "expected either round_trip or one_way");
        }
        let on_earth = |(east, north): (f64, f64)| (-180.0..=180.0).contains(&east) && (-90.0..=90.0).contains(&north);
        if region.at.is_some_and(|at| !on_earth(at)) {
            reader.report_in(
                ProblemKind::OutOfRange,
                "at",
                "expected degrees east from -180 to 180 and degrees north from -90 to 90",
            );
        }
        for (field, delays) in [("round_trip", &region.round_trip), ("one_way", &region.one_way)] {
            if !delays.is_empty() && delays.len() != self.regions.len() {
                let message =
                    tr!("expected a delay for each of the {} regions, found {}", self.regions.len(), delays.len());
                reader.report_in(ProblemKind::Conflict, field, &message);
            }
        }
    }

    /// Validates each group's zones, the total number of zones, and that no zone has the name of a group.
    pub(super) fn check_zones(&self, reader: &mut Reader) {
        reader.for_each_item("groups", self.groups.len(), &mut |reader, index| {
            let zones = &self.groups[index].zones;
            if zones.len() > MAX_ZONES {
                reader.report_in(ProblemKind::LimitExceeded, "zones", &tr!("{MAX_ZONES} is the limit"));
            }
            for name in zones.iter().take(MAX_ZONES) {
                check_name("zones", name, reader);
                if self.regions.iter().any(|region| region.name == *name && !region.zones.is_empty()) {
                    reader.report_in(
                        ProblemKind::InvalidValue,
                        "zones",
                        &tr!("\"{}\" is a region; list its zones instead", excerpt(name)),
                    );
                }
            }
        });
        if reader.is_full() {
            return;
        }
        let names: SortedMap<&str, ()> = self.zone_names().map(|name| (name, ())).collect();
        if names.len() > 2 * MAX_ZONES {
            reader.report_as(
                ProblemKind::LimitExceeded,
                &tr!("there are {} zones and regions; {} is the limit", names.len(), 2 * MAX_ZONES),
            );
        }
        if let Some(name) = names.keys().find(|name| self.groups.iter().any(|group| group.name == ***name)) {
            reader.report_as(ProblemKind::Duplicate, &tr!("a group and a zone are both called \"{}\"", excerpt(name)));
        }
    }
}
