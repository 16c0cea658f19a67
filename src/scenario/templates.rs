//! Builds the engine's inputs from a document: the node templates, with their links, and the zone table.

use std::any::Any;
use std::rc::Rc;

use crate::common::calls::call_settings_kind;
use crate::common::request_type::Mix;
use crate::js::Program;
use crate::model::names::Spelling;
use crate::model::{CallRole, KINDS, KindInfo, Message, Settings, find_kind};
use crate::sim::{LinkProfile, MAX_ZONES, Machine, Micros, Template, Zone, Zones};

use super::{Document, Group, LinkRule, Problem, ProblemKind};

impl Document {
    /// Returns the request types that the clients send, in the order of their numbers.
    pub(crate) fn request_types(&self) -> Vec<Rc<str>> {
        let mut types = Vec::new();
        for mix in self.groups.iter().map(|group| Mix::in_settings(&group.config)) {
            mix.names().for_each(|name| types.extend((!types.contains(name)).then(|| name.clone())));
        }
        types
    }

    /// Builds the templates of a run: one per group, with its links, then one per kind, for standalone components.
    ///
    /// # Errors
    /// Returns the first invalid kind or setting. A validated document never fails.
    pub fn templates(&self) -> Result<Vec<Template<Message>>, Problem> {
        let mut templates = Vec::new();
        let program = self.code.as_ref().map(|code| Rc::new(Program::new(code.sources())) as Rc<dyn Any>);
        let request_types: Rc<[Rc<str>]> = self.request_types().into();
        for (index, group) in self.groups.iter().enumerate() {
            let path = |field: &str| format!("groups[{index}].{field}");
            let kind = find_kind(&group.kind).ok_or_else(|| {
                Problem::unknown(path("kind"), "component kind", &group.kind, KINDS.iter().map(|kind| kind.name))
            })?;
            let template = build_template(group, kind);
            let mut template = template.map_err(|error| {
                Problem::of(
                    ProblemKind::of_setting(kind, &error.field),
                    path(&format!("config.{}", error.field)),
                    error.told,
                )
            })?;
            template.program = program.clone();
            template.request_types = request_types.clone();
            template.zones = self.zones_of(group);
            templates.push(template);
        }
        for rule in &self.links {
            let index = |name: &str| self.groups.iter().position(|group| group.name == name);
            let (Some(a), Some(b)) = (index(&rule.between.0), index(&rule.between.1)) else { continue };
            let profile = Rc::new(build_profile(rule));
            templates[a].calls.extend(rule.call.iter().map(|call| (b as u32, to_released(call, call_settings_kind()))));
            templates[a].links.push((b as u32, profile.clone()));
            if a != b {
                let reverse = rule.back.clone().map(|delay| Rc::new(LinkProfile { delay, ..(*profile).clone() }));
                templates[b].links.push((a as u32, reverse.unwrap_or(profile)));
            }
        }
        for (index, template) in (0..).zip(&mut templates) {
            if CallRole::of(template.kind).is_replicated() && template.link_to(index).is_none() {
                template.links.push((index, Rc::default()));
            }
        }
        for kind in KINDS {
            templates.push(kind.default_template(&self.standalone_name(kind.name)));
        }
        Ok(templates)
    }

    /// Builds the zone table: the zones of the regions, then any others that groups name.
    pub fn zones(&self) -> Zones {
        let mut zones: Vec<Zone> = Vec::new();
        let mut regions = Vec::new();
        for (index, region) in self.regions.iter().enumerate() {
            for name in region.zones() {
                zones.push(Zone { name: Rc::from(&**name), region: Some(Rc::from(&*region.name)) });
                regions.push(Some(index));
            }
        }
        for name in self.groups.iter().flat_map(|group| &group.zones) {
            if !zones.iter().any(|zone| *zone.name == **name) {
                zones.push(Zone { name: Rc::from(&**name), region: None });
                regions.push(None);
            }
        }
        Zones::new(zones, |from, to| {
            regions[from].zip(regions[to]).map_or(Micros::ZERO, |(from, to)| self.regions[from].delay_to(to))
        })
    }

    /// Returns the indices of a group's zones in [`Document::zones`].
    fn zones_of(&self, group: &Group) -> Vec<u16> {
        let zones = self.zones();
        let index = |name: &String| {
            (0..MAX_ZONES as u16).find(|zone| zones.get(*zone).is_some_and(|zone| *zone.name == **name))
        };
        group.zones.iter().filter_map(index).collect()
    }
}

pub(super) fn build_template(group: &Group, kind: &KindInfo) -> Result<Template<Message>, crate::model::SettingError> {
    let default = (kind.machine)();
    let machine = Machine {
        cores: group.cores.unwrap_or(default.cores),
        service: group.service.clone().unwrap_or(default.service),
        inbox: group.inbox.unwrap_or(default.inbox),
        disk: group.disk.clone().unwrap_or(default.disk),
        startup: group.startup.unwrap_or(default.startup),
        discipline: group.discipline.unwrap_or(default.discipline),
    };
    kind.template(&group.name, group.prefix.as_ref().unwrap_or(&group.name), machine, &group.config)
}

/// Returns the profile of the links that a rule creates.
fn build_profile(rule: &LinkRule) -> LinkProfile {
    let default = LinkProfile::default();
    LinkProfile {
        delay: rule.delay.clone().unwrap_or(default.delay),
        loss: rule.loss,
        fifo: rule.fifo,
        duplicate: rule.duplicate,
        reorder: rule.reorder,
        detour: rule.detour.clone().unwrap_or(default.detour),
        bandwidth: rule.bandwidth.unwrap_or(default.bandwidth),
        queue: rule.queue.unwrap_or(default.queue),
    }
}

/// Converts a call's settings from either spelling.
pub(super) fn to_released(settings: &Settings, names: &KindInfo) -> Settings {
    settings.iter().map(|(name, value)| names.spell_setting(name, value, Spelling::Released)).collect()
}
