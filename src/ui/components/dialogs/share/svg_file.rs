//! Makes an animated SVG in the background.

use std::cell::Cell;
use std::rc::Rc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use gloo::timers::future::TimeoutFuture;
use yew::platform::spawn_local;
use yew::prelude::*;

use crate::player::{Animation, Player, Severity, SvgRecorder};
use crate::scene::svg::StillFrame;
use crate::ui::browser::download;
use crate::ui::components::widgets::Button;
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
        html! { <Button id="download-svg" {text} {onclick} disabled={!matches!(self, SvgFile::Ready(_))} /> }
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
    let file = use_state_eq(|| SvgFile::Recording);
    let set_file = file.setter();
    use_effect_with(key, move |_| {
        let is_canceled = Rc::new(Cell::new(false));
        let recorder = animation(&session.player()).map(|animation| SvgRecorder::new(animation, None, still));
        set_file.set(SvgFile::Recording);
        spawn_local(record(recorder, lang, is_canceled.clone(), set_file));
        move || is_canceled.set(true)
    });
    (*file).clone()
}

async fn record(
    recorder: Result<SvgRecorder, String>,
    lang: Language,
    is_canceled: Rc<Cell<bool>>,
    set_file: UseStateSetter<SvgFile>,
) {
    let mut recorder = match recorder {
        Ok(recorder) => recorder,
        Err(message) => return set_file.set(SvgFile::Failed(message)),
    };
    let mut slice_end = 0.0;
    loop {
        if js_sys::Date::now() > slice_end {
            TimeoutFuture::new(0).await;
            if is_canceled.get() {
                return;
            }
            slice_end = js_sys::Date::now() + SLICE_MS;
        }
        match recorder.advance(&|text| lang.translate(text)) {
            Ok(true) => {}
            Ok(false) => return set_file.set(SvgFile::Ready(recorder.finish().into())),
            Err(error) => return set_file.set(SvgFile::Failed(error.to_string())),
        }
    }
}
