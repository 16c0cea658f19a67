//! Remembers the runs that the user has left: the other side of the mode switch, the grown system and the latest run.

use std::cell::RefCell;
use std::rc::Rc;

use gloo::storage::LocalStorage;
use yew::platform::spawn_local;

use crate::link;
use crate::player::{Action, Player};
use crate::scenario::{DEFAULT_SCENARIO, Document, GROW_SCENARIO};
use crate::ui::browser::storage::OptionalStorage;
use crate::ui::session::Session;

use super::snapshot::Snapshot;

/// Holds `[title, snapshot]`.
const LATEST_KEY: &str = "faultline.latest";
const GROWN_KEY: &str = "faultline.grown";

const MAX_SIDES: usize = 16;

/// A scenario's run in its lesson, or in Play.
struct Side {
    document: Rc<Document>,
    is_lesson: bool,
    is_modified: bool,
    snapshot: Snapshot,
}

thread_local! {
    /// The latest is first.
    static SIDES: RefCell<Vec<Side>> = const { RefCell::new(Vec::new()) };
}

pub fn is_front_page(player: &Player) -> bool {
    player.timeline().document().name == DEFAULT_SCENARIO && player.is_guided() && player.lesson_step() == 0
}

/// Takes note of the open run, whose snapshot this is.
pub(super) fn remember(player: &Player, snapshot: &Snapshot) {
    let document = player.timeline().document();
    if !is_front_page(player) {
        LocalStorage::write(LATEST_KEY, &(document.title.clone(), snapshot.clone()));
    }
    if player.is_guided() || player.is_in_play() {
        let side = Side {
            document: document.clone(),
            is_lesson: player.is_guided(),
            is_modified: player.is_modified(),
            snapshot: snapshot.clone(),
        };
        SIDES.with_borrow_mut(|sides| {
            sides.retain(|other| other.is_lesson != side.is_lesson || other.document != side.document);
            sides.insert(0, side);
            sides.truncate(MAX_SIDES);
        });
    }
}

/// Returns whether the run is the user's own system: a new one, or the saved one. One from a shared link is not.
pub(super) fn is_own_system(player: &Player) -> bool {
    if player.timeline().document().name != GROW_SCENARIO {
        return false;
    }
    let Some(first) = player.timeline().actions().first() else { return true };
    let saved = grown_system().and_then(|saved| link::read(saved.fragment()).ok());
    saved.is_some_and(|saved| saved.moment.acts.first() == Some(first))
}

/// Saves the user's own system. After Start over, the saved one stays until the first action.
pub(super) fn save_own_system(player: &Player, snapshot: &Snapshot) {
    if player.timeline().applied_count() > 0 {
        LocalStorage::write(GROWN_KEY, snapshot);
    }
}

pub(super) fn grown_system() -> Option<Snapshot> {
    LocalStorage::read(GROWN_KEY)
}

/// Returns the title and the snapshot of the run that the front page offers to continue.
pub fn latest() -> Option<(String, Snapshot)> {
    LocalStorage::read(LATEST_KEY)
}

/// Returns the run that the user left in Play if a lesson is open, and in the lesson otherwise.
pub fn other_side(player: &Player) -> Option<Snapshot> {
    let is_other =
        |side: &&Side| side.is_lesson != player.is_guided() && side.document == *player.timeline().document();
    SIDES.with_borrow(|sides| Some(sides.iter().find(is_other)?.snapshot.clone()))
}

/// Returns the latest run of a scenario, if the user has changed it.
pub fn changed_run(name: &str) -> Option<Snapshot> {
    SIDES.with_borrow(|sides| {
        let side = sides.iter().find(|side| side.document.name == name)?;
        side.is_modified.then(|| side.snapshot.clone())
    })
}

/// Opens a built-in scenario where the user left it, if they had changed its run, and otherwise from its start.
pub fn open(session: &Session, name: &str) {
    let mut left = changed_run(name);
    if name == GROW_SCENARIO {
        left = grown_system().or(left);
    }
    let is_open = session.player().timeline().document().name == name;
    match left {
        Some(snapshot) if !is_open => resume(session, snapshot),
        _ => session.dispatch(Action::Open(name.to_owned())),
    }
}

pub fn resume(session: &Session, snapshot: Snapshot) {
    let session = session.clone();
    spawn_local(async move {
        let mut player = snapshot.restore().await;
        // The drawer stays as it is now.
        player.dispatch(Action::Tools(player.pinned().is_some()));
        session.switch_to(player);
    });
}
