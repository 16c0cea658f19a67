//! Replicas, fallbacks and sinks.

use crate::scenario::SimAction;

use super::*;

/// Returns each database and cache with its number of nodes.
fn stores(diagram: &Diagram) -> String {
    let groups = diagram.document.groups.iter().filter(|group| ["sql-database", "cache"].contains(&&*group.kind));
    groups.map(|group| format!("{}={}", group.name, group.count)).collect::<Vec<_>>().join(" ")
}

fn count_notes(diagram: &Diagram, is_wanted: fn(&NoteKind) -> bool) -> usize {
    diagram.notes.iter().filter(|note| is_wanted(&note.kind)).count()
}

/// Returns the percentage of requests that fail in 20 s without a group.
pub(super) fn failures_without(diagram: &Diagram, group: &str) -> u64 {
    let mut run = Run::new(diagram.document.clone(), 1).expect("valid");
    let kill = Tree::from_json(&format!(r#"{{"kill":{{"node":"{group}"}}}}"#)).expect("JSON");
    let kill: SimAction = crate::scenario::schema::read(&kill).expect("an action");
    run.act(&kill, &mut ()).expect("the group exists");
    run.run_until(Time(20_000_000), &mut ());
    let count = |metric| run.metrics.total(metric).map_or(0, |total| total.count);
    let failures = count("errors by reason");
    100 * failures / (failures + count("sojourn"))
}

#[test]
fn a_replica_joins_its_primary_however_it_is_drawn() {
    check_all(
        &[
            ("api --> MySQL & r[(Read replica)]", "mysql=2"),
            ("api --> r[Hot standby] & MySQL", "mysql=2"),
            ("api --> a[(Ledger)] & b[(\"Ledger (follower)\")]", "ledger=2"),
            ("api --> a[(Write DB)] & b[(Read DB)]", "write-db=2"),
            ("api --> a[(Stock DB)] & b[(Users DB)] & c[(Stock replica)]", "stock-db=2 users-db=1"),
            ("api --> a[(Stock DB)] & b[(Replica 1)] & c[(Replica 2)]", "stock-db=3"),
            ("api --> a[(Stock DB)] & b[(Read replicas x2)]", "stock-db=3"),
            ("api --> a[(Stock DB)]\napi -->|reads from the replica| b[(Reports)]", "stock-db=2"),
            ("api --> a[(Stock DB)]\napi -.->|failover| b[(Spare)]", "stock-db=2"),
            ("api --> a[(Stock DB)]\nusers --> search --> b[(Analytics replica)]", "stock-db=2"),
            ("api --> a[(Stock DB)]\nb[(Standby)] -->|follows| a", "stock-db=2"),
            ("api --> a[(Stock DB)] --> b[(Standby)] --> c[(DR replica)]", "stock-db=3"),
            ("api --> a[(Stock DB)] -->|streaming replication| b[(Backup DB)]", "stock-db=2"),
            ("api --> Ledger -->|replication| Basement", "ledger=2"),
            ("api --> db & Redis\nRedis --> r[(Read replica)]", "db=1 redis=2"),
            ("api --> Redis & r[Redis replica]", "redis=2"),
            ("api --> MySQL & OpenSearch & r[Read replica]", "mysql=2 opensearch=1"),
            ("api --> db & r[(Stock<br>twenty replicas)]", "db=1 stock=1"),
            ("api --> a[(Posts DB)] & b[(Followers DB)]", "posts-db=1 followers-db=1"),
            ("api --> a[(Posts DB)] & b[(\"Users DB (2 replicas)\")]", "posts-db=1 users-db=2"),
            ("api --> a[(Posts DB)] & b[(MySQL with standby)]", "posts-db=1 mysql-with-standby=1"),
            ("api --> MongoDB & b[(MySQL replica)]", "mongodb=1 mysql-replica=1"),
            ("api --> a[(Stock DB)] --> b[(Search index)]", "stock-db=1"),
        ],
        stores,
    );
    let diagram = flowchart("users --> api --> MySQL\napi -->|reads| r[(Replica)]");
    assert_eq!(notes(&diagram), [(3, pair(NoteKind::Replica, "Replica", "MySQL"))]);
    assert_eq!(arrow_settings(&diagram.document, "requests"), "mysql=cache-misses");
    assert_eq!(stores(&corrected(&diagram, "replica", "Keep them separate")), "mysql=1 replica=1");
}

#[test]
fn a_fallback_stands_in_for_the_likeliest_callee() {
    check_all(
        &[
            ("api --> Twilio & db & b[Backup SMS provider]", "backup-sms-provider=twilio"),
            ("api --> a[Secondary mailer] & b[Primary mailer] & Stock", "secondary-mailer=primary-mailer"),
            (
                "api --> a[SMS provider] & b[Tax provider] & c[Fallback SMS provider]",
                "fallback-sms-provider=sms-provider",
            ),
            ("api --> Stripe & a[\"Mollie (backup)\"]", "mollie=stripe"),
            ("api --> Stripe & db\napi -.->|falls back| Adyen", "adyen=stripe"),
            ("api --> Stripe & Twilio\napi -->|if Stripe is down| Adyen", "adyen=stripe"),
            ("api -.->|primary| OpenAI\napi -.->|on error| Rules\napi --> db", "rules=openai"),
            ("api --> OpenAI -.->|fallback| Gemini -.->|fallback| Rules", "gemini=openai; rules=gemini"),
            ("api --> OpenAI\napi -->|fallback| Gemini & Rules", "gemini=openai; rules=gemini"),
            ("api --> Stripe\napi -->|on failure| q[Retry queue]", "retry-queue=stripe"),
            ("api --> SQS --> worker --> SendGrid & b[Standby provider]", "standby-provider=sendgrid"),
            ("api --> Postgres\napi -->|fallback| SQLite", "sqlite=postgres"),
            ("api --> Mailer & b[Backup mailer]", "backup-mailer=mailer"),
            ("api --> Stripe\napi -->|only when it times out| Adyen", "adyen=stripe"),
            ("api --> Stripe\napi -->|fallback, optional| Adyen", "adyen=stripe"),
            ("api --> Stripe\napi -->|best-effort fallback| Adyen", "adyen=stripe"),
            ("api --> Stripe\napi -->|fallback; sync optional| Adyen", ""),
            ("api --> Redis\napi -->|fallback| db", ""),
            ("api --> a[Stock service] & b[Backup service]", ""),
            ("api --> Stripe & b[Nightly backup]", ""),
            ("api --> Stripe\napi -->|retry on failure| Twilio", ""),
            ("api -->|async| Stripe\napi -->|fallback| Adyen", ""),
        ],
        |diagram| {
            let fallbacks = arrow_settings(&diagram.document, "fallback_for");
            let listed = count_notes(diagram, |note| matches!(note, NoteKind::Fallback(..)));
            assert_eq!((listed, diagram.document.warnings()), (fallbacks.matches('=').count(), Vec::new()));
            fallbacks
        },
    );
}

#[test]
fn requests_survive_the_loss_of_a_provider_or_of_its_fallback() {
    let diagram = flowchart("users --> api --> Twilio & b[Backup provider]");
    assert_eq!(failures_without(&diagram, "backup-provider"), 0);
    assert!(failures_without(&diagram, "twilio") < 5);
    assert!(failures_without(&corrected(&diagram, "only if", "Make it required"), "backup-provider") > 95);
}

#[test]
fn a_fallback_that_cannot_be_built_is_reported() {
    for statements in [
        "lb --> app & b[Standby app]",
        "lb --> app\nlb -.->|failover| b[Status page]",
        "lb --> a[App 1] -.->|failover| b[App 2]",
    ] {
        let diagram = flowchart(&format!("users --> {statements}"));
        assert_eq!(
            count_notes(&diagram, |note| matches!(note, NoteKind::NoFallback(from, _) if from == "lb")),
            1,
            "{statements}"
        );
    }
}

#[test]
fn an_export_keeps_fallbacks_and_gives_names_no_role() {
    let document =
        flowchart("users --> api --> a[Async logs provider] & Twilio\napi -->|fallback for Twilio| Plivo").document;
    assert_eq!(arrow_settings(&document, "fallback_for"), "plivo=twilio");
    let declared = "users --> api --> db & a[Read replica]:::sql-database & b[Fallback]:::server & c[Logs]:::server";
    let chain = "users --> api --> a[Async provider] -.->|fallback| Gemini -.->|fallback| Rules";
    for document in [document, flowchart(declared).document, flowchart(chain).document] {
        let exported = to_mermaid(&document);
        assert_eq!(read(&exported).document, document, "{exported}");
    }
    assert_eq!(flowchart(declared).notes, []);
}

#[test]
fn a_sink_behind_a_store_or_a_proxy_is_left_out() {
    for statements in [
        "db --> s[(Weekly snapshots)]",
        "db --> s[(Backup DB)]",
        "db --- s[Cold archive]",
        "db --> s[\"S3 (backups)\"]",
        "db --> s[(Data warehouse)]",
        "db -.->|nightly ETL| s[(Reports)]",
        "db -->|pg_dump| s[Vault]",
        "db --> s[(Backup)] -.->|restore| db",
        "lb --> s[Request logs]",
        "lb -->|HTTPS| s[(Log storage)]",
        "lb --> s[Analytics export]",
        "lb -->|access logs| s[S3]",
        "lb -.->|metrics| s[Collector]",
    ] {
        let diagram = flowchart(&format!("users --> lb --> api --> db\n{statements}"));
        assert_eq!(
            (&*calls(&diagram.document), &*stores(&diagram)),
            ("users>lb lb>api api>db", "db=1"),
            "{statements}"
        );
        assert_eq!(count_notes(&diagram, |note| matches!(note, NoteKind::Passive(_))), 1, "{statements}");
    }
    assert_eq!(failures_without(&flowchart("users --> lb --> api & s[Log bucket]"), "api"), 100);
    assert_eq!(calls(&flowchart("MySQL --> b[Backups]").document), "clients>mysql");
}

#[test]
fn no_request_waits_for_a_sink_of_a_service() {
    check_all(
        &[
            ("api --> db & s[(Analytics DB)]", "analytics-db=true"),
            ("api --> db & s[Access logs in S3]", "access-logs-in-s3=true"),
            ("api --> db\napi -->|archive| S3", "s3=true"),
            ("api --> db\napi -->|reads| s[(Archive DB)]", ""),
            ("api --> db\napi -->|required| s[Audit log]", ""),
            ("api --> Redis\napi -->|orders, audit log| db", ""),
            ("api --> a[Analytics API] --> Redis & s[(Analytics DB)]", ""),
            ("api --> db & s[Export service]", ""),
            ("api --> db\napi -->|log in| auth", ""),
        ],
        |diagram| arrow_settings(&diagram.document, "asynchronous"),
    );
    let served = flowchart("users --> lb --> shop & Analytics\nAnalytics --> db");
    assert_eq!(calls(&served.document), "users>lb lb>shop lb>analytics analytics>db");
}

#[test]
fn the_callee_of_a_fallback_needs_no_note() {
    let diagram = flowchart("users --> api --> Stripe\napi -->|fallback| adapter --> p[Fallback provider]");
    assert_eq!(count_notes(&diagram, |note| matches!(note, NoteKind::NoFallback(..))), 0);
}
