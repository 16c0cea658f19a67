//! Decides histories of appends and overwrites on strings and lists without a search, if all values are unique.
//!
//! A value that was read decomposes into one write followed by appends. If the decomposition is unique, the write, its
//! observed appends and the reads that saw them form a cluster of ordered steps that no other write can interrupt. This
//! generalizes the algorithm for registers with unique values (see [`super::quick`]) to clusters with more steps. An
//! unobserved append falls between the last observation of one write and the next write, so it is its own cluster.

use std::collections::BinaryHeap;

use super::history::{NEVER, Partition};
use super::model::Action;
use super::quick::{INITIAL_WRITER, Member};
use super::value::{Value, Values};

/// The maximum number of decomposition steps per value before this algorithm gives up.
const MAX_STEPS_PER_VALUE: usize = 16;

/// What the reads reveal about the order of operations.
pub(super) enum Order {
    /// The cluster and step of each operation, except unobserved ones that may never have taken effect. `forks` is set
    /// if two observations contradict each other.
    Known { members: Vec<Member>, forks: bool },
    /// A read returned a value that no sequence of operations can produce.
    Impossible,
    /// The order is ambiguous.
    Open,
}

/// An appended value.
struct Piece {
    /// Its bytes in reverse order, or the single item that was appended to a list.
    backwards: Vec<Value>,
    /// The index of the append operation.
    index: usize,
    /// Whether another operation appended the same value.
    again: bool,
}

/// A value that was read, or a possible predecessor of such a value.
struct Prefix {
    value: Value,
    /// The pieces that may have been appended last, each with the value before it.
    last: Vec<(usize, Value)>,
    /// The number of ways to produce this value, capped at 2.
    ways: usize,
    /// Whether the state certainly had this value. `grew` is whether something was then appended to it.
    seen: bool,
    grew: bool,
    /// The index of the write that this value started from. `step` is the number of appends since.
    began: usize,
    step: u32,
}

/// Derives the order of a partition's operations from its reads.
pub(super) fn order(values: &Values, part: &Partition) -> Order {
    let Some(Sources { written, pieces, texts }) = sources(values, part) else { return Order::Open };
    let Some(mut prefixes) = prefixes(values, part, &pieces, texts) else { return Order::Open };
    count_ways(&mut prefixes, &written);
    let saw = |action: Action| match action {
        Action::Read(value) => Some(find(&prefixes, Value(value))),
        _ => None,
    };
    let reads: Vec<Option<usize>> = part.operations.iter().map(|one| saw(one.action)).collect();
    if reads.iter().flatten().any(|read| prefixes[*read].ways == 0) {
        return Order::Impossible;
    }
    if reads.iter().flatten().any(|read| prefixes[*read].ways > 1) {
        return Order::Open;
    }
    reads.iter().flatten().for_each(|read| prefixes[*read].seen = true);
    let Some((positions, forks)) = positions(&mut prefixes, &pieces, part.operations.len()) else { return Order::Open };
    let member = |index: usize| {
        let (began, step) = match reads[index] {
            Some(read) => (prefixes[read].began, 2 * prefixes[read].step + 1),
            None if part.operations[index].returned == NEVER => positions[index]?,
            None => positions[index].unwrap_or((index, 0)),
        };
        Some((began, step, index))
    };
    Order::Known { members: (0..reads.len()).filter_map(member).collect(), forks }
}

/// Returns the index of `value` in `prefixes`.
fn find(prefixes: &[Prefix], value: Value) -> usize {
    prefixes.partition_point(|past| past.value < value)
}

/// Counts the ways to produce each value. Predecessors have lower IDs, so their counts are already known.
fn count_ways(prefixes: &mut [Prefix], written: &[(Value, usize)]) {
    for at in 0..prefixes.len() {
        let (before, rest) = prefixes.split_at_mut(at);
        let past = &mut rest[0];
        let from = written.partition_point(|write| write.0 < past.value);
        let writes = written[from..].iter().take(2).take_while(|write| write.0 == past.value).count();
        past.began = written.get(from).map_or(INITIAL_WRITER, |write| write.1);
        past.last.retain(|(_, value)| before[find(before, *value)].ways > 0);
        let grown: usize = past.last.iter().map(|(_, value)| before[find(before, *value)].ways).sum();
        past.ways = 2.min(writes + grown);
    }
}

/// The position of an observed write or append: the write that starts its cluster, and its step.
type Position = Option<(usize, u32)>;

