//! The document as collapsible sections of forms.

use std::rc::Rc;

use yew::prelude::*;

use crate::editor::{Control, EditCommand, Page, RunNames, SECTIONS, SectionItem};
use crate::player::{Action, Player};
use crate::scene::Target;
use crate::ui::components::widgets::{Button, kind_classes};
use crate::ui::hooks::{Overlay, use_edit, use_editor_session, use_language, use_overlay, use_selector, use_tooltips};
use crate::ui::i18n::Language;
use crate::ui::session::Session;

use super::controls::{IconButton, TextField, add_component, send};
use super::errors::ErrorSummary;
use super::rows::RowRenderer;

/// The number of partners suggested for a component that cannot work alone.
const MAX_SUGGESTIONS: usize = 6;

#[component]
pub fn FormsPage() -> Html {
    let lang = use_language();
    let edit = use_edit();
    let overlay = use_overlay();
    let known = Rc::new(use_selector(Player::editor_suggestions));
    let session = use_editor_session();
    let player = session.player();
    let Some(editor) = player.editor() else { return Html::default() };
    let title = editor.form("title", &known).map(|row| match row.holds {
        Control::Line { text, .. } => (row.at, text),
        _ => (row.at, String::new()),
    });

    html! {
        <>
            if let Some((path, value)) = title {
                <p class="row-title"><TextField {path} {value} class="title" label="Title" /></p>
            }
            <ErrorSummary />
            if editor.home_page() != Page::Design {
                <p><Button id="draw" class="way" text="Edit on the canvas" onclick={send(&edit, EditCommand::Turn(Page::Design))} /></p>
            }
            for index in 0..SECTIONS.len() { <FormSection {index} run_names={&known} /> }
            <p class="about">
                { lang.text("Share this scenario as a link, or as a file that also runs on the command line. ") }
                <Button class="way" text="Share" onclick={overlay.open_callback(Overlay::Share)} />
            </p>
        </>
    }
}

#[derive(Properties, PartialEq)]
struct FormSectionProps {
    /// An index into [`SECTIONS`].
    index: usize,
    /// The metrics and roles that the run has produced, for suggestions.
    run_names: Rc<RunNames>,
}

#[component]
fn FormSection(FormSectionProps { index, run_names: known }: &FormSectionProps) -> Html {
    let lang = use_language();
    let edit = use_edit();
    let action_count = use_selector(Player::user_action_count);
    use_tooltips();
    let session = use_editor_session();
    let player = session.player();
    let Some(editor) = player.editor() else { return Html::default() };

    let section = &SECTIONS[*index];
    let is_root = section.at.is_empty();
    let (count, has_errors) = editor.count(section);
    let items = editor.is_open(section).then(|| editor.items(section, known));
    let manual_actions = if section.at == "cues" { action_count } else { 0 };
    let add = match section.at {
        "" => None,
        "groups" => Some(EditCommand::Turn(Page::Parts)),
        "checks" => Some(EditCommand::Turn(Page::Checks)),
        list => Some(EditCommand::Add(list.to_owned())),
    };
    let rows = RowRenderer { lang, edit: &edit };

    html! {
        <section class={classes!(has_errors.then_some("wrong"))} data-part={section.at}>
            <h3>
                <Button
                    class="fold-head"
                    text={section.title}
                    title={section.about}
                    expanded={items.is_some()}
                    onclick={send(&edit, EditCommand::Unfold(section.at.to_owned()))}
                >
                    if count > 0 { <span class="many">{ count }</span> }
                </Button>
                if let Some(add) = add {
                    <Button
                        class="icon"
                        text="+"
                        title="Add"
                        label={tr!("Add to {}", section.title)}
                        onclick={send(&edit, add)}
                    />
                }
            </h3>
            if let Some(items) = &items {
                <div class="inside">
                    if is_root || items.is_empty() { <p class="about">{ lang.text(section.about) }</p> }
                    if let Some(row) = is_root.then(|| editor.general_form(known)).flatten() { { rows.contents(&row) } }
                    <ul class="items">{ for items.iter().map(|item| list_item(item, &session, lang, &edit)) }</ul>
                    if manual_actions > 0 {
                        <Button
                            id="keep"
                            class="way"
                            text={tr!("Save my actions as scheduled events ({manual_actions})")}
                            onclick={send(&edit, EditCommand::Keep(Vec::new()))}
                        />
                    }
                </div>
            }
        </section>
    }
}

/// Renders a component group, link, check or other list item, with its form if it is expanded.
fn list_item(item: &SectionItem, session: &Session, lang: Language, edit: &Callback<EditCommand>) -> Html {
    let player = session.player();
    let class = if item.wrong { Some("wrong") } else { is_selected(item, &player).then_some("current") };
    let missing = item.kind.and_then(|_| player.editor()?.missing(&item.name));

    html! {
        <li key={item.at.as_str()} class={classes!(class)}>
            <button
                class="item"
                aria-expanded={item.open.is_some().to_string()}
                onclick={send(edit, EditCommand::Unfold(item.at.clone()))}
                onpointerenter={session.callback(Action::Light(item.kind.map(|kind| kind.name)))}
                onpointerleave={session.callback(Action::Light(None))}
            >
                <b class={item.kind.map(kind_classes)}>{ lang.text(&item.name) }</b>
                <span>{ lang.text(&item.more) }</span>
            </button>
            if let Some((problem, partners)) = missing.filter(|(_, partners)| !partners.is_empty()) {
                <p class="alone">
                    { lang.text(problem) }{ " " }
                    for kind in partners.into_iter().take(MAX_SUGGESTIONS) {
                        <Button
                            class="way"
                            text="+ "
                            title={kind.about}
                            onclick={add_component(edit, session, kind)}
                        >
                            { lang.text(kind.title) }
                        </Button>
                    }
                </p>
            }
            if let Some(row) = &item.open {
                <div class="form">
                    { RowRenderer { lang, edit }.contents(row) }
                    <p class="ends">
                        <IconButton symbol="↑" label="Move up" edit={EditCommand::Move(item.at.clone(), true)} />
                        <IconButton symbol="↓" label="Move down" edit={EditCommand::Move(item.at.clone(), false)} />
                        <Button text="Remove" onclick={send(edit, EditCommand::Remove(item.at.clone()))} />
                    </p>
                </div>
            }
        </li>
    }
}

fn is_selected(item: &SectionItem, player: &Player) -> bool {
    let world = &player.timeline().run().world;
    item.kind.is_some()
        && matches!(player.view().selected, Some(Target::Node(id)) if world.matches_target(id, &item.name))
}
