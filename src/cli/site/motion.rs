//! The animated posters, which play while the app or an embed loads. `static/modules/poster.js` chooses among them.

use std::path::Path;
use std::rc::Rc;

use crate::cli::output::CliError;
use crate::cli::pool::map_parallel;
use crate::player::{AnimationSpec, Player, SvgRecorder};
use crate::scenario::{all_builtins, builtin};
use crate::scene::svg::StillFrame;
use crate::sim::Time;

/// The suffix of each poster's file name, and the sizes of a run's and of a lesson step's. Those are about the sizes of
/// the live pictures that replace them, so the nodes are arranged alike.
const VARIANTS: [(&str, Size, Size); 2] =
    [("", (680.0, 425.0), (960.0, 710.0)), ("-narrow", (360.0, 460.0), (390.0, 428.0))];

type Size = (f32, f32);

/// Writes `motion/NAME/VARIANT.svg` for every built-in scenario.
pub fn write_all(folder: &Path) -> Result<(), CliError> {
    let names: Vec<_> = all_builtins().collect();
    map_parallel(names.len(), |index| write_variants(folder, names[index])).into_iter().collect()
}

fn write_variants(folder: &Path, name: &str) -> Result<(), CliError> {
    let document = Rc::new(builtin(name)?);
    let write = |variant: String, player: &mut Player, spec: AnimationSpec| {
        let animation = player.animation(spec).map_err(CliError::new)?;
        let svg = SvgRecorder::new(animation, None, StillFrame::First).record();
        let svg = svg.map_err(|error| CliError::new(format!("{name}: {error}")))?;
        super::write(&folder.join(format!("motion/{name}/{variant}.svg")), svg)
    };
    for (suffix, run_size, lesson_size) in VARIANTS {
        for (variant, size) in [("run", run_size), ("lesson", lesson_size)] {
            let mut player = Player::new(document.clone())?;
            if variant == "lesson" {
                player.offer_lesson(false);
            }
            let spec = player.poster_spec(size);
            write(format!("{variant}{suffix}"), &mut player, spec)?;
        }
    }
    // A later step gets one frame.
    for index in 1..document.guided_steps().len() {
        let mut player = crate::cli::lesson::enter(&document, index).map_err(CliError::new)?;
        for (suffix, _, size) in VARIANTS {
            let spec = player.poster_spec(size);
            let frame = AnimationSpec { to: Time(spec.from.0 + 1), ..spec };
            write(format!("step-{}{suffix}", index + 1), &mut player, frame)?;
        }
    }
    Ok(())
}
