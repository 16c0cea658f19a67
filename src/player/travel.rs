//! On the way: links that are opened, and seeks that take longer than a frame.

use std::rc::Rc;

use crate::link::{self, Fault, LinkError, Opened, Shown};
use crate::scenario::{OPENING, Problem, builtin};
use crate::sim::{Time, clock};
use crate::timeline::{CourseId, Cursor, Timeline};

use super::{Action, Player, Stop, Tone};

/// How many steps are done at once on the way to an instant: a long way is shown as it is gone.
pub const STEPS_AT_ONCE: u64 = 60_000;

/// A way that takes longer than a frame.
#[derive(Clone, Debug)]
pub(super) struct Journey {
    to: Cursor,
    from: Time,
    arrival: Option<Arrival>,
    /// What ends it before.
    stop: Option<Stop>,
}

/// What is to be seen at the end of a link's way.
#[derive(Clone, Debug)]
struct Arrival {
    shown: Shown,
    /// Nothing is said when all went well: a figure in an article has no room for it.
    quiet: bool,
    /// The end itself, where that is played up to from here.
    up_to: Option<Cursor>,
}

/// A moment that is played up to, as long as nobody takes another way.
#[derive(Clone, Debug)]
pub(super) struct Lead {
    to: Cursor,
    arrival: Arrival,
    /// The course that leads there, and what is done in it.
    course: (CourseId, usize),
}

impl Player {
    /// Opens the scenario that the app begins with.
    ///
    /// # Errors
    /// Never, for a build whose tests pass.
    pub fn opening() -> Result<Player, Problem> {
        Player::new(Rc::new(builtin(OPENING)?))
    }

    /// What the fragment of an address asks for; with a notice when that cannot be had. With `quiet`, nothing is said
    /// of what went well.
    ///
    /// # Errors
    /// Never, for a build whose tests pass: what is wrong with a link becomes a notice.
    pub fn from_link(fragment: &str, quiet: bool) -> Result<Player, Problem> {
        // Neither needs what reads links, which comes with the later part of the wasm (static/site/boot.js knows them).
        if matches!(fragment.trim_start_matches('#'), "" | OPENING_LINK) {
            return Player::opening();
        }
        Player::linked(fragment, quiet)
    }

    fn linked(fragment: &str, quiet: bool) -> Result<Player, Problem> {
        if let Some(fetched) = fragment.strip_prefix(super::fetched::FETCHED) {
            return Player::fetched(fetched, quiet);
        }
        let opened = link::read(fragment).and_then(|opened| Player::open_link(&opened, quiet));
        opened.or_else(|error| {
            let mut player = match error.safe.as_deref().map(builtin) {
                Some(Ok(document)) => Player::new(Rc::new(document))?,
                _ => Player::opening()?,
            };
            let name = &player.timeline.document().title;
            let told = format!("{} Here is “{name}” from its beginning.", error.told);
            player.tell(Tone::Warn, told);
            Ok(player)
        })
    }

    /// Opens what a link says, and is on the way to its cursor.
    pub(super) fn open_link(opened: &Opened, quiet: bool) -> Result<Player, LinkError> {
        let moment = &opened.moment;
        let timeline = Timeline::with_acts(moment.document.clone(), moment).map_err(|problem| LinkError {
            kind: Fault::Document,
            told: format!("The scenario of this link cannot run: {problem}."),
            safe: None,
        })?;
        let mut player = Player::with(timeline);
        player.touched = !moment.acts.is_empty();
        player.show(&opened.shown);
        for note in &opened.notes {
            player.tell(Tone::Quiet, note.clone());
        }
        let arrival = Arrival { shown: opened.shown.clone(), quiet, up_to: None };
        match opened.shown.from {
            None => player.set_out(moment.cursor, Some(arrival)),
            Some(from) => {
                let up_to = Some(moment.cursor);
                player.transport.playing = true;
                player.set_out(Cursor { at: from, steps: None }, Some(Arrival { up_to, ..arrival }));
            }
        }
        Ok(player)
    }

    /// How much of a long way lies behind, 0 to 1, and where it leads; `None` when it is not on one.
    pub fn journey(&self) -> Option<(f64, Time)> {
        let journey = self.errand.journey.as_ref()?;
        let span = |from: Time, to: Time| to.since(from).0 as f64;
        let whole = span(journey.from, journey.to.at).max(1.0);
        Some(((span(journey.from, self.timeline.now()) / whole).clamp(0.0, 1.0), journey.to.at))
    }

    /// The instant at which the run stands, or to which it is on its way.
    pub fn destination(&self) -> Time {
        self.errand.journey.as_ref().map_or(self.timeline.now(), |journey| journey.to.at)
    }

    /// Goes to an instant of the tape; what a frame cannot do goes on in the next.
    pub(super) fn seek(&mut self, at: Time) {
        self.reach(at.min(self.length()));
    }

