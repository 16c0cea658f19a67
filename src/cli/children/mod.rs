//! Child processes that end with their descendants, and never outlive this process.

#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

use std::io;
use std::process::{Child, Command, ExitStatus};

pub use platform::{OrphanReaper, raise_file_limit};
#[cfg(unix)]
use unix as platform;
#[cfg(windows)]
use windows as platform;

/// A child and its descendants. Dropping it kills them.
pub struct ProcessTree {
    child: Child,
    group: Option<platform::Group>,
}

impl ProcessTree {
    pub const CAN_PAUSE: bool = cfg!(unix);

    /// Consumes the command, which closes this process's copies of the child's standard streams.
    pub fn spawn(mut command: Command) -> io::Result<ProcessTree> {
        platform::prepare(&mut command);
        let mut tree = ProcessTree { child: command.spawn()?, group: None };
        tree.group = Some(platform::Group::of(&tree.child)?);
        Ok(tree)
    }

    /// Returns the child's exit status once it has ended.
    pub fn status(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().ok().flatten()
    }

    /// Does nothing unless [`ProcessTree::CAN_PAUSE`].
    pub fn set_paused(&self, is_paused: bool) {
        self.group.iter().for_each(|group| group.set_paused(is_paused));
    }
}

impl Drop for ProcessTree {
    fn drop(&mut self) {
        self.group = None;
        kill(&mut self.child);
    }
}

fn kill(child: &mut Child) {
    if child.kill().is_ok() {
        let _ = child.wait();
    }
}
