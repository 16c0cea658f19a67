//! Logic shared by flight computers and actuators: selecting inputs, closing rounds and wearing out.

use crate::sim::{Component, Context, Micros, NodeId};
use crate::systems::voting::protocol::{MAX_INPUTS, Sample};

use super::protocol::{RoundBuffer, lane};

crate::choice! {
    /// The upstream components whose values a component uses.
    pub enum InputSelection {
        /// The component votes on all three upstream values, so every stage masks one fault.
        All = "all-three",
        /// The component uses only its own lane's value, so the only vote is at the control surface.
        Own = "own-lane",
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// The voting window of a round has expired.
    Round(u64),
    WearOut,
}

impl Timer {
    pub fn name(&self) -> &'static str {
        match self {
            Timer::Round(_) => "voting window",
            Timer::WearOut => "wear-out",
        }
    }
}

/// Returns a component's inputs: the peers of `kind` in earlier groups, limited to its own lane if so configured.
fn inputs<'a, C: Component>(
    cx: &Context<'a, C>,
    kind: &'static str,
    selection: InputSelection,
) -> impl Iterator<Item = NodeId> + use<'a, C> {
    let (own_group, own_lane) = (cx.template(), lane(cx.id()));
    let peers =
        cx.peers().iter().filter(move |peer| peer.template < own_group && peer.kind == kind).map(|peer| peer.id);
    peers.filter(move |peer| selection == InputSelection::All || lane(*peer) == own_lane).take(MAX_INPUTS)
}

/// Records a sample from an input, and starts the voting window on a round's first sample. Returns whether the round is
/// complete.
pub fn record_sample<C: Component<Timer = Timer>>(
    cx: &mut Context<C>,
    rounds: &mut RoundBuffer,
    (from, sample): (NodeId, &Sample),
    (kind, selection): (&'static str, InputSelection),
    window: Micros,
) -> bool {
    if !inputs(cx, kind, selection).any(|input| input == from) {
        return false;
    }
    let outcome = rounds.record(sample.round, from, sample.value, inputs(cx, kind, selection).count());
    if let Some(dropped) = outcome.dropped {
        cx.cancel(&Timer::Round(dropped));
    }
    if outcome.first {
        cx.set(Timer::Round(sample.round), window);
    }
    outcome.last
}

/// Closes a round. Returns its samples and the number of inputs, or `None` unless more than half of them arrived.
pub fn close_round<C: Component<Timer = Timer>>(
    cx: &mut Context<C>,
    rounds: &mut RoundBuffer,
    round: u64,
    (kind, selection): (&'static str, InputSelection),
) -> Option<(Vec<(NodeId, i64)>, usize)> {
    cx.cancel(&Timer::Round(round));
    let expected = inputs(cx, kind, selection).count();
    let samples = rounds.close(round);
    (2 * samples.len() > expected).then_some((samples, expected))
}

/// Schedules wear-out after an exponential lifetime, unless `mean_lifetime` is zero or the component has already
/// failed. The distribution is memoryless, so calling this again can safely resample it.
pub fn schedule_wear_out<C: Component<Timer = Timer>>(cx: &mut Context<C>, mean_lifetime: Micros, failed: bool) {
    let uniform = cx.rng().unit();
    if mean_lifetime.0 > 0 && !failed {
        cx.set(Timer::WearOut, Micros::from_f64(-libm::log(1.0 - uniform) * mean_lifetime.0 as f64));
    } else {
        cx.cancel(&Timer::WearOut);
    }
}

/// Fails the component permanently.
pub fn wear_out<C: Component<Timer = Timer>>(cx: &mut Context<C>, failed: &mut bool) {
    *failed = true;
    cx.measure("worn out", 1);
    cx.note("wears out and fails hard-over permanently");
}
