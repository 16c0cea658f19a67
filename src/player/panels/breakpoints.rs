//! The breakpoint form.

use crate::player::Player;
use crate::player::action::BreakpointDraft;
use crate::player::queries::breakpoints::{BreakpointChoices, choices};

/// Returns the choices that the form offers for a draft at the cursor.
pub fn breakpoint_choices(player: &Player, draft: &BreakpointDraft) -> BreakpointChoices {
    choices(player.timeline(), draft)
}
