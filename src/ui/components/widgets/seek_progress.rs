//! The progress of a long seek.

use yew::prelude::*;

use crate::player::Player;
use crate::sim::format_time;
use crate::ui::hooks::{use_language, use_selector};

/// A progress bar, shown while a seek takes more than one frame.
#[component]
pub fn SeekProgress() -> Html {
    let lang = use_language();
    let Some((fraction, destination)) = use_selector(Player::seek_progress) else { return Html::default() };
    let status = tr!("Replaying to {} s", format_time(destination));

    html! {
        <p class="journey" role="status">
            { lang.text(&status) }
            <progress max="100" value={((fraction * 100.0) as u32).to_string()} aria-label={lang.attr(&status)} />
        </p>
    }
}
