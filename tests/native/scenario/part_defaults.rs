//! The settings that the app chooses for a new part.

use faultline::editor::{EditCommand, Editor, Insertion, Start};
use faultline::player::Action;
use faultline::scenario::Document;
use faultline::sim::Value;

use crate::shared::player::open_document;
use crate::shared::sim::{import, scenario, set};

fn insert(kind: &str, neighbor: &str) -> EditCommand {
    EditCommand::Insert(Insertion {
        kind: kind.to_owned(),
        neighbor: Some(neighbor.to_owned()),
        ..Insertion::default()
    })
}

fn draw(commands: &[EditCommand]) -> Document {
    let mut editor = Editor::new(scenario("grow"));
    for command in [EditCommand::Start(Start::Design)].iter().chain(commands) {
        editor.edit(command).unwrap();
    }
    assert_eq!(editor.problems(), []);
    Document::clone(editor.document())
}

#[test]
fn a_proxy_is_the_same_from_the_palette_from_a_flowchart_and_as_a_part() {
    for (part, kind, label) in
        [("balancer", "dispatcher", "Load balancer"), ("limiter", "rate-limiter", "Rate limiter")]
    {
        let config = |design: &Document| design.groups.iter().find(|group| group.kind == kind).unwrap().config.clone();
        let mut player = open_document(draw(&[insert("server", "clients")]));
        player.dispatch(Action::Act(set("api", "add", part)));
        let grown = config(&player.timeline().grown_document());
        assert_eq!(config(&draw(&[insert(kind, "clients"), insert("server", part)])), grown);
        assert_eq!(config(&import(&format!("flowchart LR; u((Users)) --> p[{label}] --> api[API]"))), grown);
    }
}

#[test]
fn a_cache_with_a_backend_loses_only_the_breaker_that_the_editor_set() {
    let breaker = |failures| EditCommand::Set("links[1].call.breaker".to_owned(), Value::Number(failures));
    for (edits, expected) in [
        (vec![], None),
        (vec![EditCommand::Rename("api".to_owned(), "web".to_owned())], None),
        (vec![breaker(5.0), EditCommand::Undo], None),
        (vec![breaker(5.0)], Some(5.0)),
        (vec![breaker(5.0), breaker(3.0)], Some(3.0)),
    ] {
        let lookup = [insert("server", "clients"), insert("cache", "api")];
        let design = draw(&[&lookup[..], &edits, &[insert("sql-database", "cache")]].concat());
        let call = design.links[1].call.as_ref().unwrap();
        assert_eq!(call.get("breaker").cloned(), expected.map(Value::Number), "{edits:?}");
    }
}
