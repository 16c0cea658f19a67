//! Paths and names of release 0.1.0 that have since changed. Code in this crate does not use them.
//!
//! Types, constants and free functions are re-exported under their released names. Methods have deprecated aliases in
//! `methods`. `tests/native/compat` checks that every released path still resolves.

mod methods;

/// Concatenates string literals.
#[deprecated(note = "use a string literal, or `concat!`")]
#[doc(hidden)]
#[macro_export]
macro_rules! later_text {
    ($($text:literal),+) => { concat!($($text),+) };
}

/// Released paths of items that are in [`model`](crate::model) and [`systems`](crate::systems).
pub mod components {
    pub use crate::model::{
        ComponentKind as Placeable, Event as Fact, Glyph, KINDS, KindInfo as Kind, Message, Node, OpPhase as Step,
        OpValue as Datum, Record, RecordKind as What, SettingError as Unfit, Settings, World, find_kind as kind,
    };
    pub use crate::systems::traffic::{SERVING_KINDS as SERVES, needs_backend as delegates};

    pub mod recorded {
        pub use crate::systems::recorded::process::{
            CallOutcome as End, RecordedProcess as Recorded, ScriptEvent as Deed, *,
        };
    }

    pub mod writes {
        pub use crate::model::writes::{
            CompletedRead as Answered, HistoryPosition as Instant, KeyHistory as Of, MAX_KEYS as KEYS,
            MAX_WRITES_PER_KEY as WRITES, TrackedWrite as Wrote, WriteTracker as Writes, *,
        };
    }
}

/// Released paths of items that are in [`systems`](crate::systems), [`common`](crate::common) and
/// [`model`](crate::model).
pub mod protocols {
    pub use crate::common::{backoff, kv, rendezvous};
    pub use crate::model::{Family, MessageRole as Form, WireMessage as Wire};
    pub use crate::systems::chat::{delivery, routing};
    pub use crate::systems::kv::versioned;
    pub use crate::systems::membership::phi;
    pub use crate::systems::merkle::tree as merkle;
    pub use crate::systems::recorded::protocol as recorded;

    pub mod anti_entropy {
        pub use crate::systems::merkle::protocol::{
            AntiEntropyConfig as Rules, ComparisonMethod as Compares, Cost as Spent, LeafHashInput as Hashes,
            Output as Event, TreeUpdatePolicy as Upkeep, *,
        };
    }

    pub mod board {
        pub use crate::common::chat_store::{
            AppendRequest as Asked, AppendResult as Placed, ChatStore as Board, MAX_BUFFERED as PARKED, *,
        };
    }

    pub mod branch {
        pub use crate::systems::logical_clocks::protocol::{
            BankEvent as Told, BranchDisk as Book, BranchOptions as Rules, BranchPort as Host,
            COMPARISON_WINDOW as RECENT, ChannelOrder as Channels, ChannelPayload as Parcel, Comparison as Compared,
            DeferredEffects as Done, EventOrdering as Compares, InChannel as In, JournalEntry as Line,
            LastSnapshotId as Numbers, MAX_JOURNAL_BATCH as LINES, MAX_OUT_OF_ORDER as EARLY, MAX_UNACKED as SENT,
            MAX_UNMATCHED as MATCHED, OutChannel as Out, SnapshotMethod as Method, SnapshotMode as How,
            SnapshotTotals as Totals, *,
        };
    }

    pub mod bucket {
        pub use crate::common::token_bucket::{TokenBucket as Bucket, *};
    }

    pub mod cache {
        pub use crate::systems::traffic::caching::{
            CachePolicy as Manner, Lookup as Answer, StampedeProtection as Protection, *,
        };
    }

    pub mod calls {
        pub use crate::common::rpc::{
            CallOutcome as Outcome, CallPolicy as Manner, RpcClient as Calls, RpcConfig as Calling, RpcPort as Host, *,
        };
    }

    pub mod cellular {
        pub use crate::systems::cellular::protocol::{
            A3Tracker as A3, CellularEvent as Told, INTERFERENCE_MARGIN as DROWNED, SignalStrengths as Strengths,
            TOWER_SPACING as APART, *,
        };
    }

    pub mod chain {
        pub use crate::systems::chain::protocol::{
            ChainConfig as Rules, ChainEvent as Told, ChainPort as Host, Heartbeat as Report, InjectedBug as Mistake,
            MAX_SENT as SENT, Output as News, *,
        };

