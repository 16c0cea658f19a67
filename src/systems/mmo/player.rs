//! A player, who roams the world and occasionally gives an item to a visible player.

use std::rc::Rc;

use crate::model::{Family, Glyph, Message, Placeable};
use crate::sim::{Component, Context, Item, Look, Micros, NodeId, Work};

use super::game::{self, HEIGHT, WIDTH};
use super::zone_server::ZoneServer;

/// The maximum distance along each axis from the world's center for a player who joins the crowd.
const CROWD: i32 = 60;
/// The retry interval for join requests.
const RETRY_INTERVAL: Micros = Micros::secs(1);

crate::config! {
    /// Settings of a player.
    pub struct PlayerConfig {
        /// Mean time before the player picks a new destination.
        roams: Micros = Micros::secs(8), in 0.1, 86400, "";
        /// Fraction of players who gather at the center of the world.
        crowd: f64 = 0.0, in 0.0, 1.0, "";
        /// Mean rate at which the player gives an item to another player, per second; 0 disables trades.
        gives: f64 = 0.1, in 0.0, 100.0, "1/s";
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Join,
    /// Picks a new destination.
    Roam,
    /// Gives an item away.
    Give,
}

#[derive(Clone, Debug, Hash)]
pub struct Player {
    /// The current zone, and the number of the handover into it.
    zone: Option<(NodeId, u64)>,
    pub(super) at: (i32, i32),
    items: Rc<[Item]>,
    pub(super) sees: Rc<[NodeId]>,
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
        if let Some(gate) = cx.peers_of(ZoneServer::KIND).next() {
            cx.send(gate, game::Message::Join { at: self.at }.into());
            cx.set(Timer::Join, RETRY_INTERVAL);
        }
    }

    /// Picks a new destination, which always consumes 2 random numbers, and schedules the next pick.
    fn roam(&mut self, cx: &mut Context<Self>) {
        let (x, y) = (cx.load_rng().unit(), cx.load_rng().unit());
        let part = |unit: f64, from: i32, to: i32| from + (unit * f64::from(to - from)) as i32;
        let drawn = (self.crowd_rank as f64) < cx.config().crowd * 1e6;
        let to = match drawn {
            true => (part(x, WIDTH / 2 - CROWD, WIDTH / 2 + CROWD), part(y, HEIGHT / 2 - CROWD, HEIGHT / 2 + CROWD)),
            false => (part(x, 0, WIDTH), part(y, 0, HEIGHT)),
        };
        if let Some((zone, _)) = self.zone {
            cx.send(zone, game::Message::Move { to }.into());
        }
        let mean = cx.config().roams.0 as f64;
        let next = sample_delay(cx, mean);
        cx.set(Timer::Roam, next);
    }

    fn schedule_gift(cx: &mut Context<Self>) {
        let rate = cx.config().gives;
        let next = sample_delay(cx, if rate > 0.0 { 1e6 / rate } else { 0.0 });
        if rate > 0.0 {
            cx.set(Timer::Give, next);
        } else {
            cx.cancel(&Timer::Give);
        }
    }

    /// Gives a random item to a random visible player. The choice always consumes 2 random numbers.
    fn give(&mut self, cx: &mut Context<Self>) {
        let item = cx.load_rng().below(self.items.len().max(1) as u64) as usize;
        let to = cx.load_rng().below(self.sees.len().max(1) as u64) as usize;
        if let (Some((zone, _)), Some(item), Some(to)) = (self.zone, self.items.get(item), self.sees.get(to)) {
            cx.send(zone, game::Message::Give { item: *item, to: *to }.into());
        }
        Player::schedule_gift(cx);
    }
}

impl Component for Player {
    type Message = Message;
    type Config = PlayerConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let crowd_rank = cx.rng().below(1_000_000);
        let at = (cx.rng().below(WIDTH as u64) as i32, cx.rng().below(HEIGHT as u64) as i32);
        let player = Player { zone: None, at, items: Rc::from([]), sees: Rc::from([]), crowd_rank };
        player.join(cx);
        let mean = cx.config().roams.0 as f64;
        let first = sample_delay(cx, mean);
        cx.set(Timer::Roam, first);
        Player::schedule_gift(cx);
        player
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let Message::Game(game::Message::Update { number, at, items, sees }) = message else {
            return crate::common::not_understood(cx, from, &message);
        };
        match self.zone {
            Some((_, known)) if known > number => return,
            None => cx.cancel(&Timer::Join),
            Some(_) => {}
        }
        self.zone = Some((from, number));
        (self.at, self.items, self.sees) = (at, items, sees);
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Join => self.join(cx),
            Timer::Roam => self.roam(cx),
            Timer::Give => self.give(cx),
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        // Players react to the change at different times.
        let soon = Micros(cx.load_rng().below(2_000_000));
        cx.set(Timer::Roam, soon);
        Player::schedule_gift(cx);
    }

    fn look(&self, _: &PlayerConfig) -> Look {
        let lines = vec![
            ("position", tr!("{}, {}", self.at.0, self.at.1)),
            ("items", self.items.len().to_string()),
            ("visible players", self.sees.len().to_string()),
        ];
        let role = if self.zone.is_some() { "in the world" } else { "outside" };
        Look { role: role.into(), ready: self.zone.is_some(), lines, ..Look::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Join => "join retry",
            Timer::Roam => "next destination",
            Timer::Give => "next trade",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl Placeable for Player {
    const KIND: &'static str = "player";
    const TITLE: &'static str = "Player";
    const ABOUT: &'static str = "A game client that moves through the world and occasionally trades an item.";
    const GLYPH: Glyph = Glyph::Client;
    const FAMILY: Family = Family::People;
    const TALKS_TO: &'static [&'static str] = &["zone-server"];
    const ROLES: Option<&'static [&'static str]> = Some(&["in the world", "outside"]);
}
