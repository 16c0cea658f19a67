//! What a design that came from a link shows in place of a lesson.

use std::rc::Rc;

use yew::prelude::*;

use crate::editor::Preset;
use crate::player::{Action, fault_bars};
use crate::scenario::Group;
use crate::ui::hooks::{use_language, use_selector, use_session_handle};

use super::lesson::Simplifications;
use super::widgets::Button;

#[component]
pub fn DesignSummary() -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let document = use_selector(|player| player.timeline().run().structure().clone());
    let faults = use_selector(fault_bars);

    let component = |group: &Group| {
        let kind = document.kind_of(&group.name).map(|kind| kind.title);
        let kind = Preset::for_kind(&group.kind).map(|preset| preset.title).or(kind).unwrap_or_default();
        html! {
            <li>
                <b>{ document.display_name(&group.name) }</b>{ " " }{ lang.text(kind) }
                if group.count > 1 { { format!(" ×{}", group.count) } }
            </li>
        }
    };

    html! {
        <div class="lesson-body design-summary">
            <h2>{ lang.text(&document.title) }</h2>
            if !document.summary.is_empty() { <p>{ lang.text(&document.summary) }</p> }
            <Button class="invitation" text="Edit this design" onclick={session.callback(Action::Edit(Rc::new(session.player().open_edit())))} />
            if !faults.is_empty() {
                <h3>{ lang.text("Faults") }</h3>
                <ul>for fault in &faults { <li>{ lang.text(&fault.describe()) }</li> }</ul>
            }
            <h3>{ lang.text("Components") }</h3>
            <ul>{ for document.groups.iter().map(component) }</ul>
            <Simplifications />
        </div>
    }
}
