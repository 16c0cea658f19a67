//! The share dialog: what whoever opens the link sees first, the link, its QR code, and everything as a file.

use std::rc::Rc;

use wasm_bindgen::JsCast;
use web_sys::{Event, HtmlInputElement, ShareData};
use yew::platform::spawn_local;
use yew::virtual_dom::ListenerKind;

use crate::link::{Budget, Code, MAX_CODE, code};
use crate::player::embedding::Embedding;
use crate::player::{Action, Player, Sight, sights};
use crate::scenario::Document;
use crate::sim::Time;

use super::app::{Msg, Opens};
use super::dom::{El, Link, button, el, find};
use super::files::files;
use super::host::Shared;
use super::overlay::{address, dialog, to_clipboard};
use super::stage::journey;

/// What can happen in the dialog.
#[derive(Clone, Copy, Debug)]
pub enum Sharing {
    /// Another way to open the link was chosen, by its place.
    Choose(usize),
    /// What else one had done goes along, or stays here.
    Along(bool),
    /// The link is to be copied.
    Copy,
    /// It was copied, or the browser would not.
    Copied(bool),
    /// The link goes to the system's own ways to share.
    Send,
}

/// What the dialog offers: the moment at which it was opened; on a long way, the one that it leads to.
pub struct Offer {
    /// The run is not there yet, and nothing is offered.
    waits: bool,
    sights: Vec<Sight>,
    chosen: usize,
    /// Whether bookmarks and other courses of events go along.
    along: bool,
    link: String,
    budget: Budget,
    code: Option<Code>,
    /// Whether the browser let it be copied, once that was asked for.
    copied: Option<bool>,
}

impl Offer {
    /// What can be shared now.
    pub fn new(player: &Player) -> Offer {
        let mut offer = Offer {
            waits: player.journey().is_some(),
            sights: sights(player),
            chosen: 0,
            along: true,
            link: String::new(),
            budget: Budget::Short,
            code: None,
            copied: None,
        };
        offer.write(player);
        offer
    }

    /// Makes the offer that has waited for the end of a way, if that has come. Whether it did.
    pub fn catch_up(&mut self, player: &Player) -> bool {
        let arrived = self.waits && player.journey().is_none();
        if arrived {
            *self = Offer::new(player);
        }
        arrived
    }

    fn write(&mut self, player: &Player) {
        let Some(Sight { moment, shown, .. }) = self.sights.get(self.chosen) else { return };
        let shown = if self.along { shown.clone() } else { shown.clone().alone() };
        let (link, source) = player.link(moment, &shown);
        let query = if source { source_query() } else { String::new() };
        self.link = address(&link.fragment, &query);
        (self.budget, self.code, self.copied) = (link.budget, code(&self.link), None);
    }

    /// Does what was asked for in the dialog.
    pub fn told(&mut self, what: Sharing, player: &Player, link: &Link) {
        match what {
            Sharing::Choose(place) => {
                self.chosen = place;
                self.write(player);
            }
            Sharing::Along(along) => {
                self.along = along;
                self.write(player);
            }
            Sharing::Copy => self.copy(link),
            Sharing::Copied(well) => self.copied = Some(well),
            Sharing::Send => self.send(),
        }
    }

    /// Copies the link and tells whether that worked; where it does not, it is selected, and a key copies it.
    fn copy(&self, link: &Link) {
        let text = self.link.clone();
        if let Some(field) = find("#link-moment").and_then(|field| field.dyn_into::<HtmlInputElement>().ok()) {
            field.select();
        }
        let link = link.clone();
        spawn_local(async move {
            let copied = to_clipboard(&text).await;
            link.send_message(Msg::Share(Sharing::Copied(copied)));
        });
    }

    fn send(&self) {
        let Some(window) = web_sys::window() else { return };
        let data = ShareData::new();
        data.set_title(&self.sights[self.chosen].moment.document.title);
        data.set_url(&self.link);
        let sent = window.navigator().share_with_data(&data);
        // Whoever changes their mind has not failed at anything.
        spawn_local(async move { drop(wasm_bindgen_futures::JsFuture::from(sent).await) });
    }
}

/// Where the run stands still: what is shared is one moment, and whoever writes a caption wants it to stay.
#[derive(Default)]
pub struct Held(Option<(Rc<Document>, Time)>);

impl Held {
    /// Has the run stand still, or go on after that.
    pub fn hold(&mut self, holds: bool, host: &Shared) {
        let (here, plays) = {
            let player = host.player();
            ((player.timeline().document().clone(), player.destination()), player.playing())
        };
        if holds && plays {
            host.dispatch(Action::Pause);
            self.0 = Some(here);
        } else if !holds && self.0.take().is_some_and(|held| Rc::ptr_eq(&held.0, &here.0) && held.1 == here.1) {
            // A file that was opened meanwhile stands where it is to be seen.
            host.dispatch(Action::Play);
        }
    }
}

