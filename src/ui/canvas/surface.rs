//! The canvas of a linked view, such as the space-time diagram.

use web_sys::HtmlCanvasElement;

use crate::player::Player;
use crate::scene::DisplayList;
use crate::ui::browser::dom;
use crate::ui::i18n::Language;
use crate::views::ViewKind;

use super::painter::Painter;

pub struct Surface {
    pub kind: ViewKind,
    pub list: DisplayList,
    canvas: HtmlCanvasElement,
    painter: Painter,
    /// The CSS size and pixel ratio that the painter was last given.
    size: (f32, f32, f64),
}

impl Surface {
    pub fn new(kind: ViewKind, canvas: HtmlCanvasElement) -> Option<Self> {
        let painter = Painter::new(&canvas)?;
        Some(Self { kind, list: DisplayList::default(), canvas, painter, size: (0.0, 0.0, 0.0) })
    }

    pub fn is_on(&self, canvas: &HtmlCanvasElement) -> bool {
        self.canvas == *canvas
    }

    /// Draws the view. Returns whether its hit areas changed.
    pub fn draw(&mut self, player: &mut Player, language: Language) -> bool {
        let (width, height) = (self.canvas.client_width() as f32, self.canvas.client_height() as f32);
        if width <= 0.0 || height <= 0.0 {
            return false;
        }
        // Rounding keeps a fractional layout width from being mistaken for scaling.
        let ratio = dom::pixel_ratio() * (dom::css_scale(&self.canvas) * 10.0).round() / 10.0;
        if self.size != (width, height, ratio) {
            self.size = (width, height, ratio);
            self.painter.resize(width, height, ratio);
        }
        let previous_hits = std::mem::take(&mut self.list.hits);
        player.draw_view(self.kind, (width, height), &mut self.list);
        self.painter.paint(&self.list, player.view().theme, language);
        previous_hits != self.list.hits
    }
}
