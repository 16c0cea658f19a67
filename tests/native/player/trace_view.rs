//! The layout and content of the trace and chart views, mostly on synthetic runs.

use std::rc::Rc;

use faultline::common::request::{Message as Asked, RequestMeta};
use faultline::model::{Family, Message, Record, RecordKind, World};
use faultline::player::{Action, ChartAction, ChartRange, ChartSeries, MAX_CHARTS, Player, TraceAction, ViewAction};
use faultline::scenario::{Run, SimAction, builtin};
use faultline::scene::{ColorRole, Dash, DisplayList, Item, Outline, Pen, Point, Target};
use faultline::sim::{DropReason, Micros, NodeId, RecordId, Time, Value};
use faultline::trace::Log;
use faultline::trace::causal_graph::CausalGraph;
use faultline::trace::spans::{TimeCategory, spans};
use faultline::views::requests::{MAX_REQUESTS, MAX_ROWS, Request, path, requests, rows, time_by_category};
use faultline::views::{
    Chart, ChartInput, Histogram, Line, MAX_POINTS, Plot, ROW_HEIGHT, TraceGeometry, TraceInput, TraceOptions,
    ViewKind, charts, waterfall,
};

const SIZE: (f32, f32) = (1_200.0, 400.0);

/// Returns the chat scenario at time 0, which supplies node names and kinds.
fn world() -> World {
    Run::new(Rc::new(builtin("chat").expect("it is there")), 1).expect("it has no problems").world
}

fn node(world: &World, name: &str) -> NodeId {
    world.find(name).expect("it is there")
}

fn request_message() -> Message {
    Asked::Request { attempt: 1, about: RequestMeta::default() }.into()
}

fn response_message() -> Message {
    Asked::Response { attempt: 1 }.into()
}

/// Builds synthetic records, each from its number, time in milliseconds, cause and node.
struct LogBuilder<'a> {
    world: &'a World,
    log: Log,
    last: u64,
}

impl LogBuilder<'_> {
    fn push(&mut self, ms: u64, cause: u64, name: &str, kind: RecordKind) -> u64 {
        self.last += 1;
        let node = node(self.world, name);
        let record = Record {
            id: RecordId(self.last),
            at: Time(ms * 1_000),
            cause: RecordId(cause),
            node,
            before: None,
            what: kind,
        };
        self.log.push(record);
        self.last
    }
    fn start_request(&mut self, ms: u64, name: &str) -> u64 {
        self.push(ms, 0, name, RecordKind::Timer { name: "write" })
    }
    fn send(&mut self, ms: u64, cause: u64, (from, to): (&str, &str), message: Message) -> u64 {
        let to = node(self.world, to);
        self.push(ms, cause, from, RecordKind::Sent { to, message, due: Time((ms + 20) * 1_000) })
    }
    fn arrive(&mut self, ms: u64, sent: u64, (from, to): (&str, &str), message: Message) -> u64 {
        let from = node(self.world, from);
        self.push(ms, sent, to, RecordKind::Arrived { from, message, waiting: 0 })
    }
}

/// A client calls a gateway, which queues the request for 5 ms, works for 10 ms and calls two senders. One call is
/// lost, and the other's response goes to the client: 100 ms in total, 85 ms of it on the network.
fn sample_trace<'a>(world: &'a World) -> LogBuilder<'a> {
    let mut builder = LogBuilder { world, log: Log::default(), last: 0 };
    let (route, onward, lost) = (("client-1", "gateway-1"), ("gateway-1", "sender-1"), ("gateway-1", "sender-2"));
    let start = builder.start_request(100, "client-1");
    let sent = builder.send(100, start, route, request_message());
    let arrival = builder.arrive(120, sent, route, request_message());
    let from = node(world, "client-1");
    let served = RecordKind::Served { from, name: "Request", waited: Micros::ms(5), took: Micros::ms(10) };
    let served = builder.push(135, arrival, "gateway-1", served);
    let second = builder.send(135, served, lost, request_message());
    let first = builder.send(135, served, onward, request_message());
    let to = node(world, "sender-2");
    builder.push(145, second, "gateway-1", RecordKind::Lost { to, message: request_message(), why: DropReason::Loss });
    let sender_arrival = builder.arrive(155, first, onward, request_message());
    let reply = builder.send(155, sender_arrival, (onward.1, onward.0), response_message());
    let reply = builder.arrive(175, reply, (onward.1, onward.0), response_message());
    let client_reply = builder.send(175, reply, (route.1, route.0), response_message());
    builder.arrive(200, client_reply, (route.1, route.0), response_message());
    builder
}

