//! Tests of a single member's messages and events, using a mock port.

use crate::common::testing::Desk;
use crate::model::Wire;

use super::*;

const A: NodeId = NodeId(1);
const B: NodeId = NodeId(2);
const C: NodeId = NodeId(3);

fn rules() -> Rules {
    Rules {
        period: Micros::ms(500),
        timeout: Micros::ms(150),
        indirect: 2,
        order: Order::RoundRobin,
        suspicion: Suspicion::Suspect,
        patience: 3,
        lambda: 3,
        piggyback: 6,
        raising: Raising::Owner,
        reconnect: Micros::ZERO,
    }
}

/// Member 0, which knows A, B and C.
struct Sat {
    swim: Swim,
    desk: Desk<Message, Timer, ()>,
    rules: Rules,
}

impl Sat {
    fn new(rules: Rules) -> Sat {
        let mut fixture = Sat { swim: Swim::new(1, &[A, B, C]), desk: Desk::new(0), rules };
        fixture.swim.start(&mut fixture.desk, &fixture.rules, &[A], Micros::ZERO);
        for from in [A, B, C] {
            fixture.hear(from, Message::Welcome { rider: says(1, 0, &[]) });
        }
        fixture.swim.events();
        fixture.desk.sent();
        fixture
    }
    fn hear(&mut self, from: NodeId, message: Message) -> String {
        self.swim.on_message(&mut self.desk, &self.rules, from, message);
        self.told()
    }
    fn timer(&mut self, timer: Timer) -> String {
        self.desk.cancel(&timer);
        self.swim.on_timer(&mut self.desk, &self.rules, timer, &[A, B, C]);
        self.told()
    }
    /// Drains the sent messages and the events, one per line.
    fn told(&mut self) -> String {
        let mut lines: Vec<String> = Vec::new();
        for (to, message) in self.desk.sent() {
            lines.push(format!("→ {to} {} {}", message.name(), message.summary()));
        }
        for event in self.swim.events() {
            lines.push(match event {
                Event::Believes(news, None) => format!("{news}"),
                Event::Believes(news, Some(from)) => format!("{news} from {from}"),
                Event::Incarnated(me) => format!("is {me}"),
                Event::Mistaken(node) => format!("was mistaken about {node}"),
            });
        }
        lines.join("\n")
    }
    /// Returns the target and sequence number of the current probe.
    fn probed(&self) -> (NodeId, u32) {
        let probe = self.swim.probe.as_ref().expect("a probe is in progress");
        (probe.node, probe.number)
    }
    fn is_set(&self, timer: Timer) -> bool {
        self.desk.timers.iter().any(|(set, _)| *set == timer)
    }
}

fn at(life: u32, number: u32) -> Incarnation {
    Incarnation { life, number }
}

fn says(life: u32, number: u32, news: &[News]) -> Rider {
    Rider { me: at(life, number), news: Rc::from(news) }
}

fn suspect(node: NodeId, number: u32) -> News {
    News { node, standing: Standing::Suspect, incarnation: at(1, number) }
}

#[test]
fn the_table_of_what_overrides_what() {
    let news = |standing, number| News { node: A, standing, incarnation: at(1, number) };
    use Standing::{Alive, Faulty, Suspect};
    // The rules of section 4.2, as (update, its number, current entry, its number, whether it overrides).
    for (standing, number, known, other, overrides) in [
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
        let told = format!("{standing:?} {number} over {known:?} {other}");
        assert_eq!(news(standing, number).overrides(news(known, other)), overrides, "{told}");
    }
    // A later generation overrides everything in an earlier one.
    assert!(News::alive(A, at(2, 0)).overrides(news(Faulty, 9)));
    assert!(!news(Faulty, 9).overrides(News::alive(A, at(2, 0))));
}

#[test]
fn an_unanswered_probe_leads_to_suspicion_and_confirmation() {
    let mut fixture = Sat::new(rules());
    fixture.timer(Timer::Period);
    let (node, number) = fixture.probed();
    let asked = fixture.timer(Timer::Timeout);
    // Ping-reqs go to the two other members, never to the target.
    assert_eq!(asked.matches(&format!("Ping-req number {number}, target {node}")).count(), 2, "{asked}");
    assert!(!asked.contains(&format!("→ {node}")), "{asked}");
    let next = fixture.timer(Timer::Period);
    assert!(next.contains(&format!("{{Suspect {node} 1.0}}")), "{next}");
    assert!(fixture.is_set(Timer::Half(node, at(1, 0))));
    // Halfway through the timeout, the suspect is notified directly. At the end, it is confirmed faulty.
    let told = fixture.timer(Timer::Half(node, at(1, 0)));
    assert!(told.starts_with(&format!("→ {node} Ping")) && told.contains("{Suspect"), "{told}");
    assert_eq!(fixture.timer(Timer::Suspect(node, at(1, 0))), format!("{{Confirm {node} 1.0}}"));
}

