//! Seeded streams by purpose: xoshiro256++ (Blackman and Vigna, 2019) seeded by SplitMix64.
//!
//! The generator is implemented here because a shared link must always replay the same run, and the `rand` crates
//! guarantee their output only across patch releases.

use super::number::mul_wide;

/// Selects an independent random stream. Killing a node or changing a parameter does not shift the other streams, so
/// two runs that differ by one action are comparable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RngPurpose {
    /// A node's own decisions, such as election timeouts and jitter.
    Node(u32),
    /// The load that a node generates: arrival times and request contents.
    Load(u32),
    /// A node's service times.
    Service(u32),
    /// Delay and loss on the directed link from one node to another.
    Link(u32, u32),
    /// Fault plans.
    Faults,
    /// Duplication and reordering on the directed link from one node to another.
    Twist(u32, u32),
    /// The messages that a faulty node drops or corrupts.
    Lies(u32),
    /// A fault plan of the document, by index.
    Plan(u32),
}

/// A stream of random numbers: the same seed and purpose give the same numbers natively and in every browser.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct RngStream {
    state: [u64; 4],
}

impl RngStream {
    /// Derives the stream for `purpose` from the run's seed.
    pub fn new(seed: u64, purpose: RngPurpose) -> RngStream {
        let (tag, a, b) = match purpose {
            RngPurpose::Node(node) => (1, node, 0),
            RngPurpose::Load(node) => (2, node, 0),
            RngPurpose::Service(node) => (3, node, 0),
            RngPurpose::Link(from, to) => (4, from, to),
            RngPurpose::Faults => (5, 0, 0),
            RngPurpose::Twist(from, to) => (6, from, to),
            RngPurpose::Lies(node) => (7, node, 0),
            RngPurpose::Plan(index) => (8, index, 0),
        };
        // Each part is mixed before the next comes in, so that (1, 2) and (2, 1) are unrelated.
        let mut mix = SplitMix64(seed);
        let mut key = mix.next();
        for part in [tag, u64::from(a), u64::from(b)] {
            mix = SplitMix64(key ^ part);
            key = mix.next();
        }
        RngStream { state: [mix.next(), mix.next(), mix.next(), mix.next()] }
    }

    /// Derives a new stream from one random number, so that a decision of unknown length advances this one only once.
    pub fn fork(&mut self) -> RngStream {
        let mut mix = SplitMix64(self.bits());
        RngStream { state: [mix.next(), mix.next(), mix.next(), mix.next()] }
    }

    /// Returns the next 64 random bits.
    #[inline]
    pub fn bits(&mut self) -> u64 {
        let s = &mut self.state;
        let result = s[0].wrapping_add(s[3]).rotate_left(23).wrapping_add(s[0]);
        let t = s[1] << 17;
        s[2] ^= s[0];
        s[3] ^= s[1];
        s[1] ^= s[2];
        s[0] ^= s[3];
        s[2] ^= t;
        s[3] = s[3].rotate_left(45);
        result
    }

    /// Returns a uniform number in [0, 1), in steps of 2⁻⁵³.
    #[inline]
    pub fn unit(&mut self) -> f64 {
        (self.bits() >> 11) as f64 * (1.0 / (1u64 << 53) as f64)
    }

    /// Returns an integer in `0..bound`, or 0 if `bound` is 0. Lemire's multiply-shift consumes exactly one random
    /// number, with a bias below `bound`/2⁶⁴.
    #[inline]
    pub fn below(&mut self, bound: u64) -> u64 {
        mul_wide(self.bits(), bound).1
    }
}

struct SplitMix64(u64);

impl SplitMix64 {
    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn matches_published_test_vectors() {
        // Vigna's splitmix64.c with seed 1234567.
        let mut mix = SplitMix64(1_234_567);
        assert_eq!(
            [mix.next(), mix.next(), mix.next()],
            [6_457_827_717_110_365_317, 3_203_168_211_198_807_973, 9_817_491_932_198_370_423]
        );
        // xoshiro256plusplus.c from the state 1, 2, 3, 4.
        let mut rng = RngStream { state: [1, 2, 3, 4] };
        assert_eq!([rng.bits(), rng.bits(), rng.bits()], [41_943_041, 58_720_359, 3_588_806_011_781_223]);
    }

    #[test]
    fn purposes_do_not_share_a_stream() {
        let first_outputs: Vec<u64> = [
            RngPurpose::Node(1),
            RngPurpose::Load(1),
            RngPurpose::Service(1),
            RngPurpose::Link(1, 2),
            RngPurpose::Link(2, 1),
            RngPurpose::Faults,
            RngPurpose::Twist(1, 2),
            RngPurpose::Lies(1),
            RngPurpose::Plan(1),
        ]
        .into_iter()
        .map(|purpose| RngStream::new(7, purpose).bits())
        .collect();
        for (i, a) in first_outputs.iter().enumerate() {
            assert!(!first_outputs[i + 1..].contains(a));
        }
    }
}
