//! Error messages for invalid arguments, and unusual terminals.

use super::*;

#[test]
fn unknown_names_get_a_suggestion() {
    assert!(expect_error(&["run", "cht"]).contains("there is no built-in scenario \"cht\", did you mean \"chat\"?"));
    assert!(expect_error(&["trace", "chta"]).contains("did you mean \"chat\"?"));
    assert!(
        expect_error(&["run", "chat", "--set", "rte=3"])
            .contains("there is no parameter \"rte\", did you mean \"rate\"?")
    );
    let text = expect_error(&["trace", "chat", "--until", "1s", "--node", "sendr-1"]);
    assert!(text.contains("there is no node or group \"sendr-1\", did you mean \"sender-1\"?"), "{text}");
    assert!(expect_error(&["trace", "chat", "--kind", "snt"]).contains("did you mean \"sent\"?"));
    assert!(expect_error(&["trce", "chat"]).contains("'trace'"));
}

#[test]
fn invalid_values_report_what_was_expected() {
    for (arguments, expected) in [
        (&["run", "chat", "--seed", "-1"][..], "whole number"),
        (&["run", "chat", "--seed", "12g"], "whole number"),
        (&["run", "chat", "--until", "5"], "a duration such as \"40ms\""),
        (&["run", "chat", "--until", "9999h"], "exceeds the maximum time"),
        (&["run", "chat", "--set", "rate"], "expected PARAMETER=VALUE"),
        (&["run", "chat", "--set", "rate=900"], "expected a number from 0 to 8, found 900"),
        (&["run", "chat", "--set", "rate=fast"], "expected a number"),
        (&["run", ""], "found nothing"),
        (&["run", "."], "is a folder"),
        (&["check", "."], "is a folder"),
        (&["check", "nowhere.toml"], "does not exist"),
        (&["svg", "chat", "--size", "3x4"], "expected width and height from 100 to 8000"),
        (&["film", "chat", "--fps", "99", "--out", "x.gif"], "99 is not in 1..=50"),
        (&["svg", "chat", "--theme", "pink"], "[possible values: light, dark]"),
        (&["trace", "chat", "--all", "--kind", "sent"], "cannot be used with"),
    ] {
        let text = expect_error(arguments);
        assert!(text.contains(expected), "{arguments:?} gave {text}");
    }
}

#[test]
fn closed_stdout_is_not_an_error() {
    for arguments in [&["trace", "chat", "--all"][..], &["list", "--json"]] {
        let mut child = Command::new(env!("CARGO_BIN_EXE_faultline"))
            .args(arguments)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        drop(child.stdout.take());
        let output = child.wait_with_output().unwrap();
        assert_eq!((output.status.code(), &*output.stderr), (Some(0), &b""[..]), "{arguments:?}");
    }
}

#[test]
fn untrusted_terminal_escapes_are_sanitized() {
    let output = run_with_stdin(&["run", "\u{1b}[31mred\u{202e}"], "");
    let text = output.stderr;
    assert!(output.code == 2 && !text.trim_end().chars().any(faultline::scenario::is_invisible), "{text:?}");
    let trigger = "[[cues]]\nat = \"1s\"\nsay = \"one\\n   2.000000  #9  two\"\n";
    let output = run_with_stdin(&["trace", "-", "--until", "2s"], &format!("{TWO_CLIENTS}{trigger}"));
    assert!(output.success().contains("  ── “one    2.000000  #9  two”\n"), "{}", output.success());
}
