//! Directed network links: delay, loss, duplication, reordering and bandwidth.

use std::hash::{Hash, Hasher};
use std::rc::Rc;

use super::change::percent;
use super::{Dist, Micros, NodeId, Plain, Purpose, Stream, Time, Why};

/// The maximum bandwidth in bytes per second. Anything higher is effectively unlimited.
pub const MAX_BANDWIDTH: u64 = 1_000_000_000_000;

/// How one direction of a link behaves.
#[derive(Clone, Debug, PartialEq)]
pub struct Profile {
    /// The one-way latency.
    pub delay: Dist,
    /// The probability of losing a message, 0 to 1.
    pub loss: f64,
    /// Whether messages arrive in the order in which they were sent, as on a TCP connection.
    pub fifo: bool,
    /// The probability of duplicating a message, 0 to 1. A FIFO link never delivers duplicates.
    pub duplicate: f64,
    /// The probability of an extra delay that lets later messages overtake, 0 to 1. On a FIFO link they wait instead.
    pub reorder: f64,
    /// The extra delay of a reordered message.
    pub detour: Dist,
    /// Bytes per second, up to [`MAX_BANDWIDTH`]; 0 means unlimited.
    pub bandwidth: u64,
    /// The send queue's capacity in bytes, including the rest of the message being transmitted. A message that does
    /// not fit is dropped, unless the queue is empty.
    pub queue: u32,
}

impl Default for Profile {
    fn default() -> Profile {
        Profile {
            delay: Dist::Lognormal { median: Micros::ms(2), p99: Micros::ms(6) },
            loss: 0.0,
            fifo: false,
            duplicate: 0.0,
            reorder: 0.0,
            detour: Dist::Lognormal { median: Micros::ms(20), p99: Micros::ms(100) },
            bandwidth: 0,
            queue: 65_536,
        }
    }
}

impl Profile {
    /// Returns whether the link duplicates or reorders, which needs a separate random stream.
    fn twists(&self) -> bool {
        self.duplicate > 0.0 || self.reorder > 0.0
    }

    /// Lists the values that differ from `old`, for the log: `delay 300ms, loss 20%`.
    pub(super) fn beside(&self, old: &Profile) -> String {
        let carries = match self.bandwidth {
            0 => "unlimited bandwidth".to_owned(),
            bytes => tr!("bandwidth {bytes} bytes/s"),
        };
        let parts = [
            (self.delay != old.delay, tr!("delay {}", self.delay)),
            (self.loss != old.loss, tr!("loss {}", percent(self.loss))),
            (self.fifo != old.fifo, if self.fifo { "FIFO delivery" } else { "unordered delivery" }.to_owned()),
            (self.duplicate != old.duplicate, tr!("duplication {}", percent(self.duplicate))),
            (self.reorder != old.reorder, tr!("reordering {}", percent(self.reorder))),
            (self.detour != old.detour, tr!("reorder delay {}", self.detour)),
            (self.bandwidth != old.bandwidth, carries),
            (self.queue != old.queue, tr!("queue size {} bytes", self.queue)),
        ];
        parts.into_iter().filter_map(|(differs, told)| differs.then_some(told)).collect::<Vec<_>>().join(", ")
    }

    /// Validates the profile.
    ///
    /// # Errors
    /// Fails for an invalid distribution, a probability outside 0 to 1, or a bandwidth above [`MAX_BANDWIDTH`].
    pub fn check(&self) -> Result<(), String> {
        self.delay.check()?;
        self.detour.check()?;
        for (what, share) in [("loss", self.loss), ("duplicate", self.duplicate), ("reorder", self.reorder)] {
            if !(0.0..=1.0).contains(&share) {
                return Err(tr!("{what}: expected a number from 0 to 1, found {}", Plain(share)));
            }
        }
        if self.bandwidth > MAX_BANDWIDTH {
            return Err(tr!("bandwidth: expected up to {MAX_BANDWIDTH} bytes per second, found {}", self.bandwidth));
        }
        Ok(())
    }
}

