//! Links with a `call` table: which groups can call which, and with what settings.

use crate::model::names::{Spelling, choice_name};
use crate::model::{KindInfo, Settings};
use crate::scenario::schema::Reader;
use crate::scenario::{Document, LinkRule, problem::excerpt};
use crate::sim::{Config, FieldKind, nearest_hint};
use crate::systems::traffic::{CallConfig, call_settings_kind, has_call_settings, why_cannot_call};

impl Document {
    /// Returns whether any link is a call, which makes the scenario an architecture.
    pub fn has_calls(&self) -> bool {
        self.links.iter().any(|link| link.call.is_some())
    }

    /// Returns the caller and the callee of each call.
    pub(crate) fn calls(&self) -> impl Iterator<Item = (&str, &str)> + Clone {
        self.links.iter().filter(|link| link.call.is_some()).map(|link| (&*link.between.0, &*link.between.1))
    }

    /// Returns why the group `from` cannot call the group `to`, if it cannot.
    pub(crate) fn why_cannot_call(&self, from: &str, to: &str) -> Option<String> {
        let by_kind = why_cannot_call(self.kind_of(from)?, self.kind_of(to)?);
        let is_cycle = || {
            let mut reached = vec![to];
            while let Some((_, next)) = self.calls().find(|(a, b)| reached.contains(a) && !reached.contains(b)) {
                reached.push(next);
            }
            reached.contains(&from)
        };
        by_kind.map(str::to_owned).or_else(|| is_cycle().then(|| "the calls would form a cycle".to_owned()))
    }

    /// Returns the length of the longest chain of calls that leads to each group.
    pub(crate) fn call_depths(&self) -> Vec<u32> {
        let index = |name: &str| self.groups.iter().position(|group| group.name == name);
        let calls: Vec<_> = self.calls().filter_map(|(from, to)| index(from).zip(index(to))).collect();
        let mut depths = vec![0; self.groups.len()];
        for _ in &self.groups {
            calls.iter().for_each(|(from, to)| depths[*to] = depths[*to].max(depths[*from] + 1));
        }
        depths
    }

    pub(super) fn check_call(&self, link: &LinkRule, reader: &mut Reader) {
        let (Some(settings), (from, to)) = (&link.call, &link.between) else { return };
        if let Some(reason) = self.why_cannot_call(from, to) {
            return reader.report_in("call", &tr!("\"{}\" cannot call \"{}\": {reason}", excerpt(from), excerpt(to)));
        }
        if !settings.is_empty() && self.kind_of(from).is_some_and(|kind| !has_call_settings(kind)) {
            let error = tr!("\"{}\" uses the same settings for all its calls; put them in its config", excerpt(from));
            return reader.report_in("call", &error);
        }
        let names = call_settings_kind();
        for (name, value) in to_released(settings, names).iter() {
            let standard = || CallConfig::FIELDS.iter().map(|field| names.setting_name(field.name));
            let error = match CallConfig::FIELDS.iter().find(|field| field.name == name).map(|field| (field.kind)()) {
                None => {
                    let (hint, available) = (nearest_hint(name, standard()), standard().collect::<Vec<_>>().join(", "));
                    Some(tr!("there is no setting \"{}\"{hint}; a call has {available}", excerpt(name)))
                }
                Some(FieldKind::Choice(choices)) if !choices.contains(&&*value.to_string()) => {
                    let available: Vec<_> = choices.iter().map(|choice| choice_name(name, choice)).collect();
                    Some(tr!("expected one of {}, found {}", available.join(", "), excerpt(&value.to_string())))
                }
                Some(_) => CallConfig::default().set(name, value).err(),
            };
            error.into_iter().for_each(|error| reader.report_in(&format!("call.{}", excerpt(name)), &error));
        }
    }
}

/// Converts a call's settings from either spelling.
pub(super) fn to_released(settings: &Settings, names: &KindInfo) -> Settings {
    settings.iter().map(|(name, value)| names.spell_setting(name, value, Spelling::Released)).collect()
}
