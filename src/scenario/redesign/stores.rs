//! The parts that take requests off a group: a cache for its reads, and a queue with workers for its writes.

use std::rc::Rc;

use crate::common::calls::RequestFilter;
use crate::common::part_defaults;
use crate::common::request_type::{READ, WRITE};
use crate::model::CallRole::{Cache, Database, Service};
use crate::model::Settings;
use crate::scenario::{Document, Group, LinkRule, SimAction};
use crate::sim::{Choice, Dist, FieldType, Micros, Value};

use super::draft::{Draft, own_setting, settings};
use super::{Misfit, Part, Redesign, TIMEOUT};

const REQUESTS: &str = "requests";
const TYPES: &str = "types";
/// The settings of an arrow that say which requests make the call, and whether they need it.
const SELECTORS: [&str; 5] = [REQUESTS, TYPES, "share", "optional", "asynchronous"];
/// The time that a cache or an added worker spends on a request.
const HANDLING: Dist = Dist::Constant(Micros::ms(1));
/// Timers, in hops.
const LOOKUP_TIMEOUT: u64 = 5;
const POLL_INTERVAL: u64 = 5;
const JOB_TIMEOUT: u64 = 15;
const COOLDOWN: u64 = 50;
/// The workers can take this multiple of the present writes.
const HEADROOM: f64 = 2.0;
const MAX_WORKERS: u32 = 32;

/// The requests that make a call.
#[derive(Clone, Copy)]
struct Traffic {
    reads: bool,
    writes: bool,
    /// Whether a read that a cache has answered makes no call.
    skips_hits: bool,
}

impl Traffic {
    const WRITES: Traffic = Traffic { reads: false, writes: true, skips_hits: false };

    fn of(arrow: &LinkRule) -> Traffic {
        let is = |filter: RequestFilter| own_setting(arrow, REQUESTS) == RequestFilter::WORDS[filter.index()];
        let types = own_setting(arrow, TYPES);
        Traffic {
            reads: !is(RequestFilter::Writes) && types != WRITE,
            writes: !is(RequestFilter::Reads) && types != READ,
            skips_hits: is(RequestFilter::Misses),
        }
    }

    /// Reads that miss need both settings, so that fails for an arrow that names request types.
    fn write_to(self, arrow: &mut LinkRule) -> Result<(), Misfit> {
        let has_named_types = !["", READ, WRITE].contains(&&*own_setting(arrow, TYPES));
        let call = arrow.call.get_or_insert_default();
        if !has_named_types {
            call.remove(TYPES);
        }
        let filter = match self {
            Traffic { reads: false, .. } => RequestFilter::Writes,
            Traffic { skips_hits: true, .. } => RequestFilter::Misses,
            Traffic { writes: false, .. } => RequestFilter::Reads,
            _ => RequestFilter::All,
        };
        call.insert(REQUESTS.to_owned(), filter.to_value());
        if filter == RequestFilter::Misses && !self.writes {
            if has_named_types {
                return Err(Misfit::Entangled);
            }
            call.insert(TYPES.to_owned(), Value::text(READ));
        }
        Ok(())
    }
}

fn selectors(arrow: &LinkRule) -> Settings {
    let mut call = arrow.call.clone().unwrap_or_default();
    call.retain(|name, _| SELECTORS.contains(&&**name));
    call
}

/// Upgrades a document of release 0.6 for an action that removes a queue. That release knew relays by their service time.
pub(crate) fn mark_relays(document: &mut Rc<Document>, action: &SimAction) {
    let Some((queue, Ok(Redesign::Remove(Part::Queue)))) = action.redesign() else { return };
    let is_relay =
        |group: &Group| group.service == Some(HANDLING) && document.calls().any(|call| call == (queue, &*group.name));
    let Some((workers, _)) = document.indexed_groups().find(|(_, group)| is_relay(group)) else { return };
    Rc::make_mut(document).groups[workers].relay = true;
}