#[test]
fn an_indirect_ack_prevents_suspicion() {
    let mut fixture = Sat::new(rules());
    fixture.timer(Timer::Period);
    let (node, number) = fixture.probed();
    fixture.timer(Timer::Timeout);
    let between = if node == A { B } else { A };
    fixture.hear(between, Message::Ack { of: node, number, rider: says(1, 0, &[]) });
    let next = fixture.timer(Timer::Period);
    assert!(!next.contains("Suspect"), "{next}");
    // An ack for an earlier ping does not count.
    let (node, number) = fixture.probed();
    fixture.hear(node, Message::Ack { of: node, number: number - 1, rider: says(1, 0, &[]) });
    assert!(fixture.timer(Timer::Period).contains(&format!("{{Suspect {node} 1.0}}")));
}

#[test]
fn a_ping_req_is_relayed_once() {
    let mut fixture = Sat::new(rules());
    let asked = fixture.hear(A, Message::PingReq { target: B, number: 77, rider: says(1, 0, &[]) });
    let number = fixture.swim.number;
    assert_eq!(asked, format!("→ @2 Ping number {number}, incarnation 1.0"));
    let told = fixture.hear(B, Message::Ack { of: B, number, rider: says(1, 0, &[]) });
    assert_eq!(told, "→ @1 Ack number 77, of @2, incarnation 1.0");
    // The ack is relayed only once.
    assert_eq!(fixture.hear(B, Message::Ack { of: B, number, rider: says(1, 0, &[]) }), "");
}

#[test]
fn a_suspect_refutes_with_the_next_incarnation() {
    let own = suspect(NodeId(0), 0);
    let mut fixture = Sat::new(rules());
    let told = fixture.hear(A, Message::Ping { number: 5, rider: says(1, 0, &[own]) });
    assert_eq!(told, "→ @1 Ack number 5, of @0, incarnation 1.1, updates {Alive @0 1.1}\nis 1.1");
    // The number increases only once. A stale suspicion gets just the current one in response.
    let told = fixture.hear(B, Message::Ping { number: 6, rider: says(1, 0, &[own]) });
    assert_eq!(told, "→ @2 Ack number 6, of @0, incarnation 1.1, updates {Alive @0 1.1}");
    // When confirmed faulty, the member starts a new generation.
    let news = News { standing: Standing::Faulty, ..own };
    let told = fixture.hear(C, Message::Ping { number: 7, rider: says(1, 0, &[news]) });
    let join = "→ @3 Join incarnation 2.0";
    assert_eq!(told, format!("{join}\n→ @3 Ack number 7, of @0, incarnation 2.0, updates {{Alive @0 2.0}}\nis 2.0"));
    // The injected bug: a refutation with the same number overrides nothing.
    let mut fixture = Sat::new(Rules { raising: Raising::Kept, ..rules() });
    let told = fixture.hear(A, Message::Ping { number: 5, rider: says(1, 0, &[own]) });
    assert_eq!(told, "→ @1 Ack number 5, of @0, incarnation 1.0, updates {Alive @0 1.0}");
}

#[test]
fn being_declared_faulty_makes_faulty_entries_unconfirmed() {
    let confirm = |node| News { node, standing: Standing::Faulty, incarnation: at(1, 0) };
    let mut fixture = Sat::new(rules());
    fixture.hear(A, Message::Ping { number: 1, rider: says(1, 0, &[confirm(B), suspect(C, 0)]) });
    let told = fixture.hear(A, Message::Ping { number: 2, rider: says(1, 0, &[confirm(NodeId(0))]) });
    assert!(told.starts_with("→ @1 Join incarnation 2.0\n") && !told.contains("@2"), "{told}");
    // The list sent to a joining member omits B. It includes the suspect C, whose timeout has restarted.
    let told = fixture.hear(NodeId(9), Message::Join { rider: says(1, 0, &[]) });
    let list = "{Alive @1 1.0} {Suspect @3 1.0} {Alive @9 1.0}";
    assert!(told.starts_with(&format!("→ @9 Welcome incarnation 2.0, updates {list}\n")), "{told}");
    assert!(fixture.is_set(Timer::Half(C, at(1, 0))));
    // A suspicion of B does not revive it, but an alive update does, even in the same incarnation.
    let mut other = Sat { swim: fixture.swim.clone(), desk: Desk::new(0), rules: rules() };
    let ack = |news: News| Message::Ack { of: A, number: 900, rider: says(1, 0, &[news]) };
    assert_eq!(fixture.hear(A, ack(suspect(B, 0))), "");
    let told = fixture.hear(A, ack(News::alive(B, at(1, 0))));
    assert_eq!(told, "{Alive @2 1.0} from @1\nwas mistaken about @2");
    // Another member's confirmation makes the entry final again.
    assert_eq!(other.hear(A, ack(confirm(B))), "");
    assert_eq!(other.hear(A, ack(News::alive(B, at(1, 0)))), "");
}

