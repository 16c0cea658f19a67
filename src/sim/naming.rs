//! How a group's nodes are named.

/// The form of generated node names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Naming {
    /// `server-1`, `server-2`.
    Numbered,
    /// `n0`, `n1`.
    FromZero,
    /// `lin-kv`, `lin-kv-2`.
    Singleton,
}

impl Naming {
    /// Returns the name of a node. Ordinals start at 1.
    pub fn name(self, prefix: &str, ordinal: u32) -> String {
        match self {
            Naming::FromZero => format!("{prefix}{}", ordinal - 1),
            Naming::Singleton if ordinal == 1 => prefix.to_owned(),
            Naming::Numbered | Naming::Singleton => format!("{prefix}-{ordinal}"),
        }
    }

    /// Returns whether `name` has the form of a name with this prefix.
    pub fn matches(self, prefix: &str, name: &str) -> bool {
        name.strip_prefix(prefix).is_some_and(|rest| match self {
            Naming::Numbered => rest.starts_with('-'),
            Naming::FromZero => rest.parse::<u32>().is_ok(),
            Naming::Singleton => rest.is_empty() || rest.starts_with('-'),
        })
    }
}
