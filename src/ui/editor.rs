//! The editor: the document that runs as forms, beside the stage. What there is to write comes as rows from `editor`; here
//! they become controls.

use std::rc::Rc;

use wasm_bindgen::JsCast;
use web_sys::{Event, HtmlTextAreaElement, KeyboardEvent};
use yew::virtual_dom::ListenerKind;

use crate::components::Kind;
use crate::editor::{Editing, Editor, Holds, Item, Known, Page, Row, SECTIONS, Section, Start, templates};
use crate::player::{Action, Player, field_model};
use crate::scenario::Document;
use crate::scene::{Target, family_name};

use super::app::{Msg, Opens};
use super::controls::field_control;
use super::dom::{El, Link, button, chosen, el, target};
use super::lesson::shape;

/// How many mistakes are told at the top; all are told where they are.
const MAX_TOLD: usize = 3;

/// Where the word stands by which one looks for a component or a check: no place of a document.
const SEARCH: &str = "?";

pub fn does(editing: Editing) -> Msg {
    Msg::Do(Action::Edit(Rc::new(editing)))
}

/// The editor, in the place of the lesson.
pub fn editor(player: &Player, editor: &Editor, link: &Link) -> El {
    let body = match editor.page() {
        Page::Start => start(player, editor, link),
        Page::Forms => forms(player, editor, link),
        Page::Parts => parts(editor, link),
        Page::Checks => checks(editor, link),
        Page::Text => text(editor, link),
    };
    el("div")
        .class("editor")
        .set("id", "editor")
        .asks(ListenerKind::onkeydown, link, key)
        .add(head(editor, link))
        .all(body)
}

/// Here the keys that take something back mean the document, not the run.
fn key(event: &Event) -> Option<Msg> {
    let event: &KeyboardEvent = event.dyn_ref()?;
    let typing = target(event)?.closest("input:not([type=range], [type=checkbox]), textarea").ok()?.is_some();
    let editing = match event.key().as_str() {
        "z" => Editing::Undo,
        "Z" | "y" => Editing::Redo,
        _ => return None,
    };
    if typing || !(event.ctrl_key() || event.meta_key()) {
        return None;
    }
    event.prevent_default();
    event.stop_propagation();
    Some(does(editing))
}

fn icon(sign: &str, words: &'static str, editing: Editing, link: &Link) -> El {
    button(sign, link, does(editing)).class("icon").set("title", words).label(words)
}

fn head(editor: &Editor, link: &Link) -> El {
    let (undo, redo) = editor.ways();
    let idle = |on: bool| if on { "false" } else { "true" };
    let title = match editor.page() {
        Page::Start => "Build a scenario",
        Page::Forms | Page::Text => "Your scenario",
        Page::Parts => "Add a component",
        Page::Checks => "What must hold?",
    };
    let back = matches!(editor.page(), Page::Parts | Page::Checks | Page::Text);
    let ways = editor.begun() && editor.page() != Page::Start;
    let ways = ways.then(|| {
        let other = if editor.page() == Page::Text { Page::Forms } else { Page::Text };
        let pressed = if editor.page() == Page::Text { "true" } else { "false" };
        el("span")
            .class("edits")
            .add(icon("↶", "Take the last edit back", Editing::Undo, link).set("aria-disabled", idle(undo)))
            .add(icon("↷", "Do it again", Editing::Redo, link).set("aria-disabled", idle(redo)))
            .add(icon("{}", "The document as text", Editing::Turn(other), link).set("aria-pressed", pressed))
    });
    el("header")
        .all(back.then(|| icon("←", "Back to the scenario", Editing::Turn(Page::Forms), link)))
        .add(el("h2").text(title))
        .all(ways)
        .add(icon("×", "Close the editor; the scenario stays", Editing::Leave, link).set("id", "close-editor"))
}

// ---------------------------------------------------------------- what to begin with

