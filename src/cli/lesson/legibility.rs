//! Checks the held picture of a step on a laptop and on a phone: its text can be read, its subject is there, and every
//! numbered event is about something that it shows.

use std::rc::Rc;

use crate::player::Player;
use crate::scenario::Document;
use crate::scene::{DisplayList, MIN_TEXT_SIZE, Text};
use crate::story::{Caption, Story};

use super::Findings;
use super::attempts::{Attempt, SCREENS};
use super::film::Film;

/// Texts that overlap by less than this only touch, in pixels.
const TOLERANCE: f32 = 1.5;
/// A card shows its subject with this many of its lines.
const MIN_CARD_LINES: usize = 2;
/// The longest that a story may go on between its last event and the held moment, in seconds of playback.
const MAX_HOLD_DELAY: f64 = 1.5;

pub fn check(document: &Rc<Document>, index: usize, findings: &mut Findings) {
    let step = &document.guided_steps()[index];
    for attempt in Attempt::of(step) {
        for screen in SCREENS {
            let size = screen.size_for(step);
            let Some(mut film) = attempt.play(document, index, size) else { continue };
            let mut problems = check_texts(&film.picture(), size);
            problems.extend(check_cards(&film));
            if let Some(story) = film.player.result_story() {
                problems.extend(check_events(&film, story));
            }
            for problem in problems {
                let problem = format!("{} {}, {problem}", attempt.description(), screen.description);
                if !findings.layout.contains(&problem) {
                    findings.layout.push(problem);
                }
            }
        }
    }
}

fn texts(list: &DisplayList) -> Vec<&Text> {
    [&list.ground, &list.live, &list.over].into_iter().flat_map(|layer| &layer.texts).collect()
}

fn check_texts(picture: &DisplayList, (width, height): (f32, f32)) -> Vec<String> {
    let texts = texts(picture);
    let mut problems = Vec::new();
    for (index, text) in texts.iter().enumerate() {
        let words = &text.text;
        let (min, max) = text.extent();
        if text.size < MIN_TEXT_SIZE {
            problems.push(format!("\"{words}\" is smaller than {MIN_TEXT_SIZE} px"));
        }
        // An ellipsis by itself stands for the older part of a list.
        let is_shortened = words.contains('…') && words != "…";
        let is_outside = min.x.min(min.y) < -TOLERANCE || (max.x - width).max(max.y - height) > TOLERANCE;
        if is_shortened || is_outside {
            problems.push(format!("\"{words}\" is clipped"));
        }
        for other in &texts[..index] {
            let (other_min, other_max) = other.extent();
            let shared_width = max.x.min(other_max.x) - min.x.max(other_min.x);
            let shared_height = max.y.min(other_max.y) - min.y.max(other_min.y);
            if shared_width.min(shared_height) > TOLERANCE {
                problems.push(format!("\"{words}\" overlaps \"{}\"", other.text));
            }
        }
    }
    problems
}

fn check_cards(film: &Film) -> Vec<String> {
    if film.player.has_card_contents() && film.canvas.cards.is_empty() {
        return vec!["there is no room for story.cards; hide or collapse a group".to_owned()];
    }
    let mut problems = Vec::new();
    for card in &film.canvas.cards {
        let (shown, total) = card.lines;
        if shown < total.min(MIN_CARD_LINES) {
            problems.push(format!("the card of {} has room for {shown} of its {total} lines", card.title));
        }
    }
    problems
}

fn check_events(film: &Film, story: &Story) -> Vec<String> {
    let mut problems = Vec::new();
    let hold = story.hold.unwrap_or(story.to);
    for event in story.evidence() {
        let number = event.number.unwrap_or_default();
        if !film.canvas.pins.contains(&number) {
            problems.push(format!("event {number} has no place in the picture"));
        }
        if event.is_outdated(hold)
            && event.places.iter().any(|(_, label)| !label.is_empty() && event.text.contains(label))
        {
            problems.push(format!("event {number} quotes a message whose value has changed since"));
        }
        for name in missing_names(event, &film.player, &film.canvas) {
            problems.push(format!("event {number} names {name}, but the picture does not"));
        }
    }
    if let Some(last) = story.evidence().map(|event| event.until).max()
        && story.pace.seconds_between(last, hold) > MAX_HOLD_DELAY
    {
        problems.push("the picture is held long after the last event".to_owned());
    }
    problems
}

/// Returns the nodes that an event names, but that have no label on the canvas.
fn missing_names(event: &Caption, player: &Player, canvas: &DisplayList) -> Vec<String> {
    let world = &player.shown_timeline().run().world;
    let texts = texts(canvas);
    let mut missing = Vec::new();
    for word in event.text.split(|c: char| !c.is_alphanumeric() && c != '-') {
        let is_node = world.nodes().any(|(_, node)| *node.name == *word);
        if is_node && texts.iter().all(|text| text.text != word) {
            missing.push(word.to_owned());
        }
    }
    missing
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scene::{Anchor, ColorRole, Point};

    #[test]
    fn text_that_is_small_clipped_or_overlapping_is_reported() {
        let text = |words: &str, x: f32, y: f32, size: f32| Text {
            at: Point::new(x, y),
            text: words.to_owned(),
            size,
            weight: 400,
            ink: ColorRole::Text,
            alpha: 255,
            anchor: Anchor::Start,
            halo: false,
        };
        for (second, expected) in [
            (text("below", 10.0, 32.0, 12.0), None),
            (text("…", 10.0, 60.0, 12.0), None),
            (text("small", 10.0, 60.0, 11.5), Some("\"small\" is smaller than 12 px")),
            (text("sho…", 10.0, 60.0, 12.0), Some("\"sho…\" is clipped")),
            (text("outside", 80.0, 60.0, 12.0), Some("\"outside\" is clipped")),
            (text("on top", 20.0, 24.0, 12.0), Some("\"on top\" overlaps \"first\"")),
        ] {
            let mut list = DisplayList::default();
            list.ground.texts.push(text("first", 10.0, 20.0, 12.0));
            list.over.texts.push(second);
            assert_eq!(check_texts(&list, (100.0, 100.0)), Vec::from_iter(expected));
        }
    }
}
