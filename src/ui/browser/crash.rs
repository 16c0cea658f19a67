//! The crash screen. The loader owns it, because it also has to report traps that bypass the panic hook.

use gloo::utils::document;
use wasm_bindgen::prelude::wasm_bindgen;

#[wasm_bindgen]
extern "C" {
    /// Shows `message` and a link to `fragment`.
    #[wasm_bindgen(js_name = faultlineStopped)]
    pub fn show(message: &str, fragment: &str);
}

/// Returns whether the app has crashed. Listeners still fire after a crash, but the player's state is unreliable.
pub fn is_shown() -> bool {
    document().get_element_by_id("stopped").is_some()
}
