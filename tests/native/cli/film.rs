//! `faultline film`: animations of a run.
#![expect(clippy::disallowed_methods, reason = "the tests read files")]

use std::fs;
use std::path::{Path, PathBuf};

use crate::shared::binary::{CommandResult, faultline};

/// Runs `faultline film` on half a second of a chat run.
fn run_film(out: &Path, extra: &[&str]) -> CommandResult {
    let link = "1~chat.kill~sender-1~2s.at~1500ms.end";
    let arguments = ["film", link, "--to", "2s", "--fps", "10", "--speed", "1", "--width", "320"];
    faultline(&[&arguments[..], extra, &["--out", out.to_str().unwrap()]].concat())
}

fn output_path(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("films");
    fs::create_dir_all(&folder).unwrap();
    folder.join(name)
}

#[test]
fn exporting_the_same_interval_gives_an_identical_file() {
    let [first, second] = ["one.gif", "two.gif"].map(|name| {
        let output = run_film(&output_path(name), &["--theme", "dark"]);
        assert_eq!(output.code, 0, "{}", output.stderr);
        assert!(output.stderr.contains("6 frames of 320×200, 0.6 s, about "));
        fs::read(output_path(name)).unwrap()
    });
    assert!(first == second);
    let mut decoder = gif::DecodeOptions::new().read_info(&first[..]).expect("a valid GIF");
    assert_eq!((decoder.width(), decoder.height()), (320, 200));
    let mut frames = Vec::new();
    while let Some(frame) = decoder.read_next_frame().expect("the frame decodes") {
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
    let folder = output_path("pictures");
    let output = run_film(&folder, &["--view", "space-time"]);
    assert!(output.stdout.starts_with("ffmpeg -framerate 10 -i "), "{output:?}");
    for frame in 0..6 {
        let png = fs::read(folder.join(format!("{frame:05}.png"))).unwrap();
        assert_eq!((&png[1..4], &png[16..24]), (&b"PNG"[..], &[0, 0, 1, 64, 0, 0, 0, 200][..]));
    }
    let rejected = run_film(&output_path("film.mov"), &[]);
    assert_eq!(rejected.code, 2);
    assert!(rejected.stderr.contains("expected a name ending in .gif"), "{rejected:?}");
}
