//! The run at the cursor: how healthy it is, and what the latest action did to it.
//!
//! Both come from copies of the run that follow the cursor and are sampled on a fixed grid of simulated time. So the
//! figures depend only on the run and the cursor, however the cursor got there.
//!
//! | Module | Responsibility |
//! |---|---|
//! | `instruments` | What is measured in a scenario, and how often |
//! | `track`, `sample` | One copy of the run, and its samples |
//! | `health` | The figures of the last few seconds |
//! | `effect` | The run with and without the latest action |
//! | `consequences` | The differences between those two |

mod consequences;
mod effect;
mod health;
mod instruments;
mod sample;
mod track;

pub(crate) use consequences::{Consequence, Statistic};
pub(crate) use effect::{Effect, EffectStudy, Mechanism, Progress, latest_gesture};
pub(crate) use health::{Figure, HealthLog, Topic};
