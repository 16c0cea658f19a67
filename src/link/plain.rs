//! The readable form: words separated by `.`, each a keyword and its arguments separated by `~`.

use crate::scenario::schema::Schema;
use crate::scenario::{Act, Layout, Tree, schema};
use crate::sim::{Choice, Dist, Micros, Plain, Time, Value, nearest_hint};
use crate::timeline::{Cursor, OtherCourse, Stamped};

use super::letters::{number, read_number, read_span, read_text, read_value, text, value};
use super::{Fault, Framing, LinkError, MAX_MOVED, Parsed, Parts, PinnedParts, VERSION, clean};

/// Each keyword with its syntax, for error messages.
const FORMS: &[(&str, &str)] = &[
    ("r", "r~REVISION"),
    ("e", "e~ENGINE"),
    ("seed", "seed~HEX"),
    ("with", "with~PARAMETER~VALUE"),
    ("at", "at~TIME or at~TIME~STEPS"),
    ("from", "from~TIME"),
    ("d", "d~DIGEST, 16 hexadecimal digits"),
    ("speed", "speed~NUMBER"),
    ("pick", "select~NODE, or select~NODE~NODE for a link"),
    ("message", "message~NUMBER, the record number of the send event"),
    ("view", "view~NAME, where NAME is state, space-time, log, trace or charts"),
    ("range", "range~20s, range~2min or range~all"),
    ("chart", "chart~SERIES"),
    ("compare", "compare, followed by the parameters and actions of run A"),
    ("step", "step~NUMBER, starting at 1"),
    ("play", "play"),
    ("still", "paused"),
    ("layout", "layout~WORD, where WORD is a scenario layout"),
    ("move", "move~NAME~X~Y"),
    ("camera", "camera~NAME~ZOOM or camera~NAME~ZOOM~X~Y"),
    ("bookmark", "bookmark~TIME"),
    ("course", "branch~NUMBER~TIME, followed by the actions of that branch"),
    ("add", "add~WHAT~TIME or add~WHAT~NAME~TIME"),
    ("remove", "remove~NODE~TIME"),
    ("kill", "kill~NODE~TIME or kill~NODE~disk~TIME"),
    ("restart", "restart~NODE~TIME"),
    ("pause", "pause~NODE~TIME"),
    ("resume", "resume~NODE~TIME"),
    ("slow", "slow~NODE~FACTOR~TIME"),
    ("clock", "clock~NODE~ahead~SPAN~TIME, optionally with behind~SPAN instead of ahead, or drift~NUMBER after it"),
    ("disk", "disk~NODE~latency~DISTRIBUTION~full~true~sync~false~TIME, or some of these in this order"),
    ("lie", "gray-failure~NODE~FRACTION~TIME or gray-failure~NODE~FRACTION~corrupt~TIME"),
    ("cores", "cores~NODE~NUMBER~TIME"),
    ("partition", "partition~NODE~…~_~NODE~…~TIME, with _ between the sides"),
    ("isolate", "isolate~NODE~TIME"),
    ("rejoin", "rejoin~NODE~TIME"),
    ("heal-all", "heal-all~TIME"),
    ("wire", "connect~NODE~NODE~TIME"),
    ("unwire", "disconnect~NODE~NODE~TIME"),
    ("cut", "cut~NODE~NODE~TIME or cut~NODE~NODE~oneway~TIME"),
    ("heal", "heal~NODE~NODE~TIME or heal~NODE~NODE~oneway~TIME"),
    ("hold", "hold~NODE~NODE~TIME or hold~NODE~NODE~oneway~TIME"),
    ("release", "release~NODE~NODE~TIME or release~NODE~NODE~oneway~TIME"),
    (
        "link",
        "link~NODE~NODE~loss~NUMBER~TIME, with constant~SPAN, uniform~SPAN~SPAN, exponential~SPAN, lognormal~SPAN~SPAN or empirical~SPAN~SPAN~… before loss or in its place, and duplicate~NUMBER, reorder~NUMBER, reorder-delay~DISTRIBUTION, bandwidth~NUMBER, queue~NUMBER, oneway after it, in this order",
    ),
    ("drop", "drop~MESSAGE~TIME, where MESSAGE is the record number of the send event"),
    ("hurry", "deliver~MESSAGE~TIME"),
    ("delay", "delay~MESSAGE~SPAN~TIME"),
    ("duplicate", "duplicate~MESSAGE~TIME"),
    ("set", "set~NODE~FIELD~VALUE~TIME"),
    ("dial", "parameter~NAME~VALUE~TIME"),
];

