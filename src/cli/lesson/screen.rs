//! Plays a step in the app's player, and checks that whatever its text names is on its screen.

use std::rc::Rc;

use crate::player::{Action, ChartModel, Player, ResultModel, StepPhase, StoryAction, TextSpan};
use crate::player::{guide, guide_parameters, guide_tools, parse_markup, scenario_charts};
use crate::scenario::{Document, LessonStep, SimAction};
use crate::scene::Target;
use crate::sim::{Micros, NodeId};
use crate::timeline::TimedAction;
use crate::views::ViewKind;

use super::Findings;
use super::film::{FRAME_RATE, Film, MAX_SECONDS};

const CANVAS_SIZE: (f32, f32) = (700.0, 560.0);
/// How long a reader watches an experiment: long enough to see it, and not so long as to lose interest.
const WATCHING_SECONDS: std::ops::RangeInclusive<f64> = 1.0..=17.0;
/// A browser simulates about this many steps in the time that entering a step may take.
const QUICK_SETUP_STEPS: u64 = 100_000;

/// Opens a step on the guided screen.
pub fn enter(document: &Rc<Document>, index: usize) -> Result<Player, String> {
    let mut player = Player::new(document.clone()).map_err(|problem| problem.to_string())?;
    player.dispatch(Action::Resize(CANVAS_SIZE.0, CANVAS_SIZE.1));
    player.dispatch(Action::Step(index));
    if player.guided_step().is_none() {
        return Err(player.notices().iter().map(|notice| &*notice.told).collect());
    }
    player.dispatch(Action::Guide(crate::player::GuideAction::Focus(true)));
    Ok(player)
}

pub fn check(document: &Rc<Document>, index: usize, size: (f32, f32), findings: &mut Findings) {
    let step = &document.guided_steps()[index];
    let mut film = match enter(document, index) {
        Ok(player) => Film::new(player, size),
        Err(reason) => return findings.problems.push(reason),
    };
    let setup_steps = film.player.timeline().run().steps();
    if setup_steps > QUICK_SETUP_STEPS {
        findings.advice.push(format!(
            "the setup takes {setup_steps} simulation steps; more than {QUICK_SETUP_STEPS} is slow to enter"
        ));
    }
    let is_after = |path: &str| path.starts_with("result.") || path.ends_with(".why");
    let texts = |after: bool| {
        step.texts().into_iter().filter(move |(path, _)| is_after(path) == after && !path.starts_with("takeaways"))
    };
    check_texts(&film.player, step, texts(false), findings);
    if step.challenge.is_some() {
        check_options(&film.player, findings);
    }
    if step.result.is_none() {
        return;
    }
    let lead_in = film.lead_in();
    let seconds = film.demonstrate(&mut |_, _| {});
    let Some(result) = guide(&film.player).and_then(|model| model.result) else {
        return findings.problems.push(format!("there is no result after {MAX_SECONDS} s of playback"));
    };
    findings.notes.push(format!("result after {seconds:.1} s of playback: {}", plain_text(&result)));
    if !WATCHING_SECONDS.contains(&seconds) && step.live_challenge().is_none()
        || seconds.max(lead_in) > *WATCHING_SECONDS.end()
    {
        findings
            .advice
            .push(format!("the reader waits {:.1} s; it should take from 1 s to about 15 s", seconds.max(lead_in)));
    }
    if result.paragraphs.iter().flat_map(|text| result.fill(text)).any(|(text, is_value)| is_value && text == "–") {
        findings.problems.push("the result quotes a value that has no samples, or a time that never came".to_owned());
    }
    super::picture::check(&film, step, findings);
    let player = film.player;
    let has_samples = |chart: &ChartModel| chart.lines.iter().flat_map(|line| &line.points).any(|(_, y)| y.is_some());
    for chart in scenario_charts(&player).iter().filter(|chart| !has_samples(chart)) {
        findings.problems.push(format!("‘{}’ has no samples", chart.title));
    }
    check_texts(&player, step, texts(true), findings);
    if step.live_challenge().is_some() {
        check_solution(document, index, player.timeline().reader_actions(), findings);
    }
}

/// Checks that the controls of a challenge do not say which option is wrong.
fn check_options(player: &Player, findings: &mut Findings) {
    for model in guide_parameters(player) {
        let mut texts = [&*model.title, &model.field.help].into_iter().chain(model.field.choices.iter().copied());
        if texts.any(|text| text.to_lowercase().contains("injected bug")) {
            findings.advice.push(format!("the help of “{}” calls an option an injected bug", model.title));
        }
    }
}

/// Returns what a step says to a reader who does what it asks at once, if it has an experiment.
pub fn reference_result(document: &Rc<Document>, index: usize) -> Option<ResultModel> {
    let mut player = enter(document, index).ok().filter(|_| document.guided_steps()[index].result.is_some())?;
    player.dispatch(Action::ShowTask(0));
    player.dispatch(Action::Story(StoryAction::SkipToResult));
    // Each frame simulates as much as it may.
    let _ = (0..MAX_SECONDS * FRAME_RATE).any(|_| !player.frame(1.0) || player.step_phase() == StepPhase::Finished);
    guide(&player)?.result
}

