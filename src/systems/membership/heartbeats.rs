//! All-to-all heartbeats: once per period, each member sends a heartbeat to every other, and each detects failures on
//! its own. The message load is quadratic in the group size, and no member can vouch for another. This is the baseline
//! for comparing other detectors, as in section 2 of the SWIM paper.
//!
//! A silent member is declared failed after a fixed number of periods (the rule of
//! [`health::Detector`](crate::common::health::Detector), with a timer), or when the φ accrual detector reaches its
//! threshold ([`phi`](super::phi)).

use crate::model::{Family, Form, Wire};
use crate::sim::{Micros, NodeId, Port, Table, Time};

use super::phi::Window;
use super::swim::{Event, Incarnation, MAX_MEMBERS, News, Standing};

/// A message broadcast to all members.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// Shows that the sender is alive.
    Heartbeat {
        /// The sender's generation, which increases with every restart.
        life: u32,
        /// The heartbeat's sequence number.
        number: u32,
    },
    /// Announces that the sender is leaving the group.
    Goodbye {
        /// The sender's generation, which increases with every restart.
        life: u32,
    },
}

impl Wire for Message {
    const FAMILY: Family = Family::Control;
    fn name(&self) -> &'static str {
        match self {
            Message::Heartbeat { .. } => "Heartbeat",
            Message::Goodbye { .. } => "Goodbye",
        }
    }
    fn form(&self) -> Form {
        Form::Beat
    }
    fn bytes(&self) -> u32 {
        16
    }
    fn fields(&self) -> Vec<(&'static str, String)> {
        match self {
            Message::Heartbeat { life, number } => vec![("life", life.to_string()), ("number", number.to_string())],
            Message::Goodbye { life } => vec![("life", life.to_string())],
        }
    }
}

/// The timeout policy: how much silence counts as a failure.
#[derive(Clone, Copy, Debug)]
pub enum Patience {
    /// A fixed number of periods.
    Missed(u32),
    /// The φ accrual detector, with its threshold, window size and minimum standard deviation.
    Phi(f64, u32, Micros),
}

/// The detector's configuration.
#[derive(Clone, Copy, Debug)]
pub struct Rules {
    /// The heartbeat interval.
    pub period: Micros,
    /// The timeout policy.
    pub patience: Patience,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Sends the next heartbeat.
    Beat,
    /// This member has timed out.
    Silent(NodeId),
}

/// The state kept about another member.
#[derive(Clone, Debug, Hash)]
pub(super) struct Watched {
    pub(super) news: News,
    /// When its last heartbeat arrived, or `None` before the first.
    pub(super) heard: Option<Time>,
    pub(super) window: Window,
}

/// A member that uses all-to-all heartbeats.
#[derive(Clone, Debug, Hash)]
pub struct Heartbeats {
    life: u32,
    number: u32,
    pub(super) watched: Table<NodeId, Watched>,
    events: Vec<Event>,
}

impl Heartbeats {
    /// Creates a member in the given generation, with the given members on its membership list.
    pub fn new(life: u32, known: &[NodeId], rules: &Rules) -> Heartbeats {
        let fresh = |node: &NodeId| (*node, Watched::new(News::alive(*node, Incarnation::FIRST), rules));
        let watched = known.iter().take(MAX_MEMBERS).map(fresh).collect();
        Heartbeats { life, number: 0, watched, events: vec![Event::Incarnated(Incarnation { life, number: 0 })] }
    }

    /// Returns the membership list in ascending order of ID.
    pub fn rows(&self) -> impl Iterator<Item = News> + Clone {
        self.watched.values().map(|watched| watched.news)
    }
    /// Takes the outputs produced since the last call.
    pub fn events(&mut self) -> Vec<Event> {
        std::mem::take(&mut self.events)
    }
    /// Returns the time since the last heartbeat from `node`, or `None` before the first.
    pub fn silence(&self, node: NodeId, now: Time) -> Option<Micros> {
        Some(now.since(self.watched.get(&node)?.heard?))
    }

