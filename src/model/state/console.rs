//! What the user's programs have logged, with their errors, crashes and restarts.

use crate::model::program::ProgramEvent;
use crate::model::{Event, Record, RecordKind};
use crate::sim::{BlockList, MemoryUsage, RC_HEADER_BYTES};

/// The number of lines that are kept. Seeking back shows earlier ones.
const MAX_LINES: usize = 500;

#[derive(Clone, Default)]
pub(crate) struct Console {
    pub lines: BlockList<Record>,
    /// The first record of a stopped program, which later lines never displace.
    pub first_error: Option<Record>,
}

impl Console {
    pub(super) fn observe(&mut self, record: &Record) {
        match &record.what {
            RecordKind::Fact(Event::Program(ProgramEvent::Stopped(_))) => {
                self.first_error.get_or_insert_with(|| record.clone());
            }
            // These are for the checks, and would crowd out the user's own lines.
            RecordKind::Fact(Event::Program(ProgramEvent::Logged { text, .. })) if text.starts_with("report {") => {
                return;
            }
            RecordKind::Fact(Event::Program(ProgramEvent::Logged { .. }))
            | RecordKind::Crashed { .. }
            | RecordKind::Restarted => {}
            _ => return,
        }
        self.lines.push(record.clone());
        self.lines.keep_last(MAX_LINES);
    }

    pub(super) fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        usage.add_exclusive(size_of::<Console>());
        self.lines.add_memory_usage(usage);
        for record in self.lines.iter_stored() {
            if let RecordKind::Fact(Event::Program(ProgramEvent::Logged { text, location })) = &record.what {
                let file_bytes = location.as_ref().map_or(0, |location| RC_HEADER_BYTES + location.file.len());
                usage.add_shared(text.as_ptr().addr(), RC_HEADER_BYTES + text.len() + file_bytes);
            }
        }
    }
}
