//! The status that an embed reports to its host page.

use crate::player::parts::{Playback, Viewport};
use crate::scenario::schema::schema;
use crate::sim::Time;
use crate::timeline::{MarkKind, Timeline};
use crate::trace::sentence;

/// How many marks are told at once; of more, the last.
const MAX_MARKS: usize = 32;

schema! {
    /// How a figure stands.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Standing {
        /// The scenario's name.
        pub scenario: String,
        /// Where the run stands, in simulated seconds.
        pub at: f64,
        /// How long the scenario is, in simulated seconds; a run may go on.
        pub length: f64,
        /// Whether it runs.
        pub playing: bool,
        /// Simulated seconds a second.
        pub speed: f64,
        /// How many promises were broken.
        pub broken: u64,
        /// Of how many others it cannot be told, since their checks have met a limit.
        pub unknown: u64,
        /// How high the stage would like to be for its width, in pixels.
        pub height: f64,
        /// What has happened since the last time, of what the time bar shows.
        pub marks: Vec<Marked>,
    }
}

schema! {
    /// Something that the time bar shows.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Marked {
        /// When, in simulated seconds.
        pub at: f64,
        /// `fault`, `recovery`, `change`, `suspicion` or `violation`.
        pub kind: String,
        /// The component.
        pub node: String,
        /// What happened, in a sentence.
        pub told: String,
    }
}

/// How the run stands, and what it came past since it stood at `since`: nothing, where it went back.
pub fn status(timeline: &Timeline, playback: &Playback, viewport: &Viewport, since: Time) -> Standing {
    let now = timeline.now();
    let world = &timeline.run().world;
    let marks = timeline.tape().marks();
    let past = &marks[..marks.partition_point(|mark| mark.at <= now)];
    let new = &past[past.partition_point(|mark| mark.at <= since)..];
    let marks = new[new.len().saturating_sub(MAX_MARKS)..].iter().map(|mark| Marked {
        at: mark.at.seconds(),
        kind: match mark.kind {
            MarkKind::Fault => "fault",
            MarkKind::Recovery => "recovery",
            MarkKind::Change => "change",
            MarkKind::Notice => "suspicion",
            MarkKind::Violation => "violation",
            MarkKind::News => "news",
        }
        .to_owned(),
        node: world.name(mark.node).to_owned(),
        told: timeline.log().get(mark.record).map_or_else(String::new, |record| sentence(record, world)),
    });
    Standing {
        scenario: timeline.document().name.clone(),
        at: now.seconds(),
        length: Time(timeline.document().length.0).seconds(),
        playing: playback.is_playing(),
        speed: playback.speed(),
        broken: timeline.run().broken(),
        unknown: timeline.run().doubts().count() as u64,
        height: f64::from(libm::roundf(viewport.preferred_height())),
        marks: marks.collect(),
    }
}
