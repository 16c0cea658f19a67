//! The parts that the linked views share.

use yew::prelude::*;

use crate::player::{Action, ViewAction};
use crate::scene::{Point, Target};
use crate::sim::{RecordId, format_time};
use crate::trace::describe_record;
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{use_language, use_session, use_session_handle, use_view_canvas, use_view_input};
use crate::views::ViewKind;

const MAX_MESSAGE_BUTTONS: usize = 60;

#[derive(Properties, PartialEq)]
pub struct PaneProps {
    pub kind: ViewKind,
    pub tools: Html,
    pub children: Html,
}

/// A view's frame, with its title, tools and close button.
#[component]
pub fn Pane(PaneProps { kind, tools, children }: &PaneProps) -> Html {
    let lang = use_language();
    let session = use_session_handle();

    html! {
        <div class={format!("pane pane-{}", kind.name())} role="group" aria-label={lang.attr(kind.title())}>
            <header>
                <h3>{ lang.text(kind.title()) }</h3>
                <span class="tools">{ tools.clone() }</span>
                <Button
                    class="icon"
                    text="×"
                    label={tr!("Close {}", kind.title())}
                    onclick={session.callback(Action::Look(ViewAction::Open(*kind)))}
                />
            </header>
            { children.clone() }
        </div>
    }
}

#[derive(Properties, PartialEq)]
pub struct ViewCanvasProps {
    pub kind: ViewKind,
    pub label: AttrValue,
}

#[component]
pub fn ViewCanvas(ViewCanvasProps { kind, label }: &ViewCanvasProps) -> Html {
    let lang = use_language();
    let canvas = use_view_canvas(*kind);
    let input = use_view_input(*kind, &canvas);

    html! {
        <canvas
            ref={canvas}
            tabindex="0"
            data-view={kind.name()}
            aria-label={lang.attr(label)}
            onpointerdown={input.onpointerdown}
            onpointermove={input.onpointermove}
            onpointerup={input.onpointerup}
            onpointercancel={input.onpointercancel}
            onpointerleave={input.onpointerleave}
            onclick={input.onclick}
            oncontextmenu={input.oncontextmenu}
            onwheel={input.onwheel}
            onkeydown={input.onkeydown}
        />
    }
}

/// A message as a view draws it.
#[derive(Clone, Copy, PartialEq)]
pub struct DrawnMessage {
    pub record: RecordId,
    pub start: Point,
    pub end: Option<Point>,
}

#[derive(Properties, PartialEq)]
pub struct MessageButtonsProps {
    pub label: AttrValue,
    pub messages: Vec<DrawnMessage>,
}

/// Visually hidden buttons for a view's messages. The `data-` attributes tell automated tests where each is drawn.
#[component]
pub fn MessageButtons(MessageButtonsProps { label, messages }: &MessageButtonsProps) -> Html {
    let lang = use_language();
    let session = use_session();
    let player = session.player();
    let timeline = player.timeline();

    let pixels = |coordinate: f32| (coordinate as i32).to_string();
    let buttons = messages.iter().filter_map(|&DrawnMessage { record, start, end }| {
        let sent = timeline.log().get(record)?;
        let select = Action::Select(Some(Target::Flight(record)));
        Some(html! {
            <button
                key={record.0}
                data-x={pixels(start.x)}
                data-y={pixels(start.y)}
                data-to-x={end.map(|end| pixels(end.x))}
                data-to-y={end.map(|end| pixels(end.y))}
                onclick={session.callback(select.clone())}
                onfocus={session.callback(select)}
            >
                { lang.text(&tr!("{} {}", format_time(sent.at), describe_record(sent, &timeline.run().world))) }
            </button>
        })
    });

    html! {
        <div class="unseen" role="group" aria-label={lang.attr(label)}>{ for buttons.take(MAX_MESSAGE_BUTTONS) }</div>
    }
}
