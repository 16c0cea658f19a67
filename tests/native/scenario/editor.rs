//! The document editor without a browser: every edit, its undo, and its effect on the run.

use std::rc::Rc;

use faultline::editor::{Editing, Editor, Holds, Known, Page, Row, SECTIONS, Start, templates};
use faultline::player::{Action, Player};
use faultline::scenario::{Act, Document, Run, builtin, schema};
use faultline::sim::{Time, Value};

fn nothing() -> Rc<Document> {
    Rc::new(builtin("chat").expect("it is built in"))
}

/// Opens the editor on a template.
fn editor(template: &str) -> Editor {
    let mut editor = Editor::new(nothing());
    editor.edit(&Editing::Start(Start::Template(template.to_owned()))).expect("there is such a template");
    editor
}

fn edit(editor: &mut Editor, editing: Editing) {
    editor.edit(&editing).unwrap_or_else(|told| panic!("{editing:?}: {told}"));
}

fn write(at: &str, text: &str) -> Editing {
    Editing::Write(at.to_owned(), text.to_owned())
}

fn ran(document: &Document, seconds: u64) -> Run {
    let mut run = Run::new(Rc::new(document.clone()), document.seed).expect("it has no problems");
    run.run_until(Time(seconds * 1_000_000), &mut ());
    run
}

fn known(run: &Run) -> Known {
    let roles = run.world.nodes().map(|(_, node)| node.look().role.to_string()).collect();
    Known { measures: run.metrics.names().collect(), roles }
}

#[test]
fn templates_run_and_their_properties_hold_until_broken() {
    assert!(templates().len() >= 4);
    for template in templates() {
        let editor = editor(template.name);
        assert_eq!(editor.problems(), [], "{}", template.name);
        let document = editor.document();
        assert_eq!((document.name.as_str(), document.title.as_str()), (template.name, template.title));
        let run = ran(document, 30);
        assert_eq!(run.broken(), 0, "{}: {:?}", template.name, run.violations());
        // The template's lesson demonstrates a failure or its consequences.
        let mut player = Player::new(document.clone()).expect("it has no problems");
        let tasks = document.lesson.as_ref().map_or(0, |lesson| lesson.steps[0].tasks.len());
        assert!(tasks > 0, "{} has no tasks", template.name);
        player.dispatch(Action::Seek(Time(5_000_000)));
        player.dispatch(Action::Play);
        player.dispatch(Action::Speed(10.0));
        for task in 0..tasks {
            player.dispatch(Action::ShowTask(task));
            for _ in 0..400 {
                player.frame(0.05);
            }
            assert!(player.ticked(0, task), "{}: the demonstration does not complete task {task}", template.name);
        }
    }
}

/// Lists every edit that the rows' controls can make, each with whether it must be valid immediately.
fn edits(rows: &[Row], found: &mut Vec<(Editing, bool)>) {
    for row in rows {
        let words = |all: &[(String, String)]| all.iter().map(|(word, _)| word.clone()).collect::<Vec<_>>();
        match &row.holds {
            Holds::Line { .. } => found.push((write(&row.at, "7"), false)),
            Holds::Flag(on) => found.push((Editing::Set(row.at.clone(), Value::Flag(!on)), false)),
            Holds::One(_, all) => found.extend(words(all).iter().map(|word| (write(&row.at, word), false))),
            Holds::Some(_, all) => {
                found.extend(words(all).into_iter().map(|word| (Editing::Tick(row.at.clone(), word), false)));
            }
            Holds::Setting(field, _) => found.push((Editing::Set(row.at.clone(), (field.default)()), true)),
            Holds::Rows(rows) => edits(rows, found),
            Holds::Word(_, all, rows) => {
                found.extend(words(all).iter().map(|word| (write(&row.at, word), !word.is_empty())));
                edits(rows, found);
            }
            Holds::List(rows) => {
                found.push((Editing::Add(row.at.clone()), true));
                found.extend(rows.iter().map(|row| (Editing::Remove(row.at.clone()), false)));
                edits(rows, found);
            }
        }
    }
}

