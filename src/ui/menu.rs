//! Menus: what can be done to something, the palette, what one seldom needs of the page. A list of entries at a place, for
//! pointer and keys alike.

use std::rc::Rc;

use wasm_bindgen::JsCast;
use web_sys::{Event, KeyboardEvent};
use yew::virtual_dom::ListenerKind;

use crate::editor::Editing;
use crate::player::{self, Action, Entry, Player, palette};
use crate::scene::{Target, Theme};

use super::app::{Msg, Opens, Tab};
use super::dom::{El, Link, el, find_all, focus};
use super::hands::Hands;
use super::inspector::idle;

/// What a menu is for.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum MenuOf {
    /// Something on the stage.
    Target(Target),
    /// What can be placed.
    Palette,
    /// The stage itself: how all are arranged.
    Stage,
    /// The page: what the header has no room for, since one seldom needs it.
    Page,
}

/// Which menu, and where on the page.
#[derive(Clone, Debug, PartialEq)]
pub struct MenuAt {
    /// What it is for.
    pub of: MenuOf,
    /// From the left edge, in pixels.
    pub x: f64,
    /// From the upper edge, in pixels.
    pub y: f64,
}

/// What stands in it: entries, and a sentence about each.
fn entries(at: &MenuAt, player: &Player) -> Vec<(Entry, &'static str)> {
    match at.of {
        MenuOf::Stage => player::arrangements(player).into_iter().map(|entry| (entry, "")).collect(),
        MenuOf::Target(target) => player::menu(player, target).into_iter().map(|entry| (entry, "")).collect(),
        MenuOf::Palette => palette(player.timeline().document()),
        MenuOf::Page => Vec::new(),
    }
}

/// What one seldom needs of the page.
fn seldom(player: &Player, hands: &Rc<Hands>, link: &Link) -> Vec<El> {
    let seed = player.timeline().seed();
    // The next seed is a function of this one: what a button does must not depend on the day.
    let next = crate::sim::Stream::new(seed, crate::sim::Purpose::Faults).bits() & 0xffff;
    let dark = player.view().theme == Theme::Dark;
    let (theme, other) = if dark { ("Light theme", Theme::Light) } else { ("Dark theme", Theme::Dark) };
    let begin = Action::Edit(Rc::new(Editing::Begin));
    let entry = |id: &'static str, label: &str, title: &'static str, key: &str, msg: Msg| {
        let hands = hands.clone();
        el("button")
            .set("id", id)
            .set("role", "menuitem")
            .set("title", title)
            .asks(ListenerKind::onclick, link, move |event| (!hands.ends_press(event)).then(|| msg.clone()))
            .add(el("span").text(label))
            .all((!key.is_empty()).then(|| el("kbd").verbatim(key)))
    };
    vec![
        entry("begin", "New scenario", "Build a scenario of your own", "", Msg::Choose(begin)).tells(
            ListenerKind::onclick,
            link,
            Msg::Show(Tab::Lesson),
        ),
        entry(
            "reseed",
            "Another seed",
            "The run's luck: the same seed, the same run",
            &format!("{seed:x}"),
            Msg::Choose(Action::Reseed(next)),
        ),
        entry(
            "hunt",
            "Hunt for a failure",
            "Other luck and other faults, until a promise breaks",
            "H",
            Msg::Choose(Action::Hunt),
        ),
        entry("theme", theme, "How the page looks", "", Msg::Choose(Action::Theme(other))),
        entry("language", "Language", "Language", "文", Msg::Open(Opens::Languages)),
        entry("keys", "Keys and signs", "What keys do, and what the stage's signs mean", "?", Msg::Open(Opens::Help)),
        el("a").set("role", "menuitem").set("href", "gallery.html").text("All scenarios"),
    ]
}

/// How much room a menu gets to its right, and for each entry, in pixels.
const WIDTH: usize = 260;
const ROW: usize = 40;

