//! Renders the pictures at which a reader stops, each for a laptop and a phone side by side.

use std::path::Path;
use std::rc::Rc;

use crate::cli::output::CliError;
use crate::cli::raster::Rasterizer;
use crate::scenario::Document;
use crate::scene::{Anchor, ColorRole, DisplayList, Pen, Point, Theme};

use super::attempts::{Attempt, SCREENS};
use super::filmstrip::{note, save, sheet};

const ROWS_PER_SHEET: usize = 2;

/// Writes `NAME-SHEET.png` with the results and failed attempts of these steps. Returns the paths.
pub fn write(document: &Rc<Document>, steps: &[usize], folder: &Path) -> Result<Vec<String>, CliError> {
    let [laptop, phone] = SCREENS.map(|screen| screen.size);
    let mut rasterizer = Rasterizer::new((laptop.0 + phone.0, laptop.1), 1.0, Theme::Light)?;
    let mut rows = Vec::new();
    for &index in steps {
        let step = &document.guided_steps()[index];
        for attempt in Attempt::of(step) {
            if attempt == Attempt::Untouched && step.result.is_some() {
                continue;
            }
            let mut row = DisplayList::default();
            for (screen, left) in SCREENS.into_iter().zip([0.0, laptop.0]) {
                let size = screen.size_for(step);
                let Some(mut film) = attempt.play(document, index, size) else { continue };
                row.append(&film.picture(), Point::new(left, 0.0), 0);
                row.over.rect(Point::new(left, 0.0), size, 0.0, None, Some(Pen::new(ColorRole::Line, 1.0)));
            }
            let title = format!("{}. {}, {}", index + 1, step.title, attempt.description());
            row.over.texts.push(note(Point::new(laptop.0 + 8.0, phone.1 + 24.0), title, Anchor::Start));
            // A painter keeps a ground layer as long as its key stays the same.
            row.ground_key = rows.len() as u64 + 1;
            rows.push(rasterizer.paint(&row));
        }
    }
    let mut paths = Vec::new();
    for (number, page) in (1..).zip(rows.chunks(ROWS_PER_SHEET)) {
        let image = sheet(page, 1).ok_or_else(|| CliError::new("the sheet is too large"))?;
        paths.push(save(&image, folder, &format!("{}-{number}", document.name))?);
    }
    Ok(paths)
}
