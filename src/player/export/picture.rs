//! Composes an exported image or animation frame: a view, with the clock and a caption below it.

use crate::player::parts::{LinkedViews, Playback, Viewport};
use crate::player::queries::state;
use crate::scene::{Anchor, DisplayList, Ink, Layer, Pen, Point, Target, Text, View, shorten, text_width};
use crate::sim::clock;
use crate::timeline::Timeline;
use crate::views::{self, Kind, Rect};

/// The height of the line with the clock and the caption, in pixels.
const FOOTER: f32 = 28.0;
/// The canvas's share of an image that also shows the state view.
const CANVAS_SHARE: f32 = 0.52;

/// Draws on copies of the player's views, so that the views on screen keep their sizes.
pub struct Picture {
    /// `None` for the main canvas.
    subject: Option<Kind>,
    size: (f32, f32),
    caption: String,
    viewport: Viewport,
    views: LinkedViews,
    /// Chooses what the views focus on. The canvas draws no ring around it.
    selected: Option<Target>,
}

impl Picture {
    pub fn new(
        subject: Option<Kind>,
        size: (f32, f32),
        caption: &str,
        viewport: &Viewport,
        views: &LinkedViews,
    ) -> Self {
        let (canvas, _) = split(subject, size);
        Picture {
            subject,
            size,
            caption: caption.to_owned(),
            viewport: viewport.for_export((canvas.width, canvas.height)),
            views: views.clone(),
            selected: viewport.view().selected,
        }
    }

    /// Returns the size and theme to paint the picture with.
    pub fn view(&self) -> View {
        View { width: self.size.0, height: self.size.1, ..self.viewport.view().clone() }
    }

    pub fn follow_cursor(&mut self) {
        self.views.follow_cursor();
    }

    /// Draws the run at its cursor. In a `still` picture, messages show their direction.
    pub fn draw(&mut self, timeline: &Timeline, playback: &Playback, still: bool, list: &mut DisplayList) {
        let (main, side) = split(self.subject, self.size);
        self.viewport.sync(&timeline.run().world);
        match self.subject {
            None | Some(Kind::Both) => self.viewport.draw(timeline, playback.speed(), still, list),
            Some(Kind::State) => list.clear(),
            Some(kind) => {
                let canvas = View { selected: self.selected, ..self.viewport.view().clone() };
                self.views.draw(kind, (main.width, main.height), timeline, playback, &canvas, list);
            }
        }
        if let Some(area) = side {
            cover(&mut list.over, area);
            views::state(&state::panels(timeline, self.selected), area, None, &mut list.over, &mut Vec::new());
        }
        self.footer(timeline, &mut list.over);
    }

    fn footer(&self, timeline: &Timeline, layer: &mut Layer) {
        let (width, height) = self.size;
        cover(layer, Rect { x: 0.0, y: height - FOOTER, width, height: FOOTER });
        let time = format!("t = {} s", clock(timeline.now()));
        let caption = shorten(&self.caption, 13.0, width - text_width(&time, 13.0) - 36.0);
        for (x, text, ink, anchor) in
            [(12.0, caption, Ink::Text, Anchor::Start), (width - 12.0, time, Ink::Muted, Anchor::End)]
        {
            let at = Point::new(x, height - 9.5);
            let text = Text { at, text, size: 13.0, weight: 400, ink, alpha: 255, anchor, halo: false };
            layer.texts.extend(Some(text).filter(|text| !text.text.is_empty()));
        }
    }
}

/// Returns the areas of the main view and of the state view, if the subject includes it.
fn split(subject: Option<Kind>, (width, height): (f32, f32)) -> (Rect, Option<Rect>) {
    let whole = Rect::of_size((width, height - FOOTER));
    match subject {
        Some(Kind::State) => (whole, Some(whole)),
        Some(Kind::Both) if width >= height => {
            let x = (width * CANVAS_SHARE).round();
            (whole.between(0.0, x), Some(whole.between(x, width)))
        }
        Some(Kind::Both) => {
            let y = (whole.height * CANVAS_SHARE).round();
            (Rect { height: y, ..whole }, Some(Rect { y, height: whole.height - y, ..whole }))
        }
        _ => (whole, None),
    }
}

/// Hides what the canvas has drawn beyond its own area.
fn cover(layer: &mut Layer, area: Rect) {
    layer.rect(
        Point::new(area.x, area.y),
        (area.width, area.height),
        0.0,
        Some(Ink::Paper),
        Some(Pen::new(Ink::Faint, 1.0)),
    );
}
