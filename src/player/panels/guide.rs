//! The panel of a guided lesson step, and the controls that it puts on the canvas.

use crate::model::World;
use crate::player::Player;
use crate::player::action::Action;
use crate::player::coordinator::StepPhase;
use crate::scenario::lesson::split_placeholders;
use crate::scenario::{Experiment, LessonStep, LessonTool, Outcome, SimAction, Values};
use crate::scene::Target;
use crate::sim::NodeId;
use crate::timeline::TRIAL_COUNT;

use super::menu::{MenuEntry, menu};
use super::parameters::{ParameterModel, parameters};

/// The state of the open step. Its fixed texts are in the document.
#[derive(Clone, Debug, PartialEq)]
pub struct GuideModel {
    pub phase: StepPhase,
    /// The answer that the reader chose.
    pub guess: Option<usize>,
    /// The node beside which the step's button appears. Without one, the button is in the panel.
    pub anchor: Option<NodeId>,
    /// Whether the run has yet to reach the moment at which it pauses for the action.
    pub is_leading_in: bool,
    /// How far the experiment or the check has come, from 0 to 1, if its length is known.
    pub progress: Option<f64>,
    /// The number of actions that a challenge has used.
    pub used_actions: usize,
    /// The number of hints that are open.
    pub hint_count: usize,
    pub result: Option<ResultModel>,
}

/// What a step says after its experiment.
#[derive(Clone, Debug, PartialEq)]
pub struct ResultModel {
    /// Whether the run went as the step explains. In a challenge, whether it is solved.
    pub is_expected: bool,
    /// The answer that the run gave.
    pub answer: Option<usize>,
    /// A sentence about the reader's actions or the challenge, already translated.
    pub remark: Option<String>,
    /// Paragraphs from the document, with markup and placeholders.
    pub paragraphs: Vec<String>,
    /// The answer that the reader chose, if the run has shown that it is wrong.
    pub wrong_guess: Option<usize>,
    /// Whether a fix failed with another seed, which the reader can watch.
    pub has_failed_seed: bool,
    values: Values,
}

impl ResultModel {
    /// Splits text at its placeholders, and fills them in. Each part comes with whether it is a measured value.
    pub fn fill(&self, text: &str) -> Vec<(String, bool)> {
        let mut parts = Vec::new();
        for (literal, placeholder) in split_placeholders(text) {
            parts.push((literal.to_owned(), false));
            let Some(placeholder) = placeholder else { continue };
            let Some((_, value)) = self.values.iter().find(|(name, _)| name == placeholder.name) else { continue };
            parts.push((value.text(), true));
            let is_one = value.text() == "1";
            parts.extend(placeholder.nouns.map(|(one, many)| (format!(" {}", if is_one { one } else { many }), false)));
        }
        parts.retain(|(text, _)| !text.is_empty());
        parts
    }

    /// Returns each measured value by name, formatted.
    pub fn values(&self) -> impl Iterator<Item = (&str, String)> {
        self.values.iter().map(|(name, value)| (&**name, value.text()))
    }
}

/// Returns the state of the open step, if the run is its experiment.
pub fn guide(player: &Player) -> Option<GuideModel> {
    if let Some(model) = player.left_result() {
        return Some(model.clone());
    }
    let (timeline, attempt) = (player.timeline(), &player.guide().attempt);
    let experiment = timeline.run().experiment()?;
    let (step, phase) = (experiment.step(), player.step_phase());
    let progress = match (&attempt.trials, experiment.started_at().zip(experiment.expected_end())) {
        (Some(trials), _) => Some(trials.passed() as f64 / TRIAL_COUNT as f64),
        _ if player.story_progress().is_some() => player.story_progress(),
        (_, span) => span.map(|(start, end)| timeline.now().since(start).0 as f64 / end.since(start).0.max(1) as f64),
    };
    let is_leading_in = player.guide().pending_pause(timeline).is_some_and(|at| timeline.now() < at);
    Some(GuideModel {
        phase,
        guess: attempt.guess,
        anchor: anchor(player, step).filter(|_| phase == StepPhase::Asking && !is_leading_in),
        is_leading_in,
        progress,
        used_actions: experiment.performed(),
        hint_count: attempt.hint_count,
        result: experiment
            .outcome()
            .filter(|_| phase == StepPhase::Finished)
            .map(|outcome| result(player, experiment, outcome)),
    })
}

/// Returns the visible node that the step's first action is about, or the first visible node of its group.
fn anchor(player: &Player, step: &LessonStep) -> Option<NodeId> {
    let world = &player.timeline().run().world;
    let first = step.script().first().filter(|entry| !step.is_fix() && entry.at.is_none() && entry.when.is_none())?;
    let action = first.action.resolve(world).ok()?;
    let name = match (&action, &action.user_strings()[..]) {
        (SimAction::Set { .. } | SimAction::Dial { .. } | SimAction::Partition { .. }, _) => return None,
        (SimAction::Add { .. }, [name, ..]) | (_, [name]) => *name,
        _ => return None,
    };
    let nodes = world.nodes().map(|(id, _)| id).filter(|id| world.matches_target(*id, name));
    let visible = nodes.filter_map(|id| Some((id, player.node_position(id)?)));
    visible.min_by(|(_, a), (_, b)| a.y.total_cmp(&b.y)).map(|(id, _)| id)
}

