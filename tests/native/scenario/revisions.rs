//! Links to the earlier revisions of steps and exercises, which are graded as they were when they were handed out.
#![expect(clippy::disallowed_methods, reason = "the tests read the stored revisions")]

use std::fs;

use faultline::link;
use faultline::player::{Action, GuideAction, Player, Slider, guide_parameters, translatable_texts};

use crate::shared::player::play_step;

/// Returns the scenario, the revision and the changes of each file in `static/revisions`.
fn kept_revisions() -> Vec<(String, u32, toml::Table)> {
    let paths = fs::read_dir("static/revisions").expect("a folder").map(|entry| entry.expect("readable").path());
    let revisions = paths.map(|path| {
        let stem = path.file_stem().expect("a name").to_string_lossy().into_owned();
        let (name, revision) = stem.rsplit_once('-').expect("NAME-REVISION.toml");
        let changes = fs::read_to_string(&path).expect("readable").parse().expect("valid TOML");
        (name.to_owned(), revision.parse().expect("a number"), changes)
    });
    revisions.collect()
}

/// Returns the scenario, the revision and the number of each changed step. An exercise has no steps.
fn kept_steps() -> Vec<(String, u32, String)> {
    let mut steps = Vec::new();
    for (name, revision, changes) in kept_revisions() {
        let numbers = changes.get("steps").into_iter().flat_map(|steps| steps.as_table().expect("a table").keys());
        steps.extend(numbers.map(|number| (name.clone(), revision, number.clone())));
    }
    assert!(!steps.is_empty());
    steps
}

fn open(fragment: &str) -> Player {
    let mut player = Player::from_link(fragment, true).expect("a valid link");
    player.offer_lesson(false);
    player
}

#[test]
fn an_earlier_step_opens_without_a_notice_and_still_has_its_result() {
    for (name, revision, step) in kept_steps() {
        let fragment = format!("1~{name}.r~{revision}.step~{step}.end");
        let decoded = link::read(&fragment).expect("a valid link");
        assert_eq!((decoded.moment.document.revision, decoded.notes), (revision, Vec::new()), "{name}");
        assert_eq!(decoded.moment.document.problems(), [], "{name}");

        let mut player = open(&fragment);
        if player.guided_step().expect("a guided step").result.is_some() {
            player.dispatch(Action::ShowTask(0));
            assert!(play_step(&mut player, 0.1).is_expected, "{name}, step {step}");
        }
        let (moment, display) = player.share();
        let shared = link::read(&link::write(&moment, &display).fragment).expect("a valid link");
        assert_eq!(shared.moment.document.revision, revision, "{name}");
    }
}

#[test]
fn an_earlier_revision_is_translated() {
    for (name, revision, _) in kept_revisions() {
        let document = link::read(&format!("1~{name}.r~{revision}.end")).expect("a valid link").moment.document;
        assert_eq!(document.revision, revision, "{name}");
        let catalog = fs::read_to_string(format!("static/lang/zh-Hans/lessons/{name}.json")).expect("readable");
        let catalog: serde_json::Value = serde_json::from_str(&catalog).expect("valid JSON");
        let lacking: Vec<_> =
            translatable_texts(&document).into_iter().filter(|(key, _)| catalog[key].is_null()).collect();
        assert_eq!(lacking, [], "{name}");
    }
}

#[test]
fn the_midpoints_solve_the_cache_challenge_only_in_a_link_to_its_first_revision() {
    let is_solved = |fragment: &str| {
        let mut player = open(fragment);
        for model in guide_parameters(&player) {
            let slider = Slider::of(model.field.kind, model.range);
            slider
                .into_iter()
                .for_each(|slider| player.dispatch(Action::Turn(model.place, slider.value(slider.last() / 2))));
        }
        player.dispatch(Action::Guide(GuideAction::Act));
        play_step(&mut player, 0.1).is_expected
    };
    assert!(is_solved("1~cache.r~1.e~6.step~6.end"));
    assert!(!is_solved("1~cache.step~6.end"));
}
