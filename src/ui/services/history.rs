//! Keeps the URL in step with the open scenario, and makes Back and Forward restore the user's work.
//!
//! A history entry's URL names only the scenario. The entry's state is an ID, under which a [`Snapshot`] is saved when
//! the user leaves it. The snapshot cannot live in the state itself, because Back and Forward give no chance to update
//! the entry that is being left.
//!
//! This module calls `History` directly. gloo's `BrowserHistory` throws when the browser rejects an update, and its
//! entry state does not survive a page load.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use gloo::events::EventListener;
use gloo::storage::SessionStorage;
use gloo::utils::{history, window};
use yew::platform::spawn_local;

use crate::link::{self, ViewState};
use crate::scenario::Document;
use crate::timeline::{Cursor, Moment};
use crate::ui::browser::storage::OptionalStorage;
use crate::ui::browser::{crash, url};
use crate::ui::session::{Event, Session, Subscription};

use super::open::open_url;
use super::snapshot::Snapshot;

/// Holds `[id, snapshot]` pairs, oldest first.
const STORAGE_KEY: &str = "faultline.history";

/// Chrome and Firefox keep this many history entries per tab.
const MAX_SNAPSHOTS: usize = 50;

type EntryId = u32;

/// Returns the snapshot of the current history entry from an earlier page load.
pub fn saved() -> Option<Snapshot> {
    Snapshots::load().get(current_id()?)
}

pub fn track(session: &Session) -> (Vec<EventListener>, Subscription) {
    let id = current_id().unwrap_or_else(new_id);
    tag_current_entry(id);
    let tracker = Rc::new(Tracker {
        session: session.clone(),
        id: Cell::new(id),
        href: RefCell::new(url::href()),
        document: RefCell::new(session.player().timeline().document().clone()),
        switching: Cell::new(false),
        loading: Cell::new(false),
        snapshots: RefCell::new(Snapshots::load()),
    });
    let listen = |event, handler: fn(&Rc<Tracker>)| {
        let tracker = tracker.clone();
        EventListener::new(&window(), event, move |_| {
            if !crash::is_shown() {
                handler(&tracker);
            }
        })
    };
    // `popstate` also fires when the user edits the fragment.
    let listeners = vec![listen("popstate", Tracker::on_navigation), listen("pagehide", |tracker| tracker.save())];
    let subscription = session.subscribe(move |event| match event {
        Event::BeforeSwitch => {
            tracker.save();
            tracker.switching.set(true);
        }
        Event::Updated => tracker.update_url(),
        _ => {}
    });
    (listeners, subscription)
}

/// Opens the link whenever the host page changes an embed's fragment. An embed never writes to the history.
pub fn follow_fragment(session: &Session) -> EventListener {
    let session = session.clone();
    EventListener::new(&window(), "hashchange", move |_| {
        if crash::is_shown() {
            return;
        }
        let session = session.clone();
        spawn_local(async move {
            let href = url::href();
            let player = open_url(true).await;
            if href == url::href() {
                session.switch_to(player);
            }
        });
    })
}

struct Tracker {
    session: Session,
    /// The current entry, its URL and its scenario.
    id: Cell<EntryId>,
    href: RefCell<String>,
    document: RefCell<Rc<Document>>,
    /// Whether the update in progress switches scenarios, as opposed to editing the current one.
    switching: Cell<bool>,
    /// Whether the player still shows the previous entry while the current one is fetched.
    loading: Cell<bool>,
    snapshots: RefCell<Snapshots>,
}

impl Tracker {
    fn save(&self) {
        if !self.loading.get() {
            self.snapshots.borrow_mut().insert(self.id.get(), Snapshot::capture(&self.session));
        }
    }

    /// Adds an entry if the user switched scenarios, and rewrites the current entry if the user edited the scenario.
    fn update_url(&self) {
        let switching = self.switching.take();
        let document = self.session.player().timeline().document().clone();
        let previous = self.document.replace(document.clone());
        if Rc::ptr_eq(&previous, &document) || previous == document {
            return;
        }
        let href = scenario_url(document);
        // A frame shares its history with the host page, whose Back button must keep working.
        // If the browser rejects the update, the app carries on with a stale URL.
        if switching && url::parent_window().is_none() {
            let id = new_id();
            if history().push_state_with_url(&id.into(), "", Some(&href)).is_ok() {
                self.id.set(id);
            }
        } else {
            let _ = history().replace_state_with_url(&self.id.get().into(), "", Some(&href));
        }
        self.href.replace(url::href());
        self.loading.set(false);
    }

    fn on_navigation(self: &Rc<Self>) {
        let same_url = self.href.replace(url::href()) == url::href();
        // Following a link to the current URL clears the entry's state but does not leave the entry.
        let id = current_id().unwrap_or_else(|| if same_url { self.id.get() } else { new_id() });
        tag_current_entry(id);
        if id == self.id.get() {
            return;
        }
        self.save();
        self.id.set(id);
        self.loading.set(true);
        spawn_local(self.clone().open_entry(id));
    }

    async fn open_entry(self: Rc<Self>, id: EntryId) {
        let snapshot = self.snapshots.borrow().get(id);
        let opened = match snapshot {
            Some(snapshot) => snapshot.restore(),
            None => open_url(false).await,
        };
        // The user may have moved on during a fetch.
        if self.id.get() == id && self.loading.take() {
            self.document.replace(opened.timeline().document().clone());
            self.session.update(|player| player.replace_with(opened));
        }
    }
}

/// The snapshots of recently left entries. They are kept in memory as well, in case storage is unavailable.
struct Snapshots(Vec<(EntryId, Snapshot)>);

impl Snapshots {
    fn load() -> Self {
        Self(SessionStorage::read(STORAGE_KEY).unwrap_or_default())
    }

    fn get(&self, id: EntryId) -> Option<Snapshot> {
        self.0.iter().find(|(other, _)| *other == id).map(|(_, snapshot)| snapshot.clone())
    }

    fn insert(&mut self, id: EntryId, snapshot: Snapshot) {
        self.0.retain(|(other, _)| *other != id);
        self.0.push((id, snapshot));
        if self.0.len() > MAX_SNAPSHOTS {
            self.0.remove(0);
        }
        SessionStorage::write(STORAGE_KEY, &self.0);
    }
}

fn current_id() -> Option<EntryId> {
    history().state().ok()?.as_f64().map(|id| id as EntryId)
}

/// IDs are random because they must not collide across page loads.
fn new_id() -> EntryId {
    (js_sys::Math::random() * f64::from(EntryId::MAX)) as EntryId
}

fn tag_current_entry(id: EntryId) {
    let _ = history().replace_state(&id.into(), "");
}

/// Returns the URL that opens `document` from its start. It keeps the current query, except for `src`.
fn scenario_url(document: Rc<Document>) -> String {
    let moment =
        Moment { seed: document.seed, document, settings: Vec::new(), acts: Vec::new(), cursor: Cursor::default() };
    let mut query = url::query_pairs();
    query.retain(|pair| !pair.starts_with("src="));
    let page = if query.is_empty() { url::base() } else { format!("{}?{}", url::base(), query.join("&")) };
    link::address(&page, &link::write(&moment, &ViewState::default()).fragment)
}
