//! Handover: a player and their items move between zone servers, with exactly one server responsible for them at any
//! time.
//!
//! This is linear two-phase commit with two participants, in which the second decides (Gray, "Notes on Data Base
//! Operating Systems", 1978; Bernstein, Hadzilacos and Goodman, "Concurrency Control and Recovery in Database Systems",
//! 1987, section 7.6). The source zone persists its intent, freezes the player and sends an offer. The target commits
//! by persisting the player, whom it then owns. It sends an acceptance, and the source forgets the player. A zone that
//! crashes in between resumes from its disk. Offers are retried until they are accepted.
//!
//! A duplicate offer must not recreate a player who may have moved on to a third zone. Each handover of a player
//! therefore has an increasing number, and a zone never admits a player under a number that it has already seen. Like a
//! lease's fencing token, this is necessary and sufficient when messages can be delayed, duplicated or lost (Helland,
//! "Life beyond Distributed Transactions", CIDR 2007, describes it as remembering messages per partner).
//!
//! Positions change constantly, so they are saved only in periodic snapshots, as in large online games (Salles et al.,
//! "An Evaluation of Checkpoint Recovery for Massively Multiplayer Online Games", PVLDB 2(1), 2009). Item transfers are
//! persisted immediately. Otherwise, restoring a snapshot taken before the recipient's handover would duplicate the
//! item.
//!
//! Simplification: a handover cannot be aborted. The player stays frozen while the target zone is down.

#[cfg(test)]
mod tests;

use std::rc::Rc;

use crate::model::{Family, Form, Wire};
use crate::sim::{Disk, Item, Micros, NodeId, Port, Table, Time};

/// The maximum number of players in a zone. Beyond it, the zone admits no player that it has not seen before.
pub const MAX_PLAYERS: usize = 1_024;
/// The maximum number of players whose last handover number a zone remembers. Beyond it, new players are not admitted.
pub const MAX_SEEN: usize = 16_384;

crate::choice! {
    /// When a trade is written to disk.
    pub enum Gifts {
        /// The server writes each trade to disk as it happens.
        AtOnce = "at-once",
        /// Injected bug: a trade is saved only with the next snapshot, so a crash can duplicate or lose the item.
        WithSnapshot = "with-snapshot",
    }
}

#[derive(Clone, Copy, Debug)]
pub struct Rules {
    /// Whether the source keeps the player until the target accepts. Disabling this is an injected bug.
    pub confirm: bool,
    /// Whether offers with an already seen number are deduplicated. Disabling this is an injected bug.
    pub fencing: bool,
    /// When item transfers are persisted.
    pub gifts: Gifts,
    /// The retry interval for offers.
    pub again: Micros,
}

/// Returns the item that represents a player in the check for data loss.
pub fn token(player: NodeId) -> Item {
    1 << 48 | u64::from(player.0)
}

/// A player's state in the world.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Body {
    /// The position.
    pub at: (i32, i32),
    /// The destination.
    pub to: (i32, i32),
    pub items: Rc<[Item]>,
}

/// A message between zones.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// Offers a player. The sender has persisted its intent.
    Offer {
        player: NodeId,
        /// The player's handover number, which is the fencing token.
        number: u64,
        body: Body,
    },
    /// Accepts a player, whom the sender has persisted.
    Accept {
        player: NodeId,
        /// The number of the handover.
        number: u64,
    },
}

impl Wire for Message {
    const FAMILY: Family = Family::Storage;
    fn name(&self) -> &'static str {
        match self {
            Message::Offer { .. } => "Offer",
            Message::Accept { .. } => "Accept",
        }
    }
    fn form(&self) -> Form {
        match self {
            Message::Offer { .. } => Form::Request,
            Message::Accept { .. } => Form::Accept,
        }
    }
    fn bytes(&self) -> u32 {
        match self {
            Message::Offer { body, .. } => 48 + 8 * body.items.len() as u32,
            Message::Accept { .. } => 24,
        }
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        let (Message::Offer { player, number, .. } | Message::Accept { player, number }) = self;
        let mut fields = vec![("player", player.to_string()), ("number", number.to_string())];
        if let Message::Offer { body, .. } = self {
            fields.push(("items", body.items.len().to_string()));
        }
        fields
    }
    fn carries(&self, item: Item) -> bool {
        matches!(self, Message::Offer { player, body, .. } if has(*player, body, item))
    }
}

