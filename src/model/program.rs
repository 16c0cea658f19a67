//! What a user's program reports, for the console and the editor.

use std::rc::Rc;

use crate::js::Location;

use super::{SystemEvent, ViolationKind};

/// An event of a node that runs a user's program. Its text has no control characters, and is never translated.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum ProgramEvent {
    Started,
    /// A line of standard error.
    Logged {
        text: Rc<str>,
        location: Option<Location>,
    },
    /// The node does nothing more until it is restarted.
    Stopped(Rc<ProgramError>),
}

/// Why a program was stopped.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct ProgramError {
    pub kind: ViolationKind,
    /// An explanation that follows "n1 stopped: ".
    pub text: String,
    pub location: Option<Location>,
}

impl ProgramError {
    pub(crate) fn new(kind: ViolationKind, text: impl Into<String>) -> ProgramError {
        ProgramError { kind, text: text.into(), location: None }
    }

    pub(crate) fn with_location(&self) -> String {
        self.location.as_ref().map_or_else(|| self.text.clone(), |location| format!("{} ({location})", self.text))
    }
}

impl SystemEvent for ProgramEvent {
    const NAMES: &[&str] = &["program-started", "program-logged", "program-stopped"];

    fn is_milestone(&self) -> bool {
        matches!(self, ProgramEvent::Stopped(_))
    }
}

impl ProgramEvent {
    pub(crate) fn name(&self) -> &'static str {
        match self {
            ProgramEvent::Started => "program-started",
            ProgramEvent::Logged { .. } => "program-logged",
            ProgramEvent::Stopped(_) => "program-stopped",
        }
    }

    pub(crate) fn sentence(&self) -> String {
        literal(&match self {
            ProgramEvent::Started => tr!("starts its program"),
            ProgramEvent::Logged { text, .. } => tr!("logs \"{text}\""),
            ProgramEvent::Stopped(error) => tr!("stops: {}", error.with_location()),
        })
    }
}

/// Escapes a user's text for `World::expand_names`.
pub(crate) fn literal(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        if c.is_ascii_digit() && escaped.ends_with('@') {
            escaped.push('@');
        }
        escaped.push(c);
    }
    escaped
}
