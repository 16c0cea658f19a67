//! Helpers that run the `faultline` binary.

use std::io::{self, Write};
use std::path::Path;
use std::process::{Command, Output, Stdio};

/// The folder of the files that test input handling.
pub const INPUTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/inputs");

/// The exit code and output of a command.
#[derive(Debug)]
pub struct CommandResult {
    pub code: i32,
    pub stdout: String,
    pub stderr: String,
}

impl From<Output> for CommandResult {
    fn from(output: Output) -> CommandResult {
        let text = |bytes| String::from_utf8(bytes).expect("the output is UTF-8");
        CommandResult {
            code: output.status.code().expect("the command is not killed by a signal"),
            stdout: text(output.stdout),
            stderr: text(output.stderr),
        }
    }
}

impl CommandResult {
    /// Asserts the exit code, and that the output contains each of the texts.
    #[track_caller]
    pub fn expect(self, code: i32, texts: &[&str]) -> CommandResult {
        let output = self.text();
        assert_eq!(self.code, code, "{output}");
        for text in texts {
            assert!(output.contains(text), "{text:?} is missing from:\n{output}");
        }
        self
    }

    /// Asserts that the command exited with 0 and wrote nothing to stderr, and returns its stdout.
    #[track_caller]
    pub fn success(&self) -> &str {
        assert_eq!((self.code, &*self.stderr), (0, ""), "{}", self.stdout);
        &self.stdout
    }

    /// Returns stdout followed by stderr.
    pub fn text(&self) -> String {
        format!("{}{}", self.stdout, self.stderr)
    }

    /// Parses stdout as JSON.
    #[track_caller]
    pub fn json(&self) -> serde_json::Value {
        serde_json::from_str(&self.stdout).unwrap_or_else(|error| panic!("{error}: {}", self.text()))
    }
}

/// Runs the binary in the repository's root.
pub fn faultline(arguments: &[&str]) -> CommandResult {
    run_in(env!("CARGO_MANIFEST_DIR"), arguments)
}

/// Runs the binary in a folder.
pub fn run_in(folder: impl AsRef<Path>, arguments: &[&str]) -> CommandResult {
    let mut command = Command::new(env!("CARGO_BIN_EXE_faultline"));
    command.current_dir(folder).args(arguments).output().expect("the binary starts").into()
}

/// Runs the binary with the given stdin, and asserts that all of the input could be written.
#[track_caller]
pub fn run_with_stdin(arguments: &[&str], input: &str) -> CommandResult {
    let (result, write_result) = try_run_with_stdin(arguments, input);
    write_result.expect("the command reads all of its input");
    result
}

/// Runs the binary with the given stdin. Also returns the result of writing it, which fails if the command exits early.
pub fn try_run_with_stdin(arguments: &[&str], input: &str) -> (CommandResult, io::Result<()>) {
    let mut child = Command::new(env!("CARGO_BIN_EXE_faultline"))
        .args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the binary starts");
    let write_result = child.stdin.take().expect("stdin is piped").write_all(input.as_bytes());
    (child.wait_with_output().expect("the binary exits").into(), write_result)
}

/// Returns the stdout of a command that must write nothing to stderr. The run may violate a property.
#[track_caller]
pub fn stdout(arguments: &[&str]) -> String {
    let result = faultline(arguments);
    assert!(result.stderr.is_empty(), "{arguments:?}: {}", result.stderr);
    result.stdout
}

/// Returns what `faultline trace` prints for a document with these arguments, and asserts that it reports no error.
#[track_caller]
pub fn trace(document: &str, arguments: &[&str]) -> String {
    let (result, _) = try_run_with_stdin(&[&["trace", "-"], arguments].concat(), document);
    assert!(result.stderr.is_empty(), "{}", result.stderr);
    result.stdout
}
