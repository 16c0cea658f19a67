//! Changes of a running architecture. Each is a function from one document to another, and `run::rollout` then makes the
//! world match the new one. So a design that was grown is also a design that can be written as a file.
//!
//! A `set` action carries the change, and so links, undo and the command line need nothing new:
//!
//! | Field | Value |
//! |---|---|
//! | `add`, `remove` | A [`Part`] |
//! | `CALLEE.SETTING` | That setting of the group's arrow to the callee |
//! | `count`, `cores-per-node` | The size of the group, or of its machines |
//! | `goal` | The number of the playground's goal whose conditions begin |

mod capacity;
mod demand;
mod draft;
mod proxies;
mod stores;

use crate::common::calls::{CallConfig, call_settings_kind};
use crate::model::World;
use crate::model::names::Spelling;
use crate::sim::{Choice, Config, FieldType, Value};

use super::problem::excerpt;
use super::{Document, Problem, ProblemKind, SimAction};
use draft::Draft;
pub(crate) use stores::mark_relays;

const ADD: &str = "add";
const REMOVE: &str = "remove";
const GOAL: &str = "goal";
const COUNT: &str = "count";
/// The group's `cores`. One component has a setting of that name.
const CORES: &str = "cores-per-node";
pub const TIMEOUT: &str = "timeout";
pub const RETRIES: &str = "retries";

crate::choice! {
    /// What can be added to a group, or in front of it.
    pub enum Part {
        BiggerMachine = "bigger-machine",
        Balancer = "balancer",
        Replica = "replica",
        Cache = "cache",
        Queue = "queue",
        Limiter = "limiter",
        Autoscaler = "autoscaler",
        Zone = "zone",
    }
}

impl Part {
    fn key(self) -> &'static str {
        Part::WORDS[self.index()]
    }

    fn parse(value: &Value) -> Result<Part, Problem> {
        let text = value.to_string();
        let part = Part::ALL.iter().copied().find(|part| part.key() == text);
        part.ok_or_else(|| Problem::unknown("", "part", &text, Part::WORDS.iter().copied()))
    }

    /// Returns the part that a component kind is.
    pub fn of_kind(kind: &str) -> Option<Part> {
        Part::ALL.iter().copied().find(|part| draft::preset_kind(part.key()) == kind)
    }

    pub fn noun(self) -> String {
        match self {
            Part::BiggerMachine => tr!("a bigger machine"),
            Part::Balancer => tr!("a balancer"),
            Part::Replica => tr!("a replica"),
            Part::Cache => tr!("a cache"),
            Part::Queue => tr!("a queue with workers"),
            Part::Limiter => tr!("a rate limiter"),
            Part::Autoscaler => tr!("an autoscaler"),
            Part::Zone => tr!("a second zone"),
        }
    }
}

/// Why a part cannot be added or removed at a group.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Misfit {
    WrongComponent,
    Present,
    Absent,
    AtLimit,
    NeedsBalancer,
    NeedsReplicas,
    Autoscaled,
    NoCaller,
    Entangled,
    Primary,
}

