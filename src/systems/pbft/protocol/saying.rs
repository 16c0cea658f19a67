//! What a replica says, and when: nothing before its disk has what it has done, so that a crash makes no liar of it.
//!
//! One write is under way at a time. What happens meanwhile goes with the next one.

use std::rc::Rc;

use crate::model::Wire;
use crate::sim::NodeId;

use super::{Host, Lies, Message, News, Replica, Rules, Timer, Told, Write};

/// How many messages wait for the disk at most, and as many facts; more are as good as lost.
pub const UNSAID: usize = 4_096;

/// What nobody is to hear before a write is done.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Unsaid {
    messages: Vec<(NodeId, Message)>,
    told: Vec<Told>,
}

impl Replica {
    /// For checks and the log.
    pub(super) fn tell(&mut self, told: Told) {
        if self.unsaid.told.len() < UNSAID {
            self.unsaid.told.push(told);
        }
    }

    pub(super) fn send(&mut self, rules: &Rules, to: NodeId, message: Message) {
        if rules.lies != Lies::Silent && self.unsaid.messages.len() < UNSAID {
            self.unsaid.messages.push((to, message));
        }
    }

    /// Puts on the disk what has changed, and says what is there.
    pub(super) fn save<P: Host>(&mut self, port: &mut P) {
        if self.keeping.is_some() {
            return;
        }
        let unsaid = std::mem::take(&mut self.unsaid);
        if Rc::ptr_eq(&self.core, &self.saved) {
            return self.say(port, unsaid);
        }
        self.saved = self.core.clone();
        self.keeping = Some(unsaid);
        port.persist(Write(self.core.clone()), Some(Timer::Kept));
    }

    /// A write is done.
    pub(super) fn kept<P: Host>(&mut self, port: &mut P) {
        if let Some(unsaid) = self.keeping.take() {
            self.say(port, unsaid);
        }
    }

    fn say<P: Host>(&mut self, port: &mut P, unsaid: Unsaid) {
        for (to, message) in unsaid.messages {
            self.news.push(News::Sent(message.name()));
            port.send(to, message);
        }
        self.news.extend(unsaid.told.into_iter().map(News::Told));
    }
}
