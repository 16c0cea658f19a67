//! The top bar of the guided screen.

use yew::prelude::*;

use crate::player::{Action, Player};
use crate::scenario::{DEFAULT_SCENARIO, GROW_SCENARIO};
use crate::ui::components::code::WorkspaceSwitch;
use crate::ui::components::play::ModeSwitch;
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{Overlay, use_document, use_language, use_overlay, use_selector, use_session_handle};

#[component]
pub fn GuidedHeader() -> Html {
    let lang = use_language();
    let overlay = use_overlay();
    let session = use_session_handle();
    let document = use_document();
    let step = use_selector(Player::lesson_step);
    let is_home = document.name == DEFAULT_SCENARIO && step == 0;

    html! {
        <header class="top">
            <span class="brand">{ "fault" }<b>{ "line" }</b></span>
            <h1 class={classes!(is_home.then_some("tagline"))}>
                { lang.text(if is_home { "See how distributed systems work, and how they fail" } else { &document.title }) }
            </h1>
            <a class="command" href="gallery.html">{ lang.text("All scenarios") }</a>
            <Button id="new" class="command" text="Build your own" onclick={session.callback(Action::Open(GROW_SCENARIO.to_owned()))} />
            <ModeSwitch />
            <WorkspaceSwitch />
            <Button id="share" class="share" text="Share" onclick={overlay.open_callback(Overlay::Share)} />
        </header>
    }
}
