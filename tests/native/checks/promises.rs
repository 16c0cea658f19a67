//! Properties defined in documents: each holds where it should and detects the fault that it targets.

use std::rc::Rc;

use faultline::check::Conserved;
use faultline::model::{CHECKS, Check, Fact, Judged, Message, Record, Violation, What};
use faultline::player::{Action, Player, verdict};
use faultline::scenario::schema::{self, Schema};
use faultline::scenario::{Act, CheckRule, Document, MAX_VIOLATIONS, Run, Tree, builtin};
use faultline::sim::{NodeId, Payload, RecordId, Status, Time, Value};
use faultline::timeline::{Cursor, Timeline};

/// The chat service without its lesson and with these checks, in document syntax.
fn chat(checks: &str) -> Document {
    with_checks("chat", checks)
}

fn with_checks(name: &str, checks: &str) -> Document {
    let mut document = builtin(name).expect("it is there");
    document.lesson = None;
    document.checks = schema::read(&Tree::from_json(checks).expect("JSON")).expect("checks");
    assert_eq!(document.problems(), []);
    document
}

fn run(document: Document, seed: u64) -> Run {
    Run::new(Rc::new(document), seed).expect("it has no problems")
}

fn secs(n: u64) -> Time {
    Time(n * 1_000_000)
}

fn kill(node: &str) -> Act {
    Act::Kill { node: node.to_owned(), disk: false }
}

/// Advances to the given time and collects the records.
fn until(run: &mut Run, at: Time) -> Vec<Record> {
    let mut records = Vec::new();
    run.run_until(at, &mut records);
    records
}

const SENDERS_UP: &str = r#"[{"always": {"name": "a-sender", "holds": {"is": {"node": "senders", "state": "up"}},
    "from": "2s", "until": "60s"}}]"#;

#[test]
fn violation_uses_the_documents_text_and_lists_each_fact_once() {
    let mut document = builtin("one-computer").expect("it is there");
    document.lesson = None;
    let mut run = run(document, 11);
    run.act(&Act::Dial { dial: "retries".to_owned(), value: Value::Number(0.0) }, &mut ()).expect("it is there");
    run.run_until(secs(3), &mut ());
    run.act(&kill("server-1"), &mut ()).expect("it runs");
    let records = until(&mut run, secs(8));
    let broken = run.violations().first().expect("requests in progress fail");
    let (title, facts) = broken.told.split_once(" is violated: ").expect("a title and its conditions");
    assert!(title.starts_with("“No request fails") && title.ends_with("been up at all times”"), "{title}");
    let facts: Vec<&str> = facts.split("; ").collect();
    assert!(facts[0].starts_with("failed: ") && facts[0].ends_with(" over the last 5s"), "{facts:?}");
    assert_eq!(facts[1..], ["server-2 and server-3 are up", "address-1 is up"]);
    // The violation points to a failed request, not to the most recent event.
    let by = records.iter().find(|record| record.id == broken.record).expect("the record is in the log");
    assert!(matches!(by.what, What::Measure { name: "failed of class 0", .. }), "{by:?}");
}

#[test]
fn invariant_violation_is_reported_once_until_it_recovers() {
    let mut run = run(chat(SENDERS_UP), 1);
    run.run_until(secs(5), &mut ());
    run.act(&kill("sender-1"), &mut ()).expect("it runs");
    run.run_until(secs(6), &mut ());
    assert_eq!(run.broken(), 0, "the other sender is up");
    let mut records = Vec::new();
    run.act(&kill("sender-2"), &mut records).expect("it runs");
    let crash = records.iter().find(|record| matches!(record.what, What::Crashed { .. })).expect("a crash record").id;
    let [broken] = &run.violations()[..] else { panic!("{:?}", run.violations()) };
    assert_eq!((&*broken.check, broken.at, broken.record), ("a-sender", secs(6), crash));
    assert_eq!(&*broken.told, "“a-sender” is violated: no node of senders is up");
    assert!(broken.evidence.contains(&crash));
    run.run_until(secs(20), &mut ());
    assert_eq!(run.broken(), 1, "the property holds again once replacements are up");
    run.act(&kill("senders"), &mut ()).expect("they run");
    assert_eq!(run.broken(), 2, "a second outage is a separate violation");
    // The property does not apply after its interval.
    run.run_until(secs(61), &mut ());
    run.act(&kill("senders"), &mut ()).expect("they run");
    run.run_until(secs(62), &mut ());
    assert_eq!(run.broken(), 2);
}

