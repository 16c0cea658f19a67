//! Notices a turn that is stuck inside QuickJS, such as in arithmetic on huge integers. Nothing can interrupt that
//! thread, so the handler can only end the process.

#![expect(clippy::disallowed_methods, reason = "the watchdog's thread changes no run")]

use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, Once, OnceLock, PoisonError};
use std::time::Duration;

const MAX_TURN_SECONDS: u32 = 15;

static HANDLER: OnceLock<fn(u32)> = OnceLock::new();
static STARTED: Once = Once::new();
static AGES: Mutex<Vec<Arc<AtomicU32>>> = Mutex::new(Vec::new());

thread_local! {
    /// The second that this thread's turn is in, or 0 between turns. Counting ticks ignores a suspension of the process.
    static AGE: Arc<AtomicU32> = register();
}

/// Sets the function that another thread calls with the seconds for which a turn has been stuck.
pub(crate) fn on_stuck_turn(handler: fn(u32)) {
    HANDLER.get_or_init(|| handler);
}

pub(super) fn watch<T>(turn: impl FnOnce() -> T) -> T {
    AGE.with(|age| {
        age.store(1, Relaxed);
        let result = turn();
        age.store(0, Relaxed);
        result
    })
}

fn register() -> Arc<AtomicU32> {
    let age = Arc::<AtomicU32>::default();
    if let Some(&handler) = HANDLER.get() {
        AGES.lock().unwrap_or_else(PoisonError::into_inner).push(age.clone());
        STARTED.call_once(|| drop(std::thread::spawn(move || patrol(handler))));
    }
    age
}

fn patrol(handler: fn(u32)) {
    let is_stuck = |age: &Arc<AtomicU32>| {
        let seconds = age.load(Relaxed);
        seconds > 0
            && age.compare_exchange(seconds, seconds + 1, Relaxed, Relaxed).is_ok()
            && seconds > MAX_TURN_SECONDS
    };
    while !AGES.lock().unwrap_or_else(PoisonError::into_inner).iter().any(is_stuck) {
        std::thread::sleep(Duration::from_secs(1));
    }
    handler(MAX_TURN_SECONDS);
}
