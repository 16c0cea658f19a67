//! Which panels are open, and which tab a narrow screen shows.

use std::rc::Rc;

use yew::prelude::*;

use crate::editor::Editor;

use super::session::use_session;
use super::stage::use_stage;

/// On a narrow screen, the panels share one area and the user switches between them with tabs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tab {
    Lesson,
    State,
    Selection,
    Charts,
    Log,
    Views,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Panel {
    Lesson,
    State,
    Details,
    Properties,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ScrollTarget {
    LessonTop,
    CurrentTask,
    DetailsTop,
    Properties,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Layout {
    pub lesson_open: bool,
    pub state_open: bool,
    pub details_open: bool,
    pub properties_open: bool,
    /// Large type, without the details panel.
    pub large_type: bool,
    pub tab: Tab,
    /// Whether the selection changed while the lesson's tab stayed open.
    pub selection_unread: bool,
    /// The latest scroll request. The serial number makes a repeated request a change.
    pub scroll: Option<(ScrollTarget, u32)>,
}

#[derive(Clone, Copy, Debug)]
pub enum LayoutAction {
    Toggle(Panel),
    ToggleLargeType,
    ShowTab(Tab),
    ShowCurrentTask,
    ShowProperties,
    /// The lesson panel shows another step, scenario or editor page.
    LessonChanged,
    /// `during_task` means that the user clicked the stage while a task was open, and probably wants to keep reading
    /// it.
    SelectionChanged {
        selected: bool,
        during_task: bool,
    },
    ViewsClosed,
}

impl Default for Layout {
    fn default() -> Self {
        Self {
            lesson_open: true,
            state_open: true,
            details_open: true,
            properties_open: false,
            large_type: false,
            tab: Tab::State,
            selection_unread: false,
            scroll: None,
        }
    }
}

impl Layout {
    /// Returns the class that shows or hides a tab's content on a narrow screen.
    pub fn sheet_class(&self, tab: Tab) -> &'static str {
        if self.tab == tab { "sheet-shown" } else { "sheet-hidden" }
    }

    fn show(&mut self, tab: Tab, scroll: Option<ScrollTarget>) {
        self.tab = tab;
        self.state_open |= tab == Tab::State;
        self.selection_unread &= tab != Tab::Selection;
        if let Some(target) = scroll {
            self.scroll = Some((target, self.scroll.map_or(0, |(_, serial)| serial + 1)));
        }
    }
}

impl Reducible for Layout {
    type Action = LayoutAction;

    fn reduce(self: Rc<Self>, action: LayoutAction) -> Rc<Self> {
        let mut next = *self;
        match action {
            LayoutAction::Toggle(Panel::Lesson) => next.lesson_open = !self.lesson_open,
            LayoutAction::Toggle(Panel::State) => next.state_open = !self.state_open,
            LayoutAction::Toggle(Panel::Details) => next.details_open = !self.details_open,
            LayoutAction::Toggle(Panel::Properties) => next.properties_open = !self.properties_open,
            LayoutAction::ToggleLargeType => next.large_type = !self.large_type,
            LayoutAction::ShowTab(tab) => next.show(tab, (tab != self.tab).then_some(ScrollTarget::DetailsTop)),
            LayoutAction::ShowCurrentTask => next.show(Tab::Lesson, Some(ScrollTarget::CurrentTask)),
            LayoutAction::ShowProperties => {
                (next.details_open, next.properties_open) = (true, true);
                next.show(Tab::Selection, Some(ScrollTarget::Properties));
            }
            LayoutAction::LessonChanged => next.show(Tab::Lesson, Some(ScrollTarget::LessonTop)),
            LayoutAction::SelectionChanged { selected, during_task } if self.tab != Tab::Views => {
                next.selection_unread = selected && during_task && matches!(self.tab, Tab::Lesson | Tab::State);
                if selected && !next.selection_unread {
                    next.tab = Tab::Selection;
                }
            }
            LayoutAction::ViewsClosed if self.tab == Tab::Views => next.tab = Tab::Lesson,
            LayoutAction::SelectionChanged { .. } | LayoutAction::ViewsClosed => {}
        }
        Rc::new(next)
    }
}

pub(super) type LayoutContext = UseReducerHandle<Layout>;

#[hook]
pub fn use_layout() -> LayoutContext {
    use_context().expect("a WorkspaceProvider encloses the page")
}

/// Switches tabs when the lesson step changes, the selection changes or the last view closes.
#[hook]
pub fn use_tab_follows_player() {
    let session = use_session();
    let layout = use_layout().dispatcher();
    let stage = use_stage();
    let player = session.player();

    let editor_page = player.editor().map(Editor::page);
    // Renaming the scenario in the editor must not scroll the form away.
    let scenario = editor_page.is_none().then(|| player.timeline().document().name.clone());
    let is_first_page = use_mut_ref(|| true);
    use_effect_with((scenario, player.lesson_step(), editor_page), {
        let (session, layout) = (session.clone(), layout.clone());
        move |_| {
            let has_state = || !session.player().state_view().is_empty();
            if !is_first_page.replace(false)
                || editor_page.is_some()
                || session.player().lesson_step() > 0
                || !has_state()
            {
                layout.dispatch(LayoutAction::LessonChanged);
            }
        }
    });

    use_effect_with(player.view().selected, {
        let (session, layout) = (session.clone(), layout.clone());
        move |selected| {
            // The editor shows the settings of the selection.
            if session.player().is_designing() {
                return;
            }
            let during_task = stage.take_last_click() == *selected && session.player().has_task();
            layout.dispatch(LayoutAction::SelectionChanged { selected: selected.is_some(), during_task });
        }
    });

    use_effect_with(player.pinned().is_some(), {
        let layout = layout.clone();
        move |comparing| comparing.then(|| layout.dispatch(LayoutAction::ShowTab(Tab::State))).unwrap_or_default()
    });

    use_effect_with(player.views().is_empty(), move |closed| {
        if *closed {
            layout.dispatch(LayoutAction::ViewsClosed);
        }
    });
}
