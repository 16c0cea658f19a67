//! A node at each level of detail: a card, an icon with its name, a stack and a collapsed group.

pub(super) mod architecture;
pub(super) mod collapsed;
pub(super) mod glyph;
pub(super) mod icons;
pub(super) mod labels;
pub(super) mod overview;
pub(super) mod queues;
pub(super) mod stack;
pub(super) mod station;
pub(super) mod status;
pub(super) mod waiting;
