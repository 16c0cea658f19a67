//! Tests of a single member's messages and events, using a mock port.

use crate::common::testing::MockPort;
use crate::model::WireMessage;

use super::*;

const A: NodeId = NodeId(1);
const B: NodeId = NodeId(2);
const C: NodeId = NodeId(3);

fn config() -> SwimConfig {
    SwimConfig {
        period: Micros::ms(500),
        timeout: Micros::ms(150),
        indirect: 2,
        order: ProbeOrder::RoundRobin,
        suspicion: SuspicionPolicy::Suspect,
        patience: 3,
        lambda: 3,
        piggyback: 6,
        raising: RefutationRule::Owner,
        reconnect: Micros::ZERO,
    }
}

/// Member 0, which knows A, B and C.
struct Fixture {
    swim: Swim,
    port: MockPort<Message, Timer, ()>,
    config: SwimConfig,
}

impl Fixture {
    fn new(config: SwimConfig) -> Fixture {
        let mut fixture = Fixture { swim: Swim::new(1, &[A, B, C]), port: MockPort::new(0), config };
        fixture.swim.start(&mut fixture.port, &fixture.config, &[A], Micros::ZERO);
        for from in [A, B, C] {
            fixture.receive(from, Message::Welcome { rider: piggyback(1, 0, &[]) });
        }
        fixture.swim.events();
        fixture.port.take_sent();
        fixture
    }
    fn receive(&mut self, from: NodeId, message: Message) -> String {
        self.swim.on_message(&mut self.port, &self.config, from, message);
        self.take_transcript()
    }
    fn fire(&mut self, timer: Timer) -> String {
        self.port.cancel(&timer);
        self.swim.on_timer(&mut self.port, &self.config, timer, &[A, B, C]);
        self.take_transcript()
    }
    /// Drains the sent messages and the events, one per line.
    fn take_transcript(&mut self) -> String {
        let mut lines: Vec<String> = Vec::new();
        for (to, message) in self.port.take_sent() {
            lines.push(format!("→ {to} {} {}", message.name(), message.summary()));
        }
        for output in self.swim.events() {
            lines.push(match output {
                Output::Believes(update, None) => format!("{update}"),
                Output::Believes(update, Some(from)) => format!("{update} from {from}"),
                Output::Incarnated(incarnation) => format!("is {incarnation}"),
                Output::Mistaken(node) => format!("was mistaken about {node}"),
            });
        }
        lines.join("\n")
    }
    /// Returns the target and sequence number of the current probe.
    fn current_probe(&self) -> (NodeId, u32) {
        let probe = self.swim.probe.as_ref().expect("a probe is in progress");
        (probe.target, probe.seq)
    }
    fn is_set(&self, timer: Timer) -> bool {
        self.port.timers.iter().any(|(set, _)| *set == timer)
    }
}

fn incarnation(generation: u32, number: u32) -> Incarnation {
    Incarnation { life: generation, number }
}

fn piggyback(generation: u32, number: u32, updates: &[MemberUpdate]) -> Piggyback {
    Piggyback { me: incarnation(generation, number), news: Rc::from(updates) }
}

fn suspect(node: NodeId, number: u32) -> MemberUpdate {
    MemberUpdate { node, standing: MemberStatus::Suspect, incarnation: incarnation(1, number) }
}

