//! The time slider and its markers.

use web_sys::Element;
use yew::prelude::*;

use crate::player::Action;
use crate::sim::{Time, format_time};
use crate::timeline::{Mark, MarkKind};
use crate::ui::browser::dom;
use crate::ui::hooks::{use_language, use_session};

use super::scale::Scale;

/// The limit applies separately to the run's markers and to the user's actions.
const MAX_MARKERS: usize = 400;

/// About the width of one marker, in [`Scale`] units.
const MARKER_WIDTH: u64 = Scale::WIDTH / 400;

/// The scrub bar, with markers for faults, actions, bookmarks and breakpoints.
#[component]
pub fn TimeSlider() -> Html {
    let lang = use_language();
    let session = use_session();
    let slider = use_node_ref();
    let player = session.player();
    let timeline = player.timeline();
    let (now, length) = (player.shown_timeline().now(), player.time_bar().end);
    let scale = Scale { start: player.time_bar().start, end: length };

    let marker = |class: &'static str, time: Time, description: &str| {
        let title = lang.attr(&tr!("{}: {description}", format_time(time)));
        html! { if time >= scale.start { <i class={classes!("mark", class)} {title} ~style={scale.style("left", time)} /> } }
    };
    let actions = timeline.actions().iter().take(MAX_MARKERS).enumerate();
    let actions = actions.map(|(index, action)| {
        marker("act", action.at, &tr!("your action: {}", timeline.branch().describe_standard(index, timeline)))
    });
    // Of overlapping markers of one kind, only the first is drawn.
    let mut previous = None;
    let is_distinct = |mark: &&Mark| {
        let slot = (mark.kind, scale.position(mark.at) / MARKER_WIDTH);
        previous.replace(slot) != Some(slot)
    };
    let events = timeline.marks().marks().iter().filter(is_distinct).take(MAX_MARKERS).map(|mark| {
        let (class, description) = describe(mark.kind);
        marker(class, mark.at, &tr!("{description} {}", timeline.run().world.name(mark.node)))
    });

    let seek = session.callback_with({
        let slider = slider.clone();
        move |event: PointerEvent| {
            let bounds = slider.cast::<Element>().expect("the slider fired the event").get_bounding_client_rect();
            Action::Seek(scale.time_at((f64::from(event.client_x()) - bounds.left()) / bounds.width().max(1.0)))
        }
    });
    let onpointerdown = seek.reform({
        let slider = slider.clone();
        move |event: PointerEvent| {
            dom::capture_pointer(&slider, &event);
            dom::focus_ref(&slider);
            event
        }
    });
    let onpointermove = move |event: PointerEvent| {
        if dom::is_primary_button_down(&event) {
            seek.emit(event);
        }
    };
    let onkeydown = {
        let session = session.clone();
        move |event: KeyboardEvent| {
            if let Some(action) = key_action(&event) {
                event.prevent_default();
                session.dispatch(action);
            }
        }
    };

    html! {
        <div
            ref={slider}
            class="bar"
            role="slider"
            tabindex="0"
            aria-label={lang.attr("Time")}
            aria-valuemin="0"
            aria-valuemax={format_time(length)}
            aria-valuenow={format_time(now)}
            aria-valuetext={lang.attr(&tr!("{} of {} seconds", format_time(now), format_time(length)))}
            {onpointerdown}
            {onpointermove}
            {onkeydown}
        >
            <i class="reached" ~style={scale.style("width", timeline.reached())} />
            <i class="done" ~style={scale.style("width", now)} />
            { actions.collect::<Html>() }
            { events.collect::<Html>() }
            for time in player.bookmarks() { { marker("flag", *time, "bookmark") } }
            for time in player.hits() { { marker("stop", time, "breakpoint") } }
            <i class="mark cursor" ~style={scale.style("left", now)} />
        </div>
    }
}

/// Returns a marker's class and the words that precede the node's name in its tooltip.
fn describe(kind: MarkKind) -> (&'static str, &'static str) {
    match kind {
        MarkKind::Fault => ("fault", "fault at"),
        MarkKind::Recovery => ("recovery", "recovery of"),
        MarkKind::Change => ("change", "change at"),
        MarkKind::Notice => ("notice", "suspicion by"),
        MarkKind::News => ("notice", "event at"),
        MarkKind::Violation => ("violation", "property violated at"),
    }
}

fn key_action(event: &KeyboardEvent) -> Option<Action> {
    let seconds = if event.shift_key() { 5 } else { 1 };
    Some(match event.key().as_str() {
        "ArrowRight" | "ArrowUp" => Action::Skip(seconds),
        "ArrowLeft" | "ArrowDown" => Action::Skip(-seconds),
        "Home" => Action::Seek(Time::ZERO),
        " " => Action::Toggle,
        "." => Action::StepOn,
        "," => Action::StepBack,
        _ => return None,
    })
}
