//! On Windows, each child is in a job object, whose processes end when its handle is closed.

use std::io;
use std::os::windows::io::AsRawHandle;
use std::os::windows::process::CommandExt;
use std::process::{Child, Command};

use win32job::{ExtendedLimitInfo, Job};

/// Keeps Ctrl+C from the child, whose exit would look like a crash.
const CREATE_NEW_PROCESS_GROUP: u32 = 0x200;

/// Windows has no such limit.
pub fn raise_file_limit() {}

pub(super) fn prepare(command: &mut Command) {
    command.creation_flags(CREATE_NEW_PROCESS_GROUP);
}

fn create_job() -> io::Result<Job> {
    Ok(Job::create_with_limit_info(ExtendedLimitInfo::new().limit_kill_on_job_close())?)
}

pub(super) struct Group {
    _job: Job,
}

impl Group {
    pub fn of(child: &Child) -> io::Result<Group> {
        let job = create_job()?;
        // It fails if the child has already exited.
        let _ = job.assign_process(child.as_raw_handle() as isize);
        Ok(Group { _job: job })
    }

    pub fn set_paused(&self, _: bool) {}
}

/// Puts this process in a job too, for the descendants that a child starts before it is in its own job.
pub struct OrphanReaper;

impl OrphanReaper {
    pub fn start() -> OrphanReaper {
        static JOB: std::sync::OnceLock<Option<Job>> = std::sync::OnceLock::new();
        JOB.get_or_init(|| create_job().ok().filter(|job| job.assign_current_process().is_ok()));
        OrphanReaper
    }
}
