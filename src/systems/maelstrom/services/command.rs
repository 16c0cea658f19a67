//! The requests and responses of the services. Programs read the error texts, so they are never translated.

use std::rc::Rc;

use serde_json::Value;

use crate::systems::maelstrom::error_code::{
    KEY_DOES_NOT_EXIST, MALFORMED_REQUEST, NOT_SUPPORTED, PRECONDITION_FAILED,
};
use crate::systems::maelstrom::json::{RawFields, canonical, quote};
use crate::systems::maelstrom::text_map::{Entry, TextMap};

/// A request to a store. Keys and values are canonical JSON.
pub(super) struct Command {
    pub key: Rc<str>,
    action: Action,
}

enum Action {
    Read,
    Write(Rc<str>),
    Cas { from: Rc<str>, to: Rc<str>, may_create: bool },
}

pub(super) enum Response {
    Read(Rc<str>),
    Written,
    Swapped,
    Timestamp(u64),
    Error(i64, String),
}

impl Command {
    /// Parses a body, which `text` is the source of. A missing field counts as `null`.
    pub fn parse(name: &str, body: &Value, text: &str) -> Result<Command, Response> {
        let RawFields { key, value, from, to, .. } = RawFields::of(text);
        let action = match name {
            "read" => Action::Read,
            "write" => Action::Write(canonical(value).into()),
            "cas" => {
                let may_create = body["create_if_not_exists"] == true;
                Action::Cas { from: canonical(from).into(), to: canonical(to).into(), may_create }
            }
            "" => return Err(Response::Error(MALFORMED_REQUEST, "the request has no type".to_owned())),
            _ => return Err(Response::Error(NOT_SUPPORTED, "this service supports read, write and cas".to_owned())),
        };
        Ok(Command { key: canonical(key).into(), action })
    }

    pub fn is_update(&self) -> bool {
        !matches!(self.action, Action::Read)
    }

    /// Returns the response if the key has the value `current`, and the value to store.
    pub fn evaluate(&self, current: Option<&Rc<str>>) -> (Response, Option<&Rc<str>>) {
        match (&self.action, current) {
            (Action::Read, Some(value)) => (Response::Read(value.clone()), None),
            (Action::Write(value), _) => (Response::Written, Some(value)),
            (Action::Cas { from, .. }, Some(value)) if from != value => {
                let text = format!("current value {} is not {}", quote(value), quote(from));
                (Response::Error(PRECONDITION_FAILED, text), None)
            }
            (Action::Cas { to, may_create, .. }, _) if *may_create || current.is_some() => {
                (Response::Swapped, Some(to))
            }
            _ => (Response::Error(KEY_DOES_NOT_EXIST, "key does not exist".to_owned()), None),
        }
    }

    pub fn current_value(&self, entries: &TextMap) -> Option<Rc<str>> {
        entries.get(&self.key).map(|entry| entry.value.clone())
    }

    /// Returns the response, and the entry that it has stored.
    pub fn execute(&self, entries: &mut TextMap, version: u64) -> (Response, Option<Entry>) {
        let (response, written) = self.evaluate(self.current_value(entries).as_ref());
        let entry = written.map(|value| Entry { key: self.key.clone(), value: value.clone(), version });
        if let Some(entry) = &entry {
            entries.insert(entry.clone());
        }
        (response, entry)
    }
}

impl Response {
    /// Returns the type and the body. A stored value is not parsed again, so that it keeps all its digits.
    pub fn to_body(&self, msg_id: &Value) -> (&'static str, String) {
        let (name, fields) = match self {
            Response::Read(value) => ("read_ok", format!(r#","value":{value}"#)),
            Response::Written => ("write_ok", String::new()),
            Response::Swapped => ("cas_ok", String::new()),
            Response::Timestamp(timestamp) => ("ts_ok", format!(r#","ts":{timestamp}"#)),
            Response::Error(code, text) => ("error", format!(r#","code":{code},"text":{}"#, Value::from(&**text))),
        };
        (name, format!(r#"{{"type":"{name}"{fields},"in_reply_to":{msg_id}}}"#))
    }
}
