//! Node positions. The layout is stable: existing nodes keep their positions, and a new node takes a free slot of its
//! group or gets a new one.
//!
//! The world numbers each node within its group (`Node::seat`), so a shared URL shows everyone the same layout. Slot
//! positions persist across calls of [`Layout::update`], even for removed nodes, so rewinding shows nodes where they
//! were. Everything else is derived from the plan and the world.

mod force;
mod map;
mod shapes;

use std::rc::Rc;

use crate::model::{Node, World};
use crate::scenario::{self, Document};
use crate::sim::{NodeId, Table};

use super::glyph;
use super::list::{Key, Point, between, bounding_box, segment_distance};
pub use crate::scenario::Layout as LayoutKind;

pub use map::Patch;

/// The aspect class of a canvas.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Form {
    /// Tiers are columns.
    #[default]
    Wide,
    /// Tiers are compact columns, because the canvas has little height.
    Low,
    /// Tiers are rows.
    Tall,
}

impl Form {
    /// A tall canvas shows a document's positions transposed, and scaled by these factors.
    const TRANSPOSED: (f32, f32) = (0.9, 0.62);

    /// Converts a position in a document to world units.
    pub fn to_world(self, (x, y): (f32, f32)) -> Point {
        if self == Form::Tall { Point::new(y * Form::TRANSPOSED.0, x * Form::TRANSPOSED.1) } else { Point::new(x, y) }
    }

    /// The inverse of [`Form::to_world`].
    pub fn to_document(self, at: Point) -> (f32, f32) {
        if self == Form::Tall { (at.y / Form::TRANSPOSED.1, at.x / Form::TRANSPOSED.0) } else { (at.x, at.y) }
    }

    /// Returns the position of a member of a group that is centered on a position.
    fn member_place(self, (x, y): (f32, f32), seat: u32, count: u32) -> Point {
        const PITCH: f32 = 72.0;
        let columns = count.div_ceil(5).min(count.isqrt()).max(1);
        let rows = count.div_ceil(columns).max(1);
        let offset = |index: u32, of: u32| (index as f32 - (of - 1) as f32 / 2.0) * PITCH;
        self.to_world((x + offset(seat / rows, columns), y + offset(seat % rows, rows)))
    }
}

/// A group of nodes, all of one template.
#[derive(Clone, Debug, PartialEq)]
pub struct PlanGroup {
    pub template: u32,
    /// The tier's heading. A tier uses the first non-empty title among its groups.
    pub title: Rc<str>,
    /// The tier, counted in the direction of requests.
    pub tier: u32,
    /// The group's order within the tier.
    pub row: u32,
}

/// The layout settings from the document, and the positions set by the user.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Plan {
    pub layout: LayoutKind,
    pub groups: Vec<PlanGroup>,
    /// The longitude and latitude in degrees of the regions that have a position.
    pub regions: Vec<(Rc<str>, (f32, f32))>,
    /// The positions of dragged nodes by name, in world units. They override every layout.
    pub at: Table<Rc<str>, (f32, f32)>,
    /// The centers of groups that have a position in the document, by template.
    pub positions: Table<u32, (f32, f32)>,
}

impl Plan {
    /// Returns a document's plan, without any dragged nodes.
    pub fn of(document: &Document) -> Plan {
        let mut next = 0;
        let depths = document.has_calls().then(|| document.call_depths());
        let group = |(template, group): (usize, &scenario::Group)| {
            let tier = group.tier.or(depths.as_ref().map(|depths| depths[template])).unwrap_or(next);
            next = tier + 1;
            // A tier of an architecture may hold several groups, whose nodes carry their names.
            let title = group.title.as_deref().unwrap_or(if depths.is_some() { "" } else { &group.name });
            PlanGroup { template: template as u32, title: Rc::from(title), tier, row: template as u32 }
        };
        let groups = document.groups.iter().enumerate().map(group).collect();
        let region = |region: &scenario::Region| {
            let (east, north) = region.at?;
            Some((Rc::from(&*region.name), (east as f32, north as f32)))
        };
        let regions = document.regions.iter().filter_map(region).collect();
        let position = |(template, group): (u32, &scenario::Group)| {
            Some((template, group.position.map(|(x, y)| (x as f32, y as f32))?))
        };
        let positions = (0..).zip(&document.groups).filter_map(position).collect();
        Plan { layout: document.layout, groups, regions, at: Table::new(), positions }
    }
}

