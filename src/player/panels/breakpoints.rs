//! The breakpoint form.

use crate::player::Player;
use crate::player::action::Draft;
use crate::player::queries::breakpoints::{Offered, choices};

/// Returns the choices that the form offers for a draft at the cursor.
pub fn offered(player: &Player, draft: &Draft) -> Offered {
    choices(player.timeline(), draft)
}
