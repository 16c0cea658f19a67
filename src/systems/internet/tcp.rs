//! TCP's reliable stream over a network that loses, delays and duplicates packets: cumulative acknowledgments, slow
//! start, congestion avoidance, fast retransmit and fast recovery (Allman, Paxson and Blanton, RFC 5681; Jacobson
//! 1988), partial acknowledgments (NewReno, RFC 6582), the retransmission timeout (RFC 6298) and Karn's algorithm.
//!
//! The window counts thousandths of a segment rather than bytes, so it can grow by one segment per round trip in
//! integer arithmetic. Simplifications: the request opens the connection without a handshake, and there are no delayed
//! acknowledgments, selective acknowledgments or connection teardown.

use crate::model::{Family, MessageRole, WireMessage};
use crate::sim::{Micros, NodeId, Port, SortedMap, Time};

/// The maximum number of concurrent connections per sender. Further requests are ignored.
pub const MAX_CONNECTIONS: usize = 256;
/// The maximum number of out-of-order segments that a receiver buffers. Further ones are dropped.
pub const MAX_OUT_OF_ORDER: usize = 1_024;
/// The number of duplicate acknowledgments that triggers fast retransmit.
pub const DUP_ACK_THRESHOLD: u32 = 3;
/// The retransmission timeout (RTO) before the first round-trip sample.
pub const INITIAL_RTO: Micros = Micros::secs(1);
pub const MAX_RTO: Micros = Micros::secs(60);

crate::choice! {
    /// The congestion control algorithm of a sender.
    pub enum CongestionControl {
        /// TCP Reno: slow start, congestion avoidance, fast retransmit and fast recovery.
        Reno = "reno",
        /// Injected bug: the sender always fills the receive window and never backs off its retransmission timeout.
        None = "none",
    }
}

/// A TCP segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Segment {
    /// Opens a connection and requests a download.
    Get {
        /// An ID that increases with each of the client's connections.
        connection: u64,
        /// The number of segments, or 0 for an endless stream.
        size: u32,
    },
    /// A data segment.
    Data {
        connection: u64,
        /// The sequence number, starting at 0.
        number: u32,
    },
    /// A cumulative acknowledgment.
    Ack {
        connection: u64,
        /// The first segment that has not been received.
        next: u32,
    },
}

impl WireMessage for Segment {
    const FAMILY: Family = Family::Work;
    fn name(&self) -> &'static str {
        match self {
            Segment::Get { .. } => "Get",
            Segment::Data { .. } => "Data",
            Segment::Ack { .. } => "Ack",
        }
    }
    fn label(&self) -> String {
        match self {
            Segment::Get { .. } => tr!("start a download"),
            Segment::Data { number: seq, .. } => tr!("segment {seq}"),
            Segment::Ack { next, .. } => tr!("ack {next}"),
        }
    }
    fn form(&self) -> MessageRole {
        match self {
            Segment::Get { .. } => MessageRole::Request,
            Segment::Data { .. } => MessageRole::Reply,
            Segment::Ack { .. } => MessageRole::Accept,
        }
    }
    fn bytes(&self) -> u32 {
        if let Segment::Data { .. } = self { 1_500 } else { 40 }
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        match self {
            Segment::Get { size, .. } => vec![("pieces", size.to_string())],
            Segment::Data { number: seq, .. } => vec![("piece", seq.to_string())],
            Segment::Ack { next, .. } => vec![("next", next.to_string())],
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TcpConfig {
    /// The congestion control algorithm.
    pub congestion: CongestionControl,
    /// The receive window: the maximum number of unacknowledged segments.
    pub window: u32,
    /// The minimum RTO.
    pub least: Micros,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// The retransmission timeout of one connection.
    Retransmit { to: NodeId, connection: u64 },
}

/// The sender's state for one connection.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Flow {
    size: u32,
    /// The first unacknowledged segment (SND.UNA).
    snd_una: u32,
    /// The next segment to send (SND.NXT). A timeout moves it back.
    snd_nxt: u32,
    /// The first segment that has never been sent.
    snd_max: u32,
    /// The congestion window. It and `ssthresh` are in thousandths of a segment.
    cwnd: u64,
    ssthresh: u64,
    /// The number of consecutive duplicate acknowledgments.
    dup_acks: u32,
    /// During fast recovery, the acknowledgment that ends it.
    recover: Option<u32>,
    /// Losses before this segment have already reduced the window.
    loss_handled_until: u32,
    /// SRTT and RTTVAR in microseconds, after the first sample.
    rtt_estimate: Option<(u64, u64)>,
    rto: Micros,
    /// The segment whose round trip is being measured, and when it was sent.
    rtt_probe: Option<(u32, Time)>,
}

/// What a call to [`Sender`] did, for metrics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SendStats {
    /// The number of segments sent for the first time.
    pub sent: u64,
    /// The number of retransmitted segments.
    pub again: u64,
    /// The number of retransmission timeouts (0 or 1).
    pub timeouts: u64,
}