/// A column with more members than this wraps into several.
const FOLD: usize = 10;
/// A row on a narrow canvas wraps if it has more members than this.
const FOLD_TALL: usize = 6;
/// Links are routed around nodes only up to this many nodes, because routing is quadratic.
const MAX_BENT: usize = 150;
/// The distance between columns, and between the parts of a wrapped column.
const COLUMN: f32 = 190.0;
const SUBCOLUMN: f32 = 66.0;

/// The horizontal and vertical scale of a ring on a low canvas.
const FLAT: (f32, f32) = (1.15, 0.62);

/// The distance from a zone's edge to the nearest node center.
const EDGE: f32 = 40.0;

/// Maps a column and a slot index to a position.
type Places = Box<dyn Fn(usize, usize) -> Point>;

#[derive(Clone, Debug)]
struct Seat {
    /// The slot's group, or `None` for a spacer between two groups of a tier.
    template: Option<u32>,
    /// The occupant's number within its group, or `None` if the slot has never been occupied.
    number: Option<u32>,
}

#[derive(Clone, Debug)]
struct Column {
    tier: u32,
    title: Rc<str>,
    seats: Vec<Seat>,
    /// The initial number of slots. It alone determines the spacing, which therefore never changes.
    first: usize,
}

/// A heading above a column.
#[derive(Clone, Debug, PartialEq)]
pub struct Heading {
    pub title: Rc<str>,
    /// The center, in world units.
    pub at: Point,
}

/// The computed positions of nodes, headings and zones.
#[derive(Clone, Debug, Default)]
pub struct Layout {
    kind: LayoutKind,
    plan: u64,
    key: u64,
    columns: Vec<Column>,
    /// The column and slot of each node, by node ID.
    seats: Vec<Option<(u32, u32)>>,
    /// The position of each node, by node ID. A removed node keeps its position for the messages still in flight.
    places: Vec<Option<Point>>,
    headings: Vec<Heading>,
    /// The slot positions of the force-directed layout. Once computed, they do not change.
    spread: Vec<Point>,
    patches: Vec<Patch>,
    /// The bend of each link that would otherwise pass through a node, keyed by its endpoints.
    bends: Table<(NodeId, NodeId), f32>,
    bounds: Option<(Point, Point)>,
    /// On a map, the minimum distance between two nodes. Zero for other layouts.
    spacing: f32,
}

impl Layout {
    /// Returns the position of a current or removed node, in world units.
    pub fn place(&self, id: NodeId) -> Option<Point> {
        self.places.get(id.0 as usize).copied().flatten()
    }
    pub fn headings(&self) -> &[Heading] {
        &self.headings
    }
    pub fn kind(&self) -> LayoutKind {
        self.kind
    }
    /// Returns the regions and zones of a map. Regions come before their zones.
    pub fn patches(&self) -> &[Patch] {
        &self.patches
    }
    /// Returns how far the link from `a` to `b` bends to the right, in world units.
    pub fn bend(&self, a: NodeId, b: NodeId) -> f32 {
        if self.bends.is_empty() {
            return 0.0;
        }
        let bend = self.bends.get(&(a.min(b), a.max(b))).copied().unwrap_or(0.0);
        if a < b { bend } else { -bend }
    }
    /// Returns the bounding box of the centers of all current nodes, and of the zones of a map.
    pub fn bounds(&self) -> Option<(Point, Point)> {
        self.bounds
    }
    /// Returns how much larger than usual nodes may be drawn, because a map leaves room between them.
    pub(super) fn roominess(&self) -> f32 {
        between(self.spacing / 80.0, 1.0, 2.0)
    }
    /// Returns whether a node is in a tier so large that it wraps into a block, which has no room for names.
    pub(super) fn is_packed(&self, id: NodeId) -> bool {
        let seat = self.seats.get(id.0 as usize).copied().flatten();
        self.kind == LayoutKind::Tiers && seat.is_some_and(|(column, _)| self.columns[column as usize].first > FOLD)
    }
    /// Returns a hash that changes whenever a position does.
    pub fn key(&self) -> u64 {
        self.key
    }

