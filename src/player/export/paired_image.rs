//! Composes an image or an animation frame of both runs of a comparison. Lengths are in pixels.

use std::rc::Rc;

use crate::player::parts::{Findings, LinkedViews, Playback, Viewport};
use crate::player::queries::differences::side_names;
use crate::player::queries::outcome::{Outcome, SIDE_LETTERS};
use crate::player::queries::paired_charts::{MAX_CHARTS, PairedChart};
use crate::player::text::translated;
use crate::scene::{Anchor, ColorRole, DisplayList, Font, LayoutKind, Pen, Point};
use crate::sim::Time;
use crate::timeline::Timeline;
use crate::trace::WINDOW;
use crate::views::{Chart, ChartInput, Line, Rect, ViewKind, chart_with_pens};

use super::image::split_areas;
use super::sheet::Sheet;
use super::table::Table;

/// The size of a still image of both canvases.
pub const PAIR_IMAGE_SIZE: (f32, f32) = (960.0, 760.0);
/// The height that a node needs with its name and status.
pub(super) const NODE_HEIGHT: f32 = 64.0;
/// As in the app, the line of A is wide and pale, so both show where they are equal.
pub(super) const SIDE_PENS: [Pen; 2] =
    [Pen::new(ColorRole::Series(1), 5.0).alpha(130), Pen::new(ColorRole::Series(0), 2.0)];
const PADDING: f32 = 10.0;
const NAME_FONT: Font = Font::BODY.bold();
const PLOT_HEIGHT: f32 = 140.0;
/// Plots are added as long as they leave this much for the table.
const MIN_TABLE_HEIGHT: f32 = 220.0;
const MAX_LISTED_CHANGES: usize = 4;

pub struct PairComposer {
    /// `None` for the canvases. The results take the place of the state view.
    subject: Option<ViewKind>,
    size: (f32, f32),
    panes: [Pane; 2],
    findings: Findings,
    /// The outcome of the whole incident. Without it, the results go up to the frame's time.
    incident: Option<Rc<Outcome>>,
}

/// One run's views, and its last drawing.
struct Pane {
    viewport: Viewport,
    views: LinkedViews,
    list: DisplayList,
}

impl PairComposer {
    /// `viewport` and `views` are those of B.
    pub fn new(
        subject: Option<ViewKind>,
        size: (f32, f32),
        [a, b]: [&Timeline; 2],
        viewport: &Viewport,
        views: &LinkedViews,
        incident: Option<Rc<Outcome>>,
    ) -> PairComposer {
        let panes = [a, b].map(|side| {
            let mut viewport = viewport.for_export(size);
            viewport.reset_layout(side.document());
            viewport.fit();
            Pane { viewport, views: views.clone(), list: DisplayList::default() }
        });
        PairComposer { subject, size, panes, findings: Findings::new(b), incident }
    }

    /// Draws both runs at their cursors, and leaves room for the footer.
    pub fn draw(&mut self, sides: [&Timeline; 2], playback: &Playback, list: &mut DisplayList) {
        list.clear();
        let (main, results) = split_areas(self.subject, self.size, None);
        match self.subject {
            Some(ViewKind::State) => {}
            Some(ViewKind::Charts) => self.draw_charts(sides, playback, Sheet { list, area: main }),
            _ => {
                for (side, area) in self.halves(main).into_iter().enumerate() {
                    self.draw_pane(sides, side, playback, Sheet { list, area });
                }
            }
        }
        if let Some(area) = results {
            list.over.rect(Point::new(area.x, area.y), (area.width, area.height), 0.0, Some(ColorRole::Panel), None);
            let area = Rect::centered_at(area.center(), area.width - 2.0 * PADDING, area.height - PADDING);
            self.draw_results(sides, Sheet { list, area });
        }
    }

    /// Puts tiers and time axes, which are wide, above each other.
    fn halves(&self, area: Rect) -> [Rect; 2] {
        let is_wide = self.panes[1].viewport.layout_kind() == LayoutKind::Tiers || self.subject.is_some();
        [0.0, 0.5].map(|start| match is_wide || area.height > area.width {
            true => Rect { y: area.y + start * area.height, height: area.height / 2.0, ..area },
            false => Rect { x: area.x + start * area.width, width: area.width / 2.0, ..area },
        })
    }

    fn draw_pane(&mut self, sides: [&Timeline; 2], side: usize, playback: &Playback, mut sheet: Sheet) {
        sheet.rule();
        draw_name(&mut sheet, side, &side_names(&self.findings.differences(sides))[side]);
        draw_readings(&mut sheet, side, &self.findings.so_far(sides, WINDOW));
        let Pane { viewport, views, list } = &mut self.panes[side];
        let Rect { x, y, width, height } = sheet.area;
        match self.subject {
            Some(kind @ (ViewKind::SpaceTime | ViewKind::Trace)) => {
                views.follow_cursor();
                views.draw(kind, (width, height), sides[side], playback, viewport.view(), list);
            }
            _ => draw_canvas(viewport, sides[side], (width, height), playback.speed(), list),
        }
        sheet.list.append(list, Point::new(x, y), side);
    }

