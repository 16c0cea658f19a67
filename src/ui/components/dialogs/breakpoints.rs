use yew::prelude::*;

use crate::player::{Action, BreakSort, Breaking, Draft, offered};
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
        "The run stops by itself where what is set here comes to be. Nothing is set yet."
    } else {
        "The run stops by itself where one of these comes to be; ] runs on to the next."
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
                                        onchange={session.callback(Action::Break(Breaking::Switch(index)))}
                                    />
                                    { " " }{ lang.text(&breakpoint.words) }
                                </label>
                                <Button
                                    text="×"
                                    label={format!("Take away: {}", breakpoint.words)}
                                    onclick={session.callback(Action::Break(Breaking::Remove(index)))}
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
    let draft = use_state(Draft::default);
    let choices = offered(&session.player(), &draft);

    let word = |text: &str| html! { <span>{ lang.text(text) }</span> };
    // `any` labels an extra first option that leaves the field empty.
    let list = |label: &'static str, names: &[String], any: Option<&str>, value: &str, onchange: Callback<String>| {
        let any = any.map(|label| SelectOption::named("", label));
        let options: Vec<_> = any.into_iter().chain(names.iter().map(|name| SelectOption::named(name, name))).collect();
        html! { <Select<String> {label} {options} value={value.to_owned()} {onchange} /> }
    };
    let what = |any| list("What", &choices.what, any, &draft.what, draft.update(|draft, what| draft.what = what));
    let place =
        |any| list("Where", &choices.places, any, &draft.place, draft.update(|draft, place| draft.place = place));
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
        BreakSort::Event => vec![what(None), word("at"), place(Some("any component"))],
        BreakSort::State => vec![number("How many", "1"), word("of"), place(None), word("are"), what(None)],
        BreakSort::Measure => {
            let statistics: Vec<_> = choices.stats.iter().map(ToString::to_string).collect();
            let directions = ["above", "below"].map(String::from);
            let set_direction = draft.update(|draft, direction: String| draft.below = direction == "below");
            vec![
                list("Of it", &statistics, None, &draft.stat, draft.update(|draft, stat| draft.stat = stat)),
                word("of"),
                what(None),
                list("Which way", &directions, None, &directions[usize::from(draft.below)], set_direction),
                number("Figure", "300"),
            ]
        }
        BreakSort::Promise => vec![what(Some("any promise"))],
        BreakSort::Instant => vec![number("Instant", "12.5")],
    };

    html! {
        <div class="row" role="group" aria-label={lang.attr("A new breakpoint")}>
            { word("Stop at") }
            <Select<BreakSort>
                node_ref={first_field.clone()}
                label="Stop at"
                options={options(BreakSort::ALL.iter().copied())}
                value={draft.sort}
                onchange={draft.update(|draft, sort| *draft = Draft { sort, ..Draft::default() })}
            />
            { fields }
            <Button
                id="set-break"
                class="set"
                text="Set"
                onclick={session.callback(Action::Break(Breaking::Add((*draft).clone())))}
            />
        </div>
    }
}