    /// Updates the positions. If nothing has changed, this only hashes the nodes (and the links of a small world), so
    /// it can be called every frame. Call it once with the initial world, so that slots are assigned in run order.
    pub fn update(&mut self, plan: &Plan, world: &World, form: Form) {
        let mut digest = Key::default();
        digest.word(plan.layout as u64);
        for group in &plan.groups {
            digest.word(u64::from(group.template) << 32 | u64::from(group.tier));
            digest.word(u64::from(group.row));
            digest.text(&group.title);
        }
        for (name, (east, north)) in &plan.regions {
            digest.text(name);
            digest.word(u64::from(east.to_bits()) << 32 | u64::from(north.to_bits()));
        }
        let plan_key = digest.finish();
        // In a large world, links neither affect positions nor bend.
        let few = world.nodes().nth(MAX_BENT.max(force::MAX_FORCED)).is_none();
        for (id, node) in world.nodes() {
            digest.word(u64::from(id.0) << 32 | u64::from(node.template));
            if few {
                node.links.iter().for_each(|link| digest.word(u64::from(link.to.0)));
            }
        }
        for (name, (x, y)) in plan.at.iter() {
            digest.text(name);
            digest.word(u64::from(x.to_bits()) << 32 | u64::from(y.to_bits()));
        }
        for (template, (x, y)) in plan.positions.iter() {
            digest.word(u64::from(*template));
            digest.word(u64::from(x.to_bits()) << 32 | u64::from(y.to_bits()));
        }
        digest.word(form as u64);
        let key = digest.finish();
        if key == self.key && plan_key == self.plan {
            return;
        }
        (self.key, self.kind) = (key, plan.layout);
        if plan_key != self.plan {
            self.plan = plan_key;
            self.columns.clear();
            self.seats.clear();
            self.spread.clear();
        }
        self.assign_seats(plan, world);
        self.arrange(plan, world, form);
        self.bend_links(world);
        self.spacing = 0.0;
        if few && plan.layout == LayoutKind::Map {
            let places: Vec<Point> = world.nodes().filter_map(|(id, _)| self.place(id)).collect();
            let pairs = places.iter().enumerate().flat_map(|(index, a)| places[..index].iter().map(|b| a.distance(*b)));
            self.spacing = pairs.fold(f32::MAX, f32::min);
        }
    }

    fn assign_seats(&mut self, plan: &Plan, world: &World) {
        let begins = self.columns.is_empty();
        // On a map, slots belong to zones instead of tiers.
        if begins && plan.layout != LayoutKind::Map {
            self.found(plan, world);
        }
        let mut unseated = Vec::new();
        for (id, node) in world.nodes() {
            if self.seats.len() <= id.0 as usize {
                self.seats.resize(id.0 as usize + 1, None);
            }
            let own = self.seats[id.0 as usize].and_then(|(column, seat)| {
                self.columns.get(column as usize).and_then(|column| column.seats.get(seat as usize))
            });
            // On another branch, the same ID may belong to a different node.
            if !own.is_some_and(|seat| seat.template == Some(node.template) && seat.number == Some(node.seat)) {
                unseated.push((id, node));
            }
        }
        // The search for an unused slot resumes where the last one for the same column and template ended.
        let mut from: Table<(usize, u32), usize> = Table::new();
        for (id, node) in unseated {
            let template = node.template;
            let column = match plan.layout {
                LayoutKind::Map => self.zone_column(node),
                _ => self.column_of(plan, world, template),
            };
            let start = from.or_default((column, template));
            let seats = &mut self.columns[column].seats;
            let wanted = |seat: &Seat, number| seat.template == Some(template) && seat.number == number;
            let known = if begins { None } else { seats.iter().position(|seat| wanted(seat, Some(node.seat))) };
            let place = known.unwrap_or_else(|| {
                let new = (*start..seats.len()).find(|place| wanted(&seats[*place], None)).unwrap_or_else(|| {
                    seats.push(Seat { template: Some(template), number: None });
                    seats.len() - 1
                });
                *start = new + 1;
                new
            });
            seats[place].number = Some(node.seat);
            self.seats[id.0 as usize] = Some((column as u32, place as u32));
        }
        if begins && plan.layout == LayoutKind::Map {
            self.columns.iter_mut().for_each(|column| column.first = column.seats.len());
        }
    }

