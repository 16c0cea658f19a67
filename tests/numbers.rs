//! Number formatting and parsing give the same results natively and in wasm.
//!
//! `cargo test --test numbers` natively; `cargo test --target wasm32-unknown-unknown --test numbers` in Node.

use faultline::sim::{PlainNumber, RngPurpose, RngStream, Scientific, digits, fixed, read_number};

#[cfg_attr(target_arch = "wasm32", wasm_bindgen_test::wasm_bindgen_test)]
#[cfg_attr(not(target_arch = "wasm32"), test)]
fn formatted_numbers_round_trip() {
    let mut rng = RngStream::new(7, RngPurpose::Faults);
    let mut numbers = vec![0.0, -0.0, 1.0, -1.5, 0.1, 1e15, 1e21, 1e-7, 123_456.789, f64::MAX, 5e-324];
    numbers.extend((0..20_000).map(|_| f64::from_bits(rng.bits())).filter(|number| number.is_finite()));
    numbers.extend((0..20_000).map(|_| rng.below(10_000_000) as f64 / 1_000.0));
    for number in numbers {
        for text in [PlainNumber(number).to_string(), Scientific(number).to_string()] {
            assert_eq!(read_number(&text).map(f64::to_bits), Some(number.to_bits()), "{text}");
        }
    }
}

#[cfg_attr(target_arch = "wasm32", wasm_bindgen_test::wasm_bindgen_test)]
#[cfg_attr(not(target_arch = "wasm32"), test)]
fn parser_accepts_only_finite_decimal_numbers() {
    for text in ["", ".", "-", "1e", "e5", "1.2.3", "0x10", "inf", "NaN", "1_000", " 1", "1 ", "--1", "1e999", "१"] {
        assert_eq!(read_number(text), None, "{text:?}");
    }
    let numbers = [("1", 1.0), ("+1.5", 1.5), ("-.5", -0.5), ("2.", 2.0), ("1e3", 1_000.0), ("1E-3", 0.001)];
    assert!(numbers.iter().all(|(text, number)| read_number(text) == Some(*number)));
}

#[cfg_attr(target_arch = "wasm32", wasm_bindgen_test::wasm_bindgen_test)]
#[cfg_attr(not(target_arch = "wasm32"), test)]
fn fixed_rounds_to_the_given_decimal_places() {
    let cases = [
        (0.0, 1, "0.0"),
        (0.05, 1, "0.1"),
        (-0.04, 1, "0.0"),
        (-1.25, 2, "-1.25"),
        (99.6, 0, "100"),
        (12.3456, 3, "12.346"),
    ];
    for (number, places, text) in cases {
        assert_eq!(fixed(number, places), text);
    }
}

#[cfg_attr(target_arch = "wasm32", wasm_bindgen_test::wasm_bindgen_test)]
#[cfg_attr(not(target_arch = "wasm32"), test)]
fn formats_use_the_shortest_digits() {
    for (number, plain, scientific, significant, point) in [
        (0.0, "0", "0e0", "0", 1),
        (-12.5, "-12.5", "-1.25e1", "125", 2),
        (0.003, "0.003", "3e-3", "3", -2),
        (1e21, "1000000000000000000000", "1e21", "1", 22),
    ] {
        assert_eq!(PlainNumber(number).to_string(), plain);
        assert_eq!(Scientific(number).to_string(), scientific);
        assert_eq!(digits(number), (significant.to_owned(), point));
    }
}
