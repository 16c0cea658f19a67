//! Replicated logs side by side.

use crate::common::kv::Op;
use crate::common::post::Post;
use crate::common::state_machine::Command;
use crate::model::state::{Chip, Column, Fill, Grid, Label, Row, Scope, Widget};
use crate::sim::{CompactSort, truncate};

/// The number of entries at the end of the longest log that are shown.
const LOG_WINDOW: u64 = 16;
/// The number of characters of a chat message that a log entry shows.
const POST_LABEL_LEN: usize = 7;

/// Returns a matrix with a row per replica and a column per log index, from 1. The end of every log stays visible, so
/// that a replica that lags or has diverged can be compared with the others, and a gap column stands for the indices
/// between.
///
/// `last` returns a replica's last index, and `entry` its entry at any index up to that.
pub fn log_matrix<T>(
    scope: &Scope,
    replicas: &[T],
    label: impl Fn(&T) -> Label,
    last: impl Fn(&T) -> u64,
    entry: impl Fn(&T, u64) -> Option<Chip>,
) -> Widget {
    let ends: Vec<u64> = replicas.iter().map(last).collect();
    let longest = ends.iter().copied().max().unwrap_or(0);
    let near_ends: Vec<u64> = ends.iter().flat_map(|end| end.saturating_sub(1).max(1)..=*end).collect();
    let mut shown: Vec<u64> =
        near_ends.iter().copied().chain(longest.saturating_sub(LOG_WINDOW) + 1..=longest).collect();
    shown.compact_sort();
    shown.dedup();
    let runs = shown.chunk_by(|a, b| a + 1 == *b);
    let indices: Vec<Option<u64>> =
        runs.flat_map(|run| [None].into_iter().chain(run.iter().copied().map(Some))).skip(1).collect();
    let column = |index: u64| Column { title: index.to_string(), essential: near_ends.contains(&index) };
    let row = |(replica, end): (&T, &u64)| {
        Row::new(label(replica), indices.iter().map(|index| entry(replica, index.filter(|index| index <= end)?)))
    };
    Widget::Grid(Grid {
        columns: indices.iter().map(|index| index.map_or_else(Column::gap, column)).collect(),
        rows: scope.group_by_side(replicas.iter().zip(&ends).map(row).collect()),
    })
}

/// Returns a [`log_matrix`] that marks the entries at an index where replicas hold different commands. They are red if
/// both are final. `command` returns a replica's command at an index, if it still has it.
pub fn command_matrix<'a, T>(
    scope: &Scope,
    replicas: &[T],
    label: impl Fn(&T) -> Label,
    last: impl Fn(&T) -> u64,
    entry: impl Fn(&T, u64) -> Option<Chip>,
    command: impl Fn(&T, u64) -> Option<&'a Command>,
) -> Widget {
    let marked_entry = |replica: &T, index: u64| {
        let (chip, own) = (entry(replica, index)?, command(replica, index));
        let differs = |other: &&T| own.zip(command(other, index)).is_some_and(|(own, other)| own != other);
        let mut rivals = replicas.iter().filter(differs).peekable();
        if rivals.peek().is_none() {
            return Some(chip);
        }
        let is_final = |chip: &Chip| chip.fill == Fill::Solid;
        let is_conflict = is_final(&chip) && rivals.filter_map(|rival| entry(rival, index)).any(|chip| is_final(&chip));
        let hue = chip.hue.bad_if(is_conflict);
        Some(Chip::new(format!("≠ {}", chip.text), hue, chip.fill).with_short_text(format!("≠{}", chip.short_text)))
    };
    log_matrix(scope, replicas, label, last, marked_entry)
}

/// Describes a command in a few characters, with the version that it writes if that is known.
pub fn command_label(scope: &Scope, command: &Command) -> String {
    if let Command::Ask { key, op: op @ (Op::Write(value) | Op::Cas(_, value)), .. } = command
        && let Some(version) = scope.version_number(*key, Some(*value))
    {
        return format!("{}k{key}=v{version}", if matches!(op, Op::Cas(..)) { "cas " } else { "" });
    }
    match command {
        Command::Noop => "no-op".to_owned(),
        Command::Configuration(_) => "config".to_owned(),
        Command::Ask { key, op: Op::Read, .. } => tr!("get k{key}"),
        Command::Ask { key, op: Op::Write(_), .. } => tr!("put k{key}"),
        Command::Ask { key, op: Op::Cas(..), .. } => tr!("cas k{key}"),
        Command::Ask { key, op: Op::Add(amount), .. } => format!("k{key}+{amount}"),
        Command::Post(request) => post_label(&request.post),
    }
}

/// Returns the beginning of a chat message, by which a reader finds it on the clients' screens.
pub fn post_label(post: &Post) -> String {
    truncate(&tr!("{}", post.text), POST_LABEL_LEN).replace(" …", "…")
}
