//! Chat posts and pages of them, as the chat protocol and the replicated state machine exchange them.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::rc::Rc;

use crate::sim::{Item, NodeId, Time};

/// The maximum number of posts in one response to a fetch.
pub const PAGE: usize = 32;
/// The number of recent messages shown to a user who has just joined.
pub const WELCOME: u64 = 8;

/// A message's text: a reference to a static string, or a corrupted copy of one.
#[derive(Clone)]
pub enum Text {
    /// The original text.
    Written(&'static &'static str),
    /// Text corrupted by a faulty node.
    Spoilt(Rc<String>),
}

impl Deref for Text {
    type Target = str;
    fn deref(&self) -> &str {
        match self {
            Text::Written(text) => text,
            Text::Spoilt(text) => text,
        }
    }
}

impl PartialEq for Text {
    fn eq(&self, other: &Text) -> bool {
        **self == **other
    }
}

impl Eq for Text {}

impl Hash for Text {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (**self).hash(state);
    }
}

impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self)
    }
}

impl fmt::Debug for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&**self, f)
    }
}

/// A chat message.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Post {
    /// The ID, which is the same in every retry; see [`item`].
    pub item: Item,
    pub text: Text,
    /// When it was written, by its author's clock.
    pub written: Time,
}

impl Post {
    pub fn author(&self) -> NodeId {
        author(self.item)
    }
    /// Corrupts one letter of the text. Returns `false` if the text is empty.
    pub(crate) fn spoil(&mut self, luck: u64) -> bool {
        let count = self.text.chars().count() as u64;
        let place = luck.checked_rem(count);
        // Pick a letter that differs from the current one.
        let other = |letter: char| match char::from(b'a' + (luck >> 32) as u8 % 25) {
            same if same == letter => 'z',
            other => other,
        };
        let letters = self.text.chars().enumerate();
        let spoilt = letters.map(|(at, letter)| if Some(at as u64) == place { other(letter) } else { letter });
        self.text = Text::Spoilt(Rc::new(spoilt.collect()));
        place.is_some()
    }
    /// Formats the post for display: `#7.14 “see you at 8”`.
    pub fn quoted(&self) -> String {
        format!("{} “{}”", label(self.item), self.text)
    }
}

/// Returns the ID of `author`'s message number `count`.
pub fn item(author: NodeId, count: u64) -> Item {
    u64::from(author.0) << 32 | count & 0xffff_ffff
}

/// Returns the author encoded in a message ID.
pub fn author(item: Item) -> NodeId {
    NodeId((item >> 32) as u32)
}

/// Returns the per-author number encoded in a message ID, from 1.
pub fn count(item: Item) -> u64 {
    item & 0xffff_ffff
}

/// Formats a message ID as `#author.number`.
pub fn label(item: Item) -> String {
    format!("#{}.{}", author(item).0, count(item))
}

/// Part of a conversation, in order.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Page {
    /// The requested starting point (exclusive), or `None` for the latest posts.
    pub asked: Option<u64>,
    /// The sequence number before the first post in this page.
    pub after: u64,
    /// Consecutive posts.
    pub posts: Rc<[Post]>,
    /// The conversation's last sequence number.
    pub last: u64,
}

impl Page {
    pub(crate) fn fields(&self) -> Vec<(&'static str, String)> {
        let places = match self.posts.len() as u64 {
            0 => "none".to_owned(),
            count => format!("{}–{}", self.after + 1, self.after + count),
        };
        vec![("places", places), ("last", self.last.to_string())]
    }
    pub(crate) fn bytes(&self) -> u32 {
        40 + self.posts.iter().map(|post| 24 + post.text.len() as u32).sum::<u32>()
    }
}
