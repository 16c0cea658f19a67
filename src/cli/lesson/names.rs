//! Lists what a lesson step can name, as found in a run of the scenario or of one step.

use std::collections::BTreeMap;
use std::rc::Rc;

use crate::cli::output::CliError;
use crate::model::RecordKind;
use crate::model::names::Vocabulary;
use crate::model::state::subjects;
use crate::player::{Action, Player};
use crate::scenario::Document;
use crate::sim::{Micros, Payload, Time};
use crate::trace::kind_name;

/// The time at which a scenario is examined, unless a step is given.
const SAMPLE_TIME: Time = Time(10_000_000);
const MAX_LISTED_NODES: usize = 40;

pub fn list(document: &Rc<Document>, step: Option<usize>) -> Result<Vec<String>, CliError> {
    let mut player = match step {
        Some(index) => super::screen::enter(document, index).map_err(CliError::new)?,
        None => Player::new(document.clone())?,
    };
    if step.is_none() {
        player.dispatch(Action::Seek(SAMPLE_TIME));
        while player.advance_seek() {}
    }
    let (timeline, world) = (player.timeline(), &player.timeline().run().world);
    let node = |(id, node): (_, &crate::model::Node)| {
        let look = node.appearance();
        format!(
            "{} ({}: {}{})",
            node.name,
            world.released_group(id),
            Vocabulary::Role.standard(&look.role),
            if look.star { ", star" } else { "" }
        )
    };
    let (mut events, mut messages) = (BTreeMap::<_, usize>::new(), BTreeMap::<_, usize>::new());
    for record in timeline.log().slices_since(Time::ZERO).into_iter().flatten() {
        *events.entry(kind_name(&record.what)).or_default() += 1;
        if let RecordKind::Sent { message, .. } = &record.what {
            *messages.entry(message.name()).or_default() += 1;
        }
    }
    let declared =
        document.groups.iter().filter_map(|group| document.kind_of(&group.name)).flat_map(|kind| kind.events);
    declared.for_each(|event| _ = events.entry(event).or_default());
    let metric = |name: &str| {
        let (unit, count) =
            (document.metric_unit(name).map_or("", |unit| unit.name()), timeline.run().metrics.total(name));
        format!("{} ({unit}: {})", Vocabulary::Metric.standard(name), count.map_or(0, |total| total.count))
    };
    let has_kind = |kind: &'static str| document.groups.iter().any(|group| group.kind == kind);
    let lists: [(&str, Vec<String>); 9] = [
        ("nodes (group: role)", world.nodes().take(MAX_LISTED_NODES).map(node).collect()),
        ("metrics (unit: samples)", document.metric_names().into_iter().map(metric).collect()),
        (
            "events",
            events.iter().map(|(name, count)| format!("{} ({count})", Vocabulary::Event.standard(name))).collect(),
        ),
        ("messages", messages.iter().map(|(name, count)| format!("{name} ({count})")).collect()),
        ("panels", player.visible_panels().iter().map(|panel| format!("{} ‘{}’", panel.id, panel.title)).collect()),
        ("subjects", subjects(&has_kind).map(|subject| subject.id.to_owned()).collect()),
        ("charts", document.vitals.iter().map(|chart| format!("‘{}’", chart.title)).collect()),
        (
            "parameters",
            document
                .dials
                .iter()
                .map(|parameter| format!("{} “{}”", document.parameter_name(parameter), parameter.title))
                .collect(),
        ),
        ("properties", document.check_names().into_iter().map(str::to_owned).collect()),
    ];
    let lines = lists.iter().map(|(title, names)| format!("{title}: {}", names.join(", ")));
    Ok([format!("at {}", Micros(world.now().0))].into_iter().chain(lines).collect())
}
