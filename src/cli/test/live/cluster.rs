//! Keeps real processes in step with the simulation: starts, feeds, pauses and kills them as its records say.

use std::collections::{BTreeMap, VecDeque};
use std::sync::mpsc::SyncSender;
use std::time::Duration;

use tempfile::TempDir;

use crate::cli::output::CliError;
use crate::cli::play::Observer;
use crate::cli::test::logs::LogTails;
use crate::model::program::{ProgramError, ProgramEvent};
use crate::model::{Event, Message, Record, RecordKind, World};
use crate::scenario::Run;
use crate::sim::{NodeId, Payload};
use crate::systems::maelstrom::protocol::WorkloadEvent;
use crate::systems::maelstrom::{ProcessNode, ProcessOutput, is_under_test};

use super::Executable;
use super::output::{OutputSender, StreamEvent};
use super::process::{Process, output_limit_error, quote};
use super::recording::storage_error;

/// The variable that names a node's own folder, which survives its kills.
const DATA_VARIABLE: &str = "FAULTLINE_DATA_DIR";
/// The limit on the messages in flight, and separately on the unread input of all processes.
const MAX_BUFFERED_MB: usize = 128;

#[derive(Clone, Copy, PartialEq)]
pub enum Phase {
    Running,
    Recovering,
    Finished,
}

pub struct Cluster<'a> {
    executable: &'a Executable,
    channel: SyncSender<StreamEvent>,
    processes: BTreeMap<NodeId, Process>,
    /// It is dropped after the processes that write to it.
    data: TempDir,
    /// The output that the simulation has yet to receive.
    pub pending: VecDeque<(NodeId, ProcessOutput)>,
    pub logs: LogTails,
    pub phase: Phase,
    pub operations: u64,
    /// It ends the run, even in a scenario that does not check for program errors.
    pub first_error: Option<String>,
}

impl<'a> Cluster<'a> {
    pub fn new(executable: &'a Executable, channel: SyncSender<StreamEvent>) -> Result<Cluster<'a>, CliError> {
        let data = TempDir::with_prefix("faultline-").map_err(storage_error)?;
        let (processes, pending, logs) = Default::default();
        Ok(Cluster {
            executable,
            channel,
            processes,
            data,
            pending,
            logs,
            phase: Phase::Running,
            operations: 0,
            first_error: None,
        })
    }

    fn start(&mut self, node: NodeId, world: &World) -> Result<(), CliError> {
        let (Some(state), Some(component)) = (world.node(node), ProcessNode::of(world, node)) else { return Ok(()) };
        let folder = self.data.path().join(format!("node-{}", node.0));
        std::fs::create_dir_all(&folder).map_err(storage_error)?;
        let mut command = self.executable.command();
        command.env(DATA_VARIABLE, folder);
        let sender = OutputSender { node, incarnation: state.counters().boots, channel: self.channel.clone() };
        let size = world.nodes().filter(|(_, node)| is_under_test(node.kind)).count();
        let process = Process::spawn(command, &sender, size, &component.init_line);
        let process = process.map_err(|error| self.executable.start_error(&state.name, &error))?;
        self.processes.insert(node, process);
        Ok(())
    }

    /// Queues a process's output, unless the process has been killed since.
    pub fn receive(&mut self, StreamEvent { node, incarnation, content, .. }: StreamEvent) {
        let process = self.processes.get_mut(&node).filter(|process| process.incarnation == incarnation);
        self.pending.extend(process.and_then(|process| Some((node, process.receive(content)?))));
    }

    pub fn have_all_sent_messages(&self) -> bool {
        self.processes.values().all(Process::has_sent_message)
    }

    /// Returns whether no process is starting or exiting, either of which may yet be a failure.
    pub fn is_settled(&self, world: &World) -> bool {
        self.processes.iter().all(|(node, process)| process.is_alive() && is_initialized(world, *node))
    }

    /// Returns the size of the messages that are in flight or unread.
    pub fn buffered_bytes(&self, world: &World) -> [usize; 2] {
        let in_flight = world.flights().map(|flight| flight.message.bytes() as usize).sum();
        [in_flight, self.processes.values().map(Process::buffered_bytes).sum()]
    }

    /// Queues an error for each process that has failed, `elapsed` after the previous check.
    pub fn check(&mut self, elapsed: Duration, world: &World) {
        let errors = self.processes.iter_mut().filter_map(|(node, process)| {
            Some((*node, ProcessOutput::Failed(process.check(elapsed, is_initialized(world, *node)).err()?)))
        });
        self.pending.extend(errors);
        self.pending.extend(self.memory_error(world).map(|(node, error)| (node, ProcessOutput::Failed(error))));
    }

    fn memory_error(&self, world: &World) -> Option<(NodeId, ProgramError)> {
        match self.buffered_bytes(world).map(|bytes| bytes > MAX_BUFFERED_MB << 20) {
            [false, false] => None,
            [_, true] => {
                let (node, process) = self.processes.iter().max_by_key(|(_, process)| process.buffered_bytes())?;
                Some((*node, process.backlog_error()))
            }
            [true, _] => {
                let flight = world.flights().max_by_key(|flight| flight.message.bytes())?;
                let Message::Maelstrom(message) = &flight.message else { return None };
                let largest = quote("The largest is", Some(&message.body));
                let text = format!("more than {MAX_BUFFERED_MB} MB of messages are in flight.{largest}");
                let node = if self.processes.contains_key(&flight.from) { flight.from } else { flight.to };
                Some((node, output_limit_error(text)))
            }
        }
    }
}

fn is_initialized(world: &World, node: NodeId) -> bool {
    ProcessNode::of(world, node).is_some_and(ProcessNode::is_initialized)
}

impl Observer for Cluster<'_> {
    fn on_step(&mut self, records: &[Record], run: &Run) -> Result<(), CliError> {
        for record in records {
            self.logs.observe(record);
            let node = record.node;
            match (&record.what, self.processes.get_mut(&node)) {
                (RecordKind::Arrived { message: Message::Maelstrom(message), .. }, Some(process)) => {
                    process.write_line(&message.to_line(record.id.0));
                }
                (RecordKind::Paused, Some(process)) => process.pause(),
                (RecordKind::Resumed, Some(process)) => {
                    self.pending.extend(process.resume().into_iter().map(|output| (node, output)));
                }
                (RecordKind::Fact(Event::Program(ProgramEvent::Started)), _) => self.start(node, &run.world)?,
                (RecordKind::Crashed { .. } | RecordKind::Removed { .. }, _) => {
                    self.processes.remove(&node);
                    self.pending.retain(|(other, _)| *other != node);
                }
                (RecordKind::Fact(Event::Program(ProgramEvent::Stopped(error))), _) => {
                    self.first_error.get_or_insert_with(|| format!("{} stopped: {}", run.world.name(node), error.text));
                }
                (RecordKind::Fact(Event::Workload(event)), _) => match event {
                    WorkloadEvent::Invoked(operation) => self.operations += u64::from(!operation.request.is_setup()),
                    WorkloadEvent::Recovering => self.phase = Phase::Recovering,
                    WorkloadEvent::Finished => self.phase = Phase::Finished,
                    WorkloadEvent::Completed(_) | WorkloadEvent::FinalReads | WorkloadEvent::FinalOperations => {}
                },
                _ => {}
            }
        }
        Ok(())
    }
}
