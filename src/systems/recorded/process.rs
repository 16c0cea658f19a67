//! A process recorded in another system, which replays its events at their original times and does nothing else.
//! Recordings are parsed in `src/scenario/recording.rs`.

mod script;

use std::rc::Rc;

use crate::model::{ComponentKind, Family, Glyph, Message, MessageRole, Metric, OpPhase};
use crate::sim::{Appearance, Component, Context, Micros, NodeId, Work};

use super::protocol::Message as RecordedMessage;

pub use script::{CallOutcome, Operation, Script, ScriptEvent};

crate::config! {
    /// Settings of a recorded process.
    pub struct RecordedConfig {
        /// Recorded events, one per line in time order. Importing a recording fills this in.
        script: Script = Script::default();
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Replays the next event.
    Next,
    /// The call at this script index timed out.
    GaveUp(u32),
}

#[derive(Clone, Debug, Hash)]
pub struct RecordedProcess {
    /// The script index of the next event.
    next_index: u32,
}

impl RecordedProcess {
    fn schedule_next(&self, cx: &mut Context<Self>) {
        if let Some((at, _)) = cx.config().script.events().get(self.next_index as usize) {
            cx.set(Timer::Next, at.since(cx.now()));
        }
    }

    fn replay(cx: &mut Context<Self>, index: u32, event: &ScriptEvent) {
        match event {
            ScriptEvent::Note(text) => cx.note(text.clone()),
            ScriptEvent::Tell { to, takes: latency, text } => {
                let to = cx.peers().iter().find(|peer| peer.template == *to).map(|peer| peer.id);
                let message = RecordedMessage {
                    text: text.clone(),
                    form: MessageRole::Beat,
                    takes: *latency,
                    number: index,
                    answer: None,
                };
                if let Some(to) = to {
                    cx.send(to, message.into());
                }
            }
            ScriptEvent::Call { took: duration, end: outcome, text, came: reply_text, operation } => {
                if let Some(operation) = operation {
                    cx.emit(operation.to_event(OpPhase::Invoke));
                }
                // The recording does not say when the call took effect, so show it halfway between call and return.
                let request_latency = Micros(duration.0 / 2);
                let form = if *outcome == CallOutcome::Ok { MessageRole::Accept } else { MessageRole::Refuse };
                let reply_latency = Micros(duration.0 - request_latency.0);
                let reply = RecordedMessage {
                    text: reply_text.clone(),
                    form,
                    takes: reply_latency,
                    number: index,
                    answer: None,
                };
                let reply = matches!(outcome, CallOutcome::Ok | CallOutcome::Fail).then(|| Rc::new(reply));
                if *outcome == CallOutcome::Info {
                    cx.set(Timer::GaveUp(index), *duration);
                }
                let server = cx.peers().first().map(|peer| peer.id);
                if let Some(server) = server {
                    let text = text.clone();
                    cx.send(
                        server,
                        RecordedMessage {
                            text,
                            form: MessageRole::Request,
                            takes: request_latency,
                            number: index,
                            answer: reply,
                        }
                        .into(),
                    );
                }
            }
        }
    }

    /// Records the outcome of a call in the history.
    fn complete_call(cx: &mut Context<Self>, index: u32, step: OpPhase) {
        let events = cx.config().script.events();
        if let Some((_, ScriptEvent::Call { operation: Some(operation), .. })) = events.get(index as usize) {
            cx.emit(operation.to_event(step));
        }
    }
}

impl Component for RecordedProcess {
    type Message = Message;
    type Config = RecordedConfig;
    type Disk = ();
    type Timer = Timer;

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let process = RecordedProcess { next_index: 0 };
        process.schedule_next(cx);
        process
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: NodeId, message: Message) {
        let Message::Recorded(message) = message else {
            return crate::common::log_unexpected_message(cx, from, &message);
        };
        match message.form {
            MessageRole::Request => {
                if let Some(reply) = message.answer {
                    cx.send(from, Message::Recorded((*reply).clone()));
                }
            }
            MessageRole::Accept => RecordedProcess::complete_call(cx, message.number, OpPhase::Ok),
            MessageRole::Refuse => RecordedProcess::complete_call(cx, message.number, OpPhase::Fail),
            // The receiver's own script contains its reaction.
            MessageRole::Reply | MessageRole::Beat => {}
        }
    }

    fn on_timer(&mut self, cx: &mut Context<Self>, timer: Timer) {
        match timer {
            Timer::Next => {
                let events = cx.config().script.events();
                while let Some((_, event)) = events.get(self.next_index as usize).filter(|(at, _)| *at <= cx.now()) {
                    RecordedProcess::replay(cx, self.next_index, event);
                    self.next_index += 1;
                }
                self.schedule_next(cx);
            }
            Timer::GaveUp(index) => RecordedProcess::complete_call(cx, index, OpPhase::Info),
        }
    }

    fn look(&self, config: &RecordedConfig) -> Appearance {
        let events = config.script.events();
        let (replayed, total) = (self.next_index as usize, events.len());
        let mut lines = vec![("events replayed", tr!("{replayed} of {total}"))];
        let last = events[..replayed.min(total)].last().map(|(_, event)| event.text());
        if let Some(last) = last.filter(|last| !last.is_empty()) {
            lines.push(("last event", last.to_string()));
        }
        Appearance { role: "recorded".into(), ready: true, lines, ..Appearance::default() }
    }

    fn timer_name(timer: &Timer) -> &'static str {
        match timer {
            Timer::Next => "next event",
            Timer::GaveUp(_) => "call timeout",
        }
    }

    fn work(&self, _: &Message) -> Work {
        Work::None
    }
}

impl ComponentKind for RecordedProcess {
    const KIND: &'static str = "recorded";
    const TITLE: &'static str = "Recorded process";
    const ABOUT: &'static str = "Replays the events of one process from an imported recording.";
    const GLYPH: Glyph = Glyph::Worker;
    const FAMILY: Family = Family::Work;
    const TALKS_TO: &'static [&'static str] = &["recorded"];
    const METRICS: &'static [Metric] = &[Metric::count("reads"), Metric::duration("stale reads")];
    const EVENTS: &'static [&'static str] = &["invoke", "ok", "fail", "info"];
    const ROLES: Option<&'static [&'static str]> = Some(&["recorded"]);
}
