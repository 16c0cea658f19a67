//! The banner that offers a translation.

use yew::prelude::*;

use crate::ui::hooks::use_language_switch;
use crate::ui::i18n::Language;

/// Offers the translation that matches the browser's language, until the user has chosen a language.
#[component]
pub fn LanguageOffer() -> Html {
    let suggested = use_state(Language::suggested);
    let switch_language = use_language_switch();
    // The offer is written in the offered language, whose dictionary is not loaded yet.
    let (language, [offer, accept, decline]) = match *suggested {
        Some(language @ Language::SimplifiedChinese) => (language, ["本页有简体中文版。", "切换到中文", "继续用英文"]),
        Some(Language::English) | None => return Html::default(),
    };
    let choose = |language| {
        let suggested = suggested.clone();
        switch_language.reform(move |_| {
            suggested.set(None);
            language
        })
    };

    html! {
        <section id="offer" lang={language.tag()} aria-label={offer}>
            <span>{ offer }</span>
            <button onclick={choose(language)}>{ accept }</button>
            <button onclick={choose(Language::English)}>{ decline }</button>
        </section>
    }
}
