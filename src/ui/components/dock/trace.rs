//! The request trace and its toolbar.

use yew::prelude::*;

use crate::player::{Action, TraceAction, ViewAction};
use crate::scene::{Hit, HitArea, Target};
use crate::ui::components::widgets::{Button, symbol_button, toggle_button};
use crate::ui::hooks::{use_renderer, use_session};
use crate::views::ViewKind;

use super::pane::{DrawnMessage, MessageButtons, Pane, ViewCanvas};

const CANVAS_LABEL: &str = "Trace of one request, with each message in a row below its cause. The up and down arrow \
    keys select a row. With Shift, they select a request.";

#[component]
pub fn TracePane() -> Html {
    let renderer = use_renderer();
    let session = use_session();
    let player = session.player();
    let options = player.trace_options();
    let trace = |action| session.callback(Action::Look(ViewAction::Trace(action)));
    let messages = (!player.playing())
        .then(|| requests_and_rows(&renderer.view_hits(ViewKind::Trace), player.trace_layout().list));

    let tools = html! {
        <>
            { toggle_button("Slowest", "Sort requests by slowest instead of latest (l)", options.slowest, trace(TraceAction::Slowest)) }
            { toggle_button("All chains", "Include background activity, such as timers and heartbeats (o)", options.everyone, trace(TraceAction::Everyone)) }
            { symbol_button("‹", "Previous request", "Previous request (Shift+↑)", trace(TraceAction::Request(-1))) }
            { symbol_button("›", "Next request", "Next request (Shift+↓)", trace(TraceAction::Request(1))) }
            { symbol_button("−", "Zoom out", "Zoom out (u)", trace(TraceAction::Zoom(2.0, None))) }
            { symbol_button("+", "Zoom in", "Zoom in (i)", trace(TraceAction::Zoom(0.5, None))) }
            <Button
                text="Latest"
                title="Follow the most recently completed request (End)"
                onclick={trace(TraceAction::Last)}
            />
        </>
    };

    html! {
        <Pane kind={ViewKind::Trace} {tools}>
            <div class="surface">
                <ViewCanvas kind={ViewKind::Trace} label={CANVAS_LABEL} />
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
        if let (Target::Flight(record), HitArea::Path { from, via, .. }) = (hit.target, hit.area) {
            let group = if from.x < list_width { &mut requests } else { &mut rows };
            group.push(DrawnMessage { record, start: via, end: None });
        }
    }
    // Each row has two hit areas, so that there is no gap between rows.
    requests.dedup_by_key(|message| message.record);
    rows.dedup_by_key(|message| message.record);
    (requests, rows)
}
