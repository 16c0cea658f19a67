//! The round trips between the nodes under test. It knows no protocol: any message counts as the answer to those that
//! its sender had received from its receiver.

use std::collections::VecDeque;

use crate::model::{self, Record, RecordKind, World};
use crate::sim::{NodeId, RecordId};
use crate::systems::maelstrom::json::has_number;
use crate::systems::maelstrom::protocol::Message;

use super::reports::is_program;

/// The messages that are kept per link, before and after they have been answered.
const MAX_UNANSWERED: usize = 1_024;
const MAX_ANSWERED: usize = 32;

#[derive(Clone)]
struct Delivery {
    sent: RecordId,
    arrived: RecordId,
    message: Message,
}

/// The messages from one node to another, in the order of their arrival.
#[derive(Clone)]
struct Link {
    ends: (NodeId, NodeId),
    deliveries: VecDeque<Delivery>,
    /// The deliveries at the front, whose answer has arrived.
    answered: usize,
}

#[derive(Clone, Default)]
pub(super) struct Exchanges {
    links: Vec<Link>,
    /// The sending of the latest message that has been answered.
    pub last_answered: RecordId,
}

impl Exchanges {
    pub fn observe(&mut self, record: &Record, world: &World) {
        let RecordKind::Arrived { from, message: model::Message::Maelstrom(message), .. } = &record.what else {
            return;
        };
        if *from == record.node || !is_program(world, *from) || !is_program(world, record.node) {
            return;
        }
        let link = self.link_mut((*from, record.node));
        link.deliveries.push_back(Delivery { sent: record.cause, arrived: record.id, message: message.clone() });
        if link.deliveries.len() > link.answered + MAX_UNANSWERED {
            link.deliveries.pop_back();
        }
        let mut last_answered = self.last_answered;
        let back = self.link_mut((record.node, *from));
        while let Some(delivery) = back.deliveries.get(back.answered).filter(|delivery| delivery.arrived < record.cause)
        {
            last_answered = last_answered.max(delivery.sent);
            if back.answered == MAX_ANSWERED {
                back.deliveries.pop_front();
            } else {
                back.answered += 1;
            }
        }
        self.last_answered = last_answered;
    }

    /// Returns the number of peers that have lately answered a message from `node` with this number in it.
    pub fn count_answers(&self, node: NodeId, number: i64) -> usize {
        let mut count = 0;
        for link in self.links.iter().filter(|link| link.ends.0 == node) {
            let mut answered = link.deliveries.iter().take(link.answered);
            count += usize::from(answered.any(|delivery| has_number(&delivery.message.body, number)));
        }
        count
    }

    fn link_mut(&mut self, ends: (NodeId, NodeId)) -> &mut Link {
        let index = self.links.iter().position(|link| link.ends == ends).unwrap_or(self.links.len());
        if index == self.links.len() {
            self.links.push(Link { ends, deliveries: VecDeque::new(), answered: 0 });
        }
        &mut self.links[index]
    }

    pub fn bytes(&self) -> usize {
        let deliveries = self.links.iter().flat_map(|link| &link.deliveries);
        deliveries.map(|delivery| size_of::<Delivery>() + delivery.message.body.len()).sum()
    }
}
