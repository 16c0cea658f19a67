//! Distance-vector routing, as in RIP version 2 (Malkin, RFC 2453; Bellman 1957, Ford and Fulkerson 1962).
//!
//! A router knows only the distance and the next hop to each host. It advertises its whole table to its neighbors every
//! 30 s and sends triggered updates soon after a change. A neighbor adopts any shorter route. A route that is not
//! refreshed for 180 s becomes unreachable and is deleted 120 s later. Here `update` stands for the 30 s, and the other
//! timers scale with it.
//!
//! A distance does not reveal whether a neighbor's route leads back through this router, so two routers can keep
//! adopting each other's routes and count to infinity. Omitting a route from updates to its next hop (split horizon),
//! or advertising it there as unreachable (poisoned reverse), prevents loops of two routers but not of three. Treating
//! 16 as infinity bounds the remaining cases.
//!
//! Simplifications: destinations are hosts rather than networks, every hop costs 1, and messages have no size limit.

use std::rc::Rc;

use crate::model::{Family, Form, Wire};
use crate::sim::{Micros, NodeId, Port, Table, Time};

/// The maximum number of destinations in a routing table. Further ones are ignored.
pub const MAX_ROUTES: usize = 1_000;

crate::choice! {
    /// How a router advertises a route to the neighbor from which it learned that route.
    pub enum Horizon {
        /// Poisoned reverse: a route is advertised back to its next hop as unreachable.
        Poisoned = "poisoned-reverse",
        /// Split horizon: a route is not advertised back to its next hop.
        Split = "split",
        /// Injected bug: a route is advertised back to its next hop, so two routers can form a loop.
        None = "none",
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rules {
    /// The interval between full updates.
    pub update: Micros,
    /// How a route is advertised to its own next hop.
    pub horizon: Horizon,
    /// The distance that counts as unreachable.
    pub infinity: u32,
    /// Whether changes are sent in triggered updates.
    pub triggered: bool,
}

/// A message between routers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// The sender's distance to each destination, sorted by destination.
    Response(Rc<[(NodeId, u32)]>),
}

impl Wire for Message {
    const FAMILY: Family = Family::Control;
    fn name(&self) -> &'static str {
        "Response"
    }
    fn form(&self) -> Form {
        Form::Beat
    }
    fn bytes(&self) -> u32 {
        let Message::Response(entries) = self;
        // 32 bytes of RIP, UDP and IP headers, plus 20 per entry.
        32 + 20 * entries.len() as u32
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        let Message::Response(entries) = self;
        let told: Vec<String> = entries.iter().take(8).map(|(to, metric)| tr!("{to}: {metric}")).collect();
        vec![("metrics", told.join(" "))]
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Sends a full update.
    Update,
    /// Sends the changed routes.
    Triggered,
    /// Expires routes that have not been refreshed.
    Sweep,
}

/// A route to a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Route {
    pub metric: u32,
    /// The next hop, or `None` if the host is directly attached.
    pub via: Option<NodeId>,
    /// When the route expires or, if it is already unreachable, is deleted.
    until: Time,
    /// Whether the route has changed since it was last advertised.
    changed: bool,
}

/// A route change: destination, next hop (`None` if unreachable) and cost.
pub type News = (NodeId, Option<NodeId>, u32);

/// The distance-vector state of one router.
#[derive(Clone, Debug, Default, Hash)]
pub struct Router {
    table: Table<NodeId, Route>,
    news: Vec<News>,
}

impl Router {
    /// Starts the update and expiry timers.
    pub fn start<P: Port<Message = Message, Timer = Timer>>(&mut self, port: &mut P, rules: &Rules) {
        // Jitter keeps the routers from sending at the same time.
        let first = port.rng().below(rules.update.0.max(1));
        port.set(Timer::Update, Micros(first));
        port.set(Timer::Sweep, Micros(rules.update.0 / 6));
    }

    /// Returns the routes, sorted by destination.
    pub fn routes(&self) -> impl Iterator<Item = (NodeId, &Route)> {
        self.table.iter().map(|(to, route)| (*to, route))
    }

    /// Returns the next hop toward a host that is not directly attached.
    pub fn next(&self, to: NodeId, rules: &Rules) -> Option<NodeId> {
        self.table.get(&to).filter(|route| route.metric < rules.infinity).and_then(|route| route.via)
    }

    pub fn news(&mut self) -> Vec<News> {
        std::mem::take(&mut self.news)
    }

