//! Checks the rules of ARCHITECTURE.md against the sources: layering, determinism, and that no file is left out of the
//! build. Each finding gives the location and the fix, and each rule has a test that it detects a violation.
#![expect(clippy::disallowed_methods, reason = "the tests read the sources")]

use std::fmt::Write as _;
use std::fs;
use std::path::Path;

/// Each top-level module of `src` and the layers that it may import. `MODEL` is one layer, whose modules import
/// each other.
const LAYERS: &[(&str, &[&[&str]])] = &[
    ("i18n", &[]),
    ("sim", &[]),
    ("model", &[MODEL]),
    ("common", &[&["sim", "model"]]),
    ("systems", &[&["sim", "model", "common"]]),
    ("check", &[&["sim", "model", "common", "compat"]]),
    ("trace", &[MODEL]),
    ("scenario", &[MODEL, &["trace"]]),
    ("editor", &[MODEL, &["trace", "scenario"]]),
    ("timeline", &[MODEL, &["trace", "scenario"]]),
    ("scene", &[MODEL, &["scenario"]]),
    ("views", &[MODEL, &["trace", "scene"]]),
    ("link", &[MODEL, &["scenario", "timeline"]]),
    ("player", &[MODEL, BELOW_PLAYER]),
    ("ui", &[MODEL, BELOW_PLAYER, &["player"]]),
    ("cli", &[MODEL, BELOW_PLAYER, &["player"]]),
    ("compat", &[MODEL, BELOW_PLAYER, &["player"]]),
    // Released paths, which only programs outside the crate use.
    ("protocols", &[]),
    ("components", &[]),
];

const MODEL: &[&str] = &["i18n", "sim", "model", "common", "systems", "check"];
const BELOW_PLAYER: &[&str] = &["trace", "scenario", "editor", "timeline", "scene", "views", "link"];

/// The modules that may do I/O: the browser in `ui`, files and the terminal in `cli`.
const OUTER: &[&str] = &["ui", "cli"];

/// Identifiers that refer to browser APIs.
const WEB: &[&str] = &["yew", "web_sys", "js_sys", "wasm_bindgen", "wasm_bindgen_futures", "gloo"];

/// Names that the core must not use, with the reason. `clippy.toml` bans most of them too, but this list also catches
/// uses in macros and under `#[allow]`.
const FORBIDDEN: &[(&str, &str)] = &[
    ("HashMap", "iteration order is random: use BTreeMap, IndexMap or Vec"),
    ("HashSet", "iteration order is random: use BTreeSet or Vec"),
    ("RandomState", "differs from run to run"),
    ("std::time", "use simulated time: sim::Time, sim::Micros"),
    ("std::thread", "wasm has no threads, and scheduling is nondeterministic"),
    ("std::sync", "nothing is shared between threads, and globals outlive a run"),
    ("std::fs", "only src/cli reads and writes files"),
    ("std::env", "all inputs of a run belong in its document"),
    ("std::net", "the core does no network I/O"),
    ("std::process", "only src/cli and src/main.rs end the process"),
    ("thread_local!", "a run keeps its state in its world"),
    ("static mut", "a run keeps its state in its world"),
    ("unsafe", "the core needs no unsafe code"),
    ("println!", "only src/cli prints; emit a record or return a value"),
    ("eprintln!", "only src/cli prints; emit a record or return a value"),
    ("print!", "only src/cli prints; emit a record or return a value"),
    ("eprint!", "only src/cli prints; emit a record or return a value"),
];

/// Methods of `f32` and `f64` whose last bits differ between native code and wasm.
const INEXACT: &[&str] = &[
    "acos", "acosh", "asin", "asinh", "atan", "atan2", "atanh", "cbrt", "cos", "cosh", "exp", "exp2", "exp_m1",
    "hypot", "ln", "ln_1p", "log", "log10", "log2", "powf", "powi", "sin", "sin_cos", "sinh", "tan", "tanh",
];

/// A rule violation: its line number, and a message with the problem and the fix.
type Finding = (usize, String);

// Reading the sources.

