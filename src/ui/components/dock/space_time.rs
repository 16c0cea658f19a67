//! The space-time diagram and its toolbar.

use yew::prelude::*;

use crate::player::{Action, Looking};
use crate::scene::{Area, Hit, Target};
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{use_renderer, use_session};
use crate::views::Kind;

use super::pane::{DrawnMessage, MessageButtons, Pane, ViewCanvas};

const CANVAS_LABEL: &str = "Space–time diagram with a line for each node and an arrow for each message. The up and \
    down arrow keys select a message. With Shift, they follow causes.";

#[component]
pub fn SpaceTimePane() -> Html {
    let renderer = use_renderer();
    let session = use_session();
    let player = session.player();
    let look = |looking| session.callback(Action::Look(looking));

    let tools = html! {
        <>
            <Button
                text="Events"
                title="Space events evenly instead of by time (e)"
                pressed={player.look().events}
                onclick={look(Looking::Events)}
            />
            <Button
                text="Related"
                title="Show only the lifelines related to the selected message (o)"
                pressed={player.look().related}
                onclick={look(Looking::Related)}
            />
            <Button text="−" label="Zoom out" title="Zoom out (u)" onclick={look(Looking::Zoom(2.0))} />
            <Button text="+" label="Zoom in" title="Zoom in (i)" onclick={look(Looking::Zoom(0.5))} />
            <Button
                text="Reset"
                title="Show all lifelines in their original order and reset the zoom"
                onclick={look(Looking::Reset)}
            />
        </>
    };

    html! {
        <Pane kind={Kind::SpaceTime} {tools}>
            <div class="surface">
                <ViewCanvas kind={Kind::SpaceTime} label={CANVAS_LABEL} />
                if !player.playing() {
                    <MessageButtons label="Messages" messages={arrows(&renderer.view_hits(Kind::SpaceTime))} />
                }
            </div>
        </Pane>
    }
}

/// Returns the diagram's messages, newest first.
fn arrows(hits: &[Hit]) -> Vec<DrawnMessage> {
    let arrow = |hit: &Hit| match (hit.target, hit.area) {
        (Target::Flight(record), Area::Path { from, to, .. }) => {
            Some(DrawnMessage { record, start: from, end: Some(to) })
        }
        _ => None,
    };
    hits.iter().rev().filter_map(arrow).collect()
}
