//! `faultline lesson` as a check of the picture.

use crate::shared::binary::{faultline, run_with_stdin};

const LESSON: &str = include_str!("../../fixtures/lessons/experiments.toml");

fn check_with(story: &str) -> crate::shared::binary::CommandResult {
    let lesson = LESSON.replacen("setup.at = \"2s\"", &format!("setup.at = \"2s\"\n{story}"), 1);
    run_with_stdin(&["lesson", "-", "--step", "1", "--runs", "1"], &lesson)
}

#[test]
fn a_filmstrip_has_sheets_a_result_and_the_time_of_each_label() {
    let folder = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("filmstrip");
    let path = folder.to_string_lossy();
    faultline(&["lesson", "crdt", "--step", "1", "--filmstrip", &path, "--size", "400x300"])
        .expect(0, &["s  10 likes"]);
    assert!(["crdt-1-01.png", "crdt-1-result.png"].iter().all(|name| folder.join(name).is_file()));
}

#[test]
fn a_story_that_does_not_match_the_run_is_a_problem() {
    check_with("story.follow = [{ messages = [\"Vote\"] }]").expect(1, &["story.follow matches no message"]);
    check_with("story.hold.when.happened.event = \"paused\"").expect(1, &["the moment of story.hold does not come"]);
}

#[test]
fn a_contact_sheet_has_every_result() {
    let folder = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("contact-sheet");
    faultline(&["lesson", "crdt", "--step", "1", "--contact-sheet", &folder.to_string_lossy()])
        .expect(0, &["crdt-1.png"]);
    assert!(folder.join("crdt-1.png").is_file());
}

#[test]
fn a_picture_that_cannot_be_read_is_reported_for_its_screen() {
    let sentence = "This sentence is much too long to fit on the screen of an ordinary phone";
    let report = check_with(&format!("story.actions = [\"{sentence}\"]")).text();
    assert!(report.contains("picture: in the result at 390×844, \"This sentence is"), "{report}");
    assert!(!report.contains("at 1280×720, \"This sentence is"), "{report}");
}

#[test]
#[expect(clippy::disallowed_methods, reason = "the test reads the file that the command wrote")]
fn an_animation_of_a_guided_link_has_its_cards_and_events() {
    let mut player = crate::shared::player::open("two-phase-commit");
    player.offer_lesson(false);
    player.dispatch(faultline::player::Action::ShowTask(0));
    crate::shared::player::play_step(&mut player, 0.1);
    let (moment, view) = player.share();
    let link = player.link(&moment, &view).0.fragment;
    let file = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("guided.svg");
    let path = file.to_string_lossy();
    faultline(&["animate", &link, "--out", &path]).expect(0, &["bytes"]);
    let svg = std::fs::read_to_string(&file).expect("it was written");
    assert!(svg.contains("$410") && svg.contains("The coordinator asks each bank"));
}

#[test]
fn an_unknown_name_in_a_story_is_an_error() {
    let text = check_with("story.mark = [\"sever-1\"]").text();
    assert!(text.contains("story") && text.contains("sever-1"), "{text}");
}
