//! The top bar: the scenario picker, the verdict and the main commands.

use std::rc::Rc;

use web_sys::HtmlSelectElement;
use yew::prelude::*;

use crate::player::{Action, CompareAction, GuideAction, Player};
use crate::scenario::{all_builtins, gallery_categories, gallery_order, title};
use crate::ui::hooks::{
    LayoutAction, MenuKind, Overlay, Panel, Tab, use_document, use_language, use_layout, use_overlay, use_selector,
    use_session_handle,
};

use super::code::WorkspaceSwitch;
use super::play::ToolsButton;
use super::verdict::Verdict;
use super::widgets::{Button, use_controlled_select};

#[component]
pub fn Header() -> Html {
    let lang = use_language();
    let layout = use_layout();
    let overlay = use_overlay();
    let session = use_session_handle();
    let document = use_document();

    let toggle = |panel| layout.dispatcher().to_callback().reform(move |_| LayoutAction::Toggle(panel));
    let toggle_lesson = {
        let session = session.clone();
        let is_open = layout.lesson_open;
        toggle(Panel::Lesson).reform(move |event| {
            // A lesson that is out of sight must not control the run.
            if is_open {
                session.dispatch(Action::Guide(GuideAction::Leave));
            }
            event
        })
    };
    let shows_code = use_selector(Player::has_code_panel);
    let first_panel = if shows_code { "Code" } else { "Lesson" };
    let can_search = !document.checks.is_empty() && !document.is_recording();
    let find_failure = session.callback(Action::Hunt);
    let comparing = use_selector(|player| player.pinned().is_some());
    let compare = session.callback(Action::Compare(if comparing { CompareAction::Unpin } else { CompareAction::Pin }));
    let open_editor = {
        let layout = layout.dispatcher();
        move |_| {
            let edit = session.player().open_edit();
            session.dispatch(Action::Edit(Rc::new(edit)));
            layout.dispatch(LayoutAction::ShowTab(Tab::Lesson));
        }
    };

    html! {
        <header class="top">
            <a class="brand" href="gallery.html" title={lang.attr("All scenarios")}>{ "fault" }<b>{ "line" }</b></a>
            <h1 class="unseen">{ lang.text(&document.title) }</h1>
            <ScenarioPicker name={document.name.clone()} title={document.title.clone()} />
            <Button id="search" class="command" text="Search" title="Find a scenario" onclick={overlay.open_callback(Overlay::Search)} />
            <Verdict />
            <span class="grow" />
            <WorkspaceSwitch />
            <Button
                class="fold"
                text={first_panel}
                title={first_panel}
                pressed={layout.lesson_open}
                onclick={toggle_lesson}
            />
            <Button
                class="fold"
                text="Details"
                title="Details"
                pressed={layout.details_open}
                onclick={toggle(Panel::Details)}
            />
            if can_search {
                <Button
                    id="find-failure"
                    class="command"
                    text="Find a failure"
                    title="Try random seeds and faults until a property is violated"
                    onclick={find_failure}
                />
            }
            if !document.is_recording() {
                <Button
                    id="compare"
                    class="command"
                    text="Compare"
                    title="Pin this run as A, then change something to see B beside it"
                    pressed={comparing}
                    onclick={compare}
                />
            }
            <Button id="new" text="Edit" title="Edit this scenario, or build your own" onclick={open_editor} />
            <Button id="embed" class="command" text="Embed" onclick={overlay.open_callback(Overlay::Embed)} />
            <button
                id="more"
                class="icon"
                title={lang.attr("More")}
                aria-label={lang.attr("More")}
                aria-haspopup="menu"
                onclick={overlay.dropdown_callback(MenuKind::More)}
            >
                { "⋯" }
            </button>
            <ToolsButton />
            <Button id="share" class="share" onclick={overlay.open_callback(Overlay::Share)}>
                { lang.text("Share") }
            </Button>
        </header>
    }
}

/// The open scenario.
#[derive(Properties, PartialEq)]
pub struct ScenarioPickerProps {
    pub name: AttrValue,
    pub title: AttrValue,
}

#[component]
pub fn ScenarioPicker(props: &ScenarioPickerProps) -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let select = use_node_ref();
    let open = session.callback_with(|select: HtmlSelectElement| Action::Open(select.value()));
    let onchange = use_controlled_select(&select, props.name.clone(), Vec::new(), open);

    let option = |name: &str, title: &str| {
        html! {
            <option value={name.to_owned()} selected={props.name == name} lang={lang.fallback_tag(title)}>
                { lang.attr(title) }
            </option>
        }
    };
    let custom = gallery_order().all(|(_, name)| props.name != name).then(|| {
        let is_edited_copy = all_builtins().any(|name| props.title == title(name) && props.name != name);
        option(&props.name, &if is_edited_copy { tr!("{} (edited)", props.title) } else { props.title.to_string() })
    });

    html! {
        <label class="pick">
            <span class="unseen">{ lang.text("Scenario") }</span>
            <select ref={select} id="scenario" {onchange}>
                for (category, names) in gallery_categories() {
                    <optgroup label={lang.attr(category)}>
                        { for names.iter().map(|name| option(name, title(name))) }
                    </optgroup>
                }
                { custom }
            </select>
        </label>
    }
}
