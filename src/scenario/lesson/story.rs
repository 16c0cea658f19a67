//! How the canvas presents a step: what its nodes hold, what playback follows, and where the result is held.

use crate::scenario::Condition;
use crate::scenario::schema::{keyword_schema, schema};
use crate::sim::{Micros, SortedMap, Value};

schema! {
    /// How the canvas presents a step. Every key has a default, and none changes the run.
    #[derive(Clone, Debug, Default, PartialEq)]
    #[non_exhaustive]
    pub struct StepStory {
        /// A subject, or a panel with a row per node, by ID. The nodes are drawn as cards that hold it.
        pub cards: Option<String> [silent],
        /// The panel, chart or view of the screen that is the step's subject, and gets more room than the canvas.
        pub center: Option<String> [silent],
        /// What playback slows down for, most important first. Defaults to what the step measures and its action disturbs.
        pub follow: Vec<FollowRule> [silent],
        /// The events that get a caption and a place in the evidence, whether or not they are followed.
        pub events: Vec<String> [silent],
        /// Sentences for moments that no event describes. Each is shown, and listed as evidence, only if its moment occurs.
        pub captions: Vec<StoryCaption> [silent],
        /// The moment that proves the result. Defaults to the last numbered event.
        pub hold: Option<HoldRule> [silent],
        /// The nodes or groups that the result marks. Defaults to the nodes that its values are about.
        pub mark: Vec<String> [silent],
        /// The label of each value that a challenge's goal names. Defaults to what the value measures.
        pub labels: SortedMap<String, String> [silent],
        /// Labeled horizontal lines on plots, such as a goal.
        pub lines: Vec<ReferenceLine> [silent],
        /// The plots whose highest value the result labels, by panel ID or chart title.
        pub peaks: Vec<String> [silent],
        /// A sentence for each moment at which the script acts, in order. `{node}` is the name of its node. An empty one
        /// leaves that moment out of the evidence.
        pub actions: Vec<String> [silent],
        /// Sentences about messages, in the order of their sends. Each is followed, and drawn as a numbered arrow.
        pub arrows: Vec<StoryArrow> [silent],
        /// What readers see in place of the name of a node, or of the prefix of a group.
        pub names: SortedMap<String, String> [silent],
        /// The nodes and groups of each column, from left to right, in place of the scenario's layout.
        pub columns: Vec<Vec<String>> [silent],
        /// Labeled outlines around nodes, such as a rack.
        pub frames: Vec<StoryFrame> [silent],
        /// Hidden groups that only pass messages on. A message through one is drawn from its sender to its receiver.
        pub relays: Vec<String> [silent],
        /// Whether plots go beside the canvas instead of below it, for nodes that need the height.
        pub beside: bool [silent],
    }
}

schema! {
    /// Messages to follow, from the reader's action on.
    #[derive(Clone, Debug, Default, PartialEq)]
    #[non_exhaustive]
    pub struct FollowRule {
        /// Follows one request with everything that it causes. The other keys restrict the choice.
        pub request: Option<RequestChoice> [silent],
        /// The types of message, such as `RequestVote`. Defaults to all but heartbeats.
        pub messages: Vec<String> [silent],
        /// The node or group that sends them.
        pub from: Option<String> [silent],
        /// The node or group that receives them.
        pub to: Option<String> [silent],
        /// Ignores this much time after the action.
        pub skip: Option<Micros> [silent],
        /// The most messages to follow. Defaults to as many as there is time for.
        pub count: Option<u32> [silent],
    }
}

crate::choice! {
    /// One of the requests of an experiment.
    #[non_exhaustive]
    pub enum RequestChoice {
        /// The first.
        First = "first",
        /// The one with the median latency.
        Typical = "typical",
        /// The one with the highest latency.
        Slowest = "slowest",
        /// The first that fails. Otherwise the first with a caption about a fault, or with a lost or refused message.
        Failed = "failed",
    }
}

keyword_schema!(RequestChoice);

