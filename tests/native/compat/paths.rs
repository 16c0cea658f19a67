//! Every public path of release 0.1.0. The test is that this file compiles; never remove a name from it.
#![allow(unused_imports, deprecated)]

mod sim {
    use faultline::sim::{
        Blocks, COUNTS, Cell, Change, Choice, Clock, Command, Component, Config, Context, DRIFT, Digest, Discipline,
        Disk, DiskState, Dist, Field, FieldKind, FieldType, Flight, Halt, Hashed, Item, Kept, LONGEST, Later, Law,
        Lies, Lift, Link, Look, MAX_BANDWIDTH, MAX_CORES, MAX_EVENTS_AN_INSTANT, MAX_IN_FLIGHT, MAX_LINKS_A_NODE,
        MAX_NODES, MAX_QUANTILES, MAX_ZONES, Machine, Micros, Names, Node, NodeId, Numbers, Occupancy, Payload, Peer,
        Plain, Port, Profile, Purpose, Queue, Record, RecordId, Recorder, Refusal, Scale, Scientific, Shares, Sides,
        Status, Stream, Table, Template, Time, TimerView, Turn, Usual, Value, What, Why, Work, World, Zone, Zones,
        apart, clock, count, digest_later, digits, fixed, hidden, joined, nearest, nearest_hint, read_number,
        unknown_field,
    };
}

mod protocols {
    use faultline::protocols::{Family, Form, Wire};
}

mod protocols_anti_entropy {
    use faultline::protocols::anti_entropy::{
        Compares, Event, Hashes, MAX_KEYS, Message, Replica, Rules, Spent, Timer, Upkeep, Versions,
    };
}

mod protocols_backoff {
    use faultline::protocols::backoff::{Backoff, Jitter};
}

mod protocols_board {
    use faultline::protocols::board::{Asked, Board, PARKED, Placed};
}

mod protocols_branch {
    use faultline::protocols::branch::{
        Auditor, AuditorTimer, Book, Branch, Channels, Compared, Compares, Done, EARLY, Host, How, In, LINES, Line,
        MATCHED, Message, Method, Numbers, Out, Parcel, RECENT, Recording, Report, Rules, SENT, Timer, Told, Totals,
    };
}

mod protocols_bucket {
    use faultline::protocols::bucket::Bucket;
}

mod protocols_cache {
    use faultline::protocols::cache::{Answer, Cache, MAX_ENTRIES, MAX_WAITING, Manner, Protection, Waiter};
}

mod protocols_calls {
    use faultline::protocols::calls::{Calling, Calls, Host, MAX_ATTEMPTS, MAX_CALLS, Manner, Outcome, Timer};
}

mod protocols_cellular {
    use faultline::protocols::cellular::{
        A3, APART, DROWNED, Message, Strengths, Told, admits, distance, shadow, strength, strongest,
    };
}

mod protocols_chain {
    use faultline::protocols::chain::{
        Host, Message, Mistake, News, Report, Role, Rules, SENT, Server, Store, Timer, Told, View, Write,
    };
}

mod protocols_chain_master {
    use faultline::protocols::chain::master::{Host, Master, Register, Rules, SERVERS, Timer};
}

mod protocols_chat {
    use faultline::protocols::chat::{Message, PAGE, Page, Post, Text, WELCOME, Why, author, count, item, label};
}

mod protocols_choosing {
    use faultline::protocols::choosing::{Chooser, Choosing, MAX_CHOICES, Policy, Rule, Turned};
}

mod protocols_coherence {
    use faultline::protocols::coherence::{
        Change, Directory, MAX_CHANGES, MAX_COPIES, MAX_SESSIONS, Message, PATIENCE, RECALLS, Sessions, Timer, Told,
        Write,
    };
}

mod protocols_crdt {
    use faultline::protocols::crdt::{
        Counting, GCounter, LwwRegister, MAX_ELEMENTS, MAX_REPLICAS, Message, OrSet, PnCounter, Removing, Rules, Seen,
        Shown, State, Update, count,
    };
}

