//! Decides histories in which the observed values determine the order, typically because each value was written once.
//! Each algorithm takes O(log n) time per operation, and returns `None` if it does not apply.

use super::blocks::{self, Order};
use super::counter;
use super::history::{NEVER, Operation, Partition};
use super::model::{Action, Model, Store};
use super::search::relevant;
use super::state::EMPTY_SET;
use super::value::Value;
use super::witness::{self, Cluster};

/// Returns whether a partition is linearizable, or `None` if that takes a search.
pub(super) fn decide(store: &mut Store, part: &Partition) -> Option<bool> {
    match part.model {
        Model::Register | Model::CasRegister | Model::Kv if stale(part) => Some(false),
        Model::Register | Model::CasRegister | Model::Kv => registers(part).or_else(|| appended(store, part)),
        Model::Queue => queue(store, part),
        Model::ListAppend => list(store, part),
        Model::Set => set(store, part),
        Model::Counter => counter::decide(store, part),
    }
}

/// The earliest return and latest call of a group of operations that must be contiguous in the linearization.
#[derive(Clone, Copy)]
struct Zone {
    returned: u32,
    invoked: u32,
}

impl Zone {
    const NONE: Zone = Zone { returned: NEVER, invoked: 0 };

    fn take(&mut self, operation: &Operation) {
        self.returned = self.returned.min(operation.returned);
        self.invoked = self.invoked.max(operation.invoked);
    }
}

/// Returns whether real time allows operations to take effect in the order of their steps, and in any order within a
/// step. No operation may return before an operation of an earlier step was called.
fn in_steps(mut operations: Vec<(u32, Zone)>) -> bool {
    operations.sort_unstable_by_key(|(step, _)| *step);
    let (mut latest, mut before) = (0, 0);
    let mut step = u32::MAX;
    operations.iter().all(|(next, zone)| {
        if *next != step {
            (before, step) = (latest, *next);
        }
        latest = latest.max(zone.invoked);
        zone.returned > before
    })
}

/// Returns whether an operation saw a register value that no write could have stored in time, or whose every write was
/// certainly overwritten: another write was called after it and returned before the observer was called. This test
/// does not need unique values.
fn stale(part: &Partition) -> bool {
    let operations = &part.operations;
    if part.initial == Value::ANYTHING.0 || operations.iter().any(|one| matches!(one.action, Action::Append(_))) {
        return false;
    }
    // For each prefix of the writes by return time: the latest call, and the latest call that wrote a different value.
    let mut writes: Vec<&Operation> =
        operations.iter().filter(|one| one.action.puts().is_some() && one.returned != NEVER).collect();
    writes.sort_unstable_by_key(|one| one.returned);
    type Latest = (u32, Option<Value>);
    let mut latest: Vec<(Latest, Latest)> = vec![((0, None), (0, None))];
    for one in &writes {
        let (mut first, mut second) = latest[latest.len() - 1];
        let new = (one.invoked, one.action.puts());
        if new.1 == first.1 {
            first.0 = first.0.max(new.0);
        } else if new.0 > first.0 {
            (first, second) = (new, first);
        } else if new.0 > second.0 {
            second = new;
        }
        latest.push((first, second));
    }
    // Sorted by value and then by call time, each with the value's latest return so far.
    let mut sources: Vec<(Value, u32, u32)> = vec![(Value(part.initial), 0, 0)];
    sources.extend(operations.iter().filter_map(|one| Some((one.action.puts()?, one.invoked, one.returned))));
    sources.sort_unstable();
    for at in 1..sources.len() {
        if sources[at].0 == sources[at - 1].0 {
            sources[at].2 = sources[at].2.max(sources[at - 1].2);
        }
    }
    operations.iter().filter(|one| one.returned != NEVER).any(|one| {
        let Some(value) = one.action.saw() else { return false };
        let (first, second) = latest[writes.partition_point(|write| write.returned < one.invoked)];
        let replaced = if first.1 == Some(value) { second.0 } else { first.0 };
        let before = sources.partition_point(|source| (source.0, source.1) < (value, one.returned));
        // An operation is not the source of the value that it saw.
        !before.checked_sub(1).map(|at| sources[at]).is_some_and(|source| source.0 == value && source.2 >= replaced)
    })
}

