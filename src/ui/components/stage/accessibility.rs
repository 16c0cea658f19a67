//! Visually hidden equivalents of the canvas, for keyboards and screen readers.

use yew::prelude::*;

use crate::model::state::Card;
use crate::player::{Action, guide_tools, recent_event_announcement, state_announcements};
use crate::scene::Target;
use crate::sim::Status;
use crate::ui::hooks::{use_language, use_session};
use crate::ui::session::Session;

/// Tabbing through more buttons than this is of no use.
const MAX_BUTTONS: usize = 200;

/// One button per node. `data-x` and `data-y` tell automated tests where the node is on the canvas.
#[component]
pub fn NodeButtons() -> Html {
    let lang = use_language();
    let session = use_session();
    let player = session.player();

    let nodes = player.timeline().run().world.nodes().filter(|(_, node)| player.view().draws(node.template));
    let buttons = nodes.take(MAX_BUTTONS).map(|(id, node)| {
        let status = match node.status {
            Status::Up if node.is_slowed() => "slow",
            Status::Up => "up",
            Status::Starting => "starting",
            Status::Paused => "paused",
            Status::Crashed => "crashed",
        };
        let select = Action::Select(Some(Target::Node(id)));
        let position = player.node_position(id);
        html! {
            <button
                key={id.0}
                data-x={position.map(|point| (point.x as i32).to_string())}
                data-y={position.map(|point| (point.y as i32).to_string())}
                onclick={session.callback(select.clone())}
                onfocus={session.callback(select)}
            >
                { lang.text(&tr!("{}, {status}", node.name)) }
                if node.status == Status::Up && node.appearance().star { { ", " }{ lang.text("leader") } }
                for phrase in player.card(id).and_then(|(card, _)| card).map(Card::describe).unwrap_or_default() {
                    { ", " }{ lang.text(&phrase) }
                }
            </button>
        }
    });

    html! { <div class="unseen" role="group" aria-label={lang.attr("Nodes")}>{ for buttons }{ link_buttons(&session) }</div> }
}

/// One button for each tool that a lesson step offers on a link, which a keyboard could not reach otherwise.
fn link_buttons(session: &Session) -> Html {
    let player = session.player();
    if !player.is_guided() {
        return Html::default();
    }
    let world = &player.timeline().run().world;
    let mut buttons = Vec::new();
    for (from, to) in player.links_with_tools().into_iter().take(MAX_BUTTONS) {
        let target = Target::Link(from, to);
        for entry in guide_tools(&player, target) {
            let (tool, a, b) = (&entry.label, world.name(from), world.name(to));
            buttons.push(html! {
                <button
                    class="link-tool"
                    onclick={session.callback(entry.action_or_notice())}
                    onfocus={session.callback(Action::Select(Some(target)))}
                >
                    { tr!("{tool}: {a} – {b}") }
                </button>
            });
        }
    }
    html! { for button in buttons { { button } } }
}

#[derive(Properties, PartialEq)]
pub struct AnnouncementsProps {
    pub embed: bool,
}

/// Live regions for notable events, and for the state of a paused run or of the selection.
#[component]
pub fn Announcements(AnnouncementsProps { embed }: &AnnouncementsProps) -> Html {
    let lang = use_language();
    let session = use_session();
    let player = session.player();
    let describes_state = !embed && (!player.playing() || player.view().selected.is_some());

    html! {
        <>
            <p class="unseen" role="log" aria-label={lang.attr("Events")}>
                for sentence in recent_event_announcement(&player) { <span>{ lang.text(&sentence) }</span> }
            </p>
            <p class="unseen" aria-live="polite">
                if describes_state {
                    for sentence in state_announcements(&player) { <span>{ lang.text(&sentence) }</span> }
                }
            </p>
        </>
    }
}
