//! Handover and paging in a cellular network.
//!
//! Message names follow 3GPP TS 36.331 (RRC, between phone and tower), 36.423 (X2AP, between towers), 36.413 (S1AP,
//! between tower and core) and 24.301 (tracking area updates). A phone in a call reports when another tower has been
//! stronger than the serving one by the hysteresis for the time to trigger (event A3). The serving tower prepares the
//! target, redirects the phone, and releases its channel once the core has switched the path. An idle phone selects a
//! tower itself and notifies the core when it enters another tracking area. An incoming call pages the whole area.
//!
//! A tower reserves some channels for handovers, because a dropped call is worse than a blocked one (guard channels:
//! Hong and Rappaport, "Traffic Model and Performance Analysis for Cellular Mobile Radio Telephone Systems with
//! Prioritized and Nonprioritized Handoff Procedures", IEEE Trans. Vehicular Technology 35(3), 1986).
//!
//! Simplifications: towers are 1 km apart on a ring road. Path loss is 35 dB per decade of distance, plus shadow fading
//! that is correlated along the road (Gudmundson, "Correlation Model for Shadow Fading in Mobile Radio Systems",
//! Electronics Letters 27(23), 1991). There is one core and no security, and a tower connects an outgoing call
//! without waiting for the core.

use crate::model::{Family, MessageRole, SystemEvent, WireMessage};
use crate::sim::{Micros, NodeId, RngStream, SortedMap, Time};

/// The distance between towers, in millimeters.
pub const TOWER_SPACING: i64 = 1_000_000;
/// The correlation distance of shadow fading, in millimeters.
const CORRELATION_DISTANCE: f64 = 50_000.0;
/// The interference limit: a phone loses its tower when another is this much stronger, in thousandths of a decibel.
pub const INTERFERENCE_MARGIN: i64 = 10_000;

/// A message between phones, towers and the core.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// A tower's periodic broadcast, which phones measure.
    Beacon { area: u32 },
    /// A report from a phone in a call to its serving tower.
    MeasurementReport {
        /// The handover target, if event A3 has triggered.
        better: Option<NodeId>,
    },
    /// A phone requests a channel, either to place a call or in response to paging.
    ConnectionRequest { paged: bool },
    /// The tower grants a channel.
    ConnectionSetup,
    /// The tower has no channel available.
    ConnectionReject,
    /// The phone or the tower ends the call.
    ConnectionRelease,
    /// The serving tower orders the phone to switch to `target`.
    ConnectionReconfiguration { target: NodeId },
    /// The phone confirms its arrival to the target tower.
    ReconfigurationComplete,
    /// The source tower asks the target tower to take over a phone.
    HandoverRequest { phone: NodeId },
    /// The target tower has reserved a channel.
    HandoverRequestAcknowledge { phone: NodeId },
    /// The target tower has no channel available.
    HandoverPreparationFailure { phone: NodeId },
    /// The target tower confirms the handover, so the source can release its channel.
    UeContextRelease { phone: NodeId },
    /// The target tower asks the core to route the call through it.
    PathSwitchRequest { phone: NodeId },
    /// The core confirms the path switch.
    PathSwitchRequestAcknowledge { phone: NodeId },
    /// A tower reports a new call to the core.
    InitialUeMessage { phone: NodeId, paged: bool },
    /// A tower reports the end of a call to the core.
    UeContextReleaseRequest { phone: NodeId },
    /// The core searches for a phone. Towers broadcast this to all phones in range.
    Paging { phone: NodeId },
    /// An idle phone reports its tracking area to the core, through its tower.
    TrackingAreaUpdate { phone: NodeId, area: u32 },
    /// The core confirms a tracking area update, through the tower.
    TrackingAreaUpdateAccept { phone: NodeId, area: u32 },
    /// A tower registers its tracking area with the core.
    S1SetupRequest { area: u32 },
}