/// Returns whether the step's button goes below its node, or `None` if it would cover something on both sides.
#[cfg(target_arch = "wasm32")]
pub(crate) fn is_button_below(player: &Player, anchor: NodeId) -> Option<bool> {
    /// The gaps from the node to a button above it and to one below its name, and the button's height, in pixels.
    const GAPS: (f32, f32) = (20.0, 36.0);
    const HEIGHT: f32 = 40.0;
    let (at, radius) = player.node_position(anchor).zip(player.node_radius(anchor))?;
    let half_width = 22.0 + crate::scene::text_width(&player.guided_step()?.action.as_ref()?.label, 14.0) * 0.5;
    let is_clear = |top: f32| {
        let corners = (at.offset(-half_width, top, 1.0), at.offset(half_width, top + HEIGHT, 1.0));
        player.viewport().is_clear(corners.0, corners.1, player.timeline())
    };
    [(false, -radius - GAPS.0 - HEIGHT), (true, radius + GAPS.1)]
        .into_iter()
        .find(|(_, top)| is_clear(*top))
        .map(|(is_below, _)| is_below)
}

fn result(player: &Player, experiment: &Experiment, outcome: &Outcome) -> ResultModel {
    let (step, attempt) = (experiment.step(), &player.guide().attempt);
    let has_failed_seed = attempt.failed_seed().is_some();
    let is_expected = outcome.is_expected && !has_failed_seed;
    let describe = |action: &SimAction| action.narrate(player.timeline().document(), &player.timeline().run().world);
    let others = experiment.other_actions().iter().map(describe).collect::<Vec<_>>().join("; ");
    let remark = match (&step.challenge, others.is_empty()) {
        (Some(_), false) => {
            Some(tr!("This attempt does not count, because the challenge does not allow this: {others}."))
        }
        (Some(_), _) if has_failed_seed => {
            Some("It worked in this run, but it fails with other random choices.".to_owned())
        }
        (Some(_), _) if is_expected && attempt.is_watching => Some(tr!("This is one solution.")),
        (Some(_), _) if is_expected && step.is_fix() => Some(tr!("Solved, here and in {TRIAL_COUNT} more runs.")),
        (Some(_), _) => Some(if is_expected { "Solved." } else { "Not yet." }.to_owned()),
        (None, false) if experiment.is_off_script() => Some(tr!("You tried something else: {others}.")),
        (None, false) => Some(tr!("This run also includes what else you did: {others}.")),
        (None, true) => (!is_expected).then(|| "This run went differently from most.".to_owned()),
    };
    let mut paragraphs = Vec::new();
    if let Some(result) = step.result.as_ref().filter(|_| !has_failed_seed) {
        let text = if is_expected { &result.text } else { &result.otherwise };
        paragraphs.extend(text.split("\n\n").map(str::to_owned));
    }
    let wrong_guess = attempt.guess.filter(|guess| is_expected && Some(*guess) != outcome.answer);
    paragraphs.retain(|paragraph| !paragraph.is_empty());
    ResultModel {
        is_expected,
        answer: outcome.answer,
        remark,
        paragraphs,
        wrong_guess,
        has_failed_seed,
        values: outcome.values.clone(),
    }
}

/// Returns the goals that the latest attempt at a challenge has missed, as sentences.
#[cfg(any(target_arch = "wasm32", test))]
pub(crate) fn missed_goals(player: &Player) -> Vec<String> {
    let Some(experiment) = player.timeline().run().experiment() else { return Vec::new() };
    let attempt = &player.guide().attempt;
    let Some(outcome) = attempt.deciding_outcome(experiment) else { return Vec::new() };
    let step = experiment.step();
    let goals = crate::player::queries::goals::goals(step, outcome);
    // With one goal, the list would only repeat the question and the result.
    let has_failure_text = step.result.as_ref().is_some_and(|result| !result.otherwise.is_empty());
    if goals.len() == 1 && has_failure_text && attempt.failed_seed().is_none() {
        return Vec::new();
    }
    let mut missed = Vec::new();
    for goal in goals.into_iter().filter(|goal| !goal.is_met) {
        let (label, value) = (goal.label, goal.value);
        missed.push(match attempt.failed_seed() {
            Some(_) => tr!("{label}: {value} in the failing run (goal: {})", goal.target),
            None => tr!("{label}: {value} (goal: {})", goal.target),
        });
    }
    missed
}

