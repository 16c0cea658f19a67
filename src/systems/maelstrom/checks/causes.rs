//! The causes that fit a violation of Raft's safety. The same violation can follow from several mistakes, so each is
//! offered as a possibility, and only if the run has the events that it needs.

use crate::model::{Message, Record, RecordKind, ViolationKind, World};
use crate::sim::{NodeId, RecordId, SortedMap, Time, format_time};
use crate::systems::maelstrom::json::has_number;

use super::reports::is_program;

/// The position of a report or another event in the run.
#[derive(Clone, Copy)]
pub(super) struct Source {
    pub node: NodeId,
    pub at: Time,
    pub records: [RecordId; 2],
}

pub(super) fn describe(source: &Source, world: &World) -> String {
    tr!("{} at {} s", world.name(source.node), format_time(source.at))
}

/// A violation's kind, its text, and the earlier events that prove it.
pub(super) type Finding = (ViolationKind, String, Vec<Source>);

/// The latest events that some mistakes need.
#[derive(Clone, Default)]
pub(super) struct Clues {
    last_crash: Option<Source>,
    /// The last crash after which a node has restarted.
    crash: Option<Source>,
    /// A new leader that has not sent to a peer yet. What it sends first has the type of a heartbeat.
    pub new_leader: Option<NodeId>,
    heartbeat: &'static str,
    /// The arrival of a message from the leader of a past term, and that term.
    stale_message: Option<(Source, i64)>,
    /// Whether some node has led more than one term.
    has_reelection: bool,
}

/// Sentences, with the most specific first, and the events that they mention.
#[derive(Default)]
pub(super) struct Causes {
    sentences: Vec<String>,
    sources: Vec<Source>,
}

impl Causes {
    pub fn prepend(&mut self, sentence: String) {
        self.sentences.insert(0, sentence);
    }

    fn add(&mut self, sentence: String, source: Option<Source>) {
        self.sentences.push(sentence);
        self.sources.extend(source);
    }

    pub fn into_finding(mut self, kind: ViolationKind, text: &str, proof: Source) -> Finding {
        self.sources.push(proof);
        (kind, tr!("{text} Several causes fit this run. {}", self.sentences.join(" ")), self.sources)
    }
}

impl Clues {
    pub fn observe(&mut self, source: Source, record: &Record, leaders: &SortedMap<i64, Source>, world: &World) {
        match &record.what {
            RecordKind::Crashed { .. } => self.last_crash = Some(Source { records: [record.id; 2], ..source }),
            RecordKind::Restarted => self.crash = self.last_crash,
            RecordKind::Sent { to, message: Message::Maelstrom(message), .. }
                if self.new_leader == Some(record.node) && is_program(world, *to) =>
            {
                (self.new_leader, self.heartbeat) = (None, message.name);
            }
            RecordKind::Arrived { from, message: Message::Maelstrom(message), .. }
                if message.name == self.heartbeat =>
            {
                let Some((latest, leader)) = leaders.iter().next_back() else { return };
                let Some((term, _)) = leaders.iter().rfind(|(term, old)| old.node == *from && *term < latest) else {
                    return;
                };
                self.has_reelection |= leader.node == *from;
                let may_be_current = leader.node == *from && has_number(&message.body, *latest);
                if has_number(&message.body, *term) && !may_be_current {
                    self.stale_message = Some((source, *term));
                }
            }
            _ => {}
        }
    }

    /// `since` is the time of the election before.
    pub fn explain_two_leaders(&self, since: Option<Time>, world: &World) -> Causes {
        let mut causes = Causes::default();
        if let Some(crash) = self.crash.filter(|crash| Some(crash.at) >= since) {
            causes.add(tr!("A vote may not have survived the crash of {}.", describe(&crash, world)), Some(crash));
        }
        causes.add(tr!("A node may have voted twice in one term."), None);
        causes.add(
            tr!("A candidate may have counted a vote twice or from another term, or led without a majority."),
            None,
        );
        causes
    }

    pub fn explain_lost_entry(&self, world: &World) -> Causes {
        let mut causes = Causes::default();
        if let Some((arrival, term)) = self.stale_message {
            let receiver = describe(&arrival, world);
            let sentence = tr!(
                "{receiver} got a message from the leader of the stale term {term}, and may have obeyed it (§5.1)."
            );
            causes.add(sentence, Some(arrival));
        }
        if let Some(crash) = self.crash {
            let sentence =
                tr!("An entry may have been counted before it was durable: {} crashed.", describe(&crash, world));
            causes.add(sentence, Some(crash));
        }
        causes.add(tr!("A node may have voted for a log that was less up to date than its own (§5.4.1)."), None);
        causes.add(tr!("A follower may have truncated matching entries because of a late message."), None);
        let miscount = match self.has_reelection {
            true => tr!(
                "A leader may have miscounted replicas, for example with replies or matchIndex from its earlier term."
            ),
            false => tr!("A leader may have committed without a majority."),
        };
        causes.add(miscount, None);
        causes
    }
}
