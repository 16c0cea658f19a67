//! Compiles the documents in static/scenarios and static/templates into the crate as JSON, so that the page needs no TOML
//! parser and a new scenario needs no list entry. The tests validate the documents.
#![expect(clippy::disallowed_methods, reason = "a build script reads and writes files")]

use std::path::{Path, PathBuf};
use std::{env, fs};

use serde_json::Value;

/// The values of `gallery.category`, in the order of the scenario picker.
const CATEGORIES: [&str; 8] =
    ["Systems", "Ideas", "Agreement", "Time", "Copies", "Membership and news", "Traffic", "Redundancy"];

fn main() {
    write("scenarios.rs", &scenarios());
    write("templates.rs", &templates());
}

/// The source that src/scenario/builtin.rs includes.
fn scenarios() -> String {
    let mut entries = String::new();
    let mut categories = CATEGORIES.map(|category| (category, Vec::new()));
    for (path, mut document) in documents("static/scenarios") {
        let invalid = |problem: &str| -> ! { panic!("{}: {problem}", path.display()) };
        let name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let Some(gallery) = document.as_object_mut().and_then(|fields| fields.remove("gallery")) else {
            invalid("add `gallery = { category = \"…\", order = 1, difficulty = \"beginner\" }`")
        };
        let Some((_, members)) = categories.iter_mut().find(|(category, _)| gallery["category"] == *category) else {
            invalid(&format!("gallery.category must be one of {CATEGORIES:?}"))
        };
        let order = gallery["order"].as_u64().unwrap_or_else(|| invalid("gallery.order must be a whole number"));
        let difficulty = match gallery["difficulty"].as_str() {
            Some("beginner") => "Beginner",
            Some("intermediate") => "Intermediate",
            Some("advanced") => "Advanced",
            _ => invalid("gallery.difficulty must be beginner, intermediate or advanced"),
        };
        let keywords: Vec<&str> =
            gallery["keywords"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
        let (title, json) = (document["title"].as_str().unwrap_or(&name), document.to_string());
        entries += &format!(
            "Entry {{ name: {name:?}, title: {title:?}, difficulty: Difficulty::{difficulty}, keywords: &{keywords:?}, json: {json:?} }},\n"
        );
        members.push((order, name));
    }
    let shelves = categories.map(|(category, mut members)| {
        members.sort();
        let names: Vec<String> = members.into_iter().map(|(_, name)| name).collect();
        format!("({category:?}, &{names:?})")
    });
    format!(
        "static ENTRIES: &[Entry] = &[\n{entries}];\n\
         /// Each category with the names of its scenarios, in the order that their `gallery` tables give.\n\
         pub const SHELVES: [(&str, &[&str]); {}] = [{}];\n",
        shelves.len(),
        shelves.join(", ")
    )
}

/// The source that src/editor/start.rs includes.
fn templates() -> String {
    let mut entries = String::new();
    for (_, document) in documents("static/templates") {
        let [name, title, summary] = ["name", "title", "summary"].map(|key| document[key].as_str().unwrap_or_default());
        let json = document.to_string();
        entries += &format!("Template {{ name: {name:?}, title: {title:?}, summary: {summary:?}, json: {json:?} }},\n");
    }
    format!("static TEMPLATES: &[Template] = &[\n{entries}];\n")
}

/// Parses the TOML files of a folder, sorted by name.
fn documents(folder: &str) -> Vec<(PathBuf, Value)> {
    println!("cargo:rerun-if-changed={folder}");
    let entries = fs::read_dir(folder).unwrap_or_else(|error| panic!("{folder}: {error}"));
    let mut paths: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "toml"));
    paths.sort();
    let parse = |path: PathBuf| {
        let text = fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        let document = toml::from_str(&text).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        (path, document)
    };
    paths.into_iter().map(parse).collect()
}

fn write(name: &str, source: &str) {
    let folder = env::var_os("OUT_DIR").expect("cargo sets OUT_DIR");
    fs::write(Path::new(&folder).join(name), source).expect("OUT_DIR is writable");
}
