//! Warns about architectures that run, but most likely not as their author means.

use crate::common::calls::service_name;
use crate::model::{CallRole, Settings, find_kind};
use crate::sim::{Micros, Value};

use super::{Document, Group, Problem, ProblemKind};

impl Document {
    pub(super) fn design_warnings(&self) -> Vec<Problem> {
        let warning = |(index, group): (usize, &Group)| {
            let message = self.pooled_services(group).or_else(|| self.slow_replication(group))?;
            Some(Problem::of(ProblemKind::Conflict, format!("groups[{index}]"), message))
        };
        self.groups.iter().enumerate().filter_map(warning).collect()
    }

    /// Returns each arrow's caller, callee and settings.
    fn arrows(&self) -> impl Iterator<Item = (&Group, &Group, &Settings)> {
        let group = |name: &str| self.groups.iter().find(|group| group.name == name);
        self.links
            .iter()
            .filter_map(move |link| Some((group(&link.between.0)?, group(&link.between.1)?, link.call.as_ref()?)))
    }

    fn pooled_services(&self, proxy: &Group) -> Option<String> {
        let arrows: Vec<_> = self.arrows().filter(|(from, ..)| from.name == proxy.name).collect();
        if !CallRole::of(&proxy.kind).has_routes() || arrows.iter().any(|(.., settings)| !settings.is_empty()) {
            return None;
        }
        let first = arrows.first()?.1;
        let differs =
            |other: &Group| other.zones == first.zones && service_name(&other.name) != service_name(&first.name);
        let (_, other, _) = arrows.iter().find(|(_, callee, _)| differs(callee))?;
        Some(tr!(
            "\"{}\" treats \"{}\" and \"{}\" as one pool, so each answers for the other. If they are different services, \
             set types or share on the arrows",
            proxy.name,
            first.name,
            other.name
        ))
    }

    fn slow_replication(&self, database: &Group) -> Option<String> {
        let setting = |name: &str| Some(find_kind(&database.kind)?.setting(name, &database.config)?.1);
        let duration = |value: &Value| Micros::parse(&value.to_string()).ok().filter(|duration| duration.0 > 0);
        let is_synchronous = database.count > 1 && setting("replication")? == Value::text("synchronous");
        let lag = duration(&setting("replication_lag")?).filter(|_| is_synchronous)?;
        self.arrows().filter(|(_, to, _)| to.name == database.name).find_map(|(from, _, settings)| {
            let timeout = duration(settings.get("timeout").or(from.config.get("timeout"))?)?;
            (timeout <= lag).then(|| {
                tr!(
                    "every write from \"{}\" times out after {timeout}, because \"{}\" waits {lag} for its replicas",
                    from.name,
                    database.name
                )
            })
        })
    }
}
