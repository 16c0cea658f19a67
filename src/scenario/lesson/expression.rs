//! The expressions in which a lesson states answers and goals, such as `lost == 0 and slowest > 3 * usual`.
//!
//! Every value is a number. A duration is in microseconds, `5%` is 0.05, and a comparison gives 1 or 0. A value without
//! samples is NaN, for which every comparison is false.

use crate::scenario::problem::excerpt;
use crate::sim::{Micros, read_number};

/// The deepest nesting of parentheses and `not`. A deeper expression is rejected.
const MAX_DEPTH: usize = 16;

/// The binary operators, from the loosest binding to the tightest. `not` binds between `and` and the comparisons.
const LEVELS: [&[&str]; 5] = [&["or"], &["and"], &["<=", ">=", "==", "!=", "<", ">"], &["+", "-"], &["*", "/"]];
const COMPARISON_LEVEL: usize = 2;

/// Evaluates an expression. `value_of` looks up a name.
///
/// # Errors
/// Returns a message if the expression is malformed or has an unknown name. That does not depend on the values.
pub(crate) fn evaluate(expression: &str, value_of: &dyn Fn(&str) -> Option<f64>) -> Result<f64, String> {
    let mut parser = Parser { rest: expression, value_of };
    let value = parser.binary(0, 0)?;
    if parser.rest.trim().is_empty() { Ok(value) } else { Err(parser.expected("an operator")) }
}

/// Splits a valid expression into the parts that must all be true.
pub(crate) fn conjuncts(expression: &str) -> Vec<&str> {
    let (mut parser, mut parts) = (Parser { rest: expression, value_of: &|_| Some(0.0) }, Vec::new());
    loop {
        let start = parser.rest;
        let is_valid = parser.binary(COMPARISON_LEVEL, 0).is_ok();
        parts.push(start[..start.len() - parser.rest.len()].trim());
        if !is_valid || !parser.accept("and") {
            return if parser.rest.trim().is_empty() { parts } else { vec![expression.trim()] };
        }
    }
}

/// Splits an expression that is one comparison into its left side, its operator and its right side.
pub(crate) fn comparison(expression: &str) -> Option<(&str, &'static str, &str)> {
    let mut parser = Parser { rest: expression, value_of: &|_| Some(0.0) };
    parser.binary(COMPARISON_LEVEL + 1, 0).ok()?;
    let left = &expression[..expression.len() - parser.rest.len()];
    let operator = LEVELS[COMPARISON_LEVEL].iter().find(|operator| parser.accept(operator))?;
    let right = parser.rest;
    parser.binary(COMPARISON_LEVEL + 1, 0).ok()?;
    parser.rest.trim().is_empty().then_some((left.trim(), *operator, right.trim()))
}

struct Parser<'a> {
    rest: &'a str,
    value_of: &'a dyn Fn(&str) -> Option<f64>,
}

fn is_word_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '_' | '.' | '%')
}

impl<'a> Parser<'a> {
    fn expected(&self, what: &str) -> String {
        match self.rest.trim() {
            "" => tr!("expected {what} at the end of the expression"),
            rest => tr!("expected {what}, found \"{}\"", excerpt(rest)),
        }
    }

    /// Consumes a token if it comes next.
    fn accept(&mut self, token: &str) -> bool {
        let is_whole = |rest: &&str| !(token.ends_with(is_word_char) && rest.starts_with(is_word_char));
        let rest = self.rest.trim_start().strip_prefix(token).filter(is_whole);
        rest.inspect(|rest| self.rest = rest).is_some()
    }

    fn binary(&mut self, level: usize, depth: usize) -> Result<f64, String> {
        if depth > MAX_DEPTH {
            return Err(tr!("the expression is nested more than {MAX_DEPTH} levels deep"));
        }
        let Some(operators) = LEVELS.get(level) else { return self.operand(depth) };
        if level == COMPARISON_LEVEL && self.accept("not") {
            return Ok(f64::from(!is_true(self.binary(level, depth + 1)?)));
        }
        let mut left = self.binary(level + 1, depth)?;
        while let Some(operator) = operators.iter().find(|operator| self.accept(operator)) {
            left = apply(operator, left, self.binary(level + 1, depth)?);
            // `1 < x < 3` would compare a truth value with 3.
            if level == COMPARISON_LEVEL {
                break;
            }
        }
        Ok(left)
    }

