//! The guided lesson: the open step, and the evidence beside the canvas.

mod attempts;
mod causes;
mod challenge;
mod evidence;
mod navigation;
mod question;
mod summary;

use web_sys::Element;
use yew::prelude::*;

use crate::player::{Action, CompareAction, GuideAction, GuideModel, ResultModel, StepPhase, StoryAction};
use crate::player::{guide, guide_parameters, is_button_below, missed_goals, parse_markup, step_comparison};
use crate::scenario::LessonStep;
use crate::ui::browser::dom;
use crate::ui::hooks::{NARROW, use_language, use_media_query, use_selector, use_session, use_session_handle};

use super::widgets::{Button, Parameters, Prose};
use attempts::Attempts;
use causes::Causes;
use challenge::{ActionCount, Hints};
pub use evidence::Evidence;
use navigation::{StepFooter, StepPicker};
use question::{Answers, WrongGuess};
use summary::Summary;

#[derive(Properties, PartialEq)]
pub struct GuidedStepProps {
    /// Leaves out the way to other steps.
    #[prop_or_default]
    pub is_alone: bool,
}

/// The open step: what is going on, the question, the action, and then the result.
#[component]
pub fn GuidedStep(&GuidedStepProps { is_alone }: &GuidedStepProps) -> Html {
    let lang = use_language();
    let session = use_session();
    let is_narrow = use_media_query(NARROW);
    let (heading, outcome) = (use_node_ref(), use_node_ref());
    use_reading_position(&heading, &outcome);
    let player = session.player();
    let (Some(step), Some(model)) = (player.guided_step(), guide(&player)) else { return Html::default() };
    let parameters = guide_parameters(&player);
    let is_solved = model.result.as_ref().is_some_and(|result| result.is_expected);
    let is_trying = step.challenge.is_some() && !is_solved;
    let wrong_guess = model.result.as_ref().and_then(|result| Some((result, step.answers.get(result.wrong_guess?)?)));
    let is_on_canvas = !is_narrow && model.anchor.is_some_and(|anchor| is_button_below(&player, anchor).is_some());
    let has_button = match model.phase {
        StepPhase::Asking => !is_on_canvas,
        StepPhase::Finished => step.is_fix() && !is_solved,
        StepPhase::Running | StepPhase::Checking => false,
    };

    html! {
        <div class={classes!("step", (!parameters.is_empty()).then_some("with-controls"))} data-phase={phase_name(model.phase)}>
            // The key resets the scroll position and the open details for each step.
            <div key={player.lesson_step()} class="step-body">
                if !is_alone { <StepPicker /> }
                <h2 ref={heading} tabindex="-1">{ lang.text(&step.title) }</h2>
                for paragraph in step.text.split("\n\n").filter(|paragraph| !paragraph.is_empty()) {
                    <p class="setup"><Prose parts={parse_markup(paragraph)} /></p>
                }
                if !step.question.is_empty() {
                    <p id="question" class="question"><Prose parts={parse_markup(&step.question)} /></p>
                }
                if !step.answers.is_empty() { <Answers answers={step.answers.clone()} model={model.clone()} /> }
                <div ref={outcome} class="outcome" tabindex="-1" aria-live="polite">
                    if let Some(result) = &model.result { <Outcome result={result.clone()} is_challenge={step.challenge.is_some()} /> }
                    if let Some((result, answer)) = wrong_guess { <WrongGuess answer={answer.clone()} result={result.clone()} /> }
                </div>
                if !parameters.is_empty() && (model.result.is_none() || is_trying || step.is_fix()) {
                    <div class="dials"><Parameters models={parameters} /></div>
                }
                <div class="acting">
                    if let Some(action) = step.action.as_ref().filter(|_| has_button) {
                        <Button class="act" text={action.label.clone()} onclick={session.callback(Action::Guide(GuideAction::Act))} />
                    }
                    { status(step, &model, is_on_canvas, lang) }
                    if player.can_skip() {
                        <Button id="skip-ahead" class="aside" text="Skip to the result" onclick={session.callback(Action::Story(StoryAction::SkipToResult))} />
                    }
                </div>
                if is_trying {
                    <ActionCount />
                    <Hints open={model.hint_count} />
                }
                if step.is_fix() { <Attempts /> }
                if let Some(variant) = step_comparison(&player).filter(|_| (is_solved || step.result.is_none()) && !is_alone) {
                    <Button
                        id="compare-step"
                        class="aside"
                        text={tr!("Open Tools, and compare runs with and without {variant}")}
                        onclick={session.callback(Action::Compare(CompareAction::Lesson))}
                    />
                }
                if model.result.is_some() { <Causes /> }
                if !step.takeaways.is_empty() { <Summary {is_alone} /> }
            </div>
            <StepFooter {is_alone} />
        </div>
    }
}

