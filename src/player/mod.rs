//! Action in, frame out: transport, selection, camera, notices. No Yew and no browser, so that all of it is tested
//! natively. A gesture, a key, a menu entry and a link all become the same [`Action`] values.

mod action;
mod breaks;
mod charting;
mod editing;
pub mod embedding;
mod fetched;
mod figure;
mod film;
mod hunting;
mod inside;
mod inspect;
mod lecture;
mod left;
mod linked;
mod logbook;
mod losses;
mod menu;
mod notice;
mod opening;
mod panel;
mod past;
mod placing;
mod promises;
mod saves;
mod several;
mod sharing;
mod slider;
mod tracing;
mod travel;
mod vitals;

pub use action::Action;
pub use breaks::{BreakSort, Breaking, Breakpoint, Draft, Offered, offered};
pub use charting::{Back, Charting, MAX_CHARTS, Plotted, charts_key};
pub use figure::{Marked, Standing};
pub use film::{Film, MAX_FRAMES, RATES, Shot};
pub use inspect::{heard, inspector};
pub use lecture::step_dials;
pub use linked::{Looking, MAX_OPEN, view_key};
pub use logbook::{LogFilter, LogLine, LogRow, Sort, log_lines, log_rows};
pub use menu::{Entry, arrangements, key_action, menu, palette};
pub use notice::{Notice, Tone};
pub use panel::{
    Card, DialModel, FieldModel, Inspector, KeptModel, StepModel, TaskModel, WiredModel, Wordy, dials, field_model,
    news, prose, state_in_words, steps, verdict,
};

pub use past::{Lane, MAX_BOOKMARKS, Stop, lanes};
pub use promises::{Broken, MAX_BROKEN, Promised, promises};
pub use saves::{Save, Saved};
pub use several::{Choosing, MAX_CHOSEN};
pub use sharing::{Sight, sights};
pub use slider::Slider;
pub use tracing::{Tracing, trace_key};
pub use vitals::{ChartLine, VitalModel, WHAT_POINTS_TELL, vitals};

use std::rc::Rc;

use crate::check::Violation;
use crate::link::Framing;
use crate::scenario::{Act, Document, Problem};
use crate::scene::{DisplayList, Layout, Plan, Point, Target, View, Wire};
use crate::sim::{Micros, NodeId, Time};
use crate::timeline::{CourseId, Hunt, Moment, Timeline};

/// The slowest and the fastest a run can be watched: simulated seconds a second.
pub const SPEEDS: (f64, f64) = (0.001, 100.0);
/// The speeds that the keys and the buttons step through.
pub const SPEED_STEPS: &[f64] = &[0.001, 0.003, 0.01, 0.03, 0.1, 0.25, 0.5, 1.0, 2.0, 5.0, 10.0, 30.0, 100.0];
/// How many steps a frame may take; a run that needs more goes slower than asked, and says so.
pub const STEPS_A_FRAME: u64 = 20_000;
/// The longest that a frame may take in the run's eyes: a tab that was away does not catch up.
const LONGEST_FRAME: f64 = 0.1;

/// A run being watched.
pub struct Player {
    timeline: Timeline,
    transport: Transport,
    errand: Errand,
    view: View,
    stage: Stage,
    /// The views beside the stage.
    linked: linked::Linked,
    study: Study,
    said: Said,
    marks: Marks,
    /// Whether the person has done anything to the run yet.
    touched: bool,
    /// The run that was left for another one.
    left: Option<Box<left::Left>>,
    /// The scenario as it was fetched from elsewhere.
    source: Option<Rc<Document>>,
    /// Components that can be placed once more.
    copied: Vec<several::Copied>,
    /// Where a document is being written.
    desk: Option<Box<editing::Desk>>,
    /// Whether something has changed since the last frame.
    dirty: bool,
}

/// How time goes by.
struct Transport {
    playing: bool,
    speed: f64,
    /// Simulated microseconds that are owed to the run: what is less than one, and what a frame could not do.
    owed: f64,
    /// Whether the last frame could not keep up.
    late: bool,
    /// Whether time is gone through backwards while it plays.
    backwards: bool,
}

/// What the player is about by itself, over many frames.
#[derive(Default)]
struct Errand {
    /// The search for a failure that is under way.
    hunt: Option<Box<Hunt>>,
    /// The broken promise that one is on the way to. A history is judged after what was wrong in it: where that was, nobody
    /// knows of it yet.
    sought: Option<Box<Violation>>,
    /// A way that takes longer than a frame.
    journey: Option<travel::Journey>,
    /// A link's moment that is played up to.
    lead: Option<travel::Lead>,
}

