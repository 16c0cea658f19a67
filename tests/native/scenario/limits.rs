//! Small documents and actions that could be expensive: each is either rejected with an error or handled cheaply.
#![expect(clippy::disallowed_types, reason = "the tests measure wall-clock time")]

use std::rc::Rc;
use std::time::{Duration, Instant};

use faultline::ProblemKind::{
    self, Conflict, Duplicate, Empty, InvalidSetting, LimitExceeded, OutOfRange, UnknownName,
};
use faultline::link::{self, ViewState};
use faultline::scenario::{Document, Problem, Run, SimAction, is_invisible};
use faultline::sim::{HaltReason, Micros, Time, Value};
use faultline::timeline::{Cursor, MAX_SNAPSHOT_BYTES, Moment, TimedAction, Timeline};
use serde_json::{Value as Json, json};

fn group(name: &str, kind: &str, count: u32) -> Json {
    json!({"name": name, "kind": kind, "count": count})
}

fn document(fields: Json) -> Result<Document, Problem> {
    let mut root = json!({"name": "hostile", "title": "Hostile", "length": "5s"});
    root.as_object_mut().expect("an object").extend(fields.as_object().cloned().expect("an object"));
    Document::from_json(&root.to_string()).map_err(|mut problems| problems.remove(0))
}

/// Asserts a problem's kind and path, and that its message quotes the given limits and values.
#[track_caller]
fn assert_problem(problem: Problem, kind: ProblemKind, at: &str, values: &[&str]) {
    assert_eq!((problem.kind, &*problem.at), (kind, at), "{problem}");
    let words: Vec<&str> = problem.told.split(|c: char| !c.is_alphanumeric()).collect();
    assert!(values.iter().all(|value| words.contains(value)), "{problem}");
}

fn valid_document(fields: Json) -> Rc<Document> {
    Rc::new(document(fields).expect("a valid document"))
}

fn moment(document: Rc<Document>, actions: Vec<SimAction>, at: Micros) -> Moment {
    let actions = actions.into_iter().map(|action| TimedAction { at: Time(1_000), act: action }).collect();
    Moment { seed: 1, document, settings: Vec::new(), acts: actions, cursor: Cursor { at: Time(at.0), steps: None } }
}

/// Runs `work` and asserts that it takes under 60 s, far above its normal time and far below a regression's.
fn within_time_limit<T>(label: &str, work: impl FnOnce() -> T) -> T {
    let start = Instant::now();
    let result = work();
    // A regression here takes hours or all memory. The benchmarks measure normal performance.
    assert!(start.elapsed() < Duration::from_secs(60), "{label} took {:?}", start.elapsed());
    result
}

#[test]
fn large_groups_are_created_quickly() {
    // All groups share a prefix: naming a node must not scan all earlier names.
    let groups: Vec<Json> = (0..64)
        .map(|index| {
            let mut group = group(&format!("g{index}"), "client", 780);
            group["prefix"] = json!("same");
            group
        })
        .collect();
    let run = within_time_limit("one prefix", || Run::new(valid_document(json!({"groups": groups})), 1).unwrap());
    assert_eq!((run.world.name(faultline::sim::NodeId(0)), run.world.nodes().count()), ("same-1", 49_920));
    assert!(run.world.find("same-49920").is_some());
    // Many rules that link nothing: adding a node must not scan all nodes.
    let mut groups = vec![group("crowd", "client", 20_000)];
    groups.extend((0..63).map(|index| group(&format!("g{index}"), "gateway", 0)));
    let links: Vec<Json> = (0..63).map(|index| json!({"between": ["crowd", format!("g{index}")]})).collect();
    let document = valid_document(json!({"groups": groups, "links": links}));
    within_time_limit("many rules", || Run::new(document, 1).unwrap());
    // 1,024 cores per machine: this would need 2.5 GB if idle cores used memory.
    let mut idle = group("crowd", "client", 20_000);
    idle["cores"] = json!(1_024);
    within_time_limit("many cores", || Run::new(valid_document(json!({"groups": [idle]})), 1).unwrap());
}

#[test]
fn node_names_are_never_reused() {
    let two =
        valid_document(json!({"groups": [group("a", "client", 1), {"name": "b", "kind": "client", "prefix": "a"}]}));
    let add =
        |label: &str, name: Option<&str>| SimAction::Add { what: label.to_owned(), name: name.map(str::to_owned) };
    let actions = vec![add("a", Some("a-4")), add("b", None), add("a", None), add("a", None)];
    let timeline = Timeline::at_moment(two.clone(), &moment(two, actions, Micros::ms(2))).unwrap();
    let names: Vec<&str> = timeline.run().world.nodes().map(|(_, node)| &*node.name).collect();
    assert_eq!(names, ["a-1", "a-2", "a-4", "a-3", "a-5", "a-6"]);
}

