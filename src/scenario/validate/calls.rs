//! Validates the links that have a `call` table.

use crate::common::calls::{CallConfig, call_settings_kind};
use crate::scenario::schema::Reader;
use crate::scenario::templates::to_released;
use crate::scenario::{Document, LinkRule, ProblemKind, problem::excerpt};
use crate::sim::Config;

impl Document {
    pub(super) fn check_call(&self, link: &LinkRule, reader: &mut Reader) {
        let (Some(settings), (from, to)) = (&link.call, &link.between) else { return };
        if let Some(reason) = self.why_cannot_call(from, to) {
            return reader.report_in(
                ProblemKind::InvalidConnection,
                "call",
                &tr!("\"{}\" cannot call \"{}\": {reason}", excerpt(from), excerpt(to)),
            );
        }
        if !settings.is_empty() && self.kind_of(from).is_some_and(|kind| !kind.call_role.has_call_settings()) {
            let error = tr!("\"{}\" uses the same settings for all its calls; put them in its config", excerpt(from));
            return reader.report_in(ProblemKind::Conflict, "call", &error);
        }
        let names = call_settings_kind();
        for (name, value) in to_released(settings, names).iter() {
            let checked = names.check_setting_among(CallConfig::FIELDS, name, value);
            if let Err(message) = checked.and_then(|_| CallConfig::default().set(name, value)) {
                let is_known = CallConfig::FIELDS.iter().any(|field| field.name == name);
                let kind = if is_known { ProblemKind::InvalidSetting } else { ProblemKind::UnknownSetting };
                reader.report_in(kind, &format!("call.{}", excerpt(name)), &message);
            }
        }
    }
}
