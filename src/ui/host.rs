//! The player in its page: one frame loop, which sleeps when nothing moves, when the tab is hidden and when an embed is
//! off screen.

use std::cell::{Cell, Ref, RefCell};
use std::rc::Rc;

use wasm_bindgen::JsCast;
use wasm_bindgen::closure::Closure;
use wasm_bindgen::prelude::wasm_bindgen;
use web_sys::HtmlCanvasElement;

use crate::link::Shown;
use crate::player::{Action, Player, Save, Saved};
use crate::scene::{DisplayList, View};
use crate::sim::Time;
use crate::timeline::{Cursor, FIRST_KEYFRAME, Moment};
use crate::views::Kind;

use super::painter::Painter;
use super::surfaces::Surfaces;

/// How often panels are refreshed while the run goes on, in milliseconds: those of the page, and a figure's.
const REFRESH: (f64, f64) = (200.0, 400.0);

/// How long a figure rests before it asks for its next frame, in milliseconds: it shows about thirty a second. That is as
/// smooth as a film, and what a browser does for a frame is most of what an article pays for a figure.
const REST: i32 = 28;

#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(js_namespace = performance)]
    fn mark(name: &str);
    #[wasm_bindgen(js_namespace = performance, js_name = clearMarks)]
    fn clear_marks(name: &str);
}

/// The browser's mark for when the canvas shows what was asked for last (`tools/painting.mjs`).
const SHOWN: &str = "faultline-shown";

/// What the browser calls for a frame, with the time in milliseconds.
type OnFrame = Closure<dyn FnMut(f64)>;

/// Everything that outlives a single draw of the panels.
pub struct Host {
    player: RefCell<Player>,
    list: RefCell<DisplayList>,
    painter: RefCell<Option<Painter>>,
    /// The canvases of the linked views.
    pub surfaces: Surfaces,
    /// The animation frame that was asked for.
    pending: Cell<Option<i32>>,
    on_frame: RefCell<Option<OnFrame>>,
    /// What ends a figure's rest; nothing else rests.
    on_rested: RefCell<Option<Closure<dyn FnMut()>>>,
    /// Whether it rests.
    rests: Cell<bool>,
    /// When the last frame was; `None` after a sleep, which no run catches up with.
    last: Cell<Option<f64>>,
    refreshed: Cell<f64>,
    refresh: RefCell<Vec<Box<dyn Fn()>>>,
    /// Whether anyone can see it.
    seen: Cell<bool>,
    /// The last moment before something was done, and the instant of the last frame: the way back if we fail.
    before: RefCell<Option<Moment>>,
    shown: Cell<Time>,
    /// Whether it has run for long.
    long: Cell<bool>,
    /// Whether anything was asked for since the last frame.
    asked: Cell<bool>,
}

impl Host {
    /// A host for a player; nothing is drawn until a canvas comes.
    pub fn new(player: Player) -> Rc<Host> {
        let host = Rc::new(Host {
            player: RefCell::new(player),
            list: RefCell::default(),
            painter: RefCell::new(None),
            surfaces: Surfaces::default(),
            pending: Cell::new(None),
            on_frame: RefCell::new(None),
            on_rested: RefCell::new(None),
            rests: Cell::new(false),
            last: Cell::new(None),
            refreshed: Cell::new(0.0),
            refresh: RefCell::default(),
            seen: Cell::new(true),
            before: RefCell::default(),
            shown: Cell::default(),
            long: Cell::new(false),
            asked: Cell::new(false),
        });
        let weak = Rc::downgrade(&host);
        let on_frame = Closure::new(move |now: f64| {
            if let Some(host) = weak.upgrade() {
                host.frame(now);
            }
        });
        *host.on_frame.borrow_mut() = Some(on_frame);
        host
    }

