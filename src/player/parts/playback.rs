//! Play, pause, speed and direction.

use crate::sim::{Micros, Time};
use crate::timeline::Timeline;

use super::pacer::Pacer;

/// The minimum and maximum speed, in simulated seconds per second.
pub const SPEED_RANGE: (f64, f64) = (0.001, 100.0);
/// The speeds that the faster and slower controls step through.
pub const SPEED_STEPS: &[f64] = &[0.001, 0.003, 0.01, 0.03, 0.1, 0.25, 0.5, 1.0, 2.0, 5.0, 10.0, 30.0, 100.0];
/// The number of simulation steps allowed per frame. A run that needs more plays slower than the chosen speed.
pub const MAX_STEPS_PER_FRAME: u64 = 20_000;

/// Converts wall-clock time to simulated time.
///
/// Playing backward seeks on every frame, so the methods that change direction also switch the timeline's dense
/// snapshots on or off.
pub struct Playback {
    playing: bool,
    backward: bool,
    /// Simulated seconds per second.
    speed: f64,
    mode: SpeedMode,
    /// The fraction of a simulated microsecond carried over to the next frame.
    remainder: f64,
    /// Whether the last frame ran out of steps.
    lagging: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum SpeedMode {
    /// The constant speed of the scenario or the step.
    Default,
    /// A constant speed that the user has chosen.
    Chosen,
    /// The story's pace, which plays at the speed where nothing is followed.
    Automatic,
}

impl Playback {
    /// Starts playing forward.
    pub fn new(speed: f64) -> Playback {
        Playback { playing: true, backward: false, speed, mode: SpeedMode::Default, remainder: 0.0, lagging: false }
    }

    pub fn is_playing(&self) -> bool {
        self.playing
    }

    pub fn is_backward(&self) -> bool {
        self.backward
    }

    pub fn is_lagging(&self) -> bool {
        self.lagging && self.playing
    }

    pub fn speed(&self) -> f64 {
        self.speed
    }

    /// Plays or pauses without changing direction.
    pub fn set_playing(&mut self, playing: bool) {
        self.playing = playing;
    }

    pub fn play_forward(&mut self, timeline: &mut Timeline) {
        self.playing = true;
        self.set_forward(timeline);
    }

    /// Pauses, so that playback resumes forward.
    pub fn stop(&mut self, timeline: &mut Timeline) {
        self.playing = false;
        self.set_forward(timeline);
    }

    /// Switches between paused and playing forward.
    pub fn toggle(&mut self, timeline: &mut Timeline) {
        self.playing = !self.playing;
        self.set_forward(timeline);
    }

    /// Plays in the opposite direction.
    pub fn reverse(&mut self, timeline: &mut Timeline) {
        self.playing = true;
        self.backward = !self.backward;
        timeline.set_dense(self.backward);
    }

    pub fn set_forward(&mut self, timeline: &mut Timeline) {
        self.backward = false;
        timeline.set_dense(false);
    }

    pub fn is_chosen(&self) -> bool {
        self.mode == SpeedMode::Chosen
    }

    pub fn is_automatic(&self) -> bool {
        self.mode == SpeedMode::Automatic
    }

    pub fn set_automatic(&mut self) {
        self.mode = SpeedMode::Automatic;
    }

    /// Sets a constant speed that the user has chosen, clamped to [`SPEED_RANGE`].
    pub fn set_speed(&mut self, speed: f64) {
        self.set_default_speed(speed);
        self.mode = SpeedMode::Chosen;
    }

    /// Sets the speed of a scenario or a step.
    pub fn set_default_speed(&mut self, speed: f64) {
        self.speed = speed.clamp(SPEED_RANGE.0, SPEED_RANGE.1);
        self.mode = SpeedMode::Default;
    }

