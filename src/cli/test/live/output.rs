//! Reads a process's standard output and standard error, each on its own thread and in bounded memory.

use std::collections::VecDeque;
use std::io::{self, BufRead, BufReader, PipeReader, PipeWriter, Read};
use std::sync::mpsc::SyncSender;
use std::thread;
use std::time::{Duration, Instant};

use crate::sim::NodeId;
use crate::systems::maelstrom::MAX_LOGGED_CHARS;

pub const MAX_LINE_MB: usize = 8;
const BUFFER_BYTES: usize = 1 << 16;
/// Enough for [`MAX_LOGGED_CHARS`] in UTF-8.
const MAX_LOG_LINE_BYTES: u64 = 4 * MAX_LOGGED_CHARS as u64;
/// The standard error that is kept of a whole cluster in each [`LOG_WINDOW`]. A line counts as at least [`MIN_LOG_LINE_COST`].
const LOG_BYTES_PER_WINDOW: usize = 8 << 20;
const LOG_WINDOW: Duration = Duration::from_secs(1);
const MIN_LOG_LINE_COST: usize = 160;
/// The lines that are kept from the end of a flood, where a crash would leave its stack trace.
const FLOOD_TAIL_LINES: usize = 100;

pub struct StreamEvent {
    pub node: NodeId,
    /// Distinguishes the processes that a node has had.
    pub incarnation: u32,
    pub read_at: Instant,
    pub content: Content,
}

pub enum Content {
    /// Whole lines of standard output.
    Messages(String),
    /// Whole lines of standard error.
    Logs(String),
    /// The start of the first line of standard output, which has no newline yet.
    Unterminated(String),
    /// A line of standard output that exceeds [`MAX_LINE_MB`].
    TooLong(String),
    /// The end of either stream.
    Closed,
}

/// Passes one process's output to the runner. It blocks while the runner is behind, which in turn blocks the process.
#[derive(Clone)]
pub struct OutputSender {
    pub node: NodeId,
    pub incarnation: u32,
    pub channel: SyncSender<StreamEvent>,
}

impl OutputSender {
    /// Returns the process's end of its standard output.
    pub fn open_stdout(&self) -> io::Result<PipeWriter> {
        self.open(OutputSender::read_messages)
    }

    pub fn open_stderr(&self, cluster_size: usize) -> io::Result<PipeWriter> {
        self.open(move |sender, pipe| sender.read_logs(pipe, LOG_BYTES_PER_WINDOW / cluster_size))
    }

    fn open(
        &self,
        read: impl FnOnce(&OutputSender, BufReader<PipeReader>) -> io::Result<()> + Send + 'static,
    ) -> io::Result<PipeWriter> {
        let ((reader, writer), sender) = (io::pipe()?, self.clone());
        thread::Builder::new().spawn(move || {
            read(&sender, BufReader::with_capacity(BUFFER_BYTES, reader)).and(sender.send(Content::Closed))
        })?;
        Ok(writer)
    }

    fn send(&self, content: Content) -> io::Result<()> {
        let event = StreamEvent { node: self.node, incarnation: self.incarnation, read_at: Instant::now(), content };
        self.channel.send(event).map_err(|_| io::ErrorKind::BrokenPipe.into())
    }

    fn read_messages(&self, mut pipe: BufReader<PipeReader>) -> io::Result<()> {
        let first = pipe.fill_buf()?;
        if !first.is_empty() && !first.contains(&b'\n') {
            self.send(Content::Unterminated(decode(first.to_vec())))?;
        }
        let mut lines = Vec::new();
        loop {
            let length = pipe.by_ref().take((MAX_LINE_MB as u64) << 20).read_until(b'\n', &mut lines)?;
            if length == MAX_LINE_MB << 20 {
                return self.send(Content::TooLong(decode(lines)));
            }
            // A line that a crash has cut short is not a message.
            if !lines.ends_with(b"\n") {
                return Ok(());
            }
            if !pipe.buffer().contains(&b'\n') {
                self.send(Content::Messages(decode(std::mem::take(&mut lines))))?;
            }
        }
    }

    fn read_logs(&self, mut pipe: BufReader<PipeReader>, budget: usize) -> io::Result<()> {
        let (mut limiter, mut window_start) = (LogLimiter::default(), Instant::now());
        loop {
            let mut line = Vec::new();
            let is_closed = pipe.by_ref().take(MAX_LOG_LINE_BYTES).read_until(b'\n', &mut line)? == 0;
            if is_closed || window_start.elapsed() >= LOG_WINDOW {
                limiter.end_window();
                window_start = Instant::now();
            }
            if is_closed {
                return self.send(Content::Logs(decode(limiter.kept)));
            }
            if !line.ends_with(b"\n") {
                pipe.skip_until(b'\n')?;
                line.push(b'\n');
            }
            limiter.push(line, budget);
            if !limiter.kept.is_empty() && !pipe.buffer().contains(&b'\n') {
                self.send(Content::Logs(decode(std::mem::take(&mut limiter.kept))))?;
            }
        }
    }
}

fn decode(bytes: Vec<u8>) -> String {
    String::from_utf8(bytes).unwrap_or_else(|error| String::from_utf8_lossy(error.as_bytes()).into_owned())
}

/// Keeps the first and the last lines of each window of time.
#[derive(Default)]
struct LogLimiter {
    kept: Vec<u8>,
    spent: usize,
    tail: VecDeque<Vec<u8>>,
    omitted: u64,
}

impl LogLimiter {
    fn push(&mut self, line: Vec<u8>, budget: usize) {
        if self.spent < budget {
            self.spent += line.len().max(MIN_LOG_LINE_COST);
            return self.kept.extend(line);
        }
        if self.tail.len() == FLOOD_TAIL_LINES {
            self.tail.pop_front();
            self.omitted += 1;
        }
        self.tail.push_back(line);
    }

    fn end_window(&mut self) {
        if self.omitted > 0 {
            self.kept.extend(format!("[{} lines omitted: the node logs too fast]\n", self.omitted).bytes());
        }
        self.kept.extend(self.tail.drain(..).flatten());
        (self.spent, self.omitted) = (0, 0);
    }
}
