//! Keyboard shortcuts. Keys are named as in `KeyboardEvent.key`.

use crate::player::Player;
use crate::player::action::{Action, Charting, Choosing, Looking, Tracing};
use crate::scene::Target;
use crate::views::Kind;

use super::menu::menu;

/// Returns the action for a key on the main canvas. Other letters choose an entry from the selected item's menu.
pub fn key_action(player: &Player, key: &str, shift: bool) -> Option<Action> {
    Some(match key {
        " " => Action::Toggle,
        "." => Action::StepOn,
        "," => Action::StepBack,
        "+" | "=" => Action::Gear(1),
        "-" | "_" => Action::Gear(-1),
        "ArrowRight" if shift => Action::Skip(5),
        "ArrowLeft" if shift => Action::Skip(-5),
        "ArrowRight" => Action::Skip(1),
        "ArrowLeft" => Action::Skip(-1),
        "ArrowDown" => Action::Select(Some(next_link(player, 1)?)),
        "ArrowUp" => Action::Select(Some(next_link(player, -1)?)),
        "Home" | "0" => Action::Seek(crate::sim::Time::ZERO),
        "z" => Action::Undo,
        "Z" => Action::Redo,
        "<" => Action::PlayBack,
        "[" => Action::Jump(false),
        "]" => Action::Jump(true),
        "*" => Action::Bookmark,
        "H" => Action::Hunt,
        "f" => Action::Fit,
        "1" => Action::Look(Looking::Open(Kind::SpaceTime)),
        "2" => Action::Look(Looking::Open(Kind::Log)),
        "3" => Action::Look(Looking::Open(Kind::Trace)),
        "4" => Action::Look(Looking::Open(Kind::Charts)),
        "v" => match player.view().selected {
            Some(Target::Node(id)) => Action::Choose(Choosing::Also(id)),
            _ => return None,
        },
        "V" => Action::Choose(Choosing::All),
        "y" => Action::Choose(Choosing::Copy),
        "Y" => Action::Choose(Choosing::Paste),
        "Escape" if player.view().wire.is_some() => Action::Wire(None),
        "Escape" => Action::Select(None),
        _ => {
            let mut chars = key.chars();
            let letter = chars.next().filter(|_| chars.next().is_none())?;
            let entries = menu(player, player.view().selected?);
            entries.iter().find(|entry| entry.key == Some(letter))?.chosen()
        }
    })
}

/// Returns the next (1) or previous (−1) link of the selected node, or of the selected link's first end.
fn next_link(player: &Player, by: i64) -> Option<Target> {
    let (from, to) = match player.view().selected? {
        Target::Node(id) => (id, None),
        Target::Link(from, to) => (from, Some(to)),
        Target::Flight(_) => return None,
    };
    let links = &player.timeline().run().world.node(from)?.links;
    let here = links.iter().position(|link| Some(link.to) == to).map(|place| place as i64);
    let next = here.unwrap_or(if by > 0 { -1 } else { 0 }) + by;
    Some(Target::Link(from, links.get(next.rem_euclid(links.len().max(1) as i64) as usize)?.to))
}

/// Returns the action for a key in the space-time diagram.
pub fn view_key(player: &Player, key: &str, shift: bool) -> Option<Action> {
    let node = match player.view().selected {
        Some(Target::Node(node)) => Some(node),
        _ => None,
    };
    Some(Action::Look(match (key, shift, node) {
        ("ArrowUp", true, Some(node)) => Looking::Raise(node, -1),
        ("ArrowDown", true, Some(node)) => Looking::Raise(node, 1),
        ("ArrowUp", true, None) => Looking::Cause(-1),
        ("ArrowDown", true, None) => Looking::Cause(1),
        ("ArrowUp", false, _) => Looking::Next(-1),
        ("ArrowDown", false, _) => Looking::Next(1),
        ("PageUp", ..) => Looking::Scroll(-4),
        ("PageDown", ..) => Looking::Scroll(4),
        ("e", ..) => Looking::Events,
        ("o", ..) => Looking::Related,
        ("i", ..) => Looking::Zoom(0.5),
        ("u", ..) => Looking::Zoom(2.0),
        ("Delete" | "Backspace", _, Some(node)) => Looking::Hide(node),
        ("Home", true, _) => Looking::Reset,
        _ => return None,
    }))
}

/// Returns the action for a key in the trace view.
pub fn trace_key(key: &str, shift: bool) -> Option<Action> {
    Some(Action::Look(Looking::Trace(match (key, shift) {
        ("ArrowUp", false) => Tracing::Row(-1),
        ("ArrowDown", false) => Tracing::Row(1),
        ("ArrowUp", true) => Tracing::Request(-1),
        ("ArrowDown", true) => Tracing::Request(1),
        ("PageUp", _) => Tracing::Scroll(-4),
        ("PageDown", _) => Tracing::Scroll(4),
        ("l", _) => Tracing::Slowest,
        ("o", _) => Tracing::Everyone,
        ("i", _) => Tracing::Zoom(0.5, None),
        ("u", _) => Tracing::Zoom(2.0, None),
        ("Home", true) => Tracing::Fit,
        ("End", _) => Tracing::Last,
        _ => return None,
    })))
}

/// Returns the action for a key in the charts view.
pub fn charts_key(key: &str) -> Option<Action> {
    Some(Action::Look(Looking::Chart(match key {
        "ArrowLeft" => Charting::Step(-1),
        "ArrowRight" => Charting::Step(1),
        _ => return None,
    })))
}
