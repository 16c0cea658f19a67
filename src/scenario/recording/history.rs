//! Histories of clients, as Jepsen and Maelstrom write them (`history.edn`, `history.txt`) and as docs/history.md has them,
//! a JSON object a line. Each process becomes a client of one system, about which a history says nothing.

use crate::model::Datum;
use crate::sim::{Micros, Table, Time};
use crate::systems::recorded::process::{Deed, End, Operation};

use super::edn::Edn;
use super::{Lane, MAX_EVENTS, MAX_PROCESSES, Problem, Reel, Tree, fitting, line, name, several};

/// How far apart events are of which nobody knows when they were.
const APART: u64 = 10_000;
/// How many operations a second one can follow.
const FOLLOWED: f64 = 4.0;
/// The first number of what is no whole number in the recording.
const NUMBERED: u64 = 1_000_000_000;
/// The words of its types.
const TYPES: [&str; 4] = ["invoke", "ok", "fail", "info"];

/// A line of a history.
#[derive(Debug)]
struct Event {
    process: String,
    kind: &'static str,
    op: String,
    key: Option<Tree>,
    value: Tree,
    /// Of a `cas`: whether it matched. Of a `contains`: what it was told.
    result: Option<bool>,
    error: Option<Tree>,
    /// In microseconds.
    at: Option<u64>,
}

/// Reads a history; `None` for what begins otherwise.
pub(super) fn read(text: &str) -> Option<Result<Reel, Problem>> {
    let mut lines = Lines::of(text);
    let first = lines.next()?.ok().flatten()?;
    let mut events = vec![first];
    for event in lines {
        match event {
            _ if events.len() == MAX_EVENTS => return Some(told_of(events).map(|reel| Reel { more: true, ..reel })),
            Ok(event) => events.extend(event),
            Err(problem) => return Some(Err(problem)),
        }
    }
    Some(told_of(events))
}

