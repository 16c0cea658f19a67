//! The ground (static background) layer: headings, zones, links, node bodies and names, and their hit areas.

mod bodies;
mod links;
mod names;

use std::hash::Hash;

use crate::model::state::Partition;

use super::boundary;
use super::list::{Area, Dash, DisplayList, Hit, Key, Pen, Point, Target, Text};
use super::path::Stage;
use super::placer::Placer;
use super::theme::Ink;

pub(super) use bodies::{SLOW, value};
use bodies::{body, is_degraded};
pub(super) use links::stroke;
use links::{delays, draw_link, is_unreliable, successors};
use names::{headings, names, patches};

/// With more links than this, each delay is shown once.
const MAX_TIMED_LINKS: usize = 8;

/// Redraws the ground layer if its inputs have changed.
pub(super) fn build(stage: &Stage, list: &mut DisplayList) {
    let key = key(stage);
    if key == list.ground_key {
        return;
    }
    list.ground_key = key;
    list.ground.clear();
    list.hits.clear();
    list.captions.clear();
    list.boundary.clear();
    list.free = Placer::new(Point::default(), Point::new(stage.view.width, stage.view.height));
    if let Some(crowds) = &stage.crowds {
        super::crowds::bodies(stage, crowds, &mut list.ground);
        return;
    }
    if !stage.layout.patches().is_empty() {
        patches(stage, &mut list.ground);
    }
    headings(stage, &mut list.ground);
    let links: usize = stage.world.nodes().map(|(_, node)| node.links.len()).sum();
    // Links fade as their number grows, so that their total brightness stays about the same.
    let pale =
        if stage.detailed { (6_000 / links.max(1)).clamp(36, 120) } else { (60_000 / links.max(1)).clamp(12, 110) }
            as u8;
    let partition = Partition::of(stage.world);
    let mut lines = Vec::new();
    for (id, node) in stage.world.nodes() {
        for link in &node.links {
            let back = stage.world.node(link.to).and_then(|other| other.link(id));
            if link.to > id || back.is_none() {
                let split = partition.as_ref().is_some_and(|partition| partition.separates(id, link.to));
                draw_link(stage, list, id, (link, back), split, &mut lines, pale);
            }
        }
    }
    successors(stage, &mut list.ground);
    super::design::arrows(stage, &mut list.ground);
    if let Some(partition) = &partition {
        list.boundary = boundary::segments(stage, partition);
        for (from, to) in &list.boundary {
            list.ground.line(*from, *to, Pen::new(Ink::WarnFill, 9.0));
        }
        for (from, to) in &list.boundary {
            list.ground.line(*from, *to, Pen::new(Ink::Warn, 2.5).dash(Dash::Dashed));
        }
    }
    for (id, node) in stage.world.nodes() {
        let Some(spot) = stage.spot(id) else { continue };
        let radius = stage.around(spot);
        if !stage.in_sight(spot.at, radius + 8.0) {
            continue;
        }
        body(stage, &mut list.ground, spot, node, stage.badges.get(&id));
        if stage.detailed {
            list.free.reserve(spot.at.towards(-0.9, -0.9, radius), spot.at.towards(0.9, 0.9, radius));
        }
        if node.links.is_empty() && stage.detailed {
            let pen = Pen::new(Ink::Muted, 1.25).dash(Dash::Dashed);
            list.ground.circle(spot.at, radius + 9.0 * stage.scale, None, Some(pen));
        }
        list.hits.push(Hit { target: Target::Node(id), area: Area::Disc { at: spot.at, radius } });
    }
    // Where headings collide, the first one stays.
    for heading in std::mem::take(&mut list.ground.texts) {
        list.free.place(&mut list.ground, heading);
    }
    names(stage, list, &lines);
    if stage.detailed {
        // Status lines are drawn later but have priority, so reserve their space.
        let mut free = list.free.clone();
        for caption in list.captions.iter().filter(|caption| caption.width > 0.0) {
            let line = Text { anchor: caption.anchor, ..Text::label(caption.at, "", Ink::Muted) };
            let (low, high) = line.extent_at_width(caption.width);
            free.reserve(low, high);
        }
        let first = list.ground.texts.len();
        let ends = list.boundary.iter().flat_map(|(from, to)| [0.04, 0.96, 0.5].map(|t| from.mix(*to, t)));
        let _ = ends
            .map(|at| Text { weight: 600, ..Text::label(at, "partition", Ink::WarnText) })
            .any(|label| free.place_near(&mut list.ground, 8.0, &label));
        delays(stage, &mut free, &mut list.ground, links / 2 <= MAX_TIMED_LINKS);
        for (low, high) in list.ground.texts[first..].iter().map(Text::extent) {
            list.free.reserve(low, high);
        }
    }
}

fn key(stage: &Stage) -> u64 {
    let mut digest = Key::default();
    let view = stage.view;
    digest.word(stage.layout.key());
    for number in
        [view.width, view.height, view.camera.x, view.camera.y, view.scale().x, view.scale().y, view.insets.top]
    {
        digest.word(u64::from(number.to_bits()));
    }
    for (id, node) in stage.world.nodes() {
        digest.word(u64::from(id.0) << 8 | (node.status as u64) << 1 | u64::from(is_degraded(node)));
        digest.text(&node.name);
        if let Some(badge) = stage.badges.get(&id) {
            (badge.hue, badge.solid, badge.value.is_empty(), badge.successor).hash(&mut digest);
        }
        for link in &node.links {
            let flags = u64::from(link.cut) << 2 | u64::from(link.held) << 1 | u64::from(is_unreliable(link));
            digest.word(u64::from(link.to.0) << 3 | flags);
            if stage.detailed {
                link.profile.delay.hash(&mut digest);
            }
        }
    }
    for (index, template) in (0..).zip(stage.world.templates()) {
        template.calls.iter().for_each(|(callee, _)| digest.word(index << 32 | u64::from(*callee)));
    }
    view.only.iter().for_each(|template| digest.word(u64::from(*template) | 1 << 32));
    digest.word(u64::from(stage.crowds.is_some()));
    // Zero is reserved for a list that was never built.
    digest.finish() | 1
}
