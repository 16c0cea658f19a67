//! Keyboard shortcuts.

use std::cell::RefCell;
use std::rc::Rc;

use web_sys::{Element, HtmlCanvasElement};
use yew::prelude::*;

use crate::editor::EditCommand;
use crate::player::{Action, key_action};
use crate::scene::Target;
use crate::ui::browser::dom;
use crate::ui::session::Session;

use super::layout::{Layout, LayoutAction, use_layout};
use super::overlay::{MenuAnchor, MenuKind, Overlay, OverlayHandle, use_overlay};
use super::session::use_session_handle;
use super::stage::{StageHandle, use_stage};

/// Elements that handle all keys themselves.
const TAKES_ALL_KEYS: &str = "input, select, textarea, .dialog, .menu, .code-files";

/// Elements that Space and Enter activate.
const ACTIVATABLE: &str = "button, summary, a";

/// The handlers for the element within which shortcuts apply.
pub struct ShortcutHandlers {
    pub onkeydown: Callback<KeyboardEvent>,
    pub onclick: Callback<MouseEvent>,
}

#[hook]
pub fn use_shortcuts() -> ShortcutHandlers {
    let clicked = use_mut_ref(|| None);
    let shortcuts = Shortcuts {
        session: use_session_handle(),
        layout: use_layout().dispatcher(),
        overlay: use_overlay(),
        stage: use_stage(),
        clicked: clicked.clone(),
    };
    ShortcutHandlers {
        onkeydown: Callback::from(move |event: KeyboardEvent| {
            if shortcuts.handle(&event) {
                event.prevent_default();
            }
        }),
        onclick: Callback::from(move |event: MouseEvent| {
            let button = event.target_unchecked_into::<Element>().closest(ACTIVATABLE).ok().flatten();
            clicked.replace(button.filter(|button| !dom::matches(button, ":focus-visible")));
        }),
    }
}

struct Shortcuts {
    session: Session,
    layout: UseReducerDispatcher<Layout>,
    overlay: OverlayHandle,
    stage: StageHandle,
    /// The button that has the focus because of a click. Space controls playback instead of pressing it again.
    clicked: Rc<RefCell<Option<Element>>>,
}

impl Shortcuts {
    /// Returns whether the key was a shortcut.
    fn handle(&self, event: &KeyboardEvent) -> bool {
        let key = event.key();
        if key == "Tab" {
            self.clicked.take();
        }
        // The time slider and the views have handled their own keys.
        if event.default_prevented() {
            return false;
        }
        if (event.ctrl_key() || event.meta_key()) && !dom::target_matches(event, "input, textarea, .code-files") {
            let designing = self.session.player().is_designing();
            match key.as_str() {
                "z" if designing => self.edit(EditCommand::Undo),
                "Z" | "y" if designing => self.edit(EditCommand::Redo),
                "z" => self.session.dispatch(Action::Undo),
                "Z" | "y" => self.session.dispatch(Action::Redo),
                _ => return false,
            }
            return true;
        }
        !dom::has_modifier(event) && !self.belongs_to_target(event, &key) && self.run(event, &key)
    }

    fn edit(&self, edit: EditCommand) {
        self.session.dispatch(Action::Edit(Rc::new(edit)));
    }

    fn belongs_to_target(&self, event: &KeyboardEvent, key: &str) -> bool {
        // A parameter's slider gives up Page Up and Page Down, which a presenter's remote sends to turn the lesson's
        // page.
        if dom::target_matches(event, "aside [type=range]") {
            return key.starts_with("Arrow") || matches!(key, "Home" | "End");
        }
        // The nodes' hidden buttons stand in for the canvas.
        let is_node = dom::target_matches(event, ".stage .unseen > :not(.link-tool)");
        let is_button = dom::target_matches(event, ACTIVATABLE) && !is_node;
        let was_clicked = *self.clicked.borrow() == event.target_dyn_into();
        dom::target_matches(event, TAKES_ALL_KEYS) || is_button && (key == "Enter" || key == " " && !was_clicked)
    }

    fn run(&self, event: &KeyboardEvent, key: &str) -> bool {
        let (selected, wiring, step) = {
            let player = self.session.player();
            (player.view().selected, player.view().wire.is_some(), player.lesson_step())
        };
        match key {
            "?" => self.overlay.open(Overlay::Help),
            "B" => self.overlay.open(Overlay::Breakpoints),
            "L" => self.layout.dispatch(LayoutAction::ToggleLargeType),
            "PageDown" | "PageUp" if self.session.player().has_play_frame() => return false,
            "PageDown" => self.session.dispatch(Action::Step(step + 1)),
            "PageUp" => self.session.dispatch(Action::Step(step.saturating_sub(1))),
            "Delete" | "Backspace" if self.session.player().is_designing() => {
                let removal = self.session.player().remove_edit();
                removal.into_iter().for_each(|edit| self.edit(edit));
            }
            "Escape" if self.overlay.current().is_some() => self.overlay.close(),
            "Escape" if self.stage.draws_partition() => self.stage.set_draws_partition(false),
            "Enter" if wiring => self.stage.click(selected),
            "Enter" if selected.is_none() => return false,
            "Enter" | "ContextMenu" | "m" => self.open_context_menu(event, selected),
            _ => {
                let Some(action) = key_action(&self.session.player(), key, event.shift_key()) else {
                    return key == "Escape";
                };
                self.session.dispatch(action);
            }
        }
        true
    }

    /// Opens the menu next to the selected node, or near the corner of the focused canvas.
    fn open_context_menu(&self, event: &KeyboardEvent, selected: Option<Target>) {
        let Some(canvas) = event.target_dyn_into::<HtmlCanvasElement>().or_else(|| self.stage.canvas.cast()) else {
            return;
        };
        let node = match selected {
            Some(Target::Node(id)) => self.session.player().node_position(id),
            _ => None,
        };
        let (bounds, scale) = (canvas.get_bounding_client_rect(), dom::css_scale(&canvas));
        let (x, y) = node.map_or((60.0, 60.0), |at| (scale * f64::from(at.x) + 24.0, scale * f64::from(at.y) - 12.0));
        let anchor = MenuAnchor::at((bounds.left() + x, bounds.top() + y));
        self.overlay.open(Overlay::Menu(MenuKind::context(selected), anchor));
    }
}
