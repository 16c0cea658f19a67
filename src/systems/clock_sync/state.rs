//! The state view of clock synchronization: each clock's offset from true time, and its error bound.

use crate::model::state::{
    Badge, Bar, Hue, Instance, LOG_WINDOW_DURATION, Panel, PanelPriority, Sample, Sampler, Scope, Series, Source,
    StateView, Tracks, Widget, format_duration,
};
use crate::model::{Event, Node, Record, RecordKind, World};
use crate::sim::{Micros, NodeId, Time};

use super::client::TimeClient;
use super::protocol::ClockSyncEvent;
use super::server::TimeServer;

pub(super) const VIEW: StateView = StateView {
    panels,
    badge,
    observers: || vec![Box::new(Sampler(sample_offset))],
    subjects: super::subject::SUBJECTS,
    default_subject: Some("clock-readings"),
    health: &super::health::HEALTH,
    ..StateView::NONE
};

const OFFSET_TRACK: &str = "clock offset";

fn sample_offset(record: &Record, _: &World, tracks: &mut Tracks) {
    if let RecordKind::Fact(Event::TimeSync(ClockSyncEvent::Reads { reading, .. })) = &record.what {
        tracks.add_to_node(OFFSET_TRACK, record, reading - record.at.0 as i64);
    }
}

pub(super) fn format_signed(micros: i64) -> String {
    format!("{}{}", if micros < 0 { "−" } else { "+" }, format_duration(Micros(micros.unsigned_abs())))
}

/// A clock's offset from true time and its error bound, in microseconds.
type Offset = (i64, Option<i64>);

/// Returns a client's offset and error bound in microseconds. A clock that was never set states no bound.
pub(super) fn client_offset(node: &Node, now: Time) -> Option<Offset> {
    let local = node.clock.read(now);
    let state = node.component::<TimeClient>()?.0?;
    let mut clock = state.client.clock;
    let (reading, bound) = clock.read(state.oscillator.read(local.0 as i64));
    Some((reading - now.0 as i64, clock.is_set().then_some(bound.0 as i64)))
}

fn panels(scope: &Scope) -> Vec<Panel> {
    let clients = scope.all::<TimeClient>();
    let hardware_offset = |node: &Node| node.clock.ahead(scope.now());
    let mut clocks: Vec<(NodeId, Option<Offset>)> = Vec::new();
    for server in scope.all::<TimeServer>() {
        clocks.push((
            server.id,
            server.state.map(|_| (hardware_offset(server.node), Some(server.config.error.0 as i64))),
        ));
    }
    clocks.extend(clients.iter().map(|client| (client.id, client_offset(client.node, scope.now()))));
    let max_extent =
        clocks.iter().filter_map(|clock| clock.1).map(|(offset, bound)| offset.abs() + bound.unwrap_or(0)).max();
    // Rounding to a power of two keeps the scale stable.
    let scale = 2.0 * (max_extent.unwrap_or(0).max(1_000) as u64).next_power_of_two() as f32;
    let bar = |(id, clock): (NodeId, Option<Offset>)| {
        let Some((offset, bound)) = clock else { return Bar::new(scope.label(id), 0.0, Hue::Plain, "") };
        let range = |sign: i64| 0.5 + (offset + sign * bound.unwrap_or(0)) as f32 / scale;
        let (text, hue) = match bound {
            Some(bound) => (
                format!("{} ± {}", format_signed(offset), format_duration(Micros(bound as u64))),
                Hue::Good.bad_if(offset.abs() > bound),
            ),
            None => (tr!("{}, unsynced", format_signed(offset)), Hue::Caution),
        };
        Bar { range: (range(-1), range(1)), threshold: Some(0.5), ..Bar::new(scope.label(id), 0.0, hue, text) }
    };
    let history = |(index, client): (usize, &Instance<TimeClient>)| {
        let samples = scope.samples_of(Source::Node(client.id), &[OFFSET_TRACK], LOG_WINDOW_DURATION);
        Series {
            name: scope.name_suffix(client.id).to_owned(),
            hue: Hue::nth(index),
            points: samples.iter().map(Sample::point).collect(),
            is_line: true,
        }
    };
    let bars = Widget::Bars(clocks.into_iter().map(bar).collect());
    vec![
        Panel::new(
            "clock-offsets",
            PanelPriority::Main,
            "Clock offsets and error bounds",
            "Each interval should contain the true time (the vertical line)",
            bars,
        ),
        Panel::new(
            "offset-history",
            PanelPriority::Detail,
            "Offset over time",
            "",
            scope.plot(LOG_WINDOW_DURATION, "µs", clients.iter().take(8).enumerate().map(history).collect()),
        ),
    ]
}

fn badge(node: &Node, now: Time) -> Option<Badge> {
    Some(Badge::default().caption(format_signed(client_offset(node, now)?.0)))
}
