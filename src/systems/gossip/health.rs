//! The system's health: the peers that the newest update has not reached.

use crate::model::state::{Condition, Health, Indicator, Scope, Signal};

use super::peer::Peer;

pub(super) const HEALTH: Health = Health {
    indicators: &[Indicator::new(
        "peer",
        "peers with the newest update",
        Signal::Condition(spread, "every running peer had the newest update"),
    )],
    ..Health::NONE
};

fn spread(scope: &Scope) -> Condition {
    let peers = scope.all::<Peer>();
    let sites: Vec<_> = peers.iter().filter_map(|peer| Some(&peer.state?.site)).collect();
    let newest = sites.iter().flat_map(|site| site.items()).max_by_key(|entry| entry.stamp.at);
    let Some(newest) = newest else { return Condition { text: tr!("none"), problem: None } };
    let has_it = |stored: Option<&super::protocol::Entry>| stored.is_some_and(|entry| entry.stamp == newest.stamp);
    let reached = sites.iter().filter(|site| has_it(site.item(newest.key))).count();
    let problem = (reached < sites.len()).then_some("some peers lacked the newest update");
    Condition { text: tr!("{reached} of {}", sites.len()), problem }
}
