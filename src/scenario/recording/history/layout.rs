//! Lays a history out as clients that call one system. If it is too long, the part around its violation is drawn, or
//! else its beginning.

use std::collections::VecDeque;
use std::ops::Range;

use crate::check::linear::{self, EventType};
use crate::model::OpValue;
use crate::scenario::limits::MAX_PROCESS_NAME_CHARS;
use crate::scenario::recording::pluralize;
use crate::scenario::recording::replay::{Capacity, Lane, Replay, script_text, unique_name};
use crate::scenario::{CheckRule, Problem, ProblemKind, Property, StoredVerdict, Tree};
use crate::sim::{MAX_DURATION, Micros, SortedMap, Time, distinct, sanitize};
use crate::systems::recorded::process::{CallOutcome, Operation, ScriptEvent};

use super::{CheckOutcome, Event, History};

/// The spacing of events in a history without timestamps.
const EVENT_SPACING: Micros = Micros::ms(10);
/// A replay whose first event is later than this is shifted to start at once.
const MAX_LEAD_TIME: Micros = Micros::secs(60);
/// The operations per second that a viewer can follow.
const READABLE_RATE: f64 = 4.0;
/// The number of operations replayed after a violation, if the replay is too short to reach it from the start.
const OPS_AFTER_VIOLATION: usize = 10;
/// The maximum number of operations that a stored violation cites, besides the one that cannot be linearized.
const MAX_EVIDENCE: usize = 12;
/// The number of characters kept of a verdict's reason.
const MAX_REASON_CHARS: usize = 1_000;

/// A client's operation, or an event of the nemesis.
struct Item {
    event: usize,
    completion: Option<usize>,
    /// The event that opened its lane. A process that replaces a crashed one continues in the same lane.
    lane_opener: usize,
}

/// A history with the time of each event.
struct HistoryLayout<'a> {
    history: &'a History,
    times: Vec<u64>,
    items: Vec<Item>,
    /// Whether all values are integers. Only then can the replay emit its operations as events.
    numeric: bool,
}

impl History {
    pub(in crate::scenario::recording) fn replay(&self, outcome: &CheckOutcome) -> Replay {
        let recorded_times = self.recorded_times();
        let has_times = recorded_times.is_some();
        let times =
            recorded_times.unwrap_or_else(|| (1..=self.events.len() as u64).map(|n| n * EVENT_SPACING.0).collect());
        let decided = matches!(outcome, CheckOutcome::Decided { .. });
        let numeric =
            decided && self.operation_events().all(|(call, completion)| numeric_operation(call, completion).is_some());
        let layout = HistoryLayout { history: self, times, items: self.items(), numeric };

        let witness = layout.witness(outcome);
        let drawn = layout.drawn_range(witness.last().copied());
        let (mut replay, evidence) = layout.build_replay(drawn.clone(), &witness);
        replay.summary = self.summary();
        replay.check = Some(stored_verdict(outcome, evidence));
        replay.warnings = self.warnings.clone();
        replay
            .warnings
            .extend(self.ordering_warning().map(|message| Problem::of(ProblemKind::InconsistentClock, "", message)));
        if drawn.len() < layout.items.len() {
            let line = |item: usize| self.events[layout.items[item].event].line;
            let (first, last) = (line(drawn.start), line(drawn.end - 1));
            let message = format!("Only lines {first} to {last} are drawn; the verdict is on the whole file.");
            replay.summary += &format!(" {message}");
            replay.warnings.insert(0, Problem::of(ProblemKind::Truncated, "", message));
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
            .extend((!has_times).then_some(("The file has no usable times, so lines are 10 ms apart.", "")));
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
            (last < MAX_DURATION.0 / 2).then_some(last)
        });
        ascending.collect()
    }

    fn items(&self) -> Vec<Item> {
        let mut lanes: SortedMap<&str, usize> = SortedMap::new();
        let mut vacated: VecDeque<usize> = VecDeque::new();
        let mut operations = self.operations.iter();
        let mut items = Vec::new();
        for (index, event) in self.events.iter().enumerate() {
            if !event.is_client() {
                items.push(Item {
                    event: index,
                    completion: None,
                    lane_opener: *lanes.or_insert_with(&event.process, || index),
                });
            } else if event.kind == EventType::Invoke {
                let lane = *lanes.or_insert_with(&event.process, || vacated.pop_front().unwrap_or(index));
                vacated.retain(|free| *free != lane);
                items.push(Item {
                    event: index,
                    completion: operations.next().and_then(|op| op.completion),
                    lane_opener: lane,
                });
            } else if event.kind == EventType::Info && event.process.parse::<u64>().is_ok() {
                // Jepsen retires the process and continues its thread under a higher number.
                vacated.extend(lanes.get(&*event.process));
            }
        }
        items
    }

    fn summary(&self) -> String {
        let count_outcome = |kind: Option<EventType>| {
            self.operation_events()
                .filter(|(_, completion)| completion.map(|completion| completion.kind) == kind)
                .count()
        };
        let processes = distinct(self.operation_events().map(|(call, _)| &*call.process));
        let mut summary =
            format!("{} by {}", pluralize(self.operations.len(), "operation"), pluralize(processes.len(), "process"));
        let outcomes = [
            (Some(EventType::Fail), "failed"),
            (Some(EventType::Info), "with unknown outcome"),
            (None, "never completed"),
        ];
        for (number, outcome) in outcomes.map(|(kind, outcome)| (count_outcome(kind), outcome)) {
            if number > 0 {
                summary += &format!("; {number} {outcome}");
            }
        }
        summary + "."
    }
}

