//! Chat posts and pages of them, as the chat protocol and the replicated state machine exchange them.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::rc::Rc;

use crate::sim::{Item, NodeId, Time};

/// How many entries one answer to a fetch holds at most.
pub const PAGE: usize = 32;
/// How many of the latest messages someone sees who has just come.
pub const WELCOME: u64 = 8;

/// What a message says: one of the texts that people choose from, of which nobody holds a copy; or what a node that lies
/// made of one.
#[derive(Clone)]
pub enum Text {
    /// As it was written.
    Written(&'static &'static str),
    /// Spoilt on its way.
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

/// A message that someone wrote.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Post {
    /// Its name, the same in every retry; see [`item`].
    pub item: Item,
    /// What it says.
    pub text: Text,
    /// When it was written, by its author's clock.
    pub written: Time,
}

impl Post {
    /// Who wrote it.
    pub fn author(&self) -> NodeId {
        author(self.item)
    }
    /// Changes one letter of what it says; `false` where it says nothing.
    pub(crate) fn spoil(&mut self, luck: u64) -> bool {
        let count = self.text.chars().count() as u64;
        let place = luck.checked_rem(count);
        // One of the letters that the place does not have already.
        let other = |letter: char| match char::from(b'a' + (luck >> 32) as u8 % 25) {
            same if same == letter => 'z',
            other => other,
        };
        let letters = self.text.chars().enumerate();
        let spoilt = letters.map(|(at, letter)| if Some(at as u64) == place { other(letter) } else { letter });
        self.text = Text::Spoilt(Rc::new(spoilt.collect()));
        place.is_some()
    }
    /// For people: `#7.14 “see you at 8”`.
    pub fn quoted(&self) -> String {
        format!("{} “{}”", label(self.item), self.text)
    }
}

/// The name of the message number `count` of `author`.
pub fn item(author: NodeId, count: u64) -> Item {
    u64::from(author.0) << 32 | count & 0xffff_ffff
}

/// Who wrote a message.
pub fn author(item: Item) -> NodeId {
    NodeId((item >> 32) as u32)
}

/// Which of its author's messages it is, from 1.
pub fn count(item: Item) -> u64 {
    item & 0xffff_ffff
}

/// For people: the author's number and the message's.
pub fn label(item: Item) -> String {
    format!("#{}.{}", author(item).0, count(item))
}

/// Part of a conversation, in order.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Page {
    /// After which place it was asked for; what came last when `None`.
    pub asked: Option<u64>,
    /// The place before the first post here.
    pub after: u64,
    /// The posts at the places that follow.
    pub posts: Rc<[Post]>,
    /// The last place that the history has.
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
