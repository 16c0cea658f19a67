//! Merges the stores that a flowchart draws as replicas into one group.

use crate::common::calls::service_name;
use crate::editor::mermaid::corrections::Correction;
use crate::editor::mermaid::flowchart::Heads;
use crate::editor::mermaid::guesses::Guesses;
use crate::editor::mermaid::kinds::{Kind, are_different_products};
use crate::editor::mermaid::notes::NoteKind;
use crate::editor::mermaid::words::{COPY_WORDS, has_word, is_listed};

use super::{Design, Edge, Group};

/// The words that name a database's role, which no longer fit once its replicas have joined its group.
const PRIMARY_WORDS: &str = "primary master main leader writer";

impl Design {
    /// Returns a primary, a store that is its replica, and the line that shows it: that of an arrow between the two, or
    /// of a database whose name and callers are those of an earlier one.
    fn find_replica(&self, guesses: &Guesses, edges: &[Edge]) -> Option<(usize, usize, usize)> {
        let are_both = |pair: [usize; 2], kind| {
            pair[0] != pair[1]
                && pair.iter().all(|end| self.groups[*end].kind == kind)
                && !guesses.nodes[pair[1]].is_separate
        };
        let is_replication = |edge: &&Edge| {
            let (pair, titles) = ([edge.from, edge.to], [edge.from, edge.to].map(|end| &self.groups[end].title));
            let is_copy = has_word(titles[1], COPY_WORDS);
            let is_likely = edge.heads != Heads::None && !are_different_products(titles[0], titles[1]);
            are_both(pair, Kind::Cache) && is_copy || are_both(pair, Kind::Database) && (is_copy || is_likely)
        };
        let callers = |store: usize| edges.iter().filter(move |edge| edge.to == store).map(|edge| edge.from);
        let is_sibling = |pair: &[usize; 2]| {
            let [first, second] = pair.map(|store| &self.groups[store]);
            // "A" and "B" have no name in common, whereas "Primary" and "Replica" need none.
            let is_named = !service_name(&first.name).is_empty() || has_word(&second.title, COPY_WORDS);
            are_both(*pair, Kind::Database)
                && is_named
                && first.title.is_ascii()
                && !has_word(&first.title, "shard partition")
                && service_name(&first.name) == service_name(&second.name)
                && callers(pair[0]).next().is_some()
                && callers(pair[1]).next().is_some()
                && callers(pair[0]).all(|caller| callers(pair[1]).any(|other| other == caller))
        };
        let mut pairs = (0..self.groups.len()).flat_map(|second| (0..second).map(move |first| [first, second]));
        let by_arrow = edges.iter().find(is_replication).map(|edge| (edge.from, edge.to, edge.line));
        by_arrow.or_else(|| pairs.find(is_sibling).map(|[first, second]| (first, second, self.groups[second].line)))
    }

    /// Moves each replica of a store into that one's group. Returns the replicas.
    pub(super) fn merge_replicas(&mut self, guesses: &Guesses, edges: &mut Vec<Edge>) -> Vec<usize> {
        let mut replicas = Vec::new();
        while let Some((primary, replica, line)) = self.find_replica(guesses, edges) {
            let note = NoteKind::Replica(self.title(replica), self.title(primary));
            self.note(line, note, &[Correction::Separate(replica)]);
            let regions_of = |group: &Group| group.regions.iter().cycle().take(group.count as usize).copied().collect();
            let regions: [Vec<usize>; 2] = [primary, replica].map(|end| regions_of(&self.groups[end]));
            let count = (self.groups[primary].count + self.groups[replica].count).min(Kind::Database.max_replicas());
            self.groups[primary].count = count;
            self.groups[primary].regions = regions.concat().into_iter().take(count as usize).collect();
            edges.retain(|edge| ![(primary, replica), (replica, primary)].contains(&(edge.from, edge.to)));
            for end in edges.iter_mut().flat_map(|edge| [&mut edge.from, &mut edge.to]).filter(|end| **end == replica) {
                *end = primary;
            }
            let name = self.groups[primary].name.split('-').filter(|word| !is_listed(PRIMARY_WORDS, word));
            let name = name.collect::<Vec<_>>().join("-");
            if name.starts_with(|c: char| c.is_ascii_alphabetic()) && !self.names.contains(&name) {
                self.names.push(name.clone());
                self.groups[primary].name = name;
            }
            replicas.push(replica);
        }
        replicas
    }
}