/// Returns each operation's position and whether the positions conflict, or `None` if an observed piece is not unique.
fn positions(prefixes: &mut [Prefix], pieces: &[Piece], count: usize) -> Option<(Vec<Position>, bool)> {
    for at in (0..prefixes.len()).rev() {
        if let Some((piece, before)) = prefixes[at].last.first().copied().filter(|_| prefixes[at].seen) {
            if pieces[piece].again {
                return None;
            }
            let before = find(prefixes, before);
            prefixes[before].seen = true;
        }
    }
    let (mut positions, mut forks) = (vec![None; count], false);
    for at in (0..prefixes.len()).filter(|at| prefixes[*at].seen).collect::<Vec<_>>() {
        if let Some((piece, before)) = prefixes[at].last.first().copied() {
            let before = find(prefixes, before);
            let (began, step) = (prefixes[before].began, prefixes[before].step + 1);
            // A value cannot have two successors, and an append cannot have two predecessors.
            forks |= std::mem::replace(&mut prefixes[before].grew, true);
            forks |= positions[pieces[piece].index].replace((began, 2 * step)).is_some();
            (prefixes[at].began, prefixes[at].step) = (began, step);
        } else if prefixes[at].began != INITIAL_WRITER {
            positions[prefixes[at].began] = Some((prefixes[at].began, 0));
        }
    }
    Some((positions, forks))
}

/// The operations that may have produced each value.
struct Sources {
    /// The written values, sorted, each with the index of its write.
    written: Vec<(Value, usize)>,
    /// Sorted by [`Piece::backwards`].
    pieces: Vec<Piece>,
    /// Whether the values are strings rather than lists.
    texts: bool,
}

/// Collects the writes and appends. Returns `None` if some append would not be valid in every state.
fn sources(values: &Values, part: &Partition) -> Option<Sources> {
    let mut written = vec![(Value(part.initial), INITIAL_WRITER)];
    let mut appended = Vec::new();
    for (index, one) in part.operations.iter().enumerate() {
        match one.action {
            Action::Write(value) => written.push((value, index)),
            Action::Append(value) => appended.push((value, index)),
            Action::Read(_) => {}
            _ => return None,
        }
    }
    let texts = values.is_bytes(appended.first()?.0);
    if !written.iter().all(|(value, _)| *value == Value::NULL || is_kind(values, *value, texts)) {
        return None;
    }
    written.sort_unstable();
    let mut pieces = Vec::with_capacity(appended.len());
    for (value, index) in appended {
        // An empty append could be placed anywhere.
        if values.is_bytes(value) != texts || value == Value::EMPTY_TEXT {
            return None;
        }
        let mut backwards = if texts { values.items(value) } else { vec![value] };
        backwards.reverse();
        pieces.push(Piece { backwards, index, again: false });
    }
    pieces.sort_by(|one, other| one.backwards.cmp(&other.backwards));
    pieces.dedup_by(|next, kept| {
        let same = next.backwards == kept.backwards;
        kept.again |= same;
        same
    });
    Some(Sources { written, pieces, texts })
}

fn is_kind(values: &Values, value: Value, texts: bool) -> bool {
    if texts { values.is_bytes(value) } else { values.is_list(value) }
}

/// Returns the values that were read and all their possible predecessors, sorted, or `None` if there are too many.
fn prefixes(values: &Values, part: &Partition, pieces: &[Piece], texts: bool) -> Option<Vec<Prefix>> {
    let mut open: BinaryHeap<Value> = part
        .operations
        .iter()
        .filter_map(|one| match one.action {
            Action::Read(value) => Some(Value(value)),
            _ => None,
        })
        .collect();
    let mut steps = MAX_STEPS_PER_VALUE * values.count();
    let mut found: Vec<Prefix> = Vec::new();
    while let Some(value) = open.pop() {
        if found.last().is_some_and(|past| past.value == value) {
            continue;
        }
        let mut last = Vec::new();
        let (mut from, mut at, mut depth) = (0, value, 0);
        let mut to = if is_kind(values, value, texts) { pieces.len() } else { 0 };
        while from < to && values.len(at) > 0 {
            steps = steps.checked_sub(1)?;
            let (item, before) = values.last(at);
            let within = &pieces[from..to];
            to = from + within.partition_point(|piece| piece.backwards.get(depth) <= Some(&item));
            from += within.partition_point(|piece| piece.backwards.get(depth) < Some(&item));
            (at, depth) = (before, depth + 1);
            // A piece that ends here sorts before the pieces that it is a suffix of.
            if from < to && pieces[from].backwards.len() == depth {
                last.push((from, at));
                // Appending to `null` also starts a string or a list.
                last.extend((values.len(at) == 0).then_some((from, Value::NULL)));
                from += 1;
            }
        }
        open.extend(last.iter().map(|(_, before)| *before));
        found.push(Prefix { value, last, ways: 0, seen: false, grew: false, began: INITIAL_WRITER, step: 0 });
    }
    found.reverse();
    Some(found)
}

