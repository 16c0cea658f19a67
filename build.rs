//! Compiles the documents in static/scenarios, static/course and static/templates into the crate as JSON, so that the
//! page needs no TOML parser and a new scenario needs no list entry. The tests validate the documents.
//! Also turns the icons into polylines.
//!
//! With the argument `sources`, it only prints the scenarios and exercises as JSON, for tools/build/scenario-files.mjs.
#![expect(clippy::disallowed_methods, reason = "a build script reads and writes files")]

#[path = "src/scenario/builtin/folder.rs"]
mod folder;
#[path = "src/scenario/builtin/sources.rs"]
mod sources;

use std::path::{Path, PathBuf};
use std::{env, fs, process};

use serde_json::Value;
use svgtypes::{SimplePathSegment as Segment, SimplifyingPathParser};

use folder::SourceError;
use sources::{Source, Sources};

/// The scenario that every build contains, because an invalid link falls back to it.
const DEFAULT_SCENARIO: &str = "chat";
const STATIC: &str = "static";

fn main() {
    let sources = or_exit(folder::read_sources(Path::new(STATIC)));
    if env::args().nth(1).is_some_and(|argument| argument == "sources") {
        println!("{}", serde_json::to_string(&sources).expect("the sources are plain data"));
        return;
    }
    configure();
    write("scenarios.rs", &scenarios(&sources));
    write("course.rs", &course());
    write("templates.rs", &templates());
    write("glossary.rs", &glossary());
    write("icons.rs", &icons());
}

fn or_exit<T>(result: Result<T, SourceError>) -> T {
    result.unwrap_or_else(|error| {
        eprintln!("{error}");
        process::exit(1)
    })
}

/// Sets `cfg(development)` for the dev profile in a checkout, where .cargo/config.toml sets `FAULTLINE_STATIC`. Such a
/// build reads the scenarios when it starts, so editing them must not make Cargo compile it again.
fn configure() {
    println!("cargo:rustc-check-cfg=cfg(development)");
    println!("cargo:rerun-if-env-changed=FAULTLINE_STATIC");
    let is_development =
        env::var("PROFILE").is_ok_and(|profile| profile == "debug") && env::var_os("FAULTLINE_STATIC").is_some();
    if is_development {
        println!("cargo:rustc-cfg=development");
        return;
    }
    for name in folder::FOLDERS {
        println!("cargo:rerun-if-changed={STATIC}/{name}");
    }
}

/// Returns whether this is the wasm of the site, whose page downloads what it does not need to start.
fn is_site() -> bool {
    env::var_os("CARGO_FEATURE_SITE").is_some()
        && env::var_os("CARGO_CFG_TARGET_ARCH").is_some_and(|architecture| architecture == "wasm32")
}

/// The source that src/scenario/builtin.rs includes.
fn scenarios(sources: &Sources) -> String {
    let mut entries = String::new();
    for source in &sources.entries {
        let Source { name, title, difficulty, keywords, paper_title, paper_url, earlier, json } = source;
        let is_download = is_site() && name != DEFAULT_SCENARIO;
        let json = if is_download { None } else { Some(json) };
        let paper = format!("Paper {{ title: {paper_title:?}, url: {paper_url:?} }}");
        entries += &format!(
            "Entry {{ name: {name:?}, title: {title:?}, difficulty: Difficulty::{difficulty:?}, keywords: &{keywords:?}, paper: {paper}, earlier: &{earlier:?}, json: {json:?} }},\n"
        );
    }
    let rows: Vec<String> =
        sources.categories.iter().map(|(category, names)| format!("({category:?}, &{names:?})")).collect();
    format!(
        "/// The scenario that a page without a link opens.\n\
         pub const DEFAULT_SCENARIO: &str = {DEFAULT_SCENARIO:?};\n\
         static COMPILED: Catalog = Catalog {{ entries: &[\n{entries}], exercises: &{:?}, categories: &SHELVES }};\n\
         #[cfg(all(development, not(target_arch = \"wasm32\")))]\n\
         const COMPILED_CHECKSUM: u32 = {};\n\
         /// Each category with the names of its scenarios, in the order that their `gallery` tables give.\n\
         pub const SHELVES: [(&str, &[&str]); {}] = [{}];\n",
        sources.exercises,
        or_exit(folder::checksum(Path::new(STATIC))),
        rows.len(),
        rows.join(", ")
    )
}

