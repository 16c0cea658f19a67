//! The stage: the main canvas and the controls on top of it.

mod accessibility;
mod callout;

use yew::prelude::*;

use crate::player::{Action, Player};
use crate::scenario::LessonTool;
use crate::ui::hooks::{
    StageCover, use_language, use_selector, use_session_handle, use_shortcuts, use_stage, use_stage_canvas,
    use_stage_pointer,
};

use super::play::{AddButtons, DirectActions};
use super::verdict::Verdict;
use super::widgets::{Button, SeekProgress};
use accessibility::{Announcements, NodeButtons};
use callout::Callout;
pub use callout::PartitionButtons;

const CANVAS_LABEL: &str =
    "Simulation canvas. Tab selects the next node, letter keys act on it, and the question mark lists all shortcuts.";

#[derive(Properties, PartialEq)]
pub struct StageProps {
    #[prop_or_default]
    pub embed: bool,
    /// Whether it belongs to a plain embed, which shows a lesson's moment without its question.
    #[prop_or_default]
    pub is_plain: bool,
}

#[component]
pub fn Stage(&StageProps { embed, is_plain }: &StageProps) -> Html {
    let stage = use_stage();
    let shortcuts = use_shortcuts();
    let guided = use_selector(Player::is_guided) && !is_plain;
    let is_in_play = use_selector(Player::is_in_play);
    let designing = use_selector(Player::is_designing);
    let has_tools = use_selector(Player::has_tools);
    let is_comparing = use_selector(|player| player.pinned().is_some());
    let has_verdict = use_selector(|player| player.screen().is_some_and(|screen| screen.verdict)) && guided;
    let has_partition =
        use_selector(|player| player.guided_step().is_some_and(|step| step.has_tool(LessonTool::Partition))) && guided;
    let cover = if is_comparing {
        StageCover::SideName
    } else if is_plain {
        StageCover::Nothing
    } else if has_verdict || has_partition {
        StageCover::StepWithBar
    } else {
        StageCover::Step
    };
    let step = use_selector(Player::lesson_step);
    use_effect_with((step, guided), {
        let stage = stage.clone();
        move |_| stage.set_draws_partition(false)
    });
    let is_drawing = use_selector(|player| player.view().wire.is_some()) || stage.draws_partition();

    html! {
        // In the full app, the page handles shortcuts. An embed handles them only while its stage has the focus.
        <div class={classes!("stage", is_drawing.then_some("wiring"))} onkeydown={embed.then_some(shortcuts.onkeydown)}>
            if has_partition { <div class="toolbar"><PartitionButtons /></div> }
            <StageCanvas {embed} {cover} />
            <NodeButtons />
            <Announcements {embed} />
            <SeekProgress />
            if !is_drawing && !designing {
                <DirectActions is_step={guided} />
                if is_in_play { <AddButtons /> }
                // This must come last. Yew mounts it before a reused sibling has learned that the buttons are gone.
                if guided { <Callout /> }
            }
            if has_verdict && !has_tools { <Verdict /> }
            <super::comparison::SideName side=1 />
            <SearchProgress />
        </div>
    }
}

/// Shows a running fault search, and offers to stop it.
#[component]
fn SearchProgress() -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let status = use_selector(Player::search_status);

    html! {
        if let Some(status) = status {
            <p class="journey hunt" role="status">
                { lang.text(&status) }
                <Button text="Stop" onclick={session.callback(Action::Hunt)} />
            </p>
        }
    }
}

#[derive(Properties, PartialEq)]
struct StageCanvasProps {
    embed: bool,
    cover: StageCover,
}

#[component]
fn StageCanvas(&StageCanvasProps { embed, cover }: &StageCanvasProps) -> Html {
    let lang = use_language();
    let canvas = use_stage().canvas;
    let pointer = use_stage_pointer(embed);
    use_stage_canvas(&canvas, embed, cover);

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
