//! The causes of errors and warnings.

use crate::model::KindInfo;

/// The cause of a [`Problem`](super::Problem).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ProblemKind {
    /// A file or a download is missing or cannot be read.
    Unreadable,
    /// A file is binary, or its encoding is damaged.
    NotText,
    /// The input is in an unknown format, or in one that is not accepted here.
    WrongFormat,
    /// The input, or a part that needs content, is empty.
    Empty,
    /// The text is malformed.
    Syntax,
    /// A value has the wrong type or shape.
    WrongType,
    /// A table has a key that it does not accept.
    UnknownField,
    /// A required field is absent.
    MissingField,
    /// A name refers to no node, group, component, parameter or other known item.
    UnknownName,
    /// A name has the wrong length or characters.
    InvalidName,
    /// A name, field, link or event appears twice.
    Duplicate,
    /// A number, a duration or the length of a list is outside its range.
    OutOfRange,
    /// A duration, distribution, expression, text or action is not valid.
    InvalidValue,
    /// A component or a call has no such setting.
    UnknownSetting,
    /// A setting does not accept the value.
    InvalidSetting,
    /// Fields contradict each other.
    Conflict,
    /// The input exceeds a limit on size or nesting.
    LimitExceeded,
    /// A group cannot call or reach its backend.
    InvalidConnection,
    /// A setting cannot change after its node has started.
    FixedSetting,
    /// A setting has no effect in this scenario.
    NoEffect,
    /// A component has no work, or cannot do it.
    IdleComponent,
    /// No component reports a metric, event or role that the document reads.
    NeverReported,
    /// An action would change a recording.
    ReadOnly,
    /// An operation of a history is malformed, or does not fit the model.
    InvalidOperation,
    /// The invocations and completions of a history do not match.
    UnpairedOperation,
    /// The timestamps or vector clocks of a recording contradict its events.
    InconsistentClock,
    /// A line or an arrow of the input was left out.
    Skipped,
    /// An imported diagram was changed or completed so that it can run.
    Adjusted,
    /// Only part of a recording or of its warnings is shown.
    Truncated,
    /// Code outside this crate created the problem without a kind.
    Other,
}

impl ProblemKind {
    /// Returns the stable name that JSON output uses, such as `unknown-field`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Unreadable => "unreadable",
            Self::NotText => "not-text",
            Self::WrongFormat => "wrong-format",
            Self::Empty => "empty",
            Self::Syntax => "syntax",
            Self::WrongType => "wrong-type",
            Self::UnknownField => "unknown-field",
            Self::MissingField => "missing-field",
            Self::UnknownName => "unknown-name",
            Self::InvalidName => "invalid-name",
            Self::Duplicate => "duplicate",
            Self::OutOfRange => "out-of-range",
            Self::InvalidValue => "invalid-value",
            Self::UnknownSetting => "unknown-setting",
            Self::InvalidSetting => "invalid-setting",
            Self::Conflict => "conflict",
            Self::LimitExceeded => "limit-exceeded",
            Self::InvalidConnection => "invalid-connection",
            Self::FixedSetting => "fixed-setting",
            Self::NoEffect => "no-effect",
            Self::IdleComponent => "idle-component",
            Self::NeverReported => "never-reported",
            Self::ReadOnly => "read-only",
            Self::InvalidOperation => "invalid-operation",
            Self::UnpairedOperation => "unpaired-operation",
            Self::InconsistentClock => "inconsistent-clock",
            Self::Skipped => "skipped",
            Self::Adjusted => "adjusted",
            Self::Truncated => "truncated",
            Self::Other => "other",
        }
    }

    /// Returns the cause for which a component rejected a setting: its name or its value.
    pub(super) fn of_setting(component: &KindInfo, name: &str) -> ProblemKind {
        if component.field(name).is_some() { Self::InvalidSetting } else { Self::UnknownSetting }
    }
}