/// Returns the path and content of each text file, except for build output and the hidden folders of tools.
fn files() -> Vec<(String, String)> {
    fn walk(root: &Path, folder: &Path, found: &mut Vec<(String, String)>) {
        let mut entries: Vec<_> = fs::read_dir(folder)
            .expect("the folder can be read")
            .map(|entry| entry.expect("an entry").path())
            .collect();
        entries.sort();
        for path in entries {
            let name = path.file_name().expect("an entry has a name").to_string_lossy().into_owned();
            let built = ["target", "dist", "dist.stage", "node_modules", "out"].contains(&&*name);
            let hidden = name.starts_with('.')
                && ![".cargo", ".ci", ".config", ".github", ".gitignore", ".npmrc"].contains(&&*name);
            if built || hidden {
                continue;
            }
            if path.is_dir() {
                walk(root, &path, found);
            } else if let Ok(text) = fs::read_to_string(&path) {
                let path = path.strip_prefix(root).expect("it is inside").to_string_lossy().replace('\\', "/");
                found.push((path, text));
            }
        }
    }
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut found = Vec::new();
    walk(root, root, &mut found);
    found
}

/// Replaces the comments and literals of Rust source with spaces, keeping line numbers.
fn code(text: &str) -> String {
    let chars: Vec<char> = text.chars().collect();
    let mut out = String::with_capacity(text.len());
    let mut at = 0;
    let blank = |c: char| if c == '\n' { '\n' } else { ' ' };
    while at < chars.len() {
        let rest = &chars[at..];
        let starts = |what: &str| what.chars().enumerate().all(|(place, c)| rest.get(place) == Some(&c));
        let after_word = at > 0 && (chars[at - 1].is_alphanumeric() || chars[at - 1] == '_');
        let raw = rest.iter().skip(1).take_while(|c| **c == '#').count();
        let length = if starts("//") {
            rest.iter().position(|c| *c == '\n').unwrap_or(rest.len())
        } else if starts("/*") {
            let (mut depth, mut place) = (0usize, 0);
            loop {
                match (rest.get(place), rest.get(place + 1)) {
                    (Some('/'), Some('*')) => (depth, place) = (depth + 1, place + 2),
                    (Some('*'), Some('/')) => (depth, place) = (depth - 1, place + 2),
                    (Some(_), _) => place += 1,
                    (None, _) => break place,
                }
                if depth == 0 {
                    break place;
                }
            }
        } else if rest[0] == 'r' && rest.get(1 + raw) == Some(&'"') && (!after_word || chars[at - 1] == 'b') {
            let end: String = format!("\"{}", "#".repeat(raw));
            let body: String = rest[2 + raw..].iter().collect();
            2 + raw + body.find(&end).map_or(body.chars().count(), |end| body[..end].chars().count()) + end.len()
        } else if rest[0] == '"' {
            let mut place = 1;
            while let Some(c) = rest.get(place).filter(|c| **c != '"') {
                place += if *c == '\\' { 2 } else { 1 };
            }
            place + 1
        } else if rest[0] == '\'' && rest.get(1) == Some(&'\\') {
            rest.iter().skip(3).position(|c| *c == '\'').map_or(rest.len(), |place| place + 4)
        } else if rest[0] == '\'' && rest.get(2) == Some(&'\'') {
            3
        } else {
            out.push(rest[0]);
            at += 1;
            continue;
        };
        let length = length.min(rest.len());
        out.extend(rest[..length].iter().copied().map(blank));
        at += length;
    }
    out
}

fn line_of(text: &str, at: usize) -> usize {
    text[..at].matches('\n').count() + 1
}

fn is_word(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}

/// Finds whole-word occurrences of `word` in `text`.
fn places<'a>(text: &'a str, word: &'a str) -> impl Iterator<Item = usize> + 'a {
    text.match_indices(word).map(|(at, _)| at).filter(move |at| {
        let before = text[..*at].chars().next_back().is_some_and(is_word);
        let after = text[at + word.len()..].chars().next().is_some_and(is_word);
        !before && (!after || !word.ends_with(is_word))
    })
}

/// Returns the next segment of a path, or several if it continues with braces.
fn heads(rest: &str) -> Vec<String> {
    let word = |text: &str| text.trim_start().chars().take_while(|c| is_word(*c)).collect::<String>();
    let Some(inside) = rest.strip_prefix('{') else { return vec![word(rest)] };
    let (mut depth, mut part, mut found) = (0, String::new(), Vec::new());
    for c in inside.chars() {
        match c {
            '}' if depth == 0 => break,
            ',' if depth == 0 => found.push(word(&std::mem::take(&mut part))),
            _ => {
                depth += i32::from(c == '{') - i32::from(c == '}');
                part.push(c);
            }
        }
    }
    found.push(word(&part));
    found
}

