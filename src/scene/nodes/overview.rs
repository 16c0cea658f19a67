//! Draws the zoomed-out view: one shape per collapsed group, labeled with its number of running nodes, its queue length
//! and its incoming traffic.

use super::collapsed::{CollapsedGroup, CollapsedGroups, MIN_SPACING};
use super::glyph;
use super::labels::{NAME_SIZE, STATUS_SIZE};
use crate::scene::context::Scene;
use crate::scene::output::layer::{Dash, Layer, Pen, Text};
use crate::scene::output::text::shorten;
use crate::scene::output::theme::ColorRole;
use crate::scene::traffic::flows::TrafficMatrix;

const GLYPH_SCALE: f32 = 0.8;

/// The number of messages in flight that suffices to estimate a rate.
const MIN_RATE_SAMPLES: u32 = 20;

/// Draws the ground layer: the links between groups, the shapes and their names.
pub(in crate::scene) fn draw_shapes(scene: &Scene, collapsed: &CollapsedGroups, layer: &mut Layer) {
    let group_count = collapsed.groups.len();
    let mut link_counts = vec![(0u32, 0u32); group_count * group_count];
    for (id, node) in scene.world.nodes() {
        for link in &node.links {
            if let (Some(from), Some(to)) = (collapsed.group_of(id), collapsed.group_of(link.to)) {
                let (links, cut) = &mut link_counts[from.min(to) * group_count + from.max(to)];
                (*links, *cut) = (*links + 1, *cut + u32::from(link.cut));
            }
        }
    }
    for (index, (links, cut)) in link_counts.into_iter().enumerate().filter(|(_, (links, _))| *links > 0) {
        let Some((from, to)) = collapsed.path(index / group_count, index % group_count) else { continue };
        let pen = match cut {
            0 => Pen::new(ColorRole::Line, 1.25).alpha(205),
            _ if cut == links => Pen::new(ColorRole::Warn, 1.5).dash(Dash::Dotted),
            _ => Pen::new(ColorRole::Warn, 1.25).dash(Dash::Dashed),
        };
        layer.line(from, to, pen);
    }
    for group in collapsed.groups.iter().filter(|group| scene.is_visible(group.center, MIN_SPACING.0)) {
        let (fill, color) = match group.up_count {
            0 => (ColorRole::DownFill, ColorRole::Line),
            _ => (ColorRole::FamilyFill(group.family), ColorRole::Family(group.family)),
        };
        // A stack of shapes indicates several nodes.
        let stack_depth = if group.node_count > 1 { 2 } else { 0 };
        for step in (0..=stack_depth).rev() {
            let at = group.center.offset(5.0, -5.0, step as f32);
            let pen = Pen::new(color, 1.75).alpha(255 - step as u8 * 70);
            glyph::draw(layer, group.glyph, at, GLYPH_SCALE, 0.0, Some(fill), Some(pen));
        }
        if group.up_count == 0 {
            layer.cross(group.center, 9.0, Pen::new(ColorRole::Warn, 2.25));
        }
        draw_label(layer, group, 0, shorten(&group.title, NAME_SIZE, MIN_SPACING.0), ColorRole::Text);
    }
}

/// Draws the live layer: each group's running nodes, queue length and incoming traffic.
pub(in crate::scene) fn draw_status(
    scene: &Scene,
    collapsed: &CollapsedGroups,
    traffic: Option<&TrafficMatrix>,
    layer: &mut Layer,
) {
    for (index, group) in
        collapsed.groups.iter().enumerate().filter(|(_, group)| scene.is_visible(group.center, MIN_SPACING.0))
    {
        let all_up = group.up_count == group.node_count;
        let up_text =
            if all_up { tr!("{} up", group.up_count) } else { tr!("{} of {} up", group.up_count, group.node_count) };
        draw_label(layer, group, 1, up_text, if all_up { ColorRole::Muted } else { ColorRole::WarnText });
        let incoming = traffic.map_or((0, 0.0), |traffic| traffic.incoming(index));
        let mut text = match incoming {
            (0, _) => String::new(),
            // Show a count if there are too few messages to estimate a rate.
            (count, _) if count < MIN_RATE_SAMPLES => tr!("{count} incoming"),
            (_, rate) => format!("{}/s", round_rate(rate)),
        };
        if group.queue_len > 0 {
            let separator = if text.is_empty() { "" } else { " · " };
            text = tr!("queue {}{separator}{text}", group.queue_len);
        }
        if !text.is_empty() {
            draw_label(layer, group, 2, shorten(&text, STATUS_SIZE, MIN_SPACING.0), ColorRole::Muted);
        }
    }
}

/// Rounds to two significant digits, because further digits of an estimate would only flicker.
fn round_rate(rate: f32) -> u64 {
    let integer = (rate + 0.5) as u64;
    let mut unit = 1;
    while integer / unit >= 100 {
        unit *= 10;
    }
    (integer + unit / 2) / unit * unit
}

/// Draws a line of text below a shape.
fn draw_label(layer: &mut Layer, group: &CollapsedGroup, line: usize, text: String, color: ColorRole) {
    let at = group.center.offset(0.0, 1.0, 38.0 + line as f32 * 14.0);
    layer.texts.push(Text { size: if line == 0 { NAME_SIZE } else { STATUS_SIZE }, ..Text::label(at, text, color) });
}
