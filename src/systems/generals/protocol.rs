//! Oral messages: loyal generals agree despite traitors (Lamport, Shostak and Pease, "The Byzantine Generals Problem",
//! ACM TOPLAS 4(3), 1982). The algorithm is OM(m) from section 3, and its properties are:
//!
//! - IC1: all loyal lieutenants obey the same order.
//! - IC2: if the commanding general is loyal, every loyal lieutenant obeys the order he sends.
//!
//! OM(m) tolerates m traitors among n > 3m generals, and no algorithm does so with fewer generals. It sends
//! (n−1) + (n−1)(n−2) + … messages (m + 1 terms): 9 for n = 4 and m = 1, and 156 for n = 7 and m = 2.
//!
//! Rounds are synchronous, so a missing message is detectable. Generals relay values at the end of each round, and a
//! value that has not arrived by then defaults to [`RETREAT`], as in the paper. A value is identified by its path: the
//! commander, followed by the generals that relayed it.

use crate::model::{Family, MessageRole, SystemEvent, WireMessage};
use crate::sim::{CompactSort, NodeId, SortedMap};

/// Maximum number of generals. Further generals do not take part.
pub const MAX_GENERALS: usize = 10;
/// Maximum m. The number of messages grows roughly as n^(m + 1).
pub const MAX_TRAITORS: u32 = 3;

/// An order: to attack, or to retreat.
pub type Order = bool;
pub const ATTACK: Order = true;
/// The default order, used for missing messages and ties.
pub const RETREAT: Order = false;

/// Returns an order's display name.
pub fn order_name(order: Order) -> &'static str {
    if order { "attack" } else { "retreat" }
}

/// A value's path: the commander, followed by the generals that relayed it.
pub type Path = Vec<NodeId>;

/// An order sent or relayed to another general.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Message {
    pub battle: u64,
    /// The order's path, which ends with the sender.
    pub path: Path,
    pub order: Order,
}

fn format_path(path: &[NodeId]) -> String {
    path.iter().map(ToString::to_string).collect::<Vec<_>>().join(" → ")
}

impl WireMessage for Message {
    const FAMILY: Family = Family::Control;
    fn name(&self) -> &'static str {
        if self.path.len() > 1 { "Relay" } else { "Order" }
    }
    fn label(&self) -> String {
        match self.path.len() {
            0 | 1 => tr!("{}", order_name(self.order)),
            _ => tr!("relayed: {}", order_name(self.order)),
        }
    }
    fn form(&self) -> MessageRole {
        if self.order == ATTACK { MessageRole::Accept } else { MessageRole::Refuse }
    }
    fn bytes(&self) -> u32 {
        16 + 4 * self.path.len() as u32
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        vec![
            ("order", order_name(self.order).to_owned()),
            ("by", format_path(&self.path)),
            ("battle", self.battle.to_string()),
        ]
    }
    fn summary(&self) -> String {
        match self.path.len() {
            0 | 1 => tr!("{}, battle {}", order_name(self.order), self.battle),
            _ => tr!("{}, via {}, battle {}", order_name(self.order), format_path(&self.path), self.battle),
        }
    }
    fn spoil(&mut self, _: u64) -> bool {
        self.order = !self.order;
        true
    }
}

/// A battle event, for the checks and the event log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum GeneralsEvent {
    /// The commander has decided on an order.
    Ordered {
        battle: u64,
        order: Order,
        /// Whether the commander is loyal, and so sends this order to every lieutenant.
        loyal: bool,
    },
    /// A lieutenant obeys an order.
    Obeyed {
        battle: u64,
        order: Order,
        /// Whether the lieutenant is loyal.
        loyal: bool,
    },
}

impl SystemEvent for GeneralsEvent {
    const NAMES: &[&str] = &["ordered", "obeyed"];
}

impl GeneralsEvent {
    /// Returns the event's name in conditions.
    pub fn name(&self) -> &'static str {
        match self {
            GeneralsEvent::Ordered { .. } => "ordered",
            GeneralsEvent::Obeyed { .. } => "obeyed",
        }
    }
    /// Describes the event, with the general as the implied subject.
    pub fn sentence(&self) -> String {
        let traitor = |loyal: bool| if loyal { "" } else { " (traitor)" };
        match *self {
            GeneralsEvent::Ordered { battle, order, loyal } => {
                tr!("orders the lieutenants to {} in battle {battle}{}", order_name(order), traitor(loyal))
            }
            GeneralsEvent::Obeyed { battle, order, loyal } => {
                tr!("decides to {} in battle {battle}{}", order_name(order), traitor(loyal))
            }
        }
    }
}

