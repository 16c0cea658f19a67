//! The histogram for metrics, and a compressed form of it for snapshots.

use hdrhistogram::Histogram;

use crate::sim::varint::{read, write};

/// Creates an auto-resizing histogram with two significant digits, which is an error of at most 0.8%.
pub fn new_histogram() -> Histogram<u32> {
    Histogram::new(2).expect("two significant digits are supported")
}

/// A compressed histogram. For each recorded value in ascending order, it stores the difference from the previous value
/// and the count, both as LEB128.
#[derive(Clone, Debug, Default)]
pub struct CompressedHistogram(Box<[u8]>);

impl CompressedHistogram {
    pub fn new(histogram: &Histogram<u32>) -> CompressedHistogram {
        let (mut bytes, mut last) = (Vec::new(), 0);
        for bucket in histogram.iter_recorded() {
            let value = bucket.value_iterated_to();
            write(value - last, &mut bytes);
            write(bucket.count_at_value().into(), &mut bytes);
            last = value;
        }
        CompressedHistogram(bytes.into())
    }

    /// Decompresses the histogram, or returns `None` if it is empty.
    pub fn decompress(&self) -> Option<Histogram<u32>> {
        let (mut histogram, mut rest, mut value) = ((!self.0.is_empty()).then(new_histogram)?, &*self.0, 0);
        while !rest.is_empty() {
            value += read(&mut rest);
            // As in the original recording, only a value above 2⁶³ can fail.
            let _ = histogram.record_n(value, read(&mut rest) as u32);
        }
        Some(histogram)
    }

    /// Returns the compressed size in bytes.
    pub fn size_in_bytes(&self) -> usize {
        self.0.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::{RngPurpose, RngStream};

    #[test]
    fn compression_round_trips_in_a_few_bytes_per_value() {
        let mut rng = RngStream::new(4, RngPurpose::Faults);
        for values in [1, 2, 40, 3_000] {
            let mut original = new_histogram();
            (0..values)
                .for_each(|_| original.record(rng.bits() >> (2 + rng.below(62))).expect("the histogram auto-resizes"));
            let compressed = CompressedHistogram::new(&original);
            let restored = compressed.decompress().expect("the histogram is not empty");
            assert!(restored == original && (restored.max(), restored.min()) == (original.max(), original.min()));
            assert_eq!(restored.value_at_quantile(0.9), original.value_at_quantile(0.9));
            assert!(compressed.size_in_bytes() <= 11 * original.iter_recorded().count());
        }
        assert!(CompressedHistogram::new(&new_histogram()).decompress().is_none());
    }
}
