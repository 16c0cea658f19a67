//! The state view: its canvas, its buttons and its text for screen readers.

use yew::prelude::*;

use crate::model::state::{Control, Panel};
use crate::player::Action;
use crate::scenario::SimAction;
use crate::ui::hooks::{use_language, use_session, use_view_canvas, use_view_input};
use crate::views::ViewKind;

use super::widgets::Button;

#[derive(Properties, PartialEq)]
pub struct StateViewProps {
    #[prop_or_default]
    pub class: Classes,
    /// Shows the panels that the open step leaves out of its own state view.
    #[prop_or_default]
    pub is_beside_step: bool,
}

/// Renders nothing if the scenario's components have no state view.
#[component]
pub fn StateView(StateViewProps { class, is_beside_step }: &StateViewProps) -> Html {
    let lang = use_language();
    let session = use_session();
    let player = session.player();
    let panels = if *is_beside_step { player.other_panels() } else { player.state_view() };
    if panels.is_empty() {
        return Html::default();
    }

    let button = |control: &Control| {
        let node = player.timeline().run().world.released_name(control.node).to_owned();
        let action = SimAction::Set { node, field: control.field.to_owned(), value: control.value.clone() };
        html! { <Button text={control.label} onclick={session.callback(Action::Act(action))} /> }
    };
    let description = |panel: &Panel| {
        let line = |phrases: &Vec<String>| {
            html! { <li>for phrase in phrases { { lang.text(phrase) }{ ", " } }</li> }
        };
        html! {
            <>
                <h2>{ lang.text(&panel.title) }</h2>
                <p>{ lang.text(&panel.note) }</p>
                <ul>{ for panel.describe().iter().map(line) }</ul>
            </>
        }
    };

    html! {
        <section class={classes!("state-view", class.clone())} aria-label={lang.attr(if *is_beside_step { "Details" } else { "State" })}>
            <StateCanvas kind={if *is_beside_step { ViewKind::Both } else { ViewKind::State }} />
            <p class="controls">{ for panels.iter().filter_map(|panel| panel.control.as_ref()).map(button) }</p>
            <div class="unseen">{ for panels.iter().map(description) }</div>
        </section>
    }
}

#[derive(Properties, PartialEq)]
struct StateCanvasProps {
    kind: ViewKind,
}

#[component]
fn StateCanvas(&StateCanvasProps { kind }: &StateCanvasProps) -> Html {
    let canvas = use_view_canvas(kind);
    let input = use_view_input(kind, &canvas);

    html! {
        <div class="surface">
            <canvas ref={canvas} data-view="state" aria-hidden="true" onclick={input.onclick} />
        </div>
    }
}