impl Hash for Profile {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (&self.delay, self.loss.to_bits(), self.fifo).hash(state);
        // Omitted at their defaults so that released digests stay the same.
        let defaults = Profile::default();
        if self.twists() || self.detour != defaults.detour || self.bandwidth != 0 || self.queue != defaults.queue {
            (self.duplicate.to_bits(), self.reorder.to_bits(), &self.detour, self.bandwidth, self.queue).hash(state);
        }
    }
}

/// One direction of a link, owned by the sender. It occupies exactly one cache line, because cache misses limit the
/// speed of a world with many links.
#[derive(Clone)]
#[repr(align(64))]
pub struct Link {
    pub to: NodeId,
    pub profile: Rc<Profile>,
    /// Whether all messages are lost.
    pub cut: bool,
    /// Whether messages wait at the receiving end until released.
    pub held: bool,
    luck: Stream,
    last_due: Time,
    more: Option<Box<LinkExtras>>,
}

/// Rarely used link state, boxed to keep [`Link`] small.
#[derive(Clone, Default, PartialEq)]
struct LinkExtras {
    /// The latency between the endpoints' zones, added to every delay.
    away: Micros,
    /// The slots of the messages that wait at the end of a held link, in arrival order.
    waiting: Vec<u32>,
    twist: Option<Twist>,
}

/// State for limited bandwidth, duplication and reordering.
#[derive(Clone, PartialEq, Hash)]
struct Twist {
    /// Separate from the link's main stream, so that enabling these features changes no delay or loss.
    luck: Stream,
    /// When the send queue will be empty.
    free_at: Time,
}

impl Hash for Link {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let more = self.more.as_deref();
        let waiting = more.map_or(&[][..], |more| &more.waiting);
        (self.to, &self.profile, self.cut, self.held, &self.luck, self.last_due, waiting).hash(state);
        let Some(LinkExtras { away, twist, .. }) = more else { return };
        if let Some(twist) = twist {
            twist.hash(state);
        }
        if *away != Micros::ZERO {
            away.hash(state);
        }
    }
}

/// The outcome of sending a message over a link.
pub(super) struct Passage {
    /// When it should arrive.
    pub due: Time,
    /// Why it will be lost, if it will.
    pub lost: Option<Why>,
    /// The arrival time and loss reason of a duplicate, if there is one.
    pub copy: Option<(Time, Option<Why>)>,
}

impl Link {
    pub(super) fn new(to: NodeId, profile: Rc<Profile>, away: Micros, luck: Stream) -> Link {
        let more = (away != Micros::ZERO).then(|| Box::new(LinkExtras { away, ..LinkExtras::default() }));
        Link { to, profile, cut: false, held: false, luck, last_due: Time::ZERO, more }
    }

    /// Returns the latency between the endpoints' zones, which is added to every message.
    pub fn away(&self) -> Micros {
        self.more.as_ref().map_or(Micros::ZERO, |more| more.away)
    }

    /// Returns the slots of the held messages in arrival order.
    #[cold]
    pub(super) fn waiting(&mut self) -> &mut Vec<u32> {
        &mut self.more.get_or_insert_default().waiting
    }

    /// Records that all messages on the link arrive by `at`.
    pub(super) fn empties_by(&mut self, at: Time) {
        self.last_due = self.last_due.min(at);
    }

    /// Returns the state that every send changes: the random stream and the last arrival time.
    pub(super) fn wear(&self) -> (&Stream, Time) {
        (&self.luck, self.last_due)
    }

    /// Restores the state returned by [`Link::wear`].
    pub(super) fn wear_as(&mut self, luck: &Stream, last_due: Time) {
        (self.luck, self.last_due) = (luck.clone(), last_due);
    }

