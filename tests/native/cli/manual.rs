//! Runs the commands in the README and the manual.
//!
//! Each page gets a folder with links to `tests` and `static`. A code block with a file name after its language is
//! saved under that name. Each line of an `sh` block that calls `faultline` must exit with 0, or with the status in its
//! comment: `# exits with 1`.
#![cfg(unix)]
#![expect(clippy::disallowed_methods, reason = "the test reads the manual and runs its commands")]

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

const ROOT: &str = env!("CARGO_MANIFEST_DIR");

/// Returns the info string and the text of each fenced block.
fn code_blocks(page: &str) -> impl Iterator<Item = (&str, &str)> {
    page.split("\n```").skip(1).step_by(2).filter_map(|block| block.split_once('\n'))
}

/// Returns the number of commands that were run.
fn run_page(path: &Path) -> usize {
    let folder = tempfile::tempdir().unwrap();
    for shared in ["tests", "static"] {
        std::os::unix::fs::symlink(Path::new(ROOT).join(shared), folder.path().join(shared)).unwrap();
    }
    let binaries = Path::new(env!("CARGO_BIN_EXE_faultline")).parent().unwrap();
    let search_path = format!("{}:{}", binaries.display(), std::env::var("PATH").unwrap());
    let makefile = fs::read_to_string(Path::new(ROOT).join("Makefile")).unwrap();
    let mut count = 0;
    for (info, text) in code_blocks(&fs::read_to_string(path).unwrap()) {
        if let Some((_, name)) = info.split_once(' ') {
            fs::write(folder.path().join(name), format!("{text}\n")).unwrap();
        }
        for line in text.replace("\\\n", "").lines().filter(|_| info == "sh") {
            if let Some(target) = line.strip_prefix("make ").and_then(|rest| rest.split(' ').next()) {
                let mut rules = makefile.lines().filter_map(|line| line.split_once(':'));
                assert!(rules.any(|(targets, _)| targets.split(' ').any(|name| name == target)), "{line}");
            } else if line.split([' ', '(']).any(|word| word == "faultline") {
                let expected = line.split_once("# exits with ").map_or(0, |(_, status)| status[..1].parse().unwrap());
                let mut shell = Command::new("sh");
                let output =
                    shell.args(["-c", line]).current_dir(folder.path()).env("PATH", &search_path).output().unwrap();
                let errors = String::from_utf8_lossy(&output.stderr);
                assert_eq!(output.status.code(), Some(expected), "{}: {line}\n{errors}", path.display());
                count += 1;
            }
        }
    }
    count
}

/// Returns the pages that have a command which starts Node.js, and the other pages.
fn pages_with_and_without_node() -> (Vec<PathBuf>, Vec<PathBuf>) {
    let pages = fs::read_dir(Path::new(ROOT).join("docs")).unwrap().map(|entry| entry.unwrap().path());
    let pages = pages.filter(|path| path.extension().is_some_and(|extension| extension == "md"));
    pages.chain([Path::new(ROOT).join("README.md")]).partition(|page| {
        let text = fs::read_to_string(page).unwrap();
        code_blocks(&text).any(|(info, commands)| info == "sh" && commands.contains("--bin node"))
    })
}

#[test]
fn the_commands_in_the_manual_work() {
    let (_, pages) = pages_with_and_without_node();
    let count: usize = pages.iter().map(|page| run_page(page)).sum();
    assert!(count >= 20, "only {count} commands were found");
}

/// `make test` selects these tests by the name of the module.
mod needs_node {
    use super::*;

    #[test]
    #[ignore = "needs Node.js"]
    fn the_commands_in_the_manual_work() {
        let (pages, _) = pages_with_and_without_node();
        let count: usize = pages.iter().map(|page| run_page(page)).sum();
        assert!(count > 0, "no command starts Node.js");
    }
}
