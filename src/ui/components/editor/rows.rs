//! Renders the editor's tree of form rows.

use yew::prelude::*;

use crate::editor::{Control, EditCommand, FormRow};
use crate::player::field_model;
use crate::sim::Value;
use crate::ui::components::widgets::{Button, Field, Select, SelectOption};
use crate::ui::hooks::tooltip_text;
use crate::ui::i18n::Language;

use super::controls::{IconButton, TextField, send};

/// Rows are rendered by recursive functions. As components, each level would have to clone its subtree into props.
#[derive(Clone, Copy)]
pub struct RowRenderer<'a> {
    pub lang: Language,
    pub edit: &'a Callback<EditCommand>,
}

impl RowRenderer<'_> {
    /// Renders a row without a heading of its own.
    pub fn contents(self, row: &FormRow) -> Html {
        html! {
            <>
                if let Control::Rows(rows) = &row.holds { { self.rows(rows) } } else { { self.row(row) } }
                { self.errors(row) }
            </>
        }
    }

    /// Renders the common rows, followed by the advanced ones under "More".
    fn rows(self, rows: &[FormRow]) -> Html {
        let (common, advanced): (Vec<_>, Vec<_>) = rows.iter().partition(|row| row.first);
        let names: Vec<_> = advanced.iter().map(|row| row.name.as_str()).collect();
        html! {
            <div class="rows">
                for row in common { { self.row(row) } }
                if !advanced.is_empty() {
                    <details class="more">
                        <summary>
                            { self.lang.text("More") }{ " " }<small>{ self.lang.text(&names.join(", ")) }</small>
                        </summary>
                        for row in advanced { { self.row(row) } }
                    </details>
                }
            </div>
        }
    }

    fn row(self, row: &FormRow) -> Html {
        html! {
            <div class={classes!("field-of", (!row.wrong.is_empty()).then_some("wrong"))}>
                { self.control(row) }
                { self.errors(row) }
            </div>
        }
    }

    fn control(self, row: &FormRow) -> Html {
        let path = row.at.clone();
        match &row.holds {
            Control::Line { text, usual, offered, long } => self.text_field(row, text, usual, offered, *long),
            &Control::Flag(checked) => {
                let onchange = send(self.edit, EditCommand::Set(path.clone(), Value::Flag(!checked)));
                self.labeled(row, html! { <input type="checkbox" data-at={path} {checked} {onchange} /> })
            }
            Control::One(value, choices) => self.select(row, value, choices),
            Control::Some(values, choices) => self.group(row, "tags", self.checkboxes(row, values, choices)),
            Control::Setting(field, value) => html! {
                <Field
                    model={field_model(field, value.clone())}
                    title={if row.name.is_empty() { field.name.to_owned() } else { row.name.clone() }}
                    path={row.at.clone()}
                    onchange={self.edit.reform(move |value| EditCommand::Set(path.clone(), value))}
                />
            },
            Control::Rows(rows) => self.group(row, "group", self.rows(rows)),
            Control::Word(value, choices, rows) => html! {
                <div class="word-of">
                    { self.select(row, value, choices) }
                    if !rows.is_empty() { <div class="belongs">{ self.rows(rows) }</div> }
                </div>
            },
            Control::List(items) => self.group(row, "list", self.list(row, items)),
        }
    }

    fn text_field(self, row: &FormRow, text: &str, default: &str, suggestions: &[String], multiline: bool) -> Html {
        let list = (!suggestions.is_empty()).then(|| format!("offer-{}", row.at));
        let field = html! {
            <TextField
                path={row.at.clone()}
                value={text.to_owned()}
                placeholder={default.to_owned()}
                {multiline}
                rows={multiline.then_some("3")}
                list={list.clone().filter(|_| !multiline)}
            />
        };
        html! {
            <div class={classes!(multiline.then_some("long"))}>
                { self.labeled(row, field) }
                if let Some(id) = list {
                    <datalist {id}>for value in suggestions { <option value={value.clone()} /> }</datalist>
                }
            </div>
        }
    }

    fn select(self, row: &FormRow, value: &str, choices: &[(String, String)]) -> Html {
        let options: Vec<_> = choices.iter().map(|(name, label)| SelectOption::named(name, label)).collect();
        let path = row.at.clone();
        let onchange = self.edit.reform(move |name| EditCommand::Write(path.clone(), name));
        self.labeled(
            row,
            html! { <Select<String> path={row.at.clone()} {options} value={value.to_owned()} {onchange} /> },
        )
    }

    fn checkboxes(self, row: &FormRow, values: &[String], choices: &[(String, String)]) -> Html {
        html! {
            for (name, label) in choices {
                <label class="tag">
                    <input
                        type="checkbox"
                        checked={values.contains(name)}
                        onchange={send(self.edit, EditCommand::Tick(row.at.clone(), name.clone()))}
                    />
                    { self.lang.text(label) }
                </label>
            }
        }
    }

    fn list(self, row: &FormRow, items: &[FormRow]) -> Html {
        html! {
            <>
                <ol>
                    for item in items {
                        <li key={item.at.as_str()}>
                            { self.contents(item) }
                            <IconButton symbol="×" label="Remove item" edit={EditCommand::Remove(item.at.clone())} />
                        </li>
                    }
                </ol>
                <Button
                    class="way"
                    text="+ Add"
                    label={tr!("Add to {}", accessible_name(row))}
                    onclick={send(self.edit, EditCommand::Add(row.at.clone()))}
                />
            </>
        }
    }

    fn labeled(self, row: &FormRow, control: Html) -> Html {
        html! {
            <label class="row" title={self.lang.attr(&tooltip_text(&row.help))}>
                <span class={if row.name.is_empty() { "unseen" } else { "name" }}>
                    { self.lang.text(accessible_name(row)) }
                </span>
                { control }
            </label>
        }
    }

    fn group(self, row: &FormRow, class: &'static str, controls: Html) -> Html {
        html! {
            <div
                {class}
                role="group"
                aria-label={self.lang.attr(accessible_name(row))}
                title={self.lang.attr(&tooltip_text(&row.help))}
            >
                if !row.name.is_empty() { <p class="name">{ self.lang.text(&row.name) }</p> }
                { controls }
            </div>
        }
    }

    fn errors(self, row: &FormRow) -> Html {
        html! { for error in &row.wrong { <p class="wrong">{ self.lang.text(error) }</p> } }
    }
}

/// Returns the row's name, or the last segment of its path if it has none.
fn accessible_name(row: &FormRow) -> &str {
    if row.name.is_empty() { row.at.rsplit('.').next().unwrap_or_default() } else { &row.name }
}
