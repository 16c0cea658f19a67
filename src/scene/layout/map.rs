//! The map layout. Regions are placed by their coordinates if the document gives them, and otherwise at distances that
//! reflect the network delays between them.

use std::rc::Rc;

use crate::model::World;
use crate::scene::output::geometry::{Point, length};
use crate::sim::{CompactSort, Micros, SortedMap};

use super::shapes::{point_on_circle, radius_for};
use super::{Aspect, Layout, Plan, PositionFn};

/// The area of a region or a zone on a map.
#[derive(Clone, Debug, PartialEq)]
pub struct MapArea {
    pub title: Rc<str>,
    /// The center, in world units.
    pub at: Point,
    /// The radius, in world units.
    pub radius: f32,
    /// Whether this is a zone inside a region's area.
    pub inner: bool,
}

/// The distance from the outermost node center to the edge of its zone.
const MARGIN: f32 = 74.0;
/// The width of a packed zone, and the distance between its nodes.
const ZONE_WIDTH: f32 = 175.0;
const PITCH: f32 = 112.0;
/// The room around the first node of a packed region and the last node of a zone, for the box and its title.
const REGION_PADDING: f32 = 105.0;
/// The minimum gap between regions.
const REGION_GAP: f32 = 60.0;
/// The mean distance between two regions.
const MEAN_DISTANCE: f32 = 420.0;
/// The number of iterations that refine the positions of regions.
const ITERATIONS: usize = 200;
/// Up to this many nodes form a circle in their zone. More fill a disc.
const MAX_RING_NODES: usize = 8;
/// A low canvas shows up to this many packed zones in one row.
const MAX_ZONES_IN_ROW: usize = 6;

/// A region, or a zone that belongs to no region.
struct Region {
    name: Rc<str>,
    /// The columns of its zones.
    columns: Vec<usize>,
    /// A representative zone, for looking up delays.
    zone: Option<u16>,
    radius: f32,
}

/// Returns a slot's offset from the center of its zone, given the zone's initial number of nodes.
fn offset_in_zone(initial_len: usize, slot: usize) -> Point {
    match initial_len {
        1 if slot == 0 => Point::default(),
        0..=MAX_RING_NODES => {
            let initial_len = initial_len.max(2);
            let radius = (radius_for(initial_len) * 1.25).max(66.0) + 84.0 * (slot / initial_len) as f32;
            point_on_circle(
                (slot % initial_len) as f32 / initial_len as f32
                    + 0.5 * (slot / initial_len) as f32 / initial_len as f32,
                radius,
            )
        }
        // A sunflower spiral.
        _ => point_on_circle(slot as f32 * 0.381_966, 58.0 * (slot as f32 + 0.5).sqrt()),
    }
}

impl Layout {
    /// Returns the radius of a zone, based on its initial nodes.
    fn zone_radius(&self, column: usize) -> f32 {
        let initial_len = self.columns[column].initial_len.max(1);
        (0..initial_len)
            .map(|slot| length(offset_in_zone(initial_len, slot).x, offset_in_zone(initial_len, slot).y))
            .fold(0.0, f32::max)
            + MARGIN
    }

    /// Lays out the regions, with the zones of each side by side.
    pub(super) fn layout_map(&mut self, plan: &Plan, world: &World, aspect: Aspect) -> PositionFn {
        let regions = self.regions(world);
        let mut at = region_centers(&regions, plan, world, aspect == Aspect::Tall);
        if regions.iter().any(|region| region.columns.len() > 1) {
            if aspect == Aspect::Low && self.columns.len() <= MAX_ZONES_IN_ROW {
                at.iter_mut().for_each(|at| at.y = 0.0);
            }
            return self.layout_packed(&regions, &at, world);
        }
        let mut centers = vec![Point::default(); self.columns.len()];
        for (region, at) in regions.iter().zip(at) {
            centers[region.columns[0]] = at;
            self.map_areas.extend(self.zone_area(region.columns[0], world, at, region.radius, false));
        }
        let initial_lens: Vec<usize> = self.columns.iter().map(|column| column.initial_len.max(1)).collect();
        Box::new(move |column, slot| {
            let offset = offset_in_zone(initial_lens[column], slot);
            centers[column].offset(offset.x, offset.y, 1.0)
        })
    }

    /// Returns `None` for the column of the nodes that are in no zone.
    fn zone_area(&self, column: usize, world: &World, at: Point, radius: f32, inner: bool) -> Option<MapArea> {
        let zone = world.zones().get(u16::try_from(self.columns[column].tier).ok()?)?;
        Some(MapArea { title: zone.name.clone(), at, radius, inner })
    }

