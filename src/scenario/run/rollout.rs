//! Makes a running world match a changed [design](crate::scenario::redesign), without losing a request.
//!
//! What is new comes first: groups, links and nodes. A new arrow takes requests at once, and a new replica once it has
//! booted. What the design no longer has gets no new requests, and is removed when it has [drained](super::drain).

use std::rc::Rc;

use crate::model::{CallRole, Node, find_kind};
use crate::scenario::redesign::Redesign;
use crate::scenario::{Document, Group, Problem, SimAction};
use crate::sim::{Command, CompactSort, NodeChange, RecordId, Rotation, Status, TemplateId, Time};

use super::Run;
use super::drain::Drain;

/// It is not in the digest, because it follows from the actions.
#[derive(Clone, Default)]
pub(super) struct Rollout {
    /// The design as of its latest change.
    design: Option<Rc<Document>>,
    pub drain: Option<Drain>,
    goal: Option<usize>,
    burst_end: Option<Time>,
}

impl Rollout {
    pub fn next_at(&self) -> Option<Time> {
        Time::earliest(self.burst_end, self.drain.as_ref().map(|drain| drain.next_poll))
    }
}

impl Run {
    /// Returns the groups and the arrows that the run has now. [`Run::design`] also has their present sizes and settings.
    pub(crate) fn structure(&self) -> &Rc<Document> {
        self.rollout.design.as_ref().unwrap_or(&self.document)
    }

    /// Returns the index of the goal that was started last.
    pub(crate) fn goal(&self) -> Option<usize> {
        self.rollout.goal
    }

    /// Returns the system as it is now, without its faults.
    pub(crate) fn design(&self) -> Document {
        let mut design = Document { lesson: None, ..Document::clone(self.structure()) };
        for group in &mut design.groups {
            self.read_group(group);
        }
        design
    }

    /// Returns a document that starts with what has been grown, unless the design has not changed.
    pub(crate) fn grown_document(&self) -> Option<Document> {
        self.rollout.design.as_ref()?;
        let mut design = Document { playground: None, hint: String::new(), summary: String::new(), ..self.design() };
        if crate::scenario::all_builtins().any(|name| name == design.name) {
            design.name.insert_str(0, "my-");
        }
        // These can name a part that is gone.
        let Document { dials, load, checks, cues, plans, .. } = design.clone();
        design = Document {
            dials: Vec::new(),
            load: Vec::new(),
            checks: Vec::new(),
            cues: Vec::new(),
            plans: Vec::new(),
            ..design
        };
        restore_valid(&mut design, dials, |design| &mut design.dials);
        restore_valid(&mut design, load, |design| &mut design.load);
        restore_valid(&mut design, checks, |design| &mut design.checks);
        restore_valid(&mut design, cues, |design| &mut design.cues);
        restore_valid(&mut design, plans, |design| &mut design.plans);
        Some(design)
    }

    /// Returns the nodes of a group that are not on their way out.
    pub(crate) fn staying(&self, group: &str) -> Vec<&Node> {
        let is_leaving = |node: &Node| self.rollout.drain.as_ref().is_some_and(|drain| drain.nodes.contains(&node.id));
        let nodes = self.world.find_template(group).into_iter().flat_map(|index| self.world.nodes_of(index));
        nodes.filter(|node| node.rotation != Rotation::Withdrawn && !is_leaving(node)).collect()
    }

    /// Returns the number of the system's machines. A bigger one counts for more.
    pub(crate) fn machines(&self) -> u32 {
        let groups = self.structure().groups.iter().filter(|group| group.is_owned());
        groups.flat_map(|group| self.staying(&group.name)).map(|node| self.world.machine_size(node)).sum()
    }

    /// Takes over what other actions have changed: the number of nodes, their zones, and the settings that all share.
    fn read_group(&self, group: &mut Group) {
        let nodes = self.staying(&group.name);
        group.count = nodes.len() as u32;
        let zones =
            Vec::from_iter(nodes.iter().filter_map(|node| Some(self.world.zones().get(node.zone?)?.name.to_string())));
        let planned = |zone: &String| group.zones.iter().cycle().take(zones.len()).filter(|own| *own == zone).count();
        let is_uneven = zones.iter().any(|zone| planned(zone) != zones.iter().filter(|own| *own == zone).count());
        if is_uneven && zones.len() <= crate::sim::MAX_ZONES && self.structure().autoscaler_of(&group.name).is_none() {
            group.zones = zones;
        }
        let Some((first, kind)) = nodes.first().zip(find_kind(&group.kind)) else { return };
        let Ok(declared) = crate::scenario::templates::build_template(group, kind) else { return };
        for field in kind.fields() {
            let value = first.get(field.name);
            if value != declared.setting(field.name)
                && nodes.iter().all(|node| node.get(field.name) == value)
                && let Some(value) = value
            {
                group.config.insert(field.name.to_owned(), value);
            }
        }
    }

    /// Checks that an action is valid now, although it may change nothing.
    pub(crate) fn validate(&self, action: &SimAction) -> Result<(), Problem> {
        match action.redesign() {
            Some((group, change)) => change?.apply(group, &self.design(), &self.world).map(drop),
            None => action.commands(&self.document, &self.world).map(drop),
        }
    }

