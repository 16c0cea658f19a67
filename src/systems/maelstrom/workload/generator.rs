//! Chooses the requests of each workload.

use crate::sim::RngStream;

use super::consumer::Consumer;
use super::{MicroOp, Request, Workload, WorkloadConfig};

/// A key is replaced after this many writes, which bounds the work of checking it.
const WRITES_PER_KEY: u32 = 32;
pub(crate) const MAX_TRANSACTION_LEN: usize = 4;
const MAX_ASSIGNED_LOGS: u64 = 4;

/// One of the keys in use.
#[derive(Clone, Default, Hash)]
struct ActiveKey {
    key: u32,
    /// The key that it replaced. Clients still read that one occasionally, to find data that is lost later.
    retired: u32,
    writes: u32,
    /// The last two values that were probably stored, newest first.
    recent: [u32; 2],
}

#[derive(Clone, Hash)]
pub(super) struct Generator {
    keys: Vec<ActiveKey>,
    next_key: u32,
    pub next_value: u32,
}

impl Generator {
    pub fn new(config: &WorkloadConfig) -> Generator {
        let keys = (0..config.key_count).map(|key| ActiveKey { key, retired: key, ..ActiveKey::default() }).collect();
        // Maelstrom's logs and transactions never contain 0, so programs may use it for a missing value.
        let next_value = u32::from(matches!(config.workload, Workload::Kafka | Workload::TxnRwRegister));
        Generator { keys, next_key: config.key_count, next_value }
    }

    pub fn request(&mut self, workload: Workload, consumer: &mut Consumer, rng: &mut RngStream) -> Request {
        match workload {
            Workload::Echo => Request::Echo(format!("hello {}", self.new_value())),
            Workload::UniqueIds => Request::Generate,
            Workload::Broadcast if rng.below(2) == 0 => Request::Broadcast(self.new_value()),
            Workload::GSet if rng.below(2) == 0 => Request::AddElement(self.new_value()),
            Workload::GCounter if rng.below(3) == 0 => Request::AddDelta(rng.below(5) as i64),
            Workload::PnCounter if rng.below(2) == 0 => Request::AddDelta(rng.below(10) as i64 - 5),
            Workload::Kafka => self.log_request(consumer, rng),
            Workload::LinKv => self.key_request(rng),
            Workload::TxnRwRegister => Request::Txn(
                (0..=rng.below(MAX_TRANSACTION_LEN as u64)).map(|_| self.micro_op(rng)).collect::<Vec<_>>().into(),
            ),
            _ => Generator::full_read(workload, consumer),
        }
    }

    /// Returns the request for a node's whole state, in a workload that has final reads.
    pub fn full_read(workload: Workload, consumer: &Consumer) -> Request {
        match workload {
            Workload::Broadcast => Request::ReadMessages,
            Workload::GSet => Request::ReadSet,
            Workload::Kafka => consumer.final_poll(),
            Workload::LeaderElection => Request::Leader,
            _ => Request::ReadCounter,
        }
    }

    fn log_request(&mut self, consumer: &mut Consumer, rng: &mut RngStream) -> Request {
        if !consumer.uncommitted.is_empty() {
            return Request::CommitOffsets(std::mem::take(&mut consumer.uncommitted));
        }
        match rng.below(10) {
            0..5 => {
                let value = self.new_value();
                Request::Send { key: self.key_to_write(rng).key, value }
            }
            5..9 if !consumer.positions.is_empty() => Request::Poll(consumer.positions.clone()),
            _ => {
                *consumer = Consumer { resumes: rng.below(2) == 0, ..Consumer::default() };
                for _ in 0..=rng.below(MAX_ASSIGNED_LOGS) {
                    let position = (self.key_to_read(rng), 0);
                    if !consumer.positions.contains(&position) {
                        consumer.positions.push(position);
                    }
                }
                Request::ListOffsets(consumer.positions.iter().map(|(key, _)| *key).collect())
            }
        }
    }

    fn key_request(&mut self, rng: &mut RngStream) -> Request {
        if rng.below(2) == 0 {
            return Request::Read { key: self.key_to_read(rng) };
        }
        let value = self.new_value();
        let active = self.key_to_write(rng);
        let ActiveKey { key, recent: [latest, previous], .. } = *active;
        let request = match rng.below(6) {
            0 => return Request::Cas { key, from: previous, to: value },
            1..3 => Request::Cas { key, from: latest, to: value },
            _ => Request::Write { key, value },
        };
        active.recent = [value, latest];
        request
    }

    fn micro_op(&mut self, rng: &mut RngStream) -> MicroOp {
        if rng.below(2) == 0 {
            return MicroOp { is_write: false, key: self.key_to_read(rng), value: None };
        }
        MicroOp { is_write: true, key: self.key_to_write(rng).key, value: Some(self.new_value().into()) }
    }

    fn new_value(&mut self) -> u32 {
        self.next_value += 1;
        self.next_value - 1
    }

    /// Prefers the first keys, so that operations conflict more often.
    fn choose_index(&self, rng: &mut RngStream) -> usize {
        let count = self.keys.len() as u64;
        rng.below(count).min(rng.below(count)) as usize
    }

    fn key_to_read(&self, rng: &mut RngStream) -> u32 {
        let active = &self.keys[self.choose_index(rng)];
        if rng.below(8) == 0 { active.retired } else { active.key }
    }

    fn key_to_write(&mut self, rng: &mut RngStream) -> &mut ActiveKey {
        let index = self.choose_index(rng);
        let active = &mut self.keys[index];
        if active.writes == WRITES_PER_KEY {
            *active = ActiveKey { key: self.next_key, retired: active.key, writes: 0, ..*active };
            self.next_key += 1;
        }
        active.writes += 1;
        active
    }
}
