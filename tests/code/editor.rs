//! The code workspace, through the player.

use std::cell::Cell;
use std::rc::Rc;

use faultline::editor::{EditCommand, Start};
use faultline::player::{Action, CodeAction, CompareAction, Player, comparison_sides, workspace_json};
use faultline::scenario::{Code, Document, MAX_DOCUMENT_BYTES, builtin};
use faultline::sim::Time;
use serde_json::{Value, json};

const EXERCISE: &str = "write-broadcast-partitions";
const SOLUTION: &str = include_str!("course/write-broadcast-partitions/reference.js");
const TICKER: &str = "require('faultline/node'); let count = 0;\nsetInterval(() => console.error(++count), 10);";

fn open(mut document: Document) -> Player {
    document.exercise.as_mut().unwrap().seeds = 3;
    let mut player = Player::new(Rc::new(document)).unwrap();
    player.dispatch(Action::Code(CodeAction::Focus(true)));
    player
}

fn open_exercise() -> Player {
    open(builtin(EXERCISE).unwrap())
}

fn starter() -> Code {
    builtin(EXERCISE).unwrap().code.unwrap()
}

fn program(text: &str) -> Code {
    let mut code = starter();
    code.files.insert("main.js".to_owned(), text.to_owned());
    code
}

/// Plays until the player pauses by itself, and returns the workspace's model.
fn settle(player: &mut Player) -> Value {
    assert!((0..10_000).any(|_| !player.frame(0.1)), "the player never pauses");
    serde_json::from_str(&workspace_json(player).unwrap()).unwrap()
}

fn perform(player: &mut Player, action: CodeAction) -> Value {
    player.dispatch(Action::Code(action));
    settle(player)
}

fn seek(player: &mut Player, ms: u64) -> Value {
    player.dispatch(Action::Pause);
    player.dispatch(Action::Seek(Time(ms * 1_000)));
    settle(player)
}

fn fragment(player: &Player) -> String {
    let (moment, display) = player.share();
    player.link(&moment, &display).0.fragment
}

fn rows(list: &Value) -> std::slice::Iter<'_, Value> {
    list.as_array().unwrap().iter()
}

#[test]
fn the_console_is_bounded_and_follows_the_cursor_across_a_crash() {
    let mut player = open_exercise();
    player.dispatch(Action::Code(CodeAction::Run(program(TICKER))));
    for (ms, command) in [(25, "kill n1"), (40, "restart n1")] {
        seek(&mut player, ms);
        player.run_command("act", command, "").unwrap();
    }
    let early = seek(&mut player, 55)["console"].clone();
    let texts: Vec<_> = rows(&early).filter(|row| row["label"] == "n1").map(|row| &row["text"]).collect();
    assert_eq!(texts[..4], ["1", "2", "n1 crashed", "n1 restarts"]);
    assert_eq!(early[0]["line"], 2);

    let late = seek(&mut player, 12_900)["console"].clone();
    assert_eq!(rows(&late).len(), 500);
    assert_eq!(seek(&mut player, 55)["console"], early);
    assert_eq!(seek(&mut player, 12_900)["console"], late);
}

#[test]
fn an_error_pauses_the_run_and_has_its_line() {
    let runtime_error = "require('faultline/node');\nsetTimeout(() => missing(), 1);";
    for (text, kind) in [("\nlet = = 1;", "syntax-error"), (runtime_error, "uncaught-exception")] {
        let model = perform(&mut open_exercise(), CodeAction::Run(program(text)));
        let found = json!([model["failure"]["kind"], model["error"]["file"], model["error"]["line"], model["isOver"]]);
        assert_eq!(found, json!([kind, "main.js", 2, false]));
    }
}

#[test]
fn evidence_leads_to_the_sending_line_after_the_log_has_dropped_it() {
    let text = format!("{}\nsetInterval(() => console.error(1), 4);", starter().files.get("main.js").unwrap());
    let mut player = open_exercise();
    let failed = perform(&mut player, CodeAction::Run(program(&text)));
    let lost = rows(&failed["evidence"]).position(|row| row["kind"] == "lost").unwrap();
    let oldest_logged = player.timeline().log().iter().next().unwrap().at;

    let shown = perform(&mut player, CodeAction::ShowEvidence(lost));
    assert!(player.timeline().now() < oldest_logged);
    assert_eq!(shown["selection"]["line"], text.lines().position(|line| line.contains("node.send")).unwrap() + 1);
    assert_eq!((&shown["failure"], &shown["evidence"]), (&failed["failure"], &failed["evidence"]));
}

