//! Composes an exported image or animation frame: a view, with the clock and a caption below it.

use crate::model::World;
use crate::model::state::Panel;
use crate::player::parts::{LinkedViews, Playback, Viewport};
use crate::player::queries::narration::Shot;
use crate::player::queries::state_view;
use crate::player::queries::step_panels::{PanelPlace, StepPanels};
use crate::scene::{Anchor, ColorRole, DisplayList, Font, Layer, Pen, Point, Target, View};
use crate::sim::{NodeId, format_time};
use crate::story::{Pace, Story};
use crate::timeline::Timeline;
use crate::views::{self, Rect, ViewKind};

/// The height of the line with the clock and the caption, in pixels.
const FOOTER_HEIGHT: f32 = 28.0;
/// Two lines of this size fit into the footer.
const SMALL_FOOTER_FONT: f32 = 11.0;
/// The canvas's share of the width of an image that also shows the state view. It keeps tiers running left to right.
const CANVAS_WIDTH_SHARE: f32 = 0.62;
/// The canvas's share of the height of such an image in portrait.
const CANVAS_HEIGHT_SHARE: f32 = 0.52;
/// A narrower image has a step's panels below its canvas.
const NARROW_WIDTH: f32 = 480.0;
/// The width of an image of the whole canvas, and the range of its height, in pixels.
const CANVAS_IMAGE_WIDTH: f32 = 960.0;
const CANVAS_IMAGE_HEIGHTS: (f32, f32) = (240.0, 600.0);

/// Returns what an image shows unless the user chooses: the canvas, with the state view if that has a panel.
pub fn default_subject(timeline: &Timeline) -> Option<ViewKind> {
    (!state_view::panels(timeline, None).is_empty()).then_some(ViewKind::Both)
}

/// Returns the size of an image of the canvas alone. It is in landscape and as high as the layout needs, whatever the
/// window's shape, unless the user has framed or arranged the nodes for that shape.
pub fn canvas_image_size(viewport: &Viewport, world: &World) -> (f32, f32) {
    if viewport.framing(world).is_some() || viewport.manual_positions().next().is_some() {
        return (viewport.view().width, viewport.view().height + FOOTER_HEIGHT);
    }
    let (min, max) = CANVAS_IMAGE_HEIGHTS;
    let mut landscape = viewport.for_export((CANVAS_IMAGE_WIDTH, max - FOOTER_HEIGHT));
    landscape.sync(world);
    let height = (landscape.preferred_height() + FOOTER_HEIGHT).clamp(min, max);
    // Video encoders require even dimensions.
    (CANVAS_IMAGE_WIDTH, (height / 2.0).ceil() * 2.0)
}

/// Draws on copies of the player's views, so that the views on screen keep their sizes.
pub struct ImageComposer {
    /// `None` for the main canvas.
    subject: Option<ViewKind>,
    size: (f32, f32),
    caption: String,
    /// Whether the clock omits the digits that would only flicker in an animation.
    pub shows_tenths: bool,
    viewport: Viewport,
    views: LinkedViews,
    /// Chooses what the views focus on. The canvas draws no ring around it.
    selected: Option<Target>,
    /// Where a guided screen has its panels, and the templates of its hidden groups. `None` shows every panel.
    guided: Option<(PanelPlace, Vec<u32>)>,
    /// The canvas, if it is not at the image's origin. Its labels keep their state from frame to frame.
    canvas: DisplayList,
}

impl ImageComposer {
    pub fn new(
        subject: Option<ViewKind>,
        size: (f32, f32),
        caption: &str,
        (viewport, views): (&Viewport, &LinkedViews),
        guided: Option<(PanelPlace, Vec<u32>)>,
    ) -> Self {
        let (canvas, _) = split_areas(subject, size, guided.as_ref().map(|(place, _)| *place));
        ImageComposer {
            subject,
            size,
            caption: caption.to_owned(),
            shows_tenths: false,
            viewport: viewport.for_export((canvas.width, canvas.height)),
            views: views.clone(),
            selected: viewport.view().selected,
            guided,
            canvas: DisplayList::default(),
        }
    }

    /// Keeps the places of these nodes if they are removed.
    pub fn feature(&mut self, nodes: Vec<NodeId>) {
        self.viewport.set_featured(nodes);
    }

    /// Sets the caption unless there is one.
    pub fn set_default_caption(&mut self, caption: &str) {
        if self.caption.is_empty() {
            caption.clone_into(&mut self.caption);
        }
    }

    pub fn caption(&self) -> &str {
        &self.caption
    }

    /// Returns the size and theme to paint the image with.
    pub fn view(&self) -> View {
        View { width: self.size.0, height: self.size.1, ..self.viewport.view().clone() }
    }

    pub fn follow_cursor(&mut self) {
        self.views.follow_cursor();
    }

    /// Draws the run at its cursor. In a still image, messages show their direction.
    pub fn draw(&mut self, timeline: &Timeline, playback: &Playback, is_still: bool, list: &mut DisplayList) {
        let pace = Pace::constant(playback.speed());
        self.draw_shot(timeline, None, playback, &Shot::plain(&pace, timeline, is_still), list);
    }

