//! The catalogs in `static/lang`, and that a translation changes nothing but text.
#![expect(clippy::disallowed_methods, reason = "the tests read the catalogs and the sources")]

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use faultline::player::{Action, Player, StepModel, TextSpan, lesson_steps, parse_markup};
use faultline::scenario::{builtin, builtins};
use faultline::sim::Time;

use crate::shared::sim::scenario;

const CHINESE_DIR: &str = "static/lang/zh-Hans";

fn list_files(folder: impl AsRef<Path>) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    paths.flat_map(|path| if path.is_dir() { list_files(path) } else { vec![path] }).collect()
}

fn catalog(path: impl AsRef<Path>) -> BTreeMap<String, String> {
    serde_json::from_str(&fs::read_to_string(path).unwrap()).unwrap()
}

fn plain_text(parts: &[TextSpan]) -> String {
    parts.iter().map(TextSpan::text).collect()
}

fn count_terms(parts: &[TextSpan]) -> usize {
    parts.iter().filter(|part| matches!(part, TextSpan::Term(..))).count()
}

#[test]
fn every_lesson_is_translated_in_its_own_file() {
    for name in builtins() {
        let catalog = catalog(format!("{CHINESE_DIR}/lessons/{name}.json"));
        let document = builtin(name).unwrap();
        let mut texts =
            vec![parse_markup(&document.title), parse_markup(&document.summary), parse_markup(&document.hint)];
        texts.extend(document.dials.iter().map(|parameter| parse_markup(&parameter.title)));
        for step in lesson_steps(&Player::new(Rc::new(document)).unwrap()) {
            texts.extend(StepModel::text_paragraphs(&step).into_iter().chain([parse_markup(&step.title)]));
            texts.extend(step.tasks.into_iter().map(|task| task.text));
        }
        for english in texts {
            let translation =
                catalog.get(&plain_text(&english)).unwrap_or_else(|| panic!("{name} lacks {:?}", plain_text(&english)));
            assert_eq!(count_terms(&parse_markup(translation)), count_terms(&english), "{name}: {translation}");
        }
    }
}

#[test]
fn every_interface_entry_is_still_in_the_source() {
    // Line breaks, escapes and comment markers differ between a source file and the text that it holds.
    let letters = |text: &str| text.replace("\\n", "").chars().filter(|c| c.is_alphanumeric()).collect::<String>();
    let sources = ["src", "static/site", "static/templates"]
        .into_iter()
        .flat_map(list_files)
        .chain(["build.rs".into(), "static/glossary.toml".into()]);
    let source: String = sources.filter_map(|path| fs::read_to_string(path).ok()).map(|text| letters(&text)).collect();
    let catalogs = list_files(CHINESE_DIR).into_iter().filter(|path| path.parent() == Some(Path::new(CHINESE_DIR)));
    let stale: Vec<String> =
        catalogs.flat_map(|path| catalog(path).into_keys()).filter(|key| !source.contains(&letters(key))).collect();
    assert_eq!(stale, [""; 0]);
}

#[test]
fn a_translation_changes_no_run_and_no_link() {
    let run = |name: &str| {
        let mut player = Player::new(scenario(name)).unwrap();
        player.dispatch(Action::Seek(Time(15_000_000)));
        while player.advance_seek() {}
        (player.timeline().run().digest(), player.link(&player.moment(), &player.display_state()).0.fragment)
    };
    for name in builtins() {
        faultline::i18n::set_catalog(None);
        let english = run(name);
        faultline::i18n::set_catalog(Some(|text| {
            (text.contains('{') || !text.contains(' ')).then(|| format!("译{text}"))
        }));
        assert_eq!(run(name), english, "{name}");
    }
    faultline::i18n::set_catalog(None);
}