    /// As [`Player::seek`], and the tape grows where it is too short.
    pub(super) fn reach(&mut self, at: Time) {
        self.transport.owed = 0.0;
        self.study.showing = None;
        self.move_on();
        self.set_out(Cursor { at, steps: None }, None);
    }

    /// Goes on until something of this kind happens, or to the end of the tape; no further than to one that is `known`.
    pub(super) fn seek_stop(&mut self, stop: Stop, known: Option<Time>) {
        self.give_up();
        let (now, end) = (self.timeline.now(), self.length());
        // At its end the tape is twice as long.
        let to = if end.0 - now.0 < end.0 / 8 { Time(end.0.saturating_mul(2)) } else { end };
        self.depart(Cursor { at: known.unwrap_or(to), steps: None }, None, Some(stop));
    }

    /// Stays where a long way has led so far.
    pub(super) fn give_up(&mut self) {
        self.errand.journey = None;
        self.timeline.give_up();
    }

    fn set_out(&mut self, to: Cursor, arrival: Option<Arrival>) {
        self.timeline.seek_towards(to);
        self.depart(to, arrival, None);
    }

    /// Goes on to a cursor that the timeline has set out for.
    pub(super) fn go(&mut self, to: Cursor) {
        self.depart(to, None, None);
    }

    fn depart(&mut self, to: Cursor, arrival: Option<Arrival>, stop: Option<Stop>) {
        self.errand.journey = Some(Journey { to, from: self.timeline.now(), arrival, stop });
        self.travel();
    }

    /// Goes on for a frame's worth.
    pub(super) fn travel(&mut self) {
        let Some(journey) = self.errand.journey.take() else { return self.hunt_on() };
        self.timeline.watch_breaks(journey.stop == Some(Stop::Break));
        let there = self.timeline.go_on(journey.to, STEPS_AT_ONCE);
        if self.timeline.stopped_at().is_some() {
            self.stopped_at_break();
            return self.after_change();
        }
        if let Some(stop) = journey.stop {
            if let Some(at) = self.first_stop(stop, journey.from) {
                return self.seek(at);
            }
            if there {
                self.tell(Tone::Quiet, format!("{} until {} s.", stop.none(), clock(journey.to.at)));
            }
        }
        match (there, journey.arrival) {
            (false, arrival) => {
                self.errand.journey = Some(Journey { arrival, ..journey });
                self.after_change();
            }
            (true, arrival) => {
                if arrival.is_some() {
                    // Who follows a link has done nothing of what it says.
                    self.timeline.read(self.study.step);
                }
                self.after_change();
                if let Some(arrival) = arrival {
                    self.arrive(arrival);
                }
            }
        }
    }

    /// At the end of a link's way: says whether the run is the same as where the link was made.
    fn arrive(&mut self, arrival: Arrival) {
        if let Some(to) = arrival.up_to {
            let course = (self.timeline.course().id, self.timeline.acts().len());
            self.errand.lead = Some(Lead { to, arrival: Arrival { up_to: None, ..arrival }, course });
            return;
        }
        self.select_named(&arrival.shown);
        let Some(digest) = arrival.shown.digest else { return };
        if self.timeline.run().digest() != digest {
            let told = "This run differs from the one that was shared: Faultline or the scenario has changed since.";
            self.tell(Tone::Warn, told.to_owned());
        } else if !arrival.quiet {
            let at = clock(self.timeline.now());
            self.tell(Tone::Good, format!("The shared moment, at {at} s: replayed to the same digest, {digest:016x}."));
        }
    }

    /// Plays on to `until`, or to the moment that is played up to. Whether there was one to go to.
    pub(super) fn lead_on(&mut self, until: Time) -> bool {
        let Some(lead) = self.errand.lead.take() else { return false };
        let course = (self.timeline.course().id, self.timeline.acts().len());
        if lead.course != course || self.timeline.now() > lead.to.at {
            return false;
        }
        if until < lead.to.at {
            self.errand.lead = Some(lead);
            return false;
        }
        (self.transport.owed, self.transport.playing) = (0.0, lead.arrival.shown.playing);
        self.depart(lead.to, Some(lead.arrival), None);
        true
    }

    /// What an action means to someone on the way. Whether it is to be done.
    pub(super) fn interrupts(&mut self, action: &Action) -> bool {
        if self.errand.journey.is_none() {
            return true;
        }
        match action {
            Action::Act(_) | Action::Acts(_) | Action::Turn(..) | Action::Undo | Action::Redo => {
                let told = "The run is still on its way: wait until it is there, or stop it with the pause button.";
                self.tell(Tone::Quiet, told.to_owned());
                false
            }
            Action::Toggle | Action::StepOn | Action::StepBack | Action::PlayBack => {
                self.give_up();
                self.stand_still();
                false
            }
            _ => true,
        }
    }
}

/// The link of the [`OPENING`] scenario.
pub(super) const OPENING_LINK: &str = "1.chat";
