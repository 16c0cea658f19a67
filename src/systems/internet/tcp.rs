//! TCP's reliable stream over a network that loses, delays and duplicates packets: cumulative acknowledgments, slow
//! start, congestion avoidance, fast retransmit and fast recovery (Allman, Paxson and Blanton, RFC 5681; Jacobson
//! 1988), partial acknowledgments (NewReno, RFC 6582), the retransmission timeout (RFC 6298) and Karn's algorithm.
//!
//! The window counts thousandths of a segment rather than bytes, so it can grow by one segment per round trip in
//! integer arithmetic. Simplifications: the request opens the connection without a handshake, and there are no delayed
//! acknowledgments, selective acknowledgments or connection teardown.

use crate::model::{Family, Form, Wire};
use crate::sim::{Micros, NodeId, Port, Table, Time};

/// The maximum number of concurrent connections per sender. Further requests are ignored.
pub const MAX_CONNECTIONS: usize = 256;
/// The maximum number of out-of-order segments that a receiver buffers. Further ones are dropped.
pub const MAX_EARLY: usize = 1_024;
/// The number of duplicate acknowledgments that triggers fast retransmit.
pub const DUPLICATES: u32 = 3;
/// The retransmission timeout (RTO) before the first round-trip sample.
pub const FIRST_TIMEOUT: Micros = Micros::secs(1);
pub const LONGEST_TIMEOUT: Micros = Micros::secs(60);

crate::choice! {
    /// The congestion control algorithm of a sender.
    pub enum Congestion {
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

impl Wire for Segment {
    const FAMILY: Family = Family::Work;
    fn name(&self) -> &'static str {
        match self {
            Segment::Get { .. } => "Get",
            Segment::Data { .. } => "Data",
            Segment::Ack { .. } => "Ack",
        }
    }
    fn form(&self) -> Form {
        match self {
            Segment::Get { .. } => Form::Request,
            Segment::Data { .. } => Form::Reply,
            Segment::Ack { .. } => Form::Accept,
        }
    }
    fn bytes(&self) -> u32 {
        if let Segment::Data { .. } = self { 1_500 } else { 40 }
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        match self {
            Segment::Get { size, .. } => vec![("pieces", size.to_string())],
            Segment::Data { number, .. } => vec![("piece", number.to_string())],
            Segment::Ack { next, .. } => vec![("next", next.to_string())],
        }
    }
}

/// The configuration of a sender.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rules {
    /// The congestion control algorithm.
    pub congestion: Congestion,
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
    acknowledged: u32,
    /// The next segment to send (SND.NXT). A timeout moves it back.
    next: u32,
    /// The first segment that has never been sent.
    fresh: u32,
    /// The congestion window. It and `ssthresh` are in thousandths of a segment.
    window: u64,
    ssthresh: u64,
    /// The number of consecutive duplicate acknowledgments.
    again: u32,
    /// During fast recovery, the acknowledgment that ends it.
    recover: Option<u32>,
    /// Losses before this segment have already reduced the window.
    answered: u32,
    /// SRTT and RTTVAR in microseconds, after the first sample.
    round_trip: Option<(u64, u64)>,
    timeout: Micros,
    /// The segment whose round trip is being measured, and when it was sent.
    timed: Option<(u32, Time)>,
}

/// What a call to [`Sender`] did, for metrics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Outcome {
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
            acknowledged: 0,
            next: 0,
            fresh: 0,
            // RFC 5681 allows an initial window of 2 to 4 segments: 3 for 1,500-byte packets.
            window: 3 * SEGMENT,
            ssthresh: u64::MAX,
            again: 0,
            recover: None,
            answered: 0,
            round_trip: None,
            timeout: FIRST_TIMEOUT,
            timed: None,
        }
    }

    /// Returns the congestion window, in thousandths of a segment.
    pub fn window(&self) -> u64 {
        self.window
    }

    /// Returns the retransmission timeout.
    pub fn timeout(&self) -> Micros {
        self.timeout
    }

    /// Returns the first unacknowledged segment.
    pub fn acknowledged(&self) -> u32 {
        self.acknowledged
    }

    fn measured(&mut self, rtt: u64, rules: &Rules) {
        let (srtt, rttvar) = match self.round_trip {
            None => (rtt, rtt / 2),
            Some((srtt, rttvar)) => ((7 * srtt + rtt) / 8, (3 * rttvar + srtt.abs_diff(rtt)) / 4),
        };
        self.round_trip = Some((srtt, rttvar));
        // The clock granularity G is 1 ms.
        self.timeout = Micros((srtt + (4 * rttvar).max(1_000)).clamp(rules.least.0, LONGEST_TIMEOUT.0));
    }

    /// Returns ssthresh after a loss: half the flight size, but at least 2 segments.
    fn halved(&self) -> u64 {
        (u64::from(self.next - self.acknowledged) * SEGMENT / 2).max(2 * SEGMENT)
    }
}

