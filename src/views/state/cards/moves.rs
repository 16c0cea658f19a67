//! Chips that glide from one card to another, such as a key that gets a new owner.

use crate::model::state::Chip;
use crate::scene::{Anchor, ChipPlace, DisplayList, Font};
use crate::sim::NodeId;
use crate::views::state::painter::{PanelPainter, Rect};

use super::fit_text;

/// How long a move takes, in seconds of playback.
const MOVE_SECONDS: f64 = 0.9;

/// A chip at its place in a card.
pub(super) struct PlacedChip {
    pub node: NodeId,
    pub chip: Chip,
    /// The chip's long or short text.
    pub text: String,
    pub font: Font,
    pub area: Rect,
}

impl PlacedChip {
    pub fn draw(&self, painter: &mut PanelPainter, area: Rect) {
        painter.chip_box(area, &self.chip);
        fit_text(painter, area.center(), Anchor::Middle, self.font, area.width - 2.0, &self.text);
    }
}

/// Draws each chip, on its way if it was in another card a moment ago.
pub(super) fn draw(chips: &[PlacedChip], clock: Option<f64>, list: &mut DisplayList) {
    let previous = std::mem::take(&mut list.chips);
    for chip in chips {
        let mut place =
            ChipPlace { text: chip.chip.text.clone(), node: chip.node, at: chip.area.center(), origin: None };
        if let Some(before) = previous.iter().find(|other| other.text == place.text)
            && let Some(clock) = clock
        {
            place.origin = if before.node == place.node { before.origin } else { Some((before.at, clock)) };
            place.origin.take_if(|(_, since)| !(*since..*since + MOVE_SECONDS).contains(&clock));
            if let Some((from, since)) = place.origin {
                let share = ((clock - since) / MOVE_SECONDS) as f32;
                place.at = from.mix(place.at, share * share * (3.0 - 2.0 * share));
            }
        }
        let area = Rect::centered_at(place.at, chip.area.width, chip.area.height);
        chip.draw(&mut PanelPainter::new(&mut list.live, &mut Vec::new(), area.inset(-4.0, -4.0), None), area);
        list.chips.push(place);
    }
}
