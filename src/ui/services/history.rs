//! Keeps the URL in step with the open scenario and what the user has done to it, and makes Back and Forward restore the user's work.
//!
//! Each scenario, guided step and mode has a history entry. Its state is an ID, under which a [`Snapshot`] is saved when
//! the user leaves it. The snapshot cannot live in the state itself, because Back and Forward give no chance to update
//! the entry that is being left.
//!
//! This module calls `History` directly. gloo's `BrowserHistory` throws when the browser rejects an update, and its
//! entry state does not survive a page load.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use gloo::events::EventListener;
use gloo::storage::SessionStorage;
use gloo::timers::callback::Timeout;
use gloo::utils::{history, window};
use web_sys::NavigationType;
use yew::platform::spawn_local;

use crate::editor::EditCommand;
use crate::link::{self, ViewState};
use crate::player::{Action, Player};
use crate::scenario::Document;
use crate::sim::{Time, Value};
use crate::timeline::{BranchId, Moment};
use crate::ui::browser::storage::OptionalStorage;
use crate::ui::browser::{crash, url};
use crate::ui::session::{Event, Session, Subscription};

use super::open::open_url;
use super::snapshot::Snapshot;
use super::{memory, reload};

/// Holds `[id, snapshot]` pairs, oldest first.
const STORAGE_KEY: &str = "faultline.history";

/// Chrome and Firefox keep this many history entries per tab.
const MAX_SNAPSHOTS: usize = 50;

/// Browsers limit how often a page may rewrite its URL, so it waits until a drag has rested this long.
const URL_DELAY_MS: u32 = 300;

type EntryId = u32;

/// Returns the snapshot of the current history entry from an earlier page load.
pub fn saved() -> Option<Snapshot> {
    Snapshots::load().get(current_id()?)
}

