//! Access to the session.

use std::rc::Rc;

use yew::prelude::*;

use crate::editor::EditCommand;
use crate::player::{Action, Player};
use crate::scenario::Document;
use crate::ui::session::{Event, Session};

/// Tests whether the player differs from what a component last showed.
type IsStale = Box<dyn Fn(&Player) -> bool>;

/// Renders the component again after an update of the session that makes it stale.
#[hook]
fn use_subscription(is_stale: IsStale) {
    let session = use_session_handle();
    let render = use_force_update();
    let latest = use_mut_ref(|| None::<IsStale>);
    latest.replace(Some(is_stale));
    // Subscribing during the first render, not in an effect, catches the updates from the children's effects.
    use_memo(session, |session| {
        let handle = session.clone();
        session.subscribe(move |event| {
            if event == Event::Updated && latest.borrow().as_ref().is_some_and(|is_stale| is_stale(&handle.player())) {
                render.force_update();
            }
        })
    });
}

/// Returns a value from the player, and renders the component again only when that value changes.
#[hook]
pub fn use_selector<T: Clone + PartialEq + 'static>(select: fn(&Player) -> T) -> T {
    let value = select(&use_session_handle().player());
    let shown = value.clone();
    use_subscription(Box::new(move |player| select(player) != shown));
    value
}

/// Selects the running document. Documents are immutable, so they are compared by identity.
#[hook]
pub fn use_document() -> Rc<Document> {
    let document = use_session_handle().player().timeline().document().clone();
    let shown = document.clone();
    use_subscription(Box::new(move |player| !Rc::ptr_eq(player.timeline().document(), &shown)));
    document
}

/// Returns the session for a component that shows the editor, which changes with each edit but not during playback.
#[hook]
pub fn use_editor_session() -> Session {
    use_selector(Player::edit_count);
    use_session_handle()
}

/// Returns the session for a component that follows the run, such as the clock or a chart. It renders again after each
/// action, and a few times per second during playback. Any other component should use [`use_selector`].
#[hook]
pub fn use_session() -> Session {
    use_subscription(Box::new(|_| true));
    use_session_handle()
}

/// Returns the session without subscribing to it, for components that use it only in callbacks.
#[hook]
pub fn use_session_handle() -> Session {
    use_context().expect("the app provides the session")
}

/// Returns a callback that sends an edit to the scenario editor.
#[hook]
pub fn use_edit() -> Callback<EditCommand> {
    use_session_handle().callback_with(|editing| Action::Edit(Rc::new(editing)))
}