impl Draft<'_> {
    /// Returns the arrows from services to the group that carry some of the wanted requests.
    fn service_arrows(&self, is_wanted: fn(Traffic) -> bool) -> Result<Vec<usize>, Misfit> {
        if !matches!(self.role(self.name), Database | Service) {
            return Err(Misfit::WrongComponent);
        }
        let mut arrows = self.arrows_to(self.name);
        arrows.retain(|arrow| {
            self.role(self.caller(*arrow)) == Service && is_wanted(Traffic::of(&self.design.links[*arrow]))
        });
        if arrows.is_empty() { Err(Misfit::NoCaller) } else { Ok(arrows) }
    }

    fn has_cache(&self, caller: &str) -> bool {
        self.arrows_from(caller).into_iter().any(|arrow| self.role(self.callee(arrow)) == Cache)
    }

    pub fn add_cache(&mut self) -> Result<(), Misfit> {
        let mut arrows = self.service_arrows(|traffic| traffic.reads)?;
        arrows.retain(|arrow| !self.has_cache(self.caller(*arrow)));
        if arrows.is_empty() {
            return Err(Misfit::Present);
        }
        let cache = self.new_group("cache", &part_defaults::cache());
        cache.cores = Some(16);
        cache.service = Some(HANDLING);
        let cache = cache.name.clone();
        for arrow in arrows {
            // A hit stands for this callee's answer only.
            for sibling in self.arrows_from(self.caller(arrow)) {
                let link = &mut self.design.links[sibling];
                Traffic { skips_hits: sibling == arrow, ..Traffic::of(link) }.write_to(link)?;
            }
            let mut call = settings(&[
                (TIMEOUT, self.hops(LOOKUP_TIMEOUT).to_value()),
                ("breaker", part_defaults::LOOKUP_BREAKER.to_value()),
                ("open", self.hops(COOLDOWN).to_value()),
            ]);
            let types = own_setting(&self.design.links[arrow], TYPES);
            if !["", READ].contains(&&*types) {
                call.insert(TYPES.to_owned(), Value::text(types));
            }
            self.design.links.push(self.new_link(self.caller(arrow), &cache, Some(call)));
        }
        Ok(())
    }

    pub fn remove_cache(&mut self) -> Result<(), Misfit> {
        if !self.arrows_from(self.name).is_empty() {
            return self.bypass();
        }
        for arrow in self.arrows_to(self.name) {
            let caller = self.caller(arrow);
            if !self.role(caller).has_call_settings() || self.arrows_from(caller).len() < 2 {
                return Err(Misfit::Entangled);
            }
        }
        self.delete(self.name);
        Ok(())
    }

    pub fn add_queue(&mut self) -> Result<(), Misfit> {
        let arrows = self.service_arrows(|traffic| traffic.writes)?;
        if !self.has_writes() {
            return Err(Misfit::NoCaller);
        }
        if arrows.iter().any(|arrow| self.has_fallback(*arrow)) {
            return Err(Misfit::Entangled);
        }
        let queue = self.add_workers(arrows[0], self.demand(&arrows).writes);
        for arrow in arrows.into_iter().rev() {
            let mut call = selectors(&self.design.links[arrow]);
            call.insert(TIMEOUT.to_owned(), self.design.arrow_timeout(self.caller(arrow), self.name).to_value());
            call.insert("retries".to_owned(), Value::Number(1.0));
            let mut enqueue = self.new_link(self.caller(arrow), &queue, Some(call));
            Traffic::WRITES.write_to(&mut enqueue)?;
            let mut rest = Traffic { writes: false, ..Traffic::of(&self.design.links[arrow]) };
            rest.skips_hits &= self.has_cache(self.caller(arrow));
            if rest.reads {
                rest.write_to(&mut self.design.links[arrow])?;
                self.design.links.insert(arrow + 1, enqueue);
            } else {
                self.design.links[arrow] = enqueue;
            }
        }
        Ok(())
    }

    /// Adds a queue whose workers call the group as this arrow does, for so many writes a second. Returns the queue's name.
    fn add_workers(&mut self, arrow: usize, writes: f64) -> String {
        let timeout = self.design.arrow_timeout(self.caller(arrow), self.name);
        // A job takes a round trip to the queue, and one to the group.
        let job_time = self.hops(4) + self.machine().service.median();
        let job_timeout = self.hops(JOB_TIMEOUT) + if timeout == Micros::ZERO { Micros::secs(8) } else { timeout };
        // More workers than the group can serve would only pass a burst on.
        let writers = if self.role(self.name) == Database { 1 } else { self.group().count };
        let capacity =
            f64::from(writers * self.machine().cores) * 1e6 / self.machine().service.median().0.max(1) as f64;
        let count = ((HEADROOM * writes).min(capacity) * job_time.0 as f64 / 1e6).round() as u32;
        let queue = self.new_group("queue", &[("visibility", Micros(2 * job_timeout.0).to_value())]);
        queue.cores = Some(16);
        let queue = queue.name.clone();
        let mut settings = part_defaults::relays();
        settings.extend([("poll", self.hops(POLL_INTERVAL).to_value()), ("patience", job_timeout.to_value())]);
        let workers = self.new_group("worker", &settings);
        workers.count = count.clamp(2, MAX_WORKERS);
        workers.service = Some(HANDLING);
        workers.relay = true;
        let workers = workers.name.clone();
        let mut store = self.design.links[arrow].clone();
        store.between.0.clone_from(&workers);
        let call = store.call.get_or_insert_default();
        call.retain(|name, _| !SELECTORS.contains(&&**name) && name != "pool_size");
        call.insert(TIMEOUT.to_owned(), timeout.to_value());
        self.design.links.push(self.new_link(&queue, &workers, Some(Settings::new())));
        self.design.links.push(store);
        queue
    }

    /// Removes a queue whose workers only pass its jobs on. Any other work of theirs would vanish with them.
    pub fn remove_queue(&mut self) -> Result<(), Misfit> {
        let [delivery] = self.arrows_from(self.name)[..] else { return Err(Misfit::Entangled) };
        let workers = self.callee(delivery).to_owned();
        let [store] = self.arrows_from(&workers)[..] else { return Err(Misfit::Entangled) };
        let only_forward = self.design.group(&workers).is_some_and(|group| group.relay);
        if !only_forward || self.arrows_to(&workers).len() > 1 {
            return Err(Misfit::Entangled);
        }
        for arrow in self.arrows_to(self.name) {
            if self.role(self.caller(arrow)) != Service || self.has_fallback(arrow) {
                return Err(Misfit::Entangled);
            }
            let direct = self
                .arrows_from(self.caller(arrow))
                .into_iter()
                .find(|other| self.callee(*other) == self.callee(store));
            if let Some(direct) = direct {
                let link = &mut self.design.links[direct];
                Traffic { writes: true, ..Traffic::of(link) }.write_to(link)?;
                continue;
            }
            let mut link = self.design.links[store].clone();
            link.between.0 = self.caller(arrow).to_owned();
            for (name, value) in selectors(&self.design.links[arrow]) {
                link.call.get_or_insert_default().insert(name, value);
            }
            self.design.links[arrow] = link;
        }
        if let Some(autoscaler) = self.design.autoscaler_of(&workers).map(|group| group.name.clone()) {
            self.delete(&autoscaler);
        }
        self.delete(&workers);
        self.delete(self.name);
        Ok(())
    }
}
