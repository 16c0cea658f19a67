use yew::prelude::*;

use crate::player::{Action, Back, Charting, Looking};
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{use_language, use_session};
use crate::views::Kind;

use super::pane::{Pane, ViewCanvas};

const CANVAS_LABEL: &str = "Charts of what the run measures. Arrow left and right point at an instant, which shows in \
                            every view; Enter goes there.";

#[component]
pub fn ChartsPane() -> Html {
    let lang = use_language();
    let session = use_session();
    let player = session.player();
    let plotted = player.plotted();
    let chart = |charting| session.callback(Action::Look(Looking::Chart(charting)));

    let tools = html! {
        for &(window, text) in Back::ALL.iter() {
            <Button
                {text}
                title="How far back the charts look"
                pressed={player.charts_back() == window}
                onclick={chart(Charting::Back(window))}
            />
        }
    };

    html! {
        <Pane kind={Kind::Charts} {tools}>
            <div class="plots">
                <ul class="picks" aria-label={lang.attr("What is plotted")}>
                    for (metric, name) in player.plottable() {
                        <li key={name.as_str()}>
                            <Button
                                text={name.clone()}
                                pressed={plotted.contains(&metric)}
                                onclick={chart(Charting::Plot(metric))}
                            />
                        </li>
                    }
                </ul>
                <div class="surface"><ViewCanvas kind={Kind::Charts} label={CANVAS_LABEL} /></div>
            </div>
        </Pane>
    }
}