    /// Returns whether the links are equal apart from [`Link::wear`].
    pub(super) fn same_static_state(&self, other: &Link) -> bool {
        let Link { to, profile, cut, held, more, luck: _, last_due: _ } = self;
        (*to, *cut, *held, more) == (other.to, other.cut, other.held, &other.more)
            && Rc::ptr_eq(profile, &other.profile)
    }

    /// Returns the heap size in bytes.
    pub(super) fn weight(&self) -> usize {
        self.more.as_ref().map_or(0, |more| size_of::<LinkExtras>() + more.waiting.capacity() * size_of::<u32>())
    }

    /// Returns the number of bytes not yet transmitted.
    pub fn backlog(&self, now: Time) -> u64 {
        let twist = self.more.as_ref().and_then(|more| more.twist.as_ref());
        let left = twist.map_or(Micros::ZERO, |twist| twist.free_at.since(now));
        left.0.saturating_mul(self.profile.bandwidth) / 1_000_000
    }

    /// Replaces the profile and returns whether it changed. The backlog drains at the new rate, but messages already
    /// sent keep their arrival times.
    pub(super) fn change(&mut self, now: Time, profile: &Rc<Profile>) -> bool {
        let backlog = self.backlog(now);
        let twist = self.more.as_mut().and_then(|more| more.twist.as_mut());
        if let Some(twist) = twist.filter(|_| profile.bandwidth != self.profile.bandwidth) {
            twist.free_at = now + Micros((backlog * 1_000_000).checked_div(profile.bandwidth).unwrap_or(0));
        }
        std::mem::replace(&mut self.profile, profile.clone()) != *profile
    }

    /// Samples a message's delay and loss. Consumes 3 random numbers from the main stream, and 7 from the second
    /// stream if the link duplicates or reorders.
    #[inline]
    pub(super) fn carry(&mut self, now: Time, from: NodeId, seed: u64, bytes: impl FnOnce() -> u32) -> Passage {
        let profile = &*self.profile;
        // Always sample, so that a cut does not shift the stream.
        let delay = self.away() + profile.delay.sample(&mut self.luck);
        let dropped = self.luck.unit() < profile.loss;
        let lost = if self.cut { Some(Why::Cut) } else { dropped.then_some(Why::Loss) };
        let mut passage = Passage { due: now + delay, lost, copy: None };
        if profile.bandwidth > 0 || profile.twists() {
            self.carry_more(now, delay, from, seed, bytes(), &mut passage);
        }
        if self.profile.fifo && passage.lost != Some(Why::Congested) {
            passage.due = passage.due.max(self.last_due);
            self.last_due = passage.due;
        }
        passage
    }