/// Fixes the view to 100–200 ms, so that each pixel is a known time.
fn fixed_window() -> TraceOptions {
    TraceOptions { window: Some((Time(100_000), Time(200_000))), ..TraceOptions::default() }
}

fn draw_trace(builder: &LogBuilder, options: &TraceOptions, selected: Option<Target>) -> (TraceGeometry, DisplayList) {
    let mut list = DisplayList::default();
    let until = Time(u64::MAX);
    let (world, log) = (builder.world, &builder.log);
    let input = TraceInput { world, log, look: options, size: SIZE, until, selected, hovered: None, instant: None };
    (waterfall(&input, &mut list), list)
}

fn all_requests(builder: &LogBuilder) -> Vec<Request> {
    let graph = CausalGraph::new(builder.log.iter());
    requests(&graph, &spans(&graph), builder.world, false)
}

/// Returns the vertical edges of a row's rectangles from left to right, with their fill and outline.
fn rects_on_row(list: &DisplayList, y: f32) -> Vec<(f32, f32, Option<ColorRole>, Dash)> {
    let on_row = |item: &Item| match item {
        Item::Shape { outline: Outline::Rect { at, width, height, .. }, fill, pen } => {
            let middle = (at.y + height * 0.5 - y).abs() < 0.1 && *height < ROW_HEIGHT - 1.0;
            middle.then(|| (at.x, at.x + width, *fill, pen.map_or(Dash::Solid, |pen| pen.dash)))
        }
        _ => None,
    };
    list.live.items.iter().filter_map(on_row).collect()
}

/// Returns the vertical center of a row. The header above the rows is 37 pixels high.
fn row_center(index: usize) -> f32 {
    37.0 + (index as f32 + 0.5) * ROW_HEIGHT
}

#[test]
fn network_queueing_and_service_time_are_drawn_as_separate_spans() {
    let world = world();
    let (layout, list) = draw_trace(&sample_trace(&world), &fixed_window(), None);
    let (left, right) = (layout.axis.left, layout.axis.right);
    let x = |ms: f32| left + (ms - 100.0) / 100.0 * (right - left);
    let near = |a: f32, b: f32| (a - b).abs() < 0.1;
    let rects = rects_on_row(&list, row_center(1));
    assert_eq!(rects.len(), 2, "{rects:?}");
    assert!(near(rects[0].0, x(120.0)) && near(rects[0].1, x(125.0)), "queueing: {rects:?}");
    assert_eq!((rects[0].2, rects[0].3), (None, Dash::Dashed), "queueing is hollow and dashed");
    assert!(near(rects[1].0, x(125.0)) && near(rects[1].1, x(135.0)), "service: {rects:?}");
    assert!(matches!(rects[1].2, Some(ColorRole::Family(_))), "service is filled");
    let is_network_line = |item: &&Item| {
        matches!(item, Item::Line { from, to, pen } if pen.width == 1.6 && pen.dash == Dash::Solid
        && near(from.y, row_center(1)) && near(to.y, row_center(1)) && near(from.x, x(100.0)) && near(to.x, x(120.0)))
    };
    assert_eq!(list.live.items.iter().filter(is_network_line).count(), 1, "network time precedes queueing");
}

#[test]
fn the_critical_path_is_what_the_response_waited_for() {
    let world = world();
    let builder = sample_trace(&world);
    let graph = CausalGraph::new(builder.log.iter());
    let spans = spans(&graph);
    let request = all_requests(&builder).remove(0);
    let path = path(&graph, &spans, &request);
    let segments: Vec<(TimeCategory, u64, u64)> = path
        .iter()
        .map(|segment| (segment.leg.spent, segment.leg.from.0 / 1_000, segment.leg.until.0 / 1_000))
        .collect();
    let expected = [
        (TimeCategory::Network, 100, 120),
        (TimeCategory::Queue, 120, 125),
        (TimeCategory::Service, 125, 135),
        (TimeCategory::Network, 135, 155),
        (TimeCategory::Network, 155, 175),
        (TimeCategory::Network, 175, 200),
    ];
    assert_eq!(segments, expected);
    let totals = time_by_category(&path).map(|(_, time)| time.0 / 1_000);
    assert_eq!(totals, [85, 5, 10, 0, 0], "network, queue, service, disk, other");
    // The lost message was sent first, but is drawn below the critical path.
    let names: Vec<u64> =
        rows(&spans, request.root, &path).iter().map(|row| spans[row.span as usize].record.0).collect();
    assert_eq!(names, [1, 2, 6, 9, 11, 5]);
}

