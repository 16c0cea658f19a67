//! The line that holds a playground's goal, and the verdict of its test runs.

use crate::analysis::{GoalTest, GoalVerdict, Shortfall};
use crate::model::state::format_duration;
use crate::player::Player;
use crate::player::action::Action;
use crate::player::text::translated;
use crate::scenario::redesign::Redesign;
use crate::scenario::{Goal, Outage, Run, SimAction};
use crate::sim::Status;
use crate::timeline::{TimedAction, Timeline};

use super::answer::sentence;

/// The test of the started goal, and the actions after which it was last compared with the design.
#[derive(Default)]
pub struct GoalProgress {
    actions: Vec<TimedAction>,
    test: Option<Box<GoalTest>>,
}

impl GoalProgress {
    /// Starts a new test if an action has changed the design or the goal.
    pub fn update(&mut self, timeline: &Timeline) {
        let applied = &timeline.actions()[..timeline.applied_count()];
        if self.actions == applied {
            return;
        }
        self.actions = applied.to_vec();
        let test = timeline.run().goal().and_then(|index| GoalTest::new(timeline.run(), index));
        if !test.as_ref().zip(self.test.as_ref()).is_some_and(|(new, old)| new.is_like(old)) {
            self.test = test.map(Box::new);
        }
    }

    /// Takes up to `budget` steps. Returns whether there was work to do.
    pub fn advance(&mut self, budget: u64) -> bool {
        self.test.as_mut().is_some_and(|test| test.advance(budget))
    }
}

#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct GoalModel {
    pub title: String,
    pub status: String,
    pub is_met: bool,
    /// The name of the built-in lesson that explains the problem.
    pub lesson: Option<String>,
    /// The last one is the main one.
    pub buttons: Vec<(&'static str, Action)>,
}

pub fn current_goal(player: &Player) -> Option<GoalModel> {
    let run = player.timeline().run();
    let goals = &player.timeline().playground()?.goals;
    let index = run.goal().unwrap_or(0);
    let goal = goals.get(index)?;
    let first_group = &run.structure().groups.first()?.name;
    let start = |index| Action::Act(Redesign::Goal(index).at(first_group));
    let mut model = GoalModel {
        title: tr!("Goal {} of {}: {}", index + 1, goals.len(), translated(&goal.text)),
        status: tr!("Cost: {}.", machines(run.machines())),
        is_met: false,
        lesson: goal.lesson.clone(),
        buttons: Vec::new(),
    };
    let Some(test) = &player.play.goal.test else {
        model.buttons.push(("Start the goal", start(index)));
        return Some(model);
    };
    if !goal.burst.is_empty() {
        model.buttons.push(("Burst again", start(index)));
    }
    match &test.verdict {
        None => model.status = tr!("Testing your design…"),
        Some(GoalVerdict::Met) if index + 1 == goals.len() => {
            model.is_met = true;
            model.status =
                tr!("You met the last goal, at a cost of {}. Can you meet it for less?", machines(test.machines(run)));
        }
        Some(GoalVerdict::Met) => {
            model.is_met = true;
            model.status = tr!("Passed in new test runs, at a cost of {}.", machines(test.machines(run)));
            model.buttons.push(("Next goal", start(index + 1)));
        }
        Some(GoalVerdict::Missed(shortfall, victim)) => {
            let victim = victim.as_deref().map(|name| namesake(name, goal, run));
            model.status = format!("{} {}", describe_miss(shortfall, victim.as_deref(), goal, run), model.status);
            if let Some(node) = victim
                && run.world.nodes().all(|(_, node)| node.status != Status::Crashed)
            {
                model.buttons.push(("Kill it here", Action::Act(SimAction::Kill { node, disk: false })));
            }
        }
    }
    if model.is_met && crate::player::health(player).figures.iter().any(|figure| figure.is_bad) {
        model.status = format!("{} {}", model.status, tr!("This run has yet to recover."));
    }
    Some(model)
}

fn machines(count: u32) -> String {
    tr!("{count} small machines")
}

/// Returns the live node in the place of a test run's node. Their numbers differ once a node has been replaced.
fn namesake(victim: &str, goal: &Goal, run: &Run) -> String {
    if goal.outage == Some(Outage::Zone) || run.world.find(victim).is_some() {
        return victim.to_owned();
    }
    let last = run.structure().groups_of(victim).first().and_then(|group| run.staying(&group.name).pop());
    last.map_or(victim, |node| run.world.released_name(node.id)).to_owned()
}

fn describe_miss(shortfall: &Shortfall, victim: Option<&str>, goal: &Goal, run: &Run) -> String {
    let clause = match shortfall {
        Shortfall::Answers(share) => {
            tr!("{}% succeed within {} (goal: 99%)", (100.0 * share) as u32, format_duration(goal.within))
        }
        Shortfall::Backlog(jobs) => tr!("the workers stay {jobs} jobs behind"),
        Shortfall::FailingJobs => tr!("the workers keep failing their jobs"),
        Shortfall::SingleZone => return sentence(&tr!("all machines are in one zone")),
    };
    match victim {
        Some(name) => tr!("In a test without {}, {clause}.", run.structure().display_name(name)),
        None => tr!("In a longer test run, {clause}."),
    }
}
