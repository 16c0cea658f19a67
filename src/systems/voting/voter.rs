//! A voter. Each round, it selects one value from the sensors and voters in earlier groups of the document and sends it
//! to the voters in later groups. A voter in the last stage produces the final output. One group of voters thus models
//! the channels of a redundant computer, and a final voter models the actuator's driver.
//!
//! Its software can have a design flaw above some value. With identical programs, every voter has the flaw. With
//! dissimilar programs, 1 in 3 does.

use crate::i18n::Phrase;
use crate::model::{ComponentKind, Event, Family, FormattedRole, Glyph, Message, Metric};
use crate::sim::{Appearance, CompactSort, Component, Context, Dist, Machine, Micros, NodeId, SortedMap};

use super::protocol::{MAX_INPUTS, MAX_ROUNDS, MidValueSelector, Sample, Tolerance, VoteEvent, VotingRule, vote};
use super::sensor::Sensor;

/// The error in a flawed program's output.
const FLAW_OFFSET: i64 = 4_096;

crate::choice! {
    /// Software diversity within a group of voters.
    pub enum SoftwareDiversity {
        /// All replicas run the same program, so a software bug affects all of them.
        Alike = "alike",
        /// The replicas run three independently written programs, so a software bug affects one in three.
        Unlike = "unlike",
    }
}

crate::config! {
    /// Settings of a voter.
    pub struct VoterConfig {
        /// Voting rule that selects the output. The mean does not mask faults.
        rule: VotingRule = VotingRule::Median;
        /// Time to wait for the remaining samples after the first sample of a round arrives.
        window: Micros = Micros::ms(200), in 0.0, 3600;
        /// Maximum deviation of an input from the median under mid-value-select.
        apart: u32 = 200, in 0, 1000000;
        /// Consecutive rounds for which an input may exceed the tolerance before mid-value-select excludes it.
        strikes: u32 = 3, in 0, 1000;
        /// Software diversity of the voters in this group. Identical programs share their bugs.
        designs: SoftwareDiversity = SoftwareDiversity::Alike;
        /// Value above which an injected software bug produces a wrong output; 0 disables the bug.
        flaw_above: u32 = 0, in 0, 1000000;
    }
}

/// The end of a round's voting window.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Timer(u64);

#[derive(Clone, Debug, Hash)]
pub struct Voter {
    rounds: SortedMap<u64, Vec<(NodeId, i64)>>,
    last_closed: Option<u64>,
    monitor: MidValueSelector,
    pub(super) output: Option<i64>,
    rounds_without_output: u64,
}

