//! The calls that a request makes, as read from the node's arrows.
//!
//! Arrows can change during a run. A request keeps the plan that it started with, so it neither skips nor repeats a call.

use std::hash::{Hash, Hasher};
use std::rc::Rc;

use crate::common::balancing::BalancingConfig;
use crate::common::calls::{CallConfig, RequestFilter};
use crate::common::request_type::TypeNames;
use crate::common::rpc::{RpcClient, RpcConfig};
use crate::model::ComponentKind;
use crate::sim::{CompactSort, Config, Context, RngStream};
use crate::systems::queue::Queue;
use crate::systems::traffic::cache::Cache;
use crate::systems::traffic::database::Database;

use super::{Caller, Dependencies, Dependency, DependencyKind, Task};

/// Cache-aside caches first, and otherwise in the order of the links.
#[derive(Clone, Debug, Default)]
pub(super) struct Plan(pub Rc<[Step]>);

/// Arrows are a part of the design, not state.
impl Hash for Plan {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl Plan {
    pub fn last_cache(&self) -> Option<usize> {
        Some(self.0.iter().take_while(|step| step.is_cache).last()?.entry)
    }
}

#[derive(Debug)]
pub(super) struct Step {
    /// The index of its dependency.
    pub entry: usize,
    is_cache: bool,
    config: Rc<CallConfig>,
}

impl Step {
    pub fn is_needed(&self, task: &Task, types: &TypeNames, rng: &mut RngStream) -> bool {
        let is_write = task.meta.write.0;
        let applies = match self.config.requests {
            _ if self.is_cache => !task.cache_hit,
            RequestFilter::All => true,
            RequestFilter::Misses => !task.cache_hit,
            RequestFilter::Reads => !is_write,
            RequestFilter::Writes => is_write,
        };
        applies
            && self.config.types.carries(types, &task.meta)
            && (self.config.share >= 1.0 || rng.unit() < self.config.share)
    }
}

impl Dependencies {
    /// `choosing` and `calling` supply the settings that a call leaves out.
    pub fn new<C: Caller>(cx: &Context<C>, choosing: &BalancingConfig, calling: &RpcConfig) -> Dependencies {
        // A queue deduplicates by task ID, so the IDs must not repeat after a restart.
        let mut dependencies = Dependencies { last_task_id: cx.now().0, ..Dependencies::default() };
        dependencies.adopt(read_arrows(cx, choosing, calling));
        dependencies
    }

    /// Reads the arrows again. Calls in progress continue.
    pub fn rewire<C: Caller>(&mut self, cx: &mut Context<C>, choosing: &BalancingConfig, calling: &RpcConfig) {
        let pools = |own: &Dependencies| {
            Vec::from_iter(own.entries.iter().map(|entry| entry.kind == DependencyKind::PooledDatabase))
        };
        let known = pools(self);
        self.adopt(read_arrows(cx, choosing, calling));
        if pools(self) != known {
            self.connect(cx);
        }
    }

    /// Like [`Dependencies::rewire`], for new defaults, which may make room for queued calls.
    pub fn reconfigure<C: Caller>(&mut self, cx: &mut Context<C>, choosing: &BalancingConfig, calling: &RpcConfig) {
        self.rewire(cx, choosing, calling);
        for index in 0..self.entries.len() {
            if self.entries[index].calls.queued() > 0 {
                self.with_calls(cx, index, |calls, port, policy| calls.send_queued(port, policy));
            }
        }
    }

    fn adopt(&mut self, arrows: Vec<Dependency>) {
        let mut steps = Vec::new();
        for arrow in arrows {
            let entry =
                self.entries.iter().position(|own| own.template == arrow.template).unwrap_or(self.entries.len());
            steps.push(Step {
                entry,
                is_cache: arrow.kind == DependencyKind::CacheAside,
                config: arrow.config.clone(),
            });
            match self.entries.get_mut(entry) {
                Some(own) => *own = Dependency { calls: std::mem::take(&mut own.calls), ..arrow },
                None => self.entries.push(arrow),
            }
        }
        self.plan = Plan(steps.into());
    }
}

fn read_arrows<C: Caller>(cx: &Context<C>, choosing: &BalancingConfig, calling: &RpcConfig) -> Vec<Dependency> {
    let templates = cx.templates();
    let mut arrows = Vec::new();
    for (template, settings) in templates[cx.template() as usize].active_calls() {
        let callee = &templates[*template as usize];
        let defaults = CallConfig::for_callee(callee.kind);
        let mut config = CallConfig { choosing: choosing.clone(), calling: calling.clone(), ..defaults };
        // The document's validation has accepted these settings.
        settings.iter().for_each(|(name, value)| _ = config.set(name, value));
        let kind = match callee.kind {
            Cache::KIND if callee.calls.is_empty() => DependencyKind::CacheAside,
            Queue::KIND => DependencyKind::Queue,
            Database::KIND if config.pool_size > 0 => DependencyKind::PooledDatabase,
            _ => DependencyKind::Other,
        };
        let calls = RpcClient::for_incarnation(cx.restarts());
        let replaces = cx.group(&config.fallback_for.0);
        arrows.push(Dependency { template: *template, kind, config: Rc::new(config), calls, replaces });
    }
    arrows.compact_sort_by_key(|arrow| arrow.kind != DependencyKind::CacheAside);
    arrows
}
