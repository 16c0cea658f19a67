//! A general component. It runs the [oral messages](super::protocol) algorithm in repeated battles, each of which
//! starts with the commander's order. Traitors are chosen at random or configured explicitly.

use crate::model::{Fact, Family, Glyph, Message, Metric, Placeable};
use crate::sim::{Cell, Component, Context, Look, Machine, Micros, NodeId, Time, Work};

use super::protocol::{Battle, MAX_GENERALS, MAX_TRAITORS, Message as Said, Order, Path, RETREAT, Told, word};

/// Number of recent battles that the inspector shows.
const CELLS: usize = 6;

crate::choice! {
    /// The number of message rounds.
    pub enum Rounds {
        /// The generals run m + 1 rounds, as required to tolerate m traitors.
        AsInThePaper = "as-in-the-paper",
        /// Injected bug: the generals skip the last relay round, so m traitors can make loyal lieutenants disagree.
        OneTooFew = "one-too-few",
    }
}

crate::choice! {
    /// The behavior of a traitor.
    pub enum Treason {
        /// The traitor sends attack to some generals and retreat to the others.
        Splits = "splits",
        /// The traitor sends the opposite of the correct order to every general.
        Reverses = "reverses",
        /// The traitor sends a random order in each message.
        Random = "random",
        /// The traitor sends no messages. A missing order counts as retreat.
        Silent = "silent",
    }
}

crate::choice! {
    /// The rule that selects the commander.
    pub enum Commander {
        /// The first general commands every battle.
        First = "first",
        /// Command passes to the next general after each battle.
        InTurn = "in-turn",
    }
}

