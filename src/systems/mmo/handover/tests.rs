//! Handovers between two zones, with a crash at each step.

use crate::common::testing::MockPort;

use super::*;

const A: NodeId = NodeId(1);
const B: NodeId = NodeId(2);
const P: NodeId = NodeId(7);
const Q: NodeId = NodeId(8);

type ZonePort = MockPort<Message, Timer, Write>;

fn config() -> HandoverConfig {
    HandoverConfig { confirm: true, fencing: true, gifts: TradePersistence::AtOnce, again: Micros::secs(1) }
}

fn avatar(player: NodeId) -> Avatar {
    Avatar { at: (0, 0), to: (9, 9), items: [item(player, 0), item(player, 1)].into() }
}

/// A zone with its disk.
struct Zone(ZonePort, Handover, ZoneState);

impl Zone {
    fn new(id: NodeId) -> Zone {
        Zone(ZonePort::new(id.0), Handover::boot(&ZoneState::default()), ZoneState::default())
    }
    /// Completes all pending writes.
    fn sync(&mut self, options: &HandoverConfig) {
        while !self.0.writes.is_empty() {
            for (write, completion) in std::mem::take(&mut self.0.writes) {
                self.2.apply(write);
                if let Some(completion) = completion {
                    self.1.on_timer(&mut self.0, options, completion);
                }
            }
        }
    }
    /// Crashes the zone, losing pending writes, and restarts it.
    fn crash(&mut self) {
        self.0.writes.clear();
        self.1 = Handover::boot(&self.2);
        self.1.start(&mut self.0, &config());
    }
    fn take_sent(&mut self) -> Vec<(NodeId, Message)> {
        self.0.take_sent()
    }
    fn receive(&mut self, from: NodeId, messages: &[(NodeId, Message)], options: &HandoverConfig) {
        for (_, message) in messages {
            self.1.on_message(&mut self.0, options, from, message.clone());
        }
        self.sync(options);
    }
    fn has(&self, player: NodeId) -> bool {
        self.1.players().contains_key(&player)
    }
}

fn two_zones() -> (Zone, Zone) {
    let (mut a, b) = (Zone::new(A), Zone::new(B));
    a.1.create(&mut a.0, P, avatar(P));
    a.sync(&config());
    (a, b)
}

#[test]
fn handover_takes_two_messages_and_three_writes() {
    let (mut a, mut b) = two_zones();
    a.1.leave(&mut a.0, &config(), P, B);
    assert!(!a.has(P) && a.take_sent().is_empty(), "no Offer before the intent is durable");
    a.sync(&config());
    let offer = a.take_sent();
    assert_eq!(offer, [(B, Message::Offer { player: P, number: 2, body: avatar(P) })]);
    b.1.on_message(&mut b.0, &config(), A, offer[0].1.clone());
    assert!(!b.has(P) && b.take_sent().is_empty(), "no Accept before the player is durable");
    b.sync(&config());
    assert!(b.has(P));
    let accept = b.take_sent();
    assert_eq!(accept, [(A, Message::Accept { player: P, number: 2 })]);
    a.receive(B, &accept, &config());
    assert_eq!((a.1.in_progress(), a.2.carries(player_item(P)), b.2.carries(item(P, 1))), ((0, 0), false, true));
}

#[test]
fn player_ends_in_one_zone_after_a_crash_at_any_step() {
    for crash_step in 0..6 {
        let (mut a, mut b) = two_zones();
        a.1.leave(&mut a.0, &config(), P, B);
        let maybe_crash = |step: u32, zone: &mut Zone| {
            if crash_step == step {
                zone.crash();
            }
        };
        maybe_crash(0, &mut a);
        a.sync(&config());
        maybe_crash(1, &mut a);
        let offers = a.take_sent();
        for (_, offer) in &offers {
            b.1.on_message(&mut b.0, &config(), A, offer.clone());
        }
        maybe_crash(2, &mut b);
        b.sync(&config());
        maybe_crash(3, &mut b);
        let accepts = b.take_sent();
        a.receive(B, if crash_step == 4 { &[] } else { &accepts }, &config());
        maybe_crash(5, &mut a);
        // Any pending offer is retried.
        a.1.on_timer(&mut a.0, &config(), Timer::Again(P, 2));
        let retries = a.take_sent();
        b.receive(A, &retries, &config());
        let accepts = b.take_sent();
        a.receive(B, &accepts, &config());
        assert_eq!((a.has(P), b.has(P)), (crash_step == 0, crash_step != 0), "crash {crash_step}");
        assert_eq!(a.1.in_progress(), (0, 0), "crash {crash_step}");
    }
}

#[test]
fn fencing_ignores_a_late_duplicate_offer() {
    for fencing in [true, false] {
        let options = HandoverConfig { fencing, ..config() };
        let (mut a, mut b) = two_zones();
        a.1.leave(&mut a.0, &options, P, B);
        a.sync(&options);
        let offer = a.take_sent();
        b.receive(A, &offer, &options);
        let accept = b.take_sent();
        a.receive(B, &accept, &options);
        b.1.leave(&mut b.0, &options, P, A);
        b.sync(&options);
        let return_offer = b.take_sent();
        a.receive(B, &return_offer, &options);
        assert!(a.has(P));
        b.receive(A, &offer, &options);
        assert_eq!(b.has(P), !fencing, "duplicate of the first offer");
    }
}

#[test]
fn unconfirmed_handover_loses_the_player_with_the_offer() {
    let options = HandoverConfig { confirm: false, ..config() };
    let (mut a, _) = two_zones();
    a.1.leave(&mut a.0, &options, P, B);
    a.sync(&options);
    assert_eq!(a.take_sent().len(), 1);
    a.1.on_timer(&mut a.0, &options, Timer::Again(P, 2));
    assert!(a.take_sent().is_empty() && !a.1.carries(player_item(P)) && !a.2.carries(player_item(P)));
}

#[test]
fn unlogged_item_transfer_is_duplicated_by_a_crash() {
    for gifts in [TradePersistence::AtOnce, TradePersistence::WithSnapshot] {
        let options = HandoverConfig { gifts, ..config() };
        let (mut a, mut b) = two_zones();
        a.1.create(&mut a.0, Q, avatar(Q));
        a.sync(&options);
        let sword = item(P, 0);
        a.1.give(&mut a.0, &options, sword, P, Q);
        a.1.leave(&mut a.0, &options, Q, B);
        a.sync(&options);
        let offer = a.take_sent();
        b.receive(A, &offer, &options);
        a.crash();
        let duplicated = a.1.carries(sword)
            && a.1.players().get(&P).is_some_and(|avatar| avatar.items.contains(&sword))
            && b.1.carries(sword);
        assert_eq!(duplicated, gifts == TradePersistence::WithSnapshot);
    }
}
