//! Checks that the playback explains a step: its labels can be read, and it has a subject and a story.

use crate::scenario::LessonStep;
use crate::scenario::lesson::{comparison, conjuncts};
use crate::scene::reading_seconds;
use crate::story::Story;

use super::Findings;
use super::film::Film;

/// `film` has been played to its result.
pub fn check(film: &Film, step: &LessonStep, findings: &mut Findings) {
    check_labels(film, findings);
    check_subject(film, step, findings);
    if let Some(played) = film.player.result_story() {
        check_sentences(played, step, findings);
    }
}

/// Checks that the reader gets the author's words, and no generated ones.
fn check_sentences(played: &Story, step: &LessonStep, findings: &mut Findings) {
    let story = step.story.clone().unwrap_or_default();
    for part in step.challenge.iter().flat_map(|challenge| conjuncts(&challenge.goal)) {
        if comparison(part).is_none_or(|(name, ..)| !story.labels.contains_key(name)) {
            findings
                .layout
                .push(format!("the goal \"{part}\" needs a value on its left that has a label in story.labels"));
        }
    }
    // The actions of a live challenge are the reader's own.
    let is_live = step.live_challenge().is_some();
    for event in played.evidence().filter(|event| !(event.is_authored || event.is_action && is_live)) {
        findings.layout.push(format!("\"{}\" is generated; write 3 or 4 sentences in the story", event.text));
    }
    for arrow in &story.arrows {
        let start = arrow.text.split('{').max_by_key(|part| part.len()).unwrap_or_default();
        let words = start.rsplit('}').next().unwrap_or_default();
        if step.challenge.is_none() && !played.evidence().any(|event| event.text.contains(words)) {
            findings.problems.push(format!("the arrow \"{}\" is not among the numbered events", arrow.text));
        }
    }
}

fn check_labels(film: &Film, findings: &mut Findings) {
    for sighting in film.sightings.iter().filter(|sighting| !sighting.is_readable()) {
        findings.problems.push(match sighting.has_jumped {
            true => format!("the label \"{}\" jumps", sighting.text),
            false => format!(
                "\"{}\" is shown for {:.2} s, and takes {:.2} s to read",
                sighting.text,
                sighting.seconds,
                reading_seconds(&sighting.text)
            ),
        });
    }
    let labels: Vec<_> = film.sightings.iter().filter(|sighting| !sighting.is_caption()).collect();
    let shortest = labels.iter().map(|sighting| sighting.seconds).reduce(f64::min);
    findings
        .notes
        .extend(shortest.map(|seconds| format!("labels: {}, the briefest shown for {seconds:.2} s", labels.len())));
}

fn check_subject(film: &Film, step: &LessonStep, findings: &mut Findings) {
    let Some(played) = film.player.result_story() else { return };
    let story = step.story.clone().unwrap_or_default();
    let events: Vec<String> =
        played.evidence().map(|caption| format!("{} {}", caption.number.unwrap_or_default(), caption.text)).collect();
    findings.notes.extend((!events.is_empty()).then(|| format!("evidence: {}", events.join("; "))));
    let has_cards = !film.canvas.cards.is_empty();
    let has_panel =
        !film.player.state_view().is_empty() || film.player.screen().is_some_and(|screen| screen.view.is_some());
    let mut report = |is_wrong: bool, problem: &str| findings.problems.extend(is_wrong.then(|| problem.to_owned()));
    report(
        story.cards.is_some() && !has_cards && film.player.has_card_contents(),
        "the canvas has no room for story.cards; hide or collapse a group",
    );
    report(
        !has_cards && !has_panel && played.hops.is_empty(),
        "the subject is not in the picture: the step has no cards, panel or chart, and follows no message",
    );
    report(
        events.is_empty() && !has_panel,
        "the result has no evidence: no event is marked, and there is no panel or chart",
    );
    let follows_some = story.follow.iter().any(|rule| rule.count != Some(0));
    report(follows_some && played.hops.is_empty(), "story.follow matches no message between the nodes on the canvas");
    report(story.hold.is_some() && !played.is_hold_found, "the moment of story.hold does not come before the result");
}
