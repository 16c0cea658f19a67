//! The editor's summary of validation errors and warnings.

use yew::prelude::*;

use crate::editor::{EditCommand, LineError, Page};
use crate::scenario::Problem;
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{use_edit, use_editor_session, use_language};

use super::controls::send;

/// The forms also show every error next to its field.
const MAX_LISTED: usize = 3;

/// The document's first errors, each with a link to its field.
#[component]
pub fn ErrorSummary() -> Html {
    let lang = use_language();
    let edit = use_edit();
    let session = use_editor_session();
    let player = session.player();
    let Some(editor) = player.editor() else { return Html::default() };
    let mut errors = editor.line_errors();
    let heading = match (errors.len(), editor.warnings().len()) {
        (0, 0) => return Html::default(),
        (0, _) => "The scenario runs, but a part of it has no effect.".to_owned(),
        (1, _) => "1 error. The canvas shows the last valid version of the scenario.".to_owned(),
        (count, _) => tr!("{count} errors. The canvas shows the last valid version of the scenario."),
    };
    if errors.is_empty() {
        let unlocated =
            |warning: &Problem| LineError { at: warning.at.clone(), told: warning.told.clone(), line: None };
        errors = editor.warnings().iter().map(unlocated).collect();
    }

    // The JSON page refers to a field by line and path, and the forms by its label.
    let in_source = editor.page() == Page::Text;
    let item = |error: &LineError| {
        let field = if in_source { editor.standard_path(&error.at) } else { editor.breadcrumb(&error.at) };
        html! {
            <li>
                if let Some(line) = error.line.filter(|_| in_source) { { lang.text(&tr!("line {line}: ")) } }
                <Button
                    class="way"
                    text={if field.is_empty() { "the document".to_owned() } else { field }}
                    onclick={send(&edit, EditCommand::Unfold(error.at.clone()))}
                />
                { " " }{ lang.text(&error.told) }
            </li>
        }
    };

    html! {
        <div class="troubles" role="status">
            <p>{ lang.text(&heading) }</p>
            <ul>{ for errors.iter().take(MAX_LISTED).map(item) }</ul>
        </div>
    }
}