/// A lieutenant's state in one battle.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Battle {
    pub number: u64,
    me: NodeId,
    /// All generals, in ascending order.
    generals: Vec<NodeId>,
    commander: NodeId,
    /// The orders received, by path.
    received: SortedMap<Path, Order>,
}

impl Battle {
    /// Creates the state of lieutenant `me`, which is one of `generals`.
    pub fn new(number: u64, me: NodeId, generals: &[NodeId], commander: NodeId) -> Battle {
        let mut generals = generals.to_vec();
        generals.compact_sort();
        generals.truncate(MAX_GENERALS);
        Battle { number, me, generals, commander, received: SortedMap::new() }
    }

    /// Records a received order. Only the first for each valid path counts, and only from the path's last general.
    pub fn on_order(&mut self, from: NodeId, path: &[NodeId], order: Order) {
        let are_generals = path.iter().all(|general| self.generals.contains(general) && *general != self.me);
        let has_repeat = path.iter().enumerate().any(|(index, general)| path[..index].contains(general));
        let has_valid_ends = path.first() == Some(&self.commander) && path.last() == Some(&from);
        if are_generals
            && has_valid_ends
            && !has_repeat
            && path.len() <= MAX_TRAITORS as usize + 1
            && !self.received.contains_key(path)
        {
            self.received.insert(path.to_vec(), order);
        }
    }

    /// Returns the paths of this length on which the lieutenant expects an order.
    fn paths(&self, length: usize) -> Vec<Path> {
        let mut paths = vec![vec![self.commander]];
        for _ in 1..length {
            let extend = |prefix: &Path| {
                let others = self.generals.iter().filter(|general| **general != self.me && !prefix.contains(general));
                others.map(|general| prefix.iter().copied().chain([*general]).collect()).collect::<Vec<Path>>()
            };
            paths = paths.iter().flat_map(extend).collect();
        }
        paths
    }

    fn received(&self, path: &[NodeId]) -> Order {
        self.received.get(path).copied().unwrap_or(RETREAT)
    }

    /// Returns the messages to relay at the end of `round` (from 1): for each value of that round, its path extended by
    /// this lieutenant, the recipients and the order.
    pub fn relays(&self, round: usize) -> Vec<(Path, Vec<NodeId>, Order)> {
        let relay = |prefix: Path| {
            let order = self.received(&prefix);
            let path: Path = prefix.iter().copied().chain([self.me]).collect();
            let to = self.generals.iter().copied().filter(|general| !path.contains(general)).collect();
            (path, to, order)
        };
        self.paths(round).into_iter().map(relay).collect()
    }

    /// Returns the decision of OM(m).
    pub fn decide(&self, m: usize) -> Order {
        self.majority(&mut vec![self.commander], m)
    }

