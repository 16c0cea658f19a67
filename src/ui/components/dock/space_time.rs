use yew::prelude::*;

use crate::player::{Action, Looking};
use crate::scene::{Area, Hit, Target};
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{use_renderer, use_session};
use crate::views::Kind;

use super::pane::{DrawnMessage, MessageButtons, Pane, ViewCanvas};

const CANVAS_LABEL: &str = "Space–time diagram: a line a component, an arrow a message. Arrow up and down go from \
                            message to message, with shift along causes.";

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
                title="Events equally far from one another, instead of true time (e)"
                pressed={player.look().events}
                onclick={look(Looking::Events)}
            />
            <Button
                text="Related"
                title="Only the lifelines that the selected message has to do with (o)"
                pressed={player.look().related}
                onclick={look(Looking::Related)}
            />
            <Button text="−" label="More time" title="More time (u)" onclick={look(Looking::Zoom(2.0))} />
            <Button text="+" label="Less time" title="Less time (i)" onclick={look(Looking::Zoom(0.5))} />
            <Button
                text="Reset"
                title="All lifelines in their order, and the time that fits"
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
