//! What `cargo install` needs from the repository and from the package.
#![expect(clippy::disallowed_methods, reason = "the tests read files")]

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

const ROOT: &str = env!("CARGO_MANIFEST_DIR");

fn stdout(command: &mut Command) -> String {
    let output = command.output().expect("the command runs");
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

fn cargo() -> Command {
    let mut command = Command::new(env!("CARGO"));
    command.current_dir(ROOT).arg("--offline");
    command
}

/// Lists the files under `folder`, except for hidden ones and build output.
fn list_files(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap().flatten().filter(|entry| {
        let name = entry.file_name().to_string_lossy().into_owned();
        !name.starts_with('.') && !["target", "dist", "node_modules"].contains(&name.as_str())
    });
    entries
        .map(|entry| entry.path())
        .flat_map(|path| if path.is_dir() { list_files(&path) } else { vec![path] })
        .collect()
}

/// `cargo install --git` asks for a package name if several packages have binaries.
#[test]
fn repository_has_exactly_one_binary() {
    let mut binaries = Vec::new();
    for manifest in list_files(Path::new(ROOT)).iter().filter(|path| path.ends_with("Cargo.toml")) {
        let json =
            stdout(cargo().args(["metadata", "--no-deps", "--format-version=1", "--manifest-path"]).arg(manifest));
        let metadata: serde_json::Value = serde_json::from_str(&json).unwrap();
        let mut packages = metadata["packages"].as_array().expect("packages").iter();
        let package =
            packages.find(|package| package["manifest_path"].as_str() == manifest.to_str()).expect("its package");
        let targets = package["targets"].as_array().expect("targets");
        // A binary that requires a feature is not installed.
        let installed =
            targets.iter().filter(|target| target["kind"][0] == "bin" && target["required-features"].is_null());
        binaries.extend(installed.map(|target| target["name"].clone()));
    }
    assert_eq!(binaries, ["faultline"]);
}

#[test]
fn package_contains_every_file_that_is_compiled_in() {
    let list = stdout(cargo().args(["package", "--list", "--allow-dirty"]));
    let packaged: Vec<PathBuf> = list.lines().map(|line| Path::new(ROOT).join(line)).collect();
    let folders = ["src", "static"].iter().flat_map(|folder| list_files(&Path::new(ROOT).join(folder)));
    let needed = folders.chain(["build.rs", "Cargo.lock"].map(|file| Path::new(ROOT).join(file)));
    let missing: Vec<_> = needed.filter(|path| !packaged.contains(path)).collect();
    assert!(missing.is_empty(), "{missing:?}");
}

#[test]
fn binary_runs_in_an_empty_folder() {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("empty");
    fs::create_dir_all(&folder).unwrap();
    let faultline =
        |args: &[&str]| stdout(Command::new(env!("CARGO_BIN_EXE_faultline")).current_dir(&folder).args(args));
    assert!(faultline(&["list"]).contains("raft"));
    assert!(faultline(&["run", "1~raft.at~1s.end", "--json"]).contains("\"digest\""));
}

#[test]
fn both_crates_have_the_same_template_parser() {
    let read = |path: &str| fs::read_to_string(Path::new(ROOT).join(path)).expect("the file exists");
    assert_eq!(read("macros/src/template.rs"), read("src/i18n/template.rs"));
}
