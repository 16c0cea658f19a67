//! Searches for a linearization of a queue history that may contain duplicate values.
//!
//! Elements leave in the order in which they entered, so a linearization is a sequence of pairs of an
//! enqueue and its dequeue. The enqueues and the dequeues must each respect real-time order, and no element is dequeued
//! before all elements up to it could have been enqueued. At an empty dequeue, all earlier pairs must be complete and
//! no later pair may have begun. The sequence is built from the front, with these reductions:
//! - Among enqueues of the same value that could be next, the one that returns first is chosen: any other sequence can be
//!   swapped into this form. The same holds for dequeues, unless an empty dequeue lies between the two.
//! - If a pair could be next and no operation on its value returns earlier, it is chosen without branching: in any
//!   other sequence it can be moved to the front, unless an empty dequeue precedes it. With unique values this rule always
//!   applies. It is then the third aspect of Henzinger, Sezgin and Vafeiadis (2013), and reduces the history as Emmi
//!   and Enea (2018) do.
//! - A dequeue with an unknown outcome (a *lost* dequeue) can take effect as late as possible: just before an enqueue
//!   that was called after its element was enqueued, or before an empty dequeue. Lost dequeues therefore remove only
//!   elements that block the sequence, and never the value that comes next.

use super::history::Partition;
use super::history::{NEVER, Operation};
use super::model::{Action, Store};
use super::search::{Budget, MAX_CONFIGURATIONS, relevant};
use super::value::{Index, Value, hash};

const NONE: u32 = u32::MAX;

/// Circular lists of calls that support removal, and reinsertion in reverse order (dancing links).
struct Links {
    next: Vec<u32>,
    before: Vec<u32>,
    /// The index of the first list's head. Every list has one.
    heads: usize,
}

impl Links {
    fn new(calls: usize, rows: usize) -> Links {
        let all: Vec<u32> = (0..(calls + rows) as u32).collect();
        Links { next: all.clone(), before: all, heads: calls }
    }

    /// Appends a call to a list.
    fn push(&mut self, row: usize, call: u32) {
        let head = (self.heads + row) as u32;
        let last = self.before[head as usize];
        self.next[last as usize] = call;
        self.before[call as usize] = last;
        self.next[call as usize] = head;
        self.before[head as usize] = call;
    }

    fn after(&self, call: usize) -> Option<usize> {
        let next = self.next[call] as usize;
        (next < self.heads).then_some(next)
    }

    fn first(&self, row: usize) -> Option<usize> {
        self.after(self.heads + row)
    }

    fn remove(&mut self, call: usize) {
        let (before, next) = (self.before[call], self.next[call]);
        self.next[before as usize] = next;
        self.before[next as usize] = before;
    }

    fn put_back(&mut self, call: usize) {
        let (before, next) = (self.before[call], self.next[call]);
        self.next[before as usize] = call as u32;
        self.before[next as usize] = call as u32;
    }
}

/// An enqueue or a dequeue. Values are numbered from 0, and [`NONE`] marks an empty dequeue.
#[derive(Clone, Copy)]
struct Call {
    value: u32,
    invoked: u32,
    returned: u32,
}

/// All enqueues or all dequeues.
struct Side {
    calls: Vec<Call>,
    /// The calls that returned, by return time.
    by_return: Links,
    /// The same calls, by call time.
    by_call: Links,
    /// All calls of each value, by return time and then by call time.
    by_value: Links,
    /// The number of remaining calls of each value.
    left: Vec<u32>,
    /// Makes the hashes of the two sides differ.
    salt: u64,
}

impl Side {
    fn new(mut calls: Vec<Call>, values: usize, salt: u64) -> Side {
        calls.sort_unstable_by_key(|one| (one.invoked, one.returned));
        let count = calls.len();
        let mut by_call = Links::new(count, 1);
        let mut order: Vec<u32> = (0..count as u32).collect();
        let returns = |call: u32| calls[call as usize].returned;
        order.iter().filter(|call| returns(**call) != NEVER).for_each(|call| by_call.push(0, *call));
        order.sort_unstable_by_key(|call| (returns(*call), *call));
        let (mut by_return, mut by_value) = (Links::new(count, 1), Links::new(count, values));
        let mut left = vec![0; values];
        for call in order {
            let Call { value, returned, .. } = calls[call as usize];
            if returned != NEVER {
                by_return.push(0, call);
            }
            if value != NONE {
                by_value.push(value as usize, call);
                left[value as usize] += 1;
            }
        }
        Side { calls, by_return, by_call, by_value, left, salt }
    }

