//! Change detection for the cached layout and ground layer.

/// A hasher that detects changes between frames. It is much faster than a digest, and its value is never published.
#[derive(Default)]
pub(super) struct ChangeHasher(u64);

impl ChangeHasher {
    pub fn write_word(&mut self, word: u64) {
        // FxHash: rotate, XOR and multiply.
        self.0 = (self.0.rotate_left(5) ^ word).wrapping_mul(0x517c_c1b7_2722_0a95);
    }
    pub fn write_text(&mut self, text: &str) {
        for chunk in text.as_bytes().chunks(8) {
            let mut word = [0; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            self.write_word(u64::from_le_bytes(word));
        }
        self.write_word(text.len() as u64);
    }
    pub fn finish(&self) -> u64 {
        self.0
    }
}

impl std::hash::Hasher for ChangeHasher {
    fn write(&mut self, bytes: &[u8]) {
        bytes.iter().for_each(|byte| self.write_word(u64::from(*byte)));
    }
    fn write_u64(&mut self, word: u64) {
        self.write_word(word);
    }
    fn finish(&self) -> u64 {
        self.0
    }
}
