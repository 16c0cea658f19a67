//! The editor's page for architectures: the palette, and the settings of the selected component or arrow.

use yew::prelude::*;

use crate::editor::{EditCommand, LinkForm, Page};
use crate::player::{Action, timed_faults};
use crate::scene::Target;
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{use_edit, use_editor_session, use_language, use_selector, use_tooltips};

use super::controls::{IconButton, TextField, fault_buttons, send};
use super::diagram::ImportGuesses;
use super::errors::ErrorSummary;
use super::palette::Palette;
use super::regions::{Regions, region_choice};
use super::rows::RowRenderer;

#[component]
pub fn DesignPage() -> Html {
    let lang = use_language();
    let edit = use_edit();
    let session = use_editor_session();
    let selected = use_selector(|player| player.view().selected);
    let player = session.player();
    let Some(editor) = player.editor() else { return Html::default() };
    let document = editor.document();

    html! {
        <>
            // The settings of a selection take the place of the guesses.
            if selected.is_none() { <ImportGuesses /> }
            <Palette />
            <SelectionForm />
            <Regions />
            <ErrorSummary />
            <section class="whole">
                <TextField path="title" value={document.title.clone()} class="title" label="Title" />
                <p>
                    for (index, objective) in editor.objectives() {
                        <Button class="way" text="+ " title="Add this property" onclick={send(&edit, EditCommand::Objective(index))}>
                            { lang.text(objective.title) }
                        </Button>
                    }
                    if document.regions.is_empty() && document.groups.iter().any(|group| group.position.is_some()) {
                        <Button class="way" text="Tidy the layout" onclick={send(&edit, EditCommand::Position(Vec::new()))} />
                    }
                    <Button id="all-settings" class="way" text="All settings" onclick={send(&edit, EditCommand::Turn(Page::Forms))} />
                </p>
            </section>
        </>
    }
}

#[component]
fn SelectionForm() -> Html {
    use_tooltips();
    // The buttons for faults and arrows refer to nodes, which an autoscaler adds and removes.
    use_selector(|player| player.timeline().run().world.nodes().count());
    let lang = use_language();
    let edit = use_edit();
    let session = use_editor_session();
    let selected = use_selector(|player| player.view().selected);
    let player = session.player();
    let Some(editor) = player.editor() else { return Html::default() };
    let rows = RowRenderer { lang, edit: &edit };

    let label = |group: &str| editor.document().display_name(group);
    let component = |id| {
        let name = player.group_of(id)?;
        let form = editor.component_form(name, &player.editor_suggestions())?;
        let group = editor.document().groups.iter().find(|group| group.name == name)?;
        let old_name = name.to_owned();
        let rename = Callback::from(move |name| EditCommand::Rename(old_name.clone(), name));
        let set_count = |count: u32| EditCommand::Write(format!("{}.count", form.at), count.to_string());
        let arrows = player.arrows_from(id);
        Some(html! {
            <section key={form.at.as_str()} class="selection">
                <h3 class="unseen"><span>{ label(name) }</span></h3>
                <div class="group-bar">
                    <TextField path={format!("{}.name", form.at)} value={label(name)} label="Name" commit={rename} />
                    <IconButton symbol="−" label="Remove a replica" disabled={group.count <= 1} edit={set_count(group.count.max(2) - 1)} />
                    <b>{ format!("×{}", group.count) }</b>
                    <IconButton symbol="+" label="Add a replica" edit={set_count(group.count + 1)} />
                    <Button class="way" text="Remove" onclick={send(&edit, EditCommand::Remove(form.at.clone()))} />
                </div>
                { fault_buttons(&session, timed_faults(&player, Target::Node(id))) }
                { region_choice(editor.document(), group, lang, &edit) }
                if !arrows.is_empty() {
                    <p class="about">
                        { lang.text("Dependencies") }{ " " }
                        for (callee, target) in arrows {
                            <Button class="way" onclick={session.callback(Action::Select(Some(target)))}>
                                { format!("→ {}", label(callee)) }
                            </Button>
                        }
                    </p>
                }
                { rows.contents(&form) }
            </section>
        })
    };
    let link = |a, b| {
        let LinkForm { ends: (from, to), is_call, is_shared, can_move_up, form } =
            editor.link_form(player.group_of(a)?, player.group_of(b)?, &player.editor_suggestions())?;
        Some(html! {
            <section key={form.at.as_str()} class="selection">
                <h3>
                    <span>{ format!("{} {} {}", label(&from), if is_call { '→' } else { '–' }, label(&to)) }</span>
                    if can_move_up {
                        <Button class="way" text="Call earlier" onclick={send(&edit, EditCommand::CallEarlier(from.clone(), to.clone()))} />
                    }
                    <Button class="way" text="Remove" onclick={send(&edit, EditCommand::Remove(form.at.clone()))} />
                </h3>
                { fault_buttons(&session, timed_faults(&player, Target::Link(a, b))) }
                if is_shared {
                    <p class="about">{ lang.text(&tr!("All arrows of “{from}” have the same timeout, retries and policy.", from = label(&from))) }</p>
                }
                { rows.contents(&form) }
            </section>
        })
    };
    let form = match selected {
        Some(Target::Node(id)) => component(id),
        Some(Target::Link(a, b)) => link(a, b),
        _ => None,
    };
    form.unwrap_or_else(|| html! { <p class="about selection">{ lang.text("Select a component or an arrow to break it or change it.") }</p> })
}