pub fn track(session: &Session) -> (Vec<EventListener>, Subscription) {
    let id = current_id().unwrap_or_else(new_id);
    tag_current_entry(id);
    // The URL of a reloaded page may be behind its run.
    let is_url_current = url::navigation_type() != Some(NavigationType::Reload);
    let tracker = Rc::new(Tracker {
        session: session.clone(),
        id: Cell::new(id),
        href: RefCell::new(url::href()),
        place: RefCell::new(Place::of(&session.player())),
        version: RefCell::new(RunVersion::of(&session.player()).filter(|_| is_url_current)),
        pending: RefCell::default(),
        is_own_system: Cell::new(memory::is_own_system(&session.player())),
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
    let listeners = vec![
        // This also fires when the user edits the fragment.
        listen("popstate", Tracker::on_navigation),
        listen("pagehide", |tracker| tracker.save()),
    ];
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
    /// The current entry, its URL and what it shows.
    id: Cell<EntryId>,
    href: RefCell<String>,
    place: RefCell<Place>,
    /// The run that the URL leads to, and the timer that updates the URL once the user stops changing the run.
    version: RefCell<Option<RunVersion>>,
    pending: RefCell<Option<Timeout>>,
    /// Whether the update in progress switches scenarios, as opposed to editing the current one.
    switching: Cell<bool>,
    /// Whether the player still shows the previous entry while the current one is fetched.
    loading: Cell<bool>,
    /// Whether the run is saved as the system that the user grows.
    is_own_system: Cell<bool>,
    snapshots: RefCell<Snapshots>,
}

impl Tracker {
    fn save(&self) {
        if !self.loading.get() {
            self.snapshots.borrow_mut().insert(self.id.get(), self.remember());
        }
    }

    fn remember(&self) -> Snapshot {
        let snapshot = Snapshot::capture(&self.session);
        memory::remember(&self.session.player(), &snapshot);
        if self.is_own_system.get() {
            memory::save_own_system(&self.session.player(), &snapshot);
        }
        snapshot
    }

    /// Adds an entry if the user switched scenarios, steps or modes, and rewrites the current entry after any other change.
    fn update_url(self: &Rc<Self>) {
        let switching = self.switching.take();
        let (place, version) = (Place::of(&self.session.player()), RunVersion::of(&self.session.player()));
        let has_new_version = self.version.replace(version.clone()) != version;
        if self.place.replace(place.clone()) != place {
            self.is_own_system.set(memory::is_own_system(&self.session.player()));
            self.write_url(switching);
        } else if has_new_version && !self.loading.get() {
            let tracker = Rc::downgrade(self);
            let write = move || tracker.upgrade().into_iter().for_each(|tracker| tracker.write_url(false));
            self.pending.replace(Some(Timeout::new(URL_DELAY_MS, write)));
        }
    }

    fn write_url(&self, switching: bool) {
        let href = current_url(&self.session.player());
        reload::remember_url();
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
        self.remember();
    }

    fn on_navigation(self: &Rc<Self>) {
        let same_url = self.href.replace(url::href()) == url::href();
        // Following a link to the current URL clears the entry's state but does not leave the entry.
        let id = current_id().unwrap_or_else(|| if same_url { self.id.get() } else { new_id() });
        tag_current_entry(id);
        if id == self.id.get() {
            return;
        }
        self.pending.take();
        self.save();
        self.id.set(id);
        self.loading.set(true);
        spawn_local(self.clone().open_entry(id));
    }

    async fn open_entry(self: Rc<Self>, id: EntryId) {
        let snapshot = self.snapshots.borrow().get(id);
        let has_editor = snapshot.as_ref().is_some_and(Snapshot::has_editor);
        let opened = match snapshot {
            Some(snapshot) => snapshot.restore().await,
            None => open_url(false).await,
        };
        // The user may have moved on during a fetch.
        if self.id.get() == id && self.loading.take() {
            self.is_own_system.set(memory::is_own_system(&opened));
            self.place.replace(Place { has_editor, ..Place::of(&opened) });
            self.version.replace(RunVersion::of(&opened));
            if has_editor {
                self.session.emit(Event::BeforeEdit);
            }
            self.session.update(|player| {
                player.replace_with(opened);
                if has_editor {
                    player.dispatch(Action::Edit(Rc::new(EditCommand::Begin)));
                }
            });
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

/// The scenario, step and mode of a history entry.
#[derive(Clone)]
struct Place {
    document: Rc<Document>,
    step: Option<usize>,
    is_in_play: bool,
    is_playground: bool,
    has_editor: bool,
}

impl Place {
    fn of(player: &Player) -> Place {
        Place {
            document: player.timeline().document().clone(),
            step: player.guided_step().map(|_| player.lesson_step()),
            is_in_play: player.has_play_frame(),
            is_playground: player.timeline().playground().is_some(),
            has_editor: player.editor().is_some(),
        }
    }
}

impl PartialEq for Place {
    fn eq(&self, other: &Place) -> bool {
        let mode = |place: &Place| (place.step, place.is_in_play, place.is_playground, place.has_editor);
        mode(self) == mode(other) && (Rc::ptr_eq(&self.document, &other.document) || self.document == other.document)
    }
}

/// What distinguishes one state of a changed run from another, as far as the URL follows it.
#[derive(Clone, PartialEq)]
struct RunVersion {
    branch: BranchId,
    action_count: usize,
    seed: u64,
    settings: Vec<(String, Value)>,
    has_tools: bool,
    is_comparing: bool,
    paused_at: Option<Time>,
}

impl RunVersion {
    /// Returns `None` for a run that a plain link leads to.
    fn of(player: &Player) -> Option<RunVersion> {
        let timeline = player.timeline();
        let has_mode = player.guided_step().is_some() || player.is_in_play();
        let is_plain_run = !player.is_modified() && timeline.seed() == timeline.document().seed && !has_mode;
        (!is_plain_run && player.untouched_step().is_none() || player.pinned().is_some()).then(|| RunVersion {
            branch: timeline.branch().id,
            action_count: timeline.applied_count(),
            seed: timeline.seed(),
            settings: timeline.settings().to_vec(),
            has_tools: player.has_tools(),
            is_comparing: player.pinned().is_some(),
            paused_at: (!player.playing()).then_some(player.destination()),
        })
    }
}

/// Returns the URL of the run, or of its start if it is unchanged. It keeps the query, and `src` only where it is needed.
fn current_url(player: &Player) -> String {
    let (moment, display) = match RunVersion::of(player) {
        Some(_) => player.share(),
        None => player
            .untouched_step()
            .unwrap_or_else(|| (Moment::start_of(player.timeline().document()), ViewState::default())),
    };
    let (link, needs_source) = player.link(&moment, &display);
    let mut query = url::query_pairs();
    query.retain(|pair| needs_source || !pair.starts_with("src="));
    let page = if query.is_empty() { url::base() } else { format!("{}?{}", url::base(), query.join("&")) };
    link::address(&page, &link.fragment)
}
