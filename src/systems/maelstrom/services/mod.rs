//! The services that programs can build on: three key-value stores and a timestamp oracle.

mod command;
mod eventual;
mod sequential;

use std::rc::Rc;

use crate::common::log_unexpected_message;
use crate::model::program::literal;
use crate::model::{ComponentKind, Family, Glyph, KindInfo, Message, Metric};
use crate::sim::{
    Appearance, Component, Config, Context, Digest, Field, MemoryUsage, Naming, NodeId, Unhashed, Value, Work,
    unknown_field,
};

use super::error_code::{ABORT, NOT_SUPPORTED};
use super::json::quote;
use super::protocol::{Envelope, resolve, role_of};
use super::text_map::TextMap;
use command::{Command, Response};
use eventual::EventualStore;
use sequential::SequentialStore;

pub(super) const LIN_KV: KindInfo = KindInfo::of::<Service>().for_code(Naming::Singleton);
pub(super) const SEQ_KV: KindInfo = LIN_KV.variant(
    "seq-kv",
    "Sequential store",
    "A key-value service for programs. A read may be stale, but is never older than what its caller has seen.",
);
pub(super) const LWW_KV: KindInfo = LIN_KV.variant(
    "lww-kv",
    "Last-write-wins store",
    "A key-value service for programs. Each request goes to one of 2 replicas, which converge later.",
);
pub(super) const LIN_TSO: KindInfo =
    LIN_KV.variant("lin-tso", "Timestamp oracle", "A service for programs that returns increasing integers.");

/// A store that has reached this size refuses all updates.
const MAX_STORED_MB: usize = 256;
pub(super) const STALE_REPLIES: &str = "stale replies";

pub(super) fn is_service(kind: &str) -> bool {
    [LIN_KV.name, SEQ_KV.name, LWW_KV.name, LIN_TSO.name].contains(&kind)
}

#[derive(Clone, Default)]
struct NoSettings;

impl Config for NoSettings {
    const FIELDS: &'static [Field] = &[];

    fn get(&self, _: &str) -> Option<Value> {
        None
    }

    fn set(&mut self, name: &str, _: &Value) -> Result<(), String> {
        unknown_field(name, Self::FIELDS)
    }

    fn digest(&self, _: &mut Digest) {}
}

#[derive(Clone, Hash)]
enum Store {
    Linearizable(TextMap),
    Sequential(SequentialStore),
    Eventual(EventualStore),
}

impl Store {
    fn execute(&mut self, cx: &mut Context<Service>, caller: NodeId, command: &Command) -> Response {
        if command.is_update() && self.bytes() >= MAX_STORED_MB << 20 {
            return Response::Error(ABORT, format!("the store has reached its limit of {MAX_STORED_MB} MB"));
        }
        let now = cx.true_now();
        let (response, staleness) = match self {
            Store::Linearizable(entries) => (command.execute(entries, 0).0, None),
            Store::Sequential(store) => store.execute(command, caller, cx.rng()),
            Store::Eventual(store) => store.execute(command, now, cx.rng()),
        };
        if let Some(Staleness { used, latest, reason }) = staleness {
            let show = |json: Option<&str>| json.map_or_else(|| tr!("no value"), |json| literal(&quote(json)));
            let (key, used, latest) = (show(Some(&command.key)), show(used.as_deref()), show(latest.as_deref()));
            cx.note(tr!("answers {caller} from a stale state: key {key} had {used}, and now has {latest}. {reason}"));
            cx.measure(STALE_REPLIES, 1);
        }
        response
    }

    fn bytes(&self) -> usize {
        match self {
            Store::Linearizable(entries) => entries.bytes(),
            Store::Sequential(store) => store.bytes(),
            Store::Eventual(store) => store.bytes(),
        }
    }
}

/// Why a response did not reflect the latest value of its key.
struct Staleness {
    used: Option<Rc<str>>,
    latest: Option<Rc<str>>,
    reason: String,
}

#[derive(Clone, Hash)]
struct Service {
    /// `None` for the timestamp oracle.
    store: Option<Store>,
    requests: u64,
}

impl Component for Service {
    type Message = Message;
    type Config = NoSettings;
    type Disk = ();
    type Timer = ();

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let store = match cx.templates()[cx.template() as usize].kind {
            kind if kind == LIN_TSO.name => None,
            kind if kind == SEQ_KV.name => Some(Store::Sequential(SequentialStore::default())),
            kind if kind == LWW_KV.name => Some(Store::Eventual(EventualStore::default())),
            _ => Some(Store::Linearizable(TextMap::default())),
        };
        Service { store, requests: 0 }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let Message::Maelstrom(request) = &message else { return log_unexpected_message(cx, from, &message) };
        let body = request.parse_body();
        let name = body["type"].as_str().unwrap_or_default();
        // Answering a reply could start an endless exchange.
        if name == "error" || name.ends_with("_ok") {
            return log_unexpected_message(cx, from, &message);
        }
        let caller = resolve(cx, &request.src).unwrap_or(from);
        let response = match &mut self.store {
            Some(store) => match Command::parse(name, &body, &request.body) {
                Ok(command) => store.execute(cx, caller, &command),
                Err(error) => error,
            },
            None if name == "ts" => Response::Timestamp(self.requests),
            None => Response::Error(NOT_SUPPORTED, "this service supports only ts".to_owned()),
        };
        self.requests += 1;
        let (name, body) = response.to_body(&body["msg_id"]);
        let (src, dest) = (cx.name().to_string(), request.src.clone());
        cx.count_server_message();
        cx.send(caller, Envelope { src, dest, name, role: role_of(name, true), body, location: Unhashed(None) }.into());
    }

    fn on_timer(&mut self, _: &mut Context<Self>, (): ()) {}

    fn work(&self, _: &Message) -> Work {
        Work::None
    }

    fn look(&self, _: &NoSettings) -> Appearance {
        let lines = vec![("requests", self.requests.to_string())];
        Appearance { role: "service".into(), ready: true, lines, ..Appearance::default() }
    }

    fn timer_name((): &()) -> &'static str {
        ""
    }

    fn weigh(&self, (): &(), usage: &mut MemoryUsage) {
        match &self.store {
            Some(Store::Linearizable(entries)) => entries.add_memory_usage(usage),
            Some(Store::Sequential(store)) => store.add_memory_usage(usage),
            Some(Store::Eventual(store)) => store.add_memory_usage(usage),
            None => {}
        }
    }
}

impl ComponentKind for Service {
    const KIND: &'static str = "lin-kv";
    const TITLE: &'static str = "Linearizable store";
    const ABOUT: &'static str = "A key-value service for programs. Every read returns the latest value.";
    const GLYPH: Glyph = Glyph::Database;
    const FAMILY: Family = Family::Storage;
    const TALKS_TO: &'static [&'static str] = &["program", super::WORKLOAD_KIND];
    const METRICS: &'static [Metric] = &[Metric::count(STALE_REPLIES)];
    const ROLES: Option<&'static [&'static str]> = Some(&["service"]);
    const IS_TEST_HARNESS: bool = true;
}
