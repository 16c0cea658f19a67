//! Searchable lists of the components and checks that can be added.

use yew::prelude::*;

use crate::editor::{EditCommand, Preset, compatible_kinds};
use crate::model::KindInfo;
use crate::ui::browser::dom;
use crate::ui::components::widgets::kind_classes;
use crate::ui::hooks::{use_autofocus, use_edit, use_language, use_session_handle};

use super::controls::{Card, add_component};

#[component]
pub fn ComponentCatalog() -> Html {
    let lang = use_language();
    let edit = use_edit();
    let session = use_session_handle();
    let query = use_state(String::new);
    let categories = session.player().editor().map(|editor| editor.component_catalog(&query)).unwrap_or_default();

    let card = |kind: &&'static KindInfo| {
        let partners: Vec<_> = compatible_kinds(kind).map(|partner| partner.title).collect();
        let works_with = if partners.is_empty() {
            "Works on its own.".to_owned()
        } else {
            tr!("Works with: {}.", partners.join(", "))
        };
        html! {
            <li>
                <button class="card" data-kind={kind.name} onclick={add_component(&edit, &session, kind)}>
                    <b class={kind_classes(kind)}>{ lang.text(Preset::for_kind(kind.name).map_or(kind.title, |preset| preset.title)) }</b>
                    <span>{ lang.text(kind.about) }</span>
                    <small>{ lang.text(&works_with) }</small>
                </button>
            </li>
        }
    };

    html! {
        <>
            <SearchField label="Find a component" query={&query} />
            <div class="shelves">
                if categories.is_empty() { <p class="about">{ lang.text("No component matches.") }</p> }
                for category in &categories {
                    <section key={category.title}>
                        <h3>{ lang.text(category.title) }</h3>
                        <ul class="cards">{ for category.kinds.iter().map(card) }</ul>
                    </section>
                }
            </div>
        </>
    }
}

#[component]
pub fn CheckCatalog() -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let query = use_state(String::new);
    let checks = session.player().editor().map(|editor| editor.check_catalog(&query)).unwrap_or_default();

    let cards = |suggested: bool| {
        html! {
            <ul class="cards">
                for check in checks.iter().filter(|entry| entry.near == suggested).map(|entry| entry.check) {
                    <Card
                        title={check.brief}
                        description={check.promise}
                        edit={EditCommand::Promise(check.name.to_owned())}
                    />
                }
            </ul>
        }
    };

    html! {
        <>
            <SearchField label="Find a property" query={&query} />
            <ul class="cards">
                <Card
                    title="Custom property"
                    description="Define an invariant, a liveness property or a conservation law."
                    edit={EditCommand::Add("checks".to_owned())}
                />
            </ul>
            <div class="shelves">
                if checks.iter().any(|entry| entry.near) { <h3>{ lang.text("Suggested for your components") }</h3> }
                { cards(true) }
                <h3>{ lang.text("All properties") }</h3>
                { cards(false) }
            </div>
        </>
    }
}

#[derive(Properties, PartialEq)]
struct SearchFieldProps {
    label: AttrValue,
    query: UseStateHandle<String>,
}

/// Takes the focus, so that typing searches instead of triggering shortcuts.
#[component]
fn SearchField(SearchFieldProps { label, query }: &SearchFieldProps) -> Html {
    let label = use_language().attr(label);
    let input = use_node_ref();
    use_autofocus(&input);

    html! {
        <input
            ref={input}
            type="search"
            class="search"
            placeholder={&label}
            aria-label={&label}
            value={(**query).clone()}
            oninput={query.setter().to_callback().reform(|event: InputEvent| dom::input_value(&event))}
        />
    }
}