/// Returns whether any of the rows shows an error.
fn says(row: &Row) -> bool {
    let inside = match &row.holds {
        Holds::Rows(rows) | Holds::Word(_, _, rows) | Holds::List(rows) => &rows[..],
        _ => &[],
    };
    !row.wrong.is_empty() || inside.iter().any(says)
}

#[test]
fn every_form_input_is_valid_or_flagged_in_place_and_can_be_undone() {
    let mut tried = 0;
    for template in templates() {
        let mut editor = editor(template.name);
        let known = known(&ran(editor.document(), 8));
        for section in SECTIONS.iter().filter(|section| !section.at.is_empty() && section.at != "groups") {
            let before = editor.tree().clone();
            if let Err(told) = editor.edit(&Editing::Add(section.at.to_owned())) {
                assert!(told.contains("already") || told.contains("suitable setting left"), "{told}");
                continue;
            }
            assert_eq!(editor.problems(), [], "{}: a new item in {}", template.name, section.at);
            let items = editor.items(section, &known);
            let open = items.iter().find_map(|item| item.open.as_ref()).expect("a new item is expanded");
            let mut all = Vec::new();
            edits(std::slice::from_ref(open), &mut all);
            assert!(!all.is_empty(), "{} has editable fields", section.at);
            for (editing, right) in all {
                one(&mut editor, &editing, right, &open.at, &known, template.name == "replicated");
                tried += 1;
            }
            edit(&mut editor, Editing::Undo);
            assert_eq!(*editor.tree(), before, "undo restores the original state");
        }
    }
    assert!(tried > 500, "{tried}");
}

/// Checks one edit, the edits that it enables, and its undo.
fn one(editor: &mut Editor, editing: &Editing, right: bool, item: &str, known: &Known, deeper: bool) {
    let (before, sound) = (editor.tree().clone(), editor.document().clone());
    edit(editor, editing.clone());
    let document = editor.document();
    let again = Document::from_json(&schema::json(&**document));
    assert_eq!(again.as_ref(), Ok(&**document), "{editing:?} survives a round trip");
    if editor.problems().is_empty() {
        assert_eq!(
            Document::from_json(&editor.tree().json()).as_ref(),
            Ok(&**document),
            "the edited tree is the running document"
        );
    } else {
        assert!(!right, "{editing:?}: {:?}", editor.problems());
        assert_eq!(*document, sound, "an invalid edit leaves the running document unchanged");
        // A removed item has no error. The items that refer to it do.
        let there = editor.form(item, known).filter(|row| row.said);
        let here = editor.problems().iter().any(|problem| problem.at.starts_with(item));
        assert!(!here || there.as_ref().is_some_and(says), "{editing:?}: {:?}", editor.problems());
    }
    if deeper && right && matches!(editing, Editing::Write(..)) {
        let Some(row) = editor.form(item, known) else { return };
        let mut all = Vec::new();
        edits(std::slice::from_ref(&row), &mut all);
        let within = |editing: &Editing| match editing {
            Editing::Write(at, _) => matches!(editing, Editing::Write(_, word) if word == "7") && at.contains('.'),
            _ => false,
        };
        for (editing, _) in all.iter().filter(|(editing, _)| within(editing)) {
            one(editor, editing, false, item, known, false);
        }
    }
    if *editor.tree() != before {
        edit(editor, Editing::Undo);
    }
    assert_eq!(*editor.tree(), before, "{editing:?} is undone");
    assert_eq!(**editor.document(), *sound, "{editing:?} is undone");
}

