//! Saves the operations of a run as a history in JSON Lines, which `check-history` reads.

use serde_json::{Value as Json, json};

use crate::cli::output::{CliError, Output};
use crate::cli::play::Observer;
use crate::model::{Event, Record, RecordKind};
use crate::scenario::Run;

use super::report::TestResult;

pub fn write(result: &TestResult, out: Output) -> Result<(), CliError> {
    let mut writer = HistoryWriter { out, index: 0 };
    result.replay(&mut writer)?;
    writer.out.finish()
}

struct HistoryWriter {
    out: Output,
    index: u64,
}

impl HistoryWriter {
    fn write(&mut self, mut entry: Json, run: &Run) -> Result<(), CliError> {
        entry["index"] = json!(self.index);
        // Jepsen's unit is the nanosecond.
        entry["time"] = json!(run.world.now().0 * 1_000);
        self.index += 1;
        self.out.bytes(format!("{entry}\n").as_bytes())
    }
}

impl Observer for HistoryWriter {
    fn on_step(&mut self, records: &[Record], run: &Run) -> Result<(), CliError> {
        let mut entries = records.iter().filter_map(|record| match &record.what {
            RecordKind::Fact(Event::Workload(event)) => event.history_entry(&run.world),
            _ => None,
        });
        entries.try_for_each(|entry| self.write(entry, run))
    }

    fn on_action(&mut self, description: &str, run: &Run) -> Result<(), CliError> {
        self.write(json!({ "process": "nemesis", "type": "info", "f": "fault", "value": description }), run)
    }
}