/// One segment, in the window's unit.
const SEGMENT: u64 = 1_000;

impl Flow {
    fn new(size: u32) -> Flow {
        Flow {
            size,
            snd_una: 0,
            snd_nxt: 0,
            snd_max: 0,
            // RFC 5681 allows an initial window of 2 to 4 segments: 3 for 1,500-byte packets.
            cwnd: 3 * SEGMENT,
            ssthresh: u64::MAX,
            dup_acks: 0,
            recover: None,
            loss_handled_until: 0,
            rtt_estimate: None,
            rto: INITIAL_RTO,
            rtt_probe: None,
        }
    }

    /// Returns the congestion window, in thousandths of a segment.
    pub fn window(&self) -> u64 {
        self.cwnd
    }

    /// Returns the retransmission timeout.
    pub fn timeout(&self) -> Micros {
        self.rto
    }

    /// Returns the first unacknowledged segment.
    pub fn acknowledged(&self) -> u32 {
        self.snd_una
    }

    /// Returns the number of segments that were sent and are not yet acknowledged.
    pub(super) fn unacknowledged(&self) -> u32 {
        self.snd_max - self.snd_una
    }

    /// Returns whether the sender has detected a loss that is not yet repaired.
    pub(super) fn is_repairing(&self) -> bool {
        self.snd_una < self.loss_handled_until
    }

    fn update_rto(&mut self, rtt: u64, config: &TcpConfig) {
        let (srtt, rttvar) = match self.rtt_estimate {
            None => (rtt, rtt / 2),
            Some((srtt, rttvar)) => ((7 * srtt + rtt) / 8, (3 * rttvar + srtt.abs_diff(rtt)) / 4),
        };
        self.rtt_estimate = Some((srtt, rttvar));
        // The clock granularity G is 1 ms.
        self.rto = Micros((srtt + (4 * rttvar).max(1_000)).clamp(config.least.0, MAX_RTO.0));
    }

    /// Returns ssthresh after a loss: half the flight size, but at least 2 segments.
    fn ssthresh_after_loss(&self) -> u64 {
        (u64::from(self.snd_nxt - self.snd_una) * SEGMENT / 2).max(2 * SEGMENT)
    }
}

/// The sending side of a server's connections.
#[derive(Clone, Debug, Default, Hash)]
pub struct Sender {
    flows: SortedMap<(NodeId, u64), Flow>,
}

/// A [`Port`] with this protocol's types.
pub trait SenderPort: Port<Message = Segment, Timer = Timer> {}
impl<P: Port<Message = Segment, Timer = Timer>> SenderPort for P {}

impl Sender {
    /// Returns the connections, keyed by receiver and connection ID.
    pub fn flows(&self) -> impl Iterator<Item = (&(NodeId, u64), &Flow)> {
        self.flows.iter()
    }

    /// Handles a segment from a receiver.
    pub fn on_segment<P: SenderPort>(
        &mut self,
        port: &mut P,
        config: &TcpConfig,
        from: NodeId,
        segment: Segment,
    ) -> SendStats {
        match segment {
            Segment::Get { connection, size } => {
                // A repeated request means that the first segments did not arrive, which the retransmission timeout
                // handles. A new connection replaces earlier ones from the same receiver.
                let is_duplicate = self.flows.contains_key(&(from, connection));
                let is_stale = self.flows.keys().any(|(to, other)| *to == from && *other > connection);
                if is_duplicate || is_stale {
                    return SendStats::default();
                }
                let superseded: Vec<(NodeId, u64)> = self.flows.keys().filter(|(to, _)| *to == from).copied().collect();
                for key in superseded {
                    self.close(port, key);
                }
                if self.flows.len() < MAX_CONNECTIONS {
                    self.flows.insert((from, connection), Flow::new(size));
                }
                self.fill_window(port, config, (from, connection))
            }
            Segment::Ack { connection, next } => self.on_ack(port, config, (from, connection), next),
            Segment::Data { .. } => SendStats::default(),
        }
    }

