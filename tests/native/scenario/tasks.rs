//! Lessons whose steps share one run and have tasks.

use faultline::ProblemKind::UnknownName;
use faultline::player::{Action, Player, Severity, step_parameters};
use faultline::scenario::{Document, LessonStep};
use faultline::sim::Time;

use crate::shared::length::quick_or_long;
use crate::shared::player::open_document;
use crate::shared::sim::task_lesson;

/// The length of a frame, in wall-clock seconds.
const FRAME: f64 = 0.1;
/// The maximum number of frames for one lesson: one hour.
const MAX_LESSON_FRAMES: usize = 36_000;
/// The speed of the fast pass, as a multiple of the scenario's own speed.
const FAST_SPEED: f64 = 10.0;
/// The prefix of a violation notice. Some lessons violate properties on purpose.
const VIOLATION_PREFIX: &str = "Property violated at ";
fn steps(document: &Document) -> &[LessonStep] {
    document.lesson.as_ref().map_or(&[], |lesson| &lesson.steps)
}

/// Adds the notices other than violations to `warnings`.
fn collect_warnings(player: &mut Player, warnings: &mut Vec<String>) {
    let notices = player
        .notices()
        .iter()
        .filter(|notice| notice.tone == Severity::Warn && !notice.told.starts_with(VIOLATION_PREFIX));
    let notices: Vec<(u64, String)> = notices.map(|notice| (notice.id, notice.told.clone())).collect();
    for (id, message) in notices {
        let (step, now) = (player.lesson_step() + 1, player.timeline().now());
        warnings.push(format!("step {step}, at {now}: {message}"));
        player.dispatch(Action::Dismiss(id));
    }
}

/// Returns a description of each incomplete task.
fn incomplete_tasks(player: &Player) -> Vec<String> {
    let mut open = Vec::new();
    for (step, spec) in steps(player.timeline().document()).iter().enumerate() {
        for (task, spec) in spec.tasks.iter().enumerate() {
            if !player.is_task_complete(step, task) {
                open.push(format!("step {}, task {}, “{}”", step + 1, task + 1, spec.text));
            }
        }
    }
    open
}

/// Autoplays the whole lesson and returns the problems found.
fn autoplay(document: &Document, speedup: f64, max_frames: usize) -> Vec<String> {
    let mut player = open_document(document.clone());
    let speed = player.speed() * speedup;
    player.dispatch(Action::Speed(speed));
    player.dispatch(Action::Lecture(true));
    let mut failures = Vec::new();
    let mut frames = 0;
    while player.is_autoplaying() && frames < max_frames {
        player.frame(FRAME);
        collect_warnings(&mut player, &mut failures);
        frames += 1;
    }
    if player.is_autoplaying() {
        failures.push(format!("autoplay does not end within {max_frames} frames"));
    }
    failures.extend(incomplete_tasks(&player).into_iter().map(|task| format!("{task} is not completed")));
    failures
}

#[test]
fn autoplay_completes_every_task_at_any_playback_speed() {
    for speedup in [1.0, FAST_SPEED] {
        assert_eq!(autoplay(&task_lesson(), speedup, MAX_LESSON_FRAMES), [""; 0]);
    }
}

#[test]
fn a_task_stays_open_without_its_action() {
    let mut document = task_lesson();
    let steps = document.lesson.iter_mut().flat_map(|lesson| &mut lesson.steps);
    steps.flat_map(|step| &mut step.tasks).for_each(|task| task.show.clear());
    let failures = autoplay(&document, FAST_SPEED, MAX_LESSON_FRAMES / quick_or_long(10, 1));
    let has_failure = |text: &str| failures.iter().any(|failure| failure.contains(text));
    assert!(has_failure("step 2, task 1, “Kill a {sender}” is not completed"), "{failures:#?}");
    assert!(!has_failure("step 1"), "tasks that need no action still complete: {failures:#?}");
}

/// Returns a document with one task, which has the given demonstration.
fn lesson_with_demonstration(actions: &str) -> String {
    let task = r#"tasks = [{ text = "Kill it", done = { happened = { what = "crashed" } }, show = "#;
    format!(
        "name = \"one\"\ntitle = \"One\"\n[[groups]]\nname = \"stores\"\nkind = \"store\"\ncount = 2\n\
         [[lesson.steps]]\ntitle = \"One\"\ntext = \"One\"\n{task}{actions} }}]\n"
    )
}

#[test]
fn a_lesson_action_without_a_target_is_reported_or_rejected() {
    let document =
        Document::from_toml(&lesson_with_demonstration("[{ act = { kill = { node = \"@leader\" } } }]")).unwrap();
    let mut player = open_document(document.clone());
    player.dispatch(Action::Speed(1.0));
    player.dispatch(Action::ShowTask(0));
    let mut warnings = Vec::new();
    for _ in 0..300 {
        player.frame(FRAME);
        collect_warnings(&mut player, &mut warnings);
    }
    assert_eq!(warnings.len(), 1, "one warning after the wait times out: {warnings:?}");
    let expected = "This task cannot be demonstrated now: No node matches “leader” right now.";
    assert!(warnings[0].ends_with(expected), "{warnings:?}");
    let problems = Document::from_toml(&lesson_with_demonstration("[{ act = { kill = { node = \"stoers\" } } }]"))
        .expect_err("a misspelled group");
    assert_eq!(problems[0].kind, UnknownName);
    assert!(problems[0].to_string().contains("did you mean \"stores\""), "{}", problems[0]);
    let problems =
        Document::from_toml(&lesson_with_demonstration("[{ act = { kill = { node = \"@stoers:store\" } } }]"));
    assert!(problems.is_err(), "the group in a state selector is validated");
}

