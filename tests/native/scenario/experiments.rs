//! How a guided step responds to what the reader does.

use faultline::ProblemKind::{InvalidValue, UnknownName};
use faultline::player::{Action, GuideAction, Player, ResultModel, StepPhase, guide};
use faultline::scenario::{Document, SimAction};
use faultline::sim::Value;

use crate::shared::binary::run_with_stdin;
use crate::shared::length::quick_or_long;
use crate::shared::player::{kill, open_document, play_step, seek};
use crate::shared::sim::{parse_document, secs};

const LESSON: &str = include_str!("../../fixtures/lessons/experiments.toml");
const FRAME: f64 = 0.1;

fn enter(step: usize) -> Player {
    let mut player = open_document(parse_document(LESSON));
    player.offer_lesson(false);
    player.dispatch(Action::Step(step));
    player
}

fn value(result: &ResultModel, name: &str) -> String {
    result.values().find(|(known, _)| *known == name).expect("the step has the value").1
}

#[test]
fn the_reader_may_act_by_hand_on_any_matching_node() {
    let mut player = enter(0);
    player.dispatch(kill("server-2"));
    let result = play_step(&mut player, FRAME);
    assert_eq!((result.is_expected, result.answer, value(&result, "target")), (true, Some(1), "server-2".to_owned()));
    assert_eq!((player.finished_steps(), player.playing()), (&[0][..], false));
}

#[test]
fn a_value_before_the_action_does_not_include_its_effect() {
    let mut player = enter(0);
    player.dispatch(Action::Guide(GuideAction::Act));
    let result = play_step(&mut player, FRAME);
    assert_eq!([value(&result, "were_up"), value(&result, "are_up")], ["2", "1"]);
}

#[test]
fn only_a_wrong_guess_gets_its_explanation() {
    let wrong_guess = |guess: usize| {
        let mut player = enter(0);
        player.dispatch(Action::Guide(GuideAction::Answer(guess)));
        player.dispatch(Action::Guide(GuideAction::Act));
        play_step(&mut player, FRAME).wrong_guess
    };
    assert_eq!([wrong_guess(0), wrong_guess(1)], [Some(0), None]);
}

#[test]
fn a_step_starts_over_while_a_slow_reader_thinks() {
    let mut player = enter(0);
    player.dispatch(Action::Guide(GuideAction::Answer(1)));
    let latest = (0..3_000).map(|_| (player.frame(FRAME), player.timeline().now()).1).max();
    assert!(latest > Some(secs(40)) && latest < Some(secs(48)), "{latest:?}");
    assert!(player.playing() && guide(&player).is_some_and(|model| model.guess == Some(1)));
}

#[test]
fn the_action_of_a_paused_step_happens_at_its_start_even_after_playing() {
    let mut player = open_document(parse_document(&LESSON.replacen(
        "setup.at = \"2s\"",
        "setup = { at = \"2s\", paused = true }",
        1,
    )));
    player.offer_lesson(false);
    seek(&mut player, secs(9));
    player.dispatch(Action::Guide(GuideAction::Act));
    assert_eq!(player.timeline().actions()[0].at, secs(2));
}

#[test]
fn a_range_error_names_only_the_bound_that_the_parameter_has() {
    let problem = parse_document(LESSON).parameter("retries", &Value::Number(9.0)).map(|_| ()).expect_err("above 3");
    assert_eq!(problem.told, "expected at most 3, found 9");
}

#[test]
fn another_action_gets_its_own_measurement_and_no_explanation() {
    let mut player = enter(0);
    player.dispatch(Action::Act(SimAction::Add { what: "servers".to_owned(), name: None }));
    let result = play_step(&mut player, FRAME);
    assert_eq!((result.is_expected, result.answer, &*result.paragraphs[0]), (false, None, "{=failed} failed."));
    assert!(result.remark.is_some_and(|remark| remark.starts_with("You tried something else")));
    assert!(player.finished_steps().is_empty());
}

#[test]
fn the_result_follows_rewinding_and_travels_in_a_link() {
    let mut player = enter(0);
    (0..7).for_each(|_| _ = player.frame(FRAME));
    player.dispatch(Action::Guide(GuideAction::Act));
    let result = play_step(&mut player, FRAME);
    let (moment, view) = player.share();
    let mut recipient = Player::from_link(&player.link(&moment, &view).0.fragment, true).expect("the link opens");
    while recipient.advance_seek() {}
    assert!(recipient.is_guided());
    assert_eq!(guide(&recipient).and_then(|model| model.result), Some(result.clone()));
    assert!(recipient.finished_steps().is_empty(), "another person's run earns no progress");

    let end = player.timeline().now();
    seek(&mut player, secs(2));
    assert_eq!(player.step_phase(), StepPhase::Asking);
    seek(&mut player, end);
    assert_eq!(guide(&player).and_then(|model| model.result), Some(result));
}

