//! The messages between players and zone servers, and interest management.
//!
//! In each tick, a zone server moves all players and sends each one the state of others. Interest management decides
//! which others: all in the zone, those within range, or the nearest few (Boulanger, Kienzle and Verbrugge, "Comparing
//! Interest Management Algorithms for Massively Multiplayer Games", NetGames 2006). With n players, sending everything
//! takes n(n − 1) states per tick, and sending the nearest k takes at most nk.

use std::rc::Rc;

use crate::model::{Family, Form, Wire};
use crate::sim::{Item, NodeId};

/// The width of the world.
pub const WIDTH: i32 = 2_400;
/// The height of the world.
pub const HEIGHT: i32 = 800;

crate::choice! {
    /// The players whose positions a player receives.
    pub enum Interest {
        /// Each player receives the position of every other player in the zone.
        Everyone = "everyone",
        /// Each player receives the positions of the players within the view distance.
        Near = "within-reach",
        /// Each player receives the positions of a limited number of the nearest players within the view distance.
        Nearest = "nearest",
    }
}

/// A message between a player and a zone server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// The player asks to enter the world at a position.
    Join { at: (i32, i32) },
    /// The player sets a destination.
    Move { to: (i32, i32) },
    /// The player gives an item to another player.
    Give { item: Item, to: NodeId },
    /// The server sends the player's position, items and surroundings.
    Update {
        /// The player's latest handover number. The zone that sends the highest one owns the player.
        number: u64,
        at: (i32, i32),
        items: Rc<[Item]>,
        /// The visible players.
        sees: Rc<[NodeId]>,
    },
}

impl Wire for Message {
    const FAMILY: Family = Family::Work;
    fn name(&self) -> &'static str {
        match self {
            Message::Join { .. } => "Join",
            Message::Move { .. } => "Move",
            Message::Give { .. } => "Give",
            Message::Update { .. } => "Update",
        }
    }
    fn form(&self) -> Form {
        match self {
            Message::Update { .. } => Form::Beat,
            _ => Form::Request,
        }
    }
    fn bytes(&self) -> u32 {
        match self {
            Message::Update { items, sees, .. } => 32 + 8 * items.len() as u32 + 16 * sees.len() as u32,
            _ => 32,
        }
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        let place = |(x, y): (i32, i32)| tr!("{x}, {y}");
        match self {
            Message::Join { at } => vec![("at", place(*at))],
            Message::Move { to } => vec![("to", place(*to))],
            Message::Give { item, to } => vec![("what", super::handover::label(*item)), ("to", to.to_string())],
            Message::Update { at, items, sees, .. } => {
                let count = |count: usize| count.to_string();
                vec![("at", place(*at)), ("items", count(items.len())), ("sees", count(sees.len()))]
            }
        }
    }
}

/// Returns the squared distance between two positions.
pub fn apart(one: (i32, i32), other: (i32, i32)) -> i64 {
    let (x, y) = (i64::from(one.0) - i64::from(other.0), i64::from(one.1) - i64::from(other.1));
    x * x + y * y
}

/// Returns the players visible to each player, in the order of the input.
pub fn sights(interest: Interest, reach: u32, max_visible: usize, all: &[(NodeId, (i32, i32))]) -> Vec<Vec<NodeId>> {
    let reach = i64::from(reach) * i64::from(reach);
    let sight = |(me, at): &(NodeId, (i32, i32))| {
        let others = all.iter().filter(|(other, _)| other != me);
        let mut seen: Vec<(i64, NodeId)> = others.map(|(other, there)| (apart(*at, *there), *other)).collect();
        if interest != Interest::Everyone {
            seen.retain(|(far, _)| *far <= reach);
        }
        if interest == Interest::Nearest && seen.len() > max_visible {
            seen.sort_unstable();
            seen.truncate(max_visible);
        }
        seen.into_iter().map(|(_, other)| other).collect()
    };
    all.iter().map(sight).collect()
}

/// Returns the position after moving toward `to` by at most the given distance.
pub fn step(at: (i32, i32), to: (i32, i32), far: f64) -> (i32, i32) {
    let way = (apart(at, to) as f64).sqrt();
    if way <= far || way == 0.0 {
        return to;
    }
    let part = |from: i32, to: i32| from + libm::round(f64::from(to - from) * far / way) as i32;
    (part(at.0, to.0), part(at.1, to.1))
}

/// Returns the index of the stripe that contains `x`, with the world split into `stripes` equal stripes.
pub fn stripe(x: i32, stripes: u32) -> u32 {
    let x = i64::from(x.clamp(0, WIDTH - 1));
    (x * i64::from(stripes.max(1)) / i64::from(WIDTH)) as u32
}

#[cfg(test)]
mod tests {
    use super::*;

    fn crowd(count: u32, apart: i32) -> Vec<(NodeId, (i32, i32))> {
        (0..count).map(|place| (NodeId(place), (place as i32 * apart, 0))).collect()
    }

    fn told(interest: Interest, all: &[(NodeId, (i32, i32))]) -> usize {
        sights(interest, 100, 3, all).iter().map(Vec::len).sum()
    }

    #[test]
    fn nearest_interest_limits_updates_to_k_per_player() {
        let crowd = crowd(10, 1);
        assert_eq!([told(Interest::Everyone, &crowd), told(Interest::Near, &crowd)], [90, 90]);
        assert_eq!(told(Interest::Nearest, &crowd), 30);
        assert_eq!(sights(Interest::Nearest, 100, 3, &crowd)[0], [NodeId(1), NodeId(2), NodeId(3)]);
    }

    #[test]
    fn range_interest_hides_distant_players() {
        let row = crowd(10, 60);
        assert_eq!([told(Interest::Everyone, &row), told(Interest::Near, &row)], [90, 18]);
    }

    #[test]
    fn step_moves_toward_the_destination_and_stops() {
        assert_eq!(step((0, 0), (30, 40), 10.0), (6, 8));
        assert_eq!(step((6, 8), (30, 40), 100.0), (30, 40));
        assert_eq!(step((5, 5), (5, 5), 0.0), (5, 5));
        assert_eq!([stripe(-5, 3), stripe(799, 3), stripe(800, 3), stripe(9_999, 3)], [0, 0, 1, 2]);
    }
}
