//! Parses and validates documents, and builds the node templates of a run.

mod acts;
mod calls;
mod zones;

use std::rc::Rc;

use crate::model::names::Spelling;
use crate::model::{KINDS, Kind, Message, Settings, kind};
use crate::sim::{
    Dist, FieldKind, FieldType, LONGEST, MAX_BANDWIDTH, MAX_LINKS_A_NODE, MAX_ZONES, Machine, Micros, Plain, Profile,
    Shares, Table, Template, Value,
};
use crate::systems::traffic::{MAX_REPLICAS, SERVES, call_names, is_replicated};

use super::problem::{Problem, hidden, short};
use super::recording::MAX_NAME;
use super::schema::{self, Reader};
use super::spelling::{respell, respell_path};
use super::tree::Tree;
use super::{Act, CheckRule, Condition, Dial, Document, Group, LinkRule, Load, MAX_PLANS, held, is_member};

/// The maximum size of a document, in bytes. A document that exceeds it is rejected.
pub const MAX_DOCUMENT: usize = 262_144;
/// The maximum number of groups. A document that exceeds it is rejected.
pub const MAX_GROUPS: usize = 64;
/// The maximum number of members of a group. A document that exceeds it is rejected.
pub const MAX_MEMBERS: u32 = 20_000;
/// The maximum number of initial nodes. A document that exceeds it is rejected.
pub const MAX_NODES_AT_START: u32 = 50_000;
/// The maximum number of initial links. A document that exceeds it is rejected.
pub const MAX_LINKS_AT_START: u64 = 400_000;
/// The maximum length of any other list, such as link rules, events, parameters, steps or tasks.
pub const MAX_LIST: usize = 256;
/// The maximum total number of conditions, including nested ones. Each is evaluated throughout the run.
pub const MAX_CONDITIONS: usize = 1_000;
/// The number of problems after which validation stops, since an untrusted document can have very many.
pub const MAX_PROBLEMS: usize = 20;
/// The maximum length of a text, in characters. A document that exceeds it is rejected.
pub const MAX_TEXT: usize = 4_000;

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
    pub(super) fn from_own(json: &str) -> Result<Document, Problem> {
        schema::read::<Document>(&respell(&Tree::from_json(json)?, Spelling::Released))
            .map_err(|mut problems| problems.remove(0))
    }

    fn from_tree(tree: Result<Tree, Problem>) -> Result<Document, Vec<Problem>> {
        let written = tree.map_err(|problem| vec![problem])?;
        let released = respell(&written, Spelling::Released);
        let as_written = |problem: Problem| Problem { at: respell_path(&problem.at, &released, &written), ..problem };
        let document = schema::read::<Document>(&released).and_then(Document::checked);
        document.map_err(|problems| problems.into_iter().map(as_written).collect())
    }

    /// Returns the documented name of a parameter. One that is named after its setting has the setting's standard name.
    pub fn parameter_name(&self, dial: &Dial) -> String {
        let kind = self.kind_of(&dial.group).filter(|_| dial.name.replace('-', "_") == dial.field);
        let standard = kind.map(|kind| kind.setting_name(&dial.field)).filter(|name| *name != dial.field);
        let standard = standard.map(|name| name.replace('_', "-"));
        standard.filter(|name| self.dials.iter().all(|other| other.name != *name)).unwrap_or_else(|| dial.name.clone())
    }

    /// Finds a parameter by either of its names, and converts a value for it to the released spelling.
    ///
    /// # Errors
    /// There is no such parameter, or it does not accept the value.
    pub fn parameter(&self, name: &str, value: &Value) -> Result<(&Dial, Value), Problem> {
        let own = self.dials.iter().find(|dial| dial.name == name);
        let Some(dial) = own.or_else(|| self.dials.iter().find(|dial| self.parameter_name(dial) == name)) else {
            let names: Vec<String> = self.dials.iter().map(|dial| self.parameter_name(dial)).collect();
            return Err(Problem::unknown("", "parameter", name, names.iter().map(String::as_str)));
        };
        let kind = self.kind_of(&dial.group);
        let checked = dial.check_value(value).and_then(|()| kind.map_or(Ok(()), |kind| fits(kind, &dial.field, value)));
        checked.map_err(|told| Problem::new(tr!("parameter {name}"), told))?;
        Ok((
            dial,
            kind.map_or_else(|| value.clone(), |kind| kind.spell_setting(&dial.field, value, Spelling::Released).1),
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
            let (dial, value) = self.parameter(name, value)?;
            for group in document.groups.iter_mut().filter(|group| group.name == dial.group) {
                group.config.insert(dial.field.clone(), value.clone());
            }
            held::hold(&mut document, dial);
        }
        if !settings.is_empty() {
            document.templates()?;
        }
        Ok(document)
    }

    fn checked(self) -> Result<Document, Vec<Problem>> {
        let problems = self.problems();
        if problems.is_empty() { Ok(self) } else { Err(problems) }
    }

    /// Validates the document and returns its problems, up to a limit.
    pub fn problems(&self) -> Vec<Problem> {
        let mut found = Reader::default();
        self.check_head(&mut found);
        self.check_sizes(&mut found);
        if !found.found.is_empty() {
            return found.found;
        }
        found.each("groups", self.groups.len(), &mut |found, place| self.check_group(place, found));
        found.each("links", self.links.len(), &mut |found, place| self.check_link(place, found));
        found.each("regions", self.regions.len(), &mut |found, place| self.check_region(place, found));
        self.check_zones(&mut found);
        found.each("groups", self.groups.len(), &mut |found, place| {
            self.check_backend_order(place, found);
            self.check_shares(place, found);
        });
        self.check_start(&mut found);
        if !found.found.is_empty() {
            return found.found;
        }
        found.each("load", self.load.len(), &mut |found, place| self.check_load(&self.load[place], found));
        let added = self.added();
        let names = |name: &str| self.may_be_named(name, &added);
        self.check_checks(&names, &mut found);
        found.each("cues", self.cues.len(), &mut |found, place| self.check_cue(&self.cues[place], &names, found));
        found.each("plans", self.plans.len(), &mut |found, place| self.plans[place].check(&names, found));
        found.each("dials", self.dials.len(), &mut |found, place| self.check_dial(place, found));
        let steps = self.lesson.as_ref().map_or(&[][..], |lesson| &lesson.steps);
        found.each("lesson.steps", steps.len(), &mut |found, place| {
            let step = &steps[place];
            check_text("title", &step.title, found);
            check_text("text", &step.text, found);
            for problem in step.compare.iter().filter_map(|(name, value)| self.parameter(name, value).err()) {
                found.wrong_in("compare", &problem.to_string());
            }
            if step.tasks.len() > MAX_LIST {
                found.wrong_in("tasks", &tr!("{MAX_LIST} is the limit"));
            }
            found.each("tasks", step.tasks.len(), &mut |found, place| {
                let task = &step.tasks[place];
                check_text("text", &task.text, found);
                self.check_condition("done", &task.done, &names, found);
                self.check_deeds(task, &names, found);
            });
        });
        found.each("simplifications", self.simplifications.len(), &mut |found, place| {
            check_text("what", &self.simplifications[place].what, found);
            check_text("source", &self.simplifications[place].source, found);
        });
        found.each("vitals", self.vitals.len(), &mut |found, place| {
            let vital = &self.vitals[place];
            check_text("title", &vital.title, found);
            if vital.lines.is_empty() || vital.lines.len() > 4 {
                found.wrong_in("lines", "expected 1 to 4 lines");
            }
            found.each("lines", vital.lines.len().min(4), &mut |found, place| {
                check_text("measure", &vital.lines[place].measure, found);
                check_text("of", vital.lines[place].of.as_deref().unwrap_or_default(), found);
            });
        });
        found.found
    }

    fn check_head(&self, found: &mut Reader) {
        let plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        if self.name.is_empty()
            || self.name.len() > 40
            || !self.name.chars().all(plain)
            || self.name.starts_with('-')
            || self.name.ends_with('-')
        {
            let told = tr!("expected up to 40 lowercase letters, digits and hyphens, found \"{}\"", short(&self.name));
            found.wrong_in("name", &told);
        }
        if self.revision == 0 {
            found.wrong_in("revision", "expected a whole number from 1, found 0");
        }
        if self.title.trim().is_empty() {
            found.wrong_in("title", "a document needs a title");
        }
        if self.length.0 < 1_000_000 || self.length > LONGEST {
            found.wrong_in("length", &tr!("expected 1s to 744h, found {}", self.length));
        }
        check_number("speed", Some(self.speed), 0.001, 100.0, found);
        check_text("title", &self.title, found);
        check_text("summary", &self.summary, found);
        check_text("hint", &self.hint, found);
    }

    /// Returns the top-level conditions of all events, tasks and properties.
    pub(super) fn conditions(&self) -> impl Iterator<Item = &Condition> {
        let tasks = self.lesson.iter().flat_map(|lesson| &lesson.steps).flat_map(|step| &step.tasks);
        let cues = self.cues.iter().flat_map(|cue| &cue.when);
        cues.chain(tasks.map(|task| &task.done)).chain(self.checks.iter().flat_map(CheckRule::conditions))
    }

    fn check_sizes(&self, found: &mut Reader) {
        let lesson = self.lesson.as_ref().map_or(&[][..], |lesson| &lesson.steps);
        let steps = lesson.len();
        let conditions: usize = self.conditions().map(Condition::count).sum();
        if conditions > MAX_CONDITIONS {
            let told =
                tr!("there are {conditions} conditions in events, tasks and checks; {MAX_CONDITIONS} is the limit");
            found.wrong(&told);
        }
        let lists = [
            ("groups", self.groups.len(), MAX_GROUPS),
            ("regions", self.regions.len(), MAX_ZONES),
            ("links", self.links.len(), MAX_LIST),
            ("load", self.load.len(), MAX_LIST),
            ("cues", self.cues.len(), MAX_LIST),
            ("plans", self.plans.len(), MAX_PLANS),
            ("dials", self.dials.len(), MAX_LIST),
            ("checks", self.checks.len(), MAX_LIST),
            ("vitals", self.vitals.len(), MAX_LIST),
            ("simplifications", self.simplifications.len(), MAX_LIST),
            ("lesson.steps", steps, MAX_LIST),
        ];
        for (at, len, limit) in lists {
            if len > limit {
                found.wrong_in(at, &tr!("there are {len}; {limit} is the limit"));
            }
        }
    }

    fn check_group(&self, place: usize, found: &mut Reader) {
        let group = &self.groups[place];
        if group.kind != super::recording::KIND {
            check_name("name", &group.name, found);
        } else if !(1..=MAX_NAME).contains(&group.name.chars().count()) || group.name.contains(hidden) {
            // A recorded process keeps the name that its file gives it.
            found.wrong_in("name", &tr!("expected 1 to {MAX_NAME} visible characters"));
        }
        if let Some(prefix) = &group.prefix {
            check_name("prefix", prefix, found);
        }
        check_text("title", group.title.as_deref().unwrap_or_default(), found);
        if self.groups[..place].iter().any(|other| other.name == group.name) {
            found.wrong_in("name", &tr!("duplicate group name \"{}\"", short(&group.name)));
        }
        let max = if is_replicated(&group.kind) { MAX_REPLICAS } else { MAX_MEMBERS };
        if group.count > max {
            found.wrong_in("count", &tr!("expected up to {max}, found {}", group.count));
        }
        for coordinate in group.position.into_iter().flat_map(|(x, y)| [x, y]) {
            check_number("position", Some(coordinate), -1e5, 1e5, found);
        }
        for (field, number, least, most) in
            [("tier", group.tier, 0, 63), ("cores", group.cores, 1, 1024), ("inbox", group.inbox, 0, 1_000_000)]
        {
            if number.is_some_and(|number| number < least || number > most) {
                found.wrong_in(field, &tr!("expected {least} to {most}"));
            }
        }
        check_distribution("service", group.service.as_ref(), found);
        check_distribution("disk", group.disk.as_ref(), found);
        let Some(kind) = kind(&group.kind) else {
            let names = &mut KINDS.iter().map(|kind| kind.name);
            return found.unknown_in("kind", "component kind", &group.kind, names);
        };
        if let Err(unfit) = template(group, kind) {
            let told = tr!("a {}: {}", kind.name, unfit.told);
            found.wrong_in(&format!("config.{}", short(&unfit.field)), &told);
        }
    }

    fn check_link(&self, place: usize, found: &mut Reader) {
        let rule = &self.links[place];
        let ends = (&rule.between.0, &rule.between.1);
        for (field, name) in [("between[0]", ends.0), ("between[1]", ends.1)] {
            if !self.groups.iter().any(|group| group.name == *name) {
                found.unknown_in(field, "group", name, &mut self.group_names());
            }
        }
        if let Some(other) = self.links[..place].iter().position(|other| other.joins(ends.0, ends.1)) {
            found.wrong_in("between", &tr!("links[{other}] already connects these two groups"));
        }
        for (field, share) in [("loss", rule.loss), ("duplicate", rule.duplicate), ("reorder", rule.reorder)] {
            check_number(field, Some(share), 0.0, 1.0, found);
        }
        self.check_call(rule, found);
        check_distribution("delay", rule.delay.as_ref(), found);
        check_distribution("back", rule.back.as_ref(), found);
        check_distribution("detour", rule.detour.as_ref(), found);
        check_number("bandwidth", rule.bandwidth.map(|bytes| bytes as f64), 0.0, MAX_BANDWIDTH as f64, found);
    }

    /// Reports a group whose possible backends are all listed before it. Without explicit calls, a group sends
    /// requests only to groups listed after it.
    fn check_backend_order(&self, place: usize, found: &mut Reader) {
        let group = &self.groups[place];
        let has_call = self.calls().any(|(from, to)| from == group.name || to == group.name);
        if has_call || !crate::systems::traffic::delegates(&group.kind, &group.config) {
            return;
        }
        let serves = |other: &&Group| {
            SERVES.contains(&&*other.kind) && self.links.iter().any(|rule| rule.joins(&group.name, &other.name))
        };
        // The group itself counts as neither before nor after.
        let after = self.groups[place + 1..].iter().any(|other| serves(&other));
        if let Some(before) = self.groups[..place].iter().find(serves).filter(|_| !after) {
            let told = tr!(
                "this group has no backend, because it sends requests only to connected groups listed after it; move the group \"{}\" after it",
                short(&before.name)
            );
            found.wrong(&told);
        }
    }

    /// Checks that every group that receives a share of this group's requests can serve them and is linked to it. A
    /// group needs no link to itself.
    fn check_shares(&self, place: usize, found: &mut Reader) {
        let group = &self.groups[place];
        let fields = kind(&group.kind).map_or(&[][..], |kind| kind.fields());
        for field in fields.iter().filter(|field| (field.kind)() == FieldKind::Shares) {
            let Some(value) = group.config.get(field.name) else { continue };
            let at = format!("config.{}", field.name);
            for name in Shares::from_value(value, FieldKind::Shares).unwrap_or_default().0.keys() {
                let linked = *name == group.name || self.links.iter().any(|rule| rule.joins(&group.name, name));
                match self.groups.iter().find(|other| other.name == *name) {
                    None => found.unknown_in(&at, "group", name, &mut self.group_names()),
                    Some(other) if !SERVES.contains(&&*other.kind) => {
                        found.wrong_in(
                            &at,
                            &tr!("the group \"{name}\" cannot be a backend: a {} does not serve requests", other.kind),
                        );
                    }
                    Some(_) if !linked => {
                        found.wrong_in(&at, &tr!("this group is not connected to the group \"{name}\"; add a link"))
                    }
                    Some(_) => {}
                }
            }
        }
    }

    /// Checks the initial numbers of nodes and links before anything is built.
    fn check_start(&self, found: &mut Reader) {
        let nodes: u64 = self.groups.iter().map(|group| u64::from(group.count)).sum();
        if nodes > u64::from(MAX_NODES_AT_START) {
            found.wrong_in("groups", &tr!("the groups have {nodes} nodes in total; {MAX_NODES_AT_START} is the limit"));
        }
        let wired = |rule: &LinkRule| self.count_of(&rule.between.0).saturating_mul(self.count_of(&rule.between.1));
        let links: u64 = self.links.iter().map(wired).sum();
        if links > MAX_LINKS_AT_START {
            found
                .wrong_in("links", &tr!("the links connect {links} pairs of nodes; {MAX_LINKS_AT_START} is the limit"));
        }
        for group in self.groups.iter().filter(|group| group.count > 0) {
            let linked = |other: &&Group| self.links.iter().any(|rule| rule.joins(&group.name, &other.name));
            let peers = |other: &Group| (other.count - u32::from(other.name == group.name && other.count > 0)) as usize;
            let degree: usize = self.groups.iter().filter(linked).map(peers).sum();
            if degree > MAX_LINKS_A_NODE {
                let name = short(&group.name);
                let told = tr!("each member of \"{name}\" would have {degree} links; {MAX_LINKS_A_NODE} is the limit");
                found.wrong_in("links", &told);
            }
        }
    }

    /// Returns the initial size of a group, or 1 if the name is not a group.
    fn count_of(&self, name: &str) -> u64 {
        self.groups.iter().find(|group| group.name == name).map_or(1, |group| u64::from(group.count))
    }

    fn check_load(&self, load: &Load, found: &mut Reader) {
        if load.steps.len() > MAX_LIST {
            found.wrong_in("steps", &tr!("{MAX_LIST} is the limit"));
        }
        let Some(kind) = self.kind_of(&load.group) else {
            return found.unknown_in("group", "group", &load.group, &mut self.group_names());
        };
        found.each("steps", load.steps.len(), &mut |found, step| {
            if let Err(told) = fits(kind, &load.field, &load.steps[step].value) {
                found.wrong(&told);
            }
        });
    }

    pub(super) fn check_condition(
        &self,
        field: &str,
        condition: &Condition,
        names: &dyn Fn(&str) -> bool,
        found: &mut Reader,
    ) {
        let before = found.path.enter(field);
        condition.check(names, &self.check_names(), 0, found);
        found.path.leave(before);
    }

    fn check_dial(&self, place: usize, found: &mut Reader) {
        let dial = &self.dials[place];
        check_name("name", &dial.name, found);
        check_text("title", &dial.title, found);
        if self.dials[..place].iter().any(|other| other.name == dial.name) {
            found.wrong_in("name", &tr!("duplicate parameter name \"{}\"", short(&dial.name)));
        }
        for (field, end) in [("min", dial.min), ("max", dial.max)] {
            if end.is_some_and(|end| !end.is_finite()) {
                found.wrong_in(field, "expected a number");
            }
        }
        if let (Some(min), Some(max)) = (dial.min, dial.max)
            && min > max
        {
            found.wrong_in("max", &tr!("{} is below min, {}", Plain(max), Plain(min)));
        }
        let Some(kind) = self.kind_of(&dial.group) else {
            return found.unknown_in("group", "group", &dial.group, &mut self.group_names());
        };
        let field = kind.fields().iter().find(|field| field.name == dial.field);
        let range = field.and_then(|field| dial_range(dial, &(field.kind)()));
        if let Some((min, max)) = range
            && min > max
            && !dial.min.zip(dial.max).is_some_and(|(min, max)| min > max)
        {
            let told = tr!(
                "the parameter's range contains no valid value of the setting: min {}, max {}",
                Plain(min),
                Plain(max)
            );
            found.wrong(&told);
        }
        if field.is_none() {
            let names = &mut kind.fields().iter().map(|field| kind.setting_name(field.name));
            found.unknown_in("field", &tr!("{} setting", kind.name), &dial.field, names);
        }
    }

    /// Returns the name that actions use for a standalone component of this kind: the kind's name, prefixed with
    /// `lone-` if a group already has that name.
    pub fn lone_name(&self, kind: &str) -> String {
        let taken = self.groups.iter().any(|group| group.name == kind);
        if taken { format!("lone-{kind}") } else { kind.to_owned() }
    }

    pub(crate) fn kind_of(&self, group: &str) -> Option<&'static Kind> {
        kind(&self.groups.iter().find(|known| known.name == group)?.kind)
    }

    fn group_names(&self) -> impl Iterator<Item = &str> {
        self.groups.iter().map(|group| &*group.name)
    }

    /// Returns the names of the nodes that scheduled events add.
    fn added(&self) -> Table<&str, ()> {
        let acts = self.cues.iter().flat_map(|cue| &cue.then);
        let names = acts.map(|act| if let Act::Add { name: Some(name), .. } = act { &**name } else { "" });
        names.map(|name| (name, ())).collect()
    }

    /// Returns whether a node, group or zone can have this name at some time during the run.
    fn may_be_named(&self, name: &str, added: &Table<&str, ()>) -> bool {
        self.groups.iter().any(|group| group.may_hold(name))
            || KINDS.iter().any(|kind| kind.name == name || is_member(name, kind.name))
            || !name.is_empty() && added.contains_key(name)
            || self.zone_names().any(|zone| zone == name)
    }

    /// Builds the templates of a run: one per group, with its links, then one per kind, for standalone components.
    ///
    /// # Errors
    /// Returns the first invalid kind or setting. A validated document never fails.
    pub fn templates(&self) -> Result<Vec<Template<Message>>, Problem> {
        let mut templates = Vec::new();
        for (place, group) in self.groups.iter().enumerate() {
            let at = |field: &str| format!("groups[{place}].{field}");
            let known = kind(&group.kind);
            let kind = known.ok_or_else(|| {
                Problem::unknown(at("kind"), "component kind", &group.kind, KINDS.iter().map(|kind| kind.name))
            })?;
            let made = template(group, kind);
            let mut made = made.map_err(|unfit| Problem::new(at(&format!("config.{}", unfit.field)), unfit.told))?;
            made.zones = self.zones_of(group);
            templates.push(made);
        }
        for rule in &self.links {
            let place = |name: &str| self.groups.iter().position(|group| group.name == name);
            let (Some(a), Some(b)) = (place(&rule.between.0), place(&rule.between.1)) else { continue };
            let profile = Rc::new(profile(rule));
            templates[a].calls.extend(rule.call.iter().map(|call| (b as u32, calls::released(call, call_names()))));
            templates[a].links.push((b as u32, profile.clone()));
            if a != b {
                let back = rule.back.clone().map(|delay| Rc::new(Profile { delay, ..(*profile).clone() }));
                templates[b].links.push((a as u32, back.unwrap_or(profile)));
            }
        }
        for (index, template) in (0..).zip(&mut templates) {
            if is_replicated(template.kind) && template.link_to(index).is_none() {
                template.links.push((index, Rc::default()));
            }
        }
        for kind in KINDS {
            templates.push(kind.usual(&self.lone_name(kind.name)));
        }
        Ok(templates)
    }
}

