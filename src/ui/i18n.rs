//! Translation. As with gettext, the English text is the key.
//!
//! `static/site/lang.js` holds the catalogs, and is loaded only when the user picks a language other than English.
//! Fixed texts are looked up here when shown. Texts with arguments are translated by `tr!` when formatted.

use std::borrow::Cow;

use gloo::storage::LocalStorage;
use gloo::utils::{document_element, window};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use yew::prelude::*;

use crate::player::{self, TextSpan};

use super::browser::storage::OptionalStorage;
use super::browser::url;

/// Also read by the loader and the gallery.
const STORAGE_KEY: &str = "faultline.language";

#[wasm_bindgen]
extern "C" {
    /// Loads a dictionary and sets the root element's `lang`.
    #[wasm_bindgen(js_name = faultlineSpeak)]
    fn load_dictionary(tag: &str) -> js_sys::Promise;

    #[wasm_bindgen(js_name = faultlineSays)]
    fn look_up(english: &str) -> Option<String>;
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Language {
    #[default]
    English,
    SimplifiedChinese,
}

impl Language {
    pub const ALL: [Self; 2] = [Self::English, Self::SimplifiedChinese];

    /// Returns the BCP 47 tag.
    pub fn tag(self) -> &'static str {
        match self {
            Self::English => "en",
            Self::SimplifiedChinese => "zh-Hans",
        }
    }

    pub fn native_name(self) -> &'static str {
        match self {
            Self::English => "English",
            Self::SimplifiedChinese => "简体中文",
        }
    }

    /// Returns the language whose dictionary is loaded.
    pub fn active() -> Self {
        let tag = document_element().get_attribute("lang").unwrap_or_default();
        Self::ALL.into_iter().find(|language| language.tag() == tag).unwrap_or_default()
    }

    /// Returns the translation that matches the browser's language, unless the user has already chosen a language.
    pub fn suggested() -> Option<Self> {
        let chosen = url::query_param("lang").or_else(|| LocalStorage::read_text(STORAGE_KEY));
        let preferred = window().navigator().language()?.to_ascii_lowercase();
        (chosen.is_none() && preferred.starts_with("zh")).then_some(Self::SimplifiedChinese)
    }

    /// Loads this language's dictionary and remembers the choice.
    pub async fn activate(self) -> Result<(), JsValue> {
        if self != Self::active() {
            JsFuture::from(load_dictionary(self.tag())).await?;
        }
        self.install();
        // The URL takes precedence over storage, so a choice has to update it.
        if url::query_param("lang").is_some() {
            url::replace_query_param("lang", self.tag());
        } else {
            LocalStorage::write_text(STORAGE_KEY, self.tag());
        }
        Ok(())
    }

    /// Translates a string, falling back to English.
    pub fn translate(self, english: &str) -> Cow<'_, str> {
        self.find(english).map_or(Cow::Borrowed(english), Cow::Owned)
    }

    /// Translates an attribute value.
    pub fn attr(self, english: &str) -> AttrValue {
        AttrValue::Rc(self.translate(english).into())
    }

    /// Translates a text node. Untranslated text is marked as English so that screen readers pronounce it correctly.
    pub fn text(self, english: &str) -> Html {
        match self.find(english) {
            Some(translated) => translated.into(),
            None if self.needs_translation(english) => html! { <bdi lang="en">{ english }</bdi> },
            None => english.into(),
        }
    }

    /// Returns the `lang` attribute for an element that can hold only plain text, such as `<option>`.
    pub fn fallback_tag(self, english: &str) -> Option<&'static str> {
        (self.needs_translation(english) && self.find(english).is_none()).then_some("en")
    }

    /// Translates a lesson paragraph and returns it with its `lang` attribute.
    ///
    /// The paragraph is looked up whole and without markup, because word order differs by language.
    pub fn paragraph(self, parts: &[TextSpan]) -> (Cow<'_, [TextSpan]>, Option<&'static str>) {
        if self == Self::English {
            return (Cow::Borrowed(parts), None);
        }
        match self.find(&parts.iter().map(TextSpan::text).collect::<String>()) {
            Some(translated) => (Cow::Owned(player::parse_markup(&translated)), Some(self.tag())),
            None => (Cow::Borrowed(parts), Some("en")),
        }
    }

    /// Makes `tr!` use this language.
    pub fn install(self) {
        crate::i18n::set_catalog((self != Self::English).then_some(look_up));
    }

    fn find(self, english: &str) -> Option<String> {
        self.needs_translation(english).then(|| look_up(english)).flatten()
    }

    /// Numbers and symbols are the same in every language, and a text with Chinese characters was translated by `tr!`.
    fn needs_translation(self, english: &str) -> bool {
        let is_chinese = |c: char| matches!(c, '\u{4e00}'..='\u{9fff}');
        self != Self::English && english.contains(|c: char| c.is_ascii_alphabetic()) && !english.contains(is_chinese)
    }
}
