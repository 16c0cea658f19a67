//! Aimed faults, the rules that a wrong Raft breaks, and its stages.

use std::rc::Rc;

use faultline::scenario::builtin;
use faultline::timeline::{FaultSearch, Timeline};

use crate::project::Project;

const REFERENCE: &str = include_str!("course/write-raft/reference.js");
/// Commits entries of older terms.
const FIGURE_8: (&str, &str) = (" && log[index].term === term", "");
const FORGETS_VOTE: (&str, &str) = ("{ term, votedFor });", "{ term, votedFor: null });");

fn with_bug((old, new): (&str, &str)) -> Project {
    assert!(REFERENCE.contains(old));
    Project::new(REFERENCE.replace(old, new))
}

#[test]
fn an_aimed_failure_names_its_rule_and_replays_from_its_link() {
    let project = with_bug(FIGURE_8);
    let result = project.test("--scenario write-raft --json").expect(1, &["Figure 8"]).json();
    let [link, message] = ["link", "message"].map(|key| result["violation"][key].as_str().unwrap());
    let digest = faultline::link::read(link).unwrap().shown.digest.unwrap();
    project.run(&format!("run {link}")).expect(1, &[message, &format!("{digest:016x}")]);
}

#[test]
fn a_failure_is_announced_before_it_is_shrunk_and_a_long_link_is_not_printed() {
    let result =
        with_bug(("votedFor !== null || ", "")).test("--scenario write-raft-election").expect(1, &["--page URL"]);
    assert!(result.stderr.contains("violates raft-safety: Election Safety") && !result.stdout.contains("1z"));
}

#[test]
fn a_program_without_reports_is_judged_by_its_replies_with_a_caveat() {
    let silent: Vec<&str> = REFERENCE.lines().filter(|line| !line.contains("node.report")).collect();
    let result = Project::new(silent.join("\n")).test("--scenario write-raft --runs 2");
    result.expect(0, &["raft-safety was not checked", "Not tried: other seeds"]);
}

#[test]
fn each_stage_that_passes_earns_its_share() {
    let result = with_bug(FORGETS_VOTE).run("grade write-raft main.js --by-stage --points 10 --runs 3 --json").json();
    let mark = &result["submissions"][0];
    assert_eq!((&mark["score"], &mark["result"]), (&6.0.into(), &"failed".into()), "{mark:#}");
    assert!(mark["reason"].as_str().unwrap().starts_with("3 of 5 stages pass. write-raft-persistence: "));
    Project::new("").run("grade write-echo main.js --by-stage").expect(2, &["continues another"]);
}

#[test]
#[ignore = "slow: make test-long runs it"]
fn slow_aimed_faults_do_not_depend_on_the_size_of_a_batch_and_are_all_repaired() {
    let mut document = builtin("write-raft").unwrap();
    document.code.as_mut().unwrap().files.insert("main.js".to_owned(), REFERENCE.replace(FIGURE_8.0, FIGURE_8.1));
    let until = document.nemesis.as_ref().unwrap().until;
    let start = Timeline::new(Rc::new(document), 2, Vec::new()).unwrap().moment();
    let [small, large] = [7, u64::MAX].map(|steps| {
        let mut search = FaultSearch::new(&start).unwrap();
        while !search.advance(steps) {}
        search.counterexample().unwrap()
    });
    assert_eq!(small.moment, large.moment);
    assert!(!small.faults.is_empty() && small.moment.acts.len() == 2 * small.faults.len());
    assert!(small.moment.acts.iter().all(|timed| timed.at <= until));
}
