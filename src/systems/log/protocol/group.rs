//! The group coordinator. Whenever a consumer joins or leaves, it rebalances the partitions in a new generation
//! (Kafka's group protocol: JoinGroup, Heartbeat, OffsetCommit).
//!
//! Members must rejoin within the rebalance timeout or are removed. After that, only the new generation may commit.
//! This fences a zombie: a consumer that was paused and does not know that its partitions have been reassigned.

use std::rc::Rc;

use crate::sim::{Micros, NodeId, Port, Table, Time};

use super::broker::{Stored, Timer, Write};
use super::{Message, Told};

/// The maximum number of members. Further consumers cannot join.
pub const MAX_MEMBERS: usize = 64;
/// The interval between checks for expired sessions.
const SESSION_CHECK_INTERVAL: Micros = Micros::ms(250);

/// A coordinator's configuration.
#[derive(Clone, Copy, Debug)]
pub struct Rules {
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
    heard: Time,
    /// Whether the member has rejoined during the current rebalance.
    joined: bool,
}

/// The coordinator's state for a consumer group.
#[derive(Clone, Debug, Default, Hash)]
pub struct Group {
    members: Table<NodeId, Member>,
    /// Whether a rebalance is in progress.
    preparing: bool,
    looks: bool,
    /// Events for the host to emit.
    pub told: Vec<Told>,
}

impl Group {
    /// Returns the number of members.
    pub fn len(&self) -> usize {
        self.members.len()
    }

    /// Returns whether the group has no members.
    pub fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    /// Returns whether a rebalance is in progress.
    pub fn preparing(&self) -> bool {
        self.preparing
    }

    fn prepare<P: Port<Timer = Timer>>(&mut self, port: &mut P, rules: &Rules) {
        if !self.preparing {
            self.preparing = true;
            self.members.values_mut().for_each(|member| member.joined = false);
            port.set(Timer::Gathered, rules.gather);
        }
        if !self.looks {
            self.looks = true;
            port.set(Timer::Look, SESSION_CHECK_INTERVAL);
        }
    }