#[test]
fn actions_on_large_groups_cost_only_what_they_change() {
    let crowd = valid_document(json!({"groups": [group("crowd", "client", 20_000)]}));
    let between = || ("crowd".to_owned(), "crowd".to_owned());
    let wire = SimAction::Wire { between: between() };
    let cuts = vec![SimAction::Cut { between: between(), one_way: false }; 100];
    let timeline = within_time_limit("nothing to cut", || {
        Timeline::at_moment(crowd.clone(), &moment(crowd.clone(), cuts, Micros::ms(2))).unwrap()
    });
    let error = rejection(&timeline, &wire);
    assert_eq!(error, "wire.between: this would connect 400000000 pairs of nodes; 400000 is the limit");
    let error = document(json!({
        "groups": [group("crowd", "client", 20_000)],
        "cues": [{"at": "1s", "then": [{"wire": {"between": ["crowd", "crowd"]}}]}],
    }));
    assert_problem(
        error.expect_err("too many pairs"),
        LimitExceeded,
        "cues[0].then[0].wire.between",
        &["400000000", "400000"],
    );
    // A cut between groups affects only the links that exist.
    let small = valid_document(json!({
        "groups": [group("a", "client", 3), group("b", "balancer", 2), group("c", "balancer", 1)],
        "links": [{"between": ["a", "b"]}, {"between": ["a", "c"]}],
    }));
    let cut = SimAction::Cut { between: ("a".to_owned(), "b".to_owned()), one_way: true };
    let timeline = Timeline::at_moment(small.clone(), &moment(small, vec![cut], Micros::ms(2))).unwrap();
    let nodes = timeline.run().world.nodes();
    let cut: Vec<usize> = nodes.map(|(_, node)| node.links.iter().filter(|link| link.cut).count()).collect();
    assert_eq!(cut, [2, 2, 2, 0, 0, 0]);
}

fn rejection(timeline: &Timeline, action: &SimAction) -> String {
    action.check(timeline.document(), &timeline.run().world).expect_err("the action is rejected")
}

#[test]
fn the_total_number_of_links_is_limited() {
    let groups: Vec<Json> = (0..8).map(|index| group(&format!("g{index}"), "client", 600)).collect();
    let document = valid_document(json!({"groups": groups}));
    let wire = |index: usize| SimAction::Wire { between: (format!("g{index}"), format!("g{}", index + 1)) };
    let actions = (0..7).map(wire).collect();
    let timeline = within_time_limit("wiring", || {
        Timeline::at_moment(document.clone(), &moment(document, actions, Micros::ms(2))).unwrap()
    });
    let world = &timeline.run().world;
    let links: usize = world.nodes().map(|(_, node)| node.links.len()).sum();
    assert_eq!((world.halted(), links), (Some(HaltReason::Links), 1_000_000));
}

#[test]
fn the_total_number_of_conditions_is_limited() {
    let leaves = vec![json!({"after": "1h"}); 200];
    let triggers = vec![json!({"when": {"all": [{"not": {"any": leaves}}]}}); 5];
    let error = document(json!({"cues": triggers})).expect_err("too many conditions");
    assert_problem(error, LimitExceeded, "", &["1015", "1000"]);
    document(json!({"cues": triggers[..4]})).expect("within the limit");
}

#[test]
fn large_states_keep_few_snapshots() {
    // Nothing is delivered and every client retries, so each snapshot would hold the whole backlog.
    let mut clients = group("crowd", "client", 1_000);
    clients["config"] = json!({"timeout": "20ms", "cap": "20ms"});
    let document = valid_document(json!({
        "groups": [clients, group("b", "balancer", 1)],
        "links": [{"between": ["crowd", "b"], "delay": {"constant": "744h"}}],
    }));
    let mut timeline = Timeline::new(document, 1, Vec::new()).unwrap();
    timeline.advance(Time(10_000_000), u64::MAX);
    assert!(timeline.run().world.in_flight() > 200_000);
    assert!(
        timeline.snapshot_bytes() <= MAX_SNAPSHOT_BYTES || timeline.snapshot_count() == 3,
        "{}",
        timeline.snapshot_bytes()
    );
    // Enough snapshots remain for rewinding.
    let digest = timeline.run().digest();
    timeline.seek(Cursor { at: Time(2_000_000), steps: None });
    timeline.seek(Cursor { at: Time(10_000_000), steps: None });
    assert_eq!(timeline.run().digest(), digest);
}

