//! The parts of a lesson step that make it an experiment: its starting moment, its screen, its question, its action and
//! its result. `docs/lessons.md` describes them for authors.

mod expression;
mod story;
mod tool;

use crate::model::Settings;
use crate::sim::{Micros, Time};
use crate::trace::Stat;

use super::schema::{keyword_schema, schema};
use super::{Condition, Document, Lesson, LessonStep, UnresolvedAction};

pub(crate) use expression::{comparison, conjuncts, evaluate, is_true};
pub use story::{FollowRule, HoldRule, ReferenceLine, RequestChoice, StepStory, StoryArrow, StoryCaption, StoryFrame};
pub use tool::LessonTool;

/// How long a step waits for a condition that does not occur, in seconds of playback.
const DEFAULT_LIMIT_SECONDS: f64 = 20.0;
/// The time from a step's last action to its result, in seconds of playback.
const DEFAULT_WAIT_SECONDS: f64 = 5.0;
/// How long a step plays while the reader thinks, in seconds of playback, before it starts over. Its answer must hold for that long.
pub(crate) const MAX_THINKING_SECONDS: f64 = 45.0;
/// The name under which a result can quote the node on which the reader acted.
pub(crate) const TARGET_VALUE: &str = "target";

schema! {
    /// The moment at which a step starts. Entering the step always gives this moment.
    #[derive(Clone, Debug, Default, PartialEq)]
    pub struct StepSetup {
        /// The simulated time at which the reader takes over.
        pub at: Time = Time::ZERO,
        /// The seed. Defaults to the scenario's.
        pub seed: Option<u64> [silent],
        /// Values set before the run starts: parameters, `GROUP.SETTING`, `GROUP.count`, and `events = false`, which
        /// turns off the scenario's events and fault plans.
        pub settings: Settings [silent],
        /// The actions that lead to this moment. All come before `at`.
        pub actions: Vec<ScriptedAction> [silent],
        /// Whether the run waits for the reader's action.
        pub paused: bool [silent],
        /// The run plays until this condition is met, and then waits for the reader's action.
        pub pause_when: Option<Condition> [silent],
        /// The playback speed. Defaults to the scenario's.
        pub speed: Option<f64> [silent],
    }
}

schema! {
    /// One action of a script.
    #[derive(Clone, Debug, PartialEq)]
    pub struct ScriptedAction {
        /// The earliest time of the action. Defaults to the time of the previous one.
        pub at: Option<Time> [silent],
        /// A condition to wait for.
        pub when: Option<Condition> [silent],
        /// A further delay.
        pub wait: Option<Micros> [silent],
        /// The action. `@leader`, `@servers:follower` and `@star` select the first node that matches at that time.
        pub action: UnresolvedAction,
    }
}

schema! {
    /// What a step shows. Everything else is under Tools in Play.
    #[derive(Clone, Debug, Default, PartialEq)]
    pub struct Screen {
        /// The groups that are not drawn.
        pub hidden: Vec<String> [silent],
        /// The groups that are drawn as one shape with a count.
        pub collapsed: Vec<String> [silent],
        /// The panels of the state view, by ID. `faultline lesson --names` lists them.
        pub panels: Vec<String> [silent],
        /// The scenario's charts, by title.
        pub charts: Vec<String> [silent],
        /// A linked view: `space-time` or `trace`.
        pub view: Option<String> [silent],
        /// The parameters that the reader can change.
        pub parameters: Vec<String> [silent],
        /// What a click on a node or a link offers. Kill, restart and add are always offered, except in a challenge,
        /// which allows only these.
        pub tools: Vec<LessonTool> [silent],
        /// Whether to show the badge that says whether the properties hold.
        pub verdict: bool [silent],
    }
}

schema! {
    /// A possible answer to a step's question.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Answer {
        /// The answer as the reader sees it.
        pub text: String,
        /// The expression over the step's values that is true if the run gives this answer, such as `lost == 0`.
        pub when: String,
        /// Whether this is what happens when the reader performs the step's action.
        pub correct: bool [silent],
        /// A sentence for the reader who chose this wrong answer.
        pub why: String [silent],
    }
}