    fn operand(&mut self, depth: usize) -> Result<f64, String> {
        if self.accept("(") {
            let value = self.binary(0, depth + 1)?;
            return if self.accept(")") { Ok(value) } else { Err(self.expected("a closing parenthesis")) };
        }
        let text: &'a str = self.rest.trim_start();
        let (word, rest) = text.split_at(text.find(|c| !is_word_char(c)).unwrap_or(text.len()));
        if word.is_empty() {
            return Err(self.expected("a number or the name of a value"));
        }
        self.rest = rest;
        if !word.starts_with(|c: char| c.is_ascii_digit()) {
            return (self.value_of)(word).ok_or_else(|| tr!("the step has no value \"{}\"", excerpt(word)));
        }
        let percent = word.strip_suffix('%').and_then(read_number).map(|percent| percent / 100.0);
        percent.or_else(|| read_number(word)).map_or_else(|| Micros::parse(word).map(|duration| duration.0 as f64), Ok)
    }
}

/// Returns whether a value counts as true.
pub(crate) fn is_true(value: f64) -> bool {
    value.abs() > 0.0
}

fn apply(operator: &str, left: f64, right: f64) -> f64 {
    use std::cmp::Ordering::{Equal, Greater, Less};
    let is =
        |orderings: &[std::cmp::Ordering]| left.partial_cmp(&right).is_some_and(|found| orderings.contains(&found));
    match operator {
        "+" => left + right,
        "-" => left - right,
        "*" => left * right,
        "/" => left / right,
        "or" => f64::from(is_true(left) || is_true(right)),
        "and" => f64::from(is_true(left) && is_true(right)),
        "<" => f64::from(is(&[Less])),
        ">" => f64::from(is(&[Greater])),
        "<=" => f64::from(is(&[Less, Equal])),
        ">=" => f64::from(is(&[Greater, Equal])),
        "==" => f64::from(is(&[Equal])),
        _ => f64::from(is(&[Less, Greater])),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn value(expression: &str) -> Result<f64, String> {
        let values = [("errors", 5.0), ("order", 2e6), ("none", f64::NAN), ("never", f64::INFINITY)];
        evaluate(expression, &|name| values.iter().find(|(known, _)| *known == name).map(|(_, value)| *value))
    }

    #[test]
    fn operators_have_the_usual_precedence() {
        assert_eq!(value("1 + 2 * 3 - 8 / 4 / 2"), Ok(6.0));
        assert_eq!(value("(1 + 2) * 3"), Ok(9.0));
        assert_eq!(value("1 or 0 and 0"), Ok(1.0));
        assert_eq!(value("not errors > 9 and not (errors == 4 or errors != 5)"), Ok(1.0));
    }

    #[test]
    fn a_goal_splits_only_where_every_part_is_required() {
        assert_eq!(conjuncts("a < 5% and (b or c) and android >= 2s"), ["a < 5%", "(b or c)", "android >= 2s"]);
        assert_eq!(conjuncts("a and b or c"), ["a and b or c"]);
        assert_eq!(comparison("a - b <= 4"), Some(("a - b", "<=", "4")));
        assert_eq!(comparison("a < 1 or b"), None);
    }

    #[test]
    fn literals_have_units_and_names_may_start_like_keywords() {
        assert_eq!(value("order == 2s and order > 1500ms and errors / 100 <= 5%"), Ok(1.0));
    }

    #[test]
    fn a_value_without_samples_satisfies_no_comparison() {
        assert_eq!(value("none or none < 1 or none >= 1 or none != 1"), Ok(0.0));
        assert_eq!(value("never > 1000s"), Ok(1.0));
    }

    #[test]
    fn malformed_expressions_name_their_fault() {
        let deep = "(".repeat(99);
        for (expression, fault) in [
            ("eror > 1", "eror"),
            ("1 <", "at the end"),
            ("1 < errors < 9", "< 9"),
            ("(1", "parenthesis"),
            (&deep, "nested"),
        ] {
            assert!(value(expression).is_err_and(|message| message.contains(fault)), "{expression}");
        }
    }
}
