//! Parses and validates documents, and builds the node templates of a run.

mod actions;
mod calls;
mod zones;

use std::rc::Rc;

use crate::model::names::Spelling;
use crate::model::{KINDS, KindInfo, Message, Settings, kind};
use crate::sim::{
    Dist, FieldKind, FieldType, LinkProfile, MAX_BANDWIDTH, MAX_DURATION, MAX_LINKS_PER_NODE, MAX_ZONES, Machine,
    Micros, PlainNumber, Shares, SortedMap, Template, Value,
};
use crate::systems::traffic::{MAX_REPLICAS, SERVING_KINDS, call_settings_kind, is_replicated};

use super::problem::{Problem, excerpt, is_invisible};
use super::recording::MAX_PROCESS_NAME_CHARS;
use super::schema::{self, Reader};
use super::spelling::{respell, respell_path};
use super::tree::Tree;
use super::{
    CheckRule, Condition, Document, Group, LinkRule, Load, MAX_PLANS, Parameter, SimAction, is_member_name, overrides,
};

/// The maximum size of a document, in bytes. A document that exceeds it is rejected.
pub const MAX_DOCUMENT_BYTES: usize = 262_144;
/// The maximum number of groups. A document that exceeds it is rejected.
pub const MAX_GROUPS: usize = 64;
/// The maximum number of members of a group. A document that exceeds it is rejected.
pub const MAX_MEMBERS: u32 = 20_000;
/// The maximum number of initial nodes. A document that exceeds it is rejected.
pub const MAX_INITIAL_NODES: u32 = 50_000;
/// The maximum number of initial links. A document that exceeds it is rejected.
pub const MAX_INITIAL_LINKS: u64 = 400_000;
/// The maximum length of any other list, such as link rules, events, parameters, steps or tasks.
pub const MAX_LIST_LEN: usize = 256;
/// The maximum total number of conditions, including nested ones. Each is evaluated throughout the run.
pub const MAX_CONDITIONS: usize = 1_000;
/// The number of problems after which validation stops, since an untrusted document can have very many.
pub const MAX_PROBLEMS: usize = 20;
/// The maximum length of a text, in characters. A document that exceeds it is rejected.
pub const MAX_TEXT_CHARS: usize = 4_000;

impl Document {
    /// Parses and validates a JSON document.
    ///
    /// # Errors
    /// Returns all problems, up to a limit, or only the first if the text is not a JSON object.
    pub fn from_json(text: &str) -> Result<Document, Vec<Problem>> {
        check_length(text)?;
        // Some editors write a byte order mark.
        let text = text.strip_prefix('\u{feff}').unwrap_or(text);
        // Check this before parsing, so that a deeply nested list is reported as not being a document.
        if !text.trim_ascii_start().starts_with(['{', '/', '#']) {
            return Err(vec![Problem::new("", "expected a document: an object with at least a name and a title")]);
        }
        Document::from_tree(Tree::from_json(text))
    }

    /// Parses and validates a TOML document.
    ///
    /// # Errors
    /// Like [`Document::from_json`]. A syntax error includes its line.
    #[cfg(not(target_arch = "wasm32"))]
    pub fn from_toml(text: &str) -> Result<Document, Vec<Problem>> {
        check_length(text)?;
        // Multiline strings must not depend on the author's line endings.
        let mut tree = Tree::from_toml(&text.replace("\r\n", "\n"));
        // `gallery` says where a built-in scenario is listed. The build reads it; it is not part of the document.
        if let Ok(Tree::Fields(fields)) = &mut tree {
            fields.retain(|(key, _)| key != "gallery");
        }
        Document::from_tree(tree)
    }

    /// Parses a built-in document without validating it. `tests/native/scenario/registry.rs` validates them all.
    pub(super) fn from_builtin_json(json: &str) -> Result<Document, Problem> {
        schema::read::<Document>(&respell(&Tree::from_json(json)?, Spelling::Released))
            .map_err(|mut problems| problems.remove(0))
    }

    fn from_tree(tree: Result<Tree, Problem>) -> Result<Document, Vec<Problem>> {
        let original = tree.map_err(|problem| vec![problem])?;
        let released = respell(&original, Spelling::Released);
        let with_original_path =
            |problem: Problem| Problem { at: respell_path(&problem.at, &released, &original), ..problem };
        let document = schema::read::<Document>(&released).and_then(Document::validated);
        document.map_err(|problems| problems.into_iter().map(with_original_path).collect())
    }

