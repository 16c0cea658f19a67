//! Changes parameters and settings repeatedly across their ranges. Time must keep advancing, and the run must replay.

use faultline::model::find_kind;
use faultline::player::Slider;
use faultline::scenario::{Document, SimAction, builtins, parameter_range};
use faultline::sim::{Field, FieldKind, RngStream, Time, Value};
use faultline::timeline::{Cursor, Timeline};

use crate::shared::length::sample;
use crate::shared::sim::{choose, scenario, seeded_rng};

/// The number of changes and the interval between them.
const CHANGES: u64 = 100;
const CHANGE_INTERVAL: u64 = 200_000;
/// The work budget: 100 times the events between two changes in the busiest default scenario. At 100,000 requests
/// per second it runs out, and time must have advanced by at least the given minimum.
const MAX_STEPS: u64 = 100_000;
const MIN_PROGRESS: u64 = 20_000;

/// Returns a value that a user could choose for a setting.
fn random_value(field: &Field, range: Option<(f64, f64)>, rng: &mut RngStream) -> Value {
    let bits = rng.bits();
    match (field.kind)() {
        FieldKind::Flag => Value::Flag(bits.is_multiple_of(2)),
        FieldKind::Choice(options) => Value::text(options[bits as usize % options.len()]),
        FieldKind::Law => Value::text(format!(r#"{{"exponential":{{"mean":"{}ms"}}}}"#, 1 + bits % 1_000)),
        FieldKind::Shares => Value::text(format!(r#"{{"servers":{}}}"#, (bits % 8) as f64 / 10.0)),
        FieldKind::Script => Value::text("browse 70%, checkout write"),
        kind => {
            let slider = Slider::of(kind, range).expect("a slider");
            // Boundary values are the hardest cases.
            let position = match bits % 4 {
                0 => 0,
                1 => slider.last(),
                _ => (bits >> 8) as u32 % (slider.last() + 1),
            };
            slider.value(position)
        }
    }
}

/// Changes a parameter or a component's setting.
fn random_change(document: &Document, timeline: &Timeline, rng: &mut RngStream) -> Option<SimAction> {
    let fields = |group: &str| {
        let group = document.groups.iter().find(|other| other.name == group)?;
        Some(find_kind(&group.kind)?.fields())
    };
    if rng.bits().is_multiple_of(2) {
        let parameter = choose(&document.dials, rng)?;
        let field = fields(&parameter.group)?.iter().find(|field| field.name == parameter.field)?;
        let value = random_value(field, parameter_range(parameter, &(field.kind)()), rng);
        return Some(SimAction::Dial { dial: parameter.name.clone(), value });
    }
    let nodes: Vec<_> = timeline.run().world.nodes().collect();
    let (_, node) = choose(&nodes, rng)?;
    let group = document.groups.get(node.template as usize)?;
    let field = choose(fields(&group.name)?, rng)?;
    let value = random_value(field, None, rng);
    Some(SimAction::Set { node: node.name.to_string(), field: field.name.to_owned(), value })
}

#[test]
fn random_parameter_changes_make_progress_and_replay() {
    for name in sample(builtins(), 1, 3) {
        let document = scenario(name);
        let mut rng = seeded_rng(7);
        let mut timeline = Timeline::new(document.clone(), 1, Vec::new()).unwrap();
        for change in 1..=CHANGES {
            let before = timeline.now();
            if !timeline.advance(Time(change * CHANGE_INTERVAL), MAX_STEPS) {
                let last = timeline.actions().last().map(|timed| timed.act.describe());
                let now = timeline.now();
                assert!(
                    now.since(before).0 > MIN_PROGRESS,
                    "{name}: {MAX_STEPS} steps from {before:?} to {now:?}, after {last:?}"
                );
                break;
            }
            let Some(action) = random_change(&document, &timeline, &mut rng) else { continue };
            // The value may be unchanged or conflict with another setting; either gives an error message.
            if let Err(error) = timeline.act(action) {
                assert!(error.contains(' '), "{name}: {error}");
            }
        }
        let end = (timeline.cursor(), timeline.run().digest());
        timeline.seek(Cursor { at: Time(end.0.at.0 / 2), steps: None });
        timeline.seek(end.0);
        assert_eq!(timeline.run().digest(), end.1, "{name}");
    }
}
