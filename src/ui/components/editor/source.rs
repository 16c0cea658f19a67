//! The editor's JSON page.

use yew::prelude::*;

use crate::ui::components::widgets::Button;
use crate::ui::hooks::{use_editor_session, use_language};

use super::controls::TextField;
use super::errors::ErrorSummary;

/// The document as JSON.
#[component]
pub fn SourcePage() -> Html {
    let lang = use_language();
    let session = use_editor_session();
    let Some(value) = session.player().editor().map(|editor| editor.text()) else { return Html::default() };

    html! {
        <>
            <p class="about">
                { lang.text("Edit the scenario as JSON. To convert it to TOML, run “faultline convert”.") }
            </p>
            <ErrorSummary />
            <TextField path="" {value} multiline=true class="source" label="Scenario JSON" />
            // The button needs no handler: clicking it blurs the field, which commits the text.
            <Button class="way" text="Apply" />
        </>
    }
}
