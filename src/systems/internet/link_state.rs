//! Link-state routing, as in OSPF (Moy, RFC 2328; first used in the ARPANET: McQuillan, Richer and Rosen 1980).
//!
//! A router sends hellos to its neighbors and lists those that respond in its link-state advertisement (LSA), which has
//! an increasing sequence number. LSAs are flooded: a router that receives a newer one stores it, acknowledges it, and
//! retransmits it to its other neighbors until they acknowledge it. An older LSA is answered with the newer one. All
//! routers thus get the same topology, and each computes its own shortest paths (Dijkstra 1959).
//!
//! Simplifications: there is one area. Links are point-to-point, so there is no designated router. A new neighbor
//! receives the whole database instead of requesting what it lacks. LSAs do not age: that of a failed router stays but
//! is unused, because no neighbor confirms its links. Every link costs 1.

use std::rc::Rc;

use crate::model::{Family, Form, Wire};
use crate::sim::{Micros, NodeId, Port, Table, Time};

use super::distance_vector::News;

/// The maximum number of LSAs in the database. Further ones are ignored.
pub const MAX_ADVERTISEMENTS: usize = 1_000;
/// The number of missed hellos after which a neighbor is declared failed (RouterDeadInterval).
pub const DEAD: u64 = 4;

/// A link-state advertisement (LSA). Of two with the same origin, the one that compares greater is newer.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Advertisement {
    pub origin: NodeId,
    /// Increases with each LSA from this origin.
    pub sequence: u64,
    /// The origin's adjacent routers, sorted.
    pub routers: Rc<[NodeId]>,
    /// The directly attached hosts that are up, sorted.
    pub hosts: Rc<[NodeId]>,
}

/// A message between routers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// A heartbeat that lists the neighbors from which the sender receives hellos.
    Hello(Rc<[NodeId]>),
    /// LSAs to install if they are newer than the receiver's.
    Update(Rc<[Advertisement]>),
    /// Acknowledges LSAs by origin and sequence number.
    Acknowledge(Rc<[(NodeId, u64)]>),
}

