//! Two-phase commit: its cost, its behavior under crashes, and the property that each injected bug violates.
//! `UPDATE_GOLDEN=1 cargo test --test native commit` accepts the current transcripts; review them first.

use faultline::model::{Event, Record, RecordKind};
use faultline::scenario::Run;
use faultline::systems::two_phase::protocol::Step;

use crate::shared::sim::{parse_document, secs, simulate};
use crate::shared::{assert_golden, binary};

/// One coordinator runs one transfer between two single-account banks. Links take 10 ms and writes 4 ms.
const ONE_TRANSFER: &str = r#"
name = "small-commit"
title = "One transfer"
seed = 2
length = "5s"
checks = ["messages", "atomic-commit"]

[[groups]]
name = "coordinator"
kind = "tx-coordinator"
startup = "10ms"
disk = { constant = "4ms" }
config = { rate = 2.0, accounts = 1, timeout = "100ms", again = "100ms" }
[[groups]]
name = "bank"
kind = "tx-participant"
count = 2
startup = "10ms"
service = { constant = "0s" }
disk = { constant = "4ms" }
config = { accounts = 1, timeout = "200ms", in_doubt = "IN-DOUBT", vote = "VOTE" }

[[links]]
between = ["coordinator", "bank"]
delay.constant = "10ms"
[[links]]
between = ["bank", "bank"]
delay.constant = "10ms"

[[cues]]
when.happened = { what = "tx-began" }
then = [{ set = { node = "coordinator", field = "rate", value = 0 } }]
"#;

fn one_transfer(in_doubt: &str, vote: &str, triggers: &str) -> String {
    ONE_TRANSFER.replace("IN-DOUBT", in_doubt).replace("VOTE", vote) + triggers
}

fn transcript(document: &str) -> String {
    binary::trace(document, &["--from", "100ms"])
}

/// The coordinator crashes after both banks vote Yes, then restarts.
const COORDINATOR_CRASH: &str = r#"
[[cues]]
when.happened = { what = "voted-yes", count = 2 }
then = [{ kill = { node = "coordinator-1" } }]
[[cues]]
at = "1100ms"
then = [{ restart = { node = "coordinator-1" } }]
"#;

#[test]
fn coordinator_crash_after_prepare_blocks_yes_voters() {
    assert_golden!(
        "commit/coordinator-lost.txt",
        transcript(&one_transfer("ask-coordinator", "forced", COORDINATOR_CRASH))
    );
}

#[test]
fn cooperative_termination_learns_the_decision_from_a_peer() {
    // Only one bank receives the decision, and the coordinator never restarts.
    let triggers = r#"
[[cues]]
when.happened = { what = "voted-yes", count = 2 }
then = [{ cut = { between = ["coordinator-1", "bank-2"], one_way = true } }]
[[cues]]
when.happened = { what = "tx-committed", at = "bank-1" }
then = [{ kill = { node = "coordinator-1" } }]
"#;
    assert_golden!("commit/cooperative.txt", transcript(&one_transfer("ask-everyone", "forced", triggers)));
}

#[test]
fn unforced_decision_is_lost_and_reversed() {
    let triggers = r#"
[[cues]]
at = "100ms"
then = [{ set = { node = "coordinator", field = "decision", value = "not-forced" } }]
[[cues]]
when.happened = { what = "voted-yes", count = 2 }
then = [{ cut = { between = ["coordinator-1", "bank-2"], one_way = true } }]
[[cues]]
when.happened = { what = "tx-committed", at = "coordinator-1" }
then = [{ kill = { node = "coordinator-1" } }]
[[cues]]
at = "1100ms"
then = [{ restart = { node = "coordinator-1" } }, { heal = { between = ["coordinator-1", "bank-2"] } }]
"#;
    assert_golden!("commit/decision-not-forced.txt", transcript(&one_transfer("ask-coordinator", "forced", triggers)));
}

#[test]
fn unforced_vote_is_lost_and_money_is_not_conserved() {
    let triggers = r#"
[[cues]]
when.happened = { what = "voted-yes", count = 2 }
then = [{ kill = { node = "bank-2" } }]
[[cues]]
at = "1s"
then = [{ restart = { node = "bank-2" } }]
"#;
    assert_golden!("commit/vote-not-forced.txt", transcript(&one_transfer("ask-coordinator", "not-forced", triggers)));
}

