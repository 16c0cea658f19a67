//! Chooses a model and an initial value for a history, and checks it for linearizability.

use crate::check::linear::{self, EventType, Model, Value, Values};
use crate::scenario::problem::excerpt;
use crate::scenario::recording::problem_at_line;
use crate::scenario::{Problem, ProblemKind, Tree};
use crate::sim::{SortedMap, distinct};

use super::{Event, History};

/// Floats from 2⁵³ on cannot represent every integer.
const MAX_EXACT_FLOAT: f64 = 9_007_199_254_740_992.0;

/// The result of checking a history.
#[derive(Debug)]
pub(crate) enum CheckOutcome {
    Decided {
        model: Model,
        /// A sentence that states the initial value and where it comes from.
        assumption: String,
        /// The number of operations that took effect or may have.
        #[cfg_attr(target_arch = "wasm32", expect(dead_code, reason = "only the command line prints it"))]
        operations: usize,
        verdict: linear::Verdict,
    },
    /// The reason, as a sentence.
    NotChecked(String),
}

impl History {
    /// Checks the whole history. `should_continue` receives the search steps so far and returns `false` to give up.
    ///
    /// # Errors
    /// Fails on an operation that does not fit the model.
    pub fn check(
        &self,
        model: Option<Model>,
        initial: Option<&Tree>,
        should_continue: &mut dyn FnMut(u64) -> bool,
    ) -> Result<CheckOutcome, Problem> {
        let inferred = model.is_none();
        let model = match model.map_or_else(|| self.infer_model(), Ok) {
            Ok(model) => model,
            Err(reason) => return Ok(CheckOutcome::NotChecked(reason)),
        };
        let (initial, assumption) = self.initial_value(model, initial, inferred);
        let mut history = linear::History::new(model);
        for event in self.events.iter().filter(|event| event.is_client()) {
            push_event(&mut history, event, model)
                .map_err(|message| problem_at_line(ProblemKind::InvalidOperation, event.line, message))?;
        }
        if !self.events.iter().any(|event| event.is_client() && event.kind == EventType::Ok) {
            return Ok(CheckOutcome::NotChecked(
                "No operation completed with ok, so any system would pass.".to_owned(),
            ));
        }
        let initial = initial.map(|initial| intern(history.values(), &initial)).transpose();
        let operations = history.len();
        let verdict = initial
            .and_then(|initial| history.check(initial, should_continue))
            .map_err(|message| Problem::of(ProblemKind::InvalidValue, "", message))?;
        Ok(CheckOutcome::Decided { model, assumption, operations, verdict })
    }

    /// Returns the values that successful reads returned.
    fn values_read(&self) -> impl Iterator<Item = &Tree> + Clone {
        let reads =
            self.events.iter().filter(|event| event.is_client() && event.kind == EventType::Ok && event.is_read());
        reads.filter_map(|event| event.value.as_ref())
    }

    /// Returns the values that operations tried to store.
    fn values_written(&self) -> impl Iterator<Item = &Tree> + Clone {
        self.events.iter().filter(|event| event.is_client()).filter_map(|event| match event.op() {
            "write" | "put" => event.value.as_ref().filter(|value| **value != Tree::Nothing),
            "cas" => event.pair().map(|(_, to)| to),
            _ => None,
        })
    }

    /// Returns the model that has all of the history's operations, or explains why there is none.
    fn infer_model(&self) -> Result<Model, String> {
        let ops = distinct(self.operation_events().map(|(call, _)| call.op()));
        let uses_only = |allowed: &[&str]| ops.iter().all(|op| allowed.contains(op));
        let keyed = self.operation_events().all(|(call, _)| call.key.is_some());
        let values = || self.values_read().filter(|value| **value != Tree::Nothing);
        let reads_lists = values().all(|value| matches!(value, Tree::List(_)));
        let model = if uses_only(&["read", "write", "cas", "get", "put"]) {
            self.is_register().then_some(if keyed { Model::Kv } else { Model::CasRegister })
        } else if keyed && uses_only(Model::Kv.operations()) {
            Some(Model::Kv)
        } else if uses_only(Model::Queue.operations()) {
            Some(Model::Queue)
        } else if uses_only(Model::ListAppend.operations()) && reads_lists {
            Some(Model::ListAppend)
        } else if uses_only(Model::Set.operations()) && reads_lists {
            Some(Model::Set)
        } else if uses_only(Model::Counter.operations()) && values().all(|value| matches!(value, Tree::Number(_))) {
            Some(Model::Counter)
        } else {
            None
        };
        model.ok_or_else(|| {
            let operations = excerpt(&ops.join(", "));
            let models: Vec<&str> = Model::ALL.iter().map(|model| model.name()).collect();
            let hint = if ops.contains(&"txn") { " Transactions need an isolation checker such as Elle." } else { "" };
            tr!(
                "No model fits the operations ({operations}) and their values. The models are {}.{hint}",
                models.join(", ")
            )
        })
    }

