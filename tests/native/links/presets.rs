//! Links that name the settings of a step or a playground.

use std::fmt::Write;

use faultline::link::{Builtins, ScenarioCatalog, read, write};
use faultline::player::Player;
use faultline::scenario::builtin;

const PINNED: &str = "tests/golden/presets.txt";

fn line(name: &str, revision: u32) -> String {
    let document = Builtins.find_revision(name, revision).unwrap();
    let steps = document
        .lesson
        .iter()
        .flat_map(|lesson| &lesson.steps)
        .map(|step| step.setup.clone().unwrap_or_default().settings);
    let playground = document.playground.iter().map(|playground| playground.settings.clone());
    let mut text = String::new();
    for settings in steps.chain(playground) {
        for (name, value) in settings {
            write!(text, "{name}={value} ").unwrap();
        }
        text.push('\n');
    }
    format!("{name} {revision} {:08x}", crc::Crc::<u32>::new(&crc::CRC_32_ISO_HDLC).checksum(text.as_bytes()))
}

#[test]
fn a_revision_keeps_its_presets() {
    let pinned = include_str!("../../golden/presets.txt");
    for expected in pinned.lines() {
        let words = Vec::from_iter(expected.split(' '));
        assert_eq!(line(words[0], words[1].parse().unwrap()), expected, "other settings need a new revision");
    }
    let mut missing = String::new();
    for name in Builtins.names() {
        let current = line(name, builtin(name).unwrap().revision);
        if !pinned.lines().any(|line| line == current) {
            writeln!(missing, "{current}").unwrap();
        }
    }
    assert!(missing.is_empty(), "add these lines to {PINNED}:\n{missing}");
}

#[test]
fn a_link_names_its_preset_and_restores_it() {
    for link in ["1~chat.step~2.end", "1~balancing.view~playground.end"] {
        let mut player = Player::from_link(link, true).unwrap();
        player.offer_lesson(false);
        let (moment, display) = player.share();
        let fragment = write(&moment, &display).fragment;
        assert!(fragment.contains(".preset.") && fragment.len() < 160, "{fragment}");
        assert_eq!(read(&fragment).unwrap().moment, moment);
    }
}
