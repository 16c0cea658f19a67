//! The state view of leader election: which node each node takes for the leader.

use crate::model::Node;
use crate::model::state::{Badge, Chip, Grid, Hue, Instance, Panel, Rank, Row, Scope, StateView};
use crate::sim::Time;

use super::elector::Elector;
use super::protocol::{Algorithm, Phase};

pub(super) const VIEW: StateView = StateView { panels, badge };

fn panels(scope: &Scope) -> Vec<Panel> {
    let nodes = scope.all::<Elector>();
    let Some(first) = nodes.first() else { return Vec::new() };
    let row = |node: &Instance<Elector>| {
        let state = node.state.map(|elector| &elector.state);
        let leader = state.and_then(|state| state.coordinator());
        let cell = |candidate: &Instance<Elector>| match () {
            () if state.is_none() => None,
            () if leader != Some(candidate.id) => Some(Chip::light("", Hue::Plain)),
            () if candidate.id == node.id => Some(Chip::solid("leads", Hue::Good).or("L")),
            () if scope.label(candidate.id).down => Some(Chip::dashed("stale", Hue::Bad).or("×")),
            () => Some(Chip::solid("follows", Hue::Series(0)).or("f")),
        };
        let electing = state.is_some_and(|state| state.phase() != Phase::Normal || leader.is_none());
        let label = scope.label(node.id).note(if electing { "electing" } else { "" }, Hue::Caution);
        Row::new(label.star(leader == Some(node.id)), nodes.iter().map(cell))
    };
    let grid =
        Grid::table(nodes.iter().map(|node| scope.ordinal(node.id)), scope.by_side(nodes.iter().map(row).collect()));
    let title =
        if first.config.algorithm == Algorithm::Bully { "Leader election (bully)" } else { "Leader election (ring)" };
    vec![Panel::new(Rank::Main, title, "The node that each row takes for the leader", grid)]
}

fn badge(node: &Node, _: Time) -> Option<Badge> {
    let (elector, config, _) = node.component::<Elector>()?;
    let state = &elector?.state;
    let settled = state.phase() == Phase::Normal && state.coordinator().is_some();
    let (hue, leads) = (if settled { Hue::Series(0) } else { Hue::Caution }, settled && state.coordinates());
    Some(Badge {
        timer: "silence",
        ..Badge::value(format!("ID {}", state.number(config.shuffle)))
            .colored(if leads { Hue::Good } else { hue }, leads)
    })
}
