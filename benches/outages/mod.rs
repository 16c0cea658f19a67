//! Outages and overloads that keep a chosen number of requests waiting. The benchmark times a request in each, and a
//! unit test counts its work.

/// The arrivals per second.
pub const RATE: u64 = 5_000;

/// A scenario in which about a chosen number of requests wait.
pub struct Outage {
    pub name: &'static str,
    /// The document, as JSON.
    pub document: String,
}

/// Returns the simulated microseconds in which this many requests arrive.
pub fn arrival_time(requests: u64) -> u64 {
    requests * 1_000_000 / RATE
}

/// Returns the simulated microseconds after which the number of waiting requests is steady.
pub fn warm_up_time(waiting: u64) -> u64 {
    arrival_time(waiting) * 5 / 2
}

/// Returns the outages. Each group calls the next, and the group `dead` is killed at the start.
pub fn outages(waiting: u64) -> Vec<Outage> {
    let wait = format!("{}us", arrival_time(waiting));
    let clients = |settings: &str| group("clients", "generator", &format!(r#""rate": {RATE}, {settings}"#), "");
    let timeout = format!(r#""timeout": "{wait}""#);
    let dead = group("dead", "server", "", "");
    // It serves half of the arrivals.
    let overloaded = |discipline: &str| {
        let service_time = r#"{"exponential": {"mean": "400us"}}"#;
        let machine =
            format!(r#", "service_time": {service_time}, "queue_size": {waiting}, "discipline": "{discipline}""#);
        group("api", "server", "", &machine)
    };
    let instant = r#", "service_time": {"constant": "10us"}"#;
    // Each request gives up at another time, so it leaves from anywhere in a queue.
    let impatient = format!(r#""cancel": true, "deadline_distribution": {{"exponential": {{"mean": "{wait}"}}}}"#);
    let retry = format!(r#""retries": 1, "backoff": "full-jitter", "base_backoff": "{wait}""#);
    let mut outages = vec![
        outage("timeouts", &[clients(&timeout), group("balancer", "dispatcher", &timeout, ""), dead.clone()]),
        outage("retries", &[clients(&format!(r#"{timeout}, {retry}, "max_backoff": "1h""#)), dead.clone()]),
        outage(
            "cancellation",
            &[
                clients(&impatient),
                group("balancer", "dispatcher", r#""cancel": true"#, ""),
                group("api", "server", r#""blocking": false, "cancel": true"#, instant),
                dead.clone(),
            ],
        ),
        outage(
            "backpressure",
            &[clients(&format!(r#"{impatient}, "max_in_flight": 10, "max_pending": 1000000"#)), dead.clone()],
        ),
        outage(
            "cache stampede",
            &[
                clients(r#""keys": 1"#),
                group("cache", "cache", &format!(r#""protection": "none", {timeout}"#), ""),
                dead,
            ],
        ),
        outage(
            "cache with many keys",
            &[
                clients(&format!(r#""keys": {}"#, 2 * waiting)),
                group("cache", "cache", &format!(r#""size": {waiting}, "ttl": "1h""#), ""),
                group("api", "server", "", instant),
            ],
        ),
        outage("queue with cancellation", &[clients(&impatient), overloaded("lifo")]),
    ];
    for (name, discipline) in [
        ("full queue, FIFO", "fifo"),
        ("full queue, random", "random"),
        ("full queue, priority", "priority"),
        ("full queue, shortest first", "shortest-remaining"),
        ("processor sharing", "sharing"),
    ] {
        outages.push(outage(name, &[clients(r#""keys": 1"#), overloaded(discipline)]));
    }
    outages
}

/// A group's name and its JSON.
type Group = (&'static str, String);

fn group(name: &'static str, kind: &str, config: &str, machine: &str) -> Group {
    (name, format!(r#"{{"name": "{name}", "kind": "{kind}", "config": {{{config}}}{machine}}}"#))
}

fn outage(name: &'static str, groups: &[Group]) -> Outage {
    let mut links = Vec::new();
    for pair in groups.windows(2) {
        links.push(format!(r#"{{"between": ["{}", "{}"], "call": {{}}}}"#, pair[0].0, pair[1].0));
    }
    let has_dead = groups.iter().any(|(name, _)| *name == "dead");
    let events = if has_dead { r#"{"at": "1us", "then": [{"kill": {"node": "dead"}}]}"# } else { "" };
    let groups: Vec<&str> = groups.iter().map(|(_, json)| json.as_str()).collect();
    let document = format!(
        r#"{{"name": "outage", "title": "{name}", "groups": [{}], "links": [{}], "events": [{events}]}}"#,
        groups.join(", "),
        links.join(", ")
    );
    Outage { name, document }
}