    fn draw_charts(&mut self, sides: [&Timeline; 2], playback: &Playback, mut sheet: Sheet) {
        let [a, b] = side_names(&self.findings.differences(sides));
        draw_name(&mut sheet, 0, &tr!("Wide, pale lines: {a}"));
        draw_name(&mut sheet, 1, &tr!("Thin lines: {b}"));
        let Pane { views, list, .. } = &mut self.panes[1];
        views.draw_charts((sheet.area.width, sheet.area.height), sides[1], Some(sides[0]), playback, list);
        sheet.list.append(list, Point::new(sheet.area.x, sheet.area.y), 0);
    }

    fn draw_results(&self, sides: [&Timeline; 2], mut sheet: Sheet) {
        let outcome = self.incident.clone().unwrap_or_else(|| self.findings.so_far(sides, WINDOW));
        let differences = self.findings.differences(sides);
        for difference in differences.iter().take(MAX_LISTED_CHANGES) {
            sheet.bullet(&difference.change, Font::PLAIN);
        }
        if differences.len() > MAX_LISTED_CHANGES {
            sheet.bullet("…", Font::PLAIN);
        }
        sheet.take(PADDING);
        for chart in &outcome.charts {
            if sheet.area.height >= PLOT_HEIGHT + MIN_TABLE_HEIGHT {
                let Rect { x, y, width, height } = sheet.take(PLOT_HEIGHT);
                sheet.list.over.append(&draw_chart(chart, &outcome, (width, height)).live, Point::new(x, y));
            }
        }
        sheet.table(&Table::of_outcome(&outcome), Font::PLAIN);
    }
}

/// Draws both runs' lines, with each run's worst value in the legend.
pub(super) fn draw_chart(chart: &PairedChart, outcome: &Outcome, size: (f32, f32)) -> DisplayList {
    let line = |side: usize| {
        let name = format!("{} {}", SIDE_LETTERS[side], chart.extreme(side));
        Line { name, points: chart.lines[side].clone(), steps: false }
    };
    let title = tr!("{} ({})", translated(&chart.title), chart.extreme_name());
    let (span, faults) = ((Time::ZERO, outcome.until), outcome.faults.clone());
    let charts = &[Chart { title, unit: chart.unit, span, lines: vec![line(0), line(1)], faults, ..Chart::default() }];
    let mut list = DisplayList::default();
    chart_with_pens(
        &ChartInput { charts, size, now: Time(u64::MAX), pointer: None, instant: None },
        &SIDE_PENS,
        &mut list,
    );
    list
}

/// Draws a run's canvas. An architecture's replicas become one stack if their column would not fit.
pub(super) fn draw_canvas(
    viewport: &mut Viewport,
    timeline: &Timeline,
    (width, height): (f32, f32),
    speed: f64,
    list: &mut DisplayList,
) {
    let run = timeline.run();
    viewport.show_run(timeline);
    if run.document().has_calls() {
        let max_replicas = ((height / NODE_HEIGHT) as usize).max(1);
        let large = run.groups().filter(|(template, _)| run.world.members_of(*template).len() > max_replicas);
        let stacked = large.map(|(template, _)| template.raw()).collect();
        viewport.focus(Vec::new(), stacked);
    }
    viewport.resize(width, height, &run.world);
    viewport.draw(timeline, speed, false, list);
}

/// Draws a run's letter in its color, and its name.
pub(super) fn draw_name(sheet: &mut Sheet, side: usize, name: &str) {
    sheet.take(PADDING / 2.0);
    let Rect { x, y, width, height } = sheet.take(NAME_FONT.line_height());
    let layer = &mut sheet.list.over;
    layer.rect(Point::new(x + PADDING, y), (height, height), height / 4.0, Some(SIDE_PENS[side].ink), None);
    let letter_font = NAME_FONT.color(ColorRole::Paper).anchor(Anchor::Middle);
    letter_font.write_below(layer, x + PADDING + height / 2.0, y, SIDE_LETTERS[side]);
    let indent = height + 2.0 * PADDING;
    NAME_FONT.write_below(layer, x + indent, y, &NAME_FONT.shorten(&translated(name), width - indent));
}

/// Draws the current value of each chart, in columns that stay in place from frame to frame.
fn draw_readings(sheet: &mut Sheet, side: usize, outcome: &Outcome) {
    const MAX_COLUMN_WIDTH: f32 = 170.0;
    sheet.take(PADDING / 2.0);
    let titles = sheet.take(NAME_FONT.size);
    let values = sheet.take(NAME_FONT.size);
    let width = ((titles.width - PADDING) / MAX_CHARTS as f32).min(MAX_COLUMN_WIDTH);
    let value_font = NAME_FONT.color(SIDE_PENS[side].ink);
    for (index, chart) in outcome.charts.iter().enumerate() {
        let x = titles.x + PADDING + index as f32 * width;
        let title = Font::NOTE.shorten(&translated(&chart.title), width);
        Font::NOTE.write_below(&mut sheet.list.over, x, titles.y, &title);
        value_font.write_below(&mut sheet.list.over, x, values.y, &chart.latest(side));
    }
}
