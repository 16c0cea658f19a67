//! An end host: a TCP client that downloads by name, a TCP server, or a DNS server. A host starts out knowing only its
//! router and the address of a DNS server.

use crate::common::health;
use crate::model::{Fact, Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Look, Micros, NodeId, Port, Stream, Table, Time, Work};

use super::protocol::{Load, Message as Packet, Told};
use super::router::Router;
use super::tcp::{self, Congestion, Duplicates, Outcome, Receiver, Rules, Segment, Sender};

/// The interval between a host's heartbeats to its router.
pub const HERE: Micros = Micros::ms(500);
/// The interval between a server's DNS registrations.
const REGISTER_INTERVAL: Micros = Micros::secs(1);
/// The lifetime of a registration, in multiples of [`REGISTER_INTERVAL`].
const REGISTRATION_LIFETIME: u64 = 3;
/// The retry interval for DNS queries, and the initial one for download requests, which doubles with each retry.
const RETRY_INTERVAL: Micros = Micros::secs(1);
/// The maximum number of names in a DNS server or a client's cache. Further ones are ignored.
const MAX_NAMES: usize = 4_096;
/// The maximum number of servers per name. Further ones are ignored.
const MAX_SERVERS: usize = 64;

crate::choice! {
    /// The role of a host.
    pub enum Role {
        /// Resolves a name and downloads streams from the server that has it.
        Client = "client",
        /// Registers its name and sends a stream to each client that requests one.
        Server = "server",
        /// Answers DNS queries with the address of a registered server.
        Names = "names",
    }
}

