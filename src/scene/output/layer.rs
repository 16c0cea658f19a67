//! Drawing primitives, and the layers that hold them.

use super::font::Font;
use super::geometry::{BoundingBox, Path, Point};
use super::theme::ColorRole;

/// The spacing of [`Dash::Flowing`], in pixels.
pub const BEAD_SPACING: f32 = 14.0;

/// The smallest font size of a lesson's picture, in pixels.
pub(crate) const MIN_TEXT_SIZE: f32 = 12.0;

/// A dash pattern.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Dash {
    #[default]
    Solid,
    /// 5 on, 4 off.
    Dashed,
    /// 1.5 on, 4.5 off.
    Dotted,
    /// Beads, with their phase in 256ths of their spacing. It is a released style that the app does not use.
    Flowing(u8),
}

impl Dash {
    /// Returns the dash and gap lengths in pixels, or nothing for a solid line.
    pub const fn lengths(self) -> &'static [f32] {
        match self {
            Dash::Solid => &[],
            Dash::Dashed => &[5.0, 4.0],
            Dash::Dotted => &[1.5, 4.5],
            Dash::Flowing(_) => &[0.5, BEAD_SPACING - 0.5],
        }
    }
    /// Returns the dash offset in pixels.
    pub const fn offset(self) -> f32 {
        match self {
            Dash::Flowing(phase) => BEAD_SPACING - phase as f32 * BEAD_SPACING / 256.0,
            _ => 0.0,
        }
    }
}

/// A stroke style. Line caps are round.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Pen {
    /// The color role.
    pub ink: ColorRole,
    pub width: f32,
    pub dash: Dash,
    /// The opacity, from 0 to 255.
    pub alpha: u8,
}

impl Pen {
    /// Creates a solid, opaque stroke.
    pub const fn new(color: ColorRole, width: f32) -> Pen {
        Pen { ink: color, width, dash: Dash::Solid, alpha: 255 }
    }
    pub const fn dash(self, dash: Dash) -> Pen {
        Pen { dash, ..self }
    }
    pub const fn alpha(self, alpha: u8) -> Pen {
        Pen { alpha, ..self }
    }
}

/// The geometry of a closed shape.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Outline {
    Circle {
        /// The center.
        at: Point,
        radius: f32,
    },
    /// A rectangle with rounded corners.
    Rect {
        /// The top left corner.
        at: Point,
        width: f32,
        height: f32,
        /// The corner radius.
        radius: f32,
    },
    /// A closed polygon: `len` points of its layer from `start`.
    Polygon { start: u32, len: u32 },
    /// An upright cylinder: straight sides, a full ellipse on top, half an ellipse below.
    Cylinder {
        /// The center.
        at: Point,
        half_width: f32,
        /// Half the distance between the centers of the ellipses.
        half_height: f32,
        /// Half the height of the ellipses.
        lid: f32,
    },
}

/// A drawing primitive other than text and dots.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Item {
    /// A straight line.
    Line { from: Point, to: Point, pen: Pen },
    /// A quadratic Bézier curve.
    Curve {
        from: Point,
        /// The control point.
        via: Point,
        to: Point,
        pen: Pen,
    },
    /// A closed shape: filled first, then outlined.
    Shape { outline: Outline, fill: Option<ColorRole>, pen: Option<Pen> },
    /// An open line through `len` points of its layer from `start`.
    Polyline {
        /// The index of the first point.
        start: u32,
        /// The number of points.
        len: u32,
        pen: Pen,
    },
    /// Part of a circle, clockwise from twelve o'clock.
    Arc {
        /// The center.
        at: Point,
        radius: f32,
        /// The fraction of the circle, from 0 to 1.
        turn: f32,
        pen: Pen,
    },
}

/// The horizontal alignment of a text relative to its position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Anchor {
    Start,
    Middle,
    End,
}

/// A line of text.
#[derive(Clone, Debug, PartialEq)]
pub struct Text {
    /// The anchor point, on the baseline.
    pub at: Point,
    pub text: String,
    /// The font size in pixels.
    pub size: f32,
    /// The font weight: 400 or 600.
    pub weight: u16,
    /// The color role.
    pub ink: ColorRole,
    /// The opacity, from 0 to 255.
    pub alpha: u8,
    pub anchor: Anchor,
    /// Whether the text has an outline of [`ColorRole::Paper`], which keeps it legible on top of lines.
    pub halo: bool,
}

