//! What playback adds to a frame: the followed messages, the run's recent past, and the evidence.

use crate::model::Message;
use crate::scenario::Run;
use crate::sim::{InFlightMessage, NodeId, RecordId, Time};
use crate::trace::ledger::Norm;

use crate::scene::layout::slide::Slide;
use crate::scene::output::text::text_width;
use crate::scene::output::theme::ColorRole;

/// Returns how long a text must stay on the screen, in seconds. A Chinese character counts as about two letters.
pub(crate) fn reading_seconds(text: &str) -> f64 {
    const MIN_SECONDS: f64 = 0.7;
    const NOTICING_SECONDS: f64 = 0.4;
    const SECONDS_PER_EM: f64 = 0.055;
    (NOTICING_SECONDS + SECONDS_PER_EM * f64::from(text_width(text, 1.0))).max(MIN_SECONDS)
}

/// Returns the text of a message in flight.
pub(crate) type Labeler<'a> = &'a dyn Fn(&InFlightMessage<Message>) -> String;

#[derive(Default)]
pub(crate) struct Narration<'a> {
    /// Returns how many seconds from now playback reaches a time.
    pub seconds_until: Option<&'a dyn Fn(Time) -> f64>,
    /// The seconds of playback.
    pub clock: f64,
    /// Replaces the messages' own labels.
    pub labeler: Option<Labeler<'a>>,
    /// Whether a story decides which messages are labeled. The others are then a quiet background.
    pub is_narrated: bool,
    /// Whether the picture is held at a result. It then shows no messages but the numbered ones.
    pub is_held: bool,
    pub followed: Vec<Followed<'a>>,
    /// The run of the world, for its ledger and its trail.
    pub run: Option<&'a Run>,
    /// With it, requests are colored by their age.
    pub norm: Option<&'a Norm>,
    /// Whether every message is drawn where it is, however fast it is.
    pub is_exact: bool,
    pub slide: Option<&'a Slide>,
    /// The nodes that a followed message or an event has just changed, with the age of the change from 0 to 1.
    pub changes: Vec<(NodeId, f32)>,
    /// The nodes that wait for a timer, with its name and the share of its time that is left.
    pub waits: Vec<(NodeId, &'static str, f32)>,
    pub pins: Vec<Pin<'a>>,
    /// The nodes that a result is about.
    pub marked: Vec<NodeId>,
    pub footer: Footer<'a>,
}

/// A followed message that is in flight, or waits at its receiver.
pub(crate) struct Followed<'a> {
    pub record: RecordId,
    pub from: NodeId,
    pub to: NodeId,
    pub message: &'a Message,
    pub label: &'a str,
    /// How far it has come, from 0 to 1.
    pub progress: f32,
    /// The seconds of playback until it is gone.
    pub seconds_left: f64,
}

/// The number of an event of the evidence.
pub(crate) struct Pin<'a> {
    pub number: usize,
    pub from: NodeId,
    /// The other end, if it is on a link.
    pub to: Option<NodeId>,
    /// Whether it is a message, which gets an arrow.
    pub is_hop: bool,
    pub is_lost: bool,
    pub is_fault: bool,
    pub label: &'a str,
}

/// The strip below the nodes.
#[derive(Default)]
pub(crate) struct Footer<'a> {
    /// In pixels. Nothing is drawn if it is 0.
    pub height: f32,
    /// The numbered events, or the captions of a request, in time order.
    pub captions: Vec<FooterCaption<'a>>,
    /// The number of those whose time has come.
    pub begun: usize,
    /// The names of the messages that have no labels.
    pub key: Vec<KeyEntry<'a>>,
    /// The parts of a request's time so far, in order, with their shares of the whole and their colors.
    pub path: Vec<(f32, ColorRole)>,
    /// The legend of those parts.
    pub totals: Vec<(String, ColorRole)>,
}

pub(crate) struct FooterCaption<'a> {
    pub text: &'a str,
    pub is_fault: bool,
}

pub(crate) struct KeyEntry<'a> {
    pub name: &'a str,
    pub color: ColorRole,
    pub is_reply: bool,
}
