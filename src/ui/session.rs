//! The player, shared between components, the frame loop and the services.
//!
//! The player changes on every frame and is too large to clone, so it lives in a `RefCell` rather than in Yew state.
//! Subscribers learn about changes through [`Event`]s.

use std::cell::{Cell, Ref, RefCell};
use std::rc::{Rc, Weak};

use yew::Callback;
use yew::html::ImplicitClone;
use yew::platform::spawn_local;

use crate::editor::{EditCommand, Page};
use crate::link::{self, ViewState};
use crate::player::{Action, GuideAction, Player, Severity};
use crate::scenario::{builtin, builtins};
use crate::scene::Target;
use crate::sim::Time;
use crate::timeline::{Cursor, Moment};

use super::quickjs;
use super::scenarios::{self, OnFailure};

/// A change to the session. The player is never borrowed while subscribers run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event {
    /// The user is about to switch to another scenario, lesson step or mode.
    BeforeSwitch,
    /// The editor is about to handle an action.
    BeforeEdit,
    /// The editor has handled an action.
    Edited,
    /// The reader of an embed asks to start over.
    StartOver,
    /// The canvases are out of date.
    Redraw,
    /// The panels are out of date. Sent after an action, and a few times per second during playback.
    Updated,
}

type Listener = dyn Fn(Event);

/// Unsubscribes when dropped.
#[must_use]
pub struct Subscription {
    _listener: Rc<Listener>,
}

/// A cheap handle to the player. Handles compare by identity.
#[derive(Clone)]
pub struct Session(Rc<Inner>);

struct Inner {
    player: RefCell<Player>,
    listeners: RefCell<Vec<Weak<Listener>>>,
    /// The run before the last action and the time before the last frame, for recovery after a panic.
    checkpoint: RefCell<Option<Moment>>,
    last_frame: Cell<Time>,
    /// The action that waits for a download. A later one that switches scenarios replaces it.
    waiting: RefCell<Option<Action>>,
}

impl PartialEq for Session {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

impl ImplicitClone for Session {}

impl Session {
    pub fn new(mut player: Player) -> Self {
        player.set_clock(js_sys::Date::now);
        Self(Rc::new(Inner {
            player: RefCell::new(player),
            listeners: RefCell::default(),
            checkpoint: RefCell::default(),
            last_frame: Cell::default(),
            waiting: RefCell::default(),
        }))
    }

    /// Borrows the player. Drop the guard before dispatching, or before moving the focus, which can dispatch.
    pub fn player(&self) -> Ref<'_, Player> {
        self.0.player.borrow()
    }

