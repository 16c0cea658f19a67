//! Keeps the editor's draft in local storage.
//!
//! All tabs share one stored draft. A tab reads it when its editor opens and writes it only after changing it, so the
//! latest edit wins and a tab that edits nothing erases nothing.

use std::cell::RefCell;

use gloo::storage::{LocalStorage, SessionStorage};

use crate::ui::browser::storage::OptionalStorage;
use crate::ui::session::{Event, Session, Subscription};

/// Session storage holds a draft under the same key if version 0.1 left it there, or if local storage rejected it.
const STORAGE_KEY: &str = "faultline.draft";

pub fn track(session: &Session) -> Subscription {
    migrate();
    // The draft as last loaded or saved. Empty until this tab has one.
    let synced = RefCell::new(String::new());
    let handle = session.clone();
    session.subscribe(move |event| match event {
        Event::BeforeEdit if synced.borrow().is_empty() => {
            if let Some(stored) = load() {
                handle.with_player_mut(|player| player.load_draft(&stored));
                synced.replace(handle.player().save_draft());
            }
        }
        Event::Edited => {
            let draft = handle.player().save_draft();
            if !draft.is_empty() && draft != *synced.borrow() {
                save(&draft);
                synced.replace(draft);
            }
        }
        _ => {}
    })
}

/// Moves this tab's draft to local storage, unless that would overwrite another draft.
fn migrate() {
    if let Some(draft) = SessionStorage::read_text(STORAGE_KEY)
        && LocalStorage::read_text(STORAGE_KEY).is_none()
    {
        save(&draft);
    }
}

fn load() -> Option<String> {
    SessionStorage::read_text(STORAGE_KEY).or_else(|| LocalStorage::read_text(STORAGE_KEY))
}

fn save(draft: &str) {
    if LocalStorage::write_text(STORAGE_KEY, draft) {
        SessionStorage::remove(STORAGE_KEY);
    } else {
        SessionStorage::write_text(STORAGE_KEY, draft);
    }
}
