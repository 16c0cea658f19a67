//! Refuses changes to the settings that a component declares as [fixed](crate::model::FixedSetting).
//!
//! Most of them can still change for the next start: while the node is down, or if the document restarts it later.

use crate::model::{KindInfo, World, find_kind};
use crate::sim::{Command, Status, Time};

use super::action::selector_scope;
use super::{Document, Problem, ProblemKind, SimAction};

/// Explains why a setting cannot be changed during a run, if that is so.
fn refusal(kind: &KindInfo, setting: &str, will_restart: bool) -> Option<String> {
    let fixed = kind.fixed_setting(setting).filter(|fixed| !(fixed.allows_restart && will_restart))?;
    Some(tr!("\"{}\" cannot be changed during a run, because {}", kind.setting_name(fixed.name), fixed.reason))
}

/// Checks that no command changes a fixed setting of a node that has started.
///
/// # Errors
/// Returns the reason why the setting is fixed.
pub(super) fn check_changes(commands: &[Command], document: &Document, world: &World) -> Result<(), Problem> {
    let refused = commands.iter().find_map(|command| {
        let Command::Dial { node: id, field, value } = command else { return None };
        let node = world.node(*id).filter(|node| node.has_booted())?;
        let is_down = matches!(node.status, Status::Crashed | Status::Starting);
        let will_restart = is_down || document.restarts(&|target| world.matches_target(*id, target), world.now());
        refusal(find_kind(node.kind)?, field, will_restart).filter(|_| node.get(field).as_ref() != Some(value))
    });
    refused.map_or(Ok(()), |message| Err(Problem::of(ProblemKind::FixedSetting, "", message)))
}

impl Document {
    /// Returns the load schedules and scheduled events that the run will skip, because they change a fixed setting.
    pub(super) fn fixed_setting_warnings(&self) -> Vec<Problem> {
        let mut warnings = Vec::new();
        for (index, load) in self.load.iter().enumerate() {
            let last_change = load.steps.last().map_or(Time::ZERO, |step| step.at);
            let refusal = self.refusal_for(&load.group, &load.field, last_change);
            warnings.extend(
                refusal.map(|message| Problem::of(ProblemKind::FixedSetting, format!("load[{index}].field"), message)),
            );
        }
        for (trigger_index, trigger) in self.cues.iter().enumerate() {
            // A node that the event has just added can still be configured.
            let actions = trigger.then.iter().take_while(|action| !matches!(action, SimAction::Add { .. }));
            for (index, action) in actions.enumerate() {
                let setting = self.setting_changed_by(action);
                let at = trigger.at.unwrap_or_default();
                let refusal = setting.and_then(|(target, setting)| self.refusal_for(target, setting, at));
                let path = || format!("cues[{trigger_index}].then[{index}]");
                warnings.extend(refusal.map(|message| Problem::of(ProblemKind::FixedSetting, path(), message)));
            }
        }
        warnings
    }

    /// Returns the node or group that an action configures, and the setting.
    fn setting_changed_by<'a>(&'a self, action: &'a SimAction) -> Option<(&'a str, &'a str)> {
        match action {
            SimAction::Set { node, field, .. } => Some((selector_scope(node)?, field)),
            SimAction::Dial { dial: name, value } => {
                let (parameter, _) = self.parameter(name, value).ok()?;
                Some((&parameter.group, &parameter.field))
            }
            _ => None,
        }
    }

    /// Returns whether an event may restart a matching node or group from this time on.
    fn restarts(&self, is_match: &dyn Fn(&str) -> bool, from: Time) -> bool {
        let later = self.cues.iter().filter(|trigger| trigger.at.is_none_or(|at| at >= from));
        let mut actions = later.flat_map(|trigger| &trigger.then);
        actions.any(|action| matches!(action, SimAction::Restart { node } if selector_scope(node).is_none_or(is_match)))
    }

    /// Explains why a setting of a node or group cannot be changed at this time, if that is so.
    fn refusal_for(&self, target: &str, setting: &str, at: Time) -> Option<String> {
        let named = self.groups.iter().find(|group| group.name == target);
        let group = named.or_else(|| self.groups.iter().find(|group| group.matches_name(target)))?;
        let is_match = |other: &str| other == target || other == group.name;
        refusal(find_kind(&group.kind)?, setting, self.restarts(&is_match, at)).filter(|_| group.count > 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::{builtin, builtins};

    #[test]
    fn scheduled_changes_to_fixed_settings_get_a_warning() {
        let document = Document::from_toml(
            r#"
            name = "bank"
            title = "Bank"
            groups = [{ name = "banks", prefix = "bank", kind = "branch", count = 2, startup = "1s" }]
            parameters = [{ name = "money", title = "Money", group = "banks", field = "initial_balance" }]
            load = [{ group = "banks", field = "initial_balance", steps = [{ at = "2s", value = 5 }] }]
            events = [
                { at = "2s", then = [{ add.what = "banks" }, { set = { node = "bank-3", field = "opens", value = 5 }}]},
                { at = "2s", then = [{ set = { node = "banks", field = "rate", value = 5 } }] },
                { at = "2s", then = [{ set = { node = "bank-2", field = "initial_balance", value = 6 } }] },
                { at = "2s", then = [{ parameter = { name = "money", value = 7 } }] },
            ]"#,
        );
        let warnings = document.expect("the document opens").fixed_setting_warnings();
        let reason = "\"initial_balance\" cannot be changed during a run, because it sets only the initial state";
        let expected = ["load[0].field", "cues[2].then[0]", "cues[3].then[0]"]
            .map(|path| Problem::of(ProblemKind::FixedSetting, path, reason));
        assert_eq!(warnings, expected);
    }

    #[test]
    fn built_in_scenarios_change_no_fixed_setting() {
        for name in builtins() {
            let document = builtin(name).expect("built-in scenario");
            assert_eq!(document.fixed_setting_warnings(), [], "{name}");
            for parameter in &document.dials {
                assert_eq!(document.refusal_for(&parameter.group, &parameter.field, Time(u64::MAX)), None, "{name}");
            }
        }
    }
}
