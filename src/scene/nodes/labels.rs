//! The placement of node names around their nodes.
//!
//! Each name has candidates on four sides, with and without room for a status line. A candidate's cost reflects its
//! side, the links that cross it and its nearness to other nodes. Names take their cheapest free candidate in turn, and
//! then may push neighbors aside. A name without room is left out, not truncated.

use crate::scene::output::geometry::{BoundingBox, Point, clamp};
use crate::scene::output::layer::{Anchor, MIN_TEXT_SIZE};
use crate::scene::output::text::{abbreviate, text_width};
use crate::sim::{CompactSort, distinct};

#[derive(Clone, Debug)]
pub struct LabelRequest {
    pub center: Point,
    /// Half the side of the square around the node, including its arcs.
    pub half_size: f32,
    /// The room to leave above that square for a star.
    pub headroom: f32,
    /// Empty for a node that is only an obstacle.
    pub text: String,
    pub has_status: bool,
    /// Names of the same group prefer the same side.
    pub group: Option<u32>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct PlacedLabel {
    pub request_index: usize,
    /// The anchor point, on the name's baseline.
    pub at: Point,
    /// The same for the status line, which is on the side of the name that faces away from the node.
    pub status_at: Point,
    pub anchor: Anchor,
    /// The name, abbreviated only if it is wider than [`LabelSizes::max_name_width`].
    pub text: String,
    /// The width kept free for the status line, or 0.
    pub status_width: f32,
    /// The bounding box, including the status line.
    pub bounds: BoundingBox,
}

/// What names must avoid, besides nodes and each other.
pub struct Surroundings<'a> {
    pub canvas: BoundingBox,
    pub obstacles: &'a [BoundingBox],
    /// Lines that a name crosses only if it must.
    pub lines: &'a [(Point, Point)],
}

/// The font size of names.
pub const NAME_SIZE: f32 = 12.5;
/// The font size of status lines.
pub const STATUS_SIZE: f32 = MIN_TEXT_SIZE;
/// The width of most status lines, and that of a role such as "candidate".
const STATUS_WIDTH: f32 = 90.0;
pub const MIN_STATUS_WIDTH: f32 = 56.0;
/// Names in a row are at least twice this far apart.
const PADDING: f32 = 2.0;
/// A name this near to another node could be taken for that node's.
const AMBIGUOUS_DISTANCE: f32 = 4.0;
/// With more names than this, each simply takes its cheapest free candidate.
const MAX_OPTIMIZED: usize = 64;

/// The costs of a candidate's drawbacks, and of leaving a name out.
const NARROW_STATUS_COST: u32 = 2;
const ODD_SIDE_COST: u32 = 6;
/// Names that alternate between the sides of a column are hard to match with their nodes.
const ZIGZAG_COST: u32 = 20;
const AMBIGUITY_COST: u32 = 5;
const FIRST_CROSSING_COST: u32 = 5;
const MAX_COUNTED_CROSSINGS: usize = 6;
const NO_STATUS_COST: u32 = 19;
const OMISSION_COST: u32 = 200;

/// The font sizes of a name and its status line.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct LabelSizes {
    pub name_size: f32,
    pub status_size: f32,
    /// Wider names are abbreviated. It allows for at least 20 characters, so what remains is still readable.
    pub max_name_width: f32,
}

impl LabelSizes {
    pub const REGULAR: LabelSizes =
        LabelSizes { name_size: NAME_SIZE, status_size: STATUS_SIZE, max_name_width: 200.0 };
    pub const COMPACT: LabelSizes =
        LabelSizes { name_size: MIN_TEXT_SIZE, status_size: MIN_TEXT_SIZE, max_name_width: 150.0 };

    /// Returns the distance from a name's baseline to that of its status line.
    fn line_height(self) -> f32 {
        self.status_size + 1.0
    }

