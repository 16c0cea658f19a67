//! A run that a program drives.

use crate::link::{self, ViewState};
use crate::model::names::Vocabulary;
use crate::player::canvas_svg;
use crate::scenario::{Problem, SimAction};
use crate::sim::{Micros, Time};
use crate::timeline::{Cursor, Moment, Timeline};
use crate::trace::{Summary, describe_record, kind_name};

use super::{Error, Event, Node, Report};

/// A run of a [`Scenario`](crate::Scenario). The same scenario, seed and actions give the same run on every machine.
///
/// ```
/// use faultline::{Micros, Scenario, Simulation};
///
/// let mut simulation = Scenario::builtin("raft")?.start()?;
/// simulation.run_for(Micros::secs(2))?;
/// let (before, digest) = (simulation.now(), simulation.digest());
/// simulation.run_for(Micros::secs(1))?;
/// simulation.partition(&["server-1", "server-2"])?;
/// simulation.run_for(Micros::secs(2))?;
///
/// // A link replays the run exactly, and so does going back in time.
/// assert_eq!(Simulation::from_link(&simulation.link())?.digest(), simulation.digest());
/// simulation.seek(before)?;
/// assert_eq!(simulation.digest(), digest);
/// # Ok::<(), faultline::Error>(())
/// ```
pub struct Simulation(Timeline);

/// # Running
impl Simulation {
    pub(super) fn replay(moment: &Moment) -> Result<Simulation, Error> {
        Ok(Simulation(Timeline::at_moment(moment.document.clone(), moment)?))
    }

    /// Returns the simulated time.
    pub fn now(&self) -> Time {
        self.0.now()
    }

    /// Lets simulated time pass.
    ///
    /// # Errors
    /// [`Error::Halted`] if the run reaches a limit of the engine.
    pub fn run_for(&mut self, duration: Micros) -> Result<(), Error> {
        self.seek(self.now() + duration)
    }

    /// Goes forward or back to a time. Later actions happen again, unless an action in the past replaces them.
    ///
    /// # Errors
    /// As [`Simulation::run_for`].
    pub fn seek(&mut self, at: Time) -> Result<(), Error> {
        self.0.seek(Cursor { at, steps: None });
        self.0.run().world.halted().map_or(Ok(()), |reason| Err(Error::Halted(reason.to_string())))
    }
}

/// # Injecting faults
///
/// A target is the name of a node, a group, a zone or a region. Each method fails with [`Error::Invalid`] for an unknown
/// target or a value out of range, and with [`Error::Refused`] if it would change nothing.
impl Simulation {
    /// Performs any action now.
    pub fn inject(&mut self, action: SimAction) -> Result<(), Error> {
        self.0.run().validate(&action)?;
        self.0.act(action).map_err(Error::Refused)
    }

    /// Crashes the target. It keeps its disk.
    pub fn kill(&mut self, target: &str) -> Result<(), Error> {
        self.inject(SimAction::Kill { node: target.to_owned(), disk: false })
    }

    /// Restarts the target from its disk.
    pub fn restart(&mut self, target: &str) -> Result<(), Error> {
        self.inject(SimAction::Restart { node: target.to_owned() })
    }

    /// Multiplies the target's processing time. A factor of 1 restores it.
    pub fn slow(&mut self, target: &str, factor: f64) -> Result<(), Error> {
        self.inject(SimAction::Slow { node: target.to_owned(), factor })
    }

    /// Cuts all links between these targets and the other nodes.
    pub fn partition(&mut self, side: &[&str]) -> Result<(), Error> {
        self.inject(SimAction::Partition { sides: vec![side.iter().map(|name| (*name).to_owned()).collect()] })
    }

    /// Heals all cut links.
    pub fn heal(&mut self) -> Result<(), Error> {
        self.inject(SimAction::HealAll {})
    }
}

/// # Observing and checking
///
/// None of these changes the run.
impl Simulation {
    /// Returns the nodes in the order in which they were added.
    pub fn nodes(&self) -> impl Iterator<Item = Node> {
        self.0.run().world.nodes().map(|(_, node)| Node {
            name: node.name.to_string(),
            kind: node.kind,
            status: node.status,
            role: Vocabulary::Role.standard(&crate::model::untranslated_role(node)).into_owned(),
            queue_len: node.queue_len(),
        })
    }

    /// Returns the notable events so far, oldest first. Beyond 4,000, old ones are dropped.
    pub fn events(&self) -> impl Iterator<Item = Event> {
        let world = &self.0.run().world;
        let past = self.0.marks().highlights().records().iter().filter(|record| record.id <= world.last_record());
        past.map(|record| Event {
            at: record.at,
            node: world.name(record.node).to_owned(),
            kind: Vocabulary::Event.standard(kind_name(&record.what)).into_owned(),
            description: describe_record(record, world),
        })
    }

    /// Returns the statistics of a metric so far, such as `response time` or `retries`.
    ///
    /// # Errors
    /// [`Error::Invalid`] if no component of the scenario reports this metric.
    pub fn metric(&self, name: &str) -> Result<Summary, Error> {
        let released = Vocabulary::Metric.released(name);
        let declared = self.0.document().metric_names();
        let empty = declared.contains(&&*released).then(Summary::default);
        self.0.run().metrics.total(&released).or(empty).ok_or_else(|| {
            let names: Vec<_> = declared.iter().map(|name| Vocabulary::Metric.standard(name)).collect();
            Problem::unknown("", "metric", name, names.iter().map(|name| &**name)).into()
        })
    }

    /// Returns the results that the checks would have if the run ended now.
    pub fn check(&self) -> Report {
        let mut run = self.0.run().clone();
        run.conclude();
        Report {
            verdicts: run.verdicts().map(|(property, verdict)| (property.name().to_owned(), verdict)).collect(),
            violations: run.violations().to_vec(),
            outcome: run.outcome(),
        }
    }

    /// Returns a hash of the state and of everything that has happened.
    pub fn digest(&self) -> u64 {
        self.0.run().digest()
    }
}

/// # Linking and drawing
impl Simulation {
    /// Replays a URL, or its fragment, up to the moment that it names.
    ///
    /// # Errors
    /// [`Error::Link`] if the link cannot be read.
    pub fn from_link(link: &str) -> Result<Simulation, Error> {
        Simulation::replay(&link::read(link).map_err(Error::Link)?.moment)
    }

    /// Returns the URL fragment that opens this moment. Append it to the app's address, after a `#`.
    pub fn link(&self) -> String {
        let view = ViewState { digest: Some(self.digest()), playing: false, ..ViewState::default() };
        link::write(&self.0.moment(), &view).fragment
    }

    /// Draws the nodes and the messages in flight as an SVG image, with a size in pixels.
    pub fn svg(&self, width: u16, height: u16) -> String {
        canvas_svg(&self.0, (width.into(), height.into()))
    }
}