/// The sending side of a server's connections.
#[derive(Clone, Debug, Default, Hash)]
pub struct Sender {
    flows: Table<(NodeId, u64), Flow>,
}

impl Sender {
    /// Returns the connections, keyed by receiver and connection ID.
    pub fn flows(&self) -> impl Iterator<Item = (&(NodeId, u64), &Flow)> {
        self.flows.iter()
    }

    /// Handles a segment from a receiver.
    pub fn on_segment<P>(&mut self, port: &mut P, rules: &Rules, from: NodeId, segment: Segment) -> Outcome
    where
        P: Port<Message = Segment, Timer = Timer>,
    {
        match segment {
            Segment::Get { connection, size } => {
                // A repeated request means that the first segments did not arrive, which the retransmission timeout
                // handles. A new connection replaces earlier ones from the same receiver.
                let known = self.flows.contains_key(&(from, connection));
                let newer = self.flows.keys().any(|(to, other)| *to == from && *other > connection);
                if known || newer {
                    return Outcome::default();
                }
                let old: Vec<(NodeId, u64)> = self.flows.keys().filter(|(to, _)| *to == from).copied().collect();
                for key in old {
                    self.end(port, key);
                }
                if self.flows.len() < MAX_CONNECTIONS {
                    self.flows.insert((from, connection), Flow::new(size));
                }
                self.send(port, rules, (from, connection))
            }
            Segment::Ack { connection, next } => self.on_ack(port, rules, (from, connection), next),
            Segment::Data { .. } => Outcome::default(),
        }
    }

    fn end<P: Port<Message = Segment, Timer = Timer>>(&mut self, port: &mut P, key: (NodeId, u64)) {
        self.flows.remove(&key);
        port.cancel(&Timer::Retransmit { to: key.0, connection: key.1 });
    }

    fn on_ack<P>(&mut self, port: &mut P, rules: &Rules, key: (NodeId, u64), next: u32) -> Outcome
    where
        P: Port<Message = Segment, Timer = Timer>,
    {
        let mut outcome = Outcome::default();
        let Some(flow) = self.flows.get_mut(&key) else { return outcome };
        // The receiver has everything or has closed the connection.
        if flow.size > 0 && next >= flow.size || next == u32::MAX {
            self.end(port, key);
            return outcome;
        }
        if next > flow.fresh {
            return outcome;
        }
        if next > flow.acknowledged {
            let newly = u64::from(next - flow.acknowledged);
            flow.acknowledged = next;
            flow.next = flow.next.max(next);
            flow.again = 0;
            if let Some((_, since)) = flow.timed.filter(|(number, _)| *number < next) {
                flow.timed = None;
                flow.measured(port.now().since(since).0, rules);
            }
            match flow.recover {
                Some(recover) if next >= recover => {
                    flow.window = flow.ssthresh;
                    flow.recover = None;
                }
                // A partial acknowledgment means that the next segment was also lost (RFC 6582, 3.2).
                Some(_) => {
                    flow.window = flow.window.saturating_sub(newly * SEGMENT).max(SEGMENT) + SEGMENT;
                    flow.timed = None;
                    outcome.again += 1;
                    port.send(key.0, Segment::Data { connection: key.1, number: next });
                }
                None if flow.window < flow.ssthresh => flow.window += SEGMENT,
                None => flow.window += SEGMENT * SEGMENT / flow.window,
            }
            port.set(Timer::Retransmit { to: key.0, connection: key.1 }, flow.timeout);
        } else if next == flow.acknowledged && flow.next > flow.acknowledged {
            flow.again += 1;
            match flow.recover {
                // Each duplicate acknowledgment means that a segment has left the network.
                Some(_) => flow.window += SEGMENT,
                None if flow.again == DUPLICATES && next >= flow.answered && rules.congestion == Congestion::Reno => {
                    flow.ssthresh = flow.halved();
                    flow.window = flow.ssthresh + u64::from(DUPLICATES) * SEGMENT;
                    flow.recover = Some(flow.fresh);
                    flow.answered = flow.fresh;
                    flow.timed = None;
                    outcome.again += 1;
                    port.send(key.0, Segment::Data { connection: key.1, number: next });
                    port.set(Timer::Retransmit { to: key.0, connection: key.1 }, flow.timeout);
                }
                None => {}
            }
        }
        let more = self.send(port, rules, key);
        Outcome { sent: more.sent, again: outcome.again + more.again, ..outcome }
    }

