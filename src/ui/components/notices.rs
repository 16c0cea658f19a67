//! The strip in which the page talks to the user: notices, the active tool, and the scenario's hint.

use yew::prelude::*;

use crate::player::{Action, Notice, Severity, parse_markup};
use crate::ui::hooks::{use_document, use_language, use_pointer_wording, use_selector, use_session_handle, use_stage};

use super::widgets::{Button, Prose};

#[derive(Properties, PartialEq)]
pub struct NoticesProps {
    pub has_hint: bool,
}

/// Shows one notice at a time, in room that the canvas keeps free: a violation, or else the latest notice.
/// Dismissing it shows the next. Screen readers get them all.
#[component]
pub fn Notices(&NoticesProps { has_hint }: &NoticesProps) -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let word = use_pointer_wording();
    let notices = &use_selector(|player| player.notices().to_vec());
    // A violation stays in front of everything but the report of the fault search that found it.
    let rank = |notice: &&Notice| match notice.leads {
        Some((_, Action::Return)) if notice.tone != Severity::Quiet => (2, notice.id),
        Some((_, Action::Show(_))) => (1, notice.id),
        _ => (0, notice.id),
    };
    let front = notices.iter().max_by_key(rank).map(|notice| notice.id);

    html! {
        <div class="notices">
            if has_hint { <Hint /> }
            <div class="messages" role="status" aria-live="polite">
                for notice in notices {
                    <div key={notice.id} class={classes!("message", tone_class(notice.tone), (front != Some(notice.id)).then_some("unseen"))}>
                        <span>{ lang.text(&word(&lang.translate(&notice.told))) }</span>
                        if front == Some(notice.id) {
                            if let Some((text, action)) = notice.leads.clone() {
                                <Button {text} class="show" onclick={session.callback(action)} />
                            }
                            if notices.len() > 1 { <small aria-hidden="true">{ format!("+{}", notices.len() - 1) }</small> }
                            <Button text="×" label="Dismiss" onclick={session.callback(Action::Dismiss(notice.id))} />
                        }
                    </div>
                }
            </div>
        </div>
    }
}

/// Explains the active tool, or else shows the scenario's hint until the user has done something.
#[component]
fn Hint() -> Html {
    let lang = use_language();
    let word = use_pointer_wording();
    let stage = use_stage();
    let hint = &use_document().hint;
    let has_notice = use_selector(|player| !player.notices().is_empty());
    let is_untouched = use_selector(|player| {
        !player.is_modified()
            && player.lesson_step() == 0
            && !player.has_play_frame()
            && player.pinned().is_none()
            && player.guided_step().is_none()
    });

    html! {
        if stage.draws_partition() {
            <p class="hint held">
                <span>{ word(&lang.translate("Drag a line between the nodes. Click the line to heal it")) }</span>
                <Button text="×" label="Cancel the tool" onclick={move |_| stage.set_draws_partition(false)} />
            </p>
        } else if is_untouched && !hint.is_empty() && !has_notice {
            <p class="hint"><Prose parts={parse_markup(hint)} /></p>
        }
    }
}

fn tone_class(severity: Severity) -> &'static str {
    match severity {
        Severity::Quiet => "quiet",
        Severity::Good => "good",
        Severity::Warn => "warn",
    }
}
