//! A temporary folder in which the command line runs.

use std::fs;

use tempfile::TempDir;

use crate::binary::{CommandResult, run_in};

/// A folder with a program in main.js.
pub struct Project(pub TempDir);

impl Project {
    pub fn new(main: impl AsRef<[u8]>) -> Project {
        Project(tempfile::tempdir().unwrap()).with("main.js", main)
    }

    pub fn with(self, path: &str, content: impl AsRef<[u8]>) -> Project {
        let path = self.0.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
        self
    }

    #[cfg(unix)]
    pub fn with_executable(self, path: &str, content: &str) -> Project {
        // A file that this process has open for writing cannot be executed while another test forks.
        let project = self.with(path, "").with(".staged", content);
        let mut install = std::process::Command::new("install");
        assert!(install.args([".staged", path]).current_dir(&project.0).status().unwrap().success());
        project
    }

    pub fn read(&self, path: &str) -> String {
        fs::read_to_string(self.0.path().join(path)).unwrap()
    }

    pub fn run(&self, command: &str) -> CommandResult {
        run_in(self.0.path(), &command.split_whitespace().collect::<Vec<_>>())
    }

    pub fn test(&self, options: &str) -> CommandResult {
        self.run(&format!("test --js main.js {options}"))
    }
}
