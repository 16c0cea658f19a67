//! Files: what one stands at is handed to the browser as one, and a scenario is opened from one. Nothing is sent anywhere.

use wasm_bindgen::{JsCast, JsValue};
use web_sys::{Blob, BlobPropertyBag, Event, HtmlCanvasElement, HtmlElement, HtmlInputElement, HtmlSelectElement, Url};
use yew::platform::spawn_local;
use yew::virtual_dom::ListenerKind;

use crate::player::{Action, Player, Save, Tone};
use crate::scene::DisplayList;
use crate::views::Kind;

use super::app::Msg;
use super::dom::{El, Link, button, el, find, target};
use super::film;
use super::host::Shared;
use super::painter::Painter;

/// The largest file that is looked at, in bytes: no document has as many, but the recording of a long test may.
const MAX_FILE: f64 = 16e6;

/// Pictures and films, a button for each other file, and one to open a scenario.
pub fn files(host: &Shared, link: &Link) -> El {
    let picture = |(place, (_, name, _)): (usize, &(Option<Kind>, &'static str, &'static str))| {
        // The browser would choose the one that Yew puts in first, which is the last.
        el("option").set("value", place.to_string()).flag("selected", place == 0).text(name)
    };
    let views = Save::PICTURES.iter().enumerate().map(picture);
    let films = |name: &'static str, gif: bool| {
        let host = host.clone();
        el("button").text(name).asks(ListenerKind::onclick, link, move |_| {
            let told = film::begin(&host, pictured(), (instant("#film-from"), instant("#film-to")), gif).err()?;
            Some(Msg::Do(Action::Tell(Tone::Warn, told)))
        })
    };
    let instant = |id: &'static str, label: &'static str, silent: &'static str| {
        let field = el("input").set("id", id).set("inputmode", "decimal").set("placeholder", silent);
        el("label").text(label).add(field.set("size", "7").set("autocomplete", "off"))
    };
    let save = |(save, name): (Save, &str)| button(name, link, Msg::Save(Some(save)));
    let opened = {
        let (host, link) = (host.clone(), link.clone());
        move |event: &Event| {
            open(&host, &link, event);
            None
        }
    };
    el("section")
        .class("files")
        .add(el("h3").text("As a picture or a film"))
        .add(
            el("div")
                .class("row")
                .add(el("select").set("id", "save-view").label("What is pictured").all(views))
                .add(button("PNG", link, Msg::Save(None)))
                .add(
                    el("button")
                        .text("SVG")
                        .asks(ListenerKind::onclick, link, |_| Some(Msg::Save(Some(Save::Picture(pictured()))))),
                ),
        )
        .add(
            el("div")
                .class("row")
                .add(instant("film-from", "From ", "5 s ago"))
                .add(instant("film-to", "to ", "now"))
                .add(el("span").text("s"))
                .add(films("Film, GIF", true))
                .add(films("Film, WebM", false)),
        )
        .add(el("h3").text("As data"))
        .add(el("div").class("row").all(Save::DATA.map(save)))
        .add(el("label").class("opens").add(el("span").text("Open a scenario or a recording")).add(
            el("input").set("type", "file").set("accept", ".json,.jsonl,.edn,.log,.txt").set("id", "open-file").asks(
                ListenerKind::onchange,
                link,
                opened,
            ),
        ))
}

/// What was chosen to be pictured.
fn pictured() -> Option<Kind> {
    let select = find("#save-view").and_then(|select| select.dyn_into::<HtmlSelectElement>().ok());
    let place = select.and_then(|select| select.value().parse::<usize>().ok());
    Save::PICTURES.get(place.unwrap_or_default()).and_then(|(view, ..)| *view)
}

/// An instant as somebody wrote it into a field, in seconds; none where it is empty, and a text that is no number is one.
fn instant(field: &str) -> Option<String> {
    let field = find(field)?.dyn_into::<HtmlInputElement>().ok()?;
    Some(field.value().trim().to_owned()).filter(|text| !text.is_empty())
}

/// Hands a file to the browser; without a kind, what was chosen to be pictured as pixels.
pub fn save(host: &Shared, save: Option<Save>, address: &str) {
    let handed = match save {
        Some(save) => {
            let saved = host.save(save, address);
            text_file(&saved.text, saved.media).and_then(|url| {
                let handed = hand_over(&url, &saved.name);
                let _ = Url::revoke_object_url(&url);
                handed
            })
        }
        None => pixels(host, pictured()).and_then(|url| {
            let name = format!("{}.png", host.player().file_name(pictured()));
            hand_over(&url, &name)
        }),
    };
    let (tone, told) = match handed {
        Some(()) => (Tone::Good, "The browser has the file."),
        None => (Tone::Warn, "The browser does not let this page save files."),
    };
    host.dispatch(Action::Tell(tone, told.to_owned()));
}

fn text_file(text: &str, media: &str) -> Option<String> {
    let parts = js_sys::Array::of1(&JsValue::from_str(text));
    let bag = BlobPropertyBag::new();
    bag.set_type(media);
    let blob = Blob::new_with_str_sequence_and_options(&parts, &bag).ok()?;
    Url::create_object_url_with_blob(&blob).ok()
}

/// How many pixels a saved picture has to one of the page's: it is to be sharp in print, too.
const SHARP: f64 = 2.0;

/// A picture as the address of a PNG, on a canvas of its own.
fn pixels(host: &Shared, view: Option<Kind>) -> Option<String> {
    let mut list = DisplayList::default();
    let seen = host.picture(view, &mut list);
    let canvas = canvas()?;
    let mut painter = Painter::new(&canvas)?;
    painter.resize(seen.width, seen.height, SHARP);
    painter.paint(&list, seen.theme);
    canvas.to_data_url().ok()
}

/// A canvas that stands nowhere on the page.
pub fn canvas() -> Option<HtmlCanvasElement> {
    web_sys::window()?.document()?.create_element("canvas").ok()?.dyn_into().ok()
}

/// As a click on a link that is there for a moment.
fn hand_over(url: &str, name: &str) -> Option<()> {
    let document = web_sys::window()?.document()?;
    let anchor = document.create_element("a").ok()?.dyn_into::<HtmlElement>().ok()?;
    anchor.set_attribute("href", url).ok()?;
    anchor.set_attribute("download", name).ok()?;
    document.body()?.append_child(&anchor).ok()?;
    anchor.click();
    anchor.remove();
    Some(())
}

/// Opens the scenario of a file that was chosen; what is wrong with it is said.
fn open(host: &Shared, link: &Link, event: &Event) {
    let input = target(event).and_then(|target| target.dyn_into::<HtmlInputElement>().ok());
    let Some(file) = input.and_then(|input| input.files()?.get(0)) else { return };
    let (host, link) = (host.clone(), link.clone());
    spawn_local(async move {
        let text = match file.size() <= MAX_FILE {
            true => wasm_bindgen_futures::JsFuture::from(file.text()).await.ok().and_then(|text| text.as_string()),
            false => None,
        };
        let opened = match text {
            Some(text) => Player::from_text(&text),
            None => Err(format!("{} is too large, or cannot be read.", file.name())),
        };
        match opened {
            Ok(player) => {
                host.replace(player);
                link.send_message(Msg::Close);
            }
            Err(told) => host.dispatch(Action::Tell(Tone::Warn, told)),
        }
    });
}