/// Standard words and their released spellings. Both are read, and the released one is written, so that a link also
/// opens on a site that has not been updated.
const ALIASES: [(&str, &str); 10] = [
    ("select", "pick"),
    ("paused", "still"),
    ("branch", "course"),
    ("gray-failure", "lie"),
    ("corrupt", "spoil"),
    ("connect", "wire"),
    ("disconnect", "unwire"),
    ("deliver", "hurry"),
    ("parameter", "dial"),
    ("reorder-delay", "detour"),
];

fn released(word: &str) -> &str {
    ALIASES.iter().find(|(standard, _)| *standard == word).map_or(word, |(_, released)| released)
}

/// An argument of an action, with the name of the action's field that it maps to.
enum Part {
    Text(&'static str),
    /// Optional text.
    More(&'static str),
    /// The two ends of a link.
    Pair,
    /// A boolean field, and the keyword whose presence sets it.
    Flag(&'static str, &'static str),
    Number(&'static str),
    /// A duration.
    Span(&'static str),
    /// The sides of a partition: names, with [`BETWEEN`] between the sides.
    Sides,
    /// The new value of a setting or parameter.
    Value,
    /// An optional distribution: its name and its durations.
    Law,
    /// An optional field, written as its name followed by its value.
    Key(&'static str, Inner),
}

/// The separator between two sides. It encodes the empty string, which is not a valid name.
const BETWEEN: &str = "_";

/// The type of the value of a [`Part::Key`].
enum Inner {
    Flag,
    Span,
    Number,
    Law,
}

impl Part {
    fn field(&self) -> &'static str {
        match self {
            Part::Text(field)
            | Part::More(field)
            | Part::Flag(field, _)
            | Part::Number(field)
            | Part::Span(field)
            | Part::Key(field, _) => field,
            Part::Pair => "between",
            Part::Sides => "sides",
            Part::Value => "value",
            Part::Law => "delay",
        }
    }
}

const NODE: Part = Part::Text("node");
const MESSAGE: Part = Part::Number("message");
const ONE_WAY: Part = Part::Flag("one_way", "oneway");

/// Each action with its arguments, excluding the time at the end.
const ACTS: &[(&str, &[Part])] = &[
    ("add", &[Part::Text("what"), Part::More("name")]),
    ("remove", &[NODE]),
    ("kill", &[NODE, Part::Flag("disk", "disk")]),
    ("restart", &[NODE]),
    ("pause", &[NODE]),
    ("resume", &[NODE]),
    ("slow", &[NODE, Part::Number("factor")]),
    (
        "clock",
        &[NODE, Part::Key("ahead", Inner::Span), Part::Key("behind", Inner::Span), Part::Key("drift", Inner::Number)],
    ),
    ("disk", &[NODE, Part::Key("latency", Inner::Law), Part::Key("full", Inner::Flag), Part::Key("sync", Inner::Flag)]),
    ("lie", &[NODE, Part::Number("share"), Part::Flag("spoil", "spoil")]),
    ("cores", &[NODE, Part::Number("count")]),
    ("partition", &[Part::Sides]),
    ("isolate", &[NODE]),
    ("rejoin", &[NODE]),
    ("heal-all", &[]),
    ("wire", &[Part::Pair]),
    ("unwire", &[Part::Pair]),
    ("cut", &[Part::Pair, ONE_WAY]),
    ("heal", &[Part::Pair, ONE_WAY]),
    ("hold", &[Part::Pair, ONE_WAY]),
    ("release", &[Part::Pair, ONE_WAY]),
    (
        "link",
        &[
            Part::Pair,
            Part::Law,
            Part::Key("loss", Inner::Number),
            Part::Key("duplicate", Inner::Number),
            Part::Key("reorder", Inner::Number),
            Part::Key("detour", Inner::Law),
            Part::Key("bandwidth", Inner::Number),
            Part::Key("queue", Inner::Number),
            ONE_WAY,
        ],
    ),
    ("drop", &[MESSAGE]),
    ("hurry", &[MESSAGE]),
    ("delay", &[MESSAGE, Part::Span("by")]),
    ("duplicate", &[MESSAGE]),
    ("set", &[NODE, Part::Text("field"), Part::Value]),
    ("dial", &[Part::Text("dial"), Part::Value]),
];

/// The distributions whose parameters are all durations, with their field names (none for a single duration or a list).
/// An action with any other distribution requires a packed link.
const DISTRIBUTIONS: &[(&str, &[&str])] = &[
    ("constant", &[]),
    ("uniform", &["min", "max"]),
    ("exponential", &["mean"]),
    ("lognormal", &["median", "p99"]),
    (LIST, &[]),
];
/// The distribution that takes a list of durations.
const LIST: &str = "empirical";

fn parts_of(verb: &str) -> Option<&'static [Part]> {
    ACTS.iter().find(|(known, _)| *known == verb).map(|(_, parts)| *parts)
}

/// Returns whether the readable form can express all of these actions.
pub(super) fn can_encode<'a>(mut acts: impl Iterator<Item = &'a Stamped>) -> bool {
    let known = |law: &Dist| {
        let Tree::Fields(law) = law.to_tree() else { return false };
        law.iter().all(|(word, _)| DISTRIBUTIONS.iter().any(|(known, _)| known == word))
    };
    acts.all(|stamped| match &stamped.act {
        Act::Link { delay, detour, .. } => delay.iter().chain(detour).all(known),
        _ => true,
    })
}

/// Encodes a link, without its checksum.
pub(super) fn write(name: &str, parts: &Parts) -> String {
    let mut link = format!("{VERSION}~{name}");
    let mut word = |parts: &[&str]| {
        for (place, part) in parts.iter().enumerate() {
            link.push(if place == 0 { '.' } else { '~' });
            link.push_str(part);
        }
    };
    for (name, count) in [("r", parts.revision), ("e", parts.engine)] {
        if let Some(count) = count {
            word(&[name, &count.to_string()]);
        }
    }
    if let Some(seed) = parts.seed {
        word(&["seed", &format!("{seed:x}")]);
    }
    for (dial, to) in &parts.with {
        word(&["with", &text(dial), &value(to)]);
    }
    let time = |at: Time| Micros(at.0).to_string();
    for stamped in &parts.acts {
        word(&refs(&write_stamped(stamped)));
    }
    if let Some(from) = parts.from {
        word(&["from", &time(from)]);
    }
    if let Some(Cursor { at, steps }) = parts.cursor {
        let (at, steps) = (time(at), steps.map(|steps| steps.to_string()));
        match &steps {
            Some(steps) => word(&["at", &at, steps]),
            None => word(&["at", &at]),
        }
    }
    if let Some(speed) = parts.speed {
        word(&["speed", &number(speed)]);
    }
    if let Some(selection) = &parts.selection {
        word(&["pick", &text(selection)]);
    }
    if let Some((from, to)) = &parts.between {
        word(&["pick", &text(from), &text(to)]);
    }
    if let Some(message) = parts.message {
        word(&["message", &message.to_string()]);
    }
    for view in &parts.views {
        word(&["view", &text(view)]);
    }
    if let Some(range) = &parts.range {
        word(&["range", &text(range)]);
    }
    for chart in &parts.charts {
        word(&["chart", &text(chart)]);
    }
    if let Some(step) = parts.step {
        word(&["step", &step.to_string()]);
    }
    if let Some(playing) = parts.playing {
        word(&[if playing { "play" } else { "still" }]);
    }
    if let Some(layout) = parts.layout {
        word(&["layout", Layout::WORDS[layout.index()]]);
    }
    for (name, (x, y)) in parts.moved.iter() {
        word(&["move", &text(name), &x.to_string(), &y.to_string()]);
    }
    if let Some(Framing { near, zoom, off: (x, y) }) = &parts.camera {
        let (near, zoom) = (text(near), number(*zoom));
        match (x, y) {
            (0, 0) => word(&["camera", &near, &zoom]),
            _ => word(&["camera", &near, &zoom, &x.to_string(), &y.to_string()]),
        }
    }
    for at in &parts.bookmarks {
        word(&["bookmark", &time(*at)]);
    }
    for course in &parts.courses {
        word(&["course", &course.shared.to_string(), &time(course.reached)]);
        for stamped in &course.acts {
            word(&refs(&write_stamped(stamped)));
        }
    }
    if let Some(pinned) = &parts.pinned {
        word(&["compare"]);
        pinned.seed.into_iter().for_each(|seed| word(&["seed", &format!("{seed:x}")]));
        pinned.with.iter().for_each(|(name, to)| word(&["with", &text(name), &value(to)]));
        pinned.acts.iter().for_each(|stamped| word(&refs(&write_stamped(stamped))));
    }
    if let Some(digest) = parts.digest {
        word(&["d", &format!("{digest:016x}")]);
    }
    link
}

fn refs(words: &[String]) -> Vec<&str> {
    words.iter().map(String::as_str).collect()
}

fn write_stamped(stamped: &Stamped) -> Vec<String> {
    let mut words = write_act(&stamped.act);
    words.push(Micros(stamped.at.0).to_string());
    words
}

/// Encodes an action without its time: the fields of its document form, in the order of [`ACTS`].
fn write_act(act: &Act) -> Vec<String> {
    // An action always serializes to a single variant, and every action has an entry in `ACTS`.
    let Tree::Fields(act) = act.to_tree() else { return Vec::new() };
    let [(verb, Tree::Fields(fields))] = &act[..] else { return Vec::new() };
    let mut words = vec![verb.clone()];
    for part in parts_of(verb).unwrap_or_default() {
        let name = part.field();
        let Some((_, tree)) = fields.iter().find(|(field, _)| field == name) else { continue };
        if let Part::Key(field, _) = part {
            words.push((*field).to_owned());
        }
        match (part, tree) {
            (Part::Text(_) | Part::More(_), Tree::Text(name)) => words.push(text(name)),
            (Part::Span(_), Tree::Text(span)) => words.push(span.clone()),
            (Part::Pair, Tree::List(ends)) => {
                words
                    .extend(ends.iter().map(|end| if let Tree::Text(name) = end { text(name) } else { String::new() }));
            }
            (Part::Key(_, Inner::Span), Tree::Text(span)) => words.push(span.clone()),
            (Part::Key(_, Inner::Flag), Tree::Flag(flag)) => words.push(flag.to_string()),
            (Part::Sides, Tree::List(sides)) => write_sides(sides, &mut words),
            (Part::Flag(_, word), _) => words.push((*word).to_owned()),
            (Part::Number(_) | Part::Key(_, Inner::Number), Tree::Number(written)) => words.push(figure(written)),
            (Part::Value, _) => words.extend(schema::read(tree).map(|to| value(&to))),
            (Part::Law | Part::Key(_, Inner::Law), Tree::Fields(law)) => write_distribution(law, &mut words),
            _ => {}
        }
    }
    words
}

/// Encodes a number from a document. Integers bypass `f64`, which cannot represent all of them.
fn figure(written: &str) -> String {
    match written.parse::<u64>() {
        Ok(whole) => whole.to_string(),
        Err(_) => number(crate::sim::read_number(written).unwrap_or_default()),
    }
}

fn write_sides(sides: &[Tree], words: &mut Vec<String>) {
    for (place, side) in sides.iter().enumerate() {
        if place > 0 {
            words.push(BETWEEN.to_owned());
        }
        let Tree::List(names) = side else { continue };
        words.extend(names.iter().filter_map(|name| if let Tree::Text(name) = name { Some(text(name)) } else { None }));
    }
}

/// Appends the name of a distribution and its durations.
fn write_distribution(law: &[(String, Tree)], words: &mut Vec<String>) {
    for (word, spans) in law {
        words.push(word.clone());
        let spans: Vec<&Tree> = match spans {
            Tree::Fields(spans) => spans.iter().map(|(_, span)| span).collect(),
            Tree::List(spans) => spans.iter().collect(),
            one => vec![one],
        };
        words.extend(spans.into_iter().filter_map(|span| match span {
            Tree::Text(span) => Some(span.clone()),
            _ => None,
        }));
    }
}

/// Parses `NAME.WORD.WORD…`.
pub(super) fn read(content: &str) -> Result<Parsed, LinkError> {
    let mut words = content.split('.');
    let name = words.next().unwrap_or_default();
    let mut parts = Parts::default();
    for word in words {
        read_word(word, &mut parts).ok_or_else(|| wrong(word))?;
    }
    Ok((name.to_owned(), parts))
}

fn wrong(word: &str) -> LinkError {
    let verb = word.split('~').next().unwrap_or_default();
    let told = match FORMS.iter().find(|(known, _)| *known == released(verb)) {
        Some((_, form)) => {
            let time = if form.contains("TIME") { "; TIME needs a unit, as in 5s or 1_5s" } else { "" };
            tr!("This link has an invalid or repeated part \"{}\"; expected {form}{time}.", clean(word))
        }
        None => {
            let hint = nearest_hint(verb, FORMS.iter().filter_map(|(_, form)| form.split('~').next()));
            tr!("This link contains \"{}\", but there is no keyword \"{}\"{hint}", clean(word), clean(verb))
        }
    };
    LinkError::new(Fault::Word, tr!("{told} (docs/link.md lists all keywords.)"))
}

/// Parses one word into `parts`. Returns `None` if it is invalid or a duplicate.
fn read_word(word: &str, parts: &mut Parts) -> Option<()> {
    let mut word: Vec<&str> = word.split('~').collect();
    word[0] = released(word[0]);
    let hex = |text: &str| u64::from_str_radix(text, 16).ok().filter(|_| !text.starts_with('+'));
    let whole = |text: &str| text.parse().ok().filter(|_| !text.starts_with('+'));
    match word[..] {
        ["r", count] => once(&mut parts.revision, count.parse().ok()),
        ["e", count] => once(&mut parts.engine, count.parse().ok()),
        ["seed", seed] => once(parts.pinned.as_mut().map_or(&mut parts.seed, |pinned| &mut pinned.seed), hex(seed)),
        ["with", dial, to] => {
            parts
                .pinned
                .as_mut()
                .map_or(&mut parts.with, |pinned| &mut pinned.with)
                .push((read_text(dial)?, read_value(to)?));
            Some(())
        }
        ["at", at] => once(&mut parts.cursor, read_time(at).map(|at| Cursor { at, steps: None })),
        ["at", at, steps] => {
            let steps = Some(whole(steps)?);
            once(&mut parts.cursor, read_time(at).map(|at| Cursor { at, steps }))
        }
        ["from", from] => once(&mut parts.from, read_time(from)),
        ["d", digest] if digest.len() == 16 => once(&mut parts.digest, hex(digest)),
        ["speed", speed] => once(&mut parts.speed, read_number(speed)),
        ["pick", name] => once(&mut parts.selection, read_text(name)),
        ["pick", from, to] => once(&mut parts.between, read_text(from).zip(read_text(to))),
        ["message", number] => once(&mut parts.message, whole(number)),
        ["view", view] => {
            parts.views.push(read_text(view)?);
            Some(())
        }
        ["range", range] => once(&mut parts.range, read_text(range)),
        ["chart", series] => read_text(series).map(|series| parts.charts.push(series)),
        ["compare"] => once(&mut parts.pinned, Some(PinnedParts::default())),
        ["step", step] => {
            once(&mut parts.step, whole(step).and_then(|step| u32::try_from(step).ok()).filter(|step| *step > 0))
        }
        ["play"] => once(&mut parts.playing, Some(true)),
        ["still"] => once(&mut parts.playing, Some(false)),
        ["layout", layout] => {
            let place = Layout::WORDS.iter().position(|word| *word == layout);
            once(&mut parts.layout, place.map(|place| Layout::ALL[place]))
        }
        ["move", name, x, y] => {
            let (name, place) = (read_text(name)?, (x.parse().ok()?, y.parse().ok()?));
            if parts.moved.contains_key(&name) {
                return None;
            }
            // One entry over the limit is enough to reject the link. Storing more would only cost time.
            if parts.moved.len() <= MAX_MOVED {
                parts.moved.insert(name, place);
            }
            Some(())
        }
        ["camera", near, zoom, ref off @ ..] => {
            let off = match *off {
                [] => (0, 0),
                [x, y] => (x.parse().ok()?, y.parse().ok()?),
                _ => return None,
            };
            once(&mut parts.camera, Some(Framing { near: read_text(near)?, zoom: read_number(zoom)?, off }))
        }
        ["bookmark", at] => {
            parts.bookmarks.push(read_time(at)?);
            Some(())
        }
        ["course", shared, reached] => {
            let (shared, reached) = (whole(shared).and_then(|shared| u32::try_from(shared).ok())?, read_time(reached)?);
            parts.courses.push(OtherCourse { shared, reached, acts: Vec::new() });
            Some(())
        }
        [verb, ref args @ .., at] => {
            let stamped = Stamped { at: read_time(at)?, act: read_act(verb, args)? };
            // An action after a `branch` word belongs to that branch.
            let branch = parts.courses.last_mut().map_or(&mut parts.acts, |course| &mut course.acts);
            parts.pinned.as_mut().map_or(branch, |pinned| &mut pinned.acts).push(stamped);
            Some(())
        }
        _ => None,
    }
}

/// Stores `value` in an empty slot. Returns `None` if the slot is occupied or `value` is `None`.
fn once<T>(place: &mut Option<T>, value: Option<T>) -> Option<()> {
    if place.is_some() || value.is_none() {
        return None;
    }
    *place = value;
    Some(())
}

fn read_time(written: &str) -> Option<Time> {
    read_span(written).map(|span| Time(span.0))
}

/// The arguments of an action.
type Args<'a, 'b> = std::iter::Peekable<std::iter::Copied<std::slice::Iter<'a, &'b str>>>;

fn span_tree(arg: Option<&str>) -> Option<Tree> {
    Some(Tree::Text(read_span(arg?)?.to_string()))
}

/// Decodes a number to its document form. Integers bypass `f64`, which cannot represent all of them.
fn number_tree(arg: Option<&str>) -> Option<Tree> {
    let arg = arg?;
    let whole = arg.bytes().all(|b| b.is_ascii_digit()) && arg.parse::<u64>().is_ok();
    Some(Tree::Number(if whole { arg.to_owned() } else { Plain(read_number(arg)?).to_string() }))
}

/// Parses an optional distribution. Returns `Some(None)` if none comes next, and `None` if it is malformed.
fn read_distribution(args: &mut Args) -> Option<Option<Tree>> {
    let next = args.peek().copied();
    let Some((word, names)) = DISTRIBUTIONS.iter().find(|(law, _)| next == Some(law)) else { return Some(None) };
    args.next();
    let law = if *word == LIST {
        let mut spans = Vec::new();
        while let Some(one) = args.peek().and_then(|arg| span_tree(Some(arg))) {
            spans.push(one);
            args.next();
        }
        Tree::List(spans)
    } else if names.is_empty() {
        span_tree(args.next())?
    } else {
        let mut spans = Vec::new();
        for name in *names {
            spans.push(((*name).to_owned(), span_tree(args.next())?));
        }
        Tree::Fields(spans)
    };
    Some(Some(Tree::Fields(vec![((*word).to_owned(), law)])))
}

/// Parses an action by building its document form and reading that.
fn read_act(verb: &str, args: &[&str]) -> Option<Act> {
    let mut args = args.iter().copied().peekable();
    let text = |arg: Option<&str>| Some(Tree::Text(read_text(arg?)?));
    let mut fields = Vec::new();
    for part in parts_of(verb)? {
        let next = args.peek().copied();
        let tree = match *part {
            Part::Text(_) => text(args.next())?,
            Part::More(_) if next.is_some() => text(args.next())?,
            Part::Pair => Tree::List(vec![text(args.next())?, text(args.next())?]),
            Part::Flag(_, word) if next.map(released) == Some(word) => {
                args.next();
                Tree::Flag(true)
            }
            Part::Number(_) => number_tree(args.next())?,
            Part::Span(_) => span_tree(args.next())?,
            Part::Key(field, ref inner) if next.map(released) == Some(field) => {
                args.next();
                match inner {
                    Inner::Flag => Tree::Flag(args.next()?.parse().ok()?),
                    Inner::Span => span_tree(args.next())?,
                    Inner::Number => number_tree(args.next())?,
                    Inner::Law => read_distribution(&mut args)??,
                }
            }
            Part::Sides => {
                let mut sides = vec![Tree::List(Vec::new())];
                for name in args.by_ref() {
                    match sides.last_mut() {
                        _ if name == BETWEEN => sides.push(Tree::List(Vec::new())),
                        Some(Tree::List(side)) => side.push(Tree::Text(read_text(name)?)),
                        _ => {}
                    }
                }
                Tree::List(sides)
            }
            Part::Value => match read_value(args.next()?)? {
                Value::Flag(flag) => Tree::Flag(flag),
                Value::Number(number) => Tree::Number(Plain(number).to_string()),
                Value::Text(text) => Tree::Text((*text).to_owned()),
            },
            Part::Law => match read_distribution(&mut args)? {
                Some(law) => law,
                None => continue,
            },
            _ => continue,
        };
        fields.push((part.field().to_owned(), tree));
    }
    if args.next().is_some() {
        return None;
    }
    schema::read(&Tree::Fields(vec![(verb.to_owned(), Tree::Fields(fields))])).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn readable_form_covers_every_action_and_simple_distribution() {
        assert!(Act::names().iter().eq(ACTS.iter().map(|(verb, _)| verb)));
        assert!(DISTRIBUTIONS.iter().all(|(law, _)| Dist::names().contains(law)));
        for (law, tells) in [("constant\": \"1us\"", true), ("erlang\": { \"shape\": 2, \"mean\": \"1us\" }", false)] {
            for field in ["delay", "detour"] {
                let json = format!("{{\"link\": {{\"between\": [\"a\", \"b\"], \"{field}\": {{\"{law}}}}}}}");
                let act = schema::read(&Tree::from_json(&json).expect("valid JSON")).expect("valid action");
                assert_eq!(can_encode([Stamped { at: Time::ZERO, act }].iter()), tells, "{json}");
            }
        }
        assert!(Act::names().iter().all(|verb| FORMS.iter().any(|(known, _)| known == verb)));
    }
}
