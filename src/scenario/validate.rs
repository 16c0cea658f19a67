//! Validates a parsed document, and reports each problem with its path.

mod actions;
mod calls;
mod code;
mod lesson;
mod playground;
mod properties;
mod story;
mod zones;

use crate::common::calls::MAX_REPLICAS;
use crate::model::{CallRole, KINDS, find_kind};
use crate::sim::{
    Dist, FieldKind, FieldType, MAX_BANDWIDTH, MAX_DURATION, MAX_LINKS_PER_NODE, MAX_ZONES, PlainNumber, Shares,
    SortedMap,
};

use super::limits::{
    MAX_CONDITIONS, MAX_GROUPS, MAX_INITIAL_LINKS, MAX_INITIAL_NODES, MAX_LIST_LEN, MAX_MEMBERS,
    MAX_PROCESS_NAME_CHARS, MAX_TEXT_CHARS, name_error,
};
use super::parameters::{check_setting, parameter_range};
use super::problem::{Problem, excerpt, is_invisible};
use super::schema::Reader;
use super::templates::build_template;
use super::{Condition, Document, Group, LinkRule, Load, MAX_PLANS, ProblemKind, SimAction, is_member_name};

impl Document {
    /// Returns the problems of the header, the sizes, the groups and the network, on which the other checks rely.
    pub(super) fn structure_problems(&self) -> Vec<Problem> {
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
        self.check_request_types(&mut reader);
        self.check_initial_size(&mut reader);
        reader.problems
    }

