//! What the panels show, as small values that compare: a panel is drawn again only when its value has changed.

use crate::check::Judged;
use crate::components::kind;
use crate::protocols::Family;
use crate::scenario::{Document, dial_range};
use crate::scene::Target;
use crate::sim::{Field, FieldKind, Micros, RecordId, Status, Value, clock};
use crate::trace::sentence;

use super::{Entry, Player, VitalModel};

/// How long something that happened is news, in simulated time.
pub(super) const NEWS: Micros = Micros::secs(3);

/// The inspector: what is selected.
#[derive(Clone, Debug, PartialEq)]
pub struct Inspector {
    /// What it stands for.
    pub target: Target,
    /// Its name.
    pub title: String,
    /// What it is: `gateway`, `link`, a message's name.
    pub kind: String,
    /// What it is about.
    pub family: Option<Family>,
    /// How it is: `up`, `crashed 1.9 s ago`.
    pub state: String,
    /// Whether that is well.
    pub well: bool,
    /// Names and values.
    pub lines: Vec<(String, String)>,
    /// What it is linked to, as far as there is room; of a link its two ends, of a message what brought it about.
    pub wired: Vec<WiredModel>,
    /// The end of its log, oldest first.
    pub log: Vec<Card>,
    /// What is being served there and what waits, first come first.
    pub kept: Vec<KeptModel>,
    /// How many more wait.
    pub more: usize,
    /// What came and went over the last seconds.
    pub charts: Vec<VitalModel>,
    /// What can be set about it.
    pub fields: Vec<FieldModel>,
    /// What can be done to it.
    pub entries: Vec<Entry>,
}

/// Something else that one gets to from here.
#[derive(Clone, Debug, PartialEq)]
pub struct WiredModel {
    /// Its name, and what is wrong with the link: `gateway-1, cut`; or what happened.
    pub told: String,
    /// What it leads to: the link, from a link to the component, from a message to the one before it.
    pub target: Target,
}

/// A message that a component has not handled yet.
#[derive(Clone, Debug, PartialEq)]
pub struct KeptModel {
    /// Its name.
    pub name: &'static str,
    /// Who sent it, and for how long it has been there: `from client-3, 12 ms`.
    pub told: String,
    /// Whether a core is at it.
    pub served: bool,
    /// The record of its sending, if the log still has it.
    pub message: Option<RecordId>,
}

/// A cell of a log.
#[derive(Clone, Debug, PartialEq)]
pub struct Card {
    /// What stands in it.
    pub text: String,
    /// Whether it is settled.
    pub settled: bool,
}

/// A setting, ready for a control.
#[derive(Clone, Debug, PartialEq)]
pub struct FieldModel {
    /// Its name in documents.
    pub name: &'static str,
    /// What it means.
    pub help: String,
    /// Its unit.
    pub unit: &'static str,
    /// Its value now.
    pub value: Value,
    /// What it accepts.
    pub kind: FieldKind,
}

/// A dial of the document, ready for a control.
#[derive(Clone, Debug, PartialEq)]
pub struct DialModel {
    /// Its place in the document.
    pub place: usize,
    /// Its title.
    pub title: String,
    /// The setting that it turns, with the value that the group has now.
    pub field: FieldModel,
    /// Its ends, for a slider; seconds for lengths of time.
    pub range: Option<(f64, f64)>,
}

/// A step of the lesson.
#[derive(Clone, Debug, PartialEq)]
pub struct StepModel {
    /// Its title.
    pub title: String,
    /// Its text.
    pub text: Vec<Wordy>,
    /// Its tasks.
    pub tasks: Vec<TaskModel>,
}

/// A task of a step.
#[derive(Clone, Debug, PartialEq)]
pub struct TaskModel {
    /// What to do.
    pub text: Vec<Wordy>,
    /// Whether it was done.
    pub done: bool,
    /// Whether it can be shown.
    pub shows: bool,
}

