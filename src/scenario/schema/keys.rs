//! The standard spellings of the document keys and keywords that were released under other names.

/// Each entry has a required sibling key (empty for none), the released key, and the standard key.
const KEYS: &[(&str, &str, &str)] = &[
    ("", "dials", "parameters"),
    ("", "vitals", "charts"),
    ("", "cues", "events"),
    ("", "plans", "fault_plans"),
    ("", "length", "duration"),
    ("", "service", "service_time"),
    ("", "inbox", "queue_size"),
    ("inbox", "disk", "disk_latency"),
    ("", "back", "reverse_delay"),
    ("", "detour", "reorder_delay"),
    ("", "say", "notice"),
    ("", "measure", "metric"),
    ("", "of", "per"),
    ("", "plain", "unitless"),
    ("", "anew", "restart"),
    ("wait", "act", "action"),
    ("source", "what", "text"),
    ("count", "what", "event"),
    ("name", "what", "group"),
    ("", "promise", "description"),
    ("", "law", "distribution"),
    ("", "lie", "gray-failure"),
    ("", "spoil", "corrupt"),
    ("", "hurry", "deliver"),
    ("", "wire", "connect"),
    ("", "unwire", "disconnect"),
    ("value", "dial", "name"),
    ("", "dial", "parameter"),
    ("", "mute", "cut-outgoing"),
    ("", "deafen", "cut-incoming"),
    ("", "together", "correlated"),
    ("", "most", "max"),
];

/// Returns the standard spelling of a key, given the released keys of its table.
pub(crate) fn standard_key<'a>(key: &'a str, siblings: &[&str]) -> &'a str {
    let applies = |(sibling, released, _): &&(&str, &str, &str)| {
        *released == key && (sibling.is_empty() || siblings.contains(sibling))
    };
    KEYS.iter().find(applies).map_or(key, |entry| entry.2)
}
