//! The animated posters, which play while the app or an embed loads. `static/modules/poster.js` chooses among them.

use std::path::Path;
use std::rc::Rc;

use crate::cli::output::CliError;
use crate::cli::pool::map_parallel;
use crate::player::{Player, SvgRecorder};
use crate::scenario::{all_builtins, builtin};
use crate::scene::svg::StillFrame;

/// Each poster's file name, whether it shows the first lesson step, and its size. That is about the size of the live
/// picture that replaces it, so the nodes are arranged alike.
const VARIANTS: [(&str, bool, (f32, f32)); 4] = [
    ("run", false, (680.0, 425.0)),
    ("run-narrow", false, (360.0, 460.0)),
    ("lesson", true, (960.0, 710.0)),
    ("lesson-narrow", true, (390.0, 428.0)),
];

/// Writes `motion/NAME/VARIANT.svg` for every built-in scenario.
pub fn write_all(folder: &Path) -> Result<(), CliError> {
    let names: Vec<_> = all_builtins().collect();
    map_parallel(names.len(), |index| write_variants(folder, names[index])).into_iter().collect()
}

fn write_variants(folder: &Path, name: &str) -> Result<(), CliError> {
    let document = Rc::new(builtin(name)?);
    for (variant, is_lesson, size) in VARIANTS {
        let mut player = Player::new(document.clone())?;
        if is_lesson {
            player.offer_lesson(false);
        }
        let animation = player.animation(player.poster_spec(size)).map_err(CliError::new)?;
        let svg = SvgRecorder::new(animation, None, StillFrame::First).record();
        let svg = svg.map_err(|error| CliError::new(format!("{name}: {error}")))?;
        super::write(&folder.join(format!("motion/{name}/{variant}.svg")), svg)?;
    }
    Ok(())
}
