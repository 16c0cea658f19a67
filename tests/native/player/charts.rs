//! The layout and content of the chart view.

use faultline::model::Family;
use faultline::player::{Action, ChartAction, ChartRange, ChartSeries, MAX_CHARTS, Player, TraceAction, ViewAction};
use faultline::scenario::SimAction;
use faultline::scene::{ColorRole, Dash, DisplayList, Item, Outline, Point, Target};
use faultline::sim::{Time, Value};
use faultline::views::{Chart, ChartInput, Histogram, Line, MAX_POINTS, Plot, ViewKind, charts};

use crate::shared::sim::scenario;

/// A chart of 600 by 200 pixels that spans 0 to 10 s.
fn draw_chart(chart: Chart, time: Option<Time>) -> (Plot, DisplayList) {
    let mut list = DisplayList::default();
    let chart = Chart { span: (Time::ZERO, Time(10_000_000)), ..chart };
    let input =
        ChartInput { charts: &[chart], size: (600.0, 200.0), now: Time(10_000_000), pointer: None, instant: time };
    let plots = charts(&input, &mut list);
    (plots.into_iter().next().unwrap(), list)
}

fn line(name: &str, points: &[(u64, Option<f64>)]) -> Line {
    let points = points.iter().map(|(second, value)| (Time(second * 1_000_000), *value)).collect();
    Line { name: name.to_owned(), points, steps: false }
}

/// Returns the segments of the line with this color role, from left to right.
fn line_segments(list: &DisplayList, color: ColorRole, dash: Dash) -> Vec<(f32, f32, f32, f32)> {
    let mut segments = Vec::new();
    for item in &list.live.items {
        if let Item::Polyline { start, len, pen } = item
            && (pen.ink, pen.dash) == (color, dash)
        {
            let points = list.live.points_of(*start, *len);
            segments.extend(points.windows(2).map(|ends| (ends[0].x, ends[0].y, ends[1].x, ends[1].y)));
        }
    }
    segments
}

#[test]
fn a_line_runs_through_its_values_and_has_gaps_where_there_are_none() {
    let first = line("p50", &[(0, Some(0.0)), (2, Some(100.0)), (4, None), (6, Some(50.0)), (10, Some(50.0))]);
    let second = line("p99", &[(0, Some(80.0)), (10, Some(80.0))]);
    let (plot, list) = draw_chart(Chart { lines: vec![first, second], ..Chart::default() }, None);
    assert_eq!(plot.top, 100.0);
    let (low, high) = (plot.low, plot.high);
    let width = high.x - low.x;
    let segments = line_segments(&list, ColorRole::Family(Family::Edge), Dash::Solid);
    let expected = [
        (low.x, high.y, low.x + width * 0.2, low.y),
        (low.x + width * 0.6, (low.y + high.y) * 0.5, high.x, (low.y + high.y) * 0.5),
    ];
    assert_eq!(segments.len(), expected.len(), "{segments:?}");
    for (segment, expected) in segments.iter().zip(&expected) {
        let offset = [segment.0 - expected.0, segment.1 - expected.1, segment.2 - expected.2, segment.3 - expected.3];
        assert!(offset.iter().all(|offset| offset.abs() < 0.1), "{segment:?}, not {expected:?}");
    }
    // The second line is dashed, so it is distinguishable without color.
    assert_eq!(line_segments(&list, ColorRole::Warn, Dash::Dashed).len(), 1);
}

#[test]
fn hovering_over_a_chart_shows_the_values_at_that_time() {
    let chart = Chart {
        unit: " ms",
        lines: vec![line("p50", &[(2, Some(12.0)), (4, Some(31.0)), (6, None)])],
        faults: vec![Time(5_000_000)],
        ..Chart::default()
    };
    let texts_at = |time: u64| {
        let (_, list) = draw_chart(chart.clone(), Some(Time(time)));
        let texts: Vec<String> = list.live.texts.iter().chain(&list.over.texts).map(|text| text.text.clone()).collect();
        texts
    };
    // A window's values are plotted at its end and describe the time before it.
    assert!(texts_at(3_000_000).contains(&"31.0 ms".to_owned()) && texts_at(3_000_000).contains(&"3.000 s".to_owned()));
    assert!(texts_at(2_000_000).contains(&"12.0 ms".to_owned()));
    assert!(texts_at(5_000_000).contains(&"–".to_owned()), "a window without samples shows a dash");
    let (plot, list) = draw_chart(chart.clone(), Some(Time(3_000_000)));
    let axis = plot.axis.unwrap();
    let count_vertical = |x: f32, items: &[Item], color: ColorRole| {
        let at = |item: &&Item| matches!(item, Item::Line { from, to, pen } if pen.ink == color && from.x == to.x && (from.x - x).abs() < 0.1);
        items.iter().filter(at).count()
    };
    assert_eq!(count_vertical(axis.x(Time(3_000_000)), &list.over.items, ColorRole::Focus), 1);
    assert_eq!(count_vertical(axis.x(Time(5_000_000)), &list.live.items, ColorRole::Warn), 1, "the fault");
}

