//! Validates the links that have a `call` table.

use crate::common::calls::{CallConfig, ROUTE_SETTINGS, call_settings_kind};
use crate::common::request_type::{MAX_TYPES, Mix, READ, TypeFilter, WRITE};
use crate::model::CallRole;
use crate::scenario::schema::Reader;
use crate::scenario::templates::to_released;
use crate::scenario::{Document, LinkRule, ProblemKind, problem::excerpt};
use crate::sim::{Config, FieldKind, FieldType};

impl Document {
    pub(super) fn check_request_types(&self, reader: &mut Reader) {
        if self.request_types().len() > MAX_TYPES {
            reader.report_in(ProblemKind::LimitExceeded, "groups", &tr!("expected at most {MAX_TYPES} request types"));
        }
    }

    /// Returns whether a mix has an error of its own, so that the types that it was meant to have are unknown.
    fn has_invalid_mix(&self) -> bool {
        let mut mixes = self.groups.iter().filter_map(|group| group.config.get("mix"));
        mixes.any(|mix| Mix::from_value(mix, FieldKind::Script).is_err())
    }

    pub(super) fn check_call(&self, link: &LinkRule, reader: &mut Reader) {
        let (Some(settings), (from, to)) = (&link.call, &link.between) else { return };
        if let Some(reason) = self.why_cannot_call(from, to) {
            return reader.report_in(
                ProblemKind::InvalidConnection,
                "call",
                &tr!("\"{}\" cannot call \"{}\": {reason}", excerpt(from), excerpt(to)),
            );
        }
        let role = self.kind_of(from).map(|kind| kind.call_role);
        let is_allowed = |name: &String| {
            role.is_none_or(|role| role.has_call_settings() || role.has_routes() && ROUTE_SETTINGS.contains(&&**name))
        };
        if !settings.keys().all(is_allowed) {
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
        let filter = settings.get("types").and_then(|value| TypeFilter::from_value(value, FieldKind::Script).ok());
        for named in filter.unwrap_or_default().0.into_iter().filter(|named| ![READ, WRITE].contains(&&**named)) {
            let sent = self.request_types();
            if role == Some(CallRole::Worker) {
                return reader.report_in(ProblemKind::Conflict, "call.types", &tr!("a job has no request type"));
            } else if !sent.contains(&named) && !self.has_invalid_mix() {
                reader.report_unknown_in("call.types", "request type", &named, &mut sent.iter().map(|sent| &**sent));
            }
        }
    }
}
