//! ShiViz logs (Beschastnikh, Wang, Brun and Ernst, *Debugging distributed systems*, CACM 59(8), 2016): events with the
//! process that each was at and its vector clock. Who said something to whom follows from the clocks.

use crate::sim::{Micros, Time};
use crate::systems::recorded::process::Deed;

use super::{Lane, MAX_EVENTS, MAX_PROCESSES, Problem, Reel, Tree, crowded, fitting, line, name, several};

/// How far apart events are that came one after another: the log does not say when they were.
const APART: Micros = Micros::ms(200);
/// How many lines are looked at for the first clock.
const HEAD: usize = 40;

/// An event.
#[derive(Debug)]
struct Event {
    host: usize,
    /// How many events of each process were known of there, by the place of the process.
    clock: Vec<(usize, u64)>,
    text: String,
}

impl Event {
    fn of(&self, host: usize) -> u64 {
        self.clock.iter().find(|(of, _)| *of == host).map_or(0, |(_, count)| *count)
    }
}

/// Reads a log; `None` for what has no vector clocks.
pub(super) fn read(text: &str) -> Option<Result<Reel, Problem>> {
    let clocks = |text: &str| text.lines().take(HEAD).any(|line| clock(line).is_some());
    clocks(text).then(|| log(text).map(|log| log.reel()))
}

/// How many events of each process were known of.
type Counts = Vec<(String, u64)>;

/// `host {"host": 3, "other": 1}`, with what may come after it.
fn clock(line: &str) -> Option<(&str, Counts, &str)> {
    let (host, rest) = line.trim().split_once(char::is_whitespace)?;
    let end = rest.trim_start().strip_prefix('{')?.find('}')? + 2;
    let (object, rest) = rest.trim_start().split_at(end);
    let Ok(Tree::Fields(fields)) = Tree::from_json(object) else { return None };
    let count = |(name, tree): (String, Tree)| match tree {
        Tree::Number(count) => Some((name, count.parse().ok()?)),
        _ => None,
    };
    Some((host, fields.into_iter().map(count).collect::<Option<_>>()?, rest.trim()))
}

#[derive(Default)]
struct Log {
    hosts: Vec<String>,
    events: Vec<Event>,
    /// Whether there were more executions than the first.
    others: bool,
    /// Whether there were more events in it.
    more: bool,
}

impl Log {
    fn host(&mut self, name: &str) -> usize {
        self.hosts.iter().position(|host| host == name).unwrap_or_else(|| {
            self.hosts.push(name.to_owned());
            self.hosts.len() - 1
        })
    }

    /// The event at a process that was its so-manieth; the events of each are in order.
    fn find(&self, host: usize, count: u64, own: &[Vec<usize>]) -> Option<usize> {
        let place = own[host].binary_search_by_key(&count, |event| self.events[*event].of(host));
        place.ok().map(|place| own[host][place])
    }
}

fn log(text: &str) -> Result<Log, Problem> {
    let mut log = Log::default();
    // ShiViz writes how its events are to be read at the top: an expression, and what stands between executions.
    let lines = text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty() && !line.contains("(?<"));
    let mut said: Option<&str> = None;
    // Whether the words of an event stand below its clock.
    let mut below = None;
    for (place, text) in lines {
        let Some((host, counts, rest)) = clock(text) else {
            match (below == Some(true), log.events.last_mut()) {
                (true, Some(event)) if event.text.is_empty() => event.text = line(text),
                _ => said = Some(text),
            }
            continue;
        };
        let below = *below.get_or_insert(said.is_none() && rest.is_empty());
        let host = log.host(host);
        let clock: Vec<(usize, u64)> = counts.iter().map(|(name, count)| (log.host(name), *count)).collect();
        let words = if rest.is_empty() { said.take().filter(|_| !below).unwrap_or_default() } else { rest };
        let event = Event { host, clock, text: line(words) };
        if log.hosts.len() > MAX_PROCESSES {
            return Err(crowded());
        }
        let before = log.events.iter().rev().find(|other| other.host == host).map_or(0, |before| before.of(host));
        match event.of(host) {
            0 => {
                let told = format!("the clock of {} does not count its own events", log.hosts[host]);
                return Err(Problem::new(format!("line {}", place + 1), told));
            }
            // Another execution begins; one is enough to look at.
            own if own <= before => {
                log.others = true;
                break;
            }
            _ if log.events.len() == MAX_EVENTS => {
                log.more = true;
                break;
            }
            _ => log.events.push(event),
        }
    }
    Ok(log)
}

