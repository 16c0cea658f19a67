//! The lesson: one idea a step, words in the colour and shape of what they name, tasks that tick themselves.

use crate::components::{Glyph, kind};
use crate::player::{Action, Player, StepModel, TaskModel, Wordy, step_dials, steps};
use crate::scenario::{Document, Simplification, in_order, title};
use crate::scene::family_name;

use yew::virtual_dom::ListenerKind;

use super::app::{Fold, Msg};
use super::dom::{El, Link, button, el};
use super::inspector::dial_controls;
use super::words::prose;

/// The left panel.
pub fn lesson_panel(player: &Player, lecture: bool, link: &Link) -> El {
    let document = player.timeline().document();
    let steps = steps(player);
    let step = player.lesson_step();
    let body = match steps.get(step) {
        None => vec![el("h2").text(&document.title)],
        Some(now) => step_body(now, player, step, steps.len(), link),
    };
    let ways = (!steps.is_empty()).then(|| ways(player.lectures(), lecture, link));
    let summary = (step == 0 || steps.is_empty()).then(|| el("p").class("summary").text(&document.summary));
    el("div").class("lesson-body").set("aria-live", "polite").all(body).all(ways).all(summary).all(simplified(document))
}

/// Other ways to go through the lesson than reading it.
fn ways(hands_free: bool, lecture: bool, link: &Link) -> El {
    let pressed = |on: bool| if on { "true" } else { "false" };
    el("p")
        .class("ways")
        .add(
            button("▶ Hands-free", link, Msg::Do(Action::Lecture(!hands_free)))
                .set("aria-pressed", pressed(hands_free))
                .set("id", "hands-free")
                .set("title", "The lesson goes on by itself and does what it asks for"),
        )
        .add(
            button("Big type", link, Msg::Flip(Fold::Lecture))
                .set("aria-pressed", pressed(lecture))
                .set("id", "lecture")
                .set("title", "For a lecture: only the lesson and the stage (L)"),
        )
}

/// On a narrow screen, what is to be done now, in one line that stays in sight whatever the sheet shows; it leads to the
/// lesson, and on when all is done.
pub fn errand(player: &Player, link: &Link) -> Option<El> {
    let (steps, step) = (steps(player), player.lesson_step());
    let tasks = &steps.get(step)?.tasks;
    let done = tasks.iter().filter(|task| task.done).count();
    let (class, msg, told) = match tasks.iter().find(|task| !task.done) {
        Some(task) => ("errand", Msg::Task, words(&task.text, link)),
        None if step + 1 < steps.len() => {
            ("errand done", Msg::Do(Action::Step(step + 1)), vec![el("span").text("Done. Next step →")])
        }
        None => ("errand done", Msg::Task, vec![el("span").text("All is done.")]),
    };
    let count = (tasks.len() > 1).then(|| el("span").class("sum").verbatim(&format!("{done}/{}", tasks.len())));
    let words = el("span").class("doing").all(told);
    Some(
        button("", link, msg)
            .class(class)
            .add(el("span").class("tick").set("aria-hidden", "true"))
            .add(words)
            .all(count),
    )
}

fn step_body(now: &StepModel, player: &Player, step: usize, of: usize, link: &Link) -> Vec<El> {
    let document = player.timeline().document();
    let go = |to: usize| Msg::Do(Action::Step(to));
    let task = |(place, task): (usize, &TaskModel)| {
        let show = (task.shows && !task.done).then(|| {
            button("Show me", link, Msg::Do(Action::ShowTask(place))).class("show").set("title", "Does it for you")
        });
        let word = if task.done { "done: " } else { "to do: " };
        el("li")
            .class(if task.done { "done" } else { "" })
            // What has just been done is told as a whole.
            .set("aria-atomic", "true")
            .add(el("span").class("tick").set("aria-hidden", "true"))
            .add(el("span").add(el("span").class("unseen").text(word)).all(words(&task.text, link)).all(show))
    };
    // One that leads nowhere keeps the focus.
    let way = |words: &str, to: usize| match to < of {
        true => button(words, link, go(to)),
        false => el("button").text(words).set("aria-disabled", "true"),
    };
    let back = way("← Back", step.wrapping_sub(1));
    // The last step leads on to the next scenario.
    let on = in_order().map(|(_, name)| name).skip_while(|name| **name != *document.name).nth(1);
    let next = match on.filter(|_| step + 1 >= of) {
        Some(name) => button("Next: ", link, Msg::Do(Action::Open(name.to_owned()))).text(title(name)).text(" →"),
        None => way("Next →", step + 1),
    };
    let mut body = vec![
        el("p").class("count").text(&format!("{} · {} of {of}", document.title, step + 1)),
        el("h2").text(&now.title),
    ];
    body.extend(now.text_paragraphs().iter().map(|paragraph| el("p").all(words(paragraph, link))));
    body.push(el("ul").class("tasks").all(now.tasks.iter().enumerate().map(task)));
    let dials = step_dials(player);
    body.extend((!dials.is_empty()).then(|| el("div").class("dials").all(dial_controls(&dials, link))));
    body.push(el("nav").class("steps").label("Steps").add(back).add(next.class("next")));
    body
}

fn simplified(document: &Document) -> Option<El> {
    let point = |point: &Simplification| {
        let source = (!point.source.is_empty()).then(|| el("cite").text(&point.source));
        el("li").text(&point.what).text(" ").all(source)
    };
    (!document.simplifications.is_empty()).then(|| {
        el("details")
            // Another scenario's is another one: it begins shut.
            .key(&*document.name)
            .class("simpler")
            .add(el("summary").text("What is simplified here"))
            .add(el("ul").all(document.simplifications.iter().map(point)))
    })
}

/// Prose with its words in colour and shape.
pub fn words(parts: &[Wordy], link: &Link) -> Vec<El> {
    let (parts, language) = prose(parts);
    let piece = |part: &Wordy| match part {
        Wordy::Plain(text) => el("span").set_some("lang", language).verbatim(text),
        Wordy::Kind(text, name, family) => {
            let shape = kind(name).map_or("", |kind| shape(kind.glyph));
            // Pointing at the word lights what it stands for.
            let light = |on: Option<&'static str>| Msg::Do(Action::Light(on));
            el("b")
                .set_some("lang", language)
                .class(format!("word of-{} {shape}", family_name(*family)))
                .verbatim(text)
                .tells(ListenerKind::onpointerenter, link, light(Some(*name)))
                .tells(ListenerKind::onpointerleave, link, light(None))
        }
    };
    parts.iter().map(piece).collect()
}

/// The style sheet's class for the sign of a kind of component.
pub fn shape(glyph: Glyph) -> &'static str {
    match glyph {
        Glyph::Client => "shape-client",
        Glyph::Balancer => "shape-balancer",
        Glyph::Gateway => "shape-gateway",
        Glyph::Worker => "shape-worker",
        Glyph::Database => "shape-database",
        Glyph::Supervisor => "shape-supervisor",
    }
}
