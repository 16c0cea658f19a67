//! The contents of a shared link: a moment of the run, and how it is displayed.

use crate::link::{SelectedItem, ViewState};
use crate::player::action::StateMode;
use crate::player::parts::{Bookmarks, LessonProgress, LinkedViews, Playback, Viewport};
use crate::player::queries::properties::causing_message;
use crate::scene::Target;
use crate::timeline::{Cursor, Moment, Timeline};
use crate::views::ViewKind;

/// Collects the display state that a link carries.
pub fn display_state(
    timeline: &Timeline,
    playback: &Playback,
    viewport: &Viewport,
    views: &LinkedViews,
    lesson: &LessonProgress,
    bookmarks: &Bookmarks,
) -> ViewState {
    let (document, world) = (timeline.document(), &timeline.run().world);
    let name = |id| world.released_name(id).to_owned();
    let selection = viewport.view().selected.and_then(|target| match target {
        Target::Node(id) => world.node(id).map(|_| SelectedItem::Node(name(id))),
        Target::Link(a, b) => Some(SelectedItem::Between(name(a), name(b))),
        Target::Flight(record) => Some(SelectedItem::Message(record.0)),
    });
    let state = (views.state_mode() != StateMode::Default).then_some(&ViewKind::State);
    ViewState {
        digest: Some(timeline.run().digest()),
        // Without a speed, a step and an embed follow their story.
        speed: Some(playback.speed()).filter(|speed| {
            playback.is_chosen()
                || !playback.is_automatic() && (*speed != document.speed || timeline.step_of_lesson().is_some())
        }),
        selection,
        views: views.open().iter().chain(state).map(|kind| kind.name().to_owned()).collect(),
        step: (lesson.step() > 0).then_some(lesson.step() as u32 + 1),
        playing: playback.is_playing(),
        layout: Some(viewport.layout_kind()).filter(|layout| *layout != document.layout),
        moved: viewport.manual_positions().map(|(name, (x, y))| (name.to_owned(), (x as i32, y as i32))).collect(),
        from: None,
        camera: viewport.framing(world),
        bookmarks: bookmarks.as_slice().to_vec(),
        courses: timeline.other_branches(),
        range: views.charts().range_name(),
        charts: views.charts().series_names(),
        pinned: None,
    }
}

/// Returns the link contents for the cursor. A run that has not started yields a plain link to the scenario.
pub fn to_cursor(timeline: &Timeline, mut display: ViewState) -> (Moment, ViewState) {
    let mut moment = timeline.moment();
    if timeline.run().steps() == 0 && moment.acts.is_empty() {
        moment.cursor = Cursor::default();
        display.digest = None;
        display.playing = true;
    }
    (moment, display)
}

/// Returns the link contents for a violation: paused at its time, with its cause selected.
pub fn to_violation(timeline: &Timeline, index: usize, display: ViewState) -> Option<(Moment, ViewState)> {
    let violation = timeline.run().violations().get(index)?;
    let mut moment = timeline.moment();
    moment.acts.retain(|action| action.at <= violation.at);
    moment.cursor = Cursor { at: violation.at, steps: None };
    let selection = causing_message(timeline.log(), violation).map(|record| SelectedItem::Message(record.0));
    Some((moment, ViewState { digest: None, playing: false, selection, step: None, ..display }.without_history()))
}