impl LinkRule {
    /// Returns whether the rule connects these two groups, in either order.
    fn joins(&self, one: &str, other: &str) -> bool {
        let (a, b) = (&*self.between.0, &*self.between.1);
        (a, b) == (one, other) || (a, b) == (other, one)
    }
}

impl Dial {
    /// Checks a value against the parameter's own `min` and `max`. The setting validates everything else.
    pub(super) fn check_value(&self, value: &Value) -> Result<(), String> {
        let (min, max) = (self.min.unwrap_or(f64::MIN), self.max.unwrap_or(f64::MAX));
        let inside = |number: f64| number >= min && number <= max;
        match value {
            Value::Number(number) if !inside(*number) => {
                Err(tr!("expected a number from {} to {}, found {}", Plain(min), Plain(max), Plain(*number)))
            }
            // Text that is not a duration is left for the setting to validate.
            Value::Text(text) => match Micros::parse(text) {
                Ok(span) if !inside(span.0 as f64 / 1e6) => {
                    let end = |end: f64| Micros::from_f64(end * 1e6);
                    Err(tr!("expected {} to {}, found {span}", end(min), end(max)))
                }
                _ => Ok(()),
            },
            _ => Ok(()),
        }
    }
}

fn check_length(text: &str) -> Result<(), Vec<Problem>> {
    if text.len() <= MAX_DOCUMENT {
        return Ok(());
    }
    let told = tr!("the document is {} bytes long; {MAX_DOCUMENT} is the limit", text.len());
    Err(vec![Problem::new("", told)])
}