    /// Returns the documented name of a parameter. One that is named after its setting has the setting's standard name.
    pub fn parameter_name(&self, parameter: &Parameter) -> String {
        let kind = self.kind_of(&parameter.group).filter(|_| parameter.name.replace('-', "_") == parameter.field);
        let standard = kind.map(|kind| kind.setting_name(&parameter.field)).filter(|name| *name != parameter.field);
        let standard = standard.map(|name| name.replace('_', "-"));
        standard
            .filter(|name| self.dials.iter().all(|other| other.name != *name))
            .unwrap_or_else(|| parameter.name.clone())
    }

    /// Finds a parameter by either of its names, and converts a value for it to the released spelling.
    ///
    /// # Errors
    /// There is no such parameter, or it does not accept the value.
    pub fn parameter(&self, name: &str, value: &Value) -> Result<(&Parameter, Value), Problem> {
        let exact = self.dials.iter().find(|parameter| parameter.name == name);
        let Some(parameter) =
            exact.or_else(|| self.dials.iter().find(|parameter| self.parameter_name(parameter) == name))
        else {
            let names: Vec<String> = self.dials.iter().map(|parameter| self.parameter_name(parameter)).collect();
            return Err(Problem::unknown("", "parameter", name, names.iter().map(String::as_str)));
        };
        let kind = self.kind_of(&parameter.group);
        let checked = parameter
            .check_value(value)
            .and_then(|()| kind.map_or(Ok(()), |kind| check_setting(kind, &parameter.field, value)));
        checked.map_err(|message| Problem::new(tr!("parameter {name}"), message))?;
        Ok((
            parameter,
            kind.map_or_else(
                || value.clone(),
                |kind| kind.spell_setting(&parameter.field, value, Spelling::Released).1,
            ),
        ))
    }

    /// Returns the document with parameters set before the start. Scheduled changes to those parameters are removed,
    /// because the user's value takes precedence, as it does during a run (see `overrides.rs`).
    ///
    /// # Errors
    /// Fails for an unknown parameter or an invalid value.
    pub fn with_settings(&self, settings: &[(String, Value)]) -> Result<Document, Problem> {
        let mut document = self.clone();
        for (name, value) in settings {
            let (parameter, value) = self.parameter(name, value)?;
            for group in document.groups.iter_mut().filter(|group| group.name == parameter.group) {
                group.config.insert(parameter.field.clone(), value.clone());
            }
            overrides::remove_scheduled_changes(&mut document, parameter);
        }
        if !settings.is_empty() {
            document.templates()?;
        }
        Ok(document)
    }

    fn validated(self) -> Result<Document, Vec<Problem>> {
        let problems = self.problems();
        if problems.is_empty() { Ok(self) } else { Err(problems) }
    }

