//! `faultline impact`.

use crate::shared::binary::faultline;

use super::designs::{design, run_design};

const SHOPPERS: &str =
    "users generator; config = { rate = 40, timeout = '2s', mix = 'browse 75% read, checkout write' }";

#[test]
fn the_table_shows_what_each_loss_does() {
    let groups = [
        SHOPPERS,
        "api server; cores = 64, service_time.constant = '1ms'",
        "db sql-database; count = 2",
        "pay external-api; cores = 20",
        "audit external-api; cores = 20",
        "jobs queue",
        "worker consumer; service_time.constant = '10ms'",
    ];
    let arrows = [
        "users api",
        "api db; timeout = '400ms', retries = 1",
        "api pay; types = 'checkout', timeout = '1s'",
        "api audit; asynchronous = true",
        "api jobs; types = 'checkout', timeout = '1s'",
        "jobs worker",
    ];
    // The document's own faults are left out.
    let shop = design(&groups, &arrows, "events = [{ at = '1s', then = [{ kill.node = 'api' }] }]");
    let result = run_design("impact", &shop, &[]);
    let rows: Vec<String> =
        result.success().lines().map(|line| Vec::from_iter(line.split_whitespace()).join(" ")).collect();
    let expected = [
        "If this is lost Requests that fail",
        "api all",
        "db all",
        "only db-1 none",
        "pay checkout 100%",
        "audit none; optional calls are lost",
        "jobs checkout 100%",
        "worker none; jobs pile up",
    ];
    assert_eq!((rows, &*result.stderr), (expected.map(str::to_owned).to_vec(), ""));
}

#[test]
fn jobs_pile_up_without_their_worker_even_if_they_are_rare() {
    for users in ["users generator; config.rate = 1", "users generator; config.rate = 0.2"] {
        let groups = [users, "jobs queue", "worker consumer; service_time.constant = '10ms'"];
        run_design("impact", &design(&groups, &["users jobs", "jobs worker"], ""), &[])
            .expect(0, &["none; jobs pile up"]);
    }
}

#[test]
fn the_type_that_fails_most_comes_first() {
    let groups = [SHOPPERS, "api server; cores = 64", "pay external-api; cores = 20", "ads server; cores = 64"];
    let arrows = [
        "users api",
        "api pay; types = 'checkout', timeout = '900ms'",
        "api ads; share = 0.3",
        "ads pay; timeout = '900ms'",
    ];
    let result = run_design("impact", &design(&groups, &arrows, ""), &[]);
    let row = result.success().lines().find(|row| row.starts_with("pay")).expect("a row");
    assert!(row.contains("checkout 100% and browse"), "{row}");
}

#[test]
fn failures_without_a_fault_get_a_warning() {
    let shop = design(&[SHOPPERS, "pay external-api; cores = 20, config.error_rate = 0.2"], &["users pay"], "");
    let result = run_design("impact", &shop, &["--json"]);
    assert!(result.stderr.contains("warning: Requests fail even without a fault: browse "), "{}", result.stderr);
    let losses = &result.json()["losses"];
    assert!(losses[0]["component"].is_null() && losses[1]["requests"]["failed"] == losses[1]["requests"]["started"]);
}

#[test]
fn a_service_that_runs_out_of_threads_is_named() {
    let groups = [SHOPPERS, "api server; cores = 4, service_time.constant = '1ms'", "pay external-api; cores = 20"];
    let shop = design(&groups, &["users api", "api pay; types = 'checkout'"], "");
    run_design("impact", &shop, &[]).expect(0, &["all; no free thread in api"]);
}

#[test]
fn it_needs_an_architecture() {
    faultline(&["impact", "raft"]).expect(2, &["raft: expected an architecture"]);
}

#[test]
fn a_link_counts_with_the_parts_that_it_adds() {
    let link = "1~grow.set~server~add~balancer~2s.end";
    faultline(&["impact", link]).expect(0, &["\nbalancer "]);
    faultline(&["convert", link, "--to", "mermaid"]).expect(0, &["balancer"]);
}

#[test]
fn an_imported_design_survives_the_loss_of_one_replica() {
    let flowchart = "graph LR\nusers --> lb --> site & a[api x2]\na --> SQS --> worker";
    let result = run_design("impact", flowchart, &[]);
    let rows = result.stdout.lines().filter(|row| row.starts_with("only"));
    let rows = Vec::from_iter(rows.map(|row| Vec::from_iter(row.split_whitespace()).join(" ")));
    assert_eq!(rows, ["only api-1 none", "only worker-1 none"]);
}

#[test]
fn a_busy_queue_does_not_hide_the_backlog_of_a_quiet_one() {
    let busy =
        ["bots generator; config.rate = 18", "busy queue", "slow consumer; service_time.exponential.mean = '50ms'"];
    let quiet = ["users generator; config.rate = 0.3", "quiet queue", "mailer consumer"];
    let arrows = ["bots busy", "busy slow", "users quiet", "quiet mailer"];
    let result = run_design("impact", &design(&[busy, quiet].concat(), &arrows, ""), &[]);
    let row = result.success().lines().find(|row| row.starts_with("mailer")).expect("a row");
    assert!(row.ends_with("none; jobs pile up"), "{row}");
}