    /// Returns the earliest return time among the remaining calls.
    fn returns(&self) -> u32 {
        self.by_return.first(0).map_or(NEVER, |call| self.calls[call].returned)
    }

    /// Counts the remaining calls that return before `instant`, stopping at `most + 1`.
    fn returned_before(&self, instant: u32, most: usize) -> usize {
        let (mut count, mut next) = (0, self.by_return.first(0));
        while let Some(call) = next.filter(|call| self.calls[*call].returned < instant && count <= most) {
            (count, next) = (count + 1, self.by_return.after(call));
        }
        count
    }

    fn remove(&mut self, call: usize) {
        let Call { value, returned, .. } = self.calls[call];
        if returned != NEVER {
            self.by_return.remove(call);
            self.by_call.remove(call);
        }
        if value != NONE {
            self.by_value.remove(call);
            self.left[value as usize] -= 1;
        }
    }

    fn put_back(&mut self, call: usize) {
        let Call { value, returned, .. } = self.calls[call];
        if returned != NEVER {
            self.by_return.put_back(call);
            self.by_call.put_back(call);
        }
        if value != NONE {
            self.by_value.put_back(call);
            self.left[value as usize] += 1;
        }
    }

    /// Returns a call's Zobrist hash. The XOR of these hashes identifies a set of removed calls.
    fn weight(&self, call: usize) -> u128 {
        let half = |salt: u64| u128::from(hash([call as u64, self.salt + salt]));
        half(0) << 64 | half(1)
    }
}

/// An entry of the sequence: an enqueue ([`NONE`] for an empty dequeue) and its dequeue ([`NONE`] for a lost one).
#[derive(Clone, Copy)]
struct Pair {
    put: u32,
    taken: u32,
    /// The number of lost dequeues that must precede this pair.
    lost: u32,
}

struct Undo {
    pair: Pair,
    latest: u32,
}

/// A backtracking point.
struct Choice {
    /// The length of the sequence at this point.
    done: usize,
    /// The index of its first candidate pair. `next` is the one to try next.
    first: usize,
    next: usize,
}

struct Fifo {
    puts: Side,
    takes: Side,
    /// The empty dequeues, by call time. They are also in `takes`.
    empty: Links,
    /// The call times of the lost dequeues, in ascending order. The first `used` are in the sequence.
    lost: Vec<u32>,
    used: usize,
    /// The latest call time in the sequence.
    latest: u32,
    /// The hash of the set of calls in the sequence.
    key: u128,
    row: Vec<Undo>,
    stamps: Vec<u64>,
    stamp: u64,
}

/// Returns whether a queue history is linearizable, or `None` if `limit` steps do not decide it.
pub(super) fn decide(store: &Store, part: &Partition, budget: &mut Budget, limit: u64) -> Option<bool> {
    let operations = relevant(&part.operations);
    let initial = store.queues.items(&store.values, part.initial);
    let Some(mut fifo) = Fifo::new(&operations, &initial) else { return Some(false) };
    fifo.search(budget, limit)
}

impl Fifo {
    /// Returns `None` if a value was dequeued more often than it was enqueued.
    fn new(operations: &[Operation], initial: &[Value]) -> Option<Fifo> {
        let mut values: Vec<Value> = initial.to_vec();
        values.extend(operations.iter().filter_map(|one| match one.action {
            Action::Enqueue(value) => Some(value),
            _ => None,
        }));
        values.sort_unstable();
        values.dedup();
        // The initial elements are enqueued sequentially before all other operations, and take two time steps each.
        let later = |instant: u32| instant.saturating_add(2 * initial.len() as u32);
        let (mut puts, mut takes, mut lost) = (Vec::new(), Vec::new(), Vec::new());
        let number = |value: &Value| values.binary_search(value).ok().map(|place| place as u32);
        for (place, value) in (0..).zip(initial) {
            puts.push(Call { value: number(value)?, invoked: 2 * place, returned: 2 * place + 1 });
        }
        for one in operations {
            let (invoked, returned) = (later(one.invoked), later(one.returned));
            match one.action {
                Action::Enqueue(value) => puts.push(Call { value: number(&value)?, invoked, returned }),
                Action::Dequeue(Value::NULL) => takes.push(Call { value: NONE, invoked, returned }),
                Action::Dequeue(value) => takes.push(Call { value: number(&value)?, invoked, returned }),
                Action::DequeueSome => lost.push(invoked),
                _ => {}
            }
        }
        lost.sort_unstable();
        let (puts, takes) = (Side::new(puts, values.len(), 0), Side::new(takes, values.len(), 2));
        let mut empty = Links::new(takes.calls.len(), 1);
        for (call, one) in takes.calls.iter().enumerate() {
            if one.value == NONE {
                empty.push(0, call as u32);
            }
        }
        let enough = puts.left.iter().zip(&takes.left).all(|(puts, takes)| puts >= takes);
        let stamps = vec![0; values.len()];
        let (row, stamp) = (Vec::new(), 0);
        enough.then_some(Fifo { puts, takes, empty, lost, used: 0, latest: 0, key: 0, row, stamps, stamp })
    }