impl Misfit {
    fn reason(self) -> String {
        match self {
            Misfit::WrongComponent => tr!("it does not work with this kind of component"),
            Misfit::Present => tr!("there is one already"),
            Misfit::Absent => tr!("there is none to remove"),
            Misfit::AtLimit => tr!("the group is at its limit"),
            Misfit::NeedsBalancer => tr!("several servers need a balancer"),
            Misfit::NeedsReplicas => tr!("the group needs at least 2 nodes"),
            Misfit::Autoscaled => tr!("an autoscaler decides the group’s size"),
            Misfit::NoCaller => tr!("no caller sends requests that it could take"),
            Misfit::Entangled => tr!("its arrows must be changed in the editor"),
            Misfit::Primary => tr!("that would remove the primary"),
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub enum Redesign {
    Add(Part),
    /// A part that is a group of its own is removed at that group.
    Remove(Part),
    Arrow {
        callee: String,
        setting: &'static str,
        value: Value,
    },
    Count(Value),
    Cores(Value),
    /// From 0.
    Goal(usize),
}

impl SimAction {
    /// Returns the group that this action changes the design at, and the change. Returns `None` for any other action.
    pub(crate) fn redesign(&self) -> Option<(&str, Result<Redesign, Problem>)> {
        let SimAction::Set { node, field, value } = self else { return None };
        let change = match (&**field, value) {
            (ADD, _) => Part::parse(value).map(Redesign::Add),
            (REMOVE, _) => Part::parse(value).map(Redesign::Remove),
            (GOAL, Value::Number(number @ 1.0..)) => Ok(Redesign::Goal(*number as usize - 1)),
            (COUNT, _) => Ok(Redesign::Count(value.clone())),
            (CORES, _) => Ok(Redesign::Cores(value.clone())),
            _ => {
                let (callee, name) = field.split_once('.')?;
                call_setting(name).map(|setting| Redesign::Arrow {
                    callee: callee.to_owned(),
                    setting,
                    value: value.clone(),
                })
            }
        };
        Some((node, change))
    }

    /// Returns the action that changes a key or a setting of a running group, or a setting of its arrow to a callee.
    pub(crate) fn amendment(group: &str, callee: Option<&str>, key: &str, value: &Value) -> SimAction {
        let field = match (callee, key) {
            (Some(callee), _) => format!("{callee}.{key}"),
            (None, "cores") => CORES.to_owned(),
            (None, _) => key.to_owned(),
        };
        SimAction::Set { node: group.to_owned(), field, value: value.clone() }
    }
}

/// Returns the released name of an arrow's setting.
fn call_setting(name: &str) -> Result<&'static str, Problem> {
    let names = || CallConfig::FIELDS.iter().map(|field| field.name);
    let standard = |released| call_settings_kind().setting_name(released);
    let found = names().find(|released| *released == name || standard(*released) == name);
    found.ok_or_else(|| Problem::unknown("", "setting", name, names().map(standard)))
}

fn invalid(message: String) -> Problem {
    Problem::of(ProblemKind::InvalidValue, "", message)
}

impl Redesign {
    pub fn at(&self, group: &str) -> SimAction {
        let (field, value) = match self {
            Redesign::Add(part) => (ADD.to_owned(), part.to_value()),
            Redesign::Remove(part) => (REMOVE.to_owned(), part.to_value()),
            Redesign::Arrow { callee, setting, value } => (format!("{callee}.{setting}"), value.clone()),
            Redesign::Count(count) => (COUNT.to_owned(), count.clone()),
            Redesign::Cores(cores) => (CORES.to_owned(), cores.clone()),
            Redesign::Goal(index) => (GOAL.to_owned(), Value::Number((index + 1) as f64)),
        };
        SimAction::Set { node: group.to_owned(), field, value }
    }

    pub fn describe(&self, group: &str) -> String {
        match self {
            Redesign::Add(part) => tr!("add {} at {group}", part.noun()),
            // These parts are groups of their own.
            Redesign::Remove(Part::Balancer | Part::Cache | Part::Queue | Part::Limiter | Part::Autoscaler) => {
                tr!("remove {node}", node = group)
            }
            Redesign::Remove(part) => tr!("remove {} at {group}", part.noun()),
            Redesign::Arrow { callee, setting, value } => {
                let (field, value) = call_settings_kind().spell_setting(setting, value, Spelling::Standard);
                tr!("set {field} of {node} to {value}", node = format!("{group} → {callee}"))
            }
            Redesign::Count(value) => tr!("set {field} of {node} to {value}", field = COUNT, node = group),
            Redesign::Cores(value) => tr!("set {field} of {node} to {value}", field = "cores", node = group),
            Redesign::Goal(index) => tr!("start goal {}", index + 1),
        }
    }

    /// Returns the design after this change. `world` is the one that runs it.
    ///
    /// # Errors
    /// Fails if the change cannot work at that group.
    pub fn apply(&self, group: &str, design: &Document, world: &World) -> Result<Document, Problem> {
        if !design.has_calls() {
            return Err(invalid(tr!("only an architecture, whose links are arrows, has parts")));
        }
        let mut draft = Draft::new(design.clone(), group, world)?;
        match self {
            Redesign::Add(part) => draft.add(*part).map_err(|misfit| invalid(misfit.reason()))?,
            Redesign::Remove(part) => draft.remove(*part).map_err(|misfit| invalid(misfit.reason()))?,
            Redesign::Arrow { callee, setting, value } => draft.set_call(callee, setting, value)?,
            Redesign::Count(count) => {
                draft.set(COUNT, count)?;
                draft.check_size().map_err(|misfit| invalid(misfit.reason()))?;
            }
            Redesign::Cores(cores) => draft.set("cores", cores)?,
            Redesign::Goal(index) => {
                let goal = design
                    .goals()
                    .get(*index)
                    .ok_or_else(|| invalid(tr!("the scenario has {} goals", design.goals().len())))?;
                return design.with_settings(&Vec::from_iter(goal.settings.clone()));
            }
        }
        draft.finish(design)
    }
}

impl Draft<'_> {
    fn add(&mut self, part: Part) -> Result<(), Misfit> {
        match part {
            Part::BiggerMachine => self.enlarge(),
            Part::Balancer => self.add_balancer(),
            Part::Replica => self.add_replica(),
            Part::Cache => self.add_cache(),
            Part::Queue => self.add_queue(),
            Part::Limiter => self.add_limiter(),
            Part::Autoscaler => self.add_autoscaler(),
            Part::Zone => self.add_zone(),
        }
    }

    fn remove(&mut self, part: Part) -> Result<(), Misfit> {
        match part {
            Part::BiggerMachine => self.shrink(),
            Part::Replica => self.remove_replica(),
            Part::Zone => self.remove_zone(),
            _ if Part::of_kind(&self.group().kind) != Some(part) => Err(Misfit::Absent),
            Part::Balancer | Part::Limiter => self.bypass(),
            Part::Cache => self.remove_cache(),
            Part::Queue => self.remove_queue(),
            Part::Autoscaler => {
                self.delete(self.name);
                Ok(())
            }
        }
    }

    /// Clients, proxies and caches have one set of settings for all their arrows.
    fn set_call(&mut self, callee: &str, setting: &str, value: &Value) -> Result<(), Problem> {
        if self.design.arrow_setting(self.name, callee, setting).is_none() {
            return Err(invalid(tr!("\"{}\" does not call \"{}\"", self.name, excerpt(callee))));
        }
        if self.role(self.name).has_call_settings() {
            return self.design.set_on_arrow(self.name, callee, setting, value);
        }
        self.set(setting, value)
    }

    fn set(&mut self, key: &str, value: &Value) -> Result<(), Problem> {
        self.design = self.design.with_settings(&[(format!("{}.{key}", self.name), value.clone())])?;
        Ok(())
    }
}
