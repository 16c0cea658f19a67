use std::collections::BTreeMap;

use proptest::prelude::*;

use crate::editor::PALETTE;
use crate::length::quick_or_long;
use crate::model::Record;
use crate::scenario::{Run, Sink};
use crate::sim::{NodeId, RecordKind, Time};

use super::*;

mod background;
mod labels;
mod questions;
mod roles;

const SHOP: &str = r#"%%{init: {"theme": "dark"}}%%
flowchart LR
    C((Shoppers)) -->|TLS| N[nginx]
    N ---> S["Cart API<br/>x3"]:::blue
    S --> R[(Redis)] & P[(Postgres)]
    S -. publish .-> Q[[SQS]] --> W[Receipt worker] --> M{{Mailgun}}
    classDef blue fill:#eef,stroke:#33a;
    click S "https://example.org/cart"
"#;

const REGIONS: &str = "# Notes

```sh
make run
```

```mermaid
graph TD;
  top[Global load balancer]-->a;
  top-->b;
  subgraph us [US East]
    a[app US]-->main[(Primary DB)]
  end
  subgraph EU West
    b[app EU]-->copy[(Standby)]
  end
  subgraph Tools
    main -. replication .-> copy
  end
```
";

fn read(text: &str) -> Diagram {
    Diagram::read(text).expect("a diagram").unwrap_or_else(|error| panic!("{text}: {error:?}"))
}

fn flowchart(statements: &str) -> Diagram {
    read(&format!("graph LR\n{statements}"))
}

