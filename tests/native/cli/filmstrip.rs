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
fn an_unknown_name_in_a_story_is_an_error() {
    let text = check_with("story.mark = [\"sever-1\"]").text();
    assert!(text.contains("story") && text.contains("sever-1"), "{text}");
}
