//! The details panel: the selection, parameters, properties, charts and recent events.

mod assumptions;
mod chart;
mod inspector;
mod properties;
mod recent_log;

use yew::prelude::*;

use crate::player::{CHART_CAPTION, parameters, scenario_charts};
use crate::ui::hooks::{Tab, use_language, use_layout, use_session};

use super::widgets::Parameters;
pub use chart::Chart;
use inspector::Inspector;
use properties::PropertyList;
use recent_log::RecentLog;

#[component]
pub fn Details() -> Html {
    let lang = use_language();
    let layout = use_layout();
    let session = use_session();
    let player = session.player();
    let (parameters, charts) = (parameters(&player), scenario_charts(&player));
    let has_charts = !charts.is_empty();

    html! {
        <>
            <section class={classes!("part", layout.sheet_class(Tab::Selection))}>
                <Inspector />
                if !parameters.is_empty() {
                    <div class="dials">
                        <h3>{ lang.text("Parameters") }</h3>
                        <Parameters models={parameters} />
                    </div>
                }
                if !player.timeline().document().checks.is_empty() { <PropertyList /> }
            </section>
            <section class={classes!("part", layout.sheet_class(Tab::Charts))}>
                <div class="vitals">
                    for model in charts { <Chart {model} /> }
                    if has_charts { <p class="about">{ lang.text(CHART_CAPTION) }</p> }
                </div>
            </section>
            <section class={classes!("part", "log", layout.sheet_class(Tab::Log))}>
                <RecentLog />
            </section>
        </>
    }
}
