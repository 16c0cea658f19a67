//! The state view of leader election: which node each node considers the leader.

use crate::model::Node;
use crate::model::state::{Badge, Chip, Fill, Grid, Hue, Instance, Panel, PanelPriority, Row, Scope, StateView};
use crate::sim::Time;

use super::elector::{Elector, LEADER_TIMEOUT_TIMER};
use super::protocol::{Algorithm, Phase};
use super::subject::SUBJECTS;

pub(super) const VIEW: StateView = StateView {
    panels,
    badge,
    subjects: SUBJECTS,
    default_subject: Some("election-roles"),
    health: &super::health::HEALTH,
    ..StateView::NONE
};

fn panels(scope: &Scope) -> Vec<Panel> {
    let nodes = scope.all::<Elector>();
    let Some(first) = nodes.first() else { return Vec::new() };
    let row = |node: &Instance<Elector>| {
        let state = node.state.map(|elector| &elector.state);
        let leader = state.and_then(|state| state.coordinator());
        let belief = match leader {
            None => Chip::dashed("none", Hue::Caution),
            Some(id) if scope.is_paused(id) => Chip::dashed(tr!("{}, paused", scope.name(id)), Hue::Bad),
            Some(id) if scope.label(id).down => Chip::dashed(tr!("{}, down", scope.name(id)), Hue::Bad),
            Some(id) => {
                Chip::new(scope.name(id), Hue::nth(id.0), if id == node.id { Fill::Solid } else { Fill::Light })
            }
        };
        let role = match state.filter(|state| state.phase() == Phase::Normal).and(leader) {
            None => Chip::solid("electing", Hue::Caution),
            Some(id) if id == node.id => Chip::solid("leader", Hue::Good),
            Some(_) => Chip::light("follower", Hue::Plain),
        };
        let cells = state.map(|state| [Chip::light(state.election_id(node.config.shuffle), Hue::Plain), belief, role]);
        Row::new(scope.label(node.id).star(leader == Some(node.id)), cells.into_iter().flatten())
    };
    let grid = Grid::table(["ID", "known leader", "role"], scope.group_by_side(nodes.iter().map(row).collect()));
    let title =
        if first.config.algorithm == Algorithm::Bully { "Leader election (bully)" } else { "Leader election (ring)" };
    vec![Panel::new("election", PanelPriority::Main, title, "The running node with the highest ID wins", grid)]
}

fn badge(node: &Node, _: Time) -> Option<Badge> {
    let (elector, config, _) = node.component::<Elector>()?;
    let state = &elector?.state;
    let is_settled = state.phase() == Phase::Normal && state.coordinator().is_some();
    let badge = Badge::value(tr!("ID {}", state.election_id(config.shuffle))).colored_if(!is_settled, Hue::Caution);
    let is_leader = is_settled && state.is_coordinator();
    Some(Badge {
        timer: Some(LEADER_TIMEOUT_TIMER),
        caption: is_leader.then(|| "leader".to_owned()),
        ..badge.solid_if(is_leader)
    })
}
