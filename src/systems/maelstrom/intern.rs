//! Gives the message types that programs invent the static lifetime of all other message names.

use std::cell::RefCell;

use crate::model::MAX_LABEL_CHARS;
use crate::sim::{SortedMap, printable};

/// The number of types that one process can name. Further types are shown as [`OTHER_TYPE`], which bounds the leak.
const MAX_TYPES: usize = 48;
const OTHER_TYPE: &str = "message";

thread_local! {
    static INTERNED: RefCell<SortedMap<&'static str, &'static str>> = const { RefCell::new(SortedMap::new()) };
}

/// The message types that one process has sent.
#[derive(Clone, Default, Hash)]
pub(super) struct MessageTypes(Vec<&'static str>);

impl MessageTypes {
    pub fn intern(&mut self, name: &str) -> &'static str {
        let name = printable(name, 2 * MAX_LABEL_CHARS);
        if let Some(known) = self.0.iter().find(|known| **known == name) {
            return known;
        }
        if name.is_empty() || self.0.len() == MAX_TYPES {
            return OTHER_TYPE;
        }
        let interned = INTERNED.with_borrow_mut(|interned| {
            let name = interned.get(&*name).copied().unwrap_or_else(|| name.leak());
            interned.insert(name, name);
            name
        });
        self.0.push(interned);
        interned
    }
}
