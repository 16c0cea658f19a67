//! Follows the system's color scheme and reduced-motion setting.

use gloo::events::EventListener;
use gloo::utils::window;

use crate::player::{Action, Severity};
use crate::scene::Theme;
use crate::ui::session::Session;
use crate::ui::settings::Settings;

pub fn follow(session: &Session, settings: &Settings) -> Vec<EventListener> {
    let mut listeners = Vec::new();
    match settings.theme {
        Some(theme) => session.dispatch(Action::Theme(theme)),
        None => listeners.extend(follow_media_query(session, "(prefers-color-scheme: dark)", |dark| {
            Action::Theme(if dark { Theme::Dark } else { Theme::Light })
        })),
    }
    listeners.extend(follow_media_query(session, "(prefers-reduced-motion: reduce)", Action::ReducedMotion));

    let reduced_motion = session.player().view().reduced_motion;
    if reduced_motion && !settings.embed && session.player().playing() {
        let message = "Playback is paused because your system prefers reduced motion. Press the space bar to play.";
        session.notify(Severity::Quiet, message);
    }
    if reduced_motion || settings.embed && !settings.autoplay {
        session.dispatch(Action::Pause);
    }
    listeners
}

fn follow_media_query(session: &Session, query: &str, action: fn(bool) -> Action) -> Option<EventListener> {
    let query = window().match_media(query).ok()??;
    session.dispatch(action(query.matches()));
    let session = session.clone();
    Some(EventListener::new(&query.clone(), "change", move |_| session.dispatch(action(query.matches()))))
}
