//! Deprecated aliases of the methods that were renamed after release 0.1.0.

use std::rc::Rc;

use crate::check::LinearizabilityCheck;
use crate::check::linear::EventType;
use crate::common::backoff::{Backoff, Jitter};
use crate::common::balancing::{BalancingConfig, BalancingRule, BreakerTransition, ServerSelector};
use crate::common::chat_log::{ChatLog, ChatLogs};
use crate::common::chat_store::ChatStore;
use crate::common::health::FailureDetector;
use crate::common::kv::{Message, Op};
use crate::common::post::Post;
use crate::common::rpc::RpcClient;
use crate::common::state_machine::{Command, OpResult, StateMachine};
use crate::common::token_bucket::TokenBucket;
use crate::editor::{Category, CheckEntry, Editor, FormRow, LineError, RunNames, Section};
use crate::link::ViewState;
use crate::model::writes::{CompletedRead, HistoryPosition, WriteTracker};
use crate::model::{Inconclusive, KindInfo, OverallVerdict, Record, World};
use crate::player::{
    Action, Animation, AnimationSpec, ChartRange, EmbedStatus, LogCategory, LogRow, MenuEntry, Player, StopKind,
};
use crate::scenario::schema::Reader;
use crate::scenario::{
    CheckRule, Document, EvalContext, FaultKind, Problem, Run, RunPosition, SimAction, UnresolvedAction,
};
use crate::scene::{Aspect, DisplayList, Layout, MapArea, Plan, Point, Target};
use crate::sim::{
    BlockList, Clock, Component, ComponentFactory, Context, Dist, DropReason, EventQueue, ItemId, Link, Machine,
    MemoryUsage, Micros, NodeChange, NodeId, NodeNames, PackedEvent, Payload, Port, RecordId, RecordKind, Recorder,
    RngStream, Shares, SortedMap, Template, Time, Value, Zones,
};
use crate::systems;
use crate::systems::aircraft::protocol::{RoundBuffer, SampleOutcome};
use crate::systems::body::protocol::{Content, Substance, Tissue};
use crate::systems::chain::protocol::master::Master;
use crate::systems::chain::protocol::{ChainConfig, ChainPort, Output};
use crate::systems::chat::protocol::RejectReason;
use crate::systems::chat::view_service::ViewService;
use crate::systems::clock_sync::protocol::{Reading, Sample};
use crate::systems::crdt::protocol::{State, Values};
use crate::systems::election::protocol::{ElectionPort, Elector, HandlerEnv};
use crate::systems::generals::protocol::{Battle, Order};
use crate::systems::gossip::protocol::{GossipConfig, GossipEvent, Site, Timer, Write};
use crate::systems::internet::distance_vector::RouteChange;
use crate::systems::internet::tcp::{DuplicatePolicy, Receiver};
use crate::systems::lease::protocol::{LeaseConfig, Service};
use crate::systems::log::protocol::LogRecord;
use crate::systems::log::protocol::consumer::Consumer;
use crate::systems::log::protocol::group::GroupCoordinator;
use crate::systems::logical_clocks::clocks::VectorClock;
use crate::systems::logical_clocks::protocol::{
    Auditor, BranchDisk, Comparison, EventOrdering, JournalEntry, Recording,
};
use crate::systems::membership::phi::Window;
use crate::systems::membership::swim::{Incarnation, MemberStatus, MemberUpdate, MembershipList, Piggyback, Swim};
use crate::systems::merkle::protocol::AntiEntropyConfig;
use crate::systems::mmo::handover::{Avatar, Handover, PlayerEvent};
use crate::systems::operations::telemetry::RequestCounters;
use crate::systems::paxos::protocol::{PaxosConfig, PaxosPort};
use crate::systems::pbft::protocol::Client;
use crate::systems::primary_backup::protocol::ReplicaConfig;
use crate::systems::primary_backup::protocol::manager::Manager;
use crate::systems::quorum::protocol::{Node, NodeConfig, Store, Version};
use crate::systems::raft::protocol::{Entry, Log, RaftConfig, RaftPort};
use crate::systems::recorded::process::{Operation, Script, ScriptEvent};
use crate::systems::saga::protocol::{CompensationPolicy, ServiceAction};
use crate::systems::scaling::coherence::Directory;
use crate::systems::telephone::protocol::Exchange;
use crate::systems::traffic::caching::{Cache, CachePolicy, Lookup, Waiter};
use crate::systems::two_phase::protocol::Coordinator;
use crate::systems::voting::protocol::MidValueSelector;
use crate::timeline::{
    BranchId, Counterexample, Cursor, FaultSearch, Highlights, MarkTrack, Moment, SavedBranch, SuspendedTimeline,
    TimedAction, Timeline,
};
use crate::trace::causal_graph::CausalGraph;
use crate::trace::clocks::{Clocks, Timestamp};
use crate::trace::spans::{Span, TimeCategory};
use crate::trace::{Freshness, Metrics, StalenessTracker, Stat, Summary};
use crate::views::requests::Request;
use crate::views::{Plot, SpaceTimeOptions, TraceGeometry, TraceOptions, ViewKind};

