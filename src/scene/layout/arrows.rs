//! The tiers of an architecture that has been rewired, which its document no longer describes.

use crate::model::{CallRole, World};

use super::{Plan, PlanGroup};

impl Plan {
    /// Puts each group one tier after its callers, and an autoscaler one before its group.
    pub(crate) fn follow_arrows(&mut self, world: &World) {
        let templates = world.templates();
        let groups = Vec::from_iter((0..templates.len()).filter(|group| !world.members(*group).is_empty()));
        let role = |group: usize| CallRole::of(templates[group].kind);
        let mut arrows = Vec::new();
        for &caller in &groups {
            arrows.extend(templates[caller].calls.iter().map(|(callee, _)| (caller, *callee as usize)));
        }
        // A database stays next to the service that reads it, and its workers call back to it.
        let served = Vec::from_iter(
            arrows.iter().filter(|(caller, _)| role(*caller) != CallRole::Worker).map(|(_, callee)| *callee),
        );
        arrows.retain(|(caller, callee)| role(*caller) != CallRole::Worker || !served.contains(callee));
        let mut tiers = vec![0; templates.len()];
        for _ in &groups {
            for &(caller, callee) in &arrows {
                tiers[callee] = u32::max(tiers[callee], tiers[caller] + 1);
            }
        }
        for &group in groups.iter().filter(|group| role(**group) == CallRole::Autoscaler) {
            tiers[group] = templates[group]
                .links
                .iter()
                .map(|(other, _)| tiers[*other as usize].saturating_sub(1))
                .max()
                .unwrap_or(0);
        }
        self.positions.clear();
        self.groups = groups
            .into_iter()
            .map(|group| PlanGroup { template: group as u32, title: "".into(), tier: tiers[group], row: group as u32 })
            .collect();
    }
}
