//! The guesses that change the table of losses. An answer is a label, so a click and an edit of the file do the same.

use super::arrows::{Arrow, Direction, Mode};
use super::calls::Design;
use super::flowchart::{Flowchart, Heads, Node, Shape};
use super::guesses::Guesses;
use super::kinds::{FRONTEND_WORDS, Kind, POOLERS, kind_by_text, kind_by_words};
use super::meanings::Meaning;
use super::notes::NoteKind;
use super::roles::{may_be_bypassed, may_support_proxy};
use super::words::{has_word, words};

/// These suggest that a proxy consults a callee before it forwards a request.
const GUARD_WORDS: &str = "auth authentication authorization identity validate verify check limit";

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Question {
    HasTraffic,
    IsClient,
    IsCache,
    IsQueue,
    IsReplica,
    Caches,
    OnlyMisses,
    Broadcasts,
    Pools,
    Routes,
    Waits,
    Needs,
    Forwards,
    Guards,
    Bypasses,
    Reverses,
    TakesOver,
    KeepsInCycle,
}

impl Question {
    /// Returns the labels for yes and for no, and the question.
    fn wording(self, from: &str, to: &str) -> ([&'static str; 2], String) {
        use Question::*;
        match self {
            HasTraffic => ([":::traffic", ":::no-traffic"], tr!("Does any request or job pass through {from}?")),
            IsClient => ([":::generator", ":::server"], tr!("Does {from} run on each user's device?")),
            IsCache => ([":::cache", ":::sql-database"], tr!("Can requests succeed without {from}?")),
            IsQueue => ([":::queue", ":::sql-database"], tr!("Is {from} used as a queue?")),
            IsReplica => ([":::replica", ":::separate"], tr!("Is {from} a replica of {to}?")),
            Caches => ([":::cache", ":::dispatcher"], tr!("Does {from} answer reads from its own cache?")),
            OnlyMisses => (["cache miss", "all requests"], tr!("Do cache hits of {from} skip {to}?")),
            Broadcasts => ([":::topic", ":::queue"], tr!("Does each consumer of {from} get its own messages?")),
            Pools => ([":::to-replicas", ":::to-services"], tr!("Are the callees of {from} replicas of one service?")),
            Routes => ([":::dispatcher", ":::server"], tr!("Does {from} pass each request to only one service?")),
            Waits => (["sync", "async"], tr!("Does {from} wait for {to}?")),
            Needs => (["required", "optional"], tr!("Do requests to {from} fail if it cannot publish to {to}?")),
            Forwards => (["requests", "no requests"], tr!("Does {from} send user requests to {to}?")),
            Guards => (["all requests", "some requests"], tr!("Does every request to {from} need {to}?")),
            Bypasses => (["cache-aside", "read-through"], tr!("Do requests go directly to {to} while {from} is down?")),
            Reverses => (["reversed", "as drawn"], tr!("Do requests or jobs go from {to} to {from}?")),
            TakesOver => (["fallback", "optional"], tr!("Can {to} take over when {from} fails?")),
            KeepsInCycle => (["as drawn", "no requests"], tr!("Keep {from} → {to}, and cut its cycle elsewhere?")),
        }
    }

    pub(super) fn with_assumption(self, [from, to]: &[String; 2], assumed: bool) -> String {
        let (_, question) = self.wording(from, to);
        if assumed { tr!("{} Assumed: yes.", question) } else { tr!("{} Assumed: no.", question) }
    }

    /// Returns the labels of an arrow, or the `:::class` of a node, for yes and for no.
    pub(super) fn labels(self) -> [&'static str; 2] {
        self.wording("", "").0
    }

    pub(super) fn answer(self, node: &Node) -> Option<bool> {
        let position = |class: &str| self.labels().iter().position(|label| label.strip_prefix(":::") == Some(class));
        node.classes.iter().rev().find_map(|class| Some(position(class)? == 0))
    }
}

impl Design {
    /// Asks about the ends of an arrow. The answer labels its source.
    pub(super) fn ask(&mut self, question: Question, arrow: &Arrow, assumed: bool) {
        let kind = NoteKind::Question(question, [self.title(arrow.from), self.title(arrow.to)], assumed);
        let [yes, no] = question.labels();
        self.offer(arrow.line, kind, arrow.source, &[("Yes", yes), ("No", no)]);
    }