fn has(player: NodeId, body: &Body, item: Item) -> bool {
    token(player) == item || body.items.contains(&item)
}

/// A player event, for the checks and the log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Told {
    /// A player entered this zone: newly created, handed over, or restored from disk.
    Entered { player: NodeId, items: Rc<[Item]> },
    /// A player left this zone and is about to be offered to zone `to`.
    Left { player: NodeId, to: NodeId },
    /// A player gave an item to another player in this zone.
    Given { item: Item, from: NodeId, to: NodeId },
}

/// Returns an item's display name, which refers to its first owner.
pub fn label(item: Item) -> String {
    tr!("item {} of @{}", 1 + (item & 0xff), item >> 8 & 0xff_ffff)
}

/// Returns the ID of one of a player's starting items.
pub fn item(player: NodeId, ordinal: u32) -> Item {
    u64::from(player.0 & 0xff_ffff) << 8 | u64::from(ordinal & 0xff)
}

impl Told {
    /// Every value that [`name`](Self::name) returns.
    pub(crate) const NAMES: &[&str] = &["entered-zone", "left-zone", "item-given"];

    /// Returns the event's name in conditions.
    pub fn name(&self) -> &'static str {
        match self {
            Told::Entered { .. } => "entered-zone",
            Told::Left { .. } => "left-zone",
            Told::Given { .. } => "item-given",
        }
    }
    /// Describes the event, with the node as the implied subject.
    pub fn sentence(&self) -> String {
        match self {
            Told::Entered { player, items } => tr!("takes ownership of {player} with {} items", items.len()),
            Told::Left { player, to } => tr!("hands {player} over to {to}"),
            Told::Given { item, from, to } => tr!("transfers {} from {from} to {to}", label(*item)),
        }
    }
}

/// An outgoing handover that the target has not accepted yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Leaving {
    to: NodeId,
    number: u64,
    body: Body,
}

/// The durable state of a zone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Book {
    here: Table<NodeId, Body>,
    leaving: Table<NodeId, Leaving>,
    /// The highest handover number seen for each player.
    seen: Table<NodeId, u64>,
    /// When the last snapshot was taken.
    saved: Time,
}

/// An update to a zone's durable state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Write {
    /// A player entered the zone.
    Entered {
        player: NodeId,
        /// The handover number.
        number: u64,
        body: Body,
    },
    /// The intent to hand a player over.
    Leaving { player: NodeId, leaving: Leaving },
    /// An outgoing handover finished, so the source forgets the player.
    Gone {
        player: NodeId,
        /// The handover number.
        number: u64,
    },
    /// An item changed owners.
    Given { item: Item, from: NodeId, to: NodeId },
    /// The state of all players in the zone.
    Snapshot { at: Time, bodies: Rc<[(NodeId, Body)]> },
}

impl Disk for Book {
    type Write = Write;
    fn apply(&mut self, write: Write) {
        match write {
            Write::Entered { player, number, body } => {
                self.here.insert(player, body);
                self.see(player, number);
            }
            Write::Leaving { player, leaving } => {
                self.here.remove(&player);
                self.see(player, leaving.number);
                self.leaving.insert(player, leaving);
            }
            Write::Gone { player, number } => {
                if self.leaving.get(&player).is_some_and(|leaving| leaving.number == number) {
                    self.leaving.remove(&player);
                } else {
                    self.here.remove(&player);
                    self.see(player, number);
                }
            }
            Write::Given { item, from, to } => drop(self.give(item, from, to)),
            Write::Snapshot { at, bodies } => {
                self.saved = at;
                for (player, body) in bodies.iter() {
                    // Players who entered or left since the snapshot was taken have their own writes.
                    if let Some(here) = self.here.get_mut(player) {
                        *here = body.clone();
                    }
                }
            }
        }
    }
    fn carries(&self, item: Item) -> bool {
        let here = self.here.iter().any(|(player, body)| has(*player, body, item));
        here || self.leaving.iter().any(|(player, leaving)| has(*player, &leaving.body, item))
    }
}