impl WireMessage for Message {
    const FAMILY: Family = Family::Edge;
    fn name(&self) -> &'static str {
        match self {
            Message::Beacon { .. } => "SystemInformation",
            Message::MeasurementReport { .. } => "MeasurementReport",
            Message::ConnectionRequest { .. } => "RRCConnectionRequest",
            Message::ConnectionSetup => "RRCConnectionSetup",
            Message::ConnectionReject => "RRCConnectionReject",
            Message::ConnectionRelease => "RRCConnectionRelease",
            Message::ConnectionReconfiguration { .. } => "RRCConnectionReconfiguration",
            Message::ReconfigurationComplete => "RRCConnectionReconfigurationComplete",
            Message::HandoverRequest { .. } => "HandoverRequest",
            Message::HandoverRequestAcknowledge { .. } => "HandoverRequestAcknowledge",
            Message::HandoverPreparationFailure { .. } => "HandoverPreparationFailure",
            Message::UeContextRelease { .. } => "UEContextRelease",
            Message::PathSwitchRequest { .. } => "PathSwitchRequest",
            Message::PathSwitchRequestAcknowledge { .. } => "PathSwitchRequestAcknowledge",
            Message::InitialUeMessage { .. } => "InitialUEMessage",
            Message::UeContextReleaseRequest { .. } => "UEContextReleaseRequest",
            Message::Paging { .. } => "Paging",
            Message::TrackingAreaUpdate { .. } => "TrackingAreaUpdateRequest",
            Message::TrackingAreaUpdateAccept { .. } => "TrackingAreaUpdateAccept",
            Message::S1SetupRequest { .. } => "S1SetupRequest",
        }
    }
    fn label(&self) -> String {
        match self {
            Message::Beacon { .. } => tr!("beacon"),
            Message::MeasurementReport { better: Some(_) } => tr!("found a better tower"),
            Message::MeasurementReport { .. } => tr!("signal report"),
            Message::ConnectionRequest { .. } => tr!("channel request"),
            Message::ConnectionSetup => tr!("channel granted"),
            Message::ConnectionReject => tr!("no free channel"),
            Message::ConnectionRelease => tr!("end the call"),
            Message::ConnectionReconfiguration { .. } => tr!("switch towers"),
            Message::ReconfigurationComplete => tr!("phone switched"),
            Message::HandoverRequest { .. } => tr!("handover request"),
            Message::HandoverRequestAcknowledge { .. } => tr!("handover accepted"),
            Message::HandoverPreparationFailure { .. } => tr!("handover refused"),
            Message::UeContextRelease { .. } => tr!("free the channel"),
            Message::PathSwitchRequest { .. } => tr!("reroute the call"),
            Message::PathSwitchRequestAcknowledge { .. } => tr!("call rerouted"),
            Message::InitialUeMessage { .. } => tr!("new call"),
            Message::UeContextReleaseRequest { .. } => tr!("call ended"),
            Message::Paging { phone } => tr!("paging {phone}"),
            Message::TrackingAreaUpdate { area, .. } => tr!("I am in area {area}"),
            Message::TrackingAreaUpdateAccept { area, .. } => tr!("area {area} confirmed"),
            Message::S1SetupRequest { .. } => tr!("register tower"),
        }
    }
    fn form(&self) -> MessageRole {
        match self {
            Message::Beacon { .. } | Message::MeasurementReport { better: None } | Message::S1SetupRequest { .. } => {
                MessageRole::Beat
            }
            Message::MeasurementReport { .. }
            | Message::ConnectionRequest { .. }
            | Message::HandoverRequest { .. }
            | Message::ConnectionReconfiguration { .. }
            | Message::PathSwitchRequest { .. }
            | Message::InitialUeMessage { .. }
            | Message::Paging { .. }
            | Message::TrackingAreaUpdate { .. } => MessageRole::Request,
            Message::ConnectionSetup
            | Message::HandoverRequestAcknowledge { .. }
            | Message::ReconfigurationComplete
            | Message::TrackingAreaUpdateAccept { .. }
            | Message::PathSwitchRequestAcknowledge { .. } => MessageRole::Accept,
            Message::ConnectionReject | Message::HandoverPreparationFailure { .. } => MessageRole::Refuse,
            Message::ConnectionRelease | Message::UeContextRelease { .. } | Message::UeContextReleaseRequest { .. } => {
                MessageRole::Reply
            }
        }
    }
    fn bytes(&self) -> u32 {
        32
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        match self {
            Message::Beacon { area } | Message::S1SetupRequest { area } => vec![("area", area.to_string())],
            Message::MeasurementReport { better: Some(better) } => vec![("A3", better.to_string())],
            Message::ConnectionRequest { paged: true } => vec![("cause", "paged".to_owned())],
            Message::ConnectionReconfiguration { target } => vec![("target", target.to_string())],
            Message::HandoverRequest { phone }
            | Message::HandoverRequestAcknowledge { phone }
            | Message::HandoverPreparationFailure { phone }
            | Message::UeContextRelease { phone }
            | Message::PathSwitchRequest { phone }
            | Message::PathSwitchRequestAcknowledge { phone }
            | Message::InitialUeMessage { phone, .. }
            | Message::UeContextReleaseRequest { phone }
            | Message::Paging { phone } => vec![("for", phone.to_string())],
            Message::TrackingAreaUpdate { phone, area } | Message::TrackingAreaUpdateAccept { phone, area } => {
                vec![("of", phone.to_string()), ("area", area.to_string())]
            }
            _ => Vec::new(),
        }
    }
}

