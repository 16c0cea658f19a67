//! Golden transcripts and images, so that any change to user-visible output appears as a readable diff.
//! `UPDATE_GOLDEN=1 cargo test --test native golden` updates them.

use faultline::link::{ViewState, write};
use faultline::scenario::SimAction;
use faultline::sim::{Micros, Time};
use faultline::timeline::{Cursor, Moment, TimedAction};

use crate::shared::assert_golden;
use crate::shared::binary::faultline;
use crate::shared::sim::scenario;

/// Returns the stdout of a command that must succeed.
fn stdout(arguments: &[&str]) -> String {
    faultline(arguments).success().to_owned()
}

/// A link to the chat service in which `sender-1` is killed after five seconds.
fn killed_sender_link() -> String {
    let document = scenario("chat");
    let at = |seconds| Time(Micros::secs(seconds).0);
    let kill = SimAction::Kill { node: "sender-1".to_owned(), disk: false };
    let moment = Moment {
        seed: document.seed,
        document,
        settings: Vec::new(),
        acts: vec![TimedAction { at: at(5), act: kill }],
        cursor: Cursor { at: at(9), steps: None },
    };
    write(&moment, &ViewState::default()).fragment
}

#[test]
fn chat_startup_matches_golden_transcript() {
    assert_golden!("chat.txt", stdout(&["trace", "chat", "--until", "3s"]));
}

#[test]
fn sender_replacement_matches_golden_transcript() {
    let actual = stdout(&["trace", &killed_sender_link(), "--from", "4900ms", "--until", "7s"]);
    assert_golden!("chat-killed-sender.txt", actual);
}

#[test]
fn chat_matches_golden_svg() {
    assert_golden!("chat.svg", stdout(&["svg", "chat", "--at", "3s"]));
}

#[test]
fn killed_sender_matches_dark_narrow_golden_svg() {
    let actual = stdout(&["svg", &killed_sender_link(), "--at", "5100ms", "--theme", "dark", "--size", "390x700"]);
    assert_golden!("chat-killed-sender.svg", actual);
}

#[test]
fn killed_sender_matches_golden_space_time_diagram() {
    let actual =
        stdout(&["svg", &killed_sender_link(), "--at", "5800ms", "--view", "space-time", "--size", "1200x420"]);
    assert_golden!("chat-killed-sender-space-time.svg", actual,);
}