impl Text {
    /// Creates a small label that stays legible on top of lines.
    pub(in crate::scene) fn label(at: Point, text: impl Into<String>, color: ColorRole) -> Text {
        Font::CAPTION.color(color).anchor(Anchor::Middle).text(at, text.into())
    }
}

/// A layer of the display list. Its items are painted in order, followed by its texts.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Layer {
    pub items: Vec<Item>,
    /// The vertices of the polygons and polylines.
    pub points: Vec<Point>,
    pub texts: Vec<Text>,
}

impl Layer {
    /// Empties the layer, keeping its allocations.
    pub fn clear(&mut self) {
        self.items.clear();
        self.points.clear();
        self.texts.clear();
    }
    /// Takes the color out of the shapes from an index on.
    pub(crate) fn gray_from(&mut self, first: usize) {
        for item in &mut self.items[first..] {
            let Item::Shape { fill, pen, .. } = item else { continue };
            for color in fill.iter_mut().chain(pen.as_mut().map(|pen| &mut pen.ink)) {
                *color = match *color {
                    ColorRole::Paper | ColorRole::Area | ColorRole::Faint => *color,
                    ColorRole::SeriesFill(_) | ColorRole::FamilyFill(_) | ColorRole::WarnFill => ColorRole::Faint,
                    _ => ColorRole::Muted,
                };
            }
        }
    }
    pub fn line(&mut self, from: Point, to: Point, pen: Pen) {
        self.items.push(Item::Line { from, to, pen });
    }
    pub(crate) fn vertical(&mut self, x: f32, (top, bottom): (f32, f32), pen: Pen) {
        self.line(Point::new(x, top), Point::new(x, bottom), pen);
    }
    pub(in crate::scene) fn path(&mut self, path: &Path, pen: Pen) {
        let Path { from, control: via, to, is_straight: straight } = *path;
        self.items.push(if straight { Item::Line { from, to, pen } } else { Item::Curve { from, via, to, pen } });
    }
    /// Adds a path that passes behind `labels`.
    pub(in crate::scene) fn path_behind(&mut self, path: &Path, pen: Pen, labels: &[BoundingBox]) {
        if labels.is_empty() {
            return self.path(path, pen);
        }
        path.outside(labels).iter().for_each(|part| self.path(part, pen));
    }

    pub fn circle(&mut self, at: Point, radius: f32, fill: Option<ColorRole>, pen: Option<Pen>) {
        self.items.push(Item::Shape { outline: Outline::Circle { at, radius }, fill, pen });
    }
    /// Adds a rectangle whose top left corner is `at`.
    pub fn rect(&mut self, at: Point, size: (f32, f32), radius: f32, fill: Option<ColorRole>, pen: Option<Pen>) {
        let (width, height) = size;
        self.items.push(Item::Shape { outline: Outline::Rect { at, width, height, radius }, fill, pen });
    }
    /// Adds a closed polygon.
    pub fn polygon(&mut self, points: impl IntoIterator<Item = Point>, fill: Option<ColorRole>, pen: Option<Pen>) {
        let start = self.points.len() as u32;
        self.points.extend(points);
        let len = self.points.len() as u32 - start;
        self.items.push(Item::Shape { outline: Outline::Polygon { start, len }, fill, pen });
    }
    /// Adds an open line through these points.
    pub fn polyline(&mut self, points: impl IntoIterator<Item = Point>, pen: Pen) {
        let start = self.points.len() as u32;
        self.points.extend(points);
        let len = self.points.len() as u32 - start;
        self.items.extend((len > 1).then_some(Item::Polyline { start, len, pen }));
    }
    /// Returns the points of a polygon or a polyline.
    pub fn points_of(&self, start: u32, len: u32) -> &[Point] {
        self.points.get(start as usize..(start + len) as usize).unwrap_or_default()
    }
    /// Adds a diagonal cross that extends `half` pixels from `at` along each axis.
    pub fn cross(&mut self, at: Point, half: f32, pen: Pen) {
        let corner = |x: f32, y: f32| Point::new(at.x + half * x, at.y + half * y);
        self.line(corner(-1.0, -1.0), corner(1.0, 1.0), pen);
        self.line(corner(-1.0, 1.0), corner(1.0, -1.0), pen);
    }
}
