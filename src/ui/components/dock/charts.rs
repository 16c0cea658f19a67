//! The charts view, with its time range and its list of series.

use yew::prelude::*;

use crate::player::{Action, ChartAction, ChartRange, ViewAction};
use crate::ui::components::widgets::{Button, toggle_button};
use crate::ui::hooks::{use_language, use_session};
use crate::views::ViewKind;

use super::pane::{Pane, ViewCanvas};

const CANVAS_LABEL: &str = "Metric charts. The left and right arrow keys move the time cursor, which every view \
    shows. Enter jumps to that time.";

#[component]
pub fn ChartsPane() -> Html {
    let lang = use_language();
    let session = use_session();
    let player = session.player();
    let plotted = player.plotted();
    let chart = |action| session.callback(Action::Look(ViewAction::Chart(action)));

    let tools = html! {
        for &(window, text) in ChartRange::ALL.iter() {
            { toggle_button(text, "Time range of the charts", player.chart_range() == window, chart(ChartAction::Back(window))) }
        }
    };

    html! {
        <Pane kind={ViewKind::Charts} {tools}>
            <div class="plots">
                <ul class="picks" aria-label={lang.attr("Metrics to plot")}>
                    for (metric, name) in player.plottable() {
                        <li key={name.as_str()}>
                            <Button
                                text={name.clone()}
                                pressed={plotted.contains(&metric)}
                                onclick={chart(ChartAction::Plot(metric))}
                            />
                        </li>
                    }
                </ul>
                <div class="surface"><ViewCanvas kind={ViewKind::Charts} label={CANVAS_LABEL} /></div>
            </div>
        </Pane>
    }
}
