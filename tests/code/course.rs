//! The exercises: each starter fails, each solution passes, and each typical mistake is caught.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use faultline::link;
use faultline::player::translatable_texts;
use faultline::scenario::{Document, Run, SearchIndex, builtin, builtins, schema};
use faultline::sim::Time;
use faultline::timeline::{FaultSearch, Timeline};
use serde::Deserialize;

use crate::binary::faultline;
use crate::length::{quick_or_long, sample};

const SOLUTIONS: &str = "tests/code/course";
/// What fits in the editor without wrapping.
const MAX_LINE_CHARS: usize = 64;
const STARTER_FAILS_BY: Time = Time(12_000_000);

/// The content of an exercise's `mistakes.toml`.
#[derive(Deserialize)]
struct Mistakes {
    /// The kind of the starter code's first violation.
    starter: String,
    mistakes: Vec<Mistake>,
}

/// A wrong solution.
#[derive(Deserialize)]
struct Mistake {
    name: String,
    /// The solution that it edits, if that is not the reference.
    solution: Option<String>,
    /// Texts that occur once in the solution, with their replacements.
    edits: Vec<(String, String)>,
    /// A seed of the exercise on which it fails.
    seed: u64,
    violation: String,
}

impl Mistake {
    fn apply(&self, reference: &str) -> String {
        self.edits.iter().fold(reference.to_owned(), |source, (old, new)| {
            assert_eq!(source.matches(old).count(), 1, "{}: {old}", self.name);
            source.replace(old, new)
        })
    }
}

fn read(path: impl AsRef<Path>) -> String {
    fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.as_ref().display()))
}

fn files_in(folder: &str) -> impl Iterator<Item = PathBuf> + use<> {
    let mut paths: Vec<PathBuf> = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    paths.into_iter()
}

fn exercises() -> impl Iterator<Item = (String, Document)> {
    files_in("static/course").map(|folder| {
        let name = folder.file_name().unwrap().to_str().unwrap();
        (name.to_owned(), builtin(name).expect(name))
    })
}

/// Returns the folder of an exercise's solutions. The stages of Raft share those of the last.
fn solutions(name: &str) -> String {
    format!("{SOLUTIONS}/{}", if name.starts_with("write-raft") { "write-raft" } else { name })
}

fn starter(document: &Document) -> String {
    document.code.as_ref().unwrap().files.get("main.js").unwrap().clone()
}

fn mistakes(name: &str) -> Mistakes {
    toml::from_str(&read(format!("{SOLUTIONS}/{name}/mistakes.toml"))).expect(name)
}

fn with_code(mut document: Document, source: String) -> Rc<Document> {
    document.code.as_mut().unwrap().files.insert("main.js".to_owned(), source);
    Rc::new(document)
}

/// Returns the run that a reader sees first, with `source` as its code.
fn first_run(document: Document, source: String) -> Run {
    let seed = document.seed;
    Run::new(with_code(document, source), seed).unwrap()
}

#[test]
fn every_exercise_is_a_valid_document_with_its_starter_code() {
    for (name, document) in exercises() {
        assert_eq!(document.name, name);
        assert_eq!(Document::from_json(&schema::json(&document)).expect(&name), document);
        let starter = match &document.exercise.as_ref().unwrap().continues {
            Some(previous) => starter(&builtin(previous).unwrap()),
            None => read(format!("static/course/{name}/main.js")),
        };
        assert_eq!(document.code.unwrap().files.get("main.js"), Some(&starter));
        assert_eq!(starter.lines().find(|line| line.chars().count() > MAX_LINE_CHARS), None, "{name}");
        assert!(document.exercise.unwrap().hints.len() >= 2, "{name}");
    }
}

#[test]
fn exercises_are_listed_and_found_but_do_not_displace_lessons() {
    let (index, list) = (SearchIndex::default(), faultline(&["list"]));
    for (name, document) in exercises() {
        assert!(list.success().contains(&format!("{name}  {}", document.title)), "{name}");
        assert_eq!(index.search(&document.title)[0], name);
        assert!(index.search("exercise").contains(&&*name), "{name}");
        assert!(link::read(&format!("1.{name}")).is_ok(), "{name}");
        assert!(builtins().all(|scenario| scenario != name));
    }
    for (query, lesson, exercise) in [
        ("raft", "raft", "write-raft-election"),
        ("kafka", "log", "write-log"),
        ("leader election", "election", "write-leader-election"),
    ] {
        let found = index.search(query);
        assert!(found[0] == lesson && found.contains(&exercise), "{query}: {found:?}");
    }
}

