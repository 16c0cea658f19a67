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

use crate::model::{Family, MessageRole, SystemEvent, WireMessage};
use crate::sim::{Disk, ItemId, Micros, NodeId, Port, SortedMap, Time};

/// The maximum number of players in a zone. Beyond it, offers go unanswered until a player leaves.
pub const MAX_PLAYERS: usize = 1_024;
/// The maximum number of players whose last handover number a zone remembers. Beyond it, new players are not admitted.
pub const MAX_SEEN: usize = 16_384;

crate::choice! {
    /// When a trade is written to disk.
    pub enum TradePersistence {
        /// The server writes each trade to disk as it happens.
        AtOnce = "at-once",
        /// Injected bug: a trade is saved only with the next snapshot, so a crash can duplicate or lose the item.
        WithSnapshot = "with-snapshot",
    }
}

#[derive(Clone, Copy, Debug)]
pub struct HandoverConfig {
    /// Whether the source keeps the player until the target accepts. Disabling this is an injected bug.
    pub confirm: bool,
    /// Whether offers with an already seen number are deduplicated. Disabling this is an injected bug.
    pub fencing: bool,
    /// When item transfers are persisted.
    pub gifts: TradePersistence,
    /// The retry interval for offers.
    pub again: Micros,
}

/// Returns the item that represents a player in the check for data loss.
pub fn player_item(player: NodeId) -> ItemId {
    1 << 48 | u64::from(player.0)
}

/// A player's state in the world.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Avatar {
    /// The position.
    pub at: (i32, i32),
    /// The destination.
    pub to: (i32, i32),
    pub items: Rc<[ItemId]>,
}

/// A message between zones.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// Offers a player. The sender has persisted its intent.
    Offer {
        player: NodeId,
        /// The player's handover number, which is the fencing token.
        number: u64,
        body: Avatar,
    },
    /// Accepts a player, whom the sender has persisted.
    Accept {
        player: NodeId,
        /// The number of the handover.
        number: u64,
    },
}

impl WireMessage for Message {
    const FAMILY: Family = Family::Storage;
    fn name(&self) -> &'static str {
        match self {
            Message::Offer { .. } => "Offer",
            Message::Accept { .. } => "Accept",
        }
    }
    fn label(&self) -> String {
        match self {
            Message::Offer { player, .. } => tr!("take over {player}"),
            Message::Accept { player, .. } => tr!("I have {player}"),
        }
    }
    fn form(&self) -> MessageRole {
        match self {
            Message::Offer { .. } => MessageRole::Request,
            Message::Accept { .. } => MessageRole::Accept,
        }
    }
    fn bytes(&self) -> u32 {
        match self {
            Message::Offer { body: avatar, .. } => 48 + 8 * avatar.items.len() as u32,
            Message::Accept { .. } => 24,
        }
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        let (Message::Offer { player, number, .. } | Message::Accept { player, number }) = self;
        let mut fields = vec![("player", player.to_string()), ("number", number.to_string())];
        if let Message::Offer { body: avatar, .. } = self {
            fields.push(("items", avatar.items.len().to_string()));
        }
        fields
    }
    fn carries(&self, item: ItemId) -> bool {
        matches!(self, Message::Offer { player, body: avatar, .. } if includes_item(*player, avatar, item))
    }
}

fn includes_item(player: NodeId, avatar: &Avatar, item: ItemId) -> bool {
    player_item(player) == item || avatar.items.contains(&item)
}

/// A player event, for the checks and the log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum PlayerEvent {
    /// A player entered this zone: newly created, handed over, or restored from disk.
    Entered { player: NodeId, items: Rc<[ItemId]> },
    /// A player left this zone and is about to be offered to zone `to`.
    Left { player: NodeId, to: NodeId },
    /// A player gave an item to another player in this zone.
    Given { item: ItemId, from: NodeId, to: NodeId },
}

/// Returns an item's display name, which refers to its first owner.
pub fn label(item: ItemId) -> String {
    tr!("item {} of @{}", 1 + (item & 0xff), item >> 8 & 0xff_ffff)
}

/// Returns the ID of one of a player's starting items.
pub fn item(player: NodeId, ordinal: u32) -> ItemId {
    u64::from(player.0 & 0xff_ffff) << 8 | u64::from(ordinal & 0xff)
}

