//! A figure and the page around it: what that asks goes to the player, and it hears how the run stands. The messages
//! themselves are carried by `static/site/figure.js`.

use std::cell::RefCell;
use std::rc::Rc;

use wasm_bindgen::prelude::wasm_bindgen;

use crate::scenario::schema;
use crate::sim::Time;

use super::boot;
use super::host::Host;

#[wasm_bindgen]
extern "C" {
    /// Tells the page around, as JSON, how the run stands now.
    #[wasm_bindgen(js_name = faultlineTold)]
    fn told(standing: &str);
}

/// What is known of the page around.
#[derive(Default)]
struct Around {
    /// The figure's own link, when the page has given it another than the address has.
    own: Option<String>,
    /// The words that lead to where it begins, if that is not where its link leads.
    begins: String,
    /// Whether the run begins anew when its scenario is over.
    again: bool,
    /// Whether the page watches.
    watched: bool,
    /// Whether the figure tells by itself already.
    tells: bool,
    /// Up to when the page was told what happened.
    since: Time,
}

thread_local! {
    static AROUND: RefCell<Around> = RefCell::default();
}

/// What the page around a figure asks for, `with` what belongs to it. Gives how the run stands then, as JSON; or a sentence,
/// where that cannot be done. To `hasten` it answers whether any of a long way is left: `true` or `false`.
pub fn figure(ask: &str, with: &str) -> String {
    let Some(host) = boot::host() else { return "the figure has not started yet".to_owned() };
    let done = match ask {
        "hasten" => return host.hasten().to_string(),
        "own" | "begins" => Ok(()),
        "show" if with.trim().is_empty() => begin(&host),
        "loop" | "watch" => {
            let on = with != "0";
            AROUND.with_borrow_mut(|around| *if ask == "loop" { &mut around.again } else { &mut around.watched } = on);
            follow(&host);
            Ok(())
        }
        _ => host.asked(ask, with, &own()),
    };
    if let Err(told) = done {
        return told;
    }
    AROUND.with_borrow_mut(|around| match ask {
        "load" | "own" => (around.own, around.begins) = (Some(with.to_owned()), String::new()),
        "begins" => around.begins = with.to_owned(),
        _ => {}
    });
    standing(&host)
}

/// Goes to where the figure begins.
fn begin(host: &Host) -> Result<(), String> {
    host.asked("show", &AROUND.with_borrow(|around| around.begins.clone()), &own())
}

/// The fragment of the figure's own link.
fn own() -> String {
    let given = AROUND.with_borrow(|around| around.own.clone());
    given.or_else(|| web_sys::window()?.location().hash().ok()).unwrap_or_default()
}

fn standing(host: &Host) -> String {
    let player = host.player();
    let now = player.timeline().now();
    let since = AROUND.with_borrow_mut(|around| std::mem::replace(&mut around.since, now));
    schema::json(&player.standing(since))
}

/// From now on looks at the run whenever the panels do.
fn follow(host: &Rc<Host>) {
    if AROUND.with_borrow_mut(|around| std::mem::replace(&mut around.tells, true)) {
        return;
    }
    let weak = Rc::downgrade(host);
    host.on_refresh(Box::new(move || {
        let Some(host) = weak.upgrade() else { return };
        let (again, watched) = AROUND.with_borrow(|around| (around.again, around.watched));
        if again && host.player().is_over() {
            AROUND.with_borrow_mut(|around| around.again = false);
            let began = begin(&host).is_ok();
            // A link to after the end leads nowhere else a second time.
            AROUND.with_borrow_mut(|around| around.again = began && !host.player().is_over());
        } else if watched {
            told(&standing(&host));
        }
    }));
}
