//! Warns that the links of a page on this computer work nowhere else, and takes the address of a public copy.

use yew::prelude::*;

use crate::ui::components::widgets::Button;
use crate::ui::hooks::use_language;
use crate::ui::services::address;

use super::clip::TextField;

#[derive(Properties, PartialEq)]
pub struct LocalNoticeProps {
    pub on_change: Callback<()>,
    /// Opens the download, unless it is open.
    pub on_download: Option<Callback<()>>,
}

#[component]
pub fn LocalNotice(LocalNoticeProps { on_change, on_download }: &LocalNoticeProps) -> Html {
    let lang = use_language();
    let error = use_state(|| None);
    if !address::is_local() {
        return Html::default();
    }
    let copy = address::public_copy();
    let status = match copy {
        Some(_) => "Links lead to your public copy. It must be as new as this one.",
        None if on_download.is_none() => "The zip below needs no address.",
        None => "Only this computer can open links to this page.",
    };
    let set_error = error.setter();
    let onchange = on_change.reform(move |text: String| set_error.set(address::set_public_copy(&text).err()));

    html! {
        <div class={classes!("local-notice", (copy.is_none() && on_download.is_some()).then_some("private"))}>
            <p role="status">{ lang.text(status) }</p>
            if let Some(open) = on_download.as_ref().filter(|_| copy.is_none()) {
                <Button text="Get a zip to send or publish" onclick={open.reform(drop)} />
            }
            <TextField id="public-copy" label="Address of a public copy of Faultline" value={copy.unwrap_or_default()} {onchange} />
            if let Some(error) = *error { <p role="alert">{ lang.text(error) }</p> }
        </div>
    }
}
