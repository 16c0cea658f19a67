//! Downloads built-in scenarios before they are needed. `static/site/download.js` loads and holds them.

use std::cell::RefCell;

use gloo::timers::future::TimeoutFuture;
use js_sys::Promise;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;

use crate::js::page;
use crate::link;
use crate::scenario::{self, builtins, is_download};

use super::quickjs;

const PREFETCH_DELAY_MS: u32 = 5_000;

#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(js_name = faultlineScenario)]
    fn downloaded(name: &str) -> Option<String>;

    #[wasm_bindgen(js_name = faultlineLoadScenarios)]
    fn load(names: &str, offers_retry: bool) -> Promise;
}

thread_local! {
    /// The scenarios that were looked up in vain.
    static MISSING: RefCell<Vec<String>> = const { RefCell::new(Vec::new()) };
}

/// What happens when a download fails.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum OnFailure {
    /// The page shows the error with a Retry button, and the caller waits until the download succeeds.
    OfferRetry,
    /// The caller continues without the scenario.
    Continue,
}

pub fn install() {
    // tools/build/scenario-files.mjs adds this global to a development build.
    #[cfg(development)]
    if let Ok(sources) = js_sys::Reflect::get(&js_sys::global(), &"faultlineSources".into())
        && let Some(json) = sources.as_string()
    {
        scenario::set_sources(&json);
    }
    scenario::set_downloads(|name| {
        let json = downloaded(name);
        if json.is_none() {
            MISSING.with_borrow_mut(|missing| missing.push(name.to_owned()));
        }
        json
    });
}

/// Returns whether a built-in scenario is still to be downloaded.
pub fn is_missing(name: &str) -> bool {
    is_download(name) && downloaded(name).is_none()
}

/// Downloads those of the scenarios that are missing.
pub async fn download(names: impl IntoIterator<Item = &str>, on_failure: OnFailure) {
    let missing: Vec<_> = names.into_iter().filter(|name| is_missing(name)).collect();
    if !missing.is_empty() {
        let _ = JsFuture::from(load(&missing.join(" "), on_failure == OnFailure::OfferRetry)).await;
    }
}

/// Downloads all scenarios once the page has settled, so that the next one opens at once.
pub async fn prefetch() {
    TimeoutFuture::new(PREFETCH_DELAY_MS).await;
    download(builtins().chain([scenario::GROW_SCENARIO]), OnFailure::Continue).await;
}

/// Runs `open`, which must have no side effects. If it lacked scenarios or the JavaScript engine, downloads them and
/// runs it again.
pub async fn with_downloads<T>(open: impl Fn() -> T) -> T {
    let (mut result, missing) = noting_missing(&open);
    if !missing.is_empty() {
        download(missing.iter().map(String::as_str), OnFailure::OfferRetry).await;
        (result, _) = noting_missing(&open);
    }
    if page::take_missed() {
        quickjs::download(OnFailure::OfferRetry).await;
        result = open();
    }
    result
}

/// Tries once to download the scenario of a link, and its engine. Returns `false` if that fails.
pub async fn download_for_link(fragment: &str) -> bool {
    let (_, missing) = noting_missing(&|| link::read(fragment));
    download(missing.iter().map(String::as_str), OnFailure::Continue).await;
    if link::read(fragment).is_ok_and(|link| quickjs::is_missing_for(&link.moment.document)) {
        return quickjs::download(OnFailure::Continue).await;
    }
    !missing.iter().any(|name| is_missing(name))
}

fn noting_missing<T>(run: &dyn Fn() -> T) -> (T, Vec<String>) {
    MISSING.take();
    page::take_missed();
    let result = run();
    (result, MISSING.take())
}
