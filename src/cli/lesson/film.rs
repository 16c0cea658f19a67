//! Plays a step on a virtual 60 Hz clock, as the app does, and measures how long each label stays on the screen.

use crate::player::{Action, GuideAction, PanelPlace, Player, StepPhase, guide};
use crate::scene::{DisplayList, Insets, Point, reading_seconds};
use crate::sim::RecordId;
use crate::views::ViewKind;

pub const FRAME_RATE: u32 = 60;
/// A result that takes longer than this never comes, in seconds.
pub const MAX_SECONDS: u32 = 300;
/// A label that moves farther in one frame has jumped, in pixels.
const MAX_MOVE: f32 = 24.0;
/// The app leaves this much room above the nodes for the step's button, on a canvas at least this high.
const TOP_MARGIN: (f32, f32) = (24.0, 400.0);
const PHONE_WIDTH: f32 = 480.0;
/// A phone shows one panel at a time, below a row of buttons of this height.
const TABS_HEIGHT: f32 = 28.0;

/// One appearance of a message's label or of a caption.
pub struct Sighting {
    pub text: String,
    pub seconds: f64,
    pub has_jumped: bool,
    /// The message, or `None` for a caption.
    record: Option<RecordId>,
    at: Point,
    is_open: bool,
}

impl Sighting {
    pub fn is_readable(&self) -> bool {
        // A frame either way is rounding.
        self.seconds + 2.0 / f64::from(FRAME_RATE) >= reading_seconds(&self.text) && !self.has_jumped
    }

    pub fn is_caption(&self) -> bool {
        self.record.is_none()
    }
}

/// A step's screen, without its text.
pub struct Film {
    pub player: Player,
    pub canvas: DisplayList,
    pub sightings: Vec<Sighting>,
    size: (f32, f32),
    canvas_size: (f32, f32),
}

impl Film {
    /// `size` is that of the canvas and the panels together.
    pub fn new(mut player: Player, size: (f32, f32)) -> Film {
        let has_view = player.screen().is_some_and(|screen| screen.view.is_some());
        let place = player.panel_place().unwrap_or(PanelPlace::Beside);
        let is_narrow = size.0 < PHONE_WIDTH;
        let rest = 1.0 - place.share(is_narrow);
        let beside_panels = if place.is_below(is_narrow) { (size.0, size.1 * rest) } else { (size.0 * rest, size.1) };
        if is_narrow {
            player.dispatch(Action::Guide(GuideAction::OnlyPanel(Some(0))));
        }
        // A panel leaves the side once there is room for its cards.
        let mut canvas_size = size;
        for candidate in [size, beside_panels] {
            canvas_size = (candidate.0.round(), candidate.1.round());
            let top = if canvas_size.1 < TOP_MARGIN.1 { 4.0 } else { TOP_MARGIN.0 };
            player.dispatch(Action::Inset(Insets { top, ..Insets::default() }));
            player.dispatch(Action::Resize(canvas_size.0, canvas_size.1));
            if !has_view && player.state_view().is_empty() {
                break;
            }
        }
        Film { player, canvas: DisplayList::default(), sightings: Vec::new(), size, canvas_size }
    }

    /// Plays up to the moment of the action, if the step leads to one. Returns the seconds that it took.
    pub fn lead_in(&mut self) -> f64 {
        self.play_while(|player| guide(player).is_some_and(|model| model.is_leading_in), &mut |_, _| {})
    }

    /// Does what the step asks, and plays until its result. Returns the seconds that it took.
    pub fn demonstrate(&mut self, on_frame: &mut dyn FnMut(&mut Film, u32)) -> f64 {
        self.player.dispatch(Action::ShowTask(0));
        self.sightings.clear();
        let seconds =
            self.play_while(|player| matches!(player.step_phase(), StepPhase::Running | StepPhase::Asking), on_frame);
        // What is on the screen at the result stays there.
        self.sightings.retain(|sighting| !sighting.is_open || !sighting.is_caption());
        while self.player.frame(0.0) && !self.player.playing() {}
        self.player.draw(&mut self.canvas);
        seconds
    }

    pub fn play_while(&mut self, condition: impl Fn(&Player) -> bool, on_frame: &mut dyn FnMut(&mut Film, u32)) -> f64 {
        let mut frame = 0;
        while condition(&self.player) && frame < MAX_SECONDS * FRAME_RATE {
            self.player.draw(&mut self.canvas);
            self.observe();
            on_frame(self, frame);
            self.player.frame(1.0 / f64::from(FRAME_RATE));
            frame += 1;
        }
        f64::from(frame) / f64::from(FRAME_RATE)
    }

    fn observe(&mut self) {
        let tags = self.canvas.tags.iter().map(|tag| (Some(tag.record), &tag.text, tag.at));
        let captions = self.canvas.captions.iter().map(|caption| (None, caption, Point::default()));
        let shown: Vec<_> = tags.chain(captions).collect();
        let is_same = |sighting: &Sighting, record, text: &String| {
            sighting.is_open && sighting.record == record && sighting.text == *text
        };
        for sighting in &mut self.sightings {
            sighting.is_open = shown.iter().any(|(record, text, _)| is_same(sighting, *record, text));
        }
        for (record, text, at) in shown {
            let index =
                self.sightings.iter().position(|sighting| is_same(sighting, record, text)).unwrap_or_else(|| {
                    self.sightings.push(Sighting {
                        text: text.clone(),
                        seconds: 0.0,
                        has_jumped: false,
                        record,
                        at,
                        is_open: true,
                    });
                    self.sightings.len() - 1
                });
            let sighting = &mut self.sightings[index];
            sighting.seconds += 1.0 / f64::from(FRAME_RATE);
            sighting.has_jumped |= sighting.at.distance(at) > MAX_MOVE;
            sighting.at = at;
        }
    }

    /// Returns the latest frame of the canvas, with the step's panels or view beside it.
    pub fn picture(&mut self) -> DisplayList {
        let mut picture = self.canvas.clone();
        if self.canvas_size == self.size {
            return picture;
        }
        let is_below = self.canvas_size.0 == self.size.0;
        let mut origin =
            if is_below { Point::new(0.0, self.canvas_size.1) } else { Point::new(self.canvas_size.0, 0.0) };
        let name = self.player.screen().and_then(|screen| screen.view.clone());
        let view = ViewKind::ALL.iter().find(|(.., known)| name.as_deref() == Some(known)).map(|(kind, ..)| *kind);
        let mut kinds: Vec<ViewKind> =
            (!self.player.state_view().is_empty()).then_some(ViewKind::State).into_iter().chain(view).collect();
        let mut room = (self.size.0 - origin.x, self.size.1 - origin.y);
        if self.size.0 < PHONE_WIDTH && self.player.panel_titles().len() + usize::from(view.is_some()) > 1 {
            kinds.truncate(1);
            room.1 -= TABS_HEIGHT;
            origin.y += TABS_HEIGHT;
        }
        let count = kinds.len().max(1) as f32;
        let size = if is_below { (room.0 / count, room.1) } else { (room.0, room.1 / count) };
        let (dx, dy) = if is_below { (size.0, 0.0) } else { (0.0, size.1) };
        for (index, kind) in kinds.into_iter().enumerate() {
            let mut list = DisplayList::default();
            self.player.draw_view(kind, size, &mut list);
            picture.append(&list, origin.offset(dx, dy, index as f32), 1);
        }
        picture
    }
}