/// Moves the focus from Next to the heading of the new step, and from a button that has gone to the outcome. Scrolls a
/// result into view.
#[hook]
fn use_reading_position(heading: &NodeRef, outcome: &NodeRef) {
    let step = use_selector(|player| (player.timeline().document().name.clone(), player.lesson_step()));
    use_effect_with((step, heading.clone()), |(_, heading)| {
        if dom::focused_element().is_some_and(|element| dom::matches(&element, ".steps .next")) {
            dom::focus_ref(heading);
        }
    });
    let phase = use_selector(shown_phase);
    use_effect_with((phase, outcome.clone()), |(phase, outcome)| {
        // An embed must not take the focus from its page.
        let is_lost = dom::focused_element().is_none() && gloo::utils::document().has_focus().unwrap_or(false);
        if *phase != StepPhase::Asking && is_lost {
            dom::focus_ref(outcome);
        }
    });
    let has_result = use_selector(|player| shown_phase(player) == StepPhase::Finished);
    use_effect_with((has_result, outcome.clone()), |(has_result, outcome)| {
        let outcome = outcome.cast::<Element>().filter(|_| *has_result);
        // Unlike `scrollIntoView`, this leaves the page around an embed alone.
        if let Some((outcome, body)) = outcome.and_then(|outcome| Some((outcome.clone(), outcome.parent_element()?))) {
            let (wanted, shown) = (outcome.get_bounding_client_rect(), body.get_bounding_client_rect());
            let overflow = (wanted.bottom() - shown.bottom()).min(wanted.top() - shown.top()).max(0.0);
            body.set_scroll_top(body.scroll_top() + overflow.ceil() as i32);
        }
    });
}

fn phase_name(phase: StepPhase) -> &'static str {
    match phase {
        StepPhase::Asking => "asking",
        StepPhase::Running => "running",
        StepPhase::Checking => "checking",
        StepPhase::Finished => "finished",
    }
}

/// Says what the reader should do, or what the step is waiting for.
fn status(step: &LessonStep, model: &GuideModel, is_on_canvas: bool, lang: crate::ui::i18n::Language) -> Html {
    let label = step.action.as_ref().map(|action| lang.translate(&action.label)).unwrap_or_default();
    let text = match model.phase {
        StepPhase::Asking if model.is_leading_in => "The run will pause at the right moment.".to_owned(),
        StepPhase::Asking if model.guess.is_none() && !step.answers.is_empty() => match is_on_canvas {
            true => tr!("Guess first, or just press “{label}” and see."),
            false => "Guess first, or just try it.".to_owned(),
        },
        StepPhase::Asking if is_on_canvas => tr!("Now press “{label}” in the picture."),
        StepPhase::Running if step.live_challenge().is_none() => "Watch what happens …".to_owned(),
        StepPhase::Checking => "It worked. Checking it with other random choices …".to_owned(),
        _ => return Html::default(),
    };
    let percent = model.progress.map(|share| ((share * 100.0) as u32).to_string());

    html! {
        <p class="prompt">
            { lang.text(&text) }
            if model.phase != StepPhase::Asking { <progress max="100" value={percent} aria-label={lang.attr(&text)} /> }
        </p>
    }
}

#[derive(Properties, PartialEq)]
struct OutcomeProps {
    result: ResultModel,
    is_challenge: bool,
}

#[component]
fn Outcome(OutcomeProps { result, is_challenge }: &OutcomeProps) -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let missed = missed_goals(&session.player());
    let tone = is_challenge.then_some(if result.is_expected { "solved" } else { "unsolved" });

    html! {
        <>
            if let Some(remark) = &result.remark { <p class={classes!("remark", tone)}>{ lang.text(remark) }</p> }
            if !missed.is_empty() {
                <ul class="missed" aria-label={lang.attr("Missed goals")}>for goal in &missed { <li>{ lang.text(goal) }</li> }</ul>
            }
            for paragraph in &result.paragraphs {
                <p><Prose parts={parse_markup(paragraph)} result={result.clone()} /></p>
            }
            if result.has_failed_seed {
                <Button class="aside" text="Watch it fail" onclick={session.callback(Action::Guide(GuideAction::ShowFailedSeed))} />
            }
        </>
    }
}

fn shown_phase(player: &crate::player::Player) -> StepPhase {
    player.left_result().map_or_else(|| player.step_phase(), |model| model.phase)
}
