//! Opens the lesson, playground or design with which a visit begins.

use std::rc::Rc;

use faultline::editor::{self, EditCommand, templates};
use faultline::player::{Action, GuideAction, Player};
use faultline::scenario::{builtin, builtins};
use faultline::sim::RngStream;

use crate::visit::pick;

pub const FLOWCHARTS: [&str; 6] = [
    "flowchart LR; users((Users)) --> api[API] --> db[(Database)]",
    "flowchart LR; users((Users)) --> front[Front service] --> back[Back service]",
    "flowchart LR; users((Users)) --> lb[Load balancer] --> web[Web x2] --> db[(Postgres x2)]; web --> redis[(Redis)]",
    "flowchart LR; users((Users)) --> api[API x2] --> broker[[RabbitMQ x3]] --> worker[Worker x4] --> db[(MySQL)]",
    "flowchart LR; users((Users)) --> api[API] --> log[[Kafka]] --> worker[Worker]; api -->|optional| pay[Stripe]",
    "flowchart LR; users((Users)) --> gateway[API gateway]; gateway -->|/orders| orders[Order service] --> db[(Database)]
     gateway -->|/search| search[Search service] --> db; admins((Admins)) --> orders",
];

#[derive(Clone, Copy, Debug)]
pub enum Start {
    /// A scenario and a step, from 1.
    Lesson(&'static str, usize),
    Playground(&'static str),
    Template(&'static str),
    /// An index into [`FLOWCHARTS`].
    Import(usize),
    Grow,
}

impl Start {
    /// Consecutive seeds give each kind of start in turn.
    pub fn random(seed: u64, rng: &mut RngStream) -> Start {
        let lessons = builtins().filter(|name| !name.starts_with("write-"));
        let scenario = pick(lessons.collect(), rng);
        match seed % 5 {
            0 => {
                let steps = builtin(scenario).unwrap().lesson.map_or(1, |lesson| lesson.steps.len());
                Start::Lesson(scenario, pick((1..=steps).collect(), rng))
            }
            1 => Start::Playground(scenario),
            2 => Start::Template(pick(templates().iter().collect(), rng).name),
            3 => Start::Import(pick((0..FLOWCHARTS.len()).collect(), rng)),
            _ => Start::Grow,
        }
    }

    pub fn open(self) -> Player {
        match self {
            Start::Lesson(name, step) => open_link(&format!("1~{name}.step~{step}.end")),
            Start::Playground(name) => open_link(&format!("1~{name}.view~playground.end")),
            Start::Template(name) => play_draft(editor::Start::Template(name.to_owned())),
            Start::Import(index) => {
                let document = Player::from_text(FLOWCHARTS[index]).unwrap().timeline().document().clone();
                play_draft(editor::Start::Copy(document))
            }
            Start::Grow => open_link("1.grow"),
        }
    }
}

fn open_link(link: &str) -> Player {
    let mut player = Player::from_link(link, false).unwrap();
    player.open_in_app();
    player.dispatch(Action::Resize(1280.0, 560.0));
    player
}

fn play_draft(start: editor::Start) -> Player {
    let mut player = Start::Grow.open();
    for command in [EditCommand::Begin, EditCommand::Start(start), EditCommand::Leave] {
        player.dispatch(Action::Edit(Rc::new(command)));
    }
    player.dispatch(Action::Guide(GuideAction::Play));
    player
}
