//! Saves generated files through the browser's download mechanism.

use gloo::file::{Blob, ObjectUrl};
use gloo::utils::{body, document};
use wasm_bindgen::{JsCast, JsValue};
use web_sys::HtmlElement;

pub fn text(name: &str, media_type: &str, content: &str) -> Result<(), JsValue> {
    url(name, &ObjectUrl::from(Blob::new_with_options(content, Some(media_type))))
}

pub fn url(name: &str, url: &str) -> Result<(), JsValue> {
    let anchor: HtmlElement = document().create_element("a")?.unchecked_into();
    anchor.set_attribute("href", url)?;
    anchor.set_attribute("download", name)?;
    body().append_child(&anchor)?;
    anchor.click();
    anchor.remove();
    Ok(())
}