    /// Validates the document and returns its problems, up to a limit.
    pub fn problems(&self) -> Vec<Problem> {
        let mut reader = Reader::default();
        self.check_header(&mut reader);
        self.check_sizes(&mut reader);
        if !reader.problems.is_empty() {
            return reader.problems;
        }
        reader.for_each_item("groups", self.groups.len(), &mut |reader, index| self.check_group(index, reader));
        reader.for_each_item("links", self.links.len(), &mut |reader, index| self.check_link(index, reader));
        reader.for_each_item("regions", self.regions.len(), &mut |reader, index| self.check_region(index, reader));
        self.check_zones(&mut reader);
        reader.for_each_item("groups", self.groups.len(), &mut |reader, index| {
            self.check_backend_order(index, reader);
            self.check_shares(index, reader);
        });
        self.check_initial_size(&mut reader);
        if !reader.problems.is_empty() {
            return reader.problems;
        }
        reader.for_each_item("load", self.load.len(), &mut |reader, index| self.check_load(&self.load[index], reader));
        let added = self.added_node_names();
        let is_known_name = |name: &str| self.is_possible_name(name, &added);
        self.validate_checks(&is_known_name, &mut reader);
        reader.for_each_item("cues", self.cues.len(), &mut |reader, index| {
            self.check_trigger(&self.cues[index], &is_known_name, reader)
        });
        reader.for_each_item("plans", self.plans.len(), &mut |reader, index| {
            self.plans[index].validate(&is_known_name, reader)
        });
        reader.for_each_item("dials", self.dials.len(), &mut |reader, index| self.check_parameter(index, reader));
        let steps = self.lesson.as_ref().map_or(&[][..], |lesson| &lesson.steps);
        reader.for_each_item("lesson.steps", steps.len(), &mut |reader, index| {
            let step = &steps[index];
            check_text("title", &step.title, reader);
            check_text("text", &step.text, reader);
            for problem in step.compare.iter().filter_map(|(name, value)| self.parameter(name, value).err()) {
                reader.report_in("compare", &problem.to_string());
            }
            if step.tasks.len() > MAX_LIST_LEN {
                reader.report_in("tasks", &tr!("{MAX_LIST_LEN} is the limit"));
            }
            reader.for_each_item("tasks", step.tasks.len(), &mut |reader, index| {
                let task = &step.tasks[index];
                check_text("text", &task.text, reader);
                self.check_condition("done", &task.done, &is_known_name, reader);
                self.check_demo_actions(task, &is_known_name, reader);
            });
        });
        reader.for_each_item("simplifications", self.simplifications.len(), &mut |reader, index| {
            check_text("what", &self.simplifications[index].what, reader);
            check_text("source", &self.simplifications[index].source, reader);
        });
        reader.for_each_item("vitals", self.vitals.len(), &mut |reader, index| {
            let chart = &self.vitals[index];
            check_text("title", &chart.title, reader);
            if chart.lines.is_empty() || chart.lines.len() > 4 {
                reader.report_in("lines", "expected 1 to 4 lines");
            }
            reader.for_each_item("lines", chart.lines.len().min(4), &mut |reader, index| {
                check_text("measure", &chart.lines[index].measure, reader);
                check_text("of", chart.lines[index].of.as_deref().unwrap_or_default(), reader);
            });
        });
        reader.problems
    }

    fn check_header(&self, reader: &mut Reader) {
        let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        if self.name.is_empty()
            || self.name.len() > 40
            || !self.name.chars().all(is_allowed)
            || self.name.starts_with('-')
            || self.name.ends_with('-')
        {
            let message =
                tr!("expected up to 40 lowercase letters, digits and hyphens, found \"{}\"", excerpt(&self.name));
            reader.report_in("name", &message);
        }
        if self.revision == 0 {
            reader.report_in("revision", "expected a whole number from 1, found 0");
        }
        if self.title.trim().is_empty() {
            reader.report_in("title", "a document needs a title");
        }
        if self.length.0 < 1_000_000 || self.length > MAX_DURATION {
            reader.report_in("length", &tr!("expected 1s to 744h, found {}", self.length));
        }
        check_number("speed", Some(self.speed), 0.001, 100.0, reader);
        check_text("title", &self.title, reader);
        check_text("summary", &self.summary, reader);
        check_text("hint", &self.hint, reader);
    }

    /// Returns the top-level conditions of all events, tasks and properties.
    pub(super) fn conditions(&self) -> impl Iterator<Item = &Condition> {
        let tasks = self.lesson.iter().flat_map(|lesson| &lesson.steps).flat_map(|step| &step.tasks);
        let triggers = self.cues.iter().flat_map(|trigger| &trigger.when);
        triggers.chain(tasks.map(|task| &task.done)).chain(self.checks.iter().flat_map(CheckRule::conditions))
    }

    fn check_sizes(&self, reader: &mut Reader) {
        let lesson = self.lesson.as_ref().map_or(&[][..], |lesson| &lesson.steps);
        let steps = lesson.len();
        let conditions: usize = self.conditions().map(Condition::node_count).sum();
        if conditions > MAX_CONDITIONS {
            let message =
                tr!("there are {conditions} conditions in events, tasks and checks; {MAX_CONDITIONS} is the limit");
            reader.report(&message);
        }
        let lists = [
            ("groups", self.groups.len(), MAX_GROUPS),
            ("regions", self.regions.len(), MAX_ZONES),
            ("links", self.links.len(), MAX_LIST_LEN),
            ("load", self.load.len(), MAX_LIST_LEN),
            ("cues", self.cues.len(), MAX_LIST_LEN),
            ("plans", self.plans.len(), MAX_PLANS),
            ("dials", self.dials.len(), MAX_LIST_LEN),
            ("checks", self.checks.len(), MAX_LIST_LEN),
            ("vitals", self.vitals.len(), MAX_LIST_LEN),
            ("simplifications", self.simplifications.len(), MAX_LIST_LEN),
            ("lesson.steps", steps, MAX_LIST_LEN),
        ];
        for (field, len, limit) in lists {
            if len > limit {
                reader.report_in(field, &tr!("there are {len}; {limit} is the limit"));
            }
        }
    }

