//! Failure domains, and the availability that redundancy buys.

use crate::model::ComponentKind;
use crate::model::state::{
    Bar, Chip, Fault, Fill, Grid, Hue, Instance, LOG_WINDOW_DURATION, Label, Lanes, Panel, PanelPriority, Row, Scope,
    Span, Widget, format_percent, ratio,
};
use crate::sim::{CompactSort, Micros, NodeId, SortedMap, Time};

use super::super::generator::LoadGenerator;
use super::super::server::Server;

const OUTAGE_WINDOW: Micros = Micros::secs(60);

pub fn panels(scope: &Scope, servers: &[Instance<Server>]) -> Vec<Panel> {
    if servers.iter().all(|server| server.node.zone.is_none()) {
        return Vec::new();
    }
    let mut zones: SortedMap<u16, Vec<NodeId>> = SortedMap::new();
    for (id, node) in
        scope.nodes().take(256).filter(|(_, node)| !matches!(node.kind, LoadGenerator::KIND | "kv-client"))
    {
        node.zone.into_iter().for_each(|zone| zones.or_default(zone).push(id));
    }
    let row = |(zone, members): (&u16, &Vec<NodeId>)| {
        let zone = scope.world.zones().get(*zone)?;
        let is_failed = |id: &NodeId| {
            scope.label(*id).down || scope.world.node(*id).is_some_and(|node| node.links.iter().all(|link| link.cut))
        };
        let chip = |id: &NodeId| {
            Chip::new(
                scope.name(*id),
                Hue::Good.bad_if(is_failed(id)),
                if is_failed(id) { Fill::Dashed } else { Fill::Solid },
            )
        };
        let up = members.iter().filter(|id| !is_failed(id)).count();
        let label = Label::new(&zone.name).note(tr!("{up} of {} up", members.len()), Hue::Plain.bad_if(up == 0));
        Some(Row::new(label, members.iter().map(chip)))
    };
    let rows = Grid::lists(zones.iter().filter_map(row).collect());
    let domains =
        Panel::new("zones", PanelPriority::Main, "Failure domains", "The nodes of each zone can fail together", rows);
    [domains].into_iter().chain(availability_panel(scope, servers)).chain(outages_panel(scope, servers)).collect()
}

/// Compares the measured availability with the formula, if a server calls all replicas and needs only one.
fn availability_panel(scope: &Scope, servers: &[Instance<Server>]) -> Option<Panel> {
    let (front, replicas) = servers.split_first()?;
    if front.config.quorum != 1 || (front.config.fanout as usize) < replicas.len() {
        return None;
    }
    let from = scope.ago(LOG_WINDOW_DURATION);
    let is_down = |id: NodeId, at: Time| {
        scope.faults().iter().any(|fault| {
            fault.node == id && !matches!(fault.name, "slow" | "faulty") && (fault.from..=fault.to).contains(&at)
        })
    };
    const SAMPLES: u64 = 200;
    let times = || (1..=SAMPLES).map(|sample| Time(from.0 + scope.now().since(from).0 * sample / SAMPLES));
    let uptime = |up: &dyn Fn(Time) -> bool| ratio(times().filter(|at| up(*at)).count() as u64, SAMPLES);
    let single = replicas.iter().map(|replica| uptime(&|at| !is_down(replica.id, at))).sum::<f32>()
        / replicas.len().max(1) as f32;
    let formula = 1.0 - replicas.iter().map(|_| 1.0 - single).product::<f32>();
    let any = uptime(&|at| replicas.iter().any(|replica| !is_down(replica.id, at)));
    let bar = |name: &str, share: f32, hue| Bar::new(Label::new(name), share, hue, format_percent(share));
    let bars = vec![
        bar("one replica", single, Hue::Plain),
        bar("formula", formula, Hue::Series(0)),
        bar("any replica", any, Hue::Good.bad_if(any < formula - 0.05)),
    ];
    let note = tr!("Last 10 s · independent failures give 1 − (1 − a)^{}", replicas.len());
    Some(Panel::new("availability", PanelPriority::Main, "Availability", note, Widget::Bars(bars)))
}

/// Shows when each replica was down, and when too few were up for the server that calls them all.
fn outages_panel(scope: &Scope, servers: &[Instance<Server>]) -> Option<Panel> {
    let (front, replicas) = servers.split_first()?;
    let quorum = front.config.quorum as usize;
    if quorum == 0 || (front.config.fanout as usize) < replicas.len() {
        return None;
    }
    let from = scope.ago(OUTAGE_WINDOW);
    let mut outages: Vec<&Fault> = scope.faults().iter().filter(|fault| fault.is_crash() || fault.is_pause()).collect();
    outages.retain(|fault| fault.to > from && replicas.iter().any(|replica| replica.id == fault.node));
    let mut changes = vec![from.0, scope.now().0];
    for fault in &outages {
        changes.extend([fault.from.max(from).0, fault.to.0]);
    }
    changes.compact_sort();
    changes.dedup();

    let uptime = Span::new(from, scope.now(), Chip::light("", Hue::Good));
    let mut service = vec![uptime.clone()];
    for pair in changes.windows(2) {
        let (start, end) = (Time(pair[0]), Time(pair[1]));
        let down = outages.iter().filter(|fault| fault.from <= start && end <= fault.to).count();
        if replicas.len().saturating_sub(down) >= quorum {
            continue;
        }
        match service[1..].last_mut() {
            Some(last) if last.to == start => last.to = end,
            _ => service.push(Span::new(start, end, Chip::solid("", Hue::Bad))),
        }
    }
    let mut lanes = Vec::new();
    for replica in replicas {
        // The lane itself shows that the replica is down.
        let label = Label { note: String::new(), ..scope.label(replica.id) };
        lanes.push(scope.lane(label, vec![uptime.clone()]));
    }
    lanes.push(scope.lane(Label::new(tr!("whole site")), service));
    let lanes = Lanes { from, to: from + OUTAGE_WINDOW, lanes, arrows: Vec::new() };
    Some(Panel::new("outages", PanelPriority::Main, "Outages of the last minute", "", Widget::Lanes(lanes)))
}