impl HistoryLayout<'_> {
    /// Returns the items that show a violation. The last is the operation that cannot be linearized.
    fn witness(&self, outcome: &CheckOutcome) -> Vec<usize> {
        let CheckOutcome::Decided { verdict: linear::Verdict::Violated(violation), .. } = outcome else {
            return Vec::new();
        };
        let others = violation.operations.iter().enumerate().filter(|(index, _)| *index != violation.stuck);
        let operations = others
            .rev()
            .take(MAX_EVIDENCE)
            .map(|(_, operation)| operation)
            .chain(violation.operations.get(violation.stuck));
        let line = |item: &Item| self.history.events[item.event].line;
        operations.filter_map(|operation| self.items.binary_search_by_key(&operation.called, line).ok()).collect()
    }

    /// Returns the items that fit into a document.
    fn drawn_range(&self, violation: Option<usize>) -> Range<usize> {
        let prefix_len = self.count_fitting(0..self.items.len());
        match violation.filter(|violation| *violation >= prefix_len) {
            None => 0..prefix_len,
            Some(violation) => {
                let end = (violation + OPS_AFTER_VIOLATION).min(self.items.len());
                end - self.count_fitting((0..end).rev())..end
            }
        }
    }

    /// Counts how many of these items fit into a document.
    fn count_fitting(&self, items: impl Iterator<Item = usize>) -> usize {
        let (mut capacity, mut lanes) = (Capacity::default(), Vec::new());
        capacity.add_lane("system");
        let fits = |index: &usize| {
            let item = &self.items[*index];
            let is_new = !lanes.contains(&item.lane_opener);
            lanes.extend(is_new.then_some(item.lane_opener));
            let name = || sanitize(self.history.events[item.lane_opener].process.trim(), MAX_PROCESS_NAME_CHARS);
            (!is_new || capacity.add_lane(&name()) && capacity.add_link(&name(), "system"))
                && capacity.add_step(Time(self.times[item.event]), &self.script_step(item))
        };
        items.take_while(fits).count()
    }

    /// Returns the replay of some items, and the node and time of each call and return of the witness in it.
    fn build_replay(&self, range: Range<usize>, witness: &[usize]) -> (Replay, Vec<(String, Time)>) {
        let (events, items) = (&self.history.events, &self.items[range.clone()]);
        let first = self.times[items[0].event];
        let shift = if range.start > 0 || first > MAX_LEAD_TIME.0 { first.saturating_sub(EVENT_SPACING.0) } else { 0 };
        let time = |event: usize| Time(self.times[event] - shift);

        // Clients by number, then the nemesis.
        let order = |lane: usize| (!events[lane].is_client(), events[lane].process.len(), &events[lane].process, lane);
        let openers = distinct(items.iter().map(|item| order(item.lane_opener)));
        let mut lanes = vec![Lane { name: "system".to_owned(), title: "system", tier: 1, steps: Vec::new() }];
        let mut lane_index = vec![0; events.len()];
        for (is_nemesis, _, process, opener) in openers {
            let name = if process.parse::<i64>().is_ok() { format!("client-{process}") } else { process.to_string() };
            let (title, tier) = if is_nemesis { ("faults", 2) } else { ("clients", 0) };
            lane_index[opener] = lanes.len();
            lanes.push(Lane { name: unique_name(&name, &lanes), title, tier, steps: Vec::new() });
        }
        for item in items {
            lanes[lane_index[item.lane_opener]].steps.push((time(item.event), self.script_step(item)));
        }

        let visible_witness = witness.iter().filter(|index| range.contains(index)).map(|index| &self.items[*index]);
        let evidence = visible_witness.flat_map(|item| {
            let name = &lanes[lane_index[item.lane_opener]].name;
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

    fn script_step(&self, item: &Item) -> ScriptEvent {
        let call = &self.history.events[item.event];
        let completion = item.completion.map(|index| &self.history.events[index]);
        let argument = call.value.as_ref().filter(|value| **value != Tree::Nothing);
        let arguments = call.key.iter().chain(argument).map(Tree::json);
        let text = script_text(&arguments.fold(call.op().to_owned(), |text, argument| format!("{text} {argument}")));
        if !call.is_client() {
            return ScriptEvent::Note(text.into());
        }
        let end = match completion.map(|event| event.kind) {
            Some(EventType::Ok) => CallOutcome::Ok,
            Some(EventType::Fail) => CallOutcome::Fail,
            Some(_) => CallOutcome::Info,
            None => CallOutcome::Never,
        };
        let duration = Micros(item.completion.map_or(0, |index| self.times[index] - self.times[item.event]));
        let response = completion.and_then(|event| match (&event.error, event.result) {
            (Some(error), _) => Some(error.to_string()),
            (None, Some(result)) => Some(result.to_string()),
            (None, None) => {
                event.value.as_ref().filter(|_| call.is_read() || event.value != call.value).map(Tree::json)
            }
        });
        // A failure is drawn with its error message, for which a numeric operation has no room.
        let has_error = completion.is_some_and(|event| event.kind == EventType::Fail && event.error.is_some());
        let operation = numeric_operation(call, completion).filter(|_| self.numeric && !has_error);
        // ` => ` separates the request from the response in a script.
        let text = text.replace(" => ", " ⇒ ").into();
        ScriptEvent::Call {
            took: duration,
            end,
            text,
            came: script_text(&response.unwrap_or_default()).into(),
            operation,
        }
    }
}

/// Returns an operation in the form that the simulator reports, if its process, key and values are natural numbers.
fn numeric_operation(call: &Event, completion: Option<&Event>) -> Option<Operation> {
    let number = |tree: &Tree| if let Tree::Number(number) = tree { number.parse::<u64>().ok() } else { None };
    let datum = |value: &Option<Tree>| match value {
        None | Some(Tree::Nothing) => Some(OpValue::Nothing),
        Some(Tree::List(items)) if call.op() == "cas" => {
            items.iter().map(number).collect::<Option<_>>().map(OpValue::List)
        }
        Some(other) => number(other).map(OpValue::Number),
    };
    let ok = completion.filter(|event| event.kind == EventType::Ok);
    Some(Operation {
        process: call.process.parse().ok()?,
        op: Operation::parse_name(call.op()).filter(|op| *op != "contains")?,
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

fn stored_verdict(outcome: &CheckOutcome, evidence: Vec<(String, Time)>) -> CheckRule {
    let (description, verdict, reason) = match outcome {
        CheckOutcome::NotChecked(reason) => {
            ("The history is linearizable.".to_owned(), StoredVerdict::NotChecked, reason.clone())
        }
        CheckOutcome::Decided { model, assumption, verdict, .. } => {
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
    let (name, reason) = ("history".to_owned(), sanitize(reason.trim(), MAX_REASON_CHARS));
    CheckRule(Property::Recorded { name, promise: description, verdict, reason, evidence })
}
