//! The cards of the gallery: the chapters of the course, and then the side trips by category.

use crate::cli::output::CliError;
use crate::link::PLAYGROUND_VIEW;
use crate::scenario::{Difficulty, Document, LessonStep, builtin, course, difficulty, gallery_order};
use crate::scene::svg::Escaped;

const MARKERS: (&str, &str) = ("<!-- cards: `faultline site` writes them -->\n", "      <!-- end of cards -->");

/// Returns the scenarios and exercises that are not in the course, each with its category.
pub fn side_trips() -> Vec<(&'static str, &'static str)> {
    gallery_order().filter(|(_, name)| course::chapter_of(name).is_none()).collect()
}

/// Returns the fragment that opens a lesson at its first step, whichever screen the reader last chose, or an exercise.
pub fn start_link(document: &Document) -> String {
    match document.lesson {
        None => format!("1.{}", document.name),
        Some(_) => format!("1~{}.step~1.end", document.name),
    }
}

/// Replaces the text between the card markers of a page. Returns `None` if a marker is missing.
pub fn insert_cards(template: &str, cards: &str) -> Option<String> {
    let (before, rest) = template.split_once(MARKERS.0)?;
    let (_, after) = rest.split_once(MARKERS.1)?;
    Some(format!("{before}{}{cards}{}{after}", MARKERS.0, MARKERS.1))
}

pub fn cards() -> Result<String, CliError> {
    let mut html = String::new();
    for (number, chapter) in (1..).zip(course::CHAPTERS) {
        let (title, question) = (Escaped(chapter.title), Escaped(chapter.question));
        html += &shelf(&format!("<b>{number}</b> <span>{title}</span> <small>{question}</small>"), chapter.lessons)?;
    }
    html += "      <details class=\"side-trips\"><summary>Side trips</summary>\n";
    for members in side_trips().chunk_by(|a, b| a.0 == b.0) {
        let names: Vec<&str> = members.iter().map(|(_, name)| *name).collect();
        html += &shelf(&Escaped(members[0].0).to_string(), &names)?;
    }
    Ok(html + "      </details>\n")
}

fn shelf(heading: &str, names: &[&str]) -> Result<String, CliError> {
    let cards = names.iter().map(|name| Ok(card(&builtin(name)?))).collect::<Result<String, CliError>>()?;
    Ok(format!("      <h2>{heading}</h2>\n      <ul class=\"cards\">\n{cards}      </ul>\n"))
}

fn card(document: &Document) -> String {
    let name = &*document.name;
    let (number, level) = match difficulty(name) {
        Some(Difficulty::Beginner) => ("1", "beginner"),
        Some(Difficulty::Advanced) => ("3", "advanced"),
        Some(Difficulty::Intermediate) | None => ("2", "intermediate"),
    };
    let indices = |is_wanted: fn(&LessonStep) -> bool| {
        let steps = document.guided_steps().iter().enumerate().filter(|(_, step)| is_wanted(step));
        steps.map(|(index, _)| index.to_string()).collect::<Vec<_>>().join(" ")
    };
    let challenges = indices(|step| step.challenge.is_some());
    // Progress in an exercise is stored like that in a lesson of one step.
    let (steps, read) = match document.exercise {
        Some(_) => ("0".to_owned(), "Read the task"),
        None => (indices(|step| step.result.is_some()), "Read the lesson"),
    };
    let play = match document.code {
        Some(_) => String::new(),
        None => format!("<a class=\"play\" href=\"./#1~{name}.view~{PLAYGROUND_VIEW}.end\">Play with it</a> "),
    };
    let order = course::lessons().position(|lesson| lesson == name).map(|order| format!(" data-order=\"{order}\""));
    format!(
        "        <li class=\"card\" data-name=\"{name}\" data-level=\"{number}\"{} \
         data-steps=\"{steps}\" data-challenges=\"{challenges}\">\n          \
         <a class=\"stage\" href=\"./#{}\"><picture>\
         <source media=\"(prefers-color-scheme: dark)\" srcset=\"posters/{name}-dark-small.svg\" />\
         <img src=\"posters/{name}-light-small.svg\" alt=\"\" width=\"480\" height=\"300\" loading=\"lazy\" />\
         </picture><h3>{}</h3></a>\n          \
         <p>{}</p>\n          \
         <p class=\"meta\"><span class=\"level\">{level}</span> {play}<a href=\"s/{name}/\">{read}</a></p>\n        \
         </li>\n",
        order.unwrap_or_default(),
        start_link(document),
        Escaped(&document.title),
        Escaped(&document.summary),
    )
}