/// Returns the top-level module of a file in `src`; `lib.rs` and `main.rs` have none.
fn room(path: &str) -> Option<&str> {
    let inside = path.strip_prefix("src/").filter(|_| path.ends_with(".rs"))?;
    let room = inside.split('/').next()?;
    let room = room.strip_suffix(".rs").unwrap_or(room);
    (!["lib", "main"].contains(&room)).then_some(room)
}

// The rules. Each takes a path and its text, and returns the violations.

fn layering(path: &str, text: &str) -> Vec<Finding> {
    let Some(room) = room(path) else { return Vec::new() };
    let Some((_, allowed)) = LAYERS.iter().find(|(name, _)| *name == room) else {
        return vec![(
            1,
            format!("src/{room} is a new module: add it to LAYERS in tests/native/tidy.rs and to ARCHITECTURE.md"),
        )];
    };
    // A system's tests may run whole scenarios.
    if path.starts_with("src/systems/") && path.ends_with("/tests.rs") {
        return Vec::new();
    }
    let allowed = allowed.concat();
    let code = code(text);
    let depth = path.trim_end_matches("/mod.rs").matches('/').count();
    let mut found = Vec::new();
    let mut see = |at: usize, names: Vec<String>| {
        for name in names {
            if LAYERS.iter().any(|(known, _)| *known == name) && name != room && !allowed.contains(&&*name) {
                let knows = if allowed.is_empty() { "nothing".to_owned() } else { allowed.join(", ") };
                let told = format!("{room} imports {name}, but may import {knows}: move the item down or pass it in");
                found.push((line_of(&code, at), told));
            }
        }
    };
    for at in places(&code, "crate::") {
        see(at, heads(&code[at + "crate::".len()..]));
    }
    // Enough `super` segments to leave the top-level module also reach the other modules.
    let out = "super::".repeat(depth);
    for at in places(&code, "super::").filter(|at| code[*at..].starts_with(&out)) {
        see(at, heads(code[at..].trim_start_matches("super::")));
    }
    found
}

fn browser_only_in_ui(path: &str, text: &str) -> Vec<Finding> {
    if !path.starts_with("src/") || path == "src/main.rs" || room(path) == Some("ui") {
        return Vec::new();
    }
    let code = code(text);
    let told = |name: &str| format!("{name} is used outside src/ui: convert it to a plain value there and pass that in");
    let uses = |name: &'static str| places(&code, name).filter(|at| code[at + name.len()..].starts_with("::"));
    WEB.iter().flat_map(|name| uses(name).map(|at| (line_of(&code, at), told(name)))).collect()
}

fn nothing_ambient(path: &str, text: &str) -> Vec<Finding> {
    // What a test reads or prints changes no run.
    let test = path.ends_with("/tests.rs");
    // The catalog of translations is global, and `translations.rs` checks that no run depends on it.
    if room(path).is_none_or(|room| OUTER.contains(&room) || room == "i18n") || test {
        return Vec::new();
    }
    let code = code(text);
    let told = |name: &str, why: &str| format!("{name} is used in the core: {why}");
    FORBIDDEN
        .iter()
        .flat_map(|(name, why)| places(&code, name).map(|at| (line_of(&code, at), told(name, why))).collect::<Vec<_>>())
        .collect()
}

fn exact_floats(path: &str, text: &str) -> Vec<Finding> {
    if room(path).is_none_or(|room| room == "ui") {
        return Vec::new();
    }
    let code = code(text);
    let mut found = Vec::new();
    for name in INEXACT {
        let told = format!("the standard library's {name} differs between native and wasm: use libm");
        for at in places(&code, name) {
            let (before, after) = (&code[..at], &code[at + name.len()..]);
            let method = before.ends_with('.') && after.starts_with('(');
            // `log()` without arguments is a getter: the logarithm takes a base.
            let logbook = *name == "log" && after.starts_with("()");
            let path = before.ends_with("f64::") || before.ends_with("f32::");
            if method && !logbook || path {
                found.push((line_of(&code, at), told.clone()));
            }
        }
    }
    found
}

