//! Manual overrides. A setting that the user has changed keeps its value, even if the scenario schedules a change.

use std::hash::Hasher;
use std::rc::Rc;

use crate::model::{Record, World};
use crate::sim::{Command, Digest, NodeId};

use super::{Act, Dial, Document, Problem};

/// The scope of an override.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Scope {
    Node(NodeId),
    /// All members of a group, including those added later.
    Group(u32),
}

/// The settings that the user has overridden. Only settings that the document changes during the run are tracked.
#[derive(Clone, Debug, Default)]
pub(super) struct Overrides(Rc<Vec<(Scope, Rc<str>)>>);

impl Overrides {
    /// Records the settings that a user's action changes.
    pub fn remember(&mut self, act: &Act, document: &Document, world: &World) {
        if !matches!(act, Act::Set { .. } | Act::Dial { .. }) {
            return;
        }
        for command in act.commands(document, world).unwrap_or_default() {
            let (scope, field) = match command {
                Command::Dial { node, field, .. } => (Scope::Node(node), field),
                Command::Preset { template, field, .. } => (Scope::Group(template), field),
                _ => continue,
            };
            if sets(document, &field) && !self.0.contains(&(scope, field.clone())) {
                Rc::make_mut(&mut self.0).push((scope, field));
            }
        }
    }

    /// Returns whether a scheduled action would change only overridden settings.
    pub fn covers(&self, act: &Act, document: &Document, world: &World) -> bool {
        let all = |commands: Vec<Command>| !commands.is_empty() && commands.iter().all(|one| self.has(one, world));
        !self.0.is_empty() && act.commands(document, world).is_ok_and(all)
    }

    /// Performs a scheduled action, skipping overridden settings. An action that changes nothing is not an error.
    ///
    /// # Errors
    /// Fails if the action names something that does not exist.
    pub fn carry_out(
        &self,
        act: &Act,
        document: &Document,
        world: &mut World,
        records: &mut Vec<Record>,
    ) -> Result<(), Problem> {
        for command in act.commands(document, world)? {
            if !self.has(&command, world) {
                let _ = world.command(&command, records);
            }
        }
        Ok(())
    }

    fn has(&self, command: &Command, world: &World) -> bool {
        let held = |scope: Scope, field: &str| self.0.iter().any(|(other, held)| *other == scope && **held == *field);
        match command {
            Command::Dial { node, field, .. } => {
                held(Scope::Node(*node), field)
                    || world.node(*node).is_some_and(|known| held(Scope::Group(known.template), field))
            }
            Command::Preset { template, field, .. } => held(Scope::Group(*template), field),
            _ => false,
        }
    }

    /// Adds the overrides to the digest, since they affect the rest of the run. Adds nothing if there are none.
    pub fn digest(&self, digest: &mut Digest) {
        for (scope, field) in self.0.iter() {
            let (Scope::Node(NodeId(number)) | Scope::Group(number)) = *scope;
            digest.word(u64::from(number));
            digest.write(field.as_bytes());
        }
    }
}

/// Removes a document's scheduled changes to a parameter that the user set before the start.
pub(super) fn hold(document: &mut Document, dial: &Dial) {
    let same = |known: &Dial| known.group == dial.group && known.field == dial.field;
    let aliases = |known: &Dial| [known.name.clone(), document.parameter_name(known)];
    let names: Vec<String> = document.dials.iter().filter(|known| same(known)).flat_map(aliases).collect();
    let groups = &document.groups;
    let turns = |act: &Act| match act {
        Act::Dial { dial: name, .. } => names.contains(name),
        Act::Set { node, field, .. } => {
            *field == dial.field && groups.iter().any(|group| group.name == dial.group && group.may_hold(node))
        }
        _ => false,
    };
    document.load.retain(|load| load.group != dial.group || load.field != dial.field);
    for cue in document.cues.iter_mut().filter(|cue| cue.then.iter().any(turns)) {
        cue.then.retain(|act| !turns(act));
        if cue.then.is_empty() {
            // Disable the event, since its notice would be false. It stays in the list because indices identify events.
            (cue.at, cue.when) = (None, None);
        }
    }
}

