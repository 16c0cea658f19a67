//! Logic shared by flight computers and actuators: selecting inputs, closing rounds and wearing out.

use crate::sim::{Component, Context, Micros, NodeId};
use crate::systems::voting::protocol::{MAX_INPUTS, Sample};

use super::protocol::{Rounds, lane};

crate::choice! {
    /// The upstream components whose values a component uses.
    pub enum Hears {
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
    Fail,
}

impl Timer {
    pub fn name(&self) -> &'static str {
        match self {
            Timer::Round(_) => "voting window",
            Timer::Fail => "wear-out",
        }
    }
}

/// Returns a component's inputs: the peers of `kind` in earlier groups, limited to its own lane if so configured.
fn inputs<'a, C: Component>(
    cx: &Context<'a, C>,
    kind: &'static str,
    hears: Hears,
) -> impl Iterator<Item = NodeId> + use<'a, C> {
    let (own, lane_of) = (cx.template(), lane(cx.id()));
    let peers = cx.peers().iter().filter(move |peer| peer.template < own && peer.kind == kind).map(|peer| peer.id);
    peers.filter(move |peer| hears == Hears::All || lane(*peer) == lane_of).take(MAX_INPUTS)
}

/// Records a sample from an input, and starts the voting window on a round's first sample. Returns whether the round is
/// complete.
pub fn hear<C: Component<Timer = Timer>>(
    cx: &mut Context<C>,
    rounds: &mut Rounds,
    (from, sample): (NodeId, &Sample),
    (kind, hears): (&'static str, Hears),
    window: Micros,
) -> bool {
    if !inputs(cx, kind, hears).any(|input| input == from) {
        return false;
    }
    let taken = rounds.take(sample.round, from, sample.value, inputs(cx, kind, hears).count());
    if let Some(dropped) = taken.dropped {
        cx.cancel(&Timer::Round(dropped));
    }
    if taken.first {
        cx.set(Timer::Round(sample.round), window);
    }
    taken.last
}

/// Closes a round. Returns its samples and the number of inputs, or `None` unless more than half of them arrived.
pub fn close<C: Component<Timer = Timer>>(
    cx: &mut Context<C>,
    rounds: &mut Rounds,
    round: u64,
    (kind, hears): (&'static str, Hears),
) -> Option<(Vec<(NodeId, i64)>, usize)> {
    cx.cancel(&Timer::Round(round));
    let of = inputs(cx, kind, hears).count();
    let heard = rounds.close(round);
    (2 * heard.len() > of).then_some((heard, of))
}

/// Schedules wear-out after an exponential lifetime, unless `mean` is zero or the component has already failed. The
/// distribution is memoryless, so calling this again can safely resample it.
pub fn live<C: Component<Timer = Timer>>(cx: &mut Context<C>, mean: Micros, failed: bool) {
    let unit = cx.rng().unit();
    if mean.0 > 0 && !failed {
        cx.set(Timer::Fail, Micros::from_f64(-libm::log(1.0 - unit) * mean.0 as f64));
    } else {
        cx.cancel(&Timer::Fail);
    }
}

/// Fails the component permanently.
pub fn wear_out<C: Component<Timer = Timer>>(cx: &mut Context<C>, failed: &mut bool) {
    *failed = true;
    cx.measure("worn out", 1);
    cx.note("wears out and fails hard-over permanently");
}