#[test]
fn unilateral_abort_while_in_doubt_is_detected() {
    let triggers = r#"
[[cues]]
when.happened = { what = "voted-yes", count = 2 }
then = [{ cut = { between = ["coordinator-1", "bank-2"], one_way = true } }]
"#;
    let (run, _) = run_document(&one_transfer("abort-alone", "forced", triggers), 3);
    let violation = &run.violations()[0];
    assert_eq!((violation.kind.name(), run.world.name(violation.node)), ("decisions-differ", "bank-2"));
    assert!(violation.told.contains("Abort on T1 of coordinator-1"), "{violation:?}");
}

/// Runs a document with its own seed.
fn run_document(toml: &str, seconds: u64) -> (Run, Vec<Record>) {
    let document = parse_document(toml);
    let seed = document.seed;
    simulate(document, seed, secs(seconds))
}

/// Returns the commits, aborts, messages and forced writes in 20 s of transfers.
fn cost(banks: u32, presume: &str, balance: u32) -> [usize; 4] {
    let text = format!(
        r#"
name = "cost"
title = "What it costs"
seed = 5
checks = ["atomic-commit"]
[[groups]]
name = "coordinator"
kind = "tx-coordinator"
disk = {{ constant = "2ms" }}
config = {{ rate = 3.0, parties = {banks}, accounts = 1000, amount = 1, presume = "{presume}" }}
[[groups]]
name = "bank"
kind = "tx-participant"
count = {banks}
disk = {{ constant = "2ms" }}
config = {{ accounts = 1000, opening = {balance} }}
[[links]]
between = ["coordinator", "bank"]
delay = {{ constant = "10ms" }}
[[load]]
group = "coordinator"
field = "rate"
steps = [{{ at = "20s", value = 0.0 }}]
"#
    );
    let (run, records) = run_document(&text, 25);
    assert_eq!(run.violations()[..], []);
    let count = |is_match: &dyn Fn(&RecordKind) -> bool| records.iter().filter(|record| is_match(&record.what)).count();
    let coordinator = records.iter().find(|record| matches!(&record.what, RecordKind::Booted)).unwrap().node;
    let decided = |wanted: bool| {
        let own_records = records.iter().filter(|record| record.node == coordinator);
        let is_match = |record: &&Record| match &record.what {
            RecordKind::Fact(Event::Transaction(event)) => {
                matches!(event.step, Step::Decided { commit, .. } if commit == wanted)
            }
            _ => false,
        };
        own_records.filter(is_match).count()
    };
    let sent = count(&|kind| matches!(kind, RecordKind::Sent { .. }));
    let forced = count(&|kind| matches!(kind, RecordKind::Measure { name: "forced writes", .. }));
    [decided(true), decided(false), sent, forced]
}

#[test]
fn a_commit_of_n_takes_4n_messages_and_2n_plus_1_forced_writes() {
    for n in [2, 3, 5, 8] {
        for presume in ["nothing", "abort"] {
            let [committed, aborted, messages, forced] = cost(n, presume, 1_000_000);
            assert!(committed > 30 && aborted == 0, "{committed} and {aborted}");
            let n = n as usize;
            assert_eq!((messages, forced), (4 * n * committed, (2 * n + 1) * committed), "{n} participants");
        }
    }
}

#[test]
fn presumed_abort_makes_aborts_cheaper() {
    // All accounts are empty, so the payer votes No. The others vote Yes and must be notified of the abort.
    for n in [2usize, 4] {
        let [committed, aborted, messages, forced] = cost(n as u32, "nothing", 0);
        assert!(committed == 0 && aborted > 30, "{committed} and {aborted}");
        assert_eq!(
            (messages, forced),
            ((4 * n - 2) * aborted, 2 * n * aborted),
            "every node forces a vote or an abort record"
        );
        let [committed, aborted, messages, forced] = cost(n as u32, "abort", 0);
        assert!(committed == 0 && aborted > 30, "{committed} and {aborted}");
        assert_eq!((messages, forced), ((3 * n - 1) * aborted, (n - 1) * aborted), "only Yes votes are forced");
    }
}
