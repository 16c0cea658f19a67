//! The component that stands for a real process. The command line writes the node's arrivals to the process, and
//! passes in what the process writes. It is not registered: no document or link can start a process.

use std::rc::Rc;

use crate::model::program::{ProgramError, ProgramEvent};
use crate::model::{ComponentKind, Event, Family, Glyph, Message, World};
use crate::sim::{Appearance, Component, Context, NodeId, Template, Work};

use super::node::{ProgramConfig, ProgramNode};
use super::stdio::{self, Stdio};

pub(crate) enum ProcessOutput {
    /// Whole lines of standard output.
    Stdout(String),
    /// Whole lines of standard error.
    Stderr(String),
    Failed(ProgramError),
}

#[derive(Clone, Hash)]
pub(crate) struct ProcessNode {
    pub(super) stdio: Stdio,
    pub init_line: Rc<str>,
    is_stopped: bool,
}

impl ProcessNode {
    /// Puts processes in the place of the nodes that would run JavaScript.
    pub fn install(templates: &mut [Template<Message>]) {
        let programs = templates.iter_mut().filter(|template| template.kind == Self::KIND);
        programs.for_each(Template::replace_component::<ProcessNode>);
    }

    /// Returns `None` if the node is down, or is not a process.
    pub fn of(world: &World, node: NodeId) -> Option<&ProcessNode> {
        world.node(node)?.component::<ProcessNode>()?.0
    }

    pub fn is_initialized(&self) -> bool {
        self.stdio.is_initialized
    }

    pub fn on_output(&mut self, cx: &mut Context<Self>, output: &ProcessOutput) {
        let result = match output {
            ProcessOutput::Stderr(text) => return text.lines().for_each(|line| stdio::log(cx, line, None)),
            _ if self.is_stopped => return,
            ProcessOutput::Stdout(text) => text.lines().try_for_each(|line| self.stdio.send(cx, line, None)),
            ProcessOutput::Failed(error) => Err(error.clone()),
        };
        if let Err(error) = result {
            self.is_stopped = true;
            cx.emit(Event::Program(ProgramEvent::Stopped(Rc::new(error))));
        }
    }
}

impl Component for ProcessNode {
    type Message = Message;
    type Config = ProgramConfig;
    type Disk = ();
    type Timer = ();

    fn boot(cx: &mut Context<Self>, (): &()) -> Self {
        let mut stdio = Stdio::new(cx);
        ProcessNode { init_line: stdio.init_line(cx.name()).into(), stdio, is_stopped: false }
    }

    fn on_message(&mut self, _: &mut Context<Self>, _: NodeId, message: Message) {
        if let Message::Maelstrom(message) = &message {
            self.stdio.lint.0.on_input(message);
        }
    }

    fn on_timer(&mut self, _: &mut Context<Self>, (): ()) {}

    /// The process has its own queue and takes its own time.
    fn work(&self, _: &Message) -> Work {
        Work::None
    }

    fn look(&self, _: &ProgramConfig) -> Appearance {
        let role = if self.is_stopped { "stopped" } else { "running" };
        Appearance { role: role.into(), ready: !self.is_stopped, ..Appearance::default() }
    }

    fn timer_name((): &()) -> &'static str {
        ""
    }
}

impl ComponentKind for ProcessNode {
    const KIND: &'static str = ProgramNode::KIND;
    const TITLE: &'static str = ProgramNode::TITLE;
    const ABOUT: &'static str = "Stands for a process that exchanges Maelstrom's JSON messages.";
    const GLYPH: Glyph = ProgramNode::GLYPH;
    const FAMILY: Family = ProgramNode::FAMILY;
    const TALKS_TO: &'static [&'static str] = ProgramNode::TALKS_TO;
}
