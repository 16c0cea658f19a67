//! The text form of panels, for screen readers.

use crate::sim::{Micros, fixed};

use super::{Chip, Fill, Label, Panel, Widget, format_duration};

/// The number of a row's last cells, spans or messages that are described.
const MAX_ITEMS: usize = 12;

impl Panel {
    /// Describes the data line by line. Each line is a list of phrases, which are translated separately.
    pub fn describe(&self) -> Vec<Vec<String>> {
        let mut lines: Vec<Vec<String>> = match &self.widget {
            Widget::Grid(grid) => (grid.rows.iter())
                .map(|row| {
                    let cells = row.cells.iter().enumerate().filter_map(|(index, cell)| Some((index, cell.as_ref()?)));
                    let cell = |(index, chip): (usize, &Chip)| {
                        let title = grid.columns.get(index).map_or("", |column| &column.title);
                        [title.to_owned(), chip.text.clone(), dashed_suffix(chip).to_owned()]
                    };
                    let partition = if row.has_partition_above { "across the partition" } else { "" };
                    let cells = last_items(cells.collect()).flat_map(cell);
                    [partition.to_owned()].into_iter().chain(heading(&row.label)).chain(cells).collect()
                })
                .collect(),
            Widget::Bars(bars) => (bars.iter())
                .map(|bar| {
                    let queue = bar.queue.as_ref().map(|queue| tr!("{} queued", queue.len()));
                    heading(&bar.label).chain([bar.text.clone()]).chain(queue).collect()
                })
                .collect(),
            Widget::Lanes(lanes) => (lanes.lanes.iter())
                .map(|lane| {
                    let spans = lane.spans.iter().filter(|span| span.to >= lanes.from && !span.chip.text.is_empty());
                    heading(&lane.label).chain(last_items(spans.collect()).map(|span| span.chip.text.clone())).collect()
                })
                .collect(),
            Widget::Plot(plot) => (plot.series.chunk_by(|a, b| a.name == b.name))
                .filter_map(|parts| Some(vec![parts[0].name.clone(), plot.format(parts.last()?.points.last()?.1)]))
                .chain([last_items(self.bands.iter().map(|band| band.label.clone()).collect()).collect()])
                .collect(),
            Widget::Histogram(samples) => {
                let percentile =
                    |(name, share)| Some(vec![tr!("{name} {}", format_duration(Widget::percentile(samples, share)?))]);
                [("p50", 50), ("p99", 99)].into_iter().filter_map(percentile).collect()
            }
            Widget::Ring(ring) => vec![ring.center.clone(), self.legend.iter().map(|chip| chip.text.clone()).collect()],
            Widget::Diagram(diagram) => {
                diagram.markers.iter().map(|marker| vec![marker.caption.clone(), marker.chip.text.clone()]).collect()
            }
            Widget::Screens(screens) => (screens.iter())
                .map(|screen| {
                    let bubbles = last_items(screen.bubbles.iter().collect());
                    let bubbles = bubbles.flat_map(|bubble| [bubble.chip.text.clone(), bubble.status.clone()]);
                    heading(&screen.label).chain(bubbles).collect()
                })
                .collect(),
        };
        lines.iter_mut().for_each(|line| line.retain(|phrase| !phrase.is_empty()));
        lines.retain(|line| !line.is_empty());
        lines
    }
}

#[cfg(target_arch = "wasm32")]
impl super::Card {
    /// Describes the card as a list of phrases, which are translated separately.
    pub(crate) fn describe(&self) -> Vec<String> {
        use super::CardLine;
        let phrases = |line: &CardLine| match line {
            CardLine::Chips(label, chips) => {
                [label.clone()].into_iter().chain(chips.iter().map(|chip| chip.text.clone())).collect()
            }
            CardLine::Item(chip, detail) => vec![chip.text.clone(), detail.clone()],
            CardLine::Gauge(bar) => vec![bar.label.text.clone(), bar.text.clone()],
            // The note has their number.
            CardLine::Slots(_) => Vec::new(),
            CardLine::Bubble(bubble) => vec![bubble.chip.text.clone(), bubble.status.clone()],
        };
        let lines = last_items(self.lines.iter().collect()).flat_map(phrases);
        [self.headline.clone(), self.note.clone()]
            .into_iter()
            .chain(lines)
            .filter(|phrase| !phrase.is_empty())
            .collect()
    }
}

impl Widget {
    /// Returns a percentile of sorted durations, by the nearest rank.
    pub(crate) fn percentile(sorted: &[u64], percent: usize) -> Option<Micros> {
        sorted.get((sorted.len() * percent).div_ceil(100).checked_sub(1)?).copied().map(Micros)
    }
}

impl super::Plot {
    /// Formats a value with the plot's unit.
    pub(crate) fn format(&self, value: f64) -> String {
        let sign = if value < 0.0 { "−" } else { "" };
        match self.unit {
            "µs" => format!("{sign}{}", format_duration(Micros(value.abs() as u64))),
            unit => format!("{sign}{}{unit}", fixed(value.abs(), u32::from(value.fract() != 0.0))),
        }
    }
}

fn heading(label: &Label) -> impl Iterator<Item = String> {
    [label.text.clone(), label.note.clone()].into_iter()
}

/// Names the pattern that the panels' legends explain.
fn dashed_suffix(chip: &Chip) -> &'static str {
    if chip.fill == Fill::Dashed { "(dashed)" } else { "" }
}

fn last_items<T>(items: Vec<T>) -> impl Iterator<Item = T> {
    let skipped = items.len().saturating_sub(MAX_ITEMS);
    items.into_iter().skip(skipped)
}