mod protocols_delivery {
    use faultline::protocols::delivery::Message;
}

mod protocols_distance_vector {
    use faultline::protocols::distance_vector::{Horizon, MAX_ROUTES, Message, News, Route, Router, Rules, Timer};
}

mod protocols_election {
    use faultline::protocols::election::{
        Algorithm, Desk, Direction, Elector, Host, Message, Mistake, News, PASSING, Phase, Rules, Timer, Told, number,
    };
}

mod protocols_flight {
    use faultline::protocols::flight::{ENVELOPE, Rounds, TRAVEL, Taken, Told, airframe, degrees, lane, law};
}

mod protocols_game {
    use faultline::protocols::game::{HEIGHT, Interest, Message, WIDTH, apart, sights, step, stripe};
}

mod protocols_handover {
    use faultline::protocols::handover::{
        Body, Book, Gifts, Handover, Leaving, MAX_PLAYERS, MAX_SEEN, Message, Rules, Timer, Told, Write, item, label,
        token,
    };
}

mod protocols_health {
    use faultline::protocols::health::{Detector, Message};
}

mod protocols_heartbeats {
    use faultline::protocols::heartbeats::{Heartbeats, Message, Patience, Rules, Timer};
}

mod protocols_history {
    use faultline::protocols::history::{AUTHORS, CONVERSATIONS, Log, Logs, Seen, WINDOW};
}

mod protocols_internet {
    use faultline::protocols::internet::{Load, Message, Told};
}

mod protocols_isup {
    use faultline::protocols::isup::{
        Cause, Exchange, Line, MAX_CALLS, MAX_CIRCUITS, Manner, Signal, Switch, T1, T7, T22, Timer, Told, Trunk,
        controls,
    };
}

mod protocols_kv {
    use faultline::protocols::kv::{Message, Op};
}

mod protocols_lease {
    use faultline::protocols::lease::{Guard, Keeps, LastToken, Message, Rules, Sale, Service, Timer, Told, WAITING};
}

mod protocols_link_state {
    use faultline::protocols::link_state::{Advertisement, DEAD, MAX_ADVERTISEMENTS, Message, Router, Timer};
}

mod protocols_log {
    use faultline::protocols::log::{Entry, MAX_PARTITIONS, Message, Told, leader, partition_of};
}

mod protocols_log_broker {
    use faultline::protocols::log::broker::{MAX_PRODUCERS, MAX_RECORDS, Partition, Partitions, Stored, Timer, Write};
}

mod protocols_log_group {
    use faultline::protocols::log::group::{Group, MAX_MEMBERS, Rules};
}

mod protocols_log_reader {
    use faultline::protocols::log::reader::{Commits, Order, PATIENCE, Reader, Rules, Timer};
}

mod protocols_logical {
    use faultline::protocols::logical::{Receipt, Stamp, Vector};
}

mod protocols_merkle {
    use faultline::protocols::merkle::{MAX_LEAVES, Tree};
}

mod protocols_operations {
    use faultline::protocols::operations::{LINES, Line, Message, Told, lost_connections};
}

mod protocols_oral_messages {
    use faultline::protocols::oral_messages::{
        ATTACK, Battle, MAX_GENERALS, MAX_TRAITORS, Message, Order, Path, RETREAT, Told, word,
    };
}

mod protocols_paxos {
    use faultline::protocols::paxos::{
        ASKED, Ballot, Host, Instance, Last, Message, Mistake, News, PENDING, Phase, Proposes, Rules, Server, Store,
        Timer, Told, WINDOW, Write,
    };
}

mod protocols_pbft {
    use faultline::protocols::pbft::{
        Believes, COLLECTED, Change, Client, Core, Host, Lies, MAX_REPLICAS, Mark, Message, Mistake, NewView, News,
        Outcome, Prepared, Replica, Rules, Seq, Slot, Stable, Store, Timer, Told, UNSAID, View, WAITING, Write,
        mark_of,
    };
}

mod protocols_phi {
    use faultline::protocols::phi::{MAX_WINDOW, Window};
}

