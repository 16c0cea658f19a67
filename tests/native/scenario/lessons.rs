//! Autoplay completes every task of every built-in lesson, whichever step it starts from. The scenarios are read
//! from their files, so that a lesson's author does not have to rebuild.

use faultline::player::{Action, Player, Severity, Slider, parameters, step_parameters};
use faultline::scenario::{Document, LessonStep, builtins};
use faultline::sim::{Micros, Time, Value};

use crate::shared::length::quick_or_long;
use crate::shared::player::open_document;
use crate::shared::sim::load_scenario;

/// The length of a frame, in wall-clock seconds.
const FRAME: f64 = 0.1;
/// The maximum number of frames for one lesson: one hour.
const MAX_LESSON_FRAMES: usize = 36_000;
/// The speed of the fast pass, as a multiple of the scenario's own speed.
const FAST_SPEED: f64 = 10.0;
/// The prefix of a violation notice. Some lessons violate properties on purpose.
const VIOLATION_PREFIX: &str = "Property violated at ";
/// The maximum number of frames for demonstrating or awaiting a single task, at [`TASK_SPEED`].
const MAX_TASK_FRAMES: usize = 2_000;
/// The playback speed for single tasks, in simulated seconds per second.
const TASK_SPEED: f64 = 1.0;

/// Tasks that depend on an earlier step: scenario, step and task (both from 1), and the reason.
const DEPENDENT_TASKS: &[(&str, usize, usize, &str)] = &[
    ("overload", 3, 1, "the retry storm starts in step 2"),
    ("quorum", 2, 1, "the node was killed in step 1"),
    ("two-phase-commit", 3, 1, "the coordinator was killed in step 2"),
    ("chain-replication", 3, 1, "the servers were killed in step 2"),
];

/// Tasks that wait unusually long for a scheduled event, and the reason.
const LATE_TASKS: &[(&str, usize, usize, &str)] =
    &[("independent-failures", 3, 1, "the rack's switch fails from 150 s on")];

/// Tasks that also complete without user action, and the reason.
const SCHEDULED_TASKS: &[(&str, usize, usize, &str)] = &[
    ("detectors", 3, 1, "a scheduled event pauses swim-5"),
    ("queue", 2, 1, "a scheduled event kills consumer-1"),
    ("consistent-hashing", 2, 1, "a scheduled event adds a sixth cache"),
    ("election", 1, 1, "a scheduled event kills node-7, the coordinator"),
    ("merkle-trees", 3, 1, "a scheduled event isolates copy-3"),
];
/// How long a run is observed for tasks that complete without user action.
const IDLE_DURATION: Time = Time(120_000_000);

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
fn incomplete_tasks(player: &Player, only: Option<usize>) -> Vec<String> {
    let mut open = Vec::new();
    for (step, spec) in steps(player.timeline().document()).iter().enumerate() {
        for (task, spec) in spec.tasks.iter().enumerate() {
            if only.is_none_or(|only| only == step) && !player.is_task_complete(step, task) {
                open.push(format!("step {}, task {}, “{}”", step + 1, task + 1, spec.text));
            }
        }
    }
    open
}

/// Autoplays the whole lesson and returns the problems found.
fn autoplay(name: &str, document: &Document, speedup: f64) -> Vec<String> {
    let mut player = open_document(document.clone());
    let speed = player.speed() * speedup;
    player.dispatch(Action::Speed(speed));
    player.dispatch(Action::Lecture(true));
    let mut failures = Vec::new();
    let mut frames = 0;
    while player.is_autoplaying() && frames < MAX_LESSON_FRAMES {
        player.frame(FRAME);
        collect_warnings(&mut player, &mut failures);
        frames += 1;
    }
    if player.is_autoplaying() {
        failures.push(format!("autoplay does not end within {MAX_LESSON_FRAMES} frames"));
    }
    failures.extend(incomplete_tasks(&player, None).into_iter().map(|task| format!("{task} is not completed")));
    failures.into_iter().map(|message| format!("{name} at {speed}: {message}")).collect()
}