    /// Schedules the first heartbeat after `phase`, and starts a timeout for each listed member.
    pub fn start<P: Port<Message = Message, Timer = Timer>>(&mut self, port: &mut P, rules: &Rules, phase: Micros) {
        port.set(Timer::Beat, phase);
        for (node, watched) in self.watched.iter() {
            port.set(Timer::Silent(*node), watched.patience(rules));
        }
    }

    /// Sends `Goodbye` to all members and cancels all timers.
    pub fn leave<P: Port<Message = Message, Timer = Timer>>(&mut self, port: &mut P) {
        port.cancel(&Timer::Beat);
        for node in self.watched.keys() {
            port.send(*node, Message::Goodbye { life: self.life });
            port.cancel(&Timer::Silent(*node));
        }
    }

    /// Handles a message from another member.
    pub fn on_message<P: Port<Message = Message, Timer = Timer>>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        from: NodeId,
        message: Message,
    ) {
        if !self.watched.contains_key(&from) && self.watched.len() >= MAX_MEMBERS {
            return;
        }
        let (Message::Heartbeat { life, .. } | Message::Goodbye { life }) = message;
        let incarnation = Incarnation { life, number: 0 };
        let mut known = true;
        let watched = self.watched.or_insert_with(from, || {
            known = false;
            Watched::new(News::alive(from, Incarnation::FIRST), rules)
        });
        // Ignore messages that were in flight when the sender restarted or left.
        let late = life < watched.news.incarnation.life || life == watched.news.incarnation.life && watched.left();
        if late {
            return;
        }
        if let Message::Goodbye { .. } = message {
            watched.news = News { node: from, standing: Standing::Left, incarnation };
            self.events.push(Event::Believes(watched.news, Some(from)));
            return port.cancel(&Timer::Silent(from));
        }
        let before = watched.news;
        watched.hear(port.now(), incarnation, rules);
        port.set(Timer::Silent(from), watched.patience(rules));
        let again = before.standing != Standing::Alive || before.incarnation != incarnation;
        if !known || again {
            self.events.push(Event::Believes(watched.news, Some(from)));
        }
        if before.standing == Standing::Faulty && before.incarnation == incarnation {
            self.events.push(Event::Mistaken(from));
        }
    }

    /// Handles a timer. `wired` lists the connected members.
    pub fn on_timer<P: Port<Message = Message, Timer = Timer>>(
        &mut self,
        port: &mut P,
        rules: &Rules,
        timer: Timer,
        wired: &[NodeId],
    ) {
        match timer {
            Timer::Beat => {
                self.number += 1;
                for node in wired {
                    port.send(*node, Message::Heartbeat { life: self.life, number: self.number });
                }
                port.set(Timer::Beat, rules.period);
            }
            Timer::Silent(node) => {
                if let Some(watched) = self.watched.get_mut(&node) {
                    watched.news.standing = Standing::Faulty;
                    self.events.push(Event::Believes(watched.news, None));
                }
            }
        }
    }
}

impl Watched {
    fn new(news: News, rules: &Rules) -> Watched {
        Watched { news, heard: None, window: Window::new(rules.period) }
    }

    fn left(&self) -> bool {
        self.news.standing == Standing::Left
    }

    /// Records a heartbeat. The gap before it is not sampled if this is the first heartbeat of an incarnation, or if
    /// the sender was declared failed. Nor is a gap that exceeded the threshold without the timer firing: a paused
    /// receiver handles queued heartbeats before its timers, and its own pause says nothing about the link. Akka's
    /// detector also omits such intervals (`PhiAccrualFailureDetector.heartbeat`).
    fn hear(&mut self, now: Time, incarnation: Incarnation, rules: &Rules) {
        let goes_on = self.news.standing == Standing::Alive && self.news.incarnation == incarnation;
        if let (Some(heard), true, Patience::Phi(threshold, size, floor)) = (self.heard, goes_on, rules.patience) {
            let interval = now.since(heard);
            if self.window.phi(interval, floor) < threshold {
                self.window.push(interval, size as usize);
            }
        }
        self.heard = Some(now);
        self.news.standing = Standing::Alive;
        self.news.incarnation = incarnation;
    }

