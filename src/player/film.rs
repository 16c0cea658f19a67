//! A film: a stretch of a run as pictures, each an instant of it. The same stretch comes to the same pictures, however long
//! it takes to make them.

use std::ops::RangeInclusive;

use crate::scene::{DisplayList, Insets, Target, View};
use crate::sim::{Time, clock};
use crate::timeline::{Cursor, Moment, Timeline};
use crate::views::Kind;

use super::Player;
use super::travel::STEPS_AT_ONCE;

/// How many pictures a film may have.
pub const MAX_FRAMES: u32 = 3_000;
/// How many a second: a GIF counts in hundredths, and browsers show what is faster than this slowly.
pub const RATES: RangeInclusive<u32> = 1..=50;

/// Which stretch is filmed, and how.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Shot {
    /// Its first instant.
    pub from: Time,
    /// Its last.
    pub to: Time,
    /// Pictures a second of the film; simulated time goes as fast as the player has it.
    pub rate: u32,
    /// A view; the stage when silent.
    pub view: Option<Kind>,
    /// How large, in CSS pixels.
    pub size: (f32, f32),
}

/// A stretch of a run, picture by picture. It has a run of its own: whoever it was made from goes on.
pub struct Film {
    player: Player,
    shot: Shot,
    frames: u32,
    /// Simulated microseconds from one picture to the next.
    pitch: f64,
    selected: Option<Target>,
    list: DisplayList,
    /// The picture that the run is on its way to.
    sought: Option<u32>,
}

impl Player {
    /// A film of this run as it is looked at here: arranged, selected and, where the size is the same, seen from the same
    /// place.
    ///
    /// # Errors
    /// A sentence, for a stretch without length or with more than [`MAX_FRAMES`] pictures.
    pub fn film(&self, shot: Shot) -> Result<Film, String> {
        if shot.to <= shot.from {
            return Err(format!("A film has to end after it begins, at {} s.", clock(shot.from)));
        }
        let pitch = self.transport.speed * 1e6 / f64::from(shot.rate.max(1));
        // A stretch of whole pictures ends with one, however their length was rounded.
        let frames = (shot.to.since(shot.from).0 as f64 / pitch + 1e-6) as u64 + 1;
        let Some(frames) = u32::try_from(frames).ok().filter(|frames| *frames <= MAX_FRAMES) else {
            return Err(format!(
                "That would be {frames} pictures, and {MAX_FRAMES} are the limit: film a shorter stretch, or let the run go \
                 faster."
            ));
        };
        let moment = Moment { acts: self.timeline.acts().to_vec(), ..self.timeline.moment() };
        let timeline = Timeline::with_acts(moment.document.clone(), &moment).map_err(|problem| problem.to_string())?;
        let mut player = Player::with(timeline);
        (player.transport.speed, player.stage.plan, player.linked) =
            (self.transport.speed, self.stage.plan.clone(), self.linked.clone());
        let (width, height) = shot.size;
        let View { camera, theme, .. } = self.view;
        player.view = View { width, height, camera, theme, ..View::default() };
        let same = (self.view.width, self.view.height) == shot.size;
        player.stage.fitted = self.stage.fitted || !same || shot.view.is_some();
        player.view.insets = if same { self.view.insets } else { Insets::default() };
        player.relayout();
        let selected = self.view.selected;
        Ok(Film { player, shot, frames, pitch, selected, list: DisplayList::default(), sought: None })
    }
}

impl Film {
    /// How many pictures it has.
    pub fn frames(&self) -> u32 {
        self.frames
    }

    /// What it was made of.
    pub fn shot(&self) -> &Shot {
        &self.shot
    }

    /// Pictures by which one can tell what all of them are like: the first, and pairs of neighbours from all over it.
    pub fn samples(&self) -> Vec<u32> {
        let pairs = (1..8).step_by(2).map(|eighth| self.frames * eighth / 8).filter(|first| *first > 0);
        let pairs = pairs.filter(|first| first + 1 < self.frames).flat_map(|first| [first, first + 1]);
        std::iter::once(0).chain(pairs).collect()
    }

    /// Draws a picture. `None` while the run is on its way there, which takes another call: so nobody waits long for one.
    pub fn draw(&mut self, frame: u32) -> Option<&DisplayList> {
        let at = Time(self.shot.from.0 + (f64::from(frame) * self.pitch) as u64);
        let cursor = Cursor { at, steps: None };
        if self.sought != Some(frame) {
            self.sought = Some(frame);
            self.player.timeline.seek_towards(cursor);
        }
        if !self.player.timeline.go_on(cursor, STEPS_AT_ONCE) {
            return None;
        }
        self.sought = None;
        // Who is not there yet, or no more, is not selected then; and whatever was said, nothing stops.
        (self.player.view.selected, self.player.transport.playing) = (self.selected, true);
        self.player.after_change();
        self.player.transport.playing = true;
        match self.shot.view {
            Some(kind) => self.player.draw_view(kind, self.shot.size, &mut self.list),
            None => self.player.draw(&mut self.list),
        }
        Some(&self.list)
    }
}