#[test]
fn fault_lists_are_limited() {
    let error_for = |fields: Json| document(fields).expect_err("over a limit");
    let groups = || json!([group("a", "client", 2), group("b", "balancer", 1)]);
    let plan = |change: Json| {
        let mut plan = json!({"faults": ["kill"], "every": "1s", "repair": "1s"});
        plan.as_object_mut().expect("an object").extend(change.as_object().cloned().expect("an object"));
        json!({"groups": groups(), "plans": [plan]})
    };
    document(plan(json!({}))).expect("a plan");
    assert_problem(error_for(plan(json!({"every": "9ms"}))), OutOfRange, "plans[0].every", &["10ms", "9ms"]);
    assert_problem(error_for(plan(json!({"most": 0}))), OutOfRange, "plans[0].most", &["1", "1000", "0"]);
    assert_problem(error_for(plan(json!({"faults": []}))), OutOfRange, "plans[0].faults", &["1", "256"]);
    assert_problem(error_for(plan(json!({"targets": ["c"]}))), UnknownName, "plans[0].targets", &["c"]);
    assert_problem(error_for(plan(json!({"targets": vec!["a"; 257]}))), LimitExceeded, "plans[0].targets", &["256"]);
    assert_problem(error_for(plan(json!({"from": "2s", "until": "1s"}))), Conflict, "plans[0].until", &[]);
    let many = vec![json!({"faults": ["kill"], "every": "1s", "repair": "1s"}); 33];
    assert_problem(error_for(json!({"groups": groups(), "plans": many})), LimitExceeded, "plans", &["33", "32"]);
    let trigger = |action: Json| json!({"groups": groups(), "cues": [{"at": "1s", "then": [action]}]});
    let sides = |sides: Json| trigger(json!({"partition": {"sides": sides}}));
    let path = "cues[0].then[0].partition.sides";
    document(sides(json!([["a"], ["b"]]))).expect("two sides");
    assert_problem(error_for(sides(json!([["a"], []]))), Empty, path, &[]);
    assert_problem(error_for(sides(json!([vec!["a"; 256], ["b"]]))), LimitExceeded, path, &["257", "256"]);
    let zones: Vec<String> = (0..65).map(|zone| format!("z{zone}")).collect();
    let mut zoned = group("a", "client", 2);
    zoned["zones"] = json!(zones);
    assert_problem(error_for(json!({"groups": [zoned]})), LimitExceeded, "groups[0].zones", &["64"]);
    let region = |name: &str, row: Json| json!({"name": name, "round_trip": row});
    let regions = |rows: [Json; 2]| json!({"groups": groups(), "regions": [region("x", rows[0].clone()), region("y", rows[1].clone())]});
    document(regions([json!(["0s", "1s"]), json!([])])).expect("regions");
    assert_problem(
        error_for(regions([json!([]), json!(["0s", "1s", "2s"])])),
        Conflict,
        "regions[1].round_trip",
        &["2", "3"],
    );
    let mut named = group("a", "client", 2);
    named["zones"] = json!(["b"]);
    let error = error_for(json!({"groups": [named, group("b", "balancer", 1)]}));
    assert_problem(error, Duplicate, "", &["b"]);
}

#[test]
fn faults_on_large_groups_cost_only_what_they_change() {
    let mut crowd = group("crowd", "client", 10_000);
    crowd["zones"] = json!(["east", "west"]);
    let plan = json!({"faults": ["pause", "isolate", "skew"], "every": "10ms", "repair": "1s", "most": 1000});
    let document = valid_document(
        json!({"groups": [crowd, group("b", "balancer", 1)], "links": [{"between": ["crowd", "b"]}], "plans": [plan]}),
    );
    let sides = vec![vec!["east".to_owned(); 128], vec!["west".to_owned(); 128]];
    let actions = vec![
        SimAction::Partition { sides },
        SimAction::Isolate { node: "east".to_owned() },
        SimAction::Lie { node: "crowd".to_owned(), share: 0.5, spoil: true },
        SimAction::HealAll {},
    ];
    let timeline = within_time_limit("a crowd and a plan", || {
        Timeline::at_moment(document.clone(), &moment(document, actions, Micros::ms(400))).unwrap()
    });
    assert!(timeline.run().world.nodes().filter(|(_, node)| node.lies.is_some()).count() == 10_000);
}

