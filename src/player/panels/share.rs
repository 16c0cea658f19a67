//! The share dialog.

use crate::link::Shown;
use crate::player::Player;
use crate::sim::{Time, clock};
use crate::timeline::{Cursor, Moment};

/// How long before a moment one begins who wants to see how it comes about, in seconds on the wall; half-way from the start
/// where that is nearer.
const BEFORE: f64 = 5.0;

/// A way to open a link, and what it leads to.
#[derive(Clone, Debug, PartialEq)]
pub struct Sight {
    /// What it is called.
    pub name: &'static str,
    /// What whoever opens it sees.
    pub told: String,
    /// The history and the place in it.
    pub moment: Moment,
    /// How it is looked at.
    pub shown: Shown,
}

/// What can be shared now: this moment, a little before it, the way to it from the start, and the scenario alone, which is
/// all there is at an untouched beginning.
pub fn sights(player: &Player) -> Vec<Sight> {
    let (moment, shown) = player.share();
    let at = moment.cursor.at;
    let document = moment.document.clone();
    let alone =
        Moment { seed: document.seed, document, settings: Vec::new(), acts: Vec::new(), cursor: Cursor::default() };
    let to = clock(at);
    let mut all = Vec::new();
    let mut sight = |name, told, from| {
        let shown = Shown { from, playing: false, ..shown.clone() };
        all.push(Sight { name, told, moment: moment.clone(), shown });
    };
    if (&moment, &shown) != (&alone, &Shown::default()) {
        sight("This moment", format!("It stands still at {to} s."), None);
    }
    if at > Time::ZERO {
        let before = Time(at.0 - (at.0 / 2).min((BEFORE * player.speed() * 1e6) as u64).max(1));
        sight("A little before it", format!("It plays from {} s up to this moment.", clock(before)), Some(before));
        let actions = if moment.acts.is_empty() { "" } else { ", with everything you did" };
        sight("From the start", format!("It plays up to this moment{actions}."), Some(Time::ZERO));
    }
    let told = "It plays from its beginning, as it is in the gallery.";
    let own = "It plays from its beginning, and nothing was done yet.";
    let built_in = matches!(alone.source(), crate::timeline::Source::Builtin { .. });
    let told = if built_in { told } else { own }.to_owned();
    all.push(Sight { name: "Only the scenario", told, moment: alone, shown: Shown::default() });
    all
}