    /// Returns the majority of the order received on `path` and, if `m` > 0, the recursive values relayed by others.
    fn majority(&self, path: &mut Path, m: usize) -> Order {
        let direct = self.received(path);
        if m == 0 {
            return direct;
        }
        let (mut attack_votes, mut total_votes) = (u32::from(direct), 1);
        for general in self.generals.iter().filter(|general| **general != self.me) {
            if path.contains(general) {
                continue;
            }
            path.push(*general);
            attack_votes += u32::from(self.majority(path, m - 1));
            total_votes += 1;
            path.pop();
        }
        if 2 * attack_votes > total_votes { ATTACK } else { RETREAT }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The order that a traitor sends, given the path, the recipient and the true order.
    type TraitorStrategy = dyn Fn(&[NodeId], NodeId, Order) -> Order;

    /// Runs a battle with general 0 as commander. Returns the loyal lieutenants' decisions and the message count.
    fn run_battle(
        n: u32,
        m: usize,
        rounds: usize,
        order: Order,
        traitors: &[u32],
        strategy: &TraitorStrategy,
    ) -> (Vec<(u32, Order)>, usize) {
        let generals: Vec<NodeId> = (0..n).map(NodeId).collect();
        let mut battles: Vec<Battle> =
            generals[1..].iter().map(|me| Battle::new(1, *me, &generals, NodeId(0))).collect();
        let mut messages = 0;
        let mut send = |battles: &mut Vec<Battle>, from: NodeId, to: NodeId, path: &[NodeId], order: Order| {
            messages += 1;
            let order = if traitors.contains(&from.0) { strategy(path, to, order) } else { order };
            battles[to.0 as usize - 1].on_order(from, path, order);
        };
        for to in &generals[1..] {
            send(&mut battles, NodeId(0), *to, &[NodeId(0)], order);
        }
        for round in 1..rounds {
            let relays: Vec<_> = battles.iter().map(|battle| (battle.me, battle.relays(round))).collect();
            for (from, relays) in relays {
                for (path, to, order) in relays {
                    for to in to {
                        send(&mut battles, from, to, &path, order);
                    }
                }
            }
        }
        let loyal = battles.iter().filter(|battle| !traitors.contains(&battle.me.0));
        (loyal.map(|battle| (battle.me.0, battle.decide(m.min(rounds - 1)))).collect(), messages)
    }

    fn all_agree(decisions: &[(u32, Order)]) -> bool {
        decisions.iter().all(|(_, order)| *order == decisions[0].1)
    }

    #[test]
    fn message_counts_are_the_published_ones() {
        for (n, m, messages) in [(4, 1, 9), (7, 2, 156), (4, 0, 3), (10, 3, 9 + 72 + 504 + 3024)] {
            assert_eq!(run_battle(n, m, m + 1, ATTACK, &[], &|_, _, order| order).1, messages);
        }
    }

    #[test]
    fn four_generals_withstand_any_single_traitor() {
        // Try every strategy: one bit for each of a traitor's at most three messages.
        for traitor in 0..4u32 {
            for order in [ATTACK, RETREAT] {
                for bits in 0..16u32 {
                    let strategy =
                        move |path: &[NodeId], to: NodeId, _: Order| bits >> ((to.0 + path.len() as u32) % 4) & 1 == 1;
                    let (decisions, _) = run_battle(4, 1, 2, order, &[traitor], &strategy);
                    assert!(all_agree(&decisions), "IC1: {decisions:?}, traitor {traitor}, strategy {bits}");
                    assert!(
                        traitor == 0 || decisions[0].1 == order,
                        "IC2: {decisions:?}, traitor {traitor}, strategy {bits}"
                    );
                }
            }
        }
    }

    #[test]
    fn seven_generals_withstand_two_traitors() {
        for first in 0..7u32 {
            for second in first + 1..7 {
                for pattern in [0x5555u32, 0x3333, 0x0f0f, 0x1248, 0xffff, 0] {
                    let strategy = move |path: &[NodeId], to: NodeId, _: Order| {
                        let sum: u32 = path.iter().map(|general| general.0 + 1).sum();
                        pattern >> ((3 * to.0 + sum) % 16) & 1 == 1
                    };
                    let (decisions, _) = run_battle(7, 2, 3, ATTACK, &[first, second], &strategy);
                    assert!(all_agree(&decisions), "IC1: {decisions:?}, traitors {first} and {second}");
                    assert!(first == 0 || decisions[0].1 == ATTACK, "IC2: traitors {first} and {second}");
                }
            }
        }
    }

    #[test]
    fn three_generals_do_not_withstand_one_traitor() {
        // The paper's figure 1: a lieutenant falsely claims that the order was to retreat.
        let (decisions, _) = run_battle(3, 1, 2, ATTACK, &[2], &|_, _, _| RETREAT);
        assert_eq!(decisions, [(1, RETREAT)], "IC2 is violated: the loyal commander ordered an attack");
    }

    #[test]
    fn one_round_too_few_is_not_enough() {
        let split = |_: &[NodeId], to: NodeId, _: Order| to.0.is_multiple_of(2);
        assert!(
            !all_agree(&run_battle(4, 1, 1, ATTACK, &[0], &split).0),
            "IC1 is violated by a commander who is a traitor"
        );
        assert!(all_agree(&run_battle(4, 1, 2, ATTACK, &[0], &split).0));
    }

    #[test]
    fn invalid_paths_and_duplicates_are_ignored() {
        let generals: Vec<NodeId> = (0..4).map(NodeId).collect();
        let mut battle = Battle::new(1, NodeId(1), &generals, NodeId(0));
        battle.on_order(NodeId(2), &[NodeId(0)], ATTACK);
        battle.on_order(NodeId(2), &[NodeId(2)], ATTACK);
        battle.on_order(NodeId(2), &[NodeId(0), NodeId(1), NodeId(2)], ATTACK);
        battle.on_order(NodeId(2), &[NodeId(0), NodeId(2), NodeId(2)], ATTACK);
        battle.on_order(NodeId(9), &[NodeId(0), NodeId(9)], ATTACK);
        assert!(battle.received.is_empty());
        battle.on_order(NodeId(0), &[NodeId(0)], ATTACK);
        battle.on_order(NodeId(0), &[NodeId(0)], RETREAT);
        assert_eq!(battle.decide(0), ATTACK, "the first order counts");
    }
}
