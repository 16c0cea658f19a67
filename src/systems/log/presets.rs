//! The system's entries in the editor's palette.

use crate::model::preset::Preset;

pub(super) const PRESETS: &[(usize, Preset)] = &[(7, PARTITIONED_LOG)];

const PARTITIONED_LOG: Preset = Preset {
    kind: "topic",
    title: "Partitioned log",
    name: "log",
    keywords: "kafka kinesis redpanda pulsar topic event stream partitions",
    fields: "{}",
    defaults: Vec::new,
    settings: &[("config.partitions", "Partitions"), ("config.session_timeout", "Session timeout")],
    conditions: &[],
};