/// Decides registers with unique values, with or without compare-and-set.
///
/// A write, the chain of compare-and-sets that follows it, and their reads form a cluster that is contiguous in every
/// linearization. If one of its operations returned before another was called, the cluster occupies the interval
/// between them (a forward zone). Forward zones must not overlap, and must not contain a cluster whose operations all
/// overlap (Gibbons and Korach 1997, section 4, for reads and writes).
fn registers(part: &Partition) -> Option<bool> {
    if part.initial == Value::ANYTHING.0 {
        return None;
    }
    let mut operations = relevant(&part.operations);
    let is_refused = |one: &Operation| matches!(one.action, Action::CasFailed(_));
    let refused: Vec<Operation> = operations.iter().copied().filter(is_refused).collect();
    operations.retain(|one| !is_refused(one));
    if !refused.is_empty() {
        operations = relevant(&operations);
    }
    if operations.iter().any(|one| matches!(one.action, Action::Append(_))) {
        return None;
    }
    // The writer of each value, sorted by value. The initial value has the writer `INITIAL_WRITER`.
    let mut seen: Vec<Value> = operations.iter().filter_map(|one| one.action.saw()).collect();
    seen.sort_unstable();
    seen.dedup();
    let mut sources: Vec<(Value, usize)> = vec![(Value(part.initial), INITIAL_WRITER)];
    for (index, one) in operations.iter().enumerate() {
        // A value that was never observed need not be unique.
        sources.extend(one.action.puts().filter(|value| seen.binary_search(value).is_ok()).map(|value| (value, index)));
    }
    sources.sort_unstable();
    let twice = |pair: &[(Value, usize)]| pair[0].0 == pair[1].0 && seen.binary_search(&pair[0].0).is_ok();
    if sources.windows(2).any(twice) {
        return None;
    }
    let source = |value: Value| {
        let at = sources.binary_search_by_key(&value, |(value, _)| *value).ok()?;
        Some(sources[at].1)
    };
    // Each operation's cluster, identified by its first write, and its step in that cluster.
    let mut cluster: Vec<Option<(usize, u32)>> = vec![None; operations.len()];
    let mut taken: Vec<Value> = Vec::new();
    for (index, one) in operations.iter().enumerate() {
        if let Action::Cas(from, _) = one.action {
            taken.push(from);
        }
        if cluster[index].is_some() {
            continue;
        }
        // Follow the observed values back to their writers, then assign steps going forward.
        let mut path = vec![index];
        let (first, mut step) = loop {
            let last = path[path.len() - 1];
            let Some(saw) = operations[last].action.saw() else { break (last, 0) };
            match source(saw) {
                // The value was read but never written.
                None => return Some(false),
                Some(INITIAL_WRITER) => break (INITIAL_WRITER, 1),
                Some(at) => match cluster[at] {
                    Some((first, step)) => break (first, step + 1),
                    // The compare-and-sets form a cycle.
                    None if path.contains(&at) && path.len() < 64 || path.len() > operations.len() => {
                        return Some(false);
                    }
                    None => path.push(at),
                },
            }
        };
        for at in path.into_iter().rev() {
            // The reads of a value come after its write and before the compare-and-set that replaces it.
            let reads = matches!(operations[at].action, Action::Read(_));
            cluster[at] = Some((first, if reads { 2 * (step / 2) + 1 } else { 2 * step.div_ceil(2) }));
            step = 2 * step.div_ceil(2) + 1;
        }
    }
    taken.sort_unstable();
    if taken.windows(2).any(|pair| pair[0] == pair[1]) {
        return Some(false);
    }
    let mut order: Vec<Member> = cluster
        .iter()
        .enumerate()
        .filter_map(|(index, cluster)| cluster.map(|(first, step)| (first, step, index)))
        .collect();
    order.sort_unstable();
    let Some(zones) = zones(&operations, &order) else { return Some(false) };
    if !fit_together(&zones) || refused.is_empty() {
        return Some(fit_together(&zones));
    }
    // Try the failed compare-and-sets in one linearization. If they do not fit, they may still fit another.
    let cluster = |(members, zone): (&[Member], &Zone)| {
        let members: Vec<&Operation> = members.iter().map(|(.., index)| &operations[*index]).collect();
        Cluster { returned: zone.returned, invoked: zone.invoked, values: witness::values(&members) }
    };
    let clusters: Vec<Cluster> = order.chunk_by(|a, b| a.0 == b.0).zip(&zones).map(cluster).collect();
    witness::fits(Value(part.initial), &clusters, &refused).then_some(true)
}

