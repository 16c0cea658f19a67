//! The palette of common components, which are dragged to the canvas or added with a click.

use web_sys::Element;
use yew::prelude::*;

use crate::editor::{EditCommand, Page, Preset};
use crate::model::find_kind;
use crate::player::Action;
use crate::scene::{Icon, Point};
use crate::ui::browser::dom;
use crate::ui::components::widgets::{Button, IconImage, kind_classes};
use crate::ui::hooks::{is_drag, use_edit, use_language, use_renderer, use_session_handle, use_stage};

use super::controls::send;

#[component]
pub fn Palette() -> Html {
    let lang = use_language();
    let edit = use_edit();
    let query = use_state(String::new);
    let presets = Preset::search(&query);
    let label = lang.attr("Search: postgres, redis, api…");

    html! {
        <>
            <input
                type="search"
                class="search"
                placeholder={&label}
                aria-label={lang.attr("Find a component")}
                value={(*query).clone()}
                oninput={query.setter().to_callback().reform(|event: InputEvent| dom::input_value(&event))}
            />
            <ul class="tiles">
                for preset in &presets { <Tile key={preset.kind} name={preset.kind} title={preset.title} /> }
            </ul>
            <p class="about">
                if presets.is_empty() {
                    { lang.text("No component matches.") }
                } else {
                    { lang.text("Drop a component on its caller, or anywhere on the canvas. Drag from → to add a call.") }
                }
                { " " }<Button class="way" text="All components" onclick={send(&edit, EditCommand::Turn(Page::Parts))} />
            </p>
        </>
    }
}

#[derive(Properties, PartialEq)]
struct TileProps {
    /// The component kind.
    name: &'static str,
    title: &'static str,
}

fn client_point(event: &MouseEvent) -> Point {
    let (x, y) = dom::client_position(event);
    Point::new(x as f32, y as f32)
}

/// Returns the pointer's position on the canvas, if it is over it.
fn canvas_point(canvas: &NodeRef, event: &MouseEvent) -> Option<Point> {
    let (bounds, at) = (canvas.cast::<Element>()?.get_bounding_client_rect(), client_point(event));
    let (x, y) = (f64::from(at.x) - bounds.left(), f64::from(at.y) - bounds.top());
    ((0.0..bounds.width()).contains(&x) && (0.0..bounds.height()).contains(&y)).then(|| Point::new(x as f32, y as f32))
}

#[component]
fn Tile(&TileProps { name, title }: &TileProps) -> Html {
    let lang = use_language();
    let (edit, session, renderer, canvas) = (use_edit(), use_session_handle(), use_renderer(), use_stage().canvas);
    let button = use_node_ref();
    // Where the pointer went down, and whether it has been dragged since.
    let press = use_mut_ref(|| None::<(Point, bool)>);
    let ghost = use_state(|| None::<Point>);
    let Some(kind) = find_kind(name) else { return Html::default() };

    let onpointerdown = {
        let (press, button) = (press.clone(), button.clone());
        move |event: PointerEvent| {
            dom::capture_pointer(&button, &event);
            press.replace(Some((client_point(&event), false)));
        }
    };
    let onpointermove = {
        let (press, ghost, canvas, session) = (press.clone(), ghost.setter(), canvas.clone(), session.clone());
        move |event: PointerEvent| {
            let at = client_point(&event);
            let Some((start, dragged)) = *press.borrow() else { return };
            if dom::is_primary_button_down(&event) && (dragged || is_drag(start, at)) {
                press.replace(Some((start, true)));
                ghost.set(Some(at));
                let target = canvas_point(&canvas, &event).and_then(|at| renderer.hit_stage(at, true, true));
                session.dispatch_to_canvas(Action::Hover(target));
            }
        }
    };
    let insert = Callback::from(move |at: Option<Point>| {
        session.dispatch_to_canvas(Action::Hover(None));
        let insertion = session.player().insert_edit(name, at);
        edit.emit(insertion);
    });
    let onpointerup = {
        let (press, ghost, insert) = (press.clone(), ghost.setter(), insert.clone());
        move |event: PointerEvent| {
            ghost.set(None);
            let dragged = press.borrow().is_some_and(|(_, dragged)| dragged);
            if let Some(at) = canvas_point(&canvas, &event).filter(|_| dragged) {
                insert.emit(Some(at));
            }
        }
    };
    // The browser also reports a click after a drag. A key press has a click count of 0.
    let onclick = move |event: MouseEvent| {
        if !press.take().is_some_and(|(_, dragged)| dragged) || event.detail() == 0 {
            insert.emit(None);
        }
    };
    let icon = Icon::for_kind(name, kind.glyph);

    html! {
        <li class={kind_classes(kind)}>
            <button
                ref={button}
                data-preset={name}
                title={lang.attr(kind.about)}
                {onpointerdown}
                {onpointermove}
                {onpointerup}
                onpointercancel={ghost.setter().to_callback().reform(|_| None)}
                {onclick}
            >
                <IconImage {icon} /><span>{ lang.text(title) }</span>
            </button>
            if let Some(at) = *ghost {
                <span class="ghost" ~style={format!("left: {}px; top: {}px", at.x, at.y)}><IconImage {icon} /></span>
            }
        </li>
    }
}
