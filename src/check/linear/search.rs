//! A depth-first search over the orders in which pending operations may have taken effect.
//!
//! It follows Wing and Gong (1993), with Lowe's memoization and just-in-time linearization (2017): returns are visited
//! in order, and an operation takes effect only when a returning operation needs it. Further reductions:
//! - A read-only operation takes effect as soon as the state agrees with it, since it cannot block any other.
//! - Among equal pending operations, the first to return takes effect first. Any order can be swapped into this form.
//! - Optional operations (`info`) are counted per action, and used only if no equal mandatory operation is pending.
//! - A write that was pending when another write was observed may have taken effect just before it. That decision is
//!   deferred until the write returns.
//! - If the depth-first search takes long, a breadth-first search advances all configurations
//!   one return at a time and drops the dominated ones.
//! - A list or string that can only grow must remain a prefix of the next value that is read.

mod paths;

use super::fifo;
use super::history::{NEVER, Operation, Partition};
use super::memo::{Entry, Memo, Usages};
use super::model::{Action, Model, Store};
use super::value::Value;
use super::whole;

/// How many configurations a search remembers before it gives up. The verdict is then inconclusive.
pub const MAX_CONFIGURATIONS: usize = 8_000_000;

/// The step limit of the first depth-first search, to which a few steps per operation are added.
const DIVE_STEPS: u64 = 50_000;

/// The step limit of the first breadth-first search, after which a longer depth-first search is tried.
const SWEEP_STEPS: u64 = 3_000_000;

/// The number of steps between calls of the callback that decides whether to continue.
pub const SLICE: u64 = 1 << 12;

/// The budget of a check. `go_on` is called after every [`SLICE`] steps.
pub(super) struct Budget<'a> {
    pub(super) steps: u64,
    pub(super) go_on: &'a mut dyn FnMut(u64) -> bool,
    pub(super) over: bool,
}

impl Budget<'_> {
    /// Spends `steps`, and returns whether the check may continue.
    pub(super) fn spend(&mut self, steps: u64) -> bool {
        // The first step also calls `go_on`, so that a budget of zero allows no work.
        let before = self.steps.div_ceil(SLICE);
        self.steps += steps;
        if self.steps.div_ceil(SLICE) != before && !self.over {
            self.over = !(self.go_on)(self.steps);
        }
        !self.over
    }
}

/// The result of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Found {
    /// A linearization exists.
    Order,
    /// No linearization exists. Holds the operation whose return no order got past, and the states reached there.
    NoOrder(usize, Vec<u32>),
    /// The budget ran out.
    Nothing,
}

/// The optional operations with the same action, and their call times.
struct Class {
    action: Action,
    invoked: Vec<u32>,
}

/// A configuration without its position and its set of linearized pending operations.
#[derive(Clone, Copy)]
struct Point {
    state: u32,
    usage: u32,
    /// The time of the last visible write to a register. Any write that was pending then may have taken effect just
    /// before it, unobserved. That need not be decided until the pending write returns.
    since: u32,
}

/// Replaces, in the memo, every value that no remaining operation refers to.
const NAMELESS: u32 = u32::MAX;

struct Search<'a> {
    store: &'a mut Store,
    operations: Vec<Operation>,
    /// The operations that return, by return time. `pending` lists the operations that are pending at each return.
    returns: Vec<u32>,
    pending: Vec<u32>,
    pending_from: Vec<usize>,
    /// The index of each operation's bit, which is reused after the operation returns.
    slot: Vec<u32>,
    width: usize,
    /// Each operation's class. Equal actions share a class, and the classes of optional operations come first.
    class: Vec<u32>,
    optional: Vec<Class>,
    /// Marks the classes that already have a candidate: those whose entry equals `stamp`.
    stamps: Vec<u64>,
    stamp: u64,
    /// Whether a write may be hidden, that is, overwritten before any operation observes it.
    hides: bool,
    /// The last time at which each value is observed, if writes may be hidden.
    last_seen: Option<Vec<u32>>,
    /// The last time at which each register value is read or compared with. Empty if states are not plain values.
    last_named: Vec<u32>,
    /// For each return, the latest call of a write that may have produced the observed value, or [`NEVER`] if such a
    /// write is optional. Empty if states are not plain values.
    latest_source: Vec<u32>,
    /// For each return, the next return of an operation that observed a value.
    next_sight: Vec<u32>,
    growing: Option<Growing>,
    memo: Memo,
    usages: Usages,
    looking: Vec<u64>,
    writing: Vec<u64>,
    due: Vec<u64>,
}