/// A phone or call event, for the checks and the log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum CellularEvent {
    /// A tower started carrying a phone's call.
    Carries { phone: NodeId },
    /// A tower released a phone's channel.
    LetsGo { phone: NodeId },
    /// A phone in a call was handed over.
    HandedOver { from: NodeId, to: NodeId },
    /// A phone lost its tower during a call.
    Dropped { from: NodeId },
    /// A paged phone responded.
    PageAnswered { phone: NodeId },
    /// The core gave up paging a phone.
    PageLost { phone: NodeId },
}

impl SystemEvent for CellularEvent {
    const NAMES: &[&str] = &["carries", "lets-go", "handed-over", "dropped", "page-answered", "page-lost"];
}

impl CellularEvent {
    /// Returns the event's name in conditions.
    pub fn name(&self) -> &'static str {
        match self {
            CellularEvent::Carries { .. } => "carries",
            CellularEvent::LetsGo { .. } => "lets-go",
            CellularEvent::HandedOver { .. } => "handed-over",
            CellularEvent::Dropped { .. } => "dropped",
            CellularEvent::PageAnswered { .. } => "page-answered",
            CellularEvent::PageLost { .. } => "page-lost",
        }
    }
    /// Describes the event, with the node as the implied subject.
    pub fn sentence(&self) -> String {
        match self {
            CellularEvent::Carries { phone } => tr!("carries the call of {phone}"),
            CellularEvent::LetsGo { phone } => tr!("releases the channel of {phone}"),
            CellularEvent::HandedOver { from, to } => tr!("is handed over from {from} to {to}"),
            CellularEvent::Dropped { from } => tr!("loses its link to {from} and drops the call"),
            CellularEvent::PageAnswered { phone } => tr!("receives a paging response from {phone}"),
            CellularEvent::PageLost { phone } => tr!("receives no paging response from {phone}"),
        }
    }
}

/// Returns the distance between two positions on a ring road with `towers` towers, in millimeters.
pub fn distance(a: i64, b: i64, towers: usize) -> i64 {
    let road_length = TOWER_SPACING * towers.max(1) as i64;
    let offset = (a - b).rem_euclid(road_length);
    offset.min(road_length - offset)
}

/// Returns the signal strength without fading, in thousandths of a decibel relative to the strength at 1 km.
pub fn strength(distance: i64) -> i64 {
    let kilometers = (distance as f64 / 1e6).max(0.03);
    (-35_000.0 * libm::log10(kilometers)) as i64
}

/// Returns the shadow fading after moving `displacement` millimeters, in thousandths of a decibel. Consumes 4 random
/// numbers.
pub fn shadow(previous: i64, displacement: i64, deviation: f64, rng: &mut RngStream) -> i64 {
    let correlation = libm::exp(-(displacement.unsigned_abs() as f64) / CORRELATION_DISTANCE);
    // The sum of 4 uniform samples is approximately normal, with variance 1/3.
    let uniform_sum: f64 = (0..4).map(|_| rng.unit()).sum();
    let innovation = (uniform_sum - 2.0) * 1.732_050_8 * deviation * 1_000.0;
    (previous as f64 * correlation + innovation * (1.0 - correlation * correlation).sqrt()) as i64
}

/// The measured signal strength of each tower in range.
pub type SignalStrengths = SortedMap<NodeId, i64>;

/// Returns the strongest tower. Ties go to the lowest ID.
pub fn strongest(strengths: &SignalStrengths) -> Option<(NodeId, i64)> {
    let mut best: Option<(NodeId, i64)> = None;
    for (tower, strength) in strengths.iter() {
        if best.is_none_or(|(_, other)| *strength > other) {
            best = Some((*tower, *strength));
        }
    }
    best
}

/// Event A3: tracks how long each neighbor has exceeded the serving tower's strength by the hysteresis.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct A3Tracker {
    entered_at: SortedMap<NodeId, Time>,
}