mod protocols_physiology {
    use faultline::protocols::physiology::{
        AIR, CAPACITY, CARBON_AIM, Content, DRY, DRY_AND_COLD, Gas, Ledger, Message, SUBSTANCES, Substance, Tissue,
        carbon_at, carbon_pressure, oxygen_at,
    };
}

mod protocols_primary_backup {
    use faultline::protocols::primary_backup::{
        AGAIN, ALONE, EARLY, Message, Outcome, PENDING, Role, Server, Settled, Store, Timer, Write,
    };
}

mod protocols_primary_copy {
    use faultline::protocols::primary_copy::{
        AGAIN, Entry, MAX_CLIENTS, MAX_KEYS, Message, Outcome, PENDING, Place, Report, Role, Rules, Server, State,
        Store, Timer, View, WINDOW, Write,
    };
}

mod protocols_primary_copy_manager {
    use faultline::protocols::primary_copy::manager::{
        Acknowledge, Decided, Manager, Register, Rules, SERVERS, Timer, Write,
    };
}

mod protocols_queue {
    use faultline::protocols::queue::{
        Answers, Broker, Deletes, Host, MAX_DEAD, MAX_MESSAGES, MAX_SEEN, Manner, Message, Outcome, Shelf, Timer,
        Write, label, number, producer,
    };
}

mod protocols_quorum {
    use faultline::protocols::quorum::{
        MAX_CLIENTS, MAX_HINTS, MAX_KEYS, MAX_OPEN, MAX_SIBLINGS, Message, Node, Outcome, Repair, Rules, Stamp, Store,
        Then, Timer, Version, Versions, Write, mark,
    };
}

mod protocols_raft {
    use faultline::protocols::raft::{
        Came, Command, Effect, Entry, LEASE_PERMILLE, Leader, Log, MAX_KEYS, MAX_MEMBERS, MAX_READS, MAX_ROUNDS,
        MAX_SESSIONS, MAX_UNCOMMITTED, MAX_WAITING, Machine, Member, Message, Mistake, News, Progress, Question,
        RaftPort, Reads, Role, Rules, Server, Snapshot, Store, Timer, Write,
    };
}

mod protocols_recorded {
    use faultline::protocols::recorded::Message;
}

mod protocols_rendezvous {
    use faultline::protocols::rendezvous::{owner, weight};
}

mod protocols_request {
    use faultline::protocols::request::{About, Message};
}

mod protocols_ring {
    use faultline::protocols::ring::{MAX_PLACES, Ring, WHOLE, capacity, jump, mixed, remainders_moved};
}

mod protocols_routing {
    use faultline::protocols::routing::Message;
}

mod protocols_rumour {
    use faultline::protocols::rumour::{
        Database, Deletion, Entry, Keeping, MAX_ITEMS, MAX_WRITING, Message, Rules, Site, Spreading, Stamp, Stamping,
        Stop, Timer, Told, Write,
    };
}

mod protocols_saga {
    use faultline::protocols::saga::{
        Book, Booking, Came, Coordinator, Deed, Entry, Host, Line, Log, Message, OPEN, REMEMBERED, Rules, Saga, Timer,
        Told, Undoes,
    };
}

mod protocols_scaling {
    use faultline::protocols::scaling::{Aim, Decision, MAX_DRAINING, MAX_STEP, Message, Scaler};
}

mod protocols_swim {
    use faultline::protocols::swim::{
        Event, Incarnation, List, MAX_MEMBERS, MAX_RELAYS, Message, News, Order, Raising, Rider, Rules, Standing,
        Suspicion, Swim, Timer,
    };
}

mod protocols_tcp {
    use faultline::protocols::tcp::{
        Congestion, DUPLICATES, Duplicates, FIRST_TIMEOUT, Flow, LONGEST_TIMEOUT, MAX_CONNECTIONS, MAX_EARLY, Outcome,
        Receiver, Rules, Segment, Sender, Timer,
    };
}

mod protocols_telemetry {
    use faultline::protocols::telemetry::{Figures, Message, is_sampled};
}

