//! A figure in an article, as the page around it knows it: what that asks in words becomes what a person could have done,
//! and it hears how the run stands. `docs/embed.md` describes the words.

use crate::link::{self, Opened, Shown, spoken};
use crate::scenario::OPENING;
use crate::scenario::schema::schema;
use crate::scene::{Target, Theme};
use crate::sim::{Micros, NodeId, Time, nearest_hint, read_number};
use crate::timeline::{Cursor, MAX_ACTS, MarkKind, Moment};
use crate::trace::sentence;
use crate::views::Kind;

use super::travel::OPENING_LINK;
use super::{Action, Looking, Player, SPEEDS};

/// How many marks are told at once; of more, the last.
const MAX_TOLD: usize = 32;

/// What can be asked.
const ASKS: [&str; 13] =
    ["state", "play", "pause", "seek", "speed", "theme", "reveal", "light", "pick", "panel", "act", "show", "load"];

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

impl Player {
    /// Does what the page around a figure asks for, `with` what belongs to it. `own` is the fragment of the figure's own
    /// link, to which what a passage of the article shows is added.
    ///
    /// # Errors
    /// A sentence, where it is not understood or cannot be done. Of several acts those before it are done.
    pub fn asked(&mut self, ask: &str, with: &str, own: &str) -> Result<(), String> {
        let action = match ask {
            "state" => return Ok(()),
            "play" => {
                self.forwards();
                Action::Play
            }
            "pause" => Action::Pause,
            "seek" => return self.seek_asked(Time(span(with)?.0)),
            "speed" => {
                let speed = read_number(with.trim()).filter(|speed| (SPEEDS.0..=SPEEDS.1).contains(speed));
                Action::Speed(speed.ok_or_else(|| format!("a speed is {} to {}, not \"{with}\"", SPEEDS.0, SPEEDS.1))?)
            }
            "theme" => Action::Theme(match with {
                "light" => Theme::Light,
                "dark" => Theme::Dark,
                _ => return Err(format!("a theme is light or dark, not \"{with}\"")),
            }),
            "reveal" => Action::Reveal(self.groups(with)?),
            "light" => Action::Shine(self.named(with)?),
            "pick" => Action::Select(self.named(with)?.first().copied().map(Target::Node)),
            "panel" => return self.open_panel(with),
            "act" => return self.act_now(with),
            "show" => return self.show_with(own, with),
            "load" => return self.follow_link(read(with)?),
            _ => return Err(format!("a figure cannot be asked to \"{ask}\"{}", nearest_hint(ask, ASKS.into_iter()))),
        };
        self.dispatch(action);
        Ok(())
    }