    /// Returns the column of a node's zone. Nodes without a zone share the last column.
    fn zone_column(&mut self, node: &Node) -> usize {
        let tier = node.zone.map_or(u32::MAX, u32::from);
        let found = self.columns.iter().position(|column| column.tier == tier);
        found.unwrap_or_else(|| self.add_column(tier, Rc::from("")))
    }

    /// Creates the initial slots, in the order of the plan.
    fn found(&mut self, plan: &Plan, world: &World) {
        let mut counts: Table<u32, usize> = Table::new();
        for (_, node) in world.nodes() {
            *counts.or_default(node.template) += 1;
        }
        let places = plan.groups.iter().enumerate();
        let groups: Table<_, _> = places.map(|(place, group)| ((group.tier, group.row, place), group)).collect();
        for group in groups.values() {
            let count = counts.remove(&group.template).unwrap_or(0);
            let column = self.column_of(plan, world, group.template);
            let seats = &mut self.columns[column].seats;
            let apart = plan.layout != LayoutKind::Force && seats.len() < FOLD;
            if count > 0 && !seats.is_empty() && apart {
                seats.push(Seat { template: None, number: None });
            }
            seats.extend((0..count).map(|_| Seat { template: Some(group.template), number: None }));
        }
        for (template, count) in counts {
            let column = self.column_of(plan, world, template);
            self.columns[column].seats.extend((0..count).map(|_| Seat { template: Some(template), number: None }));
        }
        for column in &mut self.columns {
            column.first = column.seats.len();
        }
    }

    /// Returns the column of a template. Grid and force layouts have one column, and a ring layout has one per circle.
    /// A template that is not in the plan joins a group of its kind, so that no other node moves, or else goes last.
    fn column_of(&mut self, plan: &Plan, world: &World, template: u32) -> usize {
        let kind = |template: u32| world.templates().get(template as usize).map(|template| template.kind);
        let group = plan.groups.iter().find(|group| group.template == template);
        let group = group.or_else(|| plan.groups.iter().find(|group| kind(group.template) == kind(template)));
        let tier = match plan.layout {
            LayoutKind::Grid | LayoutKind::Force | LayoutKind::Map => 0,
            LayoutKind::Tiers | LayoutKind::Rows | LayoutKind::Ring => group.map_or(u32::MAX, |group| group.tier),
        };
        if let Some(place) = self.columns.iter().position(|column| column.tier == tier) {
            return place;
        }
        let title = plan
            .groups
            .iter()
            .filter(|group| group.tier == tier && !group.title.is_empty())
            .min_by_key(|group| group.row)
            .map_or_else(|| Rc::from(""), |group| group.title.clone());
        self.add_column(tier, title)
    }

    /// Appends a column. Indices are stable because slots refer to them, and the tier determines the display order.
    fn add_column(&mut self, tier: u32, title: Rc<str>) -> usize {
        self.columns.push(Column { tier, title, seats: Vec::new(), first: 0 });
        self.columns.len() - 1
    }