    /// Handles a consumer's join request, heartbeat or commit.
    pub fn on_message<P>(&mut self, port: &mut P, rules: &Rules, stored: &mut Stored, from: NodeId, message: &Message)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        let now = port.now();
        match *message {
            Message::JoinGroup => {
                if self.members.len() >= MAX_MEMBERS && !self.members.contains_key(&from) {
                    return;
                }
                self.prepare(port, rules);
                self.members.insert(from, Member { heard: now, joined: true });
            }
            Message::Heartbeat { generation } => {
                let answer = match self.members.get_mut(&from) {
                    Some(member) if generation == stored.generation => {
                        member.heard = now;
                        if self.preparing { Message::Rebalance } else { Message::Alive }
                    }
                    _ => Message::Fenced,
                };
                port.send(from, answer);
            }
            Message::Commit { generation, partition, offset } => {
                let known = self.members.contains_key(&from) && generation == stored.generation;
                if rules.fence && !known {
                    return port.send(from, Message::Fenced);
                }
                stored.committed.insert(partition, offset);
                let newest = stored.generation;
                self.told.push(Told::Committed { partition, offset, generation, newest });
                port.persist(Write::Commit(partition, offset), Some(Timer::Committed(partition, offset, from)));
            }
            _ => {}
        }
    }

    /// Handles an expired timer or a completed disk write.
    pub fn on_timer<P>(&mut self, port: &mut P, rules: &Rules, stored: &mut Stored, timer: Timer)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        match timer {
            Timer::Look => {
                let (now, before) = (port.now(), self.members.len());
                self.members.retain(|_, member| now.since(member.heard) <= rules.session);
                if self.members.len() < before {
                    self.prepare(port, rules);
                }
                port.set(Timer::Look, SESSION_CHECK_INTERVAL);
            }
            Timer::Gathered => {
                self.members.retain(|_, member| member.joined);
                stored.generation += 1;
                port.persist(Write::Generation(stored.generation), Some(Timer::Formed));
            }
            Timer::Formed => self.form(port, rules, stored),
            Timer::Committed(partition, offset, from) => port.send(from, Message::Committed { partition, offset }),
            Timer::Appended(..) => {}
        }
    }

    /// Assigns the partitions to the members round-robin.
    fn form<P>(&mut self, port: &mut P, rules: &Rules, stored: &Stored)
    where
        P: Port<Message = Message, Timer = Timer, Write = Write>,
    {
        self.preparing = false;
        let members: Rc<[NodeId]> = self.members.keys().copied().collect();
        for (index, member) in members.iter().enumerate() {
            let own = (0..rules.partitions).filter(|partition| *partition as usize % members.len() == index);
            let partitions =
                own.map(|partition| (partition, stored.committed.get(&partition).copied().unwrap_or(0))).collect();
            port.send(*member, Message::Assigned { generation: stored.generation, partitions });
        }
        self.told.push(Told::Formed { generation: stored.generation, members });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::testing::Desk;

    type Tested = Desk<Message, Timer, Write>;

    const RULES: Rules = Rules { partitions: 3, session: Micros::secs(2), gather: Micros::secs(1), fence: true };
    const A: NodeId = NodeId(1);
    const B: NodeId = NodeId(2);

    fn formed(group: &mut Group, desk: &mut Tested, stored: &mut Stored) -> Vec<(NodeId, Message)> {
        group.on_timer(desk, &RULES, stored, Timer::Gathered);
        group.on_timer(desk, &RULES, stored, Timer::Formed);
        desk.sent()
    }

    fn assigned(generation: u64, partitions: &[(u32, u64)]) -> Message {
        Message::Assigned { generation, partitions: partitions.into() }
    }

    fn commit(generation: u64, offset: u64) -> Message {
        Message::Commit { generation, partition: 1, offset }
    }

    #[test]
    fn rebalance_resumes_from_committed_offsets() {
        let (mut desk, mut group, mut stored) = (Tested::new(9), Group::default(), Stored::default());
        for node in [A, B] {
            group.on_message(&mut desk, &RULES, &mut stored, node, &Message::JoinGroup);
        }
        let sent = formed(&mut group, &mut desk, &mut stored);
        assert_eq!(sent, [(A, assigned(1, &[(0, 0), (2, 0)])), (B, assigned(1, &[(1, 0)]))]);
        group.on_message(&mut desk, &RULES, &mut stored, B, &commit(1, 7));
        // B is paused and its session expires. A resumes from B's committed offset.
        desk.now = Time(1_500_000);
        group.on_message(&mut desk, &RULES, &mut stored, A, &Message::Heartbeat { generation: 1 });
        desk.now = Time(2_100_000);
        group.on_timer(&mut desk, &RULES, &mut stored, Timer::Look);
        group.on_message(&mut desk, &RULES, &mut stored, A, &Message::Heartbeat { generation: 1 });
        group.on_message(&mut desk, &RULES, &mut stored, A, &Message::JoinGroup);
        assert_eq!(desk.sent(), [(A, Message::Alive), (A, Message::Rebalance)]);
        let sent = formed(&mut group, &mut desk, &mut stored);
        assert_eq!(sent, [(A, assigned(2, &[(0, 0), (1, 7), (2, 0)]))]);
    }

    #[test]
    fn zombie_commit_is_rejected_only_with_fencing() {
        for fence in [true, false] {
            let rules = Rules { fence, ..RULES };
            let (mut desk, mut group, mut stored) = (Tested::new(9), Group::default(), Stored::default());
            group.on_message(&mut desk, &rules, &mut stored, A, &Message::JoinGroup);
            formed(&mut group, &mut desk, &mut stored);
            group.on_message(&mut desk, &rules, &mut stored, B, &commit(0, 3));
            assert_eq!(desk.sent() == [(B, Message::Fenced)], fence);
            assert_eq!(stored.committed.get(&1).copied(), (!fence).then_some(3));
        }
    }
}