    fn close<P: SenderPort>(&mut self, port: &mut P, key: (NodeId, u64)) {
        self.flows.remove(&key);
        port.cancel(&Timer::Retransmit { to: key.0, connection: key.1 });
    }

    fn on_ack<P: SenderPort>(&mut self, port: &mut P, config: &TcpConfig, key: (NodeId, u64), ack: u32) -> SendStats {
        let mut stats = SendStats::default();
        let Some(flow) = self.flows.get_mut(&key) else { return stats };
        // The receiver has everything or has closed the connection.
        if flow.size > 0 && ack >= flow.size || ack == u32::MAX {
            self.close(port, key);
            return stats;
        }
        if ack > flow.snd_max {
            return stats;
        }
        if ack > flow.snd_una {
            let newly_acked = u64::from(ack - flow.snd_una);
            flow.snd_una = ack;
            flow.snd_nxt = flow.snd_nxt.max(ack);
            flow.dup_acks = 0;
            if let Some((_, sent_at)) = flow.rtt_probe.filter(|(seq, _)| *seq < ack) {
                flow.rtt_probe = None;
                flow.update_rto(port.now().since(sent_at).0, config);
            }
            match flow.recover {
                Some(recover) if ack >= recover => {
                    flow.cwnd = flow.ssthresh;
                    flow.recover = None;
                }
                // A partial acknowledgment means that the next segment was also lost (RFC 6582, 3.2).
                Some(_) => {
                    flow.cwnd = flow.cwnd.saturating_sub(newly_acked * SEGMENT).max(SEGMENT) + SEGMENT;
                    flow.rtt_probe = None;
                    stats.again += 1;
                    port.send(key.0, Segment::Data { connection: key.1, number: ack });
                }
                None if flow.cwnd < flow.ssthresh => flow.cwnd += SEGMENT,
                None => flow.cwnd += SEGMENT * SEGMENT / flow.cwnd,
            }
            port.set(Timer::Retransmit { to: key.0, connection: key.1 }, flow.rto);
        } else if ack == flow.snd_una && flow.snd_nxt > flow.snd_una {
            flow.dup_acks += 1;
            match flow.recover {
                // Each duplicate acknowledgment means that a segment has left the network.
                Some(_) => flow.cwnd += SEGMENT,
                None if flow.dup_acks == DUP_ACK_THRESHOLD
                    && ack >= flow.loss_handled_until
                    && config.congestion == CongestionControl::Reno =>
                {
                    flow.ssthresh = flow.ssthresh_after_loss();
                    flow.cwnd = flow.ssthresh + u64::from(DUP_ACK_THRESHOLD) * SEGMENT;
                    flow.recover = Some(flow.snd_max);
                    flow.loss_handled_until = flow.snd_max;
                    flow.rtt_probe = None;
                    stats.again += 1;
                    port.send(key.0, Segment::Data { connection: key.1, number: ack });
                    port.set(Timer::Retransmit { to: key.0, connection: key.1 }, flow.rto);
                }
                None => {}
            }
        }
        let filled = self.fill_window(port, config, key);
        SendStats { sent: filled.sent, again: stats.again + filled.again, ..stats }
    }

    /// Sends as many segments as the window allows.
    fn fill_window<P: SenderPort>(&mut self, port: &mut P, config: &TcpConfig, key: (NodeId, u64)) -> SendStats {
        let mut stats = SendStats::default();
        let Some(flow) = self.flows.get_mut(&key) else { return stats };
        let window = match config.congestion {
            CongestionControl::Reno => (flow.cwnd / SEGMENT).min(u64::from(config.window)) as u32,
            CongestionControl::None => config.window,
        };
        let was_idle = flow.snd_nxt == flow.snd_una;
        while flow.snd_nxt < flow.snd_una.saturating_add(window) && (flow.size == 0 || flow.snd_nxt < flow.size) {
            let seq = flow.snd_nxt;
            flow.snd_nxt += 1;
            if seq < flow.snd_max {
                stats.again += 1;
            } else {
                flow.snd_max = flow.snd_nxt;
                stats.sent += 1;
                // Retransmitted segments give no round-trip samples (Karn and Partridge 1987).
                if flow.rtt_probe.is_none() {
                    flow.rtt_probe = Some((seq, port.now()));
                }
            }
            port.send(key.0, Segment::Data { connection: key.1, number: seq });
        }
        if was_idle && flow.snd_nxt > flow.snd_una {
            port.set(Timer::Retransmit { to: key.0, connection: key.1 }, flow.rto);
        }
        stats
    }

