//! A zone server, which simulates one stripe of the world in ticks, sends updates to its players, and hands over
//! players who cross its border.
//!
//! A tick's duration is proportional to the number of states sent. A tick that exceeds its budget delays the next one,
//! so game time slows down in this zone. Some games do this deliberately and call it time dilation.

use std::rc::Rc;

use crate::model::{Fact, Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Component, Context, Dist, Item, Lift, Look, Machine, Micros, NodeId, Work};

use super::game::{self, Interest, Message as Game, WIDTH};
use super::handover::{self, Body, Book, Gifts, Handover, Message as Offer, Rules};

const ITEMS: u32 = 3;

crate::config! {
    /// Settings of a zone server.
    pub struct ZoneServerConfig {
        /// Tick interval, which is also the time budget of one tick.
        tick: Micros = Micros::ms(250), in 0.01, 10, "";
        /// Time to send one player's position to one other player.
        cost: Micros = Micros(300), in 0, 1, "";
        /// Number of zones in the world. Zones are assigned to servers in order, and the remaining servers are spares.
        stripes: u32 = 3, in 1, 64, "";
        /// Interest management policy, which selects the positions that each player receives.
        interest: Interest = Interest::Near, in 0, 0, "";
        /// Radius of a player's area of interest, in meters.
        reach: u32 = 250, in 0, 10000, "";
        /// Maximum number of positions that a player receives per tick under the nearest policy.
        most: u32 = 8, in 0, 1000, "";
        /// Movement speed of the players, in m/s.
        pace: u32 = 120, in 0, 10000, "m/s";
        /// Retention of a departing player until the target accepts. Without it, a lost Offer loses the player.
        confirm: bool = true, in 0, 0, "";
        /// Rejection of offers with an old handover number. Without it, a stale Offer duplicates the player.
        fencing: bool = true, in 0, 0, "";
        /// Time at which a trade is written to disk: immediately or with the next snapshot.
        gifts: Gifts = Gifts::AtOnce, in 0, 0, "";
        /// Interval between snapshots of the players' positions.
        snapshot: Micros = Micros::secs(5), in 0.1, 3600, "";
        /// Time to wait for Accept before retransmitting an Offer.
        again: Micros = Micros::ms(800), in 0.01, 60, "";
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Tick,
    Done,
    Snapshot,
    Handover(handover::Timer),
}

#[derive(Clone, Debug, Hash)]
pub struct ZoneServer {
    pub(super) handover: Handover,
    /// The duration of the current tick.
    pub(super) took: Micros,
    sights: Vec<(NodeId, Rc<[NodeId]>)>,
    states: u64,
}

fn port<'c, 'a>(
    cx: &'c mut Context<'a, ZoneServer>,
) -> Lift<'c, 'a, ZoneServer, Offer, handover::Timer, handover::Write> {
    Lift { cx, message: Message::Handover, timer: Timer::Handover, write: |write| write }
}

fn rules(config: &ZoneServerConfig) -> Rules {
    Rules { confirm: config.confirm, fencing: config.fencing, gifts: config.gifts, again: config.again }
}

/// Returns the zone server that owns `x`. Stripes are assigned in order of node ID, and the last server takes the rest.
fn owner(cx: &Context<ZoneServer>, x: i32) -> NodeId {
    let stripe = game::stripe(x, cx.config().stripes) as usize;
    let before = cx.peers_of(ZoneServer::KIND).take_while(|id| *id < cx.id()).count();
    let all = cx.peers_of(ZoneServer::KIND).take(before).chain([cx.id()]);
    let all = all.chain(cx.peers_of(ZoneServer::KIND).skip(before));
    all.take(stripe + 1).last().unwrap_or(cx.id())
}

impl ZoneServer {
    fn tick(&mut self, cx: &mut Context<Self>) {
        let (config, rules) = (cx.config(), rules(cx.config()));
        let far = f64::from(config.pace) * config.tick.0 as f64 / 1e6;
        for (_, body) in self.handover.here_mut() {
            body.at = game::step(body.at, body.to, far);
        }
        let me = cx.id();
        let here = self.handover.here().iter();
        let gone = here.map(|(player, body)| (*player, owner(cx, body.at.0))).filter(|(_, owner)| *owner != me);
        for (player, owner) in gone.collect::<Vec<_>>() {
            self.handover.leave(&mut port(cx), &rules, player, owner);
        }
        let all: Vec<_> = self.handover.here().iter().map(|(player, body)| (*player, body.at)).collect();
        let sights = game::sights(config.interest, config.reach, config.most as usize, &all);
        self.states = sights.iter().map(|seen| seen.len() as u64).sum();
        self.sights = all.iter().map(|(player, _)| *player).zip(sights.into_iter().map(Rc::from)).collect();
        self.took = Micros(self.states * config.cost.0);
        cx.set(Timer::Done, self.took);
    }

    fn done(&mut self, cx: &mut Context<Self>) {
        for (player, sees) in std::mem::take(&mut self.sights) {
            if let Some(body) = self.handover.here().get(&player) {
                let (number, at, items) = (self.handover.number(player), body.at, body.items.clone());
                cx.send(player, Game::Update { number, at, items, sees }.into());
            }
        }
        if !self.handover.here().is_empty() {
            cx.measure("tick", self.took.0);
            cx.measure("states", self.states);
            cx.measure("players", self.handover.here().len() as u64);
        }
        // Wait at least 1 µs so that time advances even if a tick takes none.
        cx.set(Timer::Tick, Micros(cx.config().tick.0.saturating_sub(self.took.0).max(1)));
    }

    fn report_events(&mut self, cx: &mut Context<Self>) {
        let (told, took) = self.handover.told();
        for told in told {
            cx.fact(Fact::Player(told));
        }
        for span in took {
            cx.measure("handover", span.0);
        }
    }

    fn on_game(&mut self, cx: &mut Context<Self>, from: NodeId, message: Game) {
        match message {
            Game::Join { at } => {
                let items = (0..ITEMS).map(|ordinal| handover::item(from, ordinal)).collect();
                self.handover.create(&mut port(cx), from, Body { at, to: at, items });
            }
            Game::Move { to } => {
                if let Some(body) = self.handover.body_mut(from) {
                    body.to = (to.0.clamp(0, WIDTH - 1), to.1.clamp(0, game::HEIGHT - 1));
                }
            }
            Game::Give { item, to } => {
                let rules = rules(cx.config());
                self.handover.give(&mut port(cx), &rules, item, from, to);
            }
            Game::Update { .. } => crate::common::not_understood(cx, from, &message.into()),
        }
    }
}

impl Component for ZoneServer {
    type Message = Message;
    type Config = ZoneServerConfig;
    type Disk = Book;
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, disk: &Book) -> Self {
        let (took, sights) = (Micros::ZERO, Vec::new());
        let mut zone = ZoneServer { handover: Handover::boot(disk), took, sights, states: 0 };
        let rules = rules(cx.config());
        zone.handover.start(&mut port(cx), &rules);
        zone.report_events(cx);
        // Stagger the zones' ticks.
        let part = u64::from(cx.id().0 % 4) + 1;
        cx.set(Timer::Tick, Micros(cx.config().tick.0 * part / 4));
        cx.set(Timer::Snapshot, cx.config().snapshot);
        zone
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Handover(message) => {
                let rules = rules(cx.config());
                self.handover.on_message(&mut port(cx), &rules, from, message);
            }
            Message::Game(message) => self.on_game(cx, from, message),
            other => crate::common::not_understood(cx, from, &other),
        }
        self.report_events(cx);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Tick => self.tick(cx),
            Timer::Done => self.done(cx),
            Timer::Snapshot => {
                self.handover.snapshot(&mut port(cx));
                cx.set(Timer::Snapshot, cx.config().snapshot);
            }
            Timer::Handover(timer) => {
                let rules = rules(cx.config());
                self.handover.on_timer(&mut port(cx), &rules, timer);
            }
        }
        self.report_events(cx);
    }

    fn look(&self, config: &ZoneServerConfig) -> Look {
        let (leaving, entering) = self.handover.between();
        let here = self.handover.here().len();
        let late = self.took > config.tick;
        let lines = vec![
            ("players", here.to_string()),
            ("last tick duration", self.took.to_string()),
            ("updates in last tick", self.states.to_string()),
            ("outgoing handovers", leaving.to_string()),
            ("incoming handovers", entering.to_string()),
        ];
        let role = tr!("{here} players{}", if late { ", lagging" } else { "" });
        Look { role: role.into(), ready: !late, lines, ..Look::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Tick => "tick",
            Timer::Done => "end of tick",
            Timer::Snapshot => "snapshot",
            Timer::Handover(handover::Timer::Entered(_)) => "player written",
            Timer::Handover(handover::Timer::Intent(..)) => "intent written",
            Timer::Handover(handover::Timer::Again(..)) => "offer retry",
        }
    }

    fn work(&self, _: &Message) -> Work {
        // Player input takes effect in the next tick, which accounts for the work.
        Work::None
    }

    fn carries(&self, item: Item) -> bool {
        self.handover.carries(item)
    }
}

impl Placeable for ZoneServer {
    const KIND: &'static str = "zone-server";
    const TITLE: &'static str = "Zone server";
    const ABOUT: &'static str =
        "Simulates one zone of a game world, sends updates to its players, and hands over players who leave.";
    const GLYPH: Glyph = Glyph::Worker;
    const FAMILY: Family = Family::Work;
    const TALKS_TO: &'static [&'static str] = &["player", "zone-server"];
    const METRICS: &'static [Metric] = &[
        Metric::duration("tick"),
        Metric::amount("states", "states"),
        Metric::amount("players", "players"),
        Metric::duration("handover"),
    ];
    const EVENTS: &'static [&'static str] = &["entered-zone", "left-zone", "item-given"];
    fn machine() -> Machine {
        Machine {
            disk: Dist::Lognormal { median: Micros::ms(2), p99: Micros::ms(8) },
            startup: Micros::ms(300),
            ..Machine::default()
        }
    }
}
