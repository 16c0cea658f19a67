//! The common faults of a clicked node, for embeds and phones, where the inspector is not visible.

use yew::prelude::*;

use crate::player::{Action, menu};
use crate::scene::Target;
use crate::ui::components::follow::FollowButton;
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{use_language, use_session, use_stage};

/// The shortcuts of the menu entries to offer: kill, restart and pause.
const KEYS: [char; 3] = ['k', 'r', 'p'];

#[component]
pub fn QuickActions() -> Html {
    let lang = use_language();
    let session = use_session();
    let stage = use_stage();
    let player = session.player();
    let clicked = player.view().selected.filter(|selected| stage.clicked() == Some(*selected));
    let Some(target @ Target::Node(id)) = clicked.filter(|_| !player.timeline().document().is_recording()) else {
        return Html::default();
    };
    // The bar keeps to the edge that is farther from the node.
    let is_low = player.node_position(id).is_some_and(|at| at.y > player.view().height * 0.6);
    let entries = menu(&player, target).into_iter().filter(|entry| entry.key.is_some_and(|key| KEYS.contains(&key)));

    html! {
        <div class={classes!("quick", is_low.then_some("high"))} role="group" aria-label={lang.attr("Actions")}>
            <b>{ lang.text(player.timeline().run().world.name(id)) }</b>
            for entry in entries {
                <Button
                    text={entry.label.clone()}
                    disabled={entry.idle.is_some()}
                    onclick={session.callback(entry.action_or_notice())}
                />
            }
            <FollowButton {target} />
            <Button text="×" label="Close" onclick={session.callback(Action::Select(None))} />
        </div>
    }
}
