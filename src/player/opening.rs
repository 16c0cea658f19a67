//! A run is begun: another in the same window, or the same once more; and how fast it is watched.

use std::rc::Rc;

use crate::scenario::builtin;
use crate::scene::View;
use crate::timeline::Timeline;

use super::{Player, SPEED_STEPS, Tone};

impl Player {
    /// The speeds that one may choose, ascending: the usual ones, the scenario's own, and what it is.
    pub fn speeds(&self) -> Vec<f64> {
        let mut all = SPEED_STEPS.to_vec();
        for speed in [self.timeline.document().speed, self.transport.speed] {
            let place = all.partition_point(|other| *other < speed);
            if all.get(place) != Some(&speed) {
                all.insert(place, speed);
            }
        }
        all
    }

    pub(super) fn gear(&mut self, by: i32) {
        let at =
            SPEED_STEPS.iter().position(|step| *step >= self.transport.speed * 0.999).unwrap_or(SPEED_STEPS.len() - 1);
        let to = (at as i64 + i64::from(by)).clamp(0, SPEED_STEPS.len() as i64 - 1) as usize;
        self.transport.speed = SPEED_STEPS[to];
    }

    pub(super) fn open(&mut self, name: &str) {
        match builtin(name).and_then(|document| Player::new(Rc::new(document))) {
            Ok(opened) => {
                // A list that the arrow keys went through has come past others since.
                let before = if self.touched { Some(self.leave()) } else { self.left.take() };
                self.become_player(opened);
                if let Some(before) = before {
                    let told = format!("“{}” is kept as you left it.", before.history.moment.document.title);
                    self.tell_left(before, Tone::Quiet, told);
                }
            }
            Err(problem) => self.tell(Tone::Warn, problem.to_string()),
        }
    }

    /// Another run in the same window.
    pub fn become_player(&mut self, opened: Player) {
        let View { width, height, insets, theme, reduced_motion, .. } = self.view;
        let linked = std::mem::take(&mut self.linked);
        let desk = self.desk.take();
        *self = Player { desk, ..opened };
        // What was opened beside the stage stays so, unless a link says otherwise; what was hidden there is not in this run.
        if self.linked.open.is_empty() {
            self.linked.open = linked.open;
        }
        let selected = self.view.selected;
        self.view = View { width, height, insets, theme, reduced_motion, selected, ..View::default() };
        self.relayout();
    }

    pub(super) fn restart(&mut self, seed: u64) {
        let document = self.timeline.document().clone();
        match Timeline::new(document, seed, self.timeline.settings().to_vec()) {
            Ok(timeline) => self.become_run(timeline),
            Err(problem) => self.tell(Tone::Warn, problem.to_string()),
        }
    }

    /// Another run of the same scenario, at its beginning.
    pub(super) fn become_run(&mut self, timeline: Timeline) {
        self.timeline = timeline;
        self.marks.hits.clear();
        if !self.marks.breaks.is_empty() {
            self.arm_breaks();
        }
        self.begun();
    }

    pub(super) fn begun(&mut self) {
        self.view.selected = None;
        self.view.also.clear();
        (self.transport.owed, self.said.cues, self.transport.playing, self.errand.journey) = (0.0, 0, true, None);
        (self.said.broken, self.study.showing) = (0, None);
        self.forget_broken();
        self.timeline.read(self.study.step);
        self.forwards();
        self.after_change();
    }
}
