//! The limits and the hints of a challenge.

use yew::prelude::*;

use crate::player::{Action, GuideAction, guide, parse_markup};
use crate::scenario::LessonTool;
use crate::ui::components::widgets::{Button, Prose};
use crate::ui::hooks::{use_language, use_pointer_wording, use_session};

/// How to act in a live challenge, and how many actions it has left.
#[component]
pub fn ActionCount() -> Html {
    let lang = use_language();
    let word = use_pointer_wording();
    let session = use_session();
    let player = session.player();
    let challenge = player.guided_step().and_then(|step| step.live_challenge());
    let (Some(challenge), Some(model)) = (challenge, guide(&player).filter(|model| model.result.is_none())) else {
        return Html::default();
    };
    let left = challenge.max_actions.map(|max| (max as usize).saturating_sub(model.used_actions));
    let tools = player.guided_step().and_then(|step| step.screen.as_ref()).map_or(&[][..], |screen| &screen.tools);
    let is_for_link = |tool: &LessonTool| tool.is_for_link();
    let is_for_node = |tool: &LessonTool| !is_for_link(tool) && *tool != LessonTool::Partition;
    let how = match (tools.iter().any(is_for_node), tools.iter().any(is_for_link)) {
        _ if left == Some(0) => "No actions left. Watch what happens …",
        (true, _) if tools.contains(&LessonTool::Partition) => "Click a node in the picture, or draw a partition.",
        (true, true) => "Click a node or a link in the picture.",
        (true, false) => "Click a node in the picture.",
        (false, true) => "Click a link in the picture.",
        (false, false) => "Use the controls of this step.",
    };

    html! {
        <p class="prompt" role="status">
            if model.used_actions > 0 && left != Some(0) { { lang.text("The goal is not reached so far.") }{ " " } }
            { lang.text(&word(&lang.translate(how))) }
            if let Some(left) = left.filter(|left| *left > 0) { { " " }{ lang.text(&tr!("Actions left: {left}.")) } }
        </p>
    }
}

#[derive(Properties, PartialEq)]
pub struct HintsProps {
    /// The number of hints that the reader has asked for.
    pub open: usize,
}

/// The latest hint, and a button for the next one or for the solution.
#[component]
pub fn Hints(&HintsProps { open }: &HintsProps) -> Html {
    let session = use_session();
    let player = session.player();
    let Some(challenge) = player.guided_step().and_then(|step| step.challenge.as_ref()) else { return Html::default() };
    let has_solution = !challenge.solution.is_empty() || !challenge.fix.is_empty();
    let next = match open {
        _ if open >= challenge.hints.len() => has_solution.then_some(("Show a solution", GuideAction::ShowSolution)),
        0 => Some(("Show a hint", GuideAction::Hint)),
        _ => Some(("Another hint", GuideAction::Hint)),
    };

    html! {
        <div class="hints">
            <div aria-live="polite">
                if let Some(hint) = challenge.hints.iter().take(open).next_back() { <p><Prose parts={parse_markup(hint)} /></p> }
            </div>
            if let Some((text, action)) = next { <Button class="aside" {text} onclick={session.callback(Action::Guide(action))} /> }
        </div>
    }
}