fn start(player: &Player, editor: &Editor, link: &Link) -> Vec<El> {
    let card = |title: &str, about: &str, start: Start| {
        let card = button("", link, does(Editing::Start(start)));
        el("li").add(card.class("card").add(el("b").text(title)).add(el("span").text(about)))
    };
    let again = editor.begun().then(|| {
        let document = editor.document();
        card(&document.title, "Go on with what you began.", Start::Again)
    });
    let aside =
        |document: &Rc<Document>| card(&document.title, "Put aside; go on with it.", Start::Copy(document.clone()));
    let template = |template: &crate::editor::Template| {
        card(template.title, template.summary, Start::Template(template.name.to_owned()))
    };
    let here = player.timeline().document();
    vec![
        el("p")
            .class("about")
            .text("It runs from the first click, and every change is seen at once. What you build travels as a link."),
        el("ul")
            .class("cards")
            .all(again)
            .all(editor.aside().map(aside))
            .all(templates().iter().map(template))
            .add(card("An empty stage", "Choose the components yourself.", Start::Empty))
            .add(card(
                &format!("A copy of “{}”", here.title),
                "The scenario that is open, to be changed.",
                Start::Copy(here.clone()),
            )),
    ]
}

// ---------------------------------------------------------------- the forms

fn forms(player: &Player, editor: &Editor, link: &Link) -> Vec<El> {
    let known = player.known();
    let title = editor.form("title", &known).map(|row| {
        let text = if let Holds::Line { text, .. } = &row.holds { text.clone() } else { String::new() };
        el("p").class("row-title").add(line(editor, &row.at, &text, link).class("title").label("Title"))
    });
    let mut all: Vec<El> = title.into_iter().collect();
    all.extend(troubles(editor, link));
    all.extend(SECTIONS.iter().map(|section| part(player, editor, section, &known, link)));
    let share = button("Share it", link, Msg::Open(Opens::Share)).class("way");
    all.push(el("p").class("about").text("It is a link, or a file that also runs on the command line. ").add(share));
    all
}

/// What is wrong, each leading to its place.
fn troubles(editor: &Editor, link: &Link) -> Option<El> {
    let mistakes = editor.mistakes();
    if mistakes.is_empty() {
        return None;
    }
    let one = |mistake: &crate::editor::Mistake| {
        let line = mistake.line.filter(|_| editor.page() == Page::Text).map(|line| format!("line {line}: "));
        // Who reads the text finds it by the names that stand there.
        let place = if editor.page() == Page::Text { mistake.at.clone() } else { editor.called(&mistake.at) };
        let place = if place.is_empty() { "the document" } else { &place };
        let go = button(place, link, does(Editing::Unfold(mistake.at.clone()))).class("way");
        el("li").text(&line.unwrap_or_default()).add(go).text(" ").text(&mistake.told)
    };
    let count = match mistakes.len() {
        1 => "A mistake".to_owned(),
        count => format!("{count} mistakes"),
    };
    let told = format!("{count}. The stage shows the scenario as it was before.");
    Some(
        el("div")
            .class("troubles")
            .set("role", "status")
            .add(el("p").text(&told))
            .add(el("ul").all(mistakes.iter().take(MAX_TOLD).map(one))),
    )
}

fn part(player: &Player, editor: &Editor, section: &'static Section, known: &Known, link: &Link) -> El {
    let open = editor.is_open(section);
    let (count, wrong) = editor.count(section);
    let adds = match section.at {
        "" => None,
        "groups" => Some(Editing::Turn(Page::Parts)),
        "checks" => Some(Editing::Turn(Page::Checks)),
        at => Some(Editing::Add(at.to_owned())),
    };
    let fold = button(section.title, link, does(Editing::Unfold(section.at.to_owned())))
        .class("fold-head")
        .set("aria-expanded", if open { "true" } else { "false" })
        .set("title", section.about)
        .all((count > 0).then(|| el("span").class("many").text(&count.to_string())));
    let add = adds.map(|adds| {
        button("+", link, does(adds)).class("icon").set("title", "One more").label(format!("Add to {}", section.title))
    });
    let body = || {
        let items = editor.items(section, known);
        let about = (items.is_empty() || section.at.is_empty()).then(|| el("p").class("about").text(section.about));
        let whole = editor.about(known).filter(|_| section.at.is_empty());
        let by_hand = player.done_by_hand();
        let keep = (section.at == "cues" && by_hand > 0).then(|| {
            let words = format!("Keep what I did on the stage ({by_hand})");
            button(&words, link, does(Editing::Keep(Vec::new()))).class("way").set("id", "keep")
        });
        el("div")
            .class("inside")
            .all(about)
            .all(whole.iter().flat_map(|whole| inside(editor, whole, link)))
            .add(el("ul").class("items").all(items.iter().map(|one| item(player, editor, one, link))))
            .all(keep)
    };
    el("section")
        .class(if wrong { "wrong" } else { "" })
        .set("data-part", section.at)
        .add(el("h3").add(fold).all(add))
        .all(open.then(body))
}

