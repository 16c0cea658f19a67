//! What lies over the page: notices, dialogs, the keys.

use wasm_bindgen::JsCast;
use web_sys::{Event, KeyboardEvent};
use yew::platform::spawn_local;
use yew::virtual_dom::ListenerKind;

use crate::link;
use crate::player::{Action, Notice, Player, Tone};

use super::app::Msg;
use super::dom::{self, El, Link, button, el};
use super::host::Shared;

/// What is said to the person; also to one who hears the page.
pub fn notices(player: &Player, link: &Link) -> El {
    let all = player.notices().iter().map(|notice| said(notice, link));
    el("ul").class("notices").set("role", "status").set("aria-live", "polite").all(all)
}

fn said(notice: &Notice, link: &Link) -> El {
    let class = match notice.tone {
        Tone::Quiet => "quiet",
        Tone::Good => "good",
        Tone::Warn => "warn",
    };
    let lead = |(words, action): &(&'static str, Action)| button(words, link, Msg::Do(action.clone())).class("show");
    el("li")
        .key(notice.id)
        .set("role", "none")
        .class(class)
        .add(el("span").text(&notice.told))
        .all(notice.leads.as_ref().map(lead))
        .add(button("×", link, Msg::Do(Action::Dismiss(notice.id))).label("Dismiss"))
}

/// Leads from a figure to the moment that it shows, in another window. A link has work to be written, so that is done when
/// somebody turns to it, and until then it leads to where the figure began.
pub fn open(host: &Shared, link: &Link) -> El {
    let began = web_sys::window().and_then(|window| window.location().hash().ok()).unwrap_or_default();
    let turns =
        [ListenerKind::onfocusin, ListenerKind::onpointerdown, ListenerKind::onclick, ListenerKind::oncontextmenu];
    let anchor = el("a").class("open").set("href", address(&began, "")).set("target", "_blank").set("rel", "noopener");
    turns.into_iter().fold(anchor, |anchor, turn| anchor.asks(turn, link, leads_here(host))).text("Open ↗")
}

fn leads_here(host: &Shared) -> impl Fn(&Event) -> Option<Msg> + use<> {
    let host = host.clone();
    move |event| {
        let (moment, shown) = host.player().share();
        let here = address(&link::write(&moment, &shown).fragment, "");
        // Yew's own value never changes, so it does not write over this one.
        let _ = dom::target(event)?.set_attribute("href", &here);
        None
    }
}

/// The address at which this page opens a fragment.
pub(super) fn address(fragment: &str, query: &str) -> String {
    link::address(&format!("{}{query}", page()), fragment)
}

/// Where this page is.
pub fn page() -> String {
    let href = web_sys::window().and_then(|window| window.location().href().ok()).unwrap_or_default();
    href.split(['?', '#']).next().unwrap_or_default().to_owned()
}

/// Copies a text; whether the browser let us. It refuses where the page has no leave to copy, and has no clipboard at all
/// without https: in the dialog the text is selected then, and a key copies it.
pub(super) async fn to_clipboard(text: &str) -> bool {
    match web_sys::window().map(|window| window.navigator().clipboard()) {
        Some(clipboard) if !clipboard.is_undefined() => {
            wasm_bindgen_futures::JsFuture::from(clipboard.write_text(text)).await.is_ok()
        }
        _ => false,
    }
}

/// Copies the link to where a promise was broken.
pub fn copy_broken(player: &Player, which: usize, link: &Link) {
    if let Some((moment, shown)) = player.moment_of_broken(which) {
        copy_text(address(&link::write(&moment, &shown).fragment, ""), link);
    }
}

/// Copies a text and says whether that worked.
pub fn copy_text(text: String, link: &Link) {
    let link = link.clone();
    spawn_local(async move {
        let (tone, told) = match to_clipboard(&text).await {
            true => (Tone::Good, "Copied."),
            false => (Tone::Warn, "The browser does not let this page copy."),
        };
        link.send_message(Msg::Do(Action::Tell(tone, told.to_owned())));
    });
}

pub(super) fn dialog(title: &'static str, body: El, link: &Link) -> [El; 2] {
    let close = button("×", link, Msg::Close).class("icon").label("Close");
    [
        el("div").class("veil dim").tells(ListenerKind::onclick, link, Msg::Close),
        el("div")
            // An element of its own: one that was a menu would stand where that stood.
            .key(title)
            .class("dialog")
            .set("role", "dialog")
            .set("aria-modal", "true")
            .label(title)
            .asks(ListenerKind::onkeydown, link, keys)
            .add(el("header").add(el("h2").text(title)).add(close))
            .add(body),
    ]
}

/// What can have the focus in a dialog; of choices that exclude one another, the one that is made.
const STOPS: &str =
    ".dialog :is(a[href], button, input:not([type=radio]), input:checked, select, textarea, summary, [tabindex='0'])";

/// Escape shuts a dialog, and the focus goes round in it: what lies behind it is out of reach.
fn keys(event: &Event) -> Option<Msg> {
    let event: &KeyboardEvent = event.dyn_ref()?;
    match event.key().as_str() {
        "Escape" => {
            event.stop_propagation();
            return Some(Msg::Close);
        }
        "Tab" => {
            let (here, stops) = (dom::target(event)?, dom::find_all(STOPS));
            // What is folded away has no size.
            let mut seen = stops.into_iter().filter(|stop| stop.offset_width() > 0);
            let first = seen.next()?;
            let last = seen.last().unwrap_or_else(|| first.clone());
            let (end, other) = if event.shift_key() { (first, last) } else { (last, first) };
            // What only has the focus because the dialog has just opened is no stop, and none may come after it.
            if *end == here || here.get_attribute("tabindex").as_deref() == Some("-1") {
                event.prevent_default();
                dom::focus(&other);
            }
        }
        _ => {}
    }
    None
}

const KEYS: &[(&str, &str)] = &[
    ("space", "play or pause"),
    (".  ,", "one event on, one back"),
    ("→  ←", "a second on, a second back, a tenth when slow; five of them with shift"),
    ("+  −", "faster, slower"),
    ("<", "backwards"),
    ("[  ]", "to what happened before, after"),
    ("z  Z", "take back, do again; control+z too"),
    ("*  B", "bookmark; breakpoints"),
    ("H", "hunt for a failure: other luck and other faults, until a promise breaks"),
    ("0", "to the beginning"),
    ("f", "show everything"),
    ("1  2  3  4", "the views: space–time, log, trace, charts"),
    ("↑  ↓", "in the space–time diagram: from message to message; with shift along causes, or a lifeline up and down"),
    ("i  u", "there: less time, more time; e events, o only related"),
    (
        "↑  ↓",
        "in the trace: from row to row; with shift from request to request; l slowest, o all chains, End the last",
    ),
    ("→  ←", "in the charts: from instant to instant, which every view shows; Enter goes there"),
    ("PgDn  PgUp", "the next step of the lesson, the one before; so does a presenter's remote"),
    ("L", "a lecture: big type, only the lesson and the stage"),
    ("Tab", "from component to component"),
    ("↓  ↑", "from link to link of the selected component"),
    ("Enter  m", "the menu of what is selected"),
    ("k  K", "kill; kill and lose the disk"),
    ("r", "restart"),
    ("p", "pause, resume"),
    ("s", "slow down, usual speed"),
    ("c", "cut, heal"),
    ("h", "hold or release a link"),
    ("w", "wire to the next component clicked"),
    ("x", "remove"),
    ("v  V", "choose this one as well; all of them. What is done then is done to each"),
    ("a  A", "of several: into a row, into a column"),
    ("y  Y", "copy what is chosen; place it once more"),
    ("Esc", "put the tool down, select nothing"),
    ("?", "this"),
];

/// The signs of the stage, as near as letters come to them.
const SIGNS: &[(&str, &str)] = &[
    ("●", "a request on its way; small: a heartbeat"),
    ("○", "an answer; with + it says yes, with − no, when time stands still"),
    ("◎", "sent again: no answer came in time"),
    ("✕", "lost there, with the reason where it is not plain"),
    ("◔", "around a component: how far its next timer is, or how much of its start is done"),
    ("★", "leads, or is primary"),
];

/// The keys.
pub fn help(link: &Link) -> [El; 2] {
    let listed = |all: &'static [(&str, &str)]| {
        all.iter().flat_map(|(sign, what)| [el("dt").add(el("kbd").text(sign)), el("dd").text(what)])
    };
    let gestures = "Drag components to move them, drag the ground to pan, shift and drag to choose several, shift and click for one more, turn the wheel or pinch to zoom, right-click or \
                    press long for the menu.";
    let body = el("div")
        .add(el("p").text("They act while the stage has the focus; letters act on what is selected."))
        .add(el("dl").class("keys").set("tabindex", "-1").all(listed(KEYS)))
        .add(el("p").text(gestures))
        .add(el("h3").text("Signs"))
        .add(el("dl").class("keys").all(listed(SIGNS)));
    dialog("Keys and signs", body, link)
}
