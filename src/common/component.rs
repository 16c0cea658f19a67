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

/// Logs a message that the component does not handle. It sends no reply, which could start an endless exchange.
pub(crate) fn log_unexpected_message<C: ComponentKind>(cx: &mut Context<C>, from: NodeId, message: &Message) {
    cx.note(tr!("ignored {1} from {from}: a {0} does not understand this message", C::KIND, message.name()));
}