        pub mod master {
            pub use crate::systems::chain::protocol::master::{
                MAX_SERVERS as SERVERS, MasterConfig as Rules, MasterPort as Host, MasterStore as Register, *,
            };
        }
    }

    pub mod chat {
        pub use crate::common::post::{
            JOIN_BACKLOG as WELCOME, MAX_PAGE_LEN as PAGE, Page, Post, PostText as Text, author, author_seq as count,
            item, label,
        };
        pub use crate::systems::chat::protocol::{Message, RejectReason as Why};
    }

    pub mod choosing {
        pub use crate::common::balancing::{
            BalancingConfig as Choosing, BalancingPolicy as Policy, BalancingRule as Rule, BreakerTransition as Turned,
            ServerSelector as Chooser, *,
        };
    }

    pub mod coherence {
        pub use crate::systems::scaling::coherence::{
            DirectoryEvent as Told, MAX_RECALLS as RECALLS, REPLY_TIMEOUT as PATIENCE, *,
        };
    }

    pub mod crdt {
        pub use crate::systems::crdt::protocol::{
            CounterMerge as Counting, CrdtOptions as Rules, SetKind as Removing, Values as Shown,
            VersionVector as Seen, *,
        };
    }

    pub mod distance_vector {
        pub use crate::systems::internet::distance_vector::{
            DistanceVectorConfig as Rules, RouteChange as News, SplitHorizon as Horizon, *,
        };
    }

    pub mod election {
        pub use crate::systems::election::protocol::{
            ElectionConfig as Rules, ElectionEvent as Told, ElectionPort as Host, HandlerEnv as Desk,
            InjectedBug as Mistake, MAX_UNACKED as PASSING, Output as News, election_id as number, *,
        };
    }

    pub mod flight {
        pub use crate::systems::aircraft::protocol::{
            FlightEvent as Told, MAX_DEFLECTION as TRAVEL, MAX_SAFE_PITCH as ENVELOPE, RoundBuffer as Rounds,
            SampleOutcome as Taken, control_law as law, next_pitch as airframe, *,
        };
    }

    pub mod game {
        pub use crate::systems::mmo::game::{
            InterestPolicy as Interest, distance_squared as apart, visible_sets as sights, *,
        };
    }

    pub mod handover {
        pub use crate::systems::mmo::handover::{
            Avatar as Body, HandoverConfig as Rules, OutgoingHandover as Leaving, PlayerEvent as Told,
            TradePersistence as Gifts, ZoneState as Book, player_item as token, *,
        };
    }

    pub mod health {
        pub use crate::common::health::{FailureDetector as Detector, *};
    }

    pub mod heartbeats {
        pub use crate::systems::membership::heartbeats::{
            HeartbeatConfig as Rules, HeartbeatDetector as Heartbeats, TimeoutPolicy as Patience, *,
        };
    }

    pub mod history {
        pub use crate::common::chat_log::{
            ChatLog as Log, ChatLogs as Logs, MAX_AUTHORS as AUTHORS, MAX_CONVERSATIONS as CONVERSATIONS,
            MAX_RETAINED_POSTS as WINDOW, ReplayWindow as Seen, *,
        };
    }

    pub mod internet {
        pub use crate::systems::internet::protocol::{NetworkEvent as Told, PacketPayload as Load, *};
    }

    pub mod isup {
        pub use crate::systems::telephone::protocol::{
            CallEvent as Told, ExchangePolicy as Manner, ExchangePort as Switch, IsupMessage as Trunk,
            Q931Message as Line, *,
        };
    }

    pub mod lease {
        pub use crate::systems::lease::protocol::{
            LeaseConfig as Rules, LeaseEvent as Told, MAX_WAITERS as WAITING, SaleMessage as Sale,
            TokenStorage as Keeps, *,
        };
    }

    pub mod link_state {
        pub use crate::systems::internet::link_state::{MAX_MISSED_HELLOS as DEAD, *};
    }

    pub mod log {
        pub use crate::systems::log::protocol::{LogEvent as Told, LogRecord as Entry, *};

        pub mod broker {
            pub use crate::systems::log::protocol::broker::{BrokerDisk as Stored, PartitionStore as Partitions, *};
        }

        pub mod group {
            pub use crate::systems::log::protocol::group::{CoordinatorConfig as Rules, GroupCoordinator as Group, *};
        }

