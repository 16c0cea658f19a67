//! The core network, which tracks each phone's tracking area and serving tower, and pages phones for incoming calls.

use crate::i18n::Phrase;
use crate::model::{ComponentKind, Event, Family, FormattedRole, Glyph, Message, Metric, TimerKind};
use crate::sim::{Appearance, Component, Context, Micros, NodeId, SortedMap, Work};

use super::protocol::{CellularEvent, Message as Cellular};

const PAGING_RETRY_TIMER: TimerKind = TimerKind::named("paging retry");
pub(super) const RETRY_TIMERS: &[TimerKind] = &[PAGING_RETRY_TIMER];

/// The maximum number of registered phones. Further ones are ignored.
pub const MAX_PHONES: usize = 20_000;

crate::config! {
    /// Settings of the core network.
    pub struct MobileCoreConfig {
        /// Mean rate of incoming calls across all phones, per second.
        rate: f64 = 0.4, in 0.0, 1000.0, "1/s";
        /// Time to wait for a paged phone to respond before paging it again.
        again: Micros = Micros::ms(1500), in 0.1, 60;
        /// Maximum number of paging attempts per incoming call.
        pages: u32 = 3, in 1, 20;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Starts the next incoming call.
    NextCall,
    PagingTimeout(NodeId),
}

#[derive(Clone, Debug, Hash)]
pub struct MobileCore {
    pub(super) tower_areas: SortedMap<NodeId, u32>,
    pub(super) phone_areas: SortedMap<NodeId, u32>,
    /// The serving tower of each phone in a call.
    serving_towers: SortedMap<NodeId, NodeId>,
    /// The phones being paged, with the number of attempts so far.
    pub(super) paging_attempts: SortedMap<NodeId, u32>,
}

impl MobileCore {
    fn schedule_next_call(cx: &mut Context<Self>) {
        let uniform = cx.load_rng().unit();
        if cx.config().rate > 0.0 {
            cx.set(Timer::NextCall, Micros::from_f64(-libm::log(1.0 - uniform) * 1e6 / cx.config().rate));
        } else {
            cx.cancel(&Timer::NextCall);
        }
    }

    fn page(&mut self, cx: &mut Context<Self>, phone: NodeId) {
        let Some(area) = self.phone_areas.get(&phone).copied() else { return };
        *self.paging_attempts.or_default(phone) += 1;
        for (tower, _) in self.tower_areas.iter().filter(|(_, tower_area)| **tower_area == area) {
            cx.send(*tower, Cellular::Paging { phone }.into());
        }
        cx.set(Timer::PagingTimeout(phone), cx.config().again);
    }

    fn stop_paging(&mut self, cx: &mut Context<Self>, phone: NodeId) -> bool {
        cx.cancel(&Timer::PagingTimeout(phone));
        self.paging_attempts.remove(&phone).is_some()
    }
}

impl Component for MobileCore {
    type Message = Message;
    type Config = MobileCoreConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        MobileCore::schedule_next_call(cx);
        MobileCore {
            tower_areas: SortedMap::new(),
            phone_areas: SortedMap::new(),
            serving_towers: SortedMap::new(),
            paging_attempts: SortedMap::new(),
        }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let Message::Cellular(message) = message else {
            return crate::common::log_unexpected_message(cx, from, &message);
        };
        match message {
            Cellular::S1SetupRequest { area } => self.tower_areas.insert(from, area),
            Cellular::TrackingAreaUpdate { phone, area }
                if self.phone_areas.len() < MAX_PHONES || self.phone_areas.contains_key(&phone) =>
            {
                self.phone_areas.insert(phone, area);
                // Only idle phones send updates, so any recorded call is stale.
                self.serving_towers.remove(&phone);
                cx.send(from, Cellular::TrackingAreaUpdateAccept { phone, area }.into());
            }
            Cellular::InitialUeMessage { phone, paged } => {
                self.serving_towers.insert(phone, from);
                if self.stop_paging(cx, phone) && paged {
                    cx.measure("found", 1);
                    cx.emit(Event::Cellular(CellularEvent::PageAnswered { phone }));
                }
            }
            Cellular::PathSwitchRequest { phone } => {
                self.serving_towers.insert(phone, from);
                cx.send(from, Cellular::PathSwitchRequestAcknowledge { phone }.into());
            }
            Cellular::UeContextReleaseRequest { phone } if self.serving_towers.get(&phone) == Some(&from) => {
                self.serving_towers.remove(&phone);
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::NextCall => {
                MobileCore::schedule_next_call(cx);
                let random = cx.load_rng().bits();
                let count = self.phone_areas.len().max(1) as u64;
                let phone = self.phone_areas.keys().nth((random % count) as usize).copied();
                // A phone in a call does not need paging.
                let phone = phone.filter(|phone| {
                    !self.serving_towers.contains_key(phone) && !self.paging_attempts.contains_key(phone)
                });
                if let Some(phone) = phone {
                    self.page(cx, phone);
                }
            }
            Timer::PagingTimeout(phone) => {
                if self.paging_attempts.get(&phone).is_some_and(|attempts| *attempts >= cx.config().pages) {
                    self.stop_paging(cx, phone);
                    cx.measure("not found", 1);
                    return cx.emit(Event::Cellular(CellularEvent::PageLost { phone }));
                }
                self.page(cx, phone);
            }
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        MobileCore::schedule_next_call(cx);
    }

    fn look(&self, config: &MobileCoreConfig) -> Appearance {
        let calls = self.serving_towers.len();
        let lines = vec![
            ("phones", self.phone_areas.len().to_string()),
            ("calls", calls.to_string()),
            ("pending pages", self.paging_attempts.len().to_string()),
        ];
        Appearance { role: self.role(config).displayed().into(), ready: true, lines, ..Appearance::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::NextCall => "next call",
            Timer::PagingTimeout(_) => PAGING_RETRY_TIMER.name,
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl FormattedRole for MobileCore {
    fn role(&self, _: &MobileCoreConfig) -> Phrase {
        match self.serving_towers.len() {
            1 => phrase!("{} call", 1),
            calls => phrase!("{} calls", calls),
        }
    }
}

impl ComponentKind for MobileCore {
    const KIND: &'static str = "mobile-core";
    const TITLE: &'static str = "Mobile core";
    const ABOUT: &'static str = "Tracks each phone's tracking area, routes its call to the serving tower and pages it.";
    const GLYPH: Glyph = Glyph::Database;
    const FAMILY: Family = Family::Control;
    const TALKS_TO: &'static [&'static str] = &["tower"];
    const METRICS: &'static [Metric] = &[Metric::count("found"), Metric::count("not found")];
    const EVENTS: &'static [&'static str] = &["page-answered", "page-lost"];
}