impl Book {
    fn see(&mut self, player: NodeId, number: u64) {
        let seen = self.seen.or_default(player);
        *seen = number.max(*seen);
    }

    /// Transfers an item. Returns `false` unless the players are distinct, both are here, and `from` has the item.
    fn give(&mut self, item: Item, from: NodeId, to: NodeId) -> bool {
        let (Some(giver), Some(taker)) = (self.here.get(&from), self.here.get(&to)) else { return false };
        if from == to || !giver.items.contains(&item) {
            return false;
        }
        let left: Vec<Item> = giver.items.iter().copied().filter(|other| *other != item).collect();
        let mut more = taker.items.to_vec();
        more.push(item);
        for (player, items) in [(from, left), (to, more)] {
            if let Some(body) = self.here.get_mut(&player) {
                body.items = items.into();
            }
        }
        true
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// An incoming player has been persisted.
    Entered(NodeId),
    /// The intent to hand a player over has been persisted.
    Intent(NodeId, u64),
    /// Retries an offer.
    Again(NodeId, u64),
}

/// An incoming player whose write is in flight. `from` is `None` for a newly created player.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Entering {
    number: u64,
    from: Option<NodeId>,
    body: Body,
}

/// One zone's side of the handover protocol, including the players that it owns.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Handover {
    /// The durable state, plus writes in flight and changes that only the next snapshot will save.
    book: Book,
    entering: Table<NodeId, Entering>,
    since: Table<NodeId, Time>,
    told: Vec<Told>,
    /// The durations of completed handovers that have not been reported yet.
    took: Vec<Micros>,
}

impl Handover {
    /// Restores the state from disk.
    pub fn boot(disk: &Book) -> Handover {
        Handover { book: disk.clone(), entering: Table::new(), since: Table::new(), told: Vec::new(), took: Vec::new() }
    }

    /// Reports the restored players and resumes unfinished handovers.
    pub fn start<P: Port<Message = Message, Timer = Timer, Write = Write>>(&mut self, port: &mut P, rules: &Rules) {
        for (player, body) in self.book.here.iter() {
            self.told.push(Told::Entered { player: *player, items: body.items.clone() });
        }
        let here = self.book.here.len();
        if here > 0 {
            port.note(tr!("restores {here} players from the snapshot at {} s", crate::sim::clock(self.book.saved)));
        }
        let open: Vec<(NodeId, u64)> = self.book.leaving.iter().map(|(who, how)| (*who, how.number)).collect();
        for (player, number) in open {
            self.since.insert(player, port.now());
            self.offer(port, rules, player, number);
        }
    }

    /// Creates a player, unless this zone has seen them before.
    pub fn create<P: Port<Message = Message, Timer = Timer, Write = Write>>(
        &mut self,
        port: &mut P,
        player: NodeId,
        body: Body,
    ) {
        if !self.book.seen.contains_key(&player) && !self.entering.contains_key(&player) {
            self.enter(port, player, Entering { number: 1, from: None, body });
        }
    }