    fn add(&mut self, pair: Pair) {
        let Pair { put, taken, .. } = pair;
        self.row.push(Undo { pair, latest: self.latest });
        if put != NONE {
            self.puts.remove(put as usize);
            self.latest = self.latest.max(self.puts.calls[put as usize].invoked);
            self.key ^= self.puts.weight(put as usize);
        }
        if taken == NONE {
            self.latest = self.latest.max(self.lost[self.used]);
            self.used += 1;
            return;
        }
        self.takes.remove(taken as usize);
        self.latest = self.latest.max(self.takes.calls[taken as usize].invoked);
        self.key ^= self.takes.weight(taken as usize);
        if put == NONE {
            self.empty.remove(taken as usize);
        }
    }

    fn undo(&mut self, len: usize) {
        while self.row.len() > len {
            let Some(Undo { pair: Pair { put, taken, .. }, latest }) = self.row.pop() else { return };
            self.latest = latest;
            if taken == NONE {
                self.used -= 1;
            } else {
                if put == NONE {
                    self.empty.put_back(taken as usize);
                }
                self.takes.put_back(taken as usize);
                self.key ^= self.takes.weight(taken as usize);
            }
            if put != NONE {
                self.puts.put_back(put as usize);
                self.key ^= self.puts.weight(put as usize);
            }
        }
    }

    /// Extends the sequence while there is no choice, then puts the candidates in `open`. Returns whether all dequeues fit.
    fn extend_row(&mut self, open: &mut Vec<Pair>) -> bool {
        loop {
            let (put_by, taken_by) = (self.puts.returns(), self.takes.returns());
            // An operation that was called after this time must come later in the sequence.
            let until = put_by.min(taken_by);
            let empty = self.empty.first(0);
            if let Some(call) = empty
                && self.takes.calls[call].invoked.max(self.latest) < until
            {
                self.add(Pair { put: NONE, taken: call as u32, lost: 0 });
                continue;
            }
            let Some(mut call) = self.takes.by_call.first(0) else { return true };
            self.stamp += 1;
            open.clear();
            let mut sure = false;
            while !sure && self.takes.calls[call].invoked < taken_by {
                let value = self.takes.calls[call].value as usize;
                if value != NONE as usize && self.stamps[value] != self.stamp {
                    self.stamps[value] = self.stamp;
                    sure = self.pairs_of(value, put_by, taken_by, open);
                }
                let Some(next) = self.takes.by_call.after(call) else { break };
                call = next;
            }
            if !sure {
                open.sort_unstable_by_key(|pair| (pair.lost, self.takes.calls[pair.taken as usize].returned));
                if let Some(empty) = empty.filter(|call| self.takes.calls[*call].invoked < taken_by) {
                    open.push(Pair { put: NONE, taken: empty as u32, lost: NONE });
                }
                return false;
            }
            if let Some(pair) = open.pop() {
                self.add(pair);
            }
        }
    }