/// Lookup tables for testing whether a list can still grow into the next value that is read.
struct Growing {
    /// For each return, the next return of a read.
    next_read: Vec<u32>,
    /// The call times of the mandatory writes, in ascending order. `first_optional` is that of the first optional one.
    writes: Vec<u32>,
    first_optional: u32,
}

/// Returns whether an action overwrites the state.
fn resets(action: Action) -> bool {
    matches!(action, Action::Write(_) | Action::Cas(..))
}

/// Returns, for each return that observed a value, the latest earlier call that wrote this value.
fn latest_sources(operations: &[Operation], returns: &[u32]) -> Vec<u32> {
    let mut sources: Vec<(Value, u32, u32)> = Vec::new();
    for one in operations {
        sources.extend(one.action.puts().map(|value| (value, one.invoked, one.returned)));
    }
    sources.sort_unstable();
    // An optional write may take effect at any later time.
    for at in 0..sources.len() {
        if at > 0 && sources[at - 1].0 == sources[at].0 && sources[at - 1].2 == NEVER {
            sources[at].2 = NEVER;
        }
    }
    let latest = |index: &u32| {
        let one = &operations[*index as usize];
        let Some(value) = one.action.saw() else { return 0 };
        let before = sources.partition_point(|source| (source.0, source.1) < (value, one.returned));
        match before.checked_sub(1).map(|at| sources[at]) {
            Some((found, invoked, returned)) if found == value => {
                if returned == NEVER {
                    NEVER
                } else {
                    invoked
                }
            }
            _ => 0,
        }
    };
    returns.iter().map(latest).collect()
}

/// Returns the operations without the optional ones whose value is never observed.
pub(super) fn relevant(operations: &[Operation]) -> Vec<Operation> {
    let any = |test: fn(&Action) -> bool| operations.iter().any(|operation| test(&operation.action));
    // These actions depend on more than one value.
    if any(|action| matches!(action, Action::CasFailed(_) | Action::Append(_))) {
        return operations.to_vec();
    }
    let mut seen: Vec<Value> = Vec::new();
    let mut kept: Vec<bool> = operations.iter().map(|operation| operation.returned != NEVER).collect();
    seen.extend(operations.iter().filter(|one| one.returned != NEVER).filter_map(|one| one.action.saw()));
    seen.sort_unstable();
    seen.dedup();
    // If an optional compare-and-set is relevant, so is the value that it expects.
    loop {
        let mut more = Vec::new();
        for (index, operation) in operations.iter().enumerate().filter(|(_, one)| one.returned == NEVER) {
            let matters = match operation.action {
                Action::Write(value) | Action::Cas(_, value) | Action::Enqueue(value) => {
                    seen.binary_search(&value).is_ok()
                }
                _ => true,
            };
            if matters && !kept[index] {
                kept[index] = true;
                more.extend(operation.action.saw());
            }
        }
        if more.is_empty() {
            break;
        }
        seen.extend(more);
        seen.sort_unstable();
        seen.dedup();
    }
    operations.iter().zip(kept).filter(|(_, kept)| *kept).map(|(operation, _)| *operation).collect()
}

/// Runs the search that suits the model. Returns whether the partition is linearizable, or `None` after `limit` steps.
pub(super) fn decide(store: &mut Store, part: &Partition, budget: &mut Budget, limit: u64) -> Option<bool> {
    match part.model {
        Model::Queue => fifo::decide(store, part, budget, limit),
        Model::Set => whole::decide(store, part, budget, limit),
        _ => match search(store, part, budget, limit) {
            Found::Order => Some(true),
            Found::NoOrder(..) => Some(false),
            Found::Nothing => None,
        },
    }
}

