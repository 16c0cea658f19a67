//! Fault search finds injected bugs, shrinks the faults to a minimal set, and finds nothing in a correct system.

use std::rc::Rc;

use faultline::player::{Action, Player};
use faultline::scenario::{Act, builtin};
use faultline::sim::{Time, Value};
use faultline::timeline::{Cursor, Found, Hunt, Moment, Stamped, Timeline};

/// Opens a scenario at time 0 with the given parameter values.
fn scenario(name: &str, dials: &[(&str, &str)]) -> Moment {
    let document = Rc::new(builtin(name).expect("it is built in"));
    let settings = dials.iter().map(|(dial, value)| ((*dial).to_owned(), Value::text(value))).collect();
    Moment { seed: document.seed, document, settings, acts: Vec::new(), cursor: Cursor::default() }
}

fn hunted(moment: &Moment) -> Option<Found> {
    let mut hunt = Hunt::new(moment).expect("it runs");
    while !hunt.go_on(10_000) {}
    hunt.found()
}

/// Returns whether a run with these actions violates the property that the search found.
fn breaks(found: &Found, acts: Vec<Stamped>) -> bool {
    let moment = Moment { acts, ..found.moment.clone() };
    let timeline = Timeline::at_moment(moment.document.clone(), &moment).expect("it runs");
    timeline.run().violations().iter().any(|broken| broken.check == found.broken.check)
}

#[test]
fn a_found_failure_reproduces_and_needs_all_its_faults() {
    let wrong = [
        ("chat", [("acknowledge", "before-store")]),
        ("two-phase-commit", [("in-doubt", "abort-alone")]),
        ("concurrency", [("guard", "lease")]),
    ];
    for (name, dials) in wrong {
        let Some(found) = hunted(&scenario(name, &dials)) else { panic!("{name}: the search found no failure") };
        assert!(breaks(&found, found.moment.acts.clone()), "{name}: the failure does not reproduce");
        assert!(found.moment.acts.iter().all(|stamped| stamped.at <= found.broken.at));
        for fault in &found.faults {
            let mut acts = found.moment.acts.clone();
            acts.retain(|stamped| stamped != fault);
            assert!(!breaks(&found, acts), "{name}: the failure does not need {fault:?}");
        }
    }
}

#[test]
fn a_changed_parameter_applies_from_the_start_of_a_fault_search() {
    let turned = Act::Dial { dial: "acknowledge".into(), value: Value::text("before-store") };
    let by_hand = Act::Kill { node: "sender-1".into(), disk: false };
    let acts = [turned, by_hand].map(|act| Stamped { at: Time(5_000_000), act }).to_vec();
    let moment = Moment { acts, ..scenario("chat", &[]) };
    let found = hunted(&moment).expect("the early acknowledgment is detected");
    assert_eq!(found.moment.settings.len(), 1);
    let same = hunted(&scenario("chat", &[("acknowledge", "before-store")])).expect("as before");
    assert_eq!(found.moment, same.moment, "manual faults are not part of the search");
}

#[test]
fn the_player_searches_shows_the_failure_and_can_return() {
    let mut player = Player::new(Rc::new(builtin("chat").expect("it is built in"))).expect("it runs");
    player.dispatch(Action::Resize(900.0, 640.0));
    player.dispatch(Action::Act(Act::Dial { dial: "acknowledge".into(), value: Value::text("before-store") }));
    let before = player.moment();
    player.dispatch(Action::Hunt);
    while player.hunts() || player.journey().is_some() {
        assert!(player.frame(0.016));
    }
    assert!(player.timeline().run().broken() > 0);
    assert!(!player.playing());
    let told =
        |player: &Player| player.notices().iter().map(|notice| notice.told.clone()).collect::<Vec<_>>().join("\n");
    assert!(told(&player).contains("The violation needs 1 fault: "), "{}", told(&player));
    player.dispatch(Action::Return);
    while player.journey().is_some() {
        player.frame(0.016);
    }
    assert_eq!(player.moment(), before);
    // Any other user action cancels the search.
    player.dispatch(Action::Hunt);
    player.frame(0.016);
    player.dispatch(Action::Toggle);
    assert!(!player.hunts() && told(&player).contains("Search stopped"), "{}", told(&player));
    player.dispatch(Action::Act(Act::Dial { dial: "acknowledge".into(), value: Value::text("before-store") }));
    // Canceling after a violation was found shows that violation, although fewer faults might suffice.
    player.dispatch(Action::Hunt);
    while !player.hunting().is_some_and(|told| told.starts_with("Found a violation")) {
        assert!(player.frame(0.016));
    }
    player.dispatch(Action::Hunt);
    while player.journey().is_some() {
        player.frame(0.016);
    }
    assert!(player.timeline().run().broken() > 0);
    assert!(told(&player).contains("but fewer may be enough: "), "{}", told(&player));
}
