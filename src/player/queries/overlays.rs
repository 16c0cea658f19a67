//! Lost and retransmitted messages, which the canvas draws on top of the nodes.

use crate::model::What;
use crate::scene::Loss;
use crate::sim::{RecordId, Time};
use crate::timeline::Timeline;
use crate::trace::{Log, says_again};

/// How long a lost message stays visible, in seconds of playback.
const LOSS_SHOWN: f64 = 0.6;
/// The limit on messages per overlay. More could not be distinguished on the canvas.
const MAX_MESSAGES: usize = 400;

/// Returns the lost messages that are still fading out at this playback speed.
pub fn recent_losses(timeline: &Timeline, speed: f64) -> Vec<Loss> {
    let span = LOSS_SHOWN * 1e6 * speed;
    let now = timeline.now();
    let from = Time(now.0.saturating_sub(span as u64));
    let log = timeline.log();
    let lost = log.since(from).filter_map(|record| {
        let What::Lost { to, message, why } = &record.what else { return None };
        let progress = progress_at(log, record.cause, record.at);
        let age = (now.since(record.at).0 as f64 / span) as f32;
        let (from, to, why, family) = (record.node, *to, *why, message.family());
        Some(Loss { from, to, progress, age: age.min(1.0), family, why })
    });
    lost.take(MAX_MESSAGES).collect()
}

/// Returns the messages in flight that a retry timer sent.
pub fn retransmissions(timeline: &Timeline) -> Vec<RecordId> {
    let (world, log) = (&timeline.run().world, timeline.log());
    if world.in_flight() > MAX_MESSAGES {
        return Vec::new();
    }
    let again = |sent: &RecordId| {
        let cause = log.get(*sent).and_then(|sent| log.get(sent.cause));
        cause.is_some_and(|cause| matches!(cause.what, What::Timer { name } if says_again(name)))
    };
    world.flights().map(|flight| flight.record).filter(again).collect()
}

/// Returns the fraction of its path that a message had covered at `at`, or 1 if its send has left the log.
fn progress_at(log: &Log, sent: RecordId, at: Time) -> f32 {
    let Some(record) = log.get(sent) else { return 1.0 };
    let Some((.., due)) = record.what.leaving() else { return 1.0 };
    let whole = due.since(record.at).0;
    if whole == 0 { 1.0 } else { (at.since(record.at).0 as f32 / whole as f32).clamp(0.0, 1.0) }
}
