//! Keyboard shortcuts. Keys are named as in `KeyboardEvent.key`.

use crate::player::Player;
use crate::player::action::{Action, ChartAction, SelectionAction, TraceAction, ViewAction};
use crate::scene::Target;
use crate::views::ViewKind;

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
        "1" => Action::Look(ViewAction::Open(ViewKind::SpaceTime)),
        "2" => Action::Look(ViewAction::Open(ViewKind::Log)),
        "3" => Action::Look(ViewAction::Open(ViewKind::Trace)),
        "4" => Action::Look(ViewAction::Open(ViewKind::Charts)),
        "v" => match player.view().selected {
            Some(Target::Node(id)) => Action::Choose(SelectionAction::Also(id)),
            _ => return None,
        },
        "V" => Action::Choose(SelectionAction::All),
        "y" => Action::Choose(SelectionAction::Copy),
        "Y" => Action::Choose(SelectionAction::Paste),
        "Escape" if player.view().wire.is_some() => Action::Wire(None),
        "Escape" => Action::Select(None),
        _ => {
            let mut chars = key.chars();
            let letter = chars.next().filter(|_| chars.next().is_none())?;
            let entries = menu(player, player.view().selected?);
            entries.iter().find(|entry| entry.key == Some(letter))?.action_or_notice()
        }
    })
}

/// Returns the next (1) or previous (−1) link of the selected node, or of the selected link's first end.
fn next_link(player: &Player, delta: i64) -> Option<Target> {
    let (from, to) = match player.view().selected? {
        Target::Node(id) => (id, None),
        Target::Link(from, to) => (from, Some(to)),
        Target::Flight(_) => return None,
    };
    let links = &player.timeline().run().world.node(from)?.links;
    let current = links.iter().position(|link| Some(link.to) == to).map(|index| index as i64);
    let next = current.unwrap_or(if delta > 0 { -1 } else { 0 }) + delta;
    Some(Target::Link(from, links.get(next.rem_euclid(links.len().max(1) as i64) as usize)?.to))
}

/// Returns the action for a key in the space-time diagram.
pub fn space_time_key(player: &Player, key: &str, shift: bool) -> Option<Action> {
    let node = match player.view().selected {
        Some(Target::Node(node)) => Some(node),
        _ => None,
    };
    Some(Action::Look(match (key, shift, node) {
        ("ArrowUp", true, Some(node)) => ViewAction::Raise(node, -1),
        ("ArrowDown", true, Some(node)) => ViewAction::Raise(node, 1),
        ("ArrowUp", true, None) => ViewAction::Cause(-1),
        ("ArrowDown", true, None) => ViewAction::Cause(1),
        ("ArrowUp", false, _) => ViewAction::Next(-1),
        ("ArrowDown", false, _) => ViewAction::Next(1),
        ("PageUp", ..) => ViewAction::Scroll(-4),
        ("PageDown", ..) => ViewAction::Scroll(4),
        ("e", ..) => ViewAction::Events,
        ("o", ..) => ViewAction::Related,
        ("i", ..) => ViewAction::Zoom(0.5),
        ("u", ..) => ViewAction::Zoom(2.0),
        ("Delete" | "Backspace", _, Some(node)) => ViewAction::Hide(node),
        ("Home", true, _) => ViewAction::Reset,
        _ => return None,
    }))
}

/// Returns the action for a key in the trace view.
pub fn trace_key(key: &str, shift: bool) -> Option<Action> {
    Some(Action::Look(ViewAction::Trace(match (key, shift) {
        ("ArrowUp", false) => TraceAction::Row(-1),
        ("ArrowDown", false) => TraceAction::Row(1),
        ("ArrowUp", true) => TraceAction::Request(-1),
        ("ArrowDown", true) => TraceAction::Request(1),
        ("PageUp", _) => TraceAction::Scroll(-4),
        ("PageDown", _) => TraceAction::Scroll(4),
        ("l", _) => TraceAction::Slowest,
        ("o", _) => TraceAction::Everyone,
        ("i", _) => TraceAction::Zoom(0.5, None),
        ("u", _) => TraceAction::Zoom(2.0, None),
        ("Home", true) => TraceAction::Fit,
        ("End", _) => TraceAction::Last,
        _ => return None,
    })))
}

/// Returns the action for a key in the charts view.
pub fn charts_key(key: &str) -> Option<Action> {
    Some(Action::Look(ViewAction::Chart(match key {
        "ArrowLeft" => ChartAction::Step(-1),
        "ArrowRight" => ChartAction::Step(1),
        _ => return None,
    })))
}