    /// Adds a value's candidate pairs to `open`. Returns whether the last one can be chosen without branching.
    fn pairs_of(&self, value: usize, put_by: u32, taken_by: u32, open: &mut Vec<Pair>) -> bool {
        let (mut earliest, mut next) = (taken_by, self.takes.by_value.first(value));
        while let Some(taken) = next {
            let called = self.takes.calls[taken].invoked;
            next = self.takes.by_value.after(taken);
            // A dequeue that returns later is a candidate only if it lets an empty dequeue precede the other one.
            if called >= earliest {
                continue;
            }
            earliest = called;
            let before = open.len();
            let free = self.puts_of(value, taken, put_by, taken_by, open);
            let blocks_no_empty_dequeue = called < put_by
                || self.empty.first(0).is_none_or(|empty| {
                    let put = free.map_or(NEVER, |put| self.puts.calls[put].invoked);
                    self.takes.calls[empty].invoked > called.max(put)
                });
            let first = |side: &Side, call: usize| side.by_value.first(value) == Some(call);
            if blocks_no_empty_dequeue {
                return open.len() == before + 1
                    && free.is_some_and(|put| first(&self.puts, put) && first(&self.takes, taken));
            }
        }
        false
    }

    /// Adds the candidate enqueues for dequeue `taken` to `open`. Returns the last one if it needs no lost dequeues.
    fn puts_of(&self, value: usize, taken: usize, put_by: u32, taken_by: u32, open: &mut Vec<Pair>) -> Option<usize> {
        let unused = &self.lost[self.used..];
        let (mut earliest, mut next) = (taken_by, self.puts.by_value.first(value));
        while let Some(put) = next {
            let invoked = self.puts.calls[put].invoked;
            next = self.puts.by_value.after(put);
            // An enqueue that returns later is a candidate only if it needs fewer lost dequeues.
            if invoked >= earliest {
                continue;
            }
            earliest = invoked;
            if invoked < put_by {
                open.push(Pair { put: put as u32, taken: taken as u32, lost: 0 });
                return Some(put);
            }
            let lost = self.puts.returned_before(invoked, unused.len());
            if lost <= unused.len() && unused[lost - 1] < taken_by {
                open.push(Pair { put: put as u32, taken: taken as u32, lost: lost as u32 });
            }
        }
        None
    }

    /// Adds a pair to the sequence, after the lost dequeues that it needs. Returns whether that is possible.
    fn choose(&mut self, pair: Pair) -> bool {
        let taken_by = self.takes.returns();
        let before = if pair.put == NONE {
            self.takes.calls[pair.taken as usize].invoked
        } else {
            self.puts.calls[pair.put as usize].invoked
        };
        while let Some(put) = self.puts.by_return.first(0) {
            // No element that was enqueued earlier may remain at an empty dequeue.
            let before = if pair.put == NONE { before.max(self.latest) } else { before };
            let Call { value, returned, .. } = self.puts.calls[put];
            if returned >= before {
                break;
            }
            let value = value as usize;
            let spare = self.puts.left[value] > self.takes.left[value];
            if !spare || self.lost.get(self.used).is_none_or(|called| *called >= taken_by) {
                return false;
            }
            self.add(Pair { put: put as u32, taken: NONE, lost: 0 });
        }
        let fits = pair.put != NONE || self.latest < taken_by;
        if fits {
            self.add(pair);
        }
        fits
    }

    fn search(&mut self, budget: &mut Budget, limit: u64) -> Option<bool> {
        let until = budget.steps.saturating_add(limit);
        let (mut seen, mut index) = (Vec::<u128>::new(), Index::default());
        let (mut choices, mut open, mut found) = (Vec::<Choice>::new(), Vec::<Pair>::new(), Vec::new());
        loop {
            let before = self.row.len();
            found.clear();
            if self.extend_row(&mut found) {
                return Some(true);
            }
            let steps = 1 + (self.row.len() - before) as u64 + found.len() as u64;
            if !budget.spend(steps) || budget.steps > until || seen.len() > MAX_CONFIGURATIONS {
                return None;
            }
            // The set of calls in the sequence determines how the sequence can continue.
            let key = self.key;
            if !found.is_empty() && index.find(key as u64, |place| seen[place as usize] == key).is_none() {
                seen.push(key);
                index.insert(seen.len() as u32 - 1, |place| seen[place as usize] as u64);
                choices.push(Choice { done: self.row.len(), first: open.len(), next: open.len() });
                open.append(&mut found);
            }
            // Backtrack to the last choice with an untried candidate.
            loop {
                let Some(choice) = choices.last_mut() else { return Some(false) };
                self.undo(choice.done);
                if let Some(pair) = open.get(choice.next).copied() {
                    choice.next += 1;
                    if self.choose(pair) {
                        break;
                    }
                    continue;
                }
                open.truncate(choice.first);
                choices.pop();
            }
        }
    }
}
