//! The editor's first page, which chooses a starting point.

use yew::prelude::*;

use crate::editor::{EditCommand, Start, templates};
use crate::ui::components::open_file::open_file_field;
use crate::ui::hooks::{use_editor_session, use_language, use_overlay};

use super::controls::Card;
use super::diagram::FlowchartInput;

/// Offers a file, the draft, earlier drafts, the templates, an empty scenario and a copy of the open one.
#[component]
pub fn StartPage() -> Html {
    let lang = use_language();
    let session = use_editor_session();
    let overlay = use_overlay();
    let player = session.player();
    let Some(editor) = player.editor() else { return Html::default() };
    let open = player.timeline().grown_document();
    let has_grown = open != *player.timeline().document();

    let card = |title: &str, description: &'static str, start: Start| {
        html! { <Card title={title.to_owned()} {description} edit={EditCommand::Start(start)} /> }
    };

    html! {
        <>
            <p class="about">
                { lang.text("Choose a starting point. The scenario runs while you edit it, and you can share it as a link.") }
            </p>
            if has_grown {
                <ul class="cards">{ card("What you have grown", "Keep it as a draft, and edit every setting.", Start::Copy(open.clone())) }</ul>
            }
            <FlowchartInput />
            { open_file_field("start-file", lang, &session, overlay) }
            <ul class="cards">
                if editor.has_draft() { { card(&editor.document().title, "Continue your current draft.", Start::Again) } }
                { card("Draw an architecture", "Drag services, caches, databases and queues onto the canvas.", Start::Design) }
                for draft in editor.earlier_drafts() {
                    { card(&draft.title, "Continue this earlier draft.", Start::Copy(draft.clone())) }
                }
                for template in templates() {
                    { card(template.title, template.summary, Start::Template(template.name.to_owned())) }
                }
                { card("Empty canvas", "Choose the components yourself.", Start::Empty) }
                if !has_grown {
                    { card(&tr!("A copy of “{}”", open.title), "Edit a copy of the open scenario.", Start::Copy(open.clone())) }
                }
            </ul>
        </>
    }
}
