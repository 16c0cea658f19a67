//! On Unix, each child leads a process group.

use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};
use std::{fs, io};

use rustix::process::{self, Pid, Resource, Signal, WaitOptions};

/// Waits for the end of its input, which comes when this process dies in any way, and then kills a group.
const GUARD_SCRIPT: &str = r#"read -r line; kill -s KILL -- "-$0""#;
/// Enough for the pipes of the largest cluster. The default of macOS, 256, is not.
const MIN_OPEN_FILES: u64 = 1_024;

pub fn raise_file_limit() {
    let mut limit = process::getrlimit(Resource::Nofile);
    limit.current = limit.current.map(|current| current.max(MIN_OPEN_FILES).min(limit.maximum.unwrap_or(u64::MAX)));
    let _ = process::setrlimit(Resource::Nofile, limit);
}

pub(super) fn prepare(command: &mut Command) {
    command.process_group(0);
}

pub(super) struct Group {
    leader: Pid,
    /// `None` on a system without a shell.
    guard: Option<Child>,
}

impl Group {
    pub fn of(child: &Child) -> io::Result<Group> {
        let mut guard = Command::new("/bin/sh");
        guard.args(["-c", GUARD_SCRIPT, &child.id().to_string()]).process_group(0);
        guard.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        Ok(Group { leader: Pid::from_child(child), guard: guard.spawn().ok() })
    }

    pub fn set_paused(&self, is_paused: bool) {
        self.signal(if is_paused { Signal::STOP } else { Signal::CONT });
    }

    fn signal(&self, signal: Signal) {
        // It fails if every member has exited.
        let _ = process::kill_process_group(self.leader, signal);
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        self.signal(Signal::KILL);
        self.guard.iter_mut().for_each(super::kill);
    }
}

/// On Linux, adopts the descendants that leave their group, as a daemon does. Dropping it kills every child that
/// this process has gained in the meantime, so it must outlive each [`ProcessTree`](super::ProcessTree).
pub struct OrphanReaper {
    /// A shell leaves children of its own to a command, as in `faultline > >(tee log)`.
    inherited: Vec<Pid>,
}

impl OrphanReaper {
    pub fn start() -> OrphanReaper {
        #[cfg(target_os = "linux")]
        let _ = process::set_child_subreaper(Some(process::getpid()));
        OrphanReaper { inherited: children() }
    }
}

impl Drop for OrphanReaper {
    fn drop(&mut self) {
        // The children of a killed orphan are adopted in turn.
        loop {
            let mut killed = children();
            killed.retain(|pid| !self.inherited.contains(pid) && process::kill_process(*pid, Signal::KILL).is_ok());
            killed.retain(|pid| process::waitpid(Some(*pid), WaitOptions::empty()).is_ok());
            if killed.is_empty() {
                return;
            }
        }
    }
}

/// Returns the children of this process, or none on a system without Linux's `/proc`.
fn children() -> Vec<Pid> {
    let parent_line = format!("PPid:\t{}", std::process::id());
    let as_child = |entry: fs::DirEntry| {
        let pid = Pid::from_raw(entry.file_name().to_str()?.parse().ok()?)?;
        let status = fs::read(entry.path().join("status")).ok()?;
        String::from_utf8_lossy(&status).lines().any(|line| line == parent_line).then_some(pid)
    };
    fs::read_dir("/proc").into_iter().flatten().flatten().filter_map(as_child).collect()
}