#[test]
fn again_restores_the_start_and_keeps_the_previous_run_reachable() {
    let mut player = enter(0);
    let start = player.timeline().run().digest();
    player.dispatch(kill("server-1"));
    play_step(&mut player, FRAME);
    let end = player.timeline().run().digest();
    player.dispatch(Action::Guide(GuideAction::Again));
    assert_eq!((player.timeline().run().digest(), player.step_phase()), (start, StepPhase::Asking));
    player.dispatch(Action::Return);
    while player.advance_seek() {}
    assert_eq!(player.timeline().run().digest(), end);
}

#[test]
fn a_challenge_counts_only_the_actions_that_it_allows() {
    let solves = |nodes: &[&str]| {
        let mut player = enter(1);
        nodes.iter().for_each(|node| player.dispatch(kill(node)));
        (play_step(&mut player, FRAME).is_expected, player.finished_steps() == [1])
    };
    assert_eq!(solves(&["server-2", "server-1"]), (true, true));
    assert_eq!(solves(&["servers"]), (false, false), "no tool acts on a whole group");
    assert_eq!(solves(&["clients-1", "server-1", "server-2"]), (false, false), "the clients are no target");
}

#[test]
fn a_fix_applies_from_the_start_and_watching_the_solution_earns_nothing() {
    let mut player = enter(2);
    player.dispatch(Action::Guide(GuideAction::Act));
    assert!(!play_step(&mut player, FRAME).is_expected);
    player.dispatch(Action::Guide(GuideAction::ShowSolution));
    assert_eq!(play_step(&mut player, FRAME).remark.as_deref(), Some("This is one solution."));
    assert_eq!(player.timeline().settings(), [("retries".to_owned(), Value::Number(3.0))]);
    assert!(player.finished_steps().is_empty());

    player.dispatch(Action::Guide(GuideAction::Again));
    player.dispatch(Action::Turn(0, Value::Number(3.0)));
    assert_eq!(player.timeline().settings(), [("retries".to_owned(), Value::Number(3.0))]);
    player.dispatch(Action::Guide(GuideAction::Act));
    assert!(play_step(&mut player, FRAME).is_expected && player.finished_steps() == [2]);
}

#[test]
fn the_check_reports_a_step_that_is_untrue() {
    let blind = quick_or_long("0", "40");
    let check = |from: &str, to: &str, problem: &str| {
        assert!(LESSON.contains(from), "{from}");
        let report =
            run_with_stdin(&["lesson", "-", "--runs", "3", "--blind", blind], &LESSON.replace(from, to)).text();
        assert!(report.contains(problem), "{report}");
    };
    check("Predict", "Guess", "problems: 0");
    check("failed > 30% and failed < 70%", "failed > 90%", "the answer, the goal or result.when is false");
    check("failed < 5%", "failed < 80%", "the answer \"None\" is true");
    check("If a server crashes", "In ‘Latency’", "question names ‘Latency’, which is not on the screen");
    check("\"arrivals\"", "\"arivals\"", "problem: lesson.steps[0].values.requests");
    check("errors == 0", "errors >= 0", "the challenge is solved without the reader");
}

#[test]
fn a_near_miss_must_not_get_the_last_sentence_of_the_solution() {
    let check = |key: &str| {
        let caption = format!("{{ when.after = \"2900ms\", text = \"All is well\"{key} }}");
        let others = "{ when.after = \"2100ms\", text = \"Clients wait\" }";
        let lesson = format!("{LESSON}story.actions = [\"A crash\"]\nstory.captions = [{others}, {caption}]\n");
        run_with_stdin(&["lesson", "-", "--step", "3", "--runs", "1", "--blind", "1", "--no-pictures"], &lesson).text()
    };
    let report = check("");
    assert!(report.contains("retries = 0 fails, but gets the solution's last sentence"), "{report}");
    for (key, place) in [(", solved = true", "evidence:"), (", solved = false", "near miss (retries = 0):")] {
        let report = check(key);
        let lines: Vec<&str> = report.lines().filter(|line| line.contains("All is well")).collect();
        assert!(matches!(lines[..], [line] if line.contains(place)), "{report}");
    }
}

#[test]
fn a_mistake_in_a_step_is_reported_with_its_place() {
    let problem = |from: &str, to: &str| {
        let problems = Document::from_toml(&LESSON.replace(from, to)).expect_err(to);
        (problems[0].kind, problems[0].to_string())
    };
    for (kind, from, to, place, cause) in [
        (InvalidValue, "failed < 5%", "faild < 5%", "lesson.steps[0].answers[0].when", "faild"),
        (InvalidValue, "failed < 5%", "failed <", "lesson.steps[0].answers[0].when", ""),
        (UnknownName, "{=target}", "{=node}", "lesson.steps[0].result.text", "node"),
        (UnknownName, "[\"retries\"]", "[\"retry\"]", "lesson.steps[2].screen.parameters", "retry"),
        (
            UnknownName,
            "targets = [\"servers\"]",
            "targets = [\"server\"]",
            "lesson.steps[1].challenge.targets",
            "servers",
        ),
    ] {
        let (found, text) = problem(from, to);
        assert_eq!(found, kind, "{text}");
        assert!(text.contains(place) && text.contains(cause), "{text}");
    }
}