/// Counts the databases that consider themselves primary.
fn primaries(run: &Run) -> usize {
    run.world.nodes().filter(|(_, node)| node.status == Status::Up && *node.look().role == *"primary").count()
}

#[test]
fn single_event_violation_is_detected_at_that_event() {
    let checks = r#"[{"always": {"name": "one-primary",
        "holds": {"not": {"is": {"node": "history", "state": "primary", "count": 2}}}}}]"#;
    let mut run = run(with_checks("chat-pair", checks), 3);
    run.run_until(secs(5), &mut ());
    let apart = |a: &str, b: &str| Act::Cut { between: (a.to_owned(), b.to_owned()), one_way: false };
    run.act(&apart("history-1", "supervisor"), &mut ()).expect("they are linked");
    run.act(&apart("history-1", "history-2"), &mut ()).expect("they are linked");
    // The isolated primary does not know that it was replaced. Find that state without the check:
    while primaries(&run) < 2 && run.world.now() < secs(30) {
        assert_eq!(run.broken(), 0);
        run.step(&mut ());
    }
    let [broken] = &run.violations()[..] else { panic!("{:?}", run.violations()) };
    assert_eq!(broken.at, run.world.now());
    assert!(broken.told.ends_with("history-1 and history-2 are primary"), "{}", broken.told);
    assert!(broken.evidence.len() >= 2, "one record per primary: {:?}", broken.evidence);
}

const REPLACED: &str = r#"[{"eventually": {"name": "replaced", "within": "5s",
    "after": {"happened": {"what": "crashed", "at": "senders"}},
    "holds": {"happened": {"what": "placed", "at": "senders"}}}}]"#;

#[test]
fn liveness_is_violated_when_a_node_is_not_replaced() {
    for (replace, broken) in [(true, 0), (false, 2)] {
        let document = chat(REPLACED).with_settings(&[("replace".to_owned(), Value::Flag(replace))]);
        let mut run = run(document.expect("a dial"), 4);
        for (at, sender) in [(4, "sender-1"), (7, "sender-2")] {
            run.run_until(secs(at), &mut ());
            run.act(&kill(sender), &mut ()).expect("it runs");
        }
        run.run_until(secs(40), &mut ());
        let at: Vec<Time> = run.violations().iter().map(|broken| broken.at).collect();
        assert_eq!(at, [secs(9), secs(12)][..broken], "{replace}: {:?}", run.violations());
        for broken in run.violations().iter() {
            assert!(broken.told.contains("did not become true within 5s of the event on "), "{}", broken.told);
            assert!(broken.told.contains("“added” occurred 0 times at senders"), "{}", broken.told);
            assert!(broken.evidence.len() >= 2);
        }
    }
}

#[test]
fn property_without_samples_is_not_checked() {
    let slow = r#"[{"always": {"name": "quick",
        "holds": {"measure": {"name": "delivery", "stat": "p99", "below": "BOUND"}}}}]"#;
    let broken = |bound: &str| {
        let mut run = run(chat(&slow.replace("BOUND", bound)), 1);
        until(&mut run, secs(20));
        run.violations().iter().map(|broken| broken.at).collect::<Vec<_>>()
    };
    // No message is delivered in the first half second.
    assert_eq!(broken("1h"), []);
    assert!(broken("1ms").first().is_some_and(|at| *at > Time(500_000)), "{:?}", broken("1ms"));
}

