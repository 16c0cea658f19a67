//! The rows of a trace: names, segments, and the critical path through them.

use crate::model::MessageRole;
use crate::model::names::Vocabulary;
use crate::scene::{
    Anchor, ColorRole, Dash, DisplayList, Layer, Pen, Point, Target, Text, clamp, draw_glyph, shorten, text_width,
};
use crate::sim::Micros;
use crate::trace::spans::Span;

use super::super::plain_text;
use super::super::requests::{PathSegment, Row};
use super::{HEADER_HEIGHT, ROW_HEIGHT, Waterfall, add_row_hit_area, format_duration};

/// Half the height of a bar, in pixels.
const BAR_HALF_HEIGHT: f32 = 4.5;
/// The indentation per level in pixels, and the maximum number of levels.
const INDENT: (f32, u16) = (7.0, 9);
/// The spacing of hatch lines, in pixels.
const HATCH_SPACING: f32 = 4.0;

impl Waterfall<'_> {
    /// Draws the visible rows.
    pub(super) fn draw_rows(&self, list: &mut DisplayList) {
        for (index, row) in self.visible_rows() {
            let span = &self.spans[row.span as usize];
            let y = self.y(index);
            let target = Target::Flight(span.record);
            let (selected, hovered) =
                (self.input.selected == Some(target), self.input.hovered == Some(target) && !span.is_root());
            if selected || hovered {
                let pen = Pen::new(ColorRole::Focus, if selected { 1.5 } else { 1.0 });
                let width = self.input.size.0 - self.list_width - 8.0;
                let at = Point::new(self.list_width + 4.0, y - ROW_HEIGHT * 0.5);
                list.live.rect(at, (width, ROW_HEIGHT), 4.0, Some(ColorRole::Faint), Some(pen));
            }
            self.draw_label(row, span, y, selected, &mut list.live);
            match span.is_root() {
                true => self.draw_root_span(span, y, &mut list.live),
                false => self.draw_message_span(span, y, &mut list.live),
            }
            if !span.is_root() {
                add_row_hit_area(&mut list.hits, span.record, y, (self.list_width + 6.0, self.axis.right));
            }
        }
        if let Some(hint) = self.scroll_hint() {
            let at = Point::new(self.axis.right, self.input.size.1 - 6.0);
            list.live.texts.push(Text {
                anchor: Anchor::End,
                halo: true,
                ..plain_text(at, hint, 10.0, ColorRole::Muted)
            });
        }
    }

    /// Returns a note on the rows that are scrolled out of view, if there are any.
    pub(super) fn scroll_hint(&self) -> Option<String> {
        let below = self.rows.len().saturating_sub(self.first_row + self.row_capacity);
        match (self.first_row, below) {
            (0, 0) => None,
            (0, below) => Some(tr!("{below} rows below")),
            (above, 0) => Some(tr!("{above} rows above")),
            (above, below) => Some(tr!("{above} rows above, {below} below")),
        }
    }

    /// Draws a span's label: the receiver's glyph, the message name and the receiver's name.
    fn draw_label(&self, row: Row, span: &Span, y: f32, bold: bool, layer: &mut Layer) {
        let x = self.list_width + 15.0 + f32::from(row.depth.min(INDENT.1)) * INDENT.0;
        let (glyph, family) = self.node_glyph(span.node);
        let pen = Pen::new(ColorRole::Family(family), 1.2);
        draw_glyph(layer, glyph, Point::new(x, y), 0.17, 0.0, Some(ColorRole::FamilyFill(family)), Some(pen));
        let name = self.input.world.name(span.node);
        let name = if span.is_root() { tr!("{} {name}", span.name) } else { format!("{} → {name}", span.name) };
        let name = shorten(&name, 11.0, self.axis.left - x - 16.0);
        let mut name = plain_text(Point::new(x + 9.0, y + 3.5), name, 11.0, ColorRole::FamilyText(family));
        name.weight = if bold { 600 } else { 400 };
        layer.texts.push(name);
    }

    /// Draws the root span, whose only own time is its disk wait, with a dotted line up to the response.
    fn draw_root_span(&self, span: &Span, y: f32, layer: &mut Layer) {
        let color = ColorRole::Family(self.node_glyph(span.node).1);
        let x = self.axis.x(span.sent);
        if let Some(answered) = self.request.as_ref().and_then(|request| request.answered) {
            let tip = Point::new(self.x(answered), y);
            layer.line(Point::new(self.x(span.sent), y), tip, Pen::new(color, 1.25).dash(Dash::Dotted));
            if tip.x < self.axis.right {
                layer.circle(tip, 3.0, Some(ColorRole::Paper), Some(Pen::new(color, 1.4)));
                let fits_right = tip.x + 64.0 < self.input.size.0;
                let x = if fits_right { tip.x + 7.0 } else { tip.x - 7.0 };
                let label = plain_text(Point::new(x, y + 3.5), "response".to_owned(), 10.0, ColorRole::Muted);
                layer.texts.push(Text {
                    anchor: if fits_right { Anchor::Start } else { Anchor::End },
                    halo: true,
                    ..label
                });
            }
        }
        if x >= self.axis.left && x <= self.axis.right {
            layer.line(Point::new(x, y - BAR_HALF_HEIGHT), Point::new(x, y + BAR_HALF_HEIGHT), Pen::new(color, 2.0));
        }
        let end = (span.sent + span.stored).min(span.end);
        draw_hatched_box(layer, color, (self.x(span.sent), self.x(end)), y);
    }

    /// Draws a message: a line for network time, a hollow box for queueing, a filled box for service and a hatched box
    /// for disk time.
    fn draw_message_span(&self, span: &Span, y: f32, layer: &mut Layer) {
        let (_, family) = self.node_glyph(span.node);
        let color = ColorRole::Family(family);
        let start_x = self.x(span.sent);
        let is_on_axis = |x: f32| x > self.axis.left && x < self.axis.right;
        let now = self.input.world.now();
        let Some(arrived) = span.arrived else {
            let end = self.x(if span.lost.is_some() { span.end } else { now });
            let dash = if span.lost.is_some() { Dash::Dashed } else { Dash::Dotted };
            let (from, to) = (Point::new(start_x, y), Point::new(end.max(start_x + 1.0), y));
            layer.line(from, to, Pen::new(color, 1.6).dash(dash));
            match span.lost {
                Some(reason) => self.draw_loss(to, reason.label(), layer),
                None if is_on_axis(to.x) => layer.circle(to, 2.6, Some(ColorRole::Paper), Some(Pen::new(color, 1.4))),
                None => {}
            }
            return;
        };
        let tip = Point::new(self.x(arrived), y);
        layer.line(Point::new(start_x, y), tip, Pen::new(color, 1.6));
        if is_on_axis(tip.x) {
            // Filled for a request and hollow for a reply, like the dots on the canvas.
            let fill = if span.form == Some(MessageRole::Request) { color } else { ColorRole::Paper };
            layer.circle(tip, 2.6, Some(fill), Some(Pen::new(color, 1.3)));
        }
        let is_waiting = span.lost.is_none() && span.form == Some(MessageRole::Request) && !span.handled;
        let service_start = if is_waiting { now } else { arrived + span.waited };
        let service_end = service_start + span.served;
        draw_box(layer, (tip.x, self.x(service_start)), y, None, Pen::new(color, 1.1).dash(Dash::Dashed));
        draw_box(layer, (self.x(service_start), self.x(service_end)), y, Some(color), Pen::new(color, 1.0));
        let disk_end = (service_end + span.stored).min(span.end.max(service_end));
        draw_hatched_box(layer, color, (self.x(service_end), self.x(disk_end)), y);
        let mut end = self.x(disk_end);
        if let Some(reason) = span.lost {
            end = self.x(span.end);
            self.draw_loss(Point::new(end, y), reason.label(), layer);
        } else {
            self.draw_duration(span.network() + span.waited + span.served + span.stored, end, y, layer);
        }
    }

    /// Draws a span's duration, if there is room.
    fn draw_duration(&self, time: Micros, x: f32, y: f32, layer: &mut Layer) {
        let label = format_duration(time);
        if x > self.axis.left && x + 8.0 + text_width(&label, 10.0) < self.axis.right {
            let label = plain_text(Point::new(x + 7.0, y + 3.5), label, 10.0, ColorRole::Muted);
            layer.texts.push(Text { halo: true, ..label });
        }
    }

    fn draw_loss(&self, at: Point, reason: &str, layer: &mut Layer) {
        if at.x <= self.axis.left || at.x >= self.axis.right {
            return;
        }
        layer.cross(at, 4.0, Pen::new(ColorRole::Warn, 2.0));
        let reason = Vocabulary::Metric.standard(reason);
        let width = text_width(&reason, 10.5);
        let fits_right = at.x + 9.0 + width < self.axis.right;
        let label = plain_text(
            Point::new(if fits_right { at.x + 9.0 } else { at.x - 9.0 }, at.y + 3.5),
            reason.into_owned(),
            10.5,
            ColorRole::WarnText,
        );
        layer.texts.push(Text { anchor: if fits_right { Anchor::Start } else { Anchor::End }, halo: true, ..label });
    }

    /// Draws the critical path as a thick line below each of its segments, with connectors between rows.
    pub(super) fn draw_critical_path(&self, path: &[PathSegment], layer: &mut Layer) {
        let row = |span: u32| self.rows.iter().position(|row| row.span == span);
        let underline_y = |index: usize| {
            let is_visible =
                clamp(index as f32, self.first_row as f32, (self.first_row + self.row_capacity) as f32 - 1.0);
            HEADER_HEIGHT + (is_visible - self.first_row as f32 + 0.5) * ROW_HEIGHT + BAR_HALF_HEIGHT + 2.5
        };
        let is_visible = |index: usize| index >= self.first_row && index < self.first_row + self.row_capacity;
        let pen = Pen::new(ColorRole::Text, 2.0);
        let mut last: Option<usize> = None;
        for PathSegment { leg, span } in path {
            let Some(index) = row(*span) else { continue };
            let (from, until) = (self.x(leg.from), self.x(leg.until));
            if let Some(previous) =
                last.filter(|previous| *previous != index && (is_visible(*previous) || is_visible(index)))
            {
                let at = self.axis.x(leg.from);
                if at >= self.axis.left && at <= self.axis.right {
                    layer.line(
                        Point::new(at, underline_y(previous)),
                        Point::new(at, underline_y(index)),
                        Pen::new(ColorRole::Text, 1.0),
                    );
                }
            }
            if is_visible(index) && from < until {
                layer.line(Point::new(from, underline_y(index)), Point::new(until, underline_y(index)), pen);
            }
            last = Some(index);
        }
    }
}

