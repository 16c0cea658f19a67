//! The state view of the internet: routing tables and the congestion window.

use crate::model::state::{
    Chip, Fill, Grid, Hue, Instance, LOG_WINDOW_DURATION, Panel, PanelPriority, Row, Sample, Sampler, Scope, Series,
    Source, StateView, Tracks,
};
use crate::model::{Event, Record, RecordKind, World};
use crate::sim::NodeId;

use super::host::{Host, HostRole};
use super::protocol::NetworkEvent;
use super::router::{Router, RoutingState};
use super::subject::{DELIVERY_TRACK, SUBJECTS};

pub(super) const VIEW: StateView = StateView {
    panels,
    observers: || vec![Box::new(Sampler(sample))],
    subjects: SUBJECTS,
    default_subject: Some("route-to-server"),
    health: &super::health::HEALTH,
    ..StateView::NONE
};

/// The number of destinations and of senders that are shown.
const MAX_HOSTS: usize = 6;
const WINDOW_METRIC: &str = "window";

fn sample(record: &Record, _: &World, tracks: &mut Tracks) {
    match record.what {
        RecordKind::Measure { name: WINDOW_METRIC, value: segments } => {
            tracks.add_to_node(WINDOW_METRIC, record, segments as i64);
        }
        RecordKind::Fact(Event::Network(NetworkEvent::Handed { piece, .. })) => {
            tracks.add_to_node(DELIVERY_TRACK, record, piece.into());
        }
        _ => {}
    }
}

/// Returns the next hop and cost of a router's route to `to`, if it has one. A directly attached host has no next hop.
pub(super) fn route(router: &Instance<Router>, to: NodeId) -> Option<(Option<NodeId>, u32)> {
    let state = router.state?;
    match &state.routing {
        _ if state.hosts.contains_key(&to) => Some((None, 0)),
        RoutingState::DistanceVector(table) => {
            let (_, route) =
                table.routes().find(|(host, route)| *host == to && route.metric < router.config.infinity)?;
            Some((route.via, route.metric))
        }
        RoutingState::LinkState(table) => {
            table.routes().find(|(host, _)| *host == to).map(|(_, (via, cost))| (Some(via), cost))
        }
    }
}

fn panels(scope: &Scope) -> Vec<Panel> {
    let (routers, mut hosts) = (scope.all::<Router>(), scope.all::<Host>());
    hosts.truncate(MAX_HOSTS);
    let row = |router: &Instance<Router>| {
        let cell = |host: &Instance<Host>| match route(router, host.id) {
            None => Chip::dashed("no route", Hue::Bad).with_short_text("×"),
            Some((None, _)) => Chip::solid("direct", Hue::Plain).with_short_text("0"),
            Some((Some(via), cost)) => {
                let is_down = scope.label(via).down || router.node.link(via).is_none_or(|link| link.cut);
                let hue = Hue::nth(routers.iter().position(|other| other.id == via).unwrap_or(0)).bad_if(is_down);
                let name = scope.name_suffix(via);
                Chip::new(tr!("R{name} ({cost})"), hue, if is_down { Fill::Dashed } else { Fill::Light })
                    .with_short_text(format!("R{name}"))
            }
        };
        Row::new(scope.label(router.id), hosts.iter().filter(|_| router.state.is_some()).map(cell))
    };
    let tables = Grid::table(hosts.iter().map(|host| scope.name(host.id)), routers.iter().map(row).collect());
    let window = |(index, host): (usize, &Instance<Host>)| {
        let samples = scope.samples_of(Source::Node(host.id), &[WINDOW_METRIC], LOG_WINDOW_DURATION);
        let points = samples.iter().map(Sample::point).collect();
        Series { name: scope.name(host.id).to_owned(), hue: Hue::nth(index), points, is_line: false }
    };
    let windows = hosts.iter().filter(|host| host.config.role == HostRole::Server).enumerate().map(window).collect();
    vec![
        Panel::new(
            "routes",
            PanelPriority::Main,
            "Routing tables",
            "The next hop toward each host, and the cost",
            tables,
        ),
        Panel::new(
            "congestion-window",
            PanelPriority::Main,
            "TCP congestion window",
            "",
            scope.plot(LOG_WINDOW_DURATION, "", windows),
        ),
    ]
}
