//! Text measurement, truncation and the placement of node names.

use crate::model::{ComponentKind, World};
use crate::sim::NodeId;
use crate::systems::recorded::process::RecordedProcess;

use super::display_list::{Anchor, Point};

/// The advance widths of the characters from space to tilde, in thousandths of the font size. They are Helvetica's,
/// which system fonts resemble.
const ADVANCE_WIDTHS: [u16; 95] = [
    278, 278, 355, 556, 556, 889, 667, 191, 333, 333, 389, 584, 278, 333, 278, 278, 556, 556, 556, 556, 556, 556, 556,
    556, 556, 556, 278, 278, 584, 584, 584, 556, 1015, 667, 667, 722, 722, 667, 611, 778, 722, 278, 500, 667, 556, 833,
    722, 778, 667, 778, 722, 667, 611, 722, 667, 944, 667, 667, 611, 278, 278, 278, 469, 556, 333, 556, 556, 500, 556,
    556, 278, 556, 556, 222, 222, 500, 222, 833, 556, 556, 556, 556, 333, 500, 278, 556, 500, 722, 500, 500, 500, 334,
    260, 334, 584,
];

/// The width of the widest system font relative to the table, in thousandths.
const WIDEST_FONT_PERMILLE: u32 = 1140;

/// Estimates the width of a text. The estimate should be an upper bound for all system fonts.
pub fn text_width(text: &str, size: f32) -> f32 {
    let thousandths: u32 = text.chars().map(|ch| advance(ch) * WIDEST_FONT_PERMILLE / 1000).sum();
    thousandths as f32 * size / 1000.0
}

fn advance(ch: char) -> u32 {
    let code = ch as u32;
    match code {
        0..0x20 => 0,
        0x20..0x7f => u32::from(ADVANCE_WIDTHS[code as usize - 0x20]),
        // Combining marks, joiners, variation selectors.
        0x300..0x370 | 0x200b..0x2010 | 0xfe00..0xfe10 => 0,
        // Hangul, kana, Han, full-width forms and emoji.
        0x1100..0x1160 | 0x2e80..0xa4d0 | 0xac00..0xd7a4 | 0xf900..0xfb00 | 0xfe30..0xfe70 | 0xff00..0xff61 => 1000,
        0x1f000.. => 1250,
        _ => 620,
    }
}

/// Truncates a text with an ellipsis to fit the width `max_width`. Returns an empty string if two characters do not fit.
pub fn shorten(text: &str, size: f32, max_width: f32) -> String {
    if text_width(text, size) <= max_width {
        return text.to_owned();
    }
    let max_width = max_width - text_width("…", size);
    let (mut used, mut char_count, mut end) = (0.0, 0, 0);
    for (index, ch) in text.char_indices() {
        used += (advance(ch) * WIDEST_FONT_PERMILLE / 1000) as f32 * size / 1000.0;
        if used > max_width {
            break;
        }
        char_count += 1;
        end = index + ch.len_utf8();
    }
    if char_count < 2 { String::new() } else { format!("{}…", text[..end].trim_end()) }
}

/// Truncates a name but keeps its numeric suffix, which distinguishes it from its peers: `call…14`.
pub(crate) fn abbreviate(name: &str, size: f32, max_width: f32) -> String {
    match name.rsplit_once('-') {
        Some((group, number)) if text_width(name, size) > max_width && number.bytes().all(|b| b.is_ascii_digit()) => {
            let group = shorten(group, size, max_width - text_width(number, size));
            if group.is_empty() { group } else { group + number }
        }
        _ => shorten(name, size, max_width),
    }
}

/// Returns the label of a node. Recorded processes often have long names that differ only near the end, so those are
/// reduced to the parts that tell them apart.
pub(crate) fn node_label(world: &World, id: NodeId) -> String {
    let name = world.name(id);
    match world.node(id) {
        Some(node) if node.kind == RecordedProcess::KIND => {
            distinguish(name, world.nodes().map(|(_, other)| &*other.name))
        }
        _ => name.to_owned(),
    }
}

/// Keeps the parts of a long name at which it first differs from each of the others: `…picker`.
fn distinguish<'a>(name: &str, others: impl Iterator<Item = &'a str>) -> String {
    /// The number of characters that every label has room for.
    const VISIBLE: usize = 12;
    /// How many characters of the same word are kept before a difference, and from it on.
    const CONTEXT: (usize, usize) = (3, 7);
    let chars: Vec<char> = name.chars().collect();
    let common_prefix_len =
        |other: &str| name.chars().zip(other.chars()).take_while(|(own, theirs)| own == theirs).count();
    let differences: Vec<usize> = others.filter(|other| *other != name).map(common_prefix_len).collect();
    if chars.len() <= VISIBLE || differences.iter().all(|at| *at < VISIBLE / 2) {
        return name.to_owned();
    }
    let mut keep = vec![false; chars.len()];
    for at in differences.into_iter().map(|at| at.min(chars.len() - 1)) {
        let before = chars[..at].iter().rev().take(CONTEXT.0).take_while(|c| c.is_alphanumeric()).count();
        let after = chars[at + 1..].iter().take(CONTEXT.1 - 1).take_while(|c| c.is_alphanumeric()).count();
        // Near the start, one character is enough and leaves room for the later differences.
        keep[at - before..=if at < VISIBLE / 2 { at } else { at + after }].fill(true);
    }
    let mut label = String::new();
    for (index, ch) in chars.iter().enumerate().filter(|(index, _)| keep[*index]) {
        label.extend((index > 0 && !keep[index - 1]).then_some('…').into_iter().chain([*ch]));
    }
    label
}

