//! Validates the links that have a `call` table.

use crate::common::calls::{CallConfig, call_settings_kind};
use crate::model::names::choice_name;
use crate::scenario::schema::Reader;
use crate::scenario::templates::to_released;
use crate::scenario::{Document, LinkRule, problem::excerpt};
use crate::sim::{Config, FieldKind, nearest_hint};

impl Document {
    pub(super) fn check_call(&self, link: &LinkRule, reader: &mut Reader) {
        let (Some(settings), (from, to)) = (&link.call, &link.between) else { return };
        if let Some(reason) = self.why_cannot_call(from, to) {
            return reader.report_in("call", &tr!("\"{}\" cannot call \"{}\": {reason}", excerpt(from), excerpt(to)));
        }
        if !settings.is_empty() && self.kind_of(from).is_some_and(|kind| !kind.call_role.has_call_settings()) {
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
