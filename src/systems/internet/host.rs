//! An end host: a TCP client that downloads by name, a TCP server, or a DNS server. A host starts out knowing only its
//! router and the address of a DNS server.

use crate::common::health;
use crate::i18n::Phrase;
use crate::model::{ComponentKind, Event, Family, FixedSetting, FormattedRole, Glyph, Message, Metric, TimerKind};
use crate::sim::{
    Appearance, Component, Context, MappedPort, Micros, NodeId, PortMapping, SortedMap, Time, Unhashed, Work,
};

use super::protocol::{Message as Packet, NetworkEvent, PacketPayload};
use super::router::Router;
use super::tcp::{self, CongestionControl, DuplicatePolicy, Receiver, Segment, SendStats, Sender, TcpConfig};

const DNS_RETRY_TIMER: TimerKind = TimerKind::named("DNS retry");
const REQUEST_RETRY_TIMER: TimerKind = TimerKind::named("request retry");
const RETRANSMISSION_TIMEOUT_TIMER: TimerKind = TimerKind::named("retransmission timeout");
pub(super) const RETRY_TIMERS: &[TimerKind] = &[DNS_RETRY_TIMER, REQUEST_RETRY_TIMER, RETRANSMISSION_TIMEOUT_TIMER];

/// The interval between a host's heartbeats to its router.
pub const HEARTBEAT_INTERVAL: Micros = Micros::ms(500);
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
    pub enum HostRole {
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
        role: HostRole = HostRole::Client;
        /// client, server: Node number of the DNS server.
        names: u32 = 0, in 0, 100_000;
        /// client, server: Numeric DNS name that a client resolves or a server registers.
        name: u32 = 1, in 0, 1_000_000;
        /// client: Start time of the first download.
        start: Micros = Micros::ZERO, in 0.0, 86_400.0;
        /// client: Length of a stream, in segments. 0 means unlimited.
        size: u32 = 60, in 0, 1_000_000;
        /// client: Delay between downloads.
        pause: Micros = Micros::secs(1), in 0.0, 3600.0;
        /// client: Time without a new segment after which the client abandons the connection.
        patience: Micros = Micros::secs(10), in 0.1, 3600.0;
        /// client: Handling of duplicate segments.
        duplicates: DuplicatePolicy = DuplicatePolicy::Drop;
        /// server: Congestion control algorithm.
        congestion: CongestionControl = CongestionControl::Reno;
        /// server: Receive window: the maximum number of unacknowledged segments.
        window: u32 = 64, in 1, 1_000;
        /// server: Minimum retransmission timeout (RTO).
        least: Micros = Micros::secs(1), in 0.001, 60.0;
        /// dns: Time for which a client may cache an answer. 0 disables caching.
        keeps: Micros = Micros::secs(5), in 0.0, 86_400.0;
        /// Initial time to live (TTL) of a packet, in router hops.
        ttl: u32 = 64, in 1, 255;
    }
}

pub(super) const FIXED_SETTINGS: &[FixedSetting] = &[FixedSetting::startup("role"), FixedSetting::startup("start")];

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Heartbeat,
    /// Renews the DNS registration.
    Register,
    NextDownload,
    QueryRetry,
    RequestRetry,
    /// Abandons a download that makes no progress.
    ConnectionTimeout,
    /// TCP's retransmission timeout.
    Tcp(tcp::Timer),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum ClientState {
    Idle,
    Resolving { id: u64 },
    Downloading { server: NodeId, connection: u64, receiver: Receiver, started_at: Time, retry_interval: Micros },
}

#[derive(Clone, Debug, Hash)]
pub struct Host {
    pub(super) state: ClientState,
    /// The ID of the last query or connection.
    last_id: u64,
    /// Each name's address and expiry time.
    pub(super) dns_cache: SortedMap<u32, (NodeId, Time)>,
    pub(super) sender: Sender,
    /// On a DNS server, the servers registered for each name and their expiry times.
    pub(super) dns_records: SortedMap<u32, Vec<(NodeId, Time)>>,
    downloads_completed: u64,
    segments_delivered: u64,
    pub(super) downloads_abandoned: u64,
    /// The length of the stream that the current download asked for, which a later change of the setting cannot raise.
    requested_size: Unhashed<u32>,
}

/// Wraps TCP segments in packets and sends them through the router.
struct TcpMapping;