/// An axis-aligned bounding box.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct BoundingBox {
    /// The top left corner.
    pub min: Point,
    /// The bottom right corner.
    pub max: Point,
}

impl BoundingBox {
    pub fn overlaps(&self, other: &BoundingBox) -> bool {
        self.min.x < other.max.x && other.min.x < self.max.x && self.min.y < other.max.y && other.min.y < self.max.y
    }
    /// Returns whether a line segment intersects the box.
    fn intersects_segment(&self, from: Point, to: Point) -> bool {
        let (mut enter, mut exit) = (0.0f32, 1.0f32);
        for (start, delta, min, max) in
            [(from.x, to.x - from.x, self.min.x, self.max.x), (from.y, to.y - from.y, self.min.y, self.max.y)]
        {
            if delta.abs() < 1e-6 {
                if start < min || start > max {
                    return false;
                }
                continue;
            }
            let (a, b) = ((min - start) / delta, (max - start) / delta);
            enter = enter.max(a.min(b));
            exit = exit.min(a.max(b));
        }
        enter <= exit
    }
}

#[derive(Clone, Debug)]
pub struct LabelRequest {
    /// The center of the node.
    pub center: Point,
    /// Half the width and height of the node, including its decorations.
    pub half_size: (f32, f32),
    pub text: String,
    /// The width to reserve for the status line.
    pub status_width: f32,
}

#[derive(Clone, Debug, PartialEq)]
pub struct PlacedLabel {
    pub request_index: usize,
    /// The anchor point, on the name's baseline.
    pub at: Point,
    pub anchor: Anchor,
    /// The name, truncated if necessary.
    pub text: String,
    /// The width granted to the status line: either the requested width or 0.
    pub status_width: f32,
    /// The bounding box, including the status line.
    pub bounds: BoundingBox,
}

/// The font size of names.
pub const NAME_SIZE: f32 = 12.5;
/// The font size of status lines.
pub const STATUS_SIZE: f32 = 11.0;
/// The distance from a name's baseline to that of its status line.
pub const LINE_HEIGHT: f32 = 14.5;
/// Names in a row are at least twice this far apart.
const LABEL_PADDING: f32 = 3.0;
/// The minimum width of a truncated name.
const MIN_WIDTH: f32 = 44.0;

/// Greedily places each name below, right of, left of or above its node. A name stays inside the canvas, clear of all
/// nodes and other names, and if possible clear of `lines`. Names that fit nowhere are omitted.
pub fn place_labels(requests: &[LabelRequest], lines: &[(Point, Point)], canvas: (f32, f32)) -> Vec<PlacedLabel> {
    let bodies: Vec<BoundingBox> = requests
        .iter()
        .map(|request| BoundingBox {
            min: Point::new(request.center.x - request.half_size.0, request.center.y - request.half_size.1),
            max: Point::new(request.center.x + request.half_size.0, request.center.y + request.half_size.1),
        })
        .collect();
    let mut placed: Vec<PlacedLabel> = Vec::new();
    for (index, request) in requests.iter().enumerate().filter(|(_, request)| !request.text.is_empty()) {
        let full_width = text_width(&request.text, NAME_SIZE);
        let mut best: Option<(u32, PlacedLabel)> = None;
        // Drop the status line before truncating the name.
        for (width, status_width) in
            [(full_width, request.status_width), (full_width, 0.0), ((full_width * 0.6).max(MIN_WIDTH), 0.0)]
        {
            if width > full_width {
                continue;
            }
            for (rank, side) in SIDES.into_iter().enumerate() {
                let candidate = candidate_at(index, request, side, width, status_width);
                let overlaps_node = bodies.iter().any(|overlaps_node| overlaps_node.overlaps(&candidate.bounds));
                let overlaps_label = placed.iter().any(|other| other.bounds.overlaps(&candidate.bounds));
                if overlaps_node || overlaps_label || is_clipped(&candidate.bounds, canvas) {
                    continue;
                }
                let crossings =
                    lines.iter().filter(|(from, to)| candidate.bounds.intersects_segment(*from, *to)).take(9).count();
                let cost = SIDE_COSTS[rank] + crossings as u32 * 2;
                if best.as_ref().is_none_or(|(best_cost, _)| cost < *best_cost) {
                    best = Some((cost, candidate));
                }
            }
            if best.is_some() {
                break;
            }
        }
        if let Some((_, winner)) = best
            && !winner.text.is_empty()
        {
            placed.push(winner);
        }
    }
    placed
}

