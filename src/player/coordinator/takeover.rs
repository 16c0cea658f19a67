//! Continues the live run from the poster that played until the simulator had loaded.

use crate::player::action::StateMode;
use crate::player::export::animation::{AnimationSpec, held_seconds};
use crate::scene::{DisplayList, Target};
use crate::sim::Time;
use crate::story::Pace;
use crate::views::ViewKind;

use super::Player;

/// What the reader has seen of a poster, as `static/modules/poster.js` reports it.
#[derive(Clone, Copy, Debug, PartialEq, serde::Deserialize)]
pub struct PosterState {
    /// Whether the poster is the site's, which shows the canvas or the first lesson step. Otherwise it comes from Share.
    pub is_built_in: bool,
    /// The width and height of the image, in its own pixels.
    pub size: (f32, f32),
    /// How long it has played.
    pub seconds: f64,
    /// Where the reader last clicked, in the image's pixels.
    pub click: Option<(f32, f32)>,
}

impl Player {
    /// Returns the poster that Share makes for an embed that has just been opened, and that loops or pauses at `end`.
    pub(crate) fn shared_poster_spec(&self, size: (f32, f32), end: Option<Time>) -> AnimationSpec {
        let spec = self.poster_spec(size);
        let view = match self.state_mode() {
            StateMode::Default => None,
            StateMode::Beside => Some(ViewKind::Both),
            StateMode::Only => Some(ViewKind::State),
        };
        AnimationSpec { to: end.unwrap_or(spec.to), view, ..spec }
    }

    /// Seeks to the time that a poster shows, and returns the node that the reader clicked in it.
    pub(crate) fn continue_from_poster(&mut self, poster: &PosterState, end: Option<Time>) -> Option<Target> {
        let spec =
            if poster.is_built_in { self.poster_spec(poster.size) } else { self.shared_poster_spec(poster.size, end) };
        let story = self.story_for_export(spec.from, spec.to).filter(|_| spec.view != Some(ViewKind::State));
        let pace = story.as_ref().map_or_else(|| Pace::constant(self.speed()), |story| story.pace.clone());
        // A loop has whole frames.
        let frames = pace.seconds_between(spec.from, spec.to) * f64::from(spec.rate);
        let held = story.as_ref().map_or(0.0, |story| held_seconds(story, &spec));
        let loop_seconds = libm::floor(frames + 1e-6) / f64::from(spec.rate) + held;
        if self.playing() && loop_seconds > 0.0 && poster.seconds > 0.0 {
            let at = pace.time_at(pace.seconds_at(spec.from) + poster.seconds % loop_seconds);
            // Playback must reach a result to stop at it.
            let last = story.as_ref().filter(|_| held > 0.0).map_or(at, |story| Time(story.to.0.saturating_sub(1)));
            self.narrator.passage = story.filter(|story| story.hold.is_none());
            self.seek_unclamped(at.min(last));
        }
        // The poster of a comparison has another layout, so a click in it only starts the embed. So it does
        // with code, whose replay can take too long to wait for.
        let (x, y) = poster.click.filter(|_| self.baseline.is_none() && !self.has_code())?;
        // The nodes of a link exist only once it has been replayed.
        while self.advance_seek() {}
        let mut list = DisplayList::default();
        self.image_composer(spec.view, spec.size).draw(&self.timeline, &self.playback, false, &mut list);
        list.hit_node_or_link(x, y, true).filter(|target| matches!(target, Target::Node(_)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scene::{HitArea, Point};

    const SIZE: (f32, f32) = (680.0, 425.0);

    fn after(seconds: f64) -> PosterState {
        PosterState { is_built_in: true, size: SIZE, seconds, click: None }
    }

    fn open(link: &str) -> Player {
        Player::from_link(link, true).expect("a valid link")
    }

    #[test]
    fn the_run_continues_at_the_time_that_the_looping_poster_shows() {
        for (seconds, expected_ms) in [(3.0, 3_000), (11.5, 3_500)] {
            let mut player = open("1~raft.speed~1.end");
            player.continue_from_poster(&after(seconds), None);
            assert_eq!(player.destination(), Time(expected_ms * 1_000));
            assert!(player.playing());
        }
    }

    #[test]
    fn a_shared_poster_loops_at_the_end_of_its_embed() {
        let mut player = open("1~raft.kill~server-1~11s.at~10s.play.speed~0_5.end");
        player.continue_from_poster(&PosterState { is_built_in: false, ..after(7.0) }, Some(Time(12_500_000)));
        assert_eq!(player.destination(), Time(11_000_000));
    }

    #[test]
    fn the_time_bar_of_an_embed_shows_its_clip_and_the_cursor() {
        let mut player = open("1~raft.at~10s.end");
        player.set_clip(Some(Time(9_000_000)..Time(12_000_000)));
        player.replace_with(open("1~raft.at~9s.end"));
        assert_eq!(player.time_bar(), Time(9_000_000)..Time(12_000_000));
        player.replace_with(open("1~raft.at~13s.end"));
        assert_eq!(player.time_bar(), Time(9_000_000)..Time(13_000_000));
    }

    #[test]
    fn a_paused_run_stays_where_it_is() {
        let mut player = open("1~raft.at~10s.end");
        player.continue_from_poster(&after(3.0), None);
        assert_eq!(player.destination(), Time(10_000_000));
    }

    #[test]
    fn a_click_reaches_the_node_that_the_poster_showed_there() {
        for is_guided in [false, true] {
            let opened = || {
                let mut player = open("1.chat");
                player.offer_lesson(!is_guided);
                player
            };
            let player = opened();
            let mut animation = player.animation(player.poster_spec(SIZE)).expect("a valid interval");
            let hits =
                std::iter::repeat_with(|| Some(animation.draw(96)?.hits.clone())).flatten().next().expect("hits");
            let nodes = hits.iter().filter_map(|hit| match hit.area {
                HitArea::Disc { at, .. } => Some((hit.target, at)),
                HitArea::Path { .. } => None,
            });
            assert!(nodes.clone().count() > 2);
            for (target, Point { x, y }) in nodes {
                let poster = PosterState { click: Some((x, y)), ..after(2.0) };
                assert_eq!(opened().continue_from_poster(&poster, None), Some(target));
            }
        }
    }
}
