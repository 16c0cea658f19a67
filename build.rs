//! Turns every document in static/scenarios into JSON and compiles it in, so that the page needs no TOML reader and a
//! new scenario no list to edit. What is wrong with a document is said by the tests, with the place in it.
#![expect(clippy::disallowed_methods, reason = "a build script reads and writes files")]

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::{env, fs};

fn main() {
    scenarios();
    templates();
}

/// A document as JSON.
fn read(path: &Path) -> serde_json::Value {
    println!("cargo:rerun-if-changed={}", path.display());
    let text = fs::read_to_string(path).unwrap_or_else(|why| panic!("{}: {why}", path.display()));
    toml::from_str(&text).unwrap_or_else(|why| panic!("{}: {why}", path.display()))
}

/// The documents of a folder, ascending by name.
fn documents(folder: &Path) -> Vec<PathBuf> {
    println!("cargo:rerun-if-changed={}", folder.display());
    let mut paths: Vec<_> =
        fs::read_dir(folder).map(|entries| entries.flatten().map(|entry| entry.path()).collect()).unwrap_or_default();
    paths.retain(|path| path.extension().is_some_and(|end| end == "toml"));
    paths.sort();
    paths
}

/// Writes what one may begin a scenario with to where src/editor/start.rs includes it.
fn templates() {
    let mut list = String::from("static TEMPLATES: &[Template] = &[\n");
    for path in documents(Path::new("static/templates")) {
        let document = read(&path);
        let text = |field: &str| document[field].as_str().unwrap_or_default().to_owned();
        let (name, title, summary, json) = (text("name"), text("title"), text("summary"), document.to_string());
        writeln!(list, "    Template {{ name: {name:?}, title: {title:?}, summary: {summary:?}, json: {json:?} }},")
            .expect("a String takes every line");
    }
    let out = env::var_os("OUT_DIR").expect("cargo names the folder");
    fs::write(Path::new(&out).join("templates.rs"), list + "];\n").expect("the build folder can be written to");
}

/// Writes the documents to where src/scenario/builtin.rs includes them.
fn scenarios() {
    let mut list = String::from("static ENTRIES: &[Entry] = &[\n");
    for path in documents(Path::new("static/scenarios")) {
        let document = read(&path);
        let name = path.file_stem().unwrap_or_default().to_string_lossy();
        let (title, json) = (document["title"].as_str().unwrap_or(&name), document.to_string());
        writeln!(list, "    Entry {{ name: {name:?}, title: {title:?}, json: {json:?} }},")
            .expect("a String takes every line");
    }
    let out = env::var_os("OUT_DIR").expect("cargo names the folder");
    fs::write(Path::new(&out).join("scenarios.rs"), list + "];\n").expect("the build folder can be written to");
}