#[test]
fn every_text_is_translated_with_the_same_code() {
    fn code_spans(text: &str) -> Vec<&str> {
        let mut spans: Vec<&str> = text.split('`').skip(1).step_by(2).collect();
        spans.sort_unstable();
        spans
    }
    for (name, document) in exercises() {
        let catalog: BTreeMap<String, String> =
            serde_json::from_str(&read(format!("static/lang/zh-Hans/lessons/{name}.json"))).unwrap();
        let texts = translatable_texts(&document);
        assert!(texts.iter().any(|(key, _)| *key == document.exercise.as_ref().unwrap().hints[0]));
        for (key, english) in texts {
            let translation = catalog.get(&key).unwrap_or_else(|| panic!("{name} lacks {key:?}"));
            assert_eq!(code_spans(translation), code_spans(&english), "{name}");
        }
    }
}

/// Links name an exercise instead of carrying it, so its run must not change.
#[test]
fn starter_code_fails_early_in_the_first_run_which_keeps_its_digest() {
    let run_starter = |document: Document| {
        let mut run = first_run(document.clone(), starter(&document));
        run.run_until(STARTER_FAILS_BY, &mut ());
        run
    };
    let mut lines = Vec::new();
    for (name, document) in exercises() {
        let run = run_starter(document);
        let kind = run.violations().first().map(|violation| violation.kind.name().to_owned());
        assert_eq!(kind, Some(mistakes(&name).starter), "{name}");
        lines.push(format!("{name} {:016x}\n", run.digest()));
    }
    for (name, document) in exercises() {
        for revision in 1..document.revision {
            let released = link::read(&format!("1~{name}.r~{revision}.end")).unwrap().moment.document;
            lines.push(format!("{name}-{revision} {:016x}\n", run_starter(Document::clone(&released)).digest()));
        }
    }
    lines.sort();
    assert_eq!(lines.concat(), read("tests/golden/exercises.txt"));
}

#[test]
fn the_reference_survives_the_scripted_faults_of_the_first_run() {
    for (name, document) in exercises().filter(|(_, document)| !document.cues.is_empty()) {
        let end = Time(document.length.0);
        let mut run = first_run(document, read(format!("{}/reference.js", solutions(&name))));
        run.run_until(end, &mut ());
        assert!(run.violations().is_empty(), "{name}: {:?}", run.violations());
    }
}

#[test]
fn every_solution_passes() {
    for (index, (name, _)) in exercises().enumerate() {
        let paths: Vec<PathBuf> = files_in(&solutions(&name)).filter(|path| !path.ends_with("mistakes.toml")).collect();
        // The stages of Raft share their solutions, and each stage takes another one.
        let parts = if name.starts_with("write-raft") { paths.len() } else { 1 };
        for path in sample(paths, index % parts + 1, parts) {
            let command = ["test", "--json", "--scenario", &name, "--js", path.to_str().unwrap()];
            let sweep: &[&str] = if name == "write-raft" { &["--runs", "1000"] } else { &[] };
            let result = faultline(&[&command[..], quick_or_long(&["--runs", "1"][..], sweep)].concat());
            assert_eq!(result.json()["verdict"], "holds", "{}: {}", path.display(), result.text());
        }
    }
}

/// Returns the kind of violation on one seed. It skips shrinking, which would repeat the run many times.
fn violation_on(document: &Rc<Document>, seed: u64) -> Option<&'static str> {
    if document.nemesis.is_none() {
        let mut run = Run::new(document.clone(), seed).unwrap();
        run.run_until(Time(document.length.0), &mut ());
        return run.violations().first().map(|violation| violation.kind.name());
    }
    let moment = Timeline::new(document.clone(), seed, Vec::new()).unwrap().moment();
    let mut search = FaultSearch::new(&moment).unwrap();
    while search.runs() == 1 && !search.is_shrinking() && !search.advance(100) {}
    search.cancel();
    search.counterexample().map(|found| found.broken.kind.name())
}

/// `make test` runs only the first mistake of each kind of violation.
#[test]
fn every_mistake_is_caught_on_a_seed_of_its_exercise() {
    let mut unexpected = Vec::new();
    let mut seen_kinds = BTreeSet::new();
    for (name, document) in exercises() {
        let seeds = document.seed..document.seed + u64::from(document.exercise.as_ref().unwrap().seeds);
        let mistakes = mistakes(&name).mistakes;
        assert!(mistakes.len() >= 2, "{name}");
        for mistake in mistakes {
            assert!(seeds.contains(&mistake.seed), "{name}: {}", mistake.name);
            let solution =
                read(format!("{}/{}", solutions(&name), mistake.solution.as_deref().unwrap_or("reference.js")));
            let source = mistake.apply(&solution);
            let is_new_kind = seen_kinds.insert(mistake.violation.clone());
            if !quick_or_long(is_new_kind, true) {
                continue;
            }
            let found = violation_on(&with_code(document.clone(), source), mistake.seed);
            if found != Some(&mistake.violation) {
                unexpected.push(format!("{name}: {}: {found:?}", mistake.name));
            }
        }
    }
    assert!(unexpected.is_empty(), "{unexpected:#?}");
}