#[test]
fn histogram_heights_match_the_counts() {
    let bins = vec![(1.0, 10.0, 5), (10.0, 100.0, 20), (100.0, 1_000.0, 0), (1_000.0, 10_000.0, 10)];
    let histogram = Histogram { bins, marks: vec![("p50", 100.0)] };
    let (plot, list) = draw_chart(Chart { spread: Some(histogram), ..Chart::default() }, None);
    assert!(plot.axis.is_none(), "a histogram has no time axis");
    let quarter = (plot.high.x - plot.low.x) / 4.0;
    let bars: Vec<(f32, f32)> = list
        .live
        .items
        .iter()
        .filter_map(|item| match item {
            Item::Shape { outline: Outline::Rect { at, height, .. }, .. } => Some((at.x, *height)),
            _ => None,
        })
        .collect();
    let full_height = plot.high.y - plot.low.y;
    let expected = [(0.0, 0.25), (1.0, 1.0), (3.0, 0.5)];
    assert_eq!(bars.len(), 3, "an empty bin has no bar");
    for ((x, height), (index, fraction)) in bars.iter().zip(expected) {
        assert!(
            (x - plot.low.x - index * quarter).abs() < 1.0 && (height - fraction * full_height).abs() < 0.1,
            "{x} {height}"
        );
    }
    let mark =
        |item: &&Item| matches!(item, Item::Line { from, .. } if (from.x - plot.low.x - 2.0 * quarter).abs() < 0.1);
    assert_eq!(list.live.items.iter().filter(mark).count(), 1, "the median lies between the second and third bins");
}

#[test]
fn charts_fit_the_canvas_without_overlapping() {
    let chart = Chart { span: (Time::ZERO, Time(10_000_000)), ..Chart::default() };
    let many = vec![chart; 5];
    let mut list = DisplayList::default();
    let input = ChartInput { charts: &many, size: (1_000.0, 300.0), now: Time::ZERO, pointer: None, instant: None };
    let plots = charts(&input, &mut list);
    for (index, plot) in plots.iter().enumerate() {
        assert!(plot.low.x >= 0.0 && plot.high.x <= 1_000.0 && plot.high.y <= 300.0 && plot.high.y > plot.low.y);
        let middle = Point::new((plot.low.x + plot.high.x) * 0.5, (plot.low.y + plot.high.y) * 0.5);
        let containing: Vec<usize> = (0..plots.len()).filter(|other| plots[*other].contains(middle)).collect();
        assert_eq!(containing, [index]);
    }
}

// In the player.

const VIEW_SIZE: (f32, f32) = (1_000.0, 240.0);

/// Seeks to this second and plots only this series.
fn plot_only(player: &mut Player, second: u64, plotted: &[ChartSeries]) -> Vec<Chart> {
    player.dispatch(Action::Pause);
    player.dispatch(Action::Seek(Time(second * 1_000_000)));
    for other in player.plotted() {
        player.dispatch(Action::Look(ViewAction::Chart(ChartAction::Plot(other))));
    }
    for series in plotted {
        player.dispatch(Action::Look(ViewAction::Chart(ChartAction::Plot(*series))));
    }
    player.charts()
}

#[test]
fn losses_by_reason_sum_to_the_total() {
    let mut player = Player::new(scenario("chat")).unwrap();
    player.dispatch(Action::Seek(Time(2_000_000)));
    for (name, pause) in [("sender-1", false), ("gateway-1", true)] {
        let node = name.to_owned();
        player.dispatch(Action::Act(if pause {
            SimAction::Pause { node }
        } else {
            SimAction::Kill { node, disk: false }
        }));
    }
    player.dispatch(Action::Act(SimAction::Cut {
        between: ("client-1".to_owned(), "gateway-2".to_owned()),
        one_way: false,
    }));
    let charts = plot_only(&mut player, 9, &[ChartSeries::Losses, ChartSeries::Wire]);
    let lost = charts[1].lines.iter().find(|line| line.name == "lost").unwrap();
    assert!(charts[0].lines.len() >= 2, "there are several drop reasons: {:?}", charts[0].lines);
    assert!(lost.points.iter().filter_map(|point| point.1).sum::<f64>() > 10.0);
    for (at, total) in &lost.points {
        let value_at =
            |line: &Line| line.points.iter().find(|point| point.0 == *at).and_then(|point| point.1).unwrap_or(0.0);
        let reasons: f64 = charts[0].lines.iter().map(value_at).sum();
        assert!((reasons - total.unwrap_or(0.0)).abs() < 1e-9, "{reasons} of {total:?} at {at}");
    }
    assert!(charts.iter().all(|chart| !chart.faults.is_empty()), "faults are marked");
}