    /// Handles a retransmission timeout.
    pub fn on_timer<P: SenderPort>(&mut self, port: &mut P, config: &TcpConfig, timer: Timer) -> SendStats {
        let Timer::Retransmit { to, connection } = timer;
        let Some(flow) = self.flows.get_mut(&(to, connection)) else { return SendStats::default() };
        if flow.snd_nxt == flow.snd_una {
            return SendStats::default();
        }
        if config.congestion == CongestionControl::Reno {
            // RFC 5681, 3.1: ssthresh is held constant when the same segment times out again. Only a timeout with no
            // new acknowledgment since leaves the window at one segment.
            if flow.cwnd > SEGMENT {
                flow.ssthresh = flow.ssthresh_after_loss();
            }
            flow.cwnd = SEGMENT;
            flow.rto = Micros((2 * flow.rto.0).min(MAX_RTO.0));
        }
        // Go back to the first unacknowledged segment and retransmit as the window opens.
        flow.snd_nxt = flow.snd_una;
        flow.loss_handled_until = flow.snd_max;
        (flow.recover, flow.dup_acks, flow.rtt_probe) = (None, 0, None);
        let stats = self.fill_window(port, config, (to, connection));
        SendStats { timeouts: 1, ..stats }
    }
}

crate::choice! {
    /// How a receiver handles a duplicate segment.
    pub enum DuplicatePolicy {
        /// The receiver acknowledges a duplicate segment and discards it.
        Drop = "drop",
        /// Injected bug: the receiver delivers a duplicate segment to the application again.
        Deliver = "deliver",
    }
}

/// The receiving end of a connection.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Receiver {
    rcv_nxt: u32,
    /// The buffered out-of-order segments, sorted.
    out_of_order: Vec<u32>,
}

impl Receiver {
    pub fn new() -> Receiver {
        Receiver { rcv_nxt: 0, out_of_order: Vec::new() }
    }

    /// Returns the first segment that has not been received.
    pub fn next(&self) -> u32 {
        self.rcv_nxt
    }

    /// Returns the segments that have arrived after a missing one, in order.
    pub(super) fn buffered(&self) -> &[u32] {
        &self.out_of_order
    }

    /// Accepts a segment and returns the segments to deliver, in order. The caller then acknowledges
    /// [`Receiver::next`].
    pub fn on_data(&mut self, seq: u32, duplicates: DuplicatePolicy) -> Vec<u32> {
        if seq < self.rcv_nxt || self.out_of_order.binary_search(&seq).is_ok() {
            return if duplicates == DuplicatePolicy::Deliver { vec![seq] } else { Vec::new() };
        }
        if seq > self.rcv_nxt {
            if let (Err(index), true) =
                (self.out_of_order.binary_search(&seq), self.out_of_order.len() < MAX_OUT_OF_ORDER)
            {
                self.out_of_order.insert(index, seq);
            }
            return Vec::new();
        }
        let mut delivered = vec![seq];
        self.rcv_nxt += 1;
        let ready = self
            .out_of_order
            .iter()
            .zip(self.rcv_nxt..)
            .take_while(|(out_of_order, next)| *out_of_order == next)
            .count();
        delivered.extend(self.out_of_order.drain(..ready));
        self.rcv_nxt += ready as u32;
        delivered
    }
}