/// The sign of a kind of component, as everywhere.
fn sign(kind: &Kind, name: &str) -> El {
    el("b").class(format!("word of-{} {}", family_name(kind.family), shape(kind.glyph))).text(name)
}

fn item(player: &Player, editor: &Editor, item: &Item, link: &Link) -> El {
    let name = match item.kind {
        Some(kind) => sign(kind, &item.name),
        None => el("b").text(&item.name),
    };
    let world = &player.timeline().run().world;
    let selected = match player.view().selected {
        Some(Target::Node(id)) => world.is_called(id, &item.name) && item.kind.is_some(),
        _ => false,
    };
    let light = |kind| Msg::Do(Action::Light(kind));
    let head = button("", link, does(Editing::Unfold(item.at.clone())))
        .class("item")
        .set("aria-expanded", if item.open.is_some() { "true" } else { "false" })
        .tells(ListenerKind::onpointerenter, link, light(item.kind.map(|kind| kind.name)))
        .tells(ListenerKind::onpointerleave, link, light(None))
        .add(name)
        .add(el("span").text(&item.more));
    let class = match (item.wrong, selected) {
        (true, _) => "wrong",
        (false, true) => "current",
        _ => "",
    };
    let (lacks, missing) = item.kind.and_then(|_| editor.missing(&item.name)).unwrap_or_default();
    let partner = |kind: &&'static Kind| {
        button("+ ", link, does(Editing::Place(kind.name.to_owned())))
            .class("way")
            .text(kind.title)
            .set("title", kind.about)
    };
    let alone = (!missing.is_empty())
        .then(|| el("p").class("alone").text(lacks).text(" ").all(missing.iter().take(6).map(partner)));
    let step = |sign, words, up| icon(sign, words, Editing::Move(item.at.clone(), up), link);
    let form = item.open.as_ref().map(|row| {
        el("div").class("form").all(inside(editor, row, link)).add(
            el("p").class("ends").add(step("↑", "Up", true)).add(step("↓", "Down", false)).add(button(
                "Remove",
                link,
                does(Editing::Remove(item.at.clone())),
            )),
        )
    });
    el("li").key(item.at.clone()).class(class).add(head).all(alone).all(form)
}

/// What stands in a place, without a name for the whole of it.
fn inside(editor: &Editor, row: &Row, link: &Link) -> Vec<El> {
    let wrong = row.wrong.iter().map(|told| el("p").class("wrong").text(told));
    let mut all: Vec<El> = match &row.holds {
        Holds::Rows(inner) => rows(editor, inner, link),
        _ => vec![control(editor, row, link)],
    };
    all.extend(wrong);
    all
}

/// Rows one under another: those that matter at first, and the others under a heading.
fn rows(editor: &Editor, rows: &[Row], link: &Link) -> Vec<El> {
    let of = |first: bool| rows.iter().filter(move |row| row.first == first).map(|row| control(editor, row, link));
    let hidden: Vec<&str> = rows.iter().filter(|row| !row.first).map(|row| &*row.name).collect();
    let more = (!hidden.is_empty()).then(|| {
        let told = el("small").text(&hidden.join(", "));
        el("details").class("more").add(el("summary").text("More").text(" ").add(told)).all(of(false))
    });
    vec![el("div").class("rows").all(of(true)).all(more)]
}

/// A line of text that is written when one leaves it.
fn line(editor: &Editor, at: &str, text: &str, link: &Link) -> El {
    typed(el("input"), editor, at, text, link)
}

