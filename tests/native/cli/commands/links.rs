//! `faultline link`.

use super::*;

#[test]
fn link_round_trips_the_run_and_time() {
    let start = faultline(&["link", "chat"]).success().trim().to_owned();
    assert_eq!(start, "1.chat");
    let link = faultline(&["link", "chat", "--seed", "9", "--set", "rate=2", "--at", "4s"]).success().trim().to_owned();
    assert!(!link.contains(".play"), "a link opens paused by default: {link}");
    let decoded = json(&faultline(&["link", &link]));
    assert_eq!(decoded["playing"], false);
    let expected_keys = [
        "acts",
        "bookmarks",
        "camera",
        "charts",
        "courses",
        "cursor",
        "digest",
        "document",
        "from",
        "layout",
        "moved",
        "name",
        "notes",
        "pinned",
        "playing",
        "range",
        "revision",
        "seed",
        "selection",
        "settings",
        "speed",
        "step",
        "views",
    ];
    assert_eq!(keys(&decoded), expected_keys);
    assert_eq!(
        (&decoded["name"], &decoded["seed"], &decoded["cursor"]["at"]),
        (&"chat".into(), &"9".into(), &"4s".into())
    );
    // The link reproduces the run, whether it is given as a fragment or as a URL.
    let run = json(&faultline(&["run", "chat", "--seed", "9", "--set", "rate=2", "--until", "4s", "--json"]));
    assert_eq!(decoded["digest"], run["digest"]);
    for address in [link.clone(), format!("#{link}"), format!("https://example.org/page#{link}")] {
        let linked = json(&faultline(&["run", &address, "--json"]));
        assert_eq!((&linked["digest"], &linked["until"]), (&run["digest"], &"4s".into()), "{address}");
    }
    let later = faultline(&["link", &link, "--at", "6s"]).success().trim().to_owned();
    assert_eq!(json(&faultline(&["link", &later]))["cursor"]["at"], "6s");
    assert!(expect_error(&["run", &link[..link.len() - 3]]).starts_with("faultline: "));
    assert!(expect_error(&["link", "1.cht"]).contains("chat"));
}

#[test]
fn link_embeds_a_document_and_decodes_to_toml() {
    let output = run_with_stdin(&["link", "-", "--at", "2s"], TWO_CLIENTS);
    let link = output.success().trim();
    let decoded = json(&faultline(&["link", link]));
    assert_eq!(decoded["document"]["title"], "Two who chat");
    let document = faultline(&["link", link, "--document"]);
    let reencoded = run_with_stdin(&["link", "-", "--at", "2s"], document.success());
    assert_eq!(reencoded.success().trim(), link);
}

#[test]
fn document_too_large_for_a_link_is_reported() {
    let mut state = 7u64;
    let mut noise = |letters: usize| -> String {
        let mut letter = || {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            char::from(b"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"[(state >> 58) as usize])
        };
        (0..letters).map(|_| letter()).collect()
    };
    let simplifications: String =
        (0..60).map(|_| format!("[[simplifications]]\nwhat = \"{}\"\n", noise(3_900))).collect();
    let output = run_with_stdin(&["link", "-"], &format!("{TWO_CLIENTS}{simplifications}"));
    let text = output.stderr;
    assert!(output.code == 2 && text.contains("200000 is the limit"), "{text}");
}
