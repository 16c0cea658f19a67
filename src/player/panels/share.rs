//! The share dialog.

use crate::link::ViewState;
use crate::player::Player;
use crate::sim::{Time, format_time};
use crate::timeline::{Cursor, Moment};

/// The length of the short lead-in, in seconds of playback. It is at most half of the run so far.
const LEAD_IN_SECONDS: f64 = 5.0;

/// One way to share the run.
#[derive(Clone, Debug, PartialEq)]
pub struct ShareOption {
    /// The option's label.
    pub name: &'static str,
    /// A description of what the recipient sees.
    pub told: String,
    pub moment: Moment,
    /// The display state.
    pub shown: ViewState,
}

/// Returns the ways to share: a guided step's question and its result, then paused at the cursor, with a short lead-in, from the start, and the scenario alone. Only
/// the last applies to an untouched run at its beginning.
pub fn share_options(player: &Player) -> Vec<ShareOption> {
    let (moment, display) = player.share();
    let at = moment.cursor.at;
    let document = moment.document.clone();
    let scenario_only =
        Moment { seed: document.seed, document, settings: Vec::new(), acts: Vec::new(), cursor: Cursor::default() };
    let to = format_time(at);
    let mut options = Vec::new();
    let of_step = [
        (
            "Let them guess first",
            "Opens this step with its question, and no answer.",
            player.share_question().filter(|_| !player.is_following()),
        ),
        ("Show the result", "Plays your run from just before the action.", player.share_result()),
    ];
    for (name, summary, link) in of_step {
        options.extend(link.map(|(moment, shown)| ShareOption { name, told: summary.to_owned(), moment, shown }));
    }
    let is_step = !options.is_empty();
    let mut add_option = |name, summary, from| {
        let display = ViewState { from, playing: player.is_following(), ..display.clone() };
        options.push(ShareOption { name, told: summary, moment: moment.clone(), shown: display });
    };
    if player.is_following() {
        add_option("This request", tr!("Follows it hop by hop, from {to} s."), None);
    } else if (&moment, &display) != (&scenario_only, &ViewState::default()) {
        add_option("This moment", tr!("Opens paused at {to} s."), None);
    }
    if at > Time::ZERO && !player.is_following() && !is_step {
        let lead_in_start = Time(at.0 - (at.0 / 2).min((LEAD_IN_SECONDS * player.speed() * 1e6) as u64).max(1));
        add_option(
            "Shortly before",
            tr!("Plays from {} s to this moment.", format_time(lead_in_start)),
            Some(lead_in_start),
        );
        let description = match moment.acts.is_empty() {
            true => "Plays up to this moment.",
            false => "Plays up to this moment, including your actions.",
        };
        add_option("From the start", description.to_owned(), Some(Time::ZERO));
    }
    let summary = "Plays from the start, as in the gallery.";
    let custom_summary = "Plays from the start, without your actions.";
    let is_builtin = matches!(scenario_only.source(), crate::timeline::DocumentSource::Builtin { .. });
    let summary = if is_builtin { summary } else { custom_summary }.to_owned();
    options.push(ShareOption {
        name: "Only the scenario",
        told: summary,
        moment: scenario_only,
        shown: ViewState::default(),
    });
    options
}