    fn check_group(&self, index: usize, reader: &mut Reader) {
        let group = &self.groups[index];
        if group.kind != super::recording::RECORDED_KIND {
            check_name("name", &group.name, reader);
        } else if !(1..=MAX_PROCESS_NAME_CHARS).contains(&group.name.chars().count())
            || group.name.contains(is_invisible)
        {
            // A recorded process keeps the name that its file gives it.
            reader.report_in("name", &tr!("expected 1 to {MAX_PROCESS_NAME_CHARS} visible characters"));
        }
        if let Some(prefix) = &group.prefix {
            check_name("prefix", prefix, reader);
        }
        check_text("title", group.title.as_deref().unwrap_or_default(), reader);
        if self.groups[..index].iter().any(|other| other.name == group.name) {
            reader.report_in("name", &tr!("duplicate group name \"{}\"", excerpt(&group.name)));
        }
        let max = if is_replicated(&group.kind) { MAX_REPLICAS } else { MAX_MEMBERS };
        if group.count > max {
            reader.report_in("count", &tr!("expected up to {max}, found {}", group.count));
        }
        for coordinate in group.position.into_iter().flat_map(|(x, y)| [x, y]) {
            check_number("position", Some(coordinate), -1e5, 1e5, reader);
        }
        for (field, number, min, max) in
            [("tier", group.tier, 0, 63), ("cores", group.cores, 1, 1024), ("inbox", group.inbox, 0, 1_000_000)]
        {
            if number.is_some_and(|number| number < min || number > max) {
                reader.report_in(field, &tr!("expected {min} to {max}"));
            }
        }
        check_distribution("service", group.service.as_ref(), reader);
        check_distribution("disk", group.disk.as_ref(), reader);
        let Some(kind) = kind(&group.kind) else {
            let names = &mut KINDS.iter().map(|kind| kind.name);
            return reader.report_unknown_in("kind", "component kind", &group.kind, names);
        };
        if let Err(error) = build_template(group, kind) {
            let message = tr!("a {}: {}", kind.name, error.told);
            reader.report_in(&format!("config.{}", excerpt(&error.field)), &message);
        }
    }

    fn check_link(&self, index: usize, reader: &mut Reader) {
        let rule = &self.links[index];
        let ends = (&rule.between.0, &rule.between.1);
        for (field, name) in [("between[0]", ends.0), ("between[1]", ends.1)] {
            if !self.groups.iter().any(|group| group.name == *name) {
                reader.report_unknown_in(field, "group", name, &mut self.group_names());
            }
        }
        if let Some(other) = self.links[..index].iter().position(|other| other.connects(ends.0, ends.1)) {
            reader.report_in("between", &tr!("links[{other}] already connects these two groups"));
        }
        for (field, share) in [("loss", rule.loss), ("duplicate", rule.duplicate), ("reorder", rule.reorder)] {
            check_number(field, Some(share), 0.0, 1.0, reader);
        }
        self.check_call(rule, reader);
        check_distribution("delay", rule.delay.as_ref(), reader);
        check_distribution("back", rule.back.as_ref(), reader);
        check_distribution("detour", rule.detour.as_ref(), reader);
        check_number("bandwidth", rule.bandwidth.map(|bytes| bytes as f64), 0.0, MAX_BANDWIDTH as f64, reader);
    }

    /// Reports a group whose possible backends are all listed before it. Without explicit calls, a group sends
    /// requests only to groups listed after it.
    fn check_backend_order(&self, index: usize, reader: &mut Reader) {
        let group = &self.groups[index];
        let has_call = self.calls().any(|(from, to)| from == group.name || to == group.name);
        if has_call || !crate::systems::traffic::needs_backend(&group.kind, &group.config) {
            return;
        }
        let serves = |other: &&Group| {
            SERVING_KINDS.contains(&&*other.kind)
                && self.links.iter().any(|rule| rule.connects(&group.name, &other.name))
        };
        // The group itself counts as neither before nor after.
        let has_later_backend = self.groups[index + 1..].iter().any(|other| serves(&other));
        if let Some(earlier) = self.groups[..index].iter().find(serves).filter(|_| !has_later_backend) {
            let message = tr!(
                "this group has no backend, because it sends requests only to connected groups listed after it; move the group \"{}\" after it",
                excerpt(&earlier.name)
            );
            reader.report(&message);
        }
    }

