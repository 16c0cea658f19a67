//! The zoomed-out view. Each group, or each zone on a map, is collapsed into one shape, labeled with its
//! number of running nodes, its queue length and its incoming traffic.

use std::rc::Rc;

use crate::model::{Family, Glyph};
use crate::sim::{NodeId, Status, Table};

use super::flows;
use super::glyph::{self, sign};
use super::labels::{NAME, SECOND, shorten};
use super::layout::LayoutKind;
use super::list::{Anchor, Dash, Layer, Pen, Point, Text};
use super::path::Stage;
use super::theme::Ink;

/// Groups collapse below this zoom.
const FAR: f32 = 0.34;
/// The zoom must also be below this fraction of the fit-all zoom, so that a fitted view never collapses.
const BEYOND: f32 = 0.62;
/// The minimum horizontal and vertical distance between shapes, in pixels.
const APART: (f32, f32) = (112.0, 104.0);
/// The number of iterations of overlap removal.
const PUSHES: usize = 24;
const SCALE: f32 = 0.8;
/// The number of messages in flight that suffices to estimate a rate.
const MANY: u32 = 20;
/// The distance from a shape's center to the end of a flow.
const EDGE: f32 = 32.0;

pub(super) struct Crowd {
    pub at: Point,
    glyph: Glyph,
    family: Family,
    title: Rc<str>,
    nodes: u32,
    up: u32,
    waiting: usize,
}

/// The collapsed groups, and the group of each node.
pub(super) struct Crowds {
    pub all: Vec<Crowd>,
    of: Vec<Option<u32>>,
}

impl Crowds {
    /// Returns the collapsed groups if the view is zoomed out far enough.
    pub fn from_afar(stage: &Stage) -> Option<Crowds> {
        let zoom = stage.view.camera.zoom;
        if zoom >= FAR || zoom >= stage.view.fitted(stage.layout).zoom * BEYOND {
            return None;
        }
        Crowds::gather(stage)
    }

    /// Returns the index of a node's group.
    pub fn of(&self, id: NodeId) -> Option<usize> {
        self.of.get(id.0 as usize).copied().flatten().map(|place| place as usize)
    }

    /// Returns the segment between the edges of two groups.
    pub fn path(&self, from: usize, to: usize) -> Option<(Point, Point)> {
        let (a, b) = (self.all.get(from)?.at, self.all.get(to)?.at);
        let long = a.distance(b);
        let (dx, dy) = ((b.x - a.x) / long, (b.y - a.y) / long);
        (long > 2.0 * EDGE).then(|| (a.towards(dx, dy, EDGE), b.towards(dx, dy, -EDGE)))
    }

    fn gather(stage: &Stage) -> Option<Crowds> {
        let world = stage.world;
        let mapped = stage.layout.kind() == LayoutKind::Map;
        let mut places: Table<(bool, u32), u32> = Table::new();
        let mut crowds = Crowds { all: Vec::new(), of: Vec::new() };
        for (id, node) in world.nodes() {
            let Some(at) = stage.spot(id).map(|spot| spot.at) else { continue };
            let zone = node.zone.filter(|_| mapped).and_then(|zone| Some((zone, world.zones().get(zone)?)));
            let key = zone.map_or((false, node.template), |(zone, _)| (true, u32::from(zone)));
            let place = *places.or_insert_with(key, || {
                let template = world.templates().get(node.template as usize);
                let (glyph, family, title) = match (zone, template) {
                    (Some((_, zone)), _) => (Glyph::Supervisor, Family::People, zone.name.clone()),
                    (None, Some(template)) => {
                        let (glyph, family) = sign(template.kind);
                        (glyph, family, template.name.clone())
                    }
                    (None, None) => (Glyph::Worker, Family::Work, node.name.clone()),
                };
                let crowd = Crowd { at: Point::default(), glyph, family, title, nodes: 0, up: 0, waiting: 0 };
                crowds.all.push(crowd);
                crowds.all.len() as u32 - 1
            });
            let crowd = &mut crowds.all[place as usize];
            crowd.at = crowd.at.towards(at.x, at.y, 1.0);
            crowd.nodes += 1;
            crowd.up += u32::from(node.status == Status::Up);
            crowd.waiting += node.waiting();
            crowds.of.resize(id.0 as usize, None);
            crowds.of.push(Some(place));
        }
        for crowd in &mut crowds.all {
            let count = crowd.nodes as f32;
            crowd.at = Point::new(crowd.at.x / count, crowd.at.y / count);
        }
        push_apart(&mut crowds.all);
        // Collapsing is pointless if every group has one node.
        crowds.all.iter().any(|crowd| crowd.nodes > 1).then_some(crowds)
    }
}

