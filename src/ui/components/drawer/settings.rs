//! The drawer's tab that changes the scenario and the page.

use yew::prelude::*;

use crate::player::{Action, GuideAction, Player};
use crate::scene::Theme;
use crate::sim::{RngPurpose, RngStream};
use crate::ui::components::header::open_editor;
use crate::ui::components::lesson::Simplifications;
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{
    LayoutAction, MenuKind, Overlay, use_document, use_language, use_layout, use_overlay, use_selector,
    use_session_handle,
};

use super::tabs::ScenarioParameters;

#[component]
pub fn Settings() -> Html {
    html! {
        <>
            <ScenarioParameters />
            <ScenarioSettings />
            <DisplaySettings />
        </>
    }
}

#[component]
fn ScenarioSettings() -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let document = use_document();
    let seed = use_selector(|player| player.timeline().seed());
    let is_whole = use_selector(|player| player.timeline().playground().is_none() && !player.is_guided());
    let has_smaller_playground =
        document.playground.as_ref().is_some_and(|own| !own.settings.is_empty() || !own.names.is_empty());
    // The switch in the header leads from a draft to the editor.
    let has_draft_lesson =
        use_selector(|player| player.is_draft() && player.is_in_play()) && !document.guided_steps().is_empty();
    let other_size = if is_whole { GuideAction::Playground } else { GuideAction::WholeScenario };
    // Deriving the next seed from this one keeps a sequence of clicks reproducible.
    let next_seed = RngStream::new(seed, RngPurpose::Faults).bits() & 0xffff;
    let edit = {
        let session = session.clone();
        move |_| open_editor(&session)
    };

    html! {
        <>
            <h2>{ lang.text("Scenario") }</h2>
            <p class="summary">{ lang.text(&document.summary) }</p>
            <p class="buttons">
                if has_smaller_playground {
                    <Button id="whole" text="Whole scenario" pressed={is_whole} onclick={session.callback(Action::Guide(other_size))} />
                }
                if has_draft_lesson { <Button id="start-lesson" text="Start the lesson" onclick={session.callback(Action::Step(0))} /> }
                <Button id="edit" text="Edit" title="Edit this scenario, or build your own" onclick={edit} />
                <Button
                    id="begin"
                    text="New scenario"
                    onclick={session.callback(Action::Edit(std::rc::Rc::new(crate::editor::EditCommand::Begin)))}
                />
                <Button
                    id="reseed"
                    text="New seed"
                    title="The seed determines every random choice, so the same seed gives the same run"
                    onclick={session.callback(Action::Reseed(next_seed))}
                >
                    { " " }<kbd>{ format!("{seed:x}") }</kbd>
                </Button>
            </p>
            <Simplifications />
        </>
    }
}

#[component]
fn DisplaySettings() -> Html {
    let lang = use_language();
    let layout = use_layout();
    let overlay = use_overlay();
    let session = use_session_handle();
    let has_lesson = use_selector(|player| player.timeline().document().lesson.is_some() && !player.has_play_frame());
    let is_autoplaying = use_selector(Player::is_autoplaying);
    let theme = use_selector(|player| player.view().theme);
    let (theme_label, other_theme) = match theme {
        Theme::Dark => ("Light theme", Theme::Light),
        Theme::Light => ("Dark theme", Theme::Dark),
    };

    html! {
        <>
            <h2>{ lang.text("Display") }</h2>
            <p class="buttons">
                <Button text="Fit" title="Fit all nodes on the canvas (f)" onclick={session.callback(Action::Fit)} />
                <Button text="Arrange" title="Choose a layout" onclick={overlay.dropdown_callback(MenuKind::Arrange)} />
                <Button id="theme" text={theme_label} onclick={session.callback(Action::Theme(other_theme))} />
                <Button
                    id="lecture"
                    text="Large type"
                    title="Large type for a projector (L)"
                    pressed={layout.large_type}
                    onclick={layout.dispatcher().to_callback().reform(|_| LayoutAction::ToggleLargeType)}
                />
                if has_lesson {
                    <Button
                        id="hands-free"
                        text="▶ Autoplay"
                        title="Play the lesson and perform its tasks automatically"
                        pressed={is_autoplaying}
                        onclick={session.callback(Action::Lecture(!is_autoplaying))}
                    />
                }
                <Button id="language" text="Language" onclick={overlay.open_callback(Overlay::Languages)}>{ " " }<kbd>{ "文" }</kbd></Button>
                <Button id="keys" text="Shortcuts and legend" onclick={overlay.open_callback(Overlay::Help)} />
            </p>
        </>
    }
}