impl A3Tracker {
    /// Records a measurement and returns the strongest neighbor whose time to trigger has elapsed.
    pub fn measure(
        &mut self,
        now: Time,
        serving: NodeId,
        strengths: &SignalStrengths,
        hysteresis: i64,
        time_to_trigger: Micros,
    ) -> Option<NodeId> {
        let serving_strength = strengths.get(&serving).copied().unwrap_or(i64::MIN / 2);
        let is_better = |tower: &NodeId| {
            *tower != serving && strengths.get(tower).is_some_and(|other| *other > serving_strength + hysteresis)
        };
        self.entered_at.retain(|tower, _| is_better(tower));
        for (tower, _) in strengths.iter().filter(|(tower, _)| is_better(tower)) {
            self.entered_at.or_insert_with(*tower, || now);
        }
        let mut triggered = SignalStrengths::new();
        for (tower, since) in self.entered_at.iter() {
            if now.since(*since) >= time_to_trigger {
                triggered.insert(*tower, strengths.get(tower).copied().unwrap_or(0));
            }
        }
        strongest(&triggered).map(|(tower, _)| tower)
    }
    /// Resets the state when the serving tower changes.
    pub fn clear(&mut self) {
        self.entered_at.clear();
    }
}

/// Returns whether a tower with `used` busy channels admits another call. A handover may take any idle channel, but a
/// new call must leave `guard` channels idle.
pub fn admits(used: usize, channels: u32, guard: u32, handover: bool) -> bool {
    let reserved = if handover { 0 } else { guard };
    used < channels.saturating_sub(reserved) as usize
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::RngPurpose;

    const SERVING: NodeId = NodeId(1);
    const NEIGHBOR: NodeId = NodeId(2);

    fn strengths(serving_strength: i64, other: i64) -> SignalStrengths {
        let mut table = SignalStrengths::new();
        table.insert(SERVING, serving_strength);
        table.insert(NEIGHBOR, other);
        table
    }

    #[test]
    fn a3_requires_hysteresis_and_time_to_trigger() {
        let mut a3 = A3Tracker::default();
        let mut measure_at = |ms: u64, serving_strength, other| {
            a3.measure(Time(ms * 1_000), SERVING, &strengths(serving_strength, other), 3_000, Micros::ms(400))
        };
        assert_eq!(measure_at(0, 0, 2_900), None, "within the hysteresis");
        assert_eq!((measure_at(200, 0, 3_100), measure_at(400, 0, 5_000)), (None, None), "before the time to trigger");
        assert_eq!(measure_at(500, 0, 1_000), None, "the timer resets");
        assert_eq!(
            (measure_at(600, 0, 4_000), measure_at(900, 0, 4_000), measure_at(1_000, 0, 4_000)),
            (None, None, Some(NEIGHBOR))
        );
    }

    #[test]
    fn doubling_distance_costs_10_5_db() {
        assert_eq!(strength(TOWER_SPACING), 0);
        assert!(
            (strength(TOWER_SPACING / 2) - strength(TOWER_SPACING) - 10_536).abs() <= 1,
            "{}",
            strength(TOWER_SPACING / 2)
        );
        assert_eq!((distance(100, 3_999_900, 4), distance(0, 2_000_000, 4)), (200, 2_000_000), "the road is a ring");
    }

    #[test]
    fn shadow_fading_has_the_configured_deviation_and_correlation() {
        let (mut rng, mut current) = (RngStream::new(1, RngPurpose::Faults), 0);
        let (mut squares, mut products, samples) = (0.0, 0.0, 40_000);
        for _ in 0..samples {
            let next = shadow(current, 50_000, 6.0, &mut rng);
            squares += (next * next) as f64 / 1e6;
            products += (next * current) as f64 / 1e6;
            current = next;
        }
        let variance = squares / f64::from(samples);
        assert!((variance - 36.0).abs() < 1.0, "{variance}");
        assert!((products / squares - libm::exp(-1.0)).abs() < 0.02, "{}", products / squares);
        assert_eq!(shadow(1_234, 0, 6.0, &mut rng), 1_234, "fading is constant for a stationary phone");
    }

    #[test]
    fn guard_channels_admit_only_handovers() {
        assert!(admits(4, 5, 0, false) && !admits(4, 5, 1, false) && admits(4, 5, 1, true) && !admits(5, 5, 1, true));
    }
}
