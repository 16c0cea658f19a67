//! The list of notices.

use yew::prelude::*;

use crate::player::{Action, Severity};
use crate::ui::hooks::{use_language, use_session};

use super::widgets::Button;

/// The player's messages to the user, as a live region.
#[component]
pub fn Notices() -> Html {
    let lang = use_language();
    let session = use_session();
    let player = session.player();

    html! {
        <div class="notices" role="status" aria-live="polite">
            for notice in player.notices() {
                <div key={notice.id} class={classes!("message", tone_class(notice.tone))}>
                    <span>{ lang.text(&notice.told) }</span>
                    if let Some((text, action)) = notice.leads.clone() {
                        <Button {text} class="show" onclick={session.callback(action)} />
                    }
                    <Button text="×" label="Dismiss" onclick={session.callback(Action::Dismiss(notice.id))} />
                </div>
            }
        </div>
    }
}

fn tone_class(severity: Severity) -> &'static str {
    match severity {
        Severity::Quiet => "quiet",
        Severity::Good => "good",
        Severity::Warn => "warn",
    }
}
