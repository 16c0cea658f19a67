//! Describes what each node has been doing, for a run that makes no progress.

use crate::model::{self, Record, RecordKind, World};
use crate::sim::{NodeId, RecordId};

use super::reports::{Leaders, Report, is_program, is_running_program};

/// The messages of one type that a node has sent to running peers.
#[derive(Clone)]
struct Tally {
    name: &'static str,
    count: u32,
    last: RecordId,
}

#[derive(Clone, Default)]
struct NodeActivity {
    /// The last index that it has applied since it started.
    applied: Option<usize>,
    sent: Vec<Tally>,
}

#[derive(Clone, Default)]
pub(super) struct Activity {
    /// By node ID.
    nodes: Vec<NodeActivity>,
    pub leaders: Leaders,
}

impl Activity {
    pub fn observe(&mut self, record: &Record, world: &World) {
        let report = Report::of(record);
        self.leaders.observe(record, report.as_ref());
        match (&record.what, report) {
            (RecordKind::Sent { to, message: model::Message::Maelstrom(message), .. }, _)
                if is_running_program(world, *to) && is_program(world, record.node) =>
            {
                let sent = &mut self.node_mut(record.node).sent;
                match sent.iter_mut().find(|tally| tally.name == message.name) {
                    Some(tally) => (tally.count, tally.last) = (tally.count + 1, record.id),
                    None => sent.push(Tally { name: message.name, count: 1, last: record.id }),
                }
            }
            (RecordKind::Crashed { .. }, _) => self.node_mut(record.node).applied = None,
            (_, Some(Report::Applied { index, .. })) => self.node_mut(record.node).applied = Some(index),
            _ => {}
        }
    }

    /// Starts the period that is described.
    pub fn restart(&mut self) {
        self.leaders.elections = 0;
        for node in &mut self.nodes {
            node.sent.clear();
        }
    }

    /// Returns sentences on the leader and on each running node, and the messages that they mention.
    pub fn describe(&self, world: &World) -> (String, Vec<RecordId>) {
        let mut sentences = vec![match self.leaders.latest {
            Some((term, Some(leader))) => tr!("{} leads term {term}.", world.name(leader)),
            _ => tr!("No running node has reported that it leads the latest term."),
        }];
        if self.leaders.elections > 1 {
            sentences.push(tr!("{} leaders were elected in that time.", self.leaders.elections));
        }
        let mut evidence = Vec::new();
        let furthest = self.nodes.iter().filter_map(|node| node.applied).max();
        for (id, node) in (0..).map(NodeId).zip(&self.nodes).filter(|(id, _)| is_running_program(world, *id)) {
            let name = world.name(id);
            if let Some(furthest) = furthest.filter(|_| node.applied < furthest) {
                let own = node.applied.unwrap_or(0);
                sentences.push(tr!(
                    "{name} is behind: it has applied up to index {own}, and another node up to {furthest}."
                ));
            }
            match node.sent.iter().max_by_key(|tally| tally.count) {
                Some(Tally { name: kind, count, last }) => {
                    sentences.push(tr!("{name} mostly sent “{kind}”, {count} times."));
                    evidence.push(*last);
                }
                None => sentences.push(tr!("{name} sent nothing to a running peer.")),
            }
        }
        (sentences.join(" "), evidence)
    }

    fn node_mut(&mut self, NodeId(id): NodeId) -> &mut NodeActivity {
        self.nodes.resize(self.nodes.len().max(id as usize + 1), NodeActivity::default());
        &mut self.nodes[id as usize]
    }
}
