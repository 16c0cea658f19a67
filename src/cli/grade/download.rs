//! Recognizes the names that Moodle and Canvas give to the files of a class, and sorts those files by student.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use regex_lite::Regex;

use super::submission::Part;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Lms {
    Moodle,
    Canvas,
}

/// What the name of a file or a folder says.
pub struct Entry {
    pub lms: Lms,
    pub student: String,
    /// Moodle's number of the participant, or Canvas's of the user.
    pub id: String,
    /// The name that the student gave it. It is empty for a folder.
    own_name: String,
    /// Canvas's number of the attachment.
    attachment: Option<String>,
}

/// `Ana Lee_12_assignsubmission_file`, a folder, or the same followed by `_main.js`.
static MOODLE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"^(.+?)_(\d+)_assignsubmission_[a-z]+(?:_(.*))?$").expect("the pattern is valid"));
/// `leeana_LATE_12_345_main.js`, or `leeana_12_text.html` for a text or a link.
static CANVAS: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"^(.*?)(?:_(?:LATE|late))?_(\d+)_(?:((?:text|link)\.html)|(\d+)_(.+))$";
    Regex::new(pattern).expect("the pattern is valid")
});
/// Canvas numbers a file if the student has uploaded one of that name before.
static RESUBMITTED: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"^(.+)-\d+(\.\w+)$").expect("the pattern is valid"));

impl Entry {
    fn parse(path: &Path) -> Option<Entry> {
        let name = path.file_name()?.to_string_lossy();
        let (lms, parts) = match MOODLE.captures(&name) {
            Some(parts) => (Lms::Moodle, parts),
            None if path.is_dir() => return None,
            None => (Lms::Canvas, CANVAS.captures(&name)?),
        };
        let part = |index: usize| parts.get(index).map(|part| part.as_str().to_owned());
        let own_name = if path.is_dir() { String::new() } else { part(3).or_else(|| part(5)).unwrap_or_default() };
        Some(Entry { lms, student: part(1)?, id: part(2)?, own_name, attachment: part(4) })
    }

    pub fn to_part(&self, path: &Path) -> Part {
        let first_name = (self.lms == Lms::Canvas).then(|| RESUBMITTED.replace(&self.own_name, "$1$2").into_owned());
        let first_name = first_name.filter(|name| *name != self.own_name);
        Part { path: path.into(), name: self.own_name.clone(), first_name }
    }
}

/// Returns what each path's name says. Canvas's names have no mark of their own, so a teacher's `lab_1_2_ana.js` and
/// `lab_1_3_ben.js` could pass for them. They count only if they could not be one file per student under a common prefix.
pub fn parse_names(paths: &[PathBuf]) -> Vec<Option<Entry>> {
    let mut entries: Vec<Option<Entry>> = paths.iter().map(|path| Entry::parse(path)).collect();
    let canvas: Vec<&Entry> = entries.iter().flatten().filter(|entry| entry.lms == Lms::Canvas).collect();
    let attachments: Vec<&String> = canvas.iter().filter_map(|entry| entry.attachment.as_ref()).collect();
    let are_unique = attachments.iter().collect::<BTreeSet<_>>().len() == attachments.len();
    let has_several_names = canvas.iter().any(|entry| entry.student != canvas[0].student);
    let has_main = canvas.iter().any(|entry| ["main", "index"].iter().any(|name| entry.own_name.starts_with(name)));
    let is_canvas = are_unique && (has_several_names || has_main || canvas.len() == 1);
    for entry in &mut entries {
        entry.take_if(|entry| entry.lms == Lms::Canvas && !is_canvas);
    }
    entries
}

/// Returns whether these are the files of a class, and not those of one student.
pub fn is_class(paths: &[PathBuf]) -> bool {
    let known = parse_names(paths).into_iter().flatten();
    let (moodle, canvas): (Vec<Entry>, Vec<Entry>) = known.partition(|entry| entry.lms == Lms::Moodle);
    !moodle.is_empty() || 2 * canvas.len() > paths.len()
}