/// The part of the page's own query that says where its scenario comes from.
fn source_query() -> String {
    let search = web_sys::window().and_then(|window| window.location().search().ok()).unwrap_or_default();
    let mut parts = search.trim_start_matches('?').split('&');
    parts.find(|part| part.starts_with("src=")).map_or_else(String::new, |source| format!("?{source}"))
}

/// Whether the system has its own ways to share.
fn can_send() -> bool {
    let navigator = web_sys::window().map(|window| window.navigator());
    navigator.is_some_and(|navigator| js_sys::Reflect::has(&navigator, &"share".into()).unwrap_or(false))
}

/// The dialog.
pub fn share(offer: &Offer, host: &Shared, link: &Link) -> [El; 2] {
    if offer.waits {
        let told = el("p").text("The link is made when the run is there.");
        return dialog(
            "Share",
            el("div").class("waits").set("tabindex", "-1").all(journey(&host.player())).add(told),
            link,
        );
    }
    let tell = |what: Sharing| Msg::Share(what);
    let sight = |(place, sight): (usize, &Sight)| {
        let input = el("input").set("type", "radio").set("name", "sight").checked(place == offer.chosen).tells(
            ListenerKind::onchange,
            link,
            tell(Sharing::Choose(place)),
        );
        let words = el("span").add(el("b").text(sight.name)).add(el("small").text(&sight.told));
        el("label").add(input).add(words)
    };
    let choices = el("fieldset")
        .add(el("legend").text("What does whoever opens the link see?"))
        .all(offer.sights.iter().enumerate().map(sight));
    let budget = match offer.budget {
        Budget::Short => "fits into any message",
        Budget::Amber => "too long for some messengers",
        Budget::Long => "too long for most messengers: a file serves better",
    };
    let told = format!("{} characters: {budget}.", offer.link.chars().count());
    let field = el("input").flag("readonly", true).value(offer.link.clone()).label("The link").set("id", "link-moment");
    let copy = match offer.copied {
        None => "Copy link",
        Some(true) => "Copied",
        Some(false) => "Press Ctrl-C",
    };
    let copy = button(copy, link, tell(Sharing::Copy));
    let more = el("div")
        .class("row")
        .all(can_send().then(|| button("Send …", link, tell(Sharing::Send)).set("id", "send")))
        .add(into_article(host, link));
    let body = el("div")
        .class("sharing")
        .add(choices)
        .add(qr(offer))
        .add(el("div").class("row copied").add(field).add(copy.set("id", "copy-moment")))
        .add(el("p").class("budget").set("role", "status").text(&told).all(along(offer, link)))
        .add(more)
        .add(files(host, link));
    dialog("Share", body, link)
}

/// Leads to the dialog by which a figure is put into an article.
fn into_article(host: &Shared, link: &Link) -> El {
    let host = host.clone();
    let opens = move |_: &Event| Some(Msg::Open(Opens::Embedding(Embedding::new(&host.player()).into())));
    el("button").class("into-article").text("Put it into an article …").asks(ListenerKind::onclick, link, opens)
}

/// Whether bookmarks and other courses of events go along, where there are any.
fn along(offer: &Offer, link: &Link) -> Option<El> {
    // Not those of what is chosen: the scenario alone has none, and nothing is to jump.
    let shown = &offer.sights.first()?.shown;
    let count = |count: usize, one: &str, more: &str| match count {
        0 => None,
        1 => Some(format!("1 {one}")),
        _ => Some(format!("{count} {more}")),
    };
    let courses = count(shown.courses.len(), "other course of events", "other courses of events");
    let bookmarks = count(shown.bookmarks.len(), "bookmark", "bookmarks");
    let all: Vec<String> = courses.into_iter().chain(bookmarks).collect();
    let ticked = el("input").set("type", "checkbox").set("id", "along").checked(offer.along).tells(
        ListenerKind::onchange,
        link,
        Msg::Share(Sharing::Along(!offer.along)),
    );
    let none = offer.sights.get(offer.chosen).is_none_or(|sight| sight.shown == sight.shown.clone().alone());
    let ticked = ticked.flag("disabled", none);
    (!all.is_empty()).then(|| el("label").add(ticked).text(&format!("with {}", all.join(" and "))))
}

/// The link for a phone that looks at the screen.
fn qr(offer: &Offer) -> El {
    match &offer.code {
        Some(Code { side, path }) => el("svg")
            .class("qr")
            .set("viewBox", format!("0 0 {side} {side}"))
            .set("role", "img")
            .label("The link as a QR code")
            .add(el("path").set("d", path.clone())),
        None => el("p")
            .class("qr")
            .text(&format!("Too long for a QR code that a phone could read: {MAX_CODE} characters are the limit.")),
    }
}