/// Decides histories with appends, if the reads reveal the order.
fn appended(store: &Store, part: &Partition) -> Option<bool> {
    match blocks::order(&store.values, part) {
        Order::Known { forks: true, .. } | Order::Impossible => Some(false),
        Order::Known { mut members, .. } => {
            members.sort_unstable();
            Some(zones(&part.operations, &members).is_some_and(|zones| fit_together(&zones)))
        }
        Order::Open => None,
    }
}

/// An operation in a cluster: the index of the cluster's first write, the step, and the operation's own index.
pub(super) type Member = (usize, u32, usize);

/// Stands for the writer of the initial value.
pub(super) const INITIAL_WRITER: usize = usize::MAX;

/// Returns each cluster's zone, in the order of `members`, or `None` if a cluster is not linearizable by itself.
fn zones(operations: &[Operation], members: &[Member]) -> Option<Vec<Zone>> {
    let clusters = members.chunk_by(|a, b| a.0 == b.0);
    let zone = |members: &[Member]| {
        let mut zone = Zone::NONE;
        if members[0].0 == INITIAL_WRITER {
            zone.returned = 0;
        }
        let mut steps = Vec::with_capacity(members.len());
        for (_, step, index) in members {
            let one = &operations[*index];
            zone.take(one);
            steps.push((*step, Zone { returned: one.returned, invoked: one.invoked }));
        }
        in_steps(steps).then_some(zone)
    };
    clusters.map(zone).collect()
}

/// Returns whether the clusters can be ordered one after another.
fn fit_together(zones: &[Zone]) -> bool {
    let (mut apart, together): (Vec<Zone>, Vec<Zone>) = zones.iter().partition(|zone| zone.returned < zone.invoked);
    apart.sort_unstable_by_key(|zone| zone.returned);
    let overlap = apart.windows(2).any(|pair| pair[1].returned < pair[0].invoked);
    let within = together.iter().any(|zone| {
        let before = apart.partition_point(|other| other.returned < zone.invoked);
        before > 0 && zone.returned < apart[before - 1].invoked
    });
    !overlap && !within
}

/// An element of a queue, with the intervals of its enqueue and dequeue.
#[derive(Clone, Copy)]
struct Element {
    value: Value,
    put: Zone,
    taken: Option<Zone>,
}

