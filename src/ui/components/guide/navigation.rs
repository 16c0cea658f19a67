//! The ways from one step to another.

use yew::prelude::*;

use crate::player::{Action, GuideAction, Player, StepPhase, guide};
use crate::scenario::{course, title};
use crate::ui::components::widgets::{Button, Select, options};
use crate::ui::hooks::{use_document, use_language, use_selector, use_session, use_session_handle};

/// A dot for each step, which opens the list of steps.
#[component]
pub fn StepPicker() -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let document = use_document();
    let steps = document.guided_steps();
    let current = use_selector(Player::lesson_step);
    let finished = use_selector(|player| player.finished_steps().to_vec());
    let is_finished = |index: usize| finished.contains(&index);
    let label = |index: usize| {
        format!("{}. {}{}", index + 1, lang.translate(&steps[index].title), if is_finished(index) { " ✓" } else { "" })
    };

    html! {
        <div class="step-picker">
            for index in 0..steps.len() {
                <i class={classes!((index == current).then_some("current"), is_finished(index).then_some("finished"))} />
            }
            <span aria-hidden="true">{ lang.text(&tr!("{} of {}", current + 1, steps.len())) }{ " ▾" }</span>
            <Select<usize>
                id="steps"
                label="Steps"
                options={options((0..steps.len()).map(|index| (index, label(index))))}
                value={current}
                onchange={session.callback_with(Action::Step)}
            />
        </div>
    }
}

#[derive(Properties, PartialEq)]
pub struct StepFooterProps {
    pub is_alone: bool,
}

/// Back, Again and Next. Next stands out only once the step is over, and the last step leads to the next lesson.
#[component]
pub fn StepFooter(&StepFooterProps { is_alone }: &StepFooterProps) -> Html {
    let lang = use_language();
    let session = use_session();
    let player = session.player();
    let (Some(step), Some(model)) = (player.guided_step(), guide(&player)) else { return Html::default() };
    let (document, index) = (player.timeline().document(), player.lesson_step());
    let is_over = step.result.is_none() || model.result.as_ref().is_some_and(|result| result.is_expected);
    let is_touched = model.phase != StepPhase::Asking || player.is_modified();
    let must_repeat = model.result.is_some() && !is_over && !step.is_fix();

    let next_lesson = course::next_after(&document.name);
    let is_side_trip = index + 1 == document.guided_steps().len() && next_lesson.is_none() && !is_alone;
    let next = match (document.guided_steps().get(index + 1), next_lesson) {
        _ if is_alone => None,
        (Some(next), _) => Some((is_over.then_some(&*next.title), Action::Step(index + 1))),
        (None, Some(name)) => Some((Some(title(name)), Action::Open(name.to_owned()))),
        (None, None) => None,
    };

    html! {
        <nav class="steps" aria-label={lang.attr("Steps")}>
            if index > 0 && !is_alone {
                <Button id="back" text="←" label="Previous step" title="Previous step" onclick={session.callback(Action::Step(index - 1))} />
            }
            if player.is_autoplaying() {
                <Button text="Stop autoplay" onclick={session.callback(Action::Lecture(false))} />
            } else if is_touched {
                <Button
                    id="again"
                    class={classes!(must_repeat.then_some("primary"))}
                    text="↺ Again"
                    title="Restore the start of this step"
                    onclick={session.callback(Action::Guide(GuideAction::Again))}
                />
            } else if player.has_previous_run() && !is_alone {
                <Button class="aside" text="Your last run" onclick={session.callback(Action::Return)} />
            }
            if let Some((title, action)) = next {
                <Button class={classes!("next", title.map(|_| "primary"))} onclick={session.callback(action)}>
                    if let Some(title) = title {
                        { lang.text("Next: ") }{ lang.text(title) }{ "\u{a0}→" }
                    } else {
                        { lang.text("Skip →") }
                    }
                </Button>
            } else if is_side_trip {
                <a class="next primary" href="gallery.html">{ lang.text("Back to the course") }{ "\u{a0}→" }</a>
            }
        </nav>
    }
}
