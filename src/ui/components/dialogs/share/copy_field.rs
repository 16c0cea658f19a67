//! A read-only text with a button that copies it.

use web_sys::HtmlInputElement;
use yew::platform::spawn_local;
use yew::prelude::*;

use crate::ui::browser::clipboard;
use crate::ui::components::widgets::FormButton;
use crate::ui::hooks::use_language;

#[derive(Properties, PartialEq)]
pub struct CopyFieldProps {
    /// The field's ID is `link-NAME`, and the button's is `copy-NAME`.
    pub name: &'static str,
    /// The field's accessible name.
    pub label: &'static str,
    pub button: &'static str,
    pub text: AttrValue,
    #[prop_or_default]
    pub button_ref: NodeRef,
}

#[component]
pub fn CopyField(CopyFieldProps { name, label, button, text, button_ref }: &CopyFieldProps) -> Html {
    let lang = use_language();
    let input = use_node_ref();
    // The text of the last attempt to copy, and whether it succeeded.
    let attempt = use_state(|| None::<(AttrValue, bool)>);

    let button = match &*attempt {
        Some((copied, true)) if copied == text => "Copied",
        Some((copied, false)) if copied == text => "Press Ctrl-C",
        _ => button,
    };
    let onclick = {
        let (input, text) = (input.clone(), text.clone());
        move |_| {
            // If the clipboard is unavailable, the user can copy the selection.
            if let Some(input) = input.cast::<HtmlInputElement>() {
                input.select();
            }
            let (attempt, text) = (attempt.clone(), text.clone());
            spawn_local(async move {
                let copied = clipboard::copy(&text).await;
                attempt.set(Some((text, copied)));
            });
        }
    };

    html! {
        <div class="row copied">
            <input ref={input} id={format!("link-{name}")} readonly=true aria-label={lang.attr(label)} value={text} />
            <FormButton id={format!("copy-{name}")} node_ref={button_ref} text={button} {onclick} />
        </div>
    }
}