#[test]
fn components_added_one_by_one_work_together() {
    let built = |kinds: &[&str]| {
        let mut editor = Editor::new(nothing());
        edit(&mut editor, Editing::Start(Start::Empty));
        assert_eq!(editor.page(), Page::Parts, "an empty document opens on the components page");
        for kind in kinds {
            edit(&mut editor, Editing::Place((*kind).to_owned()));
            assert_eq!(editor.problems(), [], "{kind}");
        }
        editor.document().clone()
    };
    // The order does not matter.
    for kinds in [["generator", "dispatcher", "server"], ["server", "dispatcher", "generator"]] {
        let document = built(&kinds);
        let run = ran(&document, 10);
        assert_eq!(document.links.len(), 2, "{kinds:?}: all traffic goes through the load balancer");
        assert!(run.metrics.whole("sojourn").is_some_and(|point| point.count > 20), "{kinds:?} answer");
    }
    let run = ran(&built(&["generator", "queue", "consumer", "ledger"]), 20);
    assert!(run.metrics.whole("worked").is_some_and(|point| point.count > 3), "the queue is consumed");
    let run = ran(&built(&["kv-client", "raft-node"]), 20);
    assert_eq!(run.world.nodes().count(), 4, "a clustered component is added with 3 nodes");
    assert!(run.metrics.whole("operations").is_some_and(|point| point.count > 10), "the Raft cluster serves operations");
}

#[test]
fn a_group_reports_its_missing_dependencies() {
    let mut editor = Editor::new(nothing());
    edit(&mut editor, Editing::Start(Start::Empty));
    edit(&mut editor, Editing::Place("queue".to_owned()));
    let wants = |editor: &Editor, group: &str| {
        let (_, kinds) = editor.missing(group)?;
        Some(kinds.iter().map(|kind| kind.name).collect::<Vec<_>>())
    };
    assert!(wants(&editor, "queue").is_some_and(|kinds| kinds.contains(&"generator") && kinds.contains(&"consumer")));
    edit(&mut editor, Editing::Place("generator".to_owned()));
    assert_eq!((wants(&editor, "queue"), wants(&editor, "generator")), (Some(vec!["consumer"]), None));
    edit(&mut editor, Editing::Place("consumer".to_owned()));
    assert_eq!((wants(&editor, "queue"), wants(&editor, "consumer")), (None, Some(vec!["ledger"])));
    edit(&mut editor, Editing::Place("ledger".to_owned()));
    assert_eq!(wants(&editor, "consumer"), None);
}

/// Returns the rows of an item that are visible initially.
fn first(editor: &Editor, at: &str) -> Vec<String> {
    let row = editor.form(at, &Known::default()).expect("it is there");
    let Holds::Rows(rows) = row.holds else { panic!("{at} has no rows") };
    rows.into_iter().filter(|row| row.first).map(|row| row.name).collect()
}

#[test]
fn a_row_stays_in_place_while_it_is_edited() {
    let mut editor = editor("queued");
    edit(&mut editor, Editing::Unfold("groups[2]".to_owned()));
    let before = first(&editor, "groups[2]");
    assert!(before.contains(&"service time".to_owned()) && !before.contains(&"queue size".to_owned()), "{before:?}");
    edit(&mut editor, write("groups[2].inbox", "5"));
    assert_eq!(first(&editor, "groups[2]"), before);
    // After reopening, fields that have a value are visible.
    edit(&mut editor, Editing::Unfold("groups[2]".to_owned()));
    edit(&mut editor, Editing::Unfold("groups[2]".to_owned()));
    assert!(first(&editor, "groups[2]").contains(&"queue size".to_owned()));
}