        pub mod reader {
            pub use crate::systems::log::protocol::consumer::{
                Action as Order, CommitPolicy as Commits, Consumer as Reader, ConsumerOptions as Rules,
                REQUEST_TIMEOUT as PATIENCE, *,
            };
        }
    }

    pub mod logical {
        pub use crate::systems::logical_clocks::clocks::{
            LogicalTime as Stamp, ReceiveRule as Receipt, VectorClock as Vector, *,
        };
    }

    pub mod operations {
        pub use crate::systems::operations::protocol::{
            LogLine as Line, MAX_LOG_LINES as LINES, OperationsEvent as Told, *,
        };
    }

    pub mod oral_messages {
        pub use crate::systems::generals::protocol::{GeneralsEvent as Told, order_name as word, *};
    }

    pub mod paxos {
        pub use crate::systems::paxos::protocol::{
            AcceptedProposal as Last, InjectedBug as Mistake, MAX_CLIENTS as ASKED, MAX_IN_FLIGHT as WINDOW,
            MAX_PENDING as PENDING, Output as News, PaxosConfig as Rules, PaxosEvent as Told, PaxosPort as Host,
            ProposerMode as Proposes, *,
        };
    }

    pub mod pbft {
        pub use crate::systems::pbft::protocol::{
            ByzantineBehavior as Lies, InjectedBug as Mistake, MAX_BUFFERED_OUTPUT as UNSAID,
            MAX_COLLECTED as COLLECTED, MAX_PENDING_REQUESTS as WAITING, MessageDigest as Mark, Output as News,
            PbftConfig as Rules, PbftEvent as Told, PbftPort as Host, PersistentState as Core,
            PreparedCertificate as Prepared, ReplyQuorum as Believes, StableCheckpoint as Stable, ViewChange as Change,
            digest_of as mark_of, *,
        };
    }

    pub mod physiology {
        pub use crate::systems::body::protocol::{
            AIR_OXYGEN_FRACTION as AIR, AlveolarGas as Gas, BTPS_TO_STPD as DRY_AND_COLD, DRY_AIR_PRESSURE as DRY,
            OXYGEN_CAPACITY as CAPACITY, PCO2_SET_POINT as CARBON_AIM, *,
        };
    }

    pub mod primary_backup {
        pub use crate::systems::chat::primary_backup::{
            BACKUP_TIMEOUT as ALONE, CommittedMessage as Settled, MAX_OUT_OF_ORDER as EARLY, MAX_PENDING as PENDING,
            RETRY_INTERVAL as AGAIN, *,
        };
    }

    pub mod primary_copy {
        pub use crate::systems::primary_backup::protocol::{
            Heartbeat as Report, LogPosition as Place, MAX_PENDING as PENDING, MAX_RETAINED_ENTRIES as WINDOW,
            Output as Outcome, RETRY_INTERVAL as AGAIN, ReplicaConfig as Rules, *,
        };

        pub mod manager {
            pub use crate::systems::primary_backup::protocol::manager::{
                MAX_SERVERS as SERVERS, ManagerConfig as Rules, ManagerStore as Register,
                ReplicationMode as Acknowledge, ViewRecord as Decided, *,
            };
        }
    }

    pub mod queue {
        pub use crate::systems::queue::protocol::{
            AckPolicy as Answers, BrokerConfig as Manner, DEDUP_WINDOW as MAX_SEEN, DeliveryMode as Deletes,
            MAX_DEAD_LETTERS as MAX_DEAD, QueueDisk as Shelf, QueuePort as Host, *,
        };
    }

    pub mod quorum {
        pub use crate::systems::quorum::protocol::{
            Acknowledgment as Then, MAX_IN_FLIGHT as MAX_OPEN, NodeConfig as Rules, Output as Outcome,
            RepairPolicy as Repair, Versioning as Versions, digest as mark, *,
        };
    }

    pub mod raft {
        pub use crate::common::state_machine::{
            Command, Effect, MAX_KEYS, MAX_SESSIONS, Member, OpResult as Came, StateMachine as Machine,
        };
        pub use crate::systems::raft::protocol::{
            Entry, InjectedBug as Mistake, LEASE_PERMILLE, Leader, Log, MAX_DEFERRED as MAX_WAITING, MAX_MEMBERS,
            MAX_PENDING_READS as MAX_READS, MAX_ROUNDS, MAX_UNCOMMITTED, Message, Output as News, Progress,
            RaftConfig as Rules, RaftPort, ReadMode as Reads, ReadQuery as Question, Role, Server, Snapshot, Store,
            Timer, Write,
        };
    }