schema! {
    /// The one thing that a step asks the reader to do.
    #[derive(Clone, Debug, PartialEq)]
    pub struct StepAction {
        /// The text of the button. It appears on the canvas if the first action is on a node or a group.
        pub label: String,
        /// What the button does. The reader may also perform the first action by hand, and the others follow. Without
        /// any, the step starts paused and the button plays it.
        pub script: Vec<ScriptedAction> [silent],
    }
}

schema! {
    /// A value that is measured from the reader's action to the result. It has exactly one of `metric`, `event`, `sent`,
    /// `violations`, `time`, `state`, `queue`, `node` and `formula`.
    #[derive(Clone, Debug, Default, PartialEq)]
    pub struct Measurement {
        /// A statistic of this metric.
        pub metric: Option<String> [silent],
        /// The statistic. Defaults to the count.
        pub stat: Option<Stat> [silent],
        /// The number of these events.
        pub event: Option<String> [silent],
        /// The number of messages of this type that were sent, such as `RequestVote`.
        pub sent: Option<String> [silent],
        /// The number of violations of these properties.
        pub violations: Vec<String> [silent],
        /// The time until this condition is first met. If it never is, the value is infinite.
        pub time: Option<Condition> [silent],
        /// The number of nodes that have this state or role at the end.
        pub state: Option<String> [silent],
        /// The number of messages that are queued at this node or group at the end.
        pub queue: Option<String> [silent],
        /// The name of the node that this selector picks at the end, such as `@servers:leader`.
        pub node: Option<String> [silent],
        /// An expression over the values that are not formulas, such as `errors / requests`.
        pub formula: Option<String> [silent],
        /// Restricts a metric, an event, messages or a state to this node or group.
        pub at: Option<String> [silent],
        /// Ignores this much time after the action.
        pub skip: Option<Micros> [silent],
        /// Takes a metric over a moving window of this length instead. It cannot be combined with `at`.
        pub over: Option<Micros> [silent],
        /// Takes a moving window, a state, a queue or a node at the time of the action, not at the end.
        pub before: bool [silent],
        /// How to show the value. Defaults to what it measures, or to a number for a formula.
        pub unit: Option<ValueUnit> [silent],
    }
}

crate::choice! {
    /// The way in which a result shows a value.
    pub enum ValueUnit {
        /// A plain number.
        Number = "number",
        /// Microseconds, shown in a suitable unit.
        Duration = "duration",
        /// A fraction, shown as a percentage.
        Percent = "percent",
    }
}

keyword_schema!(ValueUnit);

schema! {
    /// What a step says once the run has produced its result.
    #[derive(Clone, Debug, PartialEq)]
    pub struct StepResult {
        /// The condition that ends the experiment. It counts from the last action.
        pub until: Option<Condition> [silent],
        /// The time from the last action, or from `until`, to the result. Defaults to 5 s of playback, or to 0 after `until`.
        pub wait: Option<Micros> [silent],
        /// How long to wait for `until`, or for a challenge's goal after its last allowed action. Defaults to 20 s of playback.
        pub limit: Option<Micros> [silent],
        /// What happened, and why. `{=name}` quotes a value, and `{=name|reply|replies}` adds the matching noun.
        pub text: String,
        /// An expression that must be true for `text` to be shown, in addition to the correct answer's.
        pub when: Option<String> [silent],
        /// The text for any other outcome, and for a failed challenge. It should only report values.
        pub otherwise: String [silent],
    }
}

schema! {
    /// A goal for the reader. With an `action`, the reader changes the screen's parameters so that the goal survives that
    /// action. Without one, the reader uses the screen's tools to reach the goal.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Challenge {
        /// The expression over the step's values that solves the challenge.
        pub goal: String,
        /// How often the reader may use a tool.
        pub max_actions: Option<u32> [silent],
        /// The groups on which the tools may be used. Defaults to all.
        pub targets: Vec<String> [silent],
        /// The hints, which the reader opens one at a time.
        pub hints: Vec<String> [silent],
        /// A solution that uses the tools.
        pub solution: Vec<ScriptedAction> [silent],
        /// A solution that changes the parameters.
        pub fix: Settings [silent],
    }
}

