//! What the canvas shows of a run that is no lesson step. It depends on the run, and never on the page around it.

use crate::model::state::views_by_size;
use crate::scenario::{Document, Layout, Run};
use crate::scene::{Focus, Frame, large_groups};
use crate::sim::Status;
use crate::timeline::Timeline;

use super::Viewport;

pub fn templates_of(run: &Run, groups: &[String]) -> Vec<u32> {
    let named = run.groups().filter(|(_, group)| groups.contains(&group.name));
    named.map(|(template, _)| template.raw()).collect()
}

/// Returns a column per group if a scenario's ring is a loop of stages and not of peers. Columns have room to grow.
fn stages(document: &Document) -> Vec<Vec<String>> {
    let has_peers = document.links.iter().any(|link| link.between.0 == link.between.1);
    if document.layout != Layout::Ring || has_peers || document.links.len() != document.groups.len() {
        return Vec::new();
    }
    document.groups.iter().map(|group| vec![group.name.clone()]).collect()
}

/// Returns the ID of what the cards hold.
pub fn default_subject(timeline: &Timeline) -> Option<String> {
    if let Some(playground) = timeline.playground() {
        return playground.cards.clone();
    }
    // An architecture is about its requests, which need no card.
    if timeline.document().has_calls() {
        return None;
    }
    let groups = timeline.document().groups.iter().map(|group| (&*group.kind, group.count));
    views_by_size(groups).iter().find_map(|view| view.default_subject).map(str::to_owned)
}

impl Viewport {
    /// Shows a run without controls or a plot.
    pub fn show_run(&mut self, timeline: &Timeline) {
        self.set_focus(self.focus_of_run(timeline));
        self.set_story(default_subject(timeline), false, false, timeline);
    }

    pub fn focus_of_run(&self, timeline: &Timeline) -> Focus {
        let run = timeline.run();
        let mut focus = Focus {
            stacked: large_groups(run),
            columns: stages(timeline.document()),
            respaces: true,
            allows_board: !self.has_world_positions,
            ..Focus::default()
        };
        let mut own_layout = timeline.document().layout;
        if let Some(playground) = timeline.playground() {
            own_layout = playground.layout.unwrap_or(own_layout);
            focus.stacked.extend(templates_of(run, &playground.collapsed));
            focus.columns.clone_from(&playground.columns);
            focus.frames.extend(playground.frames.iter().map(Frame::from));
            focus.hidden = templates_of(run, &playground.hidden);
            // A supporting group is hidden only while it is well.
            focus.hidden.retain(|group| {
                let mut members = run.world.members(*group as usize).iter().filter_map(|id| run.world.node(*id));
                members.all(|node| matches!(node.status, Status::Up | Status::Starting))
            });
        }
        if self.has_world_positions || self.plan.layout != own_layout {
            focus.columns.clear();
        }
        focus
    }
}
