//! The answers to a step's question.

use wasm_bindgen::JsCast;
use yew::prelude::*;

use crate::player::{Action, GuideAction, GuideModel, ResultModel, StepPhase, parse_markup};
use crate::scenario::Answer;
use crate::ui::browser::dom;
use crate::ui::components::widgets::{Button, Prose};
use crate::ui::hooks::{NARROW, use_language, use_media_query, use_session_handle};

#[derive(Properties, PartialEq)]
pub struct AnswersProps {
    pub answers: Vec<Answer>,
    pub model: GuideModel,
}

/// All answers until there is a result, and then only the run's.
#[component]
pub fn Answers(AnswersProps { answers, model }: &AnswersProps) -> Html {
    let lang = use_language();
    let session = use_session_handle();

    let answer = |(index, answer): (usize, &Answer)| {
        let (is_guess, text) = (model.guess == Some(index), html! { <Prose parts={parse_markup(&answer.text)} /> });
        let Some(result) = &model.result else {
            let onclick = session.callback(Action::Guide(GuideAction::Answer(index))).reform(focus_action_on_canvas);
            let disabled = (model.phase != StepPhase::Asking && !is_guess).then_some(true);
            return html! { <Button class="answer" pressed={is_guess} {disabled} {onclick}>{ text }</Button> };
        };
        // Another experiment neither confirms nor refutes the guess.
        let (class, note) = match is_guess {
            _ if result.answer != Some(index) => return Html::default(),
            _ if !result.is_expected => ("observed", "in this run"),
            true => ("right", "as you predicted"),
            false => ("right", "what happened"),
        };
        html! { <p class={classes!("answer", class)}>{ text }{ " " }<small>{ lang.text(note) }</small></p> }
    };

    html! { <div class="answers" role="group" aria-labelledby="question">{ for answers.iter().enumerate().map(answer) }</div> }
}

/// After an answer by keyboard, moves the focus to the step's button if that is on the canvas, many Tabs away.
fn focus_action_on_canvas(click: MouseEvent) -> MouseEvent {
    let button = gloo::utils::document().query_selector(".callout > .act").ok().flatten();
    if let Some(button) = button.filter(|_| click.detail() == 0) {
        dom::focus(button.unchecked_ref());
    }
    click
}

#[derive(Properties, PartialEq)]
pub struct WrongGuessProps {
    pub answer: Answer,
    pub result: ResultModel,
}

/// The answer that the reader chose, and why it did not happen. On a phone, the reason opens with a tap.
#[component]
pub fn WrongGuess(WrongGuessProps { answer, result }: &WrongGuessProps) -> Html {
    let lang = use_language();
    let is_narrow = use_media_query(NARROW);

    html! {
        <details class="guessed" open={!is_narrow}>
            <summary>{ lang.text("Your guess: ") }<Prose parts={parse_markup(&answer.text)} /></summary>
            <p><Prose parts={parse_markup(&answer.why)} result={result.clone()} /></p>
        </details>
    }
}
