//! `faultline run` and `verify`: reports, overrides and verdicts.

use super::*;

#[test]
fn run_prints_digest_messages_metrics_and_checks() {
    let output = faultline(&["run", "chat", "--until", "5s"]);
    let text = output.success();
    for expected in
        ["digest ", " sent = ", " arrived + ", " lost in transit + ", " in flight", "delivery", "chat holds: "]
    {
        assert!(text.contains(expected), "{expected} is missing in\n{text}");
    }
    let run = json(&faultline(&["run", "chat", "--until", "5s", "--json"]));
    let expected_keys = [
        "acts", "checks", "digest", "events", "halted", "measures", "messages", "name", "problems", "records",
        "revision", "seed", "settings", "skipped", "steps", "title", "until", "warnings",
    ];
    assert_eq!(keys(&run), expected_keys);
    assert_eq!(run["digest"].as_str().unwrap().len(), 16);
    assert!(text.contains(run["digest"].as_str().unwrap()));
    assert_eq!(run["until"], "5s");
    let metric = run["measures"].as_array().unwrap().iter().find(|metric| metric["name"] == "delivery").unwrap();
    assert_eq!(keys(metric), ["count", "max", "mean", "name", "p50", "p90", "p99", "rate", "unit"]);
    assert!(metric["p50"].as_f64() <= metric["p99"].as_f64() && metric["p99"].as_f64() <= metric["max"].as_f64());
    assert_eq!(
        keys(&run["checks"][0]),
        ["doubt", "first", "holds", "name", "promise", "reason", "triggered", "verdict", "violations"]
    );
}

#[test]
fn every_message_is_accounted_for() {
    for (seed, until) in [("1", "1s"), ("2", "7s"), ("0xdeadbeef", "20s")] {
        let run = json(&faultline(&["run", "chat", "--seed", seed, "--until", until, "--json"]));
        let messages = &run["messages"];
        let expected_keys = [
            "arrived",
            "balance",
            "died_after_arrival",
            "doubled",
            "in_flight",
            "lost",
            "lost_after_arrival",
            "lost_after_arrival_by",
            "lost_by",
            "never_left",
            "sent",
        ];
        assert_eq!(keys(messages), expected_keys);
        let count = |name: &str| messages[name].as_u64().unwrap();
        assert_eq!(
            count("sent") + count("doubled"),
            count("arrived") + count("lost") + count("in_flight"),
            "{messages}"
        );
        let by_reason: u64 = messages["lost_by"].as_object().unwrap().values().map(|n| n.as_u64().unwrap()).sum();
        assert_eq!(count("lost"), by_reason);
        assert_eq!(messages["balance"], true);
    }
    let lossy = json(&run_with_stdin(&["run", "-", "--json"], TWO_CLIENTS));
    assert!(lossy["messages"]["lost_by"]["network loss"].as_u64().unwrap() > 0, "{lossy}");
    let duplicating =
        json(&run_with_stdin(&["run", "-", "--json"], &TWO_CLIENTS.replace("loss =", "duplicate = 0.3\nloss =")));
    let messages = &duplicating["messages"];
    assert!(messages["doubled"].as_u64().unwrap() > 0 && messages["balance"] == true, "{duplicating}");
}

#[test]
fn fault_plan_can_be_added_to_any_run() {
    let plan = ["--plan", "faults = [\"kill\"], every = \"1s\", repair = \"1s\", targets = [\"senders\"]"];
    let run = |extra: &[&str]| {
        let text = faultline(&[&["trace", "chat", "--until", "9s", "--kind", "crashed"], &plan[..], extra].concat());
        text.stdout
    };
    let crashes = |text: &str| text.lines().filter(|line| line.contains(" crashed")).count();
    let (first, second) = (run(&["--seed", "1"]), run(&["--seed", "2"]));
    assert!(crashes(&first) > 0 && crashes(&second) > 0 && first != second, "{first}{second}");
    assert_eq!(first, run(&["--seed", "1"]));
    let invalid_run = faultline(&["run", "chat", "--plan", "faults = [\"kil\"], every = \"1s\", repair = \"1s\""]);
    let text = invalid_run.stderr;
    assert!(
        text.contains("--fault-plan: plan.faults[0]: there is no keyword \"kil\", did you mean \"kill\"?"),
        "{text}"
    );
    assert_eq!(invalid_run.code, 2);
}

#[test]
fn seed_and_overrides_change_the_run_and_are_reported() {
    let digest = |arguments: &[&str]| {
        let run = json(&faultline(&[&["run", "chat", "--until", "3s", "--json"], arguments].concat()));
        run["digest"].as_str().unwrap().to_owned()
    };
    let baseline = digest(&[]);
    assert_eq!(digest(&[]), baseline);
    assert_ne!(digest(&["--seed", "5"]), baseline);
    assert_eq!(digest(&["--seed", "0x10"]), digest(&["--seed", "16"]));
    assert_ne!(digest(&["--set", "rate=4"]), baseline);
    let run =
        json(&faultline(&["run", "chat", "--until", "1s", "--set", "rate=4", "--set", "replace=false", "--json"]));
    assert_eq!(run["settings"], serde_json::json!({ "rate": 4.0, "replace": false }));
}