/// Defines a deprecated method that calls the new one, for each `old => new[generics](arguments) -> output;`.
macro_rules! renamed {
    ($($old:ident => $new:ident $([$($generics:tt)*])? ($($arg:ident: $type:ty),*) $(-> $out:ty)?;)*) => {$(
        #[doc(hidden)]
        #[deprecated = concat!("renamed to `", stringify!($new), "`")]
        pub fn $old $(<$($generics)*>)? ($($arg: $type),*) $(-> $out)? {
            Self::$new($($arg),*)
        }
    )*};
}

impl EventType {
    #[deprecated(note = "renamed to `NAMES`")]
    pub const WORDS: &'static [(&'static str, EventType)] = Self::NAMES;
}

impl LinearizabilityCheck {
    renamed! {
        of_a_beginning => truncated(self: Self) -> LinearizabilityCheck;
    }
}

impl Backoff {
    renamed! {
        pause => full_jitter(self: &Self, attempt: u32, rng: &mut RngStream) -> Micros;
        wait => delay(self: &Self, jitter: Jitter, attempt: u32, previous: Micros, rng: &mut RngStream) -> Micros;
    }
}

impl ChatStore {
    renamed! {
        weigh => add_memory_usage(self: &Self, usage: &mut MemoryUsage);
    }
}

impl TokenBucket {
    renamed! {
        gain => refill(self: &mut Self, now: Time, rate: u64, capacity: u64);
        give => deposit(self: &mut Self, thousandths: u64);
    }
}

impl RpcClient {
    renamed! {
        held => queued(self: &Self) -> usize;
        under_way_to => in_flight_to(self: &Self, to: NodeId) -> usize;
    }
}

