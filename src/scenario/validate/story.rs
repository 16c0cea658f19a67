//! Validates a lesson step's story.

use crate::model::names::Vocabulary;
use crate::model::state::subjects;
use crate::scenario::limits::MAX_LIST_LEN;
use crate::scenario::schema::Reader;
use crate::scenario::{Condition, Document, LessonStep, ProblemKind, StepStory};

use super::check_text;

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
        ];
        if lengths.iter().any(|length| *length > MAX_LIST_LEN) {
            return reader.report_in(ProblemKind::LimitExceeded, "story", &tr!("{MAX_LIST_LEN} is the limit"));
        }
        story.texts().for_each(|text| check_text("story", text, reader));
        for name in story.labels.keys().filter(|name| !step.values.contains_key(*name)) {
            reader.report_unknown_in("story.labels", "value", name, &mut step.values.keys().map(String::as_str));
        }
        let ends = story.follow.iter().flat_map(|rule| [&rule.from, &rule.to]).flatten();
        let captioned = story.captions.iter().flat_map(|caption| &caption.at);
        let peak = story.hold.iter().flat_map(|hold| &hold.peak);
        for name in ends.chain(peak).chain(captioned).chain(&story.mark).filter(|name| !is_known_name(name)) {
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

    /// Checks that whatever the story arranges is on the step's screen.
    fn check_story_screen(&self, step: &LessonStep, story: &StepStory, reader: &mut Reader) {
        let screen = step.screen.clone().unwrap_or_default();
        let shown = || screen.panels.iter().chain(&screen.charts).chain(&screen.view).map(String::as_str);
        let plots = story.lines.iter().map(|line| &line.on).chain(&story.peaks);
        for name in plots.chain(&story.center).filter(|name| shown().all(|other| other != *name)) {
            reader.report_unknown_in("story", "panel or chart", name, &mut shown());
        }
        let has_kind = |kind: &'static str| self.groups.iter().any(|group| group.kind == kind);
        let mut sources: Vec<&str> = screen.panels.iter().map(String::as_str).collect();
        subjects(&has_kind).for_each(|subject| sources.push(subject.id));
        if let Some(name) = story.cards.as_deref().filter(|name| !sources.contains(name)) {
            reader.report_unknown_in("story.cards", "subject or panel", name, &mut sources.into_iter());
        }
    }
}
