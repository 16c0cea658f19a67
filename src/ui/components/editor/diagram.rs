//! Importing a Mermaid flowchart, and correcting what the import has guessed.

use std::rc::Rc;

use web_sys::HtmlTextAreaElement;
use yew::prelude::*;

use crate::editor::EditCommand;
use crate::editor::mermaid::{Correction, Diagram, Kind, Note};
use crate::player::{Action, Severity};
use crate::scenario::schema;
use crate::ui::components::widgets::{Button, Select, options};
use crate::ui::hooks::{use_editor_session, use_language, use_selector, use_session_handle};
use crate::ui::services::open_flowchart;
use crate::ui::session::Session;

/// Returns the correction that sets the guess with the first index to the choice with the second.
type Choice = fn(usize, usize) -> Correction;

/// Further questions are collapsed, so that the table of losses stays in view.
const OPEN_QUESTIONS: usize = 3;

/// A field for a flowchart. The text stays after an error, so that it can be corrected.
#[component]
pub fn FlowchartInput() -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let field = use_node_ref();
    let onclick = {
        let field = field.clone();
        move |_| {
            let text = field.cast::<HtmlTextAreaElement>().map(|field| field.value());
            open_flowchart(&session, &text.unwrap_or_default());
        }
    };

    html! {
        <details class="flowchart">
            <summary>{ lang.text("Import a Mermaid flowchart") }</summary>
            <p class="about">{ lang.text("You can also paste it, or drop its file, anywhere on the page.") }</p>
            <textarea ref={field} rows="6" spellcheck="false" aria-label={lang.attr("Mermaid flowchart")} />
            <Button class="way" text="Import" {onclick} />
        </details>
    }
}

/// Lists the guesses and notes of an import, until the design is edited in another way.
#[component]
pub fn ImportGuesses() -> Html {
    let lang = use_language();
    let session = use_editor_session();
    use_selector(|player| player.diagram().map(Rc::as_ptr));
    let Some(diagram) = session.player().diagram().cloned() else { return Html::default() };
    let row = |title: &str, choices: &[&'static str], value: usize, index: usize, set: Choice| {
        let (session, diagram) = (Session::clone(&session), diagram.clone());
        let onchange = move |choice| correct(&session, &diagram, set(index, choice));
        html! {
            <label>
                <span>{ title }</span>
                <Select<usize> options={options(choices.iter().copied().enumerate())} {value} {onchange} />
            </label>
        }
    };
    let kinds: Vec<_> = Kind::ALL.iter().map(|kind| kind.preset().title).chain(["No user requests"]).collect();
    let set_kind: Choice = |node, choice| Correction::Kind(node, Kind::ALL.get(choice).copied());
    let set_region: Choice = |subgraph, choice| Correction::Region(subgraph, choice == 1);
    let item = |note: &Note, text: String| {
        let buttons = note.buttons.iter().copied().map(|(text, correction)| {
            let (session, diagram) = (Session::clone(&session), diagram.clone());
            let onclick = move |_| correct(&session, &diagram, correction);
            html! { <Button {text} {onclick} /> }
        });
        html! { <li><p>{ lang.text(&text) }</p>{ for buttons }</li> }
    };
    let question = |note: &Note| item(note, note.kind.to_string());
    let (first, further) = diagram.questions.split_at(diagram.questions.len().min(OPEN_QUESTIONS));

    html! {
        <details class="guesses" open=true>
            <summary>{ lang.text("Guessed from your flowchart") }</summary>
            <ul class="questions">{ for first.iter().map(question) }</ul>
            if !further.is_empty() {
                <details>
                    <summary>{ tr!("More questions ({})", further.len()) }</summary>
                    <ul class="questions">{ for further.iter().map(question) }</ul>
                </details>
            }
            <super::losses::LossTable document={diagram.document.clone()} />
            <ul>{ for diagram.notes.iter().map(|note| item(note, note.warning().to_string())) }</ul>
            for (index, node) in diagram.guesses.nodes.iter().enumerate() {
                { row(&node.title, &kinds, if node.is_passive { Kind::ALL.len() } else { node.kind as usize }, index, set_kind) }
            }
            for (index, subgraph) in diagram.flowchart.subgraphs.iter().enumerate() {
                { row(&subgraph.title, &["Not a region", "Region"], subgraph.is_region.into(), index, set_region) }
            }
        </details>
    }
}

/// Replaces the design with that of other guesses, as one undo step.
fn correct(session: &Session, diagram: &Diagram, correction: Correction) {
    match diagram.corrected(correction) {
        Ok(corrected) => {
            let edit = EditCommand::Write(String::new(), schema::json(&*corrected.document));
            session.with_player_mut(|player| player.remember_diagram(Rc::new(corrected)));
            session.dispatch(Action::Edit(Rc::new(edit)));
        }
        Err(error) => session.notify(Severity::Warn, tr!("The flowchart cannot be imported: {}.", error.problem())),
    }
}
