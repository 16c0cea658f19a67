//! The messages: which are drawn, their dots and labels, and what a story points out about them.

pub(super) mod evidence;
pub(super) mod flows;
pub(super) mod footer;
pub(super) mod journeys;
pub(super) mod losses;
pub(super) mod messages;
pub(super) mod narration;
pub(super) mod tags;
