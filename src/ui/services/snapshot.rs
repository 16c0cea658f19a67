//! The user's position and progress in a scenario, in a form that can be stored.

use serde::{Deserialize, Serialize};

use crate::link;
use crate::player::Player;
use crate::ui::scenarios::with_downloads;
use crate::ui::session::Session;

use super::open::open_link;

/// A link fragment and the completed lesson tasks, stored as one string: `1~chat.at~3s.end 0.0,1.1`.
/// The list may end with the reader's guess, as in `g1`, and with `editor` if that is open.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Snapshot(String);

impl Snapshot {
    pub fn capture(session: &Session) -> Self {
        let player = session.player();
        let (moment, display) = player.untouched_step().unwrap_or_else(|| player.share());
        let mut text = format!("{} {}", link::write(&moment, &display).fragment, player.serialize_progress());
        if let Some(guess) = player.guess() {
            text += &format!(",g{guess}");
        }
        if player.editor().is_some() {
            text += ",editor";
        }
        Self(text)
    }

    pub fn fragment(&self) -> &str {
        self.0.split(' ').next().unwrap_or_default()
    }

    pub fn has_editor(&self) -> bool {
        self.0.ends_with(",editor")
    }

    pub async fn restore(&self) -> Player {
        with_downloads(|| self.restore_at_once()).await
    }

    /// Opens the default scenario instead of one that is still to be downloaded.
    pub fn restore_at_once(&self) -> Player {
        let (fragment, tasks) = self.0.split_once(' ').unwrap_or((&self.0, ""));
        let mut player = open_link(fragment, true);
        if !tasks.is_empty() {
            player.restore_progress(tasks);
        }
        if let Some(guess) = tasks.split(',').find_map(|entry| entry.strip_prefix('g')?.parse().ok()) {
            player.restore_guess(guess);
        }
        player
    }
}

impl From<String> for Snapshot {
    fn from(stored: String) -> Self {
        Self(stored)
    }
}