/// The events of a text, one after another; whatever is no event between them is passed over.
enum Lines<'a> {
    Json(std::iter::Enumerate<std::str::Lines<'a>>),
    Edn { whole: &'a str, edn: Edn<'a> },
    Table(std::iter::Enumerate<std::str::Lines<'a>>),
    Over,
}

impl<'a> Lines<'a> {
    fn of(text: &'a str) -> Lines<'a> {
        let first = text.trim_start().lines().next().unwrap_or_default();
        let json = Tree::from_json(first).is_ok_and(|tree| tree.field("process").is_some());
        // A table has no brackets before its first column.
        let table = first.split_whitespace().nth(1).is_some_and(|word| TYPES.contains(&word.trim_start_matches(':')));
        match first.chars().next() {
            Some('{') if json => Lines::Json(text.lines().enumerate()),
            Some('{' | '[' | '(' | '#' | ';') => {
                // The brackets around all of it say nothing.
                let inside = text.trim_start().strip_prefix(['[', '(']).unwrap_or(text);
                Lines::Edn { whole: text, edn: Edn::new(inside) }
            }
            _ if table => Lines::Table(text.lines().enumerate()),
            _ => Lines::Over,
        }
    }
}

impl Iterator for Lines<'_> {
    type Item = Result<Option<Event>, Problem>;

    fn next(&mut self) -> Option<Self::Item> {
        let wrong = |line: usize, told: &str| Problem::new(format!("line {line}"), told);
        match self {
            Lines::Json(lines) => {
                let (place, text) = lines.by_ref().find(|(_, text)| !text.trim().is_empty())?;
                let tree = Tree::from_json(text).map_err(|problem| wrong(place + 1, &problem.told));
                Some(tree.map(|tree| Event::of(&tree)))
            }
            Lines::Edn { whole, edn } => {
                let read = edn.next();
                match read {
                    Ok(tree) => tree.map(|tree| Ok(Event::of(&tree))),
                    // The bracket around all of it.
                    Err(_) if matches!(edn.rest().trim(), "]" | ")") => None,
                    Err(told) => {
                        let before = &whole[..whole.len() - edn.rest().len()];
                        let line = 1 + before.matches('\n').count();
                        *self = Lines::Over;
                        Some(Err(wrong(line, told)))
                    }
                }
            }
            Lines::Table(lines) => {
                let (place, text) = lines.by_ref().find(|(_, text)| !text.trim().is_empty())?;
                let mut edn = Edn::new(text);
                let mut columns = Vec::new();
                loop {
                    match edn.next() {
                        Ok(Some(column)) => columns.push(column),
                        Ok(None) => break,
                        Err(told) => return Some(Err(wrong(place + 1, told))),
                    }
                }
                let names = ["process", "type", "f", "value", "error"];
                let fields = names.iter().map(|name| (*name).to_owned()).zip(columns);
                Some(Ok(Event::of(&Tree::Fields(fields.collect()))))
            }
            Lines::Over => None,
        }
    }
}

fn word(tree: &Tree) -> Option<String> {
    match tree {
        Tree::Text(text) | Tree::Number(text) => Some(text.clone()),
        _ => None,
    }
}

impl Event {
    fn of(tree: &Tree) -> Option<Event> {
        let text = |field: &str| tree.field(field).and_then(word);
        let kind = text("type")?;
        // In nanoseconds, as Jepsen has it.
        let at = text("time").and_then(|time| time.parse::<u64>().ok()).map(|time| time / 1_000);
        Some(Event {
            process: text("process")?,
            kind: TYPES.iter().find(|known| **known == kind)?,
            op: text("f").or_else(|| text("op")).unwrap_or_default(),
            key: tree.field("key").cloned(),
            value: tree.field("value").cloned().unwrap_or(Tree::Nothing),
            result: tree
                .field("result")
                .and_then(|result| if let Tree::Flag(flag) = result { Some(*flag) } else { None }),
            error: tree.field("error").cloned(),
            at,
        })
    }

    /// Whether it is a client's, and not what somebody did to the system.
    fn client(&self) -> bool {
        self.process != "nemesis"
    }
}

/// Operations on many keys come as `[key value]` where there is no field for the key: every one is a pair then, and what is
/// asked of a read is a key and nothing.
fn divide(events: &mut [Event]) {
    let pair = |event: &Event| matches!(&event.value, Tree::List(both) if both.len() == 2);
    let asks = |event: &Event| {
        let nothing = matches!(&event.value, Tree::List(both) if both.get(1) == Some(&Tree::Nothing));
        event.kind == "invoke" && event.op == "read" && nothing
    };
    let mut clients = events.iter().filter(|event| event.client());
    if !clients.clone().any(asks) || !clients.all(|event| event.key.is_none() && pair(event)) {
        return;
    }
    for event in events.iter_mut().filter(|event| event.client()) {
        if let Tree::List(both) = &mut event.value {
            let value = both.pop().unwrap_or(Tree::Nothing);
            (event.key, event.value) = (both.pop(), value);
        }
    }
}

/// Values as numbers: what is none gets one.
#[derive(Default)]
struct Numbers {
    others: Table<String, u64>,
}

impl Numbers {
    fn of(&mut self, tree: &Tree) -> u64 {
        if let Tree::Number(number) = tree
            && let Ok(number) = number.parse()
        {
            return number;
        }
        let next = NUMBERED + self.others.len() as u64;
        let text = tree.json();
        match self.others.get(&text) {
            Some(number) => *number,
            None => {
                self.others.insert(text, next);
                next
            }
        }
    }

    fn datum(&mut self, tree: &Tree) -> Datum {
        match tree {
            Tree::Nothing => Datum::Nothing,
            Tree::List(items) => Datum::List(items.iter().map(|item| self.of(item)).collect()),
            tree => Datum::Number(self.of(tree)),
        }
    }
}

/// What all of it can be judged as, if there is one thing.
fn model(events: &[Event]) -> Option<&'static str> {
    let clients = || events.iter().filter(|event| event.client());
    let only = |known: &[&str]| clients().all(|event| event.op.is_empty() || known.contains(&&*event.op));
    let keyed = clients().any(|event| event.key.is_some());
    let flat = clients().all(|event| event.op == "cas" || !matches!(event.value, Tree::List(_) | Tree::Fields(_)));
    if only(&["read", "write", "cas"]) && flat {
        Some(if keyed { "kv" } else { "cas-register" })
    } else {
        (only(&["enqueue", "dequeue"]) && flat).then_some("queue")
    }
}

/// Registers begin with nothing, or with 0 where somebody read that and nobody wrote it.
fn initial(events: &[Event]) -> Option<u64> {
    let zero = |tree: &Tree| *tree == Tree::Number("0".to_owned());
    let puts = |event: &Event| match &event.value {
        Tree::List(pair) => event.op == "cas" && pair.get(1).is_some_and(zero),
        value => event.op == "write" && zero(value),
    };
    let reads = |event: &Event| event.op == "read" && event.kind == "ok";
    let read = events.iter().any(|event| reads(event) && zero(&event.value));
    let nothing = events.iter().any(|event| reads(event) && event.value == Tree::Nothing);
    (read && !nothing && !events.iter().any(puts)).then_some(0)
}