    /// Returns the height of a label.
    pub fn height(self, has_status: bool) -> f32 {
        self.name_size + 1.0 + if has_status { self.line_height() } else { 0.0 }
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Side {
    Below,
    Right,
    Left,
    Above,
}

/// The sides and their costs. Readers look for a name below its node first.
const SIDES: [(Side, u32); 4] = [(Side::Below, 0), (Side::Right, 6), (Side::Left, 6), (Side::Above, 10)];

#[derive(Clone, Copy)]
struct Candidate {
    side: Side,
    bounds: BoundingBox,
    status_width: f32,
    padding: f32,
    cost: u32,
}

/// Places the names in the regular font, or in the compact one if that shows more of them or their status lines.
pub fn place_labels(requests: &[LabelRequest], surroundings: &Surroundings) -> (LabelSizes, Vec<PlacedLabel>) {
    let shown = |labels: &[PlacedLabel]| (labels.len(), labels.iter().filter(|label| label.status_width > 0.0).count());
    let named = || requests.iter().filter(|request| !request.text.is_empty());
    let wanted = (named().count(), named().filter(|request| request.has_status).count());
    let regular = place_in_font(requests, surroundings, LabelSizes::REGULAR);
    let is_improvable = shown(&regular) < wanted && wanted.0 <= MAX_OPTIMIZED;
    let compact = is_improvable.then(|| place_in_font(requests, surroundings, LabelSizes::COMPACT));
    match compact.filter(|compact| shown(compact) > shown(&regular)) {
        Some(compact) => (LabelSizes::COMPACT, compact),
        None => (LabelSizes::REGULAR, regular),
    }
}

fn place_in_font(requests: &[LabelRequest], surroundings: &Surroundings, font: LabelSizes) -> Vec<PlacedLabel> {
    let texts: Vec<String> =
        requests.iter().map(|request| abbreviate(&request.text, font.name_size, font.max_name_width)).collect();
    let mut candidates: Vec<Vec<Candidate>> = (texts.iter().enumerate())
        .map(|(index, text)| find_candidates(requests, index, text_width(text, font.name_size), surroundings, font))
        .collect();
    prefer_common_sides(requests, &mut candidates);
    candidates.iter_mut().for_each(|candidates| candidates.compact_sort_by_key(|candidate| candidate.cost));
    // Servers matter more than clients.
    let mut order: Vec<usize> = (0..requests.len()).collect();
    order.compact_sort_by_key(|index| !requests[*index].has_status);
    let mut chosen: Vec<Option<Candidate>> = vec![None; requests.len()];
    for &index in &order {
        chosen[index] = cheapest_free(&candidates[index], &chosen);
    }
    if requests.len() <= MAX_OPTIMIZED {
        for &index in order.iter().chain(&order) {
            improve(index, &candidates, &mut chosen);
        }
    }
    let label = |(request_index, (candidate, text)): (usize, (Option<Candidate>, String))| {
        let Candidate { side, bounds, status_width, padding, .. } = candidate?;
        let (x, anchor) = match side {
            Side::Below | Side::Above => ((bounds.min.x + bounds.max.x) * 0.5, Anchor::Middle),
            Side::Right => (bounds.min.x + padding, Anchor::Start),
            Side::Left => (bounds.max.x - padding, Anchor::End),
        };
        let (top, status_offset) = match side {
            Side::Above => (bounds.max.y - font.height(false), -font.line_height() - 1.0),
            Side::Below | Side::Right | Side::Left => (bounds.min.y, font.line_height()),
        };
        let at = Point::new(x, top + font.name_size * 0.84);
        let status_at = Point::new(x, at.y + status_offset);
        Some(PlacedLabel { request_index, at, status_at, anchor, text, status_width, bounds })
    };
    chosen.into_iter().zip(texts).enumerate().filter_map(label).collect()
}

/// Returns the positions of a name that are on the canvas and clear of all nodes and obstacles.
fn find_candidates(
    requests: &[LabelRequest],
    index: usize,
    name_width: f32,
    surroundings: &Surroundings,
    font: LabelSizes,
) -> Vec<Candidate> {
    let request = &requests[index];
    if request.text.is_empty() {
        return Vec::new();
    }
    let reach = request.half_size + name_width.max(STATUS_WIDTH) + 4.0 * PADDING + AMBIGUOUS_DISTANCE;
    let vicinity = BoundingBox::around(request.center, reach);
    let others = requests.iter().enumerate().filter(|(other, _)| *other != index);
    let bodies = others.map(|(_, other)| BoundingBox::around(other.center, other.half_size * 0.92));
    let bodies: Vec<BoundingBox> = bodies.filter(|body| body.overlaps(&vicinity)).collect();
    let lines: Vec<_> =
        surroundings.lines.iter().filter(|(from, to)| vicinity.intersects_segment(*from, *to)).collect();
    let variants: &[(f32, u32)] = match request.has_status {
        true => &[(STATUS_WIDTH, 0), (MIN_STATUS_WIDTH, NARROW_STATUS_COST), (0.0, NO_STATUS_COST)],
        false => &[(0.0, 0)],
    };
    let padded = variants.iter().map(|&(status_width, cost)| (status_width, PADDING, cost));
    let mut candidates = Vec::new();
    for (status_width, padding, variant_cost) in padded.chain([(0.0, 0.0, NO_STATUS_COST)]) {
        // Only a name that fits nowhere else goes without padding.
        if padding == 0.0 && !candidates.is_empty() {
            break;
        }
        let size = (name_width.max(status_width) + 2.0 * padding, font.height(status_width > 0.0));
        for (side, side_cost) in SIDES {
            let bounds = bounds_on_side(request, side, size, &surroundings.canvas);
            let is_blocked = bodies.iter().chain(surroundings.obstacles).any(|other| other.overlaps(&bounds));
            if is_blocked || !surroundings.canvas.contains(&bounds) {
                continue;
            }
            let crossings = lines.iter().filter(|(from, to)| bounds.intersects_segment(*from, *to));
            let crossings = crossings.take(MAX_COUNTED_CROSSINGS).count() as u32;
            let is_ambiguous = bodies.iter().any(|body| body.overlaps(&bounds.grow(AMBIGUOUS_DISTANCE)));
            let cost = variant_cost
                + side_cost
                + crossings
                + FIRST_CROSSING_COST * u32::from(crossings > 0)
                + AMBIGUITY_COST * u32::from(is_ambiguous);
            candidates.push(Candidate { side, bounds, status_width, padding, cost });
        }
    }
    candidates
}

/// Returns the box of a label on one side of its node. At the canvas's edge, it slides inward along that side.
fn bounds_on_side(
    request: &LabelRequest,
    side: Side,
    (width, height): (f32, f32),
    canvas: &BoundingBox,
) -> BoundingBox {
    let LabelRequest { center, half_size, headroom, .. } = *request;
    let slide = |center: f32, size: f32, min: f32, max: f32| {
        clamp(clamp(center - size * 0.5, min, max - size - 0.01), center - size * 0.85, center - size * 0.15)
    };
    let left = slide(center.x, width, canvas.min.x, canvas.max.x);
    // Beside a small node, the name stays level with it, and the status line hangs below.
    let drop = (height * 0.5 - NAME_SIZE * 0.5 - half_size * 0.3).max(0.0);
    let top = slide(center.y + drop, height, canvas.min.y, canvas.max.y);
    let min = match side {
        Side::Below => Point::new(left, center.y + half_size),
        Side::Right => Point::new(center.x + half_size, top),
        Side::Left => Point::new(center.x - half_size - width, top),
        Side::Above => Point::new(left, center.y - half_size - headroom - height),
    };
    BoundingBox { min, max: min.offset(width, height, 1.0) }
}

/// Finds the cheapest side for each group as a whole, and makes the other sides dearer for its members.
fn prefer_common_sides(requests: &[LabelRequest], candidates: &mut [Vec<Candidate>]) {
    for group in distinct(requests.iter().filter_map(|request| request.group)) {
        let members = || (0..requests.len()).filter(|index| requests[*index].group == Some(group));
        let cost = |index: usize, side: Side| {
            let on_side = candidates[index].iter().filter(|candidate| candidate.side == side);
            on_side.map(|candidate| candidate.cost).min().unwrap_or(OMISSION_COST)
        };
        let best = SIDES
            .iter()
            .map(|(side, _)| *side)
            .min_by_key(|side| members().map(|index| cost(index, *side)).sum::<u32>());
        let penalty = if matches!(best, Some(Side::Left | Side::Right)) { ZIGZAG_COST } else { ODD_SIDE_COST };
        for index in members() {
            let odd = candidates[index].iter_mut().filter(|candidate| Some(candidate.side) != best);
            odd.for_each(|candidate| candidate.cost += penalty);
        }
    }
}

fn cheapest_free(candidates: &[Candidate], chosen: &[Option<Candidate>]) -> Option<Candidate> {
    let is_free = |own: &&Candidate| !chosen.iter().flatten().any(|other| other.bounds.overlaps(&own.bounds));
    candidates.iter().find(is_free).copied()
}

/// Gives a name a cheaper candidate if the names in its way can move at a lower cost than it gains.
fn improve(index: usize, candidates: &[Vec<Candidate>], chosen: &mut [Option<Candidate>]) {
    let cost = |candidate: Option<Candidate>| candidate.map_or(OMISSION_COST, |candidate| candidate.cost);
    let current = chosen[index];
    for &candidate in candidates[index].iter().take_while(|candidate| candidate.cost < cost(current)) {
        let mut blockers: Vec<(usize, Option<Candidate>)> = Vec::new();
        chosen[index] = None;
        for (other, slot) in chosen.iter_mut().enumerate() {
            if slot.is_some_and(|other| other.bounds.overlaps(&candidate.bounds)) {
                blockers.push((other, slot.take()));
            }
        }
        chosen[index] = Some(candidate);
        let (mut cost_before, mut cost_after) = (cost(current), candidate.cost);
        for &(other, before) in &blockers {
            chosen[other] = cheapest_free(&candidates[other], chosen);
            cost_before += cost(before);
            cost_after += cost(chosen[other]);
        }
        if cost_after < cost_before {
            return;
        }
        blockers.into_iter().for_each(|(other, before)| chosen[other] = before);
    }
    chosen[index] = current;
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn names_are_whole_and_never_overlap(
            nodes in prop::collection::vec((0.0f32..900.0, 0.0f32..650.0, 0usize..5, any::<bool>()), 1..80),
            zoom in 0.3f32..2.0,
        ) {
            let names = ["gateway-1", "db", "a long name of a node", "消息服务", "x"];
            let requests: Vec<LabelRequest> = nodes.iter().map(|&(x, y, name, has_status)| LabelRequest {
                center: Point::new(x * zoom, y * zoom),
                half_size: 25.0 * zoom,
                headroom: 0.0,
                text: names[name].to_owned(),
                has_status,
                group: Some(name as u32),
            }).collect();
            let canvas = BoundingBox { min: Point::default(), max: Point::new(900.0, 650.0) };
            let surroundings = Surroundings { canvas, obstacles: &[], lines: &[(canvas.min, canvas.max)] };
            let (font, placed) = place_labels(&requests, &surroundings);
            for (index, label) in placed.iter().enumerate() {
                for other in &placed[index + 1..] {
                    prop_assert!(!label.bounds.overlaps(&other.bounds), "{label:?} {other:?}");
                }
                for request in &requests {
                    prop_assert!(!label.bounds.overlaps(&BoundingBox::around(request.center, request.half_size * 0.9)));
                }
                prop_assert!(canvas.contains(&label.bounds));
                prop_assert_eq!(&label.text, &requests[label.request_index].text);
                prop_assert!(text_width(&label.text, font.name_size) <= label.bounds.max.x - label.bounds.min.x + 0.01);
            }
        }
    }
}
