//! Generates large linearizable histories: every call takes effect atomically, at a random time between its invocation
//! and its return.

use faultline::sim::RngStream;

use super::reference::{Call, LIST_TAG, Model, Op, apply, initial_state};

/// The shape of a generated history.
#[derive(Clone, Copy, Debug)]
pub struct Workload {
    pub model: Model,
    pub calls: usize,
    pub processes: u32,
    pub keys: u32,
    /// The number of distinct values, or 0 to write each value once.
    pub values: u32,
    /// Calls per 1,000 that never return.
    pub indeterminate_permille: u64,
    pub failed_permille: u64,
    pub read_percent: u64,
}

fn random_op(workload: &Workload, state: &[u32], new_value: u32, rng: &mut RngStream) -> Op {
    let value = |rng: &mut RngStream| {
        if workload.values == 0 { new_value } else { 1 + rng.below(u64::from(workload.values)) as u32 }
    };
    let is_read = rng.below(100) < workload.read_percent;
    let kind = rng.below(10);
    match workload.model {
        Model::Queue if is_read => Op::DequeueUnknown,
        Model::Queue => Op::Enqueue(value(rng)),
        Model::Set if is_read && kind < 5 => Op::Contains(value(rng), true),
        _ if is_read => Op::Read(Vec::new()),
        Model::CasRegister if kind < 5 => Op::Cas(if workload.values == 0 { state[0] } else { value(rng) }, value(rng)),
        Model::Kv if kind < 5 && matches!(state, [0] | [LIST_TAG, ..]) => Op::Append(value(rng)),
        Model::Kv if kind < 7 && state.len() == 1 => Op::Cas(state[0], value(rng)),
        Model::Register | Model::CasRegister | Model::Kv => Op::Write(value(rng)),
        Model::ListAppend => Op::Append(value(rng)),
        Model::Set if kind < 3 => Op::Remove(value(rng)),
        Model::Set => Op::Add(value(rng)),
        Model::Counter => unreachable!("counters have their own generator in the checker's unit tests"),
    }
}

/// Generates the history, including pending and failed calls.
pub fn generate_history(workload: &Workload, rng: &mut RngStream) -> Vec<Call> {
    let mut states = vec![initial_state(workload.model); workload.keys as usize];
    let mut calls: Vec<Call> = Vec::with_capacity(workload.calls);
    // Per process: the time of its next step, its ID, its open call, and whether that call has taken effect.
    let mut schedule: Vec<(u32, u32, Option<usize>, bool)> =
        (0..workload.processes).map(|process| (process, process, None, false)).collect();
    let mut next_process_id = workload.processes;
    while calls.len() < workload.calls || schedule.iter().any(|(_, _, call, _)| call.is_some()) {
        let ready = (0..schedule.len()).filter(|index| schedule[*index].2.is_some() || calls.len() < workload.calls);
        let Some(index) = ready.min_by_key(|index| schedule[*index].0) else { break };
        let now = schedule[index].0 + 1;
        for process in &mut schedule {
            process.0 = process.0.max(now);
        }
        schedule[index].0 = now + 1 + rng.below(u64::from(workload.processes) * 2) as u32;
        match (schedule[index].2, schedule[index].3) {
            (None, _) => {
                let key = rng.below(u64::from(workload.keys)) as u32;
                let op = random_op(workload, &states[key as usize], 1 + calls.len() as u32, rng);
                schedule[index].2 = Some(calls.len());
                schedule[index].3 = false;
                let key = (workload.keys > 1 || workload.model == Model::Kv).then_some(key);
                calls.push(Call {
                    process: schedule[index].1,
                    key,
                    op,
                    invoked_at: now,
                    returned_at: None,
                    failed: false,
                });
            }
            (Some(call), false) => {
                schedule[index].3 = true;
                let call = &mut calls[call];
                let state = &mut states[call.key.unwrap_or(0) as usize];
                if rng.below(1000) < workload.failed_permille {
                    call.failed = true;
                    continue;
                }
                let op = match &call.op {
                    Op::Read(_) => Op::Read(state.clone()),
                    Op::Cas(from, _) if *state != [*from] => Op::CasFailed(*from),
                    Op::DequeueUnknown => Op::Dequeue(state.first().copied().unwrap_or(0)),
                    Op::Contains(value, _) => Op::Contains(*value, state.contains(value)),
                    other => other.clone(),
                };
                match apply(workload.model, state, &op) {
                    Some(next_state) if !matches!(op, Op::Read(_)) => *state = next_state,
                    Some(_) => {}
                    None => call.failed = true,
                }
                call.op = op;
            }
            (Some(call), true) => {
                schedule[index].2 = None;
                let call = &mut calls[call];
                if rng.below(1000) < workload.indeterminate_permille && !call.failed {
                    call.op = match &call.op {
                        Op::Dequeue(_) => Op::DequeueUnknown,
                        Op::CasFailed(from) => Op::Cas(*from, 1),
                        other => other.clone(),
                    };
                    // The process crashes and a new one replaces it.
                    schedule[index].1 = next_process_id;
                    next_process_id += 1;
                } else {
                    call.returned_at = Some(now);
                }
            }
        }
    }
    calls
}

/// Corrupts one call late in the history with a stale read or an out-of-order element, and describes the change.
pub fn corrupt_late_result(calls: &mut [Call], rng: &mut RngStream) -> String {
    let third = calls.len() / 3;
    loop {
        let index = 2 * third + rng.below(third as u64) as usize;
        let call = calls[index].clone();
        if call.returned_at.is_none() || call.failed {
            continue;
        }
        let op = match &call.op {
            Op::Read(observed) if observed.len() > 2 => {
                Op::Read(observed[..observed.len() - observed.len() / 3].to_vec())
            }
            Op::Read(_) => {
                let earlier =
                    calls[..third].iter().filter(|other| other.key == call.key && other.returned_at.is_some());
                let mut reads = earlier.filter(|other| matches!(other.op, Op::Read(_)) && other.op != call.op);
                let Some(old) = reads.next() else { continue };
                // A value that no recent call can have written.
                let nearby = &calls[index.saturating_sub(300)..(index + 300).min(calls.len())];
                if let Op::Read(observed) = &old.op
                    && nearby
                        .iter()
                        .any(|other| matches!(&other.op, Op::Write(value) | Op::Cas(_, value) if observed[0] == *value))
                {
                    Op::Read(vec![999_999])
                } else {
                    old.op.clone()
                }
            }
            Op::Dequeue(value) if *value > 0 => {
                let other = (index + 200..calls.len())
                    .find(|other| matches!(calls[*other].op, Op::Dequeue(other) if other > 0 && other != *value));
                let Some(other) = other else { continue };
                let op = calls[other].op.clone();
                calls[other].op = call.op.clone();
                op
            }
            _ => continue,
        };
        calls[index].op = op.clone();
        let abbreviate = |op: &Op| format!("{op:?}").chars().take(40).collect::<String>();
        return format!("{} for {} at {index}", abbreviate(&op), abbreviate(&call.op));
    }
}
