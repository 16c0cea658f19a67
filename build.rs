//! Compiles the documents in static/scenarios, static/course and static/templates into the crate as JSON, so that the
//! page needs no TOML parser and a new scenario needs no list entry. The tests validate the documents.
//! Also turns the icons into polylines.
#![expect(clippy::disallowed_methods, reason = "a build script reads and writes files")]

use std::path::{Path, PathBuf};
use std::{env, fs};

use serde_json::{Map, Value};
use svgtypes::{SimplePathSegment as Segment, SimplifyingPathParser};

/// The values of `gallery.category`, in the order of the scenario picker.
const CATEGORIES: [&str; 12] = [
    "Fundamentals",
    "Case studies",
    "Real outages",
    "Consensus",
    "Replication",
    "Transactions",
    "Time and ordering",
    "Membership and gossip",
    "Load balancing and overload",
    "Caching and sharding",
    "Messaging",
    "Fault tolerance",
];

/// The scenario that every build contains, because an invalid link falls back to it.
const DEFAULT_SCENARIO: &str = "chat";
const REVISIONS_FOLDER: &str = "static/revisions";

fn main() {
    write("scenarios.rs", &scenarios());
    write("course.rs", &course());
    write("templates.rs", &templates());
    write("glossary.rs", &glossary());
    write("icons.rs", &icons());
}

/// A built-in scenario or exercise.
struct Builtin {
    path: PathBuf,
    name: String,
    document: Value,
    /// The `gallery` table, which is not part of the document.
    gallery: Value,
}

impl Builtin {
    fn new(path: PathBuf, mut document: Value) -> Builtin {
        let name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let gallery = document.as_object_mut().and_then(|fields| fields.remove("gallery")).unwrap_or_default();
        Builtin { path, name, document, gallery }
    }

    fn invalid(&self, problem: &str) -> ! {
        panic!("{}: {problem}", self.path.display())
    }

    fn order(&self) -> u64 {
        self.gallery["order"].as_u64().unwrap_or_else(|| self.invalid("gallery.order must be a whole number"))
    }

    /// Returns the earlier revisions that links can name, the latest first. `static/revisions/NAME-N.toml` has what
    /// revision N had in place of the next: whole top-level keys, and lesson steps by number in `steps`.
    fn earlier_revisions(&self) -> Vec<(u64, Value)> {
        let (mut document, mut earlier) = (self.document.clone(), Vec::new());
        for revision in (1..self.document["revision"].as_u64().unwrap_or(1)).rev() {
            let path = Path::new(REVISIONS_FOLDER).join(format!("{}-{revision}.toml", self.name));
            if !path.exists() {
                break;
            }
            let Value::Object(mut changes) = read_toml(&path) else { break };
            for (number, step) in changes.remove("steps").iter().filter_map(Value::as_object).flatten() {
                let index = number.parse::<usize>().ok().and_then(|number| number.checked_sub(1));
                let slot = index.and_then(|index| document["lesson"]["steps"].get_mut(index));
                *slot.unwrap_or_else(|| panic!("{}: the lesson has no step {number}", path.display())) = step.clone();
            }
            changes.into_iter().for_each(|(key, value)| document[key] = value);
            document["revision"] = revision.into();
            earlier.push((revision, document.clone()));
        }
        earlier
    }

