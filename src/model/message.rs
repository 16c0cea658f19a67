//! [`Message`]: one enum over the messages of all protocols, so that any component can be connected to any other.

use std::hash::{Hash, Hasher};

use crate::sim::{ItemId, Micros, Payload};
use crate::{common, systems};

use super::{Event, Family, MessageRole, WireMessage};

/// Flattens the registry into a list of variants, after the protocols that several systems share.
macro_rules! collect_messages {
    ($($system:ident {
        $(messages: $($variant:ident($($path:ident)::+) = $tag:literal),+;)?
        $(events: $($event:ident($($event_path:ident)::+)),+;)?
    })*) => {
        define_message! {
            Health(common::health::Message) = 5,
            Request(common::request::Message) = 6,
            Kv(common::kv::Message) = 7,
            $($($($variant(systems::$system::$($path)::+) = $tag,)+)?)*
        }
    };
}

/// Defines [`Message`], which forwards every method to the protocol's [`WireMessage`] implementation.
macro_rules! define_message {
    ($($variant:ident($type:ty) = $tag:literal,)*) => {
        /// A message of any protocol.
        #[derive(Clone, Debug, PartialEq)]
        pub enum Message { $($variant($type),)* }

        /// The stable number of each variant. As an enum, so that the compiler rejects a duplicate.
        enum Tag { $($variant = $tag,)* }

        // Hashes the tag where the derive would hash the variant's position, so that registry order affects no digest.
        impl Hash for Message {
            fn hash<H: Hasher>(&self, state: &mut H) {
                match self { $(Message::$variant(message) => (Tag::$variant as isize, message).hash(state),)* }
            }
        }

        impl Payload for Message {
            type Fact = Event;
            fn name(&self) -> &'static str {
                match self { $(Message::$variant(message) => message.name(),)* }
            }
            fn bytes(&self) -> u32 {
                match self { $(Message::$variant(message) => message.bytes(),)* }
            }
            fn spoil(&mut self, entropy: u64) -> bool {
                match self { $(Message::$variant(message) => message.spoil(entropy),)* }
            }
            fn takes(&self) -> Option<Micros> {
                match self { $(Message::$variant(message) => message.takes(),)* }
            }
            fn class(&self) -> u32 {
                match self { $(Message::$variant(message) => message.class(),)* }
            }
            fn number(&self) -> Option<u64> {
                match self { $(Message::$variant(message) => message.number(),)* }
            }
            fn heralded(&self) -> bool {
                match self { $(Message::$variant(message) => message.heralded(),)* }
            }
            fn carries(&self, item: ItemId) -> bool {
                match self { $(Message::$variant(message) => message.carries(item),)* }
            }
        }

        impl Message {
            /// Returns the family of the message's protocol.
            pub fn family(&self) -> Family {
                match self { $(Message::$variant(_) => <$type as WireMessage>::FAMILY,)* }
            }
            /// Returns the message's role in an exchange.
            pub fn form(&self) -> MessageRole {
                match self { $(Message::$variant(message) => message.form(),)* }
            }
            /// Returns the message's fields with their display labels.
            pub fn fields(&self) -> Vec<(&'static str, String)> {
                let fields = match self { $(Message::$variant(message) => message.readable_fields(),)* };
                fields.into_iter().map(|(key, value)| (super::wire::field_label(key), value)).collect()
            }
            /// Returns the message's fields with the released keys, which exports use.
            pub fn exported_fields(&self) -> Vec<(&'static str, String)> {
                match self { $(Message::$variant(message) => message.fields(),)* }
            }
            /// Returns a short phrase for the canvas. It may refer to nodes, for `World::expand_names`.
            pub(crate) fn label(&self) -> String {
                match self { $(Message::$variant(message) => WireMessage::label(message),)* }
            }
            /// Returns the line of a user's program that sent it.
            pub(crate) fn sent_at(&self) -> Option<&crate::js::Location> {
                match self { $(Message::$variant(message) => message.sent_at(),)* }
            }
            /// One line for tooltips and logs.
            pub fn summary(&self) -> String {
                match self { $(Message::$variant(message) => message.summary(),)* }
            }
        }

        $(impl From<$type> for Message {
            fn from(message: $type) -> Message {
                Message::$variant(message)
            }
        })*
    };
}

systems::registry!(collect_messages);