/// Searches for a linearization, with `limit` steps per phase. An index in the result refers to `part.operations`.
pub(super) fn search(store: &mut Store, part: &Partition, budget: &mut Budget, limit: u64) -> Found {
    let operations = relevant(&part.operations);
    let mut search = Search::new(store, operations);
    let soon = limit.min(DIVE_STEPS + 4 * part.operations.len() as u64);
    let mut found = search.dive(part.initial, budget, soon);
    for (sweeps, limit) in [(true, limit.min(SWEEP_STEPS)), (false, limit), (true, limit)] {
        if found != Found::Nothing || budget.over {
            break;
        }
        // One strategy's memo is not valid for the other.
        search.memo = Memo::new(search.width);
        found = match sweeps {
            true => search.sweep(part.initial, budget, limit),
            false => search.dive(part.initial, budget, limit),
        };
    }
    match found {
        Found::NoOrder(stuck, states) => {
            let invoked = search.operations[stuck].invoked;
            let index = part.operations.iter().position(|one| one.invoked == invoked);
            Found::NoOrder(index.expect("the relevant operations are a subset"), states)
        }
        other => other,
    }
}

impl<'a> Search<'a> {
    fn new(store: &'a mut Store, operations: Vec<Operation>) -> Search<'a> {
        let mut returns: Vec<u32> = (0..operations.len() as u32).collect();
        returns.retain(|index| operations[*index as usize].returned != NEVER);
        returns.sort_unstable_by_key(|index| operations[*index as usize].returned);
        // Assign classes, starting with those of the optional operations.
        let mut actions: Vec<Action> =
            operations.iter().filter(|one| one.returned == NEVER).map(|one| one.action).collect();
        actions.sort_unstable();
        actions.dedup();
        let count = actions.len();
        let mut others: Vec<Action> = operations.iter().map(|one| one.action).collect();
        others.sort_unstable();
        others.dedup();
        let class = |action: Action| match actions.binary_search(&action) {
            Ok(index) => index as u32,
            Err(_) => (count + others.binary_search(&action).unwrap_or(0)) as u32,
        };
        let class: Vec<u32> = operations.iter().map(|one| class(one.action)).collect();
        let mut optional: Vec<Class> =
            actions.iter().map(|action| Class { action: *action, invoked: Vec::new() }).collect();
        for (index, one) in operations.iter().enumerate().filter(|(_, one)| one.returned == NEVER) {
            optional[class[index] as usize].invoked.push(one.invoked);
        }
        // Merge the calls and returns to assign bits and to find the pending operations at each return.
        let mut slot = vec![0; operations.len()];
        let (mut free, mut slots, mut called) = (Vec::new(), 0_u32, 0);
        let (mut now_pending, mut pending, mut pending_from) = (Vec::<u32>::new(), Vec::new(), Vec::new());
        for index in &returns {
            let at = operations[*index as usize].returned;
            while called < operations.len() && operations[called].invoked < at {
                if operations[called].returned != NEVER {
                    slot[called] = free.pop().unwrap_or_else(|| {
                        slots += 1;
                        slots - 1
                    });
                    let returned = |index: u32| operations[index as usize].returned;
                    let after = now_pending.partition_point(|other| returned(*other) < operations[called].returned);
                    now_pending.insert(after, called as u32);
                }
                called += 1;
            }
            pending_from.push(pending.len());
            pending.extend(&now_pending);
            now_pending.retain(|other| other != index);
            free.push(slot[*index as usize]);
        }
        pending_from.push(pending.len());
        let any = |test: fn(&Action) -> bool| operations.iter().any(|one| test(&one.action));
        let appends = any(|action| matches!(action, Action::Append(_)));
        let hides = any(|action| matches!(action, Action::Write(_))) && !appends;
        let plain = hides && !any(|action| matches!(action, Action::CasFailed(_)));
        let last_seen = plain.then(|| {
            let mut last = vec![0; store.values.count()];
            for one in &operations {
                if let Some(value) = one.action.saw() {
                    last[value.0 as usize] = one.returned.max(last[value.0 as usize]);
                }
            }
            last
        });
        let mut next_sight = vec![u32::MAX; returns.len() + 1];
        for (at, index) in returns.iter().enumerate().rev() {
            let sees = operations[*index as usize].action.saw().is_some();
            next_sight[at] = if sees { at as u32 } else { next_sight[at + 1] };
        }
        let values = any(|action| matches!(action, Action::Write(_) | Action::Cas(..))) && !appends;
        let latest_source = if values { latest_sources(&operations, &returns) } else { Vec::new() };
        let mut last_named = if values { vec![0; store.values.count()] } else { Vec::new() };
        for one in operations.iter().filter(|_| values) {
            if let Action::Read(value) | Action::Cas(Value(value), _) | Action::CasFailed(Value(value)) = one.action {
                last_named[value as usize] = one.returned.max(last_named[value as usize]);
            }
        }
        if let Some(last) = last_named.get_mut(Value::ANYTHING.0 as usize) {
            *last = NEVER;
        }
        let growing = appends.then(|| {
            let mut next_read = vec![u32::MAX; returns.len() + 1];
            for (at, index) in returns.iter().enumerate().rev() {
                let read = matches!(operations[*index as usize].action, Action::Read(_));
                next_read[at] = if read { at as u32 } else { next_read[at + 1] };
            }
            let resetting = || operations.iter().filter(|one| resets(one.action));
            Growing {
                next_read,
                writes: resetting().filter(|one| one.returned != NEVER).map(|one| one.invoked).collect(),
                first_optional: resetting()
                    .filter(|one| one.returned == NEVER)
                    .map(|one| one.invoked)
                    .min()
                    .unwrap_or(NEVER),
            }
        });
        let width = (slots as usize).div_ceil(64).max(1);
        Search {
            store,
            returns,
            pending,
            pending_from,
            slot,
            width,
            stamps: vec![0; count + others.len() + 1],
            class,
            optional,
            stamp: 0,
            hides,
            last_seen,
            last_named,
            next_sight,
            latest_source,
            growing,
            memo: Memo::new(width),
            usages: Usages::default(),
            looking: vec![0; width],
            writing: vec![0; width],
            due: vec![0; width],
            operations,
        }
    }

    fn done(&self, index: u32, bits: &[u64]) -> bool {
        let slot = self.slot[index as usize] as usize;
        bits[slot / 64] >> (slot % 64) & 1 == 1
    }

    fn set(&self, index: u32, bits: &mut [u64]) {
        let slot = self.slot[index as usize] as usize;
        bits[slot / 64] |= 1 << (slot % 64);
    }

    fn pending(&self, at: usize) -> std::ops::Range<usize> {
        self.pending_from[at]..self.pending_from[at + 1]
    }

    /// Linearizes every pending read-only operation that agrees with the state. Returns whether the returning operation
    /// is now linearized, in which case its bit is freed.
    fn look(&mut self, at: usize, state: u32, bits: &mut [u64]) -> bool {
        for index in self.pending(at).map(|index| self.pending[index]) {
            let action = self.operations[index as usize].action;
            if action.observes() && !self.done(index, bits) && self.store.apply(state, action) == Some(state) {
                self.set(index, bits);
            }
        }
        let target = self.returns[at];
        let done = self.done(target, bits);
        if done {
            let slot = self.slot[target as usize] as usize;
            bits[slot / 64] &= !(1 << (slot % 64));
        }
        done
    }

    /// Computes the masks of read-only operations and of writes that may be hidden, at return `at`.
    fn lookers(&mut self, at: usize) {
        let (mut lookers, mut writers) = (std::mem::take(&mut self.looking), std::mem::take(&mut self.writing));
        lookers.fill(0);
        writers.fill(0);
        for index in self.pending(at).map(|index| self.pending[index]) {
            let action = self.operations[index as usize].action;
            if action.observes() {
                self.set(index, &mut lookers);
            } else if self.hides && matches!(action, Action::Write(_)) {
                self.set(index, &mut writers);
            }
        }
        (self.looking, self.writing) = (lookers, writers);
    }

    /// Returns whether a configuration is worth exploring. [`Search::lookers`] must have been called for `at`.
    fn is_new(&mut self, memo: Option<&mut Memo>, at: usize, key: u32, point: Point, bits: &[u64]) -> bool {
        let mut due = std::mem::take(&mut self.due);
        due.fill(0);
        if self.hides {
            for index in self.pending(at).map(|index| self.pending[index]) {
                let one = &self.operations[index as usize];
                if one.invoked >= point.since && matches!(one.action, Action::Write(_)) && !self.done(index, bits) {
                    self.set(index, &mut due);
                }
            }
        }
        let Point { state, usage, since } = point;
        // All values that no remaining operation refers to are equivalent.
        let now = self.operations[self.returns[at] as usize].returned;
        let named = self.last_named.get(state as usize).is_none_or(|last| *last >= now);
        let state = if named { state } else { NAMELESS };
        let (lookers, writers) = (&self.looking, &self.writing);
        let entry = Entry { at: key, state, usage, since, bits, lookers, writers, due: &due };
        let new = memo.unwrap_or(&mut self.memo).is_new(&entry, &self.usages);
        self.due = due;
        new
    }

    /// Advances past every return that needs no choice, and returns the position of the first one that does.
    fn walk(&mut self, mut at: usize, point: Point, bits: &mut [u64]) -> usize {
        while at < self.returns.len() {
            let passes = self.look(at, point.state, bits) || self.hidden(at, point.since) && self.forgotten(at);
            if !passes {
                break;
            }
            at += 1;
        }
        at
    }

    /// Lists the operations that may take effect next, most promising first: the returning operation, writes of the
    /// value that it saw, mandatory operations, then optional classes, which are numbered after the operations.
    fn candidates(&mut self, at: usize, bits: &[u64], usage: u32, out: &mut Vec<u32>) {
        self.stamp += 1;
        let first = out.len();
        let target = self.returns[at];
        let wanted = self.operations[target as usize].action.saw();
        for index in self.pending(at).map(|index| self.pending[index]) {
            let class = self.class[index as usize] as usize;
            if !self.done(index, bits) && self.stamps[class] != self.stamp {
                self.stamps[class] = self.stamp;
                out.push(index);
            }
        }
        let now = self.operations[target as usize].returned;
        for (class, of) in self.optional.iter().enumerate() {
            let called = of.invoked.partition_point(|invoked| *invoked < now);
            if self.stamps[class] != self.stamp && usize::from(self.usages.get(usage)[class]) < called {
                out.push((self.operations.len() + class) as u32);
            }
        }
        if wanted.is_some() {
            let puts = |candidate: u32| self.action(candidate).puts() == wanted;
            let mut front = first;
            for index in first..out.len() {
                if puts(out[index]) {
                    out[front..=index].rotate_right(1);
                    front += 1;
                }
            }
        }
        if let Some(index) = out[first..].iter().position(|index| *index == target) {
            out[first..=first + index].rotate_right(1);
        }
    }

    fn action(&self, candidate: u32) -> Action {
        let candidate = candidate as usize;
        match self.operations.get(candidate) {
            Some(operation) => operation.action,
            None => self.optional[candidate - self.operations.len()].action,
        }
    }

    /// Returns whether the returning operation is a write that may be hidden, because it was pending at a later write.
    fn hidden(&self, at: usize, since: u32) -> bool {
        let target = self.operations[self.returns[at] as usize];
        matches!(target.action, Action::Write(_)) && target.invoked < since
    }

    /// Returns the value that the next observer to return needs, skipping observers that are already linearized.
    fn next_sight(&self, at: usize, bits: &[u64]) -> Option<Value> {
        let now = self.operations[self.returns[at] as usize].returned;
        let mut next = at;
        loop {
            next = *self.next_sight.get(next)? as usize;
            let index = *self.returns.get(next)?;
            let one = &self.operations[index as usize];
            if one.invoked > now || !self.done(index, bits) {
                return one.action.saw();
            }
            next += 1;
        }
    }

    /// Returns whether an operation that returns soon needs a value that is absent and cannot be written in time.
    fn starved(&self, at: usize, state: u32, bits: &[u64]) -> bool {
        if self.latest_source.is_empty() || state == Value::ANYTHING.0 {
            return false;
        }
        let now = self.operations[self.returns[at] as usize].returned;
        let pending = &self.pending[self.pending(at)];
        let until = (at + 2 * pending.len() + 2).min(self.returns.len());
        (at..until).any(|next| {
            let index = self.returns[next];
            let one = &self.operations[index as usize];
            let Some(value) = one.action.saw().filter(|value| value.0 != state) else { return false };
            let writes = |other: &u32| {
                *other != index
                    && self.operations[*other as usize].action.puts() == Some(value)
                    && !self.done(*other, bits)
            };
            self.latest_source[next] <= now
                && !(one.invoked < now && self.done(index, bits))
                && !pending.iter().any(writes)
        })
    }

    /// Returns whether no remaining operation observes the value that the returning operation wrote.
    fn forgotten(&self, at: usize) -> bool {
        let target = self.operations[self.returns[at] as usize];
        let last = self.last_seen.as_ref().zip(target.action.puts()).map(|(last, value)| last[value.0 as usize]);
        last.is_some_and(|last| last < target.returned)
    }

    /// Returns whether an append-only list can still grow into the next value that is read.
    fn promises(&self, at: usize, state: u32, bits: &[u64]) -> bool {
        let Some(growing) = &self.growing else { return true };
        if state == Value::ANYTHING.0 {
            return true;
        }
        let now = self.operations[self.returns[at] as usize].returned;
        let mut next = growing.next_read[at];
        let read = loop {
            let Some(index) = self.returns.get(next as usize) else { return true };
            let read = self.operations[*index as usize];
            if read.invoked > now || !self.done(*index, bits) {
                break read;
            }
            next = growing.next_read[next as usize + 1];
        };
        let still = |index: &u32| resets(self.operations[*index as usize].action) && !self.done(*index, bits);
        let before = |time: u32| growing.writes.partition_point(|invoked| *invoked < time);
        if growing.first_optional < read.returned
            || before(now) < before(read.returned)
            || self.pending[self.pending(at)].iter().any(still)
        {
            return true;
        }
        let Action::Read(list) = read.action else { return true };
        state == Value::NULL.0
            || self.store.values.is_open(Value(state))
            || self.store.values.begins(Value(list), Value(state))
    }

    /// Applies a candidate and returns the new point, or `None` if the state does not allow it.
    fn take(&mut self, at: usize, point: Point, candidate: u32, bits: &mut [u64]) -> Option<Point> {
        let Point { state, usage, mut since } = point;
        let action = self.action(candidate);
        let new = self.store.apply(state, action)?;
        // An optional operation that changes nothing can be skipped. An append to an unknown state is such a case.
        let in_vain = candidate as usize >= self.operations.len() && matches!(action, Action::Append(_));
        if new == state && (action.observes() || in_vain) {
            return None;
        }
        if matches!(action, Action::Write(_)) && self.hides {
            since = self.operations[self.returns[at] as usize].returned;
        }
        let Some(class) = (candidate as usize).checked_sub(self.operations.len()) else {
            self.set(candidate, bits);
            return Some(Point { state: new, usage, since });
        };
        let mut counts = self.usages.get(usage).to_vec();
        counts[class] += 1;
        Some(Point { state: new, usage: self.usages.intern(&counts), since })
    }
}