#[test]
fn a_fix_runs_under_the_faults_of_the_failed_seed() {
    let mut player = open_exercise();
    let failed = perform(&mut player, CodeAction::Check(starter()));
    assert_ne!(failed["failure"]["label"].as_str().unwrap(), "");
    let inputs = |player: &Player| (player.timeline().seed(), player.timeline().actions().to_vec());
    let found = inputs(&player);
    assert!(!found.1.is_empty() && player.timeline().document().cues.is_empty());

    let fixed = perform(&mut player, CodeAction::Run(program(SOLUTION)));
    assert_eq!(inputs(&player), found);
    assert!(fixed["isOver"] == true && rows(&fixed["goals"]).all(|goal| goal["kind"] == "holds"), "{fixed}");

    seek(&mut player, 1);
    let linked = Player::from_link(&fragment(&player), true).unwrap();
    assert_eq!((inputs(&linked), &linked.timeline().document().code), (found, &Some(program(SOLUTION))));

    assert!(perform(&mut player, CodeAction::RestoreRun)["variant"].is_null());
    assert_eq!(player.timeline().document().cues, builtin(EXERCISE).unwrap().cues);
    assert_eq!(player.timeline().document().code, Some(program(SOLUTION)));
}

#[test]
fn a_pass_applies_only_to_the_checked_code_and_scenario() {
    let mut player = open_exercise();
    // With fewer seeds than the built-in exercise has, it is not "solved".
    assert_eq!(perform(&mut player, CodeAction::Check(program(SOLUTION)))["check"]["kind"], "passed");
    assert_eq!(perform(&mut player, CodeAction::Run(starter()))["check"]["kind"], "idle");
}

#[test]
fn code_that_fits_in_no_document_is_refused() {
    let mut player = open_exercise();
    player.dispatch(Action::Code(CodeAction::RunToEnd(program(&" ".repeat(MAX_DOCUMENT_BYTES)))));
    assert!(player.notices()[0].told.contains(&MAX_DOCUMENT_BYTES.to_string()));
    assert_eq!(player.timeline().document().code, Some(starter()));
}

#[test]
fn compare_pins_the_previous_code() {
    let mut player = open_exercise();
    player.dispatch(Action::Code(CodeAction::Run(program(SOLUTION))));
    player.dispatch(Action::Compare(CompareAction::Pin));
    seek(&mut player, 12_000);
    assert!(player.pinned().unwrap().run().violation_count() > 0);
    assert_eq!(player.timeline().run().violation_count(), 0);
    assert_eq!(comparison_sides(&player).unwrap(), ["Code: original", "Code: edited"]);
}

#[test]
fn the_clock_shortens_frames_without_changing_the_run() {
    thread_local!(static NOW: Cell<f64> = const { Cell::new(0.0) });
    let mut sender = open_exercise();
    seek(&mut sender, 4_000);
    let mut player = Player::from_link(&fragment(&sender), true).unwrap();
    // Each step seems to take 10 ms.
    player.set_clock(|| NOW.replace(NOW.get() + 10.0));
    player.frame(0.1);
    assert_eq!(player.timeline().run().steps(), 5);
    settle(&mut player);
    assert_eq!(player.timeline().run().digest(), sender.timeline().run().digest());

    player.dispatch(Action::Compare(CompareAction::Pin));
    assert_eq!(player.pinned().unwrap().run().steps(), 5);
}

#[test]
fn the_scenario_editor_leaves_the_code_alone() {
    let mut document = builtin(EXERCISE).unwrap();
    for path in ["lib/a[0].b.js", "events", "group"] {
        document.code.as_mut().unwrap().files.insert(path.to_owned(), "nodes".to_owned());
    }
    let mut player = open(document.clone());
    let group = document.groups.iter().position(|group| group.name == "nodes").unwrap();
    let rename = EditCommand::Write(format!("groups[{group}].name"), "servers".to_owned());
    for edit in [EditCommand::Start(Start::Copy(Rc::new(document.clone()))), rename] {
        player.dispatch(Action::Edit(Rc::new(edit)));
    }
    let edited = player.timeline().document();
    assert_eq!((&*edited.nemesis.as_ref().unwrap().group, &edited.code), ("servers", &document.code));
}
