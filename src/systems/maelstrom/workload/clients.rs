//! The component that hosts all clients.

mod final_operations;

use std::rc::Rc;

use crate::common::{log_unexpected_message, schedule_poisson};
use crate::model::program::literal;
use crate::model::{
    ComponentKind, Event, Family, FixedSetting, Glyph, KindInfo, Message, Metric, OpPhase, SystemEvent,
};
use crate::sim::{
    Appearance, Component, Context, MemoryUsage, Micros, Naming, NodeId, RequestKind, SkipIfDefault, Time, Work,
};
use crate::systems::maelstrom::WORKLOAD_KIND;
use crate::systems::maelstrom::json::{integer, quote};
use crate::systems::maelstrom::protocol::{Envelope, INIT_CLIENT};

use super::cluster::Cluster;
use super::consumer::{Consumer, Logs};
use super::generator::Generator;
use super::statistics::{METRICS, Meter};
use super::{Completion, Operation, Outcome, Reply, Request, Workload, WorkloadConfig, WorkloadEvent};

pub(crate) const KIND: KindInfo = KindInfo::of::<Clients>().for_code(Naming::Singleton).with_fixed(&[
    FixedSetting::startup("workload"),
    FixedSetting::startup("time_limit"),
    FixedSetting::startup("recovery"),
    FixedSetting::startup("topology"),
    FixedSetting::startup("consistency_model"),
    FixedSetting::startup("key_count"),
    FixedSetting::startup("repeats_values"),
    FixedSetting::startup("final_operations"),
    FixedSetting::startup("overtime"),
]);

/// During a fault, a new client takes over from one that has waited this long, so that the fault is still tested.
const STALL_TIME: Micros = Micros::ms(500);
/// The number of requests that may wait for an idle client. Further ones are not sent.
const MAX_BACKLOG: u32 = 8;
const FINAL_READ_RETRY_INTERVAL: Micros = Micros::ms(200);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Timer {
    Request,
    /// The ID of an operation.
    Timeout(u64),
    TimeLimit,
    FinalReads,
    /// The index of a client.
    RetryFinalRead(usize),
    FinalOperation,
}

#[derive(Clone, Copy, PartialEq, Hash)]
enum Phase {
    Running,
    Recovering,
    /// The last operations are in flight, which are the final reads if the workload has any.
    Finishing,
    Finished,
    FinalOperations,
}

#[derive(Clone, Default, Hash)]
struct Client {
    /// The number in its address, which it gets with its first request.
    number: Option<u32>,
    last_msg_id: u32,
    busy_since: Option<Time>,
    consumer: Consumer,
}

impl Client {
    /// Continues under a new address, because the last operation may still take effect.
    fn replace(&mut self) {
        (self.number, self.busy_since) = (None, None);
    }
}

#[derive(Clone, Hash)]
pub(crate) struct Clients {
    phase: Phase,
    cluster: Cluster,
    /// Client `i` sends to member `i` modulo the size of the cluster.
    clients: Vec<Client>,
    last_client: u32,
    last_setup_msg_id: u32,
    pending: Vec<Rc<Operation>>,
    backlog: u32,
    scheduled_retries: u32,
    generator: Generator,
    logs: Logs,
    pub meter: Meter,
    final_successes: SkipIfDefault<u32>,
    /// Once the clients have stopped, it includes the grace period.
    overtime: SkipIfDefault<Micros>,
}

impl Clients {
    fn set_up_nodes(&mut self, cx: &mut Context<Self>, initialized: Option<NodeId>) {
        for node in self.cluster.update(cx, initialized) {
            let names: Vec<&str> = self.cluster.members.iter().map(|member| &**cx.name_of(member.id)).collect();
            let request = Request::Topology(cx.config().topology.to_json(&names).to_string().into());
            self.last_setup_msg_id += 1;
            let (msg_id, at) = (self.last_setup_msg_id, cx.true_now());
            self.send(cx, Operation { client: 0, msg_id, node, request, at, is_final: false });
        }
    }

    /// Returns a client's node, if it is set up.
    fn node_of(&self, index: usize) -> Option<NodeId> {
        let member = &self.cluster.members[index.checked_rem(self.cluster.members.len())?];
        member.is_ready().then_some(member.id)
    }

