//! Reads the number of replicas from a node's label.

use super::words::{fold_accents, has_word, is_listed};

/// A larger number after an `x` is no count.
const MAX_COUNT: u32 = 250;
/// The replicas of a label that only says that there are several.
pub const SEVERAL: u32 = 3;
/// The names that only look like counts.
const NOT_COUNTS: [&str; 3] = ["x11", "x64", "x86"];
const REPLICA_WORDS: &str = "replica instance instancia pod node server worker consumer broker container task copies";
/// The counters of Chinese, Japanese and Korean, which follow a number without a space.
const COUNTERS: [&str; 5] = ["台", "个", "個", "副本", "대"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Count {
    Exactly(u32),
    Several,
}

impl Count {
    pub fn replicas(self) -> u32 {
        match self {
            Count::Exactly(count) => count,
            Count::Several => SEVERAL,
        }
    }
}

/// Reads "x3", "3x", "3 replicas", "replicas: 3" or "× N". A range gives its lower end.
pub fn replicas(label: &str) -> Option<Count> {
    let mut text = fold_accents(&label.to_lowercase()).replace('×', " x");
    for counter in COUNTERS {
        text = text.replace(counter, " replicas ");
    }
    let text = text.replace("replicas:", "replicas x").replace("replicas=", "replicas x").replace(" x ", " x");
    let is_separator = |c: char| c.is_whitespace() || "(),:（）".contains(c);
    let tokens: Vec<&str> =
        text.split(is_separator).filter(|token| !token.is_empty() && !NOT_COUNTS.contains(token)).collect();
    let count = tokens.iter().enumerate().find_map(|(index, token)| {
        let is_counted =
            tokens.get(index + 1).is_some_and(|next| next.ends_with('s') && is_listed(REPLICA_WORDS, next));
        let number = token.strip_prefix('x').or(token.strip_suffix('x')).or(is_counted.then_some(token))?;
        match number.split(['-', '–', '→', '~', '+']).next()? {
            "n" => Some(Count::Several),
            number => {
                number.parse().ok().filter(|count| *count <= MAX_COUNT).map(|count: u32| Count::Exactly(count.max(1)))
            }
        }
    });
    count.or_else(|| (has_word(label, "multiple several 複数 多台") || text.contains("1..n")).then_some(Count::Several))
}
