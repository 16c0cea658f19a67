use yew::prelude::*;

use crate::player::Action;
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{MenuKind, TOOLS, use_language, use_overlay, use_session_handle, use_stage};

#[derive(Properties, PartialEq)]
pub struct ToolbarProps {
    pub wiring: bool,
    /// Hides the tools that change the run. A recording cannot be changed.
    pub read_only: bool,
}

#[component]
pub fn Toolbar(&ToolbarProps { wiring, read_only }: &ToolbarProps) -> Html {
    let lang = use_language();
    let overlay = use_overlay();
    let session = use_session_handle();
    let stage = use_stage();

    let toggle = |tool| {
        let stage = stage.clone();
        Callback::from(move |_| stage.toggle_tool(tool))
    };
    let start_wiring = {
        let stage = stage.clone();
        move |_| stage.start_wiring()
    };

    html! {
        <div class="toolbar" role="toolbar" aria-label={lang.attr("Tools")}>
            <Button
                text="Select"
                title="Select and drag (Escape)"
                pressed={stage.tool().is_none() && !wiring}
                onclick={toggle(None)}
            />
            if !read_only {
                <Button
                    id="add"
                    text="+ Add"
                    title="Place a component"
                    onclick={overlay.dropdown_callback(MenuKind::Palette)}
                />
                <Button text="Wire" title="Link two components (w)" pressed={wiring} onclick={start_wiring} />
                for tool in TOOLS {
                    <Button
                        text={tool.name}
                        title={format!("{} ({})", tool.hint, tool.key)}
                        pressed={stage.tool() == Some(tool)}
                        onclick={toggle(Some(tool))}
                    />
                }
            }
            <Button text="Fit" title="Show everything (f)" onclick={session.callback(Action::Fit)} />
            <Button
                text="Arrange"
                title="Where components stand"
                onclick={overlay.dropdown_callback(MenuKind::Arrange)}
            />
        </div>
    }
}