    #[cold]
    #[inline(never)]
    fn carry_more(&mut self, now: Time, delay: Micros, from: NodeId, seed: u64, bytes: u32, passage: &mut Passage) {
        let (backlog, away, profile, to) = (self.backlog(now), self.away(), &*self.profile, self.to);
        let fresh = || Twist { luck: Stream::new(seed, Purpose::Twist(from.0, to.0)), free_at: Time::ZERO };
        let more = self.more.get_or_insert_default().twist.get_or_insert_with(fresh);
        let mut left = now;
        if profile.bandwidth > 0 {
            if backlog > 0 && backlog + u64::from(bytes) > u64::from(profile.queue) {
                passage.lost = Some(Why::Congested);
            } else {
                let takes = (u64::from(bytes) * 1_000_000).div_ceil(profile.bandwidth);
                left = more.free_at.max(now) + Micros(takes);
                more.free_at = left;
            }
        }
        passage.due = left + delay;
        if profile.twists() {
            let (twice, late) = (more.luck.unit() < profile.duplicate, more.luck.unit() < profile.reorder);
            let detour = profile.detour.sample(&mut more.luck);
            let second = away + profile.delay.sample(&mut more.luck);
            let dropped = more.luck.unit() < profile.loss;
            if late {
                passage.due += detour;
            }
            if twice && !profile.fifo && passage.lost != Some(Why::Congested) {
                let lost = if self.cut { Some(Why::Cut) } else { dropped.then_some(Why::Loss) };
                passage.copy = Some((left + second, lost));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::Digest;

    fn link(profile: Profile) -> Link {
        Link::new(NodeId(1), Rc::new(profile), Micros::ZERO, Stream::new(7, Purpose::Link(0, 1)))
    }

    fn send(link: &mut Link, now: Time, bytes: u32) -> Passage {
        link.carry(now, NodeId(0), 7, || bytes)
    }

    #[test]
    fn duplication_and_reordering_do_not_shift_delay_or_loss() {
        let plain = Profile { loss: 0.3, ..Profile::default() };
        let (mut one, mut other) = (link(plain.clone()), link(Profile { duplicate: 0.5, reorder: 0.5, ..plain }));
        let (mut late, mut twice) = (0, 0);
        for _ in 0..1_000 {
            let (a, b) = (send(&mut one, Time(5), 64), send(&mut other, Time(5), 64));
            assert_eq!(a.lost, b.lost);
            assert!(a.due <= b.due && a.copy.is_none());
            late += u32::from(a.due != b.due);
            twice += u32::from(b.copy.is_some());
        }
        // Four standard deviations are 63.
        assert!((437..563).contains(&late) && (437..563).contains(&twice), "{late} late, {twice} twice");
    }

    #[test]
    fn bandwidth_and_queue_size_are_enforced() {
        let delay = Dist::Constant(Micros(100));
        let mut link = link(Profile { delay, bandwidth: 1_000_000, queue: 3_000, ..Profile::default() });
        let mut due = |bytes, now| {
            let passage = send(&mut link, Time(now), bytes);
            (passage.lost.is_none()).then_some(passage.due.0)
        };
        // One byte per microsecond. The first message never queues, whatever its size.
        assert_eq!(due(4_000, 0), Some(4_100));
        assert_eq!(due(1_000, 0), None);
        // The backlog is 1,999 bytes, then 2,999, then 3,000.
        assert_eq!(due(1_000, 2_001), Some(5_100));
        assert_eq!(due(1, 2_001), Some(5_101));
        assert_eq!(due(1, 2_001), None);
        assert_eq!(due(1, 10_000), Some(10_101));
    }

    #[test]
    fn a_delayed_message_blocks_a_fifo_link() {
        let delay = Dist::Constant(Micros(100));
        let profile = Profile { delay, reorder: 0.2, duplicate: 1.0, fifo: true, ..Profile::default() };
        let mut link = link(profile);
        let mut last = Time::ZERO;
        for n in 0..200 {
            let passage = send(&mut link, Time(n * 10), 64);
            assert!(passage.due >= last && passage.copy.is_none());
            last = passage.due;
        }
        assert!(last.0 > 2_100);
    }

    #[test]
    fn defaults_are_omitted_from_the_digest() {
        let digest = |profile: &Profile| {
            let mut digest = Digest::default();
            profile.hash(&mut digest);
            digest.finish()
        };
        let defaults = Profile::default();
        let mut as_before = Digest::default();
        (&defaults.delay, defaults.loss.to_bits(), defaults.fifo).hash(&mut as_before);
        assert_eq!(digest(&defaults), as_before.finish());
        let others = [
            Profile { duplicate: 0.1, ..defaults.clone() },
            Profile { reorder: 0.1, ..defaults.clone() },
            Profile { detour: Dist::default(), ..defaults.clone() },
            Profile { bandwidth: 1, ..defaults.clone() },
            Profile { queue: 1, ..defaults.clone() },
        ];
        let mut digests: Vec<u64> = others.iter().chain([&defaults]).map(digest).collect();
        digests.sort_unstable();
        digests.dedup();
        assert_eq!(digests.len(), 6);
    }
}
