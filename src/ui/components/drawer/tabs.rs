//! The drawer's tabs that show the run.

use yew::prelude::*;

use crate::player::{Action, CHART_CAPTION, CompareAction, Player, ViewAction, parameters, scenario_charts};
use crate::ui::components::comparison::Comparison;
use crate::ui::components::dock::Log;
use crate::ui::components::stage::PartitionButtons;
use crate::ui::components::state_view::StateView;
use crate::ui::components::widgets::{Button, Parameters};
use crate::ui::hooks::{
    MenuKind, use_document, use_language, use_overlay, use_selector, use_session, use_session_handle,
};
use crate::views::ViewKind;

use super::Chart;
use super::assumptions::Assumptions;
use super::fates::Fates;
use super::inspector::Inspector;
use super::properties::PropertyList;

#[component]
pub fn Inspect() -> Html {
    let session = use_session_handle();
    let shows_hidden = use_selector(Player::shows_hidden);
    let is_guided = use_selector(Player::is_guided);
    let has_selection = use_selector(|player| player.view().selected.is_some());

    html! {
        <>
            <Assumptions />
            if !has_selection { <Fates /> }
            <Inspector />
            if has_selection { <Fates /> }
            <StateView is_beside_step={is_guided} />
            if let Some(is_shown) = shows_hidden {
                <p class="buttons">
                    <Button id="show-hidden" text="Show hidden parts" pressed={is_shown} onclick={session.callback(Action::ShowHidden(!is_shown))} />
                </p>
            }
        </>
    }
}

#[component]
pub fn Events() -> Html {
    let filter = use_state_eq(Default::default);
    let is_docked = use_selector(|player| player.views().contains(&ViewKind::Log));

    html! {
        <>
            <p class="buttons">
                <ViewButton kind={ViewKind::Trace} text="Trace a request" />
                <ViewButton kind={ViewKind::SpaceTime} text={ViewKind::SpaceTime.title()} />
                <ViewButton kind={ViewKind::Log} text="Wide log" />
            </p>
            if !is_docked { <Log {filter} /> }
        </>
    }
}

#[component]
pub fn Charts() -> Html {
    let lang = use_language();
    let charts = scenario_charts(&use_session().player());
    let has_charts = !charts.is_empty();

    html! {
        <>
            <p class="buttons"><ViewButton kind={ViewKind::Charts} text="All metrics" /></p>
            <div class="vitals">
                for model in charts { <Chart {model} /> }
                if has_charts { <p class="about">{ lang.text(CHART_CAPTION) }</p> }
            </div>
        </>
    }
}

#[derive(Properties, PartialEq)]
struct ViewButtonProps {
    kind: ViewKind,
    text: AttrValue,
}

/// Opens or closes a view that needs the width below the stage.
#[component]
fn ViewButton(ViewButtonProps { kind, text }: &ViewButtonProps) -> Html {
    let session = use_session_handle();
    let pressed = use_selector(|player| player.views().to_vec()).contains(kind);
    let onclick = session.callback(Action::Look(ViewAction::Open(*kind)));

    html! { <Button id={format!("view-{}", kind.name())} {text} {pressed} {onclick} /> }
}

#[component]
pub fn Experiment() -> Html {
    let session = use_session_handle();
    let overlay = use_overlay();
    let document = use_document();
    let is_comparing = use_selector(|player| player.pinned().is_some());
    // The editor's palette adds a node to the document instead.
    let is_designing = use_selector(Player::is_designing);

    html! {
        <>
            if is_comparing {
                <Comparison />
                <ScenarioParameters />
            }
            if !document.is_recording() {
                <p class="buttons">
                    <Button
                        id="compare"
                        text={if is_comparing { "Pin this run as A" } else { "Compare" }}
                        title="Pin this run as A, then change something to see B beside it"
                        onclick={session.callback(Action::Compare(CompareAction::Pin))}
                    />
                    <Button
                        id="hunt"
                        text="Find a failure"
                        title="Try random seeds and faults until a property is violated"
                        onclick={session.callback(Action::Hunt)}
                    />
                    if !is_designing { <Button id="add" text="Add a node" onclick={overlay.dropdown_callback(MenuKind::Palette)} /> }
                    <PartitionButtons />
                </p>
            }
            if !document.checks.is_empty() { <PropertyList /> }
        </>
    }
}

#[component]
pub fn ScenarioParameters() -> Html {
    let lang = use_language();
    let models = use_selector(parameters);

    html! {
        if !models.is_empty() {
            <div class="dials">
                <h2>{ lang.text("Parameters") }</h2>
                <Parameters {models} />
            </div>
        }
    }
}