#[test]
fn the_critical_path_is_drawn_without_a_gap() {
    let world = world();
    let (layout, list) = draw_trace(&sample_trace(&world), &fixed_window(), None);
    let mut strokes: Vec<(f32, f32)> = list
        .live
        .items
        .iter()
        .filter_map(|item| match item {
            Item::Line { from, to, pen } if *pen == Pen::new(ColorRole::Text, 2.0) && from.y < 200.0 => {
                Some((from.x, to.x))
            }
            _ => None,
        })
        .collect();
    strokes.sort_unstable_by(|a, b| a.0.total_cmp(&b.0));
    assert_eq!(strokes.len(), 6);
    assert!((strokes[0].0 - layout.axis.left).abs() < 0.1 && (strokes[5].1 - layout.axis.right).abs() < 0.1);
    assert!(strokes.windows(2).all(|pair| (pair[0].1 - pair[1].0).abs() < 0.1), "{strokes:?}");
}

#[test]
fn a_lost_message_is_crossed_out_with_its_reason() {
    let world = world();
    let builder = sample_trace(&world);
    let (layout, list) = draw_trace(&builder, &fixed_window(), None);
    let x = layout.axis.left + 0.45 * (layout.axis.right - layout.axis.left);
    let label = list.live.texts.iter().find(|text| text.text == "network loss").expect("the reason");
    assert!((label.at.x - x - 9.0).abs() < 0.1 && (label.at.y - row_center(5) - 3.5).abs() < 0.1, "{label:?}");
    let is_cross = |item: &&Item| matches!(item, Item::Line { pen, .. } if *pen == Pen::new(ColorRole::Warn, 2.0));
    assert_eq!(list.live.items.iter().filter(is_cross).count(), 2, "the two lines of a cross");
    let request = all_requests(&builder).remove(0);
    assert_eq!((request.messages, request.lost, request.answered), (5, 1, Some(Time(200_000))));
    assert!(list.live.texts.iter().any(|text| text.text.contains("5 messages, 1 lost")));
}

#[test]
fn rows_can_be_hovered_and_a_message_shows_its_request() {
    let world = world();
    let mut builder = sample_trace(&world);
    let start = builder.start_request(300, "client-2");
    let route = ("client-2", "gateway-2");
    let sent = builder.send(300, start, route, request_message());
    let arrival = builder.arrive(310, sent, route, request_message());
    let client_reply = builder.send(310, arrival, (route.1, route.0), response_message());
    builder.arrive(320, client_reply, (route.1, route.0), response_message());
    let (layout, _) = draw_trace(&builder, &TraceOptions::default(), None);
    assert_eq!(layout.rows, [RecordId(sent), RecordId(client_reply)], "the last completed request is shown");
    assert_eq!(layout.requests, [RecordId(sent), RecordId(2)], "the latest request is first");
    let slowest = TraceOptions { slowest: true, ..TraceOptions::default() };
    assert_eq!(draw_trace(&builder, &slowest, None).0.requests, [RecordId(2), RecordId(sent)]);

    let inner = Some(Target::Flight(RecordId(9)));
    let (layout, list) = draw_trace(&builder, &TraceOptions::default(), inner);
    assert_eq!(layout.rows, [2, 6, 9, 11, 5].map(RecordId), "the request that the message belongs to");
    let middle = (layout.axis.left + layout.axis.right) * 0.5;
    for (index, record) in layout.rows.iter().enumerate() {
        for x in [layout.list + 20.0, middle] {
            for offset in [-7.0, 0.0, 7.0] {
                let hit = list.hit(x, row_center(index + 1) + offset, false);
                assert_eq!(hit, Some(Target::Flight(*record)), "at {x}, row {index}");
            }
        }
    }
    assert_eq!(
        list.hit(60.0, 24.0 + ROW_HEIGHT * 1.5, false),
        Some(Target::Flight(RecordId(2))),
        "the request list is clickable too"
    );
    // Selecting something else keeps the displayed trace.
    let pinned = TraceOptions { kept: Some(RecordId(1)), ..TraceOptions::default() };
    let other = Some(Target::Node(node(&world, "gateway-2")));
    assert_eq!(draw_trace(&builder, &pinned, other).0.shown, Some(RecordId(1)));
}