    /// Gives the waiting requests to random idle clients.
    fn send_backlog(&mut self, cx: &mut Context<Self>) {
        self.set_up_nodes(cx, None);
        let (config, now) = (cx.config(), cx.true_now());
        let count = if config.concurrency == 0 { self.cluster.members.len() } else { config.concurrency as usize };
        self.clients.resize(count, Client::default());
        let is_stalled = |client: &Client| client.busy_since.is_some_and(|since| now >= since + STALL_TIME);
        if self.clients.iter().any(is_stalled) && self.cluster.has_fault(cx) {
            self.clients.iter_mut().filter(|client| is_stalled(client)).for_each(Client::replace);
        }
        let idle = (0..count).filter(|index| self.cluster.has_started && self.clients[*index].busy_since.is_none());
        let mut idle: Vec<(usize, NodeId)> = idle.filter_map(|index| Some((index, self.node_of(index)?))).collect();
        while self.backlog > 0 && !idle.is_empty() {
            self.backlog -= 1;
            let mut rng = cx.rng().fork();
            let (index, node) = idle.swap_remove(rng.below(idle.len() as u64) as usize);
            let client = &mut self.clients[index];
            let request = match config.workload {
                Workload::Kafka if config.repeats_values && client.last_msg_id == 0 => Request::Poll(Vec::new()),
                _ => self.generator.request(config, &mut client.consumer, &mut rng),
            };
            self.invoke(cx, index, node, request);
        }
    }

    fn invoke(&mut self, cx: &mut Context<Self>, index: usize, node: NodeId, request: Request) {
        let (client, at) = (&mut self.clients[index], cx.true_now());
        self.last_client += u32::from(client.number.is_none());
        client.last_msg_id += 1;
        client.busy_since = Some(at);
        let (msg_id, client) = (client.last_msg_id, *client.number.get_or_insert(self.last_client));
        self.meter.on_invoked(cx, request.added_value());
        let operation = Operation { client, msg_id, node, request, at, is_final: self.phase == Phase::Finishing };
        cx.begin_request(operation.request_number(), RequestKind::default());
        self.send(cx, operation);
    }

    fn send(&mut self, cx: &mut Context<Self>, operation: Operation) {
        let operation = Rc::new(operation);
        let mut body = operation.request.body();
        body["msg_id"] = operation.msg_id.into();
        let (src, dest) = (format!("c{}", operation.client), cx.name_of(operation.node));
        cx.emit(Event::Workload(WorkloadEvent::Invoked(operation.clone())));
        cx.send(operation.node, Envelope::new(&src, dest, operation.request.name(), body).into());
        let timeout = if operation.is_final { self.time_for_final_reads(cx) } else { cx.config().timeout };
        cx.set(Timer::Timeout(operation.id()), timeout);
        self.pending.push(operation);
    }

    fn complete(&mut self, cx: &mut Context<Self>, completion: Completion) {
        let completion = Rc::new(completion);
        let operation = &completion.operation;
        cx.cancel(&Timer::Timeout(operation.id()));
        cx.emit(Event::Workload(WorkloadEvent::Completed(completion.clone())));
        if operation.request.is_setup() {
            self.cluster.on_topology_completed(operation, completion.phase() == OpPhase::Ok);
        } else {
            self.meter.on_completed(cx, &completion);
        }
        let index = self.clients.iter().position(|client| client.number == Some(operation.client));
        let mut replaced = Client::default();
        let client = index.map_or(&mut replaced, |index| &mut self.clients[index]);
        client.busy_since = None;
        match &completion.outcome {
            Outcome::Ok(reply) => client.consumer.observe(&operation.request, reply, &mut self.logs),
            Outcome::Failed => {}
            _ => client.replace(),
        }
        match index {
            Some(index) if operation.is_final => self.continue_final_read(cx, index, &completion.outcome),
            _ if self.phase == Phase::FinalOperations => self.continue_final_operations(cx, &completion),
            _ if self.phase == Phase::Running && self.backlog > 0 => self.send_backlog(cx),
            _ if self.phase == Phase::Recovering => self.set_up_nodes(cx, None),
            _ => {}
        }
    }

