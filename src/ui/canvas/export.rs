//! Exports images and animations, painted on a detached canvas.
//!
//! `static/site/film.js` pulls an animation's frames one at a time, so the page stays responsive, and saves the file.

use gloo::utils::document;
use js_sys::{Array, JSON, Reflect, Uint8Array};
use wasm_bindgen::prelude::*;
use web_sys::HtmlCanvasElement;

use crate::player::{Animation, AnimationSpec, Player};
use crate::scene::gif::{FrameSamples, GifEncoder};
use crate::scene::{DisplayList, Theme, View};
use crate::sim::Time;
use crate::ui::browser::dom::create_canvas;
use crate::ui::i18n::Language;
use crate::views::ViewKind;

use super::painter::Painter;

/// Image pixels per CSS pixel, enough for print.
const PNG_SCALE: f64 = 2.0;

/// The size of an animation in CSS pixels. Its text stays legible in an article's column and on a slide.
pub const ANIMATION_SIZE: (f32, f32) = (800.0, 450.0);
/// The size of a GIF or an SVG of a comparison: tall enough for two canvases, and narrow enough for a phone.
const COMPARISON_SIZE: (f32, f32) = (480.0, 560.0);
/// Video pixels per CSS pixel, for 1280×720.
const VIDEO_SCALE: f64 = 1.6;
/// The H.264 configuration that a video of that size needs.
const MP4_CONFIG: &str = r#"{"codec":"avc1.64001f","width":1280,"height":720}"#;

#[wasm_bindgen]
extern "C" {
    /// Calls `step` until it returns the file, showing progress. See [`Recorder::step`].
    #[wasm_bindgen(js_name = faultlineFilm, catch)]
    fn record(canvas: &HtmlCanvasElement, name: &str, frames: u32, rate: u32, step: JsValue) -> Result<(), JsValue>;

    #[wasm_bindgen(js_namespace = VideoEncoder, js_name = isConfigSupported, catch)]
    async fn encoder_support(config: JsValue) -> Result<JsValue, JsValue>;

    type VideoElement;

    #[wasm_bindgen(method, js_name = canPlayType)]
    fn can_play_type(this: &VideoElement, media_type: &str);
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AnimationFormat {
    Gif,
    WebM,
    Mp4,
}

impl AnimationFormat {
    /// Returns the name, which in lowercase is the file extension.
    pub fn name(self) -> &'static str {
        match self {
            Self::Gif => "GIF",
            Self::WebM => "WebM",
            Self::Mp4 => "MP4",
        }
    }

    /// Returns the frames per second.
    pub fn rate(self) -> u32 {
        if self == Self::Gif { 20 } else { 30 }
    }
}

/// Must precede any use of `VideoEncoder`, which crashes WebKitGTK 2.50 unless a media element was used first.
fn initialize_media() {
    if let Ok(video) = document().create_element("video") {
        video.unchecked_into::<VideoElement>().can_play_type("video/mp4");
    }
}

/// Returns whether the browser has an H.264 encoder. Presentation programs play no other codec in an MP4.
pub async fn can_encode_mp4() -> bool {
    initialize_media();
    let support = encoder_support(JSON::parse(MP4_CONFIG).unwrap_or_default()).await;
    support.and_then(|support| Reflect::get(&support, &"supported".into())).is_ok_and(|supported| supported.is_truthy())
}

/// Returns a PNG data URL of a linked view, or of the stage if `view` is `None`.
pub fn png(player: &mut Player, view: Option<ViewKind>, language: Language) -> Option<String> {
    let mut list = DisplayList::default();
    let viewport = player.draw_image(view, &mut list);
    paint_png(&list, &viewport, language)
}

/// Returns a PNG data URL of a display list.
pub fn paint_png(list: &DisplayList, viewport: &View, language: Language) -> Option<String> {
    let canvas = create_canvas()?;
    let mut painter = Painter::new(&canvas)?;
    painter.resize(viewport.width, viewport.height, PNG_SCALE);
    painter.paint(list, viewport.theme, language);
    canvas.to_data_url().ok()
}

/// Returns the size of a GIF or an animated SVG.
pub fn animated_image_size(player: &Player) -> (f32, f32) {
    if player.pinned().is_some() { COMPARISON_SIZE } else { ANIMATION_SIZE }
}