    /// Packs regions that have several zones: a zone is a column of nodes, and a region a row of zones. The regions
    /// keep their order from west to east, in a northern and a southern row.
    fn layout_packed(&mut self, regions: &[Region], at: &[Point], world: &World) -> PositionFn {
        let subcolumns = |initial_len: usize| initial_len.max(1).div_ceil(MAX_RING_NODES);
        let width = |column: &usize| ZONE_WIDTH + PITCH * (subcolumns(self.columns[*column].initial_len) - 1) as f32;
        let height = |column: &usize| PITCH * self.columns[*column].initial_len.clamp(1, MAX_RING_NODES) as f32;
        let (north, south) = at.iter().fold((f32::MAX, f32::MIN), |(low, high), at| (low.min(at.y), high.max(at.y)));
        let mut order: Vec<usize> = (0..regions.len()).collect();
        order.compact_sort_by(|a, b| at[*a].x.total_cmp(&at[*b].x));
        let rows: (Vec<usize>, Vec<usize>) = order.iter().partition(|index| at[**index].y <= (north + south) * 0.5);
        let (mut corners, mut areas, mut zones) = (vec![Point::default(); self.columns.len()], Vec::new(), Vec::new());
        let mut y = 0.0;
        for row in [rows.0, rows.1] {
            let mut x = 0.0;
            for region in row.iter().map(|index| &regions[*index]) {
                let inner = region.columns.len() > 1;
                let at = Point::new(x, y);
                areas.extend(inner.then(|| MapArea {
                    title: region.name.clone(),
                    at,
                    radius: REGION_PADDING,
                    inner: false,
                }));
                for column in &region.columns {
                    corners[*column] = Point::new(x, y);
                    let last = Point::new(x, y + height(column) - PITCH);
                    zones.extend(self.zone_area(*column, world, last, REGION_PADDING, inner));
                    x += width(column);
                }
                x += REGION_GAP;
            }
            y += row.iter().flat_map(|index| &regions[*index].columns).map(height).fold(0.0, f32::max) + REGION_GAP;
        }
        // Regions come first, so that their zones are drawn over them.
        self.map_areas.extend(areas.into_iter().chain(zones));
        Box::new(move |column, slot| {
            corners[column].offset((slot / MAX_RING_NODES) as f32, (slot % MAX_RING_NODES) as f32, PITCH)
        })
    }

    fn regions(&self, world: &World) -> Vec<Region> {
        let mut regions: Vec<Region> = Vec::new();
        let order: SortedMap<_, _> =
            self.columns.iter().enumerate().map(|(at, column)| ((column.tier, at), at)).collect();
        for column in order.values().copied() {
            let tier = self.columns[column].tier;
            let zone = world.zones().get(tier as u16).filter(|_| tier != u32::MAX);
            let name = zone.map_or_else(|| Rc::from(""), |zone| zone.region.as_ref().unwrap_or(&zone.name).clone());
            match regions.iter_mut().find(|region| region.name == name) {
                Some(region) => region.columns.push(column),
                None => {
                    regions.push(Region { name, columns: vec![column], zone: zone.map(|_| tier as u16), radius: 0.0 })
                }
            }
        }
        for region in &mut regions {
            let widest = region.columns.iter().map(|column| self.zone_radius(*column)).fold(0.0, f32::max);
            region.radius = widest;
        }
        regions
    }
}

fn region_centers(regions: &[Region], plan: &Plan, world: &World, is_tall: bool) -> Vec<Point> {
    let coordinates_of =
        |region: &Region| plan.regions.iter().find(|(name, _)| *name == region.name).map(|(_, at)| *at);
    let coordinates: Vec<Option<(f32, f32)>> = regions.iter().map(coordinates_of).collect();
    let mut at: Vec<Point> = if coordinates.iter().flatten().count() > 1 {
        project_coordinates(&coordinates, regions)
    } else {
        embed_by_delay(regions, world, is_tall)
    };
    // Push overlapping regions apart.
    for _ in 0..ITERATIONS {
        for a in 0..at.len() {
            for b in a + 1..at.len() {
                let min_distance = regions[a].radius + regions[b].radius + REGION_GAP;
                let length = at[a].distance(at[b]).max(1e-3);
                let push = (min_distance - length).max(0.0) * 0.5 / length;
                let (dx, dy) = ((at[b].x - at[a].x) * push, (at[b].y - at[a].y) * push);
                at[a] = at[a].offset(dx, dy, -1.0);
                at[b] = at[b].offset(dx, dy, 1.0);
            }
        }
    }
    at
}

