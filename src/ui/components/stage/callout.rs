//! The controls that the guided screen puts on the canvas.

use yew::prelude::*;

use crate::player::{Action, GuideAction, guide, guide_tools, is_button_below};
use crate::scenario::SimAction;
use crate::scene::{Point, Target};
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{NARROW, use_language, use_media_query, use_session, use_stage};

/// The room that a row of tools needs above a node, in canvas pixels. Without it, they go below the node.
const TOOLS_ROOM: f32 = 100.0;

fn position_style(at: Point, radius: f32) -> String {
    format!("--x: {}px; --y: {}px; --radius: {}px", at.x as i32, at.y as i32, radius as i32)
}

/// A ring around the node that the step acts on, and the step's button. The button is in the panel on a narrow
/// screen, and if it would cover a node or a link.
#[component]
pub fn Callout() -> Html {
    let session = use_session();
    let is_narrow = use_media_query(NARROW);
    let player = session.player();
    let anchor = guide(&player)
        .and_then(|model| model.anchor)
        .filter(|id| player.view().selected != Some(Target::Node(*id)) || !player.is_guided());
    let action = player.guided_step().and_then(|step| step.action.as_ref());
    let circle = anchor.and_then(|id| player.node_position(id).zip(player.node_radius(id)));
    let (Some((at, radius)), Some(action)) = (circle, action) else { return Html::default() };
    let is_below = anchor.and_then(|id| is_button_below(&player, id));
    let card =
        anchor.and_then(|id| player.card(id)).map(|(_, half_size)| format!("; --half-width: {}px", half_size.x as i32));
    let class = classes!("callout", (is_below == Some(true)).then_some("below"), card.is_some().then_some("card"));
    html! {
        <div {class} ~style={position_style(at, radius) + &card.unwrap_or_default()}>
            <i />
            if !is_narrow && is_below.is_some() {
                <Button class="act" text={action.label.clone()} onclick={session.callback(Action::Guide(GuideAction::Act))} />
            }
        </div>
    }
}

/// What the step lets the reader do to the selected node or link.
#[component]
pub fn SelectionTools() -> Html {
    let lang = use_language();
    let session = use_session();
    let player = session.player();
    let world = &player.timeline().run().world;
    let position = |id| player.node_position(id);
    // A click on a busy link usually hits a message.
    let link_of = |target| match target {
        Target::Flight(record) => {
            world.flight(record).map(|sent| Target::Link(sent.from.min(sent.to), sent.from.max(sent.to)))
        }
        other => Some(other),
    };
    let Some((target, at, name)) = player.view().selected.and_then(link_of).and_then(|target| match target {
        Target::Node(id) => Some((target, position(id)?, world.name(id).to_owned())),
        Target::Link(a, b) => {
            Some((target, position(a)?.mix(position(b)?, 0.5), format!("{} – {}", world.name(a), world.name(b))))
        }
        Target::Flight(_) => None,
    }) else {
        return Html::default();
    };
    let radius = if let Target::Node(id) = target { player.node_radius(id).unwrap_or(0.0) } else { 0.0 };
    let entries = guide_tools(&player, target);
    let is_anchor = guide(&player).and_then(|model| model.anchor).map(Target::Node) == Some(target);
    let action = player.guided_step().and_then(|step| step.action.as_ref()).filter(|_| is_anchor);
    let is_repeated = |label: &str| action.is_some_and(|action| action.label == label);
    if entries.is_empty() {
        return Html::default();
    }
    // A link's tooltip is above it.
    let prefers_below = matches!(target, Target::Link(..)) && at.y + TOOLS_ROOM < player.view().height;
    let is_below = prefers_below || at.y < radius + TOOLS_ROOM;

    html! {
        <div class={classes!("callout", is_below.then_some("below"))} ~style={position_style(at, radius)}>
            <div class="selection-tools" role="group" aria-label={lang.attr("Actions")}>
                <b>{ lang.text(&name) }</b>
                if let Some(action) = action {
                    <Button class="act" text={action.label.clone()} onclick={session.callback(Action::Guide(GuideAction::Act))} />
                }
                for entry in entries.iter().filter(|entry| !is_repeated(&entry.label)) {
                    <Button text={entry.label.clone()} disabled={entry.idle.is_some()} onclick={session.callback(entry.action_or_notice())} />
                }
            </div>
        </div>
    }
}

/// Draws and heals a partition.
#[component]
pub fn PartitionButtons() -> Html {
    let session = use_session();
    let stage = use_stage();
    let player = session.player();
    let heal = SimAction::HealAll {};
    let can_heal = heal.check(player.timeline().document(), &player.timeline().run().world).is_ok();
    let is_active = stage.draws_partition();

    html! {
        <>
            <Button text="Draw a partition" pressed={is_active} onclick={move |_| stage.set_draws_partition(!is_active)} />
            if can_heal { <Button text="Heal all links" onclick={session.callback(Action::Act(heal))} /> }
        </>
    }
}
