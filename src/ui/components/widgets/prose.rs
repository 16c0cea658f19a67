//! Lesson text, with glossary terms and component names marked up.

use yew::prelude::*;

use crate::model::{Family, KindInfo, find_kind};
use crate::player::{Action, ResultModel, TextSpan, keep_units, shape_class};
use crate::scene::family_name;
use crate::ui::hooks::{definition, use_definitions, use_language, use_pointer_wording, use_session_handle};

#[derive(Properties, PartialEq)]
pub struct ProseProps {
    pub parts: Vec<TextSpan>,
    /// Supplies the measured values that the text quotes.
    #[prop_or_default]
    pub result: Option<ResultModel>,
}

/// Lesson text. A term that names a kind of component has that kind's color and shape, and highlights it on hover.
#[component]
pub fn Prose(ProseProps { parts, result }: &ProseProps) -> Html {
    let session = use_session_handle();
    let language = use_language();
    let word = use_pointer_wording();
    let (parts, lang) = language.paragraph(parts);
    use_definitions(parts.iter().find_map(|part| if let TextSpan::Term(_, term) = part { Some(*term) } else { None }));

    let render = |part: &TextSpan| match part {
        TextSpan::Plain(text) => match result {
            Some(result) => html! {
                for (text, is_value) in result.fill(text) {
                    if is_value { <b class="measured">{ language.text(&text) }</b> } else { <span {lang}>{ keep_units(&text) }</span> }
                }
            },
            None => html! { <span {lang}>{ keep_units(&word(text)) }</span> },
        },
        TextSpan::Term(text, term) => html! {
            <Defined {lang} definition={language.attr(&definition(term))}>{ text }</Defined>
        },
        TextSpan::Kind(text, name, family) => html! {
            <b
                {lang}
                class={classes!("word", family_class(*family), find_kind(name).map(|kind| shape_class(kind.glyph)))}
                onpointerenter={session.callback(Action::Light(Some(name)))}
                onpointerleave={session.callback(Action::Light(None))}
            >
                { text }
            </b>
        },
    };
    parts.iter().map(render).collect()
}

#[derive(Properties, PartialEq)]
pub struct DefinedProps {
    /// Already translated.
    pub definition: AttrValue,
    #[prop_or_default]
    pub lang: Option<&'static str>,
    /// Whether Tab stops here. The name of a control shows its definition when the control has the focus.
    #[prop_or(true)]
    pub tabbable: bool,
    pub children: Html,
}

/// Text that shows its definition on hover, focus or tap. Escape hides it.
#[component]
pub fn Defined(DefinedProps { definition: text, lang, tabbable, children }: &DefinedProps) -> Html {
    let dismissed = use_state_eq(|| false);
    // Text that appears under a resting pointer is not being pointed at.
    let pointed = use_state_eq(|| false);
    let set_pointed = |is_pointed: bool| pointed.setter().to_callback().reform(move |_: PointerEvent| is_pointed);
    let show = |dismissed: UseStateHandle<bool>| move |_: FocusEvent| dismissed.set(false);
    let onkeydown = {
        let dismissed = dismissed.clone();
        move |event: KeyboardEvent| dismissed.set(event.key() == "Escape")
    };

    html! {
        <span
            class={classes!("term", dismissed.then_some("dismissed"), pointed.then_some("pointed"))}
            onpointermove={set_pointed(true)}
            onpointerleave={set_pointed(false)}
            lang={*lang}
            tabindex={if *tabbable { "0" } else { "-1" }}
            aria-description={text}
            onfocusout={show(dismissed.clone())}
            // Inside a label, a tap would otherwise operate the control.
            onclick={|event: MouseEvent| event.prevent_default()}
            {onkeydown}
        >
            { children }
        </span>
    }
}

/// Returns the class that gives text a component family's color.
pub fn family_class(family: Family) -> String {
    format!("of-{}", family_name(family))
}

/// Returns the classes that give a term a component kind's color and shape.
pub fn kind_classes(kind: &KindInfo) -> Classes {
    classes!("word", family_class(kind.family), shape_class(kind.glyph))
}