    /// How the run stands, and what it came past since it stood at `since`: nothing, where it went back.
    pub fn standing(&self, since: Time) -> Standing {
        let (timeline, now) = (&self.timeline, self.timeline.now());
        let world = &timeline.run().world;
        let marks = timeline.tape().marks();
        let past = &marks[..marks.partition_point(|mark| mark.at <= now)];
        let new = &past[past.partition_point(|mark| mark.at <= since)..];
        let told = new[new.len().saturating_sub(MAX_TOLD)..].iter().map(|mark| Marked {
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
            playing: self.transport.playing,
            speed: self.transport.speed,
            broken: timeline.run().broken(),
            unknown: timeline.run().doubts().count() as u64,
            height: f64::from(libm::roundf(self.view.height_wanted(&self.stage.layout))),
            marks: told.collect(),
        }
    }

    /// Whether the run has come to the end of its scenario, or is on a way that leads there, and goes on.
    pub fn is_over(&self) -> bool {
        self.transport.playing && self.destination().0 >= self.timeline.document().length.0
    }

    /// Goes a frame's worth of a long way without a frame, for a figure that nobody sees. Whether any of it is left.
    pub fn hasten(&mut self) -> bool {
        if self.errand.journey.is_some() {
            self.travel();
        }
        self.errand.journey.is_some()
    }

    /// Sets out for an instant; past the tape, no further than a link may lead, since what is asked next waits for it.
    fn seek_asked(&mut self, at: Time) -> Result<(), String> {
        if at > self.length() {
            let steps = link::steps_to(self.timeline.run().document(), Time(at.since(self.timeline.reached()).0));
            if steps > link::MAX_REPLAY {
                let (seconds, minutes) = (at.0 / 1_000_000, 1 + steps / link::EVENTS_A_SECOND / 60);
                return Err(format!("the way to {seconds} s takes some {minutes} minutes: seek an earlier instant"));
            }
        }
        self.errand.hunt = None;
        self.reach(at);
        Ok(())
    }

    /// Does something at the instant where the run stands.
    fn act_now(&mut self, with: &str) -> Result<(), String> {
        if self.errand.journey.is_some() {
            return Err("the run is still on its way: ask again when it is there".to_owned());
        }
        let now = format!("{}us", self.timeline.now().0);
        let acts = said(&spoken(with, Some(&now)))?.moment.acts;
        for stamped in acts {
            self.attempt(stamped.act)?;
        }
        Ok(())
    }

    /// Goes to where a link leads with more words: acts are added to its own, anything else takes the place of its own. It
    /// plays on if it plays, and as fast; how it is looked at stays.
    fn show_with(&mut self, link: &str, more: &str) -> Result<(), String> {
        let (mut opened, playing) = (read(link)?, self.transport.playing);
        (opened.shown.playing, opened.shown.speed) = (playing, None);
        if !more.trim().is_empty() {
            add(&mut opened, said(&spoken(more, None))?);
        }
        self.follow_link(opened)?;
        // Also where the link would be played up to.
        self.transport.playing &= playing;
        Ok(())
    }

    /// Goes to where a link leads, and plays if that says so.
    fn follow_link(&mut self, mut opened: Opened) -> Result<(), String> {
        opened.shown.speed = opened.shown.speed.or(Some(self.transport.speed));
        let player = Player::open_link(&opened, true).map_err(|error| error.told)?;
        let same = player.timeline.document() == self.timeline.document();
        let only = std::mem::take(&mut self.view.only);
        self.become_player(player);
        // The groups of another scenario are others.
        if same {
            self.view.only = only;
        }
        Ok(())
    }

    /// This view is open beside the stage, or none is.
    fn open_panel(&mut self, with: &str) -> Result<(), String> {
        let wanted = match Kind::ALL.iter().find(|(.., name)| *name == with) {
            Some((kind, ..)) => Some(*kind),
            None if with.is_empty() => None,
            None => {
                let names: Vec<&str> = Kind::ALL.iter().map(|(.., name)| *name).collect();
                return Err(format!("a panel is one of {}, not \"{with}\"", names.join(", ")));
            }
        };
        let open = self.views().to_vec();
        let others = open.iter().filter(|kind| Some(**kind) != wanted).copied();
        let flipped = others.chain(wanted.filter(|kind| !open.contains(kind)));
        flipped.for_each(|kind| self.dispatch(Action::Look(Looking::Open(kind))));
        Ok(())
    }

    /// The templates of groups that are named, with spaces or commas between them.
    fn groups(&self, with: &str) -> Result<Vec<u32>, String> {
        let templates = self.timeline.run().world.templates();
        let group = |name: &str| {
            let place = templates.iter().position(|template| *template.name == *name);
            let names = templates.iter().map(|template| &*template.name);
            place.map(|place| place as u32).ok_or_else(|| no_such("group", name, names))
        };
        names(with).map(group).collect()
    }

    /// The components that are named, by themselves or by their group.
    fn named(&self, with: &str) -> Result<Vec<NodeId>, String> {
        let world = &self.timeline.run().world;
        let mut found = Vec::new();
        for name in names(with) {
            let before = found.len();
            let of = |template: u32| world.templates().get(template as usize).is_some_and(|of| *of.name == *name);
            let meant = world.nodes().filter(|(_, node)| *node.name == *name || of(node.template));
            found.extend(meant.map(|(id, _)| id));
            if found.len() == before {
                return Err(no_such("component or group", name, world.nodes().map(|(_, node)| &*node.name)));
            }
        }
        Ok(found)
    }
}

fn names(with: &str) -> impl Iterator<Item = &str> {
    with.split(|c: char| c == ',' || c.is_whitespace()).filter(|name| !name.is_empty())
}

fn no_such<'n>(what: &str, name: &str, names: impl Iterator<Item = &'n str>) -> String {
    let short: String = name.chars().take(60).collect();
    format!("there is no {what} \"{short}\"{}", nearest_hint(name, names))
}

/// A length of time, `7.5s` as in a scenario, or seconds without a unit.
fn span(with: &str) -> Result<Micros, String> {
    let seconds = with.trim().ends_with(|c: char| c.is_ascii_digit());
    Micros::parse(&format!("{with}{}", if seconds { "s" } else { "" }))
}

/// What the fragment of a link says; an empty one, what the app begins with.
fn read(link: &str) -> Result<Opened, String> {
    link::read(if link.trim_start_matches('#').is_empty() { OPENING_LINK } else { link }).map_err(|error| error.told)
}

/// What words of a link say by themselves.
fn said(words: &str) -> Result<Opened, String> {
    read(&format!("1~{OPENING}.{words}.end"))
}

/// Adds what words say to what a link says.
fn add(opened: &mut Opened, more: Opened) {
    let Moment { acts, cursor, .. } = more.moment;
    let own = &mut opened.moment.acts;
    for stamped in acts.into_iter().take(MAX_ACTS.saturating_sub(own.len())) {
        own.insert(own.partition_point(|other| other.at <= stamped.at), stamped);
    }
    if cursor != Cursor::default() {
        (opened.moment.cursor, opened.shown.from) = (cursor, more.shown.from);
    }
    let Shown { speed, selection, .. } = more.shown;
    let shown = &mut opened.shown;
    (shown.digest, shown.speed) = (None, speed.or(shown.speed));
    shown.selection = selection.or(shown.selection.take());
}
