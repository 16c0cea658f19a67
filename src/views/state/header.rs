//! A panel's title, note and legend, which give way to its widget when the panel is low.

use crate::model::state::{Chip, Fill, Hue, Panel, Series, Widget};
use crate::scene::{Anchor, ColorRole, Font, Pen, Point};

use super::painter::{PanelPainter, Rect};

const TITLE_HEIGHT: f32 = 18.0;
pub(super) const LINE_HEIGHT: f32 = 15.0;
/// The space between the header and the widget.
const PADDING: f32 = 2.0;
const MAX_LINES: usize = 4;
const SEPARATOR: &str = " · ";
/// The space before and after the text of a legend's entry.
const SWATCH_WIDTH: f32 = 14.0;
const ENTRY_GAP: f32 = 6.0;

/// An entry of a legend.
#[derive(Clone)]
pub(super) struct Entry {
    chip: Chip,
    /// Whether it stands for the crosses of a plot.
    is_cross: bool,
}

impl Entry {
    pub fn new(chip: &Chip) -> Entry {
        Entry { chip: chip.clone(), is_cross: false }
    }

    pub fn width(&self) -> f32 {
        SWATCH_WIDTH + Font::NOTE.width(&self.chip.text) + ENTRY_GAP
    }

    /// Draws the entry with the middle of its left edge at a point.
    pub fn draw(&self, painter: &mut PanelPainter, at: Point) {
        if !painter.text(at.offset(SWATCH_WIDTH, 0.0, 1.0), Anchor::Start, Font::NOTE, f32::MAX, &self.chip.text) {
            return;
        }
        let center = at.offset(5.0, 0.0, 1.0);
        match self.is_cross {
            true => painter.layer.cross(center, 3.0, Pen::new(ColorRole::from_hue(self.chip.hue), 1.5)),
            false => painter.chip_box(Rect::centered_at(center, 10.0, 10.0), &self.chip),
        }
    }
}

/// Returns whether a series is drawn as crosses, so that failures differ by more than their color.
pub(super) fn has_crosses(series: &Series) -> bool {
    !series.is_line && series.hue == Hue::Bad
}

/// Adds the meaning of a percentile's name.
pub(in crate::views) fn spell_out(name: &str) -> &str {
    match name {
        "p50" => "median (p50)",
        "p99" => "slowest 1% (p99)",
        _ => name,
    }
}

fn legend(panel: &Panel) -> Vec<Entry> {
    match &panel.widget {
        Widget::Plot(plot) if plot.series.len() > 1 => (plot.series.chunk_by(|a, b| a.name == b.name))
            .map(|parts| &parts[0])
            .map(|series| Entry {
                chip: Chip::new(spell_out(&series.name), series.hue, Fill::Solid),
                is_cross: has_crosses(series),
            })
            .collect(),
        // A ring has room for its legend at its side.
        Widget::Ring(_) => Vec::new(),
        _ => panel.legend.iter().map(Entry::new).collect(),
    }
}

pub(super) struct Header<'a> {
    title: &'a str,
    /// A legend that fits next to the title.
    beside_title: Vec<Entry>,
    note: Vec<String>,
    legend: Vec<Vec<Entry>>,
}

impl<'a> Header<'a> {
    pub fn new(panel: &'a Panel, width: f32) -> Header<'a> {
        let mut entries = legend(panel);
        let mut beside_title = Vec::new();
        if Font::TITLE.width(&panel.title) + ENTRY_GAP + entries.iter().map(Entry::width).sum::<f32>() <= width {
            beside_title = std::mem::take(&mut entries);
        }
        let mut legend: Vec<Vec<Entry>> = Vec::new();
        for entry in entries {
            let fits = |row: &&mut Vec<Entry>| row.iter().map(Entry::width).sum::<f32>() + entry.width() <= width;
            match legend.last_mut().filter(fits) {
                Some(row) => row.push(entry),
                None => legend.push(vec![entry]),
            }
        }
        // The note is translated before it is wrapped, because a part of it has no translation.
        let note = wrap(&tr!("{}", panel.note), width);
        Header { title: &panel.title, beside_title, note, legend }.with_lines(MAX_LINES)
    }

    /// Keeps at most this many lines below the title: the note's first, then the legend, then the rest of the note.
    pub fn with_lines(mut self, lines: usize) -> Header<'a> {
        self.legend.truncate(lines.saturating_sub(self.note.len().min(1)));
        self.note.truncate(lines - self.legend.len());
        self
    }

    /// Returns the number of lines without which the widget is hard to understand.
    pub fn essential_lines(&self) -> usize {
        self.note.len().min(1) + self.legend.len().min(1)
    }

    pub fn height_with(lines: usize) -> f32 {
        TITLE_HEIGHT + LINE_HEIGHT * lines as f32 + PADDING
    }

    pub fn height(&self) -> f32 {
        Header::height_with(self.note.len() + self.legend.len())
    }

    pub fn draw(&self, painter: &mut PanelPainter, area: Rect) {
        let title_at = Point::new(area.x, area.y + 7.0);
        painter.text(title_at, Anchor::Start, Font::TITLE, area.width, self.title);
        let legend_width = self.beside_title.iter().map(Entry::width).sum::<f32>() - ENTRY_GAP;
        draw_entries(painter, &self.beside_title, Point::new(area.right() - legend_width, title_at.y));
        let line_at = |index: usize| Point::new(area.x, area.y + TITLE_HEIGHT + LINE_HEIGHT * index as f32 + 5.0);
        for (index, line) in self.note.iter().enumerate() {
            painter.text(line_at(index), Anchor::Start, Font::NOTE, area.width, line);
        }
        for (index, row) in self.legend.iter().enumerate() {
            draw_entries(painter, row, line_at(self.note.len() + index));
        }
    }
}

fn draw_entries(painter: &mut PanelPainter, entries: &[Entry], mut at: Point) {
    for entry in entries {
        entry.draw(painter, at);
        at.x += entry.width();
    }
}

/// Breaks a note into lines, between its phrases if possible.
fn wrap(note: &str, width: f32) -> Vec<String> {
    let fits = |text: &str| Font::NOTE.width(text) <= width;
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
    lines
}
