//! Renders the frames of a step onto sheets, to judge its motion without a browser.

use std::path::Path;
use std::rc::Rc;

use tiny_skia::{Color, Pixmap, PixmapPaint, Transform};

use crate::cli::output::CliError;
use crate::cli::raster::Rasterizer;
use crate::scenario::Document;
use crate::scene::{Anchor, ColorRole, DisplayList, Point, Text, Theme};
use crate::sim::{Micros, format_time};

use super::film::{FRAME_RATE, Film};

/// The size that a sheet fills, and the gap between its frames, in pixels.
const SHEET_SIZE: (f32, f32) = (1_500.0, 900.0);
const GAP: u32 = 3;
/// The smallest scale of a frame at which its labels can be read.
const MIN_SCALE: f32 = 0.6;
/// The height of the line with the clocks below a frame.
const CLOCK_HEIGHT: f32 = 20.0;
/// How long a step without an experiment is filmed, in seconds.
const IDLE_SECONDS: u32 = 8;

/// Adds the time of playback, and what the app's clock says.
fn with_clock(film: &mut Film, (width, height): (f32, f32), seconds: Option<f64>) -> DisplayList {
    let mut picture = film.picture();
    let clock = format!(
        "t = {} s  {}",
        format_time(film.player.shown_timeline().now()),
        film.player.pace_note().unwrap_or_default()
    );
    let watched = seconds.map(|seconds| format!("after {seconds:.2} s")).unwrap_or_default();
    for (x, anchor, text) in [(6.0, Anchor::Start, clock), (width - 6.0, Anchor::End, watched)] {
        picture.over.texts.push(note(Point::new(x, height + 14.0), text, anchor));
    }
    picture
}

pub fn note(at: Point, text: String, anchor: Anchor) -> Text {
    Text { at, text, size: 13.0, weight: 400, ink: ColorRole::Muted, alpha: 255, anchor, halo: true }
}

/// Writes `NAME-STEP-SHEET.png` with a frame for every `interval` of playback, and `NAME-STEP-result.png`. Returns a
/// line for each file and for each label.
pub fn write(
    document: &Rc<Document>,
    index: usize,
    size: (f32, f32),
    interval: Micros,
    folder: &Path,
) -> Result<Vec<String>, CliError> {
    let mut film = Film::new(super::screen::enter(document, index).map_err(CliError::new)?, size);
    let frame_size = (size.0, size.1 + CLOCK_HEIGHT);
    let columns = ((SHEET_SIZE.0 / (size.0 * MIN_SCALE)) as u32).max(1);
    let scale = (SHEET_SIZE.0 / columns as f32 / size.0).min(1.0);
    let rows = ((SHEET_SIZE.1 / (frame_size.1 * scale) + 0.1) as u32).max(1);
    let mut rasterizer = Rasterizer::new(frame_size, scale, Theme::Light)?;
    let stride = ((interval.0 * u64::from(FRAME_RATE) / 1_000_000) as u32).max(1);
    let mut frames: Vec<Pixmap> = Vec::new();
    let mut on_frame = |film: &mut Film, frame: u32| {
        if frame.is_multiple_of(stride) {
            frames.push(rasterizer.paint(&with_clock(film, size, Some(f64::from(frame) / f64::from(FRAME_RATE)))));
        }
    };
    if document.guided_steps()[index].result.is_some() {
        film.lead_in();
        // The first frame shows what the reader sees before acting.
        film.player.draw(&mut film.canvas);
        on_frame(&mut film, 0);
        film.canvas = DisplayList::default();
        film.demonstrate(&mut |film, frame| {
            if frame > 0 {
                on_frame(film, frame)
            }
        });
    } else {
        let frames = std::cell::Cell::new(0);
        film.play_while(|_| frames.replace(frames.get() + 1) < IDLE_SECONDS * FRAME_RATE, &mut on_frame);
    }

    let name = format!("{}-{}", document.name, index + 1);
    let mut lines = Vec::new();
    for (number, page) in (1..).zip(frames.chunks((columns * rows) as usize)) {
        let image = sheet(page, columns).ok_or_else(|| CliError::new("--size: the sheet is too large"))?;
        lines.push(save(&image, folder, &format!("{name}-{number:02}"))?);
    }
    let result = Rasterizer::new(frame_size, 1.0, Theme::Light)?.paint(&with_clock(&mut film, size, None));
    lines.push(save(&result, folder, &format!("{name}-result"))?);
    lines.extend(film.sightings.iter().map(|sighting| format!("{:5.2} s  {}", sighting.seconds, sighting.text)));
    Ok(lines)
}

/// Writes `NAME.png` into a folder, and returns its path.
pub fn save(image: &Pixmap, folder: &Path, name: &str) -> Result<String, CliError> {
    let path = folder.join(format!("{name}.png"));
    match std::fs::create_dir_all(folder).and_then(|()| std::fs::write(&path, image.encode_png()?)) {
        Ok(()) => Ok(path.display().to_string()),
        Err(error) => Err(CliError::new(format!("{}: {error}", path.display()))),
    }
}

pub fn sheet(frames: &[Pixmap], columns: u32) -> Option<Pixmap> {
    let (width, height) = (frames.first()?.width() + GAP, frames.first()?.height() + GAP);
    let mut sheet = Pixmap::new(width * columns - GAP, height * (frames.len() as u32).div_ceil(columns) - GAP)?;
    sheet.fill(Color::from_rgba8(120, 120, 120, 255));
    for (index, frame) in (0..).zip(frames) {
        let (x, y) = (index % columns * width, index / columns * height);
        sheet.draw_pixmap(x as i32, y as i32, frame.as_ref(), &PixmapPaint::default(), Transform::identity(), None);
    }
    Some(sheet)
}
