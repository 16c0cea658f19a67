//! The group coordinator. Whenever a consumer joins or leaves, it rebalances the partitions in a new generation
//! (Kafka's group protocol: JoinGroup, Heartbeat, OffsetCommit).
//!
//! Members must rejoin within the rebalance timeout or are removed. After that, only the new generation may commit.
//! This fences a zombie: a consumer that was paused and does not know that its partitions have been reassigned.

use std::rc::Rc;

use crate::sim::{Micros, NodeId, Port, SortedMap, Time};

use super::broker::{BrokerDisk, Timer, Write};
use super::{LogEvent, Message};

/// The maximum number of members. Further consumers cannot join.
pub const MAX_MEMBERS: usize = 64;
/// The interval between checks for expired sessions.
const SESSION_CHECK_INTERVAL: Micros = Micros::ms(250);

/// A coordinator's configuration.
#[derive(Clone, Copy, Debug)]
pub struct CoordinatorConfig {
    /// The number of partitions.
    pub partitions: u32,
    /// The session timeout: a member that is silent for this long is removed.
    pub session: Micros,
    /// The rebalance timeout: how long members have to rejoin.
    pub gather: Micros,
    /// Whether commits from older generations are rejected. Disabling this is an injected bug.
    pub fence: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Member {
    last_heartbeat: Time,
    /// Whether the member has rejoined during the current rebalance.
    rejoined: bool,
}

/// The coordinator's state for a consumer group.
#[derive(Clone, Debug, Default, Hash)]
pub struct GroupCoordinator {
    members: SortedMap<NodeId, Member>,
    rebalancing: bool,
    session_timer_running: bool,
    /// Events for the host to emit.
    pub told: Vec<LogEvent>,
}

impl GroupCoordinator {
    /// Returns the number of members.
    pub fn len(&self) -> usize {
        self.members.len()
    }

    /// Returns whether the group has no members.
    pub fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    pub fn is_rebalancing(&self) -> bool {
        self.rebalancing
    }

    fn start_rebalance<P: Port<Timer = Timer>>(&mut self, port: &mut P, config: &CoordinatorConfig) {
        if !self.rebalancing {
            self.rebalancing = true;
            self.members.values_mut().for_each(|member| member.rejoined = false);
            port.set(Timer::Gathered, config.gather);
        }
        if !self.session_timer_running {
            self.session_timer_running = true;
            port.set(Timer::Look, SESSION_CHECK_INTERVAL);
        }
    }

    /// Handles a consumer's join request, heartbeat or commit.
    pub fn on_message<P>(
        &mut self,
        port: &mut P,
        config: &CoordinatorConfig,
        disk: &mut BrokerDisk,
        from: NodeId,
        message: &Message,
    ) where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let now = port.now();
        match *message {
            Message::JoinGroup => {
                if self.members.len() >= MAX_MEMBERS && !self.members.contains_key(&from) {
                    return;
                }
                self.start_rebalance(port, config);
                self.members.insert(from, Member { last_heartbeat: now, rejoined: true });
            }
            Message::Heartbeat { generation } => {
                let response = match self.members.get_mut(&from) {
                    Some(member) if generation == disk.generation => {
                        member.last_heartbeat = now;
                        if self.rebalancing { Message::Rebalance } else { Message::Alive }
                    }
                    _ => Message::Fenced,
                };
                port.send(from, response);
            }
            Message::Commit { generation, partition, offset } => {
                let is_current_member = self.members.contains_key(&from) && generation == disk.generation;
                if config.fence && !is_current_member {
                    return port.send(from, Message::Fenced);
                }
                disk.committed.insert(partition, offset);
                let newest = disk.generation;
                self.told.push(LogEvent::Committed { partition, offset, generation, newest });
                port.persist(Write::Commit(partition, offset), Some(Timer::Committed(partition, offset, from)));
            }
            _ => {}
        }
    }

