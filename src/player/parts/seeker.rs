//! Seeks that are spread over several frames, so that the page stays responsive.

use crate::link::Shown;
use crate::player::action::{Stop, Tone};
use crate::sim::{Time, clock};
use crate::timeline::{CourseId, Cursor, Timeline};

use super::bookmarks::Bookmarks;
use super::breakpoints::Breakpoints;
use super::notices::Notices;
use super::selection::Selection;
use super::stops::Stops;

/// The number of simulation steps that a seek takes per frame.
pub const STEPS_AT_ONCE: u64 = 60_000;

/// The seek in progress, if any, and the lead-in of the link that was opened.
#[derive(Default)]
pub struct Seeker {
    seek: Option<Seek>,
    lead_in: Option<LeadIn>,
}

struct Seek {
    from: Time,
    to: Cursor,
    purpose: Purpose,
}

/// Determines what happens when a seek ends.
enum Purpose {
    Plain,
    /// Ends early at the first stop of this kind.
    Scan(Stop),
    Link(Box<Arrival>),
}

/// The work that remains when the seek for a link ends.
pub struct Arrival {
    shown: Shown,
    /// Suppresses the success notice, for which an embed has no room.
    quiet: bool,
    /// The shared moment, if the link starts earlier and plays up to it.
    play_to: Option<Cursor>,
}

/// Normal playback toward a link's shared moment.
struct LeadIn {
    to: Cursor,
    arrival: Box<Arrival>,
    /// The lead-in is abandoned when this changes, because the run then differs from the shared one.
    history: (CourseId, usize),
}

/// The result of one frame of seeking.
pub enum SeekOutcome {
    /// The seek continues in the next frame.
    Pending,
    /// A scan stopped at a breakpoint.
    Breakpoint,
    /// A scan ran past a stop at this time.
    Passed(Time),
    Done,
    /// The seek for a link has ended. Pass the value to [`Seeker::arrive`].
    Arrived(Box<Arrival>),
}

impl Seeker {
    pub fn is_seeking(&self) -> bool {
        self.seek.is_some()
    }

    pub fn destination(&self) -> Option<Time> {
        self.seek.as_ref().map(|seek| seek.to.at)
    }

    /// Returns the completed fraction of the seek, from 0 to 1, and its destination.
    pub fn progress(&self, now: Time) -> Option<(f64, Time)> {
        let seek = self.seek.as_ref()?;
        let elapsed = |at: Time| at.since(seek.from).0 as f64;
        Some(((elapsed(now) / elapsed(seek.to.at).max(1.0)).clamp(0.0, 1.0), seek.to.at))
    }

    /// Starts a seek from the best snapshot.
    pub fn start(&mut self, to: Cursor, timeline: &mut Timeline) {
        timeline.seek_towards(to);
        self.resume(to, timeline);
    }

    /// Starts a seek from the timeline's current position, which must not be past `to`.
    pub fn resume(&mut self, to: Cursor, timeline: &Timeline) {
        self.begin(to, Purpose::Plain, timeline);
    }

    /// Starts simulating until a stop of this kind occurs, but not past `limit`.
    pub fn start_scan(&mut self, kind: Stop, limit: Time, timeline: &mut Timeline) {
        self.cancel(timeline);
        self.begin(Cursor { at: limit, steps: None }, Purpose::Scan(kind), timeline);
    }

    /// Starts the seek to a link's moment, or to the start of its lead-in if it has one.
    pub fn start_link(&mut self, moment: Cursor, shown: &Shown, quiet: bool, timeline: &mut Timeline) {
        let to = shown.from.map_or(moment, |at| Cursor { at, steps: None });
        let arrival = Arrival { shown: shown.clone(), quiet, play_to: shown.from.map(|_| moment) };
        timeline.seek_towards(to);
        self.begin(to, Purpose::Link(Box::new(arrival)), timeline);
    }

    /// Ends the seek at the position that it has reached.
    pub fn cancel(&mut self, timeline: &mut Timeline) {
        self.seek = None;
        timeline.give_up();
    }

    /// Forgets the seek, after the timeline was replaced or rewound.
    pub fn forget(&mut self) {
        self.seek = None;
    }

    /// Seeks for one frame. Returns `None` if no seek is in progress.
    pub fn advance(
        &mut self,
        timeline: &mut Timeline,
        bookmarks: &Bookmarks,
        breakpoints: &Breakpoints,
        notices: &mut Notices,
    ) -> Option<SeekOutcome> {
        let seek = self.seek.take()?;
        timeline.watch_breaks(matches!(seek.purpose, Purpose::Scan(Stop::Break)));
        let reached = timeline.go_on(seek.to, STEPS_AT_ONCE);
        if timeline.stopped_at().is_some() {
            return Some(SeekOutcome::Breakpoint);
        }
        if let Purpose::Scan(kind) = seek.purpose
            && let Some(at) = Stops::new(timeline, bookmarks, breakpoints).first_passed(kind, seek.from)
        {
            return Some(SeekOutcome::Passed(at));
        }
        if !reached {
            self.seek = Some(seek);
            return Some(SeekOutcome::Pending);
        }
        Some(match seek.purpose {
            Purpose::Plain => SeekOutcome::Done,
            Purpose::Scan(kind) => {
                notices.info(tr!("{} until {} s.", kind.none(), clock(seek.to.at)));
                SeekOutcome::Done
            }
            Purpose::Link(arrival) => SeekOutcome::Arrived(arrival),
        })
    }

    /// Begins the link's lead-in. At the shared moment itself, restores the selection and verifies the digest instead.
    pub fn arrive(
        &mut self,
        mut arrival: Box<Arrival>,
        timeline: &Timeline,
        mut selection: Selection<'_>,
        notices: &mut Notices,
    ) {
        if let Some(to) = arrival.play_to.take() {
            self.lead_in = Some(LeadIn { to, arrival, history: history(timeline) });
            return;
        }
        selection.restore(arrival.shown.selection.as_ref(), timeline);
        let Some(digest) = arrival.shown.digest else { return };
        if timeline.run().digest() != digest {
            notices.warn("This run differs from the shared run, because Faultline or the scenario has changed.");
        } else if !arrival.quiet {
            let at = clock(timeline.now());
            let text = tr!("Replayed the shared run to {at} s with the same digest, {digest:016x}.");
            notices.push(Tone::Good, text);
        }
    }

    /// If a frame that plays to `until` would reach the end of the lead-in, starts a seek to the exact shared moment
    /// and returns whether the link keeps playing from there.
    pub fn finish_lead_in(&mut self, until: Time, timeline: &Timeline) -> Option<bool> {
        self.lead_in.take_if(|lead_in| lead_in.history != history(timeline) || timeline.now() > lead_in.to.at);
        let LeadIn { to, arrival, .. } = self.lead_in.take_if(|lead_in| until >= lead_in.to.at)?;
        let playing = arrival.shown.playing;
        self.begin(to, Purpose::Link(arrival), timeline);
        Some(playing)
    }

    fn begin(&mut self, to: Cursor, purpose: Purpose, timeline: &Timeline) {
        self.seek = Some(Seek { from: timeline.now(), to, purpose });
    }
}

/// Returns the current branch and the number of actions on it.
fn history(timeline: &Timeline) -> (CourseId, usize) {
    (timeline.course().id, timeline.acts().len())
}