#[test]
fn a_lesson_skips_restarting_nodes_that_are_running() {
    let actions = r#"[{ act = { restart = { node = "stores" } } }, { wait = "2s", act = { kill = { node = "@stores:store" } } }]"#;
    let mut player = open_document(Document::from_toml(&lesson_with_demonstration(actions)).unwrap());
    player.dispatch(Action::Speed(FAST_SPEED));
    player.dispatch(Action::ShowTask(0));
    player.frame(FRAME);
    assert!(!player.is_task_complete(0, 0), "the 2 s wait spans several frames");
    (0..100).find(|_| {
        player.frame(FRAME);
        player.is_task_complete(0, 0)
    });
    assert!(player.is_task_complete(0, 0) && player.notices().is_empty(), "{:?}", player.notices());
    assert_eq!(player.timeline().actions()[0].at, Time(2_000_000), "the action is on time at high speed");
}

/// A lesson with two steps: an observation, then an action.
const TWO_STEP_LESSON: &str = r#"
name = "two"
title = "Two"
[[groups]]
name = "stores"
prefix = "store"
kind = "store"
count = 2
[[cues]]
at = "2s"
then = [{ kill = { node = "store-1" } }]
[[cues]]
at = "8s"
then = [{ restart = { node = "store-1" } }]
[[lesson.steps]]
title = "One"
text = "One"
tasks = [{ text = "Wait", done = { after = "1s" } }]
[[lesson.steps]]
title = "Two"
text = "Two"
tasks = [
    { text = "See it start again", done = { happened = { what = "restarted" } } },
    { text = "Kill one", done = { happened = { what = "crashed" } }, show = [{ act = { kill = { node = "store-2" } } }] },
    { text = "Do it again", anew = true, done = { happened = { what = "crashed", count = 2 } }, show = [{ act = { kill = { node = "store-2" } } }] },
]
"#;

fn play_until(player: &mut Player, seconds: u64) {
    while player.timeline().now() < Time(seconds * 1_000_000) {
        player.frame(FRAME);
    }
}

#[test]
fn a_task_counts_from_when_its_step_is_opened() {
    let mut player = open_document(Document::from_toml(TWO_STEP_LESSON).unwrap());
    player.dispatch(Action::Speed(1.0));
    play_until(&mut player, 10);
    assert!(player.is_task_complete(0, 0));
    player.dispatch(Action::Step(1));
    player.frame(FRAME);
    assert!((0..3).all(|task| !player.is_task_complete(1, task)), "events before the step was opened do not count");
    // The player rewinds to an event that happened without user action.
    player.dispatch(Action::ShowTask(0));
    let now = player.timeline().now();
    assert!(now >= Time(4_000_000) && now < Time(8_000_000), "about 4 s before the event at this speed: {now}");
    play_until(&mut player, 9);
    assert!(player.is_task_complete(1, 0) && !player.is_task_complete(1, 1), "the crash preceded the step");
    player.dispatch(Action::ShowTask(1));
    player.frame(FRAME);
    assert!(player.is_task_complete(1, 1));
    // Rewinding to before the step was opened and playing forward counts as observing the event.
    player.dispatch(Action::ShowTask(2));
    assert!(
        player.timeline().now() < Time(1_000_000) && player.is_task_complete(1, 1),
        "a restart keeps completed tasks"
    );
    play_until(&mut player, 3);
    assert!(player.is_task_complete(1, 2), "the demonstrated and the scheduled crash both count");
}

#[test]
fn lesson_progress_survives_a_page_reload() {
    let document = Document::from_toml(TWO_STEP_LESSON).unwrap();
    let mut player = open_document(document.clone());
    player.dispatch(Action::Speed(1.0));
    play_until(&mut player, 2);
    let progress = player.serialize_progress();
    let mut reloaded = open_document(document.clone());
    reloaded.restore_progress(&format!("{progress},1.0,9.9,x"));
    assert!(
        reloaded.is_task_complete(0, 0) && reloaded.is_task_complete(1, 0) && reloaded.completed_task_count() == 2,
        "unknown tasks are ignored: {progress}"
    );
}

#[test]
fn a_step_shows_the_parameters_that_it_mentions() {
    let parameters_of = |step: usize| {
        let document = task_lesson();
        let mut player = open_document(document.clone());
        player.dispatch(Action::Step(step - 1));
        let shown = step_parameters(&player);
        shown.iter().map(|parameter| document.dials[parameter.place].name.clone()).collect::<Vec<_>>()
    };
    assert_eq!(parameters_of(1), [""; 0]);
    assert_eq!(parameters_of(6), ["acknowledge", "rate"]);
}