/// The menu, over a veil that closes it.
pub fn menu(at: &MenuAt, player: &Player, hands: &Rc<Hands>, link: &Link) -> [El; 2] {
    let entries = entries(at, player);
    let headings = headings(entries.iter().map(|(entry, _)| entry));
    let seldom = if at.of == MenuOf::Page { seldom(player, hands, link) } else { Vec::new() };
    // Kept on the page as it is folded. What unfolds scrolls: if the menu moved, a second click would hit an entry.
    let rows = entries.iter().filter(|(entry, _)| entry.group.is_empty()).count() + seldom.len() + headings.len();
    let top = format!("max(4px, min({}px, 100dvh - {}px))", at.y as i64, 20 + ROW * rows);
    let left = format!("max(4px, min({}px, 100vw - {WIDTH}px))", at.x as i64);
    let keys: Vec<_> = entries.iter().filter_map(|(entry, _)| Some((entry.key?, entry.chosen()))).collect();
    let entry = |(entry, about): &(Entry, &'static str)| {
        let (action, hands) = (entry.chosen(), hands.clone());
        el("button")
            .asks(ListenerKind::onclick, link, move |event| {
                (!hands.ends_press(event)).then(|| Msg::Choose(action.clone()))
            })
            .set("role", "menuitem")
            .set("aria-disabled", idle(entry))
            .set("title", entry.idle.clone().unwrap_or_else(|| (*about).to_owned()))
            .add(el("span").text(&entry.label))
            .all(entry.key.map(|key| el("kbd").text(key.encode_utf8(&mut [0; 4]))))
    };
    let (veil, on_veil, on_menu) = (hands.clone(), hands.clone(), hands.clone());
    let shut = |event: &Event| {
        event.prevent_default();
        Some(Msg::Close)
    };
    [
        el("div")
            .class("veil")
            .asks(ListenerKind::onpointerdown, link, move |event| on_veil.other_touch(event))
            .asks(ListenerKind::onclick, link, move |event| (!veil.ends_press(event)).then_some(Msg::Close))
            .asks(ListenerKind::oncontextmenu, link, shut),
        el("div")
            .key("menu")
            .class("menu")
            .asks(ListenerKind::onpointerdown, link, move |event| on_menu.other_touch(event))
            .set("role", "menu")
            .set("data-left", left)
            .set("data-top", top)
            .all(seldom)
            .all(entries.iter().filter(|(entry, _)| entry.group.is_empty()).map(entry))
            .all(headings.iter().map(|group| {
                let inside = entries.iter().filter(|(entry, _)| entry.group == *group);
                el("details")
                    .set("role", "group")
                    .add(el("summary").set("role", "menuitem").text(group))
                    .all(inside.map(entry))
            }))
            .asks(ListenerKind::onkeydown, link, move |event| key(event, &keys)),
    ]
}

/// The headings of entries, each once, in their order.
pub fn headings<'e>(entries: impl Iterator<Item = &'e Entry>) -> Vec<&'e str> {
    let mut headings = Vec::new();
    for entry in entries.filter(|entry| !entry.group.is_empty()) {
        if !headings.contains(&&*entry.group) {
            headings.push(&*entry.group);
        }
    }
    headings
}

/// What can have the focus in a menu: entries, headings, and the entries under those that are unfolded.
const STOPS: &str = ".menu > button, .menu > a, .menu > details > summary, .menu > details[open] > button";

fn key(event: &Event, keys: &[(char, Action)]) -> Option<Msg> {
    let event: &KeyboardEvent = event.dyn_ref()?;
    let msg = match event.key().as_str() {
        "Escape" | "Tab" => Some(Msg::Close),
        "ArrowDown" => step(1),
        "ArrowUp" => step(-1),
        _ if event.ctrl_key() || event.meta_key() || event.alt_key() => return None,
        pressed => Some(Msg::Choose(keys.iter().find(|(key, _)| pressed.chars().eq([*key]))?.1.clone())),
    };
    event.prevent_default();
    event.stop_propagation();
    msg
}

/// Moves the focus among the entries.
fn step(by: i32) -> Option<Msg> {
    let buttons = find_all(STOPS);
    let now = buttons.iter().position(|button| matches!(button.matches(":focus"), Ok(true)));
    let next = now.map_or(0, |now| now as i32 + by).rem_euclid(buttons.len().max(1) as i32);
    focus(buttons.get(next as usize)?);
    None
}
