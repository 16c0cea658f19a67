//! The engine of the command line.

mod host;
mod meter;
pub(super) mod watchdog;

use std::rc::Rc;

use rquickjs::{Context, Ctx, Runtime, Value};

use super::{Abort, StopCause, TurnResult};
use meter::{Meter, Stop};

/// Fits in the smallest stack that we run on, which is 1 MB on Windows.
const STACK_BYTES: usize = 704 << 10;
/// What the environment may use to start, and to find the line at which a program was stopped.
const SPARE_POLLS: u32 = 10;
const SPARE_BYTES: usize = 1 << 20;

pub(super) struct Heap {
    context: Context,
    meter: Rc<Meter>,
    memory_bytes: usize,
}

impl Heap {
    pub fn new(sources: &str, memory_bytes: u32) -> Option<Heap> {
        let (runtime, meter) = (Runtime::new().ok()?, Rc::new(Meter::default()));
        runtime.set_max_stack_size(STACK_BYTES);
        let context = Context::full(&runtime).ok()?;
        meter.start(SPARE_POLLS);
        host::install(&context, &meter, sources).ok()?;
        runtime.set_memory_limit(memory_bytes as usize);
        Some(Heap { context, meter, memory_bytes: memory_bytes as usize })
    }

    pub fn turn(&mut self, input: &str, max_polls: u32) -> TurnResult {
        self.meter.start(max_polls);
        let result = watchdog::watch(|| self.context.with(|ctx| self.call_turn(&ctx, input)));
        match (self.meter.take_stop(), result) {
            (Some(Stop::Halted(result)), _) | (None, Ok(result)) => Ok((result, self.meter.polls())),
            (Some(Stop::Limit(cause)), _) => Err(Abort { cause, location: self.locate_stop().unwrap_or_default() }),
            (None, Err(_)) => Err(Abort::UNAVAILABLE),
        }
    }

    fn call_turn(&self, ctx: &Ctx, input: &str) -> rquickjs::Result<String> {
        match host::call(ctx, "turn", (input,)) {
            Err(_) if !self.meter.is_stopped() => host::call(ctx, "fail", (ctx.catch(),)),
            result => result,
        }
    }

    fn locate_stop(&self) -> rquickjs::Result<String> {
        self.meter.start(SPARE_POLLS);
        self.context.runtime().set_memory_limit(self.memory_bytes + SPARE_BYTES);
        self.context.with(|ctx| {
            ctx.catch();
            host::call(&ctx, "locate", (host::object(&ctx)?.get::<_, Value>("sites")?,))
        })
    }
}