#[test]
fn a_pending_request_is_not_treated_as_complete() {
    let world = world();
    let mut builder = sample_trace(&world);
    let start = builder.start_request(300, "client-2");
    builder.send(300, start, ("client-2", "gateway-2"), request_message());
    let pending = all_requests(&builder);
    assert_eq!(pending.iter().map(Request::finished_at).collect::<Vec<_>>(), [Some(Time(200_000)), None]);
    assert_eq!(draw_trace(&builder, &TraceOptions::default(), None).0.shown, Some(RecordId(1)));
}

#[test]
fn trace_size_and_count_are_bounded() {
    let world = world();
    let mut builder = LogBuilder { world: &world, log: Log::default(), last: 0 };
    for index in 0..500 {
        let start = builder.start_request(index, "client-1");
        builder.send(index, start, ("client-1", "gateway-1"), request_message());
    }
    let start = builder.start_request(900, "client-1");
    for _ in 0..3_000 {
        builder.send(900, start, ("client-1", "gateway-1"), request_message());
    }
    let (layout, list) =
        draw_trace(&builder, &TraceOptions { scroll: 5_000, ..fixed_window() }, Some(Target::Flight(RecordId(1_500))));
    assert_eq!(layout.rows.len(), MAX_ROWS - 1, "the root takes one row");
    assert_eq!(layout.requests.len(), MAX_REQUESTS);
    assert!(list.hits.len() <= 2 * (layout.fit + 30), "{} hit areas", list.hits.len());
    assert!(
        list.hits.iter().any(|hit| hit.target == Target::Flight(layout.rows[MAX_ROWS - 2])),
        "the last row is visible"
    );
}

// Charts.

/// A chart of 600 by 200 pixels that spans 0 to 10 s.
fn draw_chart(chart: Chart, time: Option<Time>) -> (Plot, DisplayList) {
    let mut list = DisplayList::default();
    let chart = Chart { span: (Time::ZERO, Time(10_000_000)), ..chart };
    let input =
        ChartInput { charts: &[chart], size: (600.0, 200.0), now: Time(10_000_000), pointer: None, instant: time };
    let plots = charts(&input, &mut list);
    (plots.into_iter().next().expect("one"), list)
}

fn line(name: &str, points: &[(u64, Option<f64>)]) -> Line {
    let points = points.iter().map(|(second, value)| (Time(second * 1_000_000), *value)).collect();
    Line { name: name.to_owned(), points, steps: false }
}

/// Returns the segments of the line with this color role, from left to right.
fn line_segments(list: &DisplayList, color: ColorRole) -> Vec<(f32, f32, f32, f32)> {
    let select = |item: &Item| match item {
        Item::Line { from, to, pen } if pen.ink == color && pen.width == 1.75 => Some((from.x, from.y, to.x, to.y)),
        _ => None,
    };
    list.live.items.iter().filter_map(select).collect()
}

