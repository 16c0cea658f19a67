//! Draws the state view: lays out panels in one or two columns and hands each to its widget.

mod cards;
mod header;
mod painter;
mod plot_marks;
mod ring;
mod rows;
mod spatial;
mod temporal;

use crate::model::state::{LATENCY_PANEL, Panel, Widget};
use crate::scene::{Anchor, ColorRole, Font, Hit, Layer, Pen, Point};
use crate::sim::NodeId;

pub(crate) use cards::{CardContext, card_height, draw_cards};
use header::Header;
pub(super) use header::spell_out;
pub(super) use painter::PanelPainter;
pub(crate) use painter::Rect;
pub(crate) use temporal::PlotFrame;

const MARGIN: f32 = 12.0;
/// The vertical gap between two panels.
const GAP: f32 = 16.0;
/// The lowest panel that still shows its idea. A view that cannot stack two of them shows one.
const LOWEST_PANEL: f32 = 84.0;
/// A header loses even its essential lines if the widget would be lower than this.
const LOWEST_WIDGET: f32 = 48.0;
/// A view at least this wide, and much wider than high, has two columns.
const TWO_COLUMN_WIDTH: f32 = 660.0;
/// The same for a view that is too low for two panels above each other.
const LOW_TWO_COLUMN_WIDTH: f32 = 520.0;

/// The heights at which a widget is legible, is comfortable, and stops growing.
#[derive(Clone, Copy)]
struct Heights {
    min: f32,
    preferred: f32,
    max: f32,
}

/// Draws as many panels as fit into `area`, most important first. The latency panel, or the second of only two, gets
/// its place right after the first. The row or marker of `selected` is highlighted. Returns where the latency is plotted.
pub(crate) fn draw(
    panels: &[Panel],
    area: Rect,
    selected: Option<NodeId>,
    layer: &mut Layer,
    hits: &mut Vec<Hit>,
) -> Option<PlotFrame> {
    let inner = area.inset(MARGIN, MARGIN * 0.75);
    if panels.is_empty() {
        let text = "These nodes have no state view.";
        PanelPainter::new(layer, hits, area, None).text(inner.center(), Anchor::Middle, Font::NOTE, inner.width, text);
        return None;
    }
    let stacks_two = inner.height >= 2.0 * LOWEST_PANEL + GAP;
    let two_column_width = if stacks_two { TWO_COLUMN_WIDTH.max(area.height * 1.4) } else { LOW_TWO_COLUMN_WIDTH };
    let count = if panels.len() > 1 && area.width >= two_column_width { 2 } else { 1 };
    let width = (inner.width - 2.0 * MARGIN * (count - 1) as f32) / count as f32;
    let pinned = panels.iter().position(|panel| panel.id == LATENCY_PANEL).or((panels.len() == 2).then_some(1));
    let order = [0].into_iter().chain(pinned.filter(|index| *index > 0));
    let mut columns: Vec<Vec<(usize, Heights)>> = vec![Vec::new(); count];
    let used = |column: &[(usize, Heights)]| -> f32 {
        let claim = |(index, heights): &(usize, Heights)| match Some(*index) == pinned {
            true => heights.min,
            false => (heights.min + heights.preferred) * 0.5,
        };
        column.iter().map(|entry| claim(entry) + GAP).sum()
    };
    for index in order.chain((1..panels.len()).filter(|index| Some(*index) != pinned)) {
        let heights = measure_panel(&panels[index], width);
        let is_guaranteed = stacks_two && Some(index) == pinned;
        let fits = |column: &[(usize, Heights)]| column.is_empty() || used(column) + heights.min <= inner.height;
        let emptiest = columns.iter_mut().min_by(|a, b| used(a).total_cmp(&used(b)));
        if let Some(column) = emptiest.filter(|column| is_guaranteed || fits(column)) {
            column.insert(column.partition_point(|(other, _)| *other < index), (index, heights));
        }
    }
    let mut latency_frame = None;
    for (index, column) in columns.iter().enumerate() {
        let (x, mut y) = (inner.x + index as f32 * (width + 2.0 * MARGIN), inner.y);
        let available = inner.height - GAP * (column.len() as f32 - 1.0);
        let panel_heights =
            distribute_height(&column.iter().map(|(_, heights)| *heights).collect::<Vec<_>>(), available);
        for (panel, height) in column.iter().map(|(index, _)| &panels[*index]).zip(panel_heights) {
            if y > inner.y {
                let above = y - GAP * 0.5;
                layer.line(Point::new(x, above), Point::new(x + width, above), Pen::new(ColorRole::Faint, 1.0));
            }
            let area = Rect { x, y, width, height };
            let frame = draw_panel(&mut PanelPainter::new(layer, hits, area.inset(-4.0, -2.0), selected), panel, area);
            latency_frame = frame.filter(|_| panel.id == LATENCY_PANEL).or(latency_frame);
            y += height + GAP;
        }
    }
    latency_frame
}