fn typed(field: El, editor: &Editor, at: &str, text: &str, link: &Link) -> El {
    let (typing, written) = (at.to_owned(), at.to_owned());
    field
        .value(editor.typed(at, text).to_owned())
        .set("data-at", at.to_owned())
        .set("spellcheck", "false")
        .set("autocomplete", "off")
        .asks(ListenerKind::oninput, link, move |event| Some(does(Editing::Type(typing.clone(), said(event)?))))
        .asks(ListenerKind::onchange, link, move |event| Some(does(Editing::Write(written.clone(), said(event)?))))
}

fn said(event: &Event) -> Option<String> {
    let area = target(event)?.dyn_into::<HtmlTextAreaElement>();
    area.map_or_else(|_| chosen(event), |area| Some(area.value()))
}

fn options(now: &str, all: &[(String, String)], at: &str, link: &Link) -> El {
    let option =
        |(word, told): &(String, String)| el("option").set("value", word.clone()).selected(word == now).text(told);
    let place = at.to_owned();
    el("select").set("data-at", at.to_owned()).all(all.iter().map(option)).asks(
        ListenerKind::onchange,
        link,
        move |event| Some(does(Editing::Write(place.clone(), chosen(event)?))),
    )
}

fn control(editor: &Editor, row: &Row, link: &Link) -> El {
    let at = || row.at.clone();
    let named = |control: El| {
        el("label")
            .class("row")
            .set("title", row.help.clone())
            .add(el("span").class(if row.name.is_empty() { "unseen" } else { "name" }).text(label(row)))
            .add(control)
    };
    let group = |class: &'static str, inner: Vec<El>| {
        let name = (!row.name.is_empty()).then(|| el("p").class("name").text(&row.name));
        el("div")
            .class(class)
            .set("role", "group")
            .label(label(row).to_owned())
            .set("title", row.help.clone())
            .all(name)
            .all(inner)
    };
    let body = match &row.holds {
        Holds::Line { text, usual, offered, long } => {
            let id = format!("offer-{}", row.at);
            let list = (!offered.is_empty()).then(|| {
                el("datalist")
                    .set("id", id.clone())
                    .all(offered.iter().map(|word| el("option").set("value", word.clone())))
            });
            let field = if *long {
                el("textarea").set("rows", "3")
            } else {
                el("input").set_some("list", list.as_ref().map(|_| id))
            };
            let field = typed(field, editor, &row.at, text, link).set("placeholder", usual.clone());
            el("div").class(if *long { "long" } else { "" }).add(named(field)).all(list)
        }
        Holds::Flag(on) => named(el("input").set("type", "checkbox").set("data-at", at()).checked(*on).tells(
            ListenerKind::onchange,
            link,
            does(Editing::Set(at(), crate::sim::Value::Flag(!on))),
        )),
        Holds::One(now, all) => named(options(now, all, &row.at, link)),
        Holds::Some(now, all) => {
            let tick = |(word, told): &(String, String)| {
                let ticked = el("input").set("type", "checkbox").checked(now.contains(word)).tells(
                    ListenerKind::onchange,
                    link,
                    does(Editing::Tick(at(), word.clone())),
                );
                el("label").class("tag").add(ticked).text(told)
            };
            group("tags", all.iter().map(tick).collect())
        }
        Holds::Setting(field, value) => {
            let place = at();
            let set = move |value| does(Editing::Set(place.clone(), value));
            let name = if row.name.is_empty() { field.name } else { &row.name };
            field_control(&field_model(field, value.clone()), name, None, link, Box::new(set)).set("data-at", at())
        }
        Holds::Rows(inner) => group("group", rows(editor, inner, link)),
        Holds::Word(now, all, inner) => {
            let words = named(options(now, all, &row.at, link));
            el("div")
                .class("word-of")
                .add(words)
                .all((!inner.is_empty()).then(|| el("div").class("belongs").all(rows(editor, inner, link))))
        }
        Holds::List(items) => {
            let one = |item: &Row| {
                el("li").key(item.at.clone()).all(inside(editor, item, link)).add(icon(
                    "×",
                    "Take this away",
                    Editing::Remove(item.at.clone()),
                    link,
                ))
            };
            let add = button("+ One more", link, does(Editing::Add(at())))
                .class("way")
                .label(format!("Add to {}", label(row)));
            group("list", vec![el("ol").all(items.iter().map(one)), add])
        }
    };
    // A list says what is wrong in each of its items.
    let wrong = row.wrong.iter().map(|told| el("p").class("wrong").text(told));
    el("div").class(if row.wrong.is_empty() { "field-of" } else { "field-of wrong" }).add(body).all(wrong)
}