impl Screen {
    pub(crate) const EMPTY: Screen = Screen {
        hidden: Vec::new(),
        collapsed: Vec::new(),
        panels: Vec::new(),
        charts: Vec::new(),
        view: None,
        parameters: Vec::new(),
        tools: Vec::new(),
        verdict: false,
    };
}

impl Lesson {
    /// Returns whether the steps set themselves up. Otherwise they share one run, and have tasks.
    pub(crate) fn is_guided(&self) -> bool {
        self.steps.iter().any(|step| {
            step.setup.is_some() || step.screen.is_some() || step.result.is_some() || !step.takeaways.is_empty()
        })
    }
}

impl Document {
    /// Returns the steps of the lesson if it is guided, and otherwise none.
    pub(crate) fn guided_steps(&self) -> &[LessonStep] {
        self.lesson.as_ref().filter(|lesson| lesson.is_guided()).map_or(&[], |lesson| &lesson.steps)
    }
}

impl LessonStep {
    /// Returns the time at which the reader takes over.
    pub(crate) fn start(&self) -> Time {
        self.setup.as_ref().map_or(Time::ZERO, |setup| setup.at)
    }

    pub(crate) fn speed(&self, document: &Document) -> f64 {
        self.setup.as_ref().and_then(|setup| setup.speed).unwrap_or(document.speed)
    }

    pub(crate) fn script(&self) -> &[ScriptedAction] {
        self.action.as_ref().map_or(&[], |action| &action.script)
    }

    /// Returns whether the step is a challenge in which the reader changes parameters before a given test.
    pub(crate) fn is_fix(&self) -> bool {
        self.challenge.is_some() && self.action.is_some()
    }

    /// Returns the challenge if the reader solves it by acting on the live run.
    pub(crate) fn live_challenge(&self) -> Option<&Challenge> {
        self.challenge.as_ref().filter(|_| self.action.is_none())
    }

    /// Returns whether the experiment consists of letting the run play.
    pub(crate) fn only_plays(&self) -> bool {
        self.action.as_ref().is_some_and(|action| action.script.is_empty())
    }

    pub(crate) fn starts_paused(&self) -> bool {
        self.only_plays() || self.is_fix() || self.setup.as_ref().is_some_and(|setup| setup.paused)
    }

    /// Returns whether a click on the canvas offers a tool.
    pub(crate) fn has_tool(&self, tool: LessonTool) -> bool {
        let is_basic = matches!(tool, LessonTool::Kill | LessonTool::Restart | LessonTool::Add);
        is_basic && self.live_challenge().is_none() || self.screen.iter().any(|screen| screen.tools.contains(&tool))
    }

    pub(crate) fn counts_violations_of(&self, property: &str) -> bool {
        self.values.values().any(|value| value.violations.iter().any(|name| name == property))
    }

    pub(crate) fn parameters(&self) -> &[String] {
        self.screen.as_ref().map_or(&[], |screen| &screen.parameters)
    }

    /// Returns the time from the last action, or from the end condition, to the result.
    pub(crate) fn wait(&self, document: &Document) -> Micros {
        let is_timed =
            self.live_challenge().is_none() && self.result.as_ref().is_none_or(|result| result.until.is_none());
        let default = self.playback_time(if is_timed { DEFAULT_WAIT_SECONDS } else { 0.0 }, document);
        self.result.as_ref().and_then(|result| result.wait).unwrap_or(default)
    }

    /// Returns how long the step waits for a condition.
    pub(crate) fn limit(&self, document: &Document) -> Micros {
        let limit = self.result.as_ref().and_then(|result| result.limit);
        limit.unwrap_or(self.playback_time(DEFAULT_LIMIT_SECONDS, document))
    }

    fn playback_time(&self, seconds: f64, document: &Document) -> Micros {
        Micros::from_f64(seconds * self.speed(document) * 1e6)
    }

