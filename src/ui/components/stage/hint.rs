//! The line at the bottom of the stage that suggests what to do.

use yew::prelude::*;

use crate::player::{inspector, menu, parse_markup};
use crate::ui::components::widgets::{Button, Prose};
use crate::ui::hooks::{Tool, use_language, use_session, use_stage};

#[derive(Properties, PartialEq)]
pub struct ScenarioHintProps {
    pub text: AttrValue,
}

#[component]
pub fn ScenarioHint(ScenarioHintProps { text }: &ScenarioHintProps) -> Html {
    html! {
        if !text.is_empty() {
            <p class="hint"><Prose parts={parse_markup(text)} /></p>
        }
    }
}

#[derive(Properties, PartialEq)]
pub struct ToolHintProps {
    pub tool: Tool,
}

/// Explains the active tool, and offers to apply it to the selection.
#[component]
pub fn ToolHint(ToolHintProps { tool }: &ToolHintProps) -> Html {
    let lang = use_language();
    let session = use_session();
    let stage = use_stage();
    let player = session.player();

    let selected = player.view().selected;
    let applies_to = |target: &_| {
        menu(&player, *target).iter().any(|entry| tool.key.is_some() && entry.key == tool.key && entry.idle.is_none())
    };
    let applicable = selected.filter(applies_to).and_then(|target| inspector(&player, target));
    let apply = {
        let stage = stage.clone();
        move |_| stage.click(selected)
    };

    html! {
        <p class="hint held">
            <b>{ lang.text(tool.name) }</b>
            <span>{ lang.text(tool.hint) }</span>
            if let Some(selection) = applicable { <Button text={selection.title} onclick={apply} /> }
            <Button text="×" label="Cancel the tool" onclick={move |_| stage.toggle_tool(None)} />
        </p>
    }
}
