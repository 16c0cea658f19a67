//! The stage: the main canvas and the controls on top of it.

mod accessibility;
mod group_bar;
mod hint;
mod quick_actions;
mod toolbar;

use yew::prelude::*;

use crate::player::Action;
use crate::ui::hooks::{use_language, use_session, use_shortcuts, use_stage, use_stage_canvas, use_stage_pointer};

use super::widgets::{Button, SeekProgress};
use accessibility::{Announcements, NodeButtons};
use group_bar::GroupBar;
use hint::{ScenarioHint, ToolHint};
use quick_actions::QuickActions;
use toolbar::Toolbar;

const CANVAS_LABEL: &str =
    "Simulation canvas. Tab selects the next node, letter keys act on it, and the question mark lists all shortcuts.";

#[derive(Properties, PartialEq)]
pub struct StageProps {
    #[prop_or_default]
    pub embed: bool,
}

#[component]
pub fn Stage(&StageProps { embed }: &StageProps) -> Html {
    let lang = use_language();
    let session = use_session();
    let stage = use_stage();
    let shortcuts = use_shortcuts();
    let player = session.player();
    let wiring = player.view().wire.is_some();
    let mode = if wiring { Some("wiring") } else { stage.tool().map(|_| "tooling") };

    html! {
        // In the full app, the page handles shortcuts. An embed handles them only while its stage has the focus.
        <div class={classes!("stage", mode)} onkeydown={embed.then_some(shortcuts.onkeydown)}>
            if !embed { <Toolbar {wiring} designing={player.is_designing()} read_only={player.timeline().document().is_recording()} /> }
            <StageCanvas {embed} />
            <NodeButtons />
            <Announcements {embed} />
            <SeekProgress />
            if mode.is_none() { <QuickActions /> }
            if mode.is_none() && player.is_designing() { <GroupBar /> }
            if player.pinned().is_some() { <p class="side-name"><b>{ "B" }</b>{ lang.text("Current run") }</p> }
            if player.is_searching() {
                <p class="journey hunt" role="status">
                    { lang.text(&player.search_status().unwrap_or_default()) }
                    <Button text="Stop" onclick={session.callback(Action::Hunt)} />
                </p>
            }
            if let Some(tool) = stage.tool() {
                <ToolHint {tool} />
            } else if !embed && !player.is_modified() && player.lesson_step() == 0 && player.pinned().is_none() {
                <ScenarioHint text={player.timeline().document().hint.clone()} />
            }
        </div>
    }
}

#[component]
fn StageCanvas(&StageProps { embed }: &StageProps) -> Html {
    let lang = use_language();
    let canvas = use_stage().canvas;
    let pointer = use_stage_pointer(embed);
    use_stage_canvas(&canvas, embed, !embed);

    html! {
        <canvas
            ref={canvas}
            tabindex="0"
            aria-label={lang.attr(CANVAS_LABEL)}
            onpointerdown={pointer.onpointerdown}
            onpointermove={pointer.onpointermove}
            onpointerup={pointer.onpointerup}
            onpointercancel={pointer.onpointercancel}
            onpointerleave={pointer.onpointerleave}
            oncontextmenu={pointer.oncontextmenu}
        />
    }
}