    /// Returns whether reads and writes are a register's. Other Jepsen workloads use the same names for transactions,
    /// or read a whole table after writing single rows.
    fn is_register(&self) -> bool {
        let is_collection = |value: &Tree| matches!(value, Tree::List(_) | Tree::Fields(_));
        let has_arguments = |(call, completion): (&Event, Option<&Event>)| {
            let ok = completion.filter(|completion| completion.kind == EventType::Ok);
            call.is_read()
                && call.value.as_ref().is_some_and(is_collection)
                && ok.is_some_and(|ok| ok.value != call.value)
        };
        let mut values = self.values_read().filter(|value| **value != Tree::Nothing).peekable();
        let reads_tables =
            values.peek().is_some() && values.all(is_collection) && !self.values_written().any(is_collection);
        !reads_tables && !self.operation_events().any(has_arguments)
    }

    /// Returns the initial value, if it is not the model's own, and a sentence that states it.
    fn initial_value(&self, model: Model, given: Option<&Tree>, inferred: bool) -> (Option<Tree>, String) {
        if let Some(given) = given {
            return (Some(given.clone()), tr!("The initial value is {}, as given.", excerpt(&given.json())));
        }
        let is_preexisting = |value: &Tree| {
            let never_empty = self.values_read().all(|read| *read != Tree::Nothing);
            never_empty
                && self.values_read().any(|read| read == value)
                && self.values_written().all(|written| written != value)
        };
        // In a keyed store, such as Maelstrom's lin-kv, a read of an unwritten 0 is a true violation.
        let guess = match model {
            Model::CasRegister if self.operation_events().all(|(call, _)| call.key.is_none()) => {
                Some(Tree::Number("0".to_owned()))
            }
            Model::Kv if self.operation_events().any(|(call, _)| call.op() == "append") => {
                Some(Tree::Text(String::new()))
            }
            _ => None,
        };
        if let Some(guess) = guess.filter(|guess| inferred && is_preexisting(guess)) {
            let message = tr!("The initial value is assumed to be {}, which is read but never written.", guess.json());
            return (Some(guess), message);
        }
        let default = match model {
            Model::Register | Model::CasRegister | Model::Kv => "null",
            Model::Counter => "0",
            Model::Queue | Model::ListAppend | Model::Set => "[]",
        };
        (None, tr!("The initial value is assumed to be {default}."))
    }
}

fn push_event(history: &mut linear::History, event: &Event, model: Model) -> Result<(), String> {
    let mut value = |tree: &Option<Tree>| tree.as_ref().map(|tree| intern(history.values(), tree)).transpose();
    let (key, value) = (value(&event.key)?, value(&event.value)?);
    let op = match (event.op(), model) {
        ("get", Model::Register | Model::CasRegister) => "read",
        ("put", Model::Register | Model::CasRegister) => "write",
        (op, _) => op,
    };
    let Event { kind, result, line, .. } = *event;
    history.push(&linear::HistoryEvent { process: &event.process, kind, op: Some(op), key, value, result, line })
}

fn intern(values: &mut Values, tree: &Tree) -> Result<Value, String> {
    let Tree::List(items) = tree else { return Ok(values.atom(&canonical(tree)?.json())) };
    items.iter().try_fold(Value::EMPTY_LIST, |list, item| {
        let item = intern(values, item)?;
        Ok(values.push(list, item))
    })
}

/// Returns a value with sorted keys and with every number in one spelling, so that equal values print alike.
fn canonical(tree: &Tree) -> Result<Tree, String> {
    Ok(match tree {
        Tree::Number(number) => Tree::Number(canonical_number(number)?),
        Tree::List(items) => Tree::List(items.iter().map(canonical).collect::<Result<_, _>>()?),
        Tree::Fields(fields) => {
            let fields = fields.iter().map(|(key, value)| Ok((key.clone(), canonical(value)?)));
            let sorted: SortedMap<String, Tree> = fields.collect::<Result<_, String>>()?;
            Tree::Fields(sorted.into_iter().collect())
        }
        other => other.clone(),
    })
}

/// Spells `1.0`, `+1` and `10e-1` as `1`. Integers of any size stay exact.
fn canonical_number(number: &str) -> Result<String, String> {
    let (sign, digits) = number.strip_prefix('-').map_or(("", number.trim_start_matches('+')), |digits| ("-", digits));
    if digits.bytes().all(|byte| byte.is_ascii_digit()) {
        let digits = digits.trim_start_matches('0');
        return Ok(if digits.is_empty() { "0".to_owned() } else { format!("{sign}{digits}") });
    }
    match crate::sim::read_number(number).filter(|float| float.abs() < MAX_EXACT_FLOAT) {
        Some(float) if float.fract() == 0.0 => Ok((float as i64).to_string()),
        Some(float) => Ok(crate::scenario::schema::json(&float)),
        None => Err(tr!("the number {} may have lost digits; write it as an integer or a string", excerpt(number))),
    }
}
