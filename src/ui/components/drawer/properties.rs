//! The scenario's properties and their violations.

use yew::prelude::*;

use crate::link;
use crate::model::Verdict;
use crate::player::{Action, Player, PropertyResult, ViolationModel, property_results};
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{use_copy, use_language, use_session, use_session_handle};
use crate::ui::services::address;

#[component]
pub fn PropertyList() -> Html {
    let lang = use_language();
    let properties = property_props(&use_session().player());

    html! {
        <div class="promises">
            <h2>{ lang.text("Properties") }</h2>
            <ul>for props in properties { <Property ..props /> }</ul>
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct PropertyProps {
    model: PropertyResult,
    /// The verdict's label and its explanation, if it needs one.
    note: Option<(&'static str, String)>,
}

fn property_props(player: &Player) -> Vec<PropertyProps> {
    let run = player.timeline().run();
    let with_note = |(model, name): (PropertyResult, &str)| {
        let label = run.verdict_label(name, &model.verdict);
        let note = run.verdict_note(name, &model.verdict).map(|note| (label, note.to_owned()));
        PropertyProps { model, note }
    };
    property_results(player).into_iter().zip(run.document().check_names()).map(with_note).collect()
}

#[component]
fn Property(PropertyProps { model, note }: &PropertyProps) -> Html {
    let lang = use_language();
    let (class, symbol) = match model.verdict {
        Verdict::Holds => ("well", "✓ "),
        Verdict::Violated => ("broken", "✗ "),
        Verdict::Inconclusive(_) => ("unknown", "? "),
        Verdict::NotChecked { .. } => ("unknown", "○ "),
    };

    html! {
        <li {class}>
            <p class="brief"><span aria-hidden="true">{ symbol }</span>{ lang.text(&model.brief) }</p>
            <p class="promise">{ lang.text(&model.promise) }</p>
            if let Some((label, reason)) = note {
                <p class="reason"><b>{ lang.text(label) }{ ": " }</b>{ lang.text(reason) }</p>
            }
            if !model.broken.is_empty() {
                <ol>
                    for violation in &model.broken { <Violation key={violation.which} model={violation.clone()} /> }
                </ol>
            }
            if model.more > 0 { <p class="more">{ lang.text(&tr!("Further violations: {}", model.more)) }</p> }
        </li>
    }
}

#[derive(Properties, PartialEq)]
struct ViolationProps {
    model: ViolationModel,
}

#[component]
fn Violation(ViolationProps { model }: &ViolationProps) -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let copy = use_copy();
    let index = model.which;

    let show = session.callback(Action::Show(index));
    let follow = session.callback(Action::Story(crate::player::StoryAction::FollowViolation(index)));
    let copy_link = move |_| {
        if let Some((moment, display)) = session.player().share_violation(index) {
            copy.emit(link::address(&address::for_sharing(), &link::write(&moment, &display).fragment));
        }
    };
    let with_time = |time: &str, text: &str| html! { <><time>{ lang.text(time) }</time>{ " " }{ lang.text(text) }</> };

    html! {
        <li>
            <p>{ with_time(&model.at, &model.told) }</p>
            <p class="ways">
                <Button text="Show" title="Jump to the violation and select the message that caused it" onclick={show} />
                <Button text="Follow" title="Play the request that led to it hop by hop" onclick={follow} />
                <Button text="Copy link" title="Copy a link to this violation" onclick={copy_link} />
            </p>
            if !model.evidence.is_empty() {
                <ul class="evidence">for (time, text) in &model.evidence { <li>{ with_time(time, text) }</li> }</ul>
            }
        </li>
    }
}
