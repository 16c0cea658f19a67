//! Loading a scenario, and searching it for failures.

use std::rc::Rc;

use crate::editor::mermaid::Diagram;
use crate::scenario::input::Input;
use crate::scenario::{Document, RecordingOptions, builtin, builtins};
use crate::sim::Value;
use crate::timeline::Moment;
#[cfg(not(target_arch = "wasm32"))]
use crate::{model::OverallVerdict, scenario::Run, timeline::FaultSearch};

use super::{Error, Simulation};

/// A system to simulate, with its seed and the initial values of its parameters.
///
/// ```
/// use faultline::Scenario;
///
/// let raft = Scenario::builtin("raft")?.with_seed(42);
/// assert_eq!(raft.title(), "Raft consensus");
///
/// let shop = Scenario::parse("flowchart LR\n users((Users)) --> api --> db[(Postgres)]")?;
/// assert!(shop.start()?.nodes().any(|node| node.name == "postgres-1"));
/// # Ok::<(), faultline::Error>(())
/// ```
#[derive(Clone, Debug)]
pub struct Scenario(Moment);

impl Scenario {
    /// Returns the names of the built-in scenarios.
    pub fn builtin_names() -> impl Iterator<Item = &'static str> {
        builtins()
    }

    /// Loads a built-in scenario.
    ///
    /// # Errors
    /// [`Error::Invalid`] if there is none with this name.
    pub fn builtin(name: &str) -> Result<Scenario, Error> {
        Ok(Scenario::of(builtin(name)?))
    }

    /// Reads a document in TOML or JSON, a Mermaid flowchart, or a recording of another system. TOML is not available
    /// in WebAssembly.
    ///
    /// # Errors
    /// [`Error::Invalid`], with each problem and its location.
    pub fn parse(text: &str) -> Result<Scenario, Error> {
        if let Some(diagram) = Diagram::read(text) {
            let mut document = Document::clone(&diagram.map_err(|error| error.problem())?.document);
            // A program knows a diagram's nodes by their keys, such as `postgres-1`, and not by their labels.
            for group in &mut document.groups {
                group.display_name = None;
            }
            return Ok(Scenario::of(document));
        }
        Ok(match Input::parse(text, None, &RecordingOptions::default()).map_err(Error::Invalid)? {
            Input::Scenario(document) => Scenario::of(document),
            Input::Recording(recording) => Scenario::of(recording.document),
        })
    }

    fn of(document: impl Into<Rc<Document>>) -> Scenario {
        Scenario(Moment::start_of(&document.into()))
    }

    /// Returns the title that readers see.
    pub fn title(&self) -> &str {
        &self.0.document.title
    }

    /// Sets the seed, which decides every random choice of a run.
    #[must_use]
    pub fn with_seed(self, seed: u64) -> Scenario {
        Scenario(Moment { seed, ..self.0 })
    }

    /// Sets the initial value of a parameter.
    ///
    /// # Errors
    /// [`Error::Invalid`] if there is no such parameter, or it does not accept the value.
    pub fn with_parameter(mut self, name: &str, value: Value) -> Result<Scenario, Error> {
        let Moment { document, settings, .. } = &mut self.0;
        document.parameter(name, &value)?;
        settings.retain(|(other, _)| !document.is_same_parameter(other, name));
        settings.push((name.to_owned(), value));
        Ok(self)
    }

    /// Starts a run at time 0.
    ///
    /// # Errors
    /// [`Error::Invalid`] if the parameter values do not fit together.
    pub fn start(&self) -> Result<Simulation, Error> {
        Simulation::replay(&self.0)
    }

    /// Tries up to `runs` seeds with random crashes, pauses and isolated nodes. Returns the first run that violates a
    /// property, at its violation and with only the faults that it needs. `None` does not prove that there is none.
    ///
    /// # Errors
    /// [`Error::Inconclusive`] if there is nothing to check, or no run reached a verdict. Otherwise as
    /// [`Scenario::start`].
    #[cfg(not(target_arch = "wasm32"))]
    pub fn find_failure(&self, runs: u32) -> Result<Option<Simulation>, Error> {
        let Moment { document, settings, seed, .. } = &self.0;
        if let Some(reason) = Run::new(Rc::new(document.with_settings(settings)?), *seed)?.nothing_to_check() {
            return Err(Error::Inconclusive(reason));
        }
        let mut has_verdict = false;
        for index in 0..runs {
            if let Some(passed) = FaultSearch::new(&self.0)?.try_run(index, || true) {
                has_verdict |= passed.verdict == OverallVerdict::Holds;
                continue;
            }
            let failure = FaultSearch::new(&self.0)?.shrink(index, |_| true);
            let failure = failure.ok_or_else(|| Error::Inconclusive(format!("run {} did not finish", index + 1)))?;
            return Simulation::replay(&failure.moment).map(Some);
        }
        if has_verdict { Ok(None) } else { Err(Error::Inconclusive(format!("none of {runs} runs reached a verdict"))) }
    }
}
