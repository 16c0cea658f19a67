//! Helpers that run the `faultline` binary.

use std::io::{self, Write};
use std::process::{Command, Output, Stdio};

/// Runs the binary with the given stdin. Returns its output and whether it read all of the input.
pub fn run_with_stdin(arguments: &[&str], input: &str) -> (Output, io::Result<()>) {
    let mut child = Command::new(env!("CARGO_BIN_EXE_faultline"))
        .args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the binary runs");
    let write_result = child.stdin.take().expect("a pipe").write_all(input.as_bytes());
    (child.wait_with_output().expect("it ends"), write_result)
}

/// Returns what `faultline trace` prints for a document with these arguments, and asserts that it reports no error.
#[track_caller]
pub fn trace(document: &str, arguments: &[&str]) -> String {
    let (output, _) = run_with_stdin(&[&["trace", "-"], arguments].concat(), document);
    let stderr = String::from_utf8(output.stderr).expect("UTF-8");
    assert!(stderr.is_empty(), "{stderr}");
    String::from_utf8(output.stdout).expect("UTF-8")
}

/// The folder of the files that test input handling.
pub const INPUTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/inputs");

/// The result of a command.
pub struct CommandResult {
    pub code: i32,
    pub stdout: String,
    pub stderr: String,
}

impl CommandResult {
    /// Asserts the exit code, and that the output contains each of the texts.
    #[track_caller]
    pub fn expect(self, code: i32, texts: &[&str]) -> CommandResult {
        let output = format!("{}{}", self.stderr, self.stdout);
        assert_eq!(self.code, code, "{output}");
        for text in texts {
            assert!(output.contains(text), "{text:?} is missing from:\n{output}");
        }
        self
    }

    #[track_caller]
    pub fn json(&self) -> serde_json::Value {
        serde_json::from_str(&self.stdout).unwrap_or_else(|error| panic!("{error}: {}{}", self.stderr, self.stdout))
    }
}

/// Runs the binary in a folder.
pub fn run_in(folder: impl AsRef<std::path::Path>, arguments: &[&str]) -> CommandResult {
    let mut command = Command::new(env!("CARGO_BIN_EXE_faultline"));
    let output = command.current_dir(folder).args(arguments).output().expect("the binary runs");
    let text = |bytes| String::from_utf8(bytes).expect("UTF-8");
    CommandResult {
        code: output.status.code().expect("no signal"),
        stdout: text(output.stdout),
        stderr: text(output.stderr),
    }
}
