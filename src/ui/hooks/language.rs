//! The language of the UI.

use yew::platform::spawn_local;
use yew::prelude::*;

use crate::player::{Action, Severity};
use crate::ui::i18n::Language;

use super::canvas::use_renderer;
use super::session::use_session_handle;

type LanguageContext = UseStateHandle<Language>;

#[derive(Properties, PartialEq)]
pub struct LanguageProviderProps {
    pub initial: Language,
    pub children: Html,
}

#[component]
pub fn LanguageProvider(LanguageProviderProps { initial, children }: &LanguageProviderProps) -> Html {
    let language = use_state_eq(|| {
        initial.install();
        *initial
    });
    let renderer = use_renderer();
    use_effect_with(*language, move |language| renderer.set_language(*language));

    html! {
        <ContextProvider<LanguageContext> context={language}>{ children.clone() }</ContextProvider<LanguageContext>>
    }
}

#[hook]
pub fn use_language() -> Language {
    *use_language_context()
}

/// Returns a callback that loads a language and switches to it.
#[hook]
pub fn use_language_switch() -> Callback<Language> {
    let current = use_language_context();
    let session = use_session_handle();
    Callback::from(move |language: Language| {
        let (current, session) = (current.clone(), session.clone());
        spawn_local(async move {
            match language.activate().await {
                Ok(()) => {
                    current.set(language);
                    session.dispatch(Action::Resimulate);
                }
                Err(_) => session.notify(Severity::Warn, "The translation could not be loaded."),
            }
        });
    })
}

#[hook]
fn use_language_context() -> LanguageContext {
    use_context().expect("a LanguageProvider encloses the app")
}