/// Projects longitude to the right and latitude upward. Regions without coordinates go below the others.
fn project_coordinates(coordinates: &[Option<(f32, f32)>], regions: &[Region]) -> Vec<Point> {
    let extent = |coordinate: fn(&(f32, f32)) -> f32| {
        let (min, max) =
            coordinates.iter().flatten().map(coordinate).fold((f32::MAX, f32::MIN), |(l, h), v| (l.min(v), h.max(v)));
        (min, (max - min).max(1e-3))
    };
    let ((_, width), (south, height)) = (extent(|at| at.0), extent(|at| at.1));
    let total_width: f32 = regions.iter().map(|region| region.radius * 2.0 + REGION_GAP).sum();
    // Scale to nearly the width that all regions would take side by side.
    let unit = total_width * 0.7 / width.max(height);
    let project = |(rank, at): (usize, &Option<(f32, f32)>)| match at {
        Some((east, north)) => Point::new(east * unit, -north * unit),
        None => Point::new(rank as f32, -south * unit + MEAN_DISTANCE),
    };
    coordinates.iter().enumerate().map(project).collect()
}

/// Places regions by stress majorization (de Leeuw 1977). The target distance is proportional to the square root of the
/// round-trip time, so that near and far regions fit on one canvas.
fn embed_by_delay(regions: &[Region], world: &World, is_tall: bool) -> Vec<Point> {
    let count = regions.len();
    let round_trip = |a: usize, b: usize| match (regions[a].zone, regions[b].zone) {
        (Some(a), Some(b)) => Micros(world.zones().delay(a, b).0 + world.zones().delay(b, a).0),
        _ => Micros::ZERO,
    };
    let mut target_distance = vec![0.0f32; count * count];
    for a in 0..count {
        for b in 0..count {
            target_distance[a * count + b] = (round_trip(a, b).0 as f32).sqrt();
        }
    }
    let known_count = target_distance.iter().filter(|target_distance| **target_distance > 0.0).count().max(1);
    let mean = target_distance.iter().sum::<f32>() / known_count as f32;
    for (index, target_distance) in target_distance.iter_mut().enumerate() {
        let min_distance = regions[index / count].radius + regions[index % count].radius + REGION_GAP;
        let scaled = if *target_distance > 0.0 { *target_distance / mean * MEAN_DISTANCE } else { min_distance };
        *target_distance = scaled.max(min_distance);
    }
    let mut at: Vec<Point> =
        (0..count).map(|index| point_on_circle(0.75 + index as f32 / count as f32, MEAN_DISTANCE)).collect();
    for _ in 0..ITERATIONS {
        for a in 0..count {
            let mut sum = Point::default();
            for b in (0..count).filter(|b| *b != a) {
                let length = at[a].distance(at[b]).max(1e-3);
                let ratio = target_distance[a * count + b] / length;
                let from = at[b];
                sum = sum.offset(from.x + (at[a].x - from.x) * ratio, from.y + (at[a].y - from.y) * ratio, 1.0);
            }
            if count > 1 {
                at[a] = Point::new(sum.x / (count - 1) as f32, sum.y / (count - 1) as f32);
            }
        }
    }
    align_principal_axis(&mut at, is_tall);
    at
}

/// Rotates the principal axis to horizontal, or to vertical if `is_tall`, with the first point on the left or on top.
fn align_principal_axis(at: &mut [Point], is_tall: bool) {
    let count = at.len().max(1) as f32;
    let (x, y) = at.iter().fold((0.0, 0.0), |(x, y), at| (x + at.x / count, y + at.y / count));
    let (mut xx, mut xy, mut yy) = (0.0, 0.0, 0.0);
    for at in at.iter_mut() {
        *at = Point::new(at.x - x, at.y - y);
        (xx, xy, yy) = (xx + at.x * at.x, xy + at.x * at.y, yy + at.y * at.y);
    }
    let angle = -0.5 * libm::atan2f(2.0 * xy, xx - yy);
    let (sine, cosine) = (libm::sinf(angle), libm::cosf(angle));
    for at in at.iter_mut() {
        *at = Point::new(at.x * cosine - at.y * sine, at.x * sine + at.y * cosine);
    }
    let flip = if at.first().is_some_and(|first| first.x > 0.0) { -1.0 } else { 1.0 };
    for at in at.iter_mut() {
        *at = Point::new(at.x * flip, at.y * flip);
        if is_tall {
            *at = Point::new(at.y, at.x);
        }
    }
}