fn finished(path: &str, text: &str) -> Vec<Finding> {
    if !path.ends_with(".rs") {
        return Vec::new();
    }
    let code = code(text);
    let mut found = Vec::new();
    for name in ["todo!", "unimplemented!", "dbg!"] {
        let told = format!("{name}: finish the code or remove it");
        found.extend(places(&code, name).map(|at| (line_of(&code, at), told.clone())));
    }
    for at in code.match_indices("#[ignore").map(|(at, _)| at) {
        let reason = code[at..].split(']').next().is_some_and(|attribute| attribute.contains('='));
        if !reason {
            found.push((line_of(&code, at), "an ignored test needs a reason: #[ignore = \"…\"]".to_owned()));
        }
    }
    found
}

/// A Rust file that no `mod` line declares is never compiled, so its tests would be skipped silently.
fn declared(path: &str, files: &[(String, String)]) -> Vec<Finding> {
    let Some(stem) = path.strip_suffix(".rs").filter(|_| path.starts_with("src/") || path.starts_with("tests/")) else {
        return Vec::new();
    };
    let (folder, name) = stem.trim_end_matches("/mod").rsplit_once('/').expect("the path has a folder");
    // Cargo finds these itself; tests/shared is included by `#[path]`.
    if folder == "tests" || ["main", "lib"].contains(&name) {
        return Vec::new();
    }
    let parents = ["", "/mod", "/main", "/lib"].map(|file| format!("{folder}{file}.rs"));
    let by_path = format!("{}/{name}.rs\"]", folder.rsplit('/').next().unwrap_or_default());
    let declares =
        |(file, text): &(String, String)| parents.contains(file) && code(text).contains(&format!("mod {name};"));
    if files.iter().any(declares) || files.iter().any(|(_, text)| text.contains(&by_path)) {
        return Vec::new();
    }
    vec![(1, format!("this file is never compiled: add `mod {name};` to the module of {folder}"))]
}

fn no_machine(path: &str, text: &str) -> Vec<Finding> {
    // The strings are split so that this file passes its own check.
    let folders = [concat!("/wo", "rk/"), concat!("/ro", "ot/"), concat!("/ho", "me/"), concat!("/Use", "rs/")];
    let hosts = [
        concat!("npm", "js.org"),
        concat!("npm", "js.com"),
        concat!("static.crates", ".io"),
        concat!("index.crates", ".io"),
        concat!("yarn", "pkg.com"),
        concat!("deb.debian", ".org"),
    ];
    let mut found = Vec::new();
    for (place, line) in text.lines().enumerate() {
        for folder in folders {
            let starts = |at: usize| !line[..at].ends_with(|c: char| is_word(c) || "./-~}*>".contains(c));
            if line.match_indices(folder).any(|(at, _)| starts(at)) {
                let told = format!("machine-specific path {folder}…: make it relative to the repository");
                found.push((place + 1, told));
            }
        }
        for host in hosts {
            if line.contains(host) {
                found.push((
                    place + 1,
                    format!("hard-coded registry host {host}: leave the registry to the user's configuration"),
                ));
            }
        }
        let source = "source = \"registry+https://github.com/rust-lang/crates.io-index\"";
        if path == "Cargo.lock" && line.starts_with("source = ") && line != source {
            found.push((place + 1, "a package does not come from crates.io".to_owned()));
        }
    }
    found
}

/// Links to files and paths in backticks in the documentation must exist.
fn documents(path: &str, text: &str, exists: &dyn Fn(&str) -> bool) -> Vec<Finding> {
    if !path.ends_with(".md") {
        return Vec::new();
    }
    let folder = path.rsplit_once('/').map_or("", |(folder, _)| folder);
    let mut found = Vec::new();
    for (place, line) in text.lines().enumerate() {
        let linked = line.match_indices("](").map(|(at, _)| line[at + 2..].split(')').next().unwrap_or_default());
        for target in linked.filter(|target| !target.contains("://") && !target.starts_with(['#', '<'])) {
            let file = target.split('#').next().unwrap_or_default();
            if !exists(&joined(folder, file)) {
                found.push((place + 1, format!("broken link to {file}: the file does not exist")));
            }
        }
        let rooted = ["src/", "tests/", "tools/", "docs/", "static/", "benches/", ".ci/", ".cargo/"];
        for quoted in line.split('`').skip(1).step_by(2) {
            let named = quoted.split(['#', ':']).next().unwrap_or_default();
            let whole = !named.contains(|c: char| c.is_whitespace() || "*…<{$".contains(c));
            let shouted = named.contains(|c: char| c.is_ascii_uppercase());
            if whole && !shouted && rooted.iter().any(|root| named.starts_with(root)) && !exists(named) {
                found.push((place + 1, format!("{named} does not exist: update the path")));
            }
        }
    }
    found
}

