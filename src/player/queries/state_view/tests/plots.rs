//! Plots over time, at high load and after seeks.

use crate::length::sample;
use crate::model::RecordKind;
use crate::sim::Micros;

use super::*;

fn plots(player: &Player) -> Vec<Panel> {
    player.state_view().into_iter().filter(|panel| matches!(panel.widget, Widget::Plot(_))).collect()
}

fn band_labels(link: &str) -> Vec<String> {
    panel(&open(link), "latency").bands.into_iter().map(|band| band.label).collect()
}

#[test]
fn plots_cover_their_axis_and_do_not_depend_on_the_way_to_a_time() {
    let mut problems = Vec::new();
    for name in sample(builtins(), 2, 4) {
        let mut player = open_at(name, 40);
        let first = plots(&player);
        for panel in &first {
            let plot = plot(panel);
            let times = || plot.series.iter().flat_map(|series| &series.points).map(|(at, _)| *at);
            let (start, end) = times().min().zip(times().max()).expect("the plot has points");
            // A line begins with its first average. Dots are as sparse as the requests.
            let parts = if plot.series[0].is_line { 25 } else { 4 };
            let slack = Micros(plot.to.since(plot.from).0 / parts).max(Micros::secs(1));
            let ends_early = plot.series[0].is_line && end + Micros::secs(1) < plot.to.min(player.timeline().now());
            if start > plot.from + slack || ends_early {
                problems.push(format!("{name}: {} covers {start:?}..{end:?} of {:?}", panel.id, plot.from..plot.to));
            }
        }
        seek(&mut player, 45_000);
        seek(&mut player, 1_000);
        seek(&mut player, 40_000);
        assert!(plots(&player) == first, "{name}");
    }
    assert!(problems.is_empty(), "{problems:#?}");
}

#[test]
fn an_outage_is_shown_with_its_cause_and_its_failures() {
    let player = open_at("outage-dynamodb", 60);
    let (latency, goodput) = (panel(&player, "latency"), panel(&player, "goodput"));
    for panel in [&latency, &goodput] {
        assert_eq!((plot(panel).from, plot(panel).to), (Time::ZERO, Time(60_000_000)));
        let [band] = &panel.bands[..] else { panic!("{:?}", panel.bands) };
        assert_eq!((band.from.0, band.to.0), (32_000_000, 37_000_000));
    }
    let mean = |seconds: std::ops::Range<u64>| {
        let points = plot(&goodput).series[1].points.iter().filter(|(at, _)| seconds.contains(&(at.0 / 1_000_000)));
        points.clone().map(|(_, rate)| rate).sum::<f64>() / points.count() as f64
    };
    assert!((90.0..110.0).contains(&mean(5..30)) && mean(50..60) < 60.0);
    let failed = plot(&latency).series.iter().find(|series| series.name == "failed").unwrap();
    assert!(failed.points.iter().any(|(at, micros)| at.0 > 55_000_000 && *micros == 2e6));
    assert!(latency.note.contains("% failed · others p50"), "{}", latency.note);
    assert!(panel(&open_at("outage-dynamodb", 20), "latency").note.contains("none failed"));
}

#[test]
fn failed_key_value_operations_are_plotted() {
    let latency = panel(&open("quorum.kill~nodes~3s.at~8s"), "latency");
    let failed = &plot(&latency).series.last().unwrap().points;
    assert!(failed.len() >= 6 && failed.iter().all(|(at, micros)| at.0 > 3_000_000 && *micros <= 2e6));
}

#[test]
fn the_chat_has_a_dot_for_each_delivered_message() {
    let player = open("chat.kill~sender-1~4s.at~9s");
    let delivered = player.timeline().log().iter().filter_map(|record| match record.what {
        RecordKind::Measure { name: "delivery", value } => Some((record.at, value as f64)),
        _ => None,
    });
    let latency = panel(&player, "latency");
    assert_eq!(plot(&latency).series[0].points, delivered.collect::<Vec<_>>());
    let layer = draw(&[latency], (390.0, 160.0));
    assert!(has_text(&layer, "Time to deliver") && has_text(&layer, "sender-1 down"));
}

#[test]
fn bands_name_their_faults_for_as_long_as_the_axis_reaches() {
    assert_eq!(band_labels("raft.kill~server-1~2s.restart~server-1~12s.at~29s"), ["server-1 down"]);
    assert_eq!(band_labels("raft.kill~server-1~2s.restart~server-1~12s.at~43s"), [""; 0]);
    assert_eq!(
        band_labels("raft.kill~server-1~2s.kill~server-2~2s.pause~server-3~3s.at~5s"),
        ["2 nodes down", "server-3 paused"]
    );
    assert_eq!(band_labels("raft.gray-failure~server-2~0_5~2s.at~5s"), ["server-2 faulty"]);
    assert_eq!(band_labels("raft.isolate~server-2~2s.at~5s"), ["server-2 cut off"]);
    assert_eq!(band_labels("raft.cut~server-1~server-2~2s.slow~server-4~3~4s.at~5s"), ["link cut", "server-4 slow"]);
}