/// Moves shapes apart so that neither they nor their labels overlap.
fn push_apart(all: &mut [Crowd]) {
    let (wide, high) = APART;
    for _ in 0..PUSHES {
        for a in 0..all.len() {
            for b in a + 1..all.len() {
                let (dx, dy) = ((all[b].at.x - all[a].at.x) / wide, (all[b].at.y - all[a].at.y) / high);
                let long = (dx * dx + dy * dy).sqrt();
                if long >= 1.0 {
                    continue;
                }
                // Separate coincident shapes horizontally.
                let (dx, dy) = if long > 1e-3 { (dx / long, dy / long) } else { (1.0, 0.0) };
                let push = (1.0 - long) * 0.5;
                all[a].at = all[a].at.towards(dx * wide, dy * high, -push);
                all[b].at = all[b].at.towards(dx * wide, dy * high, push);
            }
        }
    }
}

/// Draws the ground layer: the links between groups, the shapes and their names.
pub(super) fn bodies(stage: &Stage, crowds: &Crowds, layer: &mut Layer) {
    let side = crowds.all.len();
    let mut linked = vec![(0u32, 0u32); side * side];
    for (id, node) in stage.world.nodes() {
        for link in &node.links {
            if let (Some(from), Some(to)) = (crowds.of(id), crowds.of(link.to)) {
                let (links, cut) = &mut linked[from.min(to) * side + from.max(to)];
                (*links, *cut) = (*links + 1, *cut + u32::from(link.cut));
            }
        }
    }
    for (place, (links, cut)) in linked.into_iter().enumerate().filter(|(_, (links, _))| *links > 0) {
        let Some((from, to)) = crowds.path(place / side, place % side) else { continue };
        let pen = match cut {
            0 => Pen::new(Ink::Line, 1.25).alpha(205),
            _ if cut == links => Pen::new(Ink::Warn, 1.5).dash(Dash::Dotted),
            _ => Pen::new(Ink::Warn, 1.25).dash(Dash::Dashed),
        };
        layer.line(from, to, pen);
    }
    for crowd in crowds.all.iter().filter(|crowd| stage.in_sight(crowd.at, APART.0)) {
        let (fill, ink) = match crowd.up {
            0 => (Ink::DownFill, Ink::Line),
            _ => (Ink::FamilyFill(crowd.family), Ink::Family(crowd.family)),
        };
        // A stack of shapes indicates several nodes.
        let behind = if crowd.nodes > 1 { 2 } else { 0 };
        for step in (0..=behind).rev() {
            let at = crowd.at.towards(5.0, -5.0, step as f32);
            let pen = Pen::new(ink, 1.75).alpha(255 - step as u8 * 70);
            glyph::draw(layer, crowd.glyph, at, SCALE, 0.0, Some(fill), Some(pen));
        }
        if crowd.up == 0 {
            layer.cross(crowd.at, 9.0, Pen::new(Ink::Warn, 2.25));
        }
        draw_label(layer, crowd, 0, shorten(&crowd.title, NAME, APART.0), Ink::Text);
    }
}

/// Draws the live layer: each group's running nodes, queue length and incoming traffic.
pub(super) fn signs(stage: &Stage, crowds: &Crowds, traffic: Option<&flows::Traffic>, layer: &mut Layer) {
    for (place, crowd) in crowds.all.iter().enumerate().filter(|(_, crowd)| stage.in_sight(crowd.at, APART.0)) {
        let all = crowd.up == crowd.nodes;
        let up = if all { tr!("{} up", crowd.up) } else { tr!("{} of {} up", crowd.up, crowd.nodes) };
        draw_label(layer, crowd, 1, up, if all { Ink::Muted } else { Ink::WarnText });
        let coming = traffic.map_or((0, 0.0), |traffic| traffic.towards(place));
        let mut told = match coming {
            (0, _) => String::new(),
            // Show a count if there are too few messages to estimate a rate.
            (count, _) if count < MANY => tr!("{count} incoming"),
            (_, rate) => format!("{}/s", rounded(rate)),
        };
        if crowd.waiting > 0 {
            let apart = if told.is_empty() { "" } else { " · " };
            told = tr!("queue {}{apart}{told}", crowd.waiting);
        }
        if !told.is_empty() {
            draw_label(layer, crowd, 2, shorten(&told, SECOND, APART.0), Ink::Muted);
        }
    }
}

/// Rounds to two significant digits, because further digits of an estimate would only flicker.
fn rounded(rate: f32) -> u64 {
    let whole = (rate + 0.5) as u64;
    let mut unit = 1;
    while whole / unit >= 100 {
        unit *= 10;
    }
    (whole + unit / 2) / unit * unit
}

/// Draws a line of text below a shape.
fn draw_label(layer: &mut Layer, crowd: &Crowd, line: usize, text: String, ink: Ink) {
    layer.texts.push(Text {
        at: Point::new(crowd.at.x, crowd.at.y + 38.0 + line as f32 * 14.0),
        text,
        size: if line == 0 { NAME } else { SECOND },
        weight: 400,
        ink,
        alpha: 255,
        anchor: Anchor::Middle,
        halo: true,
    });
}