/// Returns the parameters that the open step shows, in its order.
pub fn guide_parameters(player: &Player) -> Vec<ParameterModel> {
    let (document, all) = (player.timeline().document(), parameters(player));
    let is_named =
        |model: &ParameterModel, name: &str| document.is_same_parameter(&document.dials[model.place].name, name);
    let names = player.guided_step().into_iter().flat_map(LessonStep::parameters);
    names.filter_map(|name| all.iter().find(|model| is_named(model, name)).cloned()).collect()
}

/// Returns what a click on a node or a link offers in the guided screen.
pub fn guide_tools(player: &Player, target: Target) -> Vec<MenuEntry> {
    let run = player.timeline().run();
    let Some(experiment) = run.experiment() else { return Vec::new() };
    // Entries without a shortcut repeat others for a whole group or one direction.
    let entries = menu(player, target).into_iter().filter(|entry| entry.key.is_some());
    entries.filter_map(|entry| offered_entry(entry, experiment, &run.world)).collect()
}

fn offered_entry(entry: MenuEntry, experiment: &Experiment, world: &World) -> Option<MenuEntry> {
    let Action::Act(action) = &entry.action else { return None };
    let (step, tool) = (experiment.step(), LessonTool::of(action, world)?);
    let is_basic = matches!(tool, LessonTool::Kill | LessonTool::Restart);
    (is_basic || step.has_tool(tool) && entry.idle.is_none()).then_some(())?;
    let refusal = match step.live_challenge().filter(|_| experiment.outcome().is_none()) {
        Some(_) if !experiment.offers(action, world) => Some("this challenge does not allow that"),
        Some(_) if experiment.is_out_of_actions() => Some("you have used all the actions of this challenge"),
        _ => None,
    };
    Some(MenuEntry { idle: entry.idle.or(refusal.map(str::to_owned)), ..entry })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::player::panels::attempts::goal_plots;
    use crate::player::{GuideAction, StoryAction};
    use crate::sim::Value;

    #[test]
    fn a_fix_that_fails_with_another_seed_is_not_shown_as_a_success() {
        let mut player = Player::from_link("1~detectors.step~6.end", true).expect("a valid link");
        player.offer_lesson(false);
        let place = guide_parameters(&player)[0].place;
        let finish = |player: &mut Player, action| {
            player.dispatch(Action::Guide(action));
            player.dispatch(Action::Story(StoryAction::SkipToResult));
            while player.frame(0.1) {}
        };
        let narrates_success = |player: &Player| {
            let story = player.result_story().expect("a result");
            story.captions.iter().any(|caption| caption.text == "Both survivors detect the crash")
        };
        let marks = |player: &Player| Vec::from_iter(goal_plots(player)[0].attempts.iter().map(|test| test.is_met));
        finish(&mut player, GuideAction::ShowSolution);
        assert!(narrates_success(&player));

        player.dispatch(Action::Turn(place, Value::Number(6.0)));
        finish(&mut player, GuideAction::Act);
        assert!(guide(&player).and_then(|model| model.result).expect("a result").has_failed_seed);
        assert!(!narrates_success(&player));
        assert!(player.is_held());
        assert_eq!(missed_goals(&player), ["False alarms: 2 in the failing run (goal: 0)"]);
        assert_eq!(marks(&player), [true, false]);

        finish(&mut player, GuideAction::ShowFailedSeed);
        assert_eq!(missed_goals(&player), ["False alarms: 2 (goal: 0)"]);
        assert_eq!(marks(&player), [true, false]);
    }

    #[test]
    fn the_first_story_names_its_message_whenever_the_server_crashes() {
        let retry = "Ana’s phone waits, then sends “Noodles?” again; A new server delivers it to Bo";
        // After 4 frames, the server has passed the message on to its storage, so only the acknowledgment is missing.
        for (frames, loss) in [(0, "“Noodles?” is lost with it; "), (4, "")] {
            let mut player = Player::from_link("1~chat.step~1.end", true).expect("a valid link");
            player.offer_lesson(false);
            for _ in 0..frames {
                player.frame(0.04);
            }
            player.dispatch(Action::Guide(GuideAction::Act));
            player.dispatch(Action::Story(StoryAction::SkipToResult));
            while player.frame(0.1) && player.result_story().is_none() {}
            let story = player.result_story().expect("a result");
            let captions = Vec::from_iter(story.captions.iter().map(|caption| &*caption.text));
            assert_eq!(captions.join("; "), format!("The server crashes; {loss}{retry}"));
        }
    }

    #[test]
    fn a_failed_attempt_names_only_the_goals_that_it_missed() {
        let mut player = Player::from_link("1~lease.step~6.end", true).expect("a valid link");
        player.offer_lesson(false);
        player.dispatch(Action::Guide(GuideAction::Act));
        player.dispatch(Action::Story(StoryAction::SkipToResult));
        while player.frame(0.1) {}
        let missed = missed_goals(&player);
        assert!(matches!(&missed[..], [goal] if goal.ends_with("(goal: 0)")), "{missed:?}");
    }
}
