//! Pointer gestures on the stage: click, drag, pinch and long press.

use std::cell::RefCell;
use std::rc::Rc;

use gloo::timers::callback::Timeout;
use yew::prelude::*;

use crate::player::{Action, SelectionAction};
use crate::scenario::SimAction;
use crate::scene::{Point, Target};
use crate::ui::browser::dom;
use crate::ui::canvas::Renderer;
use crate::ui::session::Session;

use super::canvas::use_renderer;
use super::overlay::{MenuAnchor, MenuKind, Overlay, OverlayHandle, use_overlay};
use super::pointer::{bind, is_drag, position};
use super::session::use_session_handle;
use super::stage::{StageHandle, use_stage};

const LONG_PRESS_MS: u32 = 500;

pub struct PointerHandlers {
    pub onpointerdown: Callback<PointerEvent>,
    pub onpointermove: Callback<PointerEvent>,
    pub onpointerup: Callback<PointerEvent>,
    pub onpointercancel: Callback<PointerEvent>,
    pub onpointerleave: Callback<PointerEvent>,
    pub oncontextmenu: Callback<MouseEvent>,
}

#[hook]
pub fn use_stage_pointer(embed: bool) -> PointerHandlers {
    let input = Rc::new(StageInput {
        session: use_session_handle(),
        renderer: use_renderer(),
        overlay: use_overlay(),
        stage: use_stage(),
        embed,
        gesture: use_mut_ref(Gesture::default),
    });
    PointerHandlers {
        onpointerdown: bind(&input, StageInput::on_down),
        onpointermove: bind(&input, StageInput::on_move),
        onpointerup: bind(&input, StageInput::on_up),
        onpointercancel: bind(&input, |input, event| input.release(event)),
        onpointerleave: bind(&input, |input, _| input.hover(None)),
        oncontextmenu: bind(&input, StageInput::on_context_menu),
    }
}

#[derive(Default)]
struct Gesture {
    /// The ID and position of each pointer that is down.
    pointers: Vec<(i32, Point)>,
    /// Where the first pointer went down, and on what.
    start: Point,
    target: Option<Target>,
    dragging: bool,
    /// Whether Shift was held, which extends the selection.
    multi_select: bool,
    /// Dropping the timer cancels the long press.
    long_press: Option<Timeout>,
    /// Once a gesture has opened a menu, it neither drags nor clicks.
    opened_menu: bool,
    /// Whether the gesture began on an arrow handle.
    draws_arrow: bool,
}

#[derive(Clone)]
struct StageInput {
    session: Session,
    renderer: Rc<Renderer>,
    overlay: OverlayHandle,
    stage: StageHandle,
    embed: bool,
    gesture: Rc<RefCell<Gesture>>,
}

impl StageInput {
    fn on_down(&self, event: &PointerEvent) {
        if event.button() != 0 {
            return;
        }
        dom::capture_pointer(&self.stage.canvas, event);
        dom::focus_ref(&self.stage.canvas);
        let (point, touch) = (position(event), dom::is_touch(event));
        let is_idle = !self.stage.draws_partition() && self.session.player().view().wire.is_none();
        let handle =
            self.renderer.handle_at(point, touch).filter(|_| is_idle && self.gesture.borrow().pointers.is_empty());
        if handle.is_some() {
            self.session.dispatch(Action::Wire(handle));
        }
        let mut gesture = self.gesture.borrow_mut();
        if handle.is_some() {
            *gesture = Gesture { start: point, draws_arrow: true, ..Gesture::default() };
        } else if gesture.pointers.is_empty() {
            let target = self.hit(point, touch);
            let long_press = touch.then(|| {
                let (input, position) = (self.clone(), dom::client_position(event));
                Timeout::new(LONG_PRESS_MS, move || input.open_menu(target, position))
            });
            *gesture =
                Gesture { start: point, target, multi_select: event.shift_key(), long_press, ..Gesture::default() };
        } else {
            gesture.long_press = None;
        }
        gesture.pointers.push((event.pointer_id(), point));
    }

    fn on_move(&self, event: &PointerEvent) {
        let (point, touch) = (position(event), dom::is_touch(event));
        self.session.dispatch_to_canvas(Action::WireTo(point.x, point.y));
        let mut gesture = self.gesture.borrow_mut();
        let Some(index) = gesture.pointers.iter().position(|(id, _)| *id == event.pointer_id()) else {
            if !touch {
                self.hover(self.hit(point, false));
            }
            return;
        };
        let previous = std::mem::replace(&mut gesture.pointers[index].1, point);
        if gesture.pointers.len() == 2 {
            return self.pinch(previous, point, gesture.pointers[1 - index].1);
        }
        if !gesture.dragging && is_drag(gesture.start, point) {
            (gesture.dragging, gesture.long_press) = (true, None);
        }
        if gesture.dragging && !gesture.opened_menu {
            let designing = self.session.player().is_designing();
            self.session.dispatch_to_canvas(match gesture.target {
                _ if gesture.draws_arrow => Action::Hover(self.hit(point, true)),
                _ if self.stage.draws_partition() => Action::Divider(Some((gesture.start, point))),
                Some(Target::Node(id)) if designing => Action::MoveGroup(id, point),
                Some(Target::Node(id)) => Action::Move(id, point.x, point.y),
                _ if gesture.multi_select => Action::Choose(SelectionAction::Drawn(gesture.start, point)),
                // One finger on an embed scrolls the host page.
                _ if touch && self.embed => return,
                _ => Action::Pan(point.x - previous.x, point.y - previous.y),
            });
        }
    }