fn template(group: &Group, kind: &Kind) -> Result<Template<Message>, crate::model::Unfit> {
    let usual = (kind.machine)();
    let machine = Machine {
        cores: group.cores.unwrap_or(usual.cores),
        service: group.service.clone().unwrap_or(usual.service),
        inbox: group.inbox.unwrap_or(usual.inbox),
        disk: group.disk.clone().unwrap_or(usual.disk),
        startup: group.startup.unwrap_or(usual.startup),
        discipline: group.discipline.unwrap_or(usual.discipline),
    };
    kind.template(&group.name, group.prefix.as_ref().unwrap_or(&group.name), machine, &group.config)
}

/// Returns the profile of the links that a rule creates.
fn profile(rule: &LinkRule) -> Profile {
    let usual = Profile::default();
    Profile {
        delay: rule.delay.clone().unwrap_or(usual.delay),
        loss: rule.loss,
        fifo: rule.fifo,
        duplicate: rule.duplicate,
        reorder: rule.reorder,
        detour: rule.detour.clone().unwrap_or(usual.detour),
        bandwidth: rule.bandwidth.unwrap_or(usual.bandwidth),
        queue: rule.queue.unwrap_or(usual.queue),
    }
}

fn fits(kind: &Kind, field: &str, value: &Value) -> Result<(), String> {
    let mut settings = Settings::new();
    settings.insert(field.to_owned(), value.clone());
    kind.template("", "", Machine::default(), &settings)
        .map(drop)
        .map_err(|unfit| tr!("a {}: {}", kind.name, unfit.told))
}

