//! The layout and content of the trace view, mostly on synthetic runs.

use faultline::common::request::{Message as RequestMessage, RequestMeta};
use faultline::model::{Message, Record, RecordKind, World};
use faultline::player::{Action, Player, TraceAction, ViewAction};
use faultline::scenario::Run;
use faultline::scene::{ColorRole, Dash, DisplayList, Item, Outline, Pen, Target};
use faultline::sim::{DropReason, Micros, NodeId, RecordId, Time};
use faultline::trace::Log;
use faultline::trace::causal_graph::CausalGraph;
use faultline::trace::spans::{TimeCategory, spans};
use faultline::views::requests::{MAX_REQUESTS, MAX_ROWS, Request, path, requests, rows, time_by_category};
use faultline::views::{ROW_HEIGHT, TraceGeometry, TraceInput, TraceOptions, ViewKind, waterfall};

use crate::shared::sim::scenario;

const SIZE: (f32, f32) = (1_200.0, 400.0);
const VIEW_SIZE: (f32, f32) = (1_000.0, 240.0);

/// Returns the chat scenario at time 0, which supplies node names and kinds.
fn world() -> World {
    Run::new(scenario("chat"), 1).unwrap().world
}

fn node(world: &World, name: &str) -> NodeId {
    world.find(name).unwrap()
}

fn request_message() -> Message {
    RequestMessage::Request { attempt: 1, about: RequestMeta::default() }.into()
}

fn response_message() -> Message {
    RequestMessage::Response { attempt: 1 }.into()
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

#[test]
fn the_displayed_trace_stays_long_enough_to_read() {
    let mut player = Player::new(scenario("chat")).unwrap();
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