#[cfg(test)]
mod tests {
    use super::super::history::Operation;
    use super::super::model::{Model, Store};
    use super::super::quick;
    use super::super::search::{Budget, Found, search};
    use super::*;
    use crate::sim::{Purpose, Stream};

    /// Generates a linearizable history of a string or list in which all written and appended values are unique.
    fn random_history(store: &mut Store, rng: &mut Stream, (processes, calls): (u64, usize), texts: bool) -> Partition {
        let mut operations: Vec<Operation> = Vec::new();
        let mut open: Vec<Option<(u32, Action, bool)>> = vec![None; processes as usize];
        let (mut state, mut now) = (Value::NULL.0, 0);
        while operations.len() < calls || open.iter().any(Option::is_some) {
            now += 1;
            let who = rng.below(processes) as usize;
            let Some((invoked, action, took)) = open[who] else {
                let text = store.values.atom(&format!("\"{now};\""));
                let new = if texts { store.values.bytes(text) } else { text };
                let action = match rng.below(10) {
                    0..5 => Action::Read(0),
                    5..9 => Action::Append(new),
                    _ if texts => Action::Write(new),
                    _ => Action::Write(store.values.list([new])),
                };
                open[who] = (operations.len() < calls).then_some((now, action, false));
                continue;
            };
            let reads = matches!(action, Action::Read(_));
            if !took {
                let action = if reads { Action::Read(state) } else { action };
                state = store.apply(state, action).expect("every state accepts an append");
                open[who] = Some((invoked, action, true));
                continue;
            }
            open[who] = None;
            let returned = if !reads && rng.below(8) == 0 { NEVER } else { now };
            operations.push(Operation { process: who as u32, action, invoked, returned });
        }
        operations.sort_unstable_by_key(|one| one.invoked);
        Partition { key: None, model: Model::Kv, initial: Value::NULL.0, operations }
    }

    /// Corrupts the last read: it returns another read's value, or its own without the last item.
    fn corrupt_last_read(store: &Store, rng: &mut Stream, part: &mut Partition) {
        let reads = part.operations.iter().enumerate().filter_map(|(index, one)| match one.action {
            Action::Read(value) => Some((index, Value(value))),
            _ => None,
        });
        let reads: Vec<(usize, Value)> = reads.collect();
        let Some((index, value)) = reads.last().copied() else { return };
        let other = reads[rng.below(reads.len() as u64) as usize].1;
        let less = store.values.prefix(value, store.values.len(value).saturating_sub(1));
        part.operations[index].action = Action::Read(if rng.below(3) == 0 { less.0 } else { other.0 });
    }

    #[test]
    fn agrees_with_the_search() {
        let mut rng = Stream::new(9, Purpose::Faults);
        let mut seen = [0; 3];
        for number in 0..6_000 {
            let mut store = Store::default();
            let mut part = random_history(&mut store, &mut rng, (4, 9), number % 2 == 0);
            if rng.below(2) == 0 {
                corrupt_last_read(&store, &mut rng, &mut part);
            }
            let mut budget = Budget { steps: 0, go_on: &mut |_| true, over: false };
            let found = search(&mut store, &part, &mut budget, u64::MAX) == Found::Order;
            let told = quick::decide(&mut store, &part);
            assert!(told.is_none_or(|told| told == found), "{number}: {told:?} of {part:?}");
            seen[told.map_or(2, usize::from)] += 1;
        }
        assert!(seen[0] > 1_000 && seen[1] > 3_000 && seen[2] < 100, "{seen:?}");
    }

    #[test]
    fn a_busy_key_is_decided_without_a_search() {
        let mut rng = Stream::new(11, Purpose::Faults);
        for texts in [true, false] {
            let mut store = Store::default();
            let mut part = random_history(&mut store, &mut rng, (30, 5_000), texts);
            assert_eq!(quick::decide(&mut store, &part), Some(true));
            part.operations.retain(|one| one.returned != NEVER || !matches!(one.action, Action::Write(_)));
            let first = part.operations.iter().find(|one| matches!(one.action, Action::Read(_))).map(|one| one.action);
            let last = part.operations.iter().rposition(|one| matches!(one.action, Action::Read(_)));
            part.operations[last.expect("a read")].action = first.expect("a read");
            assert_eq!(quick::decide(&mut store, &part), Some(false));
        }
    }
}