    /// Checks that every group that receives a share of this group's requests can serve them and is linked to it. A
    /// group needs no link to itself.
    fn check_shares(&self, index: usize, reader: &mut Reader) {
        let group = &self.groups[index];
        let fields = kind(&group.kind).map_or(&[][..], |kind| kind.fields());
        for field in fields.iter().filter(|field| (field.kind)() == FieldKind::Shares) {
            let Some(value) = group.config.get(field.name) else { continue };
            let path = format!("config.{}", field.name);
            for name in Shares::from_value(value, FieldKind::Shares).unwrap_or_default().0.keys() {
                let linked = *name == group.name || self.links.iter().any(|rule| rule.connects(&group.name, name));
                match self.groups.iter().find(|other| other.name == *name) {
                    None => reader.report_unknown_in(&path, "group", name, &mut self.group_names()),
                    Some(other) if !SERVING_KINDS.contains(&&*other.kind) => {
                        reader.report_in(
                            &path,
                            &tr!("the group \"{name}\" cannot be a backend: a {} does not serve requests", other.kind),
                        );
                    }
                    Some(_) if !linked => {
                        reader.report_in(&path, &tr!("this group is not connected to the group \"{name}\"; add a link"))
                    }
                    Some(_) => {}
                }
            }
        }
    }

    /// Checks the initial numbers of nodes and links before anything is built.
    fn check_initial_size(&self, reader: &mut Reader) {
        let nodes: u64 = self.groups.iter().map(|group| u64::from(group.count)).sum();
        if nodes > u64::from(MAX_INITIAL_NODES) {
            reader
                .report_in("groups", &tr!("the groups have {nodes} nodes in total; {MAX_INITIAL_NODES} is the limit"));
        }
        let pair_count =
            |rule: &LinkRule| self.group_size(&rule.between.0).saturating_mul(self.group_size(&rule.between.1));
        let links: u64 = self.links.iter().map(pair_count).sum();
        if links > MAX_INITIAL_LINKS {
            reader
                .report_in("links", &tr!("the links connect {links} pairs of nodes; {MAX_INITIAL_LINKS} is the limit"));
        }
        for group in self.groups.iter().filter(|group| group.count > 0) {
            let linked = |other: &&Group| self.links.iter().any(|rule| rule.connects(&group.name, &other.name));
            let peers = |other: &Group| (other.count - u32::from(other.name == group.name && other.count > 0)) as usize;
            let degree: usize = self.groups.iter().filter(linked).map(peers).sum();
            if degree > MAX_LINKS_PER_NODE {
                let name = excerpt(&group.name);
                let message =
                    tr!("each member of \"{name}\" would have {degree} links; {MAX_LINKS_PER_NODE} is the limit");
                reader.report_in("links", &message);
            }
        }
    }

    /// Returns the initial size of a group, or 1 if the name is not a group.
    fn group_size(&self, name: &str) -> u64 {
        self.groups.iter().find(|group| group.name == name).map_or(1, |group| u64::from(group.count))
    }

    fn check_load(&self, load: &Load, reader: &mut Reader) {
        if load.steps.len() > MAX_LIST_LEN {
            reader.report_in("steps", &tr!("{MAX_LIST_LEN} is the limit"));
        }
        let Some(kind) = self.kind_of(&load.group) else {
            return reader.report_unknown_in("group", "group", &load.group, &mut self.group_names());
        };
        reader.for_each_item("steps", load.steps.len(), &mut |reader, step| {
            if let Err(message) = check_setting(kind, &load.field, &load.steps[step].value) {
                reader.report(&message);
            }
        });
    }

    pub(super) fn check_condition(
        &self,
        field: &str,
        condition: &Condition,
        is_known_name: &dyn Fn(&str) -> bool,
        reader: &mut Reader,
    ) {
        let parent = reader.path.enter(field);
        condition.validate(is_known_name, &self.check_names(), 0, reader);
        reader.path.leave(parent);
    }