crate::config! {
    /// Settings of a general.
    pub struct GeneralConfig {
        /// Number of traitors that the algorithm OM(m) tolerates. It needs at least 3m + 1 generals.
        m: u32 = 1, in 0, MAX_TRAITORS, "";
        /// Number of message rounds in each battle.
        rounds: Rounds = Rounds::AsInThePaper, in 0, 0, "";
        /// Duration of one round. It must exceed the maximum message delay.
        round: Micros = Micros::ms(500), in 0.001, 600.0, "";
        /// Interval between battles. Each battle is one run of the algorithm.
        every: Micros = Micros::secs(4), in 0.01, 3600.0, "";
        /// Rule that selects the commander of each battle.
        commander: Commander = Commander::First, in 0, 0, "";
        /// Byzantine fault that makes this general a traitor, regardless of the traitor probability.
        traitor: bool = false, in 0, 0, "";
        /// Probability that this general is a traitor, from 0 to 1. The random sample is taken at startup.
        treason: f64 = 0.0, in 0.0, 1.0, "";
        /// Behavior of this general while it is a traitor.
        lies: Treason = Treason::Splits, in 0, 0, "";
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Battle,
    Round,
}

/// A general.
#[derive(Clone, Debug, Hash)]
pub struct General {
    /// A random threshold below `LOYALTIES`. The general is a traitor if the scaled `treason` setting exceeds it.
    loyalty: u64,
    battle: Option<Battle>,
    begun: Time,
    /// Number of completed rounds in the current battle.
    over: u32,
    /// Recent decisions, oldest first.
    pub(super) decided: Vec<(u64, Order)>,
    pub(super) commands: bool,
}

/// Returns the current battle's number, allowing for a timer that fires slightly early on a fast clock.
fn number(config: &GeneralConfig, now: Time) -> u64 {
    let every = config.every.0.max(1);
    (now.0 + every / 16) / every
}

impl General {
    pub(super) fn traitor(&self, config: &GeneralConfig) -> bool {
        config.traitor || (self.loyalty as f64) < config.treason * LOYALTIES as f64
    }

    /// Returns this general and its linked peers, in ascending order.
    fn generals(cx: &Context<Self>) -> Vec<NodeId> {
        let mut all: Vec<NodeId> = cx.peers_of(General::KIND).chain([cx.id()]).collect();
        all.sort_unstable();
        all.truncate(MAX_GENERALS);
        all
    }

    fn next_battle(cx: &mut Context<Self>) {
        let next = number(cx.config(), cx.now()) + 1;
        cx.set(Timer::Battle, Time(next * cx.config().every.0.max(1)).since(cx.now()));
    }

    /// Returns whether a pause made this general miss a deadline. Its messages may be unread, and the others move on.
    fn too_late(cx: &Context<Self>, due: Time) -> bool {
        cx.now() > due + Micros(cx.config().round.0 / 1_000)
    }

    fn begin(&mut self, cx: &mut Context<Self>) {
        let (config, generals) = (cx.config(), General::generals(cx));
        // Every general consumes one random number per battle, whether or not it commands.
        let order = cx.load_rng().bits() & 1 == 1;
        let number = number(config, cx.now());
        let begun = Time(number * config.every.0.max(1));
        General::next_battle(cx);
        self.battle = None;
        if generals.len() < 2 || !generals.contains(&cx.id()) || General::too_late(cx, begun) {
            return;
        }
        let index = match config.commander {
            Commander::First => 0,
            Commander::InTurn => (number % generals.len() as u64) as usize,
        };
        let (commander, me) = (generals[index], cx.id());
        (self.begun, self.over, self.commands) = (begun, 0, commander == me);
        if self.commands {
            cx.measure("battles", 1);
            cx.fact(Fact::General(Told::Ordered { battle: number, order, loyal: !self.traitor(config) }));
            let others = generals.into_iter().filter(|who| *who != me).collect();
            return self.send_order(cx, number, &vec![me], others, order);
        }
        self.battle = Some(Battle::new(number, me, &generals, commander));
        self.next_round(cx);
    }

    fn next_round(&mut self, cx: &mut Context<Self>) {
        let due = self.begun + Micros(cx.config().round.0 * u64::from(self.over + 1));
        cx.set(Timer::Round, due.since(cx.now()));
    }

    /// Sends an order, which a traitor may alter or withhold. Always consumes one random number per recipient.
    fn send_order(&mut self, cx: &mut Context<Self>, battle: u64, path: &Path, to: Vec<NodeId>, order: Order) {
        let (traitor, lies) = (self.traitor(cx.config()), cx.config().lies);
        for (index, to) in to.into_iter().enumerate() {
            let anything = cx.rng().bits() & 1 == 1;
            let order = match lies {
                _ if !traitor => order,
                Treason::Splits => index.is_multiple_of(2),
                Treason::Reverses => !order,
                Treason::Random => anything,
                Treason::Silent => continue,
            };
            cx.send(to, Said { battle, path: path.clone(), order }.into());
        }
    }

    fn end_of_round(&mut self, cx: &mut Context<Self>) {
        let config = cx.config();
        let Some(battle) = self.battle.clone() else { return };
        self.over += 1;
        if General::too_late(cx, self.begun + Micros(config.round.0 * u64::from(self.over))) {
            cx.note(tr!("missed a round deadline and abandons battle {}", battle.number));
            self.battle = None;
            return;
        }
        let m = match config.rounds {
            Rounds::AsInThePaper => config.m,
            Rounds::OneTooFew => config.m.saturating_sub(1),
        };
        if self.over <= m {
            for (path, to, order) in battle.relays(self.over as usize) {
                self.send_order(cx, battle.number, &path, to, order);
            }
            return self.next_round(cx);
        }
        let (order, number) = (battle.decide(m as usize), battle.number);
        let loyal = !self.traitor(config);
        cx.fact(Fact::General(Told::Obeyed { battle: number, order, loyal }));
        cx.measure(if order == RETREAT { "retreats" } else { "attacks" }, 1);
        if self.decided.len() >= CELLS {
            self.decided.remove(0);
        }
        self.decided.push((number, order));
        self.battle = None;
    }
}

/// The resolution of the random loyalty threshold.
const LOYALTIES: u64 = 1_000_000;

impl Component for General {
    type Message = Message;
    type Config = GeneralConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let loyalty = cx.rng().below(LOYALTIES);
        General::next_battle(cx);
        General { loyalty, battle: None, begun: Time::ZERO, over: 0, decided: Vec::new(), commands: false }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        match message {
            Message::General(said) => {
                if let Some(battle) = self.battle.as_mut().filter(|battle| battle.number == said.battle) {
                    battle.hear(from, &said.path, said.order);
                }
            }
            other => crate::common::not_understood(cx, from, &other),
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Battle => self.begin(cx),
            Timer::Round => self.end_of_round(cx),
        }
    }

    fn on_dial(&mut self, cx: &mut Context<Self>) {
        General::next_battle(cx);
    }

    fn look(&self, config: &GeneralConfig) -> Look {
        let traitor = self.traitor(config);
        let role = match (traitor, self.commands) {
            (true, _) => "traitor",
            (false, true) => "commander",
            (false, false) => match self.decided.last() {
                Some((_, true)) => "attacks",
                Some((_, false)) => "retreats",
                None => "lieutenant",
            },
        };
        let lines = vec![("loyalty", if traitor { "traitor" } else { "loyal" }.to_owned())];
        let cell = |(number, order): &(u64, Order)| Cell { text: tr!("{number} {}", word(*order)), settled: true };
        let log = self.decided.iter().map(cell).collect();
        Look { role: role.into(), star: self.commands, ready: !traitor, lines, log }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Battle => "next battle",
            Timer::Round => "end of round",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl Placeable for General {
    const KIND: &'static str = "general";
    const TITLE: &'static str = "General";
    const ABOUT: &'static str =
        "Runs the oral messages algorithm OM(m) to agree on an order with other generals despite m traitors.";
    const GLYPH: Glyph = Glyph::Supervisor;
    const FAMILY: Family = Family::Control;
    const TALKS_TO: &'static [&'static str] = &["general"];
    const METRICS: &'static [Metric] = &[Metric::count("battles"), Metric::count("attacks"), Metric::count("retreats")];
    const EVENTS: &'static [&'static str] = &["ordered", "obeyed"];
    const ROLES: Option<&'static [&'static str]> = Some(&["traitor", "commander", "attacks", "retreats", "lieutenant"]);
    fn machine() -> Machine {
        Machine { inbox: 10_000, ..Machine::default() }
    }
}
