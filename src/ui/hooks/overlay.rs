//! The dialog or menu that is open. There is at most one.

use std::cell::RefCell;
use std::rc::Rc;

use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement};
use yew::prelude::*;

use crate::player::{self, Action};
use crate::scenario::Document;
use crate::scene::Target;
use crate::sim::Time;
use crate::ui::browser::dom;
use crate::ui::session::Session;

use super::session::use_session_handle;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Overlay {
    Share,
    Report,
    Search,
    Help,
    Languages,
    Breakpoints,
    Menu(MenuKind, MenuAnchor),
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum MenuKind {
    /// Actions on a node, link or message.
    Target(Target),
    /// The components that can be added.
    Palette,
    /// The layouts of the stage.
    Arrange,
}

impl MenuKind {
    /// Returns the context menu of `target`, or of the stage's background.
    pub fn context(target: Option<Target>) -> Self {
        target.map_or(Self::Arrange, Self::Target)
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct MenuAnchor {
    /// In viewport pixels.
    pub position: (f64, f64),
    /// Whether a finger is still down. Lifting it produces a click, which the menu must ignore.
    pub long_press: bool,
}

impl MenuAnchor {
    pub fn at(position: (f64, f64)) -> Self {
        Self { position, long_press: false }
    }
}

/// A scenario and a time in its run.
type Position = (Rc<Document>, Time);

#[derive(Clone, PartialEq)]
pub struct OverlayHandle {
    current: UseStateHandle<Option<Overlay>>,
    session: Session,
    /// The element that had the keyboard focus when the overlay opened.
    opener: Rc<RefCell<Option<Element>>>,
    /// Where a dialog interrupted playback.
    paused_at: Rc<RefCell<Option<Position>>>,
}

impl OverlayHandle {
    pub fn current(&self) -> Option<Overlay> {
        *self.current
    }

    pub fn open(&self, overlay: Overlay) {
        if self.current.is_none() {
            // A clicked button does not get the focus back, so that the space bar controls playback again.
            self.opener.replace(dom::focused_element().filter(|element| dom::matches(element, ":focus-visible")));
        }
        if let Overlay::Menu(MenuKind::Target(target), _) = overlay {
            self.select(target);
            if player::menu(&self.session.player(), target).is_empty() {
                return self.close();
            }
        }
        self.show(Some(overlay));
    }

    pub fn close(&self) {
        self.show(None);
    }

    pub fn open_callback<T: 'static>(&self, overlay: Overlay) -> Callback<T> {
        let handle = self.clone();
        Callback::from(move |_| handle.open(overlay))
    }

    pub fn close_callback<T: 'static>(&self) -> Callback<T> {
        let handle = self.clone();
        Callback::from(move |_| handle.close())
    }

    /// Returns a click handler that opens a menu below the clicked button.
    pub fn dropdown_callback(&self, kind: MenuKind) -> Callback<MouseEvent> {
        let handle = self.clone();
        Callback::from(move |event: MouseEvent| {
            let bounds = event.target_unchecked_into::<Element>().get_bounding_client_rect();
            handle.open(Overlay::Menu(kind, MenuAnchor::at((bounds.left(), bounds.bottom() + 4.0))));
        })
    }

    /// Returns the element to give the focus back to, if it still exists.
    pub(super) fn take_opener(&self) -> Option<HtmlElement> {
        self.opener.take().filter(|opener| opener.is_connected())?.dyn_into().ok()
    }

    /// Selects a context menu's target. A node that is part of a multiple selection keeps that selection.
    fn select(&self, target: Target) {
        match target {
            Target::Node(id) if self.session.player().selected_nodes().contains(&id) => {}
            Target::Node(_) => self.session.dispatch(Action::Select(None)),
            // Returning the focus to a node's button would select that node instead.
            _ => drop(self.opener.borrow_mut().take_if(|opener| dom::matches(opener, ".stage .unseen *"))),
        }
        self.session.dispatch(Action::Select(Some(target)));
    }

    /// The sharing dialogs describe one moment, so playback pauses while they are open.
    fn show(&self, overlay: Option<Overlay>) {
        let (document, time, playing) = {
            let player = self.session.player();
            (player.timeline().document().clone(), player.destination(), player.playing())
        };
        if matches!(overlay, Some(Overlay::Share | Overlay::Report)) {
            if playing {
                self.session.dispatch(Action::Pause);
                self.paused_at.replace(Some((document, time)));
            }
        } else if self.paused_at.take().is_some_and(|(paused, at)| Rc::ptr_eq(&paused, &document) && at == time) {
            self.session.dispatch(Action::Play);
        }
        self.current.set(overlay);
    }
}

#[hook]
pub(super) fn use_overlay_state() -> OverlayHandle {
    OverlayHandle {
        current: use_state_eq(|| None),
        session: use_session_handle(),
        opener: use_mut_ref(|| None),
        paused_at: use_mut_ref(|| None),
    }
}

#[hook]
pub fn use_overlay() -> OverlayHandle {
    use_context().expect("a WorkspaceProvider encloses the page")
}
