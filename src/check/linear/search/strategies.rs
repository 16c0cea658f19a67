//! The two search strategies: depth-first and breadth-first.

use crate::check::linear::history::NEVER;
use crate::check::linear::memo::Memo;
use crate::check::linear::model::Action;
use crate::check::linear::value::Value;

use super::{Budget, MAX_CONFIGURATIONS, Search, SearchResult, SearchState};

/// A configuration on the search stack, with its untried candidates. Its bits are on a separate stack.
struct Frame {
    at: u32,
    current: SearchState,
    /// The index of its first candidate. `next` is the one to try next.
    first: usize,
    next: usize,
    /// Whether the last write is unobserved. Another write then need not be tried, since hiding covers that case.
    write_unobserved: bool,
}

/// The candidate that treats the returning write as hidden.
const HIDE_WRITE: u32 = u32::MAX;

impl Search<'_> {
    /// Searches depth-first, which is fast if a linearization exists.
    pub(super) fn depth_first(&mut self, initial: u32, budget: &mut Budget, limit: u64) -> SearchResult {
        let step_limit = budget.steps.saturating_add(limit);
        let mut frames: Vec<Frame> = Vec::new();
        let mut bit_stack: Vec<u64> = Vec::new();
        let mut candidates: Vec<u32> = Vec::new();
        let (mut bits, mut bits_before) = (vec![0; self.width], vec![0; self.width]);
        let (mut deepest, mut states) = (0, Vec::new());
        let usage = self.usages.intern(&vec![0; self.optional.len()]);
        let mut next_config = Some((0, SearchState { state: initial, usage, last_write: 0 }, false));
        loop {
            if let Some((from, current, after_write)) = next_config.take() {
                let SearchState { state, usage, last_write } = current;
                bits_before.copy_from_slice(&bits);
                let at = self.advance(from, current, &mut bits);
                if at == self.returns.len() {
                    return SearchResult::Linearizable;
                }
                let out_of_steps = !budget.spend(1 + (at - from) as u64 / 4) || budget.steps > step_limit;
                if out_of_steps || self.memo.len() > MAX_CONFIGURATIONS {
                    return SearchResult::OutOfBudget;
                }
                if at > deepest {
                    deepest = at;
                    states.clear();
                }
                if at == deepest && states.len() < 16 && !states.contains(&state) {
                    states.push(state);
                }
                let write_unobserved = after_write && at == from && self.can_hide_writes && bits == bits_before;
                let key = 2 * at as u32 + u32::from(write_unobserved);
                self.compute_masks(at);
                if self.can_reach_next_read(at, state, &bits)
                    && !self.is_starved(at, state, &bits)
                    && self.is_new(None, at, key, current, &bits)
                {
                    let first = candidates.len();
                    let hidden = self.is_hidden_write(at, last_write);
                    let wanted = hidden && self.next_observed_value(at, &bits) == Some(Value(state));
                    if wanted {
                        candidates.push(HIDE_WRITE);
                    }
                    self.candidates(at, &bits, usage, &mut candidates);
                    if hidden && !wanted {
                        // Insert it after the first candidate, which is the write itself.
                        candidates.insert(first + 1, HIDE_WRITE);
                    }
                    bit_stack.extend(&bits);
                    frames.push(Frame { at: at as u32, current, first, next: first, write_unobserved });
                }
            }
            let Some(frame) = frames.last_mut() else {
                let target = self.returns.get(deepest).expect("it stopped at a return");
                return SearchResult::NotLinearizable(*target as usize, states);
            };
            let Some(candidate) = candidates.get(frame.next).copied() else {
                candidates.truncate(frame.first);
                frames.pop();
                bit_stack.truncate(frames.len() * self.width);
                continue;
            };
            frame.next += 1;
            let (at, current, write_unobserved) = (frame.at as usize, frame.current, frame.write_unobserved);
            let is_write = candidate != HIDE_WRITE && matches!(self.action(candidate), Action::Write(_));
            if write_unobserved && is_write {
                continue;
            }
            bits.copy_from_slice(&bit_stack[(frames.len() - 1) * self.width..]);
            next_config = match candidate {
                HIDE_WRITE => Some((at + 1, current, false)),
                _ => self.apply_candidate(at, current, candidate, &mut bits).map(|current| (at, current, is_write)),
            };
        }
    }

    /// Searches breadth-first, one return at a time. This is fast if no linearization exists, because dominated
    /// configurations are dropped before they are expanded and earlier returns are forgotten.
    pub(super) fn breadth_first(&mut self, initial: u32, budget: &mut Budget, limit: u64) -> SearchResult {
        let step_limit = budget.steps.saturating_add(limit);
        let usage = self.usages.intern(&vec![0; self.optional.len()]);
        let width = self.width;
        let mut before = vec![(SearchState { state: initial, usage, last_write: 0 }, false)];
        let mut before_bits = vec![0; width];
        let mut candidates = Vec::new();
        let (mut bits, mut start_bits) = (vec![0; width], vec![0; width]);
        for at in 0..self.returns.len() {
            self.compute_masks(at);
            let (mut visited, mut survivors) = (Memo::new(width), Memo::new(width));
            let (mut queue, mut queue_bits) = (before, before_bits);
            let (mut after, mut after_bits) = (Vec::new(), Vec::<u64>::new());
            let inherited = queue.len();
            let mut next = 0;
            // The states reached at this return, which are reported if no configuration gets past it.
            let mut states = Vec::new();
            while next < queue.len() {
                let (current, after_write) = queue[next];
                let SearchState { state, usage, last_write } = current;
                start_bits.copy_from_slice(&queue_bits[next * width..][..width]);
                bits.copy_from_slice(&start_bits);
                if !budget.spend(1) || budget.steps > step_limit || visited.len() > MAX_CONFIGURATIONS {
                    return SearchResult::OutOfBudget;
                }
                let done = self.linearize_reads(at, state, &mut bits);
                // Only a configuration from the previous return may hide the write, not one that was derived here.
                let is_hidden = !done && next < inherited && self.is_hidden_write(at, last_write);
                next += 1;
                if (done || is_hidden) && self.is_new(Some(&mut survivors), at, 0, current, &bits) {
                    after.push((current, false));
                    after_bits.extend(&bits);
                }
                if done || is_hidden && self.is_unobserved(at) {
                    continue;
                }
                if states.len() < 16 && !states.contains(&state) {
                    states.push(state);
                }
                // An unobserved write could equally be hidden by the next write.
                let write_unobserved = after_write && self.can_hide_writes && bits == start_bits;
                if !self.can_reach_next_read(at, state, &bits)
                    || self.is_starved(at, state, &bits)
                    || !self.is_new(Some(&mut visited), at, u32::from(write_unobserved), current, &bits)
                {
                    continue;
                }
                candidates.clear();
                self.candidates(at, &bits, usage, &mut candidates);
                start_bits.copy_from_slice(&bits);
                for candidate in &candidates {
                    let is_write = matches!(self.action(*candidate), Action::Write(_));
                    if write_unobserved && is_write {
                        continue;
                    }
                    bits.copy_from_slice(&start_bits);
                    if let Some(current) = self.apply_candidate(at, current, *candidate, &mut bits) {
                        queue.push((current, is_write));
                        queue_bits.extend(&bits);
                    }
                }
            }
            if after.is_empty() {
                return SearchResult::NotLinearizable(self.returns[at] as usize, states);
            }
            // Sort so that a configuration precedes those that it may dominate.
            let mut order: Vec<(u32, u32, u32, usize)> = (0..after.len())
                .map(|index| {
                    let (SearchState { usage, last_write, .. }, _): (SearchState, bool) = after[index];
                    let used = self.usages.get(usage).iter().map(|count| u32::from(*count)).sum();
                    let bits: u32 = after_bits[index * width..][..width].iter().map(|word| word.count_ones()).sum();
                    (used, NEVER - last_write, u32::MAX - bits, index)
                })
                .collect();
            order.sort_unstable();
            before = order.iter().map(|(.., index)| after[*index]).collect();
            before_bits = order.iter().flat_map(|(.., index)| &after_bits[index * width..][..width]).copied().collect();
        }
        SearchResult::Linearizable
    }
}
