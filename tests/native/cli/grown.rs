//! The command line on designs with added parts, and settings of whole groups.

use serde_json::Value;

use crate::shared::binary::{faultline, run_with_stdin};

fn failed(side: &Value) -> u64 {
    side["requests"]["failed"].as_u64().unwrap()
}

fn remedies(link: &str) -> Vec<Value> {
    let result = faultline(&["compare", link, "--json"]).json();
    result["findings"]["a"]["mechanism"]["changes"].as_array().unwrap().clone()
}

#[test]
fn the_arrows_of_added_parts_get_remedies() {
    for (part, arrow) in [("cache", "server → cache"), ("queue", "worker → database")] {
        let changes = remedies(&format!("1~grow.set~database~add~{part}~1s.kill~database~3s.at~6s.end"));
        assert!(changes.iter().any(|change| change["label"].as_str().unwrap().ends_with(arrow)), "{changes:?}");
    }
}

#[test]
fn the_remedy_for_an_added_group_helps_and_can_be_set() {
    let link = "1~grow.set~server~add~balancer~1s.kill~balancer-1~3s.at~12s.end";
    let best = &remedies(link)[0];
    assert_eq!((best["set"][0].as_str(), best["helps"].as_bool()), (Some("balancer.count=2"), Some(true)));
    let result = faultline(&["compare", link, "--json", "--seeds", "1", "--set-b", "balancer.count=2"]).json();
    assert!(4 * failed(&result["findings"]["b"]) < failed(&result["findings"]["a"]));
    faultline(&["run", link, "--set", "balancer.polcy=random"])
        .expect(2, &["balancer is added during the run", "policy"]);
}

#[test]
fn an_added_group_can_be_hidden() {
    let link = "1~grow.set~database~add~cache~1s.at~2s.end";
    assert!(faultline(&["svg", link]).success().contains(">cache"));
    assert!(!faultline(&["svg", link, "--hide", "cache"]).success().contains(">cache"));
}

#[test]
fn zones_can_be_set() {
    for zones in ["server.zones=east,west", r#"server.zones=["east", "west"]"#] {
        let settings = ["--set", "server.count=2", "--set", "server.zones=east", "--set-b", zones];
        let fault = ["compare", "grow", "--json", "--seeds", "1", "--fault", "kill east at 2s for 10s"];
        let result = faultline(&[&fault[..], &settings].concat()).json();
        assert!(4 * failed(&result["findings"]["b"]) < failed(&result["findings"]["a"]), "{zones}");
    }
}

#[test]
fn workers_keep_up_while_one_of_three_brokers_is_dead() {
    let flowchart =
        "flowchart LR; users((Users)) --> api[API x2] --> broker[[RabbitMQ x3]] --> resize[Image worker x4]";
    let result = run_with_stdin(&["impact", "-"], flowchart);
    let row = |name| result.success().lines().find(|line| line.trim_start().starts_with(name)).unwrap();
    assert!(!row("only RabbitMQ-1").contains("pile up"), "{}", result.stdout);
    assert!(row("Image worker").contains("pile up"), "{}", result.stdout);
}

#[test]
fn set_b_overrides_set_on_an_added_group() {
    let link = "1~grow.set~server~add~balancer~1s.at~4s.end";
    let settings = ["--set", "balancer.timeout=1ms", "--set-b", "balancer.timeout=1s"];
    let result = faultline(&[&["compare", link, "--json", "--seeds", "1"][..], &settings].concat()).json();
    assert!(failed(&result["findings"]["a"]) > 0);
    assert_eq!(failed(&result["findings"]["b"]), 0);
}