    /// Handles an expired timer or a completed disk write.
    pub fn on_timer<P>(&mut self, port: &mut P, config: &CoordinatorConfig, disk: &mut BrokerDisk, timer: Timer)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        match timer {
            Timer::Look => {
                let (now, previous_count) = (port.now(), self.members.len());
                self.members.retain(|_, member| now.since(member.last_heartbeat) <= config.session);
                if self.members.len() < previous_count {
                    self.start_rebalance(port, config);
                }
                port.set(Timer::Look, SESSION_CHECK_INTERVAL);
            }
            Timer::Gathered => {
                self.members.retain(|_, member| member.rejoined);
                disk.generation += 1;
                port.persist(Write::Generation(disk.generation), Some(Timer::Formed));
            }
            Timer::Formed => self.assign_partitions(port, config, disk),
            Timer::Committed(partition, offset, from) => port.send(from, Message::Committed { partition, offset }),
            Timer::Appended(..) => {}
        }
    }

    /// Assigns the partitions to the members round-robin.
    fn assign_partitions<P>(&mut self, port: &mut P, config: &CoordinatorConfig, disk: &BrokerDisk)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        self.rebalancing = false;
        let members: Rc<[NodeId]> = self.members.keys().copied().collect();
        for (index, member) in members.iter().enumerate() {
            let assigned = (0..config.partitions).filter(|partition| *partition as usize % members.len() == index);
            let partitions =
                assigned.map(|partition| (partition, disk.committed.get(&partition).copied().unwrap_or(0))).collect();
            port.send(*member, Message::Assigned { generation: disk.generation, partitions });
        }
        self.told.push(LogEvent::Formed { generation: disk.generation, members });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::testing::MockPort;

    type TestPort = MockPort<Message, Timer, Write>;

    const CONFIG: CoordinatorConfig =
        CoordinatorConfig { partitions: 3, session: Micros::secs(2), gather: Micros::secs(1), fence: true };
    const A: NodeId = NodeId(1);
    const B: NodeId = NodeId(2);

    fn finish_rebalance(
        group: &mut GroupCoordinator,
        port: &mut TestPort,
        disk: &mut BrokerDisk,
    ) -> Vec<(NodeId, Message)> {
        group.on_timer(port, &CONFIG, disk, Timer::Gathered);
        group.on_timer(port, &CONFIG, disk, Timer::Formed);
        port.take_sent()
    }

    fn assigned(generation: u64, partitions: &[(u32, u64)]) -> Message {
        Message::Assigned { generation, partitions: partitions.into() }
    }

    fn commit(generation: u64, offset: u64) -> Message {
        Message::Commit { generation, partition: 1, offset }
    }

    #[test]
    fn rebalance_resumes_from_committed_offsets() {
        let (mut port, mut group, mut disk) = (TestPort::new(9), GroupCoordinator::default(), BrokerDisk::default());
        for node in [A, B] {
            group.on_message(&mut port, &CONFIG, &mut disk, node, &Message::JoinGroup);
        }
        let sent = finish_rebalance(&mut group, &mut port, &mut disk);
        assert_eq!(sent, [(A, assigned(1, &[(0, 0), (2, 0)])), (B, assigned(1, &[(1, 0)]))]);
        group.on_message(&mut port, &CONFIG, &mut disk, B, &commit(1, 7));
        // B is paused and its session expires. A resumes from B's committed offset.
        port.now = Time(1_500_000);
        group.on_message(&mut port, &CONFIG, &mut disk, A, &Message::Heartbeat { generation: 1 });
        port.now = Time(2_100_000);
        group.on_timer(&mut port, &CONFIG, &mut disk, Timer::Look);
        group.on_message(&mut port, &CONFIG, &mut disk, A, &Message::Heartbeat { generation: 1 });
        group.on_message(&mut port, &CONFIG, &mut disk, A, &Message::JoinGroup);
        assert_eq!(port.take_sent(), [(A, Message::Alive), (A, Message::Rebalance)]);
        let sent = finish_rebalance(&mut group, &mut port, &mut disk);
        assert_eq!(sent, [(A, assigned(2, &[(0, 0), (1, 7), (2, 0)]))]);
    }

    #[test]
    fn zombie_commit_is_rejected_only_with_fencing() {
        for fence in [true, false] {
            let config = CoordinatorConfig { fence, ..CONFIG };
            let (mut port, mut group, mut disk) =
                (TestPort::new(9), GroupCoordinator::default(), BrokerDisk::default());
            group.on_message(&mut port, &config, &mut disk, A, &Message::JoinGroup);
            finish_rebalance(&mut group, &mut port, &mut disk);
            group.on_message(&mut port, &config, &mut disk, B, &commit(0, 3));
            assert_eq!(port.take_sent() == [(B, Message::Fenced)], fence);
            assert_eq!(disk.committed.get(&1).copied(), (!fence).then_some(3));
        }
    }
}
