//! Tests that read histories and ShiViz logs and replay them.

use std::rc::Rc;

use crate::model::{Event, OpPhase, OverallVerdict, RecordKind};
use crate::sim::Micros;

use super::*;
use crate::scenario::{Run, SimAction, recording, schema};

/// Runs a recording to its end and collects its records.
fn run(text: &str) -> (Run, Vec<crate::model::Record>) {
    let document =
        recording(text).expect("recognized format").unwrap_or_else(|problems| panic!("{problems:?}")).document;
    let length = document.length;
    let mut run = Run::new(Rc::new(document), 1).expect("valid document");
    let mut records = Vec::new();
    run.run_until(Time(length.0), &mut records);
    (run, records)
}

fn transcript(run: &Run, records: &[crate::model::Record]) -> Vec<String> {
    let is_notable = |record: &&crate::model::Record| {
        matches!(record.what, RecordKind::Arrived { .. } | RecordKind::Note(_) | RecordKind::Fact(_))
    };
    let notable = records.iter().filter(is_notable);
    notable
        .map(|record| {
            format!("{} {}", crate::sim::format_time(record.at), crate::trace::describe_record(record, &run.world))
        })
        .collect()
}

/// Two servers and a client, as GoVector writes logs and ShiViz reads them.
const LOG: &str = r#"(?<host>\S*) (?<clock>{.*})\n(?<event>.*)

client {"client":1}
asks for the news
server {"server":1}
starts
server {"client":1, "server":2}
is asked
backup {"backup":1, "client":1, "server":2}
gets a copy
client {"client":2, "server":2}
has the news
"#;

#[test]
fn messages_of_a_shiviz_log_follow_from_its_clocks() {
    let (run, records) = run(LOG);
    assert_eq!(
        transcript(&run, &records),
        [
            "0.200 client: asks for the news",
            "0.200 server: starts",
            "0.400 server ← client Message asks for the news",
            "0.400 server: is asked",
            "0.600 backup ← server Message is asked",
            "0.600 client ← server Message is asked",
            "0.600 backup: gets a copy",
            "0.600 client: has the news",
        ]
    );
}

#[test]
fn descriptions_can_precede_or_share_the_clock_line() {
    let above = "starts\na {\"a\":1}\nhears\nb {\"a\":1, \"b\":1}\n";
    let beside = "a {\"a\":1} starts\nb {\"a\":1, \"b\":1} hears\n";
    for text in [above, beside] {
        let (run, records) = run(text);
        assert_eq!(
            transcript(&run, &records),
            ["0.200 a: starts", "0.400 b ← a Message starts", "0.400 b: hears"],
            "{text}"
        );
    }
}

/// A read that sees an old value after another has seen the new one.
const STALE: &str = r#"
{:index 0, :time 1000000, :type :invoke, :process 0, :f :write, :value 1}
{:index 1, :time 2000000, :type :invoke, :process 1, :f :read, :value nil}
{:index 2, :time 3000000, :type :ok, :process 1, :f :read, :value 1}
{:index 3, :time 3500000, :type :info, :process :nemesis, :f :start, :value "cut n1 off"}
{:index 4, :time 4000000, :type :invoke, :process 2, :f :read, :value nil}
{:index 5, :time 5000000, :type :ok, :process 2, :f :read, :value nil}
{:index 6, :time 6000000, :type :ok, :process 0, :f :write, :value 1}
"#;

#[test]
fn history_is_replayed_and_checked() {
    let (run, records) = run(STALE);
    let operations = records.iter().filter_map(|record| match &record.what {
        RecordKind::Fact(Event::Operation { process, step, .. }) => Some((record.at.0, *process, *step)),
        _ => None,
    });
    assert_eq!(
        operations.collect::<Vec<_>>(),
        [
            (1_000, 0, OpPhase::Invoke),
            (2_000, 1, OpPhase::Invoke),
            (3_000, 1, OpPhase::Ok),
            (4_000, 2, OpPhase::Invoke),
            (5_000, 2, OpPhase::Ok),
            (6_000, 0, OpPhase::Ok),
        ]
    );
    assert_eq!(run.violation_count(), 1, "a stale read is not linearizable");
    assert_eq!(run.violations()[0].at, Time(5_000));
    assert!(run.world.find("nemesis").is_some() && run.world.find("client-2").is_some());
    let corrected =
        STALE.replace(":process 2, :f :read, :value nil}\n{:index 6", ":process 2, :f :read, :value 1}\n{:index 6");
    assert_eq!(self::run(&corrected).0.violation_count(), 0);
}