impl PortMapping<Host> for TcpMapping {
    type Message = Segment;
    type Timer = tcp::Timer;
    type Write = ();

    fn send(&self, cx: &mut Context<Host>, to: NodeId, segment: Segment) {
        send(cx, to, PacketPayload::Segment(segment));
    }
    fn wrap_timer(&self, timer: tcp::Timer) -> Timer {
        Timer::Tcp(timer)
    }
    fn persist(&self, _: &mut Context<Host>, (): (), _: Option<Timer>) {}
}

fn send(cx: &mut Context<Host>, to: NodeId, payload: PacketPayload) {
    let (from, ttl) = (cx.id(), cx.config().ttl);
    if let Some(router) = cx.peers_of(Router::KIND).next() {
        cx.send(router, Packet::Packet { from, to, ttl, load: payload }.into());
    }
}

fn tcp_config(config: &HostConfig) -> TcpConfig {
    TcpConfig { congestion: config.congestion, window: config.window, least: config.least }
}

fn record_metrics(cx: &mut Context<Host>, stats: SendStats) {
    for _ in 0..stats.sent + stats.again {
        cx.measure("pieces sent", 1);
    }
    for _ in 0..stats.again {
        cx.measure("sent again", 1);
    }
    if stats.timeouts > 0 {
        cx.measure("time-outs", stats.timeouts);
    }
}

impl Host {
    fn name_server(cx: &Context<Self>) -> NodeId {
        NodeId(cx.config().names)
    }

    /// Returns an ID that no earlier incarnation can have used. It is based on the clock, like TCP's initial sequence
    /// number (RFC 9293, 3.4.1).
    fn next_id(&mut self, cx: &Context<Self>) -> u64 {
        self.last_id = (self.last_id + 1).max(cx.now().0);
        self.last_id
    }

    /// Starts a download, resolving the name first unless it is cached.
    fn start_download(&mut self, cx: &mut Context<Self>) {
        let name = cx.config().name;
        match self.dns_cache.get(&name).copied().filter(|(_, expires_at)| *expires_at > cx.now()) {
            Some((server, _)) => self.request_download(cx, server),
            None => {
                let id = self.next_id(cx);
                self.state = ClientState::Resolving { id };
                cx.measure("lookups", 1);
                send(cx, Host::name_server(cx), PacketPayload::Query { id, name });
                cx.set(Timer::QueryRetry, RETRY_INTERVAL);
            }
        }
    }

    fn request_download(&mut self, cx: &mut Context<Self>, from: NodeId) {
        let connection = self.next_id(cx);
        let started_at = cx.now();
        self.state = ClientState::Downloading {
            server: from,
            connection,
            receiver: Receiver::new(),
            started_at,
            retry_interval: RETRY_INTERVAL,
        };
        self.requested_size.0 = cx.config().size;
        send(cx, from, PacketPayload::Segment(Segment::Get { connection, size: cx.config().size }));
        cx.cancel(&Timer::QueryRetry);
        cx.set(Timer::RequestRetry, RETRY_INTERVAL);
        cx.set(Timer::ConnectionTimeout, cx.config().patience);
    }

    fn finish_download(&mut self, cx: &mut Context<Self>) {
        self.state = ClientState::Idle;
        cx.cancel(&Timer::RequestRetry);
        cx.cancel(&Timer::ConnectionTimeout);
        cx.set(Timer::NextDownload, cx.config().pause);
    }

    fn on_data(&mut self, cx: &mut Context<Self>, from: NodeId, connection: u64, seq: u32) {
        let (delivered, next, started_at) = match &mut self.state {
            ClientState::Downloading { server, connection: current, receiver, started_at, .. }
                if *server == from && *current == connection =>
            {
                let delivered = receiver.on_data(seq, cx.config().duplicates);
                (delivered, receiver.next(), *started_at)
            }
            // The connection is closed, so tell the sender to stop.
            _ => return send(cx, from, PacketPayload::Segment(Segment::Ack { connection, next: u32::MAX })),
        };
        cx.cancel(&Timer::RequestRetry);
        if !delivered.is_empty() {
            cx.set(Timer::ConnectionTimeout, cx.config().patience);
        }
        for delivered_seq in delivered {
            self.segments_delivered += 1;
            cx.measure("delivered", 1);
            cx.emit(Event::Network(NetworkEvent::Handed { from, connection, piece: delivered_seq }));
        }
        send(cx, from, PacketPayload::Segment(Segment::Ack { connection, next }));
        if [self.requested_size.0, cx.config().size].into_iter().any(|size| size > 0 && next >= size) {
            self.downloads_completed += 1;
            cx.measure("download", cx.now().since(started_at).0);
            cx.emit(Event::Network(NetworkEvent::Complete { from, connection }));
            self.finish_download(cx);
        }
    }

