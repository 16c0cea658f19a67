//! Makes replicas of the nodes that a flowchart draws as copies.

use crate::editor::mermaid::corrections::SEPARATE;
use crate::editor::mermaid::meanings::{Meaning, Meanings};
use crate::editor::mermaid::roles::{names_replica, primary_of};

use super::{Arrow, Design, Flowchart, Group, Guesses, NoteKind, Question};

impl Design {
    /// Gives the calls of a pool's first replica to the others, if the flowchart draws them only once.
    pub(super) fn share_calls_among_copies(&mut self) {
        for Arrow { from: proxy, to: copy, line, .. } in self.calls.clone() {
            let is_pool = self.kind(proxy).has_routes() && !self.has_different_services(proxy);
            let is_alike = |other| is_pool || self.service_of(other) == self.service_of(copy);
            let first = self.callees(proxy).find(|other| is_alike(*other) && !self.is_leaf(*other)).unwrap_or(copy);
            let is_bare = self.is_leaf(copy) && !self.groups[copy].is_declared && self.kind(copy) == self.kind(first);
            if self.kind(proxy).has_routes() && is_bare && !self.reachable(first).contains(&copy) {
                let [name, original] = [copy, first].map(|group| self.groups[group].name.clone());
                self.note(line, NoteKind::SameCalls(name, original));
                let shared = self.calls_of(first).map(|call| Arrow { from: copy, source: None, ..call.clone() });
                self.calls.extend(shared.collect::<Vec<_>>());
            }
        }
    }

    /// Moves each replica of a store into that one's group.
    pub(super) fn merge_replicas(&mut self, chart: &Flowchart, guesses: &Guesses, arrows: &mut Vec<Arrow>) {
        let mut group_of: Vec<usize> = (0..guesses.nodes.len()).collect();
        for replica in 0..guesses.nodes.len() {
            let primary = primary_of(chart, guesses, replica).map_or(replica, |node| group_of[node]);
            if primary == replica {
                continue;
            }
            for group in group_of.iter_mut().filter(|group| **group == replica) {
                *group = primary;
            }
            let link = arrows.iter().find(|arrow| arrow.connects(primary, replica));
            let line = link.map_or(self.groups[replica].line, |arrow| arrow.line);
            let note = NoteKind::Replica(self.title(replica), self.title(primary));
            self.offer(line, note, Some(replica), &[SEPARATE]);
            if !names_replica(guesses, replica) && Question::IsReplica.answer(&chart.nodes[replica]).is_none() {
                self.ask_about(Question::IsReplica, [replica, primary], true);
            }
            let regions_of = |group: &Group| group.regions.iter().cycle().take(group.count as usize).copied().collect();
            let regions: [Vec<usize>; 2] = [primary, replica].map(|end| regions_of(&self.groups[end]));
            let drawn = self.groups[primary].count + self.groups[replica].count;
            let count = drawn.min(self.kind(primary).max_replicas());
            if count < drawn {
                self.note(line, NoteKind::FewerReplicas(self.title(primary), count));
            }
            self.groups[primary].count = count;
            self.groups[primary].regions = regions.concat().into_iter().take(count as usize).collect();
            arrows.retain(|arrow| !arrow.connects(primary, replica));
            for arrow in arrows.iter_mut() {
                arrow.from = group_of[arrow.from];
                arrow.to = group_of[arrow.to];
            }
            let name = self.groups[primary].name.split('-').filter(|word| !Meanings::of(word).has(Meaning::Primary));
            let name = name.collect::<Vec<_>>().join("-");
            if name.starts_with(|c: char| c.is_ascii_alphabetic()) && !self.names.contains(&name) {
                self.names.push(name.clone());
                self.groups[primary].name = name;
            }
            self.groups[replica].is_passive = true;
        }
    }
}
