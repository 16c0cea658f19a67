//! Connects a program's standard streams to the network, and explains the usual violations of the protocol.

use std::rc::Rc;

use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use crate::js::Location;
use crate::model::program::{ProgramError, ProgramEvent};
use crate::model::{ComponentKind, Event, ViolationKind};
use crate::sim::{Context, Micros, NodeId, Unhashed, printable};

use super::intern::MessageTypes;
use super::protocol::{Envelope, INIT_CLIENT, is_client, resolve, role_of};

const LOG_ON_STDOUT: ViolationKind = ViolationKind::new("log-on-stdout");
const INVALID_JSON: ViolationKind = ViolationKind::new("invalid-json");
const MALFORMED_MESSAGE: ViolationKind = ViolationKind::new("malformed-message");
pub(crate) const UNKNOWN_DESTINATION: ViolationKind = ViolationKind::new("unknown-destination");
const MISSING_IN_REPLY_TO: ViolationKind = ViolationKind::new("missing-in-reply-to");
pub(crate) const NO_INIT_OK: ViolationKind = ViolationKind::new("no-init-ok");

/// How long a program has to answer `init`.
pub(crate) const INIT_TIMEOUT: Micros = Micros::secs(10);
pub(crate) const MAX_QUOTED_CHARS: usize = 200;
pub(crate) const MAX_LOGGED_CHARS: usize = 1_000;

#[derive(Deserialize)]
#[serde(expecting = "an object")]
struct Line<'a> {
    src: String,
    dest: String,
    #[serde(borrow)]
    body: &'a RawValue,
}

#[derive(Deserialize)]
#[serde(expecting = "an object as the body")]
struct Header {
    #[serde(default)]
    r#type: Value,
    in_reply_to: Option<IgnoredAny>,
}

/// The protocol state of one process.
#[derive(Clone, Hash)]
pub(super) struct Stdio {
    /// The cluster when the process started. Messages to a member that has since been removed are lost, not errors.
    members: Rc<[(Rc<str>, NodeId)]>,
    types: MessageTypes,
    lines_read: u64,
    pub is_initialized: bool,
    #[cfg(not(target_arch = "wasm32"))]
    pub lint: Unhashed<super::lint::Lint>,
}

impl Stdio {
    pub fn new<C: ComponentKind>(cx: &mut Context<C>) -> Stdio {
        let peers = cx.peers_of(C::KIND).map(|id| (cx.name_of(id).clone(), id));
        let mut members: Vec<_> = peers.collect();
        members.insert(members.partition_point(|(_, id)| *id < cx.id()), (cx.name().clone(), cx.id()));
        cx.emit(Event::Program(ProgramEvent::Started));
        Stdio {
            members: members.into(),
            types: MessageTypes::default(),
            lines_read: 0,
            is_initialized: false,
            #[cfg(not(target_arch = "wasm32"))]
            lint: Unhashed(Default::default()),
        }
    }

    pub fn cluster_size(&self) -> usize {
        self.members.len()
    }

    /// Returns the first line of input. It does not cross the network, so that nothing can overtake it after a restart.
    pub fn init_line(&mut self, name: &str) -> String {
        let names: Vec<&str> = self.members.iter().map(|(name, _)| &**name).collect();
        let body = json!({ "msg_id": 1, "node_id": name, "node_ids": names });
        self.input_line(&Envelope::new(INIT_CLIENT, name, "init", body))
    }

    pub fn input_line(&mut self, message: &Envelope) -> String {
        self.lines_read += 1;
        #[cfg(not(target_arch = "wasm32"))]
        self.lint.0.on_input(message);
        message.to_line(self.lines_read)
    }