    pub(super) fn redesign(&mut self, group: &str, change: &Redesign) -> Result<(), Problem> {
        let before = self.design();
        let mut after = change.apply(group, &before, &self.world)?;
        if let Redesign::Goal(index) = *change {
            let goal = &before.goals()[index];
            after = after.with_settings(&Vec::from_iter(goal.burst.clone()))?;
            self.rollout.goal = Some(index);
            self.rollout.burst_end = (!goal.burst.is_empty()).then(|| self.world.now() + goal.within);
        }
        self.roll_out(&before, after)
    }

    pub(super) fn step_rollout(&mut self) {
        let now = self.world.now();
        if self.rollout.burst_end.take_if(|end| *end <= now).is_none() {
            return self.poll_drain();
        }
        let before = self.design();
        let Some(goal) = self.rollout.goal.map(|index| &before.goals()[index]) else { return };
        let mut usual = Vec::from_iter(goal.settings.clone());
        usual.retain(|(name, _)| goal.burst.contains_key(name));
        // It fails only if the group has been removed, and then the burst has ended with it.
        let _ = before.with_settings(&usual).and_then(|after| self.roll_out(&before, after));
    }

    fn roll_out(&mut self, before: &Document, after: Document) -> Result<(), Problem> {
        let mut templates = after.templates()?;
        templates.truncate(after.groups.len());
        let callers = self.world.update_templates(templates, &after.zones(), &mut self.new_records);
        let mut drain = Drain::new(self.rollout.drain.clone(), &self.world, after.length);
        for group in &after.groups {
            let Some(template) = self.world.find_template(&group.name) else { continue };
            let Some(old) = before.group(&group.name) else {
                self.start_group(template, group);
                continue;
            };
            self.update_group(template, old, group);
            if old.count != group.count || old.zones != group.zones {
                self.resize_group(template, group, &mut drain);
            }
        }
        for old in &before.groups {
            let nodes = self.world.find_template(&old.name).into_iter().flat_map(|index| self.world.nodes_of(index));
            let is_removed = after.group(&old.name).is_none();
            // An autoscaler that is removed no longer finishes its own draining.
            drain
                .nodes
                .extend(nodes.filter(|node| is_removed || node.rotation == Rotation::Withdrawn).map(|node| node.id));
            if is_removed && CallRole::of(&old.kind) == CallRole::Autoscaler {
                for node in Vec::from_iter(self.staying(&old.name).iter().map(|node| node.id)) {
                    self.command(&Command::Remove { node });
                }
            }
        }
        for template in callers {
            self.world.announce_calls(template, &mut self.new_records);
        }
        self.rollout.design = Some(Rc::new(after));
        self.rollout.drain = Some(drain);
        self.withdraw_replaced();
        self.update_next_scheduled();
        Ok(())
    }

    /// A command that would change nothing is not an error.
    pub(super) fn command(&mut self, command: &Command) {
        let _ = self.world.command(command, &mut self.new_records);
    }

    /// A part on the requests' path is switched in once it runs. Workers can boot while their queue fills.
    fn start_group(&mut self, template: TemplateId, group: &Group) {
        let boots = !CallRole::of(&group.kind).serves_requests();
        self.world.place_next_in(template, self.world.template(template).zones.first().copied());
        for _ in 0..group.count {
            self.world.place(template.raw(), None, boots, RecordId(0), &mut self.new_records);
        }
    }

    fn update_group(&mut self, template: TemplateId, old: &Group, group: &Group) {
        let members = self.world.members_of(template).to_vec();
        for (name, value) in group.config.iter().filter(|(name, value)| old.config.get(*name) != Some(value)) {
            self.command(&Command::Preset { template: template.raw(), field: Rc::from(&**name), value: value.clone() });
            for &node in &members {
                self.command(&Command::Dial { node, field: Rc::from(&**name), value: value.clone() });
            }
        }
        if let Some(cores) = group.cores
            && group.cores != old.cores
        {
            for node in members {
                self.command(&Command::Change { node, change: NodeChange::Cores(cores) });
            }
        }
    }

    /// Gives each zone the nodes that it would have at the start of a run.
    fn resize_group(&mut self, template: TemplateId, group: &Group, drain: &mut Drain) {
        self.world.assign_first_zone(template);
        let zones = self.world.template(template).zones.clone();
        let zone_of = |seat: u32| zones.iter().copied().cycle().nth(seat as usize);
        let mut vacancies = Vec::from_iter((0..group.count).map(zone_of));
        let mut nodes = self.staying(&group.name);
        // The primary stays first, then the nodes that run, and then the oldest.
        nodes.compact_sort_by_key(|node| (!node.appearance().star, node.status != Status::Up));
        for node in nodes {
            match vacancies.iter().position(|zone| *zone == node.zone) {
                Some(index) => _ = vacancies.remove(index),
                None => drain.nodes.push(node.id),
            }
        }
        for zone in vacancies {
            self.world.place_next_in(template, zone);
            self.command(&Command::Add { template: template.raw(), name: None });
        }
        self.world.place_next_in(template, zone_of(group.count));
    }
}

/// Adds those items to one of a document's lists with which it stays valid.
fn restore_valid<T>(document: &mut Document, items: Vec<T>, list: fn(&mut Document) -> &mut Vec<T>) {
    for item in items {
        list(document).push(item);
        if !document.problems().is_empty() {
            list(document).pop();
        }
    }
}