fn joined(folder: &str, file: &str) -> String {
    let mut parts: Vec<&str> = folder.split('/').filter(|part| !part.is_empty()).collect();
    for part in file.split('/') {
        match part {
            "." | "" => {}
            ".." => drop(parts.pop()),
            part => parts.push(part),
        }
    }
    parts.join("/")
}

// The repository follows the rules.

fn hold(rule: impl Fn(&str, &str) -> Vec<Finding>) {
    let files = files();
    assert!(files.iter().any(|(path, _)| path == "src/lib.rs"), "the repository root has src/lib.rs");
    let mut told = String::new();
    for (path, text) in &files {
        for (line, what) in rule(path, text) {
            writeln!(told, "{path}:{line}: {what}").expect("a String takes every line");
        }
    }
    assert!(told.is_empty(), "\n{told}");
}

#[test]
fn modules_import_only_lower_layers() {
    hold(layering);
}

#[test]
fn browser_apis_are_used_only_in_ui() {
    hold(browser_only_in_ui);
}

#[test]
fn core_uses_no_nondeterministic_apis() {
    hold(nothing_ambient);
}

#[test]
fn float_operations_are_portable() {
    hold(exact_floats);
}

#[test]
fn sources_have_no_unfinished_work_markers() {
    hold(finished);
}

#[test]
fn every_rust_file_is_compiled() {
    let files = files();
    hold(|path, _| declared(path, &files));
}

#[test]
fn contributing_quotes_the_example_system() {
    let files = files();
    let read = |path: &str| &files.iter().find(|(file, _)| file == path).expect(path).1;
    let guide = read("CONTRIBUTING.md");
    let example: Vec<_> = files.iter().filter(|(path, _)| path.starts_with("src/systems/echo/")).collect();
    assert!(!example.is_empty());
    for (path, text) in example {
        assert!(guide.contains(text.as_str()), "CONTRIBUTING.md must quote {path} as it is");
    }
    let entry = read("src/systems/mod.rs").lines().map(str::trim).find(|line| line.starts_with("echo {"));
    assert!(guide.contains(entry.expect("the example is registered")), "CONTRIBUTING.md must quote the registry line");
}

#[test]
fn files_have_no_machine_specific_paths() {
    hold(no_machine);
}

#[test]
fn documentation_references_exist() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    hold(|path, text| documents(path, text, &|file| root.join(file).exists()));
}

// Each rule detects its violations.

fn finds(rule: impl Fn(&str, &str) -> Vec<Finding>, path: &str, bad: &str, good: &str) {
    let found = rule(path, bad);
    assert!(!found.is_empty() && found.iter().all(|(line, told)| *line == 1 && told.len() > 20), "{bad}: {found:?}");
    assert_eq!(rule(path, good), [], "{good}");
}

#[test]
fn detects_layering_violations() {
    finds(layering, "src/sim/queue.rs", "use crate::model::World;", "use crate::sim::Time; // crate::ui::App");
    finds(
        layering,
        "src/systems/raft/node.rs",
        "use crate::{sim::Time, scene::Ink};",
        "use crate::{sim::Time, config};",
    );
    finds(layering, "src/scenario/act.rs", "fn f() -> crate::timeline::Tape {}", "let text = \"crate::timeline\";");
    finds(layering, "src/scene/svg.rs", "use crate::player::Action;", "use crate::scenario::{Act, player};");
    finds(layering, "src/check/chat.rs", "use super::super::trace::Log;", "use super::super::model::World;");
    finds(layering, "src/check/mod.rs", "use super::trace::Log;", "use super::sim::Time;");
    finds(layering, "src/ui/app.rs", "use crate::cli::main;", "use crate::player::{self, Action};");
    finds(layering, "src/common/kv.rs", "use crate::systems::raft;", "use crate::model::Wire;");
    finds(layering, "src/trace/log.rs", "use crate::components::World;", "use crate::model::World;");
    let told = layering("src/games/mod.rs", "");
    assert!(told.len() == 1 && told[0].1.contains("new module"), "{told:?}");
    assert_eq!(layering("src/main.rs", "faultline::ui::start(); crate::cli::main();"), []);
}

