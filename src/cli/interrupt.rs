//! Turns Ctrl+C and SIGTERM into an error, so that a command ends its children and removes its temporary files.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};

use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::flag;

use super::output::CliError;

/// The signal that was received, or 0.
static RECEIVED: OnceLock<Arc<AtomicUsize>> = OnceLock::new();

/// Catches the signals from now on, so the command must call [`check`] regularly. A second Ctrl+C ends it at once.
pub fn catch() {
    RECEIVED.get_or_init(|| {
        let (received, is_repeated) = (Arc::new(AtomicUsize::new(0)), Arc::new(AtomicBool::new(false)));
        // A signal that cannot be caught keeps its default action, which also ends the children.
        let _ = flag::register_conditional_default(SIGINT, is_repeated.clone());
        let _ = flag::register(SIGINT, is_repeated);
        for signal in [SIGINT, SIGTERM] {
            let _ = flag::register_usize(signal, received.clone(), signal as usize);
        }
        received
    });
}

pub fn check() -> Result<(), CliError> {
    match RECEIVED.get().map_or(0, |received| received.load(Ordering::Relaxed)) {
        0 => Ok(()),
        signal => Err(CliError::Interrupted(signal as u8)),
    }
}