/// Draws a box on a row.
pub(super) fn draw_box(layer: &mut Layer, (from, to): (f32, f32), y: f32, fill: Option<ColorRole>, pen: Pen) {
    if to > from {
        layer.rect(Point::new(from, y - BAR_HALF_HEIGHT), (to - from, BAR_HALF_HEIGHT * 2.0), 0.0, fill, Some(pen));
    }
}

/// Draws a hatched box on a row.
pub(super) fn draw_hatched_box(layer: &mut Layer, color: ColorRole, (from, to): (f32, f32), y: f32) {
    if to <= from {
        return;
    }
    let (top, bottom) = (y - BAR_HALF_HEIGHT, y + BAR_HALF_HEIGHT);
    layer.rect(
        Point::new(from, top),
        (to - from, bottom - top),
        0.0,
        Some(ColorRole::Paper),
        Some(Pen::new(color, 1.1)),
    );
    let mut x = from + HATCH_SPACING - (bottom - top);
    while x < to {
        // A diagonal that rises to the right, clipped at both sides.
        let (left, right) = (x.max(from), (x + bottom - top).min(to));
        layer.line(
            Point::new(left, bottom - (left - x)),
            Point::new(right, bottom - (right - x)),
            Pen::new(color, 1.0),
        );
        x += HATCH_SPACING;
    }
}