    fn patience(&self, rules: &Rules) -> Micros {
        match rules.patience {
            Patience::Missed(periods) => Micros(rules.period.0 * u64::from(periods)),
            Patience::Phi(threshold, _, floor) => self.window.patience(threshold, floor),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::testing::Desk;

    const A: NodeId = NodeId(1);
    const B: NodeId = NodeId(2);

    /// Returns a member that has received 10 heartbeats from A, 100 ms apart.
    fn heard(patience: Patience) -> (Heartbeats, Desk<Message, Timer, ()>, Rules) {
        let rules = Rules { period: Micros::ms(100), patience };
        let mut desk: Desk<Message, Timer, ()> = Desk::new(0);
        let mut own = Heartbeats::new(1, &[A, B], &rules);
        own.start(&mut desk, &rules, Micros::ZERO);
        for number in 1..=10 {
            desk.now += Micros::ms(100);
            own.on_message(&mut desk, &rules, A, Message::Heartbeat { life: 1, number });
        }
        own.events();
        (own, desk, rules)
    }

    fn due(desk: &Desk<Message, Timer, ()>, node: NodeId) -> Micros {
        let timer = desk.timers.iter().find(|(timer, _)| *timer == Timer::Silent(node));
        timer.expect("the timeout is running").1.since(desk.now)
    }

    #[test]
    fn missed_heartbeats_mark_a_member_faulty_until_the_next_one() {
        let (mut own, mut desk, rules) = heard(Patience::Missed(3));
        assert_eq!(due(&desk, A), Micros::ms(300));
        own.on_timer(&mut desk, &rules, Timer::Silent(A), &[A, B]);
        own.on_message(&mut desk, &rules, A, Message::Heartbeat { life: 1, number: 11 });
        let told: Vec<String> = own.events().iter().map(|event| format!("{event:?}")).collect();
        assert!(told[0].contains("Faulty") && told[0].ends_with("None)"), "{told:?}");
        assert!(told[1].contains("Alive") && told[1].ends_with("Some(NodeId(1)))"), "{told:?}");
    }

    #[test]
    fn the_accrual_timeout_adapts_to_observed_intervals() {
        let (own, desk, _) = heard(Patience::Phi(8.0, 100, Micros::ms(5)));
        // Nine intervals of 100 ms plus the initial 75 and 125 ms: a standard deviation of 10.66 ms, times 5.612.
        assert_eq!(due(&desk, A).0 / 1_000, 159);
        assert_eq!(own.silence(A, desk.now), Some(Micros::ZERO));
        let (_, steady, _) = heard(Patience::Phi(8.0, 5, Micros::ms(5)));
        assert_eq!(due(&steady, A).0 / 1_000, 128);
    }

    #[test]
    fn a_local_pause_is_not_sampled() {
        let (mut own, mut desk, rules) = heard(Patience::Phi(8.0, 100, Micros::ms(5)));
        // The member was paused for 20 s, and handles queued messages before its timers.
        desk.now += Micros::secs(20);
        own.on_message(&mut desk, &rules, A, Message::Heartbeat { life: 1, number: 11 });
        assert_eq!(due(&desk, A).0 / 1_000, 159, "the timeout is unchanged; sampling the pause would make it 32 s");
        // An interval below the threshold is sampled.
        desk.now += Micros::ms(150);
        own.on_message(&mut desk, &rules, A, Message::Heartbeat { life: 1, number: 12 });
        assert!(due(&desk, A) > Micros::ms(170), "{:?}", due(&desk, A));
    }

    #[test]
    fn messages_from_an_earlier_incarnation_are_ignored() {
        let (mut own, mut desk, rules) = heard(Patience::Missed(3));
        own.on_message(&mut desk, &rules, A, Message::Heartbeat { life: 2, number: 1 });
        own.on_message(&mut desk, &rules, A, Message::Goodbye { life: 1 });
        assert_eq!(own.rows().next().map(|news| (news.standing, news.incarnation.life)), Some((Standing::Alive, 2)));
        own.on_message(&mut desk, &rules, A, Message::Goodbye { life: 2 });
        own.on_message(&mut desk, &rules, A, Message::Heartbeat { life: 2, number: 9 });
        assert_eq!(own.rows().next().map(|news| news.standing), Some(Standing::Left));
    }
}
