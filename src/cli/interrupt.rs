//! Turns Ctrl+C and SIGTERM into an error, so that a command ends its children and removes its temporary files.

use std::sync::{Once, OnceLock};
use std::time::Duration;

use super::output::CliError;

/// After this time the command exits without cleaning up. It may be blocked on its output, for example.
const GRACE_PERIOD: Duration = Duration::from_secs(3);

static EXIT_STATUS: OnceLock<u8> = OnceLock::new();

/// Catches the signals from now on, so the command must call [`check`] regularly. If they cannot be caught, they keep
/// their default action, which also ends the children.
pub fn catch() {
    static INSTALL: Once = Once::new();
    INSTALL.call_once(install);
}

pub fn check() -> Result<(), CliError> {
    EXIT_STATUS.get().map_or(Ok(()), |status| Err(CliError::Interrupted(*status)))
}

#[cfg(unix)]
fn install() {
    use signal_hook::consts::{SIGINT, SIGTERM};
    if let Ok(mut signals) = signal_hook::iterator::Signals::new([SIGINT, SIGTERM]) {
        std::thread::spawn(move || signals.forever().for_each(on_signal));
    }
}

#[cfg(windows)]
fn install() {
    const SIGINT: i32 = 2;
    let _ = ctrlc::set_handler(|| on_signal(SIGINT));
}

fn on_signal(signal: i32) {
    let status = *EXIT_STATUS.get_or_init(|| 128 + signal as u8);
    std::thread::sleep(GRACE_PERIOD);
    std::process::exit(status.into());
}
