//! Lays a history out as clients that call one system. If it is too long, the part around its violation is drawn, or else
//! its beginning.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use crate::check::linear::{self, Kind};
use crate::model::Datum;
use crate::scenario::recording::replay::{Capacity, Lane, Replay, script_text, unique_name, visible};
use crate::scenario::recording::{StoredVerdict, count};
use crate::scenario::{CheckRule, Problem, Promise, Tree};
use crate::sim::{LONGEST, Micros, Time};
use crate::systems::recorded::process::{Deed, End, Operation};

use super::{Checked, Event, History};

/// The spacing of events in a history without timestamps.
const SPACING: Micros = Micros::ms(10);
/// A replay whose first event is later than this is shifted to start at once.
const MAX_LEAD: Micros = Micros::secs(60);
/// The operations per second that a viewer can follow.
const READABLE_RATE: f64 = 4.0;
/// The number of operations drawn after a violation that lies too deep for the beginning to be drawn with it.
const AFTER_VIOLATION: usize = 10;
/// The number of operations that a stored violation points to.
const MAX_EVIDENCE: usize = 12;
/// The number of characters kept of a verdict's reason.
const MAX_REASON: usize = 1_000;

/// A client's operation, or an event of the nemesis.
struct Item {
    event: usize,
    completion: Option<usize>,
    /// The event that opened its lane. A process that replaces a crashed one continues in the same lane.
    lane: usize,
}

/// A history with the time of each event.
struct Layout<'a> {
    history: &'a History,
    times: Vec<u64>,
    items: Vec<Item>,
    /// Whether operations are also reported as events, which can hold only integers.
    numeric: bool,
}

impl History {
    pub(in crate::scenario::recording) fn replay(&self, checked: &Checked) -> Replay {
        let recorded_times = self.recorded_times();
        let timed = recorded_times.is_some();
        let times = recorded_times.unwrap_or_else(|| (1..=self.events.len() as u64).map(|n| n * SPACING.0).collect());
        let decided = matches!(checked, Checked::Decided { .. });
        let numeric = decided && self.pairs().all(|(call, end)| operation(call, end).is_some());
        let layout = Layout { history: self, times, items: self.items(), numeric };

        let witness = layout.witness(checked);
        let drawn = layout.drawn_range(witness.last().copied());
        let (mut replay, evidence) = layout.draw(drawn.clone(), &witness);
        replay.summary = self.summary();
        replay.check = Some(stored_verdict(checked, evidence));
        replay.warnings = self.warnings.clone();
        replay.warnings.extend(self.disorder().map(|told| Problem::new("", told)));
        if drawn.len() < layout.items.len() {
            let line = |item: usize| self.events[layout.items[item].event].line;
            let (first, last) = (line(drawn.start), line(drawn.end - 1));
            let told = format!("Only lines {first} to {last} are drawn; the verdict is on the whole file.");
            replay.summary += &format!(" {told}");
            replay.warnings.insert(0, Problem::new("", told));
        }
        replay.simplifications = vec![
            (
                "A history does not say when an operation took effect, so it is drawn halfway.",
                "https://github.com/jepsen-io/history",
            ),
            ("A history records only its clients, so the system is one node.", "https://github.com/jepsen-io/jepsen"),
        ];
        replay
            .simplifications
            .extend((!timed).then_some(("The file has no usable times, so lines are 10 ms apart.", "")));
        replay
    }

    /// Returns strictly ascending microseconds, if every event has a time and they span less than the longest run.
    fn recorded_times(&self) -> Option<Vec<u64>> {
        let first = self.events.first()?.time?;
        // Jepsen counts nanoseconds from the start of the test. Unix times show their unit by their magnitude.
        let (origin, to_micros) = match first {
            1e17.. => (first, 1e-3),
            1e15..4e15 => (first, 1.0),
            1e12..4e12 => (first, 1e3),
            1e9..4e9 if self.events.iter().any(|event| event.time.is_some_and(|time| time.fract() != 0.0)) => {
                (first, 1e6)
            }
            _ => (0.0, 1e-3),
        };
        let mut last = 0;
        let ascending = self.events.iter().map(|event| {
            last = (((event.time? - origin) * to_micros + 1e-3) as u64).max(last + 1);
            (last < LONGEST.0 / 2).then_some(last)
        });
        ascending.collect()
    }

