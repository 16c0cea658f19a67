//! The way to watch a result again, and its numbered events for a reader who does not see the canvas.

use yew::prelude::*;

use crate::player::{Action, StoryAction};
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{use_language, use_session};

#[component]
pub fn Causes() -> Html {
    let lang = use_language();
    let session = use_session();
    let player = session.player();
    let Some(story) = player.result_story() else { return Html::default() };
    if !player.is_guided() {
        return Html::default();
    }
    html! {
        <>
            <Button id="watch-again" class="aside" text="↺ Watch it again" onclick={session.callback(Action::Story(StoryAction::WatchAgain))} />
            if story.evidence().next().is_some() {
                <ol class="causes unseen" aria-label={lang.attr("What led here")}>
                    for caption in story.evidence() { <li>{ lang.text(&caption.text) }</li> }
                </ol>
            }
        </>
    }
}
