//! Makes an animated SVG in the background.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use gloo::timers::future::TimeoutFuture;
use yew::platform::spawn_local;
use yew::prelude::*;

use crate::player::{Animation, Player, Severity, SvgRecorder};
use crate::scene::svg::StillFrame;
use crate::ui::browser::download;
use crate::ui::components::widgets::FormButton;
use crate::ui::hooks::{use_language, use_session_handle};
use crate::ui::i18n::Language;
use crate::ui::session::Session;

use super::files::report_download;

/// How long the recorder works before the page gets a turn, in milliseconds.
pub(super) const SLICE_MS: f64 = 30.0;

#[derive(Clone, PartialEq)]
pub enum SvgFile {
    Recording,
    Ready(Rc<str>),
    /// A message for the user.
    Failed(String),
}

impl SvgFile {
    /// Returns a `data:` URL. The documented content security policy allows no `blob:` image.
    pub fn data_url(text: &str) -> String {
        format!("data:image/svg+xml;base64,{}", STANDARD.encode(text))
    }

    /// Renders a button that saves the file under `name`, and then passes that name on.
    pub fn download_button(&self, session: &Session, name: &str, on_saved: Callback<String>) -> Html {
        let (file, session, text, name) = (self.clone(), session.clone(), tr!("Download {name}"), name.to_owned());
        let onclick = move |_| match &file {
            SvgFile::Ready(svg) => {
                let is_saved = download::text(&name, "image/svg+xml", svg).is_ok();
                report_download(&session, is_saved);
                if is_saved {
                    on_saved.emit(name.clone());
                }
            }
            SvgFile::Recording => session.notify(Severity::Quiet, "The animation is still being drawn."),
            SvgFile::Failed(message) => session.notify(Severity::Warn, message),
        };
        html! { <FormButton id="download-svg" {text} {onclick} disabled={!matches!(self, SvgFile::Ready(_))} /> }
    }
}

/// Records the animation again whenever `key` changes.
#[hook]
pub fn use_svg_file<K, F>(key: K, still: StillFrame, animation: F) -> SvgFile
where
    K: PartialEq + 'static,
    F: FnOnce(&Player) -> Result<Animation, String> + 'static,
{
    let lang = use_language();
    let session = use_session_handle();
    // Each key has its own cell, so that no render offers the file of an earlier one.
    let file = use_memo(key, |_| RefCell::new(SvgFile::Recording));
    let (cell, render) = (file.clone(), use_force_update());
    use_effect_with(Rc::as_ptr(&file), move |_| {
        // If this cell were freed first, the next could get its address, and would never be recorded.
        let reserved = cell.clone();
        let is_canceled = Rc::new(Cell::new(false));
        let recorder = animation(&session.player()).map(|animation| SvgRecorder::new(animation, None, still));
        let recording = record(recorder, lang, is_canceled.clone());
        spawn_local(async move {
            if let Some(file) = recording.await {
                cell.replace(file);
                render.force_update();
            }
        });
        move || {
            is_canceled.set(true);
            drop(reserved);
        }
    });
    file.borrow().clone()
}

/// Returns `None` if it was canceled.
async fn record(recorder: Result<SvgRecorder, String>, lang: Language, is_canceled: Rc<Cell<bool>>) -> Option<SvgFile> {
    let mut recorder = match recorder {
        Ok(recorder) => recorder,
        Err(message) => return Some(SvgFile::Failed(message)),
    };
    let mut slice_end = 0.0;
    loop {
        if js_sys::Date::now() > slice_end {
            TimeoutFuture::new(0).await;
            if is_canceled.get() {
                return None;
            }
            slice_end = js_sys::Date::now() + SLICE_MS;
        }
        match recorder.advance(&|text| lang.translate(text)) {
            Ok(true) => {}
            Ok(false) => return Some(SvgFile::Ready(recorder.finish().into())),
            Err(error) => return Some(SvgFile::Failed(error.to_string())),
        }
    }
}
