//! Runs a protocol on mock ports, for unit tests: one [`TestNode`], or a [`TestCluster`] with a network.
//!
//! Nothing happens until the test asks for it. [`TestCluster::settle`] and [`TestCluster::step`] deliver messages
//! without advancing time or firing timers. [`TestCluster::run_until`] delays messages and fires timers in time order.

use crate::model::{MessageRole, WireMessage};
use crate::sim::{Disk, Micros, NodeId, Time};

use super::testing::MockPort;

/// The latency of every message in [`TestCluster::run_until`].
pub const LATENCY: Micros = Micros::ms(50);
/// Number of delivery rounds after which [`TestCluster::settle`] reports a livelock.
const MAX_ROUNDS: usize = 1_000;

/// The mock port of protocol `P`.
pub type TestPort<P> =
    MockPort<<P as Protocol>::Message, <P as Protocol>::Timer, <<P as Protocol>::Disk as Disk>::Write>;

/// Adapts a protocol's state machine to the harness. Handlers return the outputs that they produced.
pub trait Protocol: Sized {
    type Message: WireMessage + Clone;
    type Timer: PartialEq;
    type Disk: Disk;
    type Config;
    type Output;
    fn boot(port: &mut TestPort<Self>, disk: &Self::Disk, config: &Self::Config) -> Self;
    fn on_message(
        &mut self,
        port: &mut TestPort<Self>,
        config: &Self::Config,
        from: NodeId,
        message: Self::Message,
    ) -> Vec<Self::Output>;
    fn on_timer(&mut self, port: &mut TestPort<Self>, config: &Self::Config, timer: Self::Timer) -> Vec<Self::Output>;
}

/// A state machine with its port and disk.
pub struct TestNode<P: Protocol> {
    pub state: P,
    pub port: TestPort<P>,
    pub disk: P::Disk,
    pub config: P::Config,
    /// Outputs that the cluster has not collected yet.
    pub outputs: Vec<P::Output>,
    /// A node that is down receives no messages.
    pub is_up: bool,
    /// Whether disk writes stay pending.
    pub is_disk_stalled: bool,
}

impl<P: Protocol> TestNode<P> {
    /// Boots a node from an empty disk.
    pub fn new(id: NodeId, config: P::Config) -> TestNode<P> {
        TestNode::boot(id, config, P::Disk::default(), Time::ZERO)
    }

    pub fn boot(id: NodeId, config: P::Config, disk: P::Disk, now: Time) -> TestNode<P> {
        let mut port = MockPort::new(id.0);
        port.now = now;
        let state = P::boot(&mut port, &disk, &config);
        TestNode { state, port, disk, config, outputs: Vec::new(), is_up: true, is_disk_stalled: false }
    }

    /// Runs a handler that [`Protocol`] does not cover, such as a client request, and keeps its outputs.
    pub fn call(&mut self, handler: impl FnOnce(&mut P, &mut TestPort<P>, &P::Config) -> Vec<P::Output>) {
        let outputs = handler(&mut self.state, &mut self.port, &self.config);
        self.outputs.extend(outputs);
    }

    pub fn receive(&mut self, from: NodeId, message: P::Message) {
        self.call(|state, port, config| state.on_message(port, config, from, message));
    }

    /// Runs a timer's handler, whether or not the timer is set.
    pub fn fire(&mut self, timer: P::Timer) {
        self.call(|state, port, config| state.on_timer(port, config, timer));
    }

    /// Completes disk writes in order, including those that their handlers issue.
    pub fn complete_writes(&mut self) {
        while !self.is_disk_stalled && !self.port.writes.is_empty() {
            let (write, timer) = self.port.writes.remove(0);
            self.disk.apply(write);
            if let Some(timer) = timer {
                self.fire(timer);
            }
        }
    }

    /// Stops the node. Its pending writes, timers and unsent messages are lost.
    pub fn crash(&mut self) {
        self.is_up = false;
        self.port.writes.clear();
        self.port.timers.clear();
        self.port.sent.clear();
    }

    /// Crashes the node if it is up, and boots it from its disk.
    pub fn restart(&mut self) {
        self.crash();
        self.state = P::boot(&mut self.port, &self.disk, &self.config);
        self.is_up = true;
    }
}

/// A message with its sender and recipient.
#[derive(Clone, Debug)]
pub struct Envelope<M> {
    pub from: NodeId,
    pub to: NodeId,
    pub message: M,
}

/// Nodes of one protocol and the network between them.
pub struct TestCluster<P: Protocol> {
    pub nodes: Vec<TestNode<P>>,
    pub now: Time,
    /// Links that drop messages in both directions.
    pub cut_links: Vec<(NodeId, NodeId)>,
    /// Nodes whose links are all cut.
    pub isolated: Vec<NodeId>,
    /// Every message sent, including dropped ones.
    pub sent: Vec<Envelope<P::Message>>,
    /// Messages that await their arrival time in [`Self::run_until`].
    pub in_flight: Vec<(Time, Envelope<P::Message>)>,
    /// Messages that arrived at a node outside the cluster, such as a client.
    pub external: Vec<Envelope<P::Message>>,
    pub outputs: Vec<(NodeId, P::Output)>,
}

