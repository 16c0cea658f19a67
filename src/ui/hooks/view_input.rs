//! Pointer, wheel and keyboard input on a linked view's canvas.

use std::cell::Cell;
use std::rc::Rc;

use yew::prelude::*;

use crate::player::{Action, ChartAction, TraceAction, ViewAction, charts_key, space_time_key, trace_key};
use crate::scene::{Point, Target};
use crate::sim::RecordId;
use crate::ui::browser::dom;
use crate::ui::canvas::Renderer;
use crate::ui::session::Session;
use crate::views::ViewKind;

use super::canvas::use_renderer;
use super::overlay::{MenuAnchor, MenuKind, Overlay, OverlayHandle, use_overlay};
use super::pointer::{bind, is_drag, position};
use super::session::use_session_handle;

/// Pixels of vertical drag per lifeline scrolled.
const ROW_HEIGHT: f32 = 14.0;

/// A drag that starts within this many pixels of a message's arrival moves the arrival.
const GRAB_DISTANCE: f32 = 14.0;

/// A view leaves the events that it does not use as `None`.
#[derive(Default)]
pub struct ViewHandlers {
    pub onpointerdown: Option<Callback<PointerEvent>>,
    pub onpointermove: Option<Callback<PointerEvent>>,
    pub onpointerup: Option<Callback<PointerEvent>>,
    pub onpointercancel: Option<Callback<PointerEvent>>,
    pub onpointerleave: Option<Callback<PointerEvent>>,
    pub onclick: Option<Callback<MouseEvent>>,
    pub oncontextmenu: Option<Callback<MouseEvent>>,
    pub onwheel: Option<Callback<WheelEvent>>,
    pub onkeydown: Option<Callback<KeyboardEvent>>,
}

#[hook]
pub fn use_view_input(kind: ViewKind, canvas: &NodeRef) -> ViewHandlers {
    let input = Rc::new(ViewInput {
        kind,
        canvas: canvas.clone(),
        session: use_session_handle(),
        renderer: use_renderer(),
        overlay: use_overlay(),
        press: use_ref(Cell::default),
    });
    if matches!(kind, ViewKind::State | ViewKind::Both) {
        return ViewHandlers { onclick: Some(bind(&input, ViewInput::on_state_click)), ..ViewHandlers::default() };
    }
    let onkeydown = Some(bind(&input, ViewInput::on_key));
    if kind == ViewKind::Charts {
        let point = bind(&input, |input, event: &PointerEvent| input.point_at(Some(position(event))));
        return ViewHandlers {
            onpointerdown: Some(point.clone()),
            onpointermove: Some(point),
            onpointerleave: Some(bind(&input, |input, _| input.point_at(None))),
            onclick: Some(bind(&input, ViewInput::on_chart_click)),
            onkeydown,
            ..ViewHandlers::default()
        };
    }
    ViewHandlers {
        onpointerdown: Some(bind(&input, ViewInput::on_down)),
        onpointermove: Some(bind(&input, ViewInput::on_move)),
        onpointerup: Some(bind(&input, ViewInput::on_up)),
        onpointercancel: Some(bind(&input, |input, _| input.press.set(None))),
        onpointerleave: Some(bind(&input, ViewInput::on_leave)),
        onclick: None,
        oncontextmenu: Some(bind(&input, ViewInput::on_context_menu)),
        onwheel: Some(bind(&input, ViewInput::on_wheel)),
        onkeydown,
    }
}

/// A pointer that is down.
#[derive(Clone, Copy)]
struct Press {
    pointer: i32,
    start: Point,
    last: Point,
    dragging: bool,
    target: Option<Target>,
    /// The message whose arrival is being dragged.
    grabbed: Option<RecordId>,
}

struct ViewInput {
    kind: ViewKind,
    canvas: NodeRef,
    session: Session,
    renderer: Rc<Renderer>,
    overlay: OverlayHandle,
    press: Rc<Cell<Option<Press>>>,
}

impl ViewInput {
    fn on_down(&self, event: &PointerEvent) {
        if event.button() != 0 {
            return;
        }
        dom::capture_pointer(&self.canvas, event);
        dom::focus_ref(&self.canvas);
        let (point, touch) = (position(event), dom::is_touch(event));
        let target = self.renderer.hit_view(self.kind, point, touch);
        // A finger grabs only the selected message, so that scrolling cannot change the run by accident.
        let can_grab = self.kind == ViewKind::SpaceTime && (!touch || self.session.player().view().selected == target);
        let grabbed = match target {
            Some(Target::Flight(record)) if can_grab && self.is_near_arrival(record, point.x) => Some(record),
            _ => None,
        };
        let pointer = event.pointer_id();
        self.press.set(Some(Press { pointer, start: point, last: point, dragging: false, target, grabbed }));
    }

