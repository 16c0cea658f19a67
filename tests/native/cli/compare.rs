//! `faultline compare`.
#![expect(clippy::disallowed_methods, reason = "the tests write designs and read reports")]

use crate::shared::binary::{faultline, run_in};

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
    assert_eq!((seeds["count"].as_u64(), row("Goodput")["significant"].as_bool()), (Some(6), Some(false)));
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

const FLOWCHART: &str = "flowchart LR\n  users --> api --> db[(db)]\n";

#[test]
fn a_fault_applies_to_both_runs_of_a_flowchart_until_they_recover() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("shop.mmd"), FLOWCHART).unwrap();
    let compare =
        |fault| run_in(&folder, &["compare", "shop.mmd", "--set", "users.rate=20", "--json", "--fault", fault]);
    let result = compare("kill db at 50s for 20s").json();
    let recovery =
        result["differences"].as_array().unwrap().iter().find(|row| row["name"] == "Time to recover").unwrap();
    assert!((18.0..28.0).contains(&recovery["a"].as_f64().unwrap()), "{recovery}");
    assert_eq!(recovery["a"], recovery["b"]);

    compare("slow dbb").expect(2, &["--fault", "dbb", "users, api, db"]);
    compare("melt db").expect(2, &["expected slow, kill, refuse"]);
    compare("kill db x10").expect(2, &["found \"x10\""]);
    compare("slow db for ever").expect(2, &["after \"for\""]);
}

#[test]
fn every_format_of_the_report_has_its_sections_and_keeps_text_as_text() {
    let folder = tempfile::tempdir().unwrap();
    let design = std::fs::read_to_string(DESIGN).unwrap();
    let title = design.lines().find(|line| line.starts_with("title")).unwrap();
    std::fs::write(folder.path().join("shop.toml"), design.replacen(title, "title = '<i>Shop</i>'", 1)).unwrap();
    let write = |name: &str| {
        let options = ["--fault", "kill db at 2s", "--until", "8s", "--page", "https://example.org/", "-o", name];
        run_in(&folder, &[&["compare", "shop.toml", "--set-b", RETRY_BUDGET], &options[..]].concat()).expect(1, &[]);
        std::fs::read(folder.path().join(name)).unwrap()
    };
    for name in ["r.md", "r.html", "r.svg"] {
        let report = String::from_utf8(write(name)).unwrap();
        for text in [
            "api → db: retry budget",
            "kill db",
            if name == "r.svg" { "Latency p99 (peak)" } else { "B: peak" },
            "From 0 to 8 s",
            "Violation",
            "Settings in B",
            "example.org/#1",
        ] {
            assert!(report.contains(text), "{name} lacks {text}");
        }
        let mut outside_code = report.split("```").step_by(2);
        assert!(report.contains("Shop") && !outside_code.any(|text| text.contains("<i>")), "{name}");
    }
    let image = tiny_skia::Pixmap::decode_png(&write("r.png")).unwrap();
    const CORNER: u32 = 720;
    let gray = |x: usize, y: usize| image.pixel(x as u32, image.height() - CORNER + y as u32).unwrap().green();
    let mut corner = rqrr::PreparedImage::prepare_from_greyscale(CORNER as usize, CORNER as usize, gray);
    let (_, link) = corner.detect_grids()[0].decode().unwrap();
    assert!(std::fs::read_to_string(folder.path().join("r.html")).unwrap().contains(&format!("href=\"{link}\"")));
}
