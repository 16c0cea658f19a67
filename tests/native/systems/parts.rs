//! Parts that are added to a running architecture, beside faults and other parts.

use faultline::scenario::{Document, Run, SimAction};
use faultline::sim::{Dist, Micros, Status, Value};

use crate::shared::sim::{import, kill, parse_document, scenario, secs, set, simulate_with_actions, start_run};

fn restart(node: &str) -> SimAction {
    SimAction::Restart { node: node.to_owned() }
}

fn running(run: &Run, group: &str) -> usize {
    run.world.nodes().filter(|(id, node)| run.world.belongs(*id, group) && node.status == Status::Up).count()
}

#[test]
fn a_part_can_call_the_group_that_once_called_a_part_of_its_name() {
    let design = import("flowchart LR; users((Users)) --> front[Front] --> back[Back]");
    let actions = [
        (2, set("back", "add", "balancer")),
        (4, set("balancer", "remove", "balancer")),
        (6, set("front", "add", "balancer")),
    ];
    let counts = simulate_with_actions(design, 1, &actions, secs(20)).0.request_counts();
    assert!(counts.failed == 0 && counts.answered > 1_500, "{counts:?}");
}

#[test]
fn a_replica_with_nothing_to_copy_from_waits_for_the_primary() {
    for replication in ["untracked", "asynchronous", "synchronous"] {
        for (added, majority) in [(1, false), (2, false), (2, true)] {
            let settings = [
                ("database.replication".to_owned(), Value::text(replication)),
                ("database.majority".to_owned(), Value::Flag(majority)),
            ];
            let design = scenario("grow").with_settings(&settings).unwrap();
            let mut actions = vec![(10, kill("database-1"))];
            actions.extend(vec![(12, set("database", "add", "replica")); added]);
            let (mut run, _) = simulate_with_actions(design, 1, &actions, secs(12));
            let answered = run.request_counts().answered;
            run.run_until(secs(30), &mut ());
            assert_eq!(run.request_counts().answered, answered, "{settings:?}");

            run.act(&restart("database-1"), &mut ()).unwrap();
            run.run_until(secs(35), &mut ());
            let failed = run.request_counts().failed;
            run.run_until(secs(45), &mut ());
            assert_eq!(
                (run.request_counts().failed, run.metrics.total("lost writes").is_some()),
                (failed, false),
                "{settings:?}"
            );

            // It has the data now, and can take over.
            run.act(&kill("database-1"), &mut ()).unwrap();
            run.run_until(secs(50), &mut ());
            assert!(
                run.world.nodes().any(|(_, node)| node.status == Status::Up && node.appearance().star),
                "{settings:?}"
            );
        }
    }
}

/// The shop gets about 1,000 requests a second, and the admin service 10.
fn two_services(clients: &str, arrows: &str) -> Document {
    parse_document(&format!(
        r#"
        name = "two"
        title = "Two services"
        groups = [
          {clients},
          {{ name = "shop", kind = "server", cores = 200 }},
          {{ name = "admin", kind = "server", cores = 200 }},
          {{ name = "db", kind = "sql-database", cores = 200 }},
        ]
        links = [{arrows}, {{ between = ["admin", "db"], call = {{}} }}]"#
    ))
}

#[test]
fn a_limiter_and_workers_are_sized_for_their_own_traffic() {
    let clients = |name, config| {
        format!("{{ name = '{name}', kind = 'generator', config = {{ write_fraction = 0.5, {config} }} }}")
    };
    let arrows = |caller, call| {
        format!(
            "{{ between = ['users', 'shop'], call = {{}} }}, {{ between = ['{caller}', 'admin'], call = {{ {call} }} }}"
        )
    };
    for design in [
        two_services(&[clients("users", "rate = 1000"), clients("staff", "rate = 10")].join(","), &arrows("staff", "")),
        two_services(&clients("users", "rate = 1000"), &arrows("users", "share = 0.01")),
        two_services(&clients("users", "rate = 1000, mix = 'buy, manage 1%'"), &arrows("users", "types = 'manage'")),
    ] {
        let parts = [(0, set("admin", "add", "limiter")), (0, set("db", "add", "queue"))];
        let (run, _) = simulate_with_actions(design, 1, &parts, secs(3));
        let limiter = run.world.node(run.world.find("limiter-1").unwrap()).unwrap();
        assert_eq!(limiter.get("limit"), Some(Value::Number(15.0)));
        assert_eq!(running(&run, "worker"), 2);
    }
}

#[test]
fn only_relays_are_removed_with_their_queue() {
    let mut design =
        Document::clone(&import("flowchart LR; u((Users)) --> api[API] --> q[[Queue]] --> w[Worker] --> db[(DB)]"));
    for (service_time, is_relay) in [("1ms", false), ("2ms", true)] {
        let workers = design.groups.iter_mut().find(|group| group.name == "worker").unwrap();
        workers.service = Some(Dist::Constant(Micros::parse(service_time).unwrap()));
        workers.relay = is_relay;
        assert_eq!(start_run(design.clone(), 1).act(&set("queue", "remove", "queue"), &mut ()).is_ok(), is_relay);
    }
}

/// As `docs/scenario.md` and `docs/incidents.md` say.
#[test]
fn only_an_autoscaler_on_requests_in_flight_replaces_dead_servers() {
    let actions = [(0, set("api", "add", "autoscaler")), (5, kill("api"))];
    let (run, _) = simulate_with_actions(import("flowchart LR; u((Users)) --> api[API x2]"), 1, &actions, secs(60));
    assert_eq!(running(&run, "api"), 0);
    let (run, _) = simulate_with_actions(scenario("autoscaling"), 1, &[(5, kill("servers"))], secs(60));
    assert!(running(&run, "servers") > 0);
}

#[test]
fn sizes_and_the_settings_of_arrows_change_during_a_run() {
    let number = |node: &str, field: &str, number| SimAction::Set {
        node: node.to_owned(),
        field: field.to_owned(),
        value: Value::Number(number),
    };
    let changes = [
        number("server", "count", 3.0),
        number("server", "cores-per-node", 2.0),
        number("server", "database.pool_size", 8.0),
    ];
    let (mut run, _) = simulate_with_actions(scenario("grow"), 1, &changes.map(|change| (1, change)), secs(10));
    assert_eq!((running(&run, "server"), run.request_counts().failed), (3, 0));
    assert!(run.world.nodes().all(|(id, node)| run.world.belongs(id, "server") == (node.machine.cores == 2)));
    for refused in [
        number("server", "count", 0.0),
        number("server", "count", 300.0),
        number("users", "count", 2.0),
        number("server", "database.retry", 1.0),
    ] {
        assert!(run.act(&refused, &mut ()).is_err(), "{refused:?}");
    }
}
