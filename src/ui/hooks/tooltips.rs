//! The texts of tooltips, which are downloaded when a control or a chart first has one.

use js_sys::Promise;
use wasm_bindgen::prelude::wasm_bindgen;
use wasm_bindgen_futures::JsFuture;
use yew::platform::spawn_local;
use yew::prelude::*;

use crate::sim::TOOLTIP_KEY_PREFIX;

#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(js_name = faultlineTooltip)]
    fn downloaded(key: &str) -> Option<String>;

    #[wasm_bindgen(js_name = faultlineLoadTooltips)]
    fn load() -> Promise;
}

/// Returns the text for a key, and any other text unchanged. It is empty until [`use_tooltips`] has downloaded it.
pub fn tooltip_text(text: &str) -> String {
    if text.as_bytes().first() == Some(&TOOLTIP_KEY_PREFIX) {
        downloaded(text).unwrap_or_default()
    } else {
        text.to_owned()
    }
}

/// Downloads the texts if this build has only their keys, and then renders again.
#[hook]
pub fn use_tooltips() {
    let update = use_force_update();
    use_effect_with((), move |()| {
        if cfg!(all(feature = "site", not(development))) {
            spawn_local(async move {
                if JsFuture::from(load()).await == Ok(true.into()) {
                    update.force_update();
                }
            });
        }
    });
}