fn plain_text(result: &ResultModel) -> String {
    let plain = |text: &String| parse_markup(text).iter().map(TextSpan::text).collect::<String>();
    let filled = |text: &String| result.fill(&plain(text)).into_iter().map(|(text, _)| text).collect::<String>();
    result.remark.iter().cloned().chain(result.paragraphs.iter().map(filled)).collect::<Vec<_>>().join(" ")
}

/// Returns the phrases that a text puts between these quotation marks. An apostrophe does not close one.
fn quoted(text: &str, (open, close): (char, char)) -> impl Iterator<Item = &str> {
    text.split(open).skip(1).filter_map(move |rest| {
        let is_end = |(index, _): &(usize, &str)| !rest[index + close.len_utf8()..].starts_with(char::is_alphabetic);
        rest.match_indices(close).find(is_end).map(|(index, _)| &rest[..index])
    })
}

fn check_texts<'a>(
    player: &Player,
    step: &LessonStep,
    texts: impl Iterator<Item = (String, &'a str)>,
    findings: &mut Findings,
) {
    let (document, world) = (player.timeline().document(), &player.timeline().run().world);
    let screen = step.screen.clone().unwrap_or_default();
    let panels = player.visible_panels();
    let mut problems = Vec::new();
    for id in screen.panels.iter().filter(|id| panels.iter().all(|panel| panel.id != *id)) {
        let known: Vec<_> = player.visible_panels().iter().map(|panel| panel.id).collect();
        problems.push(format!(
            "the panel \"{id}\" is empty or unknown at {}; there are: {}",
            Micros(world.now().0),
            known.join(", ")
        ));
    }
    let mut titles: Vec<String> = player.panel_titles();
    titles.extend(
        ViewKind::ALL
            .iter()
            .filter(|(.., name)| screen.view.as_deref() == Some(name))
            .map(|(_, title, _)| (*title).to_owned()),
    );
    let is_in = |groups: &[String], id: NodeId| groups.iter().any(|group| world.released_group(id) == group);
    for (path, text) in texts {
        let mut report = |what: String| problems.push(format!("{path} names {what}, which is not on the screen"));
        quoted(text, ('‘', '’'))
            .filter(|title| titles.iter().all(|shown| shown != title))
            .for_each(|title| report(format!("‘{title}’")));
        for parameter in quoted(text, ('“', '”'))
            .filter_map(|title| document.dials.iter().find(|parameter| parameter.title == title))
        {
            if screen.parameters.iter().all(|name| !document.is_same_parameter(name, &parameter.name)) {
                report(format!("the parameter “{}”", parameter.title));
            }
        }
        let words: Vec<&str> = text.split(|c: char| !c.is_alphanumeric() && c != '-').collect();
        if titles.is_empty() && words.iter().any(|word| ["chart", "panel", "plot"].contains(word)) {
            report("a chart or a panel".to_owned());
        }
        if !screen.verdict && words.contains(&"badge") {
            report("the badge".to_owned());
        }
        for word in &words {
            if world.find(word).is_some_and(|id| is_in(&screen.hidden, id) || is_in(&screen.collapsed, id)) {
                report((*word).to_owned());
            }
        }
        for span in parse_markup(text) {
            let is_drawn = |kind: &str| {
                document.groups.iter().any(|group| group.kind == kind && !screen.hidden.contains(&group.name))
            };
            match span {
                TextSpan::Kind(label, kind, _) if !is_drawn(kind) => report(label),
                _ => {}
            }
        }
    }
    findings.problems.extend(problems);
}

/// Checks that a reader can perform each action of a challenge's solution on the canvas.
fn check_solution(document: &Rc<Document>, index: usize, solution: &[TimedAction], findings: &mut Findings) {
    let Ok(mut player) = enter(document, index) else { return };
    for TimedAction { at, act: action } in solution {
        _ = player.run_command("seek", &Micros(at.0).to_string(), "");
        while player.advance_seek() {}
        let needs_no_click =
            matches!(action, SimAction::Partition { .. } | SimAction::HealAll {} | SimAction::Dial { .. });
        if !needs_no_click && !offered_actions(&player).contains(action) {
            findings.problems.push(format!("the canvas does not offer the solution's \"{}\"", action.describe()));
        }
        player.dispatch(Action::Act(action.clone()));
    }
}

/// Returns the actions that a click on a node or a link offers.
pub fn offered_actions(player: &Player) -> Vec<SimAction> {
    let world = &player.timeline().run().world;
    let drawn = || world.nodes().filter(|(id, _)| player.node_position(*id).is_some());
    let links = drawn().flat_map(|(id, node)| node.links.iter().map(move |link| (id, link.to)));
    let links = links.filter(|(a, b)| player.node_position(*b).is_some_and(|at| Some(at) != player.node_position(*a)));
    let targets = drawn().map(|(id, _)| Target::Node(id)).chain(links.map(|(a, b)| Target::Link(a, b)));
    let mut actions = Vec::new();
    for entry in targets.flat_map(|target| guide_tools(player, target)).filter(|entry| entry.idle.is_none()) {
        if let Action::Act(action) = entry.action
            && !actions.contains(&action)
        {
            actions.push(action);
        }
    }
    actions
}
