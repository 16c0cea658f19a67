//! A typed, controlled `<select>`.

use web_sys::HtmlSelectElement;
use yew::prelude::*;

use crate::ui::hooks::use_language;

#[derive(Clone, PartialEq)]
pub struct SelectOption<T> {
    value: T,
    /// The `value` attribute, which identifies the option in any language.
    name: AttrValue,
    label: AttrValue,
}

impl SelectOption<String> {
    pub fn named(name: &str, label: &str) -> Self {
        Self { value: name.to_owned(), name: name.to_owned().into(), label: label.to_owned().into() }
    }
}

/// Builds options from values and their English labels.
pub fn options<T>(labeled: impl IntoIterator<Item = (T, impl Into<AttrValue>)>) -> Vec<SelectOption<T>> {
    let option = |(value, label): (T, AttrValue)| SelectOption { value, name: label.clone(), label };
    labeled.into_iter().map(|(value, label)| option((value, label.into()))).collect()
}

#[derive(Properties, PartialEq)]
pub struct SelectProps<T: PartialEq> {
    pub options: Vec<SelectOption<T>>,
    /// If no option has this value, the first option is shown.
    pub value: T,
    pub onchange: Callback<T>,
    #[prop_or_default]
    pub id: Option<AttrValue>,
    /// The accessible name, if no `<label>` encloses the element.
    #[prop_or_default]
    pub label: Option<AttrValue>,
    /// The path of the document field that the element edits.
    #[prop_or_default]
    pub path: Option<AttrValue>,
    #[prop_or_default]
    pub node_ref: Option<NodeRef>,
}

/// A controlled `<select>` over values of any type.
#[component]
pub fn Select<T: Clone + PartialEq + 'static>(props: &SelectProps<T>) -> Html {
    let lang = use_language();
    let own_ref = use_node_ref();
    let node_ref = props.node_ref.clone().unwrap_or(own_ref);
    let selected = props.options.iter().position(|option| option.value == props.value).unwrap_or(0);
    let names: Vec<_> = props.options.iter().map(|option| option.name.clone()).collect();
    let value = names.get(selected).cloned().unwrap_or_default();

    let values: Vec<T> = props.options.iter().map(|option| option.value.clone()).collect();
    let on_pick =
        props.onchange.reform(move |select: HtmlSelectElement| values[select.selected_index() as usize].clone());
    let onchange = use_controlled_select(&node_ref, value, names, on_pick);

    html! {
        <select
            ref={node_ref}
            id={&props.id}
            aria-label={props.label.as_ref().map(|label| lang.attr(label))}
            data-at={&props.path}
            {onchange}
        >
            for (index, SelectOption { name, label, .. }) in props.options.iter().enumerate() {
                <option value={name} selected={index == selected} lang={lang.fallback_tag(label)}>
                    { lang.attr(label) }
                </option>
            }
        </select>
    }
}

/// Keeps a `<select>` at `value` and returns its change handler.
///
/// Browsers ignore an option's `selected` attribute once the user has picked that option. The value is therefore set
/// whenever it or the options change, and after each pick, in case the owner rejected it. Setting it on every render
/// would disturb an open dropdown.
#[hook]
pub fn use_controlled_select(
    select: &NodeRef,
    value: AttrValue,
    options: Vec<AttrValue>,
    on_pick: Callback<HtmlSelectElement>,
) -> Callback<Event> {
    let picks = use_state(|| 0_u32);
    use_effect_with((select.clone(), value, options, *picks), |(select, value, ..)| {
        if let Some(select) = select.cast::<HtmlSelectElement>() {
            select.set_value(value);
        }
    });
    on_pick.reform(move |event: Event| {
        picks.set(*picks + 1);
        event.target_unchecked_into()
    })
}