    fn arrange(&mut self, plan: &Plan, world: &World, form: Form) {
        let tall = form == Form::Tall;
        self.headings.clear();
        self.patches.clear();
        let places = match plan.layout {
            LayoutKind::Tiers => self.tiers(form, tall),
            LayoutKind::Rows => self.tiers(form, true),
            LayoutKind::Ring if form == Form::Low => {
                // Flatten the ring, because the canvas is wide and low.
                let places = self.circles();
                Box::new(move |column, seat| {
                    let Point { x, y } = places(column, seat);
                    Point::new(x * FLAT.0, y * FLAT.1)
                })
            }
            LayoutKind::Ring => self.circles(),
            LayoutKind::Grid => self.squares(),
            LayoutKind::Force => self.forced(world, tall),
            LayoutKind::Map => self.map(plan, world, tall),
        };
        self.bounds = None;
        if !plan.positions.is_empty() {
            self.headings.clear();
        }
        for (id, node) in world.nodes() {
            let Some((column, seat)) = self.seats[id.0 as usize] else { continue };
            let by_hand = if plan.at.is_empty() { None } else { plan.at.get(&node.name) };
            let place = match (by_hand, plan.positions.get(&node.template)) {
                (Some((x, y)), _) => Point::new(*x, *y),
                (None, Some(center)) => {
                    form.member_place(*center, node.seat, world.members(node.template as usize).len() as u32)
                }
                (None, None) => places(column as usize, seat as usize),
            };
            if self.places.len() <= id.0 as usize {
                self.places.resize(id.0 as usize + 1, None);
            }
            self.places[id.0 as usize] = Some(place);
            self.reach(place);
        }
        for place in 0..self.patches.len() {
            let Patch { at, radius, .. } = self.patches[place];
            // Users of the bounds already add a margin for node bodies.
            let half = (radius - EDGE).max(0.0);
            self.reach(at.towards(-half, -half, 1.0));
            self.reach(at.towards(half, half, 1.0));
        }
    }

    fn reach(&mut self, place: Point) {
        self.bounds = bounding_box(self.bounds.into_iter().flat_map(|(low, high)| [low, high]).chain([place]));
    }

    /// Lays out tiers as columns from left to right, or as rows from top to bottom, with evenly spaced members.
    fn tiers(&mut self, form: Form, tall: bool) -> Places {
        struct Tier {
            at: f32,
            /// The number of slots after which the tier wraps.
            rows: usize,
            pitch: f32,
            begin: f32,
            sub: f32,
        }
        let places = self.columns.iter().enumerate();
        let order: Table<_, _> = places.map(|(place, column)| ((column.tier, place), place)).collect();
        let mut tiers: Vec<Tier> = Vec::new();
        tiers.resize_with(order.len(), || Tier { at: 0.0, rows: 1, pitch: 0.0, begin: 0.0, sub: 0.0 });
        let (span, least, most, gap, sub, fold) = match form {
            Form::Tall => (350.0, 56.0, 150.0, 118.0, 60.0, FOLD_TALL),
            _ if tall => (620.0, 78.0, 190.0, if form == Form::Low { 118.0 } else { 190.0 }, SUBCOLUMN, FOLD),
            // With few tiers, there is room to wrap earlier.
            Form::Low if order.len() < 4 => (330.0, 90.0, 130.0, gap_for(order.len()), 90.0, 3),
            Form::Low => (330.0, 62.0, 130.0, gap_for(order.len()), SUBCOLUMN, FOLD),
            Form::Wide => (560.0, 78.0, 190.0, gap_for(order.len()), SUBCOLUMN, FOLD),
        };
        let mut at = 0.0;
        let mut top = f32::MAX;
        for place in order.values() {
            let column = &self.columns[*place];
            let first = column.first.max(1);
            let rows = if first <= fold {
                first
            } else if tall {
                // Fill a narrow canvas's width before growing downward, because the lesson is below it.
                first.div_ceil(2).clamp(fold, fold + 2).max(((first as f32 * 0.8).sqrt() + 0.999) as usize)
            } else {
                // A dozen nodes wrap into two parts. A large tier is wider than high, like the canvas.
                first.div_ceil(2).min(fold).max(((first as f32 * 0.75).sqrt() + 0.999) as usize)
            };
            let parts = first.div_ceil(rows);
            let pitch = match (parts, form) {
                (1, _) => between(span / rows as f32, least, most),
                (_, Form::Low) => least,
                (_, Form::Tall) => SUBCOLUMN,
                (_, Form::Wide) => least * 0.8,
            };
            let begin = -pitch * (rows as f32 - 1.0) * 0.5;
            tiers[*place] = Tier { at, rows: if parts > 1 { rows } else { fold.max(rows) }, pitch, begin, sub };
            top = top.min(begin);
            at += gap + sub * (parts as f32 - 1.0);
        }
        if form == Form::Wide && !tall {
            for place in order.values() {
                let (column, tier) = (&self.columns[*place], &tiers[*place]);
                if column.title.is_empty() || column.first == 0 {
                    continue;
                }
                let middle = tier.sub * (column.first.div_ceil(tier.rows) as f32 - 1.0) * 0.5;
                let at = Point::new(tier.at + middle, top - 58.0);
                self.headings.push(Heading { title: column.title.clone(), at });
            }
        }
        Box::new(move |column, seat| {
            let tier = &tiers[column];
            let along = tier.begin + (seat % tier.rows) as f32 * tier.pitch;
            let across = tier.at + (seat / tier.rows) as f32 * tier.sub;
            if tall { Point::new(along, across) } else { Point::new(across, along) }
        })
    }

