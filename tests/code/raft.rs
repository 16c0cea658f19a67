//! Aimed faults, the rules that a wrong Raft breaks, and its stages.

use std::rc::Rc;

use faultline::scenario::builtin;
use faultline::timeline::{FaultSearch, Timeline};

use crate::length::quick_or_long;
use crate::project::Project;

const REFERENCE: &str = include_str!("course/write-raft/reference.js");
const SLOW: &str = include_str!("course/write-raft/slow.js");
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
fn a_property_that_was_not_checked_is_not_listed_as_held_and_earns_nothing() {
    let silent: Vec<&str> = REFERENCE.lines().filter(|line| !line.contains("node.report")).collect();
    let project = Project::new(silent.join("\n"));
    let held = "INCOMPLETE: no-program-errors, valid-replies, linearizable-keys held";
    project.test("--scenario write-raft-repair --runs 1").expect(0, &[held, "raft-safety was not checked"]);
    let score_in = |assignment: &str| {
        project.run(&format!("grade {assignment} main.js --runs 1 --json")).json()["submissions"][0]["score"].clone()
    };
    project.run("convert write-raft-replication --to json -o lab.json").success();
    assert_eq!(score_in("lab.json"), 0.0);
    assert_eq!(score_in("1~write-raft-replication.r~1.end"), 1.0, "a released revision is graded as before");
    assert_eq!(score_in("1~write-raft-replication.r~2.end"), 0.0, "and so is one that needed every check");
}

#[test]
fn an_earlier_revision_keeps_its_stages_and_its_checks() {
    let project = Project::new(include_str!("course/lazy/raft-by-sleep.js"));
    project.run("grade 1~write-raft-replication.r~2.end main.js --runs 1").expect(0, &["2 of 2 stages pass"]);
    project.run("grade write-raft-replication main.js --runs 1").expect(0, &["Stage 2 of 2 does not pass"]);
}

#[test]
fn a_store_that_waits_for_the_faults_to_end_earns_nothing() {
    let project = with_bug(("if (leader === null) throw", "if (leader === null || Date.now() % 1e5 < 16_500) throw"));
    project.test("--scenario write-raft-repair --runs 2").expect(0, &["INCOMPLETE", "raft-progress was not checked"]);
}

#[test]
fn the_slow_choices_of_the_paper_pass_alone_and_together() {
    let choices = [
        ("BATCH = 4", "BATCH = 1"),
        ("IS_EAGER = true", "IS_EAGER = false"),
        ("[300, 600]", "[750, 1500]"),
        ("[300, 600]", "[450, 550]"),
    ];
    let mut variants = vec![vec![choices[0], choices[1], choices[2]]];
    variants.extend(quick_or_long(Vec::new(), choices.map(|choice| vec![choice]).to_vec()));
    for edits in variants {
        let source = edits.iter().fold(SLOW.to_owned(), |source, (old, new)| source.replace(old, new));
        let command = format!("grade write-raft main.js {}", quick_or_long("--runs 1", ""));
        Project::new(source).run(&command).expect(0, &["5 of 5 stages pass"]);
    }
}

/// With 3 nodes, an entry that a follower has stored is on a majority, if the leader stored it first.
#[test]
fn a_follower_may_be_the_first_to_apply_an_entry() {
    let early = "await saved; if (log[index]?.term === term) commit(index); commit(Math.min(leaderCommit, index));";
    let source = REFERENCE
        .replace("commit(Math.min(leaderCommit, index));", early)
        .replace("(sender, { prev", "async (sender, { prev");
    Project::new(source).test("--scenario write-raft-replication --runs 1").success();
}

#[test]
fn a_run_without_progress_says_who_was_behind() {
    let result = Project::new(SLOW.replace("next[peer] -= 1;", "")).test("--scenario write-raft-repair --runs 1");
    result.expect(1, &["of 6 final requests", " leads term ", " is behind: ", "mostly sent “result”"]);
}

#[test]
fn advice_offers_only_the_causes_that_fit_the_run() {
    let project = Project::new(SLOW.replace("if (!isCurrent) return send(peer, reply);", ""));
    let result = project.test("--scenario write-raft-repair").expect(1, &["Several causes fit", "the stale term"]);
    assert!(!result.stdout.contains("durable"), "no node crashed: {}", result.stdout);
}

#[test]
fn a_timeout_keeps_the_stages_that_have_passed() {
    // Only the second stage has clients.
    let project = with_bug(("async function serve(request) {", "async function serve(request) { burn();"));
    let burn = "function burn() { for (let i = 0; i < 200; i++) JSON.stringify(Array(2e4).fill(1)); }";
    let source = format!("{}\n{burn}", project.read("main.js"));
    let command = "grade write-raft main.js --by-stage --points 10 --runs 2 --timeout 4 --csv grades.csv";
    let project = project.with("main.js", source);
    project.run(command).expect(0, &["1 of 5 stages pass. write-raft-replication: Grading did not finish"]);
    let grades = project.read("grades.csv");
    assert!(grades.contains(r#""timeout",2,10,"#) && grades.ends_with(",1,0,\"\",\"\",\"\"\r\n"), "{grades}");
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
    // The last action ends the reordering of messages.
    let (calm, faults_and_repairs) = small.moment.acts.split_last().unwrap();
    assert!(!small.faults.is_empty() && faults_and_repairs.len() == 2 * small.faults.len());
    assert!(calm.at > until && faults_and_repairs.iter().all(|timed| timed.at <= until));
}
