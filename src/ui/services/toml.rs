//! Reads TOML with `static/site/toml.js`, which is downloaded on demand, because a parser would enlarge the wasm.

use js_sys::Promise;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;

use crate::editor::mermaid::Diagram;
use crate::player::describe_errors;
use crate::scenario::input::{Format, toml_error};

#[wasm_bindgen]
extern "C" {
    type Conversion;

    /// Offers to retry the download until it succeeds.
    #[wasm_bindgen(js_name = faultlineConvertToml)]
    fn convert(text: &str) -> Promise;

    #[wasm_bindgen(method, getter)]
    fn json(this: &Conversion) -> Option<String>;

    #[wasm_bindgen(method, getter)]
    fn line(this: &Conversion) -> u32;

    #[wasm_bindgen(method, getter)]
    fn reason(this: &Conversion) -> String;
}

/// Converts decoded text to JSON if it is TOML, and otherwise returns it as it is. The error is a message for the user.
pub async fn to_json(text: String) -> Result<String, String> {
    if Format::detect(&text) != Some(Format::Toml) {
        return Ok(text);
    }
    let Ok(conversion) = JsFuture::from(convert(&text)).await else { return Ok(text) };
    let conversion: Conversion = conversion.unchecked_into();
    if let Some(json) = conversion.json() {
        return Ok(json);
    }
    // An arrow such as `a ==> b` looks like a key and its value.
    if Diagram::read(&text).is_some() {
        return Ok(text);
    }
    Err(describe_errors(&[toml_error(&text, conversion.line() as usize, &conversion.reason())]))
}