#[test]
fn a_line_runs_through_its_values_and_has_gaps_where_there_are_none() {
    let first = line("p50", &[(0, Some(0.0)), (2, Some(100.0)), (4, None), (6, Some(50.0)), (10, Some(50.0))]);
    let second = line("p99", &[(0, Some(80.0)), (10, Some(80.0))]);
    let (plot, list) = draw_chart(Chart { lines: vec![first, second], ..Chart::default() }, None);
    assert_eq!(plot.top, 100.0);
    let (low, high) = (plot.low, plot.high);
    let width = high.x - low.x;
    let segments = line_segments(&list, ColorRole::Family(Family::Edge));
    let expected = [
        (low.x, high.y, low.x + width * 0.2, low.y),
        (low.x + width * 0.6, (low.y + high.y) * 0.5, high.x, (low.y + high.y) * 0.5),
    ];
    assert_eq!(segments.len(), expected.len(), "{segments:?}");
    for (segments, expected) in segments.iter().zip(&expected) {
        let offset =
            [segments.0 - expected.0, segments.1 - expected.1, segments.2 - expected.2, segments.3 - expected.3];
        assert!(offset.iter().all(|offset| offset.abs() < 0.1), "{segments:?}, not {expected:?}");
    }
    // The second line is evenly dashed, so it is distinguishable without color.
    let dashes = line_segments(&list, ColorRole::Warn);
    assert!(dashes.len() > 40, "{} dashes", dashes.len());
    assert!(dashes.iter().all(|(from, _, to, _)| to - from <= 5.01), "no segment is longer than a dash");
    let dash_length: f32 = dashes.iter().map(|(from, _, to, _)| to - from).sum();
    assert!((dash_length / width - 5.0 / 9.0).abs() < 0.02, "{dash_length} of {width}");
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
    let axis = plot.axis.expect("it has one");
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
    assert_eq!(list.over.items.iter().filter(mark).count(), 1, "the median lies between the second and third bins");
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

fn chat_player() -> Player {
    Player::new(Rc::new(builtin("chat").expect("it is there"))).expect("it has no problems")
}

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
    let mut player = chat_player();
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
    let lost = charts[1].lines.iter().find(|line| line.name == "lost").expect("it is counted");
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
    let mut player = chat_player();
    let index =
        player.timeline().document().dials.iter().position(|parameter| parameter.title == "Message rate per client");
    let index = index.expect("there is such a dial");
    let field = player.timeline().document().dials[index].field.clone();
    let client = player.timeline().run().world.find("client-3").expect("it is there");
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
    let charts = plot_only(&mut player, 6, &[ChartSeries::Dial(index), setting.expect("it can be plotted")]);
    for chart in &charts {
        let line = &chart.lines[0];
        let values: Vec<(u64, f64)> =
            line.points.iter().map(|point| (point.0.0 / 1_000_000, point.1.expect("it was set"))).collect();
        assert_eq!(values, [(0, 1.5), (2, 3.0), (4, 0.5), (6, 0.5)], "{}", chart.title);
        assert!(line.steps);
    }
}

#[test]
fn a_histogram_counts_every_value_once() {
    let mut player = chat_player();
    let charts = plot_only(&mut player, 12, &[ChartSeries::Values("delivery")]);
    let total = player.timeline().run().metrics.total("delivery").expect("it is measured");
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
    let mut player = chat_player();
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
    let mut player = chat_player();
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

#[test]
fn the_displayed_trace_stays_long_enough_to_read() {
    let mut player = chat_player();
    let (mut displayed, mut list) = (Vec::new(), DisplayList::default());
    // Play for 20 s at 40 frames per second.
    for _ in 0..800 {
        player.frame(0.025);
        player.draw_view(ViewKind::Trace, VIEW_SIZE, &mut list);
        displayed.extend(player.trace_layout().shown);
        displayed.dedup();
    }
    assert!((5..=12).contains(&displayed.len()), "{} requests shown in 20 s", displayed.len());
    player.dispatch(Action::Pause);
    player.draw_view(ViewKind::Trace, VIEW_SIZE, &mut list);
    assert_eq!(player.trace_layout().shown.as_ref(), displayed.last(), "pausing keeps the displayed trace");
    player.dispatch(Action::Look(ViewAction::Trace(TraceAction::Request(1))));
    player.draw_view(ViewKind::Trace, VIEW_SIZE, &mut list);
    assert_ne!(player.trace_layout().shown.as_ref(), displayed.last());
    let rows = player.trace_layout().rows.clone();
    for _ in 0..rows.len() + 3 {
        player.dispatch(Action::Look(ViewAction::Trace(TraceAction::Row(1))));
        player.draw_view(ViewKind::Trace, VIEW_SIZE, &mut list);
        let Some(selected @ Target::Flight(_)) = player.view().selected else { panic!("no row is selected") };
        assert!(list.hits.iter().any(|hit| hit.target == selected), "the selected row is visible");
    }
    assert_eq!(player.view().selected, rows.last().map(|record| Target::Flight(*record)));
}
