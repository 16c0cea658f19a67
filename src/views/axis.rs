//! A time axis, with its grid and its cursors.

use crate::scene::{Anchor, ColorRole, Font, Layer, Pen, clamp};
use crate::sim::{Micros, Time, format_time};

/// A horizontal time axis, scaled either by simulated time or by event order.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Axis {
    /// The left edge, in pixels.
    pub left: f32,
    /// The right edge, in pixels.
    pub right: f32,
    /// The time at the left edge.
    pub from: Time,
    /// The time at the right edge.
    pub until: Time,
    /// The event times to space evenly, in ascending order, or `None` for a linear scale.
    pub ranks: Option<Vec<Time>>,
}

impl Axis {
    /// Returns the x coordinate of a time. On a linear scale, times out of range map beyond the edges.
    pub fn x(&self, at: Time) -> f32 {
        let width = self.right - self.left;
        if let Some(ranks) = &self.ranks {
            let step = width / (ranks.len() + 1) as f32;
            let after = ranks.partition_point(|rank| *rank < at);
            let exact = ranks.get(after) == Some(&at);
            let position = if exact { after as f32 + 1.0 } else { after as f32 + 0.5 };
            return self.left + position * step;
        }
        let duration = self.until.since(self.from).0.max(1) as f32;
        let offset = if at >= self.from { at.since(self.from).0 as f32 } else { -(self.from.since(at).0 as f32) };
        self.left + offset / duration * width
    }

    /// Returns the time at an x coordinate, which is clamped to the edges.
    pub fn at(&self, x: f32) -> Time {
        let fraction = clamp((x - self.left) / (self.right - self.left).max(1.0), 0.0, 1.0);
        match &self.ranks {
            Some(ranks) => {
                let index = (fraction * (ranks.len() + 1) as f32 + 0.5) as usize;
                ranks.get(index.max(1) - 1).or(ranks.last()).copied().unwrap_or(self.from)
            }
            None => self.from + Micros((f64::from(fraction) * self.until.since(self.from).0 as f64) as u64),
        }
    }

    /// Returns tick times that are far enough apart for their labels. On a linear scale, they are round numbers.
    pub fn ticks(&self) -> Vec<Time> {
        if let Some(ranks) = &self.ranks {
            let stride = (ranks.len() as f32 * LABEL_WIDTH / (self.right - self.left).max(LABEL_WIDTH)) as usize + 1;
            return ranks.iter().step_by(stride).copied().collect();
        }
        let duration = self.until.since(self.from).0.max(1);
        let max_ticks = ((self.right - self.left) / LABEL_WIDTH).max(1.0) as u64;
        let mut step = 1_000;
        let mut factors = [2, 5, 10].iter().cycle();
        let mut unit = 1_000;
        while duration / step > max_ticks {
            let factor = *factors.next().unwrap_or(&10);
            step = unit * factor;
            if factor == 10 {
                unit = step;
            }
        }
        let first = self.from.0.div_ceil(step) * step;
        (0..=max_ticks).map(|index| Time(first + index * step)).take_while(|at| *at <= self.until).collect()
    }

    /// Draws a line at each tick, and returns their x coordinates and times. They are as many as on an axis that is
    /// `extra_width` pixels wider, for short labels.
    pub(super) fn draw_grid(&self, layer: &mut Layer, heights: (f32, f32), extra_width: f32) -> Vec<(f32, Time)> {
        let mut ticks = Vec::new();
        for at in (Axis { right: self.right + extra_width, ..self.clone() }).ticks() {
            layer.vertical(self.x(at), heights, Pen::new(ColorRole::Faint, 1.0));
            ticks.push((self.x(at), at));
        }
        ticks
    }

    /// Draws a line at a time that is in range, and that time on the baseline `label_y`.
    pub(super) fn draw_cursor(&self, layer: &mut Layer, at: Time, heights: (f32, f32), pen: Pen, label_y: Option<f32>) {
        let x = self.x(at);
        if x < self.left || x > self.right {
            return;
        }
        layer.vertical(x, heights, pen);
        let Some(y) = label_y else { return };
        let (font, label) =
            (Font::CAPTION.bold().color(pen.ink).anchor(Anchor::Middle), format!("{} s", format_time(at)));
        font.write(layer, x.min(self.right - font.width(&label) * 0.5), y, &label);
    }
}

pub(super) fn format_tick(at: Time) -> String {
    format!("{} s", format_time(at).trim_end_matches('0').trim_end_matches('.'))
}

/// The width reserved for a tick label, in pixels.
const LABEL_WIDTH: f32 = 84.0;

#[cfg(test)]
mod tests {
    use super::*;

    fn axis() -> Axis {
        Axis { left: 100.0, right: 1_100.0, from: Time(2_000_000), until: Time(4_000_000), ranks: None }
    }

    #[test]
    fn linear_scale_maps_times_to_pixels() {
        let axis = axis();
        assert_eq!(axis.x(Time(2_000_000)), 100.0);
        assert_eq!(axis.x(Time(3_000_000)), 600.0);
        assert_eq!(axis.x(Time(1_000_000)), -400.0);
        assert_eq!(axis.at(600.0), Time(3_000_000));
        assert_eq!((axis.at(0.0), axis.at(2_000.0)), (Time(2_000_000), Time(4_000_000)));
    }

    #[test]
    fn ticks_are_round_and_spaced_apart() {
        let ticks: Vec<u64> = axis().ticks().iter().map(|at| at.0).collect();
        assert_eq!(ticks, (0..=10).map(|index| 2_000_000 + index * 200_000).collect::<Vec<_>>());
        let narrow = Axis { right: 190.0, ..axis() };
        assert!(narrow.ticks().len() <= 2, "{:?}", narrow.ticks());
    }

    #[test]
    fn event_scale_spaces_events_evenly() {
        let ranks = vec![Time(10), Time(11), Time(90_000)];
        let axis = Axis { left: 0.0, right: 400.0, from: Time(0), until: Time(100_000), ranks: Some(ranks) };
        assert_eq!([10, 11, 90_000].map(|at| axis.x(Time(at))), [100.0, 200.0, 300.0]);
        assert_eq!(axis.x(Time(500)), 250.0, "between two events");
        assert_eq!([99.0, 210.0, 399.0].map(|x| axis.at(x)), [Time(10), Time(11), Time(90_000)]);
    }
}
