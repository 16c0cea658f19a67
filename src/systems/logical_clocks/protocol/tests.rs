//! Step-by-step tests of branches and the auditor.

use crate::common::testing::Desk;
use crate::sim::Time;

use super::*;

const P: NodeId = NodeId(1);
const Q: NodeId = NodeId(2);
const AUDITOR: NodeId = NodeId(9);

/// A branch with a mock port and a disk.
struct Placed {
    branch: Branch,
    port: Desk<Message, Timer, Rc<Book>>,
    disk: Book,
    others: [NodeId; 1],
    channels: Channels,
}

impl Placed {
    fn new(me: NodeId, other: NodeId, channels: Channels) -> Placed {
        let (mut port, disk, others) = (Desk::new(me.0), Book::default(), [other]);
        let branch = Branch::boot(&mut port, &disk, &rules(&others, channels));
        let mut placed = Placed { branch, port, disk, others, channels };
        placed.sync();
        placed
    }
    /// Completes all disk writes.
    fn sync(&mut self) {
        while !self.port.writes.is_empty() {
            let (write, done) = self.port.writes.remove(0);
            self.disk.apply(write);
            if let Some(timer) = done {
                self.branch.on_timer(&mut self.port, timer, &rules(&self.others, self.channels));
            }
        }
    }
    fn pay(&mut self, amount: u64) {
        self.branch.pay(&mut self.port, 0, amount, &rules(&self.others, self.channels));
        self.sync();
    }
    fn hear(&mut self, from: NodeId, message: Message) {
        self.branch.on_message(&mut self.port, from, message, &rules(&self.others, self.channels));
        self.sync();
    }
    /// Drains the sent messages, with their recipients.
    fn said(&mut self) -> Vec<(NodeId, Message)> {
        self.port.sent()
    }
    fn crash(&mut self) {
        self.port.writes.clear();
        self.branch = Branch::boot(&mut self.port, &self.disk, &rules(&self.others, self.channels));
        self.sync();
    }
}

fn rules(others: &[NodeId; 1], channels: Channels) -> Rules<'_> {
    Rules {
        branches: others,
        auditors: &[AUDITOR],
        opens: 100,
        receipt: Receipt::Maximum,
        channels,
        again: Micros::secs(1),
        page: Micros::secs(1),
    }
}

fn pair(channels: Channels) -> (Placed, Placed) {
    (Placed::new(P, Q, channels), Placed::new(Q, P, channels))
}

fn words(said: &[(NodeId, Message)]) -> Vec<String> {
    use crate::model::Wire;
    said.iter().map(|(to, message)| format!("{to} {}: {}", message.name(), message.summary())).collect()
}

fn parcels(said: Vec<(NodeId, Message)>) -> Vec<Message> {
    said.into_iter().map(|(_, message)| message).filter(|message| matches!(message, Message::Parcel { .. })).collect()
}

const BEGIN: Message = Message::Snapshot { snapshot: 1, how: How::Begin };

#[test]
fn in_flight_transfers_are_recorded_as_channel_state() {
    let (mut p, mut q) = pair(Channels::InOrder);
    // When P records, 30 coins are in flight from Q to P. P sends 5 to Q before recording and 7 after.
    q.pay(30);
    p.pay(5);
    p.hear(AUDITOR, BEGIN);
    p.pay(7);
    let from_p = parcels(p.said());
    let words_of_p = words(&from_p.iter().map(|message| (Q, message.clone())).collect::<Vec<_>>());
    assert_eq!(
        words_of_p,
        [
            "@2 Transfer: number 1, amount 5, Lamport 1, vector [1 0]",
            "@2 Marker: number 2, snapshot 1",
            "@2 Transfer: number 3, amount 7, Lamport 2, vector [2 0]",
        ]
    );
    for message in from_p {
        q.hear(P, message);
    }
    let said = q.said();
    assert_eq!(
        words(&said),
        [
            "@1 Transfer: number 1, amount 30, Lamport 1, vector [0 1]",
            "@1 Ack: up to 1",
            "@1 Marker: number 2, snapshot 1",
            "@9 Report: snapshot 1, balance 75, in channels 0, vector [1 2]",
            "@1 Ack: up to 2",
            "@1 Ack: up to 3",
        ]
    );
    for message in parcels(said) {
        p.hear(Q, message);
    }
    let report = "@9 Report: snapshot 1, balance 95, in channels 30, vector [1 0]";
    assert!(words(&p.said()).contains(&report.to_owned()), "95 + 30 + 75 = 200");
}

#[test]
fn a_marker_that_overtakes_money_waits_unless_channels_have_no_order() {
    for (channels, in_channel) in [(Channels::InOrder, 5), (Channels::AsTheyCome, 0)] {
        let (mut p, mut q) = pair(channels);
        q.hear(AUDITOR, BEGIN);
        q.said();
        p.pay(5);
        // Q's marker reaches P, which records its state after the transfer.
        p.hear(Q, Message::Parcel { number: 1, what: Parcel::Marker { snapshot: 1 } });
        let mut sent = parcels(p.said());
        sent.reverse();
        for message in sent {
            q.hear(P, message);
        }
        let report = format!("@9 Report: snapshot 1, balance 100, in channels {in_channel}, vector [0 0]");
        assert!(words(&q.said()).contains(&report), "{channels:?}");
        assert_eq!(q.branch.book().balance, 105, "the transfer is still delivered");
    }
}