    fn check_parameter(&self, index: usize, reader: &mut Reader) {
        let parameter = &self.dials[index];
        check_name("name", &parameter.name, reader);
        check_text("title", &parameter.title, reader);
        if self.dials[..index].iter().any(|other| other.name == parameter.name) {
            reader.report_in("name", &tr!("duplicate parameter name \"{}\"", excerpt(&parameter.name)));
        }
        for (field, bound) in [("min", parameter.min), ("max", parameter.max)] {
            if bound.is_some_and(|bound| !bound.is_finite()) {
                reader.report_in(field, "expected a number");
            }
        }
        if let (Some(min), Some(max)) = (parameter.min, parameter.max)
            && min > max
        {
            reader.report_in("max", &tr!("{} is below min, {}", PlainNumber(max), PlainNumber(min)));
        }
        let Some(kind) = self.kind_of(&parameter.group) else {
            return reader.report_unknown_in("group", "group", &parameter.group, &mut self.group_names());
        };
        let field = kind.fields().iter().find(|field| field.name == parameter.field);
        let range = field.and_then(|field| parameter_range(parameter, &(field.kind)()));
        if let Some((min, max)) = range
            && min > max
            && !parameter.min.zip(parameter.max).is_some_and(|(min, max)| min > max)
        {
            let message = tr!(
                "the parameter's range contains no valid value of the setting: min {}, max {}",
                PlainNumber(min),
                PlainNumber(max)
            );
            reader.report(&message);
        }
        if field.is_none() {
            let names = &mut kind.fields().iter().map(|field| kind.setting_name(field.name));
            reader.report_unknown_in("field", &tr!("{} setting", kind.name), &parameter.field, names);
        }
    }

    /// Returns the name that actions use for a standalone component of this kind: the kind's name, prefixed with
    /// `lone-` if a group already has that name.
    pub fn standalone_name(&self, kind: &str) -> String {
        let taken = self.groups.iter().any(|group| group.name == kind);
        if taken { format!("lone-{kind}") } else { kind.to_owned() }
    }

    pub(crate) fn kind_of(&self, group: &str) -> Option<&'static KindInfo> {
        kind(&self.groups.iter().find(|candidate| candidate.name == group)?.kind)
    }

    fn group_names(&self) -> impl Iterator<Item = &str> {
        self.groups.iter().map(|group| &*group.name)
    }

    /// Returns the names of the nodes that scheduled events add.
    fn added_node_names(&self) -> SortedMap<&str, ()> {
        let actions = self.cues.iter().flat_map(|trigger| &trigger.then);
        let names =
            actions.map(|action| if let SimAction::Add { name: Some(name), .. } = action { &**name } else { "" });
        names.map(|name| (name, ())).collect()
    }

    /// Returns whether a node, group or zone can have this name at some time during the run.
    fn is_possible_name(&self, name: &str, added: &SortedMap<&str, ()>) -> bool {
        self.groups.iter().any(|group| group.matches_name(name))
            || KINDS.iter().any(|kind| kind.name == name || is_member_name(name, kind.name))
            || !name.is_empty() && added.contains_key(name)
            || self.zone_names().any(|zone| zone == name)
    }

    /// Builds the templates of a run: one per group, with its links, then one per kind, for standalone components.
    ///
    /// # Errors
    /// Returns the first invalid kind or setting. A validated document never fails.
    pub fn templates(&self) -> Result<Vec<Template<Message>>, Problem> {
        let mut templates = Vec::new();
        for (index, group) in self.groups.iter().enumerate() {
            let path = |field: &str| format!("groups[{index}].{field}");
            let maybe_kind = kind(&group.kind);
            let kind = maybe_kind.ok_or_else(|| {
                Problem::unknown(path("kind"), "component kind", &group.kind, KINDS.iter().map(|kind| kind.name))
            })?;
            let template = build_template(group, kind);
            let mut template =
                template.map_err(|error| Problem::new(path(&format!("config.{}", error.field)), error.told))?;
            template.zones = self.zones_of(group);
            templates.push(template);
        }
        for rule in &self.links {
            let index = |name: &str| self.groups.iter().position(|group| group.name == name);
            let (Some(a), Some(b)) = (index(&rule.between.0), index(&rule.between.1)) else { continue };
            let profile = Rc::new(build_profile(rule));
            templates[a]
                .calls
                .extend(rule.call.iter().map(|call| (b as u32, calls::to_released(call, call_settings_kind()))));
            templates[a].links.push((b as u32, profile.clone()));
            if a != b {
                let reverse = rule.back.clone().map(|delay| Rc::new(LinkProfile { delay, ..(*profile).clone() }));
                templates[b].links.push((a as u32, reverse.unwrap_or(profile)));
            }
        }
        for (index, template) in (0..).zip(&mut templates) {
            if is_replicated(template.kind) && template.link_to(index).is_none() {
                template.links.push((index, Rc::default()));
            }
        }
        for kind in KINDS {
            templates.push(kind.default_template(&self.standalone_name(kind.name)));
        }
        Ok(templates)
    }
}

