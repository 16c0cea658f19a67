//! Checks the label of every message that the built-in scenarios send.

use std::collections::BTreeSet;

use crate::model::{MAX_LABEL_CHARS, Record, RecordKind};
use crate::sim::{Payload, Time};

use super::{Run, SimAction, builtin, builtins};

/// Words after which a reader expects more.
const DANGLING_WORDS: &[&str] =
    &["a", "an", "and", "as", "at", "by", "for", "from", "if", "in", "is", "of", "on", "the", "to", "up", "with"];

#[test]
fn every_message_has_a_short_complete_label() {
    for name in builtins() {
        let mut run = Run::new(builtin(name).unwrap().into(), 1).unwrap();
        let mut records: Vec<Record> = Vec::new();
        // Crashing and restarting each group's first node brings out the messages of failure and recovery.
        let nodes = (0..run.document().groups.len()).filter_map(|group| run.world.members(group).first());
        let nodes: Vec<String> = nodes.map(|id| run.world.name(*id).to_owned()).collect();
        run.run_until(Time(6_000_000), &mut records);
        for node in nodes.iter().cloned() {
            _ = run.act(&SimAction::Kill { node, disk: false }, &mut records);
        }
        run.run_until(Time(9_000_000), &mut records);
        for node in nodes {
            _ = run.act(&SimAction::Restart { node }, &mut records);
        }
        run.run_until(Time(15_000_000), &mut records);

        let messages = records.iter().filter_map(|record| match &record.what {
            RecordKind::Sent { message, .. } => Some((message.name(), message.label())),
            _ => None,
        });
        let messages: BTreeSet<_> = messages.collect();
        assert!(!messages.is_empty(), "{name} sends no message");
        for (message_name, label) in messages {
            let label = run.world.expand_names(&label);
            assert_ne!(label, message_name, "{name}: the message has no label of its own");
            assert!((1..=MAX_LABEL_CHARS).contains(&label.chars().count()), "{name}: {label:?}");
            assert!(!label.contains(['…', '@']) && !label.ends_with([' ', ',', ':']), "{name}: {label:?}");
            assert!(!DANGLING_WORDS.contains(&label.rsplit(' ').next().unwrap()), "{name}: {label:?}");
            let digit_runs = label.split(|c: char| !c.is_ascii_digit());
            assert!(digit_runs.map(str::len).max() < Some(6), "{name}: {label:?} shows a raw ID");
        }
    }
}
