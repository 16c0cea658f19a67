//! The state view of PBFT: the three phases of each request, and their quorums.

use crate::common::panels::{command_label, command_matrix};
use crate::common::state_machine::Command;
use crate::model::Node;
use crate::model::state::{Badge, Chip, Fill, Grid, Hue, Instance, Label, Panel, PanelPriority, Row, Scope, StateView};
use crate::sim::{NodeId, SortedMap, Time};

use super::client::PbftClient;
use super::protocol::{ByzantineBehavior, PersistentState};
use super::replica::PbftReplica;
use super::subject::SUBJECTS;

pub(super) const VIEW: StateView = StateView {
    panels,
    badge,
    subjects: SUBJECTS,
    default_subject: Some("pbft-roles"),
    health: &super::health::HEALTH,
    ..StateView::NONE
};

pub(super) fn persistent_state<'a>(replica: &Instance<'a, PbftReplica>) -> &'a PersistentState {
    replica.state.map_or(&replica.disk.0, |state| state.replica.persistent_state())
}

fn label(scope: &Scope, replica: &Instance<PbftReplica>) -> Label {
    let persistent = persistent_state(replica);
    let (note, hue) = match replica.config.lies {
        ByzantineBehavior::None if persistent.changing => (tr!("to view {}", persistent.view), Hue::Caution),
        ByzantineBehavior::None => (tr!("view {}", persistent.view), Hue::nth(persistent.view)),
        _ => ("Byzantine".to_owned(), Hue::Bad),
    };
    scope.label(replica.id).note(note, hue).star(replica.state.is_some_and(|state| state.replica.is_primary()))
}

fn panels(scope: &Scope) -> Vec<Panel> {
    named_panels(scope, command_label).into()
}

/// Returns the panels of the phases and of the logs.
pub(super) fn named_panels(scope: &Scope, name: fn(&Scope, &Command) -> String) -> [Panel; 2] {
    let replicas = scope.all::<PbftReplica>();
    let last_proposed = |persistent: &PersistentState| {
        persistent.slots.iter().filter(|(_, slot)| slot.proposal.is_some()).map(|(seq, _)| *seq).max()
    };
    let last_seq = |persistent: &PersistentState| last_proposed(persistent).unwrap_or(0).max(persistent.executed);
    let cell = |replica: &Instance<PbftReplica>, seq: u64| {
        let persistent = persistent_state(replica);
        match persistent.slots.get(&seq).and_then(|slot| Some((slot, slot.proposal.as_ref()?))) {
            Some((slot, (view, value, _))) => {
                let prepared = if slot.prepared.is_some() { Fill::Light } else { Fill::Dashed };
                let fill = if slot.committed.is_some() { Fill::Solid } else { prepared };
                Some(Chip::new(name(scope, value), Hue::nth(*view), fill).with_short_text(format!("v{view}")))
            }
            None => (seq <= persistent.executed).then(|| Chip::solid("stable", Hue::Plain).with_short_text("s")),
        }
    };
    let latest = replicas.iter().filter_map(|replica| last_proposed(persistent_state(replica))).max().unwrap_or(0);
    let quorums = |replica: &Instance<PbftReplica>| {
        let slot = persistent_state(replica).slots.get(&latest);
        let Some((slot, (view, value, digest))) = slot.and_then(|slot| Some((slot, slot.proposal.as_ref()?))) else {
            return Row::new(label(scope, replica), [Chip::dashed("none", Hue::Plain)]);
        };
        let count = |votes: &SortedMap<NodeId, (u64, u64)>, needed: u32| {
            let matching = votes.values().filter(|vote| **vote == (*view, *digest)).count() as u32;
            let text = tr!("{} of {needed}", matching.min(needed));
            if matching >= needed { Chip::solid(text, Hue::Good) } else { Chip::dashed(text, Hue::Caution) }
        };
        let f = replica.config.f;
        let cells = [
            Chip::light(name(scope, value), Hue::nth(*view)),
            count(&slot.prepares, 2 * f),
            count(&slot.commits, 2 * f + 1),
        ];
        Row::new(label(scope, replica), cells)
    };
    let quorums =
        Grid::table(["PRE-PREPARE", "PREPARE", "COMMIT"], scope.group_by_side(replicas.iter().map(quorums).collect()));
    let last = |replica: &Instance<PbftReplica>| last_seq(persistent_state(replica));
    let logs = command_matrix(
        scope,
        &replicas,
        |replica| label(scope, replica),
        last,
        cell,
        |replica, seq| Some(&persistent_state(replica).slots.get(&seq)?.proposal.as_ref()?.1),
    );
    [
        Panel::new(
            "phases",
            PanelPriority::Main,
            tr!("Quorums for request {latest}"),
            "A request needs 2f prepares and 2f + 1 commits",
            quorums,
        ),
        Panel::new(
            "replica-logs",
            PanelPriority::Main,
            "Replica logs",
            "dashed: pre-prepared · pale: prepared · solid: committed",
            logs,
        ),
    ]
}

fn badge(node: &Node, now: Time) -> Option<Badge> {
    let now = node.clock.read(now);
    if let Some((client, ..)) = node.component::<PbftClient>() {
        return Some(Badge { waiting: client?.pending.map(|(.., since)| now.since(since)), ..Badge::default() });
    }
    let (state, config, _) = node.component::<PbftReplica>()?;
    let replica = &state?.replica;
    let badge = Badge::value(tr!("view {}", replica.persistent_state().view)).solid_if(replica.is_primary());
    let badge = badge.colored_if(replica.persistent_state().changing, Hue::Caution);
    Some(badge.colored_if(config.lies != ByzantineBehavior::None, Hue::Bad))
}