#[test]
fn every_history_syntax_is_recognized() {
    let op = "#jepsen.history.Op{:process 0, :type :invoke, :f :read} {:process 0, :type :ok, :value nil}";
    let table = "0\t:invoke\t:read\tnil\n0\t:ok\t:read\t3\n:nemesis\t:info\t:start\tnil\n";
    let json =
        "{\"process\": 0, \"type\": \"invoke\", \"op\": \"write\", \"value\": 3}\n{\"process\": 0, \"type\": \"ok\"}";
    let keyed = "[{:process 0 :type :invoke :f :read :value [7 nil]} {:process 0 :type :ok :f :read :value [7 3]}]";
    let other = "{:process 0 :type :invoke :f :txn :value [[:r 1 nil] [:append 1 2]]}";
    for (text, model) in [
        (op, Some("cas-register")),
        (table, Some("cas-register")),
        (json, Some("cas-register")),
        (keyed, Some("kv")),
        (other, None),
    ] {
        let document = recording(text).expect(text).unwrap_or_else(|problems| panic!("{text}: {problems:?}")).document;
        let check = schema::json(&document.checks[0]);
        assert!(check.contains(model.unwrap_or("not-checked")), "{text}: {check}");
        assert!(document.is_recording());
    }
}

#[test]
fn crashed_process_continues_under_a_new_number() {
    let text = "\
{:process 0 :type :invoke :f :write :value 1}
{:process 1 :type :invoke :f :write :value 2}
{:process 0 :type :info :f :write :value 1}
{:process 2 :type :invoke :f :read}
{:process 2 :type :ok :f :read :value 2}
{:process 1 :type :ok :f :write :value 2}";
    let (run, _) = run(text);
    let names: Vec<&str> = run.world.nodes().map(|(_, node)| &*node.name).collect();
    assert_eq!(names, ["system", "client-0", "client-1"], "process 2 continues in the lane of process 0");
    assert_eq!(run.violation_count(), 0);
}

#[test]
fn other_formats_are_not_read_as_recordings() {
    for text in
        ["", "{}", "{\"name\": \"a\", \"title\": \"A\"}", "name = \"a\"", "a b c", "[1, 2]", "{\n  \"name\": \"a\"\n}"]
    {
        assert!(recording(text).is_none(), "{text}");
    }
}

#[test]
fn errors_include_the_line() {
    let error_of = |text: &str| match recording(text) {
        Some(Err(problems)) => (problems[0].kind, problems[0].at.clone()),
        other => panic!("{text}: {other:?}"),
    };
    assert_eq!(
        error_of("{:process 0 :type :invoke :f :read}\n{:process 0 :type"),
        (ProblemKind::Syntax, "line 2".to_owned())
    );
    assert_eq!(
        error_of("{\"process\": 0, \"type\": \"invoke\"}\n{\"process\""),
        (ProblemKind::Syntax, "line 2".to_owned())
    );
    assert_eq!(error_of("a {\"b\": 1}\nstarts\n"), (ProblemKind::InconsistentClock, "line 1".to_owned()));
}

#[test]
#[ignore = "slow: make test-long runs it"]
fn slow_a_long_history_is_drawn_in_part_and_checked_in_full() {
    let mut text = String::new();
    for number in 0..20_000u64 {
        for kind in ["invoke", "ok"] {
            text += &format!("{{:process 0 :type :{kind} :f :write :value {number} :time {}}}\n", number * 10_000_000);
        }
    }
    let document = recording(&text).expect("a history").unwrap_or_else(|problems| panic!("{problems:?}")).document;
    assert!(document.summary.contains("Only lines 1 to "), "{}", document.summary);
    assert!(document.length < Micros::secs(200));
    assert_eq!(run(&text).0.outcome(), OverallVerdict::Holds);
    let short: String = text.split_inclusive('\n').take(100).collect();
    assert_eq!(run(&short).0.outcome(), OverallVerdict::Holds);
    let stale = "{:process 1 :type :invoke :f :read :time 0}\n{:process 1 :type :ok :f :read :value 7 :time 1}\n";
    assert_eq!(
        run(&(stale.to_owned() + &text)).0.outcome(),
        OverallVerdict::Broken,
        "a violation at the start is reported"
    );
}

#[test]
fn recordings_reject_actions() {
    let (mut run, _) = run(LOG);
    let result = run.act(&SimAction::Kill { node: "server".to_owned(), disk: false }, &mut ());
    assert!(result.expect_err("recordings are read-only").contains("recording"));
}
