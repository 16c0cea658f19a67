//! The space-time diagram and its toolbar.

use yew::prelude::*;

use crate::player::{Action, ViewAction};
use crate::scene::{Hit, HitArea, Target};
use crate::ui::components::widgets::{Button, symbol_button, toggle_button};
use crate::ui::hooks::{use_renderer, use_session};
use crate::views::ViewKind;

use super::pane::{DrawnMessage, MessageButtons, Pane, ViewCanvas};

const CANVAS_LABEL: &str = "Space–time diagram with a line for each node and an arrow for each message. The up and \
    down arrow keys select a message. With Shift, they follow causes.";

#[component]
pub fn SpaceTimePane() -> Html {
    let renderer = use_renderer();
    let session = use_session();
    let player = session.player();
    let options = player.space_time_options();
    let look = |action| session.callback(Action::Look(action));

    let tools = html! {
        <>
            { toggle_button("Events", "Space events evenly instead of by time (e)", options.events, look(ViewAction::Events)) }
            { toggle_button("Related", "Show only the lifelines related to the selected message (o)", options.related, look(ViewAction::Related)) }
            { symbol_button("−", "Zoom out", "Zoom out (u)", look(ViewAction::Zoom(2.0))) }
            { symbol_button("+", "Zoom in", "Zoom in (i)", look(ViewAction::Zoom(0.5))) }
            <Button
                text="Reset"
                title="Show all lifelines in their original order and reset the zoom"
                onclick={look(ViewAction::Reset)}
            />
        </>
    };

    html! {
        <Pane kind={ViewKind::SpaceTime} {tools}>
            <div class="surface">
                <ViewCanvas kind={ViewKind::SpaceTime} label={CANVAS_LABEL} />
                if !player.playing() {
                    <MessageButtons label="Messages" messages={arrows(&renderer.view_hits(ViewKind::SpaceTime))} />
                }
            </div>
        </Pane>
    }
}

/// Returns the diagram's messages, newest first.
fn arrows(hits: &[Hit]) -> Vec<DrawnMessage> {
    let arrow = |hit: &Hit| match (hit.target, hit.area) {
        (Target::Flight(record), HitArea::Path { from, to, .. }) => {
            Some(DrawnMessage { record, start: from, end: Some(to) })
        }
        _ => None,
    };
    hits.iter().rev().filter_map(arrow).collect()
}