/// The cost of each side. Below is strongly preferred, because readers look there, even if the name crosses a line.
const SIDE_COSTS: [u32; 4] = [0, 8, 9, 10];

fn is_clipped(bounds: &BoundingBox, (width, height): (f32, f32)) -> bool {
    bounds.min.x < 0.0 || bounds.min.y < 2.0 || bounds.max.x > width || bounds.max.y > height - 2.0
}

#[derive(Clone, Copy)]
enum Side {
    Below,
    Right,
    Left,
    Above,
}

const SIDES: [Side; 4] = [Side::Below, Side::Right, Side::Left, Side::Above];

fn candidate_at(index: usize, request: &LabelRequest, side: Side, width: f32, status_width: f32) -> PlacedLabel {
    let text = abbreviate(&request.text, NAME_SIZE, width + 0.01);
    let box_width = text_width(&text, NAME_SIZE).max(status_width);
    let height = NAME_SIZE + 2.0 + if status_width > 0.0 { LINE_HEIGHT } else { 0.0 };
    let (w, h) = request.half_size;
    let (x, top, anchor) = match side {
        Side::Below => (request.center.x, request.center.y + h + 2.0, Anchor::Middle),
        Side::Right => (request.center.x + w + LABEL_PADDING + 2.0, request.center.y - height * 0.5, Anchor::Start),
        Side::Left => (request.center.x - w - LABEL_PADDING - 2.0, request.center.y - height * 0.5, Anchor::End),
        Side::Above => (request.center.x, request.center.y - h - 3.0 - height, Anchor::Middle),
    };
    let left = match anchor {
        Anchor::Start => x,
        Anchor::Middle => x - box_width * 0.5,
        Anchor::End => x - box_width,
    };
    let bounds = BoundingBox {
        min: Point::new(left - LABEL_PADDING, top),
        max: Point::new(left + box_width + LABEL_PADDING, top + height),
    };
    PlacedLabel { request_index: index, at: Point::new(x, top + NAME_SIZE * 0.86), anchor, text, status_width, bounds }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn measures_and_truncates_text() {
        assert!(text_width("mmm", 10.0) > text_width("iii", 10.0));
        assert!(text_width("消息", 10.0) > text_width("abc", 10.0));
        assert_eq!(text_width("e\u{301}", 10.0), text_width("e", 10.0));
        assert_eq!(shorten("dispatcher-1", 12.0, 500.0), "dispatcher-1");
        assert!(shorten("dispatcher-1", 12.0, 50.0).ends_with('…'));
        assert_eq!(shorten("dispatcher-1", 12.0, 8.0), "");
        let short = abbreviate("dispatcher-14", 12.0, 60.0);
        assert!(short.ends_with("…14") && short.starts_with("dis") && text_width(&short, 12.0) <= 60.0, "{short}");
        assert_eq!(abbreviate("dispatcher-14", 12.0, 200.0), "dispatcher-14");
        assert!(abbreviate("a-very-long-name", 12.0, 60.0).ends_with('…'));
    }

    #[test]
    fn long_names_keep_the_parts_that_differ() {
        let names = [
            "9001@workerThread[pool-a,picker]",
            "9001@workerThread[pool-a,packer]",
            "9002@workerThread[pool-a,packer]",
            "db",
        ];
        let labels = names.map(|name| distinguish(name, names.into_iter()));
        assert_eq!(labels, ["9001…picker", "9001…packer", "9002@workerThread[pool-a,packer]", "db"]);
    }

    proptest! {
        #[test]
        fn names_never_overlap(
            nodes in prop::collection::vec((0.0f32..900.0, 0.0f32..650.0, 0usize..5, any::<bool>()), 1..60),
            zoom in 0.3f32..2.0,
        ) {
            let names = ["gateway-1", "db", "a very long name of a node", "消息服务", "x"];
            let requests: Vec<LabelRequest> = nodes.iter().map(|&(x, y, name, has_status)| LabelRequest {
                center: Point::new(x * zoom, y * zoom),
                half_size: (25.0 * zoom, 25.0 * zoom),
                text: names[name].to_owned(),
                status_width: if has_status { 90.0 } else { 0.0 },
            }).collect();
            let placed = place_labels(&requests, &[(Point::new(0.0, 0.0), Point::new(900.0, 650.0))], (900.0, 650.0));
            for (index, label) in placed.iter().enumerate() {
                for other in &placed[index + 1..] {
                    prop_assert!(!label.bounds.overlaps(&other.bounds), "{label:?} {other:?}");
                }
                for request in &requests {
                    let (w, h) = request.half_size;
                    let body = BoundingBox {
                        min: Point::new(request.center.x - w, request.center.y - h),
                        max: Point::new(request.center.x + w, request.center.y + h),
                    };
                    prop_assert!(!label.bounds.overlaps(&body));
                }
                prop_assert!(text_width(&label.text, NAME_SIZE) <= label.bounds.max.x - label.bounds.min.x + 0.1);
            }
        }
    }
}
