//! The linked views below the stage.

mod charts;
mod log;
mod pane;
mod space_time;
mod trace;

use gloo::utils::window;
use web_sys::Element;
use yew::prelude::*;

use crate::player::LogFilter;
use crate::ui::browser::dom;
use crate::ui::hooks::{use_language, use_selector};
use crate::views::ViewKind;

use charts::ChartsPane;
pub use log::Log;
pub use pane::ViewCanvas;
use space_time::SpaceTimePane;
use trace::TracePane;

/// In pixels.
const PREFERRED_HEIGHT: f64 = 248.0;
const MIN_HEIGHT: f64 = 96.0;
const MAX_HEIGHT: f64 = 720.0;
const KEYBOARD_STEP: f64 = 24.0;

/// Stays mounted while no view is open, so that its height and the log's filter survive.
#[component]
pub fn Dock() -> Html {
    let lang = use_language();
    let open = use_selector(|player| player.views().to_vec());
    let height = use_state_eq(initial_height);
    let filter = use_state_eq(LogFilter::default);
    if open.is_empty() {
        return Html::default();
    }

    let pane = |kind: &ViewKind| match kind {
        ViewKind::SpaceTime => html! { <SpaceTimePane key={kind.name()} /> },
        ViewKind::Trace => html! { <TracePane key={kind.name()} /> },
        ViewKind::Charts => html! { <ChartsPane key={kind.name()} /> },
        ViewKind::Log => html! { <Log key={kind.name()} filter={&filter} is_docked=true /> },
        ViewKind::State | ViewKind::Both | ViewKind::Pinned => Html::default(),
    };
    let on_resize = height.setter().to_callback().reform(|height: f64| height.clamp(MIN_HEIGHT, MAX_HEIGHT));

    html! {
        <section
            class="dock"
            aria-label={lang.attr("Views")}
            ~style={format!("height: {}px", *height)}
        >
            <ResizeHandle height={*height} {on_resize} />
            { open.iter().map(pane).collect::<Html>() }
        </section>
    }
}

fn initial_height() -> f64 {
    let viewport = window().inner_height().ok().and_then(|height| height.as_f64()).unwrap_or(800.0);
    PREFERRED_HEIGHT.clamp(0.18 * viewport, 0.3 * viewport)
}

#[derive(Properties, PartialEq)]
struct ResizeHandleProps {
    height: f64,
    on_resize: Callback<f64>,
}

/// The dock's draggable top edge.
#[component]
fn ResizeHandle(props: &ResizeHandleProps) -> Html {
    let lang = use_language();
    let handle = use_node_ref();
    let height = props.height;

    let onkeydown = {
        let on_resize = props.on_resize.clone();
        move |event: KeyboardEvent| {
            match event.key().as_str() {
                "ArrowUp" => on_resize.emit(height + KEYBOARD_STEP),
                "ArrowDown" => on_resize.emit(height - KEYBOARD_STEP),
                _ => return,
            }
            dom::consume(&event);
        }
    };
    let onpointerdown = {
        let handle = handle.clone();
        move |event: PointerEvent| dom::capture_pointer(&handle, &event)
    };
    let onpointermove = {
        let on_resize = props.on_resize.clone();
        move |event: PointerEvent| {
            let top = event.target_unchecked_into::<Element>().get_bounding_client_rect().top();
            let growth = top - f64::from(event.client_y());
            if dom::is_primary_button_down(&event) && growth.abs() >= 1.0 {
                on_resize.emit(height + growth);
            }
        }
    };

    html! {
        <div
            ref={handle}
            class="grip"
            role="separator"
            tabindex="0"
            aria-orientation="horizontal"
            aria-valuenow={(height as u32).to_string()}
            aria-label={lang.attr("Resize the views")}
            {onkeydown}
            {onpointerdown}
            {onpointermove}
        />
    }
}
