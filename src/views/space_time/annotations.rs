//! Text and marks on the lifelines: the description of each event, and violations.

use crate::model::{MessageRole, RecordKind, Violation};
use crate::scene::{Anchor, ColorRole, Layer, Pen, Point, shorten, text_width};
use crate::views::small_text;

use super::Diagram;

const TEXT_SIZE: f32 = 11.0;
/// The distance between lifelines below which descriptions would overlap the next lifeline, in pixels.
const MIN_PITCH: f32 = 24.0;
/// The width below which a description is left out rather than cut, in pixels.
const MIN_WIDTH: f32 = 36.0;

/// What to draw on top of the messages.
#[derive(Clone, Copy, Default)]
pub(crate) struct Annotations<'a> {
    pub violations: &'a [Violation],
    /// Whether to print each event's description. Recordings have little else to show.
    pub descriptions: bool,
}

impl Diagram<'_> {
    /// Prints notes and calls above their lifeline and responses below it, each as wide as the next one allows.
    pub(super) fn draw_descriptions(&self, layer: &mut Layer) {
        if self.pitch < MIN_PITCH {
            return;
        }
        // For each lifeline and side, where the following description starts.
        let mut limits = vec![[self.input.size.0; 2]; self.rows.len()];
        for record in self.graph.records().iter().rev() {
            let (text, below) = match &record.what {
                RecordKind::Note(text) => (text.to_string(), false),
                RecordKind::Sent { message, .. } if message.form() == MessageRole::Request => {
                    (message.summary(), false)
                }
                RecordKind::Arrived { message, .. }
                    if matches!(message.form(), MessageRole::Accept | MessageRole::Refuse) =>
                {
                    let outcome = if message.form() == MessageRole::Accept { "ok" } else { "fail" };
                    (tr!("{outcome} {}", message.summary()), true)
                }
                _ => continue,
            };
            let x = self.axis.x(record.at);
            let row = self.rows.iter().position(|row| *row == record.node);
            let (Some(row), Some(y), true) = (row, self.y(record.node), x >= self.axis.left) else { continue };
            let max_width = std::mem::replace(&mut limits[row][usize::from(below)], x) - x - 6.0;
            let text = self.input.world.expand_names(text.trim_end());
            if max_width >= MIN_WIDTH.min(text_width(&text, TEXT_SIZE)) {
                let at = Point::new(x + 2.0, if below { y + 15.0 } else { y - 8.0 });
                let mut label = small_text(at, shorten(&text, TEXT_SIZE, max_width), ColorRole::Text, Anchor::Start);
                (label.size, label.halo) = (TEXT_SIZE, true);
                layer.texts.push(label);
            }
        }
    }

    /// Rings each violation on its node's lifeline.
    pub(super) fn draw_violations(&self, violations: &[Violation], layer: &mut Layer) {
        let mut last_label = f32::MIN;
        for violation in violations {
            let x = self.axis.x(violation.at);
            let Some(y) = self.y(violation.node).filter(|_| (self.axis.left..=self.axis.right).contains(&x)) else {
                continue;
            };
            layer.circle(Point::new(x, y), 8.0, None, Some(Pen::new(ColorRole::Warn, 2.5)));
            if x - last_label > text_width("violation", TEXT_SIZE) {
                let mut label =
                    small_text(Point::new(x + 12.0, y + 4.0), "violation".to_owned(), ColorRole::Warn, Anchor::Start);
                (label.size, label.weight, label.halo) = (TEXT_SIZE, 600, true);
                layer.texts.push(label);
                last_label = x;
            }
        }
    }
}
