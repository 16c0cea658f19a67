//! The panels of the code workspace. A script that is loaded on demand renders them, so the models are JSON.
//! `static/modules/code/model.d.ts` describes their fields.

use std::rc::Rc;

use serde::Serialize;

use crate::js::Location;
use crate::model::program::ProgramEvent;
use crate::model::{Event, Glyph, Record, RecordKind, Verdict, World, find_kind};
use crate::player::Player;
use crate::player::parts::{CheckState, Failure, seed_count};
use crate::player::queries::evidence::Evidence;
use crate::player::text::translated;
use crate::scenario::{CheckRule, Run};
use crate::scene::Target;
use crate::sim::format_time;
use crate::trace::{describe_field, describe_record};

use super::inspector::message_state;

/// An item of any list in the workspace.
#[derive(Default, Serialize)]
struct Row {
    kind: &'static str,
    label: String,
    text: String,
    time: String,
    file: Option<Rc<str>>,
    line: u32,
}

impl Row {
    fn new(kind: &'static str, label: &str, text: &str) -> Row {
        Row { kind, label: label.to_owned(), text: text.to_owned(), ..Row::default() }
    }

    fn located(self, location: Option<&Location>) -> Row {
        Row { file: location.map(|at| at.file.clone()), line: location.map_or(0, |at| at.line), ..self }
    }
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct WorkspaceModel {
    goals: Vec<Row>,
    figures: Vec<Row>,
    console: Vec<Row>,
    error: Option<Row>,
    selection: Option<Row>,
    failure: Option<Row>,
    evidence: Vec<Row>,
    check: Row,
    passed: u32,
    seeds: u32,
    variant: Option<String>,
    is_over: bool,
    can_compare: bool,
}

/// Returns the goals, the console, the first violation and the state of the check as JSON, if the scenario has code.
#[doc(hidden)]
pub fn workspace_json(player: &Player) -> Option<String> {
    let (timeline, workspace) = (player.timeline(), player.workspace());
    let (document, world) = (timeline.document(), &timeline.run().world);
    let console = timeline.run().history.console.as_ref()?;
    let failure = workspace.result.failure.as_ref();
    let evidence = failure.map_or(&[][..], |failure| failure.evidence(timeline));
    let is_variant = workspace.original.is_some() || timeline.seed() != document.seed || !timeline.actions().is_empty();
    let is_over = timeline.now().0 >= document.length.0;
    let model = WorkspaceModel {
        goals: goals(workspace.result.run(timeline), is_over),
        figures: figures(world),
        console: console.lines.iter(0).map(|record| console_line(record, world)).collect(),
        error: console.first_error.as_ref().map(|record| console_line(record, world)),
        selection: selection(player),
        failure: failure.map(failure_row),
        evidence: evidence.iter().filter_map(|message| evidence_row(message, world)).collect(),
        check: check_row(&workspace.check),
        passed: if let CheckState::Running(check) = &workspace.check { check.passed() } else { 0 },
        seeds: seed_count(document),
        variant: is_variant.then(|| format!("{:x}", timeline.seed())),
        is_over,
        can_compare: workspace.previous.is_some() && player.pinned().is_none(),
    };
    serde_json::to_string(&model).ok()
}

/// Returns what changes only with the document: its code, its exercise, its starter code and the next exercise.
#[cfg(target_arch = "wasm32")]
pub(crate) fn assignment_json(player: &Player) -> String {
    use crate::scenario::schema::Schema;
    use crate::scenario::{Tree, builtin, course, title};

    let document = player.timeline().document();
    let starter = builtin(&document.name).ok().and_then(|builtin| builtin.code);
    let next = course::next_after(&document.name);
    let text = |text: &str| Tree::Text(text.to_owned());
    let fields = [
        ("name", Some(text(&document.name))),
        ("summary", Some(text(&document.summary))),
        ("code", document.code.as_ref().map(Schema::to_tree)),
        ("starter", starter.as_ref().map(Schema::to_tree)),
        ("exercise", document.exercise.as_ref().map(Schema::to_tree)),
        ("next", next.map(|name| Tree::List(vec![text(name), text(title(name))]))),
        ("isUntouched", Some(Tree::Flag(player.is_untouched()))),
    ];
    Tree::Fields(fields.into_iter().filter_map(|(key, value)| Some((key.to_owned(), value?))).collect()).json()
}

fn goals(run: &Run, is_over: bool) -> Vec<Row> {
    let goal = |(rule, verdict): (&CheckRule, Verdict)| {
        let check = run.check(rule.name());
        // Whether the faults of some seed have tested a recovery is for the check on all seeds to say.
        let omission = check.filter(|check| !check.ends_test()).and_then(|check| check.omission());
        let kind = match verdict {
            Verdict::Holds if omission.is_some() => {
                if is_over {
                    "unused"
                } else {
                    "pending"
                }
            }
            Verdict::Holds if !is_over && run.was_triggered(rule.name()) == Some(false) => "pending",
            Verdict::Holds => "holds",
            Verdict::Violated => "violated",
            _ if verdict.is_pending() => "pending",
            _ => "unknown",
        };
        let violation = run.violations().iter().find(|violation| *violation.check == *rule.name());
        let note = violation.map(|violation| &*violation.told).or(verdict.reason().filter(|_| !verdict.is_pending()));
        let label = match check.and_then(|check| check.limit(&run.world)) {
            Some(limit) => format!("{} ({limit})", translated(rule.brief())),
            None => rule.brief().to_owned(),
        };
        Row::new(kind, &label, note.or(omission.filter(|_| is_over)).unwrap_or(&rule.description()))
    };
    run.verdicts().map(goal).collect()
}

/// Returns what the clients have measured.
fn figures(world: &World) -> Vec<Row> {
    let clients = world.nodes().find(|(_, node)| find_kind(node.kind).is_some_and(|kind| kind.glyph == Glyph::Client));
    let lines = clients.map(|(_, node)| node.appearance().lines).unwrap_or_default();
    lines.iter().map(|(name, value)| Row::new("figure", name, &describe_field(name, value, world))).collect()
}

fn console_line(record: &Record, world: &World) -> Row {
    let node = world.name(record.node);
    let row = match &record.what {
        RecordKind::Fact(Event::Program(ProgramEvent::Logged { text, location })) => {
            Row::new("log", node, text).located(location.as_ref())
        }
        RecordKind::Fact(Event::Program(ProgramEvent::Stopped(error))) => {
            Row::new("error", node, &error.text).located(error.location.as_ref())
        }
        _ => Row::new("fault", node, &describe_record(record, world)),
    };
    Row { time: format_time(record.at), ..row }
}

fn selection(player: &Player) -> Option<Row> {
    let (world, log) = (&player.timeline().run().world, player.timeline().log());
    let id = match player.view().selected? {
        Target::Node(id) => return Some(Row::new("node", world.name(id), "")),
        Target::Link(..) => return None,
        Target::Flight(id) => id,
    };
    let logged = log.get(id).and_then(|sent| sent.what.as_send().map(|(to, message, _)| (sent.node, to, message)));
    let (from, to, message) = logged.or(world.flight(id).map(|flight| (flight.from, flight.to, &flight.message)))?;
    let label =
        format!("{} → {}, {}", world.name(from), world.name(to), translated(&message_state(log, world, id, to).0));
    let body = message.fields().into_iter().find(|(name, _)| *name == "body");
    let text = body.map_or_else(|| message.summary(), |(_, body)| body);
    Some(Row::new("message", &label, &world.expand_names(&text)).located(message.sent_at()))
}

fn failure_row(Failure { violation, headline, .. }: &Failure) -> Row {
    let row = Row::new(violation.kind.name(), headline.as_deref().unwrap_or_default(), &violation.told);
    Row { time: format_time(violation.at), ..row }
}

fn evidence_row(Evidence { sent, is_lost, .. }: &Evidence, world: &World) -> Option<Row> {
    let (to, message, _) = sent.what.as_send()?;
    let route = format!("{} → {}", world.name(sent.node), world.name(to));
    let row = Row::new(if *is_lost { "lost" } else { "message" }, &route, &world.expand_names(&message.label()));
    Some(Row { time: format_time(sent.at), ..row.located(message.sent_at()) })
}

fn check_row(check: &CheckState) -> Row {
    let (kind, text) = match check {
        CheckState::Idle => ("idle", ""),
        CheckState::Running(check) => check.shrinking().map_or(("running", ""), |found| ("shrinking", &*found.told)),
        CheckState::Passed { solves_builtin } => (if *solves_builtin { "solved" } else { "passed" }, ""),
        CheckState::Inconclusive(reason) => ("inconclusive", &**reason),
    };
    Row::new(kind, "", text)
}
