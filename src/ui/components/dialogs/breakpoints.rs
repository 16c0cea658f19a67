//! The dialog that lists, adds and removes breakpoints.

use yew::prelude::*;

use crate::model::names::Vocabulary;
use crate::player::{Action, BreakpointAction, BreakpointDraft, BreakpointKind, breakpoint_choices};
use crate::ui::browser::dom;
use crate::ui::components::widgets::{Button, Dialog, Select, SelectOption, options};
use crate::ui::hooks::{UpdateField, use_language, use_session};

#[component]
pub fn BreakpointsDialog() -> Html {
    let lang = use_language();
    let session = use_session();
    let first_field = use_node_ref();
    let player = session.player();
    let breakpoints = player.breakpoints();
    let introduction = if breakpoints.is_empty() {
        "A breakpoint pauses playback when its condition is met. No breakpoints are set."
    } else {
        "Playback pauses when one of these conditions is met. Press ] to run to the next breakpoint."
    };

    html! {
        <Dialog title="Breakpoints" initial_focus={&first_field}>
            <div class="breaks">
                <p>{ lang.text(introduction) }</p>
                if !breakpoints.is_empty() {
                    <ul>
                        for (index, breakpoint) in breakpoints.iter().enumerate() {
                            <li key={index}>
                                <label>
                                    <input
                                        type="checkbox"
                                        checked={breakpoint.on}
                                        onchange={session.callback(Action::Break(BreakpointAction::Switch(index)))}
                                    />
                                    { " " }{ lang.text(&breakpoint.words) }
                                </label>
                                <Button
                                    text="×"
                                    label={tr!("Remove: {}", breakpoint.words)}
                                    onclick={session.callback(Action::Break(BreakpointAction::Remove(index)))}
                                />
                            </li>
                        }
                    </ul>
                }
                <BreakpointForm first_field={&first_field} />
            </div>
        </Dialog>
    }
}

#[derive(Properties, PartialEq)]
struct BreakpointFormProps {
    first_field: NodeRef,
}

/// A form that reads as a sentence. Its fields depend on the kind of breakpoint.
#[component]
fn BreakpointForm(BreakpointFormProps { first_field }: &BreakpointFormProps) -> Html {
    let lang = use_language();
    let session = use_session();
    let draft = use_state(BreakpointDraft::default);
    let choices = breakpoint_choices(&session.player(), &draft);

    let phrase = |text: &str| html! { <span>{ lang.text(text) }</span> };
    // `any` labels an extra first option that leaves the field empty.
    let list = |label: &'static str, names: &[String], any: Option<&str>, value: &str, onchange: Callback<String>| {
        let any = any.map(|label| SelectOption::named("", label));
        let options: Vec<_> = any.into_iter().chain(names.iter().map(|name| SelectOption::named(name, name))).collect();
        html! { <Select<String> {label} {options} value={value.to_owned()} {onchange} /> }
    };
    let what = |label: &'static str, vocabulary: Vocabulary| {
        let options: Vec<_> =
            choices.what.iter().map(|name| SelectOption::named(name, &vocabulary.standard(name))).collect();
        let onchange = draft.update(|draft, what| draft.what = what);
        html! { <Select<String> {label} {options} value={draft.what.clone()} {onchange} /> }
    };
    let place =
        |any| list("Node", &choices.places, any, &draft.place, draft.update(|draft, place| draft.place = place));
    let number = |label: &str, placeholder: &'static str| {
        html! {
            <span>
                <input
                    class="figure"
                    inputmode="decimal"
                    {placeholder}
                    aria-label={lang.attr(label)}
                    value={draft.figure.clone()}
                    oninput={draft.update(|draft, event: InputEvent| draft.figure = dom::input_value(&event))}
                />
                { lang.text(choices.unit) }
            </span>
        }
    };

    let fields = match draft.sort {
        BreakpointKind::Event => vec![what("Event", Vocabulary::Event), phrase("at"), place(Some("any node"))],
        BreakpointKind::State => {
            vec![number("Count", "1"), phrase("of"), place(None), phrase("are"), what("State", Vocabulary::Role)]
        }
        BreakpointKind::Measure => {
            let statistics: Vec<_> = choices.stats.iter().map(ToString::to_string).collect();
            let directions = ["above", "below"].map(String::from);
            let set_direction = draft.update(|draft, direction: String| draft.below = direction == "below");
            vec![
                list("Statistic", &statistics, None, &draft.stat, draft.update(|draft, stat| draft.stat = stat)),
                phrase("of"),
                what("Metric", Vocabulary::Metric),
                list("Comparison", &directions, None, &directions[usize::from(draft.below)], set_direction),
                number("Threshold", "300"),
            ]
        }
        BreakpointKind::Promise => {
            let set_property = draft.update(|draft, what| draft.what = what);
            vec![list("Property", &choices.what, Some("any property"), &draft.what, set_property)]
        }
        BreakpointKind::Instant => vec![number("Time", "12.5")],
    };

    html! {
        <div class="row" role="group" aria-label={lang.attr("New breakpoint")}>
            { phrase("Stop at") }
            <Select<BreakpointKind>
                node_ref={first_field.clone()}
                label="Stop at"
                options={options(BreakpointKind::ALL.iter().copied())}
                value={draft.sort}
                onchange={draft.update(|draft, sort| *draft = BreakpointDraft { sort, ..BreakpointDraft::default() })}
            />
            { fields }
            <Button
                id="set-break"
                class="set"
                text="Add"
                onclick={session.callback(Action::Break(BreakpointAction::Add((*draft).clone())))}
            />
        </div>
    }
}
