//! The figures of a report, each as a drawing and as Mermaid source. Lengths are in pixels.

use crate::editor::mermaid::to_mermaid;
use crate::player::export::blocks::{CONTENT_WIDTH, Figure, Report};
use crate::player::export::paired_image::{NODE_HEIGHT, SIDE_PENS, draw_canvas, draw_chart, draw_name};
use crate::player::export::sheet::Sheet;
use crate::player::export::table::Table;
use crate::player::parts::Viewport;
use crate::player::queries::differences::{differences, side_names};
use crate::player::queries::outcome::{Outcome, SIDE_LETTERS, format_seconds};
use crate::player::queries::paired_charts::PairedChart;
use crate::player::text::translated;
use crate::scene::{DisplayList, Point};
use crate::sim::{Micros, Time, fixed};
use crate::timeline::Timeline;
use crate::views::Rect;

const MAX_TABLE_ROWS: usize = 15;
const CHART_SIZE: (f32, f32) = (410.0, 190.0);
/// A canvas has a row for every few nodes, within these heights.
const NODES_PER_ROW: f32 = 2.0;
const CANVAS_HEIGHTS: (f32, f32) = (290.0, 560.0);
/// How long after the start of an incident the canvases are drawn at the latest.
const SPREAD_TIME: Micros = Micros::secs(10);

/// Returns a time during the incident, or else during the first fault, or else the middle of the run.
pub fn time_to_draw(outcome: &Outcome) -> Time {
    let incident = outcome.explanations.iter().find_map(|explanation| explanation.incident.as_ref());
    let (start, end) = match (incident, outcome.faults.first()) {
        (Some(incident), _) => (incident.from, incident.until),
        (None, Some(first)) => (*first, outcome.faults.get(1).copied()),
        (None, None) => return Time(outcome.until.0 / 2),
    };
    let half = Micros(end.unwrap_or(outcome.until).since(start).0 / 2);
    start + half.min(SPREAD_TIME)
}

/// Draws both runs at their cursors.
pub fn designs(sides: [&Timeline; 2]) -> [Figure; 2] {
    let names = side_names(&differences(sides));
    let [nodes_a, nodes_b] = sides.map(|side| side.run().world.nodes().count());
    let height = (nodes_a.max(nodes_b) as f32 / NODES_PER_ROW * NODE_HEIGHT).round();
    let size = (CONTENT_WIDTH, height.clamp(CANVAS_HEIGHTS.0, CANVAS_HEIGHTS.1));
    [0, 1].map(|side| {
        let document = sides[side].run().document();
        let mut list = DisplayList::default();
        let mut sheet = Sheet { list: &mut list, area: Rect::from_size(size) };
        draw_name(&mut sheet, side, &names[side]);
        let Rect { x, y, width, height } = sheet.area;
        let mut canvas = DisplayList::default();
        draw_canvas(&mut Viewport::new(document), sides[side], (width, height), document.speed, &mut canvas);
        for text in canvas.ground.texts.iter_mut().chain(&mut canvas.live.texts) {
            text.text = translated(&text.text);
        }
        list.append(&canvas, Point::new(x, y), side);
        let caption = format!("{} · {}", SIDE_LETTERS[side], translated(&names[side]));
        Figure { caption, size, list, mermaid: to_mermaid(document), table: None }
    })
}

pub fn chart(chart: &PairedChart, outcome: &Outcome) -> Figure {
    let list = draw_chart(chart, outcome, CHART_SIZE);
    let legend = |side: usize| format!("{}: {} {}", SIDE_LETTERS[side], chart.extreme_name(), chart.extreme(side));
    let caption = format!("{} · {} · {}", translated(&chart.title), legend(0), legend(1));
    Figure { caption, size: CHART_SIZE, list, mermaid: xy_chart(chart, outcome.until), table: table_with_gaps(chart) }
}

/// Returns a chart's values at a few times, if one of its lines has a gap after its start.
fn table_with_gaps(chart: &PairedChart) -> Option<Table> {
    let has_gap = |line: &Vec<(Time, Option<f64>)>| {
        let mut points = line.iter().skip_while(|(_, value)| value.is_none()).peekable();
        points.peek().is_none() || points.any(|(_, value)| value.is_none())
    };
    let [a, b] = &chart.lines;
    let points = a.iter().zip(b).step_by(a.len().div_ceil(MAX_TABLE_ROWS).max(1));
    let rows = points.map(|((at, a), (_, b))| vec![format_seconds(*at), chart.format(*a), chart.format(*b)]).collect();
    let table = Table { is_numeric: true, ..Table::of_text(&["Time", SIDE_LETTERS[0], SIDE_LETTERS[1]], rows) };
    chart.lines.iter().any(has_gap).then_some(table)
}

/// Writes a Mermaid XY chart. Its points are evenly spaced, and it cannot leave a gap.
fn xy_chart(chart: &PairedChart, until: Time) -> String {
    let [a, b] = SIDE_PENS.map(|pen| Report::THEME.rgba(pen.ink).css());
    let mut text = format!(
        "---\nconfig:\n  xyChart: {{ height: 260 }}\n  themeVariables: {{ xyChart: {{ plotColorPalette: \"{a}, {b}\" }} }}\n---\n"
    );
    let unit = if chart.unit.is_empty() { String::new() } else { format!("\"{}\" ", chart.unit.trim()) };
    text += &format!("xychart-beta\n  x-axis \"s\" 0 --> {}\n", fixed(until.seconds(), 1));
    text += &format!("  y-axis {unit}0 --> {}\n", fixed(chart.top(), 0));
    for line in chart.lines.iter().filter(|line| !line.is_empty()) {
        let steps = line.len() as u64;
        let value = |step: u64| {
            let point =
                line.iter().find(|(at, value)| value.is_some() && at.0 >= until.0 / steps * step).or(line.last());
            fixed(point.and_then(|(_, value)| *value).unwrap_or(0.0), 1)
        };
        text += &format!("  line [{}]\n", (0..=steps).map(value).collect::<Vec<_>>().join(", "));
    }
    text
}
