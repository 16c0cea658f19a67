use yew::prelude::*;

use crate::player::embedding::{Embedding, word};
use crate::sim::Choice;
use crate::ui::browser::{dom, url};
use crate::ui::components::widgets::{Button, Dialog, Select, options};
use crate::ui::hooks::{UpdateField, use_copy, use_language, use_session_handle};
use crate::ui::i18n::Language;
use crate::ui::settings::MAX_CAPTION;

/// Configures an embed, previews it and shows the code to paste.
#[component]
pub fn EmbedDialog() -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let copy = use_copy();
    let first_field = use_node_ref();
    let embed = use_state(|| Embedding::new(&session.player()));

    let (src, code) = (embed.address(&url::base()), embed.code(&url::base()));
    let begins = embed.update(|embed, begins| embed.begins = begins);
    let set_caption = embed.update(|embed, event: Event| {
        embed.caption = dom::input_value(&event).chars().take(MAX_CAPTION).collect();
    });
    let copy_code = copy.reform({
        let code = code.clone();
        move |_| code.clone()
    });

    html! {
        <Dialog title="Put it into an article" initial_focus={&first_field}>
            <div class="embedding">
                <div class="ways">
                    { choice(lang, "It begins", embed.begins, begins, Some(first_field.clone())) }
                    { choice(lang, "It runs", embed.runs, embed.update(|embed, runs| embed.runs = runs), None) }
                    { choice(lang, "Light or dark", embed.light, embed.update(|embed, light| embed.light = light), None) }
                    { choice(lang, "Controls", embed.controls, embed.update(|embed, set| embed.controls = set), None) }
                    { choice(lang, "Height in pixels", embed.height, embed.update(|embed, px| embed.height = px), None) }
                    <label>
                        <span>{ lang.text("Caption") }</span>
                        // The preview reloads when the caption changes, so this waits for the user to finish typing.
                        <input placeholder={lang.attr(&embed.summary)} onchange={set_caption} />
                    </label>
                </div>
                <div class="seen" tabindex="0" role="group" aria-label={lang.attr("How it looks")}>
                    // The key replaces the frame. Changing its `src` would add a history entry.
                    <iframe
                        key={src.clone()}
                        src={src.clone()}
                        title={lang.attr("The figure as its readers see it")}
                        ~style={format!("height: {}px", word(embed.height))}
                    />
                </div>
                <div class="code">
                    { choice(lang, "Copy it as", embed.form, embed.update(|embed, form| embed.form = form), None) }
                    <Button id="copy-embedding" class="copy" text="Copy" onclick={copy_code} />
                    <textarea
                        id="embedding"
                        readonly=true
                        aria-label={lang.attr("What to put into the article")}
                        value={code}
                    />
                </div>
            </div>
        </Dialog>
    }
}

/// Renders a labeled list of all variants of `C`.
fn choice<C: Choice>(lang: Language, label: &str, value: C, onchange: Callback<C>, node_ref: Option<NodeRef>) -> Html {
    html! {
        <label>
            <span>{ lang.text(label) }</span>
            <Select<usize>
                {node_ref}
                options={options(C::WORDS.iter().copied().enumerate())}
                value={value.index()}
                onchange={onchange.reform(|index: usize| C::ALL[index])}
            />
        </label>
    }
}