    fn start_final_reads(&mut self, cx: &mut Context<Self>) {
        self.phase = Phase::Finishing;
        cx.emit(Event::Workload(WorkloadEvent::FinalReads));
        self.set_up_nodes(cx, None);
        self.clients.clear();
        // Without logs there is one consumer, and so one client per node.
        for consumer in Consumer::for_final_polls(&self.logs) {
            let count = self.clients.len() + self.cluster.members.len();
            self.clients.resize(count, Client { consumer, ..Client::default() });
        }
        (0..self.clients.len()).for_each(|index| self.send_final_read(cx, index));
    }

    fn send_final_read(&mut self, cx: &mut Context<Self>, index: usize) {
        let Some(node) = self.node_of(index) else { return self.retry_final_read(cx, index) };
        self.invoke(cx, index, node, Generator::full_read(cx.config().workload, &self.clients[index].consumer));
    }

    fn continue_final_read(&mut self, cx: &mut Context<Self>, index: usize, outcome: &Outcome) {
        match outcome {
            Outcome::Ok(Reply::Records(_)) => {
                let consumer = &mut self.clients[index].consumer;
                if !consumer.finish_final_poll(&self.logs) {
                    self.retry_final_read(cx, index);
                } else if !consumer.positions.is_empty() && self.time_for_final_reads(cx) > Micros::ZERO {
                    self.send_final_read(cx, index);
                }
            }
            Outcome::Ok(Reply::Leader { leader: None, .. }) | Outcome::Failed | Outcome::Indefinite => {
                self.retry_final_read(cx, index);
            }
            Outcome::Ok(_) | Outcome::TimedOut | Outcome::Malformed(_) => {}
        }
    }

    fn retry_final_read(&mut self, cx: &mut Context<Self>, index: usize) {
        if self.time_for_final_reads(cx) > FINAL_READ_RETRY_INTERVAL + FINAL_READ_RETRY_INTERVAL {
            self.scheduled_retries += 1;
            cx.set(Timer::RetryFinalRead(index), FINAL_READ_RETRY_INTERVAL);
        }
    }

    fn finish_if_idle(&mut self, cx: &mut Context<Self>) {
        let is_idle = self.scheduled_retries == 0 && self.pending.iter().all(|operation| operation.request.is_setup());
        let is_waiting_for_setup = !self.cluster.has_started && !self.pending.is_empty();
        if self.phase == Phase::Finishing && is_idle && !is_waiting_for_setup {
            self.phase = Phase::Finished;
            cx.emit(Event::Workload(WorkloadEvent::Finished));
        }
    }

    fn final_reads_at(&self, cx: &Context<Self>) -> Time {
        cx.config().final_reads_at() + self.overtime.0
    }

    /// Returns the time that remains for the final reads, which share one timeout.
    fn time_for_final_reads(&self, cx: &Context<Self>) -> Micros {
        (self.final_reads_at(cx) + cx.config().timeout).since(cx.true_now())
    }
}

