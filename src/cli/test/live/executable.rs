//! Finds the user's program, and explains why it cannot be started.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::cli::output::CliError;

/// The length of a `#!` line that Linux reads.
const MAX_SHEBANG_BYTES: u64 = 256;

pub struct Executable {
    path: PathBuf,
    arguments: Vec<OsString>,
}

impl Executable {
    /// A bare name is a file in the current folder if there is one, and otherwise a command on the `PATH`.
    pub fn new(path: &Path, arguments: &[OsString]) -> Executable {
        // Windows's shells do not expand `~`, and no shell does in `--bin=~/…`.
        let path = match (path.strip_prefix("~"), std::env::home_dir()) {
            (Ok(rest), Some(home)) => home.join(rest),
            _ if is_bare(path) && path.is_file() => Path::new(".").join(path),
            _ => path.to_owned(),
        };
        Executable { path, arguments: arguments.to_vec() }
    }

    /// Returns its own path, and its arguments, which may name a script.
    pub fn paths(&self) -> Vec<String> {
        let paths = self.arguments.iter().map(OsString::as_os_str).chain([self.path.as_os_str()]);
        paths.map(|path| path.to_string_lossy().into_owned()).collect()
    }

    pub(super) fn command(&self) -> Command {
        let mut command = Command::new(&self.path);
        command.args(&self.arguments);
        command
    }

    pub(super) fn start_error(&self, node: &str, error: &io::Error) -> CliError {
        CliError::new(format!("{node} cannot start {}: {}", self.path.display(), self.explain(error)))
    }

    fn explain(&self, error: &io::Error) -> String {
        const WITH_INTERPRETER: &str = "as in --bin python3 -- main.py";
        let path = &self.path;
        let first_line = self.first_line().unwrap_or_default();
        let is_text = !first_line.contains(['\0', '\u{fffd}']);
        match error.kind() {
            _ if path.is_dir() => "it is a folder. Build the program, and name its executable".to_owned(),
            ErrorKind::NotFound if !path.exists() && path.to_string_lossy().contains(' ') => {
                format!("there is no such file. Arguments go at the end, {WITH_INTERPRETER}")
            }
            ErrorKind::NotFound if is_bare(path) => "there is no such file in this folder or on the PATH".to_owned(),
            ErrorKind::NotFound if !path.exists() => "there is no such file. Has the program been built?".to_owned(),
            ErrorKind::NotFound if first_line.ends_with('\r') => {
                format!("its first line, \"{}\", ends in CRLF. Save it with LF line endings", first_line.trim_end())
            }
            ErrorKind::NotFound if is_text => {
                format!("the interpreter in its first line, \"{first_line}\", does not exist")
            }
            _ if path.is_file() && is_text && (cfg!(windows) || !first_line.starts_with("#!")) => {
                let reason = if cfg!(windows) { "a text file" } else { "a text file without a #! line" };
                format!("it is not executable, but {reason}. Compile it, or name its interpreter, {WITH_INTERPRETER}")
            }
            ErrorKind::PermissionDenied if cfg!(unix) => {
                format!("it is not executable. Run: chmod +x {}", path.display())
            }
            _ => error.to_string(),
        }
    }

    fn first_line(&self) -> Option<String> {
        let mut bytes = Vec::new();
        let file = File::open(Some(&self.path).filter(|path| path.is_file())?).ok()?;
        file.take(MAX_SHEBANG_BYTES).read_to_end(&mut bytes).ok()?;
        String::from_utf8_lossy(&bytes).split('\n').next().map(str::to_owned)
    }
}

fn is_bare(path: &Path) -> bool {
    path.components().count() == 1
}
