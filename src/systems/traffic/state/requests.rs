//! Clients and servers as cards: how the latest requests ended, and where the requests go and wait.

use crate::common::request::Message as Request;
use crate::model::state::{Bar, Card, CardLine, Chip, Hue, Instance, Label, Scope, ratio};
use crate::model::{Message, Record, RecordKind};
use crate::sim::{Micros, NodeId};

use super::super::generator::LoadGenerator;
use super::super::load_balancer::LoadBalancer;
use super::super::server::Server;
use super::load::LONG_QUEUE;

const WINDOW: Micros = Micros::secs(5);
/// The number of finished requests that a client's card shows.
const MAX_OUTCOMES: usize = 6;

/// Returns the number of samples of a metric that a node has recently reported.
pub fn count_samples(scope: &Scope, id: NodeId, metric: &str, duration: Micros) -> usize {
    let is_sample = |record: &&Record| matches!(record.what, RecordKind::Measure { name, .. } if name == metric);
    scope.records(duration).filter(|record| record.node == id).filter(is_sample).count()
}

/// Shows how many requests each server has recently received, and its queue.
pub fn shares(scope: &Scope) -> Vec<Card> {
    let servers = scope.all::<Server>();
    let is_request = |record: &&Record| {
        matches!(record.what, RecordKind::Arrived { message: Message::Request(Request::Request { .. }), .. })
    };
    let received = |id: NodeId| scope.records(WINDOW).filter(|record| record.node == id).filter(is_request).count();
    let counts: Vec<usize> = servers.iter().map(|server| received(server.id)).collect();
    let most = counts.iter().copied().max().unwrap_or(0);
    let balancers = scope.all::<LoadBalancer>();
    let server_card = |(server, count): (&Instance<Server>, usize)| {
        let is_ejected = |balancer: &Instance<LoadBalancer>| {
            balancer.state.is_some_and(|state| state.calls.chooser.breaker_state(server.id).is_some())
        };
        let waiting = server.node.queue_len();
        let card = Card::new(server.id);
        let card = match () {
            () if server.state.is_none() => return card,
            () if balancers.iter().any(is_ejected) => card.note(tr!("ejected"), Hue::Caution),
            () if server.config.fails >= 1.0 => card.note(tr!("only errors"), Hue::Bad),
            () if waiting > 0 => card.note(tr!("queue {waiting}"), Hue::Caution.bad_if(waiting >= LONG_QUEUE)),
            () if server.node.occupancy().busy() > 0 => card.note(tr!("busy"), Hue::Plain),
            () => card.note(tr!("idle"), Hue::Plain),
        };
        let share = ratio(count as u64, most as u64);
        card.line(CardLine::Gauge(Bar::new(Label::default(), share, Hue::Series(1), tr!("got {count} in 5 s"))))
    };
    servers.iter().zip(counts).map(server_card).collect()
}

/// Shows whether the latest requests of each client succeeded.
pub fn outcomes(scope: &Scope) -> Vec<Card> {
    scope.all::<LoadGenerator>().iter().map(|client| client_card(scope, client.id)).collect()
}

fn client_card(scope: &Scope, id: NodeId) -> Card {
    let outcome = |record: &Record| match record.what {
        RecordKind::Measure { name: "sojourn", .. } => Some(Chip::light(tr!("ok"), Hue::Good)),
        RecordKind::Measure { name: "refused" | "abandoned", .. } => Some(Chip::solid("×", Hue::Bad)),
        _ => None,
    };
    let own = scope.records(WINDOW).rev().filter(|record| record.node == id);
    let mut outcomes: Vec<Chip> = own.filter_map(outcome).take(MAX_OUTCOMES).collect();
    outcomes.reverse();
    Card::new(id).note(tr!("latest requests"), Hue::Plain).line(CardLine::Chips(String::new(), outcomes))
}

/// Names a request that repeats an earlier one.
pub fn message(scope: &Scope, [from, _]: [NodeId; 2], message: &Message) -> Option<String> {
    let has_reported = |metric| count_samples(scope, from, metric, Micros::ZERO) > 0;
    match message {
        Message::Request(Request::Request { .. }) if has_reported("retries") => Some(tr!("retry")),
        Message::Request(Request::Request { .. }) if has_reported("hedges") => Some(tr!("second copy")),
        _ => None,
    }
}
