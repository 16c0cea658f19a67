//! The state of the selected node, link or message, and the actions on it.

use yew::prelude::*;

use crate::player::{self, Action, FieldModel, InboxItem, MenuEntry, Player};
use crate::scenario::SimAction;
use crate::scene::Target;
use crate::ui::components::widgets::{Button, Field, family_class};
use crate::ui::hooks::{MenuKind, use_language, use_overlay, use_session, use_session_handle};

use super::chart::Chart;

/// A multiple selection is summarized after this many names.
const MAX_NAMES: usize = 8;
/// A longer value takes a whole row.
const MAX_SHORT_VALUE_LEN: usize = 14;
/// The shortcuts of the actions in the first row: kill, restart, pause, slow down, cut and hold.
const COMMON_KEYS: [char; 6] = ['k', 'r', 'p', 's', 'c', 'h'];
/// With more top-level actions than this, the uncommon ones are only in the menu.
const MAX_EXPANDED_ACTIONS: usize = 4;

#[component]
pub fn Inspector() -> Html {
    let lang = use_language();
    let session = use_session();
    let player = session.player();
    let Some(model) = player.view().selected.and_then(|target| player::inspector(&player, target)) else {
        return html! { <p class="empty">{ lang.text("Click a node, link or message to inspect it.") }</p> };
    };

    let attributes = html! {
        // Two columns would interleave the directions of a link.
        <dl class={classes!(matches!(model.target, Target::Link(..)).then_some("one-column"))}>
            for (name, value) in &model.lines {
                <dt class={classes!((value.len() > MAX_SHORT_VALUE_LEN).then_some("long"))}>{ lang.text(name) }</dt>
                <dd>{ lang.text(value) }</dd>
            }
        </dl>
    };
    let relation = match model.target {
        Target::Node(_) => "connected to",
        Target::Link(..) => "between",
        Target::Flight(_) => "caused by",
    };
    let related = html! {
        if !model.wired.is_empty() {
            <p class="wired">
                <span>{ lang.text(relation) }</span>
                for other in &model.wired {
                    <Button text={other.told.clone()} onclick={session.callback(Action::Select(Some(other.target)))} />
                }
            </p>
        }
    };

    html! {
        <div id="inspector" class="inspector">
            <h2 class={classes!(model.family.map(family_class))}>
                { lang.text(&model.title) }
                <span class={classes!("state", if model.well { "well" } else { "ill" })}>
                    { lang.text(&model.state) }
                </span>
            </h2>
            <p class="kind">{ lang.text(&model.kind) }</p>
            if player.view().also.len() > 1 { <p class="several">{ lang.text(&selection_summary(&player)) }</p> }
            // A message's cause matters more than its timestamps.
            if matches!(model.target, Target::Flight(_)) {
                <Actions entries={model.entries} target={model.target} />
                { related }{ attributes }
            } else {
                { attributes }
                <Actions entries={model.entries} target={model.target} />
                { related }
            }
            if !model.log.is_empty() {
                <ol class="cells" aria-label={lang.attr("log")}>
                    for entry in &model.log {
                        <li class={classes!("cell", (!entry.settled).then_some("open"))}>{ lang.text(&entry.text) }</li>
                    }
                </ol>
            }
            if !model.kept.is_empty() { <Queue items={model.kept} omitted={model.more} /> }
            <div>for model in model.charts { <Chart {model} /> }</div>
            if !model.fields.is_empty() { <NodeSettings node={model.title} fields={model.fields} /> }
        </div>
    }
}

fn selection_summary(player: &Player) -> String {
    let world = &player.timeline().run().world;
    let names: Vec<_> = player.selected_nodes().iter().take(MAX_NAMES).map(|id| world.name(*id)).collect();
    match (names.join(", "), player.selected_nodes().len() - names.len()) {
        (names, 0) => tr!("Selected: {names}. Actions apply to all of them."),
        (names, count) => tr!("Selected: {names} and {count} more. Actions apply to all of them."),
    }
}

#[derive(Properties, PartialEq)]
struct ActionsProps {
    target: Target,
    entries: Vec<MenuEntry>,
}

/// One row of common actions. The others are in the context menu.
#[component]
fn Actions(ActionsProps { entries, target }: &ActionsProps) -> Html {
    let overlay = use_overlay();
    let session = use_session_handle();

    let button = |entry: &MenuEntry| {
        let title = entry.key.map_or_else(|| entry.label.to_string(), |key| tr!("{} ({key})", entry.label));
        html! {
            <Button
                text={entry.label.clone()}
                title={entry.idle.clone().unwrap_or(title)}
                disabled={entry.idle.is_some()}
                onclick={session.callback(entry.action_or_notice())}
            />
        }
    };
    let is_common = |entry: &&MenuEntry| {
        entry.group.is_empty()
            && (entries.len() <= MAX_EXPANDED_ACTIONS
                || entry.idle.is_none() && entry.key.is_some_and(|key| COMMON_KEYS.contains(&key)))
    };

    html! {
        <div class="actions">
            { for entries.iter().filter(is_common).map(button) }
            <crate::ui::components::follow::FollowButton target={*target} />
            if entries.iter().any(|entry| !is_common(&entry)) {
                <Button text="More…" onclick={overlay.dropdown_callback(MenuKind::Target(*target))} />
            }
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct QueueProps {
    items: Vec<InboxItem>,
    omitted: usize,
}

/// The requests that a node is serving or has queued.
#[component]
fn Queue(QueueProps { items, omitted }: &QueueProps) -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let class = |item: &InboxItem| classes!("cell", (!item.served).then_some("open"));

    html! {
        <ol class="kept" aria-label={lang.attr("Requests in service and in the queue")}>
            for item in items {
                <li>
                    if let Some(record) = item.message {
                        <Button
                            class={class(item)}
                            text={item.name}
                            onclick={session.callback(Action::Select(Some(Target::Flight(record))))}
                        />
                    } else {
                        <span class={class(item)}>{ lang.text(item.name) }</span>
                    }
                    <span>{ lang.text(&item.told) }</span>
                </li>
            }
            if *omitted > 0 { <li>{ lang.text(&tr!("and {omitted} more")) }</li> }
        </ol>
    }
}

#[derive(Properties, PartialEq)]
struct NodeSettingsProps {
    node: AttrValue,
    fields: Vec<FieldModel>,
}

#[component]
fn NodeSettings(NodeSettingsProps { node, fields }: &NodeSettingsProps) -> Html {
    let lang = use_language();
    let session = use_session_handle();
    let set = |field: &'static str| {
        let node = node.to_string();
        session.callback_with(move |value| {
            Action::Act(SimAction::Set { node: node.clone(), field: field.to_owned(), value })
        })
    };

    html! {
        <details class="settings">
            <summary>{ lang.text("Settings") }</summary>
            for field in fields {
                <Field
                    key={field.name}
                    model={field.clone()}
                    title={field.label.clone()}
                    onchange={set(field.name)}
                />
            }
        </details>
    }
}