impl SystemEvent for PlayerEvent {
    const NAMES: &[&str] = &["entered-zone", "left-zone", "item-given"];
}

impl PlayerEvent {
    /// Returns the event's name in conditions.
    pub fn name(&self) -> &'static str {
        match self {
            PlayerEvent::Entered { .. } => "entered-zone",
            PlayerEvent::Left { .. } => "left-zone",
            PlayerEvent::Given { .. } => "item-given",
        }
    }
    /// Describes the event, with the node as the implied subject.
    pub fn sentence(&self) -> String {
        match self {
            PlayerEvent::Entered { player, items } => tr!("takes ownership of {player} with {} items", items.len()),
            PlayerEvent::Left { player, to } => tr!("hands {player} over to {to}"),
            PlayerEvent::Given { item, from, to } => tr!("transfers {} from {from} to {to}", label(*item)),
        }
    }
}

/// An outgoing handover that the target has not accepted yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct OutgoingHandover {
    to: NodeId,
    number: u64,
    avatar: Avatar,
}

/// The durable state of a zone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ZoneState {
    players: SortedMap<NodeId, Avatar>,
    outgoing: SortedMap<NodeId, OutgoingHandover>,
    /// The highest handover number seen for each player.
    last_handover: SortedMap<NodeId, u64>,
    /// When the last snapshot was taken.
    snapshot_at: Time,
}

/// An update to a zone's durable state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Write {
    /// A player entered the zone.
    Entered {
        player: NodeId,
        /// The handover number.
        number: u64,
        body: Avatar,
    },
    /// The intent to hand a player over.
    Leaving { player: NodeId, leaving: OutgoingHandover },
    /// An outgoing handover finished, so the source forgets the player.
    Gone {
        player: NodeId,
        /// The handover number.
        number: u64,
    },
    /// An item changed owners.
    Given { item: ItemId, from: NodeId, to: NodeId },
    /// The state of all players in the zone.
    Snapshot { at: Time, bodies: Rc<[(NodeId, Avatar)]> },
}

impl Disk for ZoneState {
    type Write = Write;
    fn apply(&mut self, write: Write) {
        match write {
            Write::Entered { player, number, body: avatar } => {
                self.players.insert(player, avatar);
                self.record_handover(player, number);
            }
            Write::Leaving { player, leaving: outgoing } => {
                self.players.remove(&player);
                self.record_handover(player, outgoing.number);
                self.outgoing.insert(player, outgoing);
            }
            Write::Gone { player, number } => {
                if self.outgoing.get(&player).is_some_and(|outgoing| outgoing.number == number) {
                    self.outgoing.remove(&player);
                } else {
                    self.players.remove(&player);
                    self.record_handover(player, number);
                }
            }
            Write::Given { item, from, to } => drop(self.give(item, from, to)),
            Write::Snapshot { at, bodies: avatars } => {
                self.snapshot_at = at;
                for (player, avatar) in avatars.iter() {
                    // Players who entered or left since the snapshot was taken have their own writes.
                    if let Some(stored) = self.players.get_mut(player) {
                        *stored = avatar.clone();
                    }
                }
            }
        }
    }
    fn carries(&self, item: ItemId) -> bool {
        let in_zone = self.players.iter().any(|(player, avatar)| includes_item(*player, avatar, item));
        in_zone || self.outgoing.iter().any(|(player, outgoing)| includes_item(*player, &outgoing.avatar, item))
    }
}

impl ZoneState {
    fn record_handover(&mut self, player: NodeId, number: u64) {
        let last_handover = self.last_handover.or_default(player);
        *last_handover = number.max(*last_handover);
    }

