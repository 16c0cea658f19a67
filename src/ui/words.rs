//! What people read, in the language that they chose. A text stands in English where it is used, and that is its name:
//! another language is put in its place at the three doors by which text reaches a person, which are an element's words and
//! attributes ([`El`]), a lesson's prose ([`prose`]) and the canvas ([`painted`]). `static/site/lang.js` knows the texts of
//! the languages in `static/site/lang`; neither is there while the page speaks English, and then all of this is one look at
//! a number.

use std::borrow::Cow;
use std::cell::Cell;

use wasm_bindgen::prelude::wasm_bindgen;
use yew::platform::spawn_local;
use yew::virtual_dom::{AttrValue, ListenerKind};

use crate::player::{self, Action, Tone, Wordy};

use super::app::Msg;
use super::dom::{El, Link, el, find};
use super::overlay::dialog;

/// The languages: how programs name them, and how they call themselves.
const LANGUAGES: [(&str, &str); 2] = [("en", "English"), ("zh-Hans", "简体中文")];

thread_local! {
    /// Which of them the page speaks.
    static SPOKEN: Cell<usize> = const { Cell::new(0) };
}

#[wasm_bindgen]
extern "C" {
    /// `static/site/boot.js`: from when the promise is kept, the page speaks this language, and its root says so.
    #[wasm_bindgen(js_name = faultlineSpeak)]
    fn learn(language: &str) -> js_sys::Promise;

    /// `static/site/lang.js`: an English text in the language of the page, if it knows it.
    #[wasm_bindgen(js_name = faultlineSays)]
    fn says(english: &str) -> Option<String>;

    /// The same: a regular expression for the English texts that have these words in the language of the page.
    #[wasm_bindgen(js_name = faultlineMeans)]
    pub(super) fn means(words: &str) -> String;
}

/// Which language the page speaks, as a number; English is 0.
pub fn spoken() -> usize {
    SPOKEN.get()
}

/// Looks up which language the page speaks.
pub fn listen() {
    let language = find("html").map(|root| root.lang()).unwrap_or_default();
    SPOKEN.set(LANGUAGES.iter().position(|(name, _)| *name == language).unwrap_or(0));
}

/// The languages, each in its own words.
pub fn languages(link: &Link) -> [El; 2] {
    let one = |(place, (name, own)): (usize, &(&'static str, &'static str))| {
        el("button")
            .set("lang", *name)
            .set("aria-pressed", if place == spoken() { "true" } else { "false" })
            .verbatim(own)
            .tells(ListenerKind::onclick, link, Msg::Speak(name))
    };
    dialog("Language", el("div").class("languages").all(LANGUAGES.iter().enumerate().map(one)), link)
}

/// The page is to speak another language.
pub fn speak(language: &str, link: &Link) {
    let (promise, link) = (learn(language), link.clone());
    spawn_local(async move {
        let learnt = wasm_bindgen_futures::JsFuture::from(promise).await;
        listen();
        let told = "The texts of that language could not be loaded.";
        // What is done draws everything anew.
        link.send_message(Msg::Do(match learnt {
            Ok(_) => Action::Light(None),
            Err(_) => Action::Tell(Tone::Warn, told.to_owned()),
        }));
    });
}

/// An English text in another language, if the page speaks one and it is known there. Figures and signs are the same in all.
pub fn said(english: &str) -> Option<String> {
    (spoken() > 0 && has_words(english)).then(|| says(english)).flatten()
}

fn has_words(text: &str) -> bool {
    text.bytes().any(|byte| byte.is_ascii_alphabetic())
}

/// Adds a text to an element in the language of the page, and says which that is: what is not known there stays English,
/// and a screen reader reads it so.
pub fn told(element: El, english: &str) -> El {
    match said(english) {
        // A list tells what was chosen by its words where it has no value: that stays what it is.
        Some(said) => element.worth(english).set("lang", LANGUAGES[spoken()].0).verbatim(&said),
        None if has_words(english) => element.set("lang", "en").verbatim(english),
        None => element.verbatim(english),
    }
}

/// An attribute's value in the language of the page, if people read it.
pub fn attribute(name: &str, value: AttrValue) -> AttrValue {
    let read = matches!(name, "title" | "aria-label" | "aria-valuetext" | "placeholder" | "label");
    if read { said(&value).map_or(value, AttrValue::from) } else { value }
}

/// A paragraph of a lesson in the language of the page, with the words in it that stand for components, and what to mark it
/// with. It is translated as a whole, since those words stand in another order there; it is known by its text as documents
/// write it.
pub fn prose(parts: &[Wordy]) -> (Cow<'_, [Wordy]>, Option<&'static str>) {
    if spoken() == 0 { (Cow::Borrowed(parts), None) } else { translated(parts) }
}

fn translated(parts: &[Wordy]) -> (Cow<'_, [Wordy]>, Option<&'static str>) {
    let written = |part: &Wordy| match part {
        Wordy::Plain(text) => text.clone(),
        Wordy::Kind(text, kind, _) => format!("{{{kind}|{text}}}"),
    };
    let english: String = parts.iter().map(written).collect();
    match said(&english) {
        Some(said) => (Cow::Owned(player::prose(&said)), Some(LANGUAGES[spoken()].0)),
        None => (Cow::Borrowed(parts), Some("en")),
    }
}

/// What is painted on a canvas, in the language of the page.
pub fn painted(english: &str) -> String {
    said(english).unwrap_or_else(|| english.to_owned())
}