schema! {
    /// A moment between the action and the result. Without `when`, `peak` or `followed`, it counts from the action.
    #[derive(Clone, Debug, Default, PartialEq)]
    #[non_exhaustive]
    pub struct HoldRule {
        /// The first time that this condition is met.
        pub when: Option<Condition> [silent],
        /// The time at which a node of this name or group has the most messages queued or in service.
        pub peak: Option<String> [silent],
        /// Whether it is the arrival of the last followed message.
        pub followed: bool [silent],
        /// A further delay.
        pub wait: Option<Micros> [silent],
    }
}

schema! {
    /// A sentence about a moment of an experiment.
    #[derive(Clone, Debug, PartialEq)]
    #[non_exhaustive]
    pub struct StoryCaption {
        /// The first time after the action that this condition is met.
        pub when: Condition,
        /// The sentence, without a full stop. `{node}` is the name of its node.
        pub text: String,
        /// The node or group to mark. Defaults to the node whose event met the condition.
        pub at: Option<String> [silent],
        /// Whether it reports something that went wrong.
        pub fault: bool [silent],
        /// Shows it only if the challenge is solved in this run (`true`), or only if it is not (`false`).
        pub solved: Option<bool> [silent],
    }
}

schema! {
    /// A sentence about a message. The other copies of a broadcast, and replies that cross together, share its number.
    #[derive(Clone, Debug, PartialEq)]
    #[non_exhaustive]
    pub struct StoryArrow {
        /// The type of message, such as `RequestVote`. The first that `follow` matches is preferred.
        pub message: String,
        /// The node or group that sends it.
        pub from: Option<String> [silent],
        /// The node or group that receives it.
        pub to: Option<String> [silent],
        /// Whether it is a message that is lost.
        pub lost: bool [silent],
        /// Whether it must belong to the same request as the arrow before it.
        pub continues: bool [silent],
        /// The sentence, without a full stop. `{from}` and `{to}` are the names of its ends, and `{label}` is what it
        /// carries, in quotation marks.
        pub text: String,
        /// Shows it only if the challenge is solved in this run (`true`), or only if it is not (`false`).
        pub solved: Option<bool> [silent],
    }
}

schema! {
    /// An outline around nodes.
    #[derive(Clone, Debug, PartialEq)]
    #[non_exhaustive]
    pub struct StoryFrame {
        /// The nodes, groups or zones inside it.
        pub nodes: Vec<String>,
        /// Its title.
        pub label: String,
        /// Whether it is drawn as a rack.
        pub rack: bool [silent],
    }
}

schema! {
    /// A horizontal line on a plot.
    #[derive(Clone, Debug, PartialEq)]
    #[non_exhaustive]
    pub struct ReferenceLine {
        /// The plot, by panel ID or chart title.
        pub on: String,
        /// A duration, or a number in the plot's unit.
        pub at: Value,
        /// What the line stands for. Its value is added.
        pub label: String,
    }
}

impl StepStory {
    /// Returns the texts that the picture shows.
    pub(crate) fn texts(&self) -> Vec<&str> {
        let mut texts: Vec<&str> = Vec::new();
        texts.extend(self.labels.values().map(String::as_str));
        texts.extend(self.lines.iter().map(|line| &*line.label));
        texts.extend(self.frames.iter().map(|frame| &*frame.label));
        texts.extend(self.actions.iter().map(String::as_str));
        texts.extend(self.arrows.iter().map(|arrow| &*arrow.text));
        texts.extend(self.captions.iter().map(|caption| &*caption.text));
        // A name in lowercase is an identifier, like those of all other nodes.
        texts.extend(self.names.values().map(String::as_str).filter(|name| name.starts_with(char::is_uppercase)));
        texts.retain(|text| !text.is_empty());
        texts
    }
}

impl ReferenceLine {
    /// Returns the line's value. A duration is in microseconds.
    pub(crate) fn value(&self) -> Result<f64, String> {
        crate::scenario::condition::to_number(&self.at)
    }
}