    /// Changes the speed, unless the user has chosen it. An automatic speed stays automatic.
    pub fn set_base_speed(&mut self, speed: f64) {
        if !self.is_chosen() {
            self.speed = speed.clamp(SPEED_RANGE.0, SPEED_RANGE.1);
        }
    }

    /// Moves `delta` entries up or down in [`SPEED_STEPS`].
    pub fn step_speed(&mut self, delta: i32) {
        let last = SPEED_STEPS.len() - 1;
        let current = SPEED_STEPS.iter().position(|step| *step >= self.speed * 0.999).unwrap_or(last);
        self.set_speed(SPEED_STEPS[current.saturating_add_signed(delta as isize).min(last)]);
    }

    /// Speeds up if `wait` would take more than `seconds` to play, provided that one of [`SPEED_STEPS`] is fast enough.
    pub fn speed_up_to_fit(&mut self, wait: Micros, seconds: f64) {
        let duration = |speed: f64| wait.seconds() / speed;
        if duration(self.speed) > seconds {
            self.speed = SPEED_STEPS.iter().copied().find(|speed| duration(*speed) <= seconds).unwrap_or(self.speed);
        }
    }

    /// Returns the speeds to offer, ascending: [`SPEED_STEPS`], the scenario's default and the current speed.
    pub fn speed_choices(&self, default: f64) -> Vec<f64> {
        let mut choices = SPEED_STEPS.to_vec();
        for speed in [default, self.speed] {
            let index = choices.partition_point(|other| *other < speed);
            if choices.get(index) != Some(&speed) {
                choices.insert(index, speed);
            }
        }
        choices
    }

    /// Returns the time that is `count` skips from `now`. A skip is one second of playback, and at most one simulated
    /// second.
    pub fn skip_target(&self, now: Time, count: i32) -> Time {
        Time(now.0.saturating_add_signed((self.speed.min(1.0) * 1e6 * f64::from(count)) as i64))
    }

    /// Returns the simulated time that passes in a frame of `seconds`.
    pub fn tick(&mut self, seconds: f64) -> Micros {
        self.remainder += seconds * self.speed * 1e6;
        let micros = self.remainder as u64;
        self.remainder -= micros as f64;
        Micros(micros)
    }

    /// Drops the carried fraction, after the cursor has jumped.
    pub fn reset_clock(&mut self) {
        self.remainder = 0.0;
    }

    /// Runs the simulation to `until`, stopping early at a breakpoint or after [`MAX_STEPS_PER_FRAME`] steps.
    /// Later frames do not make up for the difference.
    pub fn advance(&mut self, timeline: &mut Timeline, until: Time, pacer: Pacer) {
        timeline.enable_breakpoints(true);
        self.lagging = !pacer.run(MAX_STEPS_PER_FRAME, &mut |steps| timeline.advance(until, steps));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fractions_of_a_microsecond_carry_over_between_frames() {
        let mut playback = Playback::new(1.0);
        // 2^-21 s is about 0.48 µs.
        let ticks = [(); 5].map(|()| playback.tick(1.0 / f64::from(1 << 21)).0);
        assert_eq!(ticks, [0, 0, 1, 0, 1]);
    }

    #[test]
    fn speed_stays_within_its_limits() {
        let mut playback = Playback::new(1.0);
        playback.step_speed(1);
        assert_eq!(playback.speed(), 2.0);
        playback.step_speed(-100);
        assert_eq!(playback.speed(), SPEED_RANGE.0);
        playback.set_speed(1e9);
        playback.step_speed(1);
        assert_eq!(playback.speed(), SPEED_RANGE.1);
    }

    #[test]
    fn long_wait_selects_slowest_speed_that_fits() {
        let mut playback = Playback::new(1.0);
        playback.speed_up_to_fit(Micros::secs(5), 10.0);
        assert_eq!(playback.speed(), 1.0);
        playback.speed_up_to_fit(Micros::secs(45), 10.0);
        assert_eq!(playback.speed(), 5.0);
    }
}
