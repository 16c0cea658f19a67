//! A running program as a value that is cheap to clone, which is what a snapshot needs.

use std::cell::RefCell;
use std::hash::{Hash, Hasher};
use std::rc::{Rc, Weak};

use crate::sim::{Digest, MemoryUsage, NodeId, SortedMap};

use super::transcript::{Position, Transcript};
use super::vm::{Sources, Vm};
use super::{Clocks, Input, Output, StopCause};

/// A program, with the caches that all snapshots and branches of a run share. They never change a result.
pub(crate) struct Program {
    sources: Sources,
    /// The one live heap of each node.
    heaps: RefCell<SortedMap<NodeId, Heap>>,
    /// Each transcript, by the hash of the inputs up to its first turn that no earlier transcript has.
    forks: RefCell<SortedMap<u64, Weak<RefCell<Transcript>>>>,
}

struct Heap {
    vm: Vm,
    /// The hash of the inputs that it has had.
    inputs: u64,
    /// Keeps the turns ahead of the cursor, if no snapshot does.
    _transcript: Rc<RefCell<Transcript>>,
}

impl Program {
    pub fn new(sources: Sources) -> Program {
        #[cfg(target_arch = "wasm32")]
        super::page::request();
        Program { sources, heaps: RefCell::default(), forks: RefCell::default() }
    }
}

/// One incarnation of a program on a node, after some turns.
#[derive(Clone)]
pub(crate) struct Process {
    program: Rc<Program>,
    node: NodeId,
    /// Decides its share of the limits, so it counts as an input.
    cluster_size: usize,
    transcript: Rc<RefCell<Transcript>>,
    position: Position,
    /// The hash of its inputs, which identifies its state.
    inputs: u64,
}

/// Digests cover a node's messages, timers and writes instead. The inputs also say when the state was shown.
impl Hash for Process {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl Process {
    /// Creates a process, whose first input must be [`Input::Start`].
    pub fn new(program: Rc<Program>, node: NodeId, cluster_size: usize) -> Process {
        let inputs = cluster_size as u64;
        Process { program, node, cluster_size, transcript: Rc::default(), position: Position::default(), inputs }
    }

    /// Takes a turn, and returns its result for [`Output::parse_all`]. With `show`, that includes the state.
    pub fn turn(&mut self, clocks: Clocks, input: &Input, show: bool) -> String {
        let input = input.encode(clocks, show);
        let inputs = Digest::of(&(self.inputs, &input));
        let result = self.recall(&input).or_else(|| {
            self.transcript = self.program.forks.borrow().get(&inputs)?.upgrade()?;
            self.recall(&input)
        });
        let result = result.unwrap_or_else(|| self.execute(&input, inputs));
        self.inputs = inputs;
        result
    }

    /// Returns the compressed size of its turns so far.
    pub fn stored_bytes(&self) -> usize {
        self.position.stored_bytes
    }

    pub fn add_memory_usage(&self, usage: &mut MemoryUsage) {
        self.transcript.borrow().add_memory_usage(self.position, usage);
    }

    /// Steps over the next turn of the transcript, if it had this input.
    fn recall(&mut self, input: &str) -> Option<String> {
        let (_, result, next) = self.transcript.borrow_mut().get(self.position).filter(|turn| turn.0 == input)?;
        self.position = next;
        Some(result)
    }

    fn execute(&mut self, input: &str, inputs: u64) -> String {
        if self.position == Position::default() || !self.transcript.borrow().ends_at(self.position) {
            let fork = self.transcript.borrow_mut().fork(self.position);
            self.transcript = Rc::new(RefCell::new(fork));
            let mut forks = self.program.forks.borrow_mut();
            forks.retain(|_, transcript| transcript.strong_count() > 0);
            forks.insert(inputs, Rc::downgrade(&self.transcript));
        }
        let heap = self.program.heaps.borrow_mut().remove(&self.node).filter(|heap| heap.inputs == self.inputs);
        let Some(mut vm) = heap.map(|heap| heap.vm).or_else(|| self.rebuild()) else {
            return StopCause::Unavailable.encode("the program behaved differently when its inputs were replayed");
        };
        let result = vm.turn(input);
        self.position = self.transcript.borrow_mut().push(self.position, input, &result);
        let last_output = Output::parse_all(result.trim_end().rsplit('\n').next().unwrap_or_default()).next();
        if !matches!(last_output, Some((Output::Stopped(..), _))) {
            let heap = Heap { vm, inputs, _transcript: self.transcript.clone() };
            self.program.heaps.borrow_mut().insert(self.node, heap);
        }
        result
    }

    /// Replays the inputs in a new heap. Returns `None` if a result differs.
    fn rebuild(&self) -> Option<Vm> {
        let (mut vm, mut position) = (Vm::new(&self.program.sources, self.cluster_size), Position::default());
        while position != self.position {
            let (input, result, next) = self.transcript.borrow_mut().get(position)?;
            position = (vm.turn(&input) == result).then_some(next)?;
        }
        Some(vm)
    }
}