    fn on_up(&self, event: &PointerEvent) {
        let (is_click, target, multi_select) = {
            let gesture = self.gesture.borrow();
            let is_only_pointer = matches!(gesture.pointers[..], [(id, _)] if id == event.pointer_id());
            (is_only_pointer && !gesture.dragging && !gesture.opened_menu, gesture.target, gesture.multi_select)
        };
        let divider = self.session.player().view().divider;
        self.release(event);
        if let Some((from, to)) = divider {
            self.stage.set_draws_partition(false);
            return self.session.dispatch(Action::Partition(from, to));
        }
        if self.end_design_drag(event) {
            return;
        }
        let may_follow = is_click
            && !matches!(target, Some(Target::Node(_) | Target::Flight(_)))
            && self.session.player().is_in_play();
        // A busy link is covered with moving dots, so a click picks one only while the run is paused.
        let is_for_link = target.is_some()
            && self.session.player().playing()
            && self.session.player().timeline().playground().is_none();
        if may_follow
            && !is_for_link
            && let Some(action) = self.renderer.follow_at(position(event))
        {
            return self.session.dispatch(action);
        }
        let on_boundary = self.renderer.is_on_boundary(position(event), dom::is_touch(event));
        match target {
            _ if !is_click => {}
            None | Some(Target::Link(..)) if on_boundary => self.session.dispatch(Action::Act(SimAction::HealAll {})),
            Some(Target::Node(id)) if multi_select => self.session.dispatch(Action::Choose(SelectionAction::Also(id))),
            target => self.stage.click(target),
        }
    }

    /// Completes the drag of an arrow or of a group. Returns whether the gesture was one of these.
    fn end_design_drag(&self, event: &PointerEvent) -> bool {
        let Gesture { draws_arrow, dragging, target, opened_menu, .. } = *self.gesture.borrow();
        let point = position(event);
        match target {
            // After a click on the handle, the next click chooses the callee.
            _ if draws_arrow && !dragging => {}
            _ if draws_arrow => self.stage.click(self.hit(point, true)),
            Some(Target::Node(id)) if dragging && !opened_menu && self.session.player().is_designing() => {
                let edit = self.session.player().drop_edit(id, point);
                self.session.dispatch(Action::Edit(Rc::new(edit)));
            }
            _ => return false,
        }
        true
    }

    fn on_context_menu(&self, event: &MouseEvent) {
        event.prevent_default();
        self.open_menu(self.hit(position(event), false), dom::client_position(event));
    }

    fn release(&self, event: &PointerEvent) {
        let ends_box_selection = {
            let mut gesture = self.gesture.borrow_mut();
            gesture.long_press = None;
            gesture.pointers.retain(|(id, _)| *id != event.pointer_id());
            gesture.multi_select && gesture.dragging
        };
        if self.session.player().view().divider.is_some() {
            self.session.dispatch_to_canvas(Action::Divider(None));
        }
        if ends_box_selection {
            self.session.dispatch(Action::Choose(SelectionAction::Enough));
        }
    }

    fn open_menu(&self, target: Option<Target>, position: (f64, f64)) {
        let long_press = !self.gesture.borrow().pointers.is_empty();
        self.gesture.borrow_mut().opened_menu = long_press;
        self.overlay.open(Overlay::Menu(MenuKind::context(target), MenuAnchor { position, long_press }));
    }

    fn hit(&self, point: Point, touch: bool) -> Option<Target> {
        let player = self.session.player();
        let is_drawing = self.stage.draws_partition() || player.view().wire.is_some() || player.is_designing();
        let skip_messages =
            is_drawing || player.is_in_play() && !player.has_tools() || !player.links_with_tools().is_empty();
        self.renderer.hit_stage(point, touch, skip_messages)
    }

    fn hover(&self, target: Option<Target>) {
        if self.session.player().view().hovered != target {
            self.session.dispatch_to_canvas(Action::Hover(target));
        }
    }

    /// Pans and zooms so that the point between the fingers stays between them.
    fn pinch(&self, previous: Point, current: Point, other: Point) {
        let midpoint = |finger: Point| Point::new((finger.x + other.x) / 2.0, (finger.y + other.y) / 2.0);
        let span = |finger: Point| finger.distance(other).max(1.0);
        let (from, to) = (midpoint(previous), midpoint(current));
        self.session.dispatch_to_canvas(Action::Pan(to.x - from.x, to.y - from.y));
        self.session.dispatch_to_canvas(Action::Zoom(span(current) / span(previous), to.x, to.y));
    }
}
