//! Words the results of the user's faults with and without a remedy.

use crate::analysis::live::{Score, Yardstick};
use crate::model::state::format_duration;
use crate::player::action::{Action, StoryAction};
use crate::player::text::translated;
use crate::sim::Micros;
use crate::timeline::Timeline;

use super::answer::{AnswerModel, counted, format_level, property_title, sentence};
use super::replay::{Replay, Side};

pub(super) fn describe(replay: &Replay, timeline: &Timeline) -> AnswerModel {
    let scores = &replay.rematch.scores;
    let mut differing = scores.iter().filter(|score| score.is_better.is_some());
    let main = differing.next();
    // A cost matters more than a second gain.
    let opposite = differing.clone().find(|score| main.is_some_and(|main| main.is_better != score.is_better));
    let change = match (main.and_then(|main| main.is_better), opposite) {
        _ if scores.is_empty() => tr!("Running both…"),
        _ if matches!(scores[0], Score { yardstick: Yardstick::Violation(_), is_better: None, .. }) => {
            tr!("It is not enough.")
        }
        (Some(true), None) if fails_as_before(&scores[0]) && main.is_some_and(is_outage_time) => {
            tr!("The change helps, but only in part.")
        }
        (Some(true), _) if fails_as_before(&scores[0]) => tr!("It is not enough."),
        (None, _) if replay.rematch.is_harmless() => tr!("Nothing broke in either run."),
        (None, _) => tr!("It makes no real difference."),
        (Some(true), None) => tr!("The change helps."),
        (Some(true), Some(_)) => tr!("The change helps, at a price."),
        (Some(false), None) => tr!("It makes things worse."),
        (Some(false), Some(_)) => tr!("It trades one harm for another."),
    };
    let mut explanations = Vec::new();
    // Failures and violations are reported even if they stay the same.
    let unchanged = scores.first().filter(|first| {
        first.is_better.is_none()
            && (main.is_none() || matches!(first.yardstick, Yardstick::Violation(_) | Yardstick::Failed))
    });
    let second =
        opposite.or(differing.find(|score| !matches!(score.yardstick, Yardstick::Unhealthy | Yardstick::Succeeded)));
    let shown = if opposite.is_some() { [main, second, None] } else { [unchanged, main, second] };
    for score in shown.into_iter().flatten().filter(|score| score.before + score.after > 0.0).take(2) {
        let change = clause(score, replay.rematch.noun(), timeline);
        let time = format_duration(replay.rematch.duration());
        explanations.push(if explanations.is_empty() {
            tr!("In the full replay of {time}, {change}.")
        } else {
            sentence(&change)
        });
    }
    if !replay.why.is_empty() {
        explanations.push(translated(&replay.why));
    }
    let label = translated(&replay.label);
    let (gesture, button) = match replay.shown {
        Side::With if replay.is_stacked => {
            (tr!("The same faults, with “{label}” added to your earlier fix."), "Watch without")
        }
        Side::With => (tr!("The same faults, with “{label}”."), "Watch without"),
        Side::Without => (tr!("You are watching the run without “{label}”."), "Watch with it"),
    };
    let example = Some((button, Action::Story(StoryAction::WatchOtherRun)));
    AnswerModel {
        gesture,
        change,
        explanations,
        is_ongoing: scores.is_empty(),
        example,
        remedies: Vec::new(),
        is_replay: true,
    }
}

fn is_outage_time(score: &Score) -> bool {
    matches!(score.yardstick, Yardstick::Problem(_) | Yardstick::Unhealthy)
}

fn fails_as_before(score: &Score) -> bool {
    matches!(score.yardstick, Yardstick::Failed) && score.is_better.is_none() && score.after > 0.0
}

fn clause(score: &Score, noun: [&str; 2], timeline: &Timeline) -> String {
    let requests = counted(score.before as u64, noun);
    let count = (score.after as u64).to_string();
    let [old_time, new_time] = [score.before, score.after].map(|time| format_duration(Micros::from_f64(time)));
    let (before, after) = match &score.yardstick {
        Yardstick::Violation(name) => {
            let title = property_title(name, timeline);
            return match score.is_better {
                Some(true) => tr!("“{title}” is violated without it, and is not with it"),
                Some(false) => tr!("it causes a violation of “{title}”"),
                None => tr!("a property is violated either way"),
            };
        }
        Yardstick::Failed => (tr!("{counted} failed", counted = requests), count),
        Yardstick::Late(limit) => (tr!("{} waited over {}", requests, format_duration(*limit)), count),
        Yardstick::Unseen => {
            (tr!("work that no client waits for failed {count}×", count = score.before as u64), count + "×")
        }
        Yardstick::Succeeded => (tr!("{requests} succeeded"), count),
        Yardstick::Problem(clause) => (tr!("{clause} for about {}", old_time), new_time),
        Yardstick::Slowest => (tr!("the longest wait was {old_time}"), new_time),
        Yardstick::Level(indicator) => (
            tr!("{} averaged {}", indicator.title, format_level(indicator, score.before)),
            format_level(indicator, score.after),
        ),
        Yardstick::Unhealthy => (tr!("the system was unhealthy for {old_time}"), new_time),
    };
    tr!("{before} without it, and {after} with it")
}