#[test]
fn violated_property_exits_1() {
    let chat = include_str!("../../../../static/scenarios/chat.toml");
    let document = format!("{chat}\n[[cues]]\nat = \"5s\"\nthen = [{{ kill = {{ node = \"senders\" }} }}]\n");
    let run = |setting: &str| {
        run_with_stdin(&["run", "-", "--set", setting, "--set", "rate=8", "--until", "8s", "--json"], &document)
    };
    let result = run("acknowledge=before-store");
    assert_eq!(result.code, 1);
    let result: Json = result.json();
    let check = &result["checks"][0];
    assert_eq!((&check["holds"], check["violations"].as_u64() > Some(0)), (&false.into(), true));
    assert_eq!(keys(&check["first"]), ["at", "evidence", "kind", "node", "record", "told"]);
    assert_eq!(check["first"]["kind"], "lost-message", "{check}");
    // The same crashes, but a write is acknowledged only once it is on two disks.
    assert_eq!(run("acknowledge=after-store").code, 0);
    let output = run_with_stdin(
        &["trace", "-", "--set", "acknowledge=before-store", "--set", "rate=8", "--until", "8s"],
        &document,
    );
    let text = output.stdout;
    assert!(text.contains("   5.000000  ── kill senders\n") && text.contains("  ✗ chat: "), "{text}");
    assert_eq!(output.code, 1);
}

#[test]
fn failed_actions_are_reported() {
    let output = faultline(&["trace", "1~chat.kill~sendr-1~1s.at~2s.end"]);
    assert_eq!(output.code, 3);
    let text = output.stdout;
    let line = "── kill sendr-1: skipped, there is no node \"sendr-1\", did you mean \"sender-1\"?";
    assert!(text.contains(line), "{text}");
    assert!(
        expect_error(&["trace", "chat", "--from", "5s", "--until", "1s"])
            .contains("--from 5s is later than --until 1s")
    );
}

#[test]
fn exact_statistics_exclude_the_warmup() {
    let station = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/references/station.toml");
    let run = |from: &str| json(&faultline(&["run", station, "--until", "2000s", "--from", from, "--json"]));
    let (full, after_warmup) = (run("0s"), run("1000s"));
    let statistic = |run: &Json, name: &str| {
        let statistics = run["figures"].as_array().expect("figures").clone();
        statistics.into_iter().find(|statistic| statistic["name"] == name).expect("the metric has samples")
    };
    let count = |name: &str| full["population"][name].as_u64().expect("a count");
    for run in [&full, &after_warmup] {
        let count = |name: &str| run["population"][name].as_u64().expect("a count");
        let departures = count("answered") + count("refused") + count("abandoned");
        assert_eq!(count("there_before") + count("arrivals"), departures + count("in_system"));
        assert_eq!(statistic(run, "arrivals")["count"].as_u64(), Some(count("arrivals")));
    }
    assert_eq!(statistic(&full, "sojourn")["count"].as_u64(), Some(count("answered")));
    let half =
        statistic(&after_warmup, "sojourn")["count"].as_u64().expect("a count") as f64 / count("answered") as f64;
    assert!((0.4..0.6).contains(&half), "{half}");
    // About 1,600 exponential service times with a mean of 1 s; the tolerance is 5 standard deviations.
    let service = statistic(&full, "service")["mean"].as_f64().expect("a mean");
    assert!((service / 1e6 - 1.0).abs() < 0.125, "{service}");
    let text = faultline(&["run", station, "--until", "50s", "--from", "0s"]);
    assert!(text.success().contains("on average"), "{}", text.success());
    assert!(
        full.get("figures").is_some()
            && json(&faultline(&["run", station, "--until", "1s", "--json"])).get("figures").is_none()
    );
}

