//! Context menus and dropdown menus.

use yew::prelude::*;

use crate::player::{self, MenuEntry, Player};
use crate::ui::browser::dom;
use crate::ui::hooks::{MenuAnchor, MenuKind, use_language, use_overlay, use_session};

/// The room reserved for the menu when keeping it inside the viewport, in pixels.
const WIDTH: usize = 260;
const ROW_HEIGHT: usize = 40;

/// The items that the arrow keys visit.
const VISIBLE_ITEMS: &str = ":is(button, a)";

#[derive(Properties, PartialEq)]
pub struct MenuProps {
    pub kind: MenuKind,
    pub anchor: MenuAnchor,
}

#[component]
pub fn Menu(&MenuProps { kind, anchor }: &MenuProps) -> Html {
    let lang = use_language();
    let overlay = use_overlay();
    let session = use_session();
    let menu = use_node_ref();
    let expanded = use_state_eq(String::new);
    use_effect_with((menu.clone(), kind), |(menu, _)| {
        if let Some(first) = dom::descendants(menu, "button:not([aria-disabled=true])").first() {
            dom::focus(first);
        }
    });

    // Ending a long press produces a click on whatever has appeared under the finger. Pointer clicks count only after
    // a new press. Keyboard clicks have a `detail` of 0.
    let awaits_press = use_state_eq(|| anchor.long_press);
    let onpointerdown = awaits_press.setter().to_callback().reform(|_| false);
    let on_item_click = Callback::from(move |(event, on_choose): (MouseEvent, Callback<()>)| {
        if !*awaits_press || event.detail() == 0 {
            on_choose.emit(());
        }
    });
    let guarded = |on_choose: Callback<()>| on_item_click.reform(move |event| (event, on_choose.clone()));

    let choose = Callback::from({
        let (overlay, session) = (overlay.clone(), session.clone());
        move |action| {
            overlay.close();
            session.dispatch(action);
        }
    });

    let entries = entries(kind, &session.player());
    let groups = group_names(entries.iter().map(|(entry, _)| entry));
    let items = |group: &str| -> Html {
        let item = |(entry, description): &(MenuEntry, &str)| {
            let action = entry.action_or_notice();
            html! {
                <button
                    role="menuitem"
                    aria-disabled={entry.idle.is_some().to_string()}
                    title={lang.attr(entry.idle.as_deref().unwrap_or(description))}
                    onclick={guarded(choose.reform(move |()| action.clone()))}
                >
                    <span>{ lang.text(&entry.label) }</span>
                    if let Some(key) = entry.key { <kbd>{ key }</kbd> }
                </button>
            }
        };
        entries.iter().filter(|(entry, _)| entry.group == group).map(item).collect()
    };

    let expand = |group: &str| {
        let next = if *expanded == group { String::new() } else { group.to_owned() };
        expanded.setter().to_callback().reform(move |()| next.clone())
    };

    let shortcuts: Vec<_> =
        entries.iter().filter_map(|(entry, _)| Some((entry.key?, entry.action_or_notice()))).collect();
    let onkeydown = {
        let (overlay, menu, choose) = (overlay.clone(), menu.clone(), choose.clone());
        move |event: KeyboardEvent| {
            match event.key().as_str() {
                "Escape" | "Tab" => overlay.close(),
                "ArrowDown" => move_focus(&menu, 1),
                "ArrowUp" => move_focus(&menu, -1),
                key => match shortcuts.iter().find(|(shortcut, _)| key.chars().eq([*shortcut])) {
                    Some((_, action)) if !dom::has_modifier(&event) => choose.emit(action.clone()),
                    _ => return,
                },
            }
            dom::consume(&event);
        }
    };
    let oncontextmenu = overlay.close_callback().reform(|event: MouseEvent| event.prevent_default());

    // The position assumes collapsed groups. If expanding one moved the menu, a second click would hit another item.
    let rows = groups.len() + entries.iter().filter(|(entry, _)| entry.group.is_empty()).count();
    let (x, y, height) = (anchor.position.0 as i64, anchor.position.1 as i64, 20 + ROW_HEIGHT * rows);
    let style =
        format!("left: max(4px, min({x}px, 100vw - {WIDTH}px)); --top: max(4px, min({y}px, 100dvh - {height}px))");

    html! {
        <>
            <div
                class="veil"
                onpointerdown={&onpointerdown}
                onclick={guarded(overlay.close_callback())}
                {oncontextmenu}
            />
            <div ref={menu} class="menu" role="menu" ~style={style} {onpointerdown} {onkeydown}>
                { items("") }
                for group in groups {
                    <div role="group">
                        <button
                            role="menuitem"
                            class="submenu"
                            aria-expanded={(*expanded == group).to_string()}
                            onclick={guarded(expand(group))}
                        >
                            { lang.text(group) }
                        </button>
                        if *expanded == group { { items(group) } }
                    </div>
                }
            </div>
        </>
    }
}

fn palette(player: &Player) -> Vec<(MenuEntry, &'static str)> {
    let (world, document) = (&player.timeline().run().world, player.timeline().document());
    let entries = player::palette(document).into_iter();
    entries.map(|(entry, description)| (entry.unless_fixed_size(world, document), description)).collect()
}

/// Returns the menu's entries, each with a description.
fn entries(kind: MenuKind, player: &Player) -> Vec<(MenuEntry, &'static str)> {
    let entries = match kind {
        MenuKind::Palette => return palette(player),
        MenuKind::Arrange => player::layout_menu(player),
        MenuKind::Target(target) => player::menu(player, target),
    };
    entries.into_iter().map(|entry| (entry, "")).collect()
}

/// Returns the distinct group names, in order of first appearance.
fn group_names<'a>(entries: impl IntoIterator<Item = &'a MenuEntry>) -> Vec<&'a str> {
    let mut names = Vec::new();
    for MenuEntry { group, .. } in entries {
        if !group.is_empty() && !names.contains(&group.as_str()) {
            names.push(group.as_str());
        }
    }
    names
}

fn move_focus(menu: &NodeRef, step: isize) {
    let items = dom::descendants(menu, VISIBLE_ITEMS);
    let current = items.iter().position(|item| dom::matches(item, ":focus"));
    let next = current.map_or(0, |index| (index as isize + step).rem_euclid(items.len() as isize) as usize);
    if let Some(item) = items.get(next) {
        dom::focus(item);
    }
}
