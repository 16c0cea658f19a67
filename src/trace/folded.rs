//! The histogram for metrics, and a compressed form of it for snapshots.

use hdrhistogram::Histogram;

use crate::sim::leb::{read, write};

/// Creates an auto-resizing histogram with two significant digits, which is an error of at most 0.8%.
pub fn histogram() -> Histogram<u32> {
    Histogram::new(2).expect("two significant digits are supported")
}

/// A compressed histogram. For each recorded value in ascending order, it stores the difference from the previous value
/// and the count, both as LEB128.
#[derive(Clone, Debug, Default)]
pub struct Folded(Box<[u8]>);

impl Folded {
    pub fn new(histogram: &Histogram<u32>) -> Folded {
        let (mut bytes, mut last) = (Vec::new(), 0);
        for step in histogram.iter_recorded() {
            let value = step.value_iterated_to();
            write(value - last, &mut bytes);
            write(step.count_at_value().into(), &mut bytes);
            last = value;
        }
        Folded(bytes.into())
    }

    /// Decompresses the histogram, or returns `None` if it is empty.
    pub fn unfolded(&self) -> Option<Histogram<u32>> {
        let (mut histogram, mut rest, mut value) = ((!self.0.is_empty()).then(histogram)?, &*self.0, 0);
        while !rest.is_empty() {
            value += read(&mut rest);
            // As in the original recording, only a value above 2⁶³ can fail.
            let _ = histogram.record_n(value, read(&mut rest) as u32);
        }
        Some(histogram)
    }

    /// Returns the compressed size in bytes.
    pub fn bytes(&self) -> usize {
        self.0.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::{Purpose, Stream};

    #[test]
    fn compression_round_trips_in_a_few_bytes_per_value() {
        let mut rng = Stream::new(4, Purpose::Faults);
        for values in [1, 2, 40, 3_000] {
            let mut full = histogram();
            (0..values).for_each(|_| full.record(rng.bits() >> (2 + rng.below(62))).expect("the histogram auto-resizes"));
            let folded = Folded::new(&full);
            let again = folded.unfolded().expect("the histogram is not empty");
            assert!(again == full && (again.max(), again.min()) == (full.max(), full.min()));
            assert_eq!(again.value_at_quantile(0.9), full.value_at_quantile(0.9));
            assert!(folded.bytes() <= 11 * full.iter_recorded().count());
        }
        assert!(Folded::new(&histogram()).unfolded().is_none());
    }
}
