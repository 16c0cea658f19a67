//! The text and the answers of each lesson step as HTML, which the loading screen shows until the app has arrived.
//!
//! The markup is that of `ui::components::guide`, so that nothing moves when the app takes over.
//! `static/modules/first-step.js` shows it.

use std::rc::Rc;

use crate::model::find_kind;
use crate::player::{PanelPlace, TextSpan, guide, keep_units, parse_markup, shape_class};
use crate::scenario::{DEFAULT_SCENARIO, Document};
use crate::scene::family_name;
use crate::scene::svg::Escaped;

/// Returns the script of a lesson. A step that has more than a question is `null`.
pub fn script(document: &Rc<Document>) -> String {
    let steps: Vec<Option<String>> =
        (0..document.guided_steps().len()).map(|index| step_html(document, index)).collect();
    format!("faultlineSteps = {};\n", serde_json::json!(steps))
}

fn prose(text: &str) -> String {
    let span = |span: &TextSpan| match span {
        TextSpan::Plain(text) => Escaped(&keep_units(text)).to_string(),
        TextSpan::Term(text, term) => {
            format!(
                r#"<span class="term" tabindex="0" aria-description="{}">{}</span>"#,
                Escaped(term.definition),
                Escaped(text)
            )
        }
        TextSpan::Kind(text, name, family) => {
            let shape = find_kind(name).map_or("", |kind| shape_class(kind.glyph));
            format!(r#"<b class="word of-{} {shape}">{}</b>"#, family_name(*family), Escaped(text))
        }
    };
    parse_markup(text).iter().map(span).collect()
}

fn step_html(document: &Rc<Document>, index: usize) -> Option<String> {
    let steps = document.guided_steps();
    let step = Some(&steps[index]).filter(|step| !step.answers.is_empty() && step.parameters().is_empty())?;
    let player = crate::cli::lesson::enter(document, index).ok()?;
    let model = guide(&player)?;
    let heading = match document.name == DEFAULT_SCENARIO && index == 0 {
        true => r#"<h1 class="tagline">See how distributed systems work, and how they fail</h1>"#.to_owned(),
        false => format!(r#"<h1 class="unseen">{}</h1>"#, Escaped(&document.title)),
    };
    let dots: String =
        (0..steps.len()).map(|other| if other == index { r#"<i class="current"></i>"# } else { "<i></i>" }).collect();
    let paragraphs = step.text.split("\n\n").filter(|paragraph| !paragraph.is_empty());
    let answer = |text: &str| format!(r#"<button class="answer" aria-pressed="false">{}</button>"#, prose(text));
    let panels = match player.state_view().is_empty() {
        true => String::new(),
        false => {
            format!(r#"<div class="evidence-panel {}"></div>"#, PanelPlace::of(step, &player.state_view()).class())
        }
    };
    Some(format!(
        include_str!("first_step.html"),
        heading = heading,
        scenario = Escaped(&document.title),
        dots = dots,
        number = index + 1,
        count = steps.len(),
        title = Escaped(&step.title),
        text = paragraphs.map(|text| format!(r#"<p class="setup">{}</p>"#, prose(text))).collect::<String>(),
        question = prose(&step.question),
        answers = step.answers.iter().map(|choice| answer(&choice.text)).collect::<String>(),
        action = Escaped(step.action.as_ref().map_or("", |action| &action.label)),
        prompt = if model.is_leading_in {
            "The run will pause at the right moment."
        } else {
            "Guess first, or just try it."
        },
        panels = panels,
    ))
}