crate::config! {
    /// Settings of a host.
    pub struct HostConfig {
        /// Role of the host: client, server or DNS server.
        role: Role = Role::Client, in 0, 0, "";
        /// client, server: Node number of the DNS server.
        names: u32 = 0, in 0, 100_000, "";
        /// client, server: Numeric DNS name that a client resolves or a server registers.
        name: u32 = 1, in 0, 1_000_000, "";
        /// client: Start time of the first download.
        start: Micros = Micros::ZERO, in 0.0, 86_400.0, "";
        /// client: Length of a stream, in segments. 0 means unlimited.
        size: u32 = 60, in 0, 1_000_000, "";
        /// client: Delay between downloads.
        pause: Micros = Micros::secs(1), in 0.0, 3600.0, "";
        /// client: Time without a new segment after which the client abandons the connection.
        patience: Micros = Micros::secs(10), in 0.1, 3600.0, "";
        /// client: Handling of duplicate segments.
        duplicates: Duplicates = Duplicates::Drop, in 0, 0, "";
        /// server: Congestion control algorithm.
        congestion: Congestion = Congestion::Reno, in 0, 0, "";
        /// server: Receive window: the maximum number of unacknowledged segments.
        window: u32 = 64, in 1, 1_000, "";
        /// server: Minimum retransmission timeout (RTO).
        least: Micros = Micros::secs(1), in 0.001, 60.0, "";
        /// dns: Time for which a client may cache an answer. 0 disables caching.
        keeps: Micros = Micros::secs(5), in 0.0, 86_400.0, "";
        /// Initial time to live (TTL) of a packet, in router hops.
        ttl: u32 = 64, in 1, 255, "";
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Here,
    /// Renews the DNS registration.
    Register,
    Next,
    Ask,
    Get,
    /// Abandons a download that makes no progress.
    Patience,
    /// TCP's retransmission timeout.
    Stream(tcp::Timer),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum ClientState {
    Nothing,
    Resolving { id: u64 },
    Downloading { from: NodeId, connection: u64, receiver: Receiver, since: Time, wait: Micros },
}

#[derive(Clone, Debug, Hash)]
pub struct Host {
    state: ClientState,
    /// The ID of the last query or connection.
    number: u64,
    /// Each name's address and expiry time.
    cache: Table<u32, (NodeId, Time)>,
    sender: Sender,
    /// On a DNS server, the servers registered for each name and their expiry times.
    registered: Table<u32, Vec<(NodeId, Time)>>,
    complete: u64,
    handed: u64,
    abandoned: u64,
}

/// The port for TCP, which wraps segments in packets and sends them through the router.
struct TcpPort<'c, 'a> {
    cx: &'c mut Context<'a, Host>,
}

impl Port for TcpPort<'_, '_> {
    type Message = Segment;
    type Timer = tcp::Timer;
    type Write = ();
    fn id(&self) -> NodeId {
        self.cx.id()
    }
    fn now(&self) -> Time {
        self.cx.now()
    }
    fn rng(&mut self) -> &mut Stream {
        self.cx.rng()
    }
    fn send(&mut self, to: NodeId, segment: Segment) {
        send(self.cx, to, Load::Segment(segment));
    }
    fn set(&mut self, timer: tcp::Timer, span: Micros) {
        self.cx.set(Timer::Stream(timer), span);
    }
    fn cancel(&mut self, timer: &tcp::Timer) {
        self.cx.cancel(&Timer::Stream(*timer));
    }
    fn persist(&mut self, (): (), _: Option<tcp::Timer>) {}
    fn note(&mut self, line: String) {
        self.cx.note(line);
    }
}

fn send(cx: &mut Context<Host>, to: NodeId, load: Load) {
    let (from, ttl) = (cx.id(), cx.config().ttl);
    if let Some(router) = cx.peers_of(Router::KIND).next() {
        cx.send(router, Packet::Packet { from, to, ttl, load }.into());
    }
}

fn rules(config: &HostConfig) -> Rules {
    Rules { congestion: config.congestion, window: config.window, least: config.least }
}

fn measure(cx: &mut Context<Host>, outcome: Outcome) {
    for _ in 0..outcome.sent + outcome.again {
        cx.measure("pieces sent", 1);
    }
    for _ in 0..outcome.again {
        cx.measure("sent again", 1);
    }
    if outcome.timeouts > 0 {
        cx.measure("time-outs", outcome.timeouts);
    }
}

impl Host {
    fn name_server(cx: &Context<Self>) -> NodeId {
        NodeId(cx.config().names)
    }

    /// Returns an ID that no earlier incarnation can have used. It is based on the clock, like TCP's initial sequence
    /// number (RFC 9293, 3.4.1).
    fn number(&mut self, cx: &Context<Self>) -> u64 {
        self.number = (self.number + 1).max(cx.now().0);
        self.number
    }

    /// Starts a download, resolving the name first unless it is cached.
    fn begin(&mut self, cx: &mut Context<Self>) {
        let name = cx.config().name;
        match self.cache.get(&name).copied().filter(|(_, until)| *until > cx.now()) {
            Some((from, _)) => self.get(cx, from),
            None => {
                let id = self.number(cx);
                self.state = ClientState::Resolving { id };
                cx.measure("lookups", 1);
                send(cx, Host::name_server(cx), Load::Query { id, name });
                cx.set(Timer::Ask, RETRY_INTERVAL);
            }
        }
    }

    fn get(&mut self, cx: &mut Context<Self>, from: NodeId) {
        let connection = self.number(cx);
        let since = cx.now();
        self.state =
            ClientState::Downloading { from, connection, receiver: Receiver::new(), since, wait: RETRY_INTERVAL };
        send(cx, from, Load::Segment(Segment::Get { connection, size: cx.config().size }));
        cx.cancel(&Timer::Ask);
        cx.set(Timer::Get, RETRY_INTERVAL);
        cx.set(Timer::Patience, cx.config().patience);
    }

    fn done(&mut self, cx: &mut Context<Self>) {
        self.state = ClientState::Nothing;
        cx.cancel(&Timer::Get);
        cx.cancel(&Timer::Patience);
        cx.set(Timer::Next, cx.config().pause);
    }

    fn piece(&mut self, cx: &mut Context<Self>, from: NodeId, connection: u64, number: u32) {
        let size = cx.config().size;
        let (handed, next, since) = match &mut self.state {
            ClientState::Downloading { from: whose, connection: current, receiver, since, .. }
                if *whose == from && *current == connection =>
            {
                let handed = receiver.on_piece(number, cx.config().duplicates);
                (handed, receiver.next(), *since)
            }
            // The connection is closed, so tell the sender to stop.
            _ => return send(cx, from, Load::Segment(Segment::Ack { connection, next: u32::MAX })),
        };
        cx.cancel(&Timer::Get);
        if !handed.is_empty() {
            cx.set(Timer::Patience, cx.config().patience);
        }
        for piece in handed {
            self.handed += 1;
            cx.measure("delivered", 1);
            cx.fact(Fact::Network(Told::Handed { from, connection, piece }));
        }
        send(cx, from, Load::Segment(Segment::Ack { connection, next }));
        if size > 0 && next >= size {
            self.complete += 1;
            cx.measure("download", cx.now().since(since).0);
            cx.fact(Fact::Network(Told::Complete { from, connection }));
            self.done(cx);
        }
    }

    /// Answers a DNS query with the lowest-numbered server whose registration has not expired.
    fn answer(&mut self, cx: &mut Context<Self>, from: NodeId, id: u64, name: u32) {
        let now = cx.now();
        let of = self.registered.get(&name).map_or(&[][..], Vec::as_slice);
        let address = of.iter().filter(|(_, until)| *until > now).map(|(server, _)| *server).min();
        let keeps = (cx.config().keeps.0 / 1_000).min(u64::from(u32::MAX)) as u32;
        send(cx, from, Load::Answer { id, address, keeps });
    }

    fn register(&mut self, cx: &Context<Self>, from: NodeId, name: u32) {
        let until = cx.now() + Micros(REGISTRATION_LIFETIME * REGISTER_INTERVAL.0);
        if self.registered.len() >= MAX_NAMES && !self.registered.contains_key(&name) {
            return;
        }
        let servers = self.registered.or_insert_with(name, Vec::new);
        let known = servers.iter().position(|(server, _)| *server == from);
        match known {
            Some(index) => servers[index].1 = until,
            None if servers.len() < MAX_SERVERS => servers.push((from, until)),
            None => {}
        }
    }

    fn packet(&mut self, cx: &mut Context<Self>, from: NodeId, load: Load) {
        let role = cx.config().role;
        match load {
            Load::Segment(Segment::Data { connection, number }) if role == Role::Client => {
                self.piece(cx, from, connection, number);
            }
            Load::Segment(segment) if role == Role::Server => {
                let rules = rules(cx.config());
                let outcome = self.sender.on_segment(&mut TcpPort { cx }, &rules, from, segment);
                measure(cx, outcome);
                let window = self.sender.flows().find(|((to, _), _)| *to == from).map(|(_, flow)| flow.window());
                if let (Some(window), Segment::Ack { .. }) = (window, segment) {
                    cx.measure("window", window / 1_000);
                }
            }
            Load::Query { id, name } if role == Role::Names => self.answer(cx, from, id, name),
            Load::Register { name } if role == Role::Names => self.register(cx, from, name),
            Load::Answer { id, address: Some(address), keeps } if self.state == (ClientState::Resolving { id }) => {
                let (name, until) = (cx.config().name, cx.now() + Micros::ms(u64::from(keeps)));
                if self.cache.len() < MAX_NAMES || self.cache.contains_key(&name) {
                    self.cache.insert(name, (address, until));
                }
                self.get(cx, address);
            }
            // ICMP errors may be transient, so they do not abort a connection (RFC 1122, 4.2.3.9). Packets that do not
            // match this host's role are dropped.
            _ => {}
        }
    }
}

impl Component for Host {
    type Message = Message;
    type Config = HostConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        cx.set(Timer::Here, Micros::ZERO);
        match cx.config().role {
            Role::Client => cx.set(Timer::Next, cx.config().start.max(Micros::ms(1))),
            // Wait for routing to converge first.
            Role::Server => cx.set(Timer::Register, REGISTER_INTERVAL),
            Role::Names => {}
        }
        Host {
            state: ClientState::Nothing,
            number: 0,
            cache: Table::new(),
            sender: Sender::default(),
            registered: Table::new(),
            complete: 0,
            handed: 0,
            abandoned: 0,
        }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Internet(Packet::Packet { from, to, load, .. }) if to == cx.id() => self.packet(cx, from, load),
            // Hosts do not forward packets addressed to others.
            Message::Internet(_) => {}
            Message::Health(health::Message::Ping { round }) => cx.send(from, health::Message::Pong { round }.into()),
            other => crate::common::not_understood(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Here => {
                if let Some(router) = cx.peers_of(Router::KIND).next() {
                    cx.send(router, Packet::Here.into());
                }
                cx.set(Timer::Here, HERE);
            }
            Timer::Register => {
                send(cx, Host::name_server(cx), Load::Register { name: cx.config().name });
                cx.set(Timer::Register, REGISTER_INTERVAL);
            }
            Timer::Next | Timer::Ask => self.begin(cx),
            Timer::Get => {
                if let ClientState::Downloading { from, connection, wait, .. } = &mut self.state {
                    *wait = Micros(2 * wait.0);
                    let (from, wait) = (*from, *wait);
                    let get = Segment::Get { connection: *connection, size: cx.config().size };
                    send(cx, from, Load::Segment(get));
                    cx.set(Timer::Get, wait);
                }
            }
            Timer::Patience => {
                if let ClientState::Downloading { from, .. } = self.state {
                    self.abandoned += 1;
                    cx.measure("given up", 1);
                    cx.fact(Fact::Network(Told::Abandoned { from }));
                    self.done(cx);
                }
            }
            Timer::Stream(timer) => {
                let rules = rules(cx.config());
                let outcome = self.sender.on_timer(&mut TcpPort { cx }, &rules, timer);
                measure(cx, outcome);
            }
        }
    }

    fn look(&self, config: &HostConfig) -> Look {
        let mut lines = Vec::new();
        let role = match config.role {
            Role::Client => {
                let what = match &self.state {
                    ClientState::Nothing => "nothing".to_owned(),
                    ClientState::Resolving { .. } => tr!("DNS answer for name {}", config.name),
                    ClientState::Downloading { from, receiver, .. } => tr!("segment {} from {from}", receiver.next()),
                };
                lines.extend([
                    ("waiting for", what),
                    ("segments delivered", self.handed.to_string()),
                    ("downloads", self.complete.to_string()),
                    ("abandoned", self.abandoned.to_string()),
                ]);
                let known = self.cache.iter().take(8);
                lines.extend(known.map(|(name, (who, until))| ("DNS cache", tr!("{name}: {who}, until {until}"))));
                match &self.state {
                    ClientState::Downloading { receiver, .. } => tr!("received {}", receiver.next()),
                    ClientState::Resolving { .. } => "resolving".to_owned(),
                    ClientState::Nothing => "waits".to_owned(),
                }
            }
            Role::Server => {
                for ((to, _), flow) in self.sender.flows().take(8) {
                    let (whole, tenth) = (flow.window() / 1_000, flow.window() % 1_000 / 100);
                    let (next, timeout) = (flow.acknowledged(), flow.timeout());
                    lines.push(("connection", tr!("{to}: acked {next}, cwnd {whole}.{tenth}, RTO {timeout}")));
                }
                tr!("serving {}", self.sender.flows().count())
            }
            Role::Names => {
                for (name, servers) in self.registered.iter().take(8) {
                    let who: Vec<String> = servers.iter().map(|(server, _)| server.to_string()).collect();
                    lines.push(("DNS record", tr!("{name}: {}", who.join(" "))));
                }
                "DNS server".to_owned()
            }
        };
        Look { role: role.into(), star: false, ready: true, lines, log: Vec::new() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Here => "heartbeat",
            Timer::Register => "DNS registration",
            Timer::Next => "next download",
            Timer::Ask => "DNS retry",
            Timer::Get => "request retry",
            Timer::Patience => "connection timeout",
            Timer::Stream(_) => "retransmission timeout",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl Placeable for Host {
    const KIND: &'static str = "host";
    const TITLE: &'static str = "Host";
    const ABOUT: &'static str = "An end system on a routed network: a TCP client, a TCP server or a DNS server.";
    const GLYPH: Glyph = Glyph::Client;
    const FAMILY: Family = Family::People;
    const TALKS_TO: &'static [&'static str] = &[Router::KIND];
    const METRICS: &'static [Metric] = &[
        Metric::count("pieces sent"),
        Metric::count("sent again"),
        Metric::count("time-outs"),
        Metric::count("lookups"),
        Metric::count("delivered"),
        Metric::duration("download"),
        Metric::amount("window", "segments"),
        Metric::count("given up"),
    ];
    const EVENTS: &'static [&'static str] = &["handed", "complete", "gave-up"];
}