/// Returns the file name of an animation without its extension, such as `raft-from-2.5s`.
pub fn file_stem(player: &Player, from: Time) -> String {
    format!("{}-from-{}s", player.timeline().document().name, from.seconds())
}

/// Starts exporting an animation.
///
/// # Errors
/// A message for the user if the interval is invalid or the browser cannot record.
pub fn start_animation(
    player: &Player,
    spec: AnimationSpec,
    format: AnimationFormat,
    language: Language,
) -> Result<(), String> {
    let is_gif = format == AnimationFormat::Gif;
    if !is_gif {
        initialize_media();
    }
    let AnimationSpec { from, rate, size, .. } = spec;
    let animation = player.animation(spec)?;
    let frames = animation.frames();

    let unsupported = || "This browser cannot export animations.".to_owned();
    let canvas = create_canvas().ok_or_else(unsupported)?;
    let mut painter = Painter::for_reading(&canvas).ok_or_else(unsupported)?;
    // A phone has at least 2 pixels to each CSS pixel. Other GIFs would be too large at that scale.
    let scale = match is_gif {
        _ if size.0 < COMPARISON_SIZE.0 => 2.0,
        true => 1.0,
        false => VIDEO_SCALE,
    };
    painter.resize(size.0, size.1, scale);
    let pixels = |length: f32| (f64::from(length) * scale) as u16;
    let mut recorder = Recorder {
        samples: if is_gif { animation.samples() } else { Vec::new() },
        sampler: is_gif.then(|| FrameSamples::new((pixels(size.0), pixels(size.1)), rate)),
        animation,
        painter,
        theme: player.view().theme,
        language,
        gif: None,
        estimated_bytes: 0,
        frames_done: 0,
    };
    // JavaScript owns the closure, and the garbage collector frees it.
    let step = Closure::<dyn FnMut() -> JsValue>::new(move || recorder.step().unwrap_or(JsValue::UNDEFINED));
    let name = format!("{}.{}", file_stem(player, from), format.name().to_ascii_lowercase());
    record(&canvas, &name, frames, rate, step.into_js_value()).map_err(|_| unsupported())
}

struct Recorder {
    animation: Animation,
    painter: Painter,
    theme: Theme,
    language: Language,
    /// The frames still to be sampled for a GIF's palette and size estimate.
    samples: Vec<u32>,
    sampler: Option<FrameSamples>,
    /// `None` while sampling, and for a video, which JavaScript encodes from the canvas.
    gif: Option<GifEncoder>,
    /// Zero while unknown.
    estimated_bytes: usize,
    frames_done: u32,
}

impl Recorder {
    /// Paints at most one frame and returns `[frames done, estimated bytes]`. After the last frame, returns the GIF's
    /// bytes, or `null` for a video. Returns `None` if the browser blocks reading pixels.
    fn step(&mut self) -> Option<JsValue> {
        if self.frames_done == self.animation.frames() {
            return match self.gif.take() {
                Some(gif) => Some(Uint8Array::from(&gif.finish().ok()?[..]).into()),
                None => Some(JsValue::NULL),
            };
        }
        let sample = self.samples.first().copied();
        if let Some(list) = self.animation.draw(sample.unwrap_or(self.frames_done)) {
            self.painter.paint(list, self.theme, self.language);
            match (sample, &mut self.sampler, &mut self.gif) {
                (Some(_), Some(sampler), _) => {
                    sampler.add(self.painter.pixels()?);
                    self.samples.remove(0);
                }
                (_, _, Some(gif)) => {
                    gif.add(&self.painter.pixels()?).ok()?;
                    self.frames_done += 1;
                }
                _ => self.frames_done += 1,
            }
            if let Some(sampler) = self.sampler.take_if(|_| self.samples.is_empty()) {
                let (gif, estimated_bytes) = sampler.begin(self.animation.frames()).ok()?;
                (self.gif, self.estimated_bytes) = (Some(gif), estimated_bytes);
            }
        }
        Some(Array::of2(&self.frames_done.into(), &(self.estimated_bytes as f64).into()).into())
    }
}
