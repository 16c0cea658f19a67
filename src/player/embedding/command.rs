//! Parses the commands that a host page sends to an embed.

use crate::link::{self, Opened, Shown, spoken};
use crate::model::World;
use crate::player::action::{Action, Looking, StateMode};
use crate::player::parts::SPEEDS;
use crate::scenario::{Act, OPENING};
use crate::scene::{Target, Theme};
use crate::sim::{Micros, NodeId, Time, nearest_hint, read_number};
use crate::timeline::{Cursor, MAX_ACTS, Moment, Timeline};
use crate::views::Kind;

const NAMES: [&str; 13] =
    ["state", "play", "pause", "seek", "speed", "theme", "reveal", "light", "pick", "panel", "act", "show", "load"];

/// A validated command.
pub enum Command {
    /// Actions that a user could also have dispatched.
    Dispatch(Vec<Action>),
    /// Plays forward.
    Play,
    /// Seeks, even past the end of the time bar.
    Seek(Time),
    /// Changes the run at the cursor, stopping at the first error.
    Act(Vec<Act>),
    /// Opens a link but keeps playing or pausing as before.
    Show(Box<Opened>),
    /// Opens a link.
    Load(Box<Opened>),
}

/// The state of the embed that commands are validated against.
pub struct Context<'a> {
    pub timeline: &'a Timeline,
    pub time_bar_end: Time,
    pub seeking: bool,
    pub open_views: &'a [Kind],
    /// The fragment of the embed's own link, which `show` adds to.
    pub own_link: &'a str,
}

impl Command {
    /// Parses a command from its name and argument. The error is a message for the page's author.
    pub fn parse(name: &str, argument: &str, context: &Context<'_>) -> Result<Command, String> {
        let world = &context.timeline.run().world;
        let single = |action| Command::Dispatch(vec![action]);
        Ok(match name {
            "state" => Command::Dispatch(Vec::new()),
            "play" => Command::Play,
            "pause" => single(Action::Pause),
            "seek" => Command::Seek(seek_target(argument, context)?),
            "speed" => single(Action::Speed(speed(argument)?)),
            "theme" => single(Action::Theme(theme(argument)?)),
            "reveal" => single(Action::Reveal(groups(world, argument)?)),
            "light" => single(Action::Shine(nodes(world, argument)?)),
            "pick" => single(Action::Select(nodes(world, argument)?.first().copied().map(Target::Node))),
            "panel" => Command::Dispatch(open_only(argument, context.open_views)?),
            "act" => Command::Act(acts(argument, context)?),
            "show" => Command::Show(Box::new(extend_link(context.own_link, argument)?)),
            "load" => Command::Load(Box::new(read_link(argument)?)),
            _ => {
                return Err(tr!("unknown embed command \"{name}\"{}", nearest_hint(name, NAMES.into_iter())));
            }
        })
    }
}

fn speed(text: &str) -> Result<f64, String> {
    let speed = read_number(text.trim()).filter(|speed| (SPEEDS.0..=SPEEDS.1).contains(speed));
    speed.ok_or_else(|| tr!("the speed must be from {} to {}, not \"{text}\"", SPEEDS.0, SPEEDS.1))
}

fn theme(text: &str) -> Result<Theme, String> {
    match text {
        "light" => Ok(Theme::Light),
        "dark" => Ok(Theme::Dark),
        _ => Err(tr!("the theme must be light or dark, not \"{text}\"")),
    }
}

/// Adds the default unit, seconds, to a bare number.
pub(crate) fn with_unit(time: &str) -> String {
    format!("{time}{}", if time.trim().ends_with(|last: char| last.is_ascii_digit()) { "s" } else { "" })
}

/// Parses a time such as `7.5s` or `7.5`. Later commands wait for the seek, so it has the same replay limit as a link.
fn seek_target(text: &str, context: &Context<'_>) -> Result<Time, String> {
    let at = Time(Micros::parse(&with_unit(text))?.0);
    if at > context.time_bar_end {
        let steps = link::steps_to(context.timeline.run().document(), Time(at.since(context.timeline.reached()).0));
        if steps > link::MAX_REPLAY {
            let (seconds, minutes) = (at.0 / 1_000_000, 1 + steps / link::EVENTS_A_SECOND / 60);
            return Err(tr!("seeking to {seconds} s would take about {minutes} min; seek to an earlier time"));
        }
    }
    Ok(at)
}

