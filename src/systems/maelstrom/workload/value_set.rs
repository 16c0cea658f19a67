//! A set of the values that clients add, which are numbered from 0.

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct ValueSet {
    words: Vec<u64>,
}

impl ValueSet {
    /// Returns whether the value is new.
    pub fn insert(&mut self, value: u32) -> bool {
        let (index, is_new) = (value as usize / 64, !self.contains(value));
        if index >= self.words.len() {
            self.words.resize(index + 1, 0);
        }
        self.words[index] |= 1 << (value % 64);
        is_new
    }

    pub fn contains(&self, value: u32) -> bool {
        self.words.get(value as usize / 64).is_some_and(|word| word >> (value % 64) & 1 == 1)
    }

    pub fn count(&self) -> usize {
        self.words.iter().map(|word| word.count_ones() as usize).sum()
    }

    /// Adds the values of `other`, and returns those that are new.
    pub fn merge(&mut self, other: &ValueSet) -> Vec<u32> {
        self.words.resize(self.words.len().max(other.words.len()), 0);
        let mut added = Vec::new();
        for (index, (own, other)) in self.words.iter_mut().zip(&other.words).enumerate() {
            while other & !*own != 0 {
                let bit = (other & !*own).trailing_zeros();
                *own |= 1 << bit;
                added.push(index as u32 * 64 + bit);
            }
        }
        added
    }

    pub fn bytes(&self) -> usize {
        size_of::<ValueSet>() + self.words.capacity() * size_of::<u64>()
    }
}
