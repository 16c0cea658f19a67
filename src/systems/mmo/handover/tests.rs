//! Handovers between two zones, with a crash at each step.

use crate::common::testing::Desk;

use super::*;

const A: NodeId = NodeId(1);
const B: NodeId = NodeId(2);
const P: NodeId = NodeId(7);
const Q: NodeId = NodeId(8);

type Table = Desk<Message, Timer, Write>;

fn rules() -> Rules {
    Rules { confirm: true, fencing: true, gifts: Gifts::AtOnce, again: Micros::secs(1) }
}

fn body(player: NodeId) -> Body {
    Body { at: (0, 0), to: (9, 9), items: [item(player, 0), item(player, 1)].into() }
}

/// A zone with its disk.
struct Zone(Table, Handover, Book);

impl Zone {
    fn new(id: NodeId) -> Zone {
        Zone(Table::new(id.0), Handover::boot(&Book::default()), Book::default())
    }
    /// Completes all pending writes.
    fn sync(&mut self, rules: &Rules) {
        while !self.0.writes.is_empty() {
            for (write, done) in std::mem::take(&mut self.0.writes) {
                self.2.apply(write);
                if let Some(done) = done {
                    self.1.on_timer(&mut self.0, rules, done);
                }
            }
        }
    }
    /// Crashes the zone, losing pending writes, and restarts it.
    fn crash(&mut self) {
        self.0.writes.clear();
        self.1 = Handover::boot(&self.2);
        self.1.start(&mut self.0, &rules());
    }
    fn said(&mut self) -> Vec<(NodeId, Message)> {
        self.0.sent()
    }
    fn receive(&mut self, from: NodeId, said: &[(NodeId, Message)], rules: &Rules) {
        for (_, message) in said {
            self.1.on_message(&mut self.0, rules, from, message.clone());
        }
        self.sync(rules);
    }
    fn has(&self, player: NodeId) -> bool {
        self.1.here().contains_key(&player)
    }
}

fn two() -> (Zone, Zone) {
    let (mut a, b) = (Zone::new(A), Zone::new(B));
    a.1.create(&mut a.0, P, body(P));
    a.sync(&rules());
    (a, b)
}

#[test]
fn a_player_goes_over_with_two_messages_and_three_writes() {
    let (mut a, mut b) = two();
    a.1.leave(&mut a.0, &rules(), P, B);
    assert!(!a.has(P) && a.said().is_empty(), "no Offer before the intent is durable");
    a.sync(&rules());
    let offer = a.said();
    assert_eq!(offer, [(B, Message::Offer { player: P, number: 2, body: body(P) })]);
    b.1.on_message(&mut b.0, &rules(), A, offer[0].1.clone());
    assert!(!b.has(P) && b.said().is_empty(), "no Accept before the player is durable");
    b.sync(&rules());
    assert!(b.has(P));
    let accept = b.said();
    assert_eq!(accept, [(A, Message::Accept { player: P, number: 2 })]);
    a.receive(B, &accept, &rules());
    assert_eq!((a.1.between(), a.2.carries(token(P)), b.2.carries(item(P, 1))), ((0, 0), false, true));
}

#[test]
fn player_ends_in_one_zone_after_a_crash_at_any_step() {
    for crash in 0..6 {
        let (mut a, mut b) = two();
        a.1.leave(&mut a.0, &rules(), P, B);
        let stage = |step: u32, zone: &mut Zone| {
            if crash == step {
                zone.crash();
            }
        };
        stage(0, &mut a);
        a.sync(&rules());
        stage(1, &mut a);
        let offers = a.said();
        for (_, offer) in &offers {
            b.1.on_message(&mut b.0, &rules(), A, offer.clone());
        }
        stage(2, &mut b);
        b.sync(&rules());
        stage(3, &mut b);
        let accepts = b.said();
        a.receive(B, if crash == 4 { &[] } else { &accepts }, &rules());
        stage(5, &mut a);
        // Any pending offer is retried.
        a.1.on_timer(&mut a.0, &rules(), Timer::Again(P, 2));
        let again = a.said();
        b.receive(A, &again, &rules());
        let accepts = b.said();
        a.receive(B, &accepts, &rules());
        assert_eq!((a.has(P), b.has(P)), (crash == 0, crash != 0), "crash {crash}");
        assert_eq!(a.1.between(), (0, 0), "crash {crash}");
    }
}

#[test]
fn fencing_ignores_a_late_duplicate_offer() {
    for fencing in [true, false] {
        let rules = Rules { fencing, ..rules() };
        let (mut a, mut b) = two();
        a.1.leave(&mut a.0, &rules, P, B);
        a.sync(&rules);
        let offer = a.said();
        b.receive(A, &offer, &rules);
        let accept = b.said();
        a.receive(B, &accept, &rules);
        b.1.leave(&mut b.0, &rules, P, A);
        b.sync(&rules);
        let back = b.said();
        a.receive(B, &back, &rules);
        assert!(a.has(P));
        b.receive(A, &offer, &rules);
        assert_eq!(b.has(P), !fencing, "duplicate of the first offer");
    }
}

#[test]
fn unconfirmed_handover_loses_the_player_with_the_offer() {
    let rules = Rules { confirm: false, ..rules() };
    let (mut a, _) = two();
    a.1.leave(&mut a.0, &rules, P, B);
    a.sync(&rules);
    assert_eq!(a.said().len(), 1);
    a.1.on_timer(&mut a.0, &rules, Timer::Again(P, 2));
    assert!(a.said().is_empty() && !a.1.carries(token(P)) && !a.2.carries(token(P)));
}

#[test]
fn unlogged_item_transfer_is_duplicated_by_a_crash() {
    for gifts in [Gifts::AtOnce, Gifts::WithSnapshot] {
        let rules = Rules { gifts, ..rules() };
        let (mut a, mut b) = two();
        a.1.create(&mut a.0, Q, body(Q));
        a.sync(&rules);
        let sword = item(P, 0);
        a.1.give(&mut a.0, &rules, sword, P, Q);
        a.1.leave(&mut a.0, &rules, Q, B);
        a.sync(&rules);
        let offer = a.said();
        b.receive(A, &offer, &rules);
        a.crash();
        let twice = a.1.carries(sword)
            && a.1.here().get(&P).is_some_and(|body| body.items.contains(&sword))
            && b.1.carries(sword);
        assert_eq!(twice, gifts == Gifts::WithSnapshot);
    }
}
