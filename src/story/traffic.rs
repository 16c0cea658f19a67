//! Names the most frequent messages that a story does not follow, which the canvas draws as flows without labels.

use crate::model::state::{Hue, message_hue, message_label};
use crate::model::{Family, World};
use crate::scene::is_reply;
use crate::sim::{CompactSort, Payload};

use super::recording::{Hop, Recording};
use super::{Brief, Story};

/// The most names in the key, and the fewest messages that earn one.
const MAX_NAMES: usize = 4;
const MIN_MESSAGES: usize = 8;
/// The number of messages of a kind whose labels are compared.
const SAMPLES: usize = 6;

/// A kind of message, and how it is drawn.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Traffic {
    pub name: String,
    /// The color that its system gives it. Otherwise it has its family's.
    pub hue: Option<Hue>,
    pub family: Family,
    pub is_reply: bool,
}

pub(super) fn key(story: &Story, recording: &Recording, world: &World, brief: &Brief) -> Vec<Traffic> {
    let is_background = |hop: &&Hop| {
        (story.from..story.to).contains(&hop.sent)
            && !hop.is_irrelevant
            && brief.shows_link(hop.from, hop.to, world)
            && story.hops.iter().all(|followed| followed.record != hop.record)
    };
    let mut kinds: Vec<(Option<Hue>, Vec<&Hop>)> = Vec::new();
    for hop in recording.hops.iter().filter(is_background) {
        let hue = message_hue(world, [hop.from, hop.to], &hop.message);
        match kinds.iter_mut().find(|(other, hops)| *other == hue && hops[0].message.name() == hop.message.name()) {
            Some((_, hops)) => hops.push(hop),
            None => kinds.push((hue, vec![hop])),
        }
    }
    kinds.retain(|(_, hops)| hops.len() >= MIN_MESSAGES);
    kinds.compact_sort_by_key(|(_, hops)| u64::MAX - hops.len() as u64);
    let (mut key, mut names): (Vec<Traffic>, Vec<String>) = Default::default();
    for (hue, hops) in kinds {
        // A key without its most frequent entries would mislead.
        let Some(name) = name(&hops, world) else { break };
        let (message, name) = (&hops[0].message, tr!("{name}"));
        if names.len() == MAX_NAMES || names.contains(&name) {
            continue;
        }
        names.push(name.clone());
        let look = (hue, message.family(), is_reply(message));
        // Messages that look alike share an entry.
        match key.iter_mut().find(|other| (other.hue, other.family, other.is_reply) == look) {
            Some(alike) => alike.name = format!("{} / {name}", alike.name),
            None => key.push(Traffic { name, hue, family: look.1, is_reply: look.2 }),
        }
    }
    key
}

/// Returns the words with which the labels of these messages start, if they share any.
fn name(hops: &[&Hop], world: &World) -> Option<String> {
    let label = |hop: &&Hop| match hop.label.is_empty() {
        true => message_label(world, [hop.from, hop.to], &hop.message),
        false => hop.label.clone(),
    };
    let labels: Vec<String> = hops.iter().step_by(hops.len().div_ceil(SAMPLES)).map(label).collect();
    let words = |label: &'_ String| label.split(' ').map(str::to_owned).collect::<Vec<_>>();
    let first = words(&labels[0]);
    let shared = labels.iter().map(|label| first.iter().zip(words(label)).take_while(|(a, b)| **a == *b).count()).min();
    let start = first[..shared.unwrap_or(0)].join(" ");
    // A part of a label must be a word, not a node or a variable such as `x =`.
    let start = start.trim_end_matches([':', ',', '=', ' ']);
    (start == labels[0] || start.chars().count() >= 3 && world.find(start).is_none()).then(|| world.expand_names(start))
}