impl Log {
    /// Who sent what an event received, if anybody: of the events that it knows of and the one before it did not, those
    /// that no other of them knows of.
    fn senders(&self, event: usize, before: Option<usize>, own: &[Vec<usize>]) -> Vec<usize> {
        let event = &self.events[event];
        let knew = |host: usize| before.map_or(0, |before| self.events[before].of(host));
        let news = event.clock.iter().filter(|(host, count)| *host != event.host && *count > knew(*host));
        let news: Vec<usize> = news.filter_map(|(host, count)| self.find(*host, *count, own)).collect();
        let known = |one: &usize| {
            let of = &self.events[*one];
            news.iter().any(|other| other != one && self.events[*other].of(of.host) >= of.of(of.host))
        };
        news.iter().copied().filter(|one| !known(one)).collect()
    }

    fn reel(&self) -> Reel {
        fitting(|until| self.up_to(until))
    }

    /// What was before an instant, or all of it.
    fn up_to(&self, until: Option<Time>) -> Reel {
        let mut own: Vec<Vec<usize>> = vec![Vec::new(); self.hosts.len()];
        self.events.iter().enumerate().for_each(|(place, event)| own[event.host].push(place));
        // Whatever knows more came later, wherever it stands in the log.
        let mut order: Vec<usize> = (0..self.events.len()).collect();
        order.sort_by_key(|place| {
            self.events[*place].clock.iter().map(|(_, count)| *count).fold(0, u64::saturating_add)
        });
        let mut depth = vec![0u64; self.events.len()];
        let mut last: Vec<Option<usize>> = vec![None; self.hosts.len()];
        let mut heard: Vec<(usize, usize)> = Vec::new();
        for place in order {
            let before = last[self.events[place].host].replace(place);
            let mut senders = self.senders(place, before, &own);
            // Clocks that are wrong may know of what came later.
            senders.retain(|sender| depth[*sender] > 0);
            let earlier = senders.iter().chain(&before).map(|earlier| depth[*earlier]).max();
            depth[place] = earlier.map_or(1, |earlier| earlier + 1);
            heard.extend(senders.into_iter().map(|sender| (sender, place)));
        }
        heard.sort_unstable();
        // A microsecond after what arrives there then, which it came of.
        let at = |place: usize| Time(depth[place] * APART.0 + 1);
        let mut lanes: Vec<Lane> = Vec::new();
        let mut links: Vec<(usize, usize)> = Vec::new();
        for (host, called) in self.hosts.iter().enumerate() {
            let mut lane = Lane { name: name(called, &lanes), ..Lane::default() };
            for place in &own[host] {
                lane.deeds.push((at(*place), Deed::Note(self.events[*place].text.as_str().into())));
                let from = heard.partition_point(|(sender, _)| sender < place);
                for (_, receiver) in heard[from..].iter().take_while(|(sender, _)| sender == place) {
                    let to = self.events[*receiver].host;
                    let takes = Micros(at(*receiver).since(at(*place)).0 - 1);
                    lane.deeds.push((at(*place), Deed::Tell { to: to as u32, takes, text: "".into() }));
                    let pair = (host.min(to), host.max(to));
                    if !links.contains(&pair) {
                        links.push(pair);
                    }
                }
            }
            lane.deeds.sort_by_key(|(at, _)| *at);
            lane.deeds.retain(|(at, _)| until.is_none_or(|until| *at < until));
            lanes.push(lane);
        }
        let deeds = || lanes.iter().flat_map(|lane| &lane.deeds);
        let messages = deeds().filter(|(_, deed)| matches!(deed, Deed::Tell { .. })).count();
        let events = deeds().count() - messages;
        let others = if self.others { " The log has more executions: this is the first." } else { "" };
        Reel {
            title: "A recorded log".to_owned(),
            more: self.more,
            summary: format!(
                "{} of {}, and {} between them, as they were recorded.{others}",
                several(events, "event"),
                if lanes.len() == 1 { "1 process".to_owned() } else { format!("{} processes", lanes.len()) },
                several(messages, "message"),
            ),
            layout: "ring",
            speed: 1.0,
            lanes,
            links,
            judged: None,
            simpler: vec![
                ("The log does not say when anything was. What came after something else stands 200 ms after it.", ""),
                (
                    "Messages are read from the vector clocks: one that told its receiver nothing new is not seen.",
                    "https://bestchai.bitbucket.io/shiviz/",
                ),
            ],
        }
    }
}