/// Gives each panel the lowest height, then as much as there is room for of its minimum, preferred and maximum height.
fn distribute_height(panels: &[Heights], available: f32) -> Vec<f32> {
    let mut allocated = vec![0.0; panels.len()];
    let targets: [fn(&Heights) -> f32; 4] = [|h| h.min.min(LOWEST_PANEL), |h| h.min, |h| h.preferred, |h| h.max];
    for target in targets {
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
    let Heights { min, preferred, max } = measure_widget(&panel.widget, width);
    let header = Header::new(panel, width).height();
    Heights { min: min + header, preferred: preferred + header, max: max + header }
}

fn measure_widget(widget: &Widget, width: f32) -> Heights {
    let rows = |count: usize, extra: f32, max_pitch: f32| {
        let count = count as f32;
        (count.min(8.0) * rows::MIN_PITCH + extra, count.min(12.0) * 29.0 + extra, count * max_pitch + extra)
    };
    let (min, preferred, max) = match widget {
        Widget::Grid(grid) => rows(grid.rows.len(), rows::header_height(grid), 44.0),
        Widget::Bars(bars) => rows(bars.len(), 0.0, 36.0),
        Widget::Lanes(lanes) => rows(lanes.lanes.len(), temporal::AXIS_HEIGHT, 110.0),
        Widget::Plot(_) => (72.0, 110.0, (width * 1.3).max(230.0)),
        Widget::Histogram(_) => (60.0, 84.0, 320.0),
        Widget::Ring(_) => (130.0, (width * 0.55).max(130.0), (width * 0.8).max(130.0)),
        Widget::Screens(_) => (120.0, 210.0, 380.0),
        Widget::Diagram(diagram) => {
            let min = (width / diagram.aspect.1).clamp(110.0, 170.0);
            let max = (width / diagram.aspect.0).max(min);
            (min, max.min(270.0), max)
        }
    };
    Heights { min, preferred, max }
}

/// Returns the frame of a plot.
fn draw_panel(painter: &mut PanelPainter, panel: &Panel, area: Rect) -> Option<PlotFrame> {
    let header = Header::new(panel, area.width);
    // Half a pixel allows for rounding in the distributed heights.
    let lines_above =
        |widget: f32| ((area.height + 0.5 - widget - Header::height_with(0)) / header::LINE_HEIGHT) as usize;
    let essential = header.essential_lines().min(lines_above(LOWEST_WIDGET));
    let header = header.with_lines(lines_above(measure_widget(&panel.widget, area.width).min).max(essential));
    header.draw(painter, area);
    let body = Rect { y: area.y + header.height(), height: area.height - header.height(), ..area };
    if body.height < rows::DENSE_PITCH || body.width < 80.0 {
        return None;
    }
    match &panel.widget {
        Widget::Grid(grid) => rows::draw_grid(painter, grid, body),
        Widget::Bars(bars) => rows::draw_bars(painter, bars, body),
        Widget::Lanes(lanes) => temporal::draw_lanes(painter, lanes, body),
        Widget::Plot(plot) => return temporal::draw_plot(painter, plot, panel, body),
        Widget::Histogram(samples) => temporal::draw_histogram(painter, samples, body),
        Widget::Ring(ring) => ring::draw_ring(painter, ring, &panel.legend, body),
        Widget::Diagram(diagram) => spatial::draw_diagram(painter, diagram, body),
        Widget::Screens(screens) => cards::draw_screens(painter, screens, body),
    }
    None
}
