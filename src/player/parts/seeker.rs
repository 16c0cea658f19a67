//! Seeks that are spread over several frames, so that the page stays responsive.

use crate::link::ViewState;
use crate::player::action::{Severity, StopKind};
use crate::sim::{Time, format_time};
use crate::timeline::{BranchId, Cursor, Timeline};

use super::bookmarks::Bookmarks;
use super::breakpoints::Breakpoints;
use super::notices::Notices;
use super::pacer::Pacer;
use super::selection::Selection;
use super::stops::Stops;

/// The number of simulation steps that a seek takes per frame.
pub const SEEK_STEPS_PER_FRAME: u64 = 60_000;

/// The seek in progress, if any, and the lead-in of the link that was opened.
#[derive(Default)]
pub struct Seeker {
    seek: Option<Seek>,
    lead_in: Option<LeadIn>,
}

struct Seek {
    from: Time,
    to: Cursor,
    purpose: SeekPurpose,
}

/// Determines what happens when a seek ends.
enum SeekPurpose {
    Plain,
    /// Ends early at the first stop of this kind.
    Scan(StopKind),
    Link(Box<LinkArrival>),
}

/// The work that remains when the seek for a link ends.
pub struct LinkArrival {
    display: ViewState,
    /// Suppresses the success notice, for which an embed has no room.
    quiet: bool,
    /// The shared moment, if the link starts earlier and plays up to it.
    play_to: Option<Cursor>,
}

/// Normal playback toward a link's shared moment.
struct LeadIn {
    to: Cursor,
    arrival: Box<LinkArrival>,
    /// The lead-in is abandoned when this changes, because the run then differs from the shared one.
    version: (BranchId, usize),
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
    Arrived(Box<LinkArrival>),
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
        timeline.begin_seek(to);
        self.resume(to, timeline);
    }

    /// Starts a seek from the timeline's current position, which must not be past `to`.
    pub fn resume(&mut self, to: Cursor, timeline: &Timeline) {
        self.begin(to, SeekPurpose::Plain, timeline);
    }

    /// Starts simulating until a stop of this kind occurs, but not past `limit`.
    pub fn start_scan(&mut self, kind: StopKind, limit: Time, timeline: &mut Timeline) {
        self.cancel(timeline);
        self.begin(Cursor { at: limit, steps: None }, SeekPurpose::Scan(kind), timeline);
    }

    /// Starts the seek to a link's moment, or to the start of its lead-in if it has one.
    pub fn start_link(&mut self, moment: Cursor, display: &ViewState, quiet: bool, timeline: &mut Timeline) {
        let to = display.from.map_or(moment, |at| Cursor { at, steps: None });
        let arrival = LinkArrival { display: display.clone(), quiet, play_to: display.from.map(|_| moment) };
        timeline.begin_seek(to);
        self.begin(to, SeekPurpose::Link(Box::new(arrival)), timeline);
    }

    /// Ends the seek at the position that it has reached.
    pub fn cancel(&mut self, timeline: &mut Timeline) {
        self.seek = None;
        timeline.cancel_seek();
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
        pacer: Pacer,
    ) -> Option<SeekOutcome> {
        let seek = self.seek.take()?;
        timeline.enable_breakpoints(matches!(seek.purpose, SeekPurpose::Scan(StopKind::Break)));
        let reached = pacer.run(SEEK_STEPS_PER_FRAME, &mut |steps| timeline.continue_seek(seek.to, steps));
        if timeline.stopped_at().is_some() {
            return Some(SeekOutcome::Breakpoint);
        }
        if let SeekPurpose::Scan(kind) = seek.purpose
            && let Some(at) = Stops::new(timeline, bookmarks, breakpoints).first_passed(kind, seek.from)
        {
            return Some(SeekOutcome::Passed(at));
        }
        if !reached {
            self.seek = Some(seek);
            return Some(SeekOutcome::Pending);
        }
        Some(match seek.purpose {
            SeekPurpose::Plain => SeekOutcome::Done,
            SeekPurpose::Scan(kind) => {
                notices.info(tr!("{} until {} s.", kind.none_label(), format_time(seek.to.at)));
                SeekOutcome::Done
            }
            SeekPurpose::Link(arrival) => SeekOutcome::Arrived(arrival),
        })
    }

    /// Begins the link's lead-in. At the shared moment itself, restores the selection and verifies the digest instead.
    pub fn arrive(
        &mut self,
        mut arrival: Box<LinkArrival>,
        timeline: &Timeline,
        mut selection: Selection<'_>,
        notices: &mut Notices,
    ) {
        if let Some(to) = arrival.play_to.take() {
            self.lead_in = Some(LeadIn { to, arrival, version: timeline_version(timeline) });
            return;
        }
        selection.restore(arrival.display.selection.as_ref(), timeline);
        let Some(digest) = arrival.display.digest else { return };
        if !crate::link::matches_digest(timeline.run(), digest) {
            notices.warn("This run differs from the shared run, because Faultline or the scenario has changed.");
        } else if !arrival.quiet && timeline.now() > Time::ZERO {
            let at = format_time(timeline.now());
            let text = tr!("Replayed the shared run to {at} s.");
            notices.push(Severity::Good, text);
        }
    }

    /// If a frame that plays to `until` would reach the end of the lead-in, starts a seek to the exact shared moment
    /// and returns whether the link keeps playing from there.
    pub fn finish_lead_in(&mut self, until: Time, timeline: &Timeline) -> Option<bool> {
        self.lead_in.take_if(|lead_in| lead_in.version != timeline_version(timeline) || timeline.now() > lead_in.to.at);
        let LeadIn { to, arrival, .. } = self.lead_in.take_if(|lead_in| until >= lead_in.to.at)?;
        let playing = arrival.display.playing;
        self.begin(to, SeekPurpose::Link(arrival), timeline);
        Some(playing)
    }

    fn begin(&mut self, to: Cursor, purpose: SeekPurpose, timeline: &Timeline) {
        self.seek = Some(Seek { from: timeline.now(), to, purpose });
    }
}

/// Returns the current branch and the number of actions on it.
fn timeline_version(timeline: &Timeline) -> (BranchId, usize) {
    (timeline.branch().id, timeline.actions().len())
}