/// Where the processes of clients stand. One that comes after another has crashed is the same thread of the test, which
/// goes on under another number.
#[derive(Default)]
struct Threads {
    /// The place of each process among the lanes.
    places: Table<String, usize>,
    /// Those of crashed processes.
    free: Vec<usize>,
}

impl Threads {
    fn place(&mut self, process: &str, client: bool, lanes: &mut Vec<Lane>) -> usize {
        if let Some(place) = self.places.get(process) {
            return *place;
        }
        let place = match client && !self.free.is_empty() {
            true => self.free.remove(0),
            false => {
                let called = if client { format!("client-{process}") } else { process.to_owned() };
                let name = name(&called, lanes);
                let (title, tier) = if client { ("clients", 0) } else { ("done to it", 2) };
                lanes.push(Lane { name, title, tier, ..Lane::default() });
                lanes.len() - 1
            }
        };
        self.places.insert(process.to_owned(), place);
        place
    }
}

/// Gives each event an instant: its own where all have one. Whether they had.
fn in_time(events: &mut [Event]) -> bool {
    let timed = events.iter().all(|event| event.at.is_some());
    let mut last = 0;
    for event in events {
        // One after another, as they stand: who returned before another called did so here, too.
        last = event.at.filter(|_| timed).map_or(last + APART, |at| at.max(last + 1));
        event.at = Some(last);
    }
    timed
}

/// What clients did, process by process.
#[derive(Default)]
struct Cast {
    lanes: Vec<Lane>,
    threads: Threads,
    numbers: Numbers,
    /// How many operations were called, how many failed, of how many nobody knew, and how many were never over.
    counts: [u32; 4],
}

impl Cast {
    /// Takes down an event; `over` is what came of it, where it is a call.
    fn take(&mut self, event: &Event, over: Option<&Event>, judged: bool) {
        let at = event.at.unwrap_or_default();
        let lane = self.threads.place(&event.process, event.client(), &mut self.lanes);
        let deed = match event.kind {
            _ if !event.client() => Deed::Note(line(&format!("{}{}", event.op, told(&event.value))).into()),
            "invoke" => {
                let end = match over.map(|over| over.kind) {
                    Some("ok") => End::Ok,
                    Some("fail") => End::Fail,
                    Some(_) => End::Info,
                    None => End::Never,
                };
                let counted = [true, end == End::Fail, end == End::Info, end == End::Never];
                self.counts.iter_mut().zip(counted).for_each(|(count, counts)| *count += u32::from(counts));
                let took = Micros(over.and_then(|over| over.at).map_or(0, |over| over - at));
                call(event, over, end, took, judged, &mut self.numbers)
            }
            kind => {
                if kind == "info" {
                    self.threads.free.push(lane);
                }
                return;
            }
        };
        self.lanes[lane].deeds.push((Time(at), deed));
    }
}

/// Of each event the next of its process.
fn followers(events: &[Event]) -> Vec<Option<usize>> {
    let mut order: Vec<usize> = (0..events.len()).collect();
    order.sort_by_key(|place| &events[*place].process);
    let mut next = vec![None; events.len()];
    for pair in order.windows(2).filter(|pair| events[pair[0]].process == events[pair[1]].process) {
        next[pair[0]] = Some(pair[1]);
    }
    next
}

fn told_of(mut events: Vec<Event>) -> Result<Reel, Problem> {
    if !events.iter().any(|event| event.client() && event.kind == "invoke") {
        return Err(Problem::new("", "nobody calls anything in this history: expected lines of the type invoke"));
    }
    divide(&mut events);
    let timed = in_time(&mut events);
    Ok(fitting(|until| {
        let before = |event: &Event| until.is_none_or(|until| event.at.unwrap_or_default() < until.0);
        reel(&events[..events.partition_point(before)], timed, until.is_some())
    }))
}