    /// The canvas shows `held` if there is one. Plots still reach up to the cursor of `latest`.
    pub fn draw_shot(
        &mut self,
        latest: &Timeline,
        held: Option<&Timeline>,
        playback: &Playback,
        shot: &Shot,
        list: &mut DisplayList,
    ) {
        let (main, side) = split_areas(self.subject, self.size, self.guided.as_ref().map(|(place, _)| *place));
        let timeline = held.unwrap_or(latest);
        self.viewport.sync_cards(timeline);
        self.viewport.sync(&timeline.run().world);
        match self.subject {
            None | Some(ViewKind::Both) if main.x > 0.0 => {
                self.viewport.draw_shot(timeline, shot, &mut self.canvas);
                list.copy_moved(&self.canvas, Point::new(main.x, main.y));
            }
            None | Some(ViewKind::Both) => self.viewport.draw_shot(timeline, shot, list),
            Some(ViewKind::State) => list.clear(),
            Some(kind) => {
                let canvas = View { selected: self.selected, ..self.viewport.view().clone() };
                self.views.draw(kind, (main.width, main.height), timeline, playback, &canvas, list);
            }
        }
        if let Some(area) = side {
            clear_area(&mut list.over, area);
            views::state(&self.panels(latest, held, held.and(shot.story)), area, None, &mut list.over, &mut Vec::new());
        }
        self.draw_footer(timeline, &mut list.over);
    }

    /// Returns the state view's panels.
    fn panels(&self, timeline: &Timeline, shown: Option<&Timeline>, story: Option<&Story>) -> Vec<Panel> {
        let Some((_, hidden)) = &self.guided else {
            let mut panels = state_view::panels(timeline, self.selected);
            if self.subject != Some(ViewKind::State) {
                self.viewport.drop_shown(&mut panels);
            }
            return panels;
        };
        let has_cards = self.viewport.has_cards() && self.subject != Some(ViewKind::State);
        StepPanels { timeline, shown, story, selected: self.selected, hidden, has_cards }.build()
    }

    pub fn draw_footer(&self, timeline: &Timeline, layer: &mut Layer) {
        let (width, height) = self.size;
        clear_area(layer, Rect { x: 0.0, y: height - FOOTER_HEIGHT, width, height: FOOTER_HEIGHT });
        let exact = format_time(timeline.now());
        let time = format!("t = {} s", if self.shows_tenths { &exact[..exact.len() - 2] } else { &exact });
        let clock_font = Font::NOTE.size(if width < NARROW_WIDTH { SMALL_FOOTER_FONT } else { 13.0 });
        let room = width - clock_font.width(&time) - 36.0;
        let font =
            Font::PLAIN.size(if clock_font.width(&self.caption) > room { SMALL_FOOTER_FONT } else { clock_font.size });
        match &font.wrap(&self.caption, room)[..] {
            [] => {}
            [only] => font.write(layer, 12.0, height - 9.5, only),
            [first, rest @ ..] => {
                font.write(layer, 12.0, height - 16.0, first);
                font.write(layer, 12.0, height - 4.0, &font.shorten(&rest.join(" "), room));
            }
        }
        clock_font.anchor(Anchor::End).write(layer, width - 12.0, height - 9.5, &time);
    }
}

/// Returns the areas of the main view and of the state view, if the subject includes it.
pub(super) fn split_areas(
    subject: Option<ViewKind>,
    (width, height): (f32, f32),
    place: Option<PanelPlace>,
) -> (Rect, Option<Rect>) {
    let area = Rect::from_size((width, height - FOOTER_HEIGHT));
    let is_narrow = width < height || place.is_some() && width < NARROW_WIDTH;
    let is_wide = !place.map_or(is_narrow, |place| place.is_below(is_narrow));
    let default = if is_wide { CANVAS_WIDTH_SHARE } else { CANVAS_HEIGHT_SHARE };
    let canvas_share = place.map_or(default, |place| 1.0 - place.share(is_narrow));
    match subject {
        Some(ViewKind::State) => (area, Some(area)),
        Some(ViewKind::Both) if is_wide && place == Some(PanelPlace::Center) => {
            let x = (width * (1.0 - canvas_share)).round();
            (area.slice_x(x, width), Some(area.slice_x(0.0, x)))
        }
        Some(ViewKind::Both) if is_wide => {
            let x = (width * canvas_share).round();
            (area.slice_x(0.0, x), Some(area.slice_x(x, width)))
        }
        Some(ViewKind::Both) => {
            let y = (area.height * canvas_share).round();
            (Rect { height: y, ..area }, Some(Rect { y, height: area.height - y, ..area }))
        }
        _ => (area, None),
    }
}

/// Hides what the canvas has drawn beyond its own area.
fn clear_area(layer: &mut Layer, area: Rect) {
    layer.rect(
        Point::new(area.x, area.y),
        (area.width, area.height),
        0.0,
        Some(ColorRole::Paper),
        Some(Pen::new(ColorRole::Faint, 1.0)),
    );
}
