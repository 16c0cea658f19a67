//! Services that connect the session to the browser for the lifetime of the page. They render nothing.

pub mod address;
mod draft;
mod embed;
mod history;
mod import;
pub mod memory;
mod open;
mod poster;
mod preferences;
mod progress;
mod reload;
mod snapshot;
mod toml;

use std::rc::Rc;

use gloo::events::EventListener;
use web_sys::NavigationType;

use super::browser::url;
use super::session::{Session, Subscription};
use super::settings::Settings;
use embed::Embed;

pub use import::{open_file, open_flowchart};
pub use open::{open_link, open_url, with_lesson};
pub use poster::{continue_from_poster, repeat_early_input};
pub use snapshot::Snapshot;

/// Stops the services when dropped.
pub struct Services {
    pub embed: Rc<Embed>,
    _listeners: Vec<EventListener>,
    _subscriptions: Vec<Subscription>,
}

impl Services {
    pub fn for_app(session: &Session, settings: &Settings) -> Self {
        let embed = Embed::new(session.clone());
        let (mut listeners, history) = history::track(session);
        let subscriptions = vec![embed.follow_session(), history, progress::track(session), draft::track(session)];
        listeners.extend(import::listen(session));
        listeners.push(reload::track(session));
        listeners.extend(preferences::follow(session, settings));
        Self { embed, _listeners: listeners, _subscriptions: subscriptions }
    }

    pub fn for_embed(session: &Session, settings: &Settings) -> Self {
        session.with_player_mut(crate::player::Player::prefer_auto_speed);
        let embed = Embed::new(session.clone());
        let subscriptions = vec![embed.follow_session()];
        embed.apply_query();
        let mut listeners = embed::serve(&embed);
        listeners.push(history::follow_fragment(session));
        // Frames share their tab's session storage, so an embed would overwrite its host's state.
        if url::parent_window().is_none() {
            listeners.push(reload::track(session));
        }
        listeners.extend(preferences::follow(session, settings));
        Self { embed, _listeners: listeners, _subscriptions: subscriptions }
    }
}

/// Returns the state to resume if the page was reloaded, or reached by Back or Forward.
pub fn snapshot_to_resume() -> Option<Snapshot> {
    match url::navigation_type()? {
        NavigationType::Reload => reload::saved(),
        NavigationType::BackForward => history::saved(),
        _ => None,
    }
}
