//! Validates the content of a link: its document, its size limits, its selection, and that all its text is visible.

use crate::scenario::{Document, is_invisible};
use crate::sim::{MAX_DURATION, Time, Value, nearest_hint};
use crate::timeline::{MAX_ACTIONS, MAX_BRANCHES, TimedAction};

use super::{
    GUIDED_VIEW, LESSON_VIEW, LinkError, LinkErrorKind, MAX_BOOKMARKS, MAX_MOVED_NODES, MAX_SETTINGS, MAX_VIEWS,
    MAX_WORD_CHARS, Payload, RANGES, STATE_VIEW, VIEWS, excerpt,
};

const UNDOCKED_VIEWS: [&str; 8] = [
    super::PLAYGROUND_VIEW,
    STATE_VIEW,
    LESSON_VIEW,
    GUIDED_VIEW,
    super::FOLLOW_VIEW,
    super::PLAY_VIEW,
    super::TOOLS_VIEW,
    super::COMPARE_VIEW,
];

pub(super) fn check_document(document: &Document, name: &str) -> Result<(), LinkError> {
    let problems = document.problems();
    if let Some(first) = problems.first() {
        let more = match problems.len() {
            1 => String::new(),
            n => tr!(" ({} more)", n - 1),
        };
        return Err(LinkError::new(
            LinkErrorKind::Document,
            tr!("The scenario in this link has a problem: {first}{more}."),
        ));
    }
    if document.name != name {
        let name = excerpt(name);
        let message = tr!("This link names the scenario \"{name}\" but contains the scenario \"{}\".", document.name);
        return Err(LinkError::new(LinkErrorKind::Document, message));
    }
    Ok(())
}

pub(super) fn check_limits(payload: &Payload) -> Result<(), LinkError> {
    let limit_error = |message: String| Err(LinkError::new(LinkErrorKind::Limit, message));
    let branch_actions: usize = payload.courses.iter().map(|branch| branch.acts.len()).sum();
    let counts = [
        ("actions", payload.acts.len() + branch_actions, MAX_ACTIONS),
        ("bookmarks", payload.bookmarks.len(), MAX_BOOKMARKS),
        ("other branches", payload.courses.len(), MAX_BRANCHES),
        ("settings", payload.with.len(), MAX_SETTINGS),
        ("moved nodes", payload.moved.len(), MAX_MOVED_NODES),
    ];
    for (label, count, max) in counts {
        if count > max {
            return limit_error(tr!("This link has {count} {label}; {max} is the limit."));
        }
    }
    let last = check_actions(Time::ZERO, &payload.acts)?;
    for branch in &payload.courses {
        let Some(shared) = payload.acts.get(..branch.shared as usize) else {
            return limit_error(tr!(
                "A branch in this link shares {} actions with the current branch, which has only {}.",
                branch.shared,
                payload.acts.len()
            ));
        };
        check_actions(shared.last().map_or(Time::ZERO, |timed| timed.at), &branch.acts)?;
    }
    let cursor_time = payload.cursor.map_or(Time::ZERO, |cursor| cursor.at);
    let reached = payload.courses.iter().map(|branch| branch.reached);
    if reached.chain(payload.bookmarks.iter().copied()).chain([last, cursor_time]).any(|at| at.0 > MAX_DURATION.0) {
        return limit_error("This link points more than 744 hours into the run, which is the limit.".to_owned());
    }
    if payload.from.is_some_and(|from| from >= cursor_time) {
        return limit_error(
            "The playback start in this link (from) must be earlier than its position (at).".to_owned(),
        );
    }
    for (name, value) in &payload.with {
        check_text(name)?;
        if let Value::Text(text) = value {
            check_text(text)?;
        }
    }
    let linked = payload.between.iter().flat_map(|(from, to)| [from, to]);
    let camera_node = payload.camera.iter().map(|camera| &camera.near);
    payload
        .moved
        .keys()
        .chain(&payload.selection)
        .chain(camera_node)
        .chain(linked)
        .try_for_each(|text| check_text(text))?;
    check_views(payload)?;
    payload.charts.iter().try_for_each(|text| check_text(text))?;
    if let Some(range) = payload.range.as_deref().filter(|range| !RANGES.contains(range)) {
        let message =
            tr!("This link has an unknown chart range \"{}\". Available: {}.", excerpt(range), RANGES.join(", "));
        return Err(LinkError::new(LinkErrorKind::Word, message));
    }
    if payload.speed.is_some_and(|speed| !(0.001..=100.0).contains(&speed)) {
        return limit_error("The speed in this link must be from 0.001 to 100.".to_owned());
    }
    if payload.camera.as_ref().is_some_and(|camera| !(0.001..=1_000.0).contains(&camera.zoom)) {
        return limit_error("The camera zoom in this link must be from 0.001 to 1000.".to_owned());
    }
    Ok(())
}

