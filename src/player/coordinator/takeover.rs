//! Continues the live run from the poster that played until the simulator had loaded.

use crate::player::action::StateMode;
use crate::player::export::animation::{AnimationSpec, held_seconds};
use crate::scene::{DisplayList, Hit, HitArea, Point, Target};
use crate::sim::{NodeId, Time};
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
    /// The image's left and top in the page, and its magnification, if it is in the simulator's own page.
    pub frame: Option<(f32, f32, f32)>,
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
        if self.baseline.is_some() || self.has_code() || poster.click.is_none() && poster.frame.is_none() {
            return None;
        }
        // The nodes of a link exist only once it has been replayed.
        while self.advance_seek() {}
        let mut list = DisplayList::default();
        self.image_composer(spec.view, spec.size).draw(&self.timeline, &self.state.playback, false, &mut list);
        if let Some((left, top, scale)) = poster.frame {
            let in_page = |(id, at): (NodeId, Point)| (id, Point::new(left, top).offset(at.x, at.y, scale));
            self.viewport.remember_poster(node_centers(&list).into_iter().map(in_page).collect());
        }
        let (x, y) = poster.click?;
        list.hit_node_or_link(x, y, true).filter(|target| matches!(target, Target::Node(_)))
    }

    /// Reports where the canvas starts in the page, and its magnification, once it has its size.
    pub(crate) fn locate_canvas(&mut self, origin: Point, scale: f32) {
        self.viewport.locate_canvas(origin, scale);
    }
}

fn node_centers(list: &DisplayList) -> Vec<(NodeId, Point)> {
    // A card has a grid of discs, from one corner to the opposite one.
    let center = |hits: &[Hit]| match (hits[0].target, &hits[0].area, &hits[hits.len() - 1].area) {
        (Target::Node(id), HitArea::Disc { at: first, .. }, HitArea::Disc { at: last, .. }) => {
            Some((id, first.mix(*last, 0.5)))
        }
        _ => None,
    };
    list.hits.chunk_by(|a, b| a.target == b.target).filter_map(center).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::player::Action;

    const SIZE: (f32, f32) = (680.0, 425.0);

    fn after(seconds: f64) -> PosterState {
        PosterState { is_built_in: true, size: SIZE, seconds, click: None, frame: None }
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
    fn the_nodes_stay_where_the_poster_showed_them_until_the_canvas_is_resized() {
        let mut player = open("1.two-phase-commit");
        player.offer_lesson(false);
        assert_eq!(player.poster_spec(SIZE).view, None);
        let mut image = DisplayList::default();
        player.image_composer(None, SIZE).draw(&player.timeline, &player.state.playback, false, &mut image);
        player.continue_from_poster(&PosterState { frame: Some((330.0, 60.0, 1.1)), ..after(0.0) }, None);
        player.dispatch(Action::Resize(800.0, 470.0));
        player.locate_canvas(Point::new(300.0, 50.0), 1.0);
        let distance = |player: &Player| {
            let distances = node_centers(&image).into_iter().filter_map(|(id, at)| {
                Some(player.viewport.screen_position(id)?.distance(Point::new(30.0, 10.0).offset(at.x, at.y, 1.1)))
            });
            distances.reduce(f32::max).expect("nodes")
        };
        assert!(distance(&player) < 1.0, "{}", distance(&player));
        player.dispatch(Action::Resize(1000.0, 600.0));
        assert!(distance(&player) > 20.0);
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
            let nodes =
                std::iter::repeat_with(|| animation.draw(96).map(node_centers)).flatten().next().expect("a frame");
            assert!(nodes.len() > 2);
            for (id, Point { x, y }) in nodes {
                let poster = PosterState { click: Some((x, y)), ..after(2.0) };
                assert_eq!(opened().continue_from_poster(&poster, None), Some(Target::Node(id)));
            }
        }
    }
}