    /// Borrows the player, unless it is being updated or a panic interrupted an update.
    pub fn try_player(&self) -> Option<Ref<'_, Player>> {
        self.0.player.try_borrow().ok()
    }

    /// Applies an action, then updates the canvases and the panels. An action first waits for the scenarios that it reads.
    pub fn dispatch(&self, action: Action) {
        if scenarios_read_by(&action).any(scenarios::is_missing) || lacks_engine(&action) {
            self.0.waiting.replace(Some(action.clone()));
            let session = self.clone();
            return spawn_local(async move {
                scenarios::download(scenarios_read_by(&action), OnFailure::OfferRetry).await;
                if lacks_engine(&action) {
                    quickjs::download(OnFailure::OfferRetry).await;
                }
                if session.0.waiting.borrow_mut().take_if(|waiting| *waiting == action).is_some() {
                    session.dispatch(action);
                }
            });
        }
        let is_edit = matches!(action, Action::Edit(_));
        if switches_scenario(&action) {
            self.0.waiting.take();
            self.emit(Event::BeforeSwitch);
        }
        if is_edit {
            self.emit(Event::BeforeEdit);
        }
        self.0.checkpoint.replace(Some(self.player().moment()));
        self.update(|player| player.dispatch(action));
        if is_edit {
            self.emit(Event::Edited);
        }
        if self.awaits_engine() {
            spawn_local(self.clone().reopen_with_engine());
        }
    }

    /// Returns whether the run was created without its JavaScript engine, as that of the editor's draft can be.
    fn awaits_engine(&self) -> bool {
        quickjs::is_missing_for(self.player().timeline().document())
    }

    async fn reopen_with_engine(self) {
        quickjs::download(OnFailure::OfferRetry).await;
        let document = self.player().timeline().document().clone();
        if document.code.is_some()
            && let Ok(reopened) = Player::new(document)
        {
            self.update(|player| player.replace_with(reopened));
        }
    }

    /// Applies an action that affects only the canvases, such as hovering or panning, without rendering any component.
    pub fn dispatch_to_canvas(&self, action: Action) {
        let moves_nodes = matches!(action, Action::Pan(..) | Action::Zoom(..) | Action::Move(..));
        self.with_player_mut(|player| player.dispatch(action));
        self.emit(Event::Redraw);
        // Play has buttons among the nodes.
        if moves_nodes && self.player().is_in_play() {
            self.emit(Event::Updated);
        }
    }

    /// Returns a callback that ignores its input and dispatches `action`.
    pub fn callback<T: 'static>(&self, action: Action) -> Callback<T> {
        let session = self.clone();
        Callback::from(move |_| session.dispatch(action.clone()))
    }

    /// Returns a callback that dispatches the action built from its input.
    pub fn callback_with<T: 'static>(&self, action: impl Fn(T) -> Action + 'static) -> Callback<T> {
        let session = self.clone();
        Callback::from(move |input| session.dispatch(action(input)))
    }

    /// Shows a notice.
    pub fn notify(&self, severity: Severity, message: impl Into<String>) {
        self.dispatch(Action::Tell(severity, message.into()));
    }

    /// Pauses at `time` and selects `target`, if there is one.
    pub fn go_to(&self, time: Time, target: Option<Target>) {
        self.dispatch(Action::Pause);
        self.dispatch(Action::Seek(time));
        if target.is_some() {
            self.dispatch(Action::Select(target));
        }
    }

    /// Switches to another run, keeping the canvas size, the theme and the editor's draft.
    pub fn switch_to(&self, other: Player) {
        self.emit(Event::BeforeSwitch);
        self.update(|player| player.replace_with(other));
    }

    /// Mutates the player, then updates the canvases and the panels.
    pub fn update<T>(&self, mutate: impl FnOnce(&mut Player) -> T) -> T {
        let result = self.with_player_mut(mutate);
        self.emit(Event::Redraw);
        self.emit(Event::Updated);
        result
    }

    /// Mutates the player without notifying subscribers.
    pub fn with_player_mut<T>(&self, mutate: impl FnOnce(&mut Player) -> T) -> T {
        mutate(&mut self.0.player.borrow_mut())
    }

    /// Advances playback by `seconds` of wall-clock time. Returns whether another frame is needed.
    pub fn advance(&self, seconds: f64) -> bool {
        self.0.last_frame.set(self.player().timeline().now());
        !self.awaits_engine() && self.with_player_mut(|player| player.frame(seconds))
    }

    pub fn subscribe(&self, listener: impl Fn(Event) + 'static) -> Subscription {
        let listener: Rc<Listener> = Rc::new(listener);
        let mut listeners = self.0.listeners.borrow_mut();
        listeners.retain(|listener| listener.strong_count() > 0);
        listeners.push(Rc::downgrade(&listener));
        Subscription { _listener: listener }
    }

    pub fn emit(&self, event: Event) {
        // A listener may dispatch or subscribe, so the list must not stay borrowed.
        let listeners: Vec<_> = self.0.listeners.borrow().iter().filter_map(Weak::upgrade).collect();
        for listener in listeners {
            listener(event);
        }
    }

    /// Returns the URL fragment that reproduces the current moment and view.
    pub fn fragment(&self) -> String {
        let (moment, display) = self.player().share();
        link::write(&moment, &display).fragment
    }

    /// Returns the URL fragment of the last consistent state. Safe to call from the panic hook.
    pub fn recovery_fragment(&self) -> Option<String> {
        let moment = match self.try_player() {
            Some(player) => player.moment(),
            None => {
                let moment = self.0.checkpoint.try_borrow().ok()?.clone()?;
                let cursor = Cursor { at: self.0.last_frame.get().max(moment.cursor.at), steps: None };
                Moment { cursor, ..moment }
            }
        };
        Some(link::write(&moment, &ViewState::default()).fragment)
    }
}

fn scenarios_read_by(action: &Action) -> impl Iterator<Item = &str> {
    // The catalog of checks ranks them by their use in all scenarios.
    let reads_all = matches!(action, Action::Edit(edit) if **edit == EditCommand::Turn(Page::Checks));
    let opened = if let Action::Open(name) = action { Some(&**name) } else { None };
    reads_all.then(builtins).into_iter().flatten().map(|name| name as &str).chain(opened)
}

fn lacks_engine(action: &Action) -> bool {
    matches!(action, Action::Open(name) if builtin(name).is_ok_and(|document| quickjs::is_missing_for(&document)))
}

fn switches_scenario(action: &Action) -> bool {
    match action {
        Action::Open(_) | Action::Return | Action::Step(_) => true,
        Action::Edit(editing) => matches!(**editing, EditCommand::Start(_) | EditCommand::Begin | EditCommand::Leave),
        Action::Guide(action) => matches!(
            action,
            GuideAction::Focus(_)
                | GuideAction::Leave
                | GuideAction::Play
                | GuideAction::Playground
                | GuideAction::WholeScenario
        ),
        _ => false,
    }
}
