//! The clipboard and the system's share sheet.

use gloo::utils::window;
use wasm_bindgen_futures::JsFuture;
use web_sys::ShareData;

/// Copies `text` and returns whether that succeeded. Insecure origins have no clipboard, and frames may lack
/// permission.
pub async fn copy(text: &str) -> bool {
    let clipboard = window().navigator().clipboard();
    !clipboard.is_undefined() && JsFuture::from(clipboard.write_text(text)).await.is_ok()
}

pub fn can_share() -> bool {
    js_sys::Reflect::has(&window().navigator(), &"share".into()).unwrap_or(false)
}

/// Opens the share sheet. Call it only if [`can_share`].
pub async fn share(title: &str, url: &str) {
    let data = ShareData::new();
    data.set_title(title);
    data.set_url(url);
    // The promise is rejected when the user cancels.
    let _ = JsFuture::from(window().navigator().share_with_data(&data)).await;
}