#[test]
fn negative_zero_survives_a_round_trip() {
    let document = valid_document(json!({
        "groups": [group("a", "client", 1), group("b", "balancer", 1)],
        "links": [{"between": ["a", "b"], "loss": -0.0}],
    }));
    let original = moment(document, Vec::new(), Micros::secs(2));
    let digest = |moment: &Moment| Timeline::at_moment(moment.document.clone(), moment).unwrap().run().digest();
    let opened = link::read(&link::write(&original, &ViewState::default()).fragment).unwrap();
    assert_eq!(digest(&opened.moment), digest(&original));
}

#[test]
fn byte_order_marks_and_line_endings_are_ignored() {
    let json = "{\"name\":\"a\",\"title\":\"A\",\"summary\":\"one\\ntwo\"}";
    let toml = "name = \"a\"\ntitle = \"A\"\nsummary = \"\"\"one\ntwo\"\"\"\n";
    let read = Document::from_json(json).unwrap();
    for text in [toml.to_owned(), toml.replace('\n', "\r\n"), format!("\u{feff}{toml}")] {
        assert_eq!(Document::from_toml(&text).as_ref(), Ok(&read), "{text:?}");
    }
    assert_eq!(Document::from_json(&format!("\u{feff}{json}")).as_ref(), Ok(&read));
}

#[test]
fn duplicate_fields_are_rejected() {
    let json = r#"{"name":"a","title":"A","groups":[{"name":"a","kind":"client","config":{"rate":1,"rate":2}}]}"#;
    let error = Document::from_json(json).expect_err("a duplicate field").remove(0);
    assert_problem(error, Duplicate, "groups[0].config", &["rate"]);
}

#[test]
fn parameters_stay_within_their_ranges() {
    let parameters = json!([
        {"name": "timeout", "title": "T", "group": "a", "field": "timeout", "min": 1, "max": 2},
        {"name": "rate", "title": "R", "group": "a", "field": "rate"},
    ]);
    let document = valid_document(json!({"groups": [group("a", "client", 1)], "dials": parameters}));
    let set = |parameter: &str, value: &str| {
        let set = document.with_settings(&[(parameter.to_owned(), Value::text(value))]);
        set.map(drop)
    };
    assert_eq!(set("timeout", "1500ms"), Ok(()));
    assert_problem(set("timeout", "40ms").unwrap_err(), OutOfRange, "parameter timeout", &["1s", "2s", "40ms"]);
    // The error points at the changed parameter, not elsewhere in the document.
    assert_problem(set("rate", "fast").unwrap_err(), InvalidSetting, "parameter rate", &["client", "0", "50", "fast"]);
}

#[test]
fn replay_cost_estimate_includes_added_nodes() {
    let empty = valid_document(json!({"groups": [group("crowd", "client", 0)]}));
    let add = SimAction::Add { what: "crowd".to_owned(), name: None };
    let distant = moment(empty, vec![add; 100], Micros::secs(1_000_000));
    let opened = link::read(&link::write(&distant, &ViewState::default()).fragment).unwrap();
    assert_eq!((opened.moment.cursor, opened.notes.len()), (Cursor::default(), 1));
}

#[test]
fn errors_quote_strings_that_resemble_other_types() {
    let error_for = |config: Json| {
        let mut group = group("a", "supervisor", 1);
        group["config"] = config;
        document(json!({"groups": [group]})).expect_err("a string").told
    };
    assert!(error_for(json!({"missed": "2s"})).ends_with("from 1 to 20, found \"2s\""));
    assert!(error_for(json!({"replace": "1"})).ends_with("true or false, found \"1\""));
    let error = document(json!({"groups": [{"name": "a", "kind": "client", "disk": "5ms"}]}))
        .expect_err("not a distribution")
        .told;
    assert!(error.contains("as in { constant = … }, found \"5ms\""), "{error}");
    let error = link::read("1~chat.kill~sender-1~5.end").expect_err("no unit").told;
    assert!(error.contains("TIME needs a unit, as in 5s"), "{error}");
}

#[test]
fn invisible_characters_are_hidden() {
    for c in "\u{61c}\u{180e}\u{200e}\u{200f}\u{2061}\u{206f}\u{fff9}\u{e0041}\u{202e}\u{7f}\u{9b}".chars() {
        assert!(is_invisible(c), "U+{:04X}", c as u32);
    }
    // Emoji sequences and scripts that need joiners.
    assert!(!"👩\u{200d}👧 می\u{200c}خواهم ❤\u{fe0f}".chars().any(is_invisible));
}
