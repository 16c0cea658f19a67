//! The dialog by which one puts a figure into an article: how it is to be, the figure itself, and what to copy.

use web_sys::Event;
use yew::virtual_dom::ListenerKind;

use crate::player::embedding::{Embedding, word};
use crate::sim::Choice;

use super::app::{Msg, Opens};
use super::dom::{El, Link, chosen, el};
use super::overlay::{copy_text, dialog, page};

/// The dialog.
pub fn embedding(figure: &Embedding, link: &Link) -> [El; 2] {
    let (address, code) = (figure.address(&page()), figure.code(&page()));
    let copied = {
        let (code, link) = (code.clone(), link.clone());
        move |_: &Event| {
            copy_text(code.clone(), &link);
            None
        }
    };
    let caption = el("input").value(figure.caption.clone()).set("placeholder", figure.summary.clone()).asks(
        ListenerKind::onchange,
        link,
        changes(figure, |figure, caption| figure.caption = caption.chars().take(300).collect()),
    );
    let ways = el("div")
        .class("ways")
        .add(list("It begins", figure.begins, figure, |figure, begins| figure.begins = begins, link))
        .add(list("It runs", figure.runs, figure, |figure, runs| figure.runs = runs, link))
        .add(list("Light or dark", figure.light, figure, |figure, light| figure.light = light, link))
        .add(list("Controls", figure.controls, figure, |figure, controls| figure.controls = controls, link))
        .add(list("Height in pixels", figure.height, figure, |figure, height| figure.height = height, link))
        .add(field("Caption", caption));
    // A frame whose address changes would leave its old one in the browser's history.
    let seen = el("iframe")
        .key(address.clone())
        .set("src", address)
        .set("title", "The figure as its readers see it")
        .set("data-height", format!("{}px", word(figure.height)));
    let body = el("div")
        .class("embedding")
        .add(ways)
        .add(el("div").class("seen").set("tabindex", "0").set("role", "group").label("How it looks").add(seen))
        .add(
            el("div")
                .class("code")
                .add(list("Copy it as", figure.form, figure, |figure, form| figure.form = form, link))
                .add(el("button").class("copy").set("id", "copy-embedding").text("Copy").asks(
                    ListenerKind::onclick,
                    link,
                    copied,
                ))
                .add(
                    el("textarea")
                        .flag("readonly", true)
                        .label("What to put into the article")
                        .set("id", "embedding")
                        .value(code),
                ),
        );
    dialog("Put it into an article", body, link)
}

fn field(words: &str, field: El) -> El {
    el("label").add(el("span").text(words)).add(field)
}

/// A list of everything that a choice may be.
fn list<C: Choice + PartialEq>(words: &str, now: C, figure: &Embedding, to: fn(&mut Embedding, C), link: &Link) -> El {
    let option = |one: &C| el("option").selected(*one == now).text(word(*one));
    let figure = figure.clone();
    let choose = move |event: &Event| {
        let now = chosen(event)?;
        let mut figure = figure.clone();
        to(&mut figure, *C::ALL.iter().find(|one| word(**one) == now)?);
        Some(Msg::Open(Opens::Embedding(figure.into())))
    };
    field(words, el("select").all(C::ALL.iter().map(option)).asks(ListenerKind::onchange, link, choose))
}

fn changes(figure: &Embedding, to: fn(&mut Embedding, String)) -> impl Fn(&Event) -> Option<Msg> + use<> {
    let figure = figure.clone();
    move |event| {
        let mut figure = figure.clone();
        to(&mut figure, chosen(event)?);
        Some(Msg::Open(Opens::Embedding(figure.into())))
    }
}
