//! Effects on the document outside the app's root element.

use gloo::utils::{document, document_element};
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;
use yew::prelude::*;

use crate::scenario::DEFAULT_SCENARIO;
use crate::scene::Theme;
use crate::ui::browser::url;

use super::language::use_language;
use super::session::{use_selector, use_session};

const HOME_TITLE: &str = "Faultline: see how distributed systems work, and how they fail";

/// Applies the canvas's colors to the page as CSS variables.
#[hook]
pub fn use_document_theme() {
    let theme = use_selector(|player| player.view().theme);
    use_effect_with(theme, |theme| {
        let root: HtmlElement = document_element().unchecked_into();
        root.style().set_css_text(&theme.css());
        let _ = root.set_attribute("data-theme", if *theme == Theme::Dark { "dark" } else { "light" });
    });
}

/// Titles the page after the open scenario. The bare URL keeps the site's title.
#[hook]
pub fn use_document_title() {
    let session = use_session();
    let lang = use_language();
    let scenario = session.player().timeline().document().clone();
    let is_home = scenario.name == DEFAULT_SCENARIO && url::fragment().is_empty();
    use_effect_with((scenario.title.clone(), is_home, lang), move |(title, ..)| {
        if is_home {
            document().set_title(&lang.translate(HOME_TITLE));
        } else {
            document().set_title(&tr!("{} · Faultline", lang.translate(title)));
        }
    });
}