/// By which people and programs know a control.
fn label(row: &Row) -> &str {
    if row.name.is_empty() { row.at.rsplit('.').next().unwrap_or_default() } else { &row.name }
}

// ---------------------------------------------------------------- what there is to choose from

fn search(editor: &Editor, words: &'static str, link: &Link) -> El {
    let looks = |event: &Event| Some(does(Editing::Type(SEARCH.to_owned(), chosen(event)?)));
    el("input")
        .set("type", "search")
        .set("placeholder", words)
        .label(words)
        .class("search")
        .value(editor.typed(SEARCH, "").to_owned())
        .asks(ListenerKind::oninput, link, looks)
}

fn parts(editor: &Editor, link: &Link) -> Vec<El> {
    let one = |kind: &&'static Kind| {
        let partners: Vec<&str> = crate::editor::partners(kind).map(|kind| kind.title).collect();
        let with = if partners.is_empty() {
            "Needs nobody.".to_owned()
        } else {
            format!("Works with: {}.", partners.join(", "))
        };
        let card =
            button("", link, does(Editing::Place(kind.name.to_owned()))).class("card").set("data-kind", kind.name);
        el("li").add(card.add(sign(kind, kind.title)).add(el("span").text(kind.about)).add(el("small").text(&with)))
    };
    let shelf = |shelf: &crate::editor::Shelf| {
        el("section")
            .key(shelf.title)
            .add(el("h3").text(shelf.title))
            .add(el("ul").class("cards").all(shelf.kinds.iter().map(one)))
    };
    let shelves = editor.shelves(editor.typed(SEARCH, ""));
    let none = shelves.is_empty().then(|| el("p").class("about").text("No component is about that."));
    vec![search(editor, "Find a component", link), el("div").class("shelves").all(none).all(shelves.iter().map(shelf))]
}

fn checks(editor: &Editor, link: &Link) -> Vec<El> {
    let card = |name: &str, about: &str, editing: Editing| {
        let card = button("", link, does(editing)).class("card");
        el("li").add(card.add(el("b").text(name)).add(el("span").text(about)))
    };
    let vows = editor.vows(editor.typed(SEARCH, ""));
    let of = |near: bool| {
        let one = |vow: &crate::editor::Vow| {
            card(vow.check.brief, vow.check.promise, Editing::Promise(vow.check.name.to_owned()))
        };
        el("ul").class("cards").all(vows.iter().filter(|vow| vow.near == near).map(one))
    };
    let own = card(
        "A promise of your own",
        "That something always holds, comes to hold in time, or that no more goes out than came in.",
        Editing::Add("checks".to_owned()),
    );
    let near = vows.iter().any(|vow| vow.near).then(|| el("h3").text("Often chosen for such components"));
    vec![
        search(editor, "Find a check", link),
        el("ul").class("cards").add(own),
        el("div").class("shelves").all(near).add(of(true)).add(el("h3").text("All checks")).add(of(false)),
    ]
}

// ---------------------------------------------------------------- as text

fn text(editor: &Editor, link: &Link) -> Vec<El> {
    let area = typed(el("textarea"), editor, "", &editor.text(), link).label("The document as JSON").class("source");
    let take = el("button").text("Take it over").class("way");
    let told = "The same as JSON, for those who prefer it. “faultline convert” makes TOML of it.";
    let mut all = vec![el("p").class("about").text(told)];
    all.extend(troubles(editor, link));
    all.push(area);
    // A click elsewhere is all that it takes: the text is taken over when one leaves it.
    all.push(take);
    all
}
