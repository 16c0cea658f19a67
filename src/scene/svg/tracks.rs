//! Follows each message from frame to frame, so that an animated SVG can move it smoothly.

use std::ops::Range;

use crate::scene::output::display_list::Dot;
use crate::scene::output::geometry::Point;
use crate::sim::{RecordId, SortedMap};

use super::sequence::Sequence;

/// How far a moving dot may be from where a frame draws it, in pixels.
const TOLERANCE: f32 = 0.75;

/// A message in consecutive frames.
pub struct Track {
    first_frame: u32,
    samples: Vec<Dot>,
    /// Its labels, relative to its center.
    pub labels: Sequence,
}

impl Track {
    pub fn frames(&self) -> Range<u32> {
        self.first_frame..self.first_frame + self.samples.len() as u32
    }

    /// Returns whether it is the track of a label, which has no dot.
    pub fn is_label(&self) -> bool {
        self.samples[0].radius == 0.0
    }

    /// Returns the dot as it looks halfway.
    pub fn appearance(&self) -> Dot {
        self.samples[self.samples.len() / 2]
    }

    /// Returns the frames, counted from the first, and the positions between which the dot moves evenly.
    pub fn keyframes(&self) -> Vec<(u32, Point)> {
        let at = |index: usize| Point::new(self.samples[index].x, self.samples[index].y);
        let is_even = |from: usize, to: usize| {
            let expected = |index: usize| at(from).mix(at(to), (index - from) as f32 / (to - from) as f32);
            (from + 1..to).all(|index| expected(index).distance(at(index)) <= TOLERANCE)
        };
        let last = self.samples.len() - 1;
        let next = |from: &usize| (from + 1..=last).take_while(|to| is_even(*from, *to)).last();
        std::iter::successors(Some(0), next).map(|index| (index as u32, at(index))).collect()
    }
}

#[derive(Default)]
pub struct Tracks {
    pub all: Vec<Track>,
    /// The index of each message's latest track.
    latest: SortedMap<RecordId, usize>,
}

impl Tracks {
    /// Records a dot of a frame, and returns its track. A dot that was missing or changed its form starts a new one.
    pub fn add(&mut self, frame: u32, dot: &Dot) -> &mut Track {
        let continues = |index: &usize| {
            let track = &self.all[*index];
            track.frames().end == frame && track.samples[0].hollow == dot.hollow && track.samples[0].ink == dot.ink
        };
        let index = self.latest.get(&dot.record).copied().filter(continues).unwrap_or_else(|| {
            self.all.push(Track { first_frame: frame, samples: Vec::new(), labels: Sequence::default() });
            self.latest.insert(dot.record, self.all.len() - 1);
            self.all.len() - 1
        });
        self.all[index].samples.push(*dot);
        &mut self.all[index]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scene::ColorRole;

    fn follow(samples: &[(u32, f32)]) -> Vec<Vec<(u32, f32)>> {
        let mut tracks = Tracks::default();
        for (frame, x) in samples.iter().copied() {
            tracks.add(frame, &Dot::plain(Point::new(x, 0.0), 5.0, ColorRole::Text, RecordId(1)));
        }
        let keyframes = |track: &Track| track.keyframes().iter().map(|(frame, at)| (*frame, at.x)).collect();
        tracks.all.iter().map(keyframes).collect()
    }

    #[test]
    fn a_keyframe_is_kept_only_where_the_velocity_changes() {
        let held = [(3, 0.0), (4, 10.0), (5, 20.0), (6, 20.0), (7, 20.0)];
        assert_eq!(follow(&held), [[(0, 0.0), (2, 20.0), (4, 20.0)]]);
    }

    #[test]
    fn a_message_that_reappears_does_not_move_through_the_gap() {
        assert_eq!(follow(&[(0, 0.0), (2, 20.0)]), [[(0, 0.0)], [(0, 20.0)]]);
    }
}
