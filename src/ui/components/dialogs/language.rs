//! The dialog that switches the language.

use yew::prelude::*;

use crate::ui::components::widgets::Dialog;
use crate::ui::hooks::{use_language, use_language_switch, use_overlay};
use crate::ui::i18n::Language;

#[component]
pub fn LanguageDialog() -> Html {
    let current = use_language();
    let overlay = use_overlay();
    let switch_language = use_language_switch();
    let current_button = use_node_ref();

    let choose = |language| {
        let overlay = overlay.clone();
        switch_language.reform(move |_| {
            overlay.close();
            language
        })
    };

    html! {
        <Dialog title="Language" initial_focus={&current_button}>
            <div class="languages">
                for language in Language::ALL {
                    <button
                        ref={if language == current { current_button.clone() } else { NodeRef::default() }}
                        lang={language.tag()}
                        aria-pressed={(language == current).to_string()}
                        onclick={choose(language)}
                    >
                        { language.native_name() }
                    </button>
                }
            </div>
        </Dialog>
    }
}
