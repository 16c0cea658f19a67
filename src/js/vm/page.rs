//! The engine in the page, which `ui` downloads and installs.

use std::cell::{Cell, OnceCell};

use super::TurnResult;

/// An engine that identifies its heaps by number.
pub(crate) trait Engine {
    fn create(&self, sources: &str, memory_bytes: u32) -> u32;
    fn turn(&self, heap: u32, input: &str, max_polls: u32) -> TurnResult;
    fn free(&self, heap: u32);
}

thread_local! {
    static ENGINE: OnceCell<&'static dyn Engine> = const { OnceCell::new() };
    static WAS_MISSED: Cell<bool> = const { Cell::new(false) };
}

/// Notes that a run needs the engine.
pub(in crate::js) fn request() {
    WAS_MISSED.set(installed().is_none());
}

/// Returns whether a run was created without its engine since the last call.
pub(crate) fn take_missed() -> bool {
    WAS_MISSED.take()
}

pub(crate) fn install(engine: Box<dyn Engine>) {
    ENGINE.with(|cell| _ = cell.set(Box::leak(engine)));
}

pub(crate) fn installed() -> Option<&'static dyn Engine> {
    ENGINE.with(|cell| cell.get().copied())
}

pub(super) struct Heap {
    engine: &'static dyn Engine,
    id: u32,
}

impl Heap {
    pub fn new(sources: &str, memory_bytes: u32) -> Option<Heap> {
        installed().map(|engine| Heap { engine, id: engine.create(sources, memory_bytes) })
    }

    pub fn turn(&mut self, input: &str, max_polls: u32) -> TurnResult {
        self.engine.turn(self.id, input, max_polls)
    }
}

impl Drop for Heap {
    fn drop(&mut self) {
        self.engine.free(self.id);
    }
}
