//! The lesson panel.

use yew::prelude::*;

use crate::player::{
    Action, CompareAction, GuideAction, Player, StepModel, TaskModel, lesson_steps, step_comparison, step_parameters,
};
use crate::scenario::{course, paper, title};
use crate::ui::hooks::{
    LayoutAction, use_document, use_language, use_layout, use_selector, use_session, use_session_handle,
};
use crate::ui::services::remember_mode;

use super::guide::GuidedStep;
use super::widgets::{Button, Parameters, Prose};

#[component]
pub fn Lesson() -> Html {
    let document = use_document();
    let is_in_step = use_selector(|player| player.guided_step().is_some());
    let is_guided = use_selector(Player::is_guided);

    html! {
        if is_in_step {
            <GuidedStep />
            if !is_guided { <Presenting /> }
        } else if document.guided_steps().is_empty() {
            <TaskLesson />
        } else {
            <Invitation />
        }
    }
}

/// Stands in for a guided lesson while the run is not one of its steps.
#[component]
fn Invitation() -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let document = use_document();
    let step = use_selector(Player::lesson_step);
    let text = if step == 0 { "Start the lesson".to_owned() } else { tr!("Go to step {} of the lesson", step + 1) };

    html! {
        <div class="lesson-body">
            <h2>{ lang.text(&document.title) }</h2>
            <p>{ lang.text(&document.summary) }</p>
            <Button id="start-lesson" class="invitation" {text} onclick={session.callback(Action::Step(step))} />
            <p class="ways"><LessonOnly /></p>
            <Simplifications />
        </div>
    }
}

/// Closes the tools, and shows only what the lesson's step needs. Renders nothing unless the lesson is guided.
#[component]
fn LessonOnly() -> Html {
    let session = use_session_handle();
    let is_offered = !use_document().guided_steps().is_empty();
    let onclick = session.callback_with(|_| {
        remember_mode(true);
        Action::Guide(GuideAction::Focus(true))
    });
    html! { if is_offered { <Button id="lesson-mode" text="Lesson only" title="Show only what the lesson's step needs" {onclick} /> } }
}

/// The switches for presenting a lesson to an audience.
#[component]
fn Presenting() -> Html {
    let layout = use_layout();
    let session = use_session_handle();
    let is_autoplaying = use_selector(Player::is_autoplaying);

    html! {
        <p class="ways">
            <LessonOnly />
            <Button
                id="hands-free"
                text="▶ Autoplay"
                title="Play the lesson and perform its tasks automatically"
                pressed={is_autoplaying}
                onclick={session.callback(Action::Lecture(!is_autoplaying))}
            />
            <Button
                id="lecture"
                text="Large type"
                title="Large type for a projector (L)"
                pressed={layout.large_type}
                onclick={layout.dispatcher().to_callback().reform(|_| LayoutAction::ToggleLargeType)}
            />
        </p>
    }
}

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

/// A lesson whose steps share one run and have tasks, or a scenario without a lesson.
#[component]
fn TaskLesson() -> Html {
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
                <Presenting />
            } else {
                <h2>{ lang.text(&document.title) }</h2>
            }
            if index == 0 || steps.is_empty() {
                <p class="summary">{ lang.text(&document.summary) }</p>
            }
            <Simplifications />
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

/// Keeps the current task in view on a narrow screen, whichever tab is open.
#[component]
pub fn TaskBar() -> Html {
    let lang = use_language();
    let layout = use_layout();
    let session = use_session();
    let player = session.player();
    let (steps, index) = (lesson_steps(&player), player.lesson_step());
    let has_tasks = player.timeline().document().guided_steps().is_empty();
    let Some(StepModel { tasks, .. }) = steps.get(index).filter(|_| has_tasks) else { return Html::default() };

    let pending = tasks.iter().find(|task| !task.done);
    let show_task = Callback::from(move |_| layout.dispatch(LayoutAction::ShowCurrentTask));
    let (content, onclick) = match pending {
        Some(task) => (html! { <Prose parts={task.text.clone()} /> }, show_task),
        None if index + 1 < steps.len() => {
            (html! { <span>{ lang.text("Done. Next step →") }</span> }, session.callback(Action::Step(index + 1)))
        }
        None => (html! { <span>{ lang.text("All tasks are done.") }</span> }, show_task),
    };

    html! {
        <button class={classes!("errand", pending.is_none().then_some("done"))} {onclick}>
            <span class="tick" aria-hidden="true" />
            <span class="doing">{ content }</span>
            if tasks.len() > 1 {
                <span class="sum">
                    { format!("{}/{}", tasks.iter().filter(|task| task.done).count(), tasks.len()) }
                </span>
            }
        </button>
    }
}