    /// Starts handing a player over to another zone.
    pub fn leave<P: Port<Message = Message, Timer = Timer, Write = Write>>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        player: NodeId,
        to: NodeId,
    ) {
        let Some(body) = self.book.here.get(&player).cloned() else { return };
        let number = self.book.seen.get(&player).copied().unwrap_or(0) + 1;
        self.told.push(Told::Left { player, to });
        if rules.confirm {
            let write = Write::Leaving { player, leaving: Leaving { to, number, body } };
            self.book.apply(write.clone());
            self.since.insert(player, port.now());
            port.persist(write, Some(Timer::Intent(player, number)));
        } else {
            let write = Write::Gone { player, number };
            self.book.apply(write.clone());
            port.persist(write, None);
            port.send(to, Message::Offer { player, number, body });
        }
    }

    fn enter<P: Port<Message = Message, Timer = Timer, Write = Write>>(
        &mut self,
        port: &mut P,
        player: NodeId,
        entering: Entering,
    ) {
        let full = self.book.here.len() + self.entering.len() >= MAX_PLAYERS || self.book.seen.len() >= MAX_SEEN;
        if full && !self.book.seen.contains_key(&player) {
            return;
        }
        let write = Write::Entered { player, number: entering.number, body: entering.body.clone() };
        self.entering.insert(player, entering);
        port.persist(write, Some(Timer::Entered(player)));
    }

    fn offer<P: Port<Message = Message, Timer = Timer, Write = Write>>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        player: NodeId,
        number: u64,
    ) {
        let Some(leaving) = self.book.leaving.get(&player).filter(|leaving| leaving.number == number) else { return };
        port.send(leaving.to, Message::Offer { player, number, body: leaving.body.clone() });
        port.set(Timer::Again(player, number), rules.again);
    }

    pub fn on_message<P: Port<Message = Message, Timer = Timer, Write = Write>>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        from: NodeId,
        message: Message,
    ) {
        match message {
            Message::Offer { player, number, body } => {
                if self.entering.contains_key(&player) {
                    // The acceptance is sent when the pending write completes.
                    return;
                }
                let seen = self.book.seen.get(&player).copied().unwrap_or(0);
                let known = if rules.fencing { seen >= number } else { self.book.here.contains_key(&player) };
                if known {
                    port.send(from, Message::Accept { player, number });
                } else {
                    self.enter(port, player, Entering { number, from: Some(from), body });
                }
            }
            Message::Accept { player, number } => {
                if self.book.leaving.get(&player).is_none_or(|leaving| leaving.number != number) {
                    return;
                }
                let write = Write::Gone { player, number };
                self.book.apply(write.clone());
                port.persist(write, None);
                port.cancel(&Timer::Again(player, number));
                if let Some(since) = self.since.remove(&player) {
                    self.took.push(port.now().since(since));
                }
            }
        }
    }

    /// Handles a timer or a completed write.
    pub fn on_timer<P: Port<Message = Message, Timer = Timer, Write = Write>>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        timer: Timer,
    ) {
        match timer {
            Timer::Entered(player) => {
                let Some(Entering { number, from, body }) = self.entering.remove(&player) else { return };
                self.told.push(Told::Entered { player, items: body.items.clone() });
                self.book.apply(Write::Entered { player, number, body });
                if let Some(from) = from {
                    port.send(from, Message::Accept { player, number });
                }
            }
            Timer::Intent(player, number) | Timer::Again(player, number) => self.offer(port, rules, player, number),
        }
    }

    /// Transfers an item between two players in this zone.
    pub fn give<P: Port<Message = Message, Timer = Timer, Write = Write>>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        item: Item,
        from: NodeId,
        to: NodeId,
    ) {
        if self.book.give(item, from, to) {
            self.told.push(Told::Given { item, from, to });
            if rules.gifts == Gifts::AtOnce {
                port.persist(Write::Given { item, from, to }, None);
            }
        }
    }

    /// Persists a snapshot of all players.
    pub fn snapshot<P: Port<Message = Message, Timer = Timer, Write = Write>>(&mut self, port: &mut P) {
        let bodies = self.book.here.iter().map(|(player, body)| (*player, body.clone())).collect();
        self.book.saved = port.now();
        port.persist(Write::Snapshot { at: port.now(), bodies }, None);
    }

    pub fn here(&self) -> &Table<NodeId, Body> {
        &self.book.here
    }
    pub fn here_mut(&mut self) -> impl Iterator<Item = (&NodeId, &mut Body)> {
        self.book.here.iter_mut()
    }
    /// Returns the state of a player in this zone.
    pub fn body_mut(&mut self, player: NodeId) -> Option<&mut Body> {
        self.book.here.get_mut(&player)
    }
    /// Returns the numbers of outgoing and incoming handovers in progress.
    pub fn between(&self) -> (usize, usize) {
        (self.book.leaving.len(), self.entering.len())
    }
    /// Returns the highest handover number seen for a player.
    pub fn number(&self, player: NodeId) -> u64 {
        self.book.seen.get(&player).copied().unwrap_or(0)
    }
    /// Returns whether this zone has a copy of the item in memory.
    pub fn carries(&self, item: Item) -> bool {
        self.book.carries(item) || self.entering.iter().any(|(player, how)| has(*player, &how.body, item))
    }
    /// Takes the pending events and the durations of completed handovers.
    pub fn told(&mut self) -> (Vec<Told>, Vec<Micros>) {
        (std::mem::take(&mut self.told), std::mem::take(&mut self.took))
    }
}
