//! Writes to a process's standard input without blocking, and tracks how much of it the process has read.

use std::collections::VecDeque;
use std::io::{self, PipeReader, Write};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, mpsc};
use std::thread;

/// A long line is written in parts, so that a slow reader's progress is visible.
const CHUNK_BYTES: usize = 1 << 14;

pub struct InputPipe {
    writer: mpsc::Sender<Arc<str>>,
    /// The lines that the process had not read to their end at the last poll, each with the offset of that end.
    unread: VecDeque<(u64, Arc<str>)>,
    last_read: Option<Arc<str>>,
    queued_bytes: u64,
    written_bytes: Arc<AtomicU64>,
    read_bytes: u64,
    /// A copy of the process's end, which reports the bytes in the pipe.
    #[cfg(unix)]
    reader: PipeReader,
}

impl InputPipe {
    /// Also returns the process's end.
    pub fn open() -> io::Result<(InputPipe, PipeReader)> {
        let (reader, mut pipe) = io::pipe()?;
        let (writer, lines) = mpsc::channel::<Arc<str>>();
        let written_bytes = Arc::new(AtomicU64::new(0));
        let counter = written_bytes.clone();
        thread::Builder::new().spawn(move || -> io::Result<()> {
            for line in lines {
                for chunk in line.as_bytes().chunks(CHUNK_BYTES) {
                    pipe.write_all(chunk)?;
                    counter.fetch_add(chunk.len() as u64, Ordering::Release);
                }
            }
            Ok(())
        })?;
        let input = InputPipe {
            writer,
            unread: VecDeque::new(),
            last_read: None,
            queued_bytes: 0,
            written_bytes,
            read_bytes: 0,
            #[cfg(unix)]
            reader: reader.try_clone()?,
        };
        Ok((input, reader))
    }

    pub fn write_line(&mut self, line: &str) {
        let line: Arc<str> = [line, "\n"].concat().into();
        self.queued_bytes += line.len() as u64;
        self.unread.push_back((self.queued_bytes, line.clone()));
        // If the process has closed the pipe, the line stays unread.
        let _ = self.writer.send(line);
    }

    /// Returns whether the process has read anything since the last poll, or has nothing to read.
    pub fn poll(&mut self) -> bool {
        let read_bytes = self.written_bytes.load(Ordering::Acquire);
        // Windows cannot inspect a pipe during a read, so the pipe's content counts as read there.
        #[cfg(unix)]
        let read_bytes = read_bytes.saturating_sub(rustix::io::ioctl_fionread(&self.reader).unwrap_or(0));
        let has_advanced = read_bytes > self.read_bytes;
        self.read_bytes = self.read_bytes.max(read_bytes);
        while let Some((_, line)) = self.unread.pop_front_if(|(end, _)| *end <= read_bytes) {
            self.last_read = Some(line);
        }
        has_advanced || self.unread.is_empty()
    }

    pub fn unread_bytes(&self) -> usize {
        (self.queued_bytes - self.read_bytes) as usize
    }

    pub fn first_unread(&self) -> Option<&str> {
        self.unread.front().map(|(_, line)| &**line)
    }

    pub fn last_read(&self) -> Option<&str> {
        self.last_read.as_deref()
    }
}
