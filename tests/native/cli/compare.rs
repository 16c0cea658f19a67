//! `faultline compare`.

use crate::shared::binary::faultline;

const DESIGN: &str = "tests/fixtures/architecture.toml";
const RETRY_BUDGET: &str = "api to db.call.retry_ratio=0.1";

#[test]
fn each_side_equals_its_separate_run() {
    let common = ["--set", "api.count=4", "--seed", "9", "--until", "40s", "--json"];
    let comparison =
        faultline(&[&["compare", DESIGN, "--set-b", RETRY_BUDGET], &common[..]].concat()).expect(1, &[]).json();
    assert_eq!(comparison["a"], faultline(&[&["run", DESIGN], &common[..]].concat()).json());
    assert_eq!(comparison["b"], faultline(&[&["run", DESIGN, "--set", RETRY_BUDGET], &common[..]].concat()).json());
    let goodput = comparison["differences"].as_array().unwrap().iter().find(|row| row["name"] == "Goodput").unwrap();
    assert!(goodput["change_percent"].as_f64().unwrap() > 10.0, "{goodput}");

    let from_link = faultline(&["compare", comparison["link"].as_str().unwrap(), "--json"]).json();
    assert_eq!(
        [&from_link["a"]["digest"], &from_link["b"]["digest"]],
        [&comparison["a"]["digest"], &comparison["b"]["digest"]]
    );
}

#[test]
fn several_seeds_give_medians_and_say_which_changes_are_significant() {
    let args = ["compare", DESIGN, "--set-b", "api.count=1", "--until", "3s", "--seeds", "6"];
    let seeds = &faultline(&[&args[..], &["--json"]].concat()).json()["seeds"];
    let row = |name: &str| seeds["medians"].as_array().unwrap().iter().find(|row| row["name"] == name).unwrap();
    assert_eq!((seeds["count"].as_u64(), row("Requests: offered")["significant"].as_bool()), (Some(6), Some(false)));
    faultline(&["compare", DESIGN, "--seeds", "0"]).expect(2, &["--seeds"]);
}

#[test]
fn two_inputs_are_compared_until_the_same_time() {
    let comparison = faultline(&["compare", "raft", "paxos", "--until", "5s", "--json"]).json();
    assert_eq!(comparison["b"]["digest"], faultline(&["run", "paxos", "--until", "5s", "--json"]).json()["digest"]);
    let paxos = comparison["verdicts"].as_array().unwrap().iter().find(|row| row["name"] == "paxos").unwrap();
    assert_eq!((paxos["a"].as_str(), paxos["b"].as_str()), (None, Some("holds")));
}

#[test]
fn an_unknown_parameter_is_an_input_error() {
    faultline(&["compare", "raft", "--set-b", "prevote=true"]).expect(2, &["did you mean \"pre-vote\""]);
}
