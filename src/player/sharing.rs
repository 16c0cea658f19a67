//! What is shared: a moment, how one looks at it, and what whoever opens the link sees of it first.

use std::rc::Rc;

use crate::link::{Framing, Picked, Shown};
use crate::scene::{Point, Target};
use crate::sim::{RecordId, Time, clock};
use crate::timeline::{Cursor, Moment};
use crate::views::Kind;

use super::{Action, Player, SPEEDS};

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
        let deeds = if moment.acts.is_empty() { "" } else { ", with everything you did" };
        sight("From the start", format!("It plays up to this moment{deeds}."), Some(Time::ZERO));
    }
    let told = "It plays from its beginning, as it is in the gallery.";
    let own = "It plays from its beginning, and nothing was done yet.";
    let built_in = matches!(alone.source(), crate::timeline::Source::Builtin { .. });
    let told = if built_in { told } else { own }.to_owned();
    all.push(Sight { name: "Only the scenario", told, moment: alone, shown: Shown::default() });
    all
}

impl Player {
    /// What is shared now: the moment and how it is looked at. At an untouched beginning, that is the scenario alone.
    pub fn share(&self) -> (Moment, Shown) {
        let (mut moment, mut shown) = (self.moment(), self.shown());
        if self.timeline.run().steps() == 0 && moment.acts.is_empty() {
            moment.cursor = Cursor::default();
            (shown.digest, shown.playing) = (None, true);
        }
        (moment, shown)
    }

    /// What a link says beside the moment.
    pub fn shown(&self) -> Shown {
        let world = &self.timeline.run().world;
        let selection = match self.view.selected {
            Some(Target::Node(id)) => world.node(id).map(|node| Picked::Node(node.name.to_string())),
            Some(Target::Link(a, b)) => Some(Picked::Between(world.name(a).to_owned(), world.name(b).to_owned())),
            Some(Target::Flight(record)) => Some(Picked::Message(record.0)),
            None => None,
        };
        let moved = self.stage.plan.at.iter().map(|(name, (x, y))| (name.to_string(), (*x as i32, *y as i32)));
        Shown {
            digest: Some(self.timeline.run().digest()),
            speed: (self.transport.speed != self.timeline.document().speed).then_some(self.transport.speed),
            selection,
            views: self.linked.open.iter().map(|kind| kind.name().to_owned()).collect(),
            step: (self.study.step > 0).then_some(self.study.step as u32 + 1),
            playing: self.transport.playing,
            layout: Some(self.stage.plan.layout).filter(|layout| *layout != self.timeline.document().layout),
            moved: moved.collect(),
            from: None,
            camera: self.framing(),
            bookmarks: self.marks.bookmarks.clone(),
            courses: self.timeline.others(),
        }
    }

    /// Shows a run as a link says it was shown.
    pub fn show(&mut self, shown: &Shown) {
        self.transport.playing = shown.playing;
        if let Some(speed) = shown.speed {
            self.transport.speed = speed.clamp(SPEEDS.0, SPEEDS.1);
        }
        let kind = |name: &String| Kind::ALL.iter().find(|(.., known)| known == name).map(|(kind, ..)| *kind);
        self.linked.open = shown.views.iter().filter_map(kind).collect();
        self.dispatch(Action::Step(shown.step.map_or(0, |step| (step as usize).saturating_sub(1))));
        let at = |(name, (x, y)): (&String, &(i32, i32))| (Rc::from(&**name), (*x as f32, *y as f32));
        self.stage.plan.layout = shown.layout.unwrap_or(self.timeline.document().layout);
        self.stage.plan.at = shown.moved.iter().map(at).collect();
        self.stage.framed = shown.camera.clone();
        self.stage.fitted = self.stage.framed.is_none();
        self.marks.bookmarks = shown.bookmarks.clone();
        self.marks.bookmarks.sort_unstable();
        self.marks.bookmarks.dedup();
        shown.courses.iter().for_each(|other| self.timeline.keep(other));
        self.select_named(shown);
        self.relayout();
    }

    pub(super) fn select_named(&mut self, shown: &Shown) {
        let world = &self.timeline.run().world;
        let named = match &shown.selection {
            None => None,
            Some(Picked::Node(name)) => world.find(name).map(Target::Node),
            Some(Picked::Between(from, to)) => {
                let ends = world.find(from).zip(world.find(to)).map(|(from, to)| (from.min(to), from.max(to)));
                let linked = ends.filter(|(a, b)| world.node(*a).is_some_and(|node| node.link(*b).is_some()));
                linked.map(|(a, b)| Target::Link(a, b))
            }
            Some(Picked::Message(record)) => {
                let record = RecordId(*record);
                let known = world.flight(record).is_some() || self.timeline.log().get(record).is_some();
                known.then_some(Target::Flight(record))
            }
        };
        if named.is_some() {
            self.view.selected = named;
        }
    }

    /// Where the camera is, unless everything is seen from there.
    fn framing(&self) -> Option<Framing> {
        if self.stage.fitted {
            return None;
        }
        if self.stage.framed.is_some() {
            return self.stage.framed.clone();
        }
        let (middle, closer) = self.view.framing(&self.stage.layout)?;
        let nodes = self.timeline.run().world.nodes();
        let places = nodes.filter_map(|(id, node)| Some((self.stage.layout.place(id)?, node)));
        let (at, near) = places.min_by(|(a, _), (b, _)| a.distance(middle).total_cmp(&b.distance(middle)))?;
        let off = ((middle.x - at.x) as i32, (middle.y - at.y) as i32);
        // A link need not say it to the last bit.
        let zoom = f64::from((closer * 100.0 + 0.5) as u32) / 100.0;
        Some(Framing { near: near.name.to_string(), zoom: zoom.max(0.01), off })
    }

    /// Puts the camera where a link has put it; where everything is seen, as long as there is no such component.
    pub(super) fn frame_again(&mut self) {
        let Some(Framing { near, zoom, off }) = &self.stage.framed else { return };
        match self.timeline.run().world.find(near).and_then(|id| self.stage.layout.place(id)) {
            Some(at) => {
                let at = Point::new(at.x + off.0 as f32, at.y + off.1 as f32);
                self.view.frame(at, *zoom as f32, &self.stage.layout);
            }
            None => self.view.fit(&self.stage.layout),
        }
    }
}
