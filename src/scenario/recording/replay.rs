//! Builds the document that replays a recording, within the limits of a document.

use crate::model::ComponentKind;
use crate::model::program::literal;
use crate::scenario::limits::{MAX_LIST_LEN, MAX_PROCESS_NAME_CHARS};
use crate::scenario::schema::Schema;
use crate::scenario::{CheckRule, Document, Problem, Tree};
use crate::sim::{Micros, Time, sanitize};
use crate::systems::recorded::process::{RecordedProcess, Script, ScriptEvent};

/// The number of processes that are drawn.
pub const MAX_PROCESSES: usize = 60;
/// The bytes of a document that scripts, groups and links may take. The rest is for the verdict and the warnings.
const MAX_BYTES: usize = 220_000;
/// The bytes that a group or a link takes in a document, without its names.
const ENTRY_BYTES: usize = 120;
/// The number of characters of an event's text that are kept.
const MAX_TEXT_CHARS: usize = 300;

/// A process of a recording.
#[derive(Debug, Default)]
pub struct Lane {
    pub name: String,
    /// The caption above it on the canvas.
    pub title: &'static str,
    /// Its column on the canvas.
    pub tier: u32,
    /// Ascending by time.
    pub steps: Vec<(Time, ScriptEvent)>,
}

/// The part of a recording that is drawn.
#[derive(Debug, Default)]
pub struct Replay {
    pub title: &'static str,
    pub summary: String,
    pub layout: &'static str,
    /// Simulated seconds per second.
    pub speed: f64,
    pub lanes: Vec<Lane>,
    /// Pairs of indices into `lanes`.
    pub links: Vec<(usize, usize)>,
    /// The time of the last event.
    pub end: Time,
    pub check: Option<CheckRule>,
    /// Each simplification with its source.
    pub simplifications: Vec<(&'static str, &'static str)>,
    pub warnings: Vec<Problem>,
}

/// Tracks how much more of a recording fits into a document. Each method returns whether the item still fits.
#[derive(Default)]
pub struct Capacity {
    bytes: usize,
    lanes: usize,
    links: usize,
}

impl Capacity {
    pub fn add_step(&mut self, at: Time, step: &ScriptEvent) -> bool {
        let mut line = String::new();
        Script::write(at, step, &mut line);
        self.add_bytes(json_bytes(&line))
    }

    pub fn add_lane(&mut self, name: &str) -> bool {
        self.lanes += 1;
        self.add_bytes(ENTRY_BYTES + json_bytes(name)) && self.lanes <= MAX_PROCESSES
    }

    pub fn add_link(&mut self, a: &str, b: &str) -> bool {
        self.links += 1;
        self.add_bytes(ENTRY_BYTES + json_bytes(a) + json_bytes(b)) && self.links <= MAX_LIST_LEN
    }

    fn add_bytes(&mut self, bytes: usize) -> bool {
        self.bytes += bytes;
        self.bytes <= MAX_BYTES
    }
}

fn json_bytes(text: &str) -> usize {
    text.len() + text.matches(['"', '\\', '\n']).count()
}

impl Replay {
    pub fn document(&self) -> Result<Document, Vec<Problem>> {
        let text = |text: &str| Tree::Text(text.to_owned());
        let fields = |entries: Vec<(&str, Tree)>| {
            Tree::Fields(entries.into_iter().map(|(name, value)| (name.to_owned(), value)).collect())
        };
        let group = |lane: &Lane| {
            let mut script = String::new();
            lane.steps.iter().for_each(|(at, step)| Script::write(*at, step, &mut script));
            fields(vec![
                ("name", text(&lane.name)),
                ("kind", text(RecordedProcess::KIND)),
                ("title", text(lane.title)),
                ("tier", Tree::Number(lane.tier.to_string())),
                ("config", fields(vec![("script", Tree::Text(script))])),
            ])
        };
        let link = |(a, b): &(usize, usize)| {
            fields(vec![("between", Tree::List(vec![text(&self.lanes[*a].name), text(&self.lanes[*b].name)]))])
        };
        let note =
            |description: &str, source: &str| fields(vec![("what", text(description)), ("source", text(source))]);
        // The warnings travel with the document, so that the recipient of a link can read them too.
        let warnings = self.warnings.iter().map(|warning| note(&tr!("Warning: {warning}"), ""));
        let notes = warnings.chain(self.simplifications.iter().map(|(description, source)| note(description, source)));
        let length = Micros::secs(self.end.0 / 1_000_000 + 2);
        let document = fields(vec![
            ("name", text("recording")),
            ("title", text(self.title)),
            ("summary", text(&self.summary)),
            ("hint", text("This is a recording of another system. You can replay it but not change it.")),
            ("length", Tree::Text(length.to_string())),
            ("speed", Tree::Number(self.speed.to_string())),
            ("layout", text(self.layout)),
            ("groups", Tree::List(self.lanes.iter().map(group).collect())),
            ("links", Tree::List(self.links.iter().map(link).collect())),
            ("checks", Tree::List(self.check.iter().map(Schema::to_tree).collect())),
            ("simplifications", Tree::List(notes.collect())),
        ]);
        Document::from_json(&document.json())
    }
}

/// Prepares a user's text for a script. `@7` would be shown as the name of node 7, so it is escaped as `@@7`.
pub fn script_text(text: &str) -> String {
    literal(&sanitize(text.trim(), MAX_TEXT_CHARS))
}

/// Returns the user's name for a process, with a suffix if replacing or cutting characters has made it ambiguous.
pub fn unique_name(name: &str, lanes: &[Lane]) -> String {
    let name = Some(sanitize(name.trim(), MAX_PROCESS_NAME_CHARS - 8))
        .filter(|name| !name.is_empty())
        .unwrap_or("process".to_owned());
    let numbered = (2..).map(|number| format!("{name}-{number}"));
    let mut candidates = std::iter::once(name.clone()).chain(numbered);
    candidates.find(|name| lanes.iter().all(|lane| lane.name != *name)).unwrap_or_default()
}