    /// Sends as many segments as the window allows.
    fn send<P>(&mut self, port: &mut P, rules: &Rules, key: (NodeId, u64)) -> Outcome
    where
        P: Port<Message = Segment, Timer = Timer>,
    {
        let mut outcome = Outcome::default();
        let Some(flow) = self.flows.get_mut(&key) else { return outcome };
        let window = match rules.congestion {
            Congestion::Reno => (flow.window / SEGMENT).min(u64::from(rules.window)) as u32,
            Congestion::None => rules.window,
        };
        let was_idle = flow.next == flow.acknowledged;
        while flow.next < flow.acknowledged.saturating_add(window) && (flow.size == 0 || flow.next < flow.size) {
            let number = flow.next;
            flow.next += 1;
            if number < flow.fresh {
                outcome.again += 1;
            } else {
                flow.fresh = flow.next;
                outcome.sent += 1;
                // Retransmitted segments give no round-trip samples (Karn and Partridge 1987).
                if flow.timed.is_none() {
                    flow.timed = Some((number, port.now()));
                }
            }
            port.send(key.0, Segment::Data { connection: key.1, number });
        }
        if was_idle && flow.next > flow.acknowledged {
            port.set(Timer::Retransmit { to: key.0, connection: key.1 }, flow.timeout);
        }
        outcome
    }

    /// Handles a retransmission timeout.
    pub fn on_timer<P>(&mut self, port: &mut P, rules: &Rules, timer: Timer) -> Outcome
    where
        P: Port<Message = Segment, Timer = Timer>,
    {
        let Timer::Retransmit { to, connection } = timer;
        let Some(flow) = self.flows.get_mut(&(to, connection)) else { return Outcome::default() };
        if flow.next == flow.acknowledged {
            return Outcome::default();
        }
        if rules.congestion == Congestion::Reno {
            // RFC 5681, 3.1: ssthresh is held constant when the same segment times out again. Only a timeout with no
            // new acknowledgment since leaves the window at one segment.
            if flow.window > SEGMENT {
                flow.ssthresh = flow.halved();
            }
            flow.window = SEGMENT;
            flow.timeout = Micros((2 * flow.timeout.0).min(LONGEST_TIMEOUT.0));
        }
        // Go back to the first unacknowledged segment and retransmit as the window opens.
        flow.next = flow.acknowledged;
        flow.answered = flow.fresh;
        (flow.recover, flow.again, flow.timed) = (None, 0, None);
        let outcome = self.send(port, rules, (to, connection));
        Outcome { timeouts: 1, ..outcome }
    }
}

crate::choice! {
    /// How a receiver handles a duplicate segment.
    pub enum Duplicates {
        /// The receiver acknowledges a duplicate segment and discards it.
        Drop = "drop",
        /// Injected bug: the receiver delivers a duplicate segment to the application again.
        Deliver = "deliver",
    }
}

/// The receiving end of a connection.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Receiver {
    next: u32,
    /// The buffered out-of-order segments, sorted.
    out_of_order: Vec<u32>,
}

impl Receiver {
    pub fn new() -> Receiver {
        Receiver { next: 0, out_of_order: Vec::new() }
    }

    /// Returns the first segment that has not been received.
    pub fn next(&self) -> u32 {
        self.next
    }

