//! The parts that change the size, the number or the place of a group's machines.

use crate::common::calls::MAX_REPLICAS;
use crate::common::part_defaults;
use crate::model::CallRole;
use crate::model::CallRole::{Cache, Clients, Database, Proxy, Queue, Service, Worker};
use crate::scenario::Group;
use crate::sim::{FieldType, Value};

use super::Misfit;
use super::draft::Draft;

/// The biggest machine, as a multiple of a group's first.
const MAX_SIZE: u32 = 4;
/// The most nodes that one action gives a group. The estimate of a link's replay time does not count them.
const MAX_COUNT: u32 = 256;
/// The roles whose nodes can come and go. A log's partitions stay on their brokers.
const ELASTIC: [CallRole; 6] = [Proxy, Cache, Service, Database, Queue, Worker];
const ZONES: [&str; 2] = ["zone-a", "zone-b"];

impl Draft<'_> {
    fn base_cores(&self) -> u32 {
        self.world.find_template(self.name).map_or(1, |template| self.world.template(template).base_cores)
    }

    pub fn enlarge(&mut self) -> Result<(), Misfit> {
        if !self.is_own(&[Service, Database]) {
            return Err(Misfit::WrongComponent);
        }
        let cores = 2 * self.machine().cores;
        if cores > MAX_SIZE * self.base_cores() {
            return Err(Misfit::AtLimit);
        }
        self.group_mut().cores = Some(cores);
        Ok(())
    }

    pub fn shrink(&mut self) -> Result<(), Misfit> {
        let cores = self.machine().cores / 2;
        if cores < self.base_cores() {
            return Err(Misfit::Absent);
        }
        self.group_mut().cores = Some(cores);
        Ok(())
    }

    fn check_elastic(&self) -> Result<(), Misfit> {
        if !self.is_own(&ELASTIC) {
            return Err(Misfit::WrongComponent);
        }
        if self.design.autoscaler_of(self.name).is_some() {
            return Err(Misfit::Autoscaled);
        }
        Ok(())
    }

    /// Users know one address, so the only server that they call cannot simply become two.
    fn check_balanced(&self) -> Result<(), Misfit> {
        let faces_users = self.arrows_to(self.name).into_iter().any(|arrow| self.role(self.caller(arrow)) == Clients);
        if faces_users && self.is_own(&[Service]) && self.group().count == 1 {
            return Err(Misfit::NeedsBalancer);
        }
        Ok(())
    }

    pub fn add_replica(&mut self) -> Result<(), Misfit> {
        self.check_elastic()?;
        self.check_balanced()?;
        if self.role(self.name).is_replicated() && self.group().count >= MAX_REPLICAS {
            return Err(Misfit::AtLimit);
        }
        self.group_mut().count += 1;
        Ok(())
    }

    pub fn remove_replica(&mut self) -> Result<(), Misfit> {
        self.check_elastic()?;
        if self.group().count < 2 {
            return Err(Misfit::NeedsReplicas);
        }
        self.group_mut().count -= 1;
        self.check_primary(self.group())
    }

    /// Checks that a running group can have the size that it has been given.
    pub fn check_size(&self) -> Result<(), Misfit> {
        if !self.is_own(&ELASTIC) {
            return Err(Misfit::WrongComponent);
        }
        if !(1..=MAX_COUNT).contains(&self.group().count) {
            return Err(Misfit::AtLimit);
        }
        self.check_primary(self.group())
    }

    /// Checks that a group keeps a place in the zone of its primary.
    fn check_primary(&self, group: &Group) -> Result<(), Misfit> {
        let nodes = self.world.find_template(&group.name).into_iter().flat_map(|index| self.world.nodes_of(index));
        for zone in nodes.filter(|node| node.appearance().star).filter_map(|node| self.world.zones().get(node.zone?)) {
            if group.zones.iter().take(group.count as usize).all(|own| **own != *zone.name) {
                return Err(Misfit::Primary);
            }
        }
        Ok(())
    }

    pub fn add_autoscaler(&mut self) -> Result<(), Misfit> {
        if !self.is_own(&[Service, Worker]) {
            return Err(Misfit::WrongComponent);
        }
        self.check_elastic()?;
        self.check_balanced()?;
        let count = self.group().count.max(1);
        let mut config = vec![
            ("metric", Value::text(if self.role(self.name) == Worker { "queue-depth" } else { "utilization" })),
            ("least", count.to_value()),
        ];
        config.extend(part_defaults::autoscaler(count, self.design.length));
        let autoscaler = self.new_group("autoscaler", &config).name.clone();
        self.design.links.push(self.new_link(&autoscaler, self.name, None));
        Ok(())
    }

    /// Spreads every group over two zones. A group of one node stays in the first.
    pub fn add_zone(&mut self) -> Result<(), Misfit> {
        if !self.is_own(&ELASTIC) {
            return Err(Misfit::WrongComponent);
        }
        let first = self.design.zone_names().next().unwrap_or(ZONES[0]).to_owned();
        if first == ZONES[1] || self.design.zone_names().any(|zone| zone != first) {
            return Err(Misfit::Present);
        }
        // A new region needs its latencies.
        if !self.design.regions.is_empty() {
            return Err(Misfit::Entangled);
        }
        if self.group().count < 2 {
            return Err(Misfit::NeedsReplicas);
        }
        for group in self.design.groups.iter_mut().filter(|group| group.is_owned()) {
            group.zones = vec![first.clone()];
            if ELASTIC.contains(&CallRole::of(&group.kind)) {
                group.zones.push(ZONES[1].to_owned());
            }
        }
        Ok(())
    }

    pub fn remove_zone(&mut self) -> Result<(), Misfit> {
        let has_second = |group: &Group| group.zones.iter().any(|zone| zone == ZONES[1]);
        if !has_second(self.group()) || !self.design.regions.is_empty() {
            return Err(Misfit::Absent);
        }
        let first = self.design.zone_names().find(|zone| *zone != ZONES[1]).ok_or(Misfit::Absent)?.to_owned();
        for group in self.design.groups.iter_mut().filter(|group| has_second(group)) {
            group.zones = vec![first.clone()];
        }
        self.design.groups.iter().try_for_each(|group| self.check_primary(group))
    }
}
