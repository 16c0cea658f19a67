//! A lesson of tasks, and a scenario's simplifications.

use yew::prelude::*;

use crate::player::{Action, CompareAction, StepModel, TaskModel, lesson_steps, step_comparison, step_parameters};
use crate::scenario::{course, paper, title};
use crate::ui::hooks::{use_document, use_language, use_session, use_session_handle};

use super::widgets::{Button, Parameters, Prose};

#[component]
pub fn Simplifications() -> Html {
    let lang = use_language();
    let document = use_document();

    html! {
        if !document.simplifications.is_empty() {
            // The key collapses the list when the scenario changes.
            <details key={document.name.as_str()} class="simpler">
                <summary>{ lang.text("Simplifications") }</summary>
                <ul>
                    for point in &document.simplifications {
                        <li>
                            { lang.text(&point.what) }{ " " }
                            if !point.source.is_empty() { <cite>{ lang.text(&point.source) }</cite> }
                        </li>
                    }
                </ul>
            </details>
        }
    }
}

/// A lesson whose steps share one run and have tasks.
#[component]
pub fn TaskLesson() -> Html {
    let lang = use_language();
    let session = use_session();
    let player = session.player();
    let document = player.timeline().document();
    let (steps, index) = (lesson_steps(&player), player.lesson_step());
    let parameters = step_parameters(&player);

    html! {
        <div class="lesson-body" aria-live="polite">
            if let Some(step) = steps.get(index) {
                <p class="count">{ lang.text(&tr!("{} · {} of {}", document.title, index + 1, steps.len())) }</p>
                <Step model={step.clone()} demo={player.demo_status()} />
                if let Some(paper) = paper(&document.name).filter(|_| index + 1 == steps.len()) {
                    <p class="paper">
                        { lang.text("Read next: ") }
                        <a href={paper.url} lang="en" target="_blank" rel="noopener">{ paper.title }</a>
                        { " · " }<a href="glossary.html" target="_blank">{ lang.text("Glossary") }</a>
                    </p>
                }
                if let Some(variant) = step_comparison(&player) {
                    <Button
                        id="compare-step"
                        class="show"
                        text={tr!("Compare side by side: {variant}")}
                        onclick={session.callback(Action::Compare(CompareAction::Lesson))}
                    />
                }
                if !parameters.is_empty() {
                    <div class="dials"><Parameters models={parameters} /></div>
                }
                <StepNavigation scenario={document.name.clone()} {index} count={steps.len()} />
            } else {
                <h2>{ lang.text(&document.title) }</h2>
            }
            if index == 0 || steps.is_empty() {
                <p class="summary">{ lang.text(&document.summary) }</p>
            }
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct StepProps {
    model: StepModel,
    /// The task that is being demonstrated, and what it is waiting for.
    demo: Option<(usize, String)>,
}

#[component]
fn Step(StepProps { model, demo }: &StepProps) -> Html {
    let lang = use_language();
    let session = use_session_handle();

    html! {
        <>
            <h2>{ lang.text(&model.title) }</h2>
            for parts in model.text_paragraphs() {
                <p><Prose parts={parts.to_vec()} /></p>
            }
            <ul class="tasks">
                for (index, TaskModel { text, done, shows }) in model.tasks.iter().cloned().enumerate() {
                    // Screen readers announce the whole task when it is completed.
                    <li class={classes!(done.then_some("done"))} aria-atomic="true">
                        <span class="tick" aria-hidden="true" />
                        <span>
                            <span class="unseen">{ lang.text(if done { "done: " } else { "to do: " }) }</span>
                            <Prose parts={text} />
                            if shows && !done {
                                <Button
                                    class="show"
                                    text="Show me"
                                    title="Perform this task automatically"
                                    onclick={session.callback(Action::ShowTask(index))}
                                />
                            }
                            if let Some((_, status)) = demo.as_ref().filter(|(task, _)| *task == index) {
                                <span class="demo" aria-live="off">{ lang.text(status) }</span>
                            }
                        </span>
                    </li>
                }
            </ul>
        </>
    }
}

#[derive(Properties, PartialEq)]
struct StepNavigationProps {
    scenario: AttrValue,
    index: usize,
    count: usize,
}

/// Back and Next. The last step leads to the next built-in scenario.
#[component]
fn StepNavigation(StepNavigationProps { scenario, index, count }: &StepNavigationProps) -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let is_last = index + 1 >= *count;
    let next_scenario = course::next_after(scenario).filter(|_| is_last);

    let back = index.checked_sub(1).map(Action::Step);
    let next = match next_scenario {
        Some(name) => Some(Action::Open(name.to_owned())),
        None => (!is_last).then_some(Action::Step(index + 1)),
    };
    let onclick = |action: &Option<Action>| action.clone().map(|action| session.callback(action)).unwrap_or_default();

    html! {
        <nav class="steps" aria-label={lang.attr("Steps")}>
            <Button text="← Back" disabled={back.is_none().then_some(true)} onclick={onclick(&back)} />
            <Button class="next" disabled={next.is_none().then_some(true)} onclick={onclick(&next)}>
                if let Some(name) = next_scenario {
                    { lang.text("Next: ") }{ lang.text(title(name)) }{ " →" }
                } else {
                    { lang.text("Next →") }
                }
            </Button>
        </nav>
    }
}