#[test]
fn override_rules_match_the_paper() {
    let update = |status, number| MemberUpdate { node: A, standing: status, incarnation: incarnation(1, number) };
    use MemberStatus::{Alive, Faulty, Suspect};
    // The rules of section 4.2, as (update, its number, current entry, its number, whether it overrides).
    for (status, number, current_status, current_number, overrides) in [
        (Alive, 2, Suspect, 1, true),
        (Alive, 1, Suspect, 1, false),
        (Alive, 2, Alive, 1, true),
        (Alive, 1, Alive, 1, false),
        (Suspect, 2, Suspect, 1, true),
        (Suspect, 1, Suspect, 1, false),
        (Suspect, 1, Alive, 1, true),
        (Suspect, 1, Alive, 2, false),
        (Faulty, 1, Alive, 9, true),
        (Faulty, 1, Suspect, 9, true),
        (Alive, 9, Faulty, 1, false),
        (Suspect, 9, Faulty, 1, false),
    ] {
        let case = format!("{status:?} {number} over {current_status:?} {current_number}");
        assert_eq!(update(status, number).overrides(update(current_status, current_number)), overrides, "{case}");
    }
    // A later generation overrides everything in an earlier one.
    assert!(MemberUpdate::alive(A, incarnation(2, 0)).overrides(update(Faulty, 9)));
    assert!(!update(Faulty, 9).overrides(MemberUpdate::alive(A, incarnation(2, 0))));
}

#[test]
fn failed_probe_leads_to_suspicion_and_confirmation() {
    let mut fixture = Fixture::new(config());
    fixture.fire(Timer::Period);
    let (node, number) = fixture.current_probe();
    let transcript = fixture.fire(Timer::Timeout);
    // Ping-reqs go to the two other members, never to the target.
    assert_eq!(transcript.matches(&format!("Ping-req number {number}, target {node}")).count(), 2, "{transcript}");
    assert!(!transcript.contains(&format!("→ {node}")), "{transcript}");
    let next = fixture.fire(Timer::Period);
    assert!(next.contains(&format!("{{Suspect {node} 1.0}}")), "{next}");
    assert!(fixture.is_set(Timer::Half(node, incarnation(1, 0))));
    // Halfway through the timeout, the suspect is notified directly. At the end, it is confirmed faulty.
    let transcript = fixture.fire(Timer::Half(node, incarnation(1, 0)));
    assert!(transcript.starts_with(&format!("→ {node} Ping")) && transcript.contains("{Suspect"), "{transcript}");
    assert_eq!(fixture.fire(Timer::Suspect(node, incarnation(1, 0))), format!("{{Confirm {node} 1.0}}"));
}

#[test]
fn indirect_ack_prevents_suspicion() {
    let mut fixture = Fixture::new(config());
    fixture.fire(Timer::Period);
    let (node, number) = fixture.current_probe();
    fixture.fire(Timer::Timeout);
    let relay = if node == A { B } else { A };
    fixture.receive(relay, Message::Ack { of: node, number, rider: piggyback(1, 0, &[]) });
    let next = fixture.fire(Timer::Period);
    assert!(!next.contains("Suspect"), "{next}");
    // An ack for an earlier ping does not count.
    let (node, number) = fixture.current_probe();
    fixture.receive(node, Message::Ack { of: node, number: number - 1, rider: piggyback(1, 0, &[]) });
    assert!(fixture.fire(Timer::Period).contains(&format!("{{Suspect {node} 1.0}}")));
}

#[test]
fn ping_req_is_relayed_once() {
    let mut fixture = Fixture::new(config());
    let transcript = fixture.receive(A, Message::PingReq { target: B, number: 77, rider: piggyback(1, 0, &[]) });
    let number = fixture.swim.seq;
    assert_eq!(transcript, format!("→ @2 Ping number {number}, incarnation 1.0"));
    let transcript = fixture.receive(B, Message::Ack { of: B, number, rider: piggyback(1, 0, &[]) });
    assert_eq!(transcript, "→ @1 Ack number 77, of @2, incarnation 1.0");
    // The ack is relayed only once.
    assert_eq!(fixture.receive(B, Message::Ack { of: B, number, rider: piggyback(1, 0, &[]) }), "");
}