#[test]
fn autoplay_completes_every_lesson() {
    let all = builtins().flat_map(|name| autoplay(name, &load_scenario(name), 1.0));
    let failures: Vec<String> = all.collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn lesson_actions_happen_on_time_at_any_playback_speed() {
    let names = builtins().step_by(quick_or_long(6, 1));
    let failures: Vec<String> = names.flat_map(|name| autoplay(name, &load_scenario(name), FAST_SPEED)).collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn each_step_can_be_demonstrated_from_a_fresh_run() {
    let mut failures = Vec::new();
    for name in builtins() {
        let document = load_scenario(name);
        for (step, spec) in steps(&document).iter().enumerate() {
            let mut player = open_document(document.clone());
            player.dispatch(Action::Speed(TASK_SPEED));
            player.dispatch(Action::Step(step));
            for (task, spec) in spec.tasks.iter().enumerate() {
                let is_exempt = DEPENDENT_TASKS.iter().chain(LATE_TASKS).any(|(scenario, step_number, spec, _)| {
                    (*scenario, *step_number, *spec) == (name, step + 1, task + 1)
                });
                let mut warnings = Vec::new();
                if !spec.show.is_empty() && !is_exempt {
                    player.dispatch(Action::ShowTask(task));
                }
                let mut frames = 0;
                while !player.is_task_complete(step, task) && !is_exempt && frames < MAX_TASK_FRAMES {
                    player.frame(FRAME);
                    collect_warnings(&mut player, &mut warnings);
                    frames += 1;
                }
                if !player.is_task_complete(step, task) && !is_exempt {
                    warnings.push(format!("“{}” is not completed", spec.text));
                }
                let location = format!("{name}, step {}, task {}", step + 1, task + 1);
                failures.extend(warnings.into_iter().map(|message| format!("{location}: {message}")));
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// How long a slow reader lets the run play before starting the lesson. All scheduled events have fired by then.
const SLOW_READER_DELAY: Time = Time(150_000_000);

#[test]
fn a_slow_reader_can_complete_every_task_and_none_completes_early() {
    let mut failures = Vec::new();
    for name in builtins() {
        let document = load_scenario(name);
        let mut player = open_document(document.clone());
        player.dispatch(Action::Speed(FAST_SPEED));
        player.dispatch(Action::Seek(SLOW_READER_DELAY));
        while player.timeline().now() < SLOW_READER_DELAY {
            player.frame(FRAME);
        }
        for (step, spec) in steps(&document).iter().enumerate() {
            player.dispatch(Action::Step(step));
            for (task, spec) in spec.tasks.iter().enumerate() {
                let location = format!("{name}, step {}, task {}, “{}”", step + 1, task + 1, spec.text);
                if step > 0 && task == 0 && player.is_task_complete(step, task) {
                    failures.push(format!("{location}: completed before its step was opened"));
                }
                player.dispatch(Action::ShowTask(task));
                let mut warnings = Vec::new();
                let mut frames = 0;
                while !player.is_task_complete(step, task) && frames < MAX_TASK_FRAMES {
                    player.frame(FRAME);
                    collect_warnings(&mut player, &mut warnings);
                    frames += 1;
                }
                if !player.is_task_complete(step, task) {
                    warnings.push("is not completed".to_owned());
                }
                failures.extend(warnings.into_iter().map(|message| format!("{location}: {message}")));
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

fn without_demonstrations(name: &str) -> Document {
    let mut document = load_scenario(name);
    let steps = document.lesson.iter_mut().flat_map(|lesson| &mut lesson.steps);
    steps.flat_map(|step| &mut step.tasks).for_each(|task| task.show.clear());
    document
}

#[test]
fn tasks_do_not_complete_without_their_actions() {
    let mut failures = Vec::new();
    for name in builtins() {
        let document = load_scenario(name);
        let mut player = open_document(without_demonstrations(name));
        player.dispatch(Action::Seek(IDLE_DURATION));
        while player.timeline().now() < IDLE_DURATION {
            player.frame(FRAME);
        }
        for (step, spec) in steps(&document).iter().enumerate() {
            for (task, spec) in spec.tasks.iter().enumerate().filter(|(_, task)| !task.show.is_empty()) {
                let location = (name, step + 1, task + 1);
                let is_scheduled = SCHEDULED_TASKS
                    .iter()
                    .any(|(scenario, step_number, spec, _)| (*scenario, *step_number, *spec) == location);
                // This uses only the run's state, because no step has been opened.
                let completed_unaided = player.timeline().run().tasks(step)[task].is_some();
                if completed_unaided != is_scheduled {
                    failures.push(format!(
                        "{location:?}, “{}”: completion without user action does not match the list of scheduled tasks",
                        spec.text
                    ));
                }
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn a_lesson_without_its_actions_fails_the_check() {
    let failures = autoplay("swim", &without_demonstrations("swim"), FAST_SPEED);
    let has_failure = |text: &str| failures.iter().any(|failure| failure.starts_with("swim") && failure.contains(text));
    assert!(has_failure("step 2, task 1, “Kill a {member|member}” is not completed"), "{failures:#?}");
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
    let parameters_of = |name: &str, step: usize| {
        let document = load_scenario(name);
        let mut player = open_document(document.clone());
        player.dispatch(Action::Step(step - 1));
        step_parameters(&player)
            .iter()
            .map(|parameter| document.dials[parameter.place].name.clone())
            .collect::<Vec<_>>()
    };
    assert_eq!(parameters_of("chat", 1), Vec::<String>::new());
    assert_eq!(parameters_of("chat", 6), ["acknowledge", "rate"]);
    assert_eq!(parameters_of("one-computer", 3), ["rate"], "the text mentions it, although no task sets it");
    assert_eq!(parameters_of("quorum", 3), ["r", "w", "rate"], "the text mentions the rate");
    assert_eq!(
        parameters_of("quorum", 5),
        ["versions", "sloppy"],
        "parameters that only reset the previous step are omitted"
    );
    assert_eq!(parameters_of("raft", 4), ["shortest", "longest", "pre-vote"]);
}

#[test]
fn no_lesson_assumes_a_keyboard() {
    for name in builtins() {
        let document = load_scenario(name);
        let texts = steps(&document)
            .iter()
            .flat_map(|step| [&step.text].into_iter().chain(step.tasks.iter().map(|task| &task.text)));
        for text in texts.chain([&document.hint]) {
            // These phrases are about data keys, not keyboard keys.
            let plain = text.replace("key's", "").replace("key’s", "").replace("key 0, the hottest key", "");
            let words: Vec<&str> = plain.split(|letter: char| !letter.is_alphanumeric()).collect();
            let key = |pair: &&[&str]| matches!(pair[0], "press" | "Press" | "key") && pair[1].len() == 1;
            assert_eq!(words.windows(2).find(key), None, "{name}: {text}");
            assert!(!text.contains("Escape"), "{name}: {text}");
        }
    }
}

#[test]
fn a_slider_has_every_value_that_a_lesson_sets() {
    let number = |value: &Value| match value {
        Value::Text(text) => Micros::parse(text).map_or(f64::NAN, |duration| duration.0 as f64),
        Value::Number(number) => *number,
        Value::Flag(_) => f64::NAN,
    };
    for name in builtins() {
        let document = load_scenario(name);
        let parameters = parameters(&open_document(document.clone()));
        let actions = steps(&document).iter().flat_map(|step| &step.tasks).flat_map(|task| &task.show);
        for (parameter, value) in actions.filter_map(|action| action.act.parameter_change()) {
            let model = parameters
                .iter()
                .find(|model| document.dials[model.place].name == parameter)
                .expect("a known parameter");
            let Some(slider) = Slider::of(model.field.kind, model.range) else { continue };
            let nearest = slider.value(slider.notch(&value));
            assert!(
                (number(&nearest) - number(&value)).abs() < 1e-9,
                "{name}: the slider for {parameter} rounds {value} to {nearest}"
            );
        }
    }
}