#[test]
fn parameter_and_setting_changes_are_plotted() {
    let mut player = Player::new(scenario("chat")).unwrap();
    let index =
        player.timeline().document().dials.iter().position(|parameter| parameter.title == "Message rate per client");
    let index = index.expect("a known parameter");
    let field = player.timeline().document().dials[index].field.clone();
    let client = player.timeline().run().world.find("client-3").unwrap();
    for (second, value) in [(2, 3.0), (4, 0.5)] {
        player.dispatch(Action::Seek(Time(second * 1_000_000)));
        player.dispatch(Action::Turn(index, Value::Number(value)));
    }
    player.dispatch(Action::Select(Some(Target::Node(client))));
    player.dispatch(Action::Pause);
    player.dispatch(Action::Seek(Time(6_000_000)));
    let plottable = player.plottable().into_iter();
    let setting = plottable
        .map(|(plotted, _)| plotted)
        .find(|series| matches!(series, ChartSeries::Setting(_, name) if *name == field));
    let charts = plot_only(&mut player, 6, &[ChartSeries::Dial(index), setting.unwrap()]);
    for chart in &charts {
        let line = &chart.lines[0];
        let values: Vec<(u64, f64)> =
            line.points.iter().map(|point| (point.0.0 / 1_000_000, point.1.unwrap())).collect();
        assert_eq!(values, [(0, 1.5), (2, 3.0), (4, 0.5), (6, 0.5)], "{}", chart.title);
        assert!(line.steps);
    }
}

#[test]
fn a_histogram_counts_every_value_once() {
    let mut player = Player::new(scenario("chat")).unwrap();
    let charts = plot_only(&mut player, 12, &[ChartSeries::Values("delivery")]);
    let total = player.timeline().run().metrics.total("delivery").expect("the metric has samples");
    let histogram = charts[0].spread.as_ref().expect("a distribution");
    assert_eq!(histogram.bins.iter().map(|bin| bin.2).sum::<u64>(), total.count);
    assert!(histogram.bins.windows(2).all(|pair| (pair[0].1 - pair[1].0).abs() < 1e-9), "bins are contiguous");
    let (_, median) = histogram.marks[0];
    let below: u64 = histogram.bins.iter().filter(|bin| bin.1 <= median).map(|bin| bin.2).sum();
    let above: u64 = histogram.bins.iter().filter(|bin| bin.0 >= median).map(|bin| bin.2).sum();
    assert!(below * 2 <= total.count && above * 2 <= total.count, "{below} below, {above} above of {}", total.count);
}

#[test]
fn plotted_points_are_limited_to_what_is_visible() {
    let mut player = Player::new(scenario("chat")).unwrap();
    player.dispatch(Action::Seek(Time(5_000_000)));
    let series: Vec<ChartSeries> = player.plottable().into_iter().map(|(plotted, _)| plotted).collect();
    assert!(series.len() > MAX_CHARTS);
    let charts = plot_only(&mut player, 5, &series);
    assert_eq!(charts.len(), MAX_CHARTS);
    assert_eq!(player.plotted(), series[series.len() - MAX_CHARTS..]);
    // A run with more samples than pixels is downsampled to the visible resolution.
    player.dispatch(Action::Look(ViewAction::Chart(ChartAction::Back(ChartRange::All))));
    player.dispatch(Action::Seek(Time(400_000_000)));
    // A long seek takes several frames.
    for _ in 0..200 {
        player.frame(0.0);
    }
    for chart in plot_only(&mut player, 400, &[ChartSeries::Wire, ChartSeries::Percentiles("delivery")]) {
        let points = chart.lines.iter().map(|line| line.points.len()).max().expect("lines");
        assert!((200..=MAX_POINTS).contains(&points), "{points} points");
    }
}

#[test]
fn the_hovered_time_shows_in_every_view() {
    let mut player = Player::new(scenario("chat")).unwrap();
    player.dispatch(Action::Pause);
    player.dispatch(Action::Seek(Time(3_000_000)));
    let count_cursors = |player: &mut Player, kind: ViewKind| {
        let mut list = DisplayList::default();
        player.draw_view(kind, VIEW_SIZE, &mut list);
        let focus = |item: &&Item| matches!(item, Item::Line { from, to, pen } if pen.ink == ColorRole::Focus && from.x == to.x);
        list.over.items.iter().filter(focus).count()
    };
    let kinds = [ViewKind::SpaceTime, ViewKind::Charts];
    assert_eq!(kinds.map(|kind| count_cursors(&mut player, kind) > 0), [false, false]);
    player.dispatch(Action::Look(ViewAction::Chart(ChartAction::Step(-1))));
    assert_eq!(player.hovered_time(), Some(Time(2_800_000)), "a step is 1% of the 20 s range");
    assert_eq!(kinds.map(|kind| count_cursors(&mut player, kind) > 0), [true, true]);
    // The trace shows it only if it is within the displayed interval.
    count_cursors(&mut player, ViewKind::Trace);
    let axis = player.trace_layout().axis.clone();
    let middle = Point::new((axis.left + axis.right) * 0.5, 100.0);
    player.dispatch(Action::Look(ViewAction::Trace(TraceAction::Point(Some(middle)))));
    assert_eq!(player.hovered_time(), Some(axis.at(middle.x)));
    assert_eq!(
        [ViewKind::SpaceTime, ViewKind::Charts, ViewKind::Trace].map(|kind| count_cursors(&mut player, kind) > 0),
        [true; 3]
    );
}
