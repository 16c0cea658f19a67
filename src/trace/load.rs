//! How much waits at each node and how busy it is: in steps and in windows.
//!
//! Nothing is inferred. A record that changes what a machine has to do says what that was until then, and the world says what
//! it is now; so this is exact under every discipline and every fault, wherever the records begin.

use crate::model::{Record, What, World};
use crate::sim::{Micros, NodeId, Occupancy, Time};

/// How many windows are made for each node; what comes after them is left out.
pub const MAX_LOAD_WINDOWS: u64 = 20_000;

/// From an instant on, so many messages wait at a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Level {
    /// From when on.
    pub at: Time,
    /// Where.
    pub node: NodeId,
    /// How many wait for a core.
    pub waiting: u32,
}

/// A node in one window.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Load {
    /// Which.
    pub node: NodeId,
    /// The window's start.
    pub start: Time,
    /// Messages that came to a core or the inbox in it.
    pub arrived: u32,
    /// Messages whose service ended in it.
    pub served: u32,
    /// How long its cores worked, all together.
    pub busy: Micros,
    /// How long its cores were there, all together: `busy` divided by this is the utilisation.
    pub capacity: Micros,
    /// How long messages waited within it, all together: divided by the window, the mean queue length.
    pub waited: Micros,
    /// The most that waited at once.
    pub most: u32,
}

/// Whether [`levels`] or [`windows`] read this record.
pub fn reads(record: &Record) -> bool {
    record.before.is_some() || matches!(record.what, What::Placed | What::Served { .. })
}

/// A time in which nothing changed about what a machine has to do.
struct Spell {
    node: NodeId,
    from: Time,
    until: Time,
    /// None while the node is not there.
    was: Option<Occupancy>,
    /// How many cores it had.
    cores: Option<u32>,
}

/// All time since `from`, node by node. The last spell of each is the present, and may have no length.
fn spells(records: &[&Record], world: &World, from: Time) -> Vec<Spell> {
    let (mut spells, mut since) = (Vec::new(), vec![from; world.placed()]);
    for record in records.iter().filter(|record| record.before.is_some() || matches!(record.what, What::Placed)) {
        let node = if let What::Lost { to, .. } = record.what { to } else { record.node };
        let cores = match record.what {
            What::Changed { cores, .. } | What::Removed { cores } => Some(cores),
            _ => None,
        };
        if let Some(since) = since.get_mut(node.0 as usize).filter(|since| **since <= record.at) {
            spells.push(Spell { node, from: *since, until: record.at, was: record.before, cores });
            *since = record.at;
        }
    }
    for (node, from) in (0..).map(NodeId).zip(since).filter(|(_, from)| *from <= world.now()) {
        let (was, cores) = world.node(node).map(|node| (node.occupancy(), node.machine.cores)).unzip();
        spells.push(Spell { node, from, until: world.now(), was, cores });
    }
    spells.sort_by_key(|spell| spell.node);
    // Cores are known backwards, from the present and from each change. Of the spells of one instant the last counts.
    spells.reverse();
    let mut cores = None;
    for spell in &mut spells {
        cores = spell.cores.or(cores);
        spell.cores = cores;
    }
    spells.dedup_by_key(|spell| (spell.node, spell.from));
    spells.reverse();
    spells
}

/// How many waited at each node, from step to step, by node and time. `records` are all since `from` at least, and `world` is
/// as it was after them.
pub fn levels(records: &[&Record], world: &World, from: Time) -> Vec<Level> {
    let mut levels: Vec<Level> = Vec::new();
    for Spell { node, from: at, was, .. } in spells(records, world, from) {
        let waiting = was.map_or(0, Occupancy::waiting);
        if levels.last().filter(|last| last.node == node).map_or(0, |last| last.waiting) != waiting {
            levels.push(Level { at, node, waiting });
        }
    }
    levels
}

/// Every node that had anything to do, in the windows of `width` that begin between `from` and the world's now, by node and
/// start. `records` and `world` as for [`levels`].
pub fn windows(records: &[&Record], world: &World, from: Time, width: Micros) -> Vec<Load> {
    let width = width.0.max(1);
    let first = from.0.div_ceil(width);
    let all = first..world.now().0.div_ceil(width).min(first + MAX_LOAD_WINDOWS);
    let mut loads = Vec::new();
    for spells in spells(records, world, Time(first * width)).chunk_by(|one, other| one.node == other.node) {
        if spells.iter().filter_map(|spell| spell.was).all(|was| was.busy() == 0 && was.waiting() == 0) {
            continue;
        }
        let (node, row) = (spells[0].node, loads.len());
        loads.extend(all.clone().map(|window| Load { node, start: Time(window * width), ..Load::default() }));
        for spell in spells {
            let Some(was) = spell.was else { continue };
            let later = loads[row..].iter_mut().skip((spell.from.0 / width - first) as usize);
            for load in later.take_while(|load| load.start < spell.until) {
                let part = spell.until.min(load.start + Micros(width)).since(spell.from.max(load.start)).0;
                load.busy.0 += part * u64::from(was.busy());
                // A core that was taken away counts until it has finished.
                load.capacity.0 += part * u64::from(spell.cores.unwrap_or(0).max(was.busy()));
                load.waited.0 += part * u64::from(was.waiting());
                load.most = load.most.max(was.waiting());
            }
        }
    }
    for record in records {
        let count: fn(&mut Load) = match record.what {
            What::Arrived { .. } if record.before.is_some() => |load| load.arrived += 1,
            What::Served { .. } => |load| load.served += 1,
            _ => continue,
        };
        let key = (record.node, Time(record.at.0 / width * width));
        if let Ok(place) = loads.binary_search_by_key(&key, |load| (load.node, load.start)) {
            count(&mut loads[place]);
        }
    }
    loads
}
