//! A document that is written while it runs: each edit that leaves no mistake is seen at once. Where the run is another one
//! it begins anew; where only what is said of it has changed, it goes on.

use std::rc::Rc;

use crate::editor::{Editing, Editor, Known, Page, Start};
use crate::scenario::{Act, Document};
use crate::scene::{Plan, Target};
use crate::sim::Time;
use crate::timeline::Timeline;

use super::notice::sentence_case;
use super::{Action, Player, Tone};

/// The editor, and over which document it stands open.
pub(super) struct Desk {
    editor: Editor,
    over: Option<Rc<Document>>,
}

impl Player {
    /// The editor, where it is open.
    pub fn editor(&self) -> Option<&Editor> {
        let desk = self.desk.as_ref()?;
        desk.open_over(self.timeline.document())
    }

    /// What the editor may offer of what the run has shown so far.
    pub fn known(&self) -> Known {
        let run = self.timeline.run();
        let mut roles: Vec<String> = Vec::new();
        for (_, node) in run.world.nodes() {
            let role = node.look().role.to_string();
            if !role.is_empty() && !role.contains(char::is_numeric) && !roles.contains(&role) {
                roles.push(role);
            }
        }
        Known { measures: run.metrics.names().collect(), roles }
    }

    /// How much was done to the run by hand so far.
    pub fn done_by_hand(&self) -> usize {
        self.by_hand().len()
    }

    fn by_hand(&self) -> Vec<(Time, Act)> {
        let done = self.timeline.acts().iter().filter(|done| done.at <= self.timeline.now());
        done.map(|done| (done.at, done.act.clone())).collect()
    }

    /// The run of what was written has begun anew, without what was done to it by hand.
    fn tell_gone(&mut self, done: Vec<(Time, Act)>) {
        self.tell(Tone::Quiet, "The run begins anew, without what you did on the stage.".to_owned());
        if let Some(notice) = self.said.notices.last_mut() {
            notice.leads = Some(("Keep that", Action::Edit(Rc::new(Editing::Keep(done)))));
        }
    }

    /// What is written in the editor, for when the page is loaded again: nothing where nothing was begun. `given` is what
    /// was written there before, and waits to be gone on with.
    pub fn draft(&mut self, given: &str) -> String {
        let began = self.desk.as_ref().is_some_and(|desk| desk.editor.begun());
        if !given.is_empty() && !began {
            let editor = Editor::again(self.timeline.document().clone(), given);
            let over = self.desk.take().and_then(|desk| desk.over);
            self.desk = Some(Box::new(Desk { editor, over }));
        }
        let begun = self.desk.as_ref().filter(|desk| desk.editor.begun());
        begun.map_or_else(String::new, |desk| desk.editor.kept())
    }

    pub(super) fn edit(&mut self, editing: &Editing) {
        let here = self.timeline.document().clone();
        let mut desk = match self.desk.take() {
            Some(desk) => desk,
            None => Box::new(Desk { editor: Editor::new(here.clone()), over: None }),
        };
        // What was written gives way to something else to begin with.
        let begins = matches!(editing, Editing::Start(start) if *start != Start::Again);
        let leaves = (begins && desk.editor.begun()).then(|| desk.editor.document().clone());
        let done = match editing {
            Editing::Keep(done) if done.is_empty() => desk.editor.edit(&Editing::Keep(self.by_hand())),
            // Over what it writes it opens where one was; asked for again, where one chooses what to begin with.
            Editing::Begin if desk.over.is_none() && desk.editor.begun() && *desk.editor.document() == here => {
                desk.editor.edit(&Editing::Turn(Page::Forms))
            }
            editing => desk.editor.edit(editing),
        };
        if matches!(editing, Editing::Keep(_)) {
            // Once is enough.
            let keeps =
                |action: &Action| matches!(action, Action::Edit(editing) if matches!(**editing, Editing::Keep(_)));
            self.said.notices.retain(|notice| !notice.leads.as_ref().is_some_and(|(_, action)| keeps(action)));
        }
        match done {
            Err(told) => self.tell(Tone::Warn, sentence_case(&told)),
            Ok(()) if leaves.is_some_and(|left| left != *desk.editor.document()) => {
                self.tell(Tone::Quiet, "What you had built is put aside: ↶ in the editor brings it back.".to_owned());
            }
            Ok(()) => {}
        }
        let document = desk.editor.document().clone();
        // Nothing was chosen yet, or what was written stays for another time.
        let waits = matches!(editing, Editing::Begin | Editing::Leave) || !desk.editor.begun();
        if !waits && *document != *here {
            let done = self.by_hand();
            let anew = !self.run_document(document);
            if anew && !begins && !done.is_empty() && !matches!(editing, Editing::Keep(_)) {
                self.tell_gone(done);
            }
        }
        desk.over = (*editing != Editing::Leave).then(|| self.timeline.document().clone());
        self.desk = Some(desk);
    }

    /// The run of another document in the place of this one. Whether it goes on where this one stands.
    fn run_document(&mut self, document: Rc<Document>) -> bool {
        let here = self.timeline.document();
        let (goes_on, same_speed) = (same_run(here, &document), here.speed == document.speed);
        let seed = if here.seed == document.seed { self.timeline.seed() } else { document.seed };
        let cursor = self.timeline.cursor();
        let timeline = match goes_on {
            true => self.timeline.shelved().rewritten(document.clone()).taken_down(),
            false => Timeline::new(document.clone(), seed, Vec::new()),
        };
        let timeline = match timeline {
            Ok(timeline) => timeline,
            Err(problem) => {
                self.tell(Tone::Warn, problem.to_string());
                return true;
            }
        };
        let name = |target| match target {
            Some(Target::Node(id)) => self.timeline.run().world.node(id).map(|node| node.name.clone()),
            _ => None,
        };
        let selected = name(self.view.selected);
        let (playing, at) = (self.transport.playing, std::mem::take(&mut self.stage.plan.at));
        self.timeline = timeline;
        (self.stage.plan, self.stage.layout) = (Plan { at, ..Plan::of(&document) }, Default::default());
        if !same_speed {
            self.transport.speed = document.speed;
        }
        let steps = document.lesson.as_ref().map_or(0, |lesson| lesson.steps.len());
        self.study.step = self.study.step.min(steps.saturating_sub(1));
        self.marks.hits.clear();
        if !self.marks.breaks.is_empty() {
            self.arm_breaks();
        }
        self.begun();
        let found = selected.and_then(|name| self.timeline.run().world.find(&name));
        self.view.selected = found.map(Target::Node);
        if goes_on {
            self.transport.playing = playing;
            self.timeline.seek_towards(cursor);
            self.go(cursor);
        }
        goes_on
    }
}

impl Desk {
    fn open_over(&self, document: &Rc<Document>) -> Option<&Editor> {
        self.over.as_ref().filter(|over| Rc::ptr_eq(over, document)).map(|_| &self.editor)
    }
}

/// Whether two documents come to the same run: only what is said of it, and who watches, differs.
fn same_run(one: &Document, other: &Document) -> bool {
    let bare = |document: &Document| {
        let mut groups = document.groups.clone();
        groups.iter_mut().for_each(|group| (group.title, group.tier) = (None, None));
        let mut cues = document.cues.clone();
        cues.iter_mut().for_each(|cue| cue.say.clear());
        (groups, cues)
    };
    bare(one) == bare(other)
        && one.seed == other.seed
        && one.regions == other.regions
        && one.links == other.links
        && one.load == other.load
        && one.plans == other.plans
}