/// A piece of prose.
#[derive(Clone, Debug, PartialEq)]
pub enum Wordy {
    /// Plain text.
    Plain(String),
    /// A word in the colour and shape of a kind of component.
    Kind(String, &'static str, Family),
}

/// Prose with words in colour: `{sender|message sender}`, or `{sender}` for the kind's own name.
pub fn prose(text: &str) -> Vec<Wordy> {
    let mut parts = Vec::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('{') {
        let Some((word, next)) = after.split_once('}') else { break };
        let (name, shown) = word.split_once('|').unwrap_or((word, word));
        if !before.is_empty() {
            parts.push(Wordy::Plain(before.to_owned()));
        }
        parts.push(match kind(name) {
            Some(kind) => Wordy::Kind(shown.to_owned(), kind.name, kind.family),
            None => Wordy::Plain(shown.to_owned()),
        });
        rest = next;
    }
    if !rest.is_empty() {
        parts.push(Wordy::Plain(rest.to_owned()));
    }
    parts
}

/// The steps of the lesson.
pub fn steps(player: &Player) -> Vec<StepModel> {
    let lesson = player.timeline().document().lesson.iter();
    let steps = lesson.flat_map(|lesson| &lesson.steps).enumerate();
    steps
        .map(|(place, step)| StepModel {
            title: step.title.clone(),
            text: prose(&step.text),
            tasks: step
                .tasks
                .iter()
                .enumerate()
                .map(|(task, words)| TaskModel {
                    text: prose(&words.text),
                    done: player.ticked(place, task),
                    shows: !words.show.is_empty() || player.missed(place, task).is_some(),
                })
                .collect(),
        })
        .collect()
}

/// A setting with a value, ready for a control.
pub fn field_model(field: &Field, value: Value) -> FieldModel {
    let help = field.help.trim().to_owned();
    FieldModel { name: field.name, help, unit: field.unit, value, kind: (field.kind)() }
}

/// The dials of the document, with the values that they have now.
pub fn dials(player: &Player) -> Vec<DialModel> {
    let timeline = player.timeline();
    let (world, document) = (&timeline.run().world, timeline.document());
    let model = |(place, dial): (usize, &crate::scenario::Dial)| {
        let group = document.groups.iter().position(|group| group.name == dial.group)?;
        let kind = kind(&document.groups[group].kind)?;
        let field = kind.fields().iter().find(|field| field.name == dial.field)?;
        let member = world.nodes().find(|(_, node)| node.template as usize == group);
        // Of a group in which there is nobody, what the next will have.
        let now = member.map_or_else(|| world.newcomers(group as u32, field.name), |(_, node)| node.get(field.name));
        let value = now.unwrap_or_else(|| (field.default)());
        let range = dial_range(dial, &(field.kind)());
        Some(DialModel { place, title: dial.title.clone(), field: field_model(field, value), range })
    };
    document.dials.iter().enumerate().filter_map(model).collect()
}

/// One line on how the whole is: for the live region, and on demand.
pub fn state_in_words(player: &Player) -> String {
    let timeline = player.timeline();
    let world = &timeline.run().world;
    let mut parts = vec![format!("{} seconds", clock(timeline.now()))];
    let count = |status: Status| world.nodes().filter(|(_, node)| node.status == status).count();
    parts.push(format!("{} components up", count(Status::Up)));
    for (status, word) in [(Status::Crashed, "crashed"), (Status::Paused, "paused"), (Status::Starting, "starting")] {
        let names: Vec<&str> =
            world.nodes().filter(|(_, node)| node.status == status).map(|(_, node)| &*node.name).collect();
        if !names.is_empty() {
            parts.push(format!("{word}: {}", names.join(", ")));
        }
    }
    parts.push(format!("{} messages under way", world.in_flight()));
    if let Some(broken) = timeline.run().violations().last() {
        parts.push(broken.told.to_string());
    }
    parts.join(". ")
}

/// The last thing on the tape that is not long ago, as a sentence: for those who hear the page.
pub fn news(player: &Player) -> Option<String> {
    let timeline = player.timeline();
    let (now, marks) = (timeline.now(), timeline.tape().marks());
    let mark = marks[..marks.partition_point(|mark| mark.at <= now)].last()?;
    let recent = now.since(mark.at) <= NEWS;
    let record = timeline.log().get(mark.record).filter(|_| recent)?;
    Some(sentence(record, &timeline.run().world))
}

/// What is said of the document's checks, and that in a few words.
pub fn verdict(document: &Document, player: &Player) -> Option<(Judged, String)> {
    if document.checks.is_empty() {
        return None;
    }
    let run = player.timeline().run();
    let judged = run.judged();
    let words = match run.broken_checks() {
        0 if judged == Judged::Unknown => "verdict unknown".to_owned(),
        0 if document.checks.len() > 1 => format!("{} promises hold", document.checks.len()),
        0 => document.checks.first().map_or("", |check| check.brief()).to_owned(),
        1 => "1 promise broken".to_owned(),
        many => format!("{many} promises broken"),
    };
    Some((judged, words))
}

impl StepModel {
    /// Its text in paragraphs, which an empty line parts.
    pub fn text_paragraphs(&self) -> Vec<Vec<Wordy>> {
        let mut paragraphs = vec![Vec::new()];
        for part in &self.text {
            match part {
                Wordy::Plain(text) => {
                    let mut rest = &**text;
                    loop {
                        // Looking for a text in a text is two kilobytes of the standard library.
                        let end = rest.as_bytes().windows(2).position(|two| two == b"\n\n");
                        let piece = &rest[..end.unwrap_or(rest.len())];
                        if let Some(last) = paragraphs.last_mut().filter(|_| !piece.is_empty()) {
                            last.push(Wordy::Plain(piece.to_owned()));
                        }
                        let Some(end) = end else { break };
                        paragraphs.push(Vec::new());
                        rest = &rest[end + 2..];
                    }
                }
                word => paragraphs.last_mut().into_iter().for_each(|last| last.push(word.clone())),
            }
        }
        paragraphs.retain(|paragraph| !paragraph.is_empty());
        paragraphs
    }
}