impl Wire for Message {
    const FAMILY: Family = Family::Control;
    fn name(&self) -> &'static str {
        match self {
            Message::Hello(_) => "Hello",
            Message::Update(_) => "LinkStateUpdate",
            Message::Acknowledge(_) => "LinkStateAcknowledgment",
        }
    }
    fn form(&self) -> Form {
        match self {
            Message::Hello(_) => Form::Beat,
            Message::Update(_) => Form::Request,
            Message::Acknowledge(_) => Form::Accept,
        }
    }
    fn bytes(&self) -> u32 {
        match self {
            Message::Hello(heard) => 64 + 4 * heard.len() as u32,
            Message::Update(all) => {
                48 + all.iter().map(|one| 24 + 12 * (one.routers.len() + one.hosts.len()) as u32).sum::<u32>()
            }
            Message::Acknowledge(all) => 44 + 20 * all.len() as u32,
        }
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        let names = |nodes: &[NodeId]| nodes.iter().map(NodeId::to_string).collect::<Vec<_>>().join(" ");
        match self {
            Message::Hello(heard) => vec![("hears", names(heard))],
            Message::Update(all) => {
                let told = |one: &Advertisement| tr!("{} no. {}", one.origin, one.sequence);
                vec![("advertisements", all.iter().take(8).map(told).collect::<Vec<_>>().join(", "))]
            }
            Message::Acknowledge(all) => {
                let told = |(origin, sequence): &(NodeId, u64)| tr!("{origin} no. {sequence}");
                vec![("advertisements", all.iter().take(8).map(told).collect::<Vec<_>>().join(", "))]
            }
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Sends hellos and detects failed neighbors.
    Hello,
    /// Retransmits unacknowledged LSAs.
    Retransmit,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Neighbour {
    heard: Time,
    /// Whether the link is two-way: the neighbor's hello lists this router.
    two_way: bool,
    /// The origins of the LSAs that the neighbor has not acknowledged, sorted.
    unacked: Vec<NodeId>,
}

/// The link-state database and routing table of one router.
#[derive(Clone, Debug, Default, Hash)]
pub struct Router {
    neighbours: Table<NodeId, Neighbour>,
    database: Table<NodeId, Advertisement>,
    hosts: Vec<NodeId>,
    /// The next hop and cost for each host.
    routes: Table<NodeId, (NodeId, u32)>,
    news: Vec<News>,
}

impl Router {
    /// Starts the timers and originates the first LSA.
    pub fn start<P: Port<Message = Message, Timer = Timer>>(&mut self, port: &mut P, hello: Micros) {
        let first = port.rng().below(hello.0.max(1));
        port.set(Timer::Hello, Micros(first));
        port.set(Timer::Retransmit, hello);
        self.originate(port);
    }

    /// Returns the next hop and cost for each destination.
    pub fn routes(&self) -> impl Iterator<Item = (NodeId, (NodeId, u32))> {
        self.routes.iter().map(|(to, route)| (*to, *route))
    }

    /// Returns the next hop toward a host that is not directly attached.
    pub fn next(&self, to: NodeId) -> Option<NodeId> {
        self.routes.get(&to).map(|(via, _)| *via).filter(|via| *via != to)
    }

    /// Returns the number of LSAs in the database.
    pub fn advertisements(&self) -> usize {
        self.database.len()
    }

    pub fn news(&mut self) -> Vec<News> {
        std::mem::take(&mut self.news)
    }

    /// Sets the directly attached hosts that are up.
    pub fn attached<P: Port<Message = Message, Timer = Timer>>(&mut self, port: &mut P, hosts: &[NodeId]) {
        if self.hosts != hosts {
            self.hosts = hosts.to_vec();
            self.originate(port);
        }
    }

    /// Originates a new LSA for this router.
    fn originate<P: Port<Message = Message, Timer = Timer>>(&mut self, port: &mut P) {
        let me = port.id();
        let sequence = self.database.get(&me).map_or(0, |own| own.sequence) + 1;
        let routers = self.neighbours.iter().filter(|(_, one)| one.two_way).map(|(id, _)| *id).collect();
        let own = Advertisement { origin: me, sequence, routers, hosts: self.hosts.as_slice().into() };
        self.install(port, own, None);
    }

    /// Stores a newer LSA and floods it to all neighbors except `from`.
    fn install<P>(&mut self, port: &mut P, new: Advertisement, from: Option<NodeId>)
    where
        P: Port<Message = Message, Timer = Timer>,
    {
        let origin = new.origin;
        if self.database.len() >= MAX_ADVERTISEMENTS && !self.database.contains_key(&origin) {
            return;
        }
        self.database.insert(origin, new.clone());
        let all: Rc<[Advertisement]> = [new].into();
        for (id, neighbour) in self.neighbours.iter_mut().filter(|(id, one)| one.two_way && Some(**id) != from) {
            if let Err(index) = neighbour.unacked.binary_search(&origin) {
                neighbour.unacked.insert(index, origin);
            }
            port.send(*id, Message::Update(all.clone()));
        }
        self.compute(port.id());
    }

    /// Sends the whole database to a new neighbor.
    fn send_database<P: Port<Message = Message, Timer = Timer>>(&mut self, port: &mut P, to: NodeId) {
        let all: Rc<[Advertisement]> = self.database.values().cloned().collect();
        if let Some(neighbour) = self.neighbours.get_mut(&to) {
            neighbour.unacked = all.iter().map(|one| one.origin).collect();
        }
        port.send(to, Message::Update(all));
    }

    pub fn on_message<P>(&mut self, port: &mut P, from: NodeId, message: &Message)
    where
        P: Port<Message = Message, Timer = Timer>,
    {
        match message {
            Message::Hello(heard) => {
                let (now, two_way) = (port.now(), heard.contains(&port.id()));
                let before = self.neighbours.get(&from).is_some_and(|one| one.two_way);
                match self.neighbours.get_mut(&from) {
                    Some(neighbour) => (neighbour.heard, neighbour.two_way) = (now, two_way),
                    None => {
                        // Reply before recording the neighbor. If this router has restarted, a hello that omits the
                        // neighbor shows it that the database was lost. (OSPF uses a new database description, 10.6.)
                        self.hello(port, from);
                        self.neighbours.insert(from, Neighbour { heard: now, two_way, unacked: Vec::new() });
                    }
                }
                if two_way != before {
                    self.originate(port);
                }
                if two_way && !before {
                    self.send_database(port, from);
                }
            }
            Message::Update(all) => self.update(port, from, all),
            Message::Acknowledge(all) => {
                for (origin, sequence) in all.iter() {
                    let current = self.database.get(origin).is_none_or(|one| one.sequence <= *sequence);
                    if let Some(neighbour) = self.neighbours.get_mut(&from).filter(|_| current) {
                        neighbour.unacked.retain(|unacked| unacked != origin);
                    }
                }
            }
        }
    }

    /// Flooding (RFC 2328, 13).
    fn update<P>(&mut self, port: &mut P, from: NodeId, all: &[Advertisement])
    where
        P: Port<Message = Message, Timer = Timer>,
    {
        let (me, mut have, mut newer) = (port.id(), Vec::new(), Vec::new());
        for one in all {
            match self.database.get(&one.origin) {
                // An LSA from before this router restarted is still circulating, possibly with a sequence number that
                // has been reused (13.4).
                Some(own) if one.origin == me && one.sequence >= own.sequence && one != own => {
                    self.database.insert(me, one.clone());
                    self.originate(port);
                }
                Some(known) if one == known => {
                    // An implied acknowledgment.
                    if let Some(neighbour) = self.neighbours.get_mut(&from) {
                        neighbour.unacked.retain(|unacked| *unacked != one.origin);
                    }
                    have.push((one.origin, one.sequence));
                }
                // All routers break a tie in sequence numbers the same way (13.1 compares checksums).
                Some(known) if one < known => newer.push(known.clone()),
                _ => {
                    self.install(port, one.clone(), Some(from));
                    have.push((one.origin, one.sequence));
                }
            }
        }
        if !have.is_empty() {
            port.send(from, Message::Acknowledge(have.into()));
        }
        if !newer.is_empty() {
            port.send(from, Message::Update(newer.into()));
        }
    }

    fn hello<P: Port<Message = Message, Timer = Timer>>(&self, port: &mut P, to: NodeId) {
        port.send(to, Message::Hello(self.neighbours.keys().copied().collect()));
    }

    pub fn on_timer<P>(&mut self, port: &mut P, hello: Micros, timer: Timer, wired: &[NodeId])
    where
        P: Port<Message = Message, Timer = Timer>,
    {
        match timer {
            Timer::Hello => {
                let silent = port.now().0.saturating_sub(DEAD * hello.0);
                let dead: Vec<NodeId> = self
                    .neighbours
                    .iter()
                    .filter(|(id, one)| one.heard.0 < silent || !wired.contains(id))
                    .map(|(id, _)| *id)
                    .collect();
                for id in &dead {
                    self.neighbours.remove(id);
                }
                if !dead.is_empty() {
                    self.originate(port);
                }
                for id in wired {
                    self.hello(port, *id);
                }
                port.set(Timer::Hello, hello);
            }
            Timer::Retransmit => {
                for (id, neighbour) in self.neighbours.iter().filter(|(_, one)| one.two_way && !one.unacked.is_empty())
                {
                    let unacked = neighbour.unacked.iter().filter_map(|origin| self.database.get(origin).cloned());
                    port.send(*id, Message::Update(unacked.collect()));
                }
                port.set(Timer::Retransmit, hello);
            }
        }
    }

    /// Computes shortest paths from this router (Dijkstra 1959). A link counts only if both ends advertise it. Ties go
    /// to the lower-numbered next hop.
    fn compute(&mut self, me: NodeId) {
        // The frontier, with each router's distance and first hop.
        let mut open: Table<NodeId, (u32, NodeId)> = Table::new();
        let mut done: Table<NodeId, (u32, NodeId)> = Table::new();
        open.insert(me, (0, me));
        while let Some((at, (distance, via))) =
            open.iter().map(|(id, distance)| (*id, *distance)).min_by_key(|(id, distance)| (*distance, *id))
        {
            open.remove(&at);
            done.insert(at, (distance, via));
            let Some(here) = self.database.get(&at) else { continue };
            for next in here.routers.iter().filter(|next| !done.contains_key(next)) {
                let told = self.database.get(next).is_some_and(|there| there.routers.contains(&at));
                let way = (distance + 1, if at == me { *next } else { via });
                if told && open.get(next).is_none_or(|known| way < *known) {
                    open.insert(*next, way);
                }
            }
        }
        let mut routes: Table<NodeId, (NodeId, u32)> = Table::new();
        for (at, (distance, via)) in done.iter() {
            for host in self.database.get(at).map_or(&[][..], |here| &here.hosts) {
                let route = (if *at == me { *host } else { *via }, distance + 1);
                if routes.get(host).is_none_or(|known| (route.1, route.0) < (known.1, known.0)) {
                    routes.insert(*host, route);
                }
            }
        }
        for (to, (via, metric)) in routes.iter() {
            if self.routes.get(to) != Some(&(*via, *metric)) {
                self.news.push((*to, Some(*via), *metric));
            }
        }
        for (to, _) in self.routes.iter().filter(|(to, _)| !routes.contains_key(to)) {
            self.news.push((*to, None, 0));
        }
        self.routes = routes;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::testing::Desk;

    const HELLO: Micros = Micros::secs(10);

    /// A ring of routers 0 to n − 1 that delivers messages until none are in flight.
    struct Ring {
        ports: Vec<Desk<Message, Timer, ()>>,
        routers: Vec<Router>,
        cut: Vec<(u32, u32)>,
    }

    impl Ring {
        fn new(count: u32) -> Ring {
            let mut ring = Ring {
                ports: (0..count).map(Desk::new).collect(),
                routers: vec![Router::default(); count as usize],
                cut: Vec::new(),
            };
            for (port, router) in ring.ports.iter_mut().zip(&mut ring.routers) {
                router.start(port, HELLO);
                router.attached(port, &[NodeId(100 + port.id.0)]);
            }
            ring
        }

        fn beat(&mut self) {
            let count = self.ports.len() as u32;
            for me in 0..count {
                let wired = [NodeId((me + 1) % count), NodeId((me + count - 1) % count)];
                self.ports[me as usize].now += HELLO;
                self.routers[me as usize].on_timer(&mut self.ports[me as usize], HELLO, Timer::Hello, &wired);
            }
            loop {
                let sent: Vec<(u32, NodeId, Message)> = (0..count)
                    .flat_map(|me| {
                        self.ports[me as usize].sent().into_iter().map(move |(to, message)| (me, to, message))
                    })
                    .collect();
                if sent.is_empty() {
                    return;
                }
                for (from, to, message) in sent {
                    if !self.cut.contains(&(from.min(to.0), from.max(to.0))) {
                        let to = to.0 as usize;
                        self.routers[to].on_message(&mut self.ports[to], NodeId(from), &message);
                    }
                }
            }
        }

        fn way(&self, from: u32, to: u32) -> Vec<u32> {
            let mut way = vec![from];
            while let Some(next) = self.routers[way[way.len() - 1] as usize].next(NodeId(100 + to)) {
                way.push(next.0);
                assert!(way.len() < 20, "a loop: {way:?}");
            }
            way
        }
    }

    #[test]
    fn databases_converge_and_routes_are_shortest() {
        let mut ring = Ring::new(6);
        for _ in 0..3 {
            ring.beat();
        }
        assert!(ring.routers.iter().all(|router| router.database == ring.routers[0].database));
        assert_eq!((ring.way(0, 2), ring.way(0, 5)), (vec![0, 1, 2], vec![0, 5]));
        ring.cut.push((0, 1));
        for _ in 0..6 {
            ring.beat();
        }
        assert_eq!(ring.way(0, 2), [0, 5, 4, 3, 2]);
    }

    #[test]
    fn restarted_router_resumes_its_sequence_number() {
        let mut ring = Ring::new(4);
        for _ in 0..3 {
            ring.beat();
        }
        let before = ring.routers[1].database.get(&NodeId(0)).expect("the LSA is in the database").sequence;
        ring.routers[0] = Router::default();
        ring.routers[0].start(&mut ring.ports[0], HELLO);
        ring.routers[0].attached(&mut ring.ports[0], &[NodeId(100)]);
        for _ in 0..3 {
            ring.beat();
        }
        assert!(ring.routers[2].database.get(&NodeId(0)).expect("the LSA is in the database").sequence >= before);
        assert_eq!(ring.way(2, 0).len(), 3);
    }

    #[test]
    fn databases_converge_when_a_sequence_number_is_reused() {
        let mut ring = Ring::new(3);
        for _ in 0..3 {
            ring.beat();
        }
        let own = ring.routers[0].database.get(&NodeId(0)).expect("the LSA is in the database").clone();
        for hosts in [[NodeId(1)], [NodeId(900)]] {
            let other = Advertisement { hosts: hosts.into(), ..own.clone() };
            ring.routers[1].database.insert(NodeId(0), other.clone());
            ring.routers[0].on_message(&mut ring.ports[0], NodeId(1), &Message::Update([other].into()));
            ring.beat();
            assert!(ring.routers.iter().all(|router| router.database == ring.routers[0].database));
        }
    }

    #[test]
    fn quickly_restarted_router_receives_the_whole_database() {
        let mut ring = Ring::new(4);
        for _ in 0..3 {
            ring.beat();
        }
        ring.routers[0] = Router::default();
        ring.routers[0].start(&mut ring.ports[0], HELLO);
        // The first hello comes from a neighbor that still lists the restarted router.
        let hello = Message::Hello([NodeId(0), NodeId(2)].into());
        ring.routers[0].on_message(&mut ring.ports[0], NodeId(1), &hello);
        for _ in 0..2 {
            ring.beat();
        }
        assert_eq!(ring.routers[0].database.len(), 4);
        assert_eq!(ring.way(0, 2).len(), 3);
    }

    #[test]
    fn an_older_advertisement_is_answered_with_the_newer() {
        let mut ring = Ring::new(3);
        for _ in 0..3 {
            ring.beat();
        }
        let own = ring.routers[1].database.get(&NodeId(2)).expect("the LSA is in the database").clone();
        let old = Advertisement { sequence: own.sequence - 1, ..own.clone() };
        ring.routers[1].on_message(&mut ring.ports[1], NodeId(0), &Message::Update([old].into()));
        assert_eq!(ring.ports[1].sent(), [(NodeId(0), Message::Update([own].into()))]);
    }
}
