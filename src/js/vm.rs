//! One QuickJS heap with a program in it, and the limits on what the program may use.
//!
//! There are two builds of the same engine: `native` links it, and the page downloads it. Both only provide the few
//! functions in `env/host.d.cts`. Everything that a program sees is the JavaScript in `env`, which they share.

#[cfg(not(target_arch = "wasm32"))]
mod native;
#[cfg(target_arch = "wasm32")]
pub(crate) mod page;

use serde_json::Value;

use super::StopCause;
#[cfg(not(target_arch = "wasm32"))]
use native::Heap;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use native::watchdog::on_stuck_turn;
#[cfg(target_arch = "wasm32")]
use page::Heap;

/// QuickJS polls its host after this many steps, which are calls and jumps. Both builds count them alike.
const STEPS_PER_POLL: u32 = 10_000;
/// The polls that a node earns per simulated second, and the most that it can save up.
const POLLS_PER_SECOND: u32 = 2_000;
const MICROS_PER_POLL: u64 = 1_000_000 / POLLS_PER_SECOND as u64;
/// The polls for one turn of every node. Nodes share them, because an endless loop is usually in all of them.
const CLUSTER_POLLS_PER_TURN: u32 = 5_000;
const CLUSTER_MEMORY_MB: u32 = 640;
/// A node of a smaller cluster gets the same shares as in a cluster of this size.
const MIN_SHARES: u32 = 5;

/// The files of a program.
pub(crate) struct Sources {
    pub main: String,
    /// The relative path and the text of each file.
    pub files: Vec<(String, String)>,
}

impl Sources {
    /// Returns `[MAIN, [PATH, TEXT], …]`.
    fn to_json(&self) -> String {
        let quote = |text: &str| Value::from(text).to_string();
        let mut json = format!("[{}", quote(&self.main));
        for (path, text) in &self.files {
            json += &format!(",[{},{}]", quote(path), quote(text));
        }
        json + "]"
    }
}

/// A turn that the engine cut short. Its outputs are lost, because the two builds may not stop at the same point.
pub(crate) struct Abort {
    pub cause: StopCause,
    /// `FILE:LINE`, or empty.
    pub location: String,
}

impl Abort {
    pub const UNAVAILABLE: Abort = Abort { cause: StopCause::Unavailable, location: String::new() };
}

/// The result of a turn and the polls that it took.
pub(crate) type TurnResult = Result<(String, u32), Abort>;

pub(super) struct Vm {
    heap: Option<Heap>,
    polls_per_turn: u32,
    memory_mb: u32,
    /// The monotonic time, in microseconds, at which the node will have earned the polls that it has used.
    busy_until: u64,
}

impl Vm {
    /// Creates a heap. The program is not loaded until the first turn.
    pub fn new(sources: &Sources, cluster_size: usize) -> Vm {
        let shares = (cluster_size as u32).max(MIN_SHARES);
        let (polls_per_turn, memory_mb) = (CLUSTER_POLLS_PER_TURN / shares, CLUSTER_MEMORY_MB.div_ceil(shares));
        Vm { heap: Heap::new(&sources.to_json(), memory_mb << 20), polls_per_turn, memory_mb, busy_until: 0 }
    }

    /// Takes one turn, in the text format of `turn.rs`.
    pub fn turn(&mut self, input: &str) -> String {
        let now = input.split_once(' ').and_then(|(monotonic, _)| monotonic.parse().ok()).unwrap_or(0);
        self.busy_until = self.busy_until.max(now);
        let owed = ((self.busy_until - now) / MICROS_PER_POLL) as u32;
        let max_polls = POLLS_PER_SECOND.saturating_sub(owed).min(self.polls_per_turn);
        match self.heap.as_mut().map_or(Err(Abort::UNAVAILABLE), |heap| heap.turn(input, max_polls)) {
            Ok((result, polls)) => {
                self.busy_until += u64::from(polls) * MICROS_PER_POLL;
                result
            }
            Err(Abort { cause, location }) => {
                self.heap = None;
                format!("X{location}\t{} {}", cause.keyword(), self.explain(cause, max_polls))
            }
        }
    }

    fn explain(&self, cause: StopCause, max_polls: u32) -> String {
        match cause {
            StopCause::CpuLimit if max_polls < self.polls_per_turn => {
                tr!("it computed more than {} steps per simulated second.", POLLS_PER_SECOND * STEPS_PER_POLL)
            }
            StopCause::CpuLimit => tr!(
                "it computed more than {} steps without waiting for a message or a timer. Look for an endless loop.",
                max_polls * STEPS_PER_POLL
            ),
            StopCause::MemoryLimit => tr!("it needed more than {} MB of memory.", self.memory_mb),
            StopCause::StackLimit => tr!("its calls are nested too deeply. Look for endless recursion."),
            _ => tr!("the JavaScript engine is not available."),
        }
    }
}

/// Computes the function that has this index in `env/math.cjs`. The C libraries of the builds differ in the last bits.
pub(crate) fn math(function: u32, x: f64, y: f64) -> f64 {
    match function {
        0 => libm::exp(x),
        1 => libm::log(x),
        2 => libm::pow(x, y),
        3 => libm::sin(x),
        4 => libm::cos(x),
        _ => libm::atan2(x, y),
    }
}