mod protocols_time_sync {
    use faultline::protocols::time_sync::{
        Believes, Client, Clock, Corrects, Filter, Message, Reading, Rules, SAMPLES, STALE, Sample, Timer, Told, Way,
        agreed, offset, shown,
    };
}

mod protocols_two_phase {
    use faultline::protocols::two_phase::{
        A_LIFE, Change, Coordinator, CoordinatorLog, CoordinatorRules, CoordinatorTimer, CoordinatorWrite, InDoubt,
        KEPT, Log, MAX_OPEN, Message, News, Participant, ParticipantLog, ParticipantRules, ParticipantTimer,
        ParticipantWrite, Presume, Step, Terms, Told, Tx,
    };
}

mod protocols_versioned {
    use faultline::protocols::versioned::Message;
}

mod protocols_view_service {
    use faultline::protocols::view_service::{
        Decided, LEFT_OUT, Message, Register, Report, SERVERS, Timer, View, ViewService,
    };
}

mod protocols_voting {
    use faultline::protocols::voting::{
        MAX_INPUTS, MAX_ROUNDS, MidValue, Rule, Sample, Told, Tolerance, majority, mean, median, vote,
    };
}

mod components {
    use faultline::components::{
        Datum, Fact, Glyph, KINDS, Kind, Message, Node, Placeable, Record, SERVES, Settings, Step, Unfit, What, World,
        delegates, kind, writes,
    };
}

mod components_recorded {
    use faultline::components::recorded::{Deed, End, Operation, Recorded, RecordedConfig, Script, Timer};
}

mod check {
    use faultline::check::{
        CHECKS, Check, CheckKind, Conserved, Doubt, Judged, Linearizable, MAX_EVENTS, MAX_NAMES, MAX_STEPS, Violation,
    };
}

mod check_linear {
    use faultline::check::linear::{
        Event, History, Kind, MAX_CONFIGURATIONS, MAX_DRAWN, Model, SLICE, Shown, Value, Values, Verdict, Violation,
    };
}

mod trace {
    use faultline::trace::{
        KIND_WORDS, LEVELS, Log, MAX_LOG, MAX_SPREAD, MAX_WINDOWS, Metrics, Point, Read, Reads, Stat, WINDOW,
        is_routine, is_telling, kind_word, says_again, sentence,
    };
}

mod trace_clocks {
    use faultline::trace::clocks::{Clocks, Stamp, Vector, is_event};
}

mod trace_course {
    use faultline::trace::course::{Course, cause, lived, nodes};
}

mod trace_export {
    use faultline::trace::export::{
        EPOCH, LEAD, MAX_COLUMNS, MAX_LINES, Stretch, chrome, csv, jsonl, mermaid, otlp, shiviz,
    };
}

mod trace_load {
    use faultline::trace::load::{Level, Load, MAX_LOAD_WINDOWS, levels, reads, windows};
}

mod trace_space_time {
    use faultline::trace::space_time::{
        Arrow, Cut, End, Lifeline, Order, arrows, consistent, frontier, future, lifelines, order, past,
    };
}

mod trace_spans {
    use faultline::trace::spans::{Cost, Leg, MAX_LEGS, MAX_SPANS, Span, Spent, cost, critical_path, request, spans};
}

mod scenario {
    use faultline::scenario::{
        Act, CheckRule, Condition, Cue, Deed, Dial, Document, FaultKind, FaultPlan, GLANCE, Group, LEAST_EVERY, Layout,
        Lesson, LinkRule, Load, LoadStep, MAX_AT_ONCE, MAX_DEPTH, MAX_DOCUMENT, MAX_NESTING, MAX_PLANS, MAX_VIOLATIONS,
        MAX_WAITING, MIN_EVERY, Meant, OPENING, Place, Problem, Promise, Recording, Region, Run, SHELVES, STATES,
        Simplification, Sink, Step, Surroundings, Task, Tree, Vital, VitalLine, Watch, builtin, builtins, dial_range,
        hidden, in_order, profile_between, recording, title, titles,
    };
}