#[test]
fn a_snapshot_without_markers_misses_in_flight_transfers() {
    let (mut p, _) = pair(Channels::InOrder);
    p.pay(30);
    p.said();
    p.hear(AUDITOR, Message::Snapshot { snapshot: 1, how: How::Ask });
    assert_eq!(words(&p.said()), ["@9 Report: snapshot 1, balance 70, in channels 0, vector [1 0]"]);
}

#[test]
fn a_lost_parcel_is_sent_again_and_one_that_comes_twice_is_taken_once() {
    let (mut p, mut q) = pair(Channels::InOrder);
    p.pay(5);
    let lost = parcels(p.said());
    p.branch.on_timer(&mut p.port, Timer::Again(Q), &rules(&[Q], Channels::InOrder));
    let again = parcels(p.said());
    assert_eq!(lost, again);
    for message in [again, lost].concat() {
        q.hear(P, message);
    }
    assert_eq!(q.branch.book().balance, 105);
    let acks = words(&q.said());
    assert_eq!(acks, ["@1 Ack: up to 1", "@1 Ack: up to 1"]);
    p.hear(Q, Message::Ack { upto: 1 });
    assert_eq!(p.branch.waiting(), (0, 0));
}

#[test]
fn transfers_are_persisted_before_sending_and_survive_crashes() {
    let (mut p, mut q) = pair(Channels::InOrder);
    p.branch.pay(&mut p.port, 0, 5, &rules(&[Q], Channels::InOrder));
    assert!(p.said().is_empty());
    p.crash();
    assert_eq!((p.branch.book().balance, p.said().len()), (100, 0), "an unpersisted transfer is rolled back");
    p.pay(6);
    p.said();
    p.crash();
    let again = parcels(p.said());
    assert_eq!((p.branch.book().balance, again.len()), (94, 1), "a persisted transfer is retransmitted");
    q.hear(P, again[0].clone());
    q.crash();
    assert_eq!(q.branch.book().balance, 106);
    assert_eq!(q.branch.book().clock.to_string(), "2 [1 1]");
}

#[test]
fn a_recording_that_a_crash_interrupts_is_never_reported() {
    let (mut p, _) = pair(Channels::InOrder);
    p.hear(AUDITOR, BEGIN);
    assert!(p.branch.recording().is_some());
    p.crash();
    p.hear(Q, Message::Parcel { number: 1, what: Parcel::Marker { snapshot: 1 } });
    assert!(p.branch.recording().is_none());
    assert!(!words(&p.said()).iter().any(|line| line.contains("Report")));
}

#[test]
fn an_auditor_adds_up_and_tells_by_vectors_whether_a_cut_is_consistent() {
    let vector = |counts: &[(NodeId, u64)]| {
        let mut vector = Vector::default();
        for (node, count) in counts {
            (0..*count).for_each(|_| vector.tick(*node));
        }
        vector
    };
    let report =
        |balance, under_way, known| Report { snapshot: 1, opened: 100, balance, channels: vec![(P, under_way)], known };
    for (known_of_p, total, consistent) in [(2, 200, true), (3, 210, false)] {
        let mut port: Desk<Message, AuditorTimer, u64> = Desk::new(9);
        let mut auditor = Auditor::boot(Numbers(0));
        assert!(!auditor.next(&mut port));
        auditor.begin(&mut port, 1, &[P, Q], Method::Markers, Micros::ZERO);
        assert_eq!(port.sent().len(), 1, "one branch initiates the snapshot");
        assert_eq!(auditor.on_report(Time::ZERO, P, report(90, 0, vector(&[(P, 2)]))), None);
        let theirs = report(total - 95, 5, vector(&[(P, known_of_p), (Q, 1)]));
        let told = auditor.on_report(Time::ZERO, Q, theirs).expect("both branches have reported");
        let word = if consistent { "consistent" } else { "inconsistent" };
        assert_eq!(told.sentence(), format!("totals snapshot 1: {total} of 200 coins, {word} cut"));
    }
}

#[test]
fn unpersisted_transfers_are_not_retransmitted() {
    let (mut p, _) = pair(Channels::InOrder);
    p.pay(5);
    assert_eq!(parcels(p.said()).len(), 1);
    // The disk is full, or slow.
    assert!(p.branch.pay(&mut p.port, 0, 7, &rules(&p.others, p.channels)));
    p.branch.on_timer(&mut p.port, Timer::Again(Q), &rules(&p.others, p.channels));
    let sent = words(&p.said());
    assert!(sent.len() == 1 && sent[0].contains("amount 5"), "{sent:?}");
    p.crash();
    assert_eq!(p.branch.book().balance, 95);
    assert_eq!(parcels(p.said()).len(), 1);
}

#[test]
fn wall_clocks_can_violate_causality_but_lamport_clocks_cannot() {
    let mut paid = Stamp::default();
    paid.tick(P);
    let mut got = Stamp::default();
    got.receive(Q, &paid, Receipt::Maximum);
    let line = |paid_here, wall, stamp: &Stamp| {
        let stamp = stamp.clone();
        Line { from: P, to: Q, number: 1, paid: paid_here, wall: Time(wall), stamp }
    };
    for (compares, compared) in [(Compares::Wall, Compared::Effect), (Compares::Lamport, Compared::Cause)] {
        let mut auditor = Auditor::boot(Numbers(0));
        assert_eq!(auditor.on_line(&line(true, 500, &paid), compares, 7), []);
        // Q's wall clock is behind. The vector clocks still show that the events are causally ordered.
        assert_eq!(auditor.on_line(&line(false, 400, &got), compares, 7), [compared, Compared::Ordered]);
    }
}