    /// Returns the source of its `Entry`. If there are `downloads`, the document goes there instead of into the entry.
    fn entry(&self, downloads: Option<&mut Map<String, Value>>) -> String {
        let Builtin { name, document, gallery, .. } = self;
        let difficulty = match gallery["difficulty"].as_str() {
            Some("beginner") => "Beginner",
            Some("intermediate") => "Intermediate",
            Some("advanced") => "Advanced",
            _ => self.invalid("gallery.difficulty must be beginner, intermediate or advanced"),
        };
        let keywords: Vec<&str> =
            gallery["keywords"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
        let (title, json) = (document["title"].as_str().unwrap_or(name), document.to_string());
        let earlier = self.earlier_revisions();
        let revisions: Vec<u64> = earlier.iter().map(|(revision, _)| *revision).collect();
        let lines: Vec<String> = [json].into_iter().chain(earlier.iter().map(|(_, old)| old.to_string())).collect();
        let json = match downloads {
            Some(downloads) if name != DEFAULT_SCENARIO => {
                downloads.insert(name.clone(), lines.join("\n").into());
                None
            }
            _ => Some(lines.join("\n")),
        };
        let [paper_title, url] = ["title", "url"].map(|key| gallery["paper"][key].as_str().unwrap_or_default());
        let paper = format!("Paper {{ title: {paper_title:?}, url: {url:?} }}");
        format!(
            "Entry {{ name: {name:?}, title: {title:?}, difficulty: Difficulty::{difficulty}, keywords: &{keywords:?}, paper: {paper}, earlier: &{revisions:?}, json: {json:?} }},\n"
        )
    }
}

/// Reads the exercises in the order of the course. The scripts in an exercise's folder become its `code.files`,
/// and those of the later stages that continue it.
fn exercises() -> Vec<Builtin> {
    const FOLDER: &str = "static/course";
    println!("cargo:rerun-if-changed={FOLDER}");
    let exercise = |folder: PathBuf| {
        let mut document = read_toml(&folder.join("exercise.toml"));
        for path in files_in(&folder).iter().filter(|path| path.extension().is_some_and(|extension| extension == "js"))
        {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            // A checkout with Windows line endings must build the same document.
            document["code"]["files"][&*name] = read(path).replace("\r\n", "\n").into();
        }
        Builtin::new(folder, document)
    };
    let folders = files_in(Path::new(FOLDER)).into_iter().filter(|path| path.is_dir());
    let mut exercises: Vec<Builtin> = folders.map(exercise).collect();
    exercises.sort_by_key(Builtin::order);
    for index in 1..exercises.len() {
        if exercises[index].document["exercise"]["continues"] == *exercises[index - 1].name {
            exercises[index].document["code"] = exercises[index - 1].document["code"].clone();
        }
    }
    exercises
}

/// The source that src/scenario/builtin.rs includes.
fn scenarios() -> String {
    println!("cargo:rerun-if-changed={REVISIONS_FOLDER}");
    let mut entries = String::new();
    let is_site = env::var_os("CARGO_FEATURE_SITE").is_some()
        && env::var_os("CARGO_CFG_TARGET_ARCH").is_some_and(|architecture| architecture == "wasm32");
    let mut downloads = is_site.then(Map::new);
    let mut categories = CATEGORIES.map(|category| (category, Vec::new()));
    for (path, document) in documents("static/scenarios") {
        let scenario = Builtin::new(path, document);
        if scenario.gallery.is_null() {
            scenario.invalid("add `gallery = { category = \"…\", order = 1, difficulty = \"beginner\" }`");
        }
        let Some((_, members)) = categories.iter_mut().find(|(category, _)| scenario.gallery["category"] == *category)
        else {
            scenario.invalid(&format!("gallery.category must be one of {CATEGORIES:?}"))
        };
        entries += &scenario.entry(downloads.as_mut());
        members.push((scenario.order(), scenario.name));
    }
    let exercises = exercises();
    let exercise_names: Vec<&str> = exercises.iter().map(|exercise| &*exercise.name).collect();
    entries.extend(exercises.iter().map(|exercise| exercise.entry(downloads.as_mut())));
    if let Some(downloads) = downloads {
        // tools/scenario-files.mjs turns each entry into a script.
        write("downloads.json", &Value::from(downloads).to_string());
    }
    let rows = categories.map(|(category, mut members)| {
        members.sort();
        let names: Vec<String> = members.into_iter().map(|(_, name)| name).collect();
        format!("({category:?}, &{names:?})")
    });
    format!(
        "/// The scenario that a page without a link opens.\n\
         pub const DEFAULT_SCENARIO: &str = {DEFAULT_SCENARIO:?};\n\
         static ENTRIES: &[Entry] = &[\n{entries}];\n\
         const EXERCISES: &[&str] = &{exercise_names:?};\n\
         /// Each category with the names of its scenarios, in the order that their `gallery` tables give.\n\
         pub const SHELVES: [(&str, &[&str]); {}] = [{}];\n",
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
    let mut entries = String::new();
    for (_, document) in documents("static/templates") {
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
            format!("Term {{ name: {name:?}, definition: {definition:?} }},\n")
        };
        format!(
            "static {}: &[Term] = &[\n{}];\n",
            key.to_uppercase(),
            entries.into_iter().map(term).collect::<String>()
        )
    };
    table("terms") + &table("metrics")
}

/// Parses the TOML files of a folder, sorted by name.
fn documents(folder: &str) -> Vec<(PathBuf, Value)> {
    println!("cargo:rerun-if-changed={folder}");
    let mut paths = files_in(Path::new(folder));
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "toml"));
    let parse = |path: PathBuf| {
        let document = read_toml(&path);
        (path, document)
    };
    paths.into_iter().map(parse).collect()
}

/// Lists a folder, sorted by name.
fn files_in(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let mut paths: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    paths.sort();
    paths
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
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

fn read_toml(path: &Path) -> Value {
    toml::from_str(&read(path)).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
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
        let steps = if controls.len() == 2 { 1 } else { 3 };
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
