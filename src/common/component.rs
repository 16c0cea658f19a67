//! Defaults and helpers for components.

use crate::model::{ComponentKind, Message};
use crate::sim::{Context, Dist, Machine, Micros, NodeId, Payload, Time};

/// A server that first boots before this time is a founding member of its cluster; a later one has to join.
pub(crate) const BOOTSTRAP_DEADLINE: Time = Time(1_000_000);

/// The default machine of every data store. They share it so that their costs are comparable.
pub(crate) fn store_machine() -> Machine {
    Machine {
        service: Dist::Constant(Micros(200)),
        disk: Dist::Lognormal { median: Micros::ms(2), p99: Micros::ms(8) },
        startup: Micros::ms(300),
        ..Machine::default()
    }
}

/// Sets `timer` for the next arrival of a Poisson process with `rate` arrivals per second, or cancels it at rate 0.
///
/// Consumes one random number even at rate 0, so that the rest of the load stream does not depend on the rate.
pub(crate) fn schedule_poisson<C: ComponentKind>(cx: &mut Context<C>, timer: C::Timer, rate: f64) {
    let uniform = cx.load_rng().unit();
    if rate > 0.0 {
        cx.set(timer, Micros::from_f64(-libm::log(1.0 - uniform) / rate * 1e6));
    } else {
        cx.cancel(&timer);
    }
}

/// Logs a message that the component does not handle. It sends no reply, which could start an endless exchange.
pub(crate) fn log_unexpected_message<C: ComponentKind>(cx: &mut Context<C>, from: NodeId, message: &Message) {
    cx.note(tr!("ignored {1} from {from}: a {0} does not understand this message", C::KIND, message.name()));
}
