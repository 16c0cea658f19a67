//! The definitions of the glossary's terms, which are downloaded when a text first has one.

use js_sys::Promise;
use wasm_bindgen::prelude::wasm_bindgen;
use wasm_bindgen_futures::JsFuture;
use yew::platform::spawn_local;
use yew::prelude::*;

use crate::scenario::Term;

#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(js_name = faultlineDefinition)]
    fn downloaded(name: &str) -> Option<String>;

    #[wasm_bindgen(js_name = faultlineLoadDefinitions)]
    fn load() -> Promise;
}

/// Returns a term's definition. It is empty until [`use_definitions`] has downloaded it.
pub fn definition(term: &Term) -> String {
    downloaded(term.name).unwrap_or_else(|| term.definition.to_owned())
}

/// Downloads the definitions if that of this term is missing, and then renders again.
#[hook]
pub fn use_definitions(term: Option<&'static Term>) {
    let update = use_force_update();
    use_effect_with(term.filter(|term| definition(term).is_empty()), move |missing| {
        if missing.is_some() {
            spawn_local(async move {
                if JsFuture::from(load()).await.is_ok() {
                    update.force_update();
                }
            });
        }
    });
}
