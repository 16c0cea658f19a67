//! Kinds, modes and counts from all the words of the labels.

use super::roles::failures_without;
use super::*;

#[test]
fn a_modifier_decides_if_the_noun_only_names_a_container() {
    check_all(
        &[
            ("api --> n[(Cache DB)]", "Cache"),
            ("api --> n[Product cache store]", "Cache"),
            ("api --> n[Caching server]", "Cache"),
            ("api --> n[Database cache]", "Cache"),
            ("api --> n[\"Database (cache)\"]", "Cache"),
            ("api --> n[(Queue table in MySQL)]", "Queue"),
            ("api --> n[(\"Postgres<br>job queue\")]", "Queue"),
            ("api --> n[(\"Postgres<br>orders and cache\")]", "Database"),
            ("api --> n[Cache invalidation service]", "Service"),
            ("api --> n[Broker DB]", "Database"),
            ("api -->|cache lookup| n[(Hot keys)]", "Cache"),
            ("api -->|cache miss| n[(Catalog)]", "Database"),
            ("api -->|SQL| n[Catalog]", "Database"),
        ],
        |diagram| format!("{:?}", diagram.guesses.nodes[2].kind),
    );
}

#[test]
fn labels_make_queues_and_workers() {
    check_all(
        &[
            ("api -->|enqueues| t[(MySQL)]\nMailer -->|dequeues| t", "Queue Worker: api>mysql mysql>mailer"),
            ("api -->|publish| t[Orders]\nt -->|subscribe| Billing", "Queue Worker: api>orders orders>billing"),
            ("api -->|LPUSH| Redis\nMailer -->|BRPOP| Redis", "Queue Worker: api>redis redis>mailer"),
            ("api -->|insert| t[(Outbox)]\nRelay -->|polling| t", "Queue Worker: api>outbox outbox>relay"),
            ("api --> SQS\nMailer -->|polls| SQS", "Queue Worker: api>sqs sqs>mailer"),
            ("api -->|enqueue| m[Mail service]", "Worker: api>queue queue>mail-service"),
            (
                "api --> SQS\nResizer -->|consume| SQS\nResizer -->|publish| Kafka",
                "Queue Worker Log: api>sqs sqs>resizer resizer>kafka kafka>worker",
            ),
            ("api -->|consumes| Catalog", "Service: api>catalog"),
            ("api -->|publish| t[(Articles)]", "Database: api>articles"),
            ("api -->|read, enqueue| MySQL", "Database: api>mysql"),
            ("api --> Kafka -->|consume| MySQL", "Log Database: api>kafka kafka>worker worker>mysql"),
        ],
        |diagram| {
            let kinds: Vec<_> = diagram.guesses.nodes[2..].iter().map(|node| format!("{:?}", node.kind)).collect();
            format!("{}:{}", kinds.join(" "), calls(&diagram.document).trim_start_matches("users>api"))
        },
    );
    let diagram = flowchart("users --> api -->|enqueue| MySQL --> worker");
    assert_eq!(questions::asked(&diagram), "IsQueue MySQL: true");
}

/// Returns the settings that labels decide, and in brackets the words that were reported.
fn outcome(diagram: &Diagram) -> String {
    let mut parts = Vec::new();
    for setting in ["asynchronous", "optional", "share"] {
        if !arrow_settings(&diagram.document, setting).is_empty() {
            parts.push(setting.to_owned());
        }
    }
    let is_noted = |kind: fn(&NoteKind) -> bool| diagram.notes.iter().any(|note| kind(&note.kind));
    assert_eq!(is_noted(|note| matches!(note, NoteKind::Optional(..))), parts.iter().any(|part| part == "optional"));
    for note in &diagram.notes {
        if let NoteKind::IgnoredWords(_, _, words) = &note.kind {
            parts.push(format!("[{words}]"));
        }
    }
    parts.join(" ")
}

#[test]
fn every_word_of_a_label_has_an_effect_or_is_reported() {
    check_all(
        &[
            ("api -->|optional; async| ads", "asynchronous"),
            ("api -->|\"best-effort (fire-and-forget), 20%\"| ads", "asynchronous share"),
            ("api -->|\"GET /banner;optional\"| ads", "optional"),
            ("api -->|reads asynchronously| ads", "asynchronous"),
            ("api -->|non-blocking| ads", "asynchronous"),
            ("api -->|don't wait| ads", "asynchronous"),
            ("api -->|non-critical| ads", "optional"),
            ("api --> Stripe\napi -->|fallback, optional| Adyen", "optional"),
            ("api --> Stripe\napi -->|optional fallback| Adyen", "optional"),
            ("api -->|not optional| ads", ""),
            ("api -.->|sync| ads", ""),
            ("api -.->|optional| ads", "optional"),
            ("api -->|async, optional| SQS", "optional"),
            ("api -->|async, timeout 200ms| ads", "asynchronous [timeout 200ms]"),
            ("api -->|optional, 3 retries| ads", "optional [retries]"),
            ("api -->|reversed payments| ads", "[reversed payments]"),
            ("api -->|150%| ads", "[150%]"),
            ("api -->|async| Redis", "[async]"),
            ("api -->|async| ads\napi --> ads", "[async]"),
            ("api --> lb -->|HTTP, optional| ads", "[optional]"),
            ("api --> SQS -->|30%| worker", "[30%]"),
            ("api -->|fetch ads| ads", ""),
            ("api -->|异步| ads", "asynchronous"),
            ("api -->|async 重试| ads", "asynchronous [重试]"),
        ],
        outcome,
    );
}

#[test]
fn losing_an_asynchronous_callee_fails_no_request() {
    let diagram = flowchart("users --> api --> db\napi -->|optional, async| ads");
    assert_eq!(failures_without(&diagram, "ads"), 0);
}

#[test]
fn a_count_of_any_size_is_used_limited_or_reported() {
    let mut cases = vec![("3 app servers", "3"), ("3 × API", "3"), ("API, four pods", "4"), ("API instances=6", "6")];
    cases.extend([("Java 17 app servers", "1"), ("API, 2.5 pods", "1 unclear"), ("API replicas: auto", "1 unclear")]);
    cases.push(("API (forty pods)", "1 unclear"));
    for label in ["API x251", "API (1,500 pods)", "API, 10k instances", "API ×99999999999999999999", "~900 web servers"]
    {
        cases.push((label, "50 limited"));
    }
    for (label, expected) in cases {
        let diagram = flowchart(&format!("users --> n[\"{label}\"]"));
        let note = match diagram.notes.first().map(|note| &note.kind) {
            Some(NoteKind::FewerReplicas(..)) => " limited",
            Some(NoteKind::UnclearCount(..)) => " unclear",
            _ => "",
        };
        assert_eq!(format!("{}{note}", diagram.document.groups[1].count), expected, "{label}");
    }
}

#[test]
fn a_passing_word_does_not_take_a_service_off_the_path() {
    check_all(
        &[
            ("api --> n[Customer Care<br>Service]", "Service"),
            ("api --> n[Planner<br>tools, routing] --> a & b", "Service"),
            ("api --> n[Recall<br>Milvus + ranking] --> db", "Service"),
            ("api --> n[Gateway + rate limiter] --> a & b", "Balancer"),
            ("api --> n[Edge<br>nginx] --> a & b", "Balancer"),
        ],
        |diagram| format!("{:?}", diagram.guesses.nodes[2].kind),
    );
    assert_eq!(calls(&flowchart("users --> api --> pager\nsubgraph Monitoring\npager\nend").document), "users>api");
    assert_eq!(calls(&flowchart("subgraph Fleet monitoring\nusers --> api\nend").document), "users>api");
}
