//! The end of a lesson: its takeaways, its paper, and what it leaves out.

use yew::prelude::*;

use crate::player::{Action, GuideAction, Player, parse_markup};
use crate::scenario::{Term, paper};
use crate::ui::components::lesson::Simplifications;
use crate::ui::components::widgets::{Button, Prose};
use crate::ui::hooks::{definition, use_definitions, use_document, use_language, use_selector, use_session_handle};

use super::GuidedStepProps;

#[component]
pub fn Summary(&GuidedStepProps { is_alone }: &GuidedStepProps) -> Html {
    let session = use_session_handle();
    let lang = use_language();
    let document = use_document();
    let takeaways =
        document.guided_steps().get(use_selector(Player::lesson_step)).map_or(&[][..], |step| &step.takeaways);
    let terms: Vec<&Term> =
        document.lesson.iter().flat_map(|lesson| &lesson.further).filter_map(|name| Term::find(name)).collect();
    use_definitions(terms.first().copied());

    html! {
        <>
            <ul class="takeaways">
                for takeaway in takeaways { <li><Prose parts={parse_markup(takeaway)} /></li> }
            </ul>
            if document.playground.is_some() && !is_alone {
                <Button class="aside" text="Break it yourself, and try the remedies" onclick={session.callback(Action::Guide(GuideAction::Play))} />
            }
            if let Some(paper) = paper(&document.name) {
                <p class="paper">
                    { lang.text("Read next: ") }
                    <a href={paper.url} lang="en" target="_blank" rel="noopener">{ paper.title }</a>
                </p>
            }
            if !terms.is_empty() {
                <details class="simpler further">
                    <summary>{ lang.text("Go further") }</summary>
                    <dl>
                        for term in terms {
                            <dt><a href={format!("glossary.html#{}", term.anchor())} target="_blank">{ lang.text(term.name) }</a></dt>
                            <dd>{ lang.text(&definition(term)) }</dd>
                        }
                    </dl>
                </details>
            }
            <Simplifications />
        </>
    }
}
