//! The state of the run: property results, and text for screen readers.

use crate::check::Judged;
use crate::player::Player;
use crate::player::parts::RECENT;
use crate::player::queries::properties::{self, Promised};
use crate::scenario::Document;
use crate::scene::Target;
use crate::sim::{Status, clock};
use crate::trace::sentence;

use super::inspector::{flight_state, link_state, link_title};

/// Returns the result of each of the scenario's properties, in document order.
pub fn promises(player: &Player) -> Vec<Promised> {
    properties::results(player.timeline())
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
    let recent = now.since(mark.at) <= RECENT;
    let record = timeline.log().get(mark.record).filter(|_| recent)?;
    Some(sentence(record, &timeline.run().world))
}

/// What one who hears the page is told besides the names of components and what happens: the role of the one that is
/// selected, or which link or message is; and where time stands, with what happened there last.
pub fn heard(player: &Player) -> Vec<String> {
    let (world, log) = (&player.timeline().run().world, player.timeline().log());
    let mut lines = Vec::new();
    if !player.playing() {
        lines.push(format!("{} s", clock(world.now())));
        let last = log.iter().next_back().map(|last| sentence(last, world));
        // What is news is told as such.
        lines.extend(last.filter(|last| news(player).as_ref() != Some(last)));
    }
    match player.view().selected {
        Some(Target::Node(id)) => {
            let role = world.node(id).map(|node| node.look().role.to_string());
            lines.extend(role.filter(|role| !role.is_empty()));
        }
        Some(Target::Link(a, b)) => lines.extend([link_title(world, a, b), link_state(world, a, b).0]),
        Some(Target::Flight(record)) => {
            if let Some(sent) = log.get(record) {
                let to = sent.what.leaving().map_or(sent.node, |(to, ..)| to);
                lines.extend([sentence(sent, world), flight_state(log, world, record, to).0]);
            }
        }
        None => {}
    }
    lines
}