    fn items(&self) -> Vec<Item> {
        let mut lanes: BTreeMap<&str, usize> = BTreeMap::new();
        let mut vacated: VecDeque<usize> = VecDeque::new();
        let mut operations = self.operations.iter();
        let mut items = Vec::new();
        for (index, event) in self.events.iter().enumerate() {
            if !event.is_client() {
                items.push(Item {
                    event: index,
                    completion: None,
                    lane: *lanes.entry(&event.process).or_insert(index),
                });
            } else if event.kind == Kind::Invoke {
                let lane = *lanes.entry(&event.process).or_insert_with(|| vacated.pop_front().unwrap_or(index));
                vacated.retain(|free| *free != lane);
                items.push(Item { event: index, completion: operations.next().and_then(|op| op.completion), lane });
            } else if event.kind == Kind::Info && event.process.parse::<u64>().is_ok() {
                // Jepsen retires the process and continues its thread under a higher number.
                vacated.extend(lanes.get(&*event.process));
            }
        }
        items
    }

    fn summary(&self) -> String {
        let ended = |kind: Option<Kind>| self.pairs().filter(|(_, end)| end.map(|end| end.kind) == kind).count();
        let processes: std::collections::BTreeSet<&str> = self.pairs().map(|(call, _)| &*call.process).collect();
        let mut summary =
            format!("{} by {}", count(self.operations.len(), "operation"), count(processes.len(), "process"));
        let outcomes =
            [(Some(Kind::Fail), "failed"), (Some(Kind::Info), "with unknown outcome"), (None, "never completed")];
        for (number, outcome) in outcomes.map(|(kind, outcome)| (ended(kind), outcome)) {
            if number > 0 {
                summary += &format!("; {number} {outcome}");
            }
        }
        summary + "."
    }
}

impl Layout<'_> {
    /// Returns the items that show a violation. The last is the operation that cannot be linearized.
    fn witness(&self, checked: &Checked) -> Vec<usize> {
        let Checked::Decided { verdict: linear::Verdict::Violated(violation), .. } = checked else { return Vec::new() };
        let others = violation.operations.iter().enumerate().filter(|(index, _)| *index != violation.stuck);
        let shown =
            others.rev().take(MAX_EVIDENCE).map(|(_, shown)| shown).chain(violation.operations.get(violation.stuck));
        let line = |item: &Item| self.history.events[item.event].line;
        shown.filter_map(|shown| self.items.binary_search_by_key(&shown.called, line).ok()).collect()
    }

    /// Returns the items that fit into a document.
    fn drawn_range(&self, violation: Option<usize>) -> Range<usize> {
        let beginning = self.fitting(0..self.items.len());
        match violation.filter(|violation| *violation >= beginning) {
            None => 0..beginning,
            Some(violation) => {
                let end = (violation + AFTER_VIOLATION).min(self.items.len());
                end - self.fitting((0..end).rev())..end
            }
        }
    }

    /// Counts how many of these items fit into a document.
    fn fitting(&self, items: impl Iterator<Item = usize>) -> usize {
        let (mut capacity, mut lanes) = (Capacity::default(), Vec::new());
        capacity.add_lane("system");
        let fits = |index: &usize| {
            let item = &self.items[*index];
            let is_new = !lanes.contains(&item.lane);
            lanes.extend(is_new.then_some(item.lane));
            let name = || visible(&self.history.events[item.lane].process, super::super::MAX_NAME);
            (!is_new || capacity.add_lane(&name()) && capacity.add_link(&name(), "system"))
                && capacity.add_deed(Time(self.times[item.event]), &self.deed(item))
        };
        items.take_while(fits).count()
    }

    /// Returns the replay of some items, and the node and time of each call and return of the witness in it.
    fn draw(&self, range: Range<usize>, witness: &[usize]) -> (Replay, Vec<(String, Time)>) {
        let (events, items) = (&self.history.events, &self.items[range.clone()]);
        let first = self.times[items[0].event];
        let shift = if range.start > 0 || first > MAX_LEAD.0 { first.saturating_sub(SPACING.0) } else { 0 };
        let time = |event: usize| Time(self.times[event] - shift);

        // Clients by number, then the nemesis.
        let order = |lane: usize| (!events[lane].is_client(), events[lane].process.len(), &events[lane].process, lane);
        let openers: std::collections::BTreeSet<_> = items.iter().map(|item| order(item.lane)).collect();
        let mut lanes = vec![Lane { name: "system".to_owned(), title: "system", tier: 1, deeds: Vec::new() }];
        let mut lane_index = BTreeMap::new();
        for (is_nemesis, _, process, opener) in openers {
            let name = if process.parse::<i64>().is_ok() { format!("client-{process}") } else { process.to_string() };
            let (title, tier) = if is_nemesis { ("faults", 2) } else { ("clients", 0) };
            lane_index.insert(opener, lanes.len());
            lanes.push(Lane { name: unique_name(&name, &lanes), title, tier, deeds: Vec::new() });
        }
        for item in items {
            lanes[lane_index[&item.lane]].deeds.push((time(item.event), self.deed(item)));
        }

        let shown = witness.iter().filter(|index| range.contains(index)).map(|index| &self.items[*index]);
        let evidence = shown.flat_map(|item| {
            let name = &lanes[lane_index[&item.lane]].name;
            [item.event].into_iter().chain(item.completion).map(|event| (name.clone(), time(event)))
        });
        let evidence = evidence.collect();
        let end = items.iter().map(|item| time(item.completion.unwrap_or(item.event))).max().unwrap_or_default();
        let rate = items.len() as f64 / end.seconds().max(0.001);
        let speeds = [1.0, 0.3, 0.1, 0.03, 0.01, 0.003];
        let replay = Replay {
            title: "A recorded history",
            layout: "tiers",
            speed: speeds.into_iter().find(|speed| rate * speed <= READABLE_RATE).unwrap_or(0.001),
            links: (1..lanes.len()).filter(|lane| lanes[*lane].tier == 0).map(|lane| (lane, 0)).collect(),
            lanes,
            end,
            ..Replay::default()
        };
        (replay, evidence)
    }

    fn deed(&self, item: &Item) -> Deed {
        let call = &self.history.events[item.event];
        let completion = item.completion.map(|index| &self.history.events[index]);
        let argument = call.value.as_ref().filter(|value| **value != Tree::Nothing);
        let words = call.key.iter().chain(argument).map(Tree::json);
        let text = script_text(&words.fold(call.op().to_owned(), |text, word| format!("{text} {word}")));
        if !call.is_client() {
            return Deed::Note(text.into());
        }
        let end = match completion.map(|event| event.kind) {
            Some(Kind::Ok) => End::Ok,
            Some(Kind::Fail) => End::Fail,
            Some(_) => End::Info,
            None => End::Never,
        };
        let took = Micros(item.completion.map_or(0, |index| self.times[index] - self.times[item.event]));
        let response = completion.and_then(|event| match (&event.error, event.result) {
            (Some(error), _) => Some(error.to_string()),
            (None, Some(result)) => Some(result.to_string()),
            (None, None) => {
                event.value.as_ref().filter(|_| call.is_read() || event.value != call.value).map(Tree::json)
            }
        });
        // A failure is drawn with its error message, for which a numeric operation has no room.
        let explained = completion.is_some_and(|event| event.kind == Kind::Fail && event.error.is_some());
        let operation = operation(call, completion).filter(|_| self.numeric && !explained);
        // ` => ` separates the request from the response in a script.
        let text = text.replace(" => ", " ⇒ ").into();
        Deed::Call { took, end, text, came: script_text(&response.unwrap_or_default()).into(), operation }
    }
}

