//! The header: which scenario, whether it holds what is promised, and the ways to share it and to everything else.

use yew::virtual_dom::ListenerKind;

use crate::check::Judged;
use crate::editor::Editing;
use crate::player::{Action, Player, verdict};
use crate::scenario::{Document, SHELVES, title, titles};

use super::app::{Fold, Msg, Opens, Tab};
use super::dom::{El, Link, button, chosen, el};
use super::editor;
use super::menu::MenuOf;
use super::stage::opens_menu;

/// The header; `open` tells which of the panels beside the stage are open. What one seldom needs stands in a menu.
pub fn header(player: &Player, open: impl Fn(Fold) -> bool, link: &Link) -> El {
    let fold = |words: &'static str, fold: Fold| {
        button(words, link, Msg::Flip(fold))
            .class("fold")
            .set("aria-pressed", if open(fold) { "true" } else { "false" })
            .set("title", words)
    };
    el("header")
        .class("top")
        .add(
            el("a")
                .class("brand")
                .set("href", "gallery.html")
                .set("title", "All scenarios")
                .verbatim("fault")
                .add(el("b").verbatim("line")),
        )
        .add(scenarios(player, link))
        .add(
            el("button")
                .text("+ New")
                // What opens the editor comes with the later part of the wasm: it is asked for by a click, not by being drawn.
                .asks(ListenerKind::onclick, link, |_| Some(editor::does(Editing::Begin)))
                .tells(ListenerKind::onclick, link, Msg::Show(Tab::Lesson))
                .set("id", "new")
                .set("title", "Build a scenario of your own"),
        )
        .all(promise(player, link))
        .add(el("span").class("grow"))
        .add(fold("Lesson", Fold::Lesson))
        .add(fold("Details", Fold::Side))
        .add(
            opens_menu("⋯", "More", MenuOf::Page, link)
                .class("icon")
                .label("More")
                .set("aria-haspopup", "menu")
                .set("id", "more"),
        )
        .add(
            button("", link, Msg::Open(Opens::Share))
                .class("share")
                .set("id", "share")
                .add(el("span").class("wide").text("Share this moment"))
                .add(el("span").class("slim").text("Share")),
        )
}

fn scenarios(player: &Player, link: &Link) -> El {
    let document = player.timeline().document();
    let option = |name: &str, title: &str, selected: bool| {
        el("option").set("value", name.to_owned()).selected(selected).text(title)
    };
    let shelf = |(words, names): &(&'static str, &[&'static str])| {
        let built = names.iter().map(|name| option(name, title(name), **name == *document.name));
        el("optgroup").set("label", *words).all(built)
    };
    let choose = |event: &web_sys::Event| Some(Msg::Do(Action::Open(chosen(event)?)));
    el("label").class("pick").add(el("span").class("unseen").text("Scenario")).add(
        el("select").set("id", "scenario").all(SHELVES.iter().map(shelf)).all(own(document, &option)).asks(
            ListenerKind::onchange,
            link,
            choose,
        ),
    )
}

/// A scenario that is not one of ours: somebody's own, or one of ours that was changed and is called as it was.
fn own(document: &Document, option: &dyn Fn(&str, &str, bool) -> El) -> Option<El> {
    if titles().any(|(name, _)| name == document.name) {
        return None;
    }
    let changed = titles().any(|(_, title)| title == document.title);
    let words = if changed { format!("{} (edited)", document.title) } else { document.title.clone() };
    Some(option(&document.name, &words, true))
}

/// Whether everything that must hold has held so far; a click goes to where the next promise broke, and to what did it.
pub fn promise(player: &Player, link: &Link) -> Option<El> {
    let (judged, words) = verdict(player.timeline().document(), player)?;
    let next = player.next_broken().map(|(which, _)| which);
    let told = next.and_then(|which| player.timeline().run().violations().get(which));
    let title = match told {
        Some(broken) => format!("{}. Click to go there.", broken.told),
        None if judged == Judged::Unknown => "Click to see why.".to_owned(),
        None => "Checked at every step.".to_owned(),
    };
    let (class, sign) = match judged {
        Judged::Holds => ("verdict well", "✓ "),
        Judged::Unknown => ("verdict unknown", "? "),
        Judged::Broken => ("verdict broken", "✗ "),
    };
    let go = next.map_or(Msg::Promises, |which| Msg::Do(Action::Show(which)));
    Some(
        button("", link, go)
            .class(class)
            .set("id", "verdict")
            .set("title", title)
            .add(el("span").set("aria-hidden", "true").text(sign))
            .add(el("span").class("words").text(&words)),
    )
}
