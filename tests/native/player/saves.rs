//! Exported files describe the current moment, and exporting does not change the run.
#![expect(clippy::disallowed_methods, reason = "the tests read files")]

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::rc::Rc;

use faultline::link;
use faultline::player::{Action, MAX_FRAMES, Player, Save, Shot};
use faultline::scenario::{Act, Document, builtin};
use faultline::scene::View;
use faultline::sim::{Time, Value};
use faultline::trace::export::MAX_LINES;
use faultline::views::Kind;

const PAGE: &str = "https://example.org/faultline/";

/// A chat run in which senders acknowledge too early, up to the crash of two of them.
fn broken() -> Player {
    let mut player = Player::new(Rc::new(builtin("chat").expect("it is built in"))).expect("it has no problems");
    player.dispatch(Action::Resize(900.0, 640.0));
    player.dispatch(Action::Seek(Time(500_000)));
    player.dispatch(Action::Turn(0, Value::text("before-store")));
    for (at, node) in [(2_000_000, "sender-1"), (3_000_000, "sender-2")] {
        player.dispatch(Action::Seek(Time(at)));
        player.dispatch(Action::Act(Act::Kill { node: node.into(), disk: false }));
    }
    player.dispatch(Action::Seek(Time(8_000_000)));
    assert!(!player.timeline().run().violations().is_empty());
    player
}

#[test]
fn every_export_matches_its_file_type_and_leaves_the_run_unchanged() {
    let mut player = broken();
    let before = player.timeline().run().digest();
    let pictures = Save::PICTURES.map(|(view, name, _)| (Save::Picture(view), name));
    for (save, name) in pictures.into_iter().chain(Save::DATA) {
        let saved = player.save(save, PAGE);
        assert!(saved.name.starts_with("chat") && !saved.text.is_empty(), "{name}: {}", saved.name);
        match saved.media {
            "application/json" => {
                let read: Result<serde_json::Value, _> = serde_json::from_str(&saved.text);
                assert!(read.is_ok(), "{name}: {read:?}");
            }
            "application/jsonl" => assert!(
                saved.text.lines().all(|line| serde_json::from_str::<serde_json::Value>(line).is_ok()),
                "{name} is valid JSON Lines"
            ),
            "image/svg+xml" => assert!(saved.text.starts_with("<svg") && saved.text.ends_with("</svg>\n"), "{name}"),
            "text/csv" => {
                let width = |line: &str| line.split(',').count();
                let head = saved.text.lines().next().expect("it has a head");
                assert!(saved.text.lines().all(|line| width(line) == width(head)), "{name}");
            }
            _ => {}
        }
    }
    assert_eq!(player.timeline().run().digest(), before);
    let document = player.save(Save::Scenario, PAGE).text;
    assert_eq!(Document::from_json(&document).as_ref(), Ok(&**player.timeline().document()));
}

#[test]
fn a_report_describes_the_violation_and_links_to_it() {
    let mut player = broken();
    let report = player.save(Save::Report, PAGE).text;
    let broken = player.timeline().run().violations()[0].clone();
    assert!(
        report.contains("is lost: the last copy disappeared when sender-1 crashed")
            && report.contains("kill sender-2")
            && report.contains("**violated"),
        "{report}"
    );
    assert!(report.contains("```mermaid\nsequenceDiagram\n"), "{report}");
    let there =
        report.split("[Replay the violation](").nth(1).and_then(|rest| rest.split(')').next()).expect("the report has a replay link");
    let fragment = there.strip_prefix(PAGE).and_then(|rest| rest.strip_prefix('#')).expect("the link points to the page");
    let opened = link::read(fragment).expect("the link opens");
    assert_eq!(opened.moment.cursor.at, broken.at);
    let at = Player::at_moment(&opened.moment).expect("it runs");
    assert!(at.timeline().run().violations().iter().any(|other| other.told == broken.told));
}

#[test]
fn a_sequence_diagram_is_bounded_and_escapes_mermaid_syntax() {
    let mut player = broken();
    let act = Act::Add { what: "senders".into(), name: Some("x-y".into()) };
    player.dispatch(Action::Act(act));
    let text = player.save(Save::Mermaid, PAGE).text;
    let lines: Vec<&str> = text.lines().collect();
    assert_eq!(lines[0], "sequenceDiagram");
    let named = |line: &&&str| line.trim_start().starts_with("participant");
    let drawn = lines.len() - 1 - lines.iter().filter(named).count();
    assert!((2..=MAX_LINES + 1).contains(&drawn), "{drawn}");
    for line in &lines[1..] {
        let line = line.trim_start();
        let body = line.split_once(": ").map_or("", |(_, body)| body);
        assert!(
            line.starts_with("participant n") || line.starts_with("Note over n") || line.starts_with('n'),
            "{line}"
        );
        let bare = body.replace("#58;", "").replace("#35;", "").replace("#60;", "").replace("#62;", "");
        let bare = ["#59;", "#37;", "#123;", "#125;"].iter().fold(bare, |text, code| text.replace(code, ""));
        assert!(!bare.contains(['#', ';', ':', '<', '>', '%', '{', '}']), "{line}");
    }
}