    pub mod request {
        pub use crate::common::request::{RequestMeta as About, *};
    }

    pub mod ring {
        pub use crate::common::ring::{
            HashRing as Ring, MAX_TOKENS as MAX_PLACES, PARTS_PER_BILLION as WHOLE, hash_key as mixed, *,
        };
    }

    pub mod rumour {
        pub use crate::systems::gossip::protocol::{
            DeletionMode as Deletion, GossipConfig as Rules, GossipEvent as Told, MAX_PENDING_WRITES as MAX_WRITING,
            SpreadMode as Spreading, StopRule as Stop, StorageMode as Keeping, Timestamp as Stamp,
            TimestampSource as Stamping, *,
        };
    }

    pub mod saga {
        pub use crate::systems::saga::protocol::{
            CompensationPolicy as Undoes, CoordinatorConfig as Rules, Ledger as Book, LedgerWrite as Booking,
            LogRecord as Line, MAX_OPEN as OPEN, MAX_RETAINED_OUTCOMES as REMEMBERED, Progress as Entry,
            SagaEvent as Told, SagaId as Saga, SagaPort as Host, ServiceAction as Deed, StepOutcome as Came, *,
        };
    }

    pub mod scaling {
        pub use crate::systems::scaling::protocol::{ScalingDecision as Decision, ScalingPolicy as Aim, *};
    }

    pub mod swim {
        pub use crate::systems::membership::swim::{
            MemberStatus as Standing, MemberUpdate as News, MembershipList as List, Output as Event,
            Piggyback as Rider, ProbeOrder as Order, RefutationRule as Raising, SuspicionPolicy as Suspicion,
            SwimConfig as Rules, *,
        };
    }

    pub mod tcp {
        pub use crate::systems::internet::tcp::{
            CongestionControl as Congestion, DUP_ACK_THRESHOLD as DUPLICATES, DuplicatePolicy as Duplicates,
            INITIAL_RTO as FIRST_TIMEOUT, MAX_OUT_OF_ORDER as MAX_EARLY, MAX_RTO as LONGEST_TIMEOUT,
            SendStats as Outcome, TcpConfig as Rules, *,
        };
    }

    pub mod telemetry {
        pub use crate::systems::operations::telemetry::{RequestCounters as Figures, *};
    }

    pub mod time_sync {
        pub use crate::systems::clock_sync::protocol::{
            ClockFilter as Filter, ClockSyncEvent as Told, CorrectionMode as Corrects, DelayCompensation as Way,
            MAX_SAMPLES as SAMPLES, SAMPLE_LIFETIME_POLLS as STALE, ServerSelection as Believes, SyncConfig as Rules,
            format_offset as offset, format_reading as shown, intersect as agreed, *,
        };
    }

    pub mod two_phase {
        pub use crate::systems::two_phase::protocol::{
            CoordinatorConfig as CoordinatorRules, IDS_PER_INCARNATION as A_LIFE, InDoubtPolicy as InDoubt,
            LogMode as Log, MAX_RETAINED_DECISIONS as KEPT, Output as News, ParticipantConfig as ParticipantRules,
            Presumption as Presume, TwoPhaseEvent as Told, TxId as Tx, TxSpec as Terms, *,
        };
    }

    pub mod view_service {
        pub use crate::systems::chat::view_service::{
            EXCLUSION_PERIOD as LEFT_OUT, MAX_SERVERS as SERVERS, ViewRecord as Decided, ViewRegister as Register, *,
        };
    }

    pub mod voting {
        pub use crate::systems::voting::protocol::{
            MidValueSelector as MidValue, VoteEvent as Told, VotingRule as Rule, *,
        };
    }
}

// Each module below is re-exported by the module that it is named after.

pub mod check {
    pub use crate::check::{
        ConservationCheck as Conserved, LinearizabilityCheck as Linearizable, MAX_TERMS as MAX_NAMES,
    };
    pub use crate::model::{CHECKS, Check, CheckKind, Inconclusive as Doubt, OverallVerdict as Judged, Violation};
}

pub mod check_linear {
    pub use crate::check::linear::{
        DisplayedOp as Shown, EventType as Kind, HistoryEvent as Event, STEPS_PER_POLL as SLICE,
    };
}