    /// Accepts a segment and returns the segments to deliver, in order. The caller then acknowledges
    /// [`Receiver::next`].
    pub fn on_piece(&mut self, number: u32, duplicates: Duplicates) -> Vec<u32> {
        if number < self.next || self.out_of_order.binary_search(&number).is_ok() {
            return if duplicates == Duplicates::Deliver { vec![number] } else { Vec::new() };
        }
        if number > self.next {
            if let (Err(index), true) = (self.out_of_order.binary_search(&number), self.out_of_order.len() < MAX_EARLY)
            {
                self.out_of_order.insert(index, number);
            }
            return Vec::new();
        }
        let mut delivered = vec![number];
        self.next += 1;
        let ready =
            self.out_of_order.iter().zip(self.next..).take_while(|(out_of_order, next)| *out_of_order == next).count();
        delivered.extend(self.out_of_order.drain(..ready));
        self.next += ready as u32;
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
    use crate::common::testing::Desk;

    const RULES: Rules = Rules { congestion: Congestion::Reno, window: 64, least: Micros::secs(1) };
    const TO: NodeId = NodeId(7);

    struct Line {
        port: Desk<Segment, Timer, ()>,
        sender: Sender,
    }

    impl Line {
        fn open(size: u32) -> (Line, Vec<u32>) {
            let mut line = Line { port: Desk::new(1), sender: Sender::default() };
            line.sender.on_segment(&mut line.port, &RULES, TO, Segment::Get { connection: 1, size });
            let sent = line.pieces();
            (line, sent)
        }
        fn pieces(&mut self) -> Vec<u32> {
            let number = |(_, segment): (NodeId, Segment)| match segment {
                Segment::Data { number, .. } => number,
                other => panic!("{other:?}"),
            };
            self.port.sent().into_iter().map(number).collect()
        }
        fn ack(&mut self, next: u32) -> Vec<u32> {
            self.port.now += Micros::ms(10);
            self.sender.on_segment(&mut self.port, &RULES, TO, Segment::Ack { connection: 1, next });
            self.pieces()
        }
        fn flow(&self) -> &Flow {
            self.sender.flows().next().expect("the connection is open").1
        }
    }

    #[test]
    fn slow_start_doubles_in_a_round_trip() {
        let (mut line, first) = Line::open(0);
        assert_eq!(first, [0, 1, 2]);
        assert_eq!((line.ack(1), line.ack(2), line.ack(3)), (vec![3, 4], vec![5, 6], vec![7, 8]));
    }

    #[test]
    fn three_duplicate_acks_trigger_fast_retransmit() {
        let (mut line, _) = Line::open(0);
        for next in 1..=9 {
            line.ack(next);
        }
        // Segments 9 to 20 are in flight, and 9 is lost.
        assert_eq!((line.flow().window(), line.flow().fresh), (12_000, 21));
        assert_eq!((line.ack(9), line.ack(9), line.ack(9)), (vec![], vec![], vec![9]));
        assert_eq!((line.flow().ssthresh, line.flow().window()), (6_000, 9_000));
        for _ in 0..3 {
            assert!(line.ack(9).is_empty());
        }
        // Each further duplicate inflates the window. It now allows 13 segments, and 12 are in flight.
        assert_eq!(line.ack(9), [21]);
        // The retransmission fills the gap, which ends recovery with the window halved.
        line.ack(21);
        assert_eq!((line.flow().window(), line.flow().recover), (6_000, None));
        // Congestion avoidance adds 1 segment per round trip, or 1/6 per acknowledgment.
        line.ack(22);
        assert_eq!(line.flow().window(), 6_166);
    }

    #[test]
    fn a_partial_acknowledgement_sends_the_next_gap_at_once() {
        let (mut line, _) = Line::open(0);
        for next in 1..=9 {
            line.ack(next);
        }
        for _ in 0..3 {
            line.ack(9);
        }
        assert_eq!(line.ack(12)[0], 12);
        assert!(line.flow().recover.is_some());
    }

    #[test]
    fn the_time_out_follows_rfc_6298_and_doubles() {
        let (mut line, _) = Line::open(0);
        let least = Rules { least: Micros(1), ..RULES };
        line.port.now = Time(100_000);
        line.sender.on_segment(&mut line.port, &least, TO, Segment::Ack { connection: 1, next: 1 });
        // SRTT = R, RTTVAR = R ÷ 2, RTO = SRTT + 4 · RTTVAR.
        assert_eq!(line.flow().timeout(), Micros::ms(300));
        line.pieces();
        let timer = Timer::Retransmit { to: TO, connection: 1 };
        line.sender.on_timer(&mut line.port, &least, timer);
        assert_eq!((line.pieces(), line.flow().window(), line.flow().timeout()), (vec![1], 1_000, Micros::ms(600)));
        // A retransmitted segment gives no round-trip sample.
        line.port.now = Time(900_000);
        line.sender.on_segment(&mut line.port, &least, TO, Segment::Ack { connection: 1, next: 2 });
        assert_eq!(line.flow().round_trip, Some((100_000, 50_000)));
    }

    #[test]
    fn repeated_timeouts_of_one_segment_keep_ssthresh() {
        let (mut line, _) = Line::open(0);
        for next in 1..=9 {
            line.ack(next);
        }
        for _ in 0..3 {
            line.sender.on_timer(&mut line.port, &RULES, Timer::Retransmit { to: TO, connection: 1 });
            assert_eq!((line.flow().ssthresh, line.flow().window()), (6_000, 1_000));
        }
        for next in 10..=14 {
            line.ack(next);
        }
        assert_eq!(line.flow().window(), 6_000, "slow start runs up to ssthresh");
    }

    #[test]
    fn segments_are_delivered_once_and_in_order() {
        let mut receiver = Receiver::new();
        let delivered: Vec<Vec<u32>> =
            [0, 2, 3, 2, 0, 1, 1, 4].map(|number| receiver.on_piece(number, Duplicates::Drop)).into();
        assert_eq!(delivered, [vec![0], vec![], vec![], vec![], vec![], vec![1, 2, 3], vec![], vec![4]]);
        assert_eq!(receiver.on_piece(2, Duplicates::Deliver), [2]);
    }
}
