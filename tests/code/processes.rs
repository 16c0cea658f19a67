//! `faultline test --bin`. The runs mostly wait, so a test starts its cases together.

use std::thread;

use crate::project::Project;

const PROGRAM: &str = include_str!("programs/process.cjs");
const INIT: &str = r#"read line; echo '{"src":"n0","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}'"#;
const ONE_ECHO: &str = "test -w echo --node-count 1 --rate 20 --seed 1";

fn concurrently<T: Sync>(cases: &[T], check: impl Fn(&T) + Sync) {
    thread::scope(|scope| cases.iter().for_each(|case| drop(scope.spawn(|| check(case)))));
}

fn shell(script: &str) -> Project {
    Project::new(PROGRAM).with_executable("node.sh", &format!("#!/bin/sh\n{}\n", script.replace("INIT", INIT)))
}

#[test]
fn each_usual_mistake_names_the_node_and_shows_the_line() {
    let cases = [
        (
            "read line",
            "no-init-ok",
            r#"Flush standard output after each message. The last line that it read was: "{"id":1"#,
        ),
        ("read line; printf '{\"src\":1}'", "no-init-ok", r#"newline. It wrote: "{"src":1}""#),
        ("true", "no-init-ok", "It has not read its standard input"),
        ("printf 'ready \\377\\033[0m\\n'", "log-on-stdout", "\"ready \u{fffd} [0m\""),
        ("INIT; echo '{src: 1}'", "invalid-json", "{src: 1}"),
        (r#"INIT; echo '{"src":"n0","dest":"n7","body":{}}'"#, "unknown-destination", r#""dest":"n7""#),
        (r#"INIT; echo '{"src":"n0","dest":"c1","body":{}}'"#, "missing-in-reply-to", r#""dest":"c1""#),
        ("INIT; read line; exit 7", "process-exited", r#"(exit status: 7). The last line that it read was: "{"#),
        ("INIT; sleep 60 & kill -s KILL $$", "process-exited", "SIGKILL"),
        ("exit", "process-exited", "exited before it answered init"),
        ("INIT; read line", "stopped-reading", r#""type":"echo""#),
        ("INIT; exec 0<&-", "stopped-reading", "has not read its standard input"),
        ("INIT; yes | tr -d '\\n'", "output-limit", "8 MB without a newline. The line began: \"yyy"),
        (r#"INIT; yes "$(printf '{"src":"n0","dest":"n0","body":{"x":"%099999d"}}' 0)""#, "stopped-reading", "line"),
    ];
    concurrently(&cases, |(script, kind, text)| {
        let project = shell(&format!("{script}; sleep 60"));
        let result =
            project.run(&format!("{ONE_ECHO} --concurrency 2 --bin node.sh --json -o run.html")).expect(1, &[]);
        let violation = &result.json()["violation"];
        let message = violation["message"].as_str().unwrap();
        assert!(
            violation["kind"] == *kind && message.starts_with("n0 ") && message.contains(text),
            "{script}: {violation}"
        );
    });
}

#[test]
fn a_crash_after_a_flood_of_logs_shows_the_start_of_its_stack_trace() {
    let project = shell("yes noise | head -n 500000 >&2; echo 'panic: nil map' >&2; seq 60 >&2; exit 2");
    let result =
        project.run(&format!("{ONE_ECHO} --bin node.sh -o run.html")).expect(1, &["n0: panic: nil map", "n0: 60"]);
    assert!(result.stdout.lines().count() < 50 && project.read("run.html").len() < 5 << 20);
}

#[test]
fn a_stack_trace_that_arrives_slowly_after_the_exit_is_shown_whole() {
    let project = shell("(for n in $(seq 12); do echo \"frame $n\"; sleep 0.1; done) >&2 & exit 2");
    project.run(&format!("{ONE_ECHO} --bin node.sh")).expect(1, &["it crashed", "n0: frame 12"]);
}

#[test]
fn a_program_that_cannot_start_is_invalid_input_and_replaces_no_file() {
    let project = shell("")
        .with("run.html", "kept")
        .with("src/plain.sh", "#!/bin/sh\n")
        .with_executable("crlf.sh", "#!/bin/sh\r\n")
        .with_executable("other.sh", "#!/no/such/shell\n");
    for (options, text) in [
        ("./missing", "n0 cannot start ./missing: there is no such file"),
        ("no-such-command", "on the PATH"),
        ("./src", "it is a folder"),
        ("src/plain.sh", "chmod +x src/plain.sh"),
        ("main.js", "without a #! line"),
        ("crlf.sh", "CRLF"),
        ("other.sh", "\"#!/no/such/shell\", does not exist"),
        ("node main.js --history main.js", "main.js is the input"),
        ("node main.js --history ./run.html", "two outputs"),
        ("node --js main.js", "cannot be used with"),
    ] {
        project.run(&format!("{ONE_ECHO} -o run.html --bin {options}")).expect(2, &[text]);
        assert_eq!(project.read("run.html"), "kept");
    }
}

/// `make test` selects these tests by the name of the module.
mod needs_node {
    use std::process::{Child, Command, Stdio};
    use std::time::Duration;

    use rustix::process::{Pid, Signal, kill_process};
    use serde_json::{Value, json};

    use super::*;

    #[test]
    #[ignore = "needs Node.js"]
    fn faults_fail_only_the_programs_that_do_not_tolerate_them() {
        let cases: [(&str, i32, &[&str]); 6] = [
            (
                "retry --node-count 3 --nemesis partition,pause --latency 20",
                0,
                &["PASSED", "not repeated from its seed"],
            ),
            (
                "no-retry --node-count 3 --nemesis partition",
                1,
                &["no-lost-values", "broadcast_ok", "is cut", "read_ok"],
            ),
            ("no-retry --node-count 3 –-nemesis partition", 1, &["is read as --nemesis", "no-lost-values"]),
            ("no-retry --node-count 1 --nemesis partition", 0, &["No fault took effect"]),
            ("retry --node-count 1 --nemesis kill", 1, &["n0 lost its memory"]),
            ("durable --node-count 1 --nemesis kill", 0, &["PASSED"]),
        ];
        concurrently(&cases, |(options, code, texts)| {
            // Writing the page replays the run, which a debug build compares with the original.
            let command =
                format!("test -w broadcast --time-limit 6 --rate 50 --seed 1 -o run.html --bin node main.js {options}");
            let result = Project::new(PROGRAM).run(&command).expect(*code, texts);
            assert_eq!(result.stdout.contains("No fault took effect"), texts[0] == "No fault took effect");
        });
    }

    #[test]
    #[ignore = "needs Node.js"]
    fn a_slow_start_neither_shortens_the_workload_nor_lets_peers_overtake_init() {
        let command =
            "test -w echo --node-count 2 --time-limit 2 --rate 20 --seed 1 --json --bin node main.js slow-init";
        let result = Project::new(PROGRAM).run(command).expect(0, &[]).json();
        assert_eq!(result["real_time"], true);
        assert!(result["statistics"]["ok"].as_u64().unwrap() > 5, "{result}");
    }

    #[test]
    #[ignore = "needs Node.js"]
    fn check_history_agrees_with_the_verdict() {
        concurrently(
            &[("--bin node main.js proxy", 0), ("--bin node main.js", 1), ("--js main.js", 1)],
            |(program, code)| {
                let project = Project::new(PROGRAM);
                let options = "-w lin-kv --node-count 2 --time-limit 2 --rate 200 --nemesis partition --seed 1 --history h.jsonl --json";
                let result = project.run(&format!("test {options} {program}")).expect(*code, &[]).json();
                let entries: Vec<Value> =
                    project.read("h.jsonl").lines().map(|line| serde_json::from_str(line).unwrap()).collect();
                assert_eq!(
                    result["statistics"]["operations"],
                    json!(entries.iter().filter(|entry| entry["type"] == "invoke").count())
                );
                assert_eq!(project.run("check-history h.jsonl").expect(*code, &["linearizable"]).stderr, "");
            },
        );
    }

    fn wait_until(what: &str, mut condition: impl FnMut() -> bool) {
        let is_met = (0..3_000).any(|_| {
            thread::sleep(Duration::from_millis(10));
            condition()
        });
        assert!(is_met, "timed out until {what}");
    }

    /// Returns the state letter of each process that has written its ID to the file `pids`, unless it has ended.
    #[cfg(target_os = "linux")]
    fn states(project: &Project) -> String {
        let state =
            |pid: &str| std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?.rsplit_once(") ")?.1.chars().next();
        project.read("pids").split_whitespace().filter_map(state).filter(|state| *state != 'Z').collect()
    }

    fn start(project: &Project, options: &str) -> Child {
        let mut command = Command::new(env!("CARGO_BIN_EXE_faultline"));
        command.args(ONE_ECHO.split(' ')).args(["--bin", "node.sh"]).args(options.split(' '));
        command.current_dir(&project.0).env("TMPDIR", project.0.path()).stdout(Stdio::null()).spawn().unwrap()
    }

    #[test]
    #[ignore = "needs Node.js"]
    #[cfg(target_os = "linux")]
    fn no_descendant_outlives_the_command() {
        let endings = [
            (None, Some(0)),
            (Some(Signal::INT), Some(130)),
            (Some(Signal::TERM), Some(143)),
            (Some(Signal::KILL), None),
        ];
        concurrently(&endings, |(signal, code)| {
            // Only a command that is still running can find a descendant outside the process group.
            let detach = if code.is_some() { "setsid" } else { "" };
            let script = format!(
                "trap '' HUP INT TERM; {detach} sleep 99 & a=$!; sleep 99 & echo $$ $a $! >pids; exec node main.js"
            );
            let project = shell(&script).with("pids", "");
            let files = || project.0.path().read_dir().unwrap().count();
            let files_before = files();
            let mut command =
                start(&project, if signal.is_some() { "--nemesis pause -o run.html" } else { "--time-limit 1" });
            if let Some(signal) = signal {
                wait_until("the node and its child are paused", || states(&project).matches('T').count() >= 2);
                // `timeout` sends its signal twice.
                (0..2).for_each(|_| kill_process(Pid::from_child(&command), *signal).unwrap());
            }
            assert_eq!(command.wait().unwrap().code(), *code);
            assert_eq!(project.read("pids").split(' ').count(), 3);
            wait_until("all have ended", || states(&project).is_empty());
            assert!(code.is_none() || files() == files_before, "temporary files remain");
        });
    }

    #[test]
    #[ignore = "needs Node.js"]
    fn an_interrupted_test_names_no_replay() {
        let project = shell("tee input | node main.js").with("input", "");
        let mut command = Command::new(env!("CARGO_BIN_EXE_faultline"));
        command.args(ONE_ECHO.split(' ')).args(["--bin", "node.sh", "--time-limit", "60", "-o", "run.html"]);
        let command = command.current_dir(&project.0).stdout(Stdio::piped()).spawn().unwrap();
        wait_until("a request arrives", || project.read("input").contains("echo"));
        kill_process(Pid::from_child(&command), Signal::INT).unwrap();
        let text = String::from_utf8(command.wait_with_output().unwrap().stdout).unwrap();
        assert!(text.contains("interrupted") && !text.contains("Open run.html"), "{text}");
    }

    #[test]
    #[ignore = "needs Node.js"]
    fn requests_that_are_answered_are_not_called_retries() {
        let program = "let id = 0;
            require('readline').createInterface({ input: process.stdin }).on('line', (line) => {
                const { src, dest, body: b } = JSON.parse(line);
                const send = (to, body) => console.log(JSON.stringify({ src: dest, dest: to, body }));
                if (b.type === 'echo') send('n0', { type: 'ping', msg_id: ++id });
                if (!b.in_reply_to) send(src, { type: b.type + '_ok', in_reply_to: b.msg_id, echo: b.echo });
            });";
        let result =
            Project::new(program).run("test -w echo --node-count 2 --rate 50 --time-limit 1 --bin node main.js");
        assert!(!result.success().contains("no node replied"), "{}", result.text());
    }

    #[test]
    #[ignore = "needs Node.js"]
    fn a_suspended_runner_causes_no_timeouts() {
        let project = shell("tee input | node main.js").with("input", "");
        let mut command = start(&project, "--time-limit 3 --availability total -o result.txt");
        wait_until("a request arrives", || project.read("input").contains("echo"));
        kill_process(Pid::from_child(&command), Signal::STOP).unwrap();
        thread::sleep(Duration::from_secs(6));
        kill_process(Pid::from_child(&command), Signal::CONT).unwrap();
        assert!(command.wait().unwrap().success());
        assert!(project.read("result.txt").contains("The runner was up to"));
    }
}
