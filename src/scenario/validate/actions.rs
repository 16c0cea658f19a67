//! Validates scheduled events and their actions, as far as is possible before the run.

use crate::model::{KINDS, kind};
use crate::scenario::action::{check_pairs, check_sides, selector_scope};
use crate::scenario::schema::Reader;
use crate::scenario::{Document, SimAction, Task, Trigger};
use crate::sim::{LinkProfile, Value};

use super::{MAX_LIST_LEN, check_name, check_number, check_setting, check_text};

impl Document {
    pub(super) fn check_trigger(&self, trigger: &Trigger, is_known_name: &dyn Fn(&str) -> bool, reader: &mut Reader) {
        if trigger.at.is_some() == trigger.when.is_some() {
            reader.report("expected either at or when");
        }
        if trigger.then.len() > MAX_LIST_LEN {
            reader.report_in("then", &tr!("{MAX_LIST_LEN} is the limit"));
        }
        check_text("say", &trigger.say, reader);
        reader.for_each_item("then", trigger.then.len().min(MAX_LIST_LEN), &mut |reader, index| {
            let action = &trigger.then[index];
            let parent = reader.path.enter(action.word());
            self.check_action(action, is_known_name, reader);
            reader.path.leave(parent);
        });
        if let Some(condition) = &trigger.when {
            self.check_condition("when", condition, is_known_name, reader);
        }
    }

    /// Validates the actions that demonstrate a task.
    pub(super) fn check_demo_actions(&self, task: &Task, is_known_name: &dyn Fn(&str) -> bool, reader: &mut Reader) {
        if task.show.len() > MAX_LIST_LEN {
            reader.report_in("show", &tr!("{MAX_LIST_LEN} is the limit"));
        }
        let is_known_selector = |name: &str| selector_scope(name).is_none_or(is_known_name);
        reader.for_each_item("show", task.show.len().min(MAX_LIST_LEN), &mut |reader, index| {
            let parent = reader.path.enter("act");
            match task.show[index].act.parse() {
                Ok(action) => {
                    let action_parent = reader.path.enter(action.word());
                    self.check_action(&action, &is_known_selector, reader);
                    reader.path.leave(action_parent);
                }
                Err(problems) => problems.iter().for_each(|problem| reader.report(&problem.to_string())),
            }
            reader.path.leave(parent);
        });
    }

    /// Reports names that no node can ever have and values that are out of range.
    pub(super) fn check_action(&self, action: &SimAction, is_known_name: &dyn Fn(&str) -> bool, reader: &mut Reader) {
        let known = |field: &str, name: &str, reader: &mut Reader| {
            if !is_known_name(name) {
                reader.report_unknown_in(field, "node or group", name, &mut self.group_names());
            }
        };
        match action {
            SimAction::Add { what, name } => {
                if !self.groups.iter().any(|group| group.name == *what) && kind(what).is_none() {
                    let is_known_name = &mut self.group_names().chain(KINDS.iter().map(|kind| kind.name));
                    reader.report_unknown_in("what", "group or kind", what, is_known_name);
                }
                if let Some(name) = name {
                    check_name("name", name, reader);
                }
            }
            SimAction::Remove { node }
            | SimAction::Kill { node, .. }
            | SimAction::Restart { node }
            | SimAction::Pause { node }
            | SimAction::Resume { node } => known("node", node, reader),
            SimAction::Slow { node, factor } => {
                known("node", node, reader);
                check_number("factor", Some(*factor), 0.001, 1000.0, reader);
            }
            SimAction::Wire { between }
            | SimAction::Unwire { between }
            | SimAction::Cut { between, .. }
            | SimAction::Heal { between, .. }
            | SimAction::Hold { between, .. }
            | SimAction::Release { between, .. }
            | SimAction::Link { between, .. } => {
                known("between[0]", &between.0, reader);
                known("between[1]", &between.1, reader);
                if let SimAction::Wire { .. } = action
                    && let Err(message) = check_pairs(self.group_size(&between.0), self.group_size(&between.1))
                {
                    reader.report_in("between", &message);
                }
                if let Err(message) = action.apply_to_profile(&LinkProfile::default()).check() {
                    reader.report(&message);
                }
            }
            SimAction::Clock { node, .. }
            | SimAction::Disk { node, .. }
            | SimAction::Lie { node, .. }
            | SimAction::Cores { node, .. } => {
                known("node", node, reader);
                if let Err(message) = action.check_node_changes(None).and_then(|change| change.check()) {
                    reader.report(&message);
                }
            }
            SimAction::Isolate { node } | SimAction::Rejoin { node } => known("node", node, reader),
            SimAction::HealAll {} => {}
            SimAction::Partition { sides } => {
                if let Err(message) = check_sides(sides) {
                    return reader.report_in("sides", &message);
                }
                for (index, name) in sides.iter().flatten().enumerate() {
                    known(&tr!("sides, name {}", index + 1), name, reader);
                }
            }
            // Message IDs are not known before the run.
            SimAction::Drop { .. }
            | SimAction::Hurry { .. }
            | SimAction::Delay { .. }
            | SimAction::Duplicate { .. } => {}
            SimAction::Set { node, field, value } => {
                known("node", node, reader);
                let finite = !matches!(value, Value::Number(number) if !number.is_finite());
                // Only a group's kind is known here. A single node may be added with any kind.
                match self.kind_of(node).map(|kind| check_setting(kind, field, value)) {
                    Some(Err(message)) => reader.report(&message),
                    None if !finite => reader.report_in("value", "expected a number"),
                    _ => {}
                }
            }
            SimAction::Dial { dial: name, value } => {
                let Some(known) =
                    self.dials.iter().find(|known| known.name == *name || self.parameter_name(known) == *name)
                else {
                    let is_known_name: Vec<String> = self.dials.iter().map(|name| self.parameter_name(name)).collect();
                    return reader.report_unknown_in(
                        "dial",
                        "parameter",
                        name,
                        &mut is_known_name.iter().map(String::as_str),
                    );
                };
                let fits =
                    || self.kind_of(&known.group).map_or(Ok(()), |kind| check_setting(kind, &known.field, value));
                if let Err(message) = known.check_value(value).and_then(|()| fits()) {
                    reader.report_in("value", &message);
                }
            }
        }
    }
}