pub mod editor {
    pub use crate::editor::{
        Category as Shelf, CheckEntry as Vow, Control as Holds, EditCommand as Editing, FormRow as Row,
        LineError as Mistake, MAX_UNDO_STEPS as MAX_UNDO, RunNames as Known, SectionItem as Item,
        are_compatible as together, compatible_kinds as partners,
    };
}

pub mod link {
    pub use crate::link::{
        CameraFraming as Framing, DecodedLink as Opened, LengthClass as Budget, LinkErrorKind as Fault,
        MAX_LINK_BYTES as MAX_LINK, MAX_MOVED_NODES as MAX_MOVED, MAX_QR_BYTES as MAX_CODE,
        MAX_READABLE_ITEMS as MAX_READABLE, MAX_REPLAY_EVENTS as MAX_REPLAY, MAX_UNPACKED_BYTES as MAX_UNPACKED,
        MAX_WORD_CHARS as MAX_WORD, MEDIUM_LINK_CHARS as AMBER, QrImage as Code,
        REPLAY_EVENTS_PER_SECOND as EVENTS_A_SECOND, SHORT_LINK_CHARS as SHORT, ScenarioCatalog as Shelf,
        SelectedItem as Picked, ViewState as Shown, estimate_steps as steps_to, from_embed_syntax as spoken,
        qr_code as code,
    };
}

pub mod player {
    pub use crate::player::{
        Animation as Film, AnimationSpec as Shot, BranchRow as Lane, BreakpointAction as Breaking,
        BreakpointChoices as Offered, BreakpointDraft as Draft, BreakpointKind as BreakSort,
        CHART_CAPTION as WHAT_POINTS_TELL, ChartAction as Charting, ChartModel as VitalModel, ChartRange as Back,
        ChartSeries as Plotted, EmbedMark as Marked, EmbedStatus as Standing, ExportFormat as Save,
        ExportedFile as Saved, FRAME_RATES as RATES, InboxItem as KeptModel, InspectorModel as Inspector,
        LogCategory as Sort, MAX_LISTED_VIOLATIONS as MAX_BROKEN, MAX_OPEN_VIEWS as MAX_OPEN,
        MAX_SELECTED as MAX_CHOSEN, MAX_STEPS_PER_FRAME as STEPS_A_FRAME, MenuEntry as Entry, NodeLogEntry as Card,
        ParameterModel as DialModel, PropertyResult as Promised, RelatedItem as WiredModel, SPEED_RANGE as SPEEDS,
        SelectionAction as Choosing, Severity as Tone, ShareOption as Sight, StopKind as Stop, TextSpan as Wordy,
        TraceAction as Tracing, ViewAction as Looking, ViolationModel as Broken, branch_rows as lanes,
        breakpoint_choices as offered, layout_menu as arrangements, lesson_steps as steps, parameters as dials,
        parse_markup as prose, property_results as promises, recent_event_announcement as news,
        scenario_charts as vitals, share_options as sights, space_time_key as view_key, state_announcements as heard,
        state_summary as state_in_words, step_parameters as step_dials,
    };
}

pub mod player_embedding {
    pub use crate::player::embedding::{
        AutoplayMode as Runs, EmbedOptions as Embedding, EmbedTheme as Light, SnippetFormat as Form,
        StartTime as Begins, choice_label as word,
    };
}

pub mod scenario {
    pub use crate::scenario::{
        ChartLineSpec as VitalLine, ChartSpec as Vital, ConditionWatcher as Watch, DEFAULT_SCENARIO as OPENING,
        DemoAction as Deed, EvalContext as Surroundings, LessonStep as Step, MAX_CONCURRENT_FAULTS as MAX_AT_ONCE,
        MAX_CONDITION_DEPTH as MAX_DEPTH, MAX_DOCUMENT_BYTES as MAX_DOCUMENT, MAX_PENDING_DEADLINES as MAX_WAITING,
        MIN_CHECK_INTERVAL as LEAST_EVERY, MIN_FAULT_INTERVAL as MIN_EVERY, POLL_INTERVAL as GLANCE, Parameter as Dial,
        Property as Promise, RunPosition as Place, SimAction as Act, Trigger as Cue, UnresolvedAction as Meant,
        builtins_by_category as in_order, is_invisible as hidden, parameter_range as dial_range,
    };
}

