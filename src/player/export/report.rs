//! The report of a run.

use crate::link::{self, ViewState};
use crate::model::{Record, RecordKind, Verdict};
use crate::player::queries::properties::{self, PropertyResult};
use crate::sim::{CompactSort, NodeId, Time, format_time};
use crate::timeline::{Moment, Timeline};
use crate::trace::export::{ExportInput, mermaid};

use super::blocks::{Block, Link, Report};
use super::links;
use super::table::{Table, TableRow};

/// The number of messages in the sequence diagram of a violation.
const MAX_DIAGRAM_MESSAGES: usize = 40;
/// A violation that has dropped out of the log is replayed for its diagram, up to this many times per report.
const MAX_REPLAYS: u32 = 3;
/// Runs longer than this are not replayed.
const MAX_REPLAY_STEPS: u64 = 1_000_000;

/// Lists the user's actions, the properties, and each violation with its evidence, a diagram and a link.
pub fn report(timeline: &Timeline, display: &ViewState, base_url: &str) -> Report {
    let (document, run) = (timeline.document(), timeline.run());
    let address =
        |(moment, display): (Moment, ViewState)| link::address(base_url, &link::write(&moment, &display).fragment);
    let url = address(links::to_cursor(timeline, display.clone()));
    let scope = format!(
        "Scenario {}, seed {}, up to {} s. The simulation is deterministic: it gives the same results on every machine.",
        document.name,
        timeline.seed(),
        format_time(timeline.now())
    );
    let mut blocks = vec![Block::Paragraph(document.summary.clone()), Block::Paragraph(scope)];
    blocks.push(link_block("Open the run at this time", url.clone()));
    blocks.extend(run.world.halted().map(|halt| Block::Paragraph(format!("The run halted: {halt}."))));
    blocks.extend(list_section("Actions", performed_actions(timeline)));
    blocks.extend(list_section("Skipped actions", run.skipped().iter().map(ToString::to_string).collect()));
    let results = properties::results(timeline);
    blocks.extend([Block::Heading("Properties".to_owned()), verdicts(timeline, &results)]);

    let mut replays_left = MAX_REPLAYS;
    let mut violations: Vec<_> = results.iter().flat_map(|property| &property.broken).collect();
    violations.compact_sort_by_key(|violation| (run.violations()[violation.which].at, violation.which));
    for violation in violations {
        blocks.push(Block::Heading(format!("Violation at {} s", violation.at)));
        blocks.push(Block::Paragraph(violation.told.clone()));
        if let Some(url) = links::to_violation(timeline, violation.which, display.clone()).map(address) {
            blocks.push(link_block("Replay the violation", url));
        }
        if !violation.evidence.is_empty() {
            let evidence = violation.evidence.iter().map(|(at, event)| format!("{at} s: {event}")).collect();
            blocks.extend([Block::Paragraph("Evidence:".to_owned()), Block::List(evidence)]);
        }
        if let Some(source) = diagram(timeline, violation.which, display, &mut replays_left) {
            blocks.extend([Block::Paragraph("Events before the violation:".to_owned()), Block::Diagram(source)]);
        }
    }
    Report { title: document.title.clone(), blocks, url }
}

fn link_block(label: &str, url: String) -> Block {
    Block::Link(Link { label: label.to_owned(), url, shows_url: false })
}

fn list_section(heading: &str, items: Vec<String>) -> Vec<Block> {
    if items.is_empty() { Vec::new() } else { vec![Block::Heading(heading.to_owned()), Block::List(items)] }
}

fn performed_actions(timeline: &Timeline) -> Vec<String> {
    let mut skipped: Vec<_> = timeline.run().skipped().iter().collect();
    let mut performed = Vec::new();
    for (index, action) in timeline.actions().iter().enumerate().take(timeline.applied_count()) {
        if let Some(position) = skipped.iter().position(|other| other.at == action.at && other.action == action.act) {
            skipped.remove(position);
        } else {
            let description = timeline.branch().describe_standard(index, timeline);
            performed.push(format!("{} s: {description}", format_time(action.at)));
        }
    }
    performed
}

/// Returns a table in which every verdict but a plain "holds" is marked.
fn verdicts(timeline: &Timeline, results: &[PropertyResult]) -> Block {
    if results.is_empty() {
        return Block::Paragraph("Not checked: this scenario has no properties.".to_owned());
    }
    let run = timeline.run();
    let mut table = Table::of_text(&["Property", "Description", "Verdict"], Vec::new());
    for (property, name) in results.iter().zip(run.document().check_names()) {
        let note = run.verdict_note(name, &property.verdict);
        let holds = property.verdict == Verdict::Holds && note.is_none();
        let verdict = match (&property.verdict, property.broken.len() + property.more) {
            _ if holds => "holds so far".to_owned(),
            (Verdict::Violated, count @ 2..) => format!("violated {count} times"),
            (verdict, _) => run.verdict_label(name, verdict).to_string(),
        };
        let description = format!("{} {}", property.promise, note.unwrap_or_default());
        let cells = vec![property.brief.clone(), description, verdict];
        table.rows.push(TableRow { cells, is_better: (!holds).then_some(false) });
    }
    Block::Table(table)
}

/// Returns the sequence diagram of a violation, from the log or else from a replay.
fn diagram(timeline: &Timeline, index: usize, display: &ViewState, replays_left: &mut u32) -> Option<String> {
    let from_log = diagram_from_log(timeline, index);
    if from_log.is_some() || *replays_left == 0 || timeline.run().steps() > MAX_REPLAY_STEPS {
        return from_log;
    }
    let (moment, _) = links::to_violation(timeline, index, display.clone())?;
    *replays_left -= 1;
    diagram_from_log(&Timeline::at_moment(moment.document.clone(), &moment).ok()?, index)
}

/// Draws the last messages before a violation that involve its nodes, if the log has any.
fn diagram_from_log(timeline: &Timeline, index: usize) -> Option<String> {
    let violation = timeline.run().violations().get(index)?;
    let log = timeline.log();
    let evidence = violation.evidence.iter().chain([&violation.record]).filter_map(|id| log.get(*id));
    let mut nodes: Vec<NodeId> = evidence.clone().flat_map(participants).chain([violation.node]).collect();
    nodes.compact_sort();
    nodes.dedup();
    let is_relevant =
        |record: &&Record| record.at <= violation.at && participants(record).any(|node| nodes.contains(&node));
    let is_message = |record: &&Record| matches!(record.what, RecordKind::Arrived { .. } | RecordKind::Lost { .. });
    let mut records: Vec<Record> =
        log.iter().rev().filter(is_relevant).filter(is_message).take(MAX_DIAGRAM_MESSAGES).cloned().collect();
    records.extend(evidence.filter(|record| !is_message(record)).cloned());
    records.compact_sort_by_key(|record| record.id);
    records.dedup_by_key(|record| record.id);
    if !records.iter().any(|record| is_message(&record)) {
        return None;
    }
    let run = timeline.run();
    Some(mermaid(&ExportInput::new(&records, &run.world, &run.metrics, "", Time::ZERO)))
}

/// Returns a record's node and, for a message, the other end.
fn participants(record: &Record) -> impl Iterator<Item = NodeId> + use<> {
    let peer = match &record.what {
        RecordKind::Arrived { from, .. } => Some(*from),
        RecordKind::Lost { to, .. } => Some(*to),
        kind => kind.as_send().map(|(to, ..)| to),
    };
    std::iter::once(record.node).chain(peer)
}