    /// Validates the document and returns its problems, up to a limit.
    pub fn problems(&self) -> Vec<Problem> {
        let mut reader = Reader { problems: self.structure_problems(), ..Reader::default() };
        if !reader.problems.is_empty() {
            return reader.problems;
        }
        reader.for_each_item("load", self.load.len(), &mut |reader, index| self.check_load(&self.load[index], reader));
        self.check_code(&mut reader);
        let added = self.added_node_names();
        let is_known_name = |name: &str| self.is_possible_name(name, &added);
        reader.for_each_item("checks", self.checks.len(), &mut |reader, index| {
            self.checks[index].validate(self, index, &is_known_name, reader);
        });
        reader.for_each_item("cues", self.cues.len(), &mut |reader, index| {
            self.check_trigger(&self.cues[index], &is_known_name, reader)
        });
        reader.for_each_item("plans", self.plans.len(), &mut |reader, index| {
            self.plans[index].validate(&is_known_name, reader)
        });
        reader.for_each_item("dials", self.dials.len(), &mut |reader, index| self.check_parameter(index, reader));
        let steps = self.lesson.as_ref().map_or(&[][..], |lesson| &lesson.steps);
        reader.for_each_item("lesson.steps", steps.len(), &mut |reader, index| {
            self.check_step(&steps[index], &is_known_name, reader);
        });
        self.check_playground(&is_known_name, &mut reader);
        self.lesson
            .iter()
            .flat_map(|lesson| &lesson.further)
            .for_each(|term| check_text("lesson.further", term, &mut reader));
        reader.for_each_item("simplifications", self.simplifications.len(), &mut |reader, index| {
            check_text("what", &self.simplifications[index].what, reader);
            check_text("source", &self.simplifications[index].source, reader);
        });
        reader.for_each_item("vitals", self.vitals.len(), &mut |reader, index| {
            let chart = &self.vitals[index];
            check_text("title", &chart.title, reader);
            if chart.lines.is_empty() || chart.lines.len() > 4 {
                reader.report_in(ProblemKind::OutOfRange, "lines", "expected 1 to 4 lines");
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
            let message = tr!(
                "expected up to 40 lowercase letters (a to z, without accents), digits and hyphens, found \"{}\"",
                excerpt(&self.name)
            );
            reader.report_in(ProblemKind::InvalidName, "name", &message);
        }
        if self.revision == 0 {
            reader.report_in(ProblemKind::OutOfRange, "revision", "expected a whole number from 1, found 0");
        }
        if self.title.trim().is_empty() {
            reader.report_in(ProblemKind::Empty, "title", "a document needs a title");
        }
        if self.length.0 < 1_000_000 || self.length > MAX_DURATION {
            reader.report_in(ProblemKind::OutOfRange, "length", &tr!("expected 1s to 744h, found {}", self.length));
        }
        check_number("speed", Some(self.speed), 0.001, 100.0, reader);
        check_text("title", &self.title, reader);
        check_text("summary", &self.summary, reader);
        check_text("hint", &self.hint, reader);
    }

    fn check_sizes(&self, reader: &mut Reader) {
        let lesson = self.lesson.as_ref().map_or(&[][..], |lesson| &lesson.steps);
        let steps = lesson.len();
        let of_experiments = lesson.iter().flat_map(|step| step.conditions()).map(|(_, condition)| condition);
        let conditions: usize = self.conditions().chain(of_experiments).map(Condition::node_count).sum();
        if conditions > MAX_CONDITIONS {
            let message =
                tr!("there are {conditions} conditions in events, tasks and checks; {MAX_CONDITIONS} is the limit");
            reader.report_as(ProblemKind::LimitExceeded, &message);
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
                reader.report_in(ProblemKind::LimitExceeded, field, &tr!("there are {len}; {limit} is the limit"));
            }
        }
    }

    fn check_group(&self, index: usize, reader: &mut Reader) {
        let group = &self.groups[index];
        if find_kind(&group.kind).is_none_or(|kind| !kind.is_replayer) {
            check_name("name", &group.name, reader);
        } else if !(1..=MAX_PROCESS_NAME_CHARS).contains(&group.name.chars().count())
            || group.name.contains(is_invisible)
        {
            // A recorded process keeps the name that its file gives it.
            reader.report_in(
                ProblemKind::InvalidName,
                "name",
                &tr!("expected 1 to {MAX_PROCESS_NAME_CHARS} visible characters"),
            );
        }
        if let Some(prefix) = &group.prefix {
            check_name("prefix", prefix, reader);
        }
        if let Some(name) = &group.display_name {
            check_text("display_name", name, reader);
            self.check_display_name(group, reader);
        }
        check_text("title", group.title.as_deref().unwrap_or_default(), reader);
        if self.groups[..index].iter().any(|other| other.name == group.name) {
            reader.report_in(ProblemKind::Duplicate, "name", &tr!("duplicate group name \"{}\"", excerpt(&group.name)));
        }
        let max = if CallRole::of(&group.kind).is_replicated() { MAX_REPLICAS } else { MAX_MEMBERS };
        if group.count > max {
            reader.report_in(ProblemKind::OutOfRange, "count", &tr!("expected up to {max}, found {}", group.count));
        }
        for coordinate in group.position.into_iter().flat_map(|(x, y)| [x, y]) {
            check_number("position", Some(coordinate), -1e5, 1e5, reader);
        }
        for (field, number, min, max) in
            [("tier", group.tier, 0, 63), ("cores", group.cores, 1, 1024), ("inbox", group.inbox, 0, 1_000_000)]
        {
            if number.is_some_and(|number| number < min || number > max) {
                reader.report_in(ProblemKind::OutOfRange, field, &tr!("expected {min} to {max}"));
            }
        }
        check_distribution("service", group.service.as_ref(), reader);
        check_distribution("disk", group.disk.as_ref(), reader);
        let Some(kind) = find_kind(&group.kind) else {
            let names = &mut KINDS.iter().map(|kind| kind.name);
            return reader.report_unknown_in("kind", "component kind", &group.kind, names);
        };
        if let Err(error) = build_template(group, kind) {
            let message = tr!("a {}: {}", kind.name, error.told);
            reader.report_in(
                ProblemKind::of_setting(kind, &error.field),
                &format!("config.{}", excerpt(&error.field)),
                &message,
            );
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
            reader.report_in(
                ProblemKind::Duplicate,
                "between",
                &tr!("links[{other}] already connects these two groups"),
            );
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
        if has_call || !crate::common::calls::needs_backend(&group.kind, &group.config) {
            return;
        }
        let serves = |other: &&Group| {
            CallRole::of(&other.kind).serves_requests()
                && self.links.iter().any(|rule| rule.connects(&group.name, &other.name))
        };
        // The group itself counts as neither before nor after.
        let has_later_backend = self.groups[index + 1..].iter().any(|other| serves(&other));
        if let Some(earlier) = self.groups[..index].iter().find(serves).filter(|_| !has_later_backend) {
            let message = tr!(
                "this group has no backend, because it sends requests only to connected groups listed after it; move the group \"{}\" after it",
                excerpt(&earlier.name)
            );
            reader.report_as(ProblemKind::InvalidConnection, &message);
        }
    }

    /// Checks that every group that receives a share of this group's requests can serve them and is linked to it. A
    /// group needs no link to itself.
    fn check_shares(&self, index: usize, reader: &mut Reader) {
        let group = &self.groups[index];
        let fields = find_kind(&group.kind).map_or(&[][..], |kind| kind.fields());
        for field in fields.iter().filter(|field| (field.kind)() == FieldKind::Shares) {
            let Some(value) = group.config.get(field.name) else { continue };
            let path = format!("config.{}", field.name);
            for name in Shares::from_value(value, FieldKind::Shares).unwrap_or_default().0.keys() {
                let linked = *name == group.name || self.links.iter().any(|rule| rule.connects(&group.name, name));
                match self.groups.iter().find(|other| other.name == *name) {
                    None => reader.report_unknown_in(&path, "group", name, &mut self.group_names()),
                    Some(other) if !CallRole::of(&other.kind).serves_requests() => {
                        reader.report_in(
                            ProblemKind::InvalidConnection,
                            &path,
                            &tr!("the group \"{name}\" cannot be a backend: a {} does not serve requests", other.kind),
                        );
                    }
                    Some(_) if !linked => reader.report_in(
                        ProblemKind::InvalidConnection,
                        &path,
                        &tr!("this group is not connected to the group \"{name}\"; add a link"),
                    ),
                    Some(_) => {}
                }
            }
        }
    }

    /// Checks the initial numbers of nodes and links before anything is built.
    fn check_initial_size(&self, reader: &mut Reader) {
        let nodes: u64 = self.groups.iter().map(|group| u64::from(group.count)).sum();
        if nodes > u64::from(MAX_INITIAL_NODES) {
            reader.report_in(
                ProblemKind::LimitExceeded,
                "groups",
                &tr!("the groups have {nodes} nodes in total; {MAX_INITIAL_NODES} is the limit"),
            );
        }
        let pair_count =
            |rule: &LinkRule| self.group_size(&rule.between.0).saturating_mul(self.group_size(&rule.between.1));
        let links: u64 = self.links.iter().map(pair_count).sum();
        if links > MAX_INITIAL_LINKS {
            reader.report_in(
                ProblemKind::LimitExceeded,
                "links",
                &tr!("the links connect {links} pairs of nodes; {MAX_INITIAL_LINKS} is the limit"),
            );
        }
        for group in self.groups.iter().filter(|group| group.count > 0) {
            let linked = |other: &&Group| self.links.iter().any(|rule| rule.connects(&group.name, &other.name));
            let peers = |other: &Group| (other.count - u32::from(other.name == group.name && other.count > 0)) as usize;
            let degree: usize = self.groups.iter().filter(linked).map(peers).sum();
            if degree > MAX_LINKS_PER_NODE {
                let name = excerpt(&group.name);
                let message =
                    tr!("each member of \"{name}\" would have {degree} links; {MAX_LINKS_PER_NODE} is the limit");
                reader.report_in(ProblemKind::LimitExceeded, "links", &message);
            }
        }
    }

    /// Returns the initial size of a group, or 1 if the name is not a group.
    fn group_size(&self, name: &str) -> u64 {
        self.groups.iter().find(|group| group.name == name).map_or(1, |group| u64::from(group.count))
    }

    fn check_load(&self, load: &Load, reader: &mut Reader) {
        if load.steps.len() > MAX_LIST_LEN {
            reader.report_in(ProblemKind::LimitExceeded, "steps", &tr!("{MAX_LIST_LEN} is the limit"));
        }
        let Some(kind) = self.kind_of(&load.group) else {
            return reader.report_unknown_in("group", "group", &load.group, &mut self.group_names());
        };
        reader.for_each_item("steps", load.steps.len(), &mut |reader, step| {
            if let Err(problem) = check_setting(kind, &load.field, &load.steps[step].value) {
                reader.report_as(problem.kind, &problem.told);
            }
        });
    }

    fn check_parameter(&self, index: usize, reader: &mut Reader) {
        let parameter = &self.dials[index];
        check_name("name", &parameter.name, reader);
        check_text("title", &parameter.title, reader);
        if self.dials[..index].iter().any(|other| other.name == parameter.name) {
            reader.report_in(
                ProblemKind::Duplicate,
                "name",
                &tr!("duplicate parameter name \"{}\"", excerpt(&parameter.name)),
            );
        }
        for (field, bound) in [("min", parameter.min), ("max", parameter.max)] {
            if bound.is_some_and(|bound| !bound.is_finite()) {
                reader.report_in(ProblemKind::WrongType, field, "expected a number");
            }
        }
        if let (Some(min), Some(max)) = (parameter.min, parameter.max)
            && min > max
        {
            reader.report_in(
                ProblemKind::Conflict,
                "max",
                &tr!("{} is below min, {}", PlainNumber(max), PlainNumber(min)),
            );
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
            reader.report_as(ProblemKind::OutOfRange, &message);
        }
        if field.is_none() {
            let names = &mut kind.fields().iter().map(|field| kind.setting_name(field.name));
            let unknown = Problem::unknown("", &tr!("{} setting", kind.name), &parameter.field, names);
            reader.report_in(ProblemKind::UnknownSetting, "field", &unknown.told);
        }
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
        self.groups.iter().any(|group| group.matches_released_name(name))
            || self.groups_shown_as(name).next().is_some()
            || KINDS.iter().any(|kind| kind.name == name || is_member_name(name, kind.name))
            || !name.is_empty() && added.contains_key(name)
            || self.zone_names().any(|zone| zone == name)
    }
}

impl LinkRule {
    /// Returns whether the rule connects these two groups, in either order.
    fn connects(&self, first: &str, second: &str) -> bool {
        let (a, b) = (&*self.between.0, &*self.between.1);
        (a, b) == (first, second) || (a, b) == (second, first)
    }
}

fn check_name(field: &str, name: &str, reader: &mut Reader) {
    if let Some(message) = name_error(name) {
        reader.report_in(ProblemKind::InvalidName, field, &message);
    }
}

fn check_text(field: &str, text: &str, reader: &mut Reader) {
    if text.chars().count() > MAX_TEXT_CHARS {
        reader.report_in(
            ProblemKind::LimitExceeded,
            field,
            &tr!("the text is longer than {MAX_TEXT_CHARS} characters"),
        );
    }
    if let Some(c) = text.chars().find(|c| is_invisible(*c) && !matches!(c, '\n' | '\t')) {
        reader.report_in(
            ProblemKind::InvalidValue,
            field,
            &tr!("the text contains an invisible character, U+{:04X}", c as u32),
        );
    }
}

fn check_number(field: &str, number: Option<f64>, min: f64, max: f64, reader: &mut Reader) {
    if let Some(number) = number.filter(|number| !(min..=max).contains(number)) {
        reader.report_in(
            ProblemKind::OutOfRange,
            field,
            &tr!("expected a number from {} to {}, found {}", PlainNumber(min), PlainNumber(max), PlainNumber(number)),
        );
    }
}

fn check_distribution(field: &str, dist: Option<&Dist>, reader: &mut Reader) {
    if let Some(Err(message)) = dist.map(Dist::check) {
        reader.report_in(ProblemKind::InvalidValue, field, &message);
    }
}
