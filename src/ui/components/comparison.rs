//! A comparison: the canvas of the pinned run, and the table of differences.

use yew::prelude::*;

use crate::player::{
    Action, CompareAction, ComparisonRow, REPEAT_SEEDS, comparison, comparison_note, comparison_sides, incident_charts,
    repeat_progress,
};
use crate::ui::hooks::{use_language, use_session, use_view_canvas};
use crate::views::ViewKind;

use super::details::Chart;
use super::widgets::Button;

/// The number of changes that are listed.
const MAX_CHANGES: usize = 4;

#[component]
pub fn PinnedRun() -> Html {
    let lang = use_language();
    let canvas = use_view_canvas(ViewKind::Pinned);

    html! {
        <div class="pinned-run surface">
            <canvas ref={canvas} data-view="pinned" role="img" aria-label={lang.attr("The canvas of run A")} />
            <SideName side=0 />
        </div>
    }
}

#[derive(Properties, PartialEq)]
pub struct SideNameProps {
    /// 0 for A, 1 for B.
    pub side: usize,
}

/// Renders nothing unless a run is pinned.
#[component]
pub fn SideName(&SideNameProps { side }: &SideNameProps) -> Html {
    let lang = use_language();
    let session = use_session();
    let Some(names) = comparison_sides(&session.player()) else { return Html::default() };

    html! { <p class="side-name"><b>{ ["A", "B"][side] }</b>{ lang.text(&names[side]) }</p> }
}

#[derive(Properties, PartialEq)]
pub struct ComparisonProps {
    #[prop_or_default]
    pub class: Classes,
    #[prop_or_default]
    pub embed: bool,
}

/// Takes the place of the state view.
#[component]
pub fn Comparison(ComparisonProps { class, embed }: &ComparisonProps) -> Html {
    let lang = use_language();
    let session = use_session();
    let player = session.player();
    let Some(model) = comparison(&player) else { return Html::default() };
    let repeats = repeat_progress(&player);

    let row = |ComparisonRow { name, values: [a, b], change, is_better }: &ComparisonRow| {
        html! {
            <tr class={classes!(is_better.map(|is_better| if is_better { "better" } else { "worse" }))}>
                <th scope="row">{ lang.text(name) }</th>
                <td>{ lang.text(a) }</td><td>{ lang.text(b) }</td><td>{ lang.text(change) }</td>
            </tr>
        }
    };

    html! {
        <section class={classes!("state-view", "comparison", class.clone())} aria-label={lang.attr("Comparison of two runs")} tabindex="0">
            <header>
                <p class="changes">
                    if model.changes.is_empty() {
                        { lang.text("B is the same as A. Change a parameter, a fault or the design.") }
                    } else {
                        <b>{ "B" }</b>
                        for change in model.changes.iter().take(MAX_CHANGES) { <span>{ lang.text(change) }</span> }
                        if model.changes.len() > MAX_CHANGES { <span>{ "…" }</span> }
                    }
                </p>
                if !embed {
                    <Button
                        text={tr!("{REPEAT_SEEDS} seeds")}
                        title="Repeat both runs up to now with other seeds, to separate changes from noise"
                        pressed={repeats.is_some()}
                        onclick={session.callback(Action::Compare(CompareAction::Repeat))}
                    />
                    <Button class="icon" text="×" label="End the comparison" onclick={session.callback(Action::Compare(CompareAction::Unpin))} />
                }
            </header>
            <div class="overlaid">
                for model in incident_charts(&player) { <Chart {model} /> }
            </div>
            <table>
                <thead>
                    <tr>
                        <th scope="col">{ lang.text("Whole run so far") }</th>
                        <th scope="col"><i class="pale" />{ "A" }</th>
                        <th scope="col"><i />{ "B" }</th>
                        <th scope="col">{ lang.text("Change") }</th>
                    </tr>
                </thead>
                <tbody>{ for model.rows.iter().map(row) }</tbody>
            </table>
            <p class="seeds-note" role="status">
                if let Some((done, seeds)) = repeats.filter(|(done, seeds)| done < seeds) {
                    { tr!("Running seed {} of {seeds}…", done + 1) }
                } else {
                    { comparison_note(&player) }
                }
            </p>
        </section>
    }
}