#[test]
fn suspect_refutes_with_next_incarnation() {
    let own_suspicion = suspect(NodeId(0), 0);
    let mut fixture = Fixture::new(config());
    let transcript = fixture.receive(A, Message::Ping { number: 5, rider: piggyback(1, 0, &[own_suspicion]) });
    assert_eq!(transcript, "→ @1 Ack number 5, of @0, incarnation 1.1, updates {Alive @0 1.1}\nis 1.1");
    // The number increases only once. A stale suspicion gets just the current one in response.
    let transcript = fixture.receive(B, Message::Ping { number: 6, rider: piggyback(1, 0, &[own_suspicion]) });
    assert_eq!(transcript, "→ @2 Ack number 6, of @0, incarnation 1.1, updates {Alive @0 1.1}");
    // When confirmed faulty, the member starts a new generation.
    let update = MemberUpdate { standing: MemberStatus::Faulty, ..own_suspicion };
    let transcript = fixture.receive(C, Message::Ping { number: 7, rider: piggyback(1, 0, &[update]) });
    let join = "→ @3 Join incarnation 2.0";
    assert_eq!(
        transcript,
        format!("{join}\n→ @3 Ack number 7, of @0, incarnation 2.0, updates {{Alive @0 2.0}}\nis 2.0")
    );
    // The injected bug: a refutation with the same number overrides nothing.
    let mut fixture = Fixture::new(SwimConfig { raising: RefutationRule::Kept, ..config() });
    let transcript = fixture.receive(A, Message::Ping { number: 5, rider: piggyback(1, 0, &[own_suspicion]) });
    assert_eq!(transcript, "→ @1 Ack number 5, of @0, incarnation 1.0, updates {Alive @0 1.0}");
}

#[test]
fn being_declared_faulty_makes_faulty_entries_unconfirmed() {
    let confirm = |node| MemberUpdate { node, standing: MemberStatus::Faulty, incarnation: incarnation(1, 0) };
    let mut fixture = Fixture::new(config());
    fixture.receive(A, Message::Ping { number: 1, rider: piggyback(1, 0, &[confirm(B), suspect(C, 0)]) });
    let transcript = fixture.receive(A, Message::Ping { number: 2, rider: piggyback(1, 0, &[confirm(NodeId(0))]) });
    assert!(transcript.starts_with("→ @1 Join incarnation 2.0\n") && !transcript.contains("@2"), "{transcript}");
    // The list sent to a joining member omits B. It includes the suspect C, whose timeout has restarted.
    let transcript = fixture.receive(NodeId(9), Message::Join { rider: piggyback(1, 0, &[]) });
    let list = "{Alive @1 1.0} {Suspect @3 1.0} {Alive @9 1.0}";
    assert!(transcript.starts_with(&format!("→ @9 Welcome incarnation 2.0, updates {list}\n")), "{transcript}");
    assert!(fixture.is_set(Timer::Half(C, incarnation(1, 0))));
    // A suspicion of B does not revive it, but an alive update does, even in the same incarnation.
    let mut other = Fixture { swim: fixture.swim.clone(), port: MockPort::new(0), config: config() };
    let ack = |update: MemberUpdate| Message::Ack { of: A, number: 900, rider: piggyback(1, 0, &[update]) };
    assert_eq!(fixture.receive(A, ack(suspect(B, 0))), "");
    let transcript = fixture.receive(A, ack(MemberUpdate::alive(B, incarnation(1, 0))));
    assert_eq!(transcript, "{Alive @2 1.0} from @1\nwas mistaken about @2");
    // Another member's confirmation makes the entry final again.
    assert_eq!(other.receive(A, ack(confirm(B))), "");
    assert_eq!(other.receive(A, ack(MemberUpdate::alive(B, incarnation(1, 0)))), "");
}

#[test]
fn restarted_member_does_not_spread_unconfirmed_entries() {
    let mut swim = Swim::new(2, &[A, B, C]);
    let mut port = MockPort::new(0);
    swim.start(&mut port, &config(), &[A], Micros::ZERO);
    let mut fixture = Fixture { swim, port, config: config() };
    fixture.take_transcript();
    fixture.receive(
        A,
        Message::Ack { of: A, number: 900, rider: piggyback(1, 0, &[MemberUpdate::alive(B, incarnation(1, 0))]) },
    );
    let transcript = fixture.receive(NodeId(9), Message::Join { rider: piggyback(1, 0, &[]) });
    assert!(transcript.contains("updates {Alive @1 1.0} {Alive @2 1.0} {Alive @9 1.0}\n"), "{transcript}");
}

