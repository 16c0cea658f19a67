//! A command that has tested nothing says so, instead of looking like a pass.

use std::rc::Rc;

use faultline::player::{Action, CompareAction, Player, comparison};
use serde_json::json;

use crate::shared::binary::{CommandResult, INPUTS, run_in};
use crate::shared::sim::{kill, parse_document, secs};

const NEVER_TRIGGERED: &str = "never-triggered.toml";
const CRASHES: [&str; 2] = ["--fault-plan", r#"faults = ["kill"], targets = ["api"], every = "2s", repair = "1ms""#];

fn faultline(arguments: &[&str]) -> CommandResult {
    run_in(INPUTS, arguments)
}

#[test]
fn a_trigger_that_never_fired_is_reported() {
    for command in ["run", "report"] {
        faultline(&[command, NEVER_TRIGGERED]).expect(0, &["holds (never triggered)", "Its trigger has never fired"]);
        let triggered = faultline(&[&[command, NEVER_TRIGGERED], &CRASHES[..]].concat());
        assert!(!triggered.stdout.contains("never fired"), "{}", triggered.stdout);
    }
    let check = |arguments: &[&str]| faultline(&[&["run", "--json"], arguments].concat()).json()["checks"][0].clone();
    let untriggered = check(&[NEVER_TRIGGERED]);
    assert_eq!([&untriggered["verdict"], &untriggered["triggered"]], [&json!("holds"), &json!(false)]);
    assert_eq!(check(&[NEVER_TRIGGERED, CRASHES[0], CRASHES[1]])["triggered"], true);
    assert_eq!(check(&["numbers.toml"]).get("triggered"), Some(&json!(null)));
}

#[test]
fn a_comparison_reports_a_trigger_that_never_fired() {
    faultline(&["compare", NEVER_TRIGGERED]).expect(0, &["holds (never triggered)"]);
    assert_eq!(faultline(&["compare", NEVER_TRIGGERED, "--json"]).json()["verdicts"][0]["b_triggered"], false);

    let document = parse_document(include_str!("../../fixtures/inputs/never-triggered.toml"));
    let mut player = Player::new(Rc::new(document)).unwrap();
    player.dispatch(Action::Compare(CompareAction::Pin));
    player.dispatch(Action::Act(kill("api-1")));
    player.dispatch(Action::Seek(secs(3)));
    while player.advance_seek() {}
    let row = comparison(&player).unwrap().rows.into_iter().find(|row| row.values[1] == "violated").unwrap();
    assert_eq!(row.values, ["holds (never triggered)", "violated"]);
    assert_eq!(row.is_better, None, "A was not tested");
}

#[test]
fn a_search_reports_a_trigger_that_fired_in_no_run() {
    let search = ["hunt", NEVER_TRIGGERED, "--runs", "2", "--until", "100ms"];
    faultline(&search).expect(0, &["Never triggered, and so not tested: recovers."]);
    assert_eq!(faultline(&[&search[..], &["--json"]].concat()).json()["never_triggered"], json!(["recovers"]));
    let triggered = faultline(&["hunt", "overload", "--runs", "1", "--until", "12s", "--json"]).json();
    assert_eq!([&triggered["verdict"], &triggered["never_triggered"]], [&json!("holds"), &json!([])]);
}

#[test]
fn a_filter_that_selects_nothing_is_an_error() {
    faultline(&["validate", "only-nothing.expect.toml", "--only", "heavy"]).expect(2, &["no case matches --only"]);
    faultline(&["validate", "only-nothing.expect.toml", "--only", "light"]).expect(0, &["agrees"]);
    for command in [&["run"][..], &["trace"], &["export", "--format", "jsonl"]] {
        faultline(&[command, &[NEVER_TRIGGERED, "--from", "21s"]].concat())
            .expect(2, &["--from 21s is later than the end of the run, 20s"]);
    }
}

#[test]
fn the_api_reports_a_search_that_tested_nothing() {
    let search = |checks: &str, runs| {
        let groups = r#"groups = [{ name = "clients", kind = "generator" }, { name = "api", kind = "server" }]"#;
        let links = r#"links = [{ between = ["clients", "api"] }]"#;
        let text = format!("name = 'a'\ntitle = 'A'\nduration = '5s'\n{groups}\n{links}\nchecks = [{checks}]");
        faultline::Scenario::parse(&text).unwrap().find_failure(runs).map(|failure| failure.is_some())
    };
    let holds = "'messages'";
    let undecided = "{ eventually = { name = 'late', within = '1h', holds.after = '30min' } }";
    assert!(matches!(search(holds, 3), Ok(false)));
    for (checks, runs) in [("", 3), (undecided, 3), (holds, 0)] {
        let result = search(checks, runs);
        assert!(matches!(result, Err(faultline::Error::Inconclusive(_))), "{checks}: {result:?}");
    }
}