    /// Asks about two nodes. The answer labels the first.
    pub(super) fn ask_about(&mut self, question: Question, [from, to]: [usize; 2], assumed: bool) {
        let line = self.groups[from].line;
        self.ask(question, &Arrow { from, to, line, source: Some(from), ..Arrow::default() }, assumed);
    }

    pub(super) fn ask_about_nodes(&mut self, flowchart: &Flowchart, guesses: &Guesses) {
        for (index, guess) in guesses.nodes.iter().enumerate().filter(|(_, guess)| !guess.is_declared) {
            let node = &flowchart.nodes[index];
            let by_text = kind_by_text(flowchart, index);
            let callees: Vec<Kind> = self.callees(index).map(|callee| self.kind(callee)).collect();
            let has_stores = callees.iter().any(|kind| kind.is_store());
            let services = callees.iter().filter(|kind| matches!(kind, Kind::Service | Kind::Balancer)).count();
            let is_cache = self.is_cache_aside(index) && guesses.arrows.iter().all(|arrow| arrow.main != Some(index));
            let has_service = self.callers(index).any(|caller| self.kind(caller) == Kind::Service);
            let only_caches = has_word(&guess.title, "cache 缓存") && !node.text().contains(['/', '+', ',', '&']);
            let is_store = matches!(kind_by_words(&guess.title).unwrap_or(by_text), Kind::Cache | Kind::Database);
            let is_cdn = guess.kind == Kind::Balancer && has_word(node.text(), "cdn cloudfront cloudflare");
            // One word among several may be a coincidence, as in "Secret Santa draw".
            let mut callers = flowchart.callers(index).into_iter().filter(|caller| !guesses.nodes[*caller].is_passive);
            let is_long = words(&guess.title).len() > 1;
            let may_send = |caller| !guess.is_directory && (is_long || self.kind(caller).has_routes());
            let is_unsure = guess.kind == Kind::Worker || callers.any(may_send);
            let may_be_client = self.may_be_client(flowchart, index, &callees);
            let is_stranger = guess.kind == Kind::Clients && by_text == Kind::Service && !may_be_client;
            let may_be_tool = guess.is_passive && is_unsure || is_stranger || self.groups[index].is_side_entry;
            let mut ask = |question, assumed| self.ask_about(question, [index; 2], assumed);
            if may_be_tool && Question::HasTraffic.answer(node).is_none() {
                ask(Question::HasTraffic, !guess.is_passive);
            } else if may_be_client {
                ask(Question::IsClient, guess.kind == Kind::Clients);
            } else if guess.kind == Kind::Service && services > 1 && services == callees.len() {
                ask(Question::Routes, false);
            } else if guess.kind == Kind::Balancer && has_stores && callees.len() == 2 {
                ask(Question::Routes, true);
            } else if guess.kind.role() == Kind::Queue && callees.len() > 1 {
                ask(Question::Broadcasts, guess.kind == Kind::Log);
            } else if guess.kind == Kind::Queue && is_store {
                ask(Question::IsQueue, true);
            } else if is_cache && has_service && !only_caches {
                ask(Question::IsCache, true);
            } else if is_cdn && callees.len() == 1 {
                ask(Question::Caches, false);
            }
        }
    }

    fn may_be_client(&self, flowchart: &Flowchart, node: usize, callees: &[Kind]) -> bool {
        let is_inner = self.callers(node).any(|caller| self.kind(caller) != Kind::Clients);
        if is_inner || callees.is_empty() || kind_by_text(flowchart, node) != Kind::Service {
            return false;
        }
        let text = flowchart.nodes[node].text();
        let is_server = self.kind(node) != Kind::Clients;
        let is_source = is_server && flowchart.callers(node).is_empty();
        if callees.iter().any(|kind| kind.is_store()) {
            return is_source && has_word(text, FRONTEND_WORDS) && callees.contains(&Kind::Service);
        }
        let only_relays = is_server && callees == [Kind::Service] && !has_word(text, "api service server backend");
        is_source || only_relays || has_word(text, FRONTEND_WORDS)
    }