impl LinkRule {
    /// Returns whether the rule connects these two groups, in either order.
    fn connects(&self, first: &str, second: &str) -> bool {
        let (a, b) = (&*self.between.0, &*self.between.1);
        (a, b) == (first, second) || (a, b) == (second, first)
    }
}

impl Parameter {
    /// Checks a value against the parameter's own `min` and `max`. The setting validates everything else.
    pub(super) fn check_value(&self, value: &Value) -> Result<(), String> {
        let (min, max) = (self.min.unwrap_or(f64::MIN), self.max.unwrap_or(f64::MAX));
        let in_range = |number: f64| number >= min && number <= max;
        match value {
            Value::Number(number) if !in_range(*number) => Err(tr!(
                "expected a number from {} to {}, found {}",
                PlainNumber(min),
                PlainNumber(max),
                PlainNumber(*number)
            )),
            // Text that is not a duration is left for the setting to validate.
            Value::Text(text) => match Micros::parse(text) {
                Ok(duration) if !in_range(duration.0 as f64 / 1e6) => {
                    let to_duration = |to_duration: f64| Micros::from_f64(to_duration * 1e6);
                    Err(tr!("expected {} to {}, found {duration}", to_duration(min), to_duration(max)))
                }
                _ => Ok(()),
            },
            _ => Ok(()),
        }
    }
}

fn check_length(text: &str) -> Result<(), Vec<Problem>> {
    if text.len() <= MAX_DOCUMENT_BYTES {
        return Ok(());
    }
    let message = tr!("the document is {} bytes long; {MAX_DOCUMENT_BYTES} is the limit", text.len());
    Err(vec![Problem::new("", message)])
}

fn build_template(group: &Group, kind: &KindInfo) -> Result<Template<Message>, crate::model::SettingError> {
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

fn check_setting(kind: &KindInfo, field: &str, value: &Value) -> Result<(), String> {
    let mut settings = Settings::new();
    settings.insert(field.to_owned(), value.clone());
    kind.template("", "", Machine::default(), &settings)
        .map(drop)
        .map_err(|error| tr!("a {}: {}", kind.name, error.told))
}

/// Returns an error message if a name is invalid.
pub(crate) fn name_error(name: &str) -> Option<String> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    let is_invalid = name.is_empty() || name.len() > 40 || !name.chars().all(is_allowed);
    is_invalid.then(|| tr!("expected up to 40 letters, digits, hyphens and underscores, found \"{}\"", excerpt(name)))
}

pub(super) fn check_name(field: &str, name: &str, reader: &mut Reader) {
    if let Some(message) = name_error(name) {
        reader.report_in(field, &message);
    }
}

pub(super) fn check_text(field: &str, text: &str, reader: &mut Reader) {
    if text.chars().count() > MAX_TEXT_CHARS {
        reader.report_in(field, &tr!("the text is longer than {MAX_TEXT_CHARS} characters"));
    }
    if let Some(c) = text.chars().find(|c| is_invisible(*c) && !matches!(c, '\n' | '\t')) {
        reader.report_in(field, &tr!("the text contains an invisible character, U+{:04X}", c as u32));
    }
}

fn check_number(field: &str, number: Option<f64>, min: f64, max: f64, reader: &mut Reader) {
    if let Some(number) = number.filter(|number| !(min..=max).contains(number)) {
        reader.report_in(
            field,
            &tr!("expected a number from {} to {}, found {}", PlainNumber(min), PlainNumber(max), PlainNumber(number)),
        );
    }
}

fn check_distribution(field: &str, dist: Option<&Dist>, reader: &mut Reader) {
    if let Some(Err(message)) = dist.map(Dist::check) {
        reader.report_in(field, &message);
    }
}

/// Returns the range of a parameter's slider, in the setting's unit. Durations are in seconds.
pub fn parameter_range(parameter: &Parameter, kind: &FieldKind) -> Option<(f64, f64)> {
    let (min, max) = kind.range()?;
    Some((parameter.min.unwrap_or(min).max(min), parameter.max.unwrap_or(max).min(max)))
}