impl ServerSelector {
    renamed! {
        judge => record_result(
            self: &mut Self, config: &BalancingConfig, id: NodeId, now: Time, succeeded: bool
        ) -> Option<BreakerTransition>;
        know => set_servers(self: &mut Self, servers: impl Iterator<Item = NodeId> + Clone) -> bool;
        may => has_available(self: &Self, rule: BalancingRule<'_>, now: Time) -> bool;
        took => record_latency(self: &mut Self, config: &BalancingConfig, id: NodeId, now: Time, duration: Micros);
        turn_ring => ensure_ring(self: &mut Self, virtual_nodes: u32) -> bool;
        under_way => in_flight(self: &Self, id: NodeId) -> u32;
        weigh => set_weight(self: &mut Self, id: NodeId, weight: u32);
    }
}

impl FailureDetector {
    renamed! {
        hear => on_heartbeat(self: &mut Self, now: Time);
    }
}

impl ChatLog {
    renamed! {
        knows => has_seen(self: &Self, item: ItemId) -> bool;
        lacks_earlier => has_gap_before(self: &Self, post: &Post, floor: u64) -> bool;
        settle => mark_durable(self: &mut Self, seq: u64);
        settled => durable_seq(self: &Self) -> u64;
    }
}

impl ChatLogs {
    renamed! {
        weigh => add_memory_usage(self: &Self, usage: &mut MemoryUsage);
        weigh_tables => add_table_memory_usage(self: &Self, usage: &mut MemoryUsage);
    }
}

impl OpResult {
    renamed! {
        answer => to_response(self: Self, number: u64) -> Message;
    }
}

impl StateMachine {
    renamed! {
        weigh => add_memory_usage(self: &Rc<Self>, usage: &mut MemoryUsage);
    }
}

impl Editor {
    renamed! {
        about => general_form(self: &Self, run_names: &RunNames) -> Option<FormRow>;
        again => restore(document: Rc<Document>, saved: &str) -> Editor;
        aside => earlier_drafts(self: &Self) -> impl Iterator<Item = &Rc<Document>>;
        begun => has_draft(self: &Self) -> bool;
        called => breadcrumb(self: &Self, path: &str) -> String;
        kept => save(self: &Self) -> String;
        loose => has_syntax_error(self: &Self) -> bool;
        mistakes => line_errors(self: &Self) -> Vec<LineError>;
        shelves => component_catalog(self: &Self, search: &str) -> Vec<Category>;
        typed => input_text['a](self: &'a Self, path: &str, stored: &'a str) -> &'a str;
        vows => check_catalog(self: &Self, search: &str) -> Vec<CheckEntry>;
        ways => can_undo_redo(self: &Self) -> (bool, bool);
    }
}

impl Section {
    renamed! {
        holds => contains(self: &Self, path: &str) -> bool;
    }
}

impl ViewState {
    renamed! {
        alone => without_history(self: Self) -> ViewState;
    }
}

impl CompletedRead<'_> {
    renamed! {
        old => stale_since(self: &Self) -> Option<HistoryPosition>;
    }
}

impl WriteTracker {
    renamed! {
        see => observe(self: &mut Self, record: &Record) -> Option<CompletedRead<'_>>;
        weigh => add_memory_usage(self: &Self, usage: &mut MemoryUsage);
    }
}

impl KindInfo {
    renamed! {
        by_hand => is_placeable(self: &Self) -> bool;
        usual => default_template(self: &Self, name: &str) -> Template<crate::model::Message>;
    }
}

impl StopKind {
    renamed! {
        none => none_label(self: Self) -> String;
    }
}

impl Player {
    renamed! {
        opening => open_default() -> Result<Player, Problem>;
        touched => is_modified(self: &Self) -> bool;
        asked => run_command(self: &mut Self, name: &str, argument: &str, own_link: &str) -> Result<(), String>;
        become_player => replace_with(self: &mut Self, player: Player);
        charted_at => chart_time_at(self: &Self, at: Point) -> Option<Time>;
        charts_back => chart_range(self: &Self) -> ChartRange;
        chosen => selected_nodes(self: &Self) -> Vec<NodeId>;
        done_by_hand => user_action_count(self: &Self) -> usize;
        film => animation(self: &Self, spec: AnimationSpec) -> Result<Animation, String>;
        hasten => advance_seek(self: &mut Self) -> bool;
        hunting => search_status(self: &Self) -> Option<String>;
        hunts => is_searching(self: &Self) -> bool;
        instant => hovered_time(self: &Self) -> Option<Time>;
        instant_at => diagram_time_at(self: &Self, x: f32) -> Option<Time>;
        journey => seek_progress(self: &Self) -> Option<(f64, Time)>;
        known => editor_suggestions(self: &Self) -> RunNames;
        learnt => completed_task_count(self: &Self) -> usize;
        lectures => is_autoplaying(self: &Self) -> bool;
        length => time_bar_end(self: &Self) -> Time;
        look => space_time_options(self: &Self) -> &SpaceTimeOptions;
        moment_of_broken => share_violation(self: &Self, index: usize) -> Option<(Moment, ViewState)>;
        next_broken => next_violation(self: &Self) -> Option<(usize, Time)>;
        picture => draw_image(self: &mut Self, view: Option<ViewKind>, list: &mut DisplayList) -> crate::scene::View;
        place_in_time => diagram_x_of(self: &Self, at: Time) -> f32;
        place_of => node_position(self: &Self, id: NodeId) -> Option<Point>;
        show => apply_display_state(self: &mut Self, display: &ViewState);
        shown => display_state(self: &Self) -> ViewState;
        standing => embed_status(self: &Self, since: Time) -> EmbedStatus;
        stop => jump_target(self: &Self) -> StopKind;
        tick_again => restore_progress(self: &mut Self, stored: &str);
        ticked => is_task_complete(self: &Self, step: usize, task: usize) -> bool;
        ticks => serialize_progress(self: &Self) -> String;
        trace_look => trace_options(self: &Self) -> &TraceOptions;
        traced => trace_layout(self: &Self) -> &TraceGeometry;
    }
}

impl LogRow {
    renamed! {
        rest => text_without_node(self: &Self) -> &str;
    }
}

impl LogCategory {
    renamed! {
        is_story => is_notable(self: Self) -> bool;
    }
}

impl MenuEntry {
    renamed! {
        chosen => action_or_notice(self: &Self) -> Action;
    }
}

impl SimAction {
    renamed! {
        carry_out => apply(
            self: &Self, document: &Document, world: &mut World, records: &mut Vec<Record>
        ) -> Result<(), String>;
        message_in => describe_message(self: &Self, world: &World) -> Option<String>;
        with => with_delay_and_loss(self: Self, new_delay: Option<Dist>, new_loss: Option<f64>) -> SimAction;
        words => describe(self: &Self) -> String;
        words_with => describe_with(self: &Self, message: Option<&str>) -> String;
    }
}

impl UnresolvedAction {
    renamed! {
        now => resolve(self: &Self, world: &World) -> Result<SimAction, String>;
        turns => parameter_change(self: &Self) -> Option<(&str, Value)>;
    }
}

impl Document {
    renamed! {
        lone_name => standalone_name(self: &Self, kind: &str) -> String;
    }
}

impl FaultKind {
    renamed! {
        acts => actions(self: Self, node: &str, inject: bool) -> Vec<SimAction>;
    }
}

impl CheckRule {
    renamed! {
        besides => strip_title['a](self: &Self, message: &'a str) -> &'a str;
        promise => description(self: &Self) -> String;
        worded => has_description(self: &Self) -> bool;
    }
}

impl Run {
    renamed! {
        broken => violation_count(self: &Self) -> u64;
        broken_checks => violated_check_count(self: &Self) -> usize;
        doubt => inconclusive_reason(self: &Self, check: &str) -> Option<Inconclusive>;
        doubts => inconclusive_checks(self: &Self) -> impl Iterator<Item = (&str, Inconclusive)>;
        given => fired_triggers(self: &Self) -> &[(usize, Time)];
        judged => outcome(self: &Self) -> OverallVerdict;
        kept => snapshot(self: &mut Self) -> Run;
        learnt => is_task_complete(self: &Self, step: usize, task: usize) -> bool;
        pass_over => count_skipped_step(self: &mut Self);
        read => open_lesson_step(self: &mut Self, step: usize, from: RunPosition);
        rest_at => advance_clock(self: &mut Self, until: Time);
        surroundings => eval_context(self: &Self) -> EvalContext<'_>;
        taken_up => restore(self: &Self) -> Run;
        weight => estimated_size(self: &Self) -> MemoryUsage;
    }
}

impl Reader {
    renamed! {
        wrong => report(self: &mut Self, message: &str);
    }
}

impl Layout {
    renamed! {
        patches => map_areas(self: &Self) -> &[MapArea];
        place => position(self: &Self, id: NodeId) -> Option<Point>;
    }
}

impl Plan {
    renamed! {
        of => from_document(document: &Document) -> Plan;
    }
}

impl DisplayList {
    renamed! {
        standing => hit_node_or_link(self: &Self, x: f32, y: f32, touch: bool) -> Option<Target>;
    }
}

impl Point {
    renamed! {
        towards => offset(self: Self, dx: f32, dy: f32, scale: f32) -> Point;
    }
}

impl crate::scene::View {
    renamed! {
        form => aspect(self: &Self) -> Aspect;
    }
}

impl<'a, C: Component> Context<'a, C> {
    renamed! {
        fact => emit(self: &mut Self, event: <C::Message as Payload>::Fact);
    }
}

impl<T> BlockList<T> {
    renamed! {
        held => iter_stored(self: &Self) -> impl Iterator<Item = &T>;
        weigh => add_memory_usage(self: &Self, usage: &mut MemoryUsage);
    }
}

impl<T: Clone> BlockList<T> {
    renamed! {
        keep => keep_last(self: &mut Self, max_len: usize);
    }
}

impl NodeChange {
    renamed! {
        word => event_name(self: &Self) -> &'static str;
    }
    #[deprecated(note = "renamed to `EVENT_NAMES`")]
    pub const WORDS: [&'static str; 9] = Self::EVENT_NAMES;
}

impl Clock {
    renamed! {
        is_right => is_accurate(self: &Self, now: Time) -> bool;
        lasts => to_true_duration(self: &Self, duration: Micros) -> Micros;
        words => describe(self: &Self, now: Time) -> String;
    }
}

impl Shares {
    renamed! {
        at => group_at(self: &Self, unit: f64) -> Option<&str>;
    }
}

impl Link {
    renamed! {
        away => zone_delay(self: &Self) -> Micros;
    }
}

impl<P: Payload> Template<P> {
    renamed! {
        usual => with_defaults(
            name: &str, prefix: &str, kind: &'static str, machine: Machine, factory: &ComponentFactory<P>
        ) -> Template<P>;
    }
}

impl<E: PackedEvent> EventQueue<E> {
    renamed! {
        fold => compress(self: &mut Self);
        soon => visit_upcoming(self: &Self, max: usize, visit: impl FnMut(usize, &E)) -> usize;
        unfold => decompress(self: &mut Self);
        weight => heap_bytes(self: &Self) -> usize;
    }
}

impl<P: Payload> RecordKind<P> {
    renamed! {
        leaving => as_send(self: &Self) -> Option<(NodeId, &P, Time)>;
    }
}

impl DropReason {
    renamed! {
        word => label(self: Self) -> &'static str;
    }
}

impl MemoryUsage {
    renamed! {
        beside => bytes_not_in(self: &Self, other: Option<&MemoryUsage>) -> usize;
        own => add_exclusive(self: &mut Self, bytes: usize);
        settle => finish(self: &mut Self);
        shared => add_shared(self: &mut Self, address: usize, bytes: usize);
    }
}

impl Time {
    renamed! {
        first => earliest(a: Option<Time>, b: Option<Time>) -> Option<Time>;
    }
}

impl<P: Payload> crate::sim::World<P> {
    renamed! {
        foresee => adopt_names(self: &mut Self, value1: &NodeNames);
        is_called => matches_target(self: &Self, id: NodeId, target: &str) -> bool;
        kept => snapshot(self: &mut Self) -> crate::sim::World<P>;
        named => expand_names(self: &Self, text: &str) -> String;
        newcomers => preset(self: &Self, template: u32, field: &str) -> Option<Value>;
        rest_at => advance_clock(self: &mut Self, until: Time);
        tell => log_note[R: Recorder<P>](self: &mut Self, node: NodeId, line: &str, recorder: &mut R);
        unfold => decompress(self: &mut Self);
        weigh => add_memory_usage(self: &Self, usage: &mut MemoryUsage);
    }
}

impl Zones {
    renamed! {
        away => delay(self: &Self, from: u16, to: u16) -> Micros;
    }
}

impl RoundBuffer {
    renamed! {
        forget => discard_through(self: &mut Self, round: u64);
        take => record(self: &mut Self, round: u64, from: NodeId, value: i64, expected: usize) -> SampleOutcome;
    }
}

impl Content {
    renamed! {
        draw => take_fraction(self: &mut Self, microliters: u64, volume: u64) -> Content;
        of => from_concentrations(microliters: u64, concentrations: [f64; 4]) -> Content;
        pour => add_all(self: &mut Self, other: &Content);
    }
}

impl systems::body::protocol::Ledger {
    renamed! {
        wrong => imbalance(self: &Self) -> Option<(Substance, i64)>;
    }
}

impl Substance {
    renamed! {
        word => name(self: Self) -> &'static str;
    }
}

impl Tissue {
    renamed! {
        pass => perfuse(self: &mut Self, microliters: u64, content: &Content) -> Content;
    }
}

impl systems::chain::protocol::Server {
    renamed! {
        weigh => add_memory_usage(self: &Self, usage: &mut MemoryUsage);
        ask => on_client_request[P: ChainPort](
            self: &mut Self, port: &mut P, config: &ChainConfig, client: NodeId, number: u64, key: u32, op: Op
        );
        news => take_outputs(self: &mut Self) -> Vec<Output>;
    }
}

impl Master {
    renamed! {
        forgive => reset_timeouts(self: &mut Self, now: Time);
    }
}

impl systems::chain::protocol::View {
    renamed! {
        beside => neighbors(self: &Self, server: NodeId) -> (Option<NodeId>, Option<NodeId>);
    }
}

impl systems::chat::primary_backup::Server {
    renamed! {
        settled => commit_index(self: &Self, conversation: u32) -> u64;
        told => latest_view(self: &Self) -> Option<systems::chat::view_service::View>;
    }
}

impl RejectReason {
    renamed! {
        words => description(self: Self) -> &'static str;
    }
}

impl ViewService {
    renamed! {
        forgive => reset_detectors(self: &mut Self, now: Time);
    }
}

impl Sample {
    renamed! {
        doubt => error_bound(self: &Self, now: Reading, tolerance: u32) -> i64;
    }
}

impl State {
    renamed! {
        mark => digest(self: &Self) -> u64;
        shown => values(self: &Self) -> Values;
    }
}

impl Elector {
    renamed! {
        coordinates => is_coordinator(self: &Self) -> bool;
        calls => elections_started(self: &Self) -> u64;
        news => take_outputs(self: &mut Self) -> Vec<systems::election::protocol::Output>;
        number => election_id(self: &Self, shuffle: u32) -> u32;
        on_rules => on_config_change[P: ElectionPort](self: &mut Self, env: &mut HandlerEnv<'_, P>);
    }
}

impl Battle {
    renamed! {
        hear => on_order(self: &mut Self, from: NodeId, path: &[NodeId], order: Order);
    }
}

impl Site {
    renamed! {
        told => take_events(self: &mut Self) -> Vec<GossipEvent>;
        wake => start_timers[P: Port<Message = systems::gossip::protocol::Message, Timer = Timer, Write = Write>](
            self: &Self, port: &mut P, config: &GossipConfig, has_round_timer: bool, has_exchange_timer: bool
        );
    }
}

impl systems::internet::distance_vector::Router {
    renamed! {
        news => take_route_changes(self: &mut Self) -> Vec<RouteChange>;
    }
}

impl systems::internet::link_state::Router {
    renamed! {
        news => take_route_changes(self: &mut Self) -> Vec<RouteChange>;
    }
}

impl Receiver {
    renamed! {
        on_piece => on_data(self: &mut Self, seq: u32, duplicates: DuplicatePolicy) -> Vec<u32>;
    }
}

impl LeaseConfig {
    renamed! {
        wait => safe_term(self: &Self) -> Micros;
    }
}

impl Service {
    renamed! {
        quiet => in_grace_period(self: &Self) -> bool;
    }
}

impl GroupCoordinator {
    renamed! {
        preparing => is_rebalancing(self: &Self) -> bool;
    }
}

impl Consumer {
    renamed! {
        at_work => current_record(self: &Self) -> Option<(u32, u64, LogRecord)>;
    }
}

impl VectorClock {
    renamed! {
        of => get(self: &Self, node: NodeId) -> u64;
        within => is_at_most(self: &Self, other: &VectorClock) -> bool;
    }
}

impl systems::logical_clocks::protocol::Branch {
    renamed! {
        book => disk(self: &Self) -> &BranchDisk;
        waiting => backlog(self: &Self) -> (usize, usize);
    }
}

impl Recording {
    renamed! {
        so_far => progress(self: &Self) -> (u64, usize, u64);
    }
}

impl Auditor {
    renamed! {
        next => allocate_id[
            P: Port<Message = systems::logical_clocks::protocol::Message,
                Timer = systems::logical_clocks::protocol::AuditorTimer, Write = u64>
        ](
            self: &mut Self, port: &mut P
        ) -> bool;
        on_line => on_journal_entry(
            self: &mut Self, entry: &JournalEntry, ordering: EventOrdering, random: u64
        ) -> Vec<Comparison>;
        open => progress(self: &Self) -> Option<(u64, usize, usize)>;
    }
}

impl Window {
    renamed! {
        patience => timeout(self: &Self, threshold: f64, min_deviation: Micros) -> Micros;
    }
}

impl Swim {
    renamed! {
        me => incarnation(self: &Self) -> Incarnation;
    }
}

impl MembershipList {
    renamed! {
        anyone => random_member(self: &Self, rng: &mut RngStream) -> Option<NodeId>;
        assume => insert_initial(self: &mut Self, node: NodeId, is_unconfirmed: bool);
        begin => start_round(self: &mut Self, rng: &mut RngStream);
        doubt_the_faulty => mark_faulty_unconfirmed(self: &mut Self);
        guesses => is_unconfirmed(self: &Self, node: NodeId) -> bool;
        hush => stop_disseminating(self: &mut Self, node: NodeId);
        in_turn => next_round_robin(self: &mut Self, rng: &mut RngStream) -> Option<NodeId>;
        known => confirmed(self: &Self) -> impl Iterator<Item = MemberUpdate> + Clone;
        learn => apply(self: &mut Self, update: MemberUpdate, rng: &mut RngStream) -> Option<Option<MemberUpdate>>;
        logarithm => log_group_size(self: &Self) -> u32;
        one_faulty => random_faulty(self: &Self, rng: &mut RngStream) -> Option<NodeId>;
        pick => take_updates(
            self: &mut Self, max: usize, max_sends: u32, own_update: MemberUpdate
        ) -> Vec<MemberUpdate>;
        some => sample_alive(self: &Self, count: usize, excluded: NodeId, rng: &mut RngStream) -> Vec<NodeId>;
        spread => disseminate(self: &mut Self, node: NodeId);
    }
}

impl systems::membership::swim::Message {
    renamed! {
        rider => piggyback(self: &Self) -> &Piggyback;
    }
}

impl MemberStatus {
    renamed! {
        counts => is_member(self: Self) -> bool;
        word => label(self: Self) -> &'static str;
    }
}

impl systems::merkle::protocol::Replica {
    renamed! {
        wake => reset_timers[P: Port<Timer = systems::merkle::protocol::Timer>](
            self: &Self, port: &mut P, config: &AntiEntropyConfig
        );
        whole => key_list_bytes(self: &Self) -> u64;
    }
}

impl Handover {
    renamed! {
        between => in_progress(self: &Self) -> (usize, usize);
        body_mut => avatar_mut(self: &mut Self, player: NodeId) -> Option<&mut Avatar>;
        here => players(self: &Self) -> &SortedMap<NodeId, Avatar>;
        here_mut => players_mut(self: &mut Self) -> impl Iterator<Item = (&NodeId, &mut Avatar)>;
        number => handover_number(self: &Self, player: NodeId) -> u64;
        told => take_outputs(self: &mut Self) -> (Vec<PlayerEvent>, Vec<Micros>);
    }
}

impl RequestCounters {
    renamed! {
        all => total(self: &Self) -> u64;
    }
}

impl systems::paxos::protocol::Server {
    renamed! {
        weigh => add_memory_usage(self: &Self, usage: &mut MemoryUsage);
        ask => on_client_request[P: PaxosPort](
            self: &mut Self, port: &mut P, config: &PaxosConfig, client: NodeId, number: u64, key: u32, op: Op
        );
        news => take_outputs(self: &mut Self) -> Vec<systems::paxos::protocol::Output>;
        waiting => pending_counts(self: &Self) -> (usize, usize);
    }
}

impl systems::pbft::protocol::Replica {
    renamed! {
        core => persistent_state(self: &Self) -> &systems::pbft::protocol::PersistentState;
        weigh => add_memory_usage(self: &Self, usage: &mut MemoryUsage);
        news => take_outputs(self: &mut Self) -> Vec<systems::pbft::protocol::Output>;
        waiting => pending_requests(self: &Self) -> usize;
    }
}

impl Client {
    renamed! {
        again => pending_request(self: &Self) -> Option<systems::pbft::protocol::Message>;
        ask => start_request(
            self: &mut Self, replicas: &[NodeId], number: u64, command: Command
        ) -> Option<(NodeId, systems::pbft::protocol::Message)>;
    }
}

impl systems::primary_backup::protocol::Server {
    renamed! {
        ask => on_client_request[P: systems::primary_backup::protocol::ReplicaPort](
            self: &mut Self, port: &mut P, from: NodeId, number: u64, key: u32, op: Op, config: &ReplicaConfig
        ) -> systems::primary_backup::protocol::Output;
    }
}

impl Manager {
    renamed! {
        electing => pending_view(self: &Self) -> Option<u64>;
        forgive => reset_timeouts(self: &mut Self, now: Time);
    }
}

impl Node {
    renamed! {
        homes => preference_list(self: &Self, key: u32, config: &NodeConfig) -> Vec<NodeId>;
        join => set_members(self: &mut Self, members: &[NodeId], config: &NodeConfig);
        mark => digest(self: &Self, key: u32) -> u64;
        open => operations_in_flight(self: &Self) -> usize;
        ask => on_client_request[P: systems::quorum::protocol::QuorumPort](
            self: &mut Self, port: &mut P, from: NodeId, number: u64, key: u32, op: Op, config: &NodeConfig
        ) -> systems::quorum::protocol::Output;
    }
}

impl Store {
    renamed! {
        all => get_with_hints(self: &Self, key: u32) -> Rc<[Version]>;
        takes => has_capacity_for(self: &Self, write: &systems::quorum::protocol::Write) -> bool;
    }
}

impl systems::quorum::protocol::Write {
    renamed! {
        of => for_versions(key: u32, versions: Rc<[Version]>, hint: Option<NodeId>) -> systems::quorum::protocol::Write;
    }
}

impl systems::raft::protocol::Server {
    renamed! {
        commit => commit_index(self: &Self) -> u64;
        weigh => add_memory_usage(self: &Self, usage: &mut MemoryUsage);
        ask => on_client_request[P: RaftPort](
            self: &mut Self, port: &mut P, config: &RaftConfig, client: NodeId, number: u64, key: u32, op: Op
        );
        news => take_outputs(self: &mut Self) -> Vec<systems::raft::protocol::Output>;
    }
}

impl Log {
    renamed! {
        weigh => add_memory_usage(self: &Self, usage: &mut MemoryUsage);
        from => entries_from(self: &Self, index: u64, max: usize) -> &[Entry];
    }
}

impl Operation {
    renamed! {
        known => parse_name(op: &str) -> Option<&'static str>;
    }
}

impl Script {
    renamed! {
        deeds => events(self: &Self) -> &[(Time, ScriptEvent)];
    }
}

impl systems::saga::protocol::Ledger {
    renamed! {
        asked => handle_request(
            self: &Self, message: systems::saga::protocol::Message, gain: i64, declines: bool,
            policy: CompensationPolicy
        ) -> Option<ServiceAction>;
    }
}

impl Directory {
    renamed! {
        know => set_machines(self: &mut Self, machines: impl Iterator<Item = NodeId> + Clone);
        waiting => queue_len(self: &Self) -> usize;
    }
}

impl Exchange {
    renamed! {
        know => set_peers(self: &mut Self, neighbors: impl Iterator<Item = NodeId>, subscribers: Option<NodeId>);
    }
}

impl Cache {
    renamed! {
        ask => lookup(
            self: &mut Self, policy: &CachePolicy, key: u64, waiter: Waiter, now: Time, rng: &mut RngStream
        ) -> Lookup;
        loaded => finish_load(
            self: &mut Self, policy: &CachePolicy, load: u64, now: Time, succeeded: bool
        ) -> (Vec<Waiter>, Micros);
    }
}

impl Coordinator {
    renamed! {
        telling => notifying(self: &Self) -> usize;
    }
}

impl MidValueSelector {
    renamed! {
        out => excluded(self: &Self) -> &[NodeId];
    }
}

impl Timeline {
    renamed! {
        acts => actions(self: &Self) -> &[TimedAction];
        begin_again => restart(self: &mut Self);
        course => branch(self: &Self) -> &crate::timeline::Branch;
        courses => branches(self: &Self) -> &[crate::timeline::Branch];
        done => applied_count(self: &Self) -> usize;
        give_up => cancel_seek(self: &mut Self);
        go_on => continue_seek(self: &mut Self, cursor: Cursor, budget: u64) -> bool;
        held => snapshot_bytes(self: &Self) -> usize;
        join => group_for_undo(self: &mut Self, first: usize);
        keep => add_branch(self: &mut Self, other: &SavedBranch);
        keyframes => snapshot_count(self: &Self) -> usize;
        last_act => describe_undo(self: &Self) -> Option<String>;
        next_redo => describe_redo(self: &Self) -> Option<String>;
        others => other_branches(self: &Self) -> Vec<SavedBranch>;
        read => open_lesson_step(self: &mut Self, step: usize);
        seek_towards => begin_seek(self: &mut Self, cursor: Cursor);
        shelved => suspend(self: &Self) -> SuspendedTimeline;
        tape => marks(self: &Self) -> &MarkTrack;
        visit => switch_branch(self: &mut Self, id: BranchId) -> Option<Cursor>;
        watch_breaks => enable_breakpoints(self: &mut Self, active: bool);
        with_acts => from_moment(document: Rc<Document>, moment: &Moment) -> Result<Timeline, Problem>;
    }
}

impl Counterexample {
    renamed! {
        takes => describe(self: &Self) -> String;
    }
}

impl FaultSearch {
    renamed! {
        at_once => max_concurrent_faults(self: &Self) -> u32;
        call_off => cancel(self: &mut Self);
        closes_in => is_shrinking(self: &Self) -> bool;
        found => counterexample(self: &Self) -> Option<Counterexample>;
        go_on => advance(self: &mut Self, steps: u64) -> bool;
        tried => describe_progress(self: &Self) -> String;
        unknown => inconclusive_runs(self: &Self) -> u32;
    }
}

impl MarkTrack {
    renamed! {
        story => highlights(self: &Self) -> &Highlights;
    }
}

impl crate::timeline::Branch {
    renamed! {
        acts => actions(self: &Self) -> &[TimedAction];
        told => describe_action(self: &Self, index: usize) -> String;
    }
}

impl SuspendedTimeline {
    renamed! {
        rewritten => with_document(self: Self, document: Rc<Document>) -> SuspendedTimeline;
        taken_down => resume(self: &Self) -> Result<Timeline, Problem>;
    }
}

impl Clocks {
    renamed! {
        take => observe(self: &mut Self, record: &Record) -> Timestamp;
    }
}

impl Timestamp {
    renamed! {
        of => get(self: &Self, node: NodeId) -> u32;
        within => is_at_or_before(self: &Self, other: &Timestamp) -> bool;
        words => format_vector(self: &Self, world: &World) -> String;
    }
}

impl<'a> CausalGraph<'a> {
    renamed! {
        before => predecessor(self: &Self, index: usize) -> Option<usize>;
        place => index_of(self: &Self, id: RecordId) -> Option<usize>;
    }
}

impl Metrics {
    renamed! {
        ended => finished_windows(self: &Self) -> u64;
        fold => compress(self: &mut Self);
        kept_from => retained_from(self: &Self) -> Time;
        pass => advance_to(self: &mut Self, now: Time);
        silent => disabled() -> Metrics;
        spread => track_percentiles(self: &mut Self, name: &str);
        unfold => decompress(self: &mut Self);
        weigh => add_memory_usage(self: &Self, usage: &mut MemoryUsage);
        whole => total(self: &Self, name: &str) -> Option<Summary>;
    }
}

impl Stat {
    renamed! {
        share => quantile(self: Self) -> Option<f64>;
    }
}

impl StalenessTracker {
    renamed! {
        measured => observe_metrics(
            self: &mut Self, record: &Record
        ) -> impl Iterator<Item = (&'static str, u64, bool)> + use<>;
        see => observe(self: &mut Self, record: &Record) -> Option<Freshness>;
        weigh => add_memory_usage(self: &Self, usage: &mut MemoryUsage);
    }
}

impl Span {
    renamed! {
        begins => is_root(self: &Self) -> bool;
        length => duration(self: &Self) -> Micros;
    }
}

impl TimeCategory {
    renamed! {
        word => name(self: Self) -> &'static str;
    }
}

impl Plot {
    renamed! {
        holds => contains(self: &Self, at: Point) -> bool;
    }
}

impl Request {
    renamed! {
        over => finished_at(self: &Self) -> Option<Time>;
        took => latency(self: &Self, now: Time) -> Micros;
    }
}

impl Entry {
    renamed! {
        weigh => add_memory_usage(self: &Self, usage: &mut MemoryUsage);
    }
}

impl systems::pbft::protocol::PersistentState {
    renamed! {
        weigh => add_memory_usage(self: &Rc<Self>, usage: &mut MemoryUsage);
    }
}

impl Animation {
    renamed! {
        shot => spec(self: &Self) -> &AnimationSpec;
    }
}

impl<P: Payload> crate::sim::Node<P> {
    renamed! {
        look => appearance(self: &Self) -> crate::sim::Appearance;
        waiting => queue_len(self: &Self) -> usize;
    }
}

impl crate::sim::Occupancy {
    renamed! {
        waiting => queue_len(self: Self) -> u32;
    }
}

impl Command {
    renamed! {
        short => short_label(self: &Self) -> String;
    }
}

impl crate::player::Player {
    /// Loads a stored draft, and returns the current one.
    #[deprecated(note = "use `load_draft` and `save_draft`")]
    pub fn draft(&mut self, stored: &str) -> String {
        self.load_draft(stored);
        self.save_draft()
    }
}
