//! A button with translated text and ARIA states.

use yew::prelude::*;

use crate::ui::hooks::use_language;

#[derive(Clone, Properties, PartialEq)]
pub struct ButtonProps {
    /// Rendered before the children.
    #[prop_or_default]
    pub text: AttrValue,
    #[prop_or_default]
    pub onclick: Callback<MouseEvent>,
    #[prop_or_default]
    pub id: Option<AttrValue>,
    #[prop_or_default]
    pub class: Classes,
    #[prop_or_default]
    pub title: Option<AttrValue>,
    /// The accessible name, for a button whose text is a symbol.
    #[prop_or_default]
    pub label: Option<AttrValue>,
    #[prop_or_default]
    pub pressed: Option<bool>,
    #[prop_or_default]
    pub expanded: Option<bool>,
    /// Sets `aria-disabled`. The button stays focusable and clickable, so that its action can explain the refusal.
    #[prop_or_default]
    pub disabled: Option<bool>,
    #[prop_or_default]
    pub node_ref: NodeRef,
    #[prop_or_default]
    pub children: Html,
}

#[component]
pub fn Button(props: &ButtonProps) -> Html {
    let lang = use_language();
    let translated = |text: &Option<AttrValue>| text.as_ref().map(|text| lang.attr(text));
    let state = |state: Option<bool>| state.map(|on| if on { "true" } else { "false" });

    html! {
        <button
            ref={&props.node_ref}
            id={&props.id}
            class={props.class.clone()}
            title={translated(&props.title)}
            aria-label={translated(&props.label)}
            aria-pressed={state(props.pressed)}
            aria-expanded={state(props.expanded)}
            aria-disabled={state(props.disabled)}
            onclick={&props.onclick}
        >
            { lang.text(&props.text) }
            { props.children.clone() }
        </button>
    }
}

/// Returns a toolbar's button that shows a symbol.
pub fn symbol_button(
    symbol: &'static str,
    label: &'static str,
    title: &'static str,
    onclick: Callback<MouseEvent>,
) -> Html {
    html! { <Button text={symbol} {label} {title} {onclick} /> }
}

/// Returns a toolbar's button that is on or off.
pub fn toggle_button(text: &'static str, title: &'static str, pressed: bool, onclick: Callback<MouseEvent>) -> Html {
    html! { <Button {text} {title} {pressed} {onclick} /> }
}

/// A button whose action reads a form. A field reports its change when it loses the focus, and Yew can deliver the click
/// before it has rendered that change. So the action runs after the next render.
#[component]
pub fn FormButton(props: &ButtonProps) -> Html {
    let click = use_state(|| None);
    let (action, onclick) = (props.onclick.clone(), click.setter().to_callback().reform(Some));
    use_effect_with((*click).clone(), move |click: &Option<MouseEvent>| {
        if let Some(event) = click {
            action.emit(event.clone());
        }
    });
    html! { <Button {onclick} ..props.clone() /> }
}