#[test]
fn renaming_updates_every_reference() {
    let mut editor = editor("replicated");
    let before = editor.tree().clone();
    edit(&mut editor, write("groups[1].name", "stores"));
    edit(&mut editor, write("dials[0].name", "copies"));
    assert_eq!(editor.problems(), []);
    let text = editor.tree().json();
    assert!(!text.contains("\"replicas\"") && text.contains("@stores:primary"), "{text}");
    edit(&mut editor, Editing::Add("cues".to_owned()));
    edit(&mut editor, write("cues[0].then[0].kill.node", "replica-2"));
    edit(&mut editor, write("groups[1].prefix", "copy"));
    assert!(editor.tree().json().contains(r#"{"kill":{"node":"copy-2"}}"#), "{}", editor.tree().json());
    (0..5).for_each(|_| edit(&mut editor, Editing::Undo));
    assert_eq!(*editor.tree(), before);
    // Removing a group removes the items that referred only to it.
    edit(&mut editor, Editing::Remove("groups[2]".to_owned()));
    assert!(!editor.tree().json().contains("\"manager\""));
}

#[test]
fn shares_are_offered_for_linked_groups_and_follow_renames() {
    let document = Document::from_toml(include_str!("../../references/network.toml"));
    let document = document.unwrap_or_else(|problems| panic!("{problems:?}"));
    let mut editor = Editor::new(Rc::new(document));
    assert_eq!(first(&editor, "groups[3].config.onward"), ["first", "second", "third"]);
    edit(&mut editor, write("groups[3].config.onward.first", "0.1"));
    edit(&mut editor, write("groups[3].config.onward.third", ""));
    edit(&mut editor, write("groups[4].name", "packing"));
    assert_eq!(editor.problems(), []);
    let said = editor.document().groups[3].config.get("onward").map(ToString::to_string);
    assert_eq!(said.as_deref(), Some(r#"{"packing":0.5,"first":0.1}"#));
}

#[test]
fn an_error_keeps_the_input_and_is_shown_in_place() {
    let mut editor = editor("queued");
    let sound = editor.document().clone();
    edit(&mut editor, write("groups[2].count", "many"));
    assert_eq!(editor.problems()[0].at, "groups[2].count");
    assert!(Rc::ptr_eq(editor.document(), &sound));
    let row = editor.form("groups[2].count", &Known::default()).expect("it is there");
    assert!(matches!(&row.holds, Holds::Line { text, .. } if text == "many") && row.wrong.len() == 1);
    let mistake = &editor.mistakes()[0];
    assert_eq!(editor.called(&mistake.at), "Components › consumers › count");
    assert_eq!(editor.called("checks[0]"), "Properties › no accepted message is lost");
    let line = mistake.line.and_then(|line| editor.text().lines().nth(line - 1).map(str::to_owned));
    assert!(line.is_some_and(|line| line.contains("many")), "{mistake:?}");
    // The same holds for the text view: invalid JSON is kept as written, and the error gives its line.
    let text = editor.text().replace("\"many\"", "4,");
    edit(&mut editor, write("", &text));
    assert!(editor.loose() && editor.text() == text && editor.problems()[0].told.contains("(line "));
    edit(&mut editor, write("", &text.replace("4,", "4")));
    assert_eq!((editor.problems(), editor.loose()), (&[][..], false));
    assert_eq!(editor.document().groups[2].count, 4);
    // The text is restored.
    edit(&mut editor, Editing::Undo);
    assert_eq!(editor.text(), text);
}

fn player(template: &str) -> Player {
    let mut player = Player::new(nothing()).expect("it has no problems");
    player.dispatch(Action::Edit(Rc::new(Editing::Begin)));
    assert!(player.editor().is_some_and(|editor| editor.page() == Page::Start));
    assert_eq!(player.timeline().document().name, "chat", "no template is chosen yet");
    player.dispatch(Action::Edit(Rc::new(Editing::Start(Start::Template(template.to_owned())))));
    player
}

fn does(player: &mut Player, editing: Editing) {
    player.dispatch(Action::Edit(Rc::new(editing)));
}

#[test]
fn only_text_edits_keep_the_run_from_restarting() {
    let mut player = player("balanced");
    assert_eq!(player.timeline().document().name, "balanced");
    player.dispatch(Action::Act(Act::Kill { node: "server-2".to_owned(), disk: false }));
    player.dispatch(Action::Seek(Time(7_000_000)));
    let digest = player.timeline().run().digest();
    does(&mut player, write("title", "Mine"));
    does(&mut player, Editing::Promise("messages".to_owned()));
    assert_eq!((player.timeline().now(), player.timeline().run().digest()), (Time(7_000_000), digest));
    assert_eq!(player.timeline().document().title, "Mine");
    does(&mut player, Editing::Set("groups[0].config.rate".to_owned(), Value::Number(30.0)));
    assert_eq!(player.timeline().now(), Time::ZERO);
    // An invalid edit does not affect the run.
    player.dispatch(Action::Seek(Time(2_000_000)));
    does(&mut player, write("groups[2].count", "some"));
    assert_eq!(player.timeline().now(), Time(2_000_000));
}

#[test]
fn manual_actions_can_be_saved_into_the_scenario() {
    let mut player = player("replicated");
    player.dispatch(Action::Seek(Time(3_000_000)));
    player.dispatch(Action::Act(Act::Kill { node: "replica-1".to_owned(), disk: false }));
    player.dispatch(Action::Seek(Time(9_000_000)));
    let digest = player.timeline().run().world.digest();
    does(&mut player, Editing::Keep(Vec::new()));
    let document = player.timeline().document().clone();
    assert_eq!((document.cues.len(), player.timeline().acts().len()), (1, 0));
    player.dispatch(Action::Seek(Time(9_000_000)));
    assert_eq!(player.timeline().run().world.digest(), digest, "the saved actions reproduce the run");
}

#[test]
fn manual_actions_are_saved_only_once() {
    let mut player = player("ring");
    let node = player.timeline().run().world.nodes().next().map(|(_, node)| node.name.to_string()).unwrap();
    player.dispatch(Action::Act(Act::Kill { node, disk: false }));
    does(&mut player, write("length", "2min"));
    does(&mut player, write("title", "Another"));
    does(&mut player, write("groups[0].count", "4"));
    let keeps = |player: &Player| player.notices().iter().find_map(|notice| notice.leads.clone());
    let (words, keep) = keeps(&player).expect("a restart offers to keep the actions");
    assert_eq!(words, "Keep actions");
    player.dispatch(keep);
    assert_eq!((keeps(&player), player.timeline().document().cues.len()), (None, 1));
}

#[test]
fn a_link_without_traffic_is_reported() {
    let mut player = player("queued");
    let mut wires = |a: &str, b: &str| {
        player.dispatch(Action::Act(Act::Add { what: "database".to_owned(), name: Some("store".to_owned()) }));
        player.dispatch(Action::Act(Act::Wire { between: (a.to_owned(), b.to_owned()) }));
        player.notices().last().map_or(String::new(), |notice| notice.told.clone())
    };
    let told = wires("ledger-1", "store");
    assert!(told.contains("never exchange messages"), "{told}");
}

#[test]
fn a_draft_survives_opening_another_scenario() {
    let mut player = player("ring");
    does(&mut player, write("title", "My ring"));
    player.dispatch(Action::Open("raft".to_owned()));
    assert!(player.editor().is_none(), "opening another scenario closes the editor");
    does(&mut player, Editing::Begin);
    assert_eq!(player.timeline().document().name, "raft");
    does(&mut player, Editing::Start(Start::Again));
    assert_eq!(player.timeline().document().title, "My ring");
    // Starting from another template keeps the draft recoverable.
    let told = |player: &Player| player.notices().last().map_or(String::new(), |notice| notice.told.clone());
    does(&mut player, Editing::Start(Start::Template("queued".to_owned())));
    assert!(told(&player).contains("previous scenario was replaced"), "{}", told(&player));
    // The draft also survives a page reload.
    let kept = player.draft("");
    let mut again = Player::new(nothing()).expect("it has no problems");
    again.draft(&kept);
    does(&mut again, Editing::Begin);
    let aside = again.editor().and_then(|editor| editor.aside().next().cloned()).expect("a saved draft");
    does(&mut again, Editing::Start(Start::Copy(aside)));
    assert_eq!(again.timeline().document().title, "My ring");
    assert!(again.editor().is_some_and(|editor| editor.aside().all(|aside| aside.title != "My ring")), "the open draft is no longer listed");

    does(&mut player, Editing::Undo);
    assert_eq!(player.timeline().document().title, "My ring");
    does(&mut player, Editing::Leave);
    assert!(player.editor().is_none());
    assert_eq!(player.timeline().document().title, "My ring", "the scenario keeps running");
}