/// One second from the middle of the faulty chat run, at 5 frames per second.
fn shot(player: &Player) -> Shot {
    let View { width, height, .. } = *player.view();
    Shot { from: Time(1_500_000), to: Time(2_500_000), rate: 5, view: None, size: (width, height) }
}

#[test]
fn an_animation_matches_the_run_and_leaves_it_unchanged() {
    let mut player = broken();
    player.dispatch(Action::Speed(1.0));
    let before = player.timeline().run().digest();
    let mut film = player.film(shot(&player)).expect("it can be filmed");
    assert_eq!(film.frames(), 6);
    let mut drawn = |frame: u32| {
        loop {
            if let Some(list) = film.draw(frame) {
                return list.clone();
            }
        }
    };
    let pictures: Vec<_> = (0..6).map(&mut drawn).collect();
    assert!(pictures.windows(2).all(|pair| pair[0].dots != pair[1].dots), "consecutive frames differ");
    // A sender crashes at 2 s. The animation shows it, although the run is long past that time.
    assert_ne!(pictures[2].live, pictures[3].live);
    assert_eq!(drawn(1).dots, pictures[1].dots, "earlier frames can be redrawn");
    assert_eq!(player.timeline().run().digest(), before);

    let refused = |shot: Shot| player.film(shot).err().expect("the animation is invalid");
    assert!(refused(Shot { to: Time(0), ..shot(&player) }).contains("must end after its start"));
    let long = refused(Shot { to: Time(9_000_000_000), rate: 50, ..shot(&player) });
    assert!(long.contains(&MAX_FRAMES.to_string()), "{long}");
    for view in [Kind::SpaceTime, Kind::Trace, Kind::Charts] {
        let mut film = player.film(Shot { view: Some(view), ..shot(&player) }).expect("it can be filmed");
        let list = film.draw(5).expect("it is near");
        assert!(!list.ground.texts.is_empty() || !list.live.texts.is_empty(), "{view:?}");
    }
}

/// Runs `faultline film` on that chat run, writing to a file of this name.
fn filmed(out: &Path, more: &[&str]) -> Output {
    let link = "1~chat.kill~sender-1~2s.at~1500ms.end";
    let mut command = Command::new(env!("CARGO_BIN_EXE_faultline"));
    command.args(["film", link, "--to", "2s", "--fps", "10", "--speed", "1", "--width", "320"]);
    command.args(more).arg("--out").arg(out).output().expect("the binary runs")
}

fn place(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("films");
    fs::create_dir_all(&folder).expect("a folder");
    folder.join(name)
}

#[test]
fn exporting_the_same_interval_gives_an_identical_file() {
    let [one, two] = ["one.gif", "two.gif"].map(|name| {
        let done = filmed(&place(name), &["--theme", "dark"]);
        assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
        assert!(String::from_utf8_lossy(&done.stderr).contains("6 frames of 320×200, 0.6 s, about "));
        fs::read(place(name)).expect("it is there")
    });
    assert!(one == two);
    let mut decoder = gif::DecodeOptions::new().read_info(&one[..]).expect("it is a GIF");
    assert_eq!((decoder.width(), decoder.height()), (320, 200));
    let mut frames = Vec::new();
    while let Some(frame) = decoder.read_next_frame().expect("it is whole") {
        frames.push((frame.delay, frame.buffer.len()));
    }
    assert_eq!(frames.len(), 6);
    assert!(
        frames.iter().all(|(delay, area)| *delay == 10 && *area > 1),
        "each frame differs from the previous one: {frames:?}"
    );
}

#[test]
fn frames_are_written_to_a_folder_and_video_requires_ffmpeg() {
    let folder = place("pictures");
    let done = filmed(&folder, &["--view", "space-time"]);
    assert!(String::from_utf8_lossy(&done.stdout).starts_with("ffmpeg -framerate 10 -i "), "{done:?}");
    for frame in 0..6 {
        let png = fs::read(folder.join(format!("{frame:05}.png"))).expect("it is there");
        assert_eq!((&png[1..4], &png[16..24]), (&b"PNG"[..], &[0, 0, 1, 64, 0, 0, 0, 200][..]));
    }
    let refused = filmed(&place("film.mov"), &[]);
    assert_eq!(refused.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&refused.stderr).contains("expected a name ending in .gif"), "{refused:?}");
}