/// Returns an error message if a name is invalid.
pub(crate) fn wrong_name(name: &str) -> Option<String> {
    let plain = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    let wrong = name.is_empty() || name.len() > 40 || !name.chars().all(plain);
    wrong.then(|| tr!("expected up to 40 letters, digits, hyphens and underscores, found \"{}\"", short(name)))
}

pub(super) fn check_name(field: &str, name: &str, found: &mut Reader) {
    if let Some(told) = wrong_name(name) {
        found.wrong_in(field, &told);
    }
}

pub(super) fn check_text(field: &str, text: &str, found: &mut Reader) {
    if text.chars().count() > MAX_TEXT {
        found.wrong_in(field, &tr!("the text is longer than {MAX_TEXT} characters"));
    }
    if let Some(c) = text.chars().find(|c| hidden(*c) && !matches!(c, '\n' | '\t')) {
        found.wrong_in(field, &tr!("the text contains an invisible character, U+{:04X}", c as u32));
    }
}

fn check_number(field: &str, number: Option<f64>, least: f64, most: f64, found: &mut Reader) {
    if let Some(number) = number.filter(|number| !(least..=most).contains(number)) {
        found.wrong_in(
            field,
            &tr!("expected a number from {} to {}, found {}", Plain(least), Plain(most), Plain(number)),
        );
    }
}

fn check_distribution(field: &str, law: Option<&Dist>, found: &mut Reader) {
    if let Some(Err(told)) = law.map(Dist::check) {
        found.wrong_in(field, &told);
    }
}

/// Returns the range of a parameter's slider, in the setting's unit. Durations are in seconds.
pub fn dial_range(dial: &Dial, kind: &FieldKind) -> Option<(f64, f64)> {
    let (min, max) = kind.range()?;
    Some((dial.min.unwrap_or(min).max(min), dial.max.unwrap_or(max).min(max)))
}