    /// Sends the message in a line of standard output.
    pub fn send<C: ComponentKind>(
        &mut self,
        cx: &mut Context<C>,
        line: &str,
        location: Option<Location>,
    ) -> Result<(), ProgramError> {
        let line = line.trim_start_matches('\u{feff}').trim();
        #[cfg(not(target_arch = "wasm32"))]
        self.lint.0.observe(line, |src| resolve(cx, src).is_some());
        if line.is_empty() {
            return Ok(());
        }
        let quote = |error: ProgramError| ProgramError {
            text: tr!("{} The line was: \"{}\"", error.text, printable(line, MAX_QUOTED_CHARS)),
            location: location.clone(),
            ..error
        };
        let message = self.parse(line).map_err(quote)?;
        self.route(cx, Envelope { location: Unhashed(location.clone()), ..message }).map_err(quote)
    }

    fn parse(&mut self, line: &str) -> Result<Envelope, ProgramError> {
        if !line.starts_with('{') {
            let text = tr!("it logged to standard output, which is only for messages. Log to standard error instead.");
            return Err(ProgramError::new(LOG_ON_STDOUT, text));
        }
        let Line { src, dest, body } = serde_json::from_str(line).map_err(explain)?;
        let header: Header = serde_json::from_str(body.get()).map_err(explain)?;
        let (name, is_reply) = (header.r#type.as_str().unwrap_or_default(), header.in_reply_to.is_some());
        if is_client(&dest) && !is_reply {
            let text = tr!("its reply to {dest} has no in_reply_to. Copy the msg_id of the request into it.");
            return Err(ProgramError::new(MISSING_IN_REPLY_TO, text));
        }
        if dest == INIT_CLIENT && !self.is_initialized && name != "init_ok" {
            return Err(ProgramError::new(NO_INIT_OK, tr!("its reply to init must have the type init_ok.")));
        }
        self.is_initialized |= dest == INIT_CLIENT;
        let (name, role) = (self.types.intern(name), role_of(name, is_reply));
        Ok(Envelope { src, dest, name, role, body: body.get().to_owned(), location: Unhashed(None) })
    }

    fn route<C: ComponentKind>(&self, cx: &mut Context<C>, message: Envelope) -> Result<(), ProgramError> {
        let member = self.members.iter().find(|(name, _)| **name == message.dest).map(|(_, id)| *id);
        match member.or_else(|| resolve(cx, &message.dest)) {
            Some(to) => {
                if !is_client(&message.dest) {
                    cx.count_server_message();
                }
                cx.send(to, message.into());
            }
            // A scenario need not have clients.
            None if is_client(&message.dest) => {}
            None => {
                let peers = cx.peers().iter().filter(|peer| peer.kind != super::WORKLOAD_KIND);
                let names = peers.map(|peer| &**cx.name_of(peer.id));
                let names = [&**cx.name()].into_iter().chain(names).collect::<Vec<_>>().join(", ");
                let dest = printable(&message.dest, MAX_QUOTED_CHARS);
                let text = tr!("it sent a message to \"{dest}\", which is not a client or one of {names}.");
                return Err(ProgramError::new(UNKNOWN_DESTINATION, text));
            }
        }
        Ok(())
    }
}

fn explain(error: serde_json::Error) -> ProgramError {
    let cause = printable(&error.to_string().replace(" at line 1 column", " at column"), MAX_QUOTED_CHARS);
    if error.is_data() {
        ProgramError::new(MALFORMED_MESSAGE, tr!("a message needs src, dest and body ({cause})."))
    } else {
        ProgramError::new(INVALID_JSON, tr!("it wrote invalid JSON ({cause}). Write one message per line."))
    }
}

pub(super) fn init_timeout_error(timeout: Micros) -> ProgramError {
    let text = tr!("it did not answer init with init_ok in {timeout}. End each message with a newline.");
    ProgramError::new(NO_INIT_OK, text)
}

/// Reports a line of standard error.
pub(super) fn log<C: ComponentKind>(cx: &mut Context<C>, line: &str, location: Option<Location>) {
    cx.emit(Event::Program(ProgramEvent::Logged { text: printable(line, MAX_LOGGED_CHARS).into(), location }));
}