#[test]
fn deadline_expires_without_further_events() {
    let text = r#"{"name": "quiet", "title": "Quiet", "cues": [{"when": {"violated": "crash"}, "say": "So it is."}],
        "checks": [{"eventually": {"name": "crash", "holds": {"happened": {"what": "crashed"}}, "within": "3s"}}]}"#;
    let document = Rc::new(Document::from_json(text).unwrap_or_else(|found| panic!("{found:?}")));
    let mut run = Run::new(document.clone(), 1).expect("it has no problems");
    assert_eq!(run.next_at(), Some(secs(3)));
    run.run_until(Time(2_999_999), &mut ());
    assert_eq!(run.broken(), 0);
    run.run_until(secs(4), &mut ());
    let [broken] = &run.violations()[..] else { panic!("{:?}", run.violations()) };
    assert_eq!(broken.at, secs(3));
    assert_eq!(&*broken.told, "“crash” did not become true within 3s of the start: “crashed” occurred 0 times");
    assert_eq!(run.given(), [(0, secs(3))], "the trigger fires at the violation");
    assert_eq!(run.next_at(), None);
    // Seeking to before the violation, to it and back across it all work.
    let mut timeline = Timeline::new(document, 1, Vec::new()).expect("it has no problems");
    timeline.seek(Cursor { at: secs(5), steps: None });
    assert_eq!(timeline.run().broken(), 1);
    assert!(timeline.step_back());
    assert_eq!(timeline.run().broken(), 0);
}

#[test]
fn startup_property_is_satisfied_once() {
    let checks = r#"[{"eventually": {"name": "booted", "holds": {"is": {"node": "clients", "state": "up", "count": 6}},
        "within": "2s"}}, {"eventually": {"name": "seven", "within": "2s",
        "holds": {"is": {"node": "clients", "state": "up", "count": 7}}}}]"#;
    let mut run = run(chat(checks), 1);
    run.run_until(secs(10), &mut ());
    let broken: Vec<&str> = run.violations().iter().map(|broken| &*broken.check).collect();
    assert_eq!(broken, ["seven"], "there are only 6 clients");
}

#[test]
fn concurrent_deadlines_are_tracked_up_to_the_limit() {
    let checks = r#"[{"eventually": {"name": "answered", "within": "100ms", "after": {"happened": {"what": "sent"}},
        "holds": {"happened": {"what": "slowed"}}}}]"#;
    let mut run = run(chat(checks), 1);
    run.run_until(secs(10), &mut ());
    // A bounded number of concurrent deadlines, 100 ms each, for 10 s.
    let most = 100 * faultline::scenario::MAX_WAITING as u64;
    assert!(run.broken() > 1_000 && run.broken() <= most, "{}", run.broken());
}