/// What was done in so many events; `cut`, if others came after them.
fn reel(events: &[Event], timed: bool, cut: bool) -> Reel {
    let judged = model(events).map(|model| (model, initial(events).filter(|_| model != "queue")));
    let system = Lane { name: "system".to_owned(), title: "system", tier: 1, ..Lane::default() };
    let mut cast = Cast { lanes: vec![system], ..Cast::default() };
    for (place, next) in followers(events).into_iter().enumerate() {
        let next = next.map(|next| &events[next]);
        cast.take(&events[place], next.filter(|over| over.kind != "invoke"), judged.is_some());
        if cast.lanes.len() > MAX_PROCESSES {
            break;
        }
    }
    // By their numbers; after them whoever did something to the system.
    cast.lanes[1..].sort_by_key(|lane| (lane.tier, lane.name.len(), lane.name.clone()));
    let Cast { lanes, numbers, counts: [calls, fails, unknown, never], .. } = cast;
    // What was not over when the recording was cut may have come to something.
    let unknown = if cut { unknown } else { unknown + never };
    let asks = |lane: &Lane| lane.deeds.iter().any(|(_, deed)| matches!(deed, Deed::Call { .. }));
    let links: Vec<(usize, usize)> =
        lanes.iter().enumerate().filter(|(_, lane)| asks(lane)).map(|(place, _)| (place, 0)).collect();
    let seconds = events.last().and_then(|event| event.at).unwrap_or_default() as f64 / 1e6;
    let fate = |count: u32, told: &str| if count == 0 { String::new() } else { format!("; {count} {told}") };
    let verdict = match judged.map(|(model, _)| model) {
        Some("queue") => "What they were told is judged as that of one queue.",
        Some("kv") => "What they were told is judged as that of one store of values under keys.",
        Some(_) => "What they were told is judged as that of one register.",
        None => "Nothing here judges such operations.",
    };
    Reel {
        title: "A recorded history".to_owned(),
        more: false,
        summary: format!(
            "{} of {}, as they were recorded{}{}. {verdict}",
            several(calls as usize, "operation"),
            several(links.len(), "client"),
            fate(fails, "did not happen"),
            fate(unknown, "came to nobody knows what"),
        ),
        layout: "tiers",
        speed: speed(f64::from(calls) / seconds.max(0.001)),
        lanes,
        links,
        judged,
        simpler: simpler(timed, numbers.others.is_empty()),
    }
}

fn simpler(timed: bool, whole: bool) -> Vec<(&'static str, &'static str)> {
    let always = [
        (
            "When the system did what it was asked for is not in a history: it is drawn half-way between call and return.",
            "https://github.com/jepsen-io/history",
        ),
        (
            "The system stands there as one component: a history knows only its clients.",
            "https://github.com/jepsen-io/jepsen",
        ),
    ];
    let untimed = ("The recording does not say when anything was: its lines stand 10 ms apart.", "");
    let numbered = ("What is no whole number there has one here, from 1000000000 on.", "");
    always.into_iter().chain((!timed).then_some(untimed)).chain((!whole).then_some(numbered)).collect()
}

/// So slow that operations can be followed one by one, in round figures.
fn speed(rate: f64) -> f64 {
    let steps = [1.0, 0.3, 0.1, 0.03, 0.01, 0.003];
    steps.into_iter().find(|speed| rate * speed <= FOLLOWED).unwrap_or(0.001)
}

/// A value behind what it belongs to.
fn told(tree: &Tree) -> String {
    if *tree == Tree::Nothing { String::new() } else { format!(" {}", tree.json()) }
}

fn call(event: &Event, over: Option<&Event>, end: End, took: Micros, judged: bool, numbers: &mut Numbers) -> Deed {
    let known = Operation::known(&event.op).filter(|_| judged);
    let Some(op) = known else {
        let key = event.key.as_ref().map_or(String::new(), told);
        let text = line(&format!("{}{key}{}", event.op, told(&event.value)));
        let came = over.map(|over| over.error.as_ref().map_or_else(|| told(&over.value), told));
        return Deed::Call {
            took,
            end,
            text: text.into(),
            came: line(&came.unwrap_or_default()).into(),
            operation: None,
        };
    };
    let looks = matches!(op, "read" | "dequeue");
    let came = over.filter(|_| looks && end == End::Ok).map(|over| numbers.datum(&over.value));
    let given = (!looks).then(|| numbers.datum(&event.value));
    let process = event.process.parse().unwrap_or_else(|_| numbers.of(&Tree::Text(event.process.clone())));
    let key = event.key.as_ref().map(|key| numbers.of(key));
    let result = over.and_then(|over| over.result).filter(|_| end == End::Ok && op == "cas");
    let operation = Some(Operation { process, op, key, given, came, result });
    Deed::Call { took, end, text: "".into(), came: "".into(), operation }
}
