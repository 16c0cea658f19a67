//! Maps slider notches to values. Every notch has a distinct value, so an arrow key always changes it.

use crate::sim::{FieldKind, Micros, Value};

/// The last notch of a slider, except for an integer range with fewer values.
pub const NOTCHES: u32 = 100;

/// Ranges wider than this use a quartic scale instead of a quadratic one.
const WIDE: f64 = 10_000.0;

/// The maximum number of significant digits in a notch's value.
const MAX_DIGITS: i32 = 7;

/// The scale of a slider for a number or a duration.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Slider {
    kind: FieldKind,
    min: f64,
    max: f64,
}

impl Slider {
    /// Returns the scale for a setting, or `None` if it is not numeric. `range` overrides its limits, in seconds for
    /// durations.
    pub fn of(kind: FieldKind, range: Option<(f64, f64)>) -> Option<Slider> {
        let own = kind.range()?;
        let (min, max) = range.unwrap_or(own);
        Some(Slider { kind, min, max })
    }

    fn whole(&self) -> bool {
        matches!(self.kind, FieldKind::Whole { .. })
    }

    /// Returns the last notch. The first is 0.
    pub fn last(&self) -> u32 {
        let few = self.whole() && self.max - self.min <= f64::from(NOTCHES);
        if few { (self.max - self.min).max(1.0) as u32 } else { NOTCHES }
    }

    /// Returns the roundest value that is closer to this notch than to its neighbors. The scale is finer for small
    /// values.
    fn at(&self, notch: u32) -> f64 {
        let last = self.last();
        match notch.min(last) {
            0 => return self.min,
            few if last < NOTCHES => return self.min + f64::from(few),
            notch if notch == last => return self.max,
            _ => {}
        }
        let place = |notch: f64| {
            let share = notch / f64::from(NOTCHES);
            let spread = share * share;
            let spread = if self.max - self.min > WIDE { spread * spread } else { spread };
            self.min + spread * (self.max - self.min)
        };
        let notch = f64::from(notch);
        let (below, raw, above) = (place(notch - 1.0), place(notch), place(notch + 1.0));
        let own = |value: &f64| 2.0 * value > below + raw && 2.0 * value < raw + above;
        let mut rounder = (1..MAX_DIGITS).flat_map(|digits| [round_to(raw, digits, 1.0), round_to(raw, digits, 2.0)]);
        let at = rounder.find(own).unwrap_or(raw);
        if self.whole() { libm::round(at).max(self.min + notch) } else { at }
    }

    /// Returns the value at a notch.
    pub fn value(&self, notch: u32) -> Value {
        let at = self.at(notch);
        if matches!(self.kind, FieldKind::Span { .. }) {
            Value::text(Micros::from_f64(at * 1e6))
        } else {
            Value::Number(at)
        }
    }

    /// Returns the notch nearest to a value.
    pub fn notch(&self, value: &Value) -> u32 {
        let now = match value {
            Value::Number(number) => *number,
            Value::Text(text) => Micros::parse(text).map_or(self.min, |span| span.0 as f64 / 1e6),
            Value::Flag(_) => self.min,
        };
        // Binary search: values increase with the notch.
        let (mut low, mut high) = (0, self.last());
        while low < high {
            let middle = (low + high) / 2;
            if self.at(middle) < now - 1e-9 { low = middle + 1 } else { high = middle }
        }
        let nearer = low > 0 && now - self.at(low - 1) < self.at(low) - now;
        if nearer { low - 1 } else { low }
    }
}

/// Rounds to `kept` significant digits, with the last digit divided into `parts`.
fn round_to(value: f64, kept: i32, parts: f64) -> f64 {
    if value == 0.0 {
        return 0.0;
    }
    let places = kept - crate::sim::digits(value).1;
    let power: f64 = (0..places.abs()).map(|_| 10.0).product();
    let (times, unit) = if places < 0 { (parts, power) } else { (parts * power, 1.0) };
    libm::round(value * times / unit) / times * unit
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::rc::Rc;

    use crate::player::{Player, dials};
    use crate::scenario::{builtin, builtins};

    #[test]
    fn notch_values_increase_and_map_back_to_their_notch() {
        let mut sliders = vec![
            Slider::of(FieldKind::Whole { min: 0, max: 1_000_000 }, None),
            Slider::of(FieldKind::Number { min: 0.0, max: 100.0 }, None),
            Slider::of(FieldKind::Number { min: 0.0, max: 100_000.0 }, None),
            Slider::of(FieldKind::Span { min: Micros::ms(1), max: Micros::secs(3600) }, None),
        ];
        for name in builtins() {
            let player = Player::new(Rc::new(builtin(name).expect(name))).expect(name);
            sliders.extend(dials(&player).iter().map(|dial| Slider::of(dial.field.kind, dial.range)));
        }
        assert!(sliders.len() > 40);
        for slider in sliders.into_iter().flatten() {
            for notch in 0..=slider.last() {
                assert_eq!(slider.notch(&slider.value(notch)), notch, "{slider:?}: {:?}", slider.value(notch));
                assert!(notch == 0 || slider.at(notch) > slider.at(notch - 1), "{slider:?} at {notch}");
            }
            assert_eq!((slider.at(0), slider.at(slider.last())), (slider.min, slider.max));
        }
    }

    #[test]
    fn a_small_integer_range_has_one_notch_per_value() {
        let slider = Slider::of(FieldKind::Whole { min: 0, max: 1_000 }, Some((0.0, 50.0))).expect("a slider");
        assert_eq!((slider.last(), slider.value(5), slider.notch(&Value::Number(20.0))), (50, Value::Number(5.0), 20));
    }
}
