//! The name and the replica count of the selected component, edited on the canvas.

use std::rc::Rc;

use yew::prelude::*;

use crate::editor::EditCommand;
use crate::player::Action;
use crate::scene::Target;
use crate::ui::browser::dom;
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{use_edit, use_language, use_session};

#[component]
pub fn GroupBar() -> Html {
    let lang = use_language();
    let session = use_session();
    let player = session.player();
    let Some(Target::Node(id)) = player.view().selected else { return Html::default() };
    let world = &player.timeline().run().world;
    let Some(index) = world.node(id).map(|node| node.template as usize) else { return Html::default() };
    let Some(group) = player.timeline().document().groups.get(index) else { return Html::default() };
    let positions = world.members(index).iter().filter_map(|id| player.node_position(*id));
    let Some(top) = positions.min_by(|a, b| a.y.total_cmp(&b.y)) else { return Html::default() };

    let set_count = |count: u32| {
        session.callback(Action::Edit(Rc::new(EditCommand::Write(format!("groups[{index}].count"), count.to_string()))))
    };

    html! {
        <div class="group-bar" ~style={format!("--x: {}px; --y: {}px", top.x, top.y)}>
            <NameField name={group.name.clone()} />
            <span role="group" aria-label={lang.attr("Replicas")}>
                <Button text="−" label="Remove a replica" disabled={group.count <= 1} onclick={set_count(group.count.max(2) - 1)} />
                <b>{ group.count }</b>
                <Button text="+" label="Add a replica" onclick={set_count(group.count + 1)} />
            </span>
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct NameFieldProps {
    name: AttrValue,
}

/// Does not subscribe to the session, because a render during playback would overwrite what is being typed.
#[component]
fn NameField(NameFieldProps { name }: &NameFieldProps) -> Html {
    let lang = use_language();
    let current = name.to_string();
    let onchange =
        use_edit().reform(move |event: Event| EditCommand::Rename(current.clone(), dom::input_value(&event)));

    html! { <input value={name} aria-label={lang.attr("Name")} spellcheck="false" autocomplete="off" {onchange} /> }
}
