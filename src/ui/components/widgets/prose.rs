use yew::prelude::*;

use crate::model::{Family, Glyph, Kind, kind};
use crate::player::{Action, Wordy};
use crate::scene::family_name;
use crate::ui::hooks::{use_language, use_session_handle};

#[derive(Properties, PartialEq)]
pub struct ProseProps {
    pub parts: Vec<Wordy>,
}

/// Lesson text. A term that names a kind of component has that kind's color and shape, and highlights it on hover.
#[component]
pub fn Prose(ProseProps { parts }: &ProseProps) -> Html {
    let session = use_session_handle();
    let (parts, lang) = use_language().paragraph(parts);

    let render = |part: &Wordy| match part {
        Wordy::Plain(text) => html! { <span {lang}>{ text }</span> },
        Wordy::Kind(text, name, family) => html! {
            <b
                {lang}
                class={classes!("word", family_class(*family), kind(name).map(|kind| shape_class(kind.glyph)))}
                onpointerenter={session.callback(Action::Light(Some(name)))}
                onpointerleave={session.callback(Action::Light(None))}
            >
                { text }
            </b>
        },
    };
    parts.iter().map(render).collect()
}

/// Returns the class that gives text a component family's color.
pub fn family_class(family: Family) -> String {
    format!("of-{}", family_name(family))
}

/// Returns the classes that give a term a component kind's color and shape.
pub fn kind_classes(kind: &Kind) -> Classes {
    classes!("word", family_class(kind.family), shape_class(kind.glyph))
}

fn shape_class(glyph: Glyph) -> &'static str {
    match glyph {
        Glyph::Client => "shape-client",
        Glyph::Balancer => "shape-balancer",
        Glyph::Gateway => "shape-gateway",
        Glyph::Worker => "shape-worker",
        Glyph::Database => "shape-database",
        Glyph::Supervisor => "shape-supervisor",
    }
}
