//! The hunt for a failure, a frame's worth at a time.

use crate::timeline::{Found, Hunt, Timeline};

use super::{Action, Player, STEPS_A_FRAME, Tone};

impl Player {
    /// How far a hunt for a failure has come, for people; nothing while there is none.
    pub fn hunting(&self) -> Option<String> {
        let hunt = self.errand.hunt.as_ref()?;
        Some(match hunt.closes_in() {
            true => "A promise broke. Finding out which faults that takes …".to_owned(),
            false => format!("Hunting: {} …", hunt.tried()),
        })
    }

    /// Whether there is a hunt.
    pub fn hunts(&self) -> bool {
        self.errand.hunt.is_some()
    }

    /// Sets out on a hunt with the scenario as it stands now.
    pub(super) fn begin_hunt(&mut self) {
        if self.timeline.document().checks.is_empty() {
            return self.tell(Tone::Quiet, "This scenario promises nothing that could break.".to_owned());
        }
        match Hunt::new(&self.moment()) {
            Ok(hunt) => {
                self.give_up();
                self.errand.hunt = Some(Box::new(hunt));
            }
            Err(problem) => self.tell(Tone::Warn, problem.to_string()),
        }
    }

    /// What an action means to someone on a hunt: whoever does something to the run, or to time, has had enough of it.
    /// Whether that is all that the action does.
    pub(super) fn ends_hunt(&mut self, action: &Action) -> bool {
        use Action::{
            Act, Acts, Edit, Hunt, Jump, Lecture, Open, Pause, Play, PlayBack, Redo, Reseed, Restart, Return, Seek,
            Show, ShowTask, Skip, StepBack, StepOn, Toggle, Turn, Undo, Visit,
        };
        let stops = matches!(action, Hunt | Pause | Play | Toggle | StepOn | StepBack | PlayBack);
        let goes_on = matches!(
            action,
            Act(_)
                | Acts(_)
                | Edit(_)
                | Jump(_)
                | Lecture(_)
                | Open(_)
                | Redo
                | Reseed(_)
                | Restart
                | Return
                | Seek(_)
                | Show(_)
        ) || matches!(action, ShowTask(_) | Skip(_) | Turn(..) | Undo | Visit(_));
        if (stops || goes_on)
            && let Some(mut hunt) = self.errand.hunt.take()
        {
            hunt.call_off();
            match hunt.found() {
                Some(found) if stops => self.open_found(&found),
                Some(found) => self.tell(Tone::Quiet, format!("The hunt is called off. {}", found.takes())),
                None => self.tell(Tone::Quiet, format!("The hunt is called off: nothing broke in {}.", hunt.tried())),
            }
        }
        stops
    }

    /// Hunts for a frame's worth.
    pub(super) fn hunt_on(&mut self) {
        let Some(mut hunt) = self.errand.hunt.take() else { return };
        if !hunt.go_on(STEPS_A_FRAME) {
            self.errand.hunt = Some(hunt);
            return;
        }
        match hunt.found() {
            Some(found) => self.open_found(&found),
            None if hunt.unknown() > 0 => {
                let told = format!("Nothing broke in {}; in {} a check could not tell.", hunt.tried(), hunt.unknown());
                self.tell(Tone::Quiet, told);
            }
            None => self.tell(Tone::Good, format!("Every promise held in {}.", hunt.tried())),
        }
    }

    /// Goes to where the promise breaks.
    fn open_found(&mut self, found: &Found) {
        let before = self.leave();
        self.open_run(Timeline::with_acts(found.moment.document.clone(), &found.moment), found.moment.cursor);
        self.errand.sought = Some(Box::new(found.broken.clone()));
        let back = if found.faults.is_empty() { "" } else { " Press [ to go there." };
        let told = format!("Found in run {}. {}{back}", found.run, found.takes());
        self.tell_left(before, Tone::Good, told);
    }
}
