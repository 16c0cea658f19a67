//! Histograms with a logarithmic axis, for the state view and the charts.

use crate::scene::{Anchor, ColorRole, Dash, Font, Pen, Point};

use super::Rect;
use super::state::{PanelPainter, spell_out};

const BINS_PER_DECADE: i32 = 10;
/// A narrower histogram has no room to say what its percentiles mean.
const MIN_WIDTH_FOR_MEANINGS: f32 = 300.0;

/// A histogram with logarithmic bins.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Histogram {
    /// The lower bound, upper bound and count of each bin, in ascending order. Widths are equal on a logarithmic scale.
    pub bins: Vec<(f64, f64, u64)>,
    /// Labeled statistics, such as the median.
    pub marks: Vec<(&'static str, f64)>,
}

impl Histogram {
    /// Takes values with their counts, in ascending order, and divides them by `scale`. The bins span 2 or more whole decades.
    pub(crate) fn new(values: &[(u64, u32)], marks: &[(&'static str, u64)], scale: f64) -> Histogram {
        let Some((first, last)) = values.first().zip(values.last()) else { return Histogram::default() };
        let bin = |value: u64| (libm::log10(value.max(1) as f64) * f64::from(BINS_PER_DECADE)) as i32;
        let edge = |bin: i32| libm::pow(10.0, f64::from(bin) / f64::from(BINS_PER_DECADE)) / scale;
        let start = bin(first.0) / BINS_PER_DECADE * BINS_PER_DECADE;
        let end = start + ((bin(last.0) - start) / BINS_PER_DECADE + 1).max(2) * BINS_PER_DECADE;
        let mut bins = Vec::from_iter((start..end).map(|index| (edge(index), edge(index + 1), 0)));
        for (value, count) in values {
            bins[(bin(*value) - start) as usize].2 += u64::from(*count);
        }
        Histogram { bins, marks: marks.iter().map(|(name, value)| (*name, *value as f64 / scale)).collect() }
    }

    pub(super) fn tallest(&self) -> f64 {
        self.bins.iter().map(|bin| bin.2).max().unwrap_or(0) as f64
    }

    /// Draws the bars into `frame`, whose height stands for the count `top`, and the marks' labels at the height `label_y`.
    pub(super) fn draw(
        &self,
        painter: &mut PanelPainter,
        frame: Rect,
        (top, label_y): (f64, f32),
        format: &dyn Fn(f64) -> String,
    ) {
        let Some((first, last)) = self.bins.first().zip(self.bins.last()) else { return };
        let (low, high) = (libm::log10(first.0), libm::log10(last.1));
        let x = |decades: f64| frame.at((((decades - low) / (high - low)).max(0.0) as f32, 0.0)).x;
        let width = frame.width / self.bins.len() as f32;
        for (index, (.., count)) in self.bins.iter().enumerate().filter(|(_, bin)| bin.2 > 0) {
            let height = ((*count as f64 / top) as f32 * frame.height).max(2.0);
            let bar =
                Rect { x: frame.x + index as f32 * width, y: frame.bottom() - height, width: width - 1.0, height };
            painter.rect(bar, 1.0, Some(ColorRole::Series(0)), None);
        }
        painter.layer.line(frame.at((0.0, 1.0)), frame.at((1.0, 1.0)), Pen::new(ColorRole::Line, 1.0));
        let mut write = |at: Point, anchor: Anchor, font: Font, text: &str| {
            [anchor, Anchor::Middle, Anchor::End]
                .into_iter()
                .any(|anchor| painter.text(at, anchor, font, f32::MAX, text))
        };
        for decade in (libm::round(low) as i32..=libm::round(high) as i32).map(f64::from) {
            write(
                Point::new(x(decade), frame.bottom() + 9.0),
                Anchor::Middle,
                Font::NOTE,
                &format(libm::pow(10.0, decade)),
            );
        }
        let color = |name: &str| if name == "p99" { ColorRole::WarnText } else { ColorRole::Text };
        for &(name, value) in self.marks.iter().rev() {
            let anchor = if name == "p99" { Anchor::Start } else { Anchor::End };
            let font = Font::CAPTION.color(color(name));
            let name = if frame.width > MIN_WIDTH_FOR_MEANINGS { spell_out(name) } else { name };
            write(Point::new(x(libm::log10(value)), label_y), anchor, font, &tr!("{name} {}", format(value)));
        }
        for (name, value) in &self.marks {
            let pen = Pen::new(color(name), 1.25).dash(Dash::Dashed);
            painter.layer.vertical(x(libm::log10(*value)), (label_y + 7.0, frame.bottom()), pen);
        }
    }
}