/// Returns whether a load step or an event changes a setting with this name during the run.
pub(super) fn sets(document: &Document, field: &str) -> bool {
    let by_act = |act: &Act| match act {
        Act::Set { field: set, .. } => set == field,
        Act::Dial { dial, .. } => document.dials.iter().any(|known| known.name == *dial && known.field == field),
        _ => false,
    };
    document.load.iter().any(|load| load.field == field) || document.cues.iter().flat_map(|cue| &cue.then).any(by_act)
}

#[cfg(test)]
mod tests {
    use crate::scenario::{Run, builtin};
    use crate::sim::{Time, Value};

    use super::*;

    /// Returns the first client group's final rate, its machine's final cores, and the number of events fired.
    fn scaling(acts: &[(u64, Act)]) -> (Value, Value, usize) {
        let document = Rc::new(builtin("scaling").expect("built-in scenario"));
        let mut run = Run::new(document.clone(), document.seed).expect("valid document");
        for (at, act) in acts {
            run.run_until(Time(at * 1_000_000), &mut ());
            run.act(act, &mut ()).expect("valid action");
        }
        run.run_until(Time(70_000_000), &mut ());
        let of = |name: &str, field: &str| {
            let node = run.world.node(run.world.find(name).expect("node exists")).expect("node exists");
            node.get(field).expect("setting exists")
        };
        (of("crowd-1", "rate"), of("machine-1", "cores"), run.given().len())
    }

    #[test]
    fn scheduled_changes_skip_overridden_settings() {
        let turned = |dial: &str, value: f64| Act::Dial { dial: dial.to_owned(), value: Value::Number(value) };
        assert_eq!(scaling(&[]), (Value::Number(5.0), Value::Number(2.0), 2));
        let rate = [(20, turned("rate-one", 60.0))];
        assert_eq!(scaling(&rate), (Value::Number(60.0), Value::Number(2.0), 2), "other settings still change");
        // An event that would change only overridden settings does not fire, so its notice is not shown.
        let cores = [(20, turned("cores", 24.0))];
        assert_eq!(scaling(&cores), (Value::Number(5.0), Value::Number(24.0), 1));
    }

    /// Sets a parameter before the start. Returns the number of load schedules left and whether each event can fire.
    fn scheduled_after_setting(name: &str, dial: &str, value: Value) -> (usize, Vec<bool>) {
        let document = builtin(name).expect("built-in scenario");
        let set = document.with_settings(&[(dial.to_owned(), value)]).expect("known parameter");
        let comes = |cue: &super::super::Cue| cue.at.is_some() || cue.when.is_some();
        (set.load.len(), set.cues.iter().map(comes).collect())
    }

    #[test]
    fn parameters_set_before_the_start_are_overrides() {
        let rate =
            builtin("scaling").expect("built-in scenario").with_settings(&[("rate-one".to_owned(), Value::Number(60.0))]);
        let document = Rc::new(rate.expect("known parameter"));
        let mut run = Run::new(document.clone(), document.seed).expect("valid document");
        for second in [1, 20, 70] {
            run.run_until(Time(second * 1_000_000), &mut ());
            let crowd = run.world.node(run.world.find("crowd-1").expect("node exists")).expect("node exists");
            assert_eq!(crowd.get("rate"), Some(Value::Number(60.0)), "after {second} s");
        }
        // The other client group's load schedule and the machine's two events remain. An event that sets only the
        // parameter is disabled, and the other events keep their indices.
        assert_eq!(scheduled_after_setting("scaling", "rate-one", Value::Number(60.0)), (1, vec![true, true]));
        assert_eq!(scheduled_after_setting("scaling", "cores", Value::Number(24.0)), (2, vec![false, false]));
        let (_, cues) = scheduled_after_setting("telephone", "mass", Value::Number(3.0));
        assert_eq!(cues.iter().filter(|comes| !**comes).count(), 2);
    }
}
