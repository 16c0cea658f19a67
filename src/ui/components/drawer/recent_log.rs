//! The short list of recent events.

use yew::prelude::*;

use crate::player::log_lines;
use crate::ui::components::widgets::log_list::{navigate, row_key, tab_index};
use crate::ui::hooks::{use_language, use_session};

const MAX_LINES: usize = 60;

/// The latest notable events, newest first, optionally with every message.
#[component]
pub fn RecentLog() -> Html {
    let lang = use_language();
    let session = use_session();
    let all_messages = use_state(|| false);
    let lines = log_lines(&session.player(), *all_messages, MAX_LINES);

    let checked = *all_messages;
    let go_to = |time| {
        let session = session.clone();
        Callback::from(move |_| session.go_to(time, None))
    };

    html! {
        <div class="log-panel">
            <p>
                <span class="title">{ lang.text("Log") }</span>
                <label>
                    <input type="checkbox" {checked} onchange={move |_| all_messages.set(!checked)} />
                    { lang.text(" all messages") }
                </label>
            </p>
            if lines.is_empty() { <p class="empty">{ lang.text("No notable events yet.") }</p> }
            <ol onkeydown={navigate}>
                for (index, line) in lines.iter().enumerate() {
                    <li
                        key={row_key(line.record, line.broken)}
                        class={classes!(line.warn.then_some("warn"), line.ahead.then_some("ahead"))}
                    >
                        <button
                            tabindex={tab_index(index)}
                            title={lang.attr("Jump to this time")}
                            onclick={go_to(line.time)}
                        >
                            <time>{ lang.text(&line.at) }</time>{ " " }{ lang.text(&line.text) }
                        </button>
                    </li>
                }
            </ol>
        </div>
    }
}