impl Component for Clients {
    type Message = Message;
    type Config = WorkloadConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let config = cx.config();
        schedule_poisson(cx, Timer::Request, config.rate);
        // A copy of the stream leaves the requests as they are without overtime.
        let mut rng = cx.rng().clone();
        let has_overtime = config.overtime > Micros::ZERO && rng.below(2) == 0;
        let overtime = if has_overtime { Micros(rng.below(config.overtime.0)) } else { Micros::ZERO };
        cx.set(Timer::TimeLimit, (Time::ZERO + config.time_limit + overtime).since(cx.true_now()));
        Clients {
            phase: Phase::Running,
            cluster: Cluster::default(),
            clients: Vec::new(),
            last_client: 0,
            // The same client has sent `init`.
            last_setup_msg_id: 1,
            pending: Vec::new(),
            backlog: 0,
            scheduled_retries: 0,
            generator: Generator::new(config),
            logs: Logs::default(),
            meter: Meter::default(),
            final_successes: SkipIfDefault(0),
            overtime: SkipIfDefault(overtime),
        }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let Message::Maelstrom(reply) = message else { return log_unexpected_message(cx, from, &message) };
        let body = reply.parse_body();
        if reply.dest == INIT_CLIENT && body["type"] == "init_ok" {
            return self.set_up_nodes(cx, Some(from));
        }
        let client = reply.dest.strip_prefix('c').and_then(|number| number.parse().ok());
        let answered = client.zip(integer(&body["in_reply_to"]));
        let Some(index) = self.pending.iter().position(|sent| answered == Some((sent.client, sent.msg_id.into())))
        else {
            let (client, id) = (literal(&quote(&reply.dest)), literal(&quote(&body["in_reply_to"].to_string())));
            return cx.note(tr!("ignores a reply from {from}: {client} is not waiting for in_reply_to {id}"));
        };
        let operation = self.pending.swap_remove(index);
        let outcome = Outcome::parse(&operation.request, &body, &reply.body, self.generator.next_value);
        self.complete(cx, Completion { operation, outcome, reply: Some(reply) });
        self.finish_if_idle(cx);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Request => {
                schedule_poisson(cx, Timer::Request, cx.config().rate);
                self.backlog = MAX_BACKLOG.min(self.backlog + 1);
                self.send_backlog(cx);
            }
            Timer::Timeout(id) => {
                let Some(index) = self.pending.iter().position(|operation| operation.id() == id) else { return };
                let operation = self.pending.swap_remove(index);
                self.complete(cx, Completion { operation, outcome: Outcome::TimedOut, reply: None });
            }
            Timer::TimeLimit if cx.config().has_final_operations() => self.start_final_operations(cx),
            Timer::FinalOperation => self.send_final_operation(cx),
            Timer::TimeLimit => {
                cx.cancel(&Timer::Request);
                self.phase = if cx.config().workload.has_final_reads() { Phase::Recovering } else { Phase::Finishing };
                if self.phase == Phase::Recovering {
                    cx.emit(Event::Workload(WorkloadEvent::Recovering));
                    self.overtime = SkipIfDefault(self.overtime.0 + cx.config().grace_period);
                    cx.set(Timer::FinalReads, self.final_reads_at(cx).since(cx.true_now()));
                }
            }
            Timer::FinalReads => self.start_final_reads(cx),
            Timer::RetryFinalRead(index) => {
                self.scheduled_retries -= 1;
                self.send_final_read(cx, index);
            }
        }
        self.finish_if_idle(cx);
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        if self.phase == Phase::Running {
            schedule_poisson(cx, Timer::Request, cx.config().rate);
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }

    fn look(&self, _: &WorkloadConfig) -> Appearance {
        let role = match self.phase {
            Phase::Running => "sending",
            Phase::Recovering | Phase::Finishing | Phase::FinalOperations => "finishing",
            Phase::Finished => "finished",
        };
        Appearance { role: role.into(), ready: true, lines: self.meter.statistics().lines(), ..Appearance::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Request | Timer::FinalOperation => "next request",
            Timer::Timeout(_) => "timeout",
            Timer::TimeLimit => "time limit",
            Timer::FinalReads | Timer::RetryFinalRead(_) => "final read",
        }
    }

    fn weigh(&self, (): &(), usage: &mut MemoryUsage) {
        self.logs.add_memory_usage(usage);
        self.meter.add_memory_usage(usage);
    }
}

impl ComponentKind for Clients {
    const KIND: &'static str = WORKLOAD_KIND;
    const TITLE: &'static str = "Workload";
    const ABOUT: &'static str = "Hosts the clients that send requests to programs and record the replies.";
    const GLYPH: Glyph = Glyph::Client;
    const FAMILY: Family = Family::People;
    const TALKS_TO: &'static [&'static str] = &["program", "lin-kv", "seq-kv", "lww-kv", "lin-tso"];
    const METRICS: &'static [Metric] = METRICS;
    const EVENTS: &'static [&'static str] = WorkloadEvent::NAMES;
    const ROLES: Option<&'static [&'static str]> = Some(&["sending", "finishing", "finished"]);
    const IS_TEST_HARNESS: bool = true;
}
