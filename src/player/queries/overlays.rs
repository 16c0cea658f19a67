//! Lost and retransmitted messages, which the canvas draws on top of the nodes.

use crate::model::{Record, RecordKind, World, find_kind};
use crate::scene::LostMessage;
use crate::sim::{RecordId, Time};
use crate::timeline::Timeline;
use crate::trace::Log;

use super::narration::Shot;

/// How long a lost message stays visible, in seconds of playback.
const LOSS_FADE_SECONDS: f64 = 1.2;
/// The limit on messages per overlay. More could not be distinguished on the canvas.
const MAX_MESSAGES: usize = 400;

/// Returns the lost messages that are still fading out at a moment of playback.
pub fn recent_losses(timeline: &Timeline, shot: &Shot) -> Vec<LostMessage> {
    let from = shot.pace.time_at(shot.clock - LOSS_FADE_SECONDS);
    let log = timeline.log();
    let lost = log.since(from).rev().filter_map(|record| {
        let RecordKind::Lost { to, message, why: reason } = &record.what else { return None };
        let progress = progress_at(log, record.cause, record.at);
        let age = (shot.age(record.at) / LOSS_FADE_SECONDS) as f32;
        let (from, to, reason, family) = (record.node, *to, *reason, message.family());
        Some(LostMessage { from, to, progress, age: age.min(1.0), family, why: reason })
    });
    let mut latest: Vec<LostMessage> = lost.take(MAX_MESSAGES).collect();
    latest.reverse();
    latest
}

/// Returns the messages in flight that a retry timer sent.
pub fn retransmissions(timeline: &Timeline) -> Vec<RecordId> {
    let (world, log) = (&timeline.run().world, timeline.log());
    if world.in_flight() > MAX_MESSAGES {
        return Vec::new();
    }
    let is_retransmission = |sent: &RecordId| {
        let cause = log.get(*sent).and_then(|sent| log.get(sent.cause));
        cause.is_some_and(|cause| is_retry(cause, world))
    };
    world.flights().map(|flight| flight.record).filter(is_retransmission).collect()
}

/// Returns whether a record is the expiry of a retry timer.
fn is_retry(record: &Record, world: &World) -> bool {
    let RecordKind::Timer { name } = record.what else { return false };
    let kind = world.group_index(record.node).and_then(|group| find_kind(world.templates()[group as usize].kind));
    kind.is_some_and(|kind| kind.retries_on(name))
}

/// Returns the fraction of its path that a message had covered at `at`, or 1 if its send has left the log.
fn progress_at(log: &Log, sent: RecordId, at: Time) -> f32 {
    let Some(record) = log.get(sent) else { return 1.0 };
    let Some((.., due)) = record.what.as_send() else { return 1.0 };
    let duration = due.since(record.at).0;
    if duration == 0 { 1.0 } else { (at.since(record.at).0 as f32 / duration as f32).clamp(0.0, 1.0) }
}