#[test]
fn verdicts_do_not_depend_on_the_seek_path() {
    let checks = format!("{}, {}", SENDERS_UP.trim_end_matches(']'), REPLACED.trim_start_matches('['));
    let mut document = chat(&checks).with_settings(&[("replace".to_owned(), Value::Flag(false))]).expect("a dial");
    let cue = |at: &str, node: &str| format!(r#"{{"at": "{at}", "then": [{{"kill": {{"node": "{node}"}}}}]}}"#);
    let cues = format!("[{}, {}]", cue("4s", "sender-1"), cue("6s", "sender-2"));
    document.cues = schema::read(&Tree::from_json(&cues).expect("JSON")).expect("cues");
    let mut whole = run(document.clone(), 9);
    whole.run_until(secs(20), &mut ());
    assert_eq!(whole.broken(), 3);
    let mut strides = run(document.clone(), 9);
    for stride in 1..=4_000 {
        strides.run_until(Time(stride * 5_000), &mut ());
    }
    let mut copied = run(document.clone(), 9);
    while copied.next_at().is_some_and(|at| at <= secs(20)) {
        copied = copied.clone();
        copied.step(&mut ());
    }
    copied.run_until(secs(20), &mut ());
    let mut timeline = Timeline::new(Rc::new(document), 9, Vec::new()).expect("no problems");
    for at in [15, 3, 20] {
        timeline.seek(Cursor { at: secs(at), steps: None });
    }
    for other in [&strides, &copied, timeline.run()] {
        assert_eq!(other.violations(), whole.violations());
        assert_eq!((other.digest(), other.steps()), (whole.digest(), whole.steps()));
    }
}

#[test]
fn page_shows_the_names_of_custom_properties() {
    let document = Rc::new(chat(SENDERS_UP));
    let mut player = Player::new(document.clone()).expect("no problems");
    player.dispatch(Action::Seek(secs(5)));
    assert_eq!(verdict(&document, &player), Some((Judged::Holds, "a-sender".to_owned())));
    player.dispatch(Action::Act(kill("senders")));
    assert_eq!(verdict(&document, &player), Some((Judged::Broken, "1 property violated".to_owned())));
}

#[test]
fn properties_round_trip_and_errors_have_a_location() {
    let checks = chat(&format!("{}, \"chat\"]", REPLACED.trim_end_matches(']'))).checks;
    let again: Vec<CheckRule> =
        schema::read(&Tree::from_json(&schema::json(&checks)).expect("JSON")).expect("what was written");
    assert_eq!(again, checks);
    assert!(schema::json(&checks).ends_with(r#","chat"]"#), "a named check is written as a string");
    assert!(CheckRule::names().contains(&"always"));
    let told = |checks: &str| {
        let mut document = builtin("chat").expect("it is there");
        match schema::read(&Tree::from_json(checks).expect("JSON")) {
            Ok(checks) => document.checks = checks,
            Err(found) => return found[0].to_string(),
        }
        document.problems().first().map_or(String::new(), |problem| problem.to_string())
    };
    let holds = r#""holds": {"after": "1s"}"#;
    for (checks, expected) in [
        (r#"["chatt"]"#.to_owned(), "checks[0]: there is no property \"chatt\", did you mean \"chat\"?"),
        (r#"[{"named": "chatt"}]"#.to_owned(), "checks[0]: there is no property \"chatt\""),
        (r#"[{"alway": {}}]"#.to_owned(), "[0]: there is no keyword \"alway\", did you mean \"always\"?"),
        (
            format!(r#"[{{"always": {{"name": "chat", {holds}}}}}]"#),
            "checks[0].always.name: duplicate property name \"chat\"",
        ),
        (format!(r#"[{{"always": {{"name": "a b", {holds}}}}}]"#), "checks[0].always.name: expected up to 40 letters"),
        (
            format!(r#"[{{"always": {{"name": "a", {holds}, "from": "2s", "until": "1s"}}}}]"#),
            "checks[0].always.until: the interval ends before it starts",
        ),
        (
            format!(r#"[{{"eventually": {{"name": "a", {holds}, "within": "0s"}}}}]"#),
            "checks[0].eventually.within: expected a duration greater than 0",
        ),
        (
            r#"[{"always": {"name": "a", "holds": {"is": {"node": "nobody", "state": "up"}}}}]"#.to_owned(),
            "checks[0].always.holds.is.node: there is no node or group \"nobody\"",
        ),
        (
            r#"[{"conserved": {"name": "a", "entered": [], "left": ["b"]}}]"#.to_owned(),
            "checks[0].conserved.entered: expected 1 to 16 names",
        ),
    ] {
        assert!(told(&checks).starts_with(expected), "{checks}: {}", told(&checks));
    }
}

// Conservation checks.

/// A record of a queue at node 1.
fn at_queue(id: u64, what: What) -> Record {
    Record { id: RecordId(id), at: Time(id * 10), cause: RecordId(0), node: NodeId(1), before: None, what }
}

/// Checks these events. Each is a list of queue metrics, the last of which is the queue length.
fn judged(check: &Conserved, events: &[&[(&'static str, u64)]]) -> Vec<Violation> {
    let (mut check, mut found, mut id) = (check.clone_box(), Vec::new(), 0);
    let world = faultline::model::World::new(1, Vec::new());
    for event in events {
        for (name, value) in *event {
            id += 1;
            let what = match *name {
                "crash" => What::Crashed { disk_lost: false },
                name => What::Measure { name, value: *value },
            };
            check.observe(&at_queue(id, what), &world, &mut found);
        }
        check.settle(&[], &world, &mut found);
    }
    found
}

#[test]
fn queue_conservation_holds_after_every_event() {
    let text = |names: &[&str]| -> Vec<String> { names.iter().map(|name| (*name).to_owned()).collect() };
    let (entered, left) = (text(&["arrived"]), text(&["completed", "refused", "abandoned"]));
    let exact = Conserved::new("jobs", "", &entered, &left, Some("in the system"), None);
    assert_eq!(exact.promise(), "arrived = completed + refused + timed out + in the system, after every event.");
    let arrive = |inside| [("arrived", 1), ("in the system", inside)];
    let right: &[&[(&str, u64)]] = &[
        &arrive(1),
        &arrive(2),
        &[("arrived", 1), ("refused", 1)],
        &[("completed", 1), ("in the system", 1)],
        &[("waited", 700)],
        &[("crash", 0)],
        &arrive(1),
        &[("abandoned", 1), ("in the system", 0)],
    ];
    assert_eq!(judged(&exact, right), []);
    // Queues that fail to report a rejection, serve an item twice, or lose an item on restart.
    let forgets: &[&[(&str, u64)]] = &[&arrive(1), &arrive(2), &[("arrived", 1)], &arrive(3)];
    let twice: &[&[(&str, u64)]] =
        &[&arrive(1), &[("completed", 1), ("in the system", 0)], &[("completed", 1), ("in the system", 0)]];
    let found = judged(&exact, forgets);
    assert_eq!(found.len(), 1, "an ongoing violation is reported once");
    assert_eq!(&*found[0].told, "arrived is 3, but completed + refused + timed out is 0, in the system 2");
    assert_eq!((found[0].record, &found[0].evidence[..]), (RecordId(5), &[2, 3, 4, 5].map(RecordId)[..]));
    assert_eq!(judged(&exact, twice).len(), 1);
    // Without the queue length, only items that appear from nowhere are detected.
    let bound = Conserved::new("jobs", "", &entered, &left, None, None);
    assert_eq!(judged(&bound, forgets), []);
    assert_eq!(&*judged(&bound, twice)[0].told, "arrived is 1, but completed + refused + timed out is 2");
}

#[test]
fn acknowledgments_never_exceed_messages_sent() {
    let checks = r#"[{"conserved": {"name": "written", "entered": ["written"], "left": ["accepted"],
        "at": "clients"}}, {"conserved": {"name": "read", "entered": ["written"], "left": ["shown"]}}]"#;
    let mut run = run(chat(checks), 5);
    run.run_until(secs(20), &mut ());
    // Several clients read each message, so this property is wrong and must be violated.
    assert!(run.violations().iter().all(|broken| &*broken.check == "read"), "{:?}", run.violations());
    assert!(run.broken() > 0);
}

// The message conservation check.

fn messages() -> Box<dyn Check> {
    (CHECKS.iter().find(|kind| kind.name == "messages").expect("it is there").make)()
}

#[test]
fn message_conservation_holds_under_all_faults() {
    for seed in 0..4 {
        let mut run = run(chat(r#"["messages"]"#), seed);
        let pair = |a: &str, b: &str| (a.to_owned(), b.to_owned());
        let acts = [
            kill("sender-1"),
            Act::Cut { between: pair("gateways", "senders"), one_way: false },
            Act::Hold { between: pair("clients", "gateways"), one_way: false },
            Act::Unwire { between: pair("gateway-1", "balancer") },
            Act::Pause { node: "history-1".to_owned() },
            Act::Release { between: pair("clients", "gateways"), one_way: false },
            Act::Remove { node: "sender-2".to_owned() },
            kill("gateways"),
            Act::Resume { node: "history-1".to_owned() },
            Act::Heal { between: pair("gateways", "senders"), one_way: false },
        ];
        for (second, act) in acts.iter().enumerate() {
            run.run_until(secs(2 + second as u64), &mut ());
            let _ = run.act(act, &mut ());
        }
        run.run_until(secs(15), &mut ());
        assert_eq!(run.violations()[..], []);
    }
}

#[test]
fn lost_duplicated_or_forged_messages_violate_conservation() {
    let mut run = run(chat("[]"), 1);
    let records = until(&mut run, secs(3));
    let arrivals: Vec<usize> = records
        .iter()
        .enumerate()
        .filter(|(_, it)| matches!(it.what, What::Arrived { .. }))
        .map(|(at, _)| at)
        .collect();
    let judge = |records: &[Record]| {
        let (mut check, mut found) = (messages(), Vec::new());
        records.iter().for_each(|record| check.observe(record, &run.world, &mut found));
        check.settle(records, &run.world, &mut found);
        found
    };
    assert_eq!(judge(&records), []);
    for at in arrivals.into_iter().step_by(50) {
        let swallowed = [&records[..at], &records[at + 1..]].concat();
        let found = judge(&swallowed);
        assert!(found.len() == 1 && found[0].told.contains("are in flight instead of"), "{found:?}");
        assert_eq!(found[0].evidence[0], records[at].cause, "the evidence names the message");
        let doubled = [&records[..=at], &records[at..]].concat();
        let found = judge(&doubled);
        assert!(found.len() == 1 && found[0].told.contains("but that message was not in flight"), "{found:?}");
        let mut strange = records.clone();
        strange[at].cause = RecordId(0);
        assert_eq!(judge(&strange).len(), 2, "one message was never sent, and one never arrived");
    }
}

#[test]
fn sums_refer_to_facts_and_messages_by_name() {
    assert!(Fact::NAMES.contains(&"accepted"));
    let message: Message = faultline::common::health::Message::Ping { round: 1 }.into();
    let check = Conserved::new("m", "", &["messages sent".to_owned()], &["messages arrived".to_owned()], None, None);
    let (mut check, mut found) = (check.clone_box(), Vec::new());
    let world = faultline::model::World::new(1, Vec::new());
    assert_eq!(message.name(), "Ping");
    let arrived = What::Arrived { from: NodeId(0), message, waiting: 0 };
    check.observe(&at_queue(1, arrived), &world, &mut found);
    check.settle(&[], &world, &mut found);
    assert_eq!(found.len(), 1, "{found:?}");
    assert_eq!(check.due(), None);
}

#[test]
fn too_many_pending_deadlines_are_inconclusive_unless_coalesced() {
    for (holds, judged) in [(r#""crashed""#, Judged::Holds), (r#""arrived", "count": 500"#, Judged::Unknown)] {
        let rule = format!(
            r#"[{{"eventually": {{"name": "x", "within": "60s", "after": {{"happened": {{"what": "sent"}}}},
            "holds": {{"happened": {{"what": {holds}}}}}}}}}]"#
        );
        let mut run = run(chat(&rule), 1);
        run.run_until(secs(3), &mut ());
        assert_eq!(run.judged(), judged, "{holds}");
        let mut figure = Player::new(run.document().clone()).expect("it runs");
        figure.asked("seek", "3", "").expect("seconds");
        assert_eq!(
            figure.standing(Time::ZERO).unknown,
            u64::from(judged == Judged::Unknown),
            "an embed reports the verdict to its host page"
        );
    }
}

#[test]
fn time_triggered_deadline_blames_no_node() {
    let rule = r#"[{"eventually": {"name": "x", "within": "1s", "after": {"after": "2s"}, "holds": {"happened": {"what": "crashed"}}}}]"#;
    let mut run = run(chat(rule), 1);
    run.run_until(secs(4), &mut ());
    assert!(run.violations()[0].told.contains("within 1s of the trigger at 2"), "{:?}", run.violations());
}

#[test]
fn frequent_violations_do_not_hide_other_properties() {
    let rules = r#"[{"eventually": {"name": "often", "within": "1ms", "after": {"happened": {"what": "sent"}}, "holds": {"after": "60s"}}},
        {"eventually": {"name": "late", "within": "5s", "holds": {"after": "60s"}}}]"#;
    let mut run = run(chat(rules), 1);
    run.run_until(secs(6), &mut ());
    assert_eq!(run.violations().iter().position(|broken| &*broken.check == "late"), Some(MAX_VIOLATIONS));
}

#[test]
fn stopped_check_reports_when_it_stopped() {
    for (disk, since) in [(false, None), (true, Some(secs(3)))] {
        let mut run = run(with_checks("logical-clocks", r#"["clocks", "snapshot"]"#), 1);
        run.run_until(secs(3), &mut ());
        run.act(&Act::Kill { node: "branch-1".to_owned(), disk }, &mut ()).expect("it runs");
        run.run_until(secs(5), &mut ());
        assert_eq!(["clocks", "snapshot"].map(|check| run.doubt(check).map(|doubt| doubt.since)), [since; 2]);
    }
}

#[test]
fn abandoned_saga_is_detected_despite_later_sagas() {
    let mut run = run(with_checks("saga", r#"["saga"]"#), 1);
    let acts = r#"[{"set": {"node": "agency", "field": "rate", "value": 40}}, {"set": {"node": "agency", "field": "keeps", "value": "memory"}},
        {"kill": {"node": "agency"}}, {"restart": {"node": "agency"}}]"#;
    let acts: Vec<Act> = schema::read(&Tree::from_json(acts).expect("JSON")).expect("acts");
    for (at, act) in [0, 0, 5, 6].into_iter().zip(acts) {
        run.run_until(secs(at), &mut ());
        run.act(&act, &mut ()).expect("it can be done");
    }
    run.run_until(secs(60), &mut ());
    assert_eq!(run.judged(), Judged::Broken);
}