#[test]
fn only_higher_incarnation_clears_suspicion() {
    let mut fixture = Fixture::new(config());
    assert!(
        fixture
            .receive(A, Message::Ping { number: 1, rider: piggyback(1, 0, &[suspect(B, 0)]) })
            .contains("{Suspect @2 1.0} from @1")
    );
    let ack = |number| Message::Ack { of: B, number: 900, rider: piggyback(1, number, &[]) };
    assert_eq!(fixture.receive(B, ack(0)), "");
    assert!(fixture.is_set(Timer::Half(B, incarnation(1, 0))));
    assert_eq!(fixture.receive(B, ack(1)), "{Alive @2 1.1} from @2");
    assert!(!fixture.is_set(Timer::Half(B, incarnation(1, 0))));
}

#[test]
fn updates_are_sent_lambda_log_n_times_least_sent_first() {
    let mut fixture = Fixture::new(SwimConfig { piggyback: 1, lambda: 1, ..config() });
    // With 4 members, ⌈log₂(n + 1)⌉ = 3, so each update is sent 3 times.
    assert_eq!(fixture.swim.list.log_group_size(), 3);
    fixture.receive(A, Message::Ack { of: A, number: 900, rider: piggyback(1, 0, &[suspect(B, 0)]) });
    let mut carried = Vec::new();
    for number in 0..7 {
        if number == 1 {
            fixture.receive(A, Message::Ack { of: A, number: 900, rider: piggyback(1, 0, &[suspect(C, 0)]) });
        }
        let transcript = fixture.receive(A, Message::Ping { number, rider: piggyback(1, 0, &[]) });
        carried.push(transcript.split_once("{Suspect @").map_or("-".to_owned(), |(_, rest)| rest[..1].to_owned()));
    }
    assert_eq!(carried.join(" "), "2 3 2 3 2 3 -");
}

#[test]
fn round_robin_probes_each_member_once_per_round() {
    let mut fixture = Fixture::new(config());
    for round in 0..50 {
        let mut pinged = Vec::new();
        for _ in 0..3 {
            fixture.fire(Timer::Period);
            let (node, number) = fixture.current_probe();
            fixture.receive(node, Message::Ack { of: node, number, rider: piggyback(1, 0, &[]) });
            pinged.push(node);
        }
        pinged.sort_unstable();
        assert_eq!(pinged, [A, B, C], "round {round}");
    }
}

#[test]
fn joining_member_receives_the_list() {
    let mut fixture = Fixture::new(config());
    fixture.receive(A, Message::Ack { of: A, number: 900, rider: piggyback(1, 0, &[suspect(B, 0)]) });
    let transcript = fixture.receive(NodeId(9), Message::Join { rider: piggyback(1, 0, &[]) });
    let list = "{Alive @1 1.0} {Suspect @2 1.0} {Alive @3 1.0} {Alive @9 1.0}";
    assert_eq!(transcript, format!("→ @9 Welcome incarnation 1.0, updates {list}\n{{Alive @9 1.0}} from @9"));
    // A member stays marked as left until it rejoins.
    let left = MemberUpdate { standing: MemberStatus::Left, ..MemberUpdate::alive(C, incarnation(1, 0)) };
    fixture.receive(C, Message::Ping { number: 1, rider: piggyback(1, 0, &[left]) });
    assert_eq!(fixture.swim.list.get(C).map(|update| update.standing), Some(MemberStatus::Left));
    assert!(fixture.receive(C, Message::Join { rider: piggyback(2, 0, &[]) }).contains("{Alive @3 2.0} from @3"));
}
