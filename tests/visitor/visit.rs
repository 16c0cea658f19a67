//! Makes a visit, replays it and shrinks it.

use std::fmt;
use std::mem::discriminant;
use std::panic::{AssertUnwindSafe, catch_unwind};

use faultline::player::{Action, Player};
use faultline::sim::{RngPurpose, RngStream};

use crate::invariants::{Failure, check};
use crate::offers::{Effect, Feature, offers};
use crate::start::Start;

const STEPS: usize = 24;
/// A visit ends early after this much background work, because each step in a large comparison takes many seconds.
const FRAMES_PER_VISIT: usize = 400;
const FRAME_SECONDS: f64 = 0.1;
/// More than any seek, answer, search for remedies or comparison needs.
const MAX_BACKGROUND_FRAMES: usize = 10_000;

/// A control, by its label, so that a step keeps its meaning when earlier ones are left out.
pub type Step = (Feature, String);

#[derive(Clone)]
pub struct Visit {
    pub start: Start,
    pub steps: Vec<Step>,
}

pub fn pick<T>(mut items: Vec<T>, rng: &mut RngStream) -> T {
    items.swap_remove(rng.below(items.len() as u64) as usize)
}

impl Visit {
    /// Takes random steps until one fails.
    pub fn random(seed: u64) -> (Visit, Result<(), Failure>) {
        let mut rng = RngStream::new(seed, RngPurpose::Link(0, 0));
        let mut visit = Visit { start: Start::random(seed, &mut rng), steps: Vec::new() };
        let interests = Feature::random_mix(&mut rng);
        let result = catch_panic(|| {
            let mut player = visit.start.open();
            take(&mut player, Effect::Watch(1))?;
            let mut frames = 0;
            while visit.steps.len() < STEPS && frames < FRAMES_PER_VISIT {
                let feature = pick(interests.clone(), &mut rng);
                let offered = offers(&player, feature);
                if offered.is_empty() {
                    continue;
                }
                let offer = pick(offered, &mut rng);
                visit.steps.push((feature, offer.label));
                frames += take(&mut player, offer.effect)?;
            }
            Ok(())
        });
        (visit, result)
    }

    pub fn replay(&self) -> Result<Player, Failure> {
        catch_panic(|| {
            let mut player = self.start.open();
            take(&mut player, Effect::Watch(1))?;
            for (feature, label) in &self.steps {
                let mut offered = offers(&player, *feature);
                let Some(index) = offered.iter().position(|offer| offer.label == *label) else {
                    let labels = Vec::from_iter(offered.iter().map(|offer| &offer.label));
                    return Err(Failure::NotOffered(format!("{label} is not among {labels:?}")));
                };
                take(&mut player, offered.swap_remove(index).effect)?;
            }
            Ok(player)
        })
    }

    /// Returns a visit that fails in the same way, and that needs each of its steps.
    pub fn shrink(self, mut failure: Failure) -> (Visit, Failure) {
        let start = self.start;
        let steps = shrink(self.steps, |steps| match (Visit { start, steps: steps.to_vec() }).replay() {
            Err(other) if discriminant(&other) == discriminant(&failure) => {
                failure = other;
                true
            }
            _ => false,
        });
        (Visit { start, steps }, failure)
    }
}

/// Prints the visit as a call of `regressions::replay`.
impl fmt::Display for Visit {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        write!(formatter, "    replay({:?}, &{:?});", self.start, self.steps)
    }
}

/// Removes ever shorter runs of steps, as in delta debugging.
fn shrink<T: Clone>(mut steps: Vec<T>, mut fails: impl FnMut(&[T]) -> bool) -> Vec<T> {
    let mut length = steps.len().div_ceil(2);
    while length > 0 {
        let before = steps.len();
        let mut from = 0;
        while from + length <= steps.len() {
            let shorter = [&steps[..from], &steps[from + length..]].concat();
            if fails(&shorter) {
                steps = shorter;
            } else {
                from += length;
            }
        }
        if length > 1 || steps.len() == before {
            length /= 2;
        }
    }
    steps
}

fn catch_panic<T>(visit: impl FnOnce() -> Result<T, Failure>) -> Result<T, Failure> {
    catch_unwind(AssertUnwindSafe(visit))
        .unwrap_or_else(|panic| Err(Failure::Panic(panic.downcast_ref::<String>().cloned().unwrap_or_default())))
}

/// Returns the number of frames of background work.
fn take(player: &mut Player, effect: Effect) -> Result<usize, Failure> {
    match effect {
        Effect::Dispatch(actions) => {
            for action in actions {
                player.dispatch(action);
            }
        }
        Effect::Watch(seconds) => {
            player.dispatch(Action::Play);
            for _ in 0..(f64::from(seconds) / FRAME_SECONDS) as u32 {
                player.frame(FRAME_SECONDS);
            }
        }
        Effect::Export(export) => export.make(player)?,
    }
    let frames = finish_background_work(player)?;
    check(player)?;
    Ok(frames)
}

fn finish_background_work(player: &mut Player) -> Result<usize, Failure> {
    for frames in 0..MAX_BACKGROUND_FRAMES {
        // A lesson or a followed request can resume playback by itself.
        if player.playing() {
            player.dispatch(Action::Pause);
        }
        if !player.frame(FRAME_SECONDS) {
            return Ok(frames);
        }
    }
    Err(Failure::NeverIdle)
}

#[test]
fn shrinking_keeps_only_the_steps_that_a_failure_needs() {
    let needed = [2, 3, 11];
    // Step 9 is offered only after step 5.
    let fails =
        |steps: &[u32]| needed.iter().all(|step| steps.contains(step)) && steps.contains(&5) >= steps.contains(&9);
    assert_eq!(shrink((0..16).collect(), fails), needed);
}