/// Where everything stands, and what of it the camera shows.
struct Stage {
    layout: Layout,
    plan: Plan,
    /// Whether the camera follows the layout; until the person moves it.
    fitted: bool,
    /// Where a link has put the camera; until the person moves it.
    framed: Option<Framing>,
}

/// The lesson.
#[derive(Default)]
struct Study {
    step: usize,
    /// Tasks that were done while their step was open: step and task. They stay ticked, also when one goes back or begins
    /// anew.
    ticked: Vec<(usize, usize)>,
    /// What shows how a task is done, and a lesson that goes on by itself.
    showing: Option<lecture::Showing>,
    lecture: Option<lecture::Lecture>,
}

/// What the person was told.
#[derive(Default)]
struct Said {
    notices: Vec<Notice>,
    /// How many notices there have been: each is known by its number.
    count: u64,
    /// Cues whose words have been said.
    cues: usize,
    /// Broken promises that the person was told of.
    broken: usize,
}

/// Where a run stops, and what one comes back to.
#[derive(Default)]
struct Marks {
    breaks: Vec<Breakpoint>,
    /// The courses and the instants at which a run stopped for one of them.
    hits: Vec<(CourseId, Time)>,
    /// What one goes to from stop to stop.
    stop: Stop,
    /// Instants that the person wants to come back to, ascending.
    bookmarks: Vec<Time>,
}

impl Player {
    /// Opens a document at its beginning, running.
    ///
    /// # Errors
    /// A problem of the document.
    pub fn new(document: Rc<Document>) -> Result<Player, Problem> {
        let seed = document.seed;
        let timeline = Timeline::new(document, seed, Vec::new())?;
        Ok(Player::with(timeline))
    }

    /// Opens a moment, standing at its cursor.
    ///
    /// # Errors
    /// A problem of its document or its settings.
    pub fn at_moment(moment: &Moment) -> Result<Player, Problem> {
        let mut player = Player::with(Timeline::at_moment(moment.document.clone(), moment)?);
        player.touched = !moment.acts.is_empty();
        Ok(player)
    }

    fn with(timeline: Timeline) -> Player {
        let document = timeline.document().clone();
        let mut player = Player {
            timeline,
            transport: Transport { playing: true, speed: document.speed, owed: 0.0, late: false, backwards: false },
            errand: Errand::default(),
            view: View::default(),
            stage: Stage { layout: Layout::default(), plan: Plan::of(&document), fitted: true, framed: None },
            linked: linked::Linked::default(),
            study: Study::default(),
            said: Said::default(),
            marks: Marks::default(),
            touched: false,
            left: None,
            source: None,
            copied: Vec::new(),
            desk: None,
            dirty: true,
        };
        player.after_change();
        player
    }

    /// The history.
    pub fn timeline(&self) -> &Timeline {
        &self.timeline
    }
    /// Whether it runs.
    pub fn playing(&self) -> bool {
        self.transport.playing
    }
    /// Simulated seconds a second.
    pub fn speed(&self) -> f64 {
        self.transport.speed
    }
    /// Whether the run goes slower than asked because a frame cannot hold all that happens.
    pub fn late(&self) -> bool {
        self.transport.late
    }
    /// How one looks at it.
    pub fn view(&self) -> &View {
        &self.view
    }
    /// Where a node is, in pixels of the canvas.
    pub fn place_of(&self, id: NodeId) -> Option<Point> {
        self.stage.layout.place(id).map(|at| self.view.to_screen(at))
    }
    /// What is said to the person.
    pub fn notices(&self) -> &[Notice] {
        &self.said.notices
    }
    /// The step of the lesson that is open.
    pub fn lesson_step(&self) -> usize {
        self.study.step
    }
    /// Whether a task was done, now or before one went back.
    pub fn ticked(&self, step: usize, task: usize) -> bool {
        self.study.ticked.contains(&(step, task))
    }
    /// How many tasks of the lesson were done.
    pub fn learnt(&self) -> usize {
        self.study.ticked.len()
    }
    /// Whether the person has done anything to the run yet.
    pub fn touched(&self) -> bool {
        self.touched
    }
    /// How far the tape reaches: all courses and bookmarks stand on its scale.
    pub fn length(&self) -> Time {
        let marked = self.marks.bookmarks.last().copied().unwrap_or_default();
        let reached = self.timeline.courses().iter().fold(marked, |far, course| far.max(course.reached));
        let mut length = self.timeline.document().length;
        while length.0 < reached.0 {
            length = Micros(length.0 * 2);
        }
        Time(length.0)
    }

