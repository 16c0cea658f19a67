//! The request trace and its toolbar.

use yew::prelude::*;

use crate::player::{Action, Looking, Tracing};
use crate::scene::{Area, Hit, Target};
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{use_renderer, use_session};
use crate::views::Kind;

use super::pane::{DrawnMessage, MessageButtons, Pane, ViewCanvas};

const CANVAS_LABEL: &str = "Trace of one request, with each message in a row below its cause. The up and down arrow \
    keys select a row. With Shift, they select a request.";

#[component]
pub fn TracePane() -> Html {
    let renderer = use_renderer();
    let session = use_session();
    let player = session.player();
    let trace = |tracing| session.callback(Action::Look(Looking::Trace(tracing)));
    let messages =
        (!player.playing()).then(|| requests_and_rows(&renderer.view_hits(Kind::Trace), player.traced().list));

    let tools = html! {
        <>
            <Button
                text="Slowest"
                title="Sort requests by slowest instead of latest (l)"
                pressed={player.trace_look().slowest}
                onclick={trace(Tracing::Slowest)}
            />
            <Button
                text="All chains"
                title="Include background activity, such as timers and heartbeats (o)"
                pressed={player.trace_look().everyone}
                onclick={trace(Tracing::Everyone)}
            />
            <Button
                text="‹"
                label="Next request"
                title="Next request (Shift+↓)"
                onclick={trace(Tracing::Request(1))}
            />
            <Button
                text="›"
                label="Previous request"
                title="Previous request (Shift+↑)"
                onclick={trace(Tracing::Request(-1))}
            />
            <Button text="−" label="Zoom out" title="Zoom out (u)" onclick={trace(Tracing::Zoom(2.0, None))} />
            <Button text="+" label="Zoom in" title="Zoom in (i)" onclick={trace(Tracing::Zoom(0.5, None))} />
            <Button
                text="Latest"
                title="Follow the most recently completed request (End)"
                onclick={trace(Tracing::Last)}
            />
        </>
    };

    html! {
        <Pane kind={Kind::Trace} {tools}>
            <div class="surface">
                <ViewCanvas kind={Kind::Trace} label={CANVAS_LABEL} />
                if let Some((requests, rows)) = messages {
                    <MessageButtons label="Requests" messages={requests} />
                    <MessageButtons label="Rows" messages={rows} />
                }
            </div>
        </Pane>
    }
}

/// Splits the messages into those in the request list, which is `list_width` pixels wide, and the trace's rows.
fn requests_and_rows(hits: &[Hit], list_width: f32) -> (Vec<DrawnMessage>, Vec<DrawnMessage>) {
    let (mut requests, mut rows) = (Vec::new(), Vec::new());
    for hit in hits {
        if let (Target::Flight(record), Area::Path { from, via, .. }) = (hit.target, hit.area) {
            let group = if from.x < list_width { &mut requests } else { &mut rows };
            group.push(DrawnMessage { record, start: via, end: None });
        }
    }
    // Each row has two hit areas, so that there is no gap between rows.
    requests.dedup_by_key(|message| message.record);
    rows.dedup_by_key(|message| message.record);
    (requests, rows)
}