mod scenario_manual {
    use faultline::scenario::manual::{checks, filled, kinds, words};
}

mod scenario_schema {
    use faultline::scenario::schema::{
        Need, Part, Reader, Schema, Shape, Slot, json, read, write_structure, write_word,
    };
}

mod editor {
    use faultline::editor::{
        Editing, Editor, Holds, Item, Known, MAX_UNDO, Mistake, Page, Row, SECTIONS, Section, Shelf, Start, Template,
        Vow, partners, templates, together,
    };
}

mod timeline {
    use faultline::timeline::{
        Break, Course, CourseId, Cursor, FIRST_KEYFRAME, Found, Hunt, MAX_ACTS, MAX_BRANCHES, MAX_BREAKS, MAX_BYTES,
        MAX_KEYFRAMES, MAX_RUNS, MAX_STORY, Mark, MarkKind, Moment, OtherCourse, Shelved, Source, Stamped, Story, Tape,
        Timeline,
    };
}

mod scene {
    use faultline::scene::{
        Anchor, Area, Camera, Dash, DisplayList, Dot, FAMILIES, FIT_ZOOM, Form, Heading, Hit, Ink, Insets, Item, Layer,
        Layout, LayoutKind, Loss, MAX_ZOOM, MIN_ZOOM, Mark, Outline, Patch, Pen, Plan, PlanGroup, Point, Rgba, Target,
        Text, Theme, View, Wire, between, bezier, build, draw_glyph, family_name, note, shorten, sign, text_width,
    };
}

mod scene_gif {
    use faultline::scene::gif::{Gif, Trial};
}

mod scene_svg {
    use faultline::scene::svg::{Escaped, FONTS, paint};
}

mod views {
    use faultline::views::{
        Axis, Chart, ChartSight, Kind, Line, Look, MAX_POINTS, MAX_RECORDS, MAX_TRACED, PITCH, Plot, Sight, Spread,
        TraceLook, TraceSight, Traced, charts, in_words, led, length, space_time, waterfall,
    };
}

mod views_requests {
    use faultline::views::requests::{
        MAX_REQUESTS, MAX_ROWS, Request, Row, Stretch, listed, path, requests, rows, spent,
    };
}

mod link {
    use faultline::link::{
        AMBER, Budget, Builtins, Code, ENGINE, EVENTS_A_SECOND, Fault, Framing, Link, LinkError, MAX_BOOKMARKS,
        MAX_CODE, MAX_LINK, MAX_MOVED, MAX_READABLE, MAX_REPLAY, MAX_SETTINGS, MAX_UNPACKED, MAX_VIEWS, MAX_WORD,
        Opened, Picked, SHORT, Shelf, Shown, VERSION, VIEWS, address, code, read, read_with, spoken, steps_to, write,
        write_with,
    };
}

mod player {
    use faultline::player::{
        Action, Back, BreakSort, Breaking, Breakpoint, Broken, Card, ChartLine, Charting, Choosing, DialModel, Draft,
        Entry, FieldModel, Film, Inspector, KeptModel, Lane, LogFilter, LogLine, LogRow, Looking, MAX_BOOKMARKS,
        MAX_BROKEN, MAX_CHARTS, MAX_CHOSEN, MAX_FRAMES, MAX_OPEN, Marked, Notice, Offered, Player, Plotted, Promised,
        RATES, SPEED_STEPS, SPEEDS, STEPS_A_FRAME, Save, Saved, Shot, Sight, Slider, Sort, Standing, StepModel, Stop,
        TaskModel, Tone, Tracing, VitalModel, WHAT_POINTS_TELL, WiredModel, Wordy, arrangements, charts_key, dials,
        field_model, heard, inspector, key_action, lanes, log_lines, log_rows, menu, news, offered, palette, promises,
        prose, sights, state_in_words, step_dials, steps, trace_key, verdict, view_key, vitals,
    };
}

mod player_embedding {
    use faultline::player::embedding::{Begins, Controls, Embedding, Form, Height, Light, Runs, word};
}

mod cli {
    use faultline::cli::main;
}
