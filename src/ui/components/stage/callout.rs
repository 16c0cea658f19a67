//! The controls that the guided screen puts on the canvas.

use yew::prelude::*;

use crate::player::{Action, GuideAction, guide, is_button_below};
use crate::scenario::SimAction;
use crate::scene::{Point, Target};
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{NARROW, use_media_query, use_session, use_stage};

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
