//! Every part of a service as a card: how the clients' requests end, and how busy the other nodes are.

use crate::model::state::{Card, Hue, Scope};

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
        if balancers.iter().filter_map(|balancer| balancer.state).any(|balancer| balancer.has_ejected(server.id)) {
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