impl<P: Protocol> FromIterator<TestNode<P>> for TestCluster<P> {
    fn from_iter<I: IntoIterator<Item = TestNode<P>>>(nodes: I) -> TestCluster<P> {
        TestCluster {
            nodes: nodes.into_iter().collect(),
            now: Time::ZERO,
            cut_links: Vec::new(),
            isolated: Vec::new(),
            sent: Vec::new(),
            in_flight: Vec::new(),
            external: Vec::new(),
            outputs: Vec::new(),
        }
    }
}

impl<P: Protocol> TestCluster<P> {
    pub fn node(&mut self, id: NodeId) -> &mut TestNode<P> {
        self.nodes.iter_mut().find(|node| node.port.id == id).expect("the node is in the cluster")
    }

    /// Returns the states of the nodes that are up.
    pub fn running(&self) -> impl Iterator<Item = &P> {
        self.nodes.iter().filter(|node| node.is_up).map(|node| &node.state)
    }

    /// Advances all clocks without firing timers.
    pub fn advance(&mut self, duration: Micros) {
        self.now += duration;
        self.nodes.iter_mut().for_each(|node| node.port.now += duration);
    }

    /// Formats the messages sent, except heartbeats, as `from to name summary`.
    pub fn transcript(&self) -> Vec<String> {
        let format = |Envelope { from, to, message }: &Envelope<P::Message>| {
            format!("{from} {to} {} {}", message.name(), message.summary())
        };
        self.sent.iter().filter(|sent| sent.message.form() != MessageRole::Beat).map(format).collect()
    }

    /// Completes a node's writes, collects its outputs, and returns the messages that it sent.
    fn flush(&mut self, index: usize) -> Vec<Envelope<P::Message>> {
        let node = &mut self.nodes[index];
        let from = node.port.id;
        node.complete_writes();
        self.outputs.extend(node.outputs.drain(..).map(|output| (from, output)));
        let sent: Vec<_> =
            node.port.take_sent().into_iter().map(|(to, message)| Envelope { from, to, message }).collect();
        self.sent.extend_from_slice(&sent);
        sent
    }

    /// Delivers a message, unless its link is cut or its recipient is down.
    fn route(&mut self, envelope: Envelope<P::Message>) {
        let Envelope { from, to, .. } = envelope;
        let is_cut = self.cut_links.contains(&(from, to)) || self.cut_links.contains(&(to, from));
        if is_cut || self.isolated.contains(&from) || self.isolated.contains(&to) {
            return;
        }
        match self.nodes.iter_mut().find(|node| node.port.id == to) {
            Some(node) if node.is_up => node.receive(from, envelope.message),
            Some(_) => {}
            None => self.external.push(envelope),
        }
    }

    /// Completes all pending writes, then delivers the messages sent so far, but not the replies to them.
    pub fn step(&mut self) {
        let sent: Vec<_> = (0..self.nodes.len()).flat_map(|index| self.flush(index)).collect();
        sent.into_iter().for_each(|envelope| self.route(envelope));
    }

    /// Lets each node in turn complete its writes and send its messages, until all are idle.
    pub fn settle(&mut self) {
        for _ in 0..MAX_ROUNDS {
            let before = self.sent.len();
            for index in 0..self.nodes.len() {
                self.flush(index).into_iter().for_each(|envelope| self.route(envelope));
            }
            if self.sent.len() == before {
                return;
            }
        }
        panic!("messages are still in flight after {MAX_ROUNDS} rounds");
    }

    /// Settles together with a node of another protocol, such as a master, which receives all external messages.
    pub fn settle_with<Q: Protocol<Message = P::Message>>(&mut self, other: &mut TestNode<Q>) {
        for _ in 0..MAX_ROUNDS {
            self.settle();
            self.external.drain(..).for_each(|envelope| other.receive(envelope.from, envelope.message));
            other.complete_writes();
            if other.port.sent.is_empty() {
                return;
            }
            for (to, message) in other.port.take_sent() {
                let envelope = Envelope { from: other.port.id, to, message };
                self.sent.push(envelope.clone());
                self.route(envelope);
            }
        }
        panic!("messages are still in flight after {MAX_ROUNDS} rounds");
    }

    /// Delivers messages after [`LATENCY`] and fires timers, up to `millis` ms. On a tie, messages go first.
    pub fn run_until(&mut self, millis: u64) {
        let end = Time::ZERO + Micros::ms(millis);
        loop {
            for index in 0..self.nodes.len() {
                let (arrival, sent) = (self.now + LATENCY, self.flush(index));
                self.in_flight.extend(sent.into_iter().map(|envelope| (arrival, envelope)));
            }
            // All messages have the same latency, so they are in arrival order.
            let arrival = self.in_flight.first().map(|(arrival, _)| *arrival);
            let timers = self.nodes.iter().enumerate().flat_map(|(index, node)| {
                node.port.timers.iter().enumerate().map(move |(position, (_, due))| (*due, index, position))
            });
            let timer = timers.min();
            let next = arrival.into_iter().chain(timer.map(|(due, ..)| due)).min();
            let Some(next) = next.filter(|next| *next <= end) else { break };
            self.advance(next.since(self.now));
            if arrival == Some(next) {
                let (_, envelope) = self.in_flight.remove(0);
                self.route(envelope);
            } else if let Some((_, index, position)) = timer {
                let (timer, _) = self.nodes[index].port.timers.remove(position);
                self.nodes[index].fire(timer);
            }
        }
        self.advance(end.since(self.now));
    }
}
