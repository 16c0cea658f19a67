//! Checks that a step's stated result happens for several seeds, however long the reader waits before acting.

use std::rc::Rc;

use crate::scenario::lesson::MAX_THINKING_SECONDS;
use crate::scenario::{Document, Experiment, LessonStep, Outcome};
use crate::sim::{Micros, Time, Value};
use crate::timeline::{ScriptRunner, StepStart, TRIAL_COUNT, Timeline};

use super::Findings;

/// The failed runs that are described.
const MAX_LISTED_FAILURES: usize = 3;

/// One way of playing a step.
struct Variant {
    seed: Option<u64>,
    delay_seconds: f64,
}

/// Returns the step's own seed with delays that grow quadratically, and then other seeds.
fn variants(step: &LessonStep, document: &Document, runs: u32) -> Vec<Variant> {
    let setup = step.setup.clone().unwrap_or_default();
    let waits = step.starts_paused() || setup.pause_when.is_some();
    let other_seeds = match () {
        // The app checks a fix with these seeds.
        _ if step.is_fix() => (runs - 1).max(TRIAL_COUNT as u32),
        _ if setup.seed.is_some() => 0,
        _ if waits => (runs - 1).div_ceil(2),
        _ => runs / 3,
    };
    let delays = if waits { 1 } else { runs - other_seeds };
    let delay =
        |index: u32| MAX_THINKING_SECONDS * f64::from((index % delays).pow(2)) / f64::from((delays.max(2) - 1).pow(2));
    let own = (0..delays).map(|index| Variant { seed: None, delay_seconds: delay(index) });
    let others = (1..=other_seeds)
        .map(|index| Variant { seed: Some(document.seed.wrapping_add(index.into())), delay_seconds: delay(index) });
    own.chain(others).collect()
}

fn play(
    document: &Rc<Document>,
    index: usize,
    variant: &Variant,
    changes: &[(String, Value)],
) -> Result<Timeline, String> {
    let step = &document.guided_steps()[index];
    let StepStart { mut timeline, pause_at } = StepStart::new(document, index, variant.seed, changes)?;
    let delay = Micros::from_f64(variant.delay_seconds * step.speed(document) * 1e6);
    timeline.advance(pause_at.unwrap_or(step.start() + delay), u64::MAX);
    let (mut runner, limit) = match step.live_challenge() {
        Some(challenge) => {
            let limit = Micros(step.limit(document).0 * (1 + challenge.solution.len() as u64));
            (ScriptRunner::for_solution(), timeline.now() + step.wait(document) + limit)
        }
        None => (ScriptRunner::for_action(), timeline.now() + Micros(step.limit(document).0 * 20)),
    };
    runner.play(&mut timeline, limit, u64::MAX);
    Ok(timeline)
}

/// Plays the test of a fix with these parameter values, as the app does.
pub fn play_fix(
    document: &Rc<Document>,
    index: usize,
    seed: Option<u64>,
    changes: &[(String, Value)],
) -> Result<Timeline, String> {
    play(document, index, &Variant { seed, delay_seconds: 0.0 }, changes)
}

pub fn outcome(timeline: &Timeline) -> Option<&Outcome> {
    timeline.run().experiment().and_then(Experiment::outcome)
}

/// Returns why a run does not give the step's result.
fn why_unexpected(step: &LessonStep, timeline: &Timeline) -> Option<String> {
    let experiment = timeline.run().experiment()?;
    let Some(outcome) = experiment.outcome() else {
        return Some(format!("there is no result after {} actions", timeline.reader_actions().len()));
    };
    let also_true = step.answers.iter().find(|answer| !answer.correct && outcome.satisfies(&answer.when));
    let reason = match (experiment.other_actions().first(), also_true) {
        (Some(action), _) => format!("the step does not allow \"{}\"", action.describe()),
        _ if experiment.performed() < step.script().len() => {
            format!("action {} of the script is not possible", experiment.performed() + 1)
        }
        (_, Some(answer)) => format!("the answer \"{}\" is true", answer.text),
        _ if !outcome.is_expected => "the answer, the goal or result.when is false".to_owned(),
        _ => return None,
    };
    Some(format!("{reason} ({})", outcome.describe_values()))
}

pub(super) fn check(document: &Rc<Document>, index: usize, runs: u32, findings: &mut Findings) {
    let step = &document.guided_steps()[index];
    if step.result.is_none() {
        return;
    }
    let fix: Vec<_> = step.challenge.iter().flat_map(|challenge| challenge.fix.clone()).collect();
    let (variants, mut failures, mut timelines) = (variants(step, document, runs), Vec::new(), Vec::new());
    for variant in &variants {
        let played = play(document, index, variant, &fix);
        if let Some(reason) =
            played.as_ref().map_or_else(|reason| Some(reason.clone()), |timeline| why_unexpected(step, timeline))
        {
            let seed = variant.seed.map_or("its own seed".to_owned(), |seed| format!("seed {seed}"));
            failures.push(format!("with {seed}, after waiting {:.1} s: {reason}", variant.delay_seconds));
        }
        // Only the outcome is needed, and a timeline is large.
        timelines.extend(played.ok().as_ref().and_then(outcome).map(|outcome| outcome.values.clone()));
    }
    let range = |name: &String| {
        let values = timelines.iter().flatten().filter(|(other, _)| other == name).map(|(_, value)| value);
        let order = |a: &&crate::scenario::Quantity, b: &&crate::scenario::Quantity| a.number().total_cmp(&b.number());
        let (least, most) = (values.clone().min_by(order)?.text(), values.max_by(order)?.text());
        Some(if least == most { format!("{name} = {least}") } else { format!("{name} = {least} to {most}") })
    };
    let ranges: Vec<String> = step.values.keys().filter_map(range).collect();
    findings.notes.push(format!(
        "{} of {} runs as stated: {}",
        variants.len() - failures.len(),
        variants.len(),
        ranges.join(", ")
    ));
    findings.problems.extend(failures.into_iter().take(MAX_LISTED_FAILURES));
    if step.challenge.is_some() {
        check_unsolved(document, index, findings);
    }
}

/// Checks that a challenge is not solved by doing nothing.
fn check_unsolved(document: &Rc<Document>, index: usize, findings: &mut Findings) {
    let step = &document.guided_steps()[index];
    let untouched = match step.is_fix() {
        true => play_fix(document, index, None, &[]),
        false => StepStart::new(document, index, None, &[]).map(|StepStart { mut timeline, .. }| {
            timeline.start_experiment();
            let end: Time = step.start()
                + step.wait(document)
                + Micros::from_f64(MAX_THINKING_SECONDS * step.speed(document) * 1e6);
            timeline.advance(end, u64::MAX);
            timeline
        }),
    };
    match untouched.as_ref().ok().and_then(outcome) {
        Some(outcome) if outcome.is_expected => {
            findings
                .problems
                .push(format!("the challenge is solved without the reader ({})", outcome.describe_values()));
        }
        Some(outcome) => findings.notes.push(format!("before the fix: {}", outcome.describe_values())),
        None => {}
    }
}
