//! Draws the state view: lays out panels in one or two columns and hands each to its widget.

mod painter;
mod rows;
mod spatial;
mod temporal;

use crate::model::state::{Panel, Widget};
use crate::scene::{Anchor, ColorRole, Hit, Layer, Pen, Point, text_width};
use crate::sim::NodeId;

pub(crate) use painter::Rect;
use painter::{Font, PanelPainter};

const MARGIN: f32 = 12.0;
/// The vertical gap between two panels.
const GAP: f32 = 16.0;
const TITLE_HEIGHT: f32 = 19.0;
const NOTE_HEIGHT: f32 = 14.0;
const MAX_NOTE_LINES: usize = 3;
const SEPARATOR: &str = " · ";
/// A view at least this wide, and much wider than high, has two columns.
const TWO_COLUMN_WIDTH: f32 = 660.0;

/// The heights at which a widget is legible, is comfortable, and stops growing.
#[derive(Clone, Copy)]
struct Heights {
    min: f32,
    preferred: f32,
    max: f32,
}

/// Draws as many panels as fit into `area`, most important first. The row or marker of `selected` is highlighted.
pub(crate) fn draw(panels: &[Panel], area: Rect, selected: Option<NodeId>, layer: &mut Layer, hits: &mut Vec<Hit>) {
    let inner = area.inset(MARGIN, MARGIN * 0.75);
    if panels.is_empty() {
        let text = "These nodes have no state view.";
        PanelPainter::new(layer, hits, area, None).text(inner.center(), Anchor::Middle, Font::NOTE, inner.width, text);
        return;
    }
    let count = if panels.len() > 1 && area.width >= TWO_COLUMN_WIDTH.max(area.height * 1.4) { 2 } else { 1 };
    let width = (inner.width - 2.0 * MARGIN * (count - 1) as f32) / count as f32;
    let mut columns: Vec<Vec<(&Panel, Heights)>> = vec![Vec::new(); count];
    let used = |column: &[(&Panel, Heights)]| -> f32 {
        column.iter().map(|(_, heights)| (heights.min + heights.preferred) * 0.5 + GAP).sum()
    };
    for panel in panels {
        let heights = measure_panel(panel, width);
        let emptiest = columns.iter_mut().min_by(|a, b| used(a).total_cmp(&used(b)));
        if let Some(column) = emptiest.filter(|column| column.is_empty() || used(column) + heights.min <= inner.height)
        {
            column.push((panel, heights));
        }
    }
    for (index, column) in columns.iter().enumerate() {
        let (x, mut y) = (inner.x + index as f32 * (width + 2.0 * MARGIN), inner.y);
        let available = inner.height - GAP * (column.len() as f32 - 1.0);
        let panel_heights =
            distribute_height(&column.iter().map(|(_, heights)| *heights).collect::<Vec<_>>(), available);
        for ((panel, _), height) in column.iter().zip(panel_heights) {
            if y > inner.y {
                let above = y - GAP * 0.5;
                layer.line(Point::new(x, above), Point::new(x + width, above), Pen::new(ColorRole::Faint, 1.0));
            }
            let area = Rect { x, y, width, height };
            draw_panel(&mut PanelPainter::new(layer, hits, area.inset(-4.0, -2.0), selected), panel, area);
            y += height + GAP;
        }
    }
}

/// Gives each panel its minimum, then as much of its preferred height as there is room for, then of its maximum.
fn distribute_height(panels: &[Heights], available: f32) -> Vec<f32> {
    let mut allocated = vec![0.0; panels.len()];
    for target in [|h: &Heights| h.min, |h: &Heights| h.preferred, |h: &Heights| h.max] {
        let (before, after): (f32, f32) = (allocated.iter().sum(), panels.iter().map(target).sum());
        let fraction = ((available - before) / (after - before).max(1.0)).clamp(0.0, 1.0);
        allocated
            .iter_mut()
            .zip(panels)
            .for_each(|(allocated, panel)| *allocated += (target(panel) - *allocated) * fraction);
    }
    allocated
}