/// Decides queues with unique values (Henzinger, Sezgin and Vafeiadis 2013). No element may be dequeued without being
/// enqueued, dequeued twice, dequeued before an earlier element, or present throughout an empty dequeue.
fn queue(store: &mut Store, part: &Partition) -> Option<bool> {
    let operations = relevant(&part.operations);
    let zone = |one: &Operation| Zone { returned: one.returned, invoked: one.invoked };
    let (mut elements, mut empty, mut some) = (Vec::<Element>::new(), Vec::new(), Vec::new());
    let items = store.queues.items(&store.values, part.initial);
    let count = items.len() as u32;
    if items.len() > 1 {
        // Ordering the initial elements needs distinct times before all calls, and there is only one such time.
        return None;
    }
    elements.extend(items.into_iter().map(|value| Element {
        value,
        put: Zone { returned: count - 1, invoked: 0 },
        taken: None,
    }));
    for one in &operations {
        match one.action {
            Action::Enqueue(value) => elements.push(Element { value, put: zone(one), taken: None }),
            Action::Dequeue(Value::NULL) => empty.push(zone(one)),
            Action::DequeueSome => some.push(one.invoked),
            _ => {}
        }
    }
    elements.sort_unstable_by_key(|element| element.value);
    if elements.windows(2).any(|pair| pair[0].value == pair[1].value) {
        return None;
    }
    for one in &operations {
        if let Action::Dequeue(value) = one.action
            && value != Value::NULL
        {
            let Ok(index) = elements.binary_search_by_key(&value, |element| element.value) else { return Some(false) };
            let element = &mut elements[index];
            if element.taken.is_some() || one.returned < element.put.invoked {
                return Some(false);
            }
            element.taken = Some(zone(one));
        }
    }
    // Suffix minima: the earliest return of a dequeue among the elements that were enqueued later.
    elements.sort_unstable_by_key(|element| element.put.invoked);
    let mut earliest = vec![NEVER; elements.len() + 1];
    for (index, element) in elements.iter().enumerate().rev() {
        earliest[index] = element.taken.map_or(NEVER, |taken| taken.returned).min(earliest[index + 1]);
    }
    let mut needed = Vec::new();
    for element in &elements {
        let later = elements.partition_point(|other| other.put.invoked <= element.put.returned);
        match element.taken {
            Some(taken) if earliest[later] < taken.invoked => return Some(false),
            None if earliest[later] < NEVER => needed.push(earliest[later]),
            _ => {}
        }
    }
    // An element that was overtaken must have been removed by a dequeue with an unknown outcome, which was called
    // before the dequeue of the later element returned.
    needed.sort_unstable();
    some.sort_unstable();
    let fits = needed.iter().enumerate().all(|(rank, latest)| some.get(rank).is_some_and(|invoked| invoked < latest));
    if !fits {
        return Some(false);
    }
    if found_empty_while_full(&elements, &empty, false) {
        return Some(false);
    }
    if some.is_empty() {
        return Some(!found_empty_while_full(&elements, &empty, true));
    }
    // Dequeues with unknown outcomes could have removed any remaining element. Matching them in order is the most
    // promising choice. If it fails, another matching may still succeed.
    let mut left: Vec<usize> = (0..elements.len()).filter(|index| elements[*index].taken.is_none()).collect();
    left.sort_unstable_by_key(|index| elements[*index].put.returned);
    for (index, invoked) in left.iter().zip(&some) {
        elements[*index].taken = Some(Zone { returned: NEVER, invoked: *invoked });
    }
    let in_order = elements.iter().all(|element| {
        let later = elements.partition_point(|other| other.put.invoked <= element.put.returned);
        earliest[later] == NEVER || element.taken.is_some_and(|taken| taken.invoked < earliest[later])
    });
    (in_order && !found_empty_while_full(&elements, &empty, true)).then_some(true)
}

/// Returns whether the queue certainly held some element at every moment of an empty dequeue. Elements that were never
/// dequeued count only if `left` is set.
fn found_empty_while_full(elements: &[Element], empty: &[Zone], left: bool) -> bool {
    let mut spans: Vec<(u32, u32)> = elements
        .iter()
        .filter(|element| left || element.taken.is_some())
        .map(|element| (element.put.returned, element.taken.map_or(NEVER, |taken| taken.invoked)))
        .filter(|(from, to)| from < to)
        .collect();
    spans.sort_unstable();
    // Merge overlapping intervals.
    let mut merged: Vec<(u32, u32)> = Vec::new();
    for (from, to) in spans {
        match merged.last_mut() {
            Some(last) if from < last.1 => last.1 = last.1.max(to),
            _ => merged.push((from, to)),
        }
    }
    empty.iter().any(|zone| {
        let before = merged.partition_point(|(from, _)| *from < zone.invoked);
        before > 0 && zone.returned < merged[before - 1].1
    })
}