    /// Bends the links that would run through a node.
    fn bend_links(&mut self, world: &World) {
        self.bends.clear();
        let nodes: Vec<(NodeId, Point, f32)> = world
            .nodes()
            .filter_map(|(id, node)| Some((id, self.place(id)?, glyph::radius(glyph::sign(node.kind).0))))
            .collect();
        if nodes.len() > MAX_BENT {
            return;
        }
        for (id, node) in world.nodes() {
            let Some(from) = self.place(id) else { continue };
            for link in node.links.iter().filter(|link| link.to > id || linked_back(world, link.to, id).is_none()) {
                let (a, b) = (id.min(link.to), id.max(link.to));
                let Some(to) = self.place(link.to) else { continue };
                let (from, to) = if id == a { (from, to) } else { (to, from) };
                if let Some(bend) = clear_bend(&nodes, (a, from), (b, to)) {
                    self.bends.insert((a, b), bend);
                }
            }
        }
    }
}

/// Returns `Some` if there is a link from `from` to `to`.
fn linked_back(world: &World, from: NodeId, to: NodeId) -> Option<()> {
    world.node(from)?.link(to).map(drop)
}

/// Returns the smallest bend that crosses the fewest other nodes, or `None` if the straight link crosses none.
fn clear_bend(nodes: &[(NodeId, Point, f32)], (a, from): (NodeId, Point), (b, to): (NodeId, Point)) -> Option<f32> {
    let long = from.distance(to).max(1.0);
    let (nx, ny) = (-(to.y - from.y) / long, (to.x - from.x) / long);
    let in_the_way = |bend: f32| -> usize {
        let top = from.mix(to, 0.5).towards(nx, ny, bend);
        // Approximate the curve with four segments.
        let via = from.mix(to, 0.5).towards(nx, ny, bend * 2.0);
        let (left, right) = (super::list::bezier(from, via, to, 0.22), super::list::bezier(from, via, to, 0.78));
        let path = [from, left, top, right, to];
        let blocks =
            |at: Point, radius: f32| path.windows(2).any(|ends| segment_distance(at, ends[0], ends[1]) < radius + 4.0);
        nodes.iter().filter(|(id, at, radius)| *id != a && *id != b && blocks(*at, *radius)).count()
    };
    if in_the_way(0.0) == 0 {
        return None;
    }
    // Try increasing bends, alternating between the sides.
    let tries = [-46.0, 46.0, -62.0, 62.0, -84.0, 84.0, -112.0, 112.0];
    let best = tries.into_iter().min_by_key(|bend| in_the_way(*bend))?;
    Some(best)
}

fn gap_for(tiers: usize) -> f32 {
    if tiers <= 1 { COLUMN } else { (760.0 / (tiers - 1) as f32).clamp(COLUMN, 250.0) }
}
