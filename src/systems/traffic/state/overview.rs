//! Every part of a service as a card: how the clients' requests end, and how busy the other nodes are.

use crate::model::state::{Card, Hue, Instance, Scope};
use crate::sim::NodeId;

use super::super::cache::Cache;
use super::super::database::Database;
use super::super::load_balancer::LoadBalancer;
use super::super::server::Server;
use super::requests::outcomes;
use super::subjects::busy_card;

pub fn cards(scope: &Scope) -> Vec<Card> {
    let balancers = scope.all::<LoadBalancer>();
    let mut cards = outcomes(scope);
    for server in scope.all::<Server>() {
        let mut card = busy_card(server.node);
        if balancers.iter().any(|balancer| has_ejected(balancer, server.id)) {
            card = card.note(tr!("ejected"), Hue::Caution);
        }
        cards.push(card);
    }
    for database in scope.all::<Database>() {
        cards.push(busy_card(database.node));
    }
    for cache in scope.all::<Cache>() {
        let copies = cache.state.map_or(0, |state| state.cache.entries.len());
        cards.push(Card::new(cache.id).headline(tr_count!(copies, "{} copy", "{} copies")));
    }
    for card in &mut cards {
        if scope.label(card.node).down {
            *card = Card::new(card.node);
        }
    }
    cards
}

fn has_ejected(balancer: &Instance<LoadBalancer>, server: NodeId) -> bool {
    balancer.state.is_some_and(|state| state.calls.chooser.breaker_state(server).is_some())
}
