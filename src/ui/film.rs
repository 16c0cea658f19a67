//! A film of a stretch of the run: painted picture by picture, from a run of its own, on a canvas that stands nowhere.
//! `static/site/film.js` asks for one after another, so that the page goes on meanwhile, and hands over what has come of it.

use js_sys::{Array, Uint8Array};
use wasm_bindgen::closure::Closure;
use wasm_bindgen::{JsValue, prelude::wasm_bindgen};
use web_sys::HtmlCanvasElement;

use crate::player::{Film, Shot};
use crate::scene::Theme;
use crate::scene::gif::{Gif, Trial};
use crate::sim::{Micros, Time};
use crate::views::Kind;

use super::files::canvas;
use super::host::Shared;
use super::painter::Painter;

/// How long a film is when nobody says from where, in simulated time.
const STRETCH: Micros = Micros::ms(5_000);
/// Pictures a second: of a GIF, and of a video, whose pictures weigh less.
const RATES: (u32, u32) = (20, 30);
/// The size of a film of a view, in pixels.
const DIAGRAM: (f32, f32) = (960.0, 576.0);

#[wasm_bindgen]
extern "C" {
    /// `static/site/later.js`: makes a file of this name of what `next` paints on the canvas, so many pictures and so many
    /// a second.
    #[wasm_bindgen(js_name = faultlineFilm, catch)]
    fn film(canvas: &HtmlCanvasElement, name: &str, frames: u32, rate: u32, next: JsValue) -> Result<(), JsValue>;
}

/// Begins a film of the stage or a view from one instant to another, in seconds as they were written: the last five where
/// nothing was.
///
/// # Errors
/// A sentence: what is wrong with the stretch, or that it cannot be filmed here.
pub fn begin(
    host: &Shared,
    view: Option<Kind>,
    (from, to): (Option<String>, Option<String>),
    gif: bool,
) -> Result<(), String> {
    let player = host.player();
    let instant = |text: String| match text.replace(',', ".").trim_end_matches([' ', 's']).parse::<f64>() {
        Ok(seconds) if (0.0..1e7).contains(&seconds) => Ok(Time((seconds * 1e6) as u64)),
        _ => Err(format!("“{text}” is no instant: seconds of the run are meant, such as 12.5.")),
    };
    let to = to.map(instant).transpose()?;
    let from = from.map(instant).transpose()?;
    // At the beginning there is nothing behind one yet: then it is what comes.
    let now = player.timeline().now().max(Time::ZERO + STRETCH);
    let to = to.unwrap_or_else(|| from.map_or(now, |from| now.max(from + STRETCH)));
    let from = from.unwrap_or(Time(to.0.saturating_sub(STRETCH.0)));
    // Encoders of video want even sides.
    let even = |side: f32| (side / 2.0).floor() * 2.0;
    let size = if view.is_some() { DIAGRAM } else { (even(player.view().width), even(player.view().height)) };
    let rate = if gif { RATES.0 } else { RATES.1 };
    let film = player.film(Shot { from, to, rate, view, size })?;
    let frames = film.frames();
    let name = format!("{}.{}", player.file_name(view), if gif { "gif" } else { "webm" });

    let not_here = || "This browser does not let the page make a film.".to_owned();
    let canvas = canvas().ok_or_else(not_here)?;
    let mut painter = Painter::new(&canvas).ok_or_else(not_here)?;
    painter.resize(size.0, size.1, 1.0);
    let samples = if gif { film.samples() } else { Vec::new() };
    let trial = gif.then(|| Trial::new((size.0 as u16, size.1 as u16), rate));
    let mut reel = Reel { film, painter, theme: player.view().theme, samples, trial, gif: None, about: 0, done: 0 };
    // The browser lets go of it when film.js has.
    let next = Closure::<dyn FnMut() -> JsValue>::new(move || reel.next().unwrap_or(JsValue::UNDEFINED));
    self::film(&canvas, &name, frames, rate, next.into_js_value()).map_err(|_| not_here())
}

/// A film that is being made.
struct Reel {
    film: Film,
    painter: Painter,
    theme: Theme,
    /// Pictures that are looked at before a GIF begins, and what they tell.
    samples: Vec<u32>,
    trial: Option<Trial>,
    /// A video is made elsewhere.
    gif: Option<Gif>,
    /// About how many bytes it will have; 0 before that is known.
    about: usize,
    /// How many pictures are done.
    done: u32,
}

impl Reel {
    /// Does a little more. How many pictures are done, the last of which is on the canvas, and about how many bytes all will
    /// have; at the end the file, or `null` where that is made elsewhere. `None` where the browser does not show pixels.
    fn next(&mut self) -> Option<JsValue> {
        if self.done == self.film.frames() {
            return match self.gif.take() {
                Some(gif) => Some(Uint8Array::from(&gif.finish().ok()?[..]).into()),
                None => Some(JsValue::NULL),
            };
        }
        let sample = self.samples.first().copied();
        if let Some(list) = self.film.draw(sample.unwrap_or(self.done)) {
            self.painter.paint(list, self.theme);
            match (sample, &mut self.trial, &mut self.gif) {
                (Some(_), Some(trial), _) => {
                    trial.add(self.painter.pixels()?);
                    self.samples.remove(0);
                }
                (_, _, Some(gif)) => {
                    gif.add(&self.painter.pixels()?).ok()?;
                    self.done += 1;
                }
                _ => self.done += 1,
            }
            if self.samples.is_empty()
                && let Some(trial) = self.trial.take()
            {
                let (gif, about) = trial.begin(self.film.frames()).ok()?;
                (self.gif, self.about) = (Some(gif), about);
            }
        }
        let told = [f64::from(self.done), self.about as f64];
        Some(told.into_iter().map(JsValue::from_f64).collect::<Array>().into())
    }
}
