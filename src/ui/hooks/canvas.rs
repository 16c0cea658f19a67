//! Connects `<canvas>` elements to the renderer.

use std::rc::Rc;

use gloo::events::{EventListener, EventListenerOptions};
use gloo::utils::{document, window};
use wasm_bindgen::JsCast;
use web_sys::HtmlCanvasElement;
use yew::prelude::*;

use crate::player::{Action, SIDE_NAME_HEIGHT};
use crate::scene::{Insets, Point};
use crate::ui::browser::dom;
use crate::ui::browser::observers::{SizeObserver, ViewportObserver};
use crate::ui::canvas::Renderer;
use crate::ui::session::{Event, Session};
use crate::views::ViewKind;

use super::session::use_session_handle;

#[hook]
pub fn use_renderer() -> Rc<Renderer> {
    use_context().expect("the app provides a renderer")
}

/// What the page puts on top of the stage's canvas.
#[derive(Clone, Copy, PartialEq)]
pub enum StageCover {
    Nothing,
    /// The name of a compared run.
    SideName,
    /// A step's button.
    Step,
    /// A step's button, and its tool or its verdict at the top.
    StepWithBar,
}

/// Paints the stage on `canvas` and tracks the canvas's size, its visibility and the wheel.
#[hook]
pub fn use_stage_canvas(canvas: &NodeRef, embed: bool, cover: StageCover) {
    let session = use_session_handle();
    let renderer = use_renderer();

    use_effect_with((canvas.clone(), embed), {
        let (session, renderer) = (session.clone(), renderer.clone());
        move |(canvas, _)| {
            let canvas = mounted(canvas);
            renderer.attach_stage(&canvas);
            let guards = (watch_visibility(&canvas, &renderer, embed), zoom_on_wheel(&canvas, session, embed));
            move || {
                drop(guards);
                renderer.detach_stage();
            }
        }
    });

    use_effect_with((canvas.clone(), cover), move |(canvas, _)| {
        let canvas = mounted(canvas);
        let resize = {
            let canvas = canvas.clone();
            move || {
                measure(&canvas, &session, &renderer, cover);
                // The nodes' buttons carry their positions, which depend on the size.
                session.emit(Event::Updated);
            }
        };
        resize();
        let observer = SizeObserver::new(&canvas, resize);
        move || drop(observer)
    });
}

/// Paints a linked view on the canvas that gets the returned reference.
#[hook]
pub fn use_view_canvas(kind: ViewKind) -> NodeRef {
    let canvas = use_node_ref();
    let renderer = use_renderer();
    use_effect_with((canvas.clone(), kind), move |(canvas, kind)| {
        let canvas = mounted(canvas);
        renderer.attach_view(*kind, canvas.clone());
        let observer = SizeObserver::new(&canvas, {
            let renderer = renderer.clone();
            move || renderer.request_frame()
        });
        move || {
            drop(observer);
            renderer.detach_view(&canvas);
        }
    });
    canvas
}

fn mounted(canvas: &NodeRef) -> HtmlCanvasElement {
    canvas.cast().expect("effects run after the canvas is mounted")
}

fn measure(canvas: &HtmlCanvasElement, session: &Session, renderer: &Renderer, cover: StageCover) {
    let (width, height) = (canvas.client_width(), canvas.client_height());
    let is_low = height < 400;
    let top = match cover {
        StageCover::Nothing => 0.0,
        StageCover::SideName => SIDE_NAME_HEIGHT,
        StageCover::Step if is_low => 4.0,
        StageCover::Step => 24.0,
        StageCover::StepWithBar if is_low => 34.0,
        StageCover::StepWithBar => 44.0,
    };
    session.dispatch_to_canvas(Action::Inset(Insets { top, ..Insets::default() }));
    if width > 0 && height > 0 {
        renderer.resize_stage(width as f32, height as f32, dom::pixel_ratio() * dom::css_scale(canvas));
        let page = canvas.get_bounding_client_rect();
        let origin = Point::new(page.left() as f32, page.top() as f32);
        session.with_player_mut(|player| player.locate_canvas(origin, dom::css_scale(canvas) as f32));
    }
}

fn watch_visibility(
    canvas: &HtmlCanvasElement,
    renderer: &Rc<Renderer>,
    embed: bool,
) -> (Option<ViewportObserver>, [EventListener; 2]) {
    let viewport = ViewportObserver::new(canvas, {
        let renderer = renderer.clone();
        move |in_viewport| {
            renderer.set_visible(in_viewport && !document().hidden());
            if embed && !in_viewport {
                renderer.release_stage();
            }
        }
    });
    let tab = EventListener::new(&document(), "visibilitychange", {
        let renderer = renderer.clone();
        move |_| renderer.set_visible(!document().hidden())
    });
    // A printout includes the embeds that are offscreen.
    let print = EventListener::new(&window(), "beforeprint", {
        let renderer = renderer.clone();
        move |_| renderer.paint_stage()
    });
    (viewport, [tab, print])
}

/// Yew would register the listener on the app's root, where a non-passive wheel listener slows all scrolling.
fn zoom_on_wheel(canvas: &HtmlCanvasElement, session: Session, embed: bool) -> EventListener {
    EventListener::new_with_options(canvas, "wheel", EventListenerOptions::enable_prevent_default(), move |event| {
        let event: &WheelEvent = event.unchecked_ref();
        // Browsers report a trackpad pinch as the wheel with Ctrl. Without Ctrl, the wheel scrolls an embed's host
        // page.
        if embed && !event.ctrl_key() {
            return;
        }
        event.prevent_default();
        let pixels_per_e_fold = if event.ctrl_key() { 120.0 } else { 500.0 };
        let factor = libm::exp(-dom::wheel_delta(event) / pixels_per_e_fold).clamp(0.5, 2.0);
        let (x, y) = dom::local_position(event);
        session.dispatch_to_canvas(Action::Zoom(factor as f32, x, y));
    })
}
