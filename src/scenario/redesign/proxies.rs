//! The parts that stand between a group and its callers: a load balancer and a rate limiter.

use crate::common::part_defaults;
use crate::model::CallRole::{Clients, Proxy, Service};
use crate::sim::{Micros, Value};

use super::draft::{Draft, duration};
use super::{Misfit, Part};

impl Draft<'_> {
    pub fn add_balancer(&mut self) -> Result<(), Misfit> {
        if !self.is_own(&[Service]) {
            return Err(Misfit::WrongComponent);
        }
        if self.is_behind(Part::Balancer) {
            return Err(Misfit::Present);
        }
        let arrows = self.arrows_to(self.name);
        let config = part_defaults::balancer(self.design.hop(), self.longest_timeout(&arrows));
        self.interpose(Part::Balancer, &arrows, &config)?;
        self.group_mut().count += 1;
        Ok(())
    }

    pub fn add_limiter(&mut self) -> Result<(), Misfit> {
        if !self.is_own(&[Service, Proxy]) {
            return Err(Misfit::WrongComponent);
        }
        if self.is_behind(Part::Limiter) || Part::of_kind(&self.group().kind) == Some(Part::Limiter) {
            return Err(Misfit::Present);
        }
        let mut arrows = self.arrows_to(self.name);
        arrows.retain(|arrow| self.role(self.caller(*arrow)) == Clients);
        // A hedged request takes a second token.
        let hedge = |arrow: &usize| duration(self.design.arrow_setting(self.caller(*arrow), self.name, "hedge"));
        let copies = if arrows.iter().any(|arrow| hedge(arrow) > Micros::ZERO) { 2.0 } else { 1.0 };
        let config = part_defaults::limiter(copies * self.demand(&arrows).requests, self.longest_timeout(&arrows));
        self.interpose(Part::Limiter, &arrows, &config)
    }

    /// Returns 0 if a caller waits forever.
    fn longest_timeout(&self, arrows: &[usize]) -> Micros {
        let timeouts =
            Vec::from_iter(arrows.iter().map(|arrow| self.design.arrow_timeout(self.caller(*arrow), self.name)));
        if timeouts.contains(&Micros::ZERO) { Micros::ZERO } else { timeouts.into_iter().max().unwrap_or_default() }
    }

    /// Leads these arrows through a new proxy.
    fn interpose(&mut self, part: Part, arrows: &[usize], config: &[(&str, Value)]) -> Result<(), Misfit> {
        if arrows.is_empty() {
            return Err(Misfit::NoCaller);
        }
        self.check_movable(arrows)?;
        let proxy = self.new_group(part.key(), config).name.clone();
        for arrow in arrows {
            self.design.links[*arrow].between.1.clone_from(&proxy);
        }
        self.design.links.push(self.new_link(&proxy, self.name, Some(Default::default())));
        Ok(())
    }

    /// A caller that waits for announcements, or names its callee in a fallback, would not follow to another group.
    fn check_movable(&self, arrows: &[usize]) -> Result<(), Misfit> {
        for &arrow in arrows {
            let awaits_readiness =
                self.design.arrow_setting(self.caller(arrow), self.name, "announced") == Some(Value::Flag(true));
            if awaits_readiness || self.has_fallback(arrow) {
                return Err(Misfit::Entangled);
            }
        }
        Ok(())
    }

    /// Removes a proxy, whose callers then call its only callee.
    pub fn bypass(&mut self) -> Result<(), Misfit> {
        let arrows = self.arrows_to(self.name);
        self.check_movable(&arrows)?;
        let [onward] = self.arrows_from(self.name)[..] else { return Err(Misfit::Entangled) };
        let callee = self.callee(onward).to_owned();
        let has_controller = self.design.links.iter().any(|link| link.call.is_none() && link.touches(self.name));
        let is_linked = |arrow: &usize| self.design.calls().any(|call| call == (self.caller(*arrow), &*callee));
        // A caller treats a store, such as a cache or a queue, otherwise than a proxy does.
        if has_controller || arrows.iter().any(is_linked) || !matches!(self.role(&callee), Service | Proxy) {
            return Err(Misfit::Entangled);
        }
        for arrow in arrows {
            self.design.links[arrow].between.1.clone_from(&callee);
        }
        self.delete(self.name);
        Ok(())
    }
}
