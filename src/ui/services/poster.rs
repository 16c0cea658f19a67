//! Takes over from the poster that played while the page loaded.

use wasm_bindgen::prelude::wasm_bindgen;

use crate::player::{Action, GuideAction, PosterState};
use crate::scene::Target;
use crate::sim::Time;
use crate::ui::session::Session;

#[wasm_bindgen]
extern "C" {
    /// Returns a [`PosterState`] as JSON, if the reader has seen a poster of this very run.
    #[wasm_bindgen(js_name = faultlinePoster, catch)]
    fn poster_state() -> Result<Option<String>, wasm_bindgen::JsValue>;

    /// Returns the answer that the reader chose while the page loaded.
    #[wasm_bindgen(js_name = faultlineEarlyGuess, catch)]
    fn early_guess() -> Result<Option<u32>, wasm_bindgen::JsValue>;

    /// Returns whether the reader pressed the step's button while the page loaded.
    #[wasm_bindgen(js_name = faultlineActedEarly, catch)]
    fn acted_early() -> Result<bool, wasm_bindgen::JsValue>;
}

/// Seeks to the poster's time, and selects and returns the node that the reader clicked. `end` is that of an embed.
pub fn continue_from_poster(session: &Session, end: Option<Time>) -> Option<Target> {
    let poster: PosterState = serde_json::from_str(&poster_state().ok()??).ok()?;
    let clicked = session.update(|player| player.continue_from_poster(&poster, end))?;
    session.dispatch(Action::Select(Some(clicked)));
    Some(clicked)
}

/// Repeats what the reader did in the step that static/modules/first-step.js showed.
pub fn repeat_early_input(session: &Session) {
    if let Ok(Some(answer)) = early_guess() {
        session.dispatch(Action::Guide(GuideAction::Answer(answer as usize)));
    }
    if acted_early().unwrap_or(false) {
        session.dispatch(Action::Guide(GuideAction::Act));
    }
}