/// Checks that the actions are in time order, with none earlier than `earliest`. Returns the time of the last one.
fn check_actions(mut earliest: Time, actions: &[TimedAction]) -> Result<Time, LinkError> {
    for TimedAction { at, act: action } in actions {
        if *at < earliest {
            let message = tr!(
                "The actions in this link must be in time order: \"{}\" is earlier than the previous action.",
                excerpt(&action.describe())
            );
            return Err(LinkError::new(LinkErrorKind::Limit, message));
        }
        earliest = *at;
        action.user_strings().into_iter().try_for_each(check_text)?;
    }
    Ok(earliest)
}

fn check_views(payload: &Payload) -> Result<(), LinkError> {
    if [payload.selection.is_some(), payload.between.is_some(), payload.message.is_some()]
        .iter()
        .filter(|is_set| **is_set)
        .count()
        > 1
    {
        return Err(LinkError::new(
            LinkErrorKind::Word,
            "This link has more than one selection. Select only one node, link or message.",
        ));
    }
    let docked = payload.views.iter().filter(|view| !UNDOCKED_VIEWS.contains(&view.as_str())).count();
    if docked > MAX_VIEWS {
        let message = tr!("This link opens {docked} views beside the canvas; {MAX_VIEWS} is the limit.");
        return Err(LinkError::new(LinkErrorKind::Limit, message));
    }
    if let Some((_, view)) =
        payload.views.iter().enumerate().find(|(index, view)| payload.views[..*index].contains(view))
    {
        let message = tr!("This link opens the view \"{}\" twice. Remove the duplicate.", excerpt(view));
        return Err(LinkError::new(LinkErrorKind::Word, message));
    }
    let known = [&UNDOCKED_VIEWS[..], &VIEWS[..]].concat();
    match payload.views.iter().find(|view| !known.contains(&view.as_str())) {
        Some(view) => {
            let hint = nearest_hint(view, known.iter().copied());
            let end = if hint.is_empty() { "." } else { &hint };
            let message =
                tr!("This link opens an unknown view \"{}\"{end} Available: {}.", excerpt(view), known.join(", "));
            Err(LinkError::new(LinkErrorKind::Word, message))
        }
        None => Ok(()),
    }
}

/// Rejects text that is too long or has control or bidirectional formatting characters. Names and values from a link
/// are untrusted and are shown on the recipient's page.
fn check_text(text: &str) -> Result<(), LinkError> {
    if text.chars().count() > MAX_WORD_CHARS {
        let message =
            tr!("A name or value in this link is longer than {MAX_WORD_CHARS} characters, which is the limit.");
        return Err(LinkError::new(LinkErrorKind::Limit, message));
    }
    match text.chars().find(|c| is_invisible(*c)) {
        Some(c) => {
            let message = tr!("A name or value in this link contains an invisible character (U+{:04X}).", c as u32);
            Err(LinkError::new(LinkErrorKind::Word, message))
        }
        None => Ok(()),
    }
}
