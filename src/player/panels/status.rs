//! The state of the run: property results, and text for screen readers.

use crate::model::names::Vocabulary;
use crate::model::{OverallVerdict, Verdict};
use crate::player::Player;
use crate::player::parts::MAX_ANNOUNCEMENT_AGE;
use crate::player::queries::properties::{self, PropertyResult};
use crate::scenario::Document;
use crate::scene::Target;
use crate::sim::{Status, format_time};
use crate::trace::describe_record;

use super::inspector::{link_state, link_title, message_state};

/// Returns the result of each of the scenario's properties, in document order.
pub fn property_results(player: &Player) -> Vec<PropertyResult> {
    properties::results(player.timeline())
}

/// Returns the verdict of the document's checks with a short label, or `None` if it has no checks. It is
/// [`OverallVerdict::Holds`] only if every check has examined something.
pub fn verdict(document: &Document, player: &Player) -> Option<(OverallVerdict, String)> {
    let first = document.checks.first()?;
    let run = player.timeline().run();
    let verdicts: Vec<Verdict> = run.verdicts().map(|(_, verdict)| verdict).collect();
    let count = |matches: fn(&Verdict) -> bool| verdicts.iter().filter(|verdict| matches(verdict)).count();
    let (total, holding) = (verdicts.len(), count(|verdict| *verdict == Verdict::Holds));
    let inconclusive = count(|verdict| matches!(verdict, Verdict::Inconclusive(_)));
    let only_pending = holding + count(Verdict::is_pending) == total;
    Some(match run.violated_check_count() {
        0 if holding == total && total == 1 => (OverallVerdict::Holds, first.brief().to_owned()),
        0 if holding == total => (OverallVerdict::Holds, tr!("{total} properties hold")),
        0 if inconclusive > 0 => (OverallVerdict::Unknown, "inconclusive".to_owned()),
        0 if holding == 0 => {
            (OverallVerdict::Unknown, if only_pending { "not checked yet" } else { "not checked" }.to_owned())
        }
        0 if only_pending => (OverallVerdict::Unknown, tr!("{holding} of {total} hold so far")),
        0 => (OverallVerdict::Unknown, tr!("{} of {total} not checked", total - holding)),
        1 => (OverallVerdict::Broken, "1 property violated".to_owned()),
        violated => (OverallVerdict::Broken, tr!("{violated} properties violated")),
    })
}

/// Summarizes the state of the run in one line, for screen readers.
pub fn state_summary(player: &Player) -> String {
    let timeline = player.timeline();
    let world = &timeline.run().world;
    let mut parts = vec![tr!("{} seconds", format_time(timeline.now()))];
    let count = |status: Status| world.nodes().filter(|(_, node)| node.status == status).count();
    parts.push(tr!("{} nodes up", count(Status::Up)));
    for (status, label) in [(Status::Crashed, "crashed"), (Status::Paused, "paused"), (Status::Starting, "starting")] {
        let names: Vec<&str> =
            world.nodes().filter(|(_, node)| node.status == status).map(|(_, node)| &*node.name).collect();
        if !names.is_empty() {
            parts.push(tr!("{label}: {}", names.join(", ")));
        }
    }
    parts.push(tr!("{} messages in flight", world.in_flight()));
    if let Some(violation) = timeline.run().violations().last() {
        parts.push(violation.told.to_string());
    }
    parts.join(". ")
}

/// Describes the latest timeline mark if it is recent, for screen readers.
pub fn recent_event_announcement(player: &Player) -> Option<String> {
    let timeline = player.timeline();
    let (now, marks) = (timeline.now(), timeline.marks().marks());
    let mark = marks[..marks.partition_point(|mark| mark.at <= now)].last()?;
    let is_recent = now.since(mark.at) <= MAX_ANNOUNCEMENT_AGE;
    let record = timeline.log().get(mark.record).filter(|_| is_recent)?;
    Some(describe_record(record, &timeline.run().world))
}

/// Returns further lines for screen readers: the time and last event while paused, and the state of the selected item.
pub fn state_announcements(player: &Player) -> Vec<String> {
    let (world, log) = (&player.timeline().run().world, player.timeline().log());
    let mut lines = Vec::new();
    if !player.playing() {
        lines.push(format!("{} s", format_time(world.now())));
        let last = log.iter().next_back().map(|last| describe_record(last, world));
        // Skip an event that `recent_event_announcement` already announces.
        lines.extend(last.filter(|last| recent_event_announcement(player).as_ref() != Some(last)));
    }
    match player.view().selected {
        Some(Target::Node(id)) => {
            let role = world.node(id).map(|node| Vocabulary::Role.standard(&node.appearance().role).into_owned());
            lines.extend(role.filter(|role| !role.is_empty()));
        }
        Some(Target::Link(a, b)) => lines.extend([link_title(world, a, b), link_state(world, a, b).0]),
        Some(Target::Flight(record)) => {
            if let Some(sent) = log.get(record) {
                let to = sent.what.as_send().map_or(sent.node, |(to, ..)| to);
                lines.extend([describe_record(sent, world), message_state(log, world, record, to).0]);
            }
        }
        None => {}
    }
    lines
}
