//! The small charts beside the canvas.

use crate::player::Player;
use crate::player::queries::small_charts::charts;

pub use crate::player::queries::small_charts::{CHART_CAPTION, CHART_DURATION, ChartFrame, ChartLine, ChartModel};

/// Returns the charts that the scenario defines, or those of the guided step.
pub fn scenario_charts(player: &Player) -> Vec<ChartModel> {
    charts(player.timeline(), player.pinned(), player.screen())
}