impl Voter {
    fn inputs<'a>(cx: &Context<'a, Self>) -> impl Iterator<Item = NodeId> + use<'a> {
        let own_group = cx.template();
        let is_source = |kind: &str| matches!(kind, Sensor::KIND | Voter::KIND);
        let upstream = cx.peers().iter().filter(move |peer| peer.template < own_group && is_source(peer.kind));
        upstream.map(|peer| peer.id).take(MAX_INPUTS)
    }

    fn on_sample(&mut self, cx: &mut Context<Self>, from: NodeId, sample: &Sample) {
        let round = sample.round;
        if self.last_closed.is_some_and(|closed| round <= closed) || !Voter::inputs(cx).any(|input| input == from) {
            return;
        }
        if !self.rounds.contains_key(&round) {
            let oldest = self.rounds.keys().next().copied();
            if let Some(oldest) = oldest.filter(|_| self.rounds.len() >= MAX_ROUNDS) {
                self.rounds.remove(&oldest);
                cx.cancel(&Timer(oldest));
            }
            self.rounds.insert(round, Vec::new());
            cx.set(Timer(round), cx.config().window);
        }
        let samples = self.rounds.or_default(round);
        if samples.iter().all(|(input, _)| *input != from) {
            samples.push((from, sample.value));
        }
        if samples.len() == Voter::inputs(cx).count() {
            self.close_round(cx, round);
        }
    }

    /// Closes a round and votes if more than half of the inputs arrived.
    fn close_round(&mut self, cx: &mut Context<Self>, round: u64) {
        let Some(mut samples) = self.rounds.remove(&round) else { return };
        cx.cancel(&Timer(round));
        let (config, expected) = (cx.config(), Voter::inputs(cx).count());
        // Without a majority, do not mark the round as closed: an input with a fast clock must not shut out the others.
        if 2 * samples.len() <= expected {
            self.rounds_without_output += 1;
            return cx.measure("no output", 1);
        }
        self.last_closed = self.last_closed.max(Some(round));
        samples.compact_sort();
        let missing = expected.saturating_sub(samples.len()) as u32;
        cx.emit(Event::Vote(VoteEvent::Heard { round, missing, of: expected as u32 }));
        let tolerance = Tolerance { apart: i64::from(config.apart), rounds: config.strikes };
        let selected = vote(config.rule, &samples, expected, &mut self.monitor, tolerance);
        let has_flaw = config.designs == SoftwareDiversity::Alike || cx.id().0.is_multiple_of(3);
        let triggers_flaw = |value: i64| has_flaw && config.flaw_above > 0 && value > i64::from(config.flaw_above);
        self.output = selected.map(|value| if triggers_flaw(value) { value - FLAW_OFFSET } else { value });
        self.send_output(cx, round);
    }

    fn send_output(&mut self, cx: &mut Context<Self>, round: u64) {
        let own_group = cx.template();
        let mut downstream =
            cx.peers().iter().filter(|peer| peer.template > own_group && peer.kind == Voter::KIND).peekable();
        if downstream.peek().is_none() {
            cx.measure("rounds", 1);
            cx.measure(if self.output.is_some() { "acted" } else { "no output" }, 1);
            cx.emit(Event::Vote(VoteEvent::Acted { round, value: self.output }));
        }
        self.rounds_without_output += u64::from(self.output.is_none());
        if let Some(value) = self.output {
            for peer in downstream {
                cx.send(peer.id, Sample { round, value }.into());
            }
        }
    }
}

impl Component for Voter {
    type Message = Message;
    type Config = VoterConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(_: &mut Context<Self>, (): &()) -> Self {
        Voter {
            rounds: SortedMap::new(),
            last_closed: None,
            monitor: MidValueSelector::default(),
            output: None,
            rounds_without_output: 0,
        }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::Sample(sample) => self.on_sample(cx, from, &sample),
            other => crate::common::log_unexpected_message(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, Timer(round): Timer) {
        self.close_round(cx, round);
    }

    fn look(&self, config: &VoterConfig) -> Appearance {
        let mut lines = vec![
            ("output", self.output.map_or("none".to_owned(), |value| value.to_string())),
            ("rounds without an output", self.rounds_without_output.to_string()),
        ];
        lines.extend(self.monitor.excluded().iter().map(|input| ("excluded", input.to_string())));
        Appearance { role: self.role(config).displayed().into(), ready: true, lines, ..Appearance::default() }
    }

    fn timer_name(_: &Timer) -> &'static str {
        "voting window"
    }
}

impl FormattedRole for Voter {
    fn role(&self, _: &VoterConfig) -> Phrase {
        self.output.map_or(phrase!("voting"), |value| phrase!("output {value}"))
    }
}

impl ComponentKind for Voter {
    const KIND: &'static str = "voter";
    const TITLE: &'static str = "Voter";
    const ABOUT: &'static str = "Selects one value from redundant inputs and forwards it or uses it as the output.";
    const GLYPH: Glyph = Glyph::Worker;
    const FAMILY: Family = Family::Work;
    const TALKS_TO: &'static [&'static str] = &["sensor", "voter"];
    const METRICS: &'static [Metric] = &[Metric::count("rounds"), Metric::count("acted"), Metric::count("no output")];
    const EVENTS: &'static [&'static str] = &["heard", "acted"];
    fn machine() -> Machine {
        Machine { service: Dist::Constant(Micros::ms(1)), ..Machine::default() }
    }
}
