//! The Markdown report of a run.

use std::fmt::Write;

use crate::link::{self, ViewState};
use crate::model::{Record, RecordKind, Verdict};
use crate::player::queries::properties;
use crate::sim::{CompactSort, NodeId, Time, format_time};
use crate::timeline::Timeline;
use crate::trace::export::{ExportInput, mermaid};

use super::links;
use super::markdown::{MarkdownText, escape_link_destination};

/// The number of messages in the sequence diagram of a violation.
const MAX_DIAGRAM_MESSAGES: usize = 40;
/// A violation that has dropped out of the log is replayed for its diagram, up to this many times per report.
const MAX_REPLAYS: u32 = 3;
/// Runs longer than this are not replayed.
const MAX_REPLAY_STEPS: u64 = 1_000_000;

/// Lists the user's actions, the properties, and each violation with its evidence, a diagram and a link.
pub fn report(timeline: &Timeline, display: &ViewState, base_url: &str) -> String {
    let document = timeline.document();
    let url = |fragment: &str| escape_link_destination(&link::address(base_url, &link::for_markdown(fragment)));
    let mut out = format!("# {}\n\n{}\n\n", MarkdownText(&document.title), MarkdownText(&document.summary));
    let (moment, link_display) = links::to_cursor(timeline, display.clone());
    let _ = writeln!(
        out,
        "Scenario `{}`, seed {}, up to {} s. [Open the run at this time]({}). The simulation is deterministic: it \
         gives the same results on every machine.\n",
        document.name,
        timeline.seed(),
        format_time(timeline.now()),
        url(&link::write(&moment, &link_display).fragment)
    );
    let run = timeline.run();
    if let Some(halt) = run.world.halted() {
        let _ = writeln!(out, "**The run halted:** {halt}.\n");
    }
    let mut skipped: Vec<_> = run.skipped().iter().collect();
    let mut performed = String::new();
    for (index, action) in timeline.actions().iter().enumerate().take(timeline.applied_count()) {
        match skipped.iter().position(|skipped| skipped.at == action.at && skipped.action == action.act) {
            Some(position) => drop(skipped.remove(position)),
            None => {
                performed += &format!(
                    "- {} s: {}\n",
                    format_time(action.at),
                    MarkdownText(&timeline.branch().describe_standard(index, timeline.document()))
                )
            }
        }
    }
    if !performed.is_empty() {
        let _ = writeln!(out, "## Actions\n\n{performed}");
    }
    if !run.skipped().is_empty() {
        out.push_str("## Skipped actions\n\n");
        out.extend(run.skipped().iter().map(|skipped| format!("- {}\n", MarkdownText(&skipped.to_string()))));
        out.push('\n');
    }
    out.push_str("## Properties\n\n");
    let results = properties::results(timeline);
    if results.is_empty() {
        out.push_str("**Not checked:** this scenario has no properties.\n");
    }
    for (property, name) in results.iter().zip(run.document().check_names()) {
        let note = run.verdict_note(name, &property.verdict);
        let verdict = match (&property.verdict, property.broken.len() + property.more) {
            (Verdict::Holds, _) if note.is_none() => "holds so far".to_owned(),
            (Verdict::Violated, count @ 2..) => format!("**violated {count} times**"),
            (verdict, _) => format!("**{}**", run.verdict_label(name, verdict)),
        };
        let _ = writeln!(out, "- {}: {verdict}. {}", MarkdownText(&property.brief), MarkdownText(&property.promise));
        out.extend(note.map(|note| format!("  {}\n", MarkdownText(note))));
    }
    let mut replays_left = MAX_REPLAYS;
    let mut violations: Vec<_> = results.iter().flat_map(|property| &property.broken).collect();
    violations.compact_sort_by_key(|violation| (run.violations()[violation.which].at, violation.which));
    for violation in violations {
        let _ = writeln!(out, "\n## Violation at {} s\n\n{}", violation.at, MarkdownText(&violation.told));
        if let Some((moment, display)) = links::to_violation(timeline, violation.which, display.clone()) {
            let _ = writeln!(out, "\n[Replay the violation]({}).", url(&link::write(&moment, &display).fragment));
        }
        if !violation.evidence.is_empty() {
            out.push_str("\nEvidence:\n\n");
            for (at, event) in &violation.evidence {
                let _ = writeln!(out, "- {at} s: {}", MarkdownText(event));
            }
        }
        out.push_str(&diagram(timeline, violation.which, display, &mut replays_left));
    }
    out
}

/// Returns the sequence diagram of a violation, from the log or else from a replay.
fn diagram(timeline: &Timeline, index: usize, display: &ViewState, replays_left: &mut u32) -> String {
    let from_log = diagram_from_log(timeline, index);
    if !from_log.is_empty() || *replays_left == 0 || timeline.run().steps() > MAX_REPLAY_STEPS {
        return from_log;
    }
    let Some((moment, _)) = links::to_violation(timeline, index, display.clone()) else { return from_log };
    *replays_left -= 1;
    Timeline::at_moment(moment.document.clone(), &moment).map_or(from_log, |replay| diagram_from_log(&replay, index))
}

/// Draws the last messages before a violation that involve its nodes. The result is empty if the log has none.
fn diagram_from_log(timeline: &Timeline, index: usize) -> String {
    let Some(violation) = timeline.run().violations().get(index) else { return String::new() };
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
        return String::new();
    }
    let run = timeline.run();
    let excerpt = ExportInput::new(&records, &run.world, &run.metrics, "", Time::ZERO);
    format!("\nEvents before the violation:\n\n```mermaid\n{}```\n", mermaid(&excerpt))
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
