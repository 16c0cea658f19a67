//! The page gives files and links the same verdicts as the command line.
#![expect(clippy::disallowed_methods, reason = "the tests read files")]

use std::rc::Rc;

use faultline::editor::{Editor, templates};
use faultline::model::OverallVerdict;
use faultline::player::{Action, Player, verdict};
use faultline::scenario::{Document, builtin, builtins};
use faultline::sim::Time;

use crate::shared::binary::INPUTS;

fn read_input(name: &str) -> Vec<u8> {
    std::fs::read(format!("{INPUTS}/{name}")).expect(name)
}

fn open(name: &str) -> Player {
    Player::from_file(read_input(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}

/// Returns the badge's verdict at the end of the run.
fn final_verdict(mut player: Player) -> (OverallVerdict, String) {
    let document = player.timeline().document().clone();
    player.dispatch(Action::Seek(Time(document.length.0)));
    while player.timeline().now().0 < document.length.0 {
        player.frame(0.1);
    }
    verdict(&document, &player).unwrap()
}

fn notices(player: &Player) -> String {
    player.notices().iter().map(|notice| &*notice.told).collect()
}

#[test]
fn histories_get_their_verdicts() {
    for file in ["jepsen-log.log", "json-array.json", "comment-first.edn", "free-text-error.txt", "epoch-time.edn"] {
        assert_eq!(final_verdict(open(file)).0, OverallVerdict::Holds, "{file}");
    }
    for file in ["history-array.json", "silent-no-verdict.edn", "text-as-number.edn"] {
        assert_eq!(final_verdict(open(file)).0, OverallVerdict::Broken, "{file}");
    }
    let error = Player::from_file(read_input("called-twice.edn")).err().expect("the history is malformed");
    assert!(error.contains("line 2"), "{error}");
}

#[test]
fn a_history_can_be_checked_again_with_an_initial_value() {
    let player = open("starts-at-zero.txt");
    assert!(player.has_history());
    assert_eq!(final_verdict(player.recheck_history(None, "0").expect("a value")).0, OverallVerdict::Holds);
    assert!(player.recheck_history(None, "[0").is_err());
    assert_eq!(final_verdict(player).0, OverallVerdict::Broken);
}

#[test]
fn warnings_about_a_log_are_shown() {
    assert!(notices(&open("sender-missing.log")).contains("Line 5: no message is drawn"));
}

#[test]
fn a_skipped_action_is_shown() {
    let link = String::from_utf8(read_input("act-passed-over.txt")).unwrap();
    let mut player = Player::from_link(link.trim(), false).unwrap();
    while player.timeline().now() < Time(20_000_000) {
        player.frame(0.1);
    }
    assert!(notices(&player).contains("did you mean \"sender-1\""), "{}", notices(&player));
}

#[test]
fn a_check_of_an_unreported_metric_is_never_green() {
    let document = Document::from_toml(&String::from_utf8(read_input("false-green.toml")).unwrap());
    let document = Rc::new(document.unwrap());
    assert!(Editor::new(document.clone()).warnings()[0].told.contains("did you mean \"timed out\""));
    assert_eq!(final_verdict(Player::new(document).unwrap()), (OverallVerdict::Unknown, "not checked".to_owned()));
}

#[test]
fn scenarios_and_templates_read_only_what_their_components_report() {
    let templates = templates().iter().map(|template| Document::from_json(template.json).expect(template.name));
    for document in builtins().map(|name| builtin(name).expect(name)).chain(templates) {
        assert_eq!(document.warnings(), [], "{}", document.name);
    }
}