    /// Does what a person asked for. Refusals become notices.
    pub fn dispatch(&mut self, action: Action) {
        self.dirty = true;
        if self.errand.hunt.is_some() && self.ends_hunt(&action) || !self.interrupts(&action) {
            return;
        }
        match action {
            Action::Open(name) => self.open(&name),
            Action::Play => {
                self.transport.playing = true;
                self.move_on();
            }
            Action::Pause => self.transport.playing = false,
            Action::Toggle => {
                self.transport.playing = !self.transport.playing;
                self.forwards();
                if self.transport.playing {
                    self.move_on();
                }
            }
            Action::StepOn => {
                self.stand_still();
                if !self.timeline.step() {
                    self.tell(Tone::Quiet, "Nothing is left to happen.".to_owned());
                }
                self.after_change();
            }
            Action::StepBack => {
                self.stand_still();
                self.timeline.step_back();
                self.after_change();
            }
            Action::Speed(speed) => self.transport.speed = speed.clamp(SPEEDS.0, SPEEDS.1),
            Action::Gear(by) => self.gear(by),
            Action::Seek(at) => self.seek(at),
            Action::Skip(by) => {
                let span = (self.transport.speed.min(1.0) * 1e6 * f64::from(by)) as i64;
                self.seek(Time(self.timeline.now().0.saturating_add_signed(span)));
            }
            Action::Restart => {
                self.timeline.begin_again();
                self.begun();
            }
            Action::Reseed(seed) => {
                let before = self.leave();
                self.restart(seed);
                self.tell_left(before, Tone::Quiet, format!("Other luck: a run with seed {seed:x}."));
            }
            Action::Hunt => self.begin_hunt(),
            Action::Return => self.go_home(),
            past @ (Action::Undo
            | Action::Redo
            | Action::Visit(_)
            | Action::PlayBack
            | Action::LookFor(_)
            | Action::Jump(_)
            | Action::Bookmark) => self.dispatch_past(&past),
            Action::Act(act) => self.act(act),
            Action::Acts(acts) => self.act_all(acts),
            Action::Select(target) => {
                self.view.selected = target;
                if target.is_none() {
                    self.view.also.clear();
                }
            }
            Action::Choose(choosing) => self.choose(&choosing),
            Action::Hover(target) => self.view.hovered = target,
            Action::Move(node, x, y) => self.place(node, x, y),
            Action::Wire(from) => self.view.wire = from.map(|from| Wire { from, x: f32::NAN, y: f32::NAN }),
            Action::WireTo(x, y) => {
                if let Some(wire) = &mut self.view.wire {
                    (wire.x, wire.y) = (x, y);
                }
            }
            Action::Arrange(layout) => self.arrange(layout),
            Action::Light(kind) => self.light(kind),
            Action::Shine(nodes) => self.view.lit = nodes,
            Action::Reveal(only) => self.view.only = only,
            Action::Fit => {
                self.stage.fitted = true;
                self.view.fit(&self.stage.layout);
            }
            Action::Pan(dx, dy) => {
                self.let_camera_go();
                self.view.pan(dx, dy, &self.stage.layout);
            }
            Action::Zoom(factor, x, y) => {
                self.let_camera_go();
                self.view.zoom_at(Point::new(x, y), factor, &self.stage.layout);
            }
            Action::Resize(width, height) => {
                (self.view.width, self.view.height) = (width, height);
                self.relayout();
            }
            Action::Inset(insets) => {
                self.view.insets = insets;
                self.relayout();
            }
            Action::Theme(theme) => self.view.theme = theme,
            Action::ReducedMotion(reduced) => self.view.reduced_motion = reduced,
            Action::Step(step) => {
                let steps = self.timeline.document().lesson.as_ref().map_or(0, |lesson| lesson.steps.len());
                self.study.step = step.min(steps.saturating_sub(1));
                self.study.showing = None;
                self.move_on();
                self.begin_step();
            }
            Action::Look(looking) => self.look_at(looking),
            Action::Edit(editing) => self.edit(&editing),
            Action::Break(breaking) => self.set_break(&breaking),
            Action::ShowTask(task) => self.show_task(task),
            Action::Lecture(on) => self.set_lecture(on),
            Action::Show(which) => self.show_broken(which),
            Action::Dismiss(id) => self.said.notices.retain(|notice| notice.id != id),
            Action::Tell(tone, told) => self.tell(tone, told),
            Action::Turn(place, value) => {
                if let Some(dial) = self.timeline.document().dials.get(place) {
                    let dial = dial.name.clone();
                    self.act(Act::Dial { dial, value });
                }
            }
        }
    }

