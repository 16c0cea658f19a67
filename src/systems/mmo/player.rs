//! A player, who roams the world and occasionally gives an item to a visible player.

use std::rc::Rc;

use crate::model::{ComponentKind, Family, Glyph, Message, TimerKind};
use crate::sim::{Appearance, Component, Context, ItemId, Micros, NodeId, Work};

use super::game::{self, HEIGHT, WIDTH};
use super::zone_server::ZoneServer;

const JOIN_RETRY_TIMER: TimerKind = TimerKind::named("join retry");
pub(super) const RETRY_TIMERS: &[TimerKind] = &[JOIN_RETRY_TIMER];

/// The maximum distance along each axis from the world's center for a player who joins the crowd.
const CROWD_RADIUS: i32 = 60;
/// The retry interval for join requests.
const RETRY_INTERVAL: Micros = Micros::secs(1);

crate::config! {
    /// Settings of a player.
    pub struct PlayerConfig {
        /// Mean time before the player picks a new destination.
        roams: Micros = Micros::secs(8), in 0.1, 86400;
        /// Fraction of players who gather at the center of the world.
        crowd: f64 = 0.0, in 0.0, 1.0;
        /// Mean rate at which the player gives an item to another player, per second; 0 disables trades.
        gives: f64 = 0.1, in 0.0, 100.0, "1/s";
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    JoinRetry,
    /// Picks a new destination.
    Roam,
    /// Gives an item away.
    Give,
}

#[derive(Clone, Debug, Hash)]
pub struct Player {
    /// The current zone, and the number of the handover into it.
    pub(super) zone: Option<(NodeId, u64)>,
    pub(super) position: (i32, i32),
    items: Rc<[ItemId]>,
    pub(super) visible: Rc<[NodeId]>,
    /// A random value in 0..1,000,000. Players with lower values join the crowd first.
    crowd_rank: u64,
}

/// Samples an exponential delay. Consumes one random number regardless of `mean`.
fn sample_delay(cx: &mut Context<Player>, mean: f64) -> Micros {
    Micros::from_f64(-libm::log(1.0 - cx.load_rng().unit()) * mean)
}

impl Player {
    fn join(&self, cx: &mut Context<Self>) {
        // All players join through the first zone server, so that no player is created twice.
        if let Some(first_zone) = cx.peers_of(ZoneServer::KIND).next() {
            cx.send(first_zone, game::Message::Join { at: self.position }.into());
            cx.set(Timer::JoinRetry, RETRY_INTERVAL);
        }
    }

    /// Picks a new destination, which always consumes 2 random numbers, and schedules the next pick.
    fn roam(&mut self, cx: &mut Context<Self>) {
        let (x, y) = (cx.load_rng().unit(), cx.load_rng().unit());
        let lerp = |uniform: f64, from: i32, to: i32| from + (uniform * f64::from(to - from)) as i32;
        let joins_crowd = (self.crowd_rank as f64) < cx.config().crowd * 1e6;
        let to = match joins_crowd {
            true => (
                lerp(x, WIDTH / 2 - CROWD_RADIUS, WIDTH / 2 + CROWD_RADIUS),
                lerp(y, HEIGHT / 2 - CROWD_RADIUS, HEIGHT / 2 + CROWD_RADIUS),
            ),
            false => (lerp(x, 0, WIDTH), lerp(y, 0, HEIGHT)),
        };
        if let Some((zone, _)) = self.zone {
            cx.send(zone, game::Message::Move { to }.into());
        }
        let mean = cx.config().roams.0 as f64;
        let delay = sample_delay(cx, mean);
        cx.set(Timer::Roam, delay);
    }

    fn schedule_trade(cx: &mut Context<Self>) {
        let rate = cx.config().gives;
        let delay = sample_delay(cx, if rate > 0.0 { 1e6 / rate } else { 0.0 });
        if rate > 0.0 {
            cx.set(Timer::Give, delay);
        } else {
            cx.cancel(&Timer::Give);
        }
    }

    /// Gives a random item to a random visible player. The choice always consumes 2 random numbers.
    fn give(&mut self, cx: &mut Context<Self>) {
        let item = cx.load_rng().below(self.items.len().max(1) as u64) as usize;
        let to = cx.load_rng().below(self.visible.len().max(1) as u64) as usize;
        if let (Some((zone, _)), Some(item), Some(to)) = (self.zone, self.items.get(item), self.visible.get(to)) {
            cx.send(zone, game::Message::Give { item: *item, to: *to }.into());
        }
        Player::schedule_trade(cx);
    }
}

impl Component for Player {
    type Message = Message;
    type Config = PlayerConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let crowd_rank = cx.rng().below(1_000_000);
        let position = (cx.rng().below(WIDTH as u64) as i32, cx.rng().below(HEIGHT as u64) as i32);
        let player = Player { zone: None, position, items: Rc::from([]), visible: Rc::from([]), crowd_rank };
        player.join(cx);
        let mean = cx.config().roams.0 as f64;
        let delay = sample_delay(cx, mean);
        cx.set(Timer::Roam, delay);
        Player::schedule_trade(cx);
        player
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let Message::Game(game::Message::Update { number, at: position, items, sees: visible }) = message else {
            return crate::common::log_unexpected_message(cx, from, &message);
        };
        match self.zone {
            Some((_, current)) if current > number => return,
            None => cx.cancel(&Timer::JoinRetry),
            Some(_) => {}
        }
        self.zone = Some((from, number));
        (self.position, self.items, self.visible) = (position, items, visible);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::JoinRetry => self.join(cx),
            Timer::Roam => self.roam(cx),
            Timer::Give => self.give(cx),
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        // Players react to the change at different times.
        let delay = Micros(cx.load_rng().below(2_000_000));
        cx.set(Timer::Roam, delay);
        Player::schedule_trade(cx);
    }

    fn look(&self, _: &PlayerConfig) -> Appearance {
        let lines = vec![
            ("position", tr!("{}, {}", self.position.0, self.position.1)),
            ("items", self.items.len().to_string()),
            ("visible players", self.visible.len().to_string()),
        ];
        let role = if self.zone.is_some() { "in the world" } else { "outside" };
        Appearance { role: role.into(), ready: self.zone.is_some(), lines, ..Appearance::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::JoinRetry => JOIN_RETRY_TIMER.name,
            Timer::Roam => "next destination",
            Timer::Give => "next trade",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl ComponentKind for Player {
    const KIND: &'static str = "player";
    const TITLE: &'static str = "Player";
    const ABOUT: &'static str = "A game client that moves through the world and occasionally trades an item.";
    const GLYPH: Glyph = Glyph::Client;
    const FAMILY: Family = Family::People;
    const TALKS_TO: &'static [&'static str] = &["zone-server"];
    const ROLES: Option<&'static [&'static str]> = Some(&["in the world", "outside"]);
}