    /// Returns the scripts of the setup, the action and the solution, each with its path in the step.
    pub(crate) fn scripts(&self) -> [(&'static str, &[ScriptedAction]); 3] {
        [
            ("setup.actions", self.setup.as_ref().map_or(&[], |setup| &setup.actions)),
            ("action.script", self.script()),
            ("challenge.solution", self.challenge.as_ref().map_or(&[], |challenge| &challenge.solution)),
        ]
    }

    /// Returns the conditions of the experiment, each with its path in the step.
    pub(super) fn conditions(&self) -> Vec<(String, &Condition)> {
        let mut conditions = vec![
            ("setup.pause_when".to_owned(), self.setup.as_ref().and_then(|setup| setup.pause_when.as_ref())),
            ("result.until".to_owned(), self.result.as_ref().and_then(|result| result.until.as_ref())),
        ];
        let hold = self.story.as_ref().and_then(|story| story.hold.as_ref()?.when.as_ref());
        conditions.push(("story.hold.when".to_owned(), hold));
        let captions = self.story.iter().flat_map(|story| &story.captions).enumerate();
        conditions
            .extend(captions.map(|(index, caption)| (format!("story.captions[{index}].when"), Some(&caption.when))));
        conditions.extend(self.values.iter().map(|(name, value)| (format!("values.{name}.time"), value.time.as_ref())));
        for (path, script) in self.scripts() {
            let entries = script.iter().enumerate();
            conditions.extend(entries.map(|(index, entry)| (format!("{path}[{index}].when"), entry.when.as_ref())));
        }
        conditions.into_iter().filter_map(|(path, condition)| Some((path, condition?))).collect()
    }

    /// Returns the events that the step counts, waits for or lists in its story.
    pub(crate) fn named_events(&self) -> Vec<String> {
        let mut events: Vec<String> = self.values.values().filter_map(|value| value.event.clone()).collect();
        events.extend(self.story.iter().flat_map(|story| story.events.clone()));
        for (_, condition) in self.conditions().into_iter().filter(|(path, _)| !path.starts_with("story.")) {
            condition.for_each_leaf(&mut |leaf| {
                if let Condition::Happened { what, .. } = leaf {
                    events.push(what.clone());
                }
            });
        }
        events
    }

    /// Returns every text of the experiment that has lesson markup, each with its path in the step.
    pub(crate) fn texts(&self) -> Vec<(String, &str)> {
        let mut texts = vec![("text".to_owned(), &*self.text), ("question".to_owned(), &*self.question)];
        for (index, answer) in self.answers.iter().enumerate() {
            texts.push((format!("answers[{index}].text"), &answer.text));
            texts.push((format!("answers[{index}].why"), &answer.why));
        }
        if let Some(result) = &self.result {
            texts.push(("result.text".to_owned(), &result.text));
            texts.push(("result.otherwise".to_owned(), &result.otherwise));
        }
        let hints = self.challenge.iter().flat_map(|challenge| &challenge.hints).enumerate();
        texts.extend(hints.map(|(index, hint)| (format!("challenge.hints[{index}]"), &**hint)));
        texts.extend(self.takeaways.iter().enumerate().map(|(index, text)| (format!("takeaways[{index}]"), &**text)));
        texts.retain(|(_, text)| !text.is_empty());
        texts
    }
}

/// A placeholder in a text: `{=name}` or `{=name|singular|plural}`.
pub(crate) struct Placeholder<'a> {
    pub name: &'a str,
    pub nouns: Option<(&'a str, &'a str)>,
}

/// Splits a text into its literal parts, each with the placeholder that follows it.
pub(crate) fn split_placeholders(text: &str) -> Vec<(&str, Option<Placeholder<'_>>)> {
    let (mut parts, mut rest) = (Vec::new(), text);
    while let Some((literal, (inner, next))) =
        rest.split_once("{=").and_then(|(literal, after)| Some((literal, after.split_once('}')?)))
    {
        let (name, nouns) = inner.split_once('|').map_or((inner, None), |(name, nouns)| (name, nouns.split_once('|')));
        parts.push((literal, Some(Placeholder { name, nouns })));
        rest = next;
    }
    parts.push((rest, None));
    parts
}