fn measure_panel(panel: &Panel, width: f32) -> Heights {
    let rows = |count: usize, extra: f32, max_pitch: f32| {
        let count = count as f32;
        (count.min(8.0) * rows::MIN_PITCH + extra, count.min(12.0) * 29.0 + extra, count * max_pitch + extra)
    };
    let (min, preferred, max) = match &panel.widget {
        Widget::Grid(grid) => rows(grid.rows.len(), rows::header_height(grid), 44.0),
        Widget::Bars(bars) => rows(bars.len(), 0.0, 36.0),
        Widget::Lanes(lanes) => rows(lanes.lanes.len(), temporal::AXIS_HEIGHT, 110.0),
        Widget::Plot(_) => (72.0, 110.0, 200.0),
        Widget::Histogram(_) => (60.0, 84.0, 160.0),
        Widget::Ring(_) => (170.0, width.clamp(170.0, 300.0), width.max(170.0)),
        Widget::Screens(_) => (120.0, 210.0, 380.0),
        Widget::Diagram(diagram) => {
            let min = (width / diagram.aspect.1).clamp(110.0, 170.0);
            let max = (width / diagram.aspect.0).max(min);
            (min, max.min(270.0), max)
        }
    };
    let header_height = TITLE_HEIGHT + NOTE_HEIGHT * wrap(&panel.note, width).len() as f32 + 4.0;
    Heights { min: min + header_height, preferred: preferred + header_height, max: max + header_height }
}

/// Breaks a note into lines, between its phrases if possible.
fn wrap(note: &str, width: f32) -> Vec<String> {
    let fits = |text: &str| text_width(text, Font::NOTE.size) <= width;
    let mut lines: Vec<String> = Vec::new();
    for phrase in note.split(SEPARATOR).filter(|phrase| !phrase.is_empty()) {
        let pieces = if fits(phrase) { vec![phrase] } else { phrase.split(' ').collect() };
        for (index, piece) in pieces.into_iter().enumerate() {
            let joined = lines.last().map(|line| [line, piece].join(if index == 0 { SEPARATOR } else { " " }));
            match joined.filter(|joined| fits(joined)).zip(lines.last_mut()) {
                Some((joined, line)) => *line = joined,
                None => lines.push(piece.to_owned()),
            }
        }
    }
    lines.truncate(MAX_NOTE_LINES);
    lines
}

fn draw_panel(painter: &mut PanelPainter, panel: &Panel, area: Rect) {
    painter.text(Point::new(area.x, area.y + 7.0), Anchor::Start, Font::TITLE, area.width, &panel.title);
    let mut y = area.y + TITLE_HEIGHT;
    for line in wrap(&panel.note, area.width) {
        painter.text(Point::new(area.x, y + 5.0), Anchor::Start, Font::NOTE, area.width, &line);
        y += NOTE_HEIGHT;
    }
    let body = Rect { y: y + 4.0, height: area.bottom() - y - 4.0, ..area };
    if body.height < rows::MIN_PITCH || body.width < 80.0 {
        return;
    }
    match &panel.widget {
        Widget::Grid(grid) => rows::draw_grid(painter, grid, body),
        Widget::Bars(bars) => rows::draw_bars(painter, bars, body),
        Widget::Lanes(lanes) => temporal::draw_lanes(painter, lanes, body),
        Widget::Plot(plot) => temporal::draw_plot(painter, plot, body),
        Widget::Histogram(samples) => temporal::draw_histogram(painter, samples, body),
        Widget::Ring(ring) => spatial::draw_ring(painter, ring, body),
        Widget::Diagram(diagram) => spatial::draw_diagram(painter, diagram, body),
        Widget::Screens(screens) => spatial::draw_screens(painter, screens, body),
    }
}
