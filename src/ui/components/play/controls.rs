//! The row below the canvas: playback, the one slider, and the way to start over.

use web_sys::HtmlInputElement;
use yew::platform::spawn_local;
use yew::prelude::*;

use crate::player::{Action, main_slider, playground_actions};
use crate::ui::components::timeline::CompactTimeline;
use crate::ui::components::widgets::{Button, format_value};
use crate::ui::hooks::{use_language, use_selector, use_session_handle};
use crate::ui::services::open_url;
use crate::ui::settings::Settings;

/// Every stop of a drag is an action, which a link has to carry. So the slider has at most this many.
const MAX_STOPS: u32 = 25;

#[derive(Properties, PartialEq)]
pub struct PlayControlsProps {
    #[prop_or_default]
    pub children: Html,
}

#[component]
pub fn PlayControls(PlayControlsProps { children }: &PlayControlsProps) -> Html {
    let session = use_session_handle();
    let actions = use_selector(|player| playground_actions(player, None));
    // The parts in an embed's link are its author's design, so a reader starts over with them.
    let has_authors_parts = use_memo((), |()| {
        Settings::from_url().embed
            && session.player().timeline().actions().iter().any(|timed| timed.act.redesign().is_some())
    });
    let start_over = if *has_authors_parts {
        let session = session.clone();
        Callback::from(move |_| {
            let session = session.clone();
            spawn_local(async move { session.switch_to(open_url(true).await) });
        })
    } else {
        session.callback(Action::Restart)
    };

    html! {
        <div class="play-controls">
            <CompactTimeline />
            for entry in actions {
                <Button class="own-action" text={entry.label} onclick={session.callback(entry.action)} />
            }
            <MainSlider />
            <Button id="start-over" text="Start over" onclick={start_over} />
            { children.clone() }
        </div>
    }
}

#[component]
fn MainSlider() -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let Some(model) = use_selector(main_slider) else { return Html::default() };
    let value = lang.attr(&format_value(&model.field));
    let (last, notch, title) = (model.slider.last(), model.slider.notch(&model.field.value), lang.attr(&model.title));
    let oninput = session.callback_with(move |event: InputEvent| {
        model.action(event.target_unchecked_into::<HtmlInputElement>().value_as_number() as u32)
    });

    html! {
        <label class="main-slider">
            <span>{ title }</span>
            <input
                type="range"
                min="0"
                max={last.to_string()}
                step={(last / MAX_STOPS).max(1).to_string()}
                value={notch.to_string()}
                aria-valuetext={value.clone()}
                {oninput}
            />
            <b aria-hidden="true">{ value }</b>
        </label>
    }
}