    /// Answers a DNS query with the lowest-numbered server whose registration has not expired.
    fn on_query(&mut self, cx: &mut Context<Self>, from: NodeId, id: u64, name: u32) {
        let now = cx.now();
        let servers = self.dns_records.get(&name).map_or(&[][..], Vec::as_slice);
        let address = servers.iter().filter(|(_, expires_at)| *expires_at > now).map(|(server, _)| *server).min();
        let ttl_ms = (cx.config().keeps.0 / 1_000).min(u64::from(u32::MAX)) as u32;
        send(cx, from, PacketPayload::Answer { id, address, keeps: ttl_ms });
    }

    fn on_register(&mut self, cx: &Context<Self>, from: NodeId, name: u32) {
        let expires_at = cx.now() + Micros(REGISTRATION_LIFETIME * REGISTER_INTERVAL.0);
        if self.dns_records.len() >= MAX_NAMES && !self.dns_records.contains_key(&name) {
            return;
        }
        let servers = self.dns_records.or_insert_with(name, Vec::new);
        let position = servers.iter().position(|(server, _)| *server == from);
        match position {
            Some(index) => servers[index].1 = expires_at,
            None if servers.len() < MAX_SERVERS => servers.push((from, expires_at)),
            None => {}
        }
    }

    fn on_packet(&mut self, cx: &mut Context<Self>, from: NodeId, payload: PacketPayload) {
        let role = cx.config().role;
        match payload {
            PacketPayload::Segment(Segment::Data { connection, number: seq }) if role == HostRole::Client => {
                self.on_data(cx, from, connection, seq);
            }
            PacketPayload::Segment(segment) if role == HostRole::Server => {
                let config = tcp_config(cx.config());
                let stats = self.sender.on_segment(&mut MappedPort { cx, mapping: TcpMapping }, &config, from, segment);
                record_metrics(cx, stats);
                let window = self.sender.flows().find(|((to, _), _)| *to == from).map(|(_, flow)| flow.window());
                if let (Some(window), Segment::Ack { .. }) = (window, segment) {
                    cx.measure("window", window / 1_000);
                }
            }
            PacketPayload::Query { id, name } if role == HostRole::Names => self.on_query(cx, from, id, name),
            PacketPayload::Register { name } if role == HostRole::Names => self.on_register(cx, from, name),
            PacketPayload::Answer { id, address: Some(address), keeps: ttl_ms }
                if self.state == (ClientState::Resolving { id }) =>
            {
                let (name, expires_at) = (cx.config().name, cx.now() + Micros::ms(u64::from(ttl_ms)));
                if self.dns_cache.len() < MAX_NAMES || self.dns_cache.contains_key(&name) {
                    self.dns_cache.insert(name, (address, expires_at));
                }
                self.request_download(cx, address);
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
        cx.set(Timer::Heartbeat, Micros::ZERO);
        match cx.config().role {
            HostRole::Client => cx.set(Timer::NextDownload, cx.config().start.max(Micros::ms(1))),
            // Wait for routing to converge first.
            HostRole::Server => cx.set(Timer::Register, REGISTER_INTERVAL),
            HostRole::Names => {}
        }
        Host {
            state: ClientState::Idle,
            last_id: 0,
            dns_cache: SortedMap::new(),
            sender: Sender::default(),
            dns_records: SortedMap::new(),
            downloads_completed: 0,
            segments_delivered: 0,
            downloads_abandoned: 0,
            requested_size: Unhashed(0),
        }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Internet(Packet::Packet { from, to, load: payload, .. }) if to == cx.id() => {
                self.on_packet(cx, from, payload)
            }
            // Hosts do not forward packets addressed to others.
            Message::Internet(_) => {}
            Message::Health(health::Message::Ping { round }) => cx.send(from, health::Message::Pong { round }.into()),
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Heartbeat => {
                if let Some(router) = cx.peers_of(Router::KIND).next() {
                    cx.send(router, Packet::Here.into());
                }
                cx.set(Timer::Heartbeat, HEARTBEAT_INTERVAL);
            }
            Timer::Register => {
                send(cx, Host::name_server(cx), PacketPayload::Register { name: cx.config().name });
                cx.set(Timer::Register, REGISTER_INTERVAL);
            }
            Timer::NextDownload | Timer::QueryRetry => self.start_download(cx),
            Timer::RequestRetry => {
                if let ClientState::Downloading { server: from, connection, retry_interval, .. } = &mut self.state {
                    *retry_interval = Micros(2 * retry_interval.0);
                    let (from, retry_interval) = (*from, *retry_interval);
                    let request = Segment::Get { connection: *connection, size: self.requested_size.0 };
                    send(cx, from, PacketPayload::Segment(request));
                    cx.set(Timer::RequestRetry, retry_interval);
                }
            }
            Timer::ConnectionTimeout => {
                if let ClientState::Downloading { server: from, .. } = self.state {
                    self.downloads_abandoned += 1;
                    cx.measure("given up", 1);
                    cx.emit(Event::Network(NetworkEvent::Abandoned { from }));
                    self.finish_download(cx);
                }
            }
            Timer::Tcp(timer) => {
                let config = tcp_config(cx.config());
                let stats = self.sender.on_timer(&mut MappedPort { cx, mapping: TcpMapping }, &config, timer);
                record_metrics(cx, stats);
            }
        }
    }

    fn look(&self, config: &HostConfig) -> Appearance {
        let mut lines = Vec::new();
        match config.role {
            HostRole::Client => {
                let waiting_for = match &self.state {
                    ClientState::Idle => "nothing".to_owned(),
                    ClientState::Resolving { .. } => tr!("DNS answer for name {}", config.name),
                    ClientState::Downloading { server: from, receiver, .. } => {
                        tr!("segment {} from {from}", receiver.next())
                    }
                };
                lines.extend([
                    ("waiting for", waiting_for),
                    ("segments delivered", self.segments_delivered.to_string()),
                    ("downloads", self.downloads_completed.to_string()),
                    ("abandoned", self.downloads_abandoned.to_string()),
                ]);
                let entries = self.dns_cache.iter().take(8);
                lines.extend(
                    entries.map(|(name, (address, expires_at))| {
                        ("DNS cache", tr!("{name}: {address}, until {expires_at}"))
                    }),
                );
            }
            HostRole::Server => {
                for ((to, _), flow) in self.sender.flows().take(8) {
                    let (whole, tenth) = (flow.window() / 1_000, flow.window() % 1_000 / 100);
                    let (next, timeout) = (flow.acknowledged(), flow.timeout());
                    lines.push(("connection", tr!("{to}: acked {next}, cwnd {whole}.{tenth}, RTO {timeout}")));
                }
            }
            HostRole::Names => {
                for (name, servers) in self.dns_records.iter().take(8) {
                    let addresses: Vec<String> = servers.iter().map(|(server, _)| server.to_string()).collect();
                    lines.push(("DNS record", tr!("{name}: {}", addresses.join(" "))));
                }
            }
        }
        Appearance { role: self.role(config).displayed().into(), star: false, ready: true, lines, log: Vec::new() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Heartbeat => "heartbeat",
            Timer::Register => "DNS registration",
            Timer::NextDownload => "next download",
            Timer::QueryRetry => DNS_RETRY_TIMER.name,
            Timer::RequestRetry => REQUEST_RETRY_TIMER.name,
            Timer::ConnectionTimeout => "connection timeout",
            Timer::Tcp(_) => RETRANSMISSION_TIMEOUT_TIMER.name,
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl FormattedRole for Host {
    fn role(&self, config: &HostConfig) -> Phrase {
        match (config.role, &self.state) {
            (HostRole::Client, ClientState::Downloading { receiver, .. }) => phrase!("received {}", receiver.next()),
            (HostRole::Client, ClientState::Resolving { .. }) => phrase!("resolving"),
            (HostRole::Client, ClientState::Idle) => phrase!("waits"),
            (HostRole::Server, _) => phrase!("serving {}", self.sender.flows().count()),
            (HostRole::Names, _) => phrase!("DNS server"),
        }
    }
}

impl ComponentKind for Host {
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
