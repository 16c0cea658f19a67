//! Tests of comparisons between two replicas.

use crate::common::testing::MockPort;

use super::*;

type TestPort = MockPort<Message, Timer, Write>;

const A: NodeId = NodeId(1);
const B: NodeId = NodeId(2);
const CONFIG: AntiEntropyConfig = AntiEntropyConfig {
    keys: 64,
    leaves: 16,
    every: Micros::secs(1),
    scrub: Micros::ZERO,
    compares: ComparisonMethod::Tree,
    hashes: LeafHashInput::Versions,
    upkeep: TreeUpdatePolicy::Always,
    keeps: Micros::secs(60),
};

struct Pair {
    replicas: [Replica; 2],
    ports: [TestPort; 2],
    config: AntiEntropyConfig,
}

impl Pair {
    fn new(config: AntiEntropyConfig) -> Pair {
        let replica = || Replica::boot(&Database::default(), &config);
        Pair { replicas: [replica(), replica()], ports: [TestPort::new(A.0), TestPort::new(B.0)], config }
    }

    /// Writes a value at one replica, and replicates it to the other only if `replicate` is true.
    fn put(&mut self, index: usize, key: u32, value: Option<u32>, replicate: bool) {
        self.replicas[index].publish(&mut self.ports[index], key, value);
        for (_, timer) in std::mem::take(&mut self.ports[index].writes) {
            if let Some(timer) = timer {
                self.replicas[index].on_timer(&mut self.ports[index], &self.config, timer, &[[B, A][index]]);
            }
        }
        let sent = self.ports[index].take_sent();
        if replicate {
            for (_, message) in sent {
                self.replicas[1 - index].on_message(&mut self.ports[1 - index], &self.config, [A, B][index], &message);
            }
        }
    }

    /// Runs a comparison from the first replica, and returns its message names and cost.
    fn compare(&mut self) -> (Vec<String>, Cost) {
        self.replicas.iter_mut().for_each(|replica| drop(replica.events()));
        self.replicas[0].on_timer(&mut self.ports[0], &self.config, Timer::Exchange, &[B]);
        let mut names = Vec::new();
        for turn in 0.. {
            let (from, to) = (turn % 2, 1 - turn % 2);
            let Some((_, message)) = self.ports[from].take_sent().pop() else { break };
            names.push(message.name().to_owned());
            self.replicas[to].on_message(&mut self.ports[to], &self.config, [A, B][from], &message);
        }
        let find_cost = |replica: &mut Replica| {
            replica.events().into_iter().find_map(|output| match output {
                Output::Compared(cost) => Some(cost),
                _ => None,
            })
        };
        let [a, b] = &mut self.replicas;
        (names, find_cost(a).or_else(|| find_cost(b)).expect("the comparison finishes"))
    }

    fn is_in_sync(&self) -> bool {
        self.replicas[0].items().eq(self.replicas[1].items())
    }
}

#[test]
fn equal_replicas_compare_only_roots() {
    let mut pair = Pair::new(CONFIG);
    (0..20).for_each(|key| pair.put(0, key, Some(key), true));
    let (names, cost) = pair.compare();
    assert_eq!(names, ["Compare", "Same"]);
    assert_eq!((cost.hashes, cost.keys), (1, 0));
}

#[test]
fn one_difference_costs_two_hashes_per_level_and_is_repaired() {
    for at in [0, 1] {
        let mut pair = Pair::new(CONFIG);
        (0..64).for_each(|key| pair.put(0, key, Some(key), true));
        pair.put(at, 37, Some(99), false);
        let (names, cost) = pair.compare();
        // A tree with 16 leaves has 4 levels below the root.
        assert_eq!(cost.hashes, 1 + 2 * 4);
        assert_eq!(names.iter().filter(|name| *name == "Compare").count(), 6, "{names:?}");
        assert_eq!(cost.keys, 1);
        assert!(pair.is_in_sync() && pair.replicas[0].root() == pair.replicas[1].root());
        assert_eq!(pair.replicas[1 - at].item(37).and_then(|entry| entry.value), Some(99));
        assert!(cost.bytes < pair.replicas[0].key_list_bytes(), "{cost:?}");
    }
}

#[test]
fn key_only_hashes_and_stale_trees_miss_differences() {
    for config in [
        AntiEntropyConfig { hashes: LeafHashInput::Keys, ..CONFIG },
        AntiEntropyConfig { upkeep: TreeUpdatePolicy::Start, ..CONFIG },
    ] {
        let mut pair = Pair::new(config);
        pair.put(0, 5, Some(1), true);
        pair.put(0, 5, Some(2), false);
        assert_eq!(pair.compare().0, ["Compare", "Same"], "{config:?}");
        assert!(!pair.is_in_sync());
    }
    let mut pair = Pair::new(CONFIG);
    pair.put(0, 5, Some(1), true);
    pair.put(0, 5, Some(2), false);
    pair.compare();
    assert!(pair.is_in_sync());
}

#[test]
fn deleted_value_is_resurrected_after_its_tombstone_expires() {
    for (outage_secs, is_resurrected) in [(30, false), (90, true)] {
        let mut pair = Pair::new(CONFIG);
        pair.put(0, 5, Some(1), true);
        pair.put(0, 5, None, false);
        pair.ports.iter_mut().for_each(|port| port.now = Time(outage_secs * 1_000_000));
        pair.compare();
        let value = pair.replicas[0].item(5).and_then(|entry| entry.value);
        assert_eq!(value.is_some(), is_resurrected, "after {outage_secs} s");
        assert!(pair.is_in_sync());
    }
}

#[test]
fn scrub_detects_bit_rot() {
    let mut pair = Pair::new(CONFIG);
    pair.put(0, 5, Some(1), true);
    assert!(pair.replicas[1].rot(&mut pair.ports[1], 5));
    assert_eq!(pair.compare().0, ["Compare", "Same"], "bit rot does not change the tree");
    pair.replicas[1].on_timer(&mut pair.ports[1], &CONFIG, Timer::Scrub, &[A]);
    pair.compare();
    assert!(pair.is_in_sync() && pair.replicas[1].item(5).is_some());
}