impl Default for Receiver {
    fn default() -> Receiver {
        Receiver::new()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::testing::MockPort;

    const CONFIG: TcpConfig = TcpConfig { congestion: CongestionControl::Reno, window: 64, least: Micros::secs(1) };
    const CLIENT: NodeId = NodeId(7);

    struct Harness {
        port: MockPort<Segment, Timer, ()>,
        sender: Sender,
    }

    impl Harness {
        fn open(size: u32) -> (Harness, Vec<u32>) {
            let mut harness = Harness { port: MockPort::new(1), sender: Sender::default() };
            harness.sender.on_segment(&mut harness.port, &CONFIG, CLIENT, Segment::Get { connection: 1, size });
            let sent = harness.take_sent();
            (harness, sent)
        }
        fn take_sent(&mut self) -> Vec<u32> {
            let seq = |(_, segment): (NodeId, Segment)| match segment {
                Segment::Data { number: seq, .. } => seq,
                other => panic!("{other:?}"),
            };
            self.port.take_sent().into_iter().map(seq).collect()
        }
        fn ack(&mut self, next: u32) -> Vec<u32> {
            self.port.now += Micros::ms(10);
            self.sender.on_segment(&mut self.port, &CONFIG, CLIENT, Segment::Ack { connection: 1, next });
            self.take_sent()
        }
        fn flow(&self) -> &Flow {
            self.sender.flows().next().expect("the connection is open").1
        }
    }

    #[test]
    fn slow_start_doubles_in_a_round_trip() {
        let (mut harness, first) = Harness::open(0);
        assert_eq!(first, [0, 1, 2]);
        assert_eq!((harness.ack(1), harness.ack(2), harness.ack(3)), (vec![3, 4], vec![5, 6], vec![7, 8]));
    }

    #[test]
    fn three_duplicate_acks_trigger_fast_retransmit() {
        let (mut harness, _) = Harness::open(0);
        for next in 1..=9 {
            harness.ack(next);
        }
        // Segments 9 to 20 are in flight, and 9 is lost.
        assert_eq!((harness.flow().window(), harness.flow().snd_max), (12_000, 21));
        assert_eq!((harness.ack(9), harness.ack(9), harness.ack(9)), (vec![], vec![], vec![9]));
        assert_eq!((harness.flow().ssthresh, harness.flow().window()), (6_000, 9_000));
        for _ in 0..3 {
            assert!(harness.ack(9).is_empty());
        }
        // Each further duplicate inflates the window. It now allows 13 segments, and 12 are in flight.
        assert_eq!(harness.ack(9), [21]);
        // The retransmission fills the gap, which ends recovery with the window halved.
        harness.ack(21);
        assert_eq!((harness.flow().window(), harness.flow().recover), (6_000, None));
        // Congestion avoidance adds 1 segment per round trip, or 1/6 per acknowledgment.
        harness.ack(22);
        assert_eq!(harness.flow().window(), 6_166);
    }

    #[test]
    fn partial_ack_retransmits_the_next_gap() {
        let (mut harness, _) = Harness::open(0);
        for next in 1..=9 {
            harness.ack(next);
        }
        for _ in 0..3 {
            harness.ack(9);
        }
        assert_eq!(harness.ack(12)[0], 12);
        assert!(harness.flow().recover.is_some());
    }

    #[test]
    fn rto_follows_rfc_6298_and_backs_off() {
        let (mut harness, _) = Harness::open(0);
        let config = TcpConfig { least: Micros(1), ..CONFIG };
        harness.port.now = Time(100_000);
        harness.sender.on_segment(&mut harness.port, &config, CLIENT, Segment::Ack { connection: 1, next: 1 });
        // SRTT = R, RTTVAR = R ÷ 2, RTO = SRTT + 4 · RTTVAR.
        assert_eq!(harness.flow().timeout(), Micros::ms(300));
        harness.take_sent();
        let timer = Timer::Retransmit { to: CLIENT, connection: 1 };
        harness.sender.on_timer(&mut harness.port, &config, timer);
        assert_eq!(
            (harness.take_sent(), harness.flow().window(), harness.flow().timeout()),
            (vec![1], 1_000, Micros::ms(600))
        );
        // A retransmitted segment gives no round-trip sample.
        harness.port.now = Time(900_000);
        harness.sender.on_segment(&mut harness.port, &config, CLIENT, Segment::Ack { connection: 1, next: 2 });
        assert_eq!(harness.flow().rtt_estimate, Some((100_000, 50_000)));
    }

    #[test]
    fn repeated_timeouts_of_one_segment_keep_ssthresh() {
        let (mut harness, _) = Harness::open(0);
        for next in 1..=9 {
            harness.ack(next);
        }
        for _ in 0..3 {
            harness.sender.on_timer(&mut harness.port, &CONFIG, Timer::Retransmit { to: CLIENT, connection: 1 });
            assert_eq!((harness.flow().ssthresh, harness.flow().window()), (6_000, 1_000));
        }
        for next in 10..=14 {
            harness.ack(next);
        }
        assert_eq!(harness.flow().window(), 6_000, "slow start runs up to ssthresh");
    }

    #[test]
    fn segments_are_delivered_once_and_in_order() {
        let mut receiver = Receiver::new();
        let delivered: Vec<Vec<u32>> =
            [0, 2, 3, 2, 0, 1, 1, 4].map(|seq| receiver.on_data(seq, DuplicatePolicy::Drop)).into();
        assert_eq!(delivered, [vec![0], vec![], vec![], vec![], vec![], vec![1, 2, 3], vec![], vec![4]]);
        assert_eq!(receiver.on_data(2, DuplicatePolicy::Deliver), [2]);
    }
}