    fn on_move(&self, event: &PointerEvent) {
        let point = position(event);
        self.point_at(Some(point));
        let Some(mut press) = self.press.get().filter(|press| press.pointer == event.pointer_id()) else {
            return self.session.dispatch_to_canvas(Action::Hover(self.renderer.hit_view(self.kind, point, false)));
        };
        let previous = std::mem::replace(&mut press.last, point);
        press.dragging |= is_drag(press.start, point);
        match (press.grabbed, self.kind) {
            _ if !press.dragging => {}
            (Some(record), _) => self.dispatch_view_action(ViewAction::Drag(record, point.x)),
            (None, ViewKind::Trace) => {
                self.dispatch_view_action(ViewAction::Trace(TraceAction::Pan(point.x - previous.x)))
            }
            (None, _) => {
                // The diagram scrolls by whole lifelines. The remainder carries over to the next move.
                let rows = ((previous.y - point.y) / ROW_HEIGHT) as i32;
                press.last.y = previous.y - rows as f32 * ROW_HEIGHT;
                self.dispatch_view_action(ViewAction::Scroll(rows));
                self.dispatch_view_action(ViewAction::Pan(point.x - previous.x));
            }
        }
        self.press.set(Some(press));
    }

    fn on_up(&self, event: &PointerEvent) {
        let Some(press) = self.press.take().filter(|press| press.pointer == event.pointer_id()) else { return };
        if press.dragging {
            if press.grabbed.is_some() {
                self.session.dispatch(Action::Look(ViewAction::Drop));
            }
        } else if press.target.is_some() {
            self.session.dispatch(Action::Select(press.target));
        } else if self.kind == ViewKind::SpaceTime {
            let Some(time) = self.session.player().diagram_time_at(press.start.x) else { return };
            self.session.go_to(time, None);
        }
    }

    fn on_leave(&self, _: &PointerEvent) {
        self.point_at(None);
        self.session.dispatch_to_canvas(Action::Hover(None));
    }

    fn on_state_click(&self, event: &MouseEvent) {
        let select =
            self.renderer.hit_view(self.kind, position(event), false).map(|target| Action::Select(Some(target)));
        let action = select.or_else(|| self.session.player().offer_to_follow(position(event)));
        action.into_iter().for_each(|action| self.session.dispatch(action));
    }

    fn on_chart_click(&self, event: &MouseEvent) {
        let Some(time) = self.session.player().chart_time_at(position(event)) else { return };
        self.session.go_to(time, None);
    }

    fn on_context_menu(&self, event: &MouseEvent) {
        if let Some(target) = self.renderer.hit_view(self.kind, position(event), false) {
            event.prevent_default();
            self.overlay.open(Overlay::Menu(MenuKind::Target(target), MenuAnchor::at(dom::client_position(event))));
        }
    }

    /// The wheel zooms the time axis. With Shift, or over the trace's request list, it scrolls.
    fn on_wheel(&self, event: &WheelEvent) {
        // Without Ctrl, the wheel scrolls an embed's host page.
        if !event.ctrl_key() && dom::target_matches(event, ".embed-figure") {
            return;
        }
        let delta = dom::wheel_delta(event);
        let step = if delta + event.delta_x() > 0.0 { 1 } else { -1 };
        let (factor, x) = (libm::exp(delta / 500.0).clamp(0.5, 2.0), position(event).x);
        let over_list = x < self.session.player().trace_layout().list;
        self.dispatch_view_action(match (self.kind, event.shift_key()) {
            (ViewKind::Trace, _) if over_list => ViewAction::Trace(TraceAction::List(step)),
            (ViewKind::Trace, true) => ViewAction::Trace(TraceAction::Scroll(step)),
            (ViewKind::Trace, false) => ViewAction::Trace(TraceAction::Zoom(factor, Some(x))),
            (_, true) => ViewAction::Scroll(step),
            (_, false) => ViewAction::Zoom(factor),
        });
    }

    fn on_key(&self, event: &KeyboardEvent) {
        if dom::has_modifier(event) {
            return;
        }
        let (key, shift) = (event.key(), event.shift_key());
        let pointed_at = self.session.player().hovered_time();
        if let (ViewKind::Charts, "Enter", Some(time)) = (self.kind, key.as_str(), pointed_at) {
            dom::consume(event);
            return self.session.go_to(time, None);
        }
        let action = match self.kind {
            ViewKind::Charts => charts_key(&key),
            ViewKind::Trace => trace_key(&key, shift),
            _ => space_time_key(&self.session.player(), &key, shift),
        };
        if let Some(action) = action {
            dom::consume(event);
            self.session.dispatch(action);
        }
    }

    fn dispatch_view_action(&self, action: ViewAction) {
        self.session.dispatch_to_canvas(Action::Look(action));
    }

    fn point_at(&self, point: Option<Point>) {
        self.dispatch_view_action(match self.kind {
            ViewKind::Trace => ViewAction::Trace(TraceAction::Point(point)),
            ViewKind::Charts => ViewAction::Chart(ChartAction::Point(point)),
            _ => ViewAction::Point(point),
        });
    }

    fn is_near_arrival(&self, record: RecordId, x: f32) -> bool {
        let player = self.session.player();
        let timeline = player.timeline();
        let due = timeline.run().world.flight(record).map(|flight| flight.due);
        let arrived = || timeline.log().iter().rev().find(|later| later.cause == record).map(|later| later.at);
        due.or_else(arrived).is_some_and(|time| (player.diagram_x_of(time) - x).abs() <= GRAB_DISTANCE)
    }
}
