//! Icons for component kinds and tools, from [Lucide](https://lucide.dev) (ISC license).

use crate::model::Glyph;

use super::geometry::Point;
use super::layer::{Layer, Pen};

/// Open lines on a grid of 240 × 240.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Icon(&'static [&'static [(u8, u8)]]);

include!(concat!(env!("OUT_DIR"), "/icons.rs"));

impl Icon {
    /// Returns the icon of a component kind, or else a generic one for its glyph.
    pub fn for_kind(kind: &str, glyph: Glyph) -> Icon {
        match (kind, glyph) {
            ("general", _) => Icon::Swords,
            ("buyer" | "player" | "investigator" | "operator", _) => Icon::User,
            ("lock-service", _) => Icon::Lock,
            ("box-office", _) => Icon::Ticket,
            ("branch" | "ledger", _) => Icon::Landmark,
            ("brain", _) => Icon::Brain,
            ("heart", _) => Icon::Heart,
            ("lungs", _) => Icon::Wind,
            ("organ", _) => Icon::Activity,
            ("zone-server", _) => Icon::Map,
            ("queue", _) => Icon::Inbox,
            ("log-broker" | "topic", _) => Icon::Rows3,
            ("time-server" | "time-client", _) => Icon::Clock,
            ("sender" | "log-producer", _) => Icon::Send,
            ("client" | "phone", _) => Icon::Smartphone,
            ("callers", _) => Icon::Phone,
            ("router" | "exchange" | "mobile-core", _) => Icon::Network,
            ("tower", _) => Icon::RadioTower,
            ("cache", _) => Icon::Zap,
            ("rate-limiter", _) => Icon::Funnel,
            ("external-api", _) => Icon::Globe,
            ("consumer", _) => Icon::Cog,
            ("autoscaler", _) => Icon::Scaling,
            ("deployer", _) => Icon::Rocket,
            ("sensor", _) => Icon::Gauge,
            ("voter", _) => Icon::Vote,
            ("airframe", _) => Icon::Plane,
            ("flight-computer", _) => Icon::Cpu,
            ("actuator", _) => Icon::Cog,
            ("saga-coordinator" | "tx-coordinator", _) => Icon::Workflow,
            (_, Glyph::Client) => Icon::Laptop,
            (_, Glyph::Balancer) => Icon::Split,
            (_, Glyph::Gateway) => Icon::Router,
            (_, Glyph::Worker) => Icon::Server,
            (_, Glyph::Database) => Icon::Database,
            (_, Glyph::Supervisor) => Icon::Eye,
        }
    }

    /// Draws the icon in a square with this center and side.
    pub fn draw(self, layer: &mut Layer, center: Point, side: f32, pen: Pen) {
        let offset = |coordinate: u8| (f32::from(coordinate) - 120.0) / 240.0;
        for line in self.0 {
            layer.polyline(line.iter().map(|(x, y)| center.offset(offset(*x), offset(*y), side)), pen);
        }
    }

    /// Returns the data of an SVG path.
    #[cfg(target_arch = "wasm32")]
    pub fn svg_path(self) -> String {
        let point = |(index, (x, y)): (usize, &(u8, u8))| format!("{}{x} {y}", if index == 0 { 'M' } else { 'L' });
        self.0.iter().flat_map(|line| line.iter().enumerate().map(point)).collect()
    }
}