pub mod scenario_manual {
    pub use crate::scenario::manual::{events as words, fill_markers as filled};
}

pub mod scenario_schema {
    pub use crate::scenario::schema::{FieldSpec as Part, Presence as Need};
}

pub mod scene {
    pub use crate::scene::{
        Aspect as Form, ColorRole as Ink, DraggedLink as Wire, HitArea as Area, LostMessage as Loss, MapArea as Patch,
        clamp as between, draw_tooltip as note, glyph_for_kind as sign,
    };
}

pub mod scene_gif {
    pub use crate::scene::gif::{FrameSamples as Trial, GifEncoder as Gif};
}

pub mod sim {
    pub use crate::sim::{
        Appearance as Look, BlockList as Blocks, CommandError as Refusal, ComponentFactory as Usual,
        DRIFT_RANGE as DRIFT, DropReason as Why, EventQueue as Queue, GrayFailure as Lies, HaltReason as Halt,
        HashedConfig as Hashed, InFlightMessage as Flight, ItemId as Item, LinkProfile as Profile, LogCell as Cell,
        MAX_DURATION as LONGEST, MAX_EVENTS_PER_MICROSECOND as MAX_EVENTS_AN_INSTANT,
        MAX_LINKS_PER_NODE as MAX_LINKS_A_NODE, MemoryUsage as Scale, MessageView as Kept, NodeChange as Change,
        NodeNames as Names, OptionalDist as Law, PackedEvent as Numbers, PartitionSides as Sides, PlainNumber as Plain,
        PortAdapter as Lift, QueueState as Turn, RC_HEADER_BYTES as COUNTS, RecordKind as What, RngPurpose as Purpose,
        RngStream as Stream, SkipIfDefault as Later, SortedMap as Table, format_time as clock, hash_shared as apart,
        is_invisible as hidden,
    };
}

pub mod timeline {
    pub use crate::timeline::{
        Branch as Course, BranchId as CourseId, BreakCondition as Break, Counterexample as Found,
        DocumentSource as Source, FIRST_SNAPSHOT_STEP as FIRST_KEYFRAME, FaultSearch as Hunt, Highlights as Story,
        MAX_ACTIONS as MAX_ACTS, MAX_BREAKPOINTS as MAX_BREAKS, MAX_HIGHLIGHTS as MAX_STORY,
        MAX_SNAPSHOT_BYTES as MAX_BYTES, MAX_SNAPSHOTS as MAX_KEYFRAMES, MarkTrack as Tape, SavedBranch as OtherCourse,
        SuspendedTimeline as Shelved, TimedAction as Stamped,
    };
}

pub mod trace {
    pub use crate::trace::{
        Freshness as Read, KIND_NAMES as KIND_WORDS, LOG_CAPACITY as MAX_LOG, MAX_PERCENTILE_WINDOW as MAX_SPREAD,
        StalenessTracker as Reads, Summary as Point, describe_record as sentence, is_notable as is_telling,
        is_retry_timer as says_again, kind_name as kind_word,
    };

    pub mod course {
        pub use crate::trace::causal_graph::{CausalGraph as Course, is_on_timeline as lived, *};
    }
}

pub mod trace_clocks {
    pub use crate::trace::clocks::{Timestamp as Stamp, VectorClock as Vector};
}

pub mod trace_export {
    pub use crate::trace::export::{ExportInput as Stretch, LEAD_IN as LEAD};
}

pub mod trace_load {
    pub use crate::trace::load::{QueueLength as Level, is_load_record as reads, queue_lengths as levels};
}

pub mod trace_space_time {
    pub use crate::trace::space_time::{CausalOrder as Order, Delivery as End};
}

pub mod trace_spans {
    pub use crate::trace::spans::{TimeCategory as Spent, trace_spans as request};
}

pub mod views {
    pub use crate::views::{
        ChartInput as ChartSight, Histogram as Spread, MAX_TRACED_RECORDS as MAX_TRACED, ROW_HEIGHT as PITCH,
        SpaceTimeInput as Sight, SpaceTimeOptions as Look, TraceGeometry as Traced, TraceInput as TraceSight,
        TraceOptions as TraceLook, ViewKind as Kind, causal_chain as led, format_duration as length,
        to_display_unit as in_words,
    };
}

pub mod views_requests {
    pub use crate::views::requests::{PathSegment as Stretch, sort_for_list as listed, time_by_category as spent};
}
