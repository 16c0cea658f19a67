//! Changing the templates of a running world. A template keeps its index, because nodes and records refer to it.

use std::rc::Rc;

use crate::sim::{
    Digest, Node, NodeId, Payload, RecordId, Recorder, Rotation, SortedMap, Template, TemplateId, Value, ZoneSet, Zones,
};

use super::World;

impl<P: Payload> World<P> {
    pub(crate) fn is_rewired(&self) -> bool {
        self.is_rewired
    }

    /// Returns whether a template has never had a node.
    pub(crate) fn is_unused(&self, TemplateId(template): TemplateId) -> bool {
        self.placed_counts[template as usize] == 0
    }

    /// Returns how many of its group's first machines a node's machine is worth.
    pub(crate) fn machine_size(&self, node: &Node<P>) -> u32 {
        node.machine.cores.div_ceil(self.templates[node.template as usize].base_cores.max(1))
    }

    /// Replaces the templates of the same names, appends the others, and adds their new links. Their indices refer to each
    /// other and to `zones`. A call that a template no longer has is retired. Returns the templates whose calls changed.
    pub(crate) fn update_templates<R: Recorder<P>>(
        &mut self,
        updated: Vec<Template<P>>,
        zones: &Zones,
        recorder: &mut R,
    ) -> Vec<TemplateId> {
        let previous = self.templates.clone();
        let indices = Vec::from_iter(updated.iter().map(|template| self.slot_for(template)));
        let mut changed = Vec::new();
        for (mut template, &index) in updated.into_iter().zip(&indices) {
            for (other, _) in &mut template.links {
                *other = indices[*other as usize];
            }
            for (callee, _) in &mut template.calls {
                *callee = indices[*callee as usize];
            }
            for zone in &mut template.zones {
                *zone = Rc::make_mut(&mut self.zones).adopt(zones, *zone);
            }
            let old = &self.templates[index as usize];
            if self.members(index as usize).is_empty() {
                self.is_rewired = true;
            } else {
                template.succeed(old);
                self.is_rewired |= !template.retired.is_empty();
                if template.calls != old.calls || template.retired != old.retired {
                    changed.push(TemplateId(index));
                }
            }
            self.history.word(Digest::of(&(template.name_hash, &template.calls)));
            Rc::make_mut(&mut self.templates)[index as usize] = template;
        }
        for (index, old) in (0..).zip(previous.iter()) {
            self.add_new_links(index, old, recorder);
        }
        changed
    }

    fn slot_for(&mut self, template: &Template<P>) -> u32 {
        if let Some(TemplateId(index)) = self.find_template(&template.name) {
            return index;
        }
        Rc::make_mut(&mut self.templates).push(template.clone());
        self.members.push(Rc::default());
        self.last_ordinals.push(0);
        self.placed_counts.push(0);
        self.templates.len() as u32 - 1
    }

    fn add_new_links<R: Recorder<P>>(&mut self, template: u32, old: &Template<P>, recorder: &mut R) {
        for (other, profile) in self.templates[template as usize].links.clone() {
            if old.link_to(other).is_some() {
                continue;
            }
            for from in self.members[template as usize].clone().iter() {
                for to in self.members[other as usize].clone().iter() {
                    self.connect(*from, *to, &profile, RecordId(0), recorder);
                }
            }
        }
    }

    pub(crate) fn announce_calls<R: Recorder<P>>(&mut self, TemplateId(template): TemplateId, recorder: &mut R) {
        for id in self.members[template as usize].clone().iter() {
            self.notify_of_change(*id, self.last_record(), recorder);
        }
    }

    /// Returns the caller and the callee of each link that belongs to a retired call.
    pub(crate) fn retired_links(&self) -> Vec<(NodeId, NodeId)> {
        let mut links = Vec::new();
        for (id, node) in self.nodes() {
            let retired = &self.templates[node.template as usize].retired;
            links.extend(
                node.peers.as_slice().iter().filter(|peer| retired.contains(&peer.template)).map(|peer| (id, peer.id)),
            );
        }
        links
    }

    /// Drops the retired calls, and the links and calls of the templates that are not `kept`.
    pub(crate) fn prune_templates(&mut self, kept: &[TemplateId]) {
        for (index, template) in (0..).zip(Rc::make_mut(&mut self.templates)) {
            let retired = std::mem::take(&mut template.retired);
            template.calls.retain(|(callee, _)| !retired.contains(callee));
            if !kept.contains(&TemplateId(index)) {
                template.calls.clear();
                template.links.clear();
            }
        }
    }

    /// Takes a node out of service discovery.
    pub(crate) fn withdraw(&mut self, id: NodeId) {
        if let Some(node) = self.node_mut(id) {
            node.rotation = Rotation::Withdrawn;
        }
    }

    /// Puts a group's nodes that have no zone into its first one. Their links keep their delays.
    pub(crate) fn assign_first_zone(&mut self, TemplateId(template): TemplateId) {
        let first = self.templates[template as usize].zones.first().copied();
        for id in self.members[template as usize].clone().iter() {
            let Some(node) = self.node_mut(*id).filter(|node| node.zone.is_none()) else { continue };
            node.zone = first;
            Rc::make_mut(&mut self.names)[id.0 as usize].zone = first;
        }
    }

    /// Makes a group's next node start in this one of its zones.
    pub(crate) fn place_next_in(&mut self, TemplateId(template): TemplateId, zone: Option<u16>) {
        let mut others = ZoneSet::default();
        for own in &self.templates[template as usize].zones {
            others.set(*own, Some(*own) != zone);
        }
        self.skip_zones(template, others);
    }
}

impl<P: Payload> Template<P> {
    /// Takes over what the nodes of its predecessor still need.
    fn succeed(&mut self, old: &Template<P>) {
        self.base_cores = old.base_cores;
        for (callee, settings) in &old.calls {
            if self.calls.iter().all(|(own, _)| own != callee) {
                self.calls.push((*callee, settings.clone()));
                self.retired.push(*callee);
            }
        }
    }

    pub(crate) fn setting(&self, name: &str) -> Option<Value> {
        self.new_actor().get_setting(name)
    }

    pub(crate) fn active_calls(&self) -> impl Iterator<Item = &(u32, SortedMap<String, Value>)> {
        self.calls.iter().filter(|(callee, _)| !self.retired.contains(callee))
    }
}