    fn put<P: Port<Message = Message, Timer = Timer>>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        to: NodeId,
        route: Route,
    ) {
        if self.table.len() >= MAX_ROUTES && !self.table.contains_key(&to) {
            return;
        }
        self.table.insert(to, Route { changed: true, ..route });
        let via = (route.metric < rules.infinity).then(|| route.via.unwrap_or(to));
        self.news.push((to, via, route.metric));
        if rules.triggered {
            // A delay of 1 to 5 s (for a 30 s update interval) batches several changes.
            let after = rules.update.0 / 30 + port.rng().below(rules.update.0 * 2 / 15 + 1);
            port.set(Timer::Triggered, Micros(after));
        }
    }

    /// Sets the directly attached hosts that are up.
    pub fn attached<P: Port<Message = Message, Timer = Timer>>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        hosts: &[NodeId],
    ) {
        let (now, until) = (port.now(), Time(u64::MAX));
        let gone: Vec<NodeId> = self
            .table
            .iter()
            .filter(|(to, route)| route.via.is_none() && route.metric < rules.infinity && !hosts.contains(to))
            .map(|(to, _)| *to)
            .collect();
        for to in gone {
            let until = now + Micros(4 * rules.update.0);
            self.put(port, rules, to, Route { metric: rules.infinity, via: None, until, changed: true });
        }
        for to in hosts {
            if self.table.get(to).is_none_or(|route| route.via.is_some() || route.metric != 1) {
                self.put(port, rules, *to, Route { metric: 1, via: None, until, changed: true });
            }
        }
    }

    /// Processes a neighbor's distance vector (RFC 2453, 3.9.2).
    pub fn on_message<P>(&mut self, port: &mut P, rules: &Rules, from: NodeId, message: &Message)
    where
        P: Port<Message = Message, Timer = Timer>,
    {
        let Message::Response(entries) = message;
        let until = port.now() + Micros(6 * rules.update.0);
        for (to, told) in entries.iter() {
            let metric = told.saturating_add(1).min(rules.infinity);
            let new = Route { metric, via: Some(from), until, changed: true };
            match self.table.get(to).copied() {
                None if metric < rules.infinity => self.put(port, rules, *to, new),
                None => {}
                Some(old) if old.via == Some(from) && old.metric == metric => {
                    let until = if metric < rules.infinity { until } else { old.until };
                    self.table.insert(*to, Route { until, ..old });
                }
                // An update from the current next hop always applies, even if the route gets worse.
                Some(old) if old.via == Some(from) && metric >= rules.infinity => {
                    let until = port.now() + Micros(4 * rules.update.0);
                    self.put(port, rules, *to, Route { until, ..new });
                }
                Some(old) if old.via == Some(from) || metric < old.metric => self.put(port, rules, *to, new),
                Some(_) => {}
            }
        }
    }

    pub fn on_timer<P>(&mut self, port: &mut P, rules: &Rules, timer: Timer, neighbours: &[NodeId])
    where
        P: Port<Message = Message, Timer = Timer>,
    {
        match timer {
            Timer::Update => {
                self.advertise(port, rules, neighbours, false);
                // 30 s ± 5 s.
                let spread = rules.update.0 / 3;
                let after = rules.update.0 - spread / 2 + port.rng().below(spread + 1);
                port.set(Timer::Update, Micros(after));
            }
            Timer::Triggered => self.advertise(port, rules, neighbours, true),
            Timer::Sweep => {
                self.sweep(port, rules);
                port.set(Timer::Sweep, Micros(rules.update.0 / 6));
            }
        }
    }

    fn advertise<P>(&mut self, port: &mut P, rules: &Rules, neighbours: &[NodeId], changes: bool)
    where
        P: Port<Message = Message, Timer = Timer>,
    {
        for neighbour in neighbours {
            let told = self.table.iter().filter(|(_, route)| route.changed || !changes).filter_map(|(to, route)| {
                let back = route.via == Some(*neighbour);
                match rules.horizon {
                    Horizon::Poisoned if back => Some((*to, rules.infinity)),
                    Horizon::Split if back => None,
                    _ => Some((*to, route.metric.min(rules.infinity))),
                }
            });
            let told: Rc<[(NodeId, u32)]> = told.collect();
            if !told.is_empty() {
                port.send(*neighbour, Message::Response(told));
            }
        }
        for route in self.table.values_mut() {
            route.changed = false;
        }
    }

    fn sweep<P: Port<Message = Message, Timer = Timer>>(&mut self, port: &mut P, rules: &Rules) {
        let now = port.now();
        let over: Vec<(NodeId, Route)> =
            self.table.iter().filter(|(_, route)| route.until <= now).map(|(to, route)| (*to, *route)).collect();
        for (to, route) in over {
            if route.metric >= rules.infinity {
                self.table.remove(&to);
            } else {
                let until = now + Micros(4 * rules.update.0);
                self.put(port, rules, to, Route { metric: rules.infinity, until, ..route });
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::testing::Desk;

    const RULES: Rules = Rules { update: Micros::secs(30), horizon: Horizon::Poisoned, infinity: 16, triggered: true };
    const HOST: NodeId = NodeId(9);

    fn mock_port(id: u32) -> Desk<Message, Timer, ()> {
        Desk::new(id)
    }

    fn response(metric: u32) -> Message {
        Message::Response([(HOST, metric)].into())
    }

    #[test]
    fn adopts_shorter_routes_and_all_updates_from_the_next_hop() {
        let (mut port, mut router) = (mock_port(1), Router::default());
        router.on_message(&mut port, &RULES, NodeId(2), &response(3));
        router.on_message(&mut port, &RULES, NodeId(3), &response(1));
        assert_eq!(router.next(HOST, &RULES), Some(NodeId(3)));
        // A route of equal cost changes nothing.
        router.on_message(&mut port, &RULES, NodeId(2), &response(1));
        assert_eq!(router.next(HOST, &RULES), Some(NodeId(3)));
        router.on_message(&mut port, &RULES, NodeId(3), &response(7));
        assert_eq!(router.news(), [(HOST, Some(NodeId(2)), 4), (HOST, Some(NodeId(3)), 2), (HOST, Some(NodeId(3)), 8)]);
        router.on_message(&mut port, &RULES, NodeId(3), &response(16));
        assert_eq!((router.next(HOST, &RULES), router.news()), (None, vec![(HOST, None, 16)]));
    }

    #[test]
    fn horizon_controls_routes_advertised_to_the_next_hop() {
        for (horizon, back) in [(Horizon::Poisoned, Some(16)), (Horizon::Split, None), (Horizon::None, Some(2))] {
            let (mut port, mut router, rules) = (mock_port(1), Router::default(), Rules { horizon, ..RULES });
            router.on_message(&mut port, &rules, NodeId(2), &response(1));
            router.on_timer(&mut port, &rules, Timer::Update, &[NodeId(2), NodeId(3)]);
            let mut expected: Vec<(NodeId, Message)> =
                back.map(|metric| (NodeId(2), response(metric))).into_iter().collect();
            expected.push((NodeId(3), response(2)));
            assert_eq!(port.sent(), expected);
        }
    }

    #[test]
    fn stale_routes_expire_and_are_deleted() {
        let (mut port, mut router) = (mock_port(1), Router::default());
        router.on_message(&mut port, &RULES, NodeId(2), &response(1));
        port.now = Time(179_000_000);
        router.on_timer(&mut port, &RULES, Timer::Sweep, &[]);
        assert_eq!(router.next(HOST, &RULES), Some(NodeId(2)));
        port.now = Time(180_000_000);
        router.on_timer(&mut port, &RULES, Timer::Sweep, &[]);
        assert_eq!((router.next(HOST, &RULES), router.routes().count()), (None, 1));
        port.now = Time(300_000_000);
        router.on_timer(&mut port, &RULES, Timer::Sweep, &[]);
        assert_eq!(router.routes().count(), 0);
    }

    #[test]
    fn two_routers_count_to_infinity_without_split_horizon() {
        let rules = Rules { horizon: Horizon::None, ..RULES };
        let (mut ports, mut routers) = ([mock_port(0), mock_port(1)], [Router::default(), Router::default()]);
        routers[0].attached(&mut ports[0], &rules, &[HOST]);
        let mut metrics = Vec::new();
        for round in 0..20 {
            for (me, other) in [(0, 1), (1, 0)] {
                routers[me].on_timer(&mut ports[me], &rules, Timer::Update, &[NodeId(other as u32)]);
                for (_, message) in ports[me].sent() {
                    routers[other].on_message(&mut ports[other], &rules, NodeId(me as u32), &message);
                }
            }
            if round == 0 {
                // The host is gone, but the neighbor does not know yet.
                routers[0].attached(&mut ports[0], &rules, &[]);
                routers[1].on_timer(&mut ports[1], &rules, Timer::Update, &[NodeId(0)]);
                for (_, message) in ports[1].sent() {
                    routers[0].on_message(&mut ports[0], &rules, NodeId(1), &message);
                }
            }
            metrics.push(routers[0].routes().next().map_or(0, |(_, route)| route.metric));
        }
        assert_eq!(metrics[..8], [3, 5, 7, 9, 11, 13, 15, 16]);
    }
}
