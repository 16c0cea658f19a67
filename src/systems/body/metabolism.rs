//! Logic shared by all organs: the ledger, oxygen consumption and blood flow regulation.

use std::rc::Rc;

use crate::model::{ComponentKind, Event, Message};
use crate::sim::{Component, Context, Micros, NodeId};

use super::heart::Heart;
use super::protocol::{Content, Ledger, Message as Body, Substance, Tissue};

/// The interval at which an organ reports its ledger and requests blood flow.
pub const REPORT_INTERVAL: Micros = Micros::secs(2);
/// The carbon dioxide produced per unit of oxygen consumed.
const RESPIRATORY_QUOTIENT: f64 = 0.8;

/// Maintains an organ's [`Ledger`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct LedgerRecorder {
    ledger: Ledger,
}

impl LedgerRecorder {
    pub fn record_initial(&mut self, content: Content) {
        self.ledger.began = content;
    }
    /// Records inflow with the blood.
    pub fn record_inflow(&mut self, content: &Content) {
        self.ledger.brought.add_all(content);
    }
    /// Records outflow with the blood.
    pub fn record_outflow(&mut self, content: &Content) {
        self.ledger.took.add_all(content);
    }
    /// Records an amount that was produced or entered the body.
    pub fn record_produced(&mut self, substance: Substance, amount: u64) {
        self.ledger.made.add(substance, amount);
    }
    /// Records an amount that was consumed or left the body.
    pub fn record_consumed(&mut self, substance: Substance, amount: u64) {
        self.ledger.used.add(substance, amount);
    }
    /// Records that all of `content` left the body.
    pub fn record_lost(&mut self, content: &Content) {
        self.ledger.used.add_all(content);
    }
    /// Records the inhaled and exhaled gas.
    pub fn record_breath(&mut self, inhaled: &Content, exhaled: &Content) {
        self.ledger.made.add_all(inhaled);
        self.ledger.used.add_all(exhaled);
    }
    /// Reports the ledger as an event, with the organ's current content.
    pub fn emit<C>(&mut self, cx: &mut Context<C>, content: Content)
    where
        C: Component<Message = Message>,
    {
        self.ledger.holds = content;
        cx.emit(Event::Books(Rc::new(self.ledger.clone())));
    }
}

/// Consumes up to `microliters` of oxygen and produces carbon dioxide. Returns the oxygen deficit.
pub fn consume_oxygen(tissue: &mut Tissue, ledger: &mut LedgerRecorder, microliters: u64) -> u64 {
    let consumed = tissue.content.take(Substance::Oxygen, microliters);
    ledger.record_consumed(Substance::Oxygen, consumed);
    let carbon = (consumed as f64 * RESPIRATORY_QUOTIENT) as u64;
    tissue.content.add(Substance::Carbon, carbon);
    ledger.record_produced(Substance::Carbon, carbon);
    microliters - consumed
}

/// Passes blood through a tissue and sends it to `next`. Without a next node, its content stays in the tissue.
pub fn perfuse<C>(
    cx: &mut Context<C>,
    tissue: &mut Tissue,
    ledger: &mut LedgerRecorder,
    microliters: u64,
    content: &Content,
    next: Option<NodeId>,
) where
    C: Component<Message = Message>,
{
    ledger.record_inflow(content);
    let Some(next) = next else { return tissue.content.add_all(content) };
    let outflow = tissue.perfuse(microliters, content);
    ledger.record_outflow(&outflow);
    cx.send(next, Body::Blood { microlitres: microliters, content: outflow }.into());
}

pub fn linked_heart<C>(cx: &Context<C>) -> Option<NodeId>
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
    pub fn adjust(&mut self, venous_oxygen: f64, target: f64, min_flow: u32, max_flow: u32) {
        let dilation = 1.0 + 0.5 * (target - venous_oxygen) / target.max(1.0);
        self.flow = ((f64::from(self.flow) * dilation.clamp(0.8, 1.25)) as u32).clamp(min_flow, max_flow.max(min_flow));
    }
}
