//! The regions of an architecture: their names, their faults, the delays between them, and a component's regions.

use yew::prelude::*;

use crate::editor::{EditCommand, RegionEdit};
use crate::player::region_faults;
use crate::scenario::{Document, Group, Region};
use crate::sim::Micros;
use crate::ui::hooks::{use_document, use_language, use_session_handle};
use crate::ui::i18n::Language;

use super::controls::{IconButton, TextField, fault_buttons, send};

/// The delays between more regions than this are only under All settings.
const MAX_PAIRED_REGIONS: usize = 8;

#[component]
pub fn Regions() -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let document = use_document();
    let regions = &document.regions;

    let region_row = |index: usize| {
        let name = &regions[index].name;
        let region = name.clone();
        let commit =
            Callback::from(move |name| EditCommand::Region(RegionEdit::Rename { region: region.clone(), name }));
        let remove = EditCommand::Region(RegionEdit::Remove { region: name.clone() });
        html! {
            <div role="group" aria-label={name.clone()}>
                <TextField path={format!("regions[{index}].name")} value={name.clone()} label="Name" {commit} />
                <IconButton symbol="×" label="Remove" edit={remove} />
                if document.is_design() { { fault_buttons(&session, region_faults(name).into()) } }
            </div>
        }
    };
    let delay_row = |(a, b): (usize, usize)| {
        let between = (regions[a].name.clone(), regions[b].name.clone());
        let label = tr!("Round trip {} ↔ {}", between.0, between.1);
        let round_trip = Micros(regions[a].delay_to(b).0 + regions[b].delay_to(a).0);
        let commit =
            Callback::from(move |text| EditCommand::Region(RegionEdit::RoundTrip { between: between.clone(), text }));
        html! {
            <label class="row">
                <span class="name">{ lang.text(&label) }</span>
                <TextField path={format!("regions[{a}].round_trip[{b}]")} value={round_trip.to_string()} {commit} />
            </label>
        }
    };
    let pairs = (0..regions.len().min(MAX_PAIRED_REGIONS)).flat_map(|b| (0..b).map(move |a| (a, b)));

    html! {
        if !regions.is_empty() {
            <section class="regions">
                <h3>{ lang.text("Regions") }</h3>
                { for (0..regions.len()).map(region_row) }
                { for pairs.map(delay_row) }
                <p class="about">{ lang.text("Drag a component into a region. Select it to run it in several.") }</p>
            </section>
        }
    }
}

/// Returns one checkbox per region, which says whether a group has replicas there.
pub fn region_choice(document: &Document, group: &Group, lang: Language, edit: &Callback<EditCommand>) -> Html {
    let checkbox = |region: &Region| {
        let checked = region.zones().iter().any(|zone| group.zones.contains(zone));
        let name = || region.name.clone();
        let toggle =
            RegionEdit::Move { group: group.name.clone(), from: checked.then(name), to: (!checked).then(name) };
        html! {
            <label class="tag">
                <input type="checkbox" {checked} onchange={send(edit, EditCommand::Region(toggle))} />{ name() }
            </label>
        }
    };

    html! {
        if !document.regions.is_empty() {
            <p class="tags">{ lang.text("Runs in") }{ for document.regions.iter().map(checkbox) }</p>
        }
    }
}