    /// Transfers an item. Returns `false` unless the players are distinct, both are here, and `from` has the item.
    fn give(&mut self, item: ItemId, from: NodeId, to: NodeId) -> bool {
        let (Some(giver), Some(receiver)) = (self.players.get(&from), self.players.get(&to)) else { return false };
        if from == to || !giver.items.contains(&item) {
            return false;
        }
        let giver_items: Vec<ItemId> = giver.items.iter().copied().filter(|other| *other != item).collect();
        let mut receiver_items = receiver.items.to_vec();
        receiver_items.push(item);
        for (player, items) in [(from, giver_items), (to, receiver_items)] {
            if let Some(avatar) = self.players.get_mut(&player) {
                avatar.items = items.into();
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
struct IncomingHandover {
    number: u64,
    from: Option<NodeId>,
    avatar: Avatar,
}

/// One zone's side of the handover protocol, including the players that it owns.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Handover {
    /// The durable state, plus writes in flight and changes that only the next snapshot will save.
    state: ZoneState,
    incoming: SortedMap<NodeId, IncomingHandover>,
    started_at: SortedMap<NodeId, Time>,
    events: Vec<PlayerEvent>,
    /// The durations of completed handovers that have not been reported yet.
    durations: Vec<Micros>,
}

/// A [`Port`] with this protocol's types.
pub trait HandoverPort: Port<Message = Message, Timer = Timer, Write = Write> {}
impl<P: Port<Message = Message, Timer = Timer, Write = Write>> HandoverPort for P {}

impl Handover {
    /// Restores the state from disk.
    pub fn boot(disk: &ZoneState) -> Handover {
        Handover {
            state: disk.clone(),
            incoming: SortedMap::new(),
            started_at: SortedMap::new(),
            events: Vec::new(),
            durations: Vec::new(),
        }
    }

    /// Reports the restored players and resumes unfinished handovers.
    pub fn start<P: HandoverPort>(&mut self, port: &mut P, config: &HandoverConfig) {
        for (player, avatar) in self.state.players.iter() {
            self.events.push(PlayerEvent::Entered { player: *player, items: avatar.items.clone() });
        }
        let count = self.state.players.len();
        if count > 0 {
            port.note(tr!(
                "restores {count} players from the snapshot at {} s",
                crate::sim::format_time(self.state.snapshot_at)
            ));
        }
        let unfinished: Vec<(NodeId, u64)> =
            self.state.outgoing.iter().map(|(player, handover)| (*player, handover.number)).collect();
        for (player, number) in unfinished {
            self.started_at.insert(player, port.now());
            self.send_offer(port, config, player, number);
        }
    }

    /// Creates a player, unless this zone has seen them before.
    pub fn create<P: HandoverPort>(&mut self, port: &mut P, player: NodeId, avatar: Avatar) {
        if !self.state.last_handover.contains_key(&player) && !self.incoming.contains_key(&player) {
            self.admit(port, player, IncomingHandover { number: 1, from: None, avatar });
        }
    }

    /// Starts handing a player over to another zone.
    pub fn leave<P: HandoverPort>(&mut self, port: &mut P, config: &HandoverConfig, player: NodeId, to: NodeId) {
        let Some(avatar) = self.state.players.get(&player).cloned() else { return };
        let number = self.state.last_handover.get(&player).copied().unwrap_or(0) + 1;
        self.events.push(PlayerEvent::Left { player, to });
        if config.confirm {
            let write = Write::Leaving { player, leaving: OutgoingHandover { to, number, avatar } };
            self.state.apply(write.clone());
            self.started_at.insert(player, port.now());
            port.persist(write, Some(Timer::Intent(player, number)));
        } else {
            let write = Write::Gone { player, number };
            self.state.apply(write.clone());
            port.persist(write, None);
            port.send(to, Message::Offer { player, number, body: avatar });
        }
    }

    fn admit<P: HandoverPort>(&mut self, port: &mut P, player: NodeId, incoming: IncomingHandover) {
        let is_full = self.state.players.len() + self.incoming.len() >= MAX_PLAYERS;
        let can_remember = self.state.last_handover.len() < MAX_SEEN || self.state.last_handover.contains_key(&player);
        if is_full || !can_remember {
            return;
        }
        let write = Write::Entered { player, number: incoming.number, body: incoming.avatar.clone() };
        self.incoming.insert(player, incoming);
        port.persist(write, Some(Timer::Entered(player)));
    }

    fn send_offer<P: HandoverPort>(&mut self, port: &mut P, config: &HandoverConfig, player: NodeId, number: u64) {
        let Some(outgoing) = self.state.outgoing.get(&player).filter(|outgoing| outgoing.number == number) else {
            return;
        };
        port.send(outgoing.to, Message::Offer { player, number, body: outgoing.avatar.clone() });
        port.set(Timer::Again(player, number), config.again);
    }

    pub fn on_message<P: HandoverPort>(
        &mut self,
        port: &mut P,
        config: &HandoverConfig,
        from: NodeId,
        message: Message,
    ) {
        match message {
            Message::Offer { player, number, body: avatar } => {
                if self.incoming.contains_key(&player) {
                    // The acceptance is sent when the pending write completes.
                    return;
                }
                let last_handover = self.state.last_handover.get(&player).copied().unwrap_or(0);
                let is_duplicate =
                    if config.fencing { last_handover >= number } else { self.state.players.contains_key(&player) };
                if is_duplicate {
                    port.send(from, Message::Accept { player, number });
                } else {
                    self.admit(port, player, IncomingHandover { number, from: Some(from), avatar });
                }
            }
            Message::Accept { player, number } => {
                if self.state.outgoing.get(&player).is_none_or(|outgoing| outgoing.number != number) {
                    return;
                }
                let write = Write::Gone { player, number };
                self.state.apply(write.clone());
                port.persist(write, None);
                port.cancel(&Timer::Again(player, number));
                if let Some(started_at) = self.started_at.remove(&player) {
                    self.durations.push(port.now().since(started_at));
                }
            }
        }
    }

    /// Handles a timer or a completed write.
    pub fn on_timer<P: HandoverPort>(&mut self, port: &mut P, config: &HandoverConfig, timer: Timer) {
        match timer {
            Timer::Entered(player) => {
                let Some(IncomingHandover { number, from, avatar }) = self.incoming.remove(&player) else { return };
                self.events.push(PlayerEvent::Entered { player, items: avatar.items.clone() });
                self.state.apply(Write::Entered { player, number, body: avatar });
                if let Some(from) = from {
                    port.send(from, Message::Accept { player, number });
                }
            }
            Timer::Intent(player, number) | Timer::Again(player, number) => {
                self.send_offer(port, config, player, number)
            }
        }
    }

    /// Transfers an item between two players in this zone.
    pub fn give<P: HandoverPort>(
        &mut self,
        port: &mut P,
        config: &HandoverConfig,
        item: ItemId,
        from: NodeId,
        to: NodeId,
    ) {
        if self.state.give(item, from, to) {
            self.events.push(PlayerEvent::Given { item, from, to });
            if config.gifts == TradePersistence::AtOnce {
                port.persist(Write::Given { item, from, to }, None);
            }
        }
    }

    /// Persists a snapshot of all players.
    pub fn snapshot<P: HandoverPort>(&mut self, port: &mut P) {
        let avatars = self.state.players.iter().map(|(player, avatar)| (*player, avatar.clone())).collect();
        self.state.snapshot_at = port.now();
        port.persist(Write::Snapshot { at: port.now(), bodies: avatars }, None);
    }

    pub fn players(&self) -> &SortedMap<NodeId, Avatar> {
        &self.state.players
    }
    pub fn players_mut(&mut self) -> impl Iterator<Item = (&NodeId, &mut Avatar)> {
        self.state.players.iter_mut()
    }
    /// Returns the state of a player in this zone.
    pub fn avatar_mut(&mut self, player: NodeId) -> Option<&mut Avatar> {
        self.state.players.get_mut(&player)
    }
    /// Returns the numbers of outgoing and incoming handovers in progress.
    pub fn in_progress(&self) -> (usize, usize) {
        (self.state.outgoing.len(), self.incoming.len())
    }
    /// Returns the highest handover number seen for a player.
    pub fn handover_number(&self, player: NodeId) -> u64 {
        self.state.last_handover.get(&player).copied().unwrap_or(0)
    }
    /// Returns whether this zone has a copy of the item in memory.
    pub fn carries(&self, item: ItemId) -> bool {
        self.state.carries(item)
            || self.incoming.iter().any(|(player, handover)| includes_item(*player, &handover.avatar, item))
    }
    /// Takes the pending events and the durations of completed handovers.
    pub fn take_outputs(&mut self) -> (Vec<PlayerEvent>, Vec<Micros>) {
        (std::mem::take(&mut self.events), std::mem::take(&mut self.durations))
    }
}