fn acts(text: &str, context: &Context<'_>) -> Result<Vec<Act>, String> {
    if context.seeking {
        return Err("the run is still seeking; retry when the seek has finished".to_owned());
    }
    let now = format!("{}us", context.timeline.now().0);
    let acts = read_words(&spoken(text, Some(&now)))?.moment.acts;
    Ok(acts.into_iter().map(|stamped| stamped.act).collect())
}

/// Returns the actions that leave only the named view open, or none if the name is empty.
fn open_only(text: &str, open: &[Kind]) -> Result<Vec<Action>, String> {
    let state = match text {
        "state" => StateMode::Beside,
        "state-only" => StateMode::Only,
        _ => StateMode::Default,
    };
    let wanted = match Kind::ALL.iter().find(|(.., name)| *name == text) {
        Some((kind, ..)) => Some(*kind),
        None if text.is_empty() || state != StateMode::Default => None,
        None => {
            let names: Vec<&str> = Kind::ALL.iter().map(|(.., name)| *name).chain(["state", "state-only"]).collect();
            return Err(tr!("the panel must be one of {}, not \"{text}\"", names.join(", ")));
        }
    };
    let others = open.iter().copied().filter(|kind| Some(*kind) != wanted);
    let toggled = others.chain(wanted.filter(|kind| !open.contains(kind)));
    Ok(toggled.map(Looking::Open).chain([Looking::State(state)]).map(Action::Look).collect())
}

/// Returns the template indices of the groups in a list separated by spaces or commas.
fn groups(world: &World, text: &str) -> Result<Vec<u32>, String> {
    let templates = world.templates();
    let group = |name: &str| {
        let place = templates.iter().position(|template| *template.name == *name);
        let names = templates.iter().map(|template| &*template.name);
        place.map(|place| place as u32).ok_or_else(|| no_such("group", name, names))
    };
    names(text).map(group).collect()
}

/// Returns the nodes in a list of node and group names.
fn nodes(world: &World, text: &str) -> Result<Vec<NodeId>, String> {
    let mut found = Vec::new();
    for name in names(text) {
        let before = found.len();
        let of = |template: u32| world.templates().get(template as usize).is_some_and(|of| *of.name == *name);
        let meant = world.nodes().filter(|(_, node)| *node.name == *name || of(node.template));
        found.extend(meant.map(|(id, _)| id));
        if found.len() == before {
            return Err(no_such("node or group", name, world.nodes().map(|(_, node)| &*node.name)));
        }
    }
    Ok(found)
}

fn names(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| c == ',' || c.is_whitespace()).filter(|name| !name.is_empty())
}

fn no_such<'n>(what: &str, name: &str, names: impl Iterator<Item = &'n str>) -> String {
    let short: String = name.chars().take(60).collect();
    tr!("there is no {what} \"{short}\"{}", nearest_hint(name, names))
}

/// Reads a link's fragment. An empty one stands for the opening scenario.
fn read_link(fragment: &str) -> Result<Opened, String> {
    let opening = format!("1.{OPENING}");
    link::read(if fragment.trim_start_matches('#').is_empty() { &opening } else { fragment })
        .map_err(|error| error.told)
}

/// Parses the body of a readable link, such as `at~3s`, without a scenario.
fn read_words(words: &str) -> Result<Opened, String> {
    read_link(&format!("1~{OPENING}.{words}.end"))
}

/// Reads a link without its speed and applies further link words: actions are added, and other words override the
/// link's.
fn extend_link(fragment: &str, words: &str) -> Result<Opened, String> {
    let mut opened = read_link(fragment)?;
    opened.shown.speed = None;
    if words.trim().is_empty() {
        return Ok(opened);
    }
    let more = read_words(&spoken(words, None))?;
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
    Ok(opened)
}
