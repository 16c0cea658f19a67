//! Buttons and text fields that send edits.

use yew::prelude::*;

use crate::editor::{EditCommand, Preset};
use crate::model::KindInfo;
use crate::player::Action;
use crate::ui::browser::dom;
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{use_edit, use_editor_session, use_language};
use crate::ui::session::Session;

/// Returns a callback that ignores its input and sends `editing`.
pub fn send<T: 'static>(edit: &Callback<EditCommand>, editing: EditCommand) -> Callback<T> {
    edit.reform(move |_| editing.clone())
}

/// Returns a callback that adds a component. A palette component is connected with arrows, and any other is linked to
/// the groups that use its protocol.
pub fn add_component<T: 'static>(
    edit: &Callback<EditCommand>,
    session: &Session,
    kind: &'static KindInfo,
) -> Callback<T> {
    let session = session.clone();
    edit.reform(move |_| match Preset::for_kind(kind.name) {
        Some(_) => session.player().insert_edit(kind.name, None),
        None => EditCommand::Place(kind.name.to_owned()),
    })
}

/// Returns a row of buttons that inject these labeled faults.
pub fn fault_buttons(session: &Session, faults: Vec<(String, Action)>) -> Html {
    html! {
        <p class="break-it">
            for (text, action) in faults { <Button class="way" {text} onclick={session.callback(action)} /> }
        </p>
    }
}

#[derive(Properties, PartialEq)]
pub struct IconButtonProps {
    pub symbol: AttrValue,
    pub label: AttrValue,
    pub edit: EditCommand,
    #[prop_or_default]
    pub id: Option<AttrValue>,
    #[prop_or_default]
    pub pressed: Option<bool>,
    #[prop_or_default]
    pub disabled: Option<bool>,
}

#[component]
pub fn IconButton(IconButtonProps { symbol, label, edit, id, pressed, disabled }: &IconButtonProps) -> Html {
    let onclick = send(&use_edit(), edit.clone());

    html! {
        <Button
            id={id.clone()}
            class="icon"
            text={symbol}
            title={label}
            {label}
            pressed={*pressed}
            disabled={*disabled}
            {onclick}
        />
    }
}

#[derive(Properties, PartialEq)]
pub struct CardProps {
    pub title: AttrValue,
    pub description: AttrValue,
    pub edit: EditCommand,
}

/// A large button in a list of choices.
#[component]
pub fn Card(CardProps { title, description, edit }: &CardProps) -> Html {
    let lang = use_language();
    let onclick = send(&use_edit(), edit.clone());

    html! {
        <li>
            <button class="card" {onclick}><b>{ lang.text(title) }</b><span>{ lang.text(description) }</span></button>
        </li>
    }
}

#[derive(Properties, PartialEq)]
pub struct TextFieldProps {
    /// The field's path in the document. The empty path is the whole document.
    pub path: String,
    /// The committed value.
    pub value: AttrValue,
    #[prop_or_default]
    pub multiline: bool,
    #[prop_or_default]
    pub rows: Option<AttrValue>,
    #[prop_or_default]
    pub class: Classes,
    #[prop_or_default]
    pub label: Option<AttrValue>,
    #[prop_or_default]
    pub placeholder: Option<AttrValue>,
    /// The ID of a `<datalist>`.
    #[prop_or_default]
    pub list: Option<AttrValue>,
    /// Turns the committed text into an edit. By default, it is written to the path.
    #[prop_or_default]
    pub commit: Option<Callback<String, EditCommand>>,
}

/// A text field that commits on Enter or blur. Until then, the editor holds the typed text apart from the document.
#[component]
pub fn TextField(props: &TextFieldProps) -> Html {
    let lang = use_language();
    let edit = use_edit();
    let session = use_editor_session();
    let player = session.player();
    let Some(editor) = player.editor() else { return Html::default() };
    let value = editor.input_text(&props.path, &props.value).to_owned();

    let path = props.path.clone();
    let oninput = edit.reform(move |event: InputEvent| EditCommand::Type(path.clone(), dom::input_value(&event)));
    let path = props.path.clone();
    let commit = props.commit.clone();
    let onchange = edit.reform(move |event: Event| match &commit {
        Some(commit) => commit.emit(dom::input_value(&event)),
        None => EditCommand::Write(path.clone(), dom::input_value(&event)),
    });

    html! {
        <@{if props.multiline { "textarea" } else { "input" }}
            class={props.class.clone()}
            data-at={props.path.clone()}
            rows={&props.rows}
            list={&props.list}
            aria-label={props.label.as_ref().map(|label| lang.attr(label))}
            placeholder={props.placeholder.as_ref().map(|placeholder| lang.attr(placeholder))}
            spellcheck="false"
            autocomplete="off"
            {value}
            {oninput}
            {onchange}
        />
    }
}