/// Returns an operation in the form that the simulator reports, if its process, key and values are natural numbers.
fn operation(call: &Event, completion: Option<&Event>) -> Option<Operation> {
    let number = |tree: &Tree| if let Tree::Number(number) = tree { number.parse::<u64>().ok() } else { None };
    let datum = |value: &Option<Tree>| match value {
        None | Some(Tree::Nothing) => Some(Datum::Nothing),
        Some(Tree::List(items)) if call.op() == "cas" => {
            items.iter().map(number).collect::<Option<_>>().map(Datum::List)
        }
        Some(other) => number(other).map(Datum::Number),
    };
    let ok = completion.filter(|event| event.kind == Kind::Ok);
    Some(Operation {
        process: call.process.parse().ok()?,
        op: Operation::known(call.op()).filter(|op| *op != "contains")?,
        key: match &call.key {
            Some(key) => Some(number(key)?),
            None => None,
        },
        given: if call.is_read() { None } else { Some(datum(&call.value)?) },
        came: match ok.filter(|_| call.is_read()) {
            Some(ok) => Some(datum(&ok.value)?),
            None => None,
        },
        result: ok.and_then(|ok| ok.result).filter(|_| call.op() == "cas"),
    })
}

fn stored_verdict(checked: &Checked, evidence: Vec<(String, Time)>) -> CheckRule {
    let (promise, verdict, reason) = match checked {
        Checked::NotChecked(reason) => {
            ("The history is linearizable.".to_owned(), StoredVerdict::NotChecked, reason.clone())
        }
        Checked::Decided { model, assumption, verdict, .. } => {
            let (verdict, reason) = match verdict {
                linear::Verdict::Holds => (StoredVerdict::Holds, String::new()),
                linear::Verdict::Violated(violation) => {
                    (StoredVerdict::Violated, format!("{} {assumption}", violation.headline()))
                }
                linear::Verdict::Unknown(_) => (
                    StoredVerdict::Inconclusive,
                    "The search reached its limit. “faultline check-history --budget” can search longer.".to_owned(),
                ),
            };
            (format!("The history is linearizable as a {}. {assumption}", model.name()), verdict, reason)
        }
    };
    let (name, reason) = ("history".to_owned(), visible(&reason, MAX_REASON));
    CheckRule(Promise::Recorded { name, promise, verdict, reason, evidence })
}