/// Checks the description of each flowchart, which follows `users -->`, and reports all differences together.
fn check_all(cases: &[(&str, &str)], describe: fn(&Diagram) -> String) {
    let mut differences = Vec::new();
    for (statements, expected) in cases {
        let actual = describe(&flowchart(&format!("users --> {statements}")));
        if actual != *expected {
            differences.push(format!("{statements:?} gives {actual:?}, not {expected:?}"));
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

fn calls(document: &Document) -> String {
    document.calls().map(|(from, to)| format!("{from}>{to}")).collect::<Vec<_>>().join(" ")
}

fn pair(kind: fn(String, String) -> NoteKind, from: &str, to: &str) -> NoteKind {
    kind(from.to_owned(), to.to_owned())
}

fn notes(diagram: &Diagram) -> Vec<(usize, NoteKind)> {
    diagram.notes.iter().map(|note| (note.line, note.kind.clone())).collect()
}

#[test]
fn shapes_and_names_give_the_kinds() {
    let diagram = read(SHOP);
    let expected = [
        ("shoppers", "generator", 1),
        ("nginx", "dispatcher", 1),
        ("cart-api", "server", 3),
        ("redis", "cache", 1),
        ("postgres", "sql-database", 1),
        ("sqs", "queue", 1),
        ("receipt-worker", "consumer", 2),
        ("mailgun", "external-api", 1),
    ];
    let groups = diagram.document.groups.iter().map(|group| (&*group.name, &*group.kind, group.count));
    assert_eq!(groups.collect::<Vec<_>>(), expected);
    assert_eq!((diagram.notes.len(), diagram.document.warnings()), (0, Vec::new()));
    assert_eq!((Kind::Limiter.preset().kind, PALETTE[Kind::ALL.len()].kind), ("rate-limiter", "autoscaler"));
}

#[test]
fn the_last_noun_or_a_product_decides() {
    for (label, kind) in [
        ("[User Service]", Kind::Service),
        ("[User DB]", Kind::Database),
        ("[UserDatabase]", Kind::Database),
        ("[(Redis Queue)]", Kind::Queue),
        ("[Redis server]", Kind::Cache),
        ("[(Orders)]", Kind::Database),
        ("[\"Orders API<br>(Postgres client)\"]", Kind::Service),
        ("[Stripe API]", Kind::External),
        ("[Payment Gateway]", Kind::External),
        ("[fa:fa-database MongoDB]", Kind::Database),
        ("@{ shape: h-cyl, label: \"Events, in order\" }", Kind::Queue),
        ("[Anything]:::cache", Kind::Cache),
    ] {
        assert_eq!(flowchart(&format!("api --> n{label}")).guesses.nodes[1].kind, kind, "{label}");
    }
}

#[test]
fn every_form_of_arrow_and_shape_is_read() {
    let arrows = "-->, ---> ,-.->,==>, -- a b --> ,-. a .->, == a ==> ,-->|a|, --> |\"a|b\"| , --o , --x , e1@--> , -- \"a -- b\" --> ";
    for arrow in arrows.split(',') {
        assert_eq!(calls(&flowchart(&format!("users{arrow}my-api")).document), "users>my-api", "{arrow}");
    }
    let shapes = "[a b],(a b),([a b]),>a b],{a b},[/a b/],[\\a b/],[\"a b (c])\"],[\"`**a** b\n c`\"], [a b],[a b\n c]";
    for shape in shapes.split(',') {
        assert_eq!(calls(&flowchart(&format!("users --> n{shape}; %% done")).document), "users>a-b", "{shape}");
    }
}

#[test]
fn a_markdown_file_gives_regions_replicas_and_clients() {
    let diagram = read(REGIONS);
    let document = &diagram.document;
    assert_eq!(document.regions.iter().map(|region| &*region.name).collect::<Vec<_>>(), ["us-east", "eu-west"]);
    let database = document.groups.last().expect("a group");
    assert_eq!((database.count, database.zones.join(" ")), (2, "us-east eu-west".to_owned()));
    let added = NoteKind::AddedClients("Global load balancer".to_owned());
    assert_eq!(questions::asked(&diagram), "Pools Global load balancer: true");
    assert_eq!(notes(&diagram), [(9, added), (18, pair(NoteKind::Replica, "Standby", "Primary DB"))]);
    assert_eq!(read(&REGIONS.replace('\n', "\r\n")).document, *document);
}

#[test]
fn arrows_that_are_not_calls_are_named_with_their_lines() {
    let diagram = flowchart(
        "Gateway -- response --> Browser\nBrowser --> Gateway\nGateway <--> Auth\nGateway --> A --> B --> C --> A\n\
         db[(MySQL)] --- C\ndb --> B",
    );
    assert_eq!(calls(&diagram.document), "browser>gateway gateway>auth gateway>a a>b b>c c>mysql b>mysql");
    let expected = [
        (2, pair(NoteKind::Reply, "Gateway", "Browser")),
        (2, NoteKind::Mix("Browser".to_owned(), "auth, app".to_owned())),
        (4, pair(NoteKind::Directed, "Gateway", "Auth")),
        (5, pair(NoteKind::Cycle, "C", "A")),
        (6, pair(NoteKind::Directed, "C", "MySQL")),
        (7, pair(NoteKind::Reversed, "MySQL", "B")),
    ];
    assert_eq!(notes(&diagram), expected);
}

/// Returns the value of a setting on each arrow that has it.
fn arrow_settings(document: &Document, setting: &str) -> String {
    let value =
        |link: &crate::scenario::LinkRule| Some(format!("{}={}", link.between.1, link.call.as_ref()?.get(setting)?));
    document.links.iter().filter_map(value).collect::<Vec<_>>().join("; ")
}

#[test]
fn labels_and_dots_become_settings_of_the_calls() {
    let diagram = flowchart(
        "users --> api\napi -->|optional| ads\napi -.-> audit\napi -->|5% of calls| fraud\napi -->|writes| db\n\
         api -->|gRPC :9090| stock\napi -->|when it rains| umbrellas",
    );
    let settings =
        ["optional", "asynchronous", "share", "requests"].map(|name| arrow_settings(&diagram.document, name));
    assert_eq!(settings, ["ads=true", "audit=true", "fraud=0.05", "db=writes"]);
    let unknown = NoteKind::IgnoredWords("api".to_owned(), "umbrellas".to_owned(), "when it rains".to_owned());
    let expected = [(3, pair(NoteKind::Optional, "api", "ads")), (8, unknown)];
    assert_eq!(notes(&diagram), expected);

    assert_eq!(arrow_settings(&corrected(&diagram, "audit", "Yes").document, "asynchronous"), "");
}

/// Presses a button of the note that has a text.
fn corrected(diagram: &Diagram, text: &str, button: &str) -> Diagram {
    let notes = diagram.notes.iter().chain(&diagram.questions).filter(|note| note.kind.to_string().contains(text));
    let (_, correction) = notes.flat_map(|note| &note.buttons).find(|(text, _)| *text == button).expect(button);
    diagram.corrected(*correction).expect("valid")
}

#[test]
fn one_click_gives_the_other_reading() {
    for (statements, text, button, expected) in [
        ("users --> a --> b --> a", "reply", "Keep it as drawn", "b>a users>a clients>b"),
        ("users --> a --> b --> c --> a", "cycle", "Keep it as drawn", "c>a users>a a>b clients>c"),
        ("users --> a --- b", "direction", "Turn it around", "b>a users>a"),
        ("users --> a --> b\ndb --> a", "turned", "Remove the arrow", "users>a a>b"),
        ("users --> a -->|health checks| b", "a → b", "Keep it as drawn", "a>b users>a"),
        ("users --> a --> etcd", "etcd", "Keep it", "users>a a>etcd"),
        ("users --> a --> db\nreport --> db", "through report", "No", "users>a a>db"),
        ("a --> b", "device", "Yes", "a>b"),
        ("users --> a --> db1 & db2", "replica", "Keep them separate", "users>a a>db1 a>db2"),
        ("users --> a --> bus", "worker", "It is a service", "users>a a>bus"),
    ] {
        assert_eq!(calls(&corrected(&flowchart(statements), text, button).document), expected, "{statements}");
    }
    let types = |diagram: Diagram| arrow_settings(&diagram.document, "types");
    let [copies, services] =
        ["web-a & web-b", "alpha & omega"].map(|ends| flowchart(&format!("users --> lb --> {ends}")));
    assert_eq!(types(corrected(&copies, "lb", "No")), "web-a=web-a; web-b=web-b");
    assert_eq!(types(corrected(&services, "replicas", "Yes")), "");
}

#[test]
fn people_devices_and_apps_send_requests() {
    for (statements, expected) in [
        ("users --> api\nStaff --> admin[Admin API]", "users>api staff>admin-api"),
        ("users --> lb --> api\nFarmers --> lb", "users>lb lb>api farmers>lb"),
        ("users --> a --> db\nreport --> db", "users>a a>db report>db clients>report"),
        ("React --> cart & search", "react>cart react>search"),
        ("users --> api\nf[Web frontend] --> api", "users>api web-frontend>api clients>web-frontend"),
        ("users --> p((Producer)) --> q[[Jobs]] --> c((Alice))", "users>producer producer>jobs jobs>alice"),
        ("users --> api --> Redis\nworker --> Redis", "users>api api>redis redis>worker"),
        ("users --> api --> r[(Redis<br>queue)] --> mailer", "users>api api>redis redis>mailer"),
        ("users --> api --> SQS\nw[Worker service] --> SQS", "users>api api>sqs sqs>worker-service"),
        ("用户 --> api --> db[用户库] --> copy[用户库_slave]", "clients>api api>db"),
    ] {
        let document = flowchart(statements).document;
        assert_eq!((calls(&document), document.warnings()), (expected.to_owned(), Vec::new()), "{statements}");
    }
}

#[test]
fn a_label_gives_the_replicas_in_many_forms() {
    for (label, count) in [
        ("API (4 réplicas)", 4),
        ("API<br>replicas: 5", 5),
        ("API (autoscaled: 4-20 pods)", 4),
        ("API ×2→6", 2),
        ("API × N", 3),
        ("API 2台", 2),
        ("API x86", 1),
        ("API on port 80", 1),
    ] {
        assert_eq!(flowchart(&format!("users --> n[\"{label}\"]")).document.groups[1].count, count, "{label}");
    }
}

#[test]
fn different_services_are_routed_and_replicas_are_pooled() {
    for (statements, types, shares) in [
        ("lb --> web1 & web2", "", ""),
        ("lb --> a[\"nginx (web-1)\"] & b[\"nginx (web-2)\"]", "", ""),
        ("lb --> web1 & web2 & admin", "web1=web; web2=web; admin=admin", ""),
        ("lb -->|/api/v1/orders/*| a1\nlb -->|/*| site", "a1=orders; site=site", ""),
        ("lb -->|90%| shop\nlb -->|10% of traffic| beta", "", "shop=0.9; beta=0.1"),
        (
            "lb --> api & admin\napi -->|GET /a| db\napi -->|POST /a| pay",
            "api=a, a-write; admin=admin; db=a; pay=a-write",
            "",
        ),
        ("lb --> kafka --> worker --> proxy --> left & right", "", "left=0.5; right=0.5"),
    ] {
        let document = flowchart(&format!("users --> lb\n{statements}")).document;
        assert_eq!(
            [arrow_settings(&document, "types"), arrow_settings(&document, "share")],
            [types, shares],
            "{statements}"
        );
        assert_eq!(document.warnings(), [], "{statements}");
    }
    assert_eq!(arrow_settings(&flowchart("users --> lb --> spot\nlb -->|fallback| reserved").document, "types"), "");
}

#[test]
fn control_and_monitoring_carry_no_requests_and_a_chain_stays_a_chain() {
    for (statements, expected) in [
        ("Shoppers --> DNS --> CDN --> lb --> g[Auto Scaling group] --> web", "shoppers>cdn cdn>lb lb>web"),
        ("g[Load Generator] --> api --> s[Redis Sentinel] --> Redis", "load-generator>api api>redis"),
        ("users --> api --> p[(PgBouncer)] --> Postgres", "users>api api>pgbouncer pgbouncer>postgres"),
        ("users --> api --> Kafka --> ZooKeeper & billing", "users>api api>kafka kafka>billing"),
        ("users --> api --> Postgres --> Elasticsearch", "users>api api>postgres"),
        ("users --> api --> q[SQS] --> worker & DLQ", "users>api api>sqs sqs>worker"),
        ("users --> api --> c[OTel Collector] --> Jaeger & s[(OpenSearch)]", "users>api"),
    ] {
        assert_eq!(calls(&flowchart(statements).document), expected);
    }
}

#[test]
fn names_and_counts_are_those_of_the_diagram() {
    let diagram = flowchart(
        "users --> a[\"API x30\"] --> b[\"Auth (x509)\"] --> c[\"Cart :8080\"] --> d[\"Ledger DB x20\"]\n\
         a --> p[Postgres<br>primary] --> r[Postgres<br>replica]",
    );
    let groups: Vec<_> = diagram.document.groups.iter().map(|group| (&*group.name, group.count)).collect();
    assert_eq!(groups, [("users", 1), ("api", 30), ("auth", 1), ("cart", 1), ("ledger-db", 16), ("postgres", 2)]);
    let replica = pair(NoteKind::Replica, "Postgres replica", "Postgres primary");
    assert_eq!(notes(&diagram), [(2, NoteKind::FewerReplicas("Ledger DB x20".to_owned(), 16)), (3, replica)]);
}

#[test]
fn queues_get_workers() {
    let calls_of = |statements| calls(&flowchart(statements).document);
    assert_eq!(calls_of("users --> api --> kafka --> billing"), "users>api api>kafka kafka>billing");
    assert_eq!(calls_of("users --> api --> kafka\nworker --> kafka"), "users>api api>kafka kafka>worker");
    assert_eq!(calls_of("users --> api --> kafka --> db"), "users>api api>kafka kafka>worker worker>db");
    assert_eq!(
        calls_of("users --> api --> kafka --> worker\napi <--> llm\nworker <--> llm"),
        "users>api api>kafka kafka>worker api>llm worker>llm"
    );
    assert_eq!(calls_of("users --> api --> kafka"), "users>api api>kafka kafka>worker");
}

#[test]
fn an_arrow_to_a_subgraph_reaches_its_first_nodes() {
    let diagram = flowchart("users --> lb --> pool --> db\nsubgraph pool\none --> helper\ntwo\nend");
    assert_eq!(calls(&diagram.document), "users>lb lb>one lb>two two>db helper>db one>helper");
}

#[test]
fn a_corrected_guess_changes_the_architecture() {
    let diagram = read(REGIONS);
    let diagram = diagram.corrected(Correction::Kind(1, Some(Kind::Worker))).expect("valid");
    let document = diagram.corrected(Correction::Region(1, false)).expect("valid").document;
    assert!(calls(&document).contains("global-load-balancer>queue queue>app-us"), "{}", calls(&document));
    assert_eq!(document.regions.len(), 1);
}

#[test]
fn an_error_has_its_line_and_cause() {
    let many_nodes = (0..70).map(|index| format!("n{index}")).collect::<Vec<_>>().join("\n");
    for (text, line, kind) in [
        ("graph LR\na --> b[oops\nb --> c[x]", 2, ErrorKind::Unclosed("]")),
        ("graph LR\n\na --> \n", 3, ErrorKind::ExpectedNode(String::new())),
        ("graph LR\nweb server --> db", 2, ErrorKind::ExpectedArrow("server --> db".to_owned())),
        ("text\n```mermaid\ngraph LR\nsubgraph x\na --> b\n```", 4, ErrorKind::Unclosed("end")),
        ("graph LR\na --> b\nend", 3, ErrorKind::EndWithoutSubgraph),
        ("graph LR\na\nb", 1, ErrorKind::NoCalls),
        ("\nsequenceDiagram\na->>b: hi", 2, ErrorKind::NotAFlowchart("sequenceDiagram")),
        (&format!("graph LR\n{many_nodes}"), 62, ErrorKind::TooManyNodes(60)),
    ] {
        assert_eq!(Diagram::read(text).expect(text).err(), Some(DiagramError { line, kind }), "{text}");
    }
}

#[test]
fn other_text_is_no_diagram() {
    let scenario = "name = \"a\"\ntitle = \"A\"\nsummary = '''\n```mermaid\ngraph LR\na --> b\n```\n'''";
    for text in ["", "graph = 1", "graph theory is useful", scenario] {
        assert!(Diagram::read(text).is_none(), "{text}");
    }
}

#[test]
fn an_exported_design_imports_as_the_same() {
    for text in
        [SHOP, "graph LR\nsubgraph EU\nusers --> queue[Queue]:::server\nend\nsubgraph US\ndb\nend\nqueue --> db"]
    {
        let document = read(text).document;
        let exported = to_mermaid(&document);
        assert_eq!(read(&exported).document, document, "{exported}");
    }
}

/// The number of messages from each node to each other.
#[derive(Default)]
struct Traffic(BTreeMap<(NodeId, NodeId), u32>);

impl Sink for Traffic {
    fn take(&mut self, record: Record) {
        if let RecordKind::Sent { to, .. } = record.what {
            *self.0.entry((record.node, to)).or_default() += 1;
        }
    }
}

#[test]
fn every_arrow_carries_traffic_and_nearly_all_requests_succeed() {
    let fan_out =
        "graph LR\nusers --> api --> a & b & c & d & e & f --> db[(Orders)] & q[[Jobs]]\nq --> worker --> stripe";
    for text in [SHOP, REGIONS, fan_out] {
        let document = read(text).document;
        let mut run = Run::new(document.clone(), 1).expect("valid");
        let mut traffic = Traffic::default();
        run.run_until(Time(20_000_000), &mut traffic);
        for call in document.calls() {
            let groups = |(from, to): (NodeId, NodeId)| (run.world.released_group(from), run.world.released_group(to));
            assert!(traffic.0.iter().any(|(ends, count)| groups(*ends) == call && *count > 5), "{call:?}");
        }
        let count = |metric| run.metrics.total(metric).map_or(0, |total| total.count);
        assert!(100 * (count("refused") + count("abandoned")) < count("sojourn"), "{text}");
    }
}

const PIECES: [&str; 40] = [
    "a",
    "db",
    "kafka",
    "users",
    "worker",
    "lb",
    "redis",
    "x",
    "o",
    "é",
    " ",
    " ",
    "\n",
    "\n",
    ";",
    "-->",
    "-->",
    "---",
    "<-->",
    "-.",
    ".->",
    "--",
    "|",
    "\"",
    "[",
    "]",
    "(",
    ")",
    "{",
    "}",
    "@",
    ":::",
    "&",
    "subgraph ",
    "end",
    "%%",
    "<br>",
    "×3",
    "class ",
    "US",
];

const ARROWS: [&str; 16] = [
    "-->",
    "-->",
    "-->",
    "---",
    "<-->",
    "-->|GET /a|",
    "-->|POST /b|",
    "-->|30%|",
    "-.->",
    "-->|fallback|",
    "-->|fallback for n1|",
    "-->|async, optional|",
    "-->|logs|",
    "-->|replica|",
    "-->|enqueue|",
    "-->|consume|",
];

proptest! {
    #![proptest_config(ProptestConfig::with_cases(quick_or_long(300, 3_000)))]

    #[test]
    fn any_text_gives_a_runnable_design_or_an_error_within_it(pieces in prop::collection::vec(0..PIECES.len(), 0..30)) {
        let text = format!("graph LR\nusers --> {}", pieces.iter().map(|piece| PIECES[*piece]).collect::<String>());
        match Diagram::read(&text).expect("the text starts as a flowchart") {
            Ok(diagram) => {
                let document = &diagram.document;
                prop_assert!(document.has_calls() && document.groups.len() >= 2, "{text}");
                let reread = Document::from_json(&crate::scenario::schema::json(&**document));
                prop_assert_eq!(reread.as_ref(), Ok(&**document), "{}", text);
                prop_assert!(Run::new(document.clone(), 1).is_ok(), "{text}");
            }
            Err(error) => {
                prop_assert!((1..=text.lines().count() + 1).contains(&error.line));
                prop_assert!(!matches!(error.kind, ErrorKind::Invalid(_)), "{text}: {error:?}");
            }
        }
    }

    #[test]
    fn any_small_flowchart_becomes_a_valid_architecture(
        kinds in prop::collection::vec(0..PALETTE.len(), 7),
        edges in prop::collection::vec((0_usize..7, 0..ARROWS.len(), 0_usize..7), 1..14),
        pick in 0_usize..100,
    ) {
        let node = |index: usize| format!("n{index}:::{}", PALETTE[kinds[index]].kind);
        let lines = edges.iter().map(|(from, heads, to)| format!("{} {} {}", node(*from), ARROWS[*heads], node(*to)));
        let text = format!("graph LR\n{}", lines.collect::<Vec<_>>().join("\n"));
        match Diagram::read(&text).expect("a diagram") {
            Ok(diagram) => {
                prop_assert!(diagram.document.groups.iter().any(|group| group.kind == "generator"), "{text}");
                let corrections: Vec<_> = diagram.notes.iter().chain(&diagram.questions).flat_map(|note| &note.buttons).collect();
                if let Some((_, correction)) = corrections.get(pick % corrections.len().max(1)) {
                    let error = diagram.corrected(*correction).err();
                    prop_assert!(error.as_ref().is_none_or(|error| error.kind == ErrorKind::NoCalls), "{text}: {correction:?} {error:?}");
                }
            }
            Err(error) => prop_assert_eq!(error.kind, ErrorKind::NoCalls, "{}", text),
        }
    }
}

#[test]
fn stores_without_a_common_name_are_not_replicas() {
    assert_eq!(calls(&flowchart("users --> api --> a[(A)] & b[(B)]").document), "users>api api>a api>b");
    let named_by_role = flowchart("users --> api --> a[(Primary)] & b[(Replica)]");
    assert_eq!(named_by_role.document.groups.last().map(|group| group.count), Some(2));
}

#[test]
fn metrics_that_are_sent_to_a_service_are_an_asynchronous_call() {
    let diagram = flowchart("users --> api -->|metrics| billing");
    assert_eq!(calls(&diagram.document), "users>api api>billing");
    assert_eq!(questions::asked(&diagram), "Waits billing: false");
}