/// The source that src/scenario/course.rs includes.
fn course() -> String {
    const PATH: &str = "static/course.toml";
    println!("cargo:rerun-if-changed={PATH}");
    let chapter = |chapter: &Value| {
        let [title, question] = ["title", "question"].map(|key| chapter[key].as_str().unwrap_or_default());
        let lessons: Vec<&str> =
            chapter["lessons"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
        format!("Chapter {{ title: {title:?}, question: {question:?}, lessons: &{lessons:?} }},\n")
    };
    let chapters: String =
        read_toml(Path::new(PATH))["chapters"].as_array().into_iter().flatten().map(chapter).collect();
    format!("pub(crate) const CHAPTERS: &[Chapter] = &[\n{chapters}];\n")
}

/// The source that src/editor/start.rs includes.
fn templates() -> String {
    const FOLDER: &str = "static/templates";
    println!("cargo:rerun-if-changed={FOLDER}");
    let mut entries = String::new();
    for path in or_exit(folder::files_with_extension(Path::new(FOLDER), "toml")) {
        let document = read_toml(&path);
        let [name, title, summary] = ["name", "title", "summary"].map(|key| document[key].as_str().unwrap_or_default());
        let json = document.to_string();
        entries += &format!("Template {{ name: {name:?}, title: {title:?}, summary: {summary:?}, json: {json:?} }},\n");
    }
    format!("static TEMPLATES: &[Template] = &[\n{entries}];\n")
}

/// The source that src/scenario/glossary.rs includes.
fn glossary() -> String {
    const PATH: &str = "static/glossary.toml";
    println!("cargo:rerun-if-changed={PATH}");
    let mut glossary = read_toml(Path::new(PATH));
    for path in system_files().iter().filter(|path| path.ends_with("metrics.toml")) {
        for (name, definition) in read_toml(path).as_object().into_iter().flatten() {
            let entry = &mut glossary["metrics"][name];
            assert!(entry.is_null(), "{}: {name} is defined twice; define a shared metric in {PATH}", path.display());
            *entry = definition.clone();
        }
    }
    let table = |key: &str| {
        let mut entries: Vec<_> = glossary[key].as_object().into_iter().flatten().collect();
        entries.sort_by_key(|(name, _)| name.to_lowercase());
        let term = |(name, definition): (&String, &Value)| {
            let definition = definition.as_str().unwrap_or_else(|| panic!("the definition of {name} must be a string"));
            let definition = match key {
                "metrics" => format!("crate::tooltip!({definition:?})"),
                _ => format!("{:?}", if is_site() { "" } else { definition }),
            };
            format!("Term {{ name: {name:?}, definition: {definition} }},\n")
        };
        format!(
            "static {}: &[Term] = &[\n{}];\n",
            key.to_uppercase(),
            entries.into_iter().map(term).collect::<String>()
        )
    };
    table("terms") + &table("metrics")
}

/// Lists the files at the top of each system's folder, sorted by path.
fn system_files() -> Vec<PathBuf> {
    const FOLDER: &str = "src/systems";
    println!("cargo:rerun-if-changed={FOLDER}");
    let list = |folder: PathBuf| fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let mut paths: Vec<PathBuf> = list(FOLDER.into()).flat_map(list).collect();
    paths.sort();
    paths
}

fn read(path: &Path) -> String {
    or_exit(folder::read(path))
}

fn read_toml(path: &Path) -> Value {
    or_exit(folder::read_toml(path))
}

fn write(name: &str, source: &str) {
    let folder = env::var_os("OUT_DIR").expect("cargo sets OUT_DIR");
    fs::write(Path::new(&folder).join(name), source).expect("OUT_DIR is writable");
}

/// Lists Lucide icons by name, with their SVG elements.
macro_rules! lucide {
    ($($name:ident),*) => { [$((stringify!($name), icondata_lu::$name.data)),*] };
}

/// The source that src/model/icon.rs includes.
fn icons() -> String {
    #[rustfmt::skip]
    let icons = lucide![
        LuActivity, LuBrain, LuCable, LuClock, LuCog, LuCpu, LuDatabase, LuEye, LuFunnel, LuGauge, LuGlobe,
        LuHeart, LuInbox, LuLandmark,
        LuLaptop, LuLayoutGrid, LuLock, LuMap, LuMaximize, LuMousePointer2, LuNetwork, LuPause, LuPhone, LuPlane, LuPlus,
        LuRadioTower, LuRocket, LuRotateCcw, LuRouter, LuRows3, LuScaling, LuScissors, LuSend, LuServer, LuSkull,
        LuSlash, LuSmartphone, LuSnail, LuSplit, LuSwords, LuTicket, LuUser, LuVote, LuWind, LuWorkflow, LuZap
    ];
    let constant = |(name, elements): (&str, &str)| {
        let lines = elements.split('<').filter_map(path_data).flat_map(|data| flatten(&data));
        let lines: Vec<String> = lines.map(|line| format!("&{line:?}")).collect();
        format!("pub const {}: Icon = Icon(&[{}]);\n", name, lines.join(", "))
    };
    let mut constants = icons.map(|(name, elements)| constant((&name["Lu".len()..], elements))).concat();
    for path in system_files().iter().filter(|path| path.extension().is_some_and(|extension| extension == "svg")) {
        constants += &constant((&path.file_stem().unwrap_or_default().to_string_lossy(), &read(path)));
    }
    let allow = "#[allow(non_upper_case_globals, dead_code, reason = \"Lucide's names; only the page has tools\")]";
    format!("{allow}\nimpl Icon {{\n{constants}}}\n")
}

/// Converts an SVG element, given without its `<`, to path data.
fn path_data(element: &str) -> Option<String> {
    let text = |name: &str| Some(element.split_once(&format!(" {name}=\""))?.1.split_once('"')?.0);
    let number = |name: &str| text(name).and_then(|text| text.parse::<f64>().ok()).unwrap_or(0.0);
    Some(match element.split_whitespace().next()? {
        "path" => text("d")?.to_owned(),
        "line" => format!("M{} {} {} {}", number("x1"), number("y1"), number("x2"), number("y2")),
        "polyline" => format!("M{}", text("points")?),
        "polygon" => format!("M{}Z", text("points")?),
        "circle" | "ellipse" => {
            let (rx, ry) = (number("r") + number("rx"), number("r") + number("ry"));
            let half = |dx: f64| format!("a{rx} {ry} 0 0 1 {dx} 0");
            format!("M{} {}{}{}", number("cx") - rx, number("cy"), half(2.0 * rx), half(-2.0 * rx))
        }
        "rect" => {
            let r = number("rx");
            let (width, height) = (number("width") - 2.0 * r, number("height") - 2.0 * r);
            let corner = |x: f64, y: f64| format!("a{r} {r} 0 0 1 {} {}", x * r, y * r);
            let (a, b, c, d) = (corner(1.0, 1.0), corner(-1.0, 1.0), corner(-1.0, -1.0), corner(1.0, -1.0));
            format!("M{} {}h{width}{a}v{height}{b}h-{width}{c}v-{height}{d}", number("x") + r, number("y"))
        }
        _ => return None,
    })
}

/// Approximates a path by lines on a grid of tenths.
fn flatten(data: &str) -> Vec<Vec<(u8, u8)>> {
    let mut lines: Vec<Vec<(f64, f64)>> = Vec::new();
    for segment in SimplifyingPathParser::from(data).map(|segment| segment.expect("valid path data")) {
        let line = lines.last().map_or(&[][..], Vec::as_slice);
        let [first, last] = [line.first(), line.last()].map(|point| point.copied().unwrap_or_default());
        let controls = match segment {
            Segment::MoveTo { x, y } => {
                lines.push(vec![(x, y)]);
                continue;
            }
            Segment::LineTo { x, y } => vec![last, (x, y)],
            Segment::ClosePath => vec![last, first],
            Segment::Quadratic { x1, y1, x, y } => vec![last, (x1, y1), (x, y)],
            Segment::CurveTo { x1, y1, x2, y2, x, y } => vec![last, (x1, y1), (x2, y2), (x, y)],
        };
        // A card draws an icon several times as large as a node does, so a long curve needs more points.
        let end = controls[controls.len() - 1];
        let is_long = (end.0 - last.0).abs() + (end.1 - last.1).abs() > 5.3;
        let steps = match controls.len() {
            2 => 1,
            _ if is_long => 6,
            _ => 3,
        };
        let points = (1..=steps).map(|step| bezier(&controls, f64::from(step) / f64::from(steps)));
        lines.last_mut().expect("a path starts with a move").extend(points);
    }
    // The odd offset keeps a last-bit difference between platforms from changing the rounding.
    let snap = |(x, y): (f64, f64)| ((x * 10.0 + 0.500_123) as u8, (y * 10.0 + 0.500_123) as u8);
    // Lucide draws a dot as a very short line, which must keep a length.
    let widen = |line: Vec<(u8, u8)>| match line[..] {
        [from, to] if from == to => vec![from, (to.0 + 1, to.1)],
        _ => line,
    };
    lines.into_iter().map(|line| widen(line.into_iter().map(snap).collect())).collect()
}

/// Evaluates a Bézier curve of any degree.
fn bezier(controls: &[(f64, f64)], t: f64) -> (f64, f64) {
    let lerp = |pair: &[(f64, f64)]| (pair[0].0 + (pair[1].0 - pair[0].0) * t, pair[0].1 + (pair[1].1 - pair[0].1) * t);
    if let [point] = controls { *point } else { bezier(&controls.windows(2).map(lerp).collect::<Vec<_>>(), t) }
}
