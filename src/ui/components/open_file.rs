//! The field that opens a scenario, a flowchart or a recording from the user's disk.

use web_sys::HtmlInputElement;
use yew::platform::spawn_local;
use yew::prelude::*;

use crate::ui::hooks::OverlayHandle;
use crate::ui::i18n::Language;
use crate::ui::services::open_file;
use crate::ui::session::Session;

/// Closes any dialog once the file has opened.
///
/// The field has no `accept` list, because iOS disables files whose extension it does not know, such as `.toml`.
pub fn open_file_field(id: &'static str, lang: Language, session: &Session, overlay: OverlayHandle) -> Html {
    let session = session.clone();
    let onchange = move |event: Event| {
        let input = event.target_unchecked_into::<HtmlInputElement>();
        let Some(file) = input.files().and_then(|files| files.get(0)) else { return };
        // Otherwise choosing the same file again, after correcting it, would fire no event.
        input.set_value("");
        let (overlay, session) = (overlay.clone(), session.clone());
        spawn_local(async move {
            if open_file(&session, &file.into()).await {
                overlay.close();
            }
        });
    };

    html! {
        <label class="opens">
            <span>{ lang.text("Open a scenario or a recording") }</span>
            <input {id} type="file" {onchange} />
        </label>
    }
}
