//! The controls on the canvas.

use yew::prelude::*;

use crate::player::{
    Action, GuideAction, MenuEntry, Player, add_buttons, direct_actions, guide, guide_tools, has_parts, part_buttons,
    restart_buttons,
};
use crate::scene::{Point, Target};
use crate::ui::components::widgets::Button;
use crate::ui::hooks::{MenuKind, use_language, use_overlay, use_selector, use_session, use_session_handle};

use super::parts::Parts;

/// The room that the actions need beside a node, in canvas pixels. Without it on the right, they go to the left.
const ACTIONS_WIDTH: f32 = 190.0;
const PARTS_WIDTH: f32 = 380.0;

fn position_style(at: Point) -> String {
    format!("--x: {}px; --y: {}px", at.x as i32, at.y as i32)
}

#[component]
pub fn AddButtons() -> Html {
    let session = use_session_handle();
    let buttons = use_selector(add_buttons);
    let restarts = use_selector(restart_buttons);
    let act = |action: Action| {
        let session = session.clone();
        move |_| {
            session.dispatch(Action::Select(None));
            session.dispatch(action.clone());
        }
    };

    html! {
        <>
            for button in buttons {
                <span class="opening" ~style={position_style(button.at)}>
                    <Button text={button.label} onclick={act(button.action)} />
                </span>
            }
            for button in restarts {
                <span class="opening restart" ~style={position_style(button.at)}>
                    <Button text="Restart" label={button.label} onclick={act(button.action)} />
                </span>
            }
        </>
    }
}

#[derive(Properties, PartialEq)]
pub struct DirectActionsProps {
    /// Offers only the actions that the open lesson step allows.
    pub is_step: bool,
}

/// The buttons that lead to a group's parts, and the actions or the parts of the selection.
#[component]
pub fn DirectActions(&DirectActionsProps { is_step }: &DirectActionsProps) -> Html {
    let session = use_session_handle();
    let buttons = use_selector(|player| if player.is_in_play() { part_buttons(player) } else { Vec::new() });
    let selected = use_selector(|player| player.view().selected);
    let parts_of = use_state_eq(|| None);
    use_effect_with(selected, {
        let parts_of = parts_of.clone();
        let session = session.clone();
        move |_| {
            if *parts_of != session.player().view().selected {
                parts_of.set(None);
            }
        }
    });
    let open = |action: Action| {
        let session = session.clone();
        let parts_of = parts_of.clone();
        move |_| {
            if let Action::Select(target) = action {
                parts_of.set(target);
            }
            session.dispatch(action.clone());
        }
    };

    html! {
        <>
            for button in buttons {
                <span key={button.label.clone()} class="opening add-part" ~style={position_style(button.at)}>
                    <Button label={button.label.clone()} title={button.label.clone()} onclick={open(button.action)} />
                </span>
            }
            <ActionMenu {is_step} shows_parts={selected.is_some() && *parts_of == selected} onparts={open(Action::Select(selected))} />
        </>
    }
}

#[derive(Properties, PartialEq)]
struct ActionMenuProps {
    is_step: bool,
    shows_parts: bool,
    onparts: Callback<MouseEvent>,
}

/// The likeliest actions on the selected node or link, beside it.
#[component]
fn ActionMenu(ActionMenuProps { is_step, shows_parts, onparts }: &ActionMenuProps) -> Html {
    let lang = use_language();
    let overlay = use_overlay();
    let stage = crate::ui::hooks::use_stage();
    let session = use_session();
    let player = session.player();
    let world = &player.timeline().run().world;
    let place = |target| match target {
        Target::Node(id) => {
            let half_width = player.card(id).map(|(_, half)| half.x).or(player.node_radius(id))?;
            Some((player.node_position(id)?, half_width, world.name(id).to_owned()))
        }
        Target::Link(a, b) => {
            let middle = player.node_position(a)?.mix(player.node_position(b)?, 0.5);
            Some((middle, 0.0, format!("{} – {}", world.name(a), world.name(b))))
        }
        Target::Flight(_) => None,
    };
    // A link, a view or a violation selects a node only to point at it.
    let is_wanted = *shows_parts
        || stage.clicked() == player.view().selected
        || (*is_step || player.is_in_play()) && !player.has_tools();
    if !is_wanted || overlay.current().is_some() || player.timeline().document().is_recording() {
        return Html::default();
    }
    let Some(mut target) = player.view().selected else { return Html::default() };
    // A click on a step's busy link usually hits a message.
    if let Target::Flight(record) = target
        && let Some(sent) = world.flight(record)
        && *is_step
    {
        target = Target::Link(sent.from.min(sent.to), sent.from.max(sent.to));
    }
    let entries = if *is_step { step_actions(&player, target) } else { direct_actions(&player, target) };
    if *is_step && entries.is_empty() {
        return Html::default();
    }
    let Some((at, half_width, name)) = place(target) else { return Html::default() };
    let is_left = at.x + half_width + if *shows_parts { PARTS_WIDTH } else { ACTIONS_WIDTH } > player.view().width
        && at.x > player.view().width / 2.0;
    // A link's tooltip is above it.
    let is_link = matches!(target, Target::Link(..));
    let edge = Point::new(if is_left { at.x - half_width } else { at.x + half_width }, at.y);

    let item = |entry: MenuEntry| {
        let (session, action) = (session.clone(), entry.action_or_notice());
        let stage = stage.clone();
        let onclick = move |_| {
            stage.dismiss_actions();
            session.dispatch(action.clone());
        };
        html! {
            <Button text={entry.label} disabled={entry.idle.is_some()} {onclick}>
                if let Some(key) = entry.key { <kbd aria-hidden="true">{ key }</kbd> }
            </Button>
        }
    };

    html! {
        <div
            class={classes!("direct-actions", shows_parts.then_some("parts"), is_left.then_some("left"), is_link.then_some("below"))}
            ~style={position_style(edge)}
            role="group"
            aria-label={lang.attr("Actions")}
        >
            <b>{ name }</b>
            if *shows_parts { <Parts {target} /> } else { { for entries.into_iter().map(item) } }
            if !*shows_parts && !*is_step {
                if !player.is_in_play() && !player.has_tools() { <crate::ui::components::follow::FollowButton {target} /> }
                if player.is_in_play() && has_parts(player.timeline()) { <Button text="Add or remove a part…" onclick={onparts} /> }
                <Button class="more" text="More…" onclick={overlay.dropdown_callback(MenuKind::context(Some(target)))} />
            }
        </div>
    }
}

/// Returns a step's tools for a target. The step's own action comes first, because the menu hides its button.
fn step_actions(player: &Player, target: Target) -> Vec<MenuEntry> {
    let mut entries = guide_tools(player, target);
    if let Some(own) = player.guided_step().and_then(|step| step.action.as_ref())
        && guide(player).and_then(|model| model.anchor).map(Target::Node) == Some(target)
    {
        entries.retain(|entry| entry.label != own.label);
        let action = Action::Guide(GuideAction::Act);
        entries.insert(0, MenuEntry::new(&own.label, None, action));
    }
    entries
}
