//! Runtime descriptions of the types that [`schema!`](super::schema) declares. The editor and the manual use them
//! instead of hard-coding each field.

use super::{Presence, Schema};
use crate::scenario::schema::values::MixtureComponent as Share;
use crate::sim::{Dist, Micros};

/// The type of a value in a document.
#[derive(Clone, Copy)]
pub enum Shape {
    /// `true` or `false`.
    Flag,
    /// An integer.
    Whole,
    Number,
    Text,
    /// A duration or a time, as a string such as `40ms`.
    Span,
    /// The value of a setting: a number, a string or a boolean.
    Value,
    /// One of these keywords.
    Words(&'static [&'static str]),
    List(fn() -> Shape),
    /// A list of exactly two items.
    Pair(fn() -> Shape, fn() -> Shape),
    /// A map with arbitrary string keys.
    Table(fn() -> Shape),
    /// A struct.
    Fields(&'static [FieldSpec]),
    /// A tagged enum. In a check, the tag of the first variant may be omitted.
    Choice(&'static [FieldSpec]),
}

/// A field of a struct or a variant of an enum.
#[derive(Clone, Copy)]
pub struct FieldSpec {
    pub name: &'static str,
    /// The description shown to users.
    pub help: &'static str,
    /// Whether it may be omitted.
    pub need: Presence,
    pub shape: fn() -> Shape,
    /// The default value, as JSON.
    pub usual: Option<fn() -> String>,
}

const fn required(name: &'static str, help: &'static str, shape: fn() -> Shape) -> FieldSpec {
    FieldSpec { name, help, need: Presence::Required, shape, usual: None }
}

/// Describes a required duration parameter of a distribution.
const fn duration_field(name: &'static str, help: &'static str) -> FieldSpec {
    required(name, help, Micros::shape)
}

/// Returns the shape of a distribution.
pub(super) fn distribution_shape() -> Shape {
    const MEAN: FieldSpec = duration_field("mean", "The mean duration.");
    const VARIANTS: &[FieldSpec] = &[
        required("constant", "A fixed duration.", Micros::shape),
        required("uniform", "Uniform: every duration between min and max is equally likely.", || {
            const UNIFORM: &[FieldSpec] =
                &[duration_field("min", "The minimum duration."), duration_field("max", "The maximum duration.")];
            Shape::Fields(UNIFORM)
        }),
        required("exponential", "Exponential: memoryless.", || Shape::Fields(const { &[MEAN] })),
        required("lognormal", "Lognormal: usually short, with a long tail.", || {
            const LOGNORMAL: &[FieldSpec] = &[
                duration_field("median", "The median duration (p50)."),
                duration_field("p99", "The 99th percentile duration."),
            ];
            Shape::Fields(LOGNORMAL)
        }),
        required("empirical", "Empirical: evenly spaced quantiles of measured durations.", Vec::<Micros>::shape),
        required("erlang", "Erlang: the sum of several exponential phases.", || {
            const ERLANG: &[FieldSpec] = &[required("shape", "The number of phases.", u32::shape), MEAN];
            Shape::Fields(ERLANG)
        }),
        required("hyperexponential", "Hyperexponential: a mixture of two exponential distributions.", || {
            const HYPEREXPONENTIAL: &[FieldSpec] =
                &[MEAN, required("cv2", "The squared coefficient of variation, at least 1.", f64::shape)];
            Shape::Fields(HYPEREXPONENTIAL)
        }),
        required("pareto", "Pareto: a heavy tail.", || {
            const PARETO: &[FieldSpec] = &[
                duration_field("min", "The minimum duration."),
                required("shape", "The tail index α: P(X > x) is proportional to x^−α.", f64::shape),
                FieldSpec {
                    need: Presence::Silent,
                    ..duration_field("max", "The maximum duration. Unbounded if omitted.")
                },
            ];
            Shape::Fields(PARETO)
        }),
        required("weibull", "Weibull.", || {
            const WEIBULL: &[FieldSpec] = &[
                duration_field("scale", "The scale: about 63% of samples are below it."),
                required("shape", "The shape. A value below 1 gives a heavy tail.", f64::shape),
            ];
            Shape::Fields(WEIBULL)
        }),
        required("normal", "Normal.", || {
            const NORMAL: &[FieldSpec] = &[MEAN, duration_field("sd", "The standard deviation.")];
            Shape::Fields(NORMAL)
        }),
        required("mixture", "A weighted mixture of distributions.", Vec::<Share>::shape),
        required("shifted", "A fixed offset plus a sample from another distribution.", || {
            const SHIFTED: &[FieldSpec] = &[
                duration_field("by", "The fixed offset."),
                required("law", "The distribution added to the offset.", Dist::shape),
            ];
            Shape::Fields(SHIFTED)
        }),
    ];
    Shape::Choice(VARIANTS)
}
