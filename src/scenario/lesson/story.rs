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
        /// The panel, chart or view of the screen that takes the middle. The canvas moves to its side.
        pub center: Option<String> [silent],
        /// What playback slows down for, most important first. Defaults to what the step measures and its action disturbs.
        pub follow: Vec<FollowRule> [silent],
        /// The events that get a caption and a place in the evidence, whether or not they are followed.
        pub events: Vec<String> [silent],
        /// Sentences for moments that no event describes. Each is shown, and listed as evidence, only if its moment occurs.
        pub captions: Vec<StoryCaption> [silent],
        /// The moment that proves the result. Defaults to the first violation that the step counts, or else to the end.
        pub hold: Option<HoldRule> [silent],
        /// The nodes or groups that the result marks. Defaults to the nodes that its values are about.
        pub mark: Vec<String> [silent],
        /// The label of each value in the picture, by its name. Defaults to what the value measures.
        pub labels: SortedMap<String, String> [silent],
        /// Labeled horizontal lines on plots, such as a goal.
        pub lines: Vec<ReferenceLine> [silent],
        /// The plots whose highest value the result labels, by panel ID or chart title.
        pub peaks: Vec<String> [silent],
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
    pub(crate) fn texts(&self) -> impl Iterator<Item = &str> {
        let captions = self.captions.iter().map(|caption| &caption.text);
        self.labels.values().chain(self.lines.iter().map(|line| &line.label)).chain(captions).map(String::as_str)
    }
}

impl ReferenceLine {
    /// Returns the line's value. A duration is in microseconds.
    pub(crate) fn value(&self) -> Result<f64, String> {
        crate::scenario::condition::to_number(&self.at)
    }
}
