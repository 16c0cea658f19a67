//! Records what the processes wrote, in a temporary file. With the seed, that determines the run, so any part of it
//! can be replayed from a snapshot.

use std::fs::File;
use std::io::{self, BufReader, BufWriter, Read, Seek, SeekFrom, Write};

use crate::cli::interrupt;
use crate::cli::output::CliError;
use crate::cli::play::{Observer, Playback};
use crate::model::program::ProgramError;
use crate::sim::{Micros, NodeId, RecordId, Time};
use crate::systems::maelstrom::{ProcessNode, ProcessOutput};
use crate::timeline::Cursor;

pub const MAX_RECORDING_GB: u64 = 4;
/// At this number, every other snapshot is dropped and their interval doubles.
const MAX_SNAPSHOTS: usize = 128;
const FIRST_SNAPSHOT_INTERVAL: Micros = Micros::secs(1);
const BUFFER_BYTES: usize = 1 << 16;

/// An entry starts with its time, its node, its tag and the length of its text, in little-endian order.
type Header = [[u8; 8]; 4];
const STDOUT_TAG: u64 = 0;
const STDERR_TAG: u64 = 1;
/// The further tags are indices into the errors.
const FIRST_ERROR_TAG: u64 = 2;

pub struct Recording {
    file: BufWriter<File>,
    bytes: u64,
    errors: Vec<ProgramError>,
    /// Each with the offset of the next entry. A finished recording has one at its start and one at its end.
    snapshots: Vec<(Playback, u64)>,
    snapshot_interval: Micros,
}

pub fn storage_error(error: io::Error) -> CliError {
    CliError::new(format!("the run cannot be recorded in {}: {error}", std::env::temp_dir().display()))
}

impl Recording {
    pub(super) fn new(start: &Playback) -> Result<Recording, CliError> {
        let file = BufWriter::with_capacity(BUFFER_BYTES, tempfile::tempfile().map_err(storage_error)?);
        let (errors, snapshots) = Default::default();
        let mut recording = Recording { file, bytes: 0, errors, snapshots, snapshot_interval: FIRST_SNAPSHOT_INTERVAL };
        recording.snapshot(start);
        Ok(recording)
    }

    pub(super) fn is_full(&self) -> bool {
        self.bytes >= MAX_RECORDING_GB << 30
    }

    pub(super) fn append(&mut self, at: Time, node: NodeId, output: &ProcessOutput) -> Result<(), CliError> {
        let (tag, text) = match output {
            ProcessOutput::Stdout(text) => (STDOUT_TAG, &**text),
            ProcessOutput::Stderr(text) => (STDERR_TAG, &**text),
            ProcessOutput::Failed(error) => {
                self.errors.push(error.clone());
                (FIRST_ERROR_TAG + self.errors.len() as u64 - 1, "")
            }
        };
        let header: Header = [at.0, node.0.into(), tag, text.len() as u64].map(u64::to_le_bytes);
        self.bytes += (size_of::<Header>() + text.len()) as u64;
        let parts = [header.as_flattened(), text.as_bytes()];
        parts.iter().try_for_each(|part| self.file.write_all(part)).map_err(storage_error)
    }

    fn read_entry(&self, reader: &mut impl Read) -> io::Result<(Time, NodeId, ProcessOutput)> {
        let mut header = Header::default();
        reader.read_exact(header.as_flattened_mut())?;
        let [at, node, tag, length] = header.map(u64::from_le_bytes);
        let text = io::read_to_string(reader.take(length))?;
        let output = match tag {
            STDOUT_TAG => ProcessOutput::Stdout(text),
            STDERR_TAG => ProcessOutput::Stderr(text),
            _ => ProcessOutput::Failed(self.errors[(tag - FIRST_ERROR_TAG) as usize].clone()),
        };
        Ok((Time(at), NodeId(node as u32), output))
    }

    pub(super) fn is_snapshot_due(&self, now: Time) -> bool {
        self.snapshots.last().is_none_or(|(last, _)| now >= last.run.world.now() + self.snapshot_interval)
    }

    pub(super) fn snapshot(&mut self, playback: &Playback) {
        if self.snapshots.len() == MAX_SNAPSHOTS {
            self.snapshots = self.snapshots.drain(..).step_by(2).collect();
            self.snapshot_interval = self.snapshot_interval + self.snapshot_interval;
        }
        let mut snapshot = playback.clone();
        snapshot.run.drop_checks();
        self.snapshots.push((snapshot, self.bytes));
    }

    pub(super) fn finish(&mut self, end: &Playback) -> Result<(), CliError> {
        self.snapshot(end);
        self.file.flush().map_err(storage_error)
    }

    pub fn replay(&self, observer: &mut impl Observer) -> Result<(), CliError> {
        self.snapshots.array_windows().try_for_each(|interval| self.replay_interval(interval, observer))
    }

    /// Replays only the intervals between snapshots that contain one of the records.
    pub fn replay_around(&self, records: &[RecordId], observer: &mut impl Observer) -> Result<(), CliError> {
        let mut intervals = self.snapshots.array_windows().filter(|[(from, _), (to, _)]| {
            records.iter().any(|id| from.run.world.last_record() < *id && *id <= to.run.world.last_record())
        });
        intervals.try_for_each(|interval| self.replay_interval(interval, observer))
    }

    fn replay_interval(&self, interval: &[(Playback, u64); 2], observer: &mut impl Observer) -> Result<(), CliError> {
        let [(from, start), (to, end)] = interval;
        let (mut playback, mut file) = (from.clone(), self.file.get_ref());
        file.seek(SeekFrom::Start(*start)).map_err(storage_error)?;
        let mut entries = BufReader::with_capacity(BUFFER_BYTES, file).take(end - start);
        while entries.limit() > 0 {
            interrupt::check()?;
            let (at, node, output) = self.read_entry(&mut entries).map_err(storage_error)?;
            playback.advance(Cursor { at, steps: None }, observer)?;
            deliver(&mut playback, node, &output, observer)?;
        }
        playback.advance(Cursor { at: to.run.world.now(), steps: None }, observer)?;
        if cfg!(development) {
            assert_eq!(playback.run.digest(), to.run.digest(), "the replay differs from the run");
        }
        Ok(())
    }
}

/// Passes a process's output to the simulation, and takes the steps that follow in the same microsecond.
pub(super) fn deliver(
    playback: &mut Playback,
    node: NodeId,
    output: &ProcessOutput,
    observer: &mut impl Observer,
) -> Result<(), CliError> {
    let mut records = Vec::new();
    playback.run.handle_external(node, &mut records, |process: &mut ProcessNode, cx| process.on_output(cx, output));
    observer.on_step(&records, &playback.run)?;
    playback.advance(Cursor { at: playback.run.world.now(), steps: None }, observer)
}
