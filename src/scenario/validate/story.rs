//! Validates a lesson step's story.

use crate::model::names::Vocabulary;
use crate::model::state::subjects;
use crate::scenario::limits::MAX_LIST_LEN;
use crate::scenario::schema::Reader;
use crate::scenario::{Condition, Document, Group, LessonStep, ProblemKind, StepStory};

use super::check_text;

/// Returns every node, group or zone that a story refers to.
fn named_targets(story: &StepStory) -> Vec<&String> {
    let mut names = Vec::new();
    for rule in &story.follow {
        names.extend(rule.from.iter().chain(&rule.to));
    }
    for arrow in &story.arrows {
        names.extend(arrow.from.iter().chain(&arrow.to));
    }
    for caption in &story.captions {
        names.extend(&caption.at);
    }
    for listed in story.columns.iter().chain(story.frames.iter().map(|frame| &frame.nodes)) {
        names.extend(listed);
    }
    names.extend(story.hold.iter().flat_map(|hold| &hold.peak));
    names.extend(story.mark.iter().chain(story.names.keys()));
    names
}

impl Document {
    pub(super) fn check_story(
        &self,
        step: &LessonStep,
        story: &StepStory,
        is_known_name: &dyn Fn(&str) -> bool,
        reader: &mut Reader,
    ) {
        let lengths = [
            story.follow.len(),
            story.events.len(),
            story.mark.len(),
            story.lines.len(),
            story.peaks.len(),
            story.captions.len(),
            story.actions.len(),
            story.arrows.len(),
            story.names.len(),
            story.columns.iter().map(|column| column.len().max(1)).sum(),
            story.frames.iter().map(|frame| frame.nodes.len().max(1)).sum(),
            story.relays.len(),
        ];
        if lengths.iter().any(|length| *length > MAX_LIST_LEN) {
            return reader.report_in(ProblemKind::LimitExceeded, "story", &tr!("{MAX_LIST_LEN} is the limit"));
        }
        for text in story.texts().into_iter().chain(story.names.values().map(String::as_str)) {
            check_text("story", text, reader);
        }
        self.check_story_names(story, reader);
        for name in story.labels.keys().filter(|name| !step.values.contains_key(*name)) {
            reader.report_unknown_in("story.labels", "value", name, &mut step.values.keys().map(String::as_str));
        }
        for name in named_targets(story).into_iter().filter(|name| !is_known_name(name)) {
            reader.report_unknown_in("story", "node or group", name, &mut self.group_names());
        }
        if story.hold.as_ref().is_some_and(|hold| hold.when.is_some() && hold.peak.is_some()) {
            reader.report_in(ProblemKind::Conflict, "story.hold", "expected either when or peak");
        }
        for event in &story.events {
            let condition =
                Condition::Happened { what: Vocabulary::Event.released(event).into_owned(), at: None, count: 1 };
            self.check_condition("story.events", &condition, is_known_name, reader);
        }
        for message in story.lines.iter().filter_map(|line| line.value().err()) {
            reader.report_in(ProblemKind::InvalidValue, "story.lines", &message);
        }
        self.check_story_screen(step, story, reader);
    }

    /// Checks that no two nodes get the same name.
    fn check_story_names(&self, story: &StepStory, reader: &mut Reader) {
        for (target, name) in story.names.iter() {
            let is_shared = story.names.iter().any(|(other, other_name)| other != target && other_name == name);
            let is_taken = |group: &Group| group.name != *target && group.matches_name(name);
            if name.is_empty() {
                reader.report_in(ProblemKind::InvalidValue, "story.names", "a name cannot be empty");
            } else if is_shared || self.groups.iter().any(is_taken) {
                let message = tr!("another group or a zone already uses the name \"{name}\"");
                reader.report_in(ProblemKind::Duplicate, "story.names", &message);
            }
        }
    }

    /// Checks that whatever the story arranges is on the step's screen.
    fn check_story_screen(&self, step: &LessonStep, story: &StepStory, reader: &mut Reader) {
        let screen = step.screen.clone().unwrap_or_default();
        let shown = || screen.panels.iter().chain(&screen.charts).chain(&screen.view).map(String::as_str);
        let plots = story.lines.iter().map(|line| &line.on).chain(&story.peaks);
        for name in plots.chain(&story.center).filter(|name| shown().all(|other| other != *name)) {
            reader.report_unknown_in("story", "panel or chart", name, &mut shown());
        }
        for name in story.relays.iter().filter(|name| !screen.hidden.contains(name)) {
            reader.report_unknown_in(
                "story.relays",
                "hidden group",
                name,
                &mut screen.hidden.iter().map(String::as_str),
            );
        }
        let has_kind = |kind: &'static str| self.groups.iter().any(|group| group.kind == kind);
        let mut sources: Vec<&str> = screen.panels.iter().map(String::as_str).collect();
        subjects(&has_kind).for_each(|subject| sources.push(subject.id));
        if let Some(name) = story.cards.as_deref().filter(|name| !sources.contains(name)) {
            reader.report_unknown_in("story.cards", "subject or panel", name, &mut sources.into_iter());
        }
    }
}
