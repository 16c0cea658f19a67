//! Checks that the picture explains a step: its labels can be read, and its result's numbers and subject are drawn.

use crate::player::ResultModel;
use crate::scenario::LessonStep;
use crate::scene::{DisplayList, reading_seconds};

use super::Findings;
use super::film::Film;

fn texts(list: &DisplayList) -> impl Iterator<Item = &str> {
    [&list.ground, &list.live, &list.over].into_iter().flat_map(|layer| &layer.texts).map(|text| &*text.text)
}

/// `film` has been played to its result.
pub fn check(film: &mut Film, step: &LessonStep, result: &ResultModel, findings: &mut Findings) {
    check_labels(film, findings);
    let picture = film.picture();
    let target = result.values().find(|(name, _)| *name == crate::scenario::lesson::TARGET_VALUE).map(|(_, text)| text);
    let quoted = result.paragraphs.iter().flat_map(|text| result.fill(text)).filter(|(_, is_value)| *is_value);
    for (value, _) in quoted.filter(|(value, _)| Some(value) != target.as_ref()) {
        if texts(&picture).all(|text| text != value) {
            findings.problems.push(format!("the result says {value}, which is not in the picture"));
        }
    }
    check_subject(film, step, findings);
    let story = step.story.clone().unwrap_or_default();
    let placeholders = step.result.iter().flat_map(|result| crate::scenario::lesson::split_placeholders(&result.text));
    for name in placeholders.filter_map(|(_, placeholder)| Some(placeholder?.name)) {
        let is_obscure = step
            .values
            .get(name)
            .is_some_and(|value| value.formula.is_some() || value.time.is_some() || value.node.is_some());
        if is_obscure && !story.labels.contains_key(name) {
            findings.advice.push(format!("the picture calls a value \"{name}\"; give it a label in story.labels"));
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
