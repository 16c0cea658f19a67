//! The faults of a design, as bars that can be moved, resized and deleted.

use web_sys::Element;
use yew::prelude::*;

use crate::player::{Action, FaultAction, FaultBar, Player, fault_bars};
use crate::sim::{CompactSort, Micros, Time};
use crate::ui::browser::dom;
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{use_language, use_selector, use_session_handle};

use super::scale::Scale;

/// A dragged edge snaps to this grid, which is also the shortest duration.
const GRID: Micros = Micros::ms(500);
const KEY_STEP_MICROS: i64 = 1_000_000;
/// A press that moves fewer pixels than this is a click.
const MIN_DRAG_PIXELS: i32 = 3;
const HELP: &str = "Drag to move it, or drag an edge to resize it. Keys: arrows, Shift+arrows, Delete.";

/// The part of a bar that is being moved.
#[derive(Clone, Copy, PartialEq)]
enum Grip {
    Whole,
    Start,
    End,
}

#[derive(Clone, PartialEq)]
struct Drag {
    bar: FaultBar,
    grip: Grip,
    /// The pointer's position when it went down.
    origin: i32,
}

/// Returns a bar after one of its parts has moved by some microseconds. A bar without an end reaches `right_edge`.
fn shifted(bar: &FaultBar, grip: Grip, by: i64, right_edge: Time) -> FaultBar {
    let shift = |time: Time| Time((time.0.saturating_add_signed(by) + GRID.0 / 2) / GRID.0 * GRID.0);
    let latest_start = |end: Time| Time(end.0.saturating_sub(GRID.0));
    let (start, end) = match grip {
        Grip::Whole => {
            let start = shift(bar.start).min(latest_start(right_edge));
            (start, bar.end.map(|end| start + end.since(bar.start)))
        }
        Grip::Start => (shift(bar.start).min(latest_start(bar.end.unwrap_or(right_edge))), bar.end),
        Grip::End => (bar.start, Some(shift(bar.end.unwrap_or(right_edge)).max(bar.start + GRID))),
    };
    FaultBar { start, end, ..bar.clone() }
}

fn move_to(bar: &FaultBar) -> Option<Action> {
    Some(Action::Fault(FaultAction::Move(bar.index?, bar.start, bar.end)))
}

fn key_action(bar: &FaultBar, event: &KeyboardEvent, right_edge: Time) -> Option<Action> {
    let grip = if event.shift_key() { Grip::End } else { Grip::Whole };
    match event.key().as_str() {
        "ArrowLeft" => move_to(&shifted(bar, grip, -KEY_STEP_MICROS, right_edge)),
        "ArrowRight" => move_to(&shifted(bar, grip, KEY_STEP_MICROS, right_edge)),
        "Delete" | "Backspace" => Some(Action::Fault(FaultAction::Remove(bar.index?))),
        _ => None,
    }
}

#[component]
pub fn FaultBars() -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let track = use_node_ref();
    let drag = use_mut_ref(|| None::<Drag>);
    let preview = use_state_eq(|| None::<FaultBar>);
    let times = use_selector(Player::time_bar);
    let scale = Scale { start: times.start, end: times.end };
    let mut bars = use_selector(fault_bars);
    let Some(last_row) = bars.iter().map(|bar| bar.row).max() else { return Html::default() };
    // A bar keeps its element, and so the focus, when it is moved past another.
    bars.compact_sort_by(|a, b| a.label.cmp(&b.label));

    let dragged = Callback::from({
        let (drag, track) = (drag.clone(), track.clone());
        move |event: PointerEvent| {
            let Drag { bar, grip, origin } = drag.borrow().clone()?;
            let pixels = Some(event.client_x() - origin).filter(|pixels| pixels.abs() >= MIN_DRAG_PIXELS)?;
            let fraction = f64::from(pixels) / track.cast::<Element>()?.get_bounding_client_rect().width();
            Some(shifted(&bar, grip, (fraction * scale.end.since(scale.start).0 as f64) as i64, scale.end))
        }
    });
    let onpointermove = {
        let (dragged, preview) = (dragged.clone(), preview.setter());
        move |event| preview.set(dragged.emit(event))
    };
    let end_drag = Callback::from({
        let (drag, preview, session) = (drag.clone(), preview.setter(), session.clone());
        move |dropped: Option<FaultBar>| {
            drag.take();
            preview.set(None);
            dropped.as_ref().and_then(move_to).into_iter().for_each(|action| session.dispatch(action));
        }
    });

    let render = |bar: &FaultBar| {
        let onpointerdown = {
            let (bar, drag, track) = (bar.clone(), drag.clone(), track.clone());
            move |event: PointerEvent| {
                let grip = match () {
                    () if bar.index.is_none() || event.button() != 0 || dom::target_matches(&event, "button") => return,
                    () if dom::target_matches(&event, ".start") => Grip::Start,
                    () if dom::target_matches(&event, ".end") => Grip::End,
                    () => Grip::Whole,
                };
                dom::capture_pointer(&track, &event);
                drag.replace(Some(Drag { bar: bar.clone(), grip, origin: event.client_x() }));
            }
        };
        let onkeydown = {
            let (bar, session) = (bar.clone(), session.clone());
            move |event: KeyboardEvent| {
                if let Some(action) = key_action(&bar, &event, scale.end) {
                    dom::consume(&event);
                    session.dispatch(action);
                }
            }
        };
        let bar = preview.as_ref().filter(|dragged| dragged.index == bar.index).unwrap_or(bar);
        let end = bar.end.map_or(scale.end, |end| end.min(scale.end));
        let style = format!("--row: {}; {}; {}", bar.row, scale.style("--start", bar.start), scale.style("--end", end));
        let help = match bar.index {
            _ if bar.is_dangling => "Its target is not in the design now.",
            Some(_) => HELP,
            None => "A scheduled event. Change it under All settings.",
        };
        let text = bar.describe();
        html! {
            <div
                class={classes!("fault-bar", bar.index.is_none().then_some("fixed"), bar.is_dangling.then_some("dangling"))}
                role="group"
                tabindex="0"
                aria-label={lang.attr(&text)}
                title={format!("{text}\n{}", lang.translate(help))}
                ~style={style}
                {onpointerdown}
                {onkeydown}
            >
                <span>{ lang.text(&text) }</span>
                if let Some(index) = bar.index {
                    <Button text="×" label="Delete this fault" onclick={session.callback(Action::Fault(FaultAction::Remove(index)))} />
                    <i class="start" />
                    <i class="end" />
                }
            </div>
        }
    };
    let bars: Html = bars.iter().filter(|bar| bar.start <= scale.end).map(render).collect();

    html! {
        <div
            ref={track}
            class="fault-bars"
            ~style={format!("--rows: {}", last_row + 1)}
            {onpointermove}
            onpointerup={end_drag.reform(move |event| dragged.emit(event))}
            onpointercancel={end_drag.reform(|_| None)}
        >
            { bars }
        </div>
    }
}