#[test]
fn settings_without_a_parameter_are_set_by_group() {
    let station = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/references/station.toml");
    let regular = ["--set", "customers.gap={ constant = \"2s\" }", "--set", "servers.service={ constant = \"1s\" }"];
    let run = |extra: &[&str]| {
        let base = ["run", station, "--until", "100s", "--from", "0s", "--json"];
        json(&faultline(&[&base[..], &regular, extra].concat()))
    };
    let mean = |run: &Json| {
        let statistics = run["figures"].as_array().expect("figures");
        statistics.iter().find(|statistic| statistic["name"] == "sojourn").expect("the metric has samples")["mean"]
            .as_f64()
    };
    // A 1 s request every 2 s, and then two at once, so that one waits for the other.
    assert_eq!(mean(&run(&[])), Some(1e6));
    assert_eq!(mean(&run(&["--set", "customers.batch=2"])), Some(1.5e6));
    assert_eq!(mean(&run(&["--set", "customers.batch=2", "--set", "servers.cores=2"])), Some(1e6));
    let error = expect_error(&["run", station, "--set", "customers.gap={ constant = 2 }"]);
    assert!(error.contains("duration such as \"40ms\""), "{error}");
    let error = expect_error(&["run", station, "--set", "customer.rate=2"]);
    assert!(error.contains("there is no group \"customer\""), "{error}");
}

#[test]
fn run_is_verified_against_replay_and_another_build() {
    let text = faultline(&["verify", "chat", "--until", "6s"]);
    assert!(text.success().contains("with and without 12 rewinds"), "{}", text.success());

    let path = concat!(env!("CARGO_TARGET_TMPDIR"), "/verify.jsonl");
    let records = faultline(&["export", "chat", "--format", "jsonl", "--to", "1s"]);
    std::fs::write(path, records.success()).unwrap();
    let against = ["verify", "chat", "--until", "1s", "--against", path];
    let same = faultline(&against);
    assert!(same.success().starts_with(&format!("identical: {} lines", records.success().lines().count())));

    std::fs::write(path, records.success().replace(" → ", " to ")).unwrap();
    assert_eq!(faultline(&against).success(), same.success(), "event text is not compared");

    // Another build in which one message took a little longer.
    let index = records.success().lines().position(|line| line.contains("\"kind\":\"arrived\"")).unwrap();
    let mut lines: Vec<String> = records.success().lines().map(str::to_owned).collect();
    lines[index] = lines[index].replacen("\"at_us\":", "\"at_us\":1", 1);
    assert_ne!(lines[index], records.success().lines().nth(index).unwrap(), "{}", lines[index]);
    std::fs::write(path, lines.join("\n")).unwrap();
    let other = faultline(&against);
    let text = other.stdout;
    assert_eq!(other.code, 1);
    assert!(text.starts_with(&format!("line {} differs:", index + 1)), "{text}");
}

#[test]
fn unevaluated_check_is_not_reported_as_passing() {
    let store = |loses_disk: &str| {
        format!(
            "name = 'store'\ntitle = 'A store'
groups = [{{ name = 'c', kind = 'kv-client', config = {{ rate = 1000, keys = 50 }} }},
    {{ name = 's', kind = 'kv-store', service.constant = '10us', disk.constant = '10us' }}]
links = [{{ between = ['c', 's'], delay.constant = '100us' }}]
checks = [{{ linearizable = {{ name = 'store', model = 'kv', every = '20s' }} }}]
cues = [{{ at = '{loses_disk}', then = [{{ kill = {{ node = 's', disk = true }} }}, {{ restart.node = 's' }}] }}]"
        )
    };
    // Before the loss; after it, but before the first verdict; beyond the retained history.
    for (at, until, status, verdict) in
        [("5s", "4s", 0, "holds"), ("5s", "15s", 1, "violated"), ("50s", "60s", 3, "inconclusive")]
    {
        run_with_stdin(&["report", "-", "--at", until], &store(at)).expect(status, &[]);
        let report = run_with_stdin(&["run", "-", "--until", until, "--json"], &store(at)).expect(status, &[]).json();
        let check = &report["checks"][0];
        assert_eq!((check["name"].as_str(), check["verdict"].as_str()), (Some("store"), Some(verdict)));
        assert_eq!(check["doubt"].is_object(), verdict == "inconclusive", "{check}");
    }
    run_with_stdin(&["run", "-", "--until", "60s"], &store("50s")).expect(3, &["IS INCONCLUSIVE"]);
}

#[test]
fn long_run_table_starts_with_summary_rows() {
    let table = faultline(&["export", "chat", "--format", "csv", "--to", "21min"]);
    assert!(table.success().lines().nth(1).is_some_and(|row| row.starts_with("0,10000000,")));
}

#[test]
fn the_bulkhead_of_the_ebs_lesson_contains_the_outage() {
    for (settings, verdict, expected) in [(&[][..], "violated", 25.0..35.0), (&["--set", "limit=8"], "holds", 2.0..5.0)]
    {
        let run = faultline(&[&["run", "outage-ebs", "--json"], settings].concat()).json();
        let error_rate = run["measures"].as_array().unwrap().iter().find(|metric| metric["name"] == "error rate");
        let mean = error_rate.unwrap()["mean"].as_f64().unwrap();
        assert!(expected.contains(&mean), "{settings:?}: {mean}");
        assert_eq!(run["checks"][0]["verdict"], verdict);
    }
}
