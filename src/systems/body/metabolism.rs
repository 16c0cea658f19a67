//! Logic shared by all organs: the ledger, oxygen consumption and blood flow regulation.

use std::rc::Rc;

use crate::model::{Fact, Message, Placeable};
use crate::sim::{Component, Context, Micros, NodeId};

use super::heart::Heart;
use super::protocol::{Content, Ledger, Message as Body, Substance, Tissue};

/// The interval at which an organ reports its ledger and requests blood flow.
pub const EVERY: Micros = Micros::secs(2);
/// The respiratory quotient: carbon dioxide produced per unit of oxygen consumed.
const QUOTIENT: f64 = 0.8;

/// Maintains an organ's [`Ledger`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Keeper {
    ledger: Ledger,
}

impl Keeper {
    pub fn begin(&mut self, holds: Content) {
        self.ledger.began = holds;
    }
    /// Records inflow with the blood.
    pub fn brought(&mut self, content: &Content) {
        self.ledger.brought.pour(content);
    }
    /// Records outflow with the blood.
    pub fn took(&mut self, content: &Content) {
        self.ledger.took.pour(content);
    }
    /// Records an amount that was produced or entered the body.
    pub fn made(&mut self, what: Substance, amount: u64) {
        self.ledger.made.add(what, amount);
    }
    /// Records an amount that was consumed or left the body.
    pub fn used(&mut self, what: Substance, amount: u64) {
        self.ledger.used.add(what, amount);
    }
    /// Records that all of `content` left the body.
    pub fn used_all(&mut self, content: &Content) {
        self.ledger.used.pour(content);
    }
    /// Records the inhaled and exhaled gas.
    pub fn aired(&mut self, came: &Content, left: &Content) {
        self.ledger.made.pour(came);
        self.ledger.used.pour(left);
    }
    /// Reports the ledger as an event, with the organ's current content.
    pub fn tell<C>(&mut self, cx: &mut Context<C>, holds: Content)
    where
        C: Component<Message = Message>,
    {
        self.ledger.holds = holds;
        cx.fact(Fact::Books(Rc::new(self.ledger.clone())));
    }
}

/// Consumes up to `microlitres` of oxygen and produces carbon dioxide. Returns the oxygen deficit.
pub fn burn(tissue: &mut Tissue, keeper: &mut Keeper, microlitres: u64) -> u64 {
    let burnt = tissue.content.take(Substance::Oxygen, microlitres);
    keeper.used(Substance::Oxygen, burnt);
    let carbon = (burnt as f64 * QUOTIENT) as u64;
    tissue.content.add(Substance::Carbon, carbon);
    keeper.made(Substance::Carbon, carbon);
    microlitres - burnt
}

/// Passes blood through a tissue and sends it to `next`. Without a next node, its content stays in the tissue.
pub fn pass<C>(
    cx: &mut Context<C>,
    tissue: &mut Tissue,
    keeper: &mut Keeper,
    microlitres: u64,
    content: &Content,
    next: Option<NodeId>,
) where
    C: Component<Message = Message>,
{
    keeper.brought(content);
    let Some(next) = next else { return tissue.content.pour(content) };
    let out = tissue.pass(microlitres, content);
    keeper.took(&out);
    cx.send(next, Body::Blood { microlitres, content: out }.into());
}

pub fn heart<C>(cx: &Context<C>) -> Option<NodeId>
where
    C: Component<Message = Message>,
{
    cx.peers_of(Heart::KIND).next()
}

/// Autoregulation: an organ dilates its vessels as its venous oxygen falls below the resting level (Guyton and Hall,
/// chapter 17).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Vessels {
    /// The requested blood flow, in ml/min.
    pub flow: u32,
}

impl Vessels {
    /// Adjusts the flow within `min_flow..=max_flow` to move the venous oxygen level toward `target` (ml/l).
    pub fn adjust(&mut self, holds: f64, target: f64, min_flow: u32, max_flow: u32) {
        let wider = 1.0 + 0.5 * (target - holds) / target.max(1.0);
        self.flow = ((f64::from(self.flow) * wider.clamp(0.8, 1.25)) as u32).clamp(min_flow, max_flow.max(min_flow));
    }
}