    /// The player, to be read; it must be let go before anything is dispatched.
    pub fn player(&self) -> Ref<'_, Player> {
        self.player.borrow()
    }

    /// Does what a person asked for, and shows it.
    pub fn dispatch(&self, action: Action) {
        *self.before.borrow_mut() = Some(self.player.borrow().timeline().moment());
        self.player.borrow_mut().dispatch(action);
        self.asked.set(true);
        self.wake();
        self.refresh_panels();
    }

    /// Does something that no panel shows: pointers and cameras.
    pub fn dispatch_quietly(&self, action: Action) {
        self.player.borrow_mut().dispatch(action);
        self.asked.set(true);
        self.wake();
    }

    /// Another run in the same window.
    pub fn replace(&self, player: Player) {
        self.player.borrow_mut().become_player(player);
        self.wake();
        self.refresh_panels();
    }

    /// The link to the last moment at which all was well: of the player as it is, or where it fails in the middle of
    /// something, of what it was before, at the instant of the last frame.
    pub fn way_back(&self) -> String {
        let moment = match (self.player.try_borrow(), self.before.try_borrow()) {
            (Ok(player), _) => Some(player.timeline().moment()),
            (_, Ok(before)) => before.clone().map(|moment| {
                let cursor = Cursor { at: self.shown.get().max(moment.cursor.at), steps: None };
                Moment { cursor, ..moment }
            }),
            _ => None,
        };
        moment.map_or_else(String::new, |moment| crate::link::write(&moment, &Shown::default()).fragment)
    }

    /// The link to where the player stands.
    pub fn here(&self) -> String {
        let Ok(player) = self.player.try_borrow() else { return String::new() };
        let (moment, shown) = player.share();
        crate::link::write(&moment, &shown).fragment
    }

    /// Which lesson is open, how many of its tasks were done, and which.
    pub fn learnt(&self) -> String {
        let Ok(player) = self.player.try_borrow() else { return String::new() };
        format!("{} {} {}", player.timeline().document().name, player.learnt(), player.ticks())
    }

    /// What is being written in the editor; `given` is what was written there before the page was loaded again.
    pub fn draft(&self, given: &str) -> String {
        let draft = self.player.try_borrow_mut().map_or_else(|_| String::new(), |mut player| player.draft(given));
        if !given.is_empty() {
            self.refresh_panels();
        }
        draft
    }

    /// This moment as a file.
    pub fn save(&self, save: Save, address: &str) -> Saved {
        let saved = self.player.borrow_mut().save(save, address);
        // A diagram was drawn in another size.
        self.wake();
        saved
    }

    /// Draws this moment as a picture, and says how it is to be painted.
    pub fn picture(&self, view: Option<Kind>, list: &mut DisplayList) -> View {
        self.player.borrow_mut().picture(view, list)
    }

    /// Does what the page around a figure asks for; see [`Player::asked`].
    ///
    /// # Errors
    /// A sentence, where that cannot be done.
    pub fn asked(&self, ask: &str, with: &str, own: &str) -> Result<(), String> {
        let done = self.player.borrow_mut().asked(ask, with, own);
        self.wake();
        self.refresh_panels();
        done
    }

    /// See [`Player::hasten`].
    pub fn hasten(&self) -> bool {
        let on_the_way = self.player.borrow().journey().is_some();
        let goes_on = self.player.borrow_mut().hasten();
        if on_the_way && !goes_on {
            self.refresh_panels();
        }
        goes_on
    }

    /// Calls `refresh` when panels may have something new to show.
    pub fn on_refresh(&self, refresh: Box<dyn Fn()>) {
        self.refresh.borrow_mut().push(refresh);
    }

    /// What is under a pointer; with a tool in the hand, what it is for.
    pub fn hit(&self, x: f32, y: f32, touch: bool, tool: bool) -> Option<crate::scene::Target> {
        let list = self.list.borrow();
        if tool { list.standing(x, y, touch) } else { list.hit(x, y, touch) }
    }

    /// Draws on this canvas from now on.
    pub fn attach(&self, canvas: &HtmlCanvasElement) {
        *self.painter.borrow_mut() = Painter::new(canvas);
        self.wake();
    }

    /// Has no canvas any more.
    pub fn detach(&self) {
        *self.painter.borrow_mut() = None;
        if let (Some(frame), Some(window)) = (self.pending.take(), web_sys::window()) {
            // An animation frame that is over is cancelled without harm.
            let _ = window.cancel_animation_frame(frame);
        }
    }

    /// Whether anyone can see it; when nobody can, nothing runs.
    pub fn set_seen(&self, seen: bool) {
        if self.seen.replace(seen) == seen {
            return;
        }
        self.last.set(None);
        if seen {
            self.wake();
        }
    }

    /// The canvas has another size, or another pixel ratio.
    pub fn resize(&self, width: f32, height: f32, ratio: f64) {
        if let Some(painter) = &mut *self.painter.borrow_mut() {
            painter.resize(width, height, ratio);
        }
        self.dispatch_quietly(Action::Resize(width, height));
    }

    /// From now on it is a figure, which rests between frames.
    pub fn rest(self: &Rc<Host>) {
        let weak = Rc::downgrade(self);
        let on_rested = Closure::new(move || {
            if let Some(host) = weak.upgrade() {
                host.rests.set(false);
                host.wake();
            }
        });
        *self.on_rested.borrow_mut() = Some(on_rested);
    }

    /// The run goes on: another frame, after a figure's rest.
    fn go_on(&self) {
        if let (Some(window), Some(on_rested)) = (web_sys::window(), &*self.on_rested.borrow()) {
            if !self.rests.replace(true) {
                let rested = on_rested.as_ref().unchecked_ref();
                // Refused by no browser.
                let _ = window.set_timeout_with_callback_and_timeout_and_arguments_0(rested, REST);
            }
        } else {
            self.wake();
        }
    }

    /// Asks for a frame, unless one is asked for already or nobody would see it.
    pub fn wake(&self) {
        if self.pending.get().is_some() || !self.seen.get() || self.painter.borrow().is_none() {
            return;
        }
        if let (Some(window), Some(on_frame)) = (web_sys::window(), &*self.on_frame.borrow()) {
            self.pending.set(window.request_animation_frame(on_frame.as_ref().unchecked_ref()).ok());
        }
    }

    fn refresh_panels(&self) {
        self.refresh.borrow().iter().for_each(|refresh| refresh());
    }

    /// Paints what there is to see, whether anyone does or not: on paper all of a page is seen.
    pub fn paint(&self) {
        self.player.borrow_mut().draw(&mut self.list.borrow_mut());
        if let Some(painter) = &mut *self.painter.borrow_mut() {
            painter.paint(&self.list.borrow(), self.player.borrow().view().theme);
        }
    }

    /// Gives the pixels of the stage back until it is seen again: they are half of what a figure holds.
    pub fn empty(&self) {
        if let Some(painter) = &mut *self.painter.borrow_mut() {
            painter.empty();
        }
    }

    fn frame(&self, now: f64) {
        self.pending.set(None);
        if !self.seen.get() {
            self.last.set(None);
            return;
        }
        self.shown.set(self.player.borrow().timeline().now());
        let steps = self.player.borrow().timeline().run().steps();
        if steps > FIRST_KEYFRAME / 2 && !self.long.replace(true) {
            super::boot::load_later(2); // keyframes are weighed by code of the later part
        }
        let seconds = self.last.get().map_or(0.0, |last| (now - last) / 1e3);
        let went_on = self.last.get().is_some();
        let goes_on = self.player.borrow_mut().frame(seconds);
        self.paint();
        if self.asked.replace(false) {
            // One is kept: the browser would keep them all.
            clear_marks(SHOWN);
            mark(SHOWN);
        }
        // While nothing goes on, panels that name what the views show are drawn after these.
        let shifted = !self.surfaces.is_empty() && self.surfaces.draw(&mut self.player.borrow_mut());
        // What stands still now is shown as it stands.
        let stopped = (went_on || shifted) && !goes_on;
        let every = if self.on_rested.borrow().is_some() { REFRESH.1 } else { REFRESH.0 };
        if stopped || (goes_on && now - self.refreshed.get() >= every) {
            self.refreshed.set(now);
            self.refresh_panels();
        }
        self.last.set(goes_on.then_some(now));
        if goes_on {
            self.go_on();
        }
    }
}

/// A host as a property of components: the same one or another.
#[derive(Clone)]
pub struct Shared(pub Rc<Host>);

impl PartialEq for Shared {
    fn eq(&self, other: &Shared) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

impl std::ops::Deref for Shared {
    type Target = Host;
    fn deref(&self) -> &Host {
        &self.0
    }
}