    pub(super) fn ask_about_arrows(&mut self, flowchart: &Flowchart, guesses: &Guesses) {
        for (index, (edge, arrow)) in flowchart.edges.iter().zip(&guesses.arrows).enumerate() {
            if may_support_proxy(flowchart, guesses, index) {
                self.ask(Question::Forwards, arrow, arrow.direction != Direction::Removed);
            } else if may_be_bypassed(flowchart, guesses, edge) && !has_word(&edge.label, "aside") {
                self.ask(Question::Bypasses, arrow, true);
            }
        }
        for arrow in &self.calls.clone() {
            let Arrow { from, to, source: Some(index), .. } = *arrow else { continue };
            let callee = self.kind(to);
            let is_store = callee.is_store() || has_word(&self.title(to), POOLERS);
            // No user waits for a tool that points at the users' services.
            let is_tool = self.groups[from].is_side_entry && self.callers(to).count() > 1;
            // An arrow that ends at a reader may show the flow of data.
            let edge = &flowchart.edges[index];
            let may_be_data = match self.kind(from) {
                Kind::Service if self.is_leaf(to) && kind_by_text(flowchart, to) == Kind::Balancer => is_tool,
                Kind::Service if is_tool => callee == Kind::Service && self.callees(from).count() == 1,
                Kind::Service => !is_store && self.is_leaf(to) && has_word(&self.title(to), FRONTEND_WORDS),
                caller => caller == Kind::Cache && callee == Kind::Service,
            };
            if may_be_data && arrow.direction == Direction::Inferred && edge.heads == Heads::One && from != edge.to {
                self.ask(Question::Reverses, &guesses.arrows[index], false);
            }
            let is_route = !arrow.endpoints.is_empty() || arrow.meanings.has(Meaning::SomeRequests);
            let has_services = self.callees(from).any(|other| other != to && self.kind(other) == Kind::Service);
            let is_branch = self.kind(from) == Kind::Balancer && has_services && self.has_different_services(from);
            if is_branch && !is_route && has_word(&(self.title(to) + " " + &arrow.label), GUARD_WORDS) {
                self.ask(Question::Guards, arrow, false);
            }
            // A cache is assumed to hold only a database's data.
            let is_origin = flowchart.nodes[edge.to].shape == Shape::Cylinder || self.callees(from).count() == 2;
            let has_cache = self.callees(from).any(|other| self.is_cache_aside(other));
            let is_open = arrow.mode == Mode::Required && !has_word(&arrow.label, "miss all_requests");
            if has_cache && is_origin && is_open && self.kind(from) == Kind::Service && !is_store {
                self.ask(Question::OnlyMisses, arrow, false);
            }
            if let (Some(main), true) = (arrow.main, arrow.is_fallback && !has_word(&arrow.label, "fallback")) {
                self.ask(Question::TakesOver, &Arrow { from: main, ..arrow.clone() }, true);
            }
            let is_paired = arrow.main.is_some()
                || self.calls.iter().any(|call| call.to == to && call.is_fallback || call.main == Some(to));
            let is_moved = from != edge.to && self.kind(edge.from) == Kind::Balancer;
            let waits = arrow.mode != Mode::Asynchronous;
            let serves_requests = matches!(self.kind(from), Kind::Service | Kind::External);
            let is_outbox = |text: &str| has_word(text, "outbox");
            let uses_outbox = |call: &Arrow| is_outbox(&call.label) || call.to != to && is_outbox(&self.title(call.to));
            let has_outbox = is_outbox(flowchart.nodes[edge.from].text()) || self.calls_of(from).any(uses_outbox);
            let may_defer = !waits || has_outbox || self.kind(from) == Kind::External;
            let is_stated = arrow.is_change || arrow.meanings.has_any(&[Meaning::Required, Meaning::Optional]);
            if callee == Kind::Queue && serves_requests && may_defer && !is_stated {
                self.ask(Question::Needs, arrow, arrow.mode != Mode::Optional);
            }
            let is_known = is_tool || is_moved || is_paired || arrow.is_settled || arrow.mode == Mode::Optional;
            let matters = callee != Kind::Queue && (serves_requests || self.kind(from) == Kind::Worker && !waits);
            // A service needs its stores, and its only callee.
            let is_side_call = !is_store && self.callees(from).count() > 1 && arrow.endpoints.is_empty();
            if matters && !is_known && (is_side_call || (!waits || edge.is_dotted) && !self.is_cache_aside(to)) {
                self.ask(Question::Waits, arrow, waits);
            }
        }
    }
}
