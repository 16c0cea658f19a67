//! Downloads the engine for users' programs, `static/modules/quickjs/engine.js`, and installs it.

use js_sys::Promise;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;

use crate::js::{self, Abort, StopCause, TurnResult, page};
use crate::scenario::Document;
use crate::sim::Choice;

use super::scenarios::OnFailure;

#[wasm_bindgen]
extern "C" {
    type QuickJs;

    #[wasm_bindgen(js_name = faultlineLoadQuickJs)]
    fn load(math: JsValue, offers_retry: bool) -> Promise;

    #[wasm_bindgen(method, js_name = create)]
    fn create_heap(this: &QuickJs, sources: &str, memory_bytes: u32) -> u32;

    #[wasm_bindgen(method, js_name = turn)]
    fn take_turn(this: &QuickJs, heap: u32, input: &str, max_polls: u32) -> String;

    #[wasm_bindgen(method, js_name = free)]
    fn free_heap(this: &QuickJs, heap: u32);

    #[wasm_bindgen(method, getter)]
    fn polls(this: &QuickJs) -> u32;

    #[wasm_bindgen(method, getter)]
    fn cause(this: &QuickJs) -> String;
}

impl page::Engine for QuickJs {
    fn create(&self, sources: &str, memory_bytes: u32) -> u32 {
        self.create_heap(sources, memory_bytes)
    }

    fn turn(&self, heap: u32, input: &str, max_polls: u32) -> TurnResult {
        let (text, keyword) = (self.take_turn(heap, input, max_polls), self.cause());
        match StopCause::ALL.iter().find(|cause| cause.keyword() == keyword) {
            Some(&cause) => Err(Abort { cause, location: text }),
            None => Ok((text, self.polls())),
        }
    }

    fn free(&self, heap: u32) {
        self.free_heap(heap);
    }
}

/// Returns whether a document cannot run until the engine has been downloaded.
pub fn is_missing_for(document: &Document) -> bool {
    document.code.is_some() && page::installed().is_none()
}

/// Returns whether the engine is now installed.
pub async fn download(on_failure: OnFailure) -> bool {
    let math = Closure::<dyn Fn(u32, f64, f64) -> f64>::new(js::math).into_js_value();
    let engine = JsFuture::from(load(math, on_failure == OnFailure::OfferRetry)).await;
    engine.map(|engine| page::install(Box::new(engine.unchecked_into::<QuickJs>()))).is_ok()
}
