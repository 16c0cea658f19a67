//! Copying to the clipboard.

use yew::platform::spawn_local;
use yew::prelude::*;

use crate::player::Severity;
use crate::ui::browser::clipboard;
use crate::ui::services::address;

use super::session::use_session_handle;

/// Returns a callback that copies text and reports the result in a notice.
#[hook]
pub fn use_copy() -> Callback<String> {
    let session = use_session_handle();
    Callback::from(move |text: String| {
        let session = session.clone();
        spawn_local(async move {
            if !clipboard::copy(&text).await {
                session.notify(Severity::Warn, "The browser blocked access to the clipboard.");
            } else if !address::is_public() && text.contains(&address::for_sharing()) {
                session.notify(Severity::Warn, "Copied. Only this computer can open its link.");
            } else {
                session.notify(Severity::Good, "Copied.");
            }
        });
    })
}