#[test]
fn a_restarted_member_does_not_spread_unconfirmed_entries() {
    let mut swim = Swim::new(2, &[A, B, C]);
    let mut desk = Desk::new(0);
    swim.start(&mut desk, &rules(), &[A], Micros::ZERO);
    let mut fixture = Sat { swim, desk, rules: rules() };
    fixture.told();
    fixture.hear(A, Message::Ack { of: A, number: 900, rider: says(1, 0, &[News::alive(B, at(1, 0))]) });
    let told = fixture.hear(NodeId(9), Message::Join { rider: says(1, 0, &[]) });
    assert!(told.contains("updates {Alive @1 1.0} {Alive @2 1.0} {Alive @9 1.0}\n"), "{told}");
}

#[test]
fn a_suspicion_ends_with_a_higher_number_and_not_with_an_ack() {
    let mut fixture = Sat::new(rules());
    assert!(
        fixture
            .hear(A, Message::Ping { number: 1, rider: says(1, 0, &[suspect(B, 0)]) })
            .contains("{Suspect @2 1.0} from @1")
    );
    let ack = |number| Message::Ack { of: B, number: 900, rider: says(1, number, &[]) };
    assert_eq!(fixture.hear(B, ack(0)), "");
    assert!(fixture.is_set(Timer::Half(B, at(1, 0))));
    assert_eq!(fixture.hear(B, ack(1)), "{Alive @2 1.1} from @2");
    assert!(!fixture.is_set(Timer::Half(B, at(1, 0))));
}

#[test]
fn updates_are_sent_lambda_log_n_times_least_sent_first() {
    let mut fixture = Sat::new(Rules { piggyback: 1, lambda: 1, ..rules() });
    // With 4 members, ⌈log₂(n + 1)⌉ = 3, so each update is sent 3 times.
    assert_eq!(fixture.swim.list.logarithm(), 3);
    fixture.hear(A, Message::Ack { of: A, number: 900, rider: says(1, 0, &[suspect(B, 0)]) });
    let mut carried = Vec::new();
    for number in 0..7 {
        if number == 1 {
            fixture.hear(A, Message::Ack { of: A, number: 900, rider: says(1, 0, &[suspect(C, 0)]) });
        }
        let told = fixture.hear(A, Message::Ping { number, rider: says(1, 0, &[]) });
        carried.push(told.split_once("{Suspect @").map_or("-".to_owned(), |(_, rest)| rest[..1].to_owned()));
    }
    assert_eq!(carried.join(" "), "2 3 2 3 2 3 -");
}

#[test]
fn in_turn_each_is_pinged_once_a_round() {
    let mut fixture = Sat::new(rules());
    for round in 0..50 {
        let mut pinged = Vec::new();
        for _ in 0..3 {
            fixture.timer(Timer::Period);
            let (node, number) = fixture.probed();
            fixture.hear(node, Message::Ack { of: node, number, rider: says(1, 0, &[]) });
            pinged.push(node);
        }
        pinged.sort_unstable();
        assert_eq!(pinged, [A, B, C], "round {round}");
    }
}

#[test]
fn a_joining_member_receives_the_list() {
    let mut fixture = Sat::new(rules());
    fixture.hear(A, Message::Ack { of: A, number: 900, rider: says(1, 0, &[suspect(B, 0)]) });
    let told = fixture.hear(NodeId(9), Message::Join { rider: says(1, 0, &[]) });
    let list = "{Alive @1 1.0} {Suspect @2 1.0} {Alive @3 1.0} {Alive @9 1.0}";
    assert_eq!(told, format!("→ @9 Welcome incarnation 1.0, updates {list}\n{{Alive @9 1.0}} from @9"));
    // A member stays marked as left until it rejoins.
    let left = News { standing: Standing::Left, ..News::alive(C, at(1, 0)) };
    fixture.hear(C, Message::Ping { number: 1, rider: says(1, 0, &[left]) });
    assert_eq!(fixture.swim.list.get(C).map(|news| news.standing), Some(Standing::Left));
    assert!(fixture.hear(C, Message::Join { rider: says(2, 0, &[]) }).contains("{Alive @3 2.0} from @3"));
}
