//! The report of a comparison. `content` writes it as a list of blocks.

mod cause;
mod content;
mod events;
mod figures;
mod gauges;

use std::rc::Rc;

use crate::player::parts::Analysis;
use crate::player::queries::outcome::Outcome;
use crate::scenario::Problem;
use crate::sim::Time;

use super::blocks::{Figure, Report};
use cause::Cause;
use gauges::GaugeHistory;

/// Simulates the runs of a report, a little at a time.
pub struct ReportBuilder {
    analysis: Analysis,
    /// The results, if an earlier analysis with the same end has them.
    known: Option<Rc<Outcome>>,
    /// The time at which the canvases are drawn.
    drawn_at: Time,
    snapshot: Option<Snapshot>,
    history: GaugeHistory,
}

/// What the report shows of both runs at one moment of the incident.
#[derive(Default)]
struct Snapshot {
    at: Time,
    designs: Vec<Figure>,
    cause: Cause,
}

impl ReportBuilder {
    /// `analysis` must be at its start.
    pub fn new(analysis: Analysis, known: Option<Rc<Outcome>>) -> ReportBuilder {
        let drawn_at = figures::time_to_draw(analysis.sides()).min(analysis.until());
        ReportBuilder { history: GaugeHistory::new(analysis.until()), analysis, known, drawn_at, snapshot: None }
    }

    pub fn analysis(&self) -> &Analysis {
        &self.analysis
    }

    /// Takes up to `budget` steps on each side. Returns whether the runs are finished.
    pub fn advance(&mut self, budget: u64) -> Result<bool, Problem> {
        let has_gauges = self.analysis.sides()[0].document().has_calls();
        let sample_at = Some(self.history.due()).filter(|at| has_gauges && *at <= self.analysis.until());
        let snapshot_at = self.snapshot.is_none().then_some(self.drawn_at);
        let Some(stop) = sample_at.into_iter().chain(snapshot_at).min() else { return self.analysis.advance(budget) };
        if !self.analysis.advance_to(stop, budget) {
            return Ok(false);
        }
        let sides = self.analysis.sides();
        if sample_at == Some(stop) {
            self.history.sample(sides);
        }
        if snapshot_at == Some(stop) {
            let (designs, cause) = (figures::designs(sides).into(), cause::explain(sides).unwrap_or_default());
            self.snapshot = Some(Snapshot { at: stop, designs, cause });
        }
        Ok(false)
    }

    /// Finishes the runs and writes the report. Its link starts with `base_url`.
    pub fn finish(mut self, base_url: &str) -> Result<Report, Problem> {
        while !self.advance(u64::MAX)? {}
        let outcome = self.known.unwrap_or_else(|| Rc::new(self.analysis.outcome()));
        let snapshot = self.snapshot.unwrap_or_default();
        let gauges = snapshot.cause.quoted.iter().filter_map(|title| self.history.take(title)).collect();
        Ok(content::write(self.analysis.sides(), &outcome, snapshot, gauges, base_url))
    }
}