#[test]
fn detects_browser_apis_outside_ui() {
    finds(browser_only_in_ui, "src/player/mod.rs", "use yew::Callback;", "let yew = \"yew::Callback\";");
    finds(browser_only_in_ui, "src/link/mod.rs", "fn f(e: web_sys::Event) {}", "// web_sys::Event");
    assert_eq!(browser_only_in_ui("src/ui/app.rs", "use yew::prelude::*;"), []);
}

#[test]
fn detects_nondeterministic_apis() {
    finds(nothing_ambient, "src/sim/world.rs", "use std::collections::HashMap;", "use std::collections::BTreeMap;");
    finds(nothing_ambient, "src/trace/log.rs", "println!(\"{at}\");", "/* println!() */ writeln!(out, \"println!\");");
    finds(nothing_ambient, "src/scene/svg.rs", "let now = std::time::Instant::now();", "Halt::Instant => false,");
    finds(nothing_ambient, "src/link/mod.rs", "static mut LAST: u64 = 0;", "static LAST: u64 = 0;");
    assert_eq!(nothing_ambient("src/cli/out.rs", "println!(\"{line}\");"), []);
    assert_eq!(nothing_ambient("src/scene/tests.rs", "std::fs::write(path, picture)"), []);
}

#[test]
fn detects_nonportable_float_operations() {
    finds(exact_floats, "src/sim/dist.rs", "let x = mean.ln();", "let x = libm::log(mean);");
    finds(exact_floats, "src/scene/path.rs", "let y = f32::sin(angle);", "let y = angle.sqrt().sinus();");
    finds(exact_floats, "src/timeline/mod.rs", "let x = y.log(2.0);", "let x = self.log().last();");
    assert_eq!(exact_floats("src/ui/chart.rs", "x.powf(2.0)"), []);
}

#[test]
fn detects_unfinished_work_markers() {
    finds(finished, "src/sim/node.rs", "todo!()", "// todo!()");
    finds(finished, "tests/chat.rs", "dbg!(x);", "let dbg = 'd'; let s = r#\"dbg!(\"x\")\"#; f::<'_>(b\"dbg!\");");
    finds(finished, "tests/chat.rs", "#[ignore]", "#[ignore = \"takes a minute\"]");
}

#[test]
fn detects_undeclared_files() {
    let files = [("tests/native/links/mod.rs".to_owned(), "mod fuzz;\n// mod sharing;".to_owned())];
    assert_eq!(declared("tests/native/links/fuzz.rs", &files), []);
    assert_eq!(declared("tests/soak.rs", &files), []);
    assert_eq!(declared("tests/native/links/sharing.rs", &files).len(), 1);
    assert_eq!(declared("tests/native/links/mod.rs", &files).len(), 1);
}

#[test]
fn detects_machine_specific_paths() {
    finds(no_machine, "tools/x.sh", concat!("cd /wo", "rk/faultline"), concat!("cd \"$dir/wo", "rk/\""));
    finds(no_machine, "README.md", concat!("`/ro", "ot/.cache`"), concat!("~/ro", "ot/.cache"));
    finds(no_machine, "a.json", concat!("\"https://registry.npm", "js.org/x\""), "\"npm ci\"");
    finds(no_machine, "Cargo.lock", "source = \"git+https://example.org/x\"", "name = \"serde\"");
}

#[test]
fn detects_dead_references() {
    let rule = |path: &str, text: &str| {
        documents(path, text, &|file| ["docs/link.md", "src/link/mod.rs", "README.md", "docs"].contains(&file))
    };
    finds(rule, "README.md", "[links](docs/links.md)", "[links](docs/link.md#words), [us](https://example.org)");
    finds(rule, "docs/link.md", "[up](../READ.md)", "[up](../README.md), [here](#words)");
    finds(
        rule,
        "README.md",
        "in `src/link.rs`",
        "in `src/link/mod.rs`, `src/link/mod.rs:20`, `src/*.rs`, `docs/NAME.md`",
    );
}
