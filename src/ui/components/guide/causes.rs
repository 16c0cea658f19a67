//! The numbered events that led to a result, which the canvas marks with the same numbers.

use yew::prelude::*;

use crate::player::{Action, StoryAction};
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{use_language, use_session};

#[component]
pub fn Causes() -> Html {
    let lang = use_language();
    let session = use_session();
    let player = session.player();
    let Some(story) = player.result_story().filter(|_| player.is_guided()) else { return Html::default() };
    let shown = player.shown_timeline().now();
    html! {
        <div class="led-here">
            <Button id="watch-again" class="aside" text="↺ Watch it again" onclick={session.callback(Action::Story(StoryAction::WatchAgain))} />
            if story.evidence().next().is_some() {
                <ol class="causes" aria-label={lang.attr("What led here")}>
                    for caption in story.evidence() {
                        <li class={classes!(caption.is_fault.then_some("fault"), (caption.at > shown).then_some("later"))}>
                            { lang.text(&caption.text) }
                        </li>
                    }
                </ol>
            }
        </div>
    }
}
