//! What a copy of a state holds in bytes, and what of it it shares with another copy.

use super::leb;

/// How many bytes go with each word of a state that is known by its digest only, beside the state itself: measured, and
/// held by `tests/memory.rs`.
pub(super) const WEIGHT_OF_A_WORD: usize = if cfg!(target_pointer_width = "32") { 10 } else { 13 };

/// How many bytes an `Rc` has beside what it holds.
pub const COUNTS: usize = 2 * size_of::<usize>();

/// Bytes that a copy holds, those of its own and those in places that other copies may hold, too.
#[derive(Clone, Debug, Default)]
pub struct Scale {
    own: usize,
    /// Places in memory, and how many bytes are there.
    shared: Vec<(usize, usize)>,
    /// The same once it has settled, in order, each by how far it is from the one before: it is kept with its copy.
    settled: Box<[u8]>,
}

impl Scale {
    /// Adds bytes that no other copy has.
    pub fn own(&mut self, bytes: usize) {
        self.own += bytes;
    }

    /// Adds bytes that stand in a place of which others may know.
    pub fn shared(&mut self, place: usize, bytes: usize) {
        self.shared.push((place, bytes));
    }

    /// Nothing comes any more: each place counts once.
    pub fn settle(&mut self) {
        self.shared.sort_unstable();
        self.shared.dedup_by_key(|(place, _)| *place);
        let (mut settled, mut before) = (Vec::new(), 0);
        for (place, bytes) in std::mem::take(&mut self.shared) {
            leb::write((place - before) as u64, &mut settled);
            leb::write(bytes as u64, &mut settled);
            before = place;
        }
        self.own += settled.len();
        self.settled = settled.into();
    }

    fn places(&self) -> impl Iterator<Item = (u64, usize)> {
        let (mut rest, mut place) = (&*self.settled, 0);
        std::iter::from_fn(move || {
            rest.first()?;
            place += leb::read(&mut rest);
            Some((place, leb::read(&mut rest) as usize))
        })
    }

    /// How many bytes it holds that `other` does not hold; both have settled.
    pub fn beside(&self, other: Option<&Scale>) -> usize {
        let mut others = other.into_iter().flat_map(Scale::places).peekable();
        let alone = self.places().filter(|(place, _)| {
            while others.next_if(|(other, _)| other < place).is_some() {}
            others.peek().is_none_or(|(other, _)| other != place)
        });
        self.own + alone.map(|(_, bytes)| bytes).sum::<usize>()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_two_have_counts_once() {
        let of = |own: usize, places: &[usize]| {
            let mut scale = Scale::default();
            scale.own(own);
            places.iter().for_each(|place| scale.shared(*place, 1_000 + place));
            scale.settle();
            scale
        };
        let row = |places: usize| places * 3;
        let (one, two) = (of(5, &[3, 1, 3, 7]), of(50, &[7, 2, 9]));
        assert_eq!(one.beside(None), 5 + 3_011 + row(3));
        assert_eq!(two.beside(Some(&one)), 50 + 2_011 + row(3));
        assert_eq!(two.beside(Some(&two)), 50 + row(3));
    }
}
