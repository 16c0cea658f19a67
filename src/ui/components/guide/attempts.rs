//! The reader's tests of a fix, plotted against each goal.

use yew::prelude::*;

use crate::player::goal_plots;
use crate::ui::hooks::{use_language, use_session};

#[component]
pub fn Attempts() -> Html {
    let lang = use_language();
    let session = use_session();
    let plots = goal_plots(&session.player());
    let left = |position: f64| format!("left: {}%", (position * 100.0) as u32);

    html! {
        if !plots.is_empty() {
            <ul class="goal-plots" aria-label={lang.attr("Your attempts")}>
                for plot in &plots {
                    <li>
                        { lang.text(&plot.title) }
                        <div aria-hidden="true">
                            for limit in &plot.limits { <b ~style={left(*limit)} /> }
                            for attempt in &plot.attempts {
                                if let Some(position) = attempt.position {
                                    <i class={classes!(attempt.is_met.then_some("on-goal"))} ~style={left(position)} />
                                }
                            }
                        </div>
                        for attempt in &plot.attempts {
                            <span>{ lang.text(&attempt.value) }{ if attempt.is_met { " ✓" } else { " ✕" } }</span>
                        }
                    </li>
                }
            </ul>
        }
    }
}
