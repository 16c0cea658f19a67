//! The end of `lin-kv` with `final_operations`. One client sends one request at a time, so the nodes can repair their
//! logs at any speed without new work piling up.

use crate::model::{Event, OpPhase};
use crate::sim::{Context, Micros, NodeId, Time};
use crate::systems::maelstrom::workload::{Completion, WorkloadEvent};

use super::{Client, Clients, Phase, Timer};

const TYPES: [&str; 3] = ["write", "cas", "read"];
/// The wait after a request that did not succeed.
const RETRY_INTERVAL: Micros = Micros::ms(300);
/// The wait after the last success, in which the followers learn of it.
const SETTLING_TIME: Micros = Micros::secs(2);

impl Clients {
    pub(super) fn start_final_operations(&mut self, cx: &mut Context<Self>) {
        cx.cancel(&Timer::Request);
        self.phase = Phase::FinalOperations;
        self.clients = vec![Client::default()];
        cx.emit(Event::Workload(WorkloadEvent::FinalOperations));
        self.send_final_operation(cx);
    }

    /// Each success moves on to the next type of request and the next running node.
    pub(super) fn send_final_operation(&mut self, cx: &mut Context<Self>) {
        let (config, successes) = (cx.config(), self.final_successes.0);
        if successes >= config.final_operations || cx.true_now() >= self.final_reads_at(cx) {
            self.phase = Phase::Finishing;
            return;
        }
        self.set_up_nodes(cx, None);
        let nodes: Vec<NodeId> = (0..self.cluster.members.len()).filter_map(|index| self.node_of(index)).collect();
        let Some(index) = (successes as usize).checked_rem(nodes.len()) else {
            return cx.set(Timer::FinalOperation, RETRY_INTERVAL);
        };
        let name = TYPES[successes as usize % TYPES.len()];
        let request = self.generator.key_request_named(name, config, &mut cx.rng().fork());
        self.invoke(cx, 0, nodes[index], request);
    }

    pub(super) fn continue_final_operations(&mut self, cx: &mut Context<Self>, completion: &Completion) {
        let config = cx.config();
        if completion.operation.at < Time::ZERO + config.time_limit + self.overtime.0 {
            return;
        }
        let is_ok = completion.phase() == OpPhase::Ok;
        self.final_successes.0 += u32::from(is_ok);
        let wait = match is_ok {
            true if self.final_successes.0 >= config.final_operations => SETTLING_TIME,
            true => Micros::ms(1),
            false => RETRY_INTERVAL,
        };
        cx.set(Timer::FinalOperation, wait);
    }
}
