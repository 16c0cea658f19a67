//! Records lesson progress, which the gallery displays.

use std::cell::RefCell;
use std::collections::BTreeMap;

use gloo::storage::LocalStorage;

use crate::ui::browser::storage::OptionalStorage;
use crate::ui::session::{Event, Session, Subscription};

/// Maps a scenario's name to the highest number of its tasks that the user has completed in one visit.
const STORAGE_KEY: &str = "faultline.lessons";

pub fn track(session: &Session) -> Subscription {
    let recorded = RefCell::new((String::new(), 0));
    let handle = session.clone();
    session.subscribe(move |event| {
        if !matches!(event, Event::Updated | Event::BeforeSwitch) {
            return;
        }
        let player = handle.player();
        let progress = (player.timeline().document().name.clone(), player.completed_task_count());
        if *recorded.borrow() != progress {
            record(&progress.0, progress.1);
            recorded.replace(progress);
        }
    })
}

fn record(scenario: &str, completed: usize) {
    let mut lessons: BTreeMap<String, usize> = LocalStorage::read(STORAGE_KEY).unwrap_or_default();
    if completed > lessons.get(scenario).copied().unwrap_or(0) {
        lessons.insert(scenario.to_owned(), completed);
        LocalStorage::write(STORAGE_KEY, &lessons);
    }
}