    /// Whether time goes by though nothing is left to happen: to the end of the tape, where somebody may wait for it.
    fn passes(&mut self) -> bool {
        let passes = self.timeline.run().steps() > 0 && self.timeline.run().world.halted().is_none();
        // What is shown by itself has something in store.
        let shows = self.study.showing.is_some() || self.study.lecture.is_some();
        if passes && !shows && self.timeline.now() >= self.length() {
            self.transport.playing = false;
            self.tell(Tone::Quiet, "Nothing is left to happen.".to_owned());
            return false;
        }
        passes
    }

    /// Lets `seconds` pass on the wall. Whether there will be anything new to see without a further action.
    pub fn frame(&mut self, seconds: f64) -> bool {
        let mut changed = std::mem::take(&mut self.dirty);
        if self.errand.journey.is_some() || self.errand.hunt.is_some() {
            self.travel();
            return true;
        }
        if self.transport.playing {
            self.said.notices.iter_mut().for_each(|notice| notice.left -= seconds);
            self.said.notices.retain(|notice| notice.left > 0.0);
        }
        if self.transport.playing && self.transport.backwards {
            self.frame_back(seconds.clamp(0.0, LONGEST_FRAME));
            return true;
        }
        if self.transport.playing && self.timeline.run().world.halted().is_none() {
            self.transport.owed += seconds.clamp(0.0, LONGEST_FRAME) * self.transport.speed * 1e6;
            let whole = self.transport.owed as u64;
            let until = self.until_deed(Time(self.timeline.now().0.saturating_add(whole)));
            if self.errand.lead.is_some() && self.lead_on(until) {
                return true;
            }
            self.timeline.watch_breaks(true);
            self.transport.late = !self.timeline.advance(until, STEPS_A_FRAME);
            // What a frame could not do is forgiven: the run goes slower than asked.
            self.transport.owed -= whole as f64;
            if self.timeline.stopped_at().is_some() {
                self.stopped_at_break();
            }
            self.after_change();
            self.teach(seconds.clamp(0.0, LONGEST_FRAME));
            changed = true;
        }
        self.transport.playing && (self.timeline.next_at().is_some() || self.passes())
            || changed && !self.view.recent.is_empty() && self.transport.playing
    }

    /// What is seen now.
    pub fn draw(&mut self, list: &mut DisplayList) {
        self.view.paused = !self.transport.playing;
        self.view.recent = self.losses();
        self.view.again = self.again();
        self.view.led = match self.view.hovered.or(self.view.selected) {
            Some(Target::Flight(record)) => self.led(record),
            _ => Vec::new(),
        };
        crate::scene::build(&self.timeline.run().world, &self.view, &self.stage.layout, list);
    }

    /// This moment, to be shared.
    pub fn moment(&self) -> Moment {
        self.timeline.moment()
    }

    /// After the run has changed: nodes may have come and gone, tasks been done, cues been given.
    fn after_change(&mut self) {
        self.dirty = true;
        self.linked.look.back = Micros::ZERO;
        self.relayout();
        let run = self.timeline.run();
        let world = &run.world;
        let gone = |target: &Target| match *target {
            Target::Node(id) => world.node(id).is_none(),
            Target::Link(a, b) => world.node(a).is_none_or(|node| node.link(b).is_none()),
            // A message that has arrived stays selected: its fate can still be told from the log.
            Target::Flight(_) => false,
        };
        self.view.selected = self.view.selected.filter(|target| !gone(target));
        self.view.hovered = self.view.hovered.filter(|target| !gone(target));
        for task in 0..run.tasks(self.study.step).len() {
            // What is done on the way to a link's moment nobody has seen.
            if self.errand.journey.is_none() && run.learnt(self.study.step, task) && !self.ticked(self.study.step, task)
            {
                self.study.ticked.push((self.study.step, task));
            }
        }
        // Who comes by a link, or from afar, is not told of what was long ago.
        let fresh = run.given().iter().skip(self.said.cues).filter(|(_, at)| world.now().since(*at) <= panel::NEWS);
        let given: Vec<usize> = fresh.map(|(place, _)| *place).collect();
        self.said.cues = run.given().len();
        let document = self.timeline.document().clone();
        for say in given.into_iter().filter_map(|place| document.cues.get(place)).map(|cue| &cue.say) {
            if !say.is_empty() {
                self.tell(Tone::Quiet, say.clone());
            }
        }
        if self.timeline.run().violations().len() != self.said.broken {
            self.tell_broken();
        }
        if self.errand.sought.is_some() && self.errand.journey.is_none() {
            self.found_broken();
        }
        if let Some(halt) = self.timeline.run().world.halted().filter(|_| self.transport.playing) {
            self.transport.playing = false;
            self.tell(Tone::Warn, format!("The run stops here: {halt}."));
        }
    }
}