/// Decides lists with unique items. The longest read gives the order.
fn list(store: &mut Store, part: &Partition) -> Option<bool> {
    let values = &store.values;
    let reads = part.operations.iter().filter_map(|one| match one.action {
        Action::Read(list) => Some(Value(list)),
        _ => None,
    });
    let longest = reads.clone().max_by_key(|list| values.len(*list)).unwrap_or(Value(part.initial));
    if !values.begins(longest, Value(part.initial)) || reads.clone().any(|list| !values.begins(longest, list)) {
        return Some(false);
    }
    let initial = values.len(Value(part.initial));
    let mut places: Vec<(Value, u32)> = values.items(longest).into_iter().zip(1..).collect();
    places.retain(|(_, index)| *index > initial);
    places.sort_unstable();
    let mut appended: Vec<Value> = part.operations.iter().filter_map(|one| one.action.puts()).collect();
    appended.sort_unstable();
    let twice = |pair: &[Value]| pair[0] == pair[1];
    if places.windows(2).any(|pair| pair[0].0 == pair[1].0) || appended.windows(2).any(twice) {
        return None;
    }
    if places.iter().any(|(value, _)| appended.binary_search(value).is_err()) {
        return Some(false);
    }
    let mut steps = Vec::with_capacity(part.operations.len());
    for one in &part.operations {
        let step = match one.action {
            Action::Append(value) => match places.binary_search_by_key(&value, |(value, _)| *value) {
                Ok(index) => 2 * places[index].1,
                Err(_) if one.returned == NEVER => continue,
                Err(_) => u32::MAX,
            },
            Action::Read(list) => {
                let len = values.len(Value(list));
                if len < initial {
                    return Some(false);
                }
                2 * len + 1
            }
            _ => continue,
        };
        steps.push((step, Zone { returned: one.returned, invoked: one.invoked }));
    }
    Some(in_steps(steps))
}

/// Decides grow-only sets. The reads are ordered by inclusion, and each element was added between the last read that
/// lacks it and the first read that contains it.
fn set(store: &mut Store, part: &Partition) -> Option<bool> {
    if part.operations.iter().any(|one| matches!(one.action, Action::Remove(_) | Action::Contains(..))) {
        return None;
    }
    let sets = &store.sets;
    let mut shown: Vec<u32> = vec![part.initial];
    shown.extend(part.operations.iter().filter_map(|one| match one.action {
        Action::Read(set) => Some(set),
        _ => None,
    }));
    shown.sort_unstable_by_key(|set| (sets.len(*set), *set));
    shown.dedup();
    if shown[0] != part.initial || shown.windows(2).any(|pair| !sets.without(pair[0], pair[1]).is_empty()) {
        return Some(false);
    }
    // The step in which each element appeared. Initial elements have step 0.
    let mut came: Vec<(Value, u32)> = Vec::new();
    let mut before = EMPTY_SET;
    for (index, set) in shown.iter().enumerate() {
        came.extend(sets.without(*set, before).into_iter().map(|value| (value, 2 * index as u32)));
        before = *set;
    }
    came.sort_unstable();
    // Among several adds of one element, only the first to take effect matters. The others can go anywhere later.
    let mut zones: Vec<Zone> = vec![Zone { returned: NEVER, invoked: NEVER }; came.len()];
    let mut steps = Vec::with_capacity(part.operations.len());
    for one in &part.operations {
        match one.action {
            Action::Add(value) => match came.binary_search_by_key(&value, |(value, _)| *value) {
                Ok(index) => {
                    let zone = &mut zones[index];
                    zone.invoked = zone.invoked.min(one.invoked);
                    zone.returned = zone.returned.min(one.returned);
                }
                Err(_) if one.returned == NEVER => {}
                Err(_) => steps.push((u32::MAX, Zone { returned: one.returned, invoked: one.invoked })),
            },
            Action::Read(set) => {
                let index = shown.binary_search_by_key(&(sets.len(set), set), |set| (sets.len(*set), *set));
                let step = 2 * index.expect("every set that was read is listed") as u32 + 1;
                steps.push((step, Zone { returned: one.returned, invoked: one.invoked }));
            }
            _ => {}
        }
    }
    for ((_, step), zone) in came.into_iter().zip(zones) {
        match (step, zone.invoked) {
            (0, _) => {}
            // The element was read but never added.
            (_, NEVER) => return Some(false),
            _ => steps.push((step, zone)),
        }
    }
    Some(in_steps(steps))
}
